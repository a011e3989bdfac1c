"""Accepts many connections in a turn of the event loop.

uvloop's own server accepts one connection in each turn. A busy node has about fifty turns a second, so new callers,
pings and health checks would wait in the kernel's backlog until they time out.
"""

import asyncio
import logging
import socket
from collections.abc import Callable
from typing import Any

from nodes.api.server.http_protocol import LimitedHttpProtocol
from nodes.util.tasks import end

_ACCEPTS_PER_TURN = 64
"""As many as the requests that a turn begins. A new connection costs about as much as a request."""
_ACCEPT_RETRY_S = 1.0
"""Pause after ``accept`` has failed for lack of resources, as in asyncio."""

_log = logging.getLogger(__name__)


class Listener:
    """Accepts the connections of a socket, and starts the HTTP protocol on each."""

    def __init__(self, listener: socket.socket, make_http: Callable[[], LimitedHttpProtocol], backlog: int) -> None:
        """Begin to accept."""
        self._listener = listener
        self._descriptor = listener.fileno()
        self._make_http = make_http
        self._backlog = backlog
        self._loop = asyncio.get_running_loop()
        self._tasks: set[asyncio.Task[None]] = set()
        self._is_closed = False
        listener.listen(backlog)
        listener.setblocking(False)
        self._resume()

    def close(self) -> None:
        """Accept the connections in the kernel's backlog, which closing would reset, and close the socket."""
        if not self._is_closed:
            self._is_closed = True
            self._loop.remove_reader(self._descriptor)
            self._accept(self._backlog)
            self._listener.close()

    @property
    def is_setting_up(self) -> bool:
        """Whether an accepted connection has yet to get its protocol."""
        return bool(self._tasks)

    async def wait_closed(self) -> None:
        """Abort the connections that are still being set up, which are those with a stalled TLS handshake."""
        for task in list(self._tasks):
            await end(task)

    def _resume(self) -> None:
        if not self._is_closed:
            self._loop.add_reader(self._descriptor, self._accept)

    def _accept(self, connections_max: int = _ACCEPTS_PER_TURN) -> None:
        for _ in range(connections_max):
            try:
                connection, peer = self._listener.accept()
            except BlockingIOError, ConnectionAbortedError:
                return
            except OSError as error:
                _log.error("cannot accept connections: %s", error)
                self._loop.remove_reader(self._descriptor)
                self._loop.call_later(_ACCEPT_RETRY_S, self._resume)
                return
            # unsupervised: a connection that fails to be set up harms no other, and asyncio logs the error
            task = self._loop.create_task(self._set_up(connection, peer))
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

    async def _set_up(self, connection: socket.socket, peer: tuple[Any, ...]) -> None:
        try:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            await self._connect(connection, peer)
        except OSError as error:
            _log.debug("the connection of %s could not be set up: %s", peer[0], error)
            connection.close()

    async def _connect(self, connection: socket.socket, _peer: tuple[Any, ...], /) -> None:
        """Start the HTTP protocol, which counts the connection. Raises ``OSError``."""
        await self._loop.connect_accepted_socket(self._make_http, connection)
