"""Translates between OCPP 2.0.1 or 2.1 and the version-independent ``nodes.features.stations.ocpp.messages``.

A connector's number is the number of its EVSE.
"""

from contextlib import suppress
from functools import partial

from nodes.domain.amounts import minor_digits
from nodes.domain.json_object import Json
from nodes.domain.stations.station import Card
from nodes.features.stations.ocpp.messages import (
    Authorize,
    Boot,
    Call,
    CardAnswer,
    CardUse,
    CertificateRequest,
    ChargingNeeds,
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
from nodes.features.stations.ocpp.meter_values import registers
from nodes.features.stations.ocpp.samples import samples_of
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version
from nodes.features.stations.ocpp.times import UnreadableTime, read_time, time_text
from nodes.features.stations.ocpp.v16 import CARD_STATUS, status_time

_BATTERY_MAX_WH = 2_000_000
_CARD_USES = {"Authorized": CardUse.SHOWN, "RemoteStart": CardUse.REMOTE, "StopAuthorized": CardUse.STOPS}
_PHASES = {"Started": Phase.STARTED, "Updated": Phase.UPDATED, "Ended": Phase.ENDED}
_NOTICES: dict[str, Json] = {
    "ClearedChargingLimit": {},
    "FirmwareStatusNotification": {},
    "LogStatusNotification": {},
    "NotifyChargingLimit": {},
    "NotifyCustomerInformation": {},
    "NotifyDisplayMessages": {},
    "NotifyEvent": {},
    "NotifyMonitoringReport": {},
    "NotifyReport": {},
    "PublishFirmwareStatusNotification": {},
    "ReportChargingProfiles": {},
    "ReservationStatusUpdate": {},
    "SecurityEventNotification": {},
    "Get15118EVCertificate": {"status": "Failed", "exiResponse": ""},
    "GetCertificateStatus": {"status": "Failed"},
}
_ANSWERED = {"Authorize", "BootNotification", "Heartbeat", "SignCertificate", "StatusNotification"}
_OF_TRANSACTIONS = {"MeterValues", "NotifyEVChargingNeeds", "NotifyEVChargingSchedule", "TransactionEvent"}


class Dialect201(Dialect):
    """The ``Dialect`` of OCPP 2.0.1 and 2.1."""

    from_station = frozenset(_NOTICES) | _ANSWERED | _OF_TRANSACTIONS

    def __init__(self, version: Version) -> None:
        self.version = version

    def read(self, action: str, payload: Json, now_ms: int) -> StationMessage:
        """Translate a station's call into a ``StationMessage``. Raises ``CallFailed`` for unsupported actions."""
        match action:
            case "TransactionEvent":
                return _transaction(payload, now_ms)
            case "Heartbeat":
                return Heartbeat()
            case "MeterValues":
                readings = registers(payload["meterValue"], now_ms)
                samples, signed = samples_of(payload["meterValue"], now_ms)
                return TransactionReport(
                    Phase.UPDATED, None, payload["evseId"], None, now_ms, readings, samples=samples, signed=signed
                )
            case "StatusNotification":
                status = payload["connectorStatus"]
                fault = "Faulted" if status == "Faulted" else None
                return StatusReport(
                    payload["evseId"], status, fault, payload["connectorId"], status_time(payload, now_ms)
                )
            case "Authorize":
                return Authorize(payload["idToken"]["idToken"])
            case "BootNotification":
                station = payload["chargingStation"]
                serial = station.get("serialNumber")
                firmware = station.get("firmwareVersion")
                return Boot(station["vendorName"], station["model"], serial, firmware)
            case "NotifyEVChargingNeeds":
                return _needs(payload["evseId"], payload["chargingNeeds"])
            case "NotifyEVChargingSchedule":
                schedule = payload["chargingSchedule"]
                most = max(map(_planned_rate, schedule["chargingSchedulePeriod"]))
                planned_w = int(most) if schedule["chargingRateUnit"] == "W" else 0  # amperes aren't checked
                return ChargingNeeds(payload["evseId"], planned_w, partial(_offer, payload["evseId"]))
            case "SignCertificate":
                return CertificateRequest(payload["csr"])
            case "DataTransfer":
                return Data(payload["vendorId"])
        if action in _NOTICES:
            return Notice(_NOTICES[action])
        raise CallFailed(ErrorCode.NOT_SUPPORTED, f"{action} is not supported here, or sent by the central system")

    def authorized(self, card: CardAnswer) -> Json:
        """Return the response to ``Authorize``, with the card's ``idTokenInfo``."""
        return {"idTokenInfo": _token_info(card)}

    def recorded(self, report: TransactionReport, decision: TransactionAnswer) -> Json:
        """Return the response to a transaction's report, with the cost and the card's status if they are known."""
        response: Json = {}
        # To a station, a cost of 0 says that charging is free (I03.FR.04)
        if decision.cost is not None and (decision.cost[0] or report.phase is Phase.ENDED):
            amount, currency = decision.cost
            response["totalCost"] = amount / 10 ** minor_digits(currency)
        return response if decision.card is None else response | {"idTokenInfo": _token_info(decision.card)}

    def start(self, connector: int, card: Card, number: int) -> Call:
        """Return the ``RequestStartTransaction`` call that starts a transaction for a card at an EVSE."""
        return "RequestStartTransaction", {"evseId": connector, "remoteStartId": number, "idToken": _token(card)}

    def stop(self, transaction_id: str) -> Call:
        """Return the ``RequestStopTransaction`` call that stops a transaction."""
        return "RequestStopTransaction", {"transactionId": transaction_id}

    def reserve(self, connector: int, card: Card, number: int, until_ms: int) -> Call:
        """Return the ``ReserveNow`` call that reserves an EVSE for a card and the card's group, if any."""
        wanted = {"id": number, "evseId": connector, "expiryDateTime": time_text(until_ms), "idToken": _token(card)}
        return "ReserveNow", wanted if card.parent is None else wanted | {"groupIdToken": _group(card.parent)}

    def set_available(self, connector: int, *, is_available: bool) -> Call:
        """Return the ``ChangeAvailability`` call that takes an EVSE out of service, or back into service."""
        status = "Operative" if is_available else "Inoperative"
        return "ChangeAvailability", {"evse": {"id": connector}, "operationalStatus": status}

    def ask_status(self, connector: int) -> Call:
        """Return the ``TriggerMessage`` call that makes the station report the state of an EVSE's first connector.

        The call must name a connector of the EVSE, or stations reject it (F06.FR.12).
        """
        return "TriggerMessage", {"requestedMessage": "StatusNotification", "evse": {"id": connector, "connectorId": 1}}

    def restart(self) -> Call:
        """Return the ``Reset`` call that restarts the station once the station is idle."""
        return "Reset", {"type": "OnIdle"}

    def set_password(self, password: str) -> Call:
        """Return the ``SetVariables`` call that sets the station's ``BasicAuthPassword``."""
        where = {"component": {"name": "SecurityCtrlr"}, "variable": {"name": "BasicAuthPassword"}}
        return "SetVariables", {"setVariableData": [where | {"attributeValue": password}]}

    def password_in(self, action: str, payload: Json) -> str | None:
        """Return the ``BasicAuthPassword`` that a call sets, or None if the call sets no password."""
        if action != "SetVariables":
            return None
        of_password = (
            variable_data
            for variable_data in payload["setVariableData"]
            if variable_data["variable"]["name"].lower() == "basicauthpassword"  # OCPP ignores the case of names
        )
        return next((variable_data["attributeValue"] for variable_data in of_password), None)


def _planned_rate(period: Json) -> float:
    """Return the rate that a car plans for a period. In OCPP 2.1 a period may have a setpoint instead of a limit."""
    rate: float = period["limit"] if "limit" in period else period.get("setpoint", 0)
    return rate


def _transaction(payload: Json, now_ms: int) -> TransactionReport:
    phase = _PHASES[payload["eventType"]]
    info = payload["transactionInfo"]
    at_ms = read_time(payload["timestamp"], now_ms)
    reason = None
    if phase is Phase.ENDED:
        reason = info.get("stoppedReason", "Local")  # which may be left out
    token = payload.get("idToken", {})
    use = _CARD_USES.get(payload["triggerReason"])
    if token.get("type") == "NoAuthorization":
        token = {}
        use = CardUse.NOT_NEEDED
    values = payload.get("meterValue", ())
    readings = registers(values, now_ms)
    first = registers(_in_context(values, "Transaction.Begin"), now_ms)
    if first:  # a sample of the same moment may be on another scale
        readings = (
            first[0],
            *(reading for reading in readings if reading[0] > first[0][0] or reading[1] > first[0][1]),
        )
    last: tuple[tuple[int, int], ...] = ()
    if phase is Phase.ENDED:
        last = registers(_in_context(values, "Transaction.End"), now_ms) or registers(_in_context(values, None), now_ms)
    samples, signed = samples_of(values, now_ms)
    return TransactionReport(
        phase,
        info["transactionId"],
        payload.get("evse", {}).get("id"),
        token.get("idToken") or None,
        at_ms,
        readings,
        reason,
        seq_no=payload["seqNo"],
        card_use=CardUse.REMOTE if use is CardUse.SHOWN and "remoteStartId" in info else use,
        has_first_reading=bool(first),
        stop_wh=max(last)[1] if last else None,
        samples=samples,
        signed=signed,
        is_suspended_by_car=info.get("chargingState") == "SuspendedEV",
        charging_state=info.get("chargingState"),
    )


def _in_context(meter_values: list[Json], context: str | None) -> list[Json]:
    """Return the meter values with only the samples of ``context``. None selects the samples without a context."""
    return [
        value | {"sampledValue": [sample for sample in value["sampledValue"] if sample.get("context") == context]}
        for value in meter_values
    ]


def _needs(evse: int, needs: Json) -> ChargingNeeds:
    energy_wh = (needs.get("acChargingParameters") or needs.get("dcChargingParameters") or {}).get("energyAmount", 0)
    departure_ms = None
    with suppress(KeyError, UnreadableTime):
        departure_ms = read_time(needs["departureTime"], 0, is_past=False)
    is_plausible = 0 < energy_wh <= _BATTERY_MAX_WH
    return ChargingNeeds(evse, None, partial(_offer, evse), departure_ms, int(energy_wh) if is_plausible else None)


def _offer(evse: int, transaction_id: str, power_w: int) -> Call:
    """Return the call that lets a transaction take ``power_w`` from now on."""
    schedule = {"id": 1, "chargingRateUnit": "W", "chargingSchedulePeriod": [{"startPeriod": 0, "limit": power_w}]}
    profile = {
        "id": evse,
        "stackLevel": 0,
        "chargingProfilePurpose": "TxProfile",
        "chargingProfileKind": "Relative",
        "chargingSchedule": [schedule],
        "transactionId": transaction_id,
    }
    return "SetChargingProfile", {"evseId": evse, "chargingProfile": profile}


def _token_info(card: CardAnswer) -> Json:
    expiry = {} if card.expires_ms is None else {"cacheExpiryDateTime": time_text(card.expires_ms)}
    group = {} if card.parent is None else {"groupIdToken": _group(card.parent)}
    return {"status": CARD_STATUS[card.status]} | expiry | group


def _token(card: Card) -> Json:
    return {"idToken": card.id_tag, "type": "Central" if card.is_app else "ISO14443"}


def _group(parent: str) -> Json:
    return {"idToken": parent, "type": "Central"}
