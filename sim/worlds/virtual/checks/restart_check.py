"""Compares a quiet node's memory with all that a restart would recover from its database."""

from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from itertools import pairwise

from nodes.domain.calendar import Calendar
from nodes.domain.charging_rules import CLOSING_READING_MS
from nodes.domain.point import Holdings, Point
from nodes.features.waiting import queries as waiting
from nodes.node import Node
from nodes.store.queries import find_response
from sim.worlds.virtual.disk import VirtualDisk

MAY_DIFFER = {
    "epoch": "every start raises the epoch",
    "id_offset": "every start draws the number in its ids",
    "start_time": "only a start reads the stored time",
    "restored_ms": "a start sets this time anew",
    "station_changed_ms": "a start sets this time anew",
    "unreliable": "a start waives fees by its own time off",
    "overdue": "a start decides anew which bookings it holds",
    "walk_ins": "a start loads only the walk-ins that may still count",
    "used_days": "a start loads only the days of sites that limit them",
    "has_station": "the stations answer this question",
    "site_of": "the sites answer this question",
}
"""The fields of ``Recovered``, ``Point`` and ``NodeContext`` that are not compared, each with its reason."""
_OF_CATALOG = ("last", "groups", "kept_for", "company", "company_address", "tax_number")
"""The compared attributes of the catalog. A running node also keeps older versions, which a start leaves out."""


def changes_by_restart(node: Node, disk: VirtualDisk) -> Iterator[str]:
    """Yield each value that a restart would change. Of the features' own records, only the waiting line is compared."""
    if any(map(_is_double_booked, node.actor.points())):
        return  # a node can't start on such a database, and the audit reports the double booking
    now_ms = node.clock.now_ms()
    recovered = disk.recover_copy(now_ms, [waiting.load])
    actor = node.actor
    points = {point.id: point for point in actor.points()}
    for point_id in points.keys() & recovered.points.keys():
        if _may_forget_last_session(points[point_id], now_ms):
            recovered.points[point_id].ended_session = points[point_id].ended_session
    yield from _differences("points", points, recovered.points)
    yield from _differences("ver", actor.journal.ver, recovered.ver)

    holdings: Holdings = {}
    for held in (held for point in recovered.points.values() for held in point.reservations.values()):
        holdings.setdefault(held.driver_id, {})[held.id] = held
    yield from _differences("holdings", actor.context.holdings, holdings)

    entries = {entry.id: entry for entry in recovered.loaded[waiting.load].entries}
    yield from _differences("line", actor.context.line.entries, entries)
    for name in _OF_CATALOG:
        yield from _differences(f"catalog.{name}", getattr(actor.tariffs, name), getattr(recovered.catalog, name))

    cache = actor.idempotency_cache
    counted_ms = actor.clock.counted_ms()
    for key in recovered.keys:
        if not cache.may_be_stored(key, counted_ms) and not cache.has(key):
            stored = disk.database.read(find_response, key)
            # A response that a wrong clock has dated ahead stays in the store beyond its retention, which does no harm.
            if stored is None or stored.created_ms <= now_ms:
                yield f"a restart would recall the response under the key {key}"


def _is_double_booked(point: Point) -> bool:
    return any(before.end_ms > after.start_ms for before, after in pairwise(point.calendar))


def _may_forget_last_session(point: Point, now_ms: int) -> bool:
    """Whether a start may recover another last session: after a day, or at a station, whose reports may come late."""
    last = point.ended_session
    return point.has_station or (last is not None and (last.ended_ms or 0) < now_ms - CLOSING_READING_MS)


def _differences(path: str, running: object, restarted: object) -> Iterator[str]:
    """Yield each value that differs, comparing records field by field."""
    if isinstance(running, dict) and isinstance(restarted, dict):
        for key in running | restarted:
            yield from _differences(f"{path}[{key!r}]", running.get(key), restarted.get(key))
    elif isinstance(running, Calendar) and isinstance(restarted, Calendar):
        yield from _differences(path, list(running.entries_from(0)), list(restarted.entries_from(0)))
    elif is_dataclass(running) and type(running) is type(restarted):
        for field in fields(running):
            if field.compare and not (isinstance(running, Point) and field.name in MAY_DIFFER):
                yield from _differences(
                    f"{path}.{field.name}", getattr(running, field.name), getattr(restarted, field.name)
                )
    elif running != restarted:
        yield f"a restart would change {path} from {running!r} to {restarted!r}"
