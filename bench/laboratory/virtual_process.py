"""Runs a scenario in virtual time in a process of its own, so that the process's CPU time and memory are those of the run.

``python -m bench.laboratory.virtual_process full|model SCENARIO`` runs a scenario (JSON) with or without nodes; ``… explore A..B`` runs and
audits these seeds of ``scenarios/exploration.yaml``. It prints its figures as JSON. Memory includes imported modules; CPU time
doesn't include importing them.
"""

import json
import os
import sys
import time
from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from bench.machine import memory_mb, peak_memory_mb
from sim.records.history import read_history
from sim.runs.model_run import ModelRun
from sim.runs.progress import Progress
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import LoadedScenario, load_scenario, scenario_from_data
from sim.studies.explore import one_seed
from sim.studies.explore.task import Task

EXPLORATION = Path(__file__).parents[2] / "scenarios" / "exploration.yaml"
_PARTS = 10

Figures = dict[str, Any]


def measure(model: str, loaded: LoadedScenario) -> Figures:
    """Run a scenario; return CPU seconds, virtual seconds, memory, and the outcomes of vehicles and requests."""
    with TemporaryDirectory(prefix="recarga-bench-") as path:
        folder = RunFolder(Path(path))
        checkpoints = _Checkpoints()
        started_s = time.process_time()
        if model == "full":
            virtual_s = VirtualRun(loaded, folder, "bench", checkpoints.take).play().virtual_s
        else:
            virtual_s = ModelRun(loaded, folder, "bench", checkpoints.take).play()
        cpu_s = time.process_time() - started_s
        peak_mb = peak_memory_mb(os.getpid())
        outcomes = outcomes_in(folder.history)
    return {
        "vehicles": loaded.scenario.fleet.vehicles,
        "virtual_s": virtual_s,
        "cpu_s": cpu_s,
        "peak_mb": peak_mb,
        "parts": checkpoints.parts,
        "outcomes": outcomes,
    }


def outcomes_in(history: Path) -> dict[str, int]:
    """Count the requests of vehicles by outcome, and the vehicles by outcome."""
    counts: Counter[str] = Counter()
    for line in read_history(history):
        if line["f"] == "fate":
            counts[f"fate {line['value']['fate']}"] += 1
        elif line.get("vehicle", -1) >= 0:
            counts[f"{line['f']} {line['type']}"] += 1
            counts["requests"] += line["type"] == "invoke"
    return dict(sorted(counts.items()))


def explore(seeds: range) -> Figures:
    """Run and audit seeds with their random faults."""
    data = load_scenario(EXPLORATION).resolved
    outcomes = [one_seed.play(Task(seed, data)) for seed in seeds]
    return {
        "vehicles": sum(outcome.figures["vehicles"] for outcome in outcomes),
        "virtual_s": sum(outcome.virtual_s for outcome in outcomes),
        "cpu_s": sum(outcome.cpu_s for outcome in outcomes),
        "peak_mb": peak_memory_mb(os.getpid()),
        "outcomes": dict(Counter(f"verdict {outcome.verdict}" for outcome in outcomes)),
    }


class _Checkpoints:
    """Records CPU time and memory after every tenth of the vehicles, and prints them on standard error."""

    def __init__(self) -> None:
        self.parts: list[Figures] = []

    def take(self, progress: Progress) -> None:
        if progress.phase != "driving" or progress.departed < progress.vehicles * len(self.parts) / _PARTS:
            return
        part = {"departed": progress.departed, "cpu_s": time.process_time(), "memory_mb": memory_mb(os.getpid())}
        self.parts.append(part)
        print(json.dumps(part), file=sys.stderr, flush=True)


def main() -> None:
    """Run the command line."""
    model, what = sys.argv[1:]
    if model == "explore":
        first, _, last = what.partition("..")
        figures = explore(range(int(first), int(last) + 1))
    else:
        figures = measure(model, scenario_from_data(json.loads(what), "bench"))
    print(json.dumps(figures))


if __name__ == "__main__":
    main()
