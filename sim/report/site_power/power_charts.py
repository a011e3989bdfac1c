"""The charts of a site's power over time against the limit, with the price below."""

from collections.abc import Sequence
from math import ceil, floor
from operator import add

from markupsafe import Markup

from sim.measure.site_power.site_log import LoadProfile
from sim.report.figures.canvas import Scale, Size, element, figure_svg, line, number, round_ticks, text
from sim.report.figures.over_time import clock_axis
from sim.report.model import Run
from sim.report.wording import moment
from sim.util.wording import numeral, power

_TOP = 26.0
_LEFT = 46.0
_RIGHT = 8.0
_FOOT = 26.0
_PRICE_GAP = 36.0
_PRICE_HEIGHT = 56.0
_HEADROOM = 1.04
"""Factor on the highest value, to keep the line of the limit below the top of the chart."""


def power_figure(run: Run, profile: LoadProfile, currency: str, size: Size, label: str, *, has_tips: bool) -> Markup:
    """Draw the mean power of each step, the peak power in the background, and the limit."""
    x = Scale(0, len(profile.mean_w), _LEFT, size.width - _RIGHT)
    bottom = _TOP + (220 if size.wide else 170)
    ticks = round_ticks(_HEADROOM * max(*profile.peak_w, *profile.limit_w, 0) / 1000, 5)
    y = Scale(0, 1000 * ticks[-1], bottom, _TOP)
    parts: list[str] = [text("kW", 0, 12, "axis-name")]
    for tick in ticks:
        parts += _grid_line(x, y(1000 * tick), numeral(tick))
    for values, fill in ((profile.peak_w, "fill-reserved"), (profile.mean_w, "fill-charging")):
        parts.append(element("path", d=f"{_steps(values, x, y)}V{number(bottom)}H{number(_LEFT)}Z", class_=fill))
    if profile.limit_w:
        parts.append(element("path", d=_steps(profile.limit_w, x, y), class_="curve ink-unavailable"))
    if profile.lowest_limit_w != profile.limit_w:
        parts.append(element("path", d=_steps(profile.lowest_limit_w, x, y), class_="curve sent ink-unavailable"))
    return _with_time_axis(run, profile, currency, size, label, parts, x, bottom, has_tips=has_tips)


def balance_figure(run: Run, profile: LoadProfile, currency: str, size: Size, label: str, *, has_tips: bool) -> Markup:
    """Draw consumers of power above the axis, sources below the axis, and the sum, which is the grid power."""
    x = Scale(0, len(profile.mean_w), _LEFT, size.width - _RIGHT)
    bottom = _TOP + (240 if size.wide else 200)
    charging, giving = ([pick(0, power_w) for power_w in profile.battery_w] for pick in (max, min))
    solar = [-power_w for power_w in profile.solar_w]
    with_chargers = list(map(add, profile.building_w, profile.mean_w, strict=False))
    layers = (  # each is drawn over the one before
        (list(map(add, with_chargers, charging, strict=False)), "fill-idle"),
        (with_chargers, "fill-charging"),
        (profile.building_w, "fill-building"),
        (list(map(add, solar, giving, strict=False)), "fill-idle"),
        (solar, "fill-refused"),
    )
    high_kw = _HEADROOM * max(*layers[0][0], *profile.connection_w) / 1000
    low_kw = min(layers[3][0]) / 1000
    step_kw = round_ticks(high_kw - low_kw, 6)[1]
    ticks = [at * step_kw for at in range(floor(low_kw / step_kw), ceil(high_kw / step_kw) + 1)]
    y = Scale(1000 * ticks[0], 1000 * ticks[-1], bottom, _TOP)
    parts: list[str] = [text("kW", 0, 12, "axis-name")]
    for tick in ticks:
        parts += _grid_line(x, y(1000 * tick), numeral(tick))
    for values, fill in layers:
        parts.append(element("path", d=f"{_steps(values, x, y)}V{number(y(0))}H{number(_LEFT)}Z", class_=fill))
    parts.append(element("path", d=_steps(profile.connection_w, x, y), class_="curve ink-unavailable"))
    parts.append(element("path", d=_steps(profile.grid_w, x, y), class_="curve ink-unknown"))
    return _with_time_axis(run, profile, currency, size, label, parts, x, bottom, has_tips=has_tips)


def _with_time_axis(
    run: Run,
    profile: LoadProfile,
    currency: str,
    size: Size,
    label: str,
    parts: list[str],
    x: Scale,
    bottom: float,
    *,
    has_tips: bool,
) -> Markup:
    """Complete a chart with the prices, the time axis and the tooltips."""
    if profile.price:
        parts.append(line(x.at_low, bottom, x.at_high, bottom, "axis"))
        parts += _price_strip(profile.price, currency, x, bottom + _PRICE_GAP)
        bottom += _PRICE_GAP + _PRICE_HEIGHT
    seconds = Scale(0, x.high * profile.step_s, x.at_low, x.at_high)
    parts.append(clock_axis(moment(profile.start_ms, run.zone), seconds, bottom))
    for at in range(len(profile.mean_w) if has_tips else 0):
        tip = element("title", _tip(run, profile, at, currency))
        place = {"x": x(at), "y": _TOP, "width": x(1) - x(0), "height": bottom - _TOP}
        parts.append(element("rect", tip, **place, class_="point-at"))
    return figure_svg(size, bottom + _FOOT, label, parts)


def _grid_line(x: Scale, y: float, words: str) -> list[str]:
    return [line(x.at_low, y, x.at_high, y, "grid"), text(words, x.at_low - 6, y + 4, "tick", "end")]


def _steps(values: Sequence[float], x: Scale, y: Scale) -> str:
    """Return the path of a step function."""
    changes = (at for at in range(1, len(values)) if values[at] != values[at - 1])
    middle = "".join(f"H{number(x(at))}V{number(y(values[at]))}" for at in changes)
    return f"M{number(x.at_low)} {number(y(values[0]))}{middle}H{number(x.at_high)}"


def _price_strip(prices: Sequence[float], currency: str, x: Scale, top: float) -> list[str]:
    """Draw the prices on a scale that includes 0; some may be negative."""
    low = -round_ticks(-min(prices), 2)[-1] if min(prices) < 0 else 0.0
    high = round_ticks(max(prices), 2)[-1] if max(prices) > 0 or not low else 0.0
    y = Scale(low, high, top + _PRICE_HEIGHT, top)
    parts: list[str] = [text(f"price, {currency} per kWh", 0, top - 12, "axis-name")]
    for tick in dict.fromkeys((low, high)):
        parts += _grid_line(x, y(tick), numeral(tick, 3))
    parts.append(line(x.at_low, y(0), x.at_high, y(0), "axis"))
    return [*parts, element("path", d=_steps(prices, x, y), class_="curve ink-refused")]


def _tip(run: Run, profile: LoadProfile, at: int, currency: str) -> str:
    words = [f"mean {power(profile.mean_w[at])}", f"peak {power(profile.peak_w[at])}"]
    words += [f"limit {power(profile.limit_w[at])}"] if profile.limit_w else []
    others = {
        "building": profile.building_w,
        "solar": profile.solar_w,
        "battery": profile.battery_w,
        "grid": profile.grid_w,
    }
    words += [f"{name} {power(values[at])}" for name, values in others.items() if values]
    words += [f"{currency} {numeral(profile.price[at], 3)}"] if profile.price else []
    return f"{run.clock(profile.start_ms + 1000 * at * profile.step_s)}: {', '.join(words)}"
