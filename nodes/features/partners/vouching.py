"""Forwards a driver's requests about a partner's points.

The driver's home sends each request under a contract id, and translates the response back.
"""

import re
from collections.abc import Awaitable, Callable, Sequence
from typing import Any
from urllib.parse import parse_qsl, urlencode

import orjson

from nodes.cluster.sender_guard import ONLY_NAMED_POINTS, Booking, Choosing
from nodes.domain.commands import Cancel, PlugIn, PrepareStop, StartReservation
from nodes.domain.frozen import replaced
from nodes.domain.ids import is_reservation_id, owner_of, point_of
from nodes.domain.partners.contract import Authorization, Contract, contract_id, home_of
from nodes.errors import NoAgreement, PeerUnreachable, RequestError
from nodes.features.partners.agreements import Agreements
from nodes.features.partners.authorizations import Authorizations
from nodes.features.partners.books import Books
from nodes.features.partners.contracts import Contracts, caller_under
from nodes.features.partners.messages import Send, mismatch
from nodes.features.trips.responses import is_busy, is_unknown
from nodes.ports import Clock
from nodes.requests.actions import BookingKind, CallApi, PlanTrip, ReadBookings, is_trip_action
from nodes.requests.principal import Caller, Role
from nodes.requests.request import Request
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import (
    ABANDONED,
    KEY_REUSED,
    MISDIRECTED,
    NO_AGREEMENT,
    UNKNOWN_NODE,
    error_response,
    is_final,
    is_problem,
    problem,
)
from nodes.responses.response import Response

_READS = re.compile(
    r"/v1/(points/[^/]+/quote|sessions/[^/]+/(readings|signed-values)|(bills|tariffs)(/[^/]+)?|charges)"
)
_HELD_MAX = 100
_MEETING_S = 600
"""Time after this node's start in which an unknown node that a token names counts as down.

Later, such a node is assumed to be retired or not yet set up.
"""
_PERSONAL_FILTERS = {"id_tag", "driver_contains"}


