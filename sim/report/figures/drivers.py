"""Charts: vehicles under way and charging over time, and a histogram of waiting times."""

from collections.abc import Sequence
from itertools import accumulate, zip_longest

from markupsafe import Markup

from sim.measure.drivers.results import WaitingTimes
from sim.report.figures.canvas import (
    Scale,
    Size,
    element,
    fault_bands,
    fault_flags,
    figure_svg,
    grid_line,
    joined,
    line,
    number,
    round_ticks,
    text,
)
from sim.report.figures.over_time import clock_axis
from sim.report.model import Report
from sim.report.wording import duration
from sim.util.wording import count, numeral

_TOP = 34.0
_LEFT = 46.0
_RIGHT = 8.0
_HEIGHT = 200.0
_FOOT = 26.0


def _not_charging(report: Report) -> list[float]:
    """Return the mean number of vehicles under way that were not plugged in, per bucket."""
    return [
        max(0.0, round(all_ - some, 3)) for all_, some in zip(report.activity.under_way, _plugged(report), strict=True)
    ]


def _plugged(report: Report) -> list[float]:
    """Return the mean number of vehicles that were plugged in, per bucket."""
    return [some + idle for some, idle in zip_longest(report.activity.charging, report.activity.idle, fillvalue=0.0)]


def vehicles_figure(report: Report, size: Size, label: str) -> Markup:
    """Draw the vehicles over time as stacked areas: charging, idle, then all others under way.

    The report must have vehicles under way.
    """
    charging = report.activity.charging
    idle = report.activity.idle
    plugged = _plugged(report)
    others = _not_charging(report)
    most = max(one + other for one, other in zip(plugged, others, strict=True))
    bottom = _TOP + _HEIGHT
    width_s = report.activity.civil_bucket_ms / 1000
    x = Scale(0, len(charging) * width_s, _LEFT, size.width - _RIGHT)
    history_x = Scale(0, x.high / report.run.scale, x.at_low, x.at_high)
    y, grid = _vertical(most, x, bottom)
    return figure_svg(
        size,
        bottom + _FOOT,
        label,
        [
            fault_bands(report.faults, history_x, _TOP, bottom),
            text("vehicles", 0, 12, "axis-name"),
            grid,
            _steps(charging, [0.0] * len(charging), x, y, width_s, "charging"),
            _steps(idle, charging, x, y, width_s, "idle") if any(idle) else "",
            _steps(others, plugged, x, y, width_s, "reserved"),
            fault_flags(report.faults, history_x, _TOP - 5),
            clock_axis(report.run.axis_start, x, bottom),
            _tooltips(report, x, width_s, bottom),
        ],
    )


def _vertical(most: float, x: Scale, bottom: float) -> tuple[Scale, Markup]:
    ticks = round_ticks(most, 4)
    y = Scale(0, ticks[-1], bottom, _TOP)
    return y, joined(grid_line(x, y, tick, numeral(tick)) for tick in ticks)


def _steps(values: Sequence[float], below: Sequence[float], x: Scale, y: Scale, width_s: float, fill: str) -> Markup:
    """Return the area between two stepped lines."""
    tops = "".join(
        f"V{number(y(low + value))}H{number(x((at + 1) * width_s))}"
        for at, (value, low) in enumerate(zip(values, below, strict=True))
    )
    lows = "".join(f"V{number(y(below[at]))}H{number(x(at * width_s))}" for at in reversed(range(len(below))))
    return element("path", d=f"M{number(x.at_low)} {number(y(below[0]))}{tops}{lows}Z", class_=f"fill-{fill}")


def _tooltips(report: Report, x: Scale, width_s: float, bottom: float) -> Markup:
    found = report.activity
    parts: list[str] = []
    for at, (under_way, charging) in enumerate(zip(found.under_way, found.charging, strict=True)):
        when = report.run.clock(report.timeline.civil_start_ms + at * found.civil_bucket_ms)
        title = element("title", f"{when}: {under_way:.1f} active vehicles, {charging:.1f} of them charging")
        left = x(at * width_s)
        size = {"width": x((at + 1) * width_s) - left, "height": bottom - _TOP}
        parts.append(element("rect", title, x=left, y=_TOP, class_="point-at", **size))
    return joined(parts)


def waiting_histogram(waiting: WaitingTimes, size: Size, label: str) -> Markup:
    """Draw how many vehicles waited how long, with median and 95th percentile."""
    bottom = _TOP + _HEIGHT - 40
    bars = waiting.counts
    x = Scale(0, len(bars) * waiting.width_s, _LEFT, size.width - _RIGHT - 16)
    y, grid = _vertical(max(bars), x, bottom)
    parts: list[str] = [text("vehicles", 0, 12, "axis-name"), grid]
    total = sum(bars)
    reached = list(accumulate(bars))
    for at, counted in enumerate(bars):
        left = x(at * waiting.width_s)
        right = x((at + 1) * waiting.width_s)
        period = f"{duration(at * waiting.width_s)} to {duration((at + 1) * waiting.width_s)}"
        words = f"{period}: {count(counted, 'vehicle')}; {reached[at]:,} of {total:,} waited no longer"
        title = element("title", words)
        height = y(0) - y(counted)
        place = {"x": left + 0.5, "width": max(1.0, right - left - 1)}
        parts.append(element("rect", y=y(counted), height=height, class_="fill-charging", **place))
        parts.append(element("rect", title, y=_TOP, height=bottom - _TOP, class_="point-at", **place))
    parts += [_marks(waiting, x, bottom), _waiting_axis(waiting, x, bottom, size)]
    return figure_svg(size, bottom + 42, label, parts)


def _marks(waiting: WaitingTimes, x: Scale, bottom: float) -> Markup:
    """Return lines at the median and the 95th percentile, with their names."""
    median, most = (min(x.high, wait_s) for wait_s in (waiting.p50_s, waiting.p95_s))
    parts: list[str] = []
    for name, at_s in (("median", median), ("p95", most)):
        near = name == "median" and x(most) - x(median) < 60
        left = x(at_s)
        parts.append(line(left, _TOP - 6, left, bottom, "mark"))
        if not near:
            anchor = "end" if left > x.at_high - 30 else "start"
            parts.append(text(name, left + (3 if anchor == "start" else -3), _TOP - 10, "mark-name", anchor))
    return joined(parts)


def _waiting_axis(waiting: WaitingTimes, x: Scale, bottom: float, size: Size) -> Markup:
    every = max(1, -(-len(waiting.counts) // (8 if size.wide else 4)))
    parts: list[str] = []
    for at in range(0, len(waiting.counts) + 1, every):
        left = x(at * waiting.width_s)
        parts += [line(left, bottom, left, bottom + 5, "axis")]
        parts.append(text(duration(at * waiting.width_s), left, bottom + 18, "tick", "middle"))
    parts.append(text("waiting time", x.at_high, bottom + 35, "axis-name", "end"))
    return joined(parts)
