"""P10: every queue and cache stays within its limit, and rejected requests get a ``Retry-After``."""

from sim.audit.audit_input import AuditInput
from sim.audit.verdicts import Findings

_OVERLOADED = (429, 503)
_RETRY_MIN_S = 1


def check_bounds(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P10."""
    _check_gauges(audit_input, findings)
    if audit_input.metadata.has_retry_after:
        _check_retry_after(audit_input, findings)
    if not findings.checked:
        findings.notes.append("no node reported its gauges")


def _check_gauges(audit_input: AuditInput, findings: Findings) -> None:
    """Check the highest value of every limited quantity."""
    for gauge in audit_input.metadata.gauges:
        findings.checked += 1
        if not gauge.value <= gauge.bound:
            message = (
                f"{gauge.node}: {gauge.name} reached {gauge.value}, its limit is {gauge.bound} (history {gauge.line})"
            )
            findings.violated("over-bound", None, message)


def _check_retry_after(audit_input: AuditInput, findings: Findings) -> None:
    """Check that every 429 and 503 of a node has a ``Retry-After``. A proxy's own responses have no problem type."""
    for operation in (*audit_input.history.operations, *audit_input.history.views):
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
