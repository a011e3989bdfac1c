"""A site's own vehicles, which return every day or by a timetable. Energy not charged carries over to the next stay.

A *duty* is a trip of the timetable, from ``out_s`` until ``back_s``. A vehicle's ``kind`` is its class, and ``soc`` its
state of charge from 0 to 1.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise
from math import inf
from random import Random
from typing import TYPE_CHECKING

from nodes.domain.frozen import replaced
from sim.city.city import City
from sim.city.generated_points import CitySite
from sim.engine.randomness import Randomness
from sim.fleet.plan import Plan, draw_visit
from sim.records.power_log import PowerLog
from sim.scenario.distribution import Distribution
from sim.scenario.schema import Scenario
from sim.scenario.site_power.sites import Site
from sim.scenario.vehicle_class import VehicleClass, is_satisfied
from sim.scenario.visits import VisitBounds

if TYPE_CHECKING:
    from sim.city.recordings.timetable import Duty, Timetable

_ROUNDING_WH = 1e-6
"""Further room in a battery, so that floating-point errors cost no watt-hour of what is wanted."""
_SHORTEST_BREAK_S = 600
"""Shortest break between two duties. A shorter break isn't worth plugging in, so the two duties are merged."""
_LONGEST_STAY_S = 7 * 86_400
_LAST_STAY_S = 86_400
"""Length of the stay of a vehicle that has no further duty."""


def timetables_of(scenario: Scenario) -> dict[str, Timetable]:
    """Return the timetables of the scenario's sites, by site name. Raises ``DocumentError``."""
    found = {}
    for site in scenario.network.sites:
        if site.own_vehicles is not None and site.own_vehicles.duties is not None:
            from sim.city.recordings.timetable import Timetable  # other runs don't wait for the readers of tables

            found[site.name] = Timetable(site.own_vehicles.duties, scenario.time, _classes_at(site, scenario))
    return found


def with_timetables(bounds: VisitBounds, timetables: Mapping[str, Timetable]) -> VisitBounds:
    """Return bounds of visits that include the stays between duties."""
    stays_s: list[float] = [_LAST_STAY_S] if timetables else []
    for duties in (duties for timetable in timetables.values() for duties in timetable.duties.values()):
        stays_s += (min(_LONGEST_STAY_S, after.out_s - before.back_s) for before, after in pairwise(duties))
    longest_s = max(stays_s, default=0)
    return replace(
        bounds,
        longest_stay_s=max(bounds.longest_stay_s, longest_s),
        after_arrivals_s=max(bounds.after_arrivals_s, longest_s),
    )


def own_plans(
    scenario: Scenario, city: City, randomness: Randomness, first: int, timetables: Mapping[str, Timetable]
) -> list[Plan]:
    """Return a plan for each return of each site's own vehicles, by arrival, numbered from ``first``.

    They assume that the vehicle left with all it wanted the day before; ``next_days_plan`` corrects that.
    """
    plans = [
        plan
        for spec, site in zip(scenario.network.sites, city.sites, strict=True)
        if spec.own_vehicles is not None
        for plan in (
            _plans_by_timetable(site, spec, scenario, city, randomness, timetables[spec.name])
            if spec.name in timetables
            else _plans_at(site, spec, scenario, city, randomness)
        )
    ]
    plans.sort(key=lambda plan: plan.arrival_s)
    return [replaced(plan, vehicle=vehicle) for vehicle, plan in enumerate(plans, first)]


def next_days_plan(plan: Plan, previous: Plan, energy_wh: float, now_s: float) -> Plan:
    """Return the plan of a vehicle whose previous stay gave it ``energy_wh``, and was over by ``now_s``."""
    missing_wh = max(0.0, int(previous.wanted_wh) - energy_wh)
    full_wh = plan.soc * plan.capacity_wh + plan.wanted_wh
    plan = _lacking(plan, plan.wanted_wh + missing_wh, full_wh) if missing_wh else plan
    return replaced(plan, arrival_s=max(plan.arrival_s, now_s))


def log_missed_duties(plan: Plan, energy_wh: float, log: PowerLog) -> None:
    """Log the duties for which a site's own vehicle lacked energy: the duty before this stay, and the last duty.

    ``energy_wh`` is the energy that the stay gave the vehicle.
    """
    assert plan.site is not None
    assert plan.own is not None
    assert plan.leaves_s is not None
    if plan.missing_wh > 1:
        log.missed_duty(plan.site.name, plan.own, plan.arrival_s, plan.missing_wh)
    if not is_satisfied(has_wh := plan.soc * plan.capacity_wh + energy_wh, plan.last_duty_wh):
        log.missed_duty(plan.site.name, plan.own, plan.leaves_s, plan.last_duty_wh - has_wh)


