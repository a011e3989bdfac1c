"""Start and stop decide a charge's energy where they are plausible; otherwise its samples do."""

import random
from dataclasses import replace
from itertools import accumulate

import pytest

from nodes.domain.commands import ReportFault, ReportTransaction
from nodes.domain.stations.meter import with_register, within_power
from tests.nodes.domain.examples import accepted, at, new_point, spec
from tests.nodes.domain.stations.transactions import begun, session_of

NIGHT = 50
"""Samples of a full car, ten minutes apart."""


def charged(start_wh, samples, stop_wh, *, step_minutes=10):
    """Return the point after a charge at 11 kW. Without ``stop_wh`` the station never reports the end."""
    point = new_point(spec(max_power_w=11_000))
    accepted(point, begun(register=start_wh), at(0))
    for number, register_wh in enumerate(samples, 1):
        at_ms = at(number * step_minutes)
        accepted(point, ReportTransaction("CP1", "t1", ((at_ms, register_wh),)), at_ms)
    if stop_wh is not None:
        at_ms = at((len(samples) + 1) * step_minutes)
        accepted(point, ReportTransaction("CP1", "t1", ((at_ms, stop_wh),), at_ms, "Local", stop_wh), at_ms)
    return point


@pytest.mark.parametrize("stop_wh", [None, 0, 15_009_000])
def test_a_clock_that_is_set_forward_by_weeks_does_not_make_the_total_register_a_charge(stop_wh):
    point = charged(0, [15_000_000, 15_009_000], stop_wh, step_minutes=40 * 24 * 60)
    assert session_of(point).energy_wh <= 9_000


@pytest.mark.parametrize(
    ("samples", "register_wh", "more_wh"),
    [([100, 600], 700, 100), ([100, 600], 500, 0), ([100, 600], 76_000, 0), ([76_500, 100], 700, 0)],
)
def test_a_higher_sample_with_an_earlier_time_counts_if_the_samples_began_at_0(samples, register_wh, more_wh):
    """A clock was set back. After any other reset, the sample may be from before the reset."""
    session = session_of(charged(76_000, samples, None))
    assert with_register(session, at(19), register_wh).energy_wh == session.energy_wh + more_wh


def counting(from_wh, idle=0):
    return [from_wh + 1_000 * step for step in range(1, 10)] + [from_wh + 9_000] * idle


@pytest.mark.parametrize("step_minutes", [0, 10])
@pytest.mark.parametrize("idle", [0, NIGHT])
@pytest.mark.parametrize("total_wh", [1, 1_500, 5_000, 40_000, 312_000, 90_000_000])
@pytest.mark.parametrize("from_0", ["samples", "start and stop"])
def test_samples_on_another_scale_do_not_override_start_and_stop(from_0, total_wh, idle, step_minutes):
    start_wh, samples_wh = (total_wh, 0) if from_0 == "samples" else (0, total_wh)
    session = session_of(charged(start_wh, counting(samples_wh, idle), start_wh + 9_000, step_minutes=step_minutes))
    assert (session.energy_wh, session.implausible_wh) == (9_000, None)
    assert (session.meter_start_wh, session.meter_stop_wh) == (start_wh, start_wh + 9_000)


