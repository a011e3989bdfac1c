"""The event stream: every reader gets all events in order, and slow readers use a bounded amount of memory."""

import asyncio
from collections.abc import AsyncGenerator
from contextlib import ExitStack

import orjson
import pytest

from nodes.cluster.event_stream import EventStream, StreamItem, own_event_item
from nodes.domain.events import ReservationReserved
from nodes.errors import NodeBusy, TooManyRequests
from nodes.ports import JournalEvent
from tests.nodes.cluster.event_stream_reading import read
from tests.nodes.manual_clock import run_ready_tasks


def item(number: int) -> StreamItem:
    return StreamItem("t", "server1", "server1.a", b"{}", number)


def publish(event_stream: EventStream, *numbers: int) -> None:
    for number in numbers:
        event_stream.publish(lambda number=number: item(number))  # type: ignore[misc]


class Reader:
    """A reader that listens from now on."""

    def __init__(self, event_stream: EventStream) -> None:
        self.stream: AsyncGenerator[StreamItem] = read(event_stream)
        self._first = asyncio.ensure_future(anext(self.stream, None))

    async def rest(self) -> list[int | None]:
        """Read until the stream ends."""
        first = await self._first
        return [] if first is None else [first.ver] + [item.ver async for item in self.stream]


async def listening(event_stream: EventStream) -> Reader:
    reader = Reader(event_stream)
    await run_ready_tasks(2)
    return reader


async def refused(event_stream: EventStream) -> NodeBusy:
    """Return the error that a new reader gets at once."""
    asking = asyncio.ensure_future(anext(read(event_stream)))
    await run_ready_tasks(2)
    if not asking.done():
        asking.cancel()
        pytest.fail("it was let in")
    error = asking.exception()
    assert isinstance(error, NodeBusy)
    return error


async def test_every_reader_gets_all_events_from_its_start_on() -> None:
    """In order, without gaps."""
    event_stream = EventStream(readers_max=5, backlog=100)
    early = await listening(event_stream)
    publish(event_stream, 1, 2)
    late = await listening(event_stream)
    publish(event_stream, 3)
    event_stream.close()
    assert await early.rest() == [1, 2, 3]
    assert await late.rest() == [3]


async def test_events_are_not_encoded_without_readers() -> None:
    """Reservations would pay for it."""
    EventStream(readers_max=5, backlog=5).publish(lambda: pytest.fail("made for nobody"))


async def test_a_slow_reader_is_disconnected_and_others_are_not() -> None:
    """P10. It still gets the queued events, so that it knows where to resume."""
    event_stream = EventStream(readers_max=5, backlog=3)
    slow = await listening(event_stream)
    quick = await listening(event_stream)
    reading = asyncio.ensure_future(quick.rest())
    for number in range(1, 8):
        publish(event_stream, number)
        await run_ready_tasks(3)
    event_stream.close()
    assert await reading == [1, 2, 3, 4, 5, 6, 7]
    assert await slow.rest() == [1, 2, 3, 4]  # one was taken up at once, three waited


async def test_the_queue_of_a_slow_reader_is_bounded() -> None:
    """P10: a thousand events later it has not grown."""
    event_stream = EventStream(readers_max=5, backlog=3)
    slow = await listening(event_stream)
    publish(event_stream, 1)
    await run_ready_tasks(2)
    (queue,) = event_stream._readers.values()
    publish(event_stream, *range(2, 1_000))
    assert queue.qsize() == 4  # the backlog and the end
    await slow.stream.aclose()


async def test_a_disconnected_reader_counts_until_its_connection_has_ended() -> None:
    """Otherwise a client could open stream after stream without reading."""
    event_stream = EventStream(readers_max=1, backlog=1)
    slow = await listening(event_stream)
    publish(event_stream, *range(10))
    assert len(event_stream) == 1
    await refused(event_stream)
    await slow.rest()
    assert len(event_stream) == 0
    again = await listening(event_stream)
    event_stream.close()
    assert await again.rest() == []


async def test_readers_over_the_limit_are_refused_until_one_leaves() -> None:
    """P10. A closed browser tab leaves while it waits."""
    event_stream = EventStream(readers_max=2, backlog=5)
    readers = [await listening(event_stream) for _ in range(2)]
    assert (await refused(event_stream)).retry_after_s >= 1
    readers[0]._first.cancel()
    await asyncio.wait([readers[0]._first])
    assert len(event_stream) == 1
    third = await listening(event_stream)
    publish(event_stream, 1)
    event_stream.close()
    assert await third.rest() == [1]
    assert await readers[1].rest() == [1]


async def test_a_closed_stream_delivers_the_rest_and_accepts_no_reader() -> None:
    """When the node stops, readers end in order."""
    event_stream = EventStream(readers_max=5, backlog=5)
    reader = await listening(event_stream)
    publish(event_stream, 1)
    event_stream.close()
    publish(event_stream, 2)
    assert await reader.rest() == [1]
    await refused(event_stream)
    assert len(event_stream) == 0


def test_events_contain_no_drivers() -> None:
    """The stream is public; the journal is not."""
    event = ReservationReserved(
        reservation_id="server1.a.r1-2",
        driver_id="secret-driver",
        start_ms=1,
        end_ms=2,
        price_per_kwh_minor=3,
        currency="BRL",
        created_ms=0,
    )
    shown = own_event_item("server1", JournalEvent(7, 1, "server1.a", 2, 5, event, key="secret-key"))
    assert b"secret" not in shown.data
    data = orjson.loads(shown.data)
    assert (data["type"], data["witness"], data["ver"]) == ("reservation.reserved", [1, 2], 7)
    assert (shown.type, shown.subject, shown.ver) == ("reservation.reserved", "server1.a", 7)


async def test_each_caller_has_a_limit_of_streams() -> None:
    """Otherwise one could use up those of all."""
    event_stream = EventStream(readers_max=5, backlog=3)
    with ExitStack() as hers:
        for _ in range(2):
            hers.enter_context(event_stream.joined("driver eve", 2))
        with pytest.raises(TooManyRequests), event_stream.joined("driver eve", 2):
            pass
        with event_stream.joined("driver ana", 2), event_stream.joined(), event_stream.joined():
            with pytest.raises(NodeBusy), event_stream.joined("driver bia", 2):
                pass
    with event_stream.joined("driver eve", 2):
        assert len(event_stream) == 1
