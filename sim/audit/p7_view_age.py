"""P7, continued: while the load lasts, a view lacks an acknowledged change only for a limited time.

- ``view-old``: a view is older than two rounds of pings, and is not marked as stale.
- ``view-frozen``: a view, marked or not, has not been repaired, although only gossip was disturbed.

Both times of a comparison are read from the history's own clock.
"""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence

from sim.audit.audit_input import AuditInput
from sim.audit.history import Operation
from sim.audit.p6_ownership import owner_of
from sim.audit.p7_membership import ping_round_s
from sim.audit.run_metadata import Fault
from sim.audit.verdicts import Findings
from sim.audit.violation_story import version_text

_REPAIR_S_MIN = 20.0
"""Least time for a repair: however short the pauses are, the questions to an owner take time too."""
_GOSSIP_FAULTS = ("broker_crash", "broker_pause", "gossip_loss", "gossip_repeat")
_STOPPING_FAULTS = ("pause", "takeover", "move")
"""Faults in which a process stands still, and answers from its old memory when it wakes."""
_MISLEADING_FAULTS = ("gossip_forge", "restore")
"""Faults after which a version doesn't tell a view's age."""
_S = 1_000_000_000


def check_view_ages(audit_input: AuditInput, ends: Mapping[str, Sequence[int]], findings: Findings) -> None:
    """Check each view that was read. ``ends`` has the lines of the history in which each node's processes ended."""
    faults = audit_input.history.metadata.faults
    misled_from = min((fault.line for fault in faults if fault.kind in _MISLEADING_FAULTS), default=None)
    acknowledged = _newest_versions(audit_input)
    limits = audit_input.history.metadata.limits
    marked_within_s = 2 * ping_round_s(len(audit_input.databases), limits)
    longest_pause_s = max(limits.anti_entropy_ms, limits.anti_entropy_retry_ms_max) / 1000
    repair_s = max(_REPAIR_S_MIN, 2 * longest_pause_s)
    for view in audit_input.history.views:
        if not view.is_ok or view.witness is None or (misled_from is not None and (view.end_index or 0) > misled_from):
            continue
        is_marked = bool(view.told.get("stale"))
        allowed_s = marked_within_s + repair_s if is_marked else marked_within_s
        changes = acknowledged.get(view.point or "", [])
        old_enough = bisect_left(changes, view.time_ns - allowed_s * _S, key=lambda change: change.end_ns or 0)
        if not old_enough:
            continue
        change = changes[old_enough - 1]
        since_line = change.end_index or 0
        disturbances = list(_faults_between(faults, since_line, view.end_index or 0))
        both_nodes = view.node or "", owner_of(view)
        if any(fault.kind in _STOPPING_FAULTS and fault.node in both_nodes for fault in disturbances):
            continue
        has_restarted = any(
            since_line < line < (view.end_index or 0) for node_id in both_nodes for line in ends.get(node_id, ())
        )
        if is_marked and (has_restarted or not all(map(_disturbs_only_gossip, disturbances))):
            continue
        findings.checked += 1
        if change.witness is not None and view.witness < change.witness:
            _report(view, change, is_marked, findings)


def _report(view: Operation, change: Operation, is_marked: bool, findings: Findings) -> None:
    age_s = (view.time_ns - (change.end_ns or 0)) / _S
    lack = (
        f"the view of {view.point} on {view.node} has version {version_text(view.witness)}, "
        f"{age_s:.0f} s after its owner acknowledged version {version_text(change.witness)}"
    )
    if is_marked:
        message = f"{lack}, although the two nodes could reach each other"
        findings.violated("view-frozen", view.point, message, operations=[change, view])
    else:
        findings.violated("view-old", view.point, f"{lack}, and is not marked as stale", operations=[change, view])


def _newest_versions(audit_input: AuditInput) -> dict[str, list[Operation]]:
    """Return for each point the operations whose response had a newer version than all earlier ones, by time of response."""
    answered = (operation for operation in audit_input.history.operations if operation.is_ok and operation.witness)
    newest: dict[str, list[Operation]] = defaultdict(list)
    for operation in sorted(answered, key=lambda operation: operation.end_ns or 0):
        earlier = newest[operation.point or ""]
        if not earlier or (operation.witness or ()) > (earlier[-1].witness or ()):
            earlier.append(operation)
    return newest


def _faults_between(faults: Sequence[Fault], first_line: int, last_line: int) -> Iterator[Fault]:
    """Yield a record of each kind of fault that was active at some time between two lines of the history."""
    active: Counter[Fault] = Counter()
    for fault in faults:
        if fault.line < first_line:
            alike = fault._replace(line=0, time_ns=0, state=None, clock_error_s=0.0)
            active[alike] += (fault.state == "broken") - (fault.state == "mended")
        elif fault.line <= last_line:
            yield fault
    yield from +active


def _disturbs_only_gossip(fault: Fault) -> bool:
    return fault.kind in _GOSSIP_FAULTS or fault.cuts_only_broker
