"""The schedulers that come with Recarga. Each serves higher priorities first, and breaks ties by arrival."""

from collections.abc import Callable, Mapping
from itertools import groupby
from math import inf
from types import MappingProxyType

from nodes.power._sharing import share_equally
from nodes.power.scheduling import Car, Headroom, Scheduler, Situation


def first_come(situation: Situation) -> dict[str, float]:
    """Give full power in the order of arrival."""
    return _in_order(situation, lambda car: -car.priority)


def earliest_deadline(situation: Situation) -> dict[str, float]:
    """Give full power in the order of departure. Cars without a known departure come last."""
    return _in_order(situation, lambda car: (-car.priority, inf if car.departure_s is None else car.departure_s))


def least_laxity(situation: Situation) -> dict[str, float]:
    """Give full power first to the car that can wait least. Cars without a known departure come last."""
    return _in_order(situation, lambda car: (-car.priority, _latest_start_s(car)))


def equal_share(situation: Situation) -> dict[str, float]:
    """Give all cars the same power. If that is less than their minimum, those that came last wait."""
    headroom = Headroom(situation)
    for _, equals in groupby(sorted(situation.cars, key=lambda car: -car.priority), lambda car: car.priority):
        share_equally(headroom, [car for car in equals if not car.min_w or headroom.give(car, car.min_w)])
    return headroom.power_w


def _in_order(situation: Situation, key: Callable[[Car], float | tuple[float, ...]]) -> dict[str, float]:
    headroom = Headroom(situation)
    for car in sorted(situation.cars, key=key):
        headroom.give(car)
    return headroom.power_w


def _latest_start_s(car: Car) -> float:
    if car.departure_s is None or car.max_w <= 0:
        return inf
    return car.departure_s - (car.needed_wh or 0.0) * 3600 / car.max_w


SCHEDULERS: Mapping[str, Scheduler] = MappingProxyType(
    {
        "first_come": first_come,
        "earliest_deadline": earliest_deadline,
        "least_laxity": least_laxity,
        "equal_share": equal_share,
        "fair": equal_share,
        "cheapest": least_laxity,
    }
)
