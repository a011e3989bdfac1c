"""Samples of the nodes' counters of gossip messages, which a run keeps in ``gossip.json``."""

from bisect import bisect_left
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

import orjson

from sim.errors import MeasureError
from sim.files import replace_file

Counters = Mapping[str, tuple[int, int]]
"""The number of messages that each running node has published, and received, since the node's start."""


@dataclass(slots=True)
class GossipCounts:
    """The nodes' counters at rising times of the history."""

    at_s: list[float] = field(default_factory=list)
    counters: list[Counters] = field(default_factory=list)

    @classmethod
    def read(cls, path: Path) -> "GossipCounts":
        """Read a run's samples; none if the run took none. Raises ``MeasureError``."""
        try:
            return cls(**orjson.loads(path.read_bytes())) if path.exists() else cls()
        except (ValueError, TypeError) as error:
            raise MeasureError(f"{path}: is damaged; the report can be built without this file") from error

    def write(self, path: Path) -> None:
        """Write the samples. Raises ``MeasureError``."""
        replace_file(path, orjson.dumps(self), MeasureError)

    def add(self, at_s: float, counters: Counters) -> None:
        """Add a sample."""
        self.at_s.append(at_s)
        self.counters.append(counters)

    def rates_at(self, at_s: float) -> dict[str, tuple[float, float]]:
        """Return the messages per second between the samples around a moment, for the nodes that ran all that time."""
        following = bisect_left(self.at_s, at_s)
        if not 0 < following < len(self.at_s):
            return {}
        period_s = self.at_s[following] - self.at_s[following - 1]
        before = self.counters[following - 1]
        after = self.counters[following]
        rates = {}
        for node_id in filter(before.__contains__, after):
            published = after[node_id][0] - before[node_id][0]
            received = after[node_id][1] - before[node_id][1]
            if min(published, received) >= 0:  # a restart resets the counters
                rates[node_id] = published / period_s, received / period_s
        return rates
