"""Reports and changes that must not alter what a session costs, and rare ones that must. The tariff is ``test_usage``'s."""

from dataclasses import replace

import pytest

from nodes.domain.billing.rules import reservation_bill
from nodes.domain.billing.usage import as_of, is_running, may_stay_parked, usage_of
from nodes.domain.commands import (
    Cancel,
    ChangePoint,
    Meter,
    PlugIn,
    ReportChargeState,
    ReportTransaction,
    Reserve,
    Stop,
)
from nodes.domain.point import NO_OWN_PRICE
from nodes.domain.session import ChargeState
from nodes.domain.stations.transaction_rules import NOT_RESERVED
from nodes.domain.tariffs.rules import assigned, with_choice, with_tariff_in_force
from tests.nodes.domain.billing.charges import Charge, full_at_30
from tests.nodes.domain.examples import at


def over_http():
    charge = Charge()
    charge.do(PlugIn("ana", duration_s=7_200), 0)
    return charge


def parked_at_30():
    charge = Charge().begin()
    charge.end(30, 6_000)
    charge.say("parked", 30)
    return charge


def test_a_session_that_ends_because_its_point_is_retired_is_priced_by_its_tariff():
    charge = full_at_30()
    charge.do(ChangePoint(retired=True), 30)
    assert (charge.session.reason, charge.session.cost_minor) == ("point-retired", 430)


def test_a_running_session_shows_its_fees_before_its_first_energy():
    charge = Charge().begin()
    assert as_of(charge.session, charge.at_point.point, at(10)).cost_minor == 110


def test_a_state_of_an_unknown_session_changes_no_other():
    report = ReportChargeState("server1.a.s9-9", ChargeState.CLEARED)
    assert Charge().do(report, 40) == parked_at_30().do(report, 40) == []


def test_after_its_end_a_session_takes_only_the_link_state_of_a_parked_car():
    charge = parked_at_30()
    assert charge.session.idle_fee_from_ms == at(40)
    assert charge.say("paused", 35) == []
    charge.say("cleared", 50)
    assert charge.say("offline", 45, now=51) == []
    assert charge.session.cost_minor == 530


def test_a_parked_car_whose_station_flaps_is_taken_for_gone():
    charge = parked_at_30()
    charge.session.states += ((at(30), "offline"), (at(30), "online")) * 500
    charge.at_point.point.ended_session.states = charge.session.states
    charge.say("offline", 90)
    assert (charge.session.is_parked, charge.session.cost_minor) == (False, 430)


def test_a_repeated_state_adds_nothing_but_each_cut_counts():
    charge = Charge().begin()
    charge.say("paused", 5)
    assert charge.say("paused", 6) == []
    charge.say("charging", 10)
    assert charge.say("paused", 5, now=11) == []
    charge.say("lowered", 12)
    charge.read((15, 1_000), (30, 3_000))
    charge.say("lowered", 30)
    charge.say("idle", 30)
    charge.end(90, 3_000)
    assert charge.idle == []


def test_a_car_that_charges_again_has_no_idle_fee_announced_although_its_site_had_taken_its_power():
    charge = full_at_30()
    charge.say("unused", 35)
    charge.read((45, 6_000))
    charge.say("charging", 45)
    assert (charge.session.idle_since_ms, charge.session.idle_fee_from_ms) == (None, None)


def test_readings_over_http_make_the_curve_until_the_stop():
    charge = over_http()
    charge.do(Meter(charge.session.id, 2_000), 10)
    charge.do(Stop(charge.session.id), 20)
    charge.do(Meter(charge.session.id, 4_000), 21)
    assert charge.session.curve == ((at(10), 2_000),)


def test_a_repeated_stop_with_a_later_time_adds_no_time():
    charge = Charge().begin()
    assert charge.end(30, 6_000) == charge.end(60, 6_000) == 430


def test_the_time_of_a_charge_at_a_point_that_was_not_free_runs_until_its_stop():
    intruder = replace(full_at_30().session, ended_ms=at(0), reason=NOT_RESERVED)
    assert is_running(intruder)
    assert not is_running(replace(intruder, stop_reason="Local"))


@pytest.mark.parametrize("other", [{"reason": "window-over"}, {"stop_reason": "PowerLoss"}, {"energy_wh": 0}])
def test_only_a_driver_who_has_charged_and_stopped_pays_for_staying_parked(other):
    charge = Charge().begin()
    charge.end(30, 6_000)
    assert may_stay_parked(charge.session, charge.at_point.point)
    assert not may_stay_parked(replace(charge.session, **other), charge.at_point.point)


def test_cancelling_is_billed_as_a_no_show_only_if_that_costs_more():
    charge = Charge({"energy": 1, "reservation": {"per_min": 0.1}})
    point = charge.at_point.point
    charge.do(Reserve("ana", at(0), at(60)), -30)
    (held,) = point.reservations.values()
    charge.do(Cancel(held.id), 5)
    usable, unusable = (
        reservation_bill(held, point, None, charge.tariff, could_be_used=could) for could in (True, False)
    )
    assert (usable.incl_minor, usable) == (50, unusable)


def test_only_a_point_without_a_price_keeps_a_tariff_that_is_no_longer_assigned():
    spec = Charge().at_point.point.spec
    assert assigned(replace(spec, tariff=None), None) is None
    assert assigned(replace(spec, tariff=None, own_price_minor=NO_OWN_PRICE), None) == "t"
    assert assigned(replace(spec, tariff="other", own_price_minor=NO_OWN_PRICE), None) == "other"


def test_a_point_loses_its_tariff_only_if_the_operator_says_so():
    point = Charge().at_point.point
    assert with_choice(point, point.spec, None, None).tariff == "t"
    assert with_choice(point, point.spec, "", None).tariff is None


@pytest.mark.parametrize(
    "changes", [{"currency": "EUR", "tariff_id": None}, {"tariff": "none", "own_price_minor": NO_OWN_PRICE}]
)
def test_a_tariff_in_another_currency_or_a_missing_price_does_not_come_into_force(changes):
    point = Charge().at_point.point
    spec = replace(point.spec, **changes)
    assert with_tariff_in_force(point, spec, at(0)) == spec


def test_late_samples_add_their_energy_to_a_stop_without_a_reading_but_no_time():
    charge = Charge().begin()
    charge.do(ReportTransaction("CP1", "1", (), at(30), "Local"), 30)
    charge.read((20, 4_000), (60, 4_000), now=61)
    assert (charge.session.cost_minor, usage_of(charge.session).end_ms) == (330, at(30))
