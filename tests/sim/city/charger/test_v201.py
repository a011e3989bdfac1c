"""OCPP 2.0.1, in virtual time."""

import asyncio

import pytest

from nodes.features.stations.ocpp.schemas import CallFailed
from sim.city.charger.connector import Status
from sim.city.charger.times import to_text
from sim.city.charger.v201 import Dialect201
from tests.sim.city.charger.central import START_MS, play

ACCEPTED = {"status": "Accepted"}
REJECTED = {"status": "Rejected"}
A = {"idToken": "A", "type": "ISO14443"}


def play_201(story):
    return play(story, dialect=Dialect201)


async def begin(station, connector=1, card="A"):
    station.plug_in(connector)
    assert await station.present_card(connector, card)
    await station.until(lambda: station.uplink.is_idle)
    return station.charges[-1].transaction


def test_a_transaction_is_a_sequence_of_events():
    async def story(station, central):
        await begin(station)
        await asyncio.sleep(70)
        station.lose_network()
        await asyncio.sleep(60)
        assert await station.present_card(1, "A")
        station.unplug(1)
        station.regain_network()
        await station.until(lambda: station.uplink.is_online and station.uplink.is_idle)
        events = central.of("TransactionEvent")
        assert [(event["eventType"], event["triggerReason"], event.get("offline", False)) for event in events] == [
            ("Started", "Authorized", False),
            ("Updated", "MeterValuePeriodic", False),
            ("Updated", "MeterValuePeriodic", True),
            ("Ended", "StopAuthorized", True),
        ]
        assert [event["seqNo"] for event in events] == [0, 1, 2, 3]
        assert {event["transactionInfo"]["transactionId"] for event in events} == {station.charges[0].transaction}
        assert events[0]["transactionInfo"]["chargingState"] == "Charging"
        assert events[-1]["transactionInfo"]["stoppedReason"] == "Local"
        registers = [each["sampledValue"][0]["value"] for each in events[-1]["meterValue"]]
        assert registers == [station.charges[0].start_wh, station.charges[0].end_wh]
        statuses = [each["connectorStatus"] for each in central.of("StatusNotification") if each["evseId"] == 1]
        assert statuses == ["Available", "Occupied", "Available"]
        assert central.of("BootNotification")[0]["reason"] == "PowerUp"

    play_201(story)


def test_a_refused_start_ends_the_transaction():
    async def story(station, central):
        await begin(station, 2)
        central.cards["A"] = "NoCredit"
        station.lose_network()
        station.plug_in(1)
        assert await station.present_card(1, "A")
        station.regain_network()
        await station.until(lambda: station.charges[-1].reason is not None)
        await station.until(lambda: station.uplink.is_idle)
        assert central.of("TransactionEvent")[-1]["triggerReason"] == "Deauthorized"

    play_201(story)


def test_requests_start_and_stop_transactions():
    async def story(station, central):
        request = {"idToken": {"idToken": "app-7", "type": "Central"}, "remoteStartId": 12, "evseId": 2}
        assert await central.call("RequestStartTransaction", request) == ACCEPTED
        station.plug_in(2)
        await station.until(lambda: len(station.charges) == 1 and station.uplink.is_idle)
        (started,) = central.of("TransactionEvent")
        assert (started["idToken"], started["transactionInfo"]["remoteStartId"]) == (request["idToken"], 12)
        transaction = {"transactionId": station.charges[0].transaction}
        status = await central.call("GetTransactionStatus", transaction)
        assert status == {"ongoingIndicator": True, "messagesInQueue": False}
        assert await central.call("RequestStopTransaction", {"transactionId": "nonsense"}) == REJECTED
        assert await central.call("RequestStopTransaction", transaction) == ACCEPTED
        await station.until(lambda: station.charges[0].reason == "Remote")

    play_201(story)


