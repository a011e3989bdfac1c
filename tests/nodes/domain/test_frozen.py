"""Records that only type checkers freeze."""

import pickle
from dataclasses import dataclass, field, replace

import pytest

from nodes.domain.frozen import replaced, statically_frozen


@statically_frozen
class Reading:
    point_id: str
    energy_wh: int = 0
    source: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class FrozenReading:
    point_id: str
    energy_wh: int = 0
    source: str = field(default="", compare=False)


def test_equality_and_hash_are_those_of_a_frozen_dataclass() -> None:
    reading = Reading("server1.p1", 7, "meter")
    assert reading == Reading("server1.p1", 7, "estimate") != replace(reading, energy_wh=8)
    assert hash(reading) == hash(FrozenReading("server1.p1", 7))


def test_records_have_slots() -> None:
    assert Reading.__slots__ == FrozenReading.__slots__
    with pytest.raises(AttributeError):
        Reading("server1.p1").unknown = 1


def test_records_can_be_pickled() -> None:
    reading = Reading("server1.p1", 7, "meter")
    copy = pickle.loads(pickle.dumps(reading))
    assert (copy, copy.source) == (reading, "meter")


def test_a_copy_with_other_values_is_that_of_dataclasses() -> None:
    reading = Reading("server1.p1", 7, "meter")
    copy = replaced(reading, energy_wh=8, source="estimate")
    assert (copy, copy.source) == (replace(reading, energy_wh=8), "estimate")
    assert (reading.energy_wh, reading.source) == (7, "meter")
    with pytest.raises(AttributeError):
        replaced(reading, unknown=1)


def test_a_copy_keeps_fields_that_are_passed_by_name() -> None:
    @dataclass(slots=True, kw_only=True)
    class Named:
        first: int
        second: int

    assert replaced(Named(first=1, second=2), second=3) == Named(first=1, second=3)
