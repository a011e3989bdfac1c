"""Chart: reservation requests over time, by outcome, with smaller series on separate scales."""

from collections.abc import Sequence
from dataclasses import dataclass

from markupsafe import Markup

from sim.measure.columns import Outcome
from sim.measure.throughput import rate_unit
from sim.measure.timeline import Timeline
from sim.report.figures.canvas import (
    Scale,
    Size,
    element,
    fault_bands,
    fault_flags,
    figure_svg,
    grid_line,
    joined,
    number,
    round_ticks,
    round_top,
    text,
)
from sim.report.figures.over_time import clock_axis
from sim.report.model import Report
from sim.report.wording import duration
from sim.util.wording import numeral


@dataclass(frozen=True, slots=True)
class Rate:
    """Converts counts per bucket to a rate, with its unit."""

    factor: float
    per: str
    """Time unit of the rate: ``second``, ``hour``, or the bucket's width if shorter than a second."""


def rate_of(series: Timeline) -> Rate:
    """Return the rate of a timeline, in the unit that suits the load's length."""
    if series.bucket_s < 1:
        return Rate(1.0, duration(series.bucket_s))
    unit = rate_unit(series.load_s or series.span_s)
    return Rate(unit.seconds / series.bucket_s, unit.name)


_TOP = 40.0
_LEFT = 40.0
_RIGHT = 8.0
_FOOT = 40.0
_MAIN_HEIGHT = 220.0
_STRIP_HEIGHT = 48.0
_STRIP_HEAD = 30.0
STRIPS_MAX = 9
KIND_WORDS = {"reserve": "reservations", "trip": "trips"}


@dataclass(frozen=True, slots=True)
class Strip:
    """A series of a smaller panel."""

    words: str
    counts: Sequence[int]
    fill: str
    """The colour's name."""


def demand_figure(report: Report, size: Size, label: str) -> Markup:
    """Draw the requests by outcome. The report must have requests to reserve."""
    series = report.timeline
    x = _time_scale(series, size)
    panel = [
        text(f"all, per {rate_of(series).per}", 0, 12, "axis-name"),
        _panel(series, _outcome_strips(series), x, _TOP, _MAIN_HEIGHT),
    ]
    return _over_time(report, size, label, panel, _TOP + _MAIN_HEIGHT)


def strips_figure(report: Report, strips: Sequence[Strip], size: Size, label: str) -> Markup:
    """Draw a small panel for each series, each with a separate scale."""
    series = report.timeline
    x = _time_scale(series, size)
    panels = []
    bottom = _TOP
    for strip in strips:
        top = bottom + _STRIP_HEAD
        bottom = top + _STRIP_HEIGHT
        panels.append(_panel(series, [strip], x, top, _STRIP_HEIGHT))
        panels.append(text(f"{strip.words}, per {rate_of(series).per}", _LEFT + 4, top - 6, "axis-name"))
    return _over_time(report, size, label, panels, bottom)


def _time_scale(series: Timeline, size: Size) -> Scale:
    return Scale(0, len(series.offered) * series.bucket_s, _LEFT, size.width - _RIGHT)


def _over_time(report: Report, size: Size, label: str, panels: Sequence[str], bottom: float) -> Markup:
    """Return a chart of some panels, with the faults in the background and the time axis below."""
    x = _time_scale(report.timeline, size)
    civil_x = Scale(0, x.high * report.run.scale, x.at_low, x.at_high)
    parts = [
        fault_bands(report.faults, x, _TOP, bottom),
        fault_flags(report.faults, x, _TOP - 5),
        *panels,
        clock_axis(report.run.axis_start, civil_x, bottom, scale=report.run.scale),
        _columns_to_point_at(report, x, _TOP, bottom),
    ]
    return figure_svg(size, bottom + _FOOT, label, parts)


