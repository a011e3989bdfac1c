"""The table of takeovers and failovers, for the page and the terminal."""

from sim.report.model import Report
from sim.report.wording import duration, whole

TITLES = ("Takeover", "Longest wait", "Back within", "Requests", "Failed", "Undecided", "Start")


def takeover_rows(report: Report, at_most: int) -> list[list[str]]:
    """Return the rows of the takeovers with the longest waits, in order of time."""
    measured = [(number, fault, fault.waiting) for number, fault in enumerate(report.faults, 1) if fault.waiting]
    longest = sorted(measured, key=lambda takeover: -(takeover[2].longest_s or 0))[:at_most]
    return [
        [
            f"F{number} " + (fault.words if fault.node is None else f"{fault.node} {fault.details}"),
            *map(duration, (waiting.longest_s, waiting.served_after_s)),
            *map(whole, (waiting.requests, waiting.failed, waiting.undecided)),
            report.run.clock(fault.broken.civil_ms, seconds=True),
        ]
        for number, fault, waiting in sorted(longest, key=lambda takeover: takeover[0])
    ]


def sentence(report: Report) -> str:
    """Return a sentence on the longest wait of all and the fault behind it; empty if no request met a takeover."""
    waits = [(fault.waiting.longest_s, fault) for fault in report.faults if fault.waiting and fault.waiting.longest_s]
    if not waits:
        return ""
    longest_s, fault = max(waits, key=lambda wait: wait[0])
    cause = f"{fault.words} {fault.details}".rstrip()
    return f"Takeovers kept drivers waiting for up to {duration(longest_s)}: the {cause}."
