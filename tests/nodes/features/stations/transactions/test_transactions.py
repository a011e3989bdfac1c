"""Stations with two connectors that say no more than OCPP requires: bills go to the right driver, whole and once."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from ocpp.v16 import call as call16
from ocpp.v201 import call

from tests.nodes.features.stations.messages_16 import reading, start, stop
from tests.nodes.features.stations.messages_201 import Transaction
from tests.nodes.features.stations.stations import POINTS, Site, Station201, ago, connected, site, site_with_cards
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site_with_cards(tmp_path) as running:
        yield running


async def status(station: Station201, event: call.TransactionEvent) -> str:
    return (await station.call(event)).id_token_info["status"]


async def bills(place: Site) -> dict[str, int]:
    """Return the energy by driver. Each has one session, which is closed."""
    found = [each for point in POINTS for each in (await place.ask("GET", f"/v1/sessions?point_id={point}"))["items"]]
    assert all(each["stop_reason"] for each in found)
    assert len({each["driver_id"] for each in found}) == len(found)
    return {each["driver_id"]: each["energy_wh"] for each in found}


async def reserve(place: Site, driver: str, in_ms: int = 0) -> Any:
    start_ms = place.node.clock.now_ms() + in_ms
    window = {"start_ms": start_ms, "end_ms": start_ms + 3_600_000}
    return await place.ask("POST", "/v1/reservations", 201, point_id=POINTS[0], driver_id=driver, **window)


@pytest.mark.parametrize("evse", [0, 1])
@pytest.mark.parametrize("first", ["BLOCKED", "STRANGER", "TAG2"])
async def test_the_card_that_charges_pays_not_one_before_it(place: Site, first: str, evse: int) -> None:
    event = Transaction()
    async with connected(place.url, kind=Station201) as station:
        await station.call(event("Authorized", evse, first))
        await station.call(event("EVConnectTimeout" if first == "TAG2" else "Deauthorized"))
        assert await status(station, event("Authorized", card="TAG1")) == "Accepted"
        await station.call(event("CablePluggedIn", 1 - evse, wh=1_000))
        assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["status"] == "CHARGING"
        await station.call(event("EVDeparted", wh=6_000))
    assert await bills(place) == {"ana": 5_000}


async def test_a_refused_card_pays_for_what_it_gets_nevertheless(place: Site) -> None:
    event = Transaction()
    async with connected(place.url, kind=Station201) as station:
        assert await status(station, event("Authorized", 1, "BLOCKED", 1_000)) == "Blocked"
        await station.call(event("MeterValuePeriodic", wh=2_000))
        await station.call(event("EVDeparted", card="TAG1", wh=3_000))
    assert await bills(place) == {"ivo": 2_000}


@pytest.mark.parametrize("restart_after", [1, 2, 3])
@pytest.mark.parametrize("order", ["cable first", "card first", "no card"])
@pytest.mark.long_except("cable first-1", "card first-2", "no card-3")
async def test_a_restart_of_the_node_loses_nothing(tmp_path: Path, order: str, restart_after: int) -> None:
    event = Transaction()
    steps = [("CablePluggedIn", 2, "", 1_000), ("Authorized", 0, "" if order == "no card" else "TAG1")]
    events = [event(*step) for step in (steps[::-1] if order == "card first" else steps)]
    events += [event("MeterValuePeriodic", wh=3_000), event("EVDeparted", wh=6_000)]
    async with site_with_cards(tmp_path) as place, connected(place.url, kind=Station201) as station:
        for each in events[:restart_after]:
            await station.call(each)
    async with site(tmp_path) as place, connected(place.url, kind=Station201) as station:
        for each in events[restart_after:]:
            await station.call(each)
        assert await bills(place) == {"card:none" if order == "no card" else "ana": 5_000}
        assert place.node.stations.registry.stations["CP1"].pending == ()


def without_card(event: call.TransactionEvent) -> call.TransactionEvent:
    event.id_token = {"id_token": "", "type": "NoAuthorization"}
    return event


async def test_a_station_starts_without_a_card_at_all_its_points(place: Site) -> None:
    one = Transaction("one")
    other = Transaction("other")
    starts = [without_card(event("Authorized", evse, wh=1_000)) for evse, event in enumerate((one, other), 1)]
    async with connected(place.url, kind=Station201) as station:
        assert [await status(station, each) for each in (*starts, *starts)] == ["Accepted"] * 4
        assert [(await place.ask("GET", f"/v1/points/{each}"))["status"] for each in POINTS] == ["CHARGING"] * 2
        await station.call(one("EVDeparted", wh=3_000))
        await station.call(other("EVDeparted", wh=4_000))
    sessions = await place.sessions("card:none")
    assert sorted((each["energy_wh"], each["stop_reason"]) for each in sessions) == [(2_000, "Local"), (3_000, "Local")]


@pytest.mark.parametrize(("card", "payer"), [("", "card:none"), ("TAG1", "ana"), ("BLOCKED", "card:none")])
async def test_a_point_is_taken_when_energy_flows_and_a_later_card_pays(place: Site, card: str, payer: str) -> None:
    event = Transaction()
    async with connected(place.url, kind=Station201) as station:
        await station.call(event("CablePluggedIn", 1, wh=1_000))
        await station.call(event("MeterValuePeriodic", wh=1_500))
        assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["status"] == "CHARGING"
        await station.call(event("Authorized", card=card))
        await station.call(event("EVDeparted", wh=6_000))
    assert await bills(place) == {payer: 5_000}


async def test_a_charge_without_a_card_leaves_a_reservation_and_is_billed(place: Site) -> None:
    event = Transaction()
    reservation = await reserve(place, "bia")
    first = without_card(event("Authorized", 1, wh=1_000))
    async with connected(place.url, kind=Station201) as station:
        assert [await status(station, first) for _ in range(2)] == ["Blocked"] * 2
        await station.call(event("EVDeparted", wh=1_200))
    assert await bills(place) == {"card:none": 200}
    assert (await place.ask("GET", f"/v1/reservations/{reservation['id']}"))["status"] == "RESERVED"


async def test_the_driver_who_has_reserved_may_show_the_card_after_energy_has_flowed(place: Site) -> None:
    event = Transaction()
    reservation = await reserve(place, "ana")
    async with connected(place.url, kind=Station201) as station:
        await station.call(event("CablePluggedIn", 1, wh=1_000))
        await station.call(event("MeterValuePeriodic", wh=1_100))
        assert await status(station, event("Authorized", card="TAG1")) == "Accepted"
        await station.call(event("EVDeparted", wh=2_000))
    assert await bills(place) == {"ana": 1_000}
    assert (await place.ask("GET", f"/v1/reservations/{reservation['id']}"))["status"] == "FULFILLED"


async def test_a_concurrent_card_charges_at_all_points(place: Site) -> None:
    """Stations of OCPP 1.6 that start without a card send the same identifier each time."""
    assert (await place.ask("PUT", "/v1/cards/FREEVEND", driver_id="guests", concurrent=True))["concurrent"]
    async with connected(place.url) as station:
        for connector in (1, 2):
            begin = call16.StartTransaction(connector, "FreeVend", 0, ago(seconds=0))
            assert (await station.call(begin)).id_tag_info["status"] == "Accepted"
    assert [each["status"] for each in await place.sessions("guests")] == ["ACTIVE"] * 2


async def test_a_reserved_point_refuses_another_card_each_time(place: Site) -> None:
    event = Transaction()
    await reserve(place, "bia")
    async with connected(place.url, kind=Station201) as station:
        await station.call(event("CablePluggedIn", 1))
        assert [await status(station, event("Authorized", card="TAG1")) for _ in range(2)] == ["Blocked", "Blocked"]


async def test_the_first_reading_may_come_with_the_end(place: Site) -> None:
    event = Transaction()
    events = [event("Authorized", 1, "TAG1"), event("MeterValuePeriodic", wh=3_000), event("EVDeparted", wh=6_000)]
    first = {"timestamp": events[0].timestamp, "sampled_value": [{"value": 1_000, "context": "Transaction.Begin"}]}
    events[-1].meter_value.insert(0, first)
    async with connected(place.url, kind=Station201) as station:
        for each in (*events, events[-1]):
            await station.call(each)
    assert await bills(place) == {"ana": 5_000}


async def test_a_card_that_stops_is_not_concurrent(place: Site) -> None:
    one = Transaction("one")
    other = Transaction("other")
    again = Transaction("again")
    async with connected(place.url, kind=Station201) as station:
        await station.call(one("Authorized", 1, "TAG1"))
        await station.call(other("Authorized", 2, "TAG2"))
        assert await status(station, one("StopAuthorized", card="TAG2")) == "Accepted"
        await station.call(other("EVDeparted"))
        assert await status(station, again("Authorized", 2, "TAG1")) == "Accepted"


async def test_a_card_at_an_evse_without_a_point_ends_no_other_charge(place: Site) -> None:
    await place.accept(connectors={"1": POINTS[0]})
    one = Transaction("one")
    other = Transaction("other")
    async with connected(place.url, kind=Station201) as station:
        await station.call(one("Authorized", 1, "TAG1", 1_000))
        await station.call(other("Authorized", card="TAG2"))
        assert await status(station, other("CablePluggedIn", 2)) == "Invalid"
        await station.call(one("EVDeparted", wh=2_000))
    assert await bills(place) == {"ana": 1_000}


async def test_an_evse_works_while_one_of_its_plugs_does(place: Site) -> None:
    async with connected(place.url, kind=Station201) as station:
        for plug, state, is_faulty in [(1, "Available", False), (2, "Faulted", False), (1, "Unavailable", True)]:
            await station.call(call.StatusNotification(ago(), state, 1, plug))
            assert bool((await place.ask("GET", f"/v1/points/{POINTS[0]}"))["fault"]) is is_faulty


@pytest.mark.parametrize("unknown", [-1, 4711])
async def test_the_stop_of_an_unknown_transaction_ends_no_other(place: Site, unknown: int) -> None:
    async with connected(place.url) as station:
        begun = await start(station, register=9_000, connector=2)
        await stop(station, unknown, 30_000)
        await stop(station, begun.transaction_id, 9_700)
    assert await bills(place) == {"ana": 700}


async def test_a_reading_that_overtakes_the_backlog_is_not_billed(place: Site) -> None:
    async with connected(place.url) as station:
        begun = await start(station, at=ago(hours=4))
        await station.call(reading(None, 4_500))
        await stop(station, begun.transaction_id, 1_500, ago(hours=3))
        begun = await start(station, "TAG2", 1_500, at=ago(hours=2))
        await stop(station, begun.transaction_id, 4_500, ago(hours=1))
    assert await bills(place) == {"ana": 500, "rui": 3_000}


@pytest.mark.parametrize(("is_there", "left"), [(False, "RESERVED"), (True, "FULFILLED")])
async def test_an_old_charge_leaves_the_next_reservation(place: Site, is_there: bool, left: str) -> None:
    """Unless the driver has just shown the card: then the station's clock is behind."""
    reservation = await reserve(place, "ana", 60_000)
    async with connected(place.url) as station:
        if is_there:
            await station.may_charge("TAG1")
        begun = await start(station, at=ago(hours=3))
        assert begun.id_tag_info["status"] == "Accepted"
        await stop(station, begun.transaction_id, 2_000, ago(hours=2))
    assert (await place.ask("GET", f"/v1/reservations/{reservation['id']}"))["status"] == left
    assert await bills(place) == {"ana": 1_000}


