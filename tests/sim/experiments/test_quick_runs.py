"""A replication without files has the result of one with history, databases, audit and report."""

from datetime import datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any

import pytest

from sim.experiments.one_replication import _played, play
from sim.experiments.quick_run import play_quickly
from sim.experiments.replication import Result, Task
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario, scenario_from_data

pytestmark = pytest.mark.slow

SCENARIOS = Path(__file__).parents[3] / "scenarios"
START = "2026-05-04T00:00:00+00:00"
LIMITS = [
    "served_share >= 90 %",
    "satisfied_share >= 50 %",
    "p90(waited_s) <= 600",
    "utilisation <= 80 %",
    "idle_share + charging_share >= 30 %",
    "attempts_per_intent + jain_fairness <= 2",
    "gini <= 0.5",
    "p99(latency_ms) <= 100",
]
SITE_LIMITS = ["site.a.peak_15min_w <= 20000", "site.a.satisfied_share >= 90 %", "longest_queue <= 3"]
Data = dict[str, Any]


def some(rng: Random, **options: list[Any]) -> Data:
    """Return about half of the keys, each with one of its values."""
    return {key: rng.choice(values) for key, values in options.items() if rng.random() < 0.5}


def random_class(rng: Random, name: str) -> Data:
    battery = some(rng, capacity_wh=[20_000], max_power_w=[11_000], max_ac_power_w=[7_400], taper_from=[0.5, 1])
    kind = {"name": name, "walk_up_share": 1, "overstay_share": 0, "battery": battery}
    return kind | some(
        rng,
        stay_s=[1_800, {"uniform": [600, 20_000]}],
        patience_s=[0, 1_800, 40_000, {"exponential": 900}],
        queue_share=[0, 0.5, 1],
        priority=[1, 2],
        connectors=[["Type 2"], ["Type 2", "CCS2"]],
        leaves_when_full=[True, False],
        wanted_wh=[5_500, {"uniform": [2_000, 30_000]}],
        ready_by=["06:00"],
    )


def random_power(rng: Random) -> Data:
    limit = rng.choice([{"limit_w": 12_000}, {"limit_w": 25_000, "schedule": {"17:00-20:00": 6_000}}, {"limit_a": 20}])
    schedulers = ["first_come", "earliest_deadline", "least_laxity", "equal_share", "fair"]
    power = limit | {"scheduler": rng.choice(schedulers), "period_s": rng.choice([300, 900])}
    return power | some(rng, min_power_w=[0], knows_departures=[True], demand_charge_per_kw=[10])


def random_site(rng: Random, name: str) -> Data:
    kinds = [{"count": rng.randint(1, 4), "max_power_w": 11_000}]
    kinds += rng.choice(
        [[], [], [{"count": 2, "max_power_w": 50_000, "connector": "CCS2"}], [{"price_per_kwh_minor": 5}]]
    )
    circuits = [[{"name": "row", "limit_w": 9_000, "chargers": [1]}]]
    return {"name": name, "chargers": kinds} | some(rng, power=[random_power(rng) | some(rng, circuits=circuits)])


def write_sessions(rng: Random, path: Path) -> None:
    """Write sessions on a coarse grid of times, so that many begin when others end."""
    step_s = rng.choice([900, 900, 600.123])
    rows = ["arrival,departure,station_id,energy_kwh"]
    for station in range(5):
        at = 0
        for _ in range(6):
            begin = at + rng.randint(step_s != 900, 2)
            at = begin + rng.randint(1, 8)
            times = [
                (datetime.fromisoformat(START) + timedelta(seconds=step_s * each)).isoformat() for each in (begin, at)
            ]
            rows.append(f"{times[0]},{times[1]},S{station},{rng.choice([0, 1, 2.75, 5.5])}")
    path.write_text("\n".join(rows))


def random_scenario(rng: Random, folder: Path) -> Data:
    network: Data = {}
    fleet: Data = {"classes": [random_class(rng, name) for name in ("car", "van")[: rng.randint(1, 2)]]}
    demand = rng.choice(["visitors", "visitors", "own", "scattered", "replay", "replay at a site"])
    if demand == "visitors":
        network["sites"] = [random_site(rng, name) | {"vehicles_per_day": 30} for name in "AB"[: rng.randint(1, 2)]]
        fleet |= some(rng, vehicles=[10])
    elif demand == "own":
        own = {"count": rng.randint(2, 12), "returns": rng.choice(["16:00-19:00", "01:00-01:05"])}
        network["sites"] = [random_site(rng, "A") | {"own_vehicles": own}]
    elif demand == "scattered":
        area = {"radius_m": rng.choice([100, 4_000])}
        network |= {"nodes": rng.randint(1, 2), "points_per_node": 3, "area": area} | some(rng, kinds=[[{}]])
        network |= some(rng, power=[random_power(rng) | {"per_node": True}])
        fleet["vehicles"] = 50
    else:
        write_sessions(rng, folder / "sessions.csv")
        fleet = {"replay": {"path": str(folder / "sessions.csv")}}
        if demand == "replay at a site":
            network["sites"] = [random_site(rng, "A")]
            fleet["replay"] |= {"site": "A"} | some(rng, patience_s=[0, 900, 1_800], leaves_when_full=[True])
        else:
            network |= {"nodes": 1} | some(rng, power=[random_power(rng)])
    time = {"start": START, "duration_s": rng.choice([1, 2]) * 86_400} | some(rng, drain_s=[0, 3_600])
    limits = LIMITS + (SITE_LIMITS if "sites" in network else [])
    slo = [{"limit": limit, "strict": rng.random() < 0.7} for limit in rng.sample(limits, 3)]
    return {"name": "any", "seed": rng.randrange(1_000), "time": time, "network": network, "fleet": fleet, "slo": slo}


