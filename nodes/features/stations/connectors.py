"""The connectors of a station: states, assigned charging points, and commands to the points."""

from collections.abc import Iterator
from dataclasses import replace

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import (
    BeginTransaction,
    ClearFault,
    DropSession,
    NoteClock,
    ReportChargeState,
    ReportFault,
    ReportTransaction,
)
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.domain.stations.station import Station
from nodes.features.stations.ocpp.connection import TryLater
from nodes.features.stations.ocpp.messages import (
    StatusReport,
)
from nodes.features.stations.registry import StationRegistry
from nodes.ports import Clock
from nodes.requests.request import Ask, Request
from nodes.responses.problems import KEY_REUSED, is_problem
from nodes.responses.response import Response
from nodes.util.own_commands import ask_until_decided

_FAULT = "station: "
"""Prefix of a fault that a station has reported. The station's reports clear only faults with this prefix."""
_TRIES = 5
IN_USE = ("Charging", "SuspendedEV", "SuspendedEVSE", "Occupied")
"""States of a connector that may have a transaction."""
CHARGING = ("Charging", "SuspendedEV", "SuspendedEVSE")
"""States of a connector with a transaction. OCPP 2.0.1 has no such states."""
IDLE = ("Available", "Reserved", "Preparing", "Finishing", "Unavailable")
"""States of a connector that has no transaction."""
_OF_EVSE = ("Occupied", "Reserved", "Available", "Faulted", "Unavailable")
"""States of an EVSE by priority. An EVSE has the first state in this list that any plug has."""
_PLUGS_MAX = 16
_WAITED_MS = 20_000
"""Minimum age of a start by app before a return to ``Available`` ends its session.

Stations wait longer than this for a car, so an earlier return belongs to the previous driver.
"""


