"""Bodies of ``/v1/sites``."""

from typing import Annotated, Any, Self

from pydantic import BeforeValidator, Field, model_validator

from nodes.api.schemas.fields import Body, DateTime, Millis, Version, response_field_without_range, to_ms
from nodes.api.schemas.responses import AnswerModel
from nodes.domain.sites.allotment import Reason
from nodes.domain.sites.site import MAX_CURRENT_A, MAX_SITE_POWER_W, GridLimit, MeterValue, Phase, Site
from nodes.responses.record_models import ModelOf
from nodes.sites.definition import IN_WATTS, SiteDefinition
from nodes.sites.status import PointState

SiteBody = Annotated[dict[str, Any], BeforeValidator(lambda data: data, json_schema_input_type=SiteDefinition)]
"""A site's definition, which ``site_from`` validates so that the messages are the same as for points files."""

_Current = Annotated[float, Field(ge=-MAX_CURRENT_A, le=MAX_CURRENT_A, strict=True)]


class GridLimitBody(Body):
    """A temporary limit of the grid connection.

    The limit is `limit_w`, `limit_a` or both, and lasts from `start` or `start_ms` (default: now) until `end` or
    `end_ms`.
    """

    limit_w: Annotated[int, Field(ge=0, le=MAX_SITE_POWER_W, strict=True), IN_WATTS] | None = None
    limit_a: Annotated[float, Field(ge=0, le=MAX_CURRENT_A, strict=True)] | None = None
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

    def limit(self, name: str, now_ms: int) -> GridLimit:
        """Return the ``GridLimit`` that this body describes."""
        start_ms = self.start_ms if self.start is None else to_ms(self.start)
        return GridLimit(
            name=name,
            start_ms=now_ms if start_ms is None else start_ms,
            end_ms=(self.end_ms or 0) if self.end is None else to_ms(self.end),
            limit_w=self.limit_w,
            limit_a=self.limit_a,
        )


class SiteMeterBody(Body):
    """The load on the grid connection from everything but the site's points. A negative load is a surplus."""

    power_w: Annotated[float, Field(ge=-MAX_SITE_POWER_W, le=MAX_SITE_POWER_W, strict=True)] | None = Field(
        default=None, description="watts; without `currents_a`, taken to be spread evenly on the phases"
    )
    currents_a: Annotated[list[_Current], Field(min_length=3, max_length=3, fail_fast=True)] | None = Field(
        default=None, description="amperes on L1, L2 and L3"
    )
    at_ms: Millis | None = Field(default=None, description="when it was measured; default and latest: now")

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


class SiteAnswer(ModelOf[AnswerModel, Site, response_field_without_range]):
    """A site, with the definition and the grid limits that aren't over."""

    warnings: list[str] | None = Field(default=None, description="after `PUT`: when its tariff has no price, if so")
    version: Version = None


class SiteList(AnswerModel):
    """The sites of a node, sorted by id."""

    items: list[SiteAnswer]


class SiteMeterAnswer(AnswerModel):
    """The effect of the latest meter value."""

    limit_w: int = Field(description="what the site's points may take together now")
    stale_ms: Millis = Field(description="from when the firm limit holds, unless another value comes")


class CircuitPower(AnswerModel):
    """A limit of a site, with the power drawn, in watts.

    For a phase's amperes, divide the watts by the site's voltage.
    """

    name: str | None = Field(description="null: the grid connection")
    phase: Phase | None = Field(description="null: all phases together")
    limit_w: int
    counted_w: int
    measured_w: int


class PointPower(AnswerModel):
    """The power state of a site's point."""

    point_id: str
    station_id: str | None
    session_id: str | None
    state: PointState
    max_power_w: int
    granted_w: int = Field(description="its session's last limit")
    counted_w: int = Field(description="the most that it may be drawing")
    measured_w: int | None
    reason: Reason | None = Field(description="why its session has less than its maximum")


class SiteProblem(AnswerModel):
    """A problem at a site that needs an operator's attention."""

    point_id: str | None
    text: str


class PointFindings(AnswerModel):
    """The findings on how a point's station behaves, in English."""

    point_id: str
    station_id: str
    is_verified: bool = Field(description="whether a car was seen to keep a limit there")
    profile: str = Field(description="the form of charging profile that it takes")
    readings: str
    cut: str = Field(description="whether a car has followed a lower limit, and how fast")
    offline: str = Field(description="what it does without the node")
    advice: list[str] = Field(description="what to set in the station or the site")


class SiteCheckAnswer(AnswerModel):
    """The findings on a site's stations."""

    site: str
    is_running: bool = Field(description="whether a check is under way")
    points: list[PointFindings]


class SitePowerAnswer(AnswerModel):
    """The present distribution of a site's power."""

    site: str
    as_of_ms: Millis
    scheduler: str
    limit_w: int = Field(description="what the points may take from the grid connection now")
    reason: Reason | None = Field(description="why that is less than the connection's rating")
    counted_w: int
    measured_w: int
    circuits: list[CircuitPower]
    points: list[PointPower]
    problems: list[SiteProblem]
