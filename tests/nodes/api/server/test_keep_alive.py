"""Connections without a request are closed after the keep-alive time."""

import asyncio

import uvicorn
from uvicorn.server import ServerState

from nodes.api.server.http_protocol import LimitedHttpProtocol
from nodes.config import Limits


async def test_an_idle_connection_is_closed_but_not_one_that_waits_for_its_response() -> None:
    requests: asyncio.Queue[asyncio.Event] = asyncio.Queue()

    async def app(_scope, _receive, send) -> None:
        requests.put_nowait(may_answer := asyncio.Event())
        await may_answer.wait()
        await send({"type": "http.response.start", "status": 204, "headers": []})
        await send({"type": "http.response.body"})

    loop = asyncio.get_running_loop()
    config = uvicorn.Config(app, ws="none", timeout_keep_alive=60, log_config=None)
    protocol = LimitedHttpProtocol.with_limits(Limits())(config, ServerState(), {})
    async with await loop.create_server(lambda: protocol, "127.0.0.1") as server, asyncio.timeout(30):
        reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
        for _ in range(2):
            writer.write(b"GET / HTTP/1.1\r\nhost: a\r\n\r\n")
            may_answer = await requests.get()
            protocol.check_timeouts(loop.time() + 600)
            may_answer.set()
            assert b"204" in await reader.readuntil(b"\r\n\r\n")
            protocol.check_timeouts(loop.time() + 20)
        protocol.check_timeouts(loop.time() + 61)
        assert await reader.read() == b""
        writer.close()
