"""Bodies of ``/v1/sites``."""

from typing import Annotated, Any, Self

from pydantic import BeforeValidator, Field, model_validator

from nodes.api.schemas.fields import Body, DateTime, Millis, response_field_without_range, to_ms
from nodes.api.schemas.responses import AnswerModel
from nodes.domain.site import MAX_CURRENT_A, MAX_SITE_POWER_W, GridLimit, MeterValue, Site
from nodes.power._definition import IN_WATTS, SiteDefinition
from nodes.responses.record_models import ModelOf

SiteBody = Annotated[dict[str, Any], BeforeValidator(lambda data: data, json_schema_input_type=SiteDefinition)]
"""Left to ``site_from``, so that the messages are those of points files."""

_Current = Annotated[float, Field(ge=-MAX_CURRENT_A, le=MAX_CURRENT_A, strict=True)]


class GridLimitBody(Body):
    """`limit_w`, `limit_a` or both, from `start` or `start_ms` (default: now) until `end` or `end_ms`."""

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
        """Return the record."""
        start_ms = self.start_ms if self.start is None else to_ms(self.start)
        return GridLimit(
            name=name,
            start_ms=now_ms if start_ms is None else start_ms,
            end_ms=(self.end_ms or 0) if self.end is None else to_ms(self.end),
            limit_w=self.limit_w,
            limit_a=self.limit_a,
        )


class SiteMeterBody(Body):
    """What everything but the site's points takes from the grid connection; negative: a surplus."""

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
        """Return the record."""
        return MeterValue(
            at_ms=now_ms if self.at_ms is None else min(self.at_ms, now_ms),
            power_w=sum(self.currents_a or ()) * voltage_v if self.power_w is None else self.power_w,
            currents_a=None if self.currents_a is None else tuple(self.currents_a),
        )


class SiteAnswer(ModelOf[AnswerModel, Site, response_field_without_range]):
    """A site: its definition, and the grid limits that aren't over."""


class SiteList(AnswerModel):
    """The sites of a node, sorted by id."""

    items: list[SiteAnswer]


class SiteMeterAnswer(AnswerModel):
    """The effect of the latest meter value."""

    limit_w: int = Field(description="what the site's points may take together now")
    stale_ms: Millis = Field(description="from when the firm limit holds, unless another value comes")
