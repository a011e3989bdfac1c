"""Stations whose firmware deviates from OCPP: nothing is lost, the operator is told, and can let them."""

import asyncio
import json
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from websockets.exceptions import InvalidStatus

from nodes.features.stations.ocpp.repair import repair
from nodes.features.stations.ocpp.schemas import Version, check
from tests.nodes.features.stations.messages_16 import reading, start, stop
from tests.nodes.features.stations.messages_201 import Transaction
from tests.nodes.features.stations.raw_station import raw, send, warning
from tests.nodes.features.stations.stations import POINTS, Site, Station201, ago, connected, site, site_with_cards

pytestmark = pytest.mark.slow

BOOT = {"chargePointVendor": "A Vendor With A Long Name GmbH", "chargePointModel": 22, "iccid": None}
HARMLESS = [{"idTag": "X" * 21}, {"transactionData": None}, {"connectorId": 1}]
ENERGY = {"value": "6000"}
TIME = "2026-12-18T10:00:00Z"


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site_with_cards(tmp_path) as running:
        yield running


async def test_a_station_that_cannot_boot_is_listed_with_the_reason_and_boots_when_lenient(tmp_path: Path) -> None:
    async with site(tmp_path) as place, raw(place) as station:
        assert await send(station, "BootNotification", BOOT | {"chargePointVendor": "V"}) == "TypeConstraintViolation"
        assert (await warning(place)).startswith("BootNotification was refused: chargePointModel: ")
        assert (await warning(place)).endswith("Make the station lenient to accept it")
        assert (await place.accept(lenient=True))["warning"] is None
    async with site(tmp_path) as place, raw(place) as station:
        assert (await send(station, "BootNotification", BOOT))["status"] == "Accepted"
        assert (await place.ask("GET", "/v1/stations/CP1"))["vendor"] == BOOT["chargePointVendor"]
        assert await send(station, "Authorize", {}) == "OccurenceConstraintViolation"
        assert await send(station, "Dance", {}) == "NotImplemented"


async def test_harmless_deviations_are_accepted_with_a_warning_that_hides_no_other(place: Site) -> None:
    boot = {"chargePointVendor": "V", "chargePointModel": "M", "chargePointSerialNumber": "7" * 40}
    async with raw(place) as station:
        assert (await send(station, "BootNotification", boot))["status"] == "Accepted"
        assert (await place.ask("GET", "/v1/stations/CP1"))["serial"] == "7" * 40
        assert (await warning(place)).startswith("BootNotification was accepted, although it deviates from OCPP")
        assert await send(station, "Authorize", {"idTag": 5}) == "TypeConstraintViolation"
        assert (await send(station, "Authorize", {"idTag": "TAG1", "port": 1}))["idTagInfo"]["status"] == "Accepted"
        assert (await warning(place)).startswith("Authorize was refused")
        assert (await place.accept(lenient=True))["warning"] is None


async def test_a_warning_is_shown_again_when_a_later_one_is_withdrawn(place: Site) -> None:
    async with raw(place) as station:
        await send(station, "Dance", {})
    with pytest.raises(InvalidStatus):
        await raw(place, protocol=None)
    async with raw(place) as station:
        await send(station, "Heartbeat", {})
    assert "Dance" in await warning(place)


@pytest.mark.parametrize(
    ("response", "status"),
    [
        ({"configurationKey": [{"key": "K", "readonly": True, "value": "x" * 551}], "more": 1}, "ANSWERED"),
        ({"configurationKey": None}, "ANSWERED"),
        ({"configurationKey": [{"key": "K", "readonly": "no"}]}, "FAILED"),
    ],
)
async def test_a_response_may_deviate_harmlessly(place: Site, response: Any, status: str) -> None:
    async with raw(place) as station:
        asking = asyncio.ensure_future(place.ask("POST", "/v1/stations/CP1/commands", action="GetConfiguration"))
        await station.send(json.dumps([3, json.loads(await station.recv())[1], response]))
        answer = await asking
    assert answer["status"] == status
    if status == "ANSWERED":
        assert answer["response"] == response
        assert (await warning(place)).startswith("the response to GetConfiguration was accepted")


