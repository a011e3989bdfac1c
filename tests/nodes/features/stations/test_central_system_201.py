"""What the Open Charge Alliance's test cases for a central system want, for OCPP 2.0.1. The number of each case is in the
test's docstring or id. No station hears anything that its case doesn't expect.
"""

from base64 import b64encode
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from ocpp.v201 import call
from websockets.exceptions import InvalidStatus

from tests.nodes.features.stations.stations import Site, Station201, ago, command, connected, site_with_cards, strict

pytestmark = pytest.mark.slow

PASSWORD = "a-long-password-1"
LATER = "2099-01-01T00:00:00Z"
ACCEPTED = {"status": "Accepted"}


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site_with_cards(tmp_path) as running:
        yield running


class Transaction:
    """Reports a transaction at EVSE 1."""

    def __init__(self, station: Station201) -> None:
        self._station = station
        self._number = 0

    async def reports(
        self, kind: str, why: str, wh: int | None = None, tag: str | None = None, **info: Any
    ) -> dict[str, Any]:
        """Send an event, and return what is said about the card, if one was shown."""
        offline = {"offline": True} if "at" in info else {}
        at = info.pop("at", ago(seconds=0))
        reading = {"timestamp": at, "sampled_value": [{"value": wh}]}
        event = call.TransactionEvent(
            event_type=kind,
            timestamp=at,
            trigger_reason=why,
            seq_no=self._number,
            transaction_info={"transaction_id": "tx-1", **info},
            evse={"id": 1, "connector_id": 1},
            id_token=None if tag is None else token(tag),
            meter_value=None if wh is None else [reading],
            **offline,
        )
        self._number += 1
        response = await self._station.call(event)
        return response.id_token_info or {}


def token(tag: str) -> dict[str, str]:
    return {"id_token": tag, "type": "ISO14443"}


async def may_charge(station: Station201, tag: str) -> dict[str, Any]:
    info: dict[str, Any] = (await station.call(call.Authorize(id_token=token(tag)))).id_token_info
    return info


async def begun(station: Station201, tag: str = "TAG1") -> Transaction:
    """Begin to charge, as "EnergyTransferStarted" of the test cases."""
    assert (await may_charge(station, tag))["status"] == "Accepted"
    await station.shows("Occupied")
    transaction = Transaction(station)
    assert (await transaction.reports("Started", "Authorized", 1_000, tag))["status"] == "Accepted"
    assert await transaction.reports("Updated", "ChargingStateChanged", charging_state="Charging") == {}
    return transaction


async def bill(place: Site, driver_id: str = "ana") -> tuple[int, str]:
    """Return energy and stop reason of a driver's only session."""
    (session,) = await place.sessions(driver_id)
    return session["energy_wh"], session["stop_reason"]


async def test_a_station_boots(place: Site) -> None:
    """TC_B_01."""
    async with strict(place, Station201) as station:
        assert (await station.boot()).status == "Accepted"
        await station.shows("Available")


async def test_a_station_that_waits_is_configured_and_then_accepted(place: Site) -> None:
    """TC_B_02, TC_B_30, TC_B_31."""
    await place.ask("PUT", "/v1/stations/CP1", registration="PENDING")
    async with strict(place, Station201) as station:
        waits = await station.boot()
        assert (waits.status, waits.interval) == ("Pending", 10)
        assert await station.call(call.Authorize(id_token=token("TAG1"))) is None, "a SecurityError"
        assert await command(place, "GetBaseReport", requestId=1, reportBase="FullInventory") == ACCEPTED
        await station.heard("GetBaseReport")
        await place.ask("PUT", "/v1/stations/CP1", registration="ACCEPTED")
        assert await command(place, "TriggerMessage", requestedMessage="BootNotification") == ACCEPTED
        await station.heard("TriggerMessage")
        assert (await station.boot()).status == "Accepted"
        await begun(station)


