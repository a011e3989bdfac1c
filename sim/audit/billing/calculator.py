"""The audit's own calculator of tariffs, written from the rules in docs/reference/pricing_rules.md.

Nodes make one period for each price. This calculator cuts a charge on a fixed grid, whether a price changes there or
not, and down to single seconds where a tier of energy ends. Every slice is priced separately.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from fractions import Fraction
from itertools import groupby, pairwise
from math import ceil, floor, gcd
from typing import NamedTuple
from zoneinfo import ZoneInfo

from sim.records.history import Json

Interval = tuple[int, int]

_GRID_S = 900
"""Spacing of the time grid. Offsets of time zones, and so midnights and clock changes, are multiples of the spacing."""
_RENEWING_WH = 100
"""Energy above which charging renews the grace period."""
_DAY_S = 86_400
_DAYS = ("MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY", "SUNDAY")
_DIGITS = {
    **dict.fromkeys("BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF".split(), 0),  # noqa: SIM905 - shorter
    **dict.fromkeys(("BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"), 3),
}
"""Decimals of the currencies that don't have two (ISO 4217)."""
_TIME_OF = {"charging": "TIME", "idle": "PARKING_TIME", "reserved": "TIME", "expired": "TIME"}
"""The dimension that prices the time in each state. Paused time and the grace period are free."""
_RESERVATION_OF = {"reserved": ("RESERVATION",), "expired": ("RESERVATION_EXPIRES", "RESERVATION")}
_PER_PRICE = {"FLAT": 1, "ENERGY": 1000, "TIME": 3600, "PARKING_TIME": 3600}


def minor_digits(currency: str) -> int:
    """Return how many decimals a currency has."""
    return _DIGITS.get(currency, 2)


class Usage(NamedTuple):
    """The time and energy that a driver has used, as input for pricing. Times are milliseconds."""

    start_ms: int
    end_ms: int
    curve: Sequence[tuple[int, int]] = ()
    """Times and watt-hours since the start."""
    idle: Sequence[Interval] = ()
    paused: Sequence[Interval] = ()
    reserved: tuple[int, int, bool] | None = None
    """The reserved time: start, end, and whether the reservation expired."""
    currents: Sequence[tuple[int, float]] = ()
    has_session: bool = True
    skipped: Sequence[Interval] = ()
    """The times that a clock has skipped, and that count towards no duration."""


class Slice(NamedTuple):
    """A time interval that is priced by the conditions at its beginning."""

    start_s: int
    duration_s: int
    state: str
    """``reserved``, ``expired``, ``charging``, ``paused``, ``skipped``, ``grace`` or ``idle``."""
    energy_wh: int | Fraction = 0
    power_w: float | Fraction | None = None
    current_a: float | Fraction | None = None


def exact(number: object) -> Fraction:
    """Return a number of a JSON document as it was written."""
    return Fraction(str(number))


def rounded(amount: Fraction) -> int:
    """Round half away from zero."""
    whole = floor(abs(amount) + Fraction(1, 2))
    return whole if amount >= 0 else -whole


class Meter:
    """The energy of a session at any second: linear in charging time between two readings."""

    def __init__(self, usage: Usage) -> None:
        self._start_s = usage.start_ms // 1000
        self._end_s = max(usage.start_ms, usage.end_ms) // 1000
        self._stops = merged([*usage.idle, *usage.paused])
        self.times_ms = [usage.start_ms]
        self._energies_wh = [0]
        for at_ms, energy_wh in usage.curve:
            self.times_ms.append(max(self.times_ms[-1], min(at_ms, usage.end_ms)))
            self._energies_wh.append(max(0, energy_wh))
        for number in reversed(range(len(usage.curve))):
            self._energies_wh[number] = min(self._energies_wh[number : number + 2])
        self.total_wh = self._energies_wh[-1]

    def energy_wh(self, at_s: int) -> int:
        """Return the energy until a second."""
        if at_s <= self._start_s:
            return 0
        following = bisect_right(self.times_ms, at_s * 1000)
        if at_s >= self._end_s or following == len(self.times_ms):
            return self.total_wh
        from_ms, until_ms = self.times_ms[following - 1 : following + 1]
        first_wh, last_wh = self._energies_wh[following - 1 : following + 1]
        part_ms = self._charging_ms(from_ms, at_s * 1000)
        whole_ms = self._charging_ms(from_ms, until_ms)
        if not whole_ms:
            part_ms = at_s * 1000 - from_ms
            whole_ms = until_ms - from_ms
        return first_wh + (last_wh - first_wh) * part_ms // whole_ms

    def power_w(self, at_s: int) -> int:
        """Return the mean power while charging between the readings around a second."""
        following = bisect_right(self.times_ms, at_s * 1000 + 999)
        if following == len(self.times_ms):
            return 0
        charging_ms = self._charging_ms(*self.times_ms[following - 1 : following + 1])
        rise_wh = self._energies_wh[following] - self._energies_wh[following - 1]
        return rise_wh * 3_600_000 // charging_ms if charging_ms else 0

    def _charging_ms(self, from_ms: int, until_ms: int) -> int:
        return until_ms - from_ms - overlap(self._stops, from_ms, until_ms)


