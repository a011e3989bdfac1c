"""A simulated machine: crashes, pauses and restarts of its process, and how faults end."""

import asyncio
from collections.abc import Callable, Coroutine
from pathlib import Path
from random import Random
from typing import Any

import pytest

from nodes.domain.commands import Reserve
from nodes.requests.request import Request
from nodes.store.queries import find_response
from sim.fleet.client.target import NoResponseError, NotSentError
from sim.scenario.faults import (
    BrokerCrash,
    BrokerPause,
    ClockDrift,
    ClockJump,
    Crash,
    DiskFull,
    DiskSlow,
    GossipForge,
    GossipLoss,
    GossipRepeat,
    Loss,
    Partition,
    Pause,
    StoreLock,
)
from sim.worlds.virtual.broker import KEEPALIVE_S
from sim.worlds.virtual.host import Host
from tests.sim.worlds.virtual.small_world import SmallWorld
from tests.support.waiting import until

HOUR_MS = 3_600_000
Body = Callable[[SmallWorld], Coroutine[Any, Any, None]]


def played(test: Body) -> Callable[[Path], None]:
    """Play a test in a small world of its own."""

    def run(tmp_path: Path) -> None:
        SmallWorld(tmp_path).play(test)

    run.__doc__ = test.__doc__
    run.__name__ = test.__name__
    return run


def first(small: SmallWorld) -> tuple[Host, str]:
    """Return a host, and one of its points."""
    host = next(iter(small.world.hosts.values()))
    return host, f"{host.id}.{host.entries[0][0]}"


