"""Databases with days of old charges, and what is in an archive."""

import gzip
import time
from pathlib import Path
from typing import Any

import orjson
from sqlalchemy import URL

from nodes.domain.commands import CreatePoint, Meter, PlugIn, Stop
from nodes.domain.stations.history import EventKind, StationEvent
from nodes.domain.stations.readings import Reading
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.store.export import ExportedTable
from nodes.store.sql_store import SqlStore
from tests.nodes.contracts.author import SPEC, Author

DAY_MS = 86_400_000
TABLES = ("journal", "reading", "station_event")
Tables = dict[str, list[dict[str, Any]]]


async def write_history(place: Path | URL, days_ago: list[int], readings: int = 30) -> Tables:
    """Write a charge and an event of a station for each of these days, and return the rows."""
    today_ms = time.time_ns() // 10**6 // DAY_MS * DAY_MS
    store = SqlStore(place, "server1", answer_retention_s=60)
    batch = Batch()
    author = Author(store, store.open(today_ms, LOADERS))
    batch.events += author.act(CreatePoint(SPEC), today_ms - days_ago[0] * DAY_MS)[0]
    for number, days in enumerate(days_ago, 1):
        at_ms = today_ms - days * DAY_MS + 60_000
        events, session = author.act(PlugIn("ana"), at_ms)
        batch.events += events
        times = {"at_ms": at_ms, "last_ms": at_ms}
        batch.register(StationEvent(id=number, station_id="CP1", kind=EventKind.BOOT, code="PowerUp", **times))
        for step in range(1, readings + 1):
            at_ms += 10_000
            batch.events += author.act(Meter(session.id, step * 50), at_ms)[0]
            batch.readings.append((session.id, Reading(at_ms, step * 50)))
        batch.events += author.act(Stop(session.id), at_ms)[0]
    await store.append(batch)
    written = in_lines(b"".join([some async for some in store.export(ExportedTable.ALL, 0, 60)]))
    await store.close()
    return written


def in_lines(text: bytes) -> Tables:
    lines = [orjson.loads(line) for line in text.splitlines()]
    return {table: [line["row"] for line in lines if line.get("table") == table] for table in TABLES}


def files_in(archive: Path, pattern: str = "*.gz") -> list[Path]:
    return sorted(archive.rglob(pattern))


def in_archive(archive: Path) -> Tables:
    return in_lines(b"".join(gzip.decompress(path.read_bytes()) for path in files_in(archive)))


def assert_each_row_once(written: Tables, archived: Tables, left: Tables) -> None:
    """Only the point's settings are in both places."""
    assert left["journal"][0]["type"] == "point.created"
    assert (archived["journal"] + left["journal"][1:])[: len(written["journal"])] == written["journal"]
    for table in ("reading", "station_event"):
        assert sorted(map(orjson.dumps, archived[table] + left[table])) == sorted(map(orjson.dumps, written[table]))