class Vouching:
    """The home's side of a request under a contract."""

    def __init__(
        self,
        node_id: str,
        clock: Clock,
        agreements: Agreements,
        contracts: Contracts,
        authorizations: Authorizations,
        books: Books,
        send: Send,
        check_driver: Callable[[str], None],
        wait_for_room: Callable[[], Awaitable[None]],
    ) -> None:
        """``check_driver`` raises if a driver is blocked. ``wait_for_room`` is the journal's backpressure."""
        self._wait_for_room = wait_for_room
        self._check_driver = check_driver
        self._node_id = node_id
        self._clock = clock
        self._started_s = clock.monotonic_s()
        self._agreements = agreements
        self._contracts = contracts
        self._authorizations = authorizations
        self._books = books
        self._send = send

    def usable_nodes(self, caller: Caller | None) -> frozenset[str] | None:
        """Return the nodes at whose points a caller can book; None: all."""
        if caller is None or caller.principal.nodes is None:
            return None
        partners = self._agreements.partners.values() if self._is_ours(caller) else ()
        return caller.principal.nodes.union(partner.id for partner in partners if partner.sends_drivers)

    def nodes_with_bookings(self, caller: Caller | None, driver_id: str | None) -> list[str]:
        """Return the partners at which a driver may have booked, here or through another node of the company."""
        if caller is None or caller.principal.nodes is None or not self._is_ours(caller):
            return []
        if len(caller.principal.nodes) > 1:  # this node doesn't know the contracts of the company's other nodes
            return [partner.id for partner in self._agreements.partners.values() if partner.own is not None]
        return list(self._contracts.of(driver_id))

    def with_coordinator(self, request: Request, plan: PlanTrip) -> Request:
        """Redirect a trip that names a partner's point to the company's first node, which coordinates such trips."""
        caller = request.caller
        if caller is None or caller.principal.nodes is None or not self._named_partners(caller, plan):
            return request
        return replaced(request, point_id=min(caller.principal.nodes))

    def nodes_of_trip(self, caller: Caller, plan: PlanTrip) -> frozenset[str] | None:
        """Return the nodes whose points a trip may use.

        Named partners are included, so they can say why they refuse.
        """
        nodes = caller.principal.nodes
        if nodes is None or min(nodes) != self._node_id:
            return nodes
        return nodes.union(self.usable_nodes(caller) or (), self._named_partners(caller, plan))

    def driver_of(self, request: Request, owner: str, sender: str | None) -> str | None:
        """Return the driver for whom this node vouches in a request to ``owner``, or None if it doesn't vouch."""
        caller = request.caller
        action = request.action
        # A caller whose token is valid at the owner needs no contract.
        if caller is None or owner not in self._agreements.partners or caller.principal.is_for(owner):
            return None
        is_from_own_company = self._is_ours(caller) and caller.principal.is_for(sender or self._node_id)
        if not is_from_own_company or is_trip_action(action):
            return None
        if sender is not None and self._agreements.get(owner).own is None:
            return None  # so the sender learns that this node has never vouched there
        if isinstance(action, CallApi):
            path, query = _path_and_query(action)
            is_allowed_read = action.method == "GET" and _READS.fullmatch(path)
            # Such a filter would show a card or a name to the partner.
            if not is_allowed_read or _PERSONAL_FILTERS & query.keys():
                return None
            named = query.get("driver_id")
        elif hasattr(action, "driver_id"):
            named = action.driver_id
        else:
            return None
        return caller.principal.sub if caller.principal.role is Role.DRIVER else named

    async def forward(self, request: Request, owner: str, driver_id: str, *, is_relayed: bool) -> Response:
        """Send a driver's request to a partner, through the first node of their company that can vouch for them.

        The company's nodes are tried in the same order everywhere, so that a repeated request has the same contract
        whichever node receives it. For the same reason a node that has ended the agreement isn't skipped.
        """
        assert request.caller is not None and request.caller.principal.nodes is not None
        if isinstance(request.action, Choosing):
            raise NoAgreement(ONLY_NAMED_POINTS)
        is_here = is_relayed or isinstance(request.action, PrepareStop)
        homes = [self._node_id] if is_here else sorted(request.caller.principal.nodes)
        responses: list[Response] = []
        for home in homes:
            is_own = home == self._node_id
            if is_own:
                response = await self._own_response(request, owner, driver_id)
                has_no_terms = self._agreements.get(owner).own is None
            else:
                response = await _response_of(self._relay(request, home))
                has_no_terms = is_problem(response, MISDIRECTED)
            if len(homes) == 1 or not (has_no_terms or _may_know_better(request, response)):
                return response
            if is_own:
                responses.insert(0, response)  # of equally cautious responses, the first is returned
            else:
                responses.append(response)
        return _most_cautious(responses)

    async def on_response(self, request: Request, response: Response) -> None:
        """End the authorization of a partner's reservation that was cancelled."""
        action = request.action
        is_at_partner = owner_of(request.point_id) in self._agreements.partners
        if isinstance(action, Cancel) and response.status == 200 and is_at_partner:
            reservation = response.json()
            released_ms = reservation.get("released_ms")
            start_ms = reservation.get("start_ms")
            has_times = type(released_ms) is int and type(start_ms) is int  # a partner may send anything
            is_free = has_times and released_ms <= start_ms
            await self._authorizations.cancel(action.reservation_id, is_free=is_free)

    async def _own_response(self, request: Request, owner: str, driver_id: str) -> Response:
        """Vouch at this node. After the agreement's end, plugging in can still start a reservation."""
        response = await _response_of(self._vouch(request, owner, driver_id))
        if isinstance(request.action, PlugIn) and is_problem(response, NO_AGREEMENT):
            return await _response_of(self._start_reserved(request, request.action, driver_id, response))
        return response

    async def _relay(self, request: Request, home: str) -> Response:
        """Ask another node of the company to vouch.

        Shortly after the start, a node that this process hasn't met yet may exist, and so counts as down.
        """
        response = await self._send(request, home)
        has_just_started = self._clock.monotonic_s() < self._started_s + _MEETING_S
        if has_just_started and is_problem(response, UNKNOWN_NODE) and response.json().get("node") == home:
            raise PeerUnreachable(home, "its address is not known yet")
        return response

    async def _vouch(self, request: Request, owner: str, driver_id: str) -> Response:
        """Send a request under the driver's contract. Raises ``RequestError``."""
        action = request.action
        if isinstance(action, Booking):
            await self._wait_for_room()

        # 1. Check the agreement and the driver.
        partner = self._agreements.get(owner)
        lacks_agreement = partner.own is None or (isinstance(action, Booking) and not partner.sends_drivers)
        # A repetition passes: the driver must learn of a booking that was made just before the agreement's end.
        if lacks_agreement and not await self._authorizations.of_request(driver_id, request.point_id, request.key):
            self._agreements.check_sends(owner)
        if isinstance(action, Booking | StartReservation) and not request.is_given_up:
            self._check_driver(driver_id)

        # 2. A request that books nothing needs no authorization, and creates no contract.
        if not isinstance(action, Booking):
            contract = self._contracts.of(driver_id).get(owner)
            if contract is None and request.is_given_up:
                return problem(
                    ABANDONED, "the driver has no contract here under which the request could have an effect"
                )
            if contract is None:
                # All drivers who have never booked there share one id. It gets the partner's price, and finds nothing.
                shared = contract_id(bytes(12), self._node_id)
                contract = Contract(id=shared, partner=owner, driver_id=driver_id, secret="", created_ms=0)
            return await self._send_under(contract, request)

        contract = self._contracts.at(owner, driver_id)
        if request.is_given_up:
            return await self._settle(contract, request)

        # 3. A booking's authorization is stored first, so that its bill is owed even if the response is lost.
        authorization = await self._authorizations.for_booking(contract, request.point_id, action, request.key)
        response = await _response_of(self._send_under(contract, request))

        # 4. The response says whether the booking was made, was not made, or may have been made.
        await self._wait_for_room()
        if (booked := _booked_id(request, response)) is not None:
            await self._confirm(authorization, booked, response)
        elif (response.status >= 400 and is_final(response)) or is_problem(
            response, PROBLEM_TYPES["owner-unreachable"]
        ):
            # Not if the owner was busy: a proxy may have sent the request twice.
            await self._books.replace_authorizations([authorization])
        elif not is_busy(response):
            await self._authorizations.keep(authorization)
        return response

    async def _settle(self, contract: Contract, request: Request) -> Response:
        """Send a booking that its client has given up.

        Such a request can't book, so it gets no authorization. Its response decides on the earlier attempts'
        authorizations.
        """
        await self._books.flushed()  # the contract may be new, and a late attempt must get the same key
        response = await _response_of(self._send_under(contract, request))
        await self._wait_for_room()
        given = await self._authorizations.of_request(contract.driver_id, request.point_id, request.key)
        unconfirmed = [authorization for authorization in given if not is_reservation_id(authorization.id)]
        if unconfirmed and (booked := _booked_id(request, response)) is not None:
            await self._confirm(unconfirmed[0], booked, response)
        elif is_problem(response, ABANDONED):
            await self._books.replace_authorizations(unconfirmed)
        return response

    async def _confirm(self, authorization: Authorization, reservation_id: str, response: Response) -> None:
        """Replace the authorizations of a request's attempts by the authorization of the booked reservation."""
        attempts, confirmed = await self._authorizations.confirmed(authorization, reservation_id, response.json())
        await self._books.replace_authorizations(attempts, confirmed)

    async def _start_reserved(self, request: Request, wish: PlugIn, driver_id: str, refusal: Response) -> Response:
        """Start the driver's next reservation at a point, or return ``refusal`` if there is none.

        A reservation stays valid after the agreement has ended.
        """
        owner = owner_of(request.point_id)
        if (contract := self._contracts.of(driver_id).get(owner)) is None:
            return refusal
        query = ReadBookings(BookingKind.RESERVATIONS, _HELD_MAX, driver_id, request.point_id, is_active=True)
        listed = await self._send_under(contract, Request(owner, query, timeout_ms=request.timeout_ms))
        try:
            reservations = listed.json()["items"]
            _, first = min((reservation["start_ms"], str(reservation["id"])) for reservation in reservations)
        except LookupError, TypeError, ValueError:
            return refusal
        if not is_reservation_id(first):
            return refusal
        start = StartReservation(first, driver_id, wish.max_energy_wh, wish.departure_ms, wish.wanted_wh)
        # Under the same key, so that the repetition of a start from before the agreement's end has no second effect.
        response = await self._vouch(replaced(request, action=start), owner, driver_id)
        return refusal if is_problem(response, KEY_REUSED) else response

    async def _send_under(self, contract: Contract, request: Request) -> Response:
        """Send a request with the contract's id in place of the driver's name, and restore the name in the response."""
        action: Any = request.action
        if isinstance(action, CallApi):
            path, query = _path_and_query(action)
            query.pop("driver_id", None)
            action = CallApi("GET", f"{path}?{urlencode(query)}")
        else:
            action = replaced(action, driver_id=contract.id)
        key = contract.key(request.key) if request.key and contract.secret else None
        # Only nodes prepare stops.
        caller = None if isinstance(action, PrepareStop) else caller_under(contract.id, contract.partner)
        response = await self._send(replaced(request, action=action, key=key, caller=caller), contract.partner)
        if response.status == 401:  # the driver's client would ask them to sign in again
            return mismatch(contract.partner)
        name = orjson.dumps(contract.driver_id)[1:-1]
        return replaced(response, body=response.body.replace(contract.id.encode(), name))

    def _is_ours(self, caller: Caller) -> bool:
        """Whether this node may vouch for a caller. A partner's driver isn't passed on to a third company."""
        who = caller.principal
        return who.role in (Role.DRIVER, Role.OPERATOR) and who.is_for(self._node_id) and home_of(who.sub) is None

    def _named_partners(self, caller: Caller, plan: PlanTrip) -> list[str]:
        """Return the partners whose points a trip names, and at which the caller's token isn't valid."""
        if not self._is_ours(caller):
            return []
        owners = (owner_of(point_id) for stop in plan.stops for point_id in stop.points)
        return [owner for owner in owners if owner in self._agreements.partners and not caller.principal.is_for(owner)]


