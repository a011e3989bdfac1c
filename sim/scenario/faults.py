"""Faults that a scenario schedules: one model per kind, with the kind's keys and traits.

Hosts are node ids, ``broker``, and ``vehicles`` for all vehicles together.
"""

from collections.abc import Iterator
from typing import Annotated, Any, ClassVar, Literal, NamedTuple, get_args

from pydantic import Field, model_validator

from sim.scenario.distribution import DurationMs
from sim.scenario.fault_traits import Traits, delayed, messages, moved, share_of_messages, slowed
from sim.scenario.quantities import YEAR_S, Hosts, NodeId, ScenarioModel, Seconds, Share
from sim.util.wording import duration, numeral, percent

Moment = Literal[
    "change",
    "commit",
    "answer",
    "trip_prepared",
    "trip_decided",
    "trip_confirmed",
    "trip_cancelling",
    "snapshot",
    "timer",
    "backlog",
]
"""The moments in a node's work at which a fault can be aimed. ``BaseFault.moment`` describes them."""
_MOMENT_WAIT_S = 30.0
_COMMIT_WAIT_S = 10.0
_AFTER = {"kill": "after a kill", "stop": "after a planned stop", "freeze": "after a freeze"}


class Aim(NamedTuple):
    """The moment at a node for which a fault waits after its ``at_s``."""

    node: str
    moment: Moment
    wait_s: float


class BaseFault(ScenarioModel):
    """Base of all faults. A fault begins at a given time and is repaired after a given duration."""

    traits: ClassVar[Traits]
    at_s: Seconds
    """Start, in seconds of civil time after the scenario's start."""
    for_s: Annotated[float, Field(gt=0, le=YEAR_S, allow_inf_nan=False)] = 60
    """Duration, in seconds of civil time."""
    moment: Moment | None = None
    """A moment in a node's work for which the fault waits, up to 30 s after ``at_s``; then the fault begins anyway.
    Virtual runs only.

    ``change``: a change is in memory, and its commit hasn't begun. ``commit``: a commit has begun. ``answer``: a commit has ended,
    and its responses aren't sent yet. ``trip_prepared``: a stop is on its owner's disk, and the coordinator doesn't know.
    ``trip_decided``: the coordinator has confirmed a trip in memory. ``trip_confirmed`` and ``trip_cancelling``: the confirmation
    or cancellation is on the coordinator's disk, and no owner knows. ``snapshot``: another node is reading the node's points.
    ``timer``: a point's timer is due within 0.2 s. ``backlog``: a request waits in a point's mailbox, because the journal is full.
    """
    moment_node: NodeId | None = None
    """The node at which ``moment`` is awaited. Default: the fault's ``node``."""

    @model_validator(mode="after")
    def _has_a_node_for_the_moment(self) -> BaseFault:
        if self.moment is None and self.moment_node is not None:
            raise ValueError("moment_node: has no effect without moment")
        if self.moment is not None and (self.moment_node or self.on_node) is None:
            raise ValueError("moment: this kind of fault has no node, so moment_node must name one")
        return self

    @property
    def aim(self) -> Aim | None:
        """The moment for which the fault waits, or None if the fault begins at ``at_s``."""
        node = self.moment_node or self.on_node
        return None if self.moment is None or node is None else Aim(node, self.moment, _MOMENT_WAIT_S)

    @property
    def on_node(self) -> str | None:
        """The affected node; None for faults of the broker or the network."""
        return None

    def named_hosts(self) -> Iterator[tuple[str, str]]:
        """Yield ``(path of the key, host)`` for every host that the fault names."""
        if self.on_node is not None:
            yield "node", self.on_node


class NodeFault(BaseFault):
    """Base of faults that affect one node."""

    node: NodeId
    """Id of the affected node."""

    @property
    def on_node(self) -> str:
        """The affected node."""
        return self.node


