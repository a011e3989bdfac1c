"""Lets the requests of a race leave this machine directly after each other.

The HTTP client needs about 100 µs for each request, in which a fast server has already decided the previous request. So
the sockets of a race are corked while the client writes, and are then uncorked, the last call first as at a barrier.
Only Linux has ``TCP_CORK``; elsewhere each request leaves when it is written.

Holding back the last byte of each request finds no narrower race.
"""

import asyncio
import socket
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, NamedTuple

_OPTION: int | None = getattr(socket, "TCP_CORK", None)


class Cork(NamedTuple):
    """The place of one call in a race."""

    corked: dict[int, socket.socket]
    """The sockets that hold a request back, by the position of their call. All calls of a race share the dict."""
    position: int


CORK: ContextVar[Cork] = ContextVar("cork")
"""Set in the tasks of a race's calls."""


class RacingSocket(socket.socket):
    """A socket that holds a race's request back for two turns of the event loop."""

    def send(self, *arguments: Any) -> int:
        """Write into the kernel's buffer, as any socket does."""
        self._cork_if_racing()
        return super().send(*arguments)

    def sendmsg(self, *arguments: Any) -> int:
        """Write several buffers. asyncio sends a request with a larger body in this way."""
        self._cork_if_racing()
        return super().sendmsg(*arguments)

    def _cork_if_racing(self) -> None:
        cork = CORK.get(None)
        if cork is not None and _OPTION is not None and cork.corked.get(cork.position, self) is self:
            if not cork.corked:  # the client may write a request with a body a turn later than one without
                loop = asyncio.get_running_loop()
                loop.call_soon(loop.call_soon, _uncork, cork.corked, _OPTION)
            self.setsockopt(socket.IPPROTO_TCP, _OPTION, 1)
            cork.corked[cork.position] = self


def new_socket(address: tuple[Any, ...]) -> socket.socket:
    """Return a socket for a result of ``getaddrinfo``."""
    family, kind, protocol, *_ = address
    return RacingSocket(family, kind, protocol)


def _uncork(corked: dict[int, socket.socket], option: int) -> None:
    for position in sorted(corked, reverse=True):
        with suppress(OSError):  # the connection may have been closed meanwhile
            corked.pop(position).setsockopt(socket.IPPROTO_TCP, option, 0)
