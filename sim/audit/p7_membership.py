"""P7, continued: nodes agree on which of them are up.

At the end every live node lists every other one as alive, at its present epoch. While a node is down, the others
find out and mark its points as stale. Each start of a node has its own epoch.
"""

from math import log10
from typing import NamedTuple

from sim.audit.audit_input import AuditInput
from sim.audit.history import Operation
from sim.audit.p6_ownership import owner_of
from sim.audit.run_metadata import Fault, NodeLimits
from sim.audit.verdicts import Findings
from sim.wording import times

_JITTER = 1.1
"""Largest factor on the interval between two pings."""
_TIMEOUTS = 3
"""Longest duration of a ping in timeouts: one directly, and two through other nodes."""
_NODES_MAX = 15
_RESTART_S = 17.0
"""Time for restarts after the last fault. Then nodes have to agree within a round of ``_NODES_MAX`` nodes."""
_REVIVING_FAULTS = ("gossip_forge", "move", "takeover")
"""Faults in which a message or another process may speak for a node that is down."""
_S = 1_000_000_000


class _Down(NamedTuple):
    """A period in which a node was down."""

    node: str
    from_ns: int
    until_line: int


def ping_round_s(nodes: int, limits: NodeLimits) -> float:
    """Return the time in which a node certainly pings each of the others once, in a network of that size."""
    return round(limits.probe_interval_ms * _JITTER * (nodes - 1) + _TIMEOUTS * limits.probe_timeout_ms) / 1000


def check_membership(audit_input: AuditInput, findings: Findings) -> None:
    """Check what nodes list about each other."""
    _check_in_the_end(audit_input, findings)
    _check_of_the_dead(audit_input, findings)
    _check_deaths(audit_input, findings)
    _check_epochs(audit_input, findings)


def _check_epochs(audit_input: AuditInput, findings: Findings) -> None:
    """Check that every process of a node had a separate epoch."""
    lives: dict[str, dict[int, None]] = {}
    for gauge in audit_input.history.metadata.gauges:
        lives.setdefault(gauge.node, {})[gauge.line] = None
    faults = audit_input.history.metadata.faults
    restored = [fault.node for fault in faults if fault.kind == "restore"]  # with the database the epoch goes back
    for node_id, lines in lives.items():
        database = audit_input.databases.get(node_id)
        if database is None or node_id in restored:
            continue
        findings.checked += 1
        if database.node.epoch < len(lines):
            message = f"{node_id} was started {times(len(lines))}, but is only at epoch {database.node.epoch}"
            findings.violated("epoch-reused", None, message)


def _check_in_the_end(audit_input: AuditInput, findings: Findings) -> None:
    """Check that every live node lists every other live node as alive, at the current epoch."""
    metadata = audit_input.history.metadata
    told = metadata.members
    if not told:
        return
    heal_ns = metadata.heal_ns
    agreed_s = _RESTART_S + ping_round_s(_NODES_MAX, metadata.limits)
    if heal_ns is None or len(told) > _NODES_MAX or any(members.time_ns < heal_ns + agreed_s * _S for members in told):
        findings.notes.append(
            f"membership was not compared: that needs {agreed_s:.0f} s after the last fault, and at most {_NODES_MAX} nodes"
        )
        return
    epochs = {members.node: members.epoch for members in told}
    for members in told:
        for other, epoch in epochs.items():
            if other == members.node:
                continue
            findings.checked += 1
            believed = members.nodes.get(other)
            if believed != ("ALIVE", epoch):
                found = "missing" if believed is None else f"{believed[0]} at epoch {believed[1]}"
                message = f"{other} is {found} in the list of {members.node}, but is running at epoch {epoch}"
                findings.violated("members-differ", None, message)


def _check_of_the_dead(audit_input: AuditInput, findings: Findings) -> None:
    """Check that nodes report the points of a node as stale when it has been down for long."""
    metadata = audit_input.history.metadata
    if "gossip_forge" in metadata.kinds():
        return  # a forged message counts as a sign of life of its supposed sender
    bound_ns = 2 * ping_round_s(len(audit_input.databases), metadata.limits) * _S
    views = [view for view in audit_input.history.views if view.is_ok and view.node is not None]
    for down in _downs(metadata.faults):
        for view in views:
            if owner_of(view) != down.node or view.end_index is None or view.end_index > down.until_line:
                continue
            if view.time_ns < down.from_ns + bound_ns or _was_held(metadata.faults, view, down):
                continue
            findings.checked += 1
            if not view.told.get("stale"):
                seconds = (view.time_ns - down.from_ns) / _S
                message = f"{view.node} does not mark {view.point} as stale, although its owner has been down for {seconds:.0f} s"
                findings.violated("dead-vouched-for", view.point, message, operations=[view])


def _check_deaths(audit_input: AuditInput, findings: Findings) -> None:
    """Check that an undisturbed node declares a crashed node dead, after two rounds of pings and the longest suspicion."""
    metadata = audit_input.history.metadata
    limits = metadata.limits
    nodes = len(audit_input.databases)
    suspicion_ms = limits.suspicion_mult * limits.suspicion_max_mult * max(1, log10(nodes)) * limits.probe_interval_ms
    bound_ns = (2 * ping_round_s(nodes, limits) + suspicion_ms / 1000) * _S
    for seen in metadata.observations["crashed"]:
        since_ns = seen.time_ns - bound_ns
        downs = (down for down in _downs(metadata.faults) if down.node == seen.node)
        if not any(down.from_ns < since_ns and seen.line < down.until_line for down in downs):
            continue
        faults = metadata.faults_during(since_ns, seen.time_ns)
        if any(fault.kind in _REVIVING_FAULTS for fault in faults):
            continue
        restarted = {gauge.node for gauge in metadata.gauges if since_ns <= gauge.time_ns <= seen.time_ns}
        for observer, state in seen.value.items():
            if observer in restarted or any(fault.node == observer for fault in faults):
                continue
            findings.checked += 1
            if state in ("ALIVE", "SUSPECT"):
                message = f"{observer} lists {seen.node} as {state}, which has been down for over {bound_ns / _S:.0f} s"
                findings.violated("never-dead", None, message, facts=[f"history {seen.line}: {seen.value}"])


def _downs(faults: list[Fault]) -> list[_Down]:
    """Return the periods in which crashes kept nodes down, with overlapping ones joined."""
    downs: list[_Down] = []
    held: dict[str, tuple[int, int]] = {}
    for fault in faults:
        if fault.kind == "move" and fault.state == "broken" and fault.node in held:  # starts on another machine
            downs.append(_Down(fault.node, held.pop(fault.node)[1], fault.line))
        if fault.kind != "crash" or fault.node is None:
            continue
        count, from_ns = held.get(fault.node, (0, fault.time_ns))
        if fault.state == "broken":
            held[fault.node] = count + 1, from_ns
        elif fault.state == "mending" and count:
            held[fault.node] = count - 1, from_ns
            if count == 1:
                del held[fault.node]
                downs.append(_Down(fault.node, from_ns, fault.line))
    return downs


def _was_held(faults: list[Fault], view: Operation, down: _Down) -> bool:
    """Whether the responding node was paused since then, and so may not have noticed."""
    stops = [fault for fault in faults if fault.kind in ("pause", "takeover") and fault.node == view.node]
    is_held = False
    for stop in stops:
        if stop.line > (view.end_index or 0):
            break
        is_held = stop.state == "broken"
        if stop.time_ns >= down.from_ns:
            return True
    return is_held
