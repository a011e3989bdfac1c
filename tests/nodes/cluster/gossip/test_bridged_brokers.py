"""What the manual says about several brokers and access lists, with exactly its lines."""

import asyncio
import re
from contextlib import AsyncExitStack
from pathlib import Path

import aiomqtt
import orjson
import pytest

from nodes.config import Limits
from nodes.runtime.broker_acl.files import acl_text
from tests.nodes.brokers import new_broker
from tests.nodes.cluster.gossip.views import sees
from tests.nodes.running import running_node
from tests.support.waiting import until

GUIDE = Path(__file__).parents[4] / "docs" / "guides" / "join_nodes.md"
LIMITS = Limits(broker_retry_ms=(20, 200), probe_interval_ms=100, anti_entropy_ms=100)
STATES = "pontos/+/disponibilidade"
WAIT_S = 60


def lines_of_guide(beginning: str) -> str:
    return re.search(rf"^{beginning}.*?(?=```)", GUIDE.read_text(), re.DOTALL | re.MULTILINE)[0]


@pytest.fixture
async def brokers(tmp_path):
    """The nodes' broker, which runs, and the readers' one, which doesn't yet."""

    def configured(name, lines):
        (tmp_path / name).mkdir()
        broker = new_broker("mosquitto", tmp_path / name)
        with (tmp_path / name / "mosquitto.conf").open("a") as config:
            config.write(lines_of_guide("max_queued_messages") + lines)
        return broker

    north = configured("north", "")
    bridge = lines_of_guide("connection north").replace("north.example:1883", f"127.0.0.1:{north.port}")
    south = configured("south", bridge)
    async with AsyncExitStack() as stack:
        stack.push_async_callback(north.stop)
        stack.push_async_callback(south.stop)
        await north.start()
        yield north, south


async def statuses_until(broker, last: str) -> list[str]:
    """Return the statuses that a new reader gets, up to that one."""
    statuses: list[str] = []
    async with asyncio.timeout(WAIT_S), aiomqtt.Client("127.0.0.1", broker.port) as reader:
        await reader.subscribe(STATES)
        while last not in statuses:
            statuses.append(orjson.loads((await anext(reader.messages)).payload)["data"]["status"])
    return statuses


@pytest.mark.slow
@pytest.mark.long
async def test_after_an_outage_both_brokers_have_the_present_state(tmp_path, brokers):
    north, south = brokers
    await south.start()
    async with running_node(tmp_path, "server1", limits=LIMITS, broker=north.url) as node:
        await node.create("a")
        await statuses_until(south, "AVAILABLE")
        south.hang()
        await north.stop()
        await node.send("PATCH", "/v1/points/server1.a", {"maintenance": True})
        await north.start()
        await statuses_until(north, "INOPERATIVE")
        south.wake()
        await statuses_until(south, "INOPERATIVE")
        for broker in brokers:
            assert await statuses_until(broker, "INOPERATIVE") == ["INOPERATIVE"]


@pytest.mark.slow
@pytest.mark.long
async def test_a_new_broker_for_readers_gets_all_points(brokers):
    north, south = brokers
    # As many bytes as 20,000 points have, which no socket's buffer holds.
    points = 3_000
    state = bytes(8_000)
    async with aiomqtt.Client("127.0.0.1", north.port) as owner:
        for number in range(points):
            await owner.publish(f"pontos/server1.p{number}/disponibilidade", state, qos=1, retain=True)
    await south.start()
    topics: set[str] = set()
    async with asyncio.timeout(WAIT_S), aiomqtt.Client("127.0.0.1", south.port) as reader:
        await reader.subscribe(STATES)
        while len(topics) < points:
            topics.add((await anext(reader.messages)).topic.value)


@pytest.mark.slow
@pytest.mark.long
async def test_nodes_on_separate_brokers_see_each_others_changes(tmp_path):
    async with AsyncExitStack() as stack:
        nodes = []
        for node_id in ("server1", "server2"):
            (tmp_path / node_id).mkdir()
            broker = new_broker("mosquitto", tmp_path / node_id)
            stack.push_async_callback(broker.stop)
            await broker.start()
            peers = {known.node.id: known.url for known in nodes}
            running = running_node(tmp_path, node_id, limits=LIMITS, broker=broker.url, peers=peers)
            nodes.append(await stack.enter_async_context(running))
        one, two = nodes
        await two.create("a")
        await until(lambda: sees(one, "server2.a"))
        await two.send("PATCH", "/v1/points/server2.a", {"maintenance": True})
        await until(lambda: sees(one, "server2.a", status="INOPERATIVE"))


@pytest.mark.parametrize("right", ["read", "write"])
def test_the_guides_access_list_allows_all_topics_of_the_generated_one(right):
    generated = acl_text("recarga", {"server1": ["server1.centro-01"]}).partition("user server1\n")[2]
    needed, allowed = (
        re.findall(rf"topic {right} (\S+)", text) for text in (generated, lines_of_guide("user server1"))
    )
    assert needed
    assert [topic for topic in needed if not any(map(aiomqtt.Topic(topic.replace("+", "any")).matches, allowed))] == []
