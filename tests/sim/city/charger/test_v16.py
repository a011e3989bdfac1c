"""Commands of OCPP 1.6, in virtual time."""

import asyncio

import pytest

from nodes.features.stations.ocpp.schemas import CallFailed
from sim.city.charger.connector import Status
from sim.city.charger.station import Model
from sim.city.charger.times import to_text
from tests.sim.city.charger.central import START_MS, play

ACCEPTED = {"status": "Accepted"}
REJECTED = {"status": "Rejected"}


async def begin(station, connector=1, card="A"):
    station.plug_in(connector)
    assert await station.present_card(connector, card)
    await station.until(lambda: station.charges[-1].remote_id is not None)
    return station.charges[-1].remote_id


def words(central, action):
    return [payload["status"] for payload in central.of(action)]


@pytest.mark.parametrize(("kind", "reason"), [("Soft", "SoftReset"), ("Hard", "HardReset")])
def test_reset_ends_transactions_and_boots(kind, reason):
    async def story(station, central):
        await begin(station)
        assert await central.call("Reset", {"type": kind}) == ACCEPTED
        await station.until(lambda: not station.has_power)
        assert len(central.of("StopTransaction")) == (kind == "Soft")
        await station.until(lambda: station.has_power and station.uplink.is_online and not station.memory.messages)
        assert [payload["reason"] for payload in central.of("StopTransaction")] == [reason]
        assert len(central.of("BootNotification")) == 2

    play(story)


def test_remote_start_waits_for_the_vehicle_and_remote_stop_ends():
    async def story(station, central):
        assert await central.call("RemoteStartTransaction", {"idTag": "A", "connectorId": 2}) == ACCEPTED
        assert await central.call("RemoteStartTransaction", {"idTag": "B", "connectorId": 2}) == REJECTED
        assert await central.call("RemoteStartTransaction", {"idTag": "B", "connectorId": 3}) == REJECTED
        station.plug_in(2)
        await station.until(lambda: station.charges[0].remote_id == 1)
        assert central.of("Authorize") == []
        assert await central.call("RemoteStopTransaction", {"transactionId": 9}) == REJECTED
        assert await central.call("RemoteStopTransaction", {"transactionId": 1}) == ACCEPTED
        await station.until(lambda: station.charges[0].reason == "Remote")
        assert station.status(2) is Status.FINISHING

    play(story)


def test_remote_start_takes_a_connector_with_a_vehicle_and_may_ask_about_the_card():
    async def story(station, central):
        setting = {"key": "authorizeremotetxrequests", "value": "true"}
        assert await central.call("ChangeConfiguration", setting) == ACCEPTED
        central.cards["B"] = "Blocked"
        station.plug_in(2)
        assert await central.call("RemoteStartTransaction", {"idTag": "B"}) == ACCEPTED
        await asyncio.sleep(1)
        assert station.charges == []
        assert await central.call("RemoteStartTransaction", {"idTag": "A"}) == ACCEPTED
        await station.until(lambda: station.status(2) is Status.CHARGING)

    play(story)


def test_unlock_ends_the_transaction():
    async def story(station, central):
        await begin(station)
        assert await central.call("UnlockConnector", {"connectorId": 1}) == {"status": "Unlocked"}
        assert station.charges[0].reason == "UnlockCommand"
        assert await central.call("UnlockConnector", {"connectorId": 7}) == {"status": "NotSupported"}

    play(story)


def test_availability_changes_after_the_transaction():
    async def story(station, central):
        await begin(station)
        out = {"connectorId": 0, "type": "Inoperative"}
        back = {"connectorId": 0, "type": "Operative"}
        assert await central.call("ChangeAvailability", out) == {"status": "Scheduled"}
        assert (station.status(1), station.status(2)) == (Status.CHARGING, Status.UNAVAILABLE)
        await station.present_card(1, "A")
        station.unplug(1)
        assert station.status(1) is Status.UNAVAILABLE
        assert not await station.present_card(1, "A")
        station.restart()
        await station.until(lambda: station.has_power)
        assert station.status(1) is Status.UNAVAILABLE, "it is kept over a restart"
        await station.until(lambda: station.uplink.is_online)
        assert await central.call("ChangeAvailability", back) == ACCEPTED
        assert station.status(1) is Status.AVAILABLE

    play(story)


