"""Follows a station's clock during charges under a tariff, so that only time that has passed is billed.

``Dating`` has already taken out the error that a watched start has shown. This module deals with the rest.

A report's *lag* is its arrival time minus its timestamp. The lag is the error of the station's clock plus the time in
the station's queue. So the least lag of a charge bounds the clock's error, and the session stores that lag. A backlog
after a time offline never has a smaller lag. A smaller lag has one of two causes:

- The charge began offline, and the station is catching up. Its lags shrink as fast as its times advance, and the meter shows
  that the time has passed. The station's times count.
- The clock was set forward. The lag falls in one step, for which the meter shows no energy. That is certain if the lag was
  *steady* before: reports that arrived apart had the same.

After a steady lag, a step of over a minute moves the charge's earlier times. A step of over 20 minutes that may also be a
backlog is billed neither as time nor as idle time. Reports that go back, while the meter counts on and the station stays
connected, are dated by their arrival. In these three cases the bill is doubtful.

Times that are ahead, or more than a year behind, never get here: ``read_time`` has replaced them by their arrival.
That dates a backlog too late, so the time offline of a station whose clock is far ahead counts as skipped.
Such a charge is marked as untimed, also without a tariff.
"""

from dataclasses import replace
from typing import Any

from nodes.domain.amounts import energy_limit_wh, plausible_energy_wh
from nodes.domain.billing.usage import offline_spans
from nodes.domain.commands import NoteClock
from nodes.domain.events import SessionClockNoted
from nodes.domain.session import OF_CLOCK, OF_VEHICLE, ChargeState, Session
from nodes.domain.stations.starts import JITTER_MS, RIGHT_MS
from nodes.domain.timekeeping import LEAP_MIN_MS
from nodes.features.stations.cards.authorization import Authorization
from nodes.features.stations.connectors import Connectors
from nodes.features.stations.ocpp.messages import Phase, TransactionReport
from nodes.features.stations.ocpp.times import read_time
from nodes.features.stations.transactions.pending import STANDBY_WH
from nodes.features.stations.warnings import StationWarnings
from nodes.util.trusted_clock import TrustedClock

_APART_MS = 900
_DOUBTFUL_MS = 1_200_000
"""A gap without energy in a backlog is doubted only if it is longer than this.

Stations leave less time between two samples, so the backlog of a car that draws nothing raises no doubt.
"""
_LONGEST_IDLE_MS = 86_400_000
"""Longest time without energy in a backlog that is believed if the station has reported an idle car."""
_STANDBY_W = 100


