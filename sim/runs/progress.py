"""Progress of a run, for the terminal."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Recent:
    """Rate, latency and errors of the latest requests to real nodes."""

    requests_per_s: float
    p99_ms: float | None
    """99th percentile of the latency, from when a request was due."""
    errors: int
    """Requests without a decision since the run began: 429, 5xx, no response."""


@dataclass(slots=True)
class Progress:
    """A snapshot of a run in progress."""

    phase: str
    civil_s: float = 0.0
    total_s: float = 0.0
    departed: int = 0
    vehicles: int = 0
    requests: int = 0
    reserved: int = 0
    refused: int = 0
    unknown: int = 0
    recent: Recent | None = None
    """Figures of the latest requests; None in virtual time."""
    stations: str = ""
    """The state of charging stations in words, in a run in real time."""
    urls: Mapping[str, str] = field(default_factory=dict)
    """The addresses of real nodes, by id."""
    elapsed_s: float | None = None
    left_s: float | None = None
    """Wall-clock seconds since the first vehicle, and until the planned end, while vehicles drive on real nodes."""
    left_s_max: float = 0.0
    """Wall-clock seconds until the remaining vehicles are sent away, which ``time.drain_s`` decides."""
    scale: float = 1.0
    """``time.scale`` of a run on real nodes."""


OnProgress = Callable[[Progress], None]
