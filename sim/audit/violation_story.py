"""Describes a violation: requests, responses, journal events and table rows."""

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

from sim.audit.reading.history import Operation
from sim.audit.reading.rows import (
    EntryRow,
    Event,
    PointRow,
    PointVersion,
    ReservationRow,
    ResponseRow,
    Row,
    SessionRow,
    TripRow,
)
from sim.audit.verdicts import Violation
from sim.util.wording import flow_text


def civil(time_ms: int) -> str:
    """Return a time as date and time in UTC, or unchanged if it is out of range."""
    try:
        return datetime.fromtimestamp(time_ms / 1000, UTC).strftime("%Y-%m-%d %H:%M:%S.%f")[:-3]
    except OverflowError, OSError, ValueError:
        return f"{time_ms} ms"


def span(start_ms: int, end_ms: int) -> str:
    """Return a window as text, with the end's date only if it differs."""
    start = civil(start_ms)
    end = civil(end_ms)
    day, _, time = end.partition(" ")
    return f"[{start}, {time if start.startswith(day) else end})"


_DURATION_MS_MAX = 10**11
"""Larger numbers of milliseconds are dates (from 1973 on), smaller ones durations."""


def version_text(version: PointVersion | None) -> str:
    """Return a point's version as it is on the wire: ``epoch-seq``."""
    return "none" if version is None else f"{version[0]}-{version[1]}"


def members_text(data: dict[str, Any]) -> str:
    """Return the members that are set, with times as dates."""
    return ", ".join(f"{name} {_value(name, value)}" for name, value in data.items() if value is not None)


def _value(name: str, value: Any) -> str:
    is_date = name.endswith("_ms") and isinstance(value, int) and value > _DURATION_MS_MAX
    return civil(value) if is_date else flow_text(value)


_TABLES: dict[type, str] = {
    PointRow: "charging_point",
    ReservationRow: "reservation",
    SessionRow: "session",
    TripRow: "trip",
    EntryRow: "waiting_entry",
    ResponseRow: "idempotency_key",
}
_SHOWN: dict[type, tuple[str, ...]] = {
    PointRow: ("max_power_w", "price_per_kwh_minor", "maintenance", "fault", "epoch", "seq"),
    ReservationRow: (
        "driver_id",
        "status",
        "start_ms",
        "end_ms",
        "released_ms",
        "trip_id",
        "reason",
        "idempotency_key",
        "epoch",
        "seq",
    ),
    SessionRow: (
        "reservation_id",
        "driver_id",
        "status",
        "started_ms",
        "ended_ms",
        "energy_wh",
        "cost_minor",
        "price_per_kwh_minor",
        "max_power_w",
        "max_energy_wh",
        "epoch",
        "seq",
    ),
    TripRow: ("driver_id", "status", "idempotency_key", "reason", "settled", "cancel_asked", "epoch", "seq"),
    EntryRow: (
        "driver_id",
        "status",
        "start_ms",
        "end_ms",
        "duration_s",
        "wait_until_ms",
        "reservation_id",
        "first_ver",
        "last_ver",
    ),
    ResponseRow: ("status", "epoch", "seq"),
}


def violation_story(violation: Violation) -> list[str]:
    """Return the description in lines: what is wrong, then history, journal and tables, each in order."""
    operations = {operation.index: operation for operation in violation.operations}.values()
    history = sorted(line for operation in operations for line in _operation_lines(operation))
    events = sorted({(event.node, event.ver): event for event in violation.events}.items(), key=lambda pair: pair[0])
    return [
        f"{violation.promise} {violation.check}: {violation.message}",
        *(text for _, text in history),
        *(_event_line(event) for _, event in events),
        *(_row_line(row) for row in violation.rows),
        *(f"  {fact}" for fact in violation.facts),
    ]


def _operation_lines(operation: Operation) -> Iterator[tuple[int, str]]:
    """Yield the request and the response, each with its line's index."""
    who = f"process {operation.process}"
    where = f" of {operation.point}" if operation.point and "id" not in operation.asked else ""
    key = f" (key {operation.key})" if operation.key else ""
    request = f"{operation.f}{where} {members_text(operation.asked)}".rstrip()
    when = f"  history {operation.index}, {_seconds(operation.time_ns)}"
    yield operation.index, f"{when}: {who} sends to {operation.node or 'a node'}: {request}{key}"
    if operation.end_index is None or operation.end_ns is None:
        yield operation.index, f"  history has no response to {operation.index}"
        return
    outcome = operation.outcome if operation.error is None else f"{operation.outcome}, {operation.error}"
    version = "" if operation.version is None else f", version {version_text(operation.version)}"
    response = f"{who} gets {outcome}: {members_text(operation.response)}".rstrip(": ") + version
    yield operation.end_index, f"  history {operation.end_index}, {_seconds(operation.end_ns)}: {response}"


def _event_line(event: Event) -> str:
    data = {name: value for name, value in event.data.items() if name != "spec"}
    what = f"epoch {event.epoch}, {event.point_id} event {event.seq}"
    return f"  journal {event.node} {event.ver}, {civil(event.at_ms)}: {event.type} ({what}) {members_text(data)}"


def _row_line(row: Row) -> str:
    shown = _SHOWN[type(row)]
    members = {name: value for name, value in row._asdict().items() if name in shown}
    name = row.key if isinstance(row, ResponseRow) else row.id
    return f"  table {_TABLES[type(row)]}, {name}: {members_text(members)}"


def _seconds(time_ns: int) -> str:
    return f"{time_ns / 1e9:.6f} s"