def test_variables_are_read_changed_and_reported():
    async def story(_, central):
        def place(component, variable):
            return {"component": {"name": component}, "variable": {"name": variable}}

        interval = place("SampledDataCtrlr", "TxUpdatedInterval")
        asked = [interval, place("SampledDataCtrlr", "Taste"), place("Kitchen", "Taste")]
        asked += [place("SecurityCtrlr", "BasicAuthPassword")]
        found = (await central.call("GetVariables", {"getVariableData": asked}))["getVariableResult"]
        assert [each["attributeStatus"] for each in found] == [
            "Accepted",
            "UnknownVariable",
            "UnknownComponent",
            "Rejected",
        ]
        assert found[0]["attributeValue"] == "60"
        changes = [{**interval, "attributeValue": value} for value in ("often", "10")]
        found = (await central.call("SetVariables", {"setVariableData": changes}))["setVariableResult"]
        assert [each["attributeStatus"] for each in found] == ["Rejected", "Accepted"]
        assert await central.call("GetBaseReport", {"requestId": 4, "reportBase": "FullInventory"}) == ACCEPTED
        await asyncio.sleep(1)
        reports = central.of("NotifyReport")
        assert [each["tbc"] for each in reports] == [True] * (len(reports) - 1) + [False]
        assert [each["seqNo"] for each in reports] == list(range(len(reports)))
        variables = [each for report in reports for each in report["reportData"]]
        assert len(variables) > 25
        (described,) = [each for each in variables if each["variable"]["name"] == "TxUpdatedInterval"]
        assert described["variableAttribute"] == [{"mutability": "ReadWrite", "value": "10"}]
        one = {"requestId": 5, "componentVariable": [place("txctrlr", "txstartpoint")]}
        assert await central.call("GetReport", one) == ACCEPTED
        one["componentVariable"] = [place("TxCtrlr", "Taste")]
        assert await central.call("GetReport", one) == {"status": "EmptyResultSet"}

    play_201(story)


def test_reset_now_or_when_idle():
    async def story(station, central):
        await begin(station)
        assert await central.call("Reset", {"type": "OnIdle"}) == {"status": "Scheduled"}
        await asyncio.sleep(600)
        assert station.has_power
        await station.present_card(1, "A")
        await station.until(lambda: not station.has_power)
        await station.until(lambda: station.uplink.is_online)
        await station.present_card(1, "A")
        assert await central.call("Reset", {"type": "Immediate"}) == ACCEPTED
        await station.until(lambda: not station.has_power)
        await station.until(lambda: station.uplink.is_online)
        assert central.of("TransactionEvent")[-1]["transactionInfo"]["stoppedReason"] == "ImmediateReset"
        assert [each["reason"] for each in central.of("BootNotification")] == ["PowerUp", "RemoteReset", "RemoteReset"]
        assert await central.call("Reset", {"type": "Immediate", "evseId": 1}) == REJECTED

    play_201(story)


def test_connectors_are_unlocked_and_taken_out_of_service():
    async def story(station, central):
        await begin(station)
        statuses = [
            (await central.call("UnlockConnector", {"evseId": evse, "connectorId": 1}))["status"] for evse in (1, 2, 3)
        ]
        assert statuses == ["OngoingAuthorizedTransaction", "Unlocked", "UnknownConnector"]
        out = {"operationalStatus": "Inoperative"}
        assert await central.call("ChangeAvailability", {**out, "evse": {"id": 2}}) == ACCEPTED
        assert await central.call("ChangeAvailability", out) == {"status": "Scheduled"}
        assert station.status(2) is Status.UNAVAILABLE

    play_201(story)


