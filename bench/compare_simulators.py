"""The same vehicles in Recarga, in other charging simulators, and in a queueing simulator."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any

from bench.interleave import interleave, ratio
from bench.result import Options, Result, Row
from bench.simulators.adapter import Task
from bench.simulators.car_park import POINTS, STATIONS, VEHICLES, write_sessions

ENVIRONMENTS = Path(__file__).parents[1] / "build" / "simulators"
"""Each simulator has a virtual environment of its own here."""


@dataclass(frozen=True, slots=True)
class Simulator:
    """Another simulator."""

    name: str
    adapter: str
    requirements: tuple[str, ...]
    """Exact versions, of what it imports without naming it as a dependency too."""
    lacks: str
    """What it doesn't model of what Recarga does."""


_ONE_SITE = "reservations, several sites, what drivers do when refused; its time has steps"
_SCIENTIFIC = ("numpy==2.4.6", "pandas==3.1.2", "matplotlib==3.11.2", "scikit-learn==1.9.1")
SIMULATORS = (
    Simulator("ELVIS", "elvis", ("py-elvis==0.2.1", *_SCIENTIFIC, "networkx==3.6.1", "pyyaml==6.0.5"), _ONE_SITE),
    Simulator("ACN-Sim", "acn_sim", ("acnportal==0.3.3", *_SCIENTIFIC), _ONE_SITE),
    Simulator("Ciw", "ciw", ("ciw==3.2.7", "numpy==2.4.6", "networkx==3.6.1"), "energy, prices, reservations"),
)
_DEMANDS = (
    f"queue: drivers without a reservation take any of {POINTS} points, first come, first served",
    f"recorded: the same sessions without waiting, each at its own of {STATIONS} points",
)
_RECARGA = {"model": "Recarga without nodes", "full": "Recarga with nodes"}

Figures = dict[str, Any]


class NotInstalled(Exception):
    """Why a simulator can't be used."""


def run(options: Options) -> Result:
    """Let every simulator play both demands, in turns, each in a process of its own."""
    commands = {
        name: ([sys.executable, "-m", "bench.simulators.play_recarga"], [world]) for world, name in _RECARGA.items()
    }
    notes = []
    for simulator in SIMULATORS:
        try:
            python = environment(simulator, install=options.install)
        except NotInstalled as reason:
            notes.append(f"{simulator.name} is left out: {reason}")
            continue
        commands[simulator.name] = ([str(python), "-m", f"bench.simulators.play_{simulator.adapter}"], [])
        notes.append(f"{simulator.name} ({simulator.requirements[0]}) doesn't model {simulator.lacks}")
    with TemporaryDirectory(prefix="recarga-bench-") as folder:
        tasks = write_sessions(Path(folder) / "sessions.csv")
        measures: dict[str, Callable[[], Figures]] = {
            f"{demand}/{name}": partial(_play, command, task, words)
            for demand, task in tasks.items()
            for name, (command, words) in commands.items()
        }
        turns = interleave(measures, options.rounds)
    ratios = [
        ratio(f"vehicles per CPU second, {demand}: {_RECARGA['model']} / {name}", *_cpu_s(turns, demand, name))
        for demand in tasks
        for name in commands
        if name != _RECARGA["model"]
    ]
    rows = [_row(demand, name, turns[f"{demand}/{name}"]) for demand in tasks for name in commands]
    return Result(f"{VEHICLES:,} vehicles in several simulators", rows, ratios, [*_DEMANDS, *notes])


def environment(simulator: Simulator, *, install: bool) -> Path:
    """Return the Python of a simulator's environment. ``install``: create it if it is missing. Raises ``NotInstalled``."""
    folder, wanted = ENVIRONMENTS / simulator.adapter, "\n".join(simulator.requirements)
    python, installed = folder / "bin" / "python", folder / "installed.txt"
    if installed.exists() and installed.read_text(encoding="utf-8") == wanted:
        return python
    if not install:
        raise NotInstalled("not installed: --install does it")
    print(f"installing {simulator.name}", file=sys.stderr, flush=True)
    pip = [str(python), "-m", "pip", "install", "--quiet", "--disable-pip-version-check", *simulator.requirements]
    for command in ([sys.executable, "-m", "venv", "--clear", str(folder)], pip):
        ended = subprocess.run(command, check=False, capture_output=True, text=True)
        if ended.returncode:
            lines = (ended.stderr or ended.stdout).strip().splitlines()
            raise NotInstalled(next((line for line in reversed(lines) if "ERROR" in line), lines[-1]))
    installed.write_text(wanted, encoding="utf-8")
    return python


def _play(command: Sequence[str], task: Task, words: Sequence[str]) -> Figures:
    argv = [*command, json.dumps(asdict(task)), *words]
    folder = Path(__file__).parents[1]
    printed = subprocess.run(argv, check=True, stdout=subprocess.PIPE, cwd=folder).stdout
    figures: Figures = json.loads(printed)
    return figures


def _cpu_s(turns: dict[str, list[Figures]], demand: str, name: str) -> tuple[list[float], list[float]]:
    """Return the CPU time of a simulator, and of Recarga without nodes."""
    theirs, ours = ([turn["cpu_s"] for turn in turns[f"{demand}/{each}"]] for each in (name, _RECARGA["model"]))
    return theirs, ours


def _row(demand: str, name: str, rounds: list[Figures]) -> Row:
    first = rounds[0]
    energy_kwh = first.get("energy_kwh")
    return {
        "demand": demand,
        "simulator": name,
        "vehicles / CPU s": round(median(VEHICLES / turn["cpu_s"] for turn in rounds)),
        "CPU s in all": round(median(turn["whole_cpu_s"] for turn in rounds), 2),
        "peak MB": round(max(turn["peak_mb"] for turn in rounds)),
        "served": round(first["served"]),
        "mean wait s": round(first["waited_s"], 1),
        "kWh": "" if energy_kwh is None else round(energy_kwh),
        "in use %": round(100 * first["charging_share"], 2),
    }
