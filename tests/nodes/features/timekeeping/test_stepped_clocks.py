"""A bill that a step of the node's clock may have changed is right or named by an alert. Other bills are never named.

The true amounts are computed here, from the true times.
"""

import asyncio
from dataclasses import replace
from random import Random

import pytest

from nodes.domain.billing.bill import BillQuery
from nodes.domain.clock_steps import ClockStep, undone_by
from nodes.domain.commands import ChangePoint, Meter, PlugIn, Reserve, StartReservation, Stop
from nodes.domain.tariffs.pricing import read_tariff
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.tariffs.entries import TariffEntry
from tests.nodes.features.billing.charges import bills, with_tariff
from tests.nodes.features.stations.virtual_site import VERSIONS, play
from tests.nodes.features.timekeeping.drawn_charges import Day, WrongClock, outcome_of
from tests.nodes.features.timekeeping.machine import DAY_MS, HOUR_MS, MINUTE_MS, PLAIN, by_the_minute, by_time_of_day

pytestmark = pytest.mark.slow

_SEEDS = [*range(16), *(pytest.param(seed, marks=(pytest.mark.long, pytest.mark.nightly)) for seed in range(16, 300))]
_MEMBER_MINOR = 1_000
_PUBLIC_MINOR = 3_000


def _drawn_charge(rng):
    return Day(
        version=rng.choice((None, *VERSIONS)),
        minutes=rng.randint(20, 120),
        power_w=rng.choice((22_000, 11_000)),
        reading_interval=rng.choice((2, 5, 15)),
        takes_node_time=rng.random() < 0.5,
    )


def _priced(day, rng):
    """Return a tariff, the day's true amount under that tariff, and what one minute can change."""
    if rng.random() < 0.5:
        return by_the_minute, day.true_minor, 30
    true_minor = (20 * day.energy_wh(day.minutes) + 60 * day.energy_wh(min(60, day.minutes))) / 1000
    return by_time_of_day, true_minor, 60 * day.energy_wh(1) / 1000


@pytest.mark.parametrize("seed", _SEEDS)
def test_a_bill_is_right_or_named_after_a_passing_step(tmp_path, seed):
    rng = Random(seed)
    day = _drawn_charge(rng)
    since = rng.randrange(-15, day.minutes)
    until = max(0, since) + rng.choice((1, 8, 25, 70, 160))
    error = rng.choice((2, 4, 7, 50, 540, -2, -4, -7, -20, -50))
    restarts = {rng.randrange(1, day.minutes + 30) for _ in range(rng.randrange(3))} - {since, until}
    day = replace(day, wrong_clock=WrongClock(since, until, error, False), restarts=tuple(restarts))
    set_tariff, true_minor, tolerance_minor = _priced(day, rng)
    outcome = outcome_of(day, tmp_path, set_tariff)
    assert abs(outcome.billed_minor - true_minor) <= tolerance_minor or outcome.is_named or outcome.is_doubtful, day


@pytest.mark.parametrize("seed", _SEEDS)
def test_a_step_before_or_after_a_charge_leaves_its_bill_right_and_unnamed(tmp_path, seed):
    rng = Random(seed)
    day = _drawn_charge(rng)
    since = rng.choice((-28, day.minutes + 20))
    error = rng.choice((2, 4, 7, 540, -2, -4, -7))
    day = replace(day, wrong_clock=WrongClock(since, since + rng.choice((1, 8)), error, False))
    set_tariff, true_minor, _ = _priced(day, rng)
    outcome = outcome_of(day, tmp_path, set_tariff)
    assert outcome.billed_minor == pytest.approx(true_minor, abs=2), day
    assert not outcome.is_named and not outcome.is_doubtful, day


async def _bill_alerts(place):
    return [alert for alert in await place.node.alerts.read() if alert["kind"] in ("doubtful_bill", "bills_misdated")]


def _step(place, by_ms):
    place.clock.jump(by_ms)
    place.node.clock.now_ms()


