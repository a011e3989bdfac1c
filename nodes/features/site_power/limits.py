"""A site's limits as the schedulers take them: a row of watts for each limit, and how the rows change over time.

The module is pure. Times are seconds since 1970. Only the rows of the grid connection change: they hold the lowest
limit in force, minus the building's load, which is what is left for the charging points.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from math import floor, inf
from zoneinfo import ZoneInfo

from nodes.domain.sites.site import CurveStep, GridLimit, MeterValue, Phase, ScheduledLimit, Site, Weekday

_DAY_S = 86_400
_WEEK_S = 7 * _DAY_S
_FIRST_MONDAY_S = 4 * _DAY_S  # 1970 began on a Thursday
_PHASES = tuple(Phase)
_WEEKDAYS = tuple(Weekday)

Watts = tuple[float, ...]
Loads = tuple[tuple[int, float], ...]


@dataclass(frozen=True, slots=True)
class Row:
    """One limit of a site."""

    circuit: str | None
    """The circuit's name. None: the grid connection."""
    phase: Phase | None
    """The phase that is limited. None: all phases together."""
    rated_w: float
    """The fixed limit. On a phase, amperes times the site's voltage."""


@dataclass(frozen=True, slots=True)
class _Stretch:
    """The rows of the grid connection in a part of the week."""

    scheduled_w: Watts
    load_w: Watts
    solar_w: Watts


