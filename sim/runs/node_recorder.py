"""Turns readings of the nodes into the record of the nodes over time, in virtual time and on real nodes alike."""

from bisect import bisect_right
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from nodes.domain.cluster import NodeState
from nodes.features.load_tests.activity import Activity, Period
from sim.measure.node_record import NodeRecord, NodeUsage, Suspicion, step_ends_s
from sim.measure.throughput import grid_step_s
from sim.scenario.schedules.plan import plan_faults
from sim.scenario.schema import Scenario

_EARLY_S_MAX = 0.05
"""How long before a step's beginning a period may begin, and still belong to that step. Real nodes are read a little early."""
_LATER_STEP_SHARE = 0.005
"""Least length of a step after the load, as a share of the time so far. Visits may last far longer than the load."""


class Counters(NamedTuple):
    """The running totals of a node or another resource at one moment of the history. A figure that it doesn't give is None."""

    at_s: float
    process: float | None
    """What tells the node's process from its next one, whose totals begin anew."""
    cpu_s: float | None
    messages: tuple[int, int] | None = None
    """The MQTT messages that were published, and received."""
    memory_bytes: float | None = None


@dataclass(slots=True)
class _Followed:
    """What the recorder remembers of a node."""

    epoch: int = 0
    period: int = 0
    """The number of the last period that was read."""
    read_s: float = 0.0
    periods: list[Period] = field(default_factory=list)
    """The periods of the present step."""
    suspicions: dict[str, Suspicion] = field(default_factory=dict)
    """The suspicions that haven't ended, by the suspected peer."""


class NodeRecorder:
    """Collects the record.

    A sampler reads every resource for ``begin``, for ``end_step`` at each of ``ends_s``, and afterwards for
    ``end_later_step`` at each ``later_end_s``.
    """

    def __init__(self, scenario: Scenario, node_ids: list[str], scale: float) -> None:
        """``scale``: the scenario's seconds per second of the history."""
        load_s = scenario.time.duration_s / scale
        step_s = grid_step_s(load_s, [fault.for_s / scale for fault in plan_faults(scenario)])
        self.ends_s = step_ends_s(load_s, step_s)
        self.record = NodeRecord(step_s, {node_id: NodeUsage() for node_id in node_ids})
        self._nodes = {node_id: _Followed() for node_id in node_ids}
        self._counters: dict[str, Counters] = {}
        """The latest counters of each resource."""
        self._step_began_s = 0.0

    @property
    def later_end_s(self) -> float:
        """When the present step ends, if the load is over."""
        return self._step_began_s + max(self.record.step_s, _LATER_STEP_SHARE * self._step_began_s)

    def last_period(self, node_id: str) -> int:
        """Return the number of the last period of a node's activity that was added."""
        return self._nodes[node_id].period

    def add_activity(self, node_id: str, at_s: float, activity: Activity) -> None:
        """Add the activity that was read from a node at ``at_s``. Only the activity of the load counts.

        A period belongs to the step in which it began, also if its node answered only much later.
        """
        node = self._nodes[node_id]
        if activity.epoch != node.epoch:
            self.end_process(node_id)
            node.period = 0
        node.epoch = activity.epoch
        node.read_s = at_s
        offset_s = at_s - activity.now_s
        for period in activity.periods:
            if period.number <= node.period:  # two readings were under way at once
                continue
            node.period = period.number
            began_s = period.began_s + offset_s
            step = bisect_right(self.ends_s, began_s + _EARLY_S_MAX)
            if step < len(self.record.lines):
                self._add_marks(node_id, step, period)
            elif at_s > 0 and step < len(self.ends_s):
                node.periods.append(period)
            for change in period.changes:
                if (changed_s := max(0.0, round(change.at_s + offset_s, 3))) <= self.ends_s[-1]:
                    self._note_change(node_id, change.peer, change.state, changed_s)

    def end_process(self, node_id: str) -> None:
        """End a node's suspicions at its last reading, because the process that held them is gone."""
        node = self._nodes[node_id]
        for suspicion in node.suspicions.values() if node.read_s <= self.ends_s[-1] else ():
            suspicion.until_s = round(max(0.0, node.read_s), 3)
        node.suspicions.clear()

    def begin(self, counters: dict[str, Counters], resources: Iterable[str]) -> None:
        """Begin the first step with the counters of those ``resources`` that gave any."""
        self._counters = dict(counters)
        self.record.busy.seconds = {name: [] for name in resources}

    def end_step(self, at_s: float, counters: dict[str, Counters]) -> None:
        """End a step of the load with the counters of the resources that gave any."""
        step = len(self.record.lines)
        self.record.lines.append({})
        self.record.mailboxes.append({})
        for node_id, node in self._nodes.items():
            usage = self.record.nodes[node_id]
            _append(usage, self._counters.get(node_id), counters.get(node_id), at_s - self._step_began_s)
            for period in node.periods:
                self._add_marks(node_id, step, period)
            node.periods.clear()
        self.end_later_step(at_s, counters)

    def end_later_step(self, at_s: float, counters: dict[str, Counters]) -> None:
        """End a step of which only the busy times are recorded."""
        step_s = at_s - self._step_began_s
        if step_s > 0:
            self.record.busy.ends_s.append(at_s)
            for name, times_s in self.record.busy.seconds.items():
                share = _cpu_share(self._counters.get(name), counters.get(name), step_s)
                times_s.append(None if share is None else round(share * step_s, 6))
        self._counters |= counters
        self._step_began_s = at_s

    def note_departure(self, at_s: float) -> None:
        """Note that the last driver has left, or that the remaining drivers are sent away."""
        self.record.busy.left_s = at_s

    def _add_marks(self, node_id: str, step: int, period: Period) -> None:
        """Raise the high-water marks of a step that has ended to those of a period."""
        usage = self.record.nodes[node_id]
        usage.admission_max[step] = max(usage.admission_max[step] or 0, period.admission)
        usage.line_max[step] = max([usage.line_max[step] or 0, *period.lines.values()])
        usage.mailbox_max[step] = max([usage.mailbox_max[step] or 0, *period.mailboxes.values()])
        _raise_to(self.record.lines[step], period.lines)
        _raise_to(self.record.mailboxes[step], period.mailboxes)

    def _note_change(self, node_id: str, peer: str, state: NodeState, at_s: float) -> None:
        suspicions = self._nodes[node_id].suspicions
        if (earlier := suspicions.pop(peer, None)) is not None:
            earlier.until_s = at_s
        if state not in (NodeState.ALIVE, NodeState.UNKNOWN):
            suspicions[peer] = Suspicion(node_id, peer, state.value.lower(), at_s)
            self.record.suspicions.append(suspicions[peer])


