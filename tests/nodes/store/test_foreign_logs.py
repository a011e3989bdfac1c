"""A write-ahead log is read as SQLite reads it, and a foreign log costs no booking without consent."""

import shutil
import sqlite3
from contextlib import closing
from datetime import UTC, datetime
from random import Random

import pytest

from nodes.errors import StoreFurther, StoreLogForeign
from nodes.store.backup import back_up, restore
from nodes.store.check import check_database
from nodes.store.sqlite.log_guard import check_log, log_files
from nodes.store.sqlite.writer_program import stamp, stamps_of_log
from tests.nodes.running import running_node


def connected(path, **options):
    return closing(sqlite3.connect(path, isolation_level=None, **options))


@pytest.mark.parametrize("seed", range(40))
def test_a_torn_log_ends_at_the_commit_that_sqlite_recovers(tmp_path, seed):
    rng = Random(seed)
    live, killed = (tmp_path / name for name in ("live.db", "killed.db"))
    with connected(live) as connection:
        connection.executescript("PRAGMA journal_mode = WAL; CREATE TABLE t (x)")
        logs = []
        for _ in range(2):  # the second log overwrites the first
            connection.execute("PRAGMA wal_checkpoint(RESTART)")
            (first,) = connection.execute("PRAGMA user_version").fetchone()
            shutil.copy(live, killed)
            for _ in range(4):
                connection.execute("BEGIN")
                connection.execute("INSERT INTO t VALUES (?)", (rng.randbytes(rng.randrange(9_000)),))
                stamp(connection)
                connection.execute("COMMIT")
            logs.append(log_files(live)[0].read_bytes())
    former, anew = logs
    written = 32 + rng.randrange(12) * 4_120 + rng.choice([0, 24, 60, rng.randrange(4_120)])
    log, _ = log_files(killed)
    log.write_bytes(anew[:written] + rng.choice([former[written:], b""]))

    stamps = stamps_of_log(str(log))
    check_log(killed)
    with connected(killed) as connection:
        assert connection.execute("PRAGMA user_version").fetchone() == ([first, *stamps][-1],)


@pytest.fixture
async def folders(tmp_path):
    """A backup with 2 bookings, copies of the running node with 2 and with 5, and the stopped node with 5."""
    async with running_node(tmp_path / "stopped") as client:
        await client.create()
        for number in range(1, 6):
            await client.reserve(minute=60 * number)
            if number == 2:
                back_up(tmp_path / "stopped/server1.db", tmp_path / "backup.db")
                shutil.copytree(tmp_path / "stopped", tmp_path / "early")
    async with running_node(tmp_path / "stopped") as client:
        await client.send("PATCH", "/v1/points/server1.centro-01", {"name": "An event for the log"})
        shutil.copytree(tmp_path / "stopped", tmp_path / "late")
    return tmp_path


def value_in(database, query):
    with connected(database) as connection:
        return connection.execute(query).fetchone()[0]


def test_a_restore_compares_with_a_database_beside_an_older_log(folders):
    shutil.copy(folders / "stopped/server1.db", folders / "early")
    database = folders / "early/server1.db"
    before = [path.read_bytes() for path in (database, *log_files(database))]
    with (folders / "backup.db").open("rb") as copy, pytest.raises(StoreFurther, match="reservations: 3"):
        restore(copy, database, datetime.now(UTC))
    assert [path.read_bytes() for path in (database, *log_files(database))] == before

    with (folders / "backup.db").open("rb") as copy:
        done = restore(copy, database, datetime.now(UTC), discards_newer=True)
    assert value_in(done.kept, "SELECT count(*) FROM reservation") == 5
    assert value_in(database, "SELECT epoch FROM node") == value_in(done.kept, "SELECT epoch FROM node") > 1
    assert done.kept_log.read_bytes() == before[1]


def test_the_advice_for_a_newer_file_loses_nothing(folders):
    shutil.copy(folders / "stopped/server1.db", folders / "early")
    database = folders / "early/server1.db"
    with pytest.raises(StoreLogForeign, match=r"is newer than .* move the log out .* server1.db-shm") as refusal:
        check_log(database)
    assert "damage" not in str(refusal.value)
    assert check_database(database, "server1").has_foreign_log
    for path in log_files(database):
        path.unlink()
    assert check_database(database, "server1").findings == []
    assert value_in(database, "SELECT count(*) FROM reservation") == 5


@pytest.mark.parametrize(
    ("change", "advice"),
    [
        ("", "is older than .* put the original file back"),
        ("UPDATE node SET created_ms = 1, ver = 99", "neither is known to be newer"),
        ("DROP TABLE node", "is older than"),
    ],
)
def test_another_file_is_never_called_newer(folders, change, advice):
    with connected(folders / "backup.db") as connection:
        connection.execute(change)
    shutil.copy(folders / "backup.db", folders / "late/server1.db")
    with pytest.raises(StoreLogForeign, match=advice):
        check_log(folders / "late/server1.db")


def test_a_log_without_its_file_is_kept_for_the_original(folders):
    (folders / "late/server1.db").unlink()
    with pytest.raises(StoreLogForeign, match=r"is missing, .* put the original file back"):
        check_log(folders / "late/server1.db")


def test_a_log_with_a_torn_header_has_no_commits(folders):
    log, _ = log_files(folders / "late/server1.db")
    content = log.read_bytes()
    assert stamps_of_log(str(log))
    log.write_bytes(content[:12] + b"torn" + content[16:])
    assert stamps_of_log(str(log)) == []
