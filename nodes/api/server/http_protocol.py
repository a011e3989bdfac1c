"""uvicorn's HTTP protocol with limits for header size, pipelining, slow clients and connections.

(``nodes.api.middleware.body_limit`` limits the body.)
"""

import asyncio
import logging
from functools import partial
from typing import Any, Self, override

import httptools
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol

from nodes.api.server.connection_counter import ConnectionCounter, WebSocketCount
from nodes.api.server.forwarded import FORWARDED_FOR, caller_of, is_trusted
from nodes.auth.rate_limits import address_name
from nodes.config import Limits

_log = logging.getLogger(__name__)


def _refusal(status: str) -> bytes:
    return f"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode()


_CHECK_INTERVAL_S = 1.0
"""How often timeouts are checked; every timeout is longer."""
_PIECE_BYTES = 8_192
"""Number of bytes parsed between two checks of the limits. A single read may bring 256 kB, such as 60,000 headers."""
_TOO_LARGE = _refusal("431 Request Header Fields Too Large")
_TOO_LONG = _refusal("414 URI Too Long")
_TOO_SLOW = _refusal("408 Request Timeout")
_TOO_MANY = _refusal("503 Service Unavailable\r\nRetry-After: 1")
_NO_TUNNELS = _refusal("400 Bad Request")
_PROBE_PATHS = (b"/healthz", b"/readyz", b"/availablez", b"/v1/ping")
"""The paths of health checks and of peers' pings, which pass the limits of connections."""
SPARE_TIMEOUT_S = 2.0
"""Time in which a connection over the limits must show that it is a probe."""


