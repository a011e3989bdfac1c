"""Who may reserve and cancel, and which points are neighbours."""

from dataclasses import replace

from nodes.domain.calendar import Window
from nodes.domain.commands import Cancel, Reserve
from nodes.domain.refusals import PointRestricted, TooLateToCancel, TooMuchReserved, WindowInPast
from nodes.domain.reservation_rules import cancel, is_neighbour, over_limit, over_limit_with, reserve
from tests.nodes.domain.examples import HOUR_MS, at, new_point, spec
from tests.nodes.domain.waiting.two_bays import held, two_bays, wanted


def test_a_groups_point_refuses_other_drivers_once_it_is_restricted():
    point, _ = two_bays()
    point.context.tariffs.groups["staff"] = {"ana"}
    point.context.tariffs.kept_for[point.id] = {"staff"}
    assert wanted(point, 60, 120, "bia").driver_id == "bia"
    point.spec = replace(point.spec, is_restricted=True)
    assert wanted(point, 60, 120, "ana").driver_id == "ana"
    assert wanted(point, 60, 120, "bia") == PointRestricted()


def test_a_window_that_has_just_ended_is_in_the_past():
    point = new_point().point
    assert reserve(point, Reserve("ana", at(-0.5), at(0)), at(0)) == WindowInPast(at(-0.5), at(0))


def test_a_late_cancellation_succeeds_only_if_it_may_ignore_the_deadline():
    point, _ = two_bays()
    reservation = held(point)
    late_ms = point.cancel_until_ms(reservation) + 1
    command = Cancel(reservation.id, by_operator=True)
    assert isinstance(cancel(point, command, late_ms), TooLateToCancel)
    (released,) = cancel(point, replace(command, ignores_deadline=True), late_ms)
    assert released.reason == "operator"


def test_the_reserved_time_is_limited_even_if_the_number_of_reservations_is_not():
    point = new_point(spec(max_reservations=0, max_reserved_s=3_600)).point
    assert over_limit_with(point, "ana", Window(at(0), at(120)), at(0)) == TooMuchReserved(2 * HOUR_MS, 3_600)


def test_a_reservation_that_is_replaced_at_another_point_does_not_count_for_the_limit():
    first, second = two_bays()
    second.spec = spec(max_reserved_s=7_200)
    old = held(first, 60, 120)
    longer = wanted(second, 60, 150)
    assert isinstance(over_limit(second, [longer], at(0)), TooMuchReserved)
    assert over_limit(second, [replace(longer, replaces=old.id)], at(0)) is None


def test_a_point_without_a_site_is_its_only_neighbour():
    point = new_point().point
    assert is_neighbour(point, point.id)
    assert not is_neighbour(point, "server1.other")


def test_a_point_of_another_site_is_no_neighbour():
    first, second = two_bays()
    assert is_neighbour(first, second.id)
    first.spec = replace(first.spec, site_id="server1.elsewhere")
    assert not is_neighbour(first, second.id)