def test_configuration_is_read_and_changed():
    async def story(station, central):
        everything = (await central.call("GetConfiguration", {}))["configurationKey"]
        assert len(everything) > 30
        some = await central.call("GetConfiguration", {"key": ["NumberOfConnectors", "AuthorizationKey", "Nonsense"]})
        assert some == {
            "configurationKey": [
                {"key": "NumberOfConnectors", "readonly": True, "value": "2"},
                {"key": "AuthorizationKey", "readonly": False},
            ],
            "unknownKey": ["Nonsense"],
        }

        async def change(key, value):
            return (await central.call("ChangeConfiguration", {"key": key, "value": value}))["status"]

        assert await change("Nonsense", "1") == "NotSupported"
        assert await change("NumberOfConnectors", "3") == "Rejected"
        assert await change("HeartbeatInterval", "-1") == "Rejected"
        assert await change("MeterValuesSampledData", "Energy.Active.Import.Register,Taste") == "Rejected"
        assert await change("MeterValuesSampledData", "SoC,Voltage,Current.Import") == "Accepted"
        assert await change("MeterValueSampleInterval", "10") == "Accepted"
        await begin(station)
        await asyncio.sleep(11)
        (payload,) = central.of("MeterValues")
        assert [
            (each["measurand"], each["value"], each["unit"]) for each in payload["meterValue"][0]["sampledValue"]
        ] == [("SoC", "30", "Percent"), ("Voltage", "230", "V"), ("Current.Import", "15.9", "A")]

    play(story)


def test_a_new_password_is_used_for_a_new_connection():
    async def story(station, central):
        ended = central.connection.ended
        setting = {"key": "AuthorizationKey", "value": "a-much-better-password"}
        assert await central.call("ChangeConfiguration", setting) == ACCEPTED
        await ended
        assert (station.password, station.previous_password) == ("a-much-better-password", "old password 123")
        await station.until(lambda: station.uplink.is_online)

    play(story, Model(password="old password 123"))


def test_a_key_is_sent_only_after_the_security_profile_is_raised():
    async def story(station, central):
        async def change(key, value):
            return (await central.call("ChangeConfiguration", {"key": key, "value": value}))["status"]

        ended = central.connection.ended
        assert await change("SecurityProfile", "1") == "Rejected"
        assert await change("AuthorizationKey", "a-much-better-password") == "Accepted"
        await asyncio.sleep(10)
        assert (station.password, ended.done()) == ("", False)
        assert await change("SecurityProfile", "1") == "Accepted"
        assert await change("SecurityProfile", "0") == "Rejected"
        await ended
        assert station.password == "a-much-better-password"

    play(story)


def test_readings_at_the_full_quarter_of_an_hour():
    async def story(_, central):
        await central.call("ChangeConfiguration", {"key": "ClockAlignedDataInterval", "value": "900"})
        await asyncio.sleep(3600)
        stamps = {payload["meterValue"][0]["timestamp"][:19] for payload in central.of("MeterValues")}
        assert stamps == {f"2026-12-18T{time}:00" for time in ("10:15", "10:30", "10:45", "11:00")}
        assert len(central.of("MeterValues")) == 8, "of both connectors"

    play(story)


def test_a_limit_lowers_the_power():
    async def story(station, central):
        def profile(purpose, periods, **more):
            return {
                "chargingProfileId": 5,
                "stackLevel": 0,
                "chargingProfilePurpose": purpose,
                "chargingProfileKind": "Relative",
                "chargingSchedule": {"chargingRateUnit": "W", "chargingSchedulePeriod": periods},
                **more,
            }

        steps = [{"startPeriod": 0, "limit": 4_000}, {"startPeriod": 3600, "limit": 0}]
        own = {"connectorId": 1, "csChargingProfiles": profile("TxProfile", steps)}
        assert await central.call("SetChargingProfile", own) == REJECTED, "there is no transaction"
        transaction_id = await begin(station)
        own["csChargingProfiles"]["transactionId"] = transaction_id
        assert await central.call("SetChargingProfile", own) == ACCEPTED
        schedule = await central.call(
            "GetCompositeSchedule", {"connectorId": 1, "duration": 7200, "chargingRateUnit": "W"}
        )
        limits = [each["limit"] for each in schedule["chargingSchedule"]["chargingSchedulePeriod"]]
        assert limits == [4_000, 0]
        await station.until(lambda: station.status(1) is Status.SUSPENDED_EVSE)
        assert station.connectors[1].read(station.clock.now_ms()).register_wh - 1_234_567 == pytest.approx(4_000, abs=1)
        assert await central.call("ClearChargingProfile", {"id": 9}) == {"status": "Unknown"}
        assert await central.call("ClearChargingProfile", {"chargingProfilePurpose": "TxProfile"}) == ACCEPTED
        assert station.status(1) is Status.CHARGING
        start = {"idTag": "B", "connectorId": 2, "chargingProfile": profile("TxProfile", steps[:1])}
        assert await central.call("RemoteStartTransaction", start) == ACCEPTED
        station.plug_in(2)
        assert station.connectors[2].offered_w == 4_000
        await station.present_card(2, "B")
        assert station.memory.profiles == [], "it ends with the transaction"

    play(story)


