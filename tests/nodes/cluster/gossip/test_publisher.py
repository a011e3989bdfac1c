"""The gossip publisher without a connection, before its start, and at a broker that drops messages."""

import asyncio
from collections.abc import Callable, Sequence
from itertools import pairwise

import orjson
import pytest

from nodes.actors.node_actor import NodeActor
from nodes.cluster.gossip.messages import encode_event
from nodes.cluster.gossip.publisher import GossipPublisher
from nodes.cluster.gossip.topics import Kind, point_topic
from nodes.cluster.gossip.view import View
from nodes.config import Limits, NodeConfig
from nodes.domain.commands import CreatePoint, Reserve
from nodes.domain.fields import MS_MAX
from nodes.domain.point import Location, PointSpec
from nodes.errors import BusError
from nodes.ports import BusListener, Message
from nodes.requests.request import Request
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.cluster.gossip.publishers import is_quiet
from tests.nodes.gated_store import GatedStore
from tests.nodes.manual_clock import ManualClock


class Broken:
    """A broker that accepts nothing."""

    async def publish(self, *messages: Message) -> None:
        raise BusError(f"{len(messages)} messages are not taken")


class Taking:
    """A broker that confirms every message, and drops some."""

    def __init__(self, *forbidden: str) -> None:
        self.forbidden = forbidden
        self.hears: Callable[[str], None] = lambda _topic: None
        self.takes: Callable[[Message], None] = lambda _message: None

    async def start(self, listener: BusListener, subscriptions: Sequence[str]) -> None: ...

    async def set_subscriptions(self, subscriptions: Sequence[str]) -> None: ...

    async def publish(self, *messages: Message) -> None:
        for message in messages:
            self.takes(message)
            if message.topic not in self.forbidden:
                self.hears(message.topic)

    async def stop(self) -> None: ...


def gossiper_with(
    bus: Broken | Taking, limits: Limits | None = None, clock: ManualClock | None = None
) -> GossipPublisher:
    """Return the publisher of a node that has no points yet."""
    clock = clock or ManualClock()
    node_actor = NodeActor(
        NodeConfig("server1"),
        TrustedClock(clock),
        GatedStore(),
        loaders=(),
        on_durable=lambda events: publisher.on_durable(events),  # noqa: PLW0108 - it doesn't exist yet
        on_time=print,
        on_failed=print,
        supervisor=Supervisor(),
    )
    publisher = GossipPublisher(node_actor, "recarga", "http://server1", clock, bus, limits or Limits())  # type: ignore[arg-type] # of Broken
    return publisher


@pytest.fixture
async def publisher() -> GossipPublisher:
    return gossiper_with(Broken())


async def test_a_publisher_that_was_never_started_can_republish(
    publisher: GossipPublisher,
) -> None:
    """A forked node never starts it, but learns from pings that it was removed, which calls ``republish``."""
    publisher.republish()
    assert is_quiet(publisher)


async def test_a_failed_deletion_of_retained_messages_is_reported(publisher: GossipPublisher) -> None:
    """Operators are told whether any are left."""
    assert not await publisher.clear("server2", ["server2.a"])
    assert publisher.failed == 1


@pytest.mark.parametrize("forbidden", [(), ("pontos/server2.b/disponibilidade",), ("recarga/recarga/server2/death",)])
async def test_a_deletion_counts_only_when_it_has_been_received_for_every_topic(forbidden: tuple[str, ...]) -> None:
    """A broker confirms messages that it drops."""
    bus = Taking(*forbidden)
    node = gossiper_with(bus, Limits(clearing_timeout_s=0.01))
    bus.hears = node.on_cleared
    assert await node.clear("server2", ["server2.a", "server2.b"]) == (not forbidden)
    assert node.failed == len(forbidden)


