"""The linear program of a stationary battery, in kWh by quarters of an hour.

Solved over two days, the program gives the controller's plan. Solved over the whole run, the program gives the lowest
possible bill for the same charging.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from math import fsum, inf
from typing import NamedTuple

from nodes.domain.amounts import minor_digits
from nodes.sites.optimum import LinearProgram
from sim.measure.site_power.balance.storage import Storage
from sim.measure.site_power.site_log import QUARTER_S
from sim.scenario.week import levels

_TIME_LIMIT_S = 30.0
_QUARTER_H = QUARTER_S / 3_600
_HOLDING_SHARE = 0.001
"""Share of the tie-break that a kWh earns for each quarter in store.

This reward makes the battery charge early and discharge late.
"""


class _Flow:
    """A path for energy into or out of the battery, with the path's capacity."""

    def __init__(self, storage: Storage, most_w: list[float]) -> None:
        self.most_w = most_w
        """The highest power in each interval."""
        self.most_kwh = [wh / 1000 for wh in storage.meter.by_quarter_wh(most_w)]
        """The most energy in each quarter."""

    def power_w(self, interval: int, quarter: int, kwh: float) -> float:
        """Return an interval's part of the energy of its quarter."""
        return self.most_w[interval] * kwh / self.most_kwh[quarter] if self.most_kwh[quarter] else 0.0


class Plan(NamedTuple):
    """A solution of the program."""

    start_wh: float
    flows_kwh: dict[int, list[float]]
    """Four energies for each quarter: charged from solar power that the connection couldn't carry, charged from
    other solar power, charged from the grid, and discharged to the site beyond the amount that the limit requires.
    """
    peaks_w: dict[range, float]
    """The billed peak of each billing period."""
    cost: float
    """The cost of these flows and peaks."""


