"""A TCP proxy in front of a broker, which makes it behave like a stricter one."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress

from nodes.cluster.gossip.embedded_broker import EmbeddedBroker
from sim.worlds.process import free_port
from tests.support.tcp_server import tcp_server

CONNECT = 1
PUBLISH = 3
SUBSCRIBE = 8


def text_at(body: bytes, start: int = 0) -> bytes:
    """Return the text with a length of two bytes that begins at ``start``."""
    return body[start + 2 : start + 2 + int.from_bytes(body[start : start + 2])]


def filters_in(body: bytes) -> list[bytes]:
    """Return the topic filters in the body of a SUBSCRIBE."""
    filters = []
    start = 2
    while start < len(body):
        filters.append(text_at(body, start))
        start += 3 + len(filters[-1])
    return filters


class Gate:
    """``rule`` gets the type and body of each packet of a client. It returns a body of the same length, or None to hang up."""

    def __init__(self, broker_port: int) -> None:
        self.rule: Callable[[int, bytes], bytes | None] = lambda _type, body: body
        self.url = ""
        self.writers: list[asyncio.StreamWriter] = []
        self._broker_port = broker_port

    async def serve(self, from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
        from_broker, to_broker = await asyncio.open_connection("127.0.0.1", self._broker_port)
        self.writers += (to_client, to_broker)
        returning = asyncio.create_task(_copy(from_broker, to_client))
        try:
            await self._pass_packets(from_client, to_broker)
        finally:
            returning.cancel()
            to_client.close()
            to_broker.close()

    def hang_up(self) -> None:
        for writer in self.writers:
            writer.close()

    async def _pass_packets(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while True:
            head = await reader.readexactly(2)
            while head[-1] & 0x80:
                head += await reader.readexactly(1)
            length = sum((digit & 0x7F) << 7 * place for place, digit in enumerate(head[1:]))
            body = self.rule(head[0] >> 4, await reader.readexactly(length))
            if body is None:
                return
            writer.write(head + body)


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while data := await reader.read(65_536):
            writer.write(data)
    writer.close()


@asynccontextmanager
async def gated_broker() -> AsyncIterator[Gate]:
    """Have an embedded broker behind a gate."""
    broker = EmbeddedBroker("127.0.0.1", port := free_port())
    await broker.start()
    gate = Gate(port)
    try:
        async with tcp_server(gate.serve) as gate_port:
            gate.url = f"mqtt://127.0.0.1:{gate_port}"
            yield gate
    finally:
        await broker.stop()


def split_dots(packet_type: int, body: bytes) -> bytes:
    """The rule of a broker that takes a dot in a topic for a slash."""
    end = {PUBLISH: 2 + len(text_at(body)), SUBSCRIBE: len(body)}.get(packet_type, 2)
    return body[:2] + body[2:end].replace(b".", b"/") + body[end:]


def forbid_dots(packet_type: int, body: bytes) -> bytes | None:
    """The rule of a broker that hangs up on a topic with a dot."""
    return None if packet_type == PUBLISH and b"." in text_at(body) else body


def limit_size(_packet_type: int, body: bytes) -> bytes | None:
    """The rule of a broker that hangs up on a packet of more than 10 kB."""
    return None if len(body) > 10_000 else body
