"""Tables with a row per vehicle, charging session, request or quarter of an hour.

The tables are written row by row, because a run may have millions of rows.
"""

import os
import sqlite3
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from datetime import datetime, tzinfo
from functools import lru_cache
from heapq import merge
from itertools import zip_longest
from operator import itemgetter
from pathlib import Path
from typing import Any, Literal

from nodes.domain.amounts import NO_CURRENCY
from nodes.domain.ids import owner_of
from nodes.util.files import replacing
from sim.errors import LaboratoryError, ReportError
from sim.measure.columns import NO_COMPLETION, outcome_of
from sim.measure.contention.exchanges import request_id
from sim.measure.databases import _has_bills
from sim.measure.drivers.vehicle_outcomes import SERVED
from sim.measure.recording import is_load
from sim.measure.request_table import owner_and_route
from sim.measure.site_power.power import site_logs
from sim.measure.site_power.site_log import QUARTER_S
from sim.records.databases import DatabaseInUseError, open_read_only
from sim.records.history import FUNCTIONS, Json, read_history, select_history
from sim.records.power_log import read_power_log
from sim.report.tables.writing import write_csv
from sim.runs.run_folder import RunFolder
from sim.scenario.load import load_scenario
from sim.scenario.vehicle_class import is_satisfied

Row = Sequence[Any]
Columns = Mapping[str, Literal["integer", "number", "text", "time"]]
"""Names and kinds of a table's columns (``docs/reference/tables.md``). ``time``: date and time of day in the time zone of the
scenario's start, in whole seconds. An empty cell means that there is no value.
"""

VEHICLES: Columns = {
    "vehicle": "integer",
    "class": "text",
    "site": "text",
    "decided_at": "time",
    "wished_at": "time",
    "plugged_in_at": "time",
    "ended_at": "time",
    "waited_s": "number",
    "outcome": "text",
    "error": "text",
    "attempts": "integer",
    "point": "text",
    "node": "text",
    "charges": "integer",
    "wanted_wh": "integer",
    "energy_wh": "integer",
    "cost_minor": "integer",
    "currency": "text",
    "satisfied": "integer",
    "idle_s": "number",
    "limited_by": "text",
    "own_vehicle": "text",
}
SESSIONS: Columns = {
    "session": "text",
    "vehicle": "integer",
    "driver": "text",
    "point": "text",
    "node": "text",
    "started_at": "time",
    "ended_at": "time",
    "duration_s": "number",
    "energy_wh": "integer",
    "cost_minor": "integer",
    "currency": "text",
    "price_per_kwh_minor": "integer",
    "status": "text",
    "reason": "text",
}
RESERVATIONS: Columns = {
    "reservation": "text",
    "vehicle": "integer",
    "driver": "text",
    "point": "text",
    "node": "text",
    "created_at": "time",
    "starts_at": "time",
    "ends_at": "time",
    "released_at": "time",
    "status": "text",
    "reason": "text",
}
REQUESTS: Columns = {
    "intended_at": "time",
    "kind": "text",
    "vehicle": "integer",
    "class": "text",
    "node": "text",
    "point": "text",
    "outcome": "text",
    "error": "text",
    "http_status": "integer",
    "latency_ms": "number",
    **dict.fromkeys(("intended_s", "late_ms", "queue_ms", "decide_ms", "write_ms", "forward_ms"), "number"),
    "owner": "text",
    "route": "text",
    "sent_s": "number",
    "answered_s": "number",
    "driver": "text",
    "key": "text",
}
ROW_TABLES: Mapping[str, Columns] = {
    "vehicles": VEHICLES,
    "sessions": SESSIONS,
    "reservations": RESERVATIONS,
    "requests": REQUESTS,
}
"""The tables that every run has."""
COLUMNS: Mapping[str, Columns] = {
    **ROW_TABLES,
    "load_profile": {
        "site": "text",
        "from": "time",
        "from_s": "number",
        "mean_w": "integer",
        "peak_w": "integer",
        "limit_w": "integer",
        "lowest_limit_w": "integer",
        "price": "number",
        **dict.fromkeys(("building_w", "solar_w", "battery_w", "grid_w"), "integer"),
    },
}


