"""Chart: p50, p95 and p99 of the latency over time."""

from collections.abc import Iterator, Sequence
from math import inf, log10
from textwrap import shorten

from markupsafe import Markup

from sim.measure.timeline import LatencyColumn, LatencyOverTime
from sim.report.figures.canvas import (
    Scale,
    Size,
    element,
    fault_bands,
    fault_flags,
    figure_svg,
    line,
    log_bounds,
    log_ticks,
    number,
    text,
)
from sim.report.figures.latency import LatencyBound
from sim.report.figures.over_time import LOAD_CHART_HEIGHT, clock_axis
from sim.report.model import Report
from sim.report.wording import count, duration_ms, milliseconds
from sim.util.wording import numeral

PERCENTILES = ("p95", "p50", "p99")
"""The lines in the order of drawing, so that p99 stays visible where the three are equal."""
_TOP = 40.0
_LEFT = 52.0
_RIGHT = 8.0
_BOTTOM = _TOP + LOAD_CHART_HEIGHT
_FOOT = 40.0
_LABEL_HEIGHT = 12.0
_LABEL_LETTERS_MAX = 50
"""Longest label of a bound that fits the chart on a phone."""
_LEAST_MS = 0.01
"""Lowest start of the logarithmic axis: no network request is faster."""


def percentiles_figure(
    report: Report,
    latency: LatencyOverTime,
    size: Size,
    label: str,
    span_s: float | None = None,
    earlier: LatencyOverTime | None = None,
    bounds: Sequence[LatencyBound] = (),
    axis: tuple[str, str] = ("latency", "ms"),
) -> Markup:
    """Draw a line for each percentile. The axis is logarithmic, because a fault can slow requests a thousandfold.

    With the latency of an ``earlier`` run, both runs get a line for p50 and p99. Each of the ``bounds`` gets a
    dashed line. ``axis`` has the values' name and unit.
    """
    columns = latency.columns
    all_columns = columns if earlier is None else [*columns, *earlier.columns]
    span_s = span_s or max(min(report.run.duration_s, report.timeline.span_s), columns[-1].from_s + latency.column_s)
    bounds_ms = [bound_ms for _, _, bound_ms in bounds]
    lowest_ms = max(_LEAST_MS, min(column.p50_ms for column in all_columns))
    highest_ms = max(lowest_ms, *(column.p99_ms for column in all_columns))
    low_ms, high_ms = log_bounds(min([lowest_ms, *bounds_ms]), max([highest_ms, *bounds_ms]))
    x = Scale(0, span_s, _LEFT, size.width - _RIGHT)
    y = Scale(log10(low_ms), log10(high_ms), _BOTTOM, _TOP)
    parts = [
        fault_bands(report.faults, x, _TOP, _BOTTOM),
        fault_flags(report.faults, x, _TOP - 5),
        text(", ".join(axis), 0, 12, "axis-name"),
    ]
    for tick_ms in log_ticks(low_ms, high_ms):
        height = y(log10(tick_ms))
        parts += [
            line(x.at_low, height, x.at_high, height, "grid"),
            text(numeral(tick_ms), _LEFT - 6, height + 4, "tick", "end"),
        ]
    names = PERCENTILES if earlier is None else ("p50", "p99")
    for drawn, style in ((earlier, " earlier"), (latency, "")):
        if drawn is not None:
            paths = {name: "".join(_steps(drawn, name, x, y)) for name in names}
            parts += (element("path", d=path, class_=f"curve ink-{name}{style}") for name, path in paths.items())
    parts += _bound_lines(bounds, x, y, report.run.scale)
    parts += (_column_to_point_at(report, column, latency.column_s, x, axis[1]) for column in columns)
    civil_x = Scale(0, span_s * report.run.scale, x.at_low, x.at_high)
    parts.append(clock_axis(report.run.axis_start, civil_x, _BOTTOM, scale=report.run.scale))
    return figure_svg(size, _BOTTOM + _FOOT, label, parts)


def _bound_lines(bounds: Sequence[LatencyBound], x: Scale, y: Scale, scale: float) -> Iterator[Markup]:
    """Yield a line at each bound during its limit's window, and the limit's text unless that would cover another."""
    free_from = -inf
    for verdict, figure, bound_ms in sorted(bounds, key=lambda bound: -bound[-1]):
        height = y(log10(bound_ms))
        left, right = (x(min(x.high, at_s / scale)) for at_s in figure.window_s or (0, inf))
        yield line(left, height, right, height, "limit broken")
        if height >= free_from:
            words = shorten(
                f"{'failed' if verdict.strict else 'missed'}: {verdict.limit}", _LABEL_LETTERS_MAX, placeholder=" …"
            )
            yield text(words, x.at_high, height - 4, "limit-name", "end")
            free_from = height + _LABEL_HEIGHT


def _steps(latency: LatencyOverTime, percentile: str, x: Scale, y: Scale) -> Iterator[str]:
    """Yield the path of a percentile, with a level stretch for each period. A period without requests is a gap."""
    previous_end = None
    for column in latency.columns:
        start = number(x(column.from_s))
        end = number(x(min(x.high, column.from_s + latency.column_s)))
        height = y(log10(max(_LEAST_MS, getattr(column, f"{percentile}_ms"))))
        yield f"{'L' if start == previous_end else 'M'}{start} {number(height)}H{end}"
        previous_end = end


def _column_to_point_at(report: Report, column: LatencyColumn, column_s: float, x: Scale, unit: str) -> Markup:
    """Return an invisible column with its figures as a tooltip."""
    values = {"p50": column.p50_ms, "p95": column.p95_ms, "p99": column.p99_ms}
    figures = ", ".join(
        f"{name} {duration_ms(value) if unit == 'ms' else f'{milliseconds(value)} {unit}'}"
        for name, value in values.items()
    )
    title = element("title", f"{report.run.clock_at(column.from_s)}: {figures}; {count(column.count, 'request')}")
    left = x(column.from_s)
    width = x(min(x.high, column.from_s + column_s)) - left
    return element("rect", title, x=left, y=_TOP, width=width, height=_BOTTOM - _TOP, class_="point-at")
