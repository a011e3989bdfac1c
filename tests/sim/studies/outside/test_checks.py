"""Which records are violations, and which promises a record has tested."""

import pytest

from sim.studies.outside import checks
from sim.studies.outside.checks import Check, is_decided, violations_of
from sim.studies.outside.record import Kind
from tests.sim.studies.outside.records import OTHER, booking, point, race, reading


def broken(*races):
    return [violation.check for violation in violations_of(races)]


def contest(*statuses, kind=Kind.CROWD, apart_s=0, **fields):
    """Return a race for one point. The bookings overlap unless they are more than a second apart."""
    bay = point()
    attempts = [booking(status, bay, sent_s=number * apart_s) for number, status in enumerate(statuses)]
    return race(kind, *attempts, **fields)


def test_promises_are_counted_in_probes_kills_or_races():
    assert [check.unit for check in (Check.CHECKED, Check.DURABLE, Check.ONE_WINNER)] == ["probe", "kill", "race"]


def test_a_double_booking_is_reported_unless_the_server_has_no_check_at_all():
    assert broken(contest(200, 409)) == []
    assert broken(contest(200, 200)) == [Check.ONE_WINNER]
    assert broken(contest(200, 200), contest(200, 200, kind=Kind.PROBE, apart_s=2)) == [Check.CHECKED]


@pytest.mark.parametrize(
    ("is_listed", "status", "expected"), [(True, 409, []), (False, 409, [Check.LISTED]), (False, 200, [Check.KEPT])]
)
def test_a_crowd_over_different_points_has_lost_a_booking_if_its_place_is_granted_again(is_listed, status, expected):
    bay = point()
    spread = race(Kind.SPREAD, booking(200, bay), booking(200, point("p2")), booking(status, bay, sent_s=200))
    spread.in_the_end = [reading(bay, is_listed)]
    assert broken(spread) == expected
    assert checks.tested_by(spread) == [Check.KEPT]


def test_refusing_everybody_is_unfair_only_if_the_owner_was_asked_for_a_free_point():
    assert broken(contest(409, 409, was_free=True)) == [Check.FAIR_REFUSAL]
    assert broken(contest(409, 409)) == []
    assert broken(contest(was_free=True)) == []
    assert broken(contest(409, 409, was_free=True, through=[OTHER])) == []
    stops = point(), point("p2")
    assert broken(race(Kind.CROWD, booking(409, *stops), booking(409, *stops), was_free=True)) == []


@pytest.mark.parametrize(
    ("lists", "expected"),
    [
        ([(False, 200), (False, 200)], [Check.LISTED]),
        ([(False, 200), (True, 200)], []),
        ([(False, 200), (None, 500)], []),
        ([(None, 200)], []),
    ],
)
def test_a_won_point_is_listed_late_only_if_all_lists_came_and_none_shows_it_taken(lists, expected):
    crowd = contest(200, 409)
    crowd.at_once = [reading(crowd.points[0], *listed) for listed in lists]
    assert broken(crowd) == expected


@pytest.mark.parametrize(
    ("status", "listed", "is_lost"),
    [
        (200, (None, 200), True),
        (200, (False, 200), True),
        (200, (True, 200), False),
        (200, (None, 500), False),
        (0, (None, 200), False),
    ],
)
def test_a_crash_has_lost_a_booking_if_it_was_acknowledged_and_a_list_lacks_it(status, listed, is_lost):
    crash = contest(status, kind=Kind.CRASH, killed_s=2)
    crash.in_the_end = [reading(crash.points[0], *listed)]
    assert broken(crash) == ([Check.DURABLE] if is_lost else [])


@pytest.mark.parametrize(
    ("trip_status", "rival_status", "is_doubtful", "is_half"),
    [(0, 409, False, True), (0, 0, False, False), (409, 200, False, False), (0, 409, True, False)],
)
def test_a_taken_stop_is_half_a_trip_only_if_nobody_else_can_hold_it(trip_status, rival_status, is_doubtful, is_half):
    taken = point(is_doubtful=is_doubtful)
    free = point("p2")
    trip = booking(trip_status, taken, free)
    booking(rival_status, taken)
    crash = race(Kind.CRASH, trip, killed_s=0.5, in_the_end=[reading(taken, True), reading(free, False)])
    assert broken(crash) == ([Check.WHOLE_AFTER_CRASH] if is_half else [])


@pytest.mark.parametrize(
    ("statuses", "expected"), [((200, 409), True), ((200, 500), True), ((409, 500), False), ((200, 0), False)]
)
def test_a_crowd_is_decided_by_two_decisions_or_a_winner_and_a_crashed_loser(statuses, expected):
    assert is_decided(contest(*statuses)) is expected
    assert not is_decided(contest(*statuses, kind=Kind.PROBE))


def test_only_decided_bookings_that_overlap_at_a_free_point_test_for_one_winner():
    assert Check.ONE_WINNER in checks.tested_by(contest(200, 409))
    assert Check.ONE_WINNER in checks.tested_by(contest(409, 409, was_free=True))
    assert Check.ONE_WINNER not in checks.tested_by(contest(409, 409))
    assert Check.ONE_WINNER not in checks.tested_by(contest(200, 0))
    assert Check.ONE_WINNER not in checks.tested_by(contest(200, 409, apart_s=2))


@pytest.mark.parametrize(
    ("statuses", "is_tested"),
    [((200, 409), True), ((200, 500), True), ((200, 401), False), ((200, 0), False), ((409, 409), False)],
)
def test_a_probe_counts_if_a_full_point_turns_away_a_driver_who_is_signed_in(statuses, is_tested):
    assert (Check.CHECKED in checks.tested_by(contest(*statuses, kind=Kind.PROBE, apart_s=2))) is is_tested


@pytest.mark.parametrize(
    ("killed_s", "is_finished", "expected"), [(2, True, [Check.DURABLE]), (None, True, []), (2, False, [])]
)
def test_a_kill_tests_durability_once_the_server_was_read_again(killed_s, is_finished, expected):
    assert checks.tested_by(contest(200, kind=Kind.CRASH, killed_s=killed_s, is_finished=is_finished)) == expected
