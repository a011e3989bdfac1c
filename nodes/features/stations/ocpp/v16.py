"""Translates between OCPP 1.6 and the version-independent ``nodes.features.stations.ocpp.messages``."""

import hashlib
from contextlib import suppress

from nodes.domain.json_object import Json
from nodes.domain.stations.station import Card, CardStatus
from nodes.features.stations.ocpp.messages import (
    Authorize,
    Boot,
    Call,
    CardAnswer,
    CertificateRequest,
    Data,
    Dialect,
    Heartbeat,
    Notice,
    Phase,
    StationMessage,
    StatusReport,
    TransactionAnswer,
    TransactionReport,
)
from nodes.features.stations.ocpp.meter_values import reading_at, registers
from nodes.features.stations.ocpp.passwords import in_hexadecimal
from nodes.features.stations.ocpp.samples import samples_of
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version
from nodes.features.stations.ocpp.times import UnreadableTime, read_time, time_text

CARD_STATUS = {
    CardStatus.ACCEPTED: "Accepted",
    CardStatus.BLOCKED: "Blocked",
    CardStatus.EXPIRED: "Expired",
    CardStatus.INVALID: "Invalid",
    CardStatus.CONCURRENT_TX: "ConcurrentTx",
}
_TAG_CHARS = 20
_NOTICES: dict[str, Json] = {
    "DiagnosticsStatusNotification": {},
    "FirmwareStatusNotification": {},
    "LogStatusNotification": {},
    "SecurityEventNotification": {},
    "SignedFirmwareStatusNotification": {},
}
_ANSWERED = {"Authorize", "BootNotification", "Heartbeat", "MeterValues", "SignCertificate", "StatusNotification"}
_OF_TRANSACTIONS = {"StartTransaction", "StopTransaction"}


class Dialect16(Dialect):
    """The ``Dialect`` of OCPP 1.6."""

    version = Version.V1_6
    from_station = frozenset(_NOTICES) | _ANSWERED | _OF_TRANSACTIONS

    def read(self, action: str, payload: Json, now_ms: int) -> StationMessage:
        """Translate a station's call into a ``StationMessage``. Raises ``CallFailed`` for other actions."""
        match action:
            case "MeterValues":
                transaction_id = payload.get("transactionId")
                readings = registers(payload["meterValue"], now_ms)
                name = None if transaction_id is None else str(transaction_id)
                samples, signed = samples_of(payload["meterValue"], now_ms)
                return TransactionReport(
                    Phase.UPDATED, name, payload["connectorId"], None, now_ms, readings, samples=samples, signed=signed
                )
            case "Heartbeat":
                return Heartbeat()
            case "StatusNotification":
                return _status(payload, now_ms)
            case "Authorize":
                return Authorize(payload["idTag"])
            case "StartTransaction":
                at_ms = read_time(payload["timestamp"], now_ms)
                readings = reading_at(at_ms, payload["meterStart"])
                connector = payload["connectorId"]
                id_tag = payload["idTag"]
                wording = f"{connector} {id_tag} {payload['timestamp']} {payload['meterStart']}"
                return TransactionReport(Phase.STARTED, None, connector, id_tag, at_ms, readings, wording=wording)
            case "StopTransaction":
                return _stopped(payload, now_ms)
            case "BootNotification":
                serial = payload.get("chargePointSerialNumber") or payload.get("chargeBoxSerialNumber")
                vendor = payload["chargePointVendor"]
                model = payload["chargePointModel"]
                return Boot(vendor, model, serial, payload.get("firmwareVersion"))
            case "SignCertificate":
                return CertificateRequest(payload["csr"])
            case "DataTransfer":
                return Data(payload["vendorId"])
        if action in _NOTICES:
            return Notice(_NOTICES[action])
        raise CallFailed(ErrorCode.NOT_SUPPORTED, f"{action} is sent by the central system")

    def authorized(self, card: CardAnswer) -> Json:
        """Return the response to ``Authorize``, with the card's ``idTagInfo``."""
        return {"idTagInfo": _tag_info(card)}

    def recorded(self, report: TransactionReport, response: TransactionAnswer) -> Json:
        """Return the response to ``StartTransaction``, ``MeterValues`` or ``StopTransaction``."""
        if report.phase is Phase.UPDATED:
            return {}
        info = {} if response.card is None else {"idTagInfo": _tag_info(response.card)}
        return info if report.phase is Phase.ENDED else info | {"transactionId": int(response.transaction_id)}

    def start(self, connector: int, card: Card, number: int) -> Call:
        """Return the ``RemoteStartTransaction`` call that starts a transaction for a card at a connector."""
        del number  # 1.6 has no place for it
        return "RemoteStartTransaction", {"connectorId": connector, "idTag": card.id_tag}

    def stop(self, transaction_id: str) -> Call:
        """Return the ``RemoteStopTransaction`` call that stops a transaction."""
        return "RemoteStopTransaction", {"transactionId": int(transaction_id)}

    def reserve(self, connector: int, card: Card, number: int, until_ms: int) -> Call:
        """Return the ``ReserveNow`` call that reserves a connector for a card and the card's group, if any."""
        parent = {} if card.parent is None else {"parentIdTag": _parent_tag(card.parent)}
        wanted = {"connectorId": connector, "expiryDate": time_text(until_ms), "idTag": card.id_tag}
        return "ReserveNow", wanted | {"reservationId": number} | parent

    def set_available(self, connector: int, *, is_available: bool) -> Call:
        """Return the ``ChangeAvailability`` call that takes a connector out of service, or back into service."""
        kind = "Operative" if is_available else "Inoperative"
        return "ChangeAvailability", {"connectorId": connector, "type": kind}

    def ask_status(self, connector: int) -> Call:
        """Return the ``TriggerMessage`` call that makes the station report a connector's state."""
        return "TriggerMessage", {"requestedMessage": "StatusNotification", "connectorId": connector}

    def restart(self) -> Call:
        """Return the ``Reset`` call for a soft restart."""
        return "Reset", {"type": "Soft"}

    def set_password(self, password: str) -> Call:
        """Return the ``ChangeConfiguration`` call that sets the password. The key is sent in hexadecimal."""
        return "ChangeConfiguration", {"key": "AuthorizationKey", "value": in_hexadecimal(password)}

    def password_in(self, action: str, payload: Json) -> str | None:
        """Return the ``AuthorizationKey`` that a call sets, as sent, or None if the call sets no password."""
        is_it = action == "ChangeConfiguration" and payload["key"].lower() == "authorizationkey"
        return payload["value"] if is_it else None


