"""Derives from the name of a load test's total how the total is judged: its direction, floor and tolerance."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from math import inf

from sim.measure.load_samples import (
    ACCEPTED,
    ACCEPTED_RATE,
    DECIDED,
    ERRORS,
    GRANTED,
    GRANTED_RATE,
    PLAYED,
    REQUESTS_MIN,
    SLOWEST_POINT,
)
from sim.measure.request_groups import is_slice
from sim.report.wording import request_name
from sim.scenario.limit_terms import KINDS, ROUTES, Number
from sim.scenario.limit_units import shown_unit
from sim.scenario.limits import parse_limit
from sim.studies.experiments.measuring import (
    ALL_P99,
    DOUBLE_BOOKINGS,
    LIMIT,
    MEAN_CPU,
    MEAN_STALENESS,
    MEASURES,
    MEMORY,
    MILLISECONDS,
    PER_HOUR,
    RECOVERY,
    SECONDS,
    SERVED_SHARE,
    SHARE,
    Measure,
)
from sim.util.wording import percent

TOLERANCE = 0.05
_REAL_MEDIANS = 0.25
_REAL_TAILS = 0.5
"""Default tolerances of real runs. No interval shows that a machine had a slower minute, which mostly lengthens the tails."""
_BUSIER_MAX = 4.0
"""Largest factor by which a busier machine widens the tolerance of the tails. A slow node can make the machine busy, too."""
CONFIDENCE = 0.99
"""Confidence level of the intervals of a load test's figures."""
MAIN_FIGURES = (DECIDED, ALL_P99, ERRORS, DOUBLE_BOOKINGS)
"""The four figures at the top of the page, as in a load report."""


@dataclass(frozen=True, slots=True)
class Tolerances:
    """The tolerated worsening of each figure of a load test, as a share of the baseline's value."""

    usual: float
    """Tolerance of the medians and of the rate."""
    tails: float
    errors: float

    @classmethod
    def of(cls, given: float | None, *, is_real: bool, busier: float = 1.0) -> "Tolerances":
        """Return the given tolerance for all figures, or else the defaults.

        ``busier`` is the factor by which the load generator was later in the second run than in the first.
        """
        if given is not None or not is_real:
            tolerance = TOLERANCE if given is None else given
            return cls(tolerance, tolerance, tolerance)
        return cls(_REAL_MEDIANS, round(_REAL_TAILS * min(max(1.0, busier), _BUSIER_MAX), 2), TOLERANCE)

    def widened(self, least: float) -> "Tolerances":
        """Return the tolerances with those of the latencies raised to at least ``least``."""
        return replace(self, usual=max(self.usual, least), tails=max(self.tails, least))

    def of_measure(self, what: Measure) -> float:
        """Return the tolerance of one figure."""
        if what.name.endswith((ERRORS, DOUBLE_BOOKINGS)):
            return self.errors
        return self.tails if what.name.endswith(("p95_ms", "p99_ms")) else self.usual

    @property
    def words(self) -> str:
        """The tolerances of the latencies in words."""
        of_tails = f", or {percent(self.tails)} for p95 and p99" if self.tails != self.usual else ""
        return percent(self.usual) + of_tails


USUAL_TOLERANCES = Tolerances.of(None, is_real=False)


@dataclass(frozen=True, slots=True)
class LoadFigure:
    """A judged figure of a load test."""

    measure: Measure
    floor_share: float
    floor_margin: float = 0.0
    """The figure is far worse if it has worsened by more than ``floor_share`` of the value before, plus this margin."""
    samples_min: int = REQUESTS_MIN[50]
    """The number of samples that an interval needs."""
    has_interval: bool = True
    """False if only the floor judges the figure."""


def _of_run(name: str, title: str, unit: str, floor_share: float, floor_margin: float) -> LoadFigure:
    """Return a figure with one value for each run, of which less is better."""
    return LoadFigure(Measure(name, title, unit, -1, ""), floor_share, floor_margin, samples_min=0, has_interval=False)


def _latencies(prefix: str, title: str, margin_ms: float = inf) -> Iterator[LoadFigure]:
    """Yield the percentiles of a latency. Without a margin, a tail has no floor: whether a fault hits a group is luck."""
    for number, share, margin in ((50, 1, 0), (95, 3, margin_ms), (99, 4, 2 * margin_ms)):
        measure = Measure(f"{prefix}p{number}_ms", title.format(f"p{number}"), MILLISECONDS, -1, _FROM_DUE)
        yield LoadFigure(measure, share, margin, REQUESTS_MIN[number])