@pytest.mark.parametrize("seed", _SEEDS)
def test_a_late_report_gets_the_group_of_its_true_start_or_an_alert(tmp_path, seed):
    rng = Random(seed)
    error_ms = rng.choice((0, 0, 20_000, 3 * MINUTE_MS, 50 * MINUTE_MS)) * rng.choice((1, -1, -1))
    scale_s = (abs(error_ms) or HOUR_MS) / 1000
    stepped_s = 4 * scale_s + 600
    changed_s = stepped_s + rng.uniform(0.1, 0.5) * scale_s
    corrected_s = changed_s + rng.uniform(0.1, 2) * scale_s
    began_s = changed_s + rng.choice((-1, 1)) * rng.uniform(0.1, 0.9) * scale_s
    true_minor = _MEMBER_MINOR if began_s < changed_s else _PUBLIC_MINOR

    async def story(place):
        cheap, standard = (read_tariff({"energy": price}, "BRL").tariff for price in (1, 3))
        place.node.tariffs.put_group("staff", ["ana"])
        place.node.tariffs.put([TariffEntry("cheap", cheap, {}), TariffEntry("standard", standard, {"staff": "cheap"})])
        await place.ask(ChangePoint(tariff="standard"))
        (await place.box()).disconnect()
        zero_s = place.clock.monotonic_s()
        await asyncio.sleep(stepped_s)
        _step(place, error_ms)
        await asyncio.sleep(changed_s - stepped_s)
        place.node.tariffs.put_group("staff", [])
        await asyncio.sleep(corrected_s - changed_s)
        _step(place, -error_ms)
        await asyncio.sleep(2 * 3600)
        if seed % 2:
            await place.restart()
        box = await place.box(rng.choice(VERSIONS))
        ago_s = place.clock.monotonic_s() - zero_s - began_s
        await box.begin(ago_s=ago_s)
        await box.end(11_000, ago_s=ago_s - 1_800)
        await asyncio.sleep(10)
        [(billed_minor,)] = await bills(place, "incl_minor")
        alerts = await _bill_alerts(place)
        assert billed_minor == true_minor or alerts
        assert error_ms or not alerts

    play(tmp_path, story)


def test_a_passing_step_back_does_not_reduce_the_shift_of_a_slow_station(tmp_path):
    async def story(place):
        await by_the_minute(place)
        box = await place.box()
        await asyncio.sleep(1_000)
        await box.authorize("ANA1")
        await box.begin(ago_s=660)
        shift_ms = place.node.stations.registry.find("CP1").clock_shift_ms
        await asyncio.sleep(600)
        _step(place, -3 * MINUTE_MS)
        await box.meter(2_000, ago_s=660 - 180)
        _step(place, 3 * MINUTE_MS)
        assert place.node.stations.registry.find("CP1").clock_shift_ms == shift_ms > 600_000
        await asyncio.sleep(300)
        await box.meter(3_000, ago_s=660 - 180)  # now the station's clock is set
        assert place.node.stations.registry.find("CP1").clock_shift_ms == pytest.approx(480_000, abs=2_000)

    play(tmp_path, story)


@pytest.mark.parametrize("error_ms", [2 * MINUTE_MS, -2 * MINUTE_MS, -30 * MINUTE_MS])
def test_the_bills_between_a_step_and_its_correction_are_named_after_days_and_restarts(tmp_path, error_ms):
    async def charge(place):
        session_id = (await place.ask(PlugIn("ana"), PLAIN))["id"]
        await asyncio.sleep(600)
        await place.ask(Stop(session_id, 1_000), PLAIN)
        await asyncio.sleep(3_600)

    async def story(place):
        await by_the_minute(place)
        await charge(place)
        _step(place, error_ms)
        await asyncio.sleep(3_600)
        await charge(place)
        await asyncio.sleep(DAY_MS / 1000)
        await place.restart()
        await charge(place)
        assert await _bill_alerts(place) == []
        _step(place, -error_ms)
        await asyncio.sleep(10)
        [alert] = await _bill_alerts(place)
        assert alert["details"]["fault"] == "2 bills, beginning with server1.b2, server1.b3"

    play(tmp_path, story)


