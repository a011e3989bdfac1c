"""Journals that were trimmed. With their archives all is checked as usual. Without, a point's states can't be replayed, and only
the checks of tables and responses remain.
"""

from typing import Any

from sim.audit.reading.audit_input import AuditInput
from sim.audit.verdicts import Findings, PromiseResult
from sim.audit.whole_run import WholeRun, of_run
from sim.records.archives import FOLDER

NOT_CHECKED = "not checked against the journal of"
"""Prefix of the note of a promise that was checked only in part."""
_WITHOUT_REPLAY = {
    "P2": "ver-gap head-differs epoch-fell acknowledged-nothing reservation-lost cancel-lost session-lost "
    "session-differs stop-lost archive-incomplete archived-twice",
    "P5": "",
    "P6": "foreign-row foreign-event foreign-answer",
    "P7": "members-differ dead-vouched-for never-dead epoch-reused",
    "P8": "never-answered never-resolved last-booking-refused in-doubt-leaked trip-leaked",
    "P9": "cost energy room bill-gap bill-lost bill-changed credit-differs lines-differ",
    "P15": "entry-lost unused-billed",
}
"""The checks that hold without a point's events, of the promises whose other checks would take their absence for a violation."""
_REPLAYING = {"P1", "P3", "P4", *_WITHOUT_REPLAY}


class TrimmedFindings(Findings):
    """Findings that omit, with a note, the violations that can't be judged at nodes whose first events are missing."""

    def __init__(self, promise: str, audit_input: AuditInput) -> None:
        super().__init__(promise)
        self._trimmed = [name for name, database in audit_input.databases.items() if database.archive.first_ver > 1]
        self._is_blind = len(self._trimmed) == len(audit_input.databases) and _WITHOUT_REPLAY.get(promise) == ""
        if self._trimmed and promise in _REPLAYING:
            self.notes.append(
                f"{NOT_CHECKED} {', '.join(self._trimmed)}, whose old events are archived: "
                f"copy each node's whole folder of the archive to nodes/{FOLDER}/ and audit again"
            )

    def violated(self, check: str, point: str | None, message: str, **evidence: Any) -> None:
        """Add a violation, unless the check needs events that were trimmed from the journal."""
        checks = _WITHOUT_REPLAY.get(self.promise)
        is_trimmed = bool(self._trimmed) if point is None else point.partition(".")[0] in self._trimmed
        if not is_trimmed or checks is None or check in checks.split():
            super().violated(check, point, message, **evidence)

    def result(self) -> PromiseResult:
        """Return the promise's result, with zero comparisons if all journals are trimmed and all checks need events."""
        if self._is_blind:
            self.checked = 0
        return super().result()


@of_run
def check_archives(run: WholeRun, findings: Findings) -> None:
    """Check that the archive has each removed row exactly once.

    For deployed nodes, the archive folder holds only the files that somebody has copied there.
    """
    is_remote = run.metadata.mode == "remote"
    for name, database in run.databases.items():
        for text in database.archive.repeated:
            findings.violated("archived-twice", None, f"{name}: {text}")
        if database.path.with_name(FOLDER).exists():
            for text in database.archive.missing:
                if is_remote:
                    findings.notes.append(f"{name}: {text}")
                else:
                    findings.violated("archive-incomplete", None, f"{name}: {text}")
