"""The strategy ``none``: reservations without any concurrency control.

The strategy demonstrates the resulting double bookings, and their detection by the audit.
"""

from collections.abc import Sequence
from random import Random
from unittest.mock import patch

from nodes.config import Limits
from nodes.domain.calendar import Calendar
from nodes.ports import Loader, Recovered, Store
from nodes.store.journal import Journal
from sim.worlds.virtual.store import VirtualStore
from sim.worlds.virtual.strategies.attempts import Attempts
from sim.worlds.virtual.strategies.built_in import unlocked
from sim.worlds.virtual.strategies.overlapping import Overlapping


class Unserialised(Attempts):
    """Reads, decides and writes without locks or version checks."""

    def __init__(self, store: Store, journal: Journal, limits: Limits) -> None:
        super().__init__(store, journal, limits, strategy=unlocked, rng=Random(0))  # noqa: S311 - never drawn from


class UnserialisedStore(VirtualStore):
    """Opens a database that has double bookings, so that a node can be restarted. A real node refuses to."""

    def open(self, now_ms: int, loaders: Sequence[Loader]) -> Recovered:
        """Open the database without checking for overlaps, and give each point an ``Overlapping`` calendar."""
        with patch.object(Calendar, "from_sorted", lambda _entries: Calendar()):
            recovered = super().open(now_ms, loaders)
        for point in recovered.points.values():
            point.calendar = Overlapping(point.reservations, point.overdue)
        return recovered
