"""How long a driver's reservation waits beside a greedy caller, at a real node with keys."""

import asyncio
import json
import os
import sys
import time
from collections import Counter
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from itertools import count
from math import ceil
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any
from urllib.request import Request, urlopen

from aiohttp import ClientSession, ClientTimeout, TCPConnector

from bench.networks.real_network import read, wait_until
from bench.result import Options, Result, Row
from bench.servers import Server, ServerError, running
from nodes.auth.algorithm import Algorithm
from nodes.auth.key_file import signing_key, write_key_file
from nodes.auth.keys import new_key
from nodes.auth.tokens import Grant, sign
from nodes.requests.principal import Role
from sim.worlds.process import free_port

RESERVATIONS = 200
POINTS = 1_000
_NODE = "server1"
_OTHER_COMPANY = "partner1"
_PAUSE_S = (0.03, 0.09)
"""Range of the pause between two reservations. The pause is random, so that it doesn't follow the node's turns."""
_LIST = "/v1/points?limit=1000&near=48,9&radius_m=50000"
_QUOTE = f"/v1/points/{_NODE}.quoted/quote?duration_s=2592000&idle_s=2592000&energy_wh=100000000"
_SAMPLES = 800


@dataclass(slots=True)
class _Caller:
    """The greedy caller's access to the node."""

    session: ClientSession
    keys: Path
    responses: Counter[int | str] = field(default_factory=Counter)
    """The caller's responses so far, by HTTP status; ``OCPP`` for those to stations."""


_Load = Callable[[_Caller], list[Coroutine[Any, Any, None]]]


def run(options: Options) -> Result:
    """Measure alone and beside each greedy caller, each time at a new node."""
    loads: dict[str, _Load] = {
        "none": lambda _: [],
        "stations": lambda caller: [_send_meter_values(caller, number) for number in range(190)],
        "lists": partial(_readers, Role.DRIVER, "greedy", _LIST, 100),
        "company": partial(_readers, Role.NODE, _OTHER_COMPANY, _LIST, 100),
        "quotes": partial(_readers, Role.DRIVER, "greedy", _QUOTE, 12),
    }
    rows: list[Row] = []
    for name, load in loads.items():
        if not options.cases or name in options.cases:
            with _node() as (server, keys):
                rows.append({"greedy caller": name, **asyncio.run(_measure(server, keys, load))})
    note = f"CPU time of the node's event loop between request and response, for {RESERVATIONS} reservations each"
    return Result("Reservations beside a greedy caller", rows, notes=[note])


@contextmanager
def _node() -> Iterator[tuple[Server, Path]]:
    """Run a node that also accepts the key of another company's node. Yields the node and its key file."""
    with TemporaryDirectory(prefix="recarga-fairness-") as folder:
        keys = Path(folder, "keys.json")
        own_keys = [
            new_key(Algorithm.HS256, (Role.DRIVER, Role.OPERATOR), nodes=[_NODE]),
            new_key(Algorithm.HS256, (Role.NODE,), _NODE),
        ]
        write_key_file(keys, [*own_keys, new_key(Algorithm.HS256, (Role.NODE,), _OTHER_COMPANY)], is_new=True)
        points = Path(folder, "points.json")
        points.write_text(json.dumps(_points_file()))
        port = free_port()
        argv = [sys.executable, "-m", "nodes", "node", "--id", _NODE, "--port", str(port), "--data", folder]
        with running([*argv, "--points", str(points), "--auth-keys", str(keys)], port, ready_s=120) as server:
            wait_until("the node is ready", lambda: read(server, "/readyz"))
            yield server, keys


def _points_file() -> dict[str, Any]:
    """Return plain points, and one point whose tariff has a price for each quarter of an hour on three days."""
    charger = {"max_power_w": 22_000, "connector": "IEC_62196_T2", "currency": "EUR", "price_per_kwh_minor": 45}
    points = [
        {"id": f"p{number}", "name": f"Point {number}", "location": {"lat": 48 + number / 1e5, "lon": 9}, **charger}
        for number in range(POINTS)
    ]
    quoted = points[0] | {"id": "quoted", "time_zone": "Europe/Berlin", "tariff": "spot"}
    clock_times = [f"{quarter // 4 % 24:02}:{quarter % 4 * 15:02}" for quarter in range(97)]
    prices = count(200)
    times = [
        {"days": day, "from": clock_times[quarter], "until": clock_times[quarter + 1], "energy": next(prices) / 1000}
        for day in ("mon", "tue", "wed")
        for quarter in range(96)
    ]
    return {"tariffs": {"spot": {"currency": "EUR", "energy": 0.4, "times": times}}, "points": [*points, quoted]}


