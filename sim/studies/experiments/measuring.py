"""The measures of one replication: definitions, and values after the warm-up."""

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import accumulate
from math import inf
from statistics import fmean

from nodes.domain.amounts import NO_CURRENCY
from nodes.domain.frozen import statically_frozen
from sim.measure.columns import BOOKINGS, Outcome
from sim.measure.databases import NodeDatabase
from sim.measure.economics import arrivals_end_s, sites_economics, total_of
from sim.measure.intervals import Interval, clipped
from sim.measure.load_samples import requests_per_h
from sim.measure.node_record import NodeRecord
from sim.measure.points import use_by_point
from sim.measure.power import SitePower, over_sites, sites_power
from sim.measure.recording import Recording
from sim.measure.revenue import sales_of, share_within
from sim.measure.staleness import staleness
from sim.measure.throughput import counted_rows
from sim.measure.vehicle_outcomes import SERVED, TOO_EXPENSIVE, wanted_charge
from sim.records.history import Json, select_history
from sim.report.balance import is_shared
from sim.report.model import Report
from sim.report.run_files import RunFiles
from sim.scenario.report_kind import report_kind
from sim.scenario.schema import Scenario
from sim.scenario.site_limits import OF_POWER
from sim.scenario.vehicle_class import is_satisfied
from sim.scenario.visits import follows_the_clock
from sim.util.statistics.samples import Histogram, known_sum, mser5, percentile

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

    def for_load(self, duration_s: float | None, scale: float) -> "Measure":
        """Return the measure for runs of this length and ``time.scale``, which decide the unit of a rate of requests."""
        if duration_s is None or not self.name.endswith((GOODPUT, DECIDED, "granted_per_h")):
            return self
        return replace(self, load_s=duration_s / scale, has_two_clocks=scale != 1)

    def in_currency(self, currency: str | None) -> "Measure":
        """Return the measure for values in this currency. Measures other than money are returned unchanged."""
        return replace(self, currency=currency) if self.is_money else self

    @property
    def is_money(self) -> bool:
        """Whether the values are money, and so can be combined only within a currency."""
        return self.unit in (MINOR_PER_HOUR, _MINOR, ESTIMATED_MINOR)

    @property
    def bounds(self) -> tuple[float, float]:
        """The lowest and the highest possible value. Only money can be negative."""
        if self.is_money:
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
_VIEWS = "staleness_ms"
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
_ALL = (
    Measure("offered_per_h", "vehicles that came", PER_HOUR, 0, "Vehicles that decided to charge, per hour."),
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
        "Mean time from the wished start to plugging in, of vehicles that charged.",
    ),
    Measure("waiting_p90_s", "waiting time p90", SECONDS, -1, "90th percentile of the waiting time.", (WAITING, 0.9)),
    Measure(
        "granted_per_h",
        "accepted requests",
        PER_HOUR,
        1,
        "Rate of accepted requests to reserve. A trip counts as one.",
    ),
    # No better side for these two: comparisons already judge failing runs and undecided requests.
    Measure(
        DOUBLE_BOOKINGS, "double bookings", _NUMBER, 0, "Reservations that overlapped another one, in a whole run."
    ),
    Measure(GOODPUT, "goodput", PER_HOUR, 0, "Rate of accepted or refused requests to reserve."),
    Measure("refused_share", "refused requests", SHARE, -1, "Share of the requests to reserve that owners refused."),
    Measure(
        "unanswered_share",
        "undecided requests",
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
    Measure(
        STALENESS,
        "staleness p99",
        MILLISECONDS,
        0,
        "How far the views that drivers read were behind their owners.",
        (_VIEWS, 0.99),
    ),
    Measure(MQTT_RATE, "MQTT messages a second", _NUMBER, 0, "Those that all nodes published and received together."),
)
MEASURES = {measure.name: measure for measure in _ALL}

