"""Drivers' contacts, and which mails follow from the state of a point."""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated, Literal, NamedTuple

from nodes.domain.billing.usage import SHORTEST_IDLE_MS, full_since_ms
from nodes.domain.fields import IN_MEMORY, Layout, Millis
from nodes.domain.point import Point, StationState
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import Session

Language = Literal["en", "pt"]
_LABELS = r"[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)+"
_ATOM = r"[A-Za-z0-9#$&'*+/=^_`{|}~-]+"
ADDRESS_PATTERN = rf"{_ATOM}(?:\.{_ATOM})*@{_LABELS}"
"""One address in ASCII. Without ``%`` and ``!``, which some servers route by, and ``?``, which could encode a header."""
ADDRESS_CHARS_MAX = 254
"""Longest address that SMTP allows."""
STAFF_NUMBER_CHARS_MAX = 40
"""Long enough for a UUID."""
_IDLE_FEE_NOTICE_MS = 600_000


class MailKind(StrEnum):
    """What a mail is about."""

    BOOKED = "booked"
    NO_SHOW = "no-show"
    FULL = "full"
    IDLE_FEE = "idle-fee"


@dataclass(frozen=True, slots=True, kw_only=True)
class Contact:
    """Where and how a driver gets mail."""

    id: str
    """The driver's."""
    email: str = ""
    language: str = "en"
    muted: tuple[str, ...] = ()
    """Values of ``MailKind``."""
    last_error: str | None = None
    created_ms: Millis
    staff_number: Annotated[str, Layout(since=19)] = ""
    """The number by which the driver's employer knows the driver."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SentMail:
    """A mail that the server has accepted, or has refused for good."""

    id: str
    """``Mail.key``."""
    driver_id: str
    booking_id: str
    sent_ms: Millis
    is_refused: bool
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


class Mail(NamedTuple):
    """A mail that is true from ``due_ms`` on, unless its point changes."""

    kind: MailKind
    booking: Reservation | Session
    due_ms: int

    @property
    def key(self) -> str:
        """The same whenever this kind of mail is about this booking."""
        return f"{self.booking.id}/{self.kind}"


def mails_of(point: Point, now_ms: int) -> Iterator[Mail]:
    """Yield the mails about a point that are due or still to come, whether or not they have been sent."""
    for reservation in point.reservations.values():
        if reservation.entry_id is not None and reservation.status is ReservationStatus.RESERVED:
            yield Mail(MailKind.BOOKED, reservation, now_ms)
    first = point.first()  # windows are disjoint, so no later one starts before this one has ended
    release_ms = None if first is None else point.unused_until_ms(first)
    is_usable = point.out_of_service is None and point.station_state in (None, StationState.OCCUPIED)
    if first and release_ms is not None and now_ms < release_ms and is_usable and not point.has_charged_nearby(first):
        yield Mail(MailKind.NO_SHOW, first, (first.start_ms + release_ms) // 2)
    if (session := point.session or point.ended_session) is not None:
        yield from _mails_of_session(session, now_ms)


def _mails_of_session(session: Session, now_ms: int) -> Iterator[Mail]:
    since_ms = full_since_ms(session)
    if since_ms is None:
        return
    full_ms = since_ms + SHORTEST_IDLE_MS
    yield Mail(MailKind.FULL, session, full_ms)
    fee_ms = session.idle_fee_from_ms
    if fee_ms is not None and now_ms < fee_ms and full_ms < fee_ms - _IDLE_FEE_NOTICE_MS:
        yield Mail(MailKind.IDLE_FEE, session, fee_ms - _IDLE_FEE_NOTICE_MS)
