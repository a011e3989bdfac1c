"""The part of ``recarga run`` and ``recarga capacity`` that tests servers other than Recarga's nodes."""

import asyncio
import shlex
from collections.abc import Sequence
from dataclasses import asdict

from rich.text import Text

from nodes.util.redaction import is_http_url
from sim.cli.terminal import BadOption, ExitCode, console, say, stopping_in_order, warn
from sim.errors import ReportError
from sim.runs.run_folder import RunFolder
from sim.scenario.schema import Scenario
from sim.studies.outside.http import TCP
from sim.studies.outside.reporting.report import RaceReport, write_report
from sim.studies.outside.run import run_races
from sim.studies.outside.seed import is_seed_server
from sim.util.wording import count
from sim.worlds.containers.running_project import RunningProject

_TARGETS_MAX = 8
"""Maximum number of targets, limited because the trial tries every pair."""
_EXIT_CODES = {"PASS": ExitCode.PASS, "INVALID": ExitCode.INVALID, "FAIL": ExitCode.ERROR}


def check_race_options(scenario: Scenario, targets: Sequence[str], words: Sequence[str]) -> None:
    """Raise ``BadOption`` unless the options suit a scenario with ``race``.

    ``words`` are the command-line arguments for targets and workers.
    """
    assert scenario.race is not None
    name = scenario.name
    urls = {*targets, *(server.url for server in scenario.race.servers)}
    is_seed_api = scenario.race.adapter is None
    as_http = (url if is_seed_api else url.replace(TCP, "http://", 1) for url in urls)
    if not 0 < len(urls) <= _TARGETS_MAX or not all(map(is_http_url, as_http)):
        expected = f"expected 1 to {_TARGETS_MAX} options such as --target http://127.0.0.1:8000"
        raise BadOption(f"{name} tests servers that already run: {expected}, or race.servers")
    if others := [
        word for word in words if word.startswith("--") and word not in ("--target", "--compose", "--live-nodes")
    ]:
        raise BadOption(f"{others[0]} is for Recarga's nodes; with {name}, an adapter can send a token")


def are_seed_servers(targets: Sequence[str]) -> bool:
    """Whether the targets have the seed API, and are no nodes."""
    return bool(targets) and all(asyncio.run(is_seed_server(url)) for url in targets)


def use_seed_race(command: str, targets: Sequence[str]) -> BadOption:
    """Return the error for a scenario that needs nodes, at servers with the seed API."""
    words = shlex.join(word for url in targets for word in ("--target", url))
    return BadOption(
        f"{targets[0]} has the seed API, but is no node of Recarga; use: recarga {command} seed_race {words}"
    )


def race(
    scenario: Scenario,
    targets: Sequence[str],
    folder: RunFolder,
    command: str,
    *,
    json: bool,
    project: RunningProject | None = None,
    live_nodes: bool = False,
) -> ExitCode:
    """Play the races, write and print the report, and return the exit code. Only a violation has the code 1."""
    try:
        with stopping_in_order():
            report = asyncio.run(run_races(scenario, targets, command, folder.path, project, live_nodes=live_nodes))
        write_report(report, folder.path)
    except KeyboardInterrupt:
        warn(["interrupted; points named recarga-… and reservations may stay on the servers"], json=json)
        return ExitCode.INVALID
    except (OSError, ReportError) as error:
        raise BadOption(f"the run's files can't be written: {error}") from error
    warn(report.warnings, json=json)
    if json:
        say(event="result", **asdict(report), folder=str(folder.path), report=str(folder.report_html))
    else:
        _print(report, folder)
    return _EXIT_CODES[report.verdict]


def _print(report: RaceReport, folder: RunFolder) -> None:
    lines = []
    for check in report.checks:
        kept = f"broken in {check.broken} of" if check.broken else "kept in"
        races = f": {kept} {count(check.tested, check.unit)}" if check.tested else ""
        lines.append(f"{check.verdict:8} {check.promise}{races}")
    lines += (f"{url} listed what others had granted within {s} s" for url, s in report.listed_within_s.items())
    for example in report.violations:
        lines += ["", example.diagram.summary]
        lines += (f"{step.at_ms:9.1f} ms  {step.text}" for step in example.diagram.steps)
        lines += ["", f"Usual cause: {example.cause}", f"Remedy: {example.remedy}"]
        if example.curl:
            lines += ["", "Repeat it on a free point (a race may need several tries):", *example.curl]
    lines += ["", *(f"not tested: {what}" for what in report.untested)]
    lines += [f"can't be checked from outside: {'; '.join(report.not_from_outside)}", report.left_behind]
    console().print("\n".join([*lines, f"report: {folder.report_html}", ""]), soft_wrap=True)  # keeps commands whole
    console().print(Text(f"{report.verdict}: {report.sentence}", "bold" if report.verdict == "PASS" else "bold red"))
