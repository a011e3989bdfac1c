"""P10: every queue and cache stays within its limit, rejected requests get a ``Retry-After``, and busy nodes keep deciding.

The threshold for busy nodes is half the number of reservations that a simulated CPU can forward in a second. If that
many reservations fail for overload in one second without a fault, the nodes must decide as many requests of any kind in
the four seconds around that second. This check needs the strategy ``mailbox``, and no stations, lowered limits, short
timeouts, or slow disks or links.

A proxy's own responses, which lack ``Retry-After``, are allowed only in remote runs, and in local runs with standbys.
"""

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation
from sim.audit.verdicts import Findings
from sim.audit.whole_run import WholeRun, of_run, of_run_with

_OVERLOADED = (429, 503)
_RETRY_MIN_S = 1
_OVERLOAD_ERRORS = ("point-busy", "node-busy", "deadline-passed", "deadline-exceeded", "owner-timeout", "timeout")
_AROUND_S = range(-2, 2)
"""The seconds around an overloaded second in which the nodes must have been at work."""
_WORK_MIN_S = 0.5
"""Seconds' worth of one node's decisions that must be answered in those four seconds."""
_SECOND_NS = 10**9


def check_bounds(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P10."""
    _check_gauges(audit_input, findings)
    if audit_input.metadata.has_retry_after:
        _check_retry_after(audit_input, findings)
    _check_progress(audit_input, findings)
    _note_if_unchecked(audit_input, findings)


@of_run
def _note_if_unchecked(_run: WholeRun, findings: Findings) -> None:
    if not findings.checked:
        findings.notes.append("no node reported its gauges")


@of_run
def _check_gauges(run: WholeRun, findings: Findings) -> None:
    """Check the highest value of every limited quantity."""
    for gauge in run.metadata.gauges:
        findings.checked += 1
        if not gauge.value <= gauge.bound:
            message = (
                f"{gauge.node}: {gauge.name} reached {gauge.value}, its limit is {gauge.bound} (history {gauge.line})"
            )
            findings.violated("over-bound", None, message)


def _check_retry_after(audit_input: AuditInput, findings: Findings) -> None:
    """Check that every 429 and 503 of a node has a ``Retry-After``. A proxy's own responses have no problem type."""
    for operation in audit_input.history:
        may_be_of_proxy = operation.error == "no-problem" and audit_input.metadata.may_have_proxy
        if operation.status in _OVERLOADED and not may_be_of_proxy:
            findings.checked += 1
            told_s = operation.retry_after_s
            if not (isinstance(told_s, int | float) and told_s >= _RETRY_MIN_S):
                found = (
                    "no Retry-After" if told_s is None else f"Retry-After {told_s!r}, expected at least {_RETRY_MIN_S}"
                )
                message = f"the response {operation.status} {operation.error} has {found}"
                findings.violated("retry-after", operation.point, message, operations=[operation])


class _Seconds(NamedTuple):
    """The responses of a part of the run, by the second in which they came."""

    decided: Counter[int]
    failed: Counter[int]
    """The reservations that failed for overload."""
    first_failed: dict[int, Operation]


def _seconds(audit_input: AuditInput) -> _Seconds:
    found = _Seconds(Counter(), Counter(), {})
    if audit_input.metadata.assured_per_s is None:
        return found
    for operation in audit_input.history:
        if operation.end_ns is None:
            continue
        second = operation.end_ns // _SECOND_NS
        if operation.error in _OVERLOAD_ERRORS and operation.f == "reserve":
            found.failed[second] += 1
            found.first_failed.setdefault(second, operation)
        elif operation.status is not None and operation.status < min(_OVERLOADED):
            found.decided[second] += 1
    return found


@of_run_with(_seconds)
def _check_progress(run: WholeRun, parts: Sequence[_Seconds], findings: Findings) -> None:
    """Check that nodes which fail many reservations in a second for overload also decide that many requests."""
    expected = round(_WORK_MIN_S * (run.metadata.assured_per_s or 0))
    decided = sum((part.decided for part in parts), Counter[int]())
    failed = sum((part.failed for part in parts), Counter[int]())
    for second, failures in sorted(failed.items()):
        firsts = (part.first_failed[second] for part in parts if second in part.first_failed)
        first = min(firsts, key=lambda operation: operation.index)
        from_ns = first.time_ns + _AROUND_S.start * _SECOND_NS
        until_ns = (second + _AROUND_S.stop) * _SECOND_NS
        if failures < expected or run.metadata.faults_during(from_ns, until_ns):
            continue
        findings.checked += 1
        found = sum(decided[second + offset] for offset in _AROUND_S)
        if found < expected:
            message = (
                f"{failures:,} reservations failed for overload in second {second}, and the nodes decided only "
                f"{found:,} requests in the {len(_AROUND_S)} s around that second; their CPU allows far over {expected:,}"
            )
            findings.violated("collapse", first.point, message, operations=[first])
            return
