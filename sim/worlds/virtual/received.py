"""Records the data that drivers, readers and subscribers of the broker receive, for the audit of P12.

``sim.audit.reading.received`` describes the file. Recording schedules nothing, and so doesn't change a run.

Responses with a driver's bookings are all recorded. The other texts belong to no driver, and mostly differ only in
numbers: of such similar texts the first ``_ALIKE_MAX`` are kept. A leaked name, card or trip makes a text differ in
letters, so the text is recorded.
"""

import gzip
from collections import Counter, defaultdict, deque
from collections.abc import Callable
from pathlib import Path

import orjson

from nodes.actors.responses import POINT_COMMANDS
from nodes.cluster.event_reader import read_events
from nodes.cluster.event_stream import StreamItem
from nodes.cluster.peers.http_encoding import http_request
from nodes.domain.billing.bill import BillQuery
from nodes.domain.billing.charges import ChargeQuery
from nodes.domain.commands import ClearFault
from nodes.domain.ids import is_trip_id, point_of
from nodes.features.history.personal_data import EXPORTED, export_driver
from nodes.node import Node
from nodes.ports import JournalEvent, Message
from nodes.requests.actions import BookingKind, Ping, ReadBookings, ReadPoint, ReadReservation, ReadSession, ReadTrip
from nodes.requests.principal import Caller, Principal, Role
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.request_client import LONG_TIMEOUT_MS
from sim.worlds.virtual.node_adapter import NodeAdapter

_STRANGER = "stranger"
"""Id of a driver without bookings, who tries to read other drivers' data."""
_TRIED_MAX = 5
"""How many of each node's newest reservations, sessions and trips the stranger asks for, per kind."""
_ALIKE_MAX = 10
_NUMERALS = b"0123456789abcdef"
"""Characters ignored when texts are compared: decimal digits, and the hexadecimal digits of hashes."""
_LIVE_EVENTS_MAX = 100
"""Number of reservation events for which a process's live stream is followed.

Following the stream causes costly gossip, and the replay has all events anyway.
"""
_TEXTS_AT_ONCE = 256
"""Number of texts that are compared and written as a batch, which takes half as long as one at a time."""


