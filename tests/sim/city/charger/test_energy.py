"""Batteries and meters."""

from itertools import pairwise

from hypothesis import given
from hypothesis import strategies as st

from sim.city.charger.energy import MJ_PER_WH, Meter, Vehicle


def test_a_vehicle_takes_constant_power_and_then_less_and_less():
    vehicle = Vehicle(50_000, 75, 11_000)
    powers = []
    while vehicle.wanted_w():
        powers.append(vehicle.wanted_w())
        vehicle.charge(60_000, 22_000)
    assert powers[:54] == [11_000] * 54  # up to 95 %
    assert 1_100 <= powers[-1] < 1_200
    assert all(later <= earlier for earlier, later in pairwise(powers))
    assert vehicle.soc == 100
    assert vehicle.charged_mj // MJ_PER_WH == 12_500
    assert vehicle.charge(60_000, 22_000) == 0


def test_a_limit_makes_charging_longer():
    vehicle = Vehicle(50_000, 75, 11_000)
    assert vehicle.full_after_ms(0) is None
    limited_ms = vehicle.full_after_ms(2_000)
    free_ms = vehicle.full_after_ms(11_000)
    assert limited_ms is not None and free_ms is not None
    assert limited_ms > free_ms
    vehicle.charge(free_ms - 1, 11_000)
    assert vehicle.soc == 99
    vehicle.charge(1, 11_000)
    assert vehicle.soc == 100


@given(
    st.lists(st.integers(0, 3_000_000), min_size=1, max_size=20),
    st.integers(1, 100_000),
    st.integers(0, 100),
    st.integers(1, 350_000),
    st.integers(0, 350_000),
)
def test_reading_a_meter_often_or_rarely_gives_the_same_energy(
    pauses_ms: list[int], capacity_wh: int, soc: int, power_w: int, offered_w: int
):
    often = Meter(123, 0)
    rarely = Meter(123, 0)
    vehicle = Vehicle(capacity_wh, soc, power_w)
    same_vehicle = Vehicle(capacity_wh, soc, power_w)
    now_ms = 0
    for pause_ms in pauses_ms:
        now_ms += pause_ms
        often.advance(now_ms, vehicle, offered_w)
    rarely.advance(now_ms, same_vehicle, offered_w)
    assert often.register_wh == rarely.register_wh
    assert vehicle == same_vehicle
    assert often.register_wh == 123 + vehicle.charged_mj // MJ_PER_WH


def test_a_vehicle_follows_an_offer_that_changes_or_is_0():
    vehicle = Vehicle(50_000, 30, 11_000)
    offers_w = [22_000, 0, 4_000, 22_000]
    assert [vehicle.charge(1_800_000, each) / MJ_PER_WH for each in offers_w] == [5_500, 0, 2_000, 5_500]
    vehicle.power_w = 7_000
    assert vehicle.charge(1_800_000, 22_000) == 3_500 * MJ_PER_WH


def test_a_clock_that_is_set_back_takes_no_energy_away():
    meter = Meter(5, 10_000_000)
    vehicle = Vehicle()
    meter.advance(3_600_000, vehicle, 1_000)
    assert meter.register_wh == 5
    meter.advance(7_200_000, vehicle, 1_000)
    assert meter.register_wh == 1_005
