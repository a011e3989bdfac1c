"""A site's records from ``sim.records.power_log``, and the site's power over time."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from math import inf
from operator import sub

from nodes.domain.amounts import minor_digits
from sim.measure.site_power.load import Segment, Steps, clock_edges, energies_wh, peaks_w, values_at
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.scenario.site_power.power import Power
from sim.scenario.week import levels

QUARTER_S = 900
DAY_S = 86_400
_STEPS_MAX = {10: 450, 60: 450, 300: 450, QUARTER_S: 450, 3_600: 450, 10_800: 260, DAY_S: 130, 7 * DAY_S: inf}
"""Possible step lengths of a chart, each with the maximum number of steps.

With more steps, the rhythm of days or weeks would be mere stripes.
"""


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
    """Mean price over each step, in the currency per kWh."""
    building_w: list[int] = field(default_factory=list)
    """Mean load of the building in each step.

    This list and the following lists are empty if only chargers are behind the site's meter.
    """
    solar_w: list[int] = field(default_factory=list)
    battery_w: list[int] = field(default_factory=list)
    """Mean power of the battery in each step; negative while discharging."""
    grid_w: list[int] = field(default_factory=list)
    """Mean grid power in each step: building, chargers and battery, less solar. Negative while the site feeds in."""
    connection_w: list[int] = field(default_factory=list)
    """Mean limit of the grid connection in each step."""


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
            segment for visit in self.visits for segment in visit["segments"] if segment[1] > segment[0]
        ]
        self.until_s: float = max((visit["unplugged_s"] for visit in self.visits), default=scenario.time.duration_s)
        # of several limits at one time, the last holds
        changes = {record["from_s"]: record for record in records if record["type"] == "limit"}
        self.limit_records = [changes[from_s] for from_s in sorted(changes)]
        self.limits = [(record["from_s"], max(0, record["limit_w"])) for record in self.limit_records]
        self.prices = [(from_s, price) for from_s, price in self.site.get("prices") or ()]
        self.scenario = scenario
        self.described = next((site for site in scenario.network.sites if site.name == self.name), None)
        self.power: Power = (scenario.network.power if self.described is None else self.described.power) or Power()
        self.economics = None if self.described is None else self.described.economics
        self.curves: dict[str, Steps] = self.site.setdefault("curves", {})
        """Power in watts of the other devices behind the meter: ``load``, ``solar``, and ``battery`` once simulated."""
        self.connection: Steps = self.site.get("connection") or [(0.0, inf)]
        self.rated_w: float = self.site.get("rated_w") or inf
        self.demand_charge_per_kw: float | None = self.site.get("demand_charge_per_kw")
        self.missed_duties = [record for record in records if record["type"] == "duty"]
        self.end_s: float = max(scenario.time.duration_s, max((segment[1] for segment in self.segments), default=0))
        """Time until which the site's meter counts: the end of arrivals or of the last charge, whichever is later."""

    @property
    def surcharge_per_kwh(self) -> float:
        """Price per kWh that ``economics`` adds to the site's prices."""
        return (self.economics and self.economics.energy_price_per_kwh) or 0.0

    @property
    def demand_charge_period(self) -> str:
        """Billing period of the demand charge: ``month`` or ``year``."""
        return self.power.demand_charge_period or (self.economics.demand_charge_period if self.economics else "month")

    def others_w(self, edges: Sequence[float]) -> list[float]:
        """Return the building's load less the solar power, in intervals in which neither changes."""
        load_w, solar_w = (values_at(self.curves.get(key, ()), edges[:-1]) for key in ("load", "solar"))
        return list(map(sub, load_w, solar_w, strict=False))

    def others_range_w(self) -> tuple[float, float]:
        """Return the lowest and the highest of the building's load less the solar power."""
        changes = (at_s for key in ("load", "solar") for at_s, _ in self.curves.get(key, ()))
        others_w = self.others_w([0.0, *{at_s for at_s in changes if 0 < at_s < self.end_s}, inf])
        return min(others_w), max(others_w)

    def civil_ms(self, at_s: float) -> int:
        """Convert seconds since the scenario's start to milliseconds since 1970."""
        return self.start_ms + round(1000 * at_s)

    def minor(self, amount: float) -> int:
        """Return an amount of the currency in its minor unit."""
        return round(amount * 10.0 ** minor_digits(self.currency))

    def edges(self, from_s: float, until_s: float, step_s: int) -> list[float]:
        """Return the edges of the steps, aligned to the local clock, that enclose ``from_s`` to ``until_s``."""
        return clock_edges(from_s, until_s, step_s, self._clock_s)

    def profile(self, from_s: float, until_s: float, step_s: int | None = None) -> LoadProfile:
        """Return the load over time; without ``step_s``, in steps that suit a chart."""
        step_s = step_s or next(step_s for step_s, most in _STEPS_MAX.items() if until_s - from_s <= step_s * most)
        edges = self.edges(from_s, until_s, step_s)
        peaks = [round(peak_w) for peak_w, _ in peaks_w(self.segments, edges)]
        means = (round(energy_wh * 3600 / step_s) for energy_wh in energies_wh(self.segments, edges))
        played = [from_s, *edges[1:]]  # limits and prices aren't known before the run
        limits = levels(self.limits, played) if self.limits else []
        profile = LoadProfile(
            start_ms=self.civil_ms(edges[0]),
            step_s=step_s,
            mean_w=list(map(min, means, peaks, strict=False)),
            peak_w=peaks,
            limit_w=[round(highest) for _, _, highest in limits],
            lowest_limit_w=[round(lowest) for lowest, _, _ in limits],
            price=[round(mean, 6) for _, mean, _ in levels(self.prices, played)] if self.prices else [],
        )
        if not self.curves:
            return profile
        building_w, solar_w, battery_w, connection_w = (
            [round(mean) for _, mean, _ in levels(steps or [(0, 0)], played)]
            for steps in (*map(self.curves.get, ("load", "solar", "battery")), self.connection)
        )
        grid_w = [
            sum(taken) - solar for solar, *taken in zip(solar_w, building_w, profile.mean_w, battery_w, strict=True)
        ]
        return replace(
            profile,
            building_w=building_w,
            solar_w=solar_w,
            battery_w=battery_w,
            grid_w=grid_w,
            connection_w=connection_w,
        )
