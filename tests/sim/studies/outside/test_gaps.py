"""A run passes only if it has decided every test that it was asked for."""

import pytest

from sim.studies.outside.gaps import Phase, gaps_of
from sim.studies.outside.record import Call, Kind
from sim.studies.outside.reporting.report import build_report
from tests.sim.studies.outside.halls import Halls, Shape
from tests.sim.studies.outside.records import bench_of, bench_with, booking, call, point, race, returning


def crowd(*statuses, apart_s=0):
    bay = point()
    attempts = [booking(status, bay, sent_s=number * apart_s) for number, status in enumerate(statuses)]
    return race(Kind.CROWD, *attempts, is_finished=True)


@pytest.mark.parametrize(
    ("statuses", "apart_s", "verdict", "words"),
    [
        ((200, 409), 0, "PASS", "No violation in 1 race."),
        ((200, 409, 0, 0), 0, "PASS", "No violation in 1 race."),
        ((200, 200), 0, "FAIL", "Double booking"),
        ((200, 409), 2, "INVALID", "No two bookings of a point were under way together."),
        ((200, 409, 0, 0, 0), 0, "INVALID", "3 of 5 bookings got no decision."),
        ((409, 409), 0, "INVALID", "This run proves nothing"),
    ],
)
def test_a_run_passes_only_if_most_bookings_were_decided_and_some_overlapped(statuses, apart_s, verdict, words):
    bench = bench_of(create=returning())
    races = [crowd(*statuses, apart_s=apart_s)]
    report = build_report("shop", "recarga run", bench, races, list(gaps_of(bench, races, [])))
    assert report.verdict == verdict
    assert words in report.sentence


@pytest.mark.parametrize(("speaks_http", "advice"), [(True, "move that into login"), (False, "blocking socket")])
def test_the_advice_for_bookings_that_never_overlap_fits_the_protocol(speaks_http, advice):
    bench = bench_of(create=returning())
    bench.servers.speaks_http = speaks_http
    (gap,) = gaps_of(bench, [crowd(200, 409, apart_s=2)], [])
    assert advice in gap


@pytest.mark.parametrize("function", ["move", "trip"])
def test_a_step_is_a_gap_from_its_first_response_until_its_first_success(function):
    bench = bench_of(create=returning())
    history = bench.servers.history
    history += [Call(function, "never sent"), call("taken", 404)]
    assert not list(gaps_of(bench, [], []))
    history += [call(function, 409), call(function, 404)]
    (gap,) = gaps_of(bench, [], [])
    assert gap.startswith(f"No {function} succeeded")
    assert ": 404" in gap
    history.append(call(function, 200))
    assert not list(gaps_of(bench, [], []))


def test_a_kill_that_has_checked_no_booking_is_a_gap():
    bench = bench_of(create=returning())
    bench.processes.append(Halls(Shape()))
    (gap,) = gaps_of(bench, [], [Phase.CRASHES])
    assert gap.startswith("No booking was checked after a kill.")


async def test_a_point_with_unknown_holders_is_the_only_gap():
    bench, bay = await bench_with({"p1": 3})
    booking(200, bay)
    booking(409, bay)
    (gap,) = gaps_of(bench, [], list(Phase))
    assert gap.startswith("A point refused a driver while it seemed to have a free place.")


async def test_the_advice_for_a_missing_phase_names_what_keeps_points_from_being_free():
    bench, bay = await bench_with(["p1"])
    assert "more free points" in next(gaps_of(bench, [], [Phase.CHURN]))
    booking(409, bay)
    assert "without bookings" in next(gaps_of(bench, [], [Phase.CHURN]))
    assert "Start" not in next(gaps_of(bench_of(create=returning()), [], [Phase.CHURN]))


@pytest.mark.parametrize(
    ("functions", "status", "is_advised"),
    [({}, 409, True), ({}, 200, False), ({"create": returning()}, 409, False), ({"is_route": max}, 409, False)],
)
async def test_is_route_is_advised_if_a_trip_over_existing_points_was_refused(functions, status, is_advised):
    bench, *stops = await bench_with(["p1", "p2"], **functions)
    bench.servers.history.append(booking(status, *stops))
    *_, gap = gaps_of(bench, [], [Phase.TRIPS])
    assert ("is_route" in gap) is is_advised
