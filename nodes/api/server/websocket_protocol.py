"""uvicorn's WebSocket protocol with the limits of a node's HTTP connections."""

from collections.abc import Callable
from contextlib import suppress
from typing import Any, override

from uvicorn.protocols.websockets.websockets_sansio_impl import WebSocketsSansIOProtocol
from websockets.frames import CloseCode, Frame, Opcode
from websockets.protocol import State

from nodes.ports import CLIENT_CERTIFICATE, TRUST

MESSAGE_BYTES_MAX = 4 * 1024 * 1024
"""Maximum size of a message; beyond, the connection is closed with code 1009.

The largest real messages hold the readings of a charge of several hours: 1 MB.
"""
UNTRUSTED_BYTES_MAX = 64 * 1024
"""Maximum size of a message from a client that the application doesn't trust. A boot has some hundred bytes."""
TIMED_OUT = 1006
"""The closing code that the application gets if the client had fallen silent, or had stopped reading."""
PING_S = 30.0
"""Interval of pings, and how long a station may take to answer a ping."""
SILENT_S = 660.0
"""How long a station that has never answered a ping may send nothing: two heartbeats, and a minute."""
_FRAMES_PER_S_MAX = 1_000
"""Maximum frames per second, beyond which the connection is closed with code 1008.

Pings, pongs and tiny fragments count, and all frames of an untrusted client.
"""
_TINY_BYTES = 64
_SLICE_BYTES = 16 * 1024
"""Number of bytes parsed at a time, so that a flood is noticed early."""
_LINGER_S = 2.0
_QUIET_S = 0.25
"""Silence after which a connection is closed following a violation.

Until then data is discarded, for up to ``_LINGER_S``. A connection closed with unread data is reset, and the client
might not learn the reason.
"""


