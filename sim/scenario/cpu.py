"""CPU profiles: the CPU time of each kind of a node's work on a given machine, measured by ``recarga calibrate``."""

from functools import cache
from pathlib import Path
from typing import Annotated, Literal

from pydantic import Field, model_validator

from nodes.util.documents import read_document
from nodes.util.documents.problems import found
from sim.scenario.distribution import DurationMs
from sim.scenario.quantities import ScenarioModel

PROFILE_VERSION: Literal[1] = 1
"""Version of the profile format. Must be raised when a cost is added or changes its meaning."""
NAMED_PROFILES = ("none", "default")
"""Values of ``virtual.cpu`` that are keywords instead of file paths."""
_DEFAULT_PROFILE = Path(__file__).with_name("default_cpu.yaml")

Microseconds = Annotated[float, Field(ge=0, le=1_000_000, allow_inf_nan=False)]


class LoopCosts(ScenarioModel):
    """CPU time of a node's process, in microseconds. Its event loop and its reader thread share one interpreter lock."""

    wake: Microseconds
    """Cost of waking an idle event loop."""
    read: Microseconds
    """Cost of a read-only request, such as reading a point or a ping."""
    reserve: Microseconds
    """Cost of a reservation request, granted or not."""
    change: Microseconds
    """Cost of any other command: start, meter reading, stop, cancellation."""
    search: Microseconds
    """Cost of a search for points."""
    search_point: Microseconds
    """Added cost for each point within the radius of a search."""
    trip: Microseconds
    """The coordinator's cost of a request to plan or cancel a trip."""
    trip_stop: Microseconds
    """Added cost for each stop of a planned trip."""
    stop_call: Microseconds
    """Cost, at a stop's owner, of a coordinator's call to prepare, commit or abort the stop."""
    response_kb: Microseconds
    """Added cost for each 1,000 bytes of a response."""
    forward: Microseconds
    """The caller's cost of a call to another node."""
    query: Microseconds
    """Cost of a database query."""
    row: Microseconds
    """Added cost for each row that a query returns."""
    gossip_sent: Microseconds
    """Cost of sending a message to the broker."""
    gossip_sent_kb: Microseconds
    """Added cost for each 1,000 bytes of a message sent to the broker."""
    gossip_received: Microseconds
    """Cost of receiving a message from the broker."""
    gossip_received_kb: Microseconds
    """Added cost for each 1,000 bytes of a received message, if the message updates the view of another node."""
    ocpp: Microseconds
    """Cost of a message from a charging station, including the response."""
    batch: Microseconds
    """Cost of a group commit."""
    record: Microseconds
    """Added cost for each event and cached response in a group commit."""


class WriterCosts(ScenarioModel):
    """CPU time of a node's writer process, in microseconds."""

    batch: Microseconds
    """Cost of a group commit, without the wait for the disk."""
    record: Microseconds
    """Added cost for each event and cached response in a group commit."""


class CpuProfile(ScenarioModel):
    """The costs of a node's work on one machine, as ``recarga calibrate`` writes them."""

    version: Literal[1]
    """Version of the format."""
    name: Annotated[str, Field(min_length=1, max_length=200)]
    """Name of the machine in reports."""
    loop_us: LoopCosts
    writer_us: WriterCosts
    fsync_ms: DurationMs | None = None
    """Duration of a commit on the machine's disk.

    If given, this value is the default of ``virtual.fsync_ms``, and ``virtual.read_ms`` defaults to 0.
    """

    @model_validator(mode="before")
    @classmethod
    def _has_this_version(cls, data: object) -> object:
        """Reject a profile of another version before validating the other keys, whose errors would be misleading."""
        if isinstance(data, dict) and data.get("version") != PROFILE_VERSION:
            raise ValueError(
                f"version: expected a CPU profile of version {PROFILE_VERSION}, found {found(data.get('version'))}; "
                "measure it again with recarga calibrate"
            )
        return data


def read_profile(path: str | Path) -> CpuProfile:
    """Read a profile. Raises ``DocumentError`` with every problem and its position."""
    return read_document(path).validate(CpuProfile)


@cache
def default_profile() -> CpuProfile:
    """Return the profile that comes with the package."""
    return read_profile(_DEFAULT_PROFILE)
