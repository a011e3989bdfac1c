"""The event stream behind ``/v1/events``: this node's durable events and gossip of other nodes, for many readers."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Generator, Sequence
from contextlib import contextmanager
from dataclasses import field
from functools import partial

from nodes.cluster.event_members import OF_TARIFF, PUBLIC, RESTRICTED
from nodes.cluster.gossip.view import NodeView
from nodes.domain.events import PointChanged, PointCreated
from nodes.domain.frozen import statically_frozen
from nodes.domain.ids import is_trip_id, owner_of
from nodes.domain.json_object import Json
from nodes.errors import NodeBusy, TooManyRequests
from nodes.ports import JournalEvent
from nodes.responses.record_json import json_bytes, public_fault, spec_json
from nodes.util.hooks import Observers


@statically_frozen
class StreamItem:
    """An event of the stream. ``ver`` is this node's event number, for resuming; None for other nodes' events."""

    type: str
    node: str
    subject: str
    data: bytes
    """The event as JSON."""
    ver: int | None = None
    source: JournalEvent | None = field(default=None, repr=False, compare=False)
    """The whole journal event, for events of this node. Never sent."""


@statically_frozen
class Interest:
    """A reader's filter on the stream."""

    point_ids: frozenset[str] | None = None
    """The points whose events are wanted, besides the nodes' states; None: all events."""
    driver_id: str | None = None
    """The driver whose changed bookings are announced to the reader.

    The reader must be allowed to list the bookings.
    """

    def has(self, item: StreamItem) -> bool:
        """Whether an item is wanted."""
        return self.point_ids is None or item.subject in self.point_ids or item.type in _FOR_ALL


NODE_STATE = "node.state"
BOOKINGS_CHANGED = "bookings.changed"
NextItem = Callable[[], Awaitable[StreamItem | None]]
EVENTS_MISSED = "events.missed"
"""Type of the event at the beginning of a stream that cannot resume."""
_FOR_ALL = (NODE_STATE, BOOKINGS_CHANGED, EVENTS_MISSED)
_OF_ANOTHER_HISTORY = 2**53
_CLOSE_ONE_S = 5
"""``Retry-After`` for a reader with too many streams, which must close a stream first."""


class EventStream:
    """Distributes items to readers. A reader ``backlog`` items behind is disconnected and can resume by ``ver``.

    A reader counts until the connection has ended, because the reader's queue uses memory until then.

    Each reader has a number and a queue. None in the queue ends the reader's stream.
    """

    def __init__(self, *, readers_max: int, backlog: int) -> None:
        self.on_item: Observers[[StreamItem]] = Observers()
        """Called with every item, in the order seen by a reader that never lags. Virtual runs record the items."""
        self._readers_max = readers_max
        self._backlog = backlog
        self._readers: dict[int, asyncio.Queue[StreamItem | None]] = {}
        self._interests: dict[int, Interest] = {}
        self._lost: set[int] = set()
        """Readers dropped for being too slow, whose connections have not ended yet."""
        self._streams_by_caller: Counter[str] = Counter()
        """Number of readers of each principal, if callers are authenticated."""
        self._next = 0
        self._closed = False

    def __len__(self) -> int:
        """Return the number of readers."""
        return len(self._readers) + len(self._lost)

    def publish(self, make: Callable[[], StreamItem]) -> None:
        """Queue an item for every interested reader. ``make`` is called only if there is a reader or an observer."""
        if not self._readers and not self.on_item:
            return
        item = make()
        if self.on_item:
            self.on_item(item)
        self._queue(item, [number for number in self._readers if self._interests[number].has(item)])

    def on_booking(self, node_id: str, driver_id: object) -> None:
        """Tell a driver's readers that a booking at a node has changed, by an event here or a forwarded request."""
        numbers = [reader for reader in self._readers if driver_id and self._interests[reader].driver_id == driver_id]
        if numbers:
            data = json_bytes({"type": BOOKINGS_CHANGED, "node": node_id})
            self._queue(StreamItem(BOOKINGS_CHANGED, node_id, node_id, data), numbers)

    def _queue(self, item: StreamItem, numbers: list[int]) -> None:
        """Queue an item for the readers with these numbers. A reader whose queue is full is dropped instead."""
        for number in numbers:
            if self._readers[number].qsize() >= self._backlog:
                self._lost.add(number)
                self._readers.pop(number).put_nowait(None)
            else:
                self._readers[number].put_nowait(item)

    def on_durable(self, events: Sequence[JournalEvent]) -> None:
        """Publish events of this node."""
        if self._readers or self.on_item:
            for journal_event in events:
                node_id = owner_of(journal_event.point_id)
                self.publish(partial(own_event_item, node_id, journal_event))
                self.on_booking(node_id, getattr(journal_event.event, "driver_id", None))

    def on_member_changed(self, node: NodeView) -> None:
        """Publish another node's new state."""
        self.publish(partial(member_item, node))

    @contextmanager
    def joined(
        self, caller: str | None = None, caller_streams_max: int = 0, interest: Interest | None = None
    ) -> Generator[NextItem]:
        """Register a reader for the duration of the context, and provide a function that waits for the next item.

        The function returns None when the stream is closed or the reader is too slow. ``caller`` names the reader's
        principal, which may have ``caller_streams_max`` streams; None: no limit. Raises ``NodeBusy``, or
        ``TooManyRequests`` if the principal has too many streams.
        """
        if self._closed or len(self) >= self._readers_max:
            raise NodeBusy(f"{len(self)} event streams are open, the limit")
        if caller is not None and self._streams_by_caller[caller] >= caller_streams_max:
            raise TooManyRequests(
                f"the caller has {caller_streams_max} event streams open, the limit", retry_after_s=_CLOSE_ONE_S
            )
        number = self._next
        self._next = self._next + 1
        queue: asyncio.Queue[StreamItem | None] = asyncio.Queue()
        self._readers[number] = queue
        self._interests[number] = interest or Interest()
        with self._counted(caller):
            try:
                yield queue.get
            finally:
                self._readers.pop(number, None)
                self._lost.discard(number)
                del self._interests[number]

    @contextmanager
    def _counted(self, caller: str | None) -> Generator[None]:
        """Count an open stream of a caller while the context lasts. Streams of unnamed callers aren't counted."""
        if caller is None:
            yield
            return
        self._streams_by_caller[caller] += 1
        try:
            yield
        finally:
            self._streams_by_caller[caller] -= 1
            if not self._streams_by_caller[caller]:
                del self._streams_by_caller[caller]

    def close(self) -> None:
        """End every stream after the items published so far."""
        self._closed = True
        for queue in self._readers.values():
            queue.put_nowait(None)
        self._readers.clear()