async def _measure(server: Server, keys: Path, load: _Load) -> Row:
    url = f"http://127.0.0.1:{server.port}"
    async with ClientSession(url, connector=TCPConnector(limit=0), timeout=ClientTimeout()) as session:
        caller = _Caller(session, keys)
        tasks = [asyncio.create_task(connection) for connection in load(caller)]
        try:
            while caller.responses.total() < len(tasks) // 4:  # until the load is steady
                _check(tasks)
                await asyncio.sleep(0.1)
            # In a thread, so that the greedy caller's traffic doesn't delay the readings of the CPU time.
            waits_ms = sorted(await asyncio.to_thread(_reserve, server, keys))
            _check(tasks)
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
    return {
        "p50 ms": round(waits_ms[len(waits_ms) // 2], 1),
        "p99 ms": round(waits_ms[ceil(0.99 * len(waits_ms)) - 1], 1),
        "longest ms": round(waits_ms[-1], 1),
        "its responses": ", ".join(f"{status}: {number}" for status, number in caller.responses.items()),
    }


def _check(connections: list[asyncio.Task[None]]) -> None:
    """Raise ``ServerError`` if one of the greedy caller's connections has ended."""
    for connection in connections:
        if connection.done():
            raise ServerError("a connection of the greedy caller has failed") from connection.exception()


def _reserve(server: Server, keys: Path) -> list[float]:
    """Reserve one point after another, each as another driver. Return the loop's CPU time during each request."""
    rng = Random(1)
    waits_ms = []
    for number in range(RESERVATIONS):
        headers = _authorization(keys, Role.DRIVER, f"driver-{number}")
        headers |= {"Content-Type": "application/json", "Idempotency-Key": os.urandom(8).hex()}
        body = json.dumps({"point_id": f"{_NODE}.p{number}", "duration_s": 3_600}).encode()
        request = Request(f"http://127.0.0.1:{server.port}/v1/reservations", body, headers)
        time.sleep(rng.uniform(*_PAUSE_S))
        before_s = server.loop_cpu_s()
        with urlopen(request, timeout=60):  # raises unless the point was reserved
            waits_ms.append((server.loop_cpu_s() - before_s) * 1_000)
    return waits_ms


def _authorization(keys: Path, role: Role, sub: str) -> dict[str, str]:
    """Return the header with a token for the node."""
    key = signing_key(keys, (role, sub), frozenset({_NODE}))
    token = sign(key, Grant("recarga", role, sub, _NODE), time.time_ns() // 1_000_000, 3_600)
    return {"Authorization": f"Bearer {token}"}


def _readers(role: Role, sub: str, path: str, connections: int, caller: _Caller) -> list[Coroutine[Any, Any, None]]:
    """Return one coroutine for each connection, which asks for ``path`` again and again, and obeys ``Retry-After``."""
    headers = _authorization(caller.keys, role, sub)

    async def keep_reading() -> None:
        while True:
            async with caller.session.get(path, headers=headers) as response:
                await response.read()
            caller.responses[response.status] += 1
            if "Retry-After" not in response.headers:
                response.raise_for_status()
            await asyncio.sleep(int(response.headers.get("Retry-After", 0)))

    return [keep_reading() for _ in range(connections)]


async def _send_meter_values(caller: _Caller, number: int) -> None:
    """Connect as a station that nobody has accepted, and send large meter messages, at most two a second."""
    values = [{"timestamp": "2026-01-01T00:00:00Z", "sampledValue": [{"value": str(wh)}]} for wh in range(_SAMPLES)]
    payload = json.dumps({"connectorId": 1, "meterValue": values}, separators=(",", ":"))
    async with caller.session.ws_connect(f"/ocpp/NEW{number}", protocols=["ocpp1.6"]) as socket:
        await socket.send_json([2, "boot", "BootNotification", {"chargePointVendor": "V", "chargePointModel": "M"}])
        await socket.receive_str()
        for message_id in count():
            await socket.send_str(f'[2,"{message_id}","MeterValues",{payload}]')
            await asyncio.gather(socket.receive_str(), asyncio.sleep(0.5))
            caller.responses["OCPP"] += 1
