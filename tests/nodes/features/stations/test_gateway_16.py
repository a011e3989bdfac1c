"""A node and stations of OCPP 1.6: every use case from the first boot to the bill."""

import asyncio
from base64 import b64encode
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest.mock import AsyncMock

import pytest
from ocpp.v16 import call

from nodes.features.stations import gateway, instructions, operator
from tests.nodes.features.stations.messages_16 import reading, start, stop
from tests.nodes.features.stations.stations import POINTS, Site, ago, connected, site
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site(tmp_path) as running:
        yield running


async def test_a_new_station_waits_until_its_operator_accepts_it(place: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """It asks again soon; one that doesn't is triggered."""
    monkeypatch.setattr(operator, "BOOT_AGAIN_S", 0.3)
    async with connected(place.url) as station:
        assert (await station.boot()).status == "Pending"
        (listed,) = (await place.ask("GET", "/v1/stations"))["items"]
        assert (listed["id"], listed["registration"], listed["vendor"], listed["connected"]) == (
            "CP1",
            "PENDING",
            "Acme",
            True,
        )
        assert (await station.call(call.Authorize(id_tag="TAG1"))) is None, "an error"
        await place.accept()
        assert (await station.heard("TriggerMessage"))["requested_message"] == "BootNotification"
        assert (await station.boot()).status == "Accepted"


async def test_a_card_charges_and_is_billed(place: Site) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/tag1", driver_id="ana")
    async with connected(place.url) as station:
        await station.boot()
        assert (await station.call(call.Authorize(id_tag="TAG1"))).id_tag_info["status"] == "Accepted"
        begun = await start(station)
        assert begun.id_tag_info["status"] == "Accepted"
        (session,) = await place.sessions("ana")
        assert (session["status"], session["station_id"], session["id_tag"]) == ("ACTIVE", "CP1", "TAG1")
        await station.call(reading(begun.transaction_id, 1_250))
        assert (await place.sessions("ana"))[0]["energy_wh"] == 250
        await stop(station, begun.transaction_id, 1_400, reason="EVDisconnected")
        (session,) = await place.sessions("ana")
        assert (session["status"], session["energy_wh"], session["cost_minor"]) == ("COMPLETED", 400, 400)
        assert (session["meter_start_wh"], session["meter_stop_wh"], session["stop_reason"]) == (
            1_000,
            1_400,
            "EVDisconnected",
        )


async def test_a_start_whose_answer_was_lost_is_one_session(place: Site) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    at = ago(hours=3)
    async with connected(place.url) as station:
        first = await start(station, at=at)
    async with connected(place.url) as station:
        again = await start(station, at=at)
        assert again.transaction_id == first.transaction_id
        for _ in range(2):
            await stop(station, again.transaction_id, 9_000, ago(hours=1))
        assert (await start(station, at=at)).transaction_id == first.transaction_id, "even after its end"
    (session,) = await place.sessions("ana")
    assert (session["energy_wh"], session["status"]) == (8_000, "COMPLETED")
    assert session["ended_ms"] - session["started_ms"] == pytest.approx(7_200_000, abs=30_000)


async def test_a_late_charge_has_the_price_of_its_beginning(place: Site) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    began = datetime.now(UTC)
    await until(lambda: datetime.now(UTC) - began > timedelta(milliseconds=2))
    await place.ask("PATCH", f"/v1/points/{POINTS[0]}", price_per_kwh_minor=3_000)
    async with connected(place.url) as station:
        for at in (began.isoformat(), ago(seconds=-1)):
            begun = await start(station, at=at)
            await stop(station, begun.transaction_id, 2_000)
    assert [each["cost_minor"] for each in await place.sessions("ana")] == [3_000, 1_000]


async def test_a_repeated_start_is_one_session_also_if_the_stations_clock_is_ahead(place: Site) -> None:
    """The node takes its time as that of the arrival, which differs."""
    await place.accept()
    at = ago(hours=-1)
    async with connected(place.url) as station:
        first = await start(station, at=at)
    async with connected(place.url) as station:
        assert (await start(station, at=at)).transaction_id == first.transaction_id


@pytest.mark.parametrize("status", ["BLOCKED", "EXPIRED", "INVALID"])
async def test_other_cards_are_told_why(place: Site, status: str) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana", status=status)
    async with connected(place.url) as station:
        await station.boot()
        assert (await station.call(call.Authorize(id_tag="TAG1"))).id_tag_info["status"] == status.capitalize()
        assert (await station.call(call.Authorize(id_tag="unknown"))).id_tag_info["status"] == "Invalid"
        begun = await start(station)
        assert begun.id_tag_info["status"] == status.capitalize()
        await stop(station, begun.transaction_id, 1_010, reason="DeAuthorized")
        assert [each["energy_wh"] for each in await place.sessions("ana")] == [10], "what was delivered is billed"


async def test_a_card_charges_at_one_point_only(place: Site) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        await station.boot()
        await start(station)
        assert (await start(station, connector=2)).id_tag_info["status"] == "ConcurrentTx"


async def test_a_driver_starts_and_stops_by_app(place: Site) -> None:
    await place.accept()
    async with connected(place.url) as station:
        await station.boot()
        session = await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="ana")
        wanted = await station.heard("RemoteStartTransaction")
        assert wanted["connector_id"] == 1
        begun = await start(station, wanted["id_tag"])
        assert begun.id_tag_info["status"] == "Accepted"
        await station.call(reading(begun.transaction_id, 1_100))
        await place.ask("POST", f"/v1/sessions/{session['id']}/stop", driver_id="ana")
        assert await station.heard("RemoteStopTransaction") == {"transaction_id": begun.transaction_id}
        await stop(station, begun.transaction_id, 1_130, reason="Remote")
        (ended,) = await place.sessions("ana")
        assert (ended["id"], ended["energy_wh"], ended["stop_reason"]) == (session["id"], 130, "Remote")


