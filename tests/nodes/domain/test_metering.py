"""Meter readings, unplugging, and what the driver pays."""

import pytest

from nodes.domain.charging_rules import CLOSING_READING_MS
from nodes.domain.commands import Meter, ReportFault, Stop
from nodes.domain.events import SessionMetered, SessionSettled
from nodes.domain.refusals import MeterWentBack, Refusal, UnknownSession
from nodes.domain.reservation import ReservationStatus
from nodes.domain.session import Session, SessionStatus
from tests.nodes.domain.examples import (
    POINT_ID,
    accepted,
    at,
    new_point,
    plugged_in,
    refused,
    reserved,
    spec,
)
from tests.nodes.domain.recorded_point import RecordedPoint


def test_a_reading_is_taken_with_the_time_it_was_read() -> None:
    """The feed shows the last reading; a crash must not cost more than the energy since."""
    point = new_point()
    session = plugged_in(point, at(0), at(60))
    assert accepted(point, Meter(session.id, 500), at(1)) == [SessionMetered(session.id, 500, at(1), cost_minor=75)]
    assert (session.energy_wh, session.cost_minor, session.metered_ms) == (500, 75, at(1))


@pytest.mark.parametrize("ask", [Meter, Stop])
@pytest.mark.parametrize(
    ("reading_wh", "billed_wh", "implausible_wh"), [(1_040, 1_040, None), (1_200, 1_200, None), (5_000, 1_200, 3_800)]
)
def test_a_reading_above_nominal_power_is_billed_as_far_as_it_is_plausible(
    ask: type[Meter | Stop], reading_wh: int, billed_wh: int, implausible_wh: int | None
) -> None:
    """60 kW for one minute are 1000 Wh; mains voltage, meters and losses may add a fifth. The rest is kept for the operator."""
    point = new_point(spec(max_power_w=60_000, price_per_kwh_minor=1_000))
    session = plugged_in(point, at(0), at(60))
    accepted(point, ask(session.id, reading_wh), at(1))
    assert (session.energy_wh, session.implausible_wh, session.cost_minor) == (billed_wh, implausible_wh, billed_wh)
    assert (session.reading_wh, session.metered_ms) == (reading_wh, at(1))


def test_an_implausible_reading_becomes_plausible_with_time() -> None:
    """Clocks differ: a reading may come before its energy can have flowed. Nothing has at the instant of plugging in."""
    point = new_point(spec(max_power_w=60_000))
    session = plugged_in(point, at(0), at(60))
    assert accepted(point, Meter(session.id, 0), at(0)) == []
    accepted(point, Meter(session.id, 900), at(0))
    assert (session.energy_wh, session.implausible_wh) == (0, 900)
    accepted(point, Meter(session.id, 900), at(1))
    assert (session.energy_wh, session.implausible_wh) == (900, None)


def test_a_lower_reading_corrects_an_implausible_one() -> None:
    """One wrong value of a meter must not block all later ones."""
    point = new_point(spec(max_power_w=60_000))
    session = plugged_in(point, at(0), at(60))
    accepted(point, Meter(session.id, 5_000_000), at(1))
    accepted(point, Stop(session.id, 700), at(2))
    assert (session.energy_wh, session.implausible_wh) == (700, None)


@pytest.mark.parametrize(("room_wh", "billed_wh"), [(0, 0), (500, 600)])
def test_billed_energy_exceeds_the_batterys_room_by_losses_only(room_wh: int, billed_wh: int) -> None:
    """The meter counts what the vehicle's charger loses, too."""
    point = new_point(spec(max_power_w=60_000))
    session = plugged_in(point, at(0), at(60), room_wh=room_wh)
    accepted(point, Stop(session.id, billed_wh + 1), at(30))
    assert (session.energy_wh, session.implausible_wh) == (billed_wh, 1)


