"""What holds for any tariff and any usage; both are drawn from seeds."""

import json
from datetime import datetime
from fractions import Fraction
from random import Random
from zoneinfo import ZoneInfo

import pytest

from nodes.domain.tariffs.pricing import (
    Tariff,
    Usage,
    cdr_members,
    price_cdr,
    price_usage,
    read_tariff,
    simple_usage,
    summary_line,
    write_tariff,
)
from tests.nodes.domain.tariffs.pricing.tariffs import MINUTE, at, element, tariff_of, totals

pytestmark = pytest.mark.slow

SEEDS = range(100)
NIGHTS = [
    ("Europe/Berlin", "2026-03-28T22:00"),  # clocks go forward
    ("Europe/Berlin", "2026-10-24T22:00"),  # and back
    ("America/Santiago", "2026-04-04T20:00"),  # back at midnight, into the day before
    ("America/Santiago", "2026-09-05T20:00"),  # a day without midnight
    ("Australia/Lord_Howe", "2026-10-03T22:00"),  # by half an hour
    ("Asia/Kolkata", "2028-02-29T20:00"),
    ("America/Recife", "2026-12-31T20:00"),
]
DAYS = ("MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY", "SUNDAY")


def local_restrictions(random: Random, night: str) -> list[dict]:
    start, end = random.sample(["00:00", "00:30", "02:15", "02:30", "03:00", "22:45", "23:30"], 2)
    next_day = datetime.fromordinal(datetime.fromisoformat(night).toordinal() + 1).date().isoformat()
    return [
        {"start_time": start, "end_time": end},
        {"day_of_week": random.sample(DAYS, 4)},
        {random.choice(["start_date", "end_date"]): next_day},
    ]


def any_tariff(random: Random, night: str) -> Tariff:
    elements = []
    for _ in range(random.randint(1, 8)):
        side = random.choice(["min", "max"])
        choices = [
            *local_restrictions(random, night),
            {f"{side}_kwh": random.randint(1, 30_000) / 1000},
            {f"{side}_duration": random.randint(1, 9000)},
            {f"{side}_power": random.choice([5, 11, 50])},
            {f"{side}_current": 32},
        ]
        restrictions = {
            key: value for each in random.sample(choices, random.randint(0, 2)) for key, value in each.items()
        }
        dimension = random.choice(["ENERGY", "ENERGY", "TIME", "PARKING_TIME", "FLAT"])
        if dimension in ("TIME", "FLAT") and random.random() < 0.3:
            restrictions["reservation"] = random.choice(["RESERVATION", "RESERVATION_EXPIRES"])
        price = random.randint(-200, 3000) / 1000
        step = random.choice([0, 1, 60, 500])
        elements.append(element(dimension, price, step, random.choice([None, 0, 5.5, 21]), **restrictions))
    limits = [
        {},
        {},
        {"min_price": {"excl_vat": 9}},
        {"max_price": {"excl_vat": 7, "incl_vat": 8}},
        {"max_price": 9.99},
    ]
    idle = {"after_min": random.choice([0, 10, 0.35])}
    return tariff_of(elements=elements, idle=idle, tax_included=random.choice(["YES", "NO"]), **random.choice(limits))


def any_usage(random: Random, night_ms: int) -> Usage:
    start_ms = night_ms + random.randrange(240 * MINUTE)
    end_ms = start_ms + random.choice([0, 1500, random.randrange(400 * MINUTE), random.randrange(400 * MINUTE)])

    def times(count: int) -> list[int]:
        return sorted(random.randint(start_ms, end_ms) for _ in range(count))

    curve = list(zip(times(5), sorted(random.randrange(40_000) for _ in range(5)), strict=True))
    idle, paused = ([tuple(times(2)) for _ in range(random.randint(0, most))] for most in (3, 1))
    has_session = random.random() < 0.85
    reserved = (start_ms - random.choice([0, 47 * MINUTE]), start_ms, not has_session and random.random() < 0.5)
    currents = [(each, random.choice([16, 32, 47.5])) for each in times(random.randint(0, 3))]
    is_reserved = not has_session or random.random() < 0.5
    return Usage(start_ms, end_ms, curve, idle, paused, reserved if is_reserved else None, currents, has_session)


def drawn(seed: int) -> tuple[Random, Tariff, Usage, str]:
    random = Random(seed)
    zone, night = random.choice(NIGHTS)
    return random, any_tariff(random, night), any_usage(random, at(night, zone)), zone


