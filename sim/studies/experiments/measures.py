"""The definitions of the measures that sweeps and comparisons show."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from math import inf

from sim.scenario.limits.terms import BYSTANDERS, HEADROOM, OWN

SHARE = "share"
SECONDS = "s"
MILLISECONDS = "ms"
PER_HOUR = "per_h"
KWH_PER_HOUR = "kwh_per_h"
MINOR_PER_HOUR = "minor_per_h"
"""Money per hour, in the minor unit of a currency, such as cents."""
REVENUE = "revenue_minor_per_h"
WATTS = "w"
_NUMBER = "number"
_MINOR = "minor"
ESTIMATED_MINOR = "estimated_minor"
"""Unit for estimated amounts of money, which are shown in whole major units."""
YEARLY_REVENUE, MARGIN, INVESTMENT, INTEREST = OF_A_YEAR = (
    "revenue_per_year_minor",
    "margin_per_year_minor",
    "investment_minor",
    "interest_per_year_minor",
)


@dataclass(frozen=True, slots=True)
class Measure:
    """Definition of a measure."""

    name: str
    title: str
    unit: str
    better: int
    """1: higher is better; -1: lower is better; 0: neither."""
    meaning: str
    percentile: tuple[str, float] | None = None
    """Name of a histogram, and the quantile to take.

    Over several replications the quantile is taken from the pooled values.
    """
    currency: str | None = None
    """The currency of the values at hand, for a measure of money. See ``in_currency``."""
    load_s: float | None = None
    """The length of the runs at hand in the history's time, for a rate of requests. See ``for_load``."""
    has_two_clocks: bool = False
    """Whether the drivers' clock of the runs at hand differs from the real time, by which a rate of requests counts."""
    bound: float | None = None
    """The number with which a limit compares the measure, if the measure is a limit's figure."""

    def for_load(self, duration_s: float | None, scale: float) -> Measure:
        """Return the measure for runs of this length and ``time.scale``, which decide the unit of a rate of requests."""
        if duration_s is None or not self.name.endswith((GOODPUT, DECIDED, "granted_per_h")):
            return self
        return replace(self, load_s=duration_s / scale, has_two_clocks=scale != 1)

    def in_currency(self, currency: str | None) -> Measure:
        """Return the measure for values in this currency. Measures other than money are returned unchanged."""
        return replace(self, currency=currency) if self.is_money else self

    @property
    def is_money(self) -> bool:
        """Whether the values are money, and so can be combined only within a currency."""
        return self.unit in (MINOR_PER_HOUR, _MINOR, ESTIMATED_MINOR)

    @property
    def bounds(self) -> tuple[float, float]:
        """The lowest and the highest possible value. Only money and own figures can be negative."""
        if self.is_money or self.name.startswith(OWN):
            return -inf, inf
        return 0.0, 1.0 if self.unit == SHARE else inf

    @property
    def difference_bounds(self) -> tuple[float, float]:
        """The lowest and the highest possible difference of two values."""
        lowest, highest = self.bounds
        return lowest - highest, highest - lowest


WAITING = "waiting_s"
LATENCY = "reserve_ms"
ALL_LATENCY = "request_ms"
VIEWS = "staleness_ms"
"""Names of a replication's histograms."""

