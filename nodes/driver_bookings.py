"""Lists a driver's reservations, sessions and trips on all nodes.

Only the owners know them, so every node is asked, within a time limit. The result names the nodes that did not
respond.

Pages are newest first, by the owners' clocks, and the cursor is a position in that order. So later pages omit items that were
created meanwhile, and newer items of a node that was missing from an earlier page.
"""

import asyncio
from dataclasses import dataclass, replace
from heapq import nlargest

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.view import View
from nodes.config import Limits
from nodes.domain.ids import owner_of
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.usage import as_of
from nodes.errors import NodeBusy, PeerTimeout, PeerUnreachable
from nodes.ports import Clock, DriverBooking, Store
from nodes.requests.principal import Caller
from nodes.requests.request import Ask, BookingKind, NodeState, ReadBookings, Request
from nodes.responses.answer import Answer
from nodes.responses.problems import error_answer
from nodes.responses.record_json import Json, reservation_json, session_json
from nodes.trips.answers import trip_json

_MADE_MS = {BookingKind.RESERVATIONS: "created_ms", BookingKind.SESSIONS: "started_ms", BookingKind.TRIPS: "created_ms"}
"""The member that holds the time of creation, which never changes."""
_GONE = (NodeState.DEAD, NodeState.LEFT)

PageCursor = tuple[int, str]
"""A position in the list: time of creation, and id."""


@dataclass(frozen=True, slots=True)
class BookingsPage:
    """A page, and the nodes that are missing in it."""

    items: list[Json]
    following: PageCursor | None
    """The position to continue from; None: this is the last page."""
    missing: list[Json]
    """The nodes without a response, each with the problem."""

    @property
    def cursor(self) -> str | None:
        """The cursor of the next page."""
        return None if self.following is None else f"{self.following[0]}_{self.following[1]}"

    def answer(self) -> Answer:
        """Return the page as a response."""
        return Answer(200, orjson.dumps({"items": self.items, "next_cursor": self.cursor, "missing": self.missing}))


class DriverBookings:
    """Lists reservations, sessions and trips, newest first."""

    def __init__(self, node_actor: NodeActor, store: Store, view: View, clock: Clock, limits: Limits, ask: Ask) -> None:
        """``ask`` sends a request to the node that it is for."""
        self._node_actor = node_actor
        self._store = store
        self._view = view
        self._clock = clock
        self._limits = limits
        self._ask = ask
        self._in_flight = 0

    async def own(self, query: ReadBookings) -> BookingsPage:
        """Return a page of what is on this node and durable. Raises ``RequestError`` or ``StoreError``."""
        with self._node_actor.count_request():
            found = await self._store.list_bookings(replace(query, limit=query.limit + 1))
        items = [self._json(each) for each in found[: query.limit]]
        return BookingsPage(items, _cursor(query.kind, items[-1]) if len(found) > query.limit else None, [])

    def _json(self, booking: DriverBooking) -> Json:
        if isinstance(booking, Reservation):
            return reservation_json(booking, self._node_actor.point(booking.point_id))
        if not isinstance(booking, Session):
            return trip_json(booking)
        point = self._node_actor.point(booking.point_id)
        return session_json(booking if point is None else as_of(booking, point, self._clock.now_ms()))

    async def everywhere(self, query: ReadBookings, caller: Caller | None) -> BookingsPage:
        """Return a page of what is on all nodes, or on those that the caller's token is for. Raises ``RequestError`` or
        ``StoreError`` if this node cannot list its own.
        """
        wanted = None if caller is None else caller.principal.nodes
        if self._in_flight >= self._limits.lists_max:
            raise NodeBusy(f"{self._in_flight} lists of bookings are in progress")
        self._in_flight += 1
        try:
            is_wanted = wanted is None or self._node_actor.config.node_id in wanted
            gathering = _Gathering(query, await self.own(query) if is_wanted else BookingsPage([], None, []))
            nodes = [
                known
                for node_id, known in sorted(self._view.nodes.items())
                if known.state is not NodeState.REMOVED and (wanted is None or node_id in wanted)
            ]
            asked = [known.node_id for known in nodes if known.state not in _GONE]
            for known in nodes:
                if known.state in _GONE:
                    gone = PeerUnreachable(known.node_id, f"it is {known.state} ({known.reason})")
                    gathering.miss(known.node_id, error_answer(gone))
            await self._ask_all(asked, query, caller, gathering)
        finally:
            self._in_flight -= 1
        return gathering.page()

    async def _ask_all(
        self, node_ids: list[str], query: ReadBookings, caller: Caller | None, gathering: "_Gathering"
    ) -> None:
        """Ask nodes, a limited number at a time, until all have responded or the deadline has passed."""
        until_s = self._clock.monotonic_s() + self._limits.list_ms / 1000
        at_once = asyncio.Semaphore(self._limits.list_peers_at_once)

        async def one(node_id: str) -> None:
            async with at_once:
                left_ms = int(1000 * (until_s - self._clock.monotonic_s()))
                if left_ms < 1:
                    gathering.miss(
                        node_id, error_answer(PeerUnreachable(node_id, "the time limit passed before it was asked"))
                    )
                else:
                    gathering.take(node_id, await self._ask(Request(node_id, query, timeout_ms=left_ms, caller=caller)))

        await asyncio.gather(*map(one, node_ids))


class _Gathering:
    """Merges the nodes' pages into one, keeping only as many items as fit on it."""

    def __init__(self, query: ReadBookings, own: BookingsPage) -> None:
        self._query = query
        self._items = own.items
        self._is_more = own.following is not None
        self._missing: dict[str, Json] = {}

    def take(self, node_id: str, answer: Answer) -> None:
        """Add a node's response, if it is valid."""
        if answer.status != 200:
            self.miss(node_id, answer)
            return
        page = orjson.loads(answer.body)
        items = page.get("items")
        if not isinstance(items, list) or not all(self._is_valid(node_id, item) for item in items):
            self.miss(node_id, error_answer(PeerTimeout(node_id, "its response doesn't match the request")))
            return
        self._is_more |= page.get("next_cursor") is not None
        self._keep([*self._items, *items])

    def miss(self, node_id: str, answer: Answer) -> None:
        """Add a node without a response, and its problem."""
        problem = orjson.loads(answer.body)
        self._missing[node_id] = {"node": node_id, "type": problem["type"], "detail": str(problem.get("detail", ""))}

    def page(self) -> BookingsPage:
        """Return the page."""
        is_full = len(self._items) == self._query.limit
        following = _cursor(self._query.kind, self._items[-1]) if self._is_more and is_full else None
        return BookingsPage(self._items, following, [each for _, each in sorted(self._missing.items())])

    def _keep(self, items: list[Json]) -> None:
        limit, kind = self._query.limit, self._query.kind
        self._is_more |= len(items) > limit
        self._items = nlargest(limit, items, key=lambda item: _cursor(kind, item))

    def _is_valid(self, node_id: str, item: object) -> bool:
        """Whether an item belongs to that node, to the requested driver and to the requested page."""
        if not isinstance(item, dict) or not isinstance(item.get("id"), str) or owner_of(item["id"]) != node_id:
            return False
        made_ms, whose = item.get(_MADE_MS[self._query.kind]), self._query.driver_id
        before = self._query.before
        if type(made_ms) is not int or (before is not None and (made_ms, item["id"]) >= before):
            return False
        return whose is None or item.get("driver_id") == whose


def _cursor(kind: BookingKind, item: Json) -> PageCursor:
    return item[_MADE_MS[kind]], item["id"]
