"""A store acknowledges nothing into a file that a restart would not find."""

import shutil
import sqlite3
from contextlib import closing

import pytest

from nodes.errors import StoreCorrupt, StoreError, StoreFailed
from nodes.node import LOADERS
from nodes.ports import Batch
from nodes.store.backup import back_up
from nodes.store.sql_store import SqlStore
from tests.nodes.contracts.author import created


def swap_folder(data):
    shutil.copytree(data.rename(data.with_name("old")), data)


def swap_file(data):
    back_up(data / "server1.db", data / "copy.db")
    (data / "copy.db").replace(data / "server1.db")


def delete_log(data):
    (data / "server1.db-wal").unlink()


def make_backup(data):
    back_up(data / "server1.db", data / "copy.db")


def vacuum(data):
    with closing(sqlite3.connect(data / "server1.db")) as connection:
        connection.executescript("VACUUM; PRAGMA wal_checkpoint(TRUNCATE)")


def move_behind_link(data):
    data.symlink_to(data.rename(data.with_name("elsewhere")))


async def write_around(data, act):
    store = SqlStore(data, "server1", answer_retention_s=60)
    store.open(1_800_000_000_000, LOADERS)
    try:
        await store.append(Batch([created(1, "server1.a")]))
        act(data)
        await store.append(Batch([created(2, "server1.b")]))
        assert await store.wipe()
        await store.append(Batch([created(3, "server1.c")]))
    finally:
        await store.close()


@pytest.mark.parametrize("act", [shutil.rmtree, swap_folder, swap_file, delete_log])
async def test_the_next_commit_fails_and_leaves_what_was_acknowledged(tmp_path, act):
    with pytest.raises(StoreFailed, match="deleted, moved or replaced"):
        await write_around(tmp_path / "data", act)
    if act is swap_file:
        with pytest.raises(StoreCorrupt, match="move the log out of the folder"):
            back_up(tmp_path / "data/server1.db", tmp_path / "found.db")
        (tmp_path / "data/server1.db-wal").rename(tmp_path / "log")
    if act is not shutil.rmtree:
        assert back_up(tmp_path / "data/server1.db", tmp_path / "found.db") in (1, 2)


@pytest.mark.parametrize("act", [make_backup, vacuum, move_behind_link])
async def test_maintenance_and_symbolic_links_do_no_harm(tmp_path, act):
    data = tmp_path / "data"
    data.mkdir()
    if act is not move_behind_link:
        (data / "server1.db").symlink_to(tmp_path / "real.db")
    await write_around(data, act)
    assert back_up(data / "server1.db", tmp_path / "found.db") == 3


def leave_nothing(_database, _backup):
    pass


def leave_empty_file(database, _backup):
    database.touch()


def leave_backup(database, backup):
    shutil.copy(backup, database)


@pytest.mark.parametrize("replace", [leave_nothing, leave_empty_file, leave_backup])
async def test_a_reader_that_connects_just_as_the_file_is_moved_away_spares_the_log(tmp_path, monkeypatch, replace):
    database, away, backup = (tmp_path / name for name in ("data #1?/server1.db", "away.db", "backup.db"))
    store = SqlStore(database.parent, "server1", answer_retention_s=60)
    store.open(1_800_000_000_000, LOADERS)
    back_up(database, backup)
    await store.append(Batch([created(1, "server1.a")]))
    connect = sqlite3.connect

    def move_and_connect(*arguments, **options):
        database.replace(away)
        replace(database, backup)
        return connect(*arguments, **options)

    with monkeypatch.context() as patch:
        patch.setattr(sqlite3, "connect", move_and_connect)
        patch.setattr(sqlite3.dbapi2, "connect", move_and_connect)
        with pytest.raises(StoreError):
            await store.read(lambda connection: connection.exec_driver_sql("SELECT ver FROM node").all())
    await store.close()

    assert database.exists() == (replace is not leave_nothing)
    away.replace(database)
    assert back_up(database, tmp_path / "found.db") == 1