@pytest.mark.parametrize(
    "samples",
    [
        [wh // 1_000 for wh in counting(312_000)],
        [wh * 1_000 for wh in counting(312_000)],
        [wh * 10 for wh in counting(0)],
        [0] * 9,
        [312_000] * 9,
        [1_000, 313_500, 2_000, 314_500, 3_000],
        [313_000, 330_000],
    ],
    ids=["kWh as Wh", "Wh as kWh", "tenths", "always 0", "stuck", "both scales", "last one misread"],
)
def test_wrong_samples_do_not_change_the_bill(samples):
    assert session_of(charged(312_000, samples, 321_000)).energy_wh == 9_000


@pytest.mark.parametrize("start_wh", [0, 312_000])
@pytest.mark.parametrize("stop", ["0", "the start", "from 0"])
def test_the_samples_decide_if_the_stop_was_not_read(start_wh, stop):
    stop_wh = {"0": 0, "the start": start_wh, "from 0": 9_000}[stop]
    assert session_of(charged(start_wh, counting(start_wh), stop_wh)).energy_wh == 9_000


@pytest.mark.parametrize(
    ("samples", "stop_wh", "billed_wh", "implausible_wh"),
    [
        ([62_000], 0, 0, 62_000),
        ([62_000] * 5, 0, 0, 62_000),
        ([62_000] * 5, 62_000, 62_000, None),
        ([62_000, 63_000], 0, 63_000, None),
        ([9_000], 0, 9_000, None),
    ],
    ids=["one sample", "standing still", "the stop agrees", "power failure", "power failure after a small step"],
)
def test_a_leap_from_0_is_billed_only_if_something_confirms_it(samples, stop_wh, billed_wh, implausible_wh):
    session = session_of(charged(0, samples, stop_wh, step_minutes=600))
    assert (session.energy_wh, session.implausible_wh) == (billed_wh, implausible_wh)


@pytest.mark.parametrize(("minutes", "billed_wh", "implausible_wh"), [(75, 0, 42_000), (300, 42_000, None)])
def test_without_a_stop_a_leap_from_0_is_billed_only_if_the_point_can_deliver_it(minutes, billed_wh, implausible_wh):
    point = charged(0, [42_000], None, step_minutes=minutes)
    accepted(point, ReportTransaction("CP1", "t1", ended_ms=at(minutes + 1)), at(minutes + 1))
    session = session_of(point)
    assert (session.energy_wh, session.implausible_wh) == (billed_wh, implausible_wh)


@pytest.mark.parametrize("seed", range(60))
def test_no_number_of_samples_bills_more_than_the_point_can_deliver(seed):
    """The stop is missing, or wasn't read. The last sample may come after the end."""
    rng = random.Random(seed)
    start_wh = rng.choice([0, 312_000])
    step_minutes = rng.randint(2, 60)
    samples = list(
        accumulate((rng.randint(1, 800 * step_minutes) for _ in range(rng.randint(2, 9))), initial=start_wh)
    )[1:]
    minutes = (len(samples) + 1) * step_minutes
    is_last_late = rng.random() < 0.5
    point = charged(start_wh, samples[:-1] if is_last_late else samples, None, step_minutes=step_minutes)
    stop_wh = rng.choice([None, 0])
    accepted(point, ReportTransaction("CP1", "t1", (), at(minutes), "Local", stop_wh), at(minutes))
    accepted(point, ReportTransaction("CP1", "t1", ((at(minutes - step_minutes), samples[-1]),)), at(minutes))
    assert session_of(point).energy_wh <= min(samples[-1] - start_wh, 1.2 * 11_000 * (minutes + 1) / 60)


@pytest.mark.parametrize("start_wh", [0, 312_000])
@pytest.mark.parametrize(
    ("step_wh", "step_minutes", "has_stop"),
    [(11_000, 60, False), (12_100, 56, False), (2_000, 0, False), (22_000, 60, True)],
    ids=["full power", "rating and clock a little wrong", "clock stands still", "half the rating, with a stop"],
)
def test_a_real_charge_is_billed_whole(start_wh, step_wh, step_minutes, has_stop):
    samples = [start_wh + step_wh * step for step in (1, 2, 3)]
    point = charged(start_wh, samples, None, step_minutes=step_minutes)
    end_ms = at(3 * step_minutes)
    for _ in range(2):  # stations repeat their stops
        accepted(point, ReportTransaction("CP1", "t1", (), end_ms, "Local", samples[-1] if has_stop else None), end_ms)
    assert (session_of(point).energy_wh, session_of(point).implausible_wh) == (3 * step_wh, None)


@pytest.mark.parametrize(("is_untimed", "billed_wh"), [(True, 6_000), (None, 880)])
def test_only_an_untimed_charge_may_exceed_the_points_power(is_untimed, billed_wh):
    session = session_of(charged(312_000, [314_000, 316_000, 318_000], None, step_minutes=1))
    assert within_power(replace(session, is_untimed=is_untimed)).energy_wh == pytest.approx(billed_wh, abs=10)


def test_one_leap_from_0_is_not_billed_in_a_very_short_charge_at_a_fast_point():
    session = replace(session_of(charged(0, [], None)), max_power_w=300_000)
    session = with_register(session, session.started_ms + 240_000, 42_000)
    assert (session.energy_wh, within_power(session).energy_wh) == (42_000, 0)


@pytest.mark.parametrize("stop_wh", [None, 0])
@pytest.mark.parametrize(("start_wh", "billed_wh"), [(0, 0), (312_000, 26_619)])
def test_samples_beyond_the_points_power_are_shown_as_implausible(start_wh, billed_wh, stop_wh):
    point = charged(start_wh, [start_wh + 42_000, start_wh + 44_000], None, step_minutes=60)
    accepted(point, ReportTransaction("CP1", "t1", (), at(120), "Local", stop_wh), at(121))
    assert (session_of(point).energy_wh, session_of(point).implausible_wh) == (billed_wh, 44_000 - billed_wh)


@pytest.mark.parametrize("total_wh", [50_000, 312_000])
@pytest.mark.parametrize("idle", [0, NIGHT])
def test_a_start_that_was_not_read_does_not_bill_the_total_register(total_wh, idle):
    assert session_of(charged(0, counting(total_wh, idle), total_wh + 9_000)).energy_wh == 8_000


def test_a_total_register_after_a_start_at_0_without_samples_is_shown_and_not_billed():
    session = session_of(charged(0, [], 321_000, step_minutes=600))
    assert (session.energy_wh, session.implausible_wh) == (0, 321_000)


@pytest.mark.parametrize("jump_wh", [80_000, 312_000])
def test_the_jump_that_is_believed_does_not_grow_while_a_full_car_stands_idle(jump_wh):
    samples = counting(312_000, NIGHT)
    for point in charged(312_000, samples, 321_000 + jump_wh), charged(312_000, [*samples, 321_000 + jump_wh], None):
        assert (session_of(point).energy_wh, session_of(point).implausible_wh) == (9_000, jump_wh)


def test_most_samples_of_an_idle_car_are_not_stored():
    session = session_of(charged(0, [1_000], None))
    stored_ms = set()
    for minute in range(11, 131):
        session = with_register(session, at(minute), 1_000)
        stored_ms.add(session.metered_ms)
    assert sorted(stored_ms) == [at(minute) for minute in (10, 40, 70, 100, 130)]


@pytest.mark.parametrize(
    ("start_wh", "samples_wh", "billed_wh"), [(312_000, 0, 9_000), (0, 312_000, 8_000), (312, 312_000, 8_000)]
)
def test_without_a_stop_the_samples_count_on_their_own_scale(start_wh, samples_wh, billed_wh):
    assert session_of(charged(start_wh, counting(samples_wh, NIGHT), None)).energy_wh == billed_wh


@pytest.mark.parametrize(("stop_wh", "billed_wh"), [(None, 8_000), (9_000, 9_000), (79_000, 79_000)])
def test_a_large_first_sample_without_usable_times_is_billed_only_if_the_stop_confirms_it(stop_wh, billed_wh):
    assert session_of(charged(0, counting(70_000), stop_wh, step_minutes=0)).energy_wh == billed_wh


def test_a_register_that_is_reset_during_the_charge_counts_on():
    assert session_of(charged(312_000, [313_000, 314_000, 500, 1_500], 2_000)).energy_wh == 4_000


@pytest.mark.parametrize("minute", [100, 200])
@pytest.mark.parametrize("reason", [None, "Local"], ids=["reading", "second stop"])
def test_a_closed_bill_does_not_grow(minute, reason):
    point = charged(1_000, counting(1_000), 10_000)
    end = (None, None, None) if reason is None else (at(minute), reason, 10_200)
    assert not accepted(point, ReportTransaction("CP1", "t1", ((at(minute), 10_200),), *end), at(200))


def test_a_bill_that_ended_here_later_than_at_the_station_takes_no_sample_from_between():
    point = charged(1_000, [2_000], None)
    accepted(point, ReportFault("GroundFailure"), at(50))
    accepted(point, ReportTransaction("CP1", "t1", ((at(20), 2_500),), at(20), "Local", 2_500), at(60))
    assert not accepted(point, ReportTransaction("CP1", "t1", ((at(40), 900),)), at(60))
    assert session_of(point).energy_wh == 1_500


def test_a_late_sample_completes_a_bill_whose_end_had_no_reading():
    point = charged(1_000, [2_000], None)
    accepted(point, ReportTransaction("CP1", "t1", (), at(30), "Local"), at(30))
    accepted(point, ReportTransaction("CP1", "t1", ((at(20), 3_000), (at(31), 4_000))), at(32))
    assert session_of(point).energy_wh == 2_000


@pytest.mark.parametrize("seed", range(100))
def test_whatever_samples_say_a_plausible_start_and_stop_decide(seed):
    rng = random.Random(seed)
    start_wh = rng.choice([1, 700, 20_000, 5_000_000])
    energy_wh = rng.randint(1, 20_000)
    samples = [rng.choice([0, start_wh]) + rng.randint(0, 10 ** rng.randint(0, 8)) for _ in range(rng.randint(0, 12))]
    assert session_of(charged(start_wh, samples, start_wh + energy_wh)).energy_wh == energy_wh
