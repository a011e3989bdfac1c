"""Ends sessions whose station has forgotten the transaction, or never reports its end.

Such a session ends at its last reading, which frees the point, and stays open: a late report still completes its bill.
So a wrong conclusion loses no energy. The node still waits before it concludes, because states overtake a backlog, and
some stations report ``Available`` for a moment while they charge.

The signs are a connector that becomes ``Available``, ``Reserved``, ``Preparing``, ``Finishing`` or ``Unavailable``, a boot
after which it isn't reported as charging, and in 2.0.1 a new connection. The node then asks: for the state in OCPP 1.6, by
``GetTransactionStatus`` in 2.0.1. A start by app gets ``station-not-ready`` meanwhile.
"""

from dataclasses import dataclass
from functools import partial

from nodes.domain.alerts import AlertKind
from nodes.domain.commands import ReportTransaction
from nodes.domain.point import Point
from nodes.domain.session import Session
from nodes.features.stations.actor import StationActor
from nodes.features.stations.connections.calls import StationCalls
from nodes.features.stations.connectors import CHARGING, IDLE
from nodes.features.stations.ocpp.connection import TryLater
from nodes.ports import Clock

_CHECK_INTERVAL_S = 10
"""Interval between checks of a doubted session. A transaction's end usually follows the connector's state at once."""
_SILENT_S = 30
"""Time without a reading after which a doubted session is ended."""
_CONTRADICTED_S = 900
"""Longest wait for a further reading, after a reading has contradicted the connector's state.

Below this limit, the wait is three of the session's intervals between readings.
"""


@dataclass(slots=True)
class _Doubt:
    """A sign that the transaction of a session is over."""

    session: Session
    since_ms: int
    status: str | None
    """The connector state that raised the doubt. None: the station has booted or reconnected."""
    is_asked: bool = False
    silent_s: int = 0
    """Time for which the station has been connected without reporting a reading."""
    interval_s: float = 0
    """Time between the last two readings, if the station took the last reading after the doubt arose."""


class ForgottenCharges:
    """Watches and ends active sessions that the station seems to have forgotten."""

    def __init__(self, calls: StationCalls, clock: Clock) -> None:
        self._calls = calls
        self._clock = clock
        self._doubts: dict[str, _Doubt] = {}
        """The current doubts, by point."""

    def is_doubted(self, point: Point) -> bool:
        """Whether the transaction of a point's session seems to be over."""
        doubt = self._doubts.get(point.id)
        return doubt is not None and doubt.session is point.session

    def on_status(self, actor: StationActor, connector: int, point: Point) -> None:
        """Raise or drop the doubt about a point's session, according to the state that the connector has reported."""
        status = actor.status.get(connector)
        if status in CHARGING:
            self._doubts.pop(point.id, None)
        elif status in IDLE:
            self._doubt(actor, connector, point, status)

    def on_boot(self, actor: StationActor, connector: int, point: Point) -> None:
        """Doubt a point's session after a boot.

        A boot is no proof: some stations resume their transactions, and some boot with every connection.
        """
        if not self.is_doubted(point):
            self._doubt(actor, connector, point, None)

    def on_ready(self, actor: StationActor, connector: int, point: Point) -> None:
        """Doubt the session of an occupied connector after a reconnect.

        In OCPP 2.0.1 a station reports only changed states, so a lost report is not repeated.
        """
        if actor.status.get(connector) == "Occupied":
            self.on_boot(actor, connector, point)

    def on_started(self, actor: StationActor, connector: int, point: Point) -> None:
        """Doubt a new session that comes from the backlog while the connector's newer state is ``Available``."""
        if point.session is None or actor.status.get(connector) != "Available":
            return
        has_no_time = point.session.started_ms == actor.reported_ms  # its clock is wrong, so the arrival counts
        if actor.cards.may_be_backlog(0 if has_no_time else point.session.started_ms):
            self._doubt(actor, connector, point, "Available")

    def _doubt(self, actor: StationActor, connector: int, point: Point, status: str | None) -> None:
        session = point.session
        if session is None or session.station_id != actor.id:
            return
        if self.is_doubted(point) and self._doubts[point.id].status == status:
            return  # some stations repeat their states regularly
        doubt = self._doubts[point.id] = _Doubt(session, self._clock.now_ms(), status)
        self._calls.later(0, partial(self._watch, actor, connector, point, doubt))

    async def _watch(self, actor: StationActor, connector: int, point: Point, doubt: _Doubt) -> None:
        """Wait until the doubt is gone, or the session has ended."""
        while True:
            before = _reading(doubt.session)
            read_ms = doubt.session.metered_ms or doubt.session.started_ms
            await self._clock.sleep_s(_CHECK_INTERVAL_S)
            if self._doubts.get(point.id) is not doubt:
                return
            if point.session is not doubt.session or actor.is_deleted:
                del self._doubts[point.id]
            elif actor.connection is not None:
                has_read = _reading(doubt.session) != before
                doubt.silent_s = 0 if has_read else doubt.silent_s + _CHECK_INTERVAL_S
                if has_read and not actor.cards.may_be_backlog(read_ms):
                    doubt.interval_s = _interval_s(doubt, read_ms)
                if _is_forgotten(doubt):
                    await _end(actor, point, doubt.session, doubt.since_ms)
                elif not doubt.is_asked:
                    await self._ask(actor, connector, point, doubt)

    async def _ask(self, actor: StationActor, connector: int, point: Point, doubt: _Doubt) -> None:
        """Ask the station whether the transaction still runs.

        If an OCPP 2.0.1 station doesn't say, a plugged-in car is assumed to be charging.
        """
        doubt.is_asked = True
        is_running = await self._calls.is_running(actor, connector, doubt.session)
        if is_running is None:
            is_running = actor.status.get(connector) == "Occupied"
        if is_running and self._doubts.get(point.id) is doubt:
            del self._doubts[point.id]


def _reading(session: Session) -> tuple[int | None, ...]:
    """Return the session's values that change with a reading.

    Under a tariff, other values also change while the meter stands still.
    """
    return session.metered_ms or session.started_ms, session.meter_stop_wh, session.reading_wh


def _is_forgotten(doubt: _Doubt) -> bool:
    """Whether a doubted session has been without a reading for long enough."""
    return doubt.silent_s >= min(max(_SILENT_S, 3 * doubt.interval_s), _CONTRADICTED_S)


def _interval_s(doubt: _Doubt, before_ms: int) -> float:
    """Return the time between the last two readings; 0 if the sign of the doubt merely overtook the last reading."""
    read_ms = doubt.session.metered_ms or 0
    return (read_ms - before_ms) / 1000 if read_ms > doubt.since_ms + _CHECK_INTERVAL_S * 1000 else 0


async def _end(actor: StationActor, point: Point, session: Session, since_ms: int) -> None:
    """End a session without a ``stop_reason``, which leaves the session open to later reports."""
    assert session.transaction_id is not None
    ended_ms = max(since_ms, session.metered_ms or 0)
    async with actor.turn:
        if point.session is not session:
            return
        try:
            await actor.connectors.command(
                point.id, ReportTransaction(actor.id, session.transaction_id, ended_ms=ended_ms)
            )
            await actor.connectors.apply_waiting_fault(point)
        except TryLater:
            return  # the node is busy: at the next look
    text = (
        f"session {session.id} was ended at its last reading ({session.energy_wh} Wh): the station shows no "
        "transaction, and hasn't reported its end. A late report still completes the bill"
    )
    actor.warnings.warn(text)
    actor.warnings.alert(text, session.id, AlertKind.STOP_MISSING)
