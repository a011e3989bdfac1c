"""Bodies of ``/v1/tariffs``, ``/v1/groups`` and quotes."""

from typing import Annotated, Any

from pydantic import Field

from nodes.api.schemas.fields import Body, DriverId, Millis, NodeId, PointId, Text, Version
from nodes.api.schemas.responses import ResponseModel
from nodes.domain.fields import ADDRESS_CHARS_MAX, NAME_CHARS_MAX
from nodes.domain.ids import POINT_ID_PATTERN, SLUG_PATTERN
from nodes.domain.tariffs.catalog import GROUP_DRIVERS_MAX, TAX_NUMBER_CHARS_MAX
from nodes.domain.tariffs.pricing.tariff_output import PARTY_PATTERN
from nodes.features.site_power.definition import SITE_POINTS_MAX

_Json = dict[str, Any]
TariffBody = Annotated[
    _Json,
    Field(
        description="a tariff in the form of OCPI 2.2.1 or 2.3.0, or in the short form; `groups` may name a "
        "tariff for each group of drivers"
    ),
]
"""A tariff's definition, which ``read_tariff`` validates so that the messages are the same as for files."""
_Cost = Annotated[
    _Json,
    Field(
        description="the cost in detail: `currency`, `excl_vat`, `incl_vat`, `lines` and `taxes`, with amounts as "
        "decimal text"
    ),
]


_PointName = Annotated[str, Field(pattern=f"(?:{SLUG_PATTERN})|(?:{POINT_ID_PATTERN})")]


class GroupBody(Body):
    """All drivers of a group, and the points restricted to the group."""

    drivers: list[DriverId] = Field(max_length=GROUP_DRIVERS_MAX, fail_fast=True)
    points: list[_PointName] | None = Field(
        None,
        max_length=SITE_POINTS_MAX,
        fail_fast=True,
        description="the points restricted to the group, with or without the node's id; if omitted, the list "
        "stays unchanged. A point that groups list can be used only by these groups' drivers",
    )


class _Described(ResponseModel):
    currency: str
    line: str = Field(description="the gross prices in one line of English")
    summary: _Json = Field(
        description="the gross prices as structured data, and in `lines` as text for drivers, by language: `en`, `pt`"
    )


class TariffAnswer(_Described):
    """A version of a tariff. The members from `groups` on are for operators."""

    id: str = Field(examples=["server1.standard.v3"])
    name: str
    version: int
    created_ms: Millis
    tariff: _Json = Field(description="the tariff in OCPI's form")
    groups: dict[str, str] | None = Field(
        None, description="the tariff of each group of drivers that has its own tariff"
    )
    short_form: _Json | None = Field(None, description="the tariff as it was written, if that was in the short form")
    created_by: str | None = Field(
        None,
        description="the operator who created this version; null: it came from the points file, or the node has "
        "no authentication",
    )
    points: int | None = Field(None, description="the number of points at which this version is in force")
    warnings: list[str] | None = Field(None, description="warnings about the tariff; only in the response to `PUT`")


class TariffList(ResponseModel):
    """A list of tariffs sorted by name, or of a tariff's versions, newest first."""

    items: list[TariffAnswer]


class ExampleCharge(ResponseModel):
    """An example charge at constant power, followed by idle time, with the cost."""

    start_ms: Millis
    charge_s: int
    idle_s: int
    energy_wh: int
    cost_minor: int = Field(description="the cost including taxes, in the currency's minor unit")
    cost: _Cost


class NamedExample(ExampleCharge):
    """A typical charge."""

    name: str = Field(description="the example's name: `fast`, `evening` or `overnight`")


class PreviewAnswer(_Described):
    """The preview of an unsaved tariff, with warnings and priced examples."""

    tariff: _Json
    warnings: list[str]
    time_zone: str
    examples: list[NamedExample]


class QuoteAnswer(ExampleCharge, _Described):
    """The tariff that a driver would get at a point, and the estimated cost of a charge."""

    point_id: PointId
    tariff_id: str | None = Field(description="id of the tariff's version; null: the point has only a price per kWh")
    group: str | None = Field(description="the driver's group whose tariff this is")
    time_zone: str | None
    price_per_kwh_minor: int = Field(
        description="the price per kWh at the start of the charge, in the currency's minor unit"
    )
    duration_s: int
    staying_cost_minor: int = Field(description="the cost if the car stays plugged in for all of `duration_s`")
    has_station: bool | None = Field(
        description="whether a charging station measures the point's energy; null: the point's node did not respond"
    )


class GroupAnswer(ResponseModel):
    """A version of a group of drivers."""

    id: str = Field(examples=["server1.staff.v2"])
    name: str
    version: int
    drivers: list[str]
    points: list[str] = Field([], description="the points that are restricted to the group")
    created_ms: Millis
    created_by: str | None


class GroupList(ResponseModel):
    """A node's groups, sorted by name."""

    items: list[GroupAnswer]


class CompanyBody(Body):
    """Changes to a company's details. An omitted member is kept, and an empty member is removed."""

    name: Annotated[Text, Field(max_length=NAME_CHARS_MAX, examples=["Recarga Sul"])] | None = None
    address: Annotated[Text, Field(max_length=ADDRESS_CHARS_MAX)] | None = None
    tax_number: Annotated[Text, Field(max_length=TAX_NUMBER_CHARS_MAX)] | None = None
    party: Annotated[str, Field(pattern=rf"{PARTY_PATTERN}|^$", examples=["NL-REC"])] | None = Field(
        default=None,
        description="the company's country and party id in OCPI; can't be changed once an outside party is connected",
    )


class CompanyAnswer(ResponseModel):
    """The company that runs a node."""

    node: NodeId
    name: str | None = Field(description="the company's name; null: clients show the node's id instead")
    address: str | None = Field(description="the company's address")
    tax_number: str | None
    party: str | None = None
    version: Version = None
