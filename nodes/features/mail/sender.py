"""Sends the mails that are due. There is no queue of texts: each attempt derives its mail from the present state."""

import asyncio
import logging
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from nodes.actors.node_actor import NodeActor
from nodes.actors.timers import PointTimers
from nodes.cluster.lease import Lease
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.domain.billing.usage import full_since_ms
from nodes.domain.events import ReservationReleased, SessionStopped
from nodes.domain.ids import is_trip_id
from nodes.domain.mail import GATHER_MS, QUIET_REASONS, Mail, MailKind, mails_of, news_of
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.sites.site import Site
from nodes.domain.waiting.entry import EntryStatus, WaitingEntry
from nodes.errors import StoreError
from nodes.features.mail import queries
from nodes.features.mail.contacts import Contacts
from nodes.features.mail.texts import compose
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.site_power.safety import CLOCK_ERROR_MS
from nodes.features.site_power.service import PowerControl
from nodes.ports import Clock, ContentRefused, JournalEvent, Mailer, MailFailure, Store
from nodes.util.backoff import backoff

_RETRY_S = (5.0, 60.0)
"""The first and the longest pause before a retry. Most mails are useful only for some minutes."""
_REFUSALS_MAX = 5
"""Number of permanent refusals in a row that opens the alert, because a filter may be refusing all mails."""
_REFUSED_CONTENTS_MAX = 10_000
"""Number of refused mails that are remembered. A forgotten mail is only tried once more."""
_FAILING_MS = 900_000
"""Duration of failing attempts that opens the alert. It is longer than greylisting or a server's restart."""
_LISTED_KINDS = (MailKind.BOOKED, MailKind.MOVED, MailKind.POINT_DOWN)
"""The kinds of mail for which one letter lists the driver's reservations at all points."""
_ALL_NEWS = "*"
"""Special subject that stands for the bad news of all drivers. It is reviewed once after the node's start."""

_log = logging.getLogger(__name__)


class _Retry(NamedTuple):
    failures: int = 0
    at_ms: int = 0


