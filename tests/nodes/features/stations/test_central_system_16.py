"""What the Open Charge Alliance's test cases for a central system want, for OCPP 1.6. The number of each case is in the test's
docstring or id. No station hears anything that its case doesn't expect.
"""

from base64 import b64encode
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
import websockets
from ocpp.v16 import call
from websockets.exceptions import InvalidStatus

from tests.nodes.features.stations.messages_16 import ACCEPTED, IN_AN_HOUR, PERIODS, PROFILE, RESERVE
from tests.nodes.features.stations.stations import (
    POINTS,
    Site,
    Station16,
    ago,
    command,
    connected,
    site_with_cards,
    strict,
)

pytestmark = pytest.mark.slow

PASSWORD = "a-long-password-1"


@pytest.fixture
async def place(tmp_path: Path) -> AsyncIterator[Site]:
    async with site_with_cards(tmp_path) as running:
        yield running


async def begin(station: Station16, tag: str = "TAG1", connector: int = 1, **more: Any) -> int:
    """Begin to charge, as "Charging" of the test cases."""
    assert (await station.may_charge(tag))["status"] == "Accepted"
    await station.shows("Preparing", connector)
    transaction_id = await started(station, tag, connector, **more)
    await station.shows("Charging", connector)
    return transaction_id


async def started(
    station: Station16, tag: str = "TAG1", connector: int = 1, status: str = "Accepted", **more: Any
) -> int:
    more = {"timestamp": ago(seconds=0), "meter_start": 1_000, **more}
    response = await station.call(call.StartTransaction(connector_id=connector, id_tag=tag, **more))
    assert response.id_tag_info["status"] == status
    transaction_id: int = response.transaction_id
    assert transaction_id > 0
    return transaction_id


async def stopped(station: Station16, transaction_id: int, reason: str, tag: str | None = "TAG1", **more: Any) -> None:
    more = {"timestamp": ago(seconds=0), "meter_stop": 1_500, **more}
    response = await station.call(
        call.StopTransaction(transaction_id=transaction_id, reason=reason, id_tag=tag, **more)
    )
    assert tag is None or response.id_tag_info["status"] == "Accepted"


async def bill(place: Site, driver_id: str = "ana") -> tuple[int, str]:
    """Return energy and stop reason of a driver's only session."""
    (session,) = await place.sessions(driver_id)
    return session["energy_wh"], session["stop_reason"]


async def booted(station: Station16, *, first: str = "Available") -> None:
    """Boot and report all connectors, as "Booted" of the test cases."""
    response = await station.boot()
    assert (response.status, response.interval) == ("Accepted", 300)
    for connector, status in enumerate(("Available", first, "Available")):
        await station.shows(status, connector)


async def test_a_station_boots(place: Site) -> None:
    """TC_001."""
    async with strict(place) as station:
        await booted(station)


async def test_a_driver_plugs_in_first(place: Site) -> None:
    """TC_003."""
    async with strict(place) as station:
        await station.shows("Preparing")
        assert (await station.may_charge("TAG1"))["status"] == "Accepted"
        await started(station)
        await station.shows("Charging")


async def test_a_driver_shows_the_card_first(place: Site) -> None:
    """TC_004_1."""
    async with strict(place) as station:
        await begin(station)


async def test_a_driver_shows_the_card_and_never_plugs_in(place: Site) -> None:
    """TC_004_2."""
    async with strict(place) as station:
        assert (await station.may_charge("TAG1"))["status"] == "Accepted"
        await station.shows("Preparing")
        await station.shows("Available")
    assert not await place.sessions("ana")


async def test_a_driver_unplugs_at_the_car(place: Site) -> None:
    """TC_005_1."""
    async with strict(place) as station:
        transaction_id = await begin(station)
        await station.shows("SuspendedEV")
        await stopped(station, transaction_id, "EVDisconnected")
        await station.shows("Finishing")
        await station.shows("Available")
    assert await bill(place) == (500, "EVDisconnected")


