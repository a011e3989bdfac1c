"""The summary after a run: coloured in a terminal, plain text otherwise."""

import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from rich import box
from rich.console import Console
from rich.panel import Panel
from rich.table import Table
from rich.text import Text

from sim.audit.trimmed import NOT_CHECKED
from sim.measure.latency import ALL
from sim.measure.points import most_contended
from sim.measure.run_metadata import NO_DATA
from sim.report import balance, companies, economics, power, stations
from sim.report.answers import outage_words, shortage
from sim.report.captions import first_faults
from sim.report.model import Report
from sim.report.random_day import random_day
from sim.report.takeovers import TITLES, takeover_rows
from sim.report.verdict import PROMISES, Promise, limit_value, promises_from, served_sentences, story_of
from sim.report.wording import (
    NOTHING,
    decimal,
    duration,
    listed,
    milliseconds,
    request_name,
    share,
    visible,
    whole,
)
from sim.runs.run_folder import RunFolder

_POINTS_MAX = 5
_SITES_MAX = 10
_TAKEOVERS_MAX = 10
_OF_SITES = ("Site", "Satisfied", "Limit", "Peak", "15 min", "Energy cost")
"""The columns that fit a terminal."""
_VIOLATIONS_MAX = 3
_STYLES = {"PASS": "green", "FAIL": "red", "INVALID": "yellow", NO_DATA: "dim"}


@dataclass(frozen=True, slots=True)
class _Section:
    """A table; the first ``words`` columns are words, the others numbers."""

    title: str
    columns: Sequence[str]
    rows: Sequence[Sequence[str]]
    words: int = 1


def print_report(report: Report, run_dir: Path, console: Console | None = None) -> None:
    """Print the summary of the report in ``run_dir``, to standard output by default."""
    console = console or Console()
    generator = ["", "Load generator", report.generator.verdict, _lateness(report)]
    promises = [_promises(report.promises, [generator])] if report.run.has_nodes else []
    requests = [_requests(report)] if report.operations or report.stations is None else []
    sections = [*_bills(report), *_sites(report), *promises, *_limits(report), *_takeovers(report), *requests]
    sections += [*_contended(report), *_ocpp(report)]
    sections += [_Section(*table, words=2) for table in companies.tables(report)]
    warnings, answers = [f"WARNING: {text}" for text in report.warnings], [*_answers(report), *_assumptions(report)]
    answers += [] if report.stations is None else [" ".join(stations.sentences(report.stations))]
    answers = [*economics.lines(report), *power.lines(report), *answers]
    if console.is_terminal:
        console.print(_banner(report))
        for warning in warnings:
            console.print(Text(visible(warning), style="bold yellow"))
        console.print(Text(visible("\n".join(answers))))
    else:
        _plain(console, f"{report.verdict}: {report.run.name}: {power.explanation(report)}", *warnings, *answers, "")
    _print(console, sections, report.promises)
    for name, text in _last_lines(report, run_dir):
        if console.is_terminal:
            console.print(Text.assemble((f"{name}  ", "bold"), visible(text)), soft_wrap=True)
        else:
            _plain(console, f"{name}: {text}")


def print_promises(audit: Mapping[str, Any], console: Console | None = None) -> None:
    """Print an audit's result, given as JSON data, to standard output by default."""
    promises = promises_from(audit)
    _print(console or Console(), [_promises(promises)], promises)


def _print(console: Console, sections: Sequence[_Section], promises: Mapping[str, Promise]) -> None:
    for section in sections:
        if console.is_terminal:
            console.print(_table(section))
        else:
            _plain(console, section.title, *_aligned(section), "")
    for story in _stories(promises):
        if console.is_terminal:
            console.print(Text(visible(story[0]), style="red"))
            console.print(Text(visible("\n".join(story[1:]))))
        else:
            _plain(console, *story, "")


def _plain(console: Console, *lines: str) -> None:
    for line in lines:
        console.print(visible(line), markup=False, highlight=False, soft_wrap=True)


def _banner(report: Report) -> Panel:
    style = _STYLES.get(report.verdict, "")
    run = report.run
    of_time = "of virtual time" if run.is_virtual else f"({run.mode})"
    return Panel(
        Text(visible(power.explanation(report))),
        title=Text(f" {report.verdict} ", style=f"bold reverse {style}"),
        title_align="left",
        subtitle=Text(f"{run.name}, seed {run.seed}, {duration(run.duration_s)} {of_time}"),
        border_style=style,
    )


def _table(section: _Section) -> Table:
    table = Table(title=Text(section.title), title_justify="left", title_style="bold", box=box.SIMPLE_HEAD)
    for at, name in enumerate(section.columns):
        table.add_column(name, justify="left" if at < section.words else "right", overflow="fold")
    for row in section.rows:
        table.add_row(*(Text(visible(cell), style=_STYLES.get(cell, "")) for cell in row))
    return table


def _bills(report: Report) -> list[_Section]:
    found = balance.table(report.power[0]) if len(report.power) == 1 else None
    return [] if found is None else [_Section("The run's bill", *found)]


def _answers(report: Report) -> list[str]:
    """Return how many vehicles charged, whether another day may differ, and when and where chargers were short or out of
    service.
    """
    outages = [words] if (words := outage_words(report)) else []
    if report.service is None or not report.service.vehicles:
        return outages
    vehicles = " ".join(served_sentences(report.service))
    chance = random_day(report.run)
    return [
        *([] if vehicles in report.explanation else [power.without_repetition(report, vehicles)]),
        *([] if chance is None else [" ".join(chance)]),
        *shortage(report),
        *outages,
    ]


def _assumptions(report: Report) -> list[str]:
    lines = [f"  {text}" for text in economics.other_assumptions(report)]
    return ["Defaults and terms that shaped these figures:", *lines] if lines else []


