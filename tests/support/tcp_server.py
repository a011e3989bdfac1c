"""A TCP server for tests whose clients may still be connecting when the server ends.

A server of asyncio leaks a connection that it has accepted in the loop's last turn before ``close``. The leak's warning then fails
some later test.
"""

import asyncio
import socket
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import ExitStack, asynccontextmanager, suppress

Handler = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


@asynccontextmanager
async def tcp_server(serve: Handler, port: int = 0) -> AsyncIterator[int]:
    """Serve connections on loopback, and yield the port. In the end, cancel the handlers and close all connections."""
    loop = asyncio.get_running_loop()
    tasks: list[asyncio.Task[None]] = []
    writers: list[asyncio.StreamWriter] = []

    async def handle(connection: socket.socket) -> None:
        reader, writer = await asyncio.open_connection(sock=connection)
        writers.append(writer)
        with suppress(OSError, asyncio.IncompleteReadError):  # the client has hung up
            await serve(reader, writer)

    def accept() -> None:
        with suppress(OSError):  # the client has given up
            connection = sockets.enter_context(listener.accept()[0])
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            tasks.append(asyncio.create_task(handle(connection)))

    with socket.create_server(("127.0.0.1", port)) as listener, ExitStack() as sockets:
        listener.setblocking(False)
        loop.add_reader(listener, accept)
        try:
            yield listener.getsockname()[1]
        finally:
            loop.remove_reader(listener)
            for task in tasks:
                task.cancel()
            results = await asyncio.gather(*tasks, return_exceptions=True)
            for writer in writers:
                if not writer.is_closing() or writer.transport.get_write_buffer_size():
                    writer.transport.abort()
            await asyncio.gather(*(writer.wait_closed() for writer in writers), return_exceptions=True)
    for result in results:
        if isinstance(result, Exception):
            raise result


async def stay_silent(_reader: asyncio.StreamReader, _writer: asyncio.StreamWriter) -> None:
    """Leave a connection open without a word, as a frozen process does."""
