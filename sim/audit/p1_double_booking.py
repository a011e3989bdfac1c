"""P1: two reservations in force on one point never overlap, and a point never has two active sessions.

Three independent sources are checked, because a bug may corrupt two of them: the journal (no two windows in force ever
overlap), the tables (no two used windows overlap at the end), and the responses to vehicles (no two acknowledged windows
overlap, unless the first may have been released before the second was granted).
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from math import inf

from sim.audit.leaps import is_taken_back
from sim.audit.point_model import PointLog
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation
from sim.audit.reading.rows import PointVersion, ReservationRow, SessionRow
from sim.audit.requests import Request
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil, span
from sim.audit.windows import Windows

_GRANTS = frozenset({"reservation.reserved", "session.started", "reservation.extended", "reservation.moved"})
"""Operations that can break the promise. Without any, the verdict is ``NO DATA``."""


def check_no_double_booking(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P1."""
    _check_journal(audit_input, findings)
    _check_reservations(audit_input, findings)
    _check_sessions(audit_input, findings)
    _check_acknowledged(audit_input, findings)


def _check_journal(audit_input: AuditInput, findings: Findings) -> None:
    """Check every moment: no overlap in force, at most one session, and no window in the past."""
    for log in audit_input.logs.values():
        findings.checked += sum(event.type in _GRANTS for event in log.events)
        # A pair counts once, although the overlap shows again when either reservation starts or is extended.
        first_overlaps: dict[frozenset[str], int] = {}
        for anomaly in log.anomalies:
            if anomaly.kind not in {"overlap", "second-session", "past"}:
                continue
            if anomaly.kind == "overlap":
                if findings.excuses("gave-way", anomaly.event, when=audit_input.clocks.is_explained(log, anomaly)):
                    continue
                first_overlaps.setdefault(frozenset(anomaly.subjects), anomaly.event.ver)
            about = [event for subject in anomaly.subjects for event in log.about.get(subject, ())]
            makers = [event for event in about if event.type in {"reservation.reserved", "session.started"}]
            asked = audit_input.askers(*anomaly.subjects)
            is_double_booking = anomaly.kind == "overlap" and len(asked) > 1
            findings.violated(
                f"{anomaly.kind}-in-journal",
                log.point_id,
                anomaly.text,
                operations=asked,
                events=[event for event in makers if event.ver < anomaly.event.ver] + [anomaly.event],
                history_index=max(operation.index for operation in asked) if is_double_booking else inf,
            )
        findings.double_bookings += len(set(first_overlaps.values()))


def _check_reservations(audit_input: AuditInput, findings: Findings) -> None:
    """Check the final tables: a window is used until its release, and one released early wasn't used."""
    for point_id, rows in _by_point(audit_input.reservations.values()).items():
        used = [row for row in rows if row.status != "REJECTED" and row.start_ms < row.used_until_ms]
        used.sort(key=lambda row: row.start_ms)
        findings.checked += len(used)
        latest: ReservationRow | None = None
        for row in used:
            if latest and row.start_ms < latest.used_until_ms and not _is_misdated(audit_input, findings, latest, row):
                message = (
                    f"{row.id} {span(row.start_ms, row.used_until_ms)} overlaps "
                    f"{latest.id} {span(latest.start_ms, latest.used_until_ms)}"
                )
                both = [latest, row]
                asked = audit_input.askers(latest.id, row.id)
                findings.violated("overlap-in-table", point_id, message, operations=asked, rows=both)
            if latest is None or row.used_until_ms > latest.used_until_ms:
                latest = row


def _is_misdated(audit_input: AuditInput, findings: Findings, *rows: ReservationRow | SessionRow) -> bool:
    """Whether a leap back explains an overlap in the tables. The journal shows whether both were in force at once."""
    older, newer = sorted(rows, key=lambda row: row.seq)
    is_left = audit_input.clocks.is_left_in_future(audit_input.logs.get(older.point_id), older, newer.seq)
    return findings.excuses("left-in-future", older, when=is_left) or any(
        findings.excuses("moved-back", row, when=audit_input.was_moved_back(row)) for row in rows
    )


def _check_sessions(audit_input: AuditInput, findings: Findings) -> None:
    """Check the final tables: at most one session is active, no sessions overlap, and none ran outside its reservation.

    Sessions of charging stations are left out: these have the station's times, and were perhaps reported hours later.
    """
    of_drivers = (row for row in audit_input.sessions.values() if row.station_id is None)
    for point_id, sessions in _by_point(of_drivers).items():
        findings.checked += len(sessions)
        latest: SessionRow | None = None
        for row in sorted(sessions, key=lambda session: (session.started_ms, _until_ms(session))):
            overlaps = latest is not None and row.started_ms < min(_until_ms(latest), _until_ms(row))
            if latest and overlaps and not _is_misdated(audit_input, findings, latest, row):
                message = f"session {row.id} started at {civil(row.started_ms)} while session {latest.id} ran"
                asked = audit_input.askers(latest.id, row.id)
                findings.violated("second-session-in-table", point_id, message, operations=asked, rows=[latest, row])
            if latest is None or _until_ms(row) > _until_ms(latest):
                latest = row
            held = audit_input.reservations.get(row.reservation_id)
            if held is None or held.start_ms <= row.started_ms <= max(held.start_ms, held.used_until_ms):
                continue
            if not findings.excuses("moved-back", row, when=audit_input.was_moved_back(row)):
                message = f"session {row.id} started at {civil(row.started_ms)}, outside its reservation's window"
                asked = audit_input.askers(row.id)
                findings.violated("session-outside-window", point_id, message, operations=asked, rows=[held, row])


