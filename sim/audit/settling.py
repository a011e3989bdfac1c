"""P4, continued: a request whose client was told ``request-abandoned`` has no effect, neither before nor afterwards.

A settlement that returns another response is checked like any repetition.
"""

from sim.audit.p3_trips import CONFIRMED
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.rows import Event
from sim.audit.requests import Request
from sim.audit.verdicts import Findings

_ABANDONED = "request-abandoned"


def check_abandoned(audit_input: AuditInput, findings: Findings) -> None:
    """Check that no event and no confirmed trip is due to an abandoned request. Reported as ``abandoned-acted``."""
    abandoned = {request.key: request for request in audit_input.requests if _is_abandoned(request)}
    if not abandoned:
        return
    findings.checked += len(abandoned)
    for trip in audit_input.trips.values():
        if trip.status in CONFIRMED and (request := abandoned.get(trip.idempotency_key)) is not None:
            message = f"the request with key {request.key} was abandoned, but confirmed {trip.id}"
            findings.violated("abandoned-acted", None, message, operations=request.attempts, rows=[trip])
    for log in audit_input.logs.values():
        for event in log.events:
            callers = audit_input.callers_of(event)
            if callers and all(map(_is_abandoned, callers)) and _needs_a_request(audit_input, event):
                message = f"the request with key {callers[0].key} was abandoned, but caused {event.type}"
                findings.violated(
                    "abandoned-acted", log.point_id, message, operations=callers[0].attempts, events=[event]
                )


def _is_abandoned(request: Request) -> bool:
    return any(decision.error == _ABANDONED for decision in request.decisions)


def _needs_a_request(audit_input: AuditInput, event: Event) -> bool:
    """Whether only a request of this run can have caused an event. A refused trip's stops are prepared and released."""
    return not audit_input.has_other_clients and event.type != "reservation.prepared"
