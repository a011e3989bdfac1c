"""Typed client for the API's operations on points, reservations, sessions, trips and nodes.

The methods build their bodies themselves instead of using ``nodes.cluster.peers.http_encoding``. That module encodes
commands that a node has checked and completed, whereas a client sends what the user has typed, for the node to judge.
"""

import asyncio
import secrets
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from nodes.clients.company import visit_company
from nodes.clients.errors import (
    ClientError,
    InvalidResponse,
    MissingNode,
    NotFound,
    Problem,
    TemporaryFailure,
    Unreachable,
)
from nodes.clients.event_stream import EventStream
from nodes.clients.http_client import HttpClient, Query, Reply
from nodes.clients.objects import (
    ApiObject,
    Calendar,
    Identified,
    Identity,
    KnownNode,
    Point,
    Reservation,
    ReservationChanged,
    Session,
    Trip,
    UnavailableNode,
)
from nodes.domain.amounts import only_currency
from nodes.domain.json_object import Json
from nodes.requests.actions import StopWish

_PAGE_SIZE = 500
_ITEMS_MAX = 10_000
"""Maximum number of a driver's reservations, sessions or trips that are read."""
_PENDING_POLL_S = 0.3
"""Interval at which a pending trip is read again. Most trips are decided within the first interval."""
_REQUESTS_MAX = 8
"""Maximum number of concurrent requests of ``look_up``."""


@dataclass(frozen=True, slots=True)
class PointFilters:
    """Filters for the list of points; None does not filter. Times in ms, power in W, ``near`` as ``lat,lon`` in degrees."""

    available: bool | None = None
    maintenance: bool | None = None
    connector: str | None = None
    min_power_w: int | None = None
    node: str | None = None
    name: str | None = None
    near: str | None = None
    radius_m: float | None = None
    free_from: int | None = None
    free_until: int | None = None
    with_retired: bool | None = None
    q: str | None = None
    """Search words for the name, address, id, company or connector."""

    def query(self) -> dict[str, str | int | float | bool | None]:
        """Return the filters as query parameters."""
        return {name: getattr(self, name) for name in self.__slots__}


@dataclass(slots=True)
class ListResult:
    """Items collected from several nodes, and an error for each node that did not answer."""

    items: list[Any]
    errors: list[ClientError]
    missing_nodes: Sequence[str] = ()
    """The ids of the nodes that the list itself names as missing."""


@dataclass(frozen=True, slots=True)
class TripCancellation:
    """A trip after its cancellation, and the stops that aren't cancelled."""

    trip: Trip
    kept: list[Reservation]
    """The stops that stay in force."""
    pending: list[Reservation]
    """The stops that the coordinator will cancel when their owners respond."""


def new_key() -> str:
    """Return a new idempotency key. Use a new key for each operation, and the same key for the operation's retries."""
    return f"client-{secrets.token_hex(12)}"