async def test_a_card_that_the_station_knows_starts_without_being_asked_for(place: Site) -> None:
    """TC_007."""
    async with strict(place) as station:
        await station.shows("Preparing")
        await started(station)
        await station.shows("Charging")


@pytest.mark.parametrize("is_plugged_in", [True, False], ids=["TC_010", "TC_011_1"])
async def test_an_operator_starts_remotely(place: Site, is_plugged_in: bool) -> None:
    async with strict(place) as station:
        if is_plugged_in:
            await station.shows("Preparing")
        assert await command(place, "RemoteStartTransaction", idTag="TAG1", connectorId=1) == {"status": "Accepted"}
        tag = (await station.heard("RemoteStartTransaction"))["id_tag"]
        assert (await station.may_charge(tag))["status"] == "Accepted"
        if not is_plugged_in:
            await station.shows("Preparing")
        await started(station, tag)
        await station.shows("Charging")


async def test_an_operator_starts_remotely_and_nobody_plugs_in(place: Site) -> None:
    """TC_011_2."""
    async with strict(place) as station:
        await command(place, "RemoteStartTransaction", idTag="TAG1", connectorId=1)
        await station.heard("RemoteStartTransaction")
        assert (await station.may_charge("TAG1"))["status"] == "Accepted"
        await station.shows("Preparing")
        await station.shows("Available")


async def test_an_operator_stops_remotely(place: Site) -> None:
    """TC_012."""
    async with strict(place) as station:
        transaction_id = await begin(station)
        await command(place, "RemoteStopTransaction", transactionId=transaction_id)
        assert await station.heard("RemoteStopTransaction") == {"transaction_id": transaction_id}
        await stopped(station, transaction_id, "Remote", tag=None)
        await station.shows("Finishing")
        await station.shows("Available")
    assert await bill(place) == (500, "Remote")


@pytest.mark.parametrize("kind", ["Hard", "Soft"], ids=["TC_013", "TC_014"])
async def test_an_operator_restarts_a_station(place: Site, kind: str) -> None:
    async with strict(place) as station:
        await command(place, "Reset", type=kind)
        assert await station.heard("Reset") == {"type": kind}
    async with strict(place) as station:
        await booted(station)


async def test_an_operator_unlocks_a_connector_that_charges(place: Site) -> None:
    """TC_018_1."""
    async with strict(place) as station:
        transaction_id = await begin(station)
        assert await command(place, "UnlockConnector", connectorId=1) == {"status": "Unlocked"}
        await station.heard("UnlockConnector")
        await station.shows("Finishing")
        await stopped(station, transaction_id, "UnlockCommand", tag=None)
        await station.shows("Available")
    assert await bill(place) == (500, "UnlockCommand")


@pytest.mark.parametrize(
    ("tag", "status"),
    [("stranger", "Invalid"), ("EXPIRED", "Expired"), ("BLOCKED", "Blocked")],
    ids=["TC_023_1", "TC_023_2", "TC_023_3"],
)
async def test_other_cards_may_not_charge(place: Site, tag: str, status: str) -> None:
    async with strict(place) as station:
        assert (await station.may_charge(tag))["status"] == status


async def test_a_connector_that_cannot_lock_is_out_of_order(place: Site) -> None:
    """TC_024. The next transaction shows that it works again."""
    async with strict(place) as station:
        assert (await station.may_charge("TAG1"))["status"] == "Accepted"
        await station.shows("Preparing")
        await station.shows("Faulted", error="ConnectorLockFailure")
        assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["status"] == "OUTOFORDER"
        await started(station)
        assert (await place.ask("GET", f"/v1/points/{POINTS[0]}"))["status"] == "CHARGING"


async def test_a_power_failure_ends_a_transaction(place: Site) -> None:
    """TC_032_1."""
    async with strict(place) as station:
        transaction_id = await begin(station)
    async with strict(place) as station:
        await booted(station, first="Finishing")
        await stopped(station, transaction_id, "PowerLoss", tag=None)
    assert await bill(place) == (500, "PowerLoss")


