"""The list of charges on a year of 1,000 chargers: the time of each filter, and of reservations meanwhile."""

import itertools
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode
from urllib.request import urlopen

import orjson
from sqlalchemy import URL, Connection, create_engine, make_url

from bench.load import LoadResult, measure_load
from bench.node import new_requests, points_file
from bench.postgres import Unavailable, postgres
from bench.result import Options, Result, Row
from bench.servers import running
from nodes.store.models import BillRow
from sim.worlds.process import free_port

CHARGES = 1_500_000
_POINTS = 1_000
_DAY_MS = 86_400_000
_BILLS = """
with recursive counted(n) as (select cast(1 as bigint) union all select n + 1 from counted where n < {charges}),
drawn as (
  select n, n % {points} as point, case when n % 20 = 0 then 0 else n * 7919 % 49999 end as driver,
    {first_ms} + n * {step_ms} as at_ms from counted
)
insert into bill (
  id, number, kind, cause, session_id, point_id, site_id, driver_id, folded_driver, id_tag, price_per_kwh_minor, currency,
  started_ms, ended_ms, issued_ms, energy_wh, excl_minor, incl_minor, periods, lines, taxes, place, has_net_prices
)
select 'server1.b' || n, n, 'bill', 'session', 'server1.p' || point || '.s0-' || n, 'server1.p' || point,
  case when point < 900 then 'server1.large' else 'server1.site' || (point / 10) end,
  case when driver = 0 then 'Fleet' else 'Márcia Sá ' || driver end,
  case when driver = 0 then 'fleet' else 'marcia sa ' || driver end, 'TAG' || (n * 7919 % 49999), 189, 'BRL',
  at_ms - 3600000, at_ms, at_ms, 20000, 3780, 3780,
  '[{{"start_s":0,"duration_s":3600,"state":"charging","energy_wh":20000,"power_w":null,"current_a":null}}]',
  '[]' || '{padding}', '[]',
  '{{"name":"Point","address":null,"lat":-8.0,"lon":-34.9,"connector":null,"max_power_w":22000,"station_id":null}}', false
from drawn
"""
"""One site has nine tenths of the bills, one of 50,000 drivers a twentieth. Spaces give rows the size that lines would."""


def run(options: Options, charges: int = CHARGES) -> Result:
    """Measure on SQLite and on PostgreSQL, or on those that ``options.cases`` names."""
    rows: dict[str, dict[str, Any]] = {}
    notes = ["a page of 50 with totals: the median of three requests, with the database in the system's cache"]
    for name in ("sqlite", "postgres"):
        if options.cases and name not in options.cases:
            continue
        with tempfile.TemporaryDirectory(prefix="recarga-charges-") as folder:
            if name == "sqlite":
                found = list(_measure(Path(folder), None, charges, options))
            else:
                with postgres() as server:
                    if isinstance(server, Unavailable):
                        notes.append(f"PostgreSQL is left out: {server.reason}")
                        continue
                    found = list(_measure(Path(folder), make_url(server.new_database("charges")), charges, options))
        for case, count, taken_ms in found:
            rows.setdefault(case, {"case": case, "charges": count})[f"{name} ms"] = round(taken_ms, 1)
    table: list[Row] = list(rows.values())
    return Result(f"Lists of {charges:,} charges", table, notes=notes)


