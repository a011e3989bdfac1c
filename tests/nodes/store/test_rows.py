"""Rows and records: what goes into a table comes back as it was."""

from dataclasses import dataclass, field
from enum import StrEnum
from types import SimpleNamespace
from typing import Annotated, Any

from nodes.domain.fields import FLAT, IN_MEMORY, Layout
from nodes.ports import JournalEvent
from nodes.responses.record_json import compiled, dict_display
from nodes.store.codec import json_text
from nodes.store.rows import new_row, row_items, row_reader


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


@dataclass(frozen=True)
class Made:
    place: Place
    size: Size
    colour: Colour | None


RECORD = Record("a", Place(1.5), Size(3, (Colour.RED,)), Colour.RED, 2, 7, is_open=True, others=("b",))


def row_of(record: Record) -> dict[str, Any]:
    row: dict[str, Any] = compiled("record", dict_display(row_items(Record, "record")), json_text=json_text)(record)
    return row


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


def test_a_parameter_replaces_a_column():
    """A point that is recovered is in the node's new epoch, not in the one that is stored."""
    assert row_reader(Record, "epoch")(SimpleNamespace(**row_of(RECORD)), 9).epoch == 9


def test_an_event_makes_the_row_of_a_new_record():
    """Fields of the event by name; then the record's defaults."""
    row = new_row(Record, Made, id="stamped.point_id")
    event = Made(Place(1.5), Size(3), None)
    stamped = JournalEvent(5, 2, "a", 7, 0, event)  # type: ignore[arg-type]
    expected = Record("a", Place(1.5), Size(3), None, 2, 7)
    assert row(stamped, event) == row_of(expected) | {"others": None}
