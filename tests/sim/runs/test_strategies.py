"""The concurrency strategies in virtual time: three keep all promises, and the audit detects that ``none`` does not."""

from pathlib import Path

import pytest

from sim.audit import AuditResult, Verdict, audit
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario

pytestmark = pytest.mark.slow

SCENARIO = Path("scenarios/strategies.yaml").absolute()
SHORT = ["time.duration_s=300", "time.drain_s=900", "fleet.vehicles=6"]
BROKEN = ["random_faults.crash.per_hour=60", "virtual.crash_at_commit_share=0.01", "virtual.repeat_share=0.2"]


def play(folder: Path, strategy: str, *changes: str) -> AuditResult:
    loaded = load_scenario(SCENARIO, [*SHORT, f"network.strategy={strategy}", *changes])
    VirtualRun(loaded, RunFolder(folder), "test", lambda _: None).play()
    return audit(folder)


@pytest.mark.parametrize("strategy", ["mailbox", "row_lock", "optimistic"])
def test_strategies_with_concurrency_control_keep_every_promise(tmp_path: Path, strategy: str) -> None:
    """Also with crashes, torn writes and repeated requests."""
    found = play(tmp_path / "run", strategy, *BROKEN)
    assert found.verdict is Verdict.PASS, found.to_json()


def test_without_concurrency_control_the_audit_finds_double_bookings(tmp_path: Path) -> None:
    """Also across restarts, with double bookings in the database."""
    found = play(tmp_path / "run", "none", *BROKEN)
    assert found.promises["P1"].verdict is Verdict.FAIL
    assert found.promises["P1"].violation_count > 1
