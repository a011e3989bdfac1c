"""Model of the power that a stationary battery can add to the chargers' limit during a run."""

from bisect import bisect_right
from collections.abc import Sequence
from itertools import pairwise
from math import inf

from nodes.sites.optimum import Stay
from sim.city.site_power.power_sites import PowerSite
from sim.scenario.site_power.power import SiteBattery

_MARGIN = 1.1
"""Safety factor: vehicles do without the battery only if the connection can supply this multiple of their energy."""
_SPARE_S = 1_800.0
"""Time before departure by which the connection must supply the energy, since nearly full vehicles slow down."""


class BatteryReserve:
    """Tracks the energy of a battery that is filled as fast as the grid allows, and used only above the grid's limit.

    No other strategy gives the vehicles more. The model counts the power offered to the vehicles, so it never promises
    too much. ``sim.measure.site_power.balance.battery`` then finds how the battery serves the same charging at the lowest cost.
    """

    def __init__(self, site: PowerSite, battery: SiteBattery, period_s: float) -> None:
        self.chargers_w = 0.0
        """Power that the vehicles may take until the next decision."""
        self._battery = battery
        self._one_way = battery.one_way_efficiency
        self._period_h = period_s / 3_600
        self._shares = site.connection_shares
        self._stored_wh = self._now_s = 0.0
        self._spare = [
            (from_s, site.connection[bisect_right(site.connection, (from_s, inf)) - 1][1] - others_w)
            for from_s, others_w in site.others
        ]
        """Steps of the connection's power left over by the building. Below 0, the building needs the battery."""
        self._step = 0
        self._floors_wh = [0.0] * (len(self._spare) + 1)
        """Energy that the battery must hold at each step of ``_spare``, so that the building keeps the limit from then
        on.
        """
        for step in reversed(range(len(self._spare) - 1)):
            self._floors_wh[step] = self._floor_wh(step, self._spare[step][0])
        self._limits = site.limits
        self._totals_wh = [[0.0] * len(self._shares)]
        """Cumulative energy that each limit has allowed the chargers, up to each step of the limits."""
        for (from_s, limits_w), (until_s, _) in pairwise(site.limits):
            before = zip(self._totals_wh[-1], limits_w, strict=True)
            self._totals_wh.append([wh + limit_w * (until_s - from_s) / 3_600 for wh, limit_w in before])

    def advance(self, now_s: float) -> None:
        """Update the stored energy for the time since the last decision, and reset ``chargers_w``."""
        most_w = self._battery.max_power_w
        while True:
            change_s = self._spare[self._step + 1][0] if self._step + 1 < len(self._spare) else inf
            until_s = min(now_s, change_s)
            power_w = max(-most_w, min(most_w, self._spare[self._step][1] - self.chargers_w))
            gain_w = power_w * self._one_way if power_w > 0 else power_w / self._one_way
            stored_wh = self._stored_wh + gain_w * (until_s - self._now_s) / 3_600
            self._stored_wh = max(0.0, min(self._battery.capacity_wh, stored_wh))
            self._now_s = until_s
            if now_s < change_s - 1e-6:  # a timer's time may be off by rounding
                break
            self._step += 1
        self.chargers_w = 0.0

    def is_needed(self, stays: Sequence[Stay]) -> bool:
        """Whether equal shares of the connection alone may leave a vehicle short of energy.

        ``stays`` holds the remaining part of each stay. If no vehicle is left short, the battery would only fill the
        vehicles earlier, at the price of the battery's losses.
        """
        for row in (row for row, share in enumerate(self._shares) if share):
            needs = sorted(
                (stay.wanted_wh * share, stay.departure_s)
                for stay in stays
                for index, share in stay.loads
                if index == row
            )
            past_wh = self._allowed_wh(row, self._now_s)
            smaller_wh = 0.0
            for number, (needed_wh, departure_s) in enumerate(needs):
                # By the time this vehicle is full, each of those that need more has taken as much.
                taken_wh = smaller_wh + needed_wh * (len(needs) - number)
                if taken_wh * _MARGIN > self._allowed_wh(row, departure_s - _SPARE_S) - past_wh:
                    return True
                smaller_wh += needed_wh
        # A vehicle that needs its full power until it leaves can't make up for a smaller share.
        return any(
            stay.wanted_wh * _MARGIN > stay.max_w * (stay.departure_s - _SPARE_S - self._now_s) / 3_600
            for stay in stays
        )

    def _allowed_wh(self, row: int, until_s: float) -> float:
        step = max(0, bisect_right(self._limits, until_s, key=lambda limit: limit[0]) - 1)
        from_s, limits_w = self._limits[step]
        return self._totals_wh[step][row] + limits_w[row] * (until_s - from_s) / 3_600

    def added_to(self, limits_w: tuple[float, ...]) -> tuple[float, ...]:
        """Return the limits, raised by the power that the battery can give for a whole period.

        If the battery must charge for the building's sake, the limits are lowered by the charging power instead.
        """
        until_s = self._now_s + self._period_h * 3_600
        free_wh = self._stored_wh - self._floor_wh(bisect_right(self._spare, (until_s, inf)) - 1, until_s)
        power_w = (free_wh * self._one_way if free_wh > 0 else free_wh / self._one_way) / self._period_h
        power_w = max(-self._battery.max_power_w, min(self._battery.max_power_w, power_w))
        power_w += min(0.0, self._spare[self._step][1])
        return tuple(max(0.0, limit_w + share * power_w) for limit_w, share in zip(limits_w, self._shares, strict=True))

    def _floor_wh(self, step: int, at_s: float) -> float:
        """Return the stored energy that the building needs at a time within a step.

        Assumes that the chargers let the battery fill from then on.
        """
        if step + 1 == len(self._spare):
            return 0.0
        power_w = min(self._battery.max_power_w, self._spare[step][1])
        gain_w = power_w * self._one_way if power_w > 0 else power_w / self._one_way
        floor_wh = self._floors_wh[step + 1] - gain_w * (self._spare[step + 1][0] - at_s) / 3_600
        return max(0.0, min(self._battery.capacity_wh, floor_wh))
