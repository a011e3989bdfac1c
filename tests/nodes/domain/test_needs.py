"""The departure and energy that drivers state."""

from typing import Any

import pytest

from nodes.domain.apply import apply
from nodes.domain.commands import (
    BeginTransaction,
    CreatePoint,
    PlugIn,
    Reserve,
    ReserveNow,
    StartReservation,
    StateNeeds,
)
from nodes.domain.decide import decide
from nodes.domain.point import Location, Point, PointSpec
from nodes.domain.refusals import DepartureTooEarly, Refusal
from nodes.requests.request import Request

HOUR = 3_600_000
NOW = 1_000 * HOUR


def carry_out(point: Point, command: Any, now_ms: int = NOW) -> Any:
    """Return the refusal, or the subject of the last event."""
    decision = decide(point, command, now_ms)
    return decision if isinstance(decision, Refusal) else [apply(point, each, now_ms) for each in decision][-1]


@pytest.fixture
def point() -> Point:
    made = Point("server1.a", PointSpec("A", Location(), 11_000, None, 100), 1)
    carry_out(made, CreatePoint(made.spec))
    return made


@pytest.mark.parametrize(("driver", "needs"), [("ana", (NOW + HOUR, 9_000)), ("bia", (None, None))])
def test_a_card_takes_the_needs_of_its_own_drivers_reservation_only(point: Point, driver: str, needs: Any) -> None:
    reservation = carry_out(point, ReserveNow("ana", 3_600, NOW + HOUR, 9_000))
    session = carry_out(point, BeginTransaction("CP1", "1", driver, "TAG", NOW, 0, is_permitted=True, group=("ana",)))
    assert (session.reservation_id, (session.departure_ms, session.wanted_wh)) == (reservation.id, needs)
    assert carry_out(point, StateNeeds(session.id, None, 5_000, driver)).wanted_wh == 5_000


def test_a_departure_before_the_charge_is_refused(point: Point) -> None:
    for command in (
        Reserve("ana", NOW + 2 * HOUR, NOW + 3 * HOUR, NOW + HOUR),
        PlugIn("ana", departure_ms=NOW // 1000),
    ):
        assert isinstance(carry_out(point, command), DepartureTooEarly)
    assert not point.reservations


def test_a_driver_who_is_late_can_still_change_the_energy(point: Point) -> None:
    session = carry_out(point, PlugIn("ana", departure_ms=NOW))
    assert carry_out(point, StateNeeds(session.id, NOW, 7_000), NOW + HOUR).wanted_wh == 7_000


@pytest.mark.parametrize(
    ("kind", "arguments", "released"),
    [
        (Reserve, ("ana", 1, 2), '{"driver_id":"ana","start_ms":1,"end_ms":2}'),
        (ReserveNow, ("ana", 60), '{"driver_id":"ana","duration_s":60}'),
        (StartReservation, ("r",), '{"reservation_id":"r","driver_id":null,"max_energy_wh":null}'),
        (PlugIn, ("ana",), '{"driver_id":"ana","end_ms":null,"max_energy_wh":null}'),
    ],
)
def test_only_stated_needs_change_a_fingerprint(kind: Any, arguments: Any, released: str) -> None:
    assert Request("server1.a", kind(*arguments)).fingerprint == f"{kind.__name__} server1.a {released}"
    variants = ({}, {"wanted_wh": 0}, {"departure_ms": 0})
    assert len({Request("server1.a", kind(*arguments, **needs)).fingerprint for needs in variants}) == 3