class SiteLimits:
    """The limits of a site. Create a new instance when the site changes; ``rows`` changes only with the definition.

    Row 0 is always the grid connection in watts. The connection's phases follow if it has ``limit_a``, then the
    circuits. The methods' argument ``meter`` is the last value that was pushed, of any age.
    """

    def __init__(self, site: Site) -> None:
        self.site = site
        total_w = min(_watts(site.limit_w), len(_PHASES) * _watts(site.limit_a, site.voltage_v))
        rows = list(self._rows_of(None, total_w, site.limit_a))
        self._connection_rows = len(rows)
        for circuit in site.circuits:
            rows += self._rows_of(circuit.name, circuit.limit_w, circuit.limit_a)
        self.rows = tuple(rows)
        self._circuits_w = tuple(row.rated_w for row in rows[self._connection_rows :])
        self._parents = {circuit.name: circuit.parent for circuit in site.circuits}
        self.points = {point.point_id: point for point in site.points}
        self._loads: dict[tuple[str | None, tuple[Phase, ...]], Loads] = {}
        self._firm_w: dict[GridLimit, Watts] = {}
        self._starts, self._week = self._weekly()
        try:
            self._zone = ZoneInfo(site.time_zone) if site.time_zone else UTC
        except LookupError, OSError:  # stored on a machine that knew it: the worst hour of the week holds always
            scheduled_w = _lowest(stretch.scheduled_w for stretch in self._week)
            load_w = max(stretch.load_w for stretch in self._week)
            self._zone = UTC
            self._starts = [0]
            self._week = [_Stretch(scheduled_w, load_w, self._spread(0.0))]
        self._lowest_w = _lowest(self._left(stretch, (), None, is_firm=True) for stretch in self._week)

    def loads(self, point_id: str, pins: int | None = None) -> Loads:
        """Return the rows that a car at the point loads, each with its watts there per watt of the car.

        ``pins``: how many of the point's phases the car uses, from the first pin on; all by default.
        """
        point = self.points[point_id]
        circuit, phases = wiring = point.circuit, point.phases[:pins]
        if wiring not in self._loads:
            path = {circuit}
            while circuit is not None:
                circuit = self._parents[circuit]
                path.add(circuit)
            self._loads[wiring] = tuple(
                (index, 1.0 if row.phase is None else 1 / len(phases))
                for index, row in enumerate(self.rows)
                if row.circuit in path and (row.phase is None or row.phase in phases)
            )
        return self._loads[wiring]

    def at(self, time_s: float, meter: MeterValue | None = None) -> Watts:
        """Return the power available to the points in each row of limits, at the time ``time_s``."""
        return self._connection_at(time_s, meter, is_firm=False) + self._circuits_w

    def firm_from(self, time_s: float, meter: MeterValue | None = None) -> Watts:
        """Return what the points may take at all times from ``time_s`` on, without sun or further meter values."""
        found = [self._lowest_w, self._connection_at(time_s, meter, is_firm=True)]
        found += (self._firm_under(limit, time_s) for limit in self.site.grid_limits if time_s < limit.end_ms / 1000)
        return _lowest(found) + self._circuits_w

    def lowest(self, time_s: float, until_s: float, meter: MeterValue | None = None) -> Watts:
        """Return the lowest of ``at`` in each row from ``time_s`` until before ``until_s``; for ``inf``, ``firm_from``."""
        if until_s == inf:
            return self.firm_from(time_s, meter)
        return _lowest([self.at(time_s, meter), *(limits_w for _, limits_w in self.ahead(time_s, until_s, meter))])

    def next_change_s(self, time_s: float, meter: MeterValue | None = None) -> float:
        """Return the first later time at which ``at`` may differ; ``inf`` if it never does."""
        times_s = [self._next_stretch_s(time_s), self._stale_s(meter)]
        times_s += (ms / 1000 for limit in self.site.grid_limits for ms in (limit.start_ms, limit.end_ms))
        return min((candidate_s for candidate_s in times_s if candidate_s > time_s), default=inf)

    def ahead(self, time_s: float, until_s: float, meter: MeterValue | None = None) -> list[tuple[float, Watts]]:
        """Return the changes of the limits after ``time_s`` and before the finite ``until_s``.

        Each change is a pair of a time and the new limits.
        """
        changes = []
        last_w = self.at(time_s, meter)
        while (time_s := self.next_change_s(time_s, meter)) < until_s:
            if (limits_w := self.at(time_s, meter)) != last_w:
                changes.append((time_s, limits_w))
                last_w = limits_w
        return changes

    def reason(self, time_s: float, meter: MeterValue | None = None) -> str:
        """Return the cause of the connection's limit at the time ``time_s``.

        The causes are ``connection``, ``grid_limit``, ``schedule``, ``meter``, ``meter_stale``, ``load`` and ``solar``.
        """
        stretch = self._stretch_at(time_s)
        rated_w = self._on_connection(self.site.limit_w, self.site.limit_a)
        grid_w = self._grid_at(time_s)
        if _lowest([stretch.scheduled_w, *grid_w]) != stretch.scheduled_w:
            return "grid_limit"
        if self.site.meter is not None and time_s >= self._stale_s(meter):
            return "meter_stale"
        if stretch.scheduled_w != rated_w:
            return "schedule"
        if self.site.meter is not None:
            return "meter"
        if stretch.load_w != stretch.solar_w:
            return "load" if stretch.load_w > stretch.solar_w else "solar"
        return "connection"

    def _rows_of(self, circuit: str | None, limit_w: float | None, limit_a: float | None) -> Iterator[Row]:
        if limit_w is not None:
            yield Row(circuit, None, float(limit_w))
        if limit_a is not None:
            yield from (Row(circuit, phase, float(limit_a * self.site.voltage_v)) for phase in _PHASES)

    def _on_connection(self, limit_w: float | None, limit_a: float | None) -> Watts:
        """Return a limit in the rows of the grid connection."""
        phase_w = _watts(limit_a, self.site.voltage_v)
        total_w = min(_watts(limit_w), len(_PHASES) * phase_w)
        return (total_w, phase_w, phase_w, phase_w)[: self._connection_rows]

    def _spread(self, power_w: float) -> Watts:
        """Return a balanced load in the rows of the grid connection."""
        return (power_w, *[power_w / len(_PHASES)] * (self._connection_rows - 1))

    def _connection_at(self, time_s: float, meter: MeterValue | None, *, is_firm: bool) -> Watts:
        fresh = meter if time_s < self._stale_s(meter) else None
        return self._left(self._stretch_at(time_s), self._grid_at(time_s), fresh, is_firm=is_firm)

    def _left(self, stretch: _Stretch, grid_w: Iterable[Watts], fresh: MeterValue | None, *, is_firm: bool) -> Watts:
        """Return what is left for the points. A fresh meter value replaces both curves."""
        limits_w = _lowest([stretch.scheduled_w, *grid_w])
        meter = self.site.meter
        if fresh is not None:
            others_w = self._spread(fresh.power_w)
            if fresh.currents_a is not None:
                phases_w = (current_a * self.site.voltage_v for current_a in fresh.currents_a)
                others_w = (fresh.power_w, *phases_w)[: self._connection_rows]
        elif is_firm or meter is not None:
            others_w = stretch.load_w
        else:
            others_w = tuple(load_w - solar_w for load_w, solar_w in zip(stretch.load_w, stretch.solar_w, strict=True))
        left_w = tuple(max(0.0, limit_w - other_w) for limit_w, other_w in zip(limits_w, others_w, strict=True))
        if meter is None or fresh is not None:
            return left_w
        return _lowest([left_w, self._on_connection(meter.firm_limit_w, meter.firm_limit_a)])

    def _firm_under(self, limit: GridLimit, time_s: float) -> Watts:
        """Return the least power that a grid limit leaves between ``time_s`` and its end, which must be later."""
        start_s = max(time_s, limit.start_ms / 1000)
        end_s = limit.end_ms / 1000
        is_long = end_s - start_s >= 2 * _WEEK_S  # then it meets every hour of the week, also if clocks change
        is_as_a_whole = is_long or time_s <= limit.start_ms / 1000
        if is_as_a_whole and limit in self._firm_w:
            return self._firm_w[limit]
        stretches = self._week if is_long else []
        while not is_long and start_s < end_s:
            stretches.append(self._stretch_at(start_s))
            start_s = self._next_stretch_s(start_s)
        grid_w = [self._on_connection(limit.limit_w, limit.limit_a)]
        firm_w = _lowest(self._left(stretch, grid_w, None, is_firm=True) for stretch in stretches)
        if is_as_a_whole:
            self._firm_w[limit] = firm_w
        return firm_w

    def _grid_at(self, time_s: float) -> list[Watts]:
        in_force = (
            grid_limit
            for grid_limit in self.site.grid_limits
            if grid_limit.start_ms / 1000 <= time_s < grid_limit.end_ms / 1000
        )
        return [self._on_connection(limit.limit_w, limit.limit_a) for limit in in_force]

    def _stale_s(self, meter: MeterValue | None) -> float:
        """Return the time from which a meter value is stale."""
        return -inf if meter is None or self.site.meter is None else meter.at_ms / 1000 + self.site.meter.max_age_s

    def _weekly(self) -> tuple[list[int], list[_Stretch]]:
        """Return the stretches of a week, and the second of the week at which each starts. The first starts at 0."""
        site = self.site
        windows = [
            (start_s, _duration_s(limit), self._on_connection(limit.limit_w, limit.limit_a))
            for limit in site.schedule
            for start_s in week_seconds(limit)
        ]
        load = _steps(site.load)
        solar = _steps(site.solar)
        edges = {edge % _WEEK_S for start_s, length_s, _ in windows for edge in (start_s, start_s + length_s)}
        starts = sorted({0, *edges, *(start_s for start_s, _ in load + solar)})
        rated_w = self._on_connection(site.limit_w, site.limit_a)
        week = []
        for second in starts:
            in_force = (limit_w for start_s, length_s, limit_w in windows if (second - start_s) % _WEEK_S < length_s)
            load_w, solar_w = (self._spread(_power_at(steps, second)) for steps in (load, solar))
            week.append(_Stretch(_lowest([rated_w, *in_force]), load_w, solar_w))
        return starts, week

    def _stretch_at(self, time_s: float) -> _Stretch:
        if len(self._week) == 1:
            return self._week[0]
        return self._week[bisect_right(self._starts, self._week_second(floor(time_s))) - 1]

    def _next_stretch_s(self, time_s: float) -> float:
        """Return when the next stretch starts, or the site's clocks change if that is earlier."""
        if len(self._week) == 1:
            return inf
        now_s = floor(time_s)
        second = self._week_second(now_s)
        following = bisect_right(self._starts, second)
        wait_s = (self._starts[following] if following < len(self._starts) else _WEEK_S) - second
        offset_s = self._offset_s(now_s)
        if self._offset_s(now_s + wait_s) != offset_s:
            wait_s = bisect_right(range(wait_s), False, key=lambda later: self._offset_s(now_s + later) != offset_s)
        return now_s + wait_s

    def _week_second(self, time_s: int) -> int:
        """Return the seconds since Monday 00:00 that the site's clocks show."""
        return (time_s + self._offset_s(time_s) - _FIRST_MONDAY_S) % _WEEK_S

    def _offset_s(self, time_s: int) -> int:
        offset = datetime.fromtimestamp(time_s, self._zone).utcoffset()
        return int(offset.total_seconds()) if offset else 0


def week_seconds(entry: ScheduledLimit | CurveStep) -> list[int]:
    """Return the seconds since Monday 00:00 at which an entry starts."""
    return [(_WEEKDAYS.index(day) * _DAY_S + _day_second(entry.start)) % _WEEK_S for day in entry.days]


def _day_second(time_of_day: str) -> int:
    hours, minutes = time_of_day.split(":")
    return int(hours) * 3_600 + int(minutes) * 60


def _duration_s(limit: ScheduledLimit) -> int:
    return (_day_second(limit.end) - _day_second(limit.start)) % _DAY_S or _DAY_S


def _steps(curve: Iterable[CurveStep]) -> list[tuple[int, float]]:
    return sorted((start_s, float(step.power_w)) for step in curve for start_s in week_seconds(step))


def _power_at(steps: list[tuple[int, float]], second: int) -> float:
    """Return a curve's power at a second of the week. Before the week's first step, the last step holds."""
    return steps[bisect_right(steps, (second, inf)) - 1][1] if steps else 0.0


def _watts(limit: float | None, factor: float = 1.0) -> float:
    return inf if limit is None else float(limit * factor)


def _lowest(limits_w: Iterable[Watts]) -> Watts:
    return tuple(map(min, zip(*limits_w, strict=True)))
