"""The calls about charging profiles and readings on one connection, in OCPP 1.6 and 2.0.1."""

from contextlib import suppress

from nodes.ocpp.connection import Connection, Disconnected, NotSent
from nodes.ocpp.messages import Call, status_in
from nodes.ocpp.schemas import CallFailed, ErrorCode, Json, Version
from nodes.sites.check import SAMPLE_INTERVAL_S
from nodes.sites.safety import Outcome
from nodes.stations.actor import StationActor
from nodes.stations.calls import CALL_TIMEOUT_S

TOP_LEVEL = "ChargeProfileMaxStackLevel", "SmartChargingCtrlr", "ProfileStackLevel"
MOST_PROFILES = "MaxChargingProfilesInstalled", "SmartChargingCtrlr", "Entries"
_UNITS = "ChargingScheduleAllowedChargingRateUnit", "SmartChargingCtrlr", "RateUnit"
_MEASURANDS = "MeterValuesSampledData", "SampledDataCtrlr", "TxUpdatedMeasurands"
_INTERVAL = "MeterValueSampleInterval", "SampledDataCtrlr", "TxUpdatedInterval"
"""Settings: the key of 1.6, and component and variable of 2.0.1."""
_UNSUPPORTED = (ErrorCode.NOT_IMPLEMENTED, ErrorCode.NOT_SUPPORTED)
_SCHEDULE_S = 7 * 86_400
"""A foreign profile may apply only on some days."""
_DIGITS_MAX = 9


class ProfileCalls:
    """Calls about profiles on one connection."""

    def __init__(self, actor: StationActor, connection: Connection) -> None:
        self.actor = actor
        self.is_16 = connection.version is Version.V1_6
        self._connection = connection

    def criteria(self, connector: int, purpose: str) -> Json:
        """Return what clears a connector's profiles of one purpose. An installer's maximum for the station stays."""
        if self.is_16:
            return {"connectorId": connector, "chargingProfilePurpose": purpose}
        return {"chargingProfileCriteria": {"evseId": connector, "chargingProfilePurpose": purpose}}

    def by_id(self, number: int) -> Json:
        """Return what clears one profile."""
        return {"id" if self.is_16 else "chargingProfileId": number}

    async def set(self, payload: Json) -> Outcome:
        """Send ``SetChargingProfile``."""
        response = await self._call(("SetChargingProfile", payload))
        if isinstance(response, Outcome):
            return response
        statuses = {"Accepted": Outcome.ACCEPTED, "Rejected": Outcome.REFUSED, "NotSupported": Outcome.REFUSED}
        return statuses.get(status_in(response), Outcome.UNKNOWN)

    async def clear(self, payload: Json) -> Outcome:
        """Send ``ClearChargingProfile``. Its other status, ``Unknown``, says that there was no such profile."""
        response = await self._call(("ClearChargingProfile", payload))
        if isinstance(response, Outcome):
            return response
        return Outcome.ACCEPTED if status_in(response) in ("Accepted", "Unknown") else Outcome.REFUSED

    async def units(self) -> str:
        """Return the units that the station takes: ``A``, ``W`` or both; empty if it doesn't say."""
        names = {name.strip().lower() for name in (await self._setting(*_UNITS)).split(",")}
        return "A" * bool(names & {"current", "a"}) + "W" * bool(names & {"power", "w"})

    async def schedule(self, connector: int, ampere_w: int) -> list[int]:
        """Return the limits that a connector's profiles give in the next days, in watts; none if the station doesn't say."""
        asked = {"connectorId" if self.is_16 else "evseId": connector, "duration": _SCHEDULE_S}
        response = await self._call(("GetCompositeSchedule", asked))
        match isinstance(response, dict) and (response.get("chargingSchedule") or response.get("schedule")):
            case {"chargingRateUnit": unit, "chargingSchedulePeriod": periods}:
                with suppress(TypeError, LookupError):  # a lenient station's response may be anything
                    return [round(min(each["limit"], 1e9) * (ampere_w if unit == "A" else 1)) for each in periods]
        return []

    async def number(self, key: str, component: str, variable: str) -> int | None:
        """Return the value of a setting that is a count."""
        text = (await self._setting(key, component, variable)).strip()
        return int(text) if text.isdecimal() and len(text) <= _DIGITS_MAX else None

    async def set_sampling(self) -> int | None:
        """Have the station report often enough, and its currents too: only these show an overload of one phase.

        Returns its interval in seconds.
        """
        interval_s = await self.number(*_INTERVAL)
        is_long = interval_s is not None and not 0 < interval_s <= SAMPLE_INTERVAL_S
        if is_long and await self._change(*_INTERVAL, str(SAMPLE_INTERVAL_S)):
            interval_s = SAMPLE_INTERVAL_S
        sampled = await self._setting(*_MEASURANDS)
        if sampled and "Current.Import" not in sampled:
            await self._change(*_MEASURANDS, f"{sampled},Current.Import")
        return interval_s

    async def trigger_sample(self, connector: int) -> Outcome:
        """Ask for the measurands of a connector's transaction."""
        of_16 = {"requestedMessage": "MeterValues", "connectorId": connector}
        of_201 = {"requestedMessage": "TransactionEvent", "evse": {"id": connector}}
        response = await self._call(("TriggerMessage", of_16 if self.is_16 else of_201))
        if isinstance(response, Outcome):
            return response
        return Outcome.ACCEPTED if status_in(response) == "Accepted" else Outcome.REFUSED

    async def _change(self, key: str, component: str, variable: str, value: str) -> bool:
        wanted = {"component": {"name": component}, "variable": {"name": variable}, "attributeValue": value}
        of_201: Call = "SetVariables", {"setVariableData": [wanted]}
        response = await self._call(("ChangeConfiguration", {"key": key, "value": value}) if self.is_16 else of_201)
        return isinstance(response, dict) and status_in(response) == "Accepted"

    async def _setting(self, key: str, component: str, variable: str) -> str:
        """Return the value of a setting; empty if the station doesn't say."""
        wanted = {"component": {"name": component}, "variable": {"name": variable}}
        of_201: Call = "GetVariables", {"getVariableData": [wanted]}
        match await self._call(("GetConfiguration", {"key": [key]}) if self.is_16 else of_201):
            case {"configurationKey": list(settings)}:  # some stations answer with all their keys
                for setting in settings:
                    match setting:
                        case {"key": str(name), "value": str(text)} if name.lower() == key.lower():
                            return text
            case {"getVariableResult": [{"attributeStatus": "Accepted", "attributeValue": str(text)}]}:
                return text
        return ""

    async def _call(self, call: Call) -> Json | Outcome:
        try:
            return await self._connection.call(*call, CALL_TIMEOUT_S, is_lenient=self.actor.record.lenient)
        except NotSent:
            return Outcome.NOT_SENT
        except CallFailed as error:
            return Outcome.REFUSED if error.code in _UNSUPPORTED else Outcome.UNKNOWN
        except (TimeoutError, Disconnected):
            return Outcome.UNKNOWN
