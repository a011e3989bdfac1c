"""A run's headroom in words and as a table, which the page, the terminal and ``summary.md`` share."""

from collections.abc import Sequence
from decimal import Decimal

from sim.measure.headroom import ResourceRoom
from sim.report.model import Report
from sim.report.text_table import Table
from sim.scenario.quantities import BROKER, SHARED_CORES, WRITER_SUFFIX
from sim.util.wording import listed, numeral, percent

_ROWS_MAX = 8


def sentences(report: Report) -> list[str]:
    """Return the headroom with the resource that runs out first, and the resources that weren't measured."""
    headroom = report.headroom
    if headroom is None:
        return []
    if not headroom.resources:
        return [f"Headroom: no figure, because {headroom.why_none}."]
    first = headroom.resources[0]
    verb = "run" if first.name == SHARED_CORES else "runs"
    window = f"{_time_words(report, first)}, with {numeral(first.requests_per_s, 2)} requests a second"
    room = f"{'none, ' if first.factor < 1 else ''}{_factor_words(first)} times this load"
    bottleneck = f"{_resource_words(first.name)} {verb} out first ({percent(first.busy_share, 2)} busy {window})"
    lines = [f"Headroom: {room}; {bottleneck}."]
    if headroom.unmeasured:
        lines.append(f"This run couldn't measure {_unmeasured_words(headroom.unmeasured)}, which may run out earlier.")
    return lines


def table(report: Report) -> Table:
    """Return the resources in the order in which they run out."""
    rooms = [] if report.headroom is None else report.headroom.resources
    rows = [
        [
            _resource_words(room.name),
            f"{_factor_words(room)} times",
            percent(room.busy_share, 2),
            percent(room.idle_share, 2),
            _time_words(report, room),
            f"{numeral(room.requests_per_s, 2)}/s",
        ]
        for room in rooms[:_ROWS_MAX]
    ]
    of_all = f" (first {len(rows)} of {len(rooms):,})" if len(rows) < len(rooms) else ""
    return Table("Headroom", [f"Resource{of_all}", "Room for", "Busy", "When idle", "Busiest", "Requests"], rows)


def _factor_words(room: ResourceRoom) -> str:
    """Format a factor with two significant digits, because the estimate is no more exact."""
    rounded = round(room.factor, 1 - Decimal(room.factor).adjusted())
    return f"{'at most' if room.is_saturated else 'about'} {numeral(rounded)}"


def _time_words(report: Report, room: ResourceRoom) -> str:
    run = report.run
    start_s = run.civil_start.timestamp()
    begin, end = (run.clock(round((start_s + at_s * run.scale) * 1000)) for at_s in (room.at_s, room.until_s))
    return f"at {begin}" if begin == end else f"from {begin} to {end}"


def _resource_words(name: str) -> str:
    if name in (BROKER, SHARED_CORES):
        return f"the {name}"
    return f"{name.removesuffix(WRITER_SUFFIX)}'s writer" if name.endswith(WRITER_SUFFIX) else f"{name}'s CPU"


def _unmeasured_words(names: Sequence[str]) -> str:
    """Name the resources, and several writers by their number."""
    writers = [name for name in names if name.endswith(WRITER_SUFFIX)]
    if len(writers) <= 1:
        return listed(map(_resource_words, names))
    return listed([f"{len(writers):,} writers", *(_resource_words(name) for name in names if name not in writers)])
