"""The parts of a load report as text, which the page, the terminal and ``summary.md`` share."""

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping
from dataclasses import astuple

from sim.measure.columns import Outcome
from sim.measure.faults.effects import Fault
from sim.measure.limits.judging import LimitVerdict
from sim.measure.node_record import NodeUsage
from sim.measure.request_figures import RequestFigures
from sim.measure.run_metadata import FAIL, NO_DATA, PASS
from sim.report.answers import MISSED, Figure, headline
from sim.report.captions import stalest_words
from sim.report.crowds import crowd_name
from sim.report.findings import LIMITS_NAMED_MAX
from sim.report.model import Report
from sim.report.text_table import Table
from sim.report.verdict import failed_words, held_words, measured_sides
from sim.report.wording import (
    NOTHING,
    count,
    duration,
    duration_ms,
    figure,
    listed,
    request_name,
    share,
    staleness,
    whole,
)
from sim.scenario.limits import terms
from sim.scenario.limits.of_sites import OF_GROUPS
from sim.scenario.limits.parser import parse_limit
from sim.scenario.limits.terms import (
    COUNTS,
    HEADROOM,
    MAILBOX_LENGTH,
    MQTT_MESSAGES,
    OF_REQUESTS,
    OF_STATIONS,
    OF_USAGE,
)
from sim.util.wording import numeral

_ROWS_MAX = 12
"""Maximum number of nodes and of faults in a summary. The page's closed sections have the others."""
_OF_REQUESTS = ("Count", "Rate", "Accepted", "Refused", "Errors", "p50", "p95", "p99", "Max")
_EVIDENCE = {
    **dict.fromkeys((*OF_REQUESTS, *OF_USAGE, HEADROOM, MAILBOX_LENGTH, MQTT_MESSAGES), "charts"),
    **dict.fromkeys(COUNTS, "requests"),
    **dict.fromkeys(OF_GROUPS, "drivers"),
    **dict.fromkeys(OF_STATIONS, "stations"),
    "staleness_ms": "contention",
    "recovery_s": "faults",
}
"""The part of the page that shows a limit's figure, by the figure's name."""


def verdict_sentences(report: Report) -> list[str]:
    """Return the verdict's main reason in one sentence. Each further broken promise gets a sentence too, and so
    does a limit that ended the run.
    """
    if report.findings:
        return _finding_sentences(report)
    kept = sum(promise.shown_verdict == PASS for promise in report.promises.values())
    if not kept:
        return [headline(report)]
    promises = f"nodes kept the {'one promise' if kept == 1 else f'{kept} promises'} that this run tested"
    if not report.slo:
        return [f"The {promises}; no limit judges latency or errors."]
    return [f"{held_words(report.slo)}, and the {promises}."]


def verdict_words(report: Report) -> str:
    """Return the reasons for the verdict of any kind of report on one line, in the words of the report's page."""
    return " ".join(verdict_sentences(report)) if report.kind == "load" else headline(report)


def _finding_sentences(report: Report) -> list[str]:
    worst, *others = report.findings
    failed = [limit.limit for limit in report.slo if limit.fails_the_run]
    endings = [f"The limit {failed_words(limit)}." for limit in report.slo if limit.ended_run_s is not None]
    if worst.kind == "failed_limit" and len(failed) > 1 and report.run.has_nodes:
        named = f": {listed(failed)}" if len(failed) <= LIMITS_NAMED_MAX else ""
        return [*endings, f"{len(failed)} of {len(report.slo)} limits failed{named}."]
    promises = [finding.words for finding in others if finding.kind == "broken_promise"]
    return [worst.words, *promises, *(ending for ending in endings if ending not in worst.words)]


