"""Bodies about how a site shares its power."""

from typing import Annotated

from pydantic import Field

from nodes.api.schemas.fields import Body, DriverId, Millis
from nodes.api.schemas.responses import AnswerModel, SessionPower
from nodes.domain.site import Phase
from nodes.power._state import PointState, Reason


class FollowBody(Body):
    """Which limit the client follows."""

    applied: Annotated[int, Field(ge=0, le=2**53 - 1, strict=True)] | None = Field(
        default=None, description="the `version` of the last limit that it has applied"
    )
    driver_id: DriverId | None = None


class FollowAnswer(AnswerModel):
    """A session's limit."""

    power: SessionPower | None = Field(description="null: its point is in no site")


class CircuitPower(AnswerModel):
    """One limit of a site, in watts. On a phase, amperes are these watts divided by the site's voltage."""

    name: str | None = Field(description="null: the grid connection")
    phase: Phase | None = Field(description="null: all phases together")
    limit_w: int
    counted_w: int
    measured_w: int


class PointPower(AnswerModel):
    """A point of a site."""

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
    """What an operator has to know."""

    point_id: str | None
    text: str


class SitePowerAnswer(AnswerModel):
    """How a site shares its power."""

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
