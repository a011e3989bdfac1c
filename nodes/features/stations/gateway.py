"""All stations of a node: the connections, and the components that receive the stations' events."""

import asyncio
import secrets
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from nodes.actors.node_actor import NodeActor
from nodes.cluster.lease import Lease
from nodes.config import CALL_TIMEOUT_S
from nodes.domain.events import (
    SessionAttached,
    SessionClockNoted,
    SessionMetered,
    SessionRecorded,
    SessionSettled,
    SessionStarted,
    SessionStateChanged,
    StationStateChanged,
)
from nodes.domain.json_object import Json
from nodes.domain.point import Point, StationState
from nodes.domain.stations.history import EventKind
from nodes.domain.stations.station import Card, Registration, Station, canonical_tag
from nodes.errors import NodeBusy, RequestError
from nodes.features.site_power.service import PowerControl
from nodes.features.site_power.usage import Reading
from nodes.features.stations import queries
from nodes.features.stations.actor import StationActor
from nodes.features.stations.availability import StationStates
from nodes.features.stations.cards.app_tags import AppTags
from nodes.features.stations.cards.withdrawals import CardWithdrawals
from nodes.features.stations.connections.calls import StationCalls
from nodes.features.stations.history import StationHistory
from nodes.features.stations.instructions import PLUG_IN_S, RESERVE_AHEAD_MS, Instructions
from nodes.features.stations.ocpp.connection import Connection, Link, TryLater
from nodes.features.stations.ocpp.messages import Dialect, Phase, TransactionReport
from nodes.features.stations.ocpp.meter_values import flow_of
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.v16 import Dialect16
from nodes.features.stations.ocpp.v201 import Dialect201
from nodes.features.stations.profiles import Profiles
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.sampling import Sampling
from nodes.features.stations.transactions.forgotten_charges import ForgottenCharges
from nodes.features.stations.transactions.running_costs import RunningCosts
from nodes.features.stations.warnings import OpenAlert
from nodes.ports import JournalEvent, Store
from nodes.requests.request import Ask
from nodes.util.trusted_clock import TrustedClock

__all__ = ["CALL_TIMEOUT_S", "PLUG_IN_S", "QUIET_MS", "RESERVE_AHEAD_MS", "StationGateway"]

QUIET_MS = 10_000
"""Time after which a silent station counts as ready to take calls. A station that reconnects needn't boot."""
_REPORT_S = 5.0
"""How long a station may take to send a requested state."""
_BOOT = "TriggerMessage", {"requestedMessage": "BootNotification"}