def _measure(folder: Path, url: URL | None, charges: int, options: Options) -> Iterator[tuple[str, int | str, float]]:
    port = free_port()
    now_ms = int(time.time() * 1000)
    argv = [sys.executable, "-m", "nodes", "node", "--id", "server1", "--port", str(port)]
    argv += ["--points", str(points_file(folder, _POINTS))]
    argv += ["--data", str(folder)]
    argv += [] if url is None else ["--database-url", url.render_as_string(hide_password=False)]
    with running(argv, port):
        _ask(port, {})  # the node has created its database
    engine = create_engine(url or f"sqlite:///{folder}/server1.db", isolation_level="AUTOCOMMIT")
    with engine.connect() as connection:
        _fill(connection, charges, now_ms)
    engine.dispose()
    started_s = time.perf_counter()
    with running(argv, port):
        yield "the node's start", "", 1000 * (time.perf_counter() - started_s)
        for case, query in _filters(now_ms).items():
            asked = [_ask(port, query) for _ in range(3)]
            yield case, asked[0][0], statistics.median(taken_ms for _, taken_ms in asked)
        for case, load in _reservations(port, options):
            yield f"a reservation {case}, median", "", load.p50_ms
            yield f"a reservation {case}, 99th percentile", "", load.p99_ms


def _fill(connection: Connection, charges: int, now_ms: int) -> None:
    is_sqlite = connection.dialect.name == "sqlite"
    step_ms = 365 * _DAY_MS // charges
    connection.exec_driver_sql("pragma journal_mode = off" if is_sqlite else "set search_path = recarga_server1")
    for index in BillRow.__table__.indexes:  # sorting afterwards is several times as fast
        index.drop(connection)
    values = {"charges": charges, "points": _POINTS, "first_ms": now_ms - 365 * _DAY_MS, "step_ms": step_ms}
    connection.exec_driver_sql(_BILLS.format(padding=" " * 250, **values), execution_options={"no_parameters": True})
    for index in BillRow.__table__.indexes:
        index.create(connection)
    connection.exec_driver_sql("pragma journal_mode = wal" if is_sqlite else "vacuum analyze")  # as autovacuum would


def _filters(now_ms: int) -> dict[str, dict[str, Any]]:
    year = {"from_ms": now_ms - 366 * _DAY_MS, "until_ms": now_ms + _DAY_MS}
    large = {"site_id": "server1.large"}
    return {
        "all": {},
        "a day": {"from_ms": now_ms - _DAY_MS},
        "a month": {"from_ms": now_ms - 30 * _DAY_MS},
        "the year": year,
        "a page half a year back": {"cursor": f"{now_ms - 183 * _DAY_MS}_server1.b1"},
        "a part of one name": year | {"driver_contains": "marcia sa 12345"},
        "a part of most names": year | {"driver_contains": "marcia"},
        "a part of no name": year | {"driver_contains": "nobody"},
        "a driver": year | {"driver_id": "Márcia Sá 12345"},
        "a fleet as one driver": year | {"driver_id": "Fleet"},
        "a card": year | {"id_tag": "TAG12345"},
        "a point": year | {"point_id": "server1.p7"},
        "a small site": year | {"site_id": "server1.site95"},
        "a large site": year | large,
        "a large site and most names": year | large | {"driver_contains": "marcia"},
        "running": {"running": "true"},
    }


def _ask(port: int, query: dict[str, Any]) -> tuple[int, float]:
    """Return the number of charges that fit, and the milliseconds that the response took."""
    started_s = time.perf_counter()
    with urlopen(f"http://127.0.0.1:{port}/v1/charges?{urlencode(query | {'limit': 50})}") as response:
        page = orjson.loads(response.read())
    return sum(each["charges"] for each in page["totals"]), 1000 * (time.perf_counter() - started_s)


def _reservations(port: int, options: Options) -> Iterator[tuple[str, LoadResult]]:
    serial = itertools.count()
    is_over = threading.Event()

    def reserve() -> LoadResult:
        requests = new_requests(serial, _POINTS)
        return measure_load(port, requests, connections=1, duration_s=options.duration_s, warmup_s=options.warmup_s)

    def search() -> None:
        while not is_over.is_set():
            _ask(port, {"driver_contains": "marcia"})

    yield "alone", reserve()
    thread = threading.Thread(target=search)
    thread.start()
    try:
        yield "during searches", reserve()
    finally:
        is_over.set()
        thread.join()
