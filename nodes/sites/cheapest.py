"""The scheduler ``cheapest``, which moves charging to cheap hours and keeps the billed peak low.

It also leaves room for the cars that are still to come.

The scheduler raises the billed peak if the cars need that, or if today's saving would pay for it on half of the period's
remaining days.

A car waits only if that saves money on the expected day, and would cost no energy on a much busier day.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from itertools import compress, zip_longest
from math import inf
from typing import NamedTuple

from nodes.sites.fair import by_priority, fair, is_planned, latest_start_s
from nodes.sites.optimum import Peak, Stay, Tiers, changes, solve, value_at
from nodes.sites.situation import Car, Demand, Headroom, ModelSituation, Situation, Visit

_HOUR_S = 3_600.0
_DAY_S = 86_400.0
_HORIZON_S = 2 * _DAY_S
"""Planning horizon: a car that stays longer is planned as if it left then. Prices are seldom known further ahead."""
_SPARE_S = 300.0
"""Minimum spare time between the end of a car's plan and its departure, since cars are slow to follow a plan."""
_LONG_CHARGE_S = 2 * _HOUR_S
"""If a whole charge takes longer than this at full power, the excess is the plan's spare time.

Such a long charge probably fills the battery.
"""
_SPARE_MAX_S = _HOUR_S
"""Maximum spare time. Batteries slow down when nearly full, and on a full connection no car can make up for that."""
_MANY_CARS = 60
"""Number of cars above which plans end at half hours, so that the program grows linearly and not quadratically."""
_DEVIATIONS = 3.0
"""Standard deviations by which a busy day exceeds the expected energy. They weigh most where few cars come."""
_BUSY_MIN = 1.5
"""Minimum ratio of a busy day's energy to the expected energy, since arrivals are not independent of each other."""
_CERTAINTY = 0.9
"""Weight of an expected car's savings, relative to a present car's savings."""
_RECENT_S = 2 * _HOUR_S
"""Period of recent arrivals that is extrapolated if no past day is similar.

Cars like the recent ones are expected to take all free points within three such periods.
"""
_RECENT_FACTOR = 1.5
"""Factor on the recent arrival rate if the number of free points is unknown, since a rush may only have begun."""
_IMPATIENCE = 0.001
"""Cost of an hour's delay, as a share of the price range. A small saving is not worth the risk of waiting."""
_TIME_LIMIT_S = 2.0
"""Time limit for the solver, which normally takes milliseconds."""
_PREFERENCE_S = 900.0
"""Hysteresis in the order of cars.

A charging car gives way only to a car whose laxity is lower by a fifth plus this time.
"""
_NEARLY_DUE_S = 2 * _HOUR_S
"""Time before a plan's end from which only ``_SPARE_KEPT`` of the spare time is kept.

Otherwise a little late energy would have to come at once, and would raise the billed peak.
"""
_SPARE_KEPT = 2 / 3
"""Share of the spare time that is kept when a plan is nearly due (``_NEARLY_DUE_S``)."""
_SIMILAR_DAYS_SHARE = 1 / 2
"""Share of the billing period's remaining days on which a higher peak is expected to save as much as today.

The higher peak is billed only once.
"""


class _Plan(NamedTuple):
    """The energy that each car can leave for later, by id, and the maximum power of all cars together now."""

    cheaper_wh: dict[str, float]
    """Energy that each car leaves for cheaper hours."""
    can_wait_wh: dict[str, float]
    """Energy that each car can leave for any later hour. Empty if the planned peak holds no car back."""
    most_w: float = inf


def cheapest(situation: Situation) -> dict[str, float]:
    """Give each car what it needs by its departure, at the least cost. It needs highspy.

    Only cars with a known need and departure can wait for a lower price. The others are served as by ``fair``.
    """
    now_s = situation.now_s
    model = situation if isinstance(situation, ModelSituation) else ModelSituation(*situation)
    planned = [car for car in situation.cars if is_planned(car, now_s)]
    if not planned or not situation.prices or model.has_queue:
        return fair(situation)

    headroom = Headroom(situation)
    others = [car for car in situation.cars if not is_planned(car, now_s)]
    if others:
        shares = fair(situation)
        for car in others:
            headroom.give(car, shares.get(car.id, 0.0))

    # What the plan doesn't leave for cheaper hours is best charged now, first by the cars that can wait least.
    # Only what can't wait at all may exceed the planned peak.
    plan = _plan(model, planned, headroom)
    ordered = [car for cars in by_priority(planned) for car in sorted(cars, key=lambda car: _urgency(car, now_s))]
    if plan.can_wait_wh:
        _give(headroom, _wanted_w(ordered, plan.can_wait_wh, situation.period_s), inf)
    _give(headroom, _wanted_w(ordered, plan.cheaper_wh, situation.period_s), plan.most_w)
    for car in others:
        headroom.give(car)
    return headroom.power_w


