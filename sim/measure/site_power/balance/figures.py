"""Figures at a site's meter: with the chargers, without the chargers, and with uncontrolled charging."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, time, timedelta
from itertools import pairwise
from math import fsum
from operator import mul

from sim.city.battery import Battery
from sim.measure.site_power.balance.battery import BatteryControl
from sim.measure.site_power.balance.meter import Bill, Meter
from sim.measure.site_power.balance.storage import Storage
from sim.measure.site_power.load import Segment, energies_wh, values_at
from sim.measure.site_power.site_log import QUARTER_S, LoadProfile, SiteLog
from sim.measure.site_power.year import Year
from sim.records.history import Json


@dataclass(frozen=True, slots=True)
class BatteryUse:
    """How a stationary battery was operated (``sim.measure.site_power.balance.battery``)."""

    threshold_w: int
    """Highest power drawn from the grid."""
    reserve_share: float
    """Largest share of the capacity that the battery had to hold back to keep the connection's limit."""
    given_wh: int
    stored_wh: int
    """Energy in the battery at the end of the run."""
    optimum_minor: int | None = None
    """The bill less the most that another operation could save in the run's time, or None if not computed."""
    optimum_note: str = ""
    """Reason why the optimum was not computed."""
    start_wh: int = 0
    """Energy in the battery at the start of the run."""
    control: BatteryControl = BatteryControl.RULE
    why_no_plan: str = ""
    """Reason why no daily plans could be computed; empty if there were plans."""
    bill_without: Bill | None = None
    """Bill for the same charging without the battery, even above the connection's limit.

    None in files of older versions.
    """
    saving_per_year_minor: int | None = None
    """Yearly saving against the same charging without the battery.

    None if the site pays nothing, the run gives no year, or the file is of an older version.
    """
    payback_years: float | None = None
    """The battery's price divided by the yearly saving.

    None if the battery has no ``price_per_kwh``, or saves nothing.
    """


@dataclass(frozen=True, slots=True)
class Balance:
    """The energy and the bills at a site's meter."""

    building_wh: int
    solar_wh: int
    chargers_wh: int
    connection_w: int | None
    bill: Bill
    building_bill: Bill
    """Bill for the building and solar power alone."""
    uncontrolled_bill: Bill | None = None
    """Bill if every vehicle took the same energy at once and at full power, without limit and battery.

    None if the site has no limit, or a sweep didn't need this bill.
    """
    battery: BatteryUse | None = None
    worst_day: LoadProfile | None = None
    """Load profile of the day with the highest quarter of an hour from the grid.

    Ties go to the day with the most energy. None if only chargers are behind the meter.
    """
    typical_day: LoadProfile | None = None
    """Load profile of the day with the median energy, among the other days with charging."""
    building_overrun_minor: float = 0.0
    """The part of each bill caused by the building and solar power after ``time.duration_s``, until the last charge
    ends.
    """

    @property
    def bill_without_battery(self) -> Bill:
        """The bill for building, solar power and chargers, without the battery."""
        return self.bill if self.battery is None or self.battery.bill_without is None else self.battery.bill_without


def balance_of(meter: Meter, year: Year, *, is_compared: bool) -> Balance:
    """Return the balance at a site's meter. ``is_compared`` adds the bill for uncontrolled charging."""
    log = meter.log
    starts = meter.edges[:-1]

    def total_wh(powers_w: Sequence[float]) -> int:
        return round(fsum(map(mul, powers_w, meter.hours, strict=False)))

    bill = meter.bill(meter.grid_w)
    uncontrolled = battery = None
    if is_compared and log.limits:
        other, _ = _uncontrolled(log, starts[0])
        uncontrolled = other.bill(other.grid_w)
    if "battery" in log.curves:
        battery = _battery_use(meter, bill, year)
    connection_w = round(log.rated_w) if log.site.get("rated_w") else None
    return Balance(
        building_wh=total_wh(values_at(log.curves.get("load", ()), starts)),
        solar_wh=total_wh(values_at(log.curves.get("solar", ()), starts)),
        chargers_wh=total_wh(meter.chargers_w),
        connection_w=connection_w,
        bill=bill,
        building_bill=meter.bill(meter.others_w),
        uncontrolled_bill=uncontrolled,
        battery=battery,
        building_overrun_minor=meter.building_overrun_minor() if log.curves else 0.0,
    )


def _battery_use(meter: Meter, bill: Bill, year: Year) -> BatteryUse:
    battery = meter.log.power.storage
    assert battery is not None
    bill_without = meter.bill(meter.without_battery_w)
    saving_minor = None
    if not year.gap and (bill.total_minor or bill_without.total_minor):
        whole = _meter_for(year, meter)
        demand = whole.demand_charge_per_year_minor(whole.bill(whole.without_battery_w))
        demand -= whole.demand_charge_per_year_minor(whole.bill(whole.grid_w))
        saving_minor = round(year.battery_minor(whole, whole.grid_w, whole.without_battery_w) + demand)
    payback_years = None
    if battery.price_per_kwh is not None and saving_minor is not None and saving_minor > 0:
        payback_years = round(meter.log.minor(battery.price_per_kwh * battery.capacity_wh / 1000) / saving_minor, 2)
    operation = meter.log.site["battery"]
    given_wh = -fsum(min(0.0, wh) for wh in map(mul, meter.battery_w, meter.hours, strict=False))
    return BatteryUse(
        threshold_w=round(meter.peak_w()),
        reserve_share=operation["reserve_share"],
        given_wh=round(given_wh),
        stored_wh=round(operation["start_wh"] + meter.stored_wh()),
        start_wh=round(operation["start_wh"]),
        control=operation["control"],
        why_no_plan=operation["why_no_plan"],
        bill_without=bill_without,
        saving_per_year_minor=saving_minor,
        payback_years=payback_years,
    )


