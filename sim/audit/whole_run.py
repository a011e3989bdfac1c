"""Declares the checks of the whole run. Every other check is a check of points.

A long run is audited in parts, each with some of the points (``sim.audit.reading.parts``). A check of points runs on every part,
and may relate only requests, events and rows of one point. A check of the whole run runs once, with the last part, and its
parameter's type hides everything that belongs to that part. A promise's function calls both kinds alike, and must call a check
of the whole run in every part.
"""

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Protocol

from sim.audit.downtimes import WholeHistory
from sim.audit.partners.companies import Companies
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.outline import Outline
from sim.audit.reading.rows import NodeRow
from sim.audit.reading.run_metadata import RunMetadata
from sim.audit.site_power.sites import AuditedSite
from sim.audit.verdicts import Findings
from sim.records.archives import Archive

Check = Callable[[AuditInput, Findings], None]


class WholeNode(Protocol):
    """The members of a ``Database`` that a check of the whole run may use."""

    @property
    def path(self) -> Path:
        """The database's file."""

    @property
    def node(self) -> NodeRow:
        """The node's own row."""

    @property
    def archive(self) -> Archive:
        """The description of the node's archived rows."""

    @property
    def outline(self) -> Outline:
        """The outline of the large tables."""


class WholeRun(Protocol):
    """The members of an ``AuditInput`` that a check of the whole run may use."""

    whole_history: WholeHistory
    companies: Companies | None
    sites: list[AuditedSite]

    @property
    def metadata(self) -> RunMetadata:
        """The run's settings, faults and final measurements."""

    @property
    def folder(self) -> Path:
        """The run's folder."""

    @property
    def databases(self) -> Mapping[str, WholeNode]:
        """The nodes, by id."""


def of_run(check: Callable[[WholeRun, Findings], None]) -> Check:
    """Declare a check of the whole run."""

    def once(audit_input: AuditInput, findings: Findings) -> None:
        if not findings.awaits_parts:
            check(audit_input, findings)

    return once


def of_run_with[T](
    summarise: Callable[[AuditInput], T],
) -> Callable[[Callable[[WholeRun, Sequence[T], Findings], None]], Check]:
    """Declare a check of the whole run that also gets a summary of every part. A summary must stay small."""

    def declare(check: Callable[[WholeRun, Sequence[T], Findings], None]) -> Check:
        def collect(audit_input: AuditInput, findings: Findings) -> None:
            findings.summaries[check].append(summarise(audit_input))
            if not findings.awaits_parts:
                check(audit_input, findings.summaries.pop(check), findings)

        return collect

    return declare