async def test_a_transaction_that_began_offline_goes_on(place: Site) -> None:
    """TC_037_1. Also when an earlier one was never ended."""
    async with strict(place) as station:
        await started(station, "TAG2")
    async with strict(place) as station:
        await started(station, timestamp=ago(minutes=20))
        await station.shows("Charging")


async def test_a_transaction_that_began_offline_with_a_wrong_card_is_ended(place: Site) -> None:
    """TC_037_3. What was delivered is billed."""
    async with strict(place) as station:
        transaction_id = await started(station, "stranger", status="Invalid", timestamp=ago(minutes=20))
        await station.shows("Charging")
        await stopped(station, transaction_id, "DeAuthorized", tag=None)
        await station.shows("Finishing")
    assert await bill(place, "card:STRANGER") == (500, "DeAuthorized")


async def test_a_whole_transaction_was_offline(place: Site) -> None:
    """TC_039."""
    async with strict(place) as station:
        transaction_id = await started(station, timestamp=ago(hours=3))
        await stopped(station, transaction_id, "Local", timestamp=ago(hours=1))
    assert await bill(place) == (500, "Local")


FIRMWARE = {"location": "https://example.com/1.bin", "retrieveDateTime": IN_AN_HOUR}
SIGNED = FIRMWARE | {"signingCertificate": "-----BEGIN", "signature": "abc="}


async def reserved(place: Site, station: Station16, **more: Any) -> None:
    """Have an operator reserve a connector."""
    assert await command(place, "ReserveNow", **RESERVE | more) == ACCEPTED
    assert (await station.heard("ReserveNow"))["reservation_id"] == 7
    await station.shows("Reserved", RESERVE["connectorId"])


async def test_a_reserved_connector_is_used(place: Site) -> None:
    """TC_046."""
    async with strict(place) as station:
        await reserved(place, station)
        await begin(station, reservation_id=7)


async def test_a_reservation_expires(place: Site) -> None:
    """TC_047."""
    async with strict(place) as station:
        await reserved(place, station)
        await station.shows("Available")


async def test_an_unavailable_connector_cannot_be_reserved(place: Site) -> None:
    """TC_048_3."""
    async with strict(place) as station:
        await command(place, "ChangeAvailability", connectorId=1, type="Inoperative")
        assert (await station.heard("ChangeAvailability"))["type"] == "Inoperative"
        await station.shows("Unavailable")
        station.responses["ReserveNow"] = "Unavailable"
        assert await command(place, "ReserveNow", **RESERVE) == {"status": "Unavailable"}
        await station.heard("ReserveNow")


async def test_a_whole_station_is_reserved(place: Site) -> None:
    """TC_049."""
    async with strict(place) as station:
        await reserved(place, station, connectorId=0)


async def test_an_operator_cancels_a_reservation(place: Site) -> None:
    """TC_051."""
    async with strict(place) as station:
        await reserved(place, station)
        assert await command(place, "CancelReservation", reservationId=7) == ACCEPTED
        assert await station.heard("CancelReservation") == {"reservation_id": 7}
        await station.shows("Available")


async def test_another_card_of_the_family_uses_a_reservation(place: Site) -> None:
    """TC_053. And ends what the first one began."""
    async with strict(place) as station:
        await reserved(place, station, parentIdTag="Family")
        transaction_id = await begin(station, reservation_id=7)
        assert await station.may_charge("TAG2") == {"status": "Accepted", "parent_id_tag": "Family"}
        await stopped(station, transaction_id, "Local", tag="TAG2")
        await station.shows("Finishing")
    assert await bill(place) == (500, "Local")


METER_VALUES = [{"timestamp": IN_AN_HOUR, "sampled_value": [{"value": "1"}]}]
PROGRESS = ("Downloading", "Downloaded", "Installing")


