"""Commands that an operator sends to stations, and reports that only need a response. The ids are the numbers of the Open Charge
Alliance's test cases.
"""

from collections.abc import AsyncIterator
from typing import Any

import pytest
import pytest_asyncio
from ocpp.charge_point import camel_to_snake_case, snake_to_camel_case
from ocpp.v201 import call

from tests.nodes.features.stations.messages_16 import ACCEPTED, IN_AN_HOUR, PERIODS, PROFILE, RESERVE
from tests.nodes.features.stations.stations import Site, Station16, Station201, ago, command, connected, strict
from tests.nodes.features.stations.stations import site as running_site

pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def place(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Site]:
    """A node for all tests of this module."""
    async with running_site(tmp_path_factory.mktemp("node")) as running:
        await running.accept()
        yield running


async def check_command(place: Site, kind: Any, action: str, payload: dict[str, Any], response: dict[str, Any]) -> None:
    """The payload reaches the station as it is, and so does its response, also a refusal."""
    async with connected(place.url, kind=kind) as station:
        station.responses[action] = camel_to_snake_case(response)
        assert await command(place, action, **payload) == response
        ((name, heard),) = station.calls
        assert (name, snake_to_camel_case(heard)) == (action, payload)


LIST = {"listVersion": 2, "localAuthorizationList": [{"idTag": "TAG1", "idTagInfo": {"status": "Accepted"}}]}
DEFAULT = PROFILE | {
    "chargingProfilePurpose": "TxDefaultProfile",
    "validFrom": "2026-01-01T00:00:00Z",
    "validTo": IN_AN_HOUR,
    "chargingSchedule": PERIODS | {"startSchedule": "2026-01-01T00:00:00Z", "duration": 300},
}
SHA256 = {"hashAlgorithm": "SHA256", "issuerNameHash": "aa", "issuerKeyHash": "bb", "serialNumber": "1"}


@pytest.mark.parametrize(
    ("action", "payload", "response"),
    [
        pytest.param("UnlockConnector", {"connectorId": 1}, {"status": "Unlocked"}, id="TC_017_1"),
        pytest.param("UnlockConnector", {"connectorId": 1}, {"status": "NotSupported"}, id="TC_017_2"),
        pytest.param("GetConfiguration", {}, {"configurationKey": []}, id="TC_019_1"),
        pytest.param("GetConfiguration", {"key": ["SupportedFeatureProfiles"]}, {"unknownKey": []}, id="TC_019_2"),
        pytest.param("ChangeConfiguration", {"key": "MeterValueSampleInterval", "value": "60"}, ACCEPTED, id="TC_021"),
        pytest.param("RemoteStartTransaction", {"idTag": "TAG1"}, {"status": "Rejected"}, id="TC_026"),
        pytest.param("RemoteStopTransaction", {"transactionId": 5}, {"status": "Rejected"}, id="TC_028"),
        pytest.param("UnlockConnector", {"connectorId": 1}, {"status": "UnlockFailed"}, id="TC_030"),
        pytest.param("UnlockConnector", {"connectorId": 9}, {"status": "NotSupported"}, id="TC_031"),
        pytest.param("ChangeConfiguration", {"key": "x", "value": "1"}, {"status": "NotSupported"}, id="TC_040_1"),
        pytest.param("ChangeConfiguration", {"key": "x", "value": "-1"}, {"status": "Rejected"}, id="TC_040_2"),
        pytest.param("GetLocalListVersion", {}, {"listVersion": -1}, id="TC_042_1"),
        pytest.param("GetLocalListVersion", {}, {"listVersion": 0}, id="TC_042_2"),
        pytest.param("SendLocalList", LIST | {"updateType": "Full"}, {"status": "NotSupported"}, id="TC_043_1"),
        pytest.param("SendLocalList", LIST | {"updateType": "Full"}, {"status": "Failed"}, id="TC_043_3"),
        pytest.param("SendLocalList", LIST | {"updateType": "Full"}, ACCEPTED, id="TC_043_4"),
        pytest.param("SendLocalList", LIST | {"updateType": "Differential"}, ACCEPTED, id="TC_043_5"),
        pytest.param("ReserveNow", RESERVE, {"status": "Faulted"}, id="TC_048_1"),
        pytest.param("ReserveNow", RESERVE, {"status": "Occupied"}, id="TC_048_2"),
        pytest.param("ReserveNow", RESERVE, {"status": "Rejected"}, id="TC_048_4"),
        pytest.param("CancelReservation", {"reservationId": 9}, {"status": "Rejected"}, id="TC_052"),
        pytest.param(
            "TriggerMessage", {"requestedMessage": "MeterValues", "connectorId": 3}, {"status": "Rejected"}, id="TC_055"
        ),
        pytest.param("SetChargingProfile", {"connectorId": 1, "csChargingProfiles": DEFAULT}, ACCEPTED, id="TC_056"),
        pytest.param("ClearCache", {}, ACCEPTED, id="TC_061"),
        pytest.param(
            "GetCompositeSchedule",
            {"connectorId": 1, "duration": 300, "chargingRateUnit": "A"},
            ACCEPTED | {"connectorId": 1, "scheduleStart": IN_AN_HOUR, "chargingSchedule": PERIODS},
            id="TC_066",
        ),
        pytest.param("ClearChargingProfile", {"id": 1}, ACCEPTED, id="TC_067, by id"),
        pytest.param(
            "ClearChargingProfile",
            {"connectorId": 1, "chargingProfilePurpose": "TxDefaultProfile", "stackLevel": 1},
            ACCEPTED,
            id="TC_067, by criteria",
        ),
        pytest.param("ClearChargingProfile", {}, ACCEPTED, id="TC_067, all"),
        pytest.param(
            "InstallCertificate",
            {"certificateType": "ManufacturerRootCertificate", "certificate": "-----BEGIN"},
            ACCEPTED,
            id="TC_075_1",
        ),
        pytest.param(
            "GetInstalledCertificateIds",
            {"certificateType": "CentralSystemRootCertificate"},
            ACCEPTED | {"certificateHashData": [SHA256]},
            id="TC_075_2",
        ),
        pytest.param("DeleteCertificate", {"certificateHashData": SHA256}, ACCEPTED, id="TC_076"),
    ],
)
async def test_commands_of_1_6(place: Site, action: str, payload: dict[str, Any], response: dict[str, Any]) -> None:
    await check_command(place, Station16, action, payload, response)


