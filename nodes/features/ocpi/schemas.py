"""Bodies and responses of the operators' routes. A location has the members and values of OCPI 2.2.1, unless noted."""

import re
from typing import Annotated, Any, Literal, Self
from urllib.parse import urlsplit

from pydantic import AfterValidator, Field, StrictBool, model_validator

from nodes.api.schemas.fields import Body, PointId, Text, TimeZone, Version
from nodes.api.schemas.responses import ResponseModel
from nodes.domain.ocpi import ANY_CLIENT, origin_of
from nodes.features.ocpi.messages import ID_PATTERN, SECRET_PATTERN, DateTime, time_ms, time_text
from nodes.util.process import is_this_machine

EVSES_MAX = 500
"""Maximum number of EVSEs per location, including removed EVSEs."""


def _origin(text: str) -> str:
    origin = origin_of(text)
    if origin is None or urlsplit(text).path.strip("/") or "?" in text:
        raise ValueError("expected https://host or https://host:port, without a path")
    if origin.startswith("http:") and not is_this_machine(urlsplit(origin).hostname or ""):
        raise ValueError("expected https; plain HTTP would show the tokens, and is for this machine only")
    return origin


def _hub_client(text: str) -> str:
    if text != ANY_CLIENT and not re.fullmatch(r"[A-Za-z]{2}-[A-Za-z0-9]{3}", text):
        raise ValueError("expected a provider's id such as DE-NOR, or * for any")
    return text.upper()


def _text(chars_max: int) -> Any:
    return Field(min_length=1, max_length=chars_max)


def _one_of(names: str) -> Any:
    return Field(pattern=f"^({'|'.join(names.split())})$")


_Id = Annotated[str, Field(pattern=ID_PATTERN)]
_Url = Annotated[str, Field(pattern=r"^https?://[!-~]+$", max_length=255)]
_Secret = Annotated[str, Field(pattern=SECRET_PATTERN)]
_Count = Annotated[int, Field(strict=True, ge=1, le=10_000_000)]
_TimeOfDay = Annotated[str, Field(pattern=r"^([01][0-9]|2[0-3]):[0-5][0-9]$")]
_HubClients = Annotated[
    list[Annotated[str, AfterValidator(_hub_client)]],
    Field(
        max_length=2_000,
        description="the providers that the party may act for as a hub; `*`: any provider that has no agreement "
        "of its own, present or ended",
        examples=[["DE-NOR", "FR-MID"]],
    ),
]


class HubClientsBody(Body):
    """The providers behind a hub.

    With an empty list, the party acts only for the providers in the party's own credentials.
    """

    hub_clients: _HubClients


class ConnectionBody(Body):
    """A party to connect. By default the party is invited to register.

    With `versions_url` and `token_a`, the node registers at the party. With `endpoints` and `token`, there is no
    handshake.
    """

    origins: list[Annotated[str, Field(max_length=255), AfterValidator(_origin)]] = Field(
        min_length=1,
        max_length=20,
        description="the only origins (`https://host` or `https://host:port`) at which the node may call this party",
    )
    accept_drivers: StrictBool = Field(
        description="whether the party's drivers may charge; false: the party only gets locations and tariffs"
    )
    group: str | None = Field(
        default=None, max_length=64, description="the group whose tariff the party gets; empty: the public tariff"
    )
    hub_clients: _HubClients | None = None
    versions_url: _Url | None = None
    token_a: _Secret | None = None
    endpoints: dict[Literal["locations", "tariffs"], _Url] | None = Field(
        default=None,
        description="without a handshake: the URLs to which locations and tariffs are pushed; empty: the party "
        "only pulls",
    )
    token: _Secret | None = Field(default=None, description="the party's token, with which the node calls `endpoints`")
    version: Literal["2.2.1", "2.3.0"] | None = Field(
        default=None, description="the OCPI version of `endpoints`; default: 2.2.1"
    )

    @model_validator(mode="after")
    def _has_one_way(self) -> Self:
        if (self.versions_url is None) != (self.token_a is None):
            raise ValueError("expected versions_url together with token_a")
        if bool(self.endpoints) != (self.token is not None):
            raise ValueError("expected endpoints together with token")
        if self.endpoints is None and self.version is not None:
            raise ValueError("expected version only with endpoints; a handshake finds it")
        if self.endpoints is not None and (self.versions_url is not None or self.accept_drivers):
            raise ValueError("expected endpoints without versions_url and accept_drivers; drivers need a handshake")
        return self


class ConnectionAnswer(ResponseModel):
    """The connection details that the operator passes on to the party. The token is shown only in this response."""

    versions_url: str
    token_a: str | None = Field(default=None, description="the token with which an invited party registers")
    token: str | None = Field(default=None, description="the token with which a party without a handshake pulls data")


class DisplayText(Body):
    """A text for drivers."""

    language: Annotated[str, Field(pattern=r"^[a-z]{2}$")]
    text: Annotated[Text, _text(512)]


