"""The drivers' results: outcomes, waiting times, and when and where chargers were scarce."""

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, date, datetime, timedelta, tzinfo
from itertools import pairwise
from math import ceil, floor, isnan

from sim.measure.conclusion import Conclusion
from sim.measure.databases import NodeDatabase
from sim.measure.drivers.vehicle_outcomes import VehicleOutcomes, VehicleTimes
from sim.measure.intervals import Interval, mean_number, union
from sim.measure.points import PointUse
from sim.measure.timeline import Timeline, bucket_width_s
from sim.scenario.schema import Network
from sim.util.statistics.samples import percentile

UNFINISHED = "unfinished"
"""Outcome of vehicles that were still under way when the run ended."""
_GAP_MS = 60_000
_BARS_MAX = 24
_BAR_WIDTHS_S = (1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400)
_SLOTS_S = ((3_600, 300), (10_800, 900), (21_600, 1_800))
"""Pairs of a maximum run length and the slot length in which such a run's demand is evaluated.

Longer runs have slots of an hour.
"""
_SLOT_VEHICLES_MIN = 5
"""Minimum number of vehicles in a slot for the slot's share to count.

The slot must also have half the mean number of vehicles. A share of one or two vehicles says little.
"""


@dataclass(frozen=True, slots=True)
class WaitingTimes:
    """Waiting times of the vehicles that charged, from the wished start to plugging in. Early arrivals count as 0."""

    p50_s: float
    p95_s: float
    max_s: float
    width_s: int
    """Width of a bar of the histogram."""
    counts: list[int]
    """Number of vehicles in each bar of the histogram.

    The first bar begins at 0, and the last bar includes all longer times.
    """


@dataclass(frozen=True, slots=True)
class Slot(Conclusion):
    """Vehicles that decided to charge in a period of the scenario's time."""

    from_ms: int
    until_ms: int
    vehicles: int
    served: int
    unserved: int
    """Vehicles that wanted to charge and could not."""
    waiting_p95_s: float | None
    barred: int = 0
    """Further vehicles of the period, which a rule, the servers or the end of the run kept from charging."""


@dataclass(frozen=True, slots=True)
class Day:
    """Vehicles that decided to charge on one day, in the scenario's time zone."""

    day: date
    vehicles: int
    served: int
    waiting_p50_s: float | None
    waiting_p95_s: float | None


@dataclass(frozen=True, slots=True)
class Visits:
    """Vehicles that came to a site."""

    site: str
    chargers: int
    vehicles: int
    served: int
    unserved: int
    """Vehicles that wanted to charge and could not."""
    waiting_p50_s: float | None
    waiting_p95_s: float | None
    satisfied: int | None = field(default=None, compare=False)
    """Vehicles that left with the energy that they wanted; None in files of older versions."""
    barred: int = 0
    """Number of ``unserved`` vehicles that a rule or the end of the run kept from charging."""


@dataclass(frozen=True, slots=True)
class FullTime:
    """How long all chargers of a place were reserved or occupied at once."""

    place: str
    """Name of a site, or id of a node if the scenario has no sites."""
    chargers: int
    full_s: float
    longest_from_ms: int
    longest_until_ms: int


@dataclass(frozen=True, slots=True)
class Activity:
    """The series ``under_way``, ``charging`` and ``idle`` of ``Drivers``, with the width of their buckets."""

    civil_bucket_ms: int
    under_way: list[float]
    charging: list[float]
    idle: list[float]


@dataclass(frozen=True, slots=True)
class Drivers(Conclusion):
    """The drivers' results of a run, for people who plan chargers."""

    vehicles: int
    """Number of all vehicles of the scenario."""
    outcomes: dict[str, int]
    """Number of vehicles by outcome, as in ``fates``, plus ``unfinished``. The numbers add up to ``vehicles``."""
    waiting: WaitingTimes | None = None
    shortest: Slot | None = None
    """The period in which chargers were scarcest: the largest share of the vehicles could not charge.

    If all vehicles could charge, the period with the longest waiting times. Vehicles that a rule or the end of the run
    kept from charging are left out.
    """
    days: list[Day] = field(default_factory=list)
    """Figures for each day. Empty unless the run spans several days."""
    sites: list[Visits] = field(default_factory=list)
    """Figures for each site, most unserved vehicles first. Empty if the scenario has no sites."""
    full: list[FullTime] = field(default_factory=list)
    """Sites, or nodes, whose chargers were all taken at once, longest first."""
    under_way: list[float] = field(default_factory=list)
    """Mean number of vehicles between the decision to charge and the outcome, per bucket of ``timeline``."""
    charging: list[float] = field(default_factory=list)
    """Mean number of vehicles that took energy, per bucket of ``timeline``."""
    idle: list[float] = field(default_factory=list)
    """Mean number of vehicles that were done charging but still plugged in, per bucket of ``timeline``.

    Empty in files of older versions.
    """
    start_refusals: dict[str, int] = field(default_factory=dict)
    """Number of vehicles with the outcome ``refused_at_start`` by error, the most frequent first."""
    unanswered: int = 0
    """Number of the vehicles with the outcome ``gave_up`` whose last request no node decided."""
    whole_run: Activity | None = None
    """The vehicles over time in wider buckets, if the run went on after the end of ``timeline``."""
    turned_away: int = 0
    """Number of the ``unanswered`` vehicles whose last request a busy node turned away, for example with 429."""


