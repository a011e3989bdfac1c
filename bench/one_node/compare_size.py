"""Memory and start time of a node, and its lists, by size of its database."""

import asyncio
import sys
import tempfile
import time
import urllib.request
from pathlib import Path
from random import Random
from statistics import median

from sqlalchemy import URL

from bench.machine import peak_memory_mb
from bench.result import Options, Result, Row
from bench.servers import running
from nodes.domain.apply import apply_event
from nodes.domain.events import Event, PointCreated, ReservationReserved
from nodes.domain.ids import reservation_id
from nodes.domain.point import Connector, Location, Point, PointSpec
from nodes.ports import Batch, JournalEvent
from nodes.responses.response import CachedResponse, Response
from nodes.store.row_conversion import snapshot
from nodes.store.sql_store import SqlStore
from sim.worlds.process import free_port

_BATCH_POINTS = 50
_HOUR_MS = 3_600_000
_RESERVATIONS_PER_POINT = 20
_TIMES = 50
"""How often each request is sent."""
_REQUESTS = {
    "page": "/v1/points?limit=100",
    "nearest": "/v1/points?limit=100&near=-8.05,-34.9&radius_m=50000",
    "driver's list": "/v1/reservations?limit=100&driver_id=driver-0",
}


def run(options: Options) -> Result:
    """Create databases of growing size, and measure a node on each."""
    del options
    rows = []
    for points in (100, 1_000, 10_000):
        with tempfile.TemporaryDirectory(prefix="recarga-size-") as folder:
            fill(Path(folder), points)
            rows.append(measure(Path(folder), points))
    return Result("Size of a node's database", rows, notes=["aims for 10,000 points: below 500 MB, ready within 10 s"])


def measure(folder: Path, points: int) -> Row:
    """Start a node on a database that ``fill`` has written, and time its start and some requests."""
    port = free_port()
    argv = [sys.executable, "-m", "nodes", "node", "--id", "server1", "--port", str(port), "--data", str(folder)]
    started = time.perf_counter()
    with running(argv, port) as server:
        _request_ms(port, "/readyz", times=1)
        ready_s = time.perf_counter() - started
        ready_cpu_s = server.cpu_s()
        requests_ms = {name: _request_ms(port, path) for name, path in _REQUESTS.items()}
        memory_mb = peak_memory_mb(server.process.pid)
    return {
        "points": points,
        "reservations": points * _RESERVATIONS_PER_POINT,
        "database MB": round((folder / "server1.db").stat().st_size / 1e6, 1),
        "ready s": round(ready_s, 2),
        "CPU s": round(ready_cpu_s, 2),
        "memory MB": round(memory_mb),
        **{f"{name} ms": round(ms, 2) for name, ms in requests_ms.items()},
    }


def _request_ms(port: int, path: str, times: int = _TIMES) -> float:
    """Return the median time of a request on a connection of its own."""
    durations_s = []
    for _ in range(times):
        started_s = time.perf_counter()
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}") as response:
            response.read()
        durations_s.append(time.perf_counter() - started_s)
    return median(durations_s) * 1e3


def fill(folder: Path, points: int) -> None:
    """Write the database of a node with that many points, all in one city, and 20 reservations for each."""
    asyncio.run(_fill(folder, points, points * _RESERVATIONS_PER_POINT))


async def _fill(place: Path | URL, points: int, reservations: int) -> None:
    """Write the database of a node that has accepted these reservations, each under an idempotency key."""
    store = SqlStore(place, "server1", answer_retention_s=86_400)
    now_ms = time.time_ns() // 1_000_000
    epoch = store.open(now_ms, ()).epoch
    ver = 0
    each = reservations // points
    rng = Random(1)
    for start in range(0, points, _BATCH_POINTS):
        batch = Batch()
        for number in range(start, min(start + _BATCH_POINTS, points)):
            point_id = f"server1.p{number:05d}"
            place = Location(rng.uniform(-8.1, -8.0), rng.uniform(-34.95, -34.85))
            spec = PointSpec(f"Point {number}", place, 22_000, Connector.IEC_62196_T2, 189)
            point = Point(point_id, spec, epoch)
            ver = ver + 1
            batch.events.append(_applied(point, PointCreated(spec), ver, now_ms))
            for index in range(each):
                ver += 1
                name = reservation_id(point_id, epoch, index + 2)
                key = f"key-{number}-{index}"
                window_ms = now_ms + (index + 1) * _HOUR_MS
                event = ReservationReserved(
                    name, f"driver-{index}", window_ms, window_ms + _HOUR_MS // 2, 189, "BRL", now_ms
                )
                batch.events.append(_applied(point, event, ver, now_ms, key))
                batch.responses.append(
                    CachedResponse(
                        key, f"Reserve {point_id} {{}}", Response(201, b"x" * 350, (epoch, index + 2)), now_ms
                    )
                )
        await store.append(batch)
    await store.close()


def _applied(point: Point, event: Event, ver: int, now_ms: int, key: str | None = None) -> JournalEvent:
    changed = [snapshot(record) for record in apply_event(point, event, now_ms, key)]
    return JournalEvent(ver, point.epoch, point.id, point.seq, now_ms, event, key, changed)
