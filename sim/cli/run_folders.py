"""The commands on existing run folders: ``recarga audit``, ``report``, ``replay`` and ``show``."""

import sys
from collections.abc import Iterator
from pathlib import Path
from platform import python_version
from typing import TYPE_CHECKING, Annotated, Any, Literal

import typer

from sim.cli.terminal import BadOption, CommandError, DetailsOption, ExitCode, JsonOption, console, foreseen, say

if TYPE_CHECKING:
    from sim.studies.explore.replay import ReplayResult


def audit(
    run_dir: Annotated[Path, typer.Argument(help="The folder of a run, as `recarga run` writes it.")],
    export: Annotated[
        str | None,
        typer.Option(help="Skip the audit, and export the run's history for this external checker: elle or porcupine."),
    ] = None,
    out: Annotated[Path | None, typer.Option(help="With --export: the output file. Default: standard output.")] = None,
    json: JsonOption = False,
) -> None:
    """Check every promise against the history and the databases of a run.

    Exit code: 0 pass, 1 error, 2 bad option, 3 the run proves nothing (for example because the history was truncated),
    99 a promise was broken.
    """
    with foreseen(json=json):
        if export is not None:
            _export(run_dir, export, out, json=json)
        elif out is not None:
            raise BadOption("--out requires --export")
        else:
            _audit(run_dir, json=json)


def _audit(run_dir: Path, *, json: bool) -> None:
    from sim.audit import Verdict
    from sim.audit import audit as check
    from sim.report.audited import challenged
    from sim.report.own_checks.results import checks_of
    from sim.report.terminal.summary import print_promises
    from sim.runs.run_folder import RunFolder

    result = check(run_dir)
    promises = result.to_json()
    judged = challenged(run_dir, promises)
    checks = checks_of(RunFolder(run_dir))
    verdict = result.verdict
    if any(check.violation_count for check in checks):
        verdict = Verdict.FAIL
    elif verdict is Verdict.PASS and any(check.violation_count is None for check in checks):
        verdict = Verdict.NO_DATA
    if json:
        own = {"checks": [check.model_dump() for check in checks]} if checks else {}
        shown = {name: promises[name] | judged[name].model_dump(include={"challenge"}) for name in promises}
        say(event="result", verdict=verdict.value, promises=shown, **own)
    else:
        print_promises(judged, console())
        for own_check in checks:
            console().print(own_check.words)
    if verdict is result.verdict is Verdict.NO_DATA:
        typer.echo(f"recarga: {RunFolder(run_dir).history}: {_why_nothing(promises)}", err=True)
    codes = {Verdict.PASS: ExitCode.PASS, Verdict.NO_DATA: ExitCode.INVALID, Verdict.FAIL: ExitCode.VIOLATION}
    raise typer.Exit(int(codes[verdict]))


def _why_nothing(promises: dict[str, Any]) -> str:
    """Return why nothing was checked, from the notes of all promises."""
    notes = [(promise["note"] or "").split("; ") for promise in promises.values()]
    shared = [part for part in notes[0] if part and all(part in note for note in notes)]
    return "; ".join(shared) or "nothing in this run could have broken a promise"


def _export(run_dir: Path, name: str, out: Path | None, *, json: bool) -> None:
    from nodes.util.files import checked_output
    from sim.audit.export import FORMATS, export, is_export

    if name not in FORMATS:
        raise BadOption(f"--export {name}: there is no such format; expected {' or '.join(FORMATS)}")
    if out is None and json:
        raise BadOption("--json with --export needs --out: standard output cannot be both")
    if out is not None and out.is_file():  # a device or a pipe is written to, and not replaced
        checked_output(out, "an export", is_export)
    lines = export(run_dir, name)
    if out is None:
        sys.stdout.writelines(_ended(lines))
        return
    with out.open("w", encoding="utf-8") as file:
        file.writelines(_ended(lines))
    if json:
        say(event="export", format=name, path=str(out))


def _ended(lines: Iterator[str]) -> Iterator[str]:
    return (f"{line}\n" for line in lines)


def report(
    run_dir: Annotated[
        Path, typer.Argument(help="The folder of a run, with history.jsonl, scenario.yaml and nodes/*.db.")
    ],
    json: JsonOption = False,
    details: DetailsOption = False,
    charts: Annotated[
        bool,
        typer.Option("--charts", help="Also write each chart as an SVG file."),
    ] = False,
    requests: Annotated[
        bool,
        typer.Option("--requests", help="Also write tables/requests.csv, with a row for each attempt of a request."),
    ] = False,
) -> None:
    """Audit a run again, and rewrite report.html, report.json and the tables.

    The exit codes are the same as for `recarga run`.
    """
    from nodes.util.files import checked_output
    from sim.cli.run.command import report_on
    from sim.records.files import run_mark
    from sim.report.ci.ci_files import check_ci_files
    from sim.report.tables.row_tables import write_requests
    from sim.runs.run_folder import RunFolder

    with foreseen(json=json):
        if not run_dir.is_dir():
            raise CommandError(f"{run_dir}: there is no such folder")
        folder = RunFolder(run_dir)
        if not run_mark(run_dir).is_file():
            checked_output(folder.report_html, "a report", lambda start: " · Recarga ".encode() in start)
        check_ci_files(run_dir)
        if requests:
            write_requests(run_dir)
        code = report_on(folder, json=json, details=details, charts=charts)
        if requests and not json:
            console().print(f"Requests: {folder.tables / 'requests.csv'}")
        raise typer.Exit(int(code))


