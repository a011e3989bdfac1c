"""Charging stations that connect by OCPP, and the cards that drivers show them."""

from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Annotated

from nodes.domain.fields import IN_MEMORY, INTERNAL, Layout, Millis, PointId, Value
from nodes.domain.stations.ocmf import SignedValue

STATION_ID_PATTERN = r"^[!-.0-~À-ɏ]([ -.0-~À-ɏ]{0,46}[!-.0-~À-ɏ])?$"
"""Up to 48 characters of printable ASCII or Latin letters, without a slash, and with spaces only inside. OCPP 2.0.1 allows less
(part 4, 3.1.1), but 1.6 anything that is percent-encoded.
"""
ID_TAG_PATTERN = r"^[!-~]([ -~]{0,34}[!-~])?$"
"""Printable ASCII with spaces only inside: up to 20 characters in OCPP 1.6, 36 in 2.0.1."""
StationId = Annotated[str, Value("identity of the station", "CP1", pattern=STATION_ID_PATTERN)]
IdTag = Annotated[
    str, Value("a card's or app's identifier; upper and lower case are the same", "04A1B2C3", pattern=ID_TAG_PATTERN)
]


class Registration(StrEnum):
    """Whether a station may charge, as the operator decides: ``RegistrationStatus`` of OCPP."""

    ACCEPTED = "ACCEPTED"
    PENDING = "PENDING"
    REJECTED = "REJECTED"


class CardStatus(StrEnum):
    """Whether a card may charge: ``AuthorizationStatus`` of OCPP 1.6."""

    ACCEPTED = "ACCEPTED"
    BLOCKED = "BLOCKED"
    EXPIRED = "EXPIRED"
    INVALID = "INVALID"
    CONCURRENT_TX = "CONCURRENT_TX"
    """It is charging elsewhere. Never stored."""


@dataclass(frozen=True, slots=True)
class ConnectorPoint:
    """The charging point that a connector is. In OCPP 2.0.1 the number is the EVSE's."""

    connector: int
    point_id: PointId


@dataclass(frozen=True, slots=True, kw_only=True)
class PendingTransaction:
    """What a station has reported of a transaction that has no session yet, because its point or its card isn't known.

    Stations of OCPP 2.0.1 name each of them once, in any order.
    """

    id: str
    began_ms: int
    connector: int | None = None
    id_tag: str | None = None
    refused_driver: str | None = None
    """Set if that card was refused: who pays if the station charges nevertheless."""
    readings: tuple[tuple[int, int], ...] = ()
    """Times and registers in Wh, in order."""
    next_seq_no: int | None = None
    """The first event after the start that is missing; None: the start is."""
    ended_ms: int | None = None
    reason: str | None = None
    signed: tuple[SignedValue, ...] = ()


class UnassignedCause(StrEnum):
    """Why what a station has reported is not billed."""

    NO_CHARGE = "no-charge"
    """No charge was running at its connector, or none fits it beyond doubt."""
    AFTER_END = "after-end"
    """It names a charge that was over."""
    NO_POINT = "no-point"
    """Its connector has no charging point."""
    NO_STOP = "no-stop"
    """A charge's stop never came, and the register of the connector's next start is above its last reading."""
    NOT_ACCEPTED = "not-accepted"
    """The station may not begin charges."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnassignedReport:
    """Readings or a stop that fit no charge. They are kept for the operator, and not billed."""

    number: Annotated[int, Value("counts the station's entries", 1)]
    cause: UnassignedCause
    connector: int | None = None
    transaction_id: Annotated[str | None, Value("as the station wrote it", "-1")] = None
    id_tag: Annotated[str | None, Value("the card that it names", "04A1B2C3")] = None
    first_ms: Millis
    last_ms: Millis
    first_wh: Annotated[
        int | None,
        Value("the register up to which a bill counts, or else at its first reading", 1_211_500),
    ] = None
    last_wh: Annotated[int | None, Value("the register at its last reading", 1_213_000)] = None
    stop_reason: Annotated[str | None, Value("if it is a stop: why, in OCPP's word", "Local")] = None
    bill_id: Annotated[str | None, INTERNAL] = None
    """Set once an operator has assigned it. It is kept, so that a repeated report isn't billed again."""

    @property
    def energy_wh(self) -> int | None:
        """How far the register has risen; None: it shows no rise."""
        if self.first_wh is None or self.last_wh is None or self.last_wh <= self.first_wh:
            return None
        return self.last_wh - self.first_wh


