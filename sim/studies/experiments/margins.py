"""The margins and the figures of a replication's limits, over the same vehicles and the same time as the replication's figures.

A sweep's answer is based on these margins, and so agrees with the sweep's table.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from sim.measure.drivers.vehicle_outcomes import VehicleOutcomes
from sim.measure.intervals import Interval
from sim.measure.limits.figures import Measured
from sim.measure.limits.judging import LimitVerdict, judge_limit
from sim.measure.load_samples import arrivals_end_s
from sim.measure.points import demand_by_point, point_figures, use_by_point
from sim.measure.site_power.economics import annuity, sites_economics
from sim.measure.site_power.power import limits_of_run, sites_power
from sim.records.history import Json
from sim.report.run_files import RunFiles
from sim.scenario.limits.of_sites import OF_POWER
from sim.scenario.limits.terms import HEADROOM, OF_STATIONS, OF_USAGE, Figure, Number
from sim.scenario.site_power.economics import OF_ECONOMICS, PAYBACK, is_yearly
from sim.studies.experiments.measures import INTEREST, INVESTMENT, MARGIN
from sim.studies.experiments.measuring import Records, measured_span

_WITHOUT_WARM_UP = ("staleness_ms", "double_bookings", HEADROOM, *OF_STATIONS, *OF_USAGE)
"""Figures that are always taken over the whole run, including the warm-up."""
_OF_POINTS = ("gini", "utilisation", "charging_share", "idle_share")
"""Figures that are computed from the figures of each point."""


class LimitResults(NamedTuple):
    """The margins and the figures of a replication's limits, by limit."""

    margins: dict[str, float | None]
    """Margins of the strict limits, or of all if none is strict. Without nodes, limits without data don't count, unless
    they lack a year. A limit that saw nothing has no margin."""
    figures: dict[str, float]
    """The measured side of each limit that has data. A payback time is left out, because it has no mean."""


def limit_results(
    verdicts: Sequence[LimitVerdict], files: RunFiles, records: Records, from_s: float, outcomes: Iterable[Json]
) -> LimitResults:
    """Judge the limits again without the warm-up.

    ``verdicts``: of the limits over the whole run. ``from_s``: the end of the warm-up. ``outcomes``: the history's lines
    about the vehicles' outcomes.
    """
    has_nodes = files.recording.begin.has_nodes
    judged = list(zip(limits_of_run(files.scenario, files.power, has_nodes=has_nodes), verdicts, strict=True))
    has_strict = any(limit.strict for limit, _ in judged)
    judged = [(limit, verdict) for limit, verdict in judged if not verdict.saw_nothing]
    if not judged:
        return LimitResults({}, {})
    measured = _measured(files, measured_span(records, from_s), from_s, outcomes)
    results = LimitResults({}, {})
    for limit, of_whole_run in judged:
        comparison = limit.comparison
        names = {figure.name for figure in comparison.figures}
        verdict = judge_limit(limit, measured) if names.isdisjoint(_WITHOUT_WARM_UP) else of_whole_run
        margin = verdict.margin if comparison.payback is None else _payback_margin(*comparison.payback, measured)
        has_margin = has_nodes or margin is not None or any(map(is_yearly, names))
        if has_margin and (limit.strict or not has_strict):
            results.margins[limit.limit] = margin
        value = verdict.bound if isinstance(comparison.left, Number) else verdict.figure
        if value is not None and verdict.margin is not None and PAYBACK not in names:
            results.figures[limit.limit] = value
    return results


def _payback_margin(figure: Figure, years: float, measured: Measured) -> float | None:
    """Return the yearly profit above the profit needed to pay back within ``years``, because a payback time has no mean."""
    margin, investment, interest = (
        measured.value(replace(figure, name=name)) for name in (MARGIN, INVESTMENT, INTEREST)
    )
    return None if margin is None or investment is None else margin - annuity(investment, years, interest or 0)


def _measured(files: RunFiles, span: Interval, from_s: float, outcomes: Iterable[Json]) -> Measured:
    recording = files.recording
    points = []
    limits = limits_of_run(files.scenario, files.power, has_nodes=recording.begin.has_nodes)
    figures = [figure for limit in limits for figure in limit.comparison.figures]
    if any(figure.name in _OF_POINTS for figure in figures):
        use = use_by_point(files.databases, span, recording.vehicle_outcomes.full_ms)
        points = point_figures(files.databases, demand_by_point(recording.operations), use, span)
    is_of_sites = any(figure.site is not None or figure.name in OF_POWER for figure in figures)
    power = sites_power(files.scenario, files.power, from_s) if is_of_sites else []
    is_of_money = any(figure.name in OF_ECONOMICS for figure in figures)
    economics = sites_economics(files.scenario, recording, files.databases, files.power, from_s) if is_of_money else []
    load_s = arrivals_end_s(files.scenario, recording)
    measured = Measured(
        recording,
        points,
        files.propagation,
        power=power,
        economics=economics,
        load_s=load_s,
        node_record=files.read_node_record(),
    )
    if not from_s:
        return measured
    vehicle_outcomes = VehicleOutcomes()
    for line in outcomes:
        if line["value"]["decided_ms"] >= span[0]:
            vehicle_outcomes.add(line["class"], line["value"], line["civil_ms"])
    return replace(measured, recording=replace(recording, vehicle_outcomes=vehicle_outcomes), warm_up_s=from_s)
