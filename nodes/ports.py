"""Ports: what a node needs from its environment. Only their adapters use ``time``, ``random``, ``sleep``, sockets or
files.

Each port has a live adapter (``nodes.util.clocks``, ``nodes.store``, ``nodes.cluster.gossip.mqtt``,
``nodes.cluster.peers``) and a simulated one. One contract suite (``tests/nodes/contracts``) runs over every adapter.
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any, Protocol, runtime_checkable

from nodes.domain._alerts import Alert, WebhookMessage
from nodes.domain._charges import Charge, ChargeQuery, ChargeTotals
from nodes.domain._company import Company
from nodes.domain._drivers import DriverNotice, DriverQuery, Invitation
from nodes.domain._erasure import Erasure, Person, Rewrite
from nodes.domain._figures import Figures
from nodes.domain._ocmf import SignedValue
from nodes.domain._readings import Reading
from nodes.domain._retention import ArchivedReadings, Period, PeriodQuery, Piece, Removal, RetentionState, Rows
from nodes.domain._station_events import EventQuery, NodeRun, OnlineSpan, StationEvent
from nodes.domain.allotment import Allotment
from nodes.domain.bill import Bill, BillQuery, BillTotals, DueBill
from nodes.domain.catalog import GroupVersion, TariffVersion
from nodes.domain.events import Event
from nodes.domain.frozen import statically_frozen
from nodes.domain.point import Point, PointSpec
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.site import Site
from nodes.domain.station import Card, Station, _Withdrawal
from nodes.domain.trip import Trip, TripEvent
from nodes.requests.request import ReadBookings, Request
from nodes.responses.answer import Answer, CachedResponse


def never(_place: str) -> bool:
    """Inject no fault: the live implementation of ``Buggify``."""
    return False


CLIENT_CERTIFICATE = "recarga.client_certificate"
"""ASGI extension of a WebSocket whose client has presented a valid certificate: ``{"common_names": […]}`` of its subject."""
TRUST = "recarga.trust"
"""ASGI extension of a WebSocket: ``{"is_trusted": function}``. The application may replace the function, which is asked whenever
data arrives. A client that isn't trusted has smaller limits. While ``"is_exempt"``, a second function, returns True,
the connection doesn't count for its address.
"""


class Timer(Protocol):
    """A scheduled call."""

    def cancel(self) -> None:
        """Cancel the call. Does nothing if it has happened."""


class Clock(Protocol):
    """Two kinds of time: *civil* time for reservations, and *process* time for timeouts.

    A laboratory may run civil time faster than process time; otherwise both run at the same speed.
    """

    def now_ms(self) -> int:
        """Return the civil time in milliseconds since the Unix epoch. It may jump, in either direction."""

    def call_at_ms(self, when_ms: int, callback: Callable[[], None]) -> Timer:
        """Call back when civil time reaches ``when_ms``, or earlier: the callback must check the clock."""

    def monotonic_s(self) -> float:
        """Return the process time in seconds. It never goes back."""

    def stopwatch_s(self) -> float:
        """Return a time for measuring short durations, in seconds from an arbitrary start."""

    def call_later_s(self, delay_s: float, callback: Callable[[], None]) -> Timer:
        """Call back after that much process time."""

    async def sleep_s(self, delay_s: float) -> None:
        """Wait for that much process time."""


class Rng(Protocol):
    """Randomness for jitter only: no decision and no name depends on it."""

    def random(self) -> float:
        """Return a number from [0, 1)."""


class Buggify(Protocol):
    """Fault injection: decides whether a fault happens at a fault point of this module. Simulation only."""

    def __call__(self, place: str, /) -> bool:
        """Whether the fault happens this time."""


DriverBooking = Reservation | Session | Trip
"""A driver's booking."""
Registered = (
    StationEvent
    | OnlineSpan
    | NodeRun
    | _Withdrawal
    | Alert
    | WebhookMessage
    | Station
    | Card
    | Site
    | Allotment
    | TariffVersion
    | GroupVersion
    | Bill
    | DueBill
    | Invitation
    | DriverNotice
    | Erasure
    | Rewrite
    | Company
    | RetentionState
    | ArchivedReadings
    | Removal
)
"""A record that is written without an event."""
Snapshot = tuple[type, tuple[Any, ...]]
"""A record at one moment: its class, and the values of its columns, the id first."""


@statically_frozen
class JournalEvent:
    """An event with its position in the node's journal. ``ver`` increases without gaps over all points and epochs."""

    ver: int
    epoch: int
    point_id: str
    """The point, or the trip's id."""
    point_seq: int
    at_ms: int
    event: Event | TripEvent
    key: str | None = None
    """The idempotency key of the request that caused it, if it had one."""
    changed: Sequence[Snapshot] | None = field(default=None, compare=False, repr=False)
    """The records that the store writes with it, as its command left them. None in events that were read from the journal."""


