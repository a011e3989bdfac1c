"""Bodies of ``/v1/stations`` and ``/v1/cards``, and of a session's readings."""

from enum import StrEnum
from typing import Annotated, Any, Literal, Self

from pydantic import AfterValidator, BeforeValidator, Field, StrictBool, field_validator, model_validator

from nodes.api.schemas.fields import Body, DriverId, Millis, NodeId, PointId, Version, response_field
from nodes.api.schemas.responses import ResponseModel
from nodes.domain.stations.history import StationEvent
from nodes.domain.stations.ocmf import Verdict, key_in_hex
from nodes.domain.stations.station import ID_TAG_PATTERN, Card, CardStatus, Registration, UnassignedReport
from nodes.features.stations.ocpp.passwords import PASSWORD_CHARS
from nodes.responses.record_models import ModelOf


def _upper(value: object) -> object:
    return value.upper() if isinstance(value, str) else value


_KeptStatus = Annotated[CardStatus, BeforeValidator(_upper)]


_CONNECTORS_MAX = 100


def _meter_key(text: str) -> str:
    if (key := key_in_hex(text)) is None:
        raise ValueError(
            "expected a whole public key (DER, or the point's bytes) in hexadecimal, Base64 or PEM, such as 3059301306…"
        )
    return key


class StationBody(Body):
    """The settings of a station that an operator chooses."""

    registration: Annotated[Registration, BeforeValidator(_upper)] | None = None
    connectors: dict[Annotated[str, Field(pattern=r"^[1-9][0-9]{0,2}$")], PointId] | None = Field(
        default=None,
        max_length=_CONNECTORS_MAX,
        description="the charging point of each of the station's connectors (in OCPP 2.0.1: EVSEs), by connector number",
        examples=[{"1": "server1.centro-01"}],
    )
    password: Annotated[str, Field(pattern=r"^[!-~]+$")] | None = Field(
        default=None,
        min_length=PASSWORD_CHARS[0],
        max_length=PASSWORD_CHARS[1],
        description="the station's password for HTTP Basic authentication, with the station's id as user name. "
        "OCPP requires at least 16 characters, and stations with OCPP 1.6 take up to 20",
    )
    certificate_name: Annotated[str, Field(pattern=r"^[ -~]*$")] | None = Field(
        default=None,
        max_length=64,
        description="common name (CN) of the client certificate that the station must present, which in OCPP is "
        "its serial number. No password is accepted then. Empty: the station no longer needs a "
        "certificate",
    )
    without_credentials: StrictBool | None = Field(
        default=None,
        description="true lets anybody connect as this station, and removes its password and certificate name. "
        "Setting a password or a certificate name clears the choice",
    )
    lenient: StrictBool | None = Field(
        default=None,
        description="whether to accept the station's messages that violate OCPP, as long as their meaning is clear",
    )
    meter_keys: list[Annotated[str, AfterValidator(_meter_key)]] | None = Field(
        default=None,
        max_length=_CONNECTORS_MAX,
        description="public keys of the station's meters, to verify their signed values: DER or the bare curve "
        "point, in hexadecimal, Base64 or PEM",
        examples=[[]],
    )

    @field_validator("connectors", mode="before")
    @classmethod
    def _count_first(cls, given: object) -> object:
        """Reject too many connectors early, because Pydantic would validate all entries before counting."""
        if isinstance(given, dict) and len(given) > _CONNECTORS_MAX:
            raise ValueError(f"expected at most {_CONNECTORS_MAX} connectors")
        return given

    @model_validator(mode="after")
    def _has_one_choice(self) -> Self:
        if self.without_credentials and (self.password or self.certificate_name):
            raise ValueError("without_credentials excludes a password and a certificate_name; omit one of them")
        return self


class ConnectorAnswer(ResponseModel):
    """A connector of a station."""

    point_id: PointId | None = Field(
        description="the connector's charging point; null: the connector has none yet, and can't charge"
    )
    status: str | None = Field(
        description="the connector's status, as OCPP names it; null: not reported yet", examples=["Available"]
    )
    fault: str | None = Field(
        default=None,
        description="the full text of the point's fault, including the station's own words; only while the point "
        "has a fault",
    )
    site_id: str | None = Field(default=None, description="the site that the connector's point belongs to, if any")


class UnassignedAnswer(ModelOf[ResponseModel, UnassignedReport, response_field]):
    """Readings or a stop that fit no charge, and are not billed."""

    energy_wh: int | None = Field(description="`last_wh` minus `first_wh`; null: the register shows no rise")


class StationEventAnswer(ModelOf[ResponseModel, StationEvent, response_field]):
    """An entry of a station's history."""

    text: str = Field(
        description="the event, described in English", examples=["Card 04A1B2C3 was refused: it is not registered"]
    )


class StationAnswer(ResponseModel):
    """A charging station."""

    id: str
    version: Version = None
    node: NodeId = Field(description="the node that the station connects to")
    protocol: str | None = Field(examples=["ocpp1.6"])
    vendor: str | None
    model: str | None
    serial: str | None
    firmware: str | None
    connected: bool
    last_seen_ms: Millis | None
    registration: Registration
    has_password: bool = Field(description="whether the station must send a password")
    without_credentials: bool = Field(
        default=False, description="whether an operator has chosen that anybody may connect as this station"
    )
    lenient: bool = False
    meter_keys: list[str] = Field(default=[], description="public keys of the station's meters, in hexadecimal")
    warning: str | None = Field(
        default=None,
        description="the latest warning for the operator about this station since the node started, such as a "
        "refused message",
    )
    warning_ms: Millis | None = None
    certificate_name: str | None = Field(
        description="common name of the client certificate that the station must present; null: the station needs "
        "no certificate"
    )
    certificate_request: str | None = Field(
        description="the certificate signing request (PEM) that the station has sent since the node's last start. "
        "Return the certificate with the command `CertificateSigned`"
    )
    unassigned: list[UnassignedAnswer] = Field(
        default=[], description="the station's reports that fit no charge, oldest first"
    )
    connectors: dict[str, ConnectorAnswer]
    refused_cards: list[StationEventAnswer] = Field(
        default=[], description="the last 10 refusals of cards, newest first; only when a single station is read"
    )