OF_BOOKINGS = ("granted_per_h", "refused_share", "unanswered_share", "reserve_p99_ms")
"""Measures that are shown together, because a node that decides nothing refuses little, and is quick."""
UNDECIDED = "unanswered_share"
UNDECIDED_MAX = 0.01
"""Share of undecided requests (the measure ``UNDECIDED``) up to which these requests don't determine the p99."""
OF_NODES = frozenset({"unanswered_share", "reserve_p50_ms", *OF_CONTENTION, *OF_LOAD, *OF_GOSSIP})
"""Measures without data in a run without nodes."""
DEFAULT_MEASURES = ("served_share", "waiting_mean_s")
"""Measures that the stopping rule uses by default."""


@statically_frozen
class VehicleRecord:
    """The times at which a vehicle came and left, in seconds of civil time since the scenario's start."""

    decided_s: float
    ended_s: float
    waited_s: float | None
    """Time from the wished start to plugging in; None if the vehicle did not charge."""
    wanted_wh: int | None = 0
    energy_wh: int = 0
    is_too_expensive: bool = False


@dataclass(frozen=True, slots=True)
class Records:
    """The contents of a run's files that measures need."""

    scenario: Scenario
    recording: Recording
    databases: list[NodeDatabase]
    vehicles: list[VehicleRecord]
    power: Sequence[Json] = ()
    """The records of the sites' power."""
    nodes: NodeRecord | None = None

    @property
    def start_ms(self) -> int:
        """Civil time of the scenario's start."""
        return self.recording.begin.civil_start_ms


def records_of(files: RunFiles) -> Records:
    """Return the records of a run whose files were read. Raises ``OSError``."""
    outcomes = select_history(files.folder.history, ("fate",))
    vehicles = _vehicles_of(outcomes, files.recording)
    return Records(files.scenario, files.recording, files.databases, vehicles, files.power, files.read_node_record())


def _vehicles_of(outcomes: Iterable[Json], recording: Recording) -> list[VehicleRecord]:
    """Return the vehicles of a history's lines about outcomes."""
    vehicles = []
    start_ms = recording.begin.civil_start_ms
    for line in outcomes:
        value = line["value"]
        if not wanted_charge(value):
            continue
        ended_s = (line["civil_ms"] - start_ms) / 1000
        decided_s = (value.get("decided_ms", line["civil_ms"]) - start_ms) / 1000
        waited_s = value.get("waited_s") if value["fate"] == SERVED else None
        wanted_wh = value.get("wanted_wh", 0)
        energy_wh = value.get("energy_wh", 0)
        is_too_expensive = value["fate"] == TOO_EXPENSIVE
        vehicles.append(VehicleRecord(decided_s, ended_s, waited_s, wanted_wh, energy_wh, is_too_expensive))
    return vehicles


WarmUp = float | str | None
"""A warm-up rule: a number of seconds, ``mser5`` or ``none``. None: the setting's pilot runs found no steady state."""
SLICES = 500
"""Number of slices of the time in which vehicles arrive: 100 batches of five for MSER-5."""


@dataclass(frozen=True, slots=True)
class Measured:
    """The measures of one replication."""

    from_s: float
    """End of the warm-up. Earlier events are not counted."""
    settled: bool
    """False if MSER-5 found no steady state."""
    figures: dict[str, float | None]
    """Values by name; None: there was nothing to measure."""
    histograms: dict[str, Histogram] = field(default_factory=dict)
    currency: str | None = None
    """Currency of the revenue; None: the run has several, or no prices."""
    later_energy_share: float = 0.0
    """Share of the run's energy that was delivered after the end of arrivals, and so is missing in all figures."""
    present: Sequence[float] = ()
    """``vehicles_present`` of the run, if its rule is ``mser5``."""

    def add_report(self, report: Report) -> None:
        """Add the figure that only the report of a run with nodes has."""
        self.figures[DOUBLE_BOOKINGS] = report.promises["P1"].double_bookings


def usual_warm_up(scenario: Scenario) -> str:
    """Return the default: MSER-5 for runs that can have a steady state (constant arrival rate, nothing by the clock, no
    faults), else none.
    """
    breaks = bool(scenario.faults) or bool(scenario.random_faults.model_dump(exclude_none=True, exclude_defaults=True))
    is_steady = scenario.has_steady_arrivals and not scenario.fleet.crowds
    return "mser5" if is_steady and not breaks and not follows_the_clock(scenario) else "none"


