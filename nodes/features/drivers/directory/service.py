"""The directory's interface: finds the nodes that a list must ask, and lets a booking wait for its registration.

A list asks all nodes if a directory node is down, is slow or has another ring, or if a directory node or the listing
node has a company's key. A list always asks an owner that serves a company's drivers, has no directory, or has more
than its share of ``home_marks_max``.
"""

import asyncio
from collections import OrderedDict

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.view import View
from nodes.cluster.membership.members import MembershipDigest
from nodes.cluster.roaming import Roaming
from nodes.domain.commands import PlugIn, PrepareStop, Reserve, ReserveAny, ReserveNow, StartReservation
from nodes.domain.history.erasure import Erasure
from nodes.features.drivers.directory.calls import Calls, DirectoryReply
from nodes.features.drivers.directory.index import MarkIndex
from nodes.features.drivers.directory.registrar import REVOCATION, Registrar
from nodes.features.drivers.directory.ring import Network, mark_in, mark_of
from nodes.ports import Clock, Store
from nodes.requests.actions import AskDirectory, PlanTrip, ReserveWeekly
from nodes.requests.principal import Caller
from nodes.requests.request import Ask, Request
from nodes.responses.response import Response
from nodes.util.hooks import ExtensionPoint

BOOKINGS = (Reserve, ReserveNow, ReserveAny, ReserveWeekly, PlugIn, StartReservation, PrepareStop, PlanTrip)
_FORWARDED_MAX = 10_000
"""Maximum number of marks for which a node remembers where it forwarded bookings.

This memory covers bookings that no directory node has confirmed.
"""


class BookingDirectory:
    """A node's part in the directory of where drivers have bookings."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        view: View,
        digest: MembershipDigest,
        clock: Clock,
        ask: Ask,
        roaming: ExtensionPoint[Roaming],
    ) -> None:
        self.calls = Calls(ask, node_actor.supervisor.child())
        self.network = Network(node_actor.config, view, digest)
        self.registrar = Registrar(self.network, node_actor, store, self.calls, roaming)
        self._index = MarkIndex(self.network, clock, self.calls)
        self._limits = node_actor.config.limits
        self._forwarded: OrderedDict[int, set[str]] = OrderedDict()
        """The owners to which this node has forwarded bookings, by mark, oldest first."""

    async def locate(self, driver_id: str, caller: Caller | None) -> set[str] | None:
        """Return the nodes that may have records of a driver. None: every node must be asked."""
        network = self.network
        ring = network.ring()
        is_companys = caller is not None and caller.principal.nodes is not None
        if ring is None or is_companys:  # even the question would reveal the mark
            return None
        mark = mark_of(driver_id)
        # An owner may have registered the mark at only one of the two, so both must respond.
        directory_nodes = ring.directory_nodes(mark)
        if not all(network.life_of(node_id) and not network.is_company_node(node_id) for node_id in directory_nodes):
            return None
        message = AskDirectory("find", network.node_id, ring.id, (mark,))
        found = {network.node_id}
        asking = (self.calls.send(node_id, message, self._limits.home_find_ms) for node_id in directory_nodes)
        for reply in await asyncio.gather(*asking):
            if reply is None or reply.nodes is None:
                return None
            found.update(reply.nodes)
        return found.union(self._forwarded.get(mark, ()))

    async def prepare(self) -> None:
        """Pull the handovers now, instead of when this node is first asked as a directory node."""
        await self._index.pull_all()

    async def confirmed(self, request: Request) -> None:
        """Wait until a directory node has registered this node's booking, for at most half of the request's remaining time.

        If both directory nodes are known to be down, the registration goes on, but the booking doesn't wait.
        """
        if (mark := _booked_mark(request)) is None:
            return
        pending = self.registrar.pending
        ring = self.network.ring() if mark in pending else None
        are_gone = ring is not None and all(map(self.network.is_gone, ring.directory_nodes(mark)))
        awaited = (REVOCATION,) if are_gone else (mark, REVOCATION)
        tasks = [pending[key] for key in awaited if key in pending]
        if tasks:
            wait_ms = min(self._limits.home_wait_ms, self._limits.wait_ms(request.timeout_ms) / 2)
            await asyncio.wait(tasks, timeout=wait_ms / 1000)

    def on_forwarded(self, request: Request, owner: str) -> None:
        """Remember the owner of a successful booking, which may not have reached a directory node."""
        if self.network.ring() is None:
            return
        mark = _booked_mark(request)
        if mark is None:
            return
        self._forwarded[mark] = self._forwarded.pop(mark, set()) | {owner}  # popped, so that it becomes the newest
        if len(self._forwarded) > _FORWARDED_MAX:
            self._forwarded.popitem(last=False)

    async def on_erased(self, erasure: Erasure) -> None:
        """Forget a driver whose rows have been rewritten."""
        self._forwarded.pop(mark_in(erasure.name_digest), None)
        if erasure.name is not None:  # otherwise this node had nothing of them
            await self.registrar.forget()

    async def respond(self, asked: AskDirectory) -> Response:
        """Respond to a node's message. Raises ``RequestError`` or ``StoreError``."""
        reply = DirectoryReply()
        match asked.kind:
            case "find" if not self.network.is_company_node(asked.sender):  # otherwise its list asks all nodes
                reply.nodes = self._index.find(asked.ring, asked.marks)
            case "register":
                self._index.add(asked.sender, asked.marks)
            case "revoke":
                self._index.drop(asked.sender)
            case "pull":
                reply = await self.registrar.hand_over(asked)
        return Response(200, reply.model_dump_json().encode())


def _booked_mark(request: Request) -> int | None:
    action = request.action
    return mark_of(action.driver_id) if isinstance(action, BOOKINGS) and action.driver_id else None