@pytest.mark.parametrize("lenient", [False, True])
async def test_a_long_identifier_is_never_cut_into_another_card(place: Site, lenient: bool) -> None:
    await place.accept(lenient=lenient)
    for tag in ("A" * 20, "A" * 36):
        await place.ask("PUT", f"/v1/cards/{tag}", driver_id="eva")
    async with raw(place) as station:
        responses = [await send(station, "Authorize", {"idTag": "A" * chars}) for chars in (21, 36, 37, 500)]
        assert [each["idTagInfo"]["status"] for each in responses] == ["Invalid", "Accepted", "Invalid", "Invalid"]
        begin = {"connectorId": 1, "idTag": "A" * 37, "meterStart": 0, "timestamp": ago(minutes=1)}
        assert (await send(station, "StartTransaction", begin))["idTagInfo"]["status"] == "Invalid"
    assert await place.sessions("eva") == []


@pytest.mark.parametrize(
    ("version", "sample", "is_harmless"),
    [
        (Version.V1_6, {"value": "5", "quality": "good", "phase": None, "unit": ""}, True),
        (Version.V1_6, {"value": "5", "Unit": "kWh"}, False),
        (Version.V1_6, {"value": "5", "multiplier": 3}, False),
        (Version.V1_6, {"value": "5", "unit": "Hz"}, False),
        (Version.V1_6, {"value": 5}, False),
        (Version.V2_0_1, {"value": 5, "unit": "kWh"}, False),
    ],
)
def test_a_deviation_that_may_change_a_reading_is_not_harmless(
    version: Version, sample: Any, is_harmless: bool
) -> None:
    payload = {"connectorId": 1, "evseId": 1, "meterValue": [{"timestamp": TIME, "sampledValue": [sample]}]}
    found = repair(version, "MeterValues", payload)
    assert (found is not None and found.is_harmless) is is_harmless


def test_of_too_many_readings_the_first_and_last_are_repaired() -> None:
    values = [{"timestamp": TIME, "sampledValue": [{"value": wh}, {"value": wh}]} for wh in range(30_000)]
    kept = repair(Version.V1_6, "MeterValues", {"connectorId": 1, "meterValue": values}).payload["meterValue"]
    assert len(kept) == 6_666
    assert [each["sampledValue"] for each in (kept[0], kept[-1])] == [[{"value": "0"}] * 2, [{"value": "29999"}] * 2]
    assert {len(each["sampledValue"]) for each in kept} == {2}


@pytest.mark.parametrize("lenient", [False, True])
@pytest.mark.parametrize(
    "deviation",
    [
        *HARMLESS,
        {"reason": "Bored"},
        {"meterStop": 7_000.4},
        {"meterStop": "7000"},
        {"timestamp": "0000-00-00T00:00:00Z"},
        {"transactionData": [{"timestamp": "", "sampledValue": [{"value": "4000"}]}]},
        {"transactionData": [{"timestamp": TIME, "sampledValue": [{"value": "50", "unit": "Hz"}]}]},
    ],
    ids=str,
)
async def test_a_stop_that_violates_its_schema_is_billed_once(place: Site, deviation: Any, lenient: bool) -> None:
    await place.accept(lenient=lenient)
    async with raw(place) as station:
        begin = {"connectorId": 1, "idTag": "TAG1", "meterStart": 1_000, "timestamp": ago(minutes=30)}
        number = (await send(station, "StartTransaction", begin))["transactionId"]
        end = {"transactionId": number, "meterStop": 7_000, "timestamp": ago(seconds=1)} | deviation
        responses = [await send(station, "StopTransaction", end) for _ in range(2)]
        assert [isinstance(each, dict) for each in responses] == [lenient or deviation in HARMLESS] * 2
    assert [(each["energy_wh"], each["status"]) for each in await place.sessions("ana")] == [(6_000, "COMPLETED")]


@pytest.mark.parametrize("deviation", [{"reservationId": "none"}, {"timestamp": ""}], ids=str)
async def test_a_charge_whose_start_was_refused_is_billed_once(place: Site, deviation: Any) -> None:
    async with raw(place) as station:
        begin = {"connectorId": 1, "idTag": "TAG1", "meterStart": 1_000, "timestamp": ago(minutes=30)} | deviation
        for _ in range(3):
            assert (await send(station, "StartTransaction", begin)).endswith("ConstraintViolation")
        end = {"transactionId": -1, "idTag": "TAG1", "meterStop": 7_000, "timestamp": ago(seconds=0)}
        await send(station, "StopTransaction", end)
    assert [each["energy_wh"] for each in await place.sessions("ana")] == [6_000]


