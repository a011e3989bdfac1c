"""The margins of a replication's limits, over the same vehicles and the same time as its figures.

A sweep's answer is made of them, so it agrees with the sweep's table.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from sim.experiments.measuring import Records, measured_span
from sim.history import select_history
from sim.measure.limits import Measured, judge_limit
from sim.measure.points import demand_by_point, point_figures, use_by_point
from sim.measure.vehicle_outcomes import VehicleOutcomes
from sim.report.model import Report
from sim.report.run_files import RunFiles
from sim.scenario.limits import OF_STATIONS

_WITHOUT_WARM_UP = ("staleness_ms", *OF_STATIONS)
"""Figures that are of the whole run."""


@dataclass(slots=True)
class _AfterWarmUp(Measured):
    """Leaves out the requests that were due in the warm-up."""

    from_ns: float = 0.0

    def _rows(self, kind: str | None) -> Sequence[int]:
        intended_ns = self.recording.operations.intended_ns
        return [row for row in Measured._rows(self, kind) if intended_ns[row] >= self.from_ns]  # noqa: SLF001 - super() fails with slots


def margins_of(report: Report, files: RunFiles, records: Records, from_s: float) -> dict[str, float | None]:
    """Return the margins of the strict limits, or of all if none is strict. ``from_s``: the end of the warm-up.

    Without nodes, limits without data don't count.
    """
    judged = list(zip(files.scenario.slo, report.slo, strict=True))
    judged = [(limit, verdict) for limit, verdict in judged if limit.strict] or judged
    if not judged:
        return {}
    measured = _measured(files, records, from_s)
    margins = {
        limit.limit: verdict.margin
        if any(figure.name in _WITHOUT_WARM_UP for figure in limit.comparison.figures)
        else judge_limit(limit, measured).margin
        for limit, verdict in judged
    }
    return {limit: margin for limit, margin in margins.items() if report.run.has_nodes or margin is not None}


def _measured(files: RunFiles, records: Records, from_s: float) -> Measured:
    recording, span = files.recording, measured_span(records, from_s)
    use = use_by_point(files.databases, span, recording.vehicle_outcomes.full_ms)
    points = point_figures(files.databases, demand_by_point(recording.operations), use, span)
    if not from_s:
        return Measured(recording, points)
    vehicle_outcomes = VehicleOutcomes()
    for line in select_history(files.folder.history, ("fate",)):
        if line["value"]["decided_ms"] >= span[0]:
            vehicle_outcomes.add(line["class"], line["value"], line["civil_ms"])
    return _AfterWarmUp(
        replace(recording, vehicle_outcomes=vehicle_outcomes), points, from_ns=from_s / recording.begin.scale * 1e9
    )
