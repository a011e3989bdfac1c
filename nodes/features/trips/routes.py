"""``/v1/trips``: several reservations on several nodes, all or none. ``/v1/stops``: their two-phase commit, between nodes."""

from typing import Annotated

from fastapi import APIRouter, Depends, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse
from pydantic import Field

from nodes.actors.admission import Source
from nodes.api.costs import trip_cost_ms
from nodes.api.documentation import WINDOW_PROBLEMS, command_docs, listed, query_docs, success
from nodes.api.middleware.caller import check_node, driver_of, driver_who
from nodes.api.middleware.fair_share import turn_for
from nodes.api.operations import DRIVERS, NODES, Operations
from nodes.api.parameters import AuthorQuery, IfVersion, ReservationPath, TripPath, WhoseQuery
from nodes.api.request_handler import RequestHandler, respond
from nodes.api.routes.driver_bookings import RequestedPage, bookings_page, page_of_driver
from nodes.api.schemas.fields import PointId, ReservationId, TripId
from nodes.api.schemas.responses import ReservationAnswer
from nodes.domain.commands import AbortStop, CommitStop
from nodes.domain.ids import RESERVATION_ID_PATTERN, TRIP_ID_PATTERN, owner_of, point_of
from nodes.features.trips.schemas import (
    STOPS_MAX,
    AbortBody,
    CommitBody,
    DecisionAnswer,
    KnownAnswer,
    PrepareBody,
    TripAnswer,
    TripBody,
    TripPage,
)
from nodes.requests.actions import BookingKind, CancelTrip, ReadDecision, ReadStop, ReadTrip
from nodes.responses.problems import COORDINATOR_MISSING, problem

_STOP_PROBLEMS = (
    "unknown-point",
    "point-unavailable",
    *WINDOW_PROBLEMS,
    "no-point-fits",
    "stops-overlap",
    "coordinator-missing",
    "trip-aborted",
)
_IfStops = Annotated[
    tuple[Annotated[str, Field(pattern=RESERVATION_ID_PATTERN[:-1] + r":[0-9]{1,15}$")], ...],
    Query(
        max_length=STOPS_MAX,
        description="a stop as `RESERVATION:VERSION`, which is kept if it has another version; may be repeated",
    ),
]


def trips_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    api = Operations("trips", "/v1/trips")
    limits = handler.node.config.limits

    @api.post(
        "",
        "planTrip",
        "Reserve all stops of a trip, or none",
        DRIVERS,
        success(TripAnswer, 201, "Confirmed: every stop is reserved", point=False)
        | success(TripAnswer, 202, "Not decided yet: get the trip from `Location` later", point=False),
        *_STOP_PROBLEMS,
        "idempotency-key-missing",
        docs=command_docs(needs_key=True),
    )
    async def plan_trip(body: TripBody, http: HttpRequest, _by: AuthorQuery = None) -> HttpResponse:
        """Reserves all stops atomically. Stops are sorted by time, and may be on any nodes.

        If a stop cannot be reserved, no stop is reserved. The response is then the failed stop's problem, with the
        index as `stop` and, if the window is taken, the next free window. A retry with the same key finds the same
        trip, whichever node receives the retry.
        """
        coordinator, plan = body.plan(driver_who(http, body.driver_id))
        if coordinator is None:
            detail = "name a point in one of the stops, or a node as coordinator"
            return respond(problem(COORDINATOR_MISSING, detail))
        radii_m = (stop.near.radius_m for stop in plan.stops if stop.near is not None)
        async with turn_for(http.scope, handler.node, trip_cost_ms(handler.node.point_index.size, radii_m)):
            return await handler.send(http, coordinator, plan, needs_key=True)

    @api.get("", "listTrips", "List a driver's trips", DRIVERS, listed(TripPage), docs=query_docs(), cost="limit")
    async def list_trips(
        http: HttpRequest, page: Annotated[RequestedPage, Depends(page_of_driver(limits, TRIP_ID_PATTERN))]
    ) -> HttpResponse:
        """Returns a driver's trips from all nodes, newest first.

        Drivers get their own trips; other callers name a driver. Nodes that did not respond are listed in `missing`.
        """
        return await bookings_page(handler, http, BookingKind.TRIPS, page)

    @api.get("/{id}", "getTrip", "Get a trip", DRIVERS, TripAnswer, "unknown-trip", docs=query_docs())
    async def get_trip(
        trip_id: TripPath,
        http: HttpRequest,
        driver_id: WhoseQuery = None,
    ) -> HttpResponse:
        """Returns the trip with the stops as they were at the trip's decision.

        For a stop's present state, get the stop's reservation. Drivers can only get their own trips; other trips are
        not found.
        """
        return await handler.send(http, trip_id, ReadTrip(trip_id, driver_of(http, driver_id)))

    @api.delete(
        "/{id}",
        "cancelTrip",
        "Cancel a trip",
        DRIVERS,
        success(TripAnswer, 200, "Cancelled, now or by an earlier request", point=False)
        | success(TripAnswer, 202, "In progress: get the trip from `Location` later", point=False),
        "unknown-trip",
        "trip-pending",
        "trip-over",
        "record-changed",
        docs=command_docs(),
        source=Source.BOOKED,
    )
    async def cancel_trip(
        trip_id: TripPath,
        http: HttpRequest,
        driver_id: WhoseQuery = None,
        _by: AuthorQuery = None,
        if_version: IfVersion = None,
        if_stop: _IfStops = (),
    ) -> HttpResponse:
        """Cancels every stop whose terms still allow cancelling, and keeps the other stops.

        Repeating the request changes nothing. An operator who names no driver cancels free of charge, with the reason
        `operator`.

        The coordinator stores the request, and asks each owner until it responds. Each stop's `cancellation` shows the
        outcome. A trip's `version` doesn't cover its stops: to spare a stop that has changed, name its version in `if_stop`.
        For a stop whose owner you could not ask, name the version 0: the stop is then spared unless it has its planned window.
        """
        named = (text.partition(":") for text in if_stop)
        stop_versions = tuple((stop_id, int(version)) for stop_id, _, version in named)
        action = CancelTrip(trip_id, driver_of(http, driver_id), stop_versions=stop_versions)
        return await handler.send(http, trip_id, action, if_version=if_version)

    @api.get(
        "/{id}/decision",
        "getDecision",
        "Get the decision about a trip (between nodes)",
        NODES,
        DecisionAnswer,
        docs=query_docs(),
    )
    async def get_decision(trip_id: TripPath, reservation_id: ReservationId, http: HttpRequest) -> HttpResponse:
        """Returns the coordinator's decision about a trip, for the owner of a prepared stop.

        An unknown trip counts as aborted.
        """
        check_node(http, owner_of(reservation_id))
        return await handler.send(http, trip_id, ReadDecision(trip_id, reservation_id))

    return api.router


