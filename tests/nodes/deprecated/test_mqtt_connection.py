"""The released MQTT client works by its old path."""

import asyncio

import pytest

from nodes.cluster.gossip.embedded_broker import EmbeddedBroker
from nodes.ports import Message
from sim.worlds.process import free_port


async def test_it_publishes_and_receives() -> None:
    with pytest.warns(DeprecationWarning, match="MqttConnection"):
        from nodes.cluster.gossip.mqtt_connection import MqttConnection
    broker = EmbeddedBroker("127.0.0.1", port := free_port())
    await broker.start()
    heard: asyncio.Queue[Message] = asyncio.Queue()
    try:
        _, connection = await asyncio.get_running_loop().create_connection(
            lambda: MqttConnection(heard.put_nowait, payload_max=1_000), "127.0.0.1", port
        )
        await connection.open("me", Message("will", b""), keepalive_s=10)
        await connection.subscribe(["a/+"])
        await connection.publish([Message("a/b", b"hello")])
        assert await heard.get() == Message("a/b", b"hello")
        connection.close()
        await connection.ended
    finally:
        await broker.stop()
