"""Metadata of a run: the ``begin`` and ``end`` lines, the nodes' gauges, and the load generator's health."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from pydantic import TypeAdapter, ValidationError

from sim.util.statistics.samples import percentile
from sim.util.wording import count, percent

VIRTUAL = "virtual"
"""Mode of runs in virtual time: the load generator is never late, and latencies are simulated."""

MODEL = "model"
"""Mode of runs without nodes: requests take no time, and the nodes' promises don't apply."""

OCPP = "ocpp"
"""Mode of runs against another central system: there are only stations, and no nodes."""


@dataclass(frozen=True, slots=True)
class RunBegin:
    """The content of a history's ``begin`` line."""

    name: str
    seed: int
    mode: str
    scenario_hash: str
    command: str
    started_ms: int
    """Start of the run in wall-clock time, since the Unix epoch."""
    civil_start_ms: int
    """Start of the run in the scenario's time."""
    scale: float
    """Seconds of the scenario's time per second of the history's."""
    vehicles: int
    points: int
    run_id: str = ""
    through_api: bool = False
    """Whether requests went through the nodes' HTTP API. Applies to virtual runs."""
    planted: str | None = None
    """Name of the planted bug, or None if no bug was planted."""
    versions: dict[str, str] = field(default_factory=dict)
    driver_suffix: str = ""
    """Suffix of the ids of the run's drivers in a remote run, where the nodes also have other clients' data."""
    unused_points: list[str] = field(default_factory=list)
    """Points of the nodes that don't belong to the scenario, in a remote run."""
    ignored: list[str] = field(default_factory=list)
    """Keys of the scenario that had no effect, in a remote run."""
    warnings: list[str] = field(default_factory=list)
    """Probable mistakes in the scenario's demand, and in the files that the scenario names."""
    cpu: str | None = None
    """Name of the CPU profile of a virtual run, or None if computing took no time."""
    marks_crowds: bool = False
    """Whether each request of a crowd names its crowd. False without nodes, and in histories of older versions."""
    users: int = 0
    """The highest number of users in a closed model. ``vehicles`` is then their number of visits, known only at the end."""

    @property
    def has_nodes(self) -> bool:
        """Whether nodes answered the requests."""
        return self.mode not in (MODEL, OCPP)


@dataclass(frozen=True, slots=True)
class RunEnd:
    """The content of a history's ``end`` line."""

    civil_s: float
    """Simulated length of the run, in the scenario's time."""
    departed: int
    """Vehicles that finished."""
    unfinished: int
    late_ms_p99: float
    """99th percentile of the delay between intended and actual sending time."""
    late_ms_max: float
    late_ms_p99_max: float
    """The scenario's limit on ``late_ms_p99``."""
    trace_hash: str | None = None
    """Trace hash of a virtual run, equal for equal scenarios."""
    callbacks: int | None = None
    """Number of callbacks in a virtual run."""
    figures: dict[str, int] = field(default_factory=dict)
    """Counters of the simulated world of a virtual run."""
    aborted_by: str | None = None
    """The limit that aborted the run."""
    connection_waits: int = 0
    """Number of requests that waited for a free connection of the load generator, in runs on real nodes."""
    connections_max: int | None = None
    """The load generator's maximum number of connections to each node."""
    lost_workers: list[str] = field(default_factory=list)
    """Descriptions of the load generator's workers that ended or fell silent during the run."""
    is_ended_by_hand: bool = False
    """Whether somebody who watched the run has ended it early."""
    ended_early_s: float | None = None
    """When a limit or a spectator ended the run, in the scenario's time. The history goes on while vehicles unplug."""
    actions: dict[str, int] = field(default_factory=dict)
    """Number of actions of each client that acts at a rate, by the scenario's key of the rate."""
    aborted_at: tuple[float, float] | None = None
    """The values of both sides of ``aborted_by`` when that limit ended the run."""
    outside_writes: list[str] = field(default_factory=list)
    """Descriptions of the changes of points outside their mailboxes, in an exploration's run."""

    @property
    def is_early(self) -> bool:
        """Whether a limit or a spectator has ended the run early."""
        return self.aborted_by is not None or self.is_ended_by_hand


