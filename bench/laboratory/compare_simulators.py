"""The same vehicles in Recarga, in other charging simulators, and in a queueing simulator."""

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
from bench.simulators.car_park import (
    GARAGE_DAYS,
    GARAGE_LIMIT_KW,
    GARAGE_POINTS,
    POINTS,
    STATIONS,
    VEHICLES,
    write_garage,
    write_sessions,
)

ENVIRONMENTS = Path(__file__).parents[2] / "build" / "simulators"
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
    # acnportal imports pkg_resources, which later releases of setuptools lack.
    Simulator("ACN-Sim", "acn_sim", ("acnportal==0.3.3", *_SCIENTIFIC, "setuptools==80.9.0"), _ONE_SITE),
    Simulator("Ciw", "ciw", ("ciw==3.2.7", "numpy==2.4.6", "networkx==3.6.1"), "energy, prices, reservations"),
)
_DEMANDS = (
    f"queue: {VEHICLES:,} drivers without a reservation take any of {POINTS} points, first come, first served",
    "site: the same with a random number of vehicles at a site, for which Recarga also computes the figures of power",
    f"recorded: the queue's sessions without waiting, each at its own of {STATIONS} points",
    f"a scheduler and a step: {GARAGE_DAYS} days of a garage whose {GARAGE_POINTS} points share {GARAGE_LIMIT_KW} kW",
    "Recarga's times are of a sweep's whole replication, with its figures; the others' are without evaluation",
)
_RECARGA = {
    "model": "Recarga without nodes",
    "full": "Recarga with nodes",
}
_SCHEDULERS = {
    "ELVIS": ("", "earliest_deadline"),
    "Ciw": ("",),
    _RECARGA["full"]: ("",),
}
"""Of those that don't play all demands; the empty name stands for no limit."""

Figures = dict[str, Any]


class NotInstalled(Exception):
    """Why a simulator can't be used."""


def run(options: Options) -> Result:
    """Let every simulator play the demands that it can, in turns, each in a process of its own."""
    commands = {
        name: ([sys.executable, "-m", "bench.simulators.play_recarga"], [world])
        for world, name in _RECARGA.items()
        if world != "full" or not options.without_nodes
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
        tasks = write_sessions(Path(folder) / "sessions.csv") | write_garage(Path(folder) / "garage.csv")
        pairs = [
            (demand, name)
            for demand, task in tasks.items()
            for name in commands
            if name not in _SCHEDULERS or task.scheduler in _SCHEDULERS[name]
        ]
        measures: dict[str, Callable[[], Figures]] = {
            f"{demand}/{name}": partial(_play, commands[name][0], tasks[demand], commands[name][1])
            for demand, name in pairs
        }
        turns = interleave(measures, options.rounds)
        rows = [_row(demand, name, tasks[demand], turns[f"{demand}/{name}"]) for demand, name in pairs]
    ratios = [
        ratio(f"vehicles per CPU second, {demand}: {_RECARGA['model']} / {name}", *_cpu_s(turns, demand, name))
        for demand, name in pairs
        if name != _RECARGA["model"]
    ]
    return Result("The same vehicles in several simulators", rows, ratios, [*_DEMANDS, *notes])


def environment(simulator: Simulator, *, install: bool) -> Path:
    """Return the Python of a simulator's environment. ``install``: create it if it is missing. Raises ``NotInstalled``."""
    folder = ENVIRONMENTS / simulator.adapter
    wanted = "\n".join(simulator.requirements)
    python = folder / "bin" / "python"
    installed = folder / "installed.txt"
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
    folder = Path(__file__).parents[2]
    printed = subprocess.run(argv, check=True, stdout=subprocess.PIPE, cwd=folder).stdout
    figures: Figures = json.loads(printed)
    return figures


def _cpu_s(turns: dict[str, list[Figures]], demand: str, name: str) -> tuple[list[float], list[float]]:
    """Return the CPU time of a simulator, and of Recarga without nodes."""
    theirs, ours = ([turn["cpu_s"] for turn in turns[f"{demand}/{each}"]] for each in (name, _RECARGA["model"]))
    return theirs, ours


def _row(demand: str, name: str, task: Task, rounds: list[Figures]) -> Row:
    first = rounds[0]
    vehicles = len(task.read())
    energy_kwh = first.get("energy_kwh")
    visits: Row = {
        "served": round(first["served"]),
        "mean wait s": round(first["waited_s"], 1),
        "in use %": round(100 * first["charging_share"], 2),
    }
    if task.limit_kw is not None:  # each counts a vehicle that waits for power in another way
        visits = dict.fromkeys(visits, "")
    return {
        "demand": demand,
        "simulator": name,
        "vehicles / CPU s": round(median(vehicles / turn["cpu_s"] for turn in rounds)),
        "CPU s in all": round(median(turn["whole_cpu_s"] for turn in rounds), 2),
        "peak MB": round(max(turn["peak_mb"] for turn in rounds)),
        "kWh": "" if energy_kwh is None else round(energy_kwh),
        **visits,
    }
