"""The actor of one station, which answers calls using ``Connectors``, ``Authorization`` and ``Transactions``.

A station's messages are handled one at a time, even if the station reconnects meanwhile.
"""

import asyncio
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Protocol

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import StateNeeds
from nodes.domain.json_object import Json
from nodes.domain.point import Point
from nodes.domain.stations.history import EventKind
from nodes.domain.stations.station import CardStatus, Registration, Station
from nodes.errors import StoreError, StoreUnreadable
from nodes.features.stations.cards.authorization import Authorization
from nodes.features.stations.connections.dating import Dating
from nodes.features.stations.connectors import IN_USE, Connectors
from nodes.features.stations.history import StationHistory
from nodes.features.stations.ocpp.connection import Connection, Link, TryLater
from nodes.features.stations.ocpp.frames import is_large
from nodes.features.stations.ocpp.messages import (
    Authorize,
    Boot,
    Call,
    CertificateRequest,
    ChargingNeeds,
    Data,
    Dialect,
    Heartbeat,
    Notice,
    Phase,
    StatusReport,
    TransactionReport,
)
from nodes.features.stations.ocpp.repair import repair
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version
from nodes.features.stations.ocpp.times import UnreadableTime
from nodes.features.stations.ocpp.v16 import Dialect16
from nodes.features.stations.recorder import Recorder
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.transactions.bays import Bays
from nodes.features.stations.transactions.charge_states import ChargeStates
from nodes.features.stations.transactions.reports import Transactions
from nodes.features.stations.warnings import MAKE_LENIENT, OpenAlert, StationWarnings
from nodes.ports import Store
from nodes.requests.request import Ask, Request
from nodes.util.backoff import backoff
from nodes.util.long_work import in_thread
from nodes.util.own_commands import ask_until_decided
from nodes.util.trusted_clock import TrustedClock

HEARTBEAT_S = 300
PENDING_S = 10
"""Boot retry interval of an unaccepted station, and so the longest delay until the station learns of being accepted."""
CONTACT_SAVE_MS = 3_600_000
"""Interval for storing the time of a station's last message. After a crash, the stored time is at most this much early."""
_WITH_ENERGY = ("MeterValues", "StartTransaction", "StopTransaction", "TransactionEvent")
_LOST = "a message was unreadable, and any energy that it reports is lost. See the station's history"
_SET_UP_WAIT_S = 5
"""Longest time that ``Authorize`` waits for the sampling setup. Stations wait 20 s or more for the response."""
_JITTER_MS = 3_000
"""Tolerated variation in the lag of live readings.

The lag is otherwise steady, even if the station's clock is wrong.
"""
_PAUSE_S = (0.1, 5)
"""First and longest pause before a message is tried again."""
_READ_TRIES = 9
"""Retries of a failed store read while the station is connected. The pauses add up to 21 s, which stations wait."""
_STOP_TRIES = 5
"""Retries to store a stop while the station is connected.

The pauses add up to 3 s, in which a hang-up is noticed. With a busy point the retries take 40 s, because each retry
repeats its command.
"""
_ABANDONED_STOP_TRIES = 125
"""Retries to store a stop after the station has hung up, and so may never repeat the stop.

The pauses add up to ten minutes.
"""
_CONNECTOR_MAX = 999
"""Highest connector number that can be assigned a point."""
_Report = TransactionReport | StatusReport | Authorize | ChargingNeeds | CertificateRequest | Data | Notice
_REQUESTED_BY = {
    "GetBaseReport": ("NotifyReport",),
    "GetReport": ("NotifyReport",),
    "GetMonitoringReport": ("NotifyMonitoringReport",),
    "GetChargingProfiles": ("ReportChargingProfiles",),
    "GetDisplayMessages": ("NotifyDisplayMessages",),
    "CustomerInformation": ("NotifyCustomerInformation",),
    "GetDiagnostics": ("DiagnosticsStatusNotification",),
    "GetLog": ("LogStatusNotification",),
    "UpdateFirmware": ("FirmwareStatusNotification",),
    "SignedUpdateFirmware": ("SignedFirmwareStatusNotification",),
    "PublishFirmware": ("PublishFirmwareStatusNotification",),
}
"""The messages that a station sends as a result of each command.

These are allowed even from a pending station (2.0.1, B02.FR.09).
"""
_TRIGGERS = ("TriggerMessage", "ExtendedTriggerMessage")
_TRIGGERED_AS = {
    "StatusNotification": ("StatusNotification", "NotifyEvent"),
    "FirmwareStatusNotification": ("FirmwareStatusNotification", "SignedFirmwareStatusNotification"),
}
"""The actions under which a station may send each triggered message."""


