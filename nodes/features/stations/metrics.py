"""The Prometheus metrics of stations."""

from collections.abc import Iterable

from prometheus_client.core import Metric

from nodes.core.metrics import gauge
from nodes.features.stations.registry import StationRegistry


def station_metrics(registry: StationRegistry) -> Iterable[Metric]:
    """Return the metrics as they are now."""
    reports = (report for station in registry.stations.values() for report in station.unassigned)
    yield gauge(
        "recarga_unassigned_reports",
        "Readings and stops of charging stations that fit no charge, and that no operator has dismissed",
        sum(report.bill_id is None for report in reports),
    )
