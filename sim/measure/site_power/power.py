"""The figures of sites, from the records of ``sim.records.power_log``: energy, peaks, costs, the queue, and the optimum."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import accumulate
from math import fsum, inf
from operator import itemgetter, mul
from statistics import fmean
from typing import Self

from sim.measure.drivers.vehicle_outcomes import ClassOutcomes
from sim.measure.site_power.balance.battery import operate_battery
from sim.measure.site_power.balance.figures import (
    Balance,
    balance_of,
    bill_and_saving_per_year,
    uncontrolled_s,
    with_battery_optimum,
    with_days,
)
from sim.measure.site_power.balance.meter import Meter
from sim.measure.site_power.load import energies_wh, peaks_w
from sim.measure.site_power.own_vehicles import OwnVehicles, own_vehicles
from sim.measure.site_power.site_log import DAY_S, QUARTER_S, LoadProfile, SiteLog
from sim.measure.site_power.year import seasonal_inputs, year_of
from sim.records.history import Json
from sim.records.power_log import by_site
from sim.scenario.limits.implied import implied_error_limits
from sim.scenario.limits.parser import Limit
from sim.scenario.schema import Scenario
from sim.scenario.site_power.economics import is_yearly
from sim.scenario.vehicle_class import is_satisfied
from sim.scenario.week import levels
from sim.util.statistics.samples import known_sum

_PROFILES_MAX = 6
"""Maximum number of sites with a load chart."""
_QUEUED_MIN_S = 60
"""Minimum wait for a vehicle to count as queued.

Shorter waits are normal: requests take time, and drivers walk to a charger.
"""


@dataclass(frozen=True, slots=True)
class ClassEnergy:
    """Counts and energy of the vehicles of a class that came to a site."""

    name: str
    vehicles: int
    served: int
    """Vehicles that were plugged in."""
    satisfied: int
    """Number of vehicles that left with the wanted energy."""
    energy_wh: int
    wanted_wh: int | None
    vehicles_without_energy: int = 0

    @classmethod
    def of_outcomes(cls, each: ClassOutcomes) -> Self:
        """Return the figures of a class's vehicles, over all charging locations."""
        return cls(each.name, each.vehicles, each.served, each.satisfied or 0, each.energy_wh, each.all_wanted_wh)


@dataclass(frozen=True, slots=True)
class OptimalSchedule:
    """The best schedule for the same stays under the same limits: the most energy, at the least cost."""

    energy_wh: int | None = None
    """Energy delivered by the best schedule, or None if the optimum was not computed."""
    cost_minor: int | None = None
    note: str = ""
    """Reason why the optimum was not computed."""


@dataclass(frozen=True, slots=True)
class MissedDuty:
    """A duty for which one of a site's own vehicles had too little energy."""

    vehicle: str
    at_ms: int
    """Time of the vehicle's return from the duty, or of the departure if the vehicle doesn't return within the run."""
    missing_wh: int