def write_row_tables(run_dir: Path) -> None:
    """Write ``tables/vehicles`` and ``tables/sessions`` of a run, and ``tables/load_profile`` if it has sites, as CSV and,
    if pyarrow is installed, as Parquet.

    Raises ``ReportError`` and ``DocumentError``.
    """
    folder = RunFolder(run_dir)
    _write(folder, "vehicles", _vehicles)
    _write(folder, "sessions", _sessions)
    if folder.power.exists() and load_scenario(folder.scenario).scenario.network.has_sites:
        _write(folder, "load_profile", _load_profile)


def write_requests(run_dir: Path) -> None:
    """Write ``tables/requests`` as CSV and, if pyarrow is installed, as Parquet.

    The table is as long as the history, and so is written only on request.
    """
    _write(RunFolder(run_dir), "requests", _requests)


def write_reservations(run_dir: Path) -> None:
    """Write ``tables/reservations`` as ``write_requests`` writes its table, and also only on request."""
    _write(RunFolder(run_dir), "reservations", _reservations)


def _write(
    folder: RunFolder,
    name: str,
    rows_of: Callable[[RunFolder], Iterable[Row]],
) -> None:
    zone = load_scenario(folder.scenario).scenario.time.zone
    path = folder.tables / f"{name}.csv"
    columns = COLUMNS[name]
    are_times = [kind == "time" for kind in columns.values()]
    try:
        folder.tables.mkdir(exist_ok=True)
        with replacing(path) as written, written.open("w", encoding="utf-8", newline="") as file:
            rows = (
                [_local(value, zone) if is_time else value for is_time, value in zip(are_times, row, strict=True)]
                for row in rows_of(folder)
            )
            write_csv(file, columns, rows)
        _write_parquet(path, columns)
    except (LaboratoryError, DatabaseInUseError, sqlite3.Error) as error:
        raise ReportError(str(error)) from error
    except OSError as error:
        raise ReportError(f"{path}: cannot be written: {error.strerror}") from error


def _local(ms: int | None, zone: tzinfo | None) -> str | None:
    """Return a time as spreadsheets and data frames read it: ``2026-05-04 16:00:00``."""
    return None if ms is None else f"{_minute(ms // 60_000, zone)}:{ms // 1000 % 60:02}"


@lru_cache(maxsize=1_024)
def _minute(minutes: int, zone: tzinfo | None) -> str:
    return str(datetime.fromtimestamp(60 * minutes, zone))[:16]


def _write_parquet(path: Path, columns: Columns) -> None:
    """Convert a CSV file in batches, if pyarrow is installed."""
    try:
        import pyarrow as pa
        from pyarrow import csv as arrow_csv
        from pyarrow import parquet
    except ImportError:
        return
    kinds = {
        "integer": pa.int64(),
        "number": pa.float64(),
        "text": pa.string(),
        "time": pa.timestamp("s"),
    }
    schema = pa.schema([(name, kinds[kind]) for name, kind in columns.items()])
    path = path.absolute()  # Arrow takes a relative path with a colon for a URI
    target = path.with_suffix(".parquet")
    options = arrow_csv.ConvertOptions(column_types=schema, null_values=[""], strings_can_be_null=True)
    with (
        replacing(target) as written,
        # a path, and one thread: Arrow's own threads must hold nothing of Python's (``sim.report.tables.writing.as_parquet``)
        arrow_csv.open_csv(
            os.fspath(path), arrow_csv.ReadOptions(use_threads=False), convert_options=options
        ) as batches,
        parquet.ParquetWriter(os.fspath(written), schema) as writer,
    ):
        for batch in batches:
            writer.write_batch(batch)


