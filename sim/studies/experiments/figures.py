"""Charts of a sweep: one measure over the first setting that varies, a curve for each combination of the others.

Curves can be told apart without colour, by their markers and dashes. Curves that coincide stay visible: the first is
solid with the smallest marker, and each later one is drawn over it, dashed, with a larger hollow marker.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from math import ceil, floor

from markupsafe import Markup

from nodes.domain.amounts import minor_digits
from sim.measure.throughput import rate_unit
from sim.report.figures.canvas import (
    Scale,
    Size,
    element,
    figure_svg,
    grid_line,
    joined,
    line,
    number,
    round_ticks,
    text,
)
from sim.report.wording import NOTHING, duration_ms, share
from sim.studies.experiments.measures import (
    ESTIMATED_MINOR,
    KWH_PER_HOUR,
    MILLISECONDS,
    MINOR_PER_HOUR,
    PER_HOUR,
    SECONDS,
    SHARE,
    WATTS,
    Measure,
)
from sim.studies.experiments.model import CellRow, Interval
from sim.studies.experiments.setting_names import has_no_order, value_words
from sim.util.wording import count, numeral, percent

_KEY_WIDTH = 36
_KEY_HEIGHT = 18
_WIDENING = 1.25
_SHARE_PRECISION = 0.001
"""Shares are shown in tenths of a per cent."""


def marker(at: int, x: float, y: float) -> Markup:
    """Return the marker of curve number ``at``, centred at ``(x, y)``."""
    outline = _OUTLINES[at % len(_OUTLINES)]
    if outline is None:
        return element("circle", cx=x, cy=y, r=3.0, class_=f"dot series-{at}")
    corners = "L".join(f"{number(x + right)} {number(y + down)}" for right, down in outline)
    return element("path", d=f"M{corners}Z", class_=f"marker series-{at}")


def key(at: int) -> Markup:
    """Return the legend symbol of a curve: a piece of the line with a marker."""
    middle = _KEY_HEIGHT / 2
    curve = element("path", d=f"M0 {number(middle)}H{_KEY_WIDTH}", class_=f"curve series-{at}")
    size = {"viewBox": f"0 0 {_KEY_WIDTH} {_KEY_HEIGHT}", "class_": "key", "aria_hidden": "true"}
    return element("svg", curve, marker(at, _KEY_WIDTH / 2, middle), **size)


_OUTLINES = (
    None,
    ((-4.2, -4.2), (4.2, -4.2), (4.2, 4.2), (-4.2, 4.2)),
    ((0, -7.6), (7, 5), (-7, 5)),
    ((0, -8.4), (8.4, 0), (0, 8.4), (-8.4, 0)),
    ((-7, -5), (7, -5), (0, 7.6)),
    ((-7.4, -3), (7.4, -3), (7.4, 3), (-7.4, 3)),
)
"""The markers' corners around the centre, in pixels: a dot (None), a square, a triangle, a diamond, an inverted
triangle, a bar.
"""


PANEL = Size("panel", 380, wide=False)
"""Size of a chart: the width of a phone's screen, so that the text stays readable there."""
_HEIGHT = 236.0
_TOP = 26.0
_LEFT = 52.0
_RIGHT = 12.0
_FOOT = 42.0
_LABEL_WIDTH = 7.0
_TIME_UNITS = ((3_600.0, "h"), (60.0, "min"), (1.0, "s"))


@dataclass(frozen=True, slots=True)
class Series:
    """The cells of one curve, in the order of the axis."""

    name: str
    """The curve's name in the legend; empty if there is only one curve."""
    cells: list[CellRow]


def format_value(measure: Measure, value: float | None) -> str:
    """Format a value with its unit."""
    if value is None:
        return NOTHING
    if measure.unit == SHARE:
        return share(value, 1) if value >= 0 else f"\N{MINUS SIGN}{share(-value, 1)}"
    if measure.unit == SECONDS:
        size, unit = _time_unit(value)
        return f"{_tenths(value / size)} {unit}"
    if measure.unit == MILLISECONDS:
        return duration_ms(value)
    return _money(measure, value) if measure.is_money else _amounts(measure, value)


def is_visible(measure: Measure, before: float, after: float) -> bool:
    """Whether two values differ at the precision with which they are shown. A smaller difference supports no conclusion."""
    if measure.unit == SHARE:
        return abs(after - before) >= _SHARE_PRECISION
    return format_value(measure, before) != format_value(measure, after)