async def test_a_start_by_app_that_was_stopped_is_nobodys(place: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """The station still waits for a car, and the next one is somebody else's; but a driver who shows the card may charge."""
    monkeypatch.setattr(
        "nodes.features.stations.cards.authorization._SAME_CAR_MS", 0
    )  # the next car comes at once here
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        await station.boot()
        session = await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="ana")
        await station.heard("RemoteStartTransaction")
        await place.ask("POST", f"/v1/sessions/{session['id']}/stop", driver_id="ana")
        begun = await start(station, at=datetime.now(UTC).isoformat())
        assert begun.id_tag_info["status"] == "Invalid"
        await stop(station, begun.transaction_id, 1_010, reason="DeAuthorized")
        assert [each["energy_wh"] for each in await place.sessions("ana")] == [0]
        assert [each["energy_wh"] for each in await place.sessions("card:TAG1")] == [10]
        assert (await station.may_charge("TAG1"))["status"] == "Accepted"
        assert (await start(station)).id_tag_info["status"] == "Accepted"


async def test_a_connector_without_a_point_is_billed_to_no_other(place: Site) -> None:
    """But once it has one, the whole charge is billed there."""
    await place.accept(connectors={"1": POINTS[0]})
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        for is_given in (False, True):
            begun = await start(station, connector=2, at=ago(seconds=5 - is_given))
            assert begun.id_tag_info["status"] == "Invalid"
            if is_given:
                await place.accept()
            await stop(station, begun.transaction_id, 1_200)
            assert [each["energy_wh"] for each in await place.sessions("ana")] == [200] * is_given
            assert not await place.sessions("card:none")
    assert (await place.sessions("ana"))[0]["point_id"] == POINTS[1]


async def test_nothing_starts_at_a_station_that_may_not_charge(place: Site) -> None:
    await place.accept(registration="REJECTED")
    async with connected(place.url):
        await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 409, driver_id="ana")
        await place.accept()


