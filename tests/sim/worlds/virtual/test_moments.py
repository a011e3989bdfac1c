"""Faults that are aimed at a moment begin exactly at that moment."""

import asyncio

import pytest

from nodes.domain.reservation import ReservationStatus
from nodes.domain.trips.trip import TripStatus
from sim.scenario.faults import BrokerCrash, Crash, DiskSlow, Pause
from tests.nodes.features.trips.trip_world import TripWorld, kind, played


def aim(world: TripWorld, model, **members) -> asyncio.Task:
    """Inject a fault that lasts 20 s. The task's result is the time at which the fault began."""
    began = []

    async def hold():
        began.append(world.small.loop.time())
        await asyncio.sleep(20)

    async def inject():
        await world.small.world.inject(world.small.fault(model, **members), hold)
        return began[0]

    return asyncio.create_task(inject())


async def reserve_during(world: TripWorld, model, **members):
    fault = aim(world, model, node="server1", **members)
    await asyncio.sleep(1)
    (stop,) = world.stops(world.points()[0])
    is_unanswered = await world.asked_in_vain(world.reserve(stop, "key"))
    await fault
    return is_unanswered


@played()
async def test_a_crash_at_the_answer_keeps_the_change_and_loses_the_response(world):
    assert await reserve_during(world, Crash, kind="crash", moment="answer")
    assert world.statuses() == [ReservationStatus.RESERVED]
    assert world.small.world.figures()["aimed"] == 1


@played()
async def test_a_crash_at_the_change_loses_the_change(world):
    assert await reserve_during(world, Crash, kind="crash", moment="change")
    assert world.statuses() == []


@played()
async def test_a_crash_at_the_commit_interrupts_the_write(world):
    assert await reserve_during(world, Crash, kind="crash", moment="commit")
    assert any(name.startswith("batch_") for name in world.small.world.figures())


@played("virtual.fsync_ms=1")
async def test_a_slow_disk_at_the_change_lets_the_deadline_pass_during_the_commit(world):
    fault = aim(world, DiskSlow, kind="disk_slow", node="server1", moment="change", factor=8_000)
    await asyncio.sleep(1)
    response = await world.reserve(world.stops(world.points()[0])[0], "key")
    assert (kind(response), response.json()["outcome"]) == ("deadline-exceeded", "unknown")
    await fault


@pytest.mark.parametrize(
    ("moment", "moment_node", "status"),
    [
        ("trip_prepared", "server2", TripStatus.PENDING),
        ("trip_decided", "server1", TripStatus.CONFIRMED),
        ("trip_confirmed", "server1", TripStatus.CONFIRMED),
    ],
)
def test_a_coordinator_is_suspended_before_any_owner_knows_the_decision(tmp_path, moment, moment_node, status):
    @played()
    async def body(world):
        fault = aim(world, Pause, kind="pause", node="server1", moment=moment, moment_node=moment_node)
        await asyncio.sleep(1)
        assert await world.asked_in_vain(world.plan(*world.stops(*world.points()[:2])))
        coordinator = world.hosts[0].node
        (trip,) = coordinator.trips.coordinator.under_way("ana")
        assert trip.status is status
        assert set(world.statuses()) == {ReservationStatus.PENDING}
        is_on_disk = trip.id in world.hosts[0].disk.contents.seqs
        assert is_on_disk == (moment == "trip_confirmed")
        await fault

    body(tmp_path)


@played()
async def test_a_fault_at_the_timer_begins_just_before_a_window_begins(world):
    (stop,) = world.stops(world.points()[0])
    await asyncio.sleep((stop.start_ms - world.hosts[0].clock.now_ms()) / 1000 - 5)
    due_s = world.small.loop.time() + 5
    assert (await world.reserve(stop, "key")).status == 201
    began_s = await aim(world, Crash, kind="crash", node="server1", moment="timer")
    assert due_s - 0.21 <= began_s <= due_s


@played("virtual.fsync_ms=300", "virtual.limits.segment_records=1")
async def test_a_graceful_stop_at_a_backlog_answers_the_requests_in_the_mailbox(world):
    fault = aim(world, Crash, kind="crash", node="server1", graceful=True, moment="backlog")
    await asyncio.sleep(1)
    (stop,) = world.stops(world.points()[0])
    responses = await asyncio.gather(*(world.reserve(stop, f"key{number}") for number in range(4)))
    await fault
    assert sorted(response.status for response in responses) == [201, 409, 409, 409]
    assert world.small.world.figures()["aimed"] == 1


@played("virtual.limits.pull_items=1")
async def test_a_fault_at_a_snapshot_waits_until_another_node_reads_the_points(world):
    network = world.small.world
    fault = aim(world, Pause, kind="pause", node="server1", moment="snapshot")
    network.broker.crash()
    world.hosts[1].kill()
    world.hosts[1].start_later()
    await world.eventually(lambda: world.hosts[0].is_paused and "aimed" in network.figures())
    assert world.hosts[1].node.view.count_points("server1") == 1
    await fault
    network.broker.start()


@played()
async def test_a_fault_whose_moment_does_not_come_begins_after_half_a_minute(world):
    asked_s = world.small.loop.time()
    began_s = await aim(world, Crash, kind="crash", node="server1", moment="trip_cancelling")
    assert began_s == pytest.approx(asked_s + 30)
    assert "aimed" not in world.small.world.figures()
    assert world.small.world.figures()["aim_missed"] == 1


@pytest.mark.parametrize(
    ("members", "message"), [({"moment_node": "server1"}, "has no effect"), ({"moment": "answer"}, "has no node")]
)
def test_a_moment_needs_a_node(members, message):
    with pytest.raises(ValueError, match=message):
        BrokerCrash.model_validate({"at_s": 0, "kind": "broker_crash", **members})
