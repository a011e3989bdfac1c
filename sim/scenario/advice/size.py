"""A rough estimate of a run's CPU time and memory, which is known before anything is built."""

import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from statistics import fmean
from typing import NamedTuple

from nodes.util.documents import DocumentError, Problem
from sim.scenario.advice.plausibility import Finding
from sim.scenario.schema import Scenario
from sim.scenario.ties import ties_of
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.week import mean_arrivals
from sim.util.wording import duration, listed, numeral


class _Cost(NamedTuple):
    """The estimated cost of one vehicle, request, point or view, with audit and report, on one server core."""

    cpu_ms: float
    memory_kb: float


_WITH_NODES = {
    "vehicle's request": _Cost(1.4, 6),
    "crowd's request": _Cost(1, 4),
    "point": _Cost(0.6, 16),
    "view": _Cost(0.1, 1.3),
}
"""A view is one node's copy of a point."""
_IN_PARTS = _WITH_NODES | {"vehicle's request": _Cost(1.4, 1.5)}
"""The costs of a run that is audited a few points at a time. A crowd's requests may all go to one point."""
_WITHOUT_NODES = {"vehicle": _Cost(0.8, 4), "point": _Cost(0.2, 7)}
_VIEWS_MAX = 10
"""Most copies of a point: in a large network, a node knows only the points of some map cells."""
_READINGS_MAX = 7
"""Most meter readings that a visit is taken to send. A higher guess could refuse a run that fits."""
_LONG_S = 600
_ERROR_FACTOR = 2
"""Factor by which the estimate of memory may be wrong, in either direction."""


def size_warnings(scenario: Scenario, *, has_nodes: bool) -> Iterator[Finding]:
    """Yield a finding if a run will take long, or may not fit into memory."""
    section, cpu_s, memory_gb = _estimate(scenario, has_nodes=has_nodes)
    if cpu_s > _LONG_S or memory_gb * _ERROR_FACTOR > _machine_gb():
        needs = f"roughly {duration(cpu_s)} of CPU time and {numeral(memory_gb, 1)} GB of memory"
        ties = ties_of(scenario) if has_nodes and section == "fleet" else []
        cause = f", because {listed(ties)} make the audit read the whole run at once" if ties else ""
        yield (section,), f"a run of this size needs {needs}{cause}; try a smaller {section} or a shorter run first"


def check_size(scenario: Scenario, locate: Callable[[tuple[str], str], Problem], *, has_nodes: bool) -> None:
    """Raise ``DocumentError`` if a run can't fit into this machine's memory."""
    section, _, memory_gb = _estimate(scenario, has_nodes=has_nodes)
    if memory_gb > _ERROR_FACTOR * _machine_gb() and not scenario.fleet.user_ramp:  # users' visits are only guessed
        needs = f"roughly {memory_gb:,.0f} GB of memory, and this machine has {numeral(_machine_gb(), 1)} GB"
        without_nodes = ", or --mode model, which runs without nodes" if has_nodes else ""
        message = f"the run can't fit: it needs {needs}; use a smaller {section}{without_nodes}"
        raise DocumentError([locate((section,), message)])


def _estimate(scenario: Scenario, *, has_nodes: bool) -> tuple[str, float, float]:
    """Return the section of the scenario that needs most memory, and the run's CPU seconds and gigabytes."""
    numbers = _numbers(scenario)
    with_nodes = _WITH_NODES if ties_of(scenario) else _IN_PARTS
    costs = with_nodes if has_nodes else _WITHOUT_NODES
    cpu_s = sum(numbers[thing] * cost.cpu_ms for thing, cost in costs.items()) / 1000
    memory_gb = {thing: numbers[thing] * cost.memory_kb / 1e6 for thing, cost in costs.items()}
    largest = max(memory_gb, key=memory_gb.__getitem__)
    return "network" if largest in ("point", "view") else "fleet", cpu_s, sum(memory_gb.values())


def _numbers(scenario: Scenario) -> dict[str, float]:
    """Return how many things a scenario generates. Files of sessions and points have limits of their own."""
    fleet = scenario.fleet
    network = scenario.network
    duration_s = scenario.time.duration_s
    site_rates = (site.arrival_rates(scenario.time.start, duration_s, scenario.time.zone) for site in network.sites)
    vehicles = sum(mean_arrivals(rates, duration_s) for rates in site_rates)
    if not (fleet.user_ramp and any(kind.behaviour for kind in fleet.classes)):  # only a run shows such users' pace
        vehicles += fleet.mean_vehicles(duration_s)
    listed = sum(crowd.drivers * crowd.count(duration_s) for crowd in fleet.crowds)
    points = network.scattered_count
    vehicles = vehicles if fleet.only is None else len(fleet.only)
    requests = (_requests_of_visit(kind, fleet.meter_every_s) for kind in fleet.classes)
    return {
        "vehicle": vehicles,
        "vehicle's request": vehicles * fmean(requests, [kind.share for kind in fleet.classes]),
        "crowd's request": listed + scenario.crowd_size * scenario.crowds_per_hour * duration_s / 3_600,
        "point": points,
        "view": points * min(len(network.node_ids), _VIEWS_MAX),
    }


def _requests_of_visit(kind: VehicleClass, meter_every_s: float) -> float:
    """Estimate the requests of a visit: a search, a reservation, a start, a stop, and some meter readings."""
    return 1 if kind.looks_only else 4 + min(_READINGS_MAX, kind.usual_stay_s / meter_every_s)


def _machine_gb() -> float:
    """Return this machine's memory, or its container's limit."""
    memory_bytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    with suppress(OSError, ValueError):  # there is no limit
        memory_bytes = min(memory_bytes, int(Path("/sys/fs/cgroup/memory.max").read_bytes()))
    return memory_bytes / 1e9
