"""What each scheduler gives, and that none exceeds a limit."""

import random
from itertools import pairwise, permutations
from math import inf

import pytest

from nodes.sites.decision import decide
from nodes.sites.optimum import Stay, optimum
from nodes.sites.schedulers import SCHEDULERS, cheapest, equal_share, fair
from nodes.sites.situation import Car, Headroom, Situation, Visit
from sim.city.battery import Battery, linear_taper, typical_curve

HOUR = 3_600
DAY = 86_400
THREE_PHASES = ((0, 1 / 3), (1, 1 / 3), (2, 1 / 3))


def car(name, min_w=0.0, max_w=7_000.0, **more):
    return Car(name, 0.0, min_w, max_w, **more)


def situation(cars, *limits_w, now_s=0.0, **more):
    return Situation(now_s, 300.0, cars, list(limits_w), **more)


def random_situation(rng):
    """Return a connection in W and A, with circuits below it, and cars of one or three phases."""
    circuits = rng.randint(1, 3)
    limits_w = [
        rng.choice([inf, 0.0, -500.0, *(rng.uniform(0, 40_000) for _ in range(9))]) for _ in range(4 + circuits)
    ]
    cars = []
    for number in range(rng.randint(0, 12)):
        phases = rng.sample([1, 2, 3], rng.choice([1, 3]))
        loads = ((0, 1.0), *((phase, 1 / len(phases)) for phase in phases), (4 + rng.randrange(circuits), 1.0))
        max_w = rng.choice([3_680, 7_360, 1_000]) * len(phases)
        known = {"departure_s": rng.uniform(-HOUR, 9 * HOUR), "needed_wh": rng.choice([0, 20, rng.uniform(0, 40_000)])}
        cars.append(
            Car(
                f"car{number}",
                number - 100.0,
                rng.choice([0, 1_380 * len(phases)]),
                max_w,
                loads,
                charged_wh=rng.choice([0, rng.uniform(0, 20_000)]),
                given_w=rng.choice([0, max_w, rng.uniform(0, max_w)]),
                priority=rng.choice([0, 0, 0, 1]),
                **{key: value for key, value in known.items() if rng.random() < 0.8},
            )
        )
    ahead = [(HOUR, [limit_w / 2 for limit_w in limits_w])]
    prices = [(hour * HOUR, rng.uniform(-0.1, 0.4)) for hour in range(8)]
    past = [Visit(hour * HOUR - DAY, (hour + 4) * HOUR - DAY, 9_000) for hour in range(rng.randint(0, 4))]
    return Situation(0.0, 300.0, cars, limits_w, ahead, prices, past)


@pytest.mark.parametrize("name", SCHEDULERS)
@pytest.mark.slow
def test_no_result_exceeds_a_limit_and_no_power_is_withheld(name):
    for seed in range(60 if name == "cheapest" else 300):
        now = random_situation(random.Random(seed))
        power_w = SCHEDULERS[name](now)
        left_w = [max(0.0, limit_w) for limit_w in now.limits_w]
        for each in now.cars:
            watts = power_w.get(each.id, 0.0)
            assert watts == 0 or min(each.min_w, each.max_w) <= watts <= each.max_w, seed
            for index, share in each.loads:
                left_w[index] -= watts * share
        assert min(left_w) > -1e-6, seed
        assert decide(SCHEDULERS[name], now) == (power_w, None), seed
        if name != "cheapest":
            for each in now.cars:
                watts = power_w.get(each.id, 0.0)
                could_w = min(Headroom(now).useful_w(each), *(watts + left_w[i] / share for i, share in each.loads))
                assert could_w < max(watts + 1e-3, min(each.min_w, each.max_w)), seed


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("first_come", {"unknown": 7_000, "long": 2_000}),
        ("earliest_deadline", {"soon": 7_000, "long": 2_000}),
        ("least_laxity", {"long": 7_000, "soon": 2_000}),
        ("equal_share", {"unknown": 3_000, "long": 3_000, "soon": 3_000}),
    ],
)
def test_simple_schedulers_serve_in_their_order(name, expected):
    cars = [
        car("unknown"),
        car("long", departure_s=5 * HOUR, needed_wh=33_000),
        car("soon", departure_s=2 * HOUR, needed_wh=3_000),
    ]
    assert SCHEDULERS[name](situation(cars, 9_000)) == pytest.approx(expected)