class GeoLocation(Body):
    """A position in degrees, written as text with five to seven decimals."""

    latitude: Annotated[str, Field(pattern=r"^-?[1-8]?[0-9]\.[0-9]{5,7}$", max_length=10)]
    longitude: Annotated[str, Field(pattern=r"^-?(1[0-7][0-9]|[1-9]?[0-9])\.[0-9]{5,7}$", max_length=11)]


class RelatedLocation(GeoLocation):
    """A place nearby, such as an entrance."""

    name: DisplayText | None = None


class Image(Body):
    """A photo or a logo."""

    url: _Url
    thumbnail: _Url | None = None
    category: Annotated[str, _one_of("CHARGER ENTRANCE LOCATION NETWORK OPERATOR OTHER OWNER")]
    type: Annotated[str, Field(pattern=r"^[A-Za-z]{1,4}$")]
    width: _Count | None = None
    height: _Count | None = None


class Business(Body):
    """A company."""

    name: Annotated[Text, _text(100)]
    website: _Url | None = None
    logo: Image | None = None


class RegularHours(Body):
    """Opening hours on a weekday, in local time; 1 is Monday. Hours past midnight are published as two periods."""

    weekday: Annotated[int, Field(strict=True, ge=1, le=7)]
    period_begin: _TimeOfDay
    period_end: _TimeOfDay


def _within_days(hours: list[RegularHours]) -> list[RegularHours]:
    """Split opening hours at midnight, because an OCPI period must end later on the day on which it begins."""
    split = []
    for period in hours:
        if period.period_begin < period.period_end:
            split.append(period)
            continue
        next_day = period.weekday % 7 + 1
        evening = RegularHours(weekday=period.weekday, period_begin=period.period_begin, period_end="23:59")
        morning = RegularHours(weekday=next_day, period_begin="00:00", period_end=period.period_end)
        split += [part for part in (evening, morning) if part.period_begin < part.period_end]
    return split


def _in_utc(text: str) -> str:
    """Convert a time with an offset to UTC, as OCPI requires. Other times are returned unchanged."""
    return time_text(time_ms(text)).replace(".000Z", "Z") if re.search(r"[T ].*[+-]", text) else text


class ExceptionalPeriod(Body):
    """A time span. Times with an offset are published in UTC."""

    period_begin: Annotated[DateTime, AfterValidator(_in_utc)]
    period_end: Annotated[DateTime, AfterValidator(_in_utc)]


class Hours(Body):
    """The opening hours of a location."""

    twentyfourseven: StrictBool
    regular_hours: Annotated[list[RegularHours], AfterValidator(_within_days)] | None = None
    exceptional_openings: list[ExceptionalPeriod] | None = None
    exceptional_closings: list[ExceptionalPeriod] | None = None

    @model_validator(mode="after")
    def _has_hours(self) -> Self:
        if self.twentyfourseven == bool(self.regular_hours):
            raise ValueError("expected regular_hours if, and only if, twentyfourseven is false")
        return self


class EnergySource(Body):
    """One source's share of the energy."""

    source: Annotated[str, _one_of("NUCLEAR GENERAL_FOSSIL COAL GAS GENERAL_GREEN SOLAR WIND WATER")]
    percentage: Annotated[float, Field(ge=0, le=100)]


class EnvironmentalImpact(Body):
    """An environmental impact, in grams per kWh."""

    category: Literal["NUCLEAR_WASTE", "CARBON_DIOXIDE"]
    amount: Annotated[float, Field(ge=0, le=10_000)]


class EnergyMix(Body):
    """The sources and environmental impact of a location's energy."""

    is_green_energy: StrictBool
    energy_sources: list[EnergySource] | None = None
    environ_impact: list[EnvironmentalImpact] | None = None
    supplier_name: Annotated[Text, _text(64)] | None = None
    energy_product_name: Annotated[Text, _text(64)] | None = None


_STANDARDS = """CHADEMO CHAOJI DOMESTIC_[A-O] GBT_AC GBT_DC IEC_60309_2_single_16 IEC_60309_2_three_(16|32|64) MCS SAE_J3400
    IEC_62196_T[12](_COMBO)? IEC_62196_T3[AC] NEMA_(5_20|6_30|6_50|10_30|10_50|14_30|14_50) PANTOGRAPH_(BOTTOM_UP|TOP_DOWN)
    TESLA_[RS]"""
_CAPABILITIES = """CHARGING_PROFILE_CAPABLE CHARGING_PREFERENCES_CAPABLE CHIP_CARD_SUPPORT CONTACTLESS_CARD_SUPPORT
    CREDIT_CARD_PAYABLE DEBIT_CARD_PAYABLE PED_TERMINAL REMOTE_START_STOP_CAPABLE RESERVABLE RFID_READER
    START_SESSION_CONNECTOR_REQUIRED TOKEN_GROUP_CAPABLE UNLOCK_CAPABLE"""
