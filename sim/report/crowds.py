"""The report's words about crowds, about a full mailbox, and about load that was written but not played."""

from collections.abc import Iterator
from math import sqrt
from operator import attrgetter

from nodes.config import Limits
from sim.measure.contention.crowds import RANDOM, CrowdFigures, crowd_figures
from sim.measure.contention.exchanges import BUSY
from sim.measure.limits.figures import Measured
from sim.measure.limits.judging import judge_limit
from sim.measure.load_samples import arrivals_end_s
from sim.measure.run_metadata import FAIL, PASS, VIRTUAL
from sim.report.model import Note, Report
from sim.report.run_files import RunFiles
from sim.report.text_table import Table
from sim.report.wording import count, duration_ms, whole
from sim.util.wording import numeral

COLUMNS = ("Crowd", "Played", "Sent in", "Won", "Lost", "Too many", "No answer", "p50", "p99")
OVERLOAD_KEYS = ("mailbox_capacity", "network.strategy", "requests_max")
"""Keys of the notes that explain why nodes turned requests away."""


def table(report: Report) -> Table:
    """Return a row for each entry of the crowds."""
    return Table("Crowds", COLUMNS, list(map(row, report.crowds)))


def crowd_name(entry: CrowdFigures) -> str:
    """Return an entry's name, with the size of its crowds: ``crowds[0]: 400 drivers``."""
    name = "random" if entry.key == RANDOM else entry.key.removeprefix("fleet.")
    return f"{name}: {count(entry.drivers, 'driver')}"


def row(entry: CrowdFigures) -> list[str]:
    """Return an entry's cells for ``COLUMNS``."""
    is_random = entry.key == RANDOM
    times_ms = entry.sending_ms, entry.p50_ms, entry.p99_ms
    sending, *latencies = map(duration_ms, times_ms)
    asked = f"about {numeral(entry.asked, 2)}" if is_random else f"{entry.asked:,.0f}"
    return [
        crowd_name(entry),
        f"{entry.played:,} of {asked}",
        sending,
        *map(whole, (entry.won, entry.lost, entry.turned_away, entry.unanswered)),
        *latencies,
    ]


def load_notes(files: RunFiles) -> Iterator[Note]:
    """Yield the notes about overload, and about every source of load that played less than was written."""
    yield from _about_overload(files)
    if not files.recording.is_cut_short:
        yield from _about_crowds(files)
        yield from _about_diluted_limits(files)
        yield from _about_waiting_clients(files)


def _about_overload(files: RunFiles) -> Iterator[Note]:
    """Yield a note for each limit of the nodes that has turned requests away."""
    operations = files.recording.operations
    is_virtual = files.recording.begin.mode == VIRTUAL
    limits = files.scenario.virtual.node_limits() if is_virtual else Limits()
    prefix = "virtual.limits." if is_virtual else "the node's limit "
    at_points, at_nodes = (operations.error.count(operations.errors.get(error, -1)) for error in (BUSY, "node-busy"))
    if at_points and files.scenario.network.strategy == "mailbox":
        lengths = [length for step in files.read_node_record().mailboxes for length in step.values()]
        is_line = max(lengths, default=limits.mailbox_capacity) < limits.mailbox_capacity
        queue = "the line before a point's mailbox" if is_line else "a point's mailbox, or the line before it,"
        text = (
            f"{count(at_points, 'request')} got 429 because {queue} was full: it holds "
            f"{count(limits.mailbox_capacity, 'waiting request')} ({prefix}mailbox_capacity)."
        )
        yield Note.assumption("mailbox_capacity", text)
    elif at_points:
        text = f"{count(at_points, 'request')} got 429 because the strategy found the point busy (network.strategy)."
        yield Note.assumption("network.strategy", text)
    if at_nodes:
        text = (
            f"{count(at_nodes, 'request')} got 503 from a busy node. A node refuses the requests that can't begin before "
            f"their deadline (client.timeout_ms), and holds {limits.requests_max:,} at most ({prefix}requests_max)."
        )
        yield Note.assumption("requests_max", text)


def _about_crowds(files: RunFiles) -> Iterator[Note]:
    for entry in crowd_figures(files.scenario, files.recording):
        if entry.key == RANDOM and not entry.played:
            text = (
                f"No random crowd came, by chance: {RANDOM} brings {numeral(entry.asked, 2)} in such a run on average. "
                "The crowds in fleet.crowds come at their written times."
            )
            yield Note(key=entry.key, text=text)
        elif entry.key != RANDOM and entry.refused_crowds:
            text = (
                f"In {count(entry.refused_crowds, 'crowd')} of {entry.key}, every driver was refused, so there was no "
                "race. The point may have been out of service, restricted, or booked by another client."
            )
            yield Note(key=entry.key, text=text)


def _about_diluted_limits(files: RunFiles) -> Iterator[Note]:
    """Yield a warning for each limit that the crowds' requests to reserve miss, but that holds with the cancellations."""
    scenario = files.scenario
    if scenario.has_vehicles or not scenario.has_crowds:
        return
    load_s = arrivals_end_s(scenario, files.recording)
    of_all = Measured(files.recording, load_s=load_s)
    of_reserving = Measured(files.recording, load_s=load_s, usual_kind="reserve")
    for limit in scenario.slo:
        # Unlike ``result``, ``verdict`` is PASS also for a limit that holds without having been tested.
        if (judge_limit(limit, of_all).verdict, judge_limit(limit, of_reserving).result) == (PASS, FAIL):
            text = (
                f"{limit.limit} holds only because the winners' cancellations count as requests too. To judge the "
                "crowds' requests to reserve, name their kind, as in p95(reserve) or reserve.error_rate."
            )
            yield Note(key="slo", text=text)


def _about_waiting_clients(files: RunFiles) -> Iterator[Note]:
    """Yield a warning for each client that acts at a rate, but acted less often than chance explains."""
    end = files.recording.end
    if end is None:
        return
    for key, played in end.actions.items():
        mean = attrgetter(key)(files.scenario) * files.scenario.time.duration_s / 3600
        if played < mean - 2 * sqrt(mean) or not played:
            text = (
                f"{key} asks for {numeral(mean, 2)} actions on average, but the run played {played:,}. This client "
                "acts at random times, and finishes one action before it waits for the next."
            )
            yield Note(key=key, text=text)
