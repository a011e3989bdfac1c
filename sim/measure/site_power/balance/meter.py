"""A site's meter: converts the power drawn from the grid into energy, peaks and money."""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise
from math import fsum, inf
from operator import add, mul
from statistics import fmean

from nodes.domain.amounts import minor_digits
from sim.measure.site_power.load import Segment, energies_wh, peaks_w, values_at
from sim.measure.site_power.site_log import DAY_S, QUARTER_S, SiteLog
from sim.scenario.site_power.billing_periods import billing_periods

_WHOLE_MONTH_S = 27 * DAY_S


@dataclass(frozen=True, slots=True)
class Bill:
    """Energy, peaks and costs counted by a meter in a run.

    Amounts are in the minor unit, unrounded, and 0 without a price.
    """

    bought_wh: float
    fed_in_wh: float
    peaks_w: dict[str, int]
    """Highest mean power of a quarter of an hour, by calendar month (``2026-05``).

    The time after ``time.duration_s`` counts for the last month.
    """
    energy_cost_minor: float
    """Cost of the bought energy at the site's ``prices``."""
    surcharge_minor: float
    """Added cost of the bought energy at ``economics.energy_price_per_kwh``."""
    feed_in_minor: float
    demand_charge_minor: float
    curtailed_wh: float = 0.0
    """The part of ``fed_in_wh`` that the connection can't carry. Curtailed energy earns nothing."""

    @property
    def for_energy_minor(self) -> float:
        """The bill without the demand charge: energy cost and surcharge, less the payment for feed-in."""
        return self.energy_cost_minor + self.surcharge_minor - self.feed_in_minor

    @property
    def total_minor(self) -> float:
        """Total amount that the site pays."""
        return self.for_energy_minor + self.demand_charge_minor