_STEADY_MIN_S = 86_400
_STEADY_MIN_STAYS = 40


def is_terminating(scenario: Scenario) -> bool:
    """Whether a run is too short for a steady state: shorter than a day, or than 40 of the longest stays.

    In such a run the empty chargers at the start are part of the question, as on a single evening.
    """
    stay_s = max(kind.stay_s.parameter_range()[1] for kind in scenario.fleet.classes)
    return scenario.time.duration_s < max(_STEADY_MIN_S, _STEADY_MIN_STAYS * stay_s)


def measured_span(records: Records, from_s: float) -> Interval:
    """Return the civil time from the end of the warm-up to the end of arrivals."""
    return records.start_ms + round(from_s * 1000), records.start_ms + round(
        arrivals_end_s(records.scenario, records.recording) * 1000
    )


def measure(records: Records, warm_up: WarmUp = "none") -> Measured:
    """Measure the vehicles' decisions and the requests due between the end of the warm-up and the end of arrivals."""
    until_s = arrivals_end_s(records.scenario, records.recording)
    present = vehicles_present(records.vehicles, until_s) if warm_up == "mser5" else []
    cut_s = _warm_up_s(warm_up, present, until_s)
    from_s = 0.0 if cut_s is None else min(cut_s, until_s)
    hours = max(until_s - from_s, 1e-9) / 3_600
    vehicles = [vehicle for vehicle in records.vehicles if from_s <= vehicle.decided_s < until_s]
    waits = [vehicle.waited_s for vehicle in vehicles if vehicle.waited_s is not None]
    counts, latencies_ms = _requests(records, from_s, until_s)
    asked = sum(counts)
    unanswered = counts[Outcome.UNAVAILABLE] + counts[Outcome.UNKNOWN]
    were_nodes_asked = asked > 0 and records.recording.begin.has_nodes
    satisfied = sum(
        vehicle.waited_s is not None and is_satisfied(vehicle.energy_wh, vehicle.wanted_wh or 0) for vehicle in vehicles
    )
    wanted_wh = known_sum(vehicle.wanted_wh for vehicle in vehicles)
    span = measured_span(records, from_s)
    busy, charging, idle = _point_use(records, span)
    revenue_minor = sum(sale.gross_minor * share_within(sale, span) for sale in sales_of(records.databases))
    currency = _only_currency(records.databases)
    figures: dict[str, float | None] = {
        "offered_per_h": len(vehicles) / hours,
        "served_per_h": len(waits) / hours,
        "served_share": len(waits) / len(vehicles) if vehicles else None,
        "satisfied_share": satisfied / len(vehicles) if vehicles else None,
        "energy_share": sum(vehicle.energy_wh for vehicle in vehicles) / wanted_wh if wanted_wh else None,
        "waiting_mean_s": sum(waits) / len(waits) if waits else None,
        "waiting_p90_s": _exact_percentile(waits, 0.9),
        "granted_per_h": requests_per_h(records.recording, "accepted", from_s, until_s, BOOKINGS),
        "refused_share": counts[Outcome.REFUSED] / asked if asked else None,
        "unanswered_share": unanswered / asked if were_nodes_asked else None,
        GOODPUT: requests_per_h(records.recording, "goodput", from_s, until_s, BOOKINGS) if were_nodes_asked else None,
        "reserve_p50_ms": _exact_percentile(latencies_ms, 0.5),
        "reserve_p99_ms": _exact_percentile(latencies_ms, 0.99),
        "busy_share": busy,
        "charging_share": charging,
        "idle_share": idle,
        "energy_kwh_per_h": _delivered_wh(records, span) / 1_000 / hours,
        REVENUE: None if currency is None else revenue_minor / hours,
    }
    if vehicles and any(kind.accepted_price_per_kwh is not None for kind in records.scenario.fleet.classes):
        figures[TOO_DEAR] = sum(vehicle.is_too_expensive for vehicle in vehicles) / len(vehicles)
    of_sites, currency = power_figures(sites_power(records.scenario, records.power, from_s), currency)
    figures |= of_sites
    years = sites_economics(records.scenario, records.recording, records.databases, records.power, from_s)
    if years and currency in (None, years[0].currency):
        figures |= {name: total_of(name, years) for name in OF_A_YEAR}
        if figures[INTEREST] is None:
            del figures[INTEREST]
        currency = years[0].currency
    histograms = {WAITING: Histogram(waits), LATENCY: Histogram(latencies_ms)}
    if report_kind(records.scenario, records.recording.begin.mode) == "load":
        of_load, decided_ms = _load_figures(records, from_s, until_s)
        figures |= of_load
        histograms[ALL_LATENCY] = Histogram(decided_ms)
        if len(records.scenario.network.node_ids) > 1:
            behind_ms = _staleness_ms(records, from_s)
            histograms[_VIEWS] = Histogram(behind_ms)
            figures |= {STALENESS: _exact_percentile(behind_ms, 0.99), MQTT_RATE: _mqtt_per_s(records, from_s, until_s)}
    later_share = _later_energy_share(records, span[1])
    return Measured(from_s, cut_s is not None, figures, histograms, currency, later_share, present)


