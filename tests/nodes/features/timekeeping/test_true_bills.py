"""No bill is higher than the price of the true charge, unless the alert ``bills_misdated`` names the bill."""

from dataclasses import replace
from random import Random

import pytest

from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.stations.virtual_site import VERSIONS
from tests.nodes.features.timekeeping.drawn_charges import Day, Outage, WrongClock, drawn_day, outcome_of, price_minor
from tests.nodes.features.timekeeping.machine import by_time_of_day

pytestmark = pytest.mark.slow

_ROUNDING_MINOR = 2
_SEEDS = [*range(20), *(pytest.param(seed, marks=(pytest.mark.long, pytest.mark.nightly)) for seed in range(20, 600))]
_FOLLOWER = Day(Version.V1_6, power_w=11_000, reading_interval=2, takes_node_time=True)


@pytest.mark.parametrize("seed", _SEEDS)
def test_no_driver_pays_for_a_drawn_bad_day(tmp_path, seed):
    day = replace(drawn_day(seed), has_second_clock=seed % 2 == 1)
    outcome = outcome_of(day, tmp_path)
    assert outcome.billed_minor <= day.true_minor + _ROUNDING_MINOR or outcome.is_named, day
    if day.version is not None:  # an app's energy is limited by the time that the node has seen
        assert outcome.energy_wh == day.energy_wh(day.minutes), day


@pytest.mark.parametrize("seed", _SEEDS)
@pytest.mark.nightly_but_one_in(3)
def test_an_outage_moves_no_energy_into_the_peak(tmp_path, seed):
    rng = Random(seed)
    since = rng.randrange(5, 60)
    outage = Outage(since, since + rng.choice((20, 50, 240, 3_000)), is_pause=rng.random() < 0.5)
    day = replace(drawn_day(seed), version=rng.choice(VERSIONS), wrong_clock=None, outage=outage, queues_readings=False)
    true_minor = (20 * day.energy_wh(day.minutes) + 60 * day.energy_wh(min(60, day.minutes))) / 1000
    assert outcome_of(day, tmp_path, by_time_of_day).billed_minor == pytest.approx(true_minor, abs=_ROUNDING_MINOR), day


@pytest.mark.parametrize("seed", _SEEDS)
@pytest.mark.nightly_but_one_in(3)
def test_an_outage_is_billed_if_the_clock_is_confirmed_and_named_if_it_changes_the_amount(tmp_path, seed):
    rng = Random(seed)
    since = rng.randrange(35, 60)
    outage = Outage(since, since + rng.choice((20, 90, 180, 3_000)), is_pause=False)
    day = replace(drawn_day(seed), version=rng.choice(VERSIONS), minutes=170, wrong_clock=None, outage=outage)
    day = replace(day, queues_readings=rng.random() < 0.2, has_second_clock=rng.random() < 0.5)
    outcome = outcome_of(day, tmp_path)
    is_true = outcome.billed_minor == pytest.approx(day.true_minor, abs=_ROUNDING_MINOR)
    assert is_true or not day.has_second_clock, day
    # Readings in whole watt-hours leave some seconds unproven. They aren't billed, and less than a minute opens no alert.
    lacks_seconds = round(price_minor(day.minutes - 1, outcome.energy_wh)) < outcome.billed_minor < day.true_minor
    assert outcome.is_doubtful != (is_true or lacks_seconds), day


@pytest.mark.parametrize("takes_node_time", [False, True])
@pytest.mark.parametrize("error", [-20, -180])
def test_a_slow_clock_that_is_corrected_at_a_restart_and_confirmed_adds_no_minute(tmp_path, error, takes_node_time):
    faults = {"wrong_clock": WrongClock(-25, 32, error, True), "restarts": (32,)}
    day = replace(_FOLLOWER, takes_node_time=takes_node_time, has_second_clock=True, **faults)
    assert outcome_of(day, tmp_path).billed_minor <= day.true_minor + _ROUNDING_MINOR


