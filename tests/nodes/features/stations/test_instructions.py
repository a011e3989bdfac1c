"""Starts, stops and reservations reach their station, or leave a warning."""

from asyncio import sleep
from pathlib import Path

import pytest

from nodes.domain.commands import Cancel, ChangePoint, PlugIn, Reserve, ReserveNow, Stop
from nodes.domain.stations.station import Card, CardStatus
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.stations.virtual_site import VERSIONS, VirtualSite, charging, play

pytestmark = pytest.mark.slow

both_versions = pytest.mark.parametrize("version", VERSIONS)


@both_versions
@pytest.mark.parametrize("reply", ["Rejected", "error", None, "Accepted"])
def test_a_stop_is_repeated_until_the_station_stops(tmp_path: Path, version: Version, reply: str | None) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        box.replies[box.stop_action] = reply
        await place.ask(Stop(session_id))
        for minute in range(1, 31):
            await sleep(60)
            await box.meter(5_000 + 100 * minute)
        assert 7 <= len(box.heard(box.stop_action)) <= 10, "with growing pauses"
        assert f"session {session_id} has ended, but energy may still flow" in place.warning()
        await box.end(8_050)
        await sleep(35)
        attempts = len(box.heard(box.stop_action))
        await sleep(3_600)
        assert len(box.heard(box.stop_action)) == attempts
        assert "may still flow" not in (place.warning() or "")
        assert (await place.session(session_id))["energy_wh"] == 7_050

    play(tmp_path, story)


@both_versions
def test_a_stop_outlasts_a_lost_connection_and_a_restart_of_the_node(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        box.disconnect()
        await place.ask(Stop(session_id))
        assert "offline" in place.warning()
        box.replies[box.stop_action] = "error"
        for attempts in (1, 2):
            box.connect()
            await box.call("Heartbeat")
            assert len(box.heard(box.stop_action)) == attempts
            await place.restart()

    play(tmp_path, story)


def test_a_stop_is_repeated_after_a_start_that_the_charging_station_refused(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V1_6)
        box.replies |= {box.stop_action: "Rejected", box.start_action: "Rejected"}
        await place.ask(Stop(session_id))
        refused = await place.ask(PlugIn("rui"))
        assert f"session {refused['id']}, started by app, has not begun" in place.warning()
        await sleep(20)
        assert len(box.heard(box.stop_action)) == 2

    play(tmp_path, story)


@both_versions
def test_a_stop_is_not_repeated_for_a_transaction_that_the_station_does_not_know(
    tmp_path: Path, version: Version
) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, version)
        box.replies[box.stop_action] = "Rejected"
        box.replies["GetTransactionStatus"] = {"ongoingIndicator": False, "messagesInQueue": False}
        await place.ask(Stop(session_id))
        await sleep(6)
        assert box.heard("TriggerMessage" if box.is_16 else "GetTransactionStatus")
        await box.shows("Preparing")
        await sleep(3_600)
        assert (len(box.heard(box.stop_action)), place.warning()) == (1, None)

    play(tmp_path, story)


def test_a_stopped_transaction_that_lasts_until_the_cable_is_pulled_is_left_alone(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V2_0_1)
        await place.ask(Stop(session_id))
        for _ in range(10):
            await box.meter(5_020)
            await sleep(60)
        assert (len(box.heard(box.stop_action)), place.warning()) == (1, None)

    play(tmp_path, story)


@pytest.mark.parametrize("restarts", [False, True])
def test_an_accepted_stop_is_repeated_without_readings_until_the_station_says_that_it_has_stopped(tmp_path, restarts):
    async def story(place: VirtualSite) -> None:
        box, session_id = await charging(place, Version.V2_0_1)
        await box.tells("Charging", 5_000)
        if restarts:
            await place.restart()
            box.connect()
            await box.shows("Charging")
        await place.ask(Stop(session_id))
        await sleep(60)
        assert len(box.heard(box.stop_action)) == 3
        await box.tells("EVConnected", 5_000)
        await sleep(3_600)
        assert (len(box.heard(box.stop_action)), place.warning()) == (3, None)

    play(tmp_path, story)


@both_versions
def test_a_start_that_a_broken_connection_lost_is_sent_again(tmp_path: Path, version: Version) -> None:
    """The station may reject the second one because it has the first."""

    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        box.replies[box.start_action] = None
        session = await place.ask(PlugIn("ana"))
        box.disconnect()
        await sleep(5)
        box.replies[box.start_action] = "Rejected"
        box.connect()
        await box.call("Heartbeat")
        await sleep(5)
        assert len(box.heard(box.start_action)) == 2
        assert await box.begin() == "Accepted"
        assert (await place.session(session["id"]))["station_id"] == "CP1"

    play(tmp_path, story)


