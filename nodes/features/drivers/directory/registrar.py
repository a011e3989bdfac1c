"""A node's role as an owner: hands its drivers' marks over to their directory nodes, and registers new marks.

One directory node's confirmation is enough, because lists ask both. A mark is in ``_marks`` before it is sent, so a directory
node that loses or ignores a registration gets the mark with its next handover.

Charges that a station starts and bills that an operator reassigns are registered too, but nothing waits for their
registration. After a change of the ring, the owner also tells the former directory nodes.

After the erasure of a driver, the owner also revokes its handovers, and the next handovers lack the driver's mark.

A company's node registers nothing, and revokes what it has registered. A node counts as a company's node if it has
terms for a partner, if one of its keys is limited to a set of nodes that includes this node, or if it has served a
token with such a limit since its start. Only the first two cases outlast a restart.
"""

import asyncio
from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import partial
from heapq import nsmallest
from itertools import cycle, islice
from typing import Any

from sqlalchemy import Connection

from nodes.actors.node_actor import NodeActor
from nodes.cluster.roaming import Roaming
from nodes.features.drivers.directory.calls import Calls, DirectoryReply
from nodes.features.drivers.directory.ring import Network, Ring, mark_of
from nodes.features.drivers.queries import driver_names
from nodes.ports import Store
from nodes.requests.actions import MARKS_MAX, AskDirectory
from nodes.store.models import BillRow, ReservationRow, SessionRow, TripRow, WaitingEntryRow
from nodes.util.backoff import backoff
from nodes.util.hooks import ExtensionPoint

REVOCATION = -1
"""Special value in place of a mark, which tells the directory node to drop this owner's handover."""
_RETRY_S = (0.1, 10.0)
"""The first and the longest wait for a confirmation, before the other directory node is told.

A booking waits for half of its timeout at most, so the first wait must be well below a quarter of a second.
"""


def _stored_marks(connection: Connection) -> set[int]:
    models = ReservationRow, SessionRow, TripRow, BillRow, WaitingEntryRow
    return {mark_of(name) for model in models for name in driver_names(connection, model.__table__)}


