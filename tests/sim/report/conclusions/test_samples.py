"""The bystanders, the requests that were never decided and the own figures agree with the raw samples."""

import csv
import json
from pathlib import Path
from random import Random

import pytest

from tests.sim.cli.commands import recarga
from tests.sim.report.conclusions import sample_checks
from tests.sim.report.conclusions.drawn import KINDS, drawn_scenario
from tests.sim.report.conclusions.reader import Json, Played, page_text, rank
from tests.sim.report.conclusions.sample_checks import report_of

CODE = """
import asyncio


def measuring(car):
    began_s = car.env.now
    reply = yield car.reserve(car.rng.choice(car.points), in_s=86_400 + car.rng.uniform(0, 9_000), for_s=300)
    car.record("took_ms", 1000 * (car.env.now - began_s))
    car.record("drawn", car.rng.gauss(0, 5))
    car.record("visits")
    if reply.ok:
        yield car.cancel(reply)


async def one_lock(attempt):
    async with attempt.shared.setdefault("all points", asyncio.Lock()):
        await attempt.commit(await attempt.read())
"""
LIMITS = [
    "p90(bystanders.latency_ms) < 50",
    "bystanders.reserve.offered >= 0 from 5s",
    "p95(own.took_ms) < 1s",
    "sum(own.drawn) < 1000 from 3s until 9s",
    "rate(own.visits) > 0.1/s",
    "count(own.drawn) > 1",
]


def play(scenario: Json, folder: Path) -> Played:
    (folder.parent / "mine.py").write_text(CODE)
    folder.with_suffix(".json").write_text(json.dumps(scenario))
    said = recarga("run", folder.with_suffix(".json"), "--out", folder)
    assert (folder / "report.html").exists(), said.err
    return Played(folder, said.out)


def busy_scenario(seed: int) -> Json:
    """Return a drawn load test with a behaviour, trips, requests for any point, and crowds of several sizes."""
    rng = Random(seed)
    scenario = drawn_scenario(seed)
    fleet = scenario["fleet"]
    fleet["rate_per_s"] *= 2
    fleet["crowds"].append({"drivers": rng.randint(50, 120), "at_s": rng.randint(2, 9), "every_s": rng.choice([5, 60])})
    canceller = fleet["classes"][-1]
    asks_for = "point" if "companies" in scenario["network"] else "site"  # partners' drivers must name their point
    fleet["classes"] += [
        {"name": "measuring", "behaviour": "mine.py:measuring"},
        canceller | {"name": "traveller", "share": 0.3, "trip_share": 1},
        canceller | {"name": "easy", "share": 0.3, "asks_for": asks_for},
    ]
    scenario["network"]["sites"] = [
        {"name": "Yard", "chargers": {"count": 4}, "vehicles_per_h": 3_600, "classes": ["easy"]}
    ]
    scenario["time"]["drain_s"] = rng.choice([1, 5])
    return scenario | {"slo": LIMITS}


@pytest.mark.parametrize(
    "seed",
    [
        *(pytest.param(seed, marks=pytest.mark.slow) for seed in (0, 6)),
        *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(200, 200 + len(KINDS))),
    ],
)
def test_the_figures_and_limits_of_a_drawn_run_agree_with_its_samples(seed: int, tmp_path: Path) -> None:
    scenario = busy_scenario(seed)
    run = play(scenario, tmp_path / "run")
    print(sample_checks.bystanders(run), sample_checks.never_decided(run))
    assert sample_checks.own_figures(run) == 3
    beside = sample_checks.all_bystanders(run)
    values = sample_checks.own_values(run)
    drawn = values.query("name == 'drawn'")
    load_s = scenario["time"]["duration_s"]
    expected = [
        rank(beside["latency_ms"].dropna(), 0.9) if len(beside) else None,
        len(beside.query("kind == 'reserve' and intended_s >= 5")) or None,
        rank(values.query("name == 'took_ms'")["value"], 0.95),
        drawn.query("3 <= at_s < 9")["value"].sum(),
        len(values[(values["name"] == "visits") & (values["at_s"] < load_s)]) / load_s,
        len(drawn),
    ]
    assert [limit["figure"] for limit in report_of(run)["slo"][: len(LIMITS)]] == pytest.approx(expected, abs=0.001)
    if report_of(run)["verdict"] == "PASS":
        assert len(run.said[run.said.index("PASS") :].splitlines()) <= 40


def with_crowd(drivers: int, strategy: str = "mailbox") -> Json:
    return {
        "name": "crowded",
        "extends": "short_visits",
        "time": {"duration_s": 5},
        "network": {"nodes": 2, "points_per_node": 60, "strategy": strategy},
        "fleet": {"rate_per_h": 120_000, "crowds": [{"drivers": drivers, "at_s": 3, "point": "server1.p01"}]},
        "slo": [],
    }


@pytest.mark.slow
def test_a_small_crowd_costs_the_bystanders_nothing_and_one_lock_costs_more_than_mailboxes(tmp_path: Path) -> None:
    scenarios = {"small": with_crowd(50), "mailboxes": with_crowd(200), "lock": with_crowd(200, "mine.py:one_lock")}
    factors = {}
    for name, scenario in scenarios.items():
        run = play(scenario, tmp_path / name)
        assert sample_checks.bystanders(run) == 1
        (found,) = report_of(run)["bystanders"]
        factors[name] = found["during"]["tail_ms"] / found["before"]["tail_ms"]
    print(factors)
    assert factors["small"] < 1.3
    assert factors["lock"] > 2 * factors["mailboxes"]
    assert "No harm was found" not in recarga("compare", tmp_path / "mailboxes", tmp_path / "lock").out


@pytest.mark.slow
def test_a_comparison_shows_the_bystanders_and_each_class_beside_a_new_crowd(tmp_path: Path) -> None:
    crowded = with_crowd(500)
    play(crowded | {"fleet": crowded["fleet"] | {"crowds": []}}, tmp_path / "calm")
    after = play(crowded, tmp_path / "crowded")
    page = tmp_path / "compared.html"
    said = recarga("compare", tmp_path / "calm", after.folder, "--out", page).out
    print(said)
    for text in (" ".join(said.split()), page_text(page)):
        assert f"bystanders: requests \N{EN DASH} {len(sample_checks.all_bystanders(after))} " in text
        assert "class crowd: p99 latency" in text
        assert "class charger: p99 latency" in text
        assert "No harm was found" not in text


@pytest.mark.slow
def test_the_table_of_requests_is_written_on_request_and_its_keys_tell_stories(tmp_path: Path) -> None:
    run = play(with_crowd(5) | {"time": {"duration_s": 3.5}}, tmp_path / "run")
    assert "--requests" in run.page
    assert "requests.csv" in recarga("report", run.folder, "--requests").out
    with (run.folder / "tables" / "requests.csv").open() as file:
        rows = {(row["kind"], row["class"] == "crowd"): row for row in csv.DictReader(file)}
    for row in (rows["read", False], rows["stop", False], rows["cancel", True]):
        assert row["driver"] in recarga("explain", run.folder, row["key"]).out
