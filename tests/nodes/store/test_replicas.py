"""A node refuses a PostgreSQL whose failover would lose acknowledged changes."""

import subprocess
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest
from sqlalchemy import URL, make_url

from nodes.config import NodeConfig
from nodes.errors import StoreFailed
from nodes.runtime.assembly import Settings
from nodes.runtime.process import running
from sim.worlds.postgres import Postgres, Unavailable, _started, find_postgres, postgres
from tests.support.waiting import wait_until

pytestmark = pytest.mark.long
SMALL = {"shared_buffers": "16MB", "wal_level": "logical"}
SENDERS = "select count(*) from pg_stat_replication where state = 'streaming'"


@pytest.fixture
def primary() -> Iterator[Postgres]:
    with postgres(**SMALL) as server:
        if isinstance(server, Unavailable):
            pytest.skip(server.reason)
        server.sql("create role plain login")
        yield server


def programs() -> Path:
    found = find_postgres()
    assert isinstance(found, Path)
    return found


def urls_of(primary: Postgres) -> list[URL]:
    """Return the URLs of a superuser's database, and of the database of a role without ``pg_monitor``."""
    plain = make_url(primary.new_database("of_plain", "owner plain")).set(username="plain")
    return [make_url(primary.new_database("of_superuser")), plain]


def wait_for(primary: Postgres, standbys: str) -> None:
    primary.sql(f"ALTER SYSTEM SET synchronous_standby_names = '{standbys}'")
    primary.sql("SELECT pg_reload_conf()")
    wait_until(lambda: primary.sql("SHOW synchronous_standby_names") == standbys)


async def start(url: URL, **changes: Any) -> None:
    with TemporaryDirectory() as folder:
        async with running(Settings(NodeConfig("server1"), port=0, data=Path(folder), database=url, **changes)):
            pass


@pytest.mark.parametrize("standby", [False, True])
async def test_an_asynchronous_replica_is_refused_until_it_is_accepted_or_synchronous(
    primary: Postgres, standby: bool
) -> None:
    urls = urls_of(primary)
    with _started(programs(), primary, SMALL):
        wait_until(lambda: primary.sql(SENDERS) == "1")
        for url in urls:
            with pytest.raises(StoreFailed, match=r"has a replica.*synchronous_standby_names.*--accept-async-replica"):
                await start(url, standby=standby)
        await start(urls[0], standby=standby, accepts_async_replica=True)
        wait_for(primary, "*")
        with pytest.raises(StoreFailed, match=r'logical subscriber.*"walreceiver"'):
            await start(urls[1], standby=standby)
        wait_for(primary, '"walreceiver"')
        wait_until(lambda: primary.sql("select sync_state from pg_stat_replication") == "sync")
        await start(urls[1], standby=standby)


async def test_the_name_of_a_subscriber_that_is_away_is_refused(primary: Postgres) -> None:
    _, url = urls_of(primary)
    primary.sql("select pg_create_logical_replication_slot('reports', 'pgoutput')")
    wait_for(primary, 'ANY 1 (db2,"Reports")')
    with pytest.raises(StoreFailed, match="logical subscriber"):
        await start(url)


async def test_the_wildcard_and_an_archivers_name_are_refused_also_where_no_subscriber_can_connect(
    primary: Postgres,
) -> None:
    _, url = urls_of(primary)
    physical = SMALL | {"wal_level": "replica"}
    primary.stop()
    primary.start(**physical)
    with _started(programs(), primary, physical):
        wait_until(lambda: primary.sql(SENDERS) == "1")
        for names in ("*", "walreceiver, pg_receivewal"):
            wait_for(primary, names)
            with pytest.raises(StoreFailed, match=r'WAL archiver.*"walreceiver"'):
                await start(url)


async def test_several_hosts_are_refused_while_the_replica_is_down(primary: Postgres, tmp_path: Path) -> None:
    primary.new_database("two")
    url = make_url(f"postgresql+psycopg://bench@/two?host={primary.directory},{tmp_path}&port={primary.port},1")
    with pytest.raises(StoreFailed, match="names several servers"):
        await start(url)


async def test_backup_tools_and_logical_subscribers_are_no_replicas(primary: Postgres, tmp_path: Path) -> None:
    urls = urls_of(primary)
    login = ["-h", str(primary.directory), "-p", str(primary.port), "-U", "bench"]
    logical = ["-d", "postgres", "--slot", "changes", "--create-slot", "--start", "-f", tmp_path / "changes"]
    commands = [[programs() / "pg_receivewal", "-D", tmp_path], [programs() / "pg_recvlogical", *logical]]
    tools = [subprocess.Popen([*command, *login]) for command in commands]
    try:
        wait_until(lambda: primary.sql(SENDERS) == "2")
        for url in urls:
            await start(url)
    finally:
        for tool in tools:
            tool.kill()
            tool.wait()
