"""Reads the nodes' databases without changing them."""

import sqlite3
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from itertools import chain
from pathlib import Path
from types import NoneType
from typing import Any, NamedTuple, get_args, get_type_hints

import orjson

from sim.audit.billing.bill_rows import AuthorizationRow, BillRow, Books, DueRow, GroupRow, PartnerBillRow, TariffRow
from sim.audit.reading.outline import Outline
from sim.audit.reading.rows import (
    DRIVER_LIMITS,
    SCHEMA_VERSIONS,
    EntryRow,
    Event,
    JournalRow,
    NodeRow,
    PassRow,
    PointRow,
    ReservationRow,
    ResponseRow,
    SessionRow,
    SiteRow,
    TripRow,
)
from sim.audit.reading.sharing import share_members, shared
from sim.errors import AuditError
from sim.records.archives import Archive, attach_archive
from sim.records.databases import DatabaseInUseError, open_read_only

_TEXT: tuple[type, ...] = (str,)
_TEXT_OR_NONE: tuple[type, ...] = (str, type(None))
_WHOLE: tuple[type, ...] = (int,)
_WHOLE_OR_NONE: tuple[type, ...] = (int, type(None))

_PRICE = {"price_per_kwh_minor": _WHOLE, "currency": _TEXT}
_BOOKING = {"reservation_id": _TEXT, "driver_id": _TEXT, "start_ms": _WHOLE, "end_ms": _WHOLE, **_PRICE}

MEMBERS: dict[str, dict[str, tuple[type, ...]]] = {
    "point.created": {"spec": (dict,)},
    "point.changed": {"spec": (dict,), "maintenance": (bool,), "fault": _TEXT_OR_NONE},
    "point.station_state": {"station_state": _TEXT_OR_NONE},
    "reservation.reserved": {**_BOOKING, "created_ms": _WHOLE},
    "reservation.prepared": {**_BOOKING, "created_ms": _WHOLE, "trip_id": _TEXT, "trip_stop": _WHOLE},
    "reservation.confirmed": {"reservation_id": _TEXT},
    "trip.begun": {"driver_id": _TEXT, "stops": (list,), "created_ms": _WHOLE},
    "trip.confirmed": {"stops": (list,)},
    "trip.aborted": {"reason": _TEXT},
    "trip.settled": {},
    "trip.cancel_asked": {},
    "trip.cancel_ended": {"outcomes": (list,)},
    "reservation.released": {"reservation_id": _TEXT, "status": _TEXT, "released_ms": _WHOLE, "reason": _TEXT},
    "reservation.extended": {"reservation_id": _TEXT, "end_ms": _WHOLE},
    "reservation.moved": _BOOKING,
    "session.started": {
        "session_id": _TEXT,
        "reservation_id": _TEXT,
        "driver_id": _TEXT,
        "start_ms": _WHOLE,
        "max_power_w": _WHOLE,
        "max_energy_wh": _WHOLE_OR_NONE,
        **_PRICE,
    },
    "session.attached": {
        "session_id": _TEXT,
        "station_id": _TEXT,
        "transaction_id": _TEXT,
        "id_tag": _TEXT_OR_NONE,
        "meter_start_wh": _WHOLE_OR_NONE,
        "started_ms": _WHOLE,
        "driver_id": _TEXT,
    },
    "session.recorded": {
        "session_id": _TEXT,
        "reservation_id": _TEXT,
        "driver_id": _TEXT,
        "start_ms": _WHOLE,
        "began_ms": _WHOLE,
        "max_power_w": _WHOLE,
        "station_id": _TEXT,
        "transaction_id": _TEXT,
        "id_tag": _TEXT_OR_NONE,
        "meter_start_wh": _WHOLE_OR_NONE,
        "reason": _TEXT,
        **_PRICE,
    },
    "session.needs_stated": {"session_id": _TEXT, "departure_ms": _WHOLE_OR_NONE, "wanted_wh": _WHOLE_OR_NONE},
    "session.moved_back": {"session_id": _TEXT, "started_ms": _WHOLE, "ended_ms": _WHOLE_OR_NONE},
    "session.clock": {"session_id": _TEXT, "lag_ms": _WHOLE_OR_NONE, "moved_ms": _WHOLE, "until_ms": _WHOLE},
    "session.state": {"session_id": _TEXT, "state": _TEXT, "at_ms": _WHOLE, "cost_minor": _WHOLE},
    "session.metered": {"session_id": _TEXT, "energy_wh": _WHOLE, "metered_ms": _WHOLE},
    "session.stopped": {
        "session_id": _TEXT,
        "reservation_id": _TEXT,
        "status": _TEXT,
        "reservation_status": _TEXT,
        "end_ms": _WHOLE,
        "energy_wh": _WHOLE,
        "cost_minor": _WHOLE,
        "reason": _TEXT,
    },
    "session.settled": {
        "session_id": _TEXT,
        "status": _TEXT,
        "energy_wh": _WHOLE,
        "cost_minor": _WHOLE,
        "implausible_wh": _WHOLE_OR_NONE,
        "metered_ms": _WHOLE,
    },
}
"""The members of every event type. Events may have more."""

