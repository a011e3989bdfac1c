"""A trip is shown only as it is on disk."""

import asyncio

from nodes.requests.actions import ReadTrip
from nodes.requests.request import Request
from tests.nodes.features.trips.trip_world import body, played


@played("virtual.fsync_ms=100", "virtual.latency_ms=1")
async def test_a_decision_that_falls_while_a_read_waits_for_the_disk_is_awaited_too(world):
    """A crash would otherwise abort a trip that its driver has seen as confirmed."""
    coordinator = world.hosts[0]
    planning = asyncio.create_task(world.plan(*world.stops(*world.points()[:2])))
    await world.eventually(lambda: coordinator.node.trips.coordinator.under_way("ana"))
    (trip,) = coordinator.node.trips.coordinator.under_way("ana")
    await asyncio.sleep(0.05)
    shown = body(await world.ask(Request(trip.id, ReadTrip(trip.id)), 0))
    assert shown["status"] == "CONFIRMED"
    assert coordinator.disk.contents.seqs[trip.id] >= 2
    await planning
