"""The figures of a site, from records whose right values can be computed by hand."""

from typing import Any

import pytest

from sim.measure.site_power.power import SitePower, over_sites, sites_power
from sim.records.power_log import PowerLog
from sim.scenario.load import scenario_from_data

HOUR = 3_600


def visit(arrival_s: float, until_s: float, power_w: float, wanted_wh: float, **more: Any) -> dict[str, Any]:
    """Return a vehicle that charges at one power for as long as it is plugged in."""
    records: list[dict[str, Any]] = []
    from_s = more.get("plugged_s", arrival_s)
    segments = [(from_s, until_s, power_w, power_w, power_w * (until_s - from_s) / HOUR)] if power_w else []
    times = {"arrival_s": arrival_s, "plugged_s": from_s, "departure_s": until_s, "unplugged_s": until_s}
    PowerLog(records.append).charge("Depot", "a", 0, "van", **times, wanted_wh=wanted_wh, max_w=11e3, segments=segments)
    return records[0] | more


def measured(
    *visits: dict[str, Any], limits: Any = (), start: str = "18:00", options: Any = None, **site: Any
) -> SitePower:
    data = {
        "name": "depot",
        "time": {"start": f"2026-03-02T{start}:00+01:00", "duration_s": HOUR},
        "network": {"currency": "EUR", "sites": [{"name": "Depot", "chargers": 4, "vehicles_per_h": 1}]},
    }
    points = dict.fromkeys("abcd", 11_000)
    records = [
        {"type": "site", "site": "Depot", "points": points, "loads": {"a": [[0, 1.0]]}, **site},
        {"type": "site", "site": "network", "points": {}},
        *({"type": "limit", "site": "Depot", "from_s": at, "limit_w": w, "limits_w": [w]} for at, w in limits),
        *visits,
    ]
    [found] = sites_power(scenario_from_data(data, "test").scenario, records, **options or {})
    return found


def test_a_site_without_a_limit_has_peaks_and_energy() -> None:
    found = measured(visit(0, HOUR, 11_000, 11_000), visit(600, 1_200, 11_000, 5_000, **{"class": "car"}))
    assert (found.limit_w, found.scheduler, found.optimum, found.energy_cost_minor) == (None, None, None, None)
    assert (found.peak_w, found.simultaneity) == (22_000, 0.5)
    assert found.peak_15min_w == 14_667, "the car's ten minutes are in two quarters of the clock"
    assert (found.energy_wh, found.wanted_wh, found.vehicles, found.satisfied) == (12_833, 16_000, 2, 1)
    assert [(each.name, each.satisfied) for each in found.classes] == [("car", 0), ("van", 1)]


def test_quarters_are_those_of_the_clock_and_not_of_the_run() -> None:
    assert measured(visit(0, 900, 9_000, 2_250), start="18:05").peak_15min_w == 6_000


def test_costs_follow_prices_that_change_within_a_quarter_or_are_negative() -> None:
    prices = [[-HOUR, 0.30], [600, -0.06], [1_800, 0.12]]
    found = measured(visit(0, HOUR, 6_000, 6_000), prices=prices, demand_charge_per_kw=12.5)
    assert found.energy_cost_minor == 1 * 30 - 2 * 6 + 3 * 12
    assert (found.demand_charge_minor, found.currency) == (7_500, "EUR")


def test_vehicles_that_found_no_charger_count_and_are_in_the_queue() -> None:
    found = measured(
        visit(0, HOUR, 0, 5_000),
        visit(0, HOUR, 6_000, 3_000, plugged_s=1_800),
        visit(900, 2_000, 0, 7_000, point=None, plugged_s=None),
        visit(1_800, 2_700, 0, 0, point=None, plugged_s=None),
        visit(1_000, HOUR, 0, 0, plugged_s=1_000.02),
    )
    assert (found.vehicles, found.wanted_wh, found.vehicles_without_energy, found.longest_queue) == (5, 15_000, 2, 2)


@pytest.mark.parametrize("limit_w", [32_000, 32_000.4, 32_000.6])
def test_rounding_never_puts_the_peak_above_a_limit_that_held(limit_w: float) -> None:
    found = measured(*[visit(0, HOUR, limit_w / 7, 11_000)] * 7, limits=[(0, limit_w)])
    assert (found.peak_w, found.peak_15min_w, found.excess_w) == (found.limit_w, found.limit_w, 0)


def test_power_above_the_limit_of_its_time_is_shown() -> None:
    found = measured(visit(0, HOUR, 9_000, 9_000), limits=[(0, 20_000), (900, 8_000), (2 * HOUR, 50_000)])
    assert (found.limit_w, found.lowest_limit_w, found.excess_w) == (20_000, 8_000, 1_000)
    over = measured(visit(0, HOUR, 9_000, 9_000), limits=[(0, 8_000)], options={"optimum": True})
    assert over.optimum_share is None, "no schedule within the limit compares with it"


def test_the_optimum_is_computed_on_request_only() -> None:
    pytest.importorskip("highspy")
    visits = visit(0, HOUR, 5_000, 10_000), visit(0, 2 * HOUR, 5_000, 10_000)
    site: dict[str, Any] = {"limits": [(0, 10_000)], "prices": [[0, 0.1], [HOUR, 0.3]]}
    unasked = measured(*visits, **site)
    found = measured(*visits, **site, options={"optimum": True})
    assert unasked.optimum and "optimum_share" in unasked.optimum.note
    assert found.optimum and (found.optimum.energy_wh, found.optimum.cost_minor) == (20_000, 400)
    assert over_sites("optimum_share", [found]) == 0.75
    assert over_sites("optimum_share", [found, unasked]) is None, "the unknown one may be the worst"


def test_a_warm_up_is_left_out() -> None:
    found = measured(visit(0, 900, 11_000, 9_000), visit(HOUR, 2 * HOUR, 4_000, 4_000), options={"from_s": 1_000})
    assert (found.peak_w, found.peak_15min_w, found.vehicles, found.satisfied) == (4_000, 4_000, 1, 1)


def test_a_year_has_a_chart_by_week_and_one_of_the_day_of_its_peak() -> None:
    nights = [visit(day * 24 * HOUR, (day * 24 + 3) * HOUR, 11_000 if day == 200 else 8_000, 0) for day in range(365)]
    found = measured(*nights, options={"charts": True})
    assert found.profile and found.peak_day
    assert (found.profile.step_s, found.profile.mean_w[1], max(found.profile.peak_w)) == (604_800, 1_000, 11_000)
    assert (found.peak_day.step_s, max(found.peak_day.mean_w)) == (300, 11_000)


def test_a_site_to_which_nobody_came_has_zeros() -> None:
    found = measured(limits=[(0, 10_000)], options={"optimum": True, "charts": True})
    assert (found.peak_w, found.peak_at_ms, found.vehicles, found.optimum) == (0, None, 0, None)


def test_a_vehicle_is_satisfied_by_its_billed_energy_as_in_the_tables() -> None:
    assert [measured(visit(0, HOUR, got, 41_058)).satisfied for got in (41_016.95, 41_017)] == [0, 1]
