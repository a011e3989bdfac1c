"""Moving and extending a reservation, and the limits of what one driver holds."""

from dataclasses import replace

import pytest

from nodes.domain.commands import (
    AbortStop,
    BeginTransaction,
    Cancel,
    ChangePoint,
    CommitStop,
    CreatePoint,
    MoveReservation,
    PlugIn,
    PrepareStop,
    Reserve,
    ReserveNow,
)
from nodes.domain.point import PointStatus
from nodes.domain.refusals import (
    PointUnavailable,
    Refusal,
    ReservationPending,
    TooLateToMove,
    TooManyReservations,
    TooMuchReserved,
    UnknownReservation,
    WindowBeyondHorizon,
    WindowInPast,
    WindowInvalid,
    WindowTaken,
    WindowTooLong,
    WindowTooShort,
)
from nodes.domain.tariffs.catalog import TariffVersion, definition_of
from nodes.domain.tariffs.pricing import read_tariff
from tests.nodes.domain.examples import MINUTE_MS, accepted, at, new_point, plugged_in, refused, reserved, spec
from tests.nodes.domain.recorded_point import RecordedPoint, state_of

TRIP = "server1.trip.t1-1"


def windows(point: RecordedPoint) -> list[tuple[int, int]]:
    return [entry[:2] for entry in point.point.calendar]


def test_a_reservation_moves_over_its_own_window_once_and_frees_the_rest() -> None:
    point = new_point()
    (made,) = accepted(point, Reserve("ana", at(60), at(120), departure_ms=at(110)), at(0))
    later = MoveReservation(made.reservation_id, at(90), at(150), "ana")
    assert len(accepted(point, later, at(1))) == 1
    assert accepted(point, later, at(2)) == []
    assert point.reservations[made.reservation_id].departure_ms == at(140)
    reserved(point, at(60), at(90), at(2), driver="bia")
    assert windows(point) == [(at(60), at(90)), (at(90), at(150))]
    assert state_of(point.replayed()) == state_of(point.point)


def test_a_start_just_past_becomes_now_and_its_repetition_changes_nothing() -> None:
    point = new_point()
    now = MoveReservation(reserved(point, at(60), at(120), at(0)).id, at(9.5), at(40))
    accepted(point, now, at(10))
    assert (accepted(point, now, at(12)), windows(point)) == ([], [(at(10), at(40))])


@pytest.mark.parametrize(
    ("start", "end", "refusal"),
    [
        (at(100), at(160), WindowTaken(at(150), at(180), at(180), at(240), no_show_ms=at(165))),
        (at(30), at(70), WindowTaken(at(20), at(40), at(40), at(80), no_show_ms=at(35))),  # its own time is free
        (None, at(150) + 1, WindowTaken(at(150), at(180), at(180), at(270) + 1, no_show_ms=at(165))),
        (at(130), None, WindowInvalid(at(130), at(120))),
        (at(-2), at(10), WindowInPast(at(-2), at(0))),
        (None, at(61), WindowTooShort(MINUTE_MS, 300)),
        (at(200), at(400), WindowTooLong(200 * MINUTE_MS, 7_200)),
        (at(601), at(620), WindowBeyondHorizon(at(601), at(600))),
    ],
)
def test_after_a_refusal_the_old_window_stays(start: int | None, end: int | None, refusal: Refusal) -> None:
    point = new_point(spec(max_window_s=7_200, horizon_s=36_000))
    held = reserved(point, at(60), at(120), at(0))
    reserved(point, at(20), at(40), at(0), driver="bia")
    reserved(point, at(150), at(180), at(0), driver="bia")
    before = state_of(point.point)
    assert refused(point, MoveReservation(held.id, start, end), at(0)) == refusal
    assert state_of(point.point) == before


def test_only_its_driver_moves_it_and_only_at_a_point_in_service() -> None:
    point = new_point()
    held = reserved(point, at(60), at(120), at(0))
    assert refused(point, MoveReservation(held.id, None, at(130), "bia"), at(0)) == UnknownReservation(held.id)
    accepted(point, ChangePoint(maintenance=True), at(1))
    assert refused(point, MoveReservation(held.id, None, at(130)), at(1)) == PointUnavailable(PointStatus.INOPERATIVE)


def test_after_the_cancellation_deadline_time_can_be_added_but_not_given_up() -> None:
    point = new_point(spec(cancel_until_s=3_600))
    held = reserved(point, at(60), at(120), at(-30))
    accepted(point, MoveReservation(held.id, at(70), at(130)), at(0))
    for start, end in ((at(600), at(660)), (at(71), None), (None, at(129)), (at(60), at(120))):
        assert refused(point, MoveReservation(held.id, start, end), at(10) + 1) == TooLateToMove(at(10))
    accepted(point, MoveReservation(held.id, at(65), at(140)), at(11))
    assert point.point.cancel_until_ms(held) == at(5), "a move doesn't renew the five minutes after reserving"


def test_a_new_start_gets_the_present_price_and_a_new_end_keeps_the_old_one() -> None:
    point = new_point(spec(price_per_kwh_minor=150))
    held = reserved(point, at(60), at(120), at(0))
    accepted(point, ChangePoint(price_per_kwh_minor=200), at(1))
    accepted(point, MoveReservation(held.id, None, at(180)), at(2))
    assert held.price_per_kwh_minor == 150
    accepted(point, MoveReservation(held.id, at(120)), at(3))
    assert plugged_in(point, at(120)).price_per_kwh_minor == 200


