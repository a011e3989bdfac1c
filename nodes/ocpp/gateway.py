"""All stations of a node: who is connected, and what they have to do when something happens to their points."""

import asyncio
from collections.abc import Callable, Coroutine, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import DropSession
from nodes.domain.events import SessionMetered, SessionSettled
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import Session
from nodes.domain.station import Registration, Station, canonical_tag
from nodes.errors import NodeBusy, RequestError, StoreError
from nodes.ocpp.connection import Connection, Disconnected, Link, TryLater
from nodes.ocpp.messages import ACCEPTING, Call, Dialect, number_for, status_in
from nodes.ocpp.registry import StationRegistry
from nodes.ocpp.schemas import CallFailed, Version
from nodes.ocpp.station import StationActor
from nodes.ocpp.v16 import Dialect16
from nodes.ocpp.v201 import Dialect201
from nodes.ports import Clock, Store, Timer
from nodes.records import JournalEvent
from nodes.request import Ask, Request

CALL_TIMEOUT_S = 30.0
"""Stations answer within seconds, even over a bad mobile network."""
RESERVE_AHEAD_MS = 900_000
"""A station learns of a reservation this long before its start. Until then everybody may charge there."""
PLUG_IN_S = 180.0
"""How long a driver who starts by app has to plug in. Stations wait one or two minutes (``ConnectionTimeOut``)."""
QUIET_MS = 10_000
"""A station that connects again needn't boot. One that says nothing for that time is ready to take calls."""
_UNINTERESTING = (SessionMetered, SessionSettled)
_ENDED_HERE = ("driver", "window-over", "fault")
"""Reasons of sessions that ended without their station, which has to be told."""


@dataclass(slots=True)
class _Told:
    """What a station has been told about a point."""

    is_inoperative: bool | None = False
    """None: unknown, because it refused, or its answer was lost."""
    session_id: str | None = None
    """The session that it was to begin."""
    stopped: str | None = None
    """The session that it was to end."""
    reservation: tuple[str, int, int] | None = None
    """The reservation that it keeps, its number there, and until when it keeps it."""
    has_old_card: bool = False
    """Whether the card of that reservation may have been deleted."""
    may_have_forgotten: bool = False
    """Whether it has connected again since it was told of that reservation."""
    refused: str | None = None
    """The reservation that it can't keep, until its connector has another state."""
    timer: Timer | None = None
    """Fires when it has to know the next reservation."""


