"""Drivers' contacts, and which mails follow from the state of a point or from the end of a booking."""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated, Literal, NamedTuple

from nodes.domain.billing.usage import SHORTEST_IDLE_MS, full_since_ms
from nodes.domain.fields import IN_MEMORY, Layout, Millis
from nodes.domain.ids import point_of
from nodes.domain.point import Point
from nodes.domain.reservation import MADE_BY_OPERATOR, MOVED, Reservation, ReservationStatus
from nodes.domain.session import Session
from nodes.domain.waiting.entry import EntryStatus, WaitingEntry
from nodes.domain.waiting.site_limits import OVER_LIMIT

Language = Literal["en", "pt"]
_LABELS = r"[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)+"
_ATOM = r"[A-Za-z0-9#$&'*+/=^_`{|}~-]+"
ADDRESS_PATTERN = rf"{_ATOM}(?:\.{_ATOM})*@{_LABELS}"
"""Pattern of one mail address in ASCII.

Excludes ``%`` and ``!``, which some servers route by, and ``?``, which could encode a header.
"""
ADDRESS_CHARS_MAX = 254
"""Longest address that SMTP allows."""
STAFF_NUMBER_CHARS_MAX = 40
"""Maximum length of a staff number: long enough for a UUID."""
_IDLE_FEE_NOTICE_MS = 600_000
GATHER_MS = 2_000
"""Delay of a mail with bad news, or about an operator's booking.

Meanwhile another point may take over the booking, and the rest of a series may follow.
"""
NEWS_AGE_MS_MAX = 3 * 86_400_000
"""How long after its end a booking can cause a mail. The rows of sent mails must be kept for longer than this."""
_LATE_NEWS_MS = 3_600_000
"""How long the end of a booking is still worth a mail if the booked time is over."""
_OUT_OF_SERVICE_NOTICE_MS = 3 * 86_400_000
"""How long before a reservation its driver is warned of a broken point. Until then the point may be repaired."""
_ARRIVAL_NOTICE_MS = 600_000
"""How long before a reservation a car that overstays, or a station that is offline, causes a mail."""
_STATION_GRACE_MS = 120_000
"""How long a station may be offline or unavailable, as during a restart, before a mail is sent."""
_UNPLUG_GRACE_MS = 30_000
"""How long a car may stay plugged in after its session without a mail."""


class MailKind(StrEnum):
    """The occasion of a mail."""

    BOOKED = "booked"
    NO_SHOW = "no-show"
    FULL = "full"
    IDLE_FEE = "idle-fee"
    CANCELLED = "cancelled"
    MOVED = "moved"
    LOST = "lost"
    POINT_DOWN = "point-down"
    EXPIRED = "expired"
    OVERSTAY = "overstay"
    BLOCKED = "blocked"
    CHANGED = "changed"
    INTERRUPTED = "interrupted"