class Network:
    """Client for the API's operations, which uses whichever node responds.

    Methods that change something take an idempotency key, so that a call can be repeated safely. By default each call
    has a new key. ``if_version`` is the version that the user has seen. All methods raise the exceptions of ``HttpClient.ask``.
    """

    def __init__(self, client: HttpClient) -> None:
        self.client = client

    async def points(
        self, filters: PointFilters | None = None, missing: dict[str, ClientError] | None = None
    ) -> AsyncGenerator[Point]:
        """Yield the points in order of id, reading page by page. ``missing`` gets the nodes whose points a large network
        could not list.
        """
        async for page in self.pages("/v1/points", **(filters or PointFilters()).query(), limit=_PAGE_SIZE):
            if missing is not None:
                missing |= _missing_in(page)
            for point in read_items(Point, page):
                yield point

    async def currency_at(self, node_id: str) -> str | None:
        """Return the currency that all points of a node have, or None if they have none, or several."""
        return only_currency([point.currency async for point in self.points(PointFilters(node=node_id))])

    async def point(self, point_id: str, *, fresh: bool = False) -> Point:
        """Return a point. With ``fresh``, the point is read from the owning node instead of another node's replica."""
        return await self.get(Point, f"/v1/points/{point_id}", fresh=fresh or None)

    async def calendar(self, point_id: str, from_ms: int, until_ms: int, *, fresh: bool = False) -> Calendar:
        """Return the windows reserved in ``[from_ms, until_ms)``. ``fresh``: as in ``point``."""
        path = f"/v1/points/{point_id}/calendar"
        return await self.get(Calendar, path, from_ms=from_ms, until_ms=until_ms, fresh=fresh or None)

    async def reserve(
        self,
        point_id: str,
        driver_id: str,
        *,
        start_ms: int | None = None,
        end_ms: int | None = None,
        duration_s: int | None = None,
        key: str | None = None,
        departure_ms: int | None = None,
        wanted_wh: int | None = None,
    ) -> Reservation:
        """Reserve ``[start_ms, end_ms)``, or ``duration_s`` from now on. Raises ``Refused``, often with an
        ``alternative``.

        For ``departure_ms`` and ``wanted_wh``, which ``start`` and ``plug_in`` take too, see ``state_needs``.
        """
        window = {"start_ms": start_ms, "end_ms": end_ms, "duration_s": duration_s}
        body: Json = {"point_id": point_id, "driver_id": driver_id, **window}
        body |= {"departure_ms": departure_ms, "wanted_wh": wanted_wh}
        return await self._command(Reservation, "POST", "/v1/reservations", body, key)

    async def reservations(self, driver_id: str, *, active: bool | None = None, most: int = _ITEMS_MAX) -> ListResult:
        """Return a driver's reservations on all nodes, newest first.

        ``active`` selects only reservations in force (True) or only past reservations (False).
        """
        return await self.collect(Reservation, "/v1/reservations", {"driver_id": driver_id, "active": active}, most)

    async def reservation(self, reservation_id: str) -> Reservation:
        """Return a reservation. Past reservations stay readable."""
        return await self.get(Reservation, f"/v1/reservations/{reservation_id}")

    async def cancel(self, seen: Reservation, driver_id: str | None = None, *, key: str | None = None) -> Reservation:
        """Cancel a reservation, if it is still as ``seen``. Otherwise raises ``ReservationChanged``.

        If ``driver_id`` is given, the reservation must belong to this driver.
        """
        return await self._change(
            seen, "DELETE", {"driver_id": driver_id}, None, key, is_done=seen.status == "CANCELED"
        )

    async def move(
        self,
        seen: Reservation,
        driver_id: str | None = None,
        *,
        start_ms: int | None = None,
        end_ms: int | None = None,
        key: str | None = None,
    ) -> Reservation:
        """Give a reservation a new start, a new end, or both, if the reservation is still as ``seen``.

        Raises ``ReservationChanged`` or another ``Refused``, and the reservation is then unchanged.
        """
        body = {"driver_id": driver_id, "start_ms": start_ms, "end_ms": end_ms}
        is_done = start_ms in (None, seen.start_ms) and end_ms in (None, seen.end_ms)
        return await self._change(seen, "PATCH", {}, body, key, is_done=is_done)

    async def start(
        self,
        reservation_id: str,
        driver_id: str | None = None,
        *,
        max_energy_wh: int | None = None,
        key: str | None = None,
        departure_ms: int | None = None,
        wanted_wh: int | None = None,
        if_version: int | None = None,
    ) -> Session:
        """Start the charging session of a reservation. ``max_energy_wh``: free capacity of the battery."""
        body = {"driver_id": driver_id, "max_energy_wh": max_energy_wh}
        body |= {"departure_ms": departure_ms, "wanted_wh": wanted_wh}
        return await self._command(Session, "POST", f"/v1/reservations/{reservation_id}/start", body, key, if_version)

    async def plug_in(
        self,
        point_id: str,
        driver_id: str,
        *,
        end_ms: int | None = None,
        max_energy_wh: int | None = None,
        duration_s: int | None = None,
        key: str | None = None,
        departure_ms: int | None = None,
        wanted_wh: int | None = None,
        if_version: int | None = None,
    ) -> Session:
        """Start a charging session at a point, using the driver's reservation if there is a reservation that can start
        now.

        Without a reservation, ``end_ms`` or ``duration_s`` says how long the point is reserved.
        """
        window = {"end_ms": end_ms, "duration_s": duration_s}
        body = {"driver_id": driver_id, "max_energy_wh": max_energy_wh, **window}
        body |= {"departure_ms": departure_ms, "wanted_wh": wanted_wh}
        return await self._command(Session, "POST", f"/v1/points/{point_id}/start", body, key, if_version)

    async def state_needs(
        self,
        session_id: str,
        driver_id: str | None = None,
        *,
        departure_ms: int | None = None,
        wanted_wh: int | None = None,
        key: str | None = None,
        if_version: int | None = None,
    ) -> Session:
        """Tell a site's scheduler when the driver leaves, and the total energy wanted. Replaces both earlier values."""
        body = {"driver_id": driver_id, "departure_ms": departure_ms, "wanted_wh": wanted_wh}
        return await self._command(Session, "PUT", f"/v1/sessions/{session_id}/needs", body, key, if_version)

    async def meter(
        self,
        session_id: str,
        energy_wh: int,
        driver_id: str | None = None,
        *,
        key: str | None = None,
        state: str | None = None,
    ) -> Session:
        """Report a meter reading, as chargers do: the energy since the session's start. ``state``: from now on, ``charging``,
        ``idle`` or ``paused``.
        """
        body = {"energy_wh": energy_wh, "driver_id": driver_id} | ({} if state is None else {"state": state})
        return await self._command(Session, "POST", f"/v1/sessions/{session_id}/meter", body, key)

    async def stop(
        self,
        session_id: str,
        driver_id: str | None = None,
        *,
        energy_wh: int | None = None,
        key: str | None = None,
        if_version: int | None = None,
    ) -> Session:
        """End a charging session.

        ``energy_wh`` is the final meter reading; by default the last reported reading counts.
        """
        body = {"energy_wh": energy_wh, "driver_id": driver_id}
        return await self._command(Session, "POST", f"/v1/sessions/{session_id}/stop", body, key, if_version)

    async def session(self, session_id: str) -> Session:
        """Return a charging session. Past sessions stay readable."""
        return await self.get(Session, f"/v1/sessions/{session_id}")

    async def sessions(self, driver_id: str, *, active: bool | None = None, most: int = _ITEMS_MAX) -> ListResult:
        """Return a driver's sessions on all nodes, newest first.

        ``active`` selects only running sessions (True) or only past sessions (False).
        """
        return await self.collect(Session, "/v1/sessions", {"driver_id": driver_id, "active": active}, most)

    async def plan_trip(
        self,
        stops: Sequence[StopWish],
        driver_id: str,
        *,
        coordinator: str | None = None,
        key: str | None = None,
    ) -> Trip:
        """Reserve all stops of a trip, or none. A trip that is not decided by the deadline is returned as ``PENDING``.

        ``coordinator`` is the node that runs the two-phase commit, by default the first stop's node. Raises ``Refused``
        or ``InvalidRequest``, with the failed ``stop`` and any ``alternative``.
        """
        body = {"driver_id": driver_id, "stops": [stop.body() for stop in stops], "coordinator": coordinator}
        reply = await self.client.ask("POST", "/v1/trips", body=body, key=key or new_key())
        return await self._wait_for(reply, lambda polled: not polled.is_open)

    async def trip(self, trip_id: str) -> Trip:
        """Return a trip."""
        return await self.get(Trip, f"/v1/trips/{trip_id}")

    async def trips(self, driver_id: str, *, most: int = _ITEMS_MAX) -> ListResult:
        """Return a driver's trips on all nodes, newest first."""
        return await self.collect(Trip, "/v1/trips", {"driver_id": driver_id}, most)

    async def cancel_trip(
        self, trip_id: str, driver_id: str | None = None, *, seen: Iterable[Reservation] = (), key: str | None = None
    ) -> TripCancellation:
        """Cancel the stops of a trip, as far as the terms allow, and return what has become of the stops.

        ``seen`` are the stops' reservations as the user saw them. A stop that has changed since then is kept. Raises
        ``Refused`` if no stop can be cancelled.
        """
        versions = [f"{stop.id}:{_seen_version(stop)}" for stop in seen if stop.status in ("RESERVED", "PENDING")]
        query = {"driver_id": driver_id, "if_stop": versions}
        reply = await self.client.ask("DELETE", f"/v1/trips/{trip_id}", key=key or new_key(), query=query)
        trip = await self._wait_for(reply, lambda polled: not polled.stops_with("PENDING"))
        pending = trip.stops_with("PENDING")
        # The coordinator doesn't know whether a stop that it has left alone is over by now.
        left_alone = {stop.id: stop for stop in trip.stops if stop.is_open and stop not in pending}
        left_alone |= {stop.id: stop for stop in (await look_up(self.reservation, left_alone)).items}
        return TripCancellation(trip, [stop for stop in left_alone.values() if stop.is_open], pending)

    async def nodes(self) -> list[KnownNode]:
        """Return the membership view of the answering node, which comes first in the list."""
        return await self.items(KnownNode, "/v1/nodes")

    async def identity(self) -> Identity:
        """Return the identity in the token. Raises ``NotAllowed`` if a token is required and missing or invalid."""
        return await self.get(Identity, "/v1/session")

    def events(self, *, point_id: str | None = None, node_id: str | None = None) -> EventStream:
        """Return the event stream of a point, of a node with its points, or of the whole network."""
        return EventStream(self.client, point_id=point_id, node_id=node_id)

    async def read[T: ApiObject](
        self, kind: type[T], method: str, path: str, body: Json | None = None, query: Query | None = None
    ) -> T:
        """Send a request without an idempotency key, and return the response as an object of the class ``kind``."""
        return kind.read((await self.client.ask(method, path, body=body, query=query)).data)

    async def get[T: ApiObject](self, kind: type[T], path: str, **query: str | float | None) -> T:
        """Return the object at a path."""
        return await self.read(kind, "GET", path, query=query)

    async def items[T: ApiObject](self, kind: type[T], path: str, **query: str | None) -> list[T]:
        """Return the items of a list. Only the first page is read."""
        return read_items(kind, (await self.client.ask("GET", path, query=query)).data)

    async def pages(self, path: str, **query: str | float | None) -> AsyncGenerator[Any]:
        """Yield the pages of a list."""
        while True:
            page = (await self.client.ask("GET", path, query=query)).data
            yield page
            query["cursor"] = page.get("next_cursor")
            if query["cursor"] is None:
                return

    async def collect[Item: Identified](
        self, kind: type[Item], path: str, query: Mapping[str, str | bool | None], most: int = _ITEMS_MAX
    ) -> ListResult:
        """Return up to ``most`` items of a list that all nodes contribute to, reading page by page."""
        found: list[Item] = []
        errors: dict[str, ClientError] = {}
        cursor: str | None = None
        while len(found) < most:
            page_query = {**query, "limit": min(_PAGE_SIZE, most - len(found)), "cursor": cursor}
            page = (await self.client.ask("GET", path, query=page_query)).data
            found += read_items(kind, page)
            errors |= _missing_in(page)
            cursor = page.get("next_cursor")
            if cursor is None:
                break
        return ListResult(found, list(errors.values()), list(errors))

    async def list_everywhere[T: ApiObject](self, kind: type[T], path: str, order: Callable[[T], Any]) -> ListResult:
        """Return the items that each node has at a path, sorted by the key ``order``."""
        found = await self.everywhere(lambda node_id: self.items(kind, path, node=node_id))
        found.items.sort(key=order)
        return found

    async def everywhere[T: ApiObject](self, ask: Callable[[str], Awaitable[Sequence[T]]]) -> ListResult:
        """Return the items that ``ask`` gets from each of the company's nodes, and an error for each missing node."""
        visit = (await visit_company(self, ask)).unrefused()
        return ListResult([item for items in visit.responses.values() for item in items], list(visit.missing))

    async def _command[T: ApiObject](
        self, kind: type[T], method: str, path: str, body: Json, key: str | None, if_version: int | None = None
    ) -> T:
        reply = await self.client.ask(method, path, query={"if_version": if_version}, body=body, key=key or new_key())
        return kind.read(reply.data)

    async def _change(
        self, seen: Reservation, method: str, query: Query, body: Json | None, key: str | None, *, is_done: bool
    ) -> Reservation:
        """Send a change that takes effect only if the reservation is still as ``seen``.

        ``is_done`` says that ``seen`` already shows the change. A repeated command reads a later version than its first
        run did, so the node takes its key for a reused one.
        """
        path = f"/v1/reservations/{seen.id}"
        query = {**query, "if_version": seen.version}
        try:
            reply = await self.client.ask(method, path, query=query, body=body, key=key or new_key())
        except Problem as refusal:
            if is_done and refusal.kind == "idempotency-key-reused":
                return seen
            if refusal.kind == "record-changed":
                raise ReservationChanged(await self.reservation(seen.id)) from None
            raise
        return Reservation.read(reply.data)

    async def _wait_for(self, reply: Reply, is_done: Callable[[Trip], bool]) -> Trip:
        """Poll an accepted trip (202) until it is done or the deadline passes. Return the last known state."""
        loop = asyncio.get_running_loop()
        deadline_s = loop.time() + self.client.retry_policy.deadline_s
        trip = Trip.read(reply.data)
        while reply.status == 202 and loop.time() < deadline_s:
            await asyncio.sleep(_PENDING_POLL_S)
            try:
                trip = await self.trip(trip.id)
            except ClientError:  # raising it would look as if the trip had not been accepted
                break
            if is_done(trip):
                break
        return trip


