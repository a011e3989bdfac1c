"""The section ``fleet`` of a scenario: the vehicles and their arrivals."""

from collections.abc import Iterator
from statistics import fmean
from typing import Annotated

from pydantic import Field, model_validator

from sim.scenario.crowds import Crowd
from sim.scenario.distribution import Distribution, DurationS
from sim.scenario.quantities import PerHour, ScenarioModel, Seconds
from sim.scenario.ramp import RATE_PER_S_MAX, USERS_MAX, RampPoint, periods_at_level, vehicles_of_ramp
from sim.scenario.replay import Replay
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.week import ByTime

VEHICLES_MAX = 10_000_000
PAUSE_S_MIN = 0.001
"""Shortest pause of a user. Without a pause, time would stand still for visits that take none."""
_GOLDEN_RATIO = 1.618_034
"""The fractional parts of this number's multiples lie evenly between 0 and 1, for any range of users."""
LOAD_KEYS = ("ramp", "users", "rate_per_s", "rate_per_h", "vehicles")
"""The keys of ``fleet`` that set how many vehicles are generated. The first that is given applies."""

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
    rate_per_s: Annotated[float, Field(gt=0, le=RATE_PER_S_MAX, allow_inf_nan=False)] | None = None
    """Mean arrivals per second, like ``rate_per_h``. If given, ``vehicles`` and ``rate_per_h`` are ignored."""
    users: Annotated[int, Field(ge=1, le=USERS_MAX)] | None = None
    """Number of users, each of whom makes one visit after another until the load ends: a closed model, like k6's ``vus``.

    If given, ``vehicles``, the rates and ``arrivals`` are ignored.
    """
    pause_s: DurationS = Distribution(constant=1)
    """Time from the end of a user's visit to the beginning of the user's next visit."""
    ramp: Annotated[list[RampPoint], Field(min_length=1, max_length=1_000)] | None = None
    """Arrivals per second, as a Poisson process, or users over time: linear from point to point, constant before the first
    and after the last. If given, ``vehicles``, ``users``, the rates and ``arrivals`` are ignored."""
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
    def load_key(self) -> str:
        """The key that sets how many vehicles are generated."""
        return next((key for key in LOAD_KEYS if getattr(self, key) is not None), "vehicles")

    @property
    def user_ramp(self) -> list[RampPoint]:
        """The number of users over time. Empty if vehicles arrive regardless of each other."""
        ramp = self.ramp or ([RampPoint(at_s=0, users=self.users)] if self.users else [])
        return ramp if ramp and ramp[0].users is not None and self.replay is None else []

    @property
    def peak_users(self) -> int:
        """The highest number of users; 0 if vehicles arrive regardless of each other."""
        return max((point.users or 0 for point in self.user_ramp), default=0)

    def periods_of_user(self, user: int, load_s: float) -> Iterator[tuple[float, float]]:
        """Yield the start and the end of each period in which a user, counted from 0, begins visits.

        The users that a jump adds are spread evenly over at most a second, so that they don't stay in step.
        """
        ramp = self.user_ramp
        jumps_s = {0.0, *(point.at_s for point in ramp)}
        for from_s, until_s in periods_at_level(ramp, user + 1):
            end_s = min(until_s, load_s)
            if from_s < end_s:
                spread_s = min(1.0, self.pause_s.middle, end_s - from_s) if from_s in jumps_s else 0.0
                yield from_s + spread_s * (user * _GOLDEN_RATIO % 1), end_s

    @property
    def has_drawn_size(self) -> bool:
        """Whether the number of vehicles follows from a rate, and so differs from seed to seed."""
        return self.load_key != "vehicles" and not self.user_ramp

    def mean_vehicles(self, duration_s: float) -> float:
        """Return the expected number of vehicles in ``duration_s``. For users, the result is a rough estimate."""
        if self.user_ramp:
            visits_s = (kind.usual_visit_s for kind in self.classes)
            visit_s = fmean(visits_s, [kind.share for kind in self.classes])
            return vehicles_of_ramp(self.user_ramp, duration_s) / (visit_s + self.pause_s.middle)
        if self.ramp is not None:
            return vehicles_of_ramp(self.ramp, duration_s)
        if self.rate_per_s is not None:
            return self.rate_per_s * duration_s
        return float(self.vehicles or 0) if self.rate_per_h is None else self.rate_per_h * duration_s / 3_600

    @model_validator(mode="before")
    @classmethod
    def _default_for_crowds(cls, data: object) -> object:
        return {"vehicles": 0} | data if isinstance(data, dict) and data.get("crowds") else data

    @model_validator(mode="after")
    def _is_consistent(self) -> Fleet:
        if self.only is not None and len(set(self.only)) != len(self.only):
            raise ValueError("only: expected different numbers")
        names = [vehicle_class.name for vehicle_class in self.classes]
        if len(set(names)) != len(names):
            raise ValueError("classes: expected different names")
        if self.ramp is not None and (times := [step.at_s for step in self.ramp]) != sorted(times):
            raise ValueError("ramp: expected points in rising order of at_s")
        if len({point.users is None for point in self.ramp or ()}) > 1:
            raise ValueError("ramp: expected rate_per_s in all points, or users in all points")
        if isinstance(self.arrivals, dict):
            return self
        starts = [step.from_s for step in self.arrivals]
        if starts != sorted(set(starts)):
            raise ValueError("arrivals: expected steps in rising order of from_s")
        if not any(step.weight > 0 for step in self.arrivals):
            raise ValueError("arrivals: expected a weight above 0")
        return self

    @model_validator(mode="after")
    def _suits_users(self) -> Fleet:
        if not self.user_ramp:
            return self
        if self.only is not None:
            raise ValueError("only: not possible with users, whose visits depend on each other; use a rate instead")
        for number, kind in enumerate(self.classes):
            if kind.group is not None:
                raise ValueError(
                    f"classes[{number}].group: not possible with users, because a group's drivers are listed before the "
                    "run; use a rate instead"
                )
        return self
