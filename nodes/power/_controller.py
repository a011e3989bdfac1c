"""Shares the power of one site: decides, and brings the decision to the points by the safety rule (``_safety``)."""

import asyncio
import logging
from collections import deque
from collections.abc import Callable, Coroutine
from dataclasses import replace
from functools import partial
from math import ceil, inf
from typing import Any

from nodes.domain.allotment import Allotment, Grant
from nodes.domain.commands import ReportChargeState
from nodes.domain.session import Session
from nodes.domain.site import MeterValue
from nodes.errors import RequestError, StoreError
from nodes.ports import Clock, Timer
from nodes.power import _safety
from nodes.power._decision import Decider
from nodes.power._limits import SiteLimits
from nodes.power._planning import LEAD_MS, Plan
from nodes.power._safety import Count, Outcome
from nodes.power._slot import Share, Slot, Stations
from nodes.power._state import problem_of
from nodes.power._supply import supply_change
from nodes.power._usage import Reading, Usage, Verdict
from nodes.power.scheduling import Visit
from nodes.requests.request import Ask, Request
from nodes.store.journal import Journal

_RETRY_MS = (5_000, 20_000, 60_000, 300_000, 900_000)
"""Pauses after calls that were not accepted. The last one is repeated."""
_REFUSALS_MAX = 3
"""A station may refuse a grant for a good reason: it hasn't begun the transaction yet, or has ended it."""
_CLEARS_AT = 4
"""If a station exceeds its limit that often although it has got its profiles again, a foreign one may override them."""
_ASK_MS = 60_000
"""An HTTP client asks for its limit within that time of the session's start, and then at least that often."""
_ACKNOWLEDGE_MS = _ASK_MS + _safety.REACTION_MS
_RENEW_MS = _safety.CLOCK_ERROR_MS + LEAD_MS
"""Lent power is renewed that long before its end."""
_VOLTAGE_MARGIN = 1.1
_STOPPED_MS = 900_000
"""For how long a car that has stopped is taken to have its energy, unless a reading says more."""
_SAMPLE_S = 6
"""How often a station is asked for its power after a cut."""
_BACKLOG_MS = 10_000
"""Readings that come that soon after a connection, and those that follow them at once, may be old. Their times don't show
that if the station's clock is ahead."""
_BURST_GAP_MS, _BURST_MAX_MS = 2_000, 60_000
_PAST_S = 8 * 86_400

_log = logging.getLogger(__name__)


