"""The reads of the ``Store`` port, for stores that have a ``Database``. They differ only in where a read blocks."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Sequence
from typing import TypeVar, TypeVarTuple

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
from nodes.ports import DriverBooking, JournalEvent
from nodes.requests.request import ReadBookings
from nodes.responses.answer import CachedResponse
from nodes.store.database import Database

T = TypeVar("T")
Ts = TypeVarTuple("Ts")


class DatabaseReads(ABC):
    """Base of ``SqlStore`` and of the laboratory's store."""

    _database: Database

    @abstractmethod
    async def _read(self, query: Callable[[*Ts], T], *arguments: *Ts) -> T:
        """Run a blocking query without blocking the event loop."""

    async def _read_many(self, query: Callable[[*Ts], T], *arguments: *Ts) -> T:
        """Run a query that may take long, so that it doesn't hold up those of reservations."""
        return await self._read(query, *arguments)

    async def find_answer(self, key: str) -> CachedResponse | None:
        """See ``Store.find_answer``."""
        return await self._read(self._database.find_answer, key)

    async def find_reservation(self, reservation_id: str) -> Reservation | None:
        """See ``Store.find_reservation``."""
        return await self._read(self._database.find_reservation, reservation_id)

    async def find_in_force(self, point_id: str) -> tuple[int, list[Reservation]]:
        """See ``Store.find_in_force``."""
        return await self._read(self._database.find_in_force, point_id)

    async def find_session(self, session_id: str) -> Session | None:
        """See ``Store.find_session``."""
        return await self._read(self._database.find_session, session_id)

    async def find_transaction(self, station_id: str, transaction_id: str) -> Session | None:
        """See ``Store.find_transaction``."""
        return await self._read(self._database.find_transaction, station_id, transaction_id)

    async def find_price(self, point_id: str, at_ms: int) -> tuple[int, str] | None:
        """See ``Store.find_price``."""
        return await self._read(self._database.find_price, point_id, at_ms)

    async def find_readings(self, session_id: str) -> list[Reading]:
        """See ``Store.find_readings``."""
        return await self._read(self._database.find_readings, session_id)

    async def find_signed_values(self, session_id: str) -> list[SignedValue]:
        """See ``Store.find_signed_values``."""
        return await self._read(self._database.find_signed_values, session_id)

    async def find_settings(self, point_id: str, at_ms: int) -> PointSpec | None:
        """See ``Store.find_settings``."""
        return await self._read(self._database.find_settings, point_id, at_ms)

    async def list_tariff_versions(self, name: str, up_to: int, limit: int) -> list[TariffVersion]:
        """See ``Store.list_tariff_versions``."""
        return await self._read(self._database.list_tariff_versions, name, up_to, limit)

    async def find_group(self, name: str, at_ms: int) -> GroupVersion | None:
        """See ``Store.find_group``."""
        return await self._read(self._database.find_group, name, at_ms)

    async def find_trip(self, trip_id: str) -> Trip | None:
        """See ``Store.find_trip``."""
        return await self._read(self._database.find_trip, trip_id)

    async def find_stops(self, trip_id: str) -> list[Reservation]:
        """See ``Store.find_stops``."""
        return await self._read(self._database.find_stops, trip_id)

    async def list_bookings(self, query: ReadBookings) -> list[DriverBooking]:
        """See ``Store.list_bookings``."""
        return await self._read(self._database.list_bookings, query)

    async def list_bills(self, query: BillQuery) -> list[tuple[Bill, str | None]]:
        """See ``Store.list_bills``."""
        is_lookup = query.number is not None or query.session_id is not None
        return await (self._read if is_lookup else self._read_many)(self._database.list_bills, query)

    async def sum_bills(self, query: BillQuery) -> list[BillTotals]:
        """See ``Store.sum_bills``."""
        return await self._read_many(self._database.sum_bills, query)

    async def list_station_events(self, query: EventQuery) -> list[StationEvent]:
        """See ``Store.list_station_events``."""
        return await self._read_many(self._database.list_station_events, query)

    async def find_online_times(self, station_id: str) -> tuple[list[OnlineSpan], list[NodeRun]]:
        """See ``Store.find_online_times``."""
        return await self._read_many(self._database.find_online_times, station_id)

    async def list_charges(self, query: ChargeQuery) -> tuple[list[Charge], list[ChargeTotals]]:
        """See ``Store.list_charges``."""
        return await self._read_many(self._database.list_charges, query)

    async def read_figures(self, edges_ms: Sequence[int]) -> list[Figures]:
        """See ``Store.read_figures``."""
        return await self._read_many(self._database.read_figures, edges_ms)

    async def list_drivers(self, query: DriverQuery, others: Collection[str]) -> list[str]:
        """See ``Store.list_drivers``."""
        return await self._read_many(self._database.list_drivers, query, others)

    async def find_retention(self) -> RetentionState | None:
        """See ``Store.find_retention``."""
        return await self._read(self._database.find_retention)

    async def find_archived_readings(self, session_id: str) -> ArchivedReadings | None:
        """See ``Store.find_archived_readings``."""
        return await self._read(self._database.find_archived_readings, session_id)

    async def find_old_period(self, query: PeriodQuery) -> Period | None:
        """See ``Store.find_old_period``."""
        return await self._read_many(self._database.find_old_period, query)

    async def read_piece(self, first_ver: int, last_ver: int, rows_max: int) -> Piece:
        """See ``Store.read_piece``."""
        return await self._read_many(self._database.read_piece, first_ver, last_ver, rows_max)

    async def list_old_station_events(self, after_id: int, until_ms: int, limit: int) -> Rows:
        """See ``Store.list_old_station_events``."""
        return await self._read_many(self._database.list_old_station_events, after_id, until_ms, limit)

    async def export_driver(
        self, driver_id: str, table: str, after: str | int | None, limit: int
    ) -> tuple[list[Json], str | int | None]:
        """See ``Store.export_driver``."""
        return await self._read_many(self._database.export_driver, driver_id, table, after, limit)

    async def find_person(self, erasure: Erasure) -> Person:
        """See ``Store.find_person``."""
        return await self._read_many(self._database.find_person, erasure)

    async def next_rewrite(self, person: Person, table: str, after: str | int | None, limit: int) -> Rewrite:
        """See ``Store.next_rewrite``."""
        return await self._read_many(self._database.next_rewrite, person, table, after, limit)

    async def wipe(self) -> bool:
        """See ``Store.wipe``. Only a store with a writer process can."""
        return True

    async def read_journal(self, after_ver: int, limit: int) -> list[JournalEvent]:
        """See ``Store.read_journal``."""
        return await self._read(self._database.read_journal, after_ver, limit)