def _missing_in(page: Any) -> dict[str, ClientError]:
    missing = read_items(UnavailableNode, {"items": page.get("missing", []) if isinstance(page, dict) else []})
    return {entry.node: _error_of(entry) for entry in missing}


def _error_of(missing: UnavailableNode) -> ClientError:
    if missing.refusal:
        return MissingNode(missing.node, "no_response", refusal=missing.refusal)
    return Unreachable(f"{missing.node}: {missing.detail}")


def read_items[T: ApiObject](kind: type[T], page: Any) -> list[T]:
    """Return the items of a page. Raises ``InvalidResponse``."""
    items = page.get("items") if isinstance(page, dict) else None
    if not isinstance(items, list):
        raise InvalidResponse("expected a page with a list of items")
    return [kind.read(item) for item in items]


async def look_up(get: Callable[[str], Awaitable[Identified]], ids: Iterable[str]) -> ListResult:
    """Get objects by their ids, several at a time. Ids that do not exist (any more) are left out."""
    semaphore = asyncio.Semaphore(_REQUESTS_MAX)

    async def get_one(identifier: str) -> Identified | ClientError | None:
        async with semaphore:
            try:
                return await get(identifier)
            except NotFound:
                return None
            except (TemporaryFailure, Unreachable) as error:
                return error

    results = await asyncio.gather(*(get_one(identifier) for identifier in dict.fromkeys(ids)))
    items = [result for result in results if isinstance(result, Identified)]
    return ListResult(items, [result for result in results if isinstance(result, ClientError)])


def _seen_version(stop: Reservation) -> int:
    """Return the version that a trip's cancellation names for a stop; 0 stands for the planned window.

    A stop that only its coordinator has shown has no version. A pending stop gets a new version when its owner learns of
    the trip's confirmation.
    """
    return 0 if stop.status == "PENDING" else stop.raw.get("version", 0)
