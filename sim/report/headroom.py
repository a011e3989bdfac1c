"""A run's headroom in words and as a table, which the page, the terminal and ``summary.md`` share."""

from collections.abc import Sequence
from decimal import ROUND_DOWN, Context

from sim.measure.headroom import SATURATED
from sim.measure.headroom.estimate import ResourceRoom
from sim.report.model import Report
from sim.report.text_table import Table
from sim.scenario.quantities import BROKER, SHARED_CORES, WRITER_SUFFIX
from sim.util.wording import duration, listed, numeral, percent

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
    room = f"{'none, ' if first.factor < 1 else ''}{_factor_words(first)} times this load"
    bottleneck = (
        f"{_resource_words(first.name)} {verb} out first ({_peak_words(report, first)}; {percent(SATURATED)} is full)"
    )
    line = f"{room}; {bottleneck}."
    if (limit := headroom.limit) is not None:
        reason = f"because a node has at most {limit.bound:,} {limit.name}"
        line = f"{_rounded_down(limit.factor)} times this load, {reason}. Without that limit: {line}"
    if headroom.without_crowd is not None:
        line += f" That peak is a crowd. Without the crowd: about {_rounded_down(headroom.without_crowd)} times."
    lines = [f"Headroom: {line}"]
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
            f"{percent(room.busy_share, 2)}{' (estimated)' if room.is_estimated else ''}",
            percent(room.idle_share, 2),
            _time_words(report, room),
            f"{numeral(room.requests_per_s, 2)}/s",
        ]
        for room in rooms[:_ROWS_MAX]
    ]
    of_all = f" (first {len(rows)} of {len(rooms):,})" if len(rows) < len(rooms) else ""
    return Table("Headroom", [f"Resource{of_all}", "Room for", "Busy", "When idle", "Busiest", "Requests"], rows)


def _factor_words(room: ResourceRoom) -> str:
    return f"{'at most' if room.is_saturated else 'about'} {_rounded_down(room.factor)}"


def _rounded_down(factor: float) -> str:
    """Format a factor with two significant digits, because the estimate is no more exact."""
    return numeral(float(Context(prec=2, rounding=ROUND_DOWN).create_decimal(str(factor))))


def _peak_words(report: Report, room: ResourceRoom) -> str:
    """Return the busiest period with its rate, and with its busy share if that share was measured."""
    rate = f"{numeral(room.requests_per_s, 2)} requests a second"
    if room.is_estimated:
        return f"estimated for the {_time_words(report, room)}, when {rate} were due at all nodes"
    return f"{percent(room.busy_share, 2)} busy in the {_time_words(report, room)}, with {rate} at all nodes"


def _time_words(report: Report, room: ResourceRoom) -> str:
    """Return a period's length and beginning, because a short peak's two ends may be the same on a clock."""
    return f"{duration((room.until_s - room.at_s) * report.run.scale)} from {report.run.clock_at(room.at_s)}"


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
