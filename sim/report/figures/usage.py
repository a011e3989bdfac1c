"""Charts of the active drivers, of each node's CPU and memory, and of gossip, on the time axis of a load report."""

from collections.abc import Mapping, Sequence
from math import ceil

from markupsafe import Markup

from sim.report.figures.canvas import NARROW, WIDE, Scale, joined, step_curve
from sim.report.figures.over_time import strip_figure
from sim.report.model import Report
from sim.util.wording import numeral

_INKS = ("p50", "p99", "p95", "unknown", "unavailable")
"""The colours of a chart's lines, named by their other uses. Of more nodes, only the busiest are drawn."""
_HEIGHT = 70.0

Series = Mapping[str, Sequence[float | None]]
Strip = tuple[str, list[tuple[str, str]], Markup]
"""A chart's title, its legend and its drawing."""


def usage_strips(report: Report, span_s: float) -> list[Strip]:
    """Return the charts of which the run has figures."""
    strips = []
    if (active := report.active_drivers) is not None:
        drivers = {"in a visit": active.visiting, "users": active.users}
        strips.append(_strip(report, "Active drivers", "drivers", drivers, active.step_s, span_s))
    if (usage := report.usage) is not None:
        busiest = sorted(usage.nodes, key=lambda node_id: -(usage.nodes[node_id].peak_cpu_share or 0))[: len(_INKS)]
        nodes = {node_id: node for node_id, node in usage.nodes.items() if node_id in busiest}
        whose = "each node" if len(nodes) == len(usage.nodes) else f"the {len(nodes)} busiest nodes"
        cpu = {node_id: [share and 100 * share for share in node.cpu_share] for node_id, node in nodes.items()}
        memory = {node_id: node.memory_mb for node_id, node in nodes.items()}
        strips.append(_strip(report, f"CPU of {whose}", "% of a core", cpu, usage.step_s, span_s))
        strips.append(_strip(report, f"Memory of {whose}", "MB", memory, usage.step_s, span_s))
    stalest = {"stalest view": [None if age_ms < 0 else age_ms for age_ms in report.staleness.worst_ms]}
    title = "Staleness of the views of other nodes' points"
    strips.append(_strip(report, title, "ms", stalest, report.timeline.bucket_s, span_s))
    if (gossip := report.gossip) is not None:
        messages = {"published": gossip.published, "received": gossip.received}
        title = f"MQTT messages of all nodes, {numeral(gossip.mean_per_s, 3)} a second on average"
        strips.append(_strip(report, title, "per second", messages, gossip.step_s, span_s))
    return [strip for strip in strips if strip is not None]


def _strip(report: Report, title: str, unit: str, series: Series, step_s: float, span_s: float) -> Strip | None:
    shown = {name: values[: ceil(span_s / step_s)] for name, values in series.items() if values}
    known = [value for values in shown.values() for value in values if value]
    if not known:
        return None

    def draw(x: Scale, y: Scale) -> list[str]:
        return [step_curve(values, step_s, x, y, ink) for values, ink in zip(shown.values(), _INKS, strict=False)]

    label = f"{title} over time, at most {max(known):,.0f} {unit}."
    drawings = (strip_figure(report, size, label, known, unit, draw, ",g", span_s, _HEIGHT) for size in (WIDE, NARROW))
    return title, [(f"fill-{ink}", name) for name, ink in zip(shown, _INKS, strict=False)], joined(drawings)