def test_a_reservation_is_for_its_card_or_group():
    async def story(station, central):
        central.parents = {"B": "family", "C": "others"}
        hour = to_text(START_MS + 3_600_000)

        def reserve(number, connector=1, **parent):
            reservation = {
                "reservationId": number,
                "connectorId": connector,
                "idTag": "A",
                "expiryDate": hour,
                **parent,
            }
            return central.call("ReserveNow", reservation)

        assert await reserve(1) == ACCEPTED
        assert await reserve(2) == {"status": "Occupied"}
        assert station.status(1) is Status.RESERVED
        assert not await station.present_card(1, "B")
        assert central.of("Authorize") == [], "it needn't ask"
        assert await reserve(1, parentIdTag="family") == ACCEPTED, "it is replaced"
        assert not await station.present_card(1, "C")
        assert await station.present_card(1, "B")
        station.plug_in(1)
        await station.until(lambda: central.of("StartTransaction"))
        assert central.of("StartTransaction")[0]["reservationId"] == 1
        assert await central.call("CancelReservation", {"reservationId": 1}) == REJECTED
        assert await reserve(3, connector=0) == ACCEPTED, "any connector; one is left"
        assert not await station.present_card(2, "C")
        assert await central.call("CancelReservation", {"reservationId": 3}) == ACCEPTED
        assert await reserve(4, connector=2) == ACCEPTED
        await station.until(lambda: station.status(2) is Status.AVAILABLE)
        assert to_text(station.clock.now_ms()) == hour

    play(story)


def test_the_local_list_decides_offline():
    async def story(station, central):
        def send(version, kind, *entries):
            entries = [
                {"idTag": card, **({"idTagInfo": {"status": status}} if status else {})} for card, status in entries
            ]
            payload = {"listVersion": version, "updateType": kind, "localAuthorizationList": entries}
            return central.call("SendLocalList", payload)

        assert await send(3, "Full", ("A", "Accepted"), ("B", "Blocked")) == ACCEPTED
        assert await send(3, "Differential", ("C", "Accepted")) == {"status": "VersionMismatch"}
        assert await send(4, "Differential", ("C", "Accepted"), ("A", None)) == ACCEPTED
        assert await central.call("GetLocalListVersion", {}) == {"listVersion": 4}
        assert await central.call("ClearCache", {}) == ACCEPTED
        station.lose_network()
        assert [await station.present_card(1, card) for card in "ABC"] == [False, False, True]

    play(story)


def test_triggers_send_what_was_asked_for():
    async def story(_, central):
        await asyncio.sleep(1)
        central.received.clear()
        for message in ("BootNotification", "Heartbeat", "StatusNotification", "MeterValues"):
            assert await central.call("TriggerMessage", {"requestedMessage": message, "connectorId": 2}) == ACCEPTED
        for message in ("FirmwareStatusNotification", "DiagnosticsStatusNotification"):
            assert await central.call("TriggerMessage", {"requestedMessage": message}) == ACCEPTED
        wrong = {"requestedMessage": "MeterValues", "connectorId": 3}
        assert await central.call("TriggerMessage", wrong) == REJECTED
        await asyncio.sleep(1)
        assert [action for action, _ in central.received] == [
            "BootNotification",
            "Heartbeat",
            "StatusNotification",
            "MeterValues",
            "FirmwareStatusNotification",
            "DiagnosticsStatusNotification",
        ]
        assert words(central, "FirmwareStatusNotification") == ["Idle"]

    play(story)


def test_firmware_and_diagnostics_report_their_progress():
    async def story(station, central):
        assert await central.call("GetDiagnostics", {"location": "ftp://files/logs"}) == {"fileName": "CP1.log"}
        await station.until(lambda: words(central, "DiagnosticsStatusNotification") == ["Uploading", "Uploaded"])
        location = {"location": "https://files/charger-2.0.1.bin", "retrieveDate": to_text(START_MS)}
        assert await central.call("UpdateFirmware", location) == {}
        done = ["Downloading", "Downloaded", "Installing", "Installed"]
        await station.until(lambda: words(central, "FirmwareStatusNotification") == done)
        assert central.of("BootNotification")[-1]["firmwareVersion"] == "charger-2.0.1.bin"

    play(story)


def test_every_other_action_is_refused_in_order():
    async def story(_, central):
        assert await central.call("DataTransfer", {"vendorId": "x"}) == {"status": "UnknownVendorId"}
        with pytest.raises(CallFailed, match="NotSupported"):
            await central.call(
                "InstallCertificate", {"certificateType": "ManufacturerRootCertificate", "certificate": "x"}
            )

    play(story)
