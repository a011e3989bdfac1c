"""The room of a run's resources, by the utilisation law.

A resource's busy share above its idle share grows in proportion to the load. So the resource has room for
``(SATURATED - idle) / (busy - idle)`` times the load of its busiest period. Steps with a fault show no true costs, but
their requests are load like any other.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import accumulate, pairwise
from statistics import fmean
from typing import NamedTuple

from sim.measure.headroom import SATURATED
from sim.measure.headroom.load import Demand, Load, Period
from sim.measure.headroom.peaks import ROUNDING_S, WINDOW_REQUESTS_MIN, Peak, Window, peaks_of, windows_of
from sim.measure.node_record import BusyTimes
from sim.util.wording import listed

_IDLE_S_MIN = 10
"""Shortest time without requests that shows an idle share. That time covers several rounds of heartbeats."""
_MARGIN = 1.1
"""How much dearer than the mean of their step the requests of a short peak may be."""


@dataclass(frozen=True, slots=True)
class ResourceRoom:
    """The room that one resource had in its busiest period. Shares and rates refer to the scenario's own pace."""

    name: str
    """A node's id for its event loop, ``ID writer``, ``shared cores``, or ``broker``."""
    factor: float
    """How many times the load would keep the resource 85 % busy."""
    busy_share: float
    idle_share: float
    """Busy share without any request; 0 if the run had no quiet time, which makes ``factor`` cautious."""
    at_s: float
    """Beginning of the period, in the history's time."""
    until_s: float
    requests_per_s: float
    """First attempts that were due at all nodes in the period, with the calls of stations."""
    is_saturated: bool
    """Whether the resource was saturated as the run was played. Work was then turned away or late, so ``factor`` is too high."""
    is_estimated: bool = False
    """Whether ``busy_share`` is scaled up from other steps, because the period is too short to measure, or had a fault."""


@dataclass(frozen=True, slots=True)
class LimitRoom:
    """The room below a stated limit of the nodes."""

    name: str
    """The limited quantity of one node: ``points``, ``points in its view`` or ``stations``."""
    bound: int
    factor: float


@dataclass(frozen=True, slots=True)
class Headroom:
    """The room of a run's resources, or the reason why the run gives no figure."""

    factor: float | None = None
    """The least factor of all resources and stated limits; None if there is no figure."""
    resources: list[ResourceRoom] = field(default_factory=list)
    """The resources that the load used, the first to run out first."""
    unmeasured: list[str] = field(default_factory=list)
    """The resources whose busy time the run couldn't measure, and which may run out earlier."""
    cpu_per_request_ms: float | None = None
    """CPU time of all nodes' event loops for one request, above their idle use."""
    why_none: str = ""
    """The reason why there is no figure."""
    limit: LimitRoom | None = None
    """The stated limit that the nodes reach before any resource runs out, if there is one."""
    without_crowd: float | None = None
    """The factor of the rest of the load, if the busiest period is one crowd's. The crowd's repetitions are left out too."""


class _Use(NamedTuple):
    """A resource's busy share above its idle share in a period, as the run was played."""

    share: float
    period: Period
    is_estimated: bool


class _Rush(NamedTuple):
    """The period with the most drivers during a fault."""

    period: Period
    ratio: float
    """How many times as many drivers the period had as the ``usual_steps``, in which drivers came without a fault."""
    usual_steps: list[int]


class _Steps:
    """The steps of the record of busy times. ``edges_s`` and ``healthy`` end with the step in which the last driver left."""

    def __init__(self, busy: BusyTimes, faults: Iterable[Period], scale: float) -> None:
        self.second_s = 1 / scale
        """A second of the scenario."""
        self.edges_s = [0.0, *busy.ends_s]
        self.periods = [Period(*edges_s) for edges_s in pairwise(self.edges_s)]
        """All steps, also those after the drivers' departure."""
        self.disturbed = {step for fault in faults for step in self.overlapping(fault)}
        if busy.left_s is not None:
            del self.edges_s[bisect_left(self.edges_s, busy.left_s) + 1 :]
        self.healthy = [step for step in range(len(self.edges_s) - 1) if step not in self.disturbed]

    def overlapping(self, period: Period) -> range:
        return range(
            bisect_right(self.edges_s, period.from_s) - 1,
            min(len(self.periods), bisect_left(self.edges_s, period.until_s)),
        )

    def has_fault(self, period: Period) -> bool:
        return not self.disturbed.isdisjoint(self.overlapping(period))

    def healthy_count(self, ordered_s: Sequence[float]) -> int:
        return sum(self.periods[step].count(ordered_s) for step in self.healthy)

    def length_s(self, steps: Iterable[int]) -> float:
        return sum(self.periods[step].length_s for step in steps)

    def share(self, times_s: Sequence[float | None], steps: Iterable[int]) -> float | None:
        """Return a resource's busy share in those of the steps that were measured; None if none was."""
        measured = [step for step in steps if times_s[step] is not None]
        return sum(times_s[step] or 0.0 for step in measured) / self.length_s(measured) if measured else None

    def quiet_periods(self, due_s: Sequence[float]) -> Iterator[list[int]]:
        """Yield runs of steps without requests and faults that are long enough to show an idle share."""
        quiet: list[int] = []
        for step, period in enumerate(self.periods):
            is_quiet = step not in self.disturbed and not period.count(due_s)
            quiet = [*quiet, step] if is_quiet else []
            if self.length_s(quiet) >= _IDLE_S_MIN:
                yield quiet
                quiet = []