def _amounts(measure: Measure, *values: float) -> str:
    """Return ``12.3 kW``; with a second value, ``12.3 ± 0.4 kW``."""
    size, unit = _unit(measure, values[0])
    return f"{' ± '.join(_plain(value / size) for value in values)} {unit}".rstrip()


def _money(measure: Measure, *amounts_minor: float) -> str:
    """Return ``EUR 12.30 per h``; with a second amount, ``EUR 12.30 ± 0.45 per h``."""
    size, currency = _major_unit(measure)
    digits = 0 if measure.unit == ESTIMATED_MINOR else len(str(size)) - 1
    per = " per h" if measure.unit == MINOR_PER_HOUR else ""
    return f"{currency} {' ± '.join(f'{amount_minor / size:,.{digits}f}' for amount_minor in amounts_minor)}{per}"


def _major_unit(measure: Measure) -> tuple[int, str]:
    """Return the size in minor units and the name of the unit in which money is shown."""
    return (1, "minor units") if measure.currency is None else (10 ** minor_digits(measure.currency), measure.currency)


_UNIT_WORDS = {PER_HOUR: "per h", KWH_PER_HOUR: "kWh/h", "/s": "per s", "MB": "MB"}


def _tenths(value: float) -> str:
    """Format a value with one decimal: ``12.3``. A value that would show as 0.0 gets a significant digit: ``0.02``."""
    return f"{value:,.1f}" if value == 0 or abs(value) >= 0.05 else numeral(value, 1)


def _plain(value: float) -> str:
    return numeral(value, 3)


def format_interval(measure: Measure, interval: Interval) -> str:
    """Format an estimate with the half width of its interval: ``12.3 % ± 0.4 %``, ``2.1 ± 0.3 min``.

    An interval that was cut to the possible values is given by its ends: ``87.5 % (0.0 % to 100 %)``. Replications
    that agree exactly give only the value.
    """
    value = format_value(measure, interval.value)
    if not interval.is_symmetric:
        return f"{value} {_ends(measure, interval)}"
    if not interval.half_width:
        return value
    half_width = _beyond_rounding(measure, interval.value, interval.half_width)
    if measure.unit == SECONDS:  # in the unit of the value
        size, unit = _time_unit(interval.value)
        return f"{_tenths(interval.value / size)} ± {_tenths(half_width / size)} {unit}"
    if measure.is_money:
        return _money(measure, interval.value, half_width)
    if measure.unit in (SHARE, MILLISECONDS):
        return f"{value} ± {format_value(measure, half_width)}"
    return _amounts(measure, interval.value, half_width)


def _beyond_rounding(measure: Measure, value: float, half_width: float) -> float:
    """Return a positive half width, widened until neither end of the interval is rounded to the value as shown."""
    shown = format_value(measure, value)
    while shown in (format_value(measure, value - half_width), format_value(measure, value + half_width)):
        half_width *= _WIDENING
    return half_width


def _ends(measure: Measure, interval: Interval) -> str:
    """Return the ends of an interval: ``(0.0 % to 100 %)``."""
    return f"({format_value(measure, interval.low)} to {format_value(measure, interval.high)})"


def format_estimate(measure: Measure, cell: CellRow) -> str:
    """Format a cell's estimate of a measure, money in the cell's currency."""
    found = cell.estimates.get(measure.name)
    return NOTHING if found is None else format_interval(cell.shown(measure), found)


def format_range(measure: Measure, cell: CellRow) -> str:
    """Format the lowest and the highest value of single runs: ``52.1 % to 87.3 %``."""
    measure = cell.shown(measure)
    values = [value for run in cell.runs if (value := run.figures.get(measure.name)) is not None]
    return f"{format_value(measure, min(values))} to {format_value(measure, max(values))}" if values else NOTHING


def format_difference(measure: Measure, found: Interval) -> str:
    """Format a difference with its sign: ``+12.3 % ± 0.4 %``."""
    size = Interval(abs(found.value), None, None, found.half_width, found.count)
    sign = "+" if found.value > 0 else "\N{MINUS SIGN}" if found.value < 0 else ""
    if measure.unit == SHARE:
        half_width = found.half_width and _beyond_rounding(measure, size.value, found.half_width)
        width = f" ± {_tenths(100 * half_width)} %" if half_width else ""
        interval = width if found.is_symmetric else f" {_ends(measure, found)}"
        return f"{sign}{_tenths(100 * size.value)} %{interval}"
    return f"{sign}{format_interval(measure, size)}"


