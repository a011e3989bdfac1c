"""What stations report, independent of the OCPP version. ``nodes.ocpp.v16`` and ``nodes.ocpp.v201`` translate."""

import hashlib
from collections.abc import Callable, Mapping
from enum import Enum
from typing import Protocol

from nodes.domain.frozen import statically_frozen
from nodes.domain.stations.ocmf import SignedValue
from nodes.domain.stations.readings import Reading
from nodes.domain.stations.station import Card, CardStatus, Registration
from nodes.ocpp.schemas import Json, Version
from nodes.ocpp.times import time_text

Call = tuple[str, Json]
"""Action and payload."""
ACCEPTING = ("Accepted", "Scheduled", "RebootRequired")
"""Statuses with which a station accepts a call."""


@statically_frozen
class Boot:
    """The station has started, or wants to be registered."""

    vendor: str
    model: str
    serial: str | None
    firmware: str | None


@statically_frozen
class Heartbeat:
    """The station signals that it is alive, and asks for the time."""


@statically_frozen
class StatusReport:
    """The state of a connector."""

    connector: int
    """The connector's number. 0: the whole station."""
    status: str
    """The status as OCPP names it."""
    fault: str | None
    """Description of the fault. None: the connector isn't faulty."""
    plug: int = 0
    """In OCPP 2.0.1, where ``connector`` is an EVSE, the number of the EVSE's plug. 0: all plugs."""
    at_ms: int | None = None
    """The time of the status. None: the station gave no readable time."""
    has_error: bool = False
    """In OCPP 1.6, whether the report has an error code. Any status may have one."""


@statically_frozen
class Authorize:
    """A card was shown, and no transaction has begun yet."""

    id_tag: str


class Phase(Enum):
    """The part of a transaction that a report is about."""

    STARTED = "started"
    UPDATED = "updated"
    ENDED = "ended"


class CardUse(Enum):
    """Why a report names a card, or none."""

    SHOWN = "shown"
    """The card was shown at the station, to begin a charge."""
    REMOTE = "remote"
    """The central system has sent the card, to begin a charge."""
    STOPS = "stops"
    NOT_NEEDED = "not needed"
    """The report names no card, and says that the station charges without a card (``NoAuthorization``)."""


@statically_frozen
class TransactionReport:
    """A report that a transaction has begun, goes on, or has ended."""

    phase: Phase
    transaction_id: str | None
    """The transaction's id.

    None for a start of OCPP 1.6, where the central system assigns the id, and for readings of a connector.
    """
    connector: int | None
    id_tag: str | None
    at_ms: int
    readings: tuple[tuple[int, int], ...]
    """Pairs of a time and the energy register in Wh."""
    reason: str | None = None
    """The reason why the transaction ended."""
    wording: str = ""
    """For a start in OCPP 1.6, the message's values verbatim. A repeated message has the same wording."""
    seq_no: int | None = None
    """The event's sequence number.

    None in OCPP 1.6, where a transaction has one card and one connector from its start.
    """
    card_use: CardUse | None = None
    """Why the report names a card, or none. None: the report doesn't say."""
    has_first_reading: bool = False
    """Whether the station says that its earliest reading is that of the transaction's beginning."""
    stop_wh: int | None = None
    """For an end, the register that the station gives as the final reading. The other readings are samples."""
    is_suspended_by_car: bool = False
    """In OCPP 2.0.1, whether the car draws no power although it is allowed to. In 1.6 that is a connector's state."""
    samples: tuple[Reading, ...] = ()
    """Samples of power, current and state of charge. They aren't billed."""
    signed: tuple[SignedValue, ...] = ()
    charging_state: str | None = None
    """The transaction's ``chargingState`` in OCPP 2.0.1."""


@statically_frozen
class ChargingNeeds:
    """A car wants to know the power of its transaction in advance, or says what it will take (ISO 15118)."""

    connector: int
    planned_w: int | None
    """The most power that the car plans to take. None: the car only asks for its limit."""
    offer: Callable[[str, int], Call]
    """Takes the transaction's id and a power in watts, and returns the call that offers the car this power."""
    departure_ms: int | None = None
    energy_wh: int | None = None
    """The energy that the car still needs."""


@statically_frozen
class CertificateRequest:
    """The station has a new key, for which it wants a certificate."""

    csr: str
    """The certificate signing request, in PEM."""


@statically_frozen
class Data:
    """A vendor's own message."""

    vendor: str


@statically_frozen
class Notice:
    """A message that needs no more than its response: reports of updates, logs and settings."""

    response: Json


StationMessage = (
    Boot | Heartbeat | StatusReport | Authorize | TransactionReport | ChargingNeeds | CertificateRequest | Data | Notice
)


@statically_frozen
class CardAnswer:
    """Whether a card may charge."""

    status: CardStatus
    expires_ms: int | None = None
    parent: str | None = None


@statically_frozen
class TransactionAnswer:
    """The response to the report of a transaction."""

    transaction_id: str
    card: CardAnswer | None = None
    """The answer about the card, if a card was shown."""
    cost: tuple[int, str] | None = None
    """The transaction's cost so far in the currency's minor unit, and the currency."""


class Dialect(Protocol):
    """Translates the messages of one OCPP version.

    The methods that are implemented here are the same in all versions.
    """

    version: Version
    from_station: frozenset[str]
    """The actions that stations send. All other actions are the central system's."""

    def read(self, action: str, payload: Json, now_ms: int) -> StationMessage:
        """Return what a station reports. The payload has been checked against its schema. Raises ``CallFailed``."""

    def booted(self, registration: Registration, now_ms: int, interval_s: int) -> Json:
        """Return the response to ``Boot``."""
        return {"status": registration.capitalize(), "currentTime": time_text(now_ms), "interval": interval_s}

    def heard(self, now_ms: int) -> Json:
        """Return the response to ``Heartbeat``."""
        return {"currentTime": time_text(now_ms)}

    def authorized(self, card: CardAnswer) -> Json:
        """Return the response to ``Authorize``."""

    def recorded(self, report: TransactionReport, answer: TransactionAnswer) -> Json:
        """Return the response to ``TransactionReport``."""

    def start(self, connector: int, card: Card, number: int) -> Call:
        """Return the call that starts a transaction. ``number`` identifies the request."""

    def stop(self, transaction_id: str) -> Call:
        """Return the call that stops a transaction."""

    def reserve(self, connector: int, card: Card, number: int, until_ms: int) -> Call:
        """Return the call that reserves a connector for a card."""

    def cancel_reservation(self, number: int) -> Call:
        """Return the call that cancels a reservation."""
        return "CancelReservation", {"reservationId": number}

    def set_available(self, connector: int, *, is_available: bool) -> Call:
        """Return the call that takes a connector out of service, or puts it back."""

    def ask_status(self, connector: int) -> Call:
        """Return the call that makes the station report a connector's state."""

    def restart(self) -> Call:
        """Return the call that restarts the station in an orderly way."""

    def set_password(self, password: str) -> Call:
        """Return the call that changes the station's password."""

    def password_in(self, action: str, payload: Json) -> str | None:
        """Return the password that a call sets, if it does."""


def number_for(text: str) -> int:
    """Return a positive 32-bit integer derived from the text. OCPP identifies reservations and starts by numbers."""
    return 1 + int.from_bytes(hashlib.sha256(text.encode()).digest()[:4]) % (2**31 - 2)


def status_in(response: Mapping[str, object]) -> str:
    """Return the status with which a station has answered a call; empty if there is none."""
    match response:
        case {"setVariableResult": [{"attributeStatus": status}, *_]} | {"status": status}:
            return str(status)
    return ""
