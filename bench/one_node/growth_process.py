"""Does one kind of work at one size, in a process of its own, so that its CPU time and memory are that work's.

``python -m bench.one_node.growth_process WORK FOLDER ARGUMENT...`` prints the work's figures as JSON: CPU seconds, the memory that it
added to that of the imported modules, and the amount of work. What ``prepare_…`` leaves in the folder, others read.
"""

import json
import os
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import yaml
from simpy.events import Event
from sqlalchemy import create_engine

from bench.machine import memory_mb, peak_memory_mb
from bench.one_node import compare_size
from nodes.actors.idempotency_cache import IdempotencyCache
from nodes.config import Limits
from nodes.features.points_files import read_points
from nodes.responses.response import CachedResponse, Response
from nodes.store.backup import back_up
from nodes.store.export import ExportedTable, export_lines
from nodes.util.infrequent_gc import infrequent_gc
from sim.audit import audit
from sim.fleet.car import Car
from sim.report.build import build_report
from sim.report.files import write_report
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario, scenario_from_data
from sim.studies.experiments import one_replication
from sim.studies.experiments.replication import Task

_SCENARIO = Path(__file__).parents[2] / "scenarios" / "rush_hour.yaml"
_BOOKS_AHEAD = {"lead_s": {"uniform": [3_600, 500_000]}, "stay_s": 600, "walk_up_share": 0, "insists_share": 1}
_CONNECTOR = "IEC_62196_T2"


def play(folder: Path, world: str, vehicles: str, points_per_node: str) -> int:
    """Run ``rush_hour`` with other numbers, with or without nodes. The work is the number of requests and outcomes."""
    data = load_scenario(_SCENARIO).resolved
    data["fleet"]["vehicles"] = int(vehicles)
    data["network"]["points_per_node"] = int(points_per_node)
    loaded = scenario_from_data(data, "growth")
    run_folder = RunFolder(folder)
    if world == "full":
        VirtualRun(loaded, run_folder, "bench", lambda _: None).play()
    else:
        ModelRun(loaded, run_folder, "bench", lambda _: None).play()
    return _lines(run_folder.history)


def play_site(folder: Path, vehicles_per_day: str, chargers: str) -> int:
    """Run a day of one site without nodes, whose drivers wait up to twelve hours. The work is as in ``play``."""
    site = {"name": "Site", "chargers": int(chargers), "vehicles_per_day": int(vehicles_per_day)}
    data = {
        "name": "site",
        "time": {"duration_s": 86_400, "drain_s": 43_200},
        "network": {"sites": [site]},
        "fleet": {"classes": [{"name": "waits", "stay_s": 2_700, "patience_s": 43_200}]},
    }
    run_folder = RunFolder(folder)
    ModelRun(scenario_from_data(data, "growth"), run_folder, "bench", lambda _: None).play()
    return _lines(run_folder.history)


def replicate_site(folder: Path, chargers: str, scheduler: str) -> int:
    """Play and measure a week of a site as a sweep does; with a scheduler under a limit. The work is the number of vehicles."""
    del folder
    count = int(chargers)
    hours = 7 * 24
    site = {"name": "Site", "chargers": {"count": count, "max_power_w": 11_000}, "vehicles_per_h": count / 5}
    power = {"power": {"limit_w": 3_000 * count, "scheduler": scheduler, "period_s": 300}} if scheduler else {}
    kind = {
        "stay_s": {"uniform": [7_200, 25_200]},
        "wanted_wh": {"uniform": [5_000, 25_000]},
        "leaves_when_full": False,
    }
    data = {
        "name": "site",
        "time": {"duration_s": hours * 3_600},
        "network": {"sites": [site | power]},
        "fleet": {"classes": [kind]},
    }
    result = one_replication.play(Task("growth", 0, 1, data, "none", "bench", has_nodes=False))
    return round((result.figures["offered_per_h"] or 0) * hours)


def play_trips(folder: Path, vehicles: str, points_per_node: str) -> int:
    """Run a day without nodes in which every driver plans a trip. The work is as in ``play``."""
    data = {
        "name": "trips",
        "time": {"duration_s": 86_400, "drain_s": 43_200},
        "network": {"nodes": 3, "points_per_node": int(points_per_node)},
        "fleet": {"vehicles": int(vehicles), "classes": [{"name": "travels", "trip_share": 1, "trip_near_share": 0}]},
    }
    run_folder = RunFolder(folder)
    ModelRun(scenario_from_data(data, "growth"), run_folder, "bench", lambda _: None).play()
    return _lines(run_folder.history)


def waiting(car: Car) -> Iterator[Event]:
    """The behaviour of a vehicle that only waits."""
    for _ in range(3):
        yield car.wait(car.rng.uniform(1, 600))