@dataclass(slots=True)
class Batch:
    """The records of one transaction."""

    events: list[JournalEvent] = field(default_factory=list)
    answers: list[CachedResponse] = field(default_factory=list)
    registered: dict[tuple[type, str | int], Registered] = field(default_factory=dict)
    """Records in their new state, by type and id. One that changes often is written once."""
    readings: list[tuple[str, Reading]] = field(default_factory=list)
    """This and the following: each with its session's id."""
    signed_values: list[tuple[str, SignedValue]] = field(default_factory=list)

    def __len__(self) -> int:
        return (
            len(self.events) + len(self.answers) + len(self.registered) + len(self.readings) + len(self.signed_values)
        )

    def register(self, record: Registered) -> None:
        """Add a record, in place of its former state."""
        self.registered[type(record), record.id_tag if isinstance(record, Card) else record.id] = record


@dataclass(slots=True)
class Recovered:
    """The content of a store when it was opened."""

    epoch: int
    """The epoch of this process: durable, and above every earlier one."""
    ver: int
    """The last event's ``ver``."""
    points: dict[str, Point]
    keys: list[str]
    """The idempotency keys with a stored response."""
    trips: list[Trip] = field(default_factory=list)
    """Trips that this node coordinates and that aren't finished."""
    stations: list[Station] = field(default_factory=list)
    cards: list[Card] = field(default_factory=list)
    sites: list[Site] = field(default_factory=list)
    allotments: list[Allotment] = field(default_factory=list)
    bill_number: int = 0
    """That of the last bill."""
    due_bills: list[DueBill] = field(default_factory=list)
    tariffs: list[TariffVersion] = field(default_factory=list)
    """The last version of each tariff, and the versions that the points, their bookings and these name."""
    groups: list[GroupVersion] = field(default_factory=list)
    """The last version of each."""
    invitations: dict[str, Invitation] = field(default_factory=dict)
    """Those that haven't expired, by id."""
    notices: list[DriverNotice] = field(default_factory=list)
    withdrawals: list[_Withdrawal] = field(default_factory=list)
    alerts: list[Alert] = field(default_factory=list)
    messages: list[WebhookMessage] = field(default_factory=list)
    """Oldest first."""
    company: Company | None = None
    erasures: list[Erasure] = field(default_factory=list)


class Store(Protocol):
    """Durable storage. One process uses a store at a time. Text is returned as it was given; it contains no NUL."""

    def open(self, now_ms: int) -> Recovered:
        """Open or create the store, raise the epoch durably, and return what is in force.

        Raises a ``StoreError`` if that fails; then nothing is left open or locked.
        """

    async def append(self, batch: Batch) -> None:
        """Write a batch durably: all of it or, on any error, nothing that a later ``open`` would return.

        Only one call at a time. Raises ``StoreError``; the store must not be used afterwards. Cancelling the wait
        doesn't undo the write.
        """

    async def find_answer(self, key: str) -> CachedResponse | None:
        """Return the durable response under an idempotency key."""

    async def find_reservation(self, reservation_id: str) -> Reservation | None:
        """Return the durable state of a reservation."""

    async def find_in_force(self, point_id: str) -> tuple[int, list[Reservation]]:
        """Return a point's ``seq`` and its reservations in force, sorted by time, in their durable state; 0 and none
        for an unknown point.
        """

    async def find_session(self, session_id: str) -> Session | None:
        """Return the durable state of a session."""

    async def find_transaction(self, station_id: str, transaction_id: str) -> Session | None:
        """Return the durable state of the session of a station's transaction; the last one if it has used an id again."""

    async def find_price(self, point_id: str, at_ms: int) -> tuple[int, str] | None:
        """Return what a point cost per kWh at a time, in the minor unit of the currency; None: there was no point."""

    async def find_readings(self, session_id: str) -> list[Reading]:
        """Return a session's durable readings, oldest first."""

    async def find_signed_values(self, session_id: str) -> list[SignedValue]:
        """Return a session's durable signed values, oldest first."""

    async def find_settings(self, point_id: str, at_ms: int) -> PointSpec | None:
        """Return a point's settings at a time. This and the next two are used only by a node that has tariffs."""

    async def list_tariff_versions(self, name: str, up_to: int, limit: int) -> list[TariffVersion]:
        """Return up to ``limit`` versions of a tariff with numbers up to ``up_to``, newest first."""

    async def find_group(self, name: str, at_ms: int) -> GroupVersion | None:
        """Return the version of a group that was in force at a time."""

    async def find_trip(self, trip_id: str) -> Trip | None:
        """Return the durable state of a trip that this node coordinates."""

    async def find_stops(self, trip_id: str) -> list[Reservation]:
        """Return the durable state of a trip's stops on this node's points, whoever coordinates it."""

    async def list_bookings(self, query: ReadBookings) -> list[DriverBooking]:
        """Return a driver's or point's durable bookings, newest first; of the same age, the highest id first."""

    async def list_bills(self, query: BillQuery) -> list[tuple[Bill, str | None]]:
        """Return a page of durable bills, each with the id of the one that has replaced it."""

    async def sum_bills(self, query: BillQuery) -> list[BillTotals]:
        """Return the totals of all durable bills that fit the query's filters, sorted by currency."""

    async def list_station_events(self, query: EventQuery) -> list[StationEvent]:
        """Return durable events of stations, newest first."""

    async def find_online_times(self, station_id: str) -> tuple[list[OnlineSpan], list[NodeRun]]:
        """Return when a station was connected, and when the node ran."""

    async def list_charges(self, query: ChargeQuery) -> tuple[list[Charge], list[ChargeTotals]]:
        """Return durable charges, among them the page that the query asks for, and totals that add up to all that fit."""

    async def read_figures(self, edges_ms: Sequence[int]) -> list[Figures]:
        """Return the figures of durable bills and points between each two of these ascending times."""

    async def list_drivers(self, query: DriverQuery, others: Collection[str]) -> list[str]:
        """Return a page of the names in durable bookings and bills, and of ``others``."""

    async def find_retention(self) -> RetentionState | None:
        """Return how far history is archived; None: it was never limited."""

    async def find_archived_readings(self, session_id: str) -> ArchivedReadings | None:
        """Return what is left of a session's readings, if they were archived."""

    async def find_old_period(self, query: PeriodQuery) -> Period | None:
        """Return the events of the next file of the archive, if it is due."""

    async def read_piece(self, first_ver: int, last_ver: int, rows_max: int) -> Piece:
        """Return the first of these events with their readings: about that many rows, but all of a session's."""

    async def list_old_station_events(self, after_id: int, until_ms: int, limit: int) -> Rows:
        """Return events of stations that last happened before a time, in order of id."""

    async def export_driver(
        self, driver_id: str, table: str, after: str | int | None, limit: int
    ) -> tuple[list[dict[str, Any]], str | int | None]:
        """Return some of a driver's rows in a table, and the key to go on after; None: there are no more."""

    async def find_person(self, erasure: Erasure) -> Person:
        """Return whom an unfinished erasure is about."""

    async def next_rewrite(self, person: Person, table: str, after: str | int | None, limit: int) -> Rewrite:
        """Return what takes a person out of up to ``limit`` rows of a table that follow a key."""

    async def wipe(self) -> bool:
        """Remove what is left of former rows in the store's files. Returns False if that must be tried again later."""

    async def read_journal(self, after_ver: int, limit: int) -> list[JournalEvent]:
        """Return up to ``limit`` events with ``ver`` above ``after_ver``, in order, without archived ones."""

    async def close(self) -> None:
        """Finish calls in progress and release the store. Later calls raise ``StoreError``."""


