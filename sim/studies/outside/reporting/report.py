"""The result of races against other servers: ``report.json``, ``report.html`` and ``history.jsonl``."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from importlib.resources import files
from pathlib import Path
from typing import Any

import orjson
from markupsafe import Markup

from nodes.util.redaction import redacted
from sim.errors import ReportError
from sim.measure.run_metadata import FAIL, INVALID, NO_DATA, PASS
from sim.records.files import replace_file
from sim.report.ci.ci_files import Case, case_table, write_ci_files
from sim.report.diagram import Diagram
from sim.report.figures.sequence import sequence_figures
from sim.report.wording import listed, visible
from sim.runs.run_folder import RunFolder
from sim.scenario.race import BUDGET_S_MAX
from sim.studies.experiments.page import page_environment, style_of_pages
from sim.studies.outside.checks import SAME_ID, Check, is_decided, tested_by, violations_of, warnings_of
from sim.studies.outside.gaps import failed_steps, unjudged_checks
from sim.studies.outside.record import Kind, Race
from sim.studies.outside.reporting.advice import advice_for
from sim.studies.outside.reporting.commands import curl_lines
from sim.studies.outside.reporting.confidence import RaceCount, confidence_words, race_counts
from sim.studies.outside.reporting.evidence import diagram_of
from sim.studies.outside.reuse import CREATED_MAX
from sim.studies.outside.servers import Servers
from sim.studies.outside.trial import Bench
from sim.util.wording import count

_NOT_FROM_OUTSIDE = (
    "that a reservation survives a power cut",
    "what happens while servers, their broker or their database can't reach each other",
    "that the database holds what the responses say",
)


@dataclass(frozen=True, slots=True)
class CheckResult:
    """The result of checking one promise."""

    promise: str
    verdict: str
    """``PASS``, ``FAIL`` or ``NO DATA``."""
    tested: int
    broken: int
    unit: str
    """The unit of ``tested`` and ``broken``: ``race``, ``probe`` or ``kill``."""


@dataclass(frozen=True, slots=True)
class Example:
    """The smallest race that broke a promise."""

    diagram: Diagram
    curl: list[str]
    cause: str
    """The usual cause of such a violation."""
    remedy: str


@dataclass(frozen=True, slots=True, kw_only=True)
class RaceReport:
    """The content of ``report.json``."""

    schema_version: int = 1
    name: str
    verdict: str
    """``PASS``, ``FAIL``, or ``INVALID``: no race was decided, or there are ``gaps``."""
    sentence: str
    targets: list[str]
    outcomes: dict[str, int]
    """The number of the crowds' requests with each outcome."""
    bookings: int
    """The number of bookings in crowds and churn."""
    overlapping: int
    """The number of these bookings that overlapped in time with another booking for the same point."""
    checks: list[CheckResult]
    races: Sequence[RaceCount] = ()
    """The kinds of race that were played."""
    violations: list[Example]
    """An example for each broken promise."""
    listed_within_s: dict[str, float]
    """The longest time until each server's list showed a grant of another server, by server."""
    warnings: list[str]
    untested: list[str]
    """Tests that these servers or this adapter don't allow."""
    gaps: Sequence[str] = ()
    """Tests that the scenario or the adapter asks for, but the run has not decided, each with advice."""
    not_from_outside: Sequence[str] = _NOT_FROM_OUTSIDE
    left_behind: str
    command: str