class StationGateway(StationCalls):
    """Connects stations with the points of a node.

    Stations' reports become commands to points (``StationActor``), and so do conclusions from missing reports
    (``ForgottenCharges``, ``StationStates``). Events of points become calls to stations (``Instructions``).

    Implements ``StationHost``.
    """

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        clock: TrustedClock,
        ask: Ask,
        check_history: Callable[[], None],
        random_bytes: Callable[[int], bytes] = secrets.token_bytes,
        lease: Lease | None = None,
        open_alert: OpenAlert | None = None,
        *,
        is_blocked: Callable[[str], bool],
    ) -> None:
        """Create the gateway and its components.

        ``ask`` sends commands to points. ``check_history`` raises a ``RequestError`` if the node's data is outdated.
        ``random_bytes`` returns the given number of unpredictable bytes. Nothing is sent while a ``lease`` isn't valid.
        ``is_blocked`` tells whether an operator has blocked a driver.
        """
        super().__init__(clock, node_actor.epoch, node_actor.supervisor)
        loaded = node_actor.recovered(queries.load)
        self.registry = StationRegistry(
            node_actor.journal, clock, loaded.stations, loaded.cards, random_bytes, is_blocked=is_blocked
        )
        self.history = StationHistory(self.registry, node_actor.journal, store, clock)
        self._node_actor = node_actor
        self._store = store
        self._ask = ask
        self._check_history = check_history
        self._lease = lease
        self._open_alert = open_alert
        self._app_tags = AppTags(self.registry, node_actor, clock)
        self.instructions = Instructions(self, self.registry, self.actor, node_actor, clock, ask, self._app_tags)
        self._forgotten = ForgottenCharges(self, clock)
        self._costs = RunningCosts(self, clock)
        self._states = StationStates(self, self.registry, node_actor, clock, ask)
        self._sampling = Sampling(self, clock)
        self.profiles = Profiles(self.registry, self.actors, self._sampling, clock)
        self._power: PowerControl | None = None
        self.registry.on_point.add(self._on_wired)
        self.withdrawals = CardWithdrawals(self, self.registry, node_actor, clock)
        self.registry.on_card.add(self.withdrawals.on_card)
        self._seen_before = {
            station.id for station in self.registry.stations.values() if station.last_seen_ms is not None
        }
        """Stations that have reported the states of their connectors to an earlier process of this node."""
        node_actor.has_station.register(lambda point_id: point_id in self.registry.connectors)
        node_actor.why_station_not_ready.register(self._why_not_ready)
        node_actor.start_repeated.add(self.instructions.on_start_repeated)
        node_actor.journal.on_locked.add(self._on_locked)

    def _on_locked(self) -> None:
        """Disconnect the stations that wait for a response during a lock, so that they keep and repeat their messages.

        The calls that have arrived are still processed, because some stations never repeat a message.
        """
        for actor in list(self.actors.values()):
            if self._node_actor.journal.is_locked and actor.turn.locked() and actor.connection:
                actor.connection.close(1013, "try again later", keeps_calls=True)

    def share_power(self, power: PowerControl) -> None:
        """Connect the sites' power control, which from now on is told about the stations' events."""
        self._power = power
        self.profiles.slot_of.register(power.slot)

    def _on_wired(self, point_id: str) -> None:
        self._states.update(point_id)
        if self._power is not None:
            self._power.on_wired(point_id)

    def _on_link(self, station: Station) -> None:
        if self._power is not None:
            for connector in station.connectors:
                self._power.on_link(connector.point_id)

    def site_of(self, point_id: str | None) -> str | None:
        """Return the id of the site that a point is in."""
        controller = None if self._power is None else self._power.by_point.get(point_id or "")
        return None if controller is None else controller.limits.site.id

    def limit_w(self, point_id: str) -> int | None:
        """Return the power that a point's site grants the point now, or None if the point is in no site."""
        slot = self.profiles.slot_of(point_id)
        return None if slot is None else slot.share(self._clock.now_ms()).power_w

    def on_report(self, actor: StationActor, report: TransactionReport, payload: Json) -> None:
        """Pass the readings, charging state or end in a station's report to the power control of the point's site."""
        if self._power is None or not self._power.by_point:
            return
        for connector in actor.record.connectors:
            slot = self._power.slot(connector.point_id)
            watch = self._power.watch(connector.point_id)
            if slot is None or watch is None or report.connector not in (None, connector.connector):
                continue
            sessions = filter(None, (slot.point.session, *slot.point.open_sessions.values()))
            if report.connector is None and all(one.transaction_id != report.transaction_id for one in sessions):
                continue
            if report.phase is Phase.ENDED:
                watch.on_end(report.reason)
                continue
            if report.charging_state is not None:
                watch.on_status(report.charging_state)
            if report.phase is Phase.STARTED:
                continue
            if (reading := _reading_of(report, payload, is_ac=slot.is_ac)) is not None:
                self._power.on_reading(connector.point_id, reading)
            elif report.is_suspended_by_car:
                self._power.on_car_stopped(connector.point_id)

    def on_car_stopped(self, point_id: str) -> None:
        """Tell the power control that the car at a point draws no power although allowed to."""
        if self._power is not None:
            self._power.on_car_stopped(point_id)

    def repeat_limit(self, point_id: str) -> None:
        """Have the power control send the limit of a point's session again."""
        if self._power is not None:
            self._power.repeat(point_id)

    def start(self) -> None:
        """Start the components.

        Stations get time to connect, and drivers who had started by app get time to plug in.
        """
        self._states.start()
        self.history.start()
        self.withdrawals.start()
        self._app_tags.replace_app_cards(self._clock.now_ms() + RESERVE_AHEAD_MS)
        for point_id in self.registry.connectors:
            point = self._node_actor.point(point_id)
            if point is not None and point.session is not None and point.session.station_id is None:
                self.instructions.on_recovered(point_id, point.session.id)
                self.instructions.await_plug_in(point, point.session)
            sessions = () if point is None else (point.session, point.ended_session, *point.open_sessions.values())
            if any(session is not None and session.tariff_id is not None for session in sessions):
                self.later(0, partial(self._report_silence, self.actor(self.registry.connectors[point_id][0])))

    def close(self) -> None:
        """Write the waiting records of the stations' history, close all connections, and cancel the tasks."""
        self.history.close()
        super().close()

    async def _report_silence(self, actor: StationActor, backlog: asyncio.Task[None] | None = None) -> None:
        """Stop the idle fees of a disconnected station, once ``backlog`` has handled the station's last messages.

        If the points are busy, the station's next message stops the fees.
        """
        if backlog is not None:
            await asyncio.wait([backlog])
        async with actor.turn:
            if actor.connection is None and not actor.is_deleted:
                with suppress(TryLater):
                    await actor.states.on_silence(actor.heard_ms)

    def connect(self, station_id: str, version: Version, link: Link, certificate_name: str | None = None) -> Connection:
        """Begin a connection, and close an older connection of the same station. Raises ``NodeBusy``.

        A station that has presented a certificate needs it from then on: OCPP allows no way back to a lower security profile.
        """
        self._node_actor.journal.check_unlocked()  # repeated messages would pile up for as long as the lock lasts
        if not self.registry.certificate_fits(station_id, certificate_name):
            raise NodeBusy("the station's certificate name has changed during the handshake")
        station = self.registry.welcome(station_id, self.connected(), self._forget)
        station = replace(station, certificate_name=certificate_name)
        actor = self.actor(station_id)
        dialect: Dialect = Dialect16() if version is Version.V1_6 else Dialect201(version)
        actor.certificate_name = certificate_name
        connection = actor.connect(
            dialect, link if self._lease is None else _LeasedLink(link, self._lease), self.new_id
        )
        actor.cards.on_connected(actor.heard_ms, station.last_seen_ms or 0)
        now_ms = actor.cards.connected_ms
        is_back = station.last_seen_ms is not None and station.last_seen_ms < self.history.started_ms
        self.history.add(station_id, EventKind.CONNECTION, "connected-after-start" if is_back else "connected")
        self.history.on_connected(station_id)
        self.registry.note(replace(station, protocol=version.value, last_seen_ms=now_ms))
        self._on_link(station)
        if station.registration is Registration.ACCEPTED:
            self._states.update_station(station_id)
            self._clock.call_at_ms(now_ms + QUIET_MS, lambda: self._after_quiet(actor, connection))
        return connection

    def _forget(self, station_id: str) -> None:
        self.actors.pop(station_id).is_deleted = True
        self.history.forget(station_id)
        self._sampling.forget(station_id)

    def _after_quiet(self, actor: StationActor, connection: Connection) -> None:
        """Mark an accepted station as ready, once it has had time to boot and to report by itself."""
        if connection.ended.done() or actor.record.registration is not Registration.ACCEPTED:
            return
        actor.be_ready(connection)
        if actor.booted_as is not None:  # it may have been offline when it was accepted
            self.later(0, partial(self.boot_again, actor.id))
        if actor.id in self._seen_before:
            self.later(0, partial(self._ask_statuses, actor, connection, actor.record))

    async def boot_again(self, station_id: str) -> None:
        """Trigger a boot to tell a station of a new registration, unless the station has booted since the change."""
        actor = self.actors.get(station_id)
        if actor is not None and actor.booted_as is not actor.record.registration:
            await self.call(station_id, _BOOT)

    async def _ask_statuses(self, actor: StationActor, connection: Connection, station: Station) -> None:
        """Ask for the connector states that the node lost in its restart.

        A reconnecting station reports only changes.
        """
        while 0 < (wait_ms := actor.status_ms + QUIET_MS - self._clock.now_ms()) <= QUIET_MS:
            await self._clock.sleep_s(wait_ms / 1000)  # it is reporting them, one by one
        connectors = [connector.connector for connector in station.connectors]
        was_unavailable = any(point.station_state is StationState.UNAVAILABLE for point in actor.connectors.points())
        if was_unavailable and connection.version is Version.V1_6:
            connectors.insert(0, 0)  # the whole station may be
        for connector in connectors:
            if actor.has_booted or connection.ended.done():
                return
            is_missing = connector not in actor.status
            if is_missing and await self.outcome(actor.id, actor.dialect.ask_status(connector)) is None:
                break  # each call without a response delays the others
        await self._clock.sleep_s(_REPORT_S)
        if not connection.ended.done():
            self._states.on_reported(actor.id)

    def disconnected(self, station_id: str, connection: Connection) -> None:
        """Handle the end of a station's connection."""
        connection.end()
        actor = self.actors.get(station_id)
        if actor is None:  # it was deleted
            return
        if actor.connection is connection:
            actor.connection = None
            self.history.add(station_id, EventKind.CONNECTION, "disconnected", connection.close_reason)
            self.history.on_disconnected(station_id)
            self._on_link(actor.record)
            if actor.record.registration is Registration.ACCEPTED:
                self._states.on_disconnected(station_id)
            # A message that is still to be handled may yet begin a charge, or show a parked car.
            if connection.backlog is not None or any(actor.states.sessions()) or any(actor.states.at_bays()):
                self.later(0, partial(self._report_silence, actor, connection.backlog))
        if not self._is_closed and actor.connection is None:  # afterwards nothing is written
            self.registry.note(replace(actor.record, last_seen_ms=self._clock.now_ms()))

    async def delete(self, actor: StationActor) -> None:
        """Free a station's points and forget the station.

        The caller holds the actor's ``turn``. Raises ``NodeBusy``.
        """
        _hang_up(actor)  # so that nothing starts by app
        try:
            await actor.connectors.release_points()
        except TryLater as error:
            raise NodeBusy(f"the points of {actor.id} are busy") from error
        _hang_up(actor)  # it may have connected again
        for connector in actor.record.connectors:
            if self.registry.connectors.get(connector.point_id, (actor.id, 0))[0] == actor.id:
                self.instructions.forget(connector.point_id)
        self._forget(actor.id)
        self._seen_before.discard(actor.id)
        await self.registry.delete(actor.id)

    def on_cards_changed(self, driver_id: str) -> None:
        """Send a driver's reservations to the stations again, because a station reserves a connector for one card."""
        self.instructions.on_cards_changed(driver_id)

    def point_charging_with(self, card: Card) -> str | None:
        """Return a point at which a card is charging, or at which the card's driver has just started by app."""
        for point in self._node_actor.points():
            if (session := point.session) is not None:
                is_starting = session.station_id is None and point.id in self.registry.connectors
                if session.id_tag == card.id_tag or (is_starting and session.driver_id == card.driver_id):
                    return point.id
        return None

    def is_offline(self, point_id: str) -> bool:
        """Whether a point has a station that is not connected, or may not charge."""
        place = self.registry.connectors.get(point_id)
        return point_id in self.registry.closed if place is None else self.actor(place[0]).connection is None

    def _why_not_ready(self, point: Point) -> str | None:
        """Return why a start by app would not reach a car at a connected station, or None if it would."""
        if self._forgotten.is_doubted(point):
            return "the station hasn't reported the end of the last charge; try again in half a minute"
        if point.station_state is StationState.UNAVAILABLE and point.out_of_service is None:
            return "the station reports the connector as unavailable; choose another point"
        return None

    def _connector_of(self, point_id: str) -> tuple[StationActor, int, Point] | None:
        place = self.registry.connectors.get(point_id)
        point = self._node_actor.point(point_id)
        return None if place is None or point is None else (self.actor(place[0]), place[1], point)

    def connected(self) -> Iterable[str]:
        """Return the ids of the stations that are connected."""
        return (station_id for station_id, actor in self.actors.items() if actor.connection is not None)

    def actor(self, station_id: str) -> StationActor:
        """Return a station's actor, creating the actor on first use."""
        if station_id not in self.actors:
            self.actors[station_id] = StationActor(
                station_id,
                self.registry,
                self._node_actor,
                self._store,
                self._clock,
                self._ask,
                self,
                self.history,
                self._open_alert,
            )
        return self.actors[station_id]

    def on_ready(self, station: Station) -> None:
        """Bring a station up to date after connection and acceptance, or after a change by the operator."""
        if (actor := self.actors.get(station.id)) is not None:
            self._sampling.on_ready(actor)
        for connector in station.connectors:
            self.instructions.on_ready(
                connector.point_id, may_be_inoperative=connector.connector in station.inoperative
            )
            if (place := self._connector_of(connector.point_id)) is not None and place[0].id == station.id:
                self._forgotten.on_ready(*place)
        self.withdrawals.on_ready(station.id)
        self._on_link(station)

    def on_boot(self, station: Station) -> None:
        """Pass a station's boot on to the components: the station may have forgotten transactions and settings."""
        self.actor(station.id).connectors.on_boot()
        self._sampling.on_boot(station.id)
        self._states.on_reported(station.id)
        self._on_link(station)
        for connector in station.connectors:
            if (place := self._connector_of(connector.point_id)) is not None and place[0].id == station.id:
                self._forgotten.on_boot(*place)

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Pass the points' committed events to the components that instruct and watch the stations."""
        if not (connectors := self.registry.connectors):
            return
        for journal_event in events:
            if journal_event.point_id in connectors:
                self._on_event(journal_event.point_id, journal_event.event)

    def _on_event(self, point_id: str, event: object) -> None:
        """Pass on a committed event of a point that has a station."""
        # 1. A station's display shows the running cost of a charge with a tariff.
        if isinstance(event, SessionStateChanged) or (isinstance(event, SessionStarted) and event.tariff_id):
            self._costs.watch(self.actor(self.registry.connectors[point_id][0]))

        # 2. These events only record what the station has reported, so the station needs no instruction.
        if isinstance(event, (SessionMetered, SessionStateChanged, SessionClockNoted, StationStateChanged)):
            return

        # 3. A session has begun, which may use up an app's tag; or a session's last reading has come after its end.
        if isinstance(event, (SessionStarted, SessionAttached, SessionRecorded)) and event.station_id is not None:
            self._app_tags.on_used(event.station_id, point_id, event.id_tag, event.transaction_id)
        if isinstance(event, SessionStarted) and (place := self._connector_of(point_id)) is not None:
            self._forgotten.on_started(*place)
        if isinstance(event, SessionSettled) and (point := self._node_actor.point(point_id)) is not None:
            self._states.on_late_reading(point, event.session_id)

        # 4. Tell the station what the point now wants. A late reading changes that only by ending a pending stop.
        if not isinstance(event, SessionSettled) or self.instructions.stops.is_pending(point_id):
            self.instructions.update(point_id)

    def is_charging(self, point_id: str, id_tag: str) -> bool:
        """Whether a card is charging at a point.

        False if the station is offline or shows the connector as available: the transaction may have ended long ago,
        with its end still to be reported.
        """
        point = self._node_actor.point(point_id)
        station_id, connector = self.registry.connectors[point_id]
        actor = self.actors.get(station_id)
        if point is None or point.session is None or actor is None or actor.connection is None:
            return False
        is_over = (
            actor.status.get(connector) == "Available" or actor.transactions.stopping.get(point_id) == point.session.id
        )
        return point.session.id_tag == canonical_tag(id_tag) and not is_over

    def on_status(self, point_id: str) -> None:
        """Pass a connector's new state to the components that track charges, power, states and instructions."""
        if (place := self._connector_of(point_id)) is not None:
            self._forgotten.on_status(*place)
            if self._power is not None and (watch := self._power.watch(point_id)) is not None:
                watch.on_status(place[0].status.get(place[1], ""))
        self._states.on_status(point_id)
        self.instructions.on_status(point_id)

    def check_history(self) -> None:
        """Raise ``TryLater`` if the node's data is outdated, and so may lack transactions that stations have begun."""
        try:
            self._check_history()
        except RequestError as error:
            raise TryLater(str(error)) from error


