"""Checks of moved reservations (P4, P5) and of per-driver limits (P8), which need more than the model of one point."""

from collections import Counter, defaultdict
from collections.abc import Iterator

from sim.audit.leaps import Clocks
from sim.audit.point_model import PointLog, PointState
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.databases import Database
from sim.audit.reading.rows import BLOCKING, DRIVER_LIMITS, Event, ReservationRow
from sim.audit.requests import Request
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil

MOVED = "reservation.moved"
_BOOKED = ("reservation.reserved", "reservation.prepared", MOVED)


def check_moves(audit_input: AuditInput, findings: Findings) -> None:
    """Check that each move has a separate request that wasn't refused, and that a refused move released nothing."""
    for log in audit_input.logs.values():
        _check_ends(audit_input, log, findings)
        made: Counter[tuple[str, int]] = Counter()
        for event in log.events:
            is_cancel = event.type == "reservation.released" and event.data["reason"] == "driver"
            if not is_cancel and event.type != MOVED:
                continue
            name = event.data["reservation_id"]
            asked = [request.attempts[-1] for request in audit_input.callers.about("move", name)]
            if not asked and (is_cancel or audit_input.has_other_clients):
                continue
            findings.checked += 1
            callers = audit_input.callers_of(event)
            if is_cancel:
                if not callers and not audit_input.has_other_clients:
                    message = f"{name} was released, although its driver only asked to move it"
                    findings.violated("move-gave-up", log.point_id, message, operations=asked, events=[event])
                continue
            made[name, event.data["end_ms"]] += 1
            may_repeat = any(request.is_outlived for request in callers)
            is_unasked = made[name, event.data["end_ms"]] > len(callers)
            if is_unasked and not findings.excuses("key-expired", event, when=may_repeat):
                message = f"{name} was moved, but each request for that window was refused or had taken effect before"
                findings.violated("move-unasked", log.point_id, message, operations=asked, events=[event])


def _check_ends(audit_input: AuditInput, log: PointLog, findings: Findings) -> None:
    """Check that a move which names only a start keeps the reservation's end."""
    if audit_input.has_other_clients or all(event.type != MOVED for event in log.events):
        return
    state = PointState(log.point_id)
    for event in log.events:
        before = state.reservations.get(event.data["reservation_id"]) if event.type == MOVED else None
        state.apply(event)
        if before is None or before.end_ms == event.data["end_ms"]:
            continue
        asked = [request.attempts[-1] for request in audit_input.callers_of(event)]
        if asked and all(operation.asked.get("end_ms") is None for operation in asked):
            message = f"{before.id} got another end than {civil(before.end_ms)}, although only its start was to move"
            findings.violated("move-changed-end", log.point_id, message, operations=asked, events=[event])


def check_named_versions(audit_input: AuditInput, findings: Findings) -> None:
    """Check that no request changed another version of a reservation than the request named (P5)."""
    for log in audit_input.logs.values():
        state = PointState(log.point_id)
        for event in log.events:
            before = state.reservations.get(event.data.get("reservation_id", ""))
            state.apply(event)
            if before is None or not (causes := _causes(audit_input, event, before)):
                continue
            named = [_named_version(request, before) for request in causes]
            findings.checked += any(version is not None for version in named)
            # A start without a reservation makes one in the same change, and names the version 0.
            is_new = (before.seq + 1, before.created_ms) == (event.seq, event.at_ms) and event.type == "session.started"
            if not any(version in (None, before.seq) or (is_new and version == 0) for version in named):
                message = f"{before.id} was changed in version {before.seq}, but the request named version {named[0]}"
                asked = [request.attempts[-1] for request in causes]
                findings.violated("version-ignored", log.point_id, message, operations=asked, events=[event])


def _named_version(request: Request, reservation: ReservationRow) -> int | None:
    """Return the version of a reservation that a request has named, or None."""
    asked = request.attempts[0].asked
    if request.attempts[0].f == "cancel_trip":
        asked = {"if_version": asked.get("if_stop", {}).get(reservation.id)}
    return asked.get("if_version")


