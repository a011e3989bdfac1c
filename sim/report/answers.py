"""The answers at the top of a report: whether the drivers were served, whether the servers held, and the reasons
for the verdict.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from math import inf

from sim.measure.columns import Tally
from sim.measure.drivers.results import UNFINISHED, Slot
from sim.measure.drivers.vehicle_outcomes import GAVE_UP, GOT_ONE, SERVED
from sim.measure.faults.effects import with_own_recovery
from sim.measure.latency import ALL
from sim.measure.points import most_contended
from sim.measure.run_metadata import FAIL, MODEL, NO_DATA, PASS
from sim.report.challenges import untested_sentence
from sim.report.crowds import OVERLOAD_KEYS
from sim.report.findings import LIMITS_NAMED_MAX, VERDICTS
from sim.report.model import Report
from sim.report.verdict import NOT_REACHED, NOT_TESTED, PROMISES, Promise, failed_words, why_failed
from sim.report.wording import (
    count,
    duration,
    duration_ms,
    listed,
    meaning_of,
    moment,
    request_name,
    share,
    wait_words,
    whole,
)

NO_PROMISE_CHECKED = "Another central system's bills aren't visible, so no promise was checked."
UNANSWERED = "unanswered"
"""The part of the outcome ``gave_up`` that is due to nodes that gave no decision."""
TURNED_AWAY = "turned_away"
"""The part of the outcome ``gave_up`` that is due to nodes that responded, but were too busy."""
OUTCOMES: Mapping[str, str] = {
    "served": "charged",
    "gave_up": "found no charger in time",
    UNANSWERED: "gave up because no node answered",
    TURNED_AWAY: "gave up because a busy node turned them away",
    "refused_at_start": "had a reservation and could not plug in",
    "not_allowed": "were refused by the points' terms",
    "too_expensive": "found the price too high",
    "lost": "got no clear response from a server",
    "canceled": "reserved and cancelled",
    "no_show": "reserved and did not come",
    "left": "had not charged yet when the run ended",
    UNFINISHED: "had not finished when the run ended",
}
"""Description of each outcome of a driver, by the outcome's name."""
_START_REFUSALS = {
    "owner-unreachable": "arrived while the charger's server was down or cut off",
    "unreachable": "arrived while no node answered",
    "reservation-over": "found that their reservation had lapsed",
    "point-occupied": "found the previous car still plugged in",
    "point-unavailable": "found the charger out of service",
}
"""Reasons why a driver with a reservation could not plug in, by the node's error."""
MISSED = "MISSED"
"""Verdict of a limit that doesn't hold but isn't strict, and so doesn't fail the run."""
_DAYS_MAX = 14
_FULL_MIN_S = 60
_REFUSALS_MIN = 10
"""Fewest refusals for which a load report calls a charger the most wanted."""
_FEW = 0.02
"""Share of the drivers who may find no charger by chance, because two of them chose the same point."""


def is_about_servers(report: Report) -> bool:
    """Whether the report puts the servers' figures first."""
    return report.kind == "load"


def outcome_words(name: str) -> str:
    """Return the description of a driver outcome, such as ``found no charger in time``."""
    return OUTCOMES.get(name, name.replace("_", " "))


def outcomes_by_cause(report: Report) -> dict[str, int]:
    """Return the number of drivers by outcome. Drivers who gave up because of the nodes are counted separately."""
    drivers = report.drivers
    of_nodes = Counter({UNANSWERED: drivers.unanswered - drivers.turned_away, TURNED_AWAY: drivers.turned_away})
    return Counter(drivers.outcomes) - Counter({GAVE_UP: drivers.unanswered}) + of_nodes


def unserved_words(report: Report) -> str:
    """Return a sentence on how many drivers didn't charge for which reason; empty if all charged."""
    outcomes = Counter(outcomes_by_cause(report))
    del outcomes[SERVED]
    causes = [f"{number:,} {outcome_words(name)}" for name, number in outcomes.most_common()]
    return f"Of the drivers who didn't charge, {listed(causes)}." if causes else ""


