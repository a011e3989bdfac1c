"""P5, continued: does the state that a response names explain the response?

Only certain contradictions are reported. What depends on the owner's clock is checked against the time of the
request.
"""

from collections.abc import Callable
from itertools import islice
from math import inf

from sim.audit.point_model import PointLog, PointState
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation, owner_of
from sim.audit.reading.rows import BLOCKING, Event, PointRow, ReservationRow, SessionRow, point_row
from sim.audit.reading.run_metadata import RunMetadata
from sim.audit.requests import Request
from sim.audit.violation_story import civil, span, version_text

_UNSURE_MS = 1_000
"""Allowed difference between history and a node's clock, in addition to the skew measured at the end."""

Span = tuple[int, int]
"""The earliest and latest time of the owner's clock at the decision."""


def decided_between(metadata: RunMetadata, request: Request, operation: Operation) -> Span | None:
    """Return when the owner made the decision, by its own clock; None if unknown.

    A retry may return the decision of the first attempt.
    """
    owner = owner_of(operation)
    told_ms = metadata.clocks_ms.get(owner)
    ended_ms = metadata.civil_ms(metadata.end_ns)
    from_ms = metadata.civil_ms(request.attempts[0].time_ns)
    until_ms = metadata.civil_ms(operation.end_ns or 0)
    if told_ms is None or operation.end_ns is None:
        return None
    if metadata.had_wrong_clock(owner, request.attempts[0].time_ns, operation.end_ns):
        return None
    if ended_ms is None or from_ms is None or until_ms is None:
        return None
    skew_ms = told_ms - ended_ms
    return from_ms + skew_ms - _UNSURE_MS, until_ms + skew_ms + _UNSURE_MS


def objection_by_the_clock(state: PointState, operation: Operation, decided: Span) -> str | None:
    """Return why a refusal was wrong at the time of the decision, or None. ``operation.error`` must be in ``TIMED``."""
    assert operation.error is not None
    return _REFUSALS[operation.error](state, operation, decided)


def _named_reservation(state: PointState, operation: Operation) -> ReservationRow | None:
    return state.reservations.get(operation.subject or "")


def _window_in_past(_: PointState, operation: Operation, decided: Span) -> str | None:
    start_ms = operation.asked.get("start_ms")
    if not isinstance(start_ms, int) or start_ms <= decided[1]:
        return None
    return f"the window begins at {civil(start_ms)}, and the decision was made at {civil(decided[1])} at the latest"


def _window_beyond_horizon(state: PointState, operation: Operation, decided: Span) -> str | None:
    start_ms = operation.asked.get("start_ms")
    if not isinstance(start_ms, int) or start_ms > (latest_ms := decided[0] + state.horizon_ms):
        return None
    return f"the window begins at {civil(start_ms)}, and the horizon reached to {civil(latest_ms)} at least"


def _too_late_to_cancel(state: PointState, operation: Operation, decided: Span) -> str | None:
    held = _named_reservation(state, operation)
    if held is None or decided[1] >= (until_ms := state.cancel_until_ms(held)):
        return None
    return f"{held.id} could be cancelled until {civil(until_ms)}, and the decision was made at {civil(decided[1])} at the latest"


def _too_late_to_move(state: PointState, operation: Operation, decided: Span) -> str | None:
    held = _named_reservation(state, operation)
    if held is None or held.status != "RESERVED":
        return None
    until_ms = min(state.cancel_until_ms(held), held.start_ms) if held.tariff_id else state.cancel_until_ms(held)
    if decided[1] >= until_ms:
        return None
    return f"{held.id} could be moved until {civil(until_ms)}, and the decision was made at {civil(decided[1])} at the latest"


def _too_early_to_start(state: PointState, operation: Operation, decided: Span) -> str | None:
    held = _named_reservation(state, operation)
    if held is None or decided[0] < (from_ms := state.start_from_ms(held)):
        return None
    return f"{held.id} could be used from {civil(from_ms)} on, and the decision was made at {civil(decided[0])} at the earliest"