TOO_DEAR = "too_expensive_share"
"""Name of the measure of drivers deterred by the price.

Only scenarios in which drivers have a highest price have this measure.
"""
DOUBLE_BOOKINGS, GOODPUT, P99 = OF_CONTENTION = ("double_bookings", "goodput_per_h", "reserve_p99_ms")
"""Measures that a sweep about contention shows first."""
DECIDED, ALL_P99, ERRORS, CPU = OF_LOAD = ("decided_per_h", "request_p99_ms", "error_share", "cpu_share")
"""Measures that only a load test has, and that its sweep shows first."""
STALENESS, MQTT_RATE = OF_GOSSIP = ("staleness_p99_ms", "mqtt_per_s")
"""Measures that only a load test of several nodes has."""
CPU_PER_REQUEST = "cpu_per_request_ms"
OF_PREDICTION = (CPU_PER_REQUEST, HEADROOM)
"""Measures of a load test that virtual time predicts from its CPU profile, whatever ``time.scale`` is."""
_ALL = (
    Measure(
        "offered_per_h", "vehicles that came to charge", PER_HOUR, 0, "Per hour, without drivers who only look or book."
    ),
    Measure("served_per_h", "vehicles that charged", PER_HOUR, 1, "Vehicles that charged, per hour."),
    Measure("served_share", "share that charged", SHARE, 1, "Share of the vehicles that charged."),
    Measure(
        "satisfied_share",
        "share satisfied",
        SHARE,
        1,
        "Share of the vehicles that left with the energy that they wanted.",
    ),
    Measure(
        TOO_DEAR, "share too expensive", SHARE, -1, "Share of the vehicles whose drivers found the price too high."
    ),
    Measure("energy_share", "share of wanted energy", SHARE, 1, "Delivered, of the energy that all vehicles wanted."),
    Measure(
        "waiting_mean_s",
        "mean waiting time",
        SECONDS,
        -1,
        "Mean time from the wished start to plugging in, of vehicles that charged. Early arrivals count as 0.",
    ),
    Measure("waiting_p90_s", "waiting time p90", SECONDS, -1, "90th percentile of the waiting time.", (WAITING, 0.9)),
    Measure(
        "granted_per_h",
        "accepted reservations",
        PER_HOUR,
        1,
        "Rate of accepted requests to reserve. A trip counts as one.",
    ),
    # No better side for these two: comparisons already judge failing runs and undecided requests.
    Measure(
        DOUBLE_BOOKINGS, "double bookings", _NUMBER, 0, "Reservations that overlapped another one, in a whole run."
    ),
    Measure(GOODPUT, "decided reservations", PER_HOUR, 0, "Rate of accepted or refused requests to reserve."),
    Measure(
        "refused_share", "refused reservations", SHARE, -1, "Share of the requests to reserve that owners refused."
    ),
    Measure(
        "unanswered_share",
        "undecided reservations",
        SHARE,
        -1,
        "Share of the requests to reserve that were unavailable or whose outcome is unknown.",
    ),
    Measure(
        "reserve_p50_ms", "reserve p50 with errors", MILLISECONDS, -1, "Median, from the intended time.", (LATENCY, 0.5)
    ),
    Measure(
        "reserve_p99_ms",
        "reserve p99 with errors",
        MILLISECONDS,
        -1,
        "99th percentile, from the intended time. Undecided requests count until they were turned away or timed out.",
        (LATENCY, 0.99),
    ),
    Measure(
        "busy_share",
        "points busy",
        SHARE,
        0,
        "Share of the points' time that was reserved, or in which a vehicle was plugged in.",
    ),
    Measure("charging_share", "points charging", SHARE, 0, "Share of the points' time in which a vehicle took energy."),
    Measure(
        "idle_share",
        "points idle",
        SHARE,
        0,
        "Share of the points' time in which a charged vehicle was still plugged in.",
    ),
    Measure("energy_kwh_per_h", "energy", KWH_PER_HOUR, 1, "Delivered energy per hour."),
    # No better side: a lower price is no regression, and comparisons that passed without this figure have to pass with it.
    Measure(
        REVENUE, "revenue", MINOR_PER_HOUR, 0, "What drivers were billed per hour, if all prices have one currency."
    ),
    # Of sites. More power and higher costs come with more energy, so they have no better side.
    Measure("peak_w", "peak", WATTS, 0, "Highest power of a site's chargers together; of several sites, the highest."),
    Measure("peak_15min_w", "peak of 15 minutes", WATTS, 0, "A site's highest mean power in a quarter of an hour."),
    Measure("simultaneity", "simultaneity factor", _NUMBER, 0, "The peak, divided by the installed power."),
    Measure("longest_queue", "longest queue", _NUMBER, 0, "Most vehicles that waited at once for a site's chargers."),
    Measure("vehicles_without_energy", "vehicles without energy", _NUMBER, -1, "Of a run: they came and got nothing."),
    Measure(
        "energy_cost_minor", "cost of energy", _MINOR, 0, "What the chargers added to the bill for energy, in a run."
    ),
    Measure("demand_charge_minor", "demand charge", _MINOR, 0, "What they added to the charge for peaks, in a run."),
    Measure("bill_minor", "site's bill", _MINOR, 0, "All that it paid for power in a run, with its building."),
    Measure("bill_per_year_minor", "site's bill per year", ESTIMATED_MINOR, 0, "The same in a year like the run."),
    Measure(
        "saving_per_year_minor",
        "saving per year against uncontrolled charging",
        ESTIMATED_MINOR,
        0,
        "Of the same energy.",
    ),
    Measure("grid_peak_w", "peak from the grid", WATTS, 0, "At the meter, with building, solar power and battery."),
    Measure("overload_w", "overload", WATTS, -1, "By how much the peak from the grid was above the connection."),
    Measure("delay_mean_s", "longer charging", SECONDS, 0, "How much longer a charge took than without the limit."),
    Measure("missed_duties", "missed duties", _NUMBER, -1, "Of a run: an own vehicle had too little energy for them."),
    Measure("optimum_share", "share of optimum", SHARE, 1, "Delivered energy, of the most that any schedule could."),
    Measure(YEARLY_REVENUE, "revenue per year", ESTIMATED_MINOR, 0, "Without tax, of the sites with economics."),
    Measure(MARGIN, "margin per year", ESTIMATED_MINOR, 0, "Revenue, less energy, demand charge and yearly costs."),
    Measure(INVESTMENT, "investment", ESTIMATED_MINOR, 0, "What sites, chargers and connections cost once."),
    Measure(INTEREST, "interest per year", ESTIMATED_MINOR, 0, "On the investment, in the first year."),
    # These figures only describe a load test. Its observations decide whether it is worse (``sim.studies.gate``).
    Measure(DECIDED, "all decided requests", PER_HOUR, 0, "Rate of the requests of all kinds that got a decision."),
    Measure(
        ALL_P99,
        "p99 latency",
        MILLISECONDS,
        0,
        "Of the decided requests, from the intended time.",
        (ALL_LATENCY, 0.99),
    ),
    Measure(ERRORS, "errors", SHARE, 0, "Share of the requests of all kinds that got no decision."),
    Measure(CPU, "busiest node's CPU", SHARE, 0, "Share of one core that the busiest node used during the load."),
    Measure(CPU_PER_REQUEST, "CPU time for a request", MILLISECONDS, 0, "Of the nodes, without their writers."),
    Measure(HEADROOM, "headroom", _NUMBER, 0, "How many times this load the busiest resource has room for."),
    Measure(
        STALENESS,
        "staleness p99",
        MILLISECONDS,
        0,
        "How long a change took to reach a node that holds its point.",
        (VIEWS, 0.99),
    ),
    Measure(MQTT_RATE, "MQTT messages a second", _NUMBER, 0, "Those that all nodes published and received together."),
)
MEASURES = {measure.name: measure for measure in _ALL}

