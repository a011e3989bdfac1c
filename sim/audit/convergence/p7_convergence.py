"""P7: after the last fault, every view comes to equal its owner's state; and no view ever goes back to an older version.

Views are read during the run, and at the end from every node for every other node's point that it holds.

In an exploration's run without any fault, at most 1 % of the lists may have points that are marked as stale, plus
three.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Sequence
from math import inf
from typing import NamedTuple

from sim.audit.convergence.p7_membership import check_membership
from sim.audit.convergence.p7_searches import check_searches
from sim.audit.convergence.p7_view_age import ViewAges
from sim.audit.fault_kinds import ENDING_FAULTS, MISLEADING_FAULTS
from sim.audit.linearizability.p5_explanations import objection_to_read
from sim.audit.point_model import PointLog, PointState
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation, owner_of
from sim.audit.reading.rows import PointVersion
from sim.audit.verdicts import Findings
from sim.audit.violation_story import version_text
from sim.audit.whole_run import WholeRun, of_run, of_run_with
from sim.util.wording import count

_DELIVERY_MS = 4_000
"""Allowed delay of gossip without faults, beyond the owner's pause between two messages, in the history's time."""
_CLOCK_DIFFERENCE_MS = 5_000
_STALE_SHARE_MAX = 0.01
_STALE_BY_CHANCE = 3
"""Share and further number of lists that may be marked without a fault, because a ping can overtake the gossip."""


def check_convergence(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P7."""
    check_membership(audit_input, findings)
    check_searches(audit_input, findings)
    _check_setbacks(audit_input, findings)
    _check_fresh_lists(audit_input, findings)
    if audit_input.history.views:
        _check_views(audit_input, findings)
    _check_in_time(audit_input, findings)


def _check_views(audit_input: AuditInput, findings: Findings) -> None:
    ages = ViewAges(audit_input)
    _check_order(audit_input, ages, findings)
    ages.check(findings)
    if audit_input.companies is None:  # another company's node may lie
        _check_contents(audit_input, findings)
    if _is_calm(audit_input):
        _check_last(audit_input, _last_views(audit_input), findings)


def _is_calm(run: WholeRun) -> bool:
    """Whether the run has given the views time to converge."""
    return run.metadata.heal_ns is not None or run.metadata.is_calm


def _last_views(audit_input: AuditInput) -> list[Operation]:
    return [view for view in audit_input.history.views if view.asked.get("last") is True]


class _Lists(NamedTuple):
    """The lists of points that were read in a part of the run."""

    total: int
    marked: int
    first_marked: list[Operation]
    last_end_ns: int


def _lists(audit_input: AuditInput) -> _Lists:
    lists = [read for read in audit_input.history.operations if read.is_ok and "count" in read.response]
    marked = [read for read in lists if read.response.get("stale")]
    return _Lists(len(lists), len(marked), marked[:1], max((read.end_ns or 0 for read in lists), default=0))


@of_run_with(_lists)
def _check_fresh_lists(run: WholeRun, parts: Sequence[_Lists], findings: Findings) -> None:
    """Check that an exploration's run marks hardly any list as stale, if no fault began before its last list."""
    metadata = run.metadata
    disturbed_ns = min([metadata.mixed_from_ns(), *(fault.time_ns for fault in metadata.faults)])
    if not metadata.expects_fresh_lists or disturbed_ns <= max(part.last_end_ns for part in parts):
        return
    total = sum(part.total for part in parts)
    marked = sum(part.marked for part in parts)
    findings.checked += total
    if marked > _STALE_SHARE_MAX * total + _STALE_BY_CHANCE:
        message = f"{marked:,} of {total:,} lists had points marked as stale, before any fault"
        first = min((read for part in parts for read in part.first_marked), key=lambda read: read.index)
        findings.violated("stale-without-fault", None, message, operations=[first])