def _reading_of(report: TransactionReport, payload: Json, *, is_ac: bool) -> Reading | None:
    """Return what a report shows of the connector's power, if anything."""
    flows = [sample for sample in report.samples if sample.power_w is not None or sample.current_ma is not None]
    if not flows:
        return Reading(*report.readings[-1]) if report.readings else None
    at_ms, _, power_w, current_ma, _ = flows[-1]
    at_ms, energy_wh = report.readings[-1] if report.readings else (at_ms, None)
    total_a = current_ma / 1000 if current_ma is not None and is_ac else None
    return Reading(at_ms, energy_wh, *flow_of(payload.get("meterValue", [])), power_w, total_a)


class _LeasedLink:
    """A ``Link`` that closes instead of sending while the lease is invalid.

    The station then reconnects and finds the process that is serving.
    """

    def __init__(self, link: Link, lease: Lease) -> None:
        self._link = link
        self._lease = lease

    def send(self, text: str) -> None:
        if self._lease.is_valid:
            self._link.send(text)
        else:
            self._link.close(1013, "try again later")

    def close(self, code: int, reason: str) -> None:
        self._link.close(code, reason)


def _hang_up(actor: StationActor) -> None:
    if actor.connection is not None:
        actor.connection.close(1000, "the station was deleted")
        actor.connection = None
