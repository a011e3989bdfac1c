"""A database that an older Recarga wrote is brought up to date whole, or not at all, and nothing of it is lost."""

import shutil
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest
from sqlalchemy import Engine, event

from nodes.domain.commands import AbortStop, CommitStop, PrepareStop
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.features.stations.queries import load as load_stations
from nodes.features.trips.queries import find_stops, find_trip
from nodes.features.trips.queries import load as load_trips
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.store.queries import find_response, find_session, journal_after
from nodes.store.schema_version import SCHEMA_VERSION
from nodes.store.sql_store import SqlStore
from nodes.store.sqlite import file as sqlite_file
from tests.nodes.contracts.author import NOW, Author
from tests.nodes.contracts.trip_author import HOUR, OVER, UNDER_WAY, TripAuthor
from tests.nodes.store.older_databases import write_older

LATER = NOW + HOUR // 4 + 60_000
TABLES = ("charging_point", "idempotency_key", "journal", "node", "reservation", "session")


@pytest.fixture
def old(tmp_path: Path) -> Path:
    """A folder with a database of schema 1."""
    folder = tmp_path / "old"
    write_older(folder, 1)
    return folder


def store_in(folder: Path) -> SqlStore:
    return SqlStore(folder, "server1", answer_retention_s=86_400)


def read(folder: Path) -> sqlite3.Connection:
    connection = sqlite3.connect(folder / "server1.db")
    connection.row_factory = sqlite3.Row
    return connection


def rows(folder: Path) -> dict[str, list[dict[str, Any]]]:
    """Return all rows of the tables that there were always."""
    with closing(read(folder)) as connection:
        return {name: [dict(row) for row in connection.execute(f"SELECT * FROM {name} ORDER BY 1")] for name in TABLES}


def shape(folder: Path) -> dict[str, Any]:
    """Return tables with their columns, and indexes, in no order."""
    with closing(read(folder)) as connection:
        names = [row[0] for row in connection.execute("SELECT name FROM sqlite_master WHERE type = 'table'")]
        columns = {
            name: {tuple(row)[1:] for row in connection.execute(f"PRAGMA table_info({name})")} for name in sorted(names)
        }
        indexes = {row[0] for row in connection.execute("SELECT sql FROM sqlite_master WHERE type = 'index'")}
    return {"tables": columns, "indexes": indexes}


def head(folder: Path) -> tuple[int, int]:
    """Return the database's schema and epoch."""
    (row,) = rows(folder)["node"]
    return row["schema_version"], row["epoch"]


async def test_nothing_of_an_older_database_is_lost(old: Path) -> None:
    """Every row is as it was, and what was in force is recovered."""
    before = rows(old)
    store = store_in(old)
    recovered = store.open(LATER, LOADERS)
    found = await store.read(find_response, "k1")
    told = await store.read(journal_after, 0, 100)
    ended = await store.read(find_session, "server1.a.s1-6")
    await store.close()

    (node,) = before["node"]
    node |= {"schema_version": SCHEMA_VERSION, "epoch": 2, "started_ms": LATER, "is_sample": False}
    node |= {"id_epoch": recovered.epoch + recovered.id_offset, "commits": 0}
    for name, after in rows(old).items():
        assert after == [dict.fromkeys(row) | kept for row, kept in zip(after, before[name], strict=True)], name
    first, second = recovered.points.values()
    assert (recovered.epoch, recovered.ver, recovered.keys, recovered.loaded[load_trips]) == (2, 13, ["k1", "k2"], [])
    assert [entry.reservation_id for entry in first.calendar] == ["server1.a.r1-8", "server1.a.r1-2", "server1.a.r1-11"]
    assert first.session is not None and (first.session.id, first.session.energy_wh) == ("server1.a.s1-9", 1_000)
    assert (second.spec.name, second.maintenance, first.in_doubt) == ("Cais", True, {})
    assert found is not None and found.response.version == (1, 2)
    assert ended is not None and ended.cost_minor == 567
    assert [stamped.ver for stamped in told] == list(range(1, 14))


@pytest.mark.parametrize(("schema", "opened_ms"), [(2, 1_797_560_000_000), (3, 1_797_617_300_000)])
async def test_nothing_of_an_older_database_with_trips_is_lost(tmp_path: Path, schema: int, opened_ms: int) -> None:
    """Every row is as it was; columns that came later are empty."""
    folder = tmp_path / "old"
    write_older(folder, schema)
    before = {}
    tables = (*TABLES, "trip")
    for name in tables:
        with closing(read(folder)) as connection:
            before[name] = [dict(row) for row in connection.execute(f"SELECT * FROM {name} ORDER BY 1")]
    (node,) = before["node"]
    assert node["schema_version"] == schema
    store = store_in(folder)
    recovered = store.open(opened_ms, LOADERS)
    await store.close()
    node |= {"schema_version": SCHEMA_VERSION, "epoch": 2, "started_ms": opened_ms, "is_sample": False}
    node |= {"id_epoch": recovered.epoch + recovered.id_offset, "commits": 0}
    for name in tables:
        with closing(read(folder)) as connection:
            after = [dict(row) for row in connection.execute(f"SELECT * FROM {name} ORDER BY 1")]
        assert after == [dict.fromkeys(row) | kept for row, kept in zip(after, before[name], strict=True)], name
        assert before[name], "an empty table shows nothing"
    assert {len(point.reservations) for point in recovered.points.values()} == {0, 2} if schema == 2 else {2}
    new = store_in(tmp_path / "new")
    new.open(opened_ms, LOADERS)
    await new.close()
    assert shape(folder) == shape(tmp_path / "new")


