"""Shares the power of one site: makes decisions, and has each point's link send them under the ``safety`` rule."""

import asyncio
import logging
from collections import defaultdict, deque
from dataclasses import replace
from functools import partial
from math import ceil, inf

from nodes.domain.commands import ReportChargeState
from nodes.domain.session import ChargeState, Session
from nodes.domain.sites.allotment import Allotment
from nodes.domain.sites.site import MeterValue
from nodes.errors import RequestError, StoreUnreadable
from nodes.features.site_power import safety
from nodes.features.site_power.client_link import ClientLink
from nodes.features.site_power.limits import SiteLimits
from nodes.features.site_power.link import RENEW_MS, Link
from nodes.features.site_power.planning import LEAD_MS, Plan
from nodes.features.site_power.problems import problem_of
from nodes.features.site_power.safety import CLOCK_ERROR_MS, Count
from nodes.features.site_power.slot import Share, Slot, Stations
from nodes.features.site_power.station_link import RETRY_MS, StationLink
from nodes.ports import Clock, Timer
from nodes.requests.request import Ask, Request
from nodes.sites.decision import Decider
from nodes.sites.situation import Visit
from nodes.store.journal import Journal
from nodes.util.long_work import let_others_run
from nodes.util.supervisor import Supervisor, Work

_VOLTAGE_MARGIN = 1.1
_PAST_S = 8 * 86_400
_POINTS_AT_ONCE = 1_000
"""A site with more points than this pauses between the steps of a pass."""

_log = logging.getLogger(__name__)