def merged(intervals: Iterable[Interval]) -> list[Interval]:
    """Return the union of the intervals, as sorted, non-empty intervals that don't touch."""
    found: list[Interval] = []
    for begin, end in sorted(interval for interval in intervals if interval[0] < interval[1]):
        if found and begin <= found[-1][1]:
            found[-1] = found[-1][0], max(end, found[-1][1])
        else:
            found.append((begin, end))
    return found


def overlap(intervals: Iterable[Interval], begin: int, end: int) -> int:
    """Return the length of the overlap between ``[begin, end)`` and the intervals, which must be disjoint."""
    return sum(max(0, min(end, last) - max(begin, first)) for first, last in intervals)


class Calculator:
    """Computes prices under one tariff, in one time zone. The tariff is as nodes store it: OCPI 2.3.0 with ``idle``."""

    def __init__(self, tariff: Json, zone: str | None) -> None:
        self._tariff = tariff
        self._zone = ZoneInfo(zone or "UTC")
        self._elements: list[tuple[Json, list[Json]]] = [
            (_restrictions(element.get("restrictions") or {}), element["price_components"])
            for element in tariff["elements"]
        ]
        self._grace_s = rounded(60 * exact((tariff.get("idle") or {}).get("after_min", 0)))
        self._grid_s = gcd(_GRID_S, *self._bounds("start_time", "end_time"))
        self._tiers_wh = self._bounds("min_kwh", "max_kwh")

    def _bounds(self, *names: str) -> list[int]:
        return sorted({ceil(found[name]) for found, _ in self._elements for name in names if name in found})

    def slices(self, usage: Usage) -> Iterator[Slice]:
        """Cut the usage into slices so short that no price changes within a slice."""
        if usage.reserved is not None:
            from_s = usage.reserved[0] // 1000
            until_s = usage.reserved[1] // 1000
            state = "expired" if usage.reserved[2] else "reserved"
            for begin_s, end_s in self._cut(from_s, until_s, ()):
                yield Slice(begin_s, end_s - begin_s, state)
        if usage.has_session:
            yield from self._session_slices(usage)

    def _cut(
        self, from_s: int, until_s: int, marks_s: Iterable[int], skipped: Sequence[Interval] = ()
    ) -> list[Interval]:
        grid_s = [at_s for a, b in skipped for at_s in self._grid(a, min(b, a + 7 * _DAY_S))]
        durations_s: list[int] = []
        for (_, begin_s), (end_s, _) in pairwise([(0, from_s), *skipped, (until_s, 0)]):
            grid_s += begin_s, end_s, *self._grid(begin_s, end_s)
            origin_s = from_s + overlap(skipped, from_s, begin_s)
            reached_s = (origin_s + duration_s for duration_s in self._bounds("min_duration", "max_duration"))
            durations_s += (at_s for at_s in reached_s if begin_s < at_s < end_s)
        inner_s = sorted({cut_s for cut_s in (*grid_s, *durations_s, *marks_s) if from_s < cut_s < until_s})
        return list(pairwise([from_s, *inner_s, max(from_s, until_s)]))

    def _grid(self, begin_s: int, end_s: int) -> range:
        return range(begin_s - begin_s % self._grid_s, end_s, self._grid_s)[1:]

    def _session_slices(self, usage: Usage) -> Iterator[Slice]:
        meter = Meter(usage)
        stops = usage.idle, usage.paused, usage.skipped
        idle, paused, skipped = ([(a // 1000, b // 1000) for a, b in intervals] for intervals in stops)
        marks_s = [edge for interval in (*idle, *paused, *skipped) for edge in interval]
        start_s = usage.start_ms // 1000
        edges_s = sorted({start_s, *(mark_s for mark_s in marks_s if mark_s > start_s)})
        unpaused = [span for span in pairwise(edges_s) if not overlap([*paused, *skipped], *span)]
        free = list(self._grace_times(meter, unpaused, idle))
        marks_s += [until_s for _, until_s in free]
        # After a skipped week, prices don't follow the clock, so a needless cut would change the energy's price.
        marks_s = [mark_s for mark_s in marks_s if not overlap(skipped, mark_s, mark_s + 1)]
        if skipped or self._bounds("min_power", "max_power"):
            marks_s += [at_ms // 1000 for at_ms in meter.times_ms]
        if self._bounds("min_current", "max_current"):
            marks_s += [at_ms // 1000 for at_ms, _ in usage.currents]
        for from_s, until_s in self._cut(start_s, usage.end_ms // 1000, marks_s, skipped):
            currents = [amperes for at_ms, amperes in usage.currents if at_ms // 1000 <= from_s]
            current_a = currents[-1] if currents else next((amperes for _, amperes in usage.currents), None)
            state = "paused" if overlap(paused, from_s, until_s) else "charging"
            if overlap(skipped, from_s, until_s):
                state = "skipped"
            if state == "charging" and overlap(idle, from_s, until_s):
                state = "grace" if overlap(free, from_s, until_s) else "idle"
            flow = (meter.power_w(from_s), current_a) if state in ("charging", "skipped") else (0, current_a and 0)
            for start_s, duration_s, energy_wh in self._by_tiers(meter, from_s, until_s):
                yield Slice(start_s, duration_s, state, energy_wh, *flow)

    def _grace_times(self, meter: Meter, unpaused: list[Interval], idle: list[Interval]) -> Iterator[Interval]:
        """Yield the free idle times. In each ``unpaused`` interval, the vehicle either charges or is idle."""
        left_s = self._grace_s
        for is_idle, spans in groupby(unpaused, lambda span: overlap(idle, *span) > 0):
            if is_idle:
                for from_s, until_s in spans:
                    yield from_s, min(until_s, from_s + left_s)
                    left_s = max(0, left_s - (until_s - from_s))
            elif sum(meter.energy_wh(b) - meter.energy_wh(a) for a, b in spans) > _RENEWING_WH:
                left_s = self._grace_s

    def _by_tiers(self, meter: Meter, from_s: int, until_s: int) -> Iterator[tuple[int, int, int]]:
        """Yield start, duration and energy of the parts of a time, each within one tier."""
        first_wh = meter.energy_wh(from_s)
        last_wh = meter.energy_wh(until_s) if until_s > from_s else meter.total_wh
        for tier_wh in [tier_wh for tier_wh in self._tiers_wh if first_wh < tier_wh <= last_wh]:
            reached_s = from_s + bisect_left(range(from_s, until_s), tier_wh, key=meter.energy_wh)
            if meter.energy_wh(reached_s) > tier_wh:
                reached_s = max(from_s, reached_s - 1)
            if (reached_s, tier_wh) != (until_s, last_wh):
                yield from_s, reached_s - from_s, tier_wh - first_wh
                from_s = reached_s
                first_wh = tier_wh
        yield from_s, until_s - from_s, last_wh - first_wh

    def totals_minor(self, slices: Iterable[Slice]) -> tuple[int, int]:
        """Return the net and the gross total."""
        used: dict[tuple[bool, str], list[tuple[Json, int | Fraction]]] = defaultdict(list)
        began_s: dict[bool, int] = {}
        energy_wh: int | Fraction = 0
        stepped_time = "TIME"
        for part in slices:
            is_reserved = part.state in _RESERVATION_OF
            facts = self._facts(part, part.start_s - began_s.setdefault(is_reserved, part.start_s), energy_wh)
            volumes = {"FLAT": int(not used[is_reserved, "FLAT"]), "ENERGY": part.energy_wh}
            if part.state in _TIME_OF:
                volumes[_TIME_OF[part.state]] = part.duration_s
            for dimension, volume in volumes.items():
                if volume and (component := self._component(dimension, part.state, facts)) is not None:
                    used[is_reserved, dimension].append((component, volume))
            if part.state in ("grace", "idle") and part.duration_s and self._component("PARKING_TIME", "idle", facts):
                stepped_time = "PARKING_TIME"
            energy_wh += part.energy_wh
            began_s[is_reserved] += part.duration_s if part.state == "skipped" else 0
        stepped = (False, "ENERGY"), (True, "TIME"), (False, stepped_time)
        for parts in filter(None, map(used.get, stepped)):
            if step := parts[-1][0].get("step_size"):
                parts.append((parts[-1][0], -sum(volume for _, volume in parts) % step))
        net = gross = Fraction(0)
        idle_fee = sum(exact(component["price"]) * volume / 3600 for component, volume in used[False, "PARKING_TIME"])
        most = exact((self._tariff.get("idle") or {}).get("max", idle_fee))
        for (_, dimension), parts in used.items():
            for component, volume in parts:
                amount = exact(component["price"]) * volume / _PER_PRICE[dimension]
                factor = self._factor(component)
                amount *= most / idle_fee if dimension == "PARKING_TIME" and idle_fee > most else 1
                amount /= factor if self._tariff.get("tax_included") == "YES" else 1
                net = net + amount
                gross = gross + amount * factor
        if False in began_s:
            net, gross = self._limited(net, gross, "min_price")
        net, gross = self._limited(net, gross, "max_price")
        minor = 10 ** minor_digits(self._tariff["currency"])
        return rounded(net * minor), rounded(gross * minor)

    def _facts(self, part: Slice, duration_s: int, energy_wh: int | Fraction) -> Json:
        """Return the values that restrictions are compared with, by restriction name without ``min_`` and ``max_``."""
        local = datetime.fromtimestamp(part.start_s, self._zone)
        return {
            "time": local.hour * 3600 + local.minute * 60 + local.second,
            "date": local.date().isoformat(),
            "day": _DAYS[local.weekday()],
            "duration": duration_s,
            "kwh": energy_wh,
            "power": part.power_w,
            "current": part.current_a,
        }

    def _component(self, dimension: str, state: str, facts: Json) -> Json | None:
        for reservation in _RESERVATION_OF.get(state, (None,)):
            for restrictions, components in self._elements:
                component = next((component for component in components if component["type"] == dimension), None)
                if component and restrictions.get("reservation") == reservation and _hold(restrictions, facts):
                    return component
        return None

    def _factor(self, component: Json) -> Fraction:
        """Return gross divided by net."""
        taxes = (component.get("taxes") or {}).values()
        if of_gross := sum(exact(tax["percent"]) for tax in taxes if isinstance(tax, dict)):
            return (100 + sum(exact(tax) for tax in taxes if not isinstance(tax, dict))) / Fraction(100 - of_gross)
        return 1 + exact(0 if self._tariff.get("tax_included") == "N/A" else component.get("vat") or 0) / 100

    def _limited(self, net: Fraction, gross: Fraction, name: str) -> tuple[Fraction, Fraction]:
        if not (limit := self._tariff.get(name)):
            return net, gross
        bound = max if name == "min_price" else min
        has_net = not limit.get("gross_only")
        has_gross = limit.get("after_taxes") is not None
        new_net = bound(net, exact(limit["before_taxes"])) if has_net else net
        new_gross = bound(gross, exact(limit["after_taxes"])) if has_gross else gross
        factors = {self._factor(component) for _, components in self._elements for component in components}
        factor = gross / net if net and gross else factors.pop() if len(factors) == 1 else Fraction(1)
        if not has_gross and new_net != net:
            new_gross = new_net * factor
        if not has_net and new_gross != gross:
            new_net = new_gross / factor
        return (new_gross if 0 <= new_gross < new_net else new_net), new_gross


def _restrictions(written: Json) -> Json:
    """Return restrictions in seconds, watt-hours and watts."""
    found = {name: value for name, value in written.items() if value not in (None, [])}
    for name, value in found.items():
        if name.endswith("_time"):
            found[name] = int(value[:2]) * 3600 + int(value[3:5]) * 60
        elif name.endswith("_kwh"):
            found[name] = ceil(exact(value) * 1000)
        elif name.startswith(("min_", "max_")):
            found[name] = exact(value) * (1000 if name.endswith("_power") else 1)
    return found


def _hold(restrictions: Json, facts: Json) -> bool:
    begin_s = restrictions.get("start_time", 0)
    end_s = restrictions.get("end_time") or _DAY_S
    is_in_hours = begin_s <= facts["time"] < end_s if begin_s <= end_s else not end_s <= facts["time"] < begin_s
    if not is_in_hours or facts["day"] not in restrictions.get("day_of_week", _DAYS):
        return False
    for name, bound in restrictions.items():
        side, _, fact = name.partition("_")
        if fact in ("date", "duration", "kwh", "power", "current"):
            is_lower = side in ("min", "start")
            if facts[fact] is None or (facts[fact] >= bound) != is_lower:
                return False
    return True
