"""The Prometheus metrics of alerts, webhooks and disks."""

from collections import Counter
from collections.abc import Iterable

from prometheus_client.core import GaugeMetricFamily, Metric

from nodes.core.metrics import counter, gauge
from nodes.domain.alerts import AlertKind
from nodes.features.alerts.conditions import Space
from nodes.features.alerts.monitor import AlertMonitor


def alert_metrics(monitor: AlertMonitor) -> Iterable[Metric]:
    """Return the present values of the metrics."""
    yield from _space_metrics(monitor.space)
    alerts = GaugeMetricFamily("recarga_alerts", "Open alerts", labels=["kind"])
    counts = Counter(alert.kind for alert in monitor.open_alerts())
    webhooks = monitor.webhooks
    for kind in AlertKind:
        alerts.add_metric([kind], counts[kind])
    yield alerts
    waiting = sum(len(outbox.messages) for outbox in webhooks.receivers.values())
    yield gauge("recarga_webhooks_waiting", "Webhook messages that their receivers have not confirmed", waiting)
    yield counter("recarga_webhooks_dropped", "Webhook messages that were given up", webhooks.dropped)


def _space_metrics(space: Space) -> Iterable[Metric]:
    free = GaugeMetricFamily("recarga_disk_free_bytes", "Free space on the disk of a folder", labels=["folder"])
    size = GaugeMetricFamily("recarga_disk_size_bytes", "Size of the disk of a folder", labels=["folder"])
    for name, disk in space.disks.items():
        free.add_metric([name], disk.free_bytes)
        size.add_metric([name], disk.total_bytes)
    yield from (free, size)
    if space.database_bytes is not None:
        yield gauge("recarga_database_bytes", "Size of the database, with SQLite's log", space.database_bytes)
