"""The section ``fleet`` of a scenario: the vehicles and their arrivals."""

from typing import Annotated

from pydantic import Field, model_validator

from sim.scenario.crowds import Crowd
from sim.scenario.quantities import PerHour, ScenarioModel, Seconds
from sim.scenario.ramp import RATE_PER_S_MAX, RampPoint, vehicles_of_ramp
from sim.scenario.replay import Replay
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.week import ByTime

VEHICLES_MAX = 10_000_000

CROWD_KEYS = ("crowds_per_hour", "crowd_size")
"""Keys of ``fleet`` that are also accepted under ``virtual``."""
CrowdSize = Annotated[int, Field(ge=2, le=1_000)]


def other_name_of(path: str) -> str:
    """Return the second path of a setting that has two, such as ``fleet.crowd_size``; otherwise an empty string."""
    section, _, key = path.partition(".")
    other_section = {"fleet": "virtual", "virtual": "fleet"}.get(section)
    return f"{other_section}.{key}" if other_section and key in CROWD_KEYS else ""


class RateStep(ScenarioModel):
    """A step of the arrival rate, which applies until the next step."""

    from_s: Seconds
    """Start of the step, in seconds of civil time after the scenario's start."""
    weight: Annotated[float, Field(ge=0, allow_inf_nan=False)]
    """Arrival rate relative to the other steps."""


class Fleet(ScenarioModel):
    """The vehicles and their arrivals."""

    vehicles: Annotated[int, Field(ge=0, le=VEHICLES_MAX)] | None = 100
    """Number of vehicles that arrive in ``time.duration_s``, besides the vehicles that come to a particular site.

    Default with ``crowds``, or if sites have their own demand: none. With ``null`` and ``network.stations``, only stations are simulated.
    """
    rate_per_h: Annotated[float, Field(gt=0, le=3_600 * RATE_PER_S_MAX, allow_inf_nan=False)] | None = None
    """Mean arrivals per hour of ``time.duration_s``, as a Poisson process. If given, ``vehicles`` is ignored."""
    ramp: Annotated[list[RampPoint], Field(min_length=1, max_length=1_000)] | None = None
    """Arrivals per second over time, as a Poisson process: linear from point to point, constant before the first and after
    the last. If given, ``vehicles``, ``rate_per_h`` and ``arrivals`` are ignored."""
    arrivals: list[RateStep] | ByTime = [RateStep(from_s=0, weight=1)]
    """Arrival rate over time, in relative weights: by weekday and clock time, such as ``{Mo-Fr 07:00-09:00: 3, Sa: 1}``,
    or in steps by seconds after the start. Within a step arrivals are uniformly distributed."""
    crowds: Annotated[list[Crowd], Field(max_length=1_000)] = []
    """Crowds at written times. Crowds make the races that put P1 to the test, in every mode with nodes."""
    crowds_per_hour: PerHour = 0
    """How often a crowd comes at a random time, on average, as explorations need it. For a load test, use ``crowds``.

    Such a crowd asks for the same, overlapping or separate windows in the next minutes, which may be taken. Its
    winners cancel within three seconds.
    """
    crowd_size: CrowdSize = 8
    """Number of drivers in a random crowd, who come in addition to ``vehicles``."""
    greedy_bursts_per_hour: PerHour = 0
    """How often one greedy caller sends a burst of lists to the first node, each for 1,000 points within 50 km.

    The lists are left out of the report's requests and of the limits, so these describe the other callers. The time to
    the next burst counts from the last response of the previous burst.
    """
    greedy_burst_size: Annotated[int, Field(ge=1, le=2_000)] = 100
    """Number of lists that the greedy caller asks for at once."""
    popularity_zipf_s: Annotated[float, Field(ge=0, le=10)] = 1.0
    """Exponent of Zipf's law for the popularity of points.

    0: all points are equally popular; 1: the n-th point is wanted 1/n as often as the first.
    """
    candidates: Annotated[int, Field(ge=1, le=100)] = 5
    """Number of points that a driver considers in one search."""
    look_radius_m: Annotated[float, Field(gt=0, le=200_000)] = 2_500
    """Radius in which a driver searches for points."""
    near_points: bool = False
    """Whether drivers appear near a random point, instead of anywhere in ``network.area``. Use it for points in many cities."""
    meter_every_s: Annotated[float, Field(ge=1)] = 300
    """Interval between two meter readings of a session, in seconds of civil time."""
    classes: Annotated[list[VehicleClass], Field(min_length=1)] = [VehicleClass()]
    """Classes of drivers, assigned by share."""
    replay: Replay | None = None
    """Recorded sessions to replay, instead of generated vehicles."""
    only: Annotated[list[Annotated[int, Field(ge=0)]], Field(max_length=100_000)] | None = None
    """Numbers of the vehicles that take part, from 0; default: all. The plans of the remaining vehicles don't
    change."""

    @property
    def has_drawn_size(self) -> bool:
        """Whether the number of vehicles follows from a rate, and so differs from seed to seed."""
        return self.rate_per_h is not None or self.ramp is not None

    def mean_vehicles(self, duration_s: float) -> float:
        """Return the expected number of vehicles in ``duration_s``."""
        if self.ramp is not None:
            return vehicles_of_ramp(self.ramp, duration_s)
        return float(self.vehicles or 0) if self.rate_per_h is None else self.rate_per_h * duration_s / 3_600

    @model_validator(mode="before")
    @classmethod
    def _default_for_crowds(cls, data: object) -> object:
        return {"vehicles": 0} | data if isinstance(data, dict) and data.get("crowds") else data

    @model_validator(mode="after")
    def _is_consistent(self) -> "Fleet":
        if self.only is not None and len(set(self.only)) != len(self.only):
            raise ValueError("only: expected different numbers")
        names = [vehicle_class.name for vehicle_class in self.classes]
        if len(set(names)) != len(names):
            raise ValueError("classes: expected different names")
        if self.ramp is not None and (times := [step.at_s for step in self.ramp]) != sorted(times):
            raise ValueError("ramp: expected points in rising order of at_s")
        if isinstance(self.arrivals, dict):
            return self
        starts = [step.from_s for step in self.arrivals]
        if starts != sorted(set(starts)):
            raise ValueError("arrivals: expected steps in rising order of from_s")
        if not any(step.weight > 0 for step in self.arrivals):
            raise ValueError("arrivals: expected a weight above 0")
        return self
