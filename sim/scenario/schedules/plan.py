"""The fault schedule of a run: the scenario's listed faults, and random faults drawn from the scenario's rates.

A run has a safety phase, in which faults occur, and a liveness phase without any. The safety phase ends at
``time.duration_s``: no fault begins later, and active faults end then.
"""

from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from pydantic import TypeAdapter

from sim.engine.randomness import Randomness
from sim.scenario.distribution import Distribution
from sim.scenario.faults import Fault
from sim.scenario.quantities import NOT_NODES
from sim.scenario.random_faults import AimedRate, JumpRate, MoveRate, NodeRate, Rate, SlowRate, TakeoverRate
from sim.scenario.schema import Scenario

_SINGLE_HOST_SHARE = 0.5
"""Share of partitions that isolate a single host.

Such partitions are the most common in practice, and isolate a point's owner or the broker.
"""

_DRAWN_DECIMALS = {"share": 4, "old_s": 3, "factor": 2, "by_s": 3, "ppm": 1, "per_s": 3}
"""Parameters that are drawn from a distribution of the same name, with the number of decimals to round to."""
_RATE_OF_AIMED: dict[str, type[Rate]] = {
    "crash": NodeRate,
    "stop": NodeRate,
    "pause": NodeRate,
    "partition": Rate,
    "one_way": Rate,
    "broker_crash": Rate,
    "disk_slow": SlowRate,
    "disk_full": NodeRate,
    "store_lock": NodeRate,
    "clock_jump": JumpRate,
    "takeover": TakeoverRate,
}
"""The class of rate that has the parameters of each kind of aimed fault."""
_OTHER_NODE_SHARE = 0.25
"""Share of the aimed faults of a node whose moment comes at any node, as when a coordinator dies while an owner votes."""


def draw_parameters(kind: str, rate: Rate, node_ids: Sequence[str], rng: Random) -> dict[str, Any]:
    """Draw the parameters of a fault other than the times, named as in ``sim.scenario.faults``."""
    if isinstance(rate, AimedRate):
        return _draw_aimed(rate, node_ids, rng)
    drawn: dict[str, Any] = {}
    if isinstance(rate, NodeRate):
        drawn["node"] = rng.choice(rate.nodes or node_ids)
    if kind == "partition":
        drawn["groups"] = _groups(node_ids, rng)
    if kind == "one_way":
        drawn["from"], drawn["to"] = rng.sample(_groups(node_ids, rng), 2)
    if isinstance(rate, MoveRate):
        drawn["paused"] = rng.random() < rate.paused_share
        drawn["address"] = "kept" if rng.random() < rate.kept_share else "new"
    if isinstance(rate, TakeoverRate):
        drawn["after"] = rng.choice(rate.after)
    for name, decimals in _DRAWN_DECIMALS.items():
        distribution = getattr(rate, name, None)
        if isinstance(distribution, Distribution):
            drawn[name] = round(distribution.draw(rng), decimals)
    if hasattr(rate, "delay_ms"):
        drawn["delay_ms"] = rate.delay_ms
    return drawn


def _draw_aimed(rate: AimedRate, node_ids: Sequence[str], rng: Random) -> dict[str, Any]:
    """Draw the kind, the moment and the parameters of an aimed fault."""
    kind = rng.choice(rate.kinds)
    rate_class = _RATE_OF_AIMED[kind]
    shared_members = {name: value for name, value in rate if name in rate_class.model_fields}
    drawn = draw_parameters(kind, rate_class.model_construct(**shared_members), node_ids, rng)
    drawn |= {"kind": kind, "moment": rng.choice(rate.moments)}
    if kind == "stop":
        drawn |= {"kind": "crash", "graceful": True}
        if "backlog" in rate.moments:  # a stop that meets no waiting request has nothing to finish
            drawn["moment"] = "backlog"
    if "node" not in drawn or rng.random() < _OTHER_NODE_SHARE:
        second_group = (drawn.get("groups") or [drawn.get("to", [])])[-1]
        cut_off = [host for host in second_group if host in node_ids]
        drawn["moment_node"] = rng.choice(cut_off or node_ids)
    return drawn


