"""P9: what a node's journal claims about a charge fits the stations' own records and the recorded faults.

- ``not-watched``: a start got the price of its arrival, although the station had begun the charge long before.
- ``no-time-off``: a charge is billed for a time in which its node was off, although that node had no fault.
- ``fee-undue``: a driver pays as a no-show for a start by app that the station has never accepted.
"""

from collections import defaultdict

from sim.audit.reading.audit_input import AuditInput
from sim.audit.verdicts import Findings

_WATCHED_MS_MAX = 310_000
"""Longest time from a watched start to its report: a permission's five minutes, and ten seconds for the clocks."""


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


def check_unanswered_starts(audit_input: AuditInput, accepted_s: dict[str, list[float]], findings: Findings) -> None:
    """Check the no-show fees of starts for which one undisturbed process has waited in vain."""
    if not accepted_s or audit_input.metadata.scale != 1:
        return
    for bill in (bill for books in audit_input.raw_books.values() for bill in books.bills or ()):
        row = audit_input.sessions.get(bill.session_id or "")
        is_fee = bill.incl_minor > 0 and '"expired"' in bill.periods
        if not is_fee or row is None or row.reason == "driver" or row.point_id not in accepted_s:
            continue
        events = audit_input.events_of(row)
        if len({event.epoch for event in events}) != 1:
            continue
        from_ns, until_ns = (audit_input.clocks.written_ns(event) for event in (events[0], events[-1]))
        is_accepted = any(from_ns - 1e9 <= at_s * 1e9 <= until_ns for at_s in accepted_s[row.point_id])
        if not is_accepted and audit_input.metadata.is_undisturbed(events[0].node, from_ns, until_ns):
            message = f"{row.id} is billed as a no-show, although its station has accepted no start meanwhile"
            findings.violated("fee-undue", row.point_id, message, rows=[row])
