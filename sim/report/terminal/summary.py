"""The summary after a run, and the details: coloured in a terminal, plain text otherwise."""

import shlex
from collections.abc import Iterator, Mapping
from pathlib import Path

from rich.console import Console

from sim.audit.reading.trimmed import NOT_CHECKED
from sim.measure.latency import ALL
from sim.measure.points import most_contended
from sim.measure.run_metadata import NO_DATA, PASS
from sim.report import (
    actors,
    crowds,
    headroom,
    key_figures,
    load_summary,
    own_figures,
    partners,
    routes,
    stations,
    takeovers,
    waiting,
)
from sim.report.answers import (
    MISSED,
    all_requests,
    broken_promises,
    longest_recovery,
    outage_words,
    reasons,
    shortage,
    unserved_words,
)
from sim.report.captions import first_faults, longest_fault, throughput_words
from sim.report.challenges import challenge_words, untested_sentence, why_untested
from sim.report.model import Report
from sim.report.notes.random_day import random_day
from sim.report.own_checks.results import violation_lines
from sim.report.site_power import balance, economics, power
from sim.report.terminal.blocks import STYLES, Block, fitted, print_blocks, styled, table_lines
from sim.report.text_table import Table
from sim.report.verdict import NOT_TESTED, PROMISES, Promise, limit_value, served_sentences, served_words, story_of
from sim.report.wording import (
    NOTHING,
    count,
    decimal,
    duration_ms,
    in_zone,
    listed,
    milliseconds,
    request_name,
    share,
    whole,
)
from sim.runs.run_folder import RunFolder

_POINTS_MAX = 5
_SITES_MAX = 10
_TAKEOVERS_MAX = 10
_OUTAGES_MAX = 10
_OF_SITES = ("Site", "Satisfied", "Limit", "Peak", "15 min", "Energy cost")
"""The columns of the table of sites that fit a terminal."""
_VIOLATIONS_MAX = 3
_SUMMARY_LINES_MAX = 40
"""Length of a passing run's summary, which shall fit one screen."""


def print_report(report: Report, run_dir: Path, console: Console | None = None, *, details: bool = True) -> None:
    """Print the summary of the report in ``run_dir``, to standard output by default. The verdict is last.

    With ``details``, the other tables, the assumptions and the evidence of violations are printed before the summary.
    """
    console = console or Console()
    head = styled([" ".join(report.run.description.split())] if report.run.description else [], "bold")
    if details:
        for section in _tables(report):
            head += _section(section)
        head += _stories(report.promises) + styled([*_lateness(report), *_further_lines(report, run_dir), ""])
    if report.kind == "load":
        head += _load_head(report)
    blocks = _load_blocks(report, details) if report.kind == "load" else _site_blocks(report, details)
    missed = (reason.words for reason in reasons(report) if reason.verdict == MISSED)
    warnings = (*report.warnings, *_partly_checked(report.promises), *missed)
    blocks += [_promise_block(report, details), styled((f"WARNING: {text}" for text in warnings), "yellow")]
    tail = styled(_last_lines(report, run_dir, details))
    tail += styled([f"{report.verdict}: {report.run.name}: {_last_words(report)}"], f"bold {STYLES[report.verdict]}")
    if report.verdict == PASS and not details:
        blocks = fitted(blocks, _SUMMARY_LINES_MAX - len(head) - len(tail))
    print_blocks(console, head, *blocks, tail)


def _last_words(report: Report) -> str:
    """Return the reasons for the verdict, in the words of the page."""
    words = load_summary.verdict_words(report)
    if report.kind != "load" and (untested := untested_sentence(report)) and untested != words:
        return words.replace(untested, "Some promises were not tested.")
    return words


def _load_head(report: Report) -> Block:
    """Return the verdict of a load report, its first violations, and its four figures."""
    reason, *others = load_summary.verdict_sentences(report)
    figures = (f"{figure.value:>10} {figure.words} ({figure.more})" for figure in load_summary.key_figures(report))
    return [
        *styled([f"{report.verdict}  {reason}", *others], f"bold {STYLES[report.verdict]}"),
        *styled(_first_violations(report), "red"),
        *styled([*figures, ""]),
    ]


