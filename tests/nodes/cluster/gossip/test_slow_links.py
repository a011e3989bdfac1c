"""A broker behind a slow link, and nodes without any."""

import asyncio
import random
from contextlib import AsyncExitStack, suppress
from pathlib import Path

import aiomqtt
import pytest
from aiomqtt import MqttError

from nodes.cluster.gossip.broker_refusals import RefusalTracker
from nodes.cluster.gossip.mqtt import BrokerAddress, MqttBus
from nodes.config import Limits
from nodes.ports import Message
from nodes.util.clocks import LiveClock
from nodes.util.supervisor import Supervisor
from sim.worlds.process import free_port
from tests.nodes.brokers import new_broker
from tests.nodes.cluster.gossip.scripted_broker import opened, publish
from tests.nodes.contracts.bus_worlds import Listener
from tests.nodes.running import running_node
from tests.support.waiting import until


@pytest.mark.long
async def test_retained_messages_may_take_longer_than_the_time_limit(tmp_path: Path) -> None:
    """400 kB in reads of 2 kB, 10 ms apart, take at least twice the limit."""
    mosquitto = new_broker("mosquitto", tmp_path)

    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, pause_s: float) -> None:
        with suppress(OSError):
            while data := await reader.read(2_000):
                writer.write(data)
                await asyncio.sleep(pause_s)
        writer.close()

    async def link(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        from_broker, to_broker = await asyncio.open_connection("127.0.0.1", mosquitto.port)
        await asyncio.gather(copy(reader, to_broker, 0), copy(from_broker, writer, 0.01))

    async with AsyncExitStack() as stack:
        await mosquitto.start()
        stack.push_async_callback(mosquitto.stop)
        async with aiomqtt.Client("127.0.0.1", mosquitto.port) as feeder:
            for number in range(20):
                await feeder.publish(f"points/{number}", b"x" * 20_000, qos=1, retain=True)
        server = await stack.enter_async_context(await asyncio.start_server(link, "127.0.0.1"))
        address = BrokerAddress("127.0.0.1", server.sockets[0].getsockname()[1])
        bus = MqttBus(
            address, "near", LiveClock(), random.Random(1), Limits(broker_timeout_s=1), supervisor=Supervisor()
        )
        listener = Listener("a")
        await bus.start(listener, ["points/+"])
        stack.push_async_callback(bus.stop)
        await until(lambda: bus.connects)
        await bus.publish(Message("own", b"x"))
        await until(lambda: len(listener.heard) == 20)
        assert bus.connects == 1


async def test_a_part_of_a_packet_is_no_silence_and_silence_ends_the_wait() -> None:
    async with opened() as (connection, broker, _):
        await broker.send(publish(b"long", b"x" * 1_000)[:100])
        before_s = connection._paho.heard_s
        await until(lambda: connection._paho._last_bytes_received > before_s)
        connection._silence_s = 0.05
        with pytest.raises(MqttError, match="does not respond"):
            await connection.subscribe(["a"])


def test_an_echo_behind_retained_messages_is_no_refusal() -> None:
    tracker = RefusalTracker("broker")
    own = Message("a/own", b"")
    tracker.on_started(["a/+"])
    tracker.on_subscribed([])
    tracker.on_publishing([own], 0)
    tracker.on_message(Message("a/other", b"", retain=True))
    assert (tracker.check_echo(20), tracker.refusal) == (None, None)
    assert tracker.check_echo(25) == own


async def test_nodes_without_a_broker_list_each_others_new_points(tmp_path: Path) -> None:
    limits = Limits(probe_interval_ms=50, anti_entropy_ms=50)
    port = free_port()
    async with (
        running_node(tmp_path, "server1", limits=limits, port=port) as owner,
        running_node(tmp_path, "server2", limits=limits, peers={"server1": f"http://127.0.0.1:{port}"}) as other,
    ):
        for slug in ("a", "b"):
            await owner.create(slug)
            await until(lambda slug=slug: f"server1.{slug}" in other.node.view.points)  # type: ignore[misc] # binds it
        assert [each["id"] for each in (await other.get("/v1/points")).body["items"]] == ["server1.a", "server1.b"]
