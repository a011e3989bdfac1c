"""Finds the reasons for which an operator should look at the bill of a station's charge.

The register is compared with the sum of the reported power. Power from before the node's last start isn't counted. If a
station reports only a current, that current counts at 100 V.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from nodes.domain.session import Session
from nodes.domain.stations.readings import Reading
from nodes.features.stations.transactions.pending import STANDBY_WH

_LOWEST_V = 100
"""Voltage for estimating the least power from a current. No grid and no car battery has a lower voltage."""
_TOLERANCE_WH = 500
_TOLERANCE_SHARE = 0.1
"""Share by which a register may fall short of the summed power readings, in addition to ``_TOLERANCE_WH``.

Many stations only estimate power.
"""


@dataclass(slots=True)
class PowerTotal:
    """A lower bound on a session's energy, integrated from its power readings."""

    point_id: str
    _last_ms: int
    """Time of the last reading that was counted; initially the session's start."""
    energy_wh: float = 0.0
    _last_w: int = 0
    _last_gap_ms: int = 0

    def add(self, readings: Iterable[Reading]) -> None:
        """Add further readings to the total. Repeated readings are skipped."""
        for reading in readings:
            gap_ms = reading.at_ms - self._last_ms
            power_w = _least_power_w(reading)
            if power_w is None or gap_ms <= 0:
                continue
            # A gap that is longer than the one before may be a pause without readings, or a step of the clock.
            flowing_ms = min(gap_ms, self._last_gap_ms)
            self.energy_wh += min(self._last_w, power_w) * flowing_ms / 3_600_000
            self._last_ms = reading.at_ms
            self._last_w = power_w
            self._last_gap_ms = gap_ms


def _least_power_w(reading: Reading) -> int | None:
    if reading.power_w is None and reading.current_ma is not None:
        return reading.current_ma * _LOWEST_V // 1000
    return reading.power_w


def doubt_about(ended: Session, before: Session, by_power_wh: float) -> str | None:
    """Return why a session's energy may be wrong. ``before``: the session before its end."""
    if ended.meter_stop_wh is None:
        return "the station has sent no energy register. Let it sample Energy.Active.Import.Register"
    if by_power_wh - ended.energy_wh > _TOLERANCE_WH + _TOLERANCE_SHARE * by_power_wh:
        return f"its power adds up to at least {by_power_wh:.0f} Wh. The register is stuck, or has the wrong unit"
    if ended.implausible_wh is not None:
        return "its last reading is implausible"
    if ended.meter_peak_wh:
        return "the meter's register went back"
    if ended.meter_start_wh is not None and ended.meter_stop_wh - ended.meter_start_wh != ended.energy_wh:
        return "the meter's register jumped"
    if before.meter_start_wh == 0 and ended.meter_start_wh:
        return "its start had no register, so that it is billed from the first sample"
    if ended.energy_wh < before.energy_wh - STANDBY_WH:
        return f"its samples had counted {before.energy_wh} Wh"
    return None