def test_power_counts_from_the_plug_and_not_from_the_windows_start() -> None:
    """Half the window was gone when the driver came; that half can have delivered nothing."""
    point = new_point(spec(max_power_w=60_000, no_show_s=3_600))
    reserved(point, at(0), at(60), at(0))
    session = plugged_in(point, at(30))
    assert session.started_ms == at(30)
    accepted(point, Meter(session.id, 2_000), at(31))
    assert session.energy_wh == 1_200


@pytest.mark.parametrize("ask", [Meter, Stop])
@pytest.mark.parametrize("reading_wh", [499, 0, -1])
def test_a_meter_never_goes_back(ask: type[Meter | Stop], reading_wh: int) -> None:
    """Readings may overtake each other on the way; the lower one is old."""
    point = new_point()
    session = plugged_in(point, at(0), at(60))
    accepted(point, Meter(session.id, 500), at(1))
    assert refused(point, ask(session.id, reading_wh), at(2)) == MeterWentBack(reading_wh, 500)
    assert session.status is SessionStatus.ACTIVE


def test_the_same_reading_again_is_accepted_and_changes_nothing() -> None:
    """A repeated reading is the ordinary retry of a request whose answer was lost."""
    point = new_point()
    session = plugged_in(point, at(0), at(60))
    accepted(point, Meter(session.id, 500), at(1))
    assert accepted(point, Meter(session.id, 500), at(2)) == []
    assert session.metered_ms == at(1)


def test_stopping_without_a_reading_bills_the_last_one() -> None:
    """A charger that lost its meter still ends the session, for what is known to have flowed."""
    point = new_point(spec(price_per_kwh_minor=150))
    session = plugged_in(point, at(0), at(60))
    accepted(point, Meter(session.id, 1_000), at(10))
    accepted(point, Stop(session.id), at(20))
    assert (session.status, session.energy_wh, session.cost_minor) == (SessionStatus.COMPLETED, 1_000, 150)
    assert (session.ended_ms, session.reason) == (at(20), "driver")


def test_stopping_frees_the_rest_of_the_window() -> None:
    """The reservation is fulfilled and the next driver can have the point at that very instant."""
    point = new_point()
    session = plugged_in(point, at(0), at(60))
    accepted(point, Stop(session.id), at(20))
    reservation = point.reservations[session.reservation_id]
    assert (reservation.status, reservation.released_ms) == (ReservationStatus.FULFILLED, at(20))
    assert (point.point.session, point.point.reservations) == (None, {})
    assert reserved(point, at(20), at(60), at(20), driver="bia").start_ms == at(20)