def start_refusal_words(report: Report) -> str:
    """Return a sentence on why drivers with a reservation could not plug in; empty if there were no such drivers."""
    causes = []
    for error, number in report.drivers.start_refusals.items():
        cause = _START_REFUSALS.get(error) or f"got the error “{meaning_of(error) or error or 'unknown'}”"
        causes.append(f"{number:,} {cause}")
    return f"Of the drivers who could not plug in, {listed(causes)}." if causes else ""


def _has_waits(report: Report) -> bool:
    waiting = report.drivers.waiting
    return waiting is not None and wait_words(waiting.p95_s) != wait_words(0)


def tells_of_drivers(report: Report) -> bool:
    """Whether a load report has something to tell about drivers: more than a few lacked energy or waited, or chargers failed."""
    satisfied = 0
    if report.service is not None:
        satisfied = (report.service.satisfied or 0) if report.run.has_wishes else report.service.served
    return satisfied < (1 - _FEW) * report.drivers.vehicles or _has_waits(report) or bool(outage_words(report))


def shortage(report: Report) -> list[str]:
    """Return when and where chargers were short, in sentences. A load report tells only of a shortage that matters."""
    found = report.drivers
    unserved = sum(number for outcome, number in found.outcomes.items() if outcome not in GOT_ONE)
    if is_about_servers(report) and unserved <= _FEW * found.vehicles and not _has_waits(report):
        return []
    slot = found.shortest
    return [
        words for words in (_nobody_waited(report) if slot is None else _when(report, slot), _where(report)) if words
    ]


def outage_words(report: Report) -> str:
    """Return how often and how long chargers were out of service, and how many sessions were cut short.

    Empty if there was no outage.
    """
    found = report.outages
    if found is None or not found.count:
        return ""
    planned = found.count - found.failures
    kinds = listed(
        count(number, noun) for number, noun in ((found.failures, "failure"), (planned, "planned outage")) if number
    )
    ended = count(found.sessions_ended, "session") if found.sessions_ended else "no session"
    words = f"Chargers were out of service for {share(found.time_share, 1)} of their time, in {kinds}."
    if not found.failures:
        return words
    counted = "; a driver whose session was cut short counts as charged" if found.sessions_ended else ""
    return f"{words} {'The failure' if found.failures == 1 else 'Failures'} ended {ended}{counted}."


def _nobody_waited(report: Report) -> str:
    """Return a sentence if every driver charged without waiting; otherwise an empty string."""
    found = report.drivers
    all_got_one = found.outcomes.keys() <= set(GOT_ONE) and found.outcomes.get("served")
    waited = found.waiting is not None and found.waiting.max_s > 0
    return "Every driver who wanted to charge did so without waiting." if all_got_one and not waited else ""


def _when(report: Report, slot: Slot) -> str:
    """Return when chargers were scarcest or waits longest; empty if the run is too short to have several periods."""
    start_ms = round(report.run.civil_start.timestamp() * 1000)
    end_ms = start_ms + round(report.load_s * report.run.scale * 1000)
    if is_about_servers(report) and slot.from_ms <= start_ms and slot.until_ms >= end_ms:
        return ""
    period = _period(report, slot.from_ms, slot.until_ms if report.run.has_times_of_day else min(slot.until_ms, end_ms))
    if slot.unserved:
        arrivals = count(slot.vehicles + slot.barred, "arriving driver")
        return f"Chargers were scarcest {period}, when {slot.vehicles - slot.unserved:,} of {arrivals} got one."
    all_did = "All drivers who wanted to charge did. " if report.drivers.outcomes.keys() <= set(GOT_ONE) else ""
    wait = wait_words(slot.waiting_p95_s)
    if wait == wait_words(0):
        return f"{all_did}Hardly any driver had to wait."
    return f"{all_did}Waits were longest {period}, with a p95 of {wait}."


