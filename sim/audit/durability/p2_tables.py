"""P2, continued: the journal is complete, and replaying the journal gives the tables, row by row."""

from collections import defaultdict
from collections.abc import Iterable, Mapping

import orjson

from sim.audit.point_model import PointState
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.databases import MEMBERS, Database
from sim.audit.reading.rows import Event, PointRow, ReservationRow, SessionRow, canonical_terms
from sim.audit.verdicts import Findings
from sim.audit.whole_run import WholeNode, WholeRun, of_run


def check_journal_order(audit_input: AuditInput, findings: Findings) -> None:
    """Check that ``ver`` and every point's ``seq`` increase without gaps, and that epochs never decrease."""
    _check_whole_journals(audit_input, findings)
    for database in audit_input.databases.values():
        findings.checked += len(database.journal)
        _check_points(database, findings)


@of_run
def _check_whole_journals(run: WholeRun, findings: Findings) -> None:
    for database in run.databases.values():
        _check_versions(database, findings)
        _check_head(database, findings)


def _check_versions(database: WholeNode, findings: Findings) -> None:
    name = database.node.id
    first = database.outline.first
    if first is not None and first.ver != (first_ver := database.archive.first_ver):
        message = f"{name}: the journal begins with ver {first.ver} instead of {first_ver}"
        findings.violated("ver-gap", None, message, events=[first])
    for before, after in database.outline.breaks:
        if after.ver != before.ver + 1:
            message = f"{name}: ver {after.ver} follows ver {before.ver} in the journal"
            findings.violated("ver-gap", None, message, events=[before, after])
        if after.epoch < before.epoch:
            message = f"{name}: an event of epoch {after.epoch} follows one of epoch {before.epoch} in the journal"
            findings.violated("epoch-fell", after.point_id, message, events=[before, after])


def _check_head(database: WholeNode, findings: Findings) -> None:
    """Check that the node's own row has the journal's head."""
    node = database.node
    last = [] if database.outline.last is None else [database.outline.last]
    head = last[0].ver if last else 0
    epoch = max(database.outline.epoch_starts, default=0)
    if node.ver != head:
        message = f"{node.id}: table node has ver {node.ver}, but the journal ends with ver {head}"
        findings.violated("head-differs", None, message, events=last)
    if node.epoch < epoch:
        message = f"{node.id}: table node has epoch {node.epoch}, but the journal has epoch {epoch}"
        findings.violated("epoch-fell", None, message, events=last)


def _check_points(database: Database, findings: Findings) -> None:
    """Check that each point's events are numbered consecutively. P6 checks who owns the point."""
    last: dict[str, Event] = {}
    count: dict[str, int] = defaultdict(int)
    for event in database.journal:
        if event.seq != count[event.point_id] + 1:
            message = f"{event.point_id}: event {event.seq} follows event {count[event.point_id]} in the journal"
            before = [last[event.point_id]] if event.point_id in last else []
            findings.violated("seq-gap", event.point_id, message, events=[*before, event])
        last[event.point_id] = event
        count[event.point_id] = event.seq


AnyRow = PointRow | ReservationRow | SessionRow

_NOT_IN_JOURNAL = frozenset({"idempotency_key"})
"""Columns that don't follow from events."""


def check_tables_agree(audit_input: AuditInput, findings: Findings) -> None:
    """Replay every journal and compare the result with the tables."""
    for database in audit_input.databases.values():
        if database.archive.first_ver > 1:
            continue
        states = [log.final for log in audit_input.logs_of(database)]
        reservations = {name: row for state in states for name, row in state.reservations.items()}
        sessions = {name: row for state in states for name, row in state.sessions.items()}
        _compare(audit_input, findings, "charging_point", _points(states), _with_plain_terms(database))
        _compare(audit_input, findings, "reservation", reservations, database.reservations)
        _compare(audit_input, findings, "session", sessions, database.sessions)
        begun = {event.point_id for event in database.journal if event.type == "trip.begun"}
        for name in sorted(begun ^ database.trips.keys()):
            findings.violated("row-differs", None, f"table trip and the journal disagree about whether {name} exists")
    # An event about something that was never created, or was created twice, shows that other events are missing.
    audit_input.report_anomalies(findings, {"unknown": "unknown-in-journal", "twice": "twice-in-journal"})
    types = {name for database in audit_input.databases.values() for name in database.outline.event_types}
    if unread := sorted(types - MEMBERS.keys()):
        findings.notes.append(f"only the order of these events was checked, not their tables: {', '.join(unread)}")


def _points(states: Iterable[PointState]) -> dict[str, PointRow]:
    points = ((state.id, state.present_point()) for state in states)
    return {name: point for name, point in points if point is not None}


def _with_plain_terms(database: Database) -> dict[str, PointRow]:
    found: dict[str, PointRow] = {}
    for name, row in database.points.items():
        try:
            found[name] = row._replace(terms=canonical_terms(orjson.loads(row.terms)))
        except orjson.JSONDecodeError:
            found[name] = row
    return found


def _compare(
    audit_input: AuditInput, findings: Findings, table: str, replayed: Mapping[str, AnyRow], kept: Mapping[str, AnyRow]
) -> None:
    """Compare the rows of both sides."""
    findings.checked += len(kept)
    for name, row in replayed.items():
        if name not in kept:
            message = f"{name} is in the journal, but not in table {table}"
            events = _events(audit_input, row)
            asked = audit_input.askers(name)
            findings.violated("row-lost", _point_of(row), message, operations=asked, events=events)
    for name, row in kept.items():
        asked = audit_input.askers(name)
        if name not in replayed:
            message = f"{name} is in table {table}, but no event in the journal created it"
            findings.violated("row-unexplained", _point_of(row), message, operations=asked, rows=[row])
        elif different := _difference(row, replayed[name]):
            message = f"{name} in table {table} differs from the replayed journal: {different}"
            events = _events(audit_input, replayed[name])
            findings.violated("row-differs", _point_of(row), message, operations=asked, events=events, rows=[row])


def _difference(kept: AnyRow, replayed: AnyRow) -> str:
    names = kept._fields
    differences = [
        f"{name} is {in_table!r} and should be {in_journal!r}"
        for name, in_table, in_journal in zip(names, kept, replayed, strict=True)
        if in_table != in_journal and name not in _NOT_IN_JOURNAL and not _is_default(name, in_table, in_journal)
    ]
    return ", ".join(differences)


def _is_default(column: str, in_table: object, in_journal: object) -> bool:
    """Whether a row says "not open-ended" of a reservation whose event doesn't say: a node writes rows whole."""
    return column == "open_ended" and in_journal is None and not in_table


def _point_of(row: AnyRow) -> str:
    return row.id if isinstance(row, PointRow) else row.point_id


def _events(audit_input: AuditInput, row: AnyRow) -> list[Event]:
    """Return the event that last changed the row."""
    event = audit_input.logs[_point_of(row)].by_version.get((row.epoch, row.seq))
    return [] if event is None else [event]