class Registrar:
    """Registers the marks of drivers who have a reservation, session, trip, bill or waiting entry at this node."""

    def __init__(
        self, network: Network, node_actor: NodeActor, store: Store, calls: Calls, roaming: ExtensionPoint[Roaming]
    ) -> None:
        self.pending: dict[int, asyncio.Task[Any]] = {}
        """Registrations that no directory node has confirmed yet, by mark."""
        self._roaming = roaming
        self._network = network
        self._node_actor = node_actor
        self._store = store
        self._calls = calls
        self._marks: set[int] = set()
        self._is_loaded = False
        """Whether ``_marks`` includes the marks of the drivers in the store."""
        self._loading = asyncio.Lock()
        self._is_of_company = False
        self._handed: dict[str, Ring] = {}
        """The ring under which each directory node last pulled a handover."""
        self._indexed_ring: Ring | None = None
        self._by_directory_node: defaultdict[str, list[int]] = defaultdict(list)
        """The marks grouped by directory node in ``_indexed_ring``, so that a handover needn't scan all marks."""
        self._queued: dict[str, dict[asyncio.Future[None], int]] = {}
        """The marks for each directory node's next call, keyed by the futures that the confirmation completes."""

    def on_records(self, records: Iterable[object]) -> None:
        """Register the drivers of events or records that are about to be written."""
        ring = self._network.ring()
        if self._is_of_company or not (ring or self._handed):
            return
        for record in records:
            driver_id = getattr(record, "driver_id", None)
            if driver_id is None:
                continue
            mark = mark_of(driver_id)
            if mark in self._marks:
                continue
            if self._roaming.current.has_partners():
                self.withdraw()
                return
            self._marks.add(mark)
            self._index(mark)
            self._keep_pending(mark, [self._deliver(mark, pair) for pair in self._pairs_for(mark, ring)])

    def withdraw(self) -> None:
        """Withdraw from the directory: this node has a company's drivers, and directory nodes may be competitors."""
        if not self._is_of_company:
            self._is_of_company = True
            self._revoke()

    async def forget(self) -> None:
        """After an erasure, reload the marks and make the directory nodes pull them again.

        Removing only the erased driver's mark would be wrong if another driver has the same mark, or if the message
        overtakes a later registration.
        """
        async with self._loading:
            self._marks = set()
            self._is_loaded = False
            self._indexed_ring = None
            self._revoke()

    async def hand_over(self, asked: AskDirectory) -> DirectoryReply:
        """Return a page of the marks that the sender is a directory node for. Raises ``RequestError`` or ``StoreError``."""
        ring = self._network.ring()
        if ring is None or ring.id != asked.ring or asked.sender not in ring.nodes:
            return DirectoryReply()
        if self._network.is_company_node(asked.sender):
            self._handed.pop(asked.sender, None)
            return DirectoryReply(takes_part=False)
        if self._roaming.current.has_partners():
            self.withdraw()
        # The node may withdraw while this waits for the lock or the store, so that is checked after each.
        async with self._loading:
            if not self._is_of_company:
                self._handed[asked.sender] = ring
                await self._load()
        if self._is_of_company:
            return DirectoryReply(takes_part=False)
        if self._indexed_ring != ring:
            self._indexed_ring = ring
            self._by_directory_node.clear()
            for mark in self._marks:
                self._index(mark)
        later = (mark for mark in self._by_directory_node[asked.sender] if mark > asked.after)
        return DirectoryReply(marks=nsmallest(MARKS_MAX, later))

    async def _load(self) -> None:
        if not self._is_loaded:
            with self._node_actor.count_request():
                await self._node_actor.flushed()  # what was appended while the network was small
                stored = await self._store.read_long(_stored_marks)
            self._marks |= stored
            self._is_loaded = True

    def _index(self, mark: int) -> None:
        if self._indexed_ring is None:
            return
        for node_id in self._indexed_ring.directory_nodes(mark):
            self._by_directory_node[node_id].append(mark)

    def _pairs_for(self, mark: int, ring: Ring | None) -> list[tuple[str, str]]:
        """Return the pairs of directory nodes that lists may ask about a mark.

        Nodes learn of a new ring at different times. So an earlier ring counts for as long as both of its directory nodes
        have their handover under it, unless both have been removed. A company's node without a handover names this owner in
        every response, so its pair needn't be told.
        """
        pairs = {ring.directory_nodes(mark)} if ring else set()
        for earlier in set(self._handed.values()):
            pair = earlier.directory_nodes(mark)
            is_in_use = all(self._handed.get(node_id) == earlier for node_id in pair)
            if is_in_use and not all(map(self._network.is_removed, pair)):
                pairs.add(pair)
        return sorted(pair for pair in pairs if all(map(self._takes_marks, pair)))

    def _takes_marks(self, node_id: str) -> bool:
        return node_id in self._handed or not self._network.is_company_node(node_id)

    def _revoke(self) -> None:
        deliveries = {node_id: self._deliver(REVOCATION, [node_id]) for node_id in self._handed}
        awaited = [delivery for node_id, delivery in deliveries.items() if not self._network.is_gone(node_id)]
        self._keep_pending(REVOCATION, awaited, self._network.limits.home_wait_ms / 1000)

    def _keep_pending(self, mark: int, deliveries: list[asyncio.Task[Any]], timeout_s: float | None = None) -> None:
        """Record a mark's running deliveries in ``pending``, so that bookings can wait for the deliveries to end."""

        async def wait() -> None:
            await asyncio.wait(deliveries, timeout=timeout_s)
            if self.pending.get(mark) is asyncio.current_task():
                del self.pending[mark]

        if deliveries:
            self.pending[mark] = self._calls.spawn(wait)

    def _deliver(self, mark: int, node_ids: Sequence[str]) -> asyncio.Task[Any]:
        """Send a mark to the directory nodes in turn, living nodes first, until one confirms."""

        async def deliver() -> None:
            confirmed: asyncio.Future[None] = asyncio.Future()
            in_order = sorted(node_ids, key=lambda node_id: self._network.life_of(node_id) is None)
            for attempt, node_id in enumerate(cycle(in_order)):
                if node_id not in self._queued:
                    self._queued[node_id] = {}
                    self._calls.spawn(partial(self._send_queued, node_id))
                self._queued[node_id][confirmed] = mark
                await asyncio.wait([confirmed], timeout=backoff(*_RETRY_S, attempt // 2))
                if confirmed.done():
                    return

        return self._calls.spawn(deliver)

    async def _send_queued(self, node_id: str) -> None:
        """Call a directory node until its queue is empty. Marks that are queued during a call share the next call."""
        queued = self._queued[node_id]
        while queued:
            oldest = list(islice(queued, MARKS_MAX))
            batch = {confirmed: queued.pop(confirmed) for confirmed in oldest}
            # A directory node that drops the handover pulls all marks again, so it needs no others.
            if REVOCATION in batch.values():
                message = AskDirectory("revoke", self._network.node_id)
            else:
                message = AskDirectory("register", self._network.node_id, marks=tuple(batch.values()))
            if await self._calls.send(node_id, message, self._network.limits.list_ms) is not None:
                for confirmed in batch:
                    if not confirmed.done():
                        confirmed.set_result(None)
        del self._queued[node_id]
