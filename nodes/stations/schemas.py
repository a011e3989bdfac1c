"""Bodies of ``/v1/stations`` and ``/v1/cards``, and of a session's readings."""

from enum import StrEnum
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BeforeValidator, Field, StrictBool, field_validator

from nodes.api.schemas.fields import Body, DriverId, Millis, NodeId, PointId, Version, response_field
from nodes.api.schemas.responses import AnswerModel
from nodes.domain.stations.history import StationEvent
from nodes.domain.stations.ocmf import Verdict, key_in_hex
from nodes.domain.stations.station import ID_TAG_PATTERN, Card, CardStatus, Registration, UnassignedReport
from nodes.ocpp.passwords import PASSWORD_CHARS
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
        description="the charging points of its connectors (in OCPP 2.0.1: EVSEs), by number",
        examples=[{"1": "server1.centro-01"}],
    )
    password: Annotated[str, Field(pattern=r"^[!-~]+$")] | None = Field(
        default=None,
        min_length=PASSWORD_CHARS[0],
        max_length=PASSWORD_CHARS[1],
        description="for HTTP Basic authentication, with the station's id as user. OCPP demands at least 16 characters, and stations of 1.6 take up to 20",
    )
    certificate_name: Annotated[str, Field(pattern=r"^[ -~]*$")] | None = Field(
        default=None,
        max_length=64,
        description="common name (CN) of the client certificate that it must present, by OCPP its serial number. Then no "
        "password is accepted. Empty: it needs no certificate any more",
    )
    lenient: StrictBool | None = Field(
        default=None,
        description="whether its messages are accepted although they violate OCPP, as far as their meaning is clear",
    )
    meter_keys: list[Annotated[str, AfterValidator(_meter_key)]] | None = Field(
        default=None,
        max_length=_CONNECTORS_MAX,
        description="public keys of its meters, which verify their signed values: DER or the bare point, in hexadecimal, Base64 or PEM",
        examples=[[]],
    )

    @field_validator("connectors", mode="before")
    @classmethod
    def _count_first(cls, given: object) -> object:
        """Reject too many connectors early, because Pydantic would validate all entries before counting."""
        if isinstance(given, dict) and len(given) > _CONNECTORS_MAX:
            raise ValueError(f"expected at most {_CONNECTORS_MAX} connectors")
        return given


class ConnectorAnswer(AnswerModel):
    """A connector of a station."""

    point_id: PointId | None = Field(description="null: it has no charging point yet, and can't charge")
    status: str | None = Field(description="in OCPP's word; null: not reported yet", examples=["Available"])
    fault: str | None = Field(
        default=None, description="only while its point has a fault: the whole text, with the station's own words"
    )
    site_id: str | None = Field(default=None, description="only if its point is in a site")


class UnassignedAnswer(ModelOf[AnswerModel, UnassignedReport, response_field]):
    """Readings or a stop that fit no charge, and are not billed."""

    energy_wh: int | None = Field(description="`last_wh` minus `first_wh`; null: the register shows no rise")


class StationEventAnswer(ModelOf[AnswerModel, StationEvent, response_field]):
    """An entry of a station's history."""

    text: str = Field(description="in English", examples=["Card 04A1B2C3 was refused: it is not registered"])


class StationAnswer(AnswerModel):
    """A charging station."""

    id: str
    version: Version = None
    node: NodeId = Field(description="the node that it connects to")
    protocol: str | None = Field(examples=["ocpp1.6"])
    vendor: str | None
    model: str | None
    serial: str | None
    firmware: str | None
    connected: bool
    last_seen_ms: Millis | None
    registration: Registration
    has_password: bool = Field(description="whether it must send one")
    lenient: bool = False
    meter_keys: list[str] = Field(default=[], description="public keys of its meters, in hexadecimal")
    warning: str | None = Field(
        default=None,
        description="the last thing since the node's start that its operator should look at, such as a refused message",
    )
    warning_ms: Millis | None = None
    certificate_name: str | None = Field(
        description="common name of the client certificate that it must present; null: it needs none"
    )
    certificate_request: str | None = Field(
        description="what the station wants signed (PEM), since the node's last start. Return the certificate with the command "
        "`CertificateSigned`"
    )
    unassigned: list[UnassignedAnswer] = Field(default=[], description="oldest first")
    connectors: dict[str, ConnectorAnswer]
    refused_cards: list[StationEventAnswer] = Field(
        default=[], description="the last 10, newest first; only when one station is read"
    )


