"""aiomqtt with a scripted broker that is slow, odd or sends too much. ``test_bus_contract`` has the rest, with real ones."""

import asyncio
import os
import resource
import socket
import ssl
import tracemalloc
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import pytest
import uvloop
from aiomqtt import MqttError

from nodes.cluster.gossip import paho
from nodes.cluster.gossip.broker_connection import LoginRefused
from nodes.config import Limits
from nodes.ports import Message
from tests.nodes.brokers import new_broker
from tests.nodes.cluster.gossip.scripted_broker import CONNACK, opened, opening, publish
from tests.nodes.contracts.bus_worlds import LiveBusWorld
from tests.support.waiting import until

TRANSPORTS = pytest.mark.parametrize("transport", ["tcp", "websockets"])


@TRANSPORTS
async def test_a_message_of_any_size_takes_little_memory(transport: str) -> None:
    """Its end is dropped, it is still recognised as too long, and the next one is read."""
    async with opened(transport) as (_, broker, heard):
        packets = publish(b"long", b"x" * 20_000_000) + publish(b"next", b"y")
        frame = b"\x82\x7f" + len(packets).to_bytes(8) if transport == "websockets" else b""
        with broker.transport.get_extra_info("socket").dup() as raw:  # a transport would copy the data
            data = frame + packets
            tracemalloc.start()
            try:
                await asyncio.get_running_loop().sock_sendall(raw, data)
                await until(lambda: len(heard) == 2)
                assert tracemalloc.get_traced_memory()[1] < 2_000_000
            finally:
                tracemalloc.stop()
    assert Limits().gossip_bytes_max < len(heard[0].payload) < 150_000
    assert heard[1] == Message("next", b"y")


@TRANSPORTS
async def test_a_flood_is_read_in_batches_and_nothing_is_lost(transport: str) -> None:
    """One message per turn would fall behind on a busy node; all at once would keep requests waiting."""
    async with opened(transport) as (_, broker, heard):
        await broker.send(b"".join(publish(b"a", b"%d" % number) for number in range(2_000)))
        batches = []
        while (before := len(heard)) < 2_000:
            await asyncio.sleep(0)
            batches.append(len(heard) - before)
    assert 50 < max(batches) < 200
    assert [int(message.payload) for message in heard] == list(range(2_000))


@pytest.mark.parametrize(
    "packet",
    [b"\x30\xff\xff\xff\xff\x01", b"\x30\x00", b"\x30\x03\x00\x01\xff", b"\x40\x00", publish(b"a", b"", qos=2)],
)
async def test_a_malformed_or_unrequested_packet_ends_the_connection(packet: bytes) -> None:
    async with opened() as (connection, broker, heard):
        await broker.send(packet)
        await connection.ended
    assert not heard


async def test_a_broker_that_only_sends_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    """Acknowledgements would pile up."""
    monkeypatch.setattr(paho, "_UNSENT_MAX", 200)
    async with opened() as (connection, broker, _):
        connection._paho._sock_send = lambda _: (_ for _ in ()).throw(BlockingIOError)
        await broker.send(publish(b"a", b"") * 1_000)
        assert "doesn't read acknowledgements" in await connection.ended


async def test_a_batch_is_sent_without_waiting_and_without_warnings(caplog: pytest.LogCaptureFixture) -> None:
    """And the call waits for every acknowledgement."""
    async with opened() as (connection, broker, _):
        call = asyncio.ensure_future(connection.publish([Message("a", b"x")] * 96))
        received = b""
        while received.count(b"\x32\x06\x00\x01a") < 96:
            received += await broker.recv()
        await broker.send(b"".join(b"\x40\x02" + number.to_bytes(2) for number in range(2, 97)))
        await until(lambda: len(connection._paho._out_messages) == 1)
        assert not call.done()
        await broker.send(b"\x40\x02\x00\x01")
        await call
    assert not caplog.records


