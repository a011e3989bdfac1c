"""JSON of trips, and responses to requests about them."""

from nodes.domain.ids import owner_of
from nodes.domain.reservation import ReservationStatus
from nodes.domain.trips.trip import HELD_MEMBERS, STOP_MEMBERS, CancelOutcome, HeldStop, Trip, TripStatus
from nodes.responses.answer import Answer
from nodes.responses.problems import TRIP_ABORTED, UNKNOWN_NODE, is_problem, problem
from nodes.responses.record_json import Json, json_bytes, record_json

PENDING_RETRY_S = 1
"""``Retry-After`` of a trip without a decision."""
_NOWHERE = ("owner-unreachable", "unknown-node")
"""Problems that an immediate retry would not solve."""


def path_of(trip: Trip) -> str:
    """Return the API path of a trip."""
    return f"/v1/trips/{trip.id}"


def trip_json(trip: Trip) -> Json:
    """Return a trip as JSON data. Its stops are as the decision left them; their points have the present state."""
    stops = [_stop_json(trip, stop, _stop_status(trip, at)) for at, stop in enumerate(trip.stops)]
    first = {"id": trip.id, "status": trip.status, "driver_id": trip.driver_id, "coordinator": owner_of(trip.id)}
    return first | record_json(trip) | {"stops": stops}


def _stop_json(trip: Trip, stop: HeldStop, status: ReservationStatus) -> Json:
    of_trip = {"id": stop.reservation_id, "driver_id": trip.driver_id, "status": status, "trip_id": trip.id}
    values = record_json(stop) | of_trip
    return {name: values[name] for name in STOP_MEMBERS} | {"witness": stop.witness}


def trip_answer(trip: Trip, status: int = 200) -> Answer:
    """Return the response that shows a trip."""
    location = path_of(trip) if status in (201, 202) else None
    retry_after_s = PENDING_RETRY_S if status == 202 else None
    return Answer(status, json_bytes(trip_json(trip)), location=location, retry_after_s=retry_after_s)


def refused_answer(refusal: Answer, trip_id: str, stop: int) -> Answer:
    """Return the response to a trip that was refused: the stop's own problem, with the number of the stop."""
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
    """Whether nothing was begun and a retry may succeed in a moment."""
    if is_final(answer) or is_unknown(answer):
        return False
    return slug_of(answer) not in _NOWHERE


def slug_of(answer: Answer) -> str:
    """Return the problem type's last part."""
    return str(answer.json()["type"]).rpartition(":")[2]


def _stop_status(trip: Trip, at: int) -> ReservationStatus:
    canceled = trip.status is TripStatus.CANCELED and trip.outcomes[at] is CancelOutcome.CANCELED
    return ReservationStatus.CANCELED if canceled else ReservationStatus.RESERVED
