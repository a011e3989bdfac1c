"""A cancellation's id is recognised in any value that an adapter returns."""

import pytest

from sim.outside.sequences.booking_ids import cancellations_name_bookings, certainly_names, may_name
from tests.sim.outside.records import booking, call, cancel, point


def cancellation(bay, result, path):
    won = booking(200, bay)
    won.last.path = "/bays/7"
    won.result = result
    cancel(won, 2)
    sent = won.cancellations[bay]
    sent.last.path = path
    sent.booking = won
    sent.grant = won
    return sent


@pytest.mark.parametrize(
    ("cancelled", "path", "granted", "is_possible", "is_certain"),
    [
        (1, "/1", 1, True, True),
        (1, "/1", 11, False, False),
        ({"row": {"key": 1, "who": "a"}}, "/1", {"row": {"key": 1, "who": "b"}}, True, True),
        ({"id": 1, "note": ""}, "/1", {"id": 2, "replaces": 1, "note": ""}, False, False),
        ({"id": 1, "seat": 1}, "/1", {"id": 1, "seat": 2}, True, False),
        ({"id": 7, "who": "a"}, "/7", {"id": 7, "who": "b"}, True, False),
        ((7, 1), "/7/1", (7, 2), False, False),
        ((7, "token"), "/7/***", (7, "other"), True, False),
        ("a", "/1", "b", False, False),
    ],
)
def test_an_id_is_the_part_of_a_result_that_the_cancellation_sends(cancelled, path, granted, is_possible, is_certain):
    sent = cancellation(point(), cancelled, path)
    grant = call("reserve", 200, result=granted)
    assert (may_name(sent, grant), certainly_names(sent, grant)) == (is_possible, is_certain)


@pytest.mark.parametrize(
    ("results", "paths", "are_named"),
    [
        ("ab", "12", True),
        ("11", "11", True),
        ("787", "787", True),
        ("77", "77", False),
        ("12", "77", False),
        ("111", "111", False),
    ],
)
def test_a_reused_id_names_a_booking_and_a_point_does_not(results, paths, are_named):
    bay = point(places=len(results) - 1)
    for result, path in zip(results, paths, strict=True):
        cancellation(bay, result, path)
    assert cancellations_name_bookings(bay) is are_named