VARIABLE = {"component": {"name": "OCPPCommCtrlr"}, "variable": {"name": "HeartbeatInterval"}}
READ = {"getVariableResult": [VARIABLE | {"attributeStatus": "Accepted", "attributeValue": "300"}]}
WRITTEN = {"setVariableResult": [VARIABLE | {"attributeStatus": "Accepted"}]}
CARDS = {"versionNumber": 2, "localAuthorizationList": [{"idToken": {"idToken": "TAG1", "type": "ISO14443"}}]}
LOG = {"requestId": 1, "log": {"remoteLocation": "https://example.com"}}
NETWORK = {"ocppVersion": "OCPP20", "ocppTransport": "JSON", "ocppCsmsUrl": "wss://example.com", "messageTimeout": 30}


@pytest.mark.parametrize(
    ("action", "payload", "response"),
    [
        pytest.param("GetVariables", {"getVariableData": [VARIABLE]}, READ, id="TC_B_06, TC_B_07"),
        pytest.param(
            "SetVariables", {"setVariableData": [VARIABLE | {"attributeValue": "60"}]}, WRITTEN, id="TC_B_09, TC_B_10"
        ),
        pytest.param("Reset", {"type": "OnIdle"}, {"status": "Scheduled"}, id="TC_B_20, TC_B_21"),
        pytest.param("Reset", {"type": "Immediate", "evseId": 1}, ACCEPTED, id="TC_B_22, TC_B_25 to TC_B_27"),
        pytest.param(
            "SetNetworkProfile",
            {"configurationSlot": 1, "connectionData": NETWORK | {"securityProfile": 2, "ocppInterface": "Wired0"}},
            {"status": "Failed"},
            id="TC_B_42, TC_B_44",
        ),
        pytest.param("ClearCache", {}, {"status": "Rejected"}, id="TC_C_37, TC_C_38"),
        pytest.param("SendLocalList", CARDS | {"updateType": "Full"}, ACCEPTED, id="TC_D_01, TC_D_04"),
        pytest.param("SendLocalList", CARDS | {"updateType": "Differential"}, ACCEPTED, id="TC_D_02, TC_D_03"),
        pytest.param("GetLocalListVersion", {}, {"versionNumber": 0}, id="TC_D_08, TC_D_09"),
        pytest.param(
            "GetTransactionStatus", {}, {"ongoingIndicator": True, "messagesInQueue": True}, id="TC_E_29 to TC_E_34"
        ),
        pytest.param("UnlockConnector", {"evseId": 1, "connectorId": 1}, {"status": "Unlocked"}, id="TC_F_06"),
        pytest.param(
            "TriggerMessage",
            {"requestedMessage": "MeterValues", "evse": {"id": 1}},
            {"status": "NotImplemented"},
            id="TC_F_11 to TC_F_27",
        ),
        pytest.param(
            "ChangeAvailability",
            {"operationalStatus": "Inoperative", "evse": {"id": 1}},
            {"status": "Scheduled"},
            id="TC_G_03 to TC_G_17",
        ),
        pytest.param("CancelReservation", {"reservationId": 7}, ACCEPTED, id="TC_H_17"),
        pytest.param("CostUpdated", {"totalCost": 5.5, "transactionId": "tx-1"}, {}, id="TC_I_01"),
        pytest.param("ClearChargingProfile", {"chargingProfileId": 1}, ACCEPTED, id="TC_K_05 to TC_K_08"),
        pytest.param(
            "GetChargingProfiles",
            {"requestId": 1, "evseId": 0, "chargingProfile": {"stackLevel": 1}},
            {"status": "NoProfiles"},
            id="TC_K_29 to TC_K_36",
        ),
        pytest.param("GetCompositeSchedule", {"duration": 300, "evseId": 1}, ACCEPTED, id="TC_K_43, TC_K_44"),
        pytest.param("GetLog", LOG | {"logType": "SecurityLog"}, ACCEPTED, id="TC_N_25, TC_N_34 to TC_N_36"),
        pytest.param("SetMonitoringLevel", {"severity": 9}, {"status": "Rejected"}, id="TC_N_16, TC_N_17"),
        pytest.param("GetDisplayMessages", {"requestId": 1}, {"status": "Unknown"}, id="TC_O_02, TC_O_03"),
        pytest.param("ClearDisplayMessage", {"id": 1}, {"status": "Unknown"}, id="TC_O_04, TC_O_05"),
    ],
)
async def test_commands_of_2_0_1(place: Site, action: str, payload: dict[str, Any], response: dict[str, Any]) -> None:
    await check_command(place, Station201, action, payload, response)