def small_strips(report: Report) -> list[Strip]:
    """Return the series that the main panel doesn't show clearly: kinds of request, small outcomes, reasons,
    timeouts, retries.

    A series that equals a whole outcome of the main panel is left out.
    """
    series = report.timeline
    outcomes = _outcome_strips(series)
    most = max(outcomes, key=lambda strip: sum(strip.counts))
    strips = [strip for strip in outcomes if strip.fill == "accepted" and strip is not most]
    asked = [report.operations[kind] for kind in series.by_kind]
    kinds = {reason.error or "no error named": reason.outcome for demand in asked for reason in demand.reasons}
    for name, counts in series.by_reason.items():
        fill = kinds.get(name, "refused")
        strips.append(Strip(f"{fill}: {name}" if name in kinds else "other reasons", counts, fill))
    undecided = [unknown - timed_out for unknown, timed_out in zip(series.unknown, series.timed_out, strict=True)]
    strips += [
        Strip("timed out", series.timed_out, "unknown"),
        Strip("unknown for other reasons", undecided, "unknown"),
    ]
    strips.append(Strip("retried", series.retried, "neutral"))
    if len(series.by_kind) > 1:
        strips = [*(Strip(KIND_WORDS[kind], counts, "neutral") for kind, counts in series.by_kind.items()), *strips]
    found = [strip for strip in strips if any(strip.counts)]
    return [strip for strip in found if list(strip.counts) != list(most.counts)][:STRIPS_MAX]


def _outcome_strips(series: Timeline) -> list[Strip]:
    return [Strip(outcome.word, series.counts(outcome), outcome.word) for outcome in Outcome]


def _panel(series: Timeline, strips: Sequence[Strip], x: Scale, top: float, height: float) -> Markup:
    """Draw a panel of stacked columns with a separate scale."""
    stacked = [sum(column) for column in zip(*(strip.counts for strip in strips), strict=True)]
    factor = rate_of(series).factor
    peak = max(stacked) * factor
    ticks = round_ticks(peak, 5) if height > 100 else [0.0, round_top(peak)]
    y = Scale(0, ticks[-1], top + height, top)
    parts: list[str] = [grid_line(x, y, tick, _tick_words(tick)) for tick in ticks]
    below = [0.0] * len(stacked)
    for strip in strips:
        rates = [count * factor for count in strip.counts]
        parts.append(element("path", d=_columns(rates, below, x, y, series.bucket_s), class_=f"fill-{strip.fill}"))
        below = [low + rate for low, rate in zip(below, rates, strict=True)]
    return joined(parts)


def _columns(rates: Sequence[float], below: Sequence[float], x: Scale, y: Scale, bucket_s: float) -> str:
    """Return the path of all columns of one outcome."""
    pitch = (x.at_high - x.at_low) / len(rates)
    width = pitch - (1 if pitch >= 4 else 0)
    pieces: list[str] = []
    for at, (rate, low) in enumerate(zip(rates, below, strict=True)):
        if rate:
            height = y(low) - y(low + rate)
            pieces.append(
                f"M{number(x(at * bucket_s))} {number(y(low))}h{number(width)}v-{number(height)}h-{number(width)}z"
            )
    return "".join(pieces)


def _columns_to_point_at(report: Report, x: Scale, top: float, bottom: float) -> Markup:
    """Return an invisible column per bucket with its figures as a tooltip."""
    series = report.timeline
    rate = rate_of(report.timeline)
    parts: list[str] = []
    for at, offered in enumerate(series.offered):
        facts = [f"{numeral(offered * rate.factor, 3)} per {rate.per}"]
        facts += [f"{outcome.word} {series.counts(outcome)[at]:,}" for outcome in Outcome if series.counts(outcome)[at]]
        facts += [f"retried {series.retried[at]:,}"] if series.retried[at] else []
        when = report.run.both_times(at * series.bucket_s)
        title = element("title", f"{when}: {', '.join(facts)}")
        left = x(at * series.bucket_s)
        width = x((at + 1) * series.bucket_s) - left
        parts.append(element("rect", title, x=left, y=top, width=width, height=bottom - top, class_="point-at"))
    return joined(parts)


def _tick_words(tick: float) -> str:
    return numeral(tick)