def headroom(
    busy: BusyTimes, load: Load, node_ids: Collection[str], faults: Iterable[Period], scale: float
) -> Headroom:
    """Return the room of a run's resources.

    ``faults`` has the periods of the faults with their recovery. ``scale`` is the scenario's seconds per second of the
    history.
    """
    steps = _Steps(busy, faults, scale)
    requests = steps.healthy_count(load.recorded_s)
    if requests < WINDOW_REQUESTS_MIN:
        where = " outside faults and their recovery" if requests < len(load.whole.due_s) else ""
        return Headroom(
            why_none=f"an estimate needs {WINDOW_REQUESTS_MIN} requests{where}, and the run had {requests} without retries"
        )
    mean_shares = {name: steps.share(times_s, steps.healthy) for name, times_s in busy.seconds.items()}
    unmeasured = [name for name, share in mean_shares.items() if share is None]
    if silent_nodes := [name for name in unmeasured if name in node_ids]:
        return Headroom(unmeasured=unmeasured, why_none=f"the CPU time of {listed(silent_nodes)} was not measured")

    quiet_periods = list(steps.quiet_periods(load.recorded_s))
    windows = windows_of(load.whole, steps.edges_s, steps.second_s)
    whole_peaks = peaks_of(load.whole, load.whole, windows, steps.edges_s, steps.second_s)
    rush = _hidden_rush(load, steps)
    rooms = []
    nodes_s = 0.0
    for name, times_s in busy.seconds.items():
        if (mean_share := mean_shares[name]) is None:
            continue
        # The least share is the cautious choice: a quiet period may still have work that earlier requests have left.
        quiet_shares = (steps.share(times_s, period) for period in quiet_periods)
        idle_share = min((share for share in quiet_shares if share is not None), default=0.0)
        load_s = max(0.0, mean_share - idle_share) * steps.length_s(steps.healthy)
        nodes_s += load_s if name in node_ids else 0.0
        resource = _Resource(steps, times_s, idle_share, load_s)
        own = load.by_resource.get(name)
        # Every request gives the nodes work, but a peak of reads gives a writer or the broker none.
        uses = list(resource.uses(load.whole, whole_peaks)) if own is None or name in node_ids else []
        if own is not None:
            uses += resource.uses(own, peaks_of(own, load.whole, windows, steps.edges_s, steps.second_s))
        if rush is not None and (usual_share := steps.share(times_s, rush.usual_steps)):
            uses.append(_Use(rush.ratio * (usual_share - idle_share), rush.period, is_estimated=True))
        if room := _room(name, uses, idle_share, load.recorded_s, scale):
            rooms.append(room)
    if not rooms:
        return Headroom(unmeasured=unmeasured, why_none="the load took no CPU time that could be measured")
    rooms.sort(key=lambda room: room.factor)
    return Headroom(rooms[0].factor, rooms, unmeasured, 1000 * nodes_s / requests)


