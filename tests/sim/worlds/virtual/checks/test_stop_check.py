"""A node that stops gracefully answers the requests that it has accepted, and the check notices a node that doesn't."""

import asyncio
from pathlib import Path

import pytest

from nodes.core.dispatcher import Dispatcher
from nodes.requests.actions import Ping
from nodes.requests.request import Request
from sim.engine.errors import UnhandledError
from sim.scenario.faults import Crash, DiskSlow
from tests.sim.worlds.virtual.forwarding import reserve, two
from tests.sim.worlds.virtual.small_world import SmallWorld
from tests.support.waiting import until

SLOW_COMMITS = "virtual.fsync_ms=10"


async def stop_while_forwarding(small: SmallWorld) -> int | None:
    """Stop a node whose forwarded request waits two seconds for the owner's disk. Return the status, if there is one."""
    asked, owner, _ = two(small)
    begin = small.world.fault_injector.begin
    begin(small.fault(DiskSlow, kind="disk_slow", node=owner.id, factor=200))
    asking = asyncio.ensure_future(reserve(small, 1))
    await until(lambda: owner.disk.is_writing)
    await begin(small.fault(Crash, kind="crash", node=asked.id, graceful=True))()
    assert (asked.starts, asked.is_listening) == (2, True), "the fault ends with the next process"
    return None if asking.exception() else asking.result().status


def test_a_stopping_node_passes_on_the_answer_to_a_forwarded_request(tmp_path: Path) -> None:
    async def body(small: SmallWorld) -> None:
        assert await stop_while_forwarding(small) == 201

    SmallWorld(tmp_path, SLOW_COMMITS).play(body)


def test_a_stopping_node_finishes_a_probe_that_it_makes_for_a_peer(tmp_path: Path) -> None:
    async def body(small: SmallWorld) -> None:
        asking, stopping, silent = small.world.hosts.values()
        assert asking.node is not None
        silent.pause()
        ping = Ping(asking.node.membership.write(stopping.id, silent.id), reach=silent.id)
        probing = asyncio.ensure_future(small.world.target.ask(stopping.id, Request(stopping.id, ping), 5_000))
        await asyncio.sleep(0.1)
        stopping.terminate()
        assert (await probing).status == 200
        silent.resume()
        await until(lambda: stopping.starts == 2 and stopping.is_listening)

    SmallWorld(tmp_path, "network.nodes=3").play(body)


def test_a_stopping_node_may_give_up_requests_after_drain_s(tmp_path: Path) -> None:
    async def body(small: SmallWorld) -> None:
        assert await stop_while_forwarding(small) is None

    SmallWorld(tmp_path, SLOW_COMMITS, "virtual.limits.drain_s=0.5").play(body)


def test_a_node_that_stops_without_waiting_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Dispatcher, "finish_requests", lambda *_: asyncio.sleep(0))
    with pytest.raises(UnhandledError, match=r"DroppedRequests: server1 stopped .* without answering k1"):
        SmallWorld(tmp_path, SLOW_COMMITS).play(stop_while_forwarding)
