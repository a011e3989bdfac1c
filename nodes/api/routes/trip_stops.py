"""``/v1/stops``: prepare, commit and abort a trip's stop. Between nodes only; drivers use ``/v1/trips``."""

from fastapi import APIRouter, Response
from fastapi import Request as HttpRequest

from nodes.api.documentation import command_docs, problems, query_docs, success
from nodes.api.middleware.caller import check_node
from nodes.api.request_handler import RequestHandler
from nodes.api.schemas.fields import PointId, ReservationPath, TripId
from nodes.api.schemas.requests import AbortBody, CommitBody, PrepareBody
from nodes.api.schemas.responses import KnownAnswer, ReservationAnswer
from nodes.domain.commands import AbortStop, CommitStop
from nodes.domain.ids import owner_of, point_of
from nodes.requests.request import ReadStop


def stops_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(prefix="/v1/stops", tags=["between nodes"])

    @router.post(
        "",
        operation_id="prepareStop",
        summary="Prepare a stop of a trip",
        openapi_extra=command_docs(needs_key=True),
        responses=success(ReservationAnswer, 201, "Prepared: reserved until the trip's decision is known")
        | problems(
            "unknown-point",
            "point-unavailable",
            "window-taken",
            "reservation-pending",
            "idempotency-key-missing",
            command=True,
        ),
    )
    async def prepare_stop(body: PrepareBody, http: HttpRequest) -> Response:
        """Creates a `PENDING` reservation, which blocks its window until the trip is decided, however long that takes."""
        check_node(http, owner_of(body.trip_id))
        return await handler.ask(http, "prepareStop", body.point_id, body.action(), needs_key=True)

    @router.post(
        "/{id}/commit",
        operation_id="commitStop",
        summary="Confirm a prepared stop",
        openapi_extra=command_docs(),
        responses=success(ReservationAnswer, 200, "Confirmed, now or by an earlier request")
        | problems("unknown-point", "unknown-reservation", "reservation-over", command=True),
    )
    async def commit_stop(reservation_id: ReservationPath, body: CommitBody, http: HttpRequest) -> Response:
        """Sent when the trip has been confirmed."""
        check_node(http, owner_of(body.trip_id))
        return await handler.ask(http, "commitStop", point_of(reservation_id), CommitStop(reservation_id, body.trip_id))

    @router.post(
        "/abort",
        operation_id="abortStop",
        summary="Release a prepared stop",
        openapi_extra=command_docs(),
        responses=success(ReservationAnswer, 200, "Released")
        | problems("unknown-point", "unknown-reservation", command=True),
    )
    async def abort_stop(body: AbortBody, http: HttpRequest) -> Response:
        """The response `unknown-reservation` means that nothing is prepared, so that there is nothing to release."""
        check_node(http, owner_of(body.trip_id))
        action = AbortStop(body.trip_id, body.stop, body.is_replaced)
        return await handler.ask(http, "abortStop", body.point_id, action)

    @router.get(
        "",
        operation_id="getStop",
        summary="Get what the owner of a point knows about a trip",
        openapi_extra=query_docs(),
        responses=success(KnownAnswer, point=False) | problems(),
    )
    async def get_stop(point_id: PointId, trip_id: TripId, http: HttpRequest) -> Response:
        """For owners of the trip's other stops, while the coordinator is unreachable."""
        return await handler.ask(http, "getStop", point_id, ReadStop(point_id, trip_id))

    return router
