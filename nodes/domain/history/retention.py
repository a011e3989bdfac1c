"""The records of retention, and its rules about time."""

from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from nodes.domain.fields import Millis

Rows = list[dict[str, Any]]
"""Rows of a table, as the export writes them."""
_CURVE_POINTS = 24


@dataclass(frozen=True, slots=True, kw_only=True)
class RetentionState:
    """How far a node's history is archived and removed."""

    id: str
    """The node's."""
    removed_ver: int = 0
    """The journal has no gap after it. Of earlier events it has only those with a point's settings."""
    archived_ver: int = 0
    """The last event of ``file``. Higher than ``removed_ver`` while the rows of that file are being removed."""
    file: str = ""
    """The newest durable file, relative to the archive."""
    until_ms: Millis = 0
    """The end of its period."""
    station_event_id: int = 0
    """The highest that it has; 0: it has none."""
    clock_ms: Millis
    """The time at a recent check."""
    jumped_ms: Millis | None = None
    """When the clock was found far ahead of that."""

    def at(self, now_ms: int, jump_ms: int) -> "RetentionState":
        """Return the state after a check of the clock. One that has jumped by more than ``jump_ms`` is believed once it has
        run for as long again.
        """
        if now_ms - self.clock_ms > jump_ms:
            if self.jumped_ms is None or not 0 <= now_ms - self.jumped_ms <= 2 * jump_ms:  # or it has jumped again
                return replace(self, jumped_ms=now_ms)
            if now_ms - self.jumped_ms < jump_ms:
                return self
        is_recent = self.jumped_ms is None and abs(now_ms - self.clock_ms) < jump_ms // 100
        return self if is_recent else replace(self, clock_ms=now_ms, jumped_ms=None)


@dataclass(frozen=True, slots=True, kw_only=True)
class ArchivedReadings:
    """What the database keeps of a session's archived readings."""

    id: str
    """The session's."""
    file: str
    count: int
    curve: tuple[tuple[int, int], ...]
    """Time and register of a few of them."""


def summary(session_id: str, readings: Rows, file: str) -> ArchivedReadings:
    """Return what stays of a session's readings, which are in order of time."""
    curve = [(each["at_ms"], each["register_wh"]) for each in readings if each["register_wh"] is not None]
    if len(curve) > _CURVE_POINTS:
        curve = [curve[place * (len(curve) - 1) // (_CURVE_POINTS - 1)] for place in range(_CURVE_POINTS)]
    return ArchivedReadings(id=session_id, file=file, count=len(readings), curve=tuple(curve))


class Removal(NamedTuple):
    """Makes the store delete archived rows."""

    id: str
    vers: tuple[int, int] | None = None
    """The first and the last event."""
    session_ids: tuple[str, ...] = ()
    """Those whose readings are deleted."""
    station_events: tuple[tuple[int, int], ...] = ()
    """Id and ``last_ms`` of each: one that has been repeated since stays."""


class Period(NamedTuple):
    """The events of one file."""

    from_ms: int
    until_ms: int
    first_ver: int
    last_ver: int


class PeriodQuery(NamedTuple):
    """Asks for the period that follows an event."""

    after_ver: int
    length_ms: int
    ended_by_ms: int
    """There is none unless it has ended by then, and a later event exists. So the journal keeps its last event."""
    latest_ms: int
    """Events of a later time were written by a wrong clock. They go with their neighbours."""
    events_max: int


class Piece(NamedTuple):
    """Consecutive events, and the readings of the closed sessions whose last event is among them, by session."""

    events: Rows
    readings: dict[str, Rows]
