"""Virtual runs with all kinds of faults pass their audit, and a seed repeats them exactly."""

import os
import subprocess
import sys
from pathlib import Path

import orjson
import pytest

from sim.audit import Verdict, audit
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.scenario.schedules.swarm import swarm

pytestmark = pytest.mark.slow

EXPLORATION = Path("scenarios/exploration.yaml").absolute()
_PLAY = """
import sys, orjson
from pathlib import Path
from sim.runs.run_folder import RunFolder, write_yaml
from sim.scenario.load import load_scenario
from sim.runs.virtual_run import VirtualRun
loaded = load_scenario(Path(sys.argv[1]))
print(VirtualRun(loaded, RunFolder(Path(sys.argv[2])), "test", lambda _: None).play().trace_hash)
"""


def scenario_of(seed: int, folder: Path) -> Path:
    """Write what ``recarga explore`` plays for that seed, with fewer vehicles."""
    data = swarm(dict(load_scenario(EXPLORATION, ["fleet.vehicles=30", "time.duration_s=1200"]).resolved), seed)
    path = folder / f"seed{seed}.yaml"
    path.write_bytes(orjson.dumps(data))  # JSON is YAML
    return path


@pytest.mark.long
@pytest.mark.nightly_except("1")
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_seeds_with_faults_pass_and_repeat_in_another_process(seed: int, tmp_path: Path) -> None:
    """The same seed gives the same hash, whatever PYTHONHASHSEED is; and no promise is broken."""
    path = scenario_of(seed, tmp_path)
    folder = RunFolder(tmp_path / f"run{seed}")
    result = VirtualRun(load_scenario(path), folder, "test", lambda _: None).play()
    found = audit(folder.path)
    assert found.verdict is Verdict.PASS, found.to_json()
    assert result.figures["vehicles"] == 30
    again = subprocess.run(
        [sys.executable, "-c", _PLAY, str(path), str(tmp_path / f"again{seed}")],
        env={**os.environ, "PYTHONHASHSEED": str(seed)},
        capture_output=True,
        text=True,
        check=True,
    )
    assert again.stdout.strip() == result.trace_hash


def test_a_run_through_the_http_api_passes(tmp_path: Path) -> None:
    """With validation, headers and problem details."""
    changes = ["virtual.through_api=true", "fleet.vehicles=25"]
    folder = RunFolder(tmp_path / "run")
    VirtualRun(load_scenario(Path("scenarios/smoke.yaml"), changes), folder, "test", lambda _: None).play()
    assert audit(folder.path).verdict is Verdict.PASS
