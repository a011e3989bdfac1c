"""The default scheduler: nobody leaves empty, known departures are met, and each car's power changes seldom.

Cars with a known need are ordered by a ratio: the time until departure, divided by the time that the charge still takes
at full power plus half an hour. Because a paused car may fall asleep, a car that charges gives way only to a car whose
ratio is a third lower. A car with a known need goes before cars without a need once it can wait less than two hours.
"""

from collections.abc import Sequence
from itertools import groupby, zip_longest
from math import inf

from nodes.sites.equal_shares import equal_shares
from nodes.sites.situation import Car, Headroom, Situation

_FIRST_WH = 500.0
"""Energy that every new car gets before other cars are served: enough to see the car start.

Under a tight limit this costs half a percent of all energy; twice the amount would cost one percent.
"""
_FIRST_SHARE = 0.2
"""Share of its maximum power at which a car gets ``_FIRST_WH``.

The share is low, so that many cars can start at once.
"""
_TAPER_S = 1_800.0
"""Extra time that a charge may take compared with full power, since batteries slow down when nearly full."""
_PREFERENCE = 1 / 3
"""Hysteresis: a charging car gives way only to a car whose ``_time_ratio`` is lower by this fraction."""
_URGENT_S = 2 * 3_600.0
"""A car that can wait no longer than this is served before cars whose needs are unknown.

For a car at full power the threshold is twice as long.
"""
_UNUSED_OF_MIN = 1 / 20
"""Leftover power that is too little for another car may stay unused only up to this fraction of that car's minimum."""
_TURN_WH = 4_000.0
"""If not all minimums fit, a charging car gives way to a car that has received this much less energy."""
_BAND_OF_MIN = 1 / 12
"""Tolerated deviation from an equal share, as a fraction of the car's minimum: half an ampere of the usual six."""
_BAND_OF_SHARE = 1 / 32
"""Tolerated deviation as a fraction of the equal share, if that is more than ``_BAND_OF_MIN`` allows.

So an arrival in a large garage changes the power of few cars.
"""


def fair(situation: Situation) -> dict[str, float]:
    """Start every car at once. Then serve known needs, the most pressing first, and share equally among the others."""
    headroom = Headroom(situation)
    for cars in by_priority(situation.cars):
        _serve(headroom, cars, situation.now_s)
    return headroom.power_w


def by_priority(cars: Sequence[Car]) -> list[Sequence[Car]]:
    """Return the cars in groups, in the order in which the groups are served.

    Cars that have the energy they asked for come last.
    """
    for car in cars:
        if car.priority or (car.needed_wh is not None and car.needed_wh <= 0):
            return [list(group) for _, group in groupby(sorted(cars, key=_rank), _rank)]
    return [cars]


def latest_start_s(car: Car) -> float:
    """Return the last time at which a car can begin to charge at full power and still get what it needs."""
    if car.departure_s is None or car.max_w <= 0:
        return inf
    return car.departure_s - (car.needed_wh or 0.0) * 3600 / car.max_w


def is_planned(car: Car, now_s: float) -> bool:
    """Whether a car has a known need, and a departure that is still to come."""
    return car.departure_s is not None and car.departure_s > now_s and (car.needed_wh or 0.0) > 0 and car.max_w > 0


def _rank(car: Car) -> tuple[bool, int]:
    return car.needed_wh is not None and car.needed_wh <= 0, -car.priority


def _time_ratio(car: Car, now_s: float) -> float:
    """Return the ratio of a planned car's remaining stay to the time that it needs. The lowest ratio is served first.

    A battery that slows down needs longer by an unknown factor. That would change an order by laxity, but hardly
    changes the order by this ratio.
    """
    assert car.departure_s is not None
    return (car.departure_s - now_s) / (car.departure_s - latest_start_s(car) + _TAPER_S)


def _serve(headroom: Headroom, cars: Sequence[Car], now_s: float) -> None:
    new = [car for car in cars if car.charged_wh < _FIRST_WH]
    new.sort(key=lambda car: car.charged_wh > 0)
    for car in new:
        headroom.give(car, max(car.min_w, car.max_w * _FIRST_SHARE))

    planned: list[Car] = []
    others: list[Car] = []
    for car in cars:
        (planned if is_planned(car, now_s) else others).append(car)
    planned.sort(key=lambda car: _time_ratio(car, now_s) * (1 - _PREFERENCE * min(1.0, car.given_w / car.max_w)))
    first = [
        car for car in planned if not others or latest_start_s(car) - now_s <= _URGENT_S * (1 + car.given_w / car.max_w)
    ]
    for car, following in zip_longest(first, first[1:]):
        # Full power may leave less than the next car's minimum, which nobody could use. A car with time makes room.
        if following and following.min_w and _time_ratio(car, now_s) > 1:
            has = headroom.give(car, car.min_w)
            rest_w = has + min(headroom.left_w[index] / share for index, share in car.loads) - car.max_w
            if rest_w > following.min_w * _UNUSED_OF_MIN:
                headroom.give(following, following.min_w)
        headroom.give(car)
    if others:
        others.sort(key=lambda car: car.charged_wh - (_TURN_WH if car.given_w else 0.0))
        _share_steadily(headroom, [car for car in others if not car.min_w or headroom.give(car, car.min_w)], planned)


def _share_steadily(headroom: Headroom, cars: list[Car], planned: list[Car]) -> None:
    """Give cars equal shares, but leave a car's power unchanged if the power is near the share.

    The shares of the planned cars are pooled.
    """
    shares = equal_shares(headroom, cars + planned)
    bands = []
    for car, share in zip(cars, shares, strict=False):
        band_w = max(car.min_w * _BAND_OF_MIN, share * _BAND_OF_SHARE)
        headroom.give(car, share - band_w)
        bands.append((car, share, share + band_w))
    pool_w = sum(shares[len(cars) :]) - sum(headroom.power_w.get(car.id, 0.0) for car in planned)
    for car in planned:
        has = headroom.power_w.get(car.id, 0.0)
        pool_w -= headroom.give(car, has + pool_w) - has

    # Cars in their band keep their power while it lasts, so a cut hits those that had most.
    bands.sort(key=lambda band: band[0].given_w)
    changing = []
    for car, share, most_w in bands:
        is_too_high = car.given_w > most_w + 1  # less is rounding
        if is_too_high or headroom.give(car, car.given_w) != car.given_w:
            changing.append((car, share, most_w))

    # What is left goes first to cars that change anyway, then to those that had least.
    for car, share, _ in changing:
        headroom.give(car, share)
    for car, _, most_w in changing + bands:
        headroom.give(car, most_w)
    for car in planned + cars:
        headroom.give(car)
