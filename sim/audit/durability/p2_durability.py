"""P2: a 2xx response is sent only after its event is on disk, and nothing acknowledged is ever lost.

Every acknowledgement is looked up in the tables and in the journal. ``sim.audit.durability.p2_tables`` checks that the journal is
complete and that the tables follow from it.

A response to an operator must name a version that is in the journal.
"""

from collections import defaultdict
from collections.abc import Callable

from sim.audit.durability.p2_lists import check_lists
from sim.audit.durability.p2_on_disk import check_on_disk
from sim.audit.durability.p2_tables import check_journal_order, check_tables_agree
from sim.audit.linearizability.p5_explanations import EVENT_OF
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import RESPONSE_MEMBERS, Operation
from sim.audit.reading.rows import Event, ReservationRow, SessionRow
from sim.audit.reading.trimmed import check_archives
from sim.audit.verdicts import Findings
from sim.audit.violation_story import members_text

_SHOWN = 3
"""Number of events shown with a violation."""


def check_durability(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P2."""
    check_archives(audit_input, findings)
    check_journal_order(audit_input, findings)
    check_tables_agree(audit_input, findings)
    check_lists(audit_input, findings)
    kept = _Kept(audit_input, findings)
    for operation in audit_input.history.operations:
        if operation.outcome == "ok" and operation.f in RESPONSE_MEMBERS:
            findings.checked += 1
            kept.check(operation)
        elif operation.outcome == "ok" and operation.f == "operate":
            findings.checked += 1
            kept.operated(operation)
    check_on_disk(audit_input, findings)


class _Kept:
    """Checks that acknowledged operations are in the tables and in the journal."""

    def __init__(self, audit_input: AuditInput, findings: Findings) -> None:
        self._audit_input = audit_input
        self._findings = findings
        self._about: dict[str, list[Event]] = defaultdict(list)
        for log in audit_input.logs.values():
            for subject, events in log.about.items():
                self._about[subject] += events

    def check(self, operation: Operation) -> None:
        """Look up one acknowledged operation in the database, and report missing data as lost."""
        if operation.flaw is not None:
            text = f"the request was acknowledged with an incomplete response: {operation.flaw}"
            self._lost("acknowledged-nothing", operation, text)
        else:
            _CHECKS[operation.f](self, operation)

    def reserved(self, operation: Operation) -> None:
        """Check the reservation's row and its event."""
        response = operation.response
        row = self._audit_input.reservations.get(operation.response["id"])
        if row is None:
            self._lost(
                "reservation-lost",
                operation,
                f"reservation {response['id']} was acknowledged, but is not in the database",
            )
            return
        window = {"start_ms": response["start_ms"], "end_ms": response["end_ms"]}
        if any(event.type == "reservation.moved" for event in self._about[row.id]):  # the row has a later price
            self._compare("reservation-differs", operation, row, "point_id", "driver_id")
            window["price_per_kwh_minor"] = response["price_per_kwh_minor"]
        else:
            self._compare("reservation-differs", operation, row, "point_id", "driver_id", "price_per_kwh_minor")
        self._event(operation, "reservation.reserved", response["id"], **window)

    def moved(self, operation: Operation) -> None:
        """Check that an event gave the reservation the acknowledged end. The event may be older than the request."""
        name = operation.response["id"]
        end_ms = operation.response["end_ms"]
        if all(event.data.get("end_ms") != end_ms for event in self._about[name]):
            self._lost(
                "move-lost", operation, f"the journal has no event that gave {name} the acknowledged end {end_ms}"
            )

    def canceled(self, operation: Operation) -> None:
        """Check that row and event show the cancellation."""
        row = self._audit_input.reservations.get(operation.response["id"])
        if row is None or row.status != "CANCELED" or operation.response["status"] != "CANCELED":
            found = "is not in the database" if row is None else f"is {row.status} in the database"
            text = f"reservation {operation.response['id']} was acknowledged as {operation.response['status']}, but {found}"
            self._lost("cancel-lost", operation, text)
            return
        kinds = {event.type for event in self._about[row.id]}
        if "reservation.released" not in kinds and not self._ended_by_session(row.id):
            self._lost("event-lost", operation, f"the journal has no event for the cancellation of {row.id}")

    def started(self, operation: Operation) -> None:
        """Check the session's row and its event."""
        response = operation.response
        row = self._audit_input.sessions.get(operation.response["id"])
        if row is None:
            return self._lost(
                "session-lost", operation, f"session {response['id']} was acknowledged, but is not in the database"
            )
        self._compare("session-differs", operation, row, "reservation_id")
        # A station reports the beginning, perhaps an earlier one.
        is_redated = row.station_id is not None or self._audit_input.was_moved_back(row)
        self._compare("session-differs", operation, row, "started_ms", may_change=is_redated)
        # A repeated start is answered with the session's present beginning.
        moves = (event for event in self._about[row.id] if event.type == "session.moved_back")
        has_later_date = row.station_id is not None or any(
            response["started_ms"] == move.data["started_ms"] for move in moves
        )
        start = {} if has_later_date else {"start_ms": response["started_ms"]}
        return self._event(operation, "session.started", response["id"], **start)

    def metered(self, operation: Operation) -> None:
        """Check that the session has at least the acknowledged energy, and that the journal has the reading."""
        name = operation.response["id"]
        energy_wh = operation.response["energy_wh"]
        row = self._audit_input.sessions.get(name)
        is_implausible = any(event.data.get("implausible_wh") for event in self._about[name])
        if row is None or (
            row.energy_wh < energy_wh and not self._is_corrected(operation, row, may_change=is_implausible)
        ):
            found = "is not in the database" if row is None else f"has {row.energy_wh} Wh in the database"
            self._lost("reading-lost", operation, f"session {name} was acknowledged with {energy_wh} Wh, but {found}")
        elif energy_wh and energy_wh not in {event.data.get("energy_wh") for event in self._about[name]}:
            self._lost("event-lost", operation, f"the journal has no event for the reading of {energy_wh} Wh of {name}")

    def stopped(self, operation: Operation) -> None:
        """Check that the session has ended with the acknowledged energy and cost."""
        response = operation.response
        row = self._audit_input.sessions.get(operation.response["id"])
        if row is None or row.status == "ACTIVE":
            found = "is not in the database" if row is None else "is still active in the database"
            self._lost("stop-lost", operation, f"session {response['id']} was acknowledged as stopped, but {found}")
            return
        may_change = row.station_id is not None or not self._audit_input.has_final_cost(operation)
        self._compare("stop-differs", operation, row, "energy_wh", "cost_minor", "ended_ms", may_change=may_change)
        if row.station_id is not None:  # which goes on reporting energy
            if response["energy_wh"] not in {event.data.get("energy_wh", 0) for event in self._about[row.id]}:
                self._lost(
                    "event-lost", operation, f"the journal has no event for the {response['energy_wh']} Wh of {row.id}"
                )
            return
        log = self._audit_input.log_of(operation)
        settled = None if log is None else log.settled.get(row.id)
        if settled is None or settled.data["energy_wh"] != response["energy_wh"]:
            was_held = any(event.data.get("stopped_ms") for event in self._about[row.id])
            end = {"stopped_ms" if was_held else "end_ms": response["ended_ms"]}
            self._event(operation, "session.stopped", response["id"], energy_wh=response["energy_wh"], **end)

    def operated(self, operation: Operation) -> None:
        """Check that the journal has the version of the point that an operator's change was acknowledged with."""
        log = self._audit_input.log_of(operation)
        if log is not None and operation.version is not None and (reason := log.state_exists(operation.version)):
            message = f"an operator's change of {operation.point} was acknowledged, but {reason}"
            self._findings.violated("event-lost", operation.point, message, operations=[operation])

    def _is_corrected(self, operation: Operation, row: ReservationRow | SessionRow, *, may_change: bool) -> bool:
        """Excuse a difference from a response if the value may change, and the row is newer than the response."""
        is_newer = (row.epoch, row.seq) > (operation.version or (0, 0))
        return self._findings.excuses("corrected-later", operation, when=may_change and is_newer)

    def _compare(
        self,
        check: str,
        operation: Operation,
        row: ReservationRow | SessionRow,
        *columns: str,
        may_change: bool = False,
    ) -> None:
        """Check that the row has the acknowledged values in ``columns``."""
        acknowledged = operation.response | {"point_id": operation.point}
        differences = [
            f"{name} is {getattr(row, name)!r} and should be {acknowledged[name]!r}"
            for name in columns
            if getattr(row, name) != acknowledged[name]
        ]
        if differences and not self._is_corrected(operation, row, may_change=may_change):
            self._lost(check, operation, f"{row.id} differs from what was acknowledged: {', '.join(differences)}")

    def _event(self, operation: Operation, kind: str, subject: str, **members: int) -> None:
        """Check that the journal has an event of type ``kind`` about ``subject``, with the given members."""
        for event in self._about[subject]:
            if event.type == kind and all(event.data[name] == value for name, value in members.items()):
                return
        self._lost("event-lost", operation, f"the journal has no {kind} of {subject} with {members_text(members)}")

    def _ended_by_session(self, reservation_id: str) -> bool:
        """Whether the end of a session released the reservation (the point failed)."""
        sessions = self._audit_input.sessions_of[reservation_id]
        return any(event.type == "session.stopped" for row in sessions for event in self._about[row.id])

    def _lost(self, check: str, operation: Operation, text: str) -> None:
        """Add a violation with what is left in the database."""
        audit_input = self._audit_input
        subjects = [str(operation.response.get(name)) for name in ("id", "reservation_id")]
        rows = [audit_input.reservations.get(name) or audit_input.sessions.get(name) for name in subjects]
        kind = EVENT_OF[operation.f]
        events = [event for name in subjects for event in self._about.get(name, ()) if event.type == kind]
        left = [row for row in rows if row is not None]
        self._findings.violated(
            check, operation.point, text, operations=[operation], events=events[-_SHOWN:], rows=left
        )


_CHECKS: dict[str, Callable[[_Kept, Operation], None]] = {
    "reserve": _Kept.reserved,
    "move": _Kept.moved,
    "cancel": _Kept.canceled,
    "start": _Kept.started,
    "meter": _Kept.metered,
    "stop": _Kept.stopped,
}
