"""A small HTTP/1.1 client for the load generator, on asyncio's protocols and httptools' parser.

The client sends every request once, follows no redirect, and tells an unsent request from a request with an unknown
outcome. aiohttp needs as much CPU time for a request as a node does.
"""

import asyncio
import re
import time
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from math import inf
from typing import cast, override
from urllib.parse import quote

from httptools import HttpParserError, HttpParserUpgrade, HttpResponseParser
from yarl import URL

from nodes.util.tls import https_context
from sim.fleet.client.target import NoResponseError, NotSentError

Response = tuple[int, dict[str, str], bytes]
"""Status, the wanted headers, body."""

_IDLE_S = 15.0
"""Idle time after which a connection is not used again.

Servers and proxies close idle connections after about a minute, and a request that crosses the close has an unknown
outcome.
"""
LEAD_S_MAX = 5.0
"""Longest time between preparing a request and sending it. A node closes a new connection after ten silent seconds."""
_RESPONSE_BYTES_MAX = 64 << 20
"""Size limit of a response. A node's largest response, a search for 1,000 points, has about 1 MB."""
_escape = partial(re.compile(r"[^!-~]").sub, lambda found: quote(found[0]))


class HttpClient:
    """HTTP client with up to ``connections_max`` connections (0: any number) to the server at ``url``.

    The URL may have a path. Only the response headers in ``header_names`` are kept, with the spelling given there.
    """

    def __init__(self, url: str, connections_max: int, header_names: Collection[str]) -> None:
        self._url = URL(url)
        self._prefix = self._url.raw_path.rstrip("/")
        self._host = self._url.host_port_subcomponent
        self._header_names = {name.lower().encode(): name for name in header_names}
        self._slots = asyncio.Semaphore(connections_max or 1 << 30)
        self._idle: list[_Connection] = []
        """Idle connections. The most recently used connection is taken first, so that surplus connections expire."""
        self._open: set[_Connection] = set()
        self._connections_max = connections_max or inf
        self._opening: set[asyncio.Task[None]] = set()

    async def request(
        self, method: str, path: str, headers: Mapping[str, str], body: bytes, timeout_s: float
    ) -> Response:
        """Send a request and return the response. Raises ``NotSentError`` or ``NoResponseError``.

        ``timeout_s`` includes the wait for a connection. The coroutine awaits only futures, and so needs no separate
        task.
        """
        message = self._encode(method, path, headers, body)
        now_s = time.monotonic()
        connection = None if self._slots.locked() else self._take_idle(now_s)
        if connection is None:
            connection = await asyncio.ensure_future(self._wait_for_connection(timeout_s))
            timeout_s -= time.monotonic() - now_s
        else:
            await self._slots.acquire()
        try:
            return await connection.send(message, timeout_s)
        finally:
            self._give_back(connection)
            self._slots.release()

    def prepare(
        self, method: str, path: str, headers: Mapping[str, str], body: bytes, timeout_s: float
    ) -> PreparedRequest:
        """Encode a request that is due within ``LEAD_S_MAX``, and set a connection aside for it, or begin to open one."""
        prepared = PreparedRequest(self._encode(method, path, headers, body), timeout_s, self._give_back)
        prepared.connection = self._take_idle(time.monotonic())
        if prepared.connection is None and len(self._open) + len(self._opening) < self._connections_max:
            prepared.opening = asyncio.create_task(self._open_for(prepared))
            self._opening.add(prepared.opening)
            prepared.opening.add_done_callback(self._opening.discard)
        return prepared

    async def wait_for_connections(self) -> None:
        """Wait until the prepared requests have their connections, for a few seconds at most."""
        if self._opening:
            await asyncio.wait(self._opening, timeout=LEAD_S_MAX / 2)

    async def _open_for(self, prepared: PreparedRequest) -> None:
        with suppress(OSError):
            prepared.connection = await self._connect()
        # The task's callback comes a turn later, and until then the connection would count twice towards the limit.
        self._opening.discard(prepared.opening)

    def _give_back(self, connection: _Connection) -> None:
        if connection.is_reusable:
            self._idle.append(connection)
        else:
            connection.abort()

    async def close(self) -> None:
        """Close all connections. Requests under way raise ``NoResponseError``."""
        for opening in self._opening:
            opening.cancel()
        for connection in list(self._open):
            connection.abort()
        await asyncio.sleep(0)  # transports close their sockets in the loop's next turn

    def _encode(self, method: str, path: str, headers: Mapping[str, str], body: bytes) -> bytes:
        if not "".join(headers.values()).isprintable():
            raise NotSentError("a header has a control character")
        lines = "".join([f"{name}: {value}\r\n" for name, value in headers.items()])
        length = f"Content-Length: {len(body)}\r\n" if body else ""
        return (
            f"{method} {self._prefix}{_escape(path)} HTTP/1.1\r\nHost: {self._host}\r\n{lines}{length}\r\n".encode()
            + body
        )

    def _take_idle(self, now_s: float) -> _Connection | None:
        while self._idle:
            connection = self._idle.pop()
            if connection.is_reusable and now_s - connection.answered_s < _IDLE_S:
                return connection
            connection.abort()
        return None

    async def _wait_for_connection(self, timeout_s: float) -> _Connection:
        """Take a slot, and return an idle connection or a new one. Raises ``NotSentError``."""
        try:
            async with asyncio.timeout(timeout_s):
                await self._slots.acquire()
                try:
                    return self._take_idle(time.monotonic()) or await self._connect()
                except BaseException:
                    self._slots.release()
                    raise
        except OSError as error:  # also timeouts and errors of TLS
            raise NotSentError(f"cannot connect to {self._host}: {str(error) or 'timeout'}") from error

    async def _connect(self) -> _Connection:
        url = self._url
        assert url.raw_host is not None and url.port is not None
        new = partial(_Connection, self._header_names, self._open)
        context = https_context() if url.scheme == "https" else None
        _, connection = await asyncio.get_running_loop().create_connection(new, url.raw_host, url.port, ssl=context)
        if connection.is_reusable:  # the server may have closed the connection already
            self._open.add(connection)
        return connection


