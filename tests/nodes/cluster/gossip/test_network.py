"""Several nodes and a broker: views, forwarding, and operation without the broker."""

import asyncio
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack
from functools import partial
from pathlib import Path

import aiomqtt
import orjson
import pytest

from nodes.config import Limits
from tests.nodes.brokers import new_broker
from tests.nodes.cluster.gossip.publishers import is_quiet
from tests.nodes.cluster.gossip.views import sees
from tests.nodes.features.stations.stations import connected
from tests.nodes.running import Client, running_node
from tests.support.running_nodes import RunningNodes
from tests.support.waiting import until

pytestmark = [pytest.mark.slow, pytest.mark.long_for("mosquitto")]

LIMITS = Limits(broker_retry_ms=(20, 200), broker_timeout_s=1.0, digest_ms=100)


@pytest.fixture(params=["embedded", "mosquitto"])
async def network(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[RunningNodes]:
    broker = new_broker(request.param, tmp_path)
    try:
        await broker.start()
        async with AsyncExitStack() as stack:
            yield RunningNodes(tmp_path, stack, LIMITS, broker)
    finally:
        await broker.stop()


async def test_every_node_lists_the_points_of_all(network: RunningNodes) -> None:
    one = await network.node("server1")
    two = await network.node("server2")
    await one.create("a")
    await two.create("b")
    await until(lambda: sees(one, "server2.b", stale=False))
    await until(lambda: sees(two, "server1.a", stale=False))
    listed = await one.get("/v1/points")
    assert [item["id"] for item in listed.body["items"]] == ["server1.a", "server2.b"]
    own = (await two.get("/v1/points/server2.b")).body
    seen = next(item for item in listed.body["items"] if item["id"] == "server2.b")
    assert seen == own | {"as_of_ms": seen["as_of_ms"], "next_free": seen["next_free"]}


async def test_other_nodes_reservations_arrive_only_while_somebody_reads_events(
    network: RunningNodes, monkeypatch
) -> None:
    owner = await network.node("server1")
    other = await network.node("server2")
    await owner.create("a")
    await until(lambda: sees(other, "server1.a", stale=False))
    topics = []
    hear = other.node.bus._refusals.on_message
    monkeypatch.setattr(
        other.node.bus._refusals, "on_message", lambda message: (topics.append(message.topic), hear(message))
    )

    async def reserve_and_count(minute: int) -> int:
        """``reserva`` follows the point's state, and precedes that of a later point."""
        topics.clear()
        await owner.reserve(minute, point_id="server1.a")
        await until(lambda: "pontos/server1.a/disponibilidade" in topics)
        await owner.create(f"marker-{minute}")
        await until(lambda: sees(other, f"server1.marker-{minute}"))
        return topics.count("pontos/server1.a/reserva")

    assert await reserve_and_count(60) == 0
    with other.node.event_stream.joined(), other.node.watchers.watching(None):
        await other.node.watchers.subscribed()
        assert await reserve_and_count(120) == 1
    await other.node.watchers.subscribed()
    assert await reserve_and_count(180) == 0


async def test_a_new_node_receives_earlier_messages(network: RunningNodes) -> None:
    """They are retained."""
    one = await network.node("server1")
    await one.create("a")
    two = await network.node("server2")
    await until(lambda: sees(two, "server1.a", stale=False))


async def test_any_node_accepts_requests_for_any_point(network: RunningNodes) -> None:
    """Reserve, read, plug in, meter, stop and cancel through the other node."""
    owner = await network.node("server1")
    other = await network.node("server2")
    await owner.create("a")
    await until(lambda: sees(other, "server1.a"))
    other.node.view.points.clear()  # whatever the view says, the owner decides
    made = await other.reserve(5, 30, point_id="server1.a", key="k")
    assert made.status == 201
    assert made.headers["Location"] == f"/v1/reservations/{made.body['id']}"
    repeat = await owner.post("/v1/reservations", _again(made.body), headers={"Idempotency-Key": "k"})
    assert repeat.body == made.body
    assert (await other.get(f"/v1/reservations/{made.body['id']}")).body == made.body
    refused = await other.reserve(10, 30, point_id="server1.a")
    assert (refused.status, refused.problem) == (409, "window-taken")
    assert refused.headers["ETag"] == '"1-2"'
    started = await other.post(f"/v1/reservations/{made.body['id']}/start", {"driver_id": "ana"})
    assert started.status == 201
    session = f"/v1/sessions/{started.body['id']}"
    assert (await other.post(f"{session}/meter", {"energy_wh": 0})).status == 200
    assert (await other.post(f"{session}/stop")).body["status"] == "COMPLETED"
    assert (await other.get(session)).body == (await owner.get(session)).body
    later = await other.reserve(60, 30, point_id="server1.a")
    assert (await other.send("DELETE", f"/v1/reservations/{later.body['id']}?driver_id=ana")).body[
        "status"
    ] == "CANCELED"
    changed = await other.send("PATCH", "/v1/points/server1.a", {"maintenance": True})
    assert (changed.status, changed.body["status"]) == (200, "INOPERATIVE")
    created = await other.post(
        "/v1/points", {"id": "server1.new", "name": "n", "max_power_w": 1, "price_per_kwh_minor": 1}
    )
    assert created.status == 201
    fresh = await other.get("/v1/points/server1.a/calendar?fresh=true")
    assert fresh.body["busy"] == []


def _again(reservation: dict[str, object]) -> dict[str, object]:
    return {name: reservation[name] for name in ("point_id", "driver_id", "start_ms", "end_ms")}


async def test_an_unreachable_owner_is_a_503_without_effect(network: RunningNodes) -> None:
    """With ``Retry-After``. The same key works when the owner is back."""
    other = await network.node("server2")
    async with running_node(network.folder, "server1", limits=LIMITS, broker=network.broker.url) as owner:
        await owner.create("a")
        await until(lambda: sees(other, "server1.a", stale=False))
        port = int(owner.url.rpartition(":")[2])
    await until(lambda: sees(other, "server1.a", stale=True, status="UNKNOWN"))
    refused = await other.reserve(point_id="server1.a", key="k")
    assert (refused.status, refused.problem) == (503, "owner-unreachable")
    assert int(refused.headers["Retry-After"]) >= 1
    assert refused.body["outcome"] == "none"
    await network.node("server1", port=port)
    accepted = await other.reserve(point_id="server1.a", key="k")
    assert accepted.status == 201


async def test_without_the_broker_reservations_continue_and_views_are_marked_as_stale(network: RunningNodes) -> None:
    owner = await network.node("server1")
    other = await network.node("server2")
    await owner.create("a")
    await until(lambda: sees(other, "server1.a", stale=False))
    await network.broker.stop()
    await until(lambda: sees(other, "server1.a", stale=True))
    made = await other.reserve(point_id="server1.a")
    assert made.status == 201
    assert (await other.get("/healthz")).body["broker_connected"] is False
    await network.broker.start()
    await until(lambda: sees(other, "server1.a", stale=False, witness=[1, 2]))


async def test_a_request_is_forwarded_at_most_once(network: RunningNodes) -> None:
    """Even if two nodes each take the other for the owner."""
    one = await network.node("server1")
    two = await network.node("server2")
    await one.create("a")
    await until(lambda: sees(two, "server1.a"))
    reply = await two.get("/v1/points/server1.a?fresh=true", headers={"Recarga-Forwarded-By": "server3"})
    assert (reply.status, reply.problem) == (421, "misdirected")


async def test_the_public_feed_consists_of_cloudevents_on_seven_topics(network: RunningNodes) -> None:
    heard: dict[str, dict[str, object]] = {}

    async def listen() -> None:
        port = network.broker.port
        async with aiomqtt.Client("127.0.0.1", port, protocol=aiomqtt.ProtocolVersion.V311) as client:
            await client.subscribe([("pontos/#", 1), ("recarga/#", 1)])
            async for message in client.messages:
                assert isinstance(message.payload, bytes)
                event = orjson.loads(message.payload)
                if event["type"] != "recarga.node.check":  # the node may test the broker before this subscription
                    heard[message.topic.value] = event

    listening = asyncio.create_task(listen())
    async with running_node(network.folder, "server1", limits=LIMITS, broker=network.broker.url) as node:
        await node.create("a")
        made = await node.reserve(5, 30, point_id="server1.a", driver_id="secret-driver")
        await node.post(f"/v1/reservations/{made.body['id']}/start")

        async def has_all() -> bool:
            return len(heard) >= 6 and heard.get("pontos/server1.a/disponibilidade", {}).get("pointseq") == 3

        await until(has_all)

    async def has_died() -> bool:
        state = heard["pontos/server1.a/disponibilidade"]["data"]
        assert isinstance(state, dict)
        return "recarga/recarga/server1/death" in heard and state["status"] == "UNKNOWN"

    await until(has_died)
    listening.cancel()
    heard.pop("recarga/recarga/server1/points", None)  # for nodes, if the point changed twice within a second
    assert set(heard) == {
        "pontos/server1.a/disponibilidade",
        "pontos/server1.a/reserva",
        "pontos/server1.a/carregamento",
        "pontos/server1/validade",
        "recarga/recarga/server1/birth",
        "recarga/recarga/server1/digest",
        "recarga/recarga/server1/death",
    }
    for event in heard.values():
        assert event["specversion"] == "1.0"
        assert {"id", "source", "type", "subject", "time", "data", "node", "epoch", "ver", "pointseq"} <= event.keys()
    assert "secret-driver" not in str(heard)


async def test_the_number_of_messages_does_not_depend_on_the_number_of_requests(network: RunningNodes) -> None:
    """A hundred requests about one point within an interval cause a few messages."""
    node = await network.node("server1")
    await node.create("a")
    publisher = node.node.publisher
    assert publisher is not None

    async def has_published() -> bool:
        return publisher.connected and is_quiet(publisher)

    await until(has_published)
    before = publisher.published
    started_s = time.monotonic()
    await asyncio.gather(*(node.reserve(60 * n, 30, point_id="server1.a") for n in range(1, 101)))
    await until(has_published)
    flushes = 2 + (time.monotonic() - started_s) * 1000 / LIMITS.gossip_flush_ms
    assert 2 <= publisher.published - before <= 3 * flushes
    assert publisher.published - before < 200


async def test_hostile_messages_are_counted(network: RunningNodes) -> None:
    """Malformed, oversized, forged: the node keeps serving."""
    node = await network.node("server1")
    await node.create("a")
    await until(lambda: "pontos/+/disponibilidade" in node.node.watchers._wanted)  # once it knows the network's size
    await node.node.watchers.subscribed()

    async def outcomes() -> dict[str, int]:
        return dict(node.node.view.counts)

    async with aiomqtt.Client("127.0.0.1", network.broker.port, protocol=aiomqtt.ProtocolVersion.V311) as client:
        await client.publish("pontos/server2.x/disponibilidade", b"\xff" * 100, qos=1)
        await client.publish("pontos/server2.x/disponibilidade", b"x" * 100_000, qos=1)
        await client.publish("recarga/recarga/server1/death", b"{}", qos=1, retain=True)
        forged = orjson.dumps(
            {
                "specversion": "1.0", "id": "1", "source": "/nodes/server1", "type": "t", "subject": "server1",
                "time": "now", "node": "server1", "epoch": 99, "ver": 1, "data": {"life": 1},
            }
        )  # fmt: skip
        await client.publish("recarga/recarga/server1/death", forged, qos=1)

    async def counted() -> bool:
        counts = await outcomes()
        return counts.get("malformed", 0) >= 2 and counts.get("oversized") == 1 and counts.get("forged") == 1

    await until(counted)
    assert (await node.reserve(point_id="server1.a")).status == 201
    metrics = (await node.get("/metrics")).body
    assert 'recarga_gossip_heard_total{outcome="forged"} 1.0' in metrics


async def test_the_event_stream_has_events_of_all_nodes_and_can_be_resumed(network: RunningNodes) -> None:
    one = await network.node("server1")
    two = await network.node("server2")
    await one.create("a")
    seen: list[str] = []

    async def watch(client: Client, path: str, headers: dict[str, str], stop: Callable[[], bool]) -> None:
        async with client.session.get(client.url + path, headers=headers) as response:
            assert response.headers["Content-Type"].startswith("text/event-stream")
            async for line in response.content:
                seen.append(line.decode().strip())
                if stop():
                    return

    watching = asyncio.create_task(watch(one, "/v1/events", {}, lambda: any("server2.b" in line for line in seen)))
    await until(lambda: _has_readers(one))
    await one.reserve(60, 30, point_id="server1.a", driver_id="secret-driver")
    await two.create("b")
    async with asyncio.timeout(20):
        await watching
    assert "event: reservation.reserved" in seen
    assert "event: point.availability" in seen
    assert not any("secret-driver" in line for line in seen)
    for known in ("server1:1",):
        seen.clear()
        resumed = watch(one, "/v1/events", {"Last-Event-ID": known}, lambda: "id: server1:2" in seen)
        async with asyncio.timeout(20):
            await resumed
        assert "id: server1:1" not in seen
        assert "event: events.missed" not in seen
    for lost in ("server2:1", "server1:99", "99", "of another service"):
        seen.clear()
        fresh = watch(one, "/v1/events?point_id=server1.a", {"Last-Event-ID": lost}, lambda: "" in seen)
        async with asyncio.timeout(20):
            await fresh
        assert seen[:2] == ["event: events.missed", 'data: {"type":"events.missed","node":"server1","ver":2}'], lost
        assert seen[2] == "id: server1:2"


async def _has_readers(client: Client) -> bool:
    return len(client.node.event_stream) > 0


async def test_retained_messages_of_a_removed_node_are_gone_when_the_response_says_so(
    network: RunningNodes,
) -> None:
    """The broker delivers the deletion to the node that requested it."""
    one = await network.node("server1")
    async with running_node(network.folder, "server2", limits=LIMITS, broker=network.broker.url) as two:
        await two.create("a")
        await until(lambda: sees(one, "server2.a", stale=False))
    await until(lambda: sees(one, "server2.a", stale=True))
    removed = await one.send("DELETE", "/v1/nodes/server2")
    assert (removed.status, removed.body["points"], removed.body["cleared"]) == (200, 1, True)
    async with asyncio.timeout(20), aiomqtt.Client("127.0.0.1", network.broker.port) as bus_listener:
        await bus_listener.subscribe([("pontos/#", 1), ("recarga/#", 1)])
        await bus_listener.publish("recarga/end", b"end", qos=1)
        async for message in bus_listener.messages:
            assert "server2" not in message.topic.value
            if message.topic.value == "recarga/end":
                break


async def test_other_nodes_offer_a_point_only_while_its_station_is_ready(network: RunningNodes) -> None:
    owner = await network.node("server1")
    other = await network.node("server2")
    await owner.create("a")
    await owner.send("PUT", "/v1/stations/CP1", {"connectors": {"1": "server1.a"}})
    await until(lambda: sees(other, "server1.a", status="INOPERATIVE", station_state="OFFLINE"))
    now_ms = owner.node.clock.now_ms()
    for query in ("available=true", f"free_from={now_ms}&free_until={now_ms + 3_600_000}"):
        assert (await other.get(f"/v1/points?{query}")).body["items"] == []
    async with connected(owner.url.replace("http", "ws") + "/ocpp") as station:
        for reported, status in (("Finishing", "BLOCKED"), ("Available", "AVAILABLE")):
            await station.shows(reported)
            await until(partial(sees, other, "server1.a", status=status))
