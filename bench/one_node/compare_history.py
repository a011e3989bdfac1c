"""A node with a year of history beside an empty one: start, memory and latency, also while retention runs."""

import itertools
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median
from urllib.request import urlopen

from sqlalchemy import URL, make_url

from bench.contestant import Contestant, contestant
from bench.interleave import interleave, ratio
from bench.load import MakeRequest
from bench.machine import peak_memory_mb
from bench.node import new_requests
from bench.one_node.history_database import CHARGES_PER_DAY, READINGS, write_history
from bench.postgres import Unavailable, postgres
from bench.result import Options, Result, Row
from bench.servers import running
from sim.worlds.process import free_port

_FIGURES = ("start s", "memory MB", "p99 ms")
_PAIRS = (("history", "empty"), ("history, retention runs", "empty, with retention"))
"""Both databases get the same turns, and so about as many new reservations."""
_Load = tuple[dict[str, list[float]], float]


def run(options: Options, points: int = 100, days: int = 365) -> Result:
    """Measure on SQLite, or with ``--cases postgres`` on PostgreSQL."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="recarga-history-")))
        places: list[Path | URL] = [folder / "history", folder / "empty"]
        if "postgres" in options.cases:
            server = stack.enter_context(postgres())
            if isinstance(server, Unavailable):
                return Result("History", [], notes=[f"PostgreSQL is left out: {server.reason}"])
            places = [make_url(server.new_database(name)) for name in ("history", "empty")]
        started_s = time.perf_counter()
        write_history(places[0], points, days)
        built_s = time.perf_counter() - started_s
        write_history(places[1], points, 0)
        retention = ["--keep-history", f"{max(days // 12, 7)}d", "--archive"]
        nodes = {
            name: [
                *_database(place, folder / f"witness{at}"),
                *([*retention, str(folder / f"archive{at}")] if pair is _PAIRS[1] else []),
            ]
            for pair in _PAIRS
            for at, (name, place) in enumerate(zip(pair, places, strict=True))
        }
        # All starts come first, because the reservations of the load would lengthen them.
        starts = interleave({name: partial(_start, nodes[name], options) for name in nodes}, options.rounds)
        requests = partial(new_requests, itertools.count(), points)
        (plain, _), (retaining, removed) = (
            _load({name: nodes[name] for name in pair}, options, requests) for pair in _PAIRS
        )
        loads = plain | retaining
    figures = {
        name: dict(zip(_FIGURES, (*zip(*starts[name], strict=True), loads[name]), strict=True)) for name in nodes
    }
    rows: list[Row] = [
        {"node": name} | {figure: round(median(values), 2) for figure, values in own.items()}
        for name, own in figures.items()
    ]
    ratios = [
        ratio(f"{figure}: {one} / {other} (aim at most 1.3)", figures[one][figure], figures[other][figure])
        for one, other in _PAIRS
        for figure in _FIGURES
    ]
    charges = points * days * CHARGES_PER_DAY
    notes = [
        f"{charges:,} reservations, sessions and bills; {charges * READINGS:,} readings, each also an event of the journal",
        f"written in {built_s:.0f} s, and in the system's cache; memory is the peak of the node's own process without load",
        f"retention removed {removed:,.0f} rows during the turns of reservations",
    ]
    return Result(f"{days} days of {points} chargers", rows, ratios, notes)


def _database(place: Path | URL, witness: Path) -> list[str]:
    if isinstance(place, Path):
        return ["--data", str(place)]
    return ["--data", str(witness), "--database-url", place.render_as_string(hide_password=False)]


def _command(arguments: Sequence[str]) -> tuple[list[str], int]:
    port = free_port()
    return [sys.executable, "-m", "nodes", "node", "--id", "server1", "--port", str(port), *arguments], port


def _start(arguments: Sequence[str], options: Options) -> tuple[float, float]:
    """Return the seconds until a node is ready, and its memory a turn later."""
    argv, port = _command(arguments)
    started_s = time.perf_counter()
    with running(argv, port) as server:
        _get(port, "/readyz")
        ready_s = time.perf_counter() - started_s
        time.sleep(options.duration_s)
        return ready_s, peak_memory_mb(server.process.pid)


def _load(nodes: Mapping[str, Sequence[str]], options: Options, requests: Callable[[], MakeRequest]) -> _Load:
    """Let nodes take turns at reservations. Return their 99th percentiles, and the rows that retention has removed."""

    def p99_ms(node: Contestant) -> float:
        node.server.process.send_signal(signal.SIGCONT)
        found = node.measure(options).load.p99_ms
        node.server.process.send_signal(signal.SIGSTOP)  # so that its retention doesn't disturb the other's turn
        return found

    with ExitStack() as stack:
        started = [stack.enter_context(contestant(name, *_command(nodes[name]), requests)) for name in nodes]
        for node in started:
            _get(node.server.port, "/readyz")
            stack.callback(node.server.process.send_signal, signal.SIGCONT)
        found = interleave({node.name: partial(p99_ms, node) for node in started}, options.rounds)
        started[0].server.process.send_signal(signal.SIGCONT)
        lines = _get(started[0].server.port, "/metrics").splitlines()
    return found, sum(float(line.split()[-1]) for line in lines if line.startswith("recarga_archived_rows_total"))


def _get(port: int, path: str) -> str:
    with urlopen(f"http://127.0.0.1:{port}{path}") as response:
        return str(response.read().decode())
