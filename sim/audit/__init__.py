"""The audit: checks from a run's history and databases alone that every promise was kept.

It shares no code with the nodes, and may import only the records, ``sim.util`` and the errors.
``docs/explanation/promises.md`` says what each promise means, and the docstring of each promise's module lists its
checks. The audit itself is tested with passing runs in which one drawn fact is falsified
(``tests/sim/audit/test_falsified_runs.py``).

Start with ``audit``, which lists the checks, and with ``point_model``. The subpackages ``billing``, ``ocpi``,
``partners``, ``site_power``, ``stations`` and ``waiting`` check the features of those names, and can be read later.
"""

from sim.audit.audit import AuditResult, audit
from sim.audit.verdicts import PromiseResult, Verdict, Violation
from sim.errors import AuditError

__all__ = ["AuditError", "AuditResult", "PromiseResult", "Verdict", "Violation", "audit"]
