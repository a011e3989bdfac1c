"""The scheduler that moves charging to cheap hours, and leaves room for the cars that are still to come."""

from bisect import bisect_left
from collections.abc import Sequence
from itertools import compress

from nodes.sites.fair import by_priority, fair, is_planned, latest_start_s
from nodes.sites.optimum import Stay, Tiers, changes, solve, value_at
from nodes.sites.situation import Car, Headroom, Situation, SolarSituation, Visit

_HOUR_S = 3_600.0
_DAY_S = 86_400.0
_HORIZON_S = 2 * _DAY_S
"""A car that stays longer is planned as if it left then. Prices are seldom known further ahead."""
_SPARE_S = 300.0
"""A plan ends at least this long before a departure, since cars are late to follow it, ..."""
_LONG_CHARGE_S = 2 * _HOUR_S
"""... and by what the whole charge takes at full power beyond this, since it then probably fills the battery, ..."""
_SPARE_MAX_S = _HOUR_S
"""... up to this. Batteries slow down when nearly full, and on a full connection no car can make up for that."""
_MANY_CARS = 60
"""With more, plans end at half hours, so that the program grows with the cars and not with their square."""
_DEVIATIONS = 3.0
"""A busy day brings the expected energy and so many standard deviations, which weigh most where few cars come, ..."""
_BUSY_MIN = 1.5
"""... and at least so many times the expected energy, since arrivals are not independent of each other."""
_CERTAINTY = 0.9
"""How much the savings of an expected car count beside those of one that is there."""
_RECENT_S = 2 * _HOUR_S
"""Without a similar day, cars like those of this last time are expected to take all free points, in three times as long."""
_RECENT_FACTOR = 1.5
"""If the free points are not known, they come at this many times their rate, since a rush may only have begun."""
_IMPATIENCE = 0.001
"""What an hour's delay costs, as a share of the prices' range: a small saving is not worth the risk of waiting."""
_TIME_LIMIT_S = 2.0
"""For the solver, which takes milliseconds."""
_PREFERENCE_S = 900.0
"""A car that charges gives way only to one that can wait a fifth less, less this time."""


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

    # What the plan doesn't leave for cheaper hours is best charged now, first by the cars that can wait least.
    later_wh = _cheaper_later_wh(situation, planned, headroom.left_w)
    for cars in by_priority(planned):
        for car in sorted(cars, key=lambda car: _urgency(car, now_s)):
            left_wh = later_wh.get(car.id, 0.0)
            now_wh = (car.needed_wh or 0.0) - left_wh
            if now_wh > 1e-3 or not left_wh:  # less is the solver's rounding
                headroom.give(car, max(now_wh * _HOUR_S / situation.period_s, car.min_w))
    for car in others:
        headroom.give(car)
    return headroom.power_w


def _urgency(car: Car, now_s: float) -> float:
    laxity_s = latest_start_s(car) - now_s
    return laxity_s - (_PREFERENCE_S + max(0.0, laxity_s) / 5) * min(1.0, car.given_w / car.max_w)


def _deadline_s(car: Car, now_s: float) -> float:
    assert car.departure_s is not None
    return min(car.departure_s, now_s + _HORIZON_S)


def _cheaper_later_wh(situation: Situation, cars: list[Car], left_w: list[float]) -> dict[str, float]:
    """Return what each car can leave for cheaper hours. ``left_w`` is what the other cars leave of the limits."""
    now_s, prices = situation.now_s, situation.prices
    last_s = max(_deadline_s(car, now_s) for car in cars)
    solar = situation if isinstance(situation, SolarSituation) else SolarSituation(*situation)
    surplus, price = solar.surplus or [(now_s, 0.0)], value_at(prices, now_s)

    def tiers_at(time_s: float, taken_w: float = 0.0) -> Tiers:
        return Tiers.of(value_at(prices, time_s), value_at(surplus, time_s) - taken_w, solar.surplus_price)

    ahead_s = (now_s + situation.period_s, *changes(surplus, now_s, last_s)) if solar.surplus else ()
    if all(tiers_at(time_s).cost >= price for time_s in (*changes(prices, now_s, last_s), *ahead_s)):
        return {}
    next_s = now_s + situation.period_s
    stays = []
    for car in cars:
        deadline_s = _deadline_s(car, now_s)
        charge_s = (car.charged_wh + (car.needed_wh or 0.0)) * _HOUR_S / car.max_w
        spare_s = min(max(_SPARE_S, charge_s - _LONG_CHARGE_S), _SPARE_MAX_S)
        if len(cars) > _MANY_CARS:
            spare_s += (deadline_s - spare_s) % (_HOUR_S / 2)
        spare_s = min(spare_s, max(0.0, latest_start_s(car) - now_s))
        stays.append(Stay(now_s, max(next_s, deadline_s - spare_s), car.needed_wh or 0.0, car.max_w, car.loads))

    groups = _expected_visits(situation, last_s)
    expected = _as_stays(groups, cars, next_s)
    # The variance of a sum over independent arrivals is the expected sum of their squares.
    deviation_wh = sum(visit.energy_wh**2 * times for visits, times in groups for visit in visits) ** 0.5
    factor = max(_BUSY_MIN, 1 + _DEVIATIONS * deviation_wh / (_energy_wh(groups) or 1.0))
    busy = [stay._replace(wanted_wh=stay.wanted_wh * factor, max_w=stay.max_w * factor) for stay in expected]

    limits = [(now_s, situation.limits_w), *(step for step in situation.limits_ahead if step[0] > now_s)]
    ends = {time_s for stay in stays + expected for time_s in (stay.arrival_s, stay.departure_s)}
    until_s = max(ends)
    times_s = sorted(ends.union([next_s], *(changes(steps, now_s, until_s) for steps in (prices, limits, surplus))))
    taken_w = [limit - left if left < limit else 0.0 for limit, left in zip(situation.limits_w, left_w, strict=True)]
    limits_w = [[a - b for a, b in zip(value_at(limits, time_s), taken_w, strict=True)] for time_s in times_s[:-1]]
    tiers = [tiers_at(time_s, taken_w[0]) for time_s in times_s[:-1]]
    spread = max(each.cost + each.premium for each in tiers) - min(each.cost for each in tiers)
    per_s = spread * _IMPATIENCE / _HOUR_S
    costs = [tier.cost + per_s * (time_s - now_s) for tier, time_s in zip(tiers, times_s, strict=False)]

    def later_wh(coming: list[Stay], costs: list[float], tiers: Sequence[Tiers] = ()) -> list[float]:
        certainties = [1.0] * len(stays) + [_CERTAINTY] * len(coming)
        plan = solve(stays + coming, times_s, limits_w, costs, _TIME_LIMIT_S, certainties, tiers)
        bought_now = costs[0] + (tiers[0].premium if tiers else 0.0)
        is_cheaper = [False, *(cost < bought_now for cost in costs[1:])]
        return [round(sum(compress(wh, is_cheaper)), 3) for wh in plan[: len(stays)]]

    # The expected day says what is worth waiting for. A busy day says what can wait at all, whatever it would cost then.
    cheap_wh = safe_wh = later_wh(expected, costs, tiers)
    if busy and any(cheap_wh):
        safe_wh = later_wh(busy, [1.0] + [0.0] * (len(costs) - 1))
    return {car.id: min(cheap, safe) for car, cheap, safe in zip(cars, cheap_wh, safe_wh, strict=True)}


