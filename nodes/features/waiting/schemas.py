"""Bodies and responses of weekly reservations and of the waiting list."""

from datetime import date, timedelta
from typing import Annotated, Any

from pydantic import Field, model_validator

from nodes.api.schemas.fields import WHO_DRIVES, Body, DriverId, EnergyWh, NodeId
from nodes.api.schemas.requests import PlaceBody
from nodes.api.schemas.responses import EntryAnswer, MissingAnswer, ReservationAnswer, ResponseModel
from nodes.domain.ids import ENTRY_ID_PATTERN, RESERVATION_ID_PATTERN
from nodes.domain.sites.site import Weekday
from nodes.features.waiting.weekly import DAYS_MAX
from nodes.requests.actions import CANCELLATIONS_MAX, ReserveWeekly

_TimeOfDay = Annotated[
    str,
    Field(
        pattern=r"^([01][0-9]|2[0-3]):[0-5][0-9]$",
        description="a time of day, as HH:MM in the time zone of the point or site",
        examples=["08:00"],
    ),
]
_Day = Annotated[date, Field(strict=False, ge=date(1971, 1, 1), le=date(9998, 12, 31))]


class WeeklyBody(PlaceBody):
    """A weekly reservation: the same local time on some days of each week.

    An `end` that isn't after `start` is on the next day.
    """

    driver_id: DriverId | None = Field(default=None, description=WHO_DRIVES)
    days: list[Annotated[Weekday, Field(strict=False)]] = Field(min_length=1, max_length=7)
    start: _TimeOfDay
    end: _TimeOfDay
    first_day: _Day
    last_day: _Day
    wanted_wh: EnergyWh | None = Field(default=None, description="the energy that the driver wants on each day, in Wh")

    @model_validator(mode="after")
    def _has_few_days(self) -> WeeklyBody:
        if not 0 <= (self.last_day - self.first_day).days < DAYS_MAX:
            raise ValueError(f"expected 1 to {DAYS_MAX} days from first_day to last_day")
        days = (self.first_day + timedelta(number) for number in range((self.last_day - self.first_day).days + 1))
        if not any(tuple(Weekday)[day.weekday()] in self.days for day in days):
            raise ValueError("expected one of these weekdays between first_day and last_day")
        return self

    def action(self, driver_id: str, preferred_point_id: str | None) -> ReserveWeekly:
        """Return the command that reserves these days for a driver."""
        given = self.model_dump(mode="json")
        given.update(driver_id=driver_id, days=tuple(given["days"]))
        return ReserveWeekly(**given, preferred_point_id=preferred_point_id)


class DayAnswer(ResponseModel):
    """The response for a single day of a weekly reservation."""

    day: date
    status: int
    body: dict[str, Any] = Field(
        description="the day's result: a reservation (201), a waiting entry (202), or a problem"
    )


class WeeklyAnswer(ResponseModel):
    """The result of each day of a weekly reservation, in order."""

    items: list[DayAnswer]


class SeenBooking(Body):
    """A reservation or waiting entry, as the user saw it."""

    id: str = Field(pattern=f"{RESERVATION_ID_PATTERN}|{ENTRY_ID_PATTERN}")
    version: int = Field(ge=0, le=10**15, strict=True)


class CancellationsBody(Body):
    """The bookings to cancel."""

    items: list[SeenBooking] = Field(max_length=CANCELLATIONS_MAX)


class CancellationAnswer(ResponseModel):
    """The outcome for one booking."""

    id: str
    status: int
    body: dict[str, Any] = Field(description="the cancelled booking (200), or a problem")


class CancellationsAnswer(ResponseModel):
    """The outcome for each booking, in the order of the request."""

    items: list[CancellationAnswer]
    missing: list[NodeId] = Field(description="the nodes that have not answered for all of their bookings")


class EntryList(ResponseModel):
    """A list of waiting entries, oldest first."""

    items: list[EntryAnswer]
    has_more: bool
    nodes: list[str] = Field(description="the nodes whose entries are listed")
    missing: list[MissingAnswer]


class SiteReservations(ResponseModel):
    """The reservations of a site's points, sorted by point and time."""

    items: list[ReservationAnswer]
    has_more: bool
