"""Reads a run's metadata from the history: mode and time scale, faults, memberships, gauges."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import chain, repeat
from math import inf
from numbers import Real
from pathlib import Path
from typing import Any, NamedTuple

from sim.audit.fault_kinds import GOSSIP_FAULTS, TIMED_FAULTS
from sim.errors import AuditError
from sim.records.history import HistoryError, Json, read_history

LEAP_MIN_S = 300.0
"""Smallest jump of its clock that a node takes for a leap."""
_ROUNDING_NS = 2e6
"""Error of a time that was converted from a node's milliseconds."""


@dataclass(slots=True)
class Fault:
    """The beginning or end of a fault."""

    line: int
    """Index of the fault's line in the history, from 0."""
    time_ns: int
    kind: str
    node: str | None
    state: str | None = None
    """``broken``, ``mending`` or ``mended``."""
    cuts_only_broker: bool = False
    """Whether the fault is a partition that leaves all links intact except some to or from the broker."""
    clock_error_s: float = 0.0
    """Largest error of the node's clock that the fault causes; only in the record of its beginning."""
    jump_s: float = 0.0
    """Size of a jump of the clock, with its sign; only in the record of its beginning."""
    drift_s: float = 0.0
    """Error that a drift of the clock has reached at the drift's end, with its sign; only in the record of its beginning."""
    at_s: float | None = None
    """The fault's time in the scenario, which tells the records of overlapping faults of one kind apart."""
    is_from_boot: bool = False
    """Whether the node has started with the wrong clock, and so has seen only the correction."""
    sides: Sequence[Sequence[str]] = ()
    """The groups of a partition, or the two ends of a cut in one direction."""

    def may_separate(self, pair: set[str]) -> bool:
        """Whether the fault may delay or lose the calls between two nodes."""
        splits = [len(pair.intersection(side)) == 1 for side in self.sides]
        if splits:  # a partition's first group also has the hosts that no group lists
            return any(splits[1:]) if self.kind == "partition" else all(splits)
        return self.node in (None, *pair) and self.kind not in GOSSIP_FAULTS and not self.clock_error_s


class NodeLimits(NamedTuple):
    """The nodes' limits from which the audit's bounds follow, named as in ``nodes.config``.

    The defaults are the audit's own copies: a history records only the limits that differ.
    """

    answer_retention_s: float = 86_400
    probe_interval_ms: float = 10_000
    probe_timeout_ms: float = 3_000
    anti_entropy_ms: float = 5_000
    anti_entropy_retry_ms_max: float = 60_000
    small_network_nodes: float = 8
    home_wait_ms: float = 1_000
    suspicion_mult: float = 3
    suspicion_max_mult: float = 4
    point_gossip_ms: float = 1_000
    digest_ms: float = 1_000


class Observation(NamedTuple):
    """Something that a virtual run has seen in a node's memory."""

    line: int
    time_ns: int
    node: str
    value: Json


class OnDisk(NamedTuple):
    """The version that a node's message reported, beside the disk's state when the node sent the message."""

    subject: str
    """The point or trip."""
    reported: int | str
    """The point's ``seq``, or the trip's status."""
    durable_seq: int
    is_key_durable: bool | None
    """Whether the response was durable under its idempotency key; None: nodes don't store such a response."""


class Restart(NamedTuple):
    """A node's restart that the run has observed, but not caused. It lies between two lines of the history."""

    node: str
    after_line: int
    before_line: int


class Members(NamedTuple):
    """One node's membership list at the time of a query."""

    time_ns: int
    node: str
    epoch: int
    """The epoch of the listing node."""
    nodes: dict[str, tuple[str, int]]
    """State and epoch of each other node."""


class LateView(NamedTuple):
    """A view that did not agree with the point's owner in time after the last fault."""

    node: str
    point: str
    after_ms: int | None
    """Time until the view agreed; None: the view never agreed."""
    within_ms: int


class Gauge(NamedTuple):
    """The highest value of a limited quantity in one process of a node."""

    line: int
    """Index of the gauge's line in the history, from 0."""
    node: str
    name: str
    value: float
    bound: float
    time_ns: int = 0
    """When the process ended."""


