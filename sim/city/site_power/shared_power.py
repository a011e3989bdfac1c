"""A site's power without nodes: their schedulers and limits decide, and vehicles follow at once."""

from bisect import bisect_right
from collections import deque
from functools import partial
from math import ceil, inf
from operator import attrgetter, itemgetter

from simpy import Environment
from simpy.events import Event, EventPriority, Timeout

from nodes.sites.decision import Decider
from nodes.sites.optimum import Stay
from nodes.sites.own_schedulers import load_scheduler
from nodes.sites.schedulers import SCHEDULERS
from nodes.sites.situation import Car, ModelSituation, Situation, Visit
from sim.city.point_queue import PointQueue
from sim.city.site_power.battery_reserve import BatteryReserve
from sim.city.site_power.demand_meter import DemandMeter
from sim.city.site_power.intake import Intake
from sim.city.site_power.power_sites import PowerSite
from sim.records.power_log import PowerLog

_LAST = EventPriority(2)
"""Event priority of a decision: last at its time, so that the decision sees all arrivals and departures of
that time.
"""
_AHEAD_S = 2 * 86_400
"""How far ahead schedulers are told the limits."""
_QUEUE_MEMORY_S = 8 * 86_400
"""Time for which more waiting vehicles are expected after a vehicle has waited for a charger.

Long enough to cover a weekly timetable.
"""
_ROUNDING_S = 1e-6
_PROBLEMS_MAX = 10
"""Maximum number of different scheduler problems in the log."""
_time_of = itemgetter(0)
_order_of = attrgetter("arrival_s", "tie")


class Plug:
    """A vehicle at a point of the site."""

    __slots__ = (
        "arrival_s", "departure_s", "full", "given_w", "intake", "leaves_s", "loads", "min_w", "point_id", "since_s",
        "tie", "watched_s",
    )  # fmt: skip

    def __init__(
        self,
        site: PowerSite,
        point_id: str,
        intake: Intake,
        arrival_s: float,
        departure_s: float | None,
        phases: int | None = None,
    ) -> None:
        self.point_id = point_id
        self.intake = intake
        self.arrival_s = self.since_s = arrival_s
        self.departure_s = departure_s
        self.leaves_s = inf
        """The true departure, in seconds after the start, even if the scheduler isn't told."""
        self.loads = site.loads_of(point_id, phases)
        self.min_w = site.min_w[point_id] * site.fewer_phases(point_id, phases, inf)[1]
        self.tie = ""
        """Tie-breaker for vehicles that came at the same time: a reserved point's id.

        Vehicles without a reservation keep the order in which they plugged in.
        """
        self.given_w = 0.0
        self.watched_s = inf
        """The ``full_s`` for which a timer is set."""
        self.full: Event | None = None
        """Triggered when the vehicle has its energy."""


def _need_battery(battery: BatteryReserve, plugs: list[Plug], now_s: float) -> bool:
    """Whether a driver waits for the charge to end, or a parked vehicle may not get its energy from the connection alone."""
    if any(plug.full is not None for plug in plugs):
        return True
    stays = []
    for plug in plugs:
        charged_wh = plug.intake.charged_wh(now_s)
        needed_wh = plug.intake.target_wh - charged_wh
        stays.append(Stay(now_s, plug.leaves_s, needed_wh, plug.intake.takes_w(charged_wh), plug.loads))
    return battery.is_needed(stays)


