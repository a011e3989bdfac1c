"""What the embedded broker does differently from amqtt. ``test_bus_contract`` has the rest."""

import asyncio
from collections.abc import AsyncIterator

import pytest

from nodes.cluster.gossip.embedded_broker import EmbeddedBroker
from sim.worlds.process import free_port
from tests.support.waiting import until


def length(number: int) -> bytes:
    """Return a remaining length as in the standard's pseudocode (2.2.3)."""
    encoded = b""
    while True:
        number, digit = divmod(number, 128)
        encoded += bytes((digit | 128 * bool(number),))
        if not number:
            return encoded


def retained(topic: bytes, payload: bytes) -> bytes:
    """Return a PUBLISH packet with QoS 0 and the retain flag."""
    body = len(topic).to_bytes(2) + topic + payload
    return b"\x31" + length(len(body)) + body


def text(words: str) -> bytes:
    return len(words).to_bytes(2, "big") + words.encode()


class Client:
    """An MQTT client that can also keep a session."""

    async def connect(self, port: int, name: str, *, is_clean: bool = True) -> Client:
        self.reader, self.writer = await asyncio.open_connection("127.0.0.1", port)
        self._send(0x10, text("MQTT") + bytes((4, 2 * is_clean, 0, 60)) + text(name))
        assert await self._until(0x20) == []
        return self

    async def subscribe(self, topic: str) -> list[str]:
        """Return the topics of the messages that came before the acknowledgement."""
        self._send(0x82, b"\x00\x01" + text(topic) + b"\x00")
        return await self._until(0x90)

    async def heard(self) -> list[str]:
        """Return the topics of the messages that the broker had to send: it handles subscriptions in order."""
        return await self.subscribe("nothing/here")

    async def leave(self) -> None:
        self._send(0xE0, b"")
        await self.reader.read()
        self.writer.close()

    def _send(self, first: int, body: bytes) -> None:
        self.writer.write(bytes((first,)) + length(len(body)) + body)

    async def _until(self, kind: int) -> list[str]:
        topics = []
        while True:
            first, size = await self.reader.readexactly(2)
            body = await self.reader.readexactly(size)
            if first == kind:
                return topics
            if first & 0xF0 == 0x30:
                topics.append(body[2 : 2 + body[1]].decode())


@pytest.fixture
async def port() -> AsyncIterator[int]:
    """Have a broker with retained messages on ``a`` and ``b``, and a client that has subscribed to everything."""
    broker = EmbeddedBroker("127.0.0.1", port := free_port())
    await broker.start()
    other = await Client().connect(port, "other")
    await other.subscribe("#")
    other.writer.write(retained(b"a", b"1") + retained(b"b", b"2"))
    heard: list[str] = []
    while len(heard) < 2:
        heard += await other.heard()
    yield port
    await other.leave()
    await broker.stop()


@pytest.mark.parametrize(
    ("was_clean", "is_clean", "again"), [(True, True, []), (True, False, []), (False, True, []), (False, False, ["a"])]
)
async def test_retained_messages_go_to_subscribers_only(
    port: int, was_clean: bool, is_clean: bool, again: list[str]
) -> None:
    """Also after a reconnect, at which only a session that both connections keep has its subscriptions."""
    client = await Client().connect(port, "new", is_clean=was_clean)
    assert await client.subscribe("a") == []
    assert await client.heard() == ["a"]
    await client.leave()
    await client.connect(port, "new", is_clean=is_clean)
    assert await client.heard() == again
    await client.leave()


@pytest.mark.parametrize("is_connected", [False, True])
@pytest.mark.parametrize(
    "begin",
    [b"\x10" + length(200_000_000), b"\x30" + length(131_073), b"\x30\xff\xff\xff\xff\xff", b"\x30\x03\xff\xffa"],
)
async def test_a_packet_that_is_too_long_or_malformed_ends_the_connection_at_once(
    port: int, begin: bytes, is_connected: bool
) -> None:
    """The broker doesn't wait for the rest."""
    client = Client()
    if is_connected:
        await client.connect(port, "new")
    else:
        client.reader, client.writer = await asyncio.open_connection("127.0.0.1", port)
    client.writer.write(begin)
    async with asyncio.timeout(30):
        assert await client.reader.read() == b""
    client.writer.close()


async def test_messages_that_wait_behind_a_subscription_survive_the_disconnect(port):
    """The library queues a client's messages until the client has acknowledged the retained messages."""
    topics = [f"last/{number}" for number in range(5)]
    reader = await Client().connect(port, "reader")
    await reader.subscribe("last/#")
    leaving = await Client().connect(port, "leaving")
    leaving._send(0x33, text("kept") + b"\x00\x01" + b"x")  # retained, with QoS 1
    await leaving._until(0x40)
    await leaving.heard()
    leaving._send(0x82, b"\x00\x02" + text("kept") + b"\x01")
    await leaving._until(0x90)
    _, size = await leaving.reader.readexactly(2)
    packet_id = (await leaving.reader.readexactly(size))[len(text("kept")) :][:2]

    leaving.writer.write(b"".join(retained(topic.encode(), b"x") for topic in topics))
    leaving._send(0x40, packet_id)
    await leaving.leave()

    heard = []

    async def has_all():
        heard.extend(await reader.heard())
        return heard == topics

    await until(has_all)
    await reader.leave()