async def test_stations_and_cards_of_schema_4_stay_as_they_are(tmp_path: Path) -> None:
    with closing(read(tmp_path)) as connection:
        connection.executescript(Path(__file__).with_name("schema_4.sql").read_text(encoding="utf-8"))
    for folder in (tmp_path / "new", tmp_path):
        store = store_in(folder)
        recovered = store.open(1_798_159_700_000, LOADERS)
        await store.close()
    (station,) = recovered.loaded[load_stations].stations
    assert (station.id, len(station.connectors), station.certificate_name) == ("CP1", 2, None)
    assert station.next_password_hash is not None
    assert [(card.is_deleted, card.deletions, card.concurrent) for card in recovered.loaded[load_stations].cards] == [
        (False, (), False)
    ] * 4
    session = recovered.points["server1.centro-01"].session
    assert session is not None and session.is_open
    assert (head(tmp_path), shape(tmp_path)) == ((SCHEMA_VERSION, 2), shape(tmp_path / "new"))


async def test_stations_and_cards_of_schema_5_stay_as_they_are(tmp_path: Path) -> None:
    with closing(read(tmp_path)) as connection:
        connection.executescript(Path(__file__).with_name("schema_5.sql").read_text(encoding="utf-8"))
    before = rows(tmp_path)
    (node,) = before.pop("node")
    assert node["schema_version"] == 5
    for folder in (tmp_path / "new", tmp_path):
        store = store_in(folder)
        recovered = store.open(node["started_ms"] + 60_000, LOADERS)
        await store.close()
    (station,) = recovered.loaded[load_stations].stations
    assert (station.id, len(station.connectors), station.lenient) == ("CP1", 2, False)
    assert [card.id_tag for card in recovered.loaded[load_stations].cards if card.is_deleted] == ["TAG2"]
    assert [card.concurrent for card in recovered.loaded[load_stations].cards] == [False] * 4
    assert_kept(before, tmp_path)
    assert (head(tmp_path), shape(tmp_path)) == ((SCHEMA_VERSION, 2), shape(tmp_path / "new"))


async def test_stations_and_charges_of_schema_6_stay_as_they_are(tmp_path: Path) -> None:
    with closing(read(tmp_path)) as connection:
        connection.executescript(Path(__file__).with_name("schema_6.sql").read_text(encoding="utf-8"))
    before = rows(tmp_path)
    (node,) = before.pop("node")
    assert node["schema_version"] == 6
    for folder in (tmp_path / "new", tmp_path):
        store = store_in(folder)
        recovered = store.open(node["started_ms"] + 60_000, LOADERS)
        await store.close()
    (station,) = recovered.loaded[load_stations].stations
    assert (station.id, station.lenient, station.unassigned) == ("CP1", True, ())
    assert [card.id_tag for card in recovered.loaded[load_stations].cards if card.concurrent] == ["FREEVEND"]
    session = recovered.points["server1.centro-01"].session
    assert session is not None and (session.energy_wh, session.is_open) == (2_000, True)
    assert_kept(before, tmp_path)
    assert (head(tmp_path), shape(tmp_path)) == ((SCHEMA_VERSION, 2), shape(tmp_path / "new"))


def assert_kept(before: dict[str, list[dict[str, Any]]], folder: Path) -> None:
    """Every row is as it was; columns that came later are empty."""
    after = rows(folder)
    assert before["session"]
    for name, kept in before.items():
        assert after[name] == [dict.fromkeys(row) | old for row, old in zip(after[name], kept, strict=True)], name


async def test_an_older_database_has_then_the_shape_of_a_new_one(old: Path, tmp_path: Path) -> None:
    """Else the next migration would have two kinds of schema 2 to start from."""
    for folder in (old, tmp_path / "new"):
        store = store_in(folder)
        store.open(LATER, LOADERS)
        await store.close()
    assert shape(old) == shape(tmp_path / "new")
    assert head(old) == (SCHEMA_VERSION, 2)


async def test_a_database_without_the_indexes_of_drivers_gets_them(tmp_path: Path) -> None:
    """Schema 2 was first written without them; then every list would look at everybody's history."""
    with closing(read(tmp_path)) as connection:
        connection.executescript(Path(__file__).with_name("schema_2.sql").read_text(encoding="utf-8"))
        for table in ("reservation", "session", "trip"):
            connection.execute(f"DROP INDEX {table}_driver")
    for folder in (tmp_path / "new", tmp_path):
        store = store_in(folder)
        store.open(LATER, LOADERS)
        await store.close()
    assert shape(tmp_path) == shape(tmp_path / "new")


