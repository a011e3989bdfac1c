"""Samples the CPU time and memory of real nodes during the load.

A node is sampled once a second, or 300 times in a longer load.
"""

import asyncio
import re
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import NamedTuple

import aiohttp

from sim.http_sessions import direct_session
from sim.measure.usage import NodeUsage, Usage, usage_step_s
from sim.worlds.containers.own_world import ComposeWorld
from sim.worlds.local import LocalWorld
from sim.worlds.process import resident_bytes, resource_usage
from sim.worlds.remote import RemoteWorld
from sim.worlds.standbys import StandbyWorld

_METRIC = re.compile(r"^process_(\w+) (\S+)$", re.MULTILINE)


class _Sample(NamedTuple):
    """The figures of a process at one moment of the monotonic clock."""

    at_s: float
    cpu_s: float
    memory_bytes: float | None
    process: float | None
    """What tells the process from the node's next one: its id, or its start time."""


class UsageWatch:
    """A sampler that asks the system about local nodes, which doesn't disturb them, and reads other nodes' ``/metrics``.

    A process is sampled from when it is ready, because its start is no load. A node with a standby is asked for its
    ``/metrics`` too, because only its proxy knows which process serves.
    """

    def __init__(self, world: LocalWorld | ComposeWorld | RemoteWorld, load_s: float) -> None:
        self._world = world
        self._load_s = load_s
        self._usage = Usage(usage_step_s(load_s), {node_id: NodeUsage() for node_id in world.urls})
        self._latest: dict[str, _Sample] = {}

    @asynccontextmanager
    async def recording(self, path: Path) -> AsyncIterator[None]:
        """Take samples from now until the load or the context ends, and then write them into a file."""
        sampling = asyncio.ensure_future(self._take_samples())
        try:
            yield
        finally:
            sampling.cancel()
            await asyncio.wait([sampling])
            self._usage.write(path)
        if not sampling.cancelled():
            sampling.result()

    async def _take_samples(self) -> None:
        start_s = time.monotonic()
        step_s = self._usage.step_s
        timeout = aiohttp.ClientTimeout(total=max(1.0, step_s))
        async with direct_session(timeout=timeout, headers=self._world.credentials.operator) as session:
            for step in range(round(self._load_s / step_s) + 1):
                await asyncio.sleep(start_s + step * step_s - time.monotonic())
                samples = await asyncio.gather(*(self._sample(session, node_id) for node_id in self._usage.nodes))
                for node_id, sample in zip(self._usage.nodes, samples, strict=True):
                    if step:
                        self._add_step(self._usage.nodes[node_id], self._latest.get(node_id), sample)
                    if sample is not None:
                        self._latest[node_id] = sample

    def _add_step(self, usage: NodeUsage, before: _Sample | None, after: _Sample | None) -> None:
        cpu_share = None
        if before and after and before.process == after.process and before.cpu_s <= after.cpu_s:
            # A sample that came late is followed by one too soon for the 10 ms in which CPU time is counted.
            passed_s = max(after.at_s - before.at_s, self._usage.step_s)
            cpu_share = round((after.cpu_s - before.cpu_s) / passed_s, 3)
        elif after:
            usage.last_start = len(usage.cpu_share)
        usage.cpu_share.append(cpu_share)
        usage.memory_mb.append(round(after.memory_bytes / 1e6, 1) if after and after.memory_bytes else None)

    async def _sample(self, session: aiohttp.ClientSession, node_id: str) -> _Sample | None:
        if isinstance(self._world, LocalWorld) and not isinstance(self._world, StandbyWorld):
            pid = self._world.ready_pid(node_id)
            used = resource_usage(pid)
            return _Sample(time.monotonic(), used["cpu_s"], resident_bytes(pid), pid) if pid and used else None
        try:
            async with session.get(f"{self._world.urls[node_id]}/metrics", raise_for_status=True) as answer:
                metrics = {name: float(value) for name, value in _METRIC.findall(await answer.text())}
            memory_bytes = metrics.get("resident_memory_bytes")
            return _Sample(
                time.monotonic(), metrics["cpu_seconds_total"], memory_bytes, metrics.get("start_time_seconds")
            )
        except (aiohttp.ClientError, TimeoutError, KeyError, ValueError):
            return None
