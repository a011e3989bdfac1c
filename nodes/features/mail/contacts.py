"""A node's contacts, and the mails that each driver has been sent."""

from dataclasses import replace
from typing import Any

from nodes.actors.node_actor import NodeActor
from nodes.domain.history.erasure import Person
from nodes.domain.ids import point_of
from nodes.domain.mail import NEWS_AGE_MS_MAX, Contact, Mail, SentMail
from nodes.domain.session import Session
from nodes.features.mail import queries
from nodes.ports import Clock

_HOUR_MS = 3_600_000
_MAILS_PER_HOUR_MAX = 10
"""Maximum number of mails per driver and hour, so that a flapping station or a script can't fill a mailbox."""
_EARLY_MAILS_PER_HOUR_MAX = 5
"""Lower hourly limit for mails about reservations that begin in more than an hour.

Mails about the many days of a holiday thus leave room for today's mail.
"""
_KEPT_MS = 7 * 24 * _HOUR_MS
"""Minimum time for which a sent mail's row is kept, so that operators can answer questions about the mail."""
_FIRST_START = "first-start"
"""Id of a special row without a driver, which records when the node first could send mail about ended bookings."""


class Contacts:
    """Keeps the contacts and the sent mails in memory, and writes each change to the journal."""

    def __init__(self, node_actor: NodeActor, clock: Clock) -> None:
        loaded = node_actor.recovered(queries.load)
        self.by_driver = {contact.id: contact for contact in loaded.contacts}
        self._node_actor = node_actor
        self._journal = node_actor.journal
        self._clock = clock
        self._sent: dict[str, dict[str, SentMail]] = {}
        """The sent mails by driver and key."""
        for sent in loaded.sent_mails:
            self._sent.setdefault(sent.driver_id, {})[sent.id] = sent
        loaded.contacts.clear()  # an erasure must leave no copy
        loaded.sent_mails.clear()

    def get(self, driver_id: str) -> Contact:
        """Return a driver's contact, or an empty contact if the driver has none."""
        return self.by_driver.get(driver_id) or Contact(id=driver_id, created_ms=self._clock.now_ms())

    def change(self, driver_id: str, **members: Any) -> None:
        """Set members of a driver's contact. Changing the address clears ``last_error``."""
        before = self.get(driver_id)
        contact = replace(before, **members)
        if contact.email != before.email:
            contact = replace(contact, last_error=None)
        if contact != before:
            self.by_driver[driver_id] = contact
            self._journal.register(contact)

    def allowed_from_ms(self, mail: Mail) -> int | None:
        """Return the earliest time at which the hourly limits allow a mail.

        Returns None if the driver has no address, has muted this kind of mail, or has already been sent the mail.
        """
        contact = self.by_driver.get(mail.booking.driver_id)
        if contact is None or not contact.email or mail.kind in contact.muted:
            return None
        sent_mails = self._sent.get(contact.id, {})
        if mail.key in sent_mails:
            return None
        # A mail that lists several bookings has a row for each, all with the same time and topic.
        letters = {(sent.sent_ms, sent.id.rpartition("/")[2]) for sent in sent_mails.values()}
        times_ms = sorted(sent_ms for sent_ms, _ in letters)
        urgent_ms = 0 if isinstance(mail.booking, Session) else (mail.booking.start_ms or 0) - _HOUR_MS
        if_urgent_ms = max(urgent_ms, _room_from_ms(times_ms, _MAILS_PER_HOUR_MAX))
        return min(if_urgent_ms, _room_from_ms(times_ms, _EARLY_MAILS_PER_HOUR_MAX))

    def news_since_ms(self) -> int:
        """Return the earliest end of a booking that can still cause a mail.

        The first call records the time, so that neither an upgrade nor a new mail server sends old news.
        """
        now_ms = self._clock.now_ms()
        rows = self._sent.setdefault("", {})
        if _FIRST_START not in rows:
            rows[_FIRST_START] = SentMail(
                id=_FIRST_START, driver_id="", booking_id="", sent_ms=now_ms, is_refused=False
            )
            self._journal.register(rows[_FIRST_START])
        return max(rows[_FIRST_START].sent_ms, now_ms - NEWS_AGE_MS_MAX)

    def record(self, mails: list[Mail], driver_id: str, *, is_refused: bool) -> None:
        """Record that one letter's mails need no further attempt. Deletes the driver's old rows to bound the table."""
        now_ms = self._clock.now_ms()
        sent_mails = self._sent.setdefault(driver_id, {})
        for old in list(sent_mails.values()):
            if now_ms - old.sent_ms > _KEPT_MS and not self._is_current(old.booking_id):
                self._journal.register(replace(sent_mails.pop(old.id), is_deleted=True))
        for mail in mails:
            sent = SentMail(
                id=mail.key, driver_id=driver_id, booking_id=mail.booking.id, sent_ms=now_ms, is_refused=is_refused
            )
            sent_mails[sent.id] = sent
            self._journal.register(sent)

    def erase(self, person: Person) -> None:
        """Delete a driver's contact and sent mails, unless they belong to a new driver with the same name."""
        contact = self.by_driver.get(person.name or "")
        if contact is None or contact.created_ms >= person.until_ms:
            return
        del self.by_driver[contact.id]
        self._journal.register(replace(contact, is_deleted=True))
        for sent in self._sent.pop(contact.id, {}).values():
            self._journal.register(replace(sent, is_deleted=True))

    def _is_current(self, booking_id: str) -> bool:
        """Whether a booking may still cause mails."""
        point = self._node_actor.point(point_of(booking_id))
        if point is None:
            return booking_id in self._node_actor.context.line.entries
        session = point.session or point.ended_session
        return booking_id in point.reservations or (session is not None and session.id == booking_id)


def _room_from_ms(sent_ms: list[int], per_hour_max: int) -> int:
    """Return the time from which fewer than ``per_hour_max`` of the sorted times lie within the last hour."""
    return 0 if len(sent_ms) < per_hour_max else sent_ms[-per_hour_max] + _HOUR_MS