def _until_ms(session: SessionRow) -> float:
    return inf if session.ended_ms is None else session.ended_ms


def _by_point[RowT: (ReservationRow, SessionRow)](rows: Iterable[RowT]) -> dict[str, list[RowT]]:
    found: dict[str, list[RowT]] = defaultdict(list)
    for row in rows:
        found[row.point_id].append(row)
    return found


@dataclass(frozen=True, slots=True)
class _Grant:
    """An acknowledged reservation."""

    operation: Operation
    id: str
    start_ms: int
    end_ms: int
    free_from_ms: int
    """The earliest start of a window granted after this reservation's no-show."""
    releasable_index: float
    """The line of the first request that may have released the reservation; infinite if there is no such request."""


def _check_acknowledged(audit_input: AuditInput, findings: Findings) -> None:
    """Check the responses to vehicles alone, in the order of their versions."""
    for point_id, grants in _grants(audit_input).items():
        findings.checked += len(grants)
        held = Windows()
        by_id = {grant.id: grant for grant in grants}
        for grant in grants:
            for window in held.overlapping(grant.start_ms, grant.end_ms):
                first = by_id[window.reservation_id]
                end_index = grant.operation.latest_index
                assert end_index is not None
                may_be_free = first.releasable_index <= end_index or grant.start_ms >= first.free_from_ms
                if may_be_free or _has_ended_unasked(audit_input, first.id, grant.operation, findings):
                    held.remove(first.id)
                    continue
                message = (
                    f"{first.id} {span(first.start_ms, first.end_ms)} and {grant.id} {span(grant.start_ms, grant.end_ms)} "
                    "overlap and were both acknowledged, although no request can have released the first in between"
                )
                both = [first.operation, grant.operation]
                findings.violated("overlap-acknowledged", point_id, message, operations=both)
            held.put(grant.start_ms, grant.end_ms, grant.id)


def _has_ended_unasked(audit_input: AuditInput, name: str, grant: Operation, findings: Findings) -> bool:
    """Whether a site, a station or a leap had freed a reservation's time before a grant. The history shows none of them."""
    row = audit_input.reservations.get(name)
    if row is None:
        return False
    has_ended = row.released_ms is not None and (row.epoch, row.seq) < (grant.version or (0, 0))
    at_station = [session for session in audit_input.sessions_of[name] if session.station_id is not None]
    if at_station or row.reason in ("relocated", "over-limit"):
        was_moved = any(map(audit_input.was_moved_back, at_station))
        return findings.excuses("released-unasked", row, when=has_ended) or findings.excuses(
            "moved-back", row, when=was_moved
        )
    events = audit_input.events_of(row)
    if not has_ended or row.reason != "point-unavailable" or not events:
        return False
    log = audit_input.logs[row.point_id]
    end = events[-1]
    if findings.excuses("gave-way", end, when=audit_input.clocks.may_give_way(log, name, end)):
        return True
    return findings.excuses("dated-ahead", end, when=audit_input.clocks.had_fault(end) and is_taken_back(log, end))


def _grants(audit_input: AuditInput) -> dict[str, list[_Grant]]:
    """Return the acknowledged reservations of every point, in the order in which they were made."""
    found: dict[str, dict[str, _Grant]] = defaultdict(dict)
    no_show_ms = {point_id: _shortest_no_show_ms(log) for point_id, log in audit_input.logs.items()}
    retirements: dict[str | None, list[Request]] = defaultdict(list)
    for request in audit_input.requests:
        if request.attempts[0].asked.get("retired") is True and request.may_have_acted:
            retirements[request.attempts[0].point].append(request)
    for operation in audit_input.acknowledged("reserve"):
        if operation.point is None or operation.version is None or operation.response["id"] in found[operation.point]:
            continue
        response = operation.response
        point_id = operation.point
        free_from_ms = min(response["end_ms"], response["start_ms"] + no_show_ms.get(point_id, 0))
        release = min(
            _releasable_index(audit_input, operation), _retired_index(retirements[point_id], operation.version)
        )
        grant = _Grant(operation, response["id"], response["start_ms"], response["end_ms"], free_from_ms, release)
        found[point_id][grant.id] = grant
    return {
        point_id: sorted(grants.values(), key=lambda grant: grant.operation.version or (0, 0))
        for point_id, grants in found.items()
    }


def _releasable_index(audit_input: AuditInput, operation: Operation) -> float:
    """Return the line of the first request to cancel or move the reservation, or to start (and later end) a session."""
    name = operation.response["id"]
    driver_id = operation.response["driver_id"]
    assert operation.point is not None
    callers = audit_input.callers
    requests = [*callers.about("cancel", name), *callers.starts_of(name, operation.point, driver_id)]
    requests += callers.about("move", name)
    return min((request.first_index for request in requests if request.may_have_acted), default=inf)


def _retired_index(retirements: list[Request], granted: PointVersion) -> float:
    """Return the line of the first request to retire the point that isn't known to have acted before that version."""
    later = (
        retirement
        for retirement in retirements
        if all((response.version or granted) >= granted for response in retirement.decisions)
    )
    return min((request.first_index for request in later), default=inf)


def _shortest_no_show_ms(log: PointLog) -> int:
    """Return the point's shortest no-show time; 0 if it is unknown."""
    specs = [event.data["spec"] for event in log.events if "spec" in event.data]
    return min((int(spec["terms"]["no_show_s"]) * 1000 for spec in specs), default=0)
