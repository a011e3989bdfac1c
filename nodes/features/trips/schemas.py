"""Bodies of ``/v1/trips`` and ``/v1/stops``."""

from typing import Annotated, Any

from pydantic import Field, StrictBool, model_validator

from nodes.api.schemas.fields import (
    WHO_DRIVES,
    Body,
    DateTime,
    DriverId,
    Millis,
    NodeId,
    PointId,
    PointVersion,
    PowerW,
    TripId,
    Version,
    response_field,
)
from nodes.api.schemas.requests import time_ms
from nodes.api.schemas.responses import HeldPageAnswer, ResponseModel
from nodes.domain.commands import PrepareStop
from nodes.domain.fields import Member
from nodes.domain.reservation import Reservation
from nodes.domain.trips.trip import STOP_MEMBERS, CancelOutcome, Known, Trip, TripStatus
from nodes.requests.actions import Nearby, PlanTrip, StopWish, coordinator_of
from nodes.responses.record_models import ModelOf

STOPS_MAX = 20
"""Maximum number of stops per trip."""
_ANY_OF_MAX = 10
_RADIUS_M_MAX = 200_000

_StopNumber = Annotated[
    int, Field(ge=0, lt=STOPS_MAX, strict=True, description="index of the stop in the trip, from 0")
]


class NearBody(Body):
    """A search for any point near a place."""

    lat: Annotated[
        float, Field(ge=-90, le=90, strict=True, description="latitude in WGS 84 degrees", examples=[-8.063])
    ]
    lon: Annotated[
        float, Field(ge=-180, le=180, strict=True, description="longitude in WGS 84 degrees", examples=[-34.871])
    ]
    radius_m: Annotated[
        float, Field(gt=0, le=_RADIUS_M_MAX, strict=True, description="search radius in metres", examples=[2_000])
    ]
    min_power_w: PowerW = 1


class StopWishBody(Body):
    """A requested stop: a window on `point_id`, on the first available point of `any_of`, or `near` a place."""

    point_id: PointId | None = None
    any_of: Annotated[list[PointId], Field(min_length=1, max_length=_ANY_OF_MAX)] | None = None
    near: NearBody | None = None
    start_ms: Millis | None = None
    start: DateTime | None = None
    end_ms: Millis | None = None
    end: DateTime | None = None

    @model_validator(mode="after")
    def _has_one_place_and_window(self) -> StopWishBody:
        if sum(place is not None for place in (self.point_id, self.any_of, self.near)) != 1:
            raise ValueError("expected one of point_id, any_of, near")
        if self.any_of is not None and len(dict.fromkeys(self.any_of)) < len(self.any_of):
            raise ValueError("any_of names a point twice")
        if (self.start_ms is None) == (self.start is None) or (self.end_ms is None) == (self.end is None):
            raise ValueError("expected start_ms or start, and end_ms or end")
        return self

    def wish(self) -> StopWish:
        """Return the requested stop."""
        points = (self.point_id,) if self.point_id is not None else tuple(self.any_of or ())
        near = None if self.near is None else Nearby(**self.near.model_dump())
        return StopWish(time_ms(self.start_ms, self.start), time_ms(self.end_ms, self.end), points, near)


class TripBody(Body):
    """A trip to reserve, with the stops in order of time and without overlaps."""

    driver_id: DriverId | None = Field(default=None, description=WHO_DRIVES)
    stops: Annotated[list[StopWishBody], Field(min_length=1, max_length=STOPS_MAX)]
    coordinator: NodeId | None = Field(
        default=None,
        description="the node that coordinates the trip; default: the owner of the first named point. Required if "
        "no stop names a point",
    )

    def plan(self, driver_id: str) -> tuple[str | None, PlanTrip]:
        """Return the coordinator and the command. The coordinator is None if the request names no point and no node."""
        wishes = tuple(stop.wish() for stop in self.stops)
        return self.coordinator or coordinator_of(wishes), PlanTrip(driver_id, wishes)


class PrepareBody(Body):
    """A stop of a trip, to be prepared by the point's owner."""

    point_id: PointId
    trip_id: TripId
    stop: _StopNumber
    driver_id: DriverId
    start_ms: Millis
    end_ms: Millis
    points: Annotated[
        list[PointId], Field(max_length=STOPS_MAX, description="the points of the trip's other stops")
    ] = []

    def action(self) -> PrepareStop:
        """Return the command."""
        return PrepareStop(self.trip_id, self.stop, self.driver_id, self.start_ms, self.end_ms, tuple(self.points))


class CommitBody(Body):
    """Confirms a prepared stop, and names the stop's trip."""

    trip_id: TripId


class AbortBody(Body):
    """Identifies a prepared stop to release."""

    point_id: PointId
    trip_id: TripId
    stop: _StopNumber
    is_replaced: StrictBool = Field(
        default=False, description="whether the trip goes on with another point for this stop"
    )


def _stop_field(member: Member) -> tuple[Any, Any] | None:
    return response_field(member) if member.name in STOP_MEMBERS else None


class StopAnswer(ModelOf[ResponseModel, Reservation, _stop_field]):
    """A stop of a trip: the stop's reservation at the time of the trip's decision."""

    trip_id: TripId
    witness: PointVersion
    cancellation: CancelOutcome | None = Field(
        default=None,
        description="what the trip's last cancellation has done with the stop. `PENDING`: still to be cancelled; "
        "`KEPT`: its terms or state didn't allow it; `CHANGED`: it had another version than `if_stop` named",
    )


class _OfTrip(ResponseModel):
    id: TripId
    status: TripStatus
    driver_id: str
    coordinator: NodeId


class TripAnswer(ModelOf[_OfTrip, Trip, response_field]):
    """A trip. `stops` is filled once the trip is confirmed."""

    stops: list[StopAnswer]
    reason: str | None = Field(description="why the trip was aborted")
    failed_stop: int | None = Field(description="index of the stop that could not be reserved, from 0")
    version: Version = None


class TripPage(HeldPageAnswer):
    """A page of trips."""

    items: list[TripAnswer]


class DecisionAnswer(ResponseModel):
    """The decision about a trip."""

    status: TripStatus
    belongs: bool = Field(description="whether the reservation is one of the trip's stops")


class KnownAnswer(ResponseModel):
    """The knowledge that a stop's owner has of the trip's outcome."""

    known: Known
