"""Random faults of a scenario: rate, duration and severity of each kind. ``sim.scenario.schedules.plan`` draws them."""

from collections.abc import Iterator
from typing import Annotated, Literal, get_args

from pydantic import Field

from sim.scenario.distribution import Distribution, DurationMs, DurationS, ShareDrawn, Within
from sim.scenario.faults import JUMP_S_MAX, Moment
from sim.scenario.quantities import NodeId, PerHour, ScenarioModel, Share

Factor = Annotated[Distribution, Within(1, 1_000_000)]
JumpS = Annotated[Distribution, Within(-JUMP_S_MAX, JUMP_S_MAX)]
Ppm = Annotated[Distribution, Within(-100_000, 100_000)]
PerSecond = Annotated[Distribution, Within(0, 1_000)]
OldS = Annotated[Distribution, Within(0.001, 3_600)]
NodeIds = Annotated[list[NodeId], Field(min_length=1, max_length=50)]


class Rate(ScenarioModel):
    """Rate and duration of a kind of fault."""

    per_hour: PerHour
    """Faults per hour of civil time in the whole network, on average."""
    for_s: DurationS = Distribution(lognormal=(60, 1))
    """Duration in seconds of civil time; a fault ends at ``time.duration_s`` at the latest."""


class NodeRate(Rate):
    """Rate of a fault that affects a single node, drawn anew for each fault."""

    nodes: NodeIds | None = None
    """Nodes that may be drawn; default: all."""


class ShareRate(Rate):
    """Rate of a fault that affects a share of the messages."""

    share: ShareDrawn = Distribution(uniform=(0.02, 0.3))
    """Share of the messages, 0 to 1, drawn for each fault."""


class DelayRate(Rate):
    """Rate of delayed messages."""

    delay_ms: DurationMs = Distribution(exponential=100)
    """Distribution of the delay of single messages; the same for every such fault."""


class ReorderRate(ShareRate):
    """Rate of messages delivered out of order."""

    delay_ms: DurationMs = Distribution(uniform=(1, 500))
    """Distribution of the delay of single messages; the same for every such fault."""


class SlowRate(NodeRate):
    """Rate of a slow disk."""

    factor: Factor = Distribution(lognormal=(30, 1), at_least=1, at_most=1_000)
    """Factor by which disk operations take longer, drawn for each fault."""


class MoveRate(NodeRate):
    """Rate of nodes that move to another machine."""

    old_s: OldS = Distribution(uniform=(10, 120))
    """How long the old process keeps running after becoming reachable again, drawn for each move."""
    paused_share: Share = 0.5
    """Share of the moves, 0 to 1, in which the old process is suspended while its machine is isolated."""
    kept_share: Share = 0.5
    """Share of the moves, 0 to 1, with a configured host name that now resolves to the new machine."""


class TakeoverRate(NodeRate):
    """Rate of takeovers by a standby. Explorations include takeovers only if the scenario gives this rate."""

    after: Annotated[list[Literal["kill", "stop", "freeze"]], Field(min_length=1)] = ["kill", "stop", "freeze"]
    """Ways in which the serving process may fail, drawn for each takeover."""


class JumpRate(NodeRate):
    """Rate of a wall clock that jumps."""

    by_s: JumpS = Distribution(uniform=(-120, 120))
    """Size of the jump in seconds, drawn for each jump. Negative values put the clock behind."""


class DriftRate(NodeRate):
    """Rate of a wall clock that runs too fast or too slow."""

    ppm: Ppm = Distribution(uniform=(-20_000, 20_000))
    """Rate error in parts per million, drawn for each fault."""


class ForgeRate(Rate):
    """Rate of forged gossip."""

    per_s: PerSecond = Distribution(uniform=(0.1, 2))
    """Forged messages per second of civil time, drawn for each fault."""


AimedKind = Literal[
    "crash",
    "stop",
    "pause",
    "partition",
    "one_way",
    "broker_crash",
    "disk_slow",
    "disk_full",
    "store_lock",
    "clock_jump",
    "takeover",
]


class AimedRate(SlowRate):
    """Rate of faults that are aimed at moments in a node's work. Each draws a kind and a ``moment``."""

    kinds: Annotated[list[AimedKind], Field(min_length=1)] = ["crash", "pause", "partition"]
    """Kinds of fault that may be drawn. Their parameters have the defaults of that kind's rate.

    ``stop`` is a ``crash`` with ``graceful``, which waits for the moment ``backlog`` if ``moments`` has that moment.
    """
    moments: Annotated[list[Moment], Field(min_length=1)] = [name for name in get_args(Moment) if name != "backlog"]
    """Moments that may be drawn."""


class RandomFaults(ScenarioModel):
    """Rates by kind of fault. A kind that is left out happens only where ``faults`` schedules it."""

    crash: NodeRate | None = None
    pause: NodeRate | None = None
    broker_crash: Rate | None = None
    broker_pause: Rate | None = None
    partition: Rate | None = None
    """Each partition splits nodes, broker and vehicles into two groups at random."""
    one_way: Rate | None = None
    """Each fault splits nodes, broker and vehicles into two groups at random.

    Messages from the first group to the second are lost.
    """
    loss: ShareRate | None = None
    delay: DelayRate | None = None
    duplicate: ShareRate | None = None
    reorder: ReorderRate | None = None
    disk_slow: SlowRate | None = None
    disk_full: NodeRate | None = None
    store_lock: NodeRate | None = None
    move: MoveRate | None = None
    clock_jump: JumpRate | None = None
    clock_drift: DriftRate | None = None
    gossip_loss: ShareRate | None = None
    gossip_repeat: ShareRate | None = None
    gossip_forge: ForgeRate | None = None
    takeover: TakeoverRate | None = None
    failover: Rate | None = None
    aimed: AimedRate | None = None
    """Faults that are aimed at moments. With this rate, an exploration draws the settings of short seeds."""

    def rates(self) -> Iterator[tuple[str, Rate]]:
        """Yield ``(kind, rate)`` of the given kinds, in the order above."""
        for kind in type(self).model_fields:
            rate = getattr(self, kind)
            if rate is not None:
                yield kind, rate

    def named_nodes(self) -> Iterator[tuple[str, str]]:
        """Yield ``(path of the key, node)`` for every node that is named."""
        for kind, rate in self.rates():
            if isinstance(rate, NodeRate):
                for number, node in enumerate(rate.nodes or []):
                    yield f"{kind}.nodes[{number}]", node
