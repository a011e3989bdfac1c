"""The peak that a site's demand charge has reached, as a scheduler can know it during a run."""

from bisect import bisect_right
from math import inf

from nodes.sites.situation import Demand
from sim.city.site_power.power_sites import PowerSite
from sim.scenario.schema import Scenario
from sim.scenario.site_power.billing_periods import BillingPeriod, billing_periods

_QUARTER_S = 900


def billing_periods_of(scenario: Scenario, site: PowerSite) -> list[BillingPeriod]:
    """Return the periods of a site's demand charge."""
    assert site.power is not None
    economics = next((site_spec.economics for site_spec in scenario.network.sites if site_spec.name == site.name), None)
    length = site.power.demand_charge_period or (economics.demand_charge_period if economics else "month")
    return billing_periods(scenario.time, length)


class DemandMeter:
    """Tracks a site's peak grid power per quarter of an hour, from the building, the chargers and solar power.

    A battery is left out, because the battery is planned afterwards.
    """

    def __init__(self, site: PowerSite, per_kw: float) -> None:
        self._site = site
        self._per_kw = per_kw
        self._others = tuple((site.start_s + from_s, watts) for from_s, watts in site.others)
        self._now_s = site.start_s
        self._period = 0
        self._charged_wh = 0.0
        self._quarter_wh = 0.0
        self._peak_w = 0.0

    def advance(self, now_s: float, charged_wh: float) -> Demand:
        """Advance the meter to ``now_s``, in seconds since 1970, and return the state of the demand charge.

        ``charged_wh`` is the total energy that the vehicles have taken by then.
        """
        periods = self._site.billing_periods
        ends_s = [self._site.start_s + period.until_s for period in periods]
        chargers_w = 0.0
        if now_s > self._now_s:
            chargers_w = (charged_wh - self._charged_wh) * 3_600 / (now_s - self._now_s)
            self._charged_wh = charged_wh
        while self._now_s < now_s:
            following = bisect_right(self._others, (self._now_s, inf))
            change_s = self._others[following][0] if following < len(self._others) else inf
            quarter_end_s = (self._now_s // _QUARTER_S + 1) * _QUARTER_S
            until_s = min(now_s, change_s, quarter_end_s)
            grid_w = max(0.0, self._others[following - 1][1] + chargers_w)
            self._quarter_wh += grid_w * (until_s - self._now_s) / 3_600
            self._peak_w = max(self._peak_w, self._quarter_wh * 3_600 / _QUARTER_S)
            self._now_s = until_s
            if until_s == quarter_end_s:
                self._quarter_wh = 0.0
            if until_s >= ends_s[self._period] and self._period + 1 < len(ends_s):
                self._period += 1
                self._peak_w = 0.0
        per_kw = self._per_kw * periods[self._period].share
        return Demand(per_kw, self._peak_w, ends_s[self._period], self._others)
