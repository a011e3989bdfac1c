"""The figures that a behaviour records: in limits, reports, sweeps and comparisons, and the mistakes of such calls."""

import json
from pathlib import Path

import pytest

import recarga as api
from sim.measure.own_figures import statistic
from sim.scenario.limits.parser import parse_limit
from tests.sim.cli.commands import command, recarga
from tests.sim.report.conclusions.reader import page_text

RECORDING = """car.record("tries", 2.5)
    yield car.wait(10)
    car.record("tries", -1)
    car.record("visits")
    yield car.reserve(car.rng.choice(car.points), in_s=60, for_s=300)"""


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def write(steps: str, *limits: str) -> None:
    Path("mine.py").write_text(f"def mine(car):\n    {steps}\n    yield car.wait(1)\n")
    scenario = {
        "name": "mine",
        "time": {"duration_s": 60, "drain_s": 60, "scale": 60},
        "network": {"nodes": 1, "points_per_node": 12},
        "fleet": {"vehicles": 4, "classes": [{"behaviour": "mine.py:mine"}]},
        "generator": {"late_ms_p99_max": 60_000},
        "slo": limits,
    }
    Path("mine.yaml").write_text(json.dumps(scenario))


def results() -> list[tuple[str, float | None]]:
    limits = json.loads(Path("run/report.json").read_text())["slo"]
    return [(limit["verdict"] if limit["tested"] else "not tested", limit["figure"]) for limit in limits]


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["virtual", "model"])
def test_limits_judge_own_figures_and_the_page_charts_them(mode: str) -> None:
    write(
        RECORDING, "mean(own.tries) > 0.5", "sum(own.visits) < 4", "count(own.trys) == 0", "max(own.tries) < 9 from 1h"
    )
    said = recarga("run", "mine.yaml", "--mode", mode, "--out", "run")
    assert results() == [("PASS", 0.75), ("FAIL", 4), ("not tested", None), ("NO DATA", None)]
    assert "no behaviour recorded own.trys; did you mean 'tries'?" in said.out
    recarga("report", "run", "--charts")
    assert [path.stem[3:] for path in sorted(Path("run/charts").glob("*own*"))] == ["own-tries", "own-visits"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("limit", "mode", "verdict"),
    [
        ("count(own.trys) == 0", "virtual", "INVALID"),
        ("p95(own.unheard_of) < 3", "model", "INVALID"),
        ("sum(own.unheard_of) > 3", "model", "INVALID"),
        ("sum(own.vistis) < 10", "model", "INVALID"),
        ("sum(own.tries_lost) < 10", "model", "PASS"),
        ({"limit": "p95(own.trys) < 3", "strict": False}, "model", "PASS"),
    ],
)
def test_a_run_passes_without_a_figure_only_if_the_figure_may_be_an_idle_counter(limit, mode, verdict) -> None:
    write(RECORDING, limit)
    said = recarga("run", "mine.yaml", "--mode", mode, "--out", "run")
    assert results() == [("not tested", None)]
    assert json.loads(Path("run/report.json").read_text())["verdict"] == verdict
    assert (said.code == 0) == (verdict == "PASS")


@pytest.mark.system
def test_the_values_of_all_workers_count(tmp_path: Path) -> None:
    write(RECORDING, "count(own.tries) == 8")
    with command(tmp_path, "run", "mine.yaml", "--mode", "local", "--workers", "2", "--out", "run") as running:
        running.end()
    assert results() == [("PASS", 8)]


@pytest.mark.slow
def test_sweeps_and_comparisons_show_own_figures_and_a_sweep_warns_of_a_misspelt_name() -> None:
    write(RECORDING, "p95(own.trys) < 3")
    options = "--mode", "model", "--replications", "2", "--workers", "1", "--warm-up", "none"
    said = recarga("sweep", "mine.yaml", "--set", "fleet.vehicles=2,4", *options, "--out", "swept")
    cells = json.loads(Path("swept/sweep.json").read_text())["cells"]
    assert [cell["estimates"]["own.visits.sum"]["value"] for cell in cells] == [2, 4]
    for text in (said.out + said.err, page_text(Path("swept/sweep.html"))):
        assert "sum(own.visits)" in text
        assert "did you mean 'tries'?" in " ".join(text.split())
    before, after = (api.run("mine.yaml", mode="model", set={"fleet.vehicles": n}, progress=False) for n in (2, 4))
    row = api.compare(before, after).figures.set_index("figure").loc["own.visits.sum"]
    assert (row["before"], row["after"]) == (2, 4)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("call", "words"),
    [
        ('car.record("My figure", 1)', "expected a figure's name"),
        ('car.record("a", float("nan"))', "expected a finite number"),
        ('car.record("a", "3")', "expected a finite number"),
        ('for n in range(51): car.record(f"a{n}")', "a50: a run may have 50 own figures"),
    ],
)
def test_a_wrong_call_names_the_users_line(call: str, words: str) -> None:
    write(call)
    with pytest.raises(api.Error, match=rf"{words}.*mine\.py, line 2"):
        api.run("mine.yaml", mode="model", progress=False)


@pytest.mark.parametrize(
    ("limit", "words"),
    [
        ("own.tries < 3", r"such as p95\(own.tries\)"),
        ("p95(own.Tries) < 3", "lower-case"),
        ("p95(class.taxi.own.tries) < 3", "has no tag"),
        ("sum(latency_ms) < 3", "expected mean, min, max"),
    ],
)
def test_a_wrong_limit_says_what_to_write(limit: str, words: str) -> None:
    with pytest.raises(ValueError, match=words):
        parse_limit(limit)


def test_the_end_of_a_name_gives_its_unit() -> None:
    assert parse_limit("p95(own.search_s) < 2min") == parse_limit("p95(own.search_s) < 120")
    assert parse_limit("p95(own.tries) < 2min").mismatch


def test_count_is_the_number_of_values_and_exists_without_any() -> None:
    assert (statistic("count", [2.5, 4]), statistic("count", [])) == (2, 0)
