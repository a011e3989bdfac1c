"""``respond`` doesn't validate its headers, so the server has to."""

import asyncio

from starlette.types import ASGIApp

from nodes.api.request_handler import respond
from nodes.config import Limits
from nodes.http_server.uvicorn_server import HttpServer, listen, uvicorn_config
from nodes.responses.answer import Answer


async def response_of(app: ASGIApp) -> bytes:
    """Serve an application, and return all that it sends in response to one request."""
    with listen("127.0.0.1", 0) as listener:
        server = HttpServer(uvicorn_config(app, "127.0.0.1", 0, Limits()))
        task = asyncio.create_task(server.serve(sockets=[listener]))
        await server.listening.wait()
        reader, writer = await asyncio.open_connection(*listener.getsockname())
        try:
            writer.write(b"GET / HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n")
            return await reader.read()
        finally:
            writer.close()
            server.should_exit = True
            await task


async def test_a_header_with_a_line_break_is_refused() -> None:
    """It would let whoever chose its value add headers to the response."""
    assert b"\r\nlocation: /v1\r\n" in await response_of(respond(Answer(201, b"{}", location="/v1")))
    assert await response_of(respond(Answer(201, b"{}", location="/v1\r\nset-cookie: a=b"))) == b""
