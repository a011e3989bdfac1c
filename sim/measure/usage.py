"""The CPU and memory that each node used in each step of the load, as the run's ``usage.json`` holds them."""

from dataclasses import dataclass, field
from pathlib import Path
from statistics import fmean

import orjson
from pydantic import TypeAdapter, ValidationError

from sim.errors import MeasureError

_STEPS_MAX = 300


def usage_step_s(load_s: float) -> float:
    """Return the length of a step: one second, unless the load is very short or very long."""
    return max(min(1.0, load_s / 4), load_s / _STEPS_MAX)


@dataclass(slots=True)
class NodeUsage:
    """The usage of one node's process, without its writer process. A step has None if the process gave no figures."""

    cpu_share: list[float | None] = field(default_factory=list)
    """Share of one core in each step."""
    memory_mb: list[float | None] = field(default_factory=list)
    """Resident memory at the end of each step; empty in virtual time."""
    last_start: int = 0
    """The first step of the node's latest process."""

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

    def write(self, path: Path) -> None:
        """Write the usage into a file."""
        path.write_bytes(orjson.dumps(self))


def read_usage(path: Path) -> Usage | None:
    """Return a run's usage, or None if the run has recorded none. Raises ``MeasureError`` if the file is damaged."""
    try:
        return TypeAdapter(Usage).validate_json(path.read_bytes()) if path.exists() else None
    except ValidationError as error:
        raise MeasureError(f"{path}: {error.errors()[0]['msg']}") from error


def _highest(values: list[float | None]) -> float | None:
    return max((value for value in values if value is not None), default=None)