SCHEDULE = {"id": 1, "charging_rate_unit": "A", "charging_schedule_period": [{"start_period": 0, "limit": 6}]}
EXTERNAL = {
    "id": 1,
    "stack_level": 0,
    "charging_profile_purpose": "ChargingStationExternalConstraints",
    "charging_profile_kind": "Absolute",
    "charging_schedule": [SCHEDULE],
}
MONITOR = {"id": 1, "transaction": False, "value": 1, "type": "Delta", "severity": 5}
MONITORED = {"component": {"name": "EVSE"}, "variable": {"name": "Power"}, "variable_monitoring": [MONITOR]}
REPORTED = {"component": {"name": "EVSE"}, "variable": {"name": "Power"}, "variable_attribute": [{"value": "1"}]}
SHOWN = {"id": 1, "priority": "NormalCycle", "message": {"format": "UTF8", "content": "Hello"}}


@pytest.mark.parametrize(
    "message",
    [
        pytest.param(call.NotifyReport(1, ago(), 0, [REPORTED]), id="TC_B_12, TC_B_13, TC_B_14, TC_B_18"),
        pytest.param(call.LogStatusNotification("Idle"), id="TC_F_15, TC_N_25, TC_N_35"),
        pytest.param(call.FirmwareStatusNotification("Idle"), id="TC_F_18, TC_L_01 to TC_L_13"),
        pytest.param(call.NotifyChargingLimit({"charging_limit_source": "SO"}), id="TC_K_48, TC_K_52"),
        pytest.param(call.ClearedChargingLimit("SO"), id="TC_K_50, TC_K_51"),
        pytest.param(call.ReportChargingProfiles(1, "SO", [EXTERNAL], 1), id="TC_K_29 to TC_K_36"),
        pytest.param(call.PublishFirmwareStatusNotification("Idle"), id="TC_L_17 to TC_L_24"),
        pytest.param(call.NotifyMonitoringReport(1, 0, ago(), [MONITORED]), id="TC_N_01, TC_N_02, TC_N_47"),
        pytest.param(call.NotifyCustomerInformation("ana", 0, ago(), 1), id="TC_N_27 to TC_N_32"),
        pytest.param(call.NotifyDisplayMessages(1, [SHOWN]), id="TC_O_02, TC_O_07"),
        pytest.param(call.SecurityEventNotification("FirmwareUpdated", ago()), id="TC_L_01"),
        pytest.param(call.Heartbeat({"vendor_id": "com.example"}), id="TC_P_03"),
    ],
)
async def test_reports_of_2_0_1_are_accepted(place: Site, message: Any) -> None:
    async with strict(place, Station201) as station:
        assert await station.call(message) is not None
