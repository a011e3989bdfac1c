"""Loads contacts, the rows of sent mails, and the bookings whose drivers may have to be told bad news."""

from typing import Any, NamedTuple

from sqlalchemy import Connection, union
from sqlmodel import col, select

from nodes.domain.mail import QUIET_REASONS, Contact, SentMail
from nodes.domain.reservation import Reservation
from nodes.domain.waiting.entry import EntryStatus, WaitingEntry
from nodes.ports import Start
from nodes.store.models import ContactRow, ReservationRow, SentMailRow, WaitingEntryRow
from nodes.store.queries import all_records, records

_BOOKING_ROWS = (ReservationRow, WaitingEntryRow)


class Loaded(NamedTuple):
    """The contacts and sent mails loaded at a node's start."""

    contacts: list[Contact]
    sent_mails: list[SentMail]


def load(start: Start) -> Loaded:
    """Return all rows."""
    connection = start.connection
    return Loaded(all_records(connection, Contact, ContactRow), all_records(connection, SentMail, SentMailRow))


def bookings_with_news(
    connection: Connection, since_ms: int, booking_id: str | None
) -> list[Reservation | WaitingEntry]:
    """Return the bookings with bad news for their drivers.

    These are the bookings that have ended against the driver's will since ``since_ms``, and the waiting entries that
    seek another point. The query covers the driver who has ``booking_id``, or else all drivers with an address. A
    reservation that an entry replaces is left out.
    """
    drivers: Any = select(ContactRow.id).where(ContactRow.email != "")
    if booking_id is not None:
        drivers = union(*(select(row.driver_id).where(row.id == booking_id) for row in _BOOKING_ROWS))
    entry_is_of_drivers = col(WaitingEntryRow.driver_id).in_(drivers)
    is_replacement = col(WaitingEntryRow.replaces).is_not(None)

    replaced_ids = select(WaitingEntryRow.replaces).where(entry_is_of_drivers, is_replacement)
    reservations = select(ReservationRow).where(
        col(ReservationRow.driver_id).in_(drivers),
        col(ReservationRow.reason).not_in(QUIET_REASONS) | col(ReservationRow.operator_seq).is_not(None),
        col(ReservationRow.released_ms) >= since_ms,
        col(ReservationRow.id).not_in(replaced_ids),
    )

    status = col(WaitingEntryRow.status)
    has_ended_badly = (status == EntryStatus.EXPIRED.value) | col(WaitingEntryRow.reason).not_in(QUIET_REASONS)
    is_recent = col(WaitingEntryRow.ended_ms) >= since_ms
    seeks_another_point = (status == EntryStatus.WAITING.value) & is_replacement
    entries = select(WaitingEntryRow).where(entry_is_of_drivers, (has_ended_badly & is_recent) | seeks_another_point)
    return [*records(connection, Reservation, reservations), *records(connection, WaitingEntry, entries)]
