"""Measures one replication: the value of each measure after the warm-up."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from math import inf

from nodes.domain.amounts import NO_CURRENCY
from sim.measure.billing import sales_of, share_within
from sim.measure.columns import BOOKINGS, Operations, Outcome
from sim.measure.databases import NodeDatabase
from sim.measure.drivers.vehicle_outcomes import SERVED, TOO_EXPENSIVE, waiting_time_s, wanted_charge
from sim.measure.faults.bystanders import P99_REQUESTS_MIN, REQUESTS_MIN, bystander_rows
from sim.measure.intervals import Interval, clipped
from sim.measure.load_samples import arrivals_end_s, requests_per_h
from sim.measure.node_record import NodeRecord
from sim.measure.own_figures import statistic
from sim.measure.points import use_by_point
from sim.measure.propagation.lags import Propagation
from sim.measure.recording import Recording
from sim.measure.request_table import grouped
from sim.measure.site_power.economics import sites_economics, total_of
from sim.measure.site_power.power import SitePower, over_sites, sites_power
from sim.measure.throughput import counted_rows
from sim.records.history import Json, select_history
from sim.report.model import Report
from sim.report.run_files import RunFiles
from sim.report.site_power.balance import is_shared
from sim.scenario.limits.of_sites import OF_POWER
from sim.scenario.limits.terms import BYSTANDERS, HEADROOM, OWN
from sim.scenario.report_kind import report_kind
from sim.scenario.schema import Scenario
from sim.scenario.vehicle_class import is_satisfied
from sim.studies.experiments.measures import (
    ALL_LATENCY,
    ALL_P99,
    CPU,
    CPU_PER_REQUEST,
    DECIDED,
    DOUBLE_BOOKINGS,
    ERRORS,
    GOODPUT,
    INTEREST,
    LATENCY,
    MQTT_RATE,
    OF_A_YEAR,
    OF_CLASS,
    OWN_STATISTICS,
    REVENUE,
    STALENESS,
    TOO_DEAR,
    VIEWS,
    WAITING,
)
from sim.studies.experiments.warm_up import (
    VehicleRecord,
    WarmUp,
    vehicles_present,
    warm_up_s,
)
from sim.util.statistics.samples import Histogram, known_sum, percentile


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
    propagation: Propagation = field(default_factory=Propagation)

    @property
    def start_ms(self) -> int:
        """Civil time of the scenario's start."""
        return self.recording.begin.civil_start_ms


def records_of(files: RunFiles) -> Records:
    """Return the records of a run whose files were read. Raises ``OSError``."""
    outcomes = select_history(files.folder.history, ("fate",))
    vehicles = _vehicles_of(outcomes, files.recording)
    nodes = files.read_node_record()
    return Records(files.scenario, files.recording, files.databases, vehicles, files.power, nodes, files.propagation)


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
        waited_s = waiting_time_s(value) if value["fate"] == SERVED else None
        wanted_wh = value.get("wanted_wh", 0)
        energy_wh = value.get("energy_wh", 0)
        is_too_expensive = value["fate"] == TOO_EXPENSIVE
        vehicles.append(VehicleRecord(decided_s, ended_s, waited_s, wanted_wh, energy_wh, is_too_expensive))
    return vehicles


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
        """Add the figures that only the report of a run with nodes has."""
        self.figures[DOUBLE_BOOKINGS] = report.promises["P1"].double_bookings
        if report.kind == "load" and report.headroom is not None:
            self.figures[HEADROOM] = report.headroom.factor
            self.figures[CPU_PER_REQUEST] = report.headroom.cpu_per_request_ms


def measured_span(records: Records, from_s: float) -> Interval:
    """Return the civil time from the end of the warm-up to the end of arrivals."""
    return records.start_ms + round(from_s * 1000), records.start_ms + round(
        arrivals_end_s(records.scenario, records.recording) * 1000
    )


