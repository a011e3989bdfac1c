"""Access control of a real Mosquitto: a node can publish about itself and its own points only."""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager
from pathlib import Path
from typing import Any

import aiomqtt
import pytest

from nodes.runtime.broker_acl.files import AccessFolder
from nodes.runtime.broker_acl.sync import AclSync
from tests.nodes.running import Client, ok, running_node
from tests.nodes.runtime.broker_acl.mosquitto import Mosquitto, mosquitto
from tests.support import refusing
from tests.support.waiting import until

POINTS = {"server1": {"server1.a", "server1.b"}, "server2": {"server2.a"}, "server10": {"server10.a"}}
MARK = "pontos/server1.a/carregamento"
"""What server1 may say, said last: whatever is heard before it, is all that gets through."""


@pytest.fixture
async def broker(tmp_path: Path) -> AsyncIterator[Mosquitto]:
    folder = AccessFolder(tmp_path / "access", "recarga")
    folder.write_passwords(POINTS)
    folder.write_acl(POINTS)
    async with mosquitto(tmp_path) as broker:
        yield broker


async def heard(broker: Mosquitto, user: str | None, topics: list[str], reader: str | None = "server2") -> list[str]:
    """Return those of the topics on which the reader receives a message that the user publishes."""
    found: list[str] = []
    end = os.urandom(8).hex()
    async with asyncio.timeout(60), broker.client(reader) as bus_listener:
        for topic in ("pontos/#", "recarga/#", "$SYS/broker/uptime"):
            await bus_listener.subscribe(topic, qos=1)
        for topic in topics:
            await broker.publish_as(user, topic, "said")
        await broker.publish_as("server1", MARK, end)
        async for message in bus_listener.messages:
            if (message.topic.value, message.payload) == (MARK, end.encode()):
                break
            if not message.retain and not message.topic.value.startswith("$SYS"):
                found.append(message.topic.value)
    return found


async def test_a_node_may_publish_on_all_its_topics(broker: Mosquitto) -> None:
    own = [f"pontos/server1.{slug}/{kind}" for slug in "ab" for kind in ("disponibilidade", "reserva", "carregamento")]
    own += [f"recarga/recarga/server1/{kind}" for kind in ("birth", "death", "digest")]
    assert await heard(broker, "server1", own) == own


async def test_a_node_cannot_publish_on_other_topics(broker: Mosquitto) -> None:
    """Of other nodes, their points, points that do not exist, or anything else."""
    topics = [
        "pontos/server2.a/disponibilidade",
        "pontos/server10.a/disponibilidade",
        "pontos/server1.made-up/disponibilidade",
        "pontos/server1.a/disponibilidade/more",
        "pontos/server1.a",
        "recarga/recarga/server2/birth",
        "recarga/recarga/server2/digest",
        "recarga/recarga/server10/death",
        "recarga/other/server1/birth",
        "recarga/recarga/server1/order",
        "$SYS/broker/uptime",
        "anything",
    ]
    assert await heard(broker, "server1", topics) == []


async def test_anonymous_clients_can_only_read_the_public_feed(broker: Mosquitto) -> None:
    assert await heard(broker, None, ["pontos/server1.a/reserva", "recarga/recarga/server1/birth"]) == []
    topics = ["recarga/recarga/server1/birth", "pontos/server1.b/disponibilidade"]
    assert await heard(broker, "server1", topics, reader=None) == ["pontos/server1.b/disponibilidade"]


@pytest.mark.parametrize(("user", "password"), [("server1", "wrong"), ("server1", ""), ("nobody", "nothing")])
async def test_a_wrong_password_is_rejected(broker: Mosquitto, user: str, password: str) -> None:
    """Also another node's password."""
    for attempt in (password, broker.password("server2")):
        with pytest.raises(aiomqtt.MqttError, match=r"refused|authorised|authorized"):
            async with broker.client(user, attempt):
                pass