def test_at_constant_power_the_bill_does_not_depend_on_how_often_the_meter_reported():
    for seed in SEEDS:
        random, tariff, usage, zone = drawn(seed)
        seconds = random.randint(1, 14_000)
        wh_per_s = random.choice([1, 3, 83])
        seldom = simple_usage(usage.start_ms, seconds * 1000, random.randrange(60 * MINUTE), seconds * wh_per_s)
        reported_s = sorted(random.sample(range(seconds), min(seconds, 20)))
        curve = [(usage.start_ms + each * 1000, each * wh_per_s) for each in reported_s]
        often = seldom._replace(curve=[*curve, *seldom.curve])
        assert price_usage(tariff, often, zone) == price_usage(tariff, seldom, zone), seed


def test_midnight_the_end_of_a_month_and_changed_clocks_agree_with_a_look_at_the_clock_each_quarter_of_an_hour():
    def holds(restrictions: dict, local: datetime) -> bool:
        time = f"{local:%H:%M}"
        date = f"{local:%Y-%m-%d}"
        start = restrictions.get("start_time", "00:00")
        end = restrictions.get("end_time", "00:00").replace("00:00", "24:00")
        is_in_hours = start <= time < end if start < end else not end <= time < start
        is_in_dates = restrictions.get("start_date", "") <= date < restrictions.get("end_date", "9")
        return is_in_hours and is_in_dates and DAYS[local.weekday()] in restrictions.get("day_of_week", DAYS)

    for seed in SEEDS:
        random = Random(seed)
        zone, night = NIGHTS[seed % len(NIGHTS)]
        rules = [(random.randint(1, 99), random.choice(local_restrictions(random, night))) for _ in range(3)]
        tariff = tariff_of(elements=[element("ENERGY", price, **restrictions) for price, restrictions in rules])
        start_ms = at(night, zone)
        clock = [datetime.fromtimestamp(start_ms // 1000 + 900 * quarter, ZoneInfo(zone)) for quarter in range(40)]
        expected = sum(next((price for price, each in rules if holds(each, local)), 0) for local in clock)
        assert (
            price_usage(tariff, simple_usage(start_ms, 600 * MINUTE, 0, 40_000), zone).incl_minor == expected * 100
        ), seed


@pytest.mark.parametrize("version", ["2.2.1", "2.3.0"])
def test_a_bill_priced_again_from_its_own_cdr_has_the_same_totals(version):
    for seed in SEEDS:
        _, tariff, usage, zone = drawn(seed)
        priced = price_usage(tariff, usage, zone)
        is_credit = seed % 5 == 0
        written = write_tariff(tariff, version, id="T")
        if seed % 2:
            written.pop("idle", None)  # as for a reader who knows only OCPI
        cdr = {**cdr_members(priced, version, is_credit, "T"), "tariffs": [written], "credit": is_credit}
        check = price_cdr(json.loads(json.dumps(cdr)), {}, zone)
        assert totals(check.priced) == totals(priced.negated() if is_credit else priced) == check.stated_minor, seed
        assert not [each for each in check.warnings if each.path[0] != "tariffs" and len(each.path) > 1], seed


def test_lines_taxes_and_periods_add_up():
    for seed in SEEDS:
        _, tariff, usage, zone = drawn(seed)
        priced = price_usage(tariff, usage, zone)
        assert (sum(each.excl_minor for each in priced.lines), sum(each.incl_minor for each in priced.lines)) == totals(
            priced
        )
        assert sum(each.amount_minor for each in priced.taxes) == priced.incl_minor - priced.excl_minor, seed
        assert sum(each.energy_wh for each in priced.periods) == (usage.curve[-1][1] if usage.has_session else 0), seed
        for line in priced.lines:
            stated_minor = line.incl_minor if tariff.tax_included == "YES" else line.excl_minor
            assert abs(Fraction(line.quantity) * Fraction(line.unit_price) * 100 - stated_minor) < 1.02, seed


def test_a_written_tariff_is_read_as_the_same():
    for seed in SEEDS:
        _, tariff, _, _ = drawn(seed)
        again = read_tariff(json.loads(json.dumps(write_tariff(tariff)))).tariff
        assert (again, hash(again), summary_line(again)) == (tariff, hash(tariff), summary_line(tariff)), seed
