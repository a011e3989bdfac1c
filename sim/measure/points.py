"""Figures of each point: demand, use, revenue, and occupancy over time."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import astuple, dataclass, field

from nodes.domain.amounts import NO_CURRENCY
from sim.measure.billing import sales_of
from sim.measure.columns import ELSEWHERE, Operations, Tally
from sim.measure.databases import NodeDatabase, PointRecord
from sim.measure.intervals import Interval, clipped, covering_grid, length, on_grid, overlaps, union


@dataclass(slots=True)
class PointUse:
    """The intervals in which a point was reserved or occupied."""

    windows: list[Interval] = field(default_factory=list)
    """Windows of the reservations in force, which never overlap at a correct node."""
    sessions: list[Interval] = field(default_factory=list)
    idle: list[Interval] = field(default_factory=list)
    """The last parts of sessions, in which the vehicle was done charging but still plugged in."""

    @property
    def charging(self) -> list[Interval]:
        """The sessions without their idle parts."""
        full_ms = {end: begin for begin, end in self.idle}
        return [(begin, until) for begin, end in self.sessions if begin < (until := full_ms.get(end, end))]

    @property
    def busy_ms(self) -> int:
        """Total time in which the point was reserved or a vehicle was plugged in."""
        return length(union([*self.windows, *self.sessions]))

    @property
    def charging_ms(self) -> int:
        """The time in which a vehicle took energy."""
        return length(union(self.charging))

    @property
    def idle_ms(self) -> int:
        """The time in which a vehicle was plugged in and took no more energy."""
        return length(union(self.idle))


def use_by_point(
    databases: Sequence[NodeDatabase], run: Interval, full_ms: Mapping[tuple[str, int], int] | None = None
) -> dict[str, PointUse]:
    """Return the use of every point.

    ``run`` is the simulated span of the scenario's time, and an active session lasts until the end of this span. For
    ``full_ms``, see ``VehicleOutcomes``.
    """
    windows: defaultdict[str, list[Interval]] = defaultdict(list)
    sessions: defaultdict[str, list[Interval]] = defaultdict(list)
    idle: defaultdict[str, list[Interval]] = defaultdict(list)
    for database in databases:
        for window in database.windows:
            windows[window.point_id].append((window.start_ms, window.until_ms))
        for session in database.sessions:
            ended_ms = run[1] if session.ended_ms is None else session.ended_ms
            sessions[session.point_id].append((session.started_ms, ended_ms))
            if full_ms and (idle_ms := full_ms.get((session.point_id, session.started_ms))) is not None:
                idle[session.point_id].append((idle_ms, ended_ms))
    points = (point.id for database in databases for point in database.points)
    return {point: PointUse(*(clipped(spans[point], run) for spans in (windows, sessions, idle))) for point in points}


_STOP_OUTCOMES = ELSEWHERE + 1


@dataclass(frozen=True, slots=True)
class Demand:
    """Requested windows of a point by outcome; the five outcomes add up to ``offered``.

    A ``reserve`` requests a single window, and a trip a window per stop. A stop with alternatives counts for the
    reserved point, or else for the first alternative. A ``near`` stop counts only if a point was reserved.
    """

    offered: int = 0
    accepted: int = 0
    refused: int = 0
    """Number of windows refused by the point's owner."""
    unavailable: int = 0
    unknown: int = 0
    elsewhere: int = 0
    """Number of trip stops that were refused because of another stop."""

    @classmethod
    def of(cls, counts: Sequence[int]) -> Demand:
        """Return the demand of five counts, in the order of ``Outcome``; the last is ``elsewhere``."""
        return cls(sum(counts), *counts)

    @property
    def attempts_per_acceptance(self) -> float | None:
        """Requests per success; None if none succeeded."""
        return self.offered / self.accepted if self.accepted else None


def total_demand(parts: Iterable[Demand]) -> Demand:
    """Return the sum of several demands."""
    columns = zip(*map(astuple, parts), strict=True)
    return Demand(*map(sum, columns))


