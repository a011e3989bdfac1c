"""Replications that share a process."""

from pathlib import Path

import pytest

from sim.scenario.load import scenario_from_data
from sim.studies.experiments.one_replication import play
from sim.studies.experiments.replication import Task


def test_a_file_of_sessions_that_changes_is_read_again(tmp_path: Path) -> None:
    path = tmp_path / "sessions.csv"
    time = {"start": "2026-05-04T00:00:00Z", "duration_s": 36_000}
    data = {"name": "replay", "time": time, "fleet": {"replay": {"path": str(path)}}}
    delivered = []
    for energy_kwh in (5, 5, 7):
        path.write_text(f"arrival,departure,station_id,energy_kwh\n2026-05-04T01:00Z,2026-05-04T03:00Z,S,{energy_kwh}")
        resolved = dict(scenario_from_data(data, "test").resolved)
        result = play(Task("key", 0, 1, resolved, "none", "command", has_nodes=False))
        delivered.append(result.figures["energy_kwh_per_h"])
    assert delivered == pytest.approx([0.5, 0.5, 0.7])