@dataclass(slots=True)
class PreparedRequest:
    """An encoded request, with a connection of its own once that is open."""

    message: bytes
    timeout_s: float
    give_back: Callable[[_Connection], None]
    connection: _Connection | None = None
    opening: asyncio.Task[None] | None = None
    written_ns: int | None = None
    """Monotonic time of the write, or None if the request has not left."""

    def write(self) -> None:
        """Write the request if its connection is open. ``expect_response`` must follow in the same turn of the loop."""
        connection = self.connection
        if connection is not None and connection.is_reusable:
            self.written_ns = time.monotonic_ns()
            connection.transport.write(self.message)

    def expect_response(self) -> asyncio.Future[Response] | None:
        """Return the future of the response, or None if the request has not left. The timeout counts from the write."""
        connection = self.connection
        if connection is None or self.written_ns is None:
            if self.opening is not None:
                self.opening.cancel()
            return None
        waited_s = (time.monotonic_ns() - self.written_ns) / 1e9
        response = connection.expect_response(self.timeout_s - waited_s)
        response.add_done_callback(lambda _: self.give_back(connection))
        return response


class _Connection(asyncio.Protocol):
    """A connection with one request at a time. httptools calls the methods ``on_…``."""

    transport: asyncio.Transport
    _timer: asyncio.TimerHandle

    def __init__(self, header_names: Mapping[bytes, str], open_connections: set[_Connection]) -> None:
        self.is_reusable = True
        self.answered_s = 0.0
        self._loop = asyncio.get_running_loop()
        self._header_names = header_names
        self._open_connections = open_connections
        self._parser = HttpResponseParser(self)
        self._response: asyncio.Future[Response] | None = None
        self._status = 0
        """The response's status code; 0 until the head of the final response is complete."""
        self._headers: dict[str, str] = {}
        self._chunks: list[bytes] = []
        self._received = 0
        self._ends_by_close = True
        """Whether the body has neither a length nor chunks."""

    def send(self, message: bytes, timeout_s: float) -> asyncio.Future[Response]:
        """Send a request; return the future of its response."""
        if not self.is_reusable or timeout_s <= 0:
            raise NotSentError("the new connection was closed, or came too late")
        self.transport.write(message)
        return self.expect_response(timeout_s)

    def expect_response(self, timeout_s: float) -> asyncio.Future[Response]:
        """Start the timeout of the request that has just been written; return the future of its response."""
        self.is_reusable = False
        self._received = self._status = 0
        self._response = self._loop.create_future()
        self._timer = self._loop.call_later(timeout_s, self.abort, "timeout")
        return self._response

    def abort(self, reason: str = "disconnected") -> None:
        """Close the connection. A request under way gets ``NoResponseError``."""
        self.is_reusable = False
        self.transport.abort()
        if (response := self._take_future()) is not None:
            response.set_exception(NoResponseError(reason))

    @override
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)
        self.transport.set_write_buffer_limits(0)  # or uvloop would keep a request until the end of the loop's turn

    @override
    def data_received(self, data: bytes) -> None:
        self._received += len(data)
        if self._response is None or self._received > _RESPONSE_BYTES_MAX:  # the first: a server's 408 before it closes
            self.abort()
            return
        try:
            self._parser.feed_data(data)
        except HttpParserError, HttpParserUpgrade:
            self.abort()

    @override
    def eof_received(self) -> None:
        if self._status and self._ends_by_close:
            self.on_message_complete()
        self.abort()

    @override
    def connection_lost(self, _: Exception | None) -> None:
        self._open_connections.discard(self)
        self.abort()

    def on_message_begin(self) -> None:
        self.is_reusable = False  # again, if a second response follows that nobody has asked for
        self._headers = {}
        self._chunks = []
        self._ends_by_close = True

    def on_header(self, name: bytes, value: bytes) -> None:
        name = name.lower()
        if name in self._header_names:
            self._headers[self._header_names[name]] = value.decode("latin-1").rstrip()
        elif name == b"content-length" or (name == b"transfer-encoding" and b"chunked" in value.lower()):
            self._ends_by_close = False

    def on_headers_complete(self) -> None:
        status = self._parser.get_status_code()
        self._status = status if status >= 200 else 0

    def on_body(self, chunk: bytes) -> None:
        self._chunks.append(chunk)

    def on_message_complete(self) -> None:
        if self._status and (response := self._take_future()) is not None:
            self.is_reusable = self._parser.should_keep_alive()
            self.answered_s = time.monotonic()
            response.set_result((self._status, self._headers, b"".join(self._chunks)))

    def _take_future(self) -> asyncio.Future[Response] | None:
        """End the request under way, and return the request's future unless the future was cancelled."""
        response = self._response
        self._response = None
        if response is None:
            return None
        self._timer.cancel()
        return None if response.done() else response
