"""Counts the traffic between virtual nodes while their points change at a given rate.

For each point, a driver reserves and cancels in turns at the owner, so that no request is forwarded and all traffic is
gossip or anti-entropy. The counts depend on the seed only, not on the machine.
"""

import asyncio
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

import orjson
from simpy import Environment

from nodes.domain.commands import Cancel, Reserve
from nodes.node import Node
from nodes.ports import Message
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.engine.loop import VirtualLoop
from sim.engine.randomness import Randomness
from sim.fleet.fleet import Fleet
from sim.scenario.load import scenario_from_data
from sim.worlds.virtual.world import VirtualWorld

POINTS_PER_NODE = 4
_READY_WITHIN_S = 60.0
_WARMUP_S = 1.0
_HOUR_MS = 3_600_000
_TIMEOUT_MS = 5_000


@dataclass(slots=True)
class Traffic:
    """Counts over all nodes."""

    sent: int = 0
    sent_bytes: int = 0
    received: int = 0
    received_bytes: int = 0
    """Includes a node's own messages, which the broker returns."""
    peer_requests: int = 0
    """HTTP requests between nodes."""
    changes: int = 0
    """Accepted requests of drivers."""


@dataclass(frozen=True, slots=True)
class Figures:
    """The figures of one run."""

    nodes: int
    traffic: Traffic
    seconds: float

    def each(self, count: int) -> float:
        """Return a count per node and second."""
        return count / self.nodes / self.seconds

    @property
    def received_per_point(self) -> float:
        """Messages that a node receives per second, for each point of the network."""
        return self.each(self.traffic.received) / (self.nodes * POINTS_PER_NODE)


def measure(nodes: int, per_point_s: float, seconds: float, seed: int) -> Figures:
    """Run a network for some virtual seconds, with ``per_point_s`` requests per second and point."""
    scenario = {
        "name": "gossip",
        "seed": seed,
        "time": {"duration_s": 3_600},
        "network": {"nodes": nodes, "points_per_node": POINTS_PER_NODE},
        "fleet": {"vehicles": 1},
    }
    with TemporaryDirectory(prefix="recarga-bench-") as path:
        run = _Run(scenario, Path(path), per_point_s, seconds, seed)
        return run.play()


class _Run:
    def __init__(
        self, scenario: dict[str, object], folder: Path, per_point_s: float, seconds: float, seed: int
    ) -> None:
        loaded = scenario_from_data(scenario, "bench").scenario
        self._loop = VirtualLoop(Environment())  # type: ignore[abstract]
        self._city = Fleet(loaded).city
        self._world = VirtualWorld(
            loaded, self._city, folder, self._loop, on_gauges=lambda *_: None, on_copy=lambda _: None
        )
        self._randomness = Randomness(seed)
        self._per_point_s = per_point_s
        self._seconds = seconds
        self._traffic = Traffic()

    def play(self) -> Figures:
        try:
            self._loop.run_until_complete(self._main())
        finally:
            self._world.abort()
        return Figures(len(self._world.hosts), self._traffic, self._seconds)

    async def _main(self) -> None:
        await self._world.start()
        await self._world.wait_until_ready(_READY_WITHIN_S)
        for host in self._world.hosts.values():
            assert host.node is not None
            self._count_traffic(host.node)
        begin_s = self._loop.time()
        driving = [
            asyncio.ensure_future(self._drive(point.id, begin_s)) for point in self._city.points if self._per_point_s
        ]
        await asyncio.sleep(_WARMUP_S)
        self._traffic = Traffic()
        await asyncio.sleep(self._seconds)
        # Without the end of the run.
        counted = self._traffic
        self._traffic = Traffic()
        for task in driving:
            task.cancel()
        await asyncio.gather(*driving, return_exceptions=True)
        await self._world.stop()
        self._traffic = counted

    def _count_traffic(self, node: Node) -> None:
        """Count the node's published and received messages, and its requests to peers."""
        bus = node.bus
        peers = node.peers
        assert bus is not None
        publish = bus.publish
        receive = node.bus_listener.on_message
        ask = peers.ask

        async def published(*messages: Message) -> None:
            self._traffic.sent += len(messages)
            self._traffic.sent_bytes += sum(map(_size, messages))
            await publish(*messages)

        def received(message: Message) -> None:
            self._traffic.received += 1
            self._traffic.received_bytes += _size(message)
            receive(message)

        async def asked(node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
            self._traffic.peer_requests += 1
            return await ask(node_id, url, request, timeout_ms)

        bus.publish = published  # type: ignore[method-assign] # to count the calls
        node.bus_listener.on_message = received  # type: ignore[method-assign] # to count the calls
        peers.ask = asked  # type: ignore[method-assign] # to count the calls

    async def _drive(self, point_id: str, begin_s: float) -> None:
        """Reserve and cancel in turns, at the given rate."""
        rng = self._randomness.stream("driver", point_id)
        owner = point_id.partition(".")[0]
        number = 0
        host = self._world.hosts[owner]
        reservation_id = ""
        while True:
            due_s = begin_s + (number + rng.random()) / self._per_point_s
            await asyncio.sleep(max(0.0, due_s - self._loop.time()))
            number += 1
            start_ms = host.clock.now_ms() + _HOUR_MS
            action = Cancel(reservation_id) if reservation_id else Reserve("ana", start_ms, start_ms + _HOUR_MS)
            request = Request(point_id, action, key=f"{point_id}-{number}")
            response = await self._world.target.ask(owner, request, _TIMEOUT_MS)
            assert response.status in (200, 201), response.body
            self._traffic.changes += 1
            reservation_id = "" if reservation_id else orjson.loads(response.body)["id"]


def _size(message: Message) -> int:
    """Return the bytes of an MQTT 3.1.1 PUBLISH: fixed header, topic, packet id, payload (its section 3.3)."""
    rest = 2 + len(message.topic) + 2 + len(message.payload)
    return 1 + (1 if rest < 128 else 2 if rest < 16_384 else 3) + rest
