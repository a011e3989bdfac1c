"""Reads real nodes for the record of the nodes over time, and for the record of versions."""

import asyncio
import re
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace

import aiohttp
from pydantic import TypeAdapter
from simpy import Event

from nodes.features.load_tests.activity import Activity
from nodes.util.http_sessions import direct_session
from sim.measure.gossip_counts import counters_in
from sim.measure.propagation.readings import Ending
from sim.runs.local_resources import LocalResources
from sim.runs.node_recorder import Counters, NodeRecorder
from sim.runs.run_folder import RunFolder
from sim.runs.version_recorder import VersionRecorder
from sim.scenario.quantities import BROKER, SHARED_CORES, WRITER_SUFFIX
from sim.scenario.schema import Scenario
from sim.worlds.containers.own_world import ComposeWorld
from sim.worlds.local import LocalWorld
from sim.worlds.process import resident_bytes, resource_usage
from sim.worlds.remote import RemoteWorld
from sim.worlds.standbys import StandbyWorld

_METRIC = re.compile(r"^process_(\w+) (\S+)$", re.MULTILINE)
_TIMEOUT_S_MAX = 4.0
_TIMEOUT_STEPS = 0.8
"""The timeout as a share of a step. A node that doesn't respond must not delay the next step's readings."""
_FOLLOW_S = 1.2
"""Longest time between two readings of a node's versions. A killed node takes the entries of that time with it."""
_RETRY_S = 0.1
"""Time after which a node that has stopped answering is asked again. A restarted node records nothing until it is asked."""
_EARLY_S = 0.03
"""How long before a step's end the nodes are read, because crowds and faults tend to begin exactly with the next step."""


