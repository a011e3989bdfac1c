"""OCPP 2.0.1: the messages of a station. Each connector is an EVSE with one connector."""

from collections.abc import Iterable

from nodes.features.stations.ocpp.schemas import Version
from sim.city.charger.cards import ACCEPTED
from sim.city.charger.configuration import STARTED_MEASURANDS
from sim.city.charger.connector import Connector, Status
from sim.city.charger.dialect import Call, Dialect, samples
from sim.city.charger.memory import Authorization, Reading, StoredMessage, Transaction
from sim.city.charger.signing import signed_value
from sim.city.charger.station import Station
from sim.city.charger.times import to_ms
from sim.city.charger.v201_commands import Responses
from sim.records.history import Json

_STATUSES = {
    Status.AVAILABLE: "Available",
    Status.RESERVED: "Reserved",
    Status.UNAVAILABLE: "Unavailable",
    Status.FAULTED: "Faulted",
}
"""Connector statuses of 2.0.1 for the statuses of 1.6. All other statuses become ``Occupied``."""
_CHARGING_STATES = {
    Status.CHARGING: "Charging",
    Status.SUSPENDED_EV: "SuspendedEV",
    Status.SUSPENDED_EVSE: "SuspendedEVSE",
}
_ENDS = {
    "Local": ("Local", "StopAuthorized"),
    "Remote": ("Remote", "RemoteStop"),
    "EVDisconnected": ("EVDisconnected", "EVCommunicationLost"),
    "DeAuthorized": ("DeAuthorized", "Deauthorized"),
    "SoftReset": ("ImmediateReset", "ResetCommand"),
    "HardReset": ("ImmediateReset", "ResetCommand"),
}
"""Stopped reason and trigger for the stop reasons of 1.6.

Other reasons keep their word, with the trigger ``AbnormalCondition``.
"""


