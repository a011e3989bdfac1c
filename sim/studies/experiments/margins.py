"""The margins of a replication's limits, over the same vehicles and the same time as the replication's figures.

A sweep's answer is based on these margins, and so agrees with the sweep's table.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace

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
from sim.scenario.limits.parser import Limit
from sim.scenario.limits.terms import OF_STATIONS, OF_USAGE
from sim.scenario.site_power.economics import OF_ECONOMICS, is_yearly
from sim.studies.experiments.measures import INTEREST, INVESTMENT, MARGIN
from sim.studies.experiments.measuring import Records, measured_span

_WITHOUT_WARM_UP = ("staleness_ms", "double_bookings", *OF_STATIONS, *OF_USAGE)
"""Figures that are always taken over the whole run, including the warm-up."""
_OF_POINTS = ("gini", "utilisation", "charging_share", "idle_share")
"""Figures that are computed from the figures of each point."""


def margins_of(
    verdicts: Sequence[LimitVerdict], files: RunFiles, records: Records, from_s: float, outcomes: Iterable[Json]
) -> dict[str, float | None]:
    """Return the margins of the strict limits, or of all if none is strict. Without nodes, limits without data don't count,
    unless they lack a year. A limit that saw nothing has no margin.

    ``verdicts``: of the limits over the whole run. ``from_s``: the end of the warm-up. ``outcomes``: the history's lines
    about the vehicles' outcomes.
    """
    has_nodes = files.recording.begin.has_nodes
    judged = list(zip(limits_of_run(files.scenario, files.power, has_nodes=has_nodes), verdicts, strict=True))
    judged = [(limit, verdict) for limit, verdict in judged if limit.strict] or judged
    judged = [(limit, verdict) for limit, verdict in judged if not verdict.saw_nothing]
    if not judged:
        return {}
    measured = _measured(files, measured_span(records, from_s), from_s, outcomes)
    margins = {
        limit.limit: verdict.margin
        if any(figure.name in _WITHOUT_WARM_UP for figure in limit.comparison.figures)
        else _margin(limit, measured)
        for limit, verdict in judged
    }
    yearly = {limit.limit for limit, _ in judged if any(is_yearly(figure.name) for figure in limit.comparison.figures)}
    return {limit: margin for limit, margin in margins.items() if has_nodes or margin is not None or limit in yearly}


def _margin(limit: Limit, measured: Measured) -> float | None:
    """Return a figure's distance to the limit's bound.

    A payback time has no mean, so its margin is the yearly profit above the profit needed to meet the limit.
    """
    if (payback := limit.comparison.payback) is None:
        return judge_limit(limit, measured).margin
    figure, years = payback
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
