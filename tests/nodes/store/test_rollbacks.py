"""Whatever old copy a node starts on, it gives no id again. It notices an old file, and takes no ordinary start for one."""

import shutil
import sqlite3
from contextlib import closing
from datetime import UTC, datetime

import pytest
from sqlalchemy import make_url

from nodes.config import NodeConfig
from nodes.runtime.assembly import Settings
from nodes.runtime.process import running
from nodes.store.backup import back_up, restore
from nodes.store.database import SqliteDatabase
from sim.worlds.postgres import Unavailable, replicated
from tests.nodes.running import running_node
from tests.support.waiting import wait_until

NOW_MS = 1_800_000_000_000
DAY_MS = 86_400_000


def id_epoch_at(folder, now_ms):
    with closing(SqliteDatabase(folder, "server1", answer_retention_s=60)) as database:
        recovered = database.open(now_ms, ())
    return recovered.epoch + recovered.id_offset


def execute(folder, statement):
    with closing(sqlite3.connect(folder / "server1.db")) as database, database:
        return database.execute(statement).fetchall()


def test_ids_follow_the_databases_age_and_never_go_back(tmp_path):
    starts_ms = (0, 10, DAY_MS, DAY_MS, -DAY_MS, 10**14, 2 * DAY_MS)
    epochs = [id_epoch_at(tmp_path, NOW_MS + after_ms) for after_ms in starts_ms]
    assert epochs == [1, 2, 86_400, 86_401, 86_402, 2**32, 2**32 + 1]


@pytest.mark.parametrize("former_id_epoch", [1, NOW_MS // 1000 + 60], ids=["counted", "a restore's time"])
def test_a_copied_folder_takes_another_number_than_the_start_that_it_has_lost(tmp_path, former_id_epoch):
    id_epoch_at(tmp_path / "live", NOW_MS)
    execute(tmp_path / "live", f"UPDATE node SET id_epoch = {former_id_epoch}")
    shutil.copytree(tmp_path / "live", tmp_path / "copy")
    lost = id_epoch_at(tmp_path / "live", NOW_MS + DAY_MS)
    assert former_id_epoch < lost < id_epoch_at(tmp_path / "copy", NOW_MS + DAY_MS + 1_000)


async def alerts_at_start(folder):
    async with running_node(folder) as client:
        return [alert["kind"] for alert in (await client.get("/v1/alerts")).body["items"]]


@pytest.mark.writer_process
@pytest.mark.parametrize("way", ["cold copy", "backup", "command"])
async def test_an_older_file_in_the_folder_is_one_restore(tmp_path, way):
    folder = tmp_path / "data"
    file = folder / "server1.db"
    copy = tmp_path / "monday.db"
    await alerts_at_start(folder)
    (shutil.copy if way == "cold copy" else back_up)(file, copy)
    assert await alerts_at_start(folder) == []
    if way == "command":
        with copy.open("rb") as stream:
            restore(stream, file, datetime.now(UTC), discards_newer=True)
    else:
        for path in folder.glob("server1.db*"):
            path.unlink()
        shutil.copy(copy, file)
    for _ in range(2):
        assert await alerts_at_start(folder) == ["database_restored"]
        assert execute(folder, "SELECT count(*) FROM restore") == [(1,)]


@pytest.mark.writer_process
async def test_a_file_that_moves_away_and_back_and_a_new_database_are_no_restores(tmp_path):
    home = tmp_path / "home"
    away = tmp_path / "away"
    away.mkdir()
    for source, target in (None, home), (home, away), (away, home):
        if source is not None:
            shutil.copy(source / "server1.db", target)
        assert await alerts_at_start(target) == []
    (home / "server1.db").unlink()
    assert await alerts_at_start(home) == []


@pytest.mark.long
@pytest.mark.parametrize("doubt", [None, "restarted", "asynchronous"])
async def test_a_failover_opens_no_alert_and_skips_numbers_only_if_it_may_have_lost_bills(doubt):
    async def restores_after_start(server):
        url = make_url(primary_url.replace(str(pair.servers[0].directory), str(server.directory)))
        url = url.update_query_dict({"port": str(server.port)}) if "port" in url.query else url.set(port=server.port)
        async with running(Settings(NodeConfig("server1"), port=0, database=url, accepts_async_replica=True)) as node:
            assert list(node.alerts.open_alerts()) == []
            return node.actor.journal.restored_ms is not None

    with replicated(shared_buffers="32MB") as pair:
        if isinstance(pair, Unavailable):
            pytest.skip(pair.reason)
        primary_url = pair.primary.new_database("failover")
        if doubt == "asynchronous":
            pair.primary.stop()
            pair.primary.start(shared_buffers="32MB", synchronous_standby_names="")
        assert not await restores_after_start(pair.primary)
        wait_until(lambda: pair.primary.sql("select state from pg_stat_replication") == "streaming")
        pair.primary.stop()
        pair.promote()
        wait_until(lambda: pair.primary.sql("select pg_is_in_recovery()") == "f")
        if doubt == "restarted":
            pair.primary.stop()
            pair.primary.start(shared_buffers="32MB")
        assert await restores_after_start(pair.primary) == (doubt is not None)
