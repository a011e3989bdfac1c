"""Limits that are valid, but that are probably mistakes, or that no run of their scenario can test."""

import re
from collections.abc import Iterator

from nodes.features.points_files.draft import USUAL_POWER_W_MIN
from sim.scenario.limits.parser import Limit
from sim.scenario.limits.terms import LARGE_CROWD_MIN, OF_STATIONS, Comparison, Figure, Number
from sim.scenario.limits.units import count_warning
from sim.scenario.schema import Scenario
from sim.util.wording import duration, numeral

_THOUSANDS = re.compile(r"(?<![\w.])[1-9]\d{0,2}\.\d\d0(?!\d|\s*%)")
"""A number with a needless zero as its third decimal, such as ``1.000``."""


def limit_warnings(limit: Limit, scenario: Scenario) -> Iterator[str]:
    """Yield the warnings about one limit of a scenario."""
    comparison = limit.comparison
    if comparison.mismatch is not None:
        yield f"this limit can't hold: {comparison.mismatch}"
    elif warning := count_warning(comparison, limit.limit):
        yield warning
    elif grouped := _THOUSANDS.search(limit.limit):
        yield f"the point in {grouped[0]} is a decimal point; for thousands, write {grouped[0].replace('.', '')}"
    if any((figure.function or "").startswith("p0_") for figure in comparison.figures):
        yield "percentiles go up to 100; for the quantile 0.95, write p95"
    match comparison.left, comparison.right:
        case (Figure(name=name), Number(value=value)) | (Number(value=value), Figure(name=name)):
            if name in ("peak_w", "peak_15min_w") and 0 < value < USUAL_POWER_W_MIN:
                yield f"{numeral(value)} W is below 1 kW; the unit of {name} is watts"
    yield from _about_missing_data(comparison, scenario)


def _about_missing_data(comparison: Comparison, scenario: Scenario) -> Iterator[str]:
    figures = comparison.figures
    load_s = scenario.time.duration_s
    if (window_s := figures[0].window_s) is not None and window_s[0] >= load_s:
        yield (
            f"the window begins at {duration(window_s[0])}, but the load ends at {duration(load_s)}. A window without "
            "requests has no data; begin the window earlier, or raise time.duration_s"
        )
    unsent = _unsent_kinds(scenario)
    for kind in dict.fromkeys(figure.kind for figure in figures if figure.kind in unsent):
        yield f"this scenario sends no {kind} request, so the limit measures nothing; such requests need {unsent[str(kind)]}"
    if not scenario.network.stations.per_node and any(figure.name in OF_STATIONS for figure in figures):
        yield "this scenario has no stations, so the limit has no data; set network.stations.per_node"
    has_behaviour = any(kind.behaviour for kind in scenario.fleet.classes)
    if not has_behaviour and any(figure.own_name for figure in figures):
        yield "only a behaviour records own figures, with car.record, and no class of this scenario has a behaviour"
    has_faults = scenario.fault_kinds or scenario.virtual.crash_at_commit_share
    sizes = [crowd.drivers for crowd in scenario.fleet.crowds]
    sizes += [scenario.crowd_size] if scenario.crowds_per_hour else []
    has_events = has_faults or max(sizes, default=0) >= LARGE_CROWD_MIN
    if not has_events and any(figure.is_of_bystanders for figure in figures):
        yield f"bystanders need a fault or a crowd of at least {LARGE_CROWD_MIN} drivers, and this scenario has neither"
    if not has_faults and any(figure.name == "recovery_s" for figure in figures):
        yield (
            "recovery_s is measured after a fault, and this scenario has none. To test the recovery from a spike, give a "
            "limit a window that begins after the spike, such as 'p99 < 250ms from 40s'"
        )


def _unsent_kinds(scenario: Scenario) -> dict[str, str]:
    """Return the kinds of request that no client of a scenario sends, each with the setting that would send them."""
    if any(key.endswith("_per_hour") for key in scenario.virtual.model_fields_set):
        return {}  # the clients of explorations send every kind
    classes = [kind for kind in scenario.fleet.classes if scenario.has_vehicles and not kind.looks_only]
    has_drivers = classes or scenario.network.stations.per_node
    needs = {
        "reserve cancel": (has_drivers or scenario.has_crowds, "a class without looks_only"),
        "start meter stop": (has_drivers, "vehicles that charge"),
        "trip cancel_trip": (any(kind.trip_share for kind in classes), "a class with trip_share"),
        "move": (any(kind.move_share or kind.behaviour for kind in classes), "a class with move_share"),
        "leave": (any(kind.asks_for == "line" for kind in classes), "a class with asks_for: line"),
        "operate": (scenario.network.has_outages, "chargers with mtbf_h or out_of_service"),
    }
    return {kind: setting for kinds, (is_sent, setting) in needs.items() if not is_sent for kind in kinds.split()}
