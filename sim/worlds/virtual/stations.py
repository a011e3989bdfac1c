"""The charging stations of a simulated network: their nodes know them, drivers use them, and much happens to them."""

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from random import Random
from typing import Any

from nodes.domain.station import Card, Registration
from nodes.ocpp.operator import StationOperator
from sim.charger.memory import Charge
from sim.charger.station import Model, Station
from sim.charger.v16 import Dialect16
from sim.charger.v201 import Dialect201
from sim.engine.loop import VirtualLoop
from sim.engine.randomness import Randomness
from sim.fleet.city import CityStation
from sim.fleet.client import FleetClient, SingleUseIdentities
from sim.fleet.station_drivers import StationDriver, StationDrivers
from sim.history import Json
from sim.scenario.quirks import Quirk
from sim.scenario.schema import Scenario
from sim.worlds.virtual._station_watch import StationWatch
from sim.worlds.virtual.clock import VirtualClock
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.network import Network
from sim.worlds.virtual.station_connections import StationConnections

_REGISTER_S = 5.0
"""How long the operator waits for a response before asking again."""
_DELIVERY_S = 3_600.0
"""How long stations have to deliver everything after the last fault. They repeat a failed message within a minute."""
_POLL_S = 1.0
_FAILURE_S = (1.0, 600.0)
"""How long a connector is out of order."""
_ANSWERED_SHARE = 0.7
"""Share of broken connections on which the node has handled the last message. The station sends it again."""
_WITHOUT_CARD = 3
"""Every third driver has no card."""
_USED_WH = (26_000, 150_000)
"""Register of a meter that has counted a few charges. Below that, its readings can't be told from those that count from 0."""


