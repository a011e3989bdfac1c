"""Throughput and latency of a node, compared with an empty POST, with all load on one point, and with row locks."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import ExitStack

from bench.contestant import Contestant, Round, row, take_turns
from bench.empty_post import empty_post
from bench.interleave import Ratio, ratio
from bench.node import node
from bench.postgres import Unavailable, postgres
from bench.result import Options, Result
from bench.row_lock_server import row_lock_server
from bench.servers import running
from sim.worlds.process import free_port


def run(options: Options) -> Result:
    """Measure all of them in turns."""
    notes = ["each 2xx of a node or a row-lock server is a durable reservation; those of nodes are also idempotent"]
    with ExitStack() as stack:
        empty = stack.enter_context(empty_post())
        ours = stack.enter_context(node(f"node, {options.points} points", options.points))
        hot = stack.enter_context(node("node, one point", options.points, among=1))
        broker = free_port()
        stack.enter_context(running([sys.executable, "-m", "nodes", "broker", "--port", str(broker)], broker))
        gossiping = stack.enter_context(node("node with gossip", options.points, broker=broker))
        baselines = [
            (stack.enter_context(row_lock_server(options.points, defaults=defaults)), 30) for defaults in (False, True)
        ]
        ours_on_postgres: list[Contestant] = []
        server = stack.enter_context(postgres())
        if isinstance(server, Unavailable):
            notes.append(f"PostgreSQL left out: {server.reason}")
        else:
            notes.append(f"{server.version}, fsync=on, synchronous_commit=on, unix socket")
            ours_on_postgres = [stack.enter_context(node("node on PostgreSQL", options.points, server=server))]
            baselines.append((stack.enter_context(row_lock_server(options.points, server=server)), 8))
        turns = take_turns([empty, ours, gossiping, *ours_on_postgres, hot, *(each for each, _ in baselines)], options)
    return Result(
        f"A node, {options.points} points, {options.connections} connections",
        [row(name, rounds) for name, rounds in turns.items()],
        list(_ratios(turns, empty, ours, gossiping, ours_on_postgres, hot, baselines)),
        notes,
    )


def _ratios(
    turns: dict[str, list[Round]],
    empty: Contestant,
    ours: Contestant,
    gossiping: Contestant,
    ours_on_postgres: list[Contestant],
    hot: Contestant,
    baselines: list[tuple[Contestant, int]],
) -> list[Ratio]:
    def figures(one: Contestant, read: Callable[[Round], float]) -> list[float]:
        return [read(turn) for turn in turns[one.name]]

    def rate(turn: Round) -> float:
        return turn.load.good_per_s

    def p99_ms(turn: Round) -> float:
        return turn.load.p99_ms

    def per_cpu_s(turn: Round) -> float:
        return turn.good_per_cpu_s

    found = [
        ratio("node / empty POST, 2xx/s (aim 0.8)", figures(ours, rate), figures(empty, rate)),
        ratio("node / empty POST, p99 (aim below 1.3)", figures(ours, p99_ms), figures(empty, p99_ms)),
        ratio("node / empty POST, 2xx per server CPU second", figures(ours, per_cpu_s), figures(empty, per_cpu_s)),
        ratio(
            "node with gossip / without, 2xx per server CPU second",
            figures(gossiping, per_cpu_s),
            figures(ours, per_cpu_s),
        ),
        ratio("one point / all points, 2xx/s (aim 0.5)", figures(hot, rate), figures(ours, rate)),
    ]
    for contestant in ours_on_postgres:
        for unit, read in (("2xx/s", rate), ("p99", p99_ms), ("2xx per server CPU second", per_cpu_s)):
            found.append(
                ratio(f"node on PostgreSQL / on SQLite, {unit}", figures(contestant, read), figures(ours, read))
            )
    for baseline, aim in baselines:
        for unit, read in ((f"2xx/s (aim {aim})", rate), ("2xx per server CPU second", per_cpu_s)):
            found.append(ratio(f"node / {baseline.name}, {unit}", figures(ours, read), figures(baseline, read)))
    return found
