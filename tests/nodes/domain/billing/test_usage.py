"""What a session costs under a tariff: its curve, and when its vehicle counts as idle.

The tariff: 1.00 to start, 0.50 per kWh, 0.01 per minute of charging, and 0.10 per idle minute after ten.
"""

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from nodes.domain.billing.rules import reservation_bill, session_bill
from nodes.domain.billing.usage import as_of, billed_states, is_running, may_stay_parked, usage_of
from nodes.domain.commands import (
    BeginTransaction,
    Cancel,
    ChangePoint,
    Meter,
    PlugIn,
    ReportChargeState,
    ReportFault,
    ReportTransaction,
    Reserve,
    StartReservation,
    Stop,
)
from nodes.domain.point import NO_OWN_PRICE
from nodes.domain.session import ChargeState
from nodes.domain.stations.transaction_rules import NOT_RESERVED
from nodes.domain.tariffs.pricing.periods import united
from nodes.domain.tariffs.rules import assigned, with_choice, with_tariff_in_force
from tests.nodes.domain.billing.charges import REGISTER_WH, TARIFF, Charge, full_at_30
from tests.nodes.domain.examples import accepted, at, new_point


def test_the_idle_fee_is_announced_runs_after_the_grace_and_ends_with_the_session() -> None:
    charge = full_at_30()
    assert (charge.session.idle_since_ms, charge.session.idle_fee_from_ms) == (at(30), at(40))
    assert [as_of(charge.session, charge.at_point.point, at(n)).cost_minor for n in (30, 40, 45)] == [430, 430, 480]
    charge.read((50, 6_000))
    assert charge.session.cost_minor == 530
    assert charge.end(60, 6_000) == 630
    assert (charge.session.idle_since_ms, charge.session.idle_fee_from_ms) == (None, None)
    assert billed_states(charge.session, at(99)) == [(at(0), "charging"), (at(30), "idle")]


def test_a_station_that_never_says_that_the_car_is_idle_bills_no_idle_fee() -> None:
    charge = Charge().begin()
    charge.read((30, 6_000), (45, 6_000))
    assert charge.end(60, 6_000) == 460


@pytest.mark.parametrize(("cause", "over"), [("paused", "charging"), ("limited", "offered"), ("unused", "offered")])
def test_neither_a_pause_nor_a_car_that_sleeps_after_it_costs_anything(cause: str, over: str) -> None:
    charge = Charge().begin()
    charge.read((30, 6_000))
    charge.say(cause, 30)
    if cause == "paused":
        charge.say(over, 60)
        charge.say("idle", 60)
    else:  # the firmware takes the limit of 0 for the car's wish
        charge.say("idle", 30)
        charge.say(over, 60)
    charge.read((62, 6_000), (90, 6_005))
    assert charge.session.idle_since_ms is None
    assert charge.end(120, 6_005) == 430


def test_a_car_that_has_charged_after_a_pause_is_idle() -> None:
    charge = Charge().begin()
    charge.say("paused", 0)
    charge.say("charging", 30)
    charge.read((31, 200), (60, 6_000))
    charge.say("idle", 60)
    assert charge.end(90, 6_000) == 630


def test_a_car_that_stops_under_a_low_limit_is_not_idle_even_by_a_slow_clock() -> None:
    charge = Charge().begin()
    charge.read((25, 6_000), now=30)
    charge.say("lowered", 30)
    charge.say("idle", 25.1, now=30.1)
    charge.end(85, 6_000, now=90)
    assert charge.idle == []


def test_a_full_car_stays_idle_when_its_site_takes_back_the_unused_power() -> None:
    charge = full_at_30()
    charge.say("unused", 35)
    assert charge.say("paused", 35, is_by_limit=True) == []
    assert charge.end(60, 6_000) == 630


@pytest.mark.parametrize(("cause", "over"), [("paused", "idle"), ("limited", "offered"), ("offline", "online")])
def test_a_full_car_pays_before_and_after_an_interruption_but_not_for_it(cause: str, over: str) -> None:
    charge = full_at_30()
    charge.say(cause, 45)
    assert charge.session.idle_fee_from_ms is None
    charge.say(over, 100)
    assert charge.session.idle_fee_from_ms == at(100)
    assert charge.end(115, 6_000) == 430 + 50 + 150


def test_a_car_is_not_idle_before_its_first_energy() -> None:
    charge = Charge().begin()
    charge.say("idle", 0)
    charge.read((30, 0), (60, 0), (90, 6_000), (120, 6_000))  # the station never says that it charges
    assert charge.idle == [(90, 120)]