def _vehicles(folder: RunFolder) -> Iterator[Row]:
    """Yield a row per vehicle, in the order in which the visits ended.

    Vehicles under way when the run was interrupted are left out.
    """
    currencies = dict(_read(folder, "SELECT id, currency FROM charging_point ORDER BY id"))
    charging: dict[int, tuple[str, int, int]] = {}
    """First point, time of the first charge, and number of charges, for each vehicle that has plugged in."""
    for line in select_history(folder.history, ("start", "fate")):
        vehicle = line.get("vehicle", -1)
        if line["f"] == "start":
            if line["type"] == "ok" and vehicle >= 0:
                point, started_ms, charges = charging.get(vehicle) or (line["point"], line["value"]["started_ms"], 0)
                charging[vehicle] = point, started_ms, charges + 1
            continue
        value = line["value"]
        point, started_ms, charges = charging.pop(vehicle, None) or (None, None, 0)
        currency = None if point is None else currencies.get(point)
        yield (
            vehicle,
            line.get("class"),
            value.get("site"),
            value.get("decided_ms"),
            value.get("wished_ms"),
            started_ms,
            line["civil_ms"],
            value.get("waited_s"),
            value["fate"],
            value.get("error"),
            value.get("attempts"),
            point,
            None if point is None else owner_of(point),
            charges,
            value.get("wanted_wh"),
            value.get("energy_wh"),
            *((None, None) if currency == NO_CURRENCY else (value.get("cost_minor"), currency)),
            int(value["fate"] == SERVED and is_satisfied(value["energy_wh"], value.get("wanted_wh", 0))),
            None if point is None else value.get("idle_s", 0.0),
            " ".join(value.get("limited_by", ())) or None,
            value.get("own"),
        )


def _load_profile(folder: RunFolder) -> Iterator[Row]:
    """Yield each site's quarters of an hour, from the scenario's start until the last vehicle has left any site."""
    logs = site_logs(load_scenario(folder.scenario).scenario, read_power_log(folder.power))
    until_s = max((max(log.until_s, log.end_s if log.curves else 0) for log in logs), default=0)
    for log in logs:
        profile = log.profile(0, until_s, QUARTER_S)
        columns = profile.mean_w, profile.peak_w, profile.limit_w, profile.lowest_limit_w, profile.price
        for at, values in enumerate(
            zip_longest(*columns, profile.building_w, profile.solar_w, profile.battery_w, profile.grid_w)
        ):
            from_ms = profile.start_ms + 1000 * at * QUARTER_S
            yield log.name, from_ms, (from_ms - log.start_ms) / 1000, *values


_SESSIONS = (
    "SELECT started_ms, id, driver_id, point_id, ended_ms, energy_wh, cost_minor, currency, price_per_kwh_minor, status,"
    " reason FROM session ORDER BY started_ms, id"
)
_DRIVER = "driver-"
"""Prefix of the ids of vehicles' drivers, before the vehicle's number.

Other drivers, such as walk-ins of stations, have other ids.
"""


def _sessions(folder: RunFolder) -> Iterator[Row]:
    """Yield the run's sessions in the nodes' databases, in order of start.

    Other clients' sessions on remote nodes are left out.
    """
    suffix = next(read_history(folder.history))["value"].get("driver_suffix", "")
    billed = _billed(folder)
    for started_ms, session, driver, point, ended_ms, *bill, status, reason in _read(folder, _SESSIONS):
        bill[1] = billed.get(session, bill[1])
        if not driver.endswith(suffix):
            continue
        vehicle = _vehicle_of(driver, suffix)
        duration_s = None if ended_ms is None else (ended_ms - started_ms) / 1000
        if NO_CURRENCY in bill:
            bill[1:] = None, None, None  # all but the energy
        yield session, vehicle, driver, point, owner_of(point), started_ms, ended_ms, duration_s, *bill, status, reason


_RESERVATIONS = (
    "SELECT created_ms, id, driver_id, point_id, start_ms, end_ms, released_ms, status, reason FROM reservation"
    " ORDER BY created_ms, id"
)


