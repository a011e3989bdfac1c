"""The entries of ``fleet.crowds``: drivers who ask for one point at a written time."""

from collections.abc import Iterator, Sequence
from fractions import Fraction
from math import ceil
from typing import Annotated, Literal

from pydantic import Field, model_validator

from sim.scenario.quantities import YEAR_S, ScenarioModel, Seconds
from sim.util.wording import duration

REQUESTS_MAX = 1_000_000
"""Maximum number of drivers in all crowds of a run. The audit keeps every request in memory."""

Windows = Literal["same", "overlapping", "separate"]


class Crowd(ScenarioModel):
    """Drivers who ask for free time at one point, on time whatever the nodes answer. Each driver asks once.

    The winners cancel when their whole crowd has finished. All crowds of a run may have 1,000,000 drivers together.
    """

    drivers: Annotated[int, Field(ge=1, le=10_000)]
    """Number of drivers. One driver with ``every_s: 0.01`` is a steady load of 100 reservations a second."""
    at_s: Seconds = 0
    """When the first crowd comes, in seconds of civil time."""
    every_s: Annotated[float, Field(gt=0, le=YEAR_S, allow_inf_nan=False)] | None = None
    """Exact interval at which the crowd comes again. Default: the crowd comes once."""
    until_s: Seconds | None = None
    """Time from which the crowd no longer comes again. Default: ``time.duration_s``."""
    within_s: Seconds = 0
    """Time over which the requests of one crowd are spread evenly."""
    point: Annotated[str, Field(min_length=1, max_length=200)] | None = None
    """Id of the point, such as ``server1.p1``. Default: drawn by popularity for each crowd."""
    windows: Windows = "same"
    """The times that the drivers ask for. ``overlapping``: no two windows are equal, but all share a moment.
    ``separate``: no two windows overlap, so all drivers can win."""

    @model_validator(mode="after")
    def _has_valid_end(self) -> Crowd:
        if self.until_s is not None and self.every_s is None:
            raise ValueError("until_s: expected every_s too, because the crowd comes only once without it")
        if self.until_s is not None and self.until_s <= self.at_s:
            raise ValueError("until_s: expected a time after at_s")
        return self

    def count(self, duration_s: float) -> int:
        """Return how often the crowd comes in a run of this duration."""
        if self.every_s is None:
            return 1
        # In decimal fractions, as written: with floats, 0.07 / 0.01 is above 7.
        span_s = Fraction(str(self.until_s or duration_s)) - Fraction(str(self.at_s))
        return ceil(span_s / Fraction(str(self.every_s)))

    def count_within(self, span_s: float, duration_s: float) -> int:
        """Return the highest number of these crowds that begin within any period of ``span_s``."""
        return min(self.count(duration_s), int(span_s / (self.every_s or YEAR_S)) + 1)

    def times_s(self, duration_s: float) -> Iterator[float]:
        """Yield the times at which the crowd comes."""
        return (self.at_s + number * (self.every_s or 0) for number in range(self.count(duration_s)))

    def end_s(self, duration_s: float) -> float:
        """Return the time by which the last driver of the last crowd is due."""
        return self.at_s + (self.count(duration_s) - 1) * (self.every_s or 0) + self.within_s


def check_schedule(crowds: Sequence[Crowd], duration_s: float) -> None:
    """Raise ``ValueError`` if a crowd comes after the run's end, or the crowds have too many drivers."""
    requests = 0
    end = f"time.duration_s, which is {duration(duration_s)}"
    for number, crowd in enumerate(crowds):
        path = f"fleet.crowds[{number}]"
        if crowd.at_s >= duration_s:
            raise ValueError(f"{path}.at_s: expected a time before {end}")
        if (crowd.until_s or 0) > duration_s:
            raise ValueError(f"{path}.until_s: expected at most {end}")
        if round(crowd.at_s + crowd.within_s, 9) > duration_s:
            raise ValueError(f"{path}.within_s: expected the crowd to be over by {end}")
        requests += crowd.drivers * crowd.count(duration_s)
        if requests > REQUESTS_MAX:
            raise ValueError(f"{path}: the crowds would send {requests:,} requests; expected at most {REQUESTS_MAX:,}")
