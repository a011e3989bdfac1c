"""The Prometheus metrics of trips."""

from collections.abc import Iterable

from prometheus_client.core import Metric

from nodes.core.metrics import gauge
from nodes.features.trips.service import Trips


def trip_metrics(trips: Trips) -> Iterable[Metric]:
    """Return the metrics as they are now."""
    yield gauge(
        "recarga_trips_under_way",
        "Trips coordinated here that are undecided, or whose decision an owner has not acknowledged",
        len(trips.coordinator),
    )
    yield gauge(
        "recarga_stops_in_doubt",
        "Prepared stops at own points whose trip's decision is not known here",
        len(trips.in_doubt),
    )
