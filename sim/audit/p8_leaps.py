"""Part of P8: a leap of a node's clock by days or years ends no booking, and causes no fee.

Every end of a booking, and so every fee, is an event of the journal. The check therefore looks for events whose time is
far outside the run.
"""

from sim.audit.audit_input import AuditInput
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil

_TOLERANCE_MS = 36 * 3_600_000
"""Largest distance of an event from the run. A node that starts can't notice a clock that is wrong by up to a day."""


def check_leaps(audit_input: AuditInput, findings: Findings) -> None:
    """Check that no node whose clock has jumped wrote an event with a time far from the run."""
    metadata = audit_input.history.metadata
    for database in audit_input.databases.values():
        end_ms = metadata.clocks_ms.get(database.node.id)  # read after the last fault, and with the node's skew
        if end_ms is None or database.node.id not in metadata.bent_clocks():
            continue
        start_ms = end_ms - metadata.end_ns // 1_000_000
        findings.checked += len(database.journal)
        for event in database.journal:
            if not start_ms - _TOLERANCE_MS <= event.at_ms <= end_ms + _TOLERANCE_MS:
                message = f"{event.type} was written at {civil(event.at_ms)}, days away from the run, by a clock that had leapt"
                findings.violated("leap-believed", event.point_id, message, events=[event])
                break
