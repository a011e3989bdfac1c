"""Responses to requests about trips."""

from collections.abc import Mapping

from nodes.domain.trips.trip import HELD_MEMBERS, CancelOutcome, HeldStop, Trip
from nodes.responses.problems import TRIP_ABORTED, is_final, problem
from nodes.responses.record_json import json_bytes, trip_json
from nodes.responses.response import Response

PENDING_RETRY_S = 1
"""``Retry-After`` of a trip without a decision."""
_NOWHERE = ("owner-unreachable", "unknown-node")
"""Problems that an immediate retry would not solve."""


def path_of(trip: Trip) -> str:
    """Return the API path of a trip."""
    return f"/v1/trips/{trip.id}"


def trip_response(trip: Trip, status: int = 200, answered: Mapping[int, CancelOutcome] | None = None) -> Response:
    """Return the response that shows a trip. For ``answered``, see ``trip_json``."""
    location = path_of(trip) if status in (201, 202) else None
    retry_after_s = PENDING_RETRY_S if status == 202 else None
    return Response(status, json_bytes(trip_json(trip, answered)), location=location, retry_after_s=retry_after_s)


def refused_response(refusal: Response, trip_id: str, stop: int) -> Response:
    """Return the response to a refused trip: the stop's own problem, with the stop's index."""
    body = refusal.json() | {"trip_id": trip_id, "stop": stop}
    body["detail"] = f"stop {stop}: {body['detail']}"
    body.pop("witness", None)
    return Response(refusal.status, json_bytes(body), retry_after_s=refusal.retry_after_s)


def aborted_response(trip: Trip) -> Response:
    """Return the response to a trip that was aborted without a refusal."""
    detail = f"the trip was aborted: {trip.reason}; request it again with a new key"
    return problem(TRIP_ABORTED, detail, trip_id=trip.id, stop=trip.failed_stop, reason=trip.reason)


def held_from(response: Response) -> HeldStop:
    """Return the prepared stop from an owner's response."""
    reservation = response.json()
    reserved = {name: reservation[name] for name in HELD_MEMBERS}
    reserved.update(reservation_id=reservation["id"], witness=tuple(reservation["witness"]))
    return HeldStop(**reserved)


def is_unknown(response: Response) -> bool:
    """Whether the response leaves open if the request took effect."""
    return response.status >= 500 and response.json().get("outcome") == "unknown"


def is_busy(response: Response) -> bool:
    """Whether a response means that nothing was begun, and that a retry may succeed in a moment."""
    if is_final(response) or is_unknown(response):
        return False
    return slug_of(response) not in _NOWHERE


def slug_of(response: Response) -> str:
    """Return the problem type's last part."""
    return str(response.json()["type"]).rpartition(":")[2]
