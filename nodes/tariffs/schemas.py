"""Bodies of ``/v1/tariffs``, ``/v1/groups`` and quotes."""

from typing import Annotated, Any

from pydantic import Field

from nodes.api.schemas.fields import Body, DriverId, Millis, NodeId, PointId, Text
from nodes.api.schemas.responses import AnswerModel
from nodes.domain.fields import MAX_ADDRESS_CHARS, MAX_NAME_CHARS
from nodes.domain.ids import POINT_ID_PATTERN, SLUG_PATTERN
from nodes.domain.tariffs.catalog import MAX_GROUP_DRIVERS, MAX_TAX_NUMBER_CHARS
from nodes.domain.tariffs.pricing.tariff_output import PARTY_PATTERN
from nodes.sites.definition import MAX_SITE_POINTS

_Json = dict[str, Any]
TariffBody = Annotated[
    _Json,
    Field(
        description="a tariff of OCPI 2.2.1 or 2.3.0, or in the short form; `groups` may name a tariff for each group"
    ),
]
"""A tariff's definition, which ``read_tariff`` validates so that the messages are the same as for files."""
_Cost = Annotated[
    _Json, Field(description="`currency`, `excl_vat`, `incl_vat`, `lines` and `taxes`, with decimal text")
]


_PointName = Annotated[str, Field(pattern=f"(?:{SLUG_PATTERN})|(?:{POINT_ID_PATTERN})")]


class GroupBody(Body):
    """All drivers of a group, and the points restricted to the group."""

    drivers: list[DriverId] = Field(max_length=MAX_GROUP_DRIVERS, fail_fast=True)
    points: list[_PointName] | None = Field(
        None,
        max_length=MAX_SITE_POINTS,
        fail_fast=True,
        description="with or without the node's id; if missing, they stay. A point that any group lists is only for those groups",
    )


class _Described(AnswerModel):
    currency: str
    line: str = Field(description="the gross prices in one line of English")
    summary: _Json = Field(description="the same as data, and as `lines` for drivers by language: `en`, `pt`")


class TariffAnswer(_Described):
    """A version of a tariff. The members from `groups` on are for operators."""

    id: str = Field(examples=["server1.standard.v3"])
    name: str
    version: int
    created_ms: Millis
    tariff: _Json = Field(description="in OCPI's form")
    groups: dict[str, str] | None = Field(None, description="the tariff of each group that has its own")
    short_form: _Json | None = Field(None, description="the tariff as it was written, if that was in the short form")
    created_by: str | None = Field(None, description="null: the points file, or a node without authentication")
    points: int | None = Field(None, description="the number of points at which this version is in force")
    warnings: list[str] | None = Field(None, description="in the response to `PUT`")


class TariffList(AnswerModel):
    """A list of tariffs sorted by name, or of a tariff's versions, newest first."""

    items: list[TariffAnswer]


class ExampleCharge(AnswerModel):
    """An example charge at constant power, followed by idle time, with the cost."""

    start_ms: Millis
    charge_s: int
    idle_s: int
    energy_wh: int
    cost_minor: int = Field(description="with taxes")
    cost: _Cost


class NamedExample(ExampleCharge):
    """A typical charge."""

    name: str = Field(description="`fast`, `evening` or `overnight`")


class PreviewAnswer(_Described):
    """The preview of an unsaved tariff, with warnings and priced examples."""

    tariff: _Json
    warnings: list[str]
    time_zone: str
    examples: list[NamedExample]


class QuoteAnswer(ExampleCharge, _Described):
    """The tariff that a driver would get at a point, and the estimated cost of a charge."""

    point_id: PointId
    tariff_id: str | None = Field(description="null: the point has only a price per kWh")
    group: str | None = Field(description="the driver's group whose tariff this is")
    time_zone: str | None
    price_per_kwh_minor: int = Field(description="at the start")
    duration_s: int
    staying_cost_minor: int = Field(description="the cost if the car stays plugged in for all of `duration_s`")


class GroupAnswer(AnswerModel):
    """A version of a group of drivers."""

    id: str = Field(examples=["server1.staff.v2"])
    name: str
    version: int
    drivers: list[str]
    points: list[str] = Field([], description="those that are kept for it")
    created_ms: Millis
    created_by: str | None


class GroupList(AnswerModel):
    """A node's groups, sorted by name."""

    items: list[GroupAnswer]


class CompanyBody(Body):
    """Changes to a company's details. An omitted member is kept, and an empty member is removed."""

    name: Annotated[Text, Field(max_length=MAX_NAME_CHARS, examples=["Recarga Sul"])] | None = None
    address: Annotated[Text, Field(max_length=MAX_ADDRESS_CHARS)] | None = None
    tax_number: Annotated[Text, Field(max_length=MAX_TAX_NUMBER_CHARS)] | None = None
    party: Annotated[str, Field(pattern=rf"{PARTY_PATTERN}|^$", examples=["NL-REC"])] | None = Field(
        default=None, description="its country and id in OCPI; fixed once an outside party is connected"
    )


class CompanyAnswer(AnswerModel):
    """The company that runs a node."""

    node: NodeId
    name: str | None = Field(description="null: clients show the node's id")
    address: str | None = Field(None, description="older nodes send neither this nor `tax_number`")
    tax_number: str | None = None
    party: str | None = None
