"""The result of a search for the capacity: the content of ``capacity.json``."""

from dataclasses import dataclass, field
from enum import StrEnum

from sim.measure.limits import LimitVerdict

SCHEMA_VERSION = 1


class Cause(StrEnum):
    """What ran out."""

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
    """Of the busiest node: it computed, or waited for a core."""
    node_id: str | None = None
    node_waiting: float | None = None
    """The part of ``node`` in which it waited for a core."""
    generator: float | None = None
    """Of the load generator's busiest process."""
    broker: float | None = None
    """Only in virtual time."""

    @property
    def highest(self) -> float:
        """The share of the busiest process."""
        return max(self.node or 0.0, self.generator or 0.0, self.broker or 0.0)


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """One run at a constant arrival rate. Figures are of the requests that were due in its measured time."""

    folder: str
    """Its run folder, within that of the search."""
    vehicles_per_s: float
    offered_per_s: float
    goodput_per_s: float
    """Decisions that arrived in the measured time: accepted, or refused by the point's owner."""
    refused_share: float
    error_share: float
    """Requests without a decision: 429, 5xx, timeouts."""
    p50_ms: float | None
    p99_ms: float | None
    """From when a request was due, like ``p50_ms``."""
    requests: dict[str, int]
    """By kind."""
    unfinished_share: float
    """Of the vehicles, those whose visit the step's end has cut short."""
    busy: Busy
    limits: list[LimitVerdict]
    failed: list[str]
    """The limits that did not hold, with their figures."""
    held: bool
    limited_by: Cause | None = None
    evidence: str = ""
    """The measurement behind ``limited_by``."""
    audit: str
    """``PASS``, or ``FAIL``: a promise was broken."""


@dataclass(frozen=True, slots=True)
class Rates:
    """The capacity. None: there is none, because a promise was broken or no rate held."""

    requests_per_s: float | None = None
    vehicles_per_s: float | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class CapacityReport:
    """A finished search."""

    schema_version: int = SCHEMA_VERSION
    verdict: str
    """``PASS``: a capacity was found. ``FAIL``: a promise was broken, or no rate held. ``INVALID``: the load generator did
    not even manage the lowest rate."""
    sentence: str
    capacity: Rates
    limited_by: Cause | None
    """None: a promise was broken."""
    is_lower_bound: bool
    """Whether the nodes may take more than ``capacity``."""
    explanation: str
    limits: list[str]
    steps: list[Step]
    """In the order in which they were played."""
    warnings: list[str] = field(default_factory=list)
    name: str
    mode: str
    nodes: list[str]
    cpu: str | None
    """In virtual time: name of the profile of CPU costs that the prediction rests on."""
    step_s: float
    command: str
    started: str
    duration_s: float
    versions: dict[str, str]
    folder: str
