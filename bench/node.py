"""Contestant: one node, with durable and idempotent reservations over HTTP."""

import itertools
import json
import os
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from bench.contestant import Contestant, contestant, nothing_else
from bench.load import MakeRequest, encode_request
from bench.postgres import Postgres
from bench.release import ROOT
from sim.worlds.process import free_port

_WINDOW_MS = 60_000
_TERMS = {"min_window_s": 60, "horizon_s": 366 * 86_400}
"""Windows of a minute, a year ahead: half a million reservations fit on one point, and none overlaps another."""


@contextmanager
def node(
    name: str,
    points: int,
    *,
    among: int | None = None,
    server: Postgres | None = None,
    broker: int | None = None,
    tree: Path = ROOT,
    arguments: Sequence[str] = (),
) -> Iterator[Contestant]:
    """Start a node that owns ``points`` points. Requests are for the first ``among`` of them; None: all.

    Its database is SQLite, or a new one on ``server``, whose CPU time then counts as the node's. With the port of a
    ``broker``, it publishes gossip. ``tree`` has its source. ``arguments`` are added to its command line.
    """
    with tempfile.TemporaryDirectory(prefix="recarga-node-") as folder:
        port = free_port()
        file = points_file(Path(folder), points)
        argv = [sys.executable, "-P", "-m", "nodes", "node", "--id", "server1", "--port", str(port)]
        argv += ["--points", str(file), *arguments]
        argv += ["--data", folder]
        argv += [] if server is None else ["--database-url", server.new_database(f"node_{port}")]
        argv += [] if broker is None else ["--broker", f"mqtt://127.0.0.1:{broker}"]
        helper_cpu_s = nothing_else if server is None else server.cpu_s
        requests = partial(new_requests, itertools.count(), among or points)
        with contestant(name, argv, port, requests, env={"PYTHONPATH": str(tree)}, helper_cpu_s=helper_cpu_s) as ours:
            yield ours


def new_requests(serial: Iterator[int], points: int) -> MakeRequest:
    """Each request reserves a free window of one of the points, under a new key."""
    first_ms = (int(time.time()) + 3_600) * 1_000
    run = os.urandom(8).hex()

    def make_request(index: int) -> bytes:
        number = next(serial)
        start_ms = first_ms + number // points * _WINDOW_MS
        body = (
            f'{{"point_id":"server1.p{number % points}","driver_id":"driver-{index % 1000}",'
            f'"start_ms":{start_ms},"end_ms":{start_ms + _WINDOW_MS}}}'
        )
        return encode_request("/v1/reservations", body.encode(), {"Idempotency-Key": f"{run}-{index}"})

    return make_request


def points_file(folder: Path, points: int) -> Path:
    """Write a points file for a node; return its path."""
    file = folder / "points.json"
    file.write_text(json.dumps({"points": [_point(number) for number in range(points)]}))
    return file


def _point(number: int) -> dict[str, object]:
    return {
        "id": f"p{number}",
        "name": f"Point {number}",
        "location": {"lat": -8.0, "lon": -34.9},
        "max_power_w": 22_000,
        "connector": "IEC_62196_T2",
        "price_per_kwh_minor": 189,
        "terms": _TERMS,
    }
