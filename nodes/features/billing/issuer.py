"""Issues a node's bills.

A bill gets a number on entering the journal's open segment. Segments become durable in order or not at all, so a crash
leaves no gap. A session's end is written in the same transaction as the bill or as a ``DueBill``, and the ``DueBill``
is deleted in the same transaction as the bill is written. So no bill is lost, and no bill is issued twice.
"""

import asyncio
import logging
from collections import Counter
from collections.abc import Awaitable, Callable
from dataclasses import replace

from nodes.actors.node_actor import NodeActor
from nodes.actors.point_actor import OverChange
from nodes.domain.billing import rules
from nodes.domain.billing.bill import Bill, BillCause, BillQuery, CorrectedClock, Corrections, DueBill, bill_id
from nodes.domain.billing.usage import may_stay_parked
from nodes.domain.clock_steps import steps_between
from nodes.domain.commands import ReportChargeState, ReportTransaction
from nodes.domain.ids import point_of
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import OF_BAY, ChargeState, Session, SessionStatus
from nodes.domain.stations.meter import within_power
from nodes.domain.tariffs.pricing import Tariff
from nodes.errors import StoreError, StoreUnreadable
from nodes.features.billing import queries
from nodes.features.billing.misdated import MisdatedBills
from nodes.features.site_power.registry import SiteRegistry
from nodes.ports import Store, Timer
from nodes.requests.request import Request
from nodes.store.queries import find_reservation, find_session
from nodes.util.backoff import backoff
from nodes.util.hooks import Observers
from nodes.util.own_commands import ask_until_decided
from nodes.util.trusted_clock import TrustedClock

FindTariff = Callable[[str], Awaitable[Tariff]]
_STOPPED_MS = 60_000
"""How long the bill of a session without a station waits for the closing reading after a stop by the driver."""
_UNNOTICED_MS = 900_000
"""How long such a bill waits if the node has ended the session: the charger notices only at the next reading."""
_STATUS_MS = 3_000
"""How long a bill waits after a driver's stop for the status that says whether the car is still plugged in."""
_RECONNECT_MS = 900_000
"""Time for stations to connect and report after a node's start, before a bill stops waiting for a station."""

_log = logging.getLogger(__name__)


