"""Nodes on two Mosquitto brokers, which the bridge of the manual joins."""

import re
from contextlib import AsyncExitStack
from pathlib import Path

import pytest

from nodes.config import Limits
from tests.nodes.brokers import new_broker
from tests.nodes.cluster.gossip.test_network import eventually, sees
from tests.nodes.running import running_node

pytestmark = [pytest.mark.slow, pytest.mark.long]

GUIDE = Path(__file__).parents[4] / "docs" / "guides" / "join_nodes.md"
WITHOUT_REPAIRS = Limits(broker_retry_ms=(20, 200), probe_interval_ms=3_600_000, digest_ms=3_600_000)


async def test_nodes_on_bridged_brokers_find_each_other_and_see_changes(tmp_path):
    for name in ("north", "south"):
        (tmp_path / name).mkdir()
    north, south = new_broker("mosquitto", tmp_path / "north"), new_broker("mosquitto", tmp_path / "south")
    bridge = re.search(r"^connection north\n.*?(?=```)", GUIDE.read_text(), re.DOTALL | re.MULTILINE)[0]
    with (tmp_path / "south" / "mosquitto.conf").open("a") as config:
        config.write(bridge.replace("north.example:1883", f"127.0.0.1:{north.port}"))
    async with AsyncExitStack() as stack:
        for broker in (north, south):
            stack.push_async_callback(broker.stop)
            await broker.start()

        async def node(node_id, broker):
            running = running_node(tmp_path, node_id, limits=WITHOUT_REPAIRS, broker=broker.url)
            client = await stack.enter_async_context(running)
            await client.create("a")
            return client

        one, two = await node("server1", north), await node("server2", south)
        await eventually(lambda: sees(one, "server2.a"))
        await eventually(lambda: sees(two, "server1.a"))
        assert (await one.reserve(point_id="server2.a")).status == 201

        await two.send("PATCH", "/v1/points/server2.a", {"maintenance": True})
        await eventually(lambda: sees(one, "server2.a", status="INOPERATIVE"))
        late = await node("server3", north)
        await eventually(lambda: sees(late, "server2.a", status="INOPERATIVE"))
