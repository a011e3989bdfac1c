"""Runs and explorations with several workers: real processes, and a real Dask cluster on this machine."""

import json
import os
import signal
from pathlib import Path

import pytest

from sim.records.history import Json, read_history
from tests.sim.cli.commands import Command, command, recarga, running, words_of
from tests.sim.runs.split_scenario import SCENARIO
from tests.support.dask_cluster import cluster
from tests.support.waiting import wait_until

LONG = ("--set", "time.duration_s=200", "--set", "fleet.vehicles=20000")
RUN = ("run", "split.yaml", "--mode", "local", "--json", "--out")
EXPLORE = ("explore", "smoke", "--set", "fleet.vehicles=5", "--set", "time.duration_s=60", "--json")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "split.yaml").write_text(SCENARIO)
    return tmp_path


def played(folder: Path, out: str, *options: str) -> list[Json]:
    with command(folder, *RUN, out, *options) as run:
        said = run.end()
    assert said.code == 0, said.err + said.out[-1000:]
    return list(read_history(folder / out / "history.jsonl"))


def wishes(history: list[Json]) -> list[tuple[object, ...]]:
    """Return what the vehicles first asked for, and when they meant to."""
    first = [line for line in history if line["type"] == "invoke" and line["f"] == "reserve"]
    return sorted(
        (line["key"].partition("-")[2], line["value"]["driver_id"], line["point"], line["intended_ns"])
        for line in first
    )


def workers_under_load(run: Command, folder: Path) -> list[int]:
    history = folder / "out" / "history.jsonl"
    wait_until(lambda: history.exists() and history.stat().st_size > 20_000)
    return sorted(pid for pid in run.children() if "sim.runs.fleet_part" in " ".join(words_of(pid)))


@pytest.mark.long
def test_workers_play_the_fleet_of_one_process_into_one_history(folder: Path) -> None:
    alone = played(folder, "alone")
    split = played(folder, "split", "--workers", "2")
    assert wishes(split) == wishes(alone)
    assert len(wishes(split)) == 90
    assert all(line["worker"] == line["vehicle"] % 2 + 1 for line in split if line.get("vehicle", -1) >= 0)
    before, after = (line["value"]["workers"] for line in split if line["f"] == "workers")
    assert [len(each["measured_ns"]) for each in before + after] == [1, 1, 2, 2]
    assert all(abs(each["offset_ns"]) <= each["uncertainty_ns"] for each in after), "one machine has one clock"
    assert split[-1]["value"]["departed"] == 90
    assert split[0]["value"]["command"].endswith("--workers 2")


@pytest.mark.long
def test_a_lost_worker_is_named_and_the_run_is_invalid(folder: Path) -> None:
    with command(folder, *RUN, "out", "--workers", "2", *LONG) as run:
        workers = workers_under_load(run, folder)
        os.kill(workers[1], signal.SIGKILL)
        said = run.end()
    report = json.loads((folder / "out" / "report.json").read_bytes())
    assert (said.code, report["verdict"]) == (3, "INVALID"), report["explanation"]
    assert f"(process {workers[1]}): it was killed by signal 9" in report["explanation"]
    assert not running(workers)


@pytest.mark.long
def test_ctrl_c_ends_the_workers_and_keeps_their_history(folder: Path) -> None:
    with command(folder, *RUN, "out", "--workers", "2", *LONG) as run:
        workers = workers_under_load(run, folder)
        run.process.send_signal(signal.SIGINT)
        said = run.end()
    assert "interrupted" in said.out + said.err
    assert len(workers) == 2 and not running(workers)
    assert json.loads((folder / "out" / "report.json").read_bytes())["verdict"] == "INVALID"


@pytest.mark.long
@pytest.mark.timeout(900)
def test_a_cluster_plays_a_run_and_explores_like_this_machine(folder: Path) -> None:
    with cluster(folder) as address:
        history = played(folder, "out", "--engine", f"dask://{address}")
        far = recarga(*EXPLORE, "--seeds", "1..2", "--engine", f"dask://{address}")
    assert {line.get("worker") for line in history} == {None, 1, 2}
    assert len(wishes(history)) == 90
    near = recarga(*EXPLORE, "--seeds", "1..2", "--workers", "1")
    hashes = [
        {each["seed"]: each["trace_hash"] for each in said.events if "trace_hash" in each} for said in (far, near)
    ]
    assert (far.code, len(hashes[0])) == (0, 2), far.err
    assert hashes[0] == hashes[1]


@pytest.mark.nightly
@pytest.mark.timeout(900)
def test_a_cluster_plays_a_seed_twice(folder: Path) -> None:
    with cluster(folder) as address:
        twice = recarga(*EXPLORE, "--seeds", "1", "--twice", "--engine", f"dask://{address}")
    assert (twice.code, twice.events[-1]["differing"]) == (0, []), twice.err


@pytest.mark.long
def test_an_exploration_ends_when_the_cluster_is_gone(folder: Path) -> None:
    from sim.engine.processes.cluster_pool import cluster_pools
    from sim.errors import ExploreError
    from sim.scenario.load import load_scenario
    from sim.studies.explore.exploration import Plan, explore_seeds
    from sim.studies.explore.workers import Interpreter, Workers

    plan = Plan(load_scenario(Path("smoke")).resolved, range(1, 2))
    with cluster(folder) as address, cluster_pools(f"dask://{address}") as (new_pool, _):
        pass  # Dask closes its client in the same way when it can't reconnect
    with Workers(1, Interpreter(), new_pool) as workers, pytest.raises(ExploreError, match="scheduler was lost"):
        list(explore_seeds(plan, workers))


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (("run", "smoke", "--workers", "2"), "--workers and --engine are for local and remote runs"),
        (("run", "smoke", "--mode", "local", "--engine", "ray://x"), "expected local, or dask://host:port"),
        (("explore", "--engine", "dask://nowhere"), "expected local, or dask://host:port"),
    ],
)
def test_options_that_cannot_work_are_refused(words: tuple[str, ...], message: str) -> None:
    said = recarga(*words)
    assert (said.code, message in said.err) == (2, True), said.err