def _last_lines(report: Report, run_dir: Path) -> Iterator[tuple[str, str]]:
    """Yield name and text of the last lines: faults, the path of the report, the commands to repeat the run."""
    run = report.run
    if report.faults:
        yield "Faults", first_faults(report)
    if run.planted is not None:
        yield "Planted", f"the bug {run.planted}, in the nodes' code"
    if run.mode == "ocpp" and report.stations is not None and report.stations.transactions:
        yield "Energy", str(RunFolder(run_dir).tables / "transactions.csv")
    yield "Report", str(RunFolder(run_dir).report_html)
    yield "Again", run.command
    if run.trace_hash is not None:
        yield "Replay", f"recarga replay {shlex.quote(str(run_dir))} (trace hash {run.trace_hash})"


def _lateness(report: Report) -> str:
    late_ms = report.generator.late_ms_p99
    if late_ms is None:
        return ""
    return "never late" if report.run.is_virtual else f"{milliseconds(late_ms)} ms late (p99)"


def _promises(promises: Mapping[str, Promise], more: Sequence[Sequence[str]] = ()) -> _Section:
    checked = {name: promise for name, promise in promises.items() if promise.verdict != NO_DATA}
    rows = [[name, PROMISES[name].title, promise.verdict, whole(promise.checked)] for name, promise in checked.items()]
    unchecked = listed(name for name in promises if name not in checked)
    title = f"Promises ({unchecked}: no data)" if unchecked else "Promises"
    if partly := {name: each.note for name, each in promises.items() if (each.note or "").startswith(NOT_CHECKED)}:
        title += f". {listed(partly)} were {str(next(iter(partly.values()))).partition('; ')[0]}"
    return _Section(title, ["", "Promise", "Verdict", "Facts compared"], [*rows, *more], words=3)


def _sites(report: Report) -> list[_Section]:
    if len(report.power) < 2:
        return []
    titles, rows = power.table(report.power)
    shown = [at for at, title in enumerate(titles) if title in _OF_SITES]
    more = f" (the first {_SITES_MAX} of {len(report.power):,})" if len(report.power) > _SITES_MAX else ""
    cells = [[row[at] for at in shown] for row in rows[:_SITES_MAX]]
    return [_Section(f"Sites{more}", [titles[at] for at in shown], cells)]


def _takeovers(report: Report) -> list[_Section]:
    rows = takeover_rows(report, _TAKEOVERS_MAX)
    total = sum(fault.waiting is not None for fault in report.faults)
    more = f" (the {len(rows)} longest waits of {total:,})" if total > len(rows) else ""
    return [_Section(f"Takeovers{more}", TITLES, rows)] if rows else []


def _limits(report: Report) -> list[_Section]:
    rows = [
        [
            limit.limit if limit.strict else f"{limit.limit} (not strict)",
            limit.verdict if limit.tested else "not tested",
            limit_value(limit, limit.figure),
            limit_value(limit, limit.bound),
            NOTHING if limit.margin is None else limit_value(limit, limit.margin),
        ]
        for limit in report.slo
    ]
    return [_Section("Limits", ["Limit", "Verdict", "Figure", "Bound", "Margin"], rows, words=2)] if rows else []


def _requests(report: Report) -> _Section:
    rows, is_timed = [], report.run.has_nodes
    for name, counts in report.operations.items():
        total, pairs = counts.total, report.latency_ms.get(name)
        times = pairs[ALL].from_intended if pairs else None
        tallied = [total.offered, total.accepted, total.refused, total.unavailable, total.unknown]
        taken = [times.p50, times.p99, times.max] if times else [None] * 3
        latencies = [milliseconds(value) for value in taken] if is_timed else []
        rows.append([request_name(name), *(whole(number) for number in tallied), *latencies])
    names = ["Request", "Offered", "Accepted", "Refused", "Unavailable", "Unknown"]
    if not is_timed:
        return _Section("Requests", names, rows)
    latency = "ms of virtual time" if report.run.is_virtual else "ms from the intended time"
    return _Section(f"Requests (latency in {latency})", [*names, "p50", "p99", "max"], rows)


def _ocpp(report: Report) -> list[_Section]:
    rows = [
        [
            each.action,
            *map(whole, (each.calls, each.refused, each.errors)),
            *map(milliseconds, (each.p50_ms, each.p99_ms, each.max_ms)),
        ]
        for each in (() if report.stations is None else report.stations.actions)
    ]
    title = f"Calls of stations (latency in ms{' of virtual time' if report.run.is_virtual else ''})"
    return [_Section(title, ["Action", "Calls", "Refused", "Errors", "p50", "p99", "max"], rows)] if rows else []


def _contended(report: Report) -> list[_Section]:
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
    return [_Section("Most contended points", names, rows)] if rows else []


def _stories(promises: Mapping[str, Promise]) -> Iterator[list[str]]:
    """Yield the first violations of every broken promise."""
    for name, promise in promises.items():
        for violation in promise.violations[:_VIOLATIONS_MAX]:
            story = story_of(violation)
            yield [f"{name}: {story.title}", *(f"    {line}" for line in story.lines)]
        more = promise.violation_count - min(_VIOLATIONS_MAX, len(promise.violations))
        if more > 0:
            yield [f"{name}: … and {more:,} more"]


def _aligned(section: _Section) -> Iterator[str]:
    table = [list(section.columns), *(list(row) for row in section.rows)]
    widths = [max(len(row[at]) for row in table) for at in range(len(section.columns))]
    for row in table:
        cells = (
            cell.ljust(width) if at < section.words else cell.rjust(width)
            for at, (cell, width) in enumerate(zip(row, widths, strict=True))
        )
        yield f"  {'  '.join(cells)}".rstrip()
