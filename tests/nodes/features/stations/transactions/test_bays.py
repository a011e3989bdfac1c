"""Fees that a stop doesn't end: the idle fee of a car that stays plugged in, and the no-show fee of one that never comes."""

import asyncio
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from nodes.domain.commands import Cancel, ChangePoint, Meter, ReportChargeState, Reserve, StartReservation, Stop
from nodes.domain.session import ChargeState
from nodes.features.stations.connectors import Connectors
from nodes.features.stations.ocpp.connection import TryLater
from nodes.features.stations.ocpp.schemas import Version
from nodes.requests.actions import ReadReservation
from tests.nodes.features.billing.charges import DAY_S, bills, correct, with_tariff
from tests.nodes.features.stations.idle_cars import assign_tariff, cost, full_car, says
from tests.nodes.features.stations.virtual_site import VERSIONS, Box, VirtualSite, charging, play

pytestmark = pytest.mark.slow


async def totals(place: VirtualSite) -> list[Any]:
    await asyncio.sleep(70)
    return [pytest.approx(incl_minor, abs=1) for (incl_minor,) in await bills(place, "incl_minor")]


async def stopped(place: VirtualSite, version: Version) -> tuple[Box, str]:
    """Return a station at which ana has stopped after 4 kWh, for 2.00, and stays plugged in: for 0.10 a minute after ten."""
    await assign_tariff(place.node)
    box, session_id = await charging(place, version)
    await box.end(5_000)
    await box.shows("Finishing")
    return box, session_id


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(("stay_s", "total"), [(5, 200), (3_600, 700), (3 * DAY_S, 200 + 14_300)])
def test_a_car_that_stays_after_the_stop_pays_in_one_bill_at_most_for_the_wait(
    tmp_path: Path, version: Version, stay_s: int, total: int
) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await stopped(place, version)
        session = await place.session(session_id)
        assert session["idle_fee_from_ms"] == pytest.approx(session["ended_ms"] + 600_000, abs=999)
        await asyncio.sleep(stay_s)
        assert await cost(place, session_id) == pytest.approx(total, abs=1)
        await box.shows("Available")
        await box.shows("Finishing")  # another car
        await asyncio.sleep(3_600)
        await box.shows("Available")
        assert await totals(place) == [total]
        assert (await place.session(session_id))["idle_fee_from_ms"] is None

    play(tmp_path, story)


