"""Turns a site's run into a year. Every yearly figure is a sum with the weights of a ``Year``.

Weekdays with the same inputs are one kind of day. An hour of the run stands for the same hour of all days of its kind:
by time for building, solar power and battery, and by the expected demand for vehicles that stay equally long. If an hour
that matters has no such stand-in, or a file shows another season or another billed peak, the run gives no year.

A sweep leaves its warm-up out of the year, unless the year needs those hours. Recorded sessions and vehicles of the
whole fleet are scaled by time, so a day with other ``fleet.arrivals`` is another kind of day.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from itertools import pairwise
from math import ceil, fsum, inf, nan
from operator import mul
from statistics import fmean

from sim.measure.site_power.balance.meter import Meter
from sim.measure.site_power.load import Segment, Steps, energies_wh
from sim.measure.site_power.site_log import DAY_S, SiteLog
from sim.records.history import Json
from sim.scenario.schema import Scenario
from sim.scenario.site_power.power import Power
from sim.scenario.vehicle_class import is_satisfied
from sim.scenario.week import levels, next_clock_time, steps_by_time

YEAR_DAYS = 365
YEAR_S = YEAR_DAYS * DAY_S
WEEK_S = 7 * DAY_S
_HOUR_S = 3_600
_WEEK_H = 7 * 24
_WEEKDAYS = ("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday")
_SEASONAL = {"prices": "prices", "load": "load", "solar": "sun"}
_DAYS_DIFFERENCE_MAX = 0.05
"""Share by which a file's hours may differ on two weekdays of one kind. Measured days are never exactly equal."""
_SEASONS_DIFFERENCE_MAX = 0.1
"""Share by which the run's mean day, or its billed peak, may differ from that of a longer file."""
_HIDDEN_PEAK_MAX = 0.25
"""Share of the chargers' peak that another peak of the building may hide. The peaks of ordinary months differ a little."""
_IDLE_S_MAX = 3 * DAY_S
"""Time at the start and end of a replay that may have no sessions, such as a long weekend."""
_UTILISATION_MAX = 0.5
"""Share of the chargers or of the power up to which twice the vehicles are taken to buy twice the energy."""
_ROUNDING = 1e-9
_ALWAYS: Steps = [(0.0, 1.0)]
_NO_STAYS = [None] * _WEEK_H

_Week = list[float]
"""A value for each hour of the week, from Monday 00:00. ``nan`` is an unknown value."""
_Input = tuple[_Week, float]
"""An input's week, and the share by which the input may differ on two days of one kind."""


