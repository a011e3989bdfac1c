"""The lowest bill that a site's battery could reach with the same charging, if it knew the whole run in advance."""

from math import fsum, inf
from operator import add

from nodes.domain.amounts import minor_digits
from nodes.sites.optimum import minimize
from sim.measure.balance.meter import Meter
from sim.measure.load import levels
from sim.measure.site_log import QUARTER_S
from sim.scenario.power import SiteBattery

_TIME_LIMIT_S = 30.0
_QUARTER_H = QUARTER_S / 3_600
_STORED, _LIMIT, _PEAK, _INTAKE = _ROWS = range(4)
"""The rows of each quarter of an hour: the battery has no more than it got; the grid gives no more than its limit, and no
more than the billed peak; the battery takes no more than its power."""


def least_cost_minor(meter: Meter, battery: SiteBattery) -> float:
    """Return a bound that no rule gets below. The battery ends as full as in the run. Raises ``NoOptimum``.

    It is a linear program in kWh by quarters of an hour. Like the rule, it feeds nothing from the battery into the grid.
    """
    log, load_w = meter.log, list(map(add, meter.others_w, meter.chargers_w))
    needed, surplus, bought = (
        [wh / 1000 for wh in meter.by_quarter_wh(powers_w)]
        for powers_w in (load_w, [-each for each in load_w], meter.grid_w)
    )
    prices = [mean + log.surcharge_per_kwh for _, mean, _ in levels(log.prices or [(0, 0)], meter.quarters)]
    feed_in, one_way = log.power.feed_in_per_kwh or 0.0, battery.one_way_efficiency
    most_kwh = battery.max_power_w * _QUARTER_H / 1000
    objective: list[float] = []
    upper: list[float] = []
    row_upper: list[float] = []
    starts, rows, values = [0], list[int](), list[float]()

    def column(cost: float, most: float, coefficients: dict[int, float], first_row: int = 0) -> None:
        objective.append(cost)
        upper.append(most)
        rows.extend(first_row + row for row in coefficients)
        values.extend(coefficients.values())
        starts.append(len(rows))

    for at, (_, _, limit_w) in enumerate(levels(log.connection, meter.quarters)):
        first = len(row_upper)
        row_upper += [0.0, max(limit_w * _QUARTER_H / 1000, bought[at]) - needed[at], -needed[at], most_kwh]
        column(feed_in, surplus[at], {_STORED: -one_way, _INTAKE: 1}, first)  # from the sun
        column(prices[at], inf, {_STORED: -one_way, _LIMIT: 1, _PEAK: 1, _INTAKE: 1}, first)  # from the grid
        column(
            -prices[at], min(most_kwh, needed[at]), {_STORED: 1 / one_way, _LIMIT: -1, _PEAK: -1}, first
        )  # to the site
        column(
            0, battery.capacity_wh / 1000, {_STORED: 1, len(_ROWS) + _STORED: -1}, first
        )  # kept for the next quarter
    row_upper.append(-max(0.0, meter.stored_wh() - 1) / 1000)
    for quarters in meter.months.values() if log.demand_charge_period == "month" else [range(len(needed))]:
        column(log.demand_charge_per_kw or 0, inf, {at * len(_ROWS) + _PEAK: -_QUARTER_H for at in quarters})

    solution = minimize(objective, upper, row_upper, (starts, rows, values), _TIME_LIMIT_S)
    cost = fsum(price * kwh for price, kwh in zip([*objective, *prices], [*solution, *needed], strict=True))
    return (cost - feed_in * fsum(surplus)) * 10.0 ** minor_digits(log.currency)
