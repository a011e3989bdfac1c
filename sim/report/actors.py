"""The tables of the busiest mailboxes, and of who suspected whom."""

from sim.measure.actors import SharedSuspicion
from sim.report.model import Report
from sim.report.text_table import Table
from sim.report.wording import NOTHING, count, duration, duration_ms, listed, whole

_SUSPICIONS_MAX = 12
_OBSERVERS_MAX = 6
_WAIT_MS_MIN = 1
"""Shortest wait for which a point is listed although no request met another in its mailbox."""


def mailbox_table(report: Report) -> Table:
    """Return a row for each of the points at which requests waited longest."""
    rows = [
        [
            mailbox.point,
            *map(whole, (mailbox.messages, mailbox.refused, mailbox.turned_away)),
            *map(whole, (mailbox.longest_line, mailbox.greatest_length)),
            _time(mailbox.waited_s) if report.has_waits else NOTHING,
            duration_ms(mailbox.longest_wait_ms) if report.has_waits else NOTHING,
        ]
        for mailbox in ([] if report.actors is None else report.actors.mailboxes)
        if mailbox.longest_wait_ms >= _WAIT_MS_MIN or (mailbox.greatest_length or 0) > 1
    ]
    lengths = ["Most before the mailbox", "Most in the mailbox"]
    columns = ["Point", "Messages", "Refused", "Turned away", *lengths, "Time waited", "Longest wait"]
    return Table("The busiest mailboxes", columns, rows)


def suspicion_table(report: Report) -> Table:
    """Return a row for each period in which nodes didn't hold a peer to be alive."""
    suspicions = [] if report.actors is None else report.actors.suspicions
    rows = [
        [suspicion.node, suspicion.state, _observers(suspicion), *_period(report, suspicion)]
        for suspicion in suspicions[:_SUSPICIONS_MAX]
    ]
    of_all = f" (first {len(rows)} of {len(suspicions):,})" if len(rows) < len(suspicions) else ""
    return Table("Who suspected whom", [f"Node{of_all}", "Held to be", "By", "From", "Until"], rows, words=3)


def suspicion_words(report: Report, suspicion: SharedSuspicion) -> str:
    """Return a suspicion as a sentence."""
    begin, end = _period(report, suspicion)
    return f"{_observers(suspicion)} held {suspicion.node} to be {suspicion.state} from {begin} until {end}"


def _time(seconds: float) -> str:
    return duration(seconds) if seconds >= 1 else duration_ms(1000 * seconds)


def _observers(suspicion: SharedSuspicion) -> str:
    observers = sorted(suspicion.observers, key=lambda node_id: (len(node_id), node_id))
    return listed(observers) if len(observers) <= _OBSERVERS_MAX else count(len(observers), "node")


def _period(report: Report, suspicion: SharedSuspicion) -> tuple[str, str]:
    end = "after the load" if suspicion.until_s is None else report.run.both_times(suspicion.until_s)
    return report.run.both_times(suspicion.from_s), end