def _check_contents(audit_input: AuditInput, findings: Findings) -> None:
    """Check that each view shows what its point was at the view's version, until gossip is forged or a node restored."""
    misled_from = audit_input.metadata.first_line(*MISLEADING_FAULTS)
    states = {point_id: PointState(point_id) for point_id in audit_input.logs}
    for view in sorted(audit_input.history.views, key=_version):
        log = audit_input.log_of(view)
        if log is None or not view.is_ok or (view.end_index or 0) >= misled_from or log.state_exists(_version(view)):
            continue
        state = states[log.point_id]
        for event in log.events[state.seq : _version(view)[1]]:
            state.apply(event)
        is_owner_gone = view.response["status"] == "UNKNOWN"
        if not is_owner_gone and (objection := objection_to_read(state, view)):
            message = f"the view of {view.point} on {view.node} doesn't fit its version: {objection}"
            findings.violated("view-differs", view.point, message, operations=[view])


@of_run
def _check_setbacks(run: WholeRun, findings: Findings) -> None:
    """Report the views that a virtual run has seen go back. After forged gossip or a restore, only reads are judged."""
    metadata = run.metadata
    misled_from = metadata.first_line(*MISLEADING_FAULTS)
    for seen in metadata.observations["setback"]:
        if seen.line < misled_from and run.companies is None:  # another company's node may lie
            point_id = seen.value.get("point")
            versions = f"{version_text(seen.value.get('from'))} to {version_text(seen.value.get('to'))}"
            message = f"the view of {point_id} on {seen.node} went back from version {versions}"
            findings.violated("view-went-back", point_id, message, facts=[f"history {seen.line}: {seen.value}"])


def _check_last(audit_input: AuditInput, last: list[Operation], findings: Findings) -> None:
    """Check that every final view equals the owner's database."""
    unanswered = 0
    for view in last:
        if not view.is_ok and view.error != "unknown-point":
            unanswered += 1
            continue
        findings.checked += 1
        log = audit_input.log_of(view)
        objection = _objection(audit_input, log, view)
        if objection is not None:
            events = [] if log is None else log.events[-1:]
            message = f"the final view of {view.point} on {view.node} differs from its owner's state: {objection}"
            findings.violated("view-differs", view.point, message, operations=[view], events=events)
    findings.tally("final views", unanswered, "{} reads of final views failed".format)


class _Views(NamedTuple):
    """The views that were read in a part of the run."""

    exist: bool
    has_final: bool
    late: list[Operation]
    """The final reads of the views that agreed too late."""


def _views(audit_input: AuditInput) -> _Views:
    last = _last_views(audit_input)
    late = {(view.node, view.point) for view in audit_input.metadata.late_views}
    return _Views(
        bool(audit_input.history.views), bool(last), [view for view in last if (view.node, view.point) in late]
    )


@of_run_with(_views)
def _check_in_time(run: WholeRun, parts: Sequence[_Views], findings: Findings) -> None:
    """Check that every view agreed with its owner within two rounds of anti-entropy after the last fault and
    request.
    """
    metadata = run.metadata
    if not any(part.exist for part in parts):
        findings.notes.append("no view was read in this run")
        return
    if any(part.has_final for part in parts) and not _is_calm(run):
        findings.notes.append("the history has no record 'heal', the end of all faults: final views were not compared")
        return
    last = [view for part in parts for view in part.late]
    findings.checked += metadata.agreed_views
    for late in metadata.late_views:
        when = "never agreed" if late.after_ms is None else f"agreed after {late.after_ms} ms"
        message = (
            f"the view of {late.point} on {late.node} {when} with its owner's state; allowed are {late.within_ms} ms"
        )
        shown = [view for view in last if (view.node, view.point) == (late.node, late.point)]
        findings.violated("view-late", late.point, message, operations=shown)


def _objection(audit_input: AuditInput, log: PointLog | None, view: Operation) -> str | None:
    """Return how a final view differs from the owner's state."""
    if not view.is_ok:
        return "it has no such point"
    if log is None:
        return "the owner's journal has no such point"
    epoch = audit_input.databases[owner_of(view)].node.epoch
    expected = epoch, log.final.seq
    if view.version != expected and not _is_just_behind(audit_input, log, view, epoch):
        return f"it has version {version_text(view.version)}, the owner {version_text(expected)}"
    if view.response.get("stale") and not _has_just_changed(audit_input, view):
        return f"it has the owner's version {version_text(expected)}, but is marked as stale"
    if view.version != expected:
        return None
    return objection_to_read(log.final, view) or _objection_to_status(audit_input, log.final, view)