@pytest.mark.parametrize("name", SCHEDULERS)
def test_priority_goes_first_and_a_car_that_has_what_it_asked_for_last(name):
    cars = [car("done", needed_wh=0), car("usual"), car("urgent", priority=1)]
    expected = {"urgent": 7_000, "usual": 7_000, "done": 2_000}
    assert SCHEDULERS[name](situation(cars, 16_000)) == pytest.approx(expected)


@pytest.mark.parametrize("name", SCHEDULERS)
def test_minimums_that_just_fit_are_given(name):
    cars = [car(each, 4_140, 4_140, loads=THREE_PHASES) for each in "abcdefg"]
    assert list(SCHEDULERS[name](situation(cars, *[42 * 230] * 3)).values()) == [4_140] * 7


def test_a_car_in_its_last_period_gets_what_it_needs_or_its_minimum():
    cars = [car("a", needed_wh=250), car("b", 1_380, needed_wh=1)]
    assert SCHEDULERS["first_come"](situation(cars, 20_000)) == {"a": 3_000, "b": 1_380}


def test_a_full_phase_does_not_hold_back_cars_on_another():
    cars = [car("three", max_w=11_000, loads=THREE_PHASES), car("l1", loads=((0, 1.0),)), car("l3", loads=((2, 1.0),))]
    expected = {"three": 1_500, "l3": 1_500, "l1": 5_500}
    assert equal_share(situation(cars, 6_000, 6_000, 2_000)) == pytest.approx(expected)


def test_fair_starts_a_new_car_although_others_are_more_urgent():
    urgent = car("urgent", 1_400, departure_s=HOUR, needed_wh=7_000, charged_wh=5_000, given_w=7_000)
    new = car("new", 1_400, departure_s=9 * HOUR, needed_wh=7_000)
    assert fair(situation([urgent, new], 7_000)) == {"urgent": 5_600, "new": 1_400}


def test_fair_gives_cars_that_arrive_together_the_same():
    assert fair(situation([car(each, 1_400) for each in "abc"], 9_000)) == pytest.approx(dict.fromkeys("abc", 3_000))


def arrive_in_turn(cars, limits_w):
    """Return the decisions of ``fair`` while the cars come one after the other."""
    decisions = [{}]
    for count in range(1, len(cars) + 1):
        for _ in range(2):  # the second time, the new car has its first energy
            last = decisions[-1]
            now = [c._replace(given_w=last.get(c.id, 0.0), charged_wh=1e3 * (c.id in last)) for c in cars[:count]]
            decisions.append(fair(situation(now, *limits_w)))
    return decisions


@pytest.mark.parametrize(("limit_a", "count"), [(32, 2), (32, 3), (32, 4), (32, 5), (63, 7), (125, 12), (400, 40)])
def test_fair_gives_equal_cars_equal_shares_within_an_ampere(limit_a, count):
    cars = [car(str(number), 4_140, 22_080, loads=THREE_PHASES) for number in range(count)]
    *_, before, last = arrive_in_turn(cars, [limit_a * 230] * 3)
    assert last == pytest.approx(before) and sum(last.values()) == pytest.approx(limit_a * 690)
    assert max(last.values()) - min(last.values()) < 690.001


def test_fair_evens_out_unequal_shares():
    for amperes in permutations([10.6, 6.4, 8.5, 6.4]):
        cars = [car(str(at), 4_140, 22_080, charged_wh=1e3, given_w=a * 690) for at, a in enumerate(amperes)]
        assert list(fair(situation(cars, 32 * 690)).values()) == pytest.approx([8 * 690] * 4, abs=346)


def test_an_arrival_in_a_large_garage_changes_few_cars():
    cars = [car(str(number), 1_380) for number in range(100)]
    decisions = arrive_in_turn(cars, [200_000])[-40:]
    changes = sum(abs(watts - a.get(name, 0)) > 1 for a, b in pairwise(decisions) for name, watts in b.items())
    assert changes < 20 * 15


def test_fair_does_not_leave_power_unused_because_it_is_below_a_minimum():
    def served(hours, limit_w):
        first = car("first", 4_000, 11_000, departure_s=hours * HOUR, needed_wh=22_000, charged_wh=1_000)
        return fair(situation([first, first._replace(id="second", departure_s=9 * HOUR)], limit_w))

    assert served(5, 14_000) == {"first": 10_000, "second": 4_000}
    assert served(2, 14_000) == served(5, 11_100) == {"first": 11_000}