async def test_a_password_whose_answer_was_lost_is_valid_beside_the_old_one(place: Site) -> None:
    """The station may have it already. That it connects again before it answers is usual."""
    old = "a-long-password-1"
    new = "a-long-password-2"
    await place.accept(password=old)

    def signed_in(password: str):
        credentials = b64encode(f"CP1:{password}".encode()).decode()
        return connected(place.url, additional_headers={"Authorization": f"Basic {credentials}"})

    async with signed_in(old) as station:
        await station.boot()
        station._send = AsyncMock()  # the connection breaks before its answer arrives
        asked = asyncio.ensure_future(place.ask("PUT", "/v1/stations/CP1", 409, password=new))
        await station.heard("ChangeConfiguration")
    assert "old password or the new one" in (await asked)["detail"]
    for password in (old, new):
        async with signed_in(password) as station:
            assert (await station.boot()).status == "Accepted"


async def test_a_station_that_refuses_to_start_ends_the_session(place: Site) -> None:
    await place.accept()
    async with connected(place.url) as station:
        station.responses = {"RemoteStartTransaction": "Rejected"}
        await station.boot()
        await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="ana")
        await station.heard("RemoteStartTransaction")
        point = place.node.actor.point(POINTS[0])
        await until(lambda: point.session is None)
    assert point.ended_session.reason == "station"


async def test_nothing_starts_at_a_station_that_is_offline(place: Site) -> None:
    await place.accept()
    problem = await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 409, driver_id="ana")
    assert problem["type"].endswith("station-offline")
    assert not await place.sessions("ana")


async def test_a_reservation_is_told_to_the_station(place: Site) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    await place.ask("PUT", "/v1/cards/TAG2", driver_id="rui")
    async with connected(place.url) as station:
        await station.boot()
        held = await place.ask("POST", "/v1/reservations", 201, point_id=POINTS[0], driver_id="ana", duration_s=3_600)
        told = await station.heard("ReserveNow")
        assert (told["connector_id"], told["id_tag"]) == (1, "TAG1")
        assert (await start(station, "TAG2")).id_tag_info["status"] == "Blocked", "a stranger's card"
        await place.ask("DELETE", f"/v1/reservations/{held['id']}")
        assert await station.heard("CancelReservation") == {"reservation_id": told["reservation_id"]}
        held = await place.ask("POST", "/v1/reservations", 201, point_id=POINTS[0], driver_id="ana", duration_s=3_600)
        await station.heard("ReserveNow")
        await start(station, "TAG1")
        (session, *_) = await place.sessions("ana")
        assert session["reservation_id"] == held["id"]


async def test_a_restart_of_the_node_loses_nothing(tmp_path: Path) -> None:
    async with site(tmp_path) as place:
        await place.accept()
        await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
        async with connected(place.url) as station:
            await station.boot()
            begun = await start(station)
            await station.call(reading(begun.transaction_id, 1_500))
    async with site(tmp_path) as place, connected(place.url) as station:
        await stop(station, begun.transaction_id, 2_000)
        assert [each["energy_wh"] for each in await place.sessions("ana")] == [1_000]


async def test_a_node_with_an_old_backup_answers_no_station(place: Site) -> None:
    """It doesn't know the transaction. The station keeps the message until the node has the right data again."""
    await place.accept()
    async with connected(place.url) as station:
        await station.boot()
        place.node.rollback_detector.forked = "a test says so"
        asked = asyncio.ensure_future(stop(station, 5, 9_000))
        await station._connection.wait_closed()
        assert station._connection.close_code == 1013
        asked.cancel()


async def test_a_node_stops_in_order_while_stations_are_connected(tmp_path: Path) -> None:
    async with site(tmp_path) as place:
        await place.accept()
        async with connected(place.url) as station:
            await station.boot()
            await place.node.stop()
            await until(lambda: place.node.stations.actors["CP1"].connection is None)
            await asyncio.sleep(0)
            assert not place.node.failed.done()


