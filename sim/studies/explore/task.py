"""Tasks of the worker processes, and the ranges of seeds that ``--seeds`` accepts."""

import re
from dataclasses import asdict, dataclass
from typing import Any

import orjson

from sim.errors import BadSeeds
from sim.records.history import Json

SEEDS_MAX = 10_000_000
"""Maximum number of seeds in one exploration. A core needs a year for so many; more is a typing error."""
_SEED_MAX = 2**63 - 1
_RANGE = re.compile(r"([0-9]{1,19})(?:\.\.([0-9]{1,19}))?")


def parse_seeds(text: str) -> range:
    """Parse ``A..B``, both included, or a single ``N``. Raises ``BadSeeds``, in one line."""
    shown = text if len(text) <= 60 and text.isprintable() else ascii(text)[:60]
    found = _RANGE.fullmatch(text)
    if found is None:
        raise BadSeeds(f"--seeds {shown}: expected A..B with whole numbers from 0 on, such as 1..200, or a single one")
    first = int(found[1])
    last = int(found[2] or found[1])
    if max(first, last) > _SEED_MAX:
        raise BadSeeds(f"--seeds {shown}: expected numbers up to {_SEED_MAX}")
    if last < first:
        raise BadSeeds(f"--seeds {shown}: runs backwards; did you mean {last}..{first}?")
    if last - first >= SEEDS_MAX:
        raise BadSeeds(f"--seeds {shown}: expected at most {SEEDS_MAX:,} seeds, found {last - first + 1:,}")
    return range(first, last + 1)


SEED_CPU_S_MAX = 300.0
"""CPU time limit for one seed. A seed usually takes a few seconds; far more is probably an endless loop."""
SEED_WALL_S_MAX = 3_600.0
"""Wall-clock time for one seed, to detect a process that waits forever. Far above the CPU limit: the machine may be
busy with other work."""


@dataclass(frozen=True, slots=True)
class Task:
    """A scenario that a worker runs and audits."""

    seed: int
    data: Json
    """The scenario as plain data."""
    swarm: bool = True
    """Whether the seed draws additional faults and settings (swarm testing); else the scenario runs unchanged."""
    through_api_share: float | None = None
    """Share of seeds whose requests go through the HTTP API; None: drawn with the other settings."""
    folder: str | None = None
    """Folder in which to save the run; None if the run is not saved."""
    command: str = ""
    """Command that repeats the run, for the history."""
    number: int = 0
    """Identifies the task among the sender's tasks in flight."""
    cpu_limit_s: float | None = SEED_CPU_S_MAX
    """CPU time after which the worker process ends itself; None: no limit."""
    wall_limit_s: float | None = SEED_WALL_S_MAX
    """Wall-clock time after which the worker process ends itself; None: no limit."""
    is_optional: bool = False
    """Whether a task that reaches its limit of CPU time ends with ``NO DATA`` instead of ``WorkerDied``."""

    def to_line(self) -> bytes:
        """Return the task as a line of JSON."""
        return orjson.dumps(asdict(self), option=orjson.OPT_APPEND_NEWLINE)

    @classmethod
    def from_line(cls, line: bytes) -> Task:
        """Return the task of ``to_line``."""
        members: dict[str, Any] = orjson.loads(line)
        return cls(**members)
