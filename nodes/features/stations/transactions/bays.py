"""Tells the sessions of one station whether a car is at the connector before or after the transaction.

A car that stays plugged in after its driver's stop is *parked*, which is idle time. OCPP 1.6 shows a parked car as
``Finishing``. OCPP 2.0.1 shows it as ``Occupied``, or as ``EVConnected`` in a transaction that lasts until the cable is
pulled. Any other status ends the parking.
"""

from collections.abc import Mapping

from nodes.domain.billing.usage import LEAVES_CABLE, may_stay_parked, pays_for_idling
from nodes.domain.commands import ReportChargeState
from nodes.domain.point import Point
from nodes.domain.session import OF_BAY, ChargeState, Session
from nodes.features.stations.cards.authorization import Authorization
from nodes.features.stations.connectors import CHARGING, Connectors
from nodes.features.stations.ocpp.messages import Phase, StatusReport, TransactionReport
from nodes.ports import Clock

_AT_ONCE_MS = 60_000
"""A driver's stop, the station's stop and the station's status count as simultaneous within this time."""
_WITHOUT_CAR = ("Available", "Preparing", "Reserved")
"""Statuses of a working connector that waits for a car.

After a start by app, a station may show ``Preparing`` without a car.
"""


class Bays:
    """Turns statuses and stops into the charge states ``OF_BAY``. Callers hold the station's ``turn`` lock."""

    def __init__(
        self,
        connectors: Connectors,
        cards: Authorization,
        clock: Clock,
        stopping: Mapping[str, str],
        wait_s: int,
        unseen_departures: set[str],
    ) -> None:
        """Create the bay tracker of one station.

        ``stopping``: by point, the session that a card has stopped. ``wait_s``: the longest parking time that is
        billed. ``unseen_departures`` gets the sessions whose parking ends with the next charge, and not with a free connector.
        """
        self.statuses: dict[str, StatusReport] = {}
        """The last status report on this connection, by point."""
        self._connectors = connectors
        self._cards = cards
        self._clock = clock
        self._stopping = stopping
        self._wait_ms = wait_s * 1000
        self._unseen_departures = unseen_departures
        self._undecided: set[str] = set()
        """Points whose connector has reported no status since a driver's stop."""

    async def on_status(self, report: StatusReport) -> None:
        """Update the bay states from a connector's status.

        From the status of the whole station, only a fault counts.
        """
        for point in self._connectors.points():
            is_own = report.connector == self._connectors.number_of(point.id)
            if not is_own and (report.connector or report.status in _WITHOUT_CAR):
                continue
            status = self._connectors.status_of(point.id) if is_own else report.status  # of all plugs of an EVSE
            self.statuses[point.id] = report
            if point.session and point.session.is_awaited and status not in _WITHOUT_CAR:
                await self._tell(point.session, ChargeState.CLEARED, None)
            if (session := _last_at(point)) is None:
                continue
            if session.is_parked and not session.is_open and status in ("Preparing", *CHARGING):
                self._unseen_departures.add(session.id)
            if report.has_error or status not in ("Finishing", "Occupied"):
                await self._clear(session, report.at_ms)
            elif session.is_parked and status == "Finishing":  # ``Occupied`` may be another car by now
                await self._tell(session, ChargeState.ONLINE, None)
            elif point.id in self._undecided and status == "Finishing" and may_stay_parked(session, point):
                await self._park(session, report.at_ms)
            if status not in CHARGING:
                self._undecided.discard(point.id)

    async def on_report(self, report: TransactionReport) -> None:
        """Update the bay states after a transaction report has been recorded."""
        for point in self._connectors.points():
            before = point.ended_session
            session = _last_at(point)
            if before and before is not session:
                if before.is_parked:
                    self._unseen_departures.add(before.id)
                # Another charge has begun. If that may come from a backlog, nothing says when the car before it left.
                await self._clear(before, 0 if session is None or self._cards.may_be_backlog(0) else session.started_ms)
            if session is None:
                continue
            if session.is_open and session.transaction_id == report.transaction_id:
                is_stopped = session.reason == "driver" or self._stopping.get(point.id) == session.id
                if report.charging_state in ("Charging", "Idle"):
                    await self._clear(session, report.at_ms)
                elif report.charging_state == "EVConnected" and is_stopped and pays_for_idling(session, point):
                    await self._tell(session, ChargeState.PARKED, _stop_time(session, report.at_ms))
            elif (
                report.phase is Phase.ENDED
                and not session.is_open
                and 0 <= _stop_ms(session) - report.at_ms < _AT_ONCE_MS
            ):
                await self._on_stop(point, session, report)

    async def _on_stop(self, point: Point, session: Session, stop: TransactionReport) -> None:
        is_gone = stop.charging_state == "Idle" or stop.reason not in LEAVES_CABLE
        if is_gone or session.last_of(OF_BAY)[0] < stop.at_ms - _AT_ONCE_MS:
            await self._clear(session, stop.at_ms)  # the transaction has lasted until the cable was pulled
        if is_gone or not may_stay_parked(session, point):
            return
        status = self._connectors.status_of(point.id)
        last = self.statuses.get(point.id)
        if status in CHARGING or status is None:
            self._undecided.add(point.id)
        elif status == "Finishing" and last and not last.has_error:
            await self._park(session, last.at_ms)
        elif status == "Occupied":
            # While the station was offline, another car may have taken its place.
            is_unchanged = last is not None and (last.at_ms or 0) <= stop.at_ms + _AT_ONCE_MS
            if is_unchanged or (last is None and stop.at_ms + session.clock_error_ms >= self._cards.connected_ms):
                await self._park(session, stop.at_ms)

    async def _park(self, session: Session, shown_ms: int | None) -> None:
        """Begin the parking time after a stop. If the station shows the car only later, the time counts from then."""
        stop_ms = _stop_ms(session)
        is_at_once = (shown_ms or self._clock.now_ms() - session.clock_error_ms) <= stop_ms + _AT_ONCE_MS
        await self._tell(session, ChargeState.PARKED, _stop_time(session, stop_ms) if is_at_once else shown_ms)
        await self._tell(session, ChargeState.ONLINE, None)

    async def _clear(self, session: Session, at_ms: int | None) -> None:
        if session.is_parked:
            latest_ms = session.last_of(OF_BAY)[0] + self._wait_ms
            await self._tell(session, ChargeState.CLEARED, latest_ms if at_ms is None else min(at_ms, latest_ms))

    async def _tell(self, session: Session, state: ChargeState, at_ms: int | None) -> None:
        await self._connectors.command(session.point_id, ReportChargeState(session.id, state, at_ms))


def _last_at(point: Point) -> Session | None:
    """Return a point's last session that has a transaction."""
    return next((session for session in (point.session, point.ended_session) if session and session.station_id), None)


def _stop_ms(session: Session) -> int:
    """Return when the station ended a transaction that has a tariff, by the station's clock."""
    return session.curve[-1][0] if session.curve else 0


def _stop_time(session: Session, at_ms: int) -> int:
    """Return when the driver stopped the charge.

    A stop by app comes some seconds before the station's stop, and that gap must not interrupt an idle time.
    """
    return max(at_ms - _AT_ONCE_MS, min(at_ms, session.ended_ms or at_ms))
