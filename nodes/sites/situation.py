"""The input and output of a scheduler. A scheduler of your own needs only this module.

Power is in watts, energy in watt-hours, time in seconds since 1970. Limits are data: a limit in W is one entry of
``limits_w``, a limit in A is three (amperes times volts, for each phase). A car's ``loads`` say which entries the car
uses.
"""

from collections.abc import Callable, Mapping, Sequence
from math import inf
from typing import NamedTuple


class Car(NamedTuple):
    """A vehicle that is plugged in and can take power. It gets 0, or between ``min_w`` and ``max_w``."""

    id: str
    arrival_s: float
    min_w: float
    max_w: float
    loads: tuple[tuple[int, float], ...] = ((0, 1.0),)
    """Pairs of an index in ``limits_w`` and the watts there for each watt of the car. No index occurs twice."""
    departure_s: float | None = None
    """When the car leaves; ``None`` if that is not known."""
    needed_wh: float | None = None
    """Energy that the car still needs, or ``None`` if unknown.

    At 0 the car has the energy that the driver asked for, but would take more.
    """
    charged_wh: float = 0.0
    given_w: float = 0.0
    """The power that the last decision gave the car."""
    since_s: float = 0.0
    """When the car last started to charge or was paused."""
    priority: int = 0
    """Higher numbers are served first."""


class Visit(NamedTuple):
    """A visit that has ended."""

    arrival_s: float
    departure_s: float
    energy_wh: float


class Situation(NamedTuple):
    """A site at the time of a decision."""

    now_s: float
    period_s: float
    """The time until the next decision, at most."""
    cars: Sequence[Car]
    """The cars, sorted by arrival and then by id."""
    limits_w: Sequence[float]
    limits_ahead: Sequence[tuple[float, Sequence[float]]] = ()
    """Coming changes, as pairs of a time and the ``limits_w`` from then on; by time."""
    prices: Sequence[tuple[float, float]] = ()
    """Pairs of a time and the price per kWh from then on; by time. They may begin in the past."""
    past: Sequence[Visit] = ()
    """The visits of the last eight days, by departure."""
    free_points: int | None = None
    """How many of the site's points have no vehicle; ``None`` if that is not known."""


class Demand(NamedTuple):
    """A demand charge: the site pays for the highest quarter of an hour from the grid in each billing period."""

    per_kw: float
    """The price of a kW. If a run covers only a part of the period, this is that share of the price."""
    peak_w: float
    """The highest peak so far in this period. Power up to this peak costs nothing extra."""
    until_s: float
    """The end of the period, or of the run."""
    others_w: Sequence[tuple[float, float]]
    """Pairs of a time and the building's load less the solar power from then on."""


class ModelSituation(Situation):
    """A situation with additional data that only simulation runs without nodes have.

    These are attributes and not further fields, because schedulers may unpack a ``Situation``.
    """

    surplus: Sequence[tuple[float, float]] = ()
    """Pairs of a time and the solar power that the building leaves from then on."""
    surplus_price: float = 0.0
    """The price of a kWh of surplus, to compare with ``prices``: what the site would get for feeding it in."""
    demand: Demand | None = None
    has_queue: bool = False
    """Whether vehicles wait for chargers here, so that a charge that ends later keeps another from starting."""


Scheduler = Callable[[Situation], Mapping[str, float]]
"""Returns the watts for each car's id. A car that is left out gets 0."""


class Headroom:
    """Hands out a site's power, and never more than a limit or a car allows. ``power_w`` is the result."""

    __slots__ = ("_periods_per_hour", "left_w", "power_w")

    def __init__(self, situation: Situation) -> None:
        self.power_w: dict[str, float] = {}
        self.left_w = list(situation.limits_w)
        self._periods_per_hour = 3600 / situation.period_s

    def useful_w(self, car: Car) -> float:
        """Return the highest power that a car can use until the next decision: the maximum, or less for a nearly
        full car.
        """
        needed_wh = car.needed_wh
        if needed_wh is None or needed_wh <= 0:
            return car.max_w
        watts = needed_wh * self._periods_per_hour
        if watts < car.min_w:
            watts = car.min_w
        if watts > car.max_w:
            watts = car.max_w
        return watts

    def give(self, car: Car, watts: float = inf) -> float:
        """Raise a car's power to ``watts``, or as near as the limits allow, and return the car's new power.

        A car gets nothing if its minimum doesn't fit. Power that was given before is never taken back.
        """
        left_w = self.left_w
        has = self.power_w.get(car.id, 0.0)
        for index, share in car.loads:
            room = has + left_w[index] / share
            if room < watts:
                watts = room
        if watts < has + _ROUNDING_W:
            return has
        useful = self.useful_w(car)
        if useful < watts:
            watts = useful
        if watts <= has or (watts < car.min_w - _ROUNDING_W and watts < car.max_w):
            return has
        if watts < car.min_w <= car.max_w:
            watts = car.min_w
        for index, share in car.loads:
            left_w[index] -= (watts - has) * share
        self.power_w[car.id] = watts
        return watts


_ROUNDING_W = 1e-7
"""Tolerance for rounding errors in sums of floats, so that three cars of 6 A fit under 18 A."""
