"""``/v1/trips``: several reservations on several nodes, all or none."""

from typing import Annotated

from fastapi import APIRouter, Depends, Response
from fastapi import Request as HttpRequest

from nodes.api.documentation import WINDOW_PROBLEMS, command_docs, listed, problems, query_docs, success
from nodes.api.middleware.caller import check_node, driver_of, driver_who
from nodes.api.request_handler import RequestHandler, respond
from nodes.api.routes.driver_bookings import RequestedPage, list_bookings, page_of_driver
from nodes.api.schemas.fields import ReservationId, TripPath, WhoseQuery
from nodes.api.schemas.requests import TripBody
from nodes.api.schemas.responses import DecisionAnswer, TripAnswer, TripPage
from nodes.domain.ids import TRIP_ID_PATTERN, owner_of
from nodes.requests.request import BookingKind, CancelTrip, ReadDecision, ReadTrip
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


def trips_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(prefix="/v1/trips", tags=["trips"])
    limits = handler.node.config.limits

    @router.post(
        "",
        operation_id="planTrip",
        summary="Reserve all stops of a trip, or none",
        openapi_extra=command_docs(needs_key=True),
        responses=success(TripAnswer, 201, "Confirmed: every stop is reserved", point=False)
        | success(TripAnswer, 202, "Not decided yet: get the trip from `Location` later", point=False)
        | problems(*_STOP_PROBLEMS, "idempotency-key-missing", command=True),
    )
    async def plan_trip(body: TripBody, http: HttpRequest) -> Response:
        """Stops are sorted by time and may be on any nodes. If one cannot be reserved, none is: the response is the
        problem of that stop, with its index as `stop` and, if its window is taken, the next free one. A retry with the
        same key finds the same trip, whichever node receives it.
        """
        coordinator, plan = body.plan(driver_who(http, body.driver_id))
        if coordinator is None:
            detail = "name a point in one of the stops, or a node as coordinator"
            return respond(problem(COORDINATOR_MISSING, detail))
        return await handler.ask(http, "planTrip", coordinator, plan, needs_key=True)

    @router.get(
        "",
        operation_id="listTrips",
        summary="List a driver's trips",
        openapi_extra=query_docs(),
        responses=listed(TripPage) | problems(),
    )
    async def list_trips(
        http: HttpRequest, page: Annotated[RequestedPage, Depends(page_of_driver(limits, TRIP_ID_PATTERN))]
    ) -> Response:
        """From all nodes, newest first. Drivers get their own trips; other callers name a driver. Nodes that did not respond
        are listed in `missing`.
        """
        return await list_bookings(handler, http, "listTrips", BookingKind.TRIPS, page)

    @router.get(
        "/{id}",
        operation_id="getTrip",
        summary="Get a trip",
        openapi_extra=query_docs(),
        responses=success(TripAnswer, point=False) | problems("unknown-trip"),
    )
    async def get_trip(
        trip_id: TripPath,
        http: HttpRequest,
        driver_id: WhoseQuery = None,
    ) -> Response:
        """In the state of its decision; a stop's present state is that of its reservation. Drivers can only get their own
        trips; others are not found.
        """
        return await handler.ask(http, "getTrip", trip_id, ReadTrip(trip_id, driver_of(http, driver_id)))

    @router.delete(
        "/{id}",
        operation_id="cancelTrip",
        summary="Cancel a trip",
        openapi_extra=command_docs(),
        responses=success(TripAnswer, 200, "Cancelled, now or by an earlier request", point=False)
        | success(TripAnswer, 202, "In progress: get the trip from `Location` later", point=False)
        | problems("unknown-trip", "trip-pending", "trip-over", command=True),
    )
    async def cancel_trip(
        trip_id: TripPath,
        http: HttpRequest,
        driver_id: WhoseQuery = None,
    ) -> Response:
        """Cancels every stop whose terms still allow it, and keeps the others. Repeating it changes nothing."""
        return await handler.ask(http, "cancelTrip", trip_id, CancelTrip(trip_id, driver_of(http, driver_id)))

    @router.get(
        "/{id}/decision",
        operation_id="getDecision",
        summary="Get the decision about a trip (between nodes)",
        openapi_extra=query_docs(),
        responses=success(DecisionAnswer, point=False) | problems(),
    )
    async def get_decision(trip_id: TripPath, reservation_id: ReservationId, http: HttpRequest) -> Response:
        """An unknown trip counts as aborted."""
        check_node(http, owner_of(reservation_id))
        return await handler.ask(http, "getDecision", trip_id, ReadDecision(trip_id, reservation_id))

    return router
