"""Checks a site's energy balance, grid = building + chargers + battery - solar, and the promises of the site's battery.

The balance is computed again from the site's records, independently, and compared with the figures of the report.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime
from itertools import accumulate, pairwise
from math import fsum, inf
from typing import NamedTuple

from sim.records.history import Json

_ROUNDING_WH = 5.0
_ROUNDING_W = 5.0
_ROUNDING_COST = 0.01
_ROUNDING_SHARE = 0.001
_TAPER_SHARE = 0.01
"""Tolerance, as a share of the chargers' energy. A falling power counts with its mean, which the report may take over other steps."""
_QUARTER_S = 900
_YEAR_S = 365 * 86_400


class Terms(NamedTuple):
    """The scenario settings that the balance check needs."""

    start: datetime
    """The start of the run, in the site's time zone."""
    duration_s: float
    battery: Json | None
    surcharge_per_kwh: float
    feed_in_per_kwh: float
    is_billed_monthly: bool


class _Run:
    """A site's run in steps, which end at each quarter of an hour and wherever a record changes."""

    def __init__(self, records: Sequence[Json], terms: Terms) -> None:
        self.site = records[0]
        self.terms = terms
        curves = self.site.get("curves") or {}
        segments = [segment for record in records if record["type"] == "charge" for segment in record["segments"]]
        end_s = max([terms.duration_s, *(segment[1] for segment in segments)])
        times_s: set[float] = {at_s for segment in segments for at_s in segment[:2]}
        for steps in (*curves.values(), self.site.get("prices") or (), self.site.get("connection") or ()):
            times_s.update(at_s for at_s, _ in steps)
        first_quarter_s = -int(terms.start.timestamp()) % _QUARTER_S
        times_s.update(range(first_quarter_s, int(end_s) + 1, _QUARTER_S))
        self.edges = [0.0, *sorted(at_s for at_s in times_s if 0 < at_s < end_s), end_s]
        self.hours = [(until_s - from_s) / 3_600 for from_s, until_s in pairwise(self.edges)]
        self.solar_w = self.values(curves.get("solar"))
        self.battery_w = self.values(curves.get("battery"))
        self.chargers_w = self._chargers_w(segments)
        parts = zip(self.values(curves.get("load")), self.chargers_w, self.solar_w, strict=True)
        self.without_battery_w = [building + chargers - solar for building, chargers, solar in parts]
        self.grid_w = [load + battery for load, battery in zip(self.without_battery_w, self.battery_w, strict=True)]

    def values(self, steps: Sequence[Sequence[float]] | None) -> list[float]:
        """Return the value of a step function in each step of the run; 0 if ``steps`` is empty or None."""
        steps = steps or [(0.0, 0.0)]
        starts = [from_s for from_s, _ in steps]
        return [steps[max(0, bisect_right(starts, at_s) - 1)][1] for at_s in self.edges[:-1]]

    def _chargers_w(self, segments: Sequence[Sequence[float]]) -> list[float]:
        """Return the chargers' mean power in each step, as the running sum of its changes at the edges."""
        changes_w = [0.0] * len(self.edges)
        for from_s, until_s, first_w, last_w, energy_wh in segments:
            first = bisect_left(self.edges, from_s)
            last = bisect_left(self.edges, until_s)
            if first >= last:
                continue
            # A piece is a range of steps with its share of the segment's energy.
            if last_w >= first_w:
                pieces = [(first, last, 1.0)]
            else:  # the power falls exponentially
                ratio = max(last_w / first_w, 1e-9)
                left = [ratio ** ((at_s - from_s) / (until_s - from_s)) for at_s in self.edges[first : last + 1]]
                shares = [(before - after) / (1 - ratio) for before, after in pairwise(left)]
                pieces = [(at, at + 1, share) for at, share in enumerate(shares, first)]
            for begin, end, share in pieces:
                length_s = self.edges[end] - self.edges[begin]
                if length_s > 1e-6:
                    changes_w[begin] += share * energy_wh * 3_600 / length_s
                    changes_w[end] -= share * energy_wh * 3_600 / length_s
        return list(accumulate(changes_w[:-1]))

    def energy_wh(self, powers_w: Sequence[float]) -> float:
        """Return the total energy, given the power in each step."""
        return fsum(watts * hours for watts, hours in zip(powers_w, self.hours, strict=True))

    def bill(self, grid_w: Sequence[float]) -> tuple[float, float]:
        """Return the bill in the currency, with the run's share of each demand charge, and the watts of the highest quarter of an hour."""
        terms = self.terms
        start_s = terms.start.timestamp()
        cost = 0.0
        quarters_wh: defaultdict[float, float] = defaultdict(float)
        prices = self.values(self.site.get("prices"))
        for from_s, hours, watts, price in zip(self.edges, self.hours, grid_w, prices, strict=False):
            if watts > 0:
                cost += watts * hours / 1000 * (price + terms.surcharge_per_kwh)
                quarter_s = (start_s + from_s + 1e-4) // _QUARTER_S * _QUARTER_S
                quarters_wh[quarter_s] += watts * hours
            else:
                paid_w = min(-watts, self.site.get("rated_w") or inf)
                cost -= paid_w * hours / 1000 * terms.feed_in_per_kwh

        # The demand charge is paid on each billing period's peak. Charges that outlast the run count for the last period.
        peaks_w: defaultdict[tuple[int, int], float] = defaultdict(float)
        for at_s, wh in quarters_wh.items():
            day = datetime.fromtimestamp(min(at_s, start_s + terms.duration_s - 1), terms.start.tzinfo)
            period = (day.year, day.month) if terms.is_billed_monthly else (0, 0)
            peaks_w[period] = max(peaks_w[period], wh * 3_600 / _QUARTER_S)
        prorated_w = sum(peak_w * self._share_of(*period) for period, peak_w in peaks_w.items())
        cost += prorated_w / 1000 * (self.site.get("demand_charge_per_kw") or 0.0)
        return cost, max(peaks_w.values(), default=0.0)

    def _share_of(self, year: int, month: int) -> float:
        """Return the share of a billing period that the run covers."""
        terms = self.terms
        if not terms.is_billed_monthly:
            return min(1.0, terms.duration_s / _YEAR_S)
        start_s = terms.start.timestamp()
        from_s = datetime(year, month, 1, tzinfo=terms.start.tzinfo).timestamp()
        until_s = datetime(year + month // 12, month % 12 + 1, 1, tzinfo=terms.start.tzinfo).timestamp()
        return (min(until_s, start_s + terms.duration_s) - max(from_s, start_s)) / (until_s - from_s)


def check_balance(records: Sequence[Json], terms: Terms, figures: Json) -> Iterator[str]:
    """Yield a message for each error in a site's balance.

    ``records`` are the site's records in ``power.jsonl``, and ``figures`` are the site's figures in the report.
    """
    run = _Run(records, terms)
    risen_wh = 0.0
    if terms.battery is not None:
        one_way = terms.battery["efficiency"] ** 0.5
        start_wh = figures["balance"]["battery"]["start_wh"]
        for until_s, hours, watts in zip(run.edges[1:], run.hours, run.battery_w, strict=True):
            risen_wh += watts * (one_way if watts > 0 else 1 / one_way) * hours
            stored_wh = start_wh + risen_wh
            is_too_strong = abs(watts) > terms.battery["max_power_w"] + 1
            is_within_capacity = -1 <= stored_wh <= terms.battery["capacity_wh"] + 1
            if is_too_strong or not is_within_capacity:
                yield f"after {until_s:,.0f} s the battery has {stored_wh:,.0f} Wh at {watts:,.0f} W, which it can't"
                break
        if risen_wh < -_ROUNDING_WH:
            yield f"the battery has used {-risen_wh:,.0f} Wh of what it started with, which no bill has"
        yield from _check_promises(run, figures["balance"])

    bought_wh = run.energy_wh([max(0.0, watts) for watts in run.grid_w])
    taper_wh = _TAPER_SHARE * run.energy_wh(run.chargers_w)
    net_wh = run.energy_wh(run.grid_w)
    solar_wh = run.energy_wh(run.solar_w)
    rated_w = run.site.get("rated_w") or inf
    curtailed_wh = run.energy_wh([max(0.0, -watts - rated_w) for watts in run.grid_w])
    for what, stated_wh, true_wh, tolerance_wh in (
        ("energy bought", figures["grid_energy_wh"], bought_wh, taper_wh),
        ("energy bought less that fed in", figures["grid_energy_wh"] - figures["fed_in_wh"], net_wh, 0),
        ("solar energy used and fed in", figures["solar_used_wh"] + figures["fed_in_wh"], solar_wh, 0),
        ("energy above the connection", figures["curtailed_wh"], curtailed_wh, taper_wh),
        ("loss of the battery", figures["battery_losses_wh"], run.energy_wh(run.battery_w) - risen_wh, 0),
    ):
        if abs(stated_wh - true_wh) > tolerance_wh + _ROUNDING_WH:
            yield f"the {what} is given as {stated_wh:,} Wh, but is {true_wh:,.0f} Wh"


def _check_promises(run: _Run, balance: Json) -> Iterator[str]:
    """Yield a message if the battery has raised the bill without need, and for each peak that is stated wrongly."""
    cost, peak_w = run.bill(run.grid_w)
    cost_without, peak_without_w = run.bill(run.without_battery_w)
    loads = zip(run.without_battery_w, run.values(run.site["connection"]), strict=True)
    is_needed = any(load_w > limit_w + _ROUNDING_W for load_w, limit_w in loads)
    if not is_needed and cost - cost_without > _ROUNDING_COST + _ROUNDING_SHARE * abs(cost_without):
        yield f"the battery raises the bill from {cost_without:,.2f} to {cost:,.2f}, although the connection suffices"
    for what, bill, true_w in (
        ("with", balance["bill"], peak_w),
        ("without", balance["battery"]["bill_without"], peak_without_w),
    ):
        stated_w = max(bill["peaks_w"].values())
        if abs(stated_w - true_w) > _ROUNDING_W + _ROUNDING_SHARE * true_w:
            yield f"the peak {what} the battery is given as {stated_w:,} W, but is {true_w:,.0f} W"
