"""Low charts of the drivers, and of each node's CPU, memory, queues, views and membership, on a load report's time axis."""

from collections.abc import Mapping, Sequence
from math import ceil

from markupsafe import Markup

from sim.measure.actors import SharedSuspicion
from sim.report.actors import suspicion_words
from sim.report.figures.canvas import (
    NARROW,
    WIDE,
    Scale,
    Size,
    element,
    fault_bands,
    fault_flags,
    figure_svg,
    joined,
    step_curve,
    text,
)
from sim.report.figures.chart import Chart
from sim.report.figures.over_time import LEFT, RIGHT, clock_axis, strip_figure
from sim.report.model import Report
from sim.util.wording import numeral

_INKS = ("p50", "p99", "p95", "unknown", "unavailable")
"""The colours of a chart's lines, named by their other uses. Of more nodes, only those with the highest values are drawn."""
_HEIGHT = 70.0
_FILLS = {"suspect": "fill-refused", "dead": "fill-unavailable"}
_SUSPECTED_MAX = 12
_ROW_HEIGHT = 30.0
_BAR_HEIGHT = 12.0
_TOP = 22.0
_FOOT = 40.0

Series = Mapping[str, Sequence[float | None]]


def node_strips(report: Report, span_s: float) -> list[Chart]:
    """Return the charts that have something to show."""
    strips = []

    def add(title: str, unit: str, series: Series, step_s: float) -> None:
        highest = {name: max(filter(None, values), default=0) for name, values in series.items()}
        drawn = sorted(series, key=lambda name: -highest[name])[: len(_INKS)]
        if len(drawn) < len(series):
            title += f" (highest {len(drawn)} of {len(series)})"
        strips.append(strip(report, title, unit, {n: series[n] for n in series if n in drawn}, step_s, span_s))

    if (active := report.active_drivers) is not None:
        add("Active drivers", "drivers", {"in a visit": active.visiting, "users": active.users}, active.step_s)
    if (usage := report.usage) is not None:
        nodes = usage.nodes.items()
        cpu = {node_id: [share and 100 * share for share in node.cpu_share] for node_id, node in nodes}
        add("CPU of each node", "% of a core", cpu, usage.step_s)
        add("Memory of each node", "MB", {node_id: node.memory_mb for node_id, node in nodes}, usage.step_s)
        waiting = {node_id: node.admission_max for node_id, node in nodes}
        add("Requests waiting for admission at each node", "most at once", waiting, usage.step_s)
        lengths = {node_id: node.mailbox_max for node_id, node in nodes}
        if any((length or 0) > 1 for series in lengths.values() for length in series):  # one message waits for none
            add("Longest mailbox of each node", "most at once", lengths, usage.step_s)
    if (gossip := report.gossip) is not None:
        title = (
            f"MQTT messages of all nodes, {numeral(gossip.mean_per_s, 3)} a second in the mean, both curves together"
        )
        add(title, "per second", {"published": gossip.published, "received": gossip.received}, gossip.step_s)
    if (actors := report.actors) is not None:
        add("The oldest change that each node's view lacked", "ms", actors.stalest_ms, actors.step_s)
        strips.append(_membership(report, actors.suspicions, span_s))
    return list(filter(None, strips))


def strip(report: Report, title: str, unit: str, series: Series, step_s: float, span_s: float) -> Chart | None:
    """Return a low chart with a curve for each series; None if all values are 0 or missing."""
    shown = {name: values[: ceil(span_s / step_s)] for name, values in series.items() if values}
    known = [value for values in shown.values() for value in values if value]
    if not known:
        return None

    def draw(x: Scale, y: Scale) -> list[str]:
        return [step_curve(values, step_s, x, y, ink) for values, ink in zip(shown.values(), _INKS, strict=False)]

    label = f"{title} over time; the highest value is {max(known):,.0f} ({unit})."
    drawings = (strip_figure(report, size, label, known, unit, draw, ",g", span_s, _HEIGHT) for size in (WIDE, NARROW))
    return Chart(title, [(f"fill-{ink}", name) for name, ink in zip(shown, _INKS, strict=False)], joined(drawings))


def _membership(report: Report, suspicions: Sequence[SharedSuspicion], span_s: float) -> Chart | None:
    """Return the chart with a row for each node that others didn't hold to be alive."""
    suspected = list(dict.fromkeys(suspicion.node for suspicion in suspicions))
    if not suspected:
        return None
    rows = sorted(suspected[:_SUSPECTED_MAX], key=lambda node_id: (len(node_id), node_id))
    title = "Membership: when others held a node to be suspect or dead"
    if len(rows) < len(suspected):
        title += f" (first {len(rows)} of {len(suspected)})"
    legend = [(_fill(state), state) for state in dict.fromkeys(suspicion.state for suspicion in suspicions)]
    return Chart(title, legend, joined(_rows_figure(report, size, rows, suspicions, span_s) for size in (WIDE, NARROW)))


def _rows_figure(
    report: Report, size: Size, rows: Sequence[str], suspicions: Sequence[SharedSuspicion], span_s: float
) -> Markup:
    x = Scale(0, span_s, LEFT, size.width - RIGHT)
    bottom = _TOP + len(rows) * _ROW_HEIGHT + 6
    parts: list[str] = [fault_bands(report.faults, x, _TOP, bottom), fault_flags(report.faults, x, _TOP - 5)]
    bar_tops = {node_id: _TOP + row * _ROW_HEIGHT - _BAR_HEIGHT for row, node_id in enumerate(rows, 1)}
    for node_id, top in bar_tops.items():
        parts.append(text(node_id, x.at_low, top - 4, "tick"))
        parts.append(_bar(x, 0, min(span_s, report.load_s), top, "track"))
    for suspicion in suspicions:
        if suspicion.node in bar_tops:
            until_s = min(span_s, report.load_s if suspicion.until_s is None else suspicion.until_s)
            title = element("title", suspicion_words(report, suspicion))
            parts.append(_bar(x, suspicion.from_s, until_s, bar_tops[suspicion.node], _fill(suspicion.state), title))
    run = report.run
    parts.append(clock_axis(run.axis_start, Scale(0, span_s * run.scale, x.at_low, x.at_high), bottom, scale=run.scale))
    return figure_svg(size, bottom + _FOOT, "Membership over time. The table below says who suspected whom.", parts)


def _bar(x: Scale, from_s: float, until_s: float, top: float, class_: str, *children: str) -> Markup:
    width = max(2.0, x(until_s) - x(from_s))
    return element("rect", *children, x=x(from_s), y=top, width=width, height=_BAR_HEIGHT, class_=class_)


def _fill(state: str) -> str:
    return _FILLS.get(state, "fill-neutral")
