"""A decorator for records whose immutability is checked statically instead of at run time."""

from collections.abc import Callable
from dataclasses import dataclass, field, fields
from functools import cache
from operator import attrgetter
from typing import Any, dataclass_transform


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def statically_frozen[T](cls: type[T]) -> type[T]:
    """Make ``cls`` a dataclass with slots that type checkers treat as frozen.

    ``dataclass(frozen=True)`` sets each field through ``object.__setattr__``, which makes creating a record about three
    times as slow. Use this decorator for records that are created for every request or message: commands, queries,
    events, refusals, answers. Values that live long, such as a point's settings, stay frozen at run time.

    Equality and hash are those of a frozen dataclass. An assignment to a field is an error of mypy; at run time it
    succeeds, and changes the hash. A subclass must use this decorator, too: ``dataclass(frozen=True)`` refuses a base
    class that isn't frozen.
    """
    return dataclass(slots=True, unsafe_hash=True)(cls)


def replaced[T](record: T, **changes: Any) -> T:
    """Return a copy of a record of ``statically_frozen`` with other values in some fields.

    ``dataclasses.replace`` does the same, but takes three times as long; several copies are made for every request.
    """
    kind: Any = type(record)
    names, values_of = _getter(kind)
    values = values_of(record)
    copy: T = kind(*values) if names is None else kind(**dict(zip(names, values, strict=False)))
    for name, value in changes.items():
        setattr(copy, name, value)
    return copy


@cache
def _getter(kind: Any) -> tuple[tuple[str, ...] | None, Callable[[Any], tuple[Any, ...]]]:
    """Return the names of a record's arguments, and a function that reads their values from a record.

    The names are None if the arguments can be passed by position.
    """
    names = tuple(declared.name for declared in fields(kind) if declared.init)
    if len(names) < 2:  # ``attrgetter`` makes no tuple of one value
        return names, lambda record: tuple(getattr(record, name) for name in names)
    return None if names == kind.__match_args__ else names, attrgetter(*names)
