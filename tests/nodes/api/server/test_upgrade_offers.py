"""Offers of other protocols than WebSocket are ignored, and the parser stops early at what is refused."""

import asyncio
from typing import Any

import pytest
import uvicorn
from uvicorn.server import ServerState

from nodes.api.server.http_protocol import LimitedHttpProtocol
from nodes.config import Limits

H2C = b"Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABkAAQCAAAAAAIAAAAA\r\n"
OFFERS = [H2C, b"connection: upgrade\r\nupgrade: TLS/1.2\r\n", b"Connection: Upgrade\r\nUpgrade: websocket\r\n"]
"""The server of these tests has no WebSockets, like ``recarga web``."""
INNER = b"GET /inner HTTP/1.1\r\nhost: a\r\n\r\n"
"""A body that looks like a request."""


class Server(asyncio.Transport):
    """One connection to an application that keeps the paths and bodies that it gets."""

    def __init__(self) -> None:
        super().__init__()
        self.requests: list[tuple[str, bytes]] = []
        self.written = b""
        self._is_closed = False
        self._state = ServerState()
        config = uvicorn.Config(self._app, interface="asgi3", ws="none", log_config=None, proxy_headers=False)
        self.protocol = LimitedHttpProtocol.with_limits(Limits())(config, self._state, {})
        self.protocol.connection_made(self)

    async def _app(self, scope: Any, receive: Any, send: Any) -> None:
        body = b""
        message = {"more_body": True}
        while message.get("more_body"):
            message = await receive()
            body += message.get("body", b"")
        self.requests.append((scope["path"], body))
        await send({"type": "http.response.start", "status": 204, "headers": []})
        await send({"type": "http.response.body"})

    async def receive(self, data: bytes, size: int = 1_000_000) -> None:
        """Let it arrive in packets of that size, and wait for the responses."""
        for begin in range(0, len(data), size):
            self.protocol.data_received(data[begin : begin + size])
            await asyncio.sleep(0)
        async with asyncio.timeout(30):
            while self._state.tasks:
                await asyncio.wait(self._state.tasks)

    def write(self, data: Any) -> None:
        self.written += data

    def close(self) -> None:
        self._is_closed = True

    def is_closing(self) -> bool:
        return self._is_closed

    def pause_reading(self) -> None: ...
    def resume_reading(self) -> None: ...


def post(path: str, headers: bytes, body: bytes, *, is_chunked: bool = False) -> bytes:
    head = b"POST %s HTTP/1.1\r\nhost: a\r\n%s" % (path.encode(), headers)
    if is_chunked:
        return head + b"Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n" % (len(body), body)
    return head + b"Content-Length: %d\r\n\r\n%s" % (len(body), body)


@pytest.mark.parametrize("offer", OFFERS)
@pytest.mark.parametrize("size", [1, 7, 150, 1_000_000])
async def test_pipelined_requests_keep_their_bodies_however_they_are_cut(offer: bytes, size: int) -> None:
    server = Server()
    stream = (
        post("/a", offer, INNER)
        + b"GET /b HTTP/1.1\r\nhost: a\r\n%s\r\n" % offer
        + post("/c", offer, b"chunked", is_chunked=True)
        + post("/d", b"", b"plain")
    )
    await server.receive(stream, size)
    assert server.requests == [("/a", INNER), ("/b", b""), ("/c", b"chunked"), ("/d", b"plain")]
    assert server.written.count(b"HTTP/1.1 204") == 4
    assert not server.is_closing()


async def test_the_last_request_of_a_connection_keeps_a_large_body() -> None:
    server = Server()
    await server.receive(post("/a", b"Connection: close, Upgrade\r\nUpgrade: h2c\r\n", b"x" * 65_536))
    assert server.requests == [("/a", b"x" * 65_536)]
    assert server.is_closing()


@pytest.mark.parametrize(
    "head",
    [
        b"CONNECT / HTTP/1.1\r\nHost: a\r\n",
        b"POST / HTTP/1.1\r\nHost: a\r\n" + H2C + b"Content-Length: 3\r\nTransfer-Encoding: chunked\r\n",
        b"POST / HTTP/1.1\r\nHost: a\r\n" + H2C + b"Content-Length: x\r\n",
    ],
)
async def test_nothing_after_an_invalid_head_is_executed_or_logged(
    head: bytes, caplog: pytest.LogCaptureFixture
) -> None:
    server = Server()
    await server.receive(head + b"\r\n" + INNER)
    assert server.written.startswith(b"HTTP/1.1 400")
    assert server.is_closing()
    assert not server.requests
    assert not caplog.records


@pytest.mark.parametrize("headers", [b"a:b\r\n" * 50_000, b"a: " + b"b" * 200_000 + b"\r\n"], ids=["many", "long"])
async def test_a_large_head_is_not_parsed_to_its_end_even_if_it_arrives_at_once(headers: bytes) -> None:
    server = Server()
    await server.receive(b"GET / HTTP/1.1\r\n" + headers + b"\r\n")
    assert server.written.startswith(b"HTTP/1.1 431")
    assert len(server.protocol.headers) < 2_000