def _load_blocks(report: Report, details: bool) -> list[Block]:
    """Return the parts of a load report in the order of its page. A failure adds the tables that may explain it."""
    outlier = routes.outlier_words(report)
    shows_evidence = details or report.verdict != PASS
    tables = [load_summary.limit_table(report), load_summary.kind_table(report)]
    tables += [load_summary.error_table(report)] if shows_evidence else []
    tables += [routes.group_table(report)] if details or (shows_evidence and outlier) else []
    if details:
        tables += [actors.mailbox_table(report)]
        tables += [load_summary.whole_wait_table(report), load_summary.usage_table(report), headroom.table(report)]
    tables += [crowds.table(report)] if details or report.has_only_crowds else []
    tables += [load_summary.fault_table(report), own_figures.table(report)]
    findings = [
        load_summary.never_decided_words(report),
        *headroom.sentences(report),
        "The durations of faults are real time, not the drivers' time."
        if report.faults and report.run.scale != 1
        else "",
        takeovers.sentence(report),
        outlier,
        load_summary.propagation_words(report),
        *([*_rates(report), load_summary.per_vehicle_words(report)] if details else []),
        *_load(report),
        load_summary.users_words(report),
        *_control(report),
    ]
    suspicions = actors.suspicion_table(report)
    membership = _section(suspicions) if details and suspicions.rows else []
    return [*_table_blocks(*tables), membership, styled(filter(None, findings)), styled(_charging(report, details))]


def _site_blocks(report: Report, details: bool) -> list[Block]:
    """Return the lines about money, power and drivers, and then the lines about requests and faults."""
    sections = []
    if any(map(balance.is_shared, report.power)) and not details:  # there the bills are the answer
        sections += _bills(report)
    if report.generator.is_interrupted and not details:  # no limit has a verdict then, but each has its figure so far
        sections += _limits(report)
    return [
        *map(_section, sections),
        *_table_blocks(crowds.table(report), own_figures.table(report)),
        styled(_charging(report, details)),
        styled([*_request_count(report), *_rates(report), *_load(report)]),
        styled(filter(None, (*_faults(report), load_summary.never_decided_words(report), takeovers.sentence(report)))),
        styled(_control(report)),
        styled(_first_violations(report), "red"),
    ]


def _promise_block(report: Report, details: bool) -> Block:
    """Return a line of kept promises and a line of untested promises; with the details, or if a promise was broken, as a table."""
    promises = _promises(report.promises, report.run.mode)
    if not report.run.has_nodes or not promises.rows:
        return []
    if details or broken_promises(report):
        return table_lines(promises)
    kept = listed(name for name, _, verdict, _ in promises.rows if verdict == PASS)
    untested = listed(f"{name} “{title}”" for name, title, verdict, _ in promises.rows if verdict == NOT_TESTED)
    return styled(f"{words}: {names}." for words, names in (("Promises kept", kept), ("Not tested", untested)) if names)


def print_promises(promises: Mapping[str, Promise], console: Console | None = None) -> None:
    """Print the verdicts of all promises, to standard output by default."""
    print_blocks(console or Console(), _section(_compared(promises)), _stories(promises))


def print_tables(console: Console, *tables: Table) -> None:
    """Print the tables that have rows, without their titles."""
    print_blocks(console, *_table_blocks(*tables))


def _table_blocks(*tables: Table) -> list[Block]:
    """Return the tables that have rows, each followed by an empty line."""
    return [block for table in tables if table.rows for block in (table_lines(table), styled([""]))]


def _section(section: Table) -> Block:
    return [*styled([section.title], "bold"), *table_lines(section), *styled([""])]


