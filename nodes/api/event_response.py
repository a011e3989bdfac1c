"""The HTTP response of an event stream."""

import asyncio
from collections.abc import AsyncGenerator
from contextlib import aclosing
from typing import override

from fastapi.sse import KEEPALIVE_COMMENT, EventSourceResponse
from starlette.types import Send

from nodes.api.documentation import Responses

_PING_S = 15.0
"""Silence after which a comment is sent, so that proxies keep the connection."""
_EVENTS_AT_ONCE = 500
_TEXT = {"type": "string"}
_EVENT = {
    "type": "object",
    "properties": {"data": _TEXT, "event": _TEXT, "id": _TEXT, "retry": {"type": "integer", "minimum": 0}},
}
STREAM_RESPONSES: Responses = {200: {"content": {"text/event-stream": {"itemSchema": _EVENT}}}}
"""The stream's description in the OpenAPI document."""


class EventResponse(EventSourceResponse):
    """A stream of server-sent events that writes all waiting events at once.

    An endpoint that yields its events to FastAPI takes several turns of the event loop for each event, while a busy
    node makes dozens of events in each turn.
    """

    def __init__(self, events: AsyncGenerator[bytes]) -> None:
        super().__init__(self._chunks(), headers={"Cache-Control": "no-cache", "X-Accel-Buffering": "no"})
        self._events = events
        self._waiting: asyncio.Queue[bytes] = asyncio.Queue(_EVENTS_AT_ONCE)
        """The events that aren't sent yet. Empty bytes end the stream."""

    @override
    async def stream_response(self, send: Send) -> None:
        """Send the events, while a second task collects the next events."""
        async with asyncio.TaskGroup() as tasks:
            # unsupervised: the group awaits the result
            tasks.create_task(self._collect())
            await super().stream_response(send)

    async def _collect(self) -> None:
        async with aclosing(self._events):
            async for event in self._events:
                await self._waiting.put(event)
        await self._waiting.put(b"")

    async def _chunks(self) -> AsyncGenerator[bytes]:
        has_ended = False
        while not has_ended:
            try:
                async with asyncio.timeout(_PING_S):
                    events = [await self._waiting.get()]
            except TimeoutError:
                events = [KEEPALIVE_COMMENT]
            events += [self._waiting.get_nowait() for _ in range(self._waiting.qsize())]
            has_ended = not events[-1]
            yield b"".join(events)