def test_time_in_which_the_meter_rose_is_not_idle() -> None:
    charge = full_at_30()
    charge.read((45, 6_000), (60, 9_000))
    assert charge.session.idle_since_ms == at(60)
    charge.end(90, 9_010)
    assert charge.idle == [(30, 45), (60, 90)]


@pytest.mark.parametrize(("energy_wh", "idle"), [(6_000, [(30, 120)]), (20_000, [])])
def test_without_samples_the_energy_must_fit_into_the_time_before_the_claim(energy_wh: int, idle: list[Any]) -> None:
    charge = Charge().begin()
    charge.say("idle", 30)
    charge.end(120, energy_wh)
    assert charge.idle == idle


def test_flapping_is_charging_and_fills_no_row() -> None:
    charge = Charge({"energy": 0.5, "idle": {"per_min": 0.1}}).begin()
    charge.read((30, 6_000))
    for number in range(10):
        charge.say("idle" if number % 2 else "charging", 30 + number / 2)
    assert usage_of(charge.session, at(35)).idle == []
    charge.session.states = ((at(30), "charging"),) * 999 + ((at(40), "idle"),)
    assert [len(charge.say(state, 50)) for state in ("charging", "idle", "charging")] == [1, 0, 0]
    assert charge.session.states[-1] == (at(50), "paused")


def test_an_idle_claim_with_a_wrong_time_counts_from_its_arrival_and_an_overtaken_one_not_at_all() -> None:
    charge = Charge().begin()
    charge.read((30, 6_000))
    charge.say("idle", -180, now=45)
    assert charge.session.idle_since_ms == at(45)
    charge.say("paused", 60)
    assert charge.say("idle", 50, now=61) == []


def test_a_stop_that_is_lower_than_the_samples_corrects_them() -> None:
    charge = Charge().begin()
    charge.read((15, 3_000), (30, 6_500))
    assert charge.end(31, 6_000) == 431
    assert usage_of(charge.session).curve == [(at(0), 0), (at(15), 3_000), (at(30), 6_000), (at(31), 6_000)]


def test_a_start_that_comes_late_adds_its_energy_before_the_others() -> None:
    charge = Charge()
    charge.do(BeginTransaction("CP1", "1", "ana", "ANA1", at(10), REGISTER_WH + 2_000, True), 10)
    charge.read((20, 4_000))
    charge.do(BeginTransaction("CP1", "1", "ana", "ANA1", at(0), REGISTER_WH, True), 20)
    assert (charge.session.curve, charge.session.cost_minor) == (((at(10), 2_000), (at(20), 4_000)), 320)


def test_after_a_start_by_app_the_time_until_the_car_is_plugged_in_is_free() -> None:
    charge = Charge()
    charge.do(PlugIn("ana"), -2)
    assert charge.begin().end(30, 6_000) == 430


def test_a_current_is_estimated_from_the_energy() -> None:
    def element(price: float, **restrictions: float) -> dict[str, Any]:
        return {"price_components": [{"type": "ENERGY", "price": price, "step_size": 1}], "restrictions": restrictions}

    charge = Charge({"currency": "BRL", "elements": [element(1, min_current=32), element(0.1, max_current=32)]}).begin()
    charge.read((30, 6_000))  # 52 A, then 9 A
    assert charge.end(60, 7_000) == 610


def test_after_a_stop_by_app_only_energy_and_its_time_cost_money() -> None:
    charge = full_at_30()
    charge.do(Stop(charge.session.id), 50)
    assert charge.session.cost_minor == 430  # until its last reading, while the stop is awaited
    assert charge.end(300, 6_000) == 530


def test_without_a_stop_time_is_billed_until_the_last_reading_because_the_clock_may_be_behind() -> None:
    charge = full_at_30()
    charge.read((50, 6_000), now=110)
    charge.do(Stop(charge.session.id), 111)
    assert (charge.idle, charge.session.cost_minor) == ([(30, 50)], 530)


def test_a_station_that_had_stopped_before_the_node_did_is_billed_until_its_stop() -> None:
    charge = full_at_30()
    charge.do(Stop(charge.session.id), 120)
    assert charge.end(45, 6_000, now=130) == 480


def test_a_backlog_is_priced_by_the_times_of_its_samples() -> None:
    charge = Charge({"energy": 0.5, "times": [{"from": "13:00", "until": "14:00", "energy": 0.1}]}).begin()
    charge.read((30, 6_000), (60, 6_000), (70, 8_000), now=200)
    assert charge.end(130, 8_000, now=200) == 300 + 20


