"""The workers of released versions read tasks from stdin and write results to stdout, as JSON."""

import subprocess
import sys

import orjson
import pytest

from sim.experiments.replication import Task as Replication
from sim.explore.task import Task
from tests.sim.explore.scenarios import TINY


@pytest.mark.long
@pytest.mark.parametrize(
    ("module", "lines"),
    [
        ("sim.explore.worker", b'{"planted": null}\n' + Task(5, TINY, swarm=False).to_line()),
        ("sim.experiments.worker", Replication("key", 0, 5, TINY, "none", "").to_line()),
    ],
    ids=["exploration", "sweep"],
)
def test_a_worker_runs_as_a_program(module: str, lines: bytes) -> None:
    done = subprocess.run([sys.executable, "-m", module], input=lines, capture_output=True, check=True)
    result = orjson.loads(done.stdout)
    assert (result["seed"], result["verdict"]) == (5, "PASS")
