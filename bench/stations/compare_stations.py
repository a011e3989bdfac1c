"""Stations at a node: messages a second next to a server that only answers, and what a thousand stations cost."""

import json
import sys
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from statistics import median

from bench.contestant import Contestant
from bench.interleave import interleave, ratio
from bench.load import measure_load
from bench.machine import memory_mb
from bench.node import node
from bench.result import Options, Result, Row
from bench.servers import running
from bench.stations.station_load import Stations
from sim.worlds.process import free_port

_MANY = 1_000
_INTERVAL_S = 10.0
_CALLERS = 8
_THINK_S = 0.02
"""Clients that reserve, and the pause of each: the node is busy, but not at its limit, where every addition would queue."""
_SERVER = "server that only answers"
_NODE = "node"


def run(options: Options) -> Result:
    """Compare the rates in turns, then a node with stations and one without."""
    with ExitStack() as stack:
        port = free_port()
        stack.enter_context(running([sys.executable, "-m", "bench.stations.library_central_system", str(port)], port))
        ours = stack.enter_context(_node_with_stations(options.connections))
        rates = {}
        for name, at in ((_SERVER, port), (_NODE, ours.server.port)):
            stations = stack.enter_context(Stations(at).running())
            stations.connect(options.connections)
            rates[name] = partial(stations.messages_per_s, options.duration_s, options.warmup_s)
        turns = interleave(rates, options.rounds)
    rows: list[Row] = [{"server": name, "meter values/s": round(median(each))} for name, each in turns.items()]
    of_rates = ratio(f"meter values per second: node / {_SERVER} (aim at least 0.6)", turns[_NODE], turns[_SERVER])
    with ExitStack() as stack:
        busy = stack.enter_context(_node_with_stations(_MANY))
        quiet = stack.enter_context(_node_with_stations(_MANY))
        before_mb = memory_mb(busy.server.process.pid)
        stations = stack.enter_context(Stations(busy.server.port).running())
        stations.connect(_MANY)
        stations.report(_INTERVAL_S)
        measures = {name: partial(_p99_ms, each, options) for name, each in (("with", busy), ("without", quiet))}
        latencies = interleave(measures, options.rounds)
        added_mb = memory_mb(busy.server.process.pid) - before_mb
    name = f"p99 latency of reservations: node with {_MANY:,} stations / node without (aim at most 1.3)"
    note = f"{_MANY:,} stations with meter values every {_INTERVAL_S:g} s take {added_mb:.0f} MB (aim at most 200)"
    return Result("Stations (OCPP 1.6)", rows, [of_rates, ratio(name, latencies["with"], latencies["without"])], [note])


def _p99_ms(contestant: Contestant, options: Options) -> float:
    load = measure_load(
        contestant.server.port,
        contestant.new_requests(),
        connections=_CALLERS,
        duration_s=options.duration_s,
        warmup_s=options.warmup_s,
        accept={201},
        think_s=_THINK_S,
    )
    return load.p99_ms


@contextmanager
def _node_with_stations(count: int) -> Iterator[Contestant]:
    """Start a node that knows stations and their drivers' cards. Reservations are for other points than the stations'."""
    with node("node", count + 50, among=50) as started:
        for number in range(count):
            _put(started, f"stations/CP{number}", {"connectors": {"1": f"server1.p{number + 50}"}})
            _put(started, f"cards/TAG{number}", {"driver_id": f"driver-{number}"})
        yield started


def _put(contestant: Contestant, path: str, body: dict[str, object]) -> None:
    url = f"http://127.0.0.1:{contestant.server.port}/v1/{path}"
    head = {"Content-Type": "application/json"}
    with urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), head, method="PUT")):
        pass
