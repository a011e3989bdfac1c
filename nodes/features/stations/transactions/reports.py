"""Turns a station's transaction reports into sessions of the station's points.

A transaction is *pending*, and stored with the station, until the point and an accepted card are known, or until
charging begins without a card. Then the transaction becomes a session. In both cases the transaction is on disk before
the station is answered.
"""

from collections import deque
from dataclasses import replace
from functools import partial
from itertools import pairwise

from nodes.actors.node_actor import NodeActor
from nodes.domain.billing.step_doubts import misdatings_at
from nodes.domain.billing.time_doubt import TimeDoubt
from nodes.domain.commands import BeginTransaction, ReportTransaction
from nodes.domain.decide import point_time_ms
from nodes.domain.history.erasure import ERASED_CARD, UNKNOWN_DRIVER
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.domain.stations.starts import RIGHT_MS
from nodes.domain.stations.station import CardStatus, PendingTransaction, UnassignedCause, canonical_tag
from nodes.domain.stations.transaction_rules import NOT_RESERVED, gets_window, transaction_of
from nodes.domain.tariffs.rules import offer
from nodes.features.stations.cards.authorization import Authorization
from nodes.features.stations.connectors import Connectors
from nodes.features.stations.ocpp.messages import (
    CardAnswer,
    CardUse,
    Phase,
    TransactionAnswer,
    TransactionReport,
)
from nodes.features.stations.ocpp.samples import readings_for, signed_for
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.transactions.clock import StationClock
from nodes.features.stations.transactions.doubts import PowerTotal, doubt_about
from nodes.features.stations.transactions.matching import Match, Matcher, follows, start_key
from nodes.features.stations.transactions.pending import (
    STANDBY_WH,
    authorizes,
    counted_wh,
    is_whole,
    joined,
    needs_no_card,
    with_pending,
)
from nodes.features.stations.transactions.unassigned import Unassigned
from nodes.features.stations.warnings import MISDATED, STEPPED, StationWarnings
from nodes.features.tariffs.catalog import offer_at
from nodes.ports import Clock, Store
from nodes.store.queries import find_session
from nodes.util.long_work import in_thread

_REFUSED_MS = 7 * 86_400_000
"""Time after which a transaction that was refused at its start is closed, if it took no energy.

Some stations don't report the end of such a transaction.
"""
_PRICED_MAX = 1_500
"""Approximate maximum of readings per report that a point's actor processes.

This is more than a day of readings at one per minute. All readings are stored.
"""
_READINGS_AT_ONCE = 5_000
"""A report with more readings than this is prepared for the store in a thread."""
_RISE_WH = 400
"""A larger rise between two readings may be a jump of the register. Fifty such rises together are still plausible."""
_UNPROVEN_MAX = 200
"""A station that was offline for weeks has fewer charges in its backlog."""
_NO_CARD = "NoAuthorization"
"""The ``id_tag`` of a session that needs no card.

No card has this identifier, because cards' identifiers are in upper case. None would mean that the card is still to be
reported.
"""