class _Resource:
    """The busy times of one resource."""

    def __init__(self, steps: _Steps, times_s: Sequence[float | None], idle_share: float, load_s: float) -> None:
        """``load_s`` is the resource's busy time above the idle share in all steps without a fault."""
        self._steps = steps
        self._idle_share = idle_share
        self._load_s = load_s
        self._busy_s = list(accumulate((time_s or 0.0 for time_s in times_s), initial=0.0))
        has_gaps = (time_s is None or step in steps.disturbed for step, time_s in enumerate(times_s))
        self._gaps = list(accumulate(has_gaps, initial=0))
        """Running count of the steps that have a fault or no reading."""

    def uses(self, demand: Demand, peaks: Sequence[Peak]) -> Iterator[_Use]:
        """Yield the use in each window and at its peak."""
        windows = [peak.window for peak in peaks if self._is_measured(peak.window.steps)]
        busiest = max(windows, key=self._share_in, default=None)
        # A request during a fault costs as much as in the busiest window, and no less than the run's mean.
        mean_cost_s = self._load_s / max(1, self._steps.healthy_count(demand.done_s))
        hidden_cost_s = mean_cost_s if busiest is None else max(mean_cost_s, self._cost_s(busiest, demand))
        for window, period, per_s in peaks:
            if not self._is_measured(window.steps):
                yield _Use(hidden_cost_s * per_s, period, is_estimated=True)
                continue
            yield _Use(self._share_in(window), window.period, is_estimated=False)
            if period != window.period:
                share = self._checked(self._cost_s(window, demand) * per_s, period, demand)
                yield _Use(share, period, is_estimated=True)
                if period.count(demand.of_crowds_s) > period.count(demand.due_s) / 2:
                    yield from self._single_steps(period)

    def _single_steps(self, period: Period) -> Iterator[_Use]:
        """Yield the use in each step of a crowd or a storm, whose requests may cost more than the window's others."""
        for step in self._steps.overlapping(period):
            window = Window(range(step, step + 1), self._steps.periods[step])
            if self._is_measured(window.steps):
                yield _Use(self._share_in(window), window.period, is_estimated=False)

    def _share_in(self, window: Window) -> float:
        return self._load_in(window.steps) / window.period.length_s

    def _cost_s(self, window: Window, demand: Demand) -> float:
        return self._load_in(window.steps) / max(1, window.period.count(demand.done_s))

    def _checked(self, share: float, period: Period, demand: Demand) -> float:
        """Return the estimated share of a peak, with a margin if the peak's steps are too long to show that share."""
        steps = self._steps.overlapping(demand.with_spill(period, self._steps.second_s))
        if period.length_s < self._steps.periods[steps.start].length_s - ROUNDING_S:
            share *= _MARGIN
        # The peak's work can't exceed all work in its steps.
        return min(share, self._load_in(steps) / period.length_s) if self._is_measured(steps) else share

    def _is_measured(self, steps: range) -> bool:
        return steps.stop < len(self._steps.edges_s) and self._gaps[steps.stop] == self._gaps[steps.start]

    def _load_in(self, steps: range) -> float:
        """Return the busy time above the idle share."""
        length_s = self._steps.edges_s[steps.stop] - self._steps.edges_s[steps.start]
        return self._busy_s[steps.stop] - self._busy_s[steps.start] - self._idle_share * length_s


def _hidden_rush(load: Load, steps: _Steps) -> _Rush | None:
    """Return the highest rate of arrivals, or number of users, during a fault; None if no drivers came then, or only then.

    The requests that were due understate that load, because a fault ends visits early, and keeps users waiting.
    """
    arrivals_s = load.arrivals.due_s
    usual_steps = [step for step in steps.healthy if arrivals_s and steps.periods[step].from_s <= arrivals_s[-1]]
    if load.users:
        levels = load.users
        usual_levels = [users for period, users in levels.items() if not steps.has_fault(period)]
    else:
        windows = windows_of(load.arrivals, steps.edges_s, steps.second_s)
        peaks = peaks_of(load.arrivals, load.arrivals, windows, steps.edges_s, steps.second_s)
        levels = {peak.period: peak.per_s for peak in peaks}
        usual_periods = (steps.periods[step] for step in usual_steps)
        usual_levels = [period.count(arrivals_s) / period.length_s for period in usual_periods]
    period = max(filter(steps.has_fault, levels), key=levels.__getitem__, default=None)
    if period is None or not any(usual_levels):
        return None
    return _Rush(period, levels[period] / fmean(usual_levels), usual_steps)


def _room(
    name: str, uses: Sequence[_Use], idle_share: float, due_s: Sequence[float], scale: float
) -> ResourceRoom | None:
    """Return the room of a resource in its busiest period; None if the load doesn't use the resource."""
    busiest = max(uses, default=None)
    if busiest is None or (busiest.share <= 0 and idle_share < SATURATED):
        return None
    # A faster clock packs the requests closer together, but heartbeats follow the wall clock.
    load_share = max(0.0, busiest.share) / scale
    period = busiest.period
    return ResourceRoom(
        name=name,
        factor=(SATURATED - idle_share) / load_share if idle_share < SATURATED else 0.0,
        busy_share=idle_share + load_share,
        idle_share=idle_share,
        at_s=period.from_s,
        until_s=period.until_s,
        requests_per_s=period.count(due_s) / period.length_s / scale,
        is_saturated=any(idle_share + use.share >= SATURATED for use in uses if not use.is_estimated),
        is_estimated=busiest.is_estimated,
    )
