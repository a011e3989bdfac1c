"""The Prometheus metrics of the archive."""

from collections.abc import Iterable

from prometheus_client.core import CounterMetricFamily, Metric

from nodes.core.metrics import gauge
from nodes.features.history.archiver import Archiver


def archive_metrics(archiver: Archiver) -> Iterable[Metric]:
    """Return the metrics as they are now."""
    rows = CounterMetricFamily("recarga_archived_rows", "Rows that were archived and removed", labels=["table"])
    for table in ("journal", "reading", "station_event"):
        rows.add_metric([table], archiver.removed[table])
    yield rows
    text = "For how long the oldest history in the database has been due for the archive"
    yield gauge("recarga_archive_backlog_seconds", text, archiver.backlog_s)