def measure(records: Records, warm_up: WarmUp = "none") -> Measured:
    """Measure the vehicles' decisions and the requests due between the end of the warm-up and the end of arrivals."""
    until_s = arrivals_end_s(records.scenario, records.recording)
    present = vehicles_present(records.vehicles, until_s) if warm_up == "mser5" else []
    cut_s = warm_up_s(warm_up, present, until_s)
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
    for name, samples in records.recording.own_figures.items():
        ordered = samples.ordered(from_s / records.recording.begin.scale, inf)
        figures |= {f"{OWN}{name}.{function}": statistic(function, ordered) for function in OWN_STATISTICS}
    histograms = {WAITING: Histogram(waits), LATENCY: Histogram(latencies_ms)}
    if report_kind(records.scenario, records.recording.begin.mode) == "load":
        of_load, decided_ms = _load_figures(records, from_s, until_s)
        figures |= of_load
        histograms[ALL_LATENCY] = Histogram(decided_ms)
        if len(records.scenario.network.node_ids) > 1:
            behind_ms = _staleness_ms(records, from_s)
            histograms[VIEWS] = Histogram(behind_ms)
            figures |= {STALENESS: _exact_percentile(behind_ms, 0.99), MQTT_RATE: _mqtt_per_s(records, from_s, until_s)}
    later_share = _later_energy_share(records, span[1])
    return Measured(from_s, cut_s is not None, figures, histograms, currency, later_share, present)


def _load_figures(records: Records, from_s: float, until_s: float) -> tuple[dict[str, float | None], list[float]]:
    """Return the measures of ``OF_LOAD`` with the rate of sent requests, and the latencies of the decided requests."""
    operations = records.recording.operations
    from_ns = from_s / records.recording.begin.scale * 1e9
    rows = [row for row, due_ns in enumerate(operations.intended_ns) if due_ns >= from_ns]
    decided_ms = _decided_ms(operations, rows)
    nodes = [used for used in records.recording.resources if used.name in records.scenario.network.node_ids]
    figures = {
        DECIDED: requests_per_h(records.recording, "goodput", from_s, until_s),
        ALL_P99: _exact_percentile(decided_ms, 0.99),
        ERRORS: (len(rows) - len(decided_ms)) / len(rows) if rows else None,
        CPU: max((min(1.0, used.busy_share) for used in nodes if used.busy_share is not None), default=None),
        "sent_per_h": requests_per_h(records.recording, "offered", from_s, until_s),
    }
    if bystanders := sorted(bystander_rows(records.recording).intersection(rows)):
        figures |= _group_figures(BYSTANDERS, operations, bystanders)
    for name, of_class in grouped(operations, "class", rows).items():
        figures |= _group_figures(OF_CLASS + name, operations, of_class)
    return figures, decided_ms


def _decided_ms(operations: Operations, rows: Sequence[int]) -> list[float]:
    decided = counted_rows(operations, "goodput", rows)
    return [(operations.done_ns[row] - operations.intended_ns[row]) / 1e6 for row in decided]


def _group_figures(subject: str, operations: Operations, rows: Sequence[int]) -> dict[str, float | None]:
    """Return the ``further_measures`` of a group of requests. Too few requests give no figure."""
    decided_ms = sorted(_decided_ms(operations, rows))
    return {
        f"{subject}.requests": len(rows),
        f"{subject}.p50_ms": percentile(decided_ms, 0.5) if len(decided_ms) >= REQUESTS_MIN else None,
        f"{subject}.p99_ms": percentile(decided_ms, 0.99) if len(decided_ms) >= P99_REQUESTS_MIN else None,
        f"{subject}.error_share": (len(rows) - len(decided_ms)) / len(rows) if len(rows) >= REQUESTS_MIN else None,
    }


def _staleness_ms(records: Records, from_s: float) -> Sequence[float]:
    """Return the lags after the warm-up; none if the record has a hole then, because the longest lags may be missing."""
    from_s /= records.recording.begin.scale
    return [] if records.propagation.holes_in(from_s) else records.propagation.ages_ms(from_s)


def _mqtt_per_s(records: Records, from_s: float, until_s: float) -> float | None:
    scale = records.recording.begin.scale
    rates = None if records.nodes is None else records.nodes.gossip(from_s / scale, until_s / scale)
    return None if rates is None else rates.mean_per_s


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