async def test_a_card_of_the_group_pays_for_its_own_charge(place: Site) -> None:
    async with connected(place.url) as station:
        await station.boot()
        await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="ana")
        await station.heard("RemoteStartTransaction")
        await stop(station, (await start(station, "TAG2")).transaction_id, 1_500)
    assert await bills(place) == {"rui": 500}


async def test_a_start_by_app_ends_when_the_station_stops_waiting(place: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("nodes.features.stations.connectors._WAITED_MS", 0)
    async with connected(place.url) as station:
        await station.boot()
        await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="bia")
        await station.heard("RemoteStartTransaction")
        await station.shows("Preparing")
        await station.shows("Available")
        assert (await start(station)).id_tag_info["status"] == "Accepted"


async def test_a_station_hears_of_a_cancellation_from_while_it_was_away(place: Site) -> None:
    async with connected(place.url) as station:
        await station.boot()
        reservation = await reserve(place, "ana")
        told = await station.heard("ReserveNow")
        await station.call(call16.Heartbeat())
    await until(lambda: place.node.stations.is_offline(POINTS[0]))
    await place.ask("DELETE", f"/v1/reservations/{reservation['id']}")
    async with connected(place.url) as station:
        await station.shows("Reserved")
        assert (await station.heard("CancelReservation"))["reservation_id"] == told["reservation_id"]


