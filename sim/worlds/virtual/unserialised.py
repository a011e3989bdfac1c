"""The strategy ``none``: reservations without any concurrency control.

The strategy demonstrates the resulting double bookings, and their detection by the audit.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from unittest.mock import patch

from nodes.actors.mailbox import Envelope
from nodes.actors.point_actor import PointActor
from nodes.config import Limits
from nodes.domain.calendar import Calendar, Entry, Window
from nodes.domain.reservation import Reservation
from nodes.ports import Loader, Recovered, Store
from nodes.store.journal import Journal
from nodes.store.queries import in_force
from sim.worlds.virtual.store import VirtualStore


class Unserialised:
    """Reads, decides and writes without locks or version checks. See ``nodes.actors.strategies.Transactions``."""

    def __init__(self, store: Store, journal: Journal, limits: Limits) -> None:
        del journal, limits
        self._store = store

    async def take(self, actor: PointActor, envelope: Envelope) -> None:
        """Decide by the state now on disk, and write the result regardless of concurrent writes (lost updates)."""
        point = actor.point
        if not isinstance(point.calendar, Overlapping):
            point.calendar = Overlapping(point.reservations)
        _, held = await self._store.read(in_force, point.id)
        assumed = {reservation.id: reservation for reservation in held}
        # The number of the next version comes from the point itself, as a database's sequence gives each row its own.
        envelope.assumed = replace(point, reservations=assumed, calendar=Overlapping(assumed))
        actor.handle(envelope)


class UnserialisedStore(VirtualStore):
    """Opens a database that has double bookings, so that a node can be restarted. A real node refuses to."""

    def open(self, now_ms: int, loaders: Sequence[Loader]) -> Recovered:
        """Open the database without checking for overlaps, and give each point an ``Overlapping`` calendar."""
        with patch.object(Calendar, "from_sorted", lambda _entries: Calendar()):
            recovered = super().open(now_ms, loaders)
        for point in recovered.points.values():
            point.calendar = Overlapping(point.reservations)
        return recovered


class Overlapping(Calendar):
    """A calendar whose reservations may overlap. Every query sorts them, in O(n log n), which suffices for small
    studies.
    """

    __slots__ = ("_held",)

    def __init__(self, held: dict[str, Reservation]) -> None:
        super().__init__()
        self._held = held

    def __len__(self) -> int:
        return len(self._held)

    def first(self) -> Entry | None:
        """Return the earliest entry, or None if the calendar is empty."""
        return next(iter(self), None)

    def conflict(self, start_ms: int, end_ms: int) -> Entry | None:
        """Return the earliest entry that overlaps ``[start_ms, end_ms)``, or None if that window is free."""
        return next((entry for entry in self if entry.start_ms < end_ms and entry.end_ms > start_ms), None)

    def next_start(self, from_ms: int) -> int | None:
        """Return the start of the earliest entry that starts at ``from_ms`` or later, or None."""
        return next((entry.start_ms for entry in self if entry.start_ms >= from_ms), None)

    def next_free(self, from_ms: int, length_ms: int) -> Window:
        """Return the earliest free window of at least ``length_ms`` that starts at ``from_ms`` or later."""
        for entry in self:
            if entry.end_ms > from_ms:
                if entry.start_ms >= from_ms + length_ms:
                    return Window(from_ms, entry.start_ms)
                from_ms = entry.end_ms
        return Window(from_ms, from_ms + length_ms)

    def entries_from(self, from_ms: int) -> Iterator[Entry]:
        """Return the reservations that end after ``from_ms``, as entries sorted by start."""
        entries = (Entry(held.start_ms, held.end_ms, held.id) for held in self._held.values())
        return iter(sorted(entry for entry in entries if entry.end_ms > from_ms))

    def add(self, start_ms: int, end_ms: int, reservation_id: str) -> None:
        """Do nothing: the calendar reads the reservations themselves."""

    def remove(self, start_ms: int) -> None:
        """Do nothing: the calendar reads the reservations themselves."""