def demand_by_point(operations: Operations) -> dict[str, Demand]:
    """Return the demand for every requested point, from reservations and from stops of trips."""
    counts: defaultdict[int, list[int]] = defaultdict(lambda: [0] * _STOP_OUTCOMES)
    for row in operations.rows_of("reserve"):
        counts[operations.point[row]][operations.outcome[row]] += 1
    for point, stop_outcome in zip(operations.stops.point, operations.stops.stop_outcome, strict=True):
        counts[point][stop_outcome] += 1
    names = list(operations.points)
    return {names[point]: Demand.of(found) for point, found in counts.items() if names[point]}


def requests_by_node(operations: Operations) -> dict[str, Tally]:
    """Return the number of requests that vehicles sent to each node, including requests that the node forwarded."""
    counts: defaultdict[int, list[int]] = defaultdict(lambda: [0, 0, 0, 0])
    for node, outcome in zip(operations.node, operations.outcome, strict=True):
        counts[node][outcome] += 1
    names = list(operations.nodes)
    return {names[node]: Tally.of(found) for node, found in counts.items()}


@dataclass(frozen=True, slots=True)
class PointFigures:
    """The figures of a charging point."""

    id: str
    node: str
    name: str
    max_power_w: int | None
    """Maximum power of the point. None, like ``connector``, if vehicles requested a point that no node has."""
    connector: str | None
    """Type of the point's connector."""
    demand: Demand
    reservations: int
    """Reservations made, walk-ins included."""
    sessions: int
    energy_wh: int
    """Energy of the point's sessions."""
    revenue_minor: dict[str, int]
    """Revenue by currency, in the currency's minor unit; empty if the point has no price."""
    busy_share: float
    """Share of the run's time in which the point was reserved or a vehicle was plugged in."""
    charging_share: float
    """Share of the run's time in which a vehicle took energy."""
    no_shows: int = 0
    """Reservations that nobody used."""
    idle_share: float = 0.0
    """Share of the run's time in which a vehicle was done charging but still plugged in."""
    refused_by_terms: int = 0
    """The part of ``demand.refused`` that the point's terms don't allow, whether the point is free or not."""


def point_figures(
    databases: Sequence[NodeDatabase],
    demand: Mapping[str, Demand],
    use: Mapping[str, PointUse],
    run: Interval,
    by_terms: Mapping[str, int] | None = None,
) -> list[PointFigures]:
    """Return the figures of every point that a node has or vehicles requested, sorted by node and id. ``by_terms``:
    ``Recording.refused_by_terms``.
    """
    run_ms = max(1, run[1] - run[0])
    found: dict[str, PointFigures] = {}
    for database in databases:
        reservations = Counter(window.point_id for window in database.windows)
        no_shows = Counter(window.point_id for window in database.windows if window.is_no_show)
        sessions: Counter[str] = Counter()
        energy_wh: Counter[str] = Counter()
        revenue_minor: dict[str, Counter[str]] = {}
        for session in database.sessions:
            sessions[session.point_id] += 1
            energy_wh[session.point_id] += session.energy_wh
        for sale in sales_of([database]):
            revenue_minor.setdefault(sale.point_id, Counter())[sale.currency] += sale.gross_minor
        for point in database.points:
            found[point.id] = PointFigures(
                id=point.id,
                node=database.id,
                name=point.name,
                max_power_w=point.max_power_w,
                connector=point.connector,
                demand=demand.get(point.id, Demand()),
                reservations=reservations[point.id],
                sessions=sessions[point.id],
                energy_wh=energy_wh[point.id],
                revenue_minor=_revenue(point, revenue_minor),
                busy_share=use[point.id].busy_ms / run_ms,
                charging_share=use[point.id].charging_ms / run_ms,
                no_shows=no_shows[point.id],
                idle_share=use[point.id].idle_ms / run_ms,
                refused_by_terms=by_terms.get(point.id, 0) if by_terms else 0,
            )
    for name, asked in demand.items():
        if name not in found:
            found[name] = _nobodys_point(name, asked)
    return sorted(found.values(), key=lambda point: (point.node, point.id))


