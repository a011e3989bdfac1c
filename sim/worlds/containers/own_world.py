"""The world of ``--mode compose``: a Compose project that a run creates, disturbs and removes."""

import asyncio
import shutil
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

from nodes.util.clocks import ClockRate
from sim.city.city import City
from sim.engine.processes.interrupts import ignoring_interrupts
from sim.scenario.faults import Fault
from sim.scenario.network import Network
from sim.scenario.quantities import BROKER
from sim.worlds.containers.docker import (
    Container,
    DockerError,
    docker,
    find_compose,
    follow,
    output_of,
)
from sim.worlds.containers.faults import ContainerFaults
from sim.worlds.containers.image import image_tag, provide_image
from sim.worlds.containers.ledger import Ledger
from sim.worlds.containers.project_files import SETTINGS, ProjectPlan, make_readable, write_project
from sim.worlds.containers.running_project import RunningProject, clock_ahead_ms
from sim.worlds.credentials import Credentials
from sim.worlds.local import wait_until_points_are_known
from sim.worlds.process import free_port, gather_all

_HEAD_START_S = 1.0
_START_PER_NODE_S = 30.0
"""Time limit for each node's start. Compose starts all nodes at once, so they compete for the cores."""
_WATCH_S = 2.0
_CIVIL_TIME = "civil_time.json"
_USAGE = """import os
ticks = open('/proc/1/stat').read().rpartition(')')[2].split()
peak_kb = open('/proc/1/status').read().partition('VmHWM:')[2].split()[0]
print((int(ticks[11]) + int(ticks[12])) / os.sysconf('SC_CLK_TCK'), peak_kb)"""
"""A program that prints the CPU seconds and the peak memory of a node, from within the node's container."""


