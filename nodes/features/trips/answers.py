"""Responses to requests about trips."""

from nodes.domain.trips.trip import HELD_MEMBERS, HeldStop, Trip
from nodes.responses.answer import Answer
from nodes.responses.problems import TRIP_ABORTED, UNKNOWN_NODE, is_problem, problem
from nodes.responses.record_json import json_bytes, trip_json

PENDING_RETRY_S = 1
"""``Retry-After`` of a trip without a decision."""
_NOWHERE = ("owner-unreachable", "unknown-node")
"""Problems that an immediate retry would not solve."""


def path_of(trip: Trip) -> str:
    """Return the API path of a trip."""
    return f"/v1/trips/{trip.id}"


def trip_answer(trip: Trip, status: int = 200) -> Answer:
    """Return the response that shows a trip."""
    location = path_of(trip) if status in (201, 202) else None
    retry_after_s = PENDING_RETRY_S if status == 202 else None
    return Answer(status, json_bytes(trip_json(trip)), location=location, retry_after_s=retry_after_s)


def refused_answer(refusal: Answer, trip_id: str, stop: int) -> Answer:
    """Return the response to a refused trip: the stop's own problem, with the stop's index."""
    body = refusal.json() | {"trip_id": trip_id, "stop": stop}
    body["detail"] = f"stop {stop}: {body['detail']}"
    body.pop("witness", None)
    return Answer(refusal.status, json_bytes(body), retry_after_s=refusal.retry_after_s)


def aborted_answer(trip: Trip) -> Answer:
    """Return the response to a trip that was aborted without a refusal."""
    detail = f"the trip was aborted: {trip.reason}; request it again with a new key"
    return problem(TRIP_ABORTED, detail, trip_id=trip.id, stop=trip.failed_stop, reason=trip.reason)


def held_from(answer: Answer) -> HeldStop:
    """Return the prepared stop from an owner's response."""
    reservation = answer.json()
    reserved = {name: reservation[name] for name in HELD_MEMBERS}
    reserved.update(reservation_id=reservation["id"], witness=tuple(reservation["witness"]))
    return HeldStop(**reserved)


def is_unknown(answer: Answer) -> bool:
    """Whether the response leaves open if the request took effect."""
    return answer.status >= 500 and answer.json().get("outcome") == "unknown"


def is_final(answer: Answer) -> bool:
    """Whether the owner has decided, so that a retry would get the same response."""
    if answer.status >= 500 or answer.status in (421, 429):
        return False
    return not is_problem(answer, UNKNOWN_NODE)


def is_busy(answer: Answer) -> bool:
    """Whether a response means that nothing was begun, and that a retry may succeed in a moment."""
    if is_final(answer) or is_unknown(answer):
        return False
    return slug_of(answer) not in _NOWHERE


def slug_of(answer: Answer) -> str:
    """Return the problem type's last part."""
    return str(answer.json()["type"]).rpartition(":")[2]
