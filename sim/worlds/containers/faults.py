"""Plays faults on containers with ``docker kill``, ``docker pause`` and ``docker network``. Needs no root."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress

import aiohttp

from nodes.util.http_sessions import direct_session
from sim.scenario.faults import Fault, Partition
from sim.scenario.quantities import BROKER, VEHICLES
from sim.worlds.containers.docker import Container, DockerError, connect, docker, inspected
from sim.worlds.containers.ledger import RUN_LABEL, Ledger
from sim.worlds.process import gather_all

_RESTART_S = 120.0
"""Time limit for a node to become ready after a kill."""
_POLL_S = 0.1
_Side = tuple[int, ...]
"""A host's group in each active partition."""


class ContainerFaults:
    """Keeps each container in the state that the active faults demand, so that faults may overlap.

    Docker's restart policies don't start a container that ``docker kill`` has ended. In a partition, the hosts that the
    vehicles can reach stay in their networks. Each other group moves to an internal network, without published ports.
    """

    def __init__(self, hosts: Mapping[str, Container], urls: Mapping[str, str], ledger: Ledger) -> None:
        """``hosts`` has the container of each node, and of ``broker``. ``urls`` has the nodes' addresses.

        The caller undoes the ``ledger`` at the end, which removes the temporary networks.
        """
        self._hosts = hosts
        self._urls = urls
        self._ledger = ledger
        self._active: list[Fault] = []
        self._islands: dict[str, str] = {}
        """The temporary network of each host that is cut off from the vehicles."""
        self._networks: dict[_Side, str] = {}
        self._locks = {host: asyncio.Lock() for host in hosts}
        self._network_lock = asyncio.Lock()
        self._disturbed: set[str] = set()
        self._changes: set[asyncio.Task[None]] = set()

    async def inject(self, fault: Fault, hold: Callable[[], Awaitable[None]]) -> None:
        """Begin a fault, wait for ``hold``, and end the fault. Raises ``DockerError``."""
        self._active.append(fault)
        for host in filter(self._is_hit, self._hosts):
            self._ledger.note(self._hosts[host])
        await self._begin_and_hold(fault, hold)
        self._active.remove(fault)
        await self._change(fault)
        self._forget_mended()
        if fault.kind == "crash" and fault.on_node is not None:
            await self._wait_until_ready(fault.on_node)

    async def end_all(self) -> None:
        """End all faults, also those that an interruption has left. Raises ``DockerError``."""
        self._active.clear()
        await asyncio.gather(*self._changes, return_exceptions=True)
        await gather_all([self._rearrange_networks(), *map(self._set_state, self._disturbed)])
        self._forget_mended()

    async def wait_for_nodes(self) -> None:
        """Wait until all nodes that were killed or paused answer again. Raises ``DockerError``."""
        await gather_all(self._wait_until_ready(host) for host in self._disturbed if host in self._urls)

    async def _begin_and_hold(self, fault: Fault, hold: Callable[[], Awaitable[None]]) -> None:
        """Start ``hold`` with the command that breaks the host. Docker returns only long after the effect."""
        takes_effect = asyncio.Event()

        async def hold_from_effect() -> None:
            await takes_effect.wait()
            await hold()

        holding = asyncio.create_task(hold_from_effect())
        try:
            await self._change(fault, takes_effect.set)
            takes_effect.set()  # another fault may have broken the host already
            await holding
        finally:
            holding.cancel()

    async def _change(self, fault: Fault, on_effect: Callable[[], None] = lambda: None) -> None:
        """Apply the beginning or end of a fault. A cancelled caller leaves no change half done."""
        if isinstance(fault, Partition):
            change = asyncio.create_task(self._rearrange_networks(on_effect))
        else:
            change = asyncio.create_task(self._set_state(_victim(fault), on_effect))
        self._changes.add(change)
        change.add_done_callback(self._changes.discard)
        await asyncio.shield(change)

    def _is_hit(self, host: str) -> bool:
        """Whether an active fault kills, pauses or moves a host's container."""
        is_cut_off = any(isinstance(fault, Partition) and fault.cuts(VEHICLES, host) for fault in self._active)
        return is_cut_off or self._wanted_state(host) != "running"

    def _forget_mended(self) -> None:
        if any(not change.done() for change in self._changes):
            return  # another fault is just ending, and its end comes here again
        for host, container in self._hosts.items():
            if not self._is_hit(host):
                self._ledger.forget(container)

    def _wanted_state(self, host: str) -> str:
        signals = {fault.traits.signal for fault in self._active if fault.traits.signal and _victim(fault) == host}
        if "kill" in signals:
            return "exited"
        return "paused" if signals else "running"

    async def _set_state(self, host: str, on_effect: Callable[[], None] = lambda: None) -> None:
        """Kill, start, pause or resume a container, until it has the state that the active faults demand."""
        container_id = self._hosts[host].id
        self._disturbed.add(host)
        async with self._locks[host]:
            wanted = self._wanted_state(host)
            (container,) = await inspected(container_id)
            if container.state == wanted:
                return
            on_effect()
            if wanted == "exited":
                await docker("kill", container_id)
                return
            if container.state == "paused":
                await docker("unpause", container_id)
            elif container.state != "running":
                await docker("start", container_id)
            if wanted == "paused":
                await docker("pause", container_id)

    async def _rearrange_networks(self, on_effect: Callable[[], None] = lambda: None) -> None:
        """Move each container to the network of the hosts that it may reach in all active partitions."""
        async with self._network_lock:
            partitions = [fault for fault in self._active if isinstance(fault, Partition)]
            islands = {}
            for host in self._hosts:
                if any(partition.cuts(VEHICLES, host) for partition in partitions):
                    islands[host] = await self._network_of(tuple(partition.group_of(host) for partition in partitions))
            moving = [host for host in self._hosts if islands.get(host) != self._islands.get(host)]
            on_effect()
            await gather_all(self._move(host, islands.get(host)) for host in moving)

    async def _network_of(self, side: _Side) -> str:
        if side not in self._networks:
            name = f"{self._ledger.name}-partition-{len(self._networks)}"
            await docker("network", "create", "--internal", f"--label={RUN_LABEL}={self._ledger.name}", name)
            self._networks[side] = name
        return self._networks[side]

    async def _move(self, host: str, island: str | None) -> None:
        """Move a container to a temporary network, or with None back to its own networks. The host names stay."""
        container = self._hosts[host]
        own = container.networks
        for network in [self._islands[host]] if host in self._islands else own:
            await docker("network", "disconnect", network, container.id)
        if island is None:
            del self._islands[host]
        else:
            self._islands[host] = island
        all_names = [name for names in own.values() for name in names]
        for network, names in (own if island is None else {island: all_names}).items():
            await connect(container.id, network, names)

    async def _wait_until_ready(self, node_id: str) -> None:
        """Wait until a restarted node answers, unless another fault keeps the node from answering."""
        until_s = time.monotonic() + _RESTART_S
        async with direct_session(timeout=aiohttp.ClientTimeout(total=5)) as session:
            while self._wanted_state(node_id) == "running" and node_id not in self._islands:
                with suppress(aiohttp.ClientError, TimeoutError):
                    async with session.get(f"{self._urls[node_id]}/healthz"):
                        return
                if time.monotonic() > until_s:
                    raise DockerError(f"{node_id} does not answer {_RESTART_S:.0f} s after its container was started")
                await asyncio.sleep(_POLL_S)


def _victim(fault: Fault) -> str:
    return fault.on_node or BROKER