@pytest.mark.parametrize("fees", [{}, {"fee": 1}, {"per_min": 0.1}, {"no_show_fee": 5}])
def test_a_driver_who_is_late_moves_the_start_only_if_reservations_cost_nothing(fees: dict[str, float]) -> None:
    tariff = read_tariff({"energy": 1} | ({"reservation": fees} if fees else {}), "BRL").tariff
    version = TariffVersion(id="server1.t.v1", name="t", version=1, definition=definition_of(tariff), created_ms=0)
    point = RecordedPoint("server1.a", spec())
    point.point.context.tariffs.add(version)
    accepted(point, CreatePoint(replace(spec(), tariff="t")), at(0))
    held = reserved(point, at(50), at(120), at(0))
    accepted(point, MoveReservation(held.id, at(60)), at(50))
    outcome = point.handle(MoveReservation(held.id, at(90), at(150)), at(60) + 1)
    assert (outcome == TooLateToMove(at(60)), held.start_ms) == ((True, at(60)) if fees else (False, at(90)))
    accepted(point, MoveReservation(held.id, None, at(160)), at(61))


def test_a_running_session_gets_another_end_and_its_tolerance_again() -> None:
    point = new_point(spec(late_stop_s=600, max_window_s=7_200))
    session = plugged_in(point, at(0), at(30))
    name = session.reservation_id
    assert refused(point, MoveReservation(name, at(40), at(60)), at(35)) == TooLateToMove(at(0))
    assert refused(point, MoveReservation(name, None, at(121)), at(35)) == WindowTooLong(121 * MINUTE_MS, 7_200)
    reserved(point, at(90), at(120), at(35), driver="bia")
    assert refused(point, MoveReservation(name, None, at(91)), at(35)) == WindowTaken(
        at(90), at(120), None, None, no_show_ms=at(105)
    )
    accepted(point, MoveReservation(name, None, at(60)), at(35))
    point.advance_to(at(80))
    assert (session.ended_ms, session.reason) == (at(70), "window-over")


def test_a_charge_without_an_end_ends_when_its_driver_names_one() -> None:
    point = new_point(spec(late_stop_s=0))
    session = plugged_in(point, at(0))
    accepted(point, MoveReservation(session.reservation_id, None, at(2)), at(1))
    point.advance_to(at(30))
    assert session.ended_ms == at(2)


def test_a_trips_stop_moves_once_the_trip_is_confirmed() -> None:
    point = new_point()
    (stop,) = accepted(point, PrepareStop(TRIP, 0, "ana", at(60), at(90)), at(0))
    later = MoveReservation(stop.reservation_id, at(70), at(100))
    assert refused(point, later, at(0)) == ReservationPending(stop.reservation_id, TRIP)
    accepted(point, CommitStop(stop.reservation_id, TRIP), at(0))
    accepted(point, later, at(1))
    assert accepted(point, CommitStop(stop.reservation_id, TRIP), at(2)) == []
    assert windows(point) == [(at(70), at(100))]


def points_of_one_node(count: int, **terms: int) -> list[RecordedPoint]:
    points = [RecordedPoint(f"server1.p{number}", spec(**terms)) for number in range(count)]
    for point in points:
        point.point.context = points[0].point.context
        accepted(point, CreatePoint(spec(**terms)), at(-60))
    return points


def test_the_number_of_reservations_counts_all_points_and_stops_in_doubt() -> None:
    one, other = points_of_one_node(2, max_reservations=2)
    held = reserved(one, at(60), at(90), at(0))
    accepted(one, PrepareStop(TRIP, 0, "ana", at(100), at(130)), at(0))
    for command in (Reserve("ana", at(0), at(30)), ReserveNow("ana", 600), PrepareStop(TRIP, 1, "ana", at(0), at(9))):
        assert refused(other, command, at(0)) == TooManyReservations(2, 2)
    reserved(other, at(200), at(230), at(0), driver="bia")
    accepted(one, MoveReservation(held.id, at(30), at(95)), at(0))
    accepted(one, AbortStop(TRIP, 0), at(0))
    last = reserved(other, at(0), at(30), at(0))
    accepted(other, Cancel(last.id), at(1))
    one.advance_to(at(50))
    assert list(one.point.context.holdings) == ["bia"]


def test_reserved_time_counts_from_now_and_a_move_that_adds_none_is_allowed() -> None:
    one, other = points_of_one_node(2, max_reserved_s=7_200)
    plugged_in(one, at(0), at(60))
    held = reserved(other, at(100), at(160), at(0))
    assert refused(other, MoveReservation(held.id, None, at(160) + 1), at(0)) == TooMuchReserved(7_200_001, 7_200)
    accepted(other, MoveReservation(held.id, None, at(170)), at(10))
    accepted(other, ChangePoint(terms=(("max_reserved_s", 600),)), at(10))
    accepted(other, MoveReservation(held.id, at(200), at(270)), at(10))


def test_only_running_charges_count_against_a_walk_in_and_nothing_against_a_card() -> None:
    one, other, third = points_of_one_node(3, max_reservations=1)
    reserved(one, at(600), at(660), at(0))
    plugged_in(other, at(0))
    assert refused(third, PlugIn("ana"), at(0)) == TooManyReservations(1, 1)
    begun = accepted(third, BeginTransaction("CP1", "1", "ana", "ANA1", at(0), 0, is_permitted=True), at(0))
    assert [event.type for event in begun] == ["reservation.reserved", "session.started"]


def test_the_limit_of_reserved_time_refuses_neither_a_first_walk_in_nor_a_move_that_changes_nothing() -> None:
    one, other = points_of_one_node(2, max_reserved_s=3_600)
    held = reserved(one, at(600), at(660), at(0))
    assert accepted(one, MoveReservation(held.id, None, at(660)), at(0)) == []
    assert accepted(other, PlugIn("ana", duration_s=7_200), at(0))[-1].type == "session.started"