class StationList(AnswerModel):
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


class CommandAnswer(AnswerModel):
    """The station's response to a command."""

    id: str
    status: CommandStatus
    response: dict[str, Any] = Field(
        description="the payload; if it `FAILED`, `code`, `description` and `details`",
        examples=[{"status": "Accepted"}],
    )


class CardBody(Body):
    """A card: an RFID tag, or another identifier that stations send."""

    driver_id: DriverId
    status: _KeptStatus = CardStatus.ACCEPTED
    expires_ms: Millis | None = None
    parent: Annotated[str, Field(pattern=ID_TAG_PATTERN)] | None = Field(
        default=None,
        description="its group: cards of one group use one another's reservations, and stop one another's sessions",
    )
    concurrent: StrictBool = Field(
        default=False,
        description="whether it may charge at several points at once, as the identifier of stations that start without a "
        "card must",
    )


class CardAnswer(ModelOf[AnswerModel, Card, response_field]):
    """A registered card, with which a driver charges at stations."""


class ListedCard(CardAnswer):
    """A card in a list, with the version and the state at the stations."""

    version: Version = None
    stations_behind: int = Field(default=0, description="stations that have yet to drop it from cache and local list")
    driver_blocked: bool = Field(default=False, description="whether it is refused because its driver is blocked")


class CardPage(AnswerModel):
    """Cards, sorted by identifier."""

    items: list[ListedCard]
    next_cursor: str | None


class ReadingAnswer(AnswerModel):
    """The values measured at a moment. A value is null if the station didn't send it."""

    at_ms: Millis
    energy_wh: int | None = Field(description="since the session's start; also null if the register is implausible")
    register_wh: int | None = Field(description="as the meter showed it")
    power_w: int | None
    current_a: float | None = Field(description="the sum over the phases; without phases, as it was sent")
    soc: int | None = Field(description="state of charge in percent")


class StateAnswer(AnswerModel):
    """A session's state, as billed. A state lasts until the next state begins."""

    at_ms: Millis
    state: Literal["charging", "idle", "paused"] = Field(
        description="`idle`: the vehicle asks for no power; `paused`: the station or the site gives none"
    )


class ArchivedAnswer(AnswerModel):
    """The archive file that holds a session's readings."""

    file: str = Field(description="in the archive of the point's node")
    count: int


class ReadingsAnswer(AnswerModel):
    """The readings of a session, oldest first."""

    session_id: str
    readings: list[ReadingAnswer]
    states: list[StateAnswer] = Field(description="only of a session with a tariff")
    is_suspended: bool | None = Field(None, description="only if the station reports now that no energy flows")
    archived: ArchivedAnswer | None = Field(
        None, description="only if they were archived: `readings` then has the energy of up to 24 of them"
    )


class SignedValueAnswer(AnswerModel):
    """A value that the meter has signed."""

    at_ms: Millis
    context: str | None = Field(description="in OCPP's word", examples=["Transaction.End"])
    data: str = Field(description="as the station sent it")
    ocmf: str | None = Field(description="the record in `data`; null: that is another format")
    public_key: str | None = Field(description="DER in hexadecimal")
    key_source: Literal["operator", "station"] | None = Field(
        description="`station`: the key came with the value, so compare it with the one on the meter"
    )
    verdict: Verdict
    detail: str | None = Field(description="why it isn't verified")


class SignedValuesAnswer(AnswerModel):
    """The signed values of a session, oldest first."""

    session_id: str
    verdict: Verdict | None = Field(
        description="the worst of the signatures; null: there are none. A bill is confirmed only if `signed_wh` is its energy, too"
    )
    signed_wh: int | None = Field(description="signed end minus signed beginning; null: one is missing or has failed")
    billed_wh: int = Field(description="the session's `energy_wh`, without an operator's corrections")
    energy_matches: bool | None = Field(description="whether both differ by 10 Wh at most")
    values: list[SignedValueAnswer]
