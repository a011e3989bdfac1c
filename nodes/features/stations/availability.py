"""Keeps each point's ``station_state`` up to date, so that a point at which nobody can charge isn't offered as free.

The state is an event of the point: it gets a version, and reaches other nodes and clients like every other change.
"""

from functools import partial

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import ReportStationState
from nodes.domain.point import Point, StationState
from nodes.features.stations.connections.calls import StationCalls
from nodes.features.stations.connectors import IN_USE
from nodes.features.stations.registry import StationRegistry
from nodes.ports import Clock, Timer
from nodes.requests.request import Ask, Request

_GRACE_S = 20.0
"""How long a station may take to connect again, after a lost connection or the node's start."""
_CHANGES_AT_ONCE = 10
_CHANGE_EVERY_S = 30.0
"""Rate limit on a point's state changes, so that a flapping station can't fill the journal.

After a burst of ``_CHANGES_AT_ONCE``, one change is written per this interval. A free point is always marked as not
free at once.
"""
_RETRY_S = 1.0
_SWITCH_OFF_MS = 5_000
_FLOWS_S = 900.0
"""How long a point counts as occupied after energy was reported past the end of its session.

This is longer than stations take between readings.
"""
_WITH_CAR = (*IN_USE, "Preparing", "Finishing")


class StationStates:
    """Derives the state of points from their stations' connections and connectors."""

    def __init__(
        self, calls: StationCalls, registry: StationRegistry, node_actor: NodeActor, clock: Clock, ask: Ask
    ) -> None:
        self._calls = calls
        self._registry = registry
        self._node_actor = node_actor
        self._clock = clock
        self._ask = ask
        self._awaited: dict[str, object] = {}
        """Stations in the grace period after a lost connection, each with a token that identifies the loss."""
        self._flowing: dict[str, Timer] = {}
        """Points whose last session draws energy after its end, each with an expiry timer.

        These points count as occupied, whatever the connector's state was before.
        """
        self._recovered: dict[tuple[str, tuple[str, int] | None], StationState | None] = {}
        """The states left by an earlier process, by point and connector."""
        self._unreported: set[str] = set()
        """Stations of an earlier process that have neither booted nor been asked for their connectors' states."""
        self._writing: set[str] = set()
        self._waiting: set[str] = set()
        """Points whose state change is delayed by the rate limit."""
        self._rested_s: dict[str, float] = {}
        """The process time from which each point may change ``_CHANGES_AT_ONCE`` times again."""

    def start(self) -> None:
        """Recover the points' states at the node's start, and give known stations a grace period to reconnect."""
        for station in self._registry.stations.values():
            if station.last_seen_ms is not None:
                self._unreported.add(station.id)
                self.on_disconnected(station.id)
        for point in self._node_actor.points():
            if point.station_state is not None:
                self._recovered[point.id, self._registry.connectors.get(point.id)] = point.station_state
            self.update(point.id)

    def on_disconnected(self, station_id: str) -> None:
        """Start the grace period in which the points of a disconnected station keep their states."""
        loss = self._awaited[station_id] = object()
        self._calls.later(_GRACE_S, partial(self._end_grace, station_id, loss))

    async def _end_grace(self, station_id: str, loss: object) -> None:
        if self._awaited.get(station_id) is loss:
            del self._awaited[station_id]
            self.update_station(station_id)

    def on_reported(self, station_id: str) -> None:
        """Update the points of a station that has booted, or has had time to report the requested states."""
        self._unreported.discard(station_id)
        self.update_station(station_id)

    def on_late_reading(self, point: Point, session_id: str) -> None:
        """Update a point after its ended session got a new reading, or the station reported that session's end."""
        last = point.ended_session
        now_ms = self._clock.now_ms()
        if last is None or last.id != session_id or point.session is not None:
            return
        read_ms = last.metered_ms or 0
        if not last.is_open:
            self.on_status(point.id)
        elif read_ms > (last.ended_ms or 0) + _SWITCH_OFF_MS and now_ms - read_ms < _FLOWS_S * 1000:
            if (timer := self._flowing.get(point.id)) is not None:
                timer.cancel()
            self._flowing[point.id] = self._clock.call_later_s(_FLOWS_S, partial(self.on_status, point.id))
            self.update(point.id)

    def on_status(self, point_id: str) -> None:
        """Update a point from the connector's state, discarding any state inferred from late readings."""
        if (timer := self._flowing.pop(point_id, None)) is not None:
            timer.cancel()
        self.update(point_id)

    def update_station(self, station_id: str) -> None:
        """Bring the states of a station's points up to date."""
        station = self._registry.find(station_id)
        for connector in () if station is None else station.connectors:
            self.update(connector.point_id)

    def update(self, point_id: str) -> None:
        """Bring a point's state up to date."""
        point = self._node_actor.point(point_id)
        if point is None or point_id in self._writing or self._state_of(point) is point.station_state:
            return
        now_s = self._clock.monotonic_s()
        rested_s = max(now_s, self._rested_s.get(point_id, now_s))
        wait_s = rested_s - now_s - _CHANGES_AT_ONCE * _CHANGE_EVERY_S
        if wait_s < _RETRY_S or point.station_state is None:
            self._rested_s[point_id] = rested_s + _CHANGE_EVERY_S
            self._writing.add(point_id)
            self._calls.later(0, partial(self._write, point))
        elif point_id not in self._waiting:
            self._waiting.add(point_id)
            self._calls.later(wait_s, partial(self._end_wait, point_id))

    async def _end_wait(self, point_id: str) -> None:
        self._waiting.discard(point_id)
        self.update(point_id)

    async def _write(self, point: Point) -> None:
        try:
            while (await self._ask(Request(point.id, ReportStationState(self._state_of(point))))).status >= 400:
                await self._clock.sleep_s(_RETRY_S)  # the node is busy
        finally:
            self._writing.discard(point.id)
        self.update(point.id)

    def _state_of(self, point: Point) -> StationState | None:
        place = self._registry.connectors.get(point.id)
        if place is None:
            return StationState.OFFLINE if point.id in self._registry.closed else None
        station_id, connector = place
        actor = self._calls.actors.get(station_id)
        if actor is None or actor.connection is None:
            return point.station_state if station_id in self._awaited else StationState.OFFLINE
        if point.id in self._flowing:
            return StationState.OCCUPIED
        before = self._recovered.get((point.id, place))
        if before is StationState.OFFLINE and station_id in self._unreported and connector not in actor.status:
            return before  # a car may be there
        return _of_connector(actor.status.get(connector), actor.status.get(0), before)


def _of_connector(status: str | None, of_station: str | None, before: StationState | None) -> StationState | None:
    """Return the ``StationState`` for the OCPP states of a connector and of its connected station.

    After the node's restart, a connector's state is unknown until the station reports it. Meanwhile the previous state,
    ``before``, holds.
    """
    if "Unavailable" in (status, of_station):
        return StationState.UNAVAILABLE
    if status is not None:
        return StationState.OCCUPIED if status in _WITH_CAR else None
    holds = before is StationState.OCCUPIED or (before is StationState.UNAVAILABLE and of_station is None)
    return before if holds else None