class Meter:
    """Cuts a run into intervals with constant prices, building load, solar power and limit, and holds each interval's
    mean powers.

    With solar power or a battery, an interval also ends wherever a vehicle's power jumps, so that the site either buys
    or feeds in during each interval.
    """

    def __init__(
        self, log: SiteLog, segments: Sequence[Segment], from_s: float = 0.0, *, has_battery: bool = True
    ) -> None:
        self.log = log
        self._segments = segments
        self._minor = 10.0 ** minor_digits(log.currency)
        curves = log.curves
        end_s = max(log.end_s, from_s + 1)
        self.quarters = log.edges(from_s, end_s, QUARTER_S)
        times_s = {at_s for steps in (log.prices, log.connection, *curves.values()) for at_s, _ in steps}
        times_s.add(log.scenario.time.duration_s)
        if "solar" in curves or log.power.storage is not None:
            times_s.update(round(at_s, 3) for segment in segments for at_s in segment[:2])
        self.edges = [from_s, *sorted(at_s for at_s in times_s.union(self.quarters) if from_s < at_s < end_s), end_s]
        starts = self.edges[:-1]
        self.hours = [(until_s - at_s) / 3_600 for at_s, until_s in pairwise(self.edges)]
        self.prices = values_at(log.prices, starts)
        self.others_w = log.others_w(self.edges)
        """The building's load less the solar power."""
        self.chargers_w = [wh / hours for wh, hours in zip(energies_wh(segments, self.edges), self.hours, strict=True)]
        self.battery_w = values_at(curves.get("battery", ()) if has_battery else (), starts)
        self.without_battery_w = list(map(add, self.others_w, self.chargers_w, strict=False))
        self.grid_w = list(map(add, self.without_battery_w, self.battery_w, strict=False))
        self.quarter_of = [bisect_right(self.quarters, at_s) - 1 for at_s in starts]
        """Index of the quarter of an hour that contains each interval."""
        self.months, self._whole_months = self._months(from_s)
        """The quarters of each calendar month, and the names of the months that the run covers nearly whole."""
        periods = billing_periods(log.scenario.time, log.demand_charge_period, from_s)
        self.period_shares = [period.share for period in periods]
        """The share of each billing period that the run covers."""

    def _months(self, from_s: float) -> tuple[dict[str, range], list[str]]:
        """Return the quarters of each month, and the months of which the run has nearly all days."""
        time = self.log.scenario.time
        quarters = self.quarters
        start_s = time.start.timestamp()
        months = dict[str, range]()
        whole = list[str]()
        while not months or from_s < time.duration_s:
            first = datetime.fromtimestamp(start_s + from_s, time.zone)
            name = f"{first:%Y-%m}"
            next_month = datetime(first.year + first.month // 12, first.month % 12 + 1, 1, tzinfo=time.zone)
            until_s = next_month.timestamp() - start_s
            # The last month also gets the quarters in which charges outlast the run.
            last = bisect_left(quarters, until_s) if until_s < time.duration_s else len(quarters) - 1
            months[name] = range(bisect_right(quarters, from_s) - 1, last)
            if min(until_s, time.duration_s) - from_s >= _WHOLE_MONTH_S:
                whole.append(name)
            from_s = until_s
        return months, whole

    def by_quarter_wh(self, powers_w: Sequence[float]) -> list[float]:
        """Return the energy of each quarter of an hour, counting only the intervals in which the power is above 0."""
        found = [0.0] * (len(self.quarters) - 1)
        for quarter, power_w, hours in zip(self.quarter_of, powers_w, self.hours, strict=True):
            if power_w > 0:
                found[quarter] += power_w * hours
        return found

    def bill(self, grid_w: Sequence[float], most_w: float = inf) -> Bill:
        """Return the bill for the given grid power in each interval. Billed peaks are capped at ``most_w``."""
        power = self.log.power
        quarter_wh = self.by_quarter_wh(grid_w)
        bought_wh = fsum(quarter_wh)
        spare = [(-watts, hours) for watts, hours in zip(grid_w, self.hours, strict=True) if watts < 0]
        fed_in_wh = fsum(watts * hours for watts, hours in spare)
        curtailed_wh = fsum(max(0.0, watts - self.log.rated_w) * hours for watts, hours in spare)
        peaks = {}
        for name, quarters in self.months.items():
            highest_w = max(quarter_wh[quarters.start : quarters.stop]) * 3_600 / QUARTER_S
            peaks[name] = round(min(most_w, highest_w))
        billed_w = sum(peaks.values()) if self.log.demand_charge_period == "month" else max(peaks.values())
        cost = 0.0
        if self.log.prices:
            intervals = zip(grid_w, self.hours, self.prices, strict=True)
            cost = fsum(watts * hours * price for watts, hours, price in intervals if watts > 0)

        def in_minor(thousandths: float) -> float:
            """Convert watt-hours times a price per kWh, or watts times a price per kW, to the minor unit."""
            return round(thousandths * self._minor / 1000, 6)

        return Bill(
            bought_wh=round(bought_wh, 3),
            fed_in_wh=round(fed_in_wh, 3),
            peaks_w=peaks,
            energy_cost_minor=in_minor(cost),
            surcharge_minor=in_minor(bought_wh * self.log.surcharge_per_kwh),
            feed_in_minor=in_minor((fed_in_wh - curtailed_wh) * (power.feed_in_per_kwh or 0)),
            demand_charge_minor=in_minor(billed_w * (self.log.demand_charge_per_kw or 0)),
            curtailed_wh=round(curtailed_wh, 3),
        )

    def costs_minor(self, grid_w: Sequence[float]) -> list[float]:
        """Return each interval's part of ``Bill.for_energy_minor``."""
        surcharge = self.log.surcharge_per_kwh
        feed_in = self.log.power.feed_in_per_kwh or 0
        costs = []
        for watts, hours, price in zip(grid_w, self.hours, self.prices, strict=True):
            per_hour = watts * (price + surcharge) if watts > 0 else max(watts, -self.log.rated_w) * feed_in
            costs.append(per_hour * hours * self._minor / 1000)
        return costs

    def prorated_minor(self, bill: Bill) -> float:
        """Return a bill with only the run's share of each demand charge. Ways to operate a site are compared by this amount."""
        peaks_w = list(bill.peaks_w.values())
        billed_w = peaks_w if self.log.demand_charge_period == "month" else [max(peaks_w)]
        return bill.for_energy_minor + self._of_peak(fsum(map(mul, billed_w, self.period_shares, strict=False)))

    def building_overrun_minor(self) -> float:
        """Return the cost of building and solar power after ``time.duration_s``, while the last charges keep the
        meter running.
        """
        duration_s = self.log.scenario.time.duration_s
        intervals = zip(self.edges, self.others_w, strict=False)
        return self.bill([watts if from_s >= duration_s else 0.0 for from_s, watts in intervals]).for_energy_minor

    def peak_w(self) -> float:
        """Return the highest power from the grid at any instant. A battery follows the vehicles within an interval, too."""
        if "battery" in self.log.curves:
            return max(0.0, *self.grid_w)
        chargers_peaks_w = (peak_w for peak_w, _ in peaks_w(self._segments, self.edges))
        return max(0.0, *map(add, self.others_w, chargers_peaks_w, strict=False))

    def demand_charge_per_year_minor(self, bill: Bill) -> float:
        """Return a year's demand charge.

        With monthly billing, each month pays on the mean peak of the run's whole months, or on the run's peak if there
        is no whole month.
        """
        peak_w = max(bill.peaks_w.values())
        if self.log.demand_charge_period == "year":
            return self._of_peak(peak_w)
        return 12 * self._of_peak(fmean([bill.peaks_w[name] for name in self._whole_months] or [peak_w]))

    def _of_peak(self, peak_w: float) -> float:
        return peak_w * (self.log.demand_charge_per_kw or 0) * self._minor / 1000

    def left_in_battery_minor(self, bill: Bill) -> float:
        """Return the cost of the energy that the battery has gained by the end.

        A year doesn't pay this cost in every week.
        """
        battery = self.log.power.storage
        if battery is None or not bill.bought_wh:
            return 0.0
        taken_wh = max(0.0, self.stored_wh()) / battery.one_way_efficiency
        return min(1.0, taken_wh / bill.bought_wh) * (bill.energy_cost_minor + bill.surcharge_minor)

    def stored_wh(self) -> float:
        """Return by how much the energy in the battery has risen."""
        one_way = 1.0 if self.log.power.storage is None else self.log.power.storage.one_way_efficiency
        return fsum(
            wh * one_way if wh > 0 else wh / one_way for wh in map(mul, self.battery_w, self.hours, strict=False)
        )