def _causes(audit_input: AuditInput, event: Event, reservation: ReservationRow) -> list[Request]:
    """Return the requests of which one has caused a reservation's event; none if the history can't tell."""
    callers = audit_input.callers_of(event)
    is_moved_away = event.data.get("to_point_id") is not None and event.data.get("to_site_id") is None
    if is_moved_away:
        moves = audit_input.callers.about("move", event.data["reservation_id"])
        callers = [request for request in moves if request.may_have_acted]
    # A request that names the event's own version came later, and has changed nothing.
    earlier = [request for request in callers if _named_version(request, reservation) != event.seq]
    acknowledged = [
        request
        for request in earlier
        if any(told.is_ok and told.version == event.version for told in request.decisions)
    ]
    return acknowledged or ([] if audit_input.has_other_clients else earlier)


def check_driver_limits(audit_input: AuditInput, findings: Findings) -> None:
    """Check, in the order of each node's journal, that no driver got more than the terms of the point allowed."""
    for database in audit_input.databases.values():
        terms = (event.data["spec"]["terms"] for event in database.journal if "spec" in event.data)
        if any(stated_terms.get(name) for stated_terms in terms for name in DRIVER_LIMITS):
            for event, message in _over_limits(database, audit_input.clocks, findings):
                asked = audit_input.askers(event.data["reservation_id"])
                findings.violated("over-driver-limit", event.point_id, message, operations=asked, events=[event])


def _over_limits(database: Database, clocks: Clocks, findings: Findings) -> Iterator[tuple[Event, str]]:
    states: dict[str, PointState] = {}
    held: dict[str, dict[str, ReservationRow]] = defaultdict(dict)
    events = list(database.own_events())
    for event, following in zip(events, [*events[1:], None], strict=True):
        state = states.get(event.point_id) or states.setdefault(event.point_id, PointState(event.point_id))
        state.apply(event)
        row = state.reservations.get(event.data.get("reservation_id", ""))
        if row is None:
            continue
        others = held[row.driver_id]
        before = others.pop(row.id, None) or others.pop(event.data.get("replaces") or "", None)
        if event.type in _BOOKED:
            findings.checked += 1
            counted = _counted(event, following, list(others.values()))
            if counted is not None and (text := _excess(state, event, before, row, counted)):
                in_time = [other for other in counted if not states[other.point_id].is_overdue(other.id, event.at_ms)]
                is_within = _counted(event, following, in_time) is None or not _excess(
                    state, event, before, row, in_time
                )
                if not findings.excuses("held", event, when=is_within and clocks.may_hold(event)):
                    yield event, f"with {row.id}, {row.driver_id} holds {text}"
        if row.status in BLOCKING:
            others[row.id] = row


def _counted(event: Event, following: Event | None, others: list[ReservationRow]) -> list[ReservationRow] | None:
    """Return the driver's other reservations that count towards the limits; None: no limit applies.

    Against a charge without a reservation, only running charges count. A charge that a station reports is never
    refused.
    """
    if event.type != "reservation.reserved" or following is None or following.type != "session.started":
        return others
    if (following.data["reservation_id"], following.at_ms) != (event.data["reservation_id"], event.at_ms):
        return others
    running = [other for other in others if other.status == "ACTIVE"]
    return running if running and following.data.get("station_id") is None else None


def _excess(
    state: PointState, event: Event, before: ReservationRow | None, row: ReservationRow, others: list[ReservationRow]
) -> str | None:
    def left_ms(reservation: ReservationRow) -> int:
        return max(0, reservation.end_ms - max(reservation.start_ms, event.at_ms))

    if before is None and 0 < state.max_reservations <= len(others):
        return f"{len(others) + 1} reservations at {event.node}; the terms allow {state.max_reservations}"
    total_ms = sum(map(left_ms, (row, *others)))
    if 0 < state.max_reserved_ms < total_ms and (before is None or left_ms(row) > left_ms(before)):
        return f"{total_ms} ms at {event.node}; the terms allow {state.max_reserved_ms}"
    return None
