"""A shutdown of a node's HTTP server without uvicorn's fixed pause, for tests that are about other things than stopping."""

import asyncio
import socket

import uvicorn

from nodes.util.tasks import end

_POLL_S = 0.002


async def shut_down_when_idle(server: uvicorn.Server, sockets: list[socket.socket] | None = None) -> None:
    """Run uvicorn's shutdown until no connection and no request is left.

    uvicorn sleeps for 0.1 s after it has closed the sockets, which is longer than most tests of a running node take.
    """
    shutdown = asyncio.create_task(uvicorn.Server.shutdown(server, sockets))
    state = server.server_state
    try:
        await asyncio.wait([shutdown], timeout=_POLL_S)
        while not shutdown.done() and (state.connections or state.tasks):
            await asyncio.wait([shutdown], timeout=_POLL_S)
    finally:
        await end(shutdown)
    for listener in server.servers:
        await listener.wait_closed()
