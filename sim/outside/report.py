"""The result of races against other servers: ``report.json`` and ``report.html``."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from importlib.resources import files
from pathlib import Path

import orjson
from jinja2 import ChoiceLoader, PackageLoader
from markupsafe import Markup

from sim.errors import ReportError
from sim.experiments.page import page_environment, style_of_pages
from sim.files import replace_file
from sim.measure.columns import Outcome
from sim.measure.run_metadata import FAIL, INVALID, NO_DATA, PASS
from sim.outside.checks import Check, violations_of, warnings_of
from sim.outside.evidence import curl_lines, diagram_of
from sim.outside.races import Race
from sim.outside.servers import Servers
from sim.outside.trial import Abilities
from sim.report.diagram import Diagram
from sim.report.figures.sequence import sequence_figures
from sim.report.wording import visible
from sim.runs.run_folder import RunFolder
from sim.scenario.race import RACES_MAX, RaceSettings
from sim.wording import count

_NOT_FROM_OUTSIDE = (
    "that a reservation survives a crash or a restart",
    "that a repeated request takes effect only once",
    "what happens while servers, their broker or their database can't reach each other",
    "that the database holds what the responses say",
)


@dataclass(frozen=True, slots=True)
class CheckResult:
    """How one promise fared, in numbers of races."""

    promise: str
    verdict: str
    """``PASS``, ``FAIL`` or ``NO DATA``."""
    tested: int
    broken: int


@dataclass(frozen=True, slots=True)
class Example:
    """The smallest race that broke a promise."""

    diagram: Diagram
    curl: list[str]


@dataclass(frozen=True, slots=True, kw_only=True)
class RaceReport:
    """The content of ``report.json``."""

    schema_version: int = 1
    name: str
    verdict: str
    """``PASS``, ``FAIL``, or ``INVALID``: no race was decided."""
    sentence: str
    targets: list[str]
    outcomes: dict[str, int]
    """Of the drivers' requests."""
    checks: list[CheckResult]
    violations: list[Example]
    """One for each broken promise."""
    listed_within_s: dict[str, float]
    """By server: the longest time until its list was seen to show what another server had granted."""
    warnings: list[str]
    untested: list[str]
    """What these servers or this adapter don't allow to test."""
    not_from_outside: Sequence[str] = _NOT_FROM_OUTSIDE
    left_behind: str
    command: str


def build_report(name: str, command: str, servers: Servers, abilities: Abilities, races: Sequence[Race]) -> RaceReport:
    """Check the races, and return the result."""
    violations, tested = violations_of(races), Counter(check for race in races for check in _checks_of(race))
    checks, examples = [], []
    for check in Check:
        own = [each for each in violations if each.check is check]
        broken = len({id(each.race) for each in own})
        verdict = FAIL if own else PASS if tested[check] else NO_DATA
        checks.append(CheckResult(check, verdict, max(broken, tested[check]), broken))
        examples += [Example(diagram_of(each), curl_lines(each, servers.settings.sync_s)) for each in own[:1]]
    decided = tested[Check.ONE_WINNER]
    if violations:
        verdict, sentence = FAIL, violations[0].summary
    elif decided:
        verdict, sentence = PASS, f"No violation in {count(decided, 'race')}.{_advice(servers.settings, decided)}"
    else:
        verdict, sentence = INVALID, f"This run proves nothing: {abilities.failure or 'no race was decided'}."
    warnings = list(warnings_of(races))
    if unplayed := sum(not (race.is_finished and race.attempts) for race in races):
        warnings.append(f"races that were not completed, because time ran out or their point didn't appear: {unplayed}")
    if refused := servers.refused_cancellations:
        warnings.append(
            f"{count(len(refused), 'cancellation')} failed, so check the adapter's cancel: {refused[0].last}"
        )
    lacks = "the three routes have none" if servers.settings.adapter is None else "the adapter has none"
    missing = {
        "races through several servers: there is one --target": len(servers.targets) == 1,
        f"cancellations: {lacks}": servers.adapter.cancel is None,
        f"trips: {lacks}": servers.adapter.trip is None,
    }
    return RaceReport(
        name=name,
        verdict=verdict,
        sentence=sentence,
        targets=servers.targets,
        outcomes=dict(Counter(call.outcome.word for race in races for call in race.attempts)),
        checks=checks,
        violations=examples,
        listed_within_s=_listed_within_s(races),
        warnings=warnings,
        untested=[*abilities.untested, *(what for what, is_missing in missing.items() if is_missing)],
        left_behind=left_behind(servers),
        command=command,
    )


def _advice(settings: RaceSettings, decided: int) -> str:
    """Return how to get more races, if that is possible."""
    if decided < settings.points:
        return f" Of the {settings.points:,} that were planned, the others were undecided, or didn't fit into time.duration_s."
    return f" A rare violation may need more races: --set race.points={RACES_MAX}." * (settings.points < RACES_MAX)


def left_behind(servers: Servers) -> str:
    """Return what stays on the servers."""
    reserved = len({point.name for call in servers.held for point in call.points})
    points = f"{count(servers.created, 'point')} named {servers.prefix}-…"
    return f"left on the servers: {points}, and {count(reserved, 'known reservation')}"


def _checks_of(race: Race) -> list[Check]:
    """Return the promises that a race has tested. With fewer than two decisions, no conflict was seen."""
    is_decided = sum(call.outcome is not Outcome.UNKNOWN for call in race.attempts) > 1
    seen = [each for each in race.in_the_end if each.call.shows_taken(each.point) is not None]
    tested = {
        Check.ONE_WINNER: is_decided,
        Check.WHOLE_TRIPS: race.function == "trip" and seen,
        Check.FAIR_REFUSAL: is_decided and race.function == "reserve",
        Check.LISTED: any(each.call.shows_taken(each.point) is not None for each in race.at_once),
        Check.SYNCED: any(each.call.target != each.after.target for each in seen),
        Check.FREED: any(each.after.function == "cancel" for each in seen),
        Check.NO_CRASH: is_decided and race.winners,
    }
    return [check for check, is_tested in tested.items() if is_tested]


def _listed_within_s(races: Sequence[Race]) -> dict[str, float]:
    longest: dict[str, float] = {}
    for reading in (each for race in races for each in race.in_the_end):
        call, after = reading.call, reading.after
        if call.target != after.target and after.is_accepted and call.shows_taken(reading.point):
            longest[call.target] = max(longest.get(call.target, 0), round(call.done_s - after.done_s, 2))
    return longest


def write_report(report: RaceReport, path: Path) -> None:
    """Write both files into a folder. Raises ``ReportError``."""
    environment, folder = page_environment(), RunFolder(path)
    assert environment.loader is not None
    environment.loader = ChoiceLoader([PackageLoader("sim.outside", "assets"), environment.loader])
    environment.filters["sequence_figures"] = sequence_figures
    own_style = Markup((files("sim.report") / "assets" / "sequence.css").read_text(encoding="utf-8"))  # noqa: S704 - ours
    page = environment.get_template("races.html").render(report=report, style=style_of_pages() + own_style)
    path.mkdir(parents=True, exist_ok=True)
    replace_file(folder.report_json, orjson.dumps(report, option=orjson.OPT_INDENT_2), ReportError)
    replace_file(folder.report_html, visible(page).encode(), ReportError)