def test_fair_takes_turns_if_not_all_minimums_fit():
    def served(charged_wh):
        cars = [car("a", 4_000, charged_wh=charged_wh, given_w=5_000), car("b", 4_000, charged_wh=1_000)]
        return fair(situation(cars, 5_000))

    assert (served(4_000), served(6_000)) == ({"a": 5_000}, {"b": 5_000})


def test_fair_puts_a_stated_need_first_only_when_it_is_urgent():
    def served(hours):
        stated = car("stated", charged_wh=1_000, departure_s=hours * HOUR, needed_wh=7_000)
        return fair(situation([car("silent", charged_wh=1_000), stated], 8_000))

    assert served(9) == pytest.approx({"silent": 4_000, "stated": 4_000})
    assert served(2) == pytest.approx({"silent": 1_000, "stated": 7_000})


def garage(days):
    """Return commuters who come in the morning."""
    rng = random.Random(1)
    stays = []
    for day in range(days):
        for _ in range(14):
            arrival_s = day * DAY + 900 * round(rng.triangular(24, 56, 32))
            hours = rng.randint(2, 10)
            stays.append(Stay(arrival_s, arrival_s + hours * HOUR, min(rng.uniform(3e3, 20e3), hours * 6_000), 7_000))
    return sorted(stays)