_FACILITIES = """HOTEL RESTAURANT CAFE MALL SUPERMARKET SPORT RECREATION_AREA NATURE MUSEUM BIKE_SHARING BUS_STOP TAXI_STAND
    TRAM_STOP METRO_STATION TRAIN_STATION AIRPORT PARKING_LOT CARPOOL_PARKING FUEL_STATION WIFI"""
_PARKING_TYPES = "ALONG_MOTORWAY PARKING_GARAGE PARKING_LOT ON_DRIVEWAY ON_STREET UNDERGROUND_GARAGE"
_RESTRICTIONS = "EV_ONLY PLUGGED DISABLED CUSTOMERS MOTORCYCLES"
_EVSE_ID = r"^[A-Za-z]{2}\*?[A-Za-z0-9]{3}\*?[Ee][A-Za-z0-9][A-Za-z0-9*]{0,30}$"


class ConnectorBody(Body):
    """A socket or cable of an EVSE. The point's tariff applies."""

    id: _Id
    standard: Annotated[str, _one_of(_STANDARDS)]
    format: Literal["SOCKET", "CABLE"]
    power_type: Literal["AC_1_PHASE", "AC_2_PHASE", "AC_2_PHASE_SPLIT", "AC_3_PHASE", "DC"]
    max_voltage: _Count
    max_amperage: _Count
    max_electric_power: _Count | None = None
    terms_and_conditions: _Url | None = None


class EvseBody(Body):
    """A point to publish as an EVSE. Omitted ids, capabilities and connectors are derived from the point."""

    point_id: PointId
    uid: _Id | None = Field(default=None, description="the EVSE's id within OCPI, which never changes")
    evse_id: Annotated[str, Field(pattern=_EVSE_ID, examples=["NL*REC*E1"])] | None = None
    capabilities: list[Annotated[str, _one_of(_CAPABILITIES)]] | None = None
    connectors: list[ConnectorBody] | None = Field(
        default=None,
        max_length=10,
        description="the EVSE's connectors. CDRs name the first connector, unless a start by app has named another",
    )
    floor_level: Annotated[Text, _text(4)] | None = None
    coordinates: GeoLocation | None = None
    physical_reference: Annotated[Text, _text(16)] | None = None
    directions: list[DisplayText] | None = None
    parking_restrictions: list[Annotated[str, _one_of(_RESTRICTIONS)]] | None = None
    images: list[Image] | None = None
    accepted_service_providers: list[Annotated[Text, _text(50)]] | None = Field(
        default=None, description="the providers whose drivers can charge at the EVSE; only published in OCPI 2.3.0"
    )


class OcpiLocationBody(Body):
    """A location to publish: points at the same address.

    Coordinates and time zone each default to the first value found among the points.
    """

    name: Annotated[Text, _text(255)] | None = None
    address: Annotated[Text, _text(255)] = Field(
        description="street and number. CDRs and OCPI 2.2.1 get only the first 45 characters"
    )
    city: Annotated[Text, _text(45)]
    postal_code: Annotated[Text, _text(10)] | None = None
    state: Annotated[Text, _text(20)] | None = None
    country: Annotated[
        str,
        Field(pattern=r"^[A-Z]{3}$", examples=["NLD"], description="three-letter country code (ISO 3166-1 alpha-3)"),
    ]
    coordinates: GeoLocation | None = None
    time_zone: TimeZone | None = None
    publish: StrictBool = Field(
        default=True,
        description="whether the location may be shown; false: parties receive the location, but must not show it",
    )
    evses: list[EvseBody] = Field(
        max_length=EVSES_MAX,
        description="the location's EVSEs. Published EVSEs that are left out stay, with the status `REMOVED`",
    )
    related_locations: list[RelatedLocation] | None = None
    parking_type: Annotated[str, _one_of(_PARKING_TYPES)] | None = None
    directions: list[DisplayText] | None = None
    operator: Business | None = None
    suboperator: Business | None = None
    owner: Business | None = None
    facilities: list[Annotated[str, _one_of(_FACILITIES)]] | None = None
    opening_times: Hours | None = None
    charging_when_closed: StrictBool | None = None
    images: list[Image] | None = None
    energy_mix: EnergyMix | None = None
    help_phone: Annotated[str, Field(pattern=r"^[ -~]{1,25}$")] | None = Field(
        default=None, description="a telephone number that drivers can call for help; only published in OCPI 2.3.0"
    )


class OcpiLocationAnswer(ResponseModel):
    """A published location."""

    id: str
    definition: dict[str, Any] = Field(
        description="the location's present definition, as a request body that would change nothing"
    )
    published: dict[str, Any] = Field(description="the location as an OCPI 2.3.0 Location, with the public tariffs")
    version: Version = None


class LocationPage(ResponseModel):
    """Locations, oldest first."""

    items: list[OcpiLocationAnswer]
    next_cursor: str | None
