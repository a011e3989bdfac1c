"""The tables of a node's database. People and the audit may read them; only the node writes."""

from enum import Enum
from typing import Any

from sqlalchemy import BigInteger, Boolean, Column, Float, Index, Integer, MetaData, String, Table, Text, text
from sqlalchemy.types import TypeEngine

from nodes.domain.fields import Member, members
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.station import Card, Station
from nodes.domain.trip import Trip
from nodes.store.postgres.text import PlainText
from nodes.store.rows import has_parts

Columns = dict[str, Column[Any]]
"""Columns by name."""

METADATA = MetaData()
"""All tables."""
SINCE = "since"
"""Key in a column's ``info``: the schema version that added it, if not the first."""
_NUMBER = BigInteger().with_variant(Integer, "sqlite")
"""What counts up for ever. SQLite numbers rows by itself only under the name ``integer``, which there has 64 bits, too."""
_STRING, _TEXT = (kind.with_variant(PlainText(), "postgresql") for kind in (String(), Text()))
_TYPES: dict[type, TypeEngine[Any]] = {str: _STRING, int: Integer(), float: Float(), bool: Boolean()}


def _given(name: str, kind: TypeEngine[Any], **options: Any) -> Column[Any]:
    """Return a column that isn't null, unless the options say so."""
    options.setdefault("nullable", False)
    return Column(name, kind, **options)


def _columns(record: type) -> Columns:
    """Return the columns that keep a record's fields."""
    found: Columns = {}
    for member in members(record):
        if member.layout.is_flat:
            found |= _columns(member.type)
        elif member.layout.is_column:
            found[member.column] = _column(member)
    return found


def _column(member: Member) -> Column[Any]:
    is_nullable, since = member.is_optional or member.layout.is_nullable, member.layout.since
    assert is_nullable or since == 1, f"{member.name}: a column that comes later is null in the rows that are there"
    is_key = member.column == "id"
    return Column(member.column, _type_of(member), primary_key=is_key, nullable=is_nullable, info={SINCE: since})


def _type_of(member: Member) -> TypeEngine[Any]:
    if has_parts(member):
        return _TEXT
    if member.value.is_64_bit:
        return BigInteger()
    return _STRING if issubclass(member.type, Enum) else _TYPES[member.type]


def _record_table(name: str, columns: Columns, first: str, *, grows: bool = True) -> Table:
    """Return the table of a record: the columns of schema 2 in their order, then those added later.

    In SQLite, rows of a table that ``grows`` are stored in the order in which they come, with an index of their ids. Stored
    in the order of ids, as in databases of earlier versions, each new row of another point changes another page.
    """
    later = [column for column in columns if column not in first.split()]
    return Table(name, METADATA, *(columns[column] for column in (*first.split(), *later)), sqlite_with_rowid=grows)


NODE = Table(
    "node",
    METADATA,
    _given("id", _STRING, primary_key=True),
    _given("schema_version", Integer()),
    _given("epoch", BigInteger()),
    _given("ver", BigInteger()),
    _given("created_ms", BigInteger()),
    _given("started_ms", BigInteger()),
)
"""The node itself; one row. ``ver`` is the last event's."""

POINTS = _record_table(
    "charging_point",
    _columns(Point),
    "id name lat lon address max_power_w connector connector_label price_per_kwh_minor currency terms maintenance fault "
    "file_digest changed_ms updated_ms epoch seq",
    grows=False,
)
"""The present state of the charging points."""

RESERVATIONS = _record_table(
    "reservation",
    _columns(Reservation) | {"idempotency_key": Column("idempotency_key", _STRING)},
    "id point_id driver_id status start_ms end_ms released_ms trip_id trip_stop trip_points idempotency_key "
    "price_per_kwh_minor currency extended reason created_ms epoch seq",
)
"""Reservations; the window in force is ``[start_ms, released_ms or end_ms)``."""

