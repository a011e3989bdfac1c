"""From which setting on the limits hold: what people who plan chargers ask a sweep."""

from dataclasses import replace
from typing import Any

import pytest

from sim.scenario.schema import Scenario
from sim.studies.experiments.answers.limits import _fewest_nodes, axis_title, delay_answer, limits_answer
from sim.studies.experiments.model import AxisRow, CellRow, Interval, RunRow

SERVED = "served_share >= 90 %"
RUN = RunRow(1, "PASS", "", None, 0.0, True, None, "", {})


def answer(
    margins: dict[Any, float], limit: str = SERVED, half_width: float | None = 0.02, title: str = "chargers"
) -> str:
    """Return the answer for margins by value of the setting."""
    cells = []
    for number, (value, margin) in enumerate(margins.items()):
        ends = (None, None) if half_width is None else (margin - half_width, margin + half_width)
        found = {limit: Interval(margin, *ends, half_width, 10)}
        cells.append(CellRow(number, {"a.count": value}, "", "", {}, 1, None, [], {}, None, {}, [RUN], found))
    return limits_answer([AxisRow("a.count", list(margins), title)], cells)


def test_the_first_setting_that_is_enough_is_named_with_its_certainty() -> None:
    found = answer({6: -0.03, 7: 0.01, 8: 0.05, 9: 0.08})
    assert found == (
        "From 7 chargers on, at least 90 % of the drivers charge on average. "
        "From 8 chargers on, this holds even at the worse end of the 95 % interval."
    )
    sure = answer({8: 0.05, 6: -0.03}, "p90(waited_s) <= 600")
    assert sure == (
        "From 8 chargers on, the limit p90(waited_s) <= 600 holds on average, "
        "and even at the worse end of the 95 % interval. Values between 6 and 8 were not tried."
    ), "in the order of the values"
    assert answer({6: -0.03, 7: 0.01}).endswith(
        "on average. At no tested setting does this hold at the worse end of the 95 % interval."
    )
    assert answer({6: -0.1, 7: 0.1}, half_width=None) == (
        "From 7 chargers on, at least 90 % of the drivers charge on average."
    ), "a single replication has no interval"


@pytest.mark.parametrize(
    ("margins", "beginning"),
    [
        ({10: 0.2, 20: 0.1, 30: -0.1}, "Up to rate per h 20, "),
        ({10: 0.2, 20: -0.1, 30: 0.1}, "With rate per h 10 and 30 "),
        ({10: 0.2, 20: 0.1}, "With all tested settings (rate per h 10 to 20) "),
        ({10: -0.2, 20: -0.1}, "None of the tested settings (rate per h 10 to 20) is enough: "),
    ],
)
def test_limits_may_hold_at_low_values_at_some_or_at_none(margins: dict[int, float], beginning: str) -> None:
    assert answer(margins, title="rate per h").startswith(beginning)


def test_a_figure_equal_to_its_bound_holds_only_if_the_limit_includes_it() -> None:
    assert answer({1: 0.0, 2: 0.1}, "gini <= 1", 0.0).startswith("With all")
    assert answer({1: 0.0, 2: 0.1}, "gini < 1", 0.0).startswith("From 2 chargers on")


def test_without_limits_or_a_numeric_setting_there_is_no_answer() -> None:
    assert answer({"mailbox": 0.1, "row_lock": 0.2}) == ""
    assert answer({False: 0.1, True: 0.2}) == ""
    assert limits_answer([], []) == ""


def test_a_setting_is_named_as_people_would() -> None:
    sites = [{"name": name, "chargers": {"count": 2}} for name in ("North", "South")]
    base = {"name": "shop", "time": {"duration_s": 3600}}
    one, two = (Scenario.model_validate(base | {"network": {"sites": sites[:number]}}) for number in (1, 2))
    assert axis_title("network.sites.0.chargers.count", one) == "chargers"
    assert axis_title("network.sites.1.chargers.count", two) == "chargers at South"
    assert axis_title("fleet.rate_per_h", one) == "rate per h"


def test_values_that_were_not_tried_are_named_where_the_result_changes() -> None:
    assert answer({2: -0.3, 4: -0.1, 8: 0.1, 16: 0.1}).endswith("interval. Values between 4 and 8 were not tried.")
    assert answer({4: -0.1, 8: 0.01, 16: 0.1}).endswith(" Values between 4 and 8 and between 8 and 16 were not tried.")
    assert answer({0.5: 0.1, 1.5: -0.1}, half_width=None).endswith(" Values between 0.5 and 1.5 were not tried.")
    assert "not tried" not in answer({2: -0.3, 7: -0.1, 8: 0.1, 16: 0.1})


def cell(number: int, settings: dict[str, Any], figures: dict[str, float], margins: dict[str, float]) -> CellRow:
    """Return a cell of ten runs that differ, but not in these figures."""
    runs = [RunRow(seed, "PASS", "", None, 0.0, True, None, "", {"peak_w": seed}) for seed in range(10)]
    estimates, found = (
        {name: Interval(each, each, each, 0.0, 10) for name, each in given.items()} for given in (figures, margins)
    )
    return CellRow(number, settings, "", "", {}, 1, None, [], estimates, None, {}, runs, dict(found), "EUR")


def test_runs_without_any_shortfall_dont_prove_that_there_is_none() -> None:
    path = "network.sites.0.power.battery.capacity_wh"
    cells = [
        cell(at, {path: wh}, {}, {"satisfied_share >= 100 %": margin})
        for at, (wh, margin) in enumerate([(100_000, -0.1), (200_000, 0)])
    ]
    title = axis_title(path, Scenario.model_validate({"name": "a", "time": {"duration_s": 60}}))
    found = limits_answer([AxisRow(path, [100_000, 200_000], title)], cells)
    assert found.startswith("From battery capacity 200 kWh on, 100 % of the drivers")
    assert "worse end" not in found
    assert "can miss a shortfall in up to 25.9 % of all runs" in found


def test_schedulers_are_named_with_their_cost() -> None:
    path = "network.sites.0.power.scheduler"
    costs = {"fair": 2_400, "cheapest": 600}
    cells = [
        cell(at, {path: name}, {"satisfied_share": 1, "energy_cost_minor": minor, "demand_charge_minor": 100}, {})
        for at, (name, minor) in enumerate(costs.items())
    ]
    assert limits_answer([AxisRow(path, list(costs))], cells).endswith("EUR 7.00 with cheapest; EUR 25.00 with fair.")


def test_a_connection_is_named_with_the_minutes_that_it_costs() -> None:
    path = "network.sites.0.power.limit_w"
    cells = [
        cell(at, {path: watts}, {"delay_mean_s": delay_s, "waiting_mean_s": 30}, {})
        for at, (watts, delay_s) in enumerate([(150_000, 600), (300_000, 0)])
    ]
    assert delay_answer([AxisRow(path, [150_000, 300_000])], cells).endswith(
        "10.5 min with 150 kW and 0.5 min with 300 kW."
    )


def test_a_number_of_nodes_with_a_failed_run_is_not_enough():
    limit = "headroom >= 3"
    two, three = (cell(nodes, {"network.nodes": nodes}, {}, {limit: 1}) for nodes in (2, 3))
    assert _fewest_nodes([two, three], [limit]).endswith(" is 2.")
    assert _fewest_nodes([replace(two, verdicts={"PASS": 1, "FAIL": 1}), three], [limit]).endswith(" is 3.")
