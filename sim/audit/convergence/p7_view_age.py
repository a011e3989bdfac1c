"""P7, continued: while the load lasts, a view lacks an acknowledged change only for a limited time.

- ``view-old``: a view is older than two rounds of pings, and is not marked as stale.
- ``view-frozen``: a view, marked or not, has not been repaired, although only gossip was disturbed.
- ``view-missing``: likewise, a node has no view at all of a point that exists.
- ``view-unreadable``: a read of a view fails, although the node has no fault and isn't overloaded.

Views are judged only until the run's second fault begins, because no time limit holds under mixed faults. The checks see
only the views that somebody has read.

Both times of a comparison are read from the history's own clock.
"""

from bisect import bisect_left
from collections import defaultdict
from math import inf

from sim.audit.convergence.p7_membership import ping_round_s
from sim.audit.fault_kinds import GOSSIP_FAULTS, MISLEADING_FAULTS
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation, owner_of
from sim.audit.verdicts import Findings
from sim.audit.violation_story import version_text

_REPAIR_S_MIN = 20.0
"""Least time for a repair: however short the pauses are, the questions to an owner take time too."""
_UNKNOWN_POINT = "unknown-point"
_OVERLOADED = (429, 503)
_S = 1_000_000_000


class ViewAges:
    """Checks each view that was read. A fault excuses a view only until the view's repair has had its time."""

    def __init__(self, audit_input: AuditInput) -> None:
        self._audit_input = audit_input
        self._metadata = audit_input.metadata
        limits = self._metadata.limits
        longest_pause_s = max(limits.anti_entropy_ms, limits.anti_entropy_retry_ms_max) / 1000
        self._repair_s = max(_REPAIR_S_MIN, 2 * longest_pause_s)
        self._marked_s = 2 * ping_round_s(len(audit_input.databases), limits)
        self._repaired_s = self._marked_s + self._repair_s
        self._acknowledged = _newest_versions(audit_input)

    def check(self, findings: Findings) -> None:
        """Check the age of each view, and that each failed read has a reason."""
        mixed_from_ns = self._metadata.mixed_from_ns()
        if mixed_from_ns < inf:
            findings.notes.append(
                "the age of views was not checked under mixed faults: that needs at most one crash or cut"
            )
        unanswered = 0
        for view in self._audit_input.history.views:
            if (view.end_ns or view.time_ns) >= mixed_from_ns:
                continue
            if view.is_ok:
                self._check_age(view, findings)
            elif view.error == _UNKNOWN_POINT:
                self._check_missing(view, findings)
            elif view.status is None or view.status in _OVERLOADED:
                unanswered += 1
            elif self._metadata.is_undisturbed(view.node, view.time_ns, view.end_ns or 0):
                message = (
                    f"{view.node} answers {view.status} {view.error} for its view of {view.point}, without a fault"
                )
                findings.violated("view-unreadable", view.point, message, operations=[view])
        findings.tally("unanswered", unanswered, "reads of views that got no response, or met overload: {:,}".format)

    def lacks_point(self, view: Operation) -> bool:
        """Whether a read has got 404 for a point that exists, and of which the node must have a view."""
        audit_input = self._audit_input
        log = audit_input.log_of(view)
        holds_all_points = len(audit_input.databases) <= self._metadata.limits.small_network_nodes
        if view.error != _UNKNOWN_POINT or log is None or not holds_all_points or audit_input.has_other_clients:
            return False
        is_retired = any(event.data.get("spec", {}).get("retired_ms") is not None for event in log.events)
        faults = self._metadata.faults_during(view.time_ns - self._repaired_s * _S, view.end_ns or 0)
        return not is_retired and not any(fault.kind in MISLEADING_FAULTS for fault in faults)

    def _check_missing(self, view: Operation, findings: Findings) -> None:
        """Check a 404. A node that starts asks the owners at once, so its own restart needs only the time of a repair."""
        is_too_early = view.time_ns < self._repair_s * _S  # points are created when the run begins
        has_restarted = any(from_ns <= view.time_ns for from_ns, _ in self._metadata.periods(view.node, "crash"))
        allowed_s = self._repair_s if has_restarted else self._repaired_s
        if is_too_early or not self.lacks_point(view) or self._was_cut_off(view, allowed_s):
            return
        findings.checked += 1
        message = (
            f"{view.node} has no view of {view.point}, although it could reach the owner for {self._repair_s:.0f} s"
        )
        findings.violated("view-missing", view.point, message, operations=[view])

    def _check_age(self, view: Operation, findings: Findings) -> None:
        is_marked = bool(view.response.get("stale"))
        allowed_s = self._repaired_s if is_marked else self._marked_s
        changes = self._acknowledged.get(view.point or "", [])
        old_enough = bisect_left(changes, view.time_ns - allowed_s * _S, key=lambda change: change.end_ns or 0)
        if not old_enough or view.version is None or (is_marked and self._was_cut_off(view, allowed_s)):
            return
        findings.checked += 1
        change = changes[old_enough - 1]
        if change.version is not None and view.version < change.version:
            _report(view, change, is_marked, findings)

    def _was_cut_off(self, view: Operation, period_s: float) -> bool:
        """Whether the run's fault may have kept the reading node from asking the owner, in a period before a read."""
        faults = self._metadata.faults_during(view.time_ns - period_s * _S, view.end_ns or view.time_ns)
        beyond_gossip = (fault for fault in faults if fault.kind not in GOSSIP_FAULTS and not fault.cuts_only_broker)
        return any(fault.node in (None, view.node, owner_of(view)) for fault in beyond_gossip)


def _report(view: Operation, change: Operation, is_marked: bool, findings: Findings) -> None:
    age_s = (view.time_ns - (change.end_ns or 0)) / _S
    lack = (
        f"the view of {view.point} on {view.node} has version {version_text(view.version)}, "
        f"{age_s:.0f} s after its owner acknowledged version {version_text(change.version)}"
    )
    if is_marked:
        message = f"{lack}, although the two nodes could reach each other"
        findings.violated("view-frozen", view.point, message, operations=[change, view])
    else:
        findings.violated("view-old", view.point, f"{lack}, and is not marked as stale", operations=[change, view])


def _newest_versions(audit_input: AuditInput) -> dict[str, list[Operation]]:
    """Return for each point the operations whose response had a newer version than all earlier ones, by time of response."""
    answered = (operation for operation in audit_input.history.operations if operation.is_ok and operation.version)
    newest: dict[str, list[Operation]] = defaultdict(list)
    for operation in sorted(answered, key=lambda operation: operation.end_ns or 0):
        earlier = newest[operation.point or ""]
        if not earlier or (operation.version or ()) > (earlier[-1].version or ()):
            earlier.append(operation)
    return newest
