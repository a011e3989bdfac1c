"""A start reads nothing that grows with history, and still notices damage."""

import asyncio
import re
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest
from sqlalchemy import URL, Engine, event, make_url

from bench.one_node.history_database import write_history
from nodes.errors import StoreCorrupt
from nodes.node import LOADERS
from nodes.store.queries import find_readings
from nodes.store.sql_store import SqlStore
from nodes.store.sqlite import file, writer_program
from tests.nodes.running import running_node
from tests.nodes.store.older_databases import connected, write_older
from tests.support.waiting import until

STATE = {
    *("node", "charging_point", "company", "station", "card", "card_withdrawal", "site", "allotment", "bill_due"),
    *("alert", "webhook_message", "tariff", "driver_group", "driver_notice", "idempotency_key", "retention"),
    "clock_mark",
    "clock_step",
    "known_node",
    "restore",
    *("erasure", "partner", "contract", "guest_card", "contact", "sent_mail", "ocpi_party", "ocpi_location"),
}
"""Tables that hold what is in force, or what operators have defined. A start may read them whole."""
LOOKUPS = {
    "SEARCH journal",  # the last row
    "SEARCH bill",
    "SEARCH journal USING INTEGER PRIMARY KEY (rowid>?)",  # with a limit
    "SCAN reservation USING INDEX reservation_in_force",
    "SEARCH session USING INDEX session_ended (ended_ms=?)",
    "SEARCH session USING INDEX session_ended (ended_ms>?)",
    "SCAN session USING INDEX session_open",
    "SCAN partner_bill USING INDEX partner_bill_disputed",
    "SEARCH partner_authorization USING INDEX partner_authorization_open (until_ms>?)",
    "SCAN waiting_entry USING INDEX waiting_entry_open",
    "SCAN ocpi_session USING INDEX ocpi_session_unsettled",
    "SCAN trip USING INDEX trip_under_way",
    "SEARCH invitation USING INDEX invitation_expires (expires_ms>?)",
    "SEARCH session USING INDEX sqlite_autoindex_session_1 (id=?)",
    "SEARCH session USING INDEX session_transaction (station_id=? AND transaction_id=?)",
    "SEARCH session USING INDEX session_point (point_id=?)",  # with a limit
    "SEARCH bill USING INDEX bill_session (session_id=?)",
    "SEARCH later USING INDEX bill_replaces (replaces=?)",
}
"""The only ways in which it may read other tables."""


@contextmanager
def queries() -> Iterator[list[tuple[str, Any]]]:
    """Collect the queries of all connections, with their parameters."""
    found: list[tuple[str, Any]] = []

    def collect(_connection: Any, _cursor: Any, statement: str, parameters: Any, *_: Any) -> None:
        if statement.lower().startswith(("select", "with")) and "sqlite_" not in statement and "pg_" not in statement:
            found.append((statement, parameters))

    event.listen(Engine, "before_cursor_execute", collect)
    try:
        yield found
    finally:
        event.remove(Engine, "before_cursor_execute", collect)


async def first_seconds(folder: Path, url: URL | None, session_id: str) -> list[tuple[str, Any]]:
    """Return the queries of a node that starts, settles a due bill, and hears from a station and a peer."""
    with connected(url or folder) as connection:
        connection.exec_driver_sql(f"insert into bill_due values ('{session_id}', 0, false)")
    with queries() as found:
        async with running_node(folder, database=url) as client:
            await until(lambda: session_id not in client.node.billing.issuer.due)
            await client.send("PUT", "/v1/stations/CP1", {"registration": "ACCEPTED"})
            async with client.session.ws_connect(f"{client.url}/ocpp/CP1", protocols=["ocpp1.6"]) as station:
                stop = {"transactionId": 7, "meterStop": 1, "timestamp": "2026-11-02T07:00:00Z"}
                boot = {"chargePointVendor": "Acme", "chargePointModel": "M1"}
                for action, payload in (("BootNotification", boot), ("StopTransaction", stop)):
                    await station.send_json([2, action, action, payload])
                    while (message := await station.receive_json())[0] == 2:
                        await station.send_json([3, message[1], {"status": "Accepted"}])
            for path in ("/v1/alerts", "/v1/snapshot", "/v1/journal?limit=1", "/v1/points", "/metrics"):
                assert (await client.get(path)).status == 200
    return found