def uncontrolled_segments(visit: Json) -> Iterator[Segment]:
    """Yield the power segments in which a vehicle would have taken its energy at the point's full power."""
    if visit["segments"]:
        from_s = visit["plugged_s"]
        yield from _battery_of(visit).segments(visit["max_w"], from_s, from_s + uncontrolled_s(visit))


def uncontrolled_s(visit: Json) -> float:
    """Return how long a vehicle would have charged with all the power of its point."""
    return _battery_of(visit).duration_s(visit["max_w"], sum(segment[4] for segment in visit["segments"]))


def _battery_of(visit: Json) -> Battery:
    """Return the vehicle's battery. An unknown battery, as at a station, is taken to accept full power throughout."""
    return Battery(*visit.get("battery") or (1e9, 0.0, visit["max_w"], ((0.5, 1.0), (1.0, 0.1))))


def _uncontrolled(log: SiteLog, from_s: float) -> tuple[Meter, list[Json]]:
    """Return the meter and the visits of a site at which every vehicle charges at once, without limit and battery."""
    visits = [visit | {"segments": list(uncontrolled_segments(visit))} for visit in log.visits]
    segments = [segment for visit in visits for segment in visit["segments"]]
    return Meter(log, segments, from_s, has_battery=False), visits


def _meter_for(year: Year, meter: Meter) -> Meter:
    """Return the meter, or a meter that also counts the warm-up if the year needs those hours."""
    return meter if meter.edges[0] == year.from_s else Meter(meter.log, meter.log.segments, year.from_s)


def bill_and_saving_per_year(year: Year, meter: Meter, balance: Balance) -> tuple[int | None, int | None]:
    """Return the site's yearly bill, and its saving against uncontrolled charging, in the minor unit.

    Both are None if the run gives no year, or is all warm-up. The saving is also None if there are no bills to compare.
    """
    if year.gap or meter.edges[0] >= year.until_s:
        return None, None
    bill = _bill_per_year_minor(year, _meter_for(year, meter), meter.log.visits)
    other = balance.uncontrolled_bill
    if other is None or not (balance.bill.total_minor or other.total_minor):
        return round(bill), None
    return round(bill), round(_bill_per_year_minor(year, *_uncontrolled(meter.log, year.from_s)) - bill)


def _bill_per_year_minor(year: Year, meter: Meter, visits: Sequence[Json]) -> float:
    energy = year.building_minor(meter) + year.vehicles_minor(meter, visits, meter.without_battery_w)
    saved = year.battery_minor(meter, meter.grid_w, meter.without_battery_w)
    return energy - saved + meter.demand_charge_per_year_minor(meter.bill(meter.grid_w))


def with_battery_optimum(meter: Meter, balance: Balance) -> Balance:
    """Return the balance with the bill under the battery's optimal operation added, or the reason why there is none."""
    from nodes.sites.optimum import NoOptimum  # only sites with a battery need it
    from sim.measure.site_power.balance.optimum import Program

    use = balance.battery
    battery = meter.log.power.storage
    if use is None or battery is None:
        return balance
    if not balance.bill.total_minor:
        return replace(balance, battery=replace(use, optimum_note="the site has no prices and no demand charge"))
    try:
        least_minor = Program(Storage(meter, battery)).least_cost_minor()
    except NoOptimum as reason:
        return replace(balance, battery=replace(use, optimum_note=str(reason)))
    missed_minor = max(0.0, meter.prorated_minor(balance.bill) - least_minor)
    return replace(balance, battery=replace(use, optimum_minor=round(balance.bill.total_minor - missed_minor)))


def with_days(meter: Meter, balance: Balance) -> Balance:
    """Return the balance with the load profiles of the worst and a typical day added."""
    log = meter.log
    quarter_wh = meter.by_quarter_wh(meter.grid_w)
    edges = _midnights(meter.log)
    days = list(pairwise(edges))

    def strain(day: tuple[float, float]) -> tuple[int, float]:
        """Return the energy of a day's highest quarter of an hour, and of the whole day."""
        from_s, until_s = day
        of_day = quarter_wh[bisect_right(meter.quarters, from_s) - 1 : bisect_left(meter.quarters, until_s)]
        return round(max(of_day)), sum(of_day)

    worst = max(days, key=strain)
    others = []
    for charged_wh, day in zip(energies_wh(log.segments, edges), days, strict=True):
        from_s, until_s = day
        is_whole = until_s - from_s >= 23 * 3_600  # the day on which summer time begins has 23 hours
        if charged_wh and is_whole and day != worst:
            others.append((charged_wh, day))
    typical = None
    if others:
        _, median_day = sorted(others)[len(others) // 2]
        typical = log.profile(*median_day, QUARTER_S)
    return replace(balance, worst_day=log.profile(*worst, QUARTER_S), typical_day=typical)


def _midnights(log: SiteLog) -> list[float]:
    """Return the start, the local midnights, and the end of the time that the meter counts."""
    start = log.scenario.time.start
    zone = log.scenario.time.zone
    first = datetime.combine(start.astimezone(zone), time(), zone)
    later_s = (
        (first + timedelta(days=days)).timestamp() - start.timestamp()
        for days in range(1, int(log.end_s // 86_400) + 3)
    )
    return [0.0, *(at_s for at_s in later_s if at_s < log.end_s), log.end_s]