def test_a_car_that_stays_pays_nothing_for_time_that_the_nodes_clock_skips(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await stopped(place, Version.V1_6)
        await asyncio.sleep(1_200)
        place.clock.jump(3_600_000)
        await box.shows("Available")
        assert await totals(place) == [200 + 100]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("way", ["card", "app", "status first"])
def test_the_idle_time_before_and_after_a_stop_has_one_grace_period(tmp_path: Path, version: Version, way: str) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await full_car(place, version)
        await asyncio.sleep(540)
        if way != "card":
            await (place.ask(Stop(session_id)) if way == "app" else box.shows("Finishing"))
        await asyncio.sleep(3)
        await box.end(5_000)
        await box.shows("Finishing")
        await asyncio.sleep(537)
        await box.shows("Available")
        assert await totals(place) == [280]

    play(tmp_path, story)


@pytest.mark.parametrize("by_app", [False, True])
def test_a_transaction_of_201_that_lasts_until_the_cable_is_pulled_is_idle_after_the_stop(
    tmp_path: Path, by_app: bool
) -> None:
    async def story(place: VirtualSite) -> None:
        await assign_tariff(place.node)
        box, session_id = await charging(place, Version.V2_0_1)
        await (place.ask(Stop(session_id)) if by_app else box._event("Updated", "StopAuthorized", 5_000, 0))
        await says(box, "EVConnected")
        await asyncio.sleep(3_600)
        await box.end(5_000)
        assert await totals(place) == [700]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("cause", ["Faulted", "offline", "boot", "next charge"])
def test_the_fee_ends_with_a_fault_a_lost_connection_a_boot_or_the_next_charge(
    tmp_path: Path, version: Version, cause: str
) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await stopped(place, version)
        await asyncio.sleep(1_200)
        await box.call("Heartbeat")
        if cause in ("offline", "boot"):
            box.disconnect()
            await asyncio.sleep(3_600)
            box.connect()
            await (box.boot() if cause == "boot" else box.call("Heartbeat"))
        else:
            await (box.shows(cause) if cause == "Faulted" else box.begin(register=5_000))
        await asyncio.sleep(3_600)
        await box.shows("Available")
        assert await totals(place) == [300]

    play(tmp_path, story)


def test_a_connection_whose_only_message_fails_does_not_end_a_time_offline(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await stopped(place, Version.V1_6)
        await asyncio.sleep(1_200)
        await box.call("Heartbeat")
        with patch.object(Connectors, "command", side_effect=TryLater("the point is busy")):
            box.disconnect()
            await asyncio.sleep(600)
            box.connect()
            box._deliver([2, "lost", "Heartbeat", {}])
            await asyncio.sleep(1)
        box.disconnect()
        await asyncio.sleep(60)
        box.connect()
        await box.shows("Available")
        assert await totals(place) == [300]

    play(tmp_path, story)


def test_after_a_restart_of_the_node_the_fee_goes_on_when_the_station_shows_the_car(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, _ = await stopped(place, Version.V1_6)
        await place.restart()
        await asyncio.sleep(600)
        box.connect()
        await box.shows("Finishing")
        await asyncio.sleep(1_200)
        await box.shows("Available")
        assert await totals(place) == [300]

    play(tmp_path, story)


def test_a_clock_that_is_set_after_the_stop_adds_no_idle_time(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await assign_tariff(place.node)
        box = await place.box()
        await box.begin(ago_s=10_800)
        await asyncio.sleep(1_200)
        await box.end(5_000, ago_s=10_800)
        await box.shows("Finishing")
        await asyncio.sleep(1_200)
        await box.call(
            "StatusNotification", connectorId=1, status="Available", errorCode="NoError", timestamp=box._time(0)
        )
        assert await totals(place) == [300]

    play(tmp_path, story)


@pytest.mark.parametrize(("reason", "tariff"), [("EmergencyStop", {"idle": {"per_min": 1}}), ("Local", {})])
def test_the_stations_own_stop_and_a_tariff_without_idle_fee_are_billed_at_once(
    tmp_path: Path, reason: str, tariff: dict[str, Any]
) -> None:
    async def story(place: VirtualSite) -> None:
        await with_tariff(place, energy=0.5, **tariff)
        box, _ = await charging(place, Version.V1_6)
        await box.call(
            "StopTransaction", transactionId=box.transaction, meterStop=5_000, timestamp=box._time(0), reason=reason
        )
        await box.shows("Finishing")
        assert await bills(place) == [("session", 4_000, 200)]
        await asyncio.sleep(3_600)
        await box.shows("Available")
        assert await totals(place) == [200]

    play(tmp_path, story)


async def reserved(place: VirtualSite, version: Version = Version.V1_6) -> tuple[Box, str]:
    """Return a station with a reservation that began five minutes ago, for 1.00 or, as a no-show, 5.00."""
    await with_tariff(place, energy=0.5, reservation={"fee": 1, "no_show_fee": 5})
    box = await place.box(version)
    await box.shows("Available")
    start_ms = place.clock.now_ms() + 60_000
    held = await place.ask(Reserve("ana", start_ms, start_ms + 3_600_000))
    await asyncio.sleep(360)
    return box, held["id"]


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(
    ("then", "total"),
    [("stop", 500), ("wait", 500), ("reading", 500), ("refusal", 100), ("offline", 100), ("car", 100), ("charge", 150)],
)
def test_a_start_from_afar_is_a_no_show_unless_a_car_comes_or_the_station_fails(
    tmp_path: Path, version: Version, then: str, total: int
) -> None:
    async def story(place: VirtualSite) -> None:
        box, reservation_id = await reserved(place, version)
        if then == "refusal":
            box.replies[box.start_action] = "Rejected"
        session_id = (await place.ask(StartReservation(reservation_id)))["id"]
        if then == "reading":
            await asyncio.sleep(10)
            await place.ask(Meter(session_id, 1))
        elif then == "offline":
            box.disconnect()
            await asyncio.sleep(1)
        elif then == "car":
            await box.shows("Preparing")
        elif then == "charge":
            await box.begin(box.last_tag())
            await box.end(2_000)
        await (asyncio.sleep(1_200) if then in ("wait", "car") else place.ask(Stop(session_id)))
        await asyncio.sleep(900)
        assert await totals(place) == [total]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("is_over_in_time", [False, True])
@pytest.mark.parametrize("trouble", ["offline", "Finishing", "Unavailable"])
def test_a_driver_who_may_have_come_in_vain_is_no_no_show(
    tmp_path: Path, version: Version, trouble: str, is_over_in_time: bool
) -> None:
    async def story(place: VirtualSite) -> None:
        box, reservation_id = await reserved(place, version)
        if trouble == "offline":
            box.disconnect()
        else:
            await box.shows(trouble)
        await asyncio.sleep(60)
        if is_over_in_time:
            box.connect()
            await box.shows("Available")
        await asyncio.sleep(900)
        ended = await place.ask(ReadReservation(reservation_id))
        assert (ended["status"], ended["reason"]) == ("CANCELED", "point-unavailable")
        assert await totals(place) == []

    play(tmp_path, story)


def test_a_car_that_has_left_before_the_start_excuses_nobody(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await with_tariff(place, energy=0.5, reservation={"no_show_fee": 5})
        box = await place.box()
        await box.shows("Finishing")
        start_ms = place.clock.now_ms() + 60_000
        await place.ask(Reserve("ana", start_ms, start_ms + 3_600_000))
        await asyncio.sleep(50)
        await box.shows("Available")
        await asyncio.sleep(1_000)
        assert await totals(place) == [500]

    play(tmp_path, story)


@pytest.mark.parametrize(("trouble", "total"), [(None, 500), ("offline", 100), ("maintenance", 100)])
def test_cancelling_after_the_start_costs_a_no_show_unless_the_point_cannot_be_used(
    tmp_path: Path, trouble: str | None, total: int
) -> None:
    async def story(place: VirtualSite) -> None:
        box, reservation_id = await reserved(place)
        if trouble == "offline":
            box.disconnect()
        await place.ask(ChangePoint(maintenance=trouble == "maintenance"))
        await asyncio.sleep(30)
        await place.ask(Cancel(reservation_id))
        await place.ask(ChangePoint(maintenance=trouble != "maintenance"))
        await correct(place, 1, refund_minor=10)
        assert await totals(place) == [total, -total, total - 10]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("is_status_first", [False, True])
def test_the_car_that_a_station_shows_after_its_backlog_may_be_another(
    tmp_path: Path, version: Version, is_status_first: bool
) -> None:
    async def story(place: VirtualSite) -> None:
        await assign_tariff(place.node)
        await asyncio.sleep(DAY_S)
        box = await place.box(version)
        status = {"connectorId": 1, "status": "Finishing", "errorCode": "NoError", "timestamp": box._time(3_600)}

        async def show_car() -> None:
            await (box.call("StatusNotification", **status) if box.is_16 else box.shows("Occupied"))

        if is_status_first:
            await show_car()
        await box.begin(ago_s=14_400)
        await box.end(5_000, ago_s=10_800)
        await show_car()
        if box.is_16:  # ``Finishing`` is of the backlog's last charge
            await box.begin(register=5_000, ago_s=1_800)
        await asyncio.sleep(3_600)
        await box.shows("Available")
        assert await totals(place) == [200]

    play(tmp_path, story)


def test_the_wait_for_the_unplugging_is_not_cut_short_by_a_clock_that_is_behind(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await assign_tariff(place.node)
        box = await place.box()
        status = {"connectorId": 1, "errorCode": "NoError"}
        await box.begin(ago_s=3 * DAY_S + 1_200)
        await box.end(5_000, ago_s=3 * DAY_S)
        await box.call("StatusNotification", status="Finishing", timestamp=box._time(3 * DAY_S), **status)
        await asyncio.sleep(1_200)
        await box.call("StatusNotification", status="Available", timestamp=box._time(3 * DAY_S), **status)
        assert await totals(place) == [300]

    play(tmp_path, story)


def test_a_status_without_a_time_adds_no_idle_time_to_a_clock_that_is_behind(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await assign_tariff(place.node)
        box = await place.box()
        status = {"connectorId": 1, "errorCode": "NoError"}
        await box.begin(ago_s=4_800)
        await box.end(5_000, ago_s=3_600)
        await box.call("StatusNotification", status="Finishing", timestamp=box._time(3_600), **status)
        await asyncio.sleep(1_200)
        await box.call("StatusNotification", status="Available", **status)
        assert await totals(place) == [300]

    play(tmp_path, story)


def test_the_time_in_which_the_node_is_down_is_not_idle_at_a_site_with_a_clock_that_is_behind(tmp_path: Path) -> None:
    """An idle car's state gets the time of its site's last limit, which is the node's."""

    async def story(place: VirtualSite) -> None:
        await assign_tariff(place.node)
        box = await place.box()
        status = {"connectorId": 1, "errorCode": "NoError"}
        await box.begin(ago_s=10_800)
        session_id = (await place.point())["session_id"]
        for state in (ChargeState.LIMITED, ChargeState.OFFERED, ChargeState.IDLE, ChargeState.CHARGING):
            await place.ask(ReportChargeState(session_id, state))
        await asyncio.sleep(1_200)
        await box.end(5_000, ago_s=10_800)
        await box.call("StatusNotification", status="Finishing", timestamp=box._time(10_800), **status)
        await place.node.stop()
        await asyncio.sleep(3_600)
        await place.start()
        box.connect()
        await box.call("StatusNotification", status="Available", timestamp=box._time(10_800), **status)
        assert await totals(place) == [200]

    play(tmp_path, story)


@pytest.mark.parametrize("has_begun", [False, True])
def test_a_car_that_is_shown_as_the_connection_ends_pays_no_idle_fee_for_the_silence(
    tmp_path: Path, has_begun: bool
) -> None:
    """When the connection ends, the status waits in the queue, or the node has begun to handle the status."""

    async def story(place: VirtualSite) -> None:
        await assign_tariff(place.node)
        box, session_id = await charging(place, Version.V1_6)
        await box.end(5_000)
        showing = asyncio.create_task(box.shows("Finishing"))
        actor = place.node.stations.actor("CP1")
        while not (actor.turn.locked() if has_begun else actor.connection.backlog):
            await asyncio.sleep(0)
        box.disconnect()
        await asyncio.sleep(3_600)
        showing.cancel()
        assert await cost(place, session_id) == 200

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_drop_of_two_seconds_does_not_end_the_fee(tmp_path, version):
    async def story(place):
        box, _ = await stopped(place, version)
        await asyncio.sleep(300)
        await box.call("Heartbeat")
        box.disconnect()
        await asyncio.sleep(2)
        box.connect()
        await box.call("Heartbeat")
        await asyncio.sleep(3_300)
        await box.shows("Available")
        assert await totals(place) == [700]

    play(tmp_path, story)
