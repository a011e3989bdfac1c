"""A network of real processes on this machine: a broker and N nodes, on free ports or each in its own network
namespace.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import aiohttp
import orjson

from nodes.util.clocks import ClockRate
from nodes.util.http_sessions import direct_session
from sim.city.city import City
from sim.city.site_power.power_setup import own_schedulers
from sim.engine.processes.python import usable_cores
from sim.records.archives import FOLDER
from sim.scenario.faults import BrokerFault, Fault, OneWay, Partition
from sim.scenario.quantities import BROKER
from sim.worlds.credentials import Credentials
from sim.worlds.namespaces import Namespaces
from sim.worlds.process import (
    BrokerKind,
    Child,
    ChildError,
    Mosquitto,
    find_mosquitto,
    free_port,
    gather_all,
    resource_usage,
)
from sim.worlds.rabbitmq import RabbitCluster

_HEAD_START_S = 0.5
_STARTS_PER_CORE = 2
"""Number of nodes per core that start at the same time.

Each start has a time limit, so a node must not compete with all the others.
"""
_MEETING_S = 30.0
_MEETING_PER_NODE_S = 3.0
"""Time limit per node for a large network's nodes to learn their points.

The total limit grows with the network because each node asks every other node.
"""


class LocalWorld:
    """Starts and stops the processes of a run, and injects faults.

    ``folder`` gets each node's points file, database and log. With ``namespaces`` each process runs in the namespace
    with the process's name. The nodes get ``variables`` in their environment.
    """

    is_own = True
    """Whether the run starts and stops the nodes."""

    def __init__(
        self,
        city: City,
        folder: Path,
        *,
        cluster: str = "recarga",
        broker: BrokerKind = BrokerKind.EMBEDDED,
        namespaces: Namespaces | None = None,
        strategy: str = "mailbox",
        keep_history_s: int | None = None,
        variables: Mapping[str, str] | None = None,
        node_options: Sequence[str] = (),
    ) -> None:
        self.urls: dict[str, str] = {}
        self.credentials = Credentials()
        """No tokens: the nodes have no keys."""
        self._city = city
        self._folder = folder
        self._civil_time = folder / "civil_time.json"
        self._cluster = cluster
        self._kind = broker
        self._namespaces = namespaces
        self._strategy = strategy
        self._keep_history_s = keep_history_s
        self._variables = variables or {}
        self._node_options = node_options
        self._brokers: list[Child] = []
        """The broker, or the members of its cluster."""
        self._rabbitmq: RabbitCluster | None = None
        self._nodes: dict[str, Child] = {}
        self._watchers: list[asyncio.Task[None]] = []

    async def start(
        self, *, civil_ms: int | None = None, ports: Sequence[int] = (), on_started: Callable[[int], None] | None = None
    ) -> None:
        """Start the broker, then all nodes. Raises ``ChildError`` after stopping everything again.

        With ``civil_ms`` the nodes' civil time is stopped at that value until ``start_clock``; without, it is the
        machine's. ``on_started`` is called after each wave, with the number of nodes that have started.
        """
        self._folder.mkdir(parents=True, exist_ok=True)
        if civil_ms is not None:
            ClockRate(wall_ms=0, civil_ms=civil_ms, factor=0.0).write(self._civil_time)
        try:
            broker_urls = [f"mqtt://{self._address('broker')}:{port}" for port in await self._start_broker()]
            chosen = list(ports) or [free_port() for _ in self._city.node_ids]
            self.urls = {
                node_id: f"http://{self._address(node_id)}:{port}"
                for node_id, port in zip(self._city.node_ids, chosen, strict=True)
            }
            ports_by_node = dict(zip(self._city.node_ids, chosen, strict=True))
            await self._start_nodes(ports_by_node, broker_urls, on_started)
        except BaseException:
            await self.stop()
            raise
        self._watchers = [asyncio.ensure_future(child.ended()) for child in self._children()]

    def start_clock(self, *, wall_ms: int, civil_ms: int, factor: float) -> None:
        """Start the nodes' civil time, which is ``civil_ms`` at ``wall_ms`` and runs at ``factor`` times real speed."""
        ClockRate(wall_ms=wall_ms, civil_ms=civil_ms, factor=factor).write(self._civil_time)

    def starts_in_s(self, civil_ms: int) -> float:
        """Return how many wall-clock seconds from now the run can begin: all nodes will have read the clock's
        settings.
        """
        del civil_ms
        return _HEAD_START_S

    async def failed(self) -> None:
        """Wait until a process ends unexpectedly, and raise ``ChildError`` then."""
        done, _ = await asyncio.wait(self._watchers, return_when=asyncio.FIRST_COMPLETED)
        for watcher in done:
            watcher.result()

    async def wait_until_ready(self, timeout_s: float | None = None) -> None:
        """Wait until every node holds its share of the points. Raises ``ChildError`` after ``timeout_s``.

        The default timeout grows with the number of nodes.
        """
        if timeout_s is None:
            timeout_s = max(_MEETING_S, _MEETING_PER_NODE_S * len(self.urls))
        await wait_until_points_are_known(self.urls, len(self._city.points), timeout_s, {})

    async def inject(self, fault: Fault, hold: Callable[[], Awaitable[None]]) -> None:
        """Begin a fault, wait for ``hold``, and end the fault."""
        if isinstance(fault, Partition | OneWay):
            await self._partition(fault, hold)
            return
        children = self._hit_by(fault)
        if fault.traits.signal == "kill":
            await gather_all(child.kill() for child in children)
            await hold()
            await gather_all(child.start() for child in children)
            return
        for child in children:
            child.pause()
        try:
            await hold()
        finally:
            for child in children:
                child.resume()

    async def stop(self) -> dict[str, int]:
        """Stop the nodes, then the broker. Returns the nodes' exit codes."""
        for watcher in self._watchers:
            watcher.cancel()
        await asyncio.gather(*self._watchers, return_exceptions=True)
        codes = dict(zip(self._nodes, await gather_all(child.stop() for child in self._nodes.values()), strict=True))
        if self._rabbitmq is not None:
            await self._rabbitmq.stop()
        elif self._brokers:
            await self._brokers[0].stop()
        return codes

    def resource_usage(self) -> dict[str, Any]:
        """Return CPU time and memory of the running processes, by name."""
        return {child.name: resource_usage(child.pid) for child in self._children()}

    async def measure_usage(self) -> dict[str, Any]:
        """Return the result of ``resource_usage``, in the awaitable form that all worlds offer."""
        return self.resource_usage()

    @property
    def breakable(self) -> list[str]:
        """The hosts on which this world can play faults."""
        return [*self.urls, BROKER]

    def pids(self) -> dict[str, int | None]:
        """Return the process ids, by name."""
        return {child.name: child.pid for child in self._children()}

    def ready_pid(self, node_id: str) -> int | None:
        """Return the id of a node's process, or None while the node is down or starting."""
        node = self._nodes[node_id]
        return node.pid if node.is_ready else None

    def _children(self) -> list[Child]:
        return [*self._brokers, *self._nodes.values()]

    def _hit_by(self, fault: Fault) -> list[Child]:
        """Return the processes that a fault affects."""
        if fault.on_node is not None:
            return [self._nodes[fault.on_node]]
        if isinstance(fault, BrokerFault) and fault.member is not None and len(self._brokers) > 1:
            return [self._brokers[fault.member - 1]]
        return self._brokers

    async def _partition(self, fault: Partition | OneWay, hold: Callable[[], Awaitable[None]]) -> None:
        assert self._namespaces is not None
        hosts = self._namespaces.hosts
        pairs = [(one, other) for one in hosts for other in hosts if one != other and fault.cuts(one, other)]
        await self._namespaces.cut(pairs)
        try:
            await hold()
        finally:
            await self._namespaces.mend(pairs)

    def _address(self, host: str) -> str:
        return "127.0.0.1" if self._namespaces is None else self._namespaces.address(host)

    def _command_prefix(self, host: str) -> list[str]:
        return [] if self._namespaces is None else self._namespaces.prefix(host)

    async def _start_broker(self) -> list[int]:
        """Start the broker, or all members of the broker's cluster, and return the ports."""
        if self._kind is BrokerKind.RABBITMQ:
            folder = self._folder / "rabbitmq"
            self._rabbitmq = RabbitCluster(self._address("broker"), folder, self._command_prefix("broker"))
            self._brokers = self._rabbitmq.members
            await self._rabbitmq.start()
            return self._rabbitmq.ports
        port = free_port()
        self._brokers = [self._create_broker(port)]
        await self._brokers[0].start()
        return [port]

    def _create_broker(self, port: int) -> Child:
        address = self._address("broker")
        prefix = self._command_prefix("broker")
        if self._kind is BrokerKind.EMBEDDED:
            arguments = ["broker", "--host", address, "--port", str(port)]
            return Child("broker", arguments, self._folder / "broker.log", prefix)
        program = find_mosquitto()
        if program is None:
            raise ChildError("mosquitto is not installed")
        return Mosquitto(program, address, port, self._folder, prefix)

    async def _start_nodes(
        self, ports: dict[str, int], broker_urls: Sequence[str], on_started: Callable[[int], None] | None
    ) -> None:
        for node_id, port in ports.items():
            arguments = [*self._prepare_node(node_id, broker_urls), "--port", str(port)]
            log = self._folder / f"{node_id}.log"
            self._nodes[node_id] = Child(node_id, arguments, log, self._command_prefix(node_id))
            self._nodes[node_id].variables = self._variables
        children = list(self._nodes.values())
        wave = _STARTS_PER_CORE * usable_cores()
        for first in range(0, len(children), wave):
            await gather_all(child.start() for child in children[first : first + wave])
            if on_started is not None:
                on_started(min(first + wave, len(children)))

    def _prepare_node(self, node_id: str, broker_urls: Sequence[str]) -> list[str]:
        """Write a node's points file, and return its arguments, without the port."""
        points = self._folder / f"{node_id}.points.json"
        log = self._folder / f"{node_id}.log"
        if points.exists() and not log.exists():
            raise ChildError(f"{points}: is not from an earlier start of this node; choose another folder")
        log.touch()
        points.write_bytes(orjson.dumps(self._city.files[node_id], option=orjson.OPT_INDENT_2))
        arguments = ["node", "--id", node_id, "--host", self._address(node_id)]
        arguments += ["--data", str(self._folder)]
        first = self._city.node_ids.index(node_id) % len(broker_urls)  # the nodes spread over a cluster's members
        for url in (*broker_urls[first:], *broker_urls[:first]):
            arguments += ["--broker", url]
        arguments += ["--points", str(points), "--cluster", self._cluster, "--strategy", self._strategy]
        for name, source in own_schedulers(self._city, node_id).items():
            arguments += ["--scheduler", f"{name}={source}"]
        for peer_id, url in self.urls.items():
            if peer_id != node_id:
                arguments += ["--peer", f"{peer_id}={url}"]
        arguments += self._node_options
        if self._keep_history_s is not None:
            arguments += ["--keep-history", f"{self._keep_history_s}s", "--archive", str(self._folder / FOLDER)]
        if self._civil_time.exists():
            arguments += ["--civil-time", str(self._civil_time)]
        else:
            arguments.append("--trust-clock")  # a sample network's folder may be weeks old
        return arguments


async def wait_until_points_are_known(
    urls: Mapping[str, str], total: int, timeout_s: float, headers: Mapping[str, str]
) -> None:
    """Wait until every node holds its share of a network's points. Raises ``ChildError`` after ``timeout_s``."""
    deadline_s = time.monotonic() + timeout_s
    async with direct_session(headers=headers) as session:
        for node_id, url in urls.items():
            while not await _has_its_share(session, url, len(urls), total):
                if time.monotonic() > deadline_s:
                    raise ChildError(f"{node_id} did not learn of all {total} points within {timeout_s:.0f} s")
                await asyncio.sleep(0.05)


async def _has_its_share(session: aiohttp.ClientSession, url: str, nodes: int, points: int) -> bool:
    with suppress(aiohttp.ClientError, TimeoutError):
        async with session.get(f"{url}/v1/nodes") as response:
            response.raise_for_status()
            items = (await response.json())["items"]
        has_all = sum(item["points_seen"] for item in items) >= points
        return has_all or (len(items) == nodes and all(item.get("loaded") for item in items))
    return False
