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
    """The node's id."""
    removed_ver: int = 0
    """The version after which the journal has no gap. Of earlier events, only events with a point's settings remain."""
    archived_ver: int = 0
    """The last event of ``file``. Higher than ``removed_ver`` while the rows of that file are being removed."""
    file: str = ""
    """The newest durable file, relative to the archive."""
    until_ms: Millis = 0
    """The end of the period that ``file`` covers."""
    station_event_id: int = 0
    """The highest id of a station event in ``file``, or 0 if the file has no station event."""
    clock_ms: Millis
    """The clock's time at a recent check."""
    jumped_ms: Millis | None = None
    """The time at which the clock was found far ahead of ``clock_ms``."""

    def at(self, now_ms: int, jump_ms: int) -> RetentionState:
        """Return the state after a check of the clock.

        A clock that has jumped by more than ``jump_ms`` is believed once it has run for another ``jump_ms``.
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
    """The summary that the database keeps of a session's archived readings."""

    id: str
    """The session's id."""
    file: str
    count: int
    curve: tuple[tuple[int, int], ...]
    """Time and register of a few of the readings."""


def summary(session_id: str, readings: Rows, file: str) -> ArchivedReadings:
    """Return the summary of a session's readings that stays in the database. ``readings`` must be in order of time."""
    curve = [(reading["at_ms"], reading["register_wh"]) for reading in readings if reading["register_wh"] is not None]
    if len(curve) > _CURVE_POINTS:
        curve = [curve[place * (len(curve) - 1) // (_CURVE_POINTS - 1)] for place in range(_CURVE_POINTS)]
    return ArchivedReadings(id=session_id, file=file, count=len(readings), curve=tuple(curve))


class Removal(NamedTuple):
    """An instruction to the store to delete archived rows."""

    id: str
    vers: tuple[int, int] | None = None
    """The versions of the first and the last event to delete."""
    session_ids: tuple[str, ...] = ()
    """The sessions whose readings are deleted."""
    station_events: tuple[tuple[int, int], ...] = ()
    """Id and ``last_ms`` of each station event to delete. An event that has been repeated since is kept."""


class Period(NamedTuple):
    """The range of times and events that one archive file covers."""

    from_ms: int
    until_ms: int
    first_ver: int
    last_ver: int


class PeriodQuery(NamedTuple):
    """A query for the period that follows an event."""

    after_ver: int
    length_ms: int
    ended_by_ms: int
    """Time by which the period must have ended. A later event must exist too, so the journal keeps its last event."""
    latest_ms: int
    """Latest plausible time. Later events were written by a wrong clock, and are archived with their neighbours."""
    events_max: int


class Piece(NamedTuple):
    """Consecutive events, and the readings of the closed sessions whose last event is among them, by session."""

    events: Rows
    readings: dict[str, Rows]
