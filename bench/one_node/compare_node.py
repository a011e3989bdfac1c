"""Throughput and latency of a node, compared with an empty POST, with all load on one point, and with row locks."""

import sys
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace

from bench.contestant import Contestant, Round, row, take_turns
from bench.empty_post import empty_post
from bench.interleave import Ratio, ratio
from bench.node import node
from bench.one_node import loop_time
from bench.postgres import Unavailable, postgres
from bench.result import Options, Result
from bench.row_lock_server import row_lock_server
from bench.servers import running
from sim.worlds.process import free_port


def run(options: Options) -> Result:
    """Measure the event loop's CPU time, and the rates. The case ``loop`` leaves out the rates."""
    loop = loop_time.run(options)
    if "loop" in options.cases:
        return loop
    rates = _rates(options)
    return replace(rates, ratios=[*rates.ratios, *loop.ratios], notes=[*rates.notes, *loop.notes])


def _rates(options: Options) -> Result:
    """Measure all of them in turns."""
    notes = ["each 2xx of a node or a row-lock server is a durable reservation; those of nodes are also idempotent"]
    with ExitStack() as stack:
        empty = stack.enter_context(empty_post())
        ours = stack.enter_context(node("node", options.points))
        hot = stack.enter_context(node("node with all load on one point", options.points, among=1))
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

    rates = "requests per second"
    latency = "p99 latency"
    per_cpu = "requests per CPU second"

    readers = {rates: rate, latency: p99_ms, per_cpu: per_cpu_s}

    def compare(unit: str, one: Contestant, other: Contestant, aim: str = "") -> Ratio:
        name = f"{unit}: {one.name} / {other.name}" + (f" (aim {aim})" if aim else "")
        return ratio(name, figures(one, readers[unit]), figures(other, readers[unit]))

    found = [
        compare(rates, ours, empty, "0.9"),
        compare(latency, ours, empty, "below 1.3"),
        compare(per_cpu, ours, empty),
        compare(per_cpu, gossiping, ours),
        compare(rates, hot, ours, "0.5"),
        *(compare(unit, contestant, ours) for contestant in ours_on_postgres for unit in readers),
    ]
    for baseline, aim in baselines:
        found += [compare(rates, ours, baseline, str(aim)), compare(per_cpu, ours, baseline)]
    return found