def _time_unit(seconds: float) -> tuple[float, str]:
    """Return the length in seconds and the name of a suitable unit for a time."""
    return next(unit for unit in _TIME_UNITS if abs(seconds) >= 2 * unit[0] or unit[0] == 1)


def sweep_figure(measure: Measure, axis: str, series: Sequence[Series], label: str, title: str = "") -> Markup:
    """Draw one chart. ``axis`` is the path of the first varying setting, and ``title`` the setting's readable name."""
    places = _axis_places(axis, series)
    intervals = [cell.estimates[measure.name] for one in series for cell in one.cells if measure.name in cell.estimates]
    y_top = max(0, measure.bound or 0, *map(_top, intervals))
    y_bottom = min(0, measure.bound or 0, *(interval.value for interval in intervals))  # a margin may be a loss
    size, unit = _unit(measure, y_top - y_bottom)
    ticks = [
        size * tick for tick in round_ticks((min(y_top, 1.0) if measure.unit == SHARE else y_top - y_bottom) / size, 4)
    ]
    if y_bottom:
        ticks = [ticks[1] * step for step in range(floor(y_bottom / ticks[1]), ceil(y_top / ticks[1]) + 1)]
    elif has_no_order(axis):
        return _rows_figure(measure, axis, series, label, ticks[-1])
    low = min(places.values())
    high = max(places.values())
    x = Scale(low, high if high > low else low + 1, _LEFT, PANEL.width - _RIGHT)
    y = Scale(ticks[0], ticks[-1], _HEIGHT - _FOOT, _TOP)
    parts = [
        text(unit, max(_LEFT - 6, len(unit) * _LABEL_WIDTH), 12, "axis-name", "end"),
        _axes(title or axis, places, x, y, [(tick, _tick(measure, tick / size)) for tick in ticks]),
    ]
    if measure.bound is not None:
        parts.append(line(x.at_low, y(measure.bound), x.at_high, y(measure.bound), "limit broken"))
    for at, one in enumerate(series):
        cells = [cell for cell in one.cells if measure.name in cell.estimates]
        if cells:
            spots = [x(places[_key(cell, axis)]) for cell in cells]
            parts.append(_curve(measure, one, cells, spots, y, at))
    return figure_svg(PANEL, _HEIGHT, label, parts)


_ROW_HEIGHT = 24.0
_BAR_HEIGHT = 14.0
_NAMES_WIDTH = 128.0
_VALUES_WIDTH = 96.0
_NAME_LETTERS_MAX = 17


def _rows_figure(measure: Measure, axis: str, series: Sequence[Series], label: str, highest: float) -> Markup:
    """Draw a bar with its interval for each cell, for settings whose values are names without an order."""
    rows = [(at, cell) for at, one in enumerate(series) for cell in one.cells if measure.name in cell.estimates]
    names = list(dict.fromkeys(_key(cell, axis) for _, cell in rows))
    rows.sort(key=lambda row: names.index(_key(row[1], axis)))
    x = Scale(0, highest, _NAMES_WIDTH, PANEL.width - _VALUES_WIDTH)
    parts: list[str] = [line(x.at_low, 0, x.at_low, len(rows) * _ROW_HEIGHT, "axis")]
    for row, (at, cell) in enumerate(rows):
        interval = cell.estimates[measure.name]
        middle = (row + 0.5) * _ROW_HEIGHT
        low, end, high = (
            x(_within(interval.value if value is None else value, x))
            for value in (interval.low, interval.value, interval.high)
        )
        tooltip = element("title", f"{cell.label}: {format_interval(measure, interval)}")
        place = {"x": x.at_low, "y": middle - _BAR_HEIGHT / 2, "width": end - x.at_low, "height": _BAR_HEIGHT}
        if row == 0 or _key(rows[row - 1][1], axis) != _key(cell, axis):
            parts.append(text(_key(cell, axis)[-_NAME_LETTERS_MAX:], x.at_low - 10, middle + 4, "tick", "end"))
        parts += [
            element("rect", tooltip, **place, class_=f"row-bar series-{at}"),
            line(low, middle, high, middle, f"whisker series-{at}"),
            marker(at, end, middle),
            text(format_value(measure, interval.value), PANEL.width, middle + 4, "tick", "end"),
        ]
    if measure.bound is not None:
        parts.append(line(x(measure.bound), 0, x(measure.bound), len(rows) * _ROW_HEIGHT, "limit broken"))
    return figure_svg(PANEL, len(rows) * _ROW_HEIGHT, label, parts)


