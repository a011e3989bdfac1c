"""The ``Server-Timing`` of a trip: how long the coordinator waited at each step."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from enum import IntEnum

from nodes.domain.ids import owner_of
from nodes.ports import Clock
from nodes.responses.response import Timing


class Part(IntEnum):
    """The phases in which a trip waits. If several overlap, only the highest counts, so that no time counts twice."""

    DECIDE = 0
    """Time that belongs to none of the other parts."""
    QUEUE = 1
    """Waiting for room in the journal, and for reads of the key or the trip from the store."""
    WRITE = 2
    """Waiting for the coordinator itself: to prepare stops at its own points, and to write the decision to disk."""
    FORWARD = 3
    """Waiting for another node that owns a stop, including the pauses between attempts."""


class TripTiming:
    """Adds up the time per ``Part``."""

    __slots__ = ("_clock", "_node_id", "_since_s", "_spent_s", "_under_way")

    def __init__(self, clock: Clock, node_id: str) -> None:
        """``node_id`` is the coordinator's."""
        self._clock = clock
        self._node_id = node_id
        self._since_s = clock.stopwatch_s()
        self._spent_s = [0.0] * len(Part)
        self._under_way = [0] * len(Part)

    @contextmanager
    def waiting(self, part: Part) -> Iterator[None]:
        """Count the time within the context for that part."""
        self._add_up()
        self._under_way[part] += 1
        try:
            yield
        finally:
            self._add_up()
            self._under_way[part] -= 1

    def asking(self, point_id: str) -> AbstractContextManager[None]:
        """Count the time within the context as waiting for a point's owner."""
        return self.waiting(Part.WRITE if owner_of(point_id) == self._node_id else Part.FORWARD)

    @contextmanager
    def waiting_with(self, other: TripTiming) -> Iterator[None]:
        """Count the time within the context for the same parts as another timing."""
        self._add_up()
        before_s = other.spent_s()
        try:
            yield
        finally:
            self._since_s = self._clock.stopwatch_s()
            for part, (now_s, then_s) in enumerate(zip(other.spent_s(), before_s, strict=True)):
                self._spent_s[part] += now_s - then_s

    def spent_s(self) -> list[float]:
        """Return the time of each part so far."""
        self._add_up()
        return list(self._spent_s)

    def timing(self) -> Timing:
        """Return the total as the ``Timing`` of a response."""
        decide_s, queue_s, write_s, forward_s = self.spent_s()
        return Timing(queue_s, decide_s, write_s, forward_s)

    def _add_up(self) -> None:
        now_s = self._clock.stopwatch_s()
        part = next((part for part in _HIGHEST_FIRST if self._under_way[part]), Part.DECIDE)
        self._spent_s[part] += now_s - self._since_s
        self._since_s = now_s


_HIGHEST_FIRST = sorted(Part, reverse=True)