class ComposeWorld:
    """Runs a scenario's nodes and a broker as containers of the shipped image, with keys and the broker's access list.

    ``run_folder`` gets the project in ``compose/``, and each container's log and each node's database in ``nodes/``.
    """

    is_own = True
    """Whether the run starts and stops the nodes."""

    def __init__(
        self,
        city: City,
        network: Network,
        run_folder: Path,
        on_phase: Callable[[str], None],
        node_options: Sequence[str] = (),
    ) -> None:
        self.urls: dict[str, str] = {}
        self.credentials = Credentials()
        self.name = ""
        """The name of the Compose project, once the world has started."""
        self._city = city
        self._network = network
        self._node_options = node_options
        self._folder = run_folder / "compose"
        # ``docker cp`` takes a relative path with a colon for a container.
        self._nodes_folder = run_folder.absolute() / "nodes"
        self._on_phase = on_phase
        self._project = RunningProject(self.name, [])
        self._faults: ContainerFaults | None = None
        self._ahead_ms = 0
        self._cleanup = AsyncExitStack()

    async def start(self, *, civil_ms: int, on_started: Callable[[int], None] | None = None) -> None:
        """Build the image if necessary, and start the containers with their civil time stopped at ``civil_ms``.

        Raises ``DockerError`` after removing everything again.
        """
        del on_started  # Compose starts all nodes at once
        try:
            await self._start(civil_ms)
        except BaseException:
            await self.stop()
            raise

    async def _start(self, civil_ms: int) -> None:
        compose = await find_compose()
        tag = image_tag()
        await provide_image(tag, self._nodes_folder / "build.log", self._on_phase)

        ledger = await Ledger.new()
        self._cleanup.push_async_callback(ledger.undo)
        self.name = ledger.name
        ports = [free_port() for _ in self._city.node_ids]
        options = ["--civil-time", f"/{SETTINGS}/{_CIVIL_TIME}", *self._node_options]
        plan = ProjectPlan(tag, ports, free_port(), options, self.name, can_build=False)
        write_project(self._city, self._network, plan, self._folder)
        if ":" in str(self._folder.resolve()):  # Docker can't mount a folder with a colon in its path
            self._folder = shutil.copytree(self._folder, ledger.folder / "compose")
        self._set_clock(ClockRate(wall_ms=0, civil_ms=civil_ms, factor=0.0))

        self._on_phase(f"starting the containers of the Compose project {self.name}")
        self._cleanup.push_async_callback(self._keep_files)
        await output_of([*compose, "-p", self.name, "-f", "compose.yaml", "up", "-d", "--no-build"], self._folder)
        self._project = await RunningProject.named(self.name)
        self._check_nodes_run()
        self.urls = self._project.urls()
        self.credentials = await self._project.credentials(ledger.folder) or Credentials()
        self._faults = ContainerFaults(self._project.hosts(), self.urls, ledger)
        self._cleanup.push_async_callback(self._faults.end_all)

    async def wait_until_ready(self) -> None:
        """Wait until every node holds its share of the points. Raises ``DockerError`` or ``ChildError``."""
        timeout_s = _START_PER_NODE_S * (len(self.urls) + 1) / min(1.0, self._network.container_cpus or 1.0)
        meeting = asyncio.ensure_future(
            wait_until_points_are_known(self.urls, len(self._city.points), timeout_s, self.credentials.operator)
        )
        try:
            while not (await asyncio.wait([meeting], timeout=_WATCH_S))[0]:
                self._project = await RunningProject.named(self.name)
                self._check_nodes_run()
            meeting.result()
        finally:
            meeting.cancel()
        self._ahead_ms = await clock_ahead_ms(next(iter(self._project.nodes().values())))

    def starts_in_s(self, civil_ms: int) -> float:
        """Return in how many wall-clock seconds all nodes will have read the clock's settings."""
        del civil_ms
        return _HEAD_START_S

    def start_clock(self, *, wall_ms: int, civil_ms: int, factor: float) -> None:
        """Start the nodes' civil time, which is ``civil_ms`` at ``wall_ms`` and runs at ``factor`` times real speed.

        ``wall_ms`` is by this machine's clock. The nodes read the clock of Docker's machine, which may be a virtual one.
        """
        self._set_clock(ClockRate(wall_ms=wall_ms + self._ahead_ms, civil_ms=civil_ms, factor=factor))

    async def failed(self) -> None:
        """Wait forever. Docker restarts a node that ends by itself, and the report lists that restart."""
        await asyncio.Event().wait()

    async def inject(self, fault: Fault, hold: Callable[[], Awaitable[None]]) -> None:
        """Begin a fault, wait for ``hold``, and end the fault."""
        assert self._faults is not None, "the world has started"
        await self._faults.inject(fault, hold)

    @property
    def breakable(self) -> list[str]:
        """The hosts on which this world can play faults."""
        return [*self.urls, BROKER]

    def pids(self) -> dict[str, int | None]:
        """Return nothing: the containers' processes may run on another machine."""
        return {}

    async def measure_usage(self) -> dict[str, Any]:
        """Return CPU time and memory of each node's present process."""
        nodes = self._project.nodes()
        return dict(zip(nodes, await gather_all(map(_usage_of, nodes.values())), strict=True))

    async def stop(self) -> None:
        """Stop the nodes, keep their databases and all logs, and remove everything that the run has created."""
        with ignoring_interrupts():
            await self._cleanup.aclose()

    def _set_clock(self, rate: ClockRate) -> None:
        rate.write(self._folder / SETTINGS / _CIVIL_TIME)
        make_readable(self._folder / SETTINGS)

    def _check_nodes_run(self) -> None:
        for node_id, container in self._project.nodes().items():
            if container.state != "running" or container.facts["RestartCount"]:
                raise DockerError(f"{node_id} ended before it was ready; see {self._nodes_folder / node_id}.log")

    async def _keep_files(self) -> None:
        """Stop the nodes in order, and copy databases and logs out of the containers."""
        project = await RunningProject.named(self.name)
        node_ids = [container.id for container in project.nodes().values()]
        if node_ids:
            await docker("stop", *node_ids)
        await gather_all(
            follow(["docker", "logs", container.id], self._nodes_folder / f"{container.service}.log")
            for container in project.containers
        )
        for container_id in node_ids:
            await docker("cp", f"{container_id}:/data/.", str(self._nodes_folder))


async def _usage_of(node: Container) -> dict[str, Any] | None:
    try:
        cpu_s, peak_kb = (await docker("exec", node.id, "python", "-S", "-c", _USAGE)).split()
    except DockerError:
        return None
    return {"cpu_s": float(cpu_s), "rss_peak_bytes": int(peak_kb) * 1024}