class MessageFault(BaseFault):
    """Base of faults that affect messages between hosts."""

    hosts: Hosts | None = None
    """Hosts whose incoming and outgoing messages are affected: node ids, ``broker`` or ``vehicles``.

    Default: all messages are affected.
    """

    def named_hosts(self) -> Iterator[tuple[str, str]]:
        """Yield ``(path of the key, host)`` for each host in ``hosts``."""
        yield from _each("hosts", self.hosts or [])


class Crash(NodeFault):
    """A node is killed (SIGKILL) and restarted. In virtual runs its last disk write may be torn."""

    traits = Traits(
        name="crash",
        story="is killed; what was not on its disk is lost, or partly written",
        real_modes=("local", "containers"),
        signal="kill",
        occupies="process",
        slows="trips",
        ends_process=True,
        starts_process=True,
        keeps_down=True,
    )
    kind: Literal["crash"]
    during_commit: bool | None = None
    """Whether the crash waits up to 10 s after ``at_s`` until the node writes to disk, so that requests are under way.

    Virtual runs only.
    """
    graceful: bool | None = None
    """Whether the node gets SIGTERM instead, so that it finishes its requests before it exits. Virtual runs only."""

    @property
    def aim(self) -> Aim | None:
        """The moment for which the crash waits, by ``moment`` or else by ``during_commit``."""
        return super().aim or (Aim(self.node, "commit", _COMMIT_WAIT_S) if self.during_commit else None)


class Pause(NodeFault):
    """A node is suspended (SIGSTOP) and resumed."""

    traits = Traits(
        name="pause",
        story="hangs",
        real_modes=("local", "containers"),
        signal="pause",
        occupies="process",
        keeps_down=True,
    )
    kind: Literal["pause"]


class Takeover(NodeFault):
    """A node's serving process ends or freezes, and a standby takes over. After ``for_s`` the old process restarts or
    wakes.

    If a scenario has this fault or ``failover``, every node is a pair of ``--standby`` processes on PostgreSQL, behind
    a proxy.
    """

    traits = Traits(
        name="takeover",
        story="loses its serving process, and a standby waits to take over",
        details=lambda given: _AFTER[given["after"]],
        real_modes=("local",),
        needs_standbys=True,
        occupies="process",
        ends_process=True,
        starts_process=True,
    )
    kind: Literal["takeover"]
    after: Literal["kill", "stop", "freeze"] = "kill"
    """How the serving process fails.

    ``kill``: SIGKILL. ``stop``: SIGTERM, a planned stop. ``freeze``: SIGSTOP; the standby takes over only if the freeze
    lasts until the database has ended the process's session.
    """


class Failover(BaseFault):
    """The primary of the nodes' PostgreSQL is killed, and its synchronous standby promoted after ``for_s``."""

    traits = Traits(
        name="failover of the database",
        story="the database fails over",
        real_modes=("local",),
        needs_standbys=True,
        ends_process=True,
        starts_process=True,
        keeps_down=True,
    )
    kind: Literal["failover"]


class BrokerFault(BaseFault):
    """Base of faults that affect the broker."""

    member: Annotated[int, Field(ge=1, le=3)] | None = None
    """The member of the cluster that the fault affects, with ``--broker rabbitmq``. Default: all members. Every other broker is a
    single process, which is affected in any case."""


class BrokerCrash(BrokerFault):
    """The broker is killed and restarted, without its retained messages."""

    traits = Traits(
        name="crash of the broker",
        story="the broker is killed",
        real_modes=("local", "containers"),
        signal="kill",
        occupies="broker",
        slows="nothing",
    )
    kind: Literal["broker_crash"]


class BrokerPause(BrokerFault):
    """The broker hangs: connections stay open, but no data is sent."""

    traits = Traits(
        name="pause of the broker",
        story="the broker hangs",
        real_modes=("local", "containers"),
        signal="pause",
        occupies="broker",
        slows="nothing",
    )
    kind: Literal["broker_pause"]


