"""Reads an event stream without HTTP."""

from collections.abc import AsyncGenerator

from nodes.cluster.event_stream import EventStream, StreamItem


async def read(event_stream: EventStream) -> AsyncGenerator[StreamItem]:
    """Yield items from now on, until the stream is closed or this reader is too slow. Raises ``NodeBusy``."""
    with event_stream.joined() as next_item:
        while (item := await next_item()) is not None:
            yield item