async def test_a_connection_that_ends_fails_what_waits_and_what_follows() -> None:
    async with opened() as (connection, broker, _):
        waiting = asyncio.ensure_future(connection.publish([Message("a", b"1")]))
        await broker.recv()
        broker.transport.abort()
        for call in (waiting, connection.publish([Message("a", b"2")]), connection.subscribe(["a"])):
            with pytest.raises(MqttError):
                await call


@pytest.mark.parametrize(
    ("code", "reason"), [(1, "protocol version"), (4, "bad user name or password"), (5, "not authorized"), (99, "99")]
)
async def test_a_refused_login_says_why(code: int, reason: str) -> None:
    async with opening() as (_, call, broker):
        await broker.send(CONNACK[:3] + bytes([code]))
        with pytest.raises(LoginRefused, match=reason):
            await call


async def test_one_refused_filter_among_several_is_named() -> None:
    async with opened() as (connection, broker, _):
        call = asyncio.ensure_future(connection.subscribe(["a", "b", "c"]))
        packet_id = (await broker.recv())[2:4]
        await broker.send(b"\x90\x05" + packet_id + b"\x01\x80\x00")
        assert await call == ["b"]


@pytest.mark.parametrize("options", [{"transport": "websockets"}, {"tls_context": ssl.create_default_context()}])
async def test_closing_ends_a_handshake_that_hangs(options: dict[str, Any]) -> None:
    """Aiomqtt's thread would keep the process from ending, and log in later with nobody to disconnect it."""
    async with opening(server="tcp", **options) as (connection, call, broker):
        call.cancel()
        await connection.close()
        assert connection._opening.done()
        while await broker.recv():
            pass


async def test_closing_before_the_login_is_answered_cancels_the_will() -> None:
    async with opening() as (connection, call, broker):
        call.cancel()
        closing = asyncio.ensure_future(connection.close())
        assert await broker.recv() == b"\xe0\x00"
        broker.transport.close()
        await closing


async def test_a_path_without_a_websocket_says_what_to_check() -> None:
    async with opening("websockets", server="tcp") as (_, call, broker):
        await broker.send(b"HTTP/1.1 404 Not Found\r\n\r\n")
        with pytest.raises(MqttError, match="check the port and path"):
            await call


async def test_the_path_is_requested_and_a_ping_of_the_websocket_is_answered() -> None:
    async with opening("websockets", websocket_path="/a/mqtt?b=c") as (_, call, broker):
        await broker.send(CONNACK)
        await call
        assert broker.request.path == "/a/mqtt?b=c"
        await (await broker.ping())


async def test_frames_that_do_not_fit_into_the_socket_arrive_whole() -> None:
    async with opened("websockets") as (connection, broker, _):
        connection._socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4_096)
        messages = [Message("a", bytes([letter]) * 200_000) for letter in b"xyz"]
        call = asyncio.ensure_future(connection.publish(messages))
        for number, message in enumerate(messages, 1):
            assert (await broker.recv()).endswith(number.to_bytes(2) + message.payload)
            await broker.send(b"\x40\x02" + number.to_bytes(2))
        await call


@pytest.mark.parametrize("kind", ["mosquitto", "wss"])
def test_on_uvloop_with_more_descriptors_than_select_takes(
    kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As on a node with thousands of stations. A reconnect leaves no descriptor open."""

    async def play() -> None:
        async with LiveBusWorld(new_broker(kind, tmp_path, monkeypatch)) as world:
            with ExitStack() as files:
                while (descriptor := os.dup(0)) < 1_100:
                    files.callback(os.close, descriptor)
                os.close(descriptor)
                bus, listener = await world.new("server1")
                used = []
                for number in range(1, 4):
                    await until(lambda number=number: listener.connects == number)
                    await bus.publish(Message("pontos/a.b/disponibilidade", b"%d" % number))
                    await until(lambda number=number: b"%d" % number in listener.payloads)
                    assert bus._connection._socket.fileno() > 1_024
                    used.append(len(os.listdir("/dev/fd")))  # noqa: PTH208
                    world.break_off(bus)
                assert len(set(used)) == 1

    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with suppress(ValueError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, 2_048), hard))
    try:
        uvloop.run(play())
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
