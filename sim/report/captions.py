"""Titles of the report's charts, each a fixed name with the chart's main figures; and the lines of figures beside
the charts.
"""

from collections.abc import Sequence
from math import inf

from sim.measure.contention.race_count import Races
from sim.measure.faults.effects import Fault
from sim.measure.latency import ALL
from sim.measure.latency_breakdown import WaySpread
from sim.measure.points import PointFigures
from sim.measure.throughput import Throughput
from sim.report.answers import DayRow
from sim.report.model import Report
from sim.report.wording import (
    NOTHING,
    count,
    decimal,
    duration,
    duration_ms,
    energy,
    figure,
    money,
    request_name,
    share,
    staleness,
)

WAY_PARTS = ("late", "queue", "decide", "write", "forward", "network")
"""The parts of a request's latency: members of ``WaySpread``, and their names on the page."""
_FAULTS_SHOWN = 3


def _title(name: str, *figures: str) -> str:
    """Build a title such as ``Latency (reserve, p50 12 ms, p99 48 ms)``, or ``Latency (no data)``."""
    return f"{name} ({', '.join(figures) or 'no data'})"


def demand_caption(report: Report) -> str:
    """Title the requests over time."""
    asked = report.bookings
    name = "Booking requests over time"
    if not asked.offered:
        return _title(name)
    peak = report.timeline.peak
    figures = [] if peak is None else [f"peak {peak.count:,} per second at {report.run.clock_at(peak.at_s)}"]
    return _title(name, *figures, f"{share(asked.accepted, asked.offered)} accepted")


def throughput_caption(throughput: Throughput) -> str:
    """Title the requests per second, with the most requests that were sent in a second."""
    return _title("Requests per second", f"peak {throughput.sent.peak.count:,}")


def throughput_words(throughput: Throughput) -> str:
    """Return a sentence with the mean rate and the peak of the requests that were sent, decided and failed."""
    parts = []
    for name, rates in throughput.series.items():
        peak = f" (peak {rates.peak.count:,}/s)" if rates.peak.count else ""
        parts.append(f"{name} {figure(rates.per_s)}/s{peak}")
    return f"All requests: {', '.join(parts)}."


def reasons_caption(report: Report, kind: str = "reserve") -> str:
    """Title the outcomes of requests of one kind: ``reserve`` or ``trip``."""
    counts = report.operations[kind]
    first = max(counts.reasons, key=lambda reason: reason.count, default=None)
    figures = [f"{share(counts.total.accepted, counts.total.offered)} accepted"]
    if first is not None:
        figures.append(f"{share(first.count, counts.total.offered)} {first.error or first.outcome}")
    return _title(f"Outcomes of {request_name(kind)} requests", *figures)


def outcomes_caption(report: Report) -> str:
    """Title the outcomes of vehicles."""
    vehicles = sum(class_outcomes.vehicles for class_outcomes in report.fates)
    served = sum(class_outcomes.served for class_outcomes in report.fates)
    figures = [f"{served:,} of {vehicles:,} charged"] if vehicles else []
    return _title("Outcomes by vehicle class", *figures)


def contended_caption(contended: Sequence[PointFigures]) -> str:
    """Title the most contended points."""
    figures = [f"{point.id} with {point.demand.refused:,} refused" for point in contended[:1]]
    return _title("Most contended points", *figures)


def latency_caption(report: Report) -> str:
    """Title the latency percentiles. The 99th percentile is left out for fewer than 100 requests."""
    if not report.latency_ms:
        return _title("Latency by operation")
    name = report.main_booking if report.main_booking in report.latency_ms else next(iter(report.latency_ms))
    pair = report.latency_ms[name][ALL]
    taken = {"p50": pair.from_intended.p50, "p99": pair.from_intended.p99, "max": pair.from_intended.max}
    figures = [
        f"{percentile} {duration_ms(ms)}"
        for percentile, ms in taken.items()
        if percentile != "p99" or pair.count >= 100
    ]
    return _title("Latency by operation", request_name(name), *figures)


def occupancy_caption(report: Report) -> str:
    """Title the occupancy of points over time."""
    own = [point for point in report.points if point.max_power_w is not None]
    if not own:
        return _title("Occupancy by point")
    busiest = max(own, key=lambda point: point.busy_share)
    mean = sum(point.busy_share for point in own) / len(own)
    return _title("Occupancy by point", f"mean {share(mean, 1)}", f"max {share(busiest.busy_share, 1)} at {busiest.id}")


def faults_caption(report: Report) -> str:
    """Title the faults."""
    if not report.run.has_nodes:
        return _title("Faults of the scenario", "no nodes")
    return _title("Faults of the scenario", f"{len(report.faults):,}")


