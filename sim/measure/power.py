"""The figures of sites, from the records of ``sim.power_log``: energy, peaks, costs, the queue, and the optimum."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate
from math import fsum, inf
from operator import mul
from typing import Self

from nodes.domain.amounts import minor_digits
from sim.measure.load import Segment, Steps, clock_edges, energies_wh, levels, peaks_w
from sim.measure.vehicle_outcomes import ClassOutcomes
from sim.power_log import Json, by_site
from sim.scenario.schema import Scenario
from sim.scenario.vehicle_class import is_satisfied

QUARTER_S = 900
_DAY_S = 86_400
_STEPS_MAX = {10: 450, 60: 450, 300: 450, QUARTER_S: 450, 3_600: 450, 10_800: 260, _DAY_S: 130, 7 * _DAY_S: inf}
"""Steps of a chart, and their highest number. With more, the rhythm of days or weeks would be mere stripes."""
_PROFILES_MAX = 6
"""Sites with a chart."""
_QUEUED_MIN_S = 60
"""A vehicle that plugs in sooner was not in a queue: requests take time, and drivers walk to a charger."""


@dataclass(frozen=True, slots=True)
class ClassEnergy:
    """The vehicles of one class that came to a site."""

    name: str
    vehicles: int
    served: int
    """Vehicles that were plugged in."""
    satisfied: int
    """Vehicles that left with the energy that they wanted."""
    energy_wh: int
    wanted_wh: int
    vehicles_without_energy: int = 0

    @classmethod
    def of_outcomes(cls, each: ClassOutcomes) -> Self:
        """Return the figures of a class's vehicles, wherever they charged."""
        wanted_wh = each.wanted_wh + each.unserved_wh
        return cls(each.name, each.vehicles, each.served, each.satisfied or 0, each.energy_wh, wanted_wh)


@dataclass(frozen=True, slots=True)
class LoadProfile:
    """The power of a site's chargers in equal steps of time. Limits and prices are empty if the site has none."""

    start_ms: int
    step_s: int
    mean_w: list[int]
    peak_w: list[int]
    limit_w: list[int]
    """The highest limit in each step."""
    lowest_limit_w: list[int]
    price: list[float]
    """Mean over time, in the currency per kWh."""


@dataclass(frozen=True, slots=True)
class OptimalSchedule:
    """The best schedule for the same stays under the same limits: the most energy, at its least cost."""

    energy_wh: int | None = None
    """None: it was not computed."""
    cost_minor: int | None = None
    note: str = ""
    """Why it was not computed."""


@dataclass(frozen=True, slots=True)
class SitePower:
    """What a site's chargers drew together, and what its vehicles got."""

    site: str
    limit_w: int | None
    """What the grid connection left for the chargers, at most; None: it has no limit. A limit in A counts with three
    phases."""
    peak_w: int
    """The highest power at any instant."""
    peak_15min_w: int
    """The highest mean power of a quarter of an hour by the clock."""
    energy_wh: int
    wanted_wh: int
    """By all vehicles that came, also those that found no charger."""
    energy_cost_minor: int | None
    """None: the site has no prices."""
    vehicles_without_energy: int
    """Vehicles that wanted energy and got none."""
    vehicles: int
    satisfied: int
    """Vehicles that left with the energy that they wanted."""
    classes: list[ClassEnergy]
    scheduler: str | None
    lowest_limit_w: int | None
    """What it left them at least."""
    excess_w: int
    """By how much the power was above the limit of its time, at most."""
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
    """``demand_charge_per_kw`` times ``peak_15min_w``, once for the run; None: the site has none."""
    optimum: OptimalSchedule | None = None
    """None: the site has no limit, or no vehicle wanted energy."""
    optimum_share: float | None = None
    """``energy_wh`` divided by that of the optimum."""
    profile: LoadProfile | None = None
    """For a chart, of six sites at most; the table ``load_profile`` has all."""
    peak_day: LoadProfile | None = None
    """The 24 hours around the peak, if the steps of ``profile`` are longer than a quarter of an hour."""


