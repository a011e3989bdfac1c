"""Speed of virtual time, with and without nodes."""

import json
import subprocess
import sys
from collections.abc import Callable
from itertools import count
from statistics import median

from bench.interleave import interleave, ratio
from bench.laboratory.virtual_process import Figures
from bench.result import Options, Result, Row

DAY = {
    "name": "day",
    "time": {"duration_s": 86_400, "drain_s": 3_600},
    "network": {"nodes": 4, "points_per_node": 15},
    "fleet": {"vehicles": 2_000},
    "virtual": {"view_reads_per_hour": 0},
}
"""A day with 2,000 vehicles on 4 nodes with 60 points. All requests are from vehicles; the rest is as by default."""
_NAMES = {
    "full": "a day of 2,000 vehicles, with nodes",
    "model": "a day of 2,000 vehicles, without nodes",
    "explore": "exploration with all faults, audit included",
}
_SEEDS_AT_ONCE = 4
_COMPARED = ("requests", "reserve ok", "reserve fail", "start ok", "stop ok", "cancel ok", "fate served")


def run(options: Options) -> Result:
    """Run a day with nodes, without, and some seeds with faults, in turns; each in a process of its own."""
    first = count(1, _SEEDS_AT_ONCE)
    measures: dict[str, Callable[[], Figures]] = {
        "full": lambda: play("full", json.dumps(DAY)),
        "model": lambda: play("model", json.dumps(DAY)),
        "explore": lambda: play("explore", f"{(seed := next(first))}..{seed + _SEEDS_AT_ONCE - 1}"),
    }
    turns = interleave(measures, options.rounds)
    cpu_s = {name: [turn["cpu_s"] for turn in rounds] for name, rounds in turns.items()}
    virtual_s = {name: [turn["virtual_s"] for turn in rounds] for name, rounds in turns.items()}
    ratios = [
        ratio(f"virtual time / CPU time: {_NAMES['full']} (aim 5,000)", virtual_s["full"], cpu_s["full"]),
        ratio(f"virtual time / CPU time: {_NAMES['explore']} (aim 1,500)", virtual_s["explore"], cpu_s["explore"]),
        ratio("vehicles per CPU second: without nodes / with nodes (aim 10)", cpu_s["full"], cpu_s["model"]),
    ]
    return Result("Virtual time", [_row(name, rounds) for name, rounds in turns.items()], ratios, _notes(turns))


def play(model: str, what: str) -> Figures:
    """Run ``bench.laboratory.virtual_process`` with these arguments and return its figures."""
    argv = [sys.executable, "-m", "bench.laboratory.virtual_process", model, what]
    printed = subprocess.run(argv, check=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout
    figures: Figures = json.loads(printed)
    return figures


def _row(name: str, rounds: list[Figures]) -> Row:
    return {
        "run": _NAMES[name],
        "vehicles": rounds[0]["vehicles"],
        "CPU s": round(median(turn["cpu_s"] for turn in rounds), 2),
        "vehicles / CPU s": round(median(turn["vehicles"] / turn["cpu_s"] for turn in rounds)),
        "virtual time / CPU time": round(median(turn["virtual_s"] / turn["cpu_s"] for turn in rounds)),
        "peak MB": round(max(turn["peak_mb"] for turn in rounds)),
    }


def _notes(turns: dict[str, list[Figures]]) -> list[str]:
    """Compare the requests of both models: the same vehicles should have sent about the same ones."""
    full = turns["full"][0]["outcomes"]
    model = turns["model"][0]["outcomes"]
    alike = ", ".join(f"{name} {full.get(name, 0):,} ({model.get(name, 0):,})" for name in _COMPARED)
    verdicts = sorted({verdict for turn in turns["explore"] for verdict in turn["outcomes"]})
    return [f"the day with nodes, and in brackets without: {alike}", f"explored seeds: {', '.join(verdicts)}"]
