"""Writes the result of a search: ``capacity.json``, and ``capacity.html`` in the style of a sweep's page."""

from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass
from importlib.resources import files
from math import log10
from pathlib import Path

import orjson
from markupsafe import Markup

from sim.errors import ExperimentError
from sim.records.files import replace_file
from sim.report import wording
from sim.report.figures.canvas import Scale, element, figure_svg, line, log_bounds, log_ticks, number, round_ticks, text
from sim.scenario.limits.parser import parse_limit
from sim.scenario.limits.terms import Figure
from sim.studies.capacity.answer import CAUSE_WORDS, bracket, counted
from sim.studies.capacity.model import CapacityReport, Step
from sim.studies.experiments.figures import PANEL, key, marker
from sim.studies.experiments.page import page_environment, style_of_pages
from sim.util.wording import figure, milliseconds, numeral, percent, share

JSON_FILE = "capacity.json"
HTML_FILE = "capacity.html"
_HEIGHT = 250.0
_TOP = 30.0
_LEFT = 52.0
_RIGHT = 20.0
_FOOT = 42.0
_FASTEST_MS = 0.1

Curves = dict[str, Callable[[Step], float | None]]


@dataclass(frozen=True, slots=True)
class _Chart:
    """Description of a chart of figures over the offered rate."""

    title: str
    meaning: str
    unit: str
    curves: Curves
    is_logarithmic: bool = False
    top: float | None = None


_CHARTS = (
    _Chart(
        "Goodput",
        "Requests that got a decision, also a refusal. It follows the diagonal while the nodes keep up.",
        "per s",
        {"goodput": lambda step: step.goodput_per_s, "errors": lambda step: step.error_share * step.offered_per_s},
    ),
    _Chart(
        "Latency",
        "From when a request was due to its response, on a logarithmic scale.",
        "ms",
        {"p99": lambda step: step.p99_ms, "median": lambda step: step.p50_ms},
        is_logarithmic=True,
    ),
    _Chart(
        "CPU",
        "Share of the time in which a process computed, or waited for a core.",
        "%",
        {
            "busiest node": lambda step: None if step.busy.node is None else 100 * step.busy.node,
            "load generator": lambda step: None if step.busy.generator is None else 100 * step.busy.generator,
            "broker": lambda step: None if step.busy.broker is None else 100 * step.busy.broker,
        },
        top=100,
    ),
)


def write_capacity(report: CapacityReport, folder: Path) -> None:
    """Write both files, each atomically. Raises ``ExperimentError``."""
    replace_file(folder / JSON_FILE, orjson.dumps(asdict(report), option=orjson.OPT_INDENT_2), ExperimentError)
    replace_file(folder / HTML_FILE, _render(report).encode(), ExperimentError)


def _render(report: CapacityReport) -> str:
    environment = page_environment("sim.studies.capacity")
    environment.filters |= {"figure": figure, "milliseconds": milliseconds, "share": lambda part: share(part, 1)}
    steps = counted(report.steps)
    knee = None if report.capacity.requests_per_s is None else bracket(steps)[0]
    panels = []
    for chart in _CHARTS:
        curves = {name: of for name, of in chart.curves.items() if any(of(step) for step in steps)}
        if curves:
            legend = [(key(at), name) for at, name in enumerate(curves)]
            panels.append((chart, legend, _draw(chart, curves, steps, knee)))
    page = environment.get_template("capacity.html").render(
        report=report,
        style=style_of_pages() + _own_style(),
        script=Markup((files("sim.report") / "assets" / "report.js").read_text(encoding="utf-8")),  # noqa: S704 - ours
        panels=panels,
        knee=knee,
        mix="" if knee is None else _mix(knee),
        causes=CAUSE_WORDS,
    )
    return wording.visible(page)


def _own_style() -> Markup:
    return Markup((files("sim.studies.capacity") / "assets" / "capacity.css").read_text(encoding="utf-8"))  # noqa: S704 - ours


