"""Reads real nodes for the record of the nodes over time."""

import asyncio
import re
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

import aiohttp
from pydantic import TypeAdapter

from nodes.features.load_tests.activity import Activity
from nodes.util.http_sessions import direct_session
from sim.measure.gossip_counts import counters_in
from sim.runs.node_recorder import Counters, NodeRecorder
from sim.runs.run_folder import RunFolder
from sim.scenario.schema import Scenario
from sim.worlds.containers.own_world import ComposeWorld
from sim.worlds.local import LocalWorld
from sim.worlds.process import resident_bytes, resource_usage
from sim.worlds.remote import RemoteWorld
from sim.worlds.standbys import StandbyWorld

_METRIC = re.compile(r"^process_(\w+) (\S+)$", re.MULTILINE)
_TIMEOUT_S_MAX = 5.0
_EARLY_S = 0.03
"""How long before a step's end the nodes are read, because crowds and faults tend to begin exactly with the next step."""


class RealSampler:
    """Reads each node's activity and ``/metrics`` at the end of each step. A node that doesn't respond leaves a gap.

    The system tells the CPU time and memory of a local node, also while the node is too busy to respond. A process
    counts from when it is ready, because its start is no load. Only the proxy knows which process of a node with a
    standby serves, so such a node is asked like a remote node.
    """

    def __init__(self, world: LocalWorld | ComposeWorld | RemoteWorld, scenario: Scenario, scale: float) -> None:
        self._world = world
        self._recorder = NodeRecorder(scenario, list(world.urls), scale)
        self._activity = TypeAdapter(Activity)
        self._start_s: float | None = None

    async def prepare(self) -> None:
        """Read the nodes' activity before the load, so that a crowd of the first moment is told from earlier requests."""
        async with self._session() as session:
            await self._read_all_activity(session)

    @asynccontextmanager
    async def recording(self, folder: RunFolder) -> AsyncIterator[None]:
        """Read the nodes from now until the load or the context ends, and then write the record into the run's folder."""
        self._start_s = time.monotonic()
        sampling = asyncio.ensure_future(self._take_samples())
        try:
            yield
        finally:
            sampling.cancel()
            await asyncio.wait([sampling])
            self._recorder.record.write(folder.steps)
        if not sampling.cancelled():
            sampling.result()

    def _now_s(self) -> float:
        return 0.0 if self._start_s is None else time.monotonic() - self._start_s

    async def _take_samples(self) -> None:
        recorder = self._recorder
        async with self._session() as session:
            recorder.begin(await self._read_all_counters(session))
            for end_s in recorder.ends_s:
                await asyncio.sleep(end_s - _EARLY_S - self._now_s())
                counters, _ = await asyncio.gather(self._read_all_counters(session), self._read_all_activity(session))
                recorder.end_step(end_s, counters)

    def _session(self) -> aiohttp.ClientSession:
        timeout = aiohttp.ClientTimeout(total=min(_TIMEOUT_S_MAX, self._recorder.record.step_s))
        return direct_session(timeout=timeout, headers=self._world.credentials.operator)

    async def _read_all_activity(self, session: aiohttp.ClientSession) -> None:
        await asyncio.gather(*(self._read_activity(session, node_id) for node_id in self._world.urls))

    async def _read_activity(self, session: aiohttp.ClientSession, node_id: str) -> None:
        path = f"/v1/load-tests/activity?after={self._recorder.last_period(node_id)}"
        text = await self._get(session, node_id, path)
        with suppress(ValueError):  # no response, or that of another kind of server
            self._recorder.add_activity(node_id, self._now_s(), self._activity.validate_json(text))

    async def _read_all_counters(self, session: aiohttp.ClientSession) -> dict[str, Counters]:
        found = await asyncio.gather(*(self._read_counters(session, node_id) for node_id in self._world.urls))
        return {node_id: counters for node_id, counters in zip(self._world.urls, found, strict=True) if counters}

    async def _read_counters(self, session: aiohttp.ClientSession, node_id: str) -> Counters | None:
        world = self._world
        if not isinstance(world, LocalWorld) or isinstance(world, StandbyWorld):
            return self._counters_in(await self._get(session, node_id, "/metrics"))
        pid = world.ready_pid(node_id)
        if not pid or not (used := resource_usage(pid)):
            return None
        counters = Counters(self._now_s(), pid, used["cpu_s"], None, resident_bytes(pid))
        if len(world.urls) > 1 and (metrics := await self._get(session, node_id, "/metrics")):
            return counters._replace(messages=counters_in(metrics))
        return counters

    async def _get(self, session: aiohttp.ClientSession, node_id: str, path: str) -> str:
        """Return a node's response, or an empty text if there is none."""
        try:
            async with session.get(self._world.urls[node_id] + path, raise_for_status=True) as response:
                return await response.text()
        except aiohttp.ClientError, TimeoutError, ValueError:
            return ""

    def _counters_in(self, text: str) -> Counters | None:
        try:
            metrics = {name: float(value) for name, value in _METRIC.findall(text)}
            cpu_s = metrics["cpu_seconds_total"]
            memory_bytes = metrics.get("resident_memory_bytes")
            return Counters(self._now_s(), metrics.get("start_time_seconds"), cpu_s, counters_in(text), memory_bytes)
        except KeyError, ValueError:
            return None
