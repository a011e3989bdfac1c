"""Middleware that ends a caller's wait when the journal is locked, or stalls beyond the request's deadline.

The rule is here, and not in ``Journal.flushed``, for two reasons. A request may wait for the journal indirectly, such as
for a mutex that a background task holds. And a change has steps after its commit, such as telling stations of a blocked
card, which an exception would skip although the change is written later.
"""

import asyncio
from dataclasses import dataclass

from fastapi import Request as HttpRequest
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.api.request_handler import read_headers, respond
from nodes.core import Core
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem

_CHECK_MS = 1_000
"""Time between two checks of an unanswered request. Requests that need no commit, such as pings, end before the first."""
_STALLED = problem(
    PROBLEM_TYPES["store-failed"], "its database is locked or too slow; ask again with the same key", retry_after_s=5
)
"""The response to a request that the journal holds up. Its type says that the request's effect is unknown."""


@dataclass
class JournalDeadline:
    """ASGI middleware: responds with 503 in place of a handler that the journal holds up.

    The handler of a read is then cancelled. The handler of a change goes on, and its response is dropped.
    """

    app: ASGIApp
    node: Core

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve a request."""
        if scope["type"] != "http":
            return await self.app(scope, receive, send)
        handling = asyncio.current_task()
        is_refused = False
        watch: asyncio.Handle | asyncio.Task[None]

        async def refuse_when_stalled() -> None:
            nonlocal is_refused
            await self._until_stalled(scope)
            is_refused = True
            await respond(_STALLED)(scope, receive, send)
            if handling and scope["method"] == "GET":
                handling.cancel()

        def start_watching() -> None:
            nonlocal watch
            watch = asyncio.create_task(refuse_when_stalled())

        async def send_unless_refused(message: Message) -> None:
            if not is_refused:
                watch.cancel()
                await send(message)

        # A timer costs less than a task, and most requests end before it fires.
        watch = asyncio.get_running_loop().call_later(_CHECK_MS / 1000, start_watching)
        try:
            await self.app(scope, receive, send_unless_refused)
        except asyncio.CancelledError:
            if not is_refused:
                raise
        finally:
            if not is_refused:
                watch.cancel()

    async def _until_stalled(self, scope: Scope) -> None:
        """Wait until the journal is locked, or a commit lasts from one check to the next after the deadline.

        The deadline is counted from the first check, so that a mailbox's more exact response comes first.
        """
        journal = self.node.actor.journal
        left_ms = self.node.config.limits.wait_ms(read_headers(HttpRequest(scope)).timeout_ms)
        while not journal.is_locked:
            segment = journal.head
            await asyncio.sleep(_CHECK_MS / 1000)
            left_ms -= _CHECK_MS
            if left_ms <= 0 and not journal.is_durable(segment):
                return
