"""A station that is pending or rejected begins nothing, completes what it has begun, and may send what it is asked for."""

import asyncio
import json
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from tests.nodes.features.stations.raw_station import raw, send, warning
from tests.nodes.features.stations.stations import POINTS, Site, ago, site_with_cards

REPORT = {"requestId": 1, "generatedAt": "2026-12-18T10:00:00Z", "seqNo": 0}


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site_with_cards(tmp_path) as running:
        yield running


def event(kind: str, number: int, register_wh: int, tag: str = "TAG1") -> tuple[str, dict[str, Any]]:
    at = ago(minutes=50 - 20 * number)
    return "TransactionEvent", {
        "eventType": kind,
        "timestamp": at,
        "triggerReason": "Authorized",
        "seqNo": number,
        "transactionInfo": {"transactionId": "T"},
        "evse": {"id": 1},
        "idToken": {"idToken": tag, "type": "ISO14443"},
        "meterValue": [{"timestamp": at, "sampledValue": [{"value": register_wh}]}],
    }


def start(tag: str, register_wh: int, minutes: int) -> tuple[str, dict[str, Any]]:
    at = ago(minutes=minutes)
    return "StartTransaction", {"connectorId": 1, "idTag": tag, "meterStart": register_wh, "timestamp": at}


def samples(number: int, register_wh: int, minutes: int) -> tuple[str, dict[str, Any]]:
    values = [{"timestamp": ago(minutes=minutes), "sampledValue": [{"value": str(register_wh)}]}]
    return "MeterValues", {"connectorId": 1, "transactionId": number, "meterValue": values}


def stop(number: int, register_wh: int, **more: str) -> tuple[str, dict[str, Any]]:
    return "StopTransaction", {"transactionId": number, "meterStop": register_wh, "timestamp": ago(minutes=1), **more}


def unassigned(place: Site) -> list[tuple[int | None, int | None]]:
    return [(each.first_wh, each.last_wh) for each in place.node.stations.registry.stations["CP1"].unassigned]


async def bills(place: Site) -> list[tuple[str, int]]:
    found = (await place.ask("GET", f"/v1/sessions?point_id={POINTS[0]}"))["items"]
    return [(each["driver_id"], each["energy_wh"]) for each in found]


async def command(place: Site, station: Any, name: str, action: str, **payload: Any) -> None:
    asking = asyncio.ensure_future(place.ask("POST", f"/v1/stations/{name}/commands", action=action, payload=payload))
    await station.send(json.dumps([3, json.loads(await station.recv())[1], {"status": "Accepted"}]))
    await asking


@pytest.mark.parametrize("protocol", ["ocpp1.6", "ocpp2.0.1"])
@pytest.mark.parametrize(
    ("registration", "deviation"), [("REJECTED", {}), ("PENDING", {"more": 1}), ("REJECTED", {"timestamp": "never"})]
)
async def test_a_charge_is_kept_for_the_operator_and_not_billed(
    place: Site, protocol: str, registration: str, deviation: dict[str, Any]
) -> None:
    await place.accept(registration=registration)
    calls = [event("Started", 0, 1_000), event("Updated", 1, 3_000), event("Ended", 2, 5_000)]
    if protocol == "ocpp1.6":
        calls = [start("TAG1", 1_000, 50), samples(7, 3_000, 30), stop(7, 5_000, idTag="TAG1")]
    async with raw(place, protocol=protocol) as station:
        for action, payload in calls:
            assert "Accepted" not in str(await send(station, action, payload | deviation))
            assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["status"] != "CHARGING"
    assert await bills(place) == []
    assert (min(unassigned(place))[0], max(unassigned(place))[1]) == (1_000, 5_000)