async def test_a_start_by_app_that_nobody_uses_ends_also_after_a_restart(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with site(tmp_path) as place:
        await place.accept()
        async with connected(place.url) as station:
            await station.boot()
            await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="ana")
            await station.heard("RemoteStartTransaction")
    monkeypatch.setattr(instructions, "PLUG_IN_S", 0.1)
    async with site(tmp_path) as place:
        await until(lambda: place.node.actor.point(POINTS[0]).session is None)


async def test_a_driver_who_charges_may_start_another_car_by_app(place: Site) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        await station.boot()
        await start(station)
        await place.ask("POST", f"/v1/points/{POINTS[1]}/start", 201, driver_id="ana")
        wanted = await station.heard("RemoteStartTransaction")
        begun = await start(station, wanted["id_tag"], connector=2)
        assert begun.id_tag_info["status"] == "Accepted"


async def test_operators_send_commands(place: Site) -> None:
    path = "/v1/stations/CP1/commands"
    await place.ask("POST", path, 404, action="Reset", payload={"type": "Soft"})
    await place.accept()
    await place.ask("POST", path, 409, action="Reset", payload={"type": "Soft"})
    async with connected(place.url) as station:
        await station.boot()
        response = await place.ask("POST", path, action="Reset", payload={"type": "Soft"})
        assert (response["status"], response["response"]) == ("ANSWERED", {"status": "Accepted"})
        station.responses["ClearCache"] = None
        response = await place.ask("POST", path, action="ClearCache")
        assert (response["status"], response["response"]["code"]) == ("FAILED", "NotImplemented")
        for action, payload, field in (
            ("Reset", {"type": "Gentle"}, "payload.type"),
            ("Reset", {}, "payload"),
            ("Dance", {}, "action"),
            ("Heartbeat", {}, "action"),
        ):
            problem = await place.ask("POST", path, 422, action=action, payload=payload)
            assert problem["errors"][0]["field"] == field


async def test_maintenance_and_faults_are_the_same_on_both_sides(place: Site) -> None:
    await place.accept()
    async with connected(place.url) as station:
        await station.boot()
        await place.ask("PATCH", f"/v1/points/{POINTS[0]}", maintenance=True)
        assert await station.heard("ChangeAvailability") == {"connector_id": 1, "type": "Inoperative"}
        await place.ask("PATCH", f"/v1/points/{POINTS[0]}", maintenance=False)
        assert (await station.heard("ChangeAvailability"))["type"] == "Operative"
        for error, status, shown in (("GroundFailure", "Faulted", "OUTOFORDER"), ("NoError", "Available", "AVAILABLE")):
            await station.call(call.StatusNotification(connector_id=2, error_code=error, status=status))
            assert (await place.ask("GET", f"/v1/points/{POINTS[1]}"))["status"] == shown
        connectors = (await place.ask("GET", "/v1/stations/CP1"))["connectors"]
        assert connectors["2"] == {"point_id": POINTS[1], "status": "Available"}


