"""A server at a peer's address that responds as the test sets, byte for byte."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from tests.support.tcp_server import tcp_server

Behaviour = Callable[[asyncio.StreamWriter], Awaitable[None]]
_ASKED_AT_START = ("GET /v1/attested", "GET /v1/driver-notices", "GET /v1/nodes ")


@dataclass
class StrangeOwner:
    """Listens. ``seen`` holds the head of every request except pings; ``behave`` handles it."""

    behave: Behaviour
    url: str = ""
    seen: list[str] = field(default_factory=list)

    def header(self, name: str, request: int = -1) -> str | None:
        lines = [line.partition(": ") for line in self.seen[request].split("\r\n")[1:]]
        return next((value for found, _, value in lines if found.lower() == name.lower()), None)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while not writer.is_closing():
                head = (await reader.readuntil(b"\r\n\r\n")).decode()
                if head.startswith(_ASKED_AT_START):
                    await _NOTHING_KNOWN(writer)
                    continue
                self.seen.append(head)
                await reader.readexactly(int(self.header("content-length") or 0))
                if head.startswith("POST /v1/ping "):
                    self.seen.pop()
                await self.behave(writer)
        except asyncio.IncompleteReadError, ConnectionError:
            pass
        finally:
            writer.close()


@asynccontextmanager
async def strange_owner(behave: Behaviour) -> AsyncIterator[StrangeOwner]:
    owner = StrangeOwner(behave)
    async with tcp_server(owner.serve) as port:
        owner.url = f"http://127.0.0.1:{port}"
        yield owner


def says(data: bytes, *, then_close: bool = False) -> Behaviour:
    """Return a handler that sends these bytes."""

    async def behave(writer: asyncio.StreamWriter) -> None:
        writer.write(data)
        await writer.drain()
        if then_close:
            writer.close()

    return behave


def answers(status: str, body: bytes, *headers: str, content_type: str = "application/json") -> Behaviour:
    """Return a handler that sends a well-formed HTTP response."""
    lines = [f"HTTP/1.1 {status}", f"Content-Type: {content_type}", f"Content-Length: {len(body)}", *headers, "", ""]
    return says("\r\n".join(lines).encode() + body)


PROBLEM = b'{"type":"urn:recarga:problem:not-found","title":"","status":404,"detail":""}'
"""A body that states a problem."""
_NOTHING_KNOWN = answers("404 Not Found", PROBLEM)


async def hang(_: asyncio.StreamWriter) -> None:
    """Never respond."""
    await asyncio.Event().wait()


async def drop(writer: asyncio.StreamWriter) -> None:
    """Close the connection without a response, like a killed process."""
    writer.transport.abort()