async def test_an_end_without_its_trigger_is_billed(place: Site) -> None:
    async with raw(place, protocol="ocpp2.0.1") as station:
        first = {"triggerReason": "Authorized", "evse": {"id": 1}, "idToken": {"idToken": "TAG1", "type": "RFID"}}
        for number, (kind, more) in enumerate((("Started", first), ("Ended", {}))):
            at = ago(minutes=5 - number)
            event = {"eventType": kind, "timestamp": at, "seqNo": number, "transactionInfo": {"transactionId": "T"}}
            value = {"timestamp": at, "sampledValue": [{"value": 1_000 + 900 * number}]}
            await send(station, "TransactionEvent", event | more | {"meterValue": [value]})
    assert [(each["energy_wh"], each["status"]) for each in await place.sessions("ana")] == [(900, "COMPLETED")]


@pytest.mark.parametrize("first_wh", [0, 1_500_000])
@pytest.mark.parametrize("restarts", [False, True])
async def test_a_repeated_stop_without_an_id_ends_no_other_charge(
    tmp_path: Path, first_wh: int, restarts: bool
) -> None:
    end = -1, first_wh + 6_000, ago(minutes=1)

    async def repeat(place: Site, station: Any) -> None:
        await station.shows("Finishing", 2)
        await stop(station, *end)
        assert [each["energy_wh"] for each in await place.sessions("ana")] == [6_000]
        assert [(each["energy_wh"], each["status"]) for each in await place.sessions("rui")] == [(0, "ACTIVE")]
        assert await warning(place) is None

    async with site_with_cards(tmp_path) as place, connected(place.url) as station:
        await start(station, "TAG1", first_wh, 1, ago(minutes=50))
        await start(station, "TAG2", first_wh + 500, 2, ago(minutes=40))
        await station.shows("Finishing", 1)
        await stop(station, *end)
        if not restarts:
            await repeat(place, station)
    if restarts:
        async with site(tmp_path) as place, connected(place.url) as station:
            await repeat(place, station)


@pytest.mark.parametrize("other_wh", [1_500_500, 9_000_000])
async def test_a_stop_without_an_id_ends_the_right_charge_of_a_concurrent_card(place: Site, other_wh: int) -> None:
    """By the connector's state or, if that comes later, by the register."""
    await place.ask("PUT", "/v1/cards/FREE", driver_id="guests", concurrent=True)
    async with connected(place.url) as station:
        await start(station, "FREE", 1_500_000, 1, ago(minutes=50))
        await start(station, "FREE", other_wh, 2, ago(minutes=40))
        if other_wh < 2_000_000:
            await station.shows("Finishing", 1)
        await stop(station, -1, 1_506_000, id_tag="FREE")
    assert {each["point_id"]: each["energy_wh"] for each in await place.sessions("guests")} == {
        POINTS[0]: 6_000,
        POINTS[1]: 0,
    }


async def test_refusals_are_logged_now_and_then_and_not_for_strangers(
    place: Site, caplog: pytest.LogCaptureFixture
) -> None:
    for name in ("CP1", "STRANGER"):
        async with raw(place, name) as station:
            for _ in range(5):
                await send(station, "Authorize", {"idTag": ["a\nb"]})
    (line,) = (each.getMessage() for each in caplog.records if each.name == "nodes.features.stations.warnings")
    assert line.startswith("station CP1: Authorize was refused")
    assert "\n" not in line


async def test_a_lenient_station_needs_no_subprotocol_and_may_answer_anything(place: Site) -> None:
    with pytest.raises(InvalidStatus):
        await raw(place, protocol=None)
    assert "subprotocols" in await warning(place)
    await place.accept(lenient=True)
    async with raw(place, protocol=None) as station:
        assert (await send(station, "BootNotification", BOOT))["status"] == "Accepted"
        assert await warning(place) is None
        keys = {"configurationKey": [{"key": "K", "readonly": True, "value": "x" * 551}]}
        asking = asyncio.ensure_future(place.ask("POST", "/v1/stations/CP1/commands", action="GetConfiguration"))
        await station.send(json.dumps([3, json.loads(await station.recv())[1], keys]))
        assert (await asking)["response"] == keys