def _wanted_w(cars: list[Car], later_wh: dict[str, float], period_s: float) -> list[tuple[Car, float]]:
    """Return the cars that don't leave all their energy for later, each with the power for the rest."""
    wanted = []
    for car in cars:
        left_wh = later_wh.get(car.id, 0.0)
        now_wh = (car.needed_wh or 0.0) - left_wh
        if now_wh > 1e-3 or not left_wh:  # less is the solver's rounding
            wanted.append((car, max(min(now_wh * _HOUR_S / period_s, car.max_w), car.min_w)))
    return wanted


def _give(headroom: Headroom, wanted: list[tuple[Car, float]], most_w: float) -> None:
    """Give the cars their wanted power in the given order, until all cars together have ``most_w``."""
    left_w = most_w - sum(headroom.power_w.values())
    for (car, wanted_w), following in zip_longest(wanted, (car for car, _ in wanted[1:])):
        has_w = headroom.power_w.get(car.id, 0.0)
        room_w = has_w + left_w
        watts = min(wanted_w, room_w)
        # A rest below the next car's minimum would stay unused, and the peak would have to rise later.
        if following and 0 < room_w - watts < following.min_w <= room_w - car.min_w:
            watts = room_w - following.min_w
        left_w -= headroom.give(car, watts) - has_w


def _urgency(car: Car, now_s: float) -> float:
    laxity_s = latest_start_s(car) - now_s
    return laxity_s - (_PREFERENCE_S + max(0.0, laxity_s) / 5) * min(1.0, car.given_w / car.max_w)


def _deadline_s(car: Car, now_s: float) -> float:
    assert car.departure_s is not None
    return min(car.departure_s, now_s + _HORIZON_S)


def _due_s(car: Car, now_s: float, spare_share: float = 1.0, *, is_rounded: bool) -> float:
    """Return when a car's plan ends. ``is_rounded``: round the time down to a half hour."""
    deadline_s = _deadline_s(car, now_s)
    charge_s = (car.charged_wh + (car.needed_wh or 0.0)) * _HOUR_S / car.max_w
    spare_s = spare_share * min(max(_SPARE_S, charge_s - _LONG_CHARGE_S), _SPARE_MAX_S)
    if is_rounded:
        spare_s += (deadline_s - spare_s) % (_HOUR_S / 2)
    return deadline_s - min(spare_s, max(0.0, latest_start_s(car) - now_s))


def _plan(situation: ModelSituation, cars: list[Car], headroom: Headroom) -> _Plan:
    """Return the cheapest plan for ``cars``. ``headroom`` already includes the other cars' power."""
    now_s = situation.now_s
    prices = situation.prices
    demand = situation.demand
    next_s = now_s + situation.period_s
    last_s = max(_deadline_s(car, now_s) for car in cars)
    surplus = situation.surplus or [(now_s, 0.0)]
    others = demand.others_w if demand else [(now_s, 0.0)]
    unplanned_w = sum(headroom.power_w.values())
    useful_w = unplanned_w + sum(map(headroom.useful_w, cars))

    def tiers_at(time_s: float, taken_w: float = 0.0) -> Tiers:
        return Tiers.of(value_at(prices, time_s), value_at(surplus, time_s) - taken_w, situation.surplus_price)

    # Nothing is worth waiting for if no hour is cheaper, and full power stays below the peak that is paid for anyway.
    price = value_at(prices, now_s)
    others_now_w = max(value_at(others, time_s) for time_s in (now_s, *changes(others, now_s, next_s)))
    is_below_peak = demand is None or others_now_w + useful_w <= demand.peak_w
    ahead_s = (next_s, *changes(surplus, now_s, last_s)) if situation.surplus else ()
    if is_below_peak and all(tiers_at(time_s).cost >= price for time_s in (*changes(prices, now_s, last_s), *ahead_s)):
        return _Plan({}, {})
    is_rounded = len(cars) > _MANY_CARS
    dues_s = [max(next_s, _due_s(car, now_s, is_rounded=is_rounded)) for car in cars]
    stays = []
    for car, due_s in zip(cars, dues_s, strict=True):
        end_s = due_s
        if demand and due_s - now_s < _NEARLY_DUE_S:
            end_s = max(next_s, _due_s(car, now_s, _SPARE_KEPT, is_rounded=is_rounded))
        stays.append(Stay(now_s, end_s, car.needed_wh or 0.0, car.max_w, car.loads))
    expected, busy = _coming(situation, cars, last_s)
    limits = [(now_s, situation.limits_w), *(step for step in situation.limits_ahead if step[0] > now_s)]
    ends = {time_s for stay in stays + expected for time_s in (stay.arrival_s, stay.departure_s)}
    until_s = max(ends)
    times_s = sorted(
        ends.union([next_s], *(changes(steps, now_s, until_s) for steps in (prices, limits, surplus, others)))
    )
    taken_w = [
        limit - left if left < limit else 0.0 for limit, left in zip(situation.limits_w, headroom.left_w, strict=True)
    ]
    limits_w = [[a - b for a, b in zip(value_at(limits, time_s), taken_w, strict=True)] for time_s in times_s[:-1]]
    tiers = [tiers_at(time_s, taken_w[0]) for time_s in times_s[:-1]]
    spread = max(tier.cost + tier.premium for tier in tiers) - min(tier.cost for tier in tiers)
    per_s = spread * _IMPATIENCE / _HOUR_S
    costs = [tier.cost + per_s * (time_s - now_s) for tier, time_s in zip(tiers, times_s, strict=False)]

    def later_wh(
        coming: list[Stay], costs: list[float], tiers: Sequence[Tiers] = (), peak: Peak | None = None
    ) -> tuple[dict[str, float], float]:
        certainties = [1.0] * len(stays) + [_CERTAINTY] * len(coming)
        plan, peak_w = solve(stays + coming, times_s, limits_w, costs, _TIME_LIMIT_S, certainties, tiers, peak)
        bought_now = costs[0] + (tiers[0].premium if tiers else 0.0)
        is_cheaper = [False, *(cost < bought_now for cost in costs[1:])]
        found = {}
        for car, due_s, slots_wh in zip(cars, dues_s, plan, strict=False):
            # No car waits for a low price that comes after it is due.
            counted_wh = slots_wh[: bisect_right(times_s, due_s) - 1] if peak else slots_wh
            found[car.id] = round(sum(compress(counted_wh, is_cheaper)), 3)
        return found, peak_w

    # The expected day says what is worth waiting for, and which peak is worth paying for.
    peak = _peak(demand, cars, times_s, unplanned_w) if demand else None
    cheaper_wh, peak_w = later_wh(expected, costs, tiers, peak)
    most_w = peak_w - value_at(others, now_s)
    is_held_back = most_w < useful_w
    if not is_held_back and not (busy and any(cheaper_wh.values())):
        return _Plan(cheaper_wh, {})

    # A busy day says what can wait at all, whatever it would cost then.
    safe_wh, _ = later_wh(busy, [1.0] + [0.0] * (len(costs) - 1))
    cheaper_wh = {car_id: min(wh, safe_wh[car_id]) for car_id, wh in cheaper_wh.items()}
    return _Plan(cheaper_wh, safe_wh, most_w) if is_held_back else _Plan(cheaper_wh, {})


