"""What a run says about chargers that were out of service."""

import json
import sqlite3
from contextlib import closing
from datetime import datetime
from pathlib import Path

import pytest

from sim.fleet.fleet import Fleet
from sim.scenario.load import load_scenario
from tests.sim.cli.commands import recarga
from tests.sim.studies.experiments.made import scenario_file

FAILING = """\
name: failing
time: {start: 2026-06-01T08:00:00+00:00, duration_s: 28800}
network:
  sites:
    - name: A
      chargers: [{count: 2, mtbf_h: 2, repair_h: 0.5}, {out_of_service: {10:00-12:00: 1}}]
      vehicles_per_h: 4
"""


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["model", "virtual"])
def test_outages_are_in_the_terminal_the_page_and_the_json(tmp_path: Path, mode: str) -> None:
    path = scenario_file(tmp_path, FAILING)
    out = tmp_path / "out"
    said = recarga("run", path, "--mode", mode, "--out", out)
    report = json.loads((out / "report.json").read_bytes())
    drawn = Fleet(load_scenario(path).scenario).outages
    start, end = (datetime.fromisoformat(report["run"][name]) for name in ("civil_start", "civil_end"))
    with closing(sqlite3.connect(out / "nodes" / "server1.db")) as database:
        ((unbilled,),) = database.execute("SELECT count(*) FROM session WHERE status = 'INVALID'")
    run_s = (end - start).total_seconds()
    drawn = [each for each in drawn if each.from_s < run_s]  # the run ends when the last vehicle has left
    out_s = sum(min(each.until_s, run_s) - each.from_s for each in drawn)
    assert unbilled > 1
    assert report["outages"] == {
        "count": len(drawn),
        "failures": len(drawn) - 1,
        "time_share": pytest.approx(out_s / (3 * run_s), rel=0.01),
        "sessions_ended": unbilled,
    }
    words = f"in {len(drawn) - 1} failures and 1 planned outage. Failures ended {unbilled} sessions"
    assert words in said.out
    assert words in (out / "report.html").read_text()


def test_a_run_without_outages_does_not_mention_them(tmp_path: Path) -> None:
    said = recarga("run", scenario_file(tmp_path), "--mode", "model", "--out", tmp_path / "out")
    assert "out of service" not in said.out + (tmp_path / "out" / "report.html").read_text()