class VirtualStations:
    """All stations of a run, with their drivers.

    1. ``register``: the operators of the nodes accept the stations and their cards.
    2. ``start``: stations connect, drivers come, connections break, and so on.
    3. ``heal``: nothing breaks any more.
    4. ``close``: drivers leave, and all stations deliver what they have stored.
    5. ``record`` has what the stations really measured, for the audit.
    """

    def __init__(self, scenario: Scenario, loop: VirtualLoop, network: Network, hosts: Mapping[str, Host]) -> None:
        self.connections = StationConnections(network, hosts, self._on_message)
        self._scenario = scenario
        self._settings = scenario.network.stations
        self._randomness = Randomness(scenario.seed)
        self._loop = loop
        self._hosts = hosts
        self._places: list[CityStation] = []
        self._stations: list[Station] = []
        self._drivers: dict[str, list[StationDriver]] = {}
        self._visits: list[StationDrivers] = []
        self._watches: dict[str, StationWatch] = {}
        self._tasks: list[asyncio.Task[Any]] = []
        self._visiting: list[asyncio.Task[None]] = []
        self._is_healed = False
        self.log: list[str] = []
        """What has happened at the stations, and all their messages."""

    async def register(self, places: list[CityStation]) -> None:
        """Let the nodes accept all stations and the cards of their drivers."""
        self._places = places
        for place in places:
            count = 2 * len(place.points) + 1
            names = [f"{place.id}-driver{number}" for number in range(1, count + 1)]
            self._drivers[place.id] = [
                StationDriver(name, None if number % _WITHOUT_CARD == 0 else f"{place.id}-{number}".upper()[:20])
                for number, name in enumerate(names, 1)
            ]
            await self._until_done(place)

    async def _until_done(self, place: CityStation) -> None:
        """Repeat the registration until it is done: the node may crash meanwhile."""
        while True:
            host = self._hosts[place.node_id]
            if host.is_listening:
                task = host.spawn(self._register_at(host, place))
                await asyncio.wait([task], timeout=_REGISTER_S)
                if task.done():
                    return task.result()
            await asyncio.sleep(_POLL_S)

    async def _register_at(self, host: Host, place: CityStation) -> None:
        node = host.node
        assert node is not None
        operator = StationOperator(node.stations, node.actor, node.clock)
        connectors = {str(number): point.id for number, point in enumerate(place.points, 1)}
        answer = await operator.put(place.id, Registration.ACCEPTED, connectors, None)
        assert answer.status == 200, answer.body
        for driver in self._drivers[place.id]:
            if driver.card is not None:
                await operator.put_card(Card(id_tag=driver.card, driver_id=driver.id, created_ms=node.clock.now_ms()))

    def start(self, client: FleetClient) -> None:
        """Switch on all stations, and let drivers come."""
        identities = SingleUseIdentities("station")
        for place in self._places:
            rng = self._randomness.stream("station", place.id)
            is_201 = rng.random() < self._settings.ocpp201_share
            register_wh = rng.choice((0, rng.randint(1, 50_000_000)))
            quirks = self._draw_quirks(place, is_201=is_201)
            if any(each.counts_from_zero for each in quirks):
                register_wh += rng.randint(*_USED_WH)
            power_w, standard = place.points[0].max_power_w, place.points[0].connector
            model = Model(place.id, len(place.points), power_w, register_wh, quirks=quirks, standard=standard)
            skew_ms = 1000 * self._settings.clock_skew_s.draw(rng)
            clock = VirtualClock(self._loop, client.start_ms, rng, skew_ms=skew_ms)
            station = Station(model, clock, Dialect201 if is_201 else Dialect16, partial(self._tell, place.id))
            station.configuration["MeterValueSampleInterval"] = str(round(self._scenario.fleet.meter_every_s))
            drivers = self._drivers[place.id]
            rng = self._randomness.stream("station_drivers", place.id)
            visits = StationDrivers(client, station, place, drivers, self._settings, identities, rng)
            self._stations.append(station)
            self._visits.append(visits)
            self._visiting.append(self._loop.create_task(visits.run()))
            rng = self._randomness.stream("station_connections", place.id)
            self._tasks.append(
                self._loop.create_task(self.connections.keep_connected(station, place.node_id, rng)),
            )
            rng = self._randomness.stream("station_faults", place.id)
            self._tasks.append(self._loop.create_task(self._disturb(station, rng)))
            watch = self._watches[place.id] = StationWatch(station, place, self._hosts, self.connections)
            self._tasks.append(self._loop.create_task(watch.run()))

    def _draw_quirks(self, place: CityStation, *, is_201: bool) -> tuple[Quirk, ...]:
        """Return the quirks of a station. Each has its own random stream, so that leaving one out changes no other."""
        rolls = {each: self._randomness.stream(f"quirk.{each}", place.id).random() for each in self._settings.quirks}
        quirks: list[Quirk] = []
        for quirk in sorted(rolls, key=rolls.__getitem__):
            is_possible = not (is_201 and quirk.needs_ocpp16) and quirk.excluded_by(quirks) is None
            if is_possible and rolls[quirk] < self._settings.quirk_share:
                quirks.append(quirk)
        if quirks:
            self._tell(place.id, f"has the quirks {', '.join(quirks)}")
        return tuple(quirks)

    def _on_message(self, station_id: str, line: str) -> None:
        """A message has arrived. The line has its direction, a space, and its text."""
        self._tell(station_id, line)
        self._watches[station_id].on_message(line.partition(" ")[2])

    def _tell(self, station_id: str, text: str) -> None:
        self.log.append(f"{self._loop.time():.3f} s {station_id}: {text}")

    def heal(self) -> None:
        """End everything that happens to stations: they have power and network from now on."""
        self._is_healed = True
        for station in self._stations:
            if not station.has_network:
                station.regain_network()
            station.regain_power()

    async def close(self) -> None:
        """Let drivers leave, and wait until the stations have delivered everything. Afterwards they are switched off."""
        for visits in self._visits:
            visits.close()
        if self._visiting:
            await asyncio.wait(self._visiting)
            for task in self._visiting:
                task.result()
        with suppress(TimeoutError):
            async with asyncio.timeout(_DELIVERY_S):
                for station in self._stations:
                    await _delivered(station)
        for station in self._stations:
            station.close()
        for task in self._tasks:
            task.cancel()

    def record(self) -> Json:
        """Return what the stations have measured, and whose their cards are."""
        cards = {driver.card: driver.id for drivers in self._drivers.values() for driver in drivers if driver.card}
        return {"cards": cards, "stations": [self._record_of(number) for number in range(len(self._stations))]}

    def _record_of(self, number: int) -> Json:
        place, station, visitors = self._places[number], self._stations[number], self._visits[number].visitors
        return {
            "id": place.id,
            "node": place.node_id,
            "protocol": station.dialect.version.value,
            "quirks": station.model.quirks,
            "unwarned": self._watches[place.id].unwarned,
            "undelivered": len(station.memory.messages),
            "transactions": [
                _transaction(charge, place.points[charge.connector_id - 1].id, visitors.get(charge.transaction))
                | self._stop_of(station, charge)
                | self._watches[place.id].notes.get(charge.transaction, {})
                for charge in station.charges
            ],
        }

    def _stop_of(self, station: Station, charge: Charge) -> Json:
        """Return what the station did report of a transaction whose stop the node may lack."""
        is_received = (station.model.id, charge.unanswered_stop) in self.connections.received
        if not charge.has_no_stop and (charge.unanswered_stop is None or is_received):
            return {}
        has_start = Quirk.START_FROM_ZERO not in station.model.quirks  # else only the samples have the same scale
        first_wh = charge.start_wh if has_start else charge.first_sample_wh
        sampled_wh = 0 if charge.last_sample_wh is None or first_wh is None else charge.last_sample_wh - first_wh
        return {"stop": "withheld" if charge.has_no_stop else "uncertain", "sampled_wh": sampled_wh}

    async def _disturb(self, station: Station, rng: Random) -> None:
        """Break connections, take the station offline, and restart it, at random times."""
        settings = self._settings
        rates = (
            settings.breaks_per_hour,
            settings.offline_per_hour,
            settings.restarts_per_hour,
            settings.failures_per_hour,
        )
        if not any(rates):
            return
        while True:
            await asyncio.sleep(rng.expovariate(sum(rates) / 3_600))
            if self._is_healed:
                return
            match rng.choices(("break", "offline", "restart", "failure"), rates)[0]:
                case "break":
                    self.connections.lose_next(station, is_answered=rng.random() < _ANSWERED_SHARE)
                case "offline":
                    station.lose_network()
                    await asyncio.sleep(settings.offline_s.draw(rng))
                    if not station.has_network:
                        station.regain_network()
                case "failure":
                    number = rng.choice(list(station.connectors))
                    station.fail(number)
                    await asyncio.sleep(rng.uniform(*_FAILURE_S))
                    station.repair(number)
                case _:
                    station.restart(keeps_memory=rng.random() >= settings.forgets_share)


async def _delivered(station: Station) -> None:
    """Wait until a station has delivered what it has stored."""
    await station.until(lambda: not station.memory.messages)


def _transaction(charge: Charge, point_id: str, visitor: str | None) -> Json:
    return {
        "id": charge.transaction if charge.remote_id is None else str(charge.remote_id),
        "point": point_id,
        "card": charge.card,
        "visitor": visitor,
        "start_ms": charge.start_ms,
        "start_wh": charge.start_wh,
        "end_ms": charge.end_ms,
        "end_wh": charge.end_wh,
        "reason": charge.reason,
        "is_forgotten": charge.is_forgotten,
    }
