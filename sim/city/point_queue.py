"""The queue of drivers who have no reservation and wait for an occupied point."""

from bisect import bisect_left, insort_right
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from itertools import count

from simpy import Environment
from simpy.events import Event


@dataclass(slots=True)
class QueuePosition:
    """One driver's position in the queue."""

    wanted: Collection[str]
    """Points that the driver accepts."""
    turn: Event
    """Event that triggers with a point's id when the driver's turn comes. ``PointQueue.keep_position`` renews the
    event.
    """
    priority: int = 0
    """The driver's priority. Drivers with a higher priority are called first."""
    number: int = 0
    """Order of arrival."""
    at_front: Event | None = None
    """Event that triggers when no driver ahead waits for the same points. Set by ``PointQueue.reaching_front``."""

    @property
    def called_to(self) -> str | None:
        """The point that the driver was called to, if any."""
        return self.turn.value if self.turn.triggered else None


_Lane = list[QueuePosition]
"""Drivers who accept the same points, in the order in which they are called."""
_NO_LANES: Mapping[frozenset[str], _Lane] = {}


class PointQueue:
    """A first-come-first-served queue, by priority, which drivers keep among themselves, unknown to the nodes.

    One queue serves all points. A point that a vehicle leaves goes to the first driver who accepts the point. If all
    drivers accept the same points, this is the FCFS queue of queueing theory. The queue only learns of points that
    vehicles leave.

    Drivers who accept the same points form a lane. Only the front of each lane is examined, so a long queue costs no
    more per driver than a short queue.
    """

    def __init__(self) -> None:
        self._lanes: dict[frozenset[str], _Lane] = {}
        self._lanes_at: dict[str, dict[frozenset[str], _Lane]] = {}
        """The lanes that accept each point."""
        self._numbers = count()
        self._vacated: dict[str, None] = {}
        """Free points that no waiting driver accepted when their last vehicle left, oldest first."""
        self._watched: dict[str, Event] = {}
        """The event that triggers when a vehicle next leaves a watched point, by point id."""

    def __len__(self) -> int:
        return sum(map(len, self._lanes.values()))

    @property
    def is_empty(self) -> bool:
        """Whether nobody waits."""
        return not self._lanes

    def join(self, environment: Environment, wanted: Collection[str], priority: int = 0) -> QueuePosition:
        """Join the queue behind all drivers with at least the same priority. If an acceptable point was left before, the
        driver is called at once.
        """
        points = frozenset(wanted)
        position = QueuePosition(points, environment.event(), priority, next(self._numbers))
        if (lane := self._lanes.get(points)) is None:
            lane = self._lanes[points] = []
            for point_id in points:
                self._lanes_at.setdefault(point_id, {})[points] = lane
        insort_right(lane, position, key=_rank)
        self._call_to_vacated(position)
        return position

    def keep_position(self, environment: Environment, position: QueuePosition) -> None:
        """Keep waiting at the same position, because the point that the driver was called to could not be used."""
        point_id = position.called_to
        assert point_id is not None
        position.turn = environment.event()
        self._vacated.pop(point_id, None)
        self._call_to_vacated(position)

    def leave(self, position: QueuePosition, took: str | None) -> None:
        """Leave the queue, after plugging in at ``took`` or giving up. An unused call passes to the next driver."""
        points = frozenset(position.wanted)
        lane = self._lanes[points]
        del lane[bisect_left(lane, _rank(position), key=_rank)]
        if not lane:
            del self._lanes[points]
            for point_id in points:
                del self._lanes_at[point_id][points]
        _advance(lane)
        called_to = position.called_to
        if called_to is not None and called_to != took:
            self.freed(called_to)

    def watch(self, environment: Environment, point_id: str) -> Event:
        """Return an event that triggers when a vehicle next leaves a point. All watchers are woken, in no order."""
        return self._watched.setdefault(point_id, environment.event())

    def freed(self, point_id: str) -> None:
        """Report that a vehicle has left a point."""
        if point_id in self._watched:
            self._watched.pop(point_id).succeed()
        first = None
        for lane in self._lanes_at.get(point_id, _NO_LANES).values():
            if (front := _front(lane)) is not None and (first is None or _rank(front) < _rank(first)):
                first = front
        if first is not None:
            self._call(first, point_id)
        else:
            self._vacated[point_id] = None

    def taken(self, point_id: str) -> None:
        """Report that a vehicle has plugged in at a point."""
        self._vacated.pop(point_id, None)

    def is_claimed_before(self, point_id: str, position: QueuePosition | None = None) -> bool:
        """Whether a driver further ahead was called to the point or would accept it. Without ``position``: any
        driver.
        """
        for lane in self._lanes_at.get(point_id, _NO_LANES).values():
            for other in lane:
                if position is not None and _rank(other) >= _rank(position):
                    break
                if other.called_to in (None, point_id):
                    return True
        return False

    def reaching_front(self, environment: Environment, position: QueuePosition) -> Event | None:
        """Return an event that triggers when no driver ahead waits for the same points any more.

        Until then, all these points are claimed. Returns None if no such driver is ahead, or if the driver has been
        called.
        """
        if position.turn.triggered or _front(self._lanes[frozenset(position.wanted)]) is position:
            return None
        position.at_front = environment.event()
        return position.at_front

    def _call_to_vacated(self, position: QueuePosition) -> None:
        for point_id in self._vacated:
            if point_id in position.wanted:
                del self._vacated[point_id]
                self._call(position, point_id)
                return

    def _call(self, position: QueuePosition, point_id: str) -> None:
        position.turn.succeed(point_id)
        _advance(self._lanes[frozenset(position.wanted)])


def _rank(position: QueuePosition) -> tuple[int, int]:
    return -position.priority, position.number


def _front(lane: _Lane) -> QueuePosition | None:
    """Return the first driver who hasn't been called."""
    for position in lane:
        if not position.turn.triggered:
            return position
    return None


def _advance(lane: _Lane) -> None:
    """Wake the driver who is at the front now."""
    if (first := _front(lane)) is not None and first.at_front is not None:
        first.at_front.succeed()
        first.at_front = None
