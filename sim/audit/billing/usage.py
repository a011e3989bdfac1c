"""Derives a session's usage from events alone: energy curve, idle and paused times
(docs/reference/pricing_rules.md).
"""

from collections.abc import Iterator, Sequence
from itertools import accumulate, pairwise
from typing import NamedTuple

from sim.audit.billing.calculator import Interval, Usage, merged, overlap
from sim.audit.point_model import PointLog, PointState
from sim.audit.reading.rows import Event, SessionRow

_TRACKS = (
    ("charging", "idle", "paused"),
    ("offered", "lowered", "limited", "unused"),
    ("online", "offline"),
    ("cleared", "awaited", "parked"),
    ("timed", "skipped", "confirmed"),
)
"""Independent groups of states: of the vehicle, the site, the station's link, the bay and the clock.

Each state lasts until the next state of the same track.
"""
_SHORTEST_MS = 60_000
_UNEXPLAINED_MS = 300_000
_LOWEST_W = 1_380
_NOISE_WH = 20
_STANDBY_W = 100
_CHARGED_WH = 100
"""Energy above which a vehicle counts as having charged, and not as asleep."""
_AC_MAX_W = 44_000
_MS_PER_HOUR = 3_600_000

Curve = list[tuple[int, int]]


class Stage(NamedTuple):
    """Snapshot of a session after an event."""

    event: Event
    row: SessionRow
    points: Curve
    states: list[tuple[int, str]]
    reserved_ms: int | None
    """Time from which the point was held for the session."""
    lag_ms: int = 0
    """How far the station's clock is behind."""

    @property
    def bay(self) -> tuple[int, str]:
        """The bay's latest state, as the time at which the state began and the state's name."""
        return [(0, "cleared"), *(state for state in self.states if state[1] in _TRACKS[3])][-1]

    def usage(self) -> Usage:
        """Return the usage at the time of the event."""
        row = self.row
        start_ms = self.row.started_ms
        end_ms = max(start_ms, self._end_ms())
        curve = self._curve(end_ms)
        parked = self._times_of("parked", max(end_ms, self.event.at_ms - self.lag_ms, self.bay[0]))
        stop_ms = end_ms
        end_ms = max([end_ms, *(until_ms for _, until_ms in _long(parked))])
        curve += [(end_ms, row.energy_wh)] * (end_ms > stop_ms)
        idle, resting = self._stops(curve, stop_ms)
        parked = self._quiet(curve, parked)
        skipped = self._times_of("skipped", end_ms)
        confirmed = self._times_of("confirmed", end_ms)
        idle = _without(_long(merged([*idle, *parked])), [*skipped, *confirmed, *self._times_of("offline", end_ms)])
        skipped = merged([*skipped, *(time for time in confirmed if not self._has_energy_for(curve, time))])
        skipped = _without(skipped, list(self._shown_charging(curve, skipped)))
        paused = _without(merged([*resting, (stop_ms, end_ms)]), idle)
        volts = 230 if row.max_power_w <= _AC_MAX_W else 400
        currents = [(a, (y - x) * _MS_PER_HOUR // (volts * (b - a))) for (a, x), (b, y) in pairwise(curve) if b > a]
        reserved = None if self.reserved_ms is None else (min(self.reserved_ms, start_ms), start_ms, False)
        return Usage(start_ms, end_ms, curve, idle, paused, reserved, currents, skipped=skipped)

    def _has_energy_for(self, curve: Curve, time: Interval) -> bool:
        """Whether the readings support a confirmed time off, at the car's last power before that time."""
        power_w = self.row.max_power_w
        for (from_ms, from_wh), (to_ms, to_wh) in pairwise(curve):
            gap_ms = to_ms - from_ms
            if gap_ms <= 0:
                continue
            work = (to_wh - from_wh) * _MS_PER_HOUR
            needed_ms = gap_ms // 2 if gap_ms > _MS_PER_HOUR else gap_ms - _UNEXPLAINED_MS
            if to_ms <= time[0]:
                power_w = max(_LOWEST_W, work // gap_ms)
            elif overlap([time], from_ms, to_ms) and work < power_w * needed_ms:
                return False
        return True

    def _shown_charging(self, curve: Curve, skipped: list[Interval]) -> Iterator[Interval]:
        """Yield the skipped times in which readings with new energy show charging."""
        row = self.row
        response = dict(self.points)
        highest = accumulate((min(row.energy_wh, response.get(at_ms, wh)) for at_ms, wh in curve), max)
        curve = [(at_ms, wh) for (at_ms, _), wh in zip(curve, highest, strict=True)] if skipped else []
        work = {(a, b): (y - x) * _MS_PER_HOUR for (a, x), (b, y) in pairwise(curve) if b > a}
        plain = [(a, b) for a, b in work if overlap(skipped, a, b) in (0, b - a)]
        car_w = min(row.max_power_w, max((work[a, b] // (b - a) for a, b in plain), default=0))

        def shown_ms(a: int, b: int) -> int:
            needs_full_power = b - a > _MS_PER_HOUR or row.station_id is None
            power_w = row.max_power_w if needs_full_power else 0 if (a, b) in plain else car_w
            return work[a, b] // power_w if power_w else b - a

        for time in skipped:
            flowing = set(self._contradicting(curve, time))
            pairs = [span for span in work if overlap([time], *span)]
            owed_ms = 0 if work[pairs[0]] else time[0] - row.started_ms
            if work[pairs[-1]]:
                owed_ms += max(0, pairs[-1][1] - time[1] - shown_ms(*pairs[-1]))
            for a, b in pairs:
                unshown_ms = b - a - shown_ms(a, b)
                spare_ms = overlap([time], a, b) - unshown_ms - owed_ms
                owed_ms = max(0 if (a, b) in flowing else owed_ms, -spare_ms)
                if (a, b) in flowing:
                    yield max(a, time[0]), min(b, time[1], max(a, time[0]) + spare_ms)

    def until_last_reading(self) -> Stage:
        """Return the stage as a bill sees the session: a charge that may still run doesn't pay for the wait."""
        return self._replace(event=self.event._replace(at_ms=self.row.metered_ms or 0), lag_ms=0)

    def _end_ms(self) -> int:
        row = self.row
        last_ms = self.points[-1][0] if self.points else None
        if row.ended_ms is None or (row.reason == "not-reserved" and row.stop_reason is None):
            return max(self.event.at_ms - self.lag_ms, last_ms or 0)
        return row.ended_ms if row.station_id is None else last_ms or row.metered_ms or 0

    def _curve(self, end_ms: int) -> Curve:
        row = self.row
        points = list(self.points)
        last_ms, last_wh = points[-1] if points else (0, 0)
        if row.energy_wh != last_wh:
            points.append((max(row.metered_ms or row.started_ms, last_ms), row.energy_wh))
        by_time = {end_ms: row.energy_wh}
        lowest_wh = row.energy_wh
        for at_ms, energy_wh in reversed(points):
            lowest_wh = min(lowest_wh, energy_wh)
            by_time.setdefault(min(end_ms, max(at_ms, row.started_ms + 1)), lowest_wh)
        return [(row.started_ms, 0), *sorted(by_time.items())]

    def _stops(self, curve: Curve, end_ms: int) -> tuple[list[Interval], list[Interval]]:
        """Return the session's idle intervals, and all intervals in which no energy flowed."""
        row = self.row
        said_idle, said_paused, limited = (self._times_of(state, end_ms) for state in ("idle", "paused", "limited"))
        over = [] if row.ended_ms is None or row.reason == "not-reserved" else [(row.ended_ms, end_ms)]
        disturbances_ms = [until_ms for _, until_ms in (*said_paused, *limited)]
        disturbances_ms += [at_ms for at_ms, state in self.states if state == "lowered"]
        idle: list[Interval] = []
        full_wh: int | None = None
        for from_ms, until_ms in _long(self._quiet(curve, _without(said_idle, [*limited, *over]))):
            energy_wh = next((wh for at_ms, wh in curve if from_ms <= at_ms <= until_ms), None)
            energy_wh = max(wh for at_ms, wh in curve if at_ms < from_ms) if energy_wh is None else energy_wh
            base_wh = 0
            disturbed_ms = max(
                (disturbance_ms for disturbance_ms in disturbances_ms if disturbance_ms <= from_ms), default=None
            )
            if disturbed_ms is not None:
                base_wh = next((wh for at_ms, wh in curve if at_ms >= disturbed_ms + _SHORTEST_MS), row.energy_wh)
            if energy_wh - base_wh > _CHARGED_WH or (full_wh is not None and energy_wh - full_wh <= _CHARGED_WH):
                idle.append((from_ms, until_ms))
                full_wh = energy_wh
        return idle, self._quiet(curve, [*said_paused, *limited, *over, *_long(said_idle)])

    def _times_of(self, state: str, end_ms: int) -> list[Interval]:
        track = next(track for track in _TRACKS if state in track)
        steps = [*(step for step in self.states if step[1] in track), (end_ms, "")]
        times = ((from_ms, until_ms) for (from_ms, found), (until_ms, _) in pairwise(steps) if found == state)
        return merged((max(from_ms, self.row.started_ms), min(until_ms, end_ms)) for from_ms, until_ms in times)

    def _quiet(self, curve: Curve, claimed: Sequence[Interval]) -> list[Interval]:
        """Return the parts of the ``claimed`` intervals that lie within the session and that the meter doesn't
        contradict.
        """
        times = merged((max(from_ms, curve[0][0]), min(until_ms, curve[-1][0])) for from_ms, until_ms in claimed)
        quiet: list[Interval] = []
        for time in times:
            quiet += _without([time], list(self._contradicting(curve, time)))
        return quiet

    def _contradicting(self, curve: Curve, time: Interval) -> Iterator[Interval]:
        """Yield the times between two readings whose energy can't all have flowed outside that time."""
        for (from_ms, first_wh), (until_ms, last_wh) in pairwise(curve):
            inside_ms = overlap([time], from_ms, until_ms)
            possible = _STANDBY_W * inside_ms + self.row.max_power_w * 12 // 10 * (until_ms - from_ms - inside_ms)
            if inside_ms and (last_wh - first_wh - _NOISE_WH) * _MS_PER_HOUR > possible:
                yield from_ms, until_ms


def _long(intervals: Sequence[Interval]) -> list[Interval]:
    return [interval for interval in intervals if interval[1] - interval[0] >= _SHORTEST_MS]


def _without(intervals: list[Interval], gaps: Sequence[Interval]) -> list[Interval]:
    for from_ms, until_ms in merged(gaps):
        intervals = merged(part for a, b in intervals for part in ((a, min(b, from_ms)), (max(a, until_ms), b)))
    return intervals


def stages_of(log: PointLog, session_id: str) -> Iterator[Stage]:
    """Yield a snapshot of a session after each of the session's events."""
    state = PointState(log.point_id)
    reserved_ms = None
    lag_ms = 0
    points: Curve = []
    states: list[tuple[int, str]] = []
    for event in log.about.get(session_id, ()):
        state.apply(event)
        data = event.data
        if event.type == "session.started":
            about = log.about.get(data["reservation_id"], [])
            moves = [earlier for earlier in about if earlier.type == "reservation.moved" and earlier.seq < event.seq]
            for made in about[:1]:
                if made.data.get("created_ms", data["start_ms"]) < data["start_ms"]:
                    from_ms = [made, *moves][-1].data["start_ms"]
                    reserved_ms = min(max(from_ms, made.data["created_ms"]), data["start_ms"])
            states = [(data["start_ms"], "awaited")] if data.get("awaits_car") and reserved_ms else []
        elif event.type == "session.clock":
            lag_ms = data["lag_ms"] or 0
            by_ms = data["moved_ms"]
            points = [(at_ms + by_ms, wh) for at_ms, wh in points]
            states = [(at + by_ms * (at <= data["until_ms"] and name not in _TRACKS[1]), name) for at, name in states]
            if data.get("is_confirmed"):
                states = [(step[0], "confirmed") if step == (data["until_ms"], "skipped") else step for step in states]
            states += [(data["until_ms"], "skipped"), (data["until_ms"] + data["skipped_ms"], "timed")]
        elif event.type == "session.moved_back":
            lag_ms = data["lag_ms"] or 0
            reserved_ms = data["reserved_ms"]
            states = list(map(tuple, data["states"]))
            points = []
        elif event.type == "session.state":
            states = [*states, (data["at_ms"], data["state"])]
        if new := data.get("curve"):
            points = [*(point for point in points if point[0] < new[0][0]), *map(tuple, new)]
        if session_id in state.sessions:
            yield Stage(event, state.sessions[session_id], points, states, reserved_ms, lag_ms)
