"""The battery of every simulated vehicle: how much of the offered power is taken, in closed form."""

import math
from collections.abc import Iterator
from itertools import pairwise

from nodes.domain.frozen import statically_frozen
from nodes.domain.point import Connector

Curve = tuple[tuple[float, float], ...]
"""A charging curve: points ``(state of charge, share of the maximum power)``, joined by straight lines.

The first point has the share 1, which also applies at lower states; shares fall from point to point and stay above 0;
the last point is at the state 1.
"""

AC_CONNECTORS = frozenset({Connector.IEC_62196_T1, Connector.IEC_62196_T2, Connector.GBT_AC})
"""Connectors for alternating current only, which the vehicle's own charger converts."""
_AC_POWER_W_MAX = 44_000
"""Highest power of AC charging: three phases with 63 A."""


def linear_taper(from_soc: float) -> Curve:
    """Return a curve with full power up to ``from_soc``, falling to a tenth of the power when full."""
    return (from_soc, 1.0), (1.0, 0.1)


_DC_CURVE: Curve = ((0.38, 1.0), (0.8, 0.48), (1.0, 0.12))
"""The typical DC curve, fitted to medians of public vehicle data: 0.96, 0.85, 0.48, 0.30 and 0.12 at 10, 50, 80, 90
and 100 %.
"""
_AC_CURVE = linear_taper(0.95)
"""The typical AC curve.

The on-board charger is so much weaker than the battery that the charger is the limit until nearly full.
"""


def typical_curve(connector: str | None, charger_w: float) -> Curve:
    """Return the curve at a charger, for AC or DC. Where the connector is unknown or carries both, the power decides."""
    if connector in (None, Connector.SAE_J3400):
        return _AC_CURVE if charger_w <= _AC_POWER_W_MAX else _DC_CURVE
    return _AC_CURVE if connector in AC_CONNECTORS else _DC_CURVE


@statically_frozen
class Battery:
    """A battery at some state of charge, which takes the offered power up to the limit of the charging curve.

    A charge at a fixed offer has constant power until the curve falls below the offer. Then, on each line of the curve,
    power is ``P + slope * energy``, so that ``energy(t) = P * (exp(slope * t) - 1) / slope``. When the offer changes,
    go on with a battery at the new state: nothing else of the past matters.
    """

    capacity_wh: float
    soc: float
    """State of charge, 0 to 1."""
    max_power_w: float
    curve: Curve

    def power_w(self, offered_w: float) -> float:
        """Return the power that the battery takes now."""
        if self.soc >= 1:
            return 0.0
        if self.soc <= self.curve[0][0]:
            return min(offered_w, self.max_power_w)
        _, curve_w, _ = next(self._tapers(self.soc))
        return min(offered_w, curve_w)

    def energy_wh(self, offered_w: float, duration_s: float) -> float:
        """Return the energy that the battery takes in ``duration_s``."""
        power_w = min(offered_w, self.max_power_w)
        if power_w <= 0:
            return 0.0
        taper_soc = self._taper_soc(power_w)
        energy_wh = (taper_soc - self.soc) * self.capacity_wh
        left_h = duration_s / 3600 - energy_wh / power_w
        if left_h < 0:
            return power_w * duration_s / 3600
        for width_wh, first_w, slope in self._tapers(taper_soc):
            width_h = math.log1p(slope * width_wh / first_w) / slope
            if left_h < width_h:
                return energy_wh + first_w * math.expm1(slope * left_h) / slope
            energy_wh += width_wh
            left_h -= width_h
        return self.capacity_wh * (1 - self.soc)

    def duration_s(self, offered_w: float, energy_wh: float = math.inf) -> float:
        """Return the time until the battery has taken ``energy_wh`` or is full.

        Infinite if energy is needed but no power offered.
        """
        if energy_wh <= 0 or self.soc >= 1:
            return 0.0
        power_w = min(offered_w, self.max_power_w)
        if power_w <= 0:
            return math.inf
        taper_soc = self._taper_soc(power_w)
        constant_wh = min(energy_wh, (taper_soc - self.soc) * self.capacity_wh)
        duration_h = constant_wh / power_w
        left_wh = energy_wh - constant_wh
        for width_wh, first_w, slope in self._tapers(taper_soc):
            if left_wh <= 0:
                break
            duration_h += math.log1p(slope * min(left_wh, width_wh) / first_w) / slope
            left_wh -= width_wh
        return duration_h * 3600

    def segments(
        self, offered_w: float, from_s: float, until_s: float
    ) -> Iterator[tuple[float, float, float, float, float]]:
        """Yield the segments of a charge in a period, as ``(from_s, until_s, first_w, last_w, energy_wh)``.

        Within a segment, the power is constant or falls exponentially. The segments end when the battery is full.
        """
        power_w = min(offered_w, self.max_power_w)
        if power_w <= 0:
            return
        taper_soc = self._taper_soc(power_w)
        end_s = min(until_s, from_s + (taper_soc - self.soc) * self.capacity_wh / power_w * 3600)
        if end_s > from_s:
            yield from_s, end_s, power_w, power_w, power_w * (end_s - from_s) / 3600
        for width_wh, first_w, slope in self._tapers(taper_soc):
            if end_s >= until_s:
                return
            from_s = end_s
            end_s = min(until_s, end_s + math.log1p(slope * width_wh / first_w) / slope * 3600)
            growth = math.expm1(slope * (end_s - from_s) / 3600)
            yield from_s, end_s, min(first_w, power_w), min(first_w * (1 + growth), power_w), first_w * growth / slope

    def _taper_soc(self, power_w: float) -> float:
        """Return the state of charge, at least the present state, above which the curve allows less than
        ``power_w``.
        """
        share = power_w / self.max_power_w
        for (from_soc, from_share), (to_soc, to_share) in pairwise(self.curve):
            if share > to_share:
                return max(self.soc, from_soc + (to_soc - from_soc) * (from_share - share) / (from_share - to_share))
        return 1.0

    def _tapers(self, soc: float) -> Iterator[tuple[float, float, float]]:
        """Yield the curve's lines above a state of charge: energy in Wh, first power in W, and slope in W per Wh."""
        for (from_soc, from_share), (to_soc, to_share) in pairwise(self.curve):
            width_wh = (to_soc - max(soc, from_soc)) * self.capacity_wh
            if width_wh > 0:
                slope = self.max_power_w * (to_share - from_share) / ((to_soc - from_soc) * self.capacity_wh)
                yield width_wh, self.max_power_w * to_share - slope * width_wh, slope