def _tables(report: Report) -> list[Table]:
    """Return the tables that the summary lacks. A load report's summary has the limits and the requests already."""
    sections = [*_bills(report), *_sites(report), *_takeovers(report)]
    if report.kind != "load":
        sections += _limits(report)
        sections += [_requests(report)] if report.operations or report.stations is None else []
    sections += [*_contended(report), *_ocpp(report)]
    if report.lines:
        sections.append(Table(waiting.TITLE, waiting.COLUMNS, waiting.rows(report), words=2))
    return [*sections, *(Table(*table, words=2) for table in partners.tables(report))]


def _bills(report: Report) -> list[Table]:
    if len(report.power) != 1:
        return []
    sections = []
    if (bills := balance.table(report.power[0])) is not None:
        sections.append(Table("The run's bill", *bills))
    if rows := balance.figure_rows(report.power[0]):
        sections.append(Table("Sun and battery", ["Figure", "Value"], rows))
    return sections


def _charging(report: Report, details: bool) -> list[str]:
    """Return the lines about money, power and drivers. If a promise was broken, only the details have them."""
    if report.has_only_crowds or (broken_promises(report) and not details):
        return []
    money = economics.lines(report) if details else economics.headlines(report)
    satisfied = [" ".join(power.first_sentences(report))] if report.power else []
    is_for_planners = bool(report.power) or not report.run.has_nodes
    drivers = _drivers(report, shows_shortage=details or is_for_planners)
    return [*satisfied, *money, *power.lines(report), *drivers]


def _faults(report: Report) -> Iterator[str]:
    """Yield a line for each outage of real nodes, for the longest of the other faults, and for the longest recovery."""
    run = report.run
    shown = 0
    others = []
    for fault in report.faults:
        if run.is_virtual or not fault.is_outage or fault.lasted_s is None:
            others.append(fault)
        elif (shown := shown + 1) <= _OUTAGES_MAX:
            line = longest_fault(report.model_copy(update={"faults": [fault]}))
            yield line if run.scale == 1 else f"{line} These durations are real time, not the drivers' time."
    if shown > _OUTAGES_MAX:
        yield f"The report lists {count(shown - _OUTAGES_MAX, 'more outage')}."
    yield longest_fault(report.model_copy(update={"faults": others}))
    if len(report.faults) > 1 and (recovery := longest_recovery(report)):
        yield f"Longest recovery: {recovery.value}, {recovery.more}."


def _request_count(report: Report) -> Iterator[str]:
    """Yield a line with the requests, their errors and their latency, if nodes were asked."""
    if report.run.has_nodes and report.operations:
        total = all_requests(report)
        errors = total.unavailable + total.unknown
        rate = f" ({share(errors, total.offered)})" if errors else ""
        latency = key_figures.latency(report) + (" (simulated)" if report.run.is_virtual else "")
        yield f"{count(total.offered, 'request')}, {count(errors, 'error')}{rate}; {latency}."


def _rates(report: Report) -> list[str]:
    return [] if report.throughput is None else [throughput_words(report.throughput)]


def _load(report: Report) -> Iterator[str]:
    """Yield lines on overload, and on the stations' observations."""
    yield from (note.text for note in report.notes if note.key in crowds.OVERLOAD_KEYS)
    if report.stations is not None:
        yield " ".join(stations.sentences(report.stations))


def _drivers(report: Report, *, shows_shortage: bool) -> list[str]:
    """Return how many vehicles charged, whether another day may differ, and when and where chargers were short or out of
    service.
    """
    outages = [words] if (words := outage_words(report)) else []
    if report.service is None or not report.service.vehicles:
        return outages
    served = " ".join(served_sentences(report.service)) if report.run.has_wishes else f"{served_words(report.service)}."
    lines = [f"{power.without_repetition(report, served)} {unserved_words(report)}".rstrip()]
    if report.generator.is_interrupted:
        under_way = report.drivers.vehicles - report.service.vehicles
        lines += [f"These figures leave out {count(under_way, 'vehicle')} still under way."] if under_way else []
    elif (chance := random_day(report.run)) is not None:
        lines.append(" ".join(chance))
    return [*lines, *(shortage(report) if shows_shortage else []), *outages]


