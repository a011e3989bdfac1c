"""The CPU time that a reservation costs the event loop, compared with the last release and with an empty POST."""

import tempfile
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median

from bench.contestant import Contestant
from bench.empty_post import empty_post
from bench.interleave import interleave, ratio
from bench.load import measure_load
from bench.node import node
from bench.release import unpack
from bench.result import Options, Result, Row

RELEASE = "92358b84"
CONNECTIONS = (32, 256)


def run(options: Options) -> Result:
    """Measure with few and with many connections. The release is left out if the clone lacks its commit."""
    rows: list[Row] = []
    ratios = []
    with tempfile.TemporaryDirectory(prefix="recarga-release-") as folder:
        release = Path(folder) if unpack(RELEASE, Path(folder)) else None
        for connections in CONNECTIONS:
            turns = _take_turns(options, connections, release)
            for name, times_us in turns.items():
                rows.append({"contestant": f"{name}, {connections} connections", "loop µs": round(median(times_us), 1)})
                if name != "node":
                    title = f"CPU time of the event loop, {connections} connections: node / {name}"
                    ratios.append(ratio(title, turns["node"], times_us))
    notes = [f"the release is left out: git has no commit {RELEASE} here"] if release is None else []
    return Result(f"A node's event loop, {options.points} points", rows, ratios, notes)


def _take_turns(options: Options, connections: int, release: Path | None) -> dict[str, list[float]]:
    """Start new servers, so that all have the same number of reservations, and return each one's times by round."""
    with ExitStack() as stack:
        contestants = [stack.enter_context(node("node", options.points)), stack.enter_context(empty_post())]
        if release is not None:
            contestants.append(stack.enter_context(node(f"node of {RELEASE}", options.points, tree=release)))
        measures = {one.name: partial(_loop_us, one, options, connections) for one in contestants}
        return interleave(measures, options.rounds)


def _loop_us(contestant: Contestant, options: Options, connections: int) -> float:
    """Return the microseconds of the event loop for each successful request of one turn."""
    edges_s: list[float] = []
    load = measure_load(
        contestant.server.port,
        contestant.new_requests(),
        connections=connections,
        duration_s=options.duration_s,
        warmup_s=options.warmup_s,
        at_edge=lambda: edges_s.append(contestant.server.loop_cpu_s()),
    )
    before_s, after_s = edges_s
    return 1e6 * (after_s - before_s) / (load.good_per_s * load.wall_s)
