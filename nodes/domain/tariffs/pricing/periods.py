"""Cuts a usage into periods, in each of which no price changes (docs/reference/pricing_rules.md)."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from fractions import Fraction
from itertools import accumulate, groupby, pairwise
from math import ceil
from typing import Literal, NamedTuple

from nodes.domain.amounts import MS_PER_HOUR
from nodes.domain.tariffs.pricing.calendar import clock_cuts, local_seconds
from nodes.domain.tariffs.pricing.tariff import DAY_S, Bounds, Component, Dimension, Moment, Number, Tariff

ShownState = Literal["reserved", "expired", "charging", "paused", "grace", "idle"]
State = Literal[ShownState, "skipped"]
RESERVED_STATES = ("reserved", "expired")
TIME_DIMENSIONS: dict[str, Dimension] = {
    "reserved": "TIME",
    "expired": "TIME",
    "charging": "TIME",
    "idle": "PARKING_TIME",
}
"""The dimension that prices a period's time, by the period's state. Time in the other states is free."""
_PRICED_SKIP_S = 7 * DAY_S
"""How far into skipped time the prices of energy follow the clock. A wrong clock may skip years."""
CHARGED_WH = 100
"""Energy that proves that a car is awake and can use the offered power."""


class SkippedSpan(NamedTuple):
    """A span of ``Usage.paused`` that a clock has skipped. It counts towards no duration, but energy may have flowed."""

    start_ms: int
    end_ms: int


class Usage(NamedTuple):
    """A driver's use of a point, which is the input of pricing. Times are milliseconds since 1970."""

    start_ms: int
    end_ms: int
    curve: Sequence[tuple[int, int]] = ()
    """Pairs of a time and the Wh since the start. The last pair has the session's energy."""
    idle: Sequence[tuple[int, int]] = ()
    """The spans in which the vehicle asked for no power."""
    paused: Sequence[tuple[int, int]] = ()
    """The spans in which the station gave no power."""
    reserved: tuple[int, int, bool] | None = None
    """Start and end of the time for which the point was held for the driver, and whether the reservation expired."""
    currents: Sequence[tuple[int, Number | float]] = ()
    """Times, and the amperes from then on, summed over the phases."""
    has_session: bool = True


class Period(NamedTuple):
    """A span of time that is priced at the prices of its start."""

    start_s: int
    duration_s: int
    state: State
    energy_wh: Number = 0
    """The period's energy. A whole number, except in another company's CDR."""
    power_w: tuple[Number, Number] | None = None
    """The minimum and maximum power, if the tariff depends on the power."""
    current_a: tuple[Number, Number] | None = None
    tariff: Tariff | None = None
    """The period's own tariff, in a CDR with several tariffs."""


class GracePeriod:
    """The free part of a session's idle time. Idle spans use the period up, and only renewed charging renews the period."""

    def __init__(self) -> None:
        self._idle_s = 0
        self.charged_wh: Number = 0
        """The energy of the charging time since the last idle span."""

    def use(self, duration_s: int, grace_s: int) -> int:
        """Count an idle span, and return its free seconds under a grace period of ``grace_s``."""
        used_s = 0 if self.charged_wh > CHARGED_WH else self._idle_s
        self.charged_wh = 0
        self._idle_s = used_s + duration_s
        return min(duration_s, max(0, grace_s - used_s))


def simple_usage(start_ms: int, charge_ms: int, idle_ms: int, energy_wh: int, reserved_ms: int = 0) -> Usage:
    """Return the usage of a charge at constant power, preceded by a reservation and followed by idle time."""
    full_ms = start_ms + charge_ms
    reserved = (start_ms - reserved_ms, start_ms, False) if reserved_ms else None
    idle = ((full_ms, full_ms + idle_ms),) if idle_ms else ()
    return Usage(start_ms, full_ms + idle_ms, ((full_ms, energy_wh),), idle, (), reserved)


def reservation_usage(from_ms: int, until_ms: int, is_expired: bool) -> Usage:
    """Return a reservation that no session followed."""
    return Usage(until_ms, until_ms, reserved=(from_ms, until_ms, is_expired), has_session=False)


