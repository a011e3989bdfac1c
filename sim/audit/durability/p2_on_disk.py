"""P2, continued: no node reports anything that isn't on its disk yet, whether or not a crash follows.

A virtual run records what was durable at the moment when the owner sent each response. Reported as ``not-on-disk``.

The point's version or the trip's status in a response must be on disk, and so must a response that is stored under an
idempotency key. The same holds between nodes: for forwarded requests, for the votes on a trip's stops, and for a
coordinator's decision to confirm.

Searches, lists and gossip aren't checked in this way.
"""

from collections.abc import Sequence

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.run_metadata import OnDisk
from sim.audit.verdicts import Findings
from sim.audit.whole_run import WholeRun, of_run_with
from sim.util.wording import count

_SEQ_OF_STATUS = {"PENDING": 1, "CONFIRMED": 2, "ABORTED": 2}
"""Number of a trip's event that gives the trip each status. A cancelled trip has got its status by its last event."""


def check_on_disk(audit_input: AuditInput, findings: Findings) -> None:
    """Check the responses that clients got, and the messages that reached no client."""
    trip_seqs = _trip_seqs(audit_input)
    for operation in audit_input.history.operations:
        if operation.on_disk is not None and (text := _objection(trip_seqs, operation.on_disk, findings)):
            findings.violated("not-on-disk", operation.point, f"the response {text}", operations=[operation])
    _check_undelivered(audit_input, findings)


def _trip_seqs(audit_input: AuditInput) -> dict[str, int]:
    """Return the number of each trip's last event."""
    return {trip.id: trip.seq for trip in audit_input.trips.values()}


@of_run_with(_trip_seqs)
def _check_undelivered(run: WholeRun, parts: Sequence[dict[str, int]], findings: Findings) -> None:
    trip_seqs = {name: seq for part in parts for name, seq in part.items()}
    for record in run.metadata.undelivered:
        if text := _objection(trip_seqs, record, findings):
            message = f"a message that reached no client {text}"
            findings.violated("not-on-disk", record.subject, message, facts=[f"the history's line 'sent' has {record}"])


def _objection(trip_seqs: dict[str, int], record: OnDisk, findings: Findings) -> str | None:
    """Return what a message reported too early, or None."""
    findings.checked += 1
    if isinstance(record.reported, int):
        seq = record.reported
    else:
        seq = _SEQ_OF_STATUS.get(record.reported, trip_seqs.get(record.subject, 1))
    if seq > record.durable_seq:
        return f"reported event {seq} of {record.subject}, but was sent when the disk had only {count(record.durable_seq, 'event')}"
    if record.is_key_durable is False:
        return f"about {record.subject} was sent before it was on disk under its idempotency key"
    return None