@dataclass(frozen=True, slots=True)
class SitePower:
    """Power drawn by a site's chargers together, and the energy that the site's vehicles got."""

    site: str
    limit_w: int | None
    """Highest power that the grid connection left for the chargers, or None if the site has no limit.

    A limit in A counts with three phases.
    """
    peak_w: int
    """The highest power at any instant."""
    peak_15min_w: int
    """The highest mean power of a quarter of an hour by the clock."""
    energy_wh: int
    wanted_wh: int | None
    """Energy wanted by all vehicles that came, including vehicles that found no charger."""
    energy_cost_minor: int | None
    """Amount that the chargers add to the site's energy bill, without a battery's help.

    Computed from the site's prices and ``economics.energy_price_per_kwh``, including the feed-in that the chargers
    displace. None if the site has neither price.
    """
    vehicles_without_energy: int
    """Vehicles that wanted energy and got none."""
    vehicles: int
    satisfied: int
    """Number of vehicles that left with the wanted energy."""
    classes: list[ClassEnergy]
    scheduler: str | None
    lowest_limit_w: int | None
    """Lowest power that the grid connection left for the chargers."""
    excess_w: int
    """Largest amount by which the chargers' power exceeded the limit in force at the time."""
    peak_at_ms: int | None
    """When ``peak_w`` was first reached."""
    peak_15min_from_ms: int | None
    chargers: int
    installed_w: int
    """The power of all chargers together."""
    simultaneity: float | None
    """``peak_w`` divided by ``installed_w``."""
    longest_queue: int
    """The most vehicles that waited for a charger at once."""
    currency: str
    demand_charge_minor: int | None
    """Amount that the chargers add to the site's demand charge, over the calendar months of the run.

    None if the site has no demand charge.
    """
    optimum: OptimalSchedule | None = None
    """The best possible schedule. None if the site has no limit, or no vehicle wanted energy."""
    optimum_share: float | None = None
    """``energy_wh`` divided by the energy of the optimum."""
    profile: LoadProfile | None = None
    """Load profile for a chart, given for at most six sites. The table ``load_profile`` has all sites."""
    peak_day: LoadProfile | None = None
    """Load profile of the 24 hours around the peak, if the steps of ``profile`` are longer than a quarter of an
    hour.
    """
    grid_peak_w: int | None = None
    """The highest power from the grid at any instant.

    This field and the following fields are None in files of older versions.
    """
    grid_energy_wh: int | None = None
    """Energy bought from the grid, until the end of arrivals or of the last charge."""
    solar_used_wh: int | None = None
    """Solar energy that building, chargers and battery took."""
    fed_in_wh: int | None = None
    battery_losses_wh: int | None = None
    overload_w: int | None = None
    """Amount by which ``grid_peak_w`` exceeded the grid connection, or None if the site has no limit."""
    saving_per_year_minor: int | None = None
    """Yearly saving against uncontrolled charging of the same energy.

    None if the site has no limit, or pays nothing.
    """
    delay_mean_s: float | None = None
    """Mean extra time that a vehicle needed for its energy because of the limit, or None if the site has no limit."""
    delay_max_s: float | None = None
    missed_duties: int | None = None
    """Number of duties for which a vehicle had too little energy, or None if the site has no vehicles of its own."""
    first_missed_duty: MissedDuty | None = None
    balance: Balance | None = None
    """Energy and bills at the site's meter. None if the site has only chargers, and pays nothing."""
    bill_minor: int | None = None
    """The site's whole bill for the run, counting the building until ``time.duration_s``.

    None if the site pays nothing.
    """
    curtailed_wh: int = 0
    """The part of ``fed_in_wh`` that the connection can't carry. Curtailed energy earns nothing."""
    seasonal: list[str] = field(default_factory=list)
    """Names of the inputs from files, such as ``prices`` and ``sun``, that stand for all seasons although the run
    is shorter than a year.
    """
    own_vehicles: OwnVehicles | None = None
    """State of charge of the site's own vehicles, for a chart. None if the site has no such vehicles."""
    bill_per_year_minor: int | None = None
    """The site's whole bill for a year like the run.

    None if the site pays nothing, or the file is of an older version.
    """
    why_no_year: str = ""
    """Reason why the site's figures per year are None, with the run that would give them. Otherwise empty."""


def site_logs(scenario: Scenario, records: Iterable[Json]) -> list[SiteLog]:
    """Return a log for each site. The points outside sites count as a site only with ``network.power``."""
    names = {site.name for site in scenario.network.sites}
    logs = [
        SiteLog(scenario, site_records)
        for name, site_records in by_site(records).items()
        if name in names or scenario.network.power is not None
    ]
    for log in logs:
        operate_battery(log)
    return logs


def limits_of_run(scenario: Scenario, records: Sequence[Json], *, has_nodes: bool) -> list[Limit]:
    """Return the scenario's limits, plus the implied limits on figures that the scenario's limits don't name.

    The implied limits are that no duty is missed, and that no building overloads its connection. Each is left out if
    the violation can't have happened. With nodes, a limit on latency also implies a limit on errors.
    """
    implied = {
        "missed_duties": any(site.duties for site in scenario.network.sites)
        or any(record["type"] == "duty" for record in records),
        "overload_w": any(
            record["type"] == "site" and _is_overloaded(SiteLog(scenario, [record])) for record in records
        ),
    }
    named = {figure.name for limit in scenario.slo for figure in limit.comparison.figures}
    return [
        *scenario.slo,
        *(implied_error_limits(scenario.slo) if has_nodes else ()),
        *(Limit(limit=f"{name} <= 0") for name, applies in implied.items() if applies and name not in named),
    ]


def _is_overloaded(log: SiteLog) -> bool:
    """Whether the building alone takes more than the connection carries."""
    return "load" in log.curves and log.others_range_w()[1] > log.rated_w