OF_CLASS = "class."
FURTHER = {"Bystanders": BYSTANDERS, "Own figures": OWN}
"""The ``further_measures`` that sweeps show: a title, and the beginning of the measures' names."""
OWN_STATISTICS = ("mean", "p95", "sum")
_OF_GROUPS = {
    "requests": ("requests", _NUMBER),
    "p50_ms": ("p50 latency", MILLISECONDS),
    "p99_ms": ("p99 latency", MILLISECONDS),
    "error_share": ("errors", SHARE),
}
"""The title and the unit of each statistic of the bystanders, or of a class of vehicles."""


def further_measures(names: Iterable[str]) -> list[Measure]:
    """Return the measures among ``names`` that only some scenarios have: of bystanders, classes and own figures.

    Their names consist of a subject and a statistic: ``bystanders.p99_ms``, ``class.taxi.error_share``, ``own.tries.mean``.
    """
    found = []
    for name in dict.fromkeys(names):
        subject, _, statistic = name.rpartition(".")
        if name.startswith(OWN):
            found.append(Measure(name, f"{statistic}({subject})", _NUMBER, 0, "Of a figure that a behaviour records."))
        elif subject == BYSTANDERS or name.startswith(OF_CLASS):
            title, unit = _OF_GROUPS[statistic]
            meaning = "Latencies are those of decided requests."
            found.append(Measure(name, f"{subject.replace('.', ' ', 1)}: {title}", unit, 0, meaning))
    return sorted(found, key=lambda measure: measure.name.rpartition(".")[0])


OF_BOOKINGS = ("granted_per_h", "refused_share", "unanswered_share", "reserve_p99_ms")
"""Measures that are shown together, because a node that decides nothing refuses little, and is quick."""
UNDECIDED = "unanswered_share"
UNDECIDED_MAX = 0.01
"""Share of undecided requests (the measure ``UNDECIDED``) up to which these requests don't determine the p99."""
OF_NODES = frozenset({"unanswered_share", "reserve_p50_ms", *OF_CONTENTION, *OF_LOAD, *OF_GOSSIP, *OF_PREDICTION})
"""Measures without data in a run without nodes."""
DEFAULT_MEASURES = ("served_share", "waiting_mean_s")
"""Measures that the stopping rule uses by default."""
