"""The record of the nodes over time, as the run's ``steps.json`` holds it: CPU, memory, gossip, queues and suspicions.

All series share one grid of steps, which covers the load. Only the busy times go on afterwards. Times are the history's.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from math import ceil, inf
from pathlib import Path
from statistics import fmean

import orjson
from pydantic import TypeAdapter, ValidationError

from sim.errors import MeasureError
from sim.measure.gossip_counts import GossipCounts
from sim.measure.throughput import grid_step_s
from sim.records.files import replace_file


def step_ends_s(load_s: float, step_s: float) -> list[float]:
    """Return when each step ends. The last step takes the remainder, because a very short step would be all noise."""
    return [*(step * step_s for step in range(1, round(load_s / step_s))), load_s]


@dataclass(slots=True)
class NodeUsage:
    """The usage of one node's process, without its writer process. A step has None if the process gave no figures."""

    cpu_share: list[float | None] = field(default_factory=list)
    """Share of one core in each step."""
    memory_mb: list[float | None] = field(default_factory=list)
    """Resident memory at the end of each step; None in virtual time."""
    last_start: int = 0
    """The first step of the node's latest process."""
    published: list[float | None] = field(default_factory=list)
    """MQTT messages per second that the node published in each step."""
    received: list[float | None] = field(default_factory=list)
    """MQTT messages per second that the node received in each step."""
    admission_max: list[int | None] = field(default_factory=list)
    """The most requests that waited for admission, and so before the mailboxes, in each step."""
    line_max: list[int | None] = field(default_factory=list)
    """The longest line that these requests formed for one point in each step."""
    mailbox_max: list[int | None] = field(default_factory=list)
    """The greatest length of any of the node's mailboxes in each step."""

    @property
    def mean_cpu_share(self) -> float | None:
        """The mean share of one core in the steps with figures."""
        known = [share for share in self.cpu_share if share is not None]
        return fmean(known) if known else None

    @property
    def peak_cpu_share(self) -> float | None:
        """The share of one core in the busiest step."""
        return _highest(self.cpu_share)

    @property
    def peak_memory_mb(self) -> float | None:
        """The highest resident memory."""
        return _highest(self.memory_mb)

    @property
    def memory_growth_mb(self) -> float | None:
        """The growth of memory in the second half of the load, or None if a restart in that half has hidden it."""
        middle = (len(self.memory_mb) - 1) // 2
        known = [size for size in self.memory_mb[middle:] if size is not None]
        return round(known[-1] - known[0], 1) if len(known) > 1 and self.last_start <= middle else None


@dataclass(slots=True)
class Usage:
    """The usage of all nodes during the load."""

    step_s: float
    """Length of a step, in the history's time."""
    nodes: dict[str, NodeUsage]

    def highest(self, figure: str, *, skips_gaps: bool = False) -> float | None:
        """Return the highest value of a property of ``NodeUsage``; None if a node has no value, unless ``skips_gaps``."""
        values = [getattr(node, figure) for node in self.nodes.values()]
        return _highest(values) if skips_gaps or None not in values else None

    def gap(self, figure: str) -> str:
        """Return why a node has no value for a property of ``NodeUsage``, or an empty string if every node has one."""
        for node_id, node in self.nodes.items():
            if getattr(node, figure) is None:
                if node.last_start and node.peak_memory_mb and figure == "memory_growth_mb":
                    return (
                        f"{node_id} was back from a restart only in the second half of the load, which hides a growth"
                    )
                return f"the process of {node_id} gave no figures, or too few"
        return ""


@dataclass(slots=True)
class Suspicion:
    """A period in which one node didn't hold a peer to be alive."""

    observer: str
    peer: str
    state: str
    """The state in which the observer saw the peer, such as ``suspect`` or ``dead``."""
    from_s: float
    until_s: float | None = None
    """None: the suspicion outlasted the load."""


@dataclass(frozen=True, slots=True)
class GossipRates:
    """The MQTT messages per second that all nodes together published, and received, in each step of the load."""

    step_s: float
    """Length of a step, in the history's time. A step has None if no node gave figures."""
    published: list[float | None]
    received: list[float | None]
    mean_per_s: float
    """Mean of the published and the received messages together, which is the broker's load."""


