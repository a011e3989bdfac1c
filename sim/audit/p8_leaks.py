"""P8: nothing leaks: no-shows free their points, sessions end with their windows, and no stop stays in doubt.

A node may be down when something is due; it must be done soon after the last fault.

- A no-show's window is released before anything else is granted at its point. Only a driver who could have charged is a
  no-show.
- No no-show is left at a node that was running when it was due. Two events show that: one within 5 minutes, and one
  after more than 10. A node may hold overdue bookings after a leap or a time off.
- No wrong clock and no outage costs a driver a booking or a fee (``sim.audit.p8_leaps``).
- In a virtual run, a node without faults ends a booking within 30 s of its time (``ended-late``).
- From 90 s after the last fault, no no-show, session or stop in doubt is overdue.
- From 60 s after it, five requests get at least one decision (``never-answered``, ``never-resolved``). "Busy",
  "unreachable" and no response aren't decisions.
- The run's last reservation at each node is granted (``last-booking-refused``).

The audit doesn't notice if a driver is refused although they are below their limit of reservations. In a run that
doesn't end its faults, the audit also misses leaks at a node that is idle or has restarted.
"""

from collections import defaultdict

from sim.audit.leaps import is_taken_back
from sim.audit.moves import check_driver_limits
from sim.audit.p8_leaps import check_leaps, may_follow_gap
from sim.audit.point_model import AGAINST_TERMS, Anomaly, PointLog
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.databases import Database
from sim.audit.reading.history import Operation
from sim.audit.reading.rows import Event, ReservationRow
from sim.audit.requests import is_decision
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil

_UNDER_TERMS = {
    "reservation.reserved",
    "session.started",
    "reservation.released",
    "reservation.extended",
    "reservation.moved",
}
_GRACE_MS = 300_000
"""Allowed delay of a running node, in its own time. In a run at 60 times the speed this is 5 s of wall clock."""


def check_no_shows(audit_input: AuditInput, findings: Findings) -> None:
    """Check that unused reservations were released."""
    for database in audit_input.databases.values():
        lived = _Lived(database)
        for log in audit_input.logs_of(database):
            _check_terms(audit_input, log, findings)
            _check_end(audit_input, database, log, lived, findings)


def _check_terms(audit_input: AuditInput, log: PointLog, findings: Findings) -> None:
    """Check that reservations were changed by the terms, and that nothing was granted while a no-show was overdue."""
    findings.checked += sum(event.type in _UNDER_TERMS for event in log.events)
    for anomaly in log.anomalies:
        if anomaly.kind in ("no-show", *AGAINST_TERMS) and not _is_excused(audit_input, log, anomaly, findings):
            made = [event for name in anomaly.subjects for event in log.about.get(name, ())][:1]
            asked = audit_input.askers(*anomaly.subjects)
            rule = "no-show-held" if anomaly.kind == "no-show" else anomaly.kind
            findings.violated(rule, log.point_id, anomaly.text, operations=asked, events=[*made, anomaly.event])


def _is_excused(audit_input: AuditInput, log: PointLog, anomaly: Anomaly, findings: Findings) -> bool:
    """Whether a leap or an outage explains an event that contradicts the terms."""
    event = anomaly.event
    name = anomaly.subjects[0]
    match anomaly.kind:
        case "no-show":
            return findings.excuses("held", event, when=audit_input.clocks.may_hold(event))
        case "no-show-excused":
            return findings.excuses("fee-waived", event, when=may_follow_gap(audit_input, log.final.reservations[name]))
        case "charge-cut-short":
            if findings.excuses("gave-way", event, when=audit_input.clocks.may_give_way(log, name, event)):
                return True
            return findings.excuses(
                "dated-ahead", event, when=audit_input.clocks.had_fault(event) and is_taken_back(log, event)
            )
    return False


def _check_end(audit_input: AuditInput, database: Database, log: PointLog, lived: _Lived, findings: Findings) -> None:
    """Check that no reservation is overdue at the end, if the node was demonstrably up."""
    last = database.outline.last
    unused = [held for held in log.final.reservations.values() if held.status == "RESERVED"]
    for held in unused:
        findings.checked += 1
        due_ms = log.final.no_show_ms(held)
        if last is None or not lived.through(due_ms):
            continue
        if findings.excuses("held", held, when=audit_input.clocks.may_hold(last)):
            continue
        message = (
            f"{held.id} should have been released as a no-show at {civil(due_ms)}, but is still RESERVED, "
            "although its node kept running"
        )
        asked = audit_input.askers(held.id)
        rows = [audit_input.reservations.get(held.id, held)]
        findings.violated("no-show-leaked", log.point_id, message, operations=asked, events=[last], rows=rows)