class SharedPower:
    """Shares the power of one site among the vehicles that need energy.

    The scheduler decides at multiples of ``period_s``, and when a limit changes. In between, an arriving vehicle takes
    the free power, and power that becomes free goes to vehicles that are short of power. These steps take constant
    time, and while no vehicle is short, no decision is made.

    A scheduler that may hold power back (``cheapest``, a user's own) also makes the decisions in between. So does any
    scheduler at a site with a battery. The battery's available power is added to the limit while vehicles need the
    extra power.
    """

    def __init__(self, environment: Environment, site: PowerSite, log: PowerLog, queue: PointQueue) -> None:
        assert site.power is not None
        self._environment = environment
        self._site = site
        self._log = log
        self._queue = queue
        self._queued_s = -inf
        """The last time that a vehicle waited for a charger whose vehicle was still charging."""
        self._start_s = site.start_s
        self._period_s = site.power.period_s
        self._knows_needs = site.power.knows_departures
        self._decider = Decider(load_scheduler(site.power.scheduler))
        self._battery = None if site.power.storage is None else BatteryReserve(site, site.power.storage, self._period_s)
        self._looks_ahead = site.power.scheduler not in SCHEDULERS or site.power.scheduler == "cheapest"
        self._gives_all = not self._looks_ahead and not self._battery
        has_solar = "solar" in site.curves
        self._surplus = [(site.start_s + from_s, max(0.0, -others_w)) for from_s, others_w in site.others if has_solar]
        self._surplus_price = (site.power.feed_in_per_kwh or 0.0) - site.surcharge_per_kwh
        per_kw = site.power.demand_charge_per_kw
        self._demand_meter = DemandMeter(site, per_kw) if per_kw and self._looks_ahead else None
        self._released_wh = 0.0
        """Energy taken by the vehicles that no longer need energy."""
        self._plugs: dict[str, Plug] = {}
        """The vehicles that need energy, by point."""
        self._occupied = 0
        """Number of points with a vehicle, full or not."""
        self._ordered: list[Plug] | None = None
        self._short: deque[Plug] = deque()
        self._past: list[Visit] = []
        self._problems: set[str] = set()
        self._due_s = inf
        """Time of the next decision."""
        self._change_s = -inf
        """Until when ``_limits_w`` apply."""
        self._limits_w: tuple[float, ...] = ()
        self._ahead: list[tuple[float, tuple[float, ...]]] = []
        self._left_w: list[float] = []

    def plug_in(
        self,
        point_id: str,
        intake: Intake,
        departure_s: float,
        full: Event | None = None,
        tie: str = "",
        phases: int | None = None,
    ) -> Plug:
        """Add a vehicle, which takes a share of the power from now on. ``full`` is triggered when the vehicle has its
        energy.
        """
        now_s = self._environment.now
        if point_id in self._plugs:  # its session was ended, which it hasn't noticed yet
            self._release(self._plugs[point_id])
        known_s = self._start_s + departure_s if self._knows_needs else None
        plug = Plug(self._site, point_id, intake, self._start_s + now_s, known_s, phases)
        plug.full = full
        plug.tie = tie
        plug.leaves_s = departure_s
        self._occupied += 1
        if intake.full_s <= now_s:
            return plug
        if not self._plugs:
            self._take_limits(now_s)
        self._plugs[point_id] = plug
        self._ordered = None
        if not self._gives_all:
            self._decide_at(now_s)
        elif self._due_s > now_s:
            self._decide_at(self._change_s)
            if not self._top_up(plug, now_s):
                self._short.append(plug)
                self._decide_at(self._tick_from(now_s))
        return plug

    def unplug(self, plug: Plug) -> None:
        """End a vehicle's visit."""
        now_s = self._environment.now
        self._occupied -= 1
        self._past.append(Visit(plug.arrival_s, self._start_s + now_s, plug.intake.charged_wh(now_s)))
        if self._plugs.get(plug.point_id) is plug:
            self._release(plug)
            self._hand_on(now_s)

    def _release(self, plug: Plug) -> None:
        del self._plugs[plug.point_id]
        self._ordered = None
        plug.intake.offer(self._environment.now, 0.0)
        if self._demand_meter is not None:
            self._released_wh += plug.intake.charged_wh(self._environment.now)
        for index, share in plug.loads:
            self._left_w[index] += plug.given_w * share

    def _hand_on(self, now_s: float) -> None:
        """Give power that has become free to the vehicles that are short of power, in the order of arrival."""
        if not self._gives_all:
            self._decide_at(now_s)
        short = self._short
        while short and self._due_s > now_s:
            if self._plugs.get(short[0].point_id) is short[0] and not self._top_up(short[0], now_s):
                return
            short.popleft()

    def _top_up(self, plug: Plug, now_s: float) -> bool:
        """Give a vehicle the free power; return whether the vehicle now has all the power that it can take."""
        intake = plug.intake
        left_w = self._left_w
        max_w = max(plug.min_w, intake.takes_w(intake.charged_wh(now_s)))
        watts = min(max_w, *(plug.given_w + left_w[index] / share for index, share in plug.loads))
        if watts > plug.given_w + 1e-7 and watts >= plug.min_w:
            for index, share in plug.loads:
                left_w[index] -= (watts - plug.given_w) * share
            if not plug.given_w:
                plug.since_s = self._start_s + now_s
            plug.given_w = watts
            intake.offer(now_s, intake.max_w if watts >= max_w else watts)
            self._watch(plug, now_s)
        return plug.given_w >= max_w

    def _decide(self, due_s: float, _: Event) -> None:
        if due_s != self._due_s:
            return
        now_s = self._environment.now
        self._due_s = inf
        self._short.clear()
        if self._ordered is None:
            self._ordered = sorted(self._plugs.values(), key=_order_of)
        plugs = self._ordered
        if self._battery is not None:
            self._battery.advance(now_s)
        if not plugs:
            if self._demand_meter is not None:
                self._demand_meter.advance(self._start_s + now_s, self._released_wh)
            return
        self._take_limits(due_s)
        limits_w = self._limits_w
        if self._battery is not None:
            with_battery_w = self._battery.added_to(limits_w)
            is_needed = _need_battery(self._battery, plugs, now_s)
            limits_w = with_battery_w if is_needed else tuple(map(min, limits_w, with_battery_w, strict=False))
        cars = []
        for plug in plugs:
            intake = plug.intake
            charged_wh = intake.charged_wh(now_s)
            max_w = intake.takes_w(charged_wh)
            needed_wh = intake.target_wh - charged_wh if self._knows_needs else None
            cars.append(
                Car(
                    plug.point_id, plug.arrival_s, plug.min_w, max(plug.min_w, max_w), plug.loads,
                    plug.departure_s, needed_wh, charged_wh, plug.given_w, plug.since_s,
                )
            )  # fmt: skip
        epoch_s = self._start_s + now_s
        free = max(0, len(self._site.points) - self._occupied)
        situation = Situation(epoch_s, self._period_s, cars, limits_w, self._ahead, self._site.prices, self._past, free)
        if self._looks_ahead:
            situation = self._with_forecasts(situation, plugs)
        power_w, problem = self._decider.decide_now(situation)
        if problem is not None and problem not in self._problems and len(self._problems) < _PROBLEMS_MAX:
            self._problems.add(problem)
            self._log.problem(self._site.name, now_s, problem)
        if self._battery is not None:
            self._battery.chargers_w = sum(power_w.values())
        self._follow(plugs, cars, power_w, now_s, self._tick_from(due_s + _ROUNDING_S))

    def _with_forecasts(self, situation: Situation, plugs: list[Plug]) -> ModelSituation:
        """Return the situation with facts that nodes don't know: solar power, the demand charge, and whether vehicles
        queue.
        """
        model = ModelSituation(*situation)
        model.surplus = self._surplus
        model.surplus_price = self._surplus_price
        if self._demand_meter is not None:
            charged_wh = self._released_wh + sum(car.charged_wh for car in situation.cars)
            model.demand = self._demand_meter.advance(situation.now_s, charged_wh)
        # Only a vehicle that leaves when it is full frees its charger sooner by charging sooner.
        leaving = [plug.point_id for plug in plugs if plug.full is not None]
        if any(map(self._queue.is_claimed_before, leaving)):
            self._queued_s = situation.now_s
        model.has_queue = bool(leaving) and situation.now_s - self._queued_s < _QUEUE_MEMORY_S
        return model

    def _follow(
        self, plugs: list[Plug], cars: list[Car], power_w: dict[str, float], now_s: float, tick_s: float
    ) -> None:
        """Put a decision into effect, and plan the next. ``tick_s``: when the next period begins."""
        left_w = self._left_w
        short = self._short
        for plug, car in zip(plugs, cars, strict=True):
            intake = plug.intake
            watts = power_w.get(plug.point_id, 0.0)
            if watts != plug.given_w:
                if not watts or not plug.given_w:
                    plug.since_s = self._start_s + now_s
                plug.given_w = watts
            # Who has all that it takes keeps one offer while its battery takes less and less.
            intake.offer(now_s, intake.max_w if watts >= car.max_w else watts)
            if watts:
                for index, share in plug.loads:
                    left_w[index] -= watts * share
            if -_ROUNDING_S < intake.full_s - tick_s < _ROUNDING_S:  # it got just what it needs until then
                intake.full_s = tick_s
            if watts < car.max_w and intake.full_s > tick_s:
                short.append(plug)
        self._decide_at(min(tick_s, self._change_s) if short or not self._gives_all else self._change_s)
        for plug in plugs:
            if plug.intake.full_s <= self._due_s:
                self._watch(plug, now_s)

    def _watch(self, plug: Plug, now_s: float) -> None:
        """Set a timer for the moment when a vehicle is full, if that moment comes before the next scheduling
        decision.
        """
        full_s = plug.intake.full_s
        if full_s <= self._due_s and full_s != plug.watched_s and full_s < inf:
            plug.watched_s = full_s
            Timeout(self._environment, max(0.0, full_s - now_s)).callbacks.append(partial(self._is_full, plug, full_s))

    def _is_full(self, plug: Plug, full_s: float, _: Event) -> None:
        if plug.intake.full_s == full_s and self._plugs.get(plug.point_id) is plug:
            now_s = plug.intake.full_s = self._environment.now  # they may differ by rounding
            self._release(plug)
            self._hand_on(now_s)
            if plug.full is not None:
                plug.full.succeed()

    def _decide_at(self, due_s: float) -> None:
        if due_s < self._due_s:
            self._due_s = due_s
            event = Event(self._environment)
            event._ok = True  # noqa: SLF001 - as in SimPy's Timeout, which has no priority
            event._value = None  # noqa: SLF001 - as in SimPy's Timeout, which has no priority
            event.callbacks.append(partial(self._decide, due_s))
            self._environment.schedule(event, _LAST, max(0.0, due_s - self._environment.now))

    def _tick_from(self, time_s: float) -> float:
        """Return the first start of a period from that time on."""
        offset_s = self._start_s % self._period_s
        return ceil((time_s + offset_s) / self._period_s) * self._period_s - offset_s

    def _take_limits(self, now_s: float) -> None:
        """Load the limits that apply at ``now_s``, and mark all their power as free."""
        if now_s >= self._change_s:
            steps = self._site.limits
            following = bisect_right(steps, now_s, key=_time_of)
            self._limits_w = steps[following - 1][1]
            self._change_s = steps[following][0] if following < len(steps) else inf
            coming = steps[following : bisect_right(steps, self._change_s + _AHEAD_S, key=_time_of)]
            self._ahead = [(self._start_s + from_s, limits_w) for from_s, limits_w in coming]
        self._left_w = list(self._limits_w)