def test_a_charge_by_app_that_loses_minutes_is_named(tmp_path):
    day = Day(None, power_w=11_000, outage=Outage(12, 42, is_pause=False), has_second_clock=True)
    outcome = outcome_of(day, tmp_path)
    assert outcome.billed_minor < day.true_minor and outcome.is_doubtful


@pytest.mark.parametrize("corrected", [10, 70], ids=["during the charge", "after the bill"])
def test_a_bill_that_a_slow_clock_has_dated_is_named(tmp_path, corrected):
    day = Day(Version.V1_6, wrong_clock=WrongClock(-5, corrected, -180, is_from_boot=True))
    assert outcome_of(day, tmp_path).is_named


@pytest.mark.parametrize(("error", "restart"), [(20, 65), (60, 65), (20, 70), (120, 70), (540, 70)])
def test_a_bill_that_an_earlier_process_has_dated_in_the_future_is_named(tmp_path, error, restart):
    day = Day(Version.V1_6, takes_node_time=True, wrong_clock=WrongClock(-20, 70, error, True), restarts=(restart,))
    assert outcome_of(day, tmp_path).is_named


def test_a_slow_clock_that_is_corrected_after_the_start_names_no_earlier_bill(tmp_path):
    day = Day(Version.V1_6, wrong_clock=WrongClock(80, 82, -180, is_from_boot=True))
    assert not outcome_of(day, tmp_path).is_named


def test_a_bill_across_a_pause_is_not_named(tmp_path):
    assert not outcome_of(Day(Version.V1_6, outage=Outage(12, 32, is_pause=True)), tmp_path).is_named


@pytest.mark.parametrize("version", [None, *VERSIONS])
@pytest.mark.parametrize(
    "faults",
    [
        pytest.param({"minutes": 100, "restarts": (30,)}, id="restart"),
        pytest.param({"outage": Outage(12, 32, is_pause=True)}, id="pause"),
        pytest.param({"outage": Outage(12, 3_000, is_pause=False)}, id="weekend off"),
        pytest.param({"wrong_clock": WrongClock(12, 70, 540, False)}, id="return after the end"),
        pytest.param({"wrong_clock": WrongClock(12, 42, 20, False)}, id="return after longer than the leap"),
        pytest.param({"wrong_clock": WrongClock(-8, 22, 540, False), "restarts": (9,)}, id="start within the leap"),
        pytest.param({"wrong_clock": WrongClock(12, 42, -500_000, False)}, id="leap back"),
    ],
)
def test_a_charge_at_full_power_costs_its_true_price(tmp_path, version, faults):
    day = Day(version, **faults)
    assert outcome_of(day, tmp_path).billed_minor == pytest.approx(day.true_minor, abs=_ROUNDING_MINOR)


@pytest.mark.parametrize(
    "wrong_clock",
    [
        pytest.param(WrongClock(-8, 5, -50, True), id="start while the point waits for a slow clock"),
        pytest.param(WrongClock(-1, 70, -180, True), id="point moves back to a slow clock"),
        pytest.param(WrongClock(0, 8, 7, True), id="start before the station has the wrong time"),
        pytest.param(WrongClock(11, 70, 50, False), id="readings before the station has the wrong time"),
    ],
)
def test_a_station_that_takes_the_nodes_time_adds_no_minute_and_loses_at_most_one(tmp_path, wrong_clock):
    day = replace(_FOLLOWER, wrong_clock=wrong_clock)
    lost_minor = day.true_minor - outcome_of(day, tmp_path).billed_minor
    assert -_ROUNDING_MINOR <= lost_minor <= 10 + _ROUNDING_MINOR


@pytest.mark.parametrize(("corrected", "error", "heartbeat_interval"), [(-2, -15, 5), (5, -20, 60)])
def test_a_station_that_takes_a_correction_late_adds_no_minute(tmp_path, corrected, error, heartbeat_interval):
    wrong_clock = WrongClock(-20, corrected, error, False)
    day = Day(Version.V1_6, 80, 11_000, 5, True, wrong_clock=wrong_clock, heartbeat_interval=heartbeat_interval)
    assert 0.9 * day.true_minor < outcome_of(day, tmp_path).billed_minor <= day.true_minor + _ROUNDING_MINOR
