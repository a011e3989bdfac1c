"""Instructs stations when their points change: start, stop, reserve a connector, or switch a connector off."""

import math
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import DropSession, ReportChargeState
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import ChargeState, Session
from nodes.features.stations.actor import StationActor
from nodes.features.stations.cards.app_tags import AppTags
from nodes.features.stations.connections.calls import StationCalls
from nodes.features.stations.ocpp.messages import ACCEPTING, number_for
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.transactions.delivery import has_delivered
from nodes.features.stations.transactions.remote_stops import RemoteStops
from nodes.ports import Clock, Timer
from nodes.requests.request import Ask, Request
from nodes.util.hooks import Observers
from nodes.util.own_commands import ask_until_decided

RESERVE_AHEAD_MS = 900_000
"""A station learns of a reservation this long before its start. Until then everybody may charge there."""
PLUG_IN_S = 180.0
"""How long a driver who starts by app has to plug in. Stations wait one or two minutes (``ConnectionTimeOut``)."""
_DRIVER_WAITS_S = 180.0
"""A start that is older than this isn't sent again: its driver may have left, and would pay for the next car."""
_REPEAT_S = 2.0
"""Minimum interval at which a driver's repeated starts are sent to the station."""
_QUEUE_S = 3.0
"""Time without a queued report after which a start is sent again. Stations send their queues without pauses."""


@dataclass(slots=True)
class _Told:
    """The instructions that a station has received about a point."""

    is_inoperative: bool | None = False
    """Whether the connector was switched off. None: unknown, because the station refused or its response was lost."""
    session_id: str | None = None
    """The session that the station was told to begin."""
    reservation: tuple[str, int, int] | None = None
    """The reservation held by the station: the id, the number at the station, and the expiry time."""
    has_old_card: bool = False
    """Whether the card of ``reservation`` may have been changed or deleted."""
    may_have_forgotten: bool = False
    """Whether the station has reconnected since it was told of ``reservation``."""
    refused: str | None = None
    """The id of a reservation that the station refused. It is sent again when the connector reports a state."""
    timer: Timer | None = None
    """Fires when the next reservation has to be sent to the station."""