def _objection_to_status(audit_input: AuditInput, state: PointState, view: Operation) -> str | None:
    """Return why a final view's status doesn't fit the time. A window begins without a new version."""
    status = view.response.get("status")
    if status not in ("AVAILABLE", "RESERVED") or not len(state.in_force):
        return None
    now_ms = _owners_time_ms(audit_input, view)
    if now_ms is None:
        return None
    lag_ms = _lag_max_ms(audit_input)
    near = state.in_force.overlapping(round(now_ms - lag_ms), round(now_ms + lag_ms))
    if status == "RESERVED":
        return None if near else "it is RESERVED, but no window has begun"
    for window in near:
        if window.start_ms + lag_ms < now_ms < state.no_show_ms(state.reservations[window.reservation_id]):
            return f"it is AVAILABLE, {(now_ms - window.start_ms) / 1000:.0f} s after {window.reservation_id} began"
    return None


def _owners_time_ms(audit_input: AuditInput, view: Operation) -> float | None:
    """Return the time on the owner's clock when a view was read, estimated from the next read of the point."""
    metadata = audit_input.metadata
    for read in audit_input.history.operations:
        is_later_read = read.time_ns >= view.time_ns and read.f == "read" and read.point == view.point
        if is_later_read and type(read.response.get("as_of_ms")) is int:
            told_ms: int = read.response["as_of_ms"]
            # In a large network, that read may come many seconds later.
            passed_ms = (read.time_ns - view.time_ns) / 1_000_000 * metadata.scale
            return told_ms - passed_ms
    return metadata.civil_ms(view.time_ns)


def _lag_max_ms(audit_input: AuditInput) -> float:
    """Return the civil time for which a view may lack a change without faults: 5 s with the nodes' default limits."""
    metadata = audit_input.metadata
    pause_ms = max(metadata.limits.point_gossip_ms, metadata.limits.digest_ms)
    return (pause_ms + _DELIVERY_MS) * metadata.scale


def _is_just_behind(audit_input: AuditInput, log: PointLog, view: Operation, epoch: int) -> bool:
    """Whether the view lacks only changes that the owner made by itself a moment ago, such as a no-show."""
    now_ms = _owners_time_ms(audit_input, view)
    if now_ms is None or view.version is None or view.version[0] != epoch:
        return False
    missing = [event for event in log.events if event.seq > view.version[1]]
    return bool(missing) and missing[0].at_ms > now_ms - _lag_max_ms(audit_input)


def _has_just_changed(audit_input: AuditInput, view: Operation) -> bool:
    """Whether the owner has changed any point a moment ago. A node's views are all stale until the change arrives."""
    now_ms = _owners_time_ms(audit_input, view)
    changes_ms = audit_input.databases[owner_of(view)].outline.changes_ms
    lag_ms = _lag_max_ms(audit_input)
    return now_ms is not None and any(abs(at_ms - now_ms) < lag_ms for at_ms in changes_ms)


def _check_order(audit_input: AuditInput, ages: ViewAges, findings: Findings) -> None:
    """Check that no view returns to an older version, or vanishes, within one process of the viewing node."""
    ends = _process_ends(audit_input)
    by_view: dict[tuple[str, str], list[Operation]] = defaultdict(list)
    for view in audit_input.history.views:
        has_version = view.is_ok and view.version is not None
        if (has_version or ages.lacks_point(view)) and view.node is not None and view.point is not None:
            by_view[view.node, view.point].append(view)
    forged = _ForgedGossip(audit_input)
    for (node, point_id), views in by_view.items():
        _check_one_view(audit_input.logs.get(point_id), views, ends.get(node, []), forged, findings)
    note = "may show forged gossip: later ones may have older versions"
    findings.tally("forged", forged.count, lambda total: f"{count(total, 'view')} {note}")