class LimitedHttpProtocol(HttpToolsProtocol):
    """uvicorn's protocol with limits.

    Without limits, uvicorn accepts heads and trailers of any length and any number of pipelined requests, and never
    times out. This class also ignores offers of other protocols than WebSocket (RFC 9110, 7.8).
    """

    limits = Limits()
    probe_paths: tuple[bytes, ...] = _PROBE_PATHS
    connection_counter: ConnectionCounter
    _has_named_proxy = False
    """Whether the server has logged that a proxy isn't trusted."""

    # Python reads attributes more slowly from an object that has over 29 outside of slots, and uvicorn's own are 29.
    __slots__ = (
        "_awaited_s",
        "_declines_upgrade",
        "_framing_bytes",
        "_idle_s",
        "_in_body",
        "_in_head",
        "_is_pooled",
        "_proxy",
        "_unread",
        "address",
        "is_spare",
    )

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.address: str | None = None
        """The name under which this connection is counted; None: not counted yet."""
        self.is_spare = False
        """Whether the connection is over the limits, and has yet to show that it is a probe."""

        self._proxy: str | None = None
        """The peer's address, if the peer is a trusted proxy."""
        self._is_pooled = False
        """Whether the proxy uses the connection for several callers. While idle, it then counts for none of them."""
        self._framing_bytes = 0
        """Bytes of the present request outside the body: head, chunk sizes and trailers."""
        self._awaited_s: float | None = None
        """Since when the rest of a head or body is awaited; None if nothing is awaited."""
        self._idle_s: float | None = None
        """When the last response was complete, if nothing has arrived since."""
        self._in_head = False
        self._in_body = False
        self._declines_upgrade = False
        """Whether the present request's head has to be parsed again, without the ``Upgrade`` header."""
        self._unread: tuple[int, float] | None = None
        """The number of unsent bytes, and since when the client has read nothing."""

    @classmethod
    def with_limits(cls, limits: Limits, root_path: str = "") -> type[Self]:
        """Return a protocol class for a single server, with the server's limits, connection counter and root path."""
        probe_paths = (*_PROBE_PATHS, *(root_path.encode() + path for path in _PROBE_PATHS))
        members = {"limits": limits, "connection_counter": ConnectionCounter(limits), "probe_paths": probe_paths}
        return type("BoundedHttp", (cls,), members)

    @override
    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override] # as in uvicorn: a narrower type than BaseProtocol's
        """Note whether a trusted proxy has connected, and count the connection.

        Over the limit, the connection gets a 503 and is closed, unless it may be a probe.
        """
        super().connection_made(transport)
        self._awaited_s = self.loop.time()
        if self.limits.trusted_proxies and self.client and is_trusted(self.client[0], self.limits.trusted_proxies):
            self._proxy = self.client[0]
        if self.address is None and not self.count(transport.get_extra_info("peername")):
            self._close(_TOO_MANY)

    @property
    def awaits_request(self) -> bool:
        """Whether the connection's first request, or the rest of a request, has yet to arrive."""
        return self._awaited_s is not None

    def count(self, peer: tuple[Any, ...] | None) -> bool:
        """Count the new connection, and return whether it is within the limits or has got a spare place."""
        self.address, fits = self.connection_counter.add(peer)
        if not fits:
            self.address, self.is_spare = self.connection_counter.move_to_spare(self.address)
        return fits or self.is_spare

    def _is_probe(self, target: bytes) -> bool:
        return target.partition(b"?")[0] in self.probe_paths

    def _let_probe_pass(self, data: bytes) -> None:
        """Take the first bytes of a spare connection: serve a probe as the last request, and refuse anything else."""
        self.is_spare = False
        line, line_end, rest = data.partition(b"\r\n")
        _, _, target = line.partition(b" HTTP/")[0].partition(b" ")
        if line_end and self._is_probe(target):
            self.data_received(line + b"\r\nConnection: close\r\n" + rest)
        else:
            self._close(_TOO_MANY)

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        """Remove the connection from the count, and let uvicorn clean up."""
        if self.address is not None:
            self.connection_counter.remove(self.address)
            self.address = None
        super().connection_lost(exc)

    @override
    def data_received(self, data: bytes) -> None:  # type: ignore[override] # a transport passes only bytes
        """Parse received data in pieces, and close the connection if a request's head is too large.

        Bytes count towards ``head_bytes_max`` only if the request is still incomplete afterwards; ``on_body`` subtracts
        the bytes of the body.
        """
        if self.is_spare:
            self._let_probe_pass(data)
            return
        self._idle_s = None
        self._unset_keepalive_if_required()
        for begin in range(0, len(data), _PIECE_BYTES):
            piece = data[begin : begin + _PIECE_BYTES]
            if not self._parse(piece):
                return
            if self._in_head or self._in_body:
                self._framing_bytes += len(piece)
                if self._framing_bytes > self.limits.head_bytes_max or len(self.headers) > self.limits.headers_max:
                    self._close(_TOO_LARGE)

    def _parse(self, data: bytes) -> bool:
        """Pass bytes to the parser. Returns False if the connection is closed, or isn't HTTP any more.

        Unlike in uvicorn, invalid requests aren't logged: anybody could fill the log.
        """
        while not self.transport.is_closing():
            try:
                self.parser.feed_data(data)
            except httptools.HttpParserError:
                self.send_400_response("Invalid HTTP request received.")
            except httptools.HttpParserUpgrade as upgrade:
                if self._declines_upgrade:
                    data = self._restart_without_upgrade() + data[upgrade.args[0] :]
                elif not self.transport.is_closing():
                    self.handle_websocket_upgrade()
                    return False
            else:
                return True
        return False

    def _restart_without_upgrade(self) -> bytes:
        """Replace the parser, and return the present request's head without the ``Upgrade`` header.

        httptools takes all bytes after such a head for the other protocol, including the body.
        """
        parser = self.parser
        self.parser = httptools.HttpRequestParser(self)
        self.parser.set_dangerous_leniencies(lenient_data_after_close=True)  # as uvicorn does
        self._declines_upgrade = False
        line = b"%s %s HTTP/%s" % (parser.get_method(), self.url, parser.get_http_version().encode())
        headers = [b": ".join(header) for header in self.headers if header[0] != b"upgrade"]
        return b"\r\n".join([line, *headers, b"", b""])

    @override
    def handle_websocket_upgrade(self) -> None:
        """Hand the connection over to the configuration's WebSocket protocol, which owns it from now on."""
        address = self.address
        self.address = None
        assert address is not None
        count = WebSocketCount(self.connection_counter, address)
        protocol: Any = self.config.ws_protocol_class  # it takes more arguments than uvicorn's own
        self.ws_protocol_class = partial(  # type: ignore[assignment] # uvicorn calls it like the class
            protocol,
            leave=count.leave,
            exempt=count.exempt,
            caller=self.scope["client"],
            stalled_timeout_s=self.limits.stalled_timeout_s,
        )
        # Some stations send it, and websockets 15 takes it for a body.
        self.headers[:] = [header for header in self.headers if header != (b"content-length", b"0")]
        super().handle_websocket_upgrade()

    @override
    def send_400_response(self, msg: str) -> None:
        """Respond with 400, or only close if the client would take the 400 for an earlier request's response."""
        if self._may_respond():
            super().send_400_response(msg)
        else:
            self.transport.close()

    @override
    def on_message_begin(self) -> None:
        """Begin a request: reset the count of bytes, and start the timeout."""
        self._framing_bytes = 0
        self._in_head = True
        self._awaited_s = self.loop.time()
        super().on_message_begin()

    @override
    def on_headers_complete(self) -> None:
        """Start handling a request, unless the request exceeds a limit or asks for an unsupported upgrade."""
        if len(self.pipeline) >= self.limits.pipelined_max:
            self._close(b"")
        elif len(self.headers) > self.limits.headers_max:
            self._close(_TOO_LARGE)
        elif len(self.url.partition(b"?")[2]) > self.limits.query_bytes_max:
            self._close(_TOO_LONG)
        elif self.parser.should_upgrade() and not self._should_upgrade():
            if self.parser.get_method() == b"CONNECT":  # an upgrade even without the header
                self._close(_NO_TUNNELS)
            self._declines_upgrade = True
            return
        if self._proxy is not None:
            self._count_for_caller(caller_of(self._proxy, self.headers, self.limits.trusted_proxies))
        elif self.cycle is None and not self._has_named_proxy:
            self._name_untrusted_proxy()
        self._framing_bytes = 0
        self._in_head = False
        self._in_body = True
        if not self.transport.is_closing():
            super().on_headers_complete()
        if not self.parser.should_upgrade():
            # Trailers go to a list that nobody reads. They must not change the headers that authentication has read.
            self.headers = []

    def _name_untrusted_proxy(self) -> None:
        """Log what to set, if a connection's first request has come through a proxy."""
        if self.client and any(name == FORWARDED_FOR for name, _ in self.headers):
            type(self)._has_named_proxy = True  # noqa: SLF001 - each server has a class of its own
            _log.warning(
                "%s sends X-Forwarded-For, but is no trusted proxy, so all its callers share the limits of one address. "
                "If it is your proxy, name it or its network in --trusted-proxy (in the Helm chart: trustedProxies)",
                self.client[0],
            )

    def _count_for_caller(self, caller: str) -> None:
        """Attribute the request, and the proxy's connection until the next request, to the address ``caller``."""
        self.scope["client"] = caller, 0
        if not self._is_pooled:
            cycle: Any = self.cycle  # uvicorn has none before the first request
            self._is_pooled = cycle is not None and self.address != address_name(caller)
        if not self._count_for(caller) and not self._is_probe(self.url):
            self._close(_TOO_MANY)

    def _count_for(self, host: str) -> bool:
        """Count the connection for another address, and return whether the connection is within the limits."""
        if self.address is None or self.address == address_name(host):
            return True
        self.connection_counter.remove(self.address)
        self.address, fits = self.connection_counter.add((host, 0))
        return fits

    @override
    def on_body(self, body: bytes) -> None:
        """Pass a piece of the body to the application. The piece doesn't count towards ``head_bytes_max``."""
        self._framing_bytes -= len(body)
        if not self.transport.is_closing():
            super().on_body(body)

    @override
    def on_message_complete(self) -> None:
        """End the request's timeout, and tell the application that the body is complete."""
        if len(self.headers) > self.limits.headers_max:  # the trailers
            self._close(_TOO_LARGE)
        self._awaited_s = None
        self._in_body = False
        if not self.transport.is_closing() and not self._declines_upgrade:
            super().on_message_complete()

    @override
    def on_response_complete(self) -> None:
        """Go on with the next request, or note that the connection is idle.

        In the usual case the base method only sets a timer for keep-alive, which ``check_timeouts`` replaces.
        """
        if self._is_pooled and self._proxy is not None:
            self._count_for(self._proxy)
        if self.pipeline or self.flow.read_paused:
            self._continue_pipeline()
        else:
            self._idle_s = self.loop.time()

    def _continue_pipeline(self) -> None:
        """Resume reading, and start the next pipelined request, if any."""
        super().on_response_complete()

    def check_timeouts(self, now_s: float) -> None:
        """Close the connection if the client sends or reads too slowly, or has no more requests.

        Called periodically, so that requests need no timers.
        """
        if self._awaited_s is not None and not self.flow.read_paused and not self.transport.is_closing():
            timeout_s = self.limits.body_timeout_s if self._in_body else self.limits.head_timeout_s
            if self.is_spare and now_s - self._awaited_s > SPARE_TIMEOUT_S:
                self._close(_TOO_MANY)
            elif now_s - self._awaited_s > timeout_s:
                # Browsers open connections in advance; one on which no request has begun is closed without a response.
                self._close(_TOO_SLOW if self._in_head or self._in_body else b"")
        if self._idle_s is not None and now_s - self._idle_s > self.config.timeout_keep_alive:
            self._close(b"")
        unread = self.transport.get_write_buffer_size()
        if not unread:
            self._unread = None
        elif self._unread is None or unread < self._unread[0]:
            self._unread = unread, now_s
        elif now_s - self._unread[1] > self.limits.stalled_timeout_s:
            self.transport.abort()

    def _close(self, response: bytes) -> None:
        """Close the connection, after sending ``response`` unless the client would match it to another request."""
        if not self.transport.is_closing():
            if response and self._may_respond():
                self._send_refusal(response)
            self.transport.close()

    def _send_refusal(self, response: bytes) -> None:
        """Send a response that the application hasn't made. A node's protocol also counts and logs the response."""
        self.transport.write(response)

    def _may_respond(self) -> bool:
        """Whether the client would take a response written now for the response to the present request."""
        cycle: Any = self.cycle  # uvicorn has none before the first request
        if cycle is None:
            return True
        return not self.pipeline and (not cycle.response_started if self._in_body else cycle.response_complete)


async def close_idle_connections(connections: set[Any]) -> None:
    """Check the timeouts of all connections periodically, until cancelled."""
    loop = asyncio.get_running_loop()
    while True:
        await asyncio.sleep(_CHECK_INTERVAL_S)
        now_s = loop.time()
        for connection in list(connections):
            connection.check_timeouts(now_s)
