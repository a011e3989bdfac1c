"""Request bodies."""

from collections.abc import Callable
from datetime import datetime
from typing import Annotated, Any, Literal

from pydantic import ConfigDict, Field, StrictBool, ValidationInfo, field_validator, model_validator

from nodes.api.schemas.fields import (
    WHO_DRIVES,
    Address,
    Body,
    Currency,
    DateTime,
    DriverId,
    EnergyWh,
    Millis,
    Name,
    NodeId,
    PointId,
    PowerW,
    PriceMinor,
    Text,
    TimeZone,
    request_field,
    to_ms,
)
from nodes.domain.amounts import NO_CURRENCY
from nodes.domain.commands import (
    ChangePoint,
    ClearFault,
    MoveReservation,
    PlugIn,
    ReportFault,
    Reserve,
    ReserveAny,
    ReserveNow,
)
from nodes.domain.fields import NAME_CHARS_MAX, Member
from nodes.domain.ids import POINT_ID_PATTERN, SLUG_PATTERN
from nodes.domain.point import NO_OWN_PRICE, OWN_PRICE_IN_FORCE, SET_BY_NODE, Connector, Location, PointSpec, Terms
from nodes.domain.tariffs.rules import NO_TARIFF
from nodes.requests.claims import PingPayload
from nodes.responses.record_models import ModelOf, field

_DurationS = Annotated[
    int,
    Field(
        ge=1,
        le=31_622_400,
        strict=True,
        description="duration in seconds, starting now. It is shortened if the next reservation or the point's "
        "terms require that, except with `site_id` or `wait`",
        examples=[3_600],
    ),
]


def time_ms(ms: int | None, moment: datetime | None) -> int:
    """Return a time in milliseconds that was given either as milliseconds or as a datetime."""
    if ms is not None:
        return ms
    assert moment is not None
    return to_ms(moment)


def _term_field(member: Member) -> tuple[Any, Any]:
    return int | None, field(member, default=None, strict=True)


class TermsBody(ModelOf[Body, Terms, _term_field]):
    """Terms of reserving and using a point. Missing terms get the default, or stay unchanged."""

    def given(self) -> dict[str, int]:
        """Return the terms present in the request."""
        return self.model_dump(exclude_none=True)


class LocationBody(Body):
    """The location of a point."""

    lat: (
        Annotated[float, Field(ge=-90, le=90, strict=True, description="latitude in WGS 84 degrees", examples=[-8.063])]
        | None
    ) = None
    lon: (
        Annotated[
            float, Field(ge=-180, le=180, strict=True, description="longitude in WGS 84 degrees", examples=[-34.871])
        ]
        | None
    ) = None
    address: Address | None = None


class _NewPoint(Body):
    id: Annotated[
        str,
        Field(
            pattern=f"(?:{SLUG_PATTERN})|(?:{POINT_ID_PATTERN})",
            max_length=100,
            description="the new point's id, such as `server1.centro-01`. For a point of this node, the part after "
            "the dot is enough",
            examples=["centro-01"],
        ),
    ]


def _point_field(member: Member) -> tuple[Any, Any] | None:
    """Field rule of a new point: omits the members set by the node."""
    return None if member.name in SET_BY_NODE else request_field(member)


class PointBody(ModelOf[_NewPoint, PointSpec, _point_field]):
    """A new charging point. A point with a `tariff` needs no `price_per_kwh_minor`."""

    name: Name
    location: LocationBody = LocationBody()
    connector: Connector | None = None
    connector_label: Annotated[Text, Field(max_length=NAME_CHARS_MAX)] | None = None
    currency: Currency | None = Field(
        default=None,
        description="the point's currency. Default: that of its tariff, or else the only currency of the node's points; "
        "BRL for a node's first point if that is in Brazil",
    )
    terms: TermsBody = TermsBody()
    time_zone: TimeZone | None = None

    @model_validator(mode="wrap")
    @classmethod
    def _with_only_a_tariff(cls, given: Any, validate: Callable[[Any], PointBody]) -> PointBody:
        if not isinstance(given, dict) or "price_per_kwh_minor" in given or given.get("tariff") in (None, NO_TARIFF):
            return validate(given)
        body = validate(given | {"price_per_kwh_minor": 0})
        body.model_fields_set.remove("price_per_kwh_minor")
        return body

    @model_validator(mode="after")
    def _check_rules_of_points(self) -> PointBody:
        """Build the point's description, whose ``ValueError`` for contradictory members becomes a validation error."""
        self.spec()
        return self

    def spec(self) -> PointSpec:
        """Return the point's description. Raises ``ValueError``, which validation rules out."""
        given = {name: value for name, value in self if name != "id"}
        location = Location(self.location.lat, self.location.lon, self.location.address)
        given.update(location=location, terms=Terms(**self.terms.given()))
        given.update(currency=self.currency or NO_CURRENCY)  # the owner chooses
        has_price = "price_per_kwh_minor" in self.model_fields_set
        return PointSpec(**given, own_price_minor=OWN_PRICE_IN_FORCE if has_price else NO_OWN_PRICE)


