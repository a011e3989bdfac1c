"""Bodies of ``/v1/sites``."""

from typing import Annotated, Any, Self

from pydantic import BeforeValidator, Field, model_validator

from nodes.api.schemas.fields import Body, DateTime, Millis, Version, response_field_without_range, to_ms
from nodes.api.schemas.responses import ResponseModel
from nodes.domain.sites import site
from nodes.domain.sites.allotment import Reason
from nodes.domain.sites.site import CURRENT_A_MAX, SITE_POWER_W_MAX, MeterValue, Phase, Site
from nodes.features.site_power.definition import IN_WATTS, SiteDefinition
from nodes.features.site_power.status import PointState
from nodes.responses.record_models import ModelOf

SiteBody = Annotated[dict[str, Any], BeforeValidator(lambda data: data, json_schema_input_type=SiteDefinition)]
"""A site's definition, which ``site_from`` validates so that the messages are the same as for points files."""

_Current = Annotated[float, Field(ge=-CURRENT_A_MAX, le=CURRENT_A_MAX, strict=True)]


class GridLimitBody(Body):
    """A temporary limit of the grid connection.

    The limit is `limit_w`, `limit_a` or both, and lasts from `start` or `start_ms` (default: now) until `end` or
    `end_ms`.
    """

    limit_w: Annotated[int, Field(ge=0, le=SITE_POWER_W_MAX, strict=True), IN_WATTS] | None = None
    limit_a: Annotated[float, Field(ge=0, le=CURRENT_A_MAX, strict=True)] | None = None
    start_ms: Millis | None = None
    start: DateTime | None = None
    end_ms: Millis | None = None
    end: DateTime | None = None

    @model_validator(mode="after")
    def _is_complete(self) -> Self:
        if self.limit_w is None and self.limit_a is None:
            raise ValueError("expected limit_w or limit_a, found neither")
        if (self.end_ms is None) == (self.end is None) or None not in (self.start_ms, self.start):
            raise ValueError("expected one of end_ms and end, and at most one of start_ms and start")
        return self

    def limit(self, name: str, now_ms: int) -> site.GridLimit:
        """Return the ``site.GridLimit`` that this body describes."""
        start_ms = self.start_ms if self.start is None else to_ms(self.start)
        return site.GridLimit(
            name=name,
            start_ms=now_ms if start_ms is None else start_ms,
            end_ms=(self.end_ms or 0) if self.end is None else to_ms(self.end),
            limit_w=self.limit_w,
            limit_a=self.limit_a,
        )


class SiteMeterBody(Body):
    """The load on the grid connection from everything but the site's points. A negative load is a surplus."""

    power_w: Annotated[float, Field(ge=-SITE_POWER_W_MAX, le=SITE_POWER_W_MAX, strict=True)] | None = Field(
        default=None,
        description="the load in watts. Without `currents_a`, it is assumed to be spread evenly over the phases",
    )
    currents_a: Annotated[list[_Current], Field(min_length=3, max_length=3, fail_fast=True)] | None = Field(
        default=None, description="the currents on L1, L2 and L3, in amperes"
    )
    at_ms: Millis | None = Field(
        default=None, description="when the load was measured; default: now. A time in the future counts as now"
    )

    @model_validator(mode="after")
    def _has_a_value(self) -> Self:
        if self.power_w is None and self.currents_a is None:
            raise ValueError("expected power_w or currents_a, found neither")
        return self

    def value(self, voltage_v: int, now_ms: int) -> MeterValue:
        """Return the ``MeterValue`` that this body describes."""
        return MeterValue(
            at_ms=now_ms if self.at_ms is None else min(self.at_ms, now_ms),
            power_w=sum(self.currents_a or ()) * voltage_v if self.power_w is None else self.power_w,
            currents_a=None if self.currents_a is None else tuple(self.currents_a),
        )


class GridLimit(ModelOf[ResponseModel, site.GridLimit, response_field_without_range]):
    """A grid limit: a lower limit of the grid connection for some time."""

    version: Version = None


class SiteAnswer(ModelOf[ResponseModel, Site, response_field_without_range]):
    """A site, with the definition and the grid limits that aren't over."""

    grid_limits: list[GridLimit]
    warnings: list[str] | None = Field(
        default=None,
        description="in the response to `PUT`: warnings about situations in which the site's tariff has no price, "
        "if there are any",
    )
    version: Version = None


class SiteList(ResponseModel):
    """The sites of a node, sorted by id."""

    items: list[SiteAnswer]


class SiteMeterAnswer(ResponseModel):
    """The effect of the latest meter value."""

    limit_w: int = Field(description="the power that the site's points may draw together now, in watts")
    stale_ms: Millis = Field(
        description="when this value expires. Unless another value arrives, the meter's firm limit applies from then on"
    )


class CircuitPower(ResponseModel):
    """A limit of a site, with the power drawn, in watts.

    For a phase's amperes, divide the watts by the site's voltage.
    """

    name: str | None = Field(description="the circuit's name; null: the grid connection")
    phase: Phase | None = Field(description="the phase that the limit applies to; null: all phases together")
    limit_w: int
    counted_w: int
    measured_w: int


class PointPower(ResponseModel):
    """The power state of a site's point."""

    point_id: str
    station_id: str | None
    session_id: str | None
    state: PointState
    max_power_w: int
    granted_w: int = Field(description="the last limit granted to the point's session, in watts")
    counted_w: int = Field(description="the most power that the point may be drawing, in watts")
    measured_w: int | None
    reason: Reason | None = Field(description="why the point's session gets less than the point's maximum power")


class SiteProblem(ResponseModel):
    """A problem at a site that needs an operator's attention."""

    point_id: str | None
    text: str


class PointFindings(ResponseModel):
    """The findings on how a point's station behaves, in English."""

    point_id: str
    station_id: str
    is_verified: bool = Field(description="whether a car has been seen to keep to a power limit at this point")
    profile: str = Field(description="the form of charging profile that the station accepts")
    readings: str
    cut: str = Field(description="whether a car has followed a lower limit, and how fast")
    offline: str = Field(description="how the station behaves while it has no connection to the node")
    advice: list[str] = Field(description="recommended changes to the settings of the station or the site")


class SiteCheckAnswer(ResponseModel):
    """The findings on a site's stations."""

    site: str
    is_running: bool = Field(description="whether a check is under way")
    points: list[PointFindings]


class SitePowerAnswer(ResponseModel):
    """The present distribution of a site's power."""

    site: str
    as_of_ms: Millis
    scheduler: str
    limit_w: int = Field(description="the power that the points may draw from the grid connection now, in watts")
    reason: Reason | None = Field(description="why `limit_w` is below the connection's rating")
    counted_w: int
    measured_w: int
    circuits: list[CircuitPower]
    points: list[PointPower]
    problems: list[SiteProblem]