def key_figures(report: Report) -> list[Figure]:
    """Return the rate of requests, their p99, the share of errors and the double bookings; nothing without requests."""
    if report.requests is None or report.throughput is None or report.races is None:
        return []
    total = report.requests.total
    outcomes = total.outcomes
    of_which = f"decided requests; {duration_ms(total.p99_ms)} with errors" if outcomes.errors else "all requests"
    double_bookings = report.promises["P1"].double_bookings
    clock = "" if report.run.scale == 1 else " in real time"
    return [
        Figure(figure(total.per_s), "requests a second", f"mean{clock}; peak {report.throughput.sent.peak.count:,}/s"),
        Figure(
            duration_ms(total.decided.p99_ms),
            "p99 latency",
            f"{of_which}, simulated" if report.run.is_virtual else of_which,
        ),
        Figure(
            share(outcomes.errors, outcomes.offered),
            "errors",
            f"{outcomes.errors:,} of {count(outcomes.offered, 'request')}",
        ),
        Figure(
            whole(double_bookings),
            "double booking" if double_bookings == 1 else "double bookings",
            f"in {count(report.races.count, 'race')}",
        ),
    ]


def limit_result(limit: LimitVerdict) -> str:
    """Return a limit's verdict as people see it."""
    return MISSED if limit.result == FAIL and not limit.strict else limit.result


def measured_value(limit: LimitVerdict) -> str:
    """Return a limit's figure, with the bound if that was measured too."""
    value, bound = measured_sides(limit)
    return f"{value} (bound {bound})" if bound else value


def limit_note(limit: LimitVerdict) -> str:
    """Return when a limit ended the run, which limit implies it, or why it has no result; empty if there is nothing to explain."""
    if limit.ended_run_s is not None:
        return f"it ended the run at {duration(limit.ended_run_s)}"
    implied = f"implied by {limit.implied_by}" if limit.implied_by else ""
    return "; ".join(filter(None, (implied, limit.note)))


def _evidence_id(figure: terms.Figure) -> str | None:
    if figure.own_name:
        return "own-figures"
    return "effects" if figure.is_of_bystanders else _EVIDENCE.get(figure.name)


def evidence_ids(report: Report, sections: Collection[str]) -> dict[str, str]:
    """Return for each failed limit the id of the page's part that shows its figure. ``sections`` are the page's sections."""
    present = {*sections, "charts"}
    parts = {"requests": report.requests, "own-figures": report.own_figures, "effects": report.bystanders}
    present.update(name for name, content in parts.items() if content)
    found = {}
    for limit in report.slo:
        if limit.result == FAIL:
            wanted = map(_evidence_id, parse_limit(limit.limit).figures)
            found[limit.limit] = next((part for part in wanted if part and part in present), "verdicts")
    return found


def limit_table(report: Report) -> Table:
    """Return every limit with its measured value and any note, the failed ones first, and the user's own checks."""
    rows = [[limit.limit, limit_result(limit), measured_value(limit), limit_note(limit)] for limit in report.slo]
    rows += (
        [
            f"check {check.name}",
            check.verdict,
            NOTHING if check.violation_count is None else count(check.violation_count, "violation"),
            "",
        ]
        for check in report.checks
    )
    ranks = {FAIL: 0, NO_DATA: 1, MISSED: 2}
    rows.sort(key=lambda row: ranks.get(row[1], len(ranks)))
    columns = (
        ["Limit", "Result", "Measured", "Note"] if any(row[3] for row in rows) else ["Limit", "Result", "Measured"]
    )
    return Table("Limits", columns, [row[: len(columns)] for row in rows], words=len(columns))


def kind_table(report: Report) -> Table:
    """Return count, rate, outcomes and latency for each kind of request, and for all together."""
    kinds = {} if report.requests is None else {**report.requests.by_kind, "all": report.requests.total}
    return request_table("Requests by kind", "Request", {request_name(name): kinds[name] for name in kinds})


def request_table(title: str, subject: str, groups: Mapping[str, RequestFigures]) -> Table:
    """Return a row for each group of requests. Latencies are those of decided requests, but for a last column."""
    rows = [_request_row(name, figures) for name, figures in groups.items()]
    if not any(figures.outcomes.errors for figures in groups.values()):
        return Table(title, [subject, *_OF_REQUESTS], rows)
    rows = [[*row, duration_ms(figures.p99_ms)] for row, figures in zip(rows, groups.values(), strict=True)]
    return Table(title, [subject, *_OF_REQUESTS, "p99 with errors"], rows)


