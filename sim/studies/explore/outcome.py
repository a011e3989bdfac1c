"""The result of one seed: violations found by the audit, or the exception that ended the run."""

from dataclasses import asdict, dataclass, field, replace
from typing import Any

import orjson

VIOLATIONS_MAX = 20
"""Maximum number of violations reported per seed, including the first of every check.

``violation_count`` counts all.
"""

OUTCOME_FILE = "outcome.json"
"""Name of the file with the ``SeedOutcome``, in the run folder of a failing seed."""

MAILBOX = "mailbox"
"""Stands for the promise of a violation in which a point has changed outside its mailbox."""

_SUSPECTED_MAX = 3
"""Number of violations with the same signature whose suspects are tried."""

Signature = tuple[str, str]
"""Identifies a failure: promise and check of a violation, or type and place of an exception.

Shrinking preserves the signature, so as not to slip to another bug.
"""


@dataclass(frozen=True, slots=True)
class ReportedViolation:
    """A violation of a promise, as plain data from the audit."""

    promise: str
    check: str
    point: str | None
    message: str
    history: list[int]
    """Numbers of the history lines that show the violation, from 0."""
    story: list[str]
    """The audit's explanation, in lines."""
    suspects: list[list[int]] = field(default_factory=list)
    """Groups of vehicles that may suffice to reproduce the violation, the likeliest first."""


@dataclass(frozen=True, slots=True)
class Mistake:
    """An error that ended the run early: an unexpected exception in the nodes' code, a deadlock, or real I/O in virtual
    time.
    """

    kind: str
    """Name of the exception class."""
    place: str
    """Innermost function of the nodes' code, ``module:function``; empty if there is none."""
    text: str
    suspects: list[list[int]] = field(default_factory=list)
    """Groups of vehicles that may suffice to reproduce the error, the likeliest first."""


@dataclass(frozen=True, slots=True)
class SeedOutcome:
    """The result of one seed."""

    seed: int
    verdict: str
    """The audit's ``PASS``, ``FAIL`` or ``NO DATA``; ``MISTAKE`` if an error ended the run."""
    trace_hash: str | None = None
    """Hash of all callbacks of the run; None after a ``MISTAKE``."""
    history_hash: str = ""
    """Hash of the history without the first line, which has time and machine."""
    violations: list[ReportedViolation] = field(default_factory=list)
    violation_count: int = 0
    """Number of all violations; ``violations`` has only the first few."""
    mistake: Mistake | None = None
    figures: dict[str, int] = field(default_factory=dict)
    agreed_ms: list[int] = field(default_factory=list)
    """Time in which each view converged after all faults and requests had ended."""
    virtual_s: float = 0.0
    cpu_s: float = 0.0
    """CPU time of run and audit."""
    audit_cpu_s: float = 0.0
    """Part of ``cpu_s`` that the audit took."""
    unchecked: list[str] = field(default_factory=list)
    """The promises with ``NO DATA``."""

    @property
    def failed(self) -> bool:
        """Whether there is a violation, or an error ended the run."""
        return self.mistake is not None or bool(self.violations)

    @property
    def signatures(self) -> list[Signature]:
        """Signatures of all failures: an exception's first, then the violations' by promise."""
        found = [] if self.mistake is None else [(self.mistake.kind, self.mistake.place)]
        return list(dict.fromkeys([*found, *((violation.promise, violation.check) for violation in self.violations)]))

    @property
    def first_failure(self) -> str:
        """The first failure, in one line."""
        if self.mistake is not None:
            return (
                f"{self.mistake.kind}: {self.mistake.text.splitlines()[0]}" if self.mistake.text else self.mistake.kind
            )
        first = self.violations[0]
        return f"{first.promise} {first.check}: {first.message}"

    def suspects(self, signature: Signature) -> list[list[int]]:
        """Return groups of vehicles that may suffice to reproduce the failure with this signature, the likeliest
        first.
        """
        found = [
            violation.suspects for violation in self.violations if (violation.promise, violation.check) == signature
        ]
        if self.mistake is not None and (self.mistake.kind, self.mistake.place) == signature:
            found.append(self.mistake.suspects)
        return [group for groups in found[:_SUSPECTED_MAX] for group in groups]

    def same_as(self, other: SeedOutcome) -> bool:
        """Whether another run of the same seed had an identical result. CPU times are ignored."""
        return _without_cpu_time(self) == _without_cpu_time(other)

    def to_json(self) -> dict[str, Any]:
        """Return the outcome as JSON data."""
        return asdict(self)

    @classmethod
    def from_json(cls, members: dict[str, Any]) -> SeedOutcome:
        """Return the outcome of ``to_json``."""
        mistake = members.pop("mistake")
        violations = members.pop("violations")
        return cls(
            **members,
            mistake=None if mistake is None else Mistake(**mistake),
            violations=[ReportedViolation(**violation) for violation in violations],
        )

    def to_line(self) -> bytes:
        """Return the outcome as a line of JSON."""
        return orjson.dumps(self.to_json(), option=orjson.OPT_APPEND_NEWLINE)


def _without_cpu_time(outcome: SeedOutcome) -> SeedOutcome:
    return replace(outcome, cpu_s=0.0, audit_cpu_s=0.0)


def select_violations(violations: list[ReportedViolation]) -> list[ReportedViolation]:
    """Return the violations to report: the first of every check, then others up to ``VIOLATIONS_MAX``."""
    firsts = {(violation.promise, violation.check): at for at, violation in reversed(list(enumerate(violations)))}
    places = sorted(firsts.values())
    others = (at for at in range(len(violations)) if at not in firsts.values())
    for at in others:
        if len(places) >= VIOLATIONS_MAX:
            break
        places.append(at)
    return [violations[at] for at in sorted(places)]
