"""A store in memory whose disk can be held: batches become durable when the test says so, or fail."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from nodes.domain.apply import apply
from nodes.domain.billing.bill import Bill, BillQuery, DueBill
from nodes.domain.events import PointChanged, PointCreated
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.sites.allotment import Allotment
from nodes.domain.sites.site import Site
from nodes.domain.stations.station import Card, Station
from nodes.domain.tariffs.catalog import Catalog
from nodes.errors import StoreError, StoreFailed
from nodes.features.site_power import queries as site_queries
from nodes.features.stations import queries as station_queries
from nodes.ports import Batch, DriverBooking, JournalEvent, Loader, Recovered
from nodes.requests.actions import ReadBookings
from nodes.responses.response import CachedResponse
from nodes.store.codec import decode_event, encode_event
from nodes.store.empty import load_empty


@dataclass
class Disk:
    """What survives the store."""

    epoch: int = 0
    events: list[JournalEvent] = field(default_factory=list)
    responses: dict[str, CachedResponse] = field(default_factory=dict)
    stations: dict[str, Station] = field(default_factory=dict)
    cards: dict[str, Card] = field(default_factory=dict)
    sites: dict[str, Site] = field(default_factory=dict)
    allotments: dict[str, Allotment] = field(default_factory=dict)


class GatedStore:
    """The ``Store`` port on a ``Disk``. While ``hold`` is set, batches wait for ``release``."""

    def __init__(self, disk: Disk | None = None) -> None:
        self.disk = disk or Disk()
        self.hold = False
        self.failure: StoreError | None = None
        self.batches: list[Batch] = []
        self.closed = False
        self._gate = asyncio.Event()
        self._ended: dict[str, Reservation | Session] = {}

    def release(self) -> None:
        """Let the batch that waits, and all later ones, become durable."""
        self.hold = False
        self._gate.set()

    def fail(self, error: StoreError) -> None:
        """Let the batch that waits, or the next, fail."""
        self.failure = error
        self._gate.set()

    def open(self, now_ms: int, loaders: Sequence[Loader]) -> Recovered:
        self.closed = False
        self.disk.epoch += 1
        points: dict[str, Point] = {}
        for stamped in self.disk.events:
            self._replay(points, stamped)
        for point in points.values():
            point.epoch = self.disk.epoch
        ver = self.disk.events[-1].ver if self.disk.events else 0
        stations = list(self.disk.stations.values())
        cards = list(self.disk.cards.values())
        sites = list(self.disk.sites.values())
        allotments = list(self.disk.allotments.values())
        loaded = load_empty(loaders)
        loaded[site_queries.load] = site_queries.Loaded(sites, allotments)
        loaded[station_queries.load] = station_queries.Loaded(stations, cards, [])
        asked = {load: loaded[load] for load in loaders}
        return Recovered(self.disk.epoch, ver, points, list(self.disk.responses), Catalog(), asked)

    async def read(self, query: Any, *arguments: Any) -> Any:
        """Call the method for the query, in place of it."""
        return await getattr(self, f"answer_{query.__name__}")(*arguments)

    read_long = read

    async def append(self, batch: Batch) -> None:
        self._check_open()
        if self.hold:
            self._gate.clear()
            await self._gate.wait()
        await asyncio.sleep(0)
        if self.failure is not None:
            raise self.failure
        self.batches.append(batch)
        self.disk.events.extend(batch.events)
        self.disk.responses.update({kept.key: kept for kept in batch.responses})
        for record in batch.registered.values():
            if isinstance(record, Card):
                self.disk.cards[record.id_tag] = record
                continue
            if isinstance(record, Bill | DueBill):
                continue  # ``batches`` has them
            table: Any = {Station: self.disk.stations, Site: self.disk.sites, Allotment: self.disk.allotments}[
                type(record)
            ]
            table[record.id] = record
            if record.is_deleted:
                del table[record.id]

    async def answer_find_response(self, key: str) -> CachedResponse | None:
        self._check_open()
        await asyncio.sleep(0)
        return self.disk.responses.get(key)

    async def answer_find_reservation(self, reservation_id: str) -> Reservation | None:
        found = await self._find(reservation_id)
        return found if isinstance(found, Reservation) else None

    async def answer_price_at(self, point_id: str, at_ms: int) -> tuple[int, str] | None:
        made = [each for each in self.disk.events if each.point_id == point_id and each.at_ms <= at_ms]
        specs = [each.event.spec for each in made if isinstance(each.event, (PointCreated, PointChanged))]
        return (specs[-1].price_per_kwh_minor, specs[-1].currency) if specs else None

    async def answer_find_session(self, session_id: str) -> Session | None:
        found = await self._find(session_id)
        return found if isinstance(found, Session) else None

    async def answer_in_force(self, point_id: str) -> tuple[int, list[Reservation]]:
        self._check_open()
        await asyncio.sleep(0)
        points: dict[str, Point] = {}
        for stamped in self.disk.events:
            self._replay(points, stamped)
        point = points.get(point_id)
        return (0, []) if point is None else (point.seq, sorted(point.reservations.values(), key=lambda r: r.start_ms))

    async def answer_list_bookings(self, query: ReadBookings) -> list[DriverBooking]:
        raise NotImplementedError

    async def answer_list_bills(self, query: BillQuery) -> list[tuple[Bill, str | None]]:
        return []

    async def answer_journal_after(self, after_ver: int, limit: int) -> list[JournalEvent]:
        self._check_open()
        return [stamped for stamped in self.disk.events if stamped.ver > after_ver][:limit]

    async def close(self) -> None:
        self.closed = True

    async def _find(self, identifier: str) -> Reservation | Session | None:
        self._check_open()
        await asyncio.sleep(0)
        points: dict[str, Point] = {}
        seen: dict[str, Reservation | Session] = {}
        for stamped in self.disk.events:
            before = points.get(stamped.point_id)
            known = {} if before is None else dict(before.reservations)
            subject = self._replay(points, stamped)
            seen |= known
            if isinstance(subject, Reservation | Session):
                seen[subject.id] = subject
        return seen.get(identifier)

    def _check_open(self) -> None:
        if self.closed:
            raise StoreFailed("memory", "the store is closed")

    def _replay(self, points: dict[str, Point], stamped: JournalEvent) -> object:
        event = decode_event(stamped.event.type, encode_event(stamped.event))
        point = points.get(stamped.point_id)
        if point is None:
            point = points[stamped.point_id] = Point(stamped.point_id, event.spec, stamped.epoch)  # type: ignore[union-attr]
        point.epoch = stamped.epoch
        return apply(point, event, stamped.at_ms)
