"""The scheduler that moves charging to cheap hours, and leaves room for the cars that are still to come."""

from bisect import bisect_left
from collections import Counter
from collections.abc import Sequence
from math import inf

from nodes.power._fair import by_priority, fair, is_planned, latest_start_s
from nodes.power._program import Stay, changes, solve, value_at
from nodes.power.scheduling import Car, Headroom, Situation, Visit

_HOUR_S = 3_600.0
_DAY_S = 86_400.0
_HORIZON_S = 2 * _DAY_S
"""A car that stays longer is planned as if it left then. Prices are seldom known further ahead."""
_SPARE_S = 600.0
"""A plan ends this long before a departure, since cars are late to follow it and slow down when nearly full."""
_ROOM = 1.5
"""Room is left for so many times the cars that are expected."""
_RECENT_S = 2 * _HOUR_S
"""Without a similar day, the arrivals of this last time are expected three times more."""
_IMPATIENCE = 0.005
"""What an hour's delay costs, as a share of the prices' range: a small saving is not worth the risk of waiting."""
_TIME_LIMIT_S = 2.0
_PREFERENCE_S = 900.0
"""A car that charges gives way only to one that can wait a fifth less, less this time."""
_EXPECTED = 1.0
"""The share of the busiest day's cars that an ordinary day has."""
_RECENT_FACTOR = 2.0


def cheapest(situation: Situation) -> dict[str, float]:
    """Give each car what it needs by its departure, at the least cost. It needs highspy.

    Only cars with a known need and departure can wait for a lower price. The others are served as by ``fair``.
    """
    now_s = situation.now_s
    planned = [car for car in situation.cars if is_planned(car, now_s)]
    if not planned or not situation.prices:
        return fair(situation)

    headroom = Headroom(situation)
    others = [car for car in situation.cars if not is_planned(car, now_s)]
    if others:
        shares = fair(situation)
        for car in others:
            headroom.give(car, shares.get(car.id, 0.0))

    # The plan says how much to draw now. That goes to the cars that can wait least, which keeps the most options open.
    budget_w = _power_now_w(situation, planned, headroom.left_w)
    for cars in by_priority(planned):
        for car in sorted(cars, key=lambda car: _urgency(car, now_s)):
            if latest_start_s(car) <= now_s + _SPARE_S:
                budget_w -= headroom.give(car)
            elif budget_w >= 1:
                budget_w -= headroom.give(car, max(budget_w, car.min_w))
    for car in others:
        headroom.give(car)
    return headroom.power_w


def _urgency(car: Car, now_s: float) -> float:
    laxity_s = latest_start_s(car) - now_s
    return laxity_s - (_PREFERENCE_S + max(0.0, laxity_s) / 5) * min(1.0, car.given_w / car.max_w)


def _deadline_s(car: Car, now_s: float) -> float:
    assert car.departure_s is not None
    return min(car.departure_s, now_s + _HORIZON_S)


def _power_now_w(situation: Situation, cars: list[Car], left_w: list[float]) -> float:
    """Return what these cars draw now in the cheapest plan. ``left_w`` is what the other cars leave of the limits."""
    now_s, prices = situation.now_s, situation.prices
    last_s = max(_deadline_s(car, now_s) for car in cars)
    if all(value_at(prices, time_s) >= value_at(prices, now_s) for time_s in changes(prices, now_s, last_s)):
        return inf
    next_s = now_s + situation.period_s
    stays = []
    for car in cars:
        deadline_s = _deadline_s(car, now_s)
        spare_s = min(_SPARE_S, max(0.0, latest_start_s(car) - now_s))
        stays.append(Stay(now_s, max(next_s, deadline_s - spare_s), car.needed_wh or 0.0, car.max_w, car.loads))

    # Expected cars compete for the cheap hours. Those of the safety margin only need room, at any price.
    expected = _as_stays(*_expected_visits(situation, last_s), cars, next_s)
    paying = len(stays) + len(expected)
    for share in (_EXPECTED, _ROOM - _EXPECTED):
        stays += [stay._replace(wanted_wh=stay.wanted_wh * share, max_w=stay.max_w * share) for stay in expected]

    limits = [(now_s, situation.limits_w), *(step for step in situation.limits_ahead if step[0] > now_s)]
    ends = {time_s for stay in stays for time_s in (stay.arrival_s, stay.departure_s)}
    until_s = max(ends)
    times_s = sorted(ends.union([next_s], changes(prices, now_s, until_s), changes(limits, now_s, until_s)))
    taken_w = [limit - left if left < limit else 0.0 for limit, left in zip(situation.limits_w, left_w, strict=True)]
    limits_w = [[a - b for a, b in zip(value_at(limits, time_s), taken_w, strict=True)] for time_s in times_s[:-1]]
    costs = [value_at(prices, time_s) for time_s in times_s[:-1]]
    per_s = (max(costs) - min(costs)) * _IMPATIENCE / _HOUR_S
    costs = [cost + per_s * (time_s - now_s) for cost, time_s in zip(costs, times_s, strict=False)]

    plan = solve(stays, times_s, limits_w, costs, _TIME_LIMIT_S, paying)
    return round(sum(energies_wh[0] for energies_wh in plan[: len(cars)]) * _HOUR_S / (times_s[1] - now_s), 3)


