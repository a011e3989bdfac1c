"""Measures in turns, A B, B A, A B, …, so that other load on the machine affects both alike; and ratios per round."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from statistics import median


@dataclass(frozen=True, slots=True)
class Ratio:
    """The median over rounds of one figure divided by another of the same round, with its extremes."""

    name: str
    median: float
    low: float
    high: float
    rounds: int

    def __str__(self) -> str:
        median, low, high = (f"{x:,.0f}" if x >= 100 else f"{x:.3g}" for x in (self.median, self.low, self.high))
        return f"{self.name}: {median} ({low} to {high}; rounds: {self.rounds})"


def interleave[T](measures: Mapping[str, Callable[[], T]], rounds: int) -> dict[str, list[T]]:
    """Call every measure once per round, in reverse order in every second round. Return the results by name."""
    outcomes: dict[str, list[T]] = {name: [] for name in measures}
    for turn in range(rounds):
        names = list(measures)
        for name in names if turn % 2 == 0 else reversed(names):
            outcomes[name].append(measures[name]())
    return outcomes


def ratio(name: str, numerators: Sequence[float], denominators: Sequence[float]) -> Ratio:
    """Return the ratio of two figures, divided round by round."""
    quotients = [a / b for a, b in zip(numerators, denominators, strict=True)]
    return Ratio(name, median(quotients), min(quotients), max(quotients), len(quotients))
