"""Which entries of the line a free point serves."""

import pytest

from nodes.domain.events import ReservationReserved
from nodes.domain.waiting.entry import WaitingEntry
from nodes.domain.waiting.rules import bookings
from tests.nodes.domain.examples import at
from tests.nodes.domain.waiting.two_bays import held, two_bays


@pytest.mark.parametrize(("replaces", "is_served"), [(None, False), ("relocated", True)])
def test_only_a_relocated_reservation_is_served_beyond_the_limits_of_its_driver(replaces, is_served):
    first, second = two_bays(max_parallel_reservations=1)
    held(second, 60, 120)
    times = {"start_ms": at(60), "end_ms": at(120), "wait_until_ms": at(60), "created_ms": at(0)}
    place = {"site_id": first.spec.site_id, "epoch": 1, "number": 1, "first_ver": 1}
    first.context.line.add(WaitingEntry(id="entry", driver_id="ana", replaces=replaces, **times, **place))
    (outcome,) = bookings(first, at(0))
    assert isinstance(outcome, ReservationReserved) is is_served