def _tag_info(card: CardAnswer) -> Json:
    expiry = {} if card.expires_ms is None else {"expiryDate": time_text(card.expires_ms)}
    parent = {} if card.parent is None else {"parentIdTag": _parent_tag(card.parent)}
    return {"status": CARD_STATUS[card.status]} | expiry | parent


def _parent_tag(parent: str) -> str:
    """Return a group's name in the 20 characters of OCPP 1.6.

    A longer name is replaced by a digest, which suffices because stations only compare it.
    """
    return (
        parent
        if len(parent) <= _TAG_CHARS
        else hashlib.sha256(parent.upper().encode()).hexdigest()[:_TAG_CHARS].upper()
    )


def status_time(payload: Json, now_ms: int) -> int | None:
    """Return the time of a status report, or None if the time is missing or unreadable.

    The status counts either way.
    """
    with suppress(KeyError, UnreadableTime):
        return read_time(payload["timestamp"], now_ms)
    return None


def _status(payload: Json, now_ms: int) -> StatusReport:
    is_faulty = payload["status"] == "Faulted"
    texts = (payload["errorCode"], payload.get("info"), payload.get("vendorErrorCode"))
    fault = ", ".join(text for text in texts if text) if is_faulty else None
    at_ms = status_time(payload, now_ms)
    has_error = payload["errorCode"] != "NoError"
    return StatusReport(payload["connectorId"], payload["status"], fault, at_ms=at_ms, has_error=has_error)


def _stopped(payload: Json, now_ms: int) -> TransactionReport:
    at_ms = read_time(payload["timestamp"], now_ms)
    readings = registers(payload.get("transactionData", ()), now_ms)
    samples, signed = samples_of(payload.get("transactionData", ()), now_ms)
    stop = reading_at(at_ms, payload["meterStop"])
    return TransactionReport(
        Phase.ENDED,
        str(payload["transactionId"]),
        None,
        payload.get("idTag"),
        at_ms,
        (*readings, *stop),
        payload.get("reason", "Local"),  # which may be left out (1.6, 6.45)
        stop_wh=stop[0][1] if stop else None,
        samples=samples,
        signed=signed,
    )
