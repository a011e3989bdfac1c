"""Every conclusion of a run, a comparison and a sweep, and every story of ``recarga explain``, agrees with the history.

``CONCLUSION_SEEDS=100:130`` selects the seeds of the nightly tests.
"""

import json
import os
import pkgutil
from collections import Counter
from importlib import import_module
from pathlib import Path

import pytest

import sim
from sim.measure.conclusion import Conclusion
from sim.report.run_files import read_run_files
from sim.report.stories import Narrator, requests_of
from tests.sim.cli.commands import command, recarga
from tests.sim.report.conclusions import run_checks, sample_checks, study_checks
from tests.sim.report.conclusions.drawn import KINDS, drawn_scenario
from tests.sim.report.conclusions.reader import Json, Played
from tests.sim.report.conclusions.story_checks import check_stories

CHECKS_OF_RUNS = {
    "SlowNode": run_checks.slow_nodes,
    "FailingNode": run_checks.failing_nodes,
    "Drivers": run_checks.drivers,
    "Slot": run_checks.shortages,
    "Fault": run_checks.faults,
    "Challenge": run_checks.untested_promises,
    "LimitVerdict": run_checks.limits,
    "Bystanders": sample_checks.bystanders,
    "NeverDecided": sample_checks.never_decided,
}
CHECKS_OF_STUDIES = {"Change": study_checks.comparison, "CellRow": study_checks.sweep}
NIGHTLY_SEEDS = range(*map(int, os.environ.get("CONCLUSION_SEEDS", f"100:{100 + len(KINDS)}").split(":")))


def seeds(*of_ci: int) -> list[object]:
    nightly = (pytest.param(seed, marks=pytest.mark.nightly) for seed in NIGHTLY_SEEDS)
    return [*(pytest.param(seed, marks=pytest.mark.slow) for seed in of_ci), *nightly]


def written(scenario: Json, folder: Path) -> Path:
    path = folder.with_suffix(".json")
    path.write_text(json.dumps(scenario))
    return path


def play(scenario: Json, folder: Path) -> Played:
    said = recarga("run", written(scenario, folder), "--out", folder)
    assert (folder / "report.html").exists(), said.err
    return Played(folder, said.out)


def check_run(run: Played) -> Counter[str]:
    """Check a run's conclusions and stories, and return how many of each kind the run had."""
    found = Counter({kind: check(run) for kind, check in CHECKS_OF_RUNS.items()})
    files = read_run_files(run.folder)
    narrator = Narrator(files, requests_of(files))
    found += check_stories(run, lambda wanted_id: narrator.stories(wanted_id).diagrams)
    # The command reads only a part of the history, and must tell the same story.
    refused = [attempt for attempt in run.load if attempt.done.get("status") == 409]
    request_id = (refused or run.load)[-1].id
    assert narrator.stories(request_id).diagrams[0].summary in recarga("explain", run.folder, request_id).out
    print(dict(found))
    return found


def compared(before: Played, after: Played, load_s: float) -> None:
    *changes, _ = recarga("compare", before.folder, after.folder, "--json").events
    study_checks.comparison(changes, *(study_checks.figures_of(run, load_s) for run in (before, after)))


@pytest.mark.slow
def test_every_kind_of_conclusion_has_a_check() -> None:
    root = Path(sim.__file__).parent
    for module in pkgutil.walk_packages([str(root)], "sim."):
        path = root.parent / f"{module.name.replace('.', '/')}.py"
        if not module.ispkg and "(Conclusion)" in path.read_text():
            import_module(module.name)
    assert {kind.__name__ for kind in Conclusion.__subclasses__()} == {*CHECKS_OF_RUNS, *CHECKS_OF_STUDIES}


@pytest.mark.parametrize("seed", seeds(1, 12))
def test_a_runs_conclusions_and_stories_agree_with_its_history(seed: int, tmp_path: Path) -> None:
    found = check_run(play(drawn_scenario(seed), tmp_path / "run"))
    assert found["Fault"]
    assert found["Challenge"]


@pytest.mark.parametrize("seed", seeds(1))
def test_the_scarcest_period_of_a_longer_run_agrees_with_its_history(seed: int, tmp_path: Path) -> None:
    """A shortage is named only if the load has several periods of five minutes."""
    scenario = drawn_scenario(seed)
    scenario["time"]["duration_s"] = 900
    scenario["network"]["points_per_node"] = 1
    scenario["fleet"]["rate_per_s"] = 0.05
    for visitors in scenario["fleet"]["classes"]:
        del visitors["battery"]
    scenario["fleet"]["meter_every_s"] = 300
    assert run_checks.shortages(play(scenario, tmp_path / "run"))


@pytest.mark.parametrize("seed", seeds(12))
def test_the_conclusions_of_a_sweep_and_a_comparison_agree_with_the_histories(seed: int, tmp_path: Path) -> None:
    scenario = drawn_scenario(seed) | {"slo": ["p95 < 200ms"]}
    fewest = scenario["network"]["nodes"]
    load_s = scenario["time"]["duration_s"]
    options = (
        "--set",
        f"network.nodes={fewest},{fewest + 1}",
        "--replications",
        "2",
        "--warm-up",
        "none",
        "--workers",
        "1",
    )
    said = recarga("sweep", written(scenario, tmp_path / "sweep"), *options, "--out", tmp_path / "sweep")
    assert (tmp_path / "sweep" / "sweep.json").exists(), said.err
    runs = {}
    for cell in json.loads((tmp_path / "sweep" / "sweep.json").read_text())["cells"]:
        nodes = cell["settings"]["network.nodes"]
        setting = scenario | {"network": scenario["network"] | {"nodes": nodes}}
        runs[nodes] = [
            play(setting | {"seed": run["seed"]}, tmp_path / f"{nodes}-{run['seed']}") for run in cell["runs"]
        ]
    study_checks.sweep(tmp_path / "sweep", said.out, runs, load_s)
    compared(runs[fewest][0], runs[fewest + 1][0], load_s)


@pytest.mark.nightly
@pytest.mark.system
def test_the_conclusions_of_a_real_run_agree_with_its_history(tmp_path: Path) -> None:
    scenario = drawn_scenario(NIGHTLY_SEEDS[0], is_local=True)
    with command(tmp_path, "run", written(scenario, tmp_path / "real"), "--mode", "local", "--out", "real") as running:
        real = Played(tmp_path / "real", running.end().out)
    check_run(real)
    compared(play(scenario, tmp_path / "virtual"), real, scenario["time"]["duration_s"])
