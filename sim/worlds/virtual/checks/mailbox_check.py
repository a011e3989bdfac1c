"""Checks that the mailbox serialises all changes of a point: nothing may change a point between two of its messages.

Only explorations run this check, because it copies a point's state twice for every message.
"""

from collections.abc import Callable
from dataclasses import fields
from operator import attrgetter
from typing import Any, NamedTuple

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


class OutsideWrite(NamedTuple):
    """A field of a point that has changed outside the point's mailbox."""

    point_id: str
    field: str


def watch_mailboxes(node_actor: NodeActor, found: set[OutsideWrite]) -> None:
    """Compare each point, at the start of a message, with its state at the end of the previous message.

    Each difference is added to ``found``.
    """
    snapshots = {point.id: _snapshot(point) for point in node_actor.points()}

    def remember(point: Point) -> None:
        snapshots[point.id] = _snapshot(point)

    def compare(point: Point) -> None:
        before = snapshots.get(point.id)
        if before is not None and (now := _snapshot(point)) != before:
            compared = zip(_OWN_FIELDS, before, now, strict=True)
            found.update(OutsideWrite(point.id, name) for name, old, new in compared if old != new)

    node_actor.observe_messages(before=compare, after=remember)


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