@statically_frozen
class Message:
    """A gossip message."""

    topic: str
    payload: bytes
    retain: bool = False


class BusListener(Protocol):
    """Receives the events of a bus, one at a time, on the event loop."""

    def will(self) -> Message:
        """Return the last will for the connection that is about to be made."""

    def on_connected(self) -> None:
        """The bus is connected. Retained messages follow."""

    def on_disconnected(self) -> None:
        """The bus is disconnected. Messages may have been lost."""

    def on_message(self, message: Message) -> None:
        """A message has arrived. Messages may be anybody's, in any order, and repeated."""


class Bus(Protocol):
    """Publish and subscribe for gossip: at-least-once delivery while connected, none otherwise."""

    async def start(self, listener: BusListener, subscriptions: Sequence[str]) -> None:
        """Begin to connect, and reconnect whenever necessary. Doesn't wait for the broker."""

    async def publish(self, *messages: Message) -> None:
        """Send messages to the broker in that order (QoS 1).

        Raises ``BusError`` unless the broker has confirmed all of them.
        """

    async def stop(self) -> None:
        """Disconnect in order, so that the last will isn't published. The listener isn't called after that."""


class Refused(StrEnum):
    """What a broker refuses."""

    LOGIN = "login"
    SUBSCRIPTION = "subscription"
    MESSAGES = "messages"
    """It acknowledges the node's messages, but doesn't deliver them."""


@statically_frozen
class BrokerRefusal:
    """What a broker refuses at present. ``detail`` has the reason or the topics, and never a user or password."""

    what: Refused
    detail: str


@runtime_checkable
class ReportsRefusals(Protocol):
    """An optional part of ``Bus``, for brokers with access control."""

    @property
    def refusal(self) -> BrokerRefusal | None:
        """What the broker refuses; None: nothing, as far as is known."""


class Peers(Protocol):
    """Requests to other nodes."""

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Answer:
        """Send a request to the node that owns its point, and return the response, whatever its status.

        Waits for ``timeout_ms``; the owner gets a slightly shorter deadline, so that its response still arrives in
        time. Raises ``PeerUnreachable`` if the peer certainly did not act, ``PeerTimeout`` if it may have.
        """

    async def close(self) -> None:
        """Close all connections."""
