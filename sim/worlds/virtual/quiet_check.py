"""Checks a node from inside when the faults are over, as FoundationDB checks consistency at the end of a test."""

import asyncio
from collections.abc import Iterator, Mapping
from dataclasses import fields, is_dataclass

from nodes.domain.calendar import Calendar
from nodes.domain.charging_rules import CLOSING_READING_MS
from nodes.domain.point import Point
from nodes.node import Node
from sim.errors import LaboratoryError
from sim.worlds.virtual.host import Host

_QUIET_WITHIN_S = 120


class InconsistentNode(LaboratoryError):
    """A quiet node's memory is wrong, although its responses may not have shown that yet."""


async def check_quiet_nodes(hosts: Mapping[str, Host]) -> None:
    """Raise ``InconsistentNode`` for the first finding at a serving node."""
    for host in hosts.values():
        node = host.node
        if node is None or not host.is_listening or node.forked or node.fencing.refusal:
            continue  # the audit judges whether the node may be down
        for _ in range(_QUIET_WITHIN_S):
            if not any(_work_in_progress(node).values()):
                break
            await asyncio.sleep(1)
        for finding in _findings(host, node, hosts):
            raise InconsistentNode(f"{node.id} has had no fault and no request for a while, but {finding}")


def _work_in_progress(node: Node) -> dict[str, int]:
    others = {"waiting requests": node.admission.waiting, "trips in flight": len(node.trips.coordinator)}
    return node.actor.work_in_progress() | others


def _findings(host: Host, node: Node, hosts: Mapping[str, Host]) -> Iterator[str]:
    yield from (f"it still counts {count} {what}" for what, count in _work_in_progress(node).items() if count)
    yield from (f"its task {name} has failed, and was not restarted" for name in host.tasks.dead())
    for peer_id, peer in hosts.items():
        if (known := node.view.nodes.get(peer_id)) is not None and known.url != peer.url:
            yield f"it looks for {peer_id} at {known.url}, and that node is at {peer.url}"
    recovered = host.disk.recover_copy(node.clock.now_ms())
    points = {point.id: point for point in node.actor.points()}
    for point_id in points.keys() & recovered.points.keys():
        for name in _not_recovered(points[point_id], node.clock.now_ms()):
            setattr(recovered.points[point_id], name, getattr(points[point_id], name))
    yield from _differences("points", points, recovered.points)
    yield from _differences("ver", node.actor.journal.ver, recovered.ver)


def _not_recovered(point: Point, now_ms: int) -> Iterator[str]:
    """Yield the fields of a point that a start may set otherwise."""
    yield from ("epoch", "restored_ms")
    # A start forgets a session after a day, and takes a station's last charge by its time instead of its report.
    last = point.ended_session
    if point.has_station or (last is not None and (last.ended_ms or 0) < now_ms - CLOSING_READING_MS):
        yield "ended_session"


def _differences(path: str, running: object, restarted: object) -> Iterator[str]:
    """Yield each value that a restart would change, comparing records field by field."""
    if isinstance(running, dict) and isinstance(restarted, dict):
        for key in running | restarted:
            yield from _differences(f"{path}[{key!r}]", running.get(key), restarted.get(key))
    elif isinstance(running, Calendar) and isinstance(restarted, Calendar):
        yield from _differences(path, list(running.entries_from(0)), list(restarted.entries_from(0)))
    elif is_dataclass(running) and type(running) is type(restarted):
        for name in (field.name for field in fields(running) if field.compare):
            yield from _differences(f"{path}.{name}", getattr(running, name), getattr(restarted, name))
    elif running != restarted:
        yield f"a restart would change {path} from {running!r} to {restarted!r}"
