"""CPU time and memory per vehicle, by number of vehicles. Neither should grow with the total."""

import json
import subprocess
import sys

from bench.interleave import Ratio, ratio
from bench.laboratory.virtual_process import Figures
from bench.result import Options, Result, Row

_EVERY_S = 30
"""Seconds between arrivals. So about 15 vehicles are present at a time, whatever their total number."""
_NOTE = "'MB of the run' excludes imported modules, and includes SQLite's page cache of each node (16 MB)"
_WALK_IN: dict[str, object] = {"walk_up_share": 1, "stay_s": {"uniform": [300, 600]}}
_BOOKS: dict[str, object] = {"lead_s": {"uniform": [0, 3600]}, "stay_s": {"uniform": [300, 600]}, "trip_share": 0.1}
_RUNS = {
    "walk-ins, with nodes": ("full", _WALK_IN),
    "walk-ins, without nodes": ("model", _WALK_IN),
    "reservations and trips, without nodes": ("model", _BOOKS),
}
"""World and vehicle class of each run."""
_REFERENCES = 2
"""Runs of the smallest size before and after each other size."""


def scenario(vehicles: int, kind: dict[str, object] = _WALK_IN) -> dict[str, object]:
    """Return a scenario with that many vehicles: two nodes of ten points, and drivers who plug in for some minutes.

    A vehicle sends three requests (search, plug in, unplug), and 2,880 arrive per day, so that a million vehicles take
    almost a simulated year, and an hour to run. The nodes' limits (cached responses, retention of keys) are so low that
    a thousand vehicles reach them: any growth beyond that is due to the number of vehicles.
    """
    return {
        "name": "scale",
        "time": {"start": "2026-01-01T00:00:00Z", "duration_s": vehicles * _EVERY_S},
        "network": {"nodes": 2, "points_per_node": 10, "area": {"radius_m": 1_200}},
        "fleet": {"vehicles": vehicles, "meter_every_s": 3_600, "classes": [kind]},
        "virtual": {"view_reads_per_hour": 1, "limits": {"answers_recent": 500, "answer_retention_s": 3_600}},
    }


def run(options: Options) -> Result:
    """Run every size with and without nodes, and the smallest before and after each, so that changes in the machine's
    speed affect both.
    """
    rows = []
    ratios = []
    smallest, *others = sorted(options.sizes)
    for name, (world, _) in _RUNS.items():
        if options.without_nodes and world == "full":
            continue
        before = [_play(name, smallest) for _ in range(_REFERENCES)]
        rows.append(_row(name, before[-1]))
        for size in others:
            figures = _play(name, size)
            after = [_play(name, smallest) for _ in range(_REFERENCES)]
            rows.append(_row(name, figures))
            ratios += _growth(name, figures, [*before, *after])
            before = after
    return Result("Number of vehicles", rows, ratios, [_NOTE])


def _growth(world: str, figures: Figures, references: list[Figures]) -> list[Ratio]:
    name = f"{world}: {figures['vehicles']:,} vehicles / {references[0]['vehicles']:,} vehicles"
    costs = [each["cpu_s"] / each["vehicles"] for each in references]
    mine = [figures["cpu_s"] / figures["vehicles"]] * len(costs)
    peaks = [each["peak_mb"] for each in references]
    return [
        ratio(f"{name}: CPU per vehicle (aim at most 1.3)", mine, costs),
        ratio(f"{name}: peak memory", [figures["peak_mb"]] * len(peaks), peaks),
    ]


def _row(world: str, figures: Figures) -> Row:
    parts = figures["parts"]
    return {
        "run": world,
        "vehicles": figures["vehicles"],
        "CPU s": round(figures["cpu_s"], 1),
        "vehicles / CPU s": round(figures["vehicles"] / figures["cpu_s"]),
        "virtual time / CPU time": round(figures["virtual_s"] / figures["cpu_s"]),
        "requests": figures["outcomes"]["requests"],
        "peak MB": round(figures["peak_mb"]),
        "MB of the run": round(figures["peak_mb"] - parts[0]["memory_mb"]),
        "last / first tenth, CPU per vehicle": round(_cost(parts[-2:]) / _cost(parts[:2]), 2),
    }


def _cost(parts: list[Figures]) -> float:
    first, last = parts
    cost_s: float = (last["cpu_s"] - first["cpu_s"]) / (last["departed"] - first["departed"])
    return cost_s


def _play(name: str, vehicles: int) -> Figures:
    """Run that many vehicles in a process of its own, which reports its progress on standard error."""
    print(f"{vehicles:,} vehicles", file=sys.stderr, flush=True)
    world, kind = _RUNS[name]
    argv = [sys.executable, "-m", "bench.laboratory.virtual_process", world, json.dumps(scenario(vehicles, kind))]
    figures: Figures = json.loads(subprocess.run(argv, check=True, stdout=subprocess.PIPE).stdout)
    print(json.dumps(_row(name, figures)), file=sys.stderr, flush=True)
    return figures
