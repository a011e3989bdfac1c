"""Part of P8: a wrong clock that leaps by hours or years ends no earlier booking, and causes no fee for one.

Every end of a booking, and so every fee, is an event of the journal. A node dates its events by a clock that has leapt
forward, so the check looks for bookings that began within the run and were ended by time far after the run. A node follows
no leap back, so no event at all may be dated far before the run.
"""

from sim.audit.audit_input import AuditInput
from sim.audit.leaps import SLACK_MS, same_transaction
from sim.audit.point_model import PointLog
from sim.audit.rows import Event
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil

_AFTER_RESTART_MS = 36 * 3_600_000
"""Largest distance of an event from the run. A node that starts can't notice a clock that is wrong by up to a day."""
_BY_TIME = ("no-show", "not-taken", "point-unavailable", "charged-nearby", "window-over")
_TAKING_TIME = (
    "reservation.reserved",
    "reservation.prepared",
    "reservation.moved",
    "reservation.extended",
    "session.started",
)


def check_leaps(audit_input: AuditInput, findings: Findings) -> None:
    """Check that no node whose clock has jumped has ended a booking by a time far from the run."""
    metadata = audit_input.history.metadata
    for database in audit_input.databases.values():
        node_id = database.node.id
        end_ms = metadata.clocks_ms.get(node_id)  # read after the last fault, and with the node's skew
        if end_ms is None or node_id not in metadata.bent_clocks():
            continue
        running_ms = SLACK_MS + 1000 * metadata.believed_error_s(node_id)
        from_boot_s = sum(fault.jump_s for fault in metadata.faults if fault.node == node_id and fault.is_from_boot)
        earliest_ms = end_ms - metadata.end_ns // 1_000_000 + 1000 * min(0, from_boot_s) - _AFTER_RESTART_MS
        findings.checked += len(database.journal)
        for log in audit_input.logs_of(database):
            for event in log.events:
                latest_ms = end_ms + (running_ms if event.epoch == 1 else _AFTER_RESTART_MS)
                if event.at_ms < earliest_ms or (event.at_ms > latest_ms and _ends_earlier(log, event, latest_ms)):
                    message = (
                        f"{event.type} was written at {civil(event.at_ms)}, far from the run, by a clock that had leapt"
                    )
                    findings.violated("leap-believed", event.point_id, message, events=[event])
                    break


def _ends_earlier(log: PointLog, event: Event, latest_ms: float) -> bool:
    """Whether an event ends a booking from before the leap by time alone, or lets the driver pay for the leap."""
    data = event.data
    if event.type == "session.stopped":
        return log.about[data["session_id"]][0].at_ms <= latest_ms
    if event.type != "reservation.released" or log.about[data["reservation_id"]][0].at_ms > latest_ms:
        return False
    held = log.final.reservations[data["reservation_id"]]
    if data["reason"] == "driver":
        return bool(data["released_ms"] > held.start_ms)
    gives_way = data["reason"] == "point-unavailable" and held.end_ms > event.at_ms
    if gives_way and any(other.type in _TAKING_TIME for other in same_transaction(log, event)):
        return False
    return data["reason"] in _BY_TIME