class SiteLog:
    """The records of one site. Times are seconds since the scenario's start."""

    def __init__(self, scenario: Scenario, records: Sequence[Json]) -> None:
        self.site = records[0]
        self.name: str = self.site["site"]
        self.start_ms = round(scenario.time.start.timestamp() * 1000)
        self.currency = scenario.network.currency or "BRL"
        offset = scenario.time.start.astimezone(scenario.time.zone).utcoffset()
        self._clock_s = self.start_ms / 1000 + (0 if offset is None else offset.total_seconds())
        self.visits = [record for record in records if record["type"] == "charge"]
        self.segments: list[Segment] = [
            each for visit in self.visits for each in visit["segments"] if each[1] > each[0]
        ]
        self.until_s: float = max((visit["unplugged_s"] for visit in self.visits), default=scenario.time.duration_s)
        # of several limits at one time, the last holds
        changes = {record["from_s"]: record for record in records if record["type"] == "limit"}
        self.limit_records = [changes[from_s] for from_s in sorted(changes)]
        self.limits = [(record["from_s"], max(0, record["limit_w"])) for record in self.limit_records]
        self.prices = [(from_s, price) for from_s, price in self.site.get("prices") or ()]

    def civil_ms(self, at_s: float) -> int:
        """Return a time in milliseconds since 1970."""
        return self.start_ms + round(1000 * at_s)

    def minor(self, amount: float) -> int:
        """Return an amount of the currency in its minor unit."""
        return round(amount * 10.0 ** minor_digits(self.currency))

    def edges(self, from_s: float, until_s: float, step_s: int) -> list[float]:
        """Return the steps of the clock that enclose a time."""
        return clock_edges(from_s, until_s, step_s, self._clock_s)

    def profile(self, from_s: float, until_s: float, step_s: int | None = None) -> LoadProfile:
        """Return the load over time; without ``step_s``, in steps that suit a chart."""
        step_s = step_s or next(each for each, most in _STEPS_MAX.items() if until_s - from_s <= each * most)
        edges = self.edges(from_s, until_s, step_s)
        peaks = [round(peak_w) for peak_w, _ in peaks_w(self.segments, edges)]
        means = (round(each * 3600 / step_s) for each in energies_wh(self.segments, edges))
        played = [from_s, *edges[1:]]  # limits and prices aren't known before the run
        limits = levels(self.limits, played) if self.limits else []
        return LoadProfile(
            start_ms=self.civil_ms(edges[0]),
            step_s=step_s,
            mean_w=list(map(min, means, peaks)),
            peak_w=peaks,
            limit_w=[round(highest) for _, _, highest in limits],
            lowest_limit_w=[round(lowest) for lowest, _, _ in limits],
            price=[round(mean, 6) for _, mean, _ in levels(self.prices, played)] if self.prices else [],
        )


def has_sites(scenario: Scenario) -> bool:
    """Whether runs of the scenario have figures of power."""
    return bool(scenario.network.sites) or scenario.network.power is not None


def site_logs(scenario: Scenario, records: Iterable[Json]) -> list[SiteLog]:
    """Return the scenario's sites. The points in no site are one only with ``network.power``."""
    names = {site.name for site in scenario.network.sites}
    return [
        SiteLog(scenario, each)
        for name, each in by_site(records).items()
        if name in names or scenario.network.power is not None
    ]


def sites_power(
    scenario: Scenario, records: Iterable[Json], from_s: float = 0.0, *, optimum: bool = False, charts: bool = False
) -> list[SitePower]:
    """Return the figures of each site, of the time and the vehicles from ``from_s`` on.

    The optimum takes long, so it is computed only on request, or if a limit of the scenario names it.
    """
    optimum = optimum or any("optimum_share" in limit.limit for limit in scenario.slo)
    logs = {log.name: log for log in site_logs(scenario, records)}
    found = {name: _site_power(log, from_s, has_optimum=optimum) for name, log in logs.items()}
    for site in by_interest(found.values())[: _PROFILES_MAX if charts else 0]:
        found[site.site] = _with_charts(site, logs[site.site])
    return list(found.values())


def by_interest(sites: Iterable[SitePower]) -> list[SitePower]:
    """Return the sites with those first that have a limit, then by the vehicles that left without their energy."""
    return sorted(sites, key=lambda each: (each.limit_w is None, each.satisfied - each.vehicles, -each.peak_w))


def over_sites(name: str, sites: Sequence[SitePower]) -> float | None:
    """Return a figure of ``OF_POWER`` for several sites: their sum, or the worst. None: no site has it."""
    values = [float(value) for site in sites if (value := getattr(site, name)) is not None]
    if not values:
        return None
    if name == "optimum_share":
        is_known = all(site.optimum is None or site.optimum_share is not None for site in sites)
        return min(values) if is_known else None
    return sum(values) if name.endswith("_minor") or name == "vehicles_without_energy" else max(values)