def facts_from[FactsT: (RunBegin, RunEnd)](kind: type[FactsT], value: Any) -> FactsT:
    """Parse the ``value`` of a line and ignore unknown members. Raises ``ValueError`` with a one-line message."""
    members = {name: value[name] for name in kind.__dataclass_fields__ if name in value} if _is_json(value) else value
    try:
        return _adapter(kind).validate_python(members)
    except ValidationError as error:
        first = error.errors()[0]
        where = ".".join(str(part) for part in first["loc"])
        raise ValueError(f"{where}: {first['msg']}" if where else first["msg"]) from error


def _adapter[FactsT: (RunBegin, RunEnd)](kind: type[FactsT]) -> TypeAdapter[FactsT]:
    """Return the pydantic adapter of a class. Cached, because building an adapter takes several milliseconds."""
    if kind not in _ADAPTERS:
        _ADAPTERS[kind] = TypeAdapter(kind)
    return _ADAPTERS[kind]


_ADAPTERS: dict[type, TypeAdapter[Any]] = {}


def _is_json(value: Any) -> bool:
    return isinstance(value, Mapping)


@dataclass(frozen=True, slots=True)
class Gauge:
    """The highest value of a limited quantity of a node."""

    node: str
    name: str
    highest: int
    """The highest value over all processes of the node."""
    bound: int


@dataclass(slots=True)
class Gauges:
    """Collects gauges from the history's lines."""

    _found: dict[tuple[str, str], tuple[int, int]] = field(default_factory=dict)

    def add(self, node: str, gauges: Sequence[Mapping[str, Any]]) -> None:
        """Add the gauges of one process of a node."""
        for gauge in gauges:
            highest, _ = self._found.get((node, gauge["name"]), (0, 0))
            self._found[node, gauge["name"]] = max(highest, int(gauge["value"])), int(gauge["bound"])

    def all(self) -> list[Gauge]:
        """Return all gauges by node."""
        found = [Gauge(node, name, *both) for (node, name), both in self._found.items()]
        return sorted(found, key=lambda gauge: gauge.node)


@dataclass(frozen=True, slots=True)
class ProcessUse:
    """Resources used by a real process, or by a simulated process while vehicles arrived."""

    name: str
    """Name of the process: a node's id, ``broker``, or ``vehicles`` for the load generator."""
    cpu_s: float
    rss_peak_bytes: int
    """Peak resident memory; 0 in virtual runs, and on systems other than Linux."""
    busy_share: float | None = None
    """Share of ``time.duration_s`` in which the process computed.

    Given in virtual runs, which also list each node's writer, and for local processes that were not restarted.
    """


@dataclass(frozen=True, slots=True)
class Agreed:
    """How long views took to agree with their owners after the last fault and request."""

    views: int
    late: int
    """Views that did not agree in time."""
    within_ms: int | None
    """The time limit: two rounds of anti-entropy. None, like ``p50_ms``, for local runs."""
    p50_ms: float | None
    max_ms: float | None

    @classmethod
    def of(cls, value: Mapping[str, Any]) -> Agreed:
        """Return the figures of the history's ``agreement`` line."""
        after_ms = sorted(value["after_ms"])
        late = len(value.get("late", ()))
        p50_ms, max_ms = (percentile(after_ms, 0.5), after_ms[-1]) if after_ms else (None, None)
        return cls(len(after_ms) + late, late, int(value["within_ms"]), p50_ms, max_ms)

    @classmethod
    def of_calm(cls, value: Mapping[str, Any]) -> Agreed:
        """Return the figures of the ``calm`` line of a local run, which measures only when all views agreed."""
        agreed_ms = value["agreed_ms"]
        late = len(value.get("late") or ())
        return cls(int(value["views"]), late, None, None, None if late else agreed_ms)


