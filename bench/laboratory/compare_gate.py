"""How often the gate ``recarga compare --fail-on-regression`` fails unchanged real nodes, and a slowed node."""

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from itertools import permutations, product
from pathlib import Path

from bench.result import Options, Result, Row
from sim.studies.experiments.comparison import compare_sides
from sim.studies.experiments.comparison_sides import sides

RUNS = {"idle": 5, "busy": 5, "slowed": 3}
"""The number of runs on an idle machine, beside a process that computes all the time, and against a slowed node."""
_LOAD = ["--duration", "20s", "--set", "fleet.ramp=[{at_s: 0, rate_per_s: 25}]", "--set", "slo=[]"]
_SLOWER_NODES = """
import sys, time

if "nodes" in sys.orig_argv:
    from nodes.actors.point_actor import PointActor

    def handle(self, *arguments, handle=PointActor.handle):
        time.sleep(0.003)
        return handle(self, *arguments)

    PointActor.handle = handle
"""
"""A ``sitecustomize`` module that lets each change of a point take 3 ms longer."""


def run(_options: Options) -> Result:
    """Play the runs, and compare all pairs."""
    with tempfile.TemporaryDirectory(prefix="recarga-gate-") as folder:
        play_runs(Path(folder))
        return Result("Pairs of real runs that fail the gate", count_failures(Path(folder)))


def play_runs(folder: Path) -> None:
    (folder / "sitecustomize.py").write_text(_SLOWER_NODES)
    for number in range(max(RUNS.values())):
        for group in (group for group, runs in RUNS.items() if number < runs):
            command = [sys.executable, "-m", "sim", "run", "ramp", "--mode", "local", *_LOAD]
            slowing = {"PYTHONPATH": str(folder)} if group == "slowed" else {}
            with _busy_process() if group == "busy" else nullcontext():
                out = ["--out", str(folder / f"{group}-{number}")]
                subprocess.run([*command, *out], env=os.environ | slowing, check=True, capture_output=True)


@contextmanager
def _busy_process() -> Iterator[None]:
    with subprocess.Popen([sys.executable, "-c", "while True: pass"]) as process:
        try:
            yield
        finally:
            process.kill()


def count_failures(folder: Path) -> list[Row]:
    """Return how many pairs fail, for each kind of pair."""
    idle, busy, slowed = ([sides(run) for run in sorted(folder.glob(f"{group}-*"))] for group in RUNS)
    groups = {
        "unchanged, both idle": list(permutations(idle, 2)),
        "unchanged, both busy": list(permutations(busy, 2)),
        "unchanged, one idle and one busy": [*product(idle, busy), *product(busy, idle)],
        "idle, then slowed": list(product(idle, slowed)),
        "busy, then slowed": list(product(busy, slowed)),
    }
    rows: list[Row] = []
    for name, pairs in groups.items():
        failed = sum(compare_sides(*pair, None).has_regressed for pair in pairs)
        rows.append({"runs": name, "pairs": len(pairs), "fail": failed})
    return rows
