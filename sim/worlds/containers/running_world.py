"""The world of ``--compose FILE``: the nodes of a Compose project that already runs, and stays running."""

from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from pathlib import Path

from sim.city.city import City
from sim.engine.processes.interrupts import ignoring_interrupts
from sim.scenario.faults import Fault
from sim.worlds.containers.faults import ContainerFaults
from sim.worlds.containers.ledger import Ledger
from sim.worlds.containers.running_project import RunningProject
from sim.worlds.credentials import Credentials
from sim.worlds.remote import RemoteError, RemoteWorld, points_of


class RunningProjectWorld(RemoteWorld):
    """A remote world that can play faults, on the containers of one project. No container or volume is removed."""

    def __init__(self, project: RunningProject, folder: Path, credentials: Credentials) -> None:
        super().__init__(list(project.urls().values()), folder, credentials)
        self._faults: ContainerFaults | None = None
        self._cleanup = AsyncExitStack()
        self._project = project

    @property
    def breakable(self) -> list[str]:
        """The project's nodes and broker."""
        return list(self._project.hosts())

    async def fill_empty_nodes(self, city: City) -> list[str]:
        """Create a city's points at each node that has no point at all, and return these nodes. Raises ``RemoteError``."""
        filled = []
        async with self._session() as session:
            for node_id, url in self.urls.items():
                entries = city.files[node_id]["points"]
                if not entries or await points_of(session, node_id, url):
                    continue
                filled.append(node_id)
                for entry in entries:
                    async with session.post(f"{url}/v1/points", json={"currency": "BRL"} | entry) as response:
                        if not response.ok:
                            raise RemoteError(
                                f"{node_id} has no points, and refuses the scenario's: {await response.text()}"
                            )
        return filled

    async def start(self, *, civil_ms: int, on_started: Callable[[int], None] | None = None) -> None:
        """Prepare for faults. Raises ``DockerError``."""
        del civil_ms, on_started
        ledger = await Ledger.new()
        self._faults = ContainerFaults(self._project.hosts(), self._project.urls(), ledger)
        self._cleanup.push_async_callback(ledger.undo)
        self._cleanup.push_async_callback(self._faults.end_all)

    async def inject(self, fault: Fault, hold: Callable[[], Awaitable[None]]) -> None:
        """Begin a fault, wait for ``hold``, and end the fault."""
        assert self._faults is not None, "the world has started"
        await self._faults.inject(fault, hold)

    async def stop(self) -> None:
        """End the faults that an interruption has left, and export every node's database."""
        with ignoring_interrupts():
            await self._cleanup.aclose()
        if self._faults is not None:
            await self._faults.wait_for_nodes()
        await super().stop()
