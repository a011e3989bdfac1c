"""A node moves to another machine while its old process still runs on the old one."""

import asyncio
import sqlite3
from collections.abc import Callable, Coroutine
from contextlib import closing
from pathlib import Path
from typing import Any

import orjson
import pytest

from nodes.domain.commands import CommitStop, PrepareStop, Reserve
from nodes.domain.reservation import ReservationStatus
from nodes.errors import RequestError
from nodes.features.trips.queries import find_stops
from nodes.features.trips.responses import slug_of
from nodes.node import Node
from nodes.requests.actions import PlanTrip, StopWish
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.target import NoResponseError
from sim.scenario.faults import Crash, DiskSlow, GossipForge, Move, Pause
from sim.worlds.virtual.broker import KEEPALIVE_S
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.machines import FencedOffHost
from tests.sim.worlds.virtual.small_world import SmallWorld
from tests.support.waiting import until

pytestmark = pytest.mark.long

HOUR_MS = 3_600_000
MOVER = "server1"
A = "server2"
B = "server3"
C = "server4"
OLD_S = 40
Body = Callable[[SmallWorld], Coroutine[Any, Any, None]]
WORLD = ("network.nodes=4", "faults=[{at_s: 0, kind: move, node: server1}]")


def played(test: Body) -> Callable[[Path], None]:
    """Play a test in a world of four nodes. The address of the first is not configured on the others."""

    def run(tmp_path: Path) -> None:
        SmallWorld(tmp_path, *WORLD).play(test)

    run.__doc__ = test.__doc__
    run.__name__ = test.__name__
    return run


class Moving:
    """A move of the first node that has begun."""

    def __init__(self, small: SmallWorld, **fields: Any) -> None:
        self.small = small
        self.old = small.world.hosts[MOVER]
        self.past = running(self.old)
        fault = small.fault(Move, kind="move", node=MOVER, old_s=OLD_S, **fields)
        self._mend = small.world.fault_injector.begin(fault)

    @property
    def new(self) -> Host:
        return self.small.world.hosts[MOVER]

    async def known(self) -> None:
        """Wait until every other node has met the new process."""
        await until(lambda: self.new.is_listening)
        others = [running(self.small.world.hosts[node_id]) for node_id in (A, B, C)]
        await until(lambda: all(node.membership.met(MOVER) == 2 for node in others), within_s=60)

    async def bring_back(self) -> asyncio.Task[None]:
        """Reconnect the old machine. The returned task is done when its process has been ended."""
        mending = asyncio.ensure_future(self._mend())
        await asyncio.sleep(0.001)
        return mending


def running(host: Host) -> Node:
    assert host.node is not None
    return host.node


def point_of(small: SmallWorld, node_id: str) -> str:
    return f"{node_id}.{small.world.hosts[node_id].entries[0][0]}"


