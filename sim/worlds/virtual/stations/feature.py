"""The charging stations of a simulated network, with registration at the nodes, drivers and faults."""

import asyncio
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from io import BytesIO
from itertools import count
from pathlib import Path
from random import Random

import orjson
from simpy.events import Event

from nodes.domain.stations.station import Card, CardStatus, Registration
from nodes.features.stations.operator import StationOperator
from nodes.node import Node
from nodes.ports import Clock
from sim.city.charger.measuring import MessageLog
from sim.city.charger.station import Station
from sim.city.city import City, CityStation
from sim.city.site_power.power_sites import PowerSite
from sim.fleet.background.station_drivers import StationDriver
from sim.fleet.client.fleet_client import FleetClient
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.scenario.stations.quirks import Quirk
from sim.worlds.stations import StationAccount, StationFleet, account_of
from sim.worlds.virtual.clock import VirtualClock
from sim.worlds.virtual.feature import VirtualFeature
from sim.worlds.virtual.host import until_done
from sim.worlds.virtual.ocpi.world import OutsideParties
from sim.worlds.virtual.stations.connections import StationConnections
from sim.worlds.virtual.stations.site_world import SiteWorld, sites_of_stations
from sim.worlds.virtual.stations.watch import StationWatch
from sim.worlds.virtual.world import VirtualWorld

_DELIVERY_S = 3_600.0
"""How long stations have to deliver all messages after the last fault.

Stations repeat a failed message within a minute.
"""
_BLOCK_EVERY_S = 900
_ANSWERED_SHARE = 0.7
"""Share of broken connections on which the node has handled the last message. The station repeats the message."""