@dataclass(slots=True)
class RunMetadata:
    """Settings, faults and final measurements of a run, collected from the history."""

    mode: str | None = None
    """``local``, ``compose``, ``remote``, ``virtual`` or ``model``; None: unknown."""
    civil_start_ms: int | None = None
    scale: float = 1.0
    """Seconds of civil time per second of the history."""
    faults: list[Fault] = field(default_factory=list)
    gauges: list[Gauge] = field(default_factory=list)
    late_views: list[LateView] = field(default_factory=list)
    agreed_views: int = 0
    """Number of views whose agreement with their owner was measured."""
    members: list[Members] = field(default_factory=list)
    heal_ns: int | None = None
    """The end of the last fault and start of the liveness phase; None: there was none."""
    end_ns: int = 0
    """Time of the last line."""
    clocks_ms: dict[str, int] = field(default_factory=dict)
    """Each node's clock at the end, as far as known."""
    ended: bool = False
    """Whether the history has the record ``end``."""
    copied: dict[str, None] = field(default_factory=dict)
    """Keys of requests that the network duplicated. The response to the copy may have been lost."""
    uncertainty_ns: dict[int | None, int] = field(default_factory=dict)
    """Maximum difference between a load generator worker's times and the main process's times, by worker."""
    lost_workers: list[int] = field(default_factory=list)
    superseded_acts: list[tuple[int, str, str]] = field(default_factory=list)
    """Actions of processes after a standby had taken over the lock: time, node and description."""
    restarts: list[Restart] = field(default_factory=list)
    has_retry_after: bool = False
    """Whether the history has the ``Retry-After`` of responses. Real runs of version 0.6.0 and older don't."""
    is_calm: bool = False
    """Whether a real run has given the views time to converge after the last fault."""
    limits: NodeLimits = field(default_factory=NodeLimits)
    undelivered: list[OnDisk] = field(default_factory=list)
    """The records of messages that reached no client: those between nodes, and lost responses."""
    may_have_proxy: bool = False
    """Whether a proxy may have answered in place of a node. Real runs of version 0.7.0 and older don't say."""
    observations: dict[str, list[Observation]] = field(default_factory=lambda: {"crashed": [], "setback": []})
    """The records ``crashed`` (how others list a node at the end of its crash) and ``setback`` (a view has gone back)."""
    has_true_times: bool = False
    """Whether the run is virtual, and of a version that records ``true_times_ms``."""
    true_times_ms: dict[str, int] = field(default_factory=dict)
    """The true time of each event of a node whose clock was changed, by the text ``node epoch ver``."""
    confirmed_ns: int | None = None
    """When the operator had confirmed all clocks, after the last fault."""
    assured_per_s: float | None = None
    """Reservations a second that one node's simulated CPU can handle; None if the run assures no rate."""
    expects_fresh_lists: bool = False
    """Whether the run is an exploration's, and provokes no lost responses, which would make nodes doubt one another."""

    def civil_ms(self, time_ns: int) -> int | None:
        """Return the scenario's time at a time of the history, if known."""
        if self.civil_start_ms is None:
            return None
        return self.civil_start_ms + int(time_ns / 1_000_000 * self.scale)

    def begun_ns(self, kind: str, node_id: str | None = None) -> float:
        """Return when the first fault of a kind began, at a given node or anywhere; infinity if the run had none.

        A fault excuses only what happens after its beginning, so no check asks merely whether the run had a fault.
        """
        return next(
            (fault.time_ns for fault in self.faults if fault.kind == kind and node_id in (None, fault.node)), inf
        )

    def first_line(self, *kinds: str) -> float:
        """Return the line at which the first fault of some kinds begins; infinity if the run had none."""
        return next((fault.line for fault in self.faults if fault.kind in kinds), inf)

    def processes(self) -> Counter[str]:
        """Return the number of each node's processes in a virtual run, where each process ends with a line of gauges."""
        return Counter({gauge.line: gauge.node for gauge in self.gauges}.values())

    def mixed_from_ns(self) -> float:
        """Return from when P7's time limits no longer apply. They allow for one crash, cut, or disturbance of gossip.

        Faults of one kind that begin together count as one, such as the two directions of a cut. A restart that the run
        has only observed has no known time, so the limits never apply to a run with such a restart.
        """
        if self.restarts:
            return -inf
        return min(self._second_fault_ns(), self._unplanned_end_ns())

    def _second_fault_ns(self) -> float:
        """Return when the second fault begins, or the first one for whose kind P7 has no time limits."""
        seen = set()
        for fault in (fault for fault in self.faults if fault.state == "broken"):
            seen.add((fault.kind, fault.node, fault.time_ns // 10**9))
            if len(seen) > 1 or fault.kind not in TIMED_FAULTS:
                return fault.time_ns
        return inf

    def _unplanned_end_ns(self) -> float:
        """Return when a process first ended without a recorded crash of its node, and before the end of the run."""
        last_lines = {gauge.node: gauge.line for gauge in self.gauges}
        ends = {gauge.line: gauge for gauge in self.gauges if gauge.line != last_lines[gauge.node]}
        for end in ends.values():
            faults = self.faults_during(end.time_ns, end.time_ns)
            if not any(fault.kind == "crash" and fault.node == end.node for fault in faults):
                return end.time_ns
        return inf

    def leaps(self, node_id: str, until_ns: float = inf) -> list[Fault]:
        """Return the beginnings of the faults that may make a node's clock leap, at once or when they are corrected."""
        begun = (fault for fault, begun_ns, _ in self.clock_faults(node_id) if begun_ns <= until_ns)
        return [fault for fault in begun if fault.clock_error_s >= LEAP_MIN_S]

    def clock_faults(self, node_id: str) -> list[tuple[Fault, float, float]]:
        """Return each fault of a node's clock, with the history's times of its beginning and of its correction."""
        own = [fault for fault in self.faults if fault.node == node_id]
        mended_ns = {(fault.kind, fault.at_s): fault.time_ns for fault in own if fault.state == "mended"}
        return [
            (fault, -inf if fault.is_from_boot else fault.time_ns, mended_ns.get((fault.kind, fault.at_s), inf))
            for fault in own
            if fault.clock_error_s
        ]

    def believed_error_s(self, node_id: str, from_ns: float = -inf, until_ns: float = inf) -> float:
        """Return the sum of a node's drifts, and of its jumps that are too small for a leap, that affect a period.

        After a correction, the node's points may wait for the clock as long as the error was.
        """
        return sum(
            fault.clock_error_s
            for fault, begun_ns, mended_ns in self.clock_faults(node_id)
            if abs(fault.jump_s) < LEAP_MIN_S
            and begun_ns <= until_ns
            and from_ns <= mended_ns + fault.clock_error_s * 1e9
        )

    def clock_error_ms(self, node_id: str, from_ns: float = -inf, until_ns: float = inf) -> int:
        """Return by how much two readings of a node's clock in a period may be wrong against each other."""
        behind_ms, ahead_ms = self.clock_error_range_ms(node_id, from_ns, until_ns)
        return round(ahead_ms - behind_ms)

    def clock_error_range_ms(self, node_id: str, from_ns: float, until_ns: float) -> tuple[float, float]:
        """Return the lowest and the highest error that a node's clock may have had during a period.

        A negative error means that the clock was behind. The range includes 0, and a drift counts with its final error.
        """
        errors_ms = [
            1000 * (fault.jump_s + fault.drift_s)
            for fault, begun_ns, mended_ns in self.clock_faults(node_id)
            if begun_ns <= until_ns and from_ns <= mended_ns
        ]
        return sum(min(0, error_ms) for error_ms in errors_ms), sum(max(0, error_ms) for error_ms in errors_ms)

    def periods(self, node_id: str | None, kind: str) -> list[tuple[float, float]]:
        """Return the periods in which a node had faults whose kind begins with ``kind``."""
        own = [fault for fault in self.faults if fault.node == node_id and fault.kind.startswith(kind)]
        begins = [0 if fault.is_from_boot else fault.time_ns for fault in own if fault.state == "broken"]
        ends = [fault.time_ns for fault in own if fault.state == "mending"]
        return list(zip(sorted(begins), chain(ends, repeat(inf)), strict=False))

    def had_wrong_clock(self, node_id: str | None, from_ns: float, until_ns: float) -> bool:
        """Whether a node's time may have been wrong during a period. After a small step back, points wait for the clock."""
        wrong = self.periods(node_id, "clock_")
        return any(since <= until_ns + _ROUNDING_NS and from_ns <= until + LEAP_MIN_S * 1e9 for since, until in wrong)

    def is_undisturbed(self, node_id: str | None, from_ns: float, until_ns: float) -> bool:
        """Whether a node had none of the scenario's faults during a period."""
        return all(fault.node != node_id for fault in self.faults_during(from_ns, until_ns))

    def faults_during(self, from_ns: float, until_ns: float) -> list[Fault]:
        """Return the beginning of each fault that was active at some time of a period."""
        active: dict[object, list[Fault]] = {}
        for fault in self.faults:
            alike = active.setdefault((fault.kind, fault.node, fault.cuts_only_broker), [])
            if fault.state == "broken" and fault.time_ns <= until_ns:
                alike.append(fault)
            elif fault.state == "mended" and fault.time_ns < from_ns:
                del alike[:1]
        return list(chain(*active.values()))

    def take(self, path: Path, line: Json) -> None:
        """Process a line of ``run`` or ``nemesis``. Raises ``AuditError`` naming file and line."""
        value = _value(line)
        try:
            if line["process"] == "nemesis":
                self.faults.append(_fault(line, value))
            elif line["f"] == "sent":
                self.undelivered += [read_on_disk(path, line, record) for record in value.get("on_disk") or ()]
            elif line["f"] in (*self.observations, "restart", "gauges", "members", "superseded"):
                self._take_node_record(line, _member(line, "node", str), value)
            else:
                self._take_run_record(line, value)
        except ValueError as error:
            raise _error(path, line, f"{line['f']}: {error}") from error

    def _take_node_record(self, line: Json, node: str, value: Json) -> None:
        time_ns = line["time_ns"]
        match line["f"]:
            case "restart":
                self.restarts.append(
                    Restart(node, _member(value, "after_line", int), _member(value, "before_line", int))
                )
            case "gauges":
                for gauge in _member(value, "gauges", list):
                    name = _member(gauge, "name", str)
                    highest = _member(gauge, "value", Real)
                    self.gauges.append(
                        Gauge(line["index"], node, name, highest, _member(gauge, "bound", Real), time_ns)
                    )
            case "members":
                listed = {
                    other: _state_and_epoch(response) for other, response in _member(value, "nodes", dict).items()
                }
                self.members.append(Members(time_ns, node, _member(value, "epoch", int), listed))
            case "superseded":
                self.superseded_acts.append((time_ns, node, str(value.get("what"))))
            case observed:
                self.observations[observed].append(Observation(line["index"], time_ns, node, value))

    def _take_run_record(self, line: Json, value: Json) -> None:
        match line["f"]:
            case "begin":
                self._begin(value)
            case "heal":
                self.heal_ns = line["time_ns"]
            case "calm":
                self.is_calm = True
            case "agreement":
                within_ms = _member(value, "within_ms", int)
                for view in _member(value, "late", list):
                    after_ms = _member(view, "after_ms", int | None)
                    late = LateView(_member(view, "node", str), _member(view, "point", str), after_ms, within_ms)
                    self.late_views.append(late)
                self.agreed_views = len(value.get("after_ms") or ())
            case "workers":
                for worker in _member(value, "workers", list):
                    self._take_worker(worker)
            case "copy":
                self.copied[_member(line, "key", str)] = None
            case "end":
                self.ended = True
                self.clocks_ms = _mapping(value, "clocks_ms", int)
                self.has_true_times = "true_times_ms" in value
                self.true_times_ms = _mapping(value, "true_times_ms", int)
                self.confirmed_ns = value.get("confirmed_ns")

    def _take_worker(self, worker: Json) -> None:
        number = _member(worker, "worker", int)
        self.uncertainty_ns[number] = _member(worker, "uncertainty_ns", int)
        if self.uncertainty_ns[number] < 0:
            raise ValueError(f"the uncertainty_ns of worker {number} is negative")
        if worker.get("lost"):
            self.lost_workers.append(number)

    def _begin(self, value: Json) -> None:
        self.mode = _member(value, "mode", str | None)
        self.civil_start_ms = _member(value, "civil_start_ms", int | None)
        self.scale = _member(value, "scale", Real, 1.0)
        if self.scale <= 0:
            raise ValueError(f"scale {self.scale} is not a positive number")
        limits = _mapping(value, "limits", Real)
        self.limits = NodeLimits(**{name: limits[name] for name in NodeLimits._fields if name in limits})
        self.assured_per_s = _member(value, "assured_per_s", Real | None)
        self.expects_fresh_lists = value.get("expects_fresh_lists") is True
        self.has_retry_after = self.mode == "virtual" or value.get("has_retry_after") is True
        self.may_have_proxy = self.mode == "remote" or value.get("has_proxy", self.mode != "virtual") is True


def has_nodes(path: Path) -> bool:
    """Whether nodes answered the requests of a history. True for an unreadable history, whose reader reports
    the error.
    """
    return mode_of(path) not in ("model", "ocpp")


def mode_of(path: Path) -> str | None:
    """Return the mode in a history's first line; None if that can't be read."""
    return begin_of(path).get("mode")


def begin_of(path: Path) -> Json:
    """Return the content of a history's first line; empty if that can't be read."""
    try:
        return _value(next(read_history(path), {}))
    except HistoryError:
        return {}


def read_on_disk(path: Path, line: Json, record: Any) -> OnDisk:
    """Return one of a line's records of what was durable. Raises ``AuditError``."""
    match record:
        case [str(), int() | str(), int(), bool() | None]:
            return OnDisk(*record)
    raise _error(path, line, f"on_disk {record!r}; expected a point or trip, a seq or status, a seq and a boolean")


def _fault(line: Json, value: Json) -> Fault:
    fault = Fault(line["index"], line["time_ns"], line["f"], _member(line, "node", str | None), value.get("state"))
    fault.cuts_only_broker = _cuts_only_broker(value)
    fault.sides = value.get("groups") or [value[end] for end in ("from", "to") if value.get(end)]
    fault.at_s = value.get("at_s")
    if fault.state == "broken":
        fault.drift_s = _member(value, "ppm", Real, 0) / 1e6 * _member(value, "for_s", Real, 0)
        fault.jump_s = _member(value, "by_s", Real, 0)
        fault.clock_error_s = abs(fault.jump_s) + abs(fault.drift_s)
        fault.is_from_boot = value.get("from_boot") is True
    return fault


def _state_and_epoch(response: object) -> tuple[str, int]:
    match response:
        case [str(state), int(epoch)]:
            return state, epoch
    raise ValueError(f"expected a node's state and epoch; found {response!r}")


def _cuts_only_broker(fault: Json) -> bool:
    groups = fault.get("groups")
    is_broker_apart = isinstance(groups, list) and groups[1:] == [["broker"]]
    return is_broker_apart or ["broker"] in (fault.get("from"), fault.get("to"))


def _value(line: Json) -> Json:
    value = line.get("value")
    return value if isinstance(value, dict) else {}


def _member(record: object, name: str, kind: Any, default: object = None) -> Any:
    """Return a member of a JSON object. Raises ``ValueError`` if the member isn't of the type ``kind``."""
    value = record.get(name, default) if isinstance(record, dict) else None
    if isinstance(value, kind) and not isinstance(value, bool):
        return value
    raise ValueError(f"{name} is missing or wrong: {value!r}")


def _mapping(record: Json, name: str, kind: type) -> Json:
    """Return an optional member of a JSON object that maps names to values of the type ``kind``."""
    mapping = _member(record, name, dict | None) or {}
    return {key: _member(mapping, key, kind) for key in mapping}


def _error(path: Path, line: Json, text: str) -> AuditError:
    """Return an error that names a line of a history."""
    return AuditError(f"{path}:{line['index'] + 1}: {text}")
