"""The alert about drivers who have lost their point at a site, and have no other."""

from collections.abc import Iterator

from nodes.actors.node_actor import NodeActor
from nodes.domain.alerts import AlertDetails, AlertKind, Condition
from nodes.domain.ids import point_of
from nodes.domain.waiting.relocation import stranded_at


def displaced_drivers(node_actor: NodeActor, now_ms: int) -> Iterator[Condition]:
    """Yield a condition for each point that has left a driver waiting in line, or stranded at the point."""
    since_ms = {
        point_of(entry.replaces): entry.created_ms
        for entry in node_actor.context.line.entries.values()
        if entry.replaces
    }
    for point in node_actor.points():
        if point.id in since_ms or (point.reservations and any(stranded_at(point, now_ms))):
            details = AlertDetails(point_name=point.spec.name, site_id=point.spec.site_id)
            yield Condition(AlertKind.DRIVER_DISPLACED, point.id, since_ms.get(point.id, point.changed_ms), details)
