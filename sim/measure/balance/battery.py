"""The rule by which a stationary battery is operated, and the two settings that suit a run best.

The battery keeps the grid's power at a *threshold*, and takes the solar power that is left over. Up to its *reserve* it is
filled from the grid, as far as the threshold allows. What it has beyond the reserve supplies the site.
"""

from math import inf
from operator import add
from typing import NamedTuple

from sim.measure.balance.meter import Meter
from sim.measure.load import values_at
from sim.measure.site_log import SiteLog
from sim.scenario.power import SiteBattery

_RESERVES = (0.0, 0.25, 0.5, 0.75, 1.0)
_HALVINGS = 10
"""Of the range of thresholds, which finds the lowest within a thousandth of the connection."""
_ROUNDING_W = 1.0


class _Operation(NamedTuple):
    threshold_w: float
    reserve_share: float
    battery_w: list[float]
    unmet_wh: float
    """What the site took above the threshold or its limit."""


class _Site:
    """A run's load, to which the rule is applied."""

    def __init__(self, meter: Meter, battery: SiteBattery) -> None:
        self._battery = battery
        self.load_w = meter.grid_w
        self.limits_w = values_at(meter.log.connection, meter.edges[:-1])
        self._hours = meter.hours

    def operate(self, threshold_w: float, reserve_share: float, unmet_max_wh: float = inf) -> _Operation | None:
        """Apply the rule; None as soon as it leaves more than that unmet."""
        capacity_wh, most_w, one_way = (
            self._battery.capacity_wh,
            self._battery.max_power_w,
            self._battery.one_way_efficiency,
        )
        reserve_wh, stored_wh, unmet_wh, powers_w = reserve_share * capacity_wh, 0.0, 0.0, []
        for load_w, limit_w, hours in zip(self.load_w, self.limits_w, self._hours, strict=True):
            room_w = min(threshold_w, limit_w) - load_w
            missing_wh = reserve_wh - stored_wh
            to_reserve_w = (missing_wh / one_way if missing_wh > 0 else missing_wh * one_way) / hours
            power_w = max(-load_w, min(to_reserve_w, room_w))
            if power_w > 0:
                power_w = min(power_w, most_w, (capacity_wh - stored_wh) / one_way / hours)
                stored_wh += power_w * hours * one_way
            else:
                power_w = max(power_w, -most_w, -stored_wh * one_way / hours)
                stored_wh += power_w * hours / one_way
            if power_w > room_w + _ROUNDING_W:
                unmet_wh += (power_w - room_w) * hours
                if unmet_wh > unmet_max_wh:
                    return None
            powers_w.append(power_w)
        return _Operation(threshold_w, reserve_share, powers_w, unmet_wh)

    def with_lowest_threshold(self, reserve_share: float, unmet_max_wh: float) -> _Operation | None:
        """Return the operation with the lowest threshold that it can hold; None if it can't even hold the limit."""
        low_w, best = 0.0, self.operate(max(self.limits_w), reserve_share, unmet_max_wh)
        for _ in range(_HALVINGS):
            if best is None:
                break
            middle_w = (low_w + best.threshold_w) / 2
            if (tried := self.operate(middle_w, reserve_share, unmet_max_wh)) is None:
                low_w = middle_w
            best = tried or best
        return best


def operate_battery(log: SiteLog) -> None:
    """Add the battery's power and settings to a site's record, if it has one. All later readers of the record find them.

    Of the settings that keep the limit, it takes those with the lowest bill if there is a demand charge. Otherwise it takes
    those that feed in least, and of them the lowest peak.
    """
    if (battery := log.power.storage) is None or "battery" in log.curves:
        return
    meter = Meter(log, log.segments)
    site = _Site(meter, battery)
    safest = site.operate(inf, 1.0)  # as the vehicles were promised (``sim.fleet.battery_reserve``)
    assert safest is not None

    def merit(operation: _Operation) -> tuple[int, int, int]:
        bill = meter.bill(list(map(add, site.load_w, operation.battery_w)))
        return (
            round(bill.total_minor) if log.demand_charge_per_kw else 0,
            round(bill.fed_in_wh),
            max(bill.peaks_w.values()),
        )

    reserves = _RESERVES if "solar" in log.curves else (0.0, 1.0)
    best = min(filter(None, (site.with_lowest_threshold(each, safest.unmet_wh) for each in reserves)), key=merit)
    steps = zip(meter.edges, [*best.battery_w, 0.0], [None, *best.battery_w], strict=True)
    log.curves["battery"] = [(from_s, power_w) for from_s, power_w, before_w in steps if power_w != before_w]
    log.site["battery_settings"] = round(best.threshold_w), best.reserve_share