@pytest.mark.parametrize(
    ("tag", "status"),
    [("stranger", "Invalid"), ("BLOCKED", "Blocked"), ("EXPIRED", "Expired")],
    ids=["TC_C_02", "TC_C_06", "TC_C_07"],
)
async def test_other_cards_may_not_charge(place: Site, tag: str, status: str) -> None:
    async with strict(place, Station201) as station:
        assert (await may_charge(station, tag))["status"] == status


async def test_a_card_that_the_station_knows_starts_without_being_asked_for(place: Site) -> None:
    """TC_C_08, TC_C_20."""
    async with strict(place, Station201) as station:
        transaction = Transaction(station)
        info = await transaction.reports("Started", "Authorized", 1_000, "blocked")
        assert info["status"] == "Blocked"
        await transaction.reports("Ended", "Deauthorized", 1_000, stopped_reason="DeAuthorized")
        assert (await Transaction(station).reports("Started", "Authorized", 1_000, "TAG1"))["status"] == "Accepted"


async def test_another_card_of_the_family_ends_a_transaction(place: Site) -> None:
    """TC_C_39, TC_C_47, TC_C_49."""
    async with strict(place, Station201) as station:
        transaction = await begun(station)
        family = {"status": "Accepted", "group_id_token": {"id_token": "Family", "type": "Central"}}
        assert await may_charge(station, "TAG2") == family
        assert await transaction.reports("Ended", "StopAuthorized", 1_500, "TAG2", stopped_reason="Local") == family
    assert await bill(place) == (500, "Local")


@pytest.mark.parametrize(
    ("events", "energy_wh"),
    [
        pytest.param([("CablePluggedIn", 900, None), ("Authorized", 1_000, "TAG1")], 600, id="TC_E_03, TC_E_09"),
        pytest.param([("Authorized", None, "TAG1"), ("CablePluggedIn", 1_000, None)], 500, id="TC_E_04, TC_E_10"),
        pytest.param([("EVDetected", None, None), ("Authorized", 1_000, "TAG1")], 500, id="TC_E_12"),
        pytest.param([("ChargingStateChanged", 1_000, "TAG1")], 500, id="TC_E_01, TC_E_02"),
    ],
)
async def test_a_transaction_begins_where_the_station_is_configured_to(
    place: Site, events: list[tuple[str, int | None, str | None]], energy_wh: int
) -> None:
    """When the bay is occupied, the car plugged in, the card shown, or energy flows."""
    async with strict(place, Station201) as station:
        transaction = Transaction(station)
        for number, (why, wh, tag) in enumerate(events):
            info = await transaction.reports("Updated" if number else "Started", why, wh, tag)
            assert info.get("status") == (None if tag is None else "Accepted")
        await transaction.reports("Ended", "StopAuthorized", 1_500, "TAG1", stopped_reason="Local")
    assert await bill(place) == (energy_wh, "Local")


@pytest.mark.parametrize(
    ("why", "reason"),
    [
        pytest.param("StopAuthorized", None, id="TC_E_07, TC_E_08, TC_E_15"),
        pytest.param("EVCommunicationLost", "EVDisconnected", id="TC_E_14, TC_E_17, TC_E_20"),
        pytest.param("Deauthorized", "DeAuthorized", id="TC_E_16"),
        pytest.param("EVDeparted", "Local", id="TC_E_19"),
        pytest.param("ChargingStateChanged", "StoppedByEV", id="TC_E_22"),
        pytest.param("EVConnectTimeout", "Timeout", id="TC_E_39"),
    ],
)
async def test_a_transaction_ends_for_every_reason(place: Site, why: str, reason: str | None) -> None:
    """A reason that is left out is "Local"."""
    async with strict(place, Station201) as station:
        transaction = await begun(station)
        await transaction.reports("Ended", why, 1_500, **({} if reason is None else {"stopped_reason": reason}))
        await station.shows("Available")
    assert await bill(place) == (500, reason or "Local")