def _mix(step: Step) -> str:
    """Return the shares of the kinds of request."""
    total = sum(step.requests.values())
    return ", ".join(f"{percent(n / total, 2)} {wording.request_name(kind)}" for kind, n in step.requests.items())


def _draw(chart: _Chart, curves: Curves, steps: Sequence[Step], knee: Step | None) -> Markup:
    """Draw the axes, the knee, and each curve with a marker per step."""
    steps = sorted(steps, key=lambda step: step.offered_per_s)
    rates = round_ticks(steps[-1].offered_per_s, 5)
    x = Scale(0, rates[-1], _LEFT, PANEL.width - _RIGHT)
    values = [value for of in curves.values() for step in steps if (value := of(step)) is not None]
    is_goodput = "goodput" in chart.curves
    bounds = _p99_bounds(steps[0]) if "p99" in curves else []
    ticks, y = _vertical(chart, [*values, *bounds, *([rates[-1]] if is_goodput else [])])
    bottom = _HEIGHT - _FOOT
    parts = [
        text(chart.unit, _LEFT - 6, 12, "axis-name", "end"),
        text("offered requests a second", x.at_high, bottom + 35, "axis-name", "end"),
        line(x.at_low, bottom, x.at_high, bottom, "axis"),
    ]
    for tick in ticks:
        parts.append(line(x.at_low, y(tick), x.at_high, y(tick), "grid"))
        parts.append(text(numeral(tick), x.at_low - 8, y(tick) + 4, "tick", "end"))
    for rate in rates:
        parts.append(line(x(rate), bottom, x(rate), bottom + 4, "axis"))
        parts.append(text(numeral(rate), x(rate), bottom + 18, "tick", "middle"))
    if is_goodput:
        parts.append(line(x(0), y(0), x(rates[-1]), y(rates[-1]), "even"))
    for bound in bounds:
        parts.append(line(x.at_low, y(bound), x.at_high, y(bound), "limit"))
        parts.append(text("limit of p99", x.at_low + 4, y(bound) - 5, "limit-name"))
    if knee is not None:
        at = x(knee.offered_per_s)
        parts += [
            line(at, _TOP - 8, at, bottom, "mark"),
            text("capacity", min(at, x.at_high - 10), 16, "mark-name", "middle"),
        ]
    for order, (name, of) in enumerate(curves.items()):
        spots = [(step, value) for step in steps if (value := of(step)) is not None]
        path = "L".join(f"{number(x(step.offered_per_s))} {number(y(value))}" for step, value in spots)
        parts.append(element("path", d=f"M{path}", class_=f"curve series-{order}"))
        for step, value in spots:
            left = x(step.offered_per_s)
            top = y(value)
            tooltip = element("title", f"{figure(step.offered_per_s)} offered: {name} {figure(value)} {chart.unit}")
            parts += [marker(order, left, top), element("circle", tooltip, cx=left, cy=top, r=10.0, class_="point-at")]
    return figure_svg(PANEL, _HEIGHT, f"{chart.title} over the offered rate; the table of steps has the figures", parts)


def _p99_bounds(step: Step) -> list[float]:
    """Return the bounds of the limits on the p99 of all requests."""
    p99 = Figure("latency_ms", function="p99")
    return [limit.bound for limit in step.limits if limit.bound and parse_limit(limit.limit).left == p99]


def _vertical(chart: _Chart, values: Sequence[float]) -> tuple[list[float], Callable[[float], float]]:
    """Return the ticks of the vertical axis, and its scale."""
    if not chart.is_logarithmic:
        ticks = round_ticks(chart.top or max(values), 5)
        return ticks, Scale(0, ticks[-1], _HEIGHT - _FOOT, _TOP)
    low, high = log_bounds(max(_FASTEST_MS, min(values)), max(values))
    scale = Scale(log10(low), log10(high), _HEIGHT - _FOOT, _TOP)
    return log_ticks(low, high), lambda value: scale(log10(max(low, value)))
