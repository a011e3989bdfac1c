"""Checks that the mailbox serialises all changes of a point: nothing may change a point between two of its messages.

Only explorations run this check, because it copies a point's state twice for every message.
"""

from collections.abc import Callable
from dataclasses import fields
from operator import attrgetter
from typing import Any

from nodes.actors.node_actor import NodeActor
from nodes.domain.calendar import Calendar
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session

_OWN_FIELDS = [field.name for field in fields(Point) if field.name != "context"]
_own_values = attrgetter(*_OWN_FIELDS)
_VALUES_OF: dict[type, Callable[[Any], object]] = {
    kind: attrgetter(*(field.name for field in fields(kind))) for kind in (Reservation, Session)
}
"""Reads the fields of each mutable record. All these fields have immutable values."""
_MUTABLE = {dict, Calendar, *_VALUES_OF}


OutsideWrites = dict[tuple[str, str], str]
"""The first change of each field outside the mailbox, in words, by the point's id and the field's name."""


class MailboxCheck:
    """Compares each point of a process with its state at the end of its last message.

    A point is compared at the start of its next message, and when the process ends. Differences go into ``found``.
    """

    def __init__(self, node_actor: NodeActor, now_s: Callable[[], float], found: OutsideWrites) -> None:
        self._now_s = now_s
        self._found = found
        self._resting: dict[str, tuple[Point, float, list[object]]] = {}
        """Each point that isn't handling a message, with the time and the state at which it came to rest."""
        for point in node_actor.points():
            self._remember(point)
        node_actor.observe_messages(before=self._compare, after=self._remember)

    def finish(self) -> None:
        """Compare all points, because no further message will come."""
        for point, _, _ in list(self._resting.values()):
            self._compare(point)

    def _remember(self, point: Point) -> None:
        self._resting[point.id] = point, self._now_s(), _snapshot(point)

    def _compare(self, point: Point) -> None:
        if point.id not in self._resting:
            return
        _, since_s, before = self._resting.pop(point.id)
        for name, old, new in zip(_OWN_FIELDS, before, _snapshot(point), strict=True):
            if old != new:
                values = f" from {old!r} to {new!r}" if isinstance(old, int | float | str) else ""
                period = f"between {since_s:.3f} s and {self._now_s():.3f} s"
                words = f"{point.id}: the field {name} changed{values} outside the point's mailbox, {period}"
                self._found.setdefault((point.id, name), words)


def _snapshot(point: Point) -> list[object]:
    """Return a copy of each of the point's own fields."""
    return [_copy(value) if type(value) in _MUTABLE else value for value in _own_values(point)]


def _copy(value: object) -> object:
    """Return a value that later changes of the given value don't affect."""
    if isinstance(value, dict):
        return {key: _copy(item) for key, item in value.items()}
    if isinstance(value, Calendar):
        return list(value)
    values_of = _VALUES_OF.get(type(value))
    return value if values_of is None else values_of(value)
