"""The default scheduler: nobody leaves empty, known departures are met, and each car's power changes seldom."""

from collections.abc import Sequence
from itertools import groupby
from math import inf

from nodes.power._sharing import equal_shares
from nodes.power.scheduling import Car, Headroom, Situation

_FIRST_WH = 500.0
"""What every car gets before any other is served: enough to see it start. Under a tight limit this costs half a
percent of all energy, and twice as much costs one."""
_FIRST_SHARE = 0.2
"""The share of its maximum at which a car gets that: low, so that many can start at once."""
_PREFERENCE_S = 3_600.0
"""A car that charges gives way only to one that can wait half as long, less this time."""
_URGENT_S = 2 * 3_600.0
"""A car that can wait no longer than this goes before those whose needs are unknown."""
_TURN_WH = 4_000.0
"""If not all minimums fit, a car that charges gives way to one that has got this much less."""
_BAND = 0.6
"""A car's power moves between this part of an equal share and its inverse, so that an arrival changes few cars."""


def fair(situation: Situation) -> dict[str, float]:
    """Start every car at once. Then serve known needs by least laxity, and share about equally among the other cars."""
    headroom = Headroom(situation)
    for cars in by_priority(situation.cars):
        _serve(headroom, cars, situation.now_s)
    return headroom.power_w


def by_priority(cars: Sequence[Car]) -> list[Sequence[Car]]:
    """Return groups of cars, each to be served before the next. Those that have what they asked for come last."""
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


def _serve(headroom: Headroom, cars: Sequence[Car], now_s: float) -> None:
    def patience_s(car: Car) -> float:
        laxity_s = latest_start_s(car) - now_s
        if not car.given_w:
            return laxity_s
        return laxity_s - (_PREFERENCE_S + max(0.0, laxity_s) / 2) * min(1.0, car.given_w / car.max_w)

    new = [car for car in cars if car.charged_wh < _FIRST_WH]
    new.sort(key=lambda car: car.charged_wh > 0)
    for car in new:
        headroom.give(car, max(car.min_w, car.max_w * _FIRST_SHARE))

    planned: list[Car] = []
    others: list[Car] = []
    for car in cars:
        (planned if is_planned(car, now_s) else others).append(car)
    planned.sort(key=patience_s)
    for car in planned:
        if others and patience_s(car) > _URGENT_S:
            break
        headroom.give(car)
    if others:
        others.sort(key=lambda car: car.charged_wh - (_TURN_WH if car.given_w else 0.0))
        _share_steadily(headroom, [car for car in others if not car.min_w or headroom.give(car, car.min_w)], planned)


def _share_steadily(headroom: Headroom, cars: list[Car], planned: list[Car]) -> None:
    """Give cars about equal shares, and leave as many as possible as they are. The planned cars pool their shares."""
    shares = equal_shares(headroom, cars + planned)

    # Everybody gets the lower end of the band. Cars that were well below it begin anew, in its middle.
    changing, steady = [], []
    for car, share in zip(cars, shares, strict=False):
        if car.given_w < share * _BAND * 0.8:
            headroom.give(car, share * (1 + _BAND) / 2)
            changing.append((car, share))
        else:
            headroom.give(car, min(car.given_w, share * _BAND))
            steady.append((car, share))
    pool_w = sum(shares[len(cars) :]) - sum(headroom.power_w.get(car.id, 0.0) for car in planned)
    for car in planned:
        has = headroom.power_w.get(car.id, 0.0)
        pool_w -= headroom.give(car, has + pool_w) - has

    # The others keep their power while it lasts, so a cut hits those that had most.
    steady.sort(key=lambda pair: pair[0].given_w)
    for car, share in steady:
        if headroom.give(car, min(car.given_w, share / _BAND**2)) != car.given_w:
            changing.append((car, share))

    # What is left goes first to cars that change anyway, then to those that have got least.
    for factor in (1.0, 1 / _BAND):
        for car, share in changing:
            headroom.give(car, share * factor)
    for car in planned + cars:
        headroom.give(car)