class PointPatchBody(Body):
    """Changes to a point. Missing members stay unchanged."""

    name: Name | None = None
    price_per_kwh_minor: PriceMinor | None = Field(
        default=None,
        description="the point's own price per kWh, in the currency's minor unit. Unless `tariff` is given too, "
        "this price replaces any tariff",
    )
    tariff: Annotated[str, Field(pattern=f"^$|{SLUG_PATTERN}")] | None = Field(
        default=None,
        description="name of the point's tariff. Empty: use the site's tariff, or else the point's own price; "
        "`none`: use the point's own price",
    )
    maintenance: StrictBool | None = None
    terms: TermsBody | None = None
    time_zone: TimeZone | None = None
    location: LocationBody | None = Field(
        default=None,
        description="changes to the location: an omitted member stays unchanged, and a null member is removed",
    )
    max_power_w: PowerW | None = None
    connector: Connector | Literal[""] | None = Field(
        default=None, description="the connector type; empty: none. Changing the type removes the old label"
    )
    connector_label: Annotated[Text, Field(max_length=NAME_CHARS_MAX)] | None = Field(
        None, description="the connector's name as free text; empty: none"
    )
    currency: Currency | None = Field(default=None, description="the point's currency; prices are not converted")
    retired: StrictBool | None = Field(
        default=None, description="true retires the point; false brings a retired point back into service"
    )
    fault: Annotated[Text, Field(max_length=500)] | None = Field(
        default=None,
        description="description of a fault; empty: the point works again. Cannot be combined with other changes",
    )

    @model_validator(mode="after")
    def _is_consistent(self) -> PointPatchBody:
        others = [value for name, value in self if name != "fault"]
        if self.fault is not None and any(value is not None for value in others):
            raise ValueError("fault cannot be combined with other changes")
        if self.fault is None and all(value is None for value in others):
            raise ValueError("expected at least one change")
        return self

    def action(self) -> ChangePoint | ReportFault | ClearFault:
        """Return the command."""
        if self.fault is not None:
            return ReportFault(self.fault) if self.fault else ClearFault()
        terms = {} if self.terms is None else self.terms.given()
        location = None if self.location is None else tuple(self.location.model_dump(exclude_unset=True).items())
        plain = {name: value for name, value in self if name not in ("fault", "terms", "location")}
        return ChangePoint(terms=tuple(sorted(terms.items())), location=location, **plain)


class _WithNeeds(Body):
    """The departure and energy that a driver may state, so that a site shares power better."""

    departure_ms: Millis | None = Field(default=None, description="the driver's planned departure time")
    departure: DateTime | None = Field(
        default=None, description="the driver's planned departure time in RFC 3339, instead of `departure_ms`"
    )
    wanted_wh: EnergyWh | None = Field(default=None, description="the total energy that the driver wants, in Wh")

    @field_validator("departure")
    @classmethod
    def _has_one_departure(cls, departure: datetime | None, info: ValidationInfo) -> datetime | None:
        if departure is not None and info.data.get("departure_ms") is not None:
            raise ValueError("expected only one of departure_ms and departure")
        return departure

    def needs(self) -> tuple[int | None, int | None]:
        """Return the departure in milliseconds, and the energy."""
        return self.departure_ms if self.departure is None else to_ms(self.departure), self.wanted_wh


class NeedsBody(_WithNeeds):
    """The driver's planned departure and wanted energy. An omitted value is cleared."""

    driver_id: DriverId | None = None


class PlaceBody(Body):
    """The point or site at which a driver wants to charge, and whether the driver would wait in line."""

    site_id: Annotated[str, Field(pattern=POINT_ID_PATTERN)] | None = Field(
        default=None, description="reserve any point of this site; replaces `point_id`"
    )
    point_id: PointId | None = Field(default=None, validate_default=True)
    connector: Connector | None = Field(default=None, description="with `site_id`: only a point with this connector")
    wait: StrictBool = Field(default=False, description="if nothing is free, wait in line")

    @field_validator("point_id")
    @classmethod
    def _has_one_place(cls, point_id: str | None, info: ValidationInfo) -> str | None:
        is_site_valid = "site_id" in info.data
        if is_site_valid and (point_id is None) == (info.data["site_id"] is None):
            raise ValueError("expected point_id, or site_id for any point of a site")
        return point_id

    @model_validator(mode="after")
    def _has_connector_only_with_site(self) -> PlaceBody:
        if self.connector is not None and self.site_id is None:
            raise ValueError("expected connector only with site_id")
        return self

    @property
    def place(self) -> str:
        """The id of the point or of the site."""
        return self.point_id or self.site_id or ""