_READ_TABLES = {"node", "charging_point", "reservation", "session", "trip", "journal", "idempotency_key"}
_ALERTED = "SELECT subject FROM alert WHERE kind IN ('doubtful_bill', 'bills_misdated')"

_SPEC: dict[str, tuple[type, ...]] = {
    "name": _TEXT,
    "location": (dict,),
    "max_power_w": _WHOLE,
    "connector": _TEXT_OR_NONE,
    "connector_label": _TEXT_OR_NONE,
    "file_digest": _TEXT_OR_NONE,
    "terms": (dict,),
    **_PRICE,
}
_LATER: dict[str, tuple[type, ...]] = {
    name: get_args(hint) or (hint,)
    for name, hint in get_type_hints(PointRow).items()
    if name in PointRow._field_defaults
}
"""Members of a spec that older journals lack."""
_LOCATION: dict[str, tuple[type, ...]] = {
    "lat": (float, int, type(None)),
    "lon": (float, int, type(None)),
    "address": _TEXT_OR_NONE,
}
_TERMS: dict[str, tuple[type, ...]] = dict.fromkeys(
    ("no_show_s", "late_stop_s", "early_start_s", "cancel_until_s", "min_window_s", "max_window_s", "horizon_s"), _WHOLE
) | dict.fromkeys(DRIVER_LIMITS, _WHOLE)


def read_event(path: Path, row: JournalRow) -> Event:
    """Return the event in a journal row. Raises ``AuditError`` naming the row."""
    where = f"{path}: journal, ver {row.ver}"
    members = MEMBERS.get(row.type)
    if members is None:
        raise AuditError(f"{where}: this audit knows no event {row.type!r}")
    try:
        data = orjson.loads(row.data)
    except orjson.JSONDecodeError as error:
        raise AuditError(f"{where}: the data is no JSON ({error})") from error
    _expect(where, data, members)
    share_members(data)
    if "implausible_wh" in data:  # older journals lack it
        _expect(where, data, {"implausible_wh": _WHOLE_OR_NONE})
    if "spec" in members:
        _expect(f"{where}: spec", data["spec"], _SPEC)
        _expect(f"{where}: spec", PointRow._field_defaults | data["spec"], _LATER)
        _expect(f"{where}: spec.location", data["spec"]["location"], _LOCATION)
        _expect(f"{where}: spec.terms", dict.fromkeys(DRIVER_LIMITS, 0) | data["spec"]["terms"], _TERMS)
    return Event(row.ver, row.node, row.epoch, row.point_id, row.point_seq, row.type, row.at_ms, data)


def _expect(where: str, data: Any, members: dict[str, tuple[type, ...]]) -> None:
    if not isinstance(data, dict):
        raise AuditError(f"{where}: expected a JSON object")
    for name, types in members.items():
        if type(data.get(name)) not in types or name not in data:
            raise AuditError(f"{where}: {name} is missing or wrong: {data.get(name)!r}")