_REFUSALS: dict[str, Callable[[PointState, Operation, Span], str | None]] = {
    "window-in-past": _window_in_past,
    "window-beyond-horizon": _window_beyond_horizon,
    "too-late-to-cancel": _too_late_to_cancel,
    "too-late-to-move": _too_late_to_move,
    "too-early-to-start": _too_early_to_start,
}
TIMED = frozenset(_REFUSALS)
"""Refusals that depend on the time."""


DESCRIBED = ("price_per_kwh_minor", "maintenance", "fault")
"""Fields that an operator changes."""
_SHOWN = 3
"""Number of windows shown with a violation."""

Objection = str | None
"""Why the state contradicts the response; None: it doesn't, or not certainly."""


def objection_to_refusal(state: PointState, operation: Operation) -> Objection:
    """Return why ``state`` doesn't explain a refusal, or None. ``operation.error`` must be in ``EXPLAINED``."""
    assert operation.error is not None
    return _REFUSAL_CHECKS[operation.error](state, operation)


def objection_to_read(state: PointState, operation: Operation, held_at_ms: float = -inf) -> Objection:
    """Return why ``state`` doesn't explain the response to a read, or None.

    A calendar may lack the bookings that are overdue at ``held_at_ms``.
    """
    match operation.asked.get("what"):
        case "reservation":
            return _reservation_read(state, operation)
        case "calendar":
            return _calendar_read(state, operation, held_at_ms)
    session_id = operation.response.get("session_id")
    status = operation.response.get("status")
    running = state.running[-1] if state.running else None
    if "session_id" in operation.response and session_id != running:
        return f"the response has session {session_id}, the point had {running}"
    retired_ms = None if state.point is None else state.point.retired_ms
    if status is not None and operation.response.get("retired_ms") != retired_ms:
        return f"the response has retired_ms {operation.response.get('retired_ms')}, the point had {retired_ms}"
    possible = _possible_statuses(state)
    if status is not None and status not in possible:
        return f"the response has status {status}, the point had {' or '.join(possible)}"
    return None


def objection_to_change(state: PointState, operation: Operation) -> Objection:
    """Return how the point's state differs from the response to an operator's change."""
    if state.point is None:
        return "the point did not exist"
    is_retired = state.point.retired_ms is not None
    if operation.asked.get("retired", is_retired) != is_retired:
        return f"the request set retired to {not is_retired}, the point had {is_retired}"
    was = described(state.point)
    response = operation.response
    for name, value in was.items():
        if response[name] != value:
            return f"the response has {name} {response[name]!r}, the point had {value!r}"
        if name in operation.asked and (operation.asked[name] or None) != (value or None):
            return f"the request set {name} to {operation.asked[name]!r}, the point had {value!r}"
    return None


def objection_to_record(state: PointState, operation: Operation) -> Objection:
    """Return how the reservation or session in an acknowledgement differs from ``state``, the state after the change."""
    response = operation.response
    row = state.reservations.get(response["id"]) or state.sessions.get(response["id"])
    for name in ("status", "released_ms"):
        if name in response and response[name] != (value := getattr(row, name, None)):
            return f"the response has {name} {response[name]}, {response['id']} had {value}"
    return None


def described(point: PointRow) -> dict[str, object]:
    """Return the fields of a point that an operator changes."""
    return {name: getattr(point, name) for name in DESCRIBED}


def objection_to_grant(state: PointState, operation: Operation, held_at_ms: float = -inf) -> Objection:
    """Return why a reservation or session couldn't be granted in ``state``, the state before the grant, or None.

    Bookings that are overdue at ``held_at_ms`` block nobody.
    """
    if state.out_of_service:
        return "the point was out of service"
    response = operation.response
    if operation.f == "move" and not operation.allows_end(response["end_ms"]):
        return f"the request was for the end {civil(operation.asked['end_ms'])}"
    if operation.f in ("reserve", "move"):
        taken = state.in_force.overlapping(response["start_ms"], response["end_ms"], but=response["id"])
        taken = [window for window in taken if not state.is_overdue(window.reservation_id, held_at_ms)]
        if taken:
            return f"{taken[0].reservation_id} had reserved {span(taken[0].start_ms, taken[0].end_ms)}"
    elif state.running:
        return f"session {state.running[-1]} was running"
    return None


