"""A station's persistent memory, and the true record of the station's transactions."""

from collections import deque
from dataclasses import dataclass, field

from sim.city.charger.configuration import Configuration
from sim.city.charger.energy import Conduct
from sim.city.charger.limits import VOLTAGE_V, Profile
from sim.records.history import Json


@dataclass(slots=True)
class Charge:
    """The true record of a transaction, whatever the central system was told. For audits of simulations."""

    transaction: str
    """The station's key of the transaction; in 2.0.1 also the transaction's id."""
    connector_id: int
    card: str
    start_ms: int
    start_wh: int
    """The register of the connector's meter at the start."""
    end_ms: int | None = None
    end_wh: int | None = None
    reason: str | None = None
    """The stop reason, in the words of 1.6."""
    remote_id: int | None = None
    """The central system's id of the transaction (1.6), once the response to the start has arrived."""
    is_forgotten: bool = False
    """Whether the station lost its memory before the transaction was fully reported."""
    has_no_stop: bool = False
    """Whether the firmware never reports the transaction's end."""
    unanswered_stop: str | None = None
    """Id of the stop message, if the firmware sent the message once and didn't wait for the response."""
    first_sample_wh: int | None = None
    """The register at the first reading reported during the transaction."""
    last_sample_wh: int | None = None
    is_end_shown: bool = False
    """Whether a later reading outside a transaction has reported the closing register."""
    stop_requests: int = 0
    """How often the central system has asked to stop the running transaction."""
    is_confirmed: bool = False
    """Whether the central system has answered the stop message without an error."""
    full_ms: int | None = None
    """The time since which the vehicle has been full and has asked for no power."""
    told_cost: float | None = None
    """The last cost that the central system has named (2.0.1)."""
    left_ms: int | None = None
    """When the vehicle was unplugged."""
    behind_ms: int = 0
    """How much too early the reported start time is."""


@dataclass(frozen=True, slots=True)
class Reading:
    """A reading of a connector's meter."""

    time_ms: int
    register_wh: int
    power_w: int
    offered_w: int
    soc: int | None
    context: str = "Sample.Periodic"
    phases: int = 3
    """Number of phases on which the power flows."""
    voltage_v: int = VOLTAGE_V


@dataclass(frozen=True, slots=True)
class Authorization:
    """The authorization of a card: status, group and expiry."""

    status: str
    """``Accepted``, or the reason for the refusal."""
    parent: str | None = None
    """The group of the card. A card may end the transactions and use the reservations of other cards in the group."""
    expires_ms: int | None = None


@dataclass(slots=True)
class Transaction:
    """A transaction in the station's memory."""

    charge: Charge
    parent: str | None
    readings: list[Reading]
    """Readings for the transaction's stop message: the opening reading, periodic readings, and the closing reading."""
    reservation_id: int | None = None
    remote_start_id: int | None = None
    """Id of the request that started the transaction (2.0.1)."""
    sequence: int = 0
    """Sequence number of the transaction's next message (2.0.1)."""
    state: str | None = None
    """The connector's last reported status."""
    is_blocked: bool = False
    """Whether the central system has refused the card, and the station only stops giving energy."""
    stop_card: str | None = None
    """The card that has ended the transaction."""
    number: int = 0
    """The transaction's number among the station's transactions, from 1."""
    is_refused: bool = False
    """Whether the central system has refused the transaction's card."""
    is_stopped_twice: bool = False
    """Whether the firmware has reported the transaction's end a second time."""
    signal: tuple[int, Conduct] | None = None
    """The last ``Connector.usable_w`` and ``conduct`` signalled to the vehicle, which follows after the reaction
    time.
    """
    was_paused: bool = False
    """Whether a profile has interrupted the transaction's current."""
    is_asleep: bool = False
    """Whether the vehicle no longer reacts to an offer."""

    @property
    def key(self) -> str:
        """The station's own key."""
        return self.charge.transaction


@dataclass(frozen=True, slots=True)
class Reservation:
    """A reservation by ``ReserveNow``."""

    id: int
    connector_id: int
    """The reserved connector; 0 means any connector."""
    card: str
    parent: str | None
    expires_ms: int


@dataclass(slots=True)
class StoredMessage:
    """A message about a transaction, kept until the central system has answered."""

    serial: int
    """Position in the order of all messages."""
    action: str
    payload: Json
    transaction: Transaction | None
    attempts: int = 0
    """How often the central system has answered the message with an error."""
    is_stray: bool = False
    """Whether the firmware created the message after the transaction's stop, so that the transaction is complete
    without the message.
    """
    is_broken: bool = False
    """Whether the firmware sends the message as invalid JSON the next time."""


@dataclass(slots=True)
class Memory:
    """The state that a station keeps through a loss of power."""

    configuration: Configuration
    messages: deque[StoredMessage] = field(default_factory=deque)
    transactions: dict[int, Transaction] = field(default_factory=dict)
    """Open transactions, by connector."""
    reservations: dict[int, Reservation] = field(default_factory=dict)
    profiles: list[Profile] = field(default_factory=list)
    list_version: int = 0
    local_list: dict[str, Authorization] = field(default_factory=dict)
    cache: dict[str, Authorization] = field(default_factory=dict)
    inoperative: set[int] = field(default_factory=set)
    """Connectors that the central system has taken out of service; 0 is the station."""
    accepted_profiles: list[Profile] = field(default_factory=list)
    """The profiles that the station would have if none were ever lost. For audits of simulations."""

    def forget(self) -> None:
        """Lose everything but the configuration."""
        unsent = [message.transaction for message in self.messages if not message.is_stray]
        for transaction in (*unsent, *self.transactions.values()):
            if transaction is not None:
                transaction.charge.is_forgotten = True
        for kept in (self.messages, self.transactions, self.reservations, self.profiles, self.local_list, self.cache):
            kept.clear()
        self.inoperative.clear()
        self.list_version = 0
