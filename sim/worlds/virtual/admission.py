"""Admission control at a simulated node, in the place that the HTTP server has at a real node."""

from collections.abc import Awaitable, Callable

from nodes.actors.admission import Source
from nodes.domain.commands import Cancel, Meter, Stop
from nodes.domain.frozen import replaced
from nodes.errors import RequestError
from nodes.node import Node
from nodes.requests.actions import CancelTrip, FollowPower, LeaveLine, Ping, is_query
from nodes.requests.request import Request
from nodes.responses.problems import error_response
from nodes.responses.response import Response, Timing
from nodes.util.deadline_queue import AwaitedTurn, left_ms
from sim.fleet.client.target import PointSearch
from sim.worlds.virtual.cpu import Cpu, Work
from sim.worlds.virtual.node_adapter import NodeAdapter


class AdmittingAdapter:
    """Passes a request on when the node's own ``Admission`` lets the request begin, and charges the CPU time then.

    Implements ``NodeAdapter``.
    """

    def __init__(self, adapter: NodeAdapter, node: Node, cpu: Cpu | None) -> None:
        self._adapter = adapter
        self._admission = node.admission
        self._cpu = cpu
        self._clock = node.clock

    async def ask(self, request: Request, timeout_ms: int, forwarded_by: str | None) -> Response:
        """Execute a request with the time that its wait has left, or answer with the node's refusal."""
        waited_s = 0.0
        if not self._admission.try_begin():
            deadline_s = self._clock.monotonic_s() + timeout_ms / 1000
            try:
                waited_s = await self._enqueue(request, timeout_ms, forwarded_by).waited_s
            except RequestError as error:
                has_client_gone = self._clock.monotonic_s() > deadline_s
                return error_response(error) if has_client_gone else self._refusal(error)
            timeout_ms = left_ms(timeout_ms, waited_s)
        if waited_s != request.waited_s:  # a forwarded request still has its wait at the other node
            request = replaced(request, waited_s=waited_s)
        work = None if self._cpu is None else self._cpu.begin(request.action)
        return _with_cpu_time(await self._adapter.ask(request, timeout_ms, forwarded_by), waited_s, work)

    async def search_points(self, search: PointSearch) -> Response:
        """Search for points, or answer with the node's refusal."""
        return await self._read(search, lambda: self._adapter.search_points(search))

    async def read_view(self, point_id: str) -> Response:
        """Return the node's view of a point, or the node's refusal."""
        return await self._read(None, lambda: self._adapter.read_view(point_id))

    async def nodes(self) -> Response:
        """Return the node's membership list at once, because only the laboratory asks for the list."""
        return await self._adapter.nodes()

    def _enqueue(self, request: Request, timeout_ms: int, forwarded_by: str | None) -> AwaitedTurn:
        turn = AwaitedTurn()
        if isinstance(request.action, Ping):
            self._admission.enqueue_without_deadline(turn, Source.PROBE)
            return turn
        source = Source.CLIENT if forwarded_by is None else Source.PEER
        if isinstance(request.action, Meter | FollowPower | Stop | Cancel | CancelTrip | LeaveLine):
            source = Source.BOOKED
        point_id = request.point_id if "." in request.point_id else None
        self._admission.enqueue(turn, source, point_id, timeout_ms, is_change=not is_query(request.action))
        return turn

    async def _read(self, search: PointSearch | None, read: Callable[[], Awaitable[Response]]) -> Response:
        waited_s = 0.0
        if not self._admission.try_begin():
            turn = AwaitedTurn()
            self._admission.enqueue(turn, Source.CLIENT, None, None, is_change=False)
            try:
                waited_s = await turn.waited_s
            except RequestError as error:
                return self._refusal(error)
        work = None if self._cpu is None else self._cpu.begin(search)
        return _with_cpu_time(await read(), waited_s, work)

    def _refusal(self, error: RequestError) -> Response:
        if self._cpu is not None:
            self._cpu.refuse()
        return error_response(error)


def _with_cpu_time(response: Response, waited_s: float, work: Work | None) -> Response:
    """Add the CPU's times to the ``Server-Timing`` of a request that this node has decided alone.

    Node code takes no virtual time. So the node itself sees no wait within a turn, and takes the whole turn for writing.
    """
    timing = response.timing
    if work is None or timing is None or timing.forward_s:
        return response
    queue_s = max(timing.queue_s, waited_s + work.ahead_s)
    decide_s = max(timing.decide_s, work.cost_s)
    return replaced(response, timing=Timing(queue_s, decide_s, max(0.0, sum(timing) - queue_s - decide_s)))