def _further_lines(report: Report, run_dir: Path) -> Iterator[str]:
    """Yield the details that are no tables: assumptions, faults, and the commands that repeat the run."""
    run = report.run
    if assumptions := economics.other_assumptions(report):
        yield "Defaults and terms that shaped these figures:"
        yield from (f"  {text}" for text in assumptions)
    if report.faults:
        yield f"Faults: {first_faults(report)}"
    yield f"Again: {run.command}"
    if run.trace_hash is not None:
        yield f"Replay: recarga replay {shlex.quote(str(run_dir))} (trace hash {run.trace_hash})"


def _first_violations(report: Report) -> Iterator[str]:
    """Yield the first violation of the first broken promises, and of the user's own checks."""
    for name in broken_promises(report)[:_VIOLATIONS_MAX]:
        for violation in report.promises[name].violations[:1]:
            yield f"{name}: {in_zone(story_of(violation).title, report.run.zone, report.run.civil_start.date())}"
    yield from violation_lines(report.checks, _VIOLATIONS_MAX)


def _control(report: Report) -> list[str]:
    return [] if report.control is None else [report.control.words]


def _last_lines(report: Report, run_dir: Path, details: bool) -> Iterator[str]:
    """Yield the summary's last lines: a planted bug, and where to find the details."""
    run = report.run
    folder = RunFolder(run_dir)
    if run.planted is not None:
        yield f"Planted: the bug {run.planted}, in the nodes' code"
    if run.mode == "ocpp" and report.stations is not None and report.stations.transactions:
        yield f"Energy: {folder.tables / 'transactions.csv'}"
    if not details:
        assumptions = sum(not note.is_warning and note.key not in crowds.OVERLOAD_KEYS for note in report.notes)
        if assumptions and not broken_promises(report):
            yield f"The report lists {count(assumptions, 'assumption')} behind these figures."
        yield f"Details: recarga show {shlex.quote(str(run_dir))}"
    yield f"Report: {folder.report_html}"


def _lateness(report: Report) -> list[str]:
    late_ms = report.generator.late_ms_p99
    if late_ms is None or report.run.is_virtual:
        return []
    return [f"Load generator: {report.generator.verdict}, {duration_ms(late_ms)} late (p99)."]


def _promises(promises: Mapping[str, Promise], mode: str) -> Table:
    rows = [
        [name, PROMISES[name].title, promise.shown_verdict, challenge_words(promise, mode) + promise.excused_words]
        for name, promise in promises.items()
        if promise.applies and promise.verdict != NO_DATA
    ]
    return Table("", ["", "Promise", "Verdict", "Put to the test by"], rows, words=4)


def _compared(promises: Mapping[str, Promise]) -> Table:
    checked = {name: promise for name, promise in promises.items() if promise.verdict != NO_DATA}
    rows = [
        [name, PROMISES[name].title, promise.shown_verdict, _evidence(promise) + promise.excused_words]
        for name, promise in checked.items()
    ]
    unchecked = listed(name for name in promises if name not in checked)
    title = f"Promises ({unchecked}: no data)" if unchecked else "Promises"
    title = ". ".join([title, *_partly_checked(promises)])
    return Table(title, ["", "Promise", "Verdict", "Evidence"], rows, words=3)


def _partly_checked(promises: Mapping[str, Promise]) -> list[str]:
    """Return a sentence on the promises left unchecked at nodes whose archives are missing, if any."""
    notes = {name: promise.note for name, promise in promises.items() if (promise.note or "").startswith(NOT_CHECKED)}
    return [f"{listed(notes)} were {str(next(iter(notes.values()))).partition('; ')[0]}"] if notes else []


def _evidence(promise: Promise) -> str:
    if promise.shown_verdict == NOT_TESTED:
        return why_untested(promise)
    return promise.damage if promise.violation_count else f"{count(promise.checked, 'fact')} compared"