async def test_an_operator_asks_for_messages(place: Site) -> None:
    """TC_054."""
    async with strict(place) as station:
        for message in (
            call.MeterValues(connector_id=1, meter_value=METER_VALUES),
            call.Heartbeat(),
            call.StatusNotification(connector_id=1, error_code="NoError", status="Available"),
            call.DiagnosticsStatusNotification(status="Idle"),
            call.FirmwareStatusNotification(status="Idle"),
        ):
            name = type(message).__name__
            assert await command(place, "TriggerMessage", requestedMessage=name) == ACCEPTED
            assert await station.heard("TriggerMessage") == {"requested_message": name}
            assert await station.call(message) is not None


@pytest.mark.parametrize(
    "reports",
    [(*PROGRESS, "Installed"), ("Downloading", "DownloadFailed"), (*PROGRESS, "InstallationFailed")],
    ids=["TC_044_1", "TC_044_2", "TC_044_3"],
)
async def test_firmware_is_updated(place: Site, reports: tuple[str, ...]) -> None:
    """The station reports its progress, and boots before the last report."""
    async with strict(place) as station:
        assert await command(place, "UpdateFirmware", location="ftp://example.com/1", retrieveDate=IN_AN_HOUR) == {}
        await station.heard("UpdateFirmware")
        for status in reports[:-1]:
            assert await station.call(call.FirmwareStatusNotification(status=status)) is not None
    async with strict(place) as station:
        await booted(station)
        assert await station.call(call.FirmwareStatusNotification(status=reports[-1])) is not None


@pytest.mark.parametrize("end", ["Uploaded", "UploadFailed"], ids=["TC_045_1", "TC_045_2"])
async def test_a_station_uploads_its_diagnostics(place: Site, end: str) -> None:
    async with strict(place) as station:
        assert await command(place, "GetDiagnostics", location="ftp://example.com") == {"fileName": "CP1.log"}
        await station.heard("GetDiagnostics")
        for status in ("Uploading", end):
            assert await station.call(call.DiagnosticsStatusNotification(status=status)) is not None


async def test_a_running_transaction_gets_a_charging_profile(place: Site) -> None:
    """TC_057."""
    async with strict(place) as station:
        transaction_id = await begin(station)
        profile = PROFILE | {"chargingProfilePurpose": "TxProfile", "chargingSchedule": PERIODS}
        profile |= {"transactionId": transaction_id}
        assert await command(place, "SetChargingProfile", connectorId=1, csChargingProfiles=profile) == ACCEPTED
        assert (await station.heard("SetChargingProfile"))["cs_charging_profiles"]["transaction_id"] == transaction_id


async def test_an_operator_starts_remotely_with_a_charging_profile(place: Site) -> None:
    """TC_059."""
    async with strict(place) as station:
        profile = PROFILE | {"chargingProfileKind": "Relative", "chargingProfilePurpose": "TxProfile"}
        profile |= {"chargingSchedule": PERIODS}
        await command(place, "RemoteStartTransaction", idTag="TAG1", connectorId=1, chargingProfile=profile)
        heard = await station.heard("RemoteStartTransaction")
        assert heard["charging_profile"]["charging_schedule"]["charging_schedule_period"][0]["start_period"] == 0
        await begin(station, heard["id_tag"])


async def test_a_message_of_an_unknown_vendor_is_refused(place: Site) -> None:
    """TC_064."""
    async with strict(place) as station:
        response = await station.call(call.DataTransfer(vendor_id="com.example", message_id="1", data="x"))
        assert response.status == "UnknownVendorId"


