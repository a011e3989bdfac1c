"""What counts towards a site's limits per driver."""

from nodes.domain.events import ReservationMoved
from nodes.domain.refusals import TooManyAtOnce
from nodes.domain.reservation import ReservationStatus
from nodes.domain.waiting.site_limits import held_at_site, refusal_of_events
from tests.nodes.domain.examples import at
from tests.nodes.domain.waiting.two_bays import held, two_bays


def test_a_driver_who_is_over_the_limit_may_give_up_time_but_take_none():
    first, second = two_bays(max_parallel_reservations=1)
    reservation = held(first, 60, 120)
    held(second, 60, 120)

    def refusal(start, end):
        moved = ReservationMoved(reservation.id, "ana", reservation.status, at(start), at(end), 150, "BRL")
        return refusal_of_events(first, [moved], at(0))

    assert [refusal(70, 120), refusal(60, 110)] == [None, None]
    assert [refusal(50, 110), refusal(70, 130)] == [TooManyAtOnce(1)] * 2


def test_only_a_reservation_that_stays_unused_at_another_broken_point_does_not_count():
    first, second = two_bays()
    stranded = held(second, 10, 20)
    movable = held(second, 20, 30, is_any_point=True)
    begun = held(second, 30, 40, status=ReservationStatus.ACTIVE)
    assert held_at_site(first, "ana") == [stranded, movable, begun]
    second.maintenance = True
    assert held_at_site(first, "ana") == [movable, begun]
    assert held_at_site(second, "ana") == [stranded, movable, begun]