async def _response_of(asking: Awaitable[Response]) -> Response:
    try:
        return await asking
    except RequestError as error:
        return error_response(error)


def _booked_id(request: Request, response: Response) -> str | None:
    """Return the id of the reservation that a response confirms at the request's point, or None."""
    body = response.json()
    booked = str(body.get("reservation_id") or body.get("id"))
    is_confirmed = response.status < 300 and is_reservation_id(booked) and point_of(booked) == request.point_id
    return booked if is_confirmed else None


def _may_know_better(request: Request, response: Response) -> bool:
    """Whether to ask the company's next node, because the booking may be under that node's contract.

    A new booking doesn't skip a node that is down or can't find the owner, because that node may have made the booking,
    or may make it when the request is repeated.
    """
    lacks_owner = is_problem(response, UNKNOWN_NODE) and response.json().get("node") == owner_of(request.point_id)
    if response.status >= 500 or lacks_owner:
        return not isinstance(request.action, Booking)
    if request.is_given_up and is_problem(response, ABANDONED):  # each contract has keys of its own
        return not isinstance(request.action, Booking)
    return response.status == 404 or response.json().get("items") == []


def _most_cautious(responses: Sequence[Response]) -> Response:
    """Return the most cautious response about a booking that no node has found. The first wins a tie."""
    for response in responses:
        if is_unknown(response):
            return response  # the request may have taken effect there
    for response in responses:
        is_unasked = is_problem(response, UNKNOWN_NODE) and responses[0].status == 404
        if response.status >= 500 or is_unasked:
            return response  # that node may have the booking
    return next((response for response in responses if is_problem(response, ABANDONED)), responses[0])


def _path_and_query(call: CallApi) -> tuple[str, dict[str, str]]:
    path, _, query = call.path.partition("?")
    return path, dict(parse_qsl(query))