def sites_power(
    scenario: Scenario, records: Iterable[Json], from_s: float = 0.0, *, optimum: bool = False, charts: bool = False
) -> list[SitePower]:
    """Return the figures of each site, counting the time and the vehicles from ``from_s`` on.

    The optimum takes long, and so is computed only on request, or if a limit of the scenario names ``optimum_share``.
    The same holds for the saving of a site that has only chargers.
    """
    named = {figure.name for limit in scenario.slo for figure in limit.comparison.figures}
    logs = {log.name: log for log in site_logs(scenario, records)}
    found = {}
    meters = {}
    for name, log in logs.items():
        site = _site_power(log, from_s, has_optimum=optimum or "optimum_share" in named)
        if log.curves or log.prices or log.surcharge_per_kwh or log.demand_charge_per_kw is not None:
            meters[name] = Meter(log, log.segments, from_s)
            is_compared = charts or bool(log.curves or log.power.battery) or "saving_per_year_minor" in named
            site = _at_the_meter(site, meters[name], is_compared=is_compared)
        if optimum and site.balance is not None:
            site = replace(site, balance=with_battery_optimum(meters[name], site.balance))
        found[name] = site
    for site in by_interest(found.values())[: _PROFILES_MAX if charts else 0]:
        log = logs[site.site]
        balance = with_days(meters[site.site], site.balance) if log.curves and site.balance else site.balance
        found[site.site] = replace(_with_charts(site, log), balance=balance, own_vehicles=own_vehicles(log))
    return list(found.values())


def by_interest(sites: Iterable[SitePower]) -> list[SitePower]:
    """Sort sites by interest: sites with a limit first, then by missed duties and by vehicles that left without
    their energy.
    """
    return sorted(
        sites,
        key=lambda site: (
            site.limit_w is None,
            -(site.missed_duties or 0),
            site.satisfied - site.vehicles,
            -site.peak_w,
        ),
    )


def over_sites(name: str, sites: Sequence[SitePower]) -> float | None:
    """Return a figure of ``OF_POWER`` for several sites, as the sum or the worst value.

    None if no site has the figure, or if a yearly sum would lack a site.
    """
    values = [float(value) for site in sites if (value := getattr(site, name)) is not None]
    lacks_a_year = is_yearly(name) and any(site.why_no_year for site in sites)
    if not values or lacks_a_year:
        return None
    if name == "optimum_share":
        is_known = all(site.optimum is None or site.optimum_share is not None for site in sites)
        return min(values) if is_known else None
    return (
        sum(values) if name.endswith("_minor") or name in ("vehicles_without_energy", "missed_duties") else max(values)
    )


def _site_power(log: SiteLog, from_s: float, *, has_optimum: bool) -> SitePower:
    until_s = max(log.until_s, from_s + 1)
    visits = [visit for visit in log.visits if visit["arrival_s"] >= from_s] if from_s else log.visits
    classes = _classes(visits)

    # Peaks are taken for each limit, to see whether it held. Both are rounded alike, which keeps their order.
    edges = [from_s, *(at_s for at_s, _ in log.limits if from_s < at_s < until_s), until_s]
    peaks = peaks_w(log.segments, edges)
    peak_w, peak_s = max(peaks, key=lambda peak: round(peak[0]))
    limits = [round(limit_w) for limit_w, _, _ in levels(log.limits, edges)] if log.limits else []
    battery_w = 0 if log.power.storage is None else log.power.storage.max_power_w
    excess_w = max(
        (round(each_w) - limit_w - battery_w for (each_w, _), limit_w in zip(peaks, limits, strict=False)), default=0
    )

    quarters = log.edges(from_s, until_s, QUARTER_S)
    quarter_wh = energies_wh(log.segments, [from_s, *quarters[1:]])
    most_wh = max(quarter_wh)
    highest = next(at for at, each_wh in enumerate(quarter_wh) if each_wh > most_wh - 0.1)  # the first of equal ones
    peak_15min_w = min(round(most_wh * 3600 / QUARTER_S), round(peak_w))

    installed_w = round(sum(log.site["points"].values()))
    delays_s = [_delay_s(visit) for visit in visits if visit["segments"]] if limits else []
    missed = sorted((duty for duty in log.missed_duties if duty["at_s"] >= from_s), key=itemgetter("at_s"))
    site = SitePower(
        site=log.name,
        limit_w=max(limits, default=None),
        peak_w=round(peak_w),
        peak_15min_w=peak_15min_w,
        energy_wh=sum(vehicle_class.energy_wh for vehicle_class in classes),
        wanted_wh=known_sum(vehicle_class.wanted_wh for vehicle_class in classes),
        energy_cost_minor=None,
        vehicles_without_energy=sum(vehicle_class.vehicles_without_energy for vehicle_class in classes),
        vehicles=len(visits),
        satisfied=sum(vehicle_class.satisfied for vehicle_class in classes),
        classes=classes,
        scheduler=(log.site.get("definition") or {}).get("scheduler", "fair") if limits else None,
        lowest_limit_w=min(limits, default=None),
        excess_w=max(0, excess_w),
        peak_at_ms=log.civil_ms(peak_s) if peak_w else None,
        peak_15min_from_ms=log.civil_ms(quarters[highest]) if peak_w else None,
        chargers=len(log.site["points"]),
        installed_w=installed_w,
        simultaneity=round(peak_w / installed_w, 4) if installed_w else None,
        longest_queue=_longest_queue(visits),
        currency=log.currency,
        demand_charge_minor=None,
        grid_peak_w=round(peak_w),
        grid_energy_wh=round(fsum(quarter_wh)),
        solar_used_wh=0,
        fed_in_wh=0,
        battery_losses_wh=0,
        overload_w=_overload_w(log, peak_w),
        delay_mean_s=round(fmean(delays_s), 1) if delays_s else None,
        delay_max_s=round(max(delays_s), 1) if delays_s else None,
        missed_duties=None if log.described is None or log.described.own_vehicles is None else len(missed),
        first_missed_duty=next(
            (MissedDuty(duty["vehicle"], log.civil_ms(duty["at_s"]), round(duty["missing_wh"])) for duty in missed),
            None,
        ),
    )
    if not limits or not site.wanted_wh:
        return site
    if battery_w:
        return replace(site, optimum=OptimalSchedule(note="it doesn't cover sites with a battery"))
    if site.longest_queue and any(map(_left_when_full, visits)):
        note = "vehicles waited for a charger, so another schedule would change when they are plugged in"
        return replace(site, optimum=OptimalSchedule(note=note))
    if site.excess_w and has_optimum:
        return replace(site, optimum=OptimalSchedule(note="it keeps to the limit, and this run did not"))
    if not has_optimum:
        return replace(site, optimum=OptimalSchedule(note="sweeps compute it only if a limit names optimum_share"))
    return _with_optimum(site, log)


