"""P5: the requests to each point are linearizable: a real-time order explains every response.

Every response carries the version of the point's state (``witness``), which gives the order. So no search is needed: the
journal is replayed once, every response is compared with the state that it names, and the order of versions with the real
time of requests and responses. O(n log n).
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby

from sim.audit.linearizability.p5_black_box import check_black_box
from sim.audit.linearizability.p5_explanations import (
    EXPLAINED,
    TIMED,
    decided_between,
    is_made_by,
    objection_by_the_clock,
    objection_to_change,
    objection_to_grant,
    objection_to_read,
    objection_to_record,
    objection_to_refusal,
    objection_to_repeat,
)
from sim.audit.moves import check_named_versions
from sim.audit.point_model import PointLog, PointState
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import RESPONSE_MEMBERS, Operation
from sim.audit.reading.rows import Event, PointVersion
from sim.audit.requests import Request, is_decision
from sim.audit.verdicts import Findings
from sim.audit.violation_story import version_text
from sim.util.wording import count


def check_preconditions(audit_input: AuditInput, findings: Findings) -> None:
    """Check every reservation and cancellation with an ``If-Match``, acknowledged or found in the journal."""
    demanding = [(request, found) for request in audit_input.requests if (found := _demanded(request)) is not None]
    made = _made(audit_input) if demanding else {}
    for request, demanded in demanding:
        findings.checked += 1
        for operation, before, event in _effects(audit_input, request, made.get(request.key or "", [])):
            if before != demanded:
                required = version_text(demanded)
                actual = version_text(before)
                message = f"the request required version {required} (If-Match), but was executed at version {actual}"
                findings.violated(
                    "precondition-ignored", operation.point, message, operations=[operation], events=[event]
                )
        for refused in request.attempts:
            if refused.error == "precondition-failed" and refused.version == demanded:
                required = version_text(demanded)
                message = f"the request required version {required} (If-Match), and was refused at that version"
                findings.violated("precondition-unfounded", refused.point, message, operations=[refused])


def _demanded(request: Request) -> PointVersion | None:
    found = request.attempts[0].asked.get("if_match")
    if request.attempts[0].f not in ("reserve", "cancel") or not isinstance(found, list) or len(found) != 2:
        return None
    return found[0], found[1]


def _made(audit_input: AuditInput) -> dict[str, list[Event]]:
    """Return the events that made reservations, by key."""
    found: dict[str, list[Event]] = defaultdict(list)
    for row in audit_input.reservations.values():
        if row.idempotency_key is not None:
            found[row.idempotency_key] += [
                event for event in audit_input.events_of(row) if event.type == "reservation.reserved"
            ]
    return found


def _effects(
    audit_input: AuditInput, request: Request, made: list[Event]
) -> Iterator[tuple[Operation, PointVersion, Event]]:
    """Yield each event that the request caused, as the operation, the version before the event, and the event."""
    first = request.attempts[0]
    for event in made:
        if first.f == "reserve" and not request.is_reuse:
            yield first, (event.epoch, event.seq - 1), event
    log = audit_input.log_of(first)
    for decision in request.decisions[:1]:
        event_told = None if log is None or decision.version is None else log.by_version.get(decision.version)
        if event_told is not None and event_told not in made and decision.is_ok and is_made_by(event_told, decision):
            yield decision, (event_told.epoch, event_told.seq - 1), event_told


@dataclass(frozen=True, slots=True)
class Response:
    """A response with a version, and the lines between which its state was read."""

    operation: Operation
    request: Request
    version: PointVersion
    end_index: int
    """The line after which all requests were certainly sent after the response (``Operation.latest_index``)."""


def check_real_time(audit_input: AuditInput, log: PointLog, responses: Sequence[Response], findings: Findings) -> None:
    """Check one point's responses, sorted by version."""
    earliest: Response | None = None
    events = list(log.events)
    for version, same in groupby(reversed(responses), key=lambda response: response.version):
        while events and events[-1].version > version:
            _check_cause(audit_input, log, events.pop(), earliest, findings)
        together = list(same)
        for response in together:
            _check_response(log, response, earliest, findings)
        first = min(together, key=lambda response: response.end_index)
        earliest = first if earliest is None or first.end_index < earliest.end_index else earliest
    while events:
        _check_cause(audit_input, log, events.pop(), earliest, findings)