def _top(interval: Interval) -> float:
    """Return the upper end that the axis must include. An interval wider than the value may leave the chart."""
    high = interval.value if interval.high is None else interval.high
    return max(min(high, 2 * interval.value), interval.value)


def _axis_places(axis: str, series: Sequence[Series]) -> dict[str, float]:
    """Return the position of each value on the axis: numbers to scale, other values at equal distances."""
    values: dict[str, object] = {}
    for one in series:
        for cell in one.cells:
            values[_key(cell, axis)] = cell.settings[axis]
    if all(isinstance(value, (int, float)) and not isinstance(value, bool) for value in values.values()):
        return {key: float(value) for key, value in values.items() if isinstance(value, (int, float))}
    return {key: float(place) for place, key in enumerate(values)}


def _key(cell: CellRow, axis: str) -> str:
    return value_words(axis, cell.settings[axis])


def _axes(axis: str, places: dict[str, float], x: Scale, y: Scale, ticks: Sequence[tuple[float, str]]) -> Markup:
    parts: list[str] = []
    for tick, words in ticks:
        parts.append(grid_line(x, y, tick, words, gap=11))
    free_from = 0.0
    for key, place in places.items():
        half = len(key) * _LABEL_WIDTH / 2
        at = min(x(place), PANEL.width - half)
        parts.append(line(x(place), y.at_low, x(place), y.at_low + 4, "axis"))
        if at - half >= free_from:
            parts.append(text(key, at, y.at_low + 18, "tick", "middle"))
            free_from = at + half + 6
    parts.append(text(axis, x.at_high, y.at_low + 35, "axis-name", "end"))
    return joined(parts)


def _unit(measure: Measure, highest: float) -> tuple[float, str]:
    """Return size and name of the vertical axis's unit."""
    if measure.unit == SECONDS:
        return _time_unit(highest)
    if measure.is_money:
        size, currency = _major_unit(measure)
        if measure.unit == ESTIMATED_MINOR and highest >= 10_000 * size:
            return 1000 * size, f"k{currency}"
        return size, f"{currency}/h" if measure.unit == MINOR_PER_HOUR else currency
    if measure.unit == WATTS:
        return 1000.0, "kW"
    if measure.load_s is not None:
        unit = rate_unit(measure.load_s)
        return 3_600 / unit.seconds, f"per real {unit.symbol}" if measure.has_two_clocks else f"per {unit.symbol}"
    return 1.0, {MILLISECONDS: "ms", **_UNIT_WORDS}.get(measure.unit, "")


def _tick(measure: Measure, tick: float) -> str:
    return percent(tick) if measure.unit == SHARE else numeral(tick)


def _curve(
    measure: Measure, one: Series, cells: Sequence[CellRow], spots: Sequence[float], y: Scale, at: int
) -> Markup:
    """Draw the confidence band, the line, and a dot per cell with its figures as a tooltip."""
    intervals = [cell.estimates[measure.name] for cell in cells]
    lows = [y(_within(interval.value if interval.low is None else interval.low, y)) for interval in intervals]
    highs = [y(_within(interval.value if interval.high is None else interval.high, y)) for interval in intervals]
    outline = list(zip(spots, highs, strict=True)) + list(zip(reversed(spots), reversed(lows), strict=True))
    values = [(spot, y(_within(interval.value, y))) for spot, interval in zip(spots, intervals, strict=True)]
    parts = [
        element("path", d=f"{_path(outline)}Z", class_=f"band series-{at}"),
        element("path", d=_path(values), class_=f"curve series-{at}"),
    ]
    for cell, interval, (left, top), high, low in zip(cells, intervals, values, highs, lows, strict=True):
        named = f"{one.name}, " if one.name else ""
        tooltip = f"{named}{cell.label}: {format_interval(measure, interval)} ({count(interval.count, 'replication')})"
        parts.append(line(left, high, left, low, f"whisker series-{at}"))
        parts.append(marker(at, left, top))
        parts.append(element("circle", element("title", tooltip), cx=left, cy=top, r=10.0, class_="point-at"))
    return joined(parts)


def _within(value: float, y: Scale) -> float:
    return min(max(value, y.low), y.high)


def _path(places: Sequence[tuple[float, float]]) -> str:
    return f"M{'L'.join(f'{number(left)} {number(top)}' for left, top in places)}"