def _process_ends(audit_input: AuditInput) -> dict[str, list[int]]:
    """Return the lines at which each node's processes end, by faults, observed restarts and final gauges."""
    metadata = audit_input.metadata
    crashes = [(fault.node, fault.line) for fault in metadata.faults if fault.kind in ENDING_FAULTS and fault.node]
    # An observed restart may have happened at any line of its period.
    restarts = [
        (restart.node, line) for restart in metadata.restarts for line in range(restart.after_line, restart.before_line)
    ]
    ends: dict[str, list[int]] = defaultdict(list)
    for node, line in sorted([*crashes, *restarts, *((gauge.node, gauge.line) for gauge in metadata.gauges)]):
        ends[node].append(line)
    return ends


class _ForgedGossip:
    """Decides which views forged gossip may explain. Anti-entropy corrects such views, so their versions may
    go back.
    """

    def __init__(self, audit_input: AuditInput) -> None:
        self.count = 0
        """Number of views that forged gossip may explain."""
        self._audit_input = audit_input
        self._first_line = audit_input.metadata.first_line("gossip_forge")
        self._begun_ms: dict[tuple[str, int], int] = {}
        """When an owner first wrote something in an epoch."""
        if self._first_line < inf:
            for name, database in audit_input.databases.items():
                for epoch, event in database.outline.epoch_starts.items():
                    self._begun_ms[name, epoch] = audit_input.clocks.true_ms(event)

    def may_explain(self, view: Operation) -> bool:
        """Whether the owner may not have had the view's version yet when the view was read."""
        if (view.end_index or 0) < self._first_line:
            return False
        if self._certainly_existed(view):
            return False
        self.count += 1
        return True

    def _certainly_existed(self, view: Operation) -> bool:
        """Whether the owner had written the view's version well before the view was read."""
        owner = owner_of(view)
        log = self._audit_input.log_of(view)
        told_ms = self._audit_input.metadata.civil_ms(view.time_ns)
        epoch, seq = _version(view)
        if log is None or told_ms is None or log.state_exists((epoch, seq)) is not None:
            return False
        begun_ms = self._begun_ms.get((owner, epoch))
        written_ms = self._audit_input.clocks.true_ms(log.event_at(seq))
        return begun_ms is not None and max(begun_ms, written_ms) < told_ms - _CLOCK_DIFFERENCE_MS


def _check_one_view(
    log: PointLog | None, views: list[Operation], ends: list[int], forged: _ForgedGossip, findings: Findings
) -> None:
    """Check that no later read returns an older version. ``views`` are in order of their requests."""
    highest: dict[int, Operation] = {}  # by process of the node: the view with the highest version so far
    by_response = sorted(views, key=lambda view: view.end_index or 0)
    at = 0
    for view in views:
        # Only responses before this request count: concurrent reads may return any order of versions.
        while at < len(by_response) and (by_response[at].end_index or 0) < view.index:
            earlier = by_response[at]
            at += 1
            process = _process(earlier, ends)
            if process is None or not earlier.is_ok:
                continue
            is_higher = process not in highest or _version(earlier) > _version(highest[process])
            if is_higher and not forged.may_explain(earlier):
                highest[process] = earlier
        process = _process(view, ends)
        findings.checked += 1
        before = None if process is None else highest.get(process)
        if before is not None and _version(view) < _version(before):
            versions = f"{version_text(before.version)} to {version_text(view.version)}"
            message = f"the view of {view.point} on {view.node} went back from version {versions}"
            events = [] if log is None else [event for event in log.events if event.seq == _version(view)[1]]
            findings.violated("view-went-back", view.point, message, operations=[before, view], events=events)


def _process(view: Operation, ends: list[int]) -> int | None:
    """Return which process of the node responded, counted from 0; None if it may have changed meanwhile."""
    process = bisect_right(ends, view.index)
    return process if process == bisect_right(ends, view.end_index or 0) else None


def _version(view: Operation) -> PointVersion:
    """Return a view's version. A missing view is older than any version."""
    return view.version or (0, 0)