def _possible_statuses(state: PointState) -> list[str]:
    """Return the possible statuses of the point; whether a window has begun depends on the clock."""
    if state.point is not None and state.point.fault is not None:
        return ["OUTOFORDER"]
    if state.point is not None and state.point.maintenance:
        return ["INOPERATIVE"]
    if state.running:
        return ["CHARGING"]
    station_state = None if state.point is None else state.point.station_state
    if station_state in ("OFFLINE", "UNAVAILABLE"):
        return ["INOPERATIVE"]
    unreserved = "AVAILABLE" if station_state is None else "BLOCKED"
    return [unreserved, "RESERVED"] if len(state.in_force) else [unreserved]


def _window_taken(state: PointState, operation: Operation) -> Objection:
    start_ms = operation.asked.get("start_ms")
    end_ms = operation.asked.get("end_ms")
    own = _named_reservation(state, operation) if operation.f == "move" else None
    if own is not None and start_ms is None:
        start_ms = own.start_ms
    if own is not None and end_ms is None:
        end_ms = own.end_ms
    if operation.f not in ("reserve", "move") or not isinstance(start_ms, int) or not isinstance(end_ms, int):
        return None if len(state.in_force) else "no window was reserved"
    if state.in_force.overlapping(start_ms, end_ms, but=None if own is None else own.id):
        return None
    held = ", ".join(f"{window.reservation_id} {span(*window[:2])}" for window in islice(state.in_force, _SHOWN))
    return f"no reserved window overlapped {span(start_ms, end_ms)}; the first ones were {held or 'none'}"


def _point_unavailable(state: PointState, operation: Operation) -> Objection:
    del operation
    return None if state.out_of_service else "the point was in service"


def _point_occupied(state: PointState, operation: Operation) -> Objection:
    """Check that another reservation holds a window. If the caller has a reservation, the other window must
    be earlier.
    """
    mine = _named_reservation(state, operation)
    for window in state.in_force:
        if mine is None or (window.reservation_id != mine.id and window.start_ms < mine.start_ms):
            return None
    return "no other reservation blocked the point"


def _unknown_reservation(state: PointState, operation: Operation) -> Objection:
    held = _named_reservation(state, operation)
    return None if held is None or _anothers(operation, held) else f"{held.id} was {held.status}"


def _reservation_pending(state: PointState, operation: Operation) -> Objection:
    held = _named_reservation(state, operation)
    if held is None:
        return f"{operation.subject} did not exist"
    return None if held.status == "PENDING" else f"{held.id} was {held.status}"


def _reservation_over(state: PointState, operation: Operation) -> Objection:
    held = _named_reservation(state, operation)
    if held is None:
        return f"{operation.subject} did not exist"
    allowing = BLOCKING if operation.f in ("start", "move") else BLOCKING - {"ACTIVE"}
    return f"{held.id} was {held.status}" if held.status in allowing else None


def _unknown_session(state: PointState, operation: Operation) -> Objection:
    session = state.sessions.get(operation.subject or "")
    return None if session is None or _anothers(operation, session) else f"session {session.id} was {session.status}"


def _session_over(state: PointState, operation: Operation) -> Objection:
    session = state.sessions.get(operation.subject or "")
    if session is None:
        return f"session {operation.subject} did not exist"
    return f"session {session.id} was ACTIVE" if session.status == "ACTIVE" else None


def _meter_went_back(state: PointState, operation: Operation) -> Objection:
    session = state.sessions.get(operation.subject or "")
    energy_wh = operation.asked.get("energy_wh")
    if session is None or energy_wh is None:
        return f"session {operation.subject} had no reading"
    return None if energy_wh < session.reading_wh else f"the last reading was only {session.reading_wh} Wh"


def _window_too_short(state: PointState, operation: Operation) -> Objection:
    length_ms = _length_ms(operation)
    if length_ms is None or length_ms < state.min_window_ms:
        return None
    return f"the window was {length_ms} ms long, and the shortest is {state.min_window_ms} ms"