def _expected_visits(situation: Situation, until_s: float) -> tuple[list[Visit], float]:
    """Return the visits that are expected to begin before ``until_s``, and how many times each.

    They are those of the busiest of the last seven days, scaled by how today compares with that day so far. So it needs
    no calendar to tell a Saturday or a holiday.
    """
    now_s = situation.now_s
    first = bisect_left(situation.past, now_s - 8 * _DAY_S, key=lambda visit: visit.departure_s)
    visits = [situation.past[at] for at in range(first, len(situation.past))]
    visits += [Visit(c.arrival_s, c.departure_s or now_s, c.charged_wh + (c.needed_wh or 0.0)) for c in situation.cars]
    visits.sort()

    def moved(from_s: float, to_s: float, by_s: float) -> list[Visit]:
        chosen = visits[bisect_left(visits, (from_s - by_s + 1,)) : bisect_left(visits, (to_s - by_s + 1,))]
        return [Visit(arrival_s + by_s, departure_s + by_s, wh) for arrival_s, departure_s, wh in chosen]

    days = {days * _DAY_S: moved(now_s, min(until_s, now_s + _DAY_S), days * _DAY_S) for days in range(1, 8)}
    ago_s = max(days, key=lambda ago_s: _energy_wh(days[ago_s]))
    today, then = (len(moved(now_s - _DAY_S / 2, now_s, by_s)) for by_s in (0.0, ago_s))
    factor = (today + 3) / (then + 3)  # a few arrivals more or less say little
    if factor > 1.5 or visits[0].arrival_s > now_s - 0.75 * _DAY_S:
        recent = [
            visit._replace(arrival_s=visit.arrival_s + times * _RECENT_S)
            for visit in moved(now_s - _RECENT_S, now_s, 0.0)
            for times in (1, 2, 3)
            if visit.arrival_s + times * _RECENT_S < visit.departure_s
        ]
        if _energy_wh(recent) * _RECENT_FACTOR > _energy_wh(days[ago_s]) * factor:
            return recent, _RECENT_FACTOR
    return days[ago_s], factor


def _energy_wh(visits: list[Visit]) -> float:
    return sum(visit.energy_wh for visit in visits)


def _as_stays(visits: list[Visit], factor: float, cars: Sequence[Car], from_s: float) -> list[Stay]:
    """Return the visits as stays of cars like the present ones. Those with the same hours are joined, to keep the program small."""
    shares: dict[int, float] = {}
    for car in cars:
        for index, share in car.loads:
            shares[index] = shares.get(index, 0.0) + share / len(cars)
    max_w = sum(car.max_w for car in cars) / len(cars)
    counts: Counter[tuple[float, float]] = Counter()
    energies_wh: dict[tuple[float, float], float] = {}
    for visit in visits:
        arrival_s = max(from_s, round(visit.arrival_s / _HOUR_S) * _HOUR_S)
        departure_s = min(round(visit.departure_s / _HOUR_S), arrival_s // _HOUR_S + 24) * _HOUR_S
        hours = arrival_s, max(departure_s, (arrival_s // _HOUR_S + 1) * _HOUR_S)
        counts[hours] += 1
        energies_wh[hours] = energies_wh.get(hours, 0.0) + visit.energy_wh
    loads = tuple(shares.items())
    return [Stay(*hours, wh * factor, counts[hours] * factor * max_w, loads) for hours, wh in energies_wh.items()]
