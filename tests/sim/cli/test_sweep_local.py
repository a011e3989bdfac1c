"""``recarga sweep --mode local``."""

import json
from pathlib import Path

import pytest

from tests.sim.cli.commands import recarga


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ("virtual.fsync_ms=1,2", "virtual.fsync_ms: has no effect in local runs"),
        ("network.strategy=mailbox,none", "none happens in virtual runs only"),
    ],
)
def test_what_real_processes_cannot_play_is_refused(tmp_path: Path, change: str, words: str) -> None:
    said = recarga("sweep", "short_visits", "--mode", "local", "--set", change, "--out", tmp_path / "out")
    assert said.code == 2
    assert words in said.err
    assert not (tmp_path / "out").exists()


@pytest.mark.long
@pytest.mark.system
def test_a_local_sweep_runs_real_nodes_and_keeps_its_folder_from_a_virtual_one(tmp_path: Path) -> None:
    changes = ["time.duration_s=2", "network.points_per_node=5", "slo=[]", "generator.late_ms_p99_max=60000"]
    words = ["sweep", "short_visits", "--replications", "1", "--warm-up", "none", "--out", str(tmp_path / "out")]
    words += [word for change in changes for word in ("--set", change)]
    said = recarga(*words, "--mode", "local")
    assert said.code == 0, said.out + said.err
    report = json.loads((tmp_path / "out" / "sweep.json").read_text())
    (run,) = report["cells"][0]["runs"]
    assert (report["mode"], run["trace_hash"]) == ("local", None)
    assert run["figures"]["reserve_p99_ms"] > 0
    assert "another scenario or mode" in recarga(*words).err
