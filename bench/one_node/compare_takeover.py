"""How long a standby takes to grant its first reservation, after the serving process is killed, frozen or stopped."""

import asyncio
import json
import signal
import sys
import time
import urllib.request
import uuid
from collections.abc import Iterator
from contextlib import ExitStack
from itertools import count
from statistics import median
from tempfile import TemporaryDirectory
from urllib.error import HTTPError

from sqlalchemy import make_url

from bench.one_node.compare_size import _fill
from bench.postgres import Postgres, Unavailable, postgres
from bench.result import Options, Result, Row
from bench.servers import Server, ServerError, running
from sim.worlds.process import free_port

_TITLE = "Takeover by a standby"
_SIZES = ((1_000, 2), (1_000, 20), (20_000, 2))
"""Points, and reservations in force at each."""
_SIGNALS = {"kill -9": signal.SIGKILL, "freeze": signal.SIGSTOP, "planned stop": signal.SIGTERM}
_ROUNDS_MAX = 3
_SETTLE_S = 2.5
"""For the two processes to learn of each other."""
_PATIENCE_S = 120.0
_HOUR_MS = 3_600_000


def run(options: Options) -> Result:
    """Measure each size; ``--cases`` selects numbers of points."""
    sizes = [size for size in _SIZES if not options.cases or str(size[0]) in options.cases]
    with postgres() as server:
        if isinstance(server, Unavailable):
            return Result(_TITLE, [], notes=[f"left out: {server.reason}"])
        rows = [_measure(server, *size, min(options.rounds, _ROUNDS_MAX)) for size in sizes]
    notes = [
        "from the signal to the successor's first 201, asked every 10 ms: the median, and the longest",
        "aims for 1,000 points: 2 s, 15 s and 1 s",
    ]
    return Result(_TITLE, rows, notes=notes)


def _measure(server: Postgres, points: int, each: int, rounds: int) -> Row:
    url = server.new_database(f"takeover_{points}_{each}")
    asyncio.run(_fill(make_url(url), points, points * each))
    serial = count()
    times_s: dict[str, list[float]] = {name: [] for name in _SIGNALS}
    with ExitStack() as stack:
        folder = stack.enter_context(TemporaryDirectory(prefix="recarga-node-"))

        def start() -> Server:
            port = free_port()
            argv = [sys.executable, "-m", "nodes", "node", "--id", "server1", "--standby", "--port", str(port)]
            return stack.enter_context(running([*argv, "--data", folder, "--database-url", url], port))

        serving = start()
        _reserve(serving, serial)
        for name, number in [*_SIGNALS.items()] * rounds:
            standby = start()
            time.sleep(_SETTLE_S)
            signalled_s = time.perf_counter()
            serving.process.send_signal(number)
            try:
                _reserve(standby, serial)
                times_s[name].append(time.perf_counter() - signalled_s)
            finally:
                serving.process.kill()
            serving = standby
    shown = {f"{name}, s": f"{median(found):.2f} ({max(found):.2f})" for name, found in times_s.items()}
    return {"points": points, "reservations": points * each, **shown}


def _reserve(server: Server, serial: Iterator[int]) -> None:
    """Ask for a reservation until the process grants it."""
    start_ms = time.time_ns() // 1_000_000 + 24 * _HOUR_MS
    point_id = f"server1.p{next(serial):05d}"
    body = {"point_id": point_id, "driver_id": "ana", "start_ms": start_ms, "end_ms": start_ms + _HOUR_MS}
    headers = {"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex}
    request = urllib.request.Request(
        f"http://127.0.0.1:{server.port}/v1/reservations", json.dumps(body).encode(), headers
    )
    until_s = time.monotonic() + _PATIENCE_S
    while time.monotonic() < until_s:
        try:
            with urllib.request.urlopen(request, timeout=_PATIENCE_S):
                return
        except HTTPError as error:
            error.close()
            if error.code != 503:
                raise
        time.sleep(0.01)
    raise ServerError(f"the standby did not take over within {_PATIENCE_S:g} s")