async def test_the_end_of_maintenance_reaches_a_station_after_a_restart_of_the_node(tmp_path: Path) -> None:
    async with site_with_cards(tmp_path) as place, connected(place.url) as station:
        await station.boot()
        await place.ask("PATCH", f"/v1/points/{POINTS[0]}", maintenance=True)
        await station.heard("ChangeAvailability")
    async with site(tmp_path) as place:
        await place.ask("PATCH", f"/v1/points/{POINTS[0]}", maintenance=False)
        async with connected(place.url) as station:
            await station.shows("Unavailable")
            assert (await station.heard("ChangeAvailability"))["type"] == "Operative"


async def test_a_start_that_the_stop_by_app_overtakes_is_the_drivers(
    place: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        "nodes.features.stations.cards.authorization._SAME_CAR_MS", 600_000
    )  # however slow the machine is
    async with connected(place.url) as station:
        await station.boot()
        session = await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="ana")
        await station.heard("RemoteStartTransaction")
        await place.ask("POST", f"/v1/sessions/{session['id']}/stop")
        begun = await start(station, at=ago(hours=-1))
        assert begun.id_tag_info["status"] == "Invalid"
        await stop(station, begun.transaction_id, 1_004)
    assert sum(each["energy_wh"] for each in await place.sessions("ana")) == 4


async def test_a_start_that_was_stopped_is_not_billed_once_another_driver_has_come(place: Site) -> None:
    """The station still has Cy's start when Bo's car is plugged in."""
    async with connected(place.url) as station:
        await station.boot()
        id_tags = {}
        for driver_id in ("cy", "bo"):
            session = await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id=driver_id)
            id_tags[driver_id] = (await station.heard("RemoteStartTransaction"))["id_tag"]
            await place.ask("POST", f"/v1/sessions/{session['id']}/stop")
        begun = await start(station, id_tags["cy"], at=ago(hours=-1))
        assert begun.id_tag_info["status"] == "Invalid"
        await stop(station, begun.transaction_id, 1_004, reason="DeAuthorized")
    assert [session["energy_wh"] for session in await place.sessions("cy")] == [0]
