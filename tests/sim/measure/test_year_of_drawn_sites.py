"""For a drawn site, a short run gives the same year as a week, or gives no year."""

import os
from pathlib import Path
from random import Random

import pytest

from tests.sim.measure.planning import CAR, play

SITES = int(os.environ.get("RECARGA_DRAWN_SITES", "20"))
DAYS = ("Mo", "Tu", "We", "Th", "Fr", "Sa", "Su")
TARIFFS = (
    {"energy": 0.6},
    {"energy": 0.6, "times": [{"from": "00:00", "until": "24:00", "days": "sat-sun", "energy": 0.3}]},
    {"energy": 0.6, "times": [{"from": "00:00", "until": "06:00", "days": "sat", "energy": 0.2}]},
    {"energy": 0.6, "times": [{"from": "22:00", "until": "06:00", "energy": 0.4}]},
    {"energy": 0.6, "idle": {"per_min": 0.01}},
    {"energy": 0.6, "start_fee": 5},
    {"energy": 0.6, "groups": {"staff": "weekend"}},
)


def drawn_site(rng: Random):
    """Return a site, its files and its class of vehicles. Returns are random within a quarter of an hour."""
    back = rng.choice((10, 17, 22))
    days = rng.choice(("Mo-Su", "Mo-Su", "Mo-Fr", "Mo-Sa"))
    kind = CAR | {"group": "staff"}
    files = {"prices.csv": f"time,price\nMo 00:00,0.2\n{rng.choice(DAYS[1:])} 00:00,0.05\n"}
    if rng.random() < 0.5:
        own = {"duties": "duties.csv"}
        second = f"2,{rng.choice((days, *DAYS))},07:00,{back}:00,{rng.choice((10, 40))}"
        files["duties.csv"] = f"vehicle,days,out,back,kwh\n1,{days},07:00,{back}:00,40\n{second}\n"
    else:
        own = {"count": 2, "returns": f"{days} {back}:00-{back}:15"}
        kind |= {
            "daily_wh": 40_000,
            "ready_by": rng.choice(("06:00", f"{days} 06:00", {"daily": "06:00", "Su": "01:00"})),
        }
    power = {
        "limit_w": 100_000,
        "period_s": 900,
        "prices": rng.choice((0.2, 0.2, "prices.csv")),
        "schedule": rng.choice(({}, {}, {"Sa 00:00-12:00": 0}, {"17:00-20:00": 5_000})),
        "scheduler": rng.choice(("fair", "cheapest")),
        "knows_departures": True,
    }
    economics = {"investment": {"fixed": 1_000}}
    return {"own_vehicles": own, "power": power, "tariff": rng.choice(TARIFFS), "economics": economics}, files, kind


def has_short_year(folder: Path, seed: int) -> bool:
    """Return whether a short run of a drawn site gives a year, and check that year against a week from the same start."""
    rng = Random(seed)
    site, files, kind = drawn_site(rng)
    tariffs = {"weekend": TARIFFS[1]}
    options = {"classes": [kind], "start": f"2026-06-0{rng.randint(1, 5)} 00:00", "tariffs": tariffs}
    short = play(folder, site, files, days=rng.randint(1, 6), **options).economics
    if short:
        (week,) = play(folder, site, files, days=7, **options).economics
        for name in ("revenue_per_year_minor", "margin_per_year_minor"):
            assert getattr(short[0], name) == pytest.approx(getattr(week, name), rel=0.03), f"seed {seed}"
    return bool(short)


@pytest.mark.slow
def test_a_short_run_gives_the_year_of_a_week_or_none(tmp_path_factory):
    years = sum(has_short_year(tmp_path_factory.mktemp("site"), seed) for seed in range(SITES))
    print(f"{years} of {SITES} short runs give a year")
    assert SITES / 5 <= years <= SITES * 4 / 5
