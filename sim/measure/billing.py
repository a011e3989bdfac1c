"""Amounts billed to drivers, in runs of every mode."""

from collections.abc import Iterator, Sequence

from sim.measure.databases import NodeDatabase, Sale
from sim.measure.intervals import Interval

__all__ = ["KINDS", "Sale", "sales_of", "share_within"]

KINDS = ("energy", "time", "idle", "start", "reservation", "limit", "refund")
"""Kinds of item on a bill. ``limit`` is the amount that a tariff's minimum or maximum price adds or takes off."""


def sales_of(databases: Sequence[NodeDatabase]) -> Iterator[Sale]:
    """Yield all bills and credits. A session without a bill counts with its cost, as energy without tax."""
    for database in databases:
        yield from database.bills
        for point_id, started_ms, ended_ms, _, cost, currency, _, is_billed in database.sessions:
            if not is_billed:
                yield Sale(point_id, started_ms, ended_ms, currency, cost, cost, {"energy": (cost, cost)})


def share_within(sale: Sale, span: Interval) -> float:
    """Return the share of a sale that falls into ``span``, 0 to 1."""
    from_ms = sale.from_ms
    until_ms = span[1] if sale.until_ms is None else sale.until_ms
    if until_ms <= from_ms:
        return float(span[0] <= from_ms < span[1])
    return max(0, min(until_ms, span[1]) - max(from_ms, span[0])) / (until_ms - from_ms)
