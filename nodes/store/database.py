"""One node's database on any medium: open and upgrade it, write batches, read records. All calls block; ``SqlStore``
runs them in threads.
"""

import logging
import os
from collections.abc import Callable, Collection, Generator, Sequence
from importlib import import_module
from pathlib import Path
from typing import Any, TypeVar

from sqlalchemy import Connection, Executable
from sqlmodel import col, func, insert, select, update

from nodes.domain._charges import Charge, ChargeQuery, ChargeTotals
from nodes.domain._drivers import DriverQuery
from nodes.domain._erasure import Erasure, Json, Person, Rewrite
from nodes.domain._figures import Figures
from nodes.domain._ocmf import SignedValue
from nodes.domain._readings import Reading
from nodes.domain._retention import ArchivedReadings, Period, PeriodQuery, Piece, RetentionState, Rows
from nodes.domain._station_events import EventQuery, NodeRun, OnlineSpan, StationEvent
from nodes.domain.bill import Bill, BillQuery, BillTotals
from nodes.domain.catalog import GroupVersion, TariffVersion
from nodes.domain.point import PointSpec
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.trip import Trip
from nodes.errors import StoreCorrupt, StoreError, StoreFailed, StoreForeign, StoreTooNew
from nodes.ports import Batch, DriverBooking, JournalEvent, Recovered
from nodes.requests.request import ReadBookings
from nodes.responses.answer import CachedResponse
from nodes.store import (
    _bills,
    _charges,
    _drivers,
    _personal_data,
    _retention,
    _station_queries,
    _tariff_queries,
    queries,
)
from nodes.store._batch import BatchWriter, rows_of
from nodes.store._export_position import ExportPosition
from nodes.store._figures import read_figures
from nodes.store._rows import row_reader
from nodes.store._size import size_bytes
from nodes.store.export import ExportedTable, export_lines
from nodes.store.medium import Medium
from nodes.store.models import (
    AnswerRow,
    ArchivedReadingsRow,
    JournalRow,
    NodeRow,
    ReadingRow,
    ReservationRow,
    RetentionRow,
    Row,
    SessionRow,
    SignedValueRow,
    TripRow,
)
from nodes.store.schema_version import MIGRATIONS, SCHEMA_VERSION
from nodes.store.sqlite.file import DURABLE, SqliteFile
from nodes.store.sqlite.writer_process import WriterProcess

_log = logging.getLogger(__name__)


def migrate(connection: Connection, schema_version: int) -> None:
    """Run the migrations that a database of that schema needs, in the caller's transaction."""
    if schema_version >= SCHEMA_VERSION:
        return
    name = connection.engine.url.database
    _log.warning("upgrading database %s from schema %d to %d", name, schema_version, SCHEMA_VERSION)
    logging.getLogger("alembic").setLevel(logging.WARNING)  # at INFO it lists its plugins and drivers
    from alembic.migration import MigrationContext  # slow to import, and most starts don't need it
    from alembic.operations import Operations

    operations = Operations(MigrationContext.configure(connection))
    for version, module in MIGRATIONS.items():
        if version > schema_version:
            import_module(module).upgrade(operations)
    connection.execute(update(NodeRow).values(schema_version=SCHEMA_VERSION))


T = TypeVar("T")


