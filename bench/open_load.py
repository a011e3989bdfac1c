"""An open-loop HTTP/1.1 load generator: requests are due at a fixed rate, whatever the server answers.

A request takes a free keep-alive connection, or is dropped if all connections are busy. The generator shares the machine
with the server, so a request has neither a task nor a timer.
"""

import asyncio
import time
from array import array
from collections import Counter, deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial
from typing import NamedTuple, cast

import httptools

from bench.load import OK, LoadError, MakeRequest, encode_request
from nodes.util.infrequent_gc import infrequent_gc

DECISIONS = OK | {409}
REFUSALS = frozenset({429, 503})
PATIENCE_S = 5.0
"""Time after which a decision is of no use to a driver, counted from the request's due time."""
_TICK_S = 0.005
"""Interval at which the due requests are sent. Each wake-up costs CPU time."""
_RECONNECT_PAUSE_S = 1.0
_CONNECT_ALL_S = 45.0
"""Time limit for opening all connections. The servers close a connection after an idle minute."""
_CONNECTS_AT_ONCE = 64
_GREETING = encode_request("/healthz", b"", method="GET")
"""The first request of a connection that is opened ahead. A node closes a new connection after ten silent seconds."""


class Outcome(Enum):
    """How a request ended."""

    DECIDED = auto()
    LATE = auto()
    """Decided after more than ``PATIENCE_S``."""
    REFUSED = auto()
    FAILED = auto()
    """Answered with a status that is neither a decision nor a refusal, or never answered."""
    UNSENT = auto()
    """Dropped because no connection was free."""


@dataclass(frozen=True, slots=True)
class Stream:
    """Requests at a fixed rate, on connections of their own."""

    make_request: MakeRequest
    per_s: float
    connections: int
    retry_after_s: float | None = None
    """Timeout after which a client reconnects and repeats its request, within ``PATIENCE_S``. None: clients wait."""


@dataclass(frozen=True, slots=True)
class StreamResult:
    """What became of a stream's requests."""

    per_s: dict[Outcome, float]
    """Rates of the requests that ended while the load lasted."""
    totals: Counter[Outcome]
    """Numbers of all requests, including the requests that ended after the load."""
    statuses: Counter[int]
    retries: int
    waits_s: Sequence[float]
    """Sorted times from the due time to the decision. A request without a response counts until it was given up."""


class _Request(NamedTuple):
    message: bytes
    due_s: float


class _Connection(asyncio.Protocol):
    """A keep-alive connection with one request at a time. A new connection repeats ``request``, or sends a greeting."""

    transport: asyncio.Transport

    def __init__(self, sender: _Sender, request: _Request | None) -> None:
        self.request = request
        self.closed = asyncio.Event()
        self._sender = sender
        self._parser = httptools.HttpResponseParser(self)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)  # uvloop's does not inherit from it
        if self.request is None:
            self.transport.write(_GREETING)
        else:
            self._sender.retries += 1
            self._sender.send(self, self.request)

    def connection_lost(self, _: Exception | None) -> None:
        self.closed.set()

    def data_received(self, data: bytes) -> None:
        self._parser.feed_data(data)

    def on_message_complete(self) -> None:
        if self.request is not None:
            self._sender.count_response(self.request, self._parser.get_status_code())
            self.request = None
        if self._parser.should_keep_alive():
            self._sender.free.append(self)


