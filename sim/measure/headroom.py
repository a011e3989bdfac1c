"""Headroom: how many times a run's load the nodes would take, by the utilisation law.

A resource's busy share above its idle share grows in proportion to the load. So the resource has room for
``(SATURATED - idle) / (busy - idle)`` times the load of its busiest window. Times are the history's, unless stated otherwise.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby, pairwise
from math import inf
from typing import NamedTuple

from sim.measure.faults.effects import Fault
from sim.measure.node_record import BusyTimes
from sim.measure.recording import Recording
from sim.util.wording import listed

SATURATED = 0.85
"""Busy share from which a process counts as the bottleneck: requests come in bursts, so queues grow before 100 %."""
WINDOW_REQUESTS_MIN = 300
"""Fewest requests of a window. With fewer requests, the busiest window would mostly show chance."""
_IDLE_S_MIN = 10
"""Shortest time without requests that shows an idle share. That time covers several rounds of heartbeats."""
_AFTER_CROWD_S = 1
"""Time after a crowd's last response in which its winners cancel, and gossip spreads the changes."""

Period = tuple[float, float]


@dataclass(frozen=True, slots=True)
class ResourceRoom:
    """The room that one resource had in its busiest window. Shares and rates refer to the scenario's own pace."""

    name: str
    """A node's id for its event loop, ``ID writer``, ``shared cores``, or ``broker``."""
    factor: float
    """How many times the load would keep the resource 85 % busy."""
    busy_share: float
    idle_share: float
    """Busy share without any request; 0 if the run had no quiet time, which makes ``factor`` cautious."""
    at_s: float
    """Beginning of the window, in the history's time."""
    until_s: float
    """End of the window. With few requests the window is long, and so averages over a peak."""
    requests_per_s: float
    """Requests to all nodes in the window, with the calls of stations."""
    is_saturated: bool
    """Whether the resource was saturated as the run was played. Work was then turned away or late, so ``factor`` is too high."""


@dataclass(frozen=True, slots=True)
class Headroom:
    """The room of a run's resources, or the reason why the run gives no figure."""

    factor: float | None = None
    """The least factor of all resources; None if there is no figure."""
    resources: list[ResourceRoom] = field(default_factory=list)
    """The resources that the load used, the first to run out first."""
    unmeasured: list[str] = field(default_factory=list)
    """The resources whose busy time the run couldn't measure, and which may run out earlier."""
    cpu_per_request_ms: float | None = None
    """CPU time of all nodes' event loops for one request, above their idle use."""
    why_none: str = ""
    """The reason why there is no figure."""


class _Step(NamedTuple):
    number: int
    from_s: float
    length_s: float
    requests: int


def headroom(
    busy: BusyTimes, node_ids: Collection[str], requests_s: Iterable[float], events: Iterable[Period], scale: float
) -> Headroom:
    """Return the headroom of a run.

    ``requests_s`` has the time at which each request was sent. ``events`` are the periods that are no steady load.
    ``scale`` is the scenario's seconds per second of the history.
    """
    unmeasured = [name for name, times_s in busy.seconds.items() if all(time_s is None for time_s in times_s)]
    if len(unmeasured) == len(busy.seconds):
        return Headroom(
            why_none="the run has no record of the nodes' CPU time (virtual.cpu: none, or an older version)"
        )
    all_steps = _steps(busy.ends_s, sorted(requests_s))
    steady_steps = _without_events(all_steps, busy.ends_s, events)
    # The drivers who are sent away at the end all cancel or unplug at once, which is no load.
    loaded_steps = [step for step in steady_steps if busy.left_s is None or busy.ends_s[step.number] <= busy.left_s]
    windows = _windows(loaded_steps)
    if not windows:
        requests = _requests(loaded_steps)
        where = " outside faults and crowds" if _requests(steady_steps) < _requests(all_steps) else ""
        return Headroom(why_none=f"an estimate needs {WINDOW_REQUESTS_MIN} requests{where}, and the run had {requests}")

    quiet_periods = list(_quiet_periods(steady_steps))
    rooms = []
    unmeasured = []
    nodes_s = 0.0
    for name, times_s in busy.seconds.items():
        mean_share = _share(times_s, loaded_steps)
        if mean_share is None:
            unmeasured.append(name)
            continue
        # The least share is the cautious choice: a quiet period may still have work that earlier requests have left.
        quiet_shares = [_share(times_s, period) for period in quiet_periods]
        idle_share = min((share for share in quiet_shares if share is not None), default=0.0)
        if room := _room(name, times_s, windows, idle_share, scale):
            rooms.append(room)
        if name in node_ids:
            nodes_s += max(0.0, mean_share - idle_share) * _length_s(loaded_steps)
    if silent_nodes := [name for name in unmeasured if name in node_ids]:
        return Headroom(unmeasured=unmeasured, why_none=f"the CPU time of {listed(silent_nodes)} was not measured")
    if not rooms:
        return Headroom(unmeasured=unmeasured, why_none="the load took no CPU time that could be measured")
    rooms.sort(key=lambda room: room.factor)
    return Headroom(rooms[0].factor, rooms, unmeasured, 1000 * nodes_s / _requests(loaded_steps))