@pytest.mark.parametrize(("error_ms", "is_doubtful"), [(-20 * MINUTE_MS, True), (-30_000, False)])
def test_a_step_back_that_cuts_the_energy_of_an_app_makes_the_bill_doubtful(tmp_path, error_ms, is_doubtful):
    async def story(place):
        await by_the_minute(place)
        await place.ask(ChangePoint(price_per_kwh_minor=100), PLAIN)
        session_id = (await place.ask(PlugIn("ana"), PLAIN))["id"]
        await asyncio.sleep(600)
        await place.ask(Meter(session_id, 3_600), PLAIN)
        _step(place, error_ms)
        await asyncio.sleep(1_200)
        await place.ask(Stop(session_id, 10_800), PLAIN)
        [(energy_wh,)] = await bills(place, "energy_wh")
        assert (energy_wh < 10_800) == bool(await _bill_alerts(place)) == is_doubtful

    play(tmp_path, story)


@pytest.mark.parametrize(("reservation", "is_doubtful"), [({"per_min": 0.1}, True), ({"fee": 1}, False)])
def test_a_step_in_reserved_minutes_that_cost_money_makes_the_bill_doubtful(tmp_path, reservation, is_doubtful):
    async def story(place):
        await by_the_minute(place)
        await with_tariff(place, energy=0.4, reservation=reservation)
        start_ms = place.node.clock.now_ms() + MINUTE_MS
        held = await place.ask(Reserve("ana", start_ms, start_ms + HOUR_MS), PLAIN)
        await asyncio.sleep(120)
        _step(place, 3 * MINUTE_MS)
        await asyncio.sleep(120)
        session_id = (await place.ask(StartReservation(held["id"]), PLAIN))["id"]
        await asyncio.sleep(600)
        await place.ask(Stop(session_id, 1_000), PLAIN)
        assert bool(await _bill_alerts(place)) == is_doubtful

    play(tmp_path, story)


def test_a_clock_that_has_gone_back_during_a_restart_makes_the_running_charge_doubtful(tmp_path):
    day = Day(None, power_w=11_000, wrong_clock=WrongClock(30, 400, -4, is_from_boot=True))
    outcome = outcome_of(day, tmp_path)
    assert outcome.billed_minor < day.true_minor - 30 and outcome.is_doubtful


def test_a_bill_is_replaced_when_the_correction_of_the_clock_gives_its_charge_the_skipped_time_back(tmp_path):
    async def story(place):
        await by_the_minute(place)
        place.node.billing.issuer._wait_ms = 300_000
        box = await place.box(Version.V1_6)
        await box.begin()
        await asyncio.sleep(60)
        _step(place, 2 * DAY_MS)
        for register_wh in (1_500, 2_500):
            await asyncio.sleep(240)
            await box.meter(register_wh, ago_s=2 * DAY_MS / 1000)
        await place.ask(Stop((await place.point())["session_id"]))
        box.disconnect()
        await asyncio.sleep(600)
        assert len(await bills(place, "id")) == 1
        _step(place, -2 * DAY_MS)
        await asyncio.sleep(10)
        bill, _ = await place.node.billing.issuer.find(BillQuery(is_current=True))
        assert bill.incl_minor == pytest.approx(45 + 90, abs=1)
        assert bill.reason == "a correction of a clock came after the bill"

    play(tmp_path, story)


def _steps(*sizes_s):
    steps = []
    for number, size_s in enumerate(sizes_s):
        undone = undone_by(steps, 1000 * size_s)
        since_ms = undone and undone.first_ms
        dates = {"first_ms": number + 1, "last_ms": number + 1, "wrong_since_ms": since_ms}
        steps.append(ClockStep(id=number, by_ms=1000 * size_s, bill_number=0, **dates))
    return [step.wrong_since_ms for step in steps]


def test_a_step_is_undone_once_and_only_by_an_opposite_step_of_its_size():
    assert _steps(180, -181, 180, 180, -600, -180) == [None, 1, None, None, None, 4]


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("zero_wh", [109_000, 0], ids=["total register", "samples from zero"])
def test_samples_count_while_the_nodes_clock_is_behind_the_start_of_their_charge(tmp_path, version, zero_wh):
    async def story(place):
        await by_the_minute(place)
        box = await place.box(version)
        await asyncio.sleep(1_000)
        await box.begin(register=109_000)
        await asyncio.sleep(110)
        _step(place, -50 * MINUTE_MS)
        for register_wh in (zero_wh + 124, zero_wh + 247):
            await box.meter(register_wh, ago_s=-3_000)
            await asyncio.sleep(120)
        assert (await place.session((await place.point())["session_id"]))["energy_wh"] == 247

    play(tmp_path, story)