async def test_on_sqlite_a_start_reads_history_only_by_index(tmp_path: Path) -> None:
    """Without statistics, SQLite's plans don't depend on the number of rows."""
    write_older(tmp_path, 10)
    store = SqlStore(tmp_path, "server1", answer_retention_s=60)
    store.open(0, LOADERS)  # the upgrade may read everything
    await store.close()
    found = await first_seconds(tmp_path, None, "server1.praia-01.s4-3")
    with closing(sqlite3.connect(tmp_path / "server1.db")) as database:
        steps = {row[3] for query, values in found for row in database.execute(f"explain query plan {query}", values)}
    reads = {each for each in steps if (step := re.match(r"(?:SCAN|SEARCH) (\w+)", each)) and step[1] not in STATE}
    assert len(found) > 20
    assert reads <= LOOKUPS


@pytest.mark.long
async def test_on_postgresql_a_start_reads_few_rows(tmp_path: Path, new_database: Any) -> None:
    url = make_url(new_database())
    await asyncio.to_thread(write_history, url, 2, 250)
    found = await first_seconds(tmp_path, url, "server1.p0.s1-3")

    def rows_read(plan: dict[str, Any]) -> float:
        own = (plan["Actual Rows"] + plan.get("Rows Removed by Filter", 0)) * plan["Actual Loops"]
        return max([own, *map(rows_read, plan.get("Plans", ()))])

    assert len(found) > 20
    with connected(url) as connection:
        for query, values in found:
            (explained,) = connection.exec_driver_sql(f"explain (analyze, format json) {query}", values).scalar()
            assert rows_read(explained["Plan"]) < 20, (query, explained)


async def test_damage_in_a_large_file_fails_the_read_that_meets_it_and_every_start_after_that(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    await asyncio.to_thread(write_history, tmp_path, 1, 3)
    monkeypatch.setattr(file, "_CHECKED_BYTES_MAX", 0)
    path = tmp_path / "server1.db"
    with closing(sqlite3.connect(path)) as database:
        (page,) = database.execute("select rootpage from sqlite_master where name = 'reading'").fetchone()
    sound = path.read_bytes()
    path.write_bytes(sound[: (page - 1) * 4096] + bytes(4096) + sound[page * 4096 :])
    store = SqlStore(tmp_path, "server1", answer_retention_s=60)
    store.open(0, LOADERS)
    with pytest.raises(StoreCorrupt, match="recarga check"):
        await store.read(find_readings, "server1.p0.s1-3")
    await store.close()
    for _ in range(2):
        with pytest.raises(StoreCorrupt, match="recarga check"):
            SqlStore(tmp_path, "server1", answer_retention_s=60).open(0, LOADERS)
    path.write_bytes(sound)
    store = SqlStore(tmp_path, "server1", answer_retention_s=60)
    store.open(0, LOADERS)
    await store.close()
    assert not (tmp_path / "server1.damaged").exists()


def test_the_log_of_a_quiet_node_shrinks_after_a_long_reader(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(writer_program, "_CHECKPOINT_S", 0.0)
    path = str(tmp_path / "a.db")
    log = tmp_path / "a.db-wal"
    settings = (*file.DURABLE, "PRAGMA synchronous = OFF")
    writer = sqlite3.connect(path, isolation_level=None)
    for setting in settings:
        writer.execute(setting)
    checkpoints = writer_program.Checkpoints(writer, path, settings)

    def commit(size: int) -> None:
        writer.execute("insert into data values (zeroblob(?))", (size,))
        checkpoints.after_commit()
        if checkpoints._thread is not None:
            checkpoints._thread.join()

    writer.execute("create table data (value)")
    with closing(sqlite3.connect(path, isolation_level=None)) as reader:
        reader.execute("begin")
        reader.execute("select * from data").fetchall()
        for _ in range(3):
            commit(9_000_000)
        assert log.stat().st_size > 27_000_000
    for _ in range(4):
        commit(1)
    assert log.stat().st_size <= 20_000_000
    checkpoints.close()
