"""What a user waits for, compared with the last release on the same Python and libraries."""

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median

from bench.interleave import interleave, ratio
from bench.laboratory.compare_virtual import DAY
from bench.one_node.loop_time import RELEASE
from bench.release import ROOT, unpack
from bench.result import Options, Result, Row
from bench.servers import Server, ServerError, stop
from sim.worlds.process import free_port


def run(options: Options) -> Result:
    """Measure each case in turns with the release. ``options.cases`` selects some of them."""
    title = f"This version and {RELEASE}"
    rows: list[Row] = []
    ratios = []
    with tempfile.TemporaryDirectory(prefix="recarga-release-") as folder:
        if not unpack(RELEASE, Path(folder)):
            return Result(title, [], notes=[f"nothing is compared: git has no commit {RELEASE} here"])
        trees = {"now": ROOT, "release": Path(folder)}
        for tree in trees.values():
            _python(tree, "compileall", "-q", "nodes", "sim")
        for case in options.cases or CASES:
            figure, measure_s = CASES[case]
            turns = interleave({name: partial(measure_s, tree) for name, tree in trees.items()}, options.rounds)
            rows.append(
                {"figure": figure, **{f"s, {name}": round(median(times_s), 2) for name, times_s in turns.items()}}
            )
            ratios.append(ratio(f"{figure}: now / {RELEASE}", turns["now"], turns["release"]))
    return Result(title, rows, ratios)


def _start_cpu_s(tree: Path, *options: str) -> float:
    """Start a node with an empty database, and return its CPU time until it says that it is ready."""
    port = free_port()
    with tempfile.TemporaryDirectory(prefix="recarga-node-") as data:
        argv = [sys.executable, "-P", "-m", "sim", "node", "--id", "server1", "--port", str(port), "--data", data]
        environment = os.environ | _environment(tree)
        with subprocess.Popen(
            [*argv, *options], env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        ) as node:
            try:
                assert node.stdout is not None
                if b"is ready" not in node.stdout.readline():
                    raise ServerError(f"the node of {tree} ended before it was ready")
                return Server(port, node).cpu_s()
            finally:
                stop(node)


def _start_with_broker_cpu_s(tree: Path) -> float:
    """A node doesn't wait for its broker, so nothing needs to listen at the broker's address."""
    return _start_cpu_s(tree, "--broker", f"mqtt://127.0.0.1:{free_port()}")


def _first_run_wall_s(tree: Path) -> float:
    [scenario] = re.findall(r"(?m)^SCENARIO \?= (.+)$", (tree / "Makefile").read_text())
    with tempfile.TemporaryDirectory(prefix="recarga-run-") as out:
        began_s = time.monotonic()
        _python(tree, "sim", "run", scenario, "--control", "--out", out)
        return time.monotonic() - began_s


def _day_cpu_s(tree: Path) -> float:
    figures = json.loads(_python(tree, "bench.laboratory.virtual_process", "full", json.dumps(DAY)))
    return float(figures["cpu_s"])


def _python(tree: Path, module: str, *arguments: str) -> bytes:
    """Run a module with the code in that folder, and return its output."""
    argv = [sys.executable, "-m", module, *arguments]
    return subprocess.run(argv, cwd=tree, env=os.environ | _environment(tree), check=True, capture_output=True).stdout


def _environment(tree: Path) -> dict[str, str]:
    return {"PYTHONPATH": str(tree), "PYTHONDONTWRITEBYTECODE": ""}


CASES: dict[str, tuple[str, Callable[[Path], float]]] = {
    "start": ("CPU time of a node's start, alone", _start_cpu_s),
    "start_with_broker": ("CPU time of a node's start, with a broker", _start_with_broker_cpu_s),
    "run": ("wall time of the command of make run", _first_run_wall_s),
    "day": ("CPU time of a simulated day of 2,000 vehicles, with nodes", _day_cpu_s),
}
"""The figure of each case, and the function that measures it in seconds for the code in a folder."""