def _where(report: Report) -> str:
    found = report.drivers
    site = found.sites[0] if len(found.sites) > 1 and found.sites[0].unserved > found.sites[0].barred else None
    if site is not None:
        most = (
            f"Most drivers without a charger came to {site.site}: {site.served:,} of {site.vehicles:,} charged there."
        )
        return " ".join(part for part in (most, _full(report, site.site)) if part)
    if found.full and found.full[0].full_s >= _FULL_MIN_S:
        return _full(report, found.full[0].place)
    least = _REFUSALS_MIN if is_about_servers(report) else 1
    contended = [point for point in most_contended(report.points)[:1] if point.demand.refused >= least]
    return "".join(
        f"The most wanted charger was {point.id}, with {count(point.demand.refused, 'refusal')}." for point in contended
    )


def _full(report: Report, place: str) -> str:
    """Return a sentence on how long all chargers of a place were taken; empty if the time was under a minute."""
    full = next(
        (
            full_time
            for full_time in report.drivers.full
            if full_time.place == place and full_time.full_s >= _FULL_MIN_S
        ),
        None,
    )
    if full is None:
        return ""
    has_others = max(report.run.nodes, len(report.drivers.sites)) > 1
    of_place = f" of {place}" if has_others else ""
    longest = _period(report, full.longest_from_ms, full.longest_until_ms)
    which = {1: "The charger", 2: "Both chargers"}.get(full.chargers, f"All {full.chargers:,} chargers")
    taken = f"{which}{of_place} {'was taken' if full.chargers == 1 else 'were taken at once'}"
    return f"{taken} for {wait_words(full.full_s)} in total, longest {longest}."


def _period(report: Report, from_ms: int, until_ms: int) -> str:
    """Format a period as ``from 17:00 to 18:00`` or ``from 5 min to 10 min``.

    The day is added if the run had several days, and both days if the period ends on another day.
    """
    if not report.run.has_times_of_day:
        return f"from {report.run.clock(from_ms)} to {report.run.clock(until_ms)}"
    begin = moment(from_ms, report.run.zone)
    end = moment(until_ms, report.run.zone)
    day = f"on {_day(begin)} " if report.run.civil_start.date() != report.run.civil_end.date() else ""
    if end.date() == begin.date():
        return f"{day}from {begin:%H:%M} to {end:%H:%M}"
    if (end.date() - begin.date()).days == 1 and (end.hour, end.minute) == (0, 0):
        return f"{day}from {begin:%H:%M} to 24:00"
    return f"from {begin:%H:%M} on {_day(begin)} to {end:%H:%M} on {_day(end)}"


def _day(when: datetime) -> str:
    return f"{when:%A} {when.day} {when:%B}"


@dataclass(frozen=True, slots=True)
class DayRow:
    """A row of the table by day, or by weekday for runs of more than two weeks."""

    name: str
    vehicles: int
    served: int
    waiting_p50_s: float | None = None
    waiting_p95_s: float | None = None


def day_rows(report: Report) -> list[DayRow]:
    """Return the vehicles by day or weekday."""
    days = report.drivers.days
    if len(days) <= _DAYS_MAX:
        return [
            DayRow(f"{day.day:%a %d %b}", day.vehicles, day.served, day.waiting_p50_s, day.waiting_p95_s)
            for day in days
        ]
    weekdays = [[day for day in days if day.day.weekday() == number] for number in range(7)]
    return [
        DayRow(f"{same[0].day:%A}s", sum(day.vehicles for day in same), sum(day.served for day in same))
        for same in weekdays
        if same
    ]


@dataclass(frozen=True, slots=True)
class Figure:
    """A key figure shown in large type, with a label and an optional detail."""

    value: str
    words: str
    more: str = ""


