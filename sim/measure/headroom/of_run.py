"""The headroom of a recorded run: the resources' room, the nodes' stated limits, and the room beside a crowd."""

from collections.abc import Iterable
from dataclasses import replace
from math import inf, nextafter

from nodes.config import Limits
from nodes.features.stations.registry import STATIONS_MAX
from sim.measure.databases import NodeDatabase
from sim.measure.drivers.active_drivers import ActiveDrivers
from sim.measure.faults.effects import Fault
from sim.measure.headroom.estimate import Headroom, LimitRoom, headroom
from sim.measure.headroom.load import AFTERWARDS_S, Calls, Period, crowd_period, load_of
from sim.measure.node_record import NodeRecord
from sim.measure.recording import Recording


def headroom_of_run(
    recording: Recording,
    record: NodeRecord,
    load_s: float,
    faults: Iterable[Fault],
    calls: Calls,
    drivers: ActiveDrivers | None,
    limit: LimitRoom | None,
) -> Headroom:
    """Return the headroom of a run in which drivers came for ``load_s``."""
    if all(time_s is None for times_s in record.busy.seconds.values() for time_s in times_s):
        return Headroom(
            why_none="the run has no record of the nodes' CPU time (virtual.cpu: none, or an older version)"
        )
    scale = recording.begin.scale
    periods = [Period(fault.broken.at_s, fault.mended_s + (fault.lingered_s or 0.0) + AFTERWARDS_S) for fault in faults]
    if (left_s := record.busy.left_s) is not None and left_s >= load_s:
        # The drivers who are sent away at the end all cancel or unplug at once, which is no load.
        periods.append(Period(left_s, nextafter(left_s, inf)))
    node_ids = list(record.nodes)
    users = {} if drivers is None else _users(drivers)
    room = headroom(record.busy, load_of(recording, node_ids, calls, users), node_ids, periods, scale)
    if room.factor is None:
        return room
    rest = Headroom()
    if crowds := _crowds_at_peak(recording, room):
        left_out = {row for rows in crowds for row in rows}
        periods += [crowd_period(recording.operations, rows) for rows in crowds]
        rest = headroom(record.busy, load_of(recording, node_ids, calls, users, left_out), node_ids, periods, scale)
    if rest.factor is not None and rest.factor <= room.factor:
        # The crowd's cheap requests have lowered the mean cost of a peak that a fault hides.
        room = replace(room, factor=rest.factor, resources=rest.resources)
        rest = Headroom()
    assert room.factor is not None
    if limit is not None and limit.factor < room.factor:
        return replace(room, factor=limit.factor, limit=limit)
    if limit is not None and rest.factor is not None:
        return replace(room, without_crowd=min(rest.factor, limit.factor))
    return replace(room, without_crowd=rest.factor)


def first_limit(recording: Recording, databases: Iterable[NodeDatabase], stations_per_node: int) -> LimitRoom | None:
    """Return the stated limit that a node reaches first as the network grows; None if the nodes have nothing.

    Only virtual nodes report their gauges. Real nodes have the default limits, with which no view is full before a node.
    """
    gauges = recording.gauges.all()
    points_max = next((gauge.bound for gauge in gauges if gauge.name == "points"), Limits().points_max)
    counts = [
        *(("points", points_max, len(database.points)) for database in databases),
        *(("points in its view", gauge.bound, gauge.highest) for gauge in gauges if gauge.name == "view_points"),
        ("stations", STATIONS_MAX, stations_per_node),
    ]
    rooms = (LimitRoom(name, bound, bound / count) for name, bound, count in counts if count)
    return min(rooms, key=lambda room: room.factor, default=None)


def _users(drivers: ActiveDrivers) -> dict[Period, float]:
    step_s = drivers.step_s
    return {Period(step * step_s, (step + 1) * step_s): users for step, users in enumerate(drivers.users)}


def _crowds_at_peak(recording: Recording, room: Headroom) -> list[list[int]]:
    """Return the rows of a crowd and of its repetitions, if that crowd sent most requests of the busiest period."""
    first = room.resources[0]
    requests = first.requests_per_s * (first.until_s - first.at_s) * recording.begin.scale
    due_ns = recording.operations.intended_ns
    for crowds in recording.crowd_rows.values():
        for rows in crowds.values():
            if sum(first.at_s <= due_ns[row] / 1e9 < first.until_s for row in rows) > requests / 2:
                return list(crowds.values())
    return []