def _sites(report: Report) -> list[Table]:
    if len(report.power) < 2:
        return []
    titles, rows = power.table(report.power)
    shown = [at for at, title in enumerate(titles) if title in _OF_SITES]
    more = f" (the first {_SITES_MAX} of {len(report.power):,})" if len(report.power) > _SITES_MAX else ""
    cells = [[row[at] for at in shown] for row in rows[:_SITES_MAX]]
    return [Table(f"Sites{more}", [titles[at] for at in shown], cells)]


def _takeovers(report: Report) -> list[Table]:
    rows = takeovers.takeover_rows(report, _TAKEOVERS_MAX)
    total = sum(fault.waiting is not None for fault in report.faults)
    more = f" (the {len(rows)} longest waits of {total:,})" if total > len(rows) else ""
    return [Table(f"Takeovers{more}", takeovers.TITLES, rows)] if rows else []


def _limits(report: Report) -> list[Table]:
    rows = [
        [
            limit.limit if limit.strict else f"{limit.limit} (not strict)",
            limit.result,
            limit_value(limit, limit.figure),
            limit_value(limit, limit.bound),
            NOTHING if limit.margin is None else limit_value(limit, limit.margin),
        ]
        for limit in report.slo
    ]
    return [Table("Limits", ["Limit", "Verdict", "Figure", "Bound", "Margin"], rows, words=2)] if rows else []


def _requests(report: Report) -> Table:
    rows = []
    is_timed = report.run.has_nodes
    for name, counts in report.operations.items():
        total = counts.total
        pairs = report.latency_ms.get(name)
        times = pairs[ALL].from_intended if pairs else None
        tallied = [total.offered, total.accepted, total.refused, total.unavailable, total.unknown]
        taken = [times.p50, times.p99, times.max] if times else [None] * 3
        latencies = [milliseconds(value) for value in taken] if is_timed else []
        rows.append([request_name(name), *(whole(number) for number in tallied), *latencies])
    names = ["Request", "Offered", "Accepted", "Refused", "Unavailable", "Unknown"]
    if not is_timed:
        return Table("Requests", names, rows)
    latency = "ms of virtual time" if report.run.is_virtual else "ms from the intended time"
    return Table(f"Requests (latency in {latency})", [*names, "p50", "p99", "max"], rows)


def _ocpp(report: Report) -> list[Table]:
    if report.stations is None:
        return []
    rows = [
        [
            action.action,
            *map(whole, (action.calls, action.refused, action.errors)),
            *map(milliseconds, (action.p50_ms, action.p99_ms, action.max_ms)),
        ]
        for action in report.stations.actions
    ]
    title = f"Calls of stations (latency in ms{' of virtual time' if report.run.is_virtual else ''})"
    return [Table(title, ["Action", "Calls", "Refused", "Errors", "p50", "p99", "max"], rows)] if rows else []


def _contended(report: Report) -> list[Table]:
    points = most_contended(report.points)[:_POINTS_MAX]
    rows = [
        [
            point.id,
            whole(point.demand.refused),
            whole(point.demand.accepted),
            decimal(point.demand.attempts_per_acceptance),
            share(point.busy_share, 1),
        ]
        for point in points
    ]
    names = ["Point", "Refused", "Accepted", "Requests per acceptance", "Busy"]
    return [Table("Most contended points", names, rows)] if rows else []


def _stories(promises: Mapping[str, Promise]) -> Block:
    """Return the first violations of every broken promise."""
    block: Block = []
    for name, promise in promises.items():
        for story in map(story_of, promise.violations[:_VIOLATIONS_MAX]):
            block += styled([f"{name}: {story.title}"], "red") + styled([*(f"    {line}" for line in story.lines), ""])
        more = promise.violation_count - min(_VIOLATIONS_MAX, len(promise.violations))
        if more > 0:
            block += styled([f"{name}: … and {more:,} more", ""], "red")
    return block