@pytest.mark.slow
async def test_a_new_point_is_published_once_the_list_contains_it(broker: Mosquitto, tmp_path: Path) -> None:
    """``AclSync`` adds the point, and the node then publishes it again."""
    async with running_node(
        tmp_path / "data",
        broker=broker.url("server1"),
        broker_password_file=broker.access / "server1" / "password",
    ) as node:
        acl_sync = AclSync(AccessFolder(broker.access, "recarga"), {"server1": node.url})
        following = asyncio.create_task(acl_sync.follow(0.2))
        try:
            async with asyncio.timeout(60), broker.client() as bus_listener:
                await bus_listener.subscribe("pontos/+/disponibilidade")
                await node.create("fresh")
                async for message in bus_listener.messages:
                    if message.topic.value == "pontos/server1.fresh/disponibilidade":
                        break
        finally:
            following.cancel()
            await asyncio.wait([following])


async def test_a_retired_point_is_listed_because_it_may_come_back(tmp_path: Path) -> None:
    """Bringing a point back doesn't change the number of points, so the list wouldn't be read again."""
    folder = AccessFolder(tmp_path / "access", "recarga")
    async with running_node(tmp_path / "data") as node:
        await node.create("working")
        await node.create("retired")
        await ok(node, "PATCH", "/v1/points/server1.retired", {"retired": True})
        following = asyncio.create_task(AclSync(folder, {"server1": node.url}).follow(0.05))
        try:
            await until(folder.known_points)
        finally:
            following.cancel()
            await asyncio.wait([following])
    assert set(folder.known_points()["server1"]) == {"server1.working", "server1.retired"}


async def test_a_node_cannot_add_topics_of_another(
    broker: Mosquitto, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Neither by responding as another node, nor by listing another's points."""
    folder = AccessFolder(broker.access, "recarga")
    acl_sync = AclSync(folder, {"server1": refusing.URL, "server2": refusing.URL})
    assert not acl_sync.add("server1", {"server2.new", "server1.x/+\nuser server2", "server1.#", "server1.a"})
    async with running_node(tmp_path / "data", "server2") as node:
        await node.create("centro-01")
        mistaken = AclSync(folder, {"server1": node.url})
        following = asyncio.create_task(mistaken.follow(0.05))
        rightful = asyncio.create_task(AclSync(folder, {"server2": node.url}).follow(0.05))
        try:
            async with asyncio.timeout(60):
                while (
                    "cannot read its points" not in caplog.text
                    or "server2.centro-01" not in folder.known_points().get("server2", ())
                ):
                    await asyncio.sleep(0.05)
        finally:
            for task in (following, rightful):
                task.cancel()
            await asyncio.wait([following, rightful])
    assert "server1" not in folder.known_points()


@pytest.mark.slow
async def test_a_removal_says_whether_retained_messages_were_deleted(broker: Mosquitto, tmp_path: Path) -> None:
    """The broker confirms a forbidden deletion, and ignores it."""

    def node(name: str, **more: Any) -> AbstractAsyncContextManager[Client]:
        password = broker.access / name / "password"
        url = broker.url(name)
        return running_node(tmp_path / name, name, broker=url, broker_password_file=password, **more)

    async with node("server1") as one:
        async with node("server2", peers={"server1": one.url}) as two:
            await two.create("a")
            async with asyncio.timeout(60):
                while "server2.a" not in one.node.view.points:
                    await asyncio.sleep(0.05)
        async with asyncio.timeout(60):
            while (removed := await one.send("DELETE", "/v1/nodes/server2")).status == 409:
                await asyncio.sleep(0.05)
        assert (removed.status, removed.body["points"], removed.body["cleared"]) == (200, 1, False)
        async with asyncio.timeout(60), broker.client() as bus_listener:
            await bus_listener.subscribe("pontos/server2.a/disponibilidade")
            assert (await anext(aiter(bus_listener.messages))).retain
