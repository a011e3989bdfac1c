"""uvicorn's WebSocket protocol with the limits of a node's HTTP connections."""

from collections.abc import Callable
from typing import Any

from uvicorn.protocols.websockets.websockets_sansio_impl import WebSocketsSansIOProtocol

from nodes.ports import CLIENT_CERTIFICATE

MESSAGE_BYTES_MAX = 4 * 1024 * 1024
"""Size of a message; then the connection is closed with code 1009. The largest real ones are the readings of a charge of
several hours in one message: 1 MB."""
PING_S = 30.0
"""Interval of pings, and how long a station may take to answer one."""
SILENT_S = 660.0
"""How long a station that has never answered a ping may send nothing: two heartbeats, and a minute."""


class LimitedWebSocket(WebSocketsSansIOProtocol):
    """A connection that began as an HTTP connection, and is counted as such until it ends."""

    def __init__(self, *arguments: Any, leave: Callable[[], None], stalled_timeout_s: float, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._leave = leave
        self._stalled_timeout_s = stalled_timeout_s
        self._unread: tuple[int, float] | None = None
        self._silent_since_s: float | None = None
        self._silent_s_max = SILENT_S

    def data_received(self, data: bytes) -> None:
        """See ``asyncio.Protocol``."""
        self._silent_since_s = None
        super().data_received(data)

    def handle_pong(self, event: Any) -> None:
        """Expect an answer to every ping from now on.

        uvicorn's own timeout wants each ping's payload back. Some stations answer without it, or not at all, and would be
        disconnected every minute.
        """
        del event
        self._silent_s_max = 2 * PING_S

    async def run_asgi(self) -> None:
        """See ``WebSocketsSansIOProtocol``, which tells the application nothing about a client's certificate."""
        if certificate := self.transport.get_extra_info("peercert"):  # empty unless it was verified
            names = [value for part in certificate["subject"] for key, value in part if key == "commonName"]
            self.scope.setdefault("extensions", {})[CLIENT_CERTIFICATE] = {"common_names": names}
        await super().run_asgi()

    def connection_lost(self, exc: Exception | None) -> None:
        """See ``asyncio.BaseProtocol``."""
        self._leave()
        super().connection_lost(exc)

    def look_after(self, now_s: float) -> None:
        """Close the connection if the client sends or reads nothing (``LimitedHttpProtocol.look_after``)."""
        if self._silent_since_s is None:
            self._silent_since_s = now_s
        elif now_s - self._silent_since_s > self._silent_s_max:
            self.transport.abort()
            return
        unread = self.transport.get_write_buffer_size()
        if not unread:
            self._unread = None
        elif self._unread is None or unread < self._unread[0]:
            self._unread = unread, now_s
        elif now_s - self._unread[1] > self._stalled_timeout_s:
            self.transport.abort()
