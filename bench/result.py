"""Options and results of benchmarks."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from bench.interleave import Ratio

Row = Mapping[str, str | int | float]


@dataclass(frozen=True, slots=True)
class Options:
    """Options of all benchmarks. Turns are short and many, because a shared machine's speed varies by a third within a minute."""

    rounds: int = 9
    duration_s: float = 1.5
    warmup_s: float = 0.5
    connections: int = 32
    points: int = 50
    patience: int = 2  # how often a turn is repeated that other processes disturbed
    sizes: Sequence[int] = (1_000, 10_000, 100_000)  # vehicles
    nodes: Sequence[int] = (3, 10, 25, 50)
    install: bool = False  # whether to install other simulators
    without_nodes: bool = False  # whether to leave out the runs with nodes
    cases: Sequence[str] = ()  # of prediction or growth; none: all
    sessions: str | None = None  # a file of recorded sessions
    limits_kw: Sequence[int] = (20, 30)
    load_s: float = 30.0  # of each load of overload
    chart: str | None = None  # the file for the chart of overload


@dataclass(frozen=True, slots=True)
class Result:
    """The result of a benchmark: a table, ratios, and notes, for example about what was left out."""

    title: str
    rows: Sequence[Row]
    ratios: Sequence[Ratio] = ()
    notes: Sequence[str] = field(default_factory=tuple)
