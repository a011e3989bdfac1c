"""What a simulated disk counts as durable, and the records of answers."""

import json

import pytest

from nodes.store.sqlite import file as sqlite_file
from sim.worlds.virtual.disk_contents import syncs_at_commit
from tests.sim.cli.commands import recarga


@pytest.mark.parametrize(
    ("last_setting", "is_durable"),
    [
        ("PRAGMA synchronous = EXTRA", True),
        ("PRAGMA synchronous = NORMAL", False),
        ("pragma synchronous=0", False),
        ("PRAGMA journal_mode = MEMORY", False),
    ],
)
def test_sqlite_says_whether_its_settings_sync(last_setting, is_durable):
    assert syncs_at_commit((*sqlite_file.DURABLE, last_setting)) == is_durable


@pytest.mark.slow
@pytest.mark.parametrize("is_lazy", [False, True])
def test_early_answers_fail_a_run_without_any_crash(tmp_path, monkeypatch, is_lazy):
    if is_lazy:
        monkeypatch.setattr(sqlite_file, "DURABLE", (*sqlite_file.DURABLE, "PRAGMA synchronous = OFF"))
    short = ("--set", "faults=[]", "--set", "time.duration_s=2m", "--set", "fleet.vehicles=4")
    recarga("run", "contention", *short, "--out", str(tmp_path / "run"))
    promise = json.loads((tmp_path / "run/report.json").read_text())["promises"]["P2"]
    assert promise["challenge"]["count"] > 0
    assert {violation["check"] for violation in promise["violations"]} == ({"not-on-disk"} if is_lazy else set())