async def test_an_older_database_then_works_for_trips(old: Path) -> None:
    """Prepared stops on its points, and trips of its own, also over the next restart."""
    store = store_in(old)
    recovered = store.open(LATER, LOADERS)
    author = Author(store, recovered)
    trips = TripAuthor(recovered)
    trip_id = "server2.trip.t1-1"
    stops = []
    for at in range(3):
        start_ms = NOW + (7 + at) * HOUR
        stop = await author.write(PrepareStop(trip_id, at, "ana", start_ms, start_ms + HOUR, ("server2.a",)), LATER)
        assert isinstance(stop, Reservation)
        stops.append(stop)
    await author.write(CommitStop(stops[0].id, trip_id), LATER + 1)
    await author.write(AbortStop(trip_id, 1), LATER + 2)
    trips.ver = author.ver
    begun, under_way = trips.life(1, UNDER_WAY["to be cancelled"])
    ended, over = trips.life(2, OVER["cancelled"])
    await store.append(Batch(begun + ended))
    await store.close()

    again = store_in(old)
    recovered = again.open(LATER, LOADERS)
    assert (recovered.epoch, recovered.loaded[load_trips]) == (3, [under_way])
    assert recovered.points["server1.a"].in_doubt == {(trip_id, 2): stops[2].id}
    assert await again.read(find_stops, trip_id) == stops
    assert [stop.status for stop in stops] == [
        ReservationStatus.RESERVED,
        ReservationStatus.REJECTED,
        ReservationStatus.PENDING,
    ]
    assert await again.read(find_trip, over.id) == over
    await again.close()


@contextmanager
def copies_at_every_statement(old: Path, into: Path) -> Iterator[list[Path]]:
    """Copy the files before every statement: what a process leaves that is killed there."""
    copies: list[Path] = []

    def copy(*_: Any) -> None:
        copies.append(copied(old, into / f"killed-{len(copies)}"))

    event.listen(Engine, "before_cursor_execute", copy)
    try:
        yield copies
    finally:
        event.remove(Engine, "before_cursor_execute", copy)


def copied(old: Path, folder: Path) -> Path:
    """Copy a database and its log as they are now. What only lives in shared memory is made anew by who opens it."""
    folder.mkdir()
    for name in ("server1.db", "server1.db-wal"):
        if (old / name).exists():
            shutil.copyfile(old / name, folder / name)
    return folder


async def check_whole(folder: Path) -> int:
    """The database is the old one or the new one; either way it opens, with all that was in it. Returns which."""
    before = shape(folder)
    schema, epoch = head(folder)
    assert (schema, epoch) in {(1, 1), (SCHEMA_VERSION, 2)}
    assert ("trip" in before["tables"]) is (schema == SCHEMA_VERSION)
    store = store_in(folder)
    recovered = store.open(LATER, LOADERS)
    await store.close()
    after = shape(folder)
    assert (before == after) is (schema == SCHEMA_VERSION)
    assert head(folder) == (SCHEMA_VERSION, epoch + 1)
    assert (recovered.ver, len(recovered.points["server1.a"].reservations)) == (13, 3)
    assert "trip" in after["tables"]
    return schema


@pytest.mark.long
async def test_a_node_killed_while_it_migrates_leaves_all_or_nothing(old: Path, tmp_path: Path) -> None:
    """Whatever statement was the last: half a migration would be neither the one nor the other program's database."""
    store = store_in(old)
    with copies_at_every_statement(old, tmp_path) as copies:
        store.open(LATER, LOADERS)
    last = copied(old, tmp_path / "migrated")
    await store.close()
    schemas = []
    schema_by_files: dict[tuple[bytes, ...], int] = {}  # most statements change only SQLite's cache, and no file
    for folder in [*copies, last]:
        files = tuple(path.read_bytes() for path in sorted(folder.iterdir()))
        if files not in schema_by_files:
            schema_by_files[files] = await check_whole(folder)
        schemas.append(schema_by_files[files])
    assert schemas == sorted(schemas)
    assert schemas.count(1) > 5
    assert schemas[-1] == SCHEMA_VERSION


@pytest.mark.long
async def test_a_power_loss_while_it_migrates_leaves_all_or_nothing(old, tmp_path, monkeypatch):
    """The log of the one transaction, cut anywhere."""
    store = store_in(old)
    with monkeypatch.context() as patch:
        patch.setattr(sqlite_file, "checkpoint", lambda _connection: None)  # the power fails before the checkpoint
        store.open(LATER, LOADERS)
    whole = copied(old, tmp_path / "whole")
    await store.close()
    log = (whole / "server1.db-wal").read_bytes()
    schemas = []
    for number in range(9):
        folder = copied(whole, tmp_path / f"cut-{number}")
        (folder / "server1.db-wal").write_bytes(log[: len(log) * number // 8])
        schemas.append(await check_whole(folder))
    assert schemas == sorted(schemas)
    assert set(schemas) == {1, SCHEMA_VERSION}
