"""The part of P15 about reservations for any point whose point fails.

- A relocated reservation leaves exactly one waiting entry for its driver and time. No entry replaces a reservation
  that is still in force (``relocation-differs``).
- The rest of a charge that a failure has interrupted may get such an entry, too.
- A move to another point books the new reservation first, and then releases the old one (``relocation-differs``).
- No reservation for any point lapses at a point that has been out of service since before its start (``stranded``).

For offline or blocked points, the audit doesn't check whether the relocation came in time.
"""

from collections import defaultdict

from sim.audit.point_model import PointState
from sim.audit.reading.databases import Database
from sim.audit.reading.rows import EntryRow, Event, ReservationRow
from sim.audit.verdicts import Findings

_INTERRUPTIONS = ("fault", "station", "point-retired")
_LEAD_MS = 3 * 86_400_000
"""Lead time within which a reservation must begin for a failure to relocate the reservation at once."""


def check_relocations(database: Database, findings: Findings) -> None:
    """Check the relocations of one node."""
    events = list(database.own_events())
    for_any_point = {event.data["reservation_id"] for event in events if event.data.get("is_any_point")}
    replacing: dict[str, list[EntryRow]] = defaultdict(list)
    for entry in database.entries:
        if entry.replaces is not None:
            replacing[entry.replaces].append(entry)
    for event in events:
        name = event.data.get("reservation_id", "")
        is_interrupted = event.type == "session.stopped" and event.data["reason"] in _INTERRUPTIONS
        if event.data.get("to_site_id") is not None or (is_interrupted and name in for_any_point and name in replacing):
            _check_entries(event, database.reservations.get(name), replacing.pop(name, []), findings)
    for name, entries in replacing.items():
        message = f"{entries[0].id} replaces {name}, which was never given up"
        findings.violated("relocation-differs", entries[0].site_id, message, rows=entries)
    if for_any_point:
        _check_moves(events, findings)
        _check_nobody_stranded(events, for_any_point, findings)


def _check_entries(event: Event, old: ReservationRow | None, entries: list[EntryRow], findings: Findings) -> None:
    findings.checked += 1
    found = [(entry.driver_id, entry.start_ms, entry.end_ms) for entry in entries]
    if old is None or found != [(old.driver_id, old.start_ms, old.end_ms)]:
        names = ", ".join(entry.id for entry in entries) or "nothing"
        message = f"{event.data['reservation_id']} was relocated, but {names} waits for its driver and time"
        findings.violated("relocation-differs", event.point_id, message, events=[event], rows=entries)


def _check_moves(events: list[Event], findings: Findings) -> None:
    """Check that both steps of each move to another point have happened, in their order."""
    unfinished: dict[str, Event] = {}
    for event in events:
        data = event.data
        if data.get("replaces") is not None and data.get("entry_id") is None:
            unfinished[data["replaces"]] = event
        elif data.get("to_point_id") is not None and data.get("to_site_id") is None:
            findings.checked += 1
            if unfinished.pop(data["reservation_id"], None) is None:
                message = f"{data['reservation_id']} was released for a move, but nothing replaces it"
                findings.violated("relocation-differs", event.point_id, message, events=[event])
    for name, event in unfinished.items():
        message = f"{event.data['reservation_id']} replaces {name}, which was not released for it"
        findings.violated("relocation-differs", event.point_id, message, events=[event])


def _check_nobody_stranded(events: list[Event], for_any_point: set[str], findings: Findings) -> None:
    states: dict[str, PointState] = {}
    out_since_ms: dict[str, int] = {}
    for event in events:
        state = states.setdefault(event.point_id, PointState(event.point_id))
        state.apply(event)
        if not state.out_of_service:
            out_since_ms.pop(state.id, None)
            continue
        since_ms = out_since_ms.setdefault(state.id, event.at_ms)
        has_lapsed = event.type == "reservation.released" and event.data["reason"] == "point-unavailable"
        if has_lapsed and event.data["reservation_id"] in for_any_point:
            findings.checked += 1
            held = state.reservations[event.data["reservation_id"]]
            if _was_due_when_failing(state, held, since_ms):
                message = f"{held.id} was for any point, and lapsed at a point that was out of service"
                findings.violated("stranded", event.point_id, message, events=[event], rows=[held])


def _was_due_when_failing(state: PointState, held: ReservationRow, failed_ms: int) -> bool:
    """Whether the transaction of the failure had to relocate a reservation. A later relocation needs a node that is up."""
    is_at_site = state.point is not None and state.point.site_id is not None
    is_long_enough = held.end_ms - held.start_ms >= state.min_window_ms
    return is_at_site and is_long_enough and 0 <= held.start_ms - failed_ms <= _LEAD_MS
