"""OCPP 1.6J: the messages of a station, and its responses to the central system."""

from collections.abc import Iterable

import orjson

from nodes.features.stations.ocpp.schemas import Version
from sim.city.charger.cards import ACCEPTED
from sim.city.charger.commands import Commands, accepted_if
from sim.city.charger.configuration import Access, Setting
from sim.city.charger.connector import Connector, Status
from sim.city.charger.dialect import Call, Dialect, samples
from sim.city.charger.limits import Profile, Purpose, read_profile
from sim.city.charger.memory import Authorization, Reading, Reservation, StoredMessage, Transaction
from sim.city.charger.signing import signed_value
from sim.city.charger.station import Station
from sim.city.charger.times import to_ms, to_text
from sim.records.history import Json
from sim.scenario.stations.quirks import Quirk

_NO_ERROR = "NoError"


class Dialect16(Dialect):
    """OCPP 1.6J, with the security extension's messages for logs and firmware."""

    version = Version.V1_6
    station: Station

    def __init__(self, station: Station) -> None:
        super().__init__(station)
        self.commands = Commands(station)
        self._firmware = self._diagnostics = "Idle"
        self.commands.responses |= {
            "Reset": self._reset,
            "UnlockConnector": self._unlock,
            "ChangeAvailability": self._change_availability,
            "GetConfiguration": self._get_configuration,
            "ChangeConfiguration": self._change_configuration,
            "RemoteStartTransaction": self._remote_start,
            "RemoteStopTransaction": self._remote_stop,
            "TriggerMessage": self._trigger,
            "ExtendedTriggerMessage": self._trigger,
            "SetChargingProfile": self._set_profile,
            "ClearChargingProfile": self._clear_profile,
            "GetCompositeSchedule": self._composite_schedule,
            "UpdateFirmware": self._update_firmware,
            "SignedUpdateFirmware": self._signed_update_firmware,
            "GetDiagnostics": self._get_diagnostics,
            "GetLocalListVersion": self._list_version,
            "SendLocalList": self._send_list,
            "ReserveNow": self._reserve,
        }

    def boot(self, reason: str) -> Json:
        """Build the payload of ``BootNotification``, which has no field for a reason in OCPP 1.6."""
        del reason
        model = self.station.model
        return {
            "chargePointVendor": model.vendor,
            "chargePointModel": model.name,
            "chargePointSerialNumber": model.id[:25],
            "firmwareVersion": self.station.firmware,
        }

    def status(self, connector: Connector | None, status: Status) -> Json:
        """Build the payload of ``StatusNotification`` for a connector or, with None, for the station (connector 0)."""
        return {
            "connectorId": connector.id if connector else 0,
            "errorCode": connector.error or _NO_ERROR if connector else _NO_ERROR,
            "status": status.value,
            "timestamp": self.station.quirks.stamp(self.station.clock.now_ms()),
        }

    def authorize(self, card: str) -> Json:
        """Build the payload of ``Authorize``, with the card as ``idTag``."""
        return {"idTag": card}

    def authorization(self, response: Json) -> Authorization | None:
        """Return the card authorization in a response's ``idTagInfo``, or None if the response has no such field."""
        return _authorization(response["idTagInfo"]) if "idTagInfo" in response else None

    def started(self, transaction: Transaction, reading: Reading, trigger: str) -> Call:
        """Build the ``StartTransaction`` call, which has no field for a trigger."""
        del trigger
        payload = {
            "connectorId": transaction.charge.connector_id,
            "idTag": transaction.charge.card,
            "meterStart": reading.register_wh,
            "timestamp": self.station.quirks.stamp(reading.time_ms),
        }
        if transaction.reservation_id is not None:
            payload["reservationId"] = transaction.reservation_id
        return "StartTransaction", payload

    def updated(self, transaction: Transaction, reading: Reading | None, trigger: str) -> Call | None:
        """Build the ``MeterValues`` call for a transaction's reading, or return None without a reading.

        Changes of the state are in ``StatusNotification``.
        """
        del trigger
        if reading is None:
            return None
        return "MeterValues", self._meter_values(transaction.charge.connector_id, reading)

    def ended(self, transaction: Transaction) -> Call:
        """Build the ``StopTransaction`` call, with the transaction's readings if ``StopTxnSampledData`` is set."""
        charge = transaction.charge
        last = transaction.readings[-1]
        payload = {
            "meterStop": last.register_wh,
            "timestamp": self.station.quirks.stamp(last.time_ms),
            "reason": charge.reason,
        }
        if transaction.stop_card is not None:
            payload["idTag"] = transaction.stop_card
        if measurands := self.measurands("StopTxnSampledData"):
            values = [self._meter_value(reading, measurands) for reading in transaction.readings]
            for value, reading in zip(values, transaction.readings, strict=True):
                value["sampledValue"] += self._signed(transaction, reading)
            payload["transactionData"] = values
        return "StopTransaction", payload

    def idle(self, connector: Connector, reading: Reading) -> Call:
        """Build the ``MeterValues`` call for a connector's reading outside of a transaction."""
        return "MeterValues", self._meter_values(connector.id, reading)

    def complete(self, message: StoredMessage) -> Json:
        """Return a stored message's payload, with ``transactionId`` added if the message follows a transaction's start.

        The id is added late because only the response to ``StartTransaction`` tells the id.
        """
        if message.transaction is None or message.action == "StartTransaction":
            return message.payload
        return message.payload | {"transactionId": self.station.quirks.id_of(message.transaction)}

    def on_stored_response(self, message: StoredMessage, response: Json | None) -> None:
        """Learn the card's authorization and the transaction's id from the response to a transaction's stored message.

        If the response to ``StartTransaction`` refuses the card, the transaction is deauthorized.
        """
        transaction = message.transaction
        found = self.authorization(response or {})
        if transaction is None or response is None:
            return
        if found is not None:
            self.station.cards.learn(transaction.charge.card, found)
        if message.action == "StartTransaction":
            transaction.charge.remote_id = response["transactionId"]
            if found is not None and found.status != ACCEPTED:
                self.station.charging.deauthorize(transaction, found.status)

    async def respond(self, action: str, payload: Json) -> Json:
        """Respond to a call of the central system with the action's OCPP 1.6 handler. Raises ``CallFailed``."""
        return self.commands.respond(action, payload)

    def _signed(self, transaction: Transaction, reading: Reading) -> list[Json]:
        """Return a reading's signed sample, if any, as JSON text, which the Open Charge Alliance recommends."""
        signs = self.station.configuration.is_on("SampledDataSignReadings")
        if not signs or (signed := signed_value(self.station.model.id, transaction, reading)) is None:
            return []
        return [{"value": orjson.dumps(signed).decode(), "context": reading.context, "format": "SignedData"}]

    def _meter_values(self, number: int, reading: Reading) -> Json:
        setting = "MeterValuesAlignedData" if reading.context == "Sample.Clock" else "MeterValuesSampledData"
        return {"connectorId": number, "meterValue": [self._meter_value(reading, self.measurands(setting))]}

    def _meter_value(self, reading: Reading, measurands: Iterable[str]) -> Json:
        values = [
            {"value": str(sample.value), "context": reading.context, "measurand": sample.measurand, "unit": sample.unit}
            | ({"phase": sample.phase} if sample.phase else {})
            for sample in samples(reading, measurands, self.station.model.phases)
        ]
        return {"timestamp": self.station.quirks.stamp(reading.time_ms), "sampledValue": values}

    def _reset(self, payload: Json) -> Json:
        self.commands.reset(is_hard=payload["type"] == "Hard")
        return {"status": "Accepted"}

    def _unlock(self, payload: Json) -> Json:
        return {"status": "Unlocked" if self.commands.unlock(payload["connectorId"]) else "NotSupported"}

    def _change_availability(self, payload: Json) -> Json:
        is_operative = payload["type"] == "Operative"
        return {"status": self.commands.change_availability(payload["connectorId"], is_operative=is_operative)}

    def _get_configuration(self, payload: Json) -> Json:
        configuration = self.station.configuration
        if not (keys := payload.get("key")) or Quirk.ALL_KEYS in self.station.model.quirks:
            return {
                "configurationKey": [self._setting(setting) for setting in configuration if setting.key],
                "unknownKey": [],
            }
        found = {key: configuration.of_key(key) for key in keys}
        return {
            "configurationKey": [self._setting(setting) for setting in found.values() if setting is not None],
            "unknownKey": [key for key, setting in found.items() if setting is None],
        }

    def _setting(self, setting: Setting) -> Json:
        content = {"key": setting.key, "readonly": setting.access is Access.READ}
        if setting.access is not Access.WRITE:
            content["value"] = self.station.configuration[setting.name]
        return content

    def _change_configuration(self, payload: Json) -> Json:
        setting = self.station.configuration.of_key(payload["key"])
        if setting is None:
            return {"status": "NotSupported"}
        return accepted_if(self.commands.change_setting(setting, payload["value"]))

    def _remote_start(self, payload: Json) -> Json:
        connector = self.commands.connector_for(payload.get("connectorId"), payload["idTag"])
        if connector is None:
            return {"status": "Rejected"}
        profile = None
        if (content := payload.get("chargingProfile")) is not None:
            try:
                profile = self._profile(content, connector.id)
            except ValueError:
                return {"status": "Rejected"}
            if profile.purpose is not Purpose.TRANSACTION:
                return {"status": "Rejected"}
        self.commands.remote_start(connector, payload["idTag"], profile)
        return {"status": "Accepted"}

    def _remote_stop(self, payload: Json) -> Json:
        def is_meant(transaction: Transaction) -> bool:
            is_known = transaction.charge.remote_id is not None
            return is_known and self.station.quirks.id_of(transaction) == payload["transactionId"]

        return accepted_if(self.commands.remote_stop(is_meant))

    def _trigger(self, payload: Json) -> Json:
        station = self.station
        number = payload.get("connectorId")
        if number is not None and number not in (0, *station.connectors):
            return {"status": "Rejected"}
        connectors = [connector for connector in station.connectors.values() if number in (None, 0, connector.id)]
        match payload["requestedMessage"]:
            case "StatusNotification":
                for connector_id in (0, *station.connectors) if number is None else [number]:
                    station.statuses.send(connector_id)
            case "MeterValues":
                for connector in connectors:
                    station.charging.send_reading(connector, "Trigger", "Trigger")
            case "FirmwareStatusNotification":
                station.uplink.notify(*self._firmware_status(self._firmware))
            case "DiagnosticsStatusNotification":
                station.uplink.notify(*self._diagnostics_status(self._diagnostics))
            case other:
                return self.commands.trigger(other)
        return {"status": "Accepted"}

    def _profile(self, content: Json, number: int) -> Profile:
        """Read a charging profile. A transaction profile applies to the running transaction, or else to the next."""
        transaction = None
        if (remote_id := content.get("transactionId")) is not None:
            running = (
                connector.transaction for connector in self.station.connectors.values() if connector.id == number
            )
            started = (
                transaction for transaction in running if transaction and transaction.charge.remote_id is not None
            )
            transaction = next(
                (transaction.key for transaction in started if self.station.quirks.id_of(transaction) == remote_id),
                None,
            )
            if transaction is None:
                raise ValueError("the transaction isn't running")
        return read_profile(content, number, transaction, self.station.model.phases, self.station.model.voltage_v)

    def _set_profile(self, payload: Json) -> Json:
        number = payload["connectorId"]
        connector = self.station.connectors.get(number)
        try:
            profile = self._profile(payload["csChargingProfiles"], number)
        except ValueError:
            return {"status": "Rejected"}
        if profile.purpose is Purpose.TRANSACTION and (connector is None or connector.transaction is None):
            return {"status": "Rejected"}
        return accepted_if(self.commands.set_profile(profile))

    def _clear_profile(self, payload: Json) -> Json:
        return self.commands.clear_chosen(payload.get("id"), payload.get("connectorId"), payload)

    def _composite_schedule(self, payload: Json) -> Json:
        number = payload["connectorId"]
        duration_s = payload["duration"]
        unit = payload.get("chargingRateUnit", "W")
        if number not in (0, *self.station.connectors):
            return {"status": "Rejected"}
        now = to_text(self.station.clock.now_ms())
        return {
            "status": "Accepted",
            "connectorId": number,
            "scheduleStart": now,
            "chargingSchedule": {
                "duration": duration_s,
                "startSchedule": now,
                "chargingRateUnit": unit,
                "chargingSchedulePeriod": self.commands.schedule(number, duration_s, unit),
            },
        }

    def _firmware_status(self, status: str) -> Call:
        self._firmware = "Idle" if status == "Installed" else status
        return "FirmwareStatusNotification", {"status": status}

    def _diagnostics_status(self, status: str) -> Call:
        self._diagnostics = "Idle" if status == "Uploaded" else status
        return "DiagnosticsStatusNotification", {"status": status}

    def _update_firmware(self, payload: Json) -> Json:
        self.commands.update_firmware(payload["location"], to_ms(payload["retrieveDate"]), self._firmware_status)
        return {}

    def _signed_update_firmware(self, payload: Json) -> Json:
        request_id = payload["requestId"]
        firmware = payload["firmware"]

        def status(word: str) -> Call:
            return "SignedFirmwareStatusNotification", {"status": word, "requestId": request_id}

        self.commands.update_firmware(firmware["location"], to_ms(firmware["retrieveDateTime"]), status)
        return {"status": "Accepted"}

    def _get_diagnostics(self, _: Json) -> Json:
        return {"fileName": self.commands.upload_log(self._diagnostics_status)}

    def _list_version(self, _: Json) -> Json:
        is_on = self.station.configuration.is_on("LocalAuthListEnabled")
        return {"listVersion": self.station.memory.list_version if is_on else -1}

    def _send_list(self, payload: Json) -> Json:
        if not self.station.configuration.is_on("LocalAuthListEnabled"):
            return {"status": "NotSupported"}
        entries = {
            entry["idTag"]: _authorization(entry["idTagInfo"]) if "idTagInfo" in entry else None
            for entry in payload.get("localAuthorizationList", [])
        }
        is_full = payload["updateType"] == "Full"
        return {"status": self.commands.update_list(payload["listVersion"], entries, is_full=is_full)}

    def _reserve(self, payload: Json) -> Json:
        reservation = Reservation(
            payload["reservationId"],
            payload["connectorId"],
            payload["idTag"],
            payload.get("parentIdTag"),
            to_ms(payload["expiryDate"]),
        )
        return {"status": self.commands.reserve(reservation)}


def _authorization(info: Json) -> Authorization:
    expiry = info.get("expiryDate")
    return Authorization(info["status"], info.get("parentIdTag"), None if expiry is None else to_ms(expiry))
