"""The charging stations of a run in real time, each with a WebSocket to its central system."""

import asyncio
import resource
import time
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import BinaryIO
from uuid import uuid4

import orjson
from websockets.asyncio.client import ClientConnection

from nodes.ports import Clock
from nodes.util.clocks import LiveClock
from nodes.util.process import allow_open_files
from sim.city.charger.client import Client, ConnectError
from sim.city.charger.measuring import MessageLog
from sim.city.charger.station import Station
from sim.city.site_power.power_sites import PowerSite
from sim.engine.pacing import Lateness
from sim.errors import LaboratoryError
from sim.fleet.client.fleet_client import FleetClient
from sim.scenario.schema import Scenario
from sim.util.wording import count
from sim.worlds.stations import StationAccount, StationFleet

_TICK_S = 0.05
_CLOSE_S = 2.0
"""Time for the closing handshakes at the end."""
_OTHER_FILES = 256
_OTHER_FILES_MIN = 32


class _UniqueStation(Station):
    """A station with UUIDs as ids.

    Otherwise, stations created in the same millisecond would share transaction ids, which many central systems use as
    keys.
    """

    def new_id(self) -> str:
        return str(uuid4())


class _MeasuredClient(Client):
    """A station's WebSocket client that logs every handshake as the action ``Connect``."""

    follows_redirects = False  # load and passwords go only where the user has said

    def __init__(self, station: Station, url: str, log: MessageLog) -> None:
        super().__init__(station, url, lambda _: None)
        self._log = log

    async def probe(self) -> None:
        """Open a connection and close it, without a message or a line in the log. Raises ``ConnectError``."""
        socket = await super()._open(self._station.password)
        await socket.close()

    async def _open(self, password: str) -> ClientConnection:
        station_id = self._station.model.id
        began_s = self._log.now_s()
        try:
            socket = await super()._open(password)
        except ConnectError as error:
            self._log.add_call(station_id, "Connect", began_s, "error", error.reason)
            raise
        self._log.add_call(station_id, "Connect", began_s, "accepted")
        return socket


@dataclass(frozen=True, slots=True)
class _StationTime:
    """The ``CivilTime`` of a station."""

    stations: LiveStations
    skew_ms: float
    scale: float

    def now_ms(self) -> int:
        return int(self.stations.start_ms + self.skew_ms + 1000 * self.scale * self.stations.elapsed_s())

    def seconds_until(self, when_ms: int) -> float:
        return max(0.001, (when_ms - self.now_ms()) / 1000 / self.scale)


def _check_open_files(stations: int) -> None:
    """Raise ``LaboratoryError`` if the process may not open a socket for every station.

    Sockets that can't be opened would count as errors of the central system.
    """
    allowed, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    if allowed != resource.RLIM_INFINITY and allowed < stations + _OTHER_FILES_MIN:
        raise LaboratoryError(
            f"this process may open {allowed:,} files, too few for {count(stations, 'station')}: "
            "raise ulimit -Hn, or lower network.stations.per_node"
        )