def replay(
    run_dir: Annotated[Path, typer.Argument(help="The folder of a virtual run.")],
    json: JsonOption = False,
) -> None:
    """Repeat a virtual run from its folder, and compare the two: they must be identical, callback by callback.

    Exit code: 0 identical, 1 error, 99 different; the first differing line of the history is shown.
    """
    from sim.studies.explore.replay import read_recorded
    from sim.studies.explore.replay import replay as play_again

    with foreseen(json=json):
        replayed = play_again(read_recorded(run_dir))
        if json:
            _say(replayed)
        else:
            _print(replayed)
        raise typer.Exit(int(ExitCode.PASS if replayed.same else ExitCode.VIOLATION))


def _say(replayed: ReplayResult) -> None:
    difference = replayed.difference
    say(
        event="result",
        same=replayed.same,
        trace_hash=replayed.outcome.trace_hash,
        recorded_trace_hash=replayed.recorded.trace_hash,
        verdict=replayed.outcome.verdict,
        line=None if difference is None else difference.number,
        recorded=None if difference is None else difference.recorded,
        replayed=None if difference is None else difference.replayed,
    )


def _print(replayed: ReplayResult) -> None:
    from nodes.util.version import VERSION

    outcome = replayed.outcome
    difference = replayed.difference
    ended = outcome.first_failure if outcome.failed else outcome.verdict
    if replayed.same:
        what = f"same hash {outcome.trace_hash}" if outcome.trace_hash is not None else "same end"
        console().print(f"{what}; {ended}")
        return
    console().print(f"the run differs: hash {outcome.trace_hash}, recorded {replayed.recorded.trace_hash}; {ended}")
    if (version := replayed.recorded.version) not in (None, VERSION):
        console().print(
            f"recarga {version} recorded it, this is {VERSION}: replay it with the version that recorded it"
        )
    if (python := replayed.recorded.python) not in (None, python_version()):
        console().print(f"Python {python} recorded it, this is {python_version()}: that may be the reason")
    if difference is None:
        console().print("the histories are the same, line by line")
        return
    console().print(f"the first difference is line {difference.number} of {replayed.recorded.folder.history}")
    console().print(f"  recorded: {difference.recorded or '(there is none)'}")
    console().print(f"  replayed: {difference.replayed or '(there is none)'}")


def show(
    path: Annotated[
        Path | None,
        typer.Argument(help="A scenario, a file of charging points or of recorded sessions, or a run folder."),
    ] = None,
    change: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="PATH=VALUE",
            help="Override a key of the scenario, or set how a file of sessions (fleet.replay.time_zone=Europe/Lisbon) "
            "or a time series (unit=kWh) is read; may be repeated.",
        ),
    ] = None,
    json: JsonOption = False,
    keys: Annotated[
        bool,
        typer.Option("--keys", help="List the keys that a scenario file can have. Words after --keys search the list."),
    ] = False,
    site_key: Annotated[
        Literal["points", "sessions", "load", "solar", "prices"] | None,
        typer.Option("--as", help="What the file holds. By default, the columns decide."),
    ] = None,
    _details: Annotated[bool, typer.Option("--details", help="A run is shown with its details anyway.")] = False,
) -> None:
    """Show how Recarga reads a file: a scenario, charging points, recorded sessions, a time series, or a run's summary."""
    from sim.cli.show.show_file import show_file, show_file_as

    with foreseen(json=json):
        if keys:
            from sim.cli.show.shown_keys import show_keys

            show_keys(str(path or ""), json=json)
        elif path is None:
            raise BadOption("recarga show: expected a file, a scenario's name or a run folder")
        elif site_key is not None:
            show_file_as(site_key, path, change or [], json=json)
        elif not path.is_dir():
            show_file(path, change or [], json=json)
        elif change:
            raise CommandError("--set changes a scenario; this is a run")
        else:
            _show_run(path, json=json)


def _show_run(path: Path, *, json: bool) -> None:
    from sim.report.files import read_report
    from sim.report.terminal.summary import print_report

    report = read_report(path)
    if json:
        say(event="report", **report.to_json())
    else:
        print_report(report, path, console())
