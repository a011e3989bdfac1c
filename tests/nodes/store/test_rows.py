"""Rows and records: what goes into a table comes back as it was."""

from dataclasses import dataclass, field, replace
from enum import StrEnum
from types import SimpleNamespace
from typing import Annotated, Any

from nodes.domain.fields import FLAT, IN_MEMORY, Layout
from nodes.store.row_conversion import row_format, row_reader, snapshot


class Colour(StrEnum):
    RED = "RED"


@dataclass(frozen=True)
class Place:
    lat: float | None = None
    lon: float | None = None


@dataclass(frozen=True)
class Size:
    width_cm: int
    colours: tuple[Colour, ...] = ()


@dataclass
class Record:
    id: str
    place: Annotated[Place, FLAT]
    size: Size
    colour: Colour | None
    epoch: int
    seq: int
    is_open: Annotated[bool, Layout(column="open")] = False
    others: Annotated[tuple[str, ...], Layout(is_nullable=True)] = ()
    now: Annotated[dict[str, int], IN_MEMORY] = field(default_factory=dict)


RECORD = Record("a", Place(1.5), Size(3, (Colour.RED,)), Colour.RED, 2, 7, is_open=True, others=("b",))


def row_of(record: Record) -> dict[str, Any]:
    columns = row_format(Record)
    return dict(zip(columns.columns, columns.row(snapshot(record)[1]), strict=True))


def test_a_row_has_a_column_for_every_stored_field():
    """A record of its own is flat or JSON; what is in memory only has no column."""
    assert row_of(RECORD) == {
        "id": "a",
        "lat": 1.5,
        "lon": None,
        "size": '{"width_cm":3,"colours":["RED"]}',
        "colour": "RED",
        "epoch": 2,
        "seq": 7,
        "open": True,
        "others": '["b"]',
    }


def test_a_record_is_read_back_from_its_row():
    read = row_reader(Record)(SimpleNamespace(**row_of(RECORD) | {"open": 1}))
    assert read == RECORD
    assert (type(read.colour), type(read.is_open), type(read.size.colours[0])) == (Colour, bool, Colour)


def test_null_is_none_or_the_default():
    row = SimpleNamespace(**row_of(RECORD) | {"colour": None, "others": None})
    read = row_reader(Record)(row)
    assert (read.colour, read.others) == (None, ())


def test_the_default_of_a_nullable_field_is_stored_as_null():
    assert row_of(replace(RECORD, others=()))["others"] is None


def test_a_snapshot_keeps_the_state_in_which_it_was_taken():
    record = replace(RECORD)
    taken = snapshot(record)
    record.seq += 1
    assert taken == snapshot(RECORD) != snapshot(record)
