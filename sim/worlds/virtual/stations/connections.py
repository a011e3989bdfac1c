"""Simulated WebSocket connections between charging stations and nodes, with latency, breaks and lost messages."""

import asyncio
from collections.abc import Callable, Mapping
from random import Random
from typing import Any

from nodes.errors import NodeBusy
from nodes.features.stations.ocpp.connection import Connection
from nodes.util.backoff import backoff
from sim.city.charger.station import ABNORMAL_CLOSURE, Station
from sim.scenario.quantities import VEHICLES
from sim.worlds.virtual.connections import Stream
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.network import Network

_CONNECT_S = 10.0
"""How long a station waits for a connection."""
_PING_S = (20.0, 40.0)
"""Range of the time until either end notices that the other end is gone.

Pings are sent every 20 s, and have 20 s for the response.
"""
_RETRY_S = (0.5, 60.0)
"""First and longest pause before a station connects again."""
_CALL = "[2,"
_RESULT = "[3,"
"""Prefix of an OCPP result message, as ``_CALL`` is the prefix of a call."""
_OF_TRANSACTIONS = ('"StartTransaction"', '"StopTransaction"', '"Started"', '"Ended"')
"""Words that identify messages about the beginning or end of a transaction."""
_STABLE_S = 10.0
"""Lifetime from which a connection counts as stable, so that the station reconnects quickly."""
_STORED_S = 300.0
"""Time after a message by which a surviving node process has stored the message, however slow the disk is."""


class StationConnections:
    """Keeps stations connected with their nodes, and knows all connections."""

    def __init__(self, network: Network, hosts: Mapping[str, Host], tell: Callable[[str, str], None]) -> None:
        """``hosts`` has each node's current machine.

        ``tell`` is called with the station's id and each arriving message.
        """
        self._tell = tell
        self._network = network
        self._hosts = hosts
        self._open: dict[StationConnection, None] = {}
        self._latest: dict[Station, StationConnection] = {}
        self.received: set[tuple[str, str]] = set()
        """Station id and message id of the last message before each hang-up, if the node received the message and
        had time to store it.
        """

    async def keep_connected(self, station: Station, node_id: str, rng: Random) -> None:
        """Connect a station whenever the station wants a connection, with growing pauses after failures."""
        loop = self._network.loop
        failures = 0
        while True:
            await station.until(lambda: station.wants_connection)
            await asyncio.sleep(rng.uniform(0.5, 1) * backoff(*_RETRY_S, failures))
            began_s = loop.time()
            if station.wants_connection:
                connection = StationConnection(
                    self._network, self._hosts[node_id], station, rng, self._open.pop, self._tell
                )
                connection.on_received = self.received.add
                self._open[connection] = None
                self._latest[station] = connection
                await connection.run()
            is_stable = loop.time() - began_s > _CONNECT_S + _STABLE_S
            failures = 0 if is_stable else failures + 1

    def working(self, station: Station) -> StationConnection | None:
        """Return a station's connection, or None if the station and its node can't talk now."""
        connection = self._latest.get(station)
        if connection is None or connection not in self._open:
            return None
        return connection if connection.is_of(station) and connection.is_working else None

    def lose_next(self, station: Station, *, is_answered: bool) -> None:
        """Break a station's connection at the next message about the beginning or end of a transaction.

        The message is lost; with ``is_answered``, the node's response is lost instead.
        """
        for connection in self._open:
            if connection.is_of(station):
                connection.loses = "response" if is_answered else "call"

    def expect_silence(self, machine: str) -> None:
        """Handle a frozen process on a machine: the connected stations hang up if their pings go unanswered."""
        for connection in self._open:
            if connection.machine == machine:
                connection.end_if_frozen()

    def break_all(self, machine: str) -> None:
        """Reset all connections of a machine whose process has died, as the kernel does."""
        for connection in list(self._open):
            if connection.machine == machine:
                connection.reset()


