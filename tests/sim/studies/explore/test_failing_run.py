"""A planted bug is found, its run saved, shrunk and explained, with real worker processes."""

from pathlib import Path

import pytest

from sim.studies.explore.failing_run import keep_run, shrink
from sim.studies.explore.simplify import faults_of, vehicles_of
from sim.studies.explore.task import Task
from sim.studies.explore.workers import Interpreter, Workers
from tests.sim.studies.explore.scenarios import FAULTS, TINY

pytestmark = [pytest.mark.system, pytest.mark.long]


def test_a_wrong_bill_is_shrunk_to_one_vehicle_and_no_fault(tmp_path: Path) -> None:
    """The timeline shows this vehicle's requests and what is on disk."""
    data = TINY | {"faults": FAULTS}
    with Workers(2, Interpreter(planted="cost-off-by-one")) as workers:
        run = keep_run(workers, 1, data, tmp_path / "run", "the command")
        assert run.outcome.signatures[0] == ("P9", "cost")
        small = shrink(workers, run, ("P9", "cost"), "the command", 120)
        ((_, outcome),) = workers.play([Task(1, small.run.data, swarm=False)])
    assert outcome.same_as(small.run.outcome)
    assert len(vehicles_of(small.run.data)) == 1
    assert faults_of(small.run.data) == []
    assert small.run.sizes()["requests"] < run.sizes()["requests"]
    vehicle = vehicles_of(small.run.data)[0]
    assert small.story[0].startswith("P9 cost: session ")
    assert any(f"vehicle {vehicle} sends" in line for line in small.story)
    assert "what the disk holds:" in small.story
    for folder in (tmp_path / "run", tmp_path / "run" / "shrunk"):
        for name in ("scenario.yaml", "history.jsonl", "report.html", "report.json", "outcome.json"):
            assert (folder / name).is_file(), name
    assert (small.run.folder / "story.txt").read_text().splitlines() == small.story
