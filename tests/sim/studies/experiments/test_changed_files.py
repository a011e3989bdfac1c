"""A change to any file that a run opens, as Python's audit hook sees it, gives the run another key in a sweep's cache."""

import sys
from pathlib import Path
from random import Random

import orjson
import pytest

from sim.studies.experiments.grid import cells_of
from sim.studies.experiments.one_replication import play
from sim.studies.experiments.replication import task_of


def series(column):
    return f"time,{column}\n" + "".join(f"2026-03-02T{hour:02}:00Z,1\n" for hour in range(24))


FILES = {
    "points.yaml": "{file: list.csv, tariffs: {usual: tariff.yaml}, defaults: {tariff: usual, currency: EUR}}",
    "list.csv": "id,lat,lon,power_kw,connector\nquay,38.7,-9.1,11,Type 2\n",
    "tariff.yaml": "{currency: EUR, energy: 0.30}",
    "sessions.csv": "start time,end time,energy_kwh\n" + "2026-03-02T00:10Z,2026-03-02T00:40Z,3\n" * 2,
    "load.csv": series("power_kw"),
    "solar.csv": series("power_kw"),
    "prices.csv": series("price (EUR/kWh)"),
}


@pytest.fixture(scope="module")
def opened():
    records = [set()]
    # A hook can't be removed, so it does nothing once the list is empty.
    sys.addaudithook(lambda event, arguments: records and event == "open" and records[0].add(str(arguments[0])))
    yield records[0]
    records.clear()


@pytest.mark.parametrize("seed", range(5))
def test_every_opened_file_is_in_the_key(tmp_path, opened, seed):
    rng = Random(seed)
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    power = {"limit_w": 50_000} | {key: f"{key}.csv" for key in rng.sample(["load", "solar", "prices"], 2)}
    site = {"name": "Garage", "chargers": {"count": 2, "max_power_w": 11_000}, "power": power}
    scenario = {
        "name": "day",
        "time": {"start": "2026-03-02T00:00:00Z", "duration_s": 3_600, "drain_s": 3_600},
        "network": {"nodes": 1, "currency": "EUR", "sites": [site], "points_files": {"server1": "points.yaml"}},
        "fleet": {"replay": {"path": "sessions.csv", "site": "Garage"}} if seed % 2 else {"vehicles": 2},
    }
    (tmp_path / "day.json").write_bytes(orjson.dumps(scenario))
    (cell,) = cells_of(tmp_path / "day.json", [])

    def task():
        return task_of(cell, 1, "none", "", with_report=False, has_nodes=False)

    first = task()
    opened.clear()
    play(first)
    files = [path for path in map(Path, set(opened)) if path.parent == tmp_path]
    assert (len(files), task().key) == (5 + seed % 2, first.key)
    keys = {first.key}
    for file in files:
        file.write_text(file.read_text() + "\n")
        keys.add(task().key)
    assert len(keys) == len(files) + 1
