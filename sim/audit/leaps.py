"""What the audit knows of the nodes' clocks: the true time of events, and when a node may hold overdue bookings.

A node holds bookings after a leap forward of its clock, and after a time off. A held booking stays in force although it is
overdue, and ends only in the transaction in which another booking takes its time.
"""

from collections.abc import Iterator, Mapping
from itertools import pairwise, takewhile
from math import inf

from sim.audit.databases import Database
from sim.audit.point_model import Anomaly, PointLog
from sim.audit.rows import Event, ReservationRow, SessionRow
from sim.audit.run_metadata import RunMetadata

_TIME_OFF_MS = 240_000
"""Shortest silence before a start that a node may take for five minutes off. It stores its time once a minute."""
_HOLD_MS = 660_000
"""Longest silent hold: ten minutes, and the time until the node's next check."""
_DAY_MS = 86_400_000


class Clocks:
    """The clocks of a run's nodes. A *true* time has the constant skew of its node, but no jump and no drift."""

    def __init__(self, metadata: RunMetadata, databases: Mapping[str, Database]) -> None:
        self._metadata = metadata
        self.holds = {node_id: list(self._holds(database)) for node_id, database in databases.items()}
        """The periods of true time in which each node may hold overdue bookings."""

    def true_ms(self, event: Event) -> int:
        """Return when an event was truly written. A virtual run records that time if a fault changes a clock."""
        return self._metadata.true_times_ms.get(f"{event.node} {event.epoch} {event.ver}", event.at_ms)

    def time_ns(self, node_id: str, true_ms: float) -> float:
        """Convert a node's true time to the time of a virtual run's history."""
        return self._metadata.end_ns + (true_ms - self._metadata.clocks_ms.get(node_id, 0)) * 1e6

    def written_ns(self, event: Event) -> float:
        """Return when an event was written, in the time of a virtual run's history."""
        return self.time_ns(event.node, self.true_ms(event))

    def may_hold(self, event: Event) -> bool:
        """Whether the node may have held overdue bookings when it wrote an event."""
        return any(from_ms <= self.true_ms(event) <= until_ms for from_ms, until_ms in self.holds.get(event.node, ()))

    def is_left_in_future(self, log: PointLog | None, row: ReservationRow | SessionRow) -> bool:
        """Whether a booking had ended when the clock leapt back to before its end. Later bookings may overlap its dates."""
        if log is None or not self._metadata.leaps(log.events[0].node):
            return False
        end_ms = row.released_ms if isinstance(row, ReservationRow) else row.ended_ms
        return any(later.seq > row.seq and later.at_ms < (end_ms or 0) for later in log.events)

    def is_explained(self, log: PointLog, anomaly: Anomaly) -> bool:
        """Whether an anomaly is only a held booking that is overdue, or that gives way to another booking."""
        if anomaly.kind not in ("no-show", "overlap", "charge-cut-short") or not self.may_hold(anomaly.event):
            return False
        later = (event.data for event in same_transaction(log, anomaly.event) if event.seq > anomaly.event.seq)
        ended = (
            data.get("reservation_id") for data in later if data.get("reason") in ("point-unavailable", "window-over")
        )
        return anomaly.kind != "overlap" or anomaly.subjects[0] in ended

    def _holds(self, database: Database) -> Iterator[tuple[float, float]]:
        origin_ms = -self.time_ns(database.node.id, 0) / 1e6
        for leap in self._metadata.leaps(database.node.id):  # until the operator confirms the clock, after all faults
            yield origin_ms + leap.time_ns / 1e6 - 1_000, origin_ms + (self._metadata.confirmed_ns or inf) / 1e6
        until_ms = 0
        for last, first in pairwise(database.journal):
            if first.epoch != last.epoch:
                off_ms = first.at_ms - last.at_ms
                if off_ms >= _TIME_OFF_MS or self.true_ms(last) < until_ms:  # a restart renews a hold
                    until_ms = max(until_ms, self.true_ms(first) + _HOLD_MS + (_DAY_MS if off_ms > _DAY_MS else 0))
                    yield self.true_ms(first), until_ms


def same_transaction(log: PointLog, event: Event) -> list[Event]:
    """Return the events that a point has written together with an event."""
    place = log.events.index(event)

    def is_together(other: Event) -> bool:
        return (other.epoch, other.at_ms) == (event.epoch, event.at_ms)

    return [*takewhile(is_together, reversed(log.events[:place])), *takewhile(is_together, log.events[place:])]