def _revenue(point: PointRecord, revenue_minor: Mapping[str, Counter[str]]) -> dict[str, int]:
    amounts = {point.currency: 0} | dict(revenue_minor.get(point.id, {}))
    return {currency: amount for currency, amount in amounts.items() if currency != NO_CURRENCY}


def _nobodys_point(name: str, asked: Demand) -> PointFigures:
    node = name.partition(".")[0]
    return PointFigures(name, node, name, None, None, asked, 0, 0, 0, {}, 0.0, 0.0)


def most_contended(points: Sequence[PointFigures]) -> list[PointFigures]:
    """Return the points with refusals, most refusals first. Refusals by the terms are no contention."""
    refusing = (point for point in points if point.demand.refused > point.refused_by_terms)
    return sorted(
        refusing, key=lambda point: (point.refused_by_terms - point.demand.refused, -point.demand.offered, point.id)
    )


POINTS_MAX = 120
"""Maximum number of rows in the occupancy chart."""
_STEPS_MAX = 720
"""Maximum number of time steps in the occupancy chart: about one per pixel."""
_INTERVALS_MAX = 16_000
"""Maximum number of intervals over all rows, at about 20 bytes each in the page. Wider steps reduce the number."""
_ROUND_STEPS_S = (1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400)


@dataclass(frozen=True, slots=True)
class OccupancyRow:
    """The occupancy of one point, as intervals ``[from, until)`` in steps from the beginning."""

    point: str
    node: str
    reserved: list[Interval]
    """Intervals of reservations in force."""
    charging: list[Interval]
    """Intervals of sessions in which the vehicle took energy."""
    conflicts: list[Interval]
    """Overlaps of reservations or sessions: none at a correct node."""
    idle: list[Interval] = field(default_factory=list)
    """Intervals of sessions in which the vehicle was done charging but still plugged in."""


@dataclass(frozen=True, slots=True)
class Occupancy:
    """Occupancy of points over the scenario's time."""

    civil_start_ms: int
    """The scenario's time at which the first step begins."""
    civil_end_ms: int
    """The scenario's time at which the rows end."""
    step_ms: int
    """Length of a step."""
    points: int
    """Number of all points; ``rows`` has the busiest."""
    rows: list[OccupancyRow]
    """A row for each of the busiest points, sorted by node, then busiest first."""


def occupancy(points: Sequence[PointFigures], use: Mapping[str, PointUse], run: Interval) -> Occupancy:
    """Return the occupancy of the busiest points over time."""
    own = [point for point in points if point.id in use]
    busiest = sorted(own, key=lambda point: (-point.busy_share, -point.demand.offered, point.id))[:POINTS_MAX]
    nodes = {name: number for number, name in enumerate(dict.fromkeys(point.node for point in own))}
    busiest.sort(key=lambda point: nodes[point.node])
    steps_ms = _steps_ms(run[1] - run[0])
    while True:
        step_ms = steps_ms.pop(0)
        rows = [_row(point, use[point.id], run[0], step_ms) for point in busiest]
        if not steps_ms or sum(_intervals(row) for row in rows) <= _INTERVALS_MAX:
            return Occupancy(run[0], run[1], step_ms, len(own), rows)


def _row(point: PointFigures, use: PointUse, start_ms: int, step_ms: int) -> OccupancyRow:
    twice = [*overlaps(use.windows), *overlaps(use.sessions)]
    return OccupancyRow(
        point=point.id,
        node=point.node,
        reserved=on_grid(use.windows, start_ms, step_ms),
        charging=on_grid(use.charging, start_ms, step_ms),
        conflicts=covering_grid(twice, start_ms, step_ms),
        idle=on_grid(use.idle, start_ms, step_ms),
    )


def _intervals(row: OccupancyRow) -> int:
    return len(row.reserved) + len(row.charging) + len(row.idle) + len(row.conflicts)


def _steps_ms(run_ms: int) -> list[int]:
    """Return the possible step widths, finest first."""
    fitting = [step_s * 1000 for step_s in _ROUND_STEPS_S if step_s * 1000 * _STEPS_MAX >= run_ms]
    return fitting or [_ROUND_STEPS_S[-1] * 1000]
