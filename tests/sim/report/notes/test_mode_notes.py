"""What a report says about how its run was played: connections, other clients, ignored keys, undecided requests."""

import csv
from pathlib import Path

import pytest

from sim.report.build import build_report
from sim.report.model import Report
from sim.report.tables.row_tables import write_row_tables
from tests.sim.measure.made_run import MadeRun
from tests.sim.report.sample_runs import KEPT

WAITED = {"connection_waits": 7, "connections_max": 4}
ADVICE = "7 requests waited for one of the load generator's own connections: raise client.connections_max, which is 4"


def _report(run: MadeRun, tmp_path: Path) -> Report:
    return build_report(run.write(tmp_path / "run"), KEPT)


def test_a_run_that_is_late_by_its_connections_names_the_key(tmp_path: Path) -> None:
    report = _report(MadeRun(late_ms_p99=900, end_more=WAITED), tmp_path)
    assert (report.verdict, report.generator.connection_waits) == ("INVALID", 7)
    assert ADVICE in report.explanation


@pytest.mark.parametrize(("took_s", "verdict"), [(0.01, "INVALID"), (0.15, "FAIL")])
def test_a_limit_fails_the_nodes_only_by_their_own_time(tmp_path: Path, took_s: float, verdict: str) -> None:
    """Also if the lateness is below the generator's limit."""
    run = MadeRun(late_ms_p99=200, end_more=WAITED, slo=["p99(reserve.latency_ms) < 100"])
    run.request(1, took_s, late_s=0.2)
    report = _report(run, tmp_path)
    assert report.verdict == verdict
    assert any(ADVICE in text for text in report.warnings)


def test_a_remote_run_counts_only_its_own_drivers_and_points(tmp_path: Path) -> None:
    """Not an earlier run's, a real driver's, or points that the scenario doesn't name."""
    begin = {"driver_suffix": "-cafe0001", "unused_points": ["server1.p2"]}
    run = MadeRun(points=["server1.p1", "server1.p2"], mode="remote", begin_more=begin)
    for at, driver in enumerate(["driver-3-cafe0001", "driver-3-0badf00d", "driver-3"]):
        run.window("server1.p1", 900 * at, 900 * at + 900, driver_id=driver)
        run.session("server1.p1", 900 * at, 900 * at + 900, energy_wh=1_000 + at, cost_minor=100 + at, driver_id=driver)
    run.window("server1.p1", -9_000, -8_000, driver_id="long ago")
    report = _report(run, tmp_path)
    (point,) = report.points
    assert (point.reservations, point.sessions, point.energy_wh, point.revenue_minor) == (1, 1, 1_000, {"BRL": 100})
    assert point.busy_share == 0.25
    assert any("held 2 reservations of these points, 30 min in all" in text for text in report.warnings)
    write_row_tables(tmp_path / "run")
    with (tmp_path / "run" / "tables" / "sessions.csv").open(encoding="utf-8") as file:
        assert [(row["vehicle"], row["driver"]) for row in csv.DictReader(file)] == [("3", "driver-3-cafe0001")]


def test_ignored_keys_are_named_and_those_that_change_the_question_are_a_warning(tmp_path: Path) -> None:
    report = _report(MadeRun(mode="remote", begin_more={"ignored": ["time.start", "virtual.fsync_ms"]}), tmp_path)
    assert report.run.ignored == ["time.start", "virtual.fsync_ms"]
    assert [(note.key, note.is_warning) for note in report.notes if "no effect in a remote run" in note.text] == [
        ("virtual.fsync_ms", True),
        ("time.start", False),
    ]