@pytest.mark.parametrize(
    ("energy_wh", "cost_minor"), [(3, 0), (4, 1), (333, 50), (337, 51), (1_003, 150), (1_010, 152)]
)
def test_the_bill_is_rounded_half_up_once(energy_wh: int, cost_minor: int) -> None:
    """At 150 a kWh: 0.45, 0.6, 49.95, 50.55, 150.45 and 151.5 cents."""
    point = new_point(spec(price_per_kwh_minor=150))
    session = plugged_in(point, at(0), at(60))
    accepted(point, Meter(session.id, energy_wh // 2), at(5))
    accepted(point, Stop(session.id, energy_wh), at(10))
    assert session.cost_minor == cost_minor


@pytest.mark.parametrize("ask", [Meter, Stop])
def test_a_session_that_is_over_or_another_drivers_is_unknown(ask: type[Meter | Stop]) -> None:
    """Nobody can bill energy to a stranger's session, nor to one that has its bill."""
    point = new_point()
    first = plugged_in(point, at(0), at(10))
    responses: list[Refusal] = [refused(point, ask(first.id, 0, driver_id="bia"), at(1))]
    accepted(point, Stop(first.id, driver_id="ana"), at(5))
    plugged_in(point, at(5), at(30))
    responses.append(refused(point, ask(first.id, 0), at(6)))
    assert responses == [UnknownSession(first.id)] * 2
    assert refused(point, ask(f"{POINT_ID}.s9-9", 0), at(6)) == UnknownSession(f"{POINT_ID}.s9-9")


def test_a_session_can_be_stopped_at_the_instant_it_began() -> None:
    """A driver who changes their mind pays nothing and leaves an empty window."""
    point = new_point()
    session = plugged_in(point, at(0), at(60))
    accepted(point, Stop(session.id, 0), at(0))
    assert (session.energy_wh, session.cost_minor, session.ended_ms) == (0, 0, at(0))
    assert point.reservations[session.reservation_id].end_ms == at(60)


def ended_by(reason: str) -> tuple[RecordedPoint, Session]:
    """Return a session that ended after an hour with a reading of 5 kWh, and no closing one."""
    point = new_point(spec(max_power_w=60_000, price_per_kwh_minor=1_000, late_stop_s=0))
    session = plugged_in(point, at(0), at(60))
    accepted(point, Meter(session.id, 5_000), at(30))
    if reason == "driver":
        accepted(point, Stop(session.id), at(60) - 1)
    elif reason == "fault":
        accepted(point, ReportFault("no voltage"), at(60) - 1)
    point.advance_to(at(61))
    assert (session.reason, session.energy_wh) == (reason, 5_000)
    return point, session


@pytest.mark.parametrize("ask", [Meter, Stop])
@pytest.mark.parametrize(("reason", "cost_minor"), [("driver", 10_600), ("window-over", 10_600), ("fault", 0)])
def test_a_reading_after_the_end_completes_the_bill_once(ask: type[Meter | Stop], reason: str, cost_minor: int) -> None:
    """The app, or the end of the window, was faster than the charger. After a fault nothing is billed."""
    point, session = ended_by(reason)
    ended_ms = session.ended_ms
    reservation = point.reservations[session.reservation_id]
    (event,) = accepted(point, ask(session.id, 10_600), at(62))
    assert isinstance(event, SessionSettled)
    assert (session.energy_wh, session.cost_minor, session.ended_ms) == (10_600, cost_minor, ended_ms)
    assert reservation.released_ms == ended_ms
    assert refused(point, ask(session.id, 10_700), at(63)) == UnknownSession(session.id)


def test_the_next_session_does_not_keep_the_closing_reading_out() -> None:
    """The next driver may plug in before the charger reports; once that session has ended too, only it can be read."""
    point, session = ended_by("window-over")
    following = plugged_in(point, at(61), at(90), driver="bia")
    accepted(point, Meter(session.id, 10_600), at(62))
    accepted(point, Meter(following.id, 100), at(63))
    assert (session.energy_wh, following.energy_wh) == (10_600, 100)
    point, session = ended_by("window-over")
    following = plugged_in(point, at(61), at(90), driver="bia")
    accepted(point, Stop(following.id), at(62))
    assert refused(point, Meter(session.id, 10_600), at(63)) == UnknownSession(session.id)


@pytest.mark.parametrize(
    ("reading_wh", "late_ms", "driver"),
    [(4_999, 0, None), (5_000, 0, None), (6_000, CLOSING_READING_MS + 1, None), (6_000, 0, "bia")],
)
def test_a_bill_stays_as_it_is(reading_wh: int, late_ms: int, driver: str | None) -> None:
    """A lower or equal reading, one a day later, and another driver's change nothing."""
    point, session = ended_by("window-over")
    assert refused(point, Meter(session.id, reading_wh, driver), at(61) + late_ms) == UnknownSession(session.id)


def test_a_closing_reading_counts_up_to_the_sessions_end() -> None:
    """What a car takes after its time is not part of the session: 60 kW for an hour, and the tolerance."""
    point, session = ended_by("window-over")
    accepted(point, Meter(session.id, 90_000), at(600))
    assert (session.energy_wh, session.implausible_wh) == (72_000, 18_000)