class LiveStations(StationFleet):
    """All stations of a run. Create them before the run's clock starts, because thousands take a second.

    1. ``probe``, if the central system may be unreachable.
    2. Within ``playing``, stations connect and drivers come.
    3. ``leave`` ends that in good order.
    """

    def __init__(
        self,
        scenario: Scenario,
        accounts: Sequence[StationAccount],
        urls: Mapping[str, str],
        site_of: Mapping[str, PowerSite] | None = None,
    ) -> None:
        """Create the stations. Raises ``LaboratoryError`` if the process may not open a socket for every station.

        ``urls`` maps each node to the address to which a station appends its id. ``site_of`` maps each point to its
        site.
        """
        super().__init__(scenario, MessageLog(self._write, self.elapsed_s), scenario.time.scale)
        allow_open_files(len(accounts) + len(urls) * scenario.client.connections_max + _OTHER_FILES)
        _check_open_files(len(accounts))
        self.lateness = Lateness()
        """Lateness of this process's event loop. Measured latencies are too high by the same amount."""
        self.start_ms = int(scenario.time.start.timestamp() * 1000)
        self._start_ns: int | None = None
        self._log: BinaryIO
        self._accounts = list(accounts)
        self._site_of = site_of or {}
        self._clients: dict[str, _MeasuredClient] = {}
        for account in accounts:
            station = self._new_station(account, _UniqueStation)
            url = urls[account.place.node_id]
            self._clients[account.name] = _MeasuredClient(station, url, self.messages)

    def elapsed_s(self) -> float:
        """Return the seconds since the run's start, the time base of the history."""
        return 0.0 if self._start_ns is None else max(0.0, (time.monotonic_ns() - self._start_ns) / 1e9)

    async def probe(self) -> None:
        """Try the handshake of the first station of each OCPP version. Raises ``ConnectError``."""
        pairs = zip(reversed(self._stations), reversed(self._clients.values()), strict=True)
        for _, client in sorted({station.dialect.version: client for station, client in pairs}.items()):
            await client.probe()

    @asynccontextmanager
    async def playing(
        self, start_ns: int, log: Path, record: Path, client: FleetClient | None = None, *, shows_cards: bool = True
    ) -> AsyncIterator[None]:
        """Play from the monotonic time ``start_ns`` on, and write both files, also after an interruption.

        ``client`` is for drivers who use the nodes' API.
        """
        self._start_ns = start_ns
        with log.open("wb") as self._log:
            try:
                for number in range(len(self._stations)):
                    self._switch_on(number, client)
                self._start_storms()
                self._spawn(self._measure_lateness())
                yield
                for task in (*self._tasks, *self._visiting):
                    if task.done() and not task.cancelled():
                        task.result()
            finally:
                try:
                    await self._switch_off()
                finally:
                    self._save(record, shows_cards=shows_cards)

    async def _measure_lateness(self) -> None:
        while True:
            due_ns = time.monotonic_ns() + int(_TICK_S * 1e9)
            await asyncio.sleep(_TICK_S)
            self.lateness.add(time.monotonic_ns() - due_ns)

    def words(self) -> str:
        """Return the state of the stations, for the terminal."""
        log = self.messages
        connected = f"{log.connected:,}/{count(len(self._stations), 'station')} connected"
        return f"{connected}, {count(log.calls, 'OCPP call')}, {log.errors:,} failed"

    async def leave(self, after_s: float = 0.0) -> None:
        """Send the drivers away once the run is ``after_s`` old, and wait until the stations have delivered all
        messages.

        The wait for a central system that has stopped answering is limited to ``delivery_s``.
        """
        await asyncio.sleep(max(0.0, after_s - self.elapsed_s()))
        self.heal()
        await self._send_drivers_away()
        deadline_s = time.monotonic() + self._settings.delivery_s
        busy = list(zip(self._stations, self._visiting, strict=True))
        while busy and time.monotonic() < deadline_s:
            await asyncio.sleep(_TICK_S)
            busy = [(station, visiting) for station, visiting in busy if not self._has_finished(station, visiting)]

    def _has_finished(self, station: Station, visiting: asyncio.Task[None]) -> bool:
        """Disconnect a station that has no more messages to send. Return whether the station has finished."""
        if not visiting.done() or not station.uplink.is_idle or station.model.id in self.messages.calling:
            return False
        station.has_network = False
        station.uplink.disconnect()
        return True

    async def _switch_off(self) -> None:
        self.messages.is_over = True
        self._close_meters()
        for station in self._stations:
            station.has_network = False
            station.uplink.disconnect()
            station.close()
        for visiting in self._visiting:
            visiting.cancel()
        deadline_s = time.monotonic() + _CLOSE_S
        while any(client.is_open for client in self._clients.values()) and time.monotonic() < deadline_s:  # noqa: ASYNC110
            await asyncio.sleep(_TICK_S)
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, *self._visiting, return_exceptions=True)

    def _save(self, path: Path, *, shows_cards: bool) -> None:
        """Write ``stations.json``."""
        record = self.record()
        if not shows_cards:
            record["cards"] = {}
            for station in record["stations"]:
                for transaction in station["transactions"]:
                    transaction["card"] = ""
        path.write_bytes(orjson.dumps(record))

    def _write(self, line: bytes) -> None:
        self._log.write(line)

    def _clock(self, rng: Random, skew_ms: float) -> Clock:
        del rng
        return LiveClock(_StationTime(self, skew_ms, self._scale))

    async def _keep_connected(self, account: StationAccount, station: Station) -> None:
        await station.until(lambda: station.wants_connection)
        await self._clients[account.name].run(gives_up=False)

    def _break_connection(self, station: Station, rng: Random) -> None:
        del rng
        if station.has_network:
            station.lose_network()
            station.regain_network()

    def _tell(self, station_id: str, text: str) -> None:
        """Discard the log line: such lines contain card ids, and thousands of stations write many lines."""
