"""Samples of the nodes' counters of gossip messages, for the live view, and as older runs kept them in ``gossip.json``."""

import re
from bisect import bisect_left
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

import orjson

from sim.errors import MeasureError

Counters = Mapping[str, tuple[int, int]]
"""The number of messages that each running node has published, and received, since the node's start."""

_PUBLISHED = re.compile(r"^recarga_gossip_published_total (\S+)", re.MULTILINE)
_RECEIVED = re.compile(r"^recarga_gossip_heard_total\S* (\S+)", re.MULTILINE)


def counters_in(metrics: str) -> tuple[int, int]:
    """Return how many messages a node has published, and received, by its ``/metrics``."""
    published, received = (round(sum(map(float, metric.findall(metrics)))) for metric in (_PUBLISHED, _RECEIVED))
    return published, received


@dataclass(slots=True)
class GossipCounts:
    """The nodes' counters at rising times of the history."""

    at_s: list[float] = field(default_factory=list)
    counters: list[Counters] = field(default_factory=list)

    @classmethod
    def read(cls, path: Path) -> GossipCounts:
        """Read a run's samples; none if the run took none. Raises ``MeasureError``."""
        try:
            return cls(**orjson.loads(path.read_bytes())) if path.exists() else cls()
        except (ValueError, TypeError) as error:
            raise MeasureError(f"{path}: is damaged; the report can be built without this file") from error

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
