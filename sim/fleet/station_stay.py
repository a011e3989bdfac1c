"""A vehicle of the fleet at a simulated OCPP station: the station gives the power, and reports it to the node."""

from collections.abc import Callable, Generator
from math import ceil, inf
from typing import Any

from simpy.events import Event

from sim.city.battery import Battery, Curve, linear_taper
from sim.city.charger.energy import MJ_PER_WH, Vehicle, Visit
from sim.fleet.driver import Driver

_CONNECTOR = 1
_LOOK_S = 10.0
"""How often a driver looks at a vehicle that may be full, or at a connector that is taken."""
_DELIVERY_S = (1.0, 2.0, 4.0, 8.0)
"""Pauses that a driver makes after unplugging, until the station has reported the end."""


def wait_for_bay(driver: Driver, point_id: str) -> Generator[Event, Any]:
    """Wait while another car is plugged in without a charge, or is the next to plug in.

    A start by app would charge the other car at this driver's cost.
    """
    if point_id not in driver.client.stations:
        return
    station, _ = driver.client.stations[point_id]
    connector = station.connectors[_CONNECTOR]

    def has_waiting_car() -> bool:
        is_plugged = connector.vehicle is not None and connector.transaction is None and not connector.is_finishing
        return is_plugged or point_id in driver.client.behind_bays

    while has_waiting_car() and not driver.client.closing.triggered:
        yield from driver.wait(_LOOK_S)


class StationStay:
    """A vehicle's stay at a simulated station, after the driver has started by app."""

    def __init__(
        self, driver: Driver, point_id: str, battery: Battery, visit: Visit, phases: int | None = None
    ) -> None:
        self._station, self._visitors = driver.client.stations[point_id]
        self._connector = self._station.connectors[_CONNECTOR]
        self._driver = driver
        self._point_id = point_id
        self._wanted_wh = int(visit.wanted_wh)
        wanted_wh = max(1, self._wanted_wh)
        self._curve = _curve_of_visit(battery, wanted_wh)
        self._vehicle = Vehicle(wanted_wh, 0, ceil(battery.max_power_w), phases=phases or 3, flows=[], visit=visit)
        """The vehicle as the station sees it.

        The battery is only the part that the driver wants filled, so charging stops by itself.
        """
        self.full_s = inf
        """Time at which the vehicle had the wanted energy."""

    @property
    def energy_wh(self) -> int:
        """Energy that the vehicle has taken."""
        return min(self._vehicle.charged_mj // MJ_PER_WH, self._wanted_wh)

    def run(
        self, leaves_s: float, *, when_full: bool, leaves_idle_s: Callable[[float], float] | None = None
    ) -> Generator[Event, Any]:
        """Plug in, and stay until that time, until the vehicle is full if ``when_full``, or until the run closes. Unplug.

        ``leaves_idle_s`` returns when to leave instead, from the time at which the vehicle was full.
        """
        driver = self._driver
        station = self._station
        vehicle = self._vehicle
        when_full = when_full or leaves_idle_s is not None

        def stays() -> bool:
            return driver.now_s < leaves_s and not driver.client.closing.triggered

        driver.client.behind_bays.append(self._point_id)
        while self._connector.vehicle is not None and stays():  # its session has ended, and its driver isn't back yet
            yield from driver.wait(min(_LOOK_S, leaves_s - driver.now_s))
        driver.client.behind_bays.remove(self._point_id)
        if self._connector.vehicle is not None:
            return
        before = len(station.charges)
        driver.has_charged = True
        station.plug_in(_CONNECTOR, vehicle)
        vehicle.curve = self._curve
        station.charging.refresh()
        while stays() and not (when_full and self._missing_wh() <= 0):
            # The vehicle can't be full sooner than at its highest power, so the driver needn't look before.
            soonest_s = self._missing_wh() / min(vehicle.power_w, self._connector.power_w) * 3_600
            yield from driver.wait(min(max(_LOOK_S, soonest_s) if when_full else inf, leaves_s - driver.now_s))
        if self._missing_wh() <= 0 and vehicle.flows:
            # The vehicle was full when its last flow of energy ended, which the driver notices only later.
            self.full_s = driver.now_s - (station.clock.now_ms() - vehicle.flows[-1].until_ms) / 1_000
            if leaves_idle_s is not None:
                yield from driver.wait(leaves_idle_s(self.full_s) - driver.now_s)
        station.unplug(_CONNECTOR)
        self._visitors.update((charge.transaction, driver.id) for charge in station.charges[before:])

    def wait_for_bill(self) -> Generator[Event, Any]:
        """Give the station some seconds to report the end."""
        for pause_s in _DELIVERY_S:
            if self._station.memory.messages:  # not yet delivered to the node
                yield self._driver.client.environment.timeout(pause_s)

    def _missing_wh(self) -> float:
        self._connector.measure(self._station.clock.now_ms())
        return self._vehicle.capacity_wh - self._vehicle.charged_mj / MJ_PER_WH


def _curve_of_visit(battery: Battery, wanted_wh: int) -> Curve:
    """Return a battery's curve, rescaled so that 0 is the present state and 1 the state with the wanted energy."""
    span = wanted_wh / battery.capacity_wh
    rescaled = [((soc - battery.soc) / span, share) for soc, share in battery.curve]
    before_end = [(at, share) for at, share in rescaled if at < 1 - 1e-9]
    if len(before_end) in (0, len(rescaled)):
        return linear_taper(1)
    # The share of the power at 1 lies on the line between the last corner before 1 and the next corner.
    last_at, last_share = before_end[-1]
    next_at, next_share = rescaled[len(before_end)]
    end_share = last_share + (next_share - last_share) * (1 - last_at) / (next_at - last_at)
    return (*before_end, (1.0, end_share))