def node_of(point_id: str) -> str:
    """Return the id of the node that owns a point."""
    return point_id.partition(".")[0]


@dataclass(frozen=True, slots=True)
class Database:
    """The content of one node's database.

    In a part of a run, the tables of points, reservations, sessions, events, responses and bills have only the rows of the
    part's points. ``outline`` tells of all rows.
    """

    path: Path
    node: NodeRow
    points: dict[str, PointRow]
    reservations: dict[str, ReservationRow]
    sessions: dict[str, SessionRow]
    journal: list[Event]
    """The node's events, in order of ``ver``."""
    responses: list[ResponseRow]
    trips: dict[str, TripRow] = field(default_factory=dict)
    """Trips that this node coordinates."""
    books: Books = field(default_factory=lambda: Books({}, [], None, {}))
    archive: Archive = field(default_factory=Archive)
    alerted: frozenset[str] = frozenset()
    """The subjects of alerts about bills: a doubtful bill's session, or the first of some misdated bills."""
    entries: list[EntryRow] = field(default_factory=list)
    passes: list[PassRow] = field(default_factory=list)
    sites: list[SiteRow] = field(default_factory=list)
    pseudonyms: dict[str, str] = field(default_factory=dict)
    """The pseudonym that each row of an erased driver had before the audit restored the name, by the row's id."""
    outline: Outline = field(default_factory=Outline, compare=False)
    """The outline of the whole database. By default it is made from the given tables."""

    def __post_init__(self) -> None:
        if self.outline == Outline():
            for row in chain(self.journal, self.responses, self.books.bills or ()):
                self.outline.add(row)

    def owns(self, point_id: str) -> bool:
        """Whether the point is this node's."""
        return node_of(point_id) == self.node.id

    def own_events(self) -> Iterator[Event]:
        """Yield the events of the node's own points. Yields nothing if the first events are missing, which prevents a
        replay.
        """
        journal = self.journal if self.archive.first_ver == 1 else []
        return (event for event in journal if self.owns(event.point_id) and not event.is_of_trip)


Keep = Callable[[str, Iterable[Any]], list[Any]]
"""Takes a node's id and the rows of one of its large tables, and returns the rows that stay in memory."""


def _keep_all(_node_id: str, rows: Iterable[Any]) -> list[Any]:
    return list(rows)


def read_databases(folder: Path, keep: Keep = _keep_all) -> dict[str, Database]:
    """Read every ``*.db`` of a folder, by node id. Raises ``AuditError``."""
    if not folder.is_dir():
        raise AuditError(f"{folder}: missing; the nodes' databases are expected there")
    paths = sorted(folder.glob("*.db"))
    if not paths:
        raise AuditError(f"{folder}: holds no database; expected <node>.db for every node")
    return {path.stem: read_database(path, keep) for path in paths}


def read_database(path: Path, keep: Keep = _keep_all) -> Database:
    """Read one node's database. Raises ``AuditError`` saying what is wrong with the file, table or row."""
    try:
        with open_read_only(path) as connection:
            return _read(path, connection, keep)
    except DatabaseInUseError as error:
        raise AuditError(str(error)) from error
    except sqlite3.Error as error:
        raise AuditError(f"{path}: cannot be read as a node's database: {error}") from error
    except OSError as error:
        raise AuditError(f"{path}: cannot be read: {error.strerror}") from error


