"""All four kinds of own code import the modules beside them, in every process that runs the code."""

import importlib
import json
import sys

import pytest

import recarga as api
from nodes.sites.own_schedulers import load_scheduler
from sim.fleet.fleet import Fleet
from sim.scenario.load import load_scenario
from sim.worlds.containers.project_files import ProjectPlan, write_project
from tests.sim.cli.commands import command, recarga

pytestmark = pytest.mark.slow

CODE = """
arrived = []

async def strategy(attempt):
    import habits
    while not await attempt.commit(await attempt.read(), if_unchanged=habits.IS_CAREFUL):
        pass

def driver(car):
    import habits
    arrived.append(car.env.now)
    yield car.wait(next(habits.pauses_s))
    reservation = yield car.reserve(car.rng.choice(car.points), in_s=60, for_s=300)
    if reservation.ok:
        yield car.charge(reservation, wh=100)

def check(run):
    import habits
    yield from habits.VIOLATIONS

def scheduler(situation):
    import habits
    return habits.fair(situation)
"""
HABITS = """
from nodes.sites.schedulers import fair
IS_CAREFUL = True
VIOLATIONS = []
pauses_s = iter([1, 2, 3])  # enough for one run only
"""
SCENARIO = {
    "name": "mine",
    "time": {"duration_s": 60, "drain_s": 600},
    "network": {"nodes": 1, "points_per_node": 6, "power": {"limit_w": 90_000, "scheduler": "own.py:scheduler"}},
    "fleet": {"vehicles": 3, "classes": [{"behaviour": "own.py:driver"}]},
    "checks": ["own.py:check"],
    "generator": {"late_ms_p99_max": 60_000},
}
STRATEGY = ("--set", "network.strategy=own.py:strategy")


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "own.py").write_text(CODE)
    (tmp_path / "habits.py").write_text(HABITS)
    (tmp_path / "mine.yaml").write_text(json.dumps(SCENARIO))


@pytest.fixture
def own(tmp_path, monkeypatch):
    """The user's module, imported as by a notebook."""
    monkeypatch.syspath_prepend(tmp_path)
    yield importlib.import_module("own")
    del sys.modules["own"]
    sys.modules.pop("habits", None)


def assert_replays_without_originals(folder, run):
    (folder / "own.py").unlink()
    (folder / "habits.py").unlink()
    said = recarga("replay", str(run))
    assert said.code == 0, said.out + said.err


@pytest.mark.system
def test_a_run_with_a_control_replays_without_the_originals(tmp_path):
    said = recarga("run", "mine.yaml", *STRATEGY, "--control", "--out", "run")
    assert said.code == 0, said.out + said.err
    assert_replays_without_originals(tmp_path, "run")


@pytest.mark.system
@pytest.mark.long
def test_an_explorations_failure_replays_without_the_originals(tmp_path):
    (tmp_path / "habits.py").write_text(HABITS + "VIOLATIONS = ['always']\npauses_s = iter(range(10_000))")
    said = recarga("explore", "mine.yaml", "--seeds", "1..1", "--workers", "1", "--out", "found")
    assert said.code == 99, said.out + said.err
    assert_replays_without_originals(tmp_path, next(tmp_path.glob("found/**/history.jsonl")).parent)


@pytest.mark.system
@pytest.mark.long
def test_workers_and_node_processes_import_siblings(tmp_path):
    with command(tmp_path, "run", "mine.yaml", "--mode", "local", "--workers", "2", "--out", "run") as running:
        said = running.end()
    assert said.code == 0, said.out + said.err


@pytest.mark.system
def test_a_given_function_keeps_its_module_and_a_named_one_does_not(tmp_path, own):
    api.run("mine.yaml", set={"fleet.classes.0.behaviour": own.driver}, out="run", progress=False)
    assert len(own.arrived) == 3
    api.run("mine.yaml", progress=False)
    assert len(own.arrived) == 3
    assert_replays_without_originals(tmp_path, "run")


@pytest.mark.system
def test_the_runs_of_a_sweep_share_no_sibling(own):
    given = {"fleet.classes.0.behaviour": own.driver}
    sweep = api.sweep("mine.yaml", given, replications=3, workers=1, mode="model", progress=False)
    assert sweep.verdict == "PASS"


def test_a_compose_project_has_a_schedulers_siblings(tmp_path):
    (tmp_path / "own.py").write_text("from habits import fair as scheduler")
    scenario = load_scenario(tmp_path / "mine.yaml").scenario
    project = tmp_path / "project"
    write_project(Fleet(scenario, runs_code=False).city, scenario.network, ProjectPlan("test", [8001], 9001), project)
    (tmp_path / "habits.py").unlink()
    (copy,) = project.rglob("own.py")
    assert f"=/{copy.relative_to(project)}:scheduler" in (project / "compose.yaml").read_text()
    assert copy.parent.stat().st_mode & 0o777 == 0o755
    assert load_scheduler(f"{copy}:scheduler") is load_scheduler("fair")
