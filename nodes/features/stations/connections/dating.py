"""Translates a station's times into the node's time, where reports and statuses enter the node.

A live start measures the error of the station's clock, which is stored as the station's *shift*
(``nodes.domain.stations.starts``). The shift stays until a boot or a right time contradicts it, and a backlog
that it dates without proof is doubtful. All connectors share the shift, as they share the clock.

A clock that is only a little ahead gets no shift, because arrivals replace its times. Its *lead* still dates an end that
arrives late, whose arrival would lengthen the charge.
"""

from dataclasses import replace

from nodes.domain.billing.time_doubt import TimeDoubt
from nodes.domain.clock_steps import standing_steps
from nodes.domain.json_object import Json
from nodes.domain.stations.starts import JITTER_MS, RIGHT_MS, Lags, StartKind, is_on_time, kind_of_start
from nodes.domain.timekeeping import STEADY_MS
from nodes.features.stations.cards.authorization import Authorization
from nodes.features.stations.connections.message_times import lag_of, moved_pending, shifted_report
from nodes.features.stations.connectors import Connectors
from nodes.features.stations.ocpp.frames import is_large
from nodes.features.stations.ocpp.messages import Dialect, Phase, StatusReport, TransactionReport
from nodes.features.stations.ocpp.times import NEVER_SET_MS
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.transactions.pending import authorizes
from nodes.features.stations.transactions.reports import Transactions
from nodes.util.long_work import in_thread
from nodes.util.trusted_clock import TrustedClock


