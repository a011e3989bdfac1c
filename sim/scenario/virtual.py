"""The ``virtual`` section of a scenario: simulated network, disks and clocks, and provoked edge cases."""

from dataclasses import fields
from typing import Annotated, Any

from pydantic import Field, model_validator

from nodes.config import Limits
from nodes.util.documents.problems import suggestion
from nodes.util.fault_points import FAULT_POINTS
from sim.scenario.cpu import CpuProfile, Microseconds, default_profile, read_profile
from sim.scenario.distribution import Distribution, DurationMs, DurationS
from sim.scenario.fleet import CrowdSize
from sim.scenario.quantities import Hosts, PerHour, ScenarioModel, Seconds, Share

_LIMIT_TYPES: dict[str, type] = {
    field.name: type(field.default) for field in fields(Limits) if isinstance(field.default, (int, float))
}
"""Type of each node limit that is a single number."""


class Link(ScenarioModel):
    """A network link, in one direction, that differs from the others for the whole run."""

    from_: Hosts = Field(alias="from")
    """Senders: node ids, ``broker``, and ``vehicles`` for all vehicles together."""
    to: Hosts
    """Receivers: node ids, ``broker``, and ``vehicles`` for all vehicles together."""
    latency_ms: DurationMs | None = None
    """One-way latency; default: ``virtual.latency_ms``."""
    loss_share: Share = 0.0
    """Share of messages that are lost."""
    duplicate_share: Share = 0.0
    """Share of messages that are delivered twice."""