class Database:
    """The blocking counterpart of the ``Store`` port."""

    def __init__(self, medium: Medium, node_id: str, *, answer_retention_s: int, holder: str = "") -> None:
        self.medium = medium
        self._node_id = node_id
        self._retention_ms = answer_retention_s * 1000
        self._holder = holder or f"pid {os.getpid()}, node {node_id}"
        self._writer: BatchWriter | None = None

    def open(self, now_ms: int) -> Recovered:
        """See ``Store.open``."""
        medium = self.medium
        try:
            connection = medium.open(self._holder)
        except medium.errors as error:
            raise medium.error(error) from error
        try:
            recovered = self._recover(connection, now_ms)
            self._writer = medium.batches(connection, self._node_id, recovered.epoch)
        except StoreError:
            self.close()
            raise
        except medium.errors as error:
            self.close()
            raise medium.error(error) from error
        except (ValueError, KeyError, TypeError) as error:
            self.close()
            raise StoreCorrupt(medium.name, f"a row cannot be read: {type(error).__name__}: {error}") from error
        return recovered

    def append(self, batch: Batch) -> None:
        """See ``Store.append``."""
        if self._writer is None:
            raise StoreFailed(self.medium.name, "the store is closed")
        try:
            self._writer.write(rows_of(batch, self._node_id, answer_retention_ms=self._retention_ms))
        except self.medium.errors as error:
            raise self.medium.error(error) from error

    def check_health(self) -> None:
        """Check that the database can still be written. Raises ``StoreError``."""
        try:
            self.medium.check_health()
        except self.medium.errors as error:
            raise self.medium.error(error) from error

    def find_answer(self, key: str) -> CachedResponse | None:
        """See ``Store.find_answer``."""
        return self._first(select(AnswerRow).where(AnswerRow.key == key), queries.cached_response_from)

    def find_reservation(self, reservation_id: str) -> Reservation | None:
        """See ``Store.find_reservation``."""
        return self._first(select(ReservationRow).where(ReservationRow.id == reservation_id), queries.reservation_from)

    def find_in_force(self, point_id: str) -> tuple[int, list[Reservation]]:
        """See ``Store.find_in_force``."""
        return self._read(lambda connection: queries.in_force(connection, point_id))

    def find_session(self, session_id: str) -> Session | None:
        """See ``Store.find_session``."""
        return self._first(select(SessionRow).where(SessionRow.id == session_id), queries.session_from)

    def find_transaction(self, station_id: str, transaction_id: str) -> Session | None:
        """See ``Store.find_transaction``."""
        query = select(SessionRow).where(
            SessionRow.station_id == station_id, SessionRow.transaction_id == transaction_id
        )
        return self._first(query.order_by(col(SessionRow.started_ms).desc()).limit(1), queries.session_from)

    def find_price(self, point_id: str, at_ms: int) -> tuple[int, str] | None:
        """See ``Store.find_price``."""
        return self._read(lambda connection: queries.price_at(connection, point_id, at_ms))

    def find_readings(self, session_id: str) -> list[Reading]:
        """See ``Store.find_readings``."""
        query = select(ReadingRow).where(ReadingRow.session_id == session_id).order_by(col(ReadingRow.at_ms))
        rows: list[Any] = self._read(lambda connection: list(connection.execute(query)))
        return [Reading(*row[1:]) for row in rows]

    def find_signed_values(self, session_id: str) -> list[SignedValue]:
        """See ``Store.find_signed_values``."""
        query = select(SignedValueRow).where(SignedValueRow.session_id == session_id)
        query = query.order_by(col(SignedValueRow.at_ms), col(SignedValueRow.digest))
        rows: list[Any] = self._read(lambda connection: list(connection.execute(query)))
        return [SignedValue(*row[2:]) for row in rows]

    def find_settings(self, point_id: str, at_ms: int) -> PointSpec | None:
        """See ``Store.find_settings``."""
        return self._read(lambda connection: queries.settings_at(connection, point_id, at_ms))

    def list_tariff_versions(self, name: str, up_to: int, limit: int) -> list[TariffVersion]:
        """See ``Store.list_tariff_versions``."""
        return self._read(lambda connection: _tariff_queries.tariff_versions(connection, name, up_to, limit))

    def find_group(self, name: str, at_ms: int) -> GroupVersion | None:
        """See ``Store.find_group``."""
        return self._read(lambda connection: _tariff_queries.group_at(connection, name, at_ms))

    def find_trip(self, trip_id: str) -> Trip | None:
        """See ``Store.find_trip``."""
        return self._first(select(TripRow).where(TripRow.id == trip_id), queries.trip_from)

    def find_stops(self, trip_id: str) -> list[Reservation]:
        """See ``Store.find_stops``."""
        query = select(ReservationRow).where(ReservationRow.trip_id == trip_id).order_by(col(ReservationRow.trip_stop))
        return self._read(lambda connection: [queries.reservation_from(row) for row in connection.execute(query)])

    def list_bookings(self, query: ReadBookings) -> list[DriverBooking]:
        """See ``Store.list_bookings``."""
        return self._read(lambda connection: queries.list_bookings(connection, query))

    def list_bills(self, query: BillQuery) -> list[tuple[Bill, str | None]]:
        """See ``Store.list_bills``."""
        return self._read(lambda connection: _bills.list_bills(connection, query))

    def sum_bills(self, query: BillQuery) -> list[BillTotals]:
        """See ``Store.sum_bills``."""
        return self._read(lambda connection: _bills.sum_bills(connection, query))

    def list_station_events(self, query: EventQuery) -> list[StationEvent]:
        """See ``Store.list_station_events``."""
        return self._read(lambda connection: _station_queries.station_events(connection, query))

    def find_online_times(self, station_id: str) -> tuple[list[OnlineSpan], list[NodeRun]]:
        """See ``Store.find_online_times``."""
        return self._read(lambda connection: _station_queries.online_times(connection, station_id))

    def list_charges(self, query: ChargeQuery) -> tuple[list[Charge], list[ChargeTotals]]:
        """See ``Store.list_charges``."""
        return self._read(lambda connection: _charges.list_charges(connection, query))

    def read_figures(self, edges_ms: Sequence[int]) -> list[Figures]:
        """See ``Store.read_figures``."""
        return self._read(lambda connection: read_figures(connection, edges_ms))

    def list_drivers(self, query: DriverQuery, others: Collection[str]) -> list[str]:
        """See ``Store.list_drivers``."""
        return self._read(lambda connection: _drivers.list_drivers(connection, query, others))

    def find_retention(self) -> RetentionState | None:
        """See ``Store.find_retention``."""
        return self._first(select(RetentionRow), row_reader(RetentionState))

    def find_archived_readings(self, session_id: str) -> ArchivedReadings | None:
        """See ``Store.find_archived_readings``."""
        query = select(ArchivedReadingsRow).where(ArchivedReadingsRow.id == session_id)
        return self._first(query, row_reader(ArchivedReadings))

    def find_old_period(self, query: PeriodQuery) -> Period | None:
        """See ``Store.find_old_period``."""
        return self._read(lambda connection: _retention.old_period(connection, query))

    def read_piece(self, first_ver: int, last_ver: int, rows_max: int) -> Piece:
        """See ``Store.read_piece``."""
        return self._read(lambda connection: _retention.piece(connection, first_ver, last_ver, rows_max))

    def list_old_station_events(self, after_id: int, until_ms: int, limit: int) -> Rows:
        """See ``Store.list_old_station_events``."""
        return self._read(lambda connection: _retention.old_station_events(connection, after_id, until_ms, limit))

    def export_driver(
        self, driver_id: str, table: str, after: str | int | None, limit: int
    ) -> tuple[list[Json], str | int | None]:
        """See ``Store.export_driver``."""
        return self._read(lambda connection: _personal_data.export_page(connection, driver_id, table, after, limit))

    def find_person(self, erasure: Erasure) -> Person:
        """See ``Store.find_person``."""
        return self._read(lambda connection: _personal_data.find_person(connection, erasure))

    def next_rewrite(self, person: Person, table: str, after: str | int | None, limit: int) -> Rewrite:
        """See ``Store.next_rewrite``."""
        return self._read(lambda connection: _personal_data.next_rewrite(connection, person, table, after, limit))

    def read_journal(self, after_ver: int, limit: int) -> list[JournalEvent]:
        """See ``Store.read_journal``."""
        return self._read(lambda connection: queries.journal_after(connection, after_ver, limit))

    def size_bytes(self) -> int:
        """Return what the database takes on disk."""
        return self._read(size_bytes)

    def export(
        self, wanted: ExportedTable, now_ms: int, position: ExportPosition | None = None
    ) -> Generator[bytes, None, None]:
        """Yield lines of JSON (``nodes.store.export``)."""
        try:
            with self.medium.reading() as connection:
                yield from export_lines(connection, wanted, now_ms, position)
        except self.medium.errors as error:
            raise self.medium.error(error) from error

    def close(self) -> None:
        """See ``Store.close``."""
        self._writer = None
        self.medium.close()

    def _recover(self, connection: Connection, now_ms: int) -> Recovered:
        with connection.begin():
            known = self.medium.check(connection)
            if NodeRow.__tablename__ not in known:
                if known:
                    detail = f"it is no Recarga database, it holds {', '.join(sorted(known))}"
                    raise StoreForeign(self.medium.name, detail)
                self._create(connection, now_ms)
            epoch, ver = self._raise_epoch(connection, now_ms)
            for name in sorted(Row.metadata.tables.keys() - known) if known else ():
                # Unless a migration has just added it, fail now and not at the first write.
                connection.execute(Row.metadata.tables[name].select().limit(0))
        with connection.begin():
            points = queries.load_points(connection, epoch, now_ms)
            keys = queries.load_keys(connection, now_ms - self._retention_ms)
            trips = queries.load_trips(connection)
            stations, cards = queries.load_stations(connection), queries.load_cards(connection)
            sites, allotments = queries.load_sites(connection), queries.load_allotments(connection)
            recovered = Recovered(epoch, ver, points, keys, trips, stations, cards, sites, allotments)
            recovered.bill_number = _bills.last_bill_number(connection)
            recovered.due_bills = _bills.load_due_bills(connection)
            recovered.tariffs = _tariff_queries.load_tariffs(connection, points.values())
            recovered.groups = _tariff_queries.load_groups(connection)
            recovered.invitations = _drivers.load_invitations(connection, now_ms)
            recovered.notices = _drivers.load_notices(connection, now_ms)
            recovered.erasures = _drivers.load_erasures(connection)
            recovered.withdrawals = queries.load_withdrawals(connection)
            recovered.alerts, recovered.messages = queries.load_alerts(connection)
            recovered.company = _tariff_queries.load_company(connection)
        return recovered

    def _create(self, connection: Connection, now_ms: int) -> None:
        self.medium.make_room(connection)
        Row.metadata.create_all(connection, checkfirst=False)
        row = {"id": self._node_id, "schema_version": SCHEMA_VERSION, "epoch": 0, "ver": 0}
        connection.execute(insert(NodeRow), [row | {"created_ms": now_ms, "started_ms": now_ms}])

    def _raise_epoch(self, connection: Connection, now_ms: int) -> tuple[int, int]:
        """Check that the database belongs to this node, and start the next epoch. Returns epoch and ``ver``."""
        path = self.medium.name
        in_every_schema = select(NodeRow.id, NodeRow.schema_version, NodeRow.epoch, NodeRow.ver)
        row = connection.execute(in_every_schema.with_for_update()).one_or_none()
        if row is None:
            raise StoreCorrupt(path, "the table node is empty")
        if row.schema_version > SCHEMA_VERSION:
            detail = f"a newer Recarga wrote it (schema {row.schema_version}; this one knows up to {SCHEMA_VERSION})"
            raise StoreTooNew(path, detail)
        if row.id != self._node_id:
            raise StoreForeign(path, f"it belongs to node {row.id}, not to {self._node_id}")
        head = connection.scalar(select(func.max(JournalRow.ver))) or 0
        if head != row.ver:
            raise StoreCorrupt(path, f"the journal ends at {head}, the tables at {row.ver}")
        migrate(connection, row.schema_version)
        connection.execute(update(NodeRow).values(epoch=row.epoch + 1, started_ms=now_ms))
        return row.epoch + 1, row.ver

    def _first(self, query: Executable, read: Callable[[Any], T]) -> T | None:
        """Return the record of a query's first row, if there is one."""
        row = self._read(lambda connection: connection.execute(query).first())
        return None if row is None else read(row)

    def _read(self, query: Callable[[Connection], T]) -> T:
        """Run a query on a reading connection."""
        try:
            with self.medium.reading() as connection:
                return query(connection)
        except self.medium.errors as error:
            raise self.medium.error(error) from error


class SqliteDatabase(Database):
    """SQLite in ``DIR/<id>.db``. ``settings`` and ``writer``: see ``SqliteFile``."""

    def __init__(
        self,
        folder: Path,
        node_id: str,
        *,
        answer_retention_s: int,
        holder: str = "",
        settings: tuple[str, ...] = DURABLE,
        writer: WriterProcess | None = None,
    ) -> None:
        self.path = folder / f"{node_id}.db"
        medium = SqliteFile(self.path, settings, writer)
        super().__init__(medium, node_id, answer_retention_s=answer_retention_s, holder=holder)
