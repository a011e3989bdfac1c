"""Charts over time (throughput, mailbox queues, staleness of views), and the time axis of all charts."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from math import ceil, floor

from markupsafe import Markup

from sim.measure.throughput import Throughput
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
    round_ticks,
    step_curve,
    text,
    time_step_s,
)
from sim.report.model import Report
from sim.report.wording import duration, duration_ms

_LETTER_WIDTH = 6.6
"""Approximate width of a tick's label."""
_GAP = 36
"""Gap between labels. The last label may be moved left by half its width."""
_TICKS_MAX = 10
_IN_SECONDS_S = 1_000
"""Run length below which the time axis is in seconds."""


@dataclass(frozen=True, slots=True)
class Tick:
    """A tick of the time axis, at a round time."""

    since_start_s: float
    """Position of the tick, in seconds of the scenario's time since the start."""
    words: str


def clock_ticks(start: datetime | None, span_s: float, wanted: int) -> list[Tick]:
    """Return about as many round times of day as wanted, between ``start`` and ``span_s`` later.

    Without ``start``, the ticks are round times since the beginning.
    """
    step_s = time_step_s(span_s, wanted)
    if start is None:
        return [Tick(at * step_s, duration(at * step_s)) for at in range(int(span_s / step_s) + 1)]
    offset = start.utcoffset()
    assert offset is not None
    local_s = start.timestamp() + offset.total_seconds()
    pattern = "%H:%M:%S" if step_s < 60 else "%H:%M" if step_s < 86_400 else "%d %b"
    if 60 <= step_s < 86_400 and span_s > 86_400:
        pattern = "%d %b %H:%M"
    ticks: list[Tick] = []
    moment = start + timedelta(seconds=-local_s % step_s)  # by the clock, so that ticks stay round when it is changed
    while (since_start_s := moment.timestamp() - start.timestamp()) <= span_s:
        if not ticks or since_start_s > ticks[-1].since_start_s:
            ticks.append(
                Tick(since_start_s, datetime.fromtimestamp(moment.timestamp(), start.tzinfo).strftime(pattern))
            )
        moment += timedelta(seconds=step_s)
    return ticks


def clock_axis(start: datetime | None, x: Scale, y: float, *, scale: float | None = None) -> Markup:
    """Draw the axis at ``y``; ``x`` maps the scenario's seconds since ``start``.

    With ``scale``, the history's time in seconds is written below the scenario's time, unless both are the same.
    """
    if start is None and scale == 1:
        scale = None
    ticks = _fitting_ticks(start, x, scale)
    parts: list[str] = [line(x.at_low, y, x.at_high, y, "axis")]
    for tick in ticks:
        place = x(tick.since_start_s)
        since = "" if scale is None else _seconds(tick.since_start_s / scale, x.high / scale)
        half = max(len(tick.words), len(since)) * _LETTER_WIDTH / 2
        anchor = "end" if place + half > x.at_high + 8 else "start" if place < half else "middle"
        parts += [line(place, y, place, y + 5, "axis"), text(tick.words, place, y + 18, "tick", anchor)]
        if since:
            parts.append(text(since, place, y + 33, "tick", anchor))
    return joined(parts)


def _fitting_ticks(start: datetime | None, x: Scale, scale: float | None) -> list[Tick]:
    """Return as many ticks as have room for their labels."""
    ticks: list[Tick] = []
    for wanted in range(_TICKS_MAX, 1, -1):
        ticks = clock_ticks(start, x.high, wanted)
        words = [tick.words for tick in ticks]
        if scale is not None:
            words += [_seconds(tick.since_start_s / scale, x.high / scale) for tick in ticks]
        letters = max((len(word) for word in words), default=0)
        if len(ticks) * (letters * _LETTER_WIDTH + _GAP) <= x.at_high - x.at_low:
            break
    return ticks


def _seconds(since_start_s: float, span_s: float) -> str:
    """Return a time since the beginning, with suitable precision and unit for the length of the run."""
    if span_s < 3:
        return f"{since_start_s:.2f} s"
    return f"{since_start_s:.0f} s" if 10 <= span_s < _IN_SECONDS_S else duration(since_start_s)


_TOP = 40.0
LEFT = 52.0
RIGHT = 8.0
_FOOT = 40.0
_TICK_HEIGHT = 30
_HEIGHT = 90.0
LOAD_CHART_HEIGHT = 140.0