class Instructions:
    """Compares each point with the instructions that the station has received, and sends the differences, one call
    at a time.
    """

    def __init__(
        self,
        calls: StationCalls,
        registry: StationRegistry,
        actor_of: Callable[[str], StationActor],
        node_actor: NodeActor,
        clock: Clock,
        ask: Ask,
        app_tags: AppTags,
    ) -> None:
        self.stops = RemoteStops(calls, clock, self.update)
        self.on_start_answered: Observers[[str, str]] = Observers()
        """Called with a session's id, and the status with which its station has answered the start."""
        self._calls = calls
        self._registry = registry
        self._actor_of = actor_of
        self._node_actor = node_actor
        self._clock = clock
        self._ask = ask
        self._app_tags = app_tags
        self._told: dict[str, _Told] = {}
        self._is_outdated: dict[str, bool] = {}
        """Whether the point has changed again during the update, for each point being updated."""
        self._maybe_started: dict[str, str] = {}
        """The last session whose start the station may have received, by point."""
        self._repeated: dict[str, tuple[str, float]] = {}
        """The last session that the driver has started again, and the process time of the repeated start, by point."""

    def on_recovered(self, point_id: str, session_id: str) -> None:
        """Note that an earlier process of the node may have sent the start of a session."""
        self._maybe_started[point_id] = session_id

    def on_ready(self, point_id: str, *, may_be_inoperative: bool) -> None:
        """Send a point's instructions again, because the station may have lost them or missed changes while offline."""
        told = self._told.get(point_id) or _Told()
        self.forget(point_id)
        is_inoperative = None if may_be_inoperative else False
        self._told[point_id] = _Told(is_inoperative, reservation=told.reservation, may_have_forgotten=True)
        self.stops.end_pause(point_id)
        self.update(point_id)

    def on_start_repeated(self, point: Point) -> None:
        """Send a start again that the driver has repeated, if the station hasn't begun the session.

        The station may have stopped waiting for the car.
        """
        session = point.session
        told = self._told.get(point.id)
        if session is None or session.station_id is not None or told is None:
            return
        if self._since_repeated_s(session) >= _REPEAT_S:
            self._repeated[point.id] = session.id, self._clock.monotonic_s()
            told.session_id = None
            self.update(point.id)

    def _since_repeated_s(self, session: Session) -> float:
        """Return how long ago a session's driver repeated the start; infinity if the driver never did."""
        session_id, at_s = self._repeated.get(session.point_id, (None, 0.0))
        return self._clock.monotonic_s() - at_s if session_id == session.id else math.inf

    def on_status(self, point_id: str) -> None:
        """Retry a refused reservation or a pending stop after a connector has reported a state.

        The connector may be able to hold the reservation now, or may be charging after all.
        """
        if (told := self._told.get(point_id)) is not None and told.refused is not None:
            told.refused = None
            self.update(point_id)
        elif self.stops.is_pending(point_id):
            self.update(point_id)

    def on_cards_changed(self, driver_id: str) -> None:
        """Send a driver's reservations to the stations again, because a station reserves a connector for one card."""
        for held in self._node_actor.reservations_of(driver_id):
            told = self._told.get(held.point_id)
            # Without a reservation, its ReserveNow may be under way with the old card.
            if told is not None and (told.reservation is None or told.reservation[0] == held.id):
                told.has_old_card = True
                self.update(held.point_id)

    def forget(self, point_id: str) -> None:
        """Forget what a point's station was told."""
        told = self._told.pop(point_id, None)
        if told is not None and told.timer is not None:
            told.timer.cancel()

    def update(self, point_id: str) -> None:
        """Tell a point's station what has changed."""
        is_running = point_id in self._is_outdated
        self._is_outdated[point_id] = True
        if not is_running:
            self._calls.later(0, lambda: self._update_all(point_id))

    async def _update_all(self, point_id: str) -> None:
        try:
            while self._is_outdated[point_id]:
                self._is_outdated[point_id] = False
                await self._tell(point_id)
        finally:
            del self._is_outdated[point_id]

    async def _tell(self, point_id: str) -> None:
        place = self._registry.connectors.get(point_id)
        point = self._node_actor.point(point_id)
        if place is None or point is None:
            return
        station_id, connector = place
        actor = self._actor_of(station_id)
        await self.stops.tell(actor, connector, point)  # first: a station starts nothing at a connector that charges
        told = self._told.setdefault(point_id, _Told())
        if actor.connection is not None and actor.is_ready:
            await self._take_back_reservation(actor, point, told)  # it would keep others from starting
        await self._tell_session(actor, connector, point, told)
        if actor.connection is None or not actor.is_ready:
            return
        if (is_inoperative := point.maintenance) is not told.is_inoperative:  # it may change during the call
            call = actor.dialect.set_available(connector, is_available=not is_inoperative)
            self._note_inoperative(station_id, connector, may_be=True)
            told.is_inoperative = is_inoperative if await self._calls.call(actor.id, call) else None
            self._note_inoperative(station_id, connector, may_be=told.is_inoperative is not False)
        await self._tell_reservation(actor, connector, point, told)

    def _note_inoperative(self, station_id: str, connector: int, *, may_be: bool) -> None:
        if (station := self._registry.find(station_id)) is not None:
            connectors = {*station.inoperative, connector} if may_be else {*station.inoperative} - {connector}
            self._registry.note(replace(station, inoperative=tuple(sorted(connectors))))

    async def _tell_session(self, actor: StationActor, connector: int, point: Point, told: _Told) -> None:
        """Send the remote start for a session that was started through the API.

        If the connection breaks, the start is sent again on the next connection. The station may reject the second
        start because it has received the first. The station's queue comes first: if the charge has begun and ended
        meanwhile, a second start would begin another charge, for which nobody pays.
        """
        session = point.session
        if session is None or session.station_id is not None or told.session_id == session.id:
            return
        may_be_queued = self._maybe_started.get(point.id) == session.id and actor.connection is not None
        if may_be_queued and not has_delivered(actor, self._clock.now_ms(), _QUEUE_S):
            await self._clock.sleep_s(1)
            self.update(point.id)
            return
        told.session_id = session.id
        age_ms = self._clock.now_ms() - session.started_ms
        waited_s = min(age_ms / 1000, self._since_repeated_s(session))
        if waited_s > _DRIVER_WAITS_S and self._maybe_started.get(point.id) == session.id:
            self.await_plug_in(point, session)  # the station may have begun it, and still report that
            return
        card = await self._app_tags.card_for(actor, point, session.reservation_id, session.driver_id, starts=True)
        if point.session is not session:  # it was stopped meanwhile
            return
        is_repeated = self._maybe_started.get(point.id) == session.id
        connection = actor.connection
        status = None
        if connection is not None:
            self._maybe_started[point.id] = session.id
            actor.cards.permissions.give(card.id_tag)
            status = await self._calls.status_of(actor.id, actor.dialect.start(connector, card, number_for(session.id)))
        if status is not None and (status in ACCEPTING or not is_repeated):
            self.on_start_answered(session.id, status)
        if status not in ACCEPTING and not is_repeated:
            await self._excuse(point, session)
        is_lost = connection is None or connection.ended.done()
        if status in ACCEPTING or is_lost or is_repeated:
            self.await_plug_in(point, session)
        else:
            why = "hasn't answered" if status is None else f"has refused it ({status[:60]})"
            actor.warnings.warn(f"session {session.id}, started by app, has not begun: the station {why}")
            if status is not None:
                self._app_tags.on_refused(actor.id, card.id_tag)
            await self._drop(point, session)

    def await_plug_in(self, point: Point, session: Session) -> None:
        """Set a timer that ends a session started by app, unless the station begins the charge in time."""
        self._calls.later(PLUG_IN_S, partial(self._end_wait, point, session))

    async def _end_wait(self, point: Point, session: Session) -> None:
        while (left_s := PLUG_IN_S - self._since_repeated_s(session)) > 0:
            await self._clock.sleep_s(max(left_s, 1))
        if point.station_state is not None:  # without a car it would have stopped waiting, and be available again
            await self._excuse(point, session)
        await self._drop(point, session)

    async def _excuse(self, point: Point, session: Session) -> None:
        """Note that the station may be at fault if a session gets no car, so that the driver isn't a no-show."""
        if point.session is session and session.is_awaited:
            waiver = Request(point.id, ReportChargeState(session.id, ChargeState.CLEARED))
            await ask_until_decided(self._ask, self._clock, waiver, is_wanted=lambda: session.is_awaited)

    async def _drop(self, point: Point, session: Session) -> None:
        """End a session that the station hasn't begun."""
        if point.session is session and session.station_id is None:
            drop = Request(point.id, DropSession(session.id))
            await ask_until_decided(self._ask, self._clock, drop, is_wanted=lambda: session.station_id is None)

    async def _take_back_reservation(self, actor: StationActor, point: Point, told: _Told) -> None:
        """Cancel a reservation at the station if it was cancelled or moved, or if another driver charges before it.

        A reservation whose card may have changed is cancelled, too.
        """
        wanted = self._soon(point, told)
        kept = told.reservation
        has_old_card = told.has_old_card
        told.has_old_card = False
        to_keep = None if wanted is None else (wanted.id, number_for(wanted.id), point.no_show_ms(wanted))
        if kept is not None and (kept != to_keep or has_old_card):
            told.reservation = None
            is_used = point.session is not None and point.session.reservation_id == kept[0]
            if not is_used and self._clock.now_ms() < kept[2]:  # a station forgets what is used or over by itself
                await self._calls.call(actor.id, actor.dialect.cancel_reservation(kept[1]))

    async def _tell_reservation(self, actor: StationActor, connector: int, point: Point, told: _Told) -> None:
        """Have the station reserve the connector for a reservation that begins soon."""
        await self._take_back_reservation(actor, point, told)
        wanted = self._soon(point, told)
        if told.may_have_forgotten:
            told.reservation = None
            told.may_have_forgotten = False
        if wanted is None or told.reservation is not None or told.refused == wanted.id:
            return
        card = await self._app_tags.card_for(actor, point, wanted.id, wanted.driver_id, starts=False)
        card = replace(card, parent=actor.cards.name_parent(wanted))
        number = number_for(wanted.id)
        until_ms = point.no_show_ms(wanted)
        status = await self._calls.status_of(actor.id, actor.dialect.reserve(connector, card, number, until_ms))
        not_kept = f"connector {connector} isn't kept for reservation {wanted.id}"
        if status in ACCEPTING:
            told.reservation = wanted.id, number, until_ms
            actor.warnings.withdraw(not_kept)
        else:
            told.refused = wanted.id
            why = "wasn't answered" if status is None else f"was refused ({status[:60]})"
            actor.warnings.warn(f"{not_kept}: ReserveNow {why}. Other drivers' cards are refused, but they can plug in")

    def _soon(self, point: Point, told: _Told) -> Reservation | None:
        """Return the reservation that the station has to know now. For a later reservation, a timer is set."""
        if told.timer is not None:
            told.timer.cancel()
        first = point.first()
        if first is None or first.status is not ReservationStatus.RESERVED or point.session is not None:
            return None
        wait_ms = first.start_ms - RESERVE_AHEAD_MS - self._clock.now_ms()
        if wait_ms <= 0:
            return first
        told.timer = self._clock.call_at_ms(first.start_ms - RESERVE_AHEAD_MS, lambda: self.update(point.id))
        return None
