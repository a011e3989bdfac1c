"""The measures by which two load tests are compared, with their tolerances."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from sim.experiments.measuring import (
    ALL_P99,
    DECIDED,
    DOUBLE_BOOKINGS,
    ERRORS,
    MEASURES,
    MILLISECONDS,
    REQUESTS_MIN,
    Measure,
    latency_name,
)
from sim.measure.latency import ALL
from sim.report.wording import request_name
from sim.scenario.limit_terms import KINDS
from sim.wording import percent

TOLERANCE = 0.05
_REAL_MEDIANS = 0.25
_REAL_TAILS = 0.5
"""Default tolerances of real runs. No interval shows that a machine had a slower minute, which mostly lengthens the tails."""
_BUSIER_MAX = 4.0
_SLOWER_MAX = 1.3
"""Largest factors by which a busier or slower machine widens the tolerances. A slow node can make the machine busy, too."""
CONFIDENCE = 0.99
"""Confidence level of the intervals of a load test's figures."""
MAIN_FIGURES = (DECIDED, ALL_P99, ERRORS, DOUBLE_BOOKINGS)
"""The four figures at the top of the page, as in a load report."""
SERVED = "served_share"
"""The one figure of drivers that is judged. A node that wrongly refuses reservations is quick, and has no errors."""


@dataclass(frozen=True, slots=True)
class Tolerances:
    """By how much the figures of a load test may become worse, as shares of their values before."""

    usual: float
    """Tolerance of the medians and of the rate."""
    tails: float
    errors: float

    @classmethod
    def of(cls, given: float | None, *, is_real: bool, busier: float = 1.0, slower: float = 1.0) -> "Tolerances":
        """Return the given tolerance for all figures, or else the defaults.

        The load generator shows how the machine differed in the second run: ``busier`` is the factor by which the generator
        was later, and ``slower`` the factor by which the generator needed more CPU time for a request.
        """
        if given is not None or not is_real:
            tolerance = TOLERANCE if given is None else given
            return cls(tolerance, tolerance, tolerance)
        slower = min(max(1.0, slower), _SLOWER_MAX)
        tails = _REAL_TAILS * min(max(1.0, busier), _BUSIER_MAX)
        return cls(round((1 + _REAL_MEDIANS) * slower - 1, 2), round((1 + tails) * slower - 1, 2), TOLERANCE)

    def of_measure(self, what: Measure) -> float:
        """Return the tolerance of one figure."""
        if what.name in (ERRORS, DOUBLE_BOOKINGS):
            return self.errors
        return self.tails if what.name.endswith(("p95_ms", "p99_ms")) else self.usual

    @property
    def words(self) -> str:
        """The tolerances of the latencies in words."""
        of_tails = f", or {percent(self.tails)} for p95 and p99" if self.tails != self.usual else ""
        return percent(self.usual) + of_tails


USUAL_TOLERANCES = Tolerances.of(None, is_real=False)


def main_measure(name: str) -> Measure:
    """Return a measure other than a latency, with the direction in which the figure is better."""
    return replace(MEASURES[name], better=1 if name in (DECIDED, SERVED) else -1)


def latency_measure(kind: str, number: int) -> Measure:
    """Return a percentile of the latency of one kind of request, or of all."""
    name = latency_name(kind, number)
    title = f"{'overall' if kind == ALL else request_name(kind)} latency p{number}"
    known = MEASURES.get(name)
    return Measure(name, title, MILLISECONDS, -1, "From the intended time.", known.percentile if known else None)


def load_measures() -> Iterator[Measure]:
    """Yield all measures that are judged in a load test."""
    yield from map(main_measure, (DECIDED, ERRORS, DOUBLE_BOOKINGS))
    yield from (latency_measure(kind, number) for kind in (ALL, *KINDS) for number in REQUESTS_MIN)
    yield main_measure(SERVED)


def rate_note(sent_before: float | None, sent_after: float | None) -> str:
    """Return why the rates of decisions can't be judged; empty if both sides sent requests at about the same rate."""
    is_alike = sent_before and abs((sent_after or 0.0) - sent_before) <= TOLERANCE * sent_before
    return "" if is_alike else "the offered load differs"
