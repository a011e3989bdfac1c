"""One station at its node: answers what it reports, and turns that into commands to the charging points.

The messages of a station are handled one after the other, also if it connects again meanwhile.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import Protocol, TypeVar

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import BeginTransaction, ClearFault, ReportFault, ReportTransaction
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.domain.station import CardStatus, Registration, Station, canonical_tag
from nodes.domain.transaction_rules import NOT_RESERVED, transaction_of
from nodes.ocpp.connection import Connection, TryLater
from nodes.ocpp.messages import (
    Authorize,
    Boot,
    Call,
    CardAnswer,
    CertificateRequest,
    ChargingNeeds,
    Data,
    Dialect,
    Heartbeat,
    Notice,
    Phase,
    StatusReport,
    TransactionAnswer,
    TransactionReport,
    number_for,
)
from nodes.ocpp.registry import StationRegistry, card_answer
from nodes.ocpp.schemas import CallFailed, ErrorCode, Json
from nodes.ocpp.v16 import Dialect16
from nodes.ports import Clock, Store
from nodes.records import Answer
from nodes.request import Ask, Request

T = TypeVar("T")

HEARTBEAT_S = 300
PENDING_S = 10
"""How often a station that isn't accepted asks again, and so how long it takes until it knows that it is."""
_FAULT = "station: "
"""Begins the description of a fault that a station reported, and takes back."""
_REFUSED_MS = 7 * 86_400_000
"""Some stations don't report the end of a transaction that was refused at its start. After that time it is closed, if it took no
energy.
"""
_TRIES = 5
_PAUSE_S = 0.2
_NO_IDS = ("-1", "0")
"""What stations of OCPP 1.6 send that never heard the id of their transaction."""
_UNKNOWN_DRIVER = "card:"
_KEPT_MAX = 100
"""Transactions of a station that can't be billed yet, and cards that were shown. One with a hundred connectors may have as many."""
_CALLED_OFF_MS = 900_000
"""Stations wait for a car for a few minutes after a start by app."""
BACKLOG_MS = 900_000
"""A station that has been connected for that time has sent what it stored while it was offline."""
_IN_USE = ("Charging", "SuspendedEV", "SuspendedEVSE", "Occupied")
"""States of a connector that may have a transaction."""

_log = logging.getLogger(__name__)


class StationHost(Protocol):
    """What a station needs to know of the others, and whom it tells: the gateway."""

    def is_charging(self, point_id: str, id_tag: str) -> bool:
        """Whether a card is charging at a point."""

    def on_status(self, point_id: str) -> None:
        """A point's connector has a new state."""

    def on_ready(self, station: Station) -> None:
        """The station has connected and may charge."""

    def send_later(self, station_id: str, call: Call) -> None:
        """Send a call, after the response that is being made."""

    def check_history(self) -> None:
        """Raise ``TryLater`` if the node's data is outdated: it doesn't know what stations have begun."""


