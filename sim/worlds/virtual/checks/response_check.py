"""Judges each response of a simulated node as a whole: its time, and its likeness to an earlier response.

A response may be late if a fault has suspended the process, or if its kind of request may take longer.
"""

import asyncio
from collections.abc import Callable, Container

from nodes.actors.strategies import RESERVING
from nodes.domain.frozen import replaced
from nodes.domain.ids import owner_of
from nodes.requests.actions import (
    AskDirectory,
    AskPartner,
    CallApi,
    PlanTrip,
    ReadBookings,
    ReadJournal,
    ReadSnapshot,
    SearchHeld,
    TripAction,
)
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.errors import LaboratoryError
from sim.fleet.client.target import ALL_NODES, PointSearch
from sim.worlds.virtual.node_adapter import NodeAdapter

_LATE_S = 0.5
"""Allowed time after a deadline. A node looks at its deadlines only now and then."""
_WAITING_FOR_DISK = (
    TripAction | ReadBookings | ReadJournal | ReadSnapshot | SearchHeld | AskDirectory | AskPartner | CallApi
)
"""The requests that a node may answer late unless it forwards them.

A response about a trip names a state that must be on disk. The others ask a node as a whole, which first waits for its disk.
"""

Successes = dict[tuple[object, ...], tuple[Request, Response]]
"""A run's first successes, by idempotency key, status, version and body."""


class WrongResponse(LaboratoryError):
    """A node's response has come after its deadline, or differs from the first response to the same request."""


class CheckingAdapter:
    """Passes requests on, and raises ``WrongResponse``. Implements ``NodeAdapter``."""

    def __init__(
        self,
        adapter: NodeAdapter,
        node_id: str,
        partners: Container[str],
        pauses: Callable[[], int],
        successes: Successes,
        *,
        has_mailbox: bool = True,
    ) -> None:
        """``partners`` are the nodes of other companies. ``pauses`` returns how often a fault has suspended the process."""
        self._adapter = adapter
        self._node_id = node_id
        self._partners = partners
        self._pauses = pauses
        self._successes = successes
        self._has_mailbox = has_mailbox

    async def ask(self, request: Request, timeout_ms: int, forwarded_by: str | None) -> Response:
        """Execute a request, and check its response."""
        loop = asyncio.get_running_loop()
        deadline_s = loop.time() + timeout_ms / 1000
        pauses = self._pauses()
        response = await self._adapter.ask(request, timeout_ms, forwarded_by)
        late_s = loop.time() - deadline_s
        if late_s > _LATE_S and pauses == self._pauses() and not self._may_be_late(request):
            raise WrongResponse(f"{self._node_id} has answered {late_s:.1f} s after the deadline of {request}")
        if request.key is not None and response.status in (200, 201):
            self._check_repetition(request, replaced(response, timing=None, epoch=None))
        return response

    async def search_points(self, search: PointSearch) -> Response:
        """Search for points. A search has no deadline."""
        return await self._adapter.search_points(search)

    async def read_view(self, point_id: str) -> Response:
        """Return the node's view of a point."""
        return await self._adapter.read_view(point_id)

    async def nodes(self) -> Response:
        """Return the node's membership list."""
        return await self._adapter.nodes()

    def _may_be_late(self, request: Request) -> bool:
        owner = owner_of(request.point_id)
        if owner in self._partners:
            return True  # a home writes an authorization, and gives each node that it asks the whole timeout
        if self._is_first_of_company(request) and self._is_trip_to_partner(request):
            return True  # this node coordinates a trip with a partner's point, whichever node the request names
        if isinstance(request.action, RESERVING) and owner == self._node_id and not self._has_mailbox:
            return True  # the strategies for comparison hold a request until its transaction has ended
        return isinstance(request.action, _WAITING_FOR_DISK) and owner in (self._node_id, ALL_NODES)

    def _is_first_of_company(self, request: Request) -> bool:
        nodes = None if request.caller is None else request.caller.principal.nodes
        return nodes is not None and min(nodes) == self._node_id

    def _is_trip_to_partner(self, request: Request) -> bool:
        stops = request.action.stops if isinstance(request.action, PlanTrip) else ()
        return any(owner_of(point_id) in self._partners for stop in stops for point_id in stop.points)

    def _check_repetition(self, request: Request, response: Response) -> None:
        """Check that responses with one key, status, version and body also have the same headers.

        The audit (P4) judges status, version and body, because it knows when a key has expired.
        """
        name = request.key, response.status, response.version, response.body
        first_request, first = self._successes.setdefault(name, (request, response))
        if first != response and first_request.action == request.action:
            raise WrongResponse(f"{self._node_id} has answered the key {request.key} with {response}, after {first}")