def _append(usage: NodeUsage, before: Counters | None, after: Counters | None, step_s: float) -> None:
    """Append a step to each series of a node. Rates need two readings of one process."""
    published = received = None
    if before and after and before.process == after.process:
        if before.messages and after.messages:
            passed_s = _passed_s(before, after, step_s)
            published = round((after.messages[0] - before.messages[0]) / passed_s, 3)
            received = round((after.messages[1] - before.messages[1]) / passed_s, 3)
    elif after:
        usage.last_start = len(usage.cpu_share)
    cpu_share = _cpu_share(before, after, step_s)
    usage.cpu_share.append(None if cpu_share is None else round(cpu_share, 5))
    usage.published.append(published)
    usage.received.append(received)
    usage.admission_max.append(None)
    usage.line_max.append(None)
    usage.mailbox_max.append(None)
    usage.memory_mb.append(round(after.memory_bytes / 1e6, 1) if after and after.memory_bytes else None)


def _cpu_share(before: Counters | None, after: Counters | None, step_s: float) -> float | None:
    """Return the share of a step in which a resource was busy; None without two readings of one process."""
    if not before or not after or before.process != after.process or before.cpu_s is None or after.cpu_s is None:
        return None
    return max(0.0, after.cpu_s - before.cpu_s) / _passed_s(before, after, step_s)


def _passed_s(before: Counters, after: Counters, step_s: float) -> float:
    """Return the time between two readings. A late reading is followed by one too soon for the 10 ms in which CPU time is counted."""
    return max(after.at_s - before.at_s, step_s)


def _raise_to(marks: dict[str, int], others: dict[str, int]) -> None:
    for name, length in others.items():
        if length > marks.get(name, 0):
            marks[name] = length
