"""Ports: what a node needs from its environment. Only their adapters use ``time``, ``random``, ``sleep``, sockets or
files.

Each port has a live adapter (``nodes.util.clocks``, ``nodes.store``, ``nodes.cluster.gossip.mqtt``,
``nodes.cluster.peers``) and a simulated one. One contract suite (``tests/nodes/contracts``) runs over every adapter.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, TypeVar, TypeVarTuple, runtime_checkable

from nodes.domain.alerts import Alert, WebhookMessage
from nodes.domain.billing.bill import Bill, DueBill
from nodes.domain.cluster import Refused
from nodes.domain.drivers import DriverNotice, Invitation
from nodes.domain.events import Event
from nodes.domain.frozen import statically_frozen
from nodes.domain.history.erasure import Erasure, Rewrite
from nodes.domain.history.retention import ArchivedReadings, Removal, RetentionState
from nodes.domain.mail import Contact, SentMail
from nodes.domain.ocpi import Party, PartySession, Pass, PublishedLocation, PushedToken
from nodes.domain.partners.agreement import Partner
from nodes.domain.partners.bills import PartnerBill
from nodes.domain.partners.contract import Authorization, Contract, GuestCard
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.sites.allotment import Allotment
from nodes.domain.sites.site import Site
from nodes.domain.stations.history import NodeRun, OnlineSpan, StationEvent
from nodes.domain.stations.ocmf import SignedValue
from nodes.domain.stations.readings import Reading
from nodes.domain.stations.station import Card, Station, Withdrawal
from nodes.domain.tariffs.catalog import Catalog, Company, GroupVersion, TariffVersion
from nodes.domain.trips.trip import Trip, TripEvent
from nodes.domain.waiting.entry import WaitingEntry
from nodes.requests.request import Request
from nodes.responses.answer import Answer, CachedResponse

if TYPE_CHECKING:
    from sqlalchemy import Connection

T = TypeVar("T")
Ts = TypeVarTuple("Ts")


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

    A laboratory may run civil time faster than process time; otherwise both run at the same speed. A clock says so
    with the optional attribute ``runs_in_process_time``, and a node then bills no time that civil time has skipped.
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
    | Withdrawal
    | Alert
    | WebhookMessage
    | Contact
    | SentMail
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
    | Partner
    | Contract
    | Authorization
    | GuestCard
    | PartnerBill
    | WaitingEntry
    | Party
    | PushedToken
    | Pass
    | PartySession
    | PublishedLocation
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


@dataclass(frozen=True, slots=True)
class Start:
    """What a feature gets to load its state with, when the store is opened."""

    connection: "Connection"
    now_ms: int
    points: dict[str, Point]


Loader = Callable[[Start], object]
"""Returns what a feature keeps in memory: ``load`` of its module ``queries``."""
Query = Callable[["Connection", *Ts], T]
"""A blocking function that reads durable records."""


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
    catalog: Catalog
    """The last version of each tariff and group, and the versions that the points, their bookings and these name."""
    loaded: dict[Loader, Any]
    """The result of each loader."""


class Store(Protocol):
    """Durable storage. One process uses a store at a time. Text is returned as it was given; it contains no NUL.

    Every read may raise ``StoreUnreadable``, and may be repeated then. Any other ``StoreError`` ends the node.
    """

    def open(self, now_ms: int, loaders: Sequence[Loader]) -> Recovered:
        """Open or create the store, raise the epoch durably, and return what is in force. The loaders run in the
        transaction that reads the points.

        Raises a ``StoreError`` if that fails; then nothing is left open or locked.
        """

    async def append(self, batch: Batch) -> None:
        """Write a batch durably: all of it or, on any error, nothing that a later ``open`` would return.

        Only one call at a time. Raises ``StoreError``; the store must not be used afterwards. Cancelling the wait
        doesn't undo the write.
        """

    async def read(self, query: Query[*Ts, T], *arguments: *Ts) -> T:
        """Run a query without blocking the event loop."""

    async def read_long(self, query: Query[*Ts, T], *arguments: *Ts) -> T:
        """Run a query that may take long, so that it doesn't hold up those of reservations."""

    async def wipe(self) -> bool:
        """Remove what is left of former rows in the store's files. Returns False if that must be tried again later."""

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


@runtime_checkable
class Resubscribes(Protocol):
    """An optional part of ``Bus``: subscriptions that change while it runs."""

    async def set_subscriptions(self, subscriptions: Sequence[str]) -> None:
        """Replace the topic filters of ``start``. Returns when the broker has them, or at once if there is no connection."""


class Peers(Protocol):
    """Requests to other nodes."""

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Answer:
        """Send a request to the node that owns its point, and return the response, whatever its status.

        Waits for ``timeout_ms``; the owner gets a slightly shorter deadline, so that its response still arrives in
        time. Raises ``PeerUnreachable`` if the peer certainly did not act, ``PeerTimeout`` if it may have.
        """

    async def close(self) -> None:
        """Close all connections."""


class Outcome(NamedTuple):
    """The result of one attempt to deliver a webhook."""

    status: int | None
    """Of HTTP; None: there was no response."""
    error: str | None = None
    """None: it was delivered."""
    retry_after_s: int = 0


class Receiver(Protocol):
    """An address that gets webhooks."""

    key: str
    """The same for the same address."""
    name: str
    """For people; without what may be a secret."""

    async def post(self, message_id: str, body: str) -> Outcome:
        """Sign and send a message, once and within a limited time."""


class Letter(NamedTuple):
    """A mail to one recipient, as plain text."""

    key: str
    """The same in every attempt; its ``Message-ID`` derives from this."""
    kind: str
    to: str
    subject: str
    text: str


class MailFailure(NamedTuple):
    """Why a mail wasn't accepted. ``text`` is for people, and has no password."""

    text: str
    is_of_server: bool = True
    """Whether other mails would fail, too."""
    is_final: bool = False
    """Whether the recipient or the content is refused for good."""


class Mailer(Protocol):
    """A server that delivers mail."""

    async def send(self, letter: Letter) -> MailFailure | None:
        """Hand a mail over, once and within a limited time."""


class WebRequest(NamedTuple):
    """A request to another company's server."""

    method: str
    url: str
    """Encoded already."""
    headers: Mapping[str, str]
    body: bytes | None
    timeout_s: float
    bytes_max: int = 0
    """No more of the response's body is read."""


class WebResponse(NamedTuple):
    """A response. Without a ``status`` there was none, and ``error`` says why. That text quotes no address."""

    status: int | None = None
    body: bytes = b""
    retry_after_s: int = 0
    error: str = ""
    link: str = ""
    """The header ``Link``."""
    total_count: str = ""
    """The header ``X-Total-Count``."""


class Web(Protocol):
    """Other companies' servers."""

    async def request(self, asked: WebRequest) -> WebResponse:
        """Send a request. No redirect is followed."""

    async def close(self) -> None:
        """Close the connections."""
