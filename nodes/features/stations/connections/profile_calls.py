"""The calls about charging profiles and readings on one connection, in OCPP 1.6 and 2.0.1."""

import asyncio
from contextlib import suppress

from nodes.config import CALL_TIMEOUT_S
from nodes.domain.json_object import Json
from nodes.features.site_power.safety import Outcome
from nodes.features.stations.connections.setting_calls import UNSUPPORTED, Setting, SettingCalls, count_in
from nodes.features.stations.ocpp.connection import Disconnected, NotSent
from nodes.features.stations.ocpp.messages import Call, status_in
from nodes.features.stations.ocpp.schemas import CallFailed

_TOP_LEVEL = Setting("ChargeProfileMaxStackLevel", "SmartChargingCtrlr", "ProfileStackLevel")
_MOST_PROFILES = Setting("MaxChargingProfilesInstalled", "SmartChargingCtrlr", "Entries")
_UNITS = Setting("ChargingScheduleAllowedChargingRateUnit", "SmartChargingCtrlr", "RateUnit")
_SCHEDULE_S = 7 * 86_400
"""Duration of the requested composite schedule: a week, because a foreign profile may apply only on some days."""
_REPORT_ID = 999_999
"""Request id for ``GetReport``, below the ids of ``StationCalls.new_number``.

One id suffices, because a station is asked for one such report at a time.
"""


class ProfileCalls(SettingCalls):
    """Calls about profiles on one connection."""

    def criteria(self, connector: int, purpose: str) -> Json:
        """Return the payload that clears a connector's profiles of one purpose.

        An installer's maximum for the station stays.
        """
        if self.is_16:
            return {"connectorId": connector, "chargingProfilePurpose": purpose}
        return {"chargingProfileCriteria": {"evseId": connector, "chargingProfilePurpose": purpose}}

    def by_id(self, number: int) -> Json:
        """Return the payload that clears the profile with this id."""
        return {"id" if self.is_16 else "chargingProfileId": number}

    async def set(self, payload: Json) -> Outcome:
        """Send ``SetChargingProfile``."""
        response = await self._call(("SetChargingProfile", payload))
        if isinstance(response, Outcome):
            return response
        statuses = {"Accepted": Outcome.ACCEPTED, "Rejected": Outcome.REFUSED, "NotSupported": Outcome.REFUSED}
        return statuses.get(status_in(response), Outcome.UNKNOWN)

    async def clear(self, payload: Json) -> Outcome:
        """Send ``ClearChargingProfile``.

        The status ``Unknown`` means that there was no such profile, and counts as accepted.
        """
        response = await self._call(("ClearChargingProfile", payload))
        if isinstance(response, Outcome):
            return response
        return Outcome.ACCEPTED if status_in(response) in ("Accepted", "Unknown") else Outcome.REFUSED

    async def units(self) -> str:
        """Return the units that the station takes: ``A``, ``W`` or both; empty if it doesn't say."""
        names = {name.strip().lower() for name in (await self.value(_UNITS)).split(",")}
        return "A" * bool(names & {"current", "a"}) + "W" * bool(names & {"power", "w"})

    async def schedule(self, connector: int, ampere_w: int) -> list[int]:
        """Return the limits of a connector's composite schedule for the next days, in watts.

        The list is empty if the station doesn't say.
        """
        asked = {"connectorId" if self.is_16 else "evseId": connector, "duration": _SCHEDULE_S}
        response = await self._call(("GetCompositeSchedule", asked))
        match isinstance(response, dict) and (response.get("chargingSchedule") or response.get("schedule")):
            case {"chargingRateUnit": unit, "chargingSchedulePeriod": periods}:
                with suppress(TypeError, LookupError):  # a lenient station's response may be anything
                    return [round(min(period["limit"], 1e9) * (ampere_w if unit == "A" else 1)) for period in periods]
        return []

    async def top_level(self) -> int | None:
        """Return the highest stack level; None: the station doesn't say."""
        return count_in(await self.value(_TOP_LEVEL))

    async def most_profiles(self) -> int | None:
        """Return how many profiles the station can hold; None if the station doesn't say.

        In 2.0.1 the variable's value is the present count. The maximum is its ``maxLimit``, which only a report has.
        """
        if self.is_16:
            return count_in(await self.value(_MOST_PROFILES))
        variable = {"name": _MOST_PROFILES.variable, "instance": "ChargingProfiles"}
        asked = {"requestId": _REPORT_ID, "componentVariable": [_MOST_PROFILES.address | {"variable": variable}]}
        parts: asyncio.Queue[Json] = asyncio.Queue()
        self.actor.report_readers[_REPORT_ID] = parts.put_nowait
        try:
            if status_in(await self.send("GetReport", asked)) == "Accepted":
                async with asyncio.timeout(CALL_TIMEOUT_S):
                    report = await parts.get()
                match report:
                    case {"reportData": [{"variableCharacteristics": {"maxLimit": int() | float() as most}}]}:
                        return int(most)
        except CallFailed, TimeoutError, Disconnected:
            pass
        finally:
            self.actor.report_readers.pop(_REPORT_ID, None)
        return None

    async def trigger_sample(self, connector: int) -> Outcome:
        """Ask for the measurands of a connector's transaction."""
        of_16 = {"requestedMessage": "MeterValues", "connectorId": connector}
        of_201 = {"requestedMessage": "TransactionEvent", "evse": {"id": connector}}
        response = await self._call(("TriggerMessage", of_16 if self.is_16 else of_201))
        if isinstance(response, Outcome):
            return response
        return Outcome.ACCEPTED if status_in(response) == "Accepted" else Outcome.REFUSED

    async def _call(self, call: Call) -> Json | Outcome:
        try:
            return await self.send(*call)
        except NotSent:
            return Outcome.NOT_SENT
        except CallFailed as error:
            return Outcome.REFUSED if error.code in UNSUPPORTED else Outcome.UNKNOWN
        except TimeoutError, Disconnected:
            return Outcome.UNKNOWN