async def test_a_station_that_connects_again_and_says_nothing_hears_of_a_reservation(
    place: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(gateway, "QUIET_MS", 300)
    await place.accept()
    await place.ask("POST", "/v1/reservations", 201, point_id=POINTS[0], driver_id="ana", duration_s=3_600)
    async with connected(place.url) as station:
        assert (await station.heard("ReserveNow"))["connector_id"] == 1


async def test_a_card_is_free_when_its_station_is_away_or_shows_a_free_connector(place: Site) -> None:
    """The end of the transaction may still be reported."""
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        await start(station)
        assert (await start(station, connector=2)).id_tag_info["status"] == "ConcurrentTx"
        await station.shows("Available")
        assert (await start(station, register=2_000, connector=2)).id_tag_info["status"] == "Accepted"


@pytest.mark.parametrize("is_answered", [True, False])
async def test_maintenance_that_ended_while_a_station_was_away_ends_there_too(place: Site, is_answered) -> None:
    await place.accept()
    async with connected(place.url) as station:
        await station.boot()
        if not is_answered:
            station._send = AsyncMock()  # the connection breaks before its answer arrives
        await place.ask("PATCH", f"/v1/points/{POINTS[0]}", maintenance=True)
        await station.heard("ChangeAvailability")
    await until(lambda: place.node.stations.actors["CP1"].connection is None)
    await place.ask("PATCH", f"/v1/points/{POINTS[0]}", maintenance=False)
    async with connected(place.url) as station:
        await station.boot()
        assert await station.heard("ChangeAvailability") == {"connector_id": 1, "type": "Operative"}


async def test_a_fault_waits_for_the_end_of_the_transaction(place: Site) -> None:
    """Only the station knows when it ends."""
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        begun = await start(station)
        await station.shows("Faulted", error="HighTemperature")
        assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["status"] == "CHARGING"
        await stop(station, begun.transaction_id, 1_400, reason="Other")
        assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["status"] == "OUTOFORDER"
        assert (await place.sessions("ana"))[0]["energy_wh"] == 400
        assert station.calls == []


async def test_a_refused_transaction_without_an_end_is_closed_later(place: Site) -> None:
    """Some stations never begin what was refused, and say nothing more about it."""
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana", status="BLOCKED")
    async with connected(place.url) as station:
        await start(station, at=ago(days=8))
        assert (await place.sessions("ana"))[0]["stop_reason"] is None
        await start(station, "TAG2")
        assert (await place.sessions("ana"))[0]["stop_reason"] == "DeAuthorized"
        assert len(place.node.actor.point(POINTS[0]).open_sessions) == 1


async def test_a_charge_whose_start_is_unknown_is_billed_at_the_connector_of_its_readings(place: Site) -> None:
    """As when a station comes from another central system while it charges."""
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        await station.call(reading(77, 1_500, ago(minutes=5)))
        await stop(station, 77, 2_000, id_tag="TAG1")
    (session,) = await place.sessions("ana")
    assert (session["point_id"], session["energy_wh"]) == (POINTS[0], 500)


@pytest.mark.parametrize("connectors", [1, 2])
async def test_a_station_that_never_heard_the_id_of_its_transaction_has_one_bill(place: Site, connectors: int) -> None:
    await place.accept(connectors={str(number + 1): POINTS[number] for number in range(connectors)})
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        await start(station, at=ago(minutes=9))
        await station.call(reading(-1, 1_500, ago(minutes=5)))
        await stop(station, -1, 2_000, id_tag="TAG1")
    assert [each["energy_wh"] for each in await place.sessions("ana")] == [1_000]


async def test_two_charges_without_their_ids_are_told_apart(place: Site) -> None:
    await place.accept()
    async with connected(place.url) as station:
        for connector, driver in enumerate(("ana", "bia"), 1):
            await place.ask("PUT", f"/v1/cards/{driver}", driver_id=driver)
            await start(station, driver, 1_000 * connector, connector, ago(minutes=9))
        await station.call(reading(-1, 1_500, ago(minutes=5)))
        await stop(station, -1, 2_300, id_tag="bia")
        await stop(station, -1, 1_700, id_tag="ana")
    assert [each["energy_wh"] for driver in ("ana", "bia") for each in await place.sessions(driver)] == [700, 300]


@pytest.mark.parametrize(
    ("registers", "energy_wh"),
    [((2**64 - 1, 1_500, 2_000), 500), ((1_000, 1_500, 2**64 - 1), 500), ((2**32 - 1, 14_000_000, 14_000_500), 0)],
)
async def test_a_register_with_all_bits_set_is_not_billed(
    place: Site, registers: tuple[int, ...], energy_wh: int
) -> None:
    await place.accept()
    await place.ask("PUT", "/v1/cards/TAG1", driver_id="ana")
    async with connected(place.url) as station:
        begun = await start(station, register=registers[0], at=ago(minutes=9))
        await station.call(reading(begun.transaction_id, registers[1], ago(minutes=5)))
        await stop(station, begun.transaction_id, registers[2])
    (session,) = await place.sessions("ana")
    assert (session["energy_wh"], bool(session["implausible_wh"])) == (energy_wh, not energy_wh)
