"""The demands and the files of their sessions: a car park with short stays, and a commuters' garage under a limit."""

import csv
from dataclasses import replace
from datetime import datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any

from bench.simulators.adapter import Task
from sim.fleet.fleet import Fleet
from sim.scenario.load import scenario_from_data

START = "2026-05-04T00:00:00+00:00"
VEHICLES = 3_000
POINTS = 20
STATIONS = 40
"""Points of the recorded sessions: so many that each vehicle finds a free one at once."""
POWER_W = 7_000
_STAY_S = (1_800.0, 9_000.0)
_LOAD = 0.9
"""Mean share of the points that is in use."""
DURATION_S = VEHICLES * sum(_STAY_S) / 2 / POINTS / _LOAD
GARAGE_DAYS = 20
GARAGE_POINTS = 30
GARAGE_LIMIT_KW = 25
_GARAGE_CASES = (
    ("earliest_deadline", 5),
    ("earliest_deadline", 15),
    ("first_come", 15),
    ("least_laxity", 15),
)
"""Scheduler, and step in minutes."""


def scenario(task: Task) -> dict[str, Any]:
    """Return Recarga's scenario for a task."""
    queue = {
        "walk_up_share": 1,
        "queue_share": 1,
        "stay_s": {"uniform": _STAY_S},
        "patience_s": 864_000,
        "attempts_max": 1_000,
        "overstay_share": 0,
        "battery": {"capacity_wh": 100_000, "soc_at_arrival": 0, "max_power_w": POWER_W},
    }
    time = {"start": task.start, "duration_s": task.duration_s, "drain_s": 86_400}
    replay = {"format": "acn", "path": task.sessions}
    if task.is_site:
        chargers = {"count": task.points, "max_power_w": POWER_W}
        site = {"name": "Car park", "chargers": chargers, "vehicles_per_h": VEHICLES / DURATION_S * 3_600}
        return {
            "name": "site",
            "time": time,
            "network": {"sites": [site]},
            "fleet": {"meter_every_s": 900, "classes": [queue]},
        }
    power = {"scheduler": task.scheduler, "period_s": task.step_min * 60, "min_power_w": 0, "knows_departures": True}
    limit = {} if task.limit_kw is None else {"power": power | {"limit_w": round(task.limit_kw * 1_000)}}
    return {
        "name": "car_park",
        "time": time,
        "network": {
            "nodes": 1,
            "points_per_node": task.points,
            "kinds": [{"max_power_w": POWER_W}],
            "area": {"radius_m": 100},
            **limit,
        },
        "fleet": {
            "meter_every_s": 900,
            **({"vehicles": VEHICLES, "classes": [queue]} if task.queues else {"replay": replay}),
        },
        "virtual": {"view_reads_per_hour": 0},
    }


def write_sessions(path: Path) -> dict[str, Task]:
    """Write the car park's sessions there, and those of the site next to it. Return the tasks by name."""
    queue = Task(str(path), START, DURATION_S, POINTS, POWER_W / 1_000, queues=True)
    site = replace(queue, sessions=str(path.with_stem(f"{path.stem}-site")), is_site=True)
    _write_plans(queue)
    _write_plans(site)
    return {"queue": queue, "site": site, "recorded": replace(queue, points=STATIONS, queues=False)}


def _write_plans(task: Task) -> None:
    """Write the sessions of the scenario's vehicles, as if none had to wait, in ACN-Data's format."""
    fleet = Fleet(scenario_from_data(scenario(task), "car park").scenario)
    start = datetime.fromisoformat(START)
    free_s = dict.fromkeys((f"P-{number:02}" for number in range(1, STATIONS + 1)), 0.0)
    with Path(task.sessions).open("w", encoding="utf-8", newline="") as file:
        writer = csv.writer(file)
        writer.writerow(["arrival", "departure", "delivered_energy", "station_id"])
        for plan in fleet._plans():  # noqa: SLF001 - what a run would draw
            arrival_s = plan.arrival_s
            stay_s = plan.stay_s
            station = min(free_s, key=free_s.__getitem__)
            assert free_s[station] <= arrival_s, "too few stations"
            free_s[station] = arrival_s + stay_s
            times = [(start + timedelta(seconds=each)).isoformat() for each in (arrival_s, arrival_s + stay_s)]
            writer.writerow([*times, round(stay_s * POWER_W / 3_600_000, 3), station])


def write_garage(path: Path) -> dict[str, Task]:
    """Write one session for each point and day, at whole quarters of an hour. Return the tasks by name."""
    rng = Random(1)
    start = datetime.fromisoformat(START)
    quarter = timedelta(minutes=15)
    rows = []
    for day in range(GARAGE_DAYS):
        for number in range(1, GARAGE_POINTS + 1):
            arrival = start + timedelta(days=day) + quarter * round(rng.triangular(24, 56, 32))
            departure = arrival + quarter * rng.randint(12, 38)
            rows.append([arrival.isoformat(), departure.isoformat(), round(rng.uniform(3, 17), 3), f"P-{number:02}"])
    with path.open("w", encoding="utf-8", newline="") as file:
        csv.writer(file).writerows([["arrival", "departure", "delivered_energy", "station_id"], *sorted(rows)])
    garage = Task(str(path), START, GARAGE_DAYS * 86_400, GARAGE_POINTS, POWER_W / 1_000, queues=False)
    return {
        f"{scheduler}, {step_min} min": replace(
            garage, limit_kw=GARAGE_LIMIT_KW, scheduler=scheduler, step_min=step_min
        )
        for scheduler, step_min in _GARAGE_CASES
    }