def test_a_limit_lowers_the_power():
    async def story(station, central):
        transaction = await begin(station)
        content = {
            "id": 3,
            "stackLevel": 0,
            "chargingProfilePurpose": "TxProfile",
            "chargingProfileKind": "Relative",
            "transactionId": transaction,
            "chargingSchedule": [
                {"id": 1, "chargingRateUnit": "A", "chargingSchedulePeriod": [{"startPeriod": 0, "limit": 10}]}
            ],
        }
        assert await central.call("SetChargingProfile", {"evseId": 1, "chargingProfile": content}) == ACCEPTED
        assert station.connectors[1].offered_w == 6_900
        wrong = {"evseId": 1, "chargingProfile": {**content, "transactionId": "other"}}
        assert (await central.call("SetChargingProfile", wrong))["status"] == "Rejected"
        found = await central.call("GetCompositeSchedule", {"evseId": 1, "duration": 60, "chargingRateUnit": "A"})
        assert found["schedule"]["chargingSchedulePeriod"] == [{"startPeriod": 0, "limit": 10.0}]
        assert await central.call("GetChargingProfiles", {"requestId": 8, "chargingProfile": {}}) == ACCEPTED
        await station.until(lambda: central.of("ReportChargingProfiles"))
        assert central.of("ReportChargingProfiles")[0]["chargingProfile"] == [content]
        assert await central.call("ClearChargingProfile", {"chargingProfileId": 3}) == ACCEPTED
        assert station.connectors[1].offered_w == 11_000

    play_201(story)


def test_reservations_expire_with_a_message():
    async def story(station, central):
        central.parents = {"B": "family"}
        hour = to_text(START_MS + 3_600_000)
        family = {"idToken": "family", "type": "Central"}
        reservation = {"id": 1, "evseId": 1, "idToken": A, "groupIdToken": family, "expiryDateTime": hour}
        assert await central.call("ReserveNow", reservation) == ACCEPTED
        assert not await station.present_card(1, "C")
        station.plug_in(1)
        assert await station.present_card(1, "B")
        await station.until(lambda: central.of("TransactionEvent"))
        assert central.of("TransactionEvent")[0]["reservationId"] == 1
        assert await central.call("ReserveNow", {**reservation, "id": 2, "evseId": 2}) == ACCEPTED
        await station.until(lambda: central.of("ReservationStatusUpdate"))
        (update,) = central.of("ReservationStatusUpdate")
        assert update == {"reservationId": 2, "reservationUpdateStatus": "Expired"}
        assert await central.call("CancelReservation", {"reservationId": 2}) == REJECTED

    play_201(story)


def test_lists_logs_and_firmware():
    async def story(station, central):
        entries = [{"idToken": A, "idTokenInfo": {"status": "Accepted"}}]
        local_list = {"versionNumber": 2, "updateType": "Full", "localAuthorizationList": entries}
        assert await central.call("SendLocalList", local_list) == ACCEPTED
        assert await central.call("GetLocalListVersion", {}) == {"versionNumber": 2}
        assert await central.call("ClearCache", {}) == ACCEPTED
        log = {"requestId": 1, "logType": "DiagnosticsLog", "log": {"remoteLocation": "https://files/logs"}}
        assert (await central.call("GetLog", log))["filename"] == "CP1.log"
        await station.until(lambda: len(central.of("LogStatusNotification")) == 2)
        firmware = {"location": "https://files/new.bin", "retrieveDateTime": to_text(START_MS)}
        assert await central.call("UpdateFirmware", {"requestId": 9, "firmware": firmware}) == ACCEPTED
        await station.until(lambda: len(central.of("FirmwareStatusNotification")) == 4)
        assert central.of("FirmwareStatusNotification")[-1] == {"status": "Installed", "requestId": 9}
        assert central.of("BootNotification")[-1]["reason"] == "FirmwareUpdate"

    play_201(story)


def test_triggers_send_what_was_asked_for():
    async def story(station, central):
        await begin(station)
        central.received.clear()
        messages = ["BootNotification", "Heartbeat", "StatusNotification", "MeterValues", "TransactionEvent"]
        messages += ["FirmwareStatusNotification", "LogStatusNotification"]
        for message in messages:
            trigger = {"requestedMessage": message, "evse": {"id": 1}}
            assert await central.call("TriggerMessage", trigger) == ACCEPTED
        await station.until(lambda: station.uplink.is_idle)
        assert [action for action, _ in central.received] == messages
        unknown = await central.call("TriggerMessage", {"requestedMessage": "SignV2GCertificate"})
        assert unknown == {"status": "NotImplemented"}
        with pytest.raises(CallFailed, match="NotSupported"):
            await central.call("GetDisplayMessages", {"requestId": 1})

    play_201(story)
