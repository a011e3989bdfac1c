"""Keeps partners up to date with each other: terms, bills and disputes.

A node sends ``Sync`` when it has something new, and repeats the message until the partner responds. A home that learns
of new bills from a ``Sync`` sends a ``Sync`` of its own, and the response carries the bills. So the home controls the
cursor, and whatever is sent twice counts once. A minute after the last change, nothing is sent and no timer runs.
"""

import asyncio
from collections import defaultdict
from contextlib import suppress
from dataclasses import replace
from enum import Enum, auto
from functools import partial
from itertools import count

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.view import NodeView, View
from nodes.domain.cluster import NodeState
from nodes.domain.ids import owner_of
from nodes.errors import PeerTimeout, RequestError, StoreUnreadable
from nodes.features.partners import queries
from nodes.features.partners.agreements import Agreements
from nodes.features.partners.books import Books
from nodes.features.partners.messages import PAGE, Entry, Sync, mismatch, send
from nodes.features.partners.totals import Comparisons
from nodes.ports import Clock
from nodes.requests.request import Ask
from nodes.responses.problems import error_response
from nodes.responses.response import Response
from nodes.util.backoff import backoff

_RETRY_S = (0.5, 10.0)
"""The first and the longest pause before a failed exchange is repeated."""
_RESPONSE_MS = 5_000
_COMPARE_S = 60.0
"""Shortest time between two comparisons of totals in the background."""
_IDLE_ROUNDS_MAX = 50
"""Maximum number of rounds per exchange that bring only known bills.

A restored partner sends such bills. The exchange then continues after a pause.
"""


class _Round(Enum):
    """The outcome of a round of the exchange. A round is a message and the response."""

    NEWS = auto()
    IDLE = auto()
    """The round brought only bills that were known."""
    LAST = auto()
    """Neither side has anything more, so the exchange is over."""


