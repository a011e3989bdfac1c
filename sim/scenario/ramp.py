"""Ramps of the arrival rate, like the stages of k6's ``ramping-arrival-rate``."""

from collections.abc import Sequence
from itertools import pairwise
from typing import Annotated

from pydantic import Field

from sim.scenario.quantities import ScenarioModel, Seconds
from sim.scenario.week import Step

RATE_PER_S_MAX = 1_000_000
_SLICES = 200
"""Number of constant rates that approximate a slope.

Each rate differs from the slope by at most 0.25 % of the slope's height.
"""


class RampPoint(ScenarioModel):
    """The arrival rate at one moment. Two points with the same time make a jump."""

    at_s: Seconds
    """Time of this point, in seconds of civil time after the scenario's start."""
    rate_per_s: Annotated[float, Field(ge=0, le=RATE_PER_S_MAX, allow_inf_nan=False)]
    """Vehicles per second of civil time. In local runs, ``time.scale`` times as many come per real second."""


def steps_of_ramp(points: Sequence[RampPoint], duration_s: float) -> list[Step]:
    """Return a ramp as constant rates per second that bring as many vehicles in ``duration_s``."""
    steps = {0.0: points[0].rate_per_s}
    for one, other in pairwise(points):
        length_s = min(other.at_s, duration_s) - one.at_s
        if length_s <= 0:
            continue
        slope = (other.rate_per_s - one.rate_per_s) / (other.at_s - one.at_s)
        slices = _SLICES if slope else 1
        for number in range(slices):
            steps[one.at_s + length_s * number / slices] = one.rate_per_s + slope * length_s * (number + 0.5) / slices
    if points[-1].at_s < duration_s:
        steps[points[-1].at_s] = points[-1].rate_per_s
    return list(steps.items())


def vehicles_of_ramp(points: Sequence[RampPoint], duration_s: float) -> float:
    """Return the expected number of vehicles in ``duration_s``."""
    steps = [*steps_of_ramp(points, duration_s), (duration_s, 0.0)]
    return sum(rate * (to_s - from_s) for (from_s, rate), (to_s, _) in pairwise(steps))
