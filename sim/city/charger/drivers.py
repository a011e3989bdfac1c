"""Simulated drivers of a station, who arrive, charge with a card, stay a while, and leave."""

import asyncio
from random import Random

from nodes.ports import Clock
from sim.city.charger.connector import Connector
from sim.city.charger.energy import MJ_PER_WH, Vehicle
from sim.city.charger.station import Station

_MINUTE_MS = 60_000
_LOOK_MS = 30_000
"""How often a driver looks whether the vehicle is charged."""


class Driver:
    """A driver who charges with a card, and copes with other events at the connector."""

    def __init__(self, station: Station, card: str, energy_wh: int | None, random: Random) -> None:
        """Create a driver. Without ``energy_wh``, each charge takes a random amount between 5 and 30 kWh."""
        self._station = station
        self._card = card
        self._energy_wh = energy_wh
        self._random = random

    async def drive(self) -> None:
        """Charge again and again, with some minutes in between."""
        while True:
            await self.charge()
            await pause(self._station.clock, self._random.randint(5, 30) * _MINUTE_MS)

    async def charge(self) -> bool:
        """Charge once. Return whether the station has let the vehicle charge."""
        station = self._station
        await station.until(lambda: any(connector.vehicle is None for connector in station.connectors.values()))
        connector = next(connector for connector in station.connectors.values() if connector.vehicle is None)
        energy_wh = self._energy_wh or self._random.randint(5_000, 30_000)
        vehicle = Vehicle(capacity_wh=max(50_000, 2 * energy_wh), soc_percent=30, power_w=station.model.power_w)
        station.plug_in(connector.id, vehicle)
        if has_charged := await self._has_card_accepted(connector):
            await self._wait_for(connector, vehicle, energy_wh)
            if connector.transaction is not None and connector.transaction.charge.card == self._card:
                await self._has_card_accepted(connector)
        if connector.vehicle is vehicle:
            station.unplug(connector.id)
        return has_charged

    async def _has_card_accepted(self, connector: Connector) -> bool:
        """Present the card. If the station loses its power meanwhile, nothing happens."""
        task = self._station.present_card(connector.id, self._card)
        await asyncio.wait([task])
        return not task.cancelled() and task.result()

    async def _wait_for(self, connector: Connector, vehicle: Vehicle, energy_wh: int) -> None:
        """Wait until the vehicle has taken ``energy_wh`` or is full, or the transaction has ended."""
        transaction = connector.transaction
        clock = self._station.clock
        while connector.transaction is transaction and transaction is not None:
            power_w = connector.read(clock.now_ms()).power_w
            missing_mj = energy_wh * MJ_PER_WH - vehicle.charged_mj
            if missing_mj <= 0 or vehicle.wanted_w() == 0:
                return
            await pause(clock, min(_LOOK_MS, -(-missing_mj // power_w)) if power_w else _LOOK_MS)


async def pause(clock: Clock, duration_ms: int) -> None:
    """Wait for some civil time."""
    until_ms = clock.now_ms() + duration_ms
    while clock.now_ms() < until_ms:
        reached: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        timer = clock.call_at_ms(until_ms, lambda reached=reached: reached.done() or reached.set_result(None))  # type: ignore[misc]
        try:
            await reached
        finally:
            timer.cancel()
