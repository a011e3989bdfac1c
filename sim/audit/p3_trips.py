"""P3: all stops of a trip are reserved, or none stays reserved, in spite of crashes and partitions.

The coordinator's row is the decision: the reservations in it if the trip was confirmed, else none. Every stop on every
node and every response is compared with it.

Only the decision ends a prepared stop (``unilateral-end``), unless the stop's window is over or its coordinator removed.
"""

from collections import defaultdict
from typing import Any

import orjson

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation
from sim.audit.reading.rows import ReservationRow, TripRow
from sim.audit.requests import Request
from sim.audit.verdicts import Findings
from sim.util.wording import count

CONFIRMED = frozenset({"CONFIRMED", "CANCELED"})
"""Statuses of a trip that was confirmed at some time."""
_STOOD = frozenset({"RESERVED", "ACTIVE", "FULFILLED", "NO_SHOW", "CANCELED"})
"""Statuses of a stop that was confirmed at some time."""
_HELD = frozenset({"PENDING", "RESERVED", "ACTIVE"})
_BY_THE_POINT = frozenset({"fault", "point-unavailable", "point-retired", "no-show", "window-over", "over-limit"})
"""Reasons for which a point may end a single confirmed stop."""
_CLOCKS_MS = 2_000
"""Allowed difference between the clocks of remote nodes."""


