"""Chart: latency percentiles of one kind of request, with its limits."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from math import floor, log10

from markupsafe import Markup

from sim.measure.latency import ALL, Latency, LatencyPair
from sim.measure.limits.judging import LimitVerdict
from sim.report.figures.canvas import (
    Scale,
    Size,
    element,
    figure_svg,
    joined,
    line,
    log_bounds,
    log_ticks,
    number,
    text,
)
from sim.report.wording import duration_ms
from sim.scenario.limits.parser import parse_limit
from sim.scenario.limits.terms import Comparison, Figure, Number, quantile_of
from sim.util.wording import numeral, percent

_LATENCIES = frozenset({"latency_ms", "sent_latency_ms"})
LatencyBound = tuple[LimitVerdict, Figure, float]
"""A limit on latency, with its figure and its bound in ms."""


@dataclass(frozen=True, slots=True)
class LimitMark:
    """A limit on a percentile."""

    limit: str
    share: float
    """The limited percentile, as a share from 0 to 1."""
    bound_ms: float
    holds: bool


def limit_marks(limits: Iterable[LimitVerdict], kind: str) -> list[LimitMark]:
    """Return the limits on latency percentiles that apply to requests of ``kind``, including limits on all kinds."""
    found = []
    for verdict, figure, bound_ms in latency_bounds(limits):
        share = quantile_of(figure.function or "mean")
        is_of_whole_run = not figure.window_s and not figure.tags
        if is_of_whole_run and figure.kind in (kind, None) and share is not None:
            found.append(LimitMark(verdict.limit, share, bound_ms, verdict.verdict == "PASS"))
    return found


def latency_bounds(limits: Iterable[LimitVerdict]) -> Iterator[LatencyBound]:
    """Yield the limits that keep a latency below a plain number."""
    for verdict in limits:
        match parse_limit(verdict.limit):
            case Comparison("<" | "<=", Figure(name) as figure, Number(bound_ms)) if (
                name in _LATENCIES and bound_ms > 0
            ):
                yield verdict, figure, bound_ms


PANEL = Size("panel", 316, wide=False)
_HEIGHT = 236.0
_TOP = 22.0
_LEFT = 46.0
_RIGHT = 12.0
_FOOT = 34.0
Place = tuple[float, float]

_LEAST_MS = 0.01
"""Lowest start of the logarithmic axis: no network request is faster."""


def latency_figure(
    pairs: Mapping[str, LatencyPair],
    range_ms: tuple[float, float],
    nines: float,
    label: str,
    marks: Sequence[LimitMark] = (),
) -> Markup:
    """Draw the percentile curves by outcome. Charts with the same range and number of nines are comparable."""
    x = Scale(0, nines, _LEFT, PANEL.width - _RIGHT)
    y = Scale(log10(range_ms[0]), log10(range_ms[1]), _HEIGHT - _FOOT, _TOP)
    parts = [_axes(x, y)]
    for word, pair in pairs.items():
        if word != ALL:
            places = _places(pair.from_intended, pair.count, x, y)
            parts.append(_curve(_places(pair.from_sent, pair.count, x, y), f"curve sent ink-{word}"))
            parts.append(_curve(places, f"curve ink-{word}"))
            parts.append(_dots(word, pair.from_intended, places))
    parts += [_limit(mark, x, y) for mark in marks]
    return figure_svg(PANEL, _HEIGHT, label, parts)


def range_of(
    latency_ms: Mapping[str, Mapping[str, LatencyPair]], marks: Sequence[LimitMark] = ()
) -> tuple[float, float]:
    """Return round bounds around all latencies and limits."""
    curves = [pair.from_sent.curve for pairs in latency_ms.values() for pair in pairs.values()]
    lowest = max(_LEAST_MS, min(curve[0][1] for curve in curves))
    highest = max(pair.from_intended.max for pairs in latency_ms.values() for pair in pairs.values())
    bounds_ms = [mark.bound_ms for mark in marks]
    return log_bounds(min([lowest, *bounds_ms]), max([highest, lowest, *bounds_ms]))


def nines_of(latency_ms: Mapping[str, Mapping[str, LatencyPair]]) -> float:
    """Return how many nines the largest number of requests can resolve; at least 1."""
    return max(1.0, *(log10(pair.count) for pairs in latency_ms.values() for pair in pairs.values()))


def _axes(x: Scale, y: Scale) -> Markup:
    parts: list[str] = [text("ms", _LEFT - 6, 12, "axis-name", "end")]
    parts.append(line(x.at_low, y.at_low, x.at_high, y.at_low, "axis"))
    for tick in log_ticks(10**y.low, 10**y.high):
        place = y(log10(tick))
        parts.append(line(x.at_low, place, x.at_high, place, "grid"))
        parts.append(text(numeral(tick), _LEFT - 6, place + 4, "tick", "end"))
    free_from = 0.0
    for nines in range(floor(x.high) + 1):
        percent = "0 %" if nines == 0 else f"{100 * (1 - 10.0**-nines):.{max(0, nines - 2)}f} %"
        anchor = "start" if nines == 0 else "end" if x(nines) + 20 > PANEL.width else "middle"
        parts.append(line(x(nines), y.at_high, x(nines), y.at_low + 4, "grid"))
        width = 7.2 * len(percent)
        left = x(nines) - {"start": 0, "middle": width / 2, "end": width}[anchor]
        if left >= free_from:
            parts.append(text(percent, x(nines), y.at_low + 17, "tick", anchor))
            free_from = left + width + 4
    parts.append(text("of requests took at most", x.at_high, y.at_low + 31, "axis-name", "end"))
    return joined(parts)


def _limit(mark: LimitMark, x: Scale, y: Scale) -> Markup:
    """Return a line at the bound, up to the limited percentile, with its label."""
    nines = x.high if mark.share >= 1 else min(x.high, -log10(1 - mark.share))
    place = y(min(max(log10(mark.bound_ms), y.low), y.high))
    title = element("title", f"{mark.limit}: {'holds' if mark.holds else 'does not hold'}")
    stroke = line(x.at_low, place, x(nines), place, "limit" if mark.holds else "limit broken")
    end = element(
        "circle", title, cx=x(nines), cy=place, r=3.5, class_="limit-end" if mark.holds else "limit-end broken"
    )
    return joined([stroke, end, text(f"limit {numeral(mark.bound_ms)} ms", x.at_low + 4, place - 4, "limit-name")])


def _places(latency: Latency, count: int, x: Scale, y: Scale) -> list[Place]:
    """Return the points of the curve. The slowest of ``count`` requests covers the last 1 / ``count``."""
    nines = [*(-log10(1 - part) for part, _ in latency.curve[:-1]), log10(count)]
    values = (log10(max(value, 10**y.low)) for _, value in latency.curve)
    return [(x(nine), y(value)) for nine, value in zip(nines, values, strict=True)]


def _curve(places: Sequence[Place], class_: str) -> Markup:
    return element("path", d=f"M{'L'.join(f'{number(left)} {number(top)}' for left, top in places)}", class_=class_)


def _dots(word: str, latency: Latency, places: Sequence[Place]) -> Markup:
    """Return an invisible dot with a tooltip per value, and a visible dot for the slowest request."""
    parts: list[str] = []
    for (part, value), (left, top) in zip(latency.curve, places, strict=True):
        slowest = part == 1
        requests = "the slowest took" if slowest else f"{percent(part, 6)} took at most"
        title = element("title", f"{word}: {requests} {duration_ms(value)}")
        class_, radius = (f"end fill-{word}", 2.5) if slowest else ("point-at", 6)
        parts.append(element("circle", title, cx=left, cy=top, r=radius, class_=class_))
    return joined(parts)
