"""Middleware that ends a caller's wait when the journal is locked, or stalls beyond the request's deadline.

The rule is here, and not in ``Journal.flushed``, for two reasons. A request may wait for the journal indirectly, such as
for a mutex that a background task holds. And a change has steps after its commit, such as telling stations of a blocked
card, which an exception would skip although the change is written later.
"""

import asyncio
from collections.abc import Awaitable
from dataclasses import dataclass
from functools import partial
from typing import Any

from fastapi import Request as HttpRequest
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.api.request_handler import read_headers, respond
from nodes.core.core import Core
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem

_CHECK_MS = 1_000
"""Interval of the checks of an unanswered request. Requests that need no commit, such as pings, end before the first."""
_STALLED = problem(
    PROBLEM_TYPES["store-failed"], "its database is locked or too slow; ask again with the same key", retry_after_s=5
)
"""The response to a request that the journal holds up. Its type says that the request's effect is unknown."""


@dataclass(slots=True, eq=False)
class _Exchange:
    """A request whose handler is running."""

    scope: Scope
    receive: Receive
    send: Send
    reading: asyncio.Task[Any] | None
    """The handler's task, if the request is a read."""
    began_s: float
    is_watched: bool = False
    is_answered: bool = False
    is_refused: bool = False

    def send_unless_refused(self, message: Message) -> Awaitable[None]:
        if self.is_refused:
            return asyncio.sleep(0)
        self.is_answered = True
        return self.send(message)


class JournalDeadline:
    """ASGI middleware: responds with 503 in place of a handler that the journal holds up.

    The handler of a read is then cancelled. The handler of a change goes on, and its response is dropped.

    Nearly all requests end before their first check, so the requests share one timer for that check.
    """

    def __init__(self, app: ASGIApp, node: Core) -> None:
        self.app = app
        self.node = node
        self._unchecked: dict[_Exchange, None] = {}
        """The requests whose first check is still to come, oldest first."""
        self._loop = asyncio.get_running_loop()
        self._has_timer = False

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve a request."""
        if scope["type"] != "http":
            return await self.app(scope, receive, send)
        reading = asyncio.current_task() if scope["method"] == "GET" else None
        exchange = _Exchange(scope, receive, send, reading, self._loop.time())
        self._unchecked[exchange] = None
        if not self._has_timer:
            self._set_timer(exchange.began_s)
        try:
            await self.app(scope, receive, exchange.send_unless_refused)
        except asyncio.CancelledError:
            if not exchange.is_refused:
                raise
        finally:
            self._unchecked.pop(exchange, None)
            if exchange.is_watched and not exchange.is_refused:
                self.node.supervisor.cancel(exchange)

    def _set_timer(self, began_s: float) -> None:
        self._has_timer = True
        self._loop.call_at(began_s + _CHECK_MS / 1000, self._watch_slow_requests, began_s)

    def _watch_slow_requests(self, began_s: float) -> None:
        """Start to watch the requests that began by ``began_s``, and any further request that is due for its check."""
        self._has_timer = False
        began_s = max(began_s, self._loop.time() - _CHECK_MS / 1000)
        for exchange in list(self._unchecked):
            if exchange.began_s > began_s:
                self._set_timer(exchange.began_s)
                return
            del self._unchecked[exchange]
            exchange.is_watched = True
            self.node.supervisor.once("slow_request", partial(self._refuse_when_stalled, exchange), key=exchange)

    async def _refuse_when_stalled(self, exchange: _Exchange) -> None:
        await self._until_stalled(exchange)
        if exchange.is_answered:
            return
        exchange.is_refused = True
        await respond(_STALLED)(exchange.scope, exchange.receive, exchange.send)
        if exchange.reading is not None:
            exchange.reading.cancel()

    async def _until_stalled(self, exchange: _Exchange) -> None:
        """Wait until the response begins, the journal is locked, or a commit lasts between two checks after the deadline.

        The deadline is counted from the first check, so that a mailbox's more exact response comes first.
        """
        journal = self.node.actor.journal
        left_ms = self.node.config.limits.wait_ms(read_headers(HttpRequest(exchange.scope)).timeout_ms)
        while not (journal.is_locked or exchange.is_answered):
            segment = journal.head
            await asyncio.sleep(_CHECK_MS / 1000)
            left_ms -= _CHECK_MS
            if left_ms <= 0 and not journal.is_durable(segment):
                return