class Transactions:
    """Records the transactions of a station. The station's reports are handled sequentially."""

    def __init__(
        self,
        connectors: Connectors,
        cards: Authorization,
        warnings: StationWarnings,
        registry: StationRegistry,
        node_actor: NodeActor,
        store: Store,
        clock: Clock,
    ) -> None:
        self.stopping: dict[str, str] = {}
        """The last session stopped by a card, by point. The session lasts until the cable is pulled."""
        self.unassigned = Unassigned(connectors, registry, warnings)
        self.matcher = Matcher(connectors, cards, node_actor, store, clock)
        self.station_clock = StationClock(connectors, cards, warnings, node_actor.clock)
        self._id = connectors.id
        self._connectors = connectors
        self._cards = cards
        self._warnings = warnings
        self._registry = registry
        self._node_actor = node_actor
        self._store = store
        self._clock = clock
        self._powers: dict[str, PowerTotal] = {}
        """The power totals of the open sessions, by session."""
        self.unproven: deque[str] = deque(maxlen=_UNPROVEN_MAX)
        """The sessions that a backlog has dated, by a clock that has not been seen since."""

    async def record(self, report: TransactionReport, *, may_begin: bool = True) -> TransactionAnswer:
        """Record a report, whatever has been recorded of its transaction before. Raises ``TryLater`` and ``StoreError``.

        Without ``may_begin``, the report can only complete a session; anything else is kept as unassigned.
        """
        if self._registry.is_erased(report.id_tag):
            report = replace(report, id_tag=ERASED_CARD, signed=())
        if report.id_tag is not None and may_begin:
            charging = (point.session.id_tag for point in self._connectors.points() if point.session is not None)
            if report.phase is Phase.STARTED or canonical_tag(report.id_tag) not in charging:
                point = self._connectors.point(report.connector)
                await self._cards.ask_partners(report.id_tag, has_begun=True, point=point)
        first, *others = await self.matcher.match(report)
        response = await self._record(first, may_begin)
        for other in others:
            await self._record(other, may_begin)
        return response

    async def read_connector(self, report: TransactionReport) -> None:
        """Record readings that name no transaction."""
        await self.record(report, may_begin=False)

    def id_at_station(self, session: Session) -> str | None:
        """Return the station's own id for a session's transaction, which may differ from the id issued by the node."""
        return self.matcher.id_at_station(session)

    def id_in_samples(self, session: Session) -> str | None:
        """Return the id that a session's last sample had, if it is known. Other charges may have the same."""
        return self.matcher.sample_id(session)

    async def _record(self, match: Match, may_begin: bool) -> TransactionAnswer:
        name = match.name
        report = match.report
        session = match.session
        point = self._node_actor.point(session.point_id) if session else None
        if point and session and transaction_of(point, self._id, name) is session:
            if session.is_open:
                await self._note_dating(point, session, report)
            report = await self.station_clock.adjusted(session, report)
        before = next((transaction for transaction in self._connectors.record.pending if transaction.id == name), None)
        known = joined(before, name, report)
        if known.id_tag == ERASED_CARD:
            known = replace(known, signed=())
        if session is None and known.next_seq_no is not None and known.readings:  # it has a start
            await self._keep_lost_stop(known)
        if session is None and (match.cause is not None or not may_begin):
            cause = match.cause or UnassignedCause.NOT_ACCEPTED
            if report.phase is Phase.STARTED:
                await self._close_before_unbilled(match)
            self.unassigned.keep(name, _with_known(report, known), cause, match.former)
            await self._node_actor.flushed()
            return TransactionAnswer(name, self._check(report, None) if may_begin else CardAnswer(CardStatus.INVALID))
        if session is None:
            return await self._record_new(match, known, is_pending=before is not None)
        was_closed = not session.is_open
        segment = await self._keep_readings(session, known, report)  # first, to share the commit of the event
        if point is None or transaction_of(point, self._id, name) is not session:  # it is closed: this is a repetition
            card = self._check(report, None)
        elif may_begin:
            card = await self._go_on(point, session, known, report)
        else:  # no card pays that didn't before
            card = self._check(report, None)
            await self._report(point, known, report.stop_wh)
        if report.phase is Phase.ENDED and was_closed and session.epoch < self._node_actor.epoch:
            await self._check_bill(session, session)  # the process that recorded the end may have died before its alert
        if before is not None:  # after a crash there may be both
            await self._set_pending(name, None)
        if not self._node_actor.journal.is_durable(segment):
            await self._node_actor.journal.flushed(segment)
        return TransactionAnswer(name, card, (session.cost_minor, session.currency))

    async def _keep_lost_stop(self, new: PendingTransaction) -> None:
        """Show the operator what a connector has counted since the last reading of a charge whose stop hasn't come."""
        if (point := self._point_of(new)) and (former := await self.matcher.last_if_open(point)):
            self.unassigned.keep_lost_stop(former, *new.readings[0])

    async def _record_new(self, match: Match, known: PendingTransaction, *, is_pending: bool) -> TransactionAnswer:
        """Record a report of a transaction that has no session yet."""
        name = match.name
        report = match.report
        session = None
        await self._give_up_earlier(match)
        if is_whole(known, report) and None in (known.id_tag, known.connector) and not counted_wh(known):
            card = self._check(report, None)  # a cable without a card, or a card without a cable
        elif (point := self._point_of(known)) is None:
            return await self._keep_without_point(known, report)
        else:
            card, pending = await self._begin(point, known, report)
            if pending is not None:
                if counted_wh(pending) > STANDBY_WH:  # until a bill has it
                    self.unassigned.keep(name, _with_known(report, known), UnassignedCause.NO_CHARGE, None)
                await self._set_pending(name, pending)
                return TransactionAnswer(name, card)
            session = transaction_of(point, self._id, name)
            if session is not None:
                segment = await self._keep_readings(session, known, report, is_new=True)
                await self._node_actor.journal.flushed(segment)
        if is_pending:
            await self._set_pending(name, None)
        return TransactionAnswer(name, card, None if session is None else (session.cost_minor, session.currency))

    async def _keep_readings(
        self, session: Session, known: PendingTransaction, report: TransactionReport, *, is_new: bool = False
    ) -> int:
        """Add a report's readings and signed values to the journal, together with any pending values.

        Returns the journal's segment.
        """
        is_long = len(known.readings) + len(report.samples) > _READINGS_AT_ONCE
        merge = partial(readings_for, is_new=is_new)
        readings = await in_thread(merge, session, report, known.readings, is_long=is_long)
        self._power_of(session).add(readings)
        keep_s = self._node_actor.config.keep_history_s
        closed_ms = None if is_new or session.is_open else session.ended_ms
        if keep_s is not None and closed_ms is not None and closed_ms < self._clock.now_ms() - keep_s * 1000:
            readings = []  # a repetition of those that may be in the archive
        signed = []
        if known.signed and not (session.id_tag or "").startswith(ERASED_CARD):  # they would hold the card
            values = dict.fromkeys((*known.signed, *report.signed))
            signed = signed_for(session, values, self._connectors.record.meter_keys)
        return self._node_actor.journal.add_readings(session, readings, signed, is_end=report.phase is Phase.ENDED)

    def _power_of(self, session: Session) -> PowerTotal:
        """Return a session's power total. Adding a new session drops the totals of the point's closed sessions."""
        if (total := self._powers.get(session.id)) is None:
            total = PowerTotal(session.point_id, session.started_ms)
            if session.is_open:
                self._forget_powers(session.point_id)
                self._powers[session.id] = total
        return total

    def _forget_powers(self, point_id: str) -> None:
        point = self._node_actor.point(point_id)
        still_open = () if point is None else (*point.open_sessions, point.session and point.session.id)
        for session_id, total in list(self._powers.items()):
            if total.point_id == point_id and session_id not in still_open:
                del self._powers[session_id]

    async def _check_bill(self, ended: Session, before: Session) -> None:
        """Open an alert if a bill is doubtful. Returns when that is durable."""
        if (doubt := doubt_about(ended, before, self._power_of(ended).energy_wh)) is not None:
            self._warnings.doubt(f"session {ended.id} is billed {ended.energy_wh} Wh, but {doubt}", ended.id)
            await self._node_actor.flushed()

    async def _note_dating(self, point: Point, session: Session, report: TransactionReport) -> None:
        if report.time_doubt:
            await self._doubt_time(point, session, report.time_doubt)
        elif report.is_time_unproven and session.id not in self.unproven:
            self.unproven.append(session.id)
        if report.phase is not Phase.UPDATED:
            await self._check_order_of_changes(point, session)

    async def _check_order_of_changes(self, point: Point, session: Session) -> None:
        """Open an alert if a step of the node's clock hides whether a charge began before a change of its price or card."""
        for error_ms in set(misdatings_at(self._node_actor.clock.steps.latest, session.started_ms)):
            if await self._has_other_terms(point, session, session.started_ms + error_ms):
                self._warnings.doubt(STEPPED.format(f"session {session.id}"), session.id)
                return

    async def doubt_unproven(self, doubt: TimeDoubt) -> None:
        """Doubt the times of the sessions in ``unproven``, whose bills may have been issued."""
        if self.unproven:
            await self._node_actor.flushed()
        while self.unproven:
            session = await self._store.read(find_session, self.unproven[0])
            self.unproven.popleft()
            if session is not None and (point := self._node_actor.point(session.point_id)) is not None:
                await self._doubt_time(point, session, doubt)
                self._registry.on_late_time_doubt(session.id)

    async def _doubt_time(self, point: Point, session: Session, doubt: TimeDoubt) -> None:
        """Keep a doubt for the session's bill. Open an alert at once if its tariff or its payer depends on the doubt."""
        known = self._registry.time_doubts.get(session.id)
        if (
            known is not None
            and abs(doubt.by_ms) <= abs(known.by_ms) + RIGHT_MS
            and doubt.is_of_duration <= known.is_of_duration
        ):
            return
        self._registry.time_doubts[session.id] = doubt
        if await self._has_other_terms(point, session, session.started_ms + doubt.by_ms):
            self._warnings.alert(MISDATED.format(session.id), session.id)

    async def _has_other_terms(self, point: Point, session: Session, other_ms: int) -> bool:
        """Whether a session would have another tariff, price or payer if it had begun at ``other_ms``."""
        other = await offer_at(self._node_actor, self._store, point, session.driver_id, other_ms)
        is_repriced = (other.tariff_id, other.price_per_kwh_minor) != (session.tariff_id, session.price_per_kwh_minor)
        holders = {
            self._registry.former_driver(session.id_tag or "", at_ms) for at_ms in (session.started_ms, other_ms)
        }
        return is_repriced or len(holders) > 1

    async def _close_before_unbilled(self, start: Match) -> None:
        """Close, at their last reading, the bills to which the reports of an unbilled charge would otherwise be added.

        In OCPP 1.6 these are the bills of the same connector, whose stops would have come first. In 2.0.1 it is the
        bill with the same transaction id.
        """
        earlier = [start.former]
        if start.report.seq_no is None and (point := self._connectors.point(start.report.connector)) is not None:
            earlier = [point.session, *point.open_sessions.values()]
        for earlier_session in earlier:
            if earlier_session is None or earlier_session.started_ms > start.report.at_ms:
                continue
            if (
                earlier_session.is_open
                and earlier_session.station_id == self._id
                and earlier_session.transaction_id is not None
            ):
                end = earlier_session.metered_ms or earlier_session.started_ms, "Other"
                await self._connectors.command(
                    earlier_session.point_id, ReportTransaction(self._id, earlier_session.transaction_id, (), *end)
                )

    async def _give_up_earlier(self, match: Match) -> None:
        """Stop waiting for earlier transactions that can't be distinguished from a new transaction.

        A session with the same id ends at its last reading. In OCPP 1.6, transactions that were pending at the
        connector stay unassigned.
        """
        former = match.former
        report = match.report
        if former is not None and former.is_open and former.transaction_id == match.name:
            end = former.metered_ms or former.started_ms, "Other"
            await self._connectors.command(former.point_id, ReportTransaction(self._id, match.name, (), *end))
        if report.seq_no is None and report.phase is Phase.STARTED:
            for transaction in self._connectors.record.pending:
                if transaction.connector == report.connector and transaction.id != match.name:
                    await self._set_pending(transaction.id, None)

    async def _begin(
        self, point: Point, known: PendingTransaction, report: TransactionReport
    ) -> tuple[CardAnswer | None, PendingTransaction | None]:
        """Start the session. Returns whether the card may charge, and the transaction if it stays pending."""
        is_over = known.ended_ms is not None
        is_free = not is_over and needs_no_card(known, report)
        if known.id_tag is None and not is_over and not is_free:
            return None, known
        await self._end_earlier(point, known)
        await self._connectors.clear_fault(point)  # it charges
        wanted, card = await self._beginning(point, known, report)
        wanted = replace(wanted, reuses_id=True)  # ``Matcher`` has found no session of it
        if is_free:
            wanted = replace(wanted, id_tag=_NO_CARD, is_permitted=True)
        is_late = point.session is not None and point.session.station_id == self._id  # a later transaction is known
        if is_late or self._cards.is_before_reservation(point, wanted, report.at_ms):
            wanted = replace(wanted, is_permitted=False)
        elif wanted.is_permitted and not gets_window(point, wanted, point_time_ms(point, self._clock.now_ms())):
            if is_free and report.card_use is not CardUse.NOT_NEEDED:
                return None, known  # the driver who has reserved may still show a card
            card = _blocked(card)
        is_refused = not is_free and (card is None or card.status is not CardStatus.ACCEPTED)
        if is_refused and report.seq_no is not None and not is_over and counted_wh(known) <= STANDBY_WH:
            return card, replace(known, refused_driver=wanted.driver_id)  # another card may follow
        is_payer_doubtful = is_refused and wanted.driver_id == self._cards.late_starter(point, known)
        response = await self._connectors.command(point.id, wanted)
        if session := transaction_of(point, self._id, known.id):
            if is_payer_doubtful:
                text = f"session {session.id} is billed to the driver who started it by app, but is dated after that driver's stop"
                self._warnings.doubt(text, session.id)
            await self._note_dating(point, session, report)
            await self.station_clock.on_start(session, report)
        if wanted.is_permitted and response.json()["reason"] == NOT_RESERVED:
            card = _blocked(card)  # somebody has reserved meanwhile
        if known.id_tag is None and not is_whole(known, report):
            known = replace(known, reason=None)  # the report with the card may still come: the session stays open
        if len(known.readings) > 1 or is_over:
            if session:
                self._power_of(session).add(report.samples)
            await self._report(point, known, report.stop_wh)
        if session and is_over and known.next_seq_no is None and counted_wh(known):
            text = f"session {session.id} is billed from its first sample: its start was not reported"
            self._warnings.doubt(text, session.id)
        return card, None

    async def _go_on(
        self, point: Point, session: Session, known: PendingTransaction, report: TransactionReport
    ) -> CardAnswer | None:
        """Add a report to a running session. Returns whether the report's card may charge."""
        if session.transaction_id and session.transaction_id != known.id:
            known = replace(known, id=session.transaction_id)
        card = self._check(report, point)
        if report.card_use is not None:
            self.stopping[point.id] = session.id if report.card_use is CardUse.STOPS else ""
        is_start = report.phase is Phase.STARTED
        was_nameless = session.id_tag is None
        is_named = was_nameless and report.id_tag is not None
        has_no_payer = session.energy_wh <= STANDBY_WH or session.id_tag == _NO_CARD
        takes_over = authorizes(report) and report.id_tag is not None and has_no_payer
        is_earlier = (
            report.has_first_reading and known.readings and known.readings[0][1] < (session.meter_start_wh or 0)
        )
        if is_start or is_named or takes_over or is_earlier:
            wanted, begun = await self._beginning(point, known, report)
            await self._connectors.command(point.id, replace(wanted, replaces_card=takes_over and wanted.is_permitted))
            if (is_start or takes_over) and not was_nameless:
                is_late = point.session is not None and point.session.station_id == self._id
                card = _blocked(begun) if session.reason == NOT_RESERVED and not is_late else begun
        if was_nameless and session.is_open and (is_start or is_named) and known.ended_ms is None:
            known = replace(known, ended_ms=session.ended_ms, reason="Other")  # it had only waited for this
        if not is_start or len(known.readings) > 1 or known.ended_ms is not None:
            await self._report(point, known, report.stop_wh)
        return card

    async def _beginning(
        self, point: Point, known: PendingTransaction, report: TransactionReport
    ) -> tuple[BeginTransaction, CardAnswer | None]:
        """Return the command that begins a transaction, and whether the transaction's card may charge."""
        is_watched = self._cards.permissions.is_watched(known.id_tag, report)
        is_shown = report.card_use is CardUse.SHOWN
        driver_id, is_theirs = self._cards.payer(point, known, is_shown=is_shown, is_watched=is_watched)
        session = transaction_of(point, self._id, known.id)
        is_undecided = not is_watched and (session is None or session.id_tag is None)
        if is_undecided and known.id_tag is not None and await self._cards.was_refused(driver_id, known):
            answered = await self._cards.late_payer(point, known)
            driver_id = answered or UNKNOWN_DRIVER + canonical_tag(known.id_tag)
            is_theirs = answered is not None
        elif driver_id.startswith(UNKNOWN_DRIVER) and known.refused_driver is None:
            driver_id = (
                self._cards.late_starter(point, known) or await self._cards.late_payer(point, known) or driver_id
            )
        card = None
        record = None
        if known.id_tag is not None and is_theirs:
            card = self._cards.check(known.id_tag, point if known.ended_ms is None else None)
            record = self._registry.card(known.id_tag)
        elif known.id_tag is not None:
            card = CardAnswer(CardStatus.INVALID)
        else:
            card = self._check(report, None)
        if known.refused_driver is not None:
            driver_id = known.refused_driver
            card = None if report.id_tag is None else _blocked(card)
        began_ms = min(known.began_ms, self._clock.now_ms())
        if is_watched:
            price = offer(self._node_actor.tariffs, point.spec, driver_id, began_ms)
        else:
            price = await offer_at(self._node_actor, self._store, point, driver_id, began_ms)
        wanted = BeginTransaction(
            station_id=self._id,
            transaction_id=known.id,
            driver_id=driver_id,
            id_tag=None if known.id_tag is None else canonical_tag(known.id_tag),
            began_ms=known.began_ms,
            meter_start_wh=known.readings[0][1] if known.readings else None,
            is_permitted=card is not None and card.status is CardStatus.ACCEPTED,
            group=() if record is None else self._registry.group_of(record),
            price=(price.price_per_kwh_minor, price.currency),
            tariff_id=price.tariff_id,
            time_zone=price.time_zone,
            start_key=start_key(report),
            watched_ms=max(self._clock.now_ms(), point.updated_ms) if is_watched else None,
        )
        return wanted, card

    async def _report(self, point: Point, known: PendingTransaction, stop_wh: int | None) -> None:
        """Record a transaction's readings, and its end if the end is known."""
        readings = await in_thread(_thinned, known.readings, is_long=len(known.readings) > _READINGS_AT_ONCE)
        session = transaction_of(point, self._id, known.id)
        if session is None or not (known.readings or known.ended_ms):
            return
        before = replace(session) if session.is_open and known.ended_ms is not None else None
        command = ReportTransaction(self._id, known.id, readings, known.ended_ms, known.reason, stop_wh)
        await self._connectors.command(point.id, command)
        self.unassigned.forget_billed(session)
        if before is not None:
            await self._check_bill(session, before)
        if known.ended_ms is not None:
            await self._connectors.apply_waiting_fault(point)

    async def _end_earlier(self, point: Point, first: PendingTransaction) -> None:
        """End the earlier sessions that must be over when a point's next transaction begins."""
        former = point.session
        start_wh = first.readings[0][1] if first.readings else None
        if former is not None and former.is_open and follows(former, first.began_ms, start_wh):
            assert former.station_id is not None and former.transaction_id is not None
            if former.transaction_id != first.id:  # it has ended, and its end is still to be reported
                over = ReportTransaction(former.station_id, former.transaction_id, ended_ms=first.began_ms)
                await self._connectors.command(point.id, over)
        for old in list(point.open_sessions.values()):
            if old.reason == NOT_RESERVED and not old.energy_wh and old.started_ms + _REFUSED_MS < first.began_ms:
                assert old.station_id is not None and old.transaction_id is not None
                end = old.started_ms, "DeAuthorized"
                await self._connectors.command(
                    point.id, ReportTransaction(old.station_id, old.transaction_id, (), *end)
                )

    async def _keep_without_point(self, known: PendingTransaction, report: TransactionReport) -> TransactionAnswer:
        """Keep a transaction whose point is unknown.

        The card is refused, unless a later event may name the connector.
        """
        is_to_come = known.connector is None and report.seq_no is not None and bool(self._connectors.record.connectors)
        is_waiting = is_to_come and known.next_seq_no is not None and known.ended_ms is None
        if not is_waiting or counted_wh(known) > STANDBY_WH:
            self.unassigned.keep(known.id, _with_known(report, known), UnassignedCause.NO_POINT, None)
        await self._set_pending(known.id, known if is_to_come or known.ended_ms is None else None)
        return TransactionAnswer(known.id, self._check(report, None) if is_waiting else CardAnswer(CardStatus.INVALID))

    async def _set_pending(self, name: str, pending: PendingTransaction | None) -> None:
        """Store or remove a pending transaction. Returns when that is durable."""
        station = self._connectors.record
        others = tuple(transaction for transaction in station.pending if transaction.id != name)
        self._registry.note(replace(station, pending=others if pending is None else with_pending(others, pending)))
        await self._node_actor.flushed()

    def _check(self, report: TransactionReport, point: Point | None) -> CardAnswer | None:
        """Return whether a report's card may charge. A card that stops a transaction may be charging elsewhere."""
        if report.card_use is CardUse.NOT_NEEDED:
            return CardAnswer(CardStatus.ACCEPTED)  # C02.FR.02
        stops = report.phase is Phase.ENDED or report.card_use is CardUse.STOPS
        return None if report.id_tag is None else self._cards.check(report.id_tag, None if stops else point)

    def _point_of(self, known: PendingTransaction) -> Point | None:
        """Return a transaction's point.

        A transaction without connector and readings has none: the driver hasn't chosen yet.
        """
        return self._connectors.point(known.connector) if known.connector is not None or known.readings else None


