"""Charts: the latency heatmap, and the Lorenz curve of demand."""

from collections.abc import Sequence
from math import ceil, log10

from markupsafe import Markup

from sim.measure.timeline import Heatmap
from sim.report.figures.canvas import (
    Scale,
    Size,
    element,
    fault_flags,
    figure_svg,
    grid_line,
    joined,
    line,
    number,
    text,
)
from sim.report.figures.over_time import clock_axis
from sim.report.model import Report
from sim.report.wording import count, duration_ms, share
from sim.util.wording import numeral

SIZE = Size("panel", 340, wide=False)
_HEIGHT = 312.0
_TOP = 26.0
_LEFT = 46.0
_RIGHT = 12.0
_FOOT = 40.0


def lorenz_figure(lorenz: Sequence[tuple[float, float]], label: str) -> Markup:
    """Draw the Lorenz curve of demand, most requested points first.

    ``lorenz`` begins with the least requested points.
    """
    x = Scale(0, 1, _LEFT, SIZE.width - _RIGHT)
    y = Scale(0, 1, _HEIGHT - _FOOT, _TOP)
    places = [(1 - points, 1 - requests) for points, requests in reversed(lorenz)]
    path = "L".join(f"{number(x(points))} {number(y(requests))}" for points, requests in places)
    parts: list[str] = []
    for tick in (0.0, 0.25, 0.5, 0.75, 1.0):
        parts.append(grid_line(x, y, tick, f"{100 * tick:.0f} %"))
        anchor = "end" if tick == 1 else "start" if tick == 0 else "middle"
        parts.append(text(f"{100 * tick:.0f} %", x(tick), y.at_low + 17, "tick", anchor))
    parts.append(
        element("path", d=f"M{path}L{number(x(1))} {number(y(0))}L{number(x(0))} {number(y(0))}z", class_="area")
    )
    parts.append(line(x(0), y(0), x(1), y(1), "even"))
    parts.append(element("path", d=f"M{path}", class_="curve ink-refused"))
    for points, requests in places[1:]:
        title = element("title", f"{share(points, 1)} of the points: {share(requests, 1)} of the requested windows")
        parts.append(element("circle", title, cx=x(points), cy=y(requests), r=6, class_="point-at"))
    parts.append(text("of the points, most requested first", x.at_high, y.at_low + 33, "axis-name", "end"))
    parts.append(text("of the requested windows", 0, 11, "axis-name"))
    return figure_svg(SIZE, _HEIGHT, label, parts)


_HEATMAP_TOP = 24.0
_HEATMAP_LEFT = 46.0
_HEATMAP_RIGHT = 8.0
_HEATMAP_FOOT = 40.0
_ROW = 16.0
_ROW_MIN_TOTAL = 60.0
SHADES = 5


def heatmap_figure(report: Report, shown: Heatmap, size: Size, label: str) -> Markup:
    """Draw the latency heatmap. The report must have a heatmap."""
    rows = len(shown.floors_ms)
    row_height = max(_ROW, _ROW_MIN_TOTAL / rows)
    bottom = _HEATMAP_TOP + rows * row_height
    span_s = shown.columns * shown.column_s
    x = Scale(0, span_s, _HEATMAP_LEFT, size.width - _HEATMAP_RIGHT)
    y = Scale(0, rows, bottom, _HEATMAP_TOP)
    parts = [text("ms", _HEATMAP_LEFT - 6, 12, "axis-name", "end"), fault_flags(report.faults, x, _HEATMAP_TOP - 8)]
    for fault in report.faults:
        place = x(min(fault.broken.at_s, x.high))
        parts.append(line(place, _HEATMAP_TOP - 4, place, bottom, "fault-line"))
    parts += [_cells(report, shown, x, y), _floors(shown, x, y)]
    civil_x = Scale(0, span_s * report.run.scale, x.at_low, x.at_high)
    parts.append(clock_axis(report.run.axis_start, civil_x, bottom, scale=report.run.scale))
    return figure_svg(size, bottom + _HEATMAP_FOOT, label, parts)


def shade(requests: int, most: int) -> int:
    """Return the shade of a cell, 1 the lightest, on a logarithmic scale so that single slow requests are visible."""
    return 1 if most <= 1 else 1 + ceil((SHADES - 1) * log10(requests) / log10(most) - 1e-9)


def _cells(report: Report, shown: Heatmap, x: Scale, y: Scale) -> Markup:
    parts = []
    gap = 0.5 if x(shown.column_s) - x(0) > 3 else 0.0
    for column, row, requests in shown.cells:
        left = x(column * shown.column_s)
        top = y(row + 1)
        until = f" to {duration_ms(shown.floors_ms[row + 1])}" if row + 1 < len(shown.floors_ms) else " and more"
        when = report.run.both_times(column * shown.column_s)
        title = element("title", f"{when}: {count(requests, 'request')}, {duration_ms(shown.floors_ms[row])}{until}")
        size = {"width": x((column + 1) * shown.column_s) - left - gap, "height": y(row) - top - gap}
        parts.append(element("rect", title, x=left, y=top, class_=f"heat-{shade(requests, shown.most)}", **size))
    return joined(parts)


def _floors(shown: Heatmap, x: Scale, y: Scale) -> Markup:
    """Label the powers of ten between rows; if there are none, the lowest and highest bound."""
    floors = list(enumerate(shown.floors_ms))
    tens = [(row, floor_ms) for row, floor_ms in floors if abs(log10(floor_ms) - round(log10(floor_ms))) < 1e-6]
    parts: list[str] = [line(x.at_low, y.at_low, x.at_high, y.at_low, "axis")]
    for row, floor_ms in tens if len(tens) > 1 else dict([floors[0], *tens, floors[-1]]).items():
        parts.append(line(x.at_low - 4, y(row), x.at_high, y(row), "grid"))
        words = numeral(float(f"{floor_ms:.2g}"))  # rows are a fifth of a power of ten: 25, not 25.1
        parts.append(text(words, x.at_low - 7, y(row) + 4, "tick", "end"))
    return joined(parts)
