"""Charging stations that connect by OCPP, and the cards that drivers present at stations."""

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
IdTag = Annotated[str, Value("identifier of a card or an app; not case-sensitive", "04A1B2C3", pattern=ID_TAG_PATTERN)]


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
    """The card is charging elsewhere. This status is never stored."""


@dataclass(frozen=True, slots=True)
class ConnectorPoint:
    """The mapping of a station's connector to a charging point. In OCPP 2.0.1, ``connector`` is the EVSE's number."""

    connector: int
    point_id: PointId


@dataclass(frozen=True, slots=True, kw_only=True)
class PendingTransaction:
    """A station's reports of a transaction that has no session yet, because its point or its card isn't known.

    Stations of OCPP 2.0.1 name the point and the card once each, in any order.
    """

    id: str
    began_ms: int
    connector: int | None = None
    id_tag: str | None = None
    refused_driver: str | None = None
    """The driver who pays if the station charges although the card was refused. Set only for a refused card."""
    readings: tuple[tuple[int, int], ...] = ()
    """Times and registers in Wh, in order."""
    next_seq_no: int | None = None
    """Sequence number of the first missing event after the start. None: the start itself is missing."""
    ended_ms: int | None = None
    reason: str | None = None
    signed: tuple[SignedValue, ...] = ()


class UnassignedCause(StrEnum):
    """The reason why a station's report is not billed."""

    NO_CHARGE = "no-charge"
    """No charge was running at the report's connector, or no charge fits the report beyond doubt."""
    AFTER_END = "after-end"
    """The report names a charge that had ended."""
    NO_POINT = "no-point"
    """The report's connector has no charging point."""
    NO_STOP = "no-stop"
    """A charge's stop never came, and the register of the connector's next start is above its last reading."""
    NOT_ACCEPTED = "not-accepted"
    """The station may not begin charges."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnassignedReport:
    """Readings or a stop that fit no charge. They are kept for the operator, and not billed."""

    number: Annotated[int, Value("the report's sequence number at the station", 1)]
    cause: UnassignedCause
    connector: int | None = None
    transaction_id: Annotated[str | None, Value("the transaction's id, as the station sent it", "-1")] = None
    id_tag: Annotated[str | None, Value("the card that the report names", "04A1B2C3")] = None
    first_ms: Millis
    last_ms: Millis
    first_wh: Annotated[
        int | None,
        Value(
            "the meter's running total at which the unbilled energy begins, in Wh: the total up to which "
            "a bill counts, or else the report's first reading",
            1_211_500,
        ),
    ] = None
    last_wh: Annotated[
        int | None, Value("the meter's running total at the report's last reading, in Wh", 1_213_000)
    ] = None
    stop_reason: Annotated[str | None, Value("if the report is a stop: the reason, as OCPP names it", "Local")] = None
    bill_id: Annotated[str | None, INTERNAL] = None
    """The bill, once an operator has assigned the report.

    The report is kept, so that a repetition isn't billed again.
    """

    @property
    def energy_wh(self) -> int | None:
        """The rise of the register, or None if the report shows no rise."""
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
    """When the station was first told to start with this tag.

    None: the station only holds the connector for the tag.
    """
    transaction_id: str | None = None
    """The transaction that was begun with this tag."""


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
    """Hash of a new password that the station may already use.

    Until the station uses the new password, the old password stays valid. If there is no old password, none is needed
    until then.
    """
    last_seen_ms: Millis | None = None
    created_ms: Millis
    certificate_name: Annotated[str | None, Layout(since=5)] = None
    """Common name of the client certificate that the station must present (security profile 3).

    If a name is set, no password is accepted.
    """
    pending: Annotated[tuple[PendingTransaction, ...], Layout(is_public=False, since=5)] = ()
    """The transactions that have no session yet, oldest first."""
    inoperative: Annotated[tuple[int, ...], Layout(is_public=False, since=5)] = ()
    """Connectors that the node may have switched off for maintenance. Stations keep them off until told otherwise."""
    lenient: Annotated[bool, Layout(since=6)] = False
    """Whether the station's messages are accepted although they violate the standard, as far as their meaning is
    clear.
    """
    unassigned: Annotated[tuple[UnassignedReport, ...], Layout(is_public=False, since=7)] = ()
    """The reports that fit no charge, oldest first."""
    app_tags: Annotated[tuple[AppTag, ...], Layout(is_public=False, since=7)] = ()
    """The app tags that the station was given, oldest first for each point."""
    meter_keys: Annotated[tuple[str, ...], Layout(is_public=False, is_nullable=True, since=9)] = ()
    """Public keys of the station's meters, as the operator has set them: DER in hexadecimal."""
    withdrawal: Annotated[int, Layout(is_public=False, since=10)] = 0
    """The number of the last card withdrawal that the station has carried out."""
    shown_after: Annotated[tuple[str, ...], Layout(is_public=False, is_nullable=True, since=12)] = ()
    """Ids of the sessions whose start by app was called off, and whose driver has presented a card here since."""
    clock_shift_ms: Annotated[int | None, Layout(is_public=False, since=26)] = None
    """How far the station's clock was measured to be behind; negative if it is ahead. None: no error is known."""
    suspected_lag_ms: Annotated[int | None, Layout(is_public=False, since=27)] = None
    """An error that the station's clock has had since it was last seen to be right, such as the shift before a boot."""
    without_credentials: Annotated[bool, Layout(since=29)] = False
    """Whether an operator has chosen that the station needs neither a password nor a certificate."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""

    @property
    def has_credentials(self) -> bool:
        """Whether the station must present a password or a certificate."""
        return self.password_hash is not None or self.certificate_name is not None

    @property
    def is_open(self) -> bool:
        """Whether anybody can connect in the station's name, and charge."""
        return self.registration is Registration.ACCEPTED and not self.has_credentials

    def point_of(self, connector: int) -> str | None:
        """Return the id of the point that a connector is mapped to, or None."""
        return next((mapping.point_id for mapping in self.connectors if mapping.connector == connector), None)