class Partition(BaseFault):
    """Network partition: hosts of different groups cannot reach each other. Hosts that are not listed are in the first
    group.
    """

    traits = Traits(
        name="network partition",
        story="the network is partitioned",
        details=lambda given: " | ".join(", ".join(group) for group in given["groups"]),
        real_modes=("local", "containers"),
    )
    kind: Literal["partition"]
    groups: Annotated[list[Hosts], Field(min_length=2, max_length=52)]
    """Groups of node ids, ``broker``, and ``vehicles`` for all vehicles together."""

    @model_validator(mode="after")
    def _are_apart(self) -> Partition:
        seen: set[str] = set()
        for path, host in self.named_hosts():
            if host in seen:
                raise ValueError(f"{path}: {host} is in a group already")
            seen.add(host)
        return self

    def named_hosts(self) -> Iterator[tuple[str, str]]:
        """Yield ``(path of the key, host)`` for each host of each group."""
        for number, group in enumerate(self.groups):
            yield from _each(f"groups[{number}]", group)

    def cuts(self, sender: str, receiver: str) -> bool:
        """Whether messages from ``sender`` to ``receiver`` are lost."""
        return self.group_of(sender) != self.group_of(receiver)

    def group_of(self, host: str) -> int:
        """Return the number of a host's group, from 0."""
        return next((number for number, group in enumerate(self.groups) if host in group), 0)


class OneWay(BaseFault):
    """Asymmetric partition: messages from some hosts to others are lost, those in the other direction arrive."""

    traits = Traits(
        name="one-way partition",
        story="messages are lost in one direction",
        details=lambda given: f"nothing from {', '.join(given['from'])} to {', '.join(given['to'])}",
        real_modes=("local",),
    )
    kind: Literal["one_way"]
    from_: Hosts = Field(alias="from")
    """Senders: node ids, ``broker``, and ``vehicles`` for all vehicles together."""
    to: Hosts
    """Receivers that the senders' messages don't reach."""

    @model_validator(mode="after")
    def _are_apart(self) -> OneWay:
        for path, host in _each("to", self.to):
            if host in self.from_:
                raise ValueError(f"{path}: {host} is under 'from' already")
        return self

    def named_hosts(self) -> Iterator[tuple[str, str]]:
        """Yield ``(path of the key, host)`` for each sender, and then for each receiver."""
        yield from _each("from", self.from_)
        yield from _each("to", self.to)

    def cuts(self, sender: str, receiver: str) -> bool:
        """Whether messages from ``sender`` to ``receiver`` are lost."""
        return sender in self.from_ and receiver in self.to


class Loss(MessageFault):
    """Requests and responses are lost. Gossip is only delayed, because TCP retransmits lost data."""

    traits = Traits(name="lost messages", story="messages are lost", details=share_of_messages)
    kind: Literal["loss"]
    share: Share
    """Share of the messages that are lost, 0 to 1."""


class Delay(MessageFault):
    """Messages are delayed."""

    traits = Traits(
        name="delayed messages",
        story="messages are delayed",
        details=lambda given: f"{messages(given)}, {delayed(given)}",
    )
    kind: Literal["delay"]
    delay_ms: DurationMs
    """Delay added to the latency, drawn for each message."""


class Duplicate(MessageFault):
    """Requests and responses are delivered twice."""

    traits = Traits(
        name="duplicated messages", story="messages are duplicated", details=share_of_messages, slows="nothing"
    )
    kind: Literal["duplicate"]
    share: Share
    """Share of the messages that are delivered twice, 0 to 1."""


class Reorder(MessageFault):
    """Messages are delivered out of order."""

    traits = Traits(
        name="reordered messages",
        story="messages are reordered",
        details=lambda given: f"{share_of_messages(given)}, held back {delayed(given)}",
    )
    kind: Literal["reorder"]
    share: Share
    """Share of the messages that are held back, 0 to 1."""
    delay_ms: DurationMs
    """Delay of each affected message, during which later messages overtake it."""


class DiskSlow(NodeFault):
    """A node's disk is slower."""

    traits = Traits(name="slow disk", story="has a slow disk", details=slowed, disturbs_views=False)
    kind: Literal["disk_slow"]
    factor: Annotated[float, Field(ge=1, le=1_000_000, allow_inf_nan=False)]
    """Factor by which every disk operation takes longer."""


