"""CPU profiles: what each kind of work costs a node on one machine. ``recarga calibrate`` measures them."""

from functools import cache
from pathlib import Path
from typing import Annotated, Literal

from pydantic import Field, model_validator

from nodes.documents import read_document
from nodes.documents.problems import found
from sim.scenario.distribution import DurationMs
from sim.scenario.quantities import ScenarioModel

PROFILE_VERSION: Literal[1] = 1
"""Raise it when a cost is added or changes its meaning."""
NAMED_PROFILES = ("none", "default")
"""Values of ``virtual.cpu`` that are no file."""
_DEFAULT_PROFILE = Path(__file__).with_name("default_cpu.yaml")

Microseconds = Annotated[float, Field(ge=0, le=1_000_000, allow_inf_nan=False)]


class LoopCosts(ScenarioModel):
    """CPU time of a node's process, in microseconds. Its event loop and its reader thread share one interpreter lock."""

    wake: Microseconds
    """Waking an idle event loop."""
    read: Microseconds
    """A request that changes nothing: a point, a ping."""
    reserve: Microseconds
    """A request to reserve, granted or not."""
    change: Microseconds
    """Any other command: start, meter reading, stop, cancellation."""
    search: Microseconds
    """A search for points."""
    search_point: Microseconds
    """Each point within the radius of a search."""
    trip: Microseconds
    """A request to plan or cancel a trip, at its coordinator."""
    trip_stop: Microseconds
    """Each stop of a planned trip."""
    stop_call: Microseconds
    """A coordinator's call to prepare, commit or abort a stop, for the stop's owner."""
    response_kb: Microseconds
    """Each 1,000 bytes of a response."""
    forward: Microseconds
    """A call to another node, for the caller."""
    query: Microseconds
    """A read from the database."""
    row: Microseconds
    """Each row that it returns."""
    gossip_sent: Microseconds
    """A message to the broker."""
    gossip_sent_kb: Microseconds
    """Each 1,000 bytes of it."""
    gossip_received: Microseconds
    """A message from the broker."""
    gossip_received_kb: Microseconds
    """Each 1,000 bytes of it, if it updates the view of another node."""
    ocpp: Microseconds
    """A message from a charging station, with its response."""
    batch: Microseconds
    """A group commit."""
    record: Microseconds
    """Each event and cached response in it."""


class WriterCosts(ScenarioModel):
    """CPU time of a node's writer process, in microseconds."""

    batch: Microseconds
    """A group commit, without the wait for the disk."""
    record: Microseconds
    """Each event and cached response in it."""


class CpuProfile(ScenarioModel):
    """The costs of a node's work on one machine, as ``recarga calibrate`` writes them."""

    version: Literal[1]
    """Version of the format."""
    name: Annotated[str, Field(min_length=1, max_length=200)]
    """The machine, as reports name it."""
    loop_us: LoopCosts
    writer_us: WriterCosts
    fsync_ms: DurationMs | None = None
    """The machine's disk. If given, it is the default of ``virtual.fsync_ms``, and that of ``virtual.read_ms`` is 0."""

    @model_validator(mode="before")
    @classmethod
    def _has_this_version(cls, data: object) -> object:
        """Report another version alone: its other keys would only give misleading errors."""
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
