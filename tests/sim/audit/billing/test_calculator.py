"""The audit's calculator: bills worked out from the rules, and agreement with the nodes' on random tariffs."""

from datetime import datetime
from random import Random
from typing import Any

import pytest

from nodes.domain.tariffs import pricing
from nodes.domain.tariffs.pricing.periods import SkippedSpan
from sim.audit.billing.calculator import Calculator, Slice, Usage

MINUTE = 60_000
ZONE = "Europe/Berlin"


def at(text: str) -> int:
    return int(datetime.fromisoformat(text).timestamp() * 1000)


def stored(written: dict[str, Any]) -> dict[str, Any]:
    reading = pricing.read_tariff(written, "EUR")
    assert reading.tariff is not None, reading.problems
    return pricing.write_tariff(reading.tariff, "2.3.0")


def totals(written: dict[str, Any], usage: Usage) -> tuple[int, int]:
    calculator = Calculator(stored(written), ZONE)
    return calculator.totals_minor(calculator.slices(usage))


def test_the_hour_that_repeats_in_autumn_has_its_price_twice():
    start_ms = at("2026-10-25T01:30+02:00")
    usage = Usage(start_ms, start_ms + 180 * MINUTE, [(start_ms + 180 * MINUTE, 30_000)])
    tariff = {"energy": 0.5, "times": [{"from": "02:00", "until": "03:00", "energy": 0.1}]}
    assert totals(tariff, usage) == (10 * 50 + 20 * 10,) * 2


def test_a_pause_is_free_and_renews_no_grace_period():
    idle = [(10 * MINUTE, 60 * MINUTE)]
    paused = [(25 * MINUTE, 40 * MINUTE)]
    tariff = {"per_min": 0.01, "idle": {"after_min": 10, "per_min": 0.1}, "vat": 20, "tax_included": "no"}
    net = 10 * 1 + (5 + 20) * 10
    assert totals(tariff, Usage(0, 60 * MINUTE, [(10 * MINUTE, 900)], idle, paused)) == (net, 312)


def random_tariff(rng: Random) -> dict[str, Any]:
    restrictions = (
        {"start_time": "23:10", "end_time": "00:20"},
        {"start_time": "02:07", "end_time": "00:00"},
        {"day_of_week": ["SUNDAY"]},
        {"end_date": "2026-03-29"},
        {"min_kwh": 1.5},
        {"max_kwh": 4.0005},
        {"min_duration": 700},
        {"max_duration": 3001},
        {"max_power": 7},
        {"min_current": 16},
    )

    def element(types: list[str], given: dict[str, Any]) -> dict[str, Any]:
        components = [
            {"type": each, "price": rng.randrange(3000) / 1000, "step_size": rng.choice((0, 1, 300))}
            | rng.choice(({}, {"vat": 19}, {"vat": 5.5}))
            for each in rng.sample(types, rng.randint(1, len(types)))
        ]
        return {"price_components": components, "restrictions": given}

    kinds = ["FLAT", "ENERGY", "TIME", "PARKING_TIME"]
    elements = [element(kinds, each) for each in (*rng.sample(restrictions, 3), {})]
    elements += [element(["FLAT", "TIME"], {"reservation": each}) for each in ("RESERVATION", "RESERVATION_EXPIRES")]
    limits = rng.choice(({}, {"min_price": {"before_taxes": 6}}, {"max_price": {"before_taxes": 8, "after_taxes": 9}}))
    taxes = {"tax_included": rng.choice(("YES", "NO", "N/A"))}
    return {"currency": "EUR", "elements": elements, "idle": {"after_min": rng.choice((0, 2.5))}} | limits | taxes


def random_usage(rng: Random) -> Usage:
    start_ms = at("2026-03-28T22:30+01:00") + rng.randrange(200 * MINUTE)
    end_ms = start_ms + rng.choice((400, 40 * MINUTE, rng.randrange(200 * MINUTE)))

    def times(count: int) -> list[int]:
        return sorted(rng.randint(start_ms, end_ms) for _ in range(count))

    def intervals() -> list[tuple[int, int]]:
        edges = times(rng.choice((0, 2, 4)))
        return list(zip(edges[::2], edges[1::2], strict=True))

    reserved = rng.choice((None, (start_ms - rng.randrange(50 * MINUTE), start_ms, False)))
    if reserved and rng.random() < 0.3:
        return Usage(start_ms, start_ms, reserved=(*reserved[:2], rng.random() < 0.5), has_session=False)
    curve = list(zip(times(5), sorted(rng.randrange(12_000) for _ in range(5)), strict=True))
    currents = [(at_ms, rng.choice((6, 32))) for at_ms in times(rng.randrange(3))]
    skipped = [SkippedSpan(*span) for span in intervals()]
    paused = intervals()
    return Usage(start_ms, end_ms, curve, intervals(), paused, reserved, currents, skipped=skipped)


@pytest.mark.parametrize("seed", [0, 1, 28, 159])
def test_both_calculators_agree(seed: int):
    """The last two seeds have energy in skipped time, within which the price changes."""
    rng = Random(seed)
    for _ in range(25):
        written = random_tariff(rng)
        usage = random_usage(rng)
        tariff = pricing.read_tariff(written).tariff
        assert tariff is not None
        nodes_usage = pricing.Usage(*(getattr(usage, name) for name in pricing.Usage._fields))
        priced = pricing.price_usage(tariff, nodes_usage._replace(paused=sorted([*usage.paused, *usage.skipped])), ZONE)
        assert totals(written, usage) == (priced.excl_minor, priced.incl_minor), (written, usage)
        periods = [Slice(*each[:4], *(span and span[0] for span in each[4:6])) for each in priced.periods]
        assert Calculator(stored(written), ZONE).totals_minor(periods) == totals(written, usage), (written, usage)