def drivers(
    outcomes: VehicleOutcomes,
    planned: int,
    places: Mapping[str, Sequence[str]],
    use: Mapping[str, PointUse],
    series: Timeline,
    zone: tzinfo,
    duration_s: float = 0,
) -> Drivers:
    """Return the drivers' results.

    ``planned`` is the number of vehicles that had arrived, ``places`` the result of ``places_of``, and ``duration_s``
    the run's length in the history's time.
    """
    totals: Counter[str] = Counter()
    for class_outcomes in outcomes.by_class():
        totals.update(class_outcomes.fates)
    unfinished = max(0, planned - totals.total())
    totals.update({UNFINISHED: unfinished} if unfinished else {})
    times = outcomes.times()

    def activity(bucket_s: float, count: int) -> Activity:
        bucket_ms = max(1, round(series.civil_bucket_ms * bucket_s / series.bucket_s))
        buckets = series.civil_start_ms, bucket_ms, count
        return Activity(
            bucket_ms,
            mean_number(((vehicle.decided_ms, vehicle.ended_ms) for vehicle in times), *buckets),
            mean_number((session for point in use.values() for session in point.charging), *buckets),
            mean_number((interval for point in use.values() for interval in point.idle), *buckets),
        )

    during_load = activity(series.bucket_s, len(series.offered))
    wide_s = bucket_width_s(duration_s)
    outlasts_load = duration_s > series.span_s + series.bucket_s
    return Drivers(
        vehicles=totals.total(),
        outcomes=dict(sorted(totals.items(), key=lambda item: (-item[1], item[0]))),
        waiting=waiting_times(outcomes.waited_s()),
        shortest=_with_barred(_shortest([vehicle for vehicle in times if not vehicle.is_barred], zone), times),
        days=_days(times, zone),
        sites=_visits(times, places),
        full=_full_times(places, use),
        under_way=during_load.under_way,
        charging=during_load.charging,
        idle=during_load.idle,
        whole_run=activity(wide_s, ceil(duration_s / wide_s)) if outlasts_load else None,
        start_refusals=dict(outcomes.start_refusals.most_common()),
        unanswered=outcomes.unanswered,
        turned_away=outcomes.turned_away,
    )


def waiting_times(waited_s: Sequence[float]) -> WaitingTimes | None:
    """Return percentiles and histogram of waiting times, given in rising order; None if nobody charged."""
    if not waited_s:
        return None
    p50_s, p95_s, max_s = (percentile(waited_s, part) for part in (0.5, 0.95, 1.0))
    width_s = next((width for width in _BAR_WIDTHS_S if max_s < _BARS_MAX * width), _BAR_WIDTHS_S[-1])
    counts = [0] * min(_BARS_MAX, floor(max_s / width_s) + 1)
    for waited in waited_s:
        counts[min(len(counts) - 1, floor(waited / width_s))] += 1
    return WaitingTimes(p50_s, p95_s, max_s, width_s, counts)


