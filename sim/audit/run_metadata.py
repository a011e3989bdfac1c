"""Reads a run's metadata from the history: mode and time scale, faults, memberships, gauges."""

from collections import Counter
from dataclasses import dataclass, field
from itertools import chain, repeat
from math import inf
from pathlib import Path
from typing import Any, NamedTuple

from sim.errors import AuditError
from sim.history import HistoryError, Json, read_history

LEAP_MIN_S = 300.0
"""Smallest jump of its clock that a node takes for a leap."""
_ROUNDING_NS = 2e6
"""Error of a time that was converted from a node's milliseconds."""
GOSSIP_FAULTS = frozenset({"broker_crash", "broker_pause", "gossip_loss", "gossip_repeat"})
_TIMED_FAULTS = GOSSIP_FAULTS | {"crash", "partition", "one_way"}


class Fault(NamedTuple):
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
    is_from_boot: bool = False
    """Whether the node has started with the wrong clock, and so has seen only the correction."""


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
    heal_line: int | None = None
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

    def civil_ms(self, time_ns: int) -> int | None:
        """Return the scenario's time at a time of the history, if known."""
        if self.civil_start_ms is None:
            return None
        return self.civil_start_ms + int(time_ns / 1_000_000 * self.scale)

    def kinds(self) -> frozenset[str]:
        """Return the kinds of faults there were."""
        return frozenset(fault.kind for fault in self.faults)

    def bent_clocks(self) -> frozenset[str | None]:
        """Return the nodes whose clocks were changed by faults."""
        return frozenset(fault.node for fault in self.faults if fault.kind.startswith("clock_"))

    def has_one_fault_at_most(self) -> bool:
        """Whether the run is simple enough for P7's time limits: at most one crash, cut, or disturbance of gossip.

        Faults of one kind that begin together count as one, such as the two directions of a cut.
        """
        begun = {(fault.kind, fault.node, fault.time_ns // 10**9) for fault in self.faults if fault.state == "broken"}
        process_ends = Counter(node_id for node_id, _ in {(gauge.node, gauge.line) for gauge in self.gauges})
        process_ends.subtract(node_id for _, node_id, _ in begun if node_id)
        has_restarts = bool(self.restarts) or any(ends > 1 for ends in process_ends.values())
        return len(begun) <= 1 and self.kinds() <= _TIMED_FAULTS and not has_restarts

    def leaps(self, node_id: str) -> list[Fault]:
        """Return the beginnings of the faults that may make a node's clock leap, at once or when they are corrected."""
        return [fault for fault in self.faults if fault.node == node_id and fault.clock_error_s >= LEAP_MIN_S]

    def believed_error_s(self, node_id: str) -> float:
        """Return the sum of a node's drifts and of its jumps that are too small for a leap."""
        return sum(
            fault.clock_error_s for fault in self.faults if fault.node == node_id and abs(fault.jump_s) < LEAP_MIN_S
        )

    def clock_error_ms(self, node_id: str) -> int:
        """Return how wrong the dates of a node's records may be. Only events have a true time."""
        return round(1000 * sum(fault.clock_error_s for fault in self.faults if fault.node == node_id))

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

    def is_undisturbed(self, node_id: str, from_s: float, until_s: float) -> bool:
        """Whether a node had none of the scenario's faults during a period, given in seconds of the run."""
        return all(fault.node != node_id for fault in self.faults_during(from_s * 1e9, until_s * 1e9))

    def faults_during(self, from_ns: float, until_ns: float) -> list[Fault]:
        """Return a record of each fault that was active at some time of a period."""
        active: Counter[Fault] = Counter()
        within = []
        for fault in self.faults:
            if fault.time_ns < from_ns:
                alike = fault._replace(line=0, time_ns=0, state=None, clock_error_s=0.0, jump_s=0.0, is_from_boot=False)
                active[alike] += (fault.state == "broken") - (fault.state == "mended")
            elif fault.time_ns <= until_ns:
                within.append(fault)
        return [*within, *+active]

    def take(self, path: Path, line: Json) -> None:
        """Process a line of ``run`` or ``nemesis``. Raises ``AuditError`` naming file and line."""
        if line["process"] == "nemesis":
            self.faults.append(_fault(path, line))
        elif line["f"] in self.observations:
            seen = Observation(line["index"], line["time_ns"], _text(path, line, "node") or "", _value(line))
            self.observations[line["f"]].append(seen)
        else:
            self._take_record(path, line)

    def _take_record(self, path: Path, line: Json) -> None:
        f = line["f"]
        if f == "begin":
            self._begin(path, line)
        elif f == "heal":
            self.heal_ns = line["time_ns"]
            self.heal_line = line["index"]
        elif f == "calm":
            self.is_calm = True
        elif f == "restart":
            self.restarts.append(_restart(path, line))
        elif f == "gauges":
            self.gauges += _gauges(path, line)
        elif f == "agreement":
            self.late_views += _late_views(path, line)
            self.agreed_views = len(_value(line).get("after_ms") or ())
        elif f == "members":
            self.members.append(_members(path, line))
        elif f == "workers":
            self._workers(path, line)
        elif f == "superseded":
            act = line["time_ns"], _text(path, line, "node") or "", str(_value(line).get("what"))
            self.superseded_acts.append(act)
        elif f == "sent":
            self.undelivered += [read_on_disk(path, line, record) for record in _value(line).get("on_disk") or ()]
        elif f == "copy":
            self.copied[_text(path, line, "key") or ""] = None
        elif f == "end":
            self.ended = True
            clocks_ms = _value(line).get("clocks_ms") or {}
            if not isinstance(clocks_ms, dict) or not all(type(time_ms) is int for time_ms in clocks_ms.values()):
                raise _error(path, line, f"clocks_ms {clocks_ms!r}; expected a time for each node")
            self.clocks_ms = clocks_ms
            self.has_true_times = "true_times_ms" in _value(line)
            self.true_times_ms = _value(line).get("true_times_ms", {})
            self.confirmed_ns = _value(line).get("confirmed_ns")

    def _workers(self, path: Path, line: Json) -> None:
        workers = _value(line).get("workers")
        if not isinstance(workers, list) or not all(map(_is_worker, workers)):
            raise _error(path, line, f"workers: expected the number and uncertainty_ns of each; found {workers!r}")
        self.uncertainty_ns = {worker["worker"]: worker["uncertainty_ns"] for worker in workers}
        self.lost_workers = [worker["worker"] for worker in workers if worker.get("lost")]

    def _begin(self, path: Path, line: Json) -> None:
        value = _value(line)
        mode = value.get("mode")
        civil_start_ms = value.get("civil_start_ms")
        scale = value.get("scale", 1.0)
        if mode is not None and not isinstance(mode, str):
            raise _error(path, line, f"mode {mode!r} is not a string")
        if civil_start_ms is not None and type(civil_start_ms) is not int:
            raise _error(path, line, f"civil_start_ms {civil_start_ms!r} is not a number")
        if not _is_number(scale) or scale <= 0:
            raise _error(path, line, f"scale {scale!r} is not a positive number")
        limits = value.get("limits", {})
        if not isinstance(limits, dict) or not all(map(_is_number, limits.values())):
            raise _error(path, line, f"limits {limits!r}; expected a number for each limit")
        self.limits = NodeLimits(**{name: limits[name] for name in NodeLimits._fields if name in limits})
        self.mode = mode
        self.has_retry_after = mode == "virtual" or value.get("has_retry_after") is True
        self.may_have_proxy = mode == "remote" or value.get("has_proxy", mode != "virtual") is True
        self.civil_start_ms = civil_start_ms
        self.scale = scale


def has_nodes(path: Path) -> bool:
    """Whether nodes answered the requests of a history. True for an unreadable history, whose reader reports
    the error.
    """
    return mode_of(path) not in ("model", "ocpp")


def mode_of(path: Path) -> str | None:
    """Return the mode in a history's first line; None if that can't be read."""
    try:
        first = next(read_history(path), {})
    except HistoryError:
        return None
    return _value(first).get("mode")


def read_on_disk(path: Path, line: Json, record: Any) -> OnDisk:
    """Return one of a line's records of what was durable. Raises ``AuditError``."""
    match record:
        case [str(), int() | str(), int(), bool() | None]:
            return OnDisk(*record)
    raise _error(path, line, f"on_disk {record!r}; expected a point or trip, a seq or status, a seq and a boolean")


def _fault(path: Path, line: Json) -> Fault:
    value = _value(line)
    state = value.get("state")
    known_state = state if isinstance(state, str) else None
    node = _text(path, line, "node")
    error_s = _clock_error_s(value) if state == "broken" else 0.0
    fault = Fault(line["index"], line["time_ns"], line["f"], node, known_state, _cuts_only_broker(value), error_s)
    if state == "broken" and _is_number(value.get("by_s")):
        return fault._replace(jump_s=value["by_s"], is_from_boot=value.get("from_boot") is True)
    return fault


def _clock_error_s(fault: Json) -> float:
    by_s, ppm, for_s = (abs(fault[name]) if _is_number(fault.get(name)) else 0 for name in ("by_s", "ppm", "for_s"))
    return by_s + ppm / 1e6 * for_s


def _restart(path: Path, line: Json) -> Restart:
    node = _text(path, line, "node")
    after_line = _value(line).get("after_line")
    before_line = _value(line).get("before_line")
    if node is None or type(after_line) is not int or type(before_line) is not int:
        raise _error(path, line, "restart: expected a node, after_line and before_line")
    return Restart(node, after_line, before_line)


def _gauges(path: Path, line: Json) -> list[Gauge]:
    node = _text(path, line, "node")
    told = _value(line).get("gauges")
    if node is None or not isinstance(told, list):
        raise _error(path, line, "gauges: expected a node and a list of gauges")
    found = []
    for gauge in told:
        whole = isinstance(gauge, dict) and isinstance(gauge.get("name"), str)
        if not whole or not (_is_number(gauge.get("value")) and _is_number(gauge.get("bound"))):
            raise _error(path, line, f"gauges: expected name, value and bound; found {gauge!r}")
        found.append(Gauge(line["index"], node, gauge["name"], gauge["value"], gauge["bound"], line["time_ns"]))
    return found


def _late_views(path: Path, line: Json) -> list[LateView]:
    value = _value(line)
    within_ms = value.get("within_ms")
    late = value.get("late")
    if type(within_ms) is not int or not isinstance(late, list):
        raise _error(path, line, "agreement: expected within_ms and a list of those that were late")
    found = []
    for view in late:
        whole = isinstance(view, dict) and isinstance(view.get("node"), str) and isinstance(view.get("point"), str)
        if not whole or not isinstance(view.get("after_ms"), int | None):
            raise _error(path, line, f"agreement: expected node, point and after_ms; found {view!r}")
        found.append(LateView(view["node"], view["point"], view["after_ms"], within_ms))
    return found


def _members(path: Path, line: Json) -> Members:
    node = _text(path, line, "node")
    told = _value(line)
    epoch = told.get("epoch")
    nodes = told.get("nodes")
    if node is None or type(epoch) is not int or not isinstance(nodes, dict):
        raise _error(path, line, "members: expected a node, its epoch, and what it believes of others")
    for name, believed in nodes.items():
        whole = isinstance(believed, list) and len(believed) == 2
        if not whole or not isinstance(believed[0], str) or type(believed[1]) is not int:
            raise _error(path, line, f"members: expected state and epoch of {name}; found {believed!r}")
    return Members(line["time_ns"], node, epoch, {name: (state, at) for name, (state, at) in nodes.items()})


def _cuts_only_broker(fault: Json) -> bool:
    groups = fault.get("groups")
    is_broker_apart = isinstance(groups, list) and groups[1:] == [["broker"]]
    return is_broker_apart or ["broker"] in (fault.get("from"), fault.get("to"))


def _value(line: Json) -> dict[str, Any]:
    value = line.get("value")
    return value if isinstance(value, dict) else {}


def _text(path: Path, line: Json, name: str) -> str | None:
    value = line.get(name)
    if value is not None and not isinstance(value, str):
        raise _error(path, line, f"{name} {value!r} is not a string")
    return value


def _is_worker(value: Any) -> bool:
    names = ("worker", "uncertainty_ns")
    return isinstance(value, dict) and all(type(value.get(name)) is int and value[name] >= 0 for name in names)


def _is_number(value: Any) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool)


def _error(path: Path, line: Json, text: str) -> AuditError:
    return AuditError(f"{path}:{line['index'] + 1}: {text}")
