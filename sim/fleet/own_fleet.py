"""A site's own vehicles: the same ones return every day, and what they didn't get they still lack on the next."""

from collections import Counter
from collections.abc import Iterator, Sequence
from math import inf
from random import Random

from nodes.domain.frozen import replaced
from sim.engine.randomness import Randomness
from sim.fleet.city import City
from sim.fleet.generated_points import CitySite
from sim.fleet.plan import Plan, draw_visit
from sim.scenario.distribution import Distribution
from sim.scenario.schema import Scenario
from sim.scenario.sites import Site
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.week import daily_periods

_ROUNDING_WH = 1e-6
"""Further room in a battery, so that floating-point errors cost no watt-hour of what is wanted."""


def own_plans(scenario: Scenario, city: City, randomness: Randomness, first: int) -> list[Plan]:
    """Return a plan for each return of each site's own vehicles, by arrival, numbered from ``first``.

    They assume that the vehicle left with all it wanted the day before; ``next_days_plan`` corrects that.
    """
    plans = [
        plan
        for spec, site in zip(scenario.network.sites, city.sites, strict=True)
        if spec.own_vehicles is not None
        for plan in _plans_at(site, spec, scenario, city, randomness)
    ]
    plans.sort(key=lambda plan: plan.arrival_s)
    return [replaced(plan, vehicle=vehicle) for vehicle, plan in enumerate(plans, first)]


def next_days_plan(plan: Plan, previous: Plan, energy_wh: float, now_s: float) -> Plan:
    """Return the plan of a vehicle whose previous stay gave it ``energy_wh``, and was over by ``now_s``."""
    missing_wh = max(0.0, int(previous.wanted_wh) - energy_wh)
    full_wh = plan.soc * plan.capacity_wh + plan.wanted_wh
    plan = _lacking(plan, plan.wanted_wh + missing_wh, full_wh) if missing_wh else plan
    return replaced(plan, arrival_s=max(plan.arrival_s, now_s))


def _lacking(plan: Plan, lacking_wh: float, full_wh: float) -> Plan:
    """Return the plan of a vehicle that arrives with that much less than ``full_wh``, or else empty."""
    wanted_wh = max(1, round(min(lacking_wh, full_wh)))
    return replaced(plan, wanted_wh=wanted_wh, soc=max(0.0, (full_wh - wanted_wh - _ROUNDING_WH) / plan.capacity_wh))


def _plans_at(site: CitySite, spec: Site, scenario: Scenario, city: City, randomness: Randomness) -> Iterator[Plan]:
    """Yield the plans of a site's vehicles. Each vehicle and day has its own random streams, so that one more changes no other."""
    time, fleet = scenario.time, spec.own_vehicles
    assert fleet is not None
    periods = list(daily_periods(fleet.returns, time.start, time.duration_s, time.zone))
    classes = [each for each in scenario.fleet.classes if spec.owns(each.name)]
    for number, usual in enumerate(_apportioned(classes, fleet.count), 1):
        kind = _with_one_battery(usual, randomness.stream("own_battery", f"{site.slug}/{number}"))
        left_s = -inf
        for day, begin_s, end_s in periods:
            stream = f"{site.slug}/own/{number}/{day}"
            rng = randomness.stream("own_day", stream)
            arrival_s = rng.uniform(max(begin_s, left_s), end_s)
            has_stayed = left_s >= end_s
            if has_stayed or not 0 <= arrival_s < time.duration_s:
                continue
            plan = _with_days_energy(draw_visit([kind], city, randomness, 0, arrival_s, site, stream, time), kind, rng)
            left_s = arrival_s + plan.stay_s if plan.leaves_s is None else plan.leaves_s
            patience_s = plan.patience_s if "patience_s" in usual.model_fields_set else inf
            plan = replaced(plan, leaves_s=left_s, own=f"{site.name} {number}")
            yield replaced(plan, patience_s=min(patience_s, plan.longest_wait_s))


def _apportioned(classes: Sequence[VehicleClass], vehicles: int) -> Iterator[VehicleClass]:
    """Yield the class of each vehicle, by their shares (Sainte-Laguë): shares of 20 and 5 make 20 and 5 of 25."""
    given: Counter[str] = Counter()
    for _ in range(vehicles):
        kind = max(classes, key=lambda each: each.share / (2 * given[each.name] + 1))
        given[kind.name] += 1
        yield kind


def _with_one_battery(kind: VehicleClass, rng: Random) -> VehicleClass:
    """Return the class of a single vehicle, whose battery and wanted state of charge are the same on all days."""

    def drawn(quantity: Distribution | None) -> Distribution | None:
        return None if quantity is None else Distribution(constant=quantity.draw(rng))

    fixed = {key: drawn(getattr(kind.battery, key)) for key in ("capacity_wh", "max_power_w", "max_ac_power_w")}
    battery = kind.battery.model_copy(update=fixed)
    return kind.model_copy(update={"battery": battery, "wanted_soc": drawn(kind.wanted_soc)})


def _with_days_energy(plan: Plan, kind: VehicleClass, rng: Random) -> Plan:
    """Return the plan of a vehicle that has used ``daily_wh``, or else as much as a visitor of its class would want."""
    full_wh = plan.capacity_wh * (1.0 if kind.wanted_soc is None else min(1.0, kind.wanted_soc.draw(rng)))
    if kind.daily_wh is not None:
        return _lacking(plan, kind.daily_wh.draw(rng), full_wh)
    if kind.wanted_wh is not None:
        return _lacking(plan, kind.wanted_wh.draw(rng), full_wh)
    return _lacking(plan, full_wh - plan.soc * plan.capacity_wh, full_wh)