class ReceivedLog:
    """Writes the log of received texts. Call ``close`` at the end."""

    def __init__(self, path: Path, now_s: Callable[[], float], *, has_companies: bool = False) -> None:
        self._has_companies = has_companies
        """Whether nodes must keep drivers' names from each other, so that all calls between nodes matter."""
        self._file = gzip.GzipFile(path, "wb", compresslevel=1, mtime=0)
        self._now_s = now_s
        self._texts: list[tuple[float, bytes, str, str, bytes, bool]] = []
        """Texts not written yet, each as the time and the arguments of ``_add``."""
        self._alike: defaultdict[bytes, dict[bytes, int]] = defaultdict(dict)
        """How often each text, without its numerals, was recorded, by channel."""
        self._sent: Counter[type] = Counter()

    def on_response(self, node_id: str, request: Request | None, response: Response) -> None:
        """Record a response, except to the operator. ``request`` is None for a search or a read of a view."""
        action = None if request is None else request.action
        driver_id = getattr(action, "driver_id", "")
        if driver_id is None or isinstance(action, POINT_COMMANDS):  # only operators name no driver
            return
        is_booking = driver_id and (response.status < 400 or b'"trip_id"' in response.body)
        self._add(b"response", node_id, driver_id, response.body, if_rare=not is_booking)

    def on_body(self, node_id: str, driver_id: str, body: bytes) -> None:
        """Record the response to a driver's HTTP request that has no ``Request`` object."""
        self._add(b"response", node_id, driver_id, body)

    def on_message(self, message: Message) -> None:
        """Record a message that the broker distributes."""
        self._add(b"mqtt", message.topic, "", message.payload, if_rare=True)

    def on_peer_request(self, node_id: str, request: Request) -> None:
        """Record a request from one node to another, as HTTP.

        All requests on behalf of a caller are recorded, and the first few of each other kind. In a run with companies,
        only pings are limited.
        """
        self._sent[type(request.action)] += 1
        is_wanted = request.caller is not None or (self._has_companies and not isinstance(request.action, Ping))
        if is_wanted or self._sent[type(request.action)] <= _ALIKE_MAX:
            http = http_request(request, LONG_TIMEOUT_MS)
            self._add(b"peer", node_id, "", f"{http.method} {http.path} {http.headers} ".encode() + http.body)

    def on_peer_response(self, node_id: str, request: Request, response: Response) -> None:
        """Record the response that a node gets from another."""
        if not isinstance(request.action, Ping):
            self._add(b"reply", node_id, "", response.body)

    def watch(self, node: Node) -> None:
        """Record a node's event stream from now on."""
        left = _LIVE_EVENTS_MAX

        def on_item(item: StreamItem) -> None:
            nonlocal left
            self._add(b"live", node.id, "", item.data, if_rare=True)
            if item.source is not None and hasattr(item.source.event, "reservation_id"):
                left -= 1
            if not left:
                node.event_stream.on_item.remove(on_item)

        node.event_stream.on_item.add(on_item)

    async def visit_as_stranger(self, node: Node, adapter: NodeAdapter) -> None:
        """Replay a node's events from the journal's start as a stranger, then ask for the bookings seen.

        Changes nothing.
        """

        async def no_more() -> None:
            return None

        requests: defaultdict[type, deque[Request]] = defaultdict(lambda: deque(maxlen=_TRIED_MAX))
        last_driver = None
        async for item in read_events(
            node.id, node.actor.journal, node.store, Principal(Role.DRIVER, _STRANGER), 0, no_more
        ):
            self._add(b"replay", node.id, _STRANGER, item.data, if_rare=True)
            if item.source is not None and (request := _read_of(item.source)) is not None:
                requests[type(request.action)].append(request)
                last_driver = getattr(item.source.event, "driver_id", None)
        for request in (request for newest in requests.values() for request in newest):
            response = await adapter.ask(request, LONG_TIMEOUT_MS, None)
            # A refusal repeats the id that was asked for, which tells the stranger nothing.
            is_echo = isinstance(request.action, ReadTrip) and response.status >= 400
            text = response.body.replace(request.point_id.encode(), b"ID") if is_echo else response.body
            self._add(b"response", node.id, _STRANGER, text)
        for kind in BookingKind:  # not by the adapter: FastAPI reads the parameters of lists in a thread
            response = await node.dispatcher.ask(Request(node.id, ReadBookings(kind, _TRIED_MAX, _STRANGER)))
            self._add(b"response", node.id, _STRANGER, response.body)
        charges = ChargeQuery(BillQuery(is_by_end=True, driver_id=_STRANGER, limit=_TRIED_MAX), 0, has_totals=False)
        response = await node.catch_errors(node.billing.charges.page(charges, [node.id], None))
        self._add(b"response", node.id, _STRANGER, response.body)
        for table in EXPORTED if last_driver else ():  # the beginning of what a driver's export has of each
            rows, _ = await node.store.read_long(export_driver, last_driver or "", table, None, _TRIED_MAX)
            self._add(b"response", node.id, last_driver or "", orjson.dumps(rows))
        await _visit_as_company(node)

    def close(self) -> None:
        """Write the remaining texts and close the file."""
        self._flush()
        self._file.close()

    def _add(self, channel: bytes, source: str, driver_id: str, text: bytes, *, if_rare: bool = False) -> None:
        self._texts.append((self._now_s(), channel, source, driver_id, text, if_rare))
        if len(self._texts) >= _TEXTS_AT_ONCE:
            self._flush()

    def _flush(self) -> None:
        lines = []
        for at_s, channel, source, driver_id, text, if_rare in self._texts:
            if if_rare:
                alike = self._alike[channel]
                letters = text.translate(None, _NUMERALS)
                count = alike.get(letters, 0)
                if count >= _ALIKE_MAX:
                    continue
                alike[letters] = count + 1
            line = b"%.3f\t%b\t%b\t%b\t%b" % (at_s, channel, source.encode(), driver_id.encode(), text)
            lines.append(line.replace(b"\n", b" "))
        self._texts.clear()
        self._file.write(b"\n".join([*lines, b""]))


async def _visit_as_company(node: Node) -> None:
    """Ask about other nodes' data with a token for this node only: a public read, a list, and a change."""
    caller = Caller(Principal(Role.OPERATOR, "company", nodes=frozenset([node.id])), f"token-for-{node.id}")
    for other in list(node.view.nodes)[:_TRIED_MAX]:
        point_id = f"{other}.none"
        asked = (
            (point_id, ReadPoint()),
            (other, ReadBookings(BookingKind.TRIPS, 1, _STRANGER)),
            (point_id, ClearFault()),
        )
        for about, action in asked:
            await node.dispatcher.ask(Request(about, action, caller=caller))


def _read_of(journal_event: JournalEvent) -> Request | None:
    """Return the stranger's request for the booking that an event creates. Trips' ids are counters, and easy to guess."""
    event = journal_event.event
    if not hasattr(event, "driver_id"):
        return None
    if is_trip_id(journal_event.point_id):
        return Request(journal_event.point_id, ReadTrip(journal_event.point_id, _STRANGER))
    if session_id := getattr(event, "session_id", None):
        return Request(point_of(session_id), ReadSession(session_id, _STRANGER))
    reservation_id = getattr(event, "reservation_id", None)
    return reservation_id and Request(journal_event.point_id, ReadReservation(reservation_id, _STRANGER))