def _request_row(name: str, figures: RequestFigures) -> list[str]:
    outcomes = figures.outcomes
    counts = map(whole, (outcomes.accepted, outcomes.refused, outcomes.errors))
    rate = f"{figure(figures.per_s)}/s" if figures.per_s else NOTHING  # such requests all came after the arrivals
    return [name, whole(outcomes.offered), rate, *counts, *map(duration_ms, astuple(figures.decided))]


def whole_wait_table(report: Report) -> Table:
    """Return how long drivers waited across their retries; no rows if nothing was retried."""
    waits = {} if report.requests is None else report.requests.whole_waits
    rows = [
        [request_name(kind), whole(wait.requests), whole(wait.retried), *map(duration_ms, astuple(wait.latency))]
        for kind, wait in waits.items()
    ]
    return Table("Whole wait across retries", ["Wait across retries", "Count", "Retried", *_OF_REQUESTS[-4:]], rows)


def error_table(report: Report) -> Table:
    """Return the reasons of errors, each with its kinds of request, the most frequent first."""
    errors: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for kind, counts in report.operations.items():
        for reason in counts.reasons:
            if reason.outcome in (Outcome.UNAVAILABLE.word, Outcome.UNKNOWN.word):
                errors[reason.error or "no error named"][request_name(kind)] += reason.count
    rows = [
        [error, ", ".join(f"{number:,} {kind}" for kind, number in kinds.most_common()), whole(kinds.total())]
        for error, kinds in sorted(errors.items(), key=lambda item: -item[1].total())
    ]
    return Table("Reasons of errors", ["Reason of errors", "Requests", "Count"], rows, words=2)


def usage_table(report: Report) -> Table:
    """Return each node's use of a core and of memory; no rows if that use is unknown."""
    usage = {} if report.usage is None else report.usage.nodes
    busy_shares = {node: used.mean_cpu_share for node, used in usage.items()}
    busy_shares |= {used.name: used.busy_share for used in report.resources if used.busy_share is not None}
    cpu = {used.name: f"{figure(used.cpu_s)} s" for used in report.resources}
    cpu |= {node: share(busy_share, 1) for node, busy_share in busy_shares.items() if busy_share is not None}
    asked = [node for node in (report.requests.by_node if report.requests else ()) if node in cpu or node in usage]
    busiest = sorted(asked, key=lambda node: -(busy_shares.get(node) or 0))[:_ROWS_MAX]
    nodes = sorted(busiest, key=lambda node: (len(node), node))
    peaks = [usage.get(node, NodeUsage()) for node in nodes]
    of_all = f" (busiest {len(nodes)} of {len(asked):,})" if len(nodes) < len(asked) else ""
    columns = {f"Node{of_all}": nodes, "CPU": [cpu.get(node, NOTHING) for node in nodes]}
    if any(used.peak_cpu_share is not None for used in peaks):
        columns["Peak CPU"] = [
            NOTHING if used.peak_cpu_share is None else share(used.peak_cpu_share, 1) for used in peaks
        ]
    if any(used.peak_memory_mb for used in peaks):
        columns["Peak memory"] = [
            f"{used.peak_memory_mb:,.0f} MB" if used.peak_memory_mb else NOTHING for used in peaks
        ]
    return Table("CPU and memory", list(columns), [list(row) for row in zip(*columns.values(), strict=True)])