def strip_figure(
    report: Report,
    size: Size,
    label: str,
    values: Sequence[float],
    name: str,
    draw: Callable[[Scale, Scale], Sequence[str]],
    tick_format: str,
    span_s: float | None = None,
    height: float = _HEIGHT,
) -> Markup:
    """Draw a low chart of ``values``, one per bucket. At least one value must differ from 0.

    ``draw`` gets two scales, for the history's seconds and for the values, and returns the marks. The time axis is the
    timeline's, unless ``span_s`` is given.
    """
    bottom = _TOP + height
    run = report.run
    span_s = span_s or len(values) * report.timeline.bucket_s
    x = Scale(0, span_s, LEFT, size.width - RIGHT)
    ticks = round_ticks(max(values), round(height / _TICK_HEIGHT))
    if (lowest := min(values)) < 0:
        highest = max(0, *values)
        tick_step = round_ticks(highest - lowest, round(height / _TICK_HEIGHT))[1]
        ticks = [tick_step * index for index in range(floor(lowest / tick_step), ceil(highest / tick_step) + 1)]
    y = Scale(ticks[0], ticks[-1], bottom, _TOP)
    parts: list[str] = [
        fault_bands(report.faults, x, _TOP, bottom),
        fault_flags(report.faults, x, _TOP - 5),
        text(name, 0, 12, "axis-name"),
        *(grid_line(x, y, tick, format(tick, tick_format)) for tick in ticks),
        *draw(x, y),
    ]
    civil_x = Scale(0, span_s * run.scale, x.at_low, x.at_high)
    parts.append(clock_axis(run.axis_start, civil_x, bottom, scale=run.scale))
    return figure_svg(size, bottom + _FOOT, label, parts)


def throughput_figure(report: Report, throughput: Throughput, span_s: float, size: Size, label: str) -> Markup:
    """Draw the requests that were sent, decided and failed in the busiest second of each bucket."""
    bucket_s = throughput.bucket_s
    curves = {name: rates.peaks[: round(span_s / bucket_s)] for name, rates in throughput.series.items()}
    highest = [max(1, *counts) for counts in zip(*curves.values(), strict=True)]

    def draw(x: Scale, y: Scale) -> list[str]:
        marks: list[str] = [step_curve(peaks, bucket_s, x, y, name) for name, peaks in curves.items() if any(peaks)]
        width = x(bucket_s) - x(0)
        for at in range(len(highest)):
            counts = ", ".join(f"{peaks[at]:,} {name}" for name, peaks in curves.items())
            title = element("title", f"{report.run.both_times(at * bucket_s)}: {counts}")
            left = x(at * bucket_s)
            marks.append(
                element("rect", title, x=left, y=_TOP, width=width, height=LOAD_CHART_HEIGHT, class_="point-at")
            )
        return marks

    return strip_figure(report, size, label, highest, "per second", draw, ",g", span_s, LOAD_CHART_HEIGHT)


def waiting_figure(report: Report, size: Size, label: str) -> Markup:
    """Draw the mean queue length. The report must have queues."""
    waiting = report.queues.waiting
    bucket_s = report.timeline.bucket_s

    def draw(x: Scale, y: Scale) -> list[str]:
        return [step_curve(waiting, bucket_s, x, y, "unavailable")]

    return strip_figure(report, size, label, waiting, "waiting requests", draw, ",.3g")


def staleness_figure(report: Report, size: Size, label: str) -> Markup:
    """Draw the greatest staleness of views per bucket. The report must have stale views."""
    worst_ms = report.staleness.worst_ms

    def draw(x: Scale, y: Scale) -> list[str]:
        return [_dot(report, x, y, at, value) for at, value in enumerate(worst_ms) if value >= 0]

    return strip_figure(report, size, label, worst_ms, "staleness, ms", draw, ",g")


def _dot(report: Report, x: Scale, y: Scale, at: int, value_ms: float) -> str:
    series = report.timeline
    when = report.run.both_times(at * series.bucket_s)
    title = element("title", f"{when}: staleness up to {duration_ms(value_ms)}")
    radius = 2.5 if value_ms else 1.5
    return element("circle", title, cx=x((at + 0.5) * series.bucket_s), cy=y(value_ms), r=radius, class_="fill-refused")