class Program:
    """Builds and solves the battery's linear program for any part of a run. The battery feeds nothing into the grid.

    ``tie_break`` is a small amount of money per kWh and per kW. Among equal bills, the tie-break prefers buying less, a
    lower peak, and an emptier battery at the start.
    """

    def __init__(self, storage: Storage, tie_break: float = 0.0) -> None:
        meter = storage.meter
        log = meter.log
        self._storage = storage
        self._tie_break = tie_break
        self.quarters = range(len(meter.quarters) - 1)
        self.periods = list(meter.months.values()) if log.demand_charge_period == "month" else [self.quarters]
        """The quarters of each billing period."""
        self._shares = dict(zip(self.periods, meter.period_shares, strict=True))
        self.first_intervals = [bisect_left(meter.quarter_of, quarter) for quarter in range(len(meter.quarters))]
        """The index of each quarter's first interval, and then the number of intervals."""
        prices = levels(log.prices or [(0, 0)], meter.quarters)
        self.prices = [mean + log.surcharge_per_kwh + tie_break for _, mean, _ in prices]

        # Split the battery's power into flows that have one price each. It charges from sun that would be curtailed, then from
        # sun that would be fed in, then from the grid. It gives what the limit forces it to, then what else the site can use.
        most_w = storage.battery.max_power_w
        curtailed_w = []
        sun_w = []
        grid_w = []
        forced_w = []
        site_w = []
        for load_w, ceiling_w in zip(storage.load_w, storage.ceilings_w, strict=True):
            spare_w = min(most_w, max(0.0, -load_w))
            above_connection_w = max(0.0, -load_w - log.rated_w)
            most_intake_w = min(most_w, ceiling_w - load_w)
            most_output_w = min(most_w, load_w)
            curtailed_w.append(min(spare_w, above_connection_w))
            sun_w.append(spare_w - curtailed_w[-1])
            grid_w.append(max(0.0, most_intake_w - spare_w))
            forced_w.append(max(0.0, load_w - ceiling_w))
            site_w.append(max(0.0, most_output_w - forced_w[-1]))
        self._intakes = [_Flow(storage, powers_w) for powers_w in (curtailed_w, sun_w, grid_w)]
        self._forced = _Flow(storage, forced_w)
        self._to_site = _Flow(storage, site_w)
        self._load_kwh = [wh / 1000 for wh in meter.by_quarter_wh(storage.load_w)]

    def solve(
        self,
        quarters: range,
        start_wh: float | None = None,
        free_w: dict[range, float] | None = None,
        *,
        is_typical: bool = False,
    ) -> Plan:
        """Return the cheapest plan for ``quarters``. Raises ``NoOptimum``.

        Without ``start_wh`` the plan chooses the initial energy, and ends with at least as much. ``free_w`` holds the
        peak that each billing period pays for anyway. With ``is_typical``, the quarters stand for their whole billing
        periods, and bear only a proportional share of the demand charge.
        """
        storage = self._storage
        log = storage.meter.log
        one_way = storage.battery.one_way_efficiency
        capacity_kwh = storage.battery.capacity_wh / 1000
        program = LinearProgram()

        # Each quarter has two rows: the energy in store adds up, and what is bought stays within the billed peak.
        store_rows = {}
        peak_rows = {}
        for at in quarters:
            forced_kwh = self._forced.most_kwh[at]
            store_rows[at] = program.row(-forced_kwh / one_way, is_equation=True)
            peak_rows[at] = program.row(forced_kwh - self._load_kwh[at])

        # The last row compares the end with the start. A part of the run may use up what the limit needs at its start.
        first_floor_kwh = self._floor_kwh(quarters.start)
        if start_wh is None:
            end_row = program.row(0.0 if quarters == self.quarters else first_floor_kwh)
            least_kwh = first_floor_kwh
            most_kwh = capacity_kwh
        else:
            end_row = program.row(inf)
            least_kwh = most_kwh = start_wh / 1000
        start = program.column(self._tie_break, most_kwh, {store_rows[quarters.start]: -1, end_row: 1}, least_kwh)

        # Each quarter has a column for each flow, and one for the energy that it leaves in store for the next.
        flows = {}
        curtailed, sun, grid = self._intakes
        holding = self._tie_break * _HOLDING_SHARE
        feed_in = log.power.feed_in_per_kwh or 0.0
        for at in quarters:
            store = store_rows[at]
            peak = peak_rows[at]
            price = self.prices[at]
            flows[at] = (
                program.column(0.0, curtailed.most_kwh[at], {store: -one_way}),
                program.column(feed_in, sun.most_kwh[at], {store: -one_way}),
                program.column(price, grid.most_kwh[at], {store: -one_way, peak: 1}),
                program.column(-price, self._to_site.most_kwh[at], {store: 1 / one_way, peak: -1}),
            )
            program.column(
                -holding, capacity_kwh, {store: 1, store_rows.get(at + 1, end_row): -1}, self._floor_kwh(at + 1)
            )

        # Each billing period has a column for its peak, which bounds all of its quarters in this plan.
        peaks = {}
        for period in self.periods:
            shared = range(max(period.start, quarters.start), min(period.stop, quarters.stop))
            if shared:
                share = self._shares[period] * (len(shared) / len(period) if is_typical else 1.0)
                per_kw = share * (log.demand_charge_per_kw or 0.0) + self._tie_break
                free_kw = free_w[period] / 1000 if free_w else 0.0
                peaks[period] = program.column(per_kw, inf, {peak_rows[at]: -_QUARTER_H for at in shared}, free_kw)

        values = program.minimize(_TIME_LIMIT_S)
        return Plan(
            start_wh=values[start] * 1000,
            flows_kwh={at: [values[column] for column in columns] for at, columns in flows.items()},
            peaks_w={period: values[column] * 1000 for period, column in peaks.items()},
            cost=fsum(cost * value for cost, value in zip(program.objective, values, strict=True)),
        )

    def _floor_kwh(self, quarter: int) -> float:
        return self._storage.floors_wh[self.first_intervals[quarter]] / 1000

    def powers_w(self, plan: Plan, quarters: Sequence[int]) -> Iterator[float]:
        """Yield the battery's planned power in each interval of these quarters."""
        for quarter in quarters:
            *taken_kwh, site_kwh = plan.flows_kwh[quarter]
            intakes = [(flow, kwh) for flow, kwh in zip(self._intakes, taken_kwh, strict=True) if kwh > 0]
            for at in range(self.first_intervals[quarter], self.first_intervals[quarter + 1]):
                taken_w = sum(flow.power_w(at, quarter, kwh) for flow, kwh in intakes)
                given_w = self._forced.most_w[at] + self._to_site.power_w(at, quarter, site_kwh)
                yield taken_w - given_w

    def least_cost_minor(self) -> float:
        """Return the lowest prorated bill of any operation that ends at least as full as at the start.

        Raises ``NoOptimum``.
        """
        meter = self._storage.meter
        limited_w = list(map(min, self._storage.load_w, self._storage.ceilings_w, strict=False))
        cost_minor = self.solve(self.quarters).cost * 10.0 ** minor_digits(meter.log.currency)
        return meter.bill(limited_w).for_energy_minor + cost_minor
