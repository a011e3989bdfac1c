"""The order of planned faults on real processes."""

import json
from pathlib import Path

import pytest

from tests.sim.cli.commands import QUICK, command

pytestmark = [pytest.mark.system, pytest.mark.long]


def test_a_planned_fault_waits_for_the_restart_after_an_earlier_crash(tmp_path: Path) -> None:
    faults = "[{kind: crash, node: server1, at_s: 10, for_s: 10}, {kind: crash, node: server1, at_s: 21, for_s: 10}]"
    (tmp_path / "quick.yaml").write_text(f"{QUICK}faults: {faults}\n")
    with command(tmp_path, "run", "quick.yaml", "--mode", "local", "--out", "run") as running:
        said = running.end()
    assert said.code in (0, 3), said.out + said.err
    report = json.loads((tmp_path / "run/report.json").read_bytes())
    first, second = report["faults"]
    assert first["mended"]["at_s"] <= second["broken"]["at_s"]
    assert report["run"]["command"] == "recarga run quick.yaml --mode local"