def _check_response(log: PointLog, response: Response, earliest: Response | None, findings: Findings) -> None:
    """Check that a request didn't return an older state than a response that came before the request was sent."""
    request = response.request
    first_index = response.operation.first_try_index or request.first_index
    if earliest is None or first_index <= earliest.end_index:
        return
    message = (
        f"the request in history {first_index} got version {version_text(response.version)}, although a response "
        f"before it, in history {earliest.operation.end_index}, already had the later version {version_text(earliest.version)}"
    )
    operations = [earliest.operation, request.attempts[0], response.operation]
    findings.violated("real-time", log.point_id, message, operations=operations)


def _check_cause(
    audit_input: AuditInput, log: PointLog, event: Event, earliest: Response | None, findings: Findings
) -> None:
    """Check that no response shows an event before its request was sent. Events without a request are exempt."""
    callers = [] if earliest is None else audit_input.callers_of(event)
    if not callers:
        return
    assert earliest is not None
    first = min(callers, key=lambda request: request.first_index)
    if earliest.end_index < first.first_index:
        message = (
            f"the response in history {earliest.operation.end_index}, of version {version_text(earliest.version)}, contains "
            f"{event.type} {version_text(event.version)}, which was first requested in history {first.first_index}"
        )
        operations = [earliest.operation, first.attempts[0]]
        findings.violated("real-time", log.point_id, message, operations=operations, events=[event])


_ENDS = {"cancel": "reservation.released", "stop": "session.stopped"}
"""Events that end a reservation or session."""


def check_authorization(audit_input: AuditInput, findings: Findings) -> None:
    """Check that no driver's request affected another driver's reservation or session."""
    for request in audit_input.callers.trespassers:
        findings.checked += 1
        first = request.attempts[0]
        name = request.attempts[0].subject
        response = next((attempt for attempt in request.attempts if attempt.outcome == "ok"), None)
        effect = _effect(audit_input, request)
        if response is not None:
            message = f"{first.asked['driver_id']} was allowed to {first.f} {name}, which belongs to another driver"
            _violated(findings, response, message, effect)
        elif effect is not None and not audit_input.callers_of(effect):
            message = f"{name} was ended on request, but only {first.asked['driver_id']}, another driver, requested it"
            _violated(findings, first, message, effect)


def _effect(audit_input: AuditInput, request: Request) -> Event | None:
    """Return the event that ended the request's reservation or session on a driver's request, whoever sent
    the request.
    """
    first = request.attempts[0]
    kind = _ENDS.get(first.f)
    about = audit_input.events_about(first.point, first.subject)
    return next((event for event in about if event.type == kind and event.data["reason"] == "driver"), None)


def _violated(findings: Findings, operation: Operation, message: str, effect: Event | None) -> None:
    events = [] if effect is None else [effect]
    findings.violated("trespass-allowed", operation.point, message, operations=[operation], events=events)


_GRANTS = ("reserve", "move", "start")
"""Operations that need a free point."""


