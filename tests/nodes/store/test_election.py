"""Processes that compete for a node's lock at real PostgreSQL servers, and URLs with several hosts."""

import asyncio
from collections.abc import Callable

import pytest
from sqlalchemy import make_url

from bench.postgres import Postgres, Unavailable
from nodes.errors import ConfigError, StoreError, StoreFailed, StoreTooNew
from nodes.node import LOADERS
from nodes.store.postgres.election import LockSession
from nodes.store.postgres.url import each_host, parameters, parse_database_url, without_password
from sim.worlds.postgres import replicated
from tests.nodes.contracts.author import NOW, numbered_batch
from tests.nodes.store.elections import IMPATIENT, Compete, store_of
from tests.nodes.store.postgres_stores import store_at
from tests.support import refusing
from tests.support.waiting import until


async def still_waits(task: asyncio.Task[LockSession]) -> bool:
    """Whether it waits after several looks at the holder."""
    await asyncio.wait([task], timeout=1.5)
    return not task.done()


@pytest.mark.parametrize(
    ("text", "places"),
    [
        ("ana:a,b:c@h1:1,h2:2/db?sslmode=require", ["h1 1", "h2 2"]),
        ("ana:a,b:c@[::1]:1,h2/db", ["::1 1", "h2 5432"]),
        ("ana:a,b:c@/db?host=h1:1&host=h2:2", ["h1 1", "h2 2"]),
        ("ana:a,b:c@/db?host=h1,h2&port=1,2", ["h1 1", "h2 2"]),
        ("ana:a,b:c@h1,h2:2/db", ["h1 2", "h2 2"]),
        ("ana:a,b:c@h1:1/db", ["h1 1"]),
    ],
)
def test_several_hosts_are_read_as_libpq_and_sqlalchemy_write_them(text: str, places: list[str]) -> None:
    url = parse_database_url(f"postgresql://{text}")
    each = [parameters(host) for host in each_host(url)]
    assert [f"{one['host']} {one['port']}" for one in each] == places
    assert {(one["user"], one["password"], one["dbname"]) for one in each} == {("ana", "a,b:c", "db")}
    assert "a,b" not in without_password(url)


@pytest.mark.parametrize("text", ["h1:1,/db", "h1:x,h2:2/db", "/db?host=h1,h2&port=1,2,3", "x:y,z@h1:1,h2:2/db"])
def test_wrong_lists_of_hosts_are_refused_without_the_password(text: str) -> None:
    with pytest.raises(ConfigError, match="--database-url") as raised:
        parse_database_url(f"postgresql://ana:s3cret@{text}")
    assert "s3cret" not in str(raised.value)


async def test_a_refused_login_is_an_error_at_once(postgres_server: Postgres, compete: Compete) -> None:
    hosts = f"{refusing.ADDRESS},127.0.0.1:{postgres_server.port}"
    url = parse_database_url(f"postgresql://bench:s3cret@{hosts}/postgres")
    with pytest.raises(StoreFailed, match="password authentication failed") as raised:
        await compete(url.render_as_string(hide_password=False))
    assert "s3cret" not in str(raised.value)


@pytest.mark.long
async def test_a_silent_holder_loses_all_its_sessions(
    postgres_server: Postgres, new_database: Callable[[], str], compete: Compete
) -> None:
    """And it cannot open the database again. An ordinary role may do all that."""
    url = new_database().replace("//bench@", "//elected@")
    postgres_server.sql(f"create role elected login; grant create on database {make_url(url).database} to elected")
    first = await compete(url)
    first.is_serving.register(lambda: True)
    await first.renew()
    old = store_of(first)
    late = store_of(first)
    old.open(NOW, LOADERS)
    second = await compete(url, IMPATIENT)
    assert second.follows_serving
    with pytest.raises(StoreError):
        await first.renew()
    with pytest.raises(StoreError):
        await old.append(numbered_batch(1, 0))
    with pytest.raises(StoreFailed, match="lost its lease"):
        late.open(NOW, LOADERS)
    new = store_of(second)
    assert new.open(NOW, LOADERS).epoch == 2
    await asyncio.gather(old.close(), new.close())


@pytest.mark.long
async def test_a_process_without_the_option_is_waited_for(new_database: Callable[[], str], compete: Compete) -> None:
    url = new_database()
    plain = store_at(make_url(url))
    plain.open(NOW, LOADERS)
    waiting = compete(url, IMPATIENT)
    assert await still_waits(waiting)
    await plain.append(numbered_batch(1, 0))
    await plain.close()
    assert not (await waiting).follows_serving


@pytest.mark.long
async def test_an_older_standby_ends_when_the_database_is_upgraded(
    postgres_server: Postgres, new_database: Callable[[], str], compete: Compete
) -> None:
    url = new_database()
    store = store_of(await compete(url))
    store.open(NOW, LOADERS)
    waiting = compete(url)
    postgres_server.sql("update recarga_server1.node set schema_version = 999", make_url(url).database or "")
    with pytest.raises(StoreTooNew, match=r"newer Recarga has upgraded it \(schema 999"):
        await waiting
    await store.close()


@pytest.mark.long
async def test_the_promoted_server_is_found_while_the_old_primary_still_runs(compete: Compete) -> None:
    """There the holder's renewal waits, and nobody throws it out. Everything that was acknowledged is on the new one."""
    with replicated(shared_buffers="32MB") as pair:
        if isinstance(pair, Unavailable):
            pytest.skip(pair.reason)
        old, new = pair.servers
        url = pair.new_database("split").removesuffix("&target_session_attrs=read-write")
        reversed_url = make_url(url).update_query_dict(
            {"host": f"{new.directory},{old.directory}", "port": f"{new.port},{old.port}"}
        )
        plain = store_at(reversed_url)  # it finds the primary, too
        plain.open(NOW, LOADERS)
        await plain.append(numbered_batch(1, 0))
        await plain.close()

        first = await compete(url)
        new.stop()
        renewing = asyncio.ensure_future(first.renew())
        await until(lambda: old.sql("select 1 from pg_stat_activity where wait_event = 'SyncRep'"))
        waiting = compete(url, IMPATIENT)
        assert await still_waits(waiting)
        new.start(primary_conninfo="")
        pair.promote()
        second = await waiting
        assert not second.follows_serving
        store = store_of(second)
        assert store.open(NOW, LOADERS).ver == 3
        await store.close()
        assert not renewing.done()
        old.sql("select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'")
        with pytest.raises(StoreFailed, match="synchronous standby"):
            await renewing
