"""Counts the requests that were lost to their senders: no attempt got a decision."""

from collections.abc import Iterable
from dataclasses import dataclass

from sim.measure.columns import Operations, Outcome
from sim.measure.conclusion import Conclusion
from sim.measure.request_table import CROWD
from sim.util.wording import count


@dataclass(frozen=True, slots=True)
class NeverDecided(Conclusion):
    """The requests during faults that got no decision after all retries. A request and its retries count once."""

    count: int
    of: int
    """Number of requests with an attempt that was under way during a fault."""
    reads: int
    """Number of searches and other reads among the requests that were never decided. A search has no retries."""
    drivers: int
    """Number of drivers with a change that was never decided."""

    @property
    def words(self) -> str:
        """The figures as a sentence."""
        requests = f"of the {count(self.of, 'request')} during faults"
        if not self.count:
            return f"Each {requests} was decided, at the latest by a retry."
        changes = self.count - self.reads
        parts = [f"{count(changes, 'change')} of {count(self.drivers, 'driver')}" if changes else "no change"]
        parts += [count(self.reads, "search or read", "searches or reads")] if self.reads else []
        verb = "was" if self.count == 1 else "were"
        return f"{self.count:,} {requests} {verb} never decided, after all retries: {', and '.join(parts)}."


def never_decided(operations: Operations, rows: Iterable[int]) -> NeverDecided:
    """Follow the attempts in ``rows`` to the last attempt of each request, and count the requests without a decision."""
    retry = {earlier: row for row, earlier in operations.retry_of.items()}
    last_rows = set(rows)
    while retried := last_rows & retry.keys():
        last_rows = (last_rows - retried) | {retry[row] for row in retried}
    lost = [row for row in last_rows if operations.outcome[row] > Outcome.REFUSED and row not in operations.learned_ns]
    changes = [row for row in lost if operations.function[row] != operations.functions.get("read")]
    vehicles = {operations.vehicle[row] for row in changes if operations.vehicle[row] >= 0}
    of_crowds = sum(operations.vehicle_class[row] == operations.classes.get(CROWD) for row in changes)
    return NeverDecided(len(lost), len(last_rows), len(lost) - len(changes), len(vehicles) + of_crowds)
