"""What each scheduler gives, and that none exceeds a limit."""

import random
from math import inf

import pytest

from nodes.power._decision import decide
from nodes.power._optimum import Stay, optimum
from nodes.power.schedulers import SCHEDULERS, cheapest, equal_share, fair
from nodes.power.scheduling import Car, Headroom, Situation, Visit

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


def play(scheduler, stays, limit_w, *, min_w=0.0, knows=True, prices=()):
    """Return each stay's energy, the number of changes of power, and the cost, with a decision every 15 minutes."""
    charged, given = [0.0] * len(stays), [0.0] * len(stays)
    changes, cost = 0, 0.0
    for now_s in range(0, max(stay.departure_s for stay in stays), 900):
        cars = []
        for at, stay in enumerate(stays):
            if stay.arrival_s <= now_s < stay.departure_s and charged[at] < stay.wanted_wh - 1e-6:
                needs = (stay.departure_s, stay.wanted_wh - charged[at]) if knows else (None, None)
                cars.append(Car(str(at), stay.arrival_s, min_w, stay.max_w, stay.loads, *needs, charged[at], given[at]))
        ended = [Visit(*stay[:2], wh) for stay, wh in zip(stays, charged, strict=True) if stay.departure_s <= now_s]
        past = sorted(ended, key=lambda visit: visit.departure_s)
        power_w, problem = decide(scheduler, Situation(now_s, 900, cars, [limit_w], (), prices, past))
        assert problem is None
        for each in cars:
            at, watts = int(each.id), power_w.get(each.id, 0.0)
            changes += abs(watts - given[at]) > 1
            energy_wh = min(watts / 4, stays[at].wanted_wh - charged[at])
            given[at] = watts
            charged[at] += energy_wh
            cost += energy_wh / 1_000 * prices[now_s // HOUR][1] if prices else 0
    return charged, changes, cost


def test_fair_is_near_the_optimum_with_few_changes_and_nobody_empty():
    stays = garage(4)
    best_wh, wanted_wh = optimum(stays, [(0, [12_000])]).energy_wh, sum(stay.wanted_wh for stay in stays)
    assert best_wh < 0.95 * wanted_wh
    charged, changes, _ = play(fair, stays, 12_000, min_w=1_380)
    assert best_wh - 0.015 * wanted_wh <= sum(charged) <= best_wh + 1
    assert min(charged) > 0 and changes < 6 * len(stays)


def test_fair_without_departures_delivers_as_much_as_equal_shares_with_half_the_changes():
    stays = garage(4)
    charged, changes, _ = play(fair, stays, 16_000, min_w=1_380, knows=False)
    equal, equal_changes, _ = play(equal_share, stays, 16_000, min_w=1_380, knows=False)
    assert sum(charged) > 0.98 * sum(equal) and min(charged) > 0 and changes < equal_changes / 2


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


def test_cheapest_is_near_the_least_cost_and_loses_hardly_any_energy():
    stays = garage(4)
    prices = [(hour * HOUR, 0.08 if 11 <= hour % 24 < 15 else 0.2) for hour in range(5 * 24)]
    best = optimum(stays, [(0, [24_000])], prices)
    charged, _, cost = play(cheapest, stays, 24_000, prices=prices)
    assert sum(charged) > 0.995 * best.energy_wh
    assert cost < (best.cost + play(fair, stays, 24_000, prices=prices)[2]) / 2