class BillIssuer:
    """Numbers and writes bills, and issues due bills in the background.

    ``lock`` is held from reading a bill until the bill is replaced, so that each bill is credited at most once.
    """

    def __init__(
        self, node_actor: NodeActor, store: Store, clock: TrustedClock, sites: SiteRegistry, find_tariff: FindTariff
    ) -> None:
        self.lock = asyncio.Lock()
        self.issued: Counter[BillCause] = Counter()
        """Number of bills issued since the node's start, by cause, without credits."""
        self.due = {due_bill.id: due_bill for due_bill in node_actor.recovered(queries.load).due_bills}
        """Bills waiting to be issued, by session id."""
        self.failed: set[str] = set()
        """The sessions whose billing raised an error."""
        self.on_issued: Observers[[Bill]] = Observers()
        """Observers of each new bill, called within the bill's transaction."""
        self.on_numbered: Observers[[Bill]] = Observers()
        """Observers of each new bill and each credit, called within the same transaction."""
        self.on_skipped: Observers[[Bill, int]] = Observers()
        """Observers of each draft whose amount depends on skipped time, with the skipped minutes."""
        self.on_drafted: Observers[[Session, Tariff | None]] = Observers()
        """Observers of each session whose bill is drafted without corrections."""
        self._supervisor = node_actor.supervisor.child()
        self._node_actor = node_actor
        self._journal = node_actor.journal
        self._store = store
        self._clock = clock
        self._sites = sites
        self._find_tariff = find_tariff
        self._number = node_actor.recovered(queries.load).bill_number
        self._wait_ms = node_actor.config.limits.bill_wait_s * 1000
        self._is_running = False
        self._failed_reads = 0
        self._timer: tuple[int, Timer] | None = None
        self._is_issuing = False
        node_actor.booking_over.add(self._on_over)
        self._clock.on_changed.add(self._follow_leap)
        self._follow_leap(self._clock.leapt_ms)
        self.misdated = MisdatedBills(node_actor, store, self._supervisor, lambda: self._number)
        self.on_issued.add(self.misdated.check)

    def _follow_leap(self, leap_ms: int) -> None:
        """Move the due times with the clock, so that no wait becomes shorter or longer."""
        leap_ms = min(leap_ms, self._clock.ahead_ms)  # an ordinary time off counts as waiting
        latest_ms = self._clock.now_ms() + self._wait_ms  # the stored times may be from before an earlier leap
        for due in list(self.due.values()):
            self.due[due.id] = replace(due, due_ms=max(0, min(due.due_ms + leap_ms, latest_ms)))
        self._wake_for_next()

    def start(self) -> None:
        """Begin to issue due bills."""
        earliest_ms = self._clock.now_ms() + min(self._wait_ms, _RECONNECT_MS)
        for due in list(self.due.values()):
            if due.awaits_station:
                self.due[due.id] = replace(due, due_ms=max(due.due_ms, earliest_ms))
        self._is_running = True
        self._wake_for_next()

    def halt(self) -> None:
        """Stop issuing due bills. The remaining bills stay due for the next start."""
        self._is_running = False
        if self._timer is not None:
            self._timer[1].cancel()
        self._supervisor.halt()

    async def stop(self) -> None:
        """Stop issuing due bills, and wait until the task has ended."""
        self.halt()
        await self._supervisor.stop()

    def site_id(self, point: Point) -> str | None:
        """Return the id of a point's site; None if the point is in no site."""
        site = self._sites.site_of(point.id)
        return None if site is None else site.id

    async def find(self, query: BillQuery) -> tuple[Bill, str | None] | None:
        """Return the first matching bill of all bills issued so far, and the id of its replacement, if any."""
        await self._journal.flushed()
        return next(iter(await self._store.read(queries.list_bills, query)), None)

    async def draft_again(self, bill: Bill, corrections: Corrections) -> Bill:
        """Return a new draft of a bill, priced from the present data and with the given corrections."""
        point = self._point(bill.point_id)
        tariff = None if bill.tariff_id is None else await self._find_tariff(bill.tariff_id)
        if bill.session_id is not None:
            draft = self._session_bill(await self._session(bill.session_id), point, bill.site_id, tariff, corrections)
        elif bill.reservation_id is not None:
            reservation = await self._store.read(find_reservation, bill.reservation_id)
            assert reservation is not None and tariff is not None
            as_no_show = bill.periods[0].state == "expired"
            draft = rules.reservation_bill(
                reservation, point, bill.site_id, tariff, corrections, could_be_used=as_no_show
            )
        else:
            draft = rules.energy_bill(bill, tariff, corrections)
        draft.place = bill.place
        draft.company_address = bill.company_address
        draft.tax_number = bill.tax_number
        return draft

    async def review(self, session_id: str) -> None:
        """Draft a session's bill again, if there is one, so that the observers of drafts see a new doubt."""
        if (found := await self.find(BillQuery(session_id=session_id, is_current=True))) is not None:
            bill, _ = found
            await self.draft_again(bill, bill.corrections or Corrections())

    def issue(
        self, draft: Bill, cause: BillCause, former: Bill | None = None, by: str | None = None, why: str | None = None
    ) -> tuple[Bill | None, Bill]:
        """Write a bill, preceded by the credit of the replaced bill ``former``, in a single transaction.

        Returns the credit (None without ``former``) and the bill.
        """
        credit = None if former is None else rules.credit_of(former)
        draft.replaces = None if former is None else former.id
        now_ms = self._clock.now_ms()
        node_id = self._node_actor.config.node_id
        for document in (draft,) if credit is None else (credit, draft):
            self._number += 1
            document.id = bill_id(node_id, self._number)
            document.number = self._number
            document.issued_ms = now_ms
            document.cause = cause
            document.issued_by = by
            document.reason = why
            self._journal.register(document)
            self.on_numbered(document)
        self.issued[cause] += 1
        self.on_issued(draft)
        return credit, draft

    def _on_over(self, point: Point, booking: Reservation | Session, change: OverChange) -> None:
        """Bill a booking that has ended, or an ended session that has changed, or mark the bill as due.

        All writes are part of the event's transaction.
        """
        try:
            self._bill_or_wait(point, booking, change)
        except Exception:  # noqa: BLE001 - it would end the node; ``_settle`` tries again, and reports it
            self._set_due(booking.id, 0)

    def _bill_or_wait(self, point: Point, booking: Reservation | Session, change: OverChange) -> None:
        if isinstance(booking, Reservation):
            if booking.tariff_id is not None and (cause := rules.cause_of_unused(booking)) is not None:
                draft = self._unused_bill(booking, point.context.tariffs.tariff(booking.tariff_id))
                if draft.incl_minor > 0:
                    self.issue(draft, cause)
        elif booking.status is SessionStatus.INVALID:
            pass
        elif change in ("redated", "stepped"):
            due = self.due.get(booking.id)
            if (
                due is None or due.corrected_clock == "node"
            ):  # any other due bill keeps its wait, and is checked in full
                self._set_due(booking.id, 0, corrected_clock="node" if change == "stepped" else "station")
        elif booking.is_parked:
            # A link that comes and goes adds no time.
            if booking.states[-1][1] == ChargeState.PARKED or booking.id not in self.due:
                self._set_due(booking.id, self._wait_ms, awaits_station=True)
        elif not rules.is_closed(booking):
            closing_ms = _STOPPED_MS if booking.reason == "driver" else _UNNOTICED_MS
            wait_ms = self._wait_ms if booking.is_open else min(self._wait_ms, closing_ms)
            self._set_due(booking.id, wait_ms, awaits_station=booking.is_open)
        elif may_stay_parked(booking, point):
            self._set_due(booking.id, _STATUS_MS)
        elif change == "ended":
            own = None if booking.tariff_id is None else point.context.tariffs.tariff(booking.tariff_id)
            self.issue(self._session_bill(booking, point, self.site_id(point), own), BillCause.SESSION)
        else:
            self._set_due(booking.id, 0)  # it may have a bill, which only the store knows

    def _session_bill(
        self,
        session: Session,
        point: Point,
        site_id: str | None,
        tariff: Tariff | None,
        corrections: Corrections = rules.NONE,
    ) -> Bill:
        """Return the draft of a session's bill, and report skipped time unless an operator has corrected the bill."""
        draft = rules.session_bill(session, point, site_id, tariff, corrections)
        if corrections == rules.NONE:
            self.on_drafted(session, tariff)
        is_by_meter = session.energy_wh > 0 and corrections == rules.NONE
        if tariff and is_by_meter and (minutes := rules.doubtful_minutes(draft, session, tariff)):
            self.on_skipped(draft, minutes)
        return draft

    def _unused_bill(self, held: Reservation, tariff: Tariff) -> Bill:
        point = self._point(held.point_id)
        return rules.reservation_bill(held, point, self.site_id(point), tariff, could_be_used=point.could_be_used(held))

    def _set_due(
        self,
        booking_id: str,
        wait_ms: int,
        *,
        awaits_station: bool = False,
        corrected_clock: CorrectedClock | None = None,
    ) -> None:
        due = self.due[booking_id] = DueBill(
            booking_id, self._clock.now_ms() + wait_ms, awaits_station, corrected_clock
        )
        self._journal.register(due)
        self._wake_at(due.due_ms)

    def _wake_for_next(self) -> None:
        if self.due:
            self._wake_at(min(due_bill.due_ms for due_bill in self.due.values()))

    def _wake_at(self, at_ms: int) -> None:
        if not self._is_running or self._is_issuing:  # the task sets the timer when it ends
            return
        if self._timer is not None:
            if self._timer[0] <= at_ms:
                return
            self._timer[1].cancel()
        self._timer = at_ms, self._clock.call_at_ms(at_ms, self._wake)

    def _wake(self) -> None:
        self._timer = None
        self._is_issuing = True
        self._supervisor.restarting("billing", self._issue_due)

    async def _issue_due(self) -> None:
        now_ms = self._clock.now_ms()
        for due in [due_bill for due_bill in self.due.values() if due_bill.due_ms <= now_ms]:
            try:
                await self._end_parking(due.id)
                await self._limit_energy(due.id)
                async with self.lock:
                    await self._settle(due)
                self._failed_reads = 0
            except StoreUnreadable:  # it stays due
                await self._clock.sleep_s(backoff(*self._node_actor.config.limits.read_retry_s, self._failed_reads))
                self._failed_reads += 1
        self._is_issuing = False
        self._wake_for_next()

    async def _end_parking(self, session_id: str) -> None:
        """Record a car as gone if the station has shown the car as plugged in for the whole wait."""
        point = self._point(point_of(session_id))
        session = point.ended_session
        if session and session.id == session_id and session.is_parked:
            gone = ReportChargeState(session_id, ChargeState.CLEARED, session.last_of(OF_BAY)[0] + self._wait_ms)
            await ask_until_decided(self._node_actor.handle, self._clock, Request(point.id, gone))

    async def _limit_energy(self, session_id: str) -> None:
        """Report the end of a session whose station has stayed silent, if that takes impossible energy off the bill."""
        point = self._point(point_of(session_id))
        session = point.open_sessions.get(session_id)
        if session and within_power(session) is not session:
            assert session.station_id is not None and session.transaction_id is not None
            over = ReportTransaction(session.station_id, session.transaction_id, ended_ms=session.ended_ms)
            await ask_until_decided(self._node_actor.handle, self._clock, Request(point.id, over))

    async def _settle(self, due: DueBill) -> None:
        """Issue a session's first bill, or a new bill if a late report has changed the amount to pay."""
        try:
            former, draft, cause = await self._draft_due(due.id)
        except StoreError:
            raise
        except Exception as error:  # noqa: BLE001 - one session must not keep all others from their bills
            self._supervisor.report("billing", error)
            _log.error("session %s could not be billed; it is tried again at the node's next start", due.id)
            self.due.pop(due.id, None)
            self.failed.add(due.id)
            return
        self.failed.discard(due.id)
        if self.due.get(due.id) is not due:
            return  # another report has come meanwhile
        del self.due[due.id]
        self._journal.register(replace(due, is_deleted=True))
        if former is None:
            if draft.session_id or draft.incl_minor > 0:
                self.issue(draft, cause)
        elif rules.differs(draft, former) and (due.corrected_clock != "node" or self._has_step(former)):
            news = "a correction of a clock" if due.corrected_clock else "a report of the meter"
            self.issue(draft, cause, former, why=f"{news} came after the bill")

    def _has_step(self, bill: Bill) -> bool:
        """Whether the node's clock stepped between the start of a charge and its bill.

        Only then does a later step replace the bill. Any other bill was counted on one clock, which may have been the right one.
        """
        return bool(steps_between(self._clock.steps.latest, bill.started_ms, bill.issued_ms))

    async def _draft_due(self, session_id: str) -> tuple[Bill | None, Bill, BillCause]:
        if (found := await self.find(BillQuery(session_id=session_id, is_current=True))) is not None:
            former = found[0]
            return former, await self.draft_again(former, former.corrections or Corrections()), BillCause.LATE_REPORT
        if held := await self._store.read(find_reservation, session_id):  # its first try has failed
            draft = self._unused_bill(held, await self._find_tariff(held.tariff_id or ""))
            return None, draft, rules.cause_of_unused(held) or BillCause.NO_SHOW
        session = await self._session(session_id)
        point = self._point(session.point_id)
        tariff = None if session.tariff_id is None else await self._find_tariff(session.tariff_id)
        cause = BillCause.SESSION if rules.is_closed(session) or session.station_id is None else BillCause.WAIT
        return None, self._session_bill(session, point, self.site_id(point), tariff), cause

    async def _session(self, session_id: str) -> Session:
        session = await self._store.read(find_session, session_id)
        assert session is not None, f"{session_id} has a bill, but no row"
        return session

    def _point(self, point_id: str) -> Point:
        return self._node_actor.actors[point_id].point
