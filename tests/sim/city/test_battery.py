"""The one battery model: its curves, its closed form, and that every kind of run uses it."""

import csv
import math
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

import recarga
from nodes.domain.point import Connector
from sim.city.battery import Battery, linear_taper, typical_curve
from sim.city.charger.connector import Status
from sim.city.charger.energy import Vehicle
from sim.city.charger.station import Model
from sim.fleet.background import station_drivers
from tests.sim.city.charger.central import play

AC = typical_curve(Connector.IEC_62196_T2, 22_000)
DC = typical_curve(Connector.IEC_62196_T2_COMBO, 150_000)
BATTERIES = st.builds(
    Battery,
    capacity_wh=st.floats(1_000, 200_000),
    soc=st.floats(0, 1),
    max_power_w=st.floats(1_000, 400_000),
    curve=st.sampled_from([AC, DC]) | st.floats(0, 1).map(linear_taper),
)
OFFERS_W = st.just(0) | st.floats(100, 500_000)
TIMES_S = st.floats(0, 20_000)


def after(battery: Battery, energy_wh: float) -> Battery:
    return replace(battery, soc=min(1.0, battery.soc + energy_wh / battery.capacity_wh))


@pytest.mark.parametrize(
    ("soc", "median", "tolerance"),
    [(0.1, 0.96, 0.041), (0.5, 0.85, 0.005), (0.8, 0.48, 0.005), (0.9, 0.30, 0.005), (0.9999, 0.12, 0.005)],
)
def test_dc_power_fits_the_medians_of_real_vehicles(soc: float, median: float, tolerance: float) -> None:
    """At 10 % the curve is at the maximum, so that a vehicle does reach its ``max_power_w``."""
    assert Battery(60_000, soc, 100_000, DC).power_w(350_000) / 100_000 == pytest.approx(median, abs=tolerance)


def test_ac_power_stays_at_the_vehicles_limit_until_nearly_full() -> None:
    powers = [Battery(60_000, soc, 11_000, AC).power_w(22_000) for soc in (0, 0.5, 0.9, 0.95, 0.975, 1)]
    assert powers == pytest.approx([11_000, 11_000, 11_000, 11_000, 6_050, 0])


@pytest.mark.parametrize(
    ("connector", "charger_w", "curve"),
    [("GBT_AC", 50_000, AC), ("CHADEMO", 20_000, DC), ("SAE_J3400", 11_500, AC), ("SAE_J3400", 250_000, DC),
     (None, 43_000, AC), (None, 50_000, DC)],
)  # fmt: skip
def test_the_connector_decides_between_ac_and_dc_or_else_the_power(connector, charger_w, curve) -> None:
    assert typical_curve(connector, charger_w) is curve


def test_a_weak_offer_is_taken_whole_until_the_curve_falls_below_it() -> None:
    battery = Battery(60_000, 0.2, 100_000, DC)
    assert battery.duration_s(48_000, 36_000) == pytest.approx(2_700)
    assert battery.duration_s(48_000) == pytest.approx(2_700 + math.log(4) / 3 * 3_600)
    assert battery.duration_s(12_000) == pytest.approx(4 * 3_600)


def test_without_power_nothing_is_charged() -> None:
    battery = Battery(60_000, 0.9, 100_000, DC)
    assert (battery.power_w(0), battery.energy_wh(0, 3_600), battery.duration_s(0)) == (0, 0, math.inf)
    assert battery.duration_s(0, 0) == replace(battery, soc=1).duration_s(0) == 0


@pytest.mark.parametrize("curve", [AC, DC, linear_taper(0), linear_taper(0.8), linear_taper(1)])
def test_the_closed_form_equals_small_steps_while_the_offer_changes(curve) -> None:
    exact = stepped = Battery(50_000, 0.2, 100_000, curve)
    for offered_w, duration_s in [
        (150_000, 400),
        (0, 600),
        (30_000, 900),
        (90_000, 500),
        (5_000, 300),
        (70_000, 3_000),
    ]:
        exact = after(exact, exact.energy_wh(offered_w, duration_s))
        for _ in range(duration_s):
            stepped = after(stepped, stepped.power_w(offered_w) / 3_600)
        assert exact.soc == pytest.approx(stepped.soc, abs=2e-4)
    assert exact.soc == pytest.approx(1)


