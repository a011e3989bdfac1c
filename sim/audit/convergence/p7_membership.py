"""P7, continued: nodes agree on which of them are up.

At the end every live node lists every other one as alive, at its present epoch. Each start of a node has its own epoch. If
a node's crash is the run's first fault, the others mark its points as stale in time, and declare the node dead.

The time limits count in *rounds of pings*, in which a node pings each peer once. With the default limits, a round takes
11 s for each peer, and 9 s for the last ping: 3 * 11 s + 9 s = 42 s with four nodes. Nodes then agree after 17 s for
restarts and one round (59 s). Points are stale after two rounds (84 s), and a node is dead after two rounds and the
longest suspicion of 120 s (204 s).
"""

from itertools import product
from math import inf, log10

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import owner_of
from sim.audit.reading.run_metadata import NodeLimits
from sim.audit.verdicts import Findings
from sim.audit.whole_run import WholeRun, of_run
from sim.util.wording import times

_JITTER = 1.1
"""Largest factor on the interval between two pings."""
_TIMEOUTS = 3
"""Longest duration of a ping in timeouts: one directly, and two through other nodes."""
_RESTART_S = 17.0
"""Time for restarts after the last fault. Then nodes have to agree within a round of pings."""
_S = 1_000_000_000


def ping_round_s(nodes: int, limits: NodeLimits) -> float:
    """Return the time in which a node certainly pings each of the others once, in a network of that size."""
    return round(limits.probe_interval_ms * _JITTER * (nodes - 1) + _TIMEOUTS * limits.probe_timeout_ms) / 1000


def check_membership(audit_input: AuditInput, findings: Findings) -> None:
    """Check what nodes list about each other."""
    _check_in_the_end(audit_input, findings)
    for node_id, from_ns, until_ns in _single_crash(audit_input):
        _check_views_of_crashed(audit_input, node_id, from_ns, until_ns, findings)
    _check_declared_dead(audit_input, findings)
    _check_epochs(audit_input, findings)


def _single_crash(run: WholeRun) -> list[tuple[str, float, float]]:
    """Return the node and the period of the crash that is the run's first fault, until a second fault begins; or nothing."""
    mixed_from_ns = run.metadata.mixed_from_ns()
    return [
        (node_id, from_ns, min(until_ns, mixed_from_ns))
        for node_id in run.databases
        for from_ns, until_ns in run.metadata.periods(node_id, "crash")
        if from_ns < mixed_from_ns
    ]


def _stale_after_s(run: WholeRun) -> float:
    return 2 * ping_round_s(len(run.databases), run.metadata.limits)


@of_run
def _check_epochs(run: WholeRun, findings: Findings) -> None:
    """Check that every process of a node had a separate epoch."""
    metadata = run.metadata
    for node_id, starts in metadata.processes().items():
        database = run.databases.get(node_id)
        is_restored = metadata.begun_ns("restore", node_id) < inf  # which puts the last epoch, the evidence, back
        if database is None or is_restored:
            continue
        findings.checked += 1
        if database.node.epoch < starts:
            message = f"{node_id} was started {times(starts)}, but is only at epoch {database.node.epoch}"
            findings.violated("epoch-reused", None, message)


@of_run
def _check_in_the_end(run: WholeRun, findings: Findings) -> None:
    """Check that every live node lists every other live node as alive, at the current epoch."""
    metadata = run.metadata
    response = metadata.members
    if not response:
        return
    heal_ns = metadata.heal_ns
    agreed_s = _RESTART_S + ping_round_s(len(response), metadata.limits)
    if heal_ns is None or any(members.time_ns < heal_ns + agreed_s * _S for members in response):
        findings.notes.append(f"membership was not compared: that needs {agreed_s:.0f} s after the last fault")
        return
    epochs = {members.node: members.epoch for members in response}
    for members in response:
        for other, epoch in epochs.items():
            if other == members.node:
                continue
            findings.checked += 1
            believed = members.nodes.get(other)
            if believed != ("ALIVE", epoch):
                found = "missing" if believed is None else f"{believed[0]} at epoch {believed[1]}"
                message = f"{other} is {found} in the list of {members.node}, but is running at epoch {epoch}"
                findings.violated("members-differ", None, message)


def _check_views_of_crashed(
    audit_input: AuditInput, node_id: str, from_ns: float, until_ns: float, findings: Findings
) -> None:
    """Check that a crashed node's points are stale after two rounds of pings."""
    stale_s = _stale_after_s(audit_input)
    for view in audit_input.history.views:
        down_s = (view.time_ns - from_ns) / _S
        if view.is_ok and owner_of(view) == node_id and down_s >= stale_s and (view.end_ns or 0) <= until_ns:
            findings.checked += 1
            if not view.response.get("stale"):
                message = f"{view.node} does not mark {view.point} as stale, although its owner has been down for {down_s:.0f} s"
                findings.violated("dead-vouched-for", view.point, message, operations=[view])


@of_run
def _check_declared_dead(run: WholeRun, findings: Findings) -> None:
    """Check that the others take a crashed node for dead after the longest suspicion."""
    limits = run.metadata.limits
    nodes = len(run.databases)
    suspicion_ms = limits.suspicion_mult * limits.suspicion_max_mult * max(1, log10(nodes)) * limits.probe_interval_ms
    in_time = [seen for seen in run.metadata.observations["crashed"] if seen.time_ns < run.metadata.mixed_from_ns()]
    for (node_id, from_ns, _), seen in product(_single_crash(run), in_time):
        down_s = (seen.time_ns - from_ns) / _S
        if down_s <= _stale_after_s(run) + suspicion_ms / 1000:
            continue
        for observer, state in seen.value.items():
            findings.checked += 1
            if state in ("ALIVE", "SUSPECT"):
                message = f"{observer} lists {node_id} as {state}, which has been down for {down_s:.0f} s"
                findings.violated("never-dead", None, message, facts=[f"history {seen.line}: {seen.value}"])
