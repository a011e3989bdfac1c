"""P9: what a node's journal claims about a charge fits the stations' own records and the recorded faults.

- ``not-watched``: a start got the price of its arrival, although the station had begun the charge long before.
- ``no-time-off``: a charge is billed for a time in which its node was off, although that node had no fault.
"""

from collections import defaultdict

from sim.audit.audit_input import AuditInput
from sim.audit.verdicts import Findings

_WATCHED_MS_MAX = 360_000
"""Longest time from a watched start to its report: a permission's five minutes, and a minute for the clocks."""


def check_claims(audit_input: AuditInput, findings: Findings) -> None:
    """Check ``watched_ms`` and ``is_confirmed``, on which the prices and times of the other checks rest."""
    metadata = audit_input.metadata
    if audit_input.stations is None or audit_input.has_other_clients:
        return
    true_starts_ms: defaultdict[tuple[str, object], list[int]] = defaultdict(list)
    for charge in audit_input.stations.transactions:
        true_starts_ms[charge.point, charge.id].append(charge.start_ms - charge.clock_skew_ms)
    for row in audit_input.sessions.values():
        for event in audit_input.events_of(row):
            written_ns = audit_input.clocks.written_ns(event)
            if event.data.get("is_confirmed") and metadata.is_undisturbed(event.node, 0, written_ns):
                message = f"{row.id} is billed for a time in which {event.node} was off, but that node had no fault"
                findings.violated("no-time-off", row.point_id, message, rows=[row])
            if event.data.get("watched_ms") and (starts_ms := true_starts_ms[row.point_id, row.transaction_id]):
                age_ms = min(abs(audit_input.clocks.true_ms(event) - start_ms) for start_ms in starts_ms)
                is_late = age_ms > _WATCHED_MS_MAX * metadata.scale
                if is_late and metadata.is_undisturbed(event.node, written_ns - age_ms * 1e6, written_ns):
                    message = (
                        f"{row.id} is priced as a start that the node watched, but began {age_ms // 1000} s earlier"
                    )
                    findings.violated("not-watched", row.point_id, message, rows=[row])
