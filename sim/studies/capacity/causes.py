"""Finds the bottleneck of a step whose limits failed, from the step's measurements."""

from collections import Counter
from collections.abc import Sequence
from heapq import nlargest

from sim.measure.columns import Operations
from sim.measure.headroom import SATURATED
from sim.measure.recording import Recording
from sim.scenario.limits.parser import Limit
from sim.scenario.limits.terms import COUNTS
from sim.studies.capacity.model import Busy, Cause, Step
from sim.util.wording import percent

_SLOWEST_SHARE = 0.05
"""Share of the slowest requests whose time is examined. Limits are about this tail."""
_MOST = 0.5
_OF_REFUSALS = frozenset({"accepted", "refused", "offered"})

Finding = tuple[Cause, str]
"""A cause, and a description of the measurement behind the cause."""


def cause_of(
    step: Step, recording: Recording, rows: Sequence[int], failed: Sequence[Limit], *, is_only_late: bool
) -> Finding:
    """Return the bottleneck of a failed step, with the evidence.

    ``rows`` are the step's measured requests, and ``failed`` the limits that failed. ``is_only_late`` says whether
    these limits would hold without the delay before requests were sent.
    """
    operations = recording.operations
    busy = step.busy
    figures = {figure.name for limit in failed for figure in limit.comparison.figures}
    fails_by_count = not figures.isdisjoint(COUNTS)
    if fails_by_count and _most_errors(step, operations, rows, "too-many-requests"):
        advice = "with --auth-keys every driver has a token, and a limit, of their own"
        return Cause.RATE_LIMIT, f"{percent(step.error_share)} of the requests got no decision, mostly 429; {advice}"
    keeps_up = len(step.failed) == len(failed)
    if keeps_up and figures <= _OF_REFUSALS and step.refused_share > step.error_share:
        return Cause.POINTS_TAKEN, f"{percent(step.refused_share)} of the requests were refused, which is no overload"
    if busy.highest >= SATURATED:
        if busy.broker == busy.highest:
            return Cause.BROKER, f"the broker was busy {percent(busy.highest, 2)} of the time"
        return _node_cpu(busy) if busy.node == busy.highest else _generator_cpu(busy)
    if fails_by_count and (turned_away := _most_errors(step, operations, rows, "point-busy")):
        point, _ = _hottest(operations, Counter(operations.point[row] for row in turned_away))
        return Cause.HOT_POINT, f"{percent(len(turned_away) / len(rows))} of the requests got 429, most at {point}"
    return _by_slowest(busy, recording, rows, is_only_late=is_only_late)


def _by_slowest(busy: Busy, recording: Recording, rows: Sequence[int], *, is_only_late: bool) -> Finding:
    """Return the cause by where the slowest requests have spent their time (``Server-Timing``)."""
    operations = recording.operations
    due_ns = operations.intended_ns
    sent_ns = operations.sent_ns
    done_ns = operations.done_ns
    timed = [row for row in rows if operations.queue_us[row] >= 0]
    slowest = nlargest(int(len(timed) * _SLOWEST_SHARE) + 1, timed, key=lambda row: done_ns[row] - due_ns[row])
    late_us = sum(sent_ns[row] - due_ns[row] for row in slowest) / 1000
    sent_us = max(1.0, sum(done_ns[row] - sent_ns[row] for row in slowest) / 1000)
    write_share = sum(operations.write_us[row] for row in slowest) / sent_us
    queued: Counter[int] = Counter()
    for row in slowest:
        queued[operations.point[row]] += operations.queue_us[row] if operations.point[row] else 0
    point, queued_us = _hottest(operations, queued)
    spent = "the slowest requests spent {} of their time"
    if is_only_late and late_us > sent_us:
        has_waited = recording.end is not None and recording.end.connection_waits
        advice = "; some waited for a connection, so raise client.connections_max" if has_waited else ""
        return Cause.GENERATOR, f"{spent.format(percent(late_us / (late_us + sent_us), 2))} unsent{advice}"
    if write_share >= _MOST:
        return Cause.DISK, f"{spent.format(percent(write_share, 2))} waiting for a commit"
    if queued_us / sent_us >= _MOST:
        return Cause.HOT_POINT, f"{spent.format(percent(queued_us / sent_us, 2))} in the queue of {point}"
    cpu = "the nodes' CPU time is not known" if busy.node is None else f"no node was over {percent(busy.node, 2)} busy"
    return Cause.UNKNOWN, f"{cpu}, and neither disk nor a point's queue explains the time; bursts or the network may"


def _node_cpu(busy: Busy) -> Finding:
    assert busy.node is not None
    return Cause.NODE_CPU, f"{busy.node_id} was busy {percent(busy.node, 2)} of the time"


def _generator_cpu(busy: Busy) -> Finding:
    node = "" if busy.node is None else f", {busy.node_id} {percent(busy.node, 2)}"
    advice = "give it more cores or machines (--workers, --engine)"
    return Cause.GENERATOR, f"the load generator was busy {percent(busy.highest, 2)} of the time{node}; {advice}"


def _most_errors(step: Step, operations: Operations, rows: Sequence[int], error: str) -> list[int]:
    """Return the requests with this error if the error accounts for most undecided requests; otherwise an empty
    list.
    """
    number = operations.errors.get(error)
    found = [row for row in rows if operations.error[row] == number]
    return found if len(found) > _MOST * step.error_share * len(rows) else []


def _hottest(operations: Operations, by_point: Counter[int]) -> tuple[str, int]:
    """Return the point with the highest count, and the count."""
    number, highest = next(iter(by_point.most_common(1)), (0, 0))
    return list(operations.points)[number], highest
