"""Samples of the nodes' counters of gossip messages, which a run keeps in ``gossip.json``."""

import re
from bisect import bisect_left, bisect_right
from collections.abc import Mapping
from dataclasses import dataclass, field
from math import ceil
from pathlib import Path

import orjson

from sim.errors import MeasureError
from sim.records.files import replace_file

Counters = Mapping[str, tuple[int, int]]
"""The number of messages that each running node has published, and received, since the node's start."""

_PUBLISHED = re.compile(r"^recarga_gossip_published_total (\S+)", re.MULTILINE)
_RECEIVED = re.compile(r"^recarga_gossip_heard_total\S* (\S+)", re.MULTILINE)


def counters_in(metrics: str) -> tuple[int, int]:
    """Return how many messages a node has published, and received, by its ``/metrics``."""
    published, received = (round(sum(map(float, metric.findall(metrics)))) for metric in (_PUBLISHED, _RECEIVED))
    return published, received


@dataclass(frozen=True, slots=True)
class GossipRates:
    """The MQTT messages per second that all nodes together published, and received, in each step of the load."""

    step_s: float
    """Length of a step, in the history's time. A step has None if no samples surround it."""
    published: list[float | None]
    received: list[float | None]
    mean_per_s: float
    """Mean of the published and the received messages together, which is the broker's load."""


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

    def mean_rates(self, from_s: float, until_s: float) -> tuple[float, float] | None:
        """Return the messages per second that all nodes published, and received, in a period; None without samples."""
        covered_s = published = received = 0.0
        first = max(1, bisect_right(self.at_s, from_s))
        for following in range(first, min(len(self.at_s), bisect_left(self.at_s, until_s) + 1)):
            overlap_s = min(until_s, self.at_s[following]) - max(from_s, self.at_s[following - 1])
            covered_s += overlap_s
            for node_published, node_received in self.rates_at(self.at_s[following]).values():
                published += node_published * overlap_s
                received += node_received * overlap_s
        return (published / covered_s, received / covered_s) if covered_s > 0 else None

    def over_time(self, load_s: float, step_s: float) -> GossipRates | None:
        """Return the rates during a load; None if no node has received a message."""
        mean = self.mean_rates(0, load_s)
        if mean is None or not mean[1]:
            return None
        steps = [self.mean_rates(step * step_s, (step + 1) * step_s) for step in range(ceil(load_s / step_s))]
        published, received = ([rates and round(rates[side], 2) for rates in steps] for side in (0, 1))
        return GossipRates(step_s, published, received, sum(mean))
