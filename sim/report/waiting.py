"""The table of the waiting lists, for the page and the terminal."""

from sim.report.model import Report
from sim.report.wording import wait_words, whole

TITLE = "Who waited in line"
COLUMNS = ["Place", "Class", "Entries", "Booked", "Not booked", "Median wait", "90 % within", "Longest"]


def rows(report: Report) -> list[list[str]]:
    """Return a row for each place and class."""
    found = []
    for line in report.lines:
        counts = line.entries, line.booked, line.entries - line.booked
        waits_s = line.median_wait_s, line.p90_wait_s, line.longest_wait_s
        found.append([line.place, line.vehicle_class, *map(whole, counts), *map(wait_words, waits_s)])
    return found


def key_figure(report: Report) -> str:
    """Return how many entries were booked."""
    return (
        f"{sum(line.booked for line in report.lines):,} of {sum(line.entries for line in report.lines):,} got a point"
    )