class Year:
    """Weights that scale the time from ``from_s`` to ``until_s`` at a site to a year. Create it with ``year_of``."""

    def __init__(self, log: SiteLog, from_s: float, until_s: float) -> None:
        self._log = log
        self.from_s = from_s
        self.until_s = until_s
        start = self._local(0)
        self._start_in_week_s = start.weekday() * DAY_S + start.hour * _HOUR_S + start.minute * 60 + start.second
        self._files: dict[str, Json] = log.site.get("file_hours", {})
        self._file_weeks = {key: self._mean_week(file) for key, file in self._files.items()}
        self._missing_hours: list[int] = []
        length_s = until_s - from_s
        self._mean_weight = YEAR_S / length_s
        self._of_time = [self._mean_weight] * _WEEK_H
        if WEEK_S < length_s < YEAR_S:
            self._of_time = self._weights(_ALWAYS, range(7))
        self._of_visitors = self._of_time
        self._of_own_vehicles = self._of_time
        if length_s < WEEK_S:
            self._fill_week()
        self.gap = next(self._gaps(), "")
        """A sentence on what the run lacks, and which run would give a year. Empty if this run gives a year."""

    def weight_at(self, at_s: float) -> float:
        """Return how often a year has a moment of the run."""
        return self._of_time[self._hour(at_s)]

    def weight_of(self, visit: Json) -> float:
        """Return how often a year has a vehicle's visit. A charge counts whole, also beyond the run's end."""
        if visit["plugged_s"] is None or not self.counts(visit["plugged_s"]):
            return 0.0
        weights = self._of_own_vehicles if visit.get("own") else self._of_visitors
        return weights[self._hour(visit["arrival_s"])]

    def counts(self, plugged_s: float) -> bool:
        """Whether a charge that begins at this time is part of the year.

        After a warm-up, vehicles that came during the warm-up and plugged in later stand for those that still wait at
        the end.
        """
        return not self.from_s or self.from_s <= plugged_s < self.until_s

    def building_minor(self, meter: Meter) -> float:
        """Return the yearly cost of energy for the building and solar power alone."""
        costs = zip(meter.edges, meter.costs_minor(meter.others_w), strict=False)
        return fsum(cost * self.weight_at(at_s) for at_s, cost in costs if at_s < self.until_s)

    def vehicles_minor(self, meter: Meter, visits: Iterable[Json], grid_w: Sequence[float]) -> float:
        """Return the yearly cost of energy that the visits add. ``grid_w`` is the site's power without a battery."""
        by_weight: dict[float, list[Segment]] = defaultdict(list)
        for visit in visits:
            segments = (segment for segment in visit["segments"] if segment[1] > segment[0])
            by_weight[round(self.weight_of(visit), 9)] += segments
        # Vehicles that charge at the same time share the added cost by their energy.
        charged_wh = map(mul, meter.chargers_w, meter.hours, strict=False)
        intervals = zip(meter.costs_minor(grid_w), meter.costs_minor(meter.others_w), charged_wh, strict=True)
        per_wh = [(cost - before) / wh if wh else 0.0 for cost, before, wh in intervals]
        return fsum(
            weight * fsum(map(mul, per_wh, energies_wh(charges, meter.edges), strict=False))
            for weight, charges in by_weight.items()
        )

    def battery_minor(self, meter: Meter, grid_w: Sequence[float], without_w: Sequence[float]) -> float:
        """Return the yearly cost of energy that the battery saves, from the site's power with and without the battery."""
        costs = zip(meter.edges, meter.costs_minor(without_w), meter.costs_minor(grid_w), strict=False)
        saved = fsum((without - cost) * self.weight_at(at_s) for at_s, without, cost in costs)
        return saved + meter.left_in_battery_minor(meter.bill(grid_w)) * self.weight_at(self.until_s - 1)

    def _fill_week(self) -> None:
        """Set the weights of a run that is shorter than a week."""
        log = self._log
        visitors, own = _demands(log, self.until_s + WEEK_S)
        inputs = list(self._inputs(is_demand_known=visitors is not _ALWAYS))
        with_demand = inputs + [(self._by_hour(demand), _DAYS_DIFFERENCE_MAX) for demand in (visitors, own)]
        if log.curves:
            self._of_time = self._weights(
                _ALWAYS, _kinds_of_days(with_demand if _battery_serves_vehicles(log) else inputs)
            )
        if not all(map(self._grows_in_proportion, (visitors, own))):
            inputs = with_demand
        # A vehicle that stays past midnight meets the inputs of the following days too.
        kinds = _kinds_of_days(inputs, max([24, *map(self._hours_until_leaving, log.visits)]))
        stays = self._stays()
        self._of_visitors = self._weights(visitors, kinds, stays)
        # Energy that an own vehicle didn't get is added to a later return, so no day is known to be like another.
        carries_over = any(visit.get("own") and not _is_satisfied(visit) for visit in log.visits)
        self._of_own_vehicles = self._weights(own, range(7) if carries_over else kinds, stays)

    def _inputs(self, *, is_demand_known: bool) -> Iterator[_Input]:
        """Yield every input of the site that can differ by weekday, except for the vehicles' demand and stays.

        Without ``is_demand_known``, the run can't be scaled to a day with other arrivals, so arrivals are an input too.
        """
        log = self._log
        time = log.scenario.time
        for key, week in self._file_weeks.items():
            if key != "solar":  # the sun has no weekdays
                yield week, _DAYS_DIFFERENCE_MAX
        for weekdays in log.site.get("tariff_weekdays", ()):
            yield [hour // 24 in weekdays for hour in range(_WEEK_H)], 0
        schedules: list[object] = [log.power.schedule, log.scenario.fleet.arrivals]
        if site := log.described:
            schedules += (kind.out_of_service for kind in site.charger_kinds)
            if not is_demand_known:
                schedules += site.arrivals, site.vehicles_per_day, site.vehicles_per_h
        for schedule in schedules:
            if isinstance(schedule, dict):
                marked = {times: value + 1 for times, value in schedule.items()}  # 0 is for the times without an entry
                yield self._by_hour(steps_by_time(marked, time.start, WEEK_S, time.zone)), _ROUNDING

    def _stays(self) -> list[set[object]]:
        """Return, for each hour of the week, the stays that begin in the hour and end by ``ready_by`` or a timetable.

        A timetable's stay includes the duty's energy, because fees by session or by time don't grow with the energy.
        """
        log = self._log
        stays: list[set[object]] = [set() for _ in range(_WEEK_H)]
        for back_s, *stay in log.site.get("returns", ()):
            stays[self._hour(back_s)].add(tuple(stay))
        for kind in log.scenario.fleet.classes:
            if kind.ready_by is not None:
                for at_s in range(0, WEEK_S, _HOUR_S):
                    now = self._local(at_s)
                    stays[self._hour(at_s)].add(next_clock_time(kind.ready_by, now, log.scenario.time.zone, 0.5) - now)
        return stays

    def _hours_until_leaving(self, visit: Json) -> int:
        """Return the hours from the midnight before a vehicle's arrival until the vehicle has left."""
        since_midnight_s: float = (self._start_in_week_s + visit["arrival_s"]) % DAY_S
        stay_s: float = visit["unplugged_s"] - visit["arrival_s"]
        return ceil((since_midnight_s + stay_s) / _HOUR_S)

    def _weights(self, demand: Steps, kinds: Sequence[int], stays: Sequence[object] = _NO_STAYS) -> _Week:
        """Return the year's demand divided by the run's demand, for each hour of each kind of day.

        Hours with a demand for which the run has no stand-in are added to ``_missing_hours``.
        """
        in_week = self._by_hour(demand)
        in_run = self._by_hour(demand, self.from_s, self.until_s)
        # A vehicle may arrive just outside the hours in which it is expected, and then gets the mean weight.
        mean = fsum(in_week) / (fsum(in_run) or inf)
        weights = []
        for hour in range(_WEEK_H):
            same_time = range(hour % 24, _WEEK_H, 24)
            alike = [at for at in same_time if kinds[at // 24] == kinds[hour // 24] and stays[at] == stays[hour]]
            played = fsum(in_run[other] for other in alike)
            if in_week[hour] and not played:
                self._missing_hours.append(hour)
            per_week = fsum(in_week[other] for other in alike) / played if played else mean
            weights.append(per_week * YEAR_DAYS / 7)
        return weights

    def _grows_in_proportion(self, demand: Steps) -> bool:
        """Whether a day of the run can stand for a day with more or fewer vehicles.

        Queues, a limit of power, spare solar power and a billed peak don't grow in proportion to the vehicles.
        """
        log = self._log
        busiest_played = max(self._by_hour(demand, self.from_s, self.until_s))
        if not busiest_played:
            return True
        growth = max(self._by_hour(demand)) / busiest_played
        if "solar" in log.curves or (log.demand_charge_per_kw and growth > 1 + _DAYS_DIFFERENCE_MAX):
            return False
        plugged = [visit for visit in log.visits if visit["plugged_s"] is not None]
        stays = [(visit["plugged_s"], visit["unplugged_s"]) for visit in plugged]
        hours = list(pairwise(log.edges(self.from_s, self.until_s, _HOUR_S)))
        busiest_s = max(fsum(max(0, min(end, left) - max(begin, came)) for came, left in stays) for begin, end in hours)
        points_w = log.site["points"].values()
        lowest_limit_w = min((limit_w for _, limit_w in log.limits), default=inf)
        at_full_power = min(len(points_w), lowest_limit_w / max(points_w, default=1))
        return bool(growth * busiest_s / _HOUR_S <= _UTILISATION_MAX * at_full_power)

    def _gaps(self) -> Iterator[str]:
        """Yield a sentence for each thing that the run lacks, beginning with those that need the longest run."""
        for key, file in self._files.items():
            length_s = len(file["values"]) * _HOUR_S
            if length_s >= self.until_s + WEEK_S and self._is_other_season(key):
                reason = f"the file of {key} has other seasons than the run"
                yield self._sentence(reason, file["from_s"], length_s)
        yield from self._gaps_of_peaks()
        if dates_s := self._log.site.get("timetable_s"):
            weeks = ceil((dates_s[1] - dates_s[0]) / WEEK_S)
            yield self._sentence("the timetable covers only a part of the run", dates_s[0], weeks * WEEK_S)
        yield from self._gaps_of_replay()
        if self._missing_hours:
            day, hour = divmod(min(self._missing_hours), 24)
            yield self._sentence(f"no part of the run is known to be like {_WEEKDAYS[day]} at {hour:02}:00", 0, WEEK_S)

    def _gaps_of_peaks(self) -> Iterator[str]:
        """Yield a sentence if the files give a month or year another peak for the demand charge than the run has."""
        log = self._log
        files = {key: file for key, file in self._files.items() if key != "prices" and file.get("peaks")}
        if not log.demand_charge_per_kw or "load" not in files:
            return
        longest = max(files.values(), key=lambda file: len(file["values"]))
        length_s = len(longest["values"]) * _HOUR_S
        if length_s <= self.until_s:
            return
        meter = Meter(log, log.segments, self.from_s)
        played_w = max(meter.bill(meter.others_w).peaks_w.values())
        billed_w = max(meter.bill(meter.grid_w).peaks_w.values())
        # A run that has nearly all months of the files pays on the mean of their peaks, so only the highest is compared.
        is_monthly = log.demand_charge_period == "month" and length_s >= self.until_s + WEEK_S
        periods = ceil(12 * length_s / YEAR_S) if is_monthly else 1
        peaks_w = [0.0] * periods
        for later_s in range(0, length_s, _HOUR_S):
            at_s = longest["from_s"] + later_s
            solar_w = _value_at(files["solar"], "values", at_s) if "solar" in files else 0
            period = later_s * periods // length_s
            peaks_w[period] = max(peaks_w[period], _value_at(files["load"], "peaks", at_s) - solar_w)
        peak_w = max(peaks_w, key=lambda peak_w: abs(peak_w - played_w))
        difference_w = abs(peak_w - played_w)
        changes_bill = difference_w > _SEASONS_DIFFERENCE_MAX * billed_w
        # Another peak of the building may hide what the chargers add to the run's peak.
        changes_margin = min(difference_w, billed_w - played_w) > _HIDDEN_PEAK_MAX * max(meter.chargers_w)
        if changes_bill or changes_margin:
            reason = (
                f"the file of load gives a {log.demand_charge_period} a peak of {peak_w / 1000:.0f} kW "
                f"for the demand charge, and the run has {played_w / 1000:.0f} kW"
            )
            yield self._sentence(reason, longest["from_s"], length_s)

    def _gaps_of_replay(self) -> Iterator[str]:
        """Yield a sentence if recorded sessions lack weekdays of their file, or leave a part of the run empty."""
        replay = self._log.scenario.fleet.replay
        arrivals_s = [visit["arrival_s"] for visit in self._log.visits if not visit.get("own")]
        if replay is None or not arrivals_s:
            return
        first_s = min(arrivals_s) // DAY_S * DAY_S
        recorded_s = (max(arrivals_s) // DAY_S + 1) * DAY_S - first_s
        pauses_s = [after - before for before, after in pairwise(sorted(arrivals_s))]
        usual_idle_s = max(_IDLE_S_MAX, _SEASONS_DIFFERENCE_MAX * self.until_s, *pauses_s)
        has_empty_part = self.until_s - recorded_s > usual_idle_s
        is_short = recorded_s < WEEK_S if has_empty_part else self.until_s - self.from_s < WEEK_S
        if is_short and (replay.from_ or replay.to):
            to = self._local(first_s + WEEK_S).isoformat()
            yield self._sentence(
                f"the replay lacks weekdays, and needs fleet.replay.to set to {to} too", first_s, WEEK_S
            )
        elif has_empty_part:
            yield self._sentence("the recorded sessions cover only a part of the run", first_s, recorded_s)

    def _sentence(self, reason: str, from_s: float, length_s: float) -> str:
        files = ", with files that cover this time" if self._files else ""
        return (
            f"{self._log.name} has no figures per year, because {reason}: simulate time.start: "
            f"{self._local(from_s):%Y-%m-%d %H:%M} and time.duration_s: {min(length_s, YEAR_S):.0f}{files}."
        )

    def _is_other_season(self, key: str) -> bool:
        """Whether the run's mean day differs from the mean of the same weekdays in the whole file.

        A battery's saving in a mean week isn't the mean of its savings, so with a battery no week of the file may differ.
        """
        file = self._files[key]
        periods = [(0, file["in_run"])]
        if self._log.power.storage is not None and self.until_s < YEAR_S - WEEK_S:
            starts = range(0, len(file["values"]) - _WEEK_H + 1, _WEEK_H)
            periods += [(file["from_s"] + at * _HOUR_S, file["values"][at : at + _WEEK_H]) for at in starts]
        return any(self._is_unusual(key, from_s, values) for from_s, values in periods)

    def _is_unusual(self, key: str, from_s: float, values: Iterable[float]) -> bool:
        played = [0.0] * 24
        usual = [0.0] * 24
        for hour, value in self._by_clock(from_s, values):
            played[hour % 24] += value
            usual[hour % 24] += self._file_weeks[key][hour]
        return not _are_alike(played, usual, _SEASONS_DIFFERENCE_MAX)

    def _mean_week(self, file: Json) -> _Week:
        by_hour = defaultdict(list)
        for hour, value in self._by_clock(file["from_s"], file["values"]):
            by_hour[hour].append(value)
        return [fmean(by_hour[hour] or [nan]) for hour in range(_WEEK_H)]

    def _by_clock(self, from_s: float, values: Iterable[float]) -> Iterator[tuple[int, float]]:
        """Yield hourly values, each with its hour of the week by the site's clocks."""
        for later, value in enumerate(values):
            local = self._local(from_s + later * _HOUR_S)
            yield 24 * local.weekday() + local.hour, value

    def _by_hour(self, rates: Steps, from_s: float = 0.0, until_s: float = WEEK_S) -> _Week:
        """Return the sum of rates per second in each hour of the week."""
        edges = [from_s, *self._log.edges(from_s, until_s, _HOUR_S)[1:-1], until_s]
        sums = [0.0] * _WEEK_H
        for (begin_s, end_s), (_, mean, _) in zip(pairwise(edges), levels(rates, edges), strict=True):
            sums[self._hour(begin_s)] += mean * (end_s - begin_s)
        return sums

    def _hour(self, at_s: float) -> int:
        """Return the hour of the week, without changes of the clocks, so that seven days have each hour once."""
        return int((self._start_in_week_s + at_s) // _HOUR_S) % _WEEK_H

    def _local(self, at_s: float) -> datetime:
        return datetime.fromtimestamp(self._log.start_ms / 1000 + at_s, self._log.scenario.time.zone)


def year_of(log: SiteLog, from_s: float = 0.0, until_s: float | None = None) -> Year:
    """Return a site's year. The warm-up before ``from_s`` is left out, unless the year needs its hours."""
    until_s = until_s or log.scenario.time.duration_s
    if 0 < from_s < until_s and not (year := Year(log, from_s, until_s)).gap:
        return year
    return Year(log, 0.0, until_s)


def _demands(log: SiteLog, until_s: float) -> tuple[Steps, Steps]:
    """Return the expected demand per second of a site's visitors, and of its own vehicles.

    Vehicles of the whole fleet and recorded sessions have no weekly pattern in the scenario, and count by time.
    """
    time = log.scenario.time
    fleet = log.scenario.fleet
    site = log.described
    visitors = _ALWAYS
    if site is not None and fleet.replay is None and not fleet.mean_vehicles(time.duration_s):
        visitors = site.arrival_rates(time.start, until_s, time.zone)
    returning_wh: dict[float, float] = defaultdict(float)
    for back_s, energy_wh, *_ in log.site.get("returns", ()):
        returning_wh[back_s] += energy_wh
    returns = [(back_s, back_s, returning_wh[back_s]) for back_s in sorted(returning_wh)]
    if site is not None and site.own_vehicles is not None:
        returns += [
            (begin_s, end_s, 1) for _, begin_s, end_s in site.own_vehicles.periods(time.start, until_s, time.zone)
        ]
    own = [(-inf, 0.0)]
    for begin_s, end_s, amount in returns:
        length_s = max(1, end_s - begin_s)
        own += [(begin_s, amount / length_s), (begin_s + length_s, 0.0)]
    return visitors, own


def _is_satisfied(visit: Json) -> bool:
    return is_satisfied(fsum(segment[4] for segment in visit["segments"]), visit["wanted_wh"])


def _value_at(file: Json, member: str, at_s: float) -> float:
    """Return one of a file's hourly values. Outside of the file, the values repeat."""
    hour = round((at_s - file["from_s"]) / _HOUR_S)
    return float(file[member][hour % len(file[member])])


def _battery_serves_vehicles(log: SiteLog) -> bool:
    """Whether a battery's saving depends on the vehicles: the building can't take all its power, and vehicles matter."""
    battery = log.power.storage
    if battery is None or log.others_range_w()[0] >= battery.max_power_w:
        return False
    ((_, building_w, _),) = levels(log.curves.get("load", [(0, 0)]), [0, log.end_s])
    charged_wh = fsum(segment[4] for segment in log.segments)
    return charged_wh >= _DAYS_DIFFERENCE_MAX * building_w * log.end_s / _HOUR_S


def _kinds_of_days(inputs: Sequence[_Input], hours: int = 24) -> list[int]:
    """Return, for each weekday, the first weekday with the same inputs in the ``hours`` from its midnight on."""
    days = [[(week * 2)[24 * day :][: min(hours, _WEEK_H)] for week, _ in inputs] for day in range(7)]
    shares = [share for _, share in inputs]
    kinds: list[int] = []
    for day in range(7):
        alike = (kind for kind in kinds if all(map(_are_alike, days[day], days[kind], shares, strict=False)))
        kinds.append(next(alike, day))
    return kinds


def _are_alike(hours: Sequence[float], others: Sequence[float], share: float) -> bool:
    """Whether two days differ by at most a share, hour by hour. A day with an unknown hour is like no other."""
    difference = fsum(abs(value - other) for value, other in zip(hours, others, strict=True))
    return difference <= share * fsum(map(abs, others))


def seasonal_inputs(scenario: Scenario, power: Power | None) -> list[str]:
    """Return the names of the inputs from files that stand for all seasons in yearly figures, although the run is
    shorter.
    """
    if power is None or scenario.time.duration_s >= YEAR_S:
        return []
    return [_SEASONAL[key] for key, _ in power.files() if key in _SEASONAL]