def play(scheduler, stays, limit_w, *, min_w=0.0, knows=True, prices=(), period_s=900, batteries=None):
    """Return each stay's energy, the number of changes of power, and the cost. ``batteries`` are as the cars arrive."""

    def battery(at):
        first = batteries[at]
        return Battery(first.capacity_wh, first.soc + charged[at] / first.capacity_wh, first.max_power_w, first.curve)

    charged = [0.0] * len(stays)
    given = [0.0] * len(stays)
    changes = 0
    cost = 0.0
    for now_s in range(0, max(stay.departure_s for stay in stays), period_s):
        cars = []
        for at, stay in enumerate(stays):
            if stay.arrival_s <= now_s < stay.departure_s and charged[at] < stay.wanted_wh - 1e-6:
                needs = (stay.departure_s, stay.wanted_wh - charged[at]) if knows else (None, None)
                max_w = max(min_w, battery(at).power_w(inf)) if batteries else stay.max_w
                cars.append(Car(str(at), stay.arrival_s, min_w, max_w, stay.loads, *needs, charged[at], given[at]))
        ended = [Visit(*stay[:2], wh) for stay, wh in zip(stays, charged, strict=True) if stay.departure_s <= now_s]
        past = sorted(ended, key=lambda visit: visit.departure_s)
        power_w, problem = decide(scheduler, Situation(now_s, period_s, cars, [limit_w], (), prices, past))
        assert problem is None
        for each in cars:
            at = int(each.id)
            watts = power_w.get(each.id, 0.0)
            changes += abs(watts - given[at]) > 1
            taken_wh = battery(at).energy_wh(watts, period_s) if batteries else watts * period_s / HOUR
            energy_wh = min(taken_wh, stays[at].wanted_wh - charged[at])
            given[at] = watts
            charged[at] += energy_wh
            cost += energy_wh / 1_000 * prices[now_s // HOUR][1] if prices else 0
    return charged, changes, cost


def test_fair_is_near_the_optimum_with_few_changes_and_nobody_empty():
    stays = garage(4)
    best_wh = optimum(stays, [(0, [12_000])]).energy_wh
    wanted_wh = sum(stay.wanted_wh for stay in stays)
    assert best_wh < 0.95 * wanted_wh
    charged, changes, _ = play(fair, stays, 12_000, min_w=1_380)
    assert best_wh - 0.015 * wanted_wh <= sum(charged) <= best_wh + 1
    assert min(charged) > 0 and changes < 7 * len(stays)


def test_fair_without_departures_delivers_as_much_as_equal_shares():
    stays = garage(4)
    charged, _, _ = play(fair, stays, 16_000, min_w=1_380, knows=False)
    equal, _, _ = play(equal_share, stays, 16_000, min_w=1_380, knows=False)
    assert sum(charged) > 0.98 * sum(equal) and min(charged) > 0


def fills_all(stays, limit_w, **more):
    charged, _, _ = play(fair, stays, limit_w, period_s=300, **more)
    return all(wh > stay.wanted_wh - 1 for stay, wh in zip(stays, charged, strict=True))


def test_fair_fills_buses_that_leave_minutes_apart_on_a_tight_connection():
    stays = [Stay(1_200 * n, 9 * HOUR + 600 * n, 140_000 if n < 5 else 290_000, 150_000) for n in range(10)]
    assert fills_all(stays, 220_000, knows=False) and fills_all(stays, 220_000)


@pytest.mark.slow
@pytest.mark.parametrize("tapers", [False, True])
@pytest.mark.parametrize(("min_w", "max_w", "capacity_wh"), [(4_140, 11_000, 75_000), (0, 150_000, 300_000)])
def test_knowing_departures_does_not_make_fair_miss_one(min_w, max_w, capacity_wh, tapers):
    """Each depot gets the smallest connection, in steps of 4 %, that fills every vehicle without the knowledge.

    No scheduler is told how a battery will slow down. So with tapers, a rare depot needs one step more.
    """
    missed = []
    for seed in range(16):
        rng = random.Random(seed)
        spread = rng.choice([0, 18, 48])
        stays = []
        batteries = []
        for _ in range(rng.randint(3, 8)):
            share = rng.uniform(0.2, 0.6)
            stays.append(
                Stay(300 * rng.randint(0, 36), 9 * HOUR + 300 * rng.randint(0, spread), share * capacity_wh, max_w)
            )
            curve = rng.choice([typical_curve(None, max_w), linear_taper(0.8)])
            batteries.append(Battery(capacity_wh, 1 - share, max_w, curve))
        more = {"min_w": min_w, "batteries": batteries if tapers else None}
        limit_w = sum(stay.wanted_wh for stay in stays) * HOUR / max(stay.departure_s for stay in stays)
        while not fills_all(stays, limit_w, knows=False, **more):
            limit_w *= 1.04
            assert limit_w < len(stays) * max_w, seed
        if not fills_all(stays, limit_w, **more):
            assert tapers and fills_all(stays, 1.04 * limit_w, **more), seed
            missed.append(seed)
    assert len(missed) <= 1


CHEAP_AT_TWO = [(0, 0.3), (2 * HOUR, -0.05), (4 * HOUR, 0.3)]


def test_cheapest_waits_only_with_cars_that_are_known_to_have_time():
    cars = [
        car("patient", departure_s=5 * HOUR, needed_wh=7_000),
        car("hurried", departure_s=HOUR, needed_wh=7_000),
        car("unknown"),
    ]
    now = situation(cars, 30_000, prices=CHEAP_AT_TWO, free_points=0)
    assert cheapest(now) == {"hurried": 7_000, "unknown": 7_000}
    assert cheapest(now._replace(now_s=2 * HOUR, cars=cars[:1])) == {"patient": 7_000}
    assert cheapest(now._replace(prices=())) == fair(now)


def test_cheapest_does_not_wait_for_hours_that_a_limit_or_expected_cars_will_take():
    now = situation([car("a", departure_s=4 * HOUR, needed_wh=7_000)], 7_000, prices=CHEAP_AT_TWO, free_points=0)
    assert cheapest(now) == {}
    assert cheapest(now._replace(limits_ahead=[(HOUR, [0.0])])) == {"a": 7_000}
    yesterday = [Visit(-DAY, HOUR - DAY, 100), Visit(HOUR - DAY, 4 * HOUR - DAY, 21_000)]
    assert cheapest(now._replace(past=yesterday)) == {"a": 7_000}


def test_cheapest_keeps_more_room_where_few_cars_make_the_day_uncertain():
    def waits(count):
        past = [Visit(-DAY, HOUR - DAY, 0), *[Visit(HOUR - DAY, 4 * HOUR - DAY, 6_000 / count)] * count]
        cars = [car("a", departure_s=4 * HOUR, needed_wh=7_000)]
        return not cheapest(situation(cars, 7_000, prices=CHEAP_AT_TWO, past=past))

    assert waits(30) and not waits(1)


def test_cheapest_expects_all_free_points_to_be_taken_while_it_knows_no_day():
    now = situation([car("a", departure_s=9 * HOUR, needed_wh=7_000)], 30_000, prices=CHEAP_AT_TWO)
    assert cheapest(now._replace(free_points=1)) == {}
    assert cheapest(now._replace(free_points=50)) == {"a": 7_000}


def test_cheapest_is_near_the_least_cost_and_loses_hardly_any_energy():
    stays = garage(4)
    prices = [(hour * HOUR, 0.08 if 11 <= hour % 24 < 15 else 0.2) for hour in range(5 * 24)]
    best = optimum(stays, [(0, [24_000])], prices)
    charged, _, cost = play(cheapest, stays, 24_000, prices=prices)
    assert sum(charged) > 0.995 * best.energy_wh
    assert cost < (best.cost + play(fair, stays, 24_000, prices=prices)[2]) / 2
