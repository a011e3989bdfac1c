"""The result of a search for the capacity: the content of ``capacity.json``."""

from dataclasses import dataclass, field
from enum import StrEnum

from sim.measure.limits.judging import LimitVerdict

SCHEMA_VERSION = 1


class Cause(StrEnum):
    """The bottleneck that limits the capacity."""

    NODE_CPU = "node_cpu"
    BROKER = "broker"
    DISK = "disk"
    HOT_POINT = "hot_point"
    GENERATOR = "generator"
    RATE_LIMIT = "rate_limit"
    """The nodes' limit of requests per caller."""
    POINTS_TAKEN = "points_taken"
    """Only a limit on accepted or refused requests failed: the nodes kept up."""
    UNKNOWN = "unknown"
    """A limit failed, and no measurement says why."""
    NONE = "none"
    """No limit failed up to the highest rate."""


@dataclass(frozen=True, slots=True)
class Busy:
    """Shares of a step's measured time, 0 to 1, in which a process was not idle. None: not measured."""

    node: float | None = None
    """Share in which the busiest node computed, or waited for a core."""
    node_id: str | None = None
    node_waiting: float | None = None
    """The part of ``node`` in which the node waited for a core."""
    generator: float | None = None
    """Busy share of the load generator's busiest process."""
    broker: float | None = None
    """Busy share of the broker, measured only in virtual time."""

    @property
    def highest(self) -> float:
        """The share of the busiest process."""
        return max(self.node or 0.0, self.generator or 0.0, self.broker or 0.0)


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """A run at a constant arrival rate. The figures cover the requests due in the step's measured time."""

    folder: str
    """Name of the step's run folder, within the search's folder."""
    vehicles_per_s: float
    offered_per_s: float
    """Requests per second that were due, including requests that an overload kept waiting for a connection."""
    goodput_per_s: float
    """Decisions per second that arrived in the measured time: accepted, or refused by the point's owner."""
    refused_share: float
    error_share: float
    """Share of the requests without a decision: 429, 5xx, timeouts."""
    p50_ms: float | None
    p99_ms: float | None
    """99th percentile of the latency. Like ``p50_ms``, measured from when a request was due."""
    requests: dict[str, int]
    """Number of requests by kind."""
    unfinished_share: float
    """Share of the vehicles of the step's first half that were still under way at the end of the measured time."""
    busy: Busy
    limits: list[LimitVerdict]
    failed: list[str]
    """Descriptions of the limits that did not hold, with the measured figures."""
    held: bool
    limited_by: Cause | None = None
    evidence: str = ""
    """The measurement behind ``limited_by``."""
    audit: str
    """Verdict of the audit: ``PASS``, or ``FAIL`` if a promise was broken."""


@dataclass(frozen=True, slots=True)
class Rates:
    """The capacity as rates. Both are None if a promise was broken or no rate held."""

    requests_per_s: float | None = None
    vehicles_per_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class CapacityReport:
    """The result of a finished search for the capacity."""

    schema_version: int = SCHEMA_VERSION
    verdict: str
    """Verdict of the search.

    ``PASS``: a capacity was found. ``FAIL``: a promise was broken, or no rate held. ``INVALID``: the load generator did
    not even manage the lowest rate.
    """
    sentence: str
    capacity: Rates
    limited_by: Cause | None
    """The bottleneck, or None if a promise was broken."""
    is_lower_bound: bool
    """Whether the nodes may take more than ``capacity``."""
    explanation: str
    limits: list[str]
    steps: list[Step]
    """All steps, in the order of playing."""
    warnings: list[str] = field(default_factory=list)
    name: str
    mode: str
    nodes: list[str]
    cpu: str | None
    """Name of the CPU profile behind a prediction in virtual time."""
    step_s: float
    command: str
    started: str
    duration_s: float
    versions: dict[str, str]
    folder: str
