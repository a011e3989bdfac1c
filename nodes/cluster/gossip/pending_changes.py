"""Changes of a point's reservations and sessions that the gossip publisher has yet to send."""

from nodes.domain.events import (
    ReservationConfirmed,
    ReservationExtended,
    ReservationMoved,
    ReservationPrepared,
    ReservationReleased,
    ReservationReserved,
    SessionMetered,
    SessionRecorded,
    SessionSettled,
    SessionStarted,
    SessionStopped,
)
from nodes.domain.json_object import Json
from nodes.domain.reservation import ReservationStatus
from nodes.domain.session import SessionStatus
from nodes.ports import JournalEvent


class PendingPointChanges:
    """Unsent changes of a point, coalesced to the latest change of each reservation and session.

    Only the newest ``limit`` reservations and the newest ``limit`` sessions are kept.
    """

    __slots__ = ("reservations", "reservations_truncated", "sessions", "sessions_truncated")

    def __init__(self) -> None:
        self.reservations: dict[str, Json] = {}
        self.sessions: dict[str, Json] = {}
        self.reservations_truncated = False
        self.sessions_truncated = False

    def add(self, stamped: JournalEvent, limit: int) -> None:
        """Merge an event into the unsent changes of its reservation or session. Events of other kinds add nothing."""
        event = stamped.event
        seq = stamped.point_seq
        match event:
            case ReservationReserved():
                status = ReservationStatus.RESERVED
                start_ms = event.start_ms
                end_ms = event.end_ms
                self._reservation(event.reservation_id, status, seq, start_ms=start_ms, end_ms=end_ms)
            case ReservationPrepared():
                status = ReservationStatus.PENDING
                start_ms = event.start_ms
                end_ms = event.end_ms
                self._reservation(event.reservation_id, status, seq, start_ms=start_ms, end_ms=end_ms)
            case ReservationConfirmed():
                self._reservation(event.reservation_id, ReservationStatus.RESERVED, seq)
            case ReservationReleased():
                self._reservation(event.reservation_id, event.status, seq, released_ms=event.released_ms)
            case ReservationExtended():
                self._reservation(event.reservation_id, ReservationStatus.ACTIVE, seq, end_ms=event.end_ms)
            case ReservationMoved():
                self._reservation(event.reservation_id, event.status, seq, start_ms=event.start_ms, end_ms=event.end_ms)
            case SessionStarted():
                self._reservation(event.reservation_id, ReservationStatus.ACTIVE, seq)
                self._session(event.session_id, SessionStatus.ACTIVE, seq, 0)
            case SessionRecorded():
                self._session(event.session_id, SessionStatus.COMPLETED, seq, 0)
            case SessionMetered():
                self._session(event.session_id, SessionStatus.ACTIVE, seq, event.energy_wh)
            case SessionStopped():
                self._reservation(event.reservation_id, event.reservation_status, seq, released_ms=event.end_ms)
                self._session(event.session_id, event.status, seq, event.energy_wh)
            case SessionSettled():
                self._session(event.session_id, event.status, seq, event.energy_wh)
        self._trim(limit)

    def follow(self, later: PendingPointChanges, limit: int) -> None:
        """Add later changes."""
        self.reservations |= later.reservations
        self.sessions |= later.sessions
        self.reservations_truncated |= later.reservations_truncated
        self.sessions_truncated |= later.sessions_truncated
        self._trim(limit)

    def _reservation(self, identifier: str, status: ReservationStatus, seq: int, **times_ms: int) -> None:
        """Merge a change into a reservation's unsent changes. Times that the change doesn't name are kept."""
        changes = {"id": identifier, "status": status, "pointseq": seq, **times_ms}
        known = self.reservations.get(identifier)
        self.reservations[identifier] = changes if known is None else known | changes

    def _session(self, identifier: str, status: SessionStatus, seq: int, energy_wh: int) -> None:
        self.sessions[identifier] = {"id": identifier, "status": status, "pointseq": seq, "energy_wh": energy_wh}

    def _trim(self, limit: int) -> None:
        """Drop the oldest reservations and sessions beyond ``limit``, and note that changes were left out."""
        while len(self.reservations) > limit:
            del self.reservations[next(iter(self.reservations))]
            self.reservations_truncated = True
        while len(self.sessions) > limit:
            del self.sessions[next(iter(self.sessions))]
            self.sessions_truncated = True
