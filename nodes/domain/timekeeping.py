"""Rules for a clock that may be wrong: when a node doubts its machine's time, and which no-shows are excused."""

from dataclasses import dataclass

from nodes.domain.fields import Millis

_HOUR_MS = 3_600_000
_DAY_MS = 24 * _HOUR_MS
MARK_INTERVAL_MS = _HOUR_MS
"""Interval at which a running node stores its time."""
LEAP_MIN_MS = _HOUR_MS + 1_000
"""Smallest step of the clock that a running node doubts. Time servers correct less, and so does a change to summer time."""
_GAP_WITH_BOOKINGS_MAX_MS = _DAY_MS
_GAP_WITHOUT_BOOKINGS_MAX_MS = 28 * _DAY_MS


@dataclass(frozen=True, slots=True, kw_only=True)
class ClockMark:
    """The last time that a node has stored as trusted."""

    id: str
    """The node's id."""
    at_ms: Millis


@dataclass(frozen=True, slots=True)
class StartTime:
    """The stored time with which a starting node compares its machine's clock, and the largest gap that it believes."""

    last_ms: int
    """The last time at which the node is known to have run."""
    gap_max_ms: int
    """Largest difference between ``last_ms`` and the machine's time that the node believes."""

    @classmethod
    def of(cls, mark_ms: int, last_event_ms: int, *, has_bookings: bool) -> "StartTime":
        """Return the start time from the stored mark and the time of the journal's last event.

        A starting node can't tell a wrong clock from a long time off. So the node believes a longer gap if no booking
        is in force, because a wrong time then ends nothing.
        """
        # An event after the next mark was due belongs to a point whose time is in the future.
        is_event_later = mark_ms < last_event_ms <= mark_ms + MARK_INTERVAL_MS
        gap_max_ms = _GAP_WITH_BOOKINGS_MAX_MS if has_bookings else _GAP_WITHOUT_BOOKINGS_MAX_MS
        return cls(last_event_ms if is_event_later else mark_ms, gap_max_ms)

    def believes(self, machine_ms: int) -> bool:
        """Whether the machine's time fits the database."""
        return abs(machine_ms - self.last_ms) <= self.gap_max_ms


@dataclass(slots=True)
class Amnesty:
    """The period in which a node's clock was unreliable. Shared by all points of a node."""

    until_ms: int = 0
    """A reservation that begins before this time costs nothing if its driver doesn't come."""