class _Lived:
    """The times of the last epoch's events: the node ran all that time."""

    def __init__(self, database: Database) -> None:
        self._times_ms = database.outline.last_epoch_ms
        self._latest_ms = max(self._times_ms, default=0)
        """Time of the latest event. Settles all reservations that aren't overdue, without a pass over the journal for
        each.
        """

    def through(self, due_ms: int) -> bool:
        """Whether the node wrote an event soon after ``due_ms``, and another event much later.

        Both are needed, so that a clock that jumped over the time, or a late restart, proves nothing.
        """
        if self._latest_ms <= due_ms + 2 * _GRACE_MS:
            return False
        times_ms = self._times_ms
        soon = next((at for at, time_ms in enumerate(times_ms) if due_ms <= time_ms < due_ms + _GRACE_MS), None)
        return soon is not None and max(times_ms[soon:]) > due_ms + 2 * _GRACE_MS


_RECOVERY_NS = 60_000_000_000
"""Allowed time after the last fault, for restarts, reconnects and delayed writes."""
_TRIES_MIN = 5


def check_progress(audit_input: AuditInput, findings: Findings) -> None:
    """Check that repeated requests get a final response after the last fault."""
    metadata = audit_input.metadata
    if metadata.heal_ns is None or not metadata.ended:
        return
    since_ns = metadata.heal_ns + _RECOVERY_NS
    places: dict[tuple[str, str], list[Operation]] = defaultdict(list)
    for operation in audit_input.history.operations:
        if operation.time_ns >= since_ns and operation.node is not None and operation.point is not None:
            places[operation.node, operation.point].append(operation)
    for (node, point), asked in places.items():
        findings.checked += 1
        if _is_stuck(asked):
            message = f"{node} got {len(asked)} requests for {point} after the last fault, {_undecided(asked)}"
            findings.violated("never-answered", point, message, operations=asked[:1] + asked[-1:])
    last_bookings = {
        attempt.key: attempt
        for attempt in audit_input.history.operations
        if attempt.f == "reserve" and attempt.asked.get("last")
    }
    for booking in last_bookings.values():
        findings.checked += 1
        if not booking.is_ok:
            message = f"free time at {booking.point} could not be reserved after the last fault ({booking.error})"
            findings.violated("last-booking-refused", booking.point, message, operations=[booking])
    for request in audit_input.callers.by_key.values():
        asked = [attempt for attempt in request.attempts if attempt.time_ns >= since_ns]
        findings.checked += bool(asked)
        if not request.decisions and _is_stuck(asked):
            message = f"key {request.key} was sent {len(asked)} times after the last fault, {_undecided(asked)}"
            findings.violated("never-resolved", asked[0].point, message, operations=request.attempts[:1] + asked[-1:])


def _is_stuck(asked: list[Operation]) -> bool:
    return len(asked) >= _TRIES_MIN and not any(is_decision(operation) for operation in asked)


def _undecided(asked: list[Operation]) -> str:
    return f"without getting a decision (last error: {asked[-1].error or 'none'})"


_LEAK_GRACE_MS = 90_000
"""Allowed delay after something is due and after the last fault. A node checks its clock at least every minute, because jumps
of the clock fire no timer, and needs time to start."""
_TIMER_GRACE_MS = 30_000
"""Allowed delay of a timer at a node without faults: its tick may wait in a mailbox behind a crowd and a slow disk."""

_BY_TIME = frozenset({"no-show", "not-taken", "window-over"})
"""Release reasons that depend on time alone."""


