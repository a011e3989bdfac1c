"""P6: only a point's owner changes it. Gossip can make a view stale, never a booking wrong.

Reported are nodes that store or acknowledge anything about another node's point, views with a version that never
existed, and processes that act after a standby has taken over. (P2 and P5 check the owner itself.)

The versions in views aren't checked after forged gossip, nor if they are from before a node was moved.
"""

from collections.abc import Iterable, Iterator
from math import inf

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.databases import Database
from sim.audit.reading.history import RESPONSE_MEMBERS, Operation, owner_of
from sim.audit.reading.rows import ReservationRow, SessionRow
from sim.audit.verdicts import Findings
from sim.audit.violation_story import version_text
from sim.audit.whole_run import WholeRun, of_run
from sim.util.wording import count


def check_ownership(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P6."""
    for database in audit_input.databases.values():
        _check_tables(audit_input, database, findings)
        _check_journal(database, findings)
        _check_kept(audit_input, database, findings)
    for operation in audit_input.acknowledged(*RESPONSE_MEMBERS):
        if operation.node is not None and operation.node != owner_of(operation):
            findings.checked += 1
            _check_acknowledged(audit_input, operation, findings)
    _check_views(audit_input, findings)
    _check_superseded(audit_input, findings)


@of_run
def _check_superseded(run: WholeRun, findings: Findings) -> None:
    for time_ns, node, what in run.metadata.superseded_acts:
        message = f"at {time_ns / 1e9:.3f} s the old process of {node} {what}, although a standby had taken over"
        findings.violated("superseded-acted", None, message)


def _check_tables(audit_input: AuditInput, database: Database, findings: Findings) -> None:
    """Check that every row is about a point of this node."""
    name = database.node.id
    findings.checked += len(database.points) + len(database.reservations) + len(database.sessions)
    for point_id, point in database.points.items():
        if not database.owns(point_id):
            message = f"table charging_point of {name} has {point_id}, a point of another node"
            findings.violated("foreign-row", point_id, message, rows=[point])
    for table, rows in (("reservation", database.reservations), ("session", database.sessions)):
        for row in _foreign(database, rows.values()):
            message = f"table {table} of {name} has {row.id}, but {row.point_id} is a point of another node"
            asked = audit_input.askers(row.id)
            findings.violated("foreign-row", row.point_id, message, operations=asked, rows=[row])


def _foreign(database: Database, rows: Iterable[ReservationRow | SessionRow]) -> Iterator[ReservationRow | SessionRow]:
    owned = {row.point_id: database.owns(row.point_id) for row in rows}
    return (row for row in rows if not owned[row.point_id])


def _check_journal(database: Database, findings: Findings) -> None:
    """Check that every event in a journal is the node's own, and about a point of the node."""
    name = database.node.id
    findings.checked += len(database.journal)
    prefix = f"{name}."
    for event in database.journal:
        if event.node != name or not event.point_id.startswith(prefix):
            message = f"the journal of {name} has an event of {event.node} about {event.point_id} (ver {event.ver})"
            findings.violated("foreign-event", event.point_id, message, events=[event])


def _check_kept(audit_input: AuditInput, database: Database, findings: Findings) -> None:
    """Check that only owners cache decisions."""
    by_key = audit_input.callers.by_key
    name = database.node.id
    for kept in database.responses:
        request = by_key.get(kept.key)
        if request is None or request.attempts[0].point is None:
            continue
        findings.checked += 1
        asked = request.attempts[0]
        if owner_of(asked) != name:
            message = f"{name} stores a response for key {kept.key}, but {asked.point} is a point of another node"
            findings.violated("foreign-answer", asked.point, message, operations=[asked], rows=[kept])


def _check_acknowledged(audit_input: AuditInput, operation: Operation, findings: Findings) -> None:
    """Check that a booking acknowledged by another node is stored at the owner. P2 reports bookings stored nowhere."""
    subject = operation.response["id"]
    owner = audit_input.databases[owner_of(operation)]
    if subject in owner.reservations or subject in owner.sessions:
        return
    for database in audit_input.databases.values():
        row = database.reservations.get(subject) or database.sessions.get(subject)
        if row is not None:
            message = (
                f"{subject} was acknowledged, but is in the database of {database.node.id} instead of {owner.node.id}"
            )
            findings.violated("decided-elsewhere", operation.point, message, operations=[operation], rows=[row])


def _check_views(audit_input: AuditInput, findings: Findings) -> None:
    """Check that every view has a version that the point's owner had on disk: no other version is ever published.

    Versions that forged gossip or the old process of a moved node may explain are exempt.
    """
    metadata = audit_input.metadata
    forged_from = metadata.first_line("gossip_forge")
    moved = {fault.node: fault.line for fault in reversed(metadata.faults) if fault.kind == "move"}  # the first of each
    unchecked = past = 0
    for view in audit_input.history.views:
        if not view.is_ok or view.version is None:
            continue
        if (view.end_index or 0) > forged_from:
            unchecked += 1
            continue
        owner = owner_of(view)
        log = audit_input.log_of(view)
        why = audit_input.objection_to_version(view.point or "", view.version)
        is_after_move = (view.end_index or 0) > moved.get(owner, inf)
        if why and log and is_after_move and view.version[0] < audit_input.databases[owner].node.epoch:
            past += 1
            continue
        findings.checked += 1
        if why is not None:
            version = version_text(view.version)
            message = f"{view.node} has a view of {view.point} at version {version}, which never existed: {why}"
            events = [] if log is None else log.events[-1:]
            findings.violated("view-of-nothing", view.point, message, operations=[view], events=events)
    findings.tally(
        "past", past, lambda total: f"not checked: {count(total, 'view')} with versions of a moved node's old process"
    )
    findings.tally("forged", unchecked, lambda total: f"not checked: {count(total, 'view')} after forged gossip")
