"""The simulated database lock of a node with standbys, and the monitoring of a process that has lost the lock."""

import asyncio
from collections.abc import Callable

from nodes.errors import StoreFailed
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.target import PointSearch
from sim.worlds.virtual.disk import VirtualDisk
from sim.worlds.virtual.node_adapter import NodeAdapter


class VirtualLock:
    """One process's hold on the database ``Lock``, which the node's ``Lease`` renews."""

    has_standby = True

    def __init__(self, disk: VirtualDisk, silence_s: float) -> None:
        """Acquire the lock. After ``silence_s`` without a renewal, a standby may end the holder's session."""
        self.name = str(disk.database.path)
        self.is_held = True
        self._disk = disk
        self._silence_s = silence_s
        self._now_s = asyncio.get_running_loop().time
        self._heard_s = self._now_s()

    @property
    def can_be_taken(self) -> bool:
        """Whether the holder has released the lock, or has been silent for too long."""
        return not self.is_held or self._now_s() - self._heard_s >= self._silence_s

    async def renew(self) -> None:
        """Renew the lock, which takes as long as a disk read. Raises ``StoreFailed`` if the lock is no longer held.

        The response reflects the state at the time of the call, however late the process reads it.
        """
        is_held = self.is_held
        takes_s = self._disk.read_s()
        self._heard_s = self._now_s() + takes_s
        await asyncio.sleep(takes_s)
        if not is_held:
            raise StoreFailed(self.name, "the server ended the connection")

    async def release(self) -> None:
        """Give up the lock, so that a standby can take over at once."""
        self.is_held = False


class SupersededAdapter:
    """Passes requests to a process that has lost the lock, and reports every request still served."""

    def __init__(self, adapter: NodeAdapter, on_act: Callable[[str], None]) -> None:
        self._adapter = adapter
        self._on_act = on_act

    async def ask(self, request: Request, timeout_ms: int, forwarded_by: str | None) -> Response:
        """Pass a request to the superseded process, and report a response with a status below 429 as served."""
        response = await self._adapter.ask(request, timeout_ms, forwarded_by)
        return self._watch(f"{type(request.action).__name__} of {request.point_id}", response)

    async def search_points(self, search: PointSearch) -> Response:
        """Pass a search to the superseded process, and report a response with a status below 429 as served."""
        return self._watch("a search", await self._adapter.search_points(search))

    async def read_view(self, point_id: str) -> Response:
        """Return the superseded process's view of a point. Not reported, because a view carries no guarantee."""
        return await self._adapter.read_view(point_id)

    async def nodes(self) -> Response:
        """Return the superseded process's membership list, without reporting the response."""
        return await self._adapter.nodes()

    def _watch(self, what: str, response: Response) -> Response:
        if response.status < 429:
            self._on_act(f"answered {what} with {response.status}")
        return response