@dataclass(frozen=True, slots=True, kw_only=True)
class AppTag:
    """An identifier that a station was given in place of a driver's card, for one reservation or start."""

    id_tag: str
    driver_id: str
    point_id: PointId
    reservation_id: str
    started_ms: int | None = None
    """When the station was first told to start with it; None: it only keeps the connector for it."""
    transaction_id: str | None = None
    """The transaction that it has begun."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Station:
    """A charging station that the node knows."""

    id: StationId
    registration: Registration = Registration.PENDING
    connectors: tuple[ConnectorPoint, ...] = ()
    protocol: str | None = None
    vendor: str | None = None
    model: str | None = None
    serial: str | None = None
    firmware: str | None = None
    password_hash: Annotated[str | None, INTERNAL] = None
    next_password_hash: Annotated[str | None, INTERNAL] = None
    """Hash of a new password that the station may already use. Until it does, the old one is valid; without one, none is
    needed.
    """
    last_seen_ms: Millis | None = None
    created_ms: Millis
    certificate_name: Annotated[str | None, Layout(since=5)] = None
    """Common name of the client certificate that it must present (security profile 3). Then no password is accepted."""
    pending: Annotated[tuple[PendingTransaction, ...], Layout(is_public=False, since=5)] = ()
    """Oldest first."""
    inoperative: Annotated[tuple[int, ...], Layout(is_public=False, since=5)] = ()
    """Connectors that the node may have switched off for maintenance. Stations keep that until they are told otherwise."""
    lenient: Annotated[bool, Layout(since=6)] = False
    """Whether its messages are accepted although they violate the standard, as far as their meaning is clear."""
    unassigned: Annotated[tuple[UnassignedReport, ...], Layout(is_public=False, since=7)] = ()
    """Oldest first."""
    app_tags: Annotated[tuple[AppTag, ...], Layout(is_public=False, since=7)] = ()
    """Those of each point oldest first."""
    meter_keys: Annotated[tuple[str, ...], Layout(is_public=False, is_nullable=True, since=9)] = ()
    """Public keys of its meters, as the operator has set them: DER in hexadecimal."""
    withdrawal: Annotated[int, Layout(is_public=False, since=10)] = 0
    """The number of the last withdrawal of a card that it has carried out."""
    shown_after: Annotated[tuple[str, ...], Layout(is_public=False, is_nullable=True, since=12)] = ()
    """Starts by app that were called off, and whose driver has shown a card here since: the ids of their sessions."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""

    def point_of(self, connector: int) -> str | None:
        """Return the point that a connector is."""
        return next((each.point_id for each in self.connectors if each.connector == connector), None)


@dataclass(frozen=True, slots=True)
class CardDeletion:
    """When a card was deleted, and whose it was until then."""

    at_ms: Millis
    driver_id: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Card:
    """An identifier with which a driver charges: an RFID card, or one that the node made for its app."""

    id_tag: Annotated[IdTag, Layout(column="id")]
    """In upper case."""
    driver_id: str
    status: CardStatus = CardStatus.ACCEPTED
    expires_ms: Millis | None = None
    parent: str | None = None
    """The group that it belongs to: cards of one group may stop one another's sessions, and use its reservations.
    As the operator wrote it, because some stations compare it with regard to case."""
    is_app: Annotated[bool, INTERNAL] = False
    """Whether the node made it, for a driver who has no card. Only earlier versions stored such cards: see ``AppTag``."""
    created_ms: Annotated[Millis, INTERNAL]
    is_deleted: Annotated[bool, Layout(is_public=False, since=5)] = False
    """The row of a deleted card stays, for its ``deletions``."""
    deletions: Annotated[tuple[CardDeletion, ...], Layout(is_public=False, since=5)] = ()
    """Oldest first. A station that was offline may still report charges from before them."""

    concurrent: Annotated[bool, Layout(since=6)] = False
    """Whether it may charge at several points at once, as the identifier of stations that start without a card must."""

    def at(self, now_ms: int) -> "Card":
        """Return the card as it is at that time: it may have expired."""
        is_over = self.expires_ms is not None and self.expires_ms <= now_ms and self.status is CardStatus.ACCEPTED
        return replace(self, status=CardStatus.EXPIRED) if is_over else self


@dataclass(frozen=True, slots=True, kw_only=True)
class Withdrawal:
    """A card that may no longer charge, and that stations must not keep."""

    id: IdTag
    number: int
    """Counts the node's withdrawals. 0: no station has to be told."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


def canonical_tag(id_tag: str) -> str:
    """Return an identifier as it is stored: OCPP compares without regard to case. Some readers pad it."""
    return id_tag.strip().strip("\0 ").upper()
