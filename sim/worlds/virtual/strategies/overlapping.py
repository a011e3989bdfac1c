"""A calendar that tolerates double bookings, so that a simulated node can go on after a strategy has failed."""

from collections.abc import Collection, Iterator

from nodes.domain.calendar import Calendar, Entry, Window
from nodes.domain.reservation import Reservation


class Overlapping(Calendar):
    """A calendar whose reservations may overlap. Every query sorts them, in O(n log n), which suffices for small
    studies.
    """

    __slots__ = ("_held", "_set_aside")

    def __init__(self, held: dict[str, Reservation], set_aside: Collection[str] = ()) -> None:
        """``set_aside`` has the ids of the held reservations that block nobody, after a leap of the clock."""
        super().__init__()
        self._held = held
        self._set_aside = set_aside

    def __len__(self) -> int:
        return sum(1 for _ in self)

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
        blocking = (held for held in self._held.values() if held.id not in self._set_aside)
        entries = (Entry(held.start_ms, held.end_ms, held.id) for held in blocking)
        return iter(sorted(entry for entry in entries if entry.end_ms > from_ms))

    def add(self, start_ms: int, end_ms: int, reservation_id: str) -> None:
        """Do nothing: the calendar reads the reservations themselves."""

    def remove(self, start_ms: int) -> None:
        """Do nothing: the calendar reads the reservations themselves."""