class StationActor:
    """What a node knows of a station while it runs: its connection, and the state of its connectors."""

    def __init__(
        self,
        station_id: str,
        registry: StationRegistry,
        server: NodeActor,
        store: Store,
        clock: Clock,
        ask: Ask,
        host: StationHost,
    ) -> None:
        """``ask`` sends commands to points."""
        self.id = station_id
        self.connection: Connection | None = None
        self.dialect: Dialect = Dialect16()
        """That of the last connection."""
        self.certificate_name: str | None = None
        """Common name of the last connection's client certificate."""
        self.heard_ms = 0
        """When it last sent something."""
        self.ready_ms = 0
        """Since when it takes calls."""
        self.reported_ms = 0
        """When it last reported about a transaction."""
        self.is_deleted = False
        self.turn = asyncio.Lock()
        """Held while one of its messages is handled, and while it is deleted."""
        self.knows: Registration | None = None
        """The registration of which the station has been told on this connection."""
        self.status: dict[int, str] = {}
        """OCPP's state of each connector; 0 is the whole station."""
        self.status_ms = 0
        """When it last reported the state of a connector that had none."""
        self.has_booted = False
        """Whether it has booted since the node's start. Then it reports all its connectors by itself."""
        self.certificate_request: str | None = None
        """The last one, which its operator has signed by an authority. The node is none."""
        self._registry = registry
        self._server = server
        self._store = store
        self._clock = clock
        self._ask = ask
        self._host = host
        self._faults: dict[int, str] = {}
        """What the station says is wrong with its connectors."""
        self._awaiting_card: dict[str, TransactionReport] = {}
        """What was reported so far of transactions of OCPP 2.0.1 that began when the car was plugged in, until a card is shown."""
        self._without_point: dict[str, TransactionReport] = {}
        """The same of transactions whose connector has no point, or hasn't been named yet."""
        self._early_ends: dict[str, TransactionReport] = {}
        """Ends of transactions that came before the report that names their connector."""
        self._shown_ms: dict[str, int] = {}
        """When each card was last shown."""

    @property
    def record(self) -> Station:
        """The station's record."""
        station = self._registry.find(self.id)
        assert station is not None, f"{self.id} is no station"
        return station

    def answering(self, dialect: Dialect) -> Callable[[str, Json], Awaitable[Json]]:
        """Return the function that answers calls of a connection."""

        async def answer(action: str, payload: Json) -> Json:
            async with self.turn:
                if self.is_deleted:
                    raise TryLater(f"{self.id} was deleted")
                self._host.check_history()
                response = await self._answer(dialect, action, payload)
                self._host.check_history()
            if self.record.registration is Registration.ACCEPTED:
                self.be_ready(self.connection)
            return response

        return answer

    @property
    def is_ready(self) -> bool:
        """Whether the station takes calls: it has been answered on this connection, and may charge."""
        return self.knows is Registration.ACCEPTED

    def be_ready(self, connection: Connection | None) -> None:
        """From now on the station takes calls, if this is still its connection."""
        if connection is self.connection is not None and not self.is_ready:
            self.knows, self.ready_ms = Registration.ACCEPTED, self._clock.now_ms()
            self._host.on_ready(self.record)

    @property
    def may_be_charging(self) -> bool:
        """Whether its reports point to a transaction, also one that has no session yet."""
        return bool(self._awaiting_card or self._without_point) or any(each in _IN_USE for each in self.status.values())

    async def release_points(self) -> None:
        """End its active sessions at their last reading, and take back its faults. Raises ``TryLater``.

        The sessions get no ``stop_reason``, so a station that is added again can still complete their bills.
        """
        for point in list(self._server.points()):
            if (session := point.session) is not None and session.station_id == self.id:
                assert session.transaction_id is not None
                await self._command(
                    point.id, ReportTransaction(self.id, session.transaction_id, ended_ms=self._clock.now_ms())
                )
        for point in self._points():
            is_own = self._registry.connectors.get(point.id, (self.id, 0))[0] == self.id
            if is_own and point.fault is not None and point.fault.startswith(_FAULT):
                await self._command(point.id, ClearFault())

    async def _answer(self, dialect: Dialect, action: str, payload: Json) -> Json:
        now_ms = self.heard_ms = self._clock.now_ms()
        message = dialect.read(action, payload, now_ms)
        if isinstance(message, Boot):
            return self._boot(dialect, message, now_ms)
        if isinstance(message, Heartbeat):
            return dialect.heard(now_ms)
        is_billed = isinstance(message, TransactionReport) and message.phase is not Phase.STARTED
        if self.record.registration is not Registration.ACCEPTED and not (is_billed and self.record.connectors):
            raise CallFailed(ErrorCode.SECURITY_ERROR, f"the station is {self.record.registration.lower()}")
        match message:
            case TransactionReport():
                return dialect.recorded(message, await self._transaction(message))
            case StatusReport():
                await self._report_status(message)
                return {}
            case Authorize():
                _keep(self._shown_ms, canonical_tag(message.id_tag), now_ms)
                return dialect.authorized(self._check_card(message.id_tag, None))
            case ChargingNeeds():
                return {"status": "Accepted" if self._agree(message) else "Rejected"}
            case CertificateRequest():
                self.certificate_request = message.csr
                return {"status": "Accepted"}
            case Data():
                return {"status": "UnknownVendorId"}
            case Notice():
                return message.response

    def _boot(self, dialect: Dialect, boot: Boot, now_ms: int) -> Json:
        self.has_booted = True
        station = self.record
        vendor, model, serial, firmware = boot.vendor, boot.model, boot.serial, boot.firmware
        known = replace(station, vendor=vendor, model=model, serial=serial, firmware=firmware)
        if known != station:  # stations that boot all the time cost no writes
            self._registry.note(replace(known, last_seen_ms=now_ms))
        if station.registration is not Registration.ACCEPTED:
            self.knows = station.registration
        interval_s = HEARTBEAT_S if station.registration is Registration.ACCEPTED else PENDING_S
        return dialect.booted(station.registration, now_ms, interval_s)

    async def _report_status(self, report: StatusReport) -> None:
        """Keep a connector's state."""
        if report.connector not in self.status:
            self.status_ms = self._clock.now_ms()
        self.status[report.connector] = report.status
        if report.fault is None:
            self._faults.pop(report.connector, None)
        else:
            self._faults[report.connector] = report.fault
        for each in self.record.connectors:
            point = self._server.point(each.point_id)
            if point is not None and report.connector in (0, each.connector):
                await self._apply_fault(point, each.connector)
                self._host.on_status(point.id)

    async def _apply_fault(self, point: Point, connector: int) -> None:
        """Take a point out of order while its connector is faulty. A transaction that still runs is ended by the station, not
        by its fault.
        """
        fault = self._faults.get(connector) or self._faults.get(0)
        is_charging = point.session is not None and point.session.station_id == self.id
        if fault is not None and not is_charging:
            await self._command(point.id, ReportFault(_FAULT + fault))
        elif fault is None and point.fault is not None and point.fault.startswith(_FAULT):
            await self._command(point.id, ClearFault())

    async def _apply_waiting_fault(self, point: Point) -> None:
        """Apply a fault that has waited for the end of a transaction, unless the point is another station's by now."""
        station_id, connector = self._registry.connectors.get(point.id, (None, 0))
        if station_id == self.id:
            await self._apply_fault(point, connector)

    def _check_card(self, id_tag: str, point: Point | None) -> CardAnswer:
        """Return whether a card may charge at a point. One that is charging at another point may not, unless its driver has
        started here by app.
        """
        card = self._registry.card(id_tag)
        answer, session = card_answer(card), None if point is None else point.session
        if card is None or answer.status is not CardStatus.ACCEPTED or point is None:
            return answer
        if session is not None and session.station_id is None and session.driver_id == card.driver_id:
            return answer
        if any(self._host.is_charging(other, id_tag) for other in self._registry.connectors if other != point.id):
            return replace(answer, status=CardStatus.CONCURRENT_TX)
        return answer

    def _agree(self, needs: ChargingNeeds) -> bool:
        """Let a car's transaction take all that its point has, if it asks or wants more. Returns whether that was agreed."""
        point_id = self.record.point_of(needs.connector)
        point = None if point_id is None else self._server.point(point_id)
        if point is None:
            return False
        if needs.planned_w is not None and needs.planned_w <= point.spec.max_power_w:
            return True
        is_own = point.session is not None and point.session.station_id == self.id
        waiting = (name for name, first in self._awaiting_card.items() if first.connector == needs.connector)
        name = point.session.transaction_id if point.session is not None and is_own else next(waiting, None)
        if name is not None:
            self._host.send_later(self.id, needs.offer(name, point.spec.max_power_w))
        return name is not None and needs.planned_w is None

    async def _transaction(self, report: TransactionReport) -> TransactionAnswer:
        """Record what is reported of a transaction, whatever has been recorded of it before."""
        if report.phase is Phase.UPDATED and report.transaction_id is None:
            return await self._connector_read(report)
        self.reported_ms = self.heard_ms
        transaction_id = report.transaction_id or _new_transaction_id(self.id, report)
        answer = await self._record(transaction_id, report)
        is_placed = report.phase is not Phase.ENDED and transaction_id not in self._without_point
        if is_placed and (end := self._early_ends.get(transaction_id)) is not None:
            await self._record(transaction_id, end)
            del self._early_ends[transaction_id]
        return answer

    async def _record(self, transaction_id: str, report: TransactionReport) -> TransactionAnswer:
        """Record one report. What waited for it stays in memory if it fails, because the station repeats only this one."""
        awaiting, unplaced = (
            self._awaiting_card.pop(transaction_id, None),
            self._without_point.pop(transaction_id, None),
        )
        try:
            return await self._record_after(awaiting or unplaced, transaction_id, report)
        except BaseException:
            for kept, before in ((self._awaiting_card, awaiting), (self._without_point, unplaced)):
                if before is not None:
                    _keep(kept, transaction_id, before)
            raise

    async def _record_after(
        self, before: TransactionReport | None, transaction_id: str, report: TransactionReport
    ) -> TransactionAnswer:
        """Record a report together with those ``before`` it that have no session yet."""
        if before is not None:  # stations name connector and card only once
            connector = report.connector if before.connector is None else before.connector
            report = replace(report, connector=connector, id_tag=report.id_tag or before.id_tag)
        first = _joined(before, report)
        # 1. The session, if there is one: in memory while its end is awaited, or else in the store
        session, point = self._in_memory(transaction_id)
        if session is None:
            stored = await self._store.find_transaction(self.id, transaction_id)
            point = self._point_for(report) if stored is None else self._server.point(stored.point_id)
            session = None if point is None else transaction_of(point, self.id, transaction_id)
            if stored is not None and session is None:  # it is closed: this is a repetition
                card = None if report.id_tag is None else card_answer(self._registry.card(report.id_tag))
                return TransactionAnswer(transaction_id, card, (stored.cost_minor, stored.currency))
        if session is None and report.connector is None and before is None:
            session, likely = self._beyond_doubt(report) if point is None or transaction_id in _NO_IDS else (None, None)
            point = likely or point
        if point is None:
            return self._keep_without_point(transaction_id, report, first)
        is_over = report.phase is Phase.ENDED
        card = None if report.id_tag is None else self._check_card(report.id_tag, None if is_over else point)
        # 2. Its beginning
        if session is None and report.id_tag is None and not is_over:
            _keep(self._awaiting_card, transaction_id, first)
            return TransactionAnswer(transaction_id)
        was_nameless = session is not None and session.id_tag is None
        is_beginning = report.phase is Phase.STARTED or (was_nameless and report.id_tag is not None)
        if session is None or is_beginning:
            begun = await self._begin(point, transaction_id, first, card)
            card = card if was_nameless else begun
        # 3. Its readings, and its end
        ended_ms, reason = report.at_ms if is_over else None, report.reason
        if session is None and is_over and report.id_tag is None and not first.is_whole:
            reason = None  # the report with the card may still come: until then the session stays open
        elif was_nameless and session is not None and session.is_open and is_beginning and not is_over:
            ended_ms, reason = session.ended_ms, "Other"
        if report.phase is not Phase.STARTED or len(first.readings) > 1 or ended_ms is not None:
            name = transaction_id if session is None or session.transaction_id is None else session.transaction_id
            await self._command(point.id, ReportTransaction(self.id, name, first.readings, ended_ms, reason))
            if is_over and self._faults:
                await self._apply_waiting_fault(point)
        session = session or transaction_of(point, self.id, transaction_id)
        return TransactionAnswer(
            transaction_id, card, None if session is None else (session.cost_minor, session.currency)
        )

    def _keep_without_point(
        self, transaction_id: str, report: TransactionReport, first: TransactionReport
    ) -> TransactionAnswer:
        """Keep a report until its point is known, and refuse the card unless that is still to come."""
        if report.phase is not Phase.ENDED:
            _keep(self._without_point, transaction_id, first)
        elif report.connector is None and not isinstance(self.dialect, Dialect16):
            _keep(self._early_ends, transaction_id, replace(report, readings=first.readings, seq_nos=first.seq_nos))
        if report.connector is None and first.phase is Phase.STARTED and self.record.connectors:
            # A card was shown before the driver has chosen an EVSE.
            card = None if report.id_tag is None else self._check_card(report.id_tag, None)
            return TransactionAnswer(transaction_id, card)
        _log.error("station %s: connector %s has no point; not billed: %s", self.id, report.connector, report)
        return TransactionAnswer(transaction_id, CardAnswer(CardStatus.INVALID))

    async def _begin(
        self, point: Point, transaction_id: str, first: TransactionReport, card: CardAnswer | None
    ) -> CardAnswer | None:
        """Start the session. Returns whether the card may go on charging."""
        former = point.session
        if former is not None and former.is_open and former.started_ms < first.at_ms:
            assert former.station_id is not None and former.transaction_id is not None
            if former.transaction_id != transaction_id:  # it has ended, and its end is still to be reported
                over = ReportTransaction(former.station_id, former.transaction_id, ended_ms=first.at_ms)
                await self._command(point.id, over)
        for old in list(point.open_sessions.values()):
            if old.reason == NOT_RESERVED and not old.energy_wh and old.started_ms + _REFUSED_MS < first.at_ms:
                assert old.station_id is not None and old.transaction_id is not None
                end = old.started_ms, "DeAuthorized"
                await self._command(point.id, ReportTransaction(old.station_id, old.transaction_id, (), *end))
        if point.fault is not None and point.fault.startswith(_FAULT):
            await self._command(point.id, ClearFault())  # it charges
        former_driver = self._former_driver(first)
        is_void = former_driver is not None or self._is_called_off(point, first)
        if card is not None and is_void:
            card = CardAnswer(CardStatus.INVALID)
        known = None if first.id_tag is None or is_void else self._registry.card(first.id_tag)
        tag = None if first.id_tag is None else canonical_tag(first.id_tag)
        wanted = BeginTransaction(
            station_id=self.id,
            transaction_id=transaction_id,
            driver_id=(former_driver or f"{_UNKNOWN_DRIVER}{tag or 'none'}") if known is None else known.driver_id,
            id_tag=tag,
            began_ms=first.at_ms,
            meter_start_wh=min(first.readings)[1] if first.readings else None,
            is_permitted=card is not None and card.status is CardStatus.ACCEPTED,
            group=() if known is None else self._registry.group_of(known),
            price=await self._price_at(point, min(first.at_ms, self._clock.now_ms())),
        )
        answer = await self._command(point.id, wanted)
        is_refused = orjson.loads(answer.body)["reason"] == NOT_RESERVED
        # A later transaction of the connector is known already
        is_late = point.session is not None and point.session.station_id == self.id
        if card is not None and card.status is CardStatus.ACCEPTED and is_refused and not is_late:
            return replace(card, status=CardStatus.BLOCKED)
        return card

    def _former_driver(self, first: TransactionReport) -> str | None:
        """Return who had the card when a transaction began, if it has been deleted since and isn't theirs again."""
        if first.id_tag is None:
            return None
        began_ms = min([first.at_ms, *(at_ms for at_ms, _ in first.readings)])
        driver_id, card = self._registry.former_driver(first.id_tag, began_ms), self._registry.card(first.id_tag)
        # Without a backlog, an early time comes from a clock that is behind: the card's new driver is charging.
        is_live = self.is_ready and self._clock.now_ms() - self.ready_ms >= BACKLOG_MS
        return None if card is not None and (is_live or card.driver_id == driver_id) else driver_id

    def _is_called_off(self, point: Point, first: TransactionReport) -> bool:
        """Whether a station begins what a driver has started by app and stopped again: OCPP has no message to take a start back.
        Then the car is somebody else's, unless the driver has shown the card since.
        """
        last, tag = point.ended_session, first.id_tag
        card = None if tag is None else self._registry.card(tag)
        if last is None or tag is None or card is None or point.session is not None:
            return False
        is_it = last.station_id is None and last.driver_id == card.driver_id and last.reason == "driver"
        ended_ms = last.ended_ms or 0
        since_ms = first.at_ms - ended_ms
        return is_it and 0 <= since_ms < _CALLED_OFF_MS and self._shown_ms.get(canonical_tag(tag), 0) < ended_ms

    async def _price_at(self, point: Point, at_ms: int) -> tuple[int, str]:
        """Return what a point cost at a time; what it costs now, if it is younger."""
        price = None if at_ms >= point.changed_ms else await self._store.find_price(point.id, at_ms)
        return price or (point.spec.price_per_kwh_minor, point.spec.currency)

    async def _connector_read(self, report: TransactionReport) -> TransactionAnswer:
        """Record readings of a connector: they belong to the transaction that it has, if any."""
        point = self._point_for(report)
        session = None if point is None else point.session
        if point is not None and session is not None and session.station_id == self.id and report.readings:
            assert session.transaction_id is not None
            await self._command(point.id, ReportTransaction(self.id, session.transaction_id, report.readings))
        return TransactionAnswer("")

    def _in_memory(self, transaction_id: str) -> tuple[Session | None, Point | None]:
        """Return a transaction's session and point, if they are in memory."""
        for point in self._points():
            if (session := transaction_of(point, self.id, transaction_id)) is not None:
                return session, point
        return None, None

    def _beyond_doubt(self, report: TransactionReport) -> tuple[Session | None, Point | None]:
        """Return session and point for a report that names neither a known transaction nor a connector, if only one fits."""
        if isinstance(self.dialect, Dialect16):
            return self._only_open(report)
        if report.phase is not Phase.UPDATED or report.id_tag is None:
            return None, None
        # The node has restarted between cable and card.
        waiting = {each.connector for each in self._awaiting_card.values()}
        connectors = {each.connector for each in self.record.connectors} | self.status.keys()
        occupied = [each for each in sorted(connectors - waiting) if self.status.get(each, "Occupied") == "Occupied"]
        points = [self._point_for(replace(report, connector=each)) for each in occupied]
        left = [each for each in points if each is None or each.session is None or each.session.station_id is None]
        return None, left[0] if len(left) == 1 else None

    def _only_open(self, report: TransactionReport) -> tuple[Session | None, Point | None]:
        """Return the session that a station ends without knowing its transaction's id, if there is no doubt which it is."""
        tag = None if report.id_tag is None else canonical_tag(report.id_tag)
        sessions = [(point.session, point) for point in self._points() if point.session is not None]
        is_open = [(session, point) for session, point in sessions if session.is_open and tag in (None, session.id_tag)]
        return is_open[0] if len(is_open) == 1 else (None, None)

    def _points(self) -> list[Point]:
        points = (self._server.point(each.point_id) for each in self.record.connectors)
        return [point for point in points if point is not None]

    def _point_for(self, report: TransactionReport) -> Point | None:
        """Return the point of a connector. A report without one is of the station's only connector, or of none."""
        connectors = self.record.connectors
        if report.connector is None:
            return self._server.point(connectors[0].point_id) if len(connectors) == 1 else None
        point_id = self.record.point_of(report.connector)
        return None if point_id is None else self._server.point(point_id)

    async def _command(
        self, point_id: str, command: BeginTransaction | ReportTransaction | ReportFault | ClearFault
    ) -> Answer:
        """Send a command to a point. A busy node is asked again; then the station has to repeat its message."""
        answer = await self._ask(Request(point_id, command))
        for attempt in range(_TRIES):
            if answer.status not in (429, 503, 504):
                break
            await self._clock.sleep_s(_PAUSE_S * 2**attempt)
            answer = await self._ask(Request(point_id, command))
        if answer.status >= 400:
            raise TryLater(answer.body.decode())
        return answer


def _keep(kept: dict[str, T], name: str, value: T) -> None:
    """Add an entry; the oldest makes room for it."""
    kept.pop(name, None)
    if len(kept) >= _KEPT_MAX:
        del kept[next(iter(kept))]
    kept[name] = value


def _joined(before: TransactionReport | None, report: TransactionReport) -> TransactionReport:
    """Return a report with what was reported of its transaction before: the first card, the earliest time, and all readings."""
    if before is None:
        return report
    phase = Phase.STARTED if before.phase is Phase.STARTED else report.phase
    readings = tuple(sorted({*before.readings, *report.readings}))
    tag, at_ms = before.id_tag or report.id_tag, min(before.at_ms, report.at_ms)
    return replace(
        report, phase=phase, id_tag=tag, at_ms=at_ms, readings=readings, seq_nos=before.seq_nos | report.seq_nos
    )


def _new_transaction_id(station_id: str, report: TransactionReport) -> str:
    """Return the id of a transaction of OCPP 1.6: a positive 32-bit integer.

    It follows from what the station says, so that one that repeats it, because the answer was lost, gets the same id. The time
    as the node understands it could differ: a time in the future counts as now.
    """
    return str(number_for(f"{station_id} {report.wording}"))