async def test_a_car_gets_the_power_of_the_point(place: Site) -> None:
    """TC_K_53 to TC_K_59. Without a transaction there is nothing to agree on. A car that plans more is told again."""
    needs = {"requested_energy_transfer": "AC_three_phase"}
    async with strict(place, Station201) as station:
        for transaction, status in ((None, "Rejected"), (Transaction(station), "Accepted")):
            if transaction is not None:
                await transaction.reports("Started", "CablePluggedIn")
            asked = await station.call(call.NotifyEVChargingNeeds(charging_needs=needs, evse_id=1))
            assert asked.status == status
        profile = (await station.heard("SetChargingProfile"))["charging_profile"]
        assert (profile["charging_profile_purpose"], profile["transaction_id"]) == ("TxProfile", "tx-1")
        (schedule,) = profile["charging_schedule"]
        assert schedule["charging_schedule_period"] == [{"start_period": 0, "limit": 22_000}]
        for planned_w, status in ((22_000, "Accepted"), (44_000, "Rejected")):
            schedule["charging_schedule_period"][0]["limit"] = planned_w
            plan = call.NotifyEVChargingSchedule(time_base=ago(), charging_schedule=schedule, evse_id=1)
            assert (await station.call(plan)).status == status
        assert (await station.heard("SetChargingProfile"))["charging_profile"]["transaction_id"] == "tx-1"


async def test_messages_that_were_stored_offline_come_after_the_end(place: Site) -> None:
    """TC_E_31."""
    async with strict(place, Station201) as station:
        transaction = await begun(station)
    async with strict(place, Station201) as station:
        await station.shows("Available")
        transaction = Transaction(station)
        await transaction.reports("Ended", "EVCommunicationLost", 1_500, stopped_reason="EVDisconnected", at=ago())
        assert await command(place, "GetTransactionStatus", transactionId="tx-1") == {"messagesInQueue": False}
        assert await station.heard("GetTransactionStatus") == {"transaction_id": "tx-1"}
        await transaction.reports("Updated", "MeterValuePeriodic", 1_200, at=ago(seconds=5))
    assert await bill(place) == (500, "EVDisconnected")


@pytest.mark.parametrize("is_plugged_in", [True, False], ids=["TC_F_01", "TC_F_02"])
async def test_an_operator_starts_and_stops_remotely(place: Site, is_plugged_in: bool) -> None:
    """TC_E_21, TC_K_37."""
    period = {"startPeriod": 0, "limit": 6.0}
    schedule = {"id": 1, "chargingRateUnit": "A", "chargingSchedulePeriod": [period]}
    profile = {"id": 1, "stackLevel": 0, "chargingProfilePurpose": "TxProfile", "chargingProfileKind": "Relative"}
    async with strict(place, Station201) as station:
        if is_plugged_in:
            await station.shows("Occupied")
        wanted = {"idToken": {"idToken": "TAG1", "type": "ISO14443"}, "remoteStartId": 5, "evseId": 1}
        wanted["chargingProfile"] = profile | {"chargingSchedule": [schedule]}
        assert await command(place, "RequestStartTransaction", **wanted) == ACCEPTED
        assert (await station.heard("RequestStartTransaction"))["remote_start_id"] == 5
        transaction = Transaction(station)
        info = await transaction.reports("Started", "RemoteStart", 1_000, "TAG1", remote_start_id=5)
        assert info["status"] == "Accepted"
        await command(place, "RequestStopTransaction", transactionId="tx-1")
        await station.heard("RequestStopTransaction")
        await transaction.reports("Ended", "RemoteStop", 1_500, stopped_reason="Remote")
    assert await bill(place) == (500, "Remote")


async def test_an_operator_starts_remotely_and_nobody_plugs_in(place: Site) -> None:
    """TC_F_04."""
    async with strict(place, Station201) as station:
        transaction = Transaction(station)
        await transaction.reports("Started", "RemoteStart", None, "TAG1", remote_start_id=5)
        await transaction.reports("Ended", "EVConnectTimeout", stopped_reason="Timeout")
        await station.shows("Available")
    assert await bill(place) == (0, "Timeout")