def stops_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    api = Operations("between nodes", "/v1/stops")

    @api.post(
        "",
        "prepareStop",
        "Prepare a stop of a trip",
        NODES,
        success(ReservationAnswer, 201, "Prepared: reserved until the trip's decision is known"),
        "unknown-point",
        "point-unavailable",
        "window-taken",
        "reservation-pending",
        "idempotency-key-missing",
        docs=command_docs(needs_key=True),
    )
    async def prepare_stop(body: PrepareBody, http: HttpRequest) -> HttpResponse:
        """Creates a `PENDING` reservation, which blocks the window until the trip is decided, however long the
        decision takes.
        """
        check_node(http, owner_of(body.trip_id))
        return await handler.send(http, body.point_id, body.action(), needs_key=True)

    @api.post(
        "/{id}/commit",
        "commitStop",
        "Confirm a prepared stop",
        NODES,
        success(ReservationAnswer, 200, "Confirmed, now or by an earlier request"),
        "unknown-point",
        "unknown-reservation",
        "reservation-over",
        docs=command_docs(),
    )
    async def commit_stop(reservation_id: ReservationPath, body: CommitBody, http: HttpRequest) -> HttpResponse:
        """Confirms the stop's `PENDING` reservation. Sent when the trip has been confirmed."""
        check_node(http, owner_of(body.trip_id))
        return await handler.send(http, point_of(reservation_id), CommitStop(reservation_id, body.trip_id))

    @api.post(
        "/abort",
        "abortStop",
        "Release a prepared stop",
        NODES,
        success(ReservationAnswer, 200, "Released"),
        "unknown-point",
        "unknown-reservation",
        docs=command_docs(),
    )
    async def abort_stop(body: AbortBody, http: HttpRequest) -> HttpResponse:
        """Releases the stop's `PENDING` reservation.

        The response `unknown-reservation` means that nothing is prepared, so there is nothing to release.
        """
        check_node(http, owner_of(body.trip_id))
        action = AbortStop(body.trip_id, body.stop, body.is_replaced)
        return await handler.send(http, body.point_id, action)

    @api.get("", "getStop", "Get what the owner of a point knows about a trip", NODES, KnownAnswer, docs=query_docs())
    async def get_stop(point_id: PointId, trip_id: TripId, http: HttpRequest) -> HttpResponse:
        """Returns the owner's knowledge of a trip's outcome.

        Owners of the other stops ask while the coordinator is unreachable.
        """
        return await handler.send(http, point_id, ReadStop(point_id, trip_id))

    return api.router