def _expected_visits(situation: Situation, until_s: float) -> list[tuple[list[Visit], float]]:
    """Return the visits that are expected to begin before ``until_s``, in groups, each with how many times it counts.

    They are the mean of the last seven days, weighted by how like today each day was so far. So a Saturday or a holiday
    is told from a working day without a calendar. While that is undecided, busy days weigh more.
    """
    now_s = situation.now_s
    first = bisect_left(situation.past, now_s - 8 * _DAY_S, key=lambda visit: visit.departure_s)
    visits = [situation.past[at] for at in range(first, len(situation.past))]
    visits += [Visit(c.arrival_s, c.departure_s or now_s, c.charged_wh + (c.needed_wh or 0.0)) for c in situation.cars]
    visits.sort()

    def arriving(from_s: float, to_s: float) -> list[Visit]:
        return visits[bisect_left(visits, (from_s + 1,)) : bisect_left(visits, (to_s + 1,))]

    today = len(arriving(now_s - _DAY_S / 2, now_s))
    days = []
    most = 0
    for ago_s in (number * _DAY_S for number in range(1, 8)):
        then = len(arriving(now_s - ago_s - _DAY_S / 2, now_s - ago_s))
        most = max(most, then)
        rest = arriving(now_s - ago_s, min(until_s, now_s + _DAY_S) - ago_s)
        likeness = 1 / (1 + (today - then) ** 2 / (today + then + 1)) ** 2  # counts vary by their square root
        moved = [Visit(arrival_s + ago_s, departure_s + ago_s, wh) for arrival_s, departure_s, wh in rest]
        scale = ((today + 3) / (then + 3)) ** 0.5  # a busy morning is only some evidence of a busy afternoon
        days.append((moved, likeness * len(rest), scale))
    total = sum(weight for _, weight, _ in days)
    expected = [(moved, weight / total * scale) for moved, weight, scale in days if weight]
    if today + 3 <= 1.5 * (most + 3) and visits[0].arrival_s < now_s - 0.75 * _DAY_S:
        return expected

    # No day was like this one. The arrivals of the last hours may go on until all points are taken.
    recent = [
        visit._replace(arrival_s=visit.arrival_s + delay_s)
        for visit in arriving(now_s - _RECENT_S, now_s)
        for delay_s in (_RECENT_S, 2 * _RECENT_S, 3 * _RECENT_S)
        if visit.arrival_s + delay_s < visit.departure_s
    ]
    times = _RECENT_FACTOR
    if recent and situation.free_points is not None:
        times = situation.free_points / len(recent)
    return max(expected, [(recent, times)], key=_energy_wh)


def _energy_wh(groups: list[tuple[list[Visit], float]]) -> float:
    return sum(visit.energy_wh * times for visits, times in groups for visit in visits)


def _as_stays(groups: list[tuple[list[Visit], float]], cars: Sequence[Car], from_s: float) -> list[Stay]:
    """Return visits as stays of cars like the present ones. Those of similar hours are joined, to keep the program small."""
    shares: dict[int, float] = {}
    for car in cars:
        for index, share in car.loads:
            shares[index] = shares.get(index, 0.0) + share / len(cars)
    max_w = sum(car.max_w for car in cars) / len(cars)
    joined: dict[tuple[int, int], tuple[float, float]] = {}
    for visits, times in groups:
        for visit in visits:
            first = round(visit.arrival_s / _HOUR_S)
            hours = max(1, round(visit.departure_s / _HOUR_S) - first)
            key = first, first + (hours if hours <= 4 else min(hours - hours % 2, 16))
            wh, watts = joined.get(key, (0.0, 0.0))
            joined[key] = wh + visit.energy_wh * times, watts + max_w * times
    loads = tuple(shares.items())
    return [
        Stay(max(from_s, first * _HOUR_S), end * _HOUR_S, wh, watts, loads)
        for (first, end), (wh, watts) in joined.items()
        if end * _HOUR_S > from_s
    ]
