"""``recarga.run`` and ``recarga.open`` as scripts and notebooks use them."""

import gc
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import recarga

pytestmark = pytest.mark.slow

SATURDAY = {
    "name": "saturday",
    "time": {"duration_s": 3600},
    "network": {"nodes": 1, "points_per_node": 4},
    "fleet": {"vehicles": 30},
}


@pytest.fixture(scope="module")
def run() -> recarga.Run:
    return recarga.run(SATURDAY, mode="model", seed=7)


def test_the_summary_agrees_with_the_tables(run: recarga.Run) -> None:
    served = run.vehicles[run.vehicles["outcome"] == "served"]
    assert run.summary["vehicles"] == len(run.vehicles) == 30
    assert run.summary["served"] == len(served)
    assert run.summary["waiting_mean_s"] == pytest.approx(served["waited_s"].clip(lower=0).mean())
    assert run.summary["energy_wh"] == run.sessions["energy_wh"].sum() == run.points["energy_wh"].sum()
    assert run.summary["revenue_minor"] == {"BRL": run.sessions["cost_minor"].sum()}
    assert run.summary["points"] == len(run.points) == 4


def test_seed_and_settings_decide_about_a_run(run: recarga.Run) -> None:
    again = recarga.run(SATURDAY, mode="model", seed=7)
    changed = recarga.run(SATURDAY, mode="model", seed=7, set={"network.points_per_node": 8})
    assert again.vehicles.equals(run.vehicles)
    assert len(changed.points) == 8


async def test_nodes_run_where_an_event_loop_is_running() -> None:
    """A notebook has one."""
    run = recarga.run(SATURDAY)
    assert run.verdict == "PASS"
    assert set(run.promises["verdict"]) == {"PASS", "not tested", "NO DATA"}
    assert run.requests["latency_ms"].max() > 0


def test_the_temporary_folder_lives_as_long_as_something_in_it_is_used() -> None:
    page = recarga.run(SATURDAY, mode="model").report()
    gc.collect()
    assert "saturday" in page.read_text()
    path = Path(page)
    del page
    gc.collect()
    assert not path.parent.exists()


def test_a_run_in_a_folder_can_be_opened_again(run: recarga.Run, tmp_path: Path) -> None:
    kept = run.save(tmp_path / "kept")
    opened = recarga.open(tmp_path / "kept")
    assert opened.summary == kept.summary == run.summary
    assert opened.vehicles.equals(run.vehicles)
    with pytest.raises(FileExistsError, match="already contains a run"):
        recarga.run(SATURDAY, out=tmp_path / "kept")


def test_a_run_of_an_earlier_version_gets_the_new_tables(run: recarga.Run, tmp_path: Path) -> None:
    run.save(tmp_path / "old")
    for path in (tmp_path / "old" / "tables").glob("vehicles.*"):
        path.unlink()
    assert recarga.open(tmp_path / "old").vehicles.equals(run.vehicles)


def test_the_report_is_shown_in_a_frame_of_its_own(run: recarga.Run) -> None:
    """Its styles and scripts must not reach the notebook."""
    html = run.report()._repr_html_()
    assert html.startswith("<iframe srcdoc=")
    assert html.endswith("></iframe>")
    assert "<style" not in html


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"scenario": {**SATURDAY, "flet": {}}}, r"^flet: unknown key 'flet'; did you mean 'fleet'\?$"),
        ({"scenario": "nowhere.yaml"}, "nowhere.yaml"),
        ({"scenario": SATURDAY, "set": {"fleet.vehicles": -1}}, r"^fleet.vehicles: expected at least 0, found -1$"),
        ({"scenario": SATURDAY, "set": {"fleet": object()}}, "a scenario cannot hold this: object"),
        ({"scenario": SATURDAY, "mode": "local"}, "mode: expected virtual or model, found 'local'"),
    ],
)
def test_bad_input_is_an_exception_with_its_place(arguments: dict[str, object], message: str) -> None:
    with pytest.raises(recarga.ScenarioError, match=message):
        recarga.run(**arguments)


def test_other_errors_say_what_is_there(run: recarga.Run, tmp_path: Path) -> None:
    with pytest.raises(recarga.Error, match=r"has no table 'vehicle'; there are .*vehicles"):
        run.table("vehicle")
    with pytest.raises(recarga.Error, match="expected a run folder"):
        recarga.open(tmp_path)


def test_probable_mistakes_are_warnings() -> None:
    with pytest.warns(UserWarning, match="have no effect: faults") as warned:
        recarga.run({**SATURDAY, "faults": [{"at_s": 1, "kind": "broker_crash"}]}, mode="model")
    assert warned[0].filename == __file__


def test_runs_in_several_threads_take_turns() -> None:
    with ThreadPoolExecutor(2) as pool:
        runs = list(pool.map(lambda seed: recarga.run(SATURDAY, seed=seed), (1, 2)))
    assert [run.verdict for run in runs] == ["PASS", "PASS"]
    time.sleep(0)


@pytest.mark.parametrize("name", recarga.__all__)
def test_everything_is_described_with_an_example(name: str) -> None:
    found = getattr(recarga, name)
    members = (
        [each for key, each in vars(found).items() if not key.startswith("_")]
        if name in ("Run", "Sweep", "Comparison")
        else []
    )
    described = [each for each in members if callable(each) or hasattr(each, "__get__")] or [found]
    assert [each for each in described if "::\n\n" not in (each.__doc__ or "")] == []


def test_importing_the_package_imports_nothing_large() -> None:
    program = (
        "import sys, recarga; print(*{'sim', 'pydantic', 'pandas', 'polars', 'pyarrow', 'rich'} & set(sys.modules))"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == ""
    assert {"run", "open", "scenario"} <= set(dir(recarga))