class Dialect201(Dialect):
    """OCPP 2.0.1. A transaction begins when energy may flow, and ends when it may not (``PowerPathClosed``)."""

    version = Version.V2_0_1
    station: Station

    def __init__(self, station: Station) -> None:
        super().__init__(station)
        self.responses = Responses(station, self.card, self.read_authorization)
        self._types: dict[str, str] = {}
        """Types of the tokens that the central system has named. All other tokens are RFID cards."""

    def token(self, card: str) -> Json:
        """Return a card as an ``IdTokenType``."""
        return {"idToken": card, "type": self._types.get(card, "ISO14443")}

    def card(self, token: Json) -> str:
        """Return the card of an ``IdTokenType``."""
        card: str = token["idToken"]
        self._types[card] = token["type"]
        return card

    def read_authorization(self, info: Json) -> Authorization:
        """Read an ``IdTokenInfoType``."""
        expiry = info.get("cacheExpiryDateTime")
        group = info.get("groupIdToken")
        return Authorization(info["status"], group and group["idToken"], None if expiry is None else to_ms(expiry))

    def boot(self, reason: str) -> Json:
        """Build the payload of ``BootNotification``, with the reason for the boot and the station's identity."""
        model = self.station.model
        station = {
            "vendorName": model.vendor,
            "model": model.name,
            "serialNumber": model.id[:25],
            "firmwareVersion": self.station.firmware,
        }
        return {"reason": reason, "chargingStation": station}

    def status(self, connector: Connector | None, status: Status) -> Json | None:
        """Build the payload of ``StatusNotification`` for a connector's EVSE.

        Return None without a connector: in 2.0.1 the station as a whole has no status.
        """
        if connector is None:
            return None
        return {
            "evseId": connector.id,
            "connectorId": 1,
            "connectorStatus": _STATUSES.get(status, "Occupied"),
            "timestamp": self.station.quirks.stamp(self.station.clock.now_ms()),
        }

    def authorize(self, card: str) -> Json:
        """Build the payload of ``Authorize``, with the card as ``idToken``."""
        return {"idToken": self.token(card)}

    def authorization(self, response: Json) -> Authorization | None:
        """Return the card authorization in a response's ``idTokenInfo``, or None if the response has no such field."""
        return self.read_authorization(response["idTokenInfo"]) if "idTokenInfo" in response else None

    def started(self, transaction: Transaction, reading: Reading, trigger: str) -> Call:
        """Build the ``TransactionEvent`` of type ``Started``, with the card and, if configured, the first reading."""
        payload = self._event("Started", transaction, reading.time_ms, trigger)
        payload["idToken"] = self.token(transaction.charge.card)
        if self.measurands(STARTED_MEASURANDS):
            payload["meterValue"] = self._signed_values(transaction, [reading], STARTED_MEASURANDS)
        if transaction.reservation_id is not None:
            payload["reservationId"] = transaction.reservation_id
        if transaction.remote_start_id is not None:
            payload["transactionInfo"]["remoteStartId"] = transaction.remote_start_id
        return "TransactionEvent", payload

    def updated(self, transaction: Transaction, reading: Reading | None, trigger: str) -> Call:
        """Build the ``TransactionEvent`` of type ``Updated``, for a reading or a change of the transaction's state."""
        time_ms = self.station.clock.now_ms() if reading is None else reading.time_ms
        payload = self._event("Updated", transaction, time_ms, trigger)
        if reading is not None and self.measurands(_setting(reading)):
            payload["meterValue"] = self._meter_values([reading], _setting(reading))
        return "TransactionEvent", payload

    def ended(self, transaction: Transaction) -> Call:
        """Build the ``TransactionEvent`` of type ``Ended``, with the first and last readings if configured."""
        reason = transaction.charge.reason or "Other"
        first = transaction.readings[0]
        last = transaction.readings[-1]
        stopped_reason, trigger = _ENDS.get(reason, (reason, "AbnormalCondition"))
        payload = self._event("Ended", transaction, last.time_ms, trigger)
        payload["transactionInfo"]["stoppedReason"] = stopped_reason
        if self.measurands("StopTxnSampledData"):
            payload["meterValue"] = self._signed_values(transaction, [first, last], "StopTxnSampledData")
        if transaction.stop_card is not None:
            payload["idToken"] = self.token(transaction.stop_card)
        return "TransactionEvent", payload

    def idle(self, connector: Connector, reading: Reading) -> Call:
        """Build the ``MeterValues`` call for an EVSE's reading outside of a transaction."""
        return "MeterValues", {
            "evseId": connector.id,
            "meterValue": self._meter_values([reading], _setting(reading)),
        }

    def on_stored_response(self, message: StoredMessage, response: Json | None) -> None:
        """Show the cost and learn the card's authorization from the response to a transaction's stored message.

        If the response refuses the card, the transaction is deauthorized.
        """
        if message.transaction is not None and response is not None and "totalCost" in response:
            self.responses.show_cost(message.transaction.charge, response["totalCost"])
        found = self.authorization(response or {})
        if message.transaction is None or found is None:
            return
        token = message.payload.get("idToken")
        if token is not None:
            self.station.cards.learn(token["idToken"], found)
        if found.status != ACCEPTED:
            self.station.charging.deauthorize(message.transaction, found.status)

    def reservation_ended(self, reservation_id: int) -> None:
        """Tell the central system with ``ReservationStatusUpdate`` that a reservation has expired."""
        payload = {"reservationId": reservation_id, "reservationUpdateStatus": "Expired"}
        self.station.uplink.notify("ReservationStatusUpdate", payload)

    async def respond(self, action: str, payload: Json) -> Json:
        """Respond to a call of the central system with the action's OCPP 2.0.1 handler. Raises ``CallFailed``."""
        return self.responses.respond(action, payload)

    def _event(self, kind: str, transaction: Transaction, time_ms: int, trigger: str) -> Json:
        """Return the members common to all transaction events."""
        connector = self.station.connectors[transaction.charge.connector_id]
        state = "EVConnected" if connector.vehicle is not None else "Idle"
        if connector.transaction is transaction:
            state = _CHARGING_STATES.get(self.station.statuses.of(connector), state)
        sequence = transaction.sequence
        transaction.sequence += 1
        payload: Json = {
            "eventType": kind,
            "timestamp": self.station.quirks.stamp(time_ms),
            "triggerReason": trigger,
            "seqNo": sequence,
            "transactionInfo": {"transactionId": transaction.key, "chargingState": state},
        }
        if kind == "Started":  # OCPP has it named only once
            payload["evse"] = {"id": connector.id, "connectorId": 1}
        if not self.station.uplink.is_online:
            payload["offline"] = True
        return payload

    def _signed_values(self, transaction: Transaction, readings: list[Reading], setting: str) -> list[Json]:
        """Return the readings of a transaction's beginning or end, signed if the configuration says so."""
        values = self._meter_values(readings, setting)
        if self.station.configuration.is_on("SampledDataSignReadings"):
            for value, reading in zip(values, readings, strict=True):
                if (signed := signed_value(self.station.model.id, transaction, reading)) is not None:
                    value["sampledValue"][0]["signedMeterValue"] = signed
        return values

    def _meter_values(self, readings: Iterable[Reading], setting: str) -> list[Json]:
        """Return readings as ``MeterValueType``, with the measurands of a setting."""
        measurands = self.measurands(setting)
        return [
            {
                "timestamp": self.station.quirks.stamp(reading.time_ms),
                "sampledValue": [
                    {
                        "value": sample.value,
                        "context": reading.context,
                        "measurand": sample.measurand,
                        "unitOfMeasure": {"unit": sample.unit},
                    }
                    | ({"phase": sample.phase} if sample.phase else {})
                    for sample in samples(reading, measurands, self.station.model.phases)
                ],
            }
            for reading in readings
        ]


def _setting(reading: Reading) -> str:
    return "MeterValuesAlignedData" if reading.context == "Sample.Clock" else "MeterValuesSampledData"
