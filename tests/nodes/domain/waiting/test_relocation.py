"""Which reservations leave their point, and which points may take them."""

from dataclasses import replace

import pytest

from nodes.domain.commands import Relocate
from nodes.domain.partners.contract import contract_id
from nodes.domain.point import StationState
from nodes.domain.refusals import CannotRelocate, ReservationOver, UnknownPoint, UnknownReservation, WindowTaken
from nodes.domain.reservation import ReservationStatus
from nodes.domain.waiting.relocation import RELOCATED, due_relocation, is_worth_relocating, next_due, relocate
from tests.nodes.domain.examples import at, new_point, plugged_in
from tests.nodes.domain.waiting.two_bays import held, two_bays


def relocated(point, reservation, target_id, minute=0):
    return relocate(point, Relocate(reservation.id, target_id), at(minute))


@pytest.mark.parametrize(
    ("fields", "refusal"),
    [
        ({"trip_id": "trip"}, CannotRelocate),
        ({"driver_id": contract_id(bytes(12), "north")}, CannotRelocate),
        ({"status": ReservationStatus.ACTIVE}, ReservationOver),
    ],
)
def test_stops_of_trips_bookings_of_partners_and_begun_reservations_stay(fields, refusal):
    first, second = two_bays()
    assert isinstance(relocated(first, held(first, **fields), second.id), refusal)


def test_the_reservation_and_the_target_must_exist():
    first, second = two_bays()
    assert isinstance(relocated(first, held(second, driver_id="bia"), second.id), UnknownReservation)
    assert isinstance(relocated(first, held(first), "server1.p9"), UnknownPoint)


def test_the_target_is_another_point_of_the_node():
    first, second = two_bays()
    reservation = held(first)
    assert isinstance(relocated(first, reservation, first.id), CannotRelocate)
    second.spec = replace(second.spec, site_id=None)
    (released,) = relocated(first, reservation, second.id)
    assert (released.reason, released.to_site_id, released.to_point_id) == (RELOCATED, "", second.id)
    first.spec = second.spec
    assert relocated(first, reservation, second.id) == [released]


def test_the_target_must_be_free():
    first, second = two_bays()
    held(second, driver_id="bia")
    assert isinstance(relocated(first, held(first), second.id), WindowTaken)


def test_the_station_of_the_target_must_be_ready_shortly_before_the_start():
    first, second = two_bays()
    reservation = held(first)
    assert relocated(first, reservation, second.id, minute=50)[0].reason == RELOCATED
    second.station_state = StationState.OFFLINE
    assert relocated(first, reservation, second.id, minute=45)[0].reason == RELOCATED
    assert relocated(first, reservation, second.id, minute=50) == CannotRelocate("the station of server1.p2 is offline")


def test_only_an_unused_reservation_of_any_point_leaves_a_failed_point_of_a_site():
    point, _ = two_bays()
    held(point, 10, 20)
    held(point, 20, 30, is_any_point=True, status=ReservationStatus.PENDING)
    movable = held(point, is_any_point=True)
    assert next_due(point, at(0)) is None
    point.station_state = StationState.OFFLINE
    assert next_due(point, at(0)) == (at(50), movable)
    assert [len(due_relocation(point, at(minute))) for minute in (49, 50, 77)] == [0, 1, 0]
    point.spec = replace(point.spec, site_id=None)
    assert next_due(point, at(0)) is None


@pytest.mark.parametrize(("end", "minute", "is_worth"), [(120, 76, True), (120, 77, False), (70, 66, False)])
def test_a_lapsed_reservation_or_a_short_rest_is_not_relocated(end, minute, is_worth):
    point, _ = two_bays()
    assert is_worth_relocating(point, held(point, 60, end), at(minute)) is is_worth


@pytest.mark.parametrize(("parked_driver", "is_due"), [("bia", True), ("ana", False)])
def test_a_reservation_gives_way_only_to_the_parked_car_of_another_driver(parked_driver, is_due):
    point, _ = two_bays()
    held(point, is_any_point=True)
    session = plugged_in(new_point(), at(0), driver=parked_driver)
    point.ended_session = replace(session, station_id="CP1", ended_ms=at(30))
    point.station_state = StationState.OCCUPIED
    assert (next_due(point, at(40)) is not None) is is_due