def _at_the_meter(site: SitePower, meter: Meter, *, is_compared: bool) -> SitePower:
    """Return the site's figures with the costs added, and the effects of building, solar power and battery."""
    log = meter.log
    year = year_of(log, meter.edges[0])
    balance = balance_of(meter, year, is_compared=is_compared)
    bill_per_year, saving_per_year = bill_and_saving_per_year(year, meter, balance)
    bill = balance.bill
    before = balance.building_bill
    has_price = bool(log.prices or log.surcharge_per_kwh)
    has_demand_charge = log.demand_charge_per_kw is not None
    pays = has_price or has_demand_charge
    # A battery also serves the building, so its saving is a figure of its own, and no part of the chargers' costs.
    charged = balance.bill_without_battery
    site = replace(
        site,
        energy_cost_minor=round(charged.for_energy_minor - before.for_energy_minor) if has_price else None,
        bill_minor=round(bill.total_minor - balance.building_overrun_minor) if pays else None,
        bill_per_year_minor=bill_per_year if pays else None,
        demand_charge_minor=round(charged.demand_charge_minor - before.demand_charge_minor)
        if has_demand_charge
        else None,
        saving_per_year_minor=saving_per_year,
        why_no_year=year.gap if pays or log.economics else "",
        seasonal=seasonal_inputs(log.scenario, log.power),
        balance=balance,
    )
    if not log.curves:
        return site
    peak_w = meter.peak_w()
    return replace(
        site,
        grid_peak_w=round(peak_w),
        grid_energy_wh=round(bill.bought_wh),
        solar_used_wh=max(0, balance.solar_wh - round(bill.fed_in_wh)),
        curtailed_wh=round(bill.curtailed_wh),
        fed_in_wh=round(bill.fed_in_wh),
        battery_losses_wh=round(fsum(map(mul, meter.battery_w, meter.hours, strict=False)) - meter.stored_wh()),
        overload_w=_overload_w(log, peak_w),
    )


def _overload_w(log: SiteLog, peak_w: float) -> int | None:
    return None if log.rated_w == inf else max(0, int(peak_w - log.rated_w))


def _left_when_full(visit: Json) -> bool:
    is_full = bool(visit["segments"]) and visit["wanted_wh"] - _energy_wh(visit) < 1
    return is_full and bool(visit["unplugged_s"] - visit["segments"][-1][1] < _QUEUED_MIN_S)


def _delay_s(visit: Json) -> float:
    return max(0.0, float(visit["segments"][-1][1] - visit["plugged_s"] - uncontrolled_s(visit)))


def _energy_wh(visit: Json) -> float:
    return fsum(segment[4] for segment in visit["segments"])