def _lacking(plan: Plan, lacking_wh: float, full_wh: float) -> Plan:
    """Return the plan of a vehicle that arrives with ``lacking_wh`` less than ``full_wh``, or empty if it
    lacks more.
    """
    wanted_wh = max(1, round(min(lacking_wh, full_wh)))
    soc = max(0.0, (full_wh - wanted_wh - _ROUNDING_WH) / plan.capacity_wh)
    return replaced(plan, wanted_wh=wanted_wh, soc=soc, missing_wh=plan.missing_wh + max(0.0, lacking_wh - full_wh))


def _plans_at(site: CitySite, spec: Site, scenario: Scenario, city: City, randomness: Randomness) -> Iterator[Plan]:
    """Yield the daily plans of a site's own vehicles.

    Each vehicle and day has separate random streams, so that adding a vehicle or a day changes no other plan.
    """
    time = scenario.time
    fleet = spec.own_vehicles
    assert fleet is not None
    periods = fleet.periods(time.start, time.duration_s, time.zone)
    for number, usual in enumerate(_apportioned(_classes_at(spec, scenario), fleet.count or 0), 1):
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
            yield _as_own(plan, usual, f"{site.name} {number}", left_s)


def _plans_by_timetable(
    site: CitySite, spec: Site, scenario: Scenario, city: City, randomness: Randomness, timetable: Timetable
) -> Iterator[Plan]:
    """Yield a plan for each return from a duty. Every vehicle begins its first duty full."""
    time = scenario.time
    by_share = _apportioned(_classes_at(spec, scenario), len(timetable.duties))
    for name, all_duties in timetable.duties.items():
        usual = timetable.classes.get(name) or next(by_share)
        stream = f"{site.slug}/duties/{name}"
        kind = _with_one_battery(usual, randomness.stream("own_battery", stream))
        rng = randomness.stream("own_day", stream)
        duties = _joined(all_duties, kind, rng)
        for number, (duty, after) in enumerate(zip(duties, [*duties[1:], None], strict=False)):
            if not 0 <= duty.back_s < time.duration_s:
                continue
            stay_s = _LAST_STAY_S if after is None else min(_LONGEST_STAY_S, after.out_s - duty.back_s)
            plan = draw_visit([kind], city, randomness, 0, duty.back_s, site, f"{stream}/{number}", time)
            plan = replaced(
                _lacking(plan, duty.energy_wh, _full_wh(plan, kind, rng)),
                stay_s=stay_s,
                leaves_when_full=bool(kind.leaves_when_full),
                last_duty_wh=after.energy_wh if after is not None and after.back_s >= time.duration_s else 0.0,
            )
            yield _as_own(plan, usual, f"{site.name} {name}", duty.back_s + stay_s)


def _joined(duties: Sequence[Duty], kind: VehicleClass, rng: Random) -> list[Duty]:
    """Return the duties with their energy, merging duties that have too short a break between them."""
    joined: list[Duty] = []
    for duty in duties:
        energy_wh = duty.energy_wh + (duty.km * kind.wh_per_km.draw(rng) if kind.wh_per_km else 0.0)
        if joined and duty.out_s - joined[-1].back_s < _SHORTEST_BREAK_S:
            joined[-1] = joined[-1]._replace(back_s=duty.back_s, energy_wh=joined[-1].energy_wh + energy_wh)
        else:
            joined.append(duty._replace(energy_wh=energy_wh))
    return joined


def _as_own(plan: Plan, kind: VehicleClass, name: str, leaves_s: float) -> Plan:
    """Return the plan marked as a site's own vehicle, with the vehicle's name and departure.

    The vehicle waits for a charger as long as possible, unless its class sets ``patience_s``.
    """
    patience_s = plan.patience_s if "patience_s" in kind.model_fields_set else inf
    return replaced(plan, leaves_s=leaves_s, own=name, patience_s=min(patience_s, plan.longest_wait_s))


def _classes_at(site: Site, scenario: Scenario) -> list[VehicleClass]:
    return [vehicle_class for vehicle_class in scenario.fleet.classes if site.owns(vehicle_class.name)]


def _full_wh(plan: Plan, kind: VehicleClass, rng: Random) -> float:
    return plan.capacity_wh * (1.0 if kind.wanted_soc is None else min(1.0, kind.wanted_soc.draw(rng)))


def _apportioned(classes: Sequence[VehicleClass], vehicles: int) -> Iterator[VehicleClass]:
    """Yield the class of each vehicle, by their shares (Sainte-Laguë): shares of 20 and 5 make 20 and 5 of 25."""
    given: Counter[str] = Counter()
    for _ in range(vehicles):
        kind = max(classes, key=lambda vehicle_class: vehicle_class.share / (2 * given[vehicle_class.name] + 1))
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
    full_wh = _full_wh(plan, kind, rng)
    if kind.daily_wh is not None:
        return _lacking(plan, kind.daily_wh.draw(rng), full_wh)
    if kind.wanted_wh is not None:
        return _lacking(plan, kind.wanted_wh.draw(rng), full_wh)
    return _lacking(plan, full_wh - plan.soc * plan.capacity_wh, full_wh)
