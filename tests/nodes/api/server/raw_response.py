"""Reads an application's response as the server sends it."""

import asyncio

from starlette.types import ASGIApp

from nodes.api.server.uvicorn_server import HttpServer, listen, uvicorn_config
from nodes.config import Limits
from nodes.util.supervisor import Supervisor


async def response_of(app: ASGIApp, version: bytes = b"1.1") -> bytes:
    """Serve an application, and return all that it sends in response to one request."""
    with listen("127.0.0.1", 0) as listener:
        server = HttpServer(uvicorn_config(app, "127.0.0.1", 0, Limits()), supervisor=Supervisor())
        task = asyncio.create_task(server.serve(sockets=[listener]))
        await server.listening.wait()
        reader, writer = await asyncio.open_connection(*listener.getsockname())
        try:
            writer.write(b"GET / HTTP/%s\r\nhost: localhost\r\nconnection: close\r\n\r\n" % version)
            return await reader.read()
        finally:
            writer.close()
            server.should_exit = True
            await task
