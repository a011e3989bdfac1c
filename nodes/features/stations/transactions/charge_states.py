"""Tells the sessions of one station whether their vehicles are charging.

Sessions with a tariff are also told when the state is unknown because the station is offline.
"""

from collections.abc import Iterator

from nodes.domain.billing.running_cost import new_state
from nodes.domain.billing.usage import is_running
from nodes.domain.commands import ReportChargeState
from nodes.domain.point import Point
from nodes.domain.session import ChargeState, Session
from nodes.features.stations.connectors import Connectors
from nodes.features.stations.ocpp.messages import Phase, StatusReport, TransactionReport
from nodes.ports import Clock

_STATES = {"Charging": ChargeState.CHARGING, "SuspendedEV": ChargeState.IDLE}
"""Charge states by OCPP status. Every other status is a pause."""
_BY_LIMIT = "SuspendedEVSE"
_BRIEF_DROP_MS = 15_000
"""Time offline in which no other car can have taken a parked car's place."""
_TRANSACTIONS_MAX = 1_000
"""Maximum size of ``last_reported``, needed because the end of some transactions is never reported.

The limit is more than a station has connectors.
"""


class ChargeStates:
    """Turns statuses (OCPP 1.6), charging states (2.0.1) and lost connections into ``ReportChargeState``.

    Callers hold the station's ``turn`` lock. The methods may raise ``TryLater``.
    """

    def __init__(self, connectors: Connectors, clock: Clock) -> None:
        self.silent_ms: int | None = 0
        """When the station was last heard before its present connection.

        0: this process hasn't heard the station. None: the station has sent a message on the present connection.
        """
        self.last_reported: dict[str, str] = {}
        """The last ``chargingState`` (2.0.1) of each transaction since the node started.

        Empty if no report had a state.
        """
        self._connectors = connectors
        self._clock = clock
        self._suspended: dict[int, StatusReport] = {}
        """The last status of each suspended connector. The status may have overtaken the transaction's start."""

    def on_connected(self, heard_ms: int) -> None:
        """Note a station's new connection. ``heard_ms`` is the time of the last message before the connection."""
        if self.silent_ms is None:
            self.silent_ms = heard_ms

    async def on_silence(self, heard_ms: int) -> None:
        """Tell the sessions that the station is offline.

        State changes meanwhile are lost, or may come with a wrong time. A connection on which no message was processed
        doesn't end a time offline.
        """
        if self.silent_ms is not None:
            heard_ms = self.silent_ms
        for point, session in self.sessions():
            await self._tell(point, session, ChargeState.OFFLINE, heard_ms, is_silent=True)
        for point, session in self.at_bays():
            state = ChargeState.CLEARED if session.is_awaited else ChargeState.OFFLINE
            await self._tell(point, session, state, heard_ms, is_silent=True)

    async def on_first_message(self, *, is_boot: bool) -> None:
        """Tell the sessions that the station is back, at its first message on a new connection.

        If that message is a boot, the station may have been without power since it was last heard.
        """
        heard_ms = self.silent_ms or 0
        await self.on_silence(heard_ms)
        for point, session in self.sessions():
            if is_boot:
                await self._tell(point, session, ChargeState.PAUSED, heard_ms, is_silent=True)
            await self._tell(point, session, ChargeState.ONLINE, None)
        for point, session in self.at_bays():
            if is_boot:
                await self._tell(point, session, ChargeState.CLEARED, None)
            elif self._clock.now_ms() - heard_ms < _BRIEF_DROP_MS:  # a car that has left shows in the next status
                await self._tell(point, session, ChargeState.ONLINE, None)
        self.silent_ms = None

    async def on_status(self, report: StatusReport, *, is_16: bool) -> None:
        """Update the charge states from a connector's status.

        In OCPP 2.0.1, and in the status of the whole station, only a fault says anything about a charge.
        """
        if report.fault is None and not (is_16 and report.connector):
            return
        self._suspended.pop(report.connector, None)
        if report.status == "Finishing":  # it may come just before the stop, and must not break an idle time
            return
        if report.status.startswith("Suspended") and self._connectors.point(report.connector) is not None:
            self._suspended[report.connector] = report
        for point, session in self._running():
            if report.connector in (0, self._connectors.number_of(point.id)):
                await self._tell_status(point, session, report)

    async def on_report(self, report: TransactionReport, transaction_id: str) -> None:
        """Update the charge state after a transaction report has been recorded."""
        before = self.last_reported.pop(transaction_id, "")
        if report.phase is not Phase.ENDED:
            self.last_reported[transaction_id] = report.charging_state or before
        if len(self.last_reported) > _TRANSACTIONS_MAX:
            del self.last_reported[next(iter(self.last_reported))]
        if report.phase is Phase.ENDED or (report.charging_state is None and report.phase is not Phase.STARTED):
            return
        for point, session in self._running():
            if session.transaction_id != transaction_id:
                continue
            if (word := report.charging_state) is not None:
                state = _STATES.get(word, ChargeState.PAUSED)
                await self._tell(point, session, state, report.at_ms, is_by_limit=word == _BY_LIMIT)
            elif (status := self._suspended.get(report.connector or 0)) is not None:
                await self._tell_status(point, session, status)

    def is_suspended(self, session: Session) -> bool:
        """Whether the station last reported a running session as paused, by the car or by the station."""
        state = self.last_reported.get(session.transaction_id or "") or self._connectors.status_of(session.point_id)
        return session.ended_ms is None and state in ("SuspendedEV", _BY_LIMIT, "EVConnected")

    def sessions(self) -> Iterator[tuple[Point, Session]]:
        """Yield each point's latest session at this station, if the session has a tariff and its time still counts."""
        return ((point, session) for point, session in self._running() if session.tariff_id is not None)

    def _running(self) -> Iterator[tuple[Point, Session]]:
        for point in self._connectors.points():
            for session in (point.session, *reversed(point.open_sessions.values())):
                if session is not None and session.station_id == self._connectors.id:
                    if is_running(session):
                        yield point, session
                    break

    def at_bays(self) -> Iterator[tuple[Point, Session]]:
        """Yield the sessions whose car is awaited, or parked after its stop."""
        for point in self._connectors.points():
            for session in (point.session, point.ended_session):
                if session and (session.is_parked or (session.is_awaited and session is point.session)):
                    yield point, session

    async def _tell_status(self, point: Point, session: Session, report: StatusReport) -> None:
        state = _STATES.get(report.status, ChargeState.PAUSED)
        if state is ChargeState.IDLE and report.has_error:
            state = ChargeState.PAUSED
        is_by_limit = report.status == _BY_LIMIT and not report.has_error
        await self._tell(point, session, state, report.at_ms, is_by_limit=is_by_limit)

    async def _tell(self, point: Point, session: Session, state: ChargeState, at_ms: int | None, **how: bool) -> None:
        command = ReportChargeState(session.id, state, at_ms, **how)
        now_ms = self._clock.now_ms()
        if new_state(session, command, now_ms) is not None:  # most reports repeat the state
            await self._connectors.command(point.id, command)