@pytest.mark.parametrize("is_text", [True, False], ids=["as text", "as bytes"])
async def test_an_operator_changes_the_password_by_a_command(place: Site, is_text: bool) -> None:
    """TC_073, TC_085. Stations use the hexadecimal key as it is, or the bytes that it means."""
    key = "AABBCCDDEEFF00112233445566778899AABBCCDD"
    await place.ask("PUT", "/v1/stations/CP1", password=PASSWORD)
    async with strict(place, additional_headers=basic(PASSWORD.encode())) as station:
        await command(place, "ChangeConfiguration", key="AuthorizationKey", value=key)
        assert (await station.heard("ChangeConfiguration"))["value"] == key
    password = key.encode() if is_text else bytes.fromhex(key)
    async with strict(place, additional_headers=basic(password)) as station:
        await booted(station)
    for wrong in (PASSWORD.encode(), b"AABB"):
        with pytest.raises(InvalidStatus):
            async with connected(place.url, additional_headers=basic(wrong)):
                pass


def basic(password: bytes) -> dict[str, str]:
    return {"Authorization": "Basic " + b64encode(b"CP1:" + password).decode()}


async def test_the_security_log_is_uploaded(place: Site) -> None:
    """TC_079."""
    async with strict(place) as station:
        log = {"remoteLocation": "https://example.com/logs"}
        assert await command(place, "GetLog", logType="SecurityLog", requestId=1, log=log) == ACCEPTED
        await station.heard("GetLog")
        for status in ("Uploading", "Uploaded"):
            assert await station.call(call.LogStatusNotification(status=status, request_id=1)) is not None


@pytest.mark.parametrize(
    ("reports", "event"),
    [
        (("Downloading", "Downloaded", "SignatureVerified", "Installing", "InstallRebooting"), "FirmwareUpdated"),
        (("Downloading", "Downloaded", "InvalidSignature"), "InvalidFirmwareSignature"),
    ],
    ids=["TC_080", "TC_081"],
)
async def test_signed_firmware_is_updated(place: Site, reports: tuple[str, ...], event: str) -> None:
    async with strict(place) as station:
        assert await command(place, "SignedUpdateFirmware", requestId=1, firmware=SIGNED) == ACCEPTED
        await station.heard("SignedUpdateFirmware")
        for status in reports:
            assert await station.call(call.SignedFirmwareStatusNotification(status=status, request_id=1)) is not None
        assert (
            await station.call(call.SecurityEventNotification(type=event, timestamp=ago(seconds=0), tech_info=None))
            is not None
        )


async def test_a_station_reports_a_refused_certificate(place: Site) -> None:
    """TC_078."""
    async with strict(place) as station:
        station.responses["InstallCertificate"] = "Rejected"
        certificate = {"certificateType": "CentralSystemRootCertificate", "certificate": "-----BEGIN"}
        assert await command(place, "InstallCertificate", **certificate) == {"status": "Rejected"}
        await station.heard("InstallCertificate")
        event = call.SecurityEventNotification(
            type="InvalidCentralSystemCertificate", timestamp=ago(seconds=0), tech_info=None
        )
        assert await station.call(event) is not None


async def test_an_operator_has_a_certificate_signed(place: Site) -> None:
    """TC_074, TC_077. By an authority of his own: the node passes on the request and the certificate."""
    async with strict(place) as station:
        wanted = "SignChargePointCertificate"
        assert await command(place, "ExtendedTriggerMessage", requestedMessage=wanted) == ACCEPTED
        await station.heard("ExtendedTriggerMessage")
        assert (await station.call(call.SignCertificate(csr="-----BEGIN"))).status == "Accepted"
        assert (await place.ask("GET", "/v1/stations/CP1"))["certificate_request"] == "-----BEGIN"
        assert await command(place, "CertificateSigned", certificateChain="-----BEGIN") == ACCEPTED
        await station.heard("CertificateSigned")


async def test_the_common_version_is_chosen(place: Site) -> None:
    """TC_088. Without one the connection is refused."""
    with pytest.raises(InvalidStatus) as refusal:
        async with websockets.connect(f"{place.url}/CP1", subprotocols=["ocpp0.1"]):
            pass
    assert refusal.value.response.status_code == 400
    async with websockets.connect(f"{place.url}/CP1", subprotocols=["ocpp0.1", "ocpp1.6"]) as connection:
        assert connection.subprotocol == "ocpp1.6"
