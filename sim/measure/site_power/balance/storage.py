"""Physical limits of a stationary battery under a run's load, and the reserve needed to keep the connection's limit.

The battery starts with the energy that it would have if its first week repeated, and ends with at least as much. So the
bill includes all the energy that the battery delivers, and the battery isn't empty at its first peak. Vehicles can't
use the energy that the building will need.
"""

from collections.abc import Iterable
from math import fsum, inf
from operator import add

from sim.measure.site_power.balance.meter import Meter
from sim.measure.site_power.load import values_at
from sim.scenario.site_power.power import SiteBattery


class Storage:
    """A battery behind a meter. Lists have a value for each interval of the meter. Power above 0 charges the battery.

    ``threshold_w`` lowers the connection's limit.
    """

    def __init__(self, meter: Meter, battery: SiteBattery, threshold_w: float = inf) -> None:
        self.meter = meter
        self.battery = battery
        self.load_w: list[float] = list(map(add, meter.others_w, meter.chargers_w, strict=False))
        limits_w = [min(threshold_w, limit_w) for limit_w in values_at(meter.log.connection, meter.edges[:-1])]
        self.ceilings_w = limits_w
        """Maximum grid power in each interval: the limit, or more where no battery of this size can keep the limit."""
        self.floors_wh = [0.0] * len(meter.edges)
        """Minimum energy that the battery must hold at each interval edge, to keep all later ceilings."""

        # No operation keeps the limit longer than one that fills the battery whenever it can. The vehicles were promised
        # that of a battery that starts empty (``sim.city.site_power.battery_reserve``), so a fuller one keeps the promise too.
        always_filling = [inf] * len(limits_w)
        _, self.start_max_wh = self.follow(always_filling, 0.0)
        """Highest initial energy with which any operation can end as full as at the start."""
        safest_w, _ = self.follow(always_filling, self.start_max_wh)
        safest_grid_w = map(add, self.load_w, safest_w, strict=False)
        self.ceilings_w = list(map(max, limits_w, safest_grid_w, strict=False))
        excesses = zip(self.ceilings_w, limits_w, meter.hours, strict=True)
        self.excess_wh = fsum((ceiling_w - limit_w) * hours for ceiling_w, limit_w, hours in excesses)
        """Energy that the grid must supply above the limit."""
        self.end_with(0.0)

    def end_with(self, end_wh: float) -> None:
        """Compute ``floors_wh`` backwards from ``end_wh``, the energy that the battery must hold at the end of the
        run.
        """
        most_w = self.battery.max_power_w
        one_way = self.battery.one_way_efficiency
        self.floors_wh[-1] = end_wh
        for at in reversed(range(len(self.load_w))):
            power_w = min(most_w, self.ceilings_w[at] - self.load_w[at])
            gain_w = power_w * one_way if power_w > 0 else power_w / one_way
            floor_wh = self.floors_wh[at + 1] - gain_w * self.meter.hours[at]
            self.floors_wh[at] = min(max(0.0, floor_wh), self.battery.capacity_wh)

    def follow(self, wanted_w: Iterable[float], stored_wh: float, first: int = 0) -> tuple[list[float], float]:
        """Return the feasible powers nearest to ``wanted_w``, from the interval ``first`` on, and the energy stored
        afterwards.
        """
        most_w = self.battery.max_power_w
        one_way = self.battery.one_way_efficiency
        powers_w = []
        for at, wish_w in enumerate(wanted_w, first):
            hours = self.meter.hours[at]
            missing_wh = self.floors_wh[at + 1] - stored_wh
            to_floor_w = (missing_wh / one_way if missing_wh > 0 else missing_wh * one_way) / hours
            to_ceiling_w = self.ceilings_w[at] - self.load_w[at]
            power_w = max(wish_w, to_floor_w)  # keep what later ceilings need
            power_w = min(power_w, to_ceiling_w)  # but the present ceiling comes first
            if power_w > 0:
                to_full_w = (self.battery.capacity_wh - stored_wh) / one_way / hours
                power_w = min(power_w, most_w, to_full_w)
                stored_wh += power_w * hours * one_way
            else:
                to_empty_w = stored_wh * one_way / hours
                without_feeding_in_w = max(0.0, self.load_w[at])
                power_w = -min(-power_w, most_w, to_empty_w, without_feeding_in_w)
                stored_wh += power_w * hours / one_way
            powers_w.append(power_w)
        return powers_w, stored_wh