@dataclass(frozen=True, slots=True)
class CardDeletion:
    """The time at which a card was deleted, and the driver who held the card until then."""

    at_ms: Millis
    driver_id: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Card:
    """An identifier with which a driver charges: an RFID card, or a virtual card that the node made for the app."""

    id_tag: Annotated[IdTag, Layout(column="id")]
    """The card's identifier, in upper case."""
    driver_id: str
    status: CardStatus = CardStatus.ACCEPTED
    expires_ms: Millis | None = None
    parent: str | None = None
    """The card's group. Cards of one group may stop one another's sessions, and use the group's reservations.

    The name is kept as the operator wrote it, because some stations compare it case-sensitively.
    """
    is_app: Annotated[bool, INTERNAL] = False
    """Whether the node made the card, for a driver without a card.

    Only earlier versions stored these: see ``AppTag``.
    """
    created_ms: Annotated[Millis, INTERNAL]
    is_deleted: Annotated[bool, Layout(is_public=False, since=5)] = False
    """Whether the card is deleted. The row of a deleted card stays, for its ``deletions``."""
    deletions: Annotated[tuple[CardDeletion, ...], Layout(is_public=False, since=5)] = ()
    """The card's deletions, oldest first.

    A station that was offline may still report charges from before a deletion.
    """

    concurrent: Annotated[bool, Layout(since=6)] = False
    """Whether the card may charge at several points at once.

    The identifier of stations that start without a card needs this.
    """

    @property
    def id(self) -> str:
        """The card's key in the store."""
        return self.id_tag

    def at(self, now_ms: int) -> Card:
        """Return the card with its status at ``now_ms``, by when the card may have expired."""
        is_over = self.expires_ms is not None and self.expires_ms <= now_ms and self.status is CardStatus.ACCEPTED
        return replace(self, status=CardStatus.EXPIRED) if is_over else self


@dataclass(frozen=True, slots=True, kw_only=True)
class Withdrawal:
    """A card that may no longer charge, and that stations must not keep."""

    id: IdTag
    number: int
    """The withdrawal's serial number at the node. 0: no station has to be told."""
    is_deleted: Annotated[bool, IN_MEMORY] = False
    """Makes the store delete the row."""


def canonical_tag(id_tag: str) -> str:
    """Return an identifier as it is stored: OCPP compares without regard to case. Some readers pad it."""
    return id_tag.strip().strip("\0 ").upper()
