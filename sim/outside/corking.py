"""Lets the requests of a race leave this machine directly after each other.

The HTTP client needs about 100 µs for each request, in which a fast server has already decided the previous request. So
the sockets of a race are corked while the client writes, and are then uncorked in one go. Only Linux has ``TCP_CORK``;
elsewhere each request leaves when it is written.
"""

import asyncio
import socket
from contextlib import suppress
from contextvars import ContextVar
from typing import Any

_CORK: int | None = getattr(socket, "TCP_CORK", None)

CORKED: ContextVar[list[socket.socket]] = ContextVar("corked")
"""The sockets that hold a request back. The tasks of one race share the list, and other tasks have none."""


class RacingSocket(socket.socket):
    """A socket that holds a race's request back until the event loop's next turn."""

    def send(self, *arguments: Any) -> int:
        """Write into the kernel's buffer, as any socket does."""
        corked = CORKED.get(None)
        if corked is not None and _CORK is not None:
            if not corked:
                asyncio.get_running_loop().call_soon(_uncork, corked, _CORK)
            self.setsockopt(socket.IPPROTO_TCP, _CORK, 1)
            corked.append(self)
        return super().send(*arguments)


def new_socket(address: tuple[Any, ...]) -> socket.socket:
    """Return a socket for a result of ``getaddrinfo``."""
    family, kind, protocol, *_ = address
    return RacingSocket(family, kind, protocol)


def _uncork(corked: list[socket.socket], option: int) -> None:
    for connection in corked:
        with suppress(OSError):  # the connection may have been closed meanwhile
            connection.setsockopt(socket.IPPROTO_TCP, option, 0)
    corked.clear()