def server_figures(report: Report) -> list[Figure]:
    """Return the figures about the servers: broken promises, requests answered, latency, recovery, goodput."""
    total = all_requests(report)
    decided = total.accepted + total.refused
    found = [Figure(share(decided, total.offered), "of the requests decided", f"{decided:,} of {total.offered:,}")]
    if broken := broken_promises(report):
        found.insert(0, Figure("No", f"{count(len(broken), 'promise')} broken", listed(broken)))
    pair = report.latency_ms.get(report.main_booking, {}).get(ALL)
    if pair is None and report.latency_ms:
        pair = max((pairs[ALL] for pairs in report.latency_ms.values()), key=lambda pair: pair.count)
    if pair is not None:
        name = "slowest request" if pair.count < 100 else "p99 latency"
        kind = request_name(report.main_booking) if report.main_booking in report.latency_ms else "all kinds"
        errors = ", with errors" if total.errors else ""
        simulated = ", simulated" if report.run.is_virtual else ""
        found.append(Figure(duration_ms(pair.from_intended.p99), name, f"{kind}{errors}{simulated}"))
    if recovery := longest_recovery(report):
        found.append(recovery)
    return found


def longest_recovery(report: Report) -> Figure | None:
    """Return the longest recovery, with the preceding fault; None if the run caused no fault."""
    faults = with_own_recovery(report.faults)
    if not faults:
        return None
    slowest = max(faults, key=lambda fault: inf if fault.recovery_s is None else fault.recovery_s)
    if slowest.mending is None or slowest.recovery_s is None:
        return Figure(slowest.recovery_words, "longest recovery", f"after the {slowest.words}")
    outage = duration(slowest.mending.at_s - slowest.broken.at_s)
    return Figure(slowest.recovery_words, "longest recovery", f"after the {slowest.words}, which lasted {outage}")


def broken_promises(report: Report) -> list[str]:
    """Return the names of the promises that were broken."""
    return [name for name, promise in report.promises.items() if promise.verdict == FAIL]


def undecided_sentence(report: Report) -> str:
    """Return how many requests got no decision, and why."""
    total = all_requests(report)
    overloads = [note.text for note in report.notes if note.key in OVERLOAD_KEYS]
    state = "busy or unavailable" if overloads else "unavailable"
    parts = [
        f"{total.unavailable:,} found the server {state}" if total.unavailable else "",
        f"{total.unknown:,} got no clear response" if total.unknown else "",
    ]
    undecided = count(total.unavailable + total.unknown, "request")
    match [part for part in parts if part]:
        case []:
            counted = "Every request got a decision."
        case [only]:
            counted = f"{undecided} {only.partition(' ')[2]}."
        case found:
            counted = f"{undecided} got no decision: {listed(found)}."
    return " ".join([counted, *overloads])


def all_requests(report: Report) -> Tally:
    """Return the sum over all kinds of request."""
    totals = [counts.total for counts in report.operations.values()]
    names = ("offered", "accepted", "refused", "unavailable", "unknown")
    return Tally(*(sum(getattr(total, name) for total in totals) for name in names))


@dataclass(frozen=True, slots=True)
class Reason:
    """One part of the verdict. ``verdict``: ``PASS``, ``FAIL``, ``INVALID``, ``NO DATA`` or ``MISSED``."""

    verdict: str
    words: str
    is_partial: bool = False
    """Whether some failures are only counted, so that the page has to list the failures elsewhere."""


def reasons(report: Report) -> list[Reason]:
    """Return the reasons for the verdict: the findings, the worst first, and then what held or wasn't tested."""
    is_partial = sum(finding.kind == "failed_limit" for finding in report.findings) > LIMITS_NAMED_MAX
    found = [Reason(VERDICTS[finding.kind], finding.words, is_partial) for finding in report.findings]
    if report.verdict != PASS and not found:  # the file is of an older version
        return [Reason(report.verdict, report.explanation)]
    others = [*_about_promises(report), *_about_limits(report)]
    others += (Reason(PASS, check.words) for check in report.checks if check.verdict == PASS)
    return found + sorted(others, key=lambda reason: (PASS, MISSED, NO_DATA).index(reason.verdict))


