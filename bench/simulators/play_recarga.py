"""The demand in Recarga, as one replication of a sweep: from the scenario's data to its figures and verdict.

``model``: without nodes. ``full``: with nodes.
"""

import gc
import sys
from collections.abc import Callable
from functools import partial

from bench.simulators.adapter import Outcome, Task, run
from bench.simulators.car_park import scenario
from sim.studies.experiments import one_replication, replication

_SITE = {"name": "Site", "chargers": 1, "vehicles_per_day": 5, "power": {"limit_w": 11_000}}
_FIRST = {"name": "first", "time": {"duration_s": 86_400}, "network": {"sites": [_SITE]}}


def play(world: str, task: Task) -> Callable[[], Outcome]:
    """Play the task."""
    found = one_replication.play(
        replication.Task("bench", 0, 1, scenario(task), "none", "bench", has_nodes=world == "full")
    ).figures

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
    # A sweep's worker imports modules and builds validators once for all its replications, and then freezes them.
    one_replication.play(replication.Task("first", 0, 1, _FIRST, "none", "bench", has_nodes=sys.argv[2] == "full"))
    gc.freeze()
    run(partial(play, sys.argv[2]))
