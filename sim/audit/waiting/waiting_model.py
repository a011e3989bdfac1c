"""A model of a node's points and waiting entries, written independently of the nodes' code: which entry fits which point."""

from collections import defaultdict
from typing import NamedTuple

from sim.audit.point_model import PointState
from sim.audit.reading.rows import BLOCKING, EntryRow, Event, ReservationRow

_READY_WITHIN_MS = 900_000
"""A point whose station isn't ready is given to nobody for a window that begins within this time."""


class Pair(NamedTuple):
    """A waiting entry paired with a point that the entry waits for."""

    point_id: str
    entry: EntryRow


class WaitingModel:
    """The state of a node after some of its events."""

    def __init__(self) -> None:
        self.entries: dict[str, EntryRow] = {}
        """The waiting entries in order of service: entries for relocated reservations first, then the others by age."""
        self._points: dict[str, PointState] = {}
        self._restricted: dict[str, bool] = {}
        self._held: dict[str, dict[str, ReservationRow]] = defaultdict(dict)
        """The reservations in force, by driver."""
        self._changed_ms: dict[str, int] = defaultdict(int)
        """Time of the last change to a driver's reservations or entries, by driver."""

    def apply(self, event: Event) -> None:
        """Apply a point's event."""
        state = self._points.setdefault(event.point_id, PointState(event.point_id))
        state.apply(event)
        if "spec" in event.data:
            self._restricted[event.point_id] = bool(event.data["spec"].get("is_restricted"))
        if (row := state.reservations.get(event.data.get("reservation_id", ""))) is not None:
            self._changed_ms[row.driver_id] = event.at_ms
            self._held[row.driver_id].pop(row.id, None)
            if row.status in BLOCKING:
                self._held[row.driver_id][row.id] = row

    def add(self, entry: EntryRow) -> None:
        """Add an entry that is younger than all others."""
        self.entries[entry.id] = entry
        if entry.replaces is not None:
            in_order = sorted(self.entries.values(), key=lambda other: (other.replaces is None, other.reserved_ms or 0))
            self.entries = {other.id: other for other in in_order}
        self._changed_ms[entry.driver_id] = entry.created_ms

    def end(self, entry: EntryRow) -> None:
        """Remove an entry."""
        del self.entries[entry.id]
        self._changed_ms[entry.driver_id] = entry.ended_ms or 0

    def pairs_at(self, point_id: str) -> list[Pair]:
        """Return the entries that wait for a point, in the order of service."""
        return [Pair(point_id, entry) for entry in self.entries.values() if self._waits_for(entry, point_id)]

    def pairs_of(self, entry: EntryRow) -> list[Pair]:
        """Return the points that an entry waits for."""
        return [Pair(point_id, entry) for point_id in self._points if self._waits_for(entry, point_id)]

    def time_of(self, point_id: str) -> int:
        """Return the time of a point's last event."""
        last = self._points[point_id].changed
        return 0 if last is None else last.at_ms

    def unchanged_since(self, pair: Pair) -> int:
        """Return when the point or the entry's driver last changed."""
        return max(self.time_of(pair.point_id), self._changed_ms[pair.entry.driver_id])

    def fitting_window(self, pair: Pair, at_ms: int) -> tuple[int, int] | None:
        """Return the window that the entry's driver could certainly reserve at the point at ``at_ms``, or None."""
        state = self._points[pair.point_id]
        entry = pair.entry
        assert state.point is not None
        start_ms, end_ms = _window(entry, at_ms)
        if at_ms >= entry.wait_until_ms or state.in_force.overlapping(start_ms, end_ms):
            return None
        is_held_back = state.point.station_state is not None and start_ms < at_ms + _READY_WITHIN_MS
        if state.out_of_service or is_held_back or self._restricted[pair.point_id]:
            return None
        is_by_terms = (
            state.min_window_ms <= end_ms - start_ms <= state.max_window_ms and start_ms <= at_ms + state.horizon_ms
        )
        has_departed = entry.departure_ms is not None and entry.departure_ms < start_ms
        return (start_ms, end_ms) if is_by_terms and not has_departed and self._may_have(pair, at_ms) else None

    def _waits_for(self, entry: EntryRow, point_id: str) -> bool:
        point = self._points[point_id].point if point_id in self._points else None
        if point is None or entry.point_id is not None:
            return point is not None and entry.point_id == point_id
        return entry.site_id == point.site_id and entry.connector in (None, point.connector)

    def _may_have(self, pair: Pair, at_ms: int) -> bool:
        """Whether the driver has no reservation for that time, and stays within the limits with all their entries."""
        state = self._points[pair.point_id]
        if pair.entry.replaces is not None:
            return True
        driver_id = pair.entry.driver_id
        start_ms, end_ms = _window(pair.entry, at_ms)
        held = [(row.start_ms, row.end_ms) for row in self._held[driver_id].values()]
        if any(from_ms < end_ms and start_ms < until_ms for from_ms, until_ms in held):
            return False
        windows = [*held, *(_window(entry, at_ms) for entry in self.entries.values() if entry.driver_id == driver_id)]
        total_ms = sum(max(0, until_ms - max(from_ms, at_ms)) for from_ms, until_ms in windows)
        return not (0 < state.max_reservations < len(windows) or 0 < state.max_reserved_ms < total_ms)


def _window(entry: EntryRow, at_ms: int) -> tuple[int, int]:
    if entry.start_ms is None or entry.end_ms is None:
        return at_ms, at_ms + 1000 * (entry.duration_s or 0)
    return max(entry.start_ms, at_ms), entry.end_ms