def headline(report: Report) -> str:
    """Return the reasons on one line. A missed limit that isn't strict has no part in the verdict, and is left out."""
    return " ".join(reason.words for reason in reasons(report) if reason.verdict != MISSED)


def _about_promises(report: Report) -> Iterator[Reason]:
    if report.run.mode == "ocpp":
        yield Reason(NO_DATA, NO_PROMISE_CHECKED)
        if not report.slo and not report.checks:
            yield Reason(NO_DATA, "The scenario has no limits, so nothing could fail.")
        return
    if not report.run.has_nodes:
        yield Reason(NO_DATA, "No servers took part, so their promises were not checked.")
        if not report.slo and not report.checks:
            yield Reason(NO_DATA, "The scenario has no limits, so nothing could fail.")
        if report.run.ignored:
            yield Reason(NO_DATA, f"These parts of the scenario had no effect: {listed(report.run.ignored)}.")
        return
    if any(finding.kind in ("no_station", "no_decision", "no_arrival") for finding in report.findings):
        return  # without load, it means nothing that a promise was kept
    kept = _kept_promises(report)
    untested = untested_sentence(report)
    if kept:
        examples = listed(_kept_words(name, report.promises[name]) for name in kept[:2])
        promises = "The promise that was tested was kept" if len(kept) == 1 else f"{len(kept)} promises were kept"
        yield Reason(PASS, f"{promises}." if report.verdict == FAIL else f"{promises}: {examples}.")
    if untested:
        yield Reason(NO_DATA, untested)


def _kept_promises(report: Report) -> list[str]:
    """Return the names of the promises that were put to the test, and were kept."""
    return [name for name, promise in report.promises.items() if promise.shown_verdict == PASS]


def failures_of(report: Report) -> dict[str, str]:
    """Return a sentence for each promise, strict limit and check that has failed, by its name."""
    broken = {name: promise for name, promise in report.promises.items() if promise.verdict == FAIL}
    return (
        {name: f"{name} was broken: {promise.damage}." for name, promise in broken.items()}
        | {limit.limit: f"The limit {failed_words(limit)}." for limit in report.slo if limit.fails_the_run}
        | {check.name: check.words for check in report.checks if check.verdict == FAIL}
    )


def _kept_words(name: str, promise: Promise) -> str:
    """Describe a kept promise with its challenge: ``no charger was booked twice (58 races)``."""
    return PROMISES[name].kept + ("" if promise.challenge is None else f" ({promise.challenge.words})")


def _about_limits(report: Report) -> Iterator[Reason]:
    for limit in report.slo:
        if limit.result == FAIL and not limit.strict and limit.ended_run_s is None:
            yield Reason(MISSED, f"The limit {limit.limit}, which is not strict, was missed: {why_failed(limit)}.")
    held = sum(limit.result == PASS for limit in report.slo)
    if held:
        what = f"The limit {report.slo[0].limit}" if len(report.slo) == 1 else count(held, "limit")
        yield Reason(PASS, f"{what} held.")
    unchecked = 0 if report.run.mode != MODEL else sum(limit.result == NO_DATA for limit in report.slo)
    if unchecked:
        yield Reason(NO_DATA, f"{count(unchecked, 'limit')} had no data, and did not count.")
    if unreached := [limit.limit for limit in report.slo if limit.result == NOT_REACHED]:
        yield Reason(NO_DATA, f"The run ended too early to judge {listed(unreached)}.")
    if unseen := [limit.limit for limit in report.slo if limit.result == NOT_TESTED and limit.saw_nothing]:
        yield Reason(NO_DATA, f"Nothing in the run tested {listed(unseen)}.")
    untested = sum(limit.result == NOT_TESTED and not limit.saw_nothing for limit in report.slo)
    if untested:
        what = "A latency limit was" if untested == 1 else f"{whole(untested)} latency limits were"
        yield Reason(NO_DATA, f"{what} not tested: in virtual time, load doesn't slow requests.")
