"""Anonymous clients of a real Mosquitto cannot disturb nodes."""

import asyncio
from contextlib import AsyncExitStack
from pathlib import Path

import aiomqtt
import pytest

from nodes.runtime.broker_acl.files import AccessFolder
from tests.nodes.running import running_node
from tests.nodes.runtime.broker_acl.mosquitto import Mosquitto, mosquitto

STRANGERS_MAX = 4


pytestmark = pytest.mark.usefixtures("access")


@pytest.fixture
def access(tmp_path: Path) -> None:
    folder = AccessFolder(tmp_path / "access", "recarga")
    folder.write_passwords(["server1", "server2"])
    folder.write_acl({"server1": {"server1.centro-01"}, "server2": set()})


async def test_a_stranger_cannot_disconnect_a_node_by_its_client_id(tmp_path: Path) -> None:
    """A broker ends the earlier connection with the same client id, and publishes its last will."""
    async with mosquitto(tmp_path) as broker, AsyncExitStack() as stack:
        password = broker.access / "server1" / "password"
        url = broker.url("server1")
        bus_listener = await stack.enter_async_context(broker.client("server2"))
        await bus_listener.subscribe(
            [("recarga/recarga/server1/death", 1), ("pontos/server1.centro-01/disponibilidade", 1)]
        )
        node = await stack.enter_async_context(
            running_node(tmp_path / "data", broker=url, broker_password_file=password)
        )
        async with asyncio.timeout(60):
            while not (await node.get("/healthz")).body["broker_connected"]:
                await asyncio.sleep(0.05)
            for name in ("recarga-server1", "server1", "recarga-server1-") * 3:
                await _connect_as(broker, name)
            await node.create()
            async for message in bus_listener.messages:
                assert message.topic.value.startswith("pontos/"), "the network was told that the node has died"
                break


@pytest.mark.long
async def test_strangers_cannot_use_up_the_connections_of_nodes(tmp_path: Path) -> None:
    """They have a listener of their own, with its own limit."""
    async with mosquitto(tmp_path, strangers_max=STRANGERS_MAX) as broker, AsyncExitStack() as stack:

        def stranger() -> aiomqtt.Client:
            return aiomqtt.Client("127.0.0.1", broker.strangers_port, timeout=20)

        with pytest.raises(aiomqtt.MqttError):
            for _ in range(2 * STRANGERS_MAX):  # Mosquitto 2.0.11 counts one too few for who leaves without a word
                await stack.enter_async_context(stranger())
        await stack.enter_async_context(broker.client("server1"))


async def test_a_browser_with_the_cookies_of_several_servers_gets_a_websocket(tmp_path: Path) -> None:
    cookies = "; ".join(f"server{number}={'x' * 1_500}" for number in range(10))
    async with mosquitto(tmp_path) as broker:
        options = {"transport": "websockets", "websocket_headers": {"Cookie": cookies}, "timeout": 20}
        async with aiomqtt.Client("127.0.0.1", broker.web_port, **options) as client:
            await client.subscribe("pontos/#")


async def _connect_as(broker: Mosquitto, name: str) -> None:
    async with aiomqtt.Client("127.0.0.1", broker.port, identifier=name):
        pass
