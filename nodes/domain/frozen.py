"""A decorator for records whose immutability is checked statically instead of at run time."""

from dataclasses import dataclass, field, fields
from functools import cache
from typing import Any, TypeVar, dataclass_transform

T = TypeVar("T")


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def statically_frozen(cls: type[T]) -> type[T]:
    """Make ``cls`` a dataclass with slots that type checkers treat as frozen.

    ``dataclass(frozen=True)`` sets each field through ``object.__setattr__``, which makes creating a record about three
    times as slow. Use this decorator for records that are created for every request or message: commands, queries,
    events, refusals, answers. Values that live long, such as a point's settings, stay frozen at run time.

    Equality and hash are those of a frozen dataclass. An assignment to a field is an error of mypy; at run time it
    succeeds, and changes the hash. A subclass must use this decorator, too: ``dataclass(frozen=True)`` refuses a base
    class that isn't frozen.
    """
    return dataclass(slots=True, unsafe_hash=True)(cls)


def replaced(record: T, **changes: Any) -> T:
    """Return a copy of a record of ``statically_frozen`` with other values in some fields.

    ``dataclasses.replace`` does the same, but takes twice as long; several copies are made for every request.
    """
    kind: Any = type(record)
    copy: T = object.__new__(kind)
    for name in _field_names(kind):
        setattr(copy, name, getattr(record, name))
    for name, value in changes.items():
        setattr(copy, name, value)
    return copy


@cache
def _field_names(kind: Any) -> tuple[str, ...]:
    return tuple(each.name for each in fields(kind))
