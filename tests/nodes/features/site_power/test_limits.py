"""A site's limits as rows, and how they change over time."""

from dataclasses import replace
from datetime import datetime
from itertools import pairwise
from math import inf
from random import Random
from typing import Any

import pytest

from nodes.domain.sites.site import GridLimit, MeterValue
from nodes.features.site_power.limits import SiteLimits
from tests.nodes.features.site_power.examples import site

HOUR = 3_600
DAYS = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"]


def at(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


def test_a_car_loads_its_phases_in_every_circuit_up_to_the_connection() -> None:
    circuits = [{"name": "wall", "parent": "hall", "limit_w": 11_000}, {"name": "hall", "limit_a": 32}]
    circuits.append({"name": "yard", "limit_w": 22_000})
    limits = SiteLimits(site(circuits=circuits, points=[{"point_id": "a", "circuit": "wall", "phases": ["L3", "L1"]}]))

    def loaded(pins: int | None) -> dict[tuple[str | None, str | None], float]:
        return {(limits.rows[row].circuit, limits.rows[row].phase): w for row, w in limits.loads("server1.a", pins)}

    assert loaded(None) == {(None, None): 1, ("wall", None): 1, ("hall", "L1"): 0.5, ("hall", "L3"): 0.5}
    assert loaded(1) == {(None, None): 1, ("wall", None): 1, ("hall", "L3"): 1}
    assert limits.at(0) == (100_000, 11_000, 7_360, 7_360, 7_360, 22_000)
    assert limits.next_change_s(0) == inf


def test_a_schedule_runs_over_midnight_and_the_end_of_the_week() -> None:
    limits = SiteLimits(site(schedule=[{"days": ["sun"], "start": "22:00", "end": "6:00", "limit_w": 0}]))
    assert limits.ahead(at("2026-11-01T12:00+01:00"), at("2026-11-08T12:00+01:00")) == [
        (at("2026-11-01T22:00+01:00"), (0,)),
        (at("2026-11-02T06:00+01:00"), (100_000,)),
    ]


@pytest.mark.parametrize(
    ("day", "changes"),
    [
        ("2026-03-29", ["03:00+02:00", "04:00+02:00"]),
        ("2026-10-25", ["02:30+02:00", "02:00+01:00", "02:30+01:00", "04:00+01:00"]),
    ],
)
def test_a_schedule_follows_the_clocks_when_they_change(day: str, changes: list[str]) -> None:
    limits = SiteLimits(site(schedule=[{"start": "02:30", "end": "04:00", "limit_w": 5_000}]))
    found = limits.ahead(at(f"{day}T00:00+02:00"), at(f"{day}T12:00+02:00"))
    assert [time_s for time_s, _ in found] == [at(f"{day}T{time}") for time in changes]


def test_the_sun_is_never_firm() -> None:
    limits = SiteLimits(
        site(load=[{"start": "00:00", "power_w": 30_000}], solar=[{"start": "0:00", "power_w": 50_000}])
    )
    assert (limits.at(0), limits.firm_from(0), limits.reason(0)) == ((120_000,), (70_000,), "solar")


def test_a_meter_value_counts_for_its_maximum_age() -> None:
    limits = SiteLimits(site(limit_a=100, meter={"firm_limit_a": 10, "max_age_s": 300}))
    value = MeterValue(at_ms=1_000_000, power_w=23_000, currents_a=(0, 5, 95))
    assert limits.at(1_299, value) == (46_000, 23_000, 21_850, 1_150)
    assert limits.ahead(1_000, 9_000, value) == [(1_300, (6_900, 2_300, 2_300, 2_300))]
    assert limits.firm_from(1_000, value) == (6_900, 2_300, 2_300, 1_150)
    assert (limits.reason(1_299, value), limits.reason(1_300, value)) == ("meter", "meter_stale")


def test_where_its_time_zone_is_unknown_the_worst_hour_holds() -> None:
    known = site(schedule=[{"start": "17:00", "end": "18:00", "limit_w": 5_000}])
    assert SiteLimits(replace(known, time_zone="Europe/Atlantis")).at(0) == (5_000,)


@pytest.mark.parametrize("seed", range(5))
def test_changes_and_the_firm_limit_agree_with_sampling(seed: int) -> None:
    rng = Random(seed)
    start_s = at("2026-10-20T00:00+02:00")

    def weekly(hour: int) -> dict[str, Any]:
        return {"days": rng.sample(DAYS, 3), "start": f"{hour}:00"}

    def power_w() -> int:
        return rng.randint(1, 60) * 1_000

    schedule = [weekly(hour) | {"end": f"{rng.randrange(24)}:00", "limit_w": power_w()} for hour in (2, 17)]
    load = [weekly(hour) | {"power_w": power_w() // 2 + 1_000} for hour in rng.sample(range(24), 4)]
    from_ms = int(start_s + rng.randrange(200) * HOUR) * 1_000
    grid = GridLimit(name="a", start_ms=from_ms, end_ms=from_ms + 30 * HOUR * 1_000, limit_w=power_w())
    limits = SiteLimits(replace(site(schedule=schedule, load=load), grid_limits=(grid,)))
    samples = [(time_s, limits.at(time_s)) for time_s in range(int(start_s), int(start_s) + 420 * HOUR, HOUR)]
    changes = [now for before, now in pairwise(samples) if before[1] != now[1]]
    assert limits.ahead(start_s, samples[-1][0] + 1) == changes
    for hour in (0, 50, 100, 150, 200, 240):
        assert limits.firm_from(samples[hour][0]) == min(watts for _, watts in samples[hour:])


def test_a_long_grid_limit_meets_the_highest_load() -> None:
    load = [{"days": ["wed"], "start": "09:00", "power_w": 30_000}, {"start": "10:00", "power_w": 0}]
    grid = GridLimit(name="a", start_ms=0, end_ms=10**12, limit_w=40_000)
    limits = SiteLimits(replace(site(load=load), grid_limits=(grid,)))
    assert [limits.firm_from(time_s) for time_s in (5, 10**9 - 1, 10**9)] == [(10_000,), (40_000,), (70_000,)]