def history_name(node_id: str, restored_ms: int | None) -> str:
    """Return the name with which the ids of a node's events begin, as in ``server1:17``.

    Events have other numbers at another node, to which a proxy may send the reader, and after a restore.
    """
    return node_id if restored_ms is None else f"{node_id}.{restored_ms}"


def event_id(history: str, item: StreamItem) -> str | None:
    """Return the id by which a reader resumes after an item; None for other nodes' events."""
    return None if item.ver is None else f"{history}:{item.ver}"


def resume_ver(history: str, last_event_id: str) -> int:
    """Return the ``ver`` in the id of an event of this history; for any other id, a number above every ``ver``."""
    its_history, _, ver = last_event_id.rpartition(":")
    is_own = its_history == history and ver.isascii() and ver.isdecimal() and len(ver) <= 15
    return int(ver) if is_own else _OF_ANOTHER_HISTORY


def missed_item(node_id: str, ver: int) -> StreamItem:
    """Return the item that warns a reader of possibly missed events. The stream continues after ``ver``."""
    data: Json = {"type": EVENTS_MISSED, "node": node_id, "ver": ver}
    return StreamItem(EVENTS_MISSED, node_id, node_id, json_bytes(data), ver)


def own_event_item(node_id: str, journal_event: JournalEvent) -> StreamItem:
    """Return the public stream item of an event of this node. The item of a trip's event doesn't name the trip."""
    subject = None if is_trip_id(journal_event.point_id) else journal_event.point_id
    blank = () if getattr(journal_event.event, "tariff_id", None) is None else OF_TARIFF
    return _event_item(node_id, journal_event, subject, PUBLIC.get(type(journal_event.event), ()), blank)


def restricted_event_item(node_id: str, journal_event: JournalEvent) -> StreamItem:
    """Return the stream item of an event of this node as shown to the node's operators and the event's driver."""
    kind = type(journal_event.event)
    return _event_item(node_id, journal_event, journal_event.point_id, PUBLIC.get(kind, ()) + RESTRICTED.get(kind, ()))


def _event_item(
    node_id: str, journal_event: JournalEvent, subject: str | None, names: Sequence[str], blank: Sequence[str] = ()
) -> StreamItem:
    """Return the stream item of an event with only the members in ``names``. Those in ``blank`` are shown as null.

    ``subject`` is the id of the point or trip, or None if the id must not be shown. ``witness`` is the subject's
    version.
    """
    event = journal_event.event
    shown = {name: None if name in blank else getattr(event, name) for name in names}
    if isinstance(event, (PointCreated, PointChanged)):
        shown["spec"] = spec_json(event.spec)
    if isinstance(event, PointChanged):
        shown["fault"] = public_fault(event.fault)
    data: Json = {
        "type": event.type,
        "node": node_id,
        "point_id": subject,
        "witness": None if subject is None else (journal_event.epoch, journal_event.point_seq),
        "ver": journal_event.ver,
        "at_ms": journal_event.at_ms,
        "data": shown,
    }
    return StreamItem(event.type, node_id, subject or node_id, json_bytes(data), journal_event.ver, journal_event)


def member_item(node: NodeView) -> StreamItem:
    """Return the stream item of another node's new state."""
    state, reason = node.shown
    data: Json = {
        "type": NODE_STATE,
        "node": node.node_id,
        "state": state,
        "epoch": node.epoch,
        "incarnation": node.incarnation,
        "since_ms": node.since_ms,
        **reason.json(),
    }
    return StreamItem(NODE_STATE, node.node_id, node.node_id, json_bytes(data))
