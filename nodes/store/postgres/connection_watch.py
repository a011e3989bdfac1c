"""Detects that the writing connection has ended while nothing is being written.

When that connection ends, so does its lock, and another process may take over. Without the watch the node would
notice at its next write, and until then answer reads from memory that may be outdated. The socket becomes readable
at once.
"""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress

from nodes.errors import StoreError
from nodes.util.supervisor import Supervisor

_CHECK_S = 5.0
"""Longest time between health checks, which find what the socket doesn't show, such as ``fsync`` turned off."""


class SessionWatch:
    """Watches the socket from ``start`` to ``stop``, except while the connection is in use (``pause``, ``resume``)."""

    def __init__(
        self,
        socket: int,
        check_health: Callable[[], Awaitable[None]],
        on_lost: Callable[[StoreError], None],
        supervisor: Supervisor,
    ) -> None:
        self._socket = socket
        self._check_health = check_health
        self._on_lost = on_lost
        self._loop = asyncio.get_running_loop()
        self._became_readable = asyncio.Event()
        self._users = 0
        self._is_listening = False
        self._supervisor = supervisor

    def start(self) -> None:
        """Begin to watch the socket and to run health checks. ``on_lost`` is called if the connection fails."""
        self._listen()
        self._supervisor.vital("database_watch", self._watch)

    def pause(self) -> None:
        """Stop watching while the connection is in use: data on the socket is a response now."""
        self._users += 1
        self._ignore()

    def resume(self) -> None:
        """Watch again, unless another call still uses the connection."""
        self._users -= 1
        if self._users == 0:
            self._listen()

    def stop(self) -> None:
        """End the watch. Call it before the connection is closed."""
        self._ignore()
        self._supervisor.halt()

    def _listen(self) -> None:
        if not self._is_listening:
            self._loop.add_reader(self._socket, self._on_readable)
            self._is_listening = True

    def _ignore(self) -> None:
        if self._is_listening:
            self._loop.remove_reader(self._socket)
            self._is_listening = False

    def _on_readable(self) -> None:
        self._ignore()
        self._became_readable.set()

    async def _watch(self) -> None:
        while True:
            with suppress(TimeoutError):
                async with asyncio.timeout(_CHECK_S):
                    await self._became_readable.wait()
            self._became_readable.clear()
            try:
                await self._check_health()
            except StoreError as error:
                return self._on_lost(error)