class RealSampler:
    """Reads each node's activity and ``/metrics`` at the end of each step. A node that doesn't respond leaves a gap.

    The system tells the CPU time and memory of a local node, also while the node is too busy to respond. A process
    counts from when it is ready, because its start is no load. Only the proxy knows which process of a node with a
    standby serves, so such a node is asked like a remote node. The other resources of a network are measured only beside
    local nodes.
    """

    def __init__(
        self, world: LocalWorld | ComposeWorld | RemoteWorld, scenario: Scenario, scale: float, folder: RunFolder
    ) -> None:
        self._world = world
        self._folder = folder
        self._recorder = NodeRecorder(scenario, list(world.urls), scale)
        self._versions = VersionRecorder(folder.versions)
        self._activity = TypeAdapter(Activity)
        self._start_s = 0.0
        self._first_readings: dict[str, tuple[float, Activity]] = {}
        """The readings before the load, with their times on this machine's clock."""
        self._due_s: dict[str, float] = {}
        """When each node that gives versions must be read again."""
        self._local: LocalResources | None = None
        if isinstance(world, LocalWorld) and not isinstance(world, StandbyWorld):
            self._local = LocalResources(world, self._now_s)

    async def prepare(self, closing: Event) -> None:
        """Read the nodes' activity before the load, so that a crowd of the first moment is told from earlier requests.

        ``closing`` is the event at which the last driver has left, or the remaining drivers are sent away.
        """
        closing.callbacks.append(lambda _: self._recorder.note_departure(self._now_s() + _EARLY_S))

        async def read(node_id: str) -> None:
            if (activity := await self._ask_activity(session, node_id)) is not None:
                self._first_readings[node_id] = time.monotonic(), activity

        async with self._session() as session:
            await asyncio.gather(*map(read, self._world.urls))

    @asynccontextmanager
    async def recording(self, start_ns: int) -> AsyncIterator[None]:
        """Read the nodes until the context ends, and write the records. ``start_ns`` is the history's zero."""
        self._start_s = start_ns / 1e9
        for node_id, (read_s, activity) in self._first_readings.items():
            self._add(node_id, read_s - self._start_s, activity)
        async with self._session() as session:
            tasks = [asyncio.ensure_future(self._follow(session, node_id)) for node_id in self._due_s]
            tasks.append(asyncio.ensure_future(self._take_samples(session)))
            try:
                yield
            finally:
                for task in tasks:
                    task.cancel()
                await asyncio.wait(tasks)
                try:
                    await self._end_records(session)
                finally:
                    self._recorder.record.write(self._folder.steps)
        for task in tasks:
            if not task.cancelled():
                task.result()

    def _now_s(self) -> float:
        return time.monotonic() - self._start_s

    async def _take_samples(self, session: aiohttp.ClientSession) -> None:
        recorder = self._recorder
        await asyncio.sleep(-self._now_s())
        node_ids = list(self._world.urls)
        writers = [node_id + WRITER_SUFFIX for node_id in node_ids]
        broker = [BROKER] if len(node_ids) > 1 else []
        recorder.begin(await self._read_all_counters(session), [*node_ids, *writers, SHARED_CORES, *broker])
        for end_s in recorder.ends_s:
            await asyncio.sleep(end_s - _EARLY_S - self._now_s())
            counters, _ = await asyncio.gather(self._read_all_counters(session), self._read_all_activity(session))
            recorder.end_step(end_s, counters)
        while recorder.record.busy.left_s is None:
            end_s = recorder.later_end_s
            await asyncio.sleep(end_s - _EARLY_S - self._now_s())
            recorder.end_later_step(end_s, await self._read_all_counters(session))

    async def _follow(self, session: aiohttp.ClientSession, node_id: str) -> None:
        """Read a node between the ends of long steps, after the load, and as soon as the node is back from a fault."""
        while True:
            await asyncio.sleep(max(_RETRY_S, self._due_s[node_id] - self._now_s()))
            if self._due_s[node_id] <= self._now_s():
                await self._read_activity(session, node_id)

    async def _end_records(self, session: aiohttp.ClientSession) -> None:
        """Read the nodes for the last time. A run that ends before its load does also ends its present step."""
        await self._read_all_activity(session, "run")
        if len(self._recorder.record.lines) < len(self._recorder.ends_s):
            counters = await self._read_all_counters(session)
            self._recorder.end_step(self._now_s(), counters)

    def _session(self) -> aiohttp.ClientSession:
        timeout = aiohttp.ClientTimeout(total=min(_TIMEOUT_S_MAX, _TIMEOUT_STEPS * self._recorder.record.step_s))
        return direct_session(timeout=timeout, headers=self._world.credentials.operator)

    async def _read_all_activity(self, session: aiohttp.ClientSession, end: Ending | None = None) -> None:
        await asyncio.gather(*(self._read_activity(session, node_id, end) for node_id in self._world.urls))

    async def _read_activity(self, session: aiohttp.ClientSession, node_id: str, end: Ending | None = None) -> None:
        cursor = self._versions.cursors.get(node_id)
        if (activity := await self._ask_activity(session, node_id)) is not None:
            is_overtaken = cursor != self._versions.cursors.get(node_id)  # another reading has brought these entries
            self._add(node_id, self._now_s(), replace(activity, versions=None) if is_overtaken else activity, end)

    async def _ask_activity(self, session: aiohttp.ClientSession, node_id: str) -> Activity | None:
        """Return a node's activity; None if there is no response, or that of another kind of server."""
        path = f"/v1/load-tests/activity?after={self._recorder.last_period(node_id)}"
        if len(self._world.urls) > 1:
            path += f"&versions_after={self._versions.cursors.get(node_id, 0)}"
        try:
            return self._activity.validate_json(await self._get(session, node_id, path))
        except ValueError:
            return None

    def _add(self, node_id: str, read_s: float, activity: Activity, end: Ending | None = None) -> None:
        self._recorder.add_activity(node_id, read_s, activity)
        if activity.versions is not None:
            self._versions.add(node_id, read_s, activity.versions, end)
            self._due_s[node_id] = read_s + _FOLLOW_S

    async def _read_all_counters(self, session: aiohttp.ClientSession) -> dict[str, Counters]:
        found = await asyncio.gather(*(self._read_counters(session, node_id) for node_id in self._world.urls))
        of_nodes = {node_id: counters for node_id, counters in zip(self._world.urls, found, strict=True) if counters}
        return of_nodes if self._local is None else of_nodes | self._local.read_beside(of_nodes)

    async def _read_counters(self, session: aiohttp.ClientSession, node_id: str) -> Counters | None:
        world = self._world
        if not isinstance(world, LocalWorld) or isinstance(world, StandbyWorld):
            return self._counters_in(await self._get(session, node_id, "/metrics"))
        pid = world.ready_pid(node_id)
        if not pid or not (used := resource_usage(pid)):
            return None
        counters = Counters(self._now_s(), pid, used["cpu_s"], None, resident_bytes(pid))
        if metrics := await self._get(session, node_id, "/metrics"):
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