class MailSender:
    """Background task that reviews subjects for due mails, and sends one letter at a time.

    A subject is the id of a point, or of a booking with bad news. A subject is reviewed after a change, and when its
    next mail is due. A point's mails derive from the state in memory. Mails about ended bookings derive from the store,
    because such bookings are only there.
    """

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        clock: Clock,
        lease: Lease | None,
        contacts: Contacts,
        sites: SiteRegistry,
        power: PowerControl,
        mailer: Mailer,
        page_url: str,
    ) -> None:
        self.retries: dict[str, _Retry] = {}
        """Retry state by driver, so that failures for a recipient delay nobody else."""
        self._node_actor = node_actor
        self._store = store
        self._clock = clock
        self._lease = lease
        self._contacts = contacts
        self._sites = sites
        self._power = power
        self._mailer = mailer
        self._page_url = page_url
        timers_clock = node_actor.supervisor.restarting_timers("mail", clock)
        self._timers = PointTimers(timers_clock, self.review, burst=node_actor.config.limits.alarms_burst)
        self._to_review: dict[str, None] = {}
        """The subjects that wait for a review, as an ordered set."""
        self._wake = asyncio.Event()
        self._idle_causes: dict[str, tuple[int, bool]] = {}
        """The start of idling, and whether the site had paused the car, for each point with an idle car and no
        tariff.
        """
        self._server_failures = 0
        self._refusals_in_a_row = 0
        self._refused_contents: dict[str, bool] = {}
        """The mails whose content was refused, by key, and whether the server has accepted another mail since."""
        self._failing_since_ms: int | None = None
        self._alert: Condition | None = None

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Review the changed points, and the reservations that have ended against the driver's will."""
        for event in events:
            self.review(event.point_id)
            end = event.event
            if isinstance(end, (ReservationReleased, SessionStopped)):
                is_by_operator = isinstance(end, SessionStopped) and end.by_operator
                if is_by_operator or end.reason not in QUIET_REASONS:
                    self.review(end.reservation_id)

    def on_records(self, records: Sequence[object]) -> None:
        """Review the waiting entries that have bad news for a driver with a contact."""
        for record in records:
            if not isinstance(record, WaitingEntry) or record.driver_id not in self._contacts.by_driver:
                continue
            if news_of(record, self._clock.now_ms()) is not None:
                self.review(record.id)

    def review(self, subject: str) -> None:
        """Queue a point or a booking to be checked for due mails."""
        self._to_review[subject] = None
        self._wake.set()

    def conditions(self, _now_ms: int) -> Iterator[Condition]:
        """Yield ``mail_failing``, which lasts until a mail is accepted."""
        if self._alert is not None:
            yield self._alert

    async def run(self) -> None:
        """Send mails until the task is cancelled, or the store fails."""
        for point in self._node_actor.points():
            self.review(point.id)
        self._contacts.news_since_ms()  # records a first start before any booking can end
        self.review(_ALL_NEWS)
        try:
            while True:
                await self._review_next()
        except asyncio.CancelledError:  # after a failure, the restarted task needs the timers
            self._timers.stop()
            raise

    async def _review_next(self) -> None:
        await self._wake.wait()
        subject = next(iter(self._to_review))
        del self._to_review[subject]
        if not self._to_review:
            self._wake.clear()
        try:
            if (point := self._node_actor.point(subject)) is not None:
                await self._send(subject, partial(self._due_at_point, point))
            elif not is_trip_id(subject):
                await self._review_news(subject)
        except StoreError:
            raise
        except Exception as error:  # noqa: BLE001 - one mail must not end all others
            self._node_actor.supervisor.report("mail", error)
            _log.error("a mail about %s could not be made", subject)
        await self._clock.sleep_s(0)  # requests go first

    async def _review_news(self, subject: str) -> None:
        """Send the bad news of the driver who has this booking. For ``_ALL_NEWS``, queue each booking with news."""
        await self._node_actor.flushed()
        booking_id = None if subject == _ALL_NEWS else subject
        try:
            bookings = await self._store.read_long(
                queries.bookings_with_news, self._contacts.news_since_ms(), booking_id
            )
        except StoreError:  # a failed read doesn't stop the node
            self._timers.set(subject, self._clock.now_ms() + round(1000 * _RETRY_S[0]))
            return
        if booking_id is not None:
            await self._send(subject, partial(self._due_news, subject, bookings))
            return
        for booking in bookings:
            self.review(booking.id)

    def _due_news(self, subject: str, bookings: list[Reservation | WaitingEntry]) -> list[Mail]:
        """Return the mails for the next letter about one driver's bad news."""
        mails = []
        for booking in bookings:
            has_left_line = (
                booking.status is EntryStatus.WAITING and booking.id not in self._node_actor.context.line.entries
            )
            if not has_left_line and (mail := news_of(booking, self._clock.now_ms())) is not None:
                mails.append(mail)
        due = self._first_due(subject, mails)
        return [] if due is None else self._same_letter(due, mails)

    def _due_at_point(self, point: Point) -> list[Mail]:
        """Return the mails for the next letter about a point."""
        now_ms = self._clock.now_ms()
        mails = (
            mail
            for mail in mails_of(point, now_ms)
            if mail.kind is not MailKind.FULL or not self._was_paused_by_site(point, now_ms)
        )
        due = self._first_due(point.id, mails)
        if due is None:
            return []
        if due.kind not in _LISTED_KINDS:
            return [due]
        point_ids = dict.fromkeys(held.point_id for held in self._node_actor.reservations_of(due.booking.driver_id))
        points = filter(None, map(self._node_actor.point, point_ids))
        return self._same_letter(due, (mail for held_point in points for mail in mails_of(held_point, now_ms)))

    def _first_due(self, subject: str, mails: Iterable[Mail]) -> Mail | None:
        """Return a mail that may be sent now. If there is none, set the subject's timer for the next mail."""
        times_ms = []
        for mail in mails:
            allowed_ms = self._contacts.allowed_from_ms(mail)
            if allowed_ms is None:
                continue
            retry = self.retries.get(mail.booking.driver_id, _Retry())
            at_ms = max(mail.due_ms, allowed_ms, retry.at_ms)
            if at_ms <= self._clock.now_ms():
                return mail
            times_ms.append(at_ms)
        self._timers.set(subject, min(times_ms, default=None))
        return None

    def _same_letter(self, due: Mail, mails: Iterable[Mail]) -> list[Mail]:
        """Return the unsent mails that have the driver and the topic of a due mail, and are due by now or in a moment."""
        soon_ms = self._clock.now_ms() + GATHER_MS
        alike = (mail for mail in mails if (mail.booking.driver_id, mail.topic) == (due.booking.driver_id, due.topic))
        return [mail for mail in alike if mail.due_ms <= soon_ms and self._contacts.allowed_from_ms(mail) is not None]

    def _was_paused_by_site(self, point: Point, now_ms: int) -> bool:
        """Whether a car became idle because its site's limit was too low to charge.

        Applies only without a tariff: under a tariff, ``full_since_ms`` accounts for that. The first verdict about an
        idle period stays, because some cars keep sleeping when they are offered power again.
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

    async def _send(self, subject: str, due_mails: Callable[[], list[Mail]]) -> None:
        """Send one letter with the mails that are due, if there are any, and review the subject again."""
        # What the mails follow from must be on disk, and must still hold after that wait.
        durable_keys = {mail.key for mail in due_mails()}
        if not durable_keys:
            return
        await self._node_actor.flushed()
        mails = [mail for mail in due_mails() if mail.key in durable_keys]
        if mails:
            await self._deliver(mails)
        self.review(subject)

    async def _deliver(self, mails: list[Mail]) -> None:
        if self._lease is not None and not self._lease.is_valid:
            await self._clock.sleep_s(_RETRY_S[0])
            return

        # While the letter is being sent, the driver may be erased, or get another address.
        contact = self._contacts.get(mails[0].booking.driver_id)
        letter = compose(mails, contact, self._place_of, self._page_url)
        failure = await self._mailer.send(letter)
        if failure is not None and self._contacts.get(contact.id).email != contact.email:
            return

        failure = self._judged(mails[0], failure)
        if contact.id in self._contacts.by_driver:
            self._note_for_driver(mails, contact.id, failure)
        await self._note_for_server(mails[0], failure)

    def _judged(self, mail: Mail, failure: MailFailure | None) -> MailFailure | None:
        """Return an attempt's failure. A refusal of the content is final only when the server accepts other mails.

        Hosted relays report a wrong sender after the content, and then refuse every mail until the operator has mended that.
        """
        have_others_passed = self._refused_contents.pop(mail.key, False)
        if failure is None:
            self._refused_contents = dict.fromkeys(self._refused_contents, True)
        elif isinstance(failure, ContentRefused) and not have_others_passed:
            self._refused_contents[mail.key] = False
            if len(self._refused_contents) > _REFUSED_CONTENTS_MAX:
                del self._refused_contents[next(iter(self._refused_contents))]
            return failure._replace(is_final=False)
        return failure

    def _place_of(self, mail: Mail) -> Point | Site | None:
        """Return the point of a mail's booking, or the site that an entry waits for. A deleted site is None."""
        booking = mail.booking
        if isinstance(booking, WaitingEntry) and booking.site_id is not None:
            site = self._sites.get(booking.site_id)
            return site and replace(site, time_zone=site.time_zone or self._zone_of_points(site))
        return self._node_actor.point(booking.point_id or "")

    def _zone_of_points(self, site: Site) -> str | None:
        points = filter(None, (self._node_actor.point(wired.point_id) for wired in site.points))
        return next(filter(None, (point.spec.time_zone for point in points)), None)

    def _note_for_driver(self, mails: list[Mail], driver_id: str, failure: MailFailure | None) -> None:
        self._contacts.change(driver_id, last_error=None if failure is None else failure.text)
        failures = self.retries.pop(driver_id, _Retry()).failures
        if failure is None or failure.is_final:
            self._contacts.record(mails, driver_id, is_refused=failure is not None)
        elif not failure.is_of_server:
            pause_ms = round(1000 * backoff(*_RETRY_S, failures))
            self.retries[driver_id] = _Retry(failures + 1, self._clock.now_ms() + pause_ms)

    async def _note_for_server(self, mail: Mail, failure: MailFailure | None) -> None:
        """Keep the alert up to date, and pause all mail after a failure of the server."""
        if failure is None:
            self._server_failures = 0
            self._refusals_in_a_row = 0
            self._failing_since_ms = None
            self._alert = None
            return
        # A reply about one mail may quote its address, which belongs in no log and no alert.
        fault = failure.text if failure.is_of_server else "the mail server refuses a mail; see its contact's last_error"
        _log.warning("mail %s is not sent: %s", mail.key, fault)
        self._refusals_in_a_row += failure.is_final or isinstance(failure, ContentRefused)
        if failure.is_final and self._refusals_in_a_row < _REFUSALS_MAX:
            return
        now_ms = self._clock.now_ms()
        self._failing_since_ms = self._failing_since_ms or now_ms
        if self._refusals_in_a_row >= _REFUSALS_MAX or now_ms - self._failing_since_ms >= _FAILING_MS:
            details = AlertDetails(fault=fault)
            self._alert = Condition(
                AlertKind.MAIL_FAILING, self._node_actor.config.node_id, self._failing_since_ms, details
            )
        if failure.is_of_server:
            self._server_failures += 1
            await self._clock.sleep_s(backoff(*_RETRY_S, self._server_failures - 1))