async def test_a_busy_point_is_public_once_a_second_and_ends_with_its_last_state() -> None:
    """The first change goes at once; nothing is left out at the end. Other nodes get the changes in between, too."""
    bus = Taking()
    clock = ManualClock()
    node = gossiper_with(bus, clock=clock)
    for point_id in ("server1.busy", "server1.quiet"):
        await node._node_actor.handle(Request(point_id, CreatePoint(PointSpec("P", Location(), 22_000, None, 100))))
    node.start()
    node.on_connected()
    await clock.advance(0)
    await clock.advance(5)
    sent: list[tuple[int, Message]] = []
    begin_ms = clock.now_ms()
    bus.takes = lambda message: sent.append((clock.now_ms() - begin_ms, message))

    for number in range(1, 51):  # 20 a second
        start_ms = begin_ms + number * 3_600_000
        await node._node_actor.handle(Request("server1.busy", Reserve("ana", start_ms, start_ms + 1_800_000)))
        if number == 30:
            await node._node_actor.handle(Request("server1.quiet", Reserve("ana", start_ms, start_ms + 1_800_000)))
        await clock.advance(0.05)
    await clock.advance(5)

    def published(point_id: str) -> list[tuple[int, int]]:
        """When each state of the point was published, and its version."""
        topic = point_topic(point_id, Kind.AVAILABILITY)
        return [(at_ms, orjson.loads(each.payload)["pointseq"]) for at_ms, each in sent if each.topic == topic]

    times_ms = [at_ms for at_ms, _ in published("server1.busy")]
    assert times_ms[0] <= 50
    assert all(1_000 <= later - earlier <= 1_250 for earlier, later in pairwise(times_ms))
    assert published("server1.busy")[-1][1] == 51, "the creation and fifty reservations"
    ((at_ms, version),) = published("server1.quiet")
    assert 1_450 <= at_ms <= 1_700
    assert version == 2
    news = [orjson.loads(each.payload)["data"]["reservations"] for _, each in sent if each.topic.endswith("/reserva")]
    assert sum(map(len, news)) == 51
    for_nodes = [(at_ms, orjson.loads(each.payload)["data"]) for at_ms, each in sent if each.topic.endswith("/points")]
    assert {point["id"] for _, data in for_nodes for point in data["points"]} == {"server1.busy"}
    known_ms = sorted([*times_ms, *(at_ms for at_ms, _ in for_nodes)])
    assert all(later - earlier <= 300 for earlier, later in pairwise(known_ms) if later < 2_500)
    assert is_quiet(node)
    stopping = asyncio.ensure_future(node.stop())
    await clock.advance(1)
    await stopping


async def test_busy_points_take_turns_in_messages_that_nodes_accept() -> None:
    """However many there are, and however many windows each has."""
    bus = Taking()
    clock = ManualClock()
    node = gossiper_with(bus, clock=clock)
    ids = [f"server1.p{number}" for number in range(80)]
    for point_id in ids:
        await node._node_actor.handle(
            Request(point_id, CreatePoint(PointSpec("P" * 30, Location(), 22_000, None, 100)))
        )
    node.start()
    node.on_connected()
    await clock.advance(0.1)
    messages: list[Message] = []
    bus.takes = messages.append
    begin_ms = clock.now_ms()
    for number in range(1, 40):
        start_ms = begin_ms + number * 3_600_000
        for point_id in ids:
            await node._node_actor.handle(Request(point_id, Reserve("ana", start_ms, start_ms + 1_800_000)))
    await clock.advance(0.8)
    for_nodes = [each for each in messages if each.topic == "recarga/recarga/server1/points"]
    told = [point["id"] for each in for_nodes for point in orjson.loads(each.payload)["data"]["points"]]
    assert sorted(told) == sorted(ids)
    view = View("server2", "recarga", Limits())
    assert all(view.hear(each, (1, 0), clock.now_ms()) for each in for_nodes)
    assert {known.version for known in view.points.values()} == {(1, 40)}
    stopping = asyncio.ensure_future(node.stop())
    await clock.advance(1)
    await stopping


async def test_what_waits_for_its_turn_is_sent_when_the_node_stops() -> None:
    """Subscribers get every change of a reservation."""
    bus = Taking()
    clock = ManualClock()
    topics: list[str] = []
    bus.hears = topics.append
    node = gossiper_with(bus, clock=clock)
    await node._node_actor.handle(Request("server1.a", CreatePoint(PointSpec("P", Location(), 22_000, None, 100))))
    node.start()
    node.on_connected()
    await clock.advance(0.2)
    start_ms = clock.now_ms() + 3_600_000
    await node._node_actor.handle(Request("server1.a", Reserve("ana", start_ms, start_ms + 1_800_000)))
    await clock.advance(0.2)
    assert "pontos/server1.a/reserva" not in topics
    stopping = asyncio.ensure_future(node.stop())
    await clock.advance(1)
    await stopping
    assert "pontos/server1.a/reserva" in topics


def test_two_events_of_one_change_have_different_ids() -> None:
    """CloudEvents: source and id together are unique. The longest id is one that other nodes accept."""
    node = "n" * 32
    point = f"{node}.{'p' * 64}"
    ids = set()
    for type_ in ("point.availability", "point.reservations", "point.charging"):
        event = encode_event(
            type_=type_, node=node, subject=point, epoch=10**5, ver=10**12, pointseq=1, now_ms=MS_MAX, data={}
        )
        ids.add(orjson.loads(event)["id"])
    assert len(ids) == 3
    assert max(map(len, ids)) <= 200
