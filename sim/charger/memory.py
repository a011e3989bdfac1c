"""What a station remembers, and what really happened at it."""

from collections import deque
from dataclasses import dataclass, field
from typing import Any

from sim.charger.configuration import Configuration
from sim.charger.energy import Conduct
from sim.charger.limits import VOLTAGE_V, Profile

Json = dict[str, Any]


@dataclass(slots=True)
class Charge:
    """What really happened in a transaction, whatever the central system was told. For audits of simulations."""

    transaction: str
    """The station's key of the transaction; in 2.0.1 also its id."""
    connector_id: int
    card: str
    start_ms: int
    start_wh: int
    """The register of the connector's meter."""
    end_ms: int | None = None
    end_wh: int | None = None
    reason: str | None = None
    """Why it ended, as in 1.6."""
    remote_id: int | None = None
    """The central system's id (1.6), if its response has arrived."""
    is_forgotten: bool = False
    """Whether the station lost its memory before it had reported everything."""
    has_no_stop: bool = False
    """Whether the firmware never reports its end."""
    unanswered_stop: str | None = None
    """Message id of its stop, if the firmware sent that once and didn't wait for the response."""
    first_sample_wh: int | None = None
    """The register at the first reading that was reported while it ran."""
    last_sample_wh: int | None = None
    is_end_shown: bool = False
    """Whether a reading without a transaction has reported the register of its end."""
    stop_requests: int = 0
    """How often the central system has asked to stop it while it ran."""
    is_confirmed: bool = False
    """Whether the central system has answered the message about its end, and not with an error."""
    full_ms: int | None = None
    """Since when the vehicle has asked for nothing, because it is full."""
    told_cost: float | None = None
    """The last cost that the central system has named (2.0.1)."""
    left_ms: int | None = None
    """When the vehicle was unplugged."""
    behind_ms: int = 0
    """By how much the time that was reported for its start is too early."""


@dataclass(frozen=True, slots=True)
class Reading:
    """What a connector's meter shows."""

    time_ms: int
    register_wh: int
    power_w: int
    offered_w: int
    soc: int | None
    context: str = "Sample.Periodic"
    phases: int = 3
    """On how many the power flows."""
    voltage_v: int = VOLTAGE_V


@dataclass(frozen=True, slots=True)
class Authorization:
    """What is known about a card."""

    status: str
    """``Accepted``, or why not."""
    parent: str | None = None
    """The group of the card. A card may end and use what another card of its group has started or reserved."""
    expires_ms: int | None = None


@dataclass(slots=True)
class Transaction:
    """A transaction in the station's memory."""

    charge: Charge
    parent: str | None
    readings: list[Reading]
    """Readings for the end of the transaction: the first one, periodic ones, the last one."""
    reservation_id: int | None = None
    remote_start_id: int | None = None
    """Id of the request that started it (2.0.1)."""
    sequence: int = 0
    """Number of its next message (2.0.1)."""
    state: str | None = None
    """Status of the connector when it was last reported."""
    is_blocked: bool = False
    """Whether the central system has refused the card, and the station only stops giving energy."""
    stop_card: str | None = None
    """The card that has ended it."""
    number: int = 0
    """Its place among the station's transactions, from 1."""
    is_refused: bool = False
    """Whether the central system has refused its card."""
    is_stopped_twice: bool = False
    """Whether the firmware has reported its end a second time."""
    signal: tuple[int, Conduct] | None = None
    """The last ``Connector.usable_w`` and ``conduct`` that the vehicle was told, and follows after its reaction time."""
    was_paused: bool = False
    """Whether a profile has interrupted its current."""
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
    """0: any connector."""
    card: str
    parent: str | None
    expires_ms: int


@dataclass(slots=True)
class StoredMessage:
    """A message about a transaction, which is kept until the central system has answered it."""

    serial: int
    """Order among all messages."""
    action: str
    payload: Json
    transaction: Transaction | None
    attempts: int = 0
    """How often the central system has answered it with an error."""
    is_stray: bool = False
    """Whether the firmware made it after the transaction's stop, so that the transaction is complete without it."""
    is_broken: bool = False
    """Whether the firmware sends it as invalid JSON the next time."""


@dataclass(slots=True)
class Memory:
    """What a station keeps when it has no power."""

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
    """What ``profiles`` would be if the station never lost any. For audits of simulations."""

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
