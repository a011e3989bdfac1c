"""When a standby takes the lock at a real PostgreSQL, and when it must not."""

import asyncio
from collections import Counter

import psycopg
import pytest
from sqlalchemy import make_url

from nodes.config import Limits
from nodes.errors import StoreFailed, StoreTooNew
from nodes.store.postgres.election import LockSession
from nodes.store.schema_version import SCHEMA_VERSION
from tests.support import refusing
from tests.support.waiting import until

PATIENT = Limits(lease_s=500, takeover_silence_s=600)


@pytest.fixture(autouse=True)
def _frequent_looks(monkeypatch):
    monkeypatch.setattr("nodes.store.postgres.election._INSPECT_S", 0.02)
    monkeypatch.setattr("nodes.store.postgres.election._POLL_S", 0.01)


@pytest.fixture(scope="module")
def url(postgres_server):
    postgres_server.sql("create role stranger login; create role creator login")
    made = postgres_server.new_database("election")
    postgres_server.sql("grant create on database election to creator")
    yield make_url(made)
    postgres_server.sql("drop database election with (force)")


def with_hosts(url, first, second):
    return f"postgresql+psycopg://bench@/election?host={first},{second}&port={url.port},{url.port}"


async def until_one_waits(holder):
    """Return when a standby has seen the holder, and has tried for the lock."""
    trying = "select 1 from pg_stat_activity where datname = current_database() and query ~ '^select pg_try_advisory'"
    async with asyncio.timeout(60):
        while not await holder.value(trying):
            await asyncio.sleep(0.01)


async def test_a_lock_that_its_holder_releases_is_taken_at_once(url, compete):
    holder = await compete(url, PATIENT)
    waiting = compete(url, PATIENT)
    await until_one_waits(holder)
    assert not waiting.done()
    await holder.release()
    assert (
        await (await waiting).value(
            "select count(*) from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()"
        )
        == 1
    )


async def test_the_last_holders_lease_is_waited_out_when_the_server_has_lost_all_sessions(
    postgres_server, url, compete
):
    """As after a restart or failover. The holder may not have noticed yet."""
    holder = await compete(url)
    waiting = compete(url, Limits(lease_s=0.5, takeover_silence_s=600))
    await until_one_waits(holder)
    postgres_server.sql("select pg_terminate_backend(pid, 60000) from pg_stat_activity where datname = 'election'")
    connected_s = "select extract(epoch from now() - backend_start) from pg_stat_activity where pid = pg_backend_pid()"
    assert await (await waiting).value(connected_s) >= 0.5


@pytest.mark.parametrize(
    ("login", "options", "reason"),
    [
        ("stranger", "", "neither owns the schema"),
        ("creator", "", "could not replace a frozen process"),
        ("bench", "-c default_transaction_read_only=on", "read"),
    ],
)
async def test_a_standby_that_could_not_take_over_is_not_counted(url, compete, caplog, login, options, reason):
    holder = await compete(url)
    compete(url.set(username=login).update_query_dict({"options": options}), PATIENT)
    await until_one_waits(holder)
    await holder.renew()
    assert (holder.has_standby, reason in caplog.text) == (False, True)


async def test_a_server_that_would_hide_a_frozen_holder_is_refused(url, compete):
    with pytest.raises(StoreFailed, match="track_activities is off"):
        await compete(url.update_query_dict({"options": "-c track_activities=off"}))


async def test_only_a_newer_schema_keeps_a_process_from_the_lock(new_database, compete):
    url = new_database()
    for statement in (
        "create schema recarga_server1; create table recarga_server1.node (schema_version int)",
        f"insert into recarga_server1.node values ({SCHEMA_VERSION})",
        f"update recarga_server1.node set schema_version = {SCHEMA_VERSION + 1}",
    ):
        holder = await compete(url)
        await holder.connection.execute(statement)
        await holder.release()
    with pytest.raises(StoreTooNew):
        await compete(url)


async def test_a_server_that_is_down_is_waited_for(compete, caplog):
    waiting = compete(f"postgresql+psycopg://ana@{refusing.ADDRESS}/x")
    await until(lambda: waiting.done() or "keeps trying" in caplog.text)
    assert not waiting.done()


async def test_one_host_that_refuses_the_login_does_not_end_the_election(postgres_server, url, compete):
    """Over TCP, the server demands a password."""
    holder = await compete(with_hosts(url, "127.0.0.1", postgres_server.directory))
    assert await holder.value("select inet_client_addr()") is None


@pytest.mark.parametrize("timelines", [("1", "2"), (None, None)], ids=["two primaries", "none"])
async def test_a_standby_competes_only_at_the_primary_that_was_promoted_last(
    postgres_server, url, compete, monkeypatch, timelines
):
    """Two spellings of one server's address stand for two servers. The second one responds later."""
    first = str(postgres_server.directory)
    second = f"{postgres_server.directory}/."
    value_or = LockSession.value_or
    looks = Counter()
    sessions = {}

    async def with_timelines(session, sql, substitute):
        if "pg_is_in_recovery" not in sql:
            return await value_or(session, sql, substitute)
        host = session.connection.info.host
        await until(lambda: host == first or looks[first] >= 2)
        looks[host] += 1
        sessions[host] = session
        return timelines[host == second]

    await compete(url)  # it has the lock, so that the standby goes on trying
    monkeypatch.setattr(LockSession, "value_or", with_timelines)
    compete(with_hosts(url, first, second), PATIENT)
    await until(lambda: min(looks[first], looks[second]) >= 5)
    states = {host: session.connection.info.parameter_status("application_name") for host, session in sessions.items()}
    assert [host for host, state in states.items() if state.endswith("waiting")] == ([second] if timelines[1] else [])


async def test_a_statement_that_was_cancelled_is_not_taken_for_one_that_the_server_forbids(url, compete):
    holder = await compete(url)
    with pytest.raises(psycopg.errors.QueryCanceled):
        await holder.value_or("select pg_cancel_backend(pg_backend_pid()), pg_sleep(60)", "select 1")


async def test_a_renewal_that_no_synchronous_standby_has_confirmed_fails(url, compete, monkeypatch):
    """The server only warns of that, from a function of its own. Here PL/pgSQL's stands for it."""
    monkeypatch.setattr("nodes.store.postgres.election.STANDBY_WAIT", "exec_stmt_raise")
    holder = await compete(url)
    await holder.connection.execute("do $$ begin raise warning 'canceling wait'; end $$")
    with pytest.raises(StoreFailed, match="synchronous standby"):
        await holder.renew()
