"""Turns what one station reports of its transactions into sessions of its points.

A transaction is *pending*, and stored with its station, until its point and an accepted card are known, or it charges
without one. Then it is a session. Either is on disk before the station is answered.
"""

import logging
from dataclasses import replace

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import BeginTransaction, ReportTransaction
from nodes.domain.decide import point_time_ms
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.domain.station import CardStatus, PendingTransaction, canonical_tag
from nodes.domain.transaction_rules import NOT_RESERVED, gets_window, transaction_of
from nodes.ocpp.authorization import Authorization
from nodes.ocpp.connectors import Connectors
from nodes.ocpp.messages import (
    CardAnswer,
    CardUse,
    Phase,
    TransactionAnswer,
    TransactionReport,
    number_for,
)
from nodes.ocpp.missing_ids import NO_IDS, begun_again, ended_by
from nodes.ocpp.pending import STANDBY_WH, authorizes, counted_wh, is_whole, joined, needs_no_card, with_pending
from nodes.ocpp.registry import StationRegistry
from nodes.ocpp.station_warnings import StationWarnings
from nodes.ports import Clock, Store

_REFUSED_MS = 7 * 86_400_000
"""Some stations don't report the end of a transaction that was refused at its start. After that time it is closed, if it took no
energy.
"""
_NO_CARD = "NoAuthorization"
"""``id_tag`` of a session that needs no card. No card has it, because theirs are in upper case. None would mean that the card
is still to be reported.
"""

_log = logging.getLogger(__name__)