@both_versions
def test_refused_calls_leave_a_warning(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        box.replies = dict.fromkeys(("ReserveNow", "CancelReservation", "ChangeAvailability"), "Rejected")
        held = await place.ask(ReserveNow("ana", 3_600))
        assert f"isn't kept for reservation {held['id']}: ReserveNow was refused (Rejected)" in place.warning()
        del box.replies["ReserveNow"]
        await box.shows("Available")
        assert (len(box.heard("ReserveNow")), place.warning()) == (2, None)
        await place.ask(Cancel(held["id"]))
        assert place.warning() == "CancelReservation has failed: the station answered Rejected"
        await place.ask(ChangePoint(maintenance=True))
        assert place.warning() == "ChangeAvailability has failed: the station answered Rejected"

    play(tmp_path, story)


def test_a_connector_is_freed_for_a_driver_who_charges_before_a_reservation(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        now_ms = place.clock.now_ms()
        await place.ask(Reserve("ana", now_ms + 800_000, now_ms + 3_600_000))
        await place.ask(PlugIn("rui"))
        assert [action for action, _ in box.calls] == ["ReserveNow", "CancelReservation", box.start_action]

    play(tmp_path, story)


def test_a_station_that_boots_hears_of_a_start_again(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await place.ask(PlugIn("ana"))
        await box.boot()
        await sleep(5)
        assert len(box.heard(box.start_action)) == 2

    play(tmp_path, story)


@both_versions
def test_a_start_is_not_sent_again_if_its_charge_is_in_the_stations_queue(tmp_path: Path, version: Version) -> None:
    """The station has begun the charge, and lost its power before it could report that."""

    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        session = await place.ask(PlugIn("rui"))
        box.disconnect()
        await sleep(30)
        box.connect()
        await box.boot()
        await box.begin(box.last_tag(), ago_s=30)
        await box.end(1_150, ago_s=5)
        await sleep(60)
        assert len(box.heard(box.start_action)) == 1
        assert (await place.session(session["id"]))["energy_wh"] == 150

    play(tmp_path, story)


def parent_in(told: dict) -> str | None:
    return told.get("parentIdTag") or told.get("groupIdToken", {}).get("idToken")


@both_versions
@pytest.mark.parametrize("parent", [None, "FLEET"])
def test_a_reservation_admits_every_card_of_its_driver_and_no_other(
    tmp_path: Path, version: Version, parent: str | None
) -> None:
    async def story(place: VirtualSite) -> None:
        for id_tag, driver_id, group in (("ANA1", "ana", parent), ("ANA2", "ana", None), ("BIA1", "bia", None)):
            await place.operator.put_card(Card(id_tag=id_tag, driver_id=driver_id, parent=group, created_ms=0))
        box = await place.box(version)
        await place.ask(ReserveNow("ana", 3_600))
        kept_for = parent_in(box.heard("ReserveNow")[-1])
        assert kept_for == (parent or kept_for) is not None
        assert parent_in(await box.authorize("ANA2")) == kept_for
        assert parent_in(await box.authorize("BIA1")) is None
        assert await box.begin("ANA2") == "Accepted"

    play(tmp_path, story)


def test_a_reservation_admits_a_second_card_after_the_first_has_expired(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        expires_ms = place.clock.now_ms() + 60_000
        first = Card(id_tag="ANA1", driver_id="ana", parent="FLEET", expires_ms=expires_ms, created_ms=0)
        await place.operator.put_card(first)
        await place.operator.put_card(Card(id_tag="ANA2", driver_id="ana", created_ms=0))
        box = await place.box()
        await place.ask(ReserveNow("ana", 3_600))
        await sleep(120)
        assert parent_in(await box.authorize("ANA2")) == parent_in(box.heard("ReserveNow")[-1]) == "FLEET"

    play(tmp_path, story)


@both_versions
def test_a_reservation_is_renewed_for_the_replacement_of_a_lost_card(tmp_path: Path, version: Version) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box(version)
        await place.ask(ReserveNow("ana", 3_600))
        await place.operator.put_card(Card(id_tag="ANA1", driver_id="ana", status=CardStatus.BLOCKED, created_ms=0))
        await sleep(1)
        assert box.last_tag("ReserveNow").startswith("APP")
        assert parent_in(await box.authorize("ANA1")) is None
        for _ in range(2):
            await place.operator.put_card(Card(id_tag="ANA2", driver_id="ana", created_ms=0))
            await sleep(1)
        assert (len(box.heard("ReserveNow")), box.last_tag("ReserveNow")) == (3, "ANA2")
        await place.ask(PlugIn("ana"))
        assert box.last_tag() == "ANA2"

    play(tmp_path, story)
