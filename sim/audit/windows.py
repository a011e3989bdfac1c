"""The windows of a point that reservations hold."""

from bisect import bisect_left, insort
from collections.abc import Iterator
from typing import NamedTuple


class Window(NamedTuple):
    """``[start_ms, end_ms)``, held by a reservation."""

    start_ms: int
    end_ms: int
    reservation_id: str


class Windows:
    """A collection of windows, sorted by start. Windows may overlap, so that an overlap can be detected."""

    def __init__(self) -> None:
        self._ordered: list[Window] = []
        self._by_id: dict[str, Window] = {}
        self._longest_ms = 0

    def __iter__(self) -> Iterator[Window]:
        return iter(self._ordered)

    def __len__(self) -> int:
        return len(self._ordered)

    def put(self, start_ms: int, end_ms: int, reservation_id: str) -> None:
        """Add a reservation's window, replacing the reservation's earlier window."""
        self.remove(reservation_id)
        window = Window(start_ms, end_ms, reservation_id)
        self._by_id[reservation_id] = window
        self._longest_ms = max(self._longest_ms, end_ms - start_ms)
        insort(self._ordered, window)

    def remove(self, reservation_id: str) -> None:
        """Remove a reservation's window, if present."""
        window = self._by_id.pop(reservation_id, None)
        if window is not None:
            del self._ordered[bisect_left(self._ordered, window)]

    def overlapping(self, start_ms: int, end_ms: int, *, but: str | None = None) -> list[Window]:
        """Return the windows that overlap ``[start_ms, end_ms)``, except the window of the reservation ``but``.

        Only windows that start before ``end_ms``, and at most the longest window's length before ``start_ms``, can
        overlap.
        """
        found: list[Window] = []
        at = bisect_left(self._ordered, (end_ms,))
        while at > 0 and self._ordered[at - 1].start_ms + self._longest_ms > start_ms:
            at -= 1
            window = self._ordered[at]
            if max(window.start_ms, start_ms) < min(window.end_ms, end_ms) and window.reservation_id != but:
                found.append(window)
        return found[::-1]