PASS = "PASS"  # noqa: S105 - a verdict, not a password
FAIL = "FAIL"
NO_DATA = "NO DATA"
INVALID = "INVALID"
"""Verdicts of promises, limits and the load generator."""


@dataclass(frozen=True, slots=True)
class GeneratorHealth:
    """Whether the load generator kept its schedule. ``verdict``: ``PASS`` or ``INVALID``."""

    verdict: str
    reasons: list[str]
    """Reasons for the verdict ``INVALID``; empty if the run is valid."""
    late_ms_p99: float | None
    """99th percentile of how late requests were sent."""
    late_ms_max: float | None
    """Longest delay with which a request was sent."""
    late_ms_p99_max: float | None
    """The scenario's limit on ``late_ms_p99``."""
    unfinished: int | None
    """Vehicles that had not started or not finished when the run ended."""
    begun_share: float | None = None
    """Share of the reservation requests that were refused because the window had begun over 60 s before the request
    arrived.

    Requests under way during a fault are left out.
    """
    begun_share_max: float | None = None
    """The scenario's limit on ``begun_share``."""
    connection_waits: int = 0
    """Requests that were sent late because all of the generator's connections to their node were in use."""

    @property
    def is_interrupted(self) -> bool:
        """Whether the run's history has no ``end`` line."""
        return self.unfinished is None


def generator_health(
    end: RunEnd | None,
    vehicles: int,
    begun_share: float | None = None,
    begun_share_max: float = 1.0,
    failed_by_lateness: Sequence[str] = (),
    unplayed: Iterable[str] = (),
) -> GeneratorHealth:
    """Judge the load generator by the run's ``end`` line, and by the share of windows that had begun on arrival.

    ``failed_by_lateness`` lists the strict limits that fail only because of the delay before requests were sent.
    ``unplayed`` describes the crowds that were written but not played.
    """
    if end is None:
        reasons = ["the history has no end line: the run was interrupted"]
        return GeneratorHealth(INVALID, reasons, None, None, None, None)
    reasons = [f"the load generator lost {worker}" for worker in end.lost_workers]
    if not end.is_early and not end.lost_workers:
        reasons += unplayed
    if end.late_ms_p99 > end.late_ms_p99_max:
        reasons.append(
            f"1 % of the requests were sent at least {end.late_ms_p99:,.0f} ms late "
            f"(the scenario allows {end.late_ms_p99_max:,.0f} ms)"
        )
    if end.unfinished > 0 and not end.is_early and not end.lost_workers:
        reasons.append(f"{end.unfinished:,} of {count(vehicles, 'vehicle')} had not finished when the run ended")
    if begun_share is not None and begun_share > begun_share_max:
        reasons.append(
            f"{percent(begun_share)} of the requests to reserve arrived after their window had begun "
            f"(the scenario allows {percent(begun_share_max)}): time.scale is too high for this machine"
        )
    if end.connection_waits:
        reasons += [f"{limit} fails only by the time before requests were sent" for limit in failed_by_lateness]
    if end.connection_waits and reasons:
        reasons.append(connection_wait_words(end))
    return GeneratorHealth(
        INVALID if reasons else PASS,
        reasons,
        end.late_ms_p99,
        end.late_ms_max,
        end.late_ms_p99_max,
        end.unfinished,
        begun_share,
        None if begun_share is None else begun_share_max,
        end.connection_waits,
    )


def connection_wait_words(end: RunEnd) -> str:
    """Return a message with the number of requests that waited for a connection, and the remedy."""
    return (
        f"{count(end.connection_waits, 'request')} waited for one of the load generator's own connections: "
        f"raise client.connections_max, which is {end.connections_max}"
    )