def _site_power(log: SiteLog, from_s: float, *, has_optimum: bool) -> SitePower:
    until_s = max(log.until_s, from_s + 1)
    visits = [visit for visit in log.visits if visit["arrival_s"] >= from_s] if from_s else log.visits
    classes = _classes(visits)

    # Peaks are taken for each limit, to see whether it held. Both are rounded alike, which keeps their order.
    edges = [from_s, *(at_s for at_s, _ in log.limits if from_s < at_s < until_s), until_s]
    peaks = peaks_w(log.segments, edges)
    peak_w, peak_s = max(peaks, key=lambda peak: round(peak[0]))
    limits = [round(limit_w) for limit_w, _, _ in levels(log.limits, edges)] if log.limits else []
    excess_w = max((round(each_w) - limit_w for (each_w, _), limit_w in zip(peaks, limits, strict=False)), default=0)

    quarters = log.edges(from_s, until_s, QUARTER_S)
    quarter_wh = energies_wh(log.segments, [from_s, *quarters[1:]])
    most_wh = max(quarter_wh)
    highest = next(at for at, each_wh in enumerate(quarter_wh) if each_wh > most_wh - 0.1)  # the first of equal ones
    peak_15min_w = min(round(most_wh * 3600 / QUARTER_S), round(peak_w))

    installed_w, per_kw = round(sum(log.site["points"].values())), log.site.get("demand_charge_per_kw")
    site = SitePower(
        site=log.name,
        limit_w=max(limits, default=None),
        peak_w=round(peak_w),
        peak_15min_w=peak_15min_w,
        energy_wh=sum(each.energy_wh for each in classes),
        wanted_wh=sum(each.wanted_wh for each in classes),
        energy_cost_minor=log.minor(energy_cost(log.prices, log.segments, from_s, until_s)) if log.prices else None,
        vehicles_without_energy=sum(each.vehicles_without_energy for each in classes),
        vehicles=len(visits),
        satisfied=sum(each.satisfied for each in classes),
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
        demand_charge_minor=None if per_kw is None else log.minor(per_kw * peak_15min_w / 1000),
    )
    if not limits or not site.wanted_wh:
        return site
    if site.excess_w and has_optimum:
        return replace(site, optimum=OptimalSchedule(note="it keeps to the limit, and this run did not"))
    if not has_optimum:
        return replace(site, optimum=OptimalSchedule(note="sweeps compute it only if a limit names optimum_share"))
    return _with_optimum(site, log)


def _energy_wh(visit: Json) -> float:
    return fsum(segment[4] for segment in visit["segments"])


def _billed(energy_wh: float) -> int:
    """Return the whole watt-hours, as the vehicle's bill and its row in the tables have them."""
    return int(energy_wh + 1e-6)


def _classes(visits: Iterable[Json]) -> list[ClassEnergy]:
    """Return the figures of each class, the largest first."""
    by_class: defaultdict[str, list[tuple[bool, float, float]]] = defaultdict(list)
    for visit in visits:
        by_class[visit["class"]].append((visit["point"] is not None, _energy_wh(visit), visit["wanted_wh"]))
    found = [
        ClassEnergy(
            name=name,
            vehicles=len(rows),
            served=sum(is_served for is_served, _, _ in rows),
            satisfied=sum(is_served and is_satisfied(_billed(got), round(wanted)) for is_served, got, wanted in rows),
            energy_wh=round(fsum(got for _, got, _ in rows)),
            wanted_wh=round(fsum(wanted for _, _, wanted in rows)),
            vehicles_without_energy=sum(got < 1 <= wanted for _, got, wanted in rows),
        )
        for name, rows in by_class.items()
    ]
    return sorted(found, key=lambda each: (-each.vehicles, each.name))


def energy_cost(prices: Steps, segments: Iterable[Segment], from_s: float, until_s: float) -> float:
    """Return what the energy within a time costs, in the major unit."""
    edges = [from_s, *(at_s for at_s, _ in prices if from_s < at_s < until_s), until_s]
    per_kwh = (price for price, _, _ in levels(prices, edges))
    return fsum(map(mul, energies_wh(segments, edges), per_kwh)) / 1000


def _longest_queue(visits: Iterable[Json]) -> int:
    changes: Counter[float] = Counter()
    for visit in visits:
        until_s = visit["unplugged_s"] if visit["plugged_s"] is None else visit["plugged_s"]
        if until_s - visit["arrival_s"] >= _QUEUED_MIN_S:
            changes[visit["arrival_s"]] += 1
            changes[until_s] -= 1
    return max(accumulate(changes[at_s] for at_s in sorted(changes)), default=0)


def _with_optimum(site: SitePower, log: SiteLog) -> SitePower:
    """Add the optimum. It is of the whole run: vehicles of a warm-up share the limit with later ones."""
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
            tuple((index, share) for index, share in loads[visit["point"]]),
        )
        for visit in visits
    ]
    try:
        best = optimum(stays, [(record["from_s"], record["limits_w"]) for record in log.limit_records], log.prices)
    except NoOptimum as reason:
        return replace(site, optimum=OptimalSchedule(note=str(reason)))
    schedule = OptimalSchedule(round(best.energy_wh), None if best.cost is None else log.minor(best.cost))
    return replace(
        site, optimum=schedule, optimum_share=round(energy_wh / best.energy_wh, 6) if best.energy_wh else 1.0
    )


def _with_charts(site: SitePower, log: SiteLog) -> SitePower:
    profile = log.profile(0, log.until_s)
    if profile.step_s <= QUARTER_S or site.peak_at_ms is None:
        return replace(site, profile=profile)
    peak_s = (site.peak_at_ms - log.start_ms) / 1000
    from_s = min(max(0, peak_s - _DAY_S / 3), log.until_s - _DAY_S)  # what follows a peak is more telling
    return replace(site, profile=profile, peak_day=log.profile(from_s, from_s + _DAY_S))
