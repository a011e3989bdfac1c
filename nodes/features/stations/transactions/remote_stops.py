"""Stops the transactions of sessions that have ended at their points, and retries until the station has stopped.

The transactions to stop are derived from the points' sessions, so pending stops survive a restart of the node.

If a charge's samples have another id than the station was given, the stops alternate between both ids. A stop isn't
repeated once the station shows that it has no such transaction, or begins the next transaction, unless more energy is
reported.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial

from nodes.domain.alerts import AlertKind
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.features.stations.actor import StationActor
from nodes.features.stations.connections.calls import StationCalls
from nodes.features.stations.connectors import IDLE
from nodes.features.stations.ocpp.messages import ACCEPTING
from nodes.ports import Clock
from nodes.util.hooks import Observers

_SWITCH_OFF_S = 5
"""How long a station takes to switch off. Energy that is reported later shows that the station hasn't stopped."""
_PAUSES_S = (15, 30, 60, 120, 300)
"""Pauses between attempts. The last pause is repeated."""


@dataclass(slots=True)
class _Stop:
    """The attempts to stop one session's transaction."""

    session: Session
    attempts: int = 0
    is_waiting: bool = False
    """Whether an attempt, or the pause after it, is under way."""
    was_accepted: bool = False
    is_unknown: bool = False
    """Whether the station has reported the transaction as unknown."""
    reading_wh: int = 0
    """The session's reading after the last attempt, even if that reading isn't billed."""


class RemoteStops:
    """Sends and repeats the remote stops that a node's stations haven't confirmed."""

    def __init__(self, calls: StationCalls, clock: Clock, on_due: Callable[[str], None]) -> None:
        """``on_due`` is called with the id of a point whose stop has to be repeated."""
        self.on_answered: Observers[[str, str]] = Observers()
        """Called with a session's id, and the status with which its station has answered a stop."""
        self._calls = calls
        self._on_due = on_due
        self._clock = clock
        self._stops: dict[str, _Stop] = {}
        """The unconfirmed stops, by point."""

    def is_pending(self, point_id: str) -> bool:
        """Whether a point has a stop that the station hasn't confirmed."""
        return point_id in self._stops

    def end_pause(self, point_id: str) -> None:
        """Let the next attempt be made at once: the station has connected again."""
        if (stop := self._stops.get(point_id)) is not None:
            self._stops[point_id] = replace(stop, is_waiting=False)

    async def tell(self, actor: StationActor, connector: int, point: Point) -> None:
        """Send a stop, if one is due."""
        session = _still_charging(point, actor.id)
        stop = self._stops.get(point.id)
        if stop is not None and (session is None or session.id != stop.session.id):
            actor.warnings.withdraw(_may_flow(stop.session))
            del self._stops[point.id]
        if session is None or session.transaction_id is None:
            return
        stop = self._stops.setdefault(point.id, _Stop(session))
        if actor.connection is None or not actor.is_ready:
            if actor.connection is None and not stop.attempts:
                actor.warnings.warn(f"{_may_flow(session)}: the station is offline. It is stopped when it connects")
        elif not stop.is_waiting and _needs_stop(stop, actor, connector):
            stop.is_waiting = True
            stop.attempts += 1
            name = _id_to_stop(actor, session, stop.attempts)
            status = await self._calls.status_of(actor.id, actor.dialect.stop(name))
            if status is not None:
                self.on_answered(session.id, status)
            if status not in ACCEPTING or stop.was_accepted:
                actor.warnings.warn(f"{_may_flow(session)}: {_failure(status)}. The stop is repeated")
                alert = (
                    f"{_may_flow(session)}, because the station hasn't carried out the stop. Stop the charge on site"
                )
                actor.warnings.alert(alert, session.id, AlertKind.STOP_MISSING)
            stop.was_accepted |= status in ACCEPTING
            self._calls.later(_SWITCH_OFF_S, partial(self._pause, actor, connector, stop, status))

    async def _pause(self, actor: StationActor, connector: int, stop: _Stop, status: str | None) -> None:
        """Wait until the next attempt is due. A station that has rejected the stop may not know the transaction."""
        session = stop.session
        stop.reading_wh = session.reading_wh
        if status == "Rejected" and session.is_open:
            stop.is_unknown = await self._calls.is_running(actor, connector, session) is False
        await self._clock.sleep_s(_PAUSES_S[min(stop.attempts, len(_PAUSES_S)) - 1] - _SWITCH_OFF_S)
        if self._stops.get(session.point_id) is not stop:
            return
        stop.is_waiting = False
        if _needs_stop(stop, actor, connector):
            self._on_due(session.point_id)
        else:
            actor.warnings.withdraw(_may_flow(session))


def _id_to_stop(actor: StationActor, session: Session, attempt: int) -> str:
    """Return the transaction id for an attempt to stop.

    If a station's samples have another id than it was given, the station may know either id, so the attempts alternate.
    """
    assert session.transaction_id is not None
    return (
        session.transaction_id if attempt % 2 else actor.transactions.id_at_station(session) or session.transaction_id
    )


def _needs_stop(stop: _Stop, actor: StationActor, connector: int) -> bool:
    """Whether a stop has to be sent or repeated, given the connector's state.

    A station of OCPP 2.0.1 may keep a stopped transaction until the cable is pulled, and is ``Occupied`` meanwhile. The
    stop is still repeated if the transaction's last state is ``Charging``, or if the transaction has had no report
    since the node started: the next reading, which would show that energy flows, may come much later.
    """
    if not stop.attempts or stop.session.reading_wh != stop.reading_wh:
        return True
    status = actor.status.get(connector)
    state = actor.states.last_reported.get(stop.session.transaction_id or "")
    is_kept = status == "Occupied" and stop.was_accepted and state not in ("Charging", None)
    return not (status in IDLE or stop.is_unknown or is_kept)


def _still_charging(point: Point, station_id: str) -> Session | None:
    """Return the session that has ended at a point while the station is still charging, if there is one.

    Once the station has begun the next transaction, the previous transaction is over, even if its end was never
    reported.
    """
    if point.session is not None and point.session.station_id is not None:
        return None
    last = point.ended_session
    if last is None or last.station_id is None:  # a start by app that never began has followed it
        last = max(point.open_sessions.values(), key=lambda session: session.started_ms, default=None)
    return last if last is not None and last.station_id == station_id and last.stop_pending else None


def _may_flow(session: Session) -> str:
    return f"session {session.id} has ended, but energy may still flow at {session.point_id}"


def _failure(status: str | None) -> str:
    if status in ACCEPTING:
        return "the station has accepted the stop before, and not carried it out"
    return "the station hasn't answered the stop" if status is None else f"the stop has failed ({status[:60]})"