class Connectors:
    """Tracks the states and faults of a station's connectors, and sends commands to the connectors' points."""

    def __init__(
        self, station_id: str, registry: StationRegistry, node_actor: NodeActor, clock: Clock, ask: Ask
    ) -> None:
        """``ask`` sends commands to points."""
        self.id = station_id
        self.status: dict[int, str] = {}
        """OCPP's state of each connector; 0 is the whole station."""
        self._registry = registry
        self._node_actor = node_actor
        self._clock = clock
        self._ask = ask
        self._faults: dict[int, str] = {}
        """The fault that the station has reported, by connector."""
        self._plugs: dict[int, dict[int, StatusReport]] = {}
        """The last report of each plug, by EVSE."""

    @property
    def record(self) -> Station:
        """The station's record."""
        station = self._registry.find(self.id)
        assert station is not None, f"{self.id} is no station"
        return station

    def points(self) -> list[Point]:
        """Return the points of all connectors."""
        points = (self._node_actor.point(connector.point_id) for connector in self.record.connectors)
        return [point for point in points if point is not None]

    def open_sessions(self) -> Iterator[Session]:
        """Yield the sessions whose end the station has yet to report."""
        for point in self.points():
            for session in (point.session, *point.open_sessions.values()):
                if session is not None and session.station_id == self.id:
                    yield session

    def point(self, connector: int | None) -> Point | None:
        """Return the point of a connector.

        ``connector=None`` means the station's only connector, if it has just one.
        """
        if connector is None:
            known = {mapping.connector for mapping in self.record.connectors} | (self.status.keys() - {0})
            if len(known) != 1:
                return None
            (connector,) = known
        point_id = self.record.point_of(connector)
        return None if point_id is None else self._node_actor.point(point_id)

    def number_of(self, point_id: str) -> int | None:
        """Return the number of a point's connector."""
        return next(
            (connector.connector for connector in self.record.connectors if connector.point_id == point_id), None
        )

    def status_of(self, point_id: str) -> str | None:
        """Return the reported state of a point's connector, or None without a report."""
        connector = self.number_of(point_id)
        return None if connector is None else self.status.get(connector)

    async def report(self, report: StatusReport) -> list[Point]:
        """Record a connector's state, and return the points that the state affects."""
        if 0 < report.plug <= _PLUGS_MAX:
            plugs = self._plugs.setdefault(report.connector, {})
            plugs[report.plug] = report
            report = min(plugs.values(), key=lambda plug: _OF_EVSE.index(plug.status))
        has_given_up = self.status.get(report.connector) == "Preparing" and report.status == "Available"
        self.status[report.connector] = report.status
        if report.fault is None:
            self._faults.pop(report.connector, None)
        else:
            self._faults[report.connector] = report.fault
        concerned = []
        for connector in self.record.connectors:
            point = self._node_actor.point(connector.point_id)
            if point is not None and report.connector in (0, connector.connector):
                await self._apply_fault(point, connector.connector)
                if has_given_up:
                    await self._drop_unused(point)
                concerned.append(point)
        return concerned

    def on_boot(self) -> None:
        """Forget that the whole station was unavailable or faulty.

        Some stations report only their connectors after a restart.
        """
        if self.status.get(0) in ("Unavailable", "Faulted"):
            self.status[0] = "Available"
            self._faults.pop(0, None)

    async def _drop_unused(self, point: Point) -> None:
        """End a session that was started by app, once the station has stopped waiting for the car."""
        session = point.session
        if (
            session is not None
            and session.station_id is None
            and session.started_ms + _WAITED_MS <= self._clock.now_ms()
        ):
            drop = Request(point.id, DropSession(session.id))
            await ask_until_decided(self._ask, self._clock, drop, is_wanted=lambda: session.station_id is None)

    async def _apply_fault(self, point: Point, connector: int) -> None:
        """Put a point out of order while its connector is faulty, and clear the fault afterwards.

        The fault waits while a transaction runs, because only the station ends a transaction.
        """
        fault = self._faults.get(connector) or self._faults.get(0)
        is_charging = point.session is not None and point.session.station_id == self.id
        if fault is not None and not is_charging:
            await self.command(point.id, ReportFault(_FAULT + fault))
        elif fault is None:
            await self.clear_fault(point)

    async def clear_fault(self, point: Point) -> None:
        """Clear a point's fault, if a station has reported that fault."""
        if point.fault is not None and point.fault.startswith(_FAULT):
            await self.command(point.id, ClearFault())

    async def apply_waiting_fault(self, point: Point) -> None:
        """Apply a fault that has waited for the end of a transaction, unless the point is another station's by now."""
        station_id, connector = self._registry.connectors.get(point.id, (None, 0))
        if station_id == self.id and self._faults:
            await self._apply_fault(point, connector)

    def _waiting_fault(self, point_id: str) -> str | None:
        """Return the fault of a point's connector, unless the point is another station's by now."""
        station_id, connector = self._registry.connectors.get(point_id, (None, 0))
        fault = self._faults.get(connector) or self._faults.get(0)
        return _FAULT + fault if fault is not None and station_id == self.id else None

    async def release_points(self) -> None:
        """End the station's active sessions at their last reading, and clear its faults. Raises ``TryLater``.

        The sessions get no ``stop_reason``, so a station that is added again can still complete their bills.
        """
        for point in list(self._node_actor.points()):
            if (session := point.session) is not None and session.station_id == self.id:
                assert session.transaction_id is not None
                ended_ms = self._clock.now_ms()
                await self.command(point.id, ReportTransaction(self.id, session.transaction_id, ended_ms=ended_ms))
        for point in self.points():
            if self._registry.connectors.get(point.id, (self.id, 0))[0] == self.id:
                await self.clear_fault(point)

    async def command(
        self,
        point_id: str,
        command: BeginTransaction | ReportTransaction | ReportChargeState | NoteClock | ReportFault | ClearFault,
    ) -> Response:
        """Send a command to a point, retrying while the node is busy.

        Raises ``TryLater`` if the command still fails, so that the station repeats its message.
        """
        if self._faults and isinstance(command, ReportTransaction):
            command = replace(command, fault=self._waiting_fault(point_id))
        request = Request(point_id, command, _key_of(command))
        response = await ask_until_decided(self._ask, self._clock, request, retries_max=_TRIES)
        # A key names one shift of a session's times, so a reused key means that the shift has been made.
        if response.status >= 400 and not is_problem(response, KEY_REUSED):
            raise TryLater(response.body.decode())
        return response


def _key_of(command: object) -> str | None:
    """Return an idempotency key for a command that shifts a session's times. Every other command is safe to repeat."""
    if not isinstance(command, NoteClock) or not (command.event.moved_ms or command.event.skipped_ms):
        return None
    return (
        f"{command.event.session_id}/clock.{command.event.until_ms}.{command.event.moved_ms}.{command.event.skipped_ms}"
    )