class StationGateway:
    """Connects stations with the points of a node.

    What stations report becomes commands to points (``StationActor``). What happens to points becomes calls to stations: a
    driver starts or stops by app, a window ends, a reservation begins soon or is cancelled, maintenance.
    """

    def __init__(
        self, server: NodeActor, store: Store, clock: Clock, ask: Ask, check_history: Callable[[], None]
    ) -> None:
        """``ask`` sends commands to points. ``check_history`` raises a ``RequestError`` if the node's data is outdated."""
        self.registry = StationRegistry(server.journal, clock, server.recovered_stations, server.recovered_cards)
        self.actors: dict[str, StationActor] = {}
        self._server = server
        self._store = store
        self._clock = clock
        self._ask = ask
        self._check_history = check_history
        self._told: dict[str, _Told] = {}
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._again: set[str] = set()
        self._seen_before = {each.id for each in self.registry.stations.values() if each.last_seen_ms is not None}
        """Stations that have reported the states of their connectors to an earlier process of this node."""
        self._calls = 0
        self._is_closed = False

    def start(self) -> None:
        """Give drivers who had started by app, when the node was stopped, the time to plug in."""
        for point_id in self.registry.connectors:
            point = self._server.point(point_id)
            if point is not None and point.session is not None and point.session.station_id is None:
                self.later(PLUG_IN_S, partial(self._drop, point, point.session))

    def connect(self, station_id: str, version: Version, link: Link, certificate_name: str | None = None) -> Connection:
        """Begin a connection. An older one of the same station is closed. Raises ``NodeBusy``.

        A station that has presented a certificate needs it from then on: OCPP allows no way back to a lower security profile.
        """
        if not self.registry.certificate_fits(station_id, certificate_name):
            raise NodeBusy("the station's certificate name has changed during the handshake")
        station = self.registry.welcome(station_id, self.connected(), self._forget)
        station = replace(station, certificate_name=certificate_name)
        actor = self.actor(station_id)
        if actor.connection is not None:
            actor.connection.close(1000, "the station has connected again")
        dialect: Dialect = Dialect16() if version is Version.V1_6 else Dialect201(version)
        actor.dialect, actor.certificate_name = dialect, certificate_name
        answer, answer_invalid = partial(actor.answer, dialect), partial(actor.answer_invalid, dialect)
        connection = actor.connection = Connection(version, link, answer, self.new_id, answer_invalid)
        actor.knows = None
        now_ms = actor.cards.connected_ms = self._clock.now_ms()
        self.registry.note(replace(station, protocol=version.value, last_seen_ms=now_ms))
        if station.registration is Registration.ACCEPTED:
            self._clock.call_at_ms(now_ms + QUIET_MS, lambda: self._after_quiet(actor, connection))
        return connection

    def _forget(self, station_id: str) -> None:
        self.actors.pop(station_id).is_deleted = True

    def _after_quiet(self, actor: StationActor, connection: Connection) -> None:
        """A station has had the time to boot and to report by itself."""
        if connection.ended.done() or actor.record.registration is not Registration.ACCEPTED:
            return
        actor.be_ready(connection)
        if actor.id in self._seen_before:
            self.later(0, partial(self._ask_statuses, actor, connection, actor.record))

    async def _ask_statuses(self, actor: StationActor, connection: Connection, station: Station) -> None:
        """Ask for the states that the node lost in its restart: a station that connects again reports only what changes."""
        while 0 < (wait_ms := actor.status_ms + QUIET_MS - self._clock.now_ms()) <= QUIET_MS:
            await self._clock.sleep_s(wait_ms / 1000)  # it is reporting them, one by one
        for each in station.connectors:
            if actor.has_booted or connection.ended.done():
                return
            is_missing = each.connector not in actor.status
            if is_missing and await self.outcome(actor.id, actor.dialect.ask_status(each.connector)) is None:
                return  # each call without a response delays the others

    def disconnected(self, station_id: str, connection: Connection) -> None:
        """A connection has ended."""
        connection.end()
        actor = self.actors.get(station_id)
        if actor is None:  # it was deleted
            return
        if actor.connection is connection:
            actor.connection = None
        if not self._is_closed and actor.connection is None:  # afterwards nothing is written
            self.registry.note(replace(actor.record, last_seen_ms=self._clock.now_ms()))

    async def delete(self, actor: StationActor) -> None:
        """Free a station's points and forget it. The caller holds its ``turn``. Raises ``NodeBusy``."""
        _hang_up(actor)  # so that nothing starts by app
        try:
            await actor.connectors.release_points()
        except TryLater as error:
            raise NodeBusy(f"the points of {actor.id} are busy") from error
        _hang_up(actor)  # it may have connected again
        for each in actor.record.connectors:
            if self.registry.connectors.get(each.point_id, (actor.id, 0))[0] == actor.id:
                told = self._told.pop(each.point_id, None)
                if told is not None and told.timer is not None:
                    told.timer.cancel()
        self._forget(actor.id)
        self._seen_before.discard(actor.id)
        await self.registry.delete(actor.id)

    def on_card_deleted(self, driver_id: str) -> None:
        """Tell stations again of a driver's reservations: they keep a connector for one card."""
        for point_id in self._told:
            point = self._server.point(point_id)
            if point is not None and (first := point.first()) is not None and first.driver_id == driver_id:
                self._told[point_id].has_old_card = True
                self._sync(point_id)

    def is_offline(self, point_id: str) -> bool:
        """Whether a point has a station that is not connected, or may not charge."""
        place = self.registry.connectors.get(point_id)
        return point_id in self.registry.closed if place is None else self.actor(place[0]).connection is None

    def connected(self) -> Iterable[str]:
        """Return the ids of the stations that are connected."""
        return (station_id for station_id, actor in self.actors.items() if actor.connection is not None)

    def actor(self, station_id: str) -> StationActor:
        """Return what the node knows of a station while it runs."""
        if station_id not in self.actors:
            self.actors[station_id] = StationActor(
                station_id,
                self.registry,
                self._server,
                self._store,
                self._clock,
                self._ask,
                self,
            )
        return self.actors[station_id]

    def on_ready(self, station: Station) -> None:
        """A station has connected and been accepted, or its operator has changed it: tell it what it has to know."""
        for each in station.connectors:
            told = self._told.get(each.point_id) or _Told()
            if told.timer is not None:
                told.timer.cancel()
            # Maintenance may have ended, and a reservation been cancelled, while it was away.
            is_inoperative = None if each.connector in station.inoperative else False
            self._told[each.point_id] = _Told(is_inoperative, reservation=told.reservation, may_have_forgotten=True)
            self._sync(each.point_id)

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Tell stations what has happened to their points."""
        connectors = self.registry.connectors
        if not connectors:
            return
        for stamped in events:
            if stamped.point_id in connectors and not isinstance(stamped.event, _UNINTERESTING):
                self._sync(stamped.point_id)

    def close(self) -> None:
        """Close all connections. Stations keep what they measure until they can connect again."""
        self._is_closed = True
        for actor in self.actors.values():
            if actor.connection is not None:
                actor.connection.close(1001, "the node is stopping")
        for task in self._tasks.values():
            task.cancel()

    def new_id(self) -> str:
        """Return a message id that no process of this node has used."""
        self._calls += 1
        return f"{self._server.epoch}-{self._calls}"

    def is_charging(self, point_id: str, id_tag: str) -> bool:
        """Whether a card is charging at a point. Where the station is away, or shows the connector as available, the transaction
        may have ended long ago, and its end is reported later.
        """
        point, (station_id, connector) = self._server.point(point_id), self.registry.connectors[point_id]
        actor = self.actors.get(station_id)
        if point is None or point.session is None or actor is None or actor.connection is None:
            return False
        is_over = (
            actor.status.get(connector) == "Available" or actor.transactions.stopping.get(point_id) == point.session.id
        )
        return point.session.id_tag == canonical_tag(id_tag) and not is_over

    def on_status(self, point_id: str) -> None:
        """A connector has a new state, so it may be able to keep a reservation now."""
        if (told := self._told.get(point_id)) is not None and told.refused is not None:
            told.refused = None
            self._sync(point_id)

    def _sync(self, point_id: str) -> None:
        """Compare what a station was told about a point with the point, and tell it the rest."""
        if point_id in self._tasks:
            self._again.add(point_id)
        elif not self._is_closed:
            self._tasks[point_id] = asyncio.get_running_loop().create_task(self._sync_all(point_id))

    async def _sync_all(self, point_id: str) -> None:
        try:
            while True:
                self._again.discard(point_id)
                await self._tell(point_id)
                if point_id not in self._again:
                    break
        except StoreError:
            pass  # the node says why, and stops
        finally:
            del self._tasks[point_id]

    async def _tell(self, point_id: str) -> None:
        place, point = self.registry.connectors.get(point_id), self._server.point(point_id)
        if place is None or point is None:
            return
        station_id, connector = place
        actor, told = self.actor(station_id), self._told.setdefault(point_id, _Told())
        await self._tell_session(actor, connector, point, told)
        if actor.connection is None or not actor.is_ready:
            return
        session = _still_charging(point, station_id)
        if session is not None and session.id != told.stopped and session.transaction_id is not None:
            told.stopped = session.id
            await self.call(actor.id, actor.dialect.stop(session.transaction_id))
        if (is_inoperative := point.maintenance) is not told.is_inoperative:  # it may change during the call
            call = actor.dialect.set_available(connector, is_available=not is_inoperative)
            self._note_inoperative(station_id, connector, may_be=True)
            told.is_inoperative = is_inoperative if await self.call(actor.id, call) else None
            self._note_inoperative(station_id, connector, may_be=told.is_inoperative is not False)
        await self._tell_reservation(actor, connector, point, told)

    def _note_inoperative(self, station_id: str, connector: int, *, may_be: bool) -> None:
        if (station := self.registry.find(station_id)) is not None and not self._is_closed:
            connectors = {*station.inoperative, connector} if may_be else {*station.inoperative} - {connector}
            self.registry.note(replace(station, inoperative=tuple(sorted(connectors))))

    async def _tell_session(self, actor: StationActor, connector: int, point: Point, told: _Told) -> None:
        """Let the station begin a session that was started through the API."""
        session = point.session
        if session is None or session.station_id is not None or told.session_id == session.id:
            return
        told.session_id = session.id
        card = await self.registry.card_of(session.driver_id)
        if actor.connection is None or not await self.call(
            actor.id, actor.dialect.start(connector, card, number_for(session.id))
        ):
            await self._drop(point, session)
        else:
            self.later(PLUG_IN_S, lambda: self._drop(point, session))

    async def _drop(self, point: Point, session: Session) -> None:
        """End a session that the station hasn't begun."""
        if point.session is session and session.station_id is None:
            await self._ask(Request(point.id, DropSession(session.id)))

    async def _tell_reservation(self, actor: StationActor, connector: int, point: Point, told: _Told) -> None:
        """Let the station keep the connector for a reservation that begins soon, and take it back if it is cancelled."""
        wanted = self._soon(point, told)
        kept, has_old_card, told.has_old_card = told.reservation, told.has_old_card, False
        if kept is not None and (wanted is None or kept[0] != wanted.id or has_old_card):
            told.reservation = None
            is_used = point.session is not None and point.session.reservation_id == kept[0]
            if not is_used and self._clock.now_ms() < kept[2]:  # a station forgets what is used or over by itself
                await self.call(actor.id, actor.dialect.cancel_reservation(kept[1]))
        if told.may_have_forgotten:
            told.reservation, told.may_have_forgotten = None, False
        if wanted is None or told.reservation is not None or told.refused == wanted.id:
            return
        card = await self.registry.card_of(wanted.driver_id)
        number, until_ms = number_for(wanted.id), point.no_show_ms(wanted)
        if await self.call(actor.id, actor.dialect.reserve(connector, card, number, until_ms)):
            told.reservation = wanted.id, number, until_ms
        else:
            told.refused = wanted.id

    def _soon(self, point: Point, told: _Told) -> Reservation | None:
        """Return the reservation that the station has to know now. If one comes later, it is looked for again then."""
        if told.timer is not None:
            told.timer.cancel()
        first = point.first()
        if first is None or first.status is not ReservationStatus.RESERVED or point.session is not None:
            return None
        wait_ms = first.start_ms - RESERVE_AHEAD_MS - self._clock.now_ms()
        if wait_ms <= 0:
            return first
        told.timer = self._clock.call_at_ms(first.start_ms - RESERVE_AHEAD_MS, lambda: self._sync(point.id))
        return None

    async def call(self, station_id: str, call: Call) -> bool:
        """Send a call to a station. Returns whether it has accepted."""
        return await self.outcome(station_id, call) is True

    async def outcome(self, station_id: str, call: Call) -> bool | None:
        """Send a call to a station. Returns whether it has accepted; None: it may have, but didn't answer."""
        status = await self.status_of(station_id, call)
        return None if status is None else status in ACCEPTING

    async def status_of(self, station_id: str, call: Call) -> str | None:
        """Send a call to a station. Returns the status in its response, or the code of its error; None: it didn't answer."""
        actor, (action, payload) = self.actors.get(station_id), call
        if actor is None or (connection := actor.connection) is None:
            return "Disconnected"
        try:
            return status_in(await connection.call(action, payload, CALL_TIMEOUT_S, is_lenient=actor.record.lenient))
        except (CallFailed, TimeoutError, Disconnected) as error:
            actor.warnings.warn(f"{action} has failed: {str(error)[:300] or type(error).__name__}")
            return f"error {error.code}" if isinstance(error, CallFailed) else None

    def check_history(self) -> None:
        """See ``StationHost.check_history``."""
        try:
            self._check_history()
        except RequestError as error:
            raise TryLater(str(error)) from error

    def send_later(self, station_id: str, call: Call) -> None:
        """See ``StationHost.send_later``."""

        async def send() -> None:
            await self.call(station_id, call)

        self.later(0, send)

    def later(self, delay_s: float, do: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Do something after that time, unless the node stops."""
        self._calls += 1
        name = f"later {self._calls}"

        async def run() -> None:
            try:
                await self._clock.sleep_s(delay_s)
                await do()
            except StoreError:
                pass  # the node says why, and stops
            finally:
                del self._tasks[name]

        self._tasks[name] = asyncio.get_running_loop().create_task(run())


def _hang_up(actor: StationActor) -> None:
    if actor.connection is not None:
        actor.connection.close(1000, "the station was deleted")
        actor.connection = None


def _still_charging(point: Point, station_id: str) -> Session | None:
    """Return the session that ended at a point while its station goes on, if there is one. When the station has begun the next
    transaction, the one before is over, even if its end was never reported.
    """
    session = point.ended_session
    if session is None or session.station_id != station_id:
        return None
    is_last = point.session is None or point.session.station_id is None
    return session if session.is_open and is_last and session.reason in _ENDED_HERE else None
