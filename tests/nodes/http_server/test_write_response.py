"""A response that is written in one step has the bytes of the same one sent as ASGI messages."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager

import pytest
from starlette.types import ASGIApp, Receive, Scope, Send

from nodes.api.request_handler import respond
from nodes.config import Limits
from nodes.http_server import http_protocol
from nodes.http_server.http_protocol import write_response
from nodes.http_server.uvicorn_server import HttpServer, listen, uvicorn_config
from nodes.responses.answer import Answer

ANSWER = Answer(201, b'{"id":1}', (2, 17), "/v1/reservations/1")
Exchange = Callable[[bytes], Awaitable[bytes]]


@asynccontextmanager
async def serving(app: ASGIApp):
    """Yields a function that sends bytes on a new connection, and returns all that comes back until it is closed."""
    with listen("127.0.0.1", 0) as listener:
        server = HttpServer(uvicorn_config(app, "127.0.0.1", 0, Limits()))
        task = asyncio.create_task(server.serve(sockets=[listener]))
        await server.listening.wait()

        async def exchange(sent: bytes) -> bytes:
            reader, writer = await asyncio.open_connection(*listener.getsockname())
            writer.write(sent)
            received = await reader.read()
            writer.close()
            return b"\r\n".join(line for line in received.split(b"\r\n") if not line.startswith(b"date:"))

        try:
            yield exchange
        finally:
            server.should_exit = True
            await task


def request(method: str = "GET", *headers: str) -> bytes:
    return "\r\n".join([f"{method} / HTTP/1.1", "host: localhost", *headers, "", ""]).encode()


LAST = request("GET", "connection: close")


@pytest.mark.parametrize(
    ("sent", "at_once"),
    [
        (LAST, 0),
        (request() + LAST, 1),
        (request() + request() + LAST, 2),
        (request("POST", "content-length: 2") + b"{}" + LAST, 1),
        (request("POST", "content-length: 2", "expect: 100-continue") + b"{}" + LAST, 0),
        (request("HEAD") + LAST, 0),
        (b"GET / HTTP/1.0\r\n\r\n", 0),
    ],
)
async def test_both_ways_send_the_same_bytes(sent: bytes, at_once: int, monkeypatch: pytest.MonkeyPatch) -> None:
    written = []

    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        await respond(ANSWER)(scope, receive, send)

    def noted(*response: object) -> bool:
        written.append(write_response(*response))
        return written[-1]

    monkeypatch.setattr("nodes.api.request_handler.write_response", noted)
    async with AsyncExitStack() as stack:
        exchange: Exchange = await stack.enter_async_context(serving(app))
        quick = await exchange(sent)
        assert sum(written) == at_once
        monkeypatch.setattr(http_protocol, "_IS_KNOWN", False)
        assert await exchange(sent) == quick
        assert sum(written) == at_once


async def test_a_header_with_a_line_break_is_refused() -> None:
    """It would let whoever chose its value add headers to the response."""

    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        await respond(Answer(201, b"{}", location="/v1\r\nset-cookie: a=b"))(scope, receive, send)

    async with serving(app) as exchange:
        assert await exchange(request() + LAST) == b""


async def test_what_middleware_processes_is_left_to_it() -> None:
    async def send(_: object) -> None: ...

    assert not write_response(send, 200, [], b"")


def test_the_present_uvicorn_is_known() -> None:
    """Else every response takes the long way: compare uvicorn's ``RequestResponseCycle`` with ``write_response``."""
    assert http_protocol._IS_KNOWN