class VirtualStations(StationFleet, VirtualFeature):
    """All stations of a run, with their drivers. The logs have the stations' true measurements, for the audit."""

    def __init__(self, scenario: Scenario, city: City, world: VirtualWorld, parties: OutsideParties | None) -> None:
        self._calls = BytesIO()
        """The content of ``ocpp.jsonl``."""
        super().__init__(scenario, MessageLog(self._calls.write, world.loop.time), 1.0)
        self.connections = StationConnections(world.network, world.hosts, self._on_message)
        world.connections.on_exit = self.connections.break_all
        world.fault_injector.on_freeze = self.connections.expect_silence
        self._city = city
        self._parties = parties
        self._loop = world.loop
        self._hosts = world.hosts
        self._is_closed = False
        self._start_ms = 0
        self._watches: dict[str, StationWatch] = {}
        self._sites: list[SiteWorld] = []
        self._log: list[str] = []
        """Log lines with the stations' events and all their messages."""

    async def set_up(self) -> None:
        """Register all stations and the drivers' cards at the nodes.

        With companies, a card is registered at the driver's home.
        """
        companies = self._city.companies
        self._accounts = [account_of(place, self._settings) for place in self._city.stations]
        if self._parties is not None:
            for number, account in enumerate(self._accounts):
                adopted = [self._parties.adopt(account.place, driver) for driver in account.drivers]
                self._accounts[number] = replace(account, drivers=adopted)
        for account in self._accounts:
            own = account.place.node_id
            drivers: dict[str, list[StationDriver]] = {own: []}
            for driver in account.drivers:
                for node_id in [own] if companies is None else companies.home_of(driver.id, own).nodes:
                    drivers.setdefault(node_id, []).append(driver)
            for node_id, known in drivers.items():
                await until_done(self._hosts, node_id, partial(self._register_at, account.place, known))

    def card_places(self) -> dict[str, str]:
        """Return, for each card, the node of the station at which the card is used."""
        return {
            driver.card: account.place.node_id
            for account in self._accounts
            for driver in account.drivers
            if driver.card
        }

    async def _register_at(self, place: CityStation, drivers: list[StationDriver], node: Node) -> None:
        operator = StationOperator(node.stations, node.actor, node.clock)
        if node.id == place.node_id:
            connectors = {str(number): point.id for number, point in enumerate(place.points, 1)}
            response = await operator.put(place.id, Registration.ACCEPTED, connectors, None)
            assert response.status == 200, response.body
        for driver in drivers:
            if driver.card is not None and driver.party_app is None:
                await operator.put_card(Card(id_tag=driver.card, driver_id=driver.id, created_ms=node.clock.now_ms()))

    def start(self, client: FleetClient) -> None:
        """Switch on all stations, and let drivers come."""
        self._start_ms = client.start_ms
        self._site_of = client.city.power_site_of
        for number, account in enumerate(self._accounts):
            station = self._new_station(account)
            place = account.place
            self._switch_on(number, client)
            watch = self._watches[place.id] = StationWatch(station, place, self._hosts, self.connections)
            self._spawn(watch.run())
            if Quirk.WIPES_QUEUE in station.model.quirks:
                self._spawn(self._block_cards(account))
        self._start_storms()
        for site in sites_of_stations(client.city):
            self._start_site(site, client)

    async def _block_cards(self, account: StationAccount) -> None:
        """Now and then block an unused card, so that the node has to clear its stations' caches."""
        rng = self._randomness.stream("blocked_cards", account.name)
        for number in count():
            await asyncio.sleep(rng.expovariate(1 / _BLOCK_EVERY_S))
            if self._is_healed:
                return
            card = Card(id_tag=f"LOST-{number}", driver_id="nobody", status=CardStatus.BLOCKED, created_ms=0)
            await until_done(self._hosts, account.place.node_id, partial(_put_card, card))

    def _start_site(self, site: PowerSite, client: FleetClient) -> None:
        connectors = {
            point.id: (station, station.connectors[number])
            for account, station in zip(self._accounts, self._stations, strict=True)
            for number, point in enumerate(account.place.points, 1)
            if point.id in site.points
        }
        world = SiteWorld(self._scenario, site, connectors, self._hosts, self.connections, client.power_log)
        self._sites.append(world)
        self._spawn(world.watch())
        if self._scenario.virtual.meter_values_per_hour:
            self._spawn(world.push_meter_values(self._randomness.stream("building_meter", site.name)))
        if self._scenario.virtual.grid_limits_per_hour:
            self._spawn(world.set_grid_limits(self._randomness.stream("grid_operator", site.name)))

    def _clock(self, rng: Random, skew_ms: float) -> Clock:
        return VirtualClock(self._loop, self._start_ms, rng, skew_ms=skew_ms)

    async def _keep_connected(self, account: StationAccount, station: Station) -> None:
        rng = self._randomness.stream("station_connections", account.name)
        await self.connections.keep_connected(station, account.place.node_id, rng)

    def _break_connection(self, station: Station, rng: Random) -> None:
        self.connections.lose_next(station, is_answered=rng.random() < _ANSWERED_SHARE)

    def _is_received(self, station: Station, message_id: str) -> bool:
        return (station.model.id, message_id) in self.connections.received

    def _on_message(self, station_id: str, line: str) -> None:
        """Log a message that has arrived, and pass it to the station's watch.

        ``line`` is the direction, a space, and the text.
        """
        self._tell(station_id, line)
        self._watches[station_id].on_message(line.partition(" ")[2])

    def _tell(self, station_id: str, text: str) -> None:
        self._log.append(f"{self._loop.time():.3f} s {station_id}: {text}")

    def end_load(self) -> Iterator[Event]:
        """Close the stations."""
        yield self._loop.event_of(self._close())

    async def _close(self) -> None:
        """Let drivers leave, wait until the stations have delivered all messages, and switch the stations off."""
        await self._send_drivers_away()
        if self._visiting:
            await asyncio.wait(self._visiting)
            for task in self._visiting:
                task.result()
        with suppress(TimeoutError):
            async with asyncio.timeout(_DELIVERY_S):
                for station in self._stations:
                    await _delivered(station)
        self._close_meters()
        for site in self._sites:
            site.close()
        for station in self._stations:
            station.close()
        for task in self._tasks:
            task.cancel()
        self._is_closed = True

    def figures(self) -> dict[str, int]:
        """Return the energy delivered at sites with a limit; an empty dict if there are no such sites."""
        return {"shared_wh": sum(site.energy_wh for site in self._sites)} if self._sites else {}

    def write_logs(self, folder: Path) -> None:
        """Write the stations' log, and their measurements and calls if the run has got as far as closing the stations."""
        if self._is_closed and self._stations:
            (folder / "stations.json").write_bytes(orjson.dumps(self.record(), option=orjson.OPT_INDENT_2))
            (folder / "ocpp.jsonl").write_bytes(self._calls.getvalue())
        if self._log:
            (folder / "nodes" / "stations.log").write_text("\n".join(self._log) + "\n", encoding="utf-8")

    def _record_of(self, number: int) -> Json:
        found = super()._record_of(number)
        station = self._stations[number]
        watch = self._watches[station.model.id]
        for charge, transaction in zip(station.charges, found["transactions"], strict=True):
            transaction.update(watch.notes.get(charge.transaction, {}))
        return found | {"unwarned": watch.unwarned}


async def _put_card(card: Card, node: Node) -> None:
    await StationOperator(node.stations, node.actor, node.clock).put_card(card)


async def _delivered(station: Station) -> None:
    """Wait until a station has delivered all stored messages."""
    await station.until(lambda: not station.memory.messages)
