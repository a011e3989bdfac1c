"""A cancellation's id is recognised in any value that an adapter returns."""

import pytest

from sim.studies.outside.sequences.booking_ids import (
    cancellations_name_bookings,
    certainly_names,
    may_name,
    sharing_an_id,
)
from tests.sim.studies.outside.records import booking, call, cancel, point


def cancellation(bay, result, path):
    won = booking(200, bay)
    won.last.path = "/bays/7?seats=1"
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
    sent = cancellation(point("7"), cancelled, path)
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
    bay = point("7", places=len(results) - 1)
    for result, path in zip(results, paths, strict=True):
        cancellation(bay, result, path)
    assert cancellations_name_bookings(bay) is are_named


def cancelled(bay, result, granted_s, cancelled_s, request=None):
    """Return a cancelled booking that was acknowledged a second after ``granted_s``."""
    won = booking(200, bay, sent_s=granted_s)
    won.result = result
    cancel(won, cancelled_s)
    sent = won.cancellations[bay]
    sent.last.path = request or f"/{result}"
    sent.sent_hash = hash(sent.last.path)
    sent.booking = sent.grant = won
    return won


@pytest.mark.parametrize(
    ("second_s", "requests", "is_shared"),
    [(3.9, (None, None), True), (4, (None, None), False), (0, ("/a/5", "/b/5"), False), (0, ("/all", "/all"), False)],
)
def test_an_id_is_shared_if_both_bookings_were_live_and_nothing_else_tells_them_apart(second_s, requests, is_shared):
    calls = [cancelled(point("a"), 5, 0, 5, requests[0]), cancelled(point("b"), 5, second_s, 9, requests[1])]
    assert any(sharing_an_id(calls)) is is_shared


@pytest.mark.parametrize(("results", "is_shared"), [((5, 5, 5), False), ((5, 5, 6), True)])
def test_a_value_that_all_bookings_of_a_point_have_may_stand_for_the_point(results, is_shared):
    bay = point(places=3)
    assert any(sharing_an_id([cancelled(bay, result, 0, 5) for result in results])) is is_shared


@pytest.mark.parametrize(("bay_id", "is_shared"), [("a1b", True), ("bay-12", True), ("bay-1", False), ((3, 1), False)])
def test_a_small_number_of_the_request_is_an_id_unless_it_is_part_of_the_points_id(bay_id, is_shared):
    calls = [cancelled(bay, 1, 0, 5) for bay in (point(bay_id), point("other"))]
    for won in calls:
        won.last.path = "/book?seats=1"
    assert any(sharing_an_id(calls)) is is_shared
