"""The audit: checks from a run's history and databases alone that every promise was kept.

It shares no code with the nodes. ``docs/explanation/promises.md`` says what each promise means, and what isn't detected.
"""

from sim.audit.audit import AuditResult, audit
from sim.audit.verdicts import PromiseResult, Verdict, Violation
from sim.errors import AuditError

__all__ = ["AuditError", "AuditResult", "PromiseResult", "Verdict", "Violation", "audit"]