def first_faults(report: Report) -> str:
    """Return the first faults with their times."""
    shown = [f"{fault.words} at {report.run.clock(fault.broken.civil_ms)}" for fault in report.faults[:_FAULTS_SHOWN]]
    more = len(report.faults) - len(shown)
    return ", ".join([*shown, f"{more:,} more"] if more else shown)


def longest_fault(report: Report) -> str:
    """Return a sentence on the longest fault, with duration and recovery time; empty if there was no fault."""
    if not report.faults:
        return ""
    fault = max(report.faults, key=lambda fault: inf if fault.lasted_s is None else fault.lasted_s)
    which = f"Longest of {len(report.faults):,} faults" if report.faults[1:] else "Fault"
    cut = f", {count(fault.interrupted, 'request')} cut off" if fault.interrupted else ""
    begun = f"{which}: {fault.words} at {report.run.clock(fault.broken.civil_ms)}{cut}"
    if fault.is_observed:
        return f"{begun}; the run observed it, but didn't cause it."
    if fault.mending is None or fault.recovery_s is None:
        return f"{begun}; {'the recovery was not measured' if fault.mended else 'no recovery'}."
    return f"{begun}; for {duration(fault.mending.at_s - fault.broken.at_s)}, then {fault.recovery_words} to recover."


def races_words(report: Report) -> str:
    """Return sentences on the number of races, with the definition of a race."""
    races = report.races or Races()
    meaning = "requests for one point and overlapping, free time that were under way at once"
    if not races.count:
        return f"There was no race: no {meaning}."
    return f"{count(races.count, 'race')}: {races.requests:,} {meaning}."


def world_words(report: Report) -> str:
    """Return a sentence on the faults that a virtual run injected beyond the scenario's faults; empty if there were
    none.
    """
    crashes = report.run.figures.get("crash_at_commit", 0)
    places = report.run.figures.get("buggified", 0)
    if not crashes and not places:
        return ""
    return f"Injected by the simulator: node crashes during or right after a commit {crashes:,}, buggify {places:,}."


def unfinished_words(report: Report) -> str:
    """Return a sentence on how many vehicles had not finished at the end; empty after an interruption, when the
    number is unknown.
    """
    if report.generator.unfinished is None:
        return ""
    return f"Vehicles that had not finished at the end: {report.generator.unfinished:,} of {report.run.vehicles:,}."


def vehicles_caption(report: Report) -> str:
    """Title the vehicles over time, with the highest mean of a bucket. More vehicles may have been there at once."""
    found = report.activity
    most = max(found.under_way, default=0)
    if not most:
        return _title("Active vehicles over time")
    clock = report.run.clock(report.timeline.civil_start_ms + found.under_way.index(most) * found.civil_bucket_ms)
    mean = f"mean over {duration(found.civil_bucket_ms / 1000)}"
    highest = f"highest {mean}: {decimal(most)}, from {clock}" if most >= 1 else f"{mean} always below 1"
    return _title("Active vehicles over time", highest)


def waiting_caption(report: Report) -> str:
    """Title the histogram of waiting times."""
    found = report.drivers.waiting
    if found is None:
        return _title("Waiting times")
    times = {"median": found.p50_s, "p95": found.p95_s, "max": found.max_s}
    return _title("Waiting times", *(f"{name} {duration(waited_s)}" for name, waited_s in times.items()))


def sites_caption(report: Report) -> str:
    """Title the figures by site, naming the site at which most vehicles could not charge."""
    worst = report.drivers.sites[0]
    return _title("Charging by site", f"{worst.served:,} of {worst.vehicles:,} charged at {worst.site}")


def days_caption(days: Sequence[DayRow]) -> str:
    """Title the figures by day, naming the day on which most vehicles could not charge."""
    worst = max(days, key=lambda day: day.vehicles - day.served)
    return _title("Charging by day", f"{worst.served:,} of {worst.vehicles:,} charged on {worst.name}")


def charging_caption(report: Report) -> str:
    """Title the waiting times and energy by class."""
    served = sum(class_outcomes.served for class_outcomes in report.fates)
    figures = (
        [count(served, "vehicle"), energy(sum(class_outcomes.energy_wh for class_outcomes in report.fates))]
        if report.fates
        else []
    )
    return _title("Charging by vehicle class", *figures)


def hours_caption(report: Report) -> str:
    """Title the figures by hour of the day, with the hour in which most vehicles could not charge."""
    worst = max(report.service_by_hour, key=lambda hour: hour.vehicles - hour.served)
    if worst.served == worst.vehicles:
        return _title("Charging by hour of the day", "all charged")
    return _title(
        "Charging by hour of the day", f"{worst.served:,} of {worst.vehicles:,} charged from {worst.hour:02}:00"
    )


def limits_caption(report: Report) -> str:
    """Return how many limits held."""
    held = sum(limit.result == "PASS" for limit in report.slo)
    return f"Limits held: {held} of {len(report.slo)}."