def fault_table(report: Report) -> Table:
    """Return a row for each fault and each entry of large crowds. A line below each row describes the bystanders."""
    faults = dict(enumerate(report.faults, 1))
    worst = sorted(faults, key=lambda number: -faults[number].meanwhile.errors)[:_ROWS_MAX]
    rows = [[f"F{number} {faults[number].words}", *_fault_cells(report, faults[number])] for number in sorted(worst)]
    of_all = f" (worst {len(rows)} of {len(faults):,})" if len(rows) < len(faults) else ""
    events = [f"F{number}" for number in sorted(worst)]
    bystanders = {found.event: found for found in report.bystanders}
    for entry in [entry for entry in report.crowds if entry.key in bystanders][:_ROWS_MAX]:
        events.append(entry.key)
        rows.append([crowd_name(entry), report.run.both_times(bystanders[entry.key].from_s), *[NOTHING] * 5])
    has_crowds = len(rows) > len(worst)
    subject = "Fault or crowd" if has_crowds else "Fault"
    columns = [subject + of_all, "Start", "Duration", "Errors", "Never decided", "Time to recover", "Stalest view"]
    notes = {index: bystanders[event].words for index, event in enumerate(events) if event in bystanders}
    if not faults:
        return Table("Crowds", ["Crowd", "Start"], [row[:2] for row in rows], words=2, notes=notes)
    return Table("Faults and crowds" if has_crowds else "Faults", columns, rows, notes=notes)


def never_decided_words(report: Report) -> str:
    """Return a sentence on the requests that all faults together lost; empty if no request met an error during a fault."""
    has_errors = any(fault.meanwhile.errors for fault in report.faults)
    if report.never_decided is None or not has_errors:
        return ""
    if not report.never_decided.count or report.undecided_visits is None:
        return report.never_decided.words
    lost = count(report.undecided_visits, "driver")
    return f"{report.never_decided.words} Of all classes, the run lost {lost} for lack of a decision."


def _fault_cells(report: Report, fault: Fault) -> list[str]:
    return [
        report.run.both_times(fault.broken.at_s),
        NOTHING if fault.mending is None else duration(fault.mending.at_s - fault.broken.at_s),
        f"{fault.meanwhile.errors:,} of {fault.meanwhile.offered:,}",
        NOTHING if fault.never_decided is None else f"{fault.never_decided.count:,} of {fault.never_decided.of:,}",
        "not caused by the run" if fault.is_observed else fault.recovery_words,
        stalest_words(fault),
    ]


def propagation_words(report: Report) -> str:
    """Return a sentence on how long changes took to reach all their holders; empty if no change had another holder."""
    figures = report.staleness
    sentences = []
    if figures.changes:
        messages = figures.messages_per_change
        cost = "" if messages is None else f"; {numeral(messages, 2)} MQTT messages for each change"
        times_ms = {"in the median": figures.all_know_p50_ms, "at p99": figures.all_know_p99_ms}
        times = [f"{staleness(time_ms)} {name}" for name, time_ms in times_ms.items() if time_ms is not None]
        if times:
            sentences.append(f"All running nodes that hold a point knew its change after {', and '.join(times)}{cost}.")
        if figures.unfinished:
            unfinished = f"{figures.unfinished:,} of {count(figures.changes, 'change')}"
            sentences.append(f"When the run ended, {unfinished} had not reached every node that holds the point.")
    if figures.holes:
        first = figures.holes[0]
        until = "the end" if first.until_s is None else duration(first.until_s)
        more = f", and {len(figures.holes) - 1:,} more" if len(figures.holes) > 1 else ""
        known = "is incomplete" if figures.changes else "is unknown"
        hole = f"a hole at {first.node} from {duration(first.from_s)} until {until}{more}"
        sentences.append(f"Staleness {known}: the record of versions has {hole}.")
    return " ".join(sentences)


def per_vehicle_words(report: Report) -> str:
    """Return a sentence that converts the scenario's vehicles or users to requests; empty without vehicles."""
    if report.requests is None or report.requests.per_vehicle is None:
        return ""
    if report.run.users:
        return f"A user's visit made {report.requests.per_vehicle:.1f} requests on average."
    return f"The scenario's rates count vehicles, and a vehicle made {report.requests.per_vehicle:.1f} requests on average."


def users_words(report: Report) -> str:
    """Return the caveat of a closed model; empty for other loads."""
    if not report.run.users:
        return ""
    return (
        f"{count(report.run.users, 'user')} made {count(report.run.vehicles, 'visit')}, one after another. Such users slow "
        "down with the server, so that latencies look better than at a fixed rate."
    )
