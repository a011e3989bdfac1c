"""Part of P8, judged by the true time of a virtual run: no wrong clock and no outage costs a driver a booking or a fee.

- ``ended-early``: time ends a booking or a charge before that is truly due. Steps under five minutes aren't leaps.
- ``fee-for-outage``: a driver is a no-show, although the node was down, frozen or locked, or its clock leapt, after the
  window's start.

The exceptions are those of ``docs/explanation/clocks.md``: a held booking gives way to another driver, and a clock
that stays wrong from a start on is believed after ten minutes.
"""

from sim.audit.fault_kinds import NOTICED_NS
from sim.audit.leaps import beginning, is_dated_by_node, same_transaction
from sim.audit.point_model import PointLog
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.rows import Event, ReservationRow
from sim.audit.reading.run_metadata import LEAP_MIN_S
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil

_BY_TIME = ("no-show", "not-taken", "point-unavailable", "window-over")
_HOLD_NS = 600e9
_DAY_NS = 86_400e9
_UNSURE_NS = 2e9
"""Smallest step of its clock that a node notices."""
_RECOVERY_NS = 30e9
"""Longest time after a fault's end in which a real process on a busy machine may still be unable to serve."""


def check_leaps(audit_input: AuditInput, findings: Findings) -> None:
    """Check every booking that time has ended."""
    metadata = audit_input.metadata
    if not metadata.has_true_times:
        return
    for log in audit_input.logs.values():
        for event in log.events:
            name = event.data.get("reservation_id", "")
            if event.data.get("reason") not in _BY_TIME or name not in log.final.reservations:
                continue
            findings.checked += 1
            ended = f"{name} ended ({event.data['reason']}) at the true time {civil(audit_input.clocks.true_ms(event))}"
            if _is_early(audit_input, log, event, findings) and not _is_unprotected(audit_input, log, event, findings):
                findings.violated("ended-early", log.point_id, f"{ended}, by a wrong clock", events=[event])
            start_ms = log.final.reservations[name].start_ms
            if event.data["reason"] == "no-show" and _follows_outage(audit_input, event, start_ms):
                message = f"{ended}, although the node could not serve at some time since {civil(start_ms)}"
                findings.violated("fee-for-outage", log.point_id, message, events=[event])


def may_follow_gap(audit_input: AuditInput, held: ReservationRow) -> bool:
    """Whether a node may rightly waive the fee of an ended reservation, because it could not serve since the start."""
    metadata = audit_input.metadata
    clocks = audit_input.clocks
    end = audit_input.events_of(held)[-1]
    if clocks.may_hold(end) or metadata.mode == "remote":
        return True
    start_ns = clocks.time_ns(end.node, min(held.start_ms, clocks.true_ms(end)))
    until_ns = clocks.written_ns(end) + _UNSURE_NS
    from_ns = start_ns - _UNSURE_NS - 1e9 * metadata.believed_error_s(end.node, start_ns - LEAP_MIN_S * 1e9, until_ns)
    has_restarted = end.epoch > 1 and clocks.started_ns(end) >= from_ns
    was_held = any(held.start_ms <= until_ms and from_ms <= end.at_ms for from_ms, until_ms in clocks.holds[end.node])
    recovery_ns = 0 if metadata.mode == "virtual" else _RECOVERY_NS
    return has_restarted or was_held or not metadata.is_undisturbed(end.node, from_ns - recovery_ns, until_ns)


def _is_early(audit_input: AuditInput, log: PointLog, event: Event, findings: Findings) -> bool:
    """Whether an event ends a booking before it is truly due.

    A charge, or a booking for the present, that a wrong clock has dated is due when it has had its full length.
    """
    clocks = audit_input.clocks
    due_ms = event.data.get("released_ms") or event.data["end_ms"]
    early_ms = due_ms - clocks.true_ms(event) - _UNSURE_NS / 1e6
    if early_ms <= 0:
        return False
    began = beginning(log, event)
    if is_dated_by_node(began):
        early_ms -= max(0, began.at_ms - clocks.true_ms(began))
    if findings.excuses("dated-ahead", event, when=early_ms <= 0 and clocks.had_fault(event)):
        return False
    written_ns = clocks.written_ns(event)
    believed_s = audit_input.metadata.believed_error_s(event.node, written_ns - _UNSURE_NS, written_ns + _UNSURE_NS)
    small_steps_ms = min(event.at_ms - clocks.true_ms(event), 1000 * believed_s)
    return not findings.excuses("small-step", event, when=early_ms <= small_steps_ms)


def _is_unprotected(audit_input: AuditInput, log: PointLog, event: Event, findings: Findings) -> bool:
    """Whether an overdue booking has given way to another, or the node had to believe its wrong clock."""
    return audit_input.clocks.may_give_way(log, event.data["reservation_id"], event) and (
        findings.excuses("gave-way", event, when=_is_displaced(log, event))
        or findings.excuses("believed-clock", event, when=_is_believed(audit_input, event))
    )


def _is_displaced(log: PointLog, event: Event) -> bool:
    """Whether another booking needed the point when an event ended a booking."""
    held = log.final.reservations[event.data["reservation_id"]]
    for other in log.final.reservations.values():
        is_in_force = log.about.get(other.id, [event])[0].seq < event.seq < other.seq
        if is_in_force and event.type == "session.stopped" and other.start_ms <= event.at_ms < other.end_ms:
            return True
    for change in same_transaction(log, event):
        takes_time = change.type != "session.stopped" and change.data.keys() & {"start_ms", "end_ms"}
        may_collide = event.type == "session.stopped" or held.end_ms > event.at_ms
        if takes_time and may_collide and change.data.get("reservation_id") != held.id:
            return True
    return False


def _is_believed(audit_input: AuditInput, event: Event) -> bool:
    """Whether the hold after a leap forward had run out when the node wrote an event."""
    now_ns = audit_input.clocks.written_ns(event)
    for leap in audit_input.metadata.leaps(event.node):
        has_started = event.epoch > 1 and audit_input.clocks.started_ns(event) > leap.time_ns - _HOLD_NS
        believed_ns = 0 if leap.is_from_boot else _HOLD_NS if has_started else _DAY_NS
        if leap.jump_s > 0 and now_ns >= leap.time_ns + believed_ns - _UNSURE_NS:
            return True
    return False


def _follows_outage(audit_input: AuditInput, event: Event, start_ms: int) -> bool:
    """Whether the node couldn't serve at some time between a window's start and the event that ends the window."""
    metadata = audit_input.metadata
    until_ns = audit_input.clocks.written_ns(event)
    window_ns = until_ns - (event.at_ms - start_ms) * 1e6
    believed_s = metadata.believed_error_s(event.node, window_ns - LEAP_MIN_S * 1e9, until_ns + _UNSURE_NS)
    from_ns = window_ns + _UNSURE_NS + 1e9 * believed_s
    leaps = (leap.time_ns for leap in metadata.leaps(event.node) if leap.jump_s > 0)
    start_ns = audit_input.clocks.started_ns(event)
    gaps: list[tuple[float, float]] = [(at_ns, at_ns) for at_ns in (start_ns, *leaps)]
    for kind, noticed_ns in NOTICED_NS.items():
        # A fault from before the start has hit another process, or has delayed the start.
        gaps += ((since + noticed_ns, until) for since, until in metadata.periods(event.node, kind) if since > start_ns)
    return any(max(since, from_ns) <= min(until, until_ns - _UNSURE_NS) for since, until in gaps)