def _billed(energy_wh: float) -> int:
    """Return the whole watt-hours, as the vehicle's bill and its row in the tables have them."""
    return int(energy_wh + 1e-6)


def _classes(visits: Iterable[Json]) -> list[ClassEnergy]:
    """Return the figures of each class, the largest first."""
    by_class: defaultdict[str, list[tuple[bool, float, float]]] = defaultdict(list)
    unknown_wishes: defaultdict[str, int] = defaultdict(int)
    for visit in visits:
        unknown_wishes[visit["class"]] += "is_wish_unknown" in visit
        by_class[visit["class"]].append((visit["point"] is not None, _energy_wh(visit), visit["wanted_wh"]))
    found = [
        ClassEnergy(
            name=name,
            vehicles=len(rows),
            served=sum(is_served for is_served, _, _ in rows),
            satisfied=sum(is_served and is_satisfied(_billed(got), round(wanted)) for is_served, got, wanted in rows),
            energy_wh=round(fsum(got for _, got, _ in rows)),
            wanted_wh=None if unknown_wishes[name] else round(fsum(wanted for _, _, wanted in rows)),
            vehicles_without_energy=unknown_wishes[name] + sum(got < 1 <= wanted for _, got, wanted in rows),
        )
        for name, rows in by_class.items()
    ]
    return sorted(found, key=lambda vehicle_class: (-vehicle_class.vehicles, vehicle_class.name))


def _longest_queue(visits: Iterable[Json]) -> int:
    changes: Counter[float] = Counter()
    for visit in visits:
        until_s = visit["unplugged_s"] if visit["plugged_s"] is None else visit["plugged_s"]
        if until_s - visit["arrival_s"] >= _QUEUED_MIN_S:
            changes[visit["arrival_s"]] += 1
            changes[until_s] -= 1
    return max(accumulate(changes[at_s] for at_s in sorted(changes)), default=0)


def _with_optimum(site: SitePower, log: SiteLog) -> SitePower:
    """Return the site's figures with the optimum added.

    The optimum covers the whole run, because vehicles of a warm-up share the limit with later vehicles.
    """
    from nodes.sites.optimum import NoOptimum, Stay, optimum  # only sites with a limit need it

    visits = [visit for visit in log.visits if visit["plugged_s"] is not None]
    energy_wh = fsum(map(_energy_wh, visits))
    if not log.prices and all(visit["wanted_wh"] - _energy_wh(visit) < 1 for visit in visits):
        return replace(site, optimum=OptimalSchedule(round(energy_wh)), optimum_share=1.0)
    loads: Mapping[str, Sequence[tuple[int, float]]] = log.site["loads"]
    stays = [
        Stay(
            visit["plugged_s"],
            visit["unplugged_s"],
            visit["wanted_wh"],
            min(visit["max_w"], log.site["points"].get(visit["point"], inf)),
            tuple((index, share) for index, share in visit.get("loads") or loads[visit["point"]]),
        )
        for visit in visits
    ]
    times_s = sorted({at_s for steps in log.curves.values() for at_s, _ in steps}) if "solar" in log.curves else []
    surplus = [
        (at_s, max(0.0, -others_w)) for at_s, others_w in zip(times_s, log.others_w([*times_s, inf]), strict=True)
    ]
    limits = [(record["from_s"], record["limits_w"]) for record in log.limit_records]
    prices = [(from_s, price + log.surcharge_per_kwh) for from_s, price in log.prices]
    try:
        best = optimum(stays, limits, prices, surplus, log.power.feed_in_per_kwh or 0.0)
    except NoOptimum as reason:
        return replace(site, optimum=OptimalSchedule(note=str(reason)))
    may_curtail = any(watts > log.rated_w for _, watts in surplus)  # the optimum takes all spare power as paid for
    cost_minor = None if best.cost is None or (may_curtail and log.power.feed_in_per_kwh) else log.minor(best.cost)
    schedule = OptimalSchedule(round(best.energy_wh), cost_minor)
    return replace(
        site, optimum=schedule, optimum_share=round(energy_wh / best.energy_wh, 6) if best.energy_wh else 1.0
    )


def _with_charts(site: SitePower, log: SiteLog) -> SitePower:
    profile = log.profile(0, log.until_s)
    if profile.step_s <= QUARTER_S or log.curves or site.peak_at_ms is None:
        return replace(site, profile=profile)
    peak_s = (site.peak_at_ms - log.start_ms) / 1000
    from_s = min(max(0, peak_s - DAY_S / 3), log.until_s - DAY_S)  # what follows a peak is more telling
    return replace(site, profile=profile, peak_day=log.profile(from_s, from_s + DAY_S))
