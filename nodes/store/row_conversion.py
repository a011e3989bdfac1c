"""Converts records to the values of their columns, and rows back to records. Imports no database library."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import is_dataclass
from enum import Enum
from functools import cache
from operator import attrgetter
from typing import Any, get_origin

import orjson

from nodes.domain.fields import Member, members
from nodes.ports import Snapshot
from nodes.store.codec import decoder, json_text


class RowFormat:
    """The columns that store a class of records. The first is ``id``."""

    def __init__(self, record: type, without: Sequence[str] = ()) -> None:
        stored = [(path, member) for path, member in _stored_fields(record) if member.column not in without]
        self.columns = tuple(member.column for _, member in stored)
        assert self.columns[0] == "id", f"the first field of {record.__name__} must be stored as its id"
        self.values_of = attrgetter(*(path for path, _ in stored))
        """Function that returns a record's values. The values are immutable, so later changes don't affect them."""
        self._json = [(place, member) for place, (_, member) in enumerate(stored) if has_parts(member)]

    def row(self, values: Sequence[Any]) -> Sequence[Any]:
        """Return values as their columns hold them, with structured values as JSON text."""
        if not self._json:
            return values
        row = list(values)
        for place, member in self._json:
            is_null = row[place] is None or (member.layout.is_nullable and row[place] == member.default)
            row[place] = None if is_null else json_text(row[place])
        return row


row_format = cache(RowFormat)


def snapshot(record: object) -> Snapshot:
    """Return a record's present state. Cheap enough for every event: only a state that is written becomes JSON."""
    kind: type = type(record)
    return kind, row_format(kind).values_of(record)


def has_parts(member: Member) -> bool:
    """Whether a field's value is structured, so that its column holds JSON text."""
    return is_dataclass(member.type) or get_origin(member.type) is tuple


def _stored_fields(record: type, prefix: str = "") -> Iterator[tuple[str, Member]]:
    """Yield the fields that have a column, each with its path for ``attrgetter``."""
    for member in members(record):
        path = prefix + member.name
        if member.layout.is_flat:
            yield from _stored_fields(member.type, f"{path}.")
        elif member.layout.is_column:
            # ``sqlite3`` looks for an adapter whenever it binds a member of an enumeration.
            yield f"{path}._value_" if _is_enum(member) and not member.is_optional else path, member


def row_reader[T](record: type[T]) -> Callable[[Any], T]:
    """Return the function that makes a record from a row, or a model, whose attributes are the columns."""
    kind: type = record
    readers = [(member.name, _field_reader(member)) for member in members(kind) if member.layout.is_column]
    return lambda row: record(**{name: read(row) for name, read in readers})


def _field_reader(member: Member) -> Callable[[Any], Any]:
    if member.layout.is_flat:
        return row_reader(member.type)
    value_of = attrgetter(member.column)
    convert = _converter(member)
    if convert is None:
        return value_of
    if_null = None if member.is_optional else member.default  # a migration leaves a new column null
    return lambda row: if_null if (value := value_of(row)) is None else convert(value)


def _converter(member: Member) -> Callable[[Any], Any] | None:
    if has_parts(member):
        decode = decoder(member.type)
        return lambda text: decode(orjson.loads(text))
    is_plain = member.type is not bool and not _is_enum(member)
    return None if is_plain and (member.is_optional or member.layout.since == 1) else member.type


def _is_enum(member: Member) -> bool:
    return isinstance(member.type, type) and issubclass(member.type, Enum)
