"""The frames of a run's view, as the page gets them. A frame covers a period of the history's time."""

from dataclasses import dataclass, field
from typing import Literal

HostState = Literal["up", "paused", "dead", "starting", "cut off", "silent"]
"""The state of a node or of the broker. ``silent``: no fault is known, but the node has answered no request."""


@dataclass(frozen=True, slots=True)
class Notice:
    """A notable event, as a sentence."""

    kind: Literal["race", "fault", "recovery", "violation"]
    at_s: float
    """The history's time."""
    text: str
    place: int | None = None
    drivers: int = 0
    """Number of drivers in a race."""


@dataclass(slots=True)
class NodeFrame:
    """A row of nodes during a frame. None stands for a figure that wasn't measured."""

    state: HostState = "up"
    contended: list[tuple[str, int]] = field(default_factory=list)
    """The node's points with the most requests in progress at once: sent, and not answered yet."""
    behind_ms: int | None = None
    """The age of the oldest change that the node's view lacked."""
    gossip: tuple[float, float] | None = None
    """Messages per second that the node has published, and received."""


@dataclass(frozen=True, slots=True)
class Totals:
    """Counts since the run's start, defined as in the report."""

    requests: int
    """Requests that were sent."""
    errors: int
    """Requests that ended as unavailable or unknown. A refusal is a decision, and no error."""
    races: int
    granted: int
    """Reservations and whole trips that were accepted."""


@dataclass(frozen=True, slots=True)
class Frame:
    """The state of the points at the end of a period, and what happened during the period."""

    until_s: int
    """The end, in the history's time."""
    local_s: float
    """The end by the clocks of the scenario's time zone, in seconds since 1970."""
    places: list[list[int]]
    """The places that differ from the previous frame: each place's number, followed by a count for each ``Use``."""
    nodes: list[NodeFrame]
    broker: HostState
    forwarded: list[tuple[int, int, int]]
    """Forwarded requests: the row of the node that was asked, the owner's row, and the number of requests."""
    outcomes: list[int]
    """Number of requests that have ended, for each ``Outcome``."""
    latency_ms: dict[str, list[float]]
    """p50, p95 and p99 for each kind of request, counted from when a request was due."""
    faults: list[str]
    notices: list[Notice]
    totals: Totals