class StationHost(Protocol):
    """The gateway's interface for a station actor: queries about other stations and sites, and event callbacks."""

    def is_charging(self, point_id: str, id_tag: str) -> bool:
        """Whether a card is charging at a point."""

    def on_status(self, point_id: str) -> None:
        """Called when a point's connector has reported a state."""

    def on_ready(self, station: Station) -> None:
        """Called when the station has connected and may charge."""

    def on_boot(self, station: Station) -> None:
        """Called when the station has booted, and so may have forgotten its transactions."""

    def send_later(self, station_id: str, call: Call) -> None:
        """Send a call to a station after the response that is currently being built."""

    def limit_w(self, point_id: str) -> int | None:
        """Return the power that a point's site grants the point now, or None if the point is in no site."""

    def on_report(self, actor: StationActor, report: TransactionReport, payload: Json) -> None:
        """Called when the station has reported on a transaction, or has sent a connector's readings."""

    def on_car_stopped(self, point_id: str) -> None:
        """Called when the car at a point draws no power although it is allowed to."""

    def repeat_limit(self, point_id: str) -> None:
        """Ask a point's site to send the power limit of the point's transaction again."""

    def check_history(self) -> None:
        """Raise ``TryLater`` if the node's data is outdated, and so may lack transactions that stations have begun."""


