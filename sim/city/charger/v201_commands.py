"""OCPP 2.0.1: a station's responses to the central system."""

from collections.abc import Callable, Iterable
from itertools import batched

from sim.city.charger.commands import Commands, accepted_if, is_chosen
from sim.city.charger.configuration import Access, Setting
from sim.city.charger.dialect import Call
from sim.city.charger.limits import PURPOSES, Profile, Purpose, read_profile
from sim.city.charger.memory import Authorization, Charge, Reservation
from sim.city.charger.station import Station
from sim.city.charger.times import to_ms, to_text
from sim.records.history import Json

_REPORT_SIZE = 10
"""Number of variables in one ``NotifyReport``."""
_INSTANCES = {
    "MessageAttempts": "TransactionEvent",
    "MessageAttemptInterval": "TransactionEvent",
    "Entries": "ChargingProfiles",
}
"""The instance name of each variable that has one."""
_MOST_PROFILES = "MaxChargingProfilesInstalled"
_MUTABILITY = {Access.READ: "ReadOnly", Access.READ_WRITE: "ReadWrite", Access.WRITE: "WriteOnly"}


class Responses:
    """Answers the calls of a central system."""

    def __init__(
        self,
        station: Station,
        to_card: Callable[[Json], str],
        to_authorization: Callable[[Json], Authorization],
    ) -> None:
        self.commands = Commands(station)
        self._station = station
        self._to_card = to_card
        self._to_authorization = to_authorization
        self._firmware = "Idle"
        self.commands.responses |= {
            "Reset": self._reset,
            "UnlockConnector": self._unlock,
            "ChangeAvailability": self._change_availability,
            "GetVariables": self._get_variables,
            "SetVariables": self._set_variables,
            "GetBaseReport": self._base_report,
            "GetReport": self._report,
            "RequestStartTransaction": self._start,
            "RequestStopTransaction": self._stop,
            "GetTransactionStatus": self._transaction_status,
            "TriggerMessage": self._trigger,
            "SetChargingProfile": self._set_profile,
            "ClearChargingProfile": self._clear_profile,
            "GetChargingProfiles": self._get_profiles,
            "GetCompositeSchedule": self._composite_schedule,
            "UpdateFirmware": self._update_firmware,
            "GetLocalListVersion": lambda _: {"versionNumber": station.memory.list_version},
            "SendLocalList": self._send_list,
            "ReserveNow": self._reserve,
            "CostUpdated": self._cost_updated,
        }

    def respond(self, action: str, payload: Json) -> Json:
        """Respond to a call. Raises ``CallFailed``."""
        return self.commands.respond(action, payload)

    def show_cost(self, charge: Charge, cost: float) -> None:
        """Show a charge's running or final cost (I02, I03)."""
        if cost != charge.told_cost:
            charge.told_cost = cost
            self._station.tell(f"connector {charge.connector_id}: the charge costs {cost}")

    def _cost_updated(self, payload: Json) -> Json:
        for transaction in self._station.memory.transactions.values():
            if transaction.key == payload["transactionId"]:
                self.show_cost(transaction.charge, payload["totalCost"])
        return {}

    def _reset(self, payload: Json) -> Json:
        if "evseId" in payload:
            return {"status": "Rejected"}
        if payload["type"] == "OnIdle":
            return {"status": "Accepted" if self.commands.reset_when_idle() else "Scheduled"}
        self.commands.reset(is_hard=False)
        return {"status": "Accepted"}

    def _unlock(self, payload: Json) -> Json:
        connector = self._station.connectors.get(payload["evseId"])
        if connector is None or payload["connectorId"] != 1:
            return {"status": "UnknownConnector"}
        return {"status": "Unlocked" if connector.transaction is None else "OngoingAuthorizedTransaction"}

    def _change_availability(self, payload: Json) -> Json:
        is_operative = payload["operationalStatus"] == "Operative"
        evse = payload.get("evse", {"id": 0})
        return {"status": self.commands.change_availability(evse["id"], is_operative=is_operative)}

    def _get_variables(self, payload: Json) -> Json:
        return {
            "getVariableResult": [self._get_variable(variable_data) for variable_data in payload["getVariableData"]]
        }

    def _get_variable(self, asked: Json) -> Json:
        setting, refusal = self._find(asked)
        if setting is None:
            return {**asked, "attributeStatus": refusal}
        if setting.access is Access.WRITE:
            return {**asked, "attributeStatus": "Rejected"}
        return {**asked, "attributeStatus": "Accepted", "attributeValue": self._value(setting)}

    def _value(self, setting: Setting) -> str:
        """Return a variable's value. 1.6's maximum number of profiles corresponds to the present count in 2.0.1."""
        station = self._station
        return (
            str(len(station.memory.profiles)) if setting.name == _MOST_PROFILES else station.configuration[setting.name]
        )

    def _set_variables(self, payload: Json) -> Json:
        return {
            "setVariableResult": [self._set_variable(variable_data) for variable_data in payload["setVariableData"]]
        }

    def _set_variable(self, asked: Json) -> Json:
        setting, status = self._find(asked)
        if setting is not None:
            status = "Accepted" if self.commands.change_setting(setting, asked["attributeValue"]) else "Rejected"
        place = {name: value for name, value in asked.items() if name != "attributeValue"}
        return {**place, "attributeStatus": status}

    def _find(self, asked: Json) -> tuple[Setting | None, str]:
        """Return the setting of a variable, or None and the refusal's status."""
        configuration = self._station.configuration
        component = asked["component"]["name"]
        setting = configuration.of_variable(component, asked["variable"]["name"])
        if setting is None:
            return None, "UnknownVariable" if configuration.has_component(component) else "UnknownComponent"
        if asked.get("attributeType", "Actual") != "Actual":
            return None, "NotSupportedAttributeType"
        return setting, ""

    def _base_report(self, payload: Json) -> Json:
        if payload["reportBase"] == "SummaryInventory":
            return {"status": "NotSupported"}
        self._send_report(payload["requestId"], self._station.configuration)
        return {"status": "Accepted"}

    def _report(self, payload: Json) -> Json:
        asked = payload.get("componentVariable")
        wanted = [
            setting
            for setting in self._station.configuration
            if setting.variable is not None
            and (asked is None or any(_is_asked(setting, criterion) for criterion in asked))
        ]
        if not wanted:
            return {"status": "EmptyResultSet"}
        self._send_report(payload["requestId"], wanted)
        return {"status": "Accepted"}

    def _send_report(self, request_id: int, settings: Iterable[Setting]) -> None:
        variables = [self._describe(setting, *setting.variable) for setting in settings if setting.variable is not None]
        parts = [list(part) for part in batched(variables, _REPORT_SIZE)]
        now = to_text(self._station.clock.now_ms())
        for number, part in enumerate(parts):
            report = {
                "requestId": request_id,
                "generatedAt": now,
                "seqNo": number,
                "tbc": number < len(parts) - 1,
                "reportData": part,
            }
            self._station.uplink.notify("NotifyReport", report)

    def _describe(self, setting: Setting, component: str, variable: str) -> Json:
        attribute = {"mutability": _MUTABILITY[setting.access]}
        if setting.access is not Access.WRITE:
            attribute["value"] = self._value(setting)
        limit = {"maxLimit": self._station.configuration.number(setting.name)} if setting.name == _MOST_PROFILES else {}
        instance = {"instance": _INSTANCES[variable]} if variable in _INSTANCES else {}
        return {
            "component": {"name": component},
            "variable": {"name": variable, **instance},
            "variableAttribute": [attribute],
            "variableCharacteristics": {"dataType": setting.data_type, "supportsMonitoring": False, **limit},
        }

    def _start(self, payload: Json) -> Json:
        card = self._to_card(payload["idToken"])
        group = payload.get("groupIdToken")
        parent = None if group is None else group["idToken"]
        connector = self.commands.connector_for(payload.get("evseId"), card, parent)
        if connector is None:
            return {"status": "Rejected"}
        profile = None
        if (content := payload.get("chargingProfile")) is not None:
            try:
                profile = read_profile(
                    content, connector.id, None, self._station.model.phases, self._station.model.voltage_v
                )
            except ValueError:
                return {"status": "Rejected"}
            if profile.purpose is not Purpose.TRANSACTION:
                return {"status": "Rejected"}
        self.commands.remote_start(connector, card, profile, parent=parent, remote_start_id=payload["remoteStartId"])
        return {"status": "Accepted"}

    def _stop(self, payload: Json) -> Json:
        meant = payload["transactionId"]
        return accepted_if(self.commands.remote_stop(lambda transaction: transaction.key == meant))

    def _transaction_status(self, payload: Json) -> Json:
        meant = payload.get("transactionId")
        messages = self._station.memory.messages
        if meant is None:
            return {"messagesInQueue": bool(messages)}
        running = (connector.transaction for connector in self._station.connectors.values())
        return {
            "ongoingIndicator": any(transaction is not None and transaction.key == meant for transaction in running),
            "messagesInQueue": any(
                message.transaction is not None and message.transaction.key == meant for message in messages
            ),
        }

    def _trigger(self, payload: Json) -> Json:
        station = self._station
        number = payload.get("evse", {"id": None})["id"]
        if number is not None and number not in station.connectors:
            return {"status": "Rejected"}
        connectors = [connector for connector in station.connectors.values() if number in (None, connector.id)]
        match payload["requestedMessage"]:
            case "StatusNotification":
                for connector in connectors:
                    station.statuses.send(connector.id)
            case "MeterValues":
                for connector in connectors:
                    reading = connector.read(station.clock.now_ms(), "Trigger")
                    station.uplink.notify(*station.dialect.idle(connector, reading))
            case "TransactionEvent":
                running = [connector for connector in connectors if connector.transaction is not None]
                for connector in running:
                    station.charging.send_reading(connector, "Trigger", "Trigger")
                return accepted_if(bool(running))
            case "FirmwareStatusNotification":
                station.uplink.notify("FirmwareStatusNotification", {"status": self._firmware})
            case other:
                return self.commands.trigger(other)
        return {"status": "Accepted"}

    def _set_profile(self, payload: Json) -> Json:
        number = payload["evseId"]
        content = payload["chargingProfile"]
        connector = self._station.connectors.get(number)
        transaction = content.get("transactionId")
        if content["chargingProfilePurpose"] == "ChargingStationExternalConstraints":  # those of others than the CSMS
            return {"status": "Rejected"}
        try:
            profile = read_profile(
                content, number, transaction, self._station.model.phases, self._station.model.voltage_v
            )
            self._check_profile(profile)
        except ValueError as error:
            return {"status": "Rejected", "statusInfo": {"reasonCode": "InvalidProfile", "additionalInfo": str(error)}}
        if profile.purpose is Purpose.TRANSACTION:
            running = None if connector is None else connector.transaction
            if running is None or running.key != transaction:
                return {"status": "Rejected", "statusInfo": {"reasonCode": "TxNotFound"}}
        return accepted_if(self.commands.set_profile(profile))

    def _check_profile(self, profile: Profile) -> None:
        """Raise ``ValueError`` for a profile that 1.6 allows, and 2.0.1 doesn't (K01.FR.06 and 38 to 41)."""
        is_relative = profile.content["chargingProfileKind"] == "Relative"
        if is_relative == ("startSchedule" in profile.content["chargingSchedule"][0]):
            raise ValueError("a relative profile has no startSchedule, and all others have one")
        if is_relative and profile.purpose is Purpose.STATION:
            raise ValueError("a limit of the station is not relative")
        place = profile.connector_id, profile.purpose, profile.stack_level
        for other in self._station.memory.profiles:
            is_rival = other.id != profile.id and (other.connector_id, other.purpose, other.stack_level) == place
            ends_ms = [checked.valid_to_ms for checked in (other, profile) if checked.valid_to_ms is not None]
            if is_rival and all(max(other.valid_from_ms, profile.valid_from_ms) < end_ms for end_ms in ends_ms):
                raise ValueError(f"profile {other.id} has the same purpose and stack level")

    def _clear_profile(self, payload: Json) -> Json:
        criteria = payload.get("chargingProfileCriteria", {})
        return self.commands.clear_chosen(payload.get("chargingProfileId"), criteria.get("evseId"), criteria)

    def _get_profiles(self, payload: Json) -> Json:
        criteria = payload["chargingProfile"]
        evse_id = payload.get("evseId")
        ids = criteria.get("chargingProfileId")
        purpose = criteria.get("chargingProfilePurpose")

        def is_asked(profile: Profile) -> bool:
            return (ids is None or profile.id in ids) and is_chosen(
                profile, None, evse_id, purpose and PURPOSES[purpose], criteria.get("stackLevel")
            )

        found = [profile for profile in self._station.memory.profiles if is_asked(profile)]
        for number, profile in enumerate(found, 1):
            report = {
                "requestId": payload["requestId"],
                "chargingLimitSource": "CSO",
                "evseId": profile.connector_id,
                "chargingProfile": [profile.content],
                "tbc": number < len(found),
            }
            self._station.uplink.notify("ReportChargingProfiles", report)
        return {"status": "Accepted" if found else "NoProfiles"}

    def _composite_schedule(self, payload: Json) -> Json:
        number = payload["evseId"]
        duration_s = payload["duration"]
        unit = payload.get("chargingRateUnit", "W")
        if number not in (0, *self._station.connectors):
            return {"status": "Rejected"}
        schedule = {
            "evseId": number,
            "duration": duration_s,
            "scheduleStart": to_text(self._station.clock.now_ms()),
            "chargingRateUnit": unit,
            "chargingSchedulePeriod": self.commands.schedule(number, duration_s, unit),
        }
        return {"status": "Accepted", "schedule": schedule}

    def _update_firmware(self, payload: Json) -> Json:
        def status(word: str) -> Call:
            self._firmware = "Idle" if word == "Installed" else word
            return "FirmwareStatusNotification", {"status": word, "requestId": payload["requestId"]}

        firmware = payload["firmware"]
        self.commands.update_firmware(firmware["location"], to_ms(firmware["retrieveDateTime"]), status)
        return {"status": "Accepted"}

    def _send_list(self, payload: Json) -> Json:
        if not self._station.configuration.is_on("LocalAuthListEnabled"):
            return {"status": "Failed", "statusInfo": {"reasonCode": "NotEnabled"}}
        entries = {
            self._to_card(entry["idToken"]): self._to_authorization(entry["idTokenInfo"])
            if "idTokenInfo" in entry
            else None
            for entry in payload.get("localAuthorizationList", [])
        }
        is_full = payload["updateType"] == "Full"
        return {"status": self.commands.update_list(payload["versionNumber"], entries, is_full=is_full)}

    def _reserve(self, payload: Json) -> Json:
        group = payload.get("groupIdToken")
        reservation = Reservation(
            payload["id"],
            payload.get("evseId", 0),
            self._to_card(payload["idToken"]),
            None if group is None else group["idToken"],
            to_ms(payload["expiryDateTime"]),
        )
        return {"status": self.commands.reserve(reservation)}


def _is_asked(setting: Setting, asked: Json) -> bool:
    """Whether a report asks for a setting, by component alone or by component and variable."""
    component, variable = setting.variable or ("", "")
    name = asked.get("variable", {"name": variable})["name"]
    return (asked["component"]["name"].lower(), name.lower()) == (component.lower(), variable.lower())
