"""P7, continued: while the load lasts, a view lacks an acknowledged change only for a limited time.

- ``view-old``: a view is older than two rounds of pings, and is not marked as stale.
- ``view-frozen``: a view, marked or not, has not been repaired, although only gossip was disturbed.
- ``view-missing``: likewise, a node has no view at all of a point that exists.
- ``view-unreadable``: a read of a view fails, although the node has no fault and isn't overloaded.

Both times of a comparison are read from the history's own clock.
"""

from bisect import bisect_left
from collections import defaultdict

from sim.audit.audit_input import AuditInput
from sim.audit.downtimes import Downtimes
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
MISLEADING_FAULTS = ("gossip_forge", "restore")
"""Faults after which a version doesn't tell a view's age, until the view has been repaired."""
_UNKNOWN_POINT = "unknown-point"
_OVERLOADED = (429, 503)
_S = 1_000_000_000


class ViewAges:
    """Checks each view that was read. A fault excuses a view only until the view's repair has had its time."""

    def __init__(self, audit_input: AuditInput) -> None:
        self._audit_input = audit_input
        self._metadata = audit_input.history.metadata
        limits = self._metadata.limits
        longest_pause_s = max(limits.anti_entropy_ms, limits.anti_entropy_retry_ms_max) / 1000
        self._repair_s = max(_REPAIR_S_MIN, 2 * longest_pause_s)
        self._marked_s = 2 * ping_round_s(len(audit_input.databases), limits)
        self._repaired_s = self._marked_s + self._repair_s
        self._downtimes = Downtimes(audit_input.history)
        self._acknowledged = _newest_versions(audit_input)

    def check(self, findings: Findings) -> None:
        """Check the age of each view, and that each failed read has a reason."""
        unanswered = 0
        for view in self._audit_input.history.views:
            if view.is_ok:
                self._check_age(view, findings)
            elif view.error == _UNKNOWN_POINT:
                self._check_missing(view, findings)
            elif view.status is None or view.status in _OVERLOADED:
                unanswered += 1
            elif not self._is_near(view, 0, [view.node]):
                message = (
                    f"{view.node} answers {view.status} {view.error} for its view of {view.point}, without a fault"
                )
                findings.violated("view-unreadable", view.point, message, operations=[view])
        if unanswered:
            findings.notes.append(f"reads of views that got no response, or met overload: {unanswered:,}")

    def lacks_point(self, view: Operation) -> bool:
        """Whether a read has got 404 for a point that exists, and of which the node must have a view."""
        audit_input = self._audit_input
        log = audit_input.logs.get(view.point or "")
        holds_all_points = len(audit_input.databases) <= self._metadata.limits.small_network_nodes
        if view.error != _UNKNOWN_POINT or log is None or not holds_all_points or audit_input.has_other_clients:
            return False
        is_retired = any(event.data.get("spec", {}).get("retired_ms") is not None for event in log.events)
        return not is_retired and not self._may_be_misled(view)

    def _check_missing(self, view: Operation, findings: Findings) -> None:
        """Check a 404. A node that starts asks the owners at once, so its own restart needs only the time of a repair."""
        is_too_early = view.time_ns < self._repair_s * _S  # points are created when the run begins
        if is_too_early or not self.lacks_point(view) or self._is_near(view, self._repair_s, [view.node]):
            return
        faults = self._faults_before(view, self._repaired_s)
        others = [fault for fault in faults if (fault.kind, fault.node) != ("crash", view.node)]
        if not self._could_repair(view, others) or self._is_near(view, self._repaired_s, [owner_of(view)]):
            return
        findings.checked += 1
        message = (
            f"{view.node} has no view of {view.point}, although it could reach the owner for {self._repair_s:.0f} s"
        )
        findings.violated("view-missing", view.point, message, operations=[view])

    def _check_age(self, view: Operation, findings: Findings) -> None:
        is_marked = bool(view.told.get("stale"))
        allowed_s = self._repaired_s if is_marked else self._marked_s
        changes = self._acknowledged.get(view.point or "", [])
        old_enough = bisect_left(changes, view.time_ns - allowed_s * _S, key=lambda change: change.end_ns or 0)
        if not old_enough or view.witness is None or self._may_be_misled(view):
            return
        faults = self._faults_before(view, allowed_s)
        if any(fault.kind in _STOPPING_FAULTS for fault in faults):
            return
        could_repair = self._could_repair(view, faults)
        if is_marked and (not could_repair or self._is_near(view, allowed_s, [view.node, owner_of(view)])):
            return
        findings.checked += 1
        change = changes[old_enough - 1]
        if change.witness is not None and view.witness < change.witness:
            _report(view, change, is_marked, findings)

    def _could_repair(self, view: Operation, faults: list[Fault]) -> bool:
        """Whether the reading node could ask the owner in spite of some faults.

        If both nodes have moved, each may need gossip to learn the other's address.
        """
        moved = {fault.node for fault in self._metadata.faults_during(0, view.time_ns) if fault.kind == "move"}
        if faults and moved >= {view.node, owner_of(view)}:
            return False
        return all(map(_disturbs_only_gossip, faults))

    def _may_be_misled(self, view: Operation) -> bool:
        return any(fault.kind in MISLEADING_FAULTS for fault in self._faults_before(view, self._repaired_s))

    def _faults_before(self, view: Operation, period_s: float) -> list[Fault]:
        """Return the faults of the reading node, the owner, the broker or the network in a period before a read."""
        faults = self._metadata.faults_during(view.time_ns - period_s * _S, view.end_ns or view.time_ns)
        return [fault for fault in faults if fault.node in (None, view.node, owner_of(view))]

    def _is_near(self, view: Operation, period_s: float, node_ids: list[str | None]) -> bool:
        """Whether one of the nodes had a fault, or may have been down, in a period before a read."""
        if any(fault.node in node_ids for fault in self._faults_before(view, period_s)):
            return True
        from_ns = view.time_ns - period_s * _S
        return any(self._downtimes.overlaps(node_id or "", from_ns, view.end_ns or 0) for node_id in node_ids)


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


def _disturbs_only_gossip(fault: Fault) -> bool:
    return fault.kind in _GOSSIP_FAULTS or fault.cuts_only_broker