class StationList(ResponseModel):
    """The stations of a node, sorted by id."""

    items: list[StationAnswer]


class CommandBody(Body):
    """A call to a station."""

    action: Annotated[str, Field(pattern=r"^[A-Za-z0-9]{1,50}$", examples=["Reset"])]
    payload: dict[str, Any] = Field(default={}, examples=[{"type": "Soft"}])


class CommandStatus(StrEnum):
    """The outcome of a command to a station."""

    ANSWERED = "ANSWERED"
    FAILED = "FAILED"
    """The station responded with an error, or the connection was lost."""
    TIMED_OUT = "TIMED_OUT"


class CommandAnswer(ResponseModel):
    """The station's response to a command."""

    id: str
    status: CommandStatus
    response: dict[str, Any] = Field(
        description="the payload of the station's response; if the status is `FAILED`, the error's `code`, "
        "`description` and `details`",
        examples=[{"status": "Accepted"}],
    )


class CardBody(Body):
    """A card: an RFID tag, or another identifier that stations send."""

    driver_id: DriverId
    status: _KeptStatus = CardStatus.ACCEPTED
    expires_ms: Millis | None = None
    parent: Annotated[str, Field(pattern=ID_TAG_PATTERN)] | None = Field(
        default=None,
        description="id of the card's group. Cards of a group can use one another's reservations, and stop one "
        "another's sessions",
    )
    concurrent: StrictBool = Field(
        default=False,
        description="whether the card may charge at several points at once. This is needed for the fixed "
        "identifier of stations that start without a card",
    )


class CardAnswer(ModelOf[ResponseModel, Card, response_field]):
    """A registered card, with which a driver charges at stations."""

    driver_blocked: bool = Field(default=False, description="whether the card is refused because its driver is blocked")


class ListedCard(CardAnswer):
    """A card in a list, with the version and the state at the stations."""

    version: Version = None
    stations_behind: int = Field(
        default=0, description="number of stations that have yet to remove the card from their cache and local list"
    )


class CardPage(ResponseModel):
    """Cards, sorted by identifier."""

    items: list[ListedCard]
    next_cursor: str | None


class ReadingAnswer(ResponseModel):
    """The values measured at a moment. A value is null if the station didn't send it."""

    at_ms: Millis
    energy_wh: int | None = Field(
        description="energy since the session's start, in Wh; also null if the meter's register is implausible"
    )
    register_wh: int | None = Field(description="the meter's running total as the meter showed it, in Wh")
    power_w: int | None
    current_a: float | None = Field(
        description="current in amperes, summed over the phases; if the station named no phases, the value that it sent"
    )
    soc: int | None = Field(description="state of charge in percent")


class StateAnswer(ResponseModel):
    """A session's state, as billed. A state lasts until the next state begins."""

    at_ms: Millis
    state: Literal["charging", "idle", "paused"] = Field(
        description="the session's state. `idle`: the vehicle asks for no power; `paused`: the station or the "
        "site supplies none"
    )


class ArchivedAnswer(ResponseModel):
    """The archive file that holds a session's readings."""

    file: str = Field(description="the file's name in the archive of the point's node")
    count: int


class ReadingsAnswer(ResponseModel):
    """The readings of a session, oldest first."""

    session_id: str
    readings: list[ReadingAnswer]
    states: list[StateAnswer] = Field(description="the session's states over time; only for a session with a tariff")
    is_suspended: bool | None = Field(None, description="set only while the station reports that no energy flows")
    archived: ArchivedAnswer | None = Field(
        None,
        description="the archive file, if the readings were archived. `readings` then has only the energy of up "
        "to 24 readings",
    )


class SignedValueAnswer(ResponseModel):
    """A value that the meter has signed."""

    at_ms: Millis
    context: str | None = Field(
        description="the occasion of the reading, as OCPP names it", examples=["Transaction.End"]
    )
    data: str = Field(description="the signed data, as the station sent it")
    ocmf: str | None = Field(description="the OCMF record in `data`; null: `data` has another format")
    public_key: str | None = Field(description="the meter's public key, as DER in hexadecimal")
    key_source: Literal["operator", "station"] | None = Field(
        description="who supplied the public key. `station`: the key came with the value, so compare it with the "
        "key shown on the meter"
    )
    verdict: Verdict
    detail: str | None = Field(description="why the signature isn't verified")


class SignedValuesAnswer(ResponseModel):
    """The signed values of a session, oldest first."""

    session_id: str
    verdict: Verdict | None = Field(
        description="the worst verdict of all signatures; null: there are no signatures. A bill is confirmed only "
        "if its energy also matches `signed_wh`"
    )
    signed_wh: int | None = Field(
        description="the signed end reading minus the signed start reading, in Wh; null: one of them is missing "
        "or has failed verification"
    )
    billed_wh: int = Field(description="the session's `energy_wh`, without an operator's corrections")
    energy_matches: bool | None = Field(description="whether `signed_wh` and `billed_wh` differ by at most 10 Wh")
    values: list[SignedValueAnswer]