async def test_a_charge_that_began_before_is_completed_on_the_same_bill(place: Site) -> None:
    async with raw(place, protocol="ocpp2.0.1") as station:
        begun = event("Started", 0, 1_000)
        await send(station, *begun)
        await place.accept(registration="REJECTED")
        for call in (begun, event("Updated", 1, 1_000, "TAG2"), event("Ended", 2, 5_000)):
            assert isinstance(await send(station, *call), dict)
    assert (await bills(place), unassigned(place)) == ([("ana", 4_000)], [])


@pytest.mark.parametrize("card", [{}, {"idTag": "TAG2"}])
async def test_a_new_charge_is_not_added_to_a_bill_whose_stop_is_missing(place: Site, card: dict[str, str]) -> None:
    async with raw(place) as station:
        number = (await send(station, *start("TAG1", 1_000, 90)))["transactionId"]
        await send(station, *samples(number, 2_000, 70))
        await place.accept(registration="REJECTED")
        assert await send(station, *start("TAG2", 2_000, 50)) == "SecurityError"
        await send(station, *samples(-1, 4_000, 30))
        await send(station, *stop(-1, 6_000, **card))
    assert await bills(place) == [("ana", 1_000)]
    assert max(unassigned(place))[1] == 6_000


async def test_a_new_charge_is_not_added_to_the_bill_that_has_its_id(place: Site) -> None:
    async with raw(place, protocol="ocpp2.0.1") as station:
        await send(station, *event("Started", 0, 1_000))
        await place.accept(registration="REJECTED")
        assert await send(station, *event("Started", 1, 3_000, "TAG2")) == "SecurityError"
        await send(station, *event("Ended", 2, 5_000, "TAG2"))
    assert await bills(place) == [("ana", 0)]
    assert max(unassigned(place))[1] == 5_000


async def test_a_charge_of_an_unknown_station_leaves_a_warning(place: Site) -> None:
    async with raw(place, "NEW") as station:
        assert await send(station, *stop(7, 5_000)) == "SecurityError"
    assert await warning(place, "NEW") == "StopTransaction (register 5,000 Wh) is not billed: the station is unknown"


async def test_a_pending_station_sends_the_report_that_it_was_asked_for(place: Site) -> None:
    large = REPORT | {"customData": {"vendorId": "V", "data": "x" * 100_000}}
    async with raw(place, "NEW", "ocpp2.0.1") as station:
        assert await send(station, "NotifyReport", REPORT) == "SecurityError"
        await command(place, station, "NEW", "GetBaseReport", requestId=1, reportBase="FullInventory")
        assert [await send(station, "NotifyReport", each) for each in (REPORT, large)] == [{}, {}]
        assert await send(station, "NotifyMonitoringReport", REPORT) == "SecurityError"


@pytest.mark.parametrize("name", ["CP1", "NEW"])
async def test_triggered_messages_of_a_pending_station_change_no_point(place: Site, name: str) -> None:
    await place.accept(registration="PENDING")
    before = await place.ask("GET", f"/v1/points/{POINTS[0]}")
    fault = "StatusNotification", {"connectorId": 1, "status": "Faulted", "errorCode": "GroundFailure"}
    async with raw(place, name) as station:
        assert await send(station, *fault) == "SecurityError"
        for action, payload in (fault, samples(0, 500, 1)):
            await command(place, station, name, "TriggerMessage", requestedMessage=action)
            assert await send(station, action, payload) == {}
        assert (await place.ask("GET", f"/v1/stations/{name}"))["connectors"]["1"]["status"] == "Faulted"
    after = await place.ask("GET", f"/v1/points/{POINTS[0]}")
    assert (after["status"], after["fault"]) == (before["status"], None)


async def test_states_of_connectors_that_no_station_has_are_not_kept(place: Site) -> None:
    async with raw(place) as station:
        for number in (-1, 1_000, 2**63):
            state = {"connectorId": number, "status": "Available", "errorCode": "NoError"}
            assert await send(station, "StatusNotification", state) == {}
    assert list((await place.ask("GET", "/v1/stations/CP1"))["connectors"]) == ["1", "2"]
