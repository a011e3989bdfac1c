"""Sends the power limits of a site to its stations, as charging profiles of OCPP 1.6 and 2.0.1.

Each connector has two profiles with fixed ids: a ``TxDefaultProfile``, and a ``TxProfile`` for the running transaction.
Neither expires, because a station without a profile offers full power. Both are sent again after a boot or a new
connection.

A profile is first sent in the form that the station last accepted, and then in the other forms: ``Absolute`` or
``Relative``, at stack level 0 or 1, in A or W. An ``Absolute`` schedule begins a day ago, or earlier if the station's
timestamps are days behind. A grant that falls has a second period, which is moved if the timestamps are more than a
minute behind.

Foreign profiles stay until the station has accepted the node's default. Then the connector's ``TxProfile``s are cleared.
If ``GetCompositeSchedule`` doesn't show the node's limit, the node moves to the highest stack level, and only if that
fails does it clear the foreign defaults.

The site's controller decides when profiles are sent. Cuts are sent at once, unless they free power for nobody. Raises
are sent only if they are 1 A or more, and a minute after the last change. A failed call is repeated after 5 s, 20 s, 1
minute, 5 minutes and then every 15 minutes, the last two only while a car is at the site. Foreign profiles are cleared
again at a point that keeps exceeding its limit.

If a station refuses a ``TxProfile`` in the form that it last accepted, or a default in all forms, the node clears its own
former profile before it sends a new profile.

The node clears a foreign default beforehand only at a station that says it has room for one profile
(``MaxChargingProfilesInstalled``; in 2.0.1 the ``maxLimit`` of ``Entries``). The node reads the foreign limit first,
and restores it if the node's own profile is still refused. Any other station that refuses all forms keeps its profiles,
because nothing shows that the station would accept its former limit again.
"""

import asyncio
from dataclasses import dataclass, field, replace

from nodes.domain.json_object import Json
from nodes.domain.session import Session
from nodes.domain.sites.allotment import Grant, ProfileForm
from nodes.features.site_power.safety import CLOCK_ERROR_MS, Outcome
from nodes.features.site_power.slot import Share, Slot
from nodes.features.stations.actor import StationActor
from nodes.features.stations.connections.profile_calls import ProfileCalls
from nodes.features.stations.ocpp.times import NEVER_SET_MS, time_text
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.sampling import Sampling
from nodes.util.hooks import Hook
from nodes.util.trusted_clock import TrustedClock

PROFILE_ACTIONS = ("SetChargingProfile", "ClearChargingProfile")
_BACKDATED_S = 86_400
"""How far in the past a schedule starts.

A profile limits nothing while its start is in the future by the station's clock, and clocks that show local time are
wrong by hours. A station whose clock is known to be further behind gets an earlier start.
"""
_RELINKED_MS = 10_000


@dataclass(slots=True)
class _Known:
    """The settings that this process has read from a station."""

    turn: asyncio.Lock = field(default_factory=asyncio.Lock)
    """Lock that is held while a default profile is set and other profiles are cleared."""
    units: str | None = None
    """The units that the station takes: ``A``, ``W`` or both. Empty: the station doesn't say. None: not asked yet."""
    shows_default: bool = False
    """Whether the station's schedule has shown the node's default.

    Some stations show no limit without a transaction.
    """
    sample_s: int | None = None
    sampling_since_ms: int | None = None
    """The ``ready_ms`` at which the station's sampling was last set up. A restart may reset the sampling."""