def test_a_session_without_energy_or_on_a_broken_point_costs_not_even_the_start_fee() -> None:
    assert Charge().begin(is_permitted=False).end(1, 0) == 0
    charge = Charge()
    charge.do(PlugIn("ana"), 0)
    charge.do(Meter(charge.session.id, 1_000), 10)
    assert charge.session.cost_minor == 160
    charge.do(ReportFault("cable"), 11)
    assert charge.session.cost_minor == 0


@pytest.mark.parametrize(("stop_reason", "cost"), [("Local", 250), ("PowerLoss", 0), ("fault", 0)])
def test_without_energy_only_the_reservation_is_due_unless_the_point_failed(stop_reason: str, cost: int) -> None:
    charge = Charge(TARIFF | {"reservation": {"fee": 2, "per_min": 0.05, "no_show_fee": 9}, "min_price": 5})
    charge.do(Reserve("ana", at(-10), at(120)), -50)
    charge.begin()
    if stop_reason == "fault":
        charge.do(ReportFault("cable"), 4)
    charge.do(ReportTransaction("CP1", "1", (), at(5), stop_reason, REGISTER_WH), 5)
    bill = session_bill(charge.session, charge.at_point.point, None, charge.tariff)
    assert charge.session.cost_minor == bill.incl_minor == cost
    assert {line.kind for line in bill.lines} == ({"reservation"} if cost else set())


def test_a_session_over_http_says_that_it_is_idle_and_pays_for_its_reservation() -> None:
    charge = Charge(TARIFF | {"reservation": {"fee": 2, "per_min": 0.05}})
    charge.do(Reserve("ana", at(-10), at(120)), -50)
    charge.do(StartReservation(next(iter(charge.at_point.reservations))), 0)
    events = charge.do(Meter(charge.session.id, 6_000, state="idle"), 30)
    assert [each.type for each in events] == ["session.metered", "session.state"]
    assert charge.session.idle_fee_from_ms == at(40)
    charge.do(Stop(charge.session.id, 6_000), 60)
    assert charge.session.cost_minor == 630 + 250


def test_a_session_without_a_tariff_keeps_only_the_states_of_its_vehicle() -> None:
    point = new_point()
    accepted(point, PlugIn("ana"), at(0))
    (session,) = point.sessions.values()
    accepted(point, Meter(session.id, 1_000, state="idle"), at(10))
    assert (session.curve, session.states, session.cost_minor) == ((), ((at(10), "idle"),), 150)


@pytest.mark.parametrize("interval_s", [18, 90, 900, 7_200])
def test_at_constant_power_the_cost_does_not_depend_on_the_interval_of_the_samples(interval_s: int) -> None:
    charge = Charge({"energy": 0.5, "times": [{"from": "12:43", "until": "13:31", "energy": 0.1}]}).begin()
    charge.read(*((s / 60, s * 10 // 3) for s in range(interval_s, 7_200, interval_s)), now=120)
    assert charge.end(120, 24_000) == 14_400 * 50 // 1000 + 9_600 * 10 // 1000
    assert len(charge.session.curve) <= 120


@settings(max_examples=40, derandomize=True)
@given(st.lists(st.tuples(st.sampled_from([*ChargeState, 0, 10, 900, -30]), st.integers(0, 20), st.integers(0, 9))))
@pytest.mark.slow
def test_any_reports_give_a_usage_whose_idle_time_is_outside_all_pauses(reports: list[tuple[Any, int, int]]) -> None:
    charge = Charge().begin()
    now = 0.5
    energy_wh = 0
    for report, wait, behind in reports:
        now += wait
        if isinstance(report, ChargeState):
            charge.say(report, now - behind, now=now)
        else:
            energy_wh = max(0, energy_wh + report)
            charge.read((now - behind, energy_wh), now=now)
    charge.end(now, energy_wh)
    usage = usage_of(charge.session)
    times, energies = zip(*usage.curve, strict=True)
    assert (list(times), list(energies)) == (sorted(set(times)), sorted(energies))
    assert usage.curve[-1] == (usage.end_ms, charge.session.energy_wh)
    stops = sorted([*usage.idle, *united(usage.paused)])  # skipped time may overlap a pause
    borders = [usage.start_ms, *(ms for span in stops for ms in span), usage.end_ms]
    assert borders == sorted(borders)


# Reports and changes that must not alter what a session costs, and rare ones that must. The tariff is ``test_usage``'s.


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