SESSIONS = _record_table(
    "session",
    _columns(Session),
    "id point_id reservation_id driver_id status started_ms ended_ms energy_wh cost_minor price_per_kwh_minor currency "
    "max_power_w max_energy_wh metered_ms reason epoch seq",
)
"""Charging sessions."""

TRIPS = _record_table(
    "trip",
    _columns(Trip),
    "id driver_id status idempotency_key fingerprint wanted stops reason failed_stop created_ms decided_ms settled "
    "cancel_asked outcomes epoch seq",
)
"""Trips that this node coordinates."""

STATIONS = _record_table("station", _columns(Station), "", grows=False)
"""Charging stations that connect by OCPP. ``password_hash`` is a hash."""

CARDS = _record_table("card", _columns(Card), "", grows=False)
"""Cards and apps, by identifier."""

TABLES_SINCE = {"trip": 2, "station": 4, "card": 4}
"""The schema versions that added tables."""

INDEXES_SINCE = {"reservation_trip": 2, "session_transaction": 4, "session_open": 4, "journal_settings": 4}
"""The schema versions that added indexes to older tables."""

JOURNAL = Table(
    "journal",
    METADATA,
    _given("ver", _NUMBER, primary_key=True, autoincrement=False),
    _given("node", _STRING),
    _given("epoch", BigInteger()),
    _given("point_id", _STRING),
    _given("point_seq", BigInteger()),
    _given("type", _STRING),
    _given("at_ms", BigInteger()),
    _given("data", _TEXT),  # JSON
)
"""The events of points and, under the trip's id, of trips. ``ver`` has no gaps; ``(epoch, point_seq)`` orders the events of
one point or trip."""

ANSWERS = Table(
    "idempotency_key",
    METADATA,
    _given("id", _NUMBER, primary_key=True),  # grows with time, so that expired responses have the lowest ids
    _given("key", _STRING),
    _given("fingerprint", _STRING),
    _given("status", Integer()),
    _given("body", _TEXT),  # JSON, as it was sent
    Column("location", _STRING),
    Column("epoch", BigInteger()),
    Column("seq", BigInteger()),
    _given("created_ms", BigInteger()),
)
"""Responses cached under idempotency keys."""

_OF_TRIP = RESERVATIONS.c.trip_id.is_not(None)
_AT_STATION = SESSIONS.c.station_id.is_not(None)
_UNDER_WAY = TRIPS.c.settled.is_(False) | TRIPS.c.cancel_asked.is_(True)
OF_SETTINGS = text("type in ('point.created', 'point.changed')")
"""Events with a point's settings. Written out, because a database uses a partial index only for the same words."""
Index("idempotency_key_key", ANSWERS.c.key, unique=True)
PARTIAL = (
    Index("reservation_trip", RESERVATIONS.c.trip_id, sqlite_where=_OF_TRIP),
    Index("trip_under_way", TRIPS.c.id, sqlite_where=_UNDER_WAY),
    Index("session_transaction", SESSIONS.c.station_id, SESSIONS.c.transaction_id, sqlite_where=_AT_STATION),
    Index("session_open", SESSIONS.c.point_id, sqlite_where=_AT_STATION & SESSIONS.c.stop_reason.is_(None)),
    Index("journal_settings", JOURNAL.c.point_id, JOURNAL.c.ver, sqlite_where=OF_SETTINGS),
)
"""Indexes of a part of their table. ``nodes.store.postgres.schema`` sets the condition for PostgreSQL, whose dialect takes
SQLAlchemy long to import."""
OF_DRIVERS = (
    Index("reservation_driver", *(RESERVATIONS.c[name] for name in ("driver_id", "created_ms", "id", "status"))),
    Index("session_driver", *(SESSIONS.c[name] for name in ("driver_id", "started_ms", "id", "status"))),
    Index("trip_driver", *(TRIPS.c[name] for name in ("driver_id", "created_ms", "id"))),
)
"""Indexes for a driver's bookings, newest first. They include the status, so that ended ones are skipped without reading their
rows. A reservation has only one, because each costs about 10 us per write. Databases of schema 2 may lack them, and older
nodes work with them."""