def _window_too_long(state: PointState, operation: Operation) -> Objection:
    length_ms = _length_ms(operation)
    if length_ms is None or length_ms > state.max_window_ms:
        return None
    return f"the window was {length_ms} ms long, and the longest is {state.max_window_ms} ms"


def _driver_limit(state: PointState, operation: Operation) -> Objection:
    """Check only that the terms had such a limit: a point's version doesn't tell what the driver held at
    other points.
    """
    limit = state.max_reservations if operation.error == "too-many-reservations" else state.max_reserved_ms
    return None if limit else "the point's terms had no such limit"


def _length_ms(operation: Operation) -> int | None:
    """Return the length of the requested window; None if the request had none."""
    start_ms = operation.asked.get("start_ms")
    end_ms = operation.asked.get("end_ms")
    return end_ms - start_ms if isinstance(start_ms, int) and isinstance(end_ms, int) else None


def _record_changed(state: PointState, operation: Operation) -> Objection:
    if operation.subject is None:  # a start without a reservation, which the driver's own reservation would replace
        drivers = (state.reservations[window.reservation_id].driver_id for window in state.in_force)
        return None if operation.asked["driver_id"] in drivers else "the driver had no reservation at the point"
    session = state.sessions.get(operation.subject)
    held = state.reservations.get(operation.subject if session is None else session.reservation_id)
    if held is None:
        return f"{operation.subject} did not exist"
    is_founded = operation.asked.get("if_version", held.seq) != held.seq
    return None if is_founded else f"the request named no other version than {held.seq}, which the reservation had"


def _anothers(operation: Operation, held: ReservationRow | SessionRow) -> bool:
    return bool(operation.asked.get("driver_id", held.driver_id) != held.driver_id)


def _reservation_read(state: PointState, operation: Operation) -> Objection:
    held = _named_reservation(state, operation)
    response = operation.response
    if held is None:
        return f"{operation.subject} did not exist"
    different = [name for name in _OF_A_RESERVATION if response[name] != getattr(held, name)]
    differences = [f"{name} {response[name]}, the reservation had {getattr(held, name)}" for name in different]
    return f"the response has {', '.join(differences)}" if differences else None


def _calendar_read(state: PointState, operation: Operation, held_at_ms: float) -> Objection:
    asked = operation.asked
    response = operation.response["busy"]
    if not isinstance(response, list):
        return "the response has no list of windows"
    held = [
        list(window[:2])
        for window in state.in_force.overlapping(asked["from_ms"], asked["until_ms"])
        if list(window[:2]) in response or not state.is_overdue(window.reservation_id, held_at_ms)
    ]
    return (
        None if response == held[: asked["limit"]] else f"the response has the windows {response}, the point had {held}"
    )


_OF_A_RESERVATION = ("id", "driver_id", "status", "start_ms", "end_ms")
_REFUSAL_CHECKS: dict[str, Callable[[PointState, Operation], Objection]] = {
    "window-taken": _window_taken,
    "window-too-short": _window_too_short,
    "window-too-long": _window_too_long,
    "too-many-reservations": _driver_limit,
    "too-much-reserved": _driver_limit,
    "point-unavailable": _point_unavailable,
    "point-occupied": _point_occupied,
    "unknown-reservation": _unknown_reservation,
    "reservation-pending": _reservation_pending,
    "reservation-over": _reservation_over,
    "record-changed": _record_changed,
    "unknown-session": _unknown_session,
    "session-over": _session_over,
    "meter-went-back": _meter_went_back,
}
EXPLAINED = frozenset(_REFUSAL_CHECKS)
"""Refusals that a state can explain."""