class Transactions:
    """The transactions of one station. Its reports come one at a time."""

    def __init__(
        self,
        connectors: Connectors,
        cards: Authorization,
        warnings: StationWarnings,
        registry: StationRegistry,
        server: NodeActor,
        store: Store,
        clock: Clock,
    ) -> None:
        self.stopping: dict[str, str] = {}
        """By point, the last session that a card has stopped. It lasts until the cable is pulled."""
        self._id = connectors.id
        self._connectors = connectors
        self._cards = cards
        self._warnings = warnings
        self._registry = registry
        self._server = server
        self._store = store
        self._clock = clock

    async def record(self, report: TransactionReport) -> TransactionAnswer:
        """Record a report, whatever has been recorded of its transaction before. Raises ``TryLater`` and ``StoreError``."""
        name = report.transaction_id or begun_again(self._connectors, report) or _new_transaction_id(self._id, report)
        # 1. The session, if there is one: in memory while its end is awaited, or else in the store
        session, point = self._in_memory(name)
        if session is None and name in NO_IDS and report.seq_no is None:
            session, point = ended_by(self._connectors, report)
        if session is None and (stored := await self._store.find_transaction(self._id, name)) is not None:
            point = self._server.point(stored.point_id)
            session = None if point is None else transaction_of(point, self._id, name)
            if session is None:  # it is closed: this is a repetition
                await self._set_pending(name, None)
                return TransactionAnswer(name, self._check(report, None), (stored.cost_minor, stored.currency))
        # 2. What is pending. After a crash there may be both.
        before = next((each for each in self._connectors.record.pending if each.id == name), None)
        known = joined(before, name, report)
        if session is not None and point is not None:
            card = await self._go_on(point, session, known, report)
        elif is_whole(known, report) and None in (known.id_tag, known.connector) and not counted_wh(known):
            card = self._check(report, None)  # a cable without a card, or a card without a cable
        elif (point := self._point_of(known)) is None:
            return await self._keep_without_point(known, report)
        else:
            card, pending = await self._begin(point, known, report)
            if pending is not None:
                await self._set_pending(name, pending)
                return TransactionAnswer(name, card)
            session = transaction_of(point, self._id, name)
        if before is not None:
            await self._set_pending(name, None)
        return TransactionAnswer(name, card, None if session is None else (session.cost_minor, session.currency))

    async def read_connector(self, report: TransactionReport) -> None:
        """Record readings that name no transaction: they belong to the connector's, if any. But they overtake a backlog, in
        which that may have ended.
        """
        point = self._connectors.point(report.connector)
        session = None if point is None else point.session
        if point is None or session is None or session.station_id != self._id or not report.readings:
            return
        if not self._cards.may_be_backlog(session.metered_ms or session.started_ms):
            assert session.transaction_id is not None
            await self._connectors.command(
                point.id, ReportTransaction(self._id, session.transaction_id, report.readings)
            )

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
        answer = await self._connectors.command(point.id, wanted)
        if wanted.is_permitted and orjson.loads(answer.body)["reason"] == NOT_RESERVED:
            card = _blocked(card)  # somebody has reserved meanwhile
        if known.id_tag is None and not is_whole(known, report):
            known = replace(known, reason=None)  # the report with the card may still come: the session stays open
        if len(known.readings) > 1 or is_over:
            await self._report(point, known)
        return card, None

    async def _go_on(
        self, point: Point, session: Session, known: PendingTransaction, report: TransactionReport
    ) -> CardAnswer | None:
        """Add a report to its session. Returns whether its card may charge."""
        known = replace(known, id=session.transaction_id or known.id)
        card = self._check(report, point)
        if report.card_use is not None:
            self.stopping[point.id] = session.id if report.card_use is CardUse.STOPS else ""
        is_start, was_nameless = report.phase is Phase.STARTED, session.id_tag is None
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
            await self._report(point, known)
        return card

    async def _beginning(
        self, point: Point, known: PendingTransaction, report: TransactionReport
    ) -> tuple[BeginTransaction, CardAnswer | None]:
        """Return the command that begins a transaction, and whether its card may charge."""
        driver_id, is_theirs = self._cards.payer(point, known, is_shown=report.card_use is CardUse.SHOWN)
        card, record = None, None
        if known.id_tag is not None and is_theirs:
            card = self._cards.check(known.id_tag, point if known.ended_ms is None else None)
            record = self._registry.card(known.id_tag)
        elif known.id_tag is not None:
            card = CardAnswer(CardStatus.INVALID)
        else:
            card = self._check(report, None)
        if known.refused_driver is not None:
            driver_id, card = known.refused_driver, None if report.id_tag is None else _blocked(card)
        wanted = BeginTransaction(
            station_id=self._id,
            transaction_id=known.id,
            driver_id=driver_id,
            id_tag=None if known.id_tag is None else canonical_tag(known.id_tag),
            began_ms=known.began_ms,
            meter_start_wh=known.readings[0][1] if known.readings else None,
            is_permitted=card is not None and card.status is CardStatus.ACCEPTED,
            group=() if record is None else self._registry.group_of(record),
            price=await self._price_at(point, min(known.began_ms, self._clock.now_ms())),
        )
        return wanted, card

    async def _report(self, point: Point, known: PendingTransaction) -> None:
        """Record readings, and the end."""
        command = ReportTransaction(self._id, known.id, known.readings, known.ended_ms, known.reason)
        session = None if known.ended_ms is None else transaction_of(point, self._id, known.id)
        before_wh = session.energy_wh if session is not None and session.is_open else None
        await self._connectors.command(point.id, command)
        if session is not None and before_wh is not None and (doubt := _doubt(session, before_wh)) is not None:
            self._warnings.warn(f"session {session.id} is billed {session.energy_wh} Wh, but {doubt}")
        if known.ended_ms is not None:
            await self._connectors.apply_waiting_fault(point)

    async def _end_earlier(self, point: Point, first: PendingTransaction) -> None:
        """End what must be over when a point's next transaction begins."""
        former = point.session
        if former is not None and former.is_open and former.started_ms < first.began_ms:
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
        """Keep a transaction until its point is known, and refuse the card unless that is still to come."""
        is_to_come = known.connector is None and report.seq_no is not None and bool(self._connectors.record.connectors)
        await self._set_pending(known.id, known if is_to_come or known.ended_ms is None else None)
        if is_to_come and known.next_seq_no is not None and known.ended_ms is None:
            return TransactionAnswer(known.id, self._check(report, None))
        _log.error("station %s: connector %s has no point; not billed: %s", self._id, known.connector, report)
        self._warnings.keep(f"transaction {known.id} is not billed: no charging point is known for it")
        return TransactionAnswer(known.id, CardAnswer(CardStatus.INVALID))

    async def _set_pending(self, name: str, pending: PendingTransaction | None) -> None:
        """Store or remove a pending transaction. Returns when that is durable."""
        station = self._connectors.record
        others = tuple(each for each in station.pending if each.id != name)
        self._registry.note(replace(station, pending=others if pending is None else with_pending(others, pending)))
        await self._server.flushed()

    def _check(self, report: TransactionReport, point: Point | None) -> CardAnswer | None:
        """Return whether a report's card may charge. One that stops may be charging elsewhere."""
        if report.card_use is CardUse.NOT_NEEDED:
            return CardAnswer(CardStatus.ACCEPTED)  # C02.FR.02
        stops = report.phase is Phase.ENDED or report.card_use is CardUse.STOPS
        return None if report.id_tag is None else self._cards.check(report.id_tag, None if stops else point)

    def _point_of(self, known: PendingTransaction) -> Point | None:
        """Return a transaction's point. Without connector and readings, the driver hasn't chosen one yet."""
        return self._connectors.point(known.connector) if known.connector is not None or known.readings else None

    async def _price_at(self, point: Point, at_ms: int) -> tuple[int, str]:
        """Return what a point cost at a time; what it costs now, if it is younger."""
        price = None if at_ms >= point.changed_ms else await self._store.find_price(point.id, at_ms)
        return price or (point.spec.price_per_kwh_minor, point.spec.currency)

    def _in_memory(self, transaction_id: str) -> tuple[Session | None, Point | None]:
        """Return a transaction's session and point, if they are in memory."""
        for point in self._connectors.points():
            if (session := transaction_of(point, self._id, transaction_id)) is not None:
                return session, point
        return None, None


def _blocked(card: CardAnswer | None) -> CardAnswer | None:
    """Return the answer for a card that can't have the point."""
    return replace(card, status=CardStatus.BLOCKED) if card is not None and card.status is CardStatus.ACCEPTED else card


def _doubt(ended: Session, before_wh: int) -> str | None:
    """Return why an operator should look at a bill. ``before_wh``: its energy before the closing reading."""
    if ended.meter_stop_wh is None:
        return "the station has sent no energy register. Let it sample Energy.Active.Import.Register"
    if ended.implausible_wh is not None:
        return "its last reading is implausible"
    if ended.meter_peak_wh is not None or ended.energy_wh < before_wh - STANDBY_WH:
        return "the meter's register went back"
    return None


def _new_transaction_id(station_id: str, report: TransactionReport) -> str:
    """Return the id of a transaction of OCPP 1.6: a positive 32-bit integer.

    It follows from what the station says, so that one that repeats it, because the answer was lost, gets the same id. The time
    as the node understands it could differ: a time in the future counts as now.
    """
    return str(number_for(f"{station_id} {report.wording}"))