def _load_figures(records: Records, from_s: float, until_s: float) -> tuple[dict[str, float | None], list[float]]:
    """Return the measures of ``OF_LOAD`` with the rate of sent requests, and the latencies of the decided requests."""
    operations = records.recording.operations
    from_ns = from_s / records.recording.begin.scale * 1e9
    rows = [row for row, due_ns in enumerate(operations.intended_ns) if due_ns >= from_ns]
    decided = counted_rows(operations, "goodput", rows)
    decided_ms = [(operations.done_ns[row] - operations.intended_ns[row]) / 1e6 for row in decided]
    nodes = [used for used in records.recording.resources if used.name in records.scenario.network.node_ids]
    figures = {
        DECIDED: requests_per_h(records.recording, "goodput", from_s, until_s),
        ALL_P99: _exact_percentile(decided_ms, 0.99),
        ERRORS: (len(rows) - len(decided_ms)) / len(rows) if rows else None,
        CPU: max((min(1.0, used.busy_share) for used in nodes if used.busy_share is not None), default=None),
        "sent_per_h": requests_per_h(records.recording, "offered", from_s, until_s),
    }
    return figures, decided_ms


def _staleness_ms(records: Records, from_s: float) -> Sequence[float]:
    """Return the staleness of each view that was read after the warm-up."""
    views = staleness(records.recording.views, records.databases, records.recording.begin.scale)
    return views.behind_ms[bisect_left(views.at_ms, records.start_ms + from_s * 1000) :]


def _mqtt_per_s(records: Records, from_s: float, until_s: float) -> float | None:
    scale = records.recording.begin.scale
    rates = None if records.nodes is None else records.nodes.gossip(from_s / scale, until_s / scale)
    return None if rates is None else rates.mean_per_s


def vehicles_present(vehicles: Sequence[VehicleRecord], until_s: float) -> list[float]:
    """Return the number of vehicles (decided, and not done yet) in the middle of each slice of the time."""
    steps = [0] * (SLICES + 1)
    width_s = until_s / SLICES
    for vehicle in vehicles:
        first = max(0, min(SLICES, round(vehicle.decided_s / width_s)))
        last = max(first, min(SLICES, round(vehicle.ended_s / width_s)))
        steps[first] += 1
        steps[last] -= 1
    return [float(present) for present in accumulate(steps)][:SLICES]


def _warm_up_s(warm_up: WarmUp, present: Sequence[float], until_s: float) -> float | None:
    """Return the length of the warm-up; None if MSER-5 found no steady state."""
    if warm_up == "mser5":
        return common_warm_up_s([present], until_s)
    return 0.0 if isinstance(warm_up, str) else warm_up


def common_warm_up_s(runs: Iterable[Sequence[float]], until_s: float) -> float | None:
    """Return the warm-up by MSER-5 on the mean of the runs' ``vehicles_present``; None if there is no steady state.

    Runs that an error ended have no series, and are left out.
    """
    slices = mser5(list(map(fmean, zip(*filter(None, runs), strict=True))))
    return None if slices is None else slices * until_s / SLICES


