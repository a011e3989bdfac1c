"""The schedulers that come with Recarga. Each serves higher priorities first, and breaks ties by arrival."""

from collections.abc import Callable, Mapping
from math import inf
from types import MappingProxyType

from nodes.sites.cheapest import cheapest
from nodes.sites.equal_shares import equal_shares
from nodes.sites.fair import by_priority, fair, latest_start_s
from nodes.sites.situation import Car, Headroom, Scheduler, Situation

__all__ = ["SCHEDULERS", "cheapest", "earliest_deadline", "equal_share", "fair", "first_come", "least_laxity"]


def first_come(situation: Situation) -> dict[str, float]:
    """Give full power in the order of arrival."""
    return _in_order(situation, None)


def earliest_deadline(situation: Situation) -> dict[str, float]:
    """Give full power in the order of departure. Cars without a known departure come last."""
    return _in_order(situation, lambda car: inf if car.departure_s is None else car.departure_s)


def least_laxity(situation: Situation) -> dict[str, float]:
    """Give full power first to the car that can wait least. Cars without a known departure come last."""
    return _in_order(situation, latest_start_s)


def equal_share(situation: Situation) -> dict[str, float]:
    """Give all cars the same power. If the power doesn't suffice for every car's minimum, the latest arrivals wait."""
    headroom = Headroom(situation)
    for group in by_priority(situation.cars):
        cars = [car for car in group if not car.min_w or headroom.give(car, car.min_w)]
        for car, share in zip(cars, equal_shares(headroom, cars), strict=True):
            headroom.give(car, share)
    return headroom.power_w


def _in_order(situation: Situation, key: Callable[[Car], float] | None) -> dict[str, float]:
    headroom = Headroom(situation)
    for cars in by_priority(situation.cars):
        for car in cars if key is None else sorted(cars, key=key):
            headroom.give(car)
    return headroom.power_w


SCHEDULERS: Mapping[str, Scheduler] = MappingProxyType(
    {
        "first_come": first_come,
        "earliest_deadline": earliest_deadline,
        "least_laxity": least_laxity,
        "equal_share": equal_share,
        "fair": fair,
        "cheapest": cheapest,
    }
)