class StationConnection:
    """A connection between a station and its node.

    Each direction is a TCP stream: in order, and late rather than never.
    """

    def __init__(
        self,
        network: Network,
        host: Host,
        station: Station,
        rng: Random,
        on_end: Callable[[StationConnection], Any],
        tell: Callable[[str, str], None],
    ) -> None:
        self._tell = tell
        self.machine = host.machine
        self._network = network
        self._host = host
        self._process = host.starts
        """Number of the node's process."""
        self._station = station
        self._rng = rng
        self._on_end = on_end
        self._up = Stream(network, VEHICLES, host.machine)
        self._down = Stream(network, host.machine, VEHICLES)
        self._at_node: Connection | None = None
        self._at_station: Connection | None = None
        self._is_watched = False
        self._last_arrived: str | None = None
        """The station's last message that has reached the node."""
        self.on_received: Callable[[tuple[str, str]], None] = lambda _: None
        """Called with each new entry for ``StationConnections.received``."""
        self.loses: str | None = None
        """The kind of message to lose next, together with the connection: a ``call`` of the station, or a
        ``response``.
        """
        self._is_losing = False
        """Whether the message to lose is under way."""
        self._over: asyncio.Future[None] = network.loop.create_future()
        """Done when the station knows that the connection has ended, or was never established."""

    def is_of(self, station: Station) -> bool:
        """Whether this is the station's current connection."""
        return self._station is station and self._at_station is not None

    @property
    def is_working(self) -> bool:
        """Whether messages get through in both directions, and the node runs."""
        is_cut = self._up.is_cut or self._down.is_cut
        return self._station.uplink.is_online and self._has_node and self._is_node_running and not is_cut

    @property
    def _is_node_running(self) -> bool:
        """Whether the process that accepted the connection is still the node, and isn't suspended."""
        host = self._host
        return host.is_listening and host.starts == self._process and not host.is_retired and not host.is_paused

    async def run(self) -> None:
        """Connect, and wait until the connection has ended."""
        timer = self._network.loop.call_later(_CONNECT_S, self._give_up)
        self._up.send(f"{self._station.model.id} connect", self._accept)
        try:
            await self._over
        finally:
            timer.cancel()
            self._on_end(self)

    def reset(self) -> None:
        """Reset the connection after the node's process has died.

        Behind a partition, only the station's pings reveal this.
        """
        self._at_node = None
        if self._host.is_retired:
            self._down.close()  # its machine is cut off from stations for good (``FencedOffHost``)
        if self._down.is_cut:
            self._after_pings(self._end_at_station)
        else:
            label = f"{self._station.model.id} reset"
            self._network.carry(self.machine, VEHICLES, label, self._end_at_station, reliable=True)

    def end_if_frozen(self) -> None:
        """Let the station end the connection after its pings, unless the node's process has woken by then."""
        self._after_pings(lambda: self._end_at_station() if self._host.is_paused else None)

    def _give_up(self) -> None:
        if self._at_station is None:
            self._end_at_station()

    # At the node

    def _accept(self) -> None:
        if self._host.is_listening and self._host.starts == self._process:
            self._call_node(self._connect_node)
        else:
            self._down.send(f"{self._station.model.id} refuse", self._end_at_station)

    def _call_node(self, callback: Callable[..., None], *arguments: Any) -> None:
        """Run the node's handler of a message, a connect or a disconnect when the CPU gets to it. The order is kept."""
        host = self._host
        cpu = self._host.disk.cpu
        if cpu is None:
            host.call_in_process(callback, *arguments)
        else:
            cpu.run(cpu.ocpp_us, host.call_in_process, callback, *arguments)

    def _connect_node(self) -> None:
        node = self._host.node
        station = self._station
        assert node is not None
        self._down.send(f"{station.model.id} accept", self._connect_station)
        try:
            self._at_node = node.stations.connect(station.model.id, station.dialect.version, _NodeLink(self))
        except NodeBusy:
            self._down.send(f"{station.model.id} close", self._end_at_station)

    def send_down(self, text: str) -> None:
        """Send a message of the node."""
        if self._host.is_superseded and text.startswith((_CALL, _RESULT)):
            self._host.report_act(f"sent {self._station.model.id} {text:.100}")
        self._down.send(self._station.model.id, self._arrive_at_station, text)
        self._watch()

    def close_down(self) -> None:
        """Let the node close the connection."""
        self._down.send(f"{self._station.model.id} close", self._end_at_station)
        self._watch()

    @property
    def _has_node(self) -> bool:
        """Whether the node's process still knows the connection."""
        return self._at_node is not None and self._host.is_listening and self._host.starts == self._process

    def _arrive_at_node(self, text: str) -> None:
        if self._is_losing and self.loses == "call" and text.startswith(_CALL):
            self._break()
        elif self._at_node is not None and self._has_node:
            self._tell(self._station.model.id, f"> {text}")
            self._last_arrived = text
            self._call_node(self._at_node.receive, text)

    def _hang_up_at_node(self) -> None:
        """Handle the arrival of the station's close, which follows all messages that the station sent."""
        if self._last_arrived is not None and self._has_node:
            context = self._network.context
            self._network.loop.call_later(_STORED_S, self._confirm, self._last_arrived, context=context)
        self._end_at_node()

    def _confirm(self, text: str) -> None:
        if self._is_node_running and text.startswith(_CALL):
            self.on_received((self._station.model.id, text.split('"')[1]))

    def _end_at_node(self) -> None:
        """Tell the node that the connection has ended."""
        if self._at_node is not None and self._has_node:
            connection = self._at_node
            self._at_node = None
            self._call_node(self._disconnect_node, connection)

    def _disconnect_node(self, connection: Connection) -> None:
        node = self._host.node
        assert node is not None
        node.stations.disconnected(self._station.model.id, connection)

    # At the station

    def _connect_station(self) -> None:
        if self._over.done():
            return
        if self._station.wants_connection:
            self._at_station = self._station.connect(_StationLink(self))
        else:
            self._end_at_station()

    def send_up(self, text: str) -> None:
        """Send a message of the station."""
        self._is_losing = self.loses is not None and any(word in text for word in _OF_TRANSACTIONS)
        self._up.send(self._station.model.id, self._arrive_at_node, text)
        self._watch()

    def close_up(self, code: int) -> None:
        """Let the station close the connection. After an abnormal closure, the node notices by its pings only."""
        if code == ABNORMAL_CLOSURE:
            if self._rng.random() < 0.5:  # else what is under way still arrives
                self._up.close()
            self._after_pings(self._end_at_node)
        else:
            self._up.send(f"{self._station.model.id} close", self._hang_up_at_node)
        self._end_at_station()

    def _arrive_at_station(self, text: str) -> None:
        if self._is_losing and self.loses == "response" and text.startswith(_RESULT):
            self._break()
        elif self._at_station is not None and not self._at_station.ended.done():
            self._tell(self._station.model.id, f"< {text}")
            self._at_station.receive(text)

    def _end_at_station(self) -> None:
        if self._over.done():
            return
        self._over.set_result(None)
        self._down.close()
        if self._at_station is not None:
            self._at_station.end()
        self._up.send(f"{self._station.model.id} closed", self._end_at_node)
        self._after_pings(self._end_at_node)

    def _break(self) -> None:
        self.loses = None
        if self._station.has_network:
            self._station.lose_network()
            self._station.regain_network()

    # Partitions

    def _watch(self) -> None:
        """Start the ping timeout if a partition blocks the connection.

        A partition that outlasts the pings ends the connection.
        """
        if not self._is_watched and self._up.is_cut:
            self._is_watched = True
            self._after_pings(self._end_if_cut)

    def _end_if_cut(self) -> None:
        self._is_watched = False
        if self._up.is_cut:
            self._end_at_station()
            self._end_at_node()
        else:
            self._up.flush()
            self._down.flush()

    def _after_pings(self, callback: Callable[[], None]) -> None:
        self._network.loop.call_later(self._rng.uniform(*_PING_S), callback, context=self._network.context)


class _NodeLink:
    """The node's end of a connection."""

    def __init__(self, connection: StationConnection) -> None:
        self._connection = connection

    def send(self, text: str) -> None:
        self._connection.send_down(text)

    def close(self, code: int, reason: str) -> None:
        del code, reason
        self._connection.close_down()


class _StationLink:
    """The station's end of a connection."""

    def __init__(self, connection: StationConnection) -> None:
        self._connection = connection

    def send(self, text: str) -> None:
        self._connection.send_up(text)

    def close(self, code: int, reason: str) -> None:
        del reason
        self._connection.close_up(code)
