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
    """The station is there, and asks for the time."""


@statically_frozen
class StatusReport:
    """The state of a connector."""

    connector: int
    """0: of the whole station."""
    status: str
    """In OCPP's word."""
    fault: str | None
    """Why it is faulty; None: it isn't."""
    plug: int = 0
    """Of OCPP 2.0.1, where ``connector`` is an EVSE: which of its plugs; 0: all."""
    at_ms: int | None = None
    """Since when; None: it doesn't say."""
    has_error: bool = False
    """Of OCPP 1.6: whether it has an error code, which any status may."""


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
    """It was shown at the station, to begin."""
    REMOTE = "remote"
    """The central system has sent it, to begin."""
    STOPS = "stops"
    NOT_NEEDED = "not needed"
    """It names none, and says that the station charges without one (``NoAuthorization``)."""


@statically_frozen
class TransactionReport:
    """A transaction has begun, goes on, or has ended."""

    phase: Phase
    transaction_id: str | None
    """None: a start of OCPP 1.6, where the central system makes the id; or readings of a connector."""
    connector: int | None
    id_tag: str | None
    at_ms: int
    readings: tuple[tuple[int, int], ...]
    """Times and registers in Wh."""
    reason: str | None = None
    """Why it ended."""
    wording: str = ""
    """Of a start in OCPP 1.6: what the station says, word for word. If it repeats the message, it says the same."""
    seq_no: int | None = None
    """Number of the event; None: OCPP 1.6, where a transaction has one card and one connector from its start."""
    card_use: CardUse | None = None
    """None: the report doesn't say it."""
    has_first_reading: bool = False
    """Whether the station says that its earliest reading is that of the transaction's beginning."""
    stop_wh: int | None = None
    """Of an end: the reading that the station gives for it. The other readings are samples."""
    is_suspended_by_car: bool = False
    """Of OCPP 2.0.1: whether the car takes nothing, although it may. In 1.6 that is a connector's state."""
    samples: tuple[Reading, ...] = ()
    """Power, current and state of charge. They are only kept."""
    signed: tuple[SignedValue, ...] = ()
    charging_state: str | None = None
    """Of OCPP 2.0.1, in its word."""


@statically_frozen
class ChargingNeeds:
    """A car wants to know the power of its transaction in advance, or says what it will take (ISO 15118)."""

    connector: int
    planned_w: int | None
    """The most that it will take; None: it only asks."""
    offer: Callable[[str, int], Call]
    """Returns the call that tells it, for the transaction's id and a power in watts."""
    departure_ms: int | None = None
    energy_wh: int | None = None
    """What it still needs."""


@statically_frozen
class CertificateRequest:
    """The station has a new key, for which it wants a certificate."""

    csr: str
    """In PEM."""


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
    """If a card was shown."""
    cost: tuple[int, str] | None = None
    """What it costs so far, in the currency's minor unit, and the currency."""


class Dialect(Protocol):
    """Translates the messages of one OCPP version. What is written here in full is the same in all versions."""

    version: Version
    from_station: frozenset[str]
    """The actions of stations; all others are the central system's."""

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
        """Return the call that keeps a connector for a card."""

    def cancel_reservation(self, number: int) -> Call:
        """Return the call that takes a reservation back."""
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
    """Return a positive 32-bit integer that follows from the text: OCPP identifies reservations and starts by numbers."""
    return 1 + int.from_bytes(hashlib.sha256(text.encode()).digest()[:4]) % (2**31 - 2)


def status_in(response: Mapping[str, object]) -> str:
    """Return the status with which a station has answered a call; empty if there is none."""
    match response:
        case {"setVariableResult": [{"attributeStatus": status}, *_]} | {"status": status}:
            return str(status)
    return ""