def check_trips(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P3."""
    stops: dict[str, list[ReservationRow]] = defaultdict(list)
    for row in audit_input.reservations.values():
        if row.trip_id is not None:
            stops[row.trip_id].append(row)
    asked = [request for request in audit_input.requests if request.attempts[0].f == "trip"]
    if not stops and not asked and not audit_input.trips:
        findings.notes.append("there were no trips in this run")
        return
    unchecked = 0
    for trip_id in {**stops, **audit_input.trips}:
        if audit_input.has_other_clients and not _is_exported_whole(audit_input, trip_id, stops.get(trip_id, [])):
            unchecked += 1
            continue
        findings.checked += 1
        _check_trip(audit_input, trip_id, stops.get(trip_id, []), findings)
    if unchecked:
        findings.notes.append(f"trips that the exports don't show whole were not checked: {unchecked:,}")
    for request in asked:
        for attempt in request.attempts:
            findings.checked += 1
            _check_response(audit_input, request, attempt, findings)
    for operation in audit_input.acknowledged("cancel_trip", "read"):
        if operation.trip is not None and operation.response["status"] in CONFIRMED:
            _check_acknowledged(audit_input, operation, findings)
    audit_input.report_anomalies(findings, {"unilateral": "unilateral-end"})  # only the trip's decision ends a stop


def stops_of(trip: TripRow) -> list[dict[str, Any]]:
    """Return the reservations in a trip's decision; none if it cannot be read."""
    return [stop for stop in _list_in(trip.stops) if isinstance(stop, dict)]


def _list_in(column: str) -> list[Any]:
    """Return the JSON array in a column, or an empty list if the column is damaged."""
    try:
        found = orjson.loads(column)
    except orjson.JSONDecodeError:
        return []
    return found if isinstance(found, list) else []


def _is_exported_whole(audit_input: AuditInput, trip_id: str, stops: list[ReservationRow]) -> bool:
    """Whether the exports of remote nodes must agree about a trip.

    The exports need not agree if a node of the trip is no target. Also, exports are made one after the other, while
    other clients go on.
    """
    trip = audit_input.trips.get(trip_id)
    if any(name.partition(".")[0] not in audit_input.databases for name in (trip_id, *_named(trip))):
        return False
    if trip is not None and not _is_context(audit_input, trip):
        return True
    metadata = audit_input.metadata
    ended_ms = metadata.civil_ms(metadata.end_ns)
    logs = [(row.id, audit_input.logs[row.point_id]) for row in stops if row.point_id in audit_input.logs]
    if len(logs) < len(stops):  # a trimmed journal doesn't tell when they changed
        return False
    changed_ms = [event.at_ms for name, log in logs for event in log.about.get(name, ())]
    changed_ms += [] if trip is None else [trip.created_ms]
    return ended_ms is None or all(at_ms < ended_ms - _CLOCKS_MS for at_ms in changed_ms)


def _check_trip(audit_input: AuditInput, trip_id: str, stops: list[ReservationRow], findings: Findings) -> None:
    """Check that the confirmed stops are exactly the stops that the trip's decision names."""
    trip = audit_input.trips.get(trip_id)
    named = _named(trip)
    by_id = {row.id: row for row in stops}
    about: list[ReservationRow | TripRow] = [*([] if trip is None else [trip]), *stops]
    asked = _askers(audit_input, trip)

    def violated(check: str, point: str | None, message: str) -> None:
        findings.violated(check, point, message, operations=asked, rows=about)

    if trip is None:
        decision = "its coordinator has no such trip"
    else:
        decision = "the trip was confirmed without it" if trip.status in CONFIRMED else f"the trip is {trip.status}"
    for row in stops:
        if row.status == "REJECTED" and row.reason == "window-over":
            if _has_ended_early(audit_input, row):
                violated("unilateral-end", row.point_id, f"stop {row.id} was given up before the end of its window")
        elif row.status in _STOOD and row.id not in named:
            violated("half-a-trip", row.point_id, f"stop {row.id} of {trip_id} is {row.status}, but {decision}")
        elif row.status == "REJECTED" and row.id in named:
            violated("half-a-trip", row.point_id, f"stop {row.id} was rejected, but {trip_id} was confirmed with it")
        elif row.id in named and _was_taken_back(audit_input, row) and not _is_context(audit_input, trip):
            violated("half-a-trip", row.point_id, f"stop {row.id} of {trip_id} was cancelled without a request")
    for name in _given_back(trip):
        if name in by_id and by_id[name].status in _HELD:
            message = f"stop {name} is still {by_id[name].status}, but {trip_id} has it as cancelled"
            violated("canceled-and-held", by_id[name].point_id, message)
    for name in named:
        if name not in by_id:
            point = name.rpartition(".")[0]
            violated("stop-lost", point, f"{trip_id} was confirmed with stop {name}, which its node's database lacks")


def _has_ended_early(audit_input: AuditInput, stop: ReservationRow) -> bool:
    """Whether the journal shows that a stop was released before the end of the window that was prepared."""
    events = {event.type: event for event in audit_input.events_about(stop.point_id, stop.id)}
    prepared = events.get("reservation.prepared")
    released = events.get("reservation.released")
    return prepared is not None and released is not None and released.at_ms < prepared.data["end_ms"]


def _named(trip: TripRow | None) -> list[str]:
    if trip is None or trip.status not in CONFIRMED:
        return []
    return [str(stop.get("reservation_id")) for stop in stops_of(trip)]


def _given_back(trip: TripRow | None) -> list[str]:
    """Return the stops that were cancelled with the trip, according to the trip's coordinator."""
    outcomes = [] if trip is None else _list_in(trip.outcomes)
    return [name for name, outcome in zip(_named(trip), outcomes, strict=False) if outcome == "CANCELED"]


def _was_taken_back(audit_input: AuditInput, row: ReservationRow) -> bool:
    """Whether the stop was cancelled without a request to cancel it or its trip, and without a fault of the point."""
    if row.status != "CANCELED" or row.reason in _BY_THE_POINT:
        return False
    asked = [*audit_input.callers.about("cancel", row.id), *audit_input.callers.about("cancel_trip", row.trip_id or "")]
    return not any(request.may_have_acted for request in asked)


def _is_context(audit_input: AuditInput, trip: TripRow | None) -> bool:
    """Whether the trip is another client's: deployed nodes may have some, whose requests aren't in the history."""
    return audit_input.has_other_clients and trip is not None and trip.idempotency_key not in audit_input.callers.by_key


def _askers(audit_input: AuditInput, trip: TripRow | None) -> list[Operation]:
    request = None if trip is None else audit_input.callers.by_key.get(trip.idempotency_key)
    return [] if request is None else request.attempts[:3]


def _check_response(audit_input: AuditInput, request: Request, operation: Operation, findings: Findings) -> None:
    """Check that an acknowledged trip exists with the requested stops, and that a refused trip was not confirmed."""
    if operation.outcome == "ok":
        _check_acknowledged(audit_input, operation, findings)
    elif operation.outcome == "fail" and operation in request.decisions:
        confirmed = [
            trip
            for trip in audit_input.trips.values()
            if trip.idempotency_key == operation.key and trip.status in CONFIRMED
        ]
        if confirmed:
            message = (
                f"the trip with key {operation.key} was refused ({operation.error}), "
                f"but {confirmed[0].id} is {confirmed[0].status}"
            )
            findings.violated("refused-and-reserved", None, message, operations=[operation], rows=confirmed)


def _check_acknowledged(audit_input: AuditInput, operation: Operation, findings: Findings) -> None:
    trip_id = operation.response["id"]
    trip = audit_input.trips.get(str(trip_id))
    response = operation.response["stops"]
    rows = [] if trip is None else [trip]

    def violated(check: str, message: str) -> None:
        findings.violated(check, None, message, operations=[operation], rows=rows)

    if trip is None or trip.status not in CONFIRMED:
        found = "is not in its coordinator's database" if trip is None else f"is {trip.status}"
        violated("trip-lost", f"trip {trip_id} was acknowledged, but {found}")
    elif [stop["id"] for stop in response] != _named(trip):
        acknowledged = ", ".join(str(stop["id"]) for stop in response)
        decided = ", ".join(_named(trip))
        message = f"trip {trip_id} was acknowledged with stops {acknowledged or 'none'}, but has {decided or 'none'}"
        violated("stop-lost", message)
    elif operation.f == "trip" and (different := _not_as_asked(operation, response)):
        violated("not-as-asked", f"trip {trip_id} differs from the request: {different}")
    elif different := _not_as_prepared(audit_input, response):
        violated("stop-differs", f"in the response about trip {trip_id}, {different}")
    elif operation.response["status"] == "CANCELED" and trip.status != "CANCELED":
        violated("cancel-lost", f"trip {trip_id} was acknowledged as CANCELED, but is {trip.status}")


def _not_as_asked(operation: Operation, response: list[dict[str, Any]]) -> str | None:
    """Return how the stops differ from the requested ones."""
    asked = operation.asked["stops"]
    if len(asked) != len(response):
        return f"it has {count(len(response), 'stop')} instead of {len(asked)}"
    for at, (wish, stop) in enumerate(zip(asked, response, strict=True)):
        points = wish.get("points") or wish.get("any_of") or [wish.get("point_id")]
        if any(points) and stop["point_id"] not in points:
            return f"stop {at} is on {stop['point_id']}, requested was {' or '.join(map(str, points))}"
        if wish["end_ms"] != stop["end_ms"]:
            return f"stop {at} has end_ms {stop['end_ms']}, requested was {wish['end_ms']}"
    return None


def _not_as_prepared(audit_input: AuditInput, response: list[dict[str, Any]]) -> str | None:
    """Return how the stops in a response differ from the reservations that their points prepared."""
    for stop in response:
        for event in audit_input.events_about(stop["point_id"], stop["id"]):
            for name in ("start_ms", "end_ms", "price_per_kwh_minor"):
                if event.type == "reservation.prepared" and stop[name] != event.data[name]:
                    return f"{stop['id']} has {name} {stop[name]}, its point prepared {event.data[name]}"
    return None