def periods_of(tariff: Tariff, usage: Usage, zone: str | None) -> tuple[Period, ...]:
    """Return the periods of a usage: a new one begins where the state or a price changes."""
    periods: list[Period] = []
    if usage.reserved is not None:
        from_ms, until_ms, is_expired = usage.reserved
        from_s = from_ms // 1000
        until_s = max(from_ms, until_ms) // 1000
        cuts = pairwise([from_s, *sorted(_time_cuts(tariff, from_s, until_s, zone)), until_s])
        state: State = "expired" if is_expired else "reserved"
        periods += _joined(tariff, [Period(at_s, next_s - at_s, state) for at_s, next_s in cuts], zone)
    if usage.has_session:
        periods += _joined(tariff, list(_session_periods(tariff, usage, zone)), zone)
    return tuple(periods)


def moments_of(tariff: Tariff, periods: Iterable[Period], zone: str | None) -> Iterator[tuple[Period, Moment]]:
    """Yield each period with its first moment. The durations of a reservation and of its session count separately."""
    starts_s: dict[bool, int] = {}
    energy_wh: Number = 0
    for period in periods:
        duration_s = period.start_s - starts_s.setdefault(period.state in RESERVED_STATES, period.start_s)
        local_s = local_seconds(period.tariff or tariff, period.start_s, zone)
        yield period, Moment(local_s, energy_wh, duration_s, period.power_w, period.current_a)
        energy_wh += period.energy_wh
        if period.state == "skipped":
            starts_s[False] += period.duration_s


def idle_fee_from_ms(tariff: Tariff, usage: Usage, zone: str | None) -> int | None:
    """Return when the idle time that lasts until the usage's end began or will begin to cost, if within a day."""
    since_ms = min((start for start, end in united(usage.idle) if start <= usage.end_ms <= end), default=None)
    if since_ms is None or not tariff.has_idle_fee:
        return None
    end_ms = usage.end_ms + (tariff.idle_grace_s + DAY_S) * 1000
    staying = usage._replace(end_ms=end_ms, idle=(*usage.idle, (since_ms, end_ms)))
    for period, moment in moments_of(tariff, periods_of(tariff, staying, zone), zone):
        if period.state == "idle" and period.start_s >= since_ms // 1000:
            found = tariff.match("PARKING_TIME", moment)
            if found is not None and found[1].price > 0:
                return period.start_s * 1000
    return None


def _time_cuts(tariff: Tariff, from_s: int, until_s: int, zone: str | None, skipped_s: Sequence[int] = ()) -> set[int]:
    """Return the times at which a price may change by the clock or by a duration. ``skipped_s`` has edges of spans."""
    durations_s = _whole_bounds(restrictions.duration_s for _, restrictions in tariff.elements)
    edges_s = [from_s, *skipped_s, until_s]
    cuts = set(skipped_s)
    counted_s = 0
    for since_s, end_s in zip(edges_s[::2], edges_s[1::2], strict=True):
        reached_s = (since_s + duration_s - counted_s for duration_s in durations_s)
        cuts.update(at_s for at_s in reached_s if since_s < at_s < end_s)
        cuts.update(clock_cuts(tariff, since_s, end_s, zone))
        counted_s += end_s - since_s
    for since_s, end_s in zip(skipped_s[::2], skipped_s[1::2], strict=True):
        cuts.update(clock_cuts(tariff, since_s, min(end_s, since_s + _PRICED_SKIP_S), zone))
    return cuts


def _whole_bounds(bounds: Iterable[Bounds]) -> set[int]:
    return {ceil(bound) for pair in bounds for bound in pair if bound}


