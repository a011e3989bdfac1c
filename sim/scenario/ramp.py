"""Ramps of the arrival rate or of the number of users, like the stages of k6's ramping executors."""

from collections.abc import Sequence
from itertools import pairwise
from math import inf
from typing import Annotated

from pydantic import Field, model_validator

from sim.scenario.quantities import ScenarioModel, Seconds
from sim.scenario.week import Step

RATE_PER_S_MAX = 1_000_000
USERS_MAX = 100_000
_SLICES = 200
"""Number of constant rates that approximate a slope.

Each rate differs from the slope by at most 0.25 % of the slope's height.
"""


class RampPoint(ScenarioModel):
    """The arrival rate or the number of users at one moment. Two points with the same time make a jump."""

    at_s: Seconds
    """Time of this point, in seconds of civil time after the scenario's start."""
    rate_per_s: Annotated[float, Field(ge=0, le=RATE_PER_S_MAX, allow_inf_nan=False)] | None = None
    """Vehicles per second of civil time. In local runs, ``time.scale`` times as many come per real second."""
    users: Annotated[int, Field(ge=0, le=USERS_MAX)] | None = None
    """Number of users as in ``fleet.users``, instead of a rate. When the number falls, users finish their visits."""

    @property
    def level(self) -> float:
        """The rate or the number of users, whichever the point gives."""
        return self.rate_per_s or self.users or 0.0

    @model_validator(mode="after")
    def _has_one_level(self) -> RampPoint:
        if (self.rate_per_s is None) == (self.users is None):
            raise ValueError("expected either rate_per_s or users")
        return self


def steps_of_ramp(points: Sequence[RampPoint], duration_s: float) -> list[Step]:
    """Return a ramp as constant rates per second that bring as many vehicles in ``duration_s``."""
    steps = {0.0: points[0].level}
    for one, other in pairwise(points):
        length_s = min(other.at_s, duration_s) - one.at_s
        if length_s <= 0:
            continue
        slope = (other.level - one.level) / (other.at_s - one.at_s)
        slices = _SLICES if slope else 1
        for number in range(slices):
            steps[one.at_s + length_s * number / slices] = one.level + slope * length_s * (number + 0.5) / slices
    if points[-1].at_s < duration_s:
        steps[points[-1].at_s] = points[-1].level
    return list(steps.items())


def vehicles_of_ramp(points: Sequence[RampPoint], duration_s: float) -> float:
    """Return the expected number of vehicles in ``duration_s``. For a ramp of users, the result is their seconds."""
    steps = [*steps_of_ramp(points, duration_s), (duration_s, 0.0)]
    return sum(rate * (to_s - from_s) for (from_s, rate), (to_s, _) in pairwise(steps))


def periods_at_level(points: Sequence[RampPoint], level: float) -> list[tuple[float, float]]:
    """Return the start and the end of each period in which a ramp is at a level or above."""
    edges_s = [0.0] if points[0].level >= level else []
    for one, other in pairwise(points):
        if (one.level >= level) != (other.level >= level):
            edges_s.append(one.at_s + (other.at_s - one.at_s) * (level - one.level) / (other.level - one.level))
    return list(zip(edges_s[::2], [*edges_s[1::2], inf], strict=False))
