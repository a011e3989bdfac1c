"""A TCP relay in front of a server that counts connections."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from urllib.parse import urlsplit

from tests.support.tcp_server import tcp_server


@dataclass
class CountingRelay:
    """Forwards bytes in both directions unchanged."""

    behind: int
    """The port of the server behind it."""
    url: str = ""
    connections: int = 0

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        back, forth = await asyncio.open_connection("127.0.0.1", self.behind)
        try:
            await asyncio.gather(_pump(reader, forth), _pump(back, writer))
        finally:
            writer.close()
            forth.close()


async def _pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while data := await reader.read(65_536):
        writer.write(data)
        await writer.drain()
    writer.close()


@asynccontextmanager
async def counting_relay(url: str) -> AsyncIterator[CountingRelay]:
    relay = CountingRelay(urlsplit(url).port or 0)
    async with tcp_server(relay.serve) as port:
        relay.url = f"http://127.0.0.1:{port}"
        yield relay