def task_of(data: Data, warm_up: float | str = "none") -> Task:
    resolved = dict(scenario_from_data(data, "test").resolved)
    return Task("key", 0, resolved.get("seed", 1), resolved, warm_up, "command", has_nodes=False)


def is_quick(task: Task) -> bool:
    return play_quickly(scenario_from_data(task.data, "test"), task.command) is not None


def assert_same_as_with_files(task: Task, folder: Path) -> Result:
    quick = play(task)
    full = _played(task, scenario_from_data(task.data, "test"), RunFolder(folder), 0.0)
    assert quick.figures == pytest.approx(full.figures, abs=1e-6)
    assert quick.margins == pytest.approx(full.margins, abs=1e-6)
    assert quick.later_energy_share == pytest.approx(full.later_energy_share, abs=1e-9)
    for name, histogram in full.histograms.items():
        assert (quick.histograms[name].zeros, quick.histograms[name].buckets) == (histogram.zeros, histogram.buckets)
    for name in ("verdict", "explanation", "notes", "from_s", "settled", "currency", "scenario_hash"):
        assert getattr(quick, name) == getattr(full, name)
    return quick


@pytest.mark.parametrize(
    "seed", [*range(8), *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(8, 100)), 302]
)
def test_random_scenarios_have_the_same_result_without_files(seed: int, tmp_path: Path) -> None:
    """With seed 302 a driver's patience ends in the instant in which a vehicle becomes full."""
    rng = Random(seed)
    task = task_of(random_scenario(rng, tmp_path), rng.choice(["none", "mser5", 7_200.0]))
    assert is_quick(task)
    (tmp_path / "run").mkdir()
    assert_same_as_with_files(task, tmp_path / "run")


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(1, 24))])
def test_random_scenarios_with_tariffs_have_the_same_result_without_files(seed: int, tmp_path: Path) -> None:
    rng = Random(seed)
    data = random_scenario(rng, tmp_path)
    data["time"]["time_zone"] = "Europe/Lisbon"
    data["network"]["tariff"] = {"energy": 0.289, "idle": {"after_min": 10, "per_min": 0.01}} | some(
        rng, per_min=[0.01], times=[[{"from": "18:00", "until": "02:00", "energy": 0.5}]], reservation=[{"fee": 1}]
    )
    data["fleet"]["meter_every_s"] = 1_800
    for kind in data["fleet"].get("classes", ()):
        kind.update(some(rng, avoids_idle_fee_share=[0.7], accepted_price_per_kwh=[{"uniform": [0.3, 0.8]}]))
    task = task_of(data)
    assert is_quick(task)
    (tmp_path / "run").mkdir()
    assert_same_as_with_files(task, tmp_path / "run")


@pytest.mark.parametrize("name", ["supermarket", "depot", pytest.param("schedulers", marks=pytest.mark.long)])
def test_the_sweeps_that_come_with_the_package_are_quick(name: str, tmp_path: Path) -> None:
    task = task_of(load_scenario(SCENARIOS / f"{name}.yaml").resolved)
    assert is_quick(task)
    assert assert_same_as_with_files(task, tmp_path).figures["served_per_h"]


@pytest.mark.parametrize(
    ("kind", "chargers", "more"),
    [
        pytest.param({"walk_up_share": 0.5}, {}, {}, id="reservations"),
        pytest.param({"open_ended_share": 0.5}, {}, {}, id="no end named"),
        pytest.param({"stay_s": 100}, {}, {}, id="refused by the terms"),
        pytest.param({}, {"mtbf_h": 2}, {}, id="chargers fail"),
        pytest.param({}, {}, {"slo": ["offered >= 10"]}, id="a limit counts requests"),
    ],
)
def test_other_scenarios_are_played_with_files(kind: Data, chargers: Data, more: Data, tmp_path: Path) -> None:
    site = {"name": "A", "chargers": {"count": 2} | chargers, "vehicles_per_day": 20}
    data = {"name": "other", "time": {"duration_s": 86_400}, "network": {"sites": [site]}, "fleet": {"classes": [kind]}}
    task = task_of(data | more)
    assert not is_quick(task)
    assert assert_same_as_with_files(task, tmp_path).figures["offered_per_h"]


def test_a_file_of_sessions_that_changes_is_read_again(tmp_path: Path) -> None:
    path = tmp_path / "sessions.csv"
    delivered = []
    data = {"name": "replay", "time": {"start": START, "duration_s": 36_000}, "fleet": {"replay": {"path": str(path)}}}
    for energy_kwh in (5, 5, 7):
        path.write_text(f"arrival,departure,station_id,energy_kwh\n2026-05-04T01:00Z,2026-05-04T03:00Z,S,{energy_kwh}")
        delivered.append(play(task_of(data)).figures["energy_kwh_per_h"])
    assert delivered == pytest.approx([0.5, 0.5, 0.7])