def build_report(name: str, command: str, bench: Bench, races: Sequence[Race], gaps: Sequence[str] = ()) -> RaceReport:
    """Check the races, and return the result. With ``gaps``, the verdict is not ``PASS``."""
    servers = bench.servers
    violations = violations_of(races)
    # A race whose double booking has a graver cause is listed under that cause, and has kept no promise of one winner.
    tested = {race: tested_by(race) for race in races}
    for race in filter(Race.overbookings, races):
        tested[race] = [check for check in tested[race] if check is not Check.ONE_WINNER]
    counts = race_counts(races, failed_steps(bench, races))
    unjudged = set(unjudged_checks(bench, races))
    checks = []
    examples = []
    for check in Check:
        own = [violation for violation in violations if violation.check is check]
        broken = {violation.race for violation in own}
        tried = broken | {race for race in races if check in tested[race]}
        if own:
            verdict = FAIL
            examples.append(
                Example(diagram_of(own[0]), curl_lines(own[0], servers.settings.sync_s), *advice_for(own[0]))
            )
        elif check in unjudged:
            verdict = NO_DATA
            tried.clear()
        else:
            verdict = PASS if tried else NO_DATA
        checks.append(CheckResult(check, verdict, len(tried), len(broken), check.unit))

    crowds = [race for race in races if race.kind is Kind.CROWD]
    contests = [race for race in races if race.kind in (Kind.CROWD, Kind.CHURN)]
    bookings = sum(len(race.attempts) for race in contests)
    overlapping = sum(len(race.overlapping()) for race in contests)
    decided = [race for race in crowds if is_decided(race) and (race.winners or race.was_free)]
    overlap = f" {overlapping:,} of {count(bookings, 'booking')} raced with another request for the same point."
    untested = [*_shortened(bench.untested), *_untested(bench)]
    left_out = _left_out(servers, len(crowds) - len(decided), len(untested))
    if violations:
        verdict = FAIL
        is_about_one_point = not violations[0].race.pair and violations[0].summary != SAME_ID
        sentence = violations[0].summary + (overlap if bookings and is_about_one_point else "")
    elif decided and gaps:
        verdict = INVALID
        sentence = f"No violation in {count(len(decided), 'race')}, but the test is incomplete. {' '.join(gaps)}"
        sentence += left_out
    elif decided:
        verdict = PASS
        sentence = f"No violation in {count(len(decided), 'race')}.{overlap}{confidence_words(counts)}{left_out}"
        sentence += _advice(bench, decided)
    else:
        verdict = INVALID
        sentence = f"This run proves nothing: {bench.failure or 'no race was decided'}."
        if not bench.failure:
            sentence = " ".join([sentence, *gaps])
    return RaceReport(
        name=name,
        verdict=verdict,
        sentence=sentence,
        targets=servers.targets,
        outcomes=dict(Counter(call.outcome.word for race in crowds for call in race.attempts)),
        bookings=bookings,
        overlapping=overlapping,
        checks=checks,
        races=counts,
        violations=examples,
        listed_within_s=_listed_within_s(crowds),
        warnings=[
            *warnings_of(races, servers.adapter.refusals),
            *_warnings(bench, crowds),
            *(() if violations else _refused_cancellations(bench)),
        ],
        gaps=[] if violations else gaps,
        untested=untested,
        left_behind=left_behind(bench),
        command=redacted(command),
    )


def _left_out(servers: Servers, undecided: int, untested: int) -> str:
    """Return a sentence, after a space, that counts what the verdict doesn't cover; empty if the verdict covers all."""
    grants = (call for call in servers.history if call.is_accepted and call.function in ("reserve", "move"))
    unshown = sum(not servers.has_carried_window(call) for call in grants)
    parts = {
        count(undecided, "undecided race"): undecided,
        f"{count(unshown, 'granted booking')} whose times the adapter's requests don't show": unshown,
        f"{count(untested, 'case')} listed as not tested": untested,
    }
    words = listed(part for part, number in parts.items() if number)
    return f" The verdict leaves out {words}." if words else ""


def _advice(bench: Bench, decided: list[Race]) -> str:
    """Return advice on getting more races; empty if no more are possible."""
    planned = bench.servers.settings.points
    if bench.supply.is_scarce:
        return " Without cancel in the adapter, each free point has only one race."
    if bench.supply.created >= CREATED_MAX:
        return f" The races ended at {CREATED_MAX:,} new points. An adapter with cancel can use its points again."
    if sum(not race.has_trips for race in decided) >= planned:
        can_go_on = bench.servers.settings.budget_s < BUDGET_S_MAX and not bench.supply.runs_out
        return f" A rarer fault needs more races: --set race.budget_s={BUDGET_S_MAX}." if can_go_on else ""
    return f" Of the {planned:,} that were planned, the others were undecided, had no free point, or didn't fit into time.duration_s."


def _warnings(bench: Bench, crowds: Sequence[Race]) -> Iterator[str]:
    yield from dict.fromkeys(bench.warnings)
    if bench.servers.has_quota:
        yield "the server seems to limit each account, so later bookings used new accounts"
    if unplayed := sum(not (race.is_finished and race.attempts) for race in crowds):
        yield f"races that were not completed, because time ran out or their point didn't appear: {unplayed}"


def _refused_cancellations(bench: Bench) -> Iterator[str]:
    """Yield a warning if cancellations were refused.

    After a violation, refusals mean nothing: a booking may be lost.
    """
    reservations = [call for call in bench.servers.history if call.function == "reserve"]
    cancellations = [cancellation for call in reservations for cancellation in call.cancellations.values()]
    refused = [cancellation for cancellation in cancellations if cancellation.is_refused]
    if refused:
        yield f"{count(len(refused), 'cancellation')} failed although the first one worked, such as {refused[0].last}"