def _reservations(folder: RunFolder) -> Iterator[Row]:
    """Yield the run's reservations in the nodes' databases, in the order in which they were made."""
    suffix = next(read_history(folder.history))["value"].get("driver_suffix", "")
    for created_ms, reservation, driver, point, *rest in _read(folder, _RESERVATIONS):
        if driver.endswith(suffix):
            yield reservation, _vehicle_of(driver, suffix), driver, point, owner_of(point), created_ms, *rest


def _vehicle_of(driver: str, suffix: str) -> int | None:
    number = driver.removeprefix(_DRIVER).removesuffix(suffix)
    return int(number) if driver.startswith(_DRIVER) and number.isdecimal() else None


def _billed(folder: RunFolder) -> dict[str, int]:
    """Return the total of each session's bills less credits, by session id."""
    billed: dict[str, int] = {}
    for path in folder.nodes.glob("*.db"):
        with open_read_only(path) as connection:
            if _has_bills(connection):
                billed.update(connection.execute("SELECT session_id, SUM(incl_minor) FROM bill GROUP BY session_id"))
    return billed


def _read(folder: RunFolder, query: str) -> Iterator[tuple[Any, ...]]:
    """Yield the rows of a query to all nodes' databases, merged by the first column."""
    with ExitStack() as opened:
        connections = [opened.enter_context(open_read_only(path)) for path in sorted(folder.nodes.glob("*.db"))]
        yield from merge(*(connection.execute(query) for connection in connections), key=itemgetter(0))


def _requests(folder: RunFolder) -> Iterator[Row]:
    """Yield each attempt of the load's requests, in order of completion."""
    sent: dict[tuple[object, ...], Json] = {}
    suffix = next(read_history(folder.history))["value"].get("driver_suffix", "")
    holders: dict[str, str] = {}
    """The driver of each booking of a client that is no vehicle, because later requests name only the booking."""

    def driver_of(invoked: Json) -> str | None:
        asked = invoked.get("value") or {}
        if invoked.get("vehicle", -1) >= 0:
            return asked.get("driver_id") or f"{_DRIVER}{invoked['vehicle']}{suffix}"
        return asked.get("driver_id") or holders.get(asked.get("id") or asked.get("reservation_id", ""))

    for line in read_history(folder.history):
        if line["f"] not in FUNCTIONS:
            continue
        identity = line["process"], line["f"], line.get("point"), line.get("key")
        if line["type"] == "invoke" and is_load(line):
            sent[identity] = line
        elif identity in sent:
            invoked = sent.pop(identity)
            driver = driver_of(invoked)
            if driver and invoked.get("vehicle", -1) < 0 and "id" in (line.get("value") or ()):
                holders[line["value"]["id"]] = driver
            yield _request(invoked, line, driver)
    for invoked in sent.values():
        yield _request(invoked, {"type": "info", "error": NO_COMPLETION}, driver_of(invoked))


def _request(invoked: Json, ended: Json, driver: str | None) -> Row:
    vehicle = invoked.get("vehicle", -1)
    taken_ns = ended["time_ns"] - invoked["intended_ns"] if "time_ns" in ended else None
    parts_ms = [part_us / 1000 for part_us in ended["way_us"]] if "way_us" in ended else [None] * 4
    return (
        invoked["civil_ms"],
        invoked["f"],
        None if vehicle < 0 else vehicle,
        invoked.get("class"),
        invoked.get("node"),
        invoked.get("point"),
        outcome_of(ended["type"], ended.get("status"), ended.get("error")).word,
        ended.get("error"),
        ended.get("status"),
        None if taken_ns is None else round(taken_ns / 1e6, 3),
        round(invoked["intended_ns"] / 1e9, 6),
        round(max(0, invoked["time_ns"] - invoked["intended_ns"]) / 1e6, 3),
        *parts_ms,
        *owner_and_route(invoked),
        round(invoked["time_ns"] / 1e9, 6),
        round(ended["time_ns"] / 1e9, 6) if "time_ns" in ended else None,
        driver,
        request_id(invoked),
    )