def _exact_percentile(values: Sequence[float], share: float) -> float | None:
    """Return a percentile of one replication. A histogram would round similar replications to the same value."""
    return percentile(sorted(values), share) if values else None


def _requests(records: Records, from_s: float, until_s: float) -> tuple[list[int], list[float]]:
    """Return the number of reservation requests by outcome, and the latencies of ``reserve`` in ms.

    Only requests due between ``from_s`` and ``until_s`` count.
    """
    operations = records.recording.operations
    scale = records.recording.begin.scale
    is_timed = records.recording.begin.has_nodes
    low = from_s / scale * 1e9
    high = until_s / scale * 1e9
    counts = [0] * len(Outcome)
    latencies_ms = []
    reserve = operations.kinds.get("reserve")
    for row in operations.rows_of(*BOOKINGS):
        if low <= operations.intended_ns[row] < high:
            counts[operations.outcome[row]] += 1
            if is_timed and operations.done_ns[row] >= 0 and operations.function[row] == reserve:
                latencies_ms.append((operations.done_ns[row] - operations.intended_ns[row]) / 1e6)
    return counts, latencies_ms


def _point_use(records: Records, span: Interval) -> Sequence[float | None]:
    """Return the busy, charging and idle shares of the points' time."""
    use = use_by_point(records.databases, span, records.recording.vehicle_outcomes.full_ms)
    whole_ms = len(use) * (span[1] - span[0])
    if whole_ms <= 0:
        return None, None, None
    return [
        sum(getattr(point_use, name) for point_use in use.values()) / whole_ms
        for name in ("busy_ms", "charging_ms", "idle_ms")
    ]


def _delivered_wh(records: Records, span: Interval) -> float:
    """Return the energy delivered. A session that is only partly within the time counts in proportion."""
    energy_wh = 0.0
    for database in records.databases:
        for session in database.sessions:
            ended_ms = span[1] if session.ended_ms is None else session.ended_ms
            if span[0] <= session.started_ms < ended_ms <= span[1]:
                energy_wh += session.energy_wh
                continue
            length_ms = ended_ms - session.started_ms
            for begin, end in clipped([(session.started_ms, ended_ms)], span):
                energy_wh += session.energy_wh * (end - begin) / length_ms
    return energy_wh


def _later_energy_share(records: Records, until_ms: int) -> float:
    """Return the share of all energy that was delivered after ``until_ms``."""
    whole_wh = sum(session.energy_wh for database in records.databases for session in database.sessions)
    earlier_wh = _delivered_wh(records, (records.start_ms, until_ms))
    return max(0.0, 1 - earlier_wh / whole_wh) if whole_wh else 0.0


def _only_currency(databases: Sequence[NodeDatabase]) -> str | None:
    """Return the currency of all points and sessions; None if there are several, or if sessions have no price."""
    found = {point.currency for database in databases for point in database.points} - {NO_CURRENCY}
    found |= {session.currency for database in databases for session in database.sessions}
    return found.pop() if len(found) == 1 and NO_CURRENCY not in found else None


def power_figures(sites: Sequence[SitePower], currency: str | None) -> tuple[dict[str, float | None], str | None]:
    """Return the sites' measures, and the replication's currency. ``currency`` is the currency of the revenue.

    A replication has a single currency, so costs in another currency than the revenue's are left out.
    """
    figures = {name: value for name in OF_POWER if (value := over_sites(name, sites)) is not None}
    if all(site.limit_w is None for site in sites):  # then it only repeats the share that charged
        figures.pop("vehicles_without_energy", None)
    if not any(map(is_shared, sites)):  # then they repeat the chargers' peak
        figures = {name: value for name, value in figures.items() if name not in ("grid_peak_w", "overload_w")}
    costs = [name for name in figures if name.endswith("_minor")]
    if costs and currency in (None, sites[0].currency):
        return dict(figures), sites[0].currency
    return {name: value for name, value in figures.items() if name not in costs}, currency
