"""Export of a history for external checkers: JSON lines for Porcupine, EDN for Elle (``docs/reference/audit_export.md``)."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import orjson

from sim.audit.linearizability.p5_explanations import is_made_by
from sim.audit.point_model import PointLog
from sim.audit.reading.audit_input import AuditInput, read_audit_input
from sim.audit.reading.history import Operation
from sim.audit.reading.rows import Event, PointVersion
from sim.audit.requests import Request
from sim.errors import AuditError


class _Line(NamedTuple):
    """A line of the export and its position."""

    place: int
    """Line of the history."""
    kind: str
    process: int
    time_ns: int
    value: str


@dataclass(slots=True)
class _Register:
    """A point as a register: which request wrote which version."""

    log: PointLog
    writers: dict[PointVersion, Request]
    written: dict[int, PointVersion]
    """The version that each request wrote, by the request's first line."""

    def write(self, request: Request, event: Event) -> bool:
        """Record the request as the writer of the event's version. Return False if another request is the writer
        already.
        """
        if self.writers.setdefault(event.version, request) is not request:
            return False
        self.written.setdefault(request.first_index, event.version)
        return True


def elle_lines(audit_input: AuditInput) -> Iterator[str]:
    """Yield EDN operation maps for Elle's ``rw-register``: a point is a register, and the point's versions are the
    values.

    A request that changed the point wrote the version of the request's event. Every other response read the version
    named in the response. All attempts of a request are one operation.
    """
    registers = _registers(audit_input)
    lines = [line for request in audit_input.requests for line in _request_lines(registers, request)]
    lines.sort(key=lambda line: (line.place, line.kind != "invoke"))
    for index, line in enumerate([*_own_writes(audit_input, registers), *lines]):
        yield (
            f"{{:index {index}, :type :{line.kind}, :process {line.process}, :time {line.time_ns}, "
            f":f :txn, :value {line.value}}}"
        )


def _registers(audit_input: AuditInput) -> dict[str, _Register]:
    """Return each point's register, with versions assigned first to acknowledged requests, then to unanswered
    requests.
    """
    registers = {point_id: _Register(log, {}, {}) for point_id, log in audit_input.logs.items()}
    unknown: set[int] = set()
    for request in audit_input.requests:
        register = registers.get(request.attempts[0].point or "")
        decision = request.decisions[0] if request.decisions else None
        if register is not None and decision is not None and decision.is_ok and decision.version is not None:
            event = register.log.by_version.get(decision.version)
            if event is not None and is_made_by(event, decision):
                register.write(request, event)
        elif decision is None and request.may_have_acted:
            unknown.add(request.first_index)
    for register in registers.values():
        for event in register.log.events:
            if event.version not in register.writers:
                callers = [caller for caller in audit_input.callers_of(event) if caller.first_index in unknown]
                for caller in callers[:1]:
                    register.write(caller, event)
                    unknown.discard(caller.first_index)
    return registers


def _own_writes(audit_input: AuditInput, registers: dict[str, _Register]) -> Iterator[_Line]:
    """Yield versions that no request of the run wrote, each as the write of a process of its own without a response."""
    process = max((_process(operation) for operation in audit_input.history.operations), default=0)
    for point_id, register in registers.items():
        for event in register.log.events:
            if event.version not in register.writers:
                process += 1
                value = _write(point_id, event.version)
                yield _Line(-1, "invoke", process, 0, value)
                yield _Line(-1, "info", process, 0, value)


def _request_lines(registers: dict[str, _Register], request: Request) -> Iterator[_Line]:
    """Yield invocation and completion of a request about a point."""
    first = request.attempts[0]
    register = registers.get(first.point or "")
    if register is None:
        return
    point_id = register.log.point_id
    version = register.written.get(request.first_index)
    response = request.decisions[0] if request.decisions else request.attempts[-1]
    kind = "ok"
    asked = _read(point_id, None)
    answered = _read(point_id, _version(register.log, response.version))
    if version is not None:
        kind = "ok" if request.decisions else "info"
        asked = _write(point_id, version)
        answered = asked
    elif not request.decisions or response.version is None:
        kind = "info" if request.may_have_acted else "fail"
        answered = asked
        if kind == "info" and first.f != "read":
            asked = answered = f'[[:w {_text(point_id)} "unknown-{first.index}"]]'
    yield _Line(first.index, "invoke", _process(first), first.time_ns, asked)
    if response.latest_index is not None and response.end_ns is not None:
        yield _Line(response.latest_index, kind, _process(first), response.end_ns, answered)


def _process(operation: Operation) -> int:
    """Return the process number under which an operation is exported.

    A worker's operation gets a new number, because by the clocks the operation may overlap with the vehicle's next
    request.
    """
    return operation.process if operation.worker is None else operation.index


def _version(log: PointLog, version: PointVersion | None) -> PointVersion | None:
    """Return the version of the last event in the state that a response names."""
    if version is None or log.state_exists(version) is not None:
        return version
    return log.event_at(version[1]).version


def _write(point_id: str, version: PointVersion) -> str:
    return f"[[:w {_text(point_id)} {_value(version)}]]"


def _read(point_id: str, version: PointVersion | None) -> str:
    return f"[[:r {_text(point_id)} {'nil' if version is None else _value(version)}]]"


def _value(version: PointVersion) -> str:
    return f'"{version[0]}-{version[1]}"'


def _text(text: str) -> str:
    return orjson.dumps(text).decode()


def porcupine_lines(audit_input: AuditInput) -> Iterator[str]:
    """Yield one JSON object per request, in the order of first attempts."""
    operations = audit_input.history.operations
    last = max((operation.end_index or operation.index for operation in operations), default=0)
    for request in audit_input.requests:
        if request.attempts[0].point is not None:
            yield orjson.dumps(_operation(request, last)).decode()


def _operation(request: Request, last: int) -> dict[str, Any]:
    """Return one Porcupine operation that covers all attempts of a request."""
    first = request.attempts[0]
    response = request.decisions[0] if request.decisions else request.attempts[-1]
    unknown = not request.decisions and request.may_have_acted
    output: dict[str, Any] = {"outcome": "info" if unknown else response.outcome}
    if not unknown:
        output |= {
            "error": response.error,
            "status": response.status,
            "witness": response.version,
            "value": response.response,
        }
    return {
        "ClientId": first.process,
        "Input": {"f": first.f, "point": first.point, "key": request.key, "value": first.asked},
        "Call": first.index,
        "Output": output,
        "Return": last if unknown or response.latest_index is None else response.latest_index,
    }


FORMATS: dict[str, Callable[[AuditInput], Iterator[str]]] = {"elle": elle_lines, "porcupine": porcupine_lines}
"""The writer of each format."""


_BEGINNINGS = (b"{:index 0, ", b'{"ClientId":')
"""Prefix of the first line in each export format."""


def is_export(start: bytes) -> bool:
    """Whether a file begins as an export does."""
    return start.startswith(_BEGINNINGS)


def export(run_dir: Path, name: str) -> Iterator[str]:
    """Yield the lines of a run's history in a format. Raises ``AuditError``, also for an unknown format."""
    lines = FORMATS.get(name)
    if lines is None:
        raise AuditError(f"--export {name}: there is no such format; expected {' or '.join(FORMATS)}")
    return lines(read_audit_input(run_dir))