class _Sender:
    """Sends the requests of one stream, and counts their outcomes."""

    def __init__(self, port: int, stream: Stream) -> None:
        self.free: deque[_Connection] = deque()
        self.outcomes: Counter[Outcome] = Counter()
        self.retries = 0
        self._port = port
        self._stream = stream
        self._due = 0
        self._statuses: Counter[int] = Counter()
        self._waits_s = array("d")
        self._timeouts: deque[tuple[float, _Connection, _Request]] = deque()
        self._clients: list[asyncio.Task[None]] = []

    @property
    def is_waiting(self) -> bool:
        return self.outcomes.total() < self._due

    async def connect(self) -> None:
        """Open the connections, few enough at a time for the server's listen queue."""
        while len(self.free) < self._stream.connections:
            allowed = min(self._stream.connections, len(self.free) + _CONNECTS_AT_ONCE)
            self._clients += [asyncio.create_task(self._stay_connected()) for _ in range(len(self._clients), allowed)]
            await asyncio.sleep(_TICK_S)

    async def close(self) -> None:
        for client in self._clients:
            client.cancel()
        await asyncio.gather(*self._clients, return_exceptions=True)

    def send_due(self, start_s: float, elapsed_s: float) -> None:
        stream = self._stream
        while self._due < elapsed_s * stream.per_s:
            if connection := self._take_free():
                self.send(connection, _Request(stream.make_request(self._due), start_s + self._due / stream.per_s))
            else:
                self.outcomes[Outcome.UNSENT] += 1
            self._due += 1

    def send(self, connection: _Connection, request: _Request) -> None:
        connection.request = request
        connection.transport.write(request.message)
        if self._stream.retry_after_s is not None:
            self._timeouts.append((time.monotonic() + self._stream.retry_after_s, connection, request))

    def close_timed_out(self) -> None:
        now_s = time.monotonic()
        while self._timeouts and self._timeouts[0][0] <= now_s:
            _, connection, request = self._timeouts.popleft()
            if connection.request is request:
                connection.transport.close()

    def count_response(self, request: _Request, status: int) -> None:
        self._statuses[status] += 1
        if status in DECISIONS:
            wait_s = time.monotonic() - request.due_s
            self._waits_s.append(wait_s)
            self.outcomes[Outcome.DECIDED if wait_s <= PATIENCE_S else Outcome.LATE] += 1
        else:
            self.outcomes[Outcome.REFUSED if status in REFUSALS else Outcome.FAILED] += 1

    def result(self, per_s: dict[Outcome, float]) -> StreamResult:
        return StreamResult(per_s, self.outcomes, self._statuses, self.retries, sorted(self._waits_s))

    def _take_free(self) -> _Connection | None:
        while self.free:
            connection = self.free.popleft()
            if not connection.transport.is_closing():
                return connection
        return None

    async def _stay_connected(self) -> None:
        """Keep one connection open. When the connection closes, repeat its unanswered request or give the request up."""
        connect = partial(asyncio.get_running_loop().create_connection, host="127.0.0.1", port=self._port)
        unanswered: _Request | None = None
        try:
            while True:
                if unanswered is not None and not self._may_repeat(unanswered):
                    self._give_up(unanswered)
                    unanswered = None
                try:
                    async with asyncio.timeout(self._stream.retry_after_s):
                        transport, connection = await connect(partial(_Connection, self, unanswered))
                except TimeoutError:
                    continue
                except OSError:
                    await asyncio.sleep(_RECONNECT_PAUSE_S)
                    continue
                try:
                    await connection.closed.wait()
                finally:
                    transport.abort()
                    unanswered = connection.request
        finally:
            if unanswered is not None:
                self._give_up(unanswered)

    def _may_repeat(self, request: _Request) -> bool:
        return self._stream.retry_after_s is not None and time.monotonic() - request.due_s < PATIENCE_S

    def _give_up(self, request: _Request) -> None:
        self.outcomes[Outcome.FAILED] += 1
        self._waits_s.append(time.monotonic() - request.due_s)


async def run_open_load(
    port: int, streams: Sequence[Stream], duration_s: float, at_edge: Callable[[], None]
) -> list[StreamResult]:
    """Play the streams together against a port of this machine, and wait up to ``PATIENCE_S`` for the last responses.

    ``at_edge`` is called at the start and at the end of the load. Raises ``LoadError`` if the server doesn't accept all
    connections.
    """
    senders = [_Sender(port, stream) for stream in streams]
    try:
        await _connect(senders)
        with infrequent_gc():
            at_edge()
            elapsed_s = await _send(senders, duration_s)
            at_edge()
            rates = [{outcome: sender.outcomes[outcome] / elapsed_s for outcome in Outcome} for sender in senders]
            await _drain(senders)
    finally:
        await asyncio.gather(*(sender.close() for sender in senders))
    return [sender.result(per_s) for sender, per_s in zip(senders, rates, strict=True)]


async def _connect(senders: Sequence[_Sender]) -> None:
    try:
        async with asyncio.timeout(_CONNECT_ALL_S):
            for sender in senders:
                await sender.connect()
    except TimeoutError:
        opened = sum(len(sender.free) for sender in senders)
        raise LoadError(f"only {opened:,} connections were open after {_CONNECT_ALL_S:g} s; see ulimit -Hn") from None


async def _send(senders: Sequence[_Sender], duration_s: float) -> float:
    """Send the requests that are due within ``duration_s``. Return the seconds that the sending took."""
    start_s = time.monotonic()
    elapsed_s = 0.0
    while elapsed_s < duration_s:
        await _tick(senders)
        elapsed_s = time.monotonic() - start_s
        for sender in senders:
            sender.send_due(start_s, min(elapsed_s, duration_s))
    return elapsed_s


async def _drain(senders: Sequence[_Sender]) -> None:
    until_s = time.monotonic() + PATIENCE_S
    while time.monotonic() < until_s and any(sender.is_waiting for sender in senders):
        await _tick(senders)


async def _tick(senders: Sequence[_Sender]) -> None:
    await asyncio.sleep(_TICK_S)
    for sender in senders:
        sender.close_timed_out()