class SiteController:
    """The power controller of one site. Events only change a slot and call ``wake``; ``_run`` does the rest.

    The controller has a timer only while a car is at the site, or a call has to be repeated.
    """

    def __init__(
        self, limits: SiteLimits, decider: Decider, journal: Journal, clock: Clock, stations: Stations, ask: Ask
    ) -> None:
        self.limits = limits
        self.decider = decider
        self.journal = journal
        self.clock = clock
        self.stations = stations
        self.meter: MeterValue | None = None
        self.slots: dict[str, Slot] = {}
        self.links: dict[str, Link] = {}
        self.problem: str | None = None
        """Why the scheduler's last result was not used."""
        self.must_decide = False
        self._ask = ask
        self._left_w: list[float] | None = None
        """The result of ``left_w``, or None if the site has changed since the last call."""
        self._past: deque[Visit] = deque()
        self._supervisor = journal.supervisor.child()
        self._slot_supervisors: dict[str, Supervisor] = defaultdict(self._supervisor.child)
        self._timer: Timer | None = None
        self._is_stopped = False
        self._failed_pass: asyncio.Future[None] = asyncio.Future()
        """Done from the failure of a pass until its restart, so that no request waits for the restart."""

    def stop(self) -> None:
        """Stop the controller. Nothing more is sent or written."""
        self._is_stopped = True
        if self._timer is not None:
            self._timer.cancel()
        self._supervisor.halt()

    def add(self, slot: Slot) -> None:
        """Add a point to the site. The slot's allotment says what the point may already be drawing."""
        self.slots[slot.id] = slot
        slot.save = self._save
        self.links[slot.id] = (StationLink if slot.has_station else ClientLink)(slot, self)

    def remove(self, slot: Slot) -> None:
        """Remove a point from the site, cancel the point's tasks and withdraw the point's warning."""
        del self.slots[slot.id], self.links[slot.id]
        if slot.id in self._slot_supervisors:
            self._slot_supervisors.pop(slot.id).halt()
        if slot.wiring.station_id is not None and slot.problem is not None:
            self.stations.warn(slot.wiring.station_id, None, slot.problem)

    def wake(self, *, decides: bool = True) -> None:
        """Start a pass that sends the limits that can be sent. ``decides``: make a new decision first."""
        self.must_decide |= decides
        self._left_w = None
        if not self._is_stopped:
            self._supervisor.restarting("site_control", self._run, key="pass")

    def wake_again(self) -> None:
        """Decide again, after the pass that is under way."""
        asyncio.get_running_loop().call_soon(self.wake)

    async def settled(self) -> None:
        """Return when the pass that is under way has ended or failed."""
        if (running := self._supervisor.tasks.get("pass")) is not None:
            await asyncio.wait([running, self._failed_pass], return_when=asyncio.FIRST_COMPLETED)

    def counts(self) -> dict[str, Count]:
        """Return the power that each point is counted with, by point id."""
        return {name: self._counted(slot) for name, slot in self.slots.items()}

    def left_w(self, now_ms: int) -> list[float]:
        """Return the remaining power under each limit, which is computed once per change and not for each car.

        Every change saves an allotment or calls ``wake``. While a car is at the site, the timer does so when lent power
        ends or a limit changes. The result only explains limits: no grant rests on it.
        """
        if self._left_w is None:
            self._left_w = safety.left(self.limits.at(now_ms / 1000, self.meter), self.counts().values(), now_ms)
        return self._left_w

    def fits(self, slot: Slot, allotment: Allotment, counts: dict[str, Count], now_ms: int) -> bool:
        """Whether a point may get this allotment, given the counts of the other points."""
        others = [count for name, count in counts.items() if name != slot.id]
        after = safety.count(allotment, slot.max_w, slot.loads)
        return safety.fits(self._counted(slot), after, others, partial(self.limits.lowest, meter=self.meter), now_ms)

    def check(self) -> None:
        """Start a check of each connected station, unless the station is already being checked."""
        for link in self.links.values():
            if isinstance(link, StationLink) and link.slot.is_online and not link.is_checking:
                link.is_checking = True
                self.spawn(link.check, link.slot, restarts=True)

    def on_session(self, gone: Session | None, now_ms: int) -> None:
        """Note that a point's session has changed. ``gone`` is the previous session, if there was one."""
        self.must_decide = True
        if gone is not None:
            self._past.append(Visit(gone.started_ms / 1000, now_ms / 1000, gone.energy_wh))
            while self._past[0].departure_s < now_ms / 1000 - _PAST_S:
                self._past.popleft()

    def on_car_stopped(self, slot: Slot) -> None:
        """Handle a car that has stopped drawing power.

        If the car can have received its requested energy since the last reading, it counts as done, so that other cars
        needn't wait for the next reading.
        """
        now_ms = self.clock.now_ms()
        session = slot.session
        needed_wh = slot.needed_wh
        has_begun = now_ms - slot.since_ms > safety.REACTION_MS  # stations report the same of a car that is waking up
        possible_wh = self._counted(slot).at(now_ms) * (now_ms - max(slot.read_ms, slot.since_ms)) / 3_600_000
        if session is not None and needed_wh is not None and has_begun and needed_wh <= possible_wh * _VOLTAGE_MARGIN:
            slot.stopped = now_ms, session.energy_wh
            self.wake()

    async def _run(self) -> None:
        """Decide, and then send. Counting and sending are one step, so that no grant rests on an outdated count."""
        if self._failed_pass.done():
            self._failed_pass = asyncio.Future()
        try:
            now_ms = await self._decide_until_current()
            self._send_limits(now_ms)
            self._set_timer(now_ms)
        except Exception:
            self.must_decide = True  # for the restarted pass
            self._failed_pass.set_result(None)
            raise

    async def _decide_until_current(self) -> int:
        """Decide as often as changes demand. Return the time at which the decision was found to be current."""
        may_pause = len(self.slots) > _POINTS_AT_ONCE
        if may_pause:
            await let_others_run()
        while True:
            now_ms = self.clock.now_ms()
            for link in self.links.values():
                link.refresh(now_ms)
            if not self.must_decide:
                return now_ms
            self.must_decide = False
            await self._decide(now_ms)
            if may_pause:
                may_pause = False  # only once, or a stream of events would keep the site from sending
                await let_others_run()

    def _send_limits(self, now_ms: int) -> None:
        """Let each point's link send what fits beside the other points, and report the point's new state."""
        counts = {name: self._in_use(slot) for name, slot in self.slots.items()}
        for slot in self.slots.values():
            allotment = slot.allotment
            self.links[slot.id].send(counts, now_ms)
            if slot.session is not None or slot.allotment is not allotment:
                counts[slot.id] = self._in_use(slot)
            self._report(slot)
            if (change := supply_change(slot, now_ms)) is not None:
                self.spawn(partial(self._tell_supply, slot, change), slot)

    def _set_aside(self, slot: Slot, now_ms: int) -> Count:
        """Set the wanted share of a point that the scheduler can't adjust, and return the power to keep free for the point."""
        if slot.session is None or not slot.is_online:
            slot.wanted = None
        elif not slot.is_managed:
            slot.wanted = self._trial_share(slot, now_ms)
        counted = self._counted(slot)
        # What a failed call was to grant stays free for its repetition.
        pending = slot.wanted if slot.wanted is not None and slot.has_station else Share.of(0)
        lent = () if pending.until_ms is None else ((pending.until_ms + safety.margin_ms(), pending.power_w),)
        return Count(slot.loads, max(counted.lasting_w, slot.reserved_w, pending.tail_w), counted.lent + lent)

    async def _decide(self, now_ms: int) -> None:
        """Ask the scheduler to share the power that the other points leave among the adjustable points."""
        adjustable = [slot for slot in self.slots.values() if slot.is_adjustable]
        fixed = [self._set_aside(slot, now_ms) for slot in self.slots.values() if not slot.is_adjustable]
        if not adjustable:
            return
        limits = self.limits
        sessions = [(slot, slot.session) for slot in adjustable]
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
            before_w = (slot.wanted or slot.share(now_ms)).power_w
            slot.wanted = shares[slot.id]
            if bool(before_w) != bool(slot.wanted.power_w):
                slot.since_ms = now_ms

    def _trial_share(self, slot: Slot, now_ms: int) -> Share:
        """Return a trial limit with which an unmanaged point can show that it obeys.

        If the other points leave no room for the trial, the limit is at most the point's reserved share. The point
        counts with its maximum anyway, but that maximum may exceed the site's limits.
        """
        trial_w = min(slot.max_w, max(slot.min_w, slot.max_w // 4))
        others = []
        for other in self.slots.values():
            if other is slot:
                continue
            if other.allotment.disobeys and not other.usage.is_exceeding:  # else two of them would wait for each other
                granted = safety.count(replace(other.allotment, disobeys=False), other.max_w, other.loads)
                wanted_w = 0 if other.wanted is None else other.wanted.power_w
                others.append(granted._replace(lasting_w=max(granted.lasting_w, wanted_w)))
            else:
                others.append(self._counted(other))
        lowest = partial(self.limits.lowest, meter=self.meter)
        fits = safety.fits(Count(slot.loads, 0), Count(slot.loads, trial_w), others, lowest, now_ms)
        return Share.of(trial_w if fits else min(trial_w, slot.reserved_w))

    def _counted(self, slot: Slot) -> Count:
        return safety.count(slot.allotment, slot.max_w, slot.loads)

    def _in_use(self, slot: Slot) -> Count:
        """Return a point's counted power, raised to the metered power if the point seems to exceed the limit."""
        counted = self._counted(slot)
        shown = slot.usage.shown
        if shown is None or not slot.usage.is_exceeding:
            return counted
        return counted._replace(lasting_w=max(counted.lasting_w, min(slot.max_w, shown.power_w)))

    async def _tell_supply(self, slot: Slot, change: ReportChargeState) -> None:
        try:
            await self._ask(Request(slot.id, change))
        except RequestError, StoreUnreadable:  # the point or the database is busy
            await self.clock.sleep_s(RETRY_MS[0] / 1000)
            slot.supply_w = None
            self.wake(decides=False)

    def _save(self, slot: Slot) -> None:
        self._left_w = None
        if not self._is_stopped:
            self.journal.register(slot.allotment)

    def _report(self, slot: Slot) -> None:
        if (problem := problem_of(slot)) != slot.problem:
            if slot.wiring.station_id is not None:
                self.stations.warn(slot.wiring.station_id, problem, slot.problem)
            elif problem is not None:
                _log.warning("site %s: %s", self.limits.site.id, problem)
            slot.problem = problem

    def _set_timer(self, now_ms: int) -> None:
        """Set the timer for the next decision, change of a limit, renewal of a grant, or repetition of a call."""
        if self._timer is not None:
            self._timer.cancel()
        is_in_use = any(slot.session is not None for slot in self.slots.values())
        times_ms: list[float] = []
        for link in self.links.values():
            slot = link.slot
            can_wait = not is_in_use and isinstance(link, StationLink) and link.is_patient
            if link.due_ms is not None and slot.is_online and not can_wait:
                times_ms.append(link.due_ms)
            if is_in_use:
                for grant in slot.allotment.grants:
                    if grant.until_ms is not None:
                        times_ms += grant.until_ms - RENEW_MS, grant.until_ms + safety.margin_ms()
                        if slot.supply_w is not None:
                            times_ms.append(grant.until_ms - safety.CLOCK_ERROR_MS)
        if is_in_use:
            period_ms = self.limits.site.period_s * 1000
            times_ms.append(now_ms - now_ms % period_ms + period_ms)
            for lead_ms in (0, safety.margin_ms() + LEAD_MS):
                times_ms.append(self.limits.next_change_s((now_ms + lead_ms) / 1000, self.meter) * 1000 - lead_ms)
        next_ms = min((time_ms for time_ms in times_ms if time_ms > now_ms), default=inf)
        self._timer = None if next_ms == inf else self.clock.call_at_ms(ceil(next_ms), self.wake)

    def spawn(self, do: Work, slot: Slot | None, *, restarts: bool = False) -> asyncio.Task[None]:
        """Run ``do`` in a task until it ends, the controller stops, or ``slot`` leaves the site.

        ``restarts`` says that ``do`` is safe to repeat after a failure. Sending a limit is not: the limit may be outdated.
        """
        supervisor = self._supervisor if slot is None else self._slot_supervisors[slot.id]
        start = supervisor.restarting if restarts else supervisor.once
        return start("site_call", do)


def supply_change(slot: Slot, now_ms: int) -> ReportChargeState | None:
    """Return the command that tells a slot's session of a change in its power, or None if there is no change.

    The slot records the new power as told.

    A session under a tariff pays no idle fee while its site gives it too little power. The station's status can't be
    relied on for that: many stations report ``SuspendedEV`` under a limit of 0, and HTTP clients report nothing.
    """
    session = slot.session
    if session is None or session.tariff_id is None:
        return None
    is_told = slot.grant is not None or (slot.has_station and slot.allotment.default_w is not None)
    power_w = slot.share(now_ms + CLOCK_ERROR_MS).power_w if is_told else slot.max_w  # a station's clock may be ahead
    before_w = slot.supply_w
    slot.supply_w = power_w
    if power_w == before_w:
        return None
    if power_w < max(1, slot.min_w):
        is_unused = slot.usage.most_w(now_ms / 1000, slot.min_w) == 0
        state = ChargeState.UNUSED if is_unused else ChargeState.LIMITED
    elif power_w < min(2 * slot.min_w, slot.max_w if before_w is None else before_w):  # some cars need 8 or 10 A, not 6
        state = ChargeState.LOWERED
    else:
        state = ChargeState.OFFERED
    return ReportChargeState(session.id, state)
