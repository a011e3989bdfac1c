"""The key figures of a report's sections. A collapsed section shows only its key figure."""

from collections import Counter

from sim.measure.latency import ALL
from sim.measure.limits.judging import UNJUDGED, LimitResult
from sim.measure.run_metadata import FAIL, PASS
from sim.measure.site_power.power import by_interest
from sim.report.captions import first_faults
from sim.report.model import Report
from sim.report.site_power.power import peak_words
from sim.report.verdict import NOT_TESTED
from sim.report.wording import count, duration_ms, energy, request_name, share


def drivers(report: Report) -> str:
    """Return how many drivers charged, and how much."""
    if not report.drivers.vehicles:
        return "none came to charge"
    charged = report.drivers.outcomes.get("served", 0)
    return f"{charged:,} of {report.drivers.vehicles:,} charged, {energy(sum(class_outcomes.energy_wh for class_outcomes in report.fates))}"


def power(report: Report) -> str:
    """Return the peak of the first site."""
    return peak_words(by_interest(report.power)[0])


def occupancy(report: Report) -> str:
    """Return how busy the chargers were."""
    busy = [point.busy_share for point in report.points if point.max_power_w is not None]
    if not busy:
        return "no data"
    return f"busy {share(sum(busy), len(busy))} of the time, the busiest {share(max(busy), 1)}"


def contention(report: Report) -> str:
    """Return the number of reservation requests, with the shares accepted and refused."""
    asked = report.bookings
    if not asked.offered:
        return "no requests to reserve"
    accepted, refused = (share(number, asked.offered) for number in (asked.accepted, asked.refused))
    return f"{count(asked.offered, 'request')}: {accepted} accepted, {refused} refused"


def latency(report: Report) -> str:
    """Return the latency of the main kind of request.

    With fewer than 100 requests, the maximum replaces the 99th percentile.
    """
    if not report.latency_ms:
        return "no data"
    kind = report.main_booking if report.main_booking in report.latency_ms else next(iter(report.latency_ms))
    pair = report.latency_ms[kind][ALL]
    tail = f"{'max' if pair.count < 100 else 'p99'} {duration_ms(pair.from_intended.p99)}"
    return f"{request_name(kind)}: p50 {duration_ms(pair.from_intended.p50)}, {tail}"


def faults(report: Report) -> str:
    """Return the first faults."""
    if not report.run.has_nodes:
        return "no effect without nodes"
    return first_faults(report) or "none in the scenario"


def verdicts(report: Report) -> str:
    """Return how many promises were kept and how many limits held."""
    promises = Counter(promise.shown_verdict for promise in report.promises.values() if promise.applies)
    broken = f", {promises[FAIL]} broken" if promises[FAIL] else ""
    not_tested = f", {promises[NOT_TESTED]} not tested" if promises[NOT_TESTED] else ""
    kept = (
        f"{count(promises[PASS], 'promise')} kept{broken}{not_tested}"
        if report.run.has_nodes
        else "no promises checked"
    )
    tested = [limit.result for limit in report.slo if limit.result not in UNJUDGED]
    untested = f", {len(report.slo) - len(tested)} not tested" if len(tested) < len(report.slo) else ""
    held = f"{tested.count(LimitResult.PASS)} of {count(len(report.slo), 'limit')} held{untested}"
    return f"{kept}; {held if report.slo else 'no limits'}"