def check_linearizability(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P5."""
    responses = _responses(audit_input, findings)
    unchecked = 0
    for point_id, found in responses.items():
        log = audit_input.logs.get(point_id)
        if log is None:
            for response in found:
                _violated_order(findings, "no-such-state", response.operation, f"the journal has no point {point_id}")
            continue
        existing = [response for response in found if _exists(audit_input, log, response, findings)]
        replay = _Replay(audit_input, log, findings)
        for seq, together in groupby(existing, key=lambda response: response.version[1]):
            replay.hold(seq, list(together))
        unchecked += replay.unchecked
        check_real_time(audit_input, log, existing, findings)
    findings.tally(
        "clock", unchecked, lambda total: f"{count(total, 'refusal')} depended on the clock: only the order was checked"
    )
    check_preconditions(audit_input, findings)
    check_named_versions(audit_input, findings)
    check_authorization(audit_input, findings)
    check_black_box(audit_input, findings)


def _responses(audit_input: AuditInput, findings: Findings) -> dict[str, list[Response]]:
    """Return all responses with a version, by point and sorted by version."""
    found: dict[str, list[Response]] = defaultdict(list)
    for request in audit_input.requests:
        for operation in request.attempts:
            version = operation.version
            end_index = operation.latest_index
            if operation.outcome == "info" or operation.point is None or operation.response.get("stale"):
                continue
            if version is not None and end_index is not None:
                found[operation.point].append(Response(operation, request, version, end_index))
            elif operation.is_ok and (operation.f in RESPONSE_MEMBERS or "status" in operation.response):
                _violated_order(findings, "no-witness", operation, "the response about a point has no version")
    for responses in found.values():
        responses.sort(key=lambda response: (response.version, response.operation.index))
    return found


def _exists(audit_input: AuditInput, log: PointLog, response: Response, findings: Findings) -> bool:
    """Whether the state that the response names ever existed on disk."""
    findings.checked += 1
    why = audit_input.objection_to_version(log.point_id, response.version)
    if why is not None:
        text = f"the response has version {version_text(response.version)}, which never existed: {why}"
        events = [event for event in log.events if event.seq == response.version[1]]
        findings.violated("no-such-state", log.point_id, text, operations=[response.operation], events=events)
    return why is None


class _Replay:
    """Replays a point's journal along with the responses."""

    def __init__(self, audit_input: AuditInput, log: PointLog, findings: Findings) -> None:
        self.unchecked = 0
        self._audit_input = audit_input
        self._log = log
        self._findings = findings
        self._state = PointState(log.point_id)
        self._applied = 0

    def hold(self, seq: int, responses: list[Response]) -> None:
        """Check the responses that name the state after ``seq`` events. ``seq`` increases from call to call."""
        self._advance(seq - 1)
        for response in responses:
            if response.operation.f in _GRANTS and self._made(response):
                self._check_grant(response)
        self._advance(seq)
        for response in responses:
            self._hold_after(response)

    def _check_grant(self, response: Response) -> None:
        if objection := objection_to_grant(self._state, response.operation):
            event = self._log.by_version[response.version]
            is_overdue = not objection_to_grant(self._state, response.operation, event.at_ms)
            if not self._findings.excuses(
                "gave-way", event, when=is_overdue and self._audit_input.clocks.may_hold(event)
            ):
                self._explain(response, "grant-unexplained", objection)

    def _check_read(self, response: Response) -> None:
        read = response.operation
        if objection_to_read(self._state, read):
            held_at_ms = self._audit_input.clocks.held_at_ms(read, self._log.by_version.get(response.version))
            objection = objection_to_read(self._state, read, held_at_ms)
            if not self._findings.excuses("held", read, when=objection is None):
                self._explain(response, "read-unexplained", objection)

    def _advance(self, seq: int) -> None:
        events = self._log.events
        while self._applied < len(events) and events[self._applied].seq <= seq:
            self._state.apply(events[self._applied])
            self._applied += 1

    def _made(self, response: Response) -> bool:
        """Whether the response's version names the event that the response describes."""
        event = self._log.by_version.get(response.version)
        return event is not None and response.operation.is_ok and is_made_by(event, response.operation)

    def _hold_after(self, response: Response) -> None:
        operation = response.operation
        state = self._state
        if operation.outcome == "fail":
            if operation.error in EXPLAINED:
                self._explain(response, "refusal-unexplained", objection_to_refusal(state, operation))
            elif is_decision(operation):
                self._hold_against_the_clock(response)
        elif operation.f == "read":
            self._check_read(response)
        elif operation.f == "operate" and operation.is_ok:
            self._explain(response, "change-unexplained", objection_to_change(state, operation))
        elif operation.is_ok and operation.f in RESPONSE_MEMBERS and not self._made(response):
            text = objection_to_repeat(self._audit_input, self._log, state, operation, response.request)
            self._explain(response, "witness-of-another", text)
        if operation.is_ok and operation.f in RESPONSE_MEMBERS:
            self._explain(response, "change-unexplained", objection_to_record(state, operation))

    def _hold_against_the_clock(self, response: Response) -> None:
        operation = response.operation
        decided = decided_between(self._audit_input.metadata, response.request, operation)
        if operation.error not in TIMED or decided is None:
            self.unchecked += 1
            return
        self._explain(response, "refusal-untimely", objection_by_the_clock(self._state, operation, decided))

    def _explain(self, response: Response, check: str, objection: str | None) -> None:
        """Add a violation if the state contradicts the response."""
        if objection is None:
            return
        operation = response.operation
        about = self._log.about.get(str(operation.response.get("id", operation.subject)), [])
        shown = [event for event in about if operation.is_ok and is_made_by(event, operation)]
        shown = shown or [event for event in about if event.seq <= response.version[1]][-1:]
        events = {event.ver: event for event in [*shown, self._log.by_version.get(response.version)] if event}
        message = f"version {version_text(response.version)} does not explain the response: {objection}"
        self._findings.violated(check, self._log.point_id, message, operations=[operation], events=events.values())


def _violated_order(findings: Findings, check: str, operation: Operation, message: str) -> None:
    findings.violated(check, operation.point, message, operations=[operation])