def _by_name(*figures: LoadFigure) -> dict[str, LoadFigure]:
    return {figure.measure.name: figure for figure in figures}


_FROM_DUE = "Without errors, from the intended time."
_PLAYED = Measure(PLAYED, "length of the load", SECONDS, 1, "Time until a limit ended the run.")
_GRANTED = Measure(GRANTED, "granted reservations", SHARE, 1, "Share of the requests to reserve that were accepted.")
OF_ALL_REQUESTS = _by_name(*_latencies("request_", "{} latency", 50))
"""The latencies of all decided requests, which depend on the mix of kinds and outcomes."""
OF_KINDS = _by_name(*(one for kind in KINDS for one in _latencies(f"{kind}_", f"{request_name(kind)} {{}} latency")))
"""The latencies of each kind's decided requests. These count only if a side lacks the figures of groups."""
_OF_RUN = _by_name(
    LoadFigure(replace(MEASURES[ERRORS], better=-1), 1),
    LoadFigure(replace(MEASURES[DOUBLE_BOOKINGS], better=-1), 1, samples_min=0),
    LoadFigure(_PLAYED, 0.25, samples_min=0),
    LoadFigure(replace(MEASURES[DECIDED], better=1), 0.25),
    # A node that wrongly refuses reservations, or finds no point, is quick and has no errors.
    LoadFigure(_GRANTED, 0.25),
    LoadFigure(replace(MEASURES[GRANTED_RATE], title="rate of granted reservations"), 0.25),
    LoadFigure(MEASURES[SERVED_SHARE], 0.25),
    *OF_ALL_REQUESTS.values(),
    *OF_KINDS.values(),
    _of_run(SLOWEST_POINT, "latency of the slowest point", MILLISECONDS, 4, 500),
    _of_run(MEAN_STALENESS, "mean staleness of views of other nodes", MILLISECONDS, 3, 200),
    _of_run(RECOVERY, "time to recover", SECONDS, 1, 5),
    _of_run(MEMORY, "memory in MB", "", 0.25, 20),
    _of_run(MEAN_CPU, "busiest node's mean CPU", SHARE, 1, 0.05),
)
_OF_GROUP = _by_name(
    LoadFigure(Measure(ACCEPTED, "accepted", SHARE, 1, ""), 0.25, samples_min=10),
    LoadFigure(Measure(ERRORS, "errors", SHARE, -1, ""), 1),
    LoadFigure(Measure(ACCEPTED_RATE, "rate of accepted", PER_HOUR, 1, ""), 0.5, samples_min=10, has_interval=False),
    *(one for route in ROUTES for one in _latencies(f"{route}_", f"{route} {{}} latency")),
    *(
        # Some refusals wait for the disk, and others don't.
        replace(
            next(_latencies(f"{route}_refused_", f"{route} {{}} latency of refusals")),
            floor_margin=20,
            has_interval=False,
        )
        for route in ROUTES
    ),
)
RUN_FIGURES = tuple(_OF_RUN)
"""The names of the figures that belong to no group, in the order of the table."""


def figure_of(name: str) -> LoadFigure | None:
    """Return how a total is judged; None if the total has no better side."""
    group, _, own_name = name.rpartition(":")
    if not group:
        return _OF_RUN.get(name)
    if own_name == LIMIT:
        return _of_limit(name, group)
    figure = _OF_GROUP[own_name]
    what = replace(figure.measure, name=name, title=f"{group}: {figure.measure.title}")
    # Intervals for so many slices would raise false alarms.
    return replace(figure, measure=what, has_interval=figure.has_interval and not is_slice(group))


def _of_limit(name: str, text: str) -> LoadFigure | None:
    """Return the figure of a limit whose bound is a number. The bound says which change is large."""
    comparison = parse_limit(text)
    if not isinstance(comparison.right, Number) or not comparison.right.value or comparison.relation == "==":
        return None
    unit = shown_unit(comparison)
    figure = _of_run(
        name, f"figure of the limit {text}", SHARE if unit == "%" else unit, 2, abs(comparison.right.value)
    )
    if "<" in comparison.relation:
        return figure
    return replace(figure, measure=replace(figure.measure, better=1), floor_share=0.5, floor_margin=0)
