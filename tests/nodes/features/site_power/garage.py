"""A real node with one site, and simulated stations, in virtual time."""

import asyncio
import sqlite3
from collections.abc import Awaitable, Callable, Iterator
from contextlib import closing, contextmanager
from contextvars import copy_context
from datetime import UTC, datetime
from pathlib import Path
from random import Random
from typing import Any

import orjson
from simpy import Environment

from nodes.config import NodeConfig
from nodes.domain.point import Location, PointSpec
from nodes.domain.sites.site import Site
from nodes.domain.stations.station import Card, Registration
from nodes.features.site_power.definition import site_from
from nodes.features.stations.ocpp.connection import Connection
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.operator import StationOperator
from nodes.node import Node
from nodes.ports import Mailer
from nodes.requests.request import Request
from nodes.store.losses import record_restore
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock
from sim.city.charger.energy import Vehicle
from sim.city.charger.station import Model, Station
from sim.city.charger.v16 import Dialect16
from sim.city.charger.v201 import Dialect201
from sim.engine.loop import VirtualLoop
from sim.scenario.virtual import Virtual
from sim.worlds.virtual.clock import VirtualClock
from sim.worlds.virtual.disk import VirtualDisk
from sim.worlds.virtual.store import VirtualStore
from tests.nodes.features.stations.virtual_site import START_MS, _NoPeers

SITE = "server1.garage"
MAX_W = 11_040
"""16 A on three phases."""
OVERLOAD_MS = 300_000
"""The longest overload by a station that disobeys, if the station gives a reading every minute or when asked.

The time covers two readings after the station had time to react, a call to the other stations, and their reaction.
"""
LIMIT_W = 13_800
"""20 A on three phases."""


class _Store(VirtualStore):
    def __init__(self, disk: VirtualDisk) -> None:
        super().__init__(disk)
        self.may_write = asyncio.Event()
        self.may_write.set()

    async def append(self, batch: Any) -> None:
        await self.may_write.wait()
        await super().append(batch)


class Garage:
    """Points ``p1``, ``p2`` and so on. Each may get a station of one connector."""

    node: Node
    operator: StationOperator
    mailer: Mailer | None = None

    def __init__(self, loop: VirtualLoop, folder: Path, points: int, max_w: int) -> None:
        self.clock = VirtualClock(loop, START_MS, Random(1))
        self.points = [f"server1.p{number}" for number in range(1, points + 1)]
        self.chargers: list[Charger] = []
        self.max_w = max_w
        self.peak_w = 0.0
        """The most that all cars drew together during ``wait``."""
        self._loop = loop
        self._disk = VirtualDisk(loop, copy_context(), folder, "server1", Virtual(), Random(1), answer_retention_s=60)

    async def start(self) -> None:
        store = _Store(self._disk)
        self._writes = store.may_write
        self.node = Node(
            NodeConfig("server1"),
            TrustedClock(self.clock),
            store,
            None,
            _NoPeers(),
            url="http://server1",
            mailer=self.mailer,
            supervisor=Supervisor(),
        )
        self.operator = StationOperator(self.node.stations, self.node.actor, self.clock)
        spec = PointSpec("Garage", Location(), self.max_w, None, 1_000)
        await self.node.import_points((point_id.partition(".")[2], spec) for point_id in self.points)
        await self.node.start()

    async def stop(self) -> None:
        for charger in self.chargers:
            charger.disconnect()
        await self.node.stop()

    def back_up(self) -> None:
        self._disk.back_up()

    def restore(self) -> None:
        """Give the stopped node its backup, as ``recarga restore`` does."""
        self._disk.close()
        self._disk.lose("changes")
        with closing(sqlite3.connect(self._disk.database.path)) as connection, connection:
            record_restore(connection, datetime.fromtimestamp(self.clock.now_ms() / 1000, UTC))

    def close(self) -> None:
        for charger in self.chargers:
            charger.station.close()
        self._disk.close()

    def define(self, **definition: Any) -> None:
        site = site_from({"points": self.points} | definition, SITE)
        assert isinstance(site, Site), site
        self.node.sites.define([site])

    async def add(self, version: Version = Version.V1_6, behind_s: int = 0, **model: Any) -> Charger:
        """Give the next point a station."""
        number = len(self.chargers) + 1
        clock = VirtualClock(self._loop, START_MS - 1000 * behind_s, Random(1))
        described = Model(**{"id": f"CP{number}", "connectors": 1, "power_w": self.max_w, "reaction_s": 10} | model)
        station = Station(described, clock, Dialect16 if version is Version.V1_6 else Dialect201)
        charger = Charger(self, station, version, self.points[number - 1])
        self.chargers.append(charger)
        await self.operator.put(described.id, Registration.ACCEPTED, {"1": charger.point_id}, None)
        await self.operator.put_card(Card(id_tag=described.id, driver_id=f"driver-{number}", created_ms=0))
        charger.connect()
        return charger

    async def wait(self, seconds: float) -> None:
        for _ in range(int(seconds / 5)):
            await asyncio.sleep(5)
            self.peak_w = max(self.peak_w, sum(self.drawn_w()))

    @contextmanager
    def stalled_disk(self) -> Iterator[None]:
        self._writes.clear()
        try:
            yield
        finally:
            self._writes.set()

    def drawn_w(self) -> list[int]:
        return [charger.drawn_w for charger in self.chargers]

    def state(self) -> Any:
        return self.node.power.state(SITE)

    def of_points(self, member: str) -> list[Any]:
        return [point[member] for point in self.state()["points"]]

    async def ask(self, point_id: str, action: Any) -> Any:
        response = await self.node.handle(Request(point_id, action))
        assert response.status < 300, response.body
        return orjson.loads(response.body)


