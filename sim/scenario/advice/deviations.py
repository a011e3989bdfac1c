"""The settings that a run plays differently from how the scenario's file reads."""

from collections.abc import Iterator

from sim.scenario.advice.overridden import overriding
from sim.scenario.advice.plausibility import Finding
from sim.scenario.faults import Crash, Partition
from sim.scenario.fleet import LOAD_KEYS
from sim.scenario.quantities import NOT_NODES
from sim.scenario.schema import Scenario
from sim.util.wording import count, duration, listed

_ROUNDING_S = 0.001
"""Precision of the times of drawn faults, which a shrunk scenario lists."""


def deviations(scenario: Scenario, mode: str) -> Iterator[Finding]:
    """Yield the settings that a mode plays differently from the file. Faults with the same deviation share a finding.

    Keys that a mode ignores altogether are in ``sim.scenario.advice.modes``.
    """
    yield from _of_fleet(scenario)
    if mode == "model":
        return
    of_mode = (_late_faults, _cut_faults) if mode == "virtual" else (_virtual_crash_options,)
    for find in (*of_mode, _unlisted_hosts):
        if found := list(find(scenario)):
            path, message = found[0]
            others = f" (likewise {count(len(found) - 1, 'other fault')})" if found[1:] else ""
            yield path, message + others


def _of_fleet(scenario: Scenario) -> Iterator[Finding]:
    fleet = scenario.fleet
    for key in (*LOAD_KEYS, "pause_s", "arrivals", "classes"):
        is_given = key in fleet.model_fields_set and getattr(fleet, key)
        if is_given and (override := overriding(scenario, f"fleet.{key}", has_nodes=True)):
            removal = f"; delete this key, or use it by writing {fleet.load_key}: null under fleet (--set fleet.{fleet.load_key}=null)"
            is_removable = key in LOAD_KEYS and fleet.replay is None
            yield ("fleet", key), f"has no effect, because {override.reason}{removal if is_removable else ''}"
    end_s = scenario.time.duration_s
    if fleet.ramp and fleet.ramp[-1].at_s > end_s:
        yield ("fleet", "ramp"), f"is cut after {duration(end_s)}, before its last point; raise time.duration_s"
    if fleet.user_ramp and (slow := [kind for kind in fleet.classes if kind.usual_visit_s > end_s]):
        message = (
            f"a visit of the class {slow[0].name} takes about {duration(slow[0].usual_visit_s)}, longer than the load, and "
            "its user begins no other; use classes with short visits, as in: recarga show users"
        )
        yield ("fleet", fleet.load_key), message


def _late_faults(scenario: Scenario) -> Iterator[Finding]:
    for number, fault in enumerate(scenario.faults):
        if fault.at_s >= scenario.time.duration_s:
            message = "a virtual run plays no fault from time.duration_s on; lower at_s, or raise time.duration_s"
            yield ("faults", number, "at_s"), message


def _cut_faults(scenario: Scenario) -> Iterator[Finding]:
    for number, fault in enumerate(scenario.faults):
        left_s = scenario.time.duration_s - fault.at_s
        if 0 < left_s < fault.for_s - _ROUNDING_S:
            message = (
                f"lasts {duration(left_s)} instead of {duration(fault.for_s)}, because a virtual run ends all faults at "
                "time.duration_s; raise time.duration_s, or use real nodes, which play the whole fault"
            )
            yield ("faults", number, "for_s"), message


def _virtual_crash_options(scenario: Scenario) -> Iterator[Finding]:
    for number, fault in enumerate(scenario.faults):
        if isinstance(fault, Crash) and fault.during_commit:
            yield ("faults", number, "during_commit"), "has no effect on real nodes, where the crash begins at at_s"
        if isinstance(fault, Crash) and fault.graceful:
            yield ("faults", number, "graceful"), "has no effect on real nodes, where the node is killed"


def _unlisted_hosts(scenario: Scenario) -> Iterator[Finding]:
    """Yield the partitions that cut nodes off from the vehicles or the broker without naming these hosts."""
    for number, fault in enumerate(scenario.faults):
        if not isinstance(fault, Partition):
            continue
        named = [host for _, host in fault.named_hosts()]
        unlisted = [host for host in NOT_NODES if host not in named]
        cut_off = [node for node in scenario.network.node_ids if fault.group_of(node)]
        if unlisted and cut_off:
            first = [node for node in scenario.network.node_ids if node not in cut_off]
            message = (
                f"also cuts {listed(cut_off)} off from the {' and the '.join(unlisted)}, because unlisted hosts join the "
                f"first group; if you mean that, add {listed(unlisted)} to that group"
            )
            if first:
                senders = [*first, *(host for host in NOT_NODES if host in named and not fault.group_of(host))]
                receivers = [host for host in named if fault.group_of(host)]
                one_way = f"kind: one_way, from: [{', '.join(senders)}], to: [{', '.join(receivers)}]"
                message += (
                    f". To spare the {' and the '.join(unlisted)}, write {one_way}, and a second fault for the way back"
                )
                if "broker" in unlisted:
                    message += ". Gossip then still passes through the broker"
            yield ("faults", number, "groups"), message
