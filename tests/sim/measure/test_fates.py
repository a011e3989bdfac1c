from datetime import timedelta

import pytest

from sim.measure.drivers.vehicle_outcomes import HourlyService, Service, VehicleOutcomes, Waiting


def test_fates_are_counted_by_class_and_the_largest_class_comes_first() -> None:
    fates = VehicleOutcomes()
    for _ in range(3):
        fates.add("taxi", {"fate": "gave_up", "attempts": 4})
    fates.add("bus", {"fate": "no_show", "attempts": 1})
    fates.add("taxi", {"fate": "canceled", "error": ""})
    taxi, bus = fates.by_class()
    assert (taxi.name, taxi.vehicles, taxi.fates) == ("taxi", 4, {"gave_up": 3, "canceled": 1})
    assert (bus.name, bus.vehicles, bus.served) == ("bus", 1, 0)


def test_means_are_over_those_that_say_so() -> None:
    fates = VehicleOutcomes()
    fates.add("car", {"fate": "gave_up", "attempts": 4})
    fates.add("car", {"fate": "canceled"})
    assert fates.by_class()[0].attempts_mean == 4
    assert fates.by_class()[0].waiting is None


def test_waiting_energy_and_cost_are_of_those_that_charged() -> None:
    fates = VehicleOutcomes()
    for waited_s in (-60.0, 0.0, 120.0):
        served = {"waited_s": waited_s, "attempts": 1, "energy_wh": 1_000, "cost_minor": 150, "wanted_wh": 2_000.4}
        fates.add("car", {"fate": "served", **served})
    fates.add("car", {"fate": "lost", "attempts": 2, "waited_s": 9_999.0, "wanted_wh": 1.0, "error": "timeout"})
    (car,) = fates.by_class()
    assert car.waiting == Waiting(p50_s=0.0, p90_s=120.0, max_s=120.0)
    assert (car.served, car.energy_wh, car.cost_minor, car.wanted_wh) == (3, 3_000, 450, 6_001)
    assert car.attempts_mean == pytest.approx(5 / 4)


def test_figures_by_hour_of_the_day_are_those_of_the_scenarios_time_zone() -> None:
    """Over all days, from the first vehicle's hour on; a vehicle counts in the hour in which it decided."""
    outcomes = VehicleOutcomes()
    day_ms = 86_400_000
    hour_ms = 3_600_000
    for decided_ms, waited_s in ((23 * hour_ms, 10.0), (day_ms + 1, None), (day_ms + 23 * hour_ms, 20.0)):
        served = {"fate": "served", "waited_s": waited_s, "energy_wh": 1, "cost_minor": 1}
        outcomes.add("car", {"decided_ms": decided_ms, **(served if waited_s is not None else {"fate": "gave_up"})})
    outcomes.add("car", {"fate": "gave_up"})  # of an older version, which did not record it
    assert outcomes.by_hour(timedelta(hours=-3)) == [
        HourlyService(20, 2, 2, 15.0, 20.0),
        HourlyService(21, 1, 0, None, None),
    ]
    assert outcomes.service() == Service(4, 2, 15.0, 20.0)
    assert VehicleOutcomes().by_hour(timedelta()) == []