def _peak(demand: Demand, cars: list[Car], times_s: list[float], unplanned_w: float) -> Peak:
    """Return the demand charge for a program with these intervals."""
    others_w = [value_at(demand.others_w, time_s) + unplanned_w for time_s in times_s[:-1]]
    similar_days = max(1.0, _SIMILAR_DAYS_SHARE * (demand.until_s - times_s[0]) / _DAY_S)
    # The program may give a car any power, but no real schedule has a peak below a car's minimum.
    least_w = min(others_w) + max(car.min_w for car in cars)
    return Peak(demand.per_kw / similar_days, max(demand.peak_w, least_w), others_w)


def _coming(situation: ModelSituation, cars: list[Car], until_s: float) -> tuple[list[Stay], list[Stay]]:
    """Return the stays that are still to begin on the expected day, and on a busy day."""
    groups = _expected_visits(situation, until_s)
    stays = _as_stays(groups, cars, situation.now_s + situation.period_s)
    # The variance of a sum over independent arrivals is the expected sum of their squares.
    deviation_wh = sum(visit.energy_wh**2 * times for visits, times in groups for visit in visits) ** 0.5
    busy_factor = max(_BUSY_MIN, 1 + _DEVIATIONS * deviation_wh / (_energy_wh(groups) or 1.0))

    # Room for cars that can't come would raise the peak of a whole billing period. They can't outnumber the points.
    most_factor = inf
    if situation.demand and stays and situation.free_points is not None:
        last_s = max(visit.arrival_s for visits, _ in groups for visit in visits)
        together = sum(times for visits, times in groups for visit in visits if visit.departure_s >= last_s)
        points = situation.free_points + sum((car.departure_s or 0.0) <= last_s for car in situation.cars)
        most_factor = points / together if together else inf

    def scaled(factor: float) -> list[Stay]:
        factor = min(factor, most_factor)
        return [stay._replace(wanted_wh=stay.wanted_wh * factor, max_w=stay.max_w * factor) for stay in stays]

    return scaled(1.0), scaled(busy_factor)


def _expected_visits(situation: Situation, until_s: float) -> list[tuple[list[Visit], float]]:
    """Return the visits that are expected to begin before ``until_s``, in groups, each with its weight.

    The forecast is the mean of the last seven days, weighted by how similar to today each day was so far. This
    distinguishes a Saturday or a holiday from a working day without a calendar. While the kind of day is undecided,
    busy days weigh more.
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
    """Convert visits to stays of cars like the present cars.

    Visits at similar hours are merged, to keep the program small.
    """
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