async def reserve(small: SmallWorld, point_id: str, number: int, timeout_ms: int = 5_000) -> int | str:
    """Reserve an hour; return the status, or the kind of failure."""
    host, _ = first(small)
    start_ms = (host.clock.now_ms() // HOUR_MS + number) * HOUR_MS  # the same for a repetition
    request = Request(point_id, Reserve("ana", start_ms, start_ms + HOUR_MS), key=f"k{number}")
    try:
        return (await small.world.target.ask(host.id, request, timeout_ms)).status
    except NotSentError:
        return "not sent"
    except NoResponseError as error:
        return str(error)


@played
async def test_a_killed_node_disconnects_and_keeps_its_data(small: SmallWorld) -> None:
    """After the restart a repeated request gets the same answer."""
    host, point_id = first(small)
    assert await reserve(small, point_id, 1) == 201
    epoch = host.node.actor.journal.epoch if host.node is not None else 0
    host.kill()
    assert (host.is_running, host.is_listening, host.node) == (False, False, None)
    assert [await reserve(small, point_id, 2) for _ in range(2)] == ["disconnected", "not sent"]
    host.start_later()
    await until(lambda: host.is_listening)
    assert host.starts == 2
    assert host.node is not None
    assert host.node.actor.journal.epoch == epoch + 1
    assert await reserve(small, point_id, 1) == 201, "the same request has the same answer"
    assert await reserve(small, point_id, 3) == 201
    assert [node_id for node_id, _ in small.told] == [host.id]


@played
async def test_a_task_that_a_call_has_started_dies_with_the_process(small: SmallWorld) -> None:
    host, _ = first(small)
    task = host.call(lambda: asyncio.ensure_future(asyncio.sleep(1, "woken")))
    host.kill()
    await asyncio.sleep(2)
    assert not task.done() or task.cancelled()


@played
async def test_killing_or_starting_twice_has_no_further_effect(small: SmallWorld) -> None:
    """Faults may overlap."""
    host, _ = first(small)
    host.start_later()
    await asyncio.sleep(30)
    assert host.starts == 1
    host.kill()
    host.kill()
    host.start_later()
    host.start_later()
    await asyncio.sleep(30)
    assert host.starts == 2
    assert len(small.told) == 1


@played
async def test_after_overlapping_crashes_a_node_restarts_once_the_last_has_ended(small: SmallWorld) -> None:
    host, _ = first(small)
    injector = small.world.fault_injector
    mends = [injector.begin(small.fault(Crash, kind="crash", node=host.id)) for _ in range(2)]
    await mends[0]()
    await asyncio.sleep(60)
    assert not host.is_running
    await mends[1]()
    assert host.is_listening


@played
async def test_a_paused_node_does_not_answer_until_it_continues(small: SmallWorld) -> None:
    """The kernel accepts connections meanwhile."""
    host, point_id = first(small)
    host.pause()
    assert await reserve(small, point_id, 1, timeout_ms=1_000) == "timeout"
    assert host.is_listening
    host.resume()
    await asyncio.sleep(1)
    assert host.starts == 1
    assert await reserve(small, point_id, 1) == 201


@played
async def test_after_a_long_pause_a_node_reconnects_to_the_broker(small: SmallWorld) -> None:
    """The broker has closed the connection and published the will."""
    host, _ = first(small)
    other = list(small.world.hosts.values())[1]
    assert other.node is not None
    injector = small.world.fault_injector
    mends = [injector.begin(small.fault(Pause, kind="pause", node=host.id)) for _ in range(2)]
    await asyncio.sleep(KEEPALIVE_S / 2)
    assert host._bus is not None
    await asyncio.sleep(KEEPALIVE_S)
    await mends[0]()
    await asyncio.sleep(1)
    assert host._bus.connects == 1, "still paused by the other fault"
    await mends[1]()
    await until(lambda: host._bus is not None and host._bus.connects == 2)


def test_messages_that_wait_for_a_paused_node_keep_their_order(tmp_path: Path) -> None:
    """A socket keeps the order, however the loop shuffles its callbacks."""

    async def body(small: SmallWorld) -> None:
        host, _ = first(small)
        read: list[int] = []
        host.pause()
        for number in range(20):
            host.call_in_process(read.append, number)
        await asyncio.sleep(1)
        assert read == []
        host.resume()
        host.call_in_process(read.append, 20)
        await asyncio.sleep(1)
        assert read == list(range(21))

    SmallWorld(tmp_path, shuffle=Random(1)).play(body)


def test_crashes_at_commits_leave_the_nodes_time_to_get_ready_before_the_scenario(tmp_path: Path) -> None:
    """Each start commits, so the nodes would be killed at every start."""

    async def body(small: SmallWorld) -> None:
        assert small.loop.time() < 0
        assert small.world.counts["crash_at_commit"] > 0

    settings = "virtual.crash_at_commit_share=1", "virtual.fsync_ms=100"
    SmallWorld(tmp_path, *settings, start_s=-60).play(body)


@played
async def test_a_paused_node_can_be_killed(small: SmallWorld) -> None:
    """The next process isn't paused."""
    host, point_id = first(small)
    host.pause()
    host.kill()
    host.start_later()
    await until(lambda: host.is_listening)
    assert await reserve(small, point_id, 1) == 201
    host.resume()
    assert await reserve(small, point_id, 2) == 201


@played
async def test_a_node_with_a_full_disk_restarts_until_there_is_space(small: SmallWorld) -> None:
    """It exits, because its memory is ahead of the disk."""
    host, point_id = first(small)
    mend = small.world.fault_injector.begin(small.fault(DiskFull, kind="disk_full", node=host.id))
    assert await reserve(small, point_id, 1) != 201
    await until(lambda: not host.is_listening)
    await asyncio.sleep(30)
    assert host.starts > 3
    assert not host.is_listening
    await mend()
    await until(lambda: host.is_listening)
    assert await reserve(small, point_id, 1) == 201


@played
async def test_a_lock_delays_writes_until_it_ends_and_lets_reads_pass(small: SmallWorld) -> None:
    host, point_id = first(small)
    assert await reserve(small, point_id, 1) == 201
    mend = small.world.fault_injector.begin(small.fault(StoreLock, kind="store_lock", node=host.id))
    locked_s = small.loop.time()
    assert await reserve(small, point_id, 2, timeout_ms=1_000) != 201
    await until(lambda: host.node.actor.journal.is_locked)
    assert small.loop.time() - locked_s == pytest.approx(5, abs=0.2)
    assert await reserve(small, point_id, 3) == 503
    assert await host.node.store.read(find_response, "k1") is not None
    assert await host.node.store.read(find_response, "k2") is None
    await mend()
    await until(lambda: not host.node.actor.journal.is_locked, within_s=1)
    assert await host.node.store.read(find_response, "k2") is not None
    assert host.starts == 1


@played
async def test_a_node_with_a_locked_database_restarts_until_the_lock_ends(small: SmallWorld) -> None:
    host, point_id = first(small)
    mend = small.world.fault_injector.begin(small.fault(StoreLock, kind="store_lock", node=host.id))
    host.kill()
    host.start_later()
    await until(lambda: host.starts > 3)
    assert not host.is_listening
    await mend()
    await until(lambda: host.is_listening)
    assert await reserve(small, point_id, 1) == 201


def test_after_overlapping_faults_the_world_is_as_before(tmp_path: Path) -> None:
    """Two faults of each kind, the second begun during the first."""
    small = SmallWorld(tmp_path)

    def state() -> tuple[object, ...]:
        world = small.world
        return (
            list(world.network.faults),
            (world.broker.is_up, world.broker.loss_share, world.broker.repeat_share),
            [
                (host.disk.slowness, host.disk.is_full, host.is_kept_down, host.clock.now_ms())
                for host in world.hosts.values()
            ],
        )

    async def body(small: SmallWorld) -> None:
        host, point_id = first(small)
        faults = [
            small.fault(Loss, kind="loss", share=0.5),
            small.fault(Partition, kind="partition", groups=[["server1"], ["server2"]]),
            small.fault(DiskSlow, kind="disk_slow", node=host.id, factor=8),
            small.fault(ClockJump, kind="clock_jump", node=host.id, by_s=100),
            small.fault(ClockDrift, kind="clock_drift", node=host.id, ppm=900),
            small.fault(GossipLoss, kind="gossip_loss", share=0.5),
            small.fault(GossipRepeat, kind="gossip_repeat", share=0.25),
            small.fault(GossipForge, kind="gossip_forge", per_s=5),
            small.fault(BrokerPause, kind="broker_pause"),
            small.fault(BrokerCrash, kind="broker_crash"),
        ]
        before = state()
        begun_s = small.loop.time()
        mends = [small.world.fault_injector.begin(fault) for fault in faults + faults]
        assert state() != before
        await asyncio.sleep(20)
        for mend in mends:
            await mend()
        passed_ms = round(1000 * (small.loop.time() - begun_s))
        network, broker, machines = before
        assert isinstance(machines, list)
        moved = [(slow, full, down, now_ms + passed_ms) for slow, full, down, now_ms in machines]
        assert state() == (network, broker, moved)
        await asyncio.sleep(30)
        assert await reserve(small, point_id, 1) == 201
        await small.world.wait_until_ready(60)

    small.play(body)


@pytest.mark.parametrize("setting", ["virtual.through_api=false", "virtual.through_api=true"])
def test_direct_calls_and_the_http_api_give_the_same_answers(tmp_path: Path, setting: str) -> None:
    """Also under the same keys. The gauges are within their bounds."""
    small = SmallWorld(tmp_path, setting)

    async def body(small: SmallWorld) -> None:
        host, point_id = first(small)
        other = list(small.world.hosts.values())[1]
        foreign = f"{other.id}.{other.entries[0][0]}"
        assert await reserve(small, point_id, 1) == 201
        assert await reserve(small, point_id, 1) == 201
        assert await reserve(small, foreign, 2) == 201, "handed on to its owner"
        assert await reserve(small, "server1.nowhere", 3) == 404
        view = await small.world.target.read_view(host.id, foreign, 1_000)
        assert view.status == 200
        host.kill()
        gauges = {gauge["name"]: gauge for gauge in small.told[-1][1]}
        assert gauges["points"]["value"] == len(host.entries)
        assert gauges["view_points"]["value"] == len(other.entries)
        assert all(0 <= gauge["value"] <= gauge["bound"] for gauge in gauges.values())

    small.play(body)
