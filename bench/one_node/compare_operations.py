"""The CPU time of every operation of the API, on a node with some data and on a node with ten times as much.

Both nodes get the same requests: those of the benchmark ``stalls``, which a test compares with the OpenAPI document.
"""

import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from bench.one_node.compare_stalls import HttpClient, running_full_node
from bench.result import Options, Result
from bench.servers import Server
from bench.stalls import largest_inputs

_SHARE = 0.02
"""The smaller node's share of the most that a node may hold. The requests have this size on both nodes."""
_FIRST_POINT = 150
"""The drawn history leaves the points before this number to the requests that are measured."""
_READS = 3
_IDLE_S = 0.01
_CPU_MIN_MS = 0.1
"""Shorter times are rounded up, because their ratios say nothing."""
_HOUR_MS = 3_600_000
_NAMES = ("Ana", "Álvaro", "bia", "Çelik", "João", "Jürgen", "Łukasz", "Márcia", "Søren", "zoe")


class Cost(NamedTuple):
    """What one request has cost the node."""

    cpu_ms: float
    response_bytes: int


class _Client(HttpClient):
    """Notes the CPU time of each request, with the work that follows the response."""

    def __init__(self, node: Server, broker_port: int) -> None:
        super().__init__(node.port, broker_port, _SHARE)
        self.costs: dict[str, Cost] = {}
        self._cpu_clock = ~node.process.pid << 3 | 2  # Linux's clock of a process's threads, in nanoseconds

    def ask(self, label: str, method: str, path: str, body: Any = None, *, status: int | None = None) -> Any:
        for _ in range(_READS - 1 if method == "GET" else 0):
            super().ask(label, method, path, body, status=status)
        return super().ask(label, method, path, body, status=status)

    def measure(self, label: str, work: Callable[[], Any]) -> Any:
        self.wait_until_idle()
        self.response_bytes = 0
        before_s = time.clock_gettime(self._cpu_clock)
        result = work()
        self.wait_until_idle()
        cpu_ms = 1000 * (time.clock_gettime(self._cpu_clock) - before_s)
        cost = Cost(max(_CPU_MIN_MS, cpu_ms), self.response_bytes)
        self.costs[label] = min(cost, self.costs.get(label, cost))
        return result

    def wait_until_idle(self) -> None:
        """Wait until the node uses less than a twentieth of a core, for ten seconds at most."""
        for _ in range(round(10 / _IDLE_S)):
            before_s = time.clock_gettime(self._cpu_clock)
            time.sleep(_IDLE_S)
            if time.clock_gettime(self._cpu_clock) - before_s < _IDLE_S / 20:
                return


def _draw_history(client: _Client, factor: int, random: Random) -> None:
    """Book and charge for drawn drivers at drawn points."""
    drivers = [f"{random.choice(_NAMES)} {random.getrandbits(24):x}" for _ in range(200 * factor)]
    points = [f"server1.p{_FIRST_POINT + number}" for number in range(100 * factor)]
    tomorrow_ms = int(time.time() * 1000) + 24 * _HOUR_MS
    for _ in range(100 * factor):
        start = {"driver_id": random.choice(drivers), "duration_s": 600}
        session = client.send("POST", f"/v1/points/{random.choice(points)}/start", start)
        client.send("POST", f"/v1/sessions/{session['id']}/stop", {"energy_wh": random.randrange(2)})
    for _ in range(400 * factor):
        start_ms = tomorrow_ms + random.randrange(1_000) * _HOUR_MS
        wish = {"point_id": random.choice(points), "driver_id": random.choice(drivers)}
        client.send("POST", "/v1/reservations", wish | {"start_ms": start_ms, "end_ms": start_ms + _HOUR_MS}, 409)


def costs(factor: int, seed: int) -> dict[str, Cost]:
    """Return the cost of each request on a node with ``factor`` times the smaller node's data."""
    with (
        tempfile.TemporaryDirectory(prefix="recarga-operations-") as name,
        running_full_node(["nodes"], Path(name), _SHARE * factor) as (node, broker_port),
    ):
        client = _Client(node, broker_port)
        _draw_history(client, factor, Random(seed))
        largest_inputs.play(client)
        return client.costs


def compared(small: dict[str, Cost], large: dict[str, Cost]) -> Result:
    """Return the table. Requests whose time grows most beyond their response come first."""
    times = {label: large[label].cpu_ms / cost.cpu_ms for label, cost in small.items()}
    sizes = {label: max(1, large[label].response_bytes) / max(1, cost.response_bytes) for label, cost in small.items()}
    rows = [
        {
            "request": label,
            "CPU ms": round(small[label].cpu_ms, 1),
            "CPU ms, ten times the data": round(large[label].cpu_ms, 1),
            "time factor": round(times[label], 1),
            "response factor": round(sizes[label], 1),
        }
        for label in sorted(small, key=lambda label: times[label] / max(1, sizes[label]), reverse=True)
    ]
    return Result("Every operation with ten times the data", rows)


def run(options: Options) -> Result:
    """Measure both sizes in up to two rounds. The lowest time counts, because background work can only add to it."""

    def lowest(factor: int) -> dict[str, Cost]:
        rounds = [costs(factor, seed) for seed in range(min(2, options.rounds))]
        return {label: min(found[label] for found in rounds) for label in rounds[0]}

    return compared(lowest(1), lowest(10))