QUIET_REASONS = (
    *("driver", "declined", "booked-otherwise", "charged-nearby", "no-show", "not-taken", "window-over"),
    *("trip-aborted", "stop-replaced", "relocated"),
)
"""The reasons of an end that cause no mail. Every other reason causes one, so that no new reason can be forgotten.

The first reasons are the driver's own doing. A trip's response tells of its stops, and a relocation's mail is about the new
booking.
"""
_KINDS_BY_REASON = {
    "operator": MailKind.CANCELLED,
    MOVED: MailKind.CANCELLED,
    "driver-blocked": MailKind.CANCELLED,
    "fault": MailKind.INTERRUPTED,
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Contact:
    """A driver's mail address and mail preferences."""

    id: str
    """The driver's id."""
    email: str = ""
    language: str = "en"
    muted: tuple[str, ...] = ()
    """The kinds of mail that the driver has turned off, as values of ``MailKind``."""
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
    """The mail's ``Mail.key``."""
    driver_id: str
    booking_id: str
    sent_ms: Millis
    is_refused: bool
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


class Mail(NamedTuple):
    """A mail that is due from ``due_ms`` on, unless its booking or its point changes first."""

    kind: MailKind
    booking: Reservation | Session | WaitingEntry
    due_ms: int

    @property
    def topic(self) -> str:
        """The mail's topic: its kind, or a special case of ``lost``, ``cancelled`` or ``booked``."""
        if self.booking.reason == OVER_LIMIT:
            return OVER_LIMIT
        if self.booking.reason == MOVED:
            return "moved-by-operator"
        if self.kind is MailKind.BOOKED and isinstance(self.booking, Reservation) and self.booking.entry_id is None:
            return "booked-by-operator"
        is_waiting = isinstance(self.booking, WaitingEntry) and self.booking.status is EntryStatus.WAITING
        return "first-in-line" if is_waiting else self.kind.value

    @property
    def key(self) -> str:
        """Key that identifies the mail. Mails with the same booking and topic have the same key, except for changes."""
        if self.kind is MailKind.CHANGED and isinstance(self.booking, Reservation):
            return f"{self.booking.id}/{self.booking.operator_seq}/{self.topic}"
        return f"{self.booking.id}/{self.topic}"


def news_of(booking: Reservation | WaitingEntry, now_ms: int) -> Mail | None:
    """Return the mail about a booking that has ended against its driver's will, or an entry that seeks another point.

    Don't pass a reservation that a waiting entry replaces: the mail about the entry carries the news.
    """
    if isinstance(booking, WaitingEntry) and booking.status is EntryStatus.WAITING:
        return None if booking.replaces is None else Mail(MailKind.LOST, booking, booking.created_ms + GATHER_MS)
    kind = _kind_of_end(booking)
    ended_ms = (booking.ended_ms if isinstance(booking, WaitingEntry) else booking.released_ms) or 0
    is_of_interest = now_ms < max(booking.end_ms or 0, ended_ms + _LATE_NEWS_MS)
    return Mail(kind, booking, ended_ms + GATHER_MS) if kind is not None and is_of_interest else None


def _kind_of_end(booking: Reservation | WaitingEntry) -> MailKind | None:
    """Return the kind of mail about a booking's end, which follows from the end's reason and author."""
    if booking.status is EntryStatus.EXPIRED:
        return MailKind.EXPIRED
    is_quiet = booking.reason in (None, *QUIET_REASONS)
    if isinstance(booking, Reservation) and booking.status is ReservationStatus.FULFILLED:
        is_imposed = not is_quiet or booking.operator_seq not in (None, MADE_BY_OPERATOR)
        return MailKind.INTERRUPTED if is_imposed and (booking.released_ms or 0) < booking.end_ms else None
    return None if is_quiet else _KINDS_BY_REASON.get(booking.reason or "", MailKind.LOST)


def mails_of(point: Point, now_ms: int) -> Iterator[Mail]:
    """Yield the mails about a point that are due or still to come, whether or not they have been sent."""
    for reservation in point.reservations.values():
        if reservation.operator_seq not in (None, MADE_BY_OPERATOR):
            yield Mail(MailKind.CHANGED, reservation, now_ms)
        if reservation.status is not ReservationStatus.RESERVED:
            continue
        if reservation.replaces is not None:
            yield Mail(MailKind.MOVED, reservation, reservation.created_ms + GATHER_MS)
        elif reservation.entry_id is not None:
            yield Mail(MailKind.BOOKED, reservation, now_ms)
        elif reservation.operator_seq == MADE_BY_OPERATOR:
            yield Mail(MailKind.BOOKED, reservation, reservation.created_ms + GATHER_MS)
        can_be_relocated = reservation.is_any_point and point.spec.site_id is not None
        if not point.is_working and not can_be_relocated:
            yield Mail(MailKind.POINT_DOWN, reservation, _point_down_ms(point, reservation))
    yield from _mails_of_next_reservation(point, now_ms)
    if (overstaying := point.overstaying_session) is not None:
        yield from _mails_of_overstay(point, overstaying)
    if (session := point.session or point.ended_session) is not None:
        yield from _mails_of_session(session, now_ms)


def _point_down_ms(point: Point, reservation: Reservation) -> int:
    """Return the time at which to warn a driver that their chosen point is not working."""
    if point.out_of_service is not None:
        return reservation.start_ms - _OUT_OF_SERVICE_NOTICE_MS
    down_since_ms = max(point.station_changed_ms, point.restored_ms)
    return max(reservation.start_ms - _ARRIVAL_NOTICE_MS, down_since_ms + _STATION_GRACE_MS)


def _mails_of_next_reservation(point: Point, now_ms: int) -> Iterator[Mail]:
    """Yield the reminder to start charging or, if another driver's car blocks the point, the mail about the
    blockage.
    """
    first = point.first()  # windows are disjoint, so no later one starts before this one has ended
    release_ms = None if first is None else point.unused_until_ms(first)
    if first is None or release_ms is None or now_ms >= release_ms:
        return
    if not point.is_working or point.has_charged_nearby(first):
        return
    overstaying = point.overstaying_session
    if overstaying is None or overstaying.driver_id == first.driver_id:
        if not point.is_held(first):  # a wrong clock would use up the only reminder
            yield Mail(MailKind.NO_SHOW, first, (first.start_ms + release_ms) // 2)
    elif not first.is_any_point:
        yield Mail(MailKind.BLOCKED, first, max(first.start_ms, (overstaying.ended_ms or 0) + _UNPLUG_GRACE_MS))


def _mails_of_overstay(point: Point, session: Session) -> Iterator[Mail]:
    """Yield the request to unplug, if another driver has reserved the point, or had reserved it and now waits."""
    bookings: list[Reservation | WaitingEntry | None] = [point.first()]
    waiting = point.context.line.waiting_for(point.spec.site_id)
    bookings += (entry for entry in waiting if entry.replaces is not None and point_of(entry.replaces) == point.id)
    starts_ms = [booking.start_ms or 0 for booking in bookings if booking and booking.driver_id != session.driver_id]
    if starts_ms:
        unplugged_by_ms = (session.ended_ms or 0) + _UNPLUG_GRACE_MS
        yield Mail(MailKind.OVERSTAY, session, max(min(starts_ms) - _ARRIVAL_NOTICE_MS, unplugged_by_ms))


def _mails_of_session(session: Session, now_ms: int) -> Iterator[Mail]:
    since_ms = full_since_ms(session)
    if since_ms is None:
        return
    full_ms = since_ms + SHORTEST_IDLE_MS
    yield Mail(MailKind.FULL, session, full_ms)
    fee_ms = session.idle_fee_from_ms
    if fee_ms is not None and now_ms < fee_ms and full_ms < fee_ms - _IDLE_FEE_NOTICE_MS:
        yield Mail(MailKind.IDLE_FEE, session, fee_ms - _IDLE_FEE_NOTICE_MS)