class CpuSlow(NodeFault):
    """A node's CPU is slower. Work that has begun when the fault ends is still done slowly."""

    traits = Traits(name="slow CPU", story="has a slow CPU", details=slowed, disturbs_views=False)
    kind: Literal["cpu_slow"]
    factor: Annotated[float, Field(ge=1, le=1_000, allow_inf_nan=False)]
    """Factor by which all work of the node takes more CPU time. Needs a profile in ``virtual.cpu``."""


class DiskFull(NodeFault):
    """A node's disk is full: writes fail, and the node stops until there is space."""

    traits = Traits(name="full disk", story="has a full disk", occupies="process", slows="nothing", keeps_down=True)
    kind: Literal["disk_full"]


class StoreLock(NodeFault):
    """Another program holds the write lock of a node's database: writes wait, reads work, and the node can't start."""

    traits = Traits(name="locked database", story="has a locked database")
    kind: Literal["store_lock"]


LostPart = Literal["changes", "database", "folder"]


class Restore(NodeFault):
    """A node is restored from an outdated backup, or loses its database.

    The backup is made at ``at_s``. ``for_s`` later the node's machine is lost, and the node restarts with the backup.
    After ``old_s`` the operator notices, and restores the right database. Changes that the node acknowledged meanwhile
    are lost. A backup that lacks no event stays in use.
    """

    traits = Traits(
        name="outdated backup",
        story="is backed up, and will be restored from this backup",
        details=lambda given: f"used for {duration(given['old_s'])}",
        occupies="process",
        slows="trips",
        ends_process=True,
        starts_process=True,
    )
    kind: Literal["restore"]
    old_s: Annotated[float, Field(gt=0, le=3_600, allow_inf_nan=False)] = 60
    """How long the node runs on the outdated database."""
    loses: LostPart = "changes"
    """The node's loss: the ``changes`` since the backup, its ``database``, or its whole ``folder`` with the witness.
    After the latter two, the node starts without a backup.
    """


class Move(NodeFault):
    """A node moves to another machine with its database, while the old process still runs on the old machine, isolated.

    ``for_s`` later the old machine is reachable again. Vehicles keep using the new machine. Nodes that haven't met the
    new process can't reach the old process, since such nodes couldn't tell the two apart. After another ``old_s`` the
    old process is ended.
    """

    traits = Traits(
        name="move",
        story="moves to another machine with its database, while its old process still runs, isolated",
        details=moved,
        occupies="process",
        starts_process=True,
    )
    kind: Literal["move"]
    paused: bool = False
    """Whether the old process is suspended (SIGSTOP) while its machine is isolated."""
    address: Literal["new", "kept"] = "new"
    """How the other nodes find the moved node.

    ``new``: the other nodes discovered the old address themselves, and discover the new address too. ``kept``:
    operators configured a host name, which now resolves to the new machine. Until the old process ends, half of the
    lookups still return the old machine.
    """
    old_s: Annotated[float, Field(gt=0, le=3_600, allow_inf_nan=False)] = 60
    """How long the old process keeps running after becoming reachable again."""


JUMP_S_MAX = 20 * YEAR_S


class ClockJump(NodeFault):
    """A node's wall clock jumps, and is corrected at the end."""

    traits = Traits(
        name="clock jump",
        story="has a clock that jumps",
        details=lambda given: f"{numeral(abs(given['by_s']), 3)} s {'behind' if given['by_s'] < 0 else 'ahead'}",
        occupies="clock",
        slows="nothing",
        disturbs_views=False,
    )
    kind: Literal["clock_jump"]
    by_s: Annotated[float, Field(ge=-JUMP_S_MAX, le=JUMP_S_MAX, allow_inf_nan=False)]
    """Size of the jump in seconds: positive values put the clock ahead, negative values behind.

    A node doubts a jump forward of five minutes or more, and a jump back of over an hour.
    """
    from_boot: bool = False
    """Whether the clock is wrong since the node's first start, so that the node sees only the correction.

    With `at_s: 0` and a negative `by_s`, the correction looks to the node like the end of a long stop or pause.
    """