async def test_a_connector_that_cannot_lock_is_reported(place: Site) -> None:
    """TC_G_20."""
    variable = {"component": {"name": "ConnectorPlugRetentionLock"}, "variable": {"name": "Problem"}}
    event = {"event_id": 1, "timestamp": ago(), "trigger": "Delta", "actual_value": "true"}
    event |= {"event_notification_type": "HardWiredNotification", **variable}
    async with strict(place, Station201) as station:
        assert (await may_charge(station, "TAG1"))["status"] == "Accepted"
        assert await station.call(call.NotifyEvent(generated_at=ago(), seq_no=0, event_data=[event])) is not None


async def test_another_card_of_the_family_uses_a_reservation(place: Site) -> None:
    """TC_H_01, TC_H_19."""
    async with strict(place, Station201) as station:
        wanted = {"id": 7, "expiryDateTime": LATER, "evseId": 1, "idToken": {"idToken": "TAG1", "type": "ISO14443"}}
        wanted["groupIdToken"] = {"idToken": "Family", "type": "Central"}
        assert await command(place, "ReserveNow", **wanted) == ACCEPTED
        await station.heard("ReserveNow")
        await station.shows("Reserved")
        await begun(station, "TAG2")


async def test_a_station_gives_up_a_reservation(place: Site) -> None:
    """TC_H_07, TC_H_20."""
    async with strict(place, Station201) as station:
        for status in ("Expired", "Removed"):
            message = call.ReservationStatusUpdate(reservation_id=7, reservation_update_status=status)
            assert await station.call(message) is not None


async def test_the_driver_sees_what_a_transaction_costs(place: Site) -> None:
    """TC_I_02. 500 Wh cost 5.00."""
    async with strict(place, Station201) as station:
        await begun(station)
        reading = {"timestamp": ago(), "sampled_value": [{"value": 1_500}]}
        ended = call.TransactionEvent(
            event_type="Ended", timestamp=ago(), trigger_reason="StopAuthorized", seq_no=3,
            transaction_info={"transaction_id": "tx-1"}, meter_value=[reading], evse={"id": 1},
        )  # fmt: skip
        assert (await station.call(ended)).total_cost == 5


async def test_meter_values_without_a_transaction_are_accepted(place: Site) -> None:
    """TC_J_01. Also those of the whole station."""
    reading = {"timestamp": ago(), "sampled_value": [{"value": 1_500, "context": "Sample.Clock"}]}
    async with strict(place, Station201) as station:
        for evse in (0, 1, 2):
            assert await station.call(call.MeterValues(evse_id=evse, meter_value=[reading])) is not None


async def test_a_message_of_an_unknown_vendor_is_refused(place: Site) -> None:
    """TC_P_02."""
    async with strict(place, Station201) as station:
        assert (await station.call(call.DataTransfer(vendor_id="com.example"))).status == "UnknownVendorId"


@pytest.mark.parametrize("status", ["Accepted", "Rejected"], ids=["TC_A_09", "TC_A_10"])
async def test_a_station_gets_a_new_password(place: Site, status: str) -> None:
    """TC_A_01, TC_A_03. One that refuses keeps the old one."""

    def basic(password: str) -> dict[str, str]:
        return {"Authorization": "Basic " + b64encode(f"CP1:{password}".encode()).decode()}

    await place.ask("PUT", "/v1/stations/CP1", password=PASSWORD)
    where = {"component": {"name": "SecurityCtrlr"}, "variable": {"name": "BasicAuthPassword"}}
    async with strict(place, Station201, additional_headers=basic(PASSWORD)) as station:
        station.responses["SetVariables"] = {"set_variable_result": [where | {"attribute_status": status}]}
        await command(place, "SetVariables", setVariableData=[where | {"attributeValue": "another-password-2"}])
        await station.heard("SetVariables")
    valid, wrong = ("another-password-2", PASSWORD)[:: 1 if status == "Accepted" else -1]
    async with strict(place, Station201, additional_headers=basic(valid)) as station:
        assert (await station.boot()).status == "Accepted"
    with pytest.raises(InvalidStatus):
        async with connected(place.url, kind=Station201, additional_headers=basic(wrong)):
            pass