async def test_the_identifier_of_an_app_is_shorter_than_ocpp_allows(place: Site) -> None:
    async with connected(place.url) as station:
        await station.boot()
        await place.ask("POST", f"/v1/points/{POINTS[0]}/start", 201, driver_id="guest")
        assert len((await station.heard("RemoteStartTransaction"))["id_tag"]) == 16


async def test_a_start_that_is_repeated_with_another_time_is_billed_once(place: Site) -> None:
    async with connected(place.url) as station:
        first = await start(station, at=ago(minutes=50))
        await station.call(reading(first.transaction_id, 4_000, ago(minutes=30)))
        second = await start(station, at=ago(minutes=20))
        assert (second.transaction_id, second.id_tag_info["status"]) == (first.transaction_id, "Accepted")
        await stop(station, second.transaction_id, 7_000)
    assert [each["energy_wh"] for each in await place.sessions("ana")] == [6_000]
    assert await warning(place) is None


@pytest.mark.parametrize("last_wh", [20_000, 6_000])
async def test_a_register_that_goes_back_at_the_end_is_pointed_out(place: Site, last_wh: int) -> None:
    async with connected(place.url) as station:
        begun = await start(station, register=20_000, at=ago(minutes=50))
        await station.call(reading(begun.transaction_id, 25_900, ago(minutes=5)))
        await stop(station, begun.transaction_id, last_wh)
    (session,) = await place.sessions("ana")
    assert await warning(place) == (
        f"session {session['id']} is billed {session['energy_wh']} Wh, but the meter's register went back"
    )


async def test_a_charge_without_any_reading_is_pointed_out(place: Site) -> None:
    event = Transaction()
    async with connected(place.url, kind=Station201) as station:
        await station.call(event("Authorized", 1, "TAG1"))
        await station.call(event("EVDeparted"))
    assert "is billed 0 Wh, but the station has sent no energy register" in await warning(place)


@pytest.mark.parametrize(
    ("sample", "kept"),
    [
        ({"value": "50", "measurand": "Frequency", "unit": "Hz"}, None),
        ({"value": "50", "measurand": "Mood"}, None),
        ({"value": "50", "phase": "L4"}, None),
        ({"value": "50", "phase": "", "unit": ""}, {"value": "50"}),
        ({"value": 1.5, "unit": "KWH", "context": "Sample.Other"}, {"value": "1.5", "unit": "kWh", "context": "Other"}),
    ],
)
def test_a_sample_of_unknown_meaning_is_not_taken_for_energy(sample: Any, kept: Any) -> None:
    payload = {"connectorId": 1, "meterValue": [{"timestamp": TIME, "sampledValue": [sample, ENERGY]}]}
    (value,) = repair(Version.V1_6, "MeterValues", payload).payload["meterValue"]
    assert value["sampledValue"] == [*filter(None, [kept]), ENERGY]


VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False) | st.text(max_size=10),
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(st.sampled_from(["id", "type", "value"]), inner),
    max_leaves=4,
)


@given(st.data())
def test_a_repaired_payload_fits_its_schema(data: st.DataObject) -> None:
    sample = {"value": 1, "unitOfMeasure": {"unit": "Wh"}}
    meter_value = {"timestamp": TIME, "sampledValue": [sample]}
    info = {"transactionId": "t", "stoppedReason": "Local"}
    evse = {"id": 1}
    payload = {"eventType": "Ended", "timestamp": TIME, "triggerReason": "EVDeparted", "seqNo": 1, "offline": True}
    payload |= {"transactionInfo": info, "evse": evse, "meterValue": [meter_value]}
    part = data.draw(st.sampled_from(range(5)).map([payload, info, evse, meter_value, sample].__getitem__))
    part[data.draw(st.sampled_from([*part, "unknown"]))] = data.draw(VALUES)
    if (found := repair(Version.V2_0_1, "TransactionEvent", payload)) is not None:
        check(Version.V2_0_1, "TransactionEvent", found.payload)
