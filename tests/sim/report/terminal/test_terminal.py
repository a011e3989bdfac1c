"""The summary after a run."""

import io
import re
from pathlib import Path
from typing import Any

import pytest
from rich.console import Console

from sim.report.answers import start_refusal_words
from sim.report.build import build_report
from sim.report.model import Report
from sim.report.terminal.summary import print_promises, print_report
from sim.report.verdict import promises_from
from tests.sim.measure.made_run import MadeRun
from tests.sim.report.conftest import Reported
from tests.sim.report.sample_runs import BROKEN, KEPT, RUNS, hostile_names, ordinary


def _printed(tmp_path: Path, run: MadeRun, promises: dict[str, Any], *, terminal: bool, width: int = 100) -> str:
    folder = run.write(tmp_path / "run")
    return _summary(build_report(folder, promises), folder, terminal=terminal, width=width)


def _summary(report: Report, folder: Path, *, terminal: bool, width: int = 100) -> str:
    file = io.StringIO()
    console = Console(file=file, force_terminal=terminal, width=width, color_system="truecolor" if terminal else None)
    print_report(report, folder, console)
    return file.getvalue()


def test_plain_output_can_be_read_by_programs(tmp_path: Path) -> None:
    """No escape codes, no wrapped lines; the verdict begins the last line."""
    text = _printed(tmp_path, ordinary(), KEPT, terminal=False, width=40)
    lines = text.splitlines()
    assert lines[-1].startswith("PASS: made: ")
    assert lines[-1].removeprefix("PASS: made: ") == next(line[6:] for line in lines if line.startswith("PASS  "))
    assert "\x1b" not in text
    assert f"Report: {tmp_path / 'run' / 'report.html'}" in lines
    assert "Again: recarga run made.yaml --seed 7" in lines


def test_the_page_says_why_drivers_could_not_plug_in(tmp_path: Path) -> None:
    run = MadeRun()
    for error in ("owner-unreachable", "point-occupied", "owner-unreachable"):
        run.fate(1.0, "refused_at_start", error=error)
    words = start_refusal_words(build_report(run.write(tmp_path), KEPT))
    assert "2 arrived while the charger's server was down or cut off and 1 found the previous car" in words


@pytest.mark.slow
def test_a_terminal_gets_the_same_figures_in_colour(tmp_path: Path) -> None:
    plain = _printed(tmp_path / "plain", ordinary(), KEPT, terminal=False)
    rich = _printed(tmp_path / "rich", ordinary(), KEPT, terminal=True)
    assert "\x1b[" in rich
    row = next(line for line in plain.splitlines() if line.strip().startswith("reserve"))
    assert all(cell in rich for cell in row.split())


def test_a_row_tells_trips_and_one_tells_those_given_back(tmp_path: Path) -> None:
    """In words: a person reads it."""
    run = MadeRun()
    run.request(1.0, f="trip", point=None)
    run.request(2.0, f="cancel_trip", point=None)
    lines = _printed(tmp_path, run, KEPT, terminal=False).splitlines()
    rows = [re.split(" {2,}", line.strip())[:6] for line in lines if line.strip().startswith(("trip", "cancel"))]
    assert rows == [[name, "1", "0.0167/s", "1", "0", "0"] for name in ("trip", "cancel trip")]


@pytest.mark.slow
@pytest.mark.parametrize("terminal", [False, True])
def test_violations_are_told(tmp_path: Path, terminal: bool) -> None:
    text = _printed(tmp_path, ordinary(), BROKEN, terminal=terminal, width=200)
    assert "driver-3 was told: 201 RESERVED" in text
    assert "and 134 more" in text
    assert "FAIL" in text


@pytest.mark.parametrize("terminal", [False, True])
@pytest.mark.parametrize("name", list(RUNS))
def test_every_run_has_a_summary(reported: Reported, name: str, terminal: bool) -> None:
    text = _summary(*reported(name), terminal=terminal)
    assert "report.html" in text.replace("\n", "")


def test_names_cannot_steer_the_terminal(tmp_path: Path) -> None:
    """A point may be called anything, an escape sequence or rich's markup too."""
    run = hostile_names()
    run.request(40.0, f="[red]\x1b[2Jboo[/red]", point=None)
    text = _printed(tmp_path, run, KEPT, terminal=False)
    assert "\x1b" not in text
    assert "\u202e" not in text
    assert "[red]\N{REPLACEMENT CHARACTER}[2Jboo[/red]" in text


@pytest.mark.parametrize("terminal", [False, True])
def test_an_audit_alone_can_be_printed(terminal: bool) -> None:
    """`recarga audit` has no report, only promises."""
    file = io.StringIO()
    print_promises(promises_from(BROKEN), Console(file=file, force_terminal=terminal, width=120))
    text = file.getvalue()
    assert "No double booking" in text
    assert "a reservation is lost" in text
    assert "Load generator" not in text


def test_limits_are_told_once_with_their_figures(reported: Reported) -> None:
    """Also those that the run does not fail by, which say so."""
    report, folder = reported("ordinary")
    rows = [re.split(" {2,}", line.strip()) for line in _summary(report, folder, terminal=False).splitlines()]
    results = {row[0]: row[1:3] for row in rows}
    assert results["p99(reserve.latency_ms) < 250"][0] == "PASS"
    assert results["gini < 0.001"][0] == "MISSED"
    assert [row[1:3] for row in rows if row[0] == "offered > 100"] == [["PASS", "2,800"]]
    assert report.verdict == "PASS"


def test_what_could_not_be_measured_is_told_and_fails(reported: Reported) -> None:
    report, folder = reported("everything_fails")
    text = _summary(report, folder, terminal=False)
    assert report.verdict == "FAIL"
    assert re.search(r"recovery_s < 10 +NO DATA .* there is no data for recovery_s", text)
    assert "P2" in text.splitlines()[-1]


def test_races_that_nobody_could_win_test_nothing(tmp_path: Path) -> None:
    run = MadeRun()
    run.refused(1.0)
    run.refused(1.001)
    assert "no two drivers raced for a point: set fleet.crowds" in _printed(tmp_path, run, KEPT, terminal=False)


def test_the_summary_of_a_site_has_the_latency_and_no_table_of_requests(reported: Reported) -> None:
    file = io.StringIO()
    report, folder = reported("ordinary")
    print_report(report.model_copy(update={"kind": "site"}), folder, Console(file=file), details=False)
    assert re.search(r"2,800 requests, \d+ errors.*; reserve: p50 ", file.getvalue())
    assert "Offered" not in file.getvalue()