class ReservationBody(_WithNeeds, PlaceBody):
    """A window on a point or at a site: `start_ms` (or `start`) and `end_ms` (or `end`); or `duration_s` from now on."""

    driver_id: DriverId | None = Field(default=None, description=WHO_DRIVES)
    start_ms: Millis | None = None
    start: DateTime | None = None
    end_ms: Millis | None = None
    end: DateTime | None = None
    duration_s: _DurationS | None = None
    wait_until_ms: Millis | None = Field(
        default=None,
        description="with `wait`: when to stop waiting. Default: the middle of the window, or with `duration_s` "
        "four hours from now",
    )

    @model_validator(mode="after")
    def _has_one_window(self) -> ReservationBody:
        starts = (self.start_ms is not None) + (self.start is not None)
        ends = (self.end_ms is not None) + (self.end is not None)
        if (starts, ends, self.duration_s is not None) not in ((1, 1, False), (0, 0, True)):
            raise ValueError("expected start_ms or start, and end_ms or end; or only duration_s, which begins now")
        if self.wait_until_ms is not None and not self.wait:
            raise ValueError("expected wait_until_ms only with wait")
        return self

    def action(self, driver_id: str) -> Reserve | ReserveNow | ReserveAny:
        """Return the command for the driver. Raises ``ValueError``, which validation rules out."""
        if self.site_id is not None or self.wait:
            return self._any_point(driver_id)
        if self.duration_s is not None:
            return ReserveNow(driver_id, self.duration_s, *self.needs())
        return Reserve(driver_id, time_ms(self.start_ms, self.start), time_ms(self.end_ms, self.end), *self.needs())

    def _any_point(self, driver_id: str) -> ReserveAny:
        departure_ms, wanted_wh = self.needs()
        return ReserveAny(
            driver_id=driver_id,
            site_id=self.site_id,
            point_id=self.point_id,
            start_ms=self.start_ms if self.start is None else to_ms(self.start),
            end_ms=self.end_ms if self.end is None else to_ms(self.end),
            duration_s=self.duration_s,
            connector=self.connector,
            wait=self.wait,
            wait_until_ms=self.wait_until_ms,
            departure_ms=departure_ms,
            wanted_wh=wanted_wh,
        )


class RelocateBody(Body):
    """The point of the same node that is to take the reservation."""

    point_id: PointId


class MoveBody(Body):
    """A new start (`start_ms` or `start`), a new end (`end_ms` or `end`), or both. An omitted time stays unchanged."""

    driver_id: DriverId | None = Field(default=None, description="if given, only this driver's reservation is moved")
    start_ms: Millis | None = None
    start: DateTime | None = None
    end_ms: Millis | None = None
    end: DateTime | None = None

    @model_validator(mode="after")
    def _has_a_time(self) -> MoveBody:
        starts = (self.start_ms is not None) + (self.start is not None)
        ends = (self.end_ms is not None) + (self.end is not None)
        if max(starts, ends) != 1:
            raise ValueError("expected start_ms or start, end_ms or end, or one of each")
        return self

    def action(self, reservation_id: str, driver_id: str | None) -> MoveReservation:
        """Return the command."""
        start_ms = self.start_ms if self.start is None else to_ms(self.start)
        return MoveReservation(
            reservation_id, start_ms, self.end_ms if self.end is None else to_ms(self.end), driver_id
        )


class StartBody(_WithNeeds):
    """Start of a session under a reservation."""

    driver_id: DriverId | None = Field(default=None, description="if given, only this driver's reservation is started")
    max_energy_wh: EnergyWh | None = Field(default=None, description="the most energy that the battery can take, in Wh")


class PlugInBody(_WithNeeds):
    """Start of a session, with or without a reservation."""

    driver_id: DriverId | None = Field(default=None, description=WHO_DRIVES)
    end_ms: Millis | None = Field(
        default=None, description="end of the session if there is no reservation; default: none"
    )
    duration_s: _DurationS | None = None
    max_energy_wh: EnergyWh | None = Field(default=None, description="the most energy that the battery can take, in Wh")

    @model_validator(mode="after")
    def _has_one_end(self) -> PlugInBody:
        if self.end_ms is not None and self.duration_s is not None:
            raise ValueError("expected only one of end_ms and duration_s")
        return self

    def action(self, driver_id: str) -> PlugIn:
        """Return the command for the driver."""
        return PlugIn(driver_id, self.end_ms, self.max_energy_wh, self.duration_s, *self.needs())


class MeterBody(Body):
    """A meter reading."""

    energy_wh: EnergyWh
    driver_id: DriverId | None = None
    state: Literal["charging", "idle", "paused"] | None = Field(
        default=None,
        description="the session's state from now on: `idle` if the vehicle asks for no power, `paused` if the "
        "charger supplies none; default: unchanged",
    )


class StopBody(Body):
    """End of a session."""

    energy_wh: EnergyWh | None = Field(
        default=None, description="the final meter reading; default: the previous reading"
    )
    driver_id: DriverId | None = None


class PingBody(Body):
    """A ping between nodes. Newer nodes may send more members."""

    model_config = ConfigDict(extra="ignore")

    tidings: PingPayload
    reach: NodeId | None = Field(
        default=None, description="a node to ping first; `reached` in the response says whether it responded"
    )


class FollowBody(Body):
    """A request for a session's power limit, which can acknowledge the last limit applied by the client."""

    applied: Annotated[int, Field(ge=0, le=2**53 - 1, strict=True)] | None = Field(
        default=None, description="`version` of the last power limit that the client has applied"
    )
    driver_id: DriverId | None = None