def _read(path: Path, connection: sqlite3.Connection, keep: Keep) -> Database:
    findings = [" ".join(str(row[0]).split()) for row in connection.execute("PRAGMA quick_check(1)")]
    if findings != ["ok"]:
        raise AuditError(f"{path}: the database is damaged: {findings[0]}")
    nodes = list(_table(path, connection, "node", NodeRow))
    if len(nodes) != 1:
        raise AuditError(f"{path}: expected one row in table node, found {len(nodes)}")
    node = nodes[0]
    if node.schema_version not in SCHEMA_VERSIONS:
        raise AuditError(f"{path}: schema {node.schema_version}; this audit knows schema {SCHEMA_VERSIONS[-1]}")
    if node.id != path.stem:
        raise AuditError(f"{path}: belongs to node {node.id}; expected {path.stem}")
    tables = {name for (name,) in connection.execute("SELECT name FROM sqlite_master WHERE type = 'table'")}
    archive = attach_archive(path, connection)

    def rows[T: NamedTuple](name: str, row_type: type[T]) -> list[T]:
        """Return the rows of a table that older schemas lack."""
        return list(_table(path, connection, name, row_type)) if name in tables else []

    def large[T: NamedTuple](name: str, row_type: type[T]) -> list[T]:
        return keep(node.id, _table(path, connection, name, row_type))

    books = Books(
        {row.id: row for row in rows("tariff", TariffRow)},
        rows("driver_group", GroupRow),
        large("bill", BillRow) if "bill" in tables else None,
        {row.id: row for row in rows("bill_due", DueRow)},
        rows("partner_bill", PartnerBillRow),
        rows("partner_authorization", AuthorizationRow),
    )
    return Database(
        path,
        node,
        {row.id: row for row in large("charging_point", PointRow)},
        {row.id: row for row in large("reservation", ReservationRow)},
        {row.id: row for row in large("session", SessionRow)},
        keep(node.id, _journal(path, connection, tables)),
        large("idempotency_key", ResponseRow),
        {row.id: row for row in _table(path, connection, "trip", TripRow)} if node.schema_version > 1 else {},
        books,
        archive,
        frozenset(subject for (subject,) in connection.execute(_ALERTED)) if "alert" in tables else frozenset(),
        rows("waiting_entry", EntryRow),
        rows("ocpi_pass", PassRow),
        rows("site", SiteRow),
    )


def _journal(path: Path, connection: sqlite3.Connection, tables: set[str]) -> Iterator[Event]:
    """Yield all events. An event named ``<table>.<verb>`` after a table that the audit doesn't read has no data."""
    unread = tables - _READ_TABLES
    for row in _table(path, connection, "journal", JournalRow):
        if row.type not in MEMBERS and row.type.partition(".")[0] in unread:
            yield Event(row.ver, row.node, row.epoch, row.point_id, row.point_seq, row.type, row.at_ms, data={})
        else:
            yield read_event(path, row)


_ROWS_AT_ONCE = 2_000
_type_hints: Callable[[type], dict[str, Any]] = cache(get_type_hints)


def _table[T: NamedTuple](path: Path, connection: sqlite3.Connection, name: str, row_type: type[T]) -> Iterator[T]:
    """Yield the rows of a table in the order of its key, with checked types.

    An older table may lack the last columns if these have defaults.
    """
    there = {column[1] for column in connection.execute(f"PRAGMA table_info({name})")}
    columns = [column for column in row_type._fields if column in there or column not in row_type._field_defaults]
    hints = _type_hints(row_type)
    cursor = connection.execute(f"SELECT {', '.join(columns)} FROM {name} ORDER BY {columns[0]}")  # noqa: S608 - our names
    while found := [tuple(map(shared, row)) for row in cursor.fetchmany(_ROWS_AT_ONCE)]:
        by_column: list[Sequence[Any]] = list(zip(*found, strict=True))
        for at, values in enumerate(by_column):
            allowed = _storage_types(hints[columns[at]])
            if not allowed.issuperset(map(type, values)):
                row, value = next((row, row[at]) for row in found if type(row[at]) not in allowed)
                raise AuditError(f"{path}: table {name}, {columns[0]} {row[0]!r}: {columns[at]} holds {value!r}")
            if hints[columns[at]] is bool:
                by_column[at] = [bool(value) for value in values]
        yield from map(row_type, *by_column, strict=False)


def _storage_types(hint: Any) -> frozenset[type]:
    """Return the types that SQLite may return for a column with the type hint ``hint``."""
    plain = set(get_args(hint) or (hint,))
    if float in plain:
        plain.add(int)
    if bool in plain:
        plain = plain - {bool} | {int}
    assert plain <= {int, float, str, bytes, NoneType}
    return frozenset(plain)
