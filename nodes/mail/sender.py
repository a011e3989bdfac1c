"""Sends the mails that are due. There is no queue of texts: each attempt derives its mail from the point's present state."""

import asyncio
import logging
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from nodes.actors.timers import PointTimers
from nodes.core import Core
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.domain.billing.usage import full_since_ms
from nodes.domain.mail import Mail, MailKind, mails_of
from nodes.domain.point import Point
from nodes.errors import StoreError
from nodes.mail.contacts import Contacts
from nodes.mail.texts import compose
from nodes.ports import JournalEvent, Mailer, MailFailure
from nodes.sites.safety import CLOCK_ERROR_MS
from nodes.sites.service import PowerControl
from nodes.util.backoff import backoff

_RETRY_S = (5.0, 60.0)
"""The first and the longest pause. Most mails are useful only for some minutes."""
_FAILING_MS = 900_000
"""The alert opens when attempts have failed for this long, which outlasts greylisting and a server's restart."""

_log = logging.getLogger(__name__)


class _Retry(NamedTuple):
    failures: int = 0
    at_ms: int = 0


class MailSender:
    """One task that reviews a point after its durable events, and when its next mail is due. It sends one mail at a time."""

    def __init__(self, core: Core, contacts: Contacts, power: PowerControl, mailer: Mailer) -> None:
        self.retries: dict[str, _Retry] = {}
        """By driver, so that one recipient's failures delay nobody else."""
        self._core = core
        self._clock = core.clock
        self._contacts = contacts
        self._power = power
        self._mailer = mailer
        self._timers = PointTimers(core.clock, self.review, burst=core.config.limits.alarms_burst)
        self._to_review: dict[str, None] = {}
        """Ids of points, in order."""
        self._wake = asyncio.Event()
        self._idle_causes: dict[str, tuple[int, bool]] = {}
        """By point: since when a car without a tariff is idle, and whether its site had paused it then."""
        self._server_failures = 0
        self._failing_since_ms: int | None = None
        self._alert: Condition | None = None

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Review the points that have changed."""
        for event in events:
            self.review(event.point_id)

    def review(self, point_id: str) -> None:
        """Look for a point's mails soon."""
        self._to_review[point_id] = None
        self._wake.set()

    def conditions(self, _now_ms: int) -> Iterator[Condition]:
        """Yield ``mail_failing``, which lasts until a mail is accepted."""
        if self._alert is not None:
            yield self._alert

    async def run(self) -> None:
        """Send mails until this is cancelled, or the store fails."""
        for point in self._core.actor.points():
            self.review(point.id)
        try:
            with suppress(StoreError):  # the node says why, and stops
                while True:
                    await self._review_next()
        finally:
            self._timers.stop()

    async def _review_next(self) -> None:
        await self._wake.wait()
        point_id = next(iter(self._to_review))
        del self._to_review[point_id]
        if not self._to_review:
            self._wake.clear()
        point = self._core.actor.point(point_id)  # None for a trip's event
        try:
            if point is not None and (mail := self._due_mail(point)) is not None:
                await self._send(point, mail)
                self.review(point_id)
        except StoreError:
            raise
        except Exception:  # noqa: BLE001 - one mail must not end all others
            _log.exception("a mail about %s could not be made", point_id)
        await self._clock.sleep_s(0)  # requests go first

    def _due_mail(self, point: Point) -> Mail | None:
        """Return a mail that may be sent now. If there is none, set the point's timer for the next."""
        now_ms = self._clock.now_ms()
        times_ms = []
        for mail in mails_of(point, now_ms):
            allowed_ms = self._contacts.allowed_from_ms(mail)
            if allowed_ms is None or (mail.kind is MailKind.FULL and self._was_paused_by_site(point, now_ms)):
                continue
            retry = self.retries.get(mail.booking.driver_id, _Retry())
            at_ms = max(mail.due_ms, allowed_ms, retry.at_ms)
            if at_ms <= now_ms:
                return mail
            times_ms.append(at_ms)
        self._timers.set(point.id, min(times_ms, default=None))
        return None

    def _was_paused_by_site(self, point: Point, now_ms: int) -> bool:
        """Whether a car became idle under a limit that is too low to charge. Under a tariff, ``full_since_ms`` knows that.

        The first verdict about an idle time stays, because some cars sleep on when they are offered power again.
        """
        session = point.session
        slot = self._power.slot(point.id)
        if session is None or session.tariff_id is not None or slot is None:
            return False
        since_ms = full_since_ms(session) or 0
        if self._idle_causes.get(point.id, (None,))[0] != since_ms:
            is_told = slot.grant is not None or (slot.has_station and slot.allotment.default_w is not None)
            is_too_low = is_told and slot.share(now_ms + CLOCK_ERROR_MS).power_w < max(1, slot.min_w)
            is_wanted = slot.usage.most_w(now_ms / 1000, slot.min_w) > 0
            self._idle_causes[point.id] = since_ms, is_too_low and is_wanted
        return self._idle_causes[point.id][1]

    async def _send(self, point: Point, mail: Mail) -> None:
        # 1. What the mail follows from must be on disk, and must still hold after that wait.
        await self._core.actor.flushed()
        still_due = self._due_mail(point)
        if still_due is None or still_due.key != mail.key:
            return
        if self._core.lease is not None and not self._core.lease.is_valid:
            await self._clock.sleep_s(_RETRY_S[0])
            return

        # 2. Send it. Meanwhile the driver may be erased, or get another address.
        contact = self._contacts.get(mail.booking.driver_id)
        failure = await self._mailer.send(compose(mail, point, contact))
        if failure is not None and self._contacts.get(contact.id).email != contact.email:
            return

        # 3. Note the outcome.
        if contact.id in self._contacts.by_driver:
            self._note_for_driver(mail, contact.id, failure)
        await self._note_for_server(mail, failure)

    def _note_for_driver(self, mail: Mail, driver_id: str, failure: MailFailure | None) -> None:
        self._contacts.change(driver_id, last_error=None if failure is None else failure.text)
        failures = self.retries.pop(driver_id, _Retry()).failures
        if failure is None or failure.is_final:
            self._contacts.record(mail, driver_id, is_refused=failure is not None)
        elif not failure.is_of_server:
            pause_ms = round(1000 * backoff(*_RETRY_S, failures))
            self.retries[driver_id] = _Retry(failures + 1, self._clock.now_ms() + pause_ms)

    async def _note_for_server(self, mail: Mail, failure: MailFailure | None) -> None:
        """Keep the alert up to date, and pause all mail after a failure of the server."""
        if failure is None:
            self._server_failures = 0
            self._failing_since_ms = None
            self._alert = None
            return
        # A reply about one mail may quote its address, which belongs in no log and no alert.
        fault = failure.text if failure.is_of_server else "the mail server refuses a mail; see its contact's last_error"
        _log.warning("mail %s is not sent: %s", mail.key, fault)
        if failure.is_final:
            return
        now_ms = self._clock.now_ms()
        self._failing_since_ms = self._failing_since_ms or now_ms
        if now_ms - self._failing_since_ms >= _FAILING_MS:
            details = AlertDetails(fault=fault)
            self._alert = Condition(AlertKind.MAIL_FAILING, self._core.id, self._failing_since_ms, details)
        if failure.is_of_server:
            self._server_failures += 1
            await self._clock.sleep_s(backoff(*_RETRY_S, self._server_failures - 1))