def events_of(recording: Recording, faults: Iterable[Fault]) -> Iterator[Period]:
    """Yield the period of each fault with its recovery, and of each crowd."""
    for fault in faults:
        yield fault.broken.at_s, fault.mended_s + (fault.lingered_s or 0.0)
    operations = recording.operations
    for crowds in recording.crowd_rows.values():
        for rows in crowds.values():
            first_ns = min(operations.intended_ns[row] for row in rows)
            last_ns = max(max(operations.sent_ns[row], operations.done_ns[row]) for row in rows)
            yield first_ns / 1e9, last_ns / 1e9 + _AFTER_CROWD_S


def _steps(ends_s: Sequence[float], ordered_requests_s: Sequence[float]) -> list[_Step]:
    steps = []
    for number, (from_s, until_s) in enumerate(pairwise([0.0, *ends_s])):
        requests = bisect_left(ordered_requests_s, until_s) - bisect_left(ordered_requests_s, from_s)
        steps.append(_Step(number, from_s, until_s - from_s, requests))
    return steps


def _without_events(steps: Sequence[_Step], ends_s: Sequence[float], events: Iterable[Period]) -> list[_Step]:
    """Return the steps that no event overlaps."""
    disturbed: set[int] = set()
    for from_s, until_s in events:
        disturbed.update(range(bisect_right(ends_s, from_s), bisect_left(ends_s, until_s) + 1))
    return [step for step in steps if step.number not in disturbed]


def _windows(steps: Sequence[_Step]) -> list[list[_Step]]:
    """Join steps into windows of enough requests. The last window is counted from the end, so that it has the remainder."""

    def is_window(group: Sequence[_Step]) -> bool:
        return _requests(group) >= WINDOW_REQUESTS_MIN

    def from_first_request(ordered: Sequence[_Step]) -> Sequence[_Step]:
        first = next((at for at, step in enumerate(ordered) if step.requests), len(ordered))
        return ordered[first:]

    last_window = next(_joined(from_first_request(steps[::-1]), is_window), None)
    return [] if last_window is None else [*_joined(from_first_request(steps), is_window), last_window[::-1]]


def _quiet_periods(steps: Iterable[_Step]) -> Iterator[list[_Step]]:
    """Yield periods without any request that are long enough to show an idle share."""
    for has_requests, group in groupby(steps, key=lambda step: step.requests > 0):
        if not has_requests:
            yield from _joined(group, lambda period: _length_s(period) >= _IDLE_S_MIN)


def _joined(steps: Iterable[_Step], is_complete: Callable[[Sequence[_Step]], bool]) -> Iterator[list[_Step]]:
    """Yield groups of consecutive steps, each as soon as it is complete. An incomplete remainder is dropped."""
    group: list[_Step] = []
    for step in steps:
        group.append(step)
        if is_complete(group):
            yield group
            group = []


def _room(
    name: str, times_s: Sequence[float | None], windows: Sequence[Sequence[_Step]], idle_share: float, scale: float
) -> ResourceRoom | None:
    """Return the room of a resource in its busiest window; None if the load doesn't use the resource."""
    shares = [_share(times_s, window) or 0.0 for window in windows]
    played_share = max(shares)
    window = windows[shares.index(played_share)]
    # A faster clock packs the requests closer together, but heartbeats follow the wall clock.
    load_share = max(0.0, played_share - idle_share) / scale
    factor = _factor(idle_share, load_share)
    if factor == inf:
        return None
    return ResourceRoom(
        name=name,
        factor=factor,
        busy_share=idle_share + load_share,
        idle_share=idle_share,
        at_s=window[0].from_s,
        until_s=window[-1].from_s + window[-1].length_s,
        requests_per_s=_requests(window) / _length_s(window) / scale,
        is_saturated=played_share >= SATURATED,
    )


def _factor(idle_share: float, load_share: float) -> float:
    if idle_share >= SATURATED:
        return 0.0
    return (SATURATED - idle_share) / load_share if load_share else inf


def _share(times_s: Sequence[float | None], steps: Iterable[_Step]) -> float | None:
    """Return a resource's busy share in those of the steps that were measured; None if none was."""
    measured = [step for step in steps if times_s[step.number] is not None]
    return sum(times_s[step.number] or 0.0 for step in measured) / _length_s(measured) if measured else None


def _requests(steps: Iterable[_Step]) -> int:
    return sum(step.requests for step in steps)


def _length_s(steps: Iterable[_Step]) -> float:
    return sum(step.length_s for step in steps)
