"""The Prometheus metrics of bills."""

from collections.abc import Iterable

from prometheus_client.core import CounterMetricFamily, Metric

from nodes.core.metrics import gauge
from nodes.domain.billing.bill import BillCause
from nodes.features.billing.issuer import BillIssuer


def bill_metrics(issuer: BillIssuer) -> Iterable[Metric]:
    """Return the present values of the metrics."""
    bills = CounterMetricFamily("recarga_bills", "Bills issued, without credits", labels=["cause"])
    for cause in BillCause:
        bills.add_metric([cause], issuer.issued[cause])
    yield bills
    yield gauge("recarga_bills_due", "Sessions that are over and wait for their bill", len(issuer.due))
    yield gauge(
        "recarga_bills_failed",
        "Sessions that have no bill because of an error, which the log shows; the next start tries again",
        len(issuer.failed),
    )
