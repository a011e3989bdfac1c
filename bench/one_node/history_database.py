"""Writes years of history quickly: the node's rules make one charge, and the database multiplies its rows."""

import asyncio
import time
from pathlib import Path

from sqlalchemy import URL, Connection, NullPool, create_engine, update

from nodes.domain.apply import apply_event
from nodes.domain.billing.bill import bill_id
from nodes.domain.billing.rules import session_bill
from nodes.domain.commands import Command, CreatePoint, Meter, PlugIn, Reserve, Stop
from nodes.domain.decide import decide
from nodes.domain.point import Connector, Location, Point, PointSpec, Terms
from nodes.domain.refusals import Refusal
from nodes.domain.stations.readings import Reading
from nodes.ports import Batch, JournalEvent
from nodes.store.models import Row, SessionRow
from nodes.store.row_conversion import snapshot
from nodes.store.sql_store import SqlStore
from nodes.store.sqlite.file import sqlite_url

CHARGES_PER_DAY = 4
"""At each point."""
READINGS = 50
"""Of each charge, one a minute."""
_EVENTS = READINGS + 3
_MINUTE_MS = 60_000
_DAY_MS = 86_400_000
_TERMS = Terms(min_window_s=60, horizon_s=366 * 86_400)
"""As ``bench.node`` needs them."""
_TABLES = ("reservation", "session", "reading", "bill", "journal")


def write_history(place: Path | URL, points: int, days: int) -> None:
    """Write the database of server1: points ``p0``, ``p1``, … with stations' charges of that many days, up to now."""
    asyncio.run(_write_first_charge(place, points, time.time_ns() // 1_000_000 - days * _DAY_MS - 60 * _MINUTE_MS))
    is_sqlite = isinstance(place, Path)
    url = sqlite_url(place / "server1.db") if isinstance(place, Path) else place
    with create_engine(url, isolation_level="AUTOCOMMIT", poolclass=NullPool).connect() as connection:
        for setting in _SQLITE if is_sqlite else ("set search_path = recarga_server1",):
            connection.exec_driver_sql(setting)
        of_station = {"station_id": "server1.p0", "transaction_id": "server1.p0.s1-3", "stop_reason": "Local"}
        connection.execute(update(SessionRow).values(of_station))
        for name in _TABLES:
            _multiply(connection, name, points, points * days * CHARGES_PER_DAY)
        connection.exec_driver_sql(f"update node set ver = {points * (1 + days * CHARGES_PER_DAY * _EVENTS)}")
        connection.exec_driver_sql(f"update charging_point set seq = {1 + days * CHARGES_PER_DAY * _EVENTS}")
        connection.exec_driver_sql(
            "pragma journal_mode = wal" if is_sqlite else "vacuum analyze"
        )  # as autovacuum would


_SQLITE = ("pragma journal_mode = off", "pragma cache_size = -200000")


async def _write_first_charge(place: Path | URL, points: int, at_ms: int) -> None:
    store = SqlStore(place, "server1", answer_retention_s=86_400)
    batch = Batch()
    epoch = store.open(at_ms, ()).epoch
    spec = PointSpec("Point", Location(-8.0, -34.9), 22_000, Connector.IEC_62196_T2, 189, terms=_TERMS)

    def do(point: Point, command: Command, minute: int = 0) -> None:
        now_ms = at_ms + minute * _MINUTE_MS
        events = decide(point, command, now_ms)
        assert not isinstance(events, Refusal), events
        for event in events:
            changed = [snapshot(record) for record in apply_event(point, event, now_ms, None)]
            ver = len(batch.events) + 1
            batch.events.append(JournalEvent(ver, epoch, point.id, point.seq, now_ms, event, None, changed))

    created = [Point(f"server1.p{number}", spec, epoch) for number in range(points)]
    for point in created:
        do(point, CreatePoint(spec))
    point = created[0]
    do(point, Reserve("driver-0", at_ms, at_ms + 60 * _MINUTE_MS))
    do(point, PlugIn("driver-0"))
    session = point.session
    assert session is not None
    for minute in range(1, READINGS + 1):
        do(point, Meter(session.id, 350 * minute), minute)
        batch.readings.append((session.id, Reading(at_ms + minute * _MINUTE_MS, 350 * minute, 21_000, 91_000, minute)))
    do(point, Stop(session.id, session.energy_wh), READINGS)
    assert len(batch.events) == points + _EVENTS
    bill = session_bill(session, point, None, None)
    bill.id = bill_id("server1", 1)
    bill.number = 1
    bill.issued_ms = point.updated_ms
    batch.register(bill)
    await store.append(batch)
    await store.close()


def _multiply(connection: Connection, name: str, points: int, charges: int) -> None:
    """Replace the first charge's rows by those of ``charges`` others. Times within JSON stay those of the first."""
    table = Row.metadata.tables[name]
    of_charge = f"ver > {points}" if name == "journal" else "true"
    connection.exec_driver_sql(f"create temporary table template as select * from {name} where {of_charge}")
    connection.exec_driver_sql(f"delete from {name} where {of_charge}")
    first = connection.exec_driver_sql("select * from template").mappings().first()
    assert first is not None
    counted = {
        "ver": f"ver + n * {_EVENTS}",
        "seq": "seq + passed",
        "point_seq": "point_seq + passed",
        "session_seq": "session_seq + passed",
        "number": "n + 1",
        "data": "replace(replace(replace(data, 'server1.p0.s1-3', s), 'server1.p0.r1-2', r), 'driver-0', d)",
    }
    names = {"server1.p0": "p", "server1.p0.r1-2": "r", "server1.p0.s1-3": "s", "driver-0": "d"}
    names["server1.b1"] = "'server1.b' || (n + 1)"
    values = [
        f'"{column}" + shift' if column.endswith("_ms") else counted.get(column) or names.get(value, f'"{column}"')
        for column, value in first.items()
    ]
    for index in table.indexes:  # sorting afterwards is several times as fast
        index.drop(connection)
    connection.exec_driver_sql(
        f"""with recursive counted(n) as (select cast(0 as bigint) union all select n + 1 from counted where n < {charges}),
        placed as (select n, 'server1.p' || (n % {points}) as p, n / {points} * {_EVENTS} as passed from counted),
        named as (
          select n, p, passed, p || '.r1-' || (passed + 2) as r, p || '.s1-' || (passed + 3) as s,
            'driver-' || (n * 7919 % 4999) as d, n * {_DAY_MS // (points * CHARGES_PER_DAY)} as shift
          from placed where n < {charges}
        )
        insert into {name} select {", ".join(values)} from named cross join template""",
        execution_options={"no_parameters": True},
    )
    for index in table.indexes:
        index.create(connection)
    connection.exec_driver_sql("drop table template")