@dataclass(slots=True)
class BusyTimes:
    """How long each resource was busy in each step of the load, and in further steps until the last driver has left."""

    ends_s: list[float] = field(default_factory=list)
    seconds: dict[str, list[float | None]] = field(default_factory=dict)
    """The busy time in each step, by the resource's name. A step has None if the resource wasn't measured."""
    left_s: float | None = None
    """When the last driver had left, or the remaining drivers were sent away. None: the run ended before that."""


@dataclass(slots=True)
class NodeRecord(Usage):
    """The usage of all nodes, with what only some points and nodes have in a step."""

    lines: list[dict[str, int]] = field(default_factory=list)
    """For each step, the longest line before each point's mailbox, if any request waited there for admission."""
    mailboxes: list[dict[str, int]] = field(default_factory=list)
    """For each step, the greatest length of each mailbox that was used."""
    suspicions: list[Suspicion] = field(default_factory=list)
    busy: BusyTimes = field(default_factory=BusyTimes)

    def steps_in(self, from_s: float, until_s: float) -> range:
        """Return the numbers of the recorded steps that overlap a period."""
        steps = max((len(node.published) for node in self.nodes.values()), default=0)
        return range(int(from_s // self.step_s), steps if until_s == inf else min(steps, ceil(until_s / self.step_s)))

    def rates_at(self, at_s: float) -> dict[str, tuple[float, float]]:
        """Return the messages per second that each node with figures published, and received, at a moment."""
        step = int(at_s // self.step_s)
        rates = {}
        for node_id, node in self.nodes.items():
            if step < len(node.published) and (published := node.published[step]) is not None:
                rates[node_id] = published, node.received[step] or 0.0
        return rates

    def gossip(self, from_s: float = 0.0, until_s: float = inf) -> GossipRates | None:
        """Return the messages of all nodes in the steps of a period; None without any figure."""
        steps = self.steps_in(from_s, until_s)
        published = _totals([node.published for node in self.nodes.values()], steps)
        received = _totals([node.received for node in self.nodes.values()], steps)
        both = [sent + (heard or 0) for sent, heard in zip(published, received, strict=True) if sent is not None]
        return GossipRates(self.step_s, published, received, fmean(both)) if both else None

    def write(self, path: Path) -> None:
        """Write the record. Raises ``MeasureError``."""
        replace_file(path, orjson.dumps(self), MeasureError)


def read_node_record(path: Path, load_s: float) -> NodeRecord:
    """Return the record of a run whose load lasted ``load_s``. Raises ``MeasureError`` if a file is damaged.

    Versions before 0.15.0 wrote the usage into ``usage.json``, and samples of gossip into ``gossip.json``. The record of
    a run without any of these files has no nodes.
    """
    if path.exists():
        return _read(path)
    usage_path = path.with_name("usage.json")
    record = _read(usage_path) if usage_path.exists() else NodeRecord(grid_step_s(load_s, ()), {})
    counts = GossipCounts.read(path.with_name("gossip.json"))
    steps = [counts.rates_at((step + 0.5) * record.step_s) for step in range(ceil(load_s / record.step_s))]
    for node_id in sorted({node_id for rates in steps for node_id in rates}):
        node = record.nodes.setdefault(node_id, NodeUsage())
        node.published = [rates[node_id][0] if node_id in rates else None for rates in steps]
        node.received = [rates[node_id][1] if node_id in rates else None for rates in steps]
    return record


def _read(path: Path) -> NodeRecord:
    try:
        return TypeAdapter(NodeRecord).validate_json(path.read_bytes())
    except ValidationError as error:
        raise MeasureError(f"{path}: {error.errors()[0]['msg']}; the report can be built without this file") from error


def _totals(series: Sequence[Sequence[float | None]], steps: Iterable[int]) -> list[float | None]:
    """Return the sum of several series in each step, or None in a step for which none has a value."""
    known = ([value for values in series if values and (value := values[step]) is not None] for step in steps)
    return [round(sum(values), 3) if values else None for values in known]


def _highest(values: list[float | None]) -> float | None:
    return max((value for value in values if value is not None), default=None)