def _shortest(times: Sequence[VehicleTimes], zone: tzinfo) -> Slot | None:
    if not times:
        return None
    span_s = (max(vehicle.decided_ms for vehicle in times) - min(vehicle.decided_ms for vehicle in times)) / 1000
    width_ms = 1000 * next((slot for longest, slot in _SLOTS_S if span_s <= longest), 3_600)
    offset_ms = _offset_ms(times[0].decided_ms, zone)
    slots: defaultdict[int, list[VehicleTimes]] = defaultdict(list)
    for vehicle in times:
        slots[(vehicle.decided_ms + offset_ms) // width_ms].append(vehicle)
    found = [_slot(at * width_ms - offset_ms, width_ms, vehicles) for at, vehicles in sorted(slots.items())]
    short = [slot for slot in found if slot.unserved]
    if short:
        enough = max(_SLOT_VEHICLES_MIN, len(times) / len(found) / 2)
        return max(
            [slot for slot in short if slot.vehicles >= enough] or short,
            key=lambda slot: (slot.unserved / slot.vehicles, slot.unserved),
        )
    worst = max(found, key=lambda slot: slot.waiting_p95_s or 0)
    return worst if (worst.waiting_p95_s or 0) > 0 else None


def _with_barred(slot: Slot | None, times: Sequence[VehicleTimes]) -> Slot | None:
    if slot is None:
        return None
    arrivals = sum(slot.from_ms <= vehicle.decided_ms < slot.until_ms for vehicle in times)
    return replace(slot, barred=arrivals - slot.vehicles)


def _slot(from_ms: int, width_ms: int, vehicles: Sequence[VehicleTimes]) -> Slot:
    waited = sorted(vehicle.waited_s for vehicle in vehicles if not isnan(vehicle.waited_s))
    unserved = sum(vehicle.is_unserved for vehicle in vehicles)
    p95_s = percentile(waited, 0.95) if waited else None
    return Slot(from_ms, from_ms + width_ms, len(vehicles), len(waited), unserved, p95_s)


def _days(times: Sequence[VehicleTimes], zone: tzinfo) -> list[Day]:
    waits: defaultdict[date, list[float]] = defaultdict(list)
    vehicles: Counter[date] = Counter()
    for vehicle in times:
        day = _moment(vehicle.decided_ms, zone).date()
        vehicles[day] += 1
        if not isnan(vehicle.waited_s):
            waits[day].append(vehicle.waited_s)
    if len(vehicles) < 2:
        return []
    return [_day(day, vehicles[day], sorted(waits[day])) for day in sorted(vehicles)]


def _day(day: date, vehicles: int, waited_s: Sequence[float]) -> Day:
    p50_s, p95_s = (percentile(waited_s, part) if waited_s else None for part in (0.5, 0.95))
    return Day(day, vehicles, len(waited_s), p50_s, p95_s)


def _moment(civil_ms: int, zone: tzinfo) -> datetime:
    return (datetime.fromtimestamp(0, UTC) + timedelta(milliseconds=civil_ms)).astimezone(zone)


def _offset_ms(civil_ms: int, zone: tzinfo) -> int:
    offset = _moment(civil_ms, zone).utcoffset()
    return 0 if offset is None else offset // timedelta(milliseconds=1)


def places_of(network: Network, databases: Sequence[NodeDatabase]) -> dict[str, list[str]]:
    """Return the ids of the chargers of each site, or of each node if there are no sites."""
    if not network.sites:
        return {database.id: [point.id for point in database.points] for database in databases}
    by_name = {(database.id, point.name): point.id for database in databases for point in database.points}
    found: dict[str, list[str]] = {}
    for site in network.sites:
        node = site.node or network.node_ids[0]
        if site.points is not None:
            found[site.name] = [f"{node}.{point}" for point in site.points]
        else:  # generated chargers are numbered
            count = sum(kind.count for kind in site.charger_kinds)
            names = ((node, f"{site.name} {number}") for number in range(1, count + 1))
            found[site.name] = [by_name[name] for name in names if name in by_name]
    return found


def _visits(times: Sequence[VehicleTimes], places: Mapping[str, Sequence[str]]) -> list[Visits]:
    by_site: defaultdict[str, list[VehicleTimes]] = defaultdict(list)
    for vehicle in times:
        if vehicle.site:
            by_site[vehicle.site].append(vehicle)
    found: list[Visits] = []
    for site, vehicles in by_site.items():
        waited = sorted(vehicle.waited_s for vehicle in vehicles if not isnan(vehicle.waited_s))
        p50_s, p95_s = (percentile(waited, part) if waited else None for part in (0.5, 0.95))
        unserved = sum(vehicle.is_unserved for vehicle in vehicles)
        chargers = len(places.get(site, ()))
        satisfied = sum(vehicle.is_satisfied for vehicle in vehicles)
        barred = sum(vehicle.is_barred for vehicle in vehicles)
        found.append(Visits(site, chargers, len(vehicles), len(waited), unserved, p50_s, p95_s, satisfied, barred))
    return sorted(found, key=lambda site: (site.barred - site.unserved, site.site))


def _full_times(places: Mapping[str, Sequence[str]], use: Mapping[str, PointUse]) -> list[FullTime]:
    found: list[FullTime] = []
    for place, points in places.items():
        taken = [union([*use[point].windows, *use[point].sessions]) for point in points if point in use]
        full = _without_gaps(all_at_once(taken)) if taken else []
        if full:
            longest = max(full, key=lambda interval: interval[1] - interval[0])
            full_s = sum(until - begin for begin, until in full) / 1000
            found.append(FullTime(place, len(taken), full_s, *longest))
    return sorted(found, key=lambda full_time: (-full_time.full_s, full_time.place))


def _without_gaps(intervals: Sequence[Interval]) -> list[Interval]:
    """Close gaps of less than a minute, in which one vehicle makes room for the next."""
    closed = union((begin, until + _GAP_MS) for begin, until in intervals)
    return [(begin, until - _GAP_MS) for begin, until in closed]


def all_at_once(rows: Sequence[Sequence[Interval]]) -> list[Interval]:
    """Return the intervals covered by every row at once. The intervals within a row don't overlap."""
    edges: Counter[int] = Counter()
    for row in rows:
        for begin, until in row:
            edges[begin] += 1
            edges[until] -= 1
    found: list[Interval] = []
    open_ = 0
    for (at, change), (until, _) in pairwise(sorted(edges.items())):
        open_ += change
        if open_ == len(rows):
            found.append((at, until))
    return union(found)