class Profiles:
    """Implements ``nodes.features.site_power.slot.Stations`` with OCPP charging profiles."""

    def __init__(
        self, registry: StationRegistry, actors: dict[str, StationActor], sampling: Sampling, clock: TrustedClock
    ) -> None:
        self.slot_of: Hook[[str | None], Slot | None] = Hook(lambda _point_id: None)
        """Returns the slot of a point that is in a site."""
        self._registry = registry
        self._actors = actors
        self._sampling = sampling
        self._clock = clock
        self._known: dict[str, _Known] = {}

    def place_of(self, point_id: str) -> tuple[str, int] | None:
        """Return the station and connector of a point, or None for a point without a station.

        A station that may not charge any more is returned too, because it may still be charging.
        """
        if point_id in self._registry.connectors or point_id not in self._registry.closed:
            return self._registry.connectors.get(point_id)
        stations = self._registry.stations.values()
        places = ((station.id, connector) for station in stations for connector in station.connectors)
        return next(((name, connector.connector) for name, connector in places if connector.point_id == point_id), None)

    def is_ready(self, station_id: str) -> bool:
        """Whether a station is connected and takes calls."""
        actor = self._actors.get(station_id)
        return actor is not None and actor.connection is not None and actor.is_ready

    def warn(self, station_id: str, text: str | None, former: str | None) -> None:
        """Withdraw the warning ``former`` about a station, and add the warning ``text``. Either may be None."""
        if (actor := self._actors.get(station_id)) is not None:
            if former is not None:
                actor.warnings.withdraw(former)
            if text is not None:
                actor.warnings.warn(text)

    def authorized_ms(self, slot: Slot) -> int:
        """Return when the station was last told that a card may charge, if no transaction has followed; else 0."""
        actor = self._actors.get(_place(slot)[0])
        return 0 if actor is None else actor.authorized_ms

    def forget(self, slot: Slot) -> None:
        """Forget the station's units and sampling settings, so that the next default sets them up again."""
        known = self._known_of(slot)
        known.units = known.sampling_since_ms = None
        self._sampling.forget(_place(slot)[0])

    async def set_default(self, slot: Slot, power_w: int) -> Outcome:
        """Set the power that a connector offers without a grant, and set up the station's sampling if necessary.

        Unless the allotment ``is_cleared``, also make sure that no foreign profile overrides this default.
        """
        known = self._known_of(slot)
        async with known.turn:
            if (link := self._link(_place(slot)[0])) is None:
                return Outcome.NOT_SENT
            if known.units is None or slot.refusals:
                known.units = await link.units()
            is_relinked = self._clock.now_ms() - slot.linked_ms < _RELINKED_MS and slot.is_managed
            if is_relinked and known.shows_default and slot.session is None and slot.traits.keeps_profiles is not False:
                slot.learn(keeps_profiles=await self._is_in_force(link, slot, slot.allowed_w(slot.linked_ms)))
            outcome = await self._set_as_default(link, slot, Share.of(power_w))
            if outcome is Outcome.ACCEPTED and not slot.allotment.is_cleared:
                outcome = await self._override_others(link, slot, power_w)
                slot.change(is_cleared=outcome is Outcome.ACCEPTED)
            if outcome is Outcome.ACCEPTED:
                if known.sampling_since_ms != link.actor.ready_ms:
                    known.sampling_since_ms = link.actor.ready_ms
                    known.sample_s = await self._sampling.set_up_for_site(link)
                slot.learn(sample_s=known.sample_s)
            return outcome

    async def set_grant(self, slot: Slot, session: Session, grant: Grant) -> Outcome:
        """Set a session's limit as a transaction profile, or as the default if the station takes no such profile."""
        station_id, connector = _place(slot)
        if (link := self._link(station_id)) is None or session.transaction_id is None:
            return Outcome.NOT_SENT
        share = Share(grant.power_w, grant.until_ms, grant.tail_w)
        if not slot.traits.takes_tx_profile:
            return await self._set_as_default(link, slot, share)
        # If a station's samples have another id than it was given, it may know either. Its first sample may take a minute,
        # so the last try has that id. The connector tells charges with the same id apart.
        # A call without a response counts as a try, because its refusal may only have been late.
        tries = slot.refusals + slot.unanswered
        own_id = None if tries % 3 == 1 else link.actor.transactions.id_in_samples(session)
        name = own_id or session.transaction_id
        has_former = len(slot.allotment.grants) > 1
        if not has_former:
            return await self._set(link, slot, share, name)
        # Only the known form is tried before clearing. One late response ends a search through all forms, so a slow
        # station that replaces no profile would never get its cut.
        form = self._forms(slot)[0]
        if slot.traits.replaces_profiles:
            outcome = await self._set(link, slot, share, name, [form])
            if outcome is not Outcome.REFUSED:
                return outcome
        # In between the default holds, which is counted too.
        if await link.clear(link.by_id(_tx_profile_id(connector))) in (Outcome.UNKNOWN, Outcome.NOT_SENT):
            return Outcome.NOT_SENT
        outcome = await self._set(link, slot, share, name)
        if outcome is Outcome.ACCEPTED and slot.traits.form == form:
            slot.learn(replaces_profiles=False)
        return outcome

    async def clear_grant(self, slot: Slot) -> Outcome:
        """Remove a session's power limit (its *grant*) from the station, so that the connector's default limit holds again.

        Most stations have the grant as a ``TxProfile``, which is cleared. A station that takes no ``TxProfile`` has got
        the grant in place of its default profile, so the default is sent again.
        """
        station_id, connector = _place(slot)
        if (link := self._link(station_id)) is None:
            return Outcome.NOT_SENT
        if slot.traits.takes_tx_profile:
            return await link.clear(link.by_id(_tx_profile_id(connector)))
        return await self._set_as_default(link, slot, Share.of(slot.next_default_w))

    async def ask_power(self, slot: Slot) -> bool:
        """Ask the station to report a connector's power now, and return whether the station accepted."""
        station_id, connector = _place(slot)
        outcome = Outcome.NOT_SENT if (link := self._link(station_id)) is None else await link.trigger_sample(connector)
        if outcome in (Outcome.ACCEPTED, Outcome.REFUSED) and slot.session is not None:
            slot.learn(answers_trigger=outcome is Outcome.ACCEPTED)
        return outcome is Outcome.ACCEPTED

    async def release(self, station_id: str, connector: int) -> Outcome:
        """Clear the default and the transaction profile of a connector, unless the connector is in a site again."""
        async with self._known.setdefault(station_id, _Known()).turn:
            if (link := self._link(station_id)) is None:
                return Outcome.NOT_SENT
            if self.slot_of(link.actor.record.point_of(connector)) is not None:
                return Outcome.ACCEPTED  # it has become another point of a site
            outcome = await link.clear(link.by_id(_default_profile_id(connector)))
            if outcome is not Outcome.ACCEPTED:
                return outcome
            return await link.clear(link.by_id(_tx_profile_id(connector)))

    async def _set_as_default(self, link: ProfileCalls, slot: Slot, share: Share) -> Outcome:
        """Set a connector's default profile. If the station refuses every form, clear the old default and try again.

        After clearing, a station that refuses all profiles would have lost its limit for good. So the old default is
        cleared only if the station has accepted a profile of the node before, or says that it has room for only one
        profile. The old limit is read first, so that it can be put back.
        """
        if (outcome := await self._set(link, slot, share, None)) is not Outcome.REFUSED:
            return outcome
        connector = _place(slot)[1]
        has_own = slot.allotment.default_w is not None
        held_w = await link.schedule(connector, slot.ampere_w)
        is_same = slot.traits.takes_tx_profile and share.power_w == slot.allotment.default_w
        if is_same and held_w and max(held_w) <= slot.allowed_w(self._clock.now_ms()) + slot.ampere_w:
            return Outcome.ACCEPTED  # it refuses what it has
        if not has_own and not (held_w and await link.most_profiles() == 1):
            return Outcome.REFUSED
        if has_own:
            await link.clear(link.by_id(_default_profile_id(connector)))
        else:
            await self._clear_defaults(link, slot)
        if (outcome := await self._set(link, slot, share, None)) is not Outcome.ACCEPTED and held_w:
            await self._set(link, slot, Share.of(min(held_w)), None)
        return outcome

    async def _override_others(self, link: ProfileCalls, slot: Slot, power_w: int) -> Outcome:
        """Make the accepted default override foreign profiles, by the top stack level or by clearing all defaults."""
        connector = _place(slot)[1]
        form = slot.traits.form
        share = Share.of(power_w)
        if await link.clear(link.criteria(connector, "TxProfile")) in (Outcome.UNKNOWN, Outcome.NOT_SENT):
            return Outcome.UNKNOWN
        if not slot.allotment.disobeys:  # else neither its schedule nor its stack levels can be believed
            if await self._is_in_force(link, slot, power_w):
                return Outcome.ACCEPTED
            if form is not None and (top := await link.top_level()):
                outcome = await self._set(link, slot, share, None, [replace(form, stack_level=top)])
                if outcome is Outcome.ACCEPTED and await self._is_in_force(link, slot, power_w) is not False:
                    return outcome
        await self._clear_defaults(link, slot)
        return await self._set_as_default(link, slot, share)

    async def _clear_defaults(self, link: ProfileCalls, slot: Slot) -> None:
        """Clear a connector's default profiles.

        The defaults for all connectors are cleared too if the station has only one connector. Otherwise the other
        connectors may depend on them.
        """
        for connector in (
            (0, slot.wiring.connector) if len(link.actor.record.connectors) == 1 else (slot.wiring.connector,)
        ):
            await link.clear(link.criteria(connector, "TxDefaultProfile"))

    async def _is_in_force(self, link: ProfileCalls, slot: Slot, limit_w: float) -> bool | None:
        """Whether the station's schedule stays within ``limit_w``; None if the station doesn't say."""
        if not (held_w := await link.schedule(slot.wiring.connector, slot.ampere_w)):
            return None
        is_in_force = max(held_w) < limit_w + slot.ampere_w
        self._known_of(slot).shows_default |= is_in_force
        return is_in_force

    async def _set(
        self,
        link: ProfileCalls,
        slot: Slot,
        share: Share,
        transaction_id: str | None,
        forms: list[ProfileForm] | None = None,
    ) -> Outcome:
        """Send a profile in one form after another, until the station doesn't refuse a form."""
        for form in forms or self._forms(slot):
            outcome = await link.set(self._profile(link, slot, form, share, transaction_id))
            if outcome is Outcome.ACCEPTED:
                slot.learn(form=form)
            if outcome is not Outcome.REFUSED:
                return outcome
        return Outcome.REFUSED

    def _forms(self, slot: Slot) -> list[ProfileForm]:
        """Return the forms of profile, the likeliest first."""
        units = ("WA" if self._known_of(slot).units == "W" else "AW") if slot.is_ac else "W"
        forms = [
            ProfileForm(unit=unit, is_relative=is_relative, stack_level=level)
            for unit in units
            for level in (0, 1)
            for is_relative in (False, True)
        ]
        return forms if (known := slot.traits.form) is None else list(dict.fromkeys([known, *forms]))

    def _known_of(self, slot: Slot) -> _Known:
        return self._known.setdefault(_place(slot)[0], _Known())

    def _link(self, station_id: str) -> ProfileCalls | None:
        actor = self._actors.get(station_id)
        return None if actor is None or actor.connection is None else ProfileCalls(actor, actor.connection)

    def _periods(
        self, link: ProfileCalls, slot: Slot, form: ProfileForm, share: Share
    ) -> tuple[int, list[tuple[int, int]]]:
        """Return a schedule's start, and its periods as pairs of seconds since the start and watts."""
        lag_ms = link.actor.lag_ms
        session = slot.session
        doubted_ms = self._clock.ahead_ms  # the station may still have the time from before a leap
        shift_ms = max(0, link.actor.record.clock_shift_ms or 0)
        lag_s = max(lag_ms or 0, doubted_ms) // 1000
        start_s = max(0, self._clock.now_ms() // 1000 - _BACKDATED_S - (lag_s if lag_s > _BACKDATED_S // 2 else 0))
        if share.until_ms is None or session is None:
            return start_s, [(0, share.tail_w)]
        if lag_ms is None:  # it hasn't reported to this process yet
            lag_ms = slot.point.updated_ms - (session.metered_ms or session.started_ms) + shift_ms
        lag_ms = max(lag_ms, doubted_ms)
        until_s = (share.until_ms - (lag_ms if lag_ms > CLOCK_ERROR_MS else 0)) // 1000
        started_ms = session.started_ms
        if 0 < shift_ms <= NEVER_SET_MS and (held := slot.point.reservations.get(session.reservation_id)):
            started_ms = max(started_ms, held.start_ms) - shift_ms  # the session may be from before the shift
        lent_s = until_s - (started_ms // 1000 + 1 if form.is_relative else start_s)
        is_repeated = form.is_relative and not slot.traits.takes_tx_profile  # for each transaction
        return start_s, [(0, share.power_w), (lent_s, share.tail_w)] if lent_s > 0 and not is_repeated else [
            (0, share.tail_w)
        ]

    def _profile(
        self, link: ProfileCalls, slot: Slot, form: ProfileForm, share: Share, transaction_id: str | None
    ) -> Json:
        """Return the payload of ``SetChargingProfile``."""
        connector = _place(slot)[1]
        start_s, periods = self._periods(link, slot, form, share)
        phases = {} if slot.is_dc else {"numberPhases": slot.wiring.phases}  # DC may refuse it (2.0.1, K01.FR.44)
        schedule: Json = {
            "chargingRateUnit": form.unit,
            "chargingSchedulePeriod": [
                {
                    "startPeriod": from_s,
                    "limit": watts * 10 // slot.ampere_w / 10 if form.unit == "A" else watts,
                }
                | phases
                for from_s, watts in periods
            ],
        }
        number = _default_profile_id(connector) if transaction_id is None else _tx_profile_id(connector)
        profile: Json = {
            "stackLevel": form.stack_level,
            "chargingProfilePurpose": "TxDefaultProfile" if transaction_id is None else "TxProfile",
            "chargingProfileKind": "Relative" if form.is_relative else "Absolute",
        }
        if not form.is_relative:
            profile["validFrom"] = schedule["startSchedule"] = time_text(start_s * 1000).replace(".000", "")
        if transaction_id is not None:
            is_number = link.is_16 and transaction_id.removeprefix("-").isdecimal()
            profile["transactionId"] = int(transaction_id) if is_number else transaction_id
        if link.is_16:
            profile |= {"chargingProfileId": number, "chargingSchedule": schedule}
            return {"connectorId": connector, "csChargingProfiles": profile}
        profile |= {"id": number, "chargingSchedule": [schedule | {"id": number}]}
        return {"evseId": connector, "chargingProfile": profile}


def _default_profile_id(connector: int) -> int:
    """Return the id of a connector's ``TxDefaultProfile``. Each connector has two ids, which are unique in the station."""
    return 2 * connector


def _tx_profile_id(connector: int) -> int:
    """Return the id of the ``TxProfile`` for a connector's running transaction."""
    return 2 * connector + 1


def _place(slot: Slot) -> tuple[str, int]:
    assert slot.wiring.station_id is not None
    return slot.wiring.station_id, slot.wiring.connector
