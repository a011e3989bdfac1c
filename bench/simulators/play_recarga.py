"""The demand in Recarga, as one replication of a sweep: from the scenario's data to its figures and verdict.

``model``: without nodes. ``report``: the same with history, audit and report, as the first of each setting. ``full``: with nodes.
"""

from __future__ import annotations

import gc
import sys
from collections.abc import Callable
from functools import partial

import sim.runs.virtual_run  # noqa: F401 - a worker imports it once for all its replications
from bench.simulators.adapter import Outcome, Task, run
from bench.simulators.car_park import scenario
from sim.experiments import replication, worker


def play(world: str, task: Task) -> Callable[[], Outcome]:
    """Play the task."""
    kind = {"has_nodes": world == "full", "with_report": world == "report"}
    found = worker.play(replication.Task("bench", 0, 1, scenario(task), "none", "bench", **kind)).figures

    def evaluate() -> Outcome:
        hours = task.duration_s / 3_600
        return {
            "served": round((found["served_per_h"] or 0) * hours),
            "waited_s": found["waiting_mean_s"] or 0,
            "energy_kwh": (found["energy_kwh_per_h"] or 0) * hours,
            "charging_share": found["charging_share"] or 0,
        }

    return evaluate


if __name__ == "__main__":
    gc.freeze()  # as a sweep's worker does
    run(partial(play, sys.argv[2]))
