"""Lists a driver's reservations, sessions and trips on all nodes.

Only a booking's owner knows the booking, so the owners are asked, within a time limit. A small network asks all nodes,
and a large network asks the nodes named by the driver's directory nodes. The result names the nodes that did not
respond.

Pages are newest first, by the owners' clocks, and the cursor is a position in this order. So later pages omit items
that were created meanwhile, and newer items of a node that was missing from an earlier page.
"""

from dataclasses import dataclass, replace
from functools import partial
from heapq import nlargest

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.cluster.fan_out import FanOut, Question
from nodes.cluster.gossip.view import View
from nodes.cluster.roaming import NoRoaming, Roaming
from nodes.config import Limits
from nodes.domain.billing.usage import as_of
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.ports import Clock, DriverBooking, Store
from nodes.requests.actions import BookingKind, ReadBookings
from nodes.requests.principal import Caller
from nodes.requests.request import Ask
from nodes.responses.record_json import reservation_json, session_json, trip_json
from nodes.responses.response import Response
from nodes.store.queries import list_bookings
from nodes.util.hooks import ExtensionPoint

_MADE_MS = {BookingKind.RESERVATIONS: "created_ms", BookingKind.SESSIONS: "started_ms", BookingKind.TRIPS: "created_ms"}
"""Name of the JSON member with the time of creation, for each kind of booking. This time never changes."""

PageCursor = tuple[int, str]
"""A position in the list: time of creation, and id."""


@dataclass(frozen=True, slots=True)
class BookingsPage:
    """A page of bookings, with the nodes that didn't contribute to the page."""

    items: list[Json]
    following: PageCursor | None
    """The position at which the next page begins, or None if this is the last page."""
    missing: list[Json]
    """The nodes that didn't respond, each with the error."""

    @property
    def cursor(self) -> str | None:
        """The cursor of the next page."""
        if self.following is None:
            return None
        made_ms, booking_id = self.following
        return f"{made_ms}_{booking_id}"

    def respond(self) -> Response:
        """Return the page as a response."""
        return Response(200, orjson.dumps({"items": self.items, "next_cursor": self.cursor, "missing": self.missing}))


class DriverBookings:
    """Lists reservations, sessions and trips, newest first."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        view: View,
        clock: Clock,
        limits: Limits,
        ask: Ask,
        roaming: ExtensionPoint[Roaming] | None = None,
    ) -> None:
        """Create the lister.

        ``ask`` sends a request to the target node. ``roaming`` is None if the node has no partners.
        """
        self._roaming: ExtensionPoint[Roaming] = roaming or ExtensionPoint(NoRoaming())
        self._node_actor = node_actor
        self._store = store
        self._clock = clock
        self.fan_out = FanOut(replace(node_actor.config, limits=limits), view, clock, ask)
        """A ``FanOut`` for bookings only, so that operators' long lists can't keep drivers from reading their
        bookings.
        """

    async def respond(self, query: ReadBookings, _sender: str | None) -> Response:
        """Respond to a request for this node's page."""
        return (await self.own(query)).respond()

    async def own(self, query: ReadBookings) -> BookingsPage:
        """Return a page of the bookings on this node. Raises ``RequestError`` or ``StoreError``.

        The page waits for all that the node has decided, so that a client can tell from the page whether a request without a
        response has taken effect.
        """
        with self._node_actor.count_request():
            await self._node_actor.flushed()
            # One more than the limit shows whether another page follows.
            found = await self._store.read(list_bookings, replace(query, limit=query.limit + 1))
        items = [self._json(booking) for booking in found[: query.limit]]
        return BookingsPage(items, _cursor(query.kind, items[-1]) if len(found) > query.limit else None, [])

    def _json(self, booking: DriverBooking) -> Json:
        """Return a booking as the API shows it. A session is shown as of now, if its point is known."""
        if isinstance(booking, Reservation):
            return reservation_json(booking, self._node_actor.point(booking.point_id))
        if not isinstance(booking, Session):
            return trip_json(booking)
        point = self._node_actor.point(booking.point_id)
        return session_json(booking if point is None else as_of(booking, point, self._clock.now_ms()))

    async def everywhere(self, query: ReadBookings, caller: Caller | None) -> BookingsPage:
        """Return a page of the bookings on all nodes.

        If the caller's token is limited to some nodes, only these nodes and their partners are asked. Raises
        ``RequestError`` or ``StoreError`` if this node cannot list its own bookings.
        """
        question = Question(
            caller,
            partial(self.own, query),
            lambda _node_id: query,
            partial(_page_from, query),
            driver_id=query.driver_id,
        )
        roaming = self._roaming.current
        partners = () if query.kind is BookingKind.TRIPS else roaming.nodes_with_bookings(caller, query.driver_id)
        gathered = await self.fan_out.gather(self.fan_out.nodes_of(caller, partners), question)
        pages = gathered.parts.values()
        position = partial(_cursor, query.kind)
        items = nlargest(query.limit + 1, (item for page in pages for item in page.items), key=position)
        has_more = len(items) > query.limit or any(page.following for page in pages)
        following = position(items[query.limit - 1]) if has_more and len(items) >= query.limit else None
        return BookingsPage(items[: query.limit], following, gathered.missing)


def _page_from(query: ReadBookings, node_id: str, body: Json) -> BookingsPage | None:
    """Return the page in another node's response, or None if an item belongs to another node, driver or page."""
    if not isinstance(body["items"], list):
        return None
    for item in body["items"]:
        position = _cursor(query.kind, item)
        at_ms, _ = position
        is_on_page = type(at_ms) is int and (query.before is None or position < query.before)
        if not is_on_page or owner_of(item["id"]) != node_id or query.driver_id not in (None, item["driver_id"]):
            return None
    following = _cursor(query.kind, body["items"][-1]) if body.get("next_cursor") else None
    return BookingsPage(body["items"], following, [])


def _cursor(kind: BookingKind, item: Json) -> PageCursor:
    return item[_MADE_MS[kind]], item["id"]