def wish(small: SmallWorld, hour: int, node_id: str = MOVER) -> Request:
    start_ms = (small.world.hosts[A].clock.now_ms() // HOUR_MS + hour) * HOUR_MS
    return Request(point_of(small, node_id), Reserve("ana", start_ms, start_ms + HOUR_MS), key=f"k{hour}")


async def ask(small: SmallWorld, via: str, request: Request) -> Response:
    return await small.world.target.ask(via, request, 5_000)


def version(node: Node, point_id: str) -> tuple[int, int]:
    point = node.actor.point(point_id)
    assert point is not None
    return point.epoch, point.seq


@played
async def test_after_a_move_all_data_is_found_at_the_new_address(small: SmallWorld) -> None:
    """The other nodes discover the address themselves."""
    asked = [wish(small, hour) for hour in (1, 2, 3)]
    before = [await ask(small, A, request) for request in asked]
    assert [response.status for response in before] == [201] * 3
    moving = Moving(small)
    await moving.known()
    assert moving.new.url != moving.old.url
    again = [await ask(small, via, request) for via, request in zip((MOVER, A, B), asked, strict=True)]
    assert [response.body for response in again] == [response.body for response in before]
    assert (await ask(small, C, wish(small, 4))).status == 201
    assert running(moving.new).actor.epoch == 2
    for node_id in (A, B, C):
        assert running(small.world.hosts[node_id]).view.nodes[MOVER].url == moving.new.url


@played
async def test_the_old_process_is_fenced_once_it_is_reachable_again(small: SmallWorld) -> None:
    """While isolated it accepts requests. Afterwards nobody believes its gossip, and it refuses everything."""
    point_id = point_of(small, MOVER)
    await ask(small, MOVER, wish(small, 1))
    moving = Moving(small)
    for hour in (2, 3, 4):
        assert (await moving.past.handle(wish(small, hour))).status == 201, "to itself it is the owner"
    with pytest.raises(RequestError):
        await moving.past.handle(wish(small, 1, A))
    await moving.known()
    assert (await ask(small, MOVER, wish(small, 2))).status == 201, "its windows are as they were when it left"
    await asyncio.sleep(2)  # for gossip
    assert moving.past.fencing.refusal is None
    seen: list[tuple[int, int]] = []
    probes = moving.past.membership.prober.probes
    written = moving.past.actor.journal.ver
    ended = await moving.bring_back()
    while not ended.done():
        seen += [running(small.world.hosts[node_id]).view.points[point_id].version for node_id in (A, B, C)]
        await asyncio.sleep(0.1)
    assert set(seen) == {version(running(moving.new), point_id)}, "no view went back, nor ahead to what was lost"
    assert moving.past.membership.prober.probes > probes, "it has asked who is there"
    assert moving.past.actor.journal.ver == written > running(moving.new).actor.journal.ver
    assert "runs elsewhere at epoch 2" in str(moving.past.fencing.refusal)
    assert not moving.old.is_running
    assert running(moving.new).fencing.refusal is running(moving.new).forked is None


@played
async def test_other_nodes_reject_what_the_old_process_forwards(small: SmallWorld) -> None:
    """A reservation, and the commit of a trip that the new process doesn't know."""
    trip_id = "server1.t1-1"
    start_ms = small.world.hosts[A].clock.now_ms() + HOUR_MS
    prepare = PrepareStop(trip_id, 0, "ana", start_ms, start_ms + HOUR_MS)
    prepared = await running(small.world.hosts[MOVER]).handle(
        Request(point_of(small, B), prepare, key=f"{trip_id}/0.0")
    )
    stop_id = orjson.loads(prepared.body)["id"]
    moving = Moving(small)
    await moving.known()
    point = running(small.world.hosts[B]).actor.point(point_of(small, B))
    assert point is not None
    await until(lambda: point.in_doubt == {}, within_s=60)
    ended = await moving.bring_back()
    for late in (wish(small, 1, A), Request(stop_id.rpartition(".")[0], CommitStop(stop_id, trip_id))):
        response = await moving.past.catch_errors(moving.past.handle(late))
        assert (response.status, slug_of(response)) == (503, "superseded")
    stops = await running(small.world.hosts[B]).store.read(find_stops, trip_id)
    assert [stop.status for stop in stops] == [ReservationStatus.REJECTED]
    assert version(running(small.world.hosts[A]), point_of(small, A))[1] == 1, "the point's creation, and nothing since"
    await until(lambda: moving.past.fencing.refusal is not None)
    await ended


@played
async def test_requests_that_are_running_during_the_move_get_no_answer(small: SmallWorld) -> None:
    """They may be in the copied database or not. A repetition gives the outcome."""
    small.world.fault_injector.begin(small.fault(DiskSlow, kind="disk_slow", node=MOVER, factor=500))
    asking = [asyncio.ensure_future(ask(small, MOVER, wish(small, hour))) for hour in (1, 2, 3)]
    await until(lambda: small.world.hosts[MOVER].disk.is_writing)
    moving = Moving(small)
    for waiting in asking:
        with pytest.raises(NoResponseError, match="timeout"):
            await waiting
    assert moving.past.actor.journal.durable_ver > 1, "the old disk has it"
    assert sum(count for fate, count in moving.new.disk.counts.items() if fate.startswith("copy_")) == 1
    await moving.known()
    for hour in (1, 2, 3):
        assert (await ask(small, A, wish(small, hour))).status == 201
    await (await moving.bring_back())
    assert len(_reservations(running(moving.new), point_of(small, MOVER))) == 3


@played
async def test_a_node_that_has_met_the_new_process_discards_answers_of_the_old_one(
    small: SmallWorld,
) -> None:
    """The request arrived before the move and was carried out after the copy, so the new machine has nothing of it."""
    small.world.hosts[MOVER].pause()
    asking = asyncio.ensure_future(ask(small, A, wish(small, 1)))
    await asyncio.sleep(0.5)  # until it has arrived
    moving = Moving(small, paused=True)
    await moving.known()
    assert not asking.done()
    ended = await moving.bring_back()
    response = await asking
    assert (response.status, slug_of(response)) == (504, "owner-timeout")
    assert len(_reservations(moving.past, point_of(small, MOVER))) == 1, "the old process has done it"
    assert _reservations(running(moving.new), point_of(small, MOVER)) == []
    again = await ask(small, A, wish(small, 1))
    assert (again.status, again.version) == (201, version(running(moving.new), point_of(small, MOVER)))
    await ended


async def _trip_in_which_the_old_process_prepares(small: SmallWorld) -> None:
    start_ms = (small.world.hosts[A].clock.now_ms() // HOUR_MS + 1) * HOUR_MS
    stops = tuple(
        StopWish(start_ms + place * HOUR_MS, start_ms + (place + 1) * HOUR_MS, (point_of(small, node_id),))
        for place, node_id in enumerate((MOVER, B))
    )
    small.world.hosts[MOVER].pause()
    planning = asyncio.ensure_future(ask(small, A, Request(A, PlanTrip("ana", stops), key="trip")))
    await asyncio.sleep(0.2)
    moving = Moving(small, paused=True)
    await moving.known()
    ended = await moving.bring_back()
    assert (await planning).status == 201
    await ended
    assert len(_reservations(moving.past, point_of(small, MOVER))) == 1, "the old process has prepared it too"
    reserved = [
        len(_reservations(running(small.world.hosts[node_id]), point_of(small, node_id))) for node_id in (MOVER, B)
    ]
    assert reserved == [1, 1]


def test_a_trip_is_not_decided_on_a_prepared_stop_of_the_old_process(tmp_path: Path) -> None:
    """Its stop would be missing on the new machine. The new process starts before the coordinator gives up waiting."""
    SmallWorld(tmp_path, *WORLD, "virtual.boot_s={constant: 0.05}").play(_trip_in_which_the_old_process_prepares)


@played
async def test_an_old_process_that_was_suspended_is_fenced_when_it_continues(small: SmallWorld) -> None:
    moving = Moving(small, paused=True)
    probes = moving.past.membership.prober.probes
    await moving.known()
    await asyncio.sleep(2 * KEEPALIVE_S)
    assert moving.past.membership.prober.probes == probes
    ended = await moving.bring_back()
    await until(lambda: moving.past.fencing.refusal is not None, within_s=OLD_S)
    await ended


@played
async def test_the_old_machine_stays_cut_off_from_nodes_that_have_not_met_the_new_process(small: SmallWorld) -> None:
    """These can't tell the two processes apart: a limit of the protocol, which the fault respects."""
    pause = small.world.fault_injector.begin(small.fault(Pause, kind="pause", node=C))
    moving = Moving(small)
    others = [running(small.world.hosts[node_id]) for node_id in (A, B)]
    await until(lambda: all(node.membership.met(MOVER) == 2 for node in others), within_s=60)
    ended = await moving.bring_back()
    cut = small.world.network.cuts[0]
    assert [cut.cuts(MOVER, other) for other in (A, B, C, "broker", "vehicles")] == [False, False, True, False, True]
    assert [cut.cuts(other, MOVER) for other in (A, C)] == [False, True]
    assert not cut.cuts(moving.new.machine, C)
    assert small.world.network.is_cut(C, MOVER)
    await pause()
    await until(lambda: not cut.cuts(MOVER, C), within_s=60)
    await ended
    assert small.world.network.cuts == []


@played
async def test_moving_a_node_that_is_down_leaves_no_old_process(small: SmallWorld) -> None:
    """It restarts on the new machine, with a copy of the disk."""
    await ask(small, MOVER, wish(small, 1))
    crash = small.world.fault_injector.begin(small.fault(Crash, kind="crash", node=MOVER))
    old = small.world.hosts[MOVER]
    mend = small.world.fault_injector.begin(small.fault(Move, kind="move", node=MOVER, old_s=1))
    await crash()
    await until(lambda: small.world.hosts[MOVER].is_listening)
    await mend()
    assert not old.is_running
    assert small.world.hosts[MOVER] is not old
    assert (await ask(small, A, wish(small, 1))).status == 201
    assert len(_reservations(running(small.world.hosts[MOVER]), point_of(small, MOVER))) == 1


@played
async def test_a_node_can_move_twice_while_gossip_is_forged(small: SmallWorld) -> None:
    forging = small.world.fault_injector.begin(small.fault(GossipForge, kind="gossip_forge", per_s=2))
    first = Moving(small)
    await first.known()
    ended = await first.bring_back()
    second = small.world.fault_injector.begin(small.fault(Move, kind="move", node=MOVER, old_s=OLD_S))
    await until(lambda: small.world.hosts[MOVER].is_listening)
    await asyncio.sleep(30)
    await asyncio.gather(ended, second())
    await forging()
    host = small.world.hosts[MOVER]
    assert (host.machine, running(host).actor.epoch) == ("server1~3", 3)
    others = [running(small.world.hosts[node_id]) for node_id in (A, B, C)]
    await until(lambda: all(node.view.nodes[MOVER].url == host.url for node in others), within_s=120)
    await until(lambda: not any(node.view.may_be_outdated(MOVER) for node in others), within_s=120)
    assert (await ask(small, B, wish(small, 5))).status == 201


def test_the_old_machine_refuses_requests_that_stale_name_resolution_leads_to_it(tmp_path: Path) -> None:
    """What it acknowledged would be lost."""

    async def body(small: SmallWorld) -> None:
        moving = Moving(small, address="kept")
        assert moving.new.url == moving.old.url
        assert running(small.world.hosts[A]).view.nodes[MOVER].is_configured
        await moving.known()
        moving.past.membership.prober.stop_sending()  # it shall not find out by itself
        written = moving.past.actor.journal.ver
        ended = await moving.bring_back()
        told = [(await ask(small, (A, B, C)[hour % 3], wish(small, hour))).status for hour in range(1, 25)]
        assert set(told) == {201, 503}, "some looked here, some there"
        assert moving.past.actor.journal.ver == written
        await ended
        assert [(await ask(small, A, wish(small, hour))).status for hour in range(1, 25)] == [201] * 24
        assert len(_reservations(running(moving.new), point_of(small, MOVER))) == 24

    SmallWorld(tmp_path, "network.nodes=4").play(body)


def test_the_audit_gets_the_database_of_the_new_machine(tmp_path: Path) -> None:
    """It lies where any node's database is. What the old process wrote is not in it."""

    async def body(small: SmallWorld) -> None:
        moving = Moving(small)
        assert (await moving.past.handle(wish(small, 1))).status == 201
        await moving.known()
        assert (await ask(small, MOVER, wish(small, 2))).status == 201
        await (await moving.bring_back())

    SmallWorld(tmp_path, *WORLD).play(body)
    folder = tmp_path / "nodes"
    assert sorted(path.name for path in folder.iterdir() if path.suffix != ".lock") == [
        f"{node_id}.db" for node_id in (MOVER, A, B, C)
    ]
    with closing(sqlite3.connect(folder / f"{MOVER}.db")) as database:
        assert database.execute("SELECT epoch FROM node").fetchall() == [(2,)]
        assert database.execute("SELECT idempotency_key FROM reservation").fetchall() == [("k2",)]


def test_a_fenced_off_machine_reaches_itself() -> None:
    cut = FencedOffHost("server1", lambda machine: machine == "server2")
    assert not cut.cuts("server1", "server1")
    assert cut.cuts("server1", "server2")
    assert cut.cuts("broker", "server1")
    cut.is_back = True
    assert not cut.cuts("server1", "server2")
    assert cut.cuts("server1", "server1~2")


def _reservations(node: Node, point_id: str) -> list[str]:
    point = node.actor.point(point_id)
    assert point is not None
    return [str(reservation_id) for reservation_id in point.reservations]
