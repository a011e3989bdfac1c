"""Which moves and interrupted charges get another point, and which drivers count as stranded."""

from dataclasses import replace

import pytest

from nodes.domain.apply import apply
from nodes.domain.commands import MoveReservation
from nodes.domain.point import Point, StationState
from nodes.domain.refusals import CannotRelocate
from nodes.domain.reservation import ReservationStatus
from nodes.domain.waiting.relocation import rest_of_charge, stranded_at, take_over
from nodes.domain.waiting.site_limits import beyond_limits
from tests.nodes.domain.examples import at, spec
from tests.nodes.domain.waiting.two_bays import held, two_bays


def blocked_move(point, **fields):
    hers = held(point, **({"is_any_point": True} | fields))
    held(point, 120, 180, "bia")
    return MoveReservation(hers.id, end_ms=at(150))


@pytest.mark.parametrize(
    ("fields", "station_state", "minute", "moves"),
    [
        ({}, None, 59, True),
        ({}, None, 60, False),
        ({"status": ReservationStatus.ACTIVE}, None, 55, False),
        ({"is_any_point": None}, None, 0, False),
        ({"asked_connector": "CHADEMO"}, None, 0, False),
        ({}, StationState.OCCUPIED, 0, True),
        ({}, StationState.OCCUPIED, 50, False),
        ({}, StationState.OFFLINE, 0, False),
    ],
)
def test_only_a_reservation_that_has_not_begun_moves_and_only_to_a_usable_point(fields, station_state, minute, moves):
    first, second = two_bays()
    second.station_state = station_state
    assert isinstance(take_over(second, blocked_move(first, **fields), at(minute)), CannotRelocate) != moves


def test_a_reservation_is_replaced_only_once():
    first, second = two_bays()
    move = blocked_move(first)
    apply(second, take_over(second, move, at(0))[0], at(0))
    assert isinstance(take_over(second, replace(move, start_ms=at(160), end_ms=at(200)), at(0)), CannotRelocate)


@pytest.mark.parametrize(
    ("change", "goes_on"),
    [
        ({}, True),
        ({"is_any_point": None}, False),
        ({"end_ms": at(71)}, False),
        ({"released_ms": at(65)}, False),
        ({"driver_id": "bia"}, False),
    ],
)
def test_an_interrupted_charge_goes_on_elsewhere_if_the_driver_needs_that(change, goes_on):
    first, second = two_bays()
    interrupted = {"driver_id": "ana", "is_any_point": True, "reason": "station", "released_ms": at(70)}
    used = replace(held(second, driver_id="bia"), **(interrupted | change))
    assert rest_of_charge(first, used, at(70)) is None
    first.fault = "burnt"
    assert (rest_of_charge(first, used, at(70)) is not None) == goes_on


def test_only_unused_reservations_of_the_next_days_at_a_site_are_stranded():
    point, _ = two_bays()
    soon = held(point)
    held(point, 0, 30, status=ReservationStatus.ACTIVE)
    held(point, 6_000, 6_060)
    point.maintenance = True
    assert list(stranded_at(point, at(0))) == [soon]
    point.spec = replace(point.spec, site_id=None)
    assert list(stranded_at(point, at(0))) == []


def test_a_failed_points_own_reservations_count_for_its_limits():
    point, _ = two_bays(max_days_per_week=1)
    held(point)
    later = held(point, 1_500, 1_560)
    point.maintenance = True
    assert next(beyond_limits(point)) is later
    assert list(beyond_limits(Point("server1.alone", spec(), epoch=1))) == []