def _with_known(report: TransactionReport, known: PendingTransaction) -> TransactionReport:
    """Return a report completed with the transaction's known connector, card and readings."""
    return replace(report, connector=known.connector, id_tag=known.id_tag, readings=known.readings)


def _blocked(card: CardAnswer | None) -> CardAnswer | None:
    """Return the response for a card that can't use the point: an accepted card becomes blocked."""
    return replace(card, status=CardStatus.BLOCKED) if card is not None and card.status is CardStatus.ACCEPTED else card


def _thinned(readings: tuple[tuple[int, int], ...]) -> tuple[tuple[int, int], ...]:
    """Thin a report's readings to about ``_PRICED_MAX``, in order.

    The readings around a fall or a jump of the register are kept, so that the energy stays the same.
    """
    if len(readings) <= _PRICED_MAX:
        return readings
    ordered = sorted(readings)
    step = len(readings) // _PRICED_MAX + 1
    breaks = {at for at, (before, after) in enumerate(pairwise(ordered)) if not 0 <= after[1] - before[1] <= _RISE_WH}
    kept = {*range(0, len(ordered), step), *(at + near for at in (0, *breaks) for near in range(3)), len(ordered) - 1}
    return tuple(ordered[at] for at in sorted(kept) if at < len(ordered))