def _shortened(notes: list[str]) -> Iterator[str]:
    """Yield the first two of each group of similar notes, and the number of the others: eight servers have 56 pairs."""
    by_beginning: dict[str, list[str]] = {}
    for note in notes:
        by_beginning.setdefault(note.partition(" http")[0], []).append(note)
    for beginning, alike in by_beginning.items():
        yield from alike[:2]
        if len(alike) > 2:
            yield f"{beginning} other servers: {count(len(alike) - 2, 'more such case')}"


def _untested(bench: Bench) -> Iterator[str]:
    adapter = bench.servers.adapter
    if adapter.calls_login_itself:
        yield "signing in before the races: the adapter calls login itself, so the run doesn't"
    if len(bench.servers.targets) == 1:
        yield "races through several servers: there is one --target"
    if not adapter.has_lists:
        yield "lists: " + (
            "the adapter has no taken" if adapter.taken is None else "they say nothing about time windows"
        )


def left_behind(bench: Bench) -> str:
    """Return a sentence about the points and reservations that stay on the servers."""
    reserved = sum(len(call.points) for call in bench.servers.held())
    created = bench.supply.created
    points = f"{count(created, 'point')} named {bench.servers.prefix}-…, and " if created else ""
    return f"left on the servers: {points}{count(reserved, 'known reservation')}"


def _listed_within_s(races: Sequence[Race]) -> dict[str, float]:
    longest: dict[str, float] = {}
    readings = [reading for race in races for reading in race.in_the_end]
    for reading in readings:
        if not reading.holders or not reading.is_right:
            continue
        call = reading.call
        won = reading.holders[-1]
        if call.target != won.target:
            longest[call.target] = max(longest.get(call.target, 0), round(call.done_s - won.done_s, 2))
    return longest


def write_history(servers: Servers, races: Sequence[Race], path: Path) -> None:
    """Write a line for each request and kill.

    Secrets are hidden again, also in ``races``: more secrets are known by now.
    """
    began_s = min((call.sent_s for call in servers.history), default=0)
    lines: list[dict[str, Any]] = []
    for call in servers.history:
        for exchange in call.exchanges:
            exchange.hide(servers.secrets)
            lines.append(
                {
                    "at_s": round(exchange.sent_s - began_s, 4),
                    "done_s": round(min(exchange.done_s, call.done_s) - began_s, 4),
                    "function": call.function,
                    "driver": call.name,
                    "outcome": call.outcome.word,
                    "method": exchange.method,
                    "url": exchange.target + exchange.path,
                    "body": exchange.body,
                    "status": exchange.status,
                    "response": exchange.text,
                }
            )
    kills = [race for race in races if race.killed_s is not None]
    lines += (
        {"at_s": round((race.killed_s or 0) - began_s, 4), "function": "kill", "url": race.owner} for race in kills
    )
    lines.sort(key=lambda line: line["at_s"])
    path.mkdir(parents=True, exist_ok=True)
    replace_file(RunFolder(path).history, b"".join(orjson.dumps(line) + b"\n" for line in lines), ReportError)


def write_report(report: RaceReport, path: Path) -> None:
    """Write ``report.json``, ``report.html`` and the results for CI into a folder. Raises ``ReportError``."""
    environment = page_environment("sim.studies.outside")
    folder = RunFolder(path)
    environment.filters["sequence_figures"] = sequence_figures
    own_style = Markup((files("sim.report") / "assets" / "sequence.css").read_text(encoding="utf-8"))  # noqa: S704 - ours
    page = environment.get_template("races.html").render(report=report, style=style_of_pages() + own_style)
    path.mkdir(parents=True, exist_ok=True)
    replace_file(folder.report_json, orjson.dumps(report, option=orjson.OPT_INDENT_2), ReportError)
    replace_file(folder.report_html, visible(page).encode(), ReportError)
    cases = [
        Case(
            "promises", check.promise, check.verdict, f"broken in {check.broken:,} of {count(check.tested, check.unit)}"
        )
        for check in report.checks
    ]
    whole = Case("run", "The run passes", report.verdict, report.sentence)
    write_ci_files(path, report.name, report.verdict, [whole, *cases], [report.sentence, case_table("Promise", cases)])