def play_waiting(folder: Path, vehicles: str, kind: str) -> int:
    """Run vehicles without nodes that come within a minute, and then wait together. The work is as in ``play``."""
    kinds = {"behaviour": {"behaviour": "bench.one_node.growth_process:waiting"}, "booking": _BOOKS_AHEAD}
    data = {
        "name": "waiting",
        "time": {"duration_s": 60},
        "network": {"nodes": 1, "points_per_node": int(vehicles) // 50},
        "fleet": {"vehicles": int(vehicles), "popularity_zipf_s": 0, "classes": [kinds[kind]]},
    }
    run_folder = RunFolder(folder)
    ModelRun(scenario_from_data(data, "growth"), run_folder, "bench", lambda _: None).play()
    return _lines(run_folder.history)


def check(folder: Path) -> int:
    """Audit a run that ``play`` has left."""
    audit(folder)
    return _lines(folder / "history.jsonl")


def report(folder: Path) -> int:
    """Write the report of a run that ``play`` has left."""
    write_report(build_report(folder, {}), folder)
    return _lines(folder / "history.jsonl")


def prepare_points(folder: Path, points: str) -> int:
    """Write the same points in every format."""
    specs = [
        (f"p{number:05d}", f"Praça {number}", -8 + number / 1e5, -34.9 - number / 1e5, f"Rua {number}, Recife")
        for number in range(int(points))
    ]
    rest = {"max_power_w": 22_000, "connector": _CONNECTOR, "price_per_kwh_minor": 189}
    native = {
        "points": [
            {"id": slug, "name": name, "location": {"lat": lat, "lon": lon, "address": address}, **rest}
            for slug, name, lat, lon, address in specs
        ]
    }
    geojson = {
        "type": "FeatureCollection",
        "features": [
            {
                "type": "Feature",
                "geometry": {"type": "Point", "coordinates": [lon, lat]},
                "properties": {"id": slug, "name": name, "address": address, **rest},
            }
            for slug, name, lat, lon, address in specs
        ],
    }
    ocpi = {
        "locations": [
            {
                "id": slug,
                "name": name,
                "address": address,
                "coordinates": {"latitude": f"{lat:.5f}", "longitude": f"{lon:.5f}"},
                "price_per_kwh_minor": 189,
                "evses": [{"uid": slug, "connectors": [{"standard": _CONNECTOR, "max_electric_power": 22_000}]}],
            }
            for slug, name, lat, lon, address in specs
        ]
    }
    for name, content in (("native", native), ("geojson", geojson), ("ocpi", ocpi)):
        (folder / f"{name}.json").write_text(json.dumps(content, ensure_ascii=False))
    with (folder / "native.yaml").open("w") as file:
        yaml.dump(native, file, Dumper=yaml.CSafeDumper, allow_unicode=True, sort_keys=False)
    return len(specs)


def read(folder: Path, file: str) -> int:
    """Read a points file."""
    return len(read_points(folder / file))


def prepare_database(folder: Path, points: str) -> int:
    """Write a node's database."""
    compare_size.fill(folder, int(points))
    return int(points)


def backup(folder: Path) -> int:
    """Back up a database."""
    return back_up(folder / "server1.db", folder / "copy.db")


def export(folder: Path) -> int:
    """Export all tables of a database."""
    with create_engine(f"sqlite:///{folder}/server1.db").connect() as connection:
        return sum(some.count(b"\n") for some in export_lines(connection, ExportedTable.ALL, 0))


def cache(folder: Path, keys: str) -> int:
    """Remember responses, and look up each key as a request does."""
    del folder
    responses = IdempotencyCache(Limits(), lambda _: True)
    for number in range(int(keys)):
        key = f"key-{number}"
        assert responses.find(key, 0) is None
        assert not responses.may_be_stored(key, 0)
        responses.remember(CachedResponse(key, "", Response(201, bytes(350)), 0), number, 0)
    return int(keys)


_WORK: dict[str, Callable[..., int]] = {
    each.__name__: each
    for each in (
        play,
        play_site,
        replicate_site,
        play_trips,
        play_waiting,
        check,
        report,
        prepare_points,
        read,
        prepare_database,
        backup,
        export,
        cache,
    )
}


def _lines(path: Path) -> int:
    with path.open("rb") as file:
        return sum(1 for _ in file)


def main() -> None:
    """Run the command line."""
    name, folder, *arguments = sys.argv[1:]
    imported_mb = memory_mb(os.getpid())
    started_s = time.process_time()
    with infrequent_gc():  # as in the commands
        amount = _WORK[name](Path(folder), *arguments)
    figures: dict[str, Any] = {
        "cpu_s": time.process_time() - started_s,
        "memory_mb": peak_memory_mb(os.getpid()) - imported_mb,
        "amount": amount,
    }
    print(json.dumps(figures))


if __name__ == "__main__":
    main()