class Charger:
    """A simulated station and its connection to the node."""

    def __init__(self, garage: Garage, station: Station, version: Version, point_id: str) -> None:
        self.station = station
        self.point_id = point_id
        self.calls: list[tuple[str, Any]] = []
        """From the node."""
        self.is_deaf = False
        """Whether the node's messages are lost."""
        self._garage = garage
        self._version = version
        self._ends: tuple[Connection, Connection] | None = None

    @property
    def drawn_w(self) -> int:
        return round(self.station.connectors[1].read(self.station.clock.now_ms()).power_w)

    @property
    def profiles(self) -> list[Any]:
        """Those that the node has sent."""
        payloads = (payload for action, payload in self.calls if action == "SetChargingProfile")
        return [payload.get("csChargingProfiles") or payload["chargingProfile"] for payload in payloads]

    @property
    def warning(self) -> str | None:
        return self._garage.node.stations.actor(self.station.model.id).warnings.last

    def connect(self) -> None:
        to_station = _Wire(self._hear)
        to_node = _Wire(lambda _: True)
        to_node.end = self._garage.node.stations.connect(self.station.model.id, self._version, to_station)
        to_station.end = self.station.connect(to_node)
        self._ends = to_node.end, to_station.end

    def disconnect(self) -> None:
        if self._ends is not None:
            self._garage.node.stations.disconnected(self.station.model.id, self._ends[0])
            self._ends[1].end()
            self._ends = None

    async def arrive(self, **vehicle: Any) -> None:
        self.station.plug_in(1, Vehicle(**{"capacity_wh": 500_000, "power_w": self._garage.max_w} | vehicle))
        assert await self.station.present_card(1, self.station.model.id)

    def _hear(self, frame: Any) -> bool:
        if frame[0] == 2:
            self.calls.append((frame[2], frame[3]))
        return not (self.is_deaf and frame[0] == 2)


class _Wire:
    end: Connection

    def __init__(self, passes: Callable[[Any], bool]) -> None:
        self._passes = passes

    def send(self, text: str) -> None:
        if self._passes(orjson.loads(text)):
            asyncio.get_running_loop().call_later(0.02, lambda: self.end.receive(text.encode()))

    def close(self, code: int, reason: str) -> None:
        pass


def play(folder: Path, story: Callable[[Garage], Awaitable[None]], points: int = 2, max_w: int = MAX_W) -> None:
    """Run a test with a node whose database is in that folder."""
    loop = VirtualLoop(Environment())  # type: ignore[abstract]

    async def main() -> None:
        garage = Garage(loop, folder, points, max_w)
        await garage.start()
        try:
            await story(garage)
        finally:
            await garage.stop()
            garage.close()

    loop.run_until_complete(main())


async def two_cars(garage: Garage, version: Version = Version.V1_6, **more: Any) -> tuple[Charger, Charger]:
    """Return two stations that share ``LIMIT_W``. The second car has come when the first had full power."""
    first = await garage.add(version)
    second = await garage.add(version)
    garage.define(**{"limit_w": LIMIT_W, "scheduler": "equal_share"} | more)
    await garage.wait(70)
    await first.arrive()
    await garage.wait(30)
    await second.arrive()
    await garage.wait(90)
    return first, second


def forget_profiles(charger: Charger) -> None:
    charger.station.memory.profiles.clear()
    charger.station.charging.refresh()