class LimitedWebSocket(WebSocketsSansIOProtocol):
    """A WebSocket with limits, which counts towards the limit of HTTP connections until closed."""

    def __init__(
        self,
        *arguments: Any,
        leave: Callable[[], None],
        stalled_timeout_s: float,
        exempt: Callable[[bool], None] = lambda _: None,
        caller: tuple[str, int] | None = None,
        **options: Any,
    ) -> None:
        """Set up the connection.

        ``exempt`` is told whether the connection is exempt from the limit per address. ``caller`` is the client's
        address, which may be behind a proxy.
        """
        super().__init__(*arguments, **options)
        self._leave = leave
        self._exempt = exempt
        self._caller = caller
        self._stalled_timeout_s = stalled_timeout_s
        self._unread: tuple[int, float] | None = None
        self._silent_since_s: float | None = None
        self._silent_s_max = SILENT_S
        self._has_timed_out = False
        self._pinged_s = self._received_s = self._counted_since_s = self.loop.time()
        self._counted_frames = 0
        self._trust: dict[str, Callable[[], bool]] = {
            "is_trusted": lambda: self.handshake_complete,
            "is_exempt": lambda: False,
        }
        self._is_trusted = False
        self._fragments = bytearray()
        self._has_failed = False

    @override
    def data_received(self, data: bytes) -> None:
        """Parse received data, within the limits on the size of messages and on frames per second."""
        self._silent_since_s = None
        self._is_trusted = self._trust["is_trusted"]()
        self.conn.max_size = self.config.ws_max_size if self._is_trusted else UNTRUSTED_BYTES_MAX
        self._received_s = self.loop.time()
        if self._received_s - self._counted_since_s >= 1:
            self._counted_since_s = self._received_s
            self._counted_frames = 0
        for start in range(0, len(data), _SLICE_BYTES):
            if self._has_failed:
                return
            super().data_received(data[start : start + _SLICE_BYTES])
            if self._counted_frames > _FRAMES_PER_S_MAX:
                self.conn.fail(CloseCode.POLICY_VIOLATION, f"more than {_FRAMES_PER_S_MAX} frames a second")
                self.handle_parser_exception()

    @override
    def handle_events(self) -> None:
        """Count the frames that are subject to the rate limit, and let uvicorn handle the events."""
        for event in self.conn.events:
            if isinstance(event, Frame):
                is_tiny = not event.fin and len(event.data) < _TINY_BYTES
                if is_tiny or not self._is_trusted or event.opcode in (Opcode.PING, Opcode.PONG):
                    self._counted_frames += 1
        super().handle_events()

    @override
    def handle_cont(self, event: Frame) -> None:
        """Collect a frame of a message, and pass a whole message on as bytes.

        uvicorn would close the connection if a text isn't UTF-8, and a station would repeat the message for ever.
        uvicorn's own collecting takes memory for every empty fragment.
        """
        self._fragments += event.data
        if event.fin:
            message = bytes(self._fragments)
            self._fragments = bytearray()
            super().handle_bytes(Frame(Opcode.BINARY, message))

    handle_text = handle_bytes = handle_cont

    @override
    def handle_parser_exception(self) -> None:
        """End the connection after a violation, but first deliver the complete messages, which uvicorn would drop."""
        if self._has_failed:
            return
        self._has_failed = True
        self.handle_events()
        if not self.transport.is_closing():
            self.transport.write(b"".join(self.conn.data_to_send()))
            self._linger(self.loop.time() + _LINGER_S)

    def _linger(self, until_s: float) -> None:
        now_s = self.loop.time()
        if now_s >= min(until_s, self._received_s + _QUIET_S):
            self.transport.close()
        else:
            self.loop.call_later(_QUIET_S, self._linger, until_s)

    @override
    def handle_pong(self, event: Any) -> None:
        """Expect a response to every ping from now on.

        uvicorn's own timeout wants each ping's payload back. Some stations answer without it, or not at all, and would be
        disconnected every minute.
        """
        self._silent_s_max = 2 * PING_S

    @override
    async def run_asgi(self) -> None:
        """Run the application, with the client's address, certificate names and trust extension in the scope.

        uvicorn tells the application nothing about a client's certificate.
        """
        if certificate := self.transport.get_extra_info("peercert"):  # empty unless it was verified
            names = [value for part in certificate["subject"] for key, value in part if key == "commonName"]
            self.scope.setdefault("extensions", {})[CLIENT_CERTIFICATE] = {"common_names": names}
        self.scope.setdefault("extensions", {})[TRUST] = self._trust  # type: ignore[assignment] # dicts are invariant
        self.scope["client"] = self._caller or self.client
        await super().run_asgi()

    @override
    async def send(self, message: Any) -> None:
        """Send an ASGI message of the application. Before a close, read the data that has already arrived."""
        if message["type"] == "websocket.close":
            self._read_rest()
        await super().send(message)
        if message["type"] != "websocket.send":
            self.loop.call_soon(self._recount)  # by then the application has replaced the functions

    def _recount(self) -> None:
        self._exempt(self._trust["is_exempt"]())

    def _read_rest(self) -> None:
        """Read data that has arrived but is still buffered by the operating system.

        A transport stops reading when a write fails, as after a reset. With TLS such data can't be decrypted here.
        """
        is_open = self.conn.state is State.OPEN and self.handshake_complete
        if not is_open or self.scheme != "ws" or (socket := self.transport.get_extra_info("socket")) is None:
            return
        with suppress(OSError), socket.dup() as own:  # it doesn't block
            self.data_received(own.recv(MESSAGE_BYTES_MAX if self._is_trusted else UNTRUSTED_BYTES_MAX))

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        """Remove the connection from the count, read the remaining data, and notify the application."""
        self._leave()
        self._read_rest()
        if self._has_failed and (close := self.conn.close_sent) is not None:
            self.queue.put_nowait({"type": "websocket.disconnect", "code": close.code, "reason": close.reason})
        elif self._has_timed_out:
            self.queue.put_nowait({"type": "websocket.disconnect", "code": TIMED_OUT})
        super().connection_lost(exc)

    def check_timeouts(self, now_s: float) -> None:
        """Ping, and close the connection if the client sends or reads nothing (``LimitedHttpProtocol.check_timeouts``)."""
        self._recount()
        if now_s - self._pinged_s >= PING_S and self.conn.state is State.OPEN and not self.transport.is_closing():
            self._pinged_s = now_s
            self.conn.send_ping(b"ping")
            self.transport.write(b"".join(self.conn.data_to_send()))
        if self._silent_since_s is None:
            self._silent_since_s = now_s
        elif now_s - self._silent_since_s > self._silent_s_max:
            self._time_out()
            return
        unread = self.transport.get_write_buffer_size()
        if not unread:
            self._unread = None
        elif self._unread is None or unread < self._unread[0]:
            self._unread = unread, now_s
        elif now_s - self._unread[1] > self._stalled_timeout_s:
            self._time_out()

    def _time_out(self) -> None:
        self._has_timed_out = True
        self.transport.abort()