def check_leaks(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P8."""
    check_no_shows(audit_input, findings)
    check_leaps(audit_input, findings)
    check_progress(audit_input, findings)
    check_driver_limits(audit_input, findings)
    _check_timers(audit_input, findings)
    metadata = audit_input.metadata
    healed_ms = None if metadata.heal_ns is None else metadata.civil_ms(metadata.heal_ns)
    ended_ms = metadata.civil_ms(metadata.end_ns)
    if healed_ms is None or ended_ms is None:
        findings.notes.append("the run had no phase without faults: leaks at its end were not checked")
        return
    if not metadata.ended or ended_ms < healed_ms + _LEAK_GRACE_MS:
        findings.notes.append("the run ended too soon after its last fault: leaks were not checked")
        return
    for database in audit_input.databases.values():
        until_ms = metadata.clocks_ms.get(database.node.id, ended_ms) - _LEAK_GRACE_MS
        _check_doubts(audit_input, database, until_ms, findings)
        _check_undecided(audit_input, database, until_ms, findings)
        _check_late(audit_input, database, healed_ms, findings)
        for log in audit_input.logs_of(database):
            _check_point(audit_input, database, log, until_ms, findings)


def _check_timers(audit_input: AuditInput, findings: Findings) -> None:
    """Check, in a virtual run, that a node without faults makes time-driven changes when they are due."""
    metadata = audit_input.metadata
    if metadata.mode != "virtual":
        return
    clocks = audit_input.clocks
    for node_id in sorted(metadata.clocks_ms.keys() & audit_input.databases.keys()):
        confirmed_ms: dict[str, int] = {}  # a stop in doubt doesn't end by time
        for event in audit_input.databases[node_id].own_events():
            name = event.data.get("reservation_id", "")
            if event.type == "reservation.confirmed":
                confirmed_ms[name] = event.at_ms
            due_ms = _due_by_time(event)
            if due_ms is None or event.at_ms <= max(due_ms, confirmed_ms.get(name, 0)) + _TIMER_GRACE_MS:
                continue
            until_ns = clocks.written_ns(event)
            since_ns = until_ns - _TIMER_GRACE_MS * 1_000_000
            was_down = audit_input.whole_history.downtimes.overlaps(node_id, since_ns, until_ns)
            had_fault = not metadata.is_undisturbed(node_id, since_ns, until_ns)
            was_disturbed = was_down or had_fault or metadata.had_wrong_clock(node_id, until_ns, until_ns)
            if not findings.excuses("timer-disturbed", event, when=was_disturbed):
                _report_late(audit_input, event, due_ms, findings)


def _check_doubts(audit_input: AuditInput, database: Database, until_ms: int, findings: Findings) -> None:
    """Check that no prepared stop of a trip is still in doubt."""
    for row in database.reservations.values():
        if row.status == "PENDING" and row.created_ms <= until_ms:
            message = f"stop {row.id} has been in doubt since {civil(row.created_ms)}, also after the last fault"
            findings.violated(
                "in-doubt-leaked", row.point_id, message, operations=audit_input.askers(row.id), rows=[row]
            )


def _check_undecided(audit_input: AuditInput, database: Database, until_ms: int, findings: Findings) -> None:
    """Check that no trip is still undecided or being cancelled."""
    for trip in database.trips.values():
        findings.checked += 1
        if (trip.status == "PENDING" or trip.cancel_asked) and trip.created_ms <= until_ms:
            what = "being cancelled" if trip.cancel_asked else "undecided"
            message = f"{trip.id}, begun at {civil(trip.created_ms)}, is still {what}, also after the last fault"
            request = audit_input.callers.by_key.get(trip.idempotency_key)
            asked = [] if request is None else request.attempts[:1]
            findings.violated("trip-leaked", None, message, operations=asked, rows=[trip])


def _check_late(audit_input: AuditInput, database: Database, healed_ms: int, findings: Findings) -> None:
    """Check that time-driven changes after the last fault were made when due, without waiting for a request."""
    clocks = audit_input.clocks
    for event in database.own_events():
        due_ms = _due_by_time(event)
        if due_ms is None or clocks.true_ms(event) <= healed_ms:
            continue
        findings.checked += 1
        if clocks.true_ms(event) > max(due_ms, healed_ms) + _LEAK_GRACE_MS:
            _report_late(audit_input, event, due_ms, findings)


def _due_by_time(event: Event) -> int | None:
    """Return when an event was due, if time alone has caused the event."""
    due_ms: int | None = event.data.get("released_ms", event.data.get("end_ms"))
    return due_ms if event.data.get("reason") in _BY_TIME else None


def _report_late(audit_input: AuditInput, event: Event, due_ms: int, findings: Findings) -> None:
    if findings.excuses("held", event, when=audit_input.clocks.may_hold(event)):
        return
    name = event.data["reservation_id"]
    message = f"{name} should have ended ({event.data['reason']}) at {civil(due_ms)}, but ended at {civil(event.at_ms)}"
    findings.violated("ended-late", event.point_id, message, operations=audit_input.askers(name), events=[event])


def _check_point(audit_input: AuditInput, database: Database, log: PointLog, until_ms: int, findings: Findings) -> None:
    """Check that nothing of the point was still due at ``until_ms`` by the node's clock."""
    for held in log.final.reservations.values():
        if held.status not in ("RESERVED", "ACTIVE"):
            continue
        findings.checked += 1
        check, due_ms, text = _due(log, held)
        if due_ms > until_ms:
            continue
        message = f"{held.id} should have {text} at {civil(due_ms)}, but is still {held.status} at the end of the run"
        asked = audit_input.askers(held.id)
        rows = [database.reservations.get(held.id, held)]
        findings.violated(
            check, log.point_id, message, operations=asked, events=log.about.get(held.id, ())[:1], rows=rows
        )


def _due(log: PointLog, held: ReservationRow) -> tuple[str, int, str]:
    """Return the check that an overdue reservation fails, since when, and why."""
    if held.status == "ACTIVE":
        return "session-leaked", log.final.over_ms(held), "ended with its session"
    return "no-show-leaked", log.final.no_show_ms(held), "been released as a no-show"