def _groups(node_ids: Sequence[str], rng: Random) -> list[list[str]]:
    """Split all hosts at random into two non-empty groups."""
    hosts = [*node_ids, *NOT_NODES]
    isolated = rng.choice(hosts)
    if rng.random() < _SINGLE_HOST_SHARE:
        second_group = [isolated]
    else:
        second_group = [host for host in hosts if host == isolated or rng.random() < 0.5][: len(hosts) - 1]
    return [[host for host in hosts if host not in second_group], second_group]


FAULTS_MAX = 10_000
"""Maximum number of faults per run, the same bound as for a scenario's list.

A rate that gives more is a mistake; the rest is dropped.
"""

_FOR_S_MIN = 0.001
_DECIMALS = 3
"""Decimals of drawn times: milliseconds, so that a scenario file stays readable."""

_ANY_FAULT: TypeAdapter[Fault] = TypeAdapter(Fault)


def plan_faults(scenario: Scenario) -> list[Fault]:
    """Return all faults of a run, sorted by time: the listed faults, and the faults drawn from the scenario's rates.

    Faults that would begin after the safety phase are dropped. Faults that would outlast the phase are shortened.
    """
    end_s = scenario.time.duration_s
    own = [_ending_by(fault, end_s) for fault in scenario.faults if fault.at_s < end_s]
    return sorted([*own, *draw_faults(scenario)], key=_sort_key)[:FAULTS_MAX]


def draw_faults(scenario: Scenario) -> list[Fault]:
    """Draw faults from the scenario's rates, sorted by time.

    Each kind has a separate random stream, so that changing a rate moves no fault of another kind. A drawn fault is
    dropped if an earlier fault still occupies the same target.
    """
    all_faults = [(fault, False) for fault in scenario.faults]
    for kind, rate in scenario.random_faults.rates():
        all_faults += [(fault, True) for fault in _draw_kind(kind, rate, scenario)]
    kept: list[Fault] = []
    broken_until_s: dict[str, float] = {}
    for fault, is_drawn in sorted(all_faults, key=lambda drawn: _sort_key(drawn[0])):
        target = _target_of(fault)
        if is_drawn:
            if fault.at_s < broken_until_s.get(target, 0.0):
                continue
            kept.append(fault)
        broken_until_s[target] = max(broken_until_s.get(target, 0.0), fault.at_s + fault.for_s)
    return kept[:FAULTS_MAX]


def _draw_kind(kind: str, rate: Rate, scenario: Scenario) -> Iterator[Fault]:
    rng = Randomness(scenario.seed).stream("faults", kind)
    at_s = 0.0
    end_s = scenario.time.duration_s
    for _ in range(FAULTS_MAX if rate.per_hour else 0):
        at_s = round(at_s + rng.expovariate(rate.per_hour / 3_600), _DECIMALS)
        for_s = max(_FOR_S_MIN, round(rate.for_s.draw(rng), _DECIMALS))
        parameters = draw_parameters(kind, rate, scenario.network.node_ids, rng)
        if at_s >= end_s:
            return
        data: dict[str, Any] = {"kind": kind, "at_s": at_s, "for_s": for_s, **parameters}
        yield _ending_by(_ANY_FAULT.validate_python(data), end_s)


def _ending_by(fault: Fault, end_s: float) -> Fault:
    """Return the fault, shortened to end at ``end_s`` at the latest."""
    if fault.at_s + fault.for_s <= end_s:
        return fault
    return fault.model_copy(update={"for_s": max(_FOR_S_MIN, round(end_s - fault.at_s, 6))})


def _sort_key(fault: Fault) -> tuple[float, str, str]:
    return fault.at_s, fault.kind, fault.on_node or ""


def _target_of(fault: Fault) -> str:
    """Return the resource and node that the fault occupies. Drawn faults with the same target never overlap."""
    return f"{fault.traits.occupies or fault.kind} {fault.on_node or ''}"
