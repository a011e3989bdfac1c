"""Reads and moves the times in a station's messages."""

from dataclasses import replace

from nodes.domain.json_object import Json
from nodes.domain.stations.starts import RIGHT_MS
from nodes.domain.stations.station import PendingTransaction
from nodes.features.stations.ocpp.messages import TransactionReport
from nodes.features.stations.ocpp.times import UnreadableTime, read_time


def lag_of(payload: Json, now_ms: int) -> int | None:
    """Return a message's lag, or None without a readable time. ``MeterValues`` have times only in their readings."""
    try:
        timestamp = payload.get("timestamp") or payload["meterValue"][-1]["timestamp"]
        return now_ms - read_time(timestamp, now_ms, is_past=False)
    except LookupError, UnreadableTime:
        return None


def shifted_report(report: TransactionReport, by_ms: int) -> TransactionReport:
    """Return a report with shifted times. Its wording and its signed data keep the station's text."""
    return replace(
        report,
        at_ms=report.at_ms + by_ms,
        readings=tuple((at_ms + by_ms, register_wh) for at_ms, register_wh in report.readings),
        samples=tuple(sample._replace(at_ms=sample.at_ms + by_ms) for sample in report.samples),
        signed=tuple(replace(value, at_ms=value.at_ms + by_ms) for value in report.signed),
    )


def moved_pending(pending: PendingTransaction, by_ms: int, now_ms: int) -> PendingTransaction:
    """Return a pending transaction with later times, unless it is over, or too recent to have the clock's error."""
    if pending.ended_ms is not None or pending.began_ms + by_ms > now_ms + RIGHT_MS:
        return pending
    readings = tuple((at_ms + by_ms, register_wh) for at_ms, register_wh in pending.readings)
    return replace(pending, began_ms=pending.began_ms + by_ms, readings=readings)
