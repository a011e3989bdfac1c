"""A node notices that its write-ahead log is lost, and only then. A copy of a running node's folder is what a kill leaves."""

import shutil
import sqlite3
from contextlib import closing
from uuid import uuid4

import pytest

from nodes.store.backup import back_up
from nodes.store.check import check_database
from tests.nodes.running import running_node

pytestmark = pytest.mark.writer_process


async def book(client, slots):
    return {(await client.reserve(minute=60 * slot, key=uuid4().hex)).body["id"] for slot in slots}


async def killed(tmp_path, source="live"):
    """Return the folder of a node that was killed after three bookings, and the bookings' ids."""
    async with running_node(tmp_path / source) as client:
        ids = await book(client, (1, 2, 3))
        return shutil.copytree(tmp_path / source, tmp_path / f"{source}-killed"), ids


async def alerts(client):
    return [alert["kind"] for alert in (await client.get("/v1/alerts")).body["items"]]


def keep_only(folder, *suffixes):
    for path in folder.iterdir():
        if path.suffix not in suffixes:
            path.unlink()


def last_issued_bill(folder):
    with closing(sqlite3.connect(folder / "server1.db")) as database:
        return database.execute("SELECT max(last_issued_bill) FROM restore").fetchone()[0]


@pytest.fixture(autouse=True)
async def node_with_a_point(tmp_path):
    async with running_node(tmp_path / "live") as client:
        await client.create()


@pytest.mark.parametrize("kept", [(".db",), (".db", ".lock", ".witness")])
async def test_a_lost_log_opens_an_alert_and_no_id_is_given_twice(tmp_path, caplog, kept):
    first, first_ids = await killed(tmp_path)
    keep_only(first, *kept)
    second, second_ids = await killed(tmp_path, first.name)
    assert "acknowledged changes may be lost" in caplog.text
    keep_only(second, *kept)
    async with running_node(second) as client:
        assert await alerts(client) == ["database_restored"]
        assert len(first_ids | second_ids | await book(client, (1, 2, 3))) == 9
    assert 20_000 <= last_issued_bill(second) < 21_000  # each loss skips 10,000 numbers, and one more for each second
    assert not check_database(second / "server1.db", None).findings


@pytest.mark.parametrize("reader", ["nobody", "backup", "sqlite"])
async def test_a_log_that_is_there_or_was_applied_opens_no_alert(tmp_path, reader):
    folder, _ = await killed(tmp_path)
    if reader == "backup":
        back_up(folder / "server1.db", tmp_path / "copy.db")
    if reader == "sqlite":
        last_issued_bill(folder)
    assert (folder / "server1.db-wal").exists() == (reader == "nobody")
    async with running_node(folder) as client:
        assert await alerts(client) == []
        assert (await client.reserve(minute=180, key="of-rui", driver_id="rui")).status == 409


async def test_the_file_of_a_stopped_node_is_complete(tmp_path):
    keep_only(tmp_path / "live", ".db")
    async with running_node(tmp_path / "live") as client:
        assert await alerts(client) == []