class ClockDrift(NodeFault):
    """A node's wall clock runs at a wrong rate, and is corrected at the end."""

    traits = Traits(
        name="clock drift",
        story="has a clock that runs at a wrong rate",
        details=lambda given: f"{numeral(abs(given['ppm']), 3)} ppm too {'slow' if given['ppm'] < 0 else 'fast'}",
        occupies="clock",
        slows="nothing",
        disturbs_views=False,
    )
    kind: Literal["clock_drift"]
    ppm: Annotated[float, Field(ge=-100_000, le=100_000, allow_inf_nan=False)]
    """Rate error in parts per million; negative values slow the clock down.

    The error of a quartz clock is below 100.
    """


class GossipLoss(BaseFault):
    """The broker loses gossip messages, each for some of its subscribers."""

    traits = Traits(
        name="lost gossip",
        story="the broker loses gossip",
        details=lambda given: f"{percent(given['share'])} of the deliveries",
        slows="nothing",
    )
    kind: Literal["gossip_loss"]
    share: Share
    """Share of the deliveries that are lost, 0 to 1."""


class GossipRepeat(BaseFault):
    """The broker delivers old gossip messages again."""

    traits = Traits(
        name="repeated gossip",
        story="the broker delivers old gossip again",
        details=lambda given: f"an old message after {percent(given['share'])} of the deliveries",
        slows="nothing",
    )
    kind: Literal["gossip_repeat"]
    share: Share
    """Share of the deliveries that are followed by an old message, 0 to 1."""


class GossipForge(BaseFault):
    """An unauthorized client of the broker publishes forged gossip messages."""

    traits = Traits(
        name="forged gossip",
        story="an unauthorized client forges gossip",
        details=lambda given: f"about {numeral(given['per_s'], 3)} a second",
        slows="nothing",
    )
    kind: Literal["gossip_forge"]
    per_s: Annotated[float, Field(ge=0, le=1_000, allow_inf_nan=False)]
    """Forged messages per second of civil time, on average."""


Fault = Annotated[
    Crash
    | Pause
    | Takeover
    | Failover
    | BrokerCrash
    | BrokerPause
    | Partition
    | OneWay
    | Loss
    | Delay
    | Duplicate
    | Reorder
    | DiskSlow
    | CpuSlow
    | DiskFull
    | StoreLock
    | Restore
    | Move
    | ClockJump
    | ClockDrift
    | GossipLoss
    | GossipRepeat
    | GossipForge,
    Field(discriminator="kind"),
]
"""Any fault. Use ``match`` on the classes, or read ``kind``."""

OBSERVED = "restart"
"""The kind of a fault that a run has observed, but not caused."""
TRAITS: dict[str, Traits] = {
    get_args(model.model_fields["kind"].annotation)[0]: model.traits for model in get_args(get_args(Fault)[0])
}
"""The traits of each kind of fault that a scenario can have."""
_OBSERVED_TRAITS = Traits(
    name="restart",
    story="restart",
    details=lambda given: f"observed, not caused by the run: the node's epoch rose to {given['epoch']}",
    ends_process=True,
    starts_process=True,
)


def traits_of(kind: str) -> Traits:
    """Return the traits of a kind that a history has recorded, which another version may have written."""
    if kind == OBSERVED:
        return _OBSERVED_TRAITS
    return TRAITS.get(kind) or Traits(name=kind.replace("_", " "), story=kind)


def plain_fault(fault: Fault) -> dict[str, Any]:
    """Return a fault as plain data, in the form of a scenario file."""
    plain = fault.model_dump(mode="json", by_alias=True, exclude_none=True)
    first = {key: plain.pop(key) for key in ("at_s", "kind", "for_s")}
    return first | plain


def _each(path: str, hosts: list[str]) -> Iterator[tuple[str, str]]:
    """Yield ``(path with index, host)``."""
    for number, host in enumerate(hosts):
        yield f"{path}[{number}]", host