def _session_periods(tariff: Tariff, usage: Usage, zone: str | None) -> Iterator[Period]:
    """Yield a period between every two times at which a price may change."""
    usage = usage._replace(end_ms=max(usage.start_ms, usage.end_ms))
    meter = _Meter(usage)
    start_s = meter.start_s
    end_s = meter.end_s
    skipped_s = _edges_s(span for span in usage.paused if isinstance(span, SkippedSpan))
    states = _states(usage, meter, tariff.idle_grace_s, skipped_s)
    samples = sorted(usage.currents, key=lambda sample: sample[0]) if tariff.needs_current else []
    currents = [(at_ms // 1000, Fraction(str(amperes))) for at_ms, amperes in samples]

    times_s = _time_cuts(tariff, start_s, end_s, zone, skipped_s).union(at_s for at_s, _ in (*states, *currents))
    if tariff.needs_power or skipped_s:  # far into skipped time, energy has the price at the reading before
        times_s.update(at_ms // 1000 for at_ms in meter.times_ms)
    # The cuts stay nearly in order, because sorting shuffled pairs would keep the interpreter's lock for long.
    cuts = [(at_s, meter.energy_wh(at_s)) for at_s in sorted(times_s) if start_s < at_s < end_s]
    bounds_wh = _whole_bounds(restrictions.energy_wh for _, restrictions in tariff.elements)
    cuts += ((meter.second_of(bound_wh), bound_wh) for bound_wh in bounds_wh if bound_wh <= meter.total_wh)
    first = (start_s, 0)
    last = (end_s, meter.total_wh)
    between = [cut for cut, _ in groupby(sorted(cuts)) if cut not in (first, last)]

    for (at_s, from_wh), (next_s, until_wh) in pairwise([first, *between, last]):
        state = states[bisect_right(states, at_s, key=lambda state: state[0]) - 1][1]
        period = Period(at_s, next_s - at_s, state, until_wh - from_wh)
        may_flow = state in ("charging", "skipped")
        if tariff.needs_power:
            power_w = meter.power_w(at_s) if may_flow else 0
            period = period._replace(power_w=(power_w, power_w))
        if currents:
            index = max(0, bisect_right(currents, at_s, key=lambda sample: sample[0]) - 1)
            current_a = currents[index][1] if may_flow else 0
            period = period._replace(current_a=(current_a, current_a))
        yield period


def _states(usage: Usage, meter: _Meter, grace_s: int, skipped: list[int]) -> list[tuple[int, State]]:
    """Return the second at which each state begins."""
    start_s = meter.start_s
    end_s = meter.end_s
    idle = _edges_s(usage.idle)
    paused = _edges_s(usage.paused)
    by_priority: dict[State, list[int]] = {"skipped": skipped, "paused": paused, "idle": idle}
    changes: list[tuple[int, State]] = []
    for at_s in sorted(edge_s for edge_s in {start_s, *idle, *paused, *skipped} if start_s <= edge_s < end_s):
        state: State = next(
            (state for state, edges in by_priority.items() if bisect_right(edges, at_s) % 2), "charging"
        )
        if not changes or changes[-1][1] != state:
            changes.append((at_s, state))
    states: list[tuple[int, State]] = []
    grace = GracePeriod()
    for (at_s, state), (next_s, _) in pairwise([*changes, (end_s, "charging")]):
        if state == "charging":
            grace.charged_wh += meter.energy_wh(next_s) - meter.energy_wh(at_s)
        free_s = grace.use(next_s - at_s, grace_s) if state == "idle" else 0
        if free_s:
            states.append((at_s, "grace"))
        if at_s + free_s < next_s:
            states.append((at_s + free_s, state))
    return states or [(start_s, "charging")]


def united(intervals: Iterable[tuple[int, int]]) -> list[tuple[int, int]]:
    """Return the intervals in order, with touching or overlapping intervals merged."""
    joined: list[tuple[int, int]] = []
    for start, end in sorted(intervals):
        if joined and start <= joined[-1][1]:
            joined[-1] = (joined[-1][0], max(end, joined[-1][1]))
        elif start <= end:
            joined.append((start, end))
    return joined


def _edges_s(intervals_ms: Iterable[tuple[int, int]]) -> list[int]:
    """Return the starts and ends of the intervals in whole seconds, alternating.

    A time is within an interval if an odd number of these edges is at or before the time.
    """
    intervals_s = united((start // 1000, end // 1000) for start, end in intervals_ms)
    return [edge for interval in intervals_s for edge in interval]


class _Meter:
    """Interpolates the energy at any second. Between two readings the energy rises evenly while the vehicle charges."""

    def __init__(self, usage: Usage) -> None:
        self.start_s = usage.start_ms // 1000
        self.end_s = usage.end_ms // 1000
        self.times_ms = list(
            accumulate((min(at_ms, usage.end_ms) for at_ms, _ in usage.curve), max, initial=usage.start_ms)
        )
        falling_wh = accumulate((max(0, energy_wh) for _, energy_wh in reversed(usage.curve)), min)
        self._energies_wh = [0, *reversed(list(falling_wh))]
        self.total_wh = self._energies_wh[-1]
        self._stops = united(span for span in (*usage.idle, *usage.paused) if not isinstance(span, SkippedSpan))
        self._stopped_ms = list(accumulate((end - start for start, end in self._stops), initial=0))

    def energy_wh(self, at_s: int) -> int:
        """Return the energy before a second."""
        if at_s <= self.start_s:
            return 0
        index = bisect_right(self.times_ms, at_s * 1000)
        if at_s >= self.end_s or index == len(self.times_ms):
            return self.total_wh
        from_ms, until_ms = self.times_ms[index - 1 : index + 1]
        from_wh, until_wh = self._energies_wh[index - 1 : index + 1]
        if whole_ms := self._charging_ms(from_ms, until_ms):
            return from_wh + (until_wh - from_wh) * self._charging_ms(from_ms, at_s * 1000) // whole_ms
        return from_wh + (until_wh - from_wh) * (at_s * 1000 - from_ms) // (until_ms - from_ms)

    def second_of(self, energy_wh: int) -> int:
        """Return the second at whose beginning or within which the meter reaches that energy."""
        at_s = self.start_s + bisect_left(range(self.start_s, self.end_s), energy_wh, key=self.energy_wh)
        return at_s if self.energy_wh(at_s) == energy_wh else max(self.start_s, at_s - 1)

    def power_w(self, at_s: int) -> int:
        """Return the mean power between the readings around a second."""
        index = bisect_right(self.times_ms, at_s * 1000 + 999)
        if index == len(self.times_ms):
            return 0
        charging_ms = self._charging_ms(self.times_ms[index - 1], self.times_ms[index])
        energy_wh = self._energies_wh[index] - self._energies_wh[index - 1]
        return energy_wh * MS_PER_HOUR // charging_ms if charging_ms else 0

    def _charging_ms(self, from_ms: int, until_ms: int) -> int:
        return until_ms - from_ms - self._stopped_before(until_ms) + self._stopped_before(from_ms)

    def _stopped_before(self, at_ms: int) -> int:
        begun = bisect_left(self._stops, (at_ms,))
        return self._stopped_ms[begun] - max(0, self._stops[begun - 1][1] - at_ms) if begun else 0


def matches_of(tariff: Tariff, state: State, moment: Moment) -> list[tuple[int, Component] | None]:
    """Return the components that price a period's energy, time and fee, each with the index of its element."""
    dimensions: tuple[Dimension | None, ...] = ("ENERGY", TIME_DIMENSIONS.get(state), "FLAT")
    holding = tariff.holding(moment)
    return [tariff.first(dimension, holding, state) if dimension else None for dimension in dimensions]


def _joined(tariff: Tariff, periods: list[Period], zone: str | None) -> list[Period]:
    """Join neighbours that the same elements price, unless a bound of power or current is between them."""
    if len(periods) == 1:
        return periods
    joined: list[Period] = []
    before = None
    powers_w = sorted({bound for _, restrictions in tariff.elements for bound in restrictions.power_w if bound})
    currents_a = sorted({bound for _, restrictions in tariff.elements for bound in restrictions.current_a if bound})
    for period, moment in moments_of(tariff, periods, zone):
        power_band = period.power_w and bisect_right(powers_w, period.power_w[0])
        current_band = period.current_a and bisect_right(currents_a, period.current_a[0])
        # A grace period is free, but its parking price decides whether the charging time is rounded up.
        is_priced_grace = period.state == "grace" and tariff.match("PARKING_TIME", moment) is not None
        prices = (period.state, power_band, current_band, is_priced_grace, matches_of(tariff, period.state, moment))
        if prices == before:
            last = joined[-1]
            joined[-1] = last._replace(
                duration_s=last.duration_s + period.duration_s,
                energy_wh=last.energy_wh + period.energy_wh,
                power_w=_spanning(last.power_w, period.power_w),
                current_a=_spanning(last.current_a, period.current_a),
            )
        else:
            joined.append(period)
        before = prices
    return joined


def _spanning(one: tuple[Number, Number] | None, other: tuple[Number, Number] | None) -> tuple[Number, Number] | None:
    return (min(one[0], other[0]), max(one[1], other[1])) if one and other else None
