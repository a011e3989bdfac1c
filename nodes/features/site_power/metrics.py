"""The Prometheus metrics of sites' power."""

from collections import Counter
from collections.abc import Iterable

from prometheus_client.core import GaugeMetricFamily, Metric

from nodes.features.site_power.service import PowerControl
from nodes.features.site_power.status import PointState


def site_metrics(control: PowerControl) -> Iterable[Metric]:
    """Return the metrics as they are now."""
    power = GaugeMetricFamily(
        "recarga_site_watts", "A site's limit, and the power that is counted and measured", labels=["site", "what"]
    )
    points = GaugeMetricFamily("recarga_site_points", "Points of a site", labels=["site", "state"])
    problems = GaugeMetricFamily("recarga_site_problems", "Problems that a site's state lists", labels=["site"])
    for site_id in sorted(control.controllers):
        state = control.state(site_id)
        for what in ("limit", "counted", "measured"):
            power.add_metric([site_id, what], state[f"{what}_w"])
        counts = Counter(point["state"] for point in state["points"])
        for point_state in PointState:
            points.add_metric([site_id, point_state], counts[point_state])
        problems.add_metric([site_id], len(state["problems"]))
    return power, points, problems
