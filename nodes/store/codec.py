"""JSON text of the journal's events, and of columns that hold JSON."""

from collections.abc import Callable
from dataclasses import is_dataclass
from enum import Enum
from functools import cache
from types import NoneType
from typing import Annotated, Any, get_args, get_origin, get_type_hints

import orjson

from nodes.domain.events import EVENT_TYPES, Event
from nodes.domain.trips.trip import TRIP_EVENT_TYPES, TripEvent


def encode_event(event: Event | TripEvent) -> str:
    """Return the event's fields as a JSON object."""
    return json_text(event)


def decode_event(kind: str, text: str | bytes) -> Event | TripEvent:
    """Return the event that ``encode_event`` wrote.

    Raises ``ValueError``, ``KeyError`` or ``TypeError`` for other text.
    """
    event_type: Any = TRIP_EVENT_TYPES[kind] if kind in TRIP_EVENT_TYPES else EVENT_TYPES[kind]
    event: Event | TripEvent = decoder(event_type)(orjson.loads(text))
    return event


def json_text(value: object) -> str:
    """Return a value, which may contain records, as JSON text."""
    return orjson.dumps(value).decode()


@cache
def decoder(kind: Any) -> Callable[[Any], Any]:
    """Return the function that converts JSON data to a value of the type ``kind``.

    Missing fields of a record get their defaults.
    """
    if get_origin(kind) is Annotated:
        return decoder(kind.__origin__)
    parts = get_args(kind)
    if NoneType in parts:
        (present,) = (decoder(part) for part in parts if part is not NoneType)
        return lambda data: None if data is None else present(data)
    if get_origin(kind) is tuple:
        item = decoder(parts[0])  # all items have the type of the first
        return lambda data: tuple(map(item, data))
    if is_dataclass(kind):
        return _record_decoder(kind)
    return kind if isinstance(kind, type) and issubclass(kind, Enum) else _as_it_is


def _record_decoder(record: Any) -> Callable[[Any], Any]:
    decoders = {name: decoder(hint) for name, hint in get_type_hints(record, include_extras=True).items()}
    return lambda data: record(**{name: decoders[name](value) for name, value in data.items()})


def _as_it_is(data: Any) -> Any:
    return data