class Dating:
    """Decides which of a station's starts are watched, measures the station's shift, and applies the shift."""

    def __init__(
        self,
        connectors: Connectors,
        cards: Authorization,
        transactions: Transactions,
        registry: StationRegistry,
        clock: TrustedClock,
    ) -> None:
        self._connectors = connectors
        self._cards = cards
        self._transactions = transactions
        self._registry = registry
        self._clock = clock
        self._lags = Lags()
        self._before_boot_ms = 0
        """The shift that a boot has ended. It still dates the charges from before the boot."""
        self._proven_ms = -1
        """When a status last had the shift as its lag."""
        self._right_ms = -1
        """When a status last had the right time."""
        self._lead_ms = 0
        """How far the station's clock is ahead at least, by the reports since the last start."""

    @property
    def _shift_ms(self) -> int:
        return self._connectors.record.clock_shift_ms or self._before_boot_ms

    @property
    def _suspected_ms(self) -> int:
        return self._connectors.record.suspected_lag_ms or 0

    def on_boot(self) -> None:
        """End the shift and its alert, because a station may set its clock by the boot's response."""
        if shift_ms := self._shift_ms:
            self._store(0)
            self._before_boot_ms = shift_ms

    async def status(self, status: StatusReport, payload: Json, now_ms: int) -> StatusReport:
        """Return a status in the node's time.

        A status may overtake reports with the former error, so a right time ends the shift only between charges.
        """
        lag_ms = lag_of(payload, now_ms)
        if lag_ms is None:
            return status
        if self._shift_ms and abs(lag_ms - self._shift_ms) <= JITTER_MS:
            self._store(self._shift_ms)  # a boot has not set the clock
            self._proven_ms = now_ms
        elif self._lags.has_lasted(now_ms):  # a queued status contradicts nothing
            self._proven_ms = -1
        await self._judge_backlog(lag_ms, is_steady=self._observe(lag_ms, now_ms))
        if not self._shift_ms or lag_ms > NEVER_SET_MS:
            return status
        if not self._is_right(lag_ms):
            return replace(status, at_ms=min(now_ms, now_ms - lag_ms + self._shift_ms))
        self._right_ms = now_ms
        if not self._cards.may_be_backlog(0) and not any(self._connectors.open_sessions()):
            self._store(0)
        return status

    async def report(
        self, report: TransactionReport, dialect: Dialect, action: str, payload: Json, now_ms: int
    ) -> TransactionReport:
        """Return the report that was read from ``payload`` in the node's time, and marked if that time is doubtful."""
        lag_ms = lag_of(payload, now_ms)
        if lag_ms is None:
            return report
        is_offline = payload.get("offline", False)
        is_steady = self._observe(lag_ms, now_ms) and not is_offline
        may_be_backlog = is_offline or (self._cards.may_be_backlog(0) and not is_steady)
        if may_be_backlog and lag_ms - self._shift_ms > RIGHT_MS:
            self._cards.extend_backlog()
        if not may_be_backlog:
            await self._judge_backlog(lag_ms, is_steady=is_steady)
        if report.phase is Phase.STARTED or authorizes(report):
            error_ms = await self._place_start(report, lag_ms, now_ms, may_be_backlog, is_offline)
        else:
            self._follow_clock(lag_ms, now_ms)
            error_ms = self._other_error_ms() if may_be_backlog else lag_ms if is_steady else self._shift_ms
        # A live report that is ahead is dated by its arrival, which leaves no doubt.
        doubt_ms = error_ms - self._shift_ms if may_be_backlog else max(0, error_ms - self._shift_ms)
        is_doubtful = abs(doubt_ms) > RIGHT_MS and not self._clock.is_in_doubt()
        self._follow_lead(report, lag_ms)
        shift_ms = self._shift_ms or self._shift_of_late_end(report, lag_ms)
        if shift_ms and lag_ms <= NEVER_SET_MS:
            # The payload is read again, because times that are ahead of the node were replaced by their arrival.
            written = await in_thread(dialect.read, action, payload, now_ms - shift_ms, is_long=is_large(payload))
            assert isinstance(written, TransactionReport)
            report = await in_thread(shifted_report, written, shift_ms, is_long=is_large(payload))
        if lag_ms - shift_ms < -RIGHT_MS or lag_ms > NEVER_SET_MS:
            report = replace(report, is_dated_by_arrival=True)
        if is_doubtful:
            return replace(report, time_doubt=TimeDoubt(doubt_ms, may_be_backlog))
        return replace(report, is_time_unproven=True) if may_be_backlog and lag_ms > RIGHT_MS else report

    async def _judge_backlog(self, lag_ms: int, *, is_steady: bool) -> None:
        """Doubt the charges of the last backlog if a lag shows that the clock that has dated them is wrong."""
        error_ms = lag_ms - self._shift_ms
        if abs(error_ms) <= RIGHT_MS:
            self._transactions.unproven.clear()
        elif is_steady and lag_ms <= NEVER_SET_MS and self._trusts_node():
            await self._transactions.doubt_unproven(TimeDoubt(error_ms, is_of_duration=True))

    def _observe(self, lag_ms: int, now_ms: int) -> bool:
        """Note what a message's lag says about the clock, and return whether the lag is steady."""
        is_steady = self._lags.add(lag_ms, now_ms)
        if abs(lag_ms) <= RIGHT_MS:
            self._suspect(self._suspected_ms if self._cards.may_be_backlog(0) else 0)
        elif is_steady or lag_ms < min(0, self._suspected_ms):
            self._suspect(lag_ms)
        return is_steady

    def _other_error_ms(self) -> int:
        """Return the error that the clock may have had during a backlog, instead of the shift."""
        if self._proven_ms >= self._cards.connected_ms:
            return self._shift_ms
        return self._suspected_ms if abs(self._suspected_ms - self._shift_ms) > RIGHT_MS else 0

    def _follow_lead(self, report: TransactionReport, lag_ms: int) -> None:
        """Measure the clock's lead. A report without a lag shows that the clock was set."""
        is_measured_anew = report.phase is Phase.STARTED or abs(lag_ms) <= JITTER_MS
        self._lead_ms = max(-lag_ms, 0 if is_measured_anew else self._lead_ms)

    def _shift_of_late_end(self, report: TransactionReport, lag_ms: int) -> int:
        """Return the shift that takes a small lead out of an end that has arrived late; 0 for other reports."""
        is_late_end = report.phase is Phase.ENDED and lag_ms + self._lead_ms > JITTER_MS
        return -self._lead_ms if is_late_end and JITTER_MS < self._lead_ms <= RIGHT_MS else 0

    def _is_right(self, lag_ms: int) -> bool:
        """Whether a lag fits a right clock, and does so better than it fits the shift."""
        return abs(lag_ms) <= min(RIGHT_MS, abs(lag_ms - self._shift_ms))

    def _follow_clock(self, lag_ms: int, now_ms: int) -> None:
        """End or reduce the shift if a report of a running charge shows that the clock was set."""
        written_ms = now_ms - lag_ms
        if not self._shift_ms or self._cards.was_offline_at(written_ms + self._shift_ms):
            return
        if self._is_due_to_own_step(lag_ms, now_ms):
            return
        is_in_future = lag_ms < self._shift_ms - RIGHT_MS
        if self._is_right(lag_ms) or (is_in_future and self._cards.was_offline_at(written_ms)):
            self._store(0)
        elif is_in_future and self._trusts_node():
            self._store(lag_ms)

    def _is_due_to_own_step(self, lag_ms: int, now_ms: int) -> bool:
        """Whether a lag is less than the shift because the node's own clock has stepped back within the last day."""
        recent = (step for step in standing_steps(self._clock.steps.latest) if now_ms < step.last_ms + STEADY_MS)
        return any(step.by_ms < -RIGHT_MS and abs(lag_ms - self._shift_ms - step.by_ms) <= RIGHT_MS for step in recent)

    async def _place_start(
        self, start: TransactionReport, lag_ms: int, now_ms: int, may_be_backlog: bool, is_offline: bool
    ) -> int:
        """Set the shift by a start, and let a live start use its permission. Return the clock's other possible error."""
        shift_ms = self._shift_ms
        permission = self._cards.permissions.of(start.id_tag)
        waited_ms = permission.age_ms(self._clock) if permission and permission.used_by is None else None
        if is_on_time(lag_ms - shift_ms, waited_ms):
            may_be_backlog = is_offline or (may_be_backlog and self._cards.was_offline_at(now_ms - lag_ms + shift_ms))
        elif await self._is_repeated(start):
            return shift_ms
        fits_right_clock = lag_ms >= -RIGHT_MS and now_ms - lag_ms >= self._cards.offline_since_ms
        is_proven = self._proven_ms >= self._cards.connected_ms
        kind = kind_of_start(lag_ms, shift_ms, waited_ms, may_be_backlog=may_be_backlog, is_shift_proven=is_proven)
        if permission and waited_ms is not None and not may_be_backlog:
            permission.use(start)
        match kind:
            case StartKind.MEASURES_CLOCK if self._trusts_node():
                await self._adopt(lag_ms, now_ms)
            case StartKind.MEASURES_CLOCK | StartKind.UNEXPLAINED:
                return lag_ms
            case StartKind.UNPROVEN_BACKLOG if self._is_shift_uncontradicted():
                return 0
            case StartKind.UNPROVEN_BACKLOG:
                self._store(0)
                return self._suspected_ms or (0 if fits_right_clock else lag_ms)
            case StartKind.ON_TIME | StartKind.BACKLOG:
                self._store(shift_ms)
        return self._shift_ms

    def _is_shift_uncontradicted(self) -> bool:
        """Whether the station has a shift that neither a boot nor a right time on this connection has contradicted."""
        return bool(self._connectors.record.clock_shift_ms) and self._right_ms < self._cards.connected_ms

    async def _is_repeated(self, start: TransactionReport) -> bool:
        """Whether the node already has a start's session."""
        first, *_ = await self._transactions.matcher.match(start)
        return first.session is not None and start.phase is Phase.STARTED

    def _trusts_node(self) -> bool:
        clock = self._clock
        return not (clock.is_in_doubt() or clock.unreliable.ahead_ms or clock.may_be_slow)

    async def _adopt(self, shift_ms: int, now_ms: int) -> None:
        """Store a measured shift, and move the transactions that the slow clock has dated before."""
        await self._judge_backlog(shift_ms, is_steady=True)
        step_ms = shift_ms - max(0, self._shift_ms)
        if RIGHT_MS < step_ms <= NEVER_SET_MS:
            await self._transactions.station_clock.on_measured(step_ms)
            station = self._connectors.record
            pending = tuple(moved_pending(transaction, step_ms, now_ms) for transaction in station.pending)
            self._registry.note(replace(station, pending=pending))
        self._store(shift_ms)

    def _store(self, shift_ms: int) -> None:
        stored_ms = shift_ms if abs(shift_ms) > RIGHT_MS else None
        if shift_ms != self._shift_ms:
            self._suspect(self._shift_ms or self._suspected_ms)
            self._proven_ms = -1
        self._before_boot_ms = 0
        if stored_ms != self._connectors.record.clock_shift_ms:
            self._registry.note(replace(self._connectors.record, clock_shift_ms=stored_ms))

    def _suspect(self, lag_ms: int) -> None:
        if abs(lag_ms - self._suspected_ms) > JITTER_MS:
            self._registry.note(replace(self._connectors.record, suspected_lag_ms=lag_ms or None))