EVENT_OF = {
    "reserve": "reservation.reserved",
    "move": "reservation.moved",
    "cancel": "reservation.released",
    "start": "session.started",
    "meter": "session.metered",
    "stop": "session.stopped",
    "operate": "point.changed",
}
"""The event type of each acknowledged operation."""
SETTLED = "session.settled"
"""The type of the event that a reading, alone or with a stop, has after the session's end."""
_SAME: dict[str, tuple[str, tuple[str, ...]]] = {
    "reserve": ("reservation_id", ("driver_id", "start_ms", "end_ms", "price_per_kwh_minor")),
    "move": ("reservation_id", ("start_ms", "end_ms", "price_per_kwh_minor")),
    "cancel": ("reservation_id", ("status",)),
    "start": ("session_id", ("reservation_id",)),
    "meter": ("session_id", ("energy_wh",)),
    "stop": ("session_id", ("energy_wh", "cost_minor")),
}
"""The event member that is the response's id, and the members that both have in common."""


def is_made_by(event: Event, operation: Operation) -> bool:
    """Whether the operation's response is about this event."""
    is_settled = event.type == SETTLED and operation.f in ("meter", "stop")
    is_moved_here = operation.f == "move" and event.data.get("replaces") == operation.asked["id"]
    if event.type != EVENT_OF.get(operation.f) and not is_settled and not is_moved_here:
        return False
    if operation.f == "operate":
        return described(point_row(event)) == {name: operation.response[name] for name in DESCRIBED}
    named, members = _SAME[operation.f]
    response = operation.response
    data = event.data
    return bool(data[named] == response["id"] and all(data[name] == response[name] for name in members))


def objection_to_repeat(
    audit_input: AuditInput, log: PointLog, state: PointState, operation: Operation, request: Request
) -> str | None:
    """Return why an acknowledged operation without an event of its own cannot have found its work already done.

    The node may have done the work (a session ends with its window), or another request. A reservation is never found
    already made.
    """
    if operation.f == "reserve":
        return "that version did not make the reservation"
    if (text := _not_done(state, operation)) is not None:
        return text
    events = [event for event in log.about.get(operation.response["id"], ()) if event.seq <= state.seq]
    earlier = next((event for event in events if is_made_by(event, operation)), None)
    if earlier is None or earlier.is_of_station:
        return None
    last = events[-1]
    asked = request.attempts[0].asked
    is_with_state = last.type == "session.state" and last.data["state"] == asked.get("state")
    if is_with_state and last.seq == state.seq == earlier.seq + 1:
        return None  # a reading with a state has two events, and the version of the second
    others = [caller for caller in audit_input.callers_of(earlier) if caller is not request or request.is_outlived]
    is_own = earlier.type in {"session.started", "session.metered", SETTLED} or earlier.data.get("reason") == "driver"
    if is_own and not others:
        return f"its event has version {version_text(earlier.version)}, and no other request can have caused it"
    return None


def _not_done(state: PointState, operation: Operation) -> str | None:
    """Return how the state lacks what was acknowledged."""
    response = operation.response
    if operation.f == "move":
        held = state.reservations.get(response["id"])
        window = None if held is None else (held.start_ms, held.end_ms)
        if held is not None and held.price_per_kwh_minor != response["price_per_kwh_minor"]:
            return f"{held.id} had the price {held.price_per_kwh_minor}"
        is_done = window == (response["start_ms"], response["end_ms"]) and operation.allows_end(response["end_ms"])
        return None if is_done else f"{response['id']} {'did not exist' if window is None else f'had {span(*window)}'}"
    if operation.f == "cancel":
        held = state.reservations.get(response["id"])
        if held is None or held.status != response["status"]:
            return f"{response['id']} {'did not exist' if held is None else f'was {held.status}'}"
        return None
    session = state.sessions.get(response["id"])
    if session is None:
        return f"session {response['id']} did not exist"
    if operation.f == "stop":
        facts = (session.energy_wh, session.cost_minor)
        done = session.status != "ACTIVE" and facts == (response["energy_wh"], response["cost_minor"])
    elif operation.f == "meter":
        done = session.status == "ACTIVE" and session.energy_wh == response["energy_wh"]
    else:
        done = session.status == "ACTIVE" and session.reservation_id == response["reservation_id"]
    return None if done else f"session {session.id} was {session.status} with {session.energy_wh} Wh"
