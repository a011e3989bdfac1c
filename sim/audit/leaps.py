"""The audit's rules for overdue reservations after a leap forward of a node's clock, which the journal doesn't show.

Such a node holds the reservations from before the leap. A held reservation stays in force although it is overdue, and ends
only in the transaction in which another booking takes its time.
"""

from itertools import takewhile

from sim.audit.point_model import Anomaly, PointLog
from sim.audit.rows import Event
from sim.audit.run_metadata import LEAP_MIN_S, RunMetadata

SLACK_MS = 600_000
"""Allowance for the skew of a node's clock, and for its small jumps."""
_SKEW_MS = 10_000
"""Allowance for an event that a slow clock dates before the correction."""


def is_explained_by_leap(metadata: RunMetadata, log: PointLog, anomaly: Anomaly) -> bool:
    """Whether an anomaly is only a held reservation that is overdue, or that gives way to another booking."""
    if anomaly.kind == "no-show" and _follows_correction(metadata, anomaly.event):
        return True
    leaps = metadata.leaps(log.point_id.partition(".")[0])
    if anomaly.kind not in ("no-show", "overlap") or not leaps or metadata.civil_start_ms is None:
        return False
    event = anomaly.event
    name = anomaly.subjects[0]
    if anomaly.kind == "overlap":
        return any(
            later.data.get("reservation_id") == name and later.data.get("reason") == "point-unavailable"
            for later in same_transaction(log, event)
            if later.seq > event.seq
        )
    has_leapt = event.at_ms - log.about[name][0].at_ms > min(abs(leap.jump_s) for leap in leaps) * 1000 - SLACK_MS
    is_ahead = event.at_ms > metadata.civil_start_ms + metadata.end_ns // 1_000_000 + SLACK_MS
    return has_leapt or is_ahead or _is_charging(log, event)


def _follows_correction(metadata: RunMetadata, event: Event) -> bool:
    """Whether a node that has restarted writes an event soon after its slow clock was corrected.

    A node that starts believes a clock that is hours behind, and so takes the correction for a leap forward.
    """
    node_id = event.point_id.partition(".")[0]
    jumps = [fault for fault in metadata.faults if fault.kind == "clock_jump" and fault.node == node_id]
    if event.epoch == 1 or metadata.civil_start_ms is None or not any(fault.jump_s < -LEAP_MIN_S for fault in jumps):
        return False
    ends_ms = (metadata.civil_start_ms + fault.time_ns // 1_000_000 for fault in jumps if fault.state == "mending")
    return any(-_SKEW_MS <= event.at_ms - end_ms <= SLACK_MS for end_ms in ends_ms)


def same_transaction(log: PointLog, event: Event) -> list[Event]:
    """Return the events that a point has written together with an event."""
    place = log.events.index(event)

    def is_together(other: Event) -> bool:
        return (other.epoch, other.at_ms) == (event.epoch, event.at_ms)

    return [*takewhile(is_together, reversed(log.events[:place])), *takewhile(is_together, log.events[place:])]


def _is_charging(log: PointLog, event: Event) -> bool:
    """Whether a session runs before the event. A point keeps its own time then, and holds all its reservations."""
    marks = (other.type for other in reversed(log.events) if other.seq < event.seq)
    return next((kind for kind in marks if kind in ("session.started", "session.stopped")), None) == "session.started"
