"""The energy model of a vehicle at a station, and of a connector's meter.

Amounts are integers in millijoules, the energy of one watt in one millisecond. Amounts are computed from the last
change of the offered power, and so don't depend on how often a meter is read.
"""

import math
from dataclasses import dataclass, field
from enum import StrEnum

from sim.city.battery import Battery, Curve, typical_curve

MJ_PER_WH = 3_600_000


class Conduct(StrEnum):
    """How a connector's power relates to the charging profiles that its station has accepted."""

    UNMANAGED = "unmanaged"
    """No profile has been in force yet."""
    OBEYS = "obeys"
    DISOBEYS = "disobeys"
    """The connector offers more power than the profiles allow."""


@dataclass(slots=True)
class Flow:
    """A period in which a vehicle's power was constant, or fell with the charging curve. Times are the station's."""

    from_ms: int
    until_ms: int
    first_w: int
    last_w: int
    energy_mj: int
    conduct: Conduct


@dataclass(frozen=True, slots=True)
class Visit:
    """A vehicle's identity and charging wish, for the log of a run. Times are seconds since the scenario's start."""

    vehicle: int | str
    class_name: str
    wanted_wh: float
    arrival_s: float | None = None
    """Time of arrival; None means the time of plugging in."""
    departure_s: float | None = None
    """Planned time of departure."""


@dataclass(slots=True)
class _Period:
    """A time in which a vehicle is offered the same power."""

    offered_w: int
    battery: Battery
    """The battery's state at the beginning of the period."""
    full_ms: int
    """Time from the beginning of the period until the battery is full."""
    first_mj: int
    last_mj: int
    """The vehicle's ``charged_mj`` at the beginning, and after ``elapsed_ms``."""
    elapsed_ms: int = 0


@dataclass(slots=True)
class Vehicle:
    """A vehicle that is charged at a station."""

    capacity_wh: int = 50_000
    soc_percent: int = 30
    """State of charge on arrival."""
    power_w: int = 11_000
    """The vehicle's maximum charging power."""
    charged_mj: int = 0
    """Energy taken since the vehicle's arrival."""
    curve: Curve = typical_curve(None, 0)  # noqa: RUF009 - a tuple
    """The charging curve. The default is for AC; a station sets the curve when the vehicle is plugged in."""
    phases: int = 3
    """Number of phases of the on-board charger. With AC the vehicle draws the offered current on these phases only."""
    min_current_a: float = 0
    """Lowest AC current at which the vehicle charges. A lower offer is not used at all."""
    flows: list[Flow] | None = field(default=None, repr=False, compare=False)
    """Optional list to which the meter appends all energy flows of the vehicle."""
    visit: Visit | None = field(default=None, repr=False, compare=False)
    _period: _Period | None = field(default=None, init=False, repr=False, compare=False)

    @property
    def soc(self) -> int:
        """The state of charge in whole percent."""
        return min(100, self._level_mj * 100 // self._capacity_mj)

    def wanted_w(self) -> int:
        """Return the power that the vehicle would draw now from an unlimited supply."""
        return math.ceil(self._battery.power_w(self.power_w))

    def charge(self, duration_ms: int, offered_w: int) -> int:
        """Charge for ``duration_ms``, and return the energy in mJ."""
        if duration_ms <= 0 or (period := self._period_at(offered_w)) is None:
            return 0
        period.elapsed_ms += duration_ms
        gained_mj = self._capacity_mj - self._level_mj
        if period.elapsed_ms < period.full_ms:
            total_mj = round(period.battery.energy_wh(offered_w, period.elapsed_ms / 1000) * MJ_PER_WH)
            gained_mj = min(gained_mj, period.first_mj + total_mj - self.charged_mj)
        self.charged_mj += gained_mj
        period.last_mj = self.charged_mj
        self._period = period
        return gained_mj

    def full_after_ms(self, offered_w: int) -> int | None:
        """Return the time until the battery is full; None if the vehicle gets no power or is full already."""
        period = self._period_at(offered_w)
        return None if period is None else period.full_ms - period.elapsed_ms

    def _period_at(self, offered_w: int) -> _Period | None:
        """Return the current period if the offer is unchanged, else a new period.

        None if the vehicle draws no power.
        """
        if min(offered_w, self.power_w) <= 0 or self._level_mj >= self._capacity_mj:
            return None
        last = self._period
        now = offered_w, self.charged_mj, self.power_w, self.curve
        if last is not None and now == (last.offered_w, last.last_mj, last.battery.max_power_w, last.battery.curve):
            return last
        battery = self._battery
        full_ms = math.ceil(battery.duration_s(offered_w) * 1000)
        return _Period(offered_w, battery, full_ms, self.charged_mj, self.charged_mj)

    @property
    def _battery(self) -> Battery:
        return Battery(self.capacity_wh, self._level_mj / self._capacity_mj, self.power_w, self.curve)

    @property
    def _capacity_mj(self) -> int:
        return self.capacity_wh * MJ_PER_WH

    @property
    def _level_mj(self) -> int:
        return self._capacity_mj * self.soc_percent // 100 + self.charged_mj


class Meter:
    """The energy register of a connector. The register never goes back and, as in a real meter, doesn't begin at 0."""

    def __init__(self, register_wh: int, now_ms: int) -> None:
        self._register_mj = register_wh * MJ_PER_WH
        self._read_ms = now_ms

    @property
    def register_wh(self) -> int:
        """The register in whole watt-hours. A fraction is carried over to the next watt-hour."""
        return self._register_mj // MJ_PER_WH

    def advance(
        self, now_ms: int, vehicle: Vehicle | None, offered_w: int, conduct: Conduct = Conduct.UNMANAGED
    ) -> None:
        """Count the energy since the last call. The vehicle was offered ``offered_w`` meanwhile."""
        # Negative if the clock was set back.
        duration_ms = now_ms - self._read_ms
        self._read_ms = now_ms
        if vehicle is None or duration_ms <= 0:
            return
        first_w = 0 if vehicle.flows is None else min(offered_w, vehicle.wanted_w())
        energy_mj = vehicle.charge(duration_ms, offered_w)
        self._register_mj += energy_mj
        if vehicle.flows is not None and energy_mj:
            last_w = min(offered_w, vehicle.wanted_w()) or energy_mj // duration_ms  # it has just become full
            _add(vehicle.flows, Flow(now_ms - duration_ms, now_ms, first_w, last_w, energy_mj, conduct))


def _add(flows: list[Flow], new: Flow) -> None:
    """Append a flow, or extend the last flow if the power has stayed the same."""
    last = flows[-1] if flows else None
    goes_on = last is not None and (last.until_ms, last.conduct) == (new.from_ms, new.conduct)
    if last is not None and goes_on and last.first_w == last.last_w == new.first_w == new.last_w:
        last.until_ms = new.until_ms
        last.energy_mj += new.energy_mj
    else:
        flows.append(new)
