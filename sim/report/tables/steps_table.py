"""The table ``steps``: the data of a load report's charts over time, on one grid."""

from collections.abc import Iterator, Sequence
from math import ceil, inf
from typing import Any

from sim.report.model import Report

_Column = tuple[str, float, Sequence[float | None]]
"""A column's name, the length of its steps, and its values."""
_OF_NODES = ("cpu_share", "memory_mb", "admission_max", "line_max", "mailbox_max", "published", "received")


def steps_rows(report: Report) -> list[dict[str, Any]]:
    """Return a row for each step of the chart of requests. A series with longer steps repeats its values."""
    if report.throughput is None:
        return []
    step_s = report.throughput.bucket_s
    columns = [column for column in _columns(report) if any(value is not None for value in column[2])]
    start_ms = report.timeline.civil_start_ms
    rows = []
    for step in range(len(report.throughput.sent.peaks)):
        from_s = step * step_s
        row: dict[str, Any] = {"from_s": from_s, "civil_ms": start_ms + round(from_s * report.run.scale * 1000)}
        for name, own_step_s, values in columns:
            own_step = int(from_s // own_step_s)
            row[name] = values[own_step] if own_step < len(values) else None
        rows.append(row)
    return rows


def _columns(report: Report) -> Iterator[_Column]:
    assert report.throughput is not None
    for name, rates in report.throughput.series.items():
        yield f"{name}_peak_per_s", report.throughput.bucket_s, rates.peaks
    if report.requests is not None and (latency := report.requests.latency_over_time) is not None:
        by_step = {round(column.from_s / latency.column_s): column for column in latency.columns}
        for name in ("p50_ms", "p95_ms", "p99_ms"):
            yield name, latency.column_s, [getattr(by_step.get(step), name, None) for step in range(max(by_step) + 1)]
    if (active := report.active_drivers) is not None:
        yield "drivers_in_a_visit", active.step_s, active.visiting
        yield "users", active.step_s, active.users
    if (gossip := report.gossip) is not None:
        yield "published", gossip.step_s, gossip.published
        yield "received", gossip.step_s, gossip.received
    if (usage := report.usage) is not None:
        for name in _OF_NODES:
            yield from (
                (f"{name}.{node_id}", usage.step_s, getattr(node, name)) for node_id, node in usage.nodes.items()
            )
    if (actors := report.actors) is not None:
        yield from ((f"stalest_view_ms.{node_id}", actors.step_s, ages) for node_id, ages in actors.stalest_ms.items())
        steps = ceil(report.load_s / actors.step_s)
        states: dict[str, list[float | None]] = {}
        for suspicion in actors.suspicions:
            flags = states.setdefault(f"{suspicion.state}.{suspicion.node}", [0] * steps)
            until_s = min(report.load_s, inf if suspicion.until_s is None else suspicion.until_s)
            for step in range(int(suspicion.from_s // actors.step_s), ceil(until_s / actors.step_s)):
                flags[step] = 1
        yield from ((name, actors.step_s, flags) for name, flags in states.items())