def concentration_caption(report: Report) -> str:
    """Title the Lorenz curve of demand."""
    found = report.concentration
    name = "Concentration of demand"
    if found.gini is None or found.top_share is None:
        return _title(name)
    top = f"top {max(1, round(found.points / 10))} of {count(found.points, 'point')}: {share(found.top_share, 1)}"
    return _title(name, top, f"Gini {decimal(found.gini, 2)}")


def views_caption(report: Report) -> str:
    """Title the refusals by the view that the driver had seen."""
    seen = report.refused_by_view
    figures = [f"{seen.stale:,} of {seen.refused:,} after a stale view"] if seen.refused else []
    return _title("Refusals of taken windows", *figures)


def staleness_caption(report: Report) -> str:
    """Title the staleness of views."""
    seen = report.staleness
    figures = [f"p99 {staleness(seen.p99_ms)}", f"max {staleness(seen.max_ms)}"] if seen.looked else []
    figures += ["incomplete"] if figures and seen.holes else []
    return _title("Staleness of views of other nodes' points", *figures)


def attempts_caption(report: Report) -> str:
    """Title the attempts per vehicle."""
    tried = [
        (number, vehicles) for class_outcomes in report.fates for number, vehicles in class_outcomes.attempts.items()
    ]
    vehicles = sum(number for _, number in tried)
    mean = [f"mean {decimal(sum(attempts * number for attempts, number in tried) / vehicles)}"] if vehicles else []
    return _title("Attempts per vehicle", *mean)


def fairness_words(report: Report) -> str:
    """Explain the fairness between classes; empty if there is only a single class."""
    if report.fairness.jain is None:
        return ""
    return f"Jain's fairness index of the classes' shares that got a charger: {decimal(report.fairness.jain, 2)} (1: equal shares)."


def queues_caption(report: Report) -> str:
    """Title the waiting times in mailboxes."""
    slowest = max(report.queues.nodes, key=lambda queue: queue.p99_ms, default=None)
    figures = [f"p99 {duration_ms(slowest.p99_ms)} at {slowest.node}"] if slowest and report.has_waits else []
    return _title("Waiting time before and in mailboxes", *figures)


def percentiles_caption(report: Report) -> str:
    """Title the percentiles of the latency over time."""
    assert report.latency_over_time is not None
    highest_ms = max(column.p99_ms for column in report.latency_over_time.columns)
    kind = request_name(report.latency_over_time.kind)
    return _title("Latency over time", kind, f"highest p99 {duration_ms(highest_ms)}")


def heatmap_caption(report: Report) -> str:
    """Title the heatmap of the latency."""
    assert report.heatmap is not None
    kind = report.heatmap.kind
    slowest_ms = report.latency_ms[kind][ALL].from_intended.max
    return _title(f"Heatmap of the latency of {request_name(kind)} requests", f"max {duration_ms(slowest_ms)}")


def ways_caption(report: Report) -> str:
    """Title the latency breakdown, with the largest part."""
    way = next((way for way in report.ways if way.kind == report.main_booking), report.ways[0])
    first = max(WAY_PARTS, key=lambda name: getattr(way, name).mean_ms)
    part = f"{first} {share(getattr(way, first).mean_ms, way_length(way))}"
    return _title("Latency breakdown", request_name(way.kind), part)


def way_length(way: WaySpread) -> float:
    """Return the mean latency of a kind of request."""
    return float(sum(getattr(way, name).mean_ms for name in WAY_PARTS))


def slowest_caption(report: Report) -> str:
    """Title the slowest requests."""
    slow = report.slowest[0]
    return _title("Slowest requests", f"{request_name(slow.kind)} at {slow.node}", duration_ms(slow.took_ms))


def stalest_words(fault: Fault) -> str:
    """Return the age of the oldest change that a view lacked during a fault and its recovery."""
    views = fault.views
    if views is None:
        return NOTHING
    return f"{'at least ' * views.has_hole}{staleness(views.worst_ms)}" if views.looked else "not recorded"


def agreed_words(report: Report) -> str:
    """Return how many views agreed with their owners after the end of all faults and requests."""
    agreed = report.agreed
    assert agreed is not None
    within = "" if agreed.late or agreed.max_ms is None else f", within {duration(agreed.max_ms / 1000)}"
    return f"Views equal to their owner's state at the end: {agreed.views - agreed.late:,} of {agreed.views:,}{within}."


def nodes_caption(energy_wh: int, revenue_minor: dict[str, int]) -> str:
    """Title the charging by node."""
    if not revenue_minor:
        return _title("Energy by node", energy(energy_wh))
    return _title("Energy and revenue by node", energy(energy_wh), money(revenue_minor))
