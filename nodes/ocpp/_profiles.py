"""Brings the limits of a site to its stations, as charging profiles of OCPP 1.6 and 2.0.1.

Each connector has two, with fixed ids at stack level 0, which every station supports: a ``TxDefaultProfile``, and a
``TxProfile`` for the running transaction. Neither expires, because a station without a profile offers full power.

A schedule is ``Absolute`` and begins a day ago, or earlier if the station's timestamps are days behind. A grant that falls has a
second period, which is moved if they are more than a minute behind. If the station doesn't say which unit it takes, both are
tried. Default and grant are sent again after a boot or a new connection.

The site's controller decides when: cuts at once, unless they free power for nobody; raises only by 1 A or more, and a minute
after the last change. It repeats a call that fails after 5 s, 20 s, 1, 5 and then every 15 minutes, the last two only while a
car is at the site. Other profiles are cleared again at a point that keeps disobeying.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field

from nodes.domain.allotment import Grant
from nodes.domain.point import Connector
from nodes.domain.session import Session
from nodes.ocpp._calls import CALL_TIMEOUT_S
from nodes.ocpp.connection import Connection, Disconnected, NotSent
from nodes.ocpp.messages import Call, status_in
from nodes.ocpp.registry import StationRegistry
from nodes.ocpp.schemas import CallFailed, ErrorCode, Json, Version
from nodes.ocpp.station import StationActor
from nodes.ocpp.times import time_text
from nodes.ports import Clock
from nodes.power._safety import CLOCK_ERROR_MS, Outcome
from nodes.power._slot import Slot

PROFILE_ACTIONS = ("SetChargingProfile", "ClearChargingProfile")
_BACKDATED_S = 86_400
"""A profile whose start is still to come by the station's clock doesn't limit anything. Clocks that show local time are
wrong by hours. One that is known to be further behind gets an earlier start."""
_UNITS = "ChargingScheduleAllowedChargingRateUnit", "SmartChargingCtrlr", "RateUnit"
_MEASURANDS = "MeterValuesSampledData", "SampledDataCtrlr", "TxUpdatedMeasurands"
_INTERVAL = "MeterValueSampleInterval", "SampledDataCtrlr", "TxUpdatedInterval"
"""Settings: the key of 1.6, and component and variable of 2.0.1."""
_SAMPLE_INTERVAL_S = 60
_AC = (None, Connector.IEC_62196_T1, Connector.IEC_62196_T2, Connector.GBT_AC)
"""Elsewhere amperes are, or may be, direct current."""
_UNSUPPORTED = (ErrorCode.NOT_IMPLEMENTED, ErrorCode.NOT_SUPPORTED)


@dataclass(slots=True)
class _Known:
    """What the node has learned of a station."""

    turn: asyncio.Lock = field(default_factory=asyncio.Lock)
    """Held while profiles are cleared and the default is set."""
    units: str | None = None
    """``A``, ``W`` or both; empty if it doesn't say; None: it wasn't asked."""
    guesses_watts: bool = False
    has_default: bool = False
    """Whether this process has sent it one."""
    sampling_since_ms: int | None = None
    """The ``ready_ms`` at which its sampling was last set: a restart may reset it."""


class Profiles:
    """See ``nodes.power._slot.Stations``."""

    def __init__(self, registry: StationRegistry, actors: dict[str, StationActor], clock: Clock) -> None:
        self.slot_of: Callable[[str | None], Slot | None] = lambda _point_id: None
        """Returns the slot of a point that is in a site."""
        self._registry = registry
        self._actors = actors
        self._clock = clock
        self._known: dict[str, _Known] = {}

    def place_of(self, point_id: str) -> tuple[str, int] | None:
        """See ``Stations.place_of``. A station that may not charge any more may still be charging."""
        if point_id in self._registry.connectors or point_id not in self._registry.closed:
            return self._registry.connectors.get(point_id)
        stations = self._registry.stations.values()
        places = ((station.id, each) for station in stations for each in station.connectors)
        return next(((name, each.connector) for name, each in places if each.point_id == point_id), None)

    def is_ready(self, station_id: str) -> bool:
        """See ``Stations.is_ready``."""
        actor = self._actors.get(station_id)
        return actor is not None and actor.connection is not None and actor.is_ready

    def warn(self, station_id: str, text: str | None, former: str | None) -> None:
        """See ``Stations.warn``."""
        if (actor := self._actors.get(station_id)) is not None:
            if former is not None:
                actor.warnings.withdraw(former)
            if text is not None:
                actor.warnings.warn(text)

    async def set_default(self, slot: Slot, power_w: int) -> Outcome:
        """See ``Stations.set_default``."""
        station_id, connector = _place(slot)
        known = self._known.setdefault(station_id, _Known())
        async with known.turn:
            if (link := self._link(station_id)) is None:
                return Outcome.NOT_SENT
            if known.units is None or slot.refusals:
                known.units = await link.units()
            clearings: list[Json] = []
            if slot.needs_clearing:
                # Some stations take connector 0 for all connectors, and would clear the defaults of the others too.
                slots = (self.slot_of(each.point_id) for each in link.actor.record.connectors)
                is_first = not any(each is not None and each.is_managed for each in slots)
                places = (0, connector) if is_first and not known.has_default else (connector,)
                clearings = [link.criteria(each, "TxDefaultProfile") for each in places]
                clearings.append(link.criteria(connector, "TxProfile"))
            for criteria in clearings:
                if await link.clear(criteria) in (Outcome.UNKNOWN, Outcome.NOT_SENT):
                    return Outcome.NOT_SENT
            known.has_default, slot.needs_clearing = True, False
            outcome = await link.set(self._profile(link, slot, [(0, power_w)], self._start_s(link), None))
            if outcome is Outcome.REFUSED and not known.units:
                known.guesses_watts = not known.guesses_watts
            if outcome is Outcome.ACCEPTED and known.sampling_since_ms != link.actor.ready_ms:
                known.sampling_since_ms = link.actor.ready_ms
                await link.set_sampling()
            return outcome

    async def set_grant(self, slot: Slot, session: Session, grant: Grant) -> Outcome:
        """See ``Stations.set_grant``."""
        if (link := self._link(_place(slot)[0])) is None or session.transaction_id is None:
            return Outcome.NOT_SENT
        # If a station's samples have another id than it was given, it may know either. Its first sample may take a minute,
        # so the last try before it is distrusted has that id. The connector tells charges with the same id apart.
        own_id = None if slot.refusals % 3 == 1 else link.actor.transactions.id_in_samples(session)
        start_s, periods = self._start_s(link), [(0, grant.power_w)]
        if grant.until_ms is not None:
            lag_ms = link.actor.lag_ms
            if lag_ms is None:  # it hasn't reported to this process yet
                lag_ms = slot.point.updated_ms - (session.metered_ms or session.started_ms)
            until_s = (grant.until_ms - (lag_ms if lag_ms > CLOCK_ERROR_MS else 0)) // 1000
            periods = [*periods, (until_s - start_s, grant.tail_w)] if until_s > start_s else [(0, grant.tail_w)]
        return await link.set(self._profile(link, slot, periods, start_s, own_id or session.transaction_id))

    async def clear_grant(self, slot: Slot) -> Outcome:
        """See ``Stations.clear_grant``."""
        station_id, connector = _place(slot)
        link = self._link(station_id)
        return Outcome.NOT_SENT if link is None else await link.clear(link.by_id(2 * connector + 1))

    async def ask_power(self, slot: Slot) -> bool:
        """See ``Stations.ask_power``."""
        station_id, connector = _place(slot)
        return (link := self._link(station_id)) is not None and await link.trigger_sample(connector)

    async def release(self, station_id: str, connector: int) -> Outcome:
        """See ``Stations.release``."""
        async with self._known.setdefault(station_id, _Known()).turn:
            if (link := self._link(station_id)) is None:
                return Outcome.NOT_SENT
            if self.slot_of(link.actor.record.point_of(connector)) is not None:
                return Outcome.ACCEPTED  # it has become another point of a site
            outcome = await link.clear(link.by_id(2 * connector))
            return await link.clear(link.by_id(2 * connector + 1)) if outcome is Outcome.ACCEPTED else outcome

    def _start_s(self, link: "_Link") -> int:
        lag_s = (link.actor.lag_ms or 0) // 1000
        return max(0, self._clock.now_ms() // 1000 - _BACKDATED_S - (lag_s if lag_s > _BACKDATED_S // 2 else 0))

    def _link(self, station_id: str) -> "_Link | None":
        actor = self._actors.get(station_id)
        return None if actor is None or actor.connection is None else _Link(actor, actor.connection)

    def _profile(
        self, link: "_Link", slot: Slot, periods: list[tuple[int, int]], start_s: int, transaction_id: str | None
    ) -> Json:
        """Return the payload of ``SetChargingProfile``. ``periods`` are seconds since the start, and watts."""
        station_id, connector = _place(slot)
        known = self._known.setdefault(station_id, _Known())
        takes_amperes = "A" in known.units if known.units else not known.guesses_watts
        in_amperes = takes_amperes and slot.point.spec.connector in _AC
        start = time_text(start_s * 1000).replace(".000", "")
        schedule: Json = {
            "startSchedule": start,
            "chargingRateUnit": "A" if in_amperes else "W",
            "chargingSchedulePeriod": [
                {
                    "startPeriod": from_s,
                    "limit": watts * 10 // slot.ampere_w / 10 if in_amperes else watts,
                    "numberPhases": slot.wiring.phases,
                }
                for from_s, watts in periods
            ],
        }
        number = 2 * connector + (transaction_id is not None)
        profile: Json = {
            "stackLevel": 0,
            "chargingProfilePurpose": "TxDefaultProfile" if transaction_id is None else "TxProfile",
            "chargingProfileKind": "Absolute",
            "validFrom": start,
        }
        if transaction_id is not None:
            is_number = link.is_16 and transaction_id.removeprefix("-").isdecimal()
            profile["transactionId"] = int(transaction_id) if is_number else transaction_id
        if link.is_16:
            profile |= {"chargingProfileId": number, "chargingSchedule": schedule}
            return {"connectorId": connector, "csChargingProfiles": profile}
        profile |= {"id": number, "chargingSchedule": [schedule | {"id": number}]}
        return {"evseId": connector, "chargingProfile": profile}


class _Link:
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

    async def set_sampling(self) -> None:
        """Have the station report often enough, and its currents too: only these show an overload of one phase."""
        interval = await self._setting(*_INTERVAL)
        if interval.isdecimal() and not 0 < float(interval) <= _SAMPLE_INTERVAL_S:
            await self._change(*_INTERVAL, str(_SAMPLE_INTERVAL_S))
        sampled = await self._setting(*_MEASURANDS)
        if sampled and "Current.Import" not in sampled:
            await self._change(*_MEASURANDS, f"{sampled},Current.Import")

    async def trigger_sample(self, connector: int) -> bool:
        """Ask for the measurands of a connector's transaction. Returns whether the station will send them."""
        of_16 = {"requestedMessage": "MeterValues", "connectorId": connector}
        of_201 = {"requestedMessage": "TransactionEvent", "evse": {"id": connector}}
        response = await self._call(("TriggerMessage", of_16 if self.is_16 else of_201))
        return isinstance(response, dict) and status_in(response) == "Accepted"

    async def _change(self, key: str, component: str, variable: str, value: str) -> None:
        wanted = {"component": {"name": component}, "variable": {"name": variable}, "attributeValue": value}
        of_201: Call = "SetVariables", {"setVariableData": [wanted]}
        await self._call(("ChangeConfiguration", {"key": key, "value": value}) if self.is_16 else of_201)

    async def _setting(self, key: str, component: str, variable: str) -> str:
        """Return the value of a setting; empty if the station doesn't say."""
        wanted = {"component": {"name": component}, "variable": {"name": variable}}
        of_201: Call = "GetVariables", {"getVariableData": [wanted]}
        match await self._call(("GetConfiguration", {"key": [key]}) if self.is_16 else of_201):
            case {"configurationKey": [{"key": str(name), "value": str(text)}]} if name.lower() == key.lower():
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


def _place(slot: Slot) -> tuple[str, int]:
    assert slot.wiring.station_id is not None
    return slot.wiring.station_id, slot.wiring.connector