class SiteController:
    """The controller of one site. Whatever happens only changes a slot and calls ``wake``; ``_run`` does the rest.

    It has a timer only while a car is there, or a call has to be repeated.
    """

    def __init__(
        self, limits: SiteLimits, decider: Decider, journal: Journal, clock: Clock, stations: Stations, ask: Ask
    ) -> None:
        self.limits = limits
        self.decider = decider
        self.meter: MeterValue | None = None
        self.slots: dict[str, Slot] = {}
        self.problem: str | None = None
        """Why the scheduler's last result was not used."""
        self._journal = journal
        self._clock = clock
        self._stations = stations
        self._ask = ask
        self._past: deque[Visit] = deque()
        self._tasks: dict[asyncio.Task[None], Slot | None] = {}
        self._running: asyncio.Task[None] | None = None
        self._timer: Timer | None = None
        self._must_decide = False
        self._is_stopped = False

    def stop(self) -> None:
        """Send and write nothing more."""
        self._is_stopped = True
        if self._timer is not None:
            self._timer.cancel()
        for task in self._tasks:
            task.cancel()

    def add(self, slot: Slot) -> None:
        """Take a point in. What it may be drawing is in its allotment."""
        self.slots[slot.id] = slot
        slot.needs_clearing = not slot.allotment.is_cleared
        self.on_link(slot)
        if not slot.has_station:
            self._forget_later(slot)

    def remove(self, slot: Slot) -> None:
        """Let a point go."""
        del self.slots[slot.id]
        for task, owner in self._tasks.items():
            if owner is slot:
                task.cancel()
        if slot.wiring.station_id is not None and slot.problem is not None:
            self._stations.warn(slot.wiring.station_id, None, slot.problem)

    def wake(self, *, decides: bool = True) -> None:
        """Send what can be sent; ``decides``: after a new decision."""
        self._must_decide |= decides
        if self._running is None and not self._is_stopped:
            self._running = self._spawn(self._run, None)

    def counts(self) -> dict[str, Count]:
        """Return what each point counts with."""
        return {name: self._counted(slot) for name, slot in self.slots.items()}

    def on_link(self, slot: Slot) -> None:
        """A point's station has become ready, or is gone. It may have lost its profiles."""
        slot.is_online = slot.wiring.station_id is None or self._stations.is_ready(slot.wiring.station_id)
        slot.needs_default = slot.needs_grant = True
        slot.failures, slot.due_ms = 0, None
        slot.usage.interrupt()
        slot.linked_ms = self._clock.now_ms()
        slot.backlog_until_ms = slot.linked_ms + _BACKLOG_MS * slot.has_station
        self.wake()

    def on_reading(self, slot: Slot, reading: Reading) -> None:
        """The point's meter has been read."""
        now_ms, allotment = self._clock.now_ms(), slot.allotment
        slot.read_ms = now_ms
        slot.sampled_w = slot.sampled_w if reading.power_w is None else reading.power_w
        if slot.linked_ms <= now_ms < min(slot.backlog_until_ms, slot.linked_ms + _BURST_MAX_MS):
            slot.backlog_until_ms = max(slot.backlog_until_ms, now_ms + _BURST_GAP_MS)
            return
        allowed_w = _safety.count(replace(allotment, disobeys=False), slot.max_w, ()).at(now_ms)
        offered_w = slot.share(now_ms).power_w
        is_certain = len(allotment.grants) <= 1 and not (slot.is_busy or slot.failures or allotment.default_w is None)
        before = slot.usage.most_w(now_ms / 1000, slot.min_w), slot.usage.is_not_resuming
        verdict = slot.usage.read(now_ms / 1000, reading, allowed_w, offered_w if is_certain else None)
        if verdict is Verdict.EXCEEDS and allowed_w < slot.max_w:
            slot.excesses += 1
            slot.needs_clearing |= slot.excesses == _CLEARS_AT
            if not allotment.disobeys or slot.excesses == _CLEARS_AT:
                self._distrust(slot)
        elif verdict is Verdict.FOLLOWS and allotment.disobeys and offered_w < 0.8 * slot.max_w:
            self._change(slot, replace(allotment, disobeys=False))
            slot.due_ms, slot.excesses = None, 0
            self.wake()
        elif before != (slot.usage.most_w(now_ms / 1000, slot.min_w), slot.usage.is_not_resuming):
            self.wake()

    def on_car_stopped(self, slot: Slot) -> None:
        """The car takes nothing any more. If it can have got its stated energy since the last reading, others needn't wait for
        the next one.
        """
        now_ms, session, needed_wh = self._clock.now_ms(), slot.session, slot.needed_wh
        has_begun = now_ms - slot.since_ms > _safety.REACTION_MS  # stations report the same of a car that is waking up
        possible_wh = self._counted(slot).at(now_ms) * (now_ms - max(slot.read_ms, slot.since_ms)) / 3_600_000
        if session is not None and needed_wh is not None and has_begun and needed_wh <= possible_wh * _VOLTAGE_MARGIN:
            slot.stopped = now_ms, session.energy_wh
            self.wake()

    async def on_asked(self, slot: Slot, applied: int | None) -> None:
        """The session's HTTP client asks for its limit, and follows that grant. Returns when what it may be told is durable."""
        self._refresh(slot, self._clock.now_ms())
        if not slot.has_asked:
            slot.has_asked, slot.failures, slot.due_ms = True, 0, None
            self.wake()
        grant = slot.grant
        if grant is not None and any(each.number == applied for each in slot.allotment.grants):
            assert applied is not None
            was_fixed, before = not self._is_adjustable(slot), slot.allotment
            default_w = slot.reserved_w if before.default_w is None else min(slot.reserved_w, before.default_w)
            self._change(slot, replace(_safety.followed(before, applied), default_w=default_w))
            if applied == grant.number:
                slot.failures, slot.due_ms = 0, None
            if slot.allotment != before or was_fixed == self._is_adjustable(slot):
                self.wake(decides=was_fixed)
        if self._running is not None:
            await asyncio.wait([self._running])

    async def _run(self) -> None:
        try:
            while True:
                now_ms = self._clock.now_ms()
                for slot in self.slots.values():
                    self._refresh(slot, now_ms)
                if not self._must_decide:
                    break
                self._must_decide = False
                await self._decide(now_ms)
            counts = self.counts()
            for slot in self.slots.values():
                self._send(slot, counts, now_ms)
                counts[slot.id] = self._counted(slot)
                self._report(slot)
                if (change := supply_change(slot, now_ms)) is not None:
                    self._spawn(partial(self._tell_supply, slot, change), slot)
            self._set_timer(now_ms)
        finally:
            self._running = None

    def _refresh(self, slot: Slot, now_ms: int) -> None:
        """Note an arrival, a departure, and a client that is late."""
        point, session = slot.point, slot.point.session
        if session is not None and session.station_id != slot.wiring.station_id:
            session = None  # started by app, and the station hasn't begun
        if (session and session.id) != (slot.session and slot.session.id):
            self._on_session(slot, session, now_ms)
        slot.session = session
        if slot.stopped is not None:
            stopped_ms, energy_wh = slot.stopped
            if session is None or session.energy_wh != energy_wh or now_ms - stopped_ms >= _STOPPED_MS:
                slot.stopped = None
        if not slot.has_station:
            if session is not None and slot.due_ms is not None and slot.due_ms <= now_ms:
                slot.failures, slot.due_ms, self._must_decide = 1, None, True
                if not slot.has_asked:
                    self._change(slot, replace(slot.allotment, default_w=None))
        elif slot.allotment.grants:
            running = {*point.open_sessions, *([point.session.id] if point.session else [])}
            self._must_decide |= self._change(slot, _safety.after_end(slot.allotment, lambda name: name not in running))

    def _on_session(self, slot: Slot, session: Session | None, now_ms: int) -> None:
        if (gone := slot.session) is not None:
            self._past.append(Visit(gone.started_ms / 1000, now_ms / 1000, gone.energy_wh))
            while self._past[0].departure_s < now_ms / 1000 - _PAST_S:
                self._past.popleft()
        slot.session, slot.wanted, slot.usage = session, None, Usage(slot.ampere_w, slot.wiring.phases, slot.max_w)
        slot.since_ms, slot.changed_ms, slot.failures, slot.refusals, slot.due_ms = now_ms, 0, 0, 0, None
        slot.stopped = slot.supply_w = None
        slot.needs_grant, slot.excesses, self._must_decide = True, 0, True
        if slot.has_station:
            return
        slot.has_asked = slot.grant is not None
        if gone is not None:  # the next client is another one
            self._change(slot, replace(slot.allotment, disobeys=False, default_w=slot.allotment.default_w or 0))
            if gone.has_closing_reading:
                self._change(slot, _safety.after_end(slot.allotment, lambda name: name == gone.id))
            self._forget_later(slot)
        if session is not None and (not slot.has_asked or len(slot.allotment.grants) > 1):
            slot.due_ms = now_ms + (_ACKNOWLEDGE_MS if slot.has_asked else _ASK_MS)

    def _forget_later(self, slot: Slot) -> None:
        """Free the power of HTTP sessions that have ended, when their clients have had the time to learn that."""
        active = slot.point.session
        ended = {grant.session_id for grant in slot.allotment.grants if active is None or grant.session_id != active.id}

        async def forget() -> None:
            await self._clock.sleep_s(_ACKNOWLEDGE_MS / 1000)
            self._change(slot, _safety.after_end(slot.allotment, ended.__contains__))
            self.wake()

        if ended:
            self._spawn(forget, slot)

    def _is_adjustable(self, slot: Slot) -> bool:
        """Whether a session can be expected to follow a new limit now."""
        is_reachable = slot.is_online and not slot.failures and (slot.has_station or slot.has_asked)
        return slot.session is not None and slot.is_managed and is_reachable

    async def _decide(self, now_ms: int) -> None:
        adjustable, fixed = [], []
        for slot in self.slots.values():
            if self._is_adjustable(slot):
                adjustable.append(slot)
                continue
            if slot.session is None or not slot.is_online:
                slot.wanted = None
            elif not slot.is_managed:
                slot.wanted = self._trial_share(slot, now_ms)
            counted = self._counted(slot)
            # What a failed call was to grant stays free for its repetition.
            pending = slot.wanted if slot.wanted is not None and slot.has_station else Share.of(0)
            lent = () if pending.until_ms is None else ((pending.until_ms + _safety.margin_ms(), pending.power_w),)
            fixed.append(
                Count(slot.loads, max(counted.lasting_w, slot.reserved_w, pending.tail_w), counted.lent + lent)
            )
        if not adjustable:
            return
        limits, sessions = self.limits, [(slot, slot.session) for slot in adjustable]
        free_points = sum(slot.session is None for slot in self.slots.values())
        plan = Plan(limits, self.meter, now_ms, adjustable, fixed)
        decision = await self.decider.decide(plan.situation(list(self._past), free_points))
        if decision.problem not in (None, self.problem):
            _log.warning("site %s: %s", self.limits.site.id, decision.problem)
        self.problem = decision.problem
        if self.limits is not limits or any(slot.session is not session for slot, session in sessions):
            return  # changed while the scheduler ran: the next decision follows at once
        shares = plan.shares(decision.power_w)
        for slot in adjustable:
            before_w, slot.wanted = (slot.wanted or slot.share(now_ms)).power_w, shares[slot.id]
            if bool(before_w) != bool(slot.wanted.power_w):
                slot.since_ms = now_ms

    def _trial_share(self, slot: Slot, now_ms: int) -> Share:
        """Return a limit by which a point can show that it obeys; its reserved share if the others leave no room for that.

        It counts with its maximum anyway, but that may be more than the limits hold.
        """
        trial_w = min(slot.max_w, max(slot.min_w, slot.max_w // 4))
        others = []
        for other in self.slots.values():
            if other is slot:
                continue
            if other.allotment.disobeys and not other.usage.is_exceeding:  # else two of them would wait for each other
                granted = _safety.count(replace(other.allotment, disobeys=False), other.max_w, other.loads)
                wanted_w = 0 if other.wanted is None else other.wanted.power_w
                others.append(granted._replace(lasting_w=max(granted.lasting_w, wanted_w)))
            else:
                others.append(self._counted(other))
        lowest = partial(self.limits.lowest, meter=self.meter)
        fits = _safety.fits(Count(slot.loads, 0), Count(slot.loads, trial_w), others, lowest, now_ms)
        return Share.of(trial_w if fits else min(trial_w, slot.reserved_w))

    def _counted(self, slot: Slot) -> Count:
        return _safety.count(slot.allotment, slot.max_w, slot.loads)

    def _fits(self, slot: Slot, allotment: Allotment, counts: dict[str, Count], now_ms: int) -> bool:
        others = [each for name, each in counts.items() if name != slot.id]
        after = _safety.count(allotment, slot.max_w, slot.loads)
        return _safety.fits(counts[slot.id], after, others, partial(self.limits.lowest, meter=self.meter), now_ms)

    def _send(self, slot: Slot, counts: dict[str, Count], now_ms: int) -> None:
        """Begin the next call to a point, if one is due and fits."""
        if not slot.is_online or slot.is_busy or (slot.failures and (slot.due_ms is None or now_ms < slot.due_ms)):
            return
        default_w = slot.allotment.default_w
        if default_w is not None and default_w < slot.reserved_w:
            raised = replace(slot.allotment, default_w=slot.reserved_w)
            if self._fits(slot, raised, counts, now_ms):
                slot.needs_default = self._change(slot, raised)
                counts[slot.id], default_w = self._counted(slot), slot.reserved_w
        lowered_w = slot.reserved_w if default_w is None else min(default_w, slot.reserved_w)
        if slot.has_station and (slot.needs_default or default_w != lowered_w):
            self._call(slot, partial(self._send_default, slot, lowered_w))
        elif slot.session is not None and (slot.has_station or slot.has_asked):
            self._grant(slot, slot.session, counts, now_ms)
            if slot.has_station and slot.failures and not slot.is_busy:  # what was refused doesn't fit any more
                slot.failures, slot.due_ms = 0, None
                asyncio.get_running_loop().call_soon(self.wake)
        elif slot.has_station and slot.allotment.grants:  # of a session whose station hasn't reported its end
            self._call(slot, partial(self._clear_grant, slot))
        elif not slot.has_station and slot.session is None:
            idle = replace(slot.allotment, default_w=lowered_w, disobeys=False)
            if self._change(slot, idle):
                asyncio.get_running_loop().call_soon(self.wake)

    def _grant(self, slot: Slot, session: Session, counts: dict[str, Count], now_ms: int) -> None:
        """Send a session its share. If that doesn't fit yet, only what is lower in it."""
        told = slot.share(now_ms)
        wanted = slot.wanted or told
        if slot.has_station:
            is_due = slot.due_ms is not None and slot.due_ms <= now_ms
            is_doubtful = is_due or (slot.needs_grant and bool(slot.allotment.grants))
        else:
            is_doubtful = slot.grant is None
        for share in (wanted, _lower(wanted, told)):
            if not is_doubtful and not _replaces(share, told, now_ms):
                return
            grant = Grant(number=slot.allotment.number + 1, session_id=session.id, **share._asdict())
            allotment = _safety.with_grant(slot.allotment, grant)
            if self._fits(slot, allotment, counts, now_ms):
                break
        else:
            return
        # Its power shows that it has followed only if it was steady, and isn't low because the car uses fewer phases.
        was_steady = (
            len(slot.allotment.grants) == 1 and now_ms - slot.changed_ms > _safety.REACTION_MS and not is_doubtful
        )
        uses_all = not grant.power_w or slot.wiring.phases == 1 or (slot.usage.measured_w or 0) >= 0.9 * told.power_w
        is_visible = was_steady and uses_all and grant.power_w < told.power_w
        self._change(slot, allotment)
        slot.usage.on_grant(grant.power_w)
        if grant.power_w != told.power_w:
            slot.changed_ms = now_ms
        if slot.has_station:
            slot.needs_grant = False
            self._call(slot, partial(self._send_grant, slot, session, grant, is_visible=is_visible))
        elif slot.due_ms is None:
            slot.due_ms = now_ms + _ACKNOWLEDGE_MS

    def _call(self, slot: Slot, send: Callable[[], Coroutine[Any, Any, Outcome]]) -> None:
        """Make a call to a station as soon as the slot's allotment is durable."""

        async def call() -> None:
            await self._journal.flushed()
            outcome = await send()
            had_failed, now_ms = slot.failures > 0, self._clock.now_ms()
            slot.is_busy = False
            if outcome is Outcome.ACCEPTED:
                slot.failures = slot.refusals = 0
                slot.due_ms = now_ms + _RETRY_MS[-1] if slot.allotment.disobeys and slot.session is not None else None
            else:
                slot.due_ms = now_ms + _RETRY_MS[min(slot.failures, len(_RETRY_MS) - 1)]
                slot.failures += 1
                slot.refusals += outcome is Outcome.REFUSED
                if slot.refusals > _REFUSALS_MAX and slot.is_managed:
                    self._distrust(slot)
            self.wake(decides=had_failed != (slot.failures > 0))

        slot.is_busy = True
        self._spawn(call, slot)

    async def _send_default(self, slot: Slot, power_w: int) -> Outcome:
        slot.needs_default, slot.needs_grant = False, True
        outcome = await self._stations.set_default(slot, power_w)
        slot.accepted_w = power_w if outcome is Outcome.ACCEPTED else 0
        if outcome is not Outcome.ACCEPTED:
            slot.needs_default = True
        else:
            self._change(slot, replace(slot.allotment, is_cleared=True))
        if outcome is Outcome.REFUSED:
            self._must_decide |= self._change(slot, replace(slot.allotment, default_w=None, is_cleared=False))
        elif outcome is Outcome.ACCEPTED and slot.allotment.default_w != power_w:
            await self._clock.sleep_s(_safety.REACTION_MS / 1000)
            self._must_decide |= self._change(slot, replace(slot.allotment, default_w=power_w))
            slot.wanted = None
        return outcome

    async def _send_grant(self, slot: Slot, session: Session, grant: Grant, *, is_visible: bool) -> Outcome:
        outcome = await self._stations.set_grant(slot, session, grant)
        self._change(slot, _safety.after_call(slot.allotment, grant, outcome))
        if outcome is not Outcome.ACCEPTED:
            slot.needs_grant = True
        elif len(slot.allotment.grants) > 1:
            self._spawn(partial(self._follow, slot, grant.number, grant.power_w if is_visible else None), slot)
        return outcome

    async def _clear_grant(self, slot: Slot) -> Outcome:
        outcome = await self._stations.clear_grant(slot)
        if outcome is Outcome.ACCEPTED:
            self._must_decide = True
            await self._follow(slot, slot.allotment.number + 1)
        return outcome

    async def _follow(self, slot: Slot, number: int, cut_w: int | None = None) -> None:
        """Free the power of the grants before one that is acknowledged, when the car has had the time to follow.

        With ``cut_w`` it is freed earlier, as soon as the station's meter shows no more than that.
        """
        until_s = self._clock.monotonic_s() + _safety.REACTION_MS / 1000
        while (left_s := until_s - self._clock.monotonic_s()) > 0:
            slot.sampled_w = None
            if cut_w is None or left_s < _SAMPLE_S or not await self._stations.ask_power(slot):
                await self._clock.sleep_s(max(0.0, until_s - self._clock.monotonic_s()))
                break
            await self._clock.sleep_s(1)  # the report follows the response
            if slot.sampled_w is not None and slot.sampled_w <= cut_w + 1:
                break
            await self._clock.sleep_s(_SAMPLE_S - 1)
        if self._change(slot, _safety.followed(slot.allotment, number)):
            self.wake(decides=not self._is_adjustable(slot))

    async def _tell_supply(self, slot: Slot, change: ReportChargeState) -> None:
        try:
            await self._ask(Request(slot.id, change))
        except RequestError:  # the point is busy
            await self._clock.sleep_s(_RETRY_MS[0] / 1000)
            slot.supply_w = None
            self.wake(decides=False)

    def _distrust(self, slot: Slot) -> None:
        """Count a point with its maximum. Its station gets its profiles anew: it may only have lost them."""
        self._change(slot, replace(slot.allotment, disobeys=True))
        slot.needs_default = True
        self.wake()

    def _change(self, slot: Slot, allotment: Allotment) -> bool:
        """Replace a slot's allotment. Returns whether it differs."""
        if allotment == slot.allotment or self._is_stopped:
            return False
        slot.allotment = allotment
        self._save(slot)
        return True

    def _save(self, slot: Slot) -> None:
        self._journal.register(slot.allotment)

    def _report(self, slot: Slot) -> None:
        if (problem := problem_of(slot)) != slot.problem:
            if slot.wiring.station_id is not None:
                self._stations.warn(slot.wiring.station_id, problem, slot.problem)
            elif problem is not None:
                _log.warning("site %s: %s", self.limits.site.id, problem)
            slot.problem = problem

    def _set_timer(self, now_ms: int) -> None:
        """Wake for the next decision, change of a limit, renewal or repetition."""
        if self._timer is not None:
            self._timer.cancel()
        is_in_use = any(slot.session is not None for slot in self.slots.values())
        times_ms: list[float] = []
        for slot in self.slots.values():
            if slot.due_ms is not None and slot.is_online and (is_in_use or slot.failures <= _REFUSALS_MAX):
                times_ms.append(slot.due_ms)
            for grant in slot.allotment.grants if is_in_use else ():
                if grant.until_ms is not None:
                    times_ms += grant.until_ms - _RENEW_MS, grant.until_ms + _safety.margin_ms()
                    if slot.supply_w is not None:
                        times_ms.append(grant.until_ms - _safety.CLOCK_ERROR_MS)
        if is_in_use:
            period_ms = self.limits.site.period_s * 1000
            times_ms.append(now_ms - now_ms % period_ms + period_ms)
            for lead_ms in (0, _safety.margin_ms() + LEAD_MS):
                times_ms.append(self.limits.next_change_s((now_ms + lead_ms) / 1000, self.meter) * 1000 - lead_ms)
        next_ms = min((each for each in times_ms if each > now_ms), default=inf)
        self._timer = None if next_ms == inf else self._clock.call_at_ms(ceil(next_ms), self.wake)

    def _spawn(self, do: Callable[[], Coroutine[Any, Any, None]], slot: Slot | None) -> asyncio.Task[None]:
        async def run() -> None:
            try:
                await do()
            except StoreError:  # the node says why, and stops
                self.stop()

        task = asyncio.get_running_loop().create_task(run())
        self._tasks[task] = slot
        task.add_done_callback(self._tasks.pop)
        return task


def _lower(first: Share, second: Share) -> Share:
    """Return a share that is at no time higher than either."""
    until_ms = min((each.until_ms for each in (first, second) if each.until_ms is not None), default=None)
    return Share.of(min(first.power_w, second.power_w), until_ms, min(first.tail_w, second.tail_w))


def _replaces(share: Share, told: Share, now_ms: int) -> bool:
    """Whether a share has to be sent to a session. A higher tail or a later end can wait until the end is near."""
    if share.power_w != told.power_w or share.tail_w < told.tail_w:
        return True
    if told.until_ms is None:
        return False
    until_ms = inf if share.until_ms is None else share.until_ms
    return until_ms < told.until_ms or (told.until_ms - now_ms <= _RENEW_MS and until_ms >= told.until_ms + LEAD_MS)