class StationClock:
    """Compares the times in a station's reports with the arrival times."""

    def __init__(
        self, connectors: Connectors, cards: Authorization, warnings: StationWarnings, clock: TrustedClock
    ) -> None:
        self._connectors = connectors
        self._cards = cards
        self._warnings = warnings
        self._clock = clock
        self._lags_ms: dict[str, int] = {}
        """The lag of the last report with a time, by point."""
        self._is_ahead = False
        """Whether a report since the last start of a charge had a time far in the future."""

    def compare(self, report: TransactionReport, timestamp: str | None) -> None:
        """Note whether the station's clock is far ahead. ``timestamp`` is the report's time as the station wrote it."""
        now_ms = self._clock.now_ms() - (self._connectors.record.clock_shift_ms or 0)
        if timestamp is not None and (report.phase is Phase.STARTED or not self._is_ahead):
            self._is_ahead = read_time(timestamp, now_ms, is_past=False) > now_ms + LEAP_MIN_MS

    async def on_start(self, session: Session, report: TransactionReport) -> None:
        """Record the lag of the report that has begun a session. A correct clock causes no event, now or later."""
        lag_ms = self._clock.now_ms() - _time_of(report)
        self._lags_ms[session.point_id] = lag_ms
        if session.tariff_id is not None and lag_ms > RIGHT_MS:
            await self._note(session, lag_ms)
        await self._note_if_untimed(session, report)

    async def on_measured(self, behind_ms: int) -> None:
        """Move the sessions whose lag has turned out to be an error of the station's clock."""
        for session in list(self._connectors.open_sessions()):
            if session.lag_ms is not None and session.lag_ms >= behind_ms - RIGHT_MS:
                until_ms = self._clock.now_ms() - behind_ms
                await self._note(session, session.lag_ms - behind_ms, until_ms=until_ms, moved_ms=behind_ms)

    async def adjusted(self, session: Session, report: TransactionReport) -> TransactionReport:
        """Return a report that is about to be recorded, after aligning its times and the session's times."""
        is_end = report.phase is Phase.ENDED
        if not session.is_open or not (report.readings or is_end):
            return report
        await self._note_if_untimed(session, report)
        now_ms = self._clock.now_ms()
        at_ms = _time_of(report)
        is_first_sample = report.phase is Phase.UPDATED and session.metered_ms is None
        if is_first_sample and now_ms - JITTER_MS <= at_ms <= now_ms < session.started_ms:
            # The node's clock has stepped back since the start. A sample that counts from 0 would be dropped as an old one.
            return _moved(report, session.started_ms - at_ms)
        if session.tariff_id is None:
            return report
        if is_end and self._is_ahead:
            for since_ms, until_ms in offline_spans(session, at_ms):
                await self._note(session, session.lag_ms or 0, until_ms=since_ms, skipped_ms=until_ms - since_ms)
        last_ms = max(session.metered_ms or session.started_ms, session.curve[-1][0] if session.curve else 0)
        rise_wh = report.readings[-1][1] - (session.meter_stop_wh or 0) if report.readings else 0
        step_ms = (session.lag_ms or 0) - (now_ms - at_ms)
        if at_ms < last_ms - RIGHT_MS and (is_end or rise_wh > 0) and not self._cards.may_be_backlog(last_ms):
            # It is newer than the last report, and has an earlier time: its arrival counts, as with a clock that is ahead.
            what = f"was set back by {-step_ms // 60_000} min" if -step_ms > RIGHT_MS else "or the node's went back"
            self._warn(session, f"{what}, so its reports count from their arrival")
            return _moved(report, -step_ms)
        await self._skip_told_leap(session, last_ms, at_ms)
        if session.lag_ms is None or at_ms <= last_ms:
            return report
        lag_ms = session.lag_ms
        gap_ms = at_ms - last_ms
        # Some firmware counts samples on another scale than start and stop. Such a rise doesn't show that time has passed.
        is_same_scale = session.meter_stop_wh == (session.meter_start_wh or 0) + session.energy_wh
        if not (is_same_scale if is_end else session.meter_stop_wh):
            rise_wh = 0

        def is_empty(span_ms: int) -> bool:
            """Whether the meter shows no energy for ``span_ms``, because the energy fits the rest of the gap.

            A span that is longer than the gap means that the node's clock was set.
            """
            possible_wh = plausible_energy_wh(session.max_power_w, gap_ms - span_ms + RIGHT_MS, None)
            return span_ms < gap_ms + JITTER_MS and rise_wh <= possible_wh + energy_limit_wh(_STANDBY_W, span_ms)

        if abs(step_ms) <= JITTER_MS and gap_ms - step_ms >= _APART_MS:
            if not session.is_lag_steady:
                await self._note(session, lag_ms, is_lag_steady=True)
            return report
        # A clock that was set while the station was offline shows only as a gap in the backlog.
        if (most_ms := min(lag_ms, gap_ms)) > _DOUBTFUL_MS and self._cards.may_be_backlog(0) and is_empty(most_ms):
            step_ms = max(step_ms, most_ms)
        if step_ms > (RIGHT_MS if session.is_lag_steady else 0):
            how = self._taken_out(session, step_ms, at_ms) if is_empty(step_ms) else {}
            await self._note(session, lag_ms - step_ms, until_ms=max(last_ms, at_ms - step_ms), **how)
        return report

    async def _note_if_untimed(self, session: Session, report: TransactionReport) -> None:
        """Mark a session that may seem shorter than it was, so that its bill isn't limited by its duration."""
        has_risen = bool(report.readings) and report.readings[-1][1] > (session.meter_stop_wh or 0)
        is_set_back = has_risen and _time_of(report) < (session.metered_ms or session.started_ms) - RIGHT_MS
        if (report.is_dated_by_arrival or is_set_back) and not session.is_untimed:
            await self._note(session, session.lag_ms or 0, is_lag_steady=bool(session.is_lag_steady), is_untimed=True)

    async def _skip_told_leap(self, session: Session, last_ms: int, at_ms: int) -> None:
        """Skip the step of a station that takes the node's time late, when the session's skipped time is already over."""
        lag_ms = self._clock.now_ms() - at_ms
        step_ms = self._lags_ms.get(session.point_id, 0) - lag_ms
        self._lags_ms[session.point_id] = lag_ms
        skipped_until_ms = session.last_of(OF_CLOCK)[0]
        has_node_leapt = self._clock.leapt_ms > 0 or skipped_until_ms > session.started_ms
        has_caught_up = lag_ms <= RIGHT_MS and step_ms > LEAP_MIN_MS - RIGHT_MS
        is_between_readings = skipped_until_ms <= last_ms < at_ms - step_ms
        if has_node_leapt and has_caught_up and is_between_readings and not session.is_lag_steady:
            await self._note(session, 0, until_ms=at_ms - step_ms, skipped_ms=step_ms)

    def _taken_out(self, session: Session, step_ms: int, at_ms: int) -> dict[str, int]:
        """Return the event fields that keep a clock step without energy from being billed.

        Energy that may come from a backlog keeps its times, and so its prices. In that case the step is skipped instead
        of moving the earlier times.
        """
        minutes = step_ms // 60_000
        since_ms, state = session.last_of(OF_VEHICLE)
        if session.is_lag_steady:
            self._warn(session, f"was set forward by {minutes} min, so the earlier times were moved by that")
            return {"moved_ms": step_ms}
        # An idle car explains only the time since it became idle, which may be after the step.
        idle_ms = max(0, at_ms - since_ms) if state == ChargeState.IDLE else 0
        if step_ms <= min(_DOUBTFUL_MS + idle_ms, _LONGEST_IDLE_MS):
            return {}
        self._warn(session, f"may have been set forward: {minutes} min without energy are not billed as time")
        return {"moved_ms" if session.energy_wh <= STANDBY_WH else "skipped_ms": step_ms}

    async def _note(self, session: Session, lag_ms: int, **more: Any) -> None:
        noted = SessionClockNoted(session.id, lag_ms if lag_ms > RIGHT_MS else None, **more)
        await self._connectors.command(session.point_id, NoteClock(noted))

    def _warn(self, session: Session, what: str) -> None:
        text = f"during session {session.id}, its clock {what}. Check its time source"
        self._warnings.warn_of_message(text)
        self._warnings.alert(text, session.id)


def _time_of(report: TransactionReport) -> int:
    """Return when a report was made. ``MeterValues`` have a time only in their readings."""
    return report.readings[-1][0] if report.readings and report.phase is Phase.UPDATED else report.at_ms


def _moved(report: TransactionReport, by_ms: int) -> TransactionReport:
    """Return a report with its times moved forward.

    Only the last reading is kept, because the others may be from before the clock's step.
    """
    readings = tuple((at_ms + by_ms, register_wh) for at_ms, register_wh in report.readings[-1:])
    samples = tuple(sample._replace(at_ms=sample.at_ms + by_ms) for sample in report.samples[-1:])
    return replace(report, at_ms=_time_of(report) + by_ms, readings=readings, samples=samples)