class StationActor:
    """Handles one station's calls, and holds its runtime state: the connection and the states of the connectors.

    Implements the ``Observer`` of the station's connection.
    """

    def __init__(  # noqa: PLR0915 - the docstrings of attributes count
        self,
        station_id: str,
        registry: StationRegistry,
        node_actor: NodeActor,
        store: Store,
        clock: TrustedClock,
        ask: Ask,
        host: StationHost,
        history: StationHistory | None = None,
        open_alert: OpenAlert | None = None,
    ) -> None:
        """``ask`` sends commands to points."""
        self.id = station_id
        self.connection: Connection | None = None
        self.authorized_ms = 0
        """When the station was told that a card may charge. Reset to 0 once a transaction has begun or ended."""
        self.dialect: Dialect = Dialect16()
        """The OCPP dialect of the last connection."""
        self.certificate_name: str | None = None
        """Common name of the last connection's client certificate."""
        self.is_over_tls = False
        """Whether the last connection uses TLS, to the node or to a proxy in front of the node."""
        self.has_sent_password = False
        """Whether the last connection began with the station's password."""
        self.locked_out_ms: int | None = None
        """When the station was first refused for its password since its last connection."""
        self.heard_ms = 0
        """When the station last sent a message."""
        self.ready_ms = 0
        """When the station became ready to take calls."""
        self.reported_ms = 0
        """When the station last reported on a transaction."""
        self.queued_ms = 0
        """When the station last sent a report that may have waited in its queue.

        Such a report is a start, a stop, or a reading with less lag than the previous report.
        """
        self._lags_ms: deque[int] = deque(maxlen=3)
        """The lags of the last reports, without the leaps of the node's clock."""
        self._least_lag_ms: int | None = None
        self._node_actor = node_actor
        self.is_deleted = False
        self.turn = asyncio.Lock()
        """Lock that is held while one of the station's messages is handled, and while the station is deleted."""
        self.setting_up = asyncio.Lock()
        """Lock that is held while the node configures the station's sampling."""
        self.is_ready = False
        """Whether the station takes calls: it is accepted, and has been answered or stayed quiet on this connection."""
        self.booted_as: Registration | None = None
        """The registration in the response to the station's last boot. None: no boot since the node's start."""
        self.connectors = Connectors(station_id, registry, node_actor, clock, ask)
        self.status = self.connectors.status
        self.cards = Authorization(registry, clock, host.is_charging, self.connectors)
        self.warnings = StationWarnings(station_id, registry, clock, open_alert)
        self.transactions = Transactions(self.connectors, self.cards, self.warnings, registry, node_actor, store, clock)
        self.states = ChargeStates(self.connectors, clock)
        self.bays = Bays(
            self.connectors,
            self.cards,
            clock,
            self.transactions.stopping,
            node_actor.config.limits.bill_wait_s,
            registry.unseen_departures,
        )
        self._supervisor = node_actor.supervisor
        history = history or StationHistory(registry, node_actor.journal, store, clock)
        self.recorder = Recorder(history, registry, self.connectors, self.cards, clock)
        self.report_readers: dict[int, Callable[[Json], None]] = {}
        """The callbacks that receive the parts of a ``NotifyReport``, by request id."""
        self.status_ms = 0
        """When the station last reported the state of a connector whose state was unknown."""
        self.has_booted = False
        """Whether the station has booted since the node's start. After a boot it reports all its connectors unasked."""
        self.certificate_request: str | None = None
        """The station's last certificate signing request.

        The node is no certificate authority, so the operator has the request signed by one.
        """
        self._last_connection: Connection | None = None
        """The last connection, which is kept after closing because calls received earlier may still be waiting."""
        self._requested: set[str] = set()
        """Actions that the station has been asked to send on this connection."""
        self._registry = registry
        self._clock = clock
        self._dating = Dating(self.connectors, self.cards, self.transactions, registry, self._clock)
        self._host = host
        self._ask = ask

    @property
    def record(self) -> Station:
        """The station's record."""
        return self.connectors.record

    @property
    def is_trusted(self) -> bool:
        """Whether the station may send large messages.

        A station may do so if it is accepted, has a charge to complete, or was asked for a report.
        """
        if self.is_deleted:
            return False
        if self.record.registration is Registration.ACCEPTED or "NotifyReport" in self._requested:
            return True
        return any(self.connectors.open_sessions())

    def connect(self, dialect: Dialect, link: Link, new_id: Callable[[], str]) -> Connection:
        """Begin a connection and close the previous one.

        Calls that arrived on the previous connection are processed first.
        """
        self.make_way()
        self.dialect = dialect
        self.is_ready = False
        self.locked_out_ms = None
        self._requested = set()
        self.states.on_connected(self.heard_ms)
        self.bays.statuses.clear()
        respond = partial(self.respond, dialect)
        respond_to_invalid = partial(self.respond_to_invalid, dialect)
        self.connection = self._last_connection = Connection(
            dialect.version,
            link,
            respond,
            new_id,
            respond_to_invalid,
            observer=self,
            after=self._last_connection,
            tap=self.recorder,
            supervisor=self._supervisor,
        )
        return self.connection

    def make_way(self) -> None:
        """Close the connection, if there is one, because the station connects again."""
        if self.connection is not None and not self.connection.ended.done():
            self.connection.close(1000, "the station has connected again", keeps_calls=True)

    def on_sent(self, action: str, payload: Json) -> None:
        """Note which messages an outgoing call requests from the station."""
        self._requested.update(_REQUESTED_BY.get(action, ()))
        if action in _TRIGGERS:
            name = payload["requestedMessage"]
            self._requested.update(
                ("SignCertificate",) if name.startswith("Sign") else _TRIGGERED_AS.get(name, (name,))
            )

    def on_refused(self, error: CallFailed) -> None:
        """Record that a message of the station was refused, and raise a warning and an alert about the loss."""
        self.heard_ms = self._clock.now_ms()
        self.recorder.add(EventKind.MESSAGE, "unreadable", error.description)
        self.warnings.warn_of_message(f"a message was refused, and what it reports is lost: {error.description}")
        self.warnings.alert(_LOST, self.id)

    def tolerates(self, action: str, response: object, error: CallFailed) -> bool:
        """Whether a response's violation of the schema is harmless. If so, warns unless the station is lenient."""
        readable = repair(self.dialect.version, action, response, is_response=True)
        if readable is None or not readable.is_harmless:
            return False
        self._warn_of_harmless(f"the response to {action}", error)
        return True

    def _warn_of_harmless(self, name: str, error: CallFailed) -> None:
        if not self.is_deleted and not self.record.lenient:
            self.warnings.warn_of_harmless(f"{name} was accepted, although it deviates from OCPP: {error.description}")

    async def respond(self, dialect: Dialect, action: str, payload: Json) -> Json:
        """Respond to a station's valid call. Raises ``CallFailed`` and ``TryLater``."""
        try:
            return await self._respond_in_turn(dialect, action, payload)
        except UnreadableTime as error:
            return await self.respond_to_invalid(dialect, action, payload, error)

    async def _respond_in_turn(self, dialect: Dialect, action: str, payload: Json) -> Json:
        async with self.turn:
            try:
                response = await self._respond_patiently(dialect, action, payload)
            except StoreError as error:
                raise TryLater(str(error)) from error
            self._host.check_history()
            self.recorder.on_answered(action, payload, response)
        if action == "NotifyReport" and (read := self.report_readers.get(payload["requestId"])) is not None:
            read(payload)
        is_of_this_connection = dialect is self.dialect  # each has its own
        if is_of_this_connection and self.record.registration is Registration.ACCEPTED:
            self.be_ready(self.connection)
        return response

    async def _respond_patiently(self, dialect: Dialect, action: str, payload: Json) -> Json:
        """Respond to a call, retrying while the node can't process it.

        A station that waits for the response will repeat the message. But some stations hang up after a report and never
        repeat it, so the node keeps trying for them: indefinitely while reads fail, and for ten minutes to store a
        stop.
        """
        is_stop = action == "StopTransaction" or payload.get("eventType") == "Ended"
        attempt = 0
        while not self.is_deleted:
            try:
                self._host.check_history()
                return await self._respond(dialect, action, payload)
            except StoreUnreadable:
                if attempt >= _READ_TRIES and self._is_waiting(dialect):
                    raise
            except TryLater:
                tries = _STOP_TRIES if self._is_waiting(dialect) else _ABANDONED_STOP_TRIES
                if not is_stop or attempt >= tries:
                    raise
                await self._node_actor.flushed()  # a lock of any length costs one try
            await self._clock.sleep_s(backoff(*_PAUSE_S, attempt))
            attempt += 1
        raise TryLater(f"{self.id} was deleted")

    def _is_waiting(self, dialect: Dialect) -> bool:
        """Whether the connection that has this dialect is still open."""
        return self.connection is not None and dialect is self.dialect

    async def respond_to_invalid(self, dialect: Dialect, action: str, payload: object, error: CallFailed) -> Json:
        """Respond to a call that violates its schema.

        Raises ``error``, unless the call can be repaired and either the violation is harmless or the station is
        lenient. Energy in a repairable call is billed either way, because a station drops a message after a few errors.
        """
        if self.is_deleted:
            raise TryLater(f"{self.id} was deleted")
        self.heard_ms = self._clock.now_ms()
        readable = await in_thread(repair, dialect.version, action, payload, is_long=is_large(payload))
        if readable is not None and (readable.is_harmless or self.record.lenient):
            self._warn_of_harmless(action, error)
            return await self._respond_in_turn(dialect, action, readable.payload)
        advice = "" if readable is None else f". {MAKE_LENIENT}"
        name = "a call" if error.code is ErrorCode.NOT_IMPLEMENTED else action
        self.recorder.on_invalid(name, payload, error)
        self.warnings.warn_of_message(f"{name} was refused: {error.description}{advice}")
        if readable is None and action in _WITH_ENERGY:
            self.warnings.alert(_LOST, self.id)
        if readable is not None and action in _WITH_ENERGY:
            with suppress(CallFailed):
                await self._respond_in_turn(dialect, action, readable.payload)
        raise error

    def save_contact(self) -> None:
        """Store the time of the station's last message, if that is later than the stored contact."""
        if self._registry.find(self.id) is not None and self.heard_ms > (self.record.last_seen_ms or 0):
            self._registry.note(replace(self.record, last_seen_ms=self.heard_ms))

    def be_ready(self, connection: Connection | None) -> None:
        """Mark the station as ready to take calls, if ``connection`` is still its current connection."""
        if connection is self.connection is not None and not self.is_ready:
            self.is_ready = True
            self.ready_ms = self._clock.now_ms()
            self._host.on_ready(self.record)

    @property
    def may_be_charging(self) -> bool:
        """Whether the station's reports indicate a running transaction, with or without a session."""
        running = (transaction.connector for transaction in self.record.pending if transaction.ended_ms is None)
        is_pending = any(connector is not None and self.status.get(connector) != "Available" for connector in running)
        return is_pending or any(status in IN_USE for status in self.status.values())

    @property
    def lag_ms(self) -> int | None:
        """Upper bound on how far the station's clock is behind the node's. None: the station has sent no report."""
        return None if self._least_lag_ms is None else max(0, self._least_lag_ms + self._clock.leapt_ms)

    async def _respond(self, dialect: Dialect, action: str, payload: Json) -> Json:
        now_ms = self.heard_ms = self._clock.now_ms()
        if now_ms - (self.record.last_seen_ms or 0) >= CONTACT_SAVE_MS:
            self.save_contact()
        message = await in_thread(dialect.read, action, payload, now_ms, is_long=is_large(payload))
        if self.states.silent_ms is not None and dialect is self.dialect:
            await self.states.on_first_message(is_boot=isinstance(message, Boot))
        if isinstance(message, Boot):
            return self._boot(dialect, message, now_ms)
        if isinstance(message, Heartbeat):
            return dialect.heard(now_ms)
        dated = message
        if isinstance(message, StatusReport):
            dated = await self._dating.status(message, payload, now_ms)
        elif isinstance(message, TransactionReport):
            dated = await self._dating.report(message, dialect, action, payload, now_ms)
        if self.record.registration is not Registration.ACCEPTED:
            try:
                return await self._respond_unaccepted(dialect, action, dated)
            except CallFailed:
                self.recorder.on_not_accepted(action, payload)
                raise
        if isinstance(message, TransactionReport):  # power control goes by the station's own clock
            at_ms = message.readings[-1][0] if message.readings else message.at_ms
            self.transactions.station_clock.compare(message, payload.get("timestamp"))
            lag_ms = now_ms - at_ms - self._clock.leapt_ms
            is_catching_up = bool(self._lags_ms) and lag_ms < self._lags_ms[-1] - _JITTER_MS
            if message.phase is not Phase.UPDATED or (is_catching_up and message.transaction_id is not None):
                self.queued_ms = now_ms
            self._lags_ms.append(lag_ms)
            self._least_lag_ms = min(self._lags_ms)
            self._host.on_report(self, await self.transactions.matcher.with_connector(message), payload)
        return await self._respond_accepted(dialect, dated)

    async def _respond_unaccepted(self, dialect: Dialect, action: str, message: _Report) -> Json:
        """Respond to a call from a station that is pending or rejected.

        Such a station may complete its sessions, and a pending station may send what it was asked for. Other energy
        that a stored station reports is kept for the operator.
        """
        registration = self.record.registration
        is_requested = registration is Registration.PENDING and action in self._requested
        match message:
            case TransactionReport() if self.id in self._registry.stations:
                response = await self.transactions.record(message, may_begin=False)
                has_session = response.cost is not None
                if has_session or message.phase is not Phase.STARTED:
                    return {} if action == "MeterValues" else dialect.recorded(message, response)
            case TransactionReport() if is_requested:
                return {}
            case TransactionReport():  # strangers store nothing, and can't change the bills of a deleted station
                register = f" (register {message.readings[-1][1]:,} Wh)" if message.readings else ""
                self.warnings.warn_of_message(f"{action}{register} is not billed: the station is unknown")
            case StatusReport() if is_requested:
                if 0 <= message.connector <= _CONNECTOR_MAX:
                    self.status[message.connector] = message.status  # its points may be another station's
                return {}
            case Notice() | CertificateRequest() if is_requested:
                return await self._respond_accepted(dialect, message)
        raise CallFailed(ErrorCode.SECURITY_ERROR, f"the station is {registration.lower()}")

    async def _respond_accepted(self, dialect: Dialect, message: _Report) -> Json:
        match message:
            case TransactionReport(phase=Phase.UPDATED, transaction_id=None):
                await self.transactions.read_connector(message)
                return {}
            case TransactionReport():
                self.reported_ms = self._clock.now_ms()
                if message.phase is not Phase.UPDATED:
                    self.authorized_ms = 0
                response = await self.transactions.record(message)
                await self.states.on_report(message, response.transaction_id)
                await self.bays.on_report(message)
                return dialect.recorded(message, response)
            case StatusReport():
                await self._report_status(message)
                await self.states.on_status(message, is_16=dialect.version is Version.V1_6)
                await self.bays.on_status(message)
                if message.status == "SuspendedEV":
                    for connector in self.record.connectors:
                        if connector.connector == message.connector:
                            self._host.on_car_stopped(connector.point_id)
                return {}
            case Authorize():
                await self._until_set_up()
                await self.cards.ask_partners(message.id_tag, has_begun=False)
                self.cards.show(message.id_tag)
                card = self.cards.unless_restricted(self.cards.check(message.id_tag, None), message.id_tag)
                if card.status is CardStatus.ACCEPTED:
                    self.authorized_ms = self._clock.now_ms()
                    self.cards.permissions.give(message.id_tag)
                return dialect.authorized(self.cards.with_reserved_parent(card, message.id_tag))
            case ChargingNeeds():
                return {"status": "Accepted" if await self._agree(message) else "Rejected"}
            case CertificateRequest():
                self.certificate_request = message.csr
                return {"status": "Accepted"}
            case Data():
                return {"status": "UnknownVendorId"}
            case Notice():
                return message.response

    async def _until_set_up(self) -> None:
        """Wait a few seconds for a sampling setup that is under way, so that a charge begins with a reading."""
        if self.setting_up.locked():
            with suppress(TimeoutError):
                async with asyncio.timeout(_SET_UP_WAIT_S), self.setting_up:
                    pass

    def _boot(self, dialect: Dialect, boot: Boot, now_ms: int) -> Json:
        self.has_booted = True
        self._dating.on_boot()
        self._lags_ms.clear()
        station = self.record
        vendor = boot.vendor
        model = boot.model
        serial = boot.serial
        firmware = boot.firmware
        known = replace(station, vendor=vendor, model=model, serial=serial, firmware=firmware)
        if known != station:  # stations that boot all the time cost no writes
            self._registry.note(replace(known, last_seen_ms=now_ms))
        self.booted_as = station.registration
        self.is_ready = False  # so that it is told everything again, as on a new connection
        if station.registration is Registration.ACCEPTED:
            self._host.on_boot(station)
        interval_s = HEARTBEAT_S if station.registration is Registration.ACCEPTED else PENDING_S
        return dialect.booted(station.registration, now_ms, interval_s)

    async def _report_status(self, report: StatusReport) -> None:
        if not 0 <= report.connector <= _CONNECTOR_MAX:
            self.warnings.warn_of_harmless(f"the state of connector {report.connector} is ignored")
            return
        if report.connector not in self.status:
            self.status_ms = self._clock.now_ms()
        for point in await self.connectors.report(report):
            self._host.on_status(point.id)

    async def _agree(self, needs: ChargingNeeds) -> bool:
        """Offer a car its transaction's power limit, if the car asks for it or plans to exceed it.

        The limit is the point's maximum power, or in a site the point's share. Returns whether the car's request is
        accepted.
        """
        point = self.connectors.point(needs.connector)
        if point is None:
            return False
        if (limit_w := self._host.limit_w(point.id)) is not None:
            if needs.planned_w is not None and needs.planned_w <= limit_w:
                return True
            await self._state_needs(point, needs)
            self._host.repeat_limit(point.id)
            return needs.planned_w is None
        if needs.planned_w is not None and needs.planned_w <= point.spec.max_power_w:
            return True
        is_own = point.session is not None and point.session.station_id == self.id
        waiting = (
            transaction.id for transaction in reversed(self.record.pending) if transaction.connector == needs.connector
        )
        name = point.session.transaction_id if point.session is not None and is_own else next(waiting, None)
        if name is not None:
            self._host.send_later(self.id, needs.offer(name, point.spec.max_power_w))
        return name is not None and needs.planned_w is None

    async def _state_needs(self, point: Point, needs: ChargingNeeds) -> None:
        """Store a car's departure time and energy as the session's needs.

        A departure time that the session already has, such as the driver's, takes precedence.
        """
        session = point.session
        if session is None or session.station_id != self.id or (needs.departure_ms is None and not needs.energy_wh):
            return
        is_to_come = needs.departure_ms is not None and needs.departure_ms > self._clock.now_ms()
        departure_ms = session.departure_ms or (needs.departure_ms if is_to_come else None)
        wanted_wh = session.energy_wh + needs.energy_wh if needs.energy_wh else session.wanted_wh
        await ask_until_decided(
            self._ask, self._clock, Request(point.id, StateNeeds(session.id, departure_ms, wanted_wh))
        )
