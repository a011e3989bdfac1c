"""The CPU time that a reservation costs the event loop and the writer, compared with the last release and with an empty POST."""

import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median
from typing import NamedTuple

from bench.contestant import Contestant
from bench.empty_post import empty_post
from bench.interleave import Ratio, interleave, ratio
from bench.load import measure_load
from bench.node import node
from bench.release import unpack
from bench.result import Options, Result, Row

RELEASE = "92358b84"
_RELEASED_NODE = f"node of {RELEASE}"
CONNECTIONS = (32, 256)


class _Times(NamedTuple):
    """CPU time for each successful request, in microseconds."""

    loop_us: float
    writer_us: float
    """The time of all other threads and processes of the server."""


def run(options: Options) -> Result:
    """Measure with few and with many connections. The release is left out if the clone lacks its commit."""
    rows: list[Row] = []
    ratios: list[Ratio] = []
    with tempfile.TemporaryDirectory(prefix="recarga-release-") as folder:
        release = Path(folder) if unpack(RELEASE, Path(folder)) else None
        for connections in CONNECTIONS:
            turns = _take_turns(options, connections, release)
            for name, times in turns.items():
                loop_us, writer_us = (round(median(part), 1) for part in zip(*times, strict=True))
                contestant = f"{name}, {connections} connections"
                rows.append({"contestant": contestant, "loop µs": loop_us, "writer µs": writer_us})
                if name != "node":
                    title = f"{connections} connections: node / {name}"
                    ratios += _ratios(title, turns["node"], times, has_writer=name == _RELEASED_NODE)
    notes = [f"the release is left out: git has no commit {RELEASE} here"] if release is None else []
    return Result(f"A node's event loop and writer, {options.points} points", rows, ratios, notes)


def _take_turns(options: Options, connections: int, release: Path | None) -> dict[str, list[_Times]]:
    """Start new servers, so that all have the same number of reservations, and return each one's times by round."""
    with ExitStack() as stack:
        contestants = [stack.enter_context(node("node", options.points)), stack.enter_context(empty_post())]
        if release is not None:
            contestants.append(stack.enter_context(node(_RELEASED_NODE, options.points, tree=release)))
        measures = {one.name: partial(_times_of_turn, one, options, connections) for one in contestants}
        return interleave(measures, options.rounds)


def _times_of_turn(contestant: Contestant, options: Options, connections: int) -> _Times:
    server = contestant.server
    edges_s: list[tuple[float, float]] = []
    load = measure_load(
        server.port,
        contestant.new_requests(),
        connections=connections,
        duration_s=options.duration_s,
        warmup_s=options.warmup_s,
        at_edge=lambda: edges_s.append((server.loop_cpu_s(), server.cpu_s())),
    )
    requests = load.good_per_s * load.wall_s
    loop_us, total_us = (1e6 * (after_s - before_s) / requests for before_s, after_s in zip(*edges_s, strict=True))
    return _Times(loop_us, total_us - loop_us)


def _ratios(title: str, ours: list[_Times], theirs: list[_Times], *, has_writer: bool) -> Iterator[Ratio]:
    our_loop, our_writer = zip(*ours, strict=True)
    their_loop, their_writer = zip(*theirs, strict=True)
    yield ratio(f"CPU time of the event loop, {title}", our_loop, their_loop)
    if has_writer:
        yield ratio(f"CPU time of the writer, {title}", our_writer, their_writer)
