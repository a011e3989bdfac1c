"""The chart of the state of charge of a site's own vehicles, with a row for each vehicle."""

from markupsafe import Markup

from sim.measure.site_power.own_vehicles import ChargeCurve, OwnVehicles
from sim.report.figures.canvas import Scale, Size, element, figure_svg, line, number, text
from sim.report.figures.over_time import clock_axis
from sim.report.model import Run
from sim.report.wording import moment

_TOP = 20.0
_LEFT = 70.0
_RIGHT = 44.0
_FOOT = 26.0
_ROW = 24.0
_GAP = 6.0
_NAME_CHARS = 9
_LOW_SOC = 0.1


def charge_figure(run: Run, own: OwnVehicles, size: Size, label: str) -> Markup:
    """Draw each vehicle from empty to full, with its lowest state of charge on the right."""
    x = Scale(0, max(1.0, (own.until_ms - own.from_ms) / 1000), _LEFT, size.width - _RIGHT)
    parts: list[str] = [text("lowest", size.width, 12, "axis-name", "end")]
    bottom = _TOP - _GAP
    for curve in own.curves:
        bottom += _GAP + _ROW
        name = curve.vehicle if len(curve.vehicle) <= _NAME_CHARS else f"…{curve.vehicle[1 - _NAME_CHARS :]}"
        parts += [
            line(x.at_low, bottom - _ROW, x.at_high, bottom - _ROW, "grid"),
            _area(curve, own.from_ms, x, Scale(0, 1, bottom, bottom - _ROW)),
            text(name, _LEFT - 6, bottom - 8, "tick", "end"),
            text(f"{curve.lowest_soc * 100:.0f} %", size.width, bottom - 8, "tick", "end"),
        ]
    parts.append(clock_axis(moment(own.from_ms, run.zone), x, bottom))
    return figure_svg(size, bottom + _FOOT, label, parts)


def _area(curve: ChargeCurve, from_ms: int, x: Scale, y: Scale) -> str:
    if not curve.points:
        return ""
    places = [(number(x((at_ms - from_ms) / 1000)), number(y(soc))) for at_ms, soc in curve.points]
    outline = "".join(f"L{across} {up}" for across, up in places)
    fill = "fill-unavailable" if curve.lowest_soc < _LOW_SOC else "fill-charging"
    path = f"M{places[0][0]} {number(y(0))}{outline}V{number(y(0))}Z"
    return element("path", element("title", curve.vehicle), d=path, class_=fill)