@given(BATTERIES, OFFERS_W, TIMES_S, TIMES_S)
def test_two_steps_give_the_energy_of_one(battery: Battery, offered_w: float, first_s: float, second_s: float) -> None:
    first_wh = battery.energy_wh(offered_w, first_s)
    whole_wh = battery.energy_wh(offered_w, first_s + second_s)
    assert first_wh + after(battery, first_wh).energy_wh(offered_w, second_s) == pytest.approx(whole_wh, abs=1e-6)
    assert 0 <= first_wh <= min(offered_w * first_s / 3_600, battery.capacity_wh * (1 - battery.soc)) + 1e-6


@given(BATTERIES, st.floats(100, 500_000), st.floats(0, 200_000))
def test_an_energy_is_reached_after_its_duration(battery: Battery, offered_w: float, energy_wh: float) -> None:
    reached_wh = battery.energy_wh(offered_w, battery.duration_s(offered_w, energy_wh))
    assert reached_wh == pytest.approx(min(energy_wh, battery.capacity_wh * (1 - battery.soc)), abs=1e-6)


def minutes_in_a_run(folder: Path, mode: str, connector: str, charger_w: int, battery: dict) -> list[float]:
    """Return how long vehicles of 50 kWh take from 30 % to full."""
    chargers = {"count": 8, "max_power_w": charger_w, "connector": connector}
    scenario = {
        "name": "same_car",
        "time": {"duration_s": 3_600},
        "network": {"nodes": 1, "sites": [{"name": "Yard", "chargers": chargers, "vehicles_per_h": 3}]},
        "fleet": {
            "meter_every_s": 1_800,
            "classes": [{"stay_s": 28_000, "battery": {"capacity_wh": 50_000, "soc_at_arrival": 0.3} | battery}],
        },
    }
    recarga.run(scenario, mode=mode, out=folder / mode, progress=False)
    rows = list(csv.DictReader((folder / mode / "tables/sessions.csv").read_text().splitlines()))
    assert {row["energy_wh"] for row in rows} == {"35000"}
    return [float(row["duration_s"]) / 60 for row in rows]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("connector", "charger_w", "vehicle_w", "minutes"),
    [("IEC_62196_T2", 11_000, 11_000, 212.2), ("IEC_62196_T2_COMBO", 30_000, 100_000, 75.3)],
)
def test_the_same_car_takes_the_same_time_over_http_at_a_station_and_in_the_model(
    tmp_path: Path, connector: str, charger_w: int, vehicle_w: int, minutes: float
) -> None:
    async def story(station, _central):
        station.plug_in(1, Vehicle(50_000, 30, vehicle_w))
        await station.present_card(1, "A")
        await station.until(lambda: station.status(1) is Status.SUSPENDED_EV)
        station.unplug(1)

    (charge,) = play(story, Model(power_w=charger_w, standard=connector)).charges
    assert charge.end_wh - charge.start_wh == 35_000
    found = [(charge.end_ms - charge.start_ms) / 60_000]
    for mode in "virtual", "model":
        found += minutes_in_a_run(tmp_path, mode, connector, charger_w, {"max_power_w": vehicle_w})
    assert found == pytest.approx([minutes] * len(found), abs=0.1)


@pytest.mark.parametrize("connector", ["Type 2", "CCS2"])
def test_taper_from_lowers_the_chargers_power_linearly_to_a_tenth(tmp_path: Path, connector: str) -> None:
    found = minutes_in_a_run(tmp_path, "model", connector, 11_000, {"max_power_w": 100_000, "taper_from": 0.8})
    assert found == pytest.approx([(25 + 10 * math.log(10) / 0.9) / 11 * 60] * len(found), abs=0.1)


@pytest.mark.slow
def test_the_stations_of_a_scenario_have_the_connectors_of_their_points(tmp_path: Path, monkeypatch) -> None:
    vehicles: list[Vehicle] = []
    monkeypatch.setattr(station_drivers, "Vehicle", lambda *args: vehicles.append(Vehicle(*args)) or vehicles[-1])
    stations = {"per_node": 1, "pause_s": 240, "reserve_share": 0}
    network = {"nodes": 1, "kinds": [{"max_power_w": 20_000, "connector": "CCS2"}], "stations": stations}
    scenario = {"name": "dc", "time": {"duration_s": 600, "drain_s": 60}, "network": network, "fleet": {"vehicles": 1}}
    recarga.run(scenario, out=tmp_path / "run", progress=False)
    assert {each.curve for each in vehicles} == {DC}