class Exchange:
    """Runs one task for each partner with which something is to be exchanged."""

    def __init__(
        self,
        node_actor: NodeActor,
        view: View,
        clock: Clock,
        ask: Ask,
        agreements: Agreements,
        books: Books,
        comparisons: Comparisons,
    ) -> None:
        self._node_actor = node_actor
        self._view = view
        self._clock = clock
        self._ask = ask
        self._agreements = agreements
        self._books = books
        self._comparisons = comparisons
        self._count = count()
        self._heard: dict[str, tuple[int, int]] = {}
        """The stamp of each partner's latest message."""
        self._asked: dict[str, tuple[int, int]] = {}
        """The stamp of each partner's latest request. Only requests carry disputes."""
        self._due: set[str] = set()
        self._uncompared: set[str] = set()
        """The partners with which there was an exchange since the last comparison of totals."""
        self._supervisor = node_actor.supervisor.child()
        self._comparing = node_actor.supervisor.child()
        self._locks: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._is_running = False
        agreements.on_terms.add(self.wake)
        books.on_change.add(self.wake)

    @property
    def is_idle(self) -> bool:
        """Whether no exchange is running or waiting for a retry."""
        return not self._supervisor.tasks

    def start(self) -> None:
        """Catch up with all partners."""
        self._is_running = True
        for node_id in self._agreements.partners:
            self.wake(node_id)

    def halt(self) -> None:
        """Cancel all exchanges, and start no new ones."""
        self._is_running = False
        self._supervisor.halt()
        self._comparing.halt()

    async def stop(self) -> None:
        """Cancel all exchanges, start no new ones, and wait until the tasks have ended."""
        self.halt()
        await self._supervisor.stop()
        await self._comparing.stop()

    def on_member_changed(self, node: NodeView) -> None:
        """Catch up with a partner that is back."""
        if node.state is NodeState.ALIVE:
            self.wake(node.node_id)

    def wake(self, node_id: str) -> None:
        """Begin an exchange with a node in the background, if this node has stated terms for that node."""
        if self._is_running and self._agreements.has_terms(node_id):
            self._due.add(node_id)
            self._supervisor.restarting("partners", partial(self._run, node_id), key=node_id)

    async def catch_up(self, node_id: str, month: str | None = None) -> None:
        """Run an exchange now, with a time limit, and also compare the totals of ``month``.

        The outcome is stored in ``Agreements.problems``.
        """
        if not self._agreements.has_terms(node_id):
            return
        try:
            async with asyncio.timeout(self._node_actor.config.limits.list_ms / 1000):
                if await self._exchange(node_id):
                    await self._comparisons.compare(node_id, month)
        except TimeoutError:
            self._agreements.problems[node_id] = error_response(PeerTimeout(node_id, "the exchange takes long"))
            self.wake(node_id)

    async def respond(self, sender: str, message: Sync) -> Sync:
        """Process a partner's message, and return this node's reply with the bills that the partner lacks."""
        self._hear(sender, message)
        if message.stamp >= self._asked.get(sender, message.stamp):
            self._asked[sender] = message.stamp
            await self._books.note_disputes(sender, message.disputes, is_payable=False)
        has_bills = message.sent_key not in ("", self._agreements.get(sender).received_key)
        if has_bills or self._agreements.problems.get(sender):
            self.wake(sender)
        reply = self._message(sender)  # first: no bill that is read after it counts in an earlier month
        if (message.received, message.received_key) == (self._agreements.get(sender).sent, reply.sent_key):
            await self._node_actor.flushed()  # the partner has all bills, so there are none to read
            return reply
        rows = await self._books.read(queries.list_sent, sender, message.received, message.received_key, PAGE)
        for row, (bill, tariff) in zip(rows, await self._books.documents(rows), strict=True):
            reply.entries.append(Entry.model_validate({"sequence": row.sequence, "month": row.month, "bill": bill}))
            if tariff is not None:
                reply.tariffs[bill["tariff_id"]] = tariff
        return reply

    async def _run(self, node_id: str) -> None:
        """Run exchanges with a partner while any is due, with a growing pause after each failure."""
        failures = 0
        self._due.add(node_id)  # also after a restart
        while node_id in self._due:
            self._due.discard(node_id)
            with suppress(StoreUnreadable):
                if await self._exchange(node_id):
                    self._uncompared.add(node_id)
                    self._comparing.restarting("partners", partial(self._compare, node_id), key=node_id)
                    continue
            known = self._view.nodes.get(node_id)
            is_up = known is not None and known.state in (NodeState.ALIVE, NodeState.SUSPECT)
            if is_up:  # otherwise its return wakes this again
                self._due.add(node_id)
                await self._clock.sleep_s(backoff(*_RETRY_S, failures))
                failures += 1

    async def _compare(self, node_id: str) -> None:
        """Compare the totals now, and again after each pause in which there was an exchange."""
        while node_id in self._uncompared:
            self._uncompared.discard(node_id)
            with suppress(StoreUnreadable):
                await self._comparisons.compare(node_id, None, is_routine=True)
            await self._clock.sleep_s(_COMPARE_S)

    async def _exchange(self, node_id: str) -> bool:
        """Send messages until neither side has anything new. Returns True on success."""
        async with self._locks[node_id]:
            problem = await self._rounds(node_id)
            self._agreements.problems[node_id] = problem
        return problem is None

    async def _rounds(self, node_id: str) -> Response | None:
        """Run rounds until nothing is new. Returns the problem that ended them, if any. A pause follows a problem."""
        idle_rounds = 0
        while idle_rounds < _IDLE_ROUNDS_MAX:
            result = await self._round(node_id)
            if isinstance(result, Response):
                return result
            if result is _Round.LAST:
                return None
            if result is _Round.IDLE:
                idle_rounds += 1
        return error_response(PeerTimeout(node_id, "it repeats bills that this node has"))

    async def _round(self, node_id: str) -> _Round | Response:
        """Send one message, and process the response. Returns the round's outcome, or the problem."""
        message = self._message(node_id)
        untold = await self._books.read(queries.list_untold, node_id, PAGE)
        message.disputes = {copy.id: copy.dispute for copy in untold}
        reply = await send(self._ask, node_id, message, Sync, _RESPONSE_MS)
        if isinstance(reply, Response):
            return reply
        # A partner may send only its own bills, for its own points.
        for entry in reply.entries:
            if {owner_of(entry.bill.id), owner_of(entry.bill.point_id)} != {node_id}:
                return mismatch(node_id)
        self._hear(node_id, reply)
        await self._books.note_disputes(node_id, message.disputes, is_payable=True)
        has_news = bool(untold)
        for entry in reply.entries:
            try:
                has_news |= await self._books.take(node_id, entry, reply.tariffs.get(entry.bill.tariff_id or ""))
            except RequestError as error:
                return error_response(error)
        has_all_bills = not reply.entries or self._agreements.get(node_id).received_key == reply.sent_key
        if has_all_bills:
            self._agreements.close_received(node_id, reply.sent_month)
        if has_all_bills and not untold:
            return _Round.LAST
        return _Round.NEWS if has_news else _Round.IDLE

    def _message(self, node_id: str) -> Sync:
        """Return a message with this node's state.

        The message is sent only once that state is committed.
        """
        month = self._agreements.running_month(node_id)
        partner = self._agreements.get(node_id)
        return Sync(
            stamp=(self._node_actor.epoch, next(self._count)),
            terms=partner.own and replace(partner.own, company=self._node_actor.tariffs.company),
            sent_key=partner.sent_key,
            sent_month=month,
            received=partner.received,
            received_key=partner.received_key,
        )

    def _hear(self, node_id: str, message: Sync) -> None:
        """Store the terms in a partner's message, unless a later message has overtaken it."""
        if message.stamp >= self._heard.get(node_id, message.stamp):
            self._agreements.change(node_id, theirs=message.terms)
            self._agreements.hear_month(node_id, message.sent_month)
            self._heard[node_id] = message.stamp
