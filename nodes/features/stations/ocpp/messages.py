"""Stations' messages in a form independent of the OCPP version.

``nodes.features.stations.ocpp.v16`` and ``nodes.features.stations.ocpp.v201`` translate.
"""

import hashlib
from collections.abc import Callable, Mapping
from enum import Enum
from typing import Protocol

from nodes.domain.billing.time_doubt import TimeDoubt
from nodes.domain.frozen import statically_frozen
from nodes.domain.json_object import Json
from nodes.domain.stations.ocmf import SignedValue
from nodes.domain.stations.readings import Reading
from nodes.domain.stations.station import Card, CardStatus, Registration
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.times import time_text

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
    """A station's sign of life, which also asks for the time."""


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
    """Number of the EVSE's plug, or 0 for all plugs. Only in OCPP 2.0.1, where ``connector`` is an EVSE."""
    at_ms: int | None = None
    """The time of the status. None: the station gave no readable time."""
    has_error: bool = False
    """Whether the report has an error code. Only in OCPP 1.6, where any status may have an error code."""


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
    """The verbatim values of a start message in OCPP 1.6. A repeated message has the same wording."""
    seq_no: int | None = None
    """The event's sequence number.

    None in OCPP 1.6, where a transaction's card and connector are fixed from the start.
    """
    card_use: CardUse | None = None
    """Why the report names a card, or none. None: the report doesn't say."""
    has_first_reading: bool = False
    """Whether the station marks the earliest reading as taken at the transaction's beginning."""
    stop_wh: int | None = None
    """The final register that the station gives in an end report. The other readings are samples."""
    is_suspended_by_car: bool = False
    """Whether the car draws no power although allowed to. Only in OCPP 2.0.1; in 1.6 this is a connector's state."""
    samples: tuple[Reading, ...] = ()
    """Samples of power, current and state of charge. They aren't billed."""
    signed: tuple[SignedValue, ...] = ()
    charging_state: str | None = None
    """The transaction's ``chargingState`` in OCPP 2.0.1."""
    time_doubt: TimeDoubt | None = None
    """How far the report's time may be off, where the node can't tell if the report was delayed or dated by a wrong clock."""
    is_time_unproven: bool = False
    """Whether the report comes late, in a backlog, so that only a later message can show an error of the station's clock."""
    is_dated_by_arrival: bool = False
    """Whether the station's clock is ahead or was never set, so that the report's time is that of its arrival."""


@statically_frozen
class ChargingNeeds:
    """A car's request for the transaction's power in advance, or the car's announcement of planned power (ISO
    15118).
    """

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
    """A message that needs only a response: reports of updates, logs and settings."""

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
    """The response about the card, if a card was shown."""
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
        """Translate a station's call into a ``StationMessage``.

        The payload must fit the schema. Raises ``CallFailed``.
        """

    def booted(self, registration: Registration, now_ms: int, interval_s: int) -> Json:
        """Return the response to ``Boot``."""
        return {"status": registration.capitalize(), "currentTime": time_text(now_ms), "interval": interval_s}

    def heard(self, now_ms: int) -> Json:
        """Return the response to ``Heartbeat``."""
        return {"currentTime": time_text(now_ms)}

    def authorized(self, card: CardAnswer) -> Json:
        """Return the response to ``Authorize``."""

    def recorded(self, report: TransactionReport, response: TransactionAnswer) -> Json:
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
        """Return the call that takes a connector out of service, or back into service."""

    def ask_status(self, connector: int) -> Call:
        """Return the call that makes the station report a connector's state."""

    def restart(self) -> Call:
        """Return the call that restarts the station in an orderly way."""

    def set_password(self, password: str) -> Call:
        """Return the call that changes the station's password."""

    def password_in(self, action: str, payload: Json) -> str | None:
        """Return the password set by a call, or None if the call sets no password."""


def number_for(text: str) -> int:
    """Return a positive 32-bit integer derived from the text. OCPP identifies reservations and starts by numbers."""
    return 1 + int.from_bytes(hashlib.sha256(text.encode()).digest()[:4]) % (2**31 - 2)


def status_in(response: Mapping[str, object]) -> str:
    """Return the status with which a station has answered a call; empty if there is none."""
    match response:
        case {"setVariableResult": [{"attributeStatus": status}, *_]} | {"status": status}:
            return str(status)
    return ""
