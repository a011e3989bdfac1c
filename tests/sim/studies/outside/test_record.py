"""The bounds that the record sets on a point's taken places."""

import pytest

from sim.studies.outside.record import Call, Kind
from tests.sim.studies.outside.records import OWNER, booking, call, cancel, point, race, reading


def test_a_doubtful_point_may_be_full_and_is_never_certain():
    doubtful = point(is_doubtful=True)
    assert doubtful.most_holders() == 1
    booking(200, doubtful)
    assert not doubtful.is_certain


@pytest.mark.parametrize(("status", "is_certain"), [(200, True), (409, True), (0, False)])
def test_a_booking_without_a_decision_makes_a_point_uncertain(status, is_certain):
    assert booking(status, point()).points[0].is_certain is is_certain


def test_only_a_call_with_a_request_can_crash_or_find_no_server():
    unsent = Call("reserve", OWNER)
    lost = call("reserve", 0)
    lost.last.is_connection_refused = True
    calls = [unsent, call("reserve", 409), call("reserve", 500), lost]
    assert [made.is_crashed for made in calls] == [False, False, True, False]
    assert [made.found_no_server for made in calls] == [False, False, False, True]


def test_a_booking_is_cancelled_from_the_acknowledgement_on():
    bay = point()
    won = booking(200, bay)
    assert not won.was_cancelled(bay)
    cancel(won, 5, status=500)
    assert not won.was_cancelled(bay)
    cancel(won, 5)
    assert [won.was_cancelled(bay, at_s) for at_s in (5.5, 6)] == [False, True]


@pytest.mark.parametrize(
    ("places", "value", "shown", "is_taken"),
    [
        (1, None, None, None),
        (1, 7, [1], True),
        (3, 2, [2], True),
        (3, 0, [0], False),
        (3, True, [1, 2, 3], True),
        (3, "busy", [1, 2, 3], True),
        (3, False, [0, 1, 2], None),
    ],
)
def test_a_list_gives_a_range_of_taken_places(places, value, shown, is_taken):
    read = reading(point(places=places), value)
    assert (read.shown and list(read.shown), read.is_taken) == (shown, is_taken)


@pytest.mark.parametrize(
    ("holders", "value", "finding"),
    [(1, None, None), (1, 1, "few"), (1, 2, "right"), (1, 3, "many"), (0, 0, "right"), (2, 4, "right")],
)
def test_a_reading_is_wrong_only_about_the_places_of_this_run(holders, value, finding):
    bay = point(places=3, taken_before=1)
    for _ in range(holders):
        booking(200, bay)
    read = reading(bay, value)
    found = {"few": read.shows_too_few, "right": read.is_right, "many": read.shows_too_many}
    assert found == {name: name == finding for name in found}


def test_a_call_that_sent_nothing_overlaps_with_no_other():
    bay = point()
    sent = [booking(200, bay), booking(409, bay)]
    assert race(Kind.CROWD, *sent, Call("reserve", OWNER, [bay])).overlapping() == set(sent)
