"""Figures of each node."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from sim.measure.columns import Tally
from sim.measure.databases import NodeDatabase
from sim.measure.points import Demand, PointFigures, total_demand


@dataclass(frozen=True, slots=True)
class NodeFigures:
    """The figures of a node: the requests received, and the use of the node's points."""

    id: str
    epoch: int
    """Number of times that the node has started."""
    events: int
    """Number of events in the node's journal."""
    points: int
    requests: Tally
    """Requests that vehicles sent to the node, including requests about other nodes' points."""
    reservations: int
    sessions: int
    energy_wh: int
    revenue_minor: dict[str, int]
    """Revenue by currency, in the currency's minor unit."""
    busy_share: float
    """Share of the time in which a point was reserved or a vehicle was plugged in, averaged over the node's points."""
    charging_share: float = 0.0
    """Share of the time in which a vehicle took energy, averaged over the node's points."""
    no_shows: int = 0
    database_bytes: int = 0
    """Size of the node's database."""
    demand: Demand = field(default_factory=Demand)
    """Demand for the node's points, through any node."""
    idle_share: float = 0.0
    """Share of the time in which a vehicle was done charging but still plugged in, averaged over the node's points."""


def node_figures(
    databases: Sequence[NodeDatabase], points: Sequence[PointFigures], requests: Mapping[str, Tally]
) -> list[NodeFigures]:
    """Return the figures of every node, in the order of the databases."""
    return [_node_figures(database, points, requests.get(database.id, Tally())) for database in databases]


def _node_figures(database: NodeDatabase, points: Sequence[PointFigures], requests: Tally) -> NodeFigures:
    own = [point for point in points if point.node == database.id and point.max_power_w is not None]
    return NodeFigures(
        id=database.id,
        epoch=database.epoch,
        events=database.events,
        points=len(own),
        requests=requests,
        reservations=sum(point.reservations for point in own),
        sessions=sum(point.sessions for point in own),
        energy_wh=sum(point.energy_wh for point in own),
        revenue_minor=total_revenue(own),
        busy_share=sum(point.busy_share for point in own) / len(own) if own else 0.0,
        charging_share=sum(point.charging_share for point in own) / len(own) if own else 0.0,
        idle_share=sum(point.idle_share for point in own) / len(own) if own else 0.0,
        database_bytes=database.bytes,
        no_shows=sum(point.no_shows for point in own),
        demand=total_demand(point.demand for point in own),
    )


def total_revenue(points: Sequence[PointFigures]) -> dict[str, int]:
    """Return the total revenue of the points, by currency."""
    total: Counter[str] = Counter()
    for point in points:
        total.update(point.revenue_minor)
    return dict(sorted(total.items()))
