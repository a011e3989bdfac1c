"""A read of the database that fails costs its request, and nothing else."""

import asyncio
import sqlite3
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

import psycopg
import pytest
from sqlalchemy import make_url

from bench.postgres import Postgres
from nodes.config import Limits, NodeConfig
from nodes.domain.commands import ClearFault, ReportFault
from nodes.errors import StoreCorrupt
from nodes.store.postgres.url import parameters
from tests.nodes.features.billing.charges import DAY_S, bills, unreported
from tests.nodes.features.history.erasures import columns_with, erase, progress
from tests.nodes.features.stations import virtual_site
from tests.nodes.features.stations.virtual_site import VirtualSite, play
from tests.nodes.running import running_node
from tests.support.waiting import until

_READS = ("/v1/bills", "/v1/charges", "/v1/journal?after_ver=0", "/v1/export/journal")


@pytest.mark.slow
async def test_a_node_without_a_free_connection_or_with_a_cancelled_query_goes_on(
    tmp_path: Path, postgres_server: Postgres, new_database: Callable[[], str], caplog: pytest.LogCaptureFixture
) -> None:
    admin = make_url(new_database())
    role = f"{admin.database}_reader"
    sql = partial(asyncio.to_thread, postgres_server.sql)
    await sql(f"create role {role} login; alter database {admin.database} owner to {role}")
    sessions = f"from pg_stat_activity where usename = '{role}'"
    end_readers = f"select pg_terminate_backend(pid, 60000) {sessions} and pid not in (select pid from pg_locks)"
    async with running_node(tmp_path, database=admin.set(username=role)) as client:
        await client.create()
        assert (await client.get("/v1/bills")).status == 200
        await sql(end_readers)
        assert (await client.get("/v1/bills")).status == 200  # the pool connects again

        await sql(f"alter role {role} connection limit 1")
        await sql(end_readers)
        for path in _READS:
            reply = await client.get(path)
            assert (reply.status, reply.problem, reply.headers["Retry-After"]) == (503, "store-failed", "5"), path
        assert (await client.get("/v1/events?after_ver=0")).status == 200  # it ends in order
        assert (await client.reserve()).status == 201
        await sql(f"alter role {role} connection limit -1")

        for stop in ("pg_cancel_backend", "pg_terminate_backend"):
            with psycopg.connect(**parameters(admin)) as other:
                other.execute("lock table recarga_server1.bill")
                reading = asyncio.ensure_future(client.get("/v1/bills"))
                await until(partial(postgres_server.sql, f"select {stop}(pid) {sessions} and wait_event_type = 'Lock'"))
                assert (await reading).status == 503
        assert [(await client.get(path)).status for path in _READS] == [200] * len(_READS)
        assert not client.node.failed.done()
    assert "Traceback" not in caplog.text
    assert caplog.text.count("a read failed") <= 2  # once a minute


async def test_only_a_damaged_file_stops_a_node_that_reads(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        await client.create()
        with closing(sqlite3.connect(tmp_path / "server1.db", isolation_level=None)) as other:
            other.execute("alter table journal rename to elsewhere")
            assert (await client.get("/v1/journal?after_ver=0")).status == 503
            other.execute("alter table elsewhere rename to journal")
            assert (await client.get("/v1/journal?after_ver=0")).status == 200
            assert not client.node.failed.done()
            other.executescript(
                "pragma writable_schema = on; update sqlite_master set rootpage = 99999 where name = 'journal';"
                "pragma schema_version = 999"
            )
        assert (await client.get("/v1/journal?after_ver=0")).status == 503
        assert isinstance(client.node.failed.result(), StoreCorrupt)


class Reads:
    """Makes the reads of a node in virtual time fail."""

    def __init__(self, place: VirtualSite, fails: Callable[[int], bool] = lambda _number: True) -> None:
        self.fails = fails
        self.count = 0
        store: Any = place.node.store
        store._buggify = self

    def __call__(self, _place: str) -> bool:
        self.count += 1
        return self.fails(self.count)

    def mend(self) -> None:
        self.fails = lambda _number: False


def test_a_bill_that_is_due_is_issued_when_reads_work_again(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        await unreported(place)
        reads = Reads(place)
        await asyncio.sleep(DAY_S + 600)
        assert 0 < reads.count < DAY_S / 25  # with pauses
        reads.mend()
        await asyncio.sleep(31)
        assert await bills(place, "energy_wh") == [(4_000,)]
        assert not place.node.failed.done()

    play(tmp_path, story)


def test_a_station_gets_no_answer_and_its_repeated_report_is_billed(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        closed = []
        box.close = lambda code, _reason: closed.append(code)  # type: ignore[method-assign,assignment] # records it
        reads = Reads(place)
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(60):
                await box.begin()
        assert (closed, (await place.point())["session_id"]) == ([1013], None)
        reads.mend()
        box = await place.box()
        assert await box.begin(ago_s=600) == "Accepted"
        await box.end(2_000)
        assert await bills(place, "energy_wh") == [(1_000,)]

    play(tmp_path, story)


def test_the_stop_of_a_station_that_hangs_up_outlasts_some_failed_reads(tmp_path: Path) -> None:
    async def story(place: VirtualSite) -> None:
        box = await unreported(place)
        reads = Reads(place, lambda number: number <= 30)
        box.transaction = -1  # so that the stop is compared with stored sessions
        ending = asyncio.ensure_future(box.end(6_000))
        await asyncio.sleep(0.05)
        box.disconnect()
        ending.cancel()
        await asyncio.sleep(200)
        assert reads.count > 30
        assert await bills(place, "energy_wh") == [(5_000,)]

    play(tmp_path, story)


@pytest.mark.parametrize("failing", [1, 2, 5, 9])
def test_an_erasure_goes_on_whichever_read_fails(tmp_path: Path, failing: int) -> None:
    async def story(place: VirtualSite) -> None:
        box = await place.box()
        await box.begin(ago_s=600)
        await box.end(1_500)
        await asyncio.sleep(600)
        await place.node.stations.registry.delete("CP1")
        reads = Reads(place, lambda number: number == failing)
        await erase(place)
        assert (await progress(place), columns_with(tmp_path, "ana")) == ("done", set())
        assert reads.count > failing
        assert not place.node.failed.done()

    play(tmp_path, story)


def test_archiving_goes_on_without_an_alert(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    limits = Limits(archive_check_s=300)
    config = partial(NodeConfig, keep_history_s=600, archive=tmp_path / "archive", limits=limits)
    monkeypatch.setattr(virtual_site, "NodeConfig", config)

    async def story(place: VirtualSite) -> None:
        await asyncio.sleep(1)
        reads = Reads(place)
        await asyncio.sleep(600)
        await place.ask(ReportFault("cable"))
        await place.ask(ClearFault())
        await asyncio.sleep(1_000)
        assert (place.node.history.archiver.failure, place.node.history.archiver.state.removed_ver) == (None, 0)
        reads.mend()
        await asyncio.sleep(40)
        assert place.node.history.archiver.state.removed_ver > 0

    play(tmp_path, story)