class Virtual(ScenarioModel):
    """The simulated world of a virtual run. Local and remote runs list the keys that they ignore."""

    cpu: Annotated[str, Field(min_length=1)] | CpuProfile = "default"
    """CPU cost of the nodes' work: ``default`` for the profile that comes with Recarga, a file written by ``recarga
    calibrate`` (relative to the scenario file) or such a file's content, or ``none``: computing takes no time.

    Explorations default to ``none``.
    """
    cores: Annotated[float, Field(ge=0.01, le=10_000, allow_inf_nan=False)] | None = None
    """Number of cores shared by all nodes and their writer processes, as in a local run.

    Default: each process has its own core.
    """
    broker_us: Microseconds = 26
    """The broker's CPU time for each message received or delivered, on a separate core.

    The default is Mosquitto's. With ``cpu: none`` the broker takes no time.
    """
    latency_ms: DurationMs = Distribution(lognormal=(2, 0.5))
    """One-way latency of a message. The default has the median of a cloud region, and a long tail."""
    links: Annotated[list[Link], Field(max_length=1_000)] = []
    """Exceptions for single links; the first that matches a message applies."""
    fsync_ms: DurationMs = Distribution(uniform=(0.3, 3))
    """Duration of one commit. The default ranges from a data centre's NVMe disk to a rented server's."""
    read_ms: DurationMs = Distribution(uniform=(0.02, 0.3))
    """Duration of one read from the store."""
    boot_s: DurationS = Distribution(uniform=(0.5, 3))
    """Time from a process's start until it opens its store, in seconds of civil time."""
    clock_skew_ms: Distribution = Distribution(constant=0)
    """Offset of a node's wall clock for the whole run, drawn once per node; below 0: behind."""
    shuffle: bool = False
    """Run callbacks that are ready at the same time in random order."""
    exploration: bool | None = None
    """Play as ``recarga explore`` does: check the nodes more closely, and let drivers give up a failed stop.

    Left out, the key has the value of ``shuffle``, which turns on both in the saved runs of 0.14.0.
    """
    buggify: Annotated[list[str], Field(max_length=len(FAULT_POINTS))] = []
    """Places in the node code where rare but permitted behaviour is provoked (``nodes/ports.py``)."""
    limits: dict[str, int | float] = {}
    """Limits of all nodes that differ from the defaults (``nodes/config.py``)."""
    through_api: bool = False
    """Send requests through the nodes' HTTP API (in-process) instead of calling the nodes directly: slower."""
    crash_at_commit_share: Share = 0.0
    """Share of commits during which the node is killed and restarted, to test the loss of data that isn't durable yet.

    Five times this share also applies right after a response sent during a commit, because the response might depend on
    the commit.
    """
    archive_fault_share: Share = 0.0
    """Share of the writes to the archive that find the disk full, or soon after which the node is killed and restarted.

    Needs ``network.keep_history_s``.
    """
    repeat_share: Share = 0.0
    """Share of the vehicles' requests that are sent twice at once, as if duplicated by the network."""
    window_grid_s: Annotated[int, Field(ge=0, le=3_600)] = 0
    """Drivers round their windows up to multiples of this time, so that windows touch exactly."""
    blind_walk_in_share: Share = 0.0
    """Share of the walk-ins who also try points that look taken."""
    late_repeats_per_hour: PerHour = 0
    """How often a client sends one of the last 50 requests again, under its idempotency key, long after the response."""
    crowds_per_hour: PerHour = 0
    """Another name of ``fleet.crowds_per_hour``. If a file has both keys, this key counts."""
    crowd_size: CrowdSize = 8
    """Another name of ``fleet.crowd_size``. If a file has both keys, this key counts."""
    operator_acts_per_hour: PerHour = 0
    """How often the operator changes a price, or takes a point out of service for a while."""
    hoarding_per_hour: PerHour = 0
    """How often one driver asks for one more reservation on the next days, at a site's point if there are sites.

    Each site then allows a driver one reservation at a time, and two days a week.
    """
    retirements_per_hour: PerHour = 0
    """How often the operator retires a point, which ends the point's reservations and charge, and brings the point
    back soon after.
    """
    relocations_per_hour: PerHour = 0
    """How often the operator gives a point other coordinates within ``network.area``."""
    meter_values_per_hour: PerHour = 0
    """How often a building's meter reports a random load to each site of stations that has a limit. The meter falls silent now
    and then; a third of the connection is firm. Only the audit knows these limits: the report's figures don't."""
    grid_limits_per_hour: PerHour = 0
    """How often a grid operator lowers the limit of each site of stations that has a limit, for 5 to 30 minutes,
    with or without notice.
    """
    billing_acts_per_hour: PerHour = 0
    """How often an operator reads bills, and then publishes a random version of a tariff, changes the groups, corrects or
    refunds a bill, or assigns energy that fitted no charge."""
    agreement_ends_per_hour: PerHour = 0
    """How often an operator ends the agreement with a partner's node, and renews the agreement within 10 minutes.

    Needs ``network.companies``.
    """
    nuisance_per_hour: PerHour = 0
    """How often a misbehaving client visits two points and takes 14 random steps. The steps include reused idempotency
    keys, other drivers' bookings, ended bookings and outdated versions."""
    view_reads_per_hour: PerHour = 120
    """How often a client reads a point from a node other than the point's owner, over all nodes."""
    point_reads_per_hour: PerHour = 0
    """How often a client reads a point, from the owner or another node, while a change of the point is requested."""
    settle_s: Seconds = 120
    """How long nothing is sent near the end of the run, to measure how fast the nodes' views converge."""

    @model_validator(mode="after")
    def _is_known(self) -> Virtual:
        for number, place in enumerate(self.buggify):
            if place not in FAULT_POINTS:
                raise ValueError(f"buggify[{number}]: there is no place {place!r}{_suggestion(place, FAULT_POINTS)}")
            if place in self.buggify[:number]:
                raise ValueError(f"buggify[{number}]: {place} is in the list already")
        for name, value in self.limits.items():
            _check_limit(name, value)
        if self.cores is not None and self.cpu == "none":
            raise ValueError("cores: has no effect with cpu: none; set cpu to default or to a profile")
        return self

    def cpu_profile(self) -> CpuProfile | None:
        """Return the CPU profile of the nodes' work, or None for ``cpu: none``.

        Raises ``DocumentError`` for an invalid file.
        """
        if isinstance(self.cpu, CpuProfile):
            return self.cpu
        if self.cpu == "none":
            return None
        return default_profile() if self.cpu == "default" else read_profile(self.cpu)

    def disk_ms(self) -> tuple[Distribution, Distribution]:
        """Return the durations of a commit and of a read. A profile's measured disk replaces their defaults."""
        profile = self.cpu_profile()
        given = self.model_fields_set
        if profile is None or profile.fsync_ms is None:
            return self.fsync_ms, self.read_ms
        fsync_ms = self.fsync_ms if "fsync_ms" in given else profile.fsync_ms
        return fsync_ms, self.read_ms if "read_ms" in given else Distribution(constant=0)

    @property
    def is_exploration(self) -> bool:
        """Whether the run has the further checks and behaviours of an exploration."""
        return self.shuffle if self.exploration is None else self.exploration

    def node_limits(self) -> Limits:
        """Return the limits of the run's nodes."""
        chosen: dict[str, Any] = dict(self.limits)
        return Limits(**chosen)


def _check_limit(name: str, value: float) -> None:
    if name not in _LIMIT_TYPES:
        raise ValueError(f"limits: there is no limit {name!r}{_suggestion(name, _LIMIT_TYPES)}")
    whole = _LIMIT_TYPES[name] is int
    if value <= 0 or (whole and not isinstance(value, int)):
        raise ValueError(f"limits.{name}: expected a {'whole ' if whole else ''}number above 0, found {value}")


def _suggestion(word: str, known: dict[str, Any]) -> str:
    return suggestion(word, known) or f"; there are {', '.join(known)}"
