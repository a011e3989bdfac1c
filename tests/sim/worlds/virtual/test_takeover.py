"""A standby takes over from a process that is killed, stopped or frozen."""

import asyncio
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any

import pytest

from nodes.domain.commands import Reserve
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.fleet.client.target import NoResponseError
from sim.scenario.faults import Crash, Failover, Takeover
from tests.sim.worlds.virtual.small_world import SmallWorld
from tests.support.waiting import until

NODE = "server1"
HOUR_MS = 3_600_000
WORLD = ("network.nodes=2", "network.points_per_node=1", "faults=[{at_s: 0, kind: takeover, node: server1}]")


class Pair:
    """The processes of the first node, and what those did that had lost the lock."""

    def __init__(self, small: SmallWorld) -> None:
        self.small = small
        self.world = small.world
        self.old = small.world.hosts[NODE]
        self.point = f"{NODE}.{self.old.entries[0][0]}"
        self.acts: list[str] = []
        small.world.record_superseded(lambda _, what: self.acts.append(what))

    @property
    def epoch(self) -> int | None:
        """That of the process that serves."""
        host = self.world.hosts[NODE]
        return host.node.actor.epoch if host.node is not None and host.is_listening else None

    def begin(self, after: str) -> Callable[[], Any]:
        return self.world.fault_injector.begin(self.small.fault(Takeover, kind="takeover", node=NODE, after=after))

    async def reserve(self, driver: str) -> Response:
        start_ms = (self.old.clock.now_ms() // HOUR_MS + 2) * HOUR_MS
        request = Request(self.point, Reserve(driver, start_ms, start_ms + HOUR_MS), key=driver)
        return await self.world.target.ask(NODE, request, 30_000)


def play(folder: Path, body: Callable[[Pair], Coroutine[Any, Any, None]]) -> None:
    SmallWorld(folder, *WORLD).play(lambda small: body(Pair(small)))


@pytest.mark.parametrize(("after", "least_s", "most_s"), [("kill", 0, 1), ("stop", 0, 1), ("freeze", 9, 11)])
def test_the_successor_has_what_was_acknowledged(tmp_path: Path, after: str, least_s: float, most_s: float) -> None:
    async def body(pair: Pair) -> None:
        first = await pair.reserve("ana")
        began_s = pair.small.loop.time()
        mend = pair.begin(after)
        await until(lambda: pair.epoch == 2)
        assert least_s < pair.small.loop.time() - began_s < most_s
        await mend()
        assert ((await pair.reserve("ana")).body, (await pair.reserve("bia")).status) == (first.body, 409)
        assert [host.is_running for host in pair.world.machines.all.values()].count(True) == 2

    play(tmp_path, body)


def test_a_woken_process_grants_nothing_to_requests_that_waited_for_it(tmp_path: Path) -> None:
    async def body(pair: Pair) -> None:
        mend = pair.begin("freeze")
        read = pair.world.target.ask(NODE, Request(pair.point, ReadPoint()), 30_000)
        waiting = asyncio.gather(pair.reserve("ana"), read, return_exceptions=True)
        await until(lambda: pair.epoch == 2)
        assert (await pair.reserve("bia")).status == 201
        assert pair.old.is_running
        await mend()
        outcomes = {each.status if isinstance(each, Response) else type(each) for each in await waiting}
        assert outcomes <= {503, NoResponseError}
        assert (pair.acts, pair.old.is_running, pair.epoch) == ([], False, 2)

    play(tmp_path, body)


def test_a_woken_process_that_trusts_its_lease_is_noticed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async def body(pair: Pair) -> None:
        mend = pair.begin("freeze")
        waiting = asyncio.ensure_future(pair.world.target.ask(NODE, Request(pair.point, ReadPoint()), 30_000))
        await until(lambda: pair.epoch == 2)
        monkeypatch.setattr("nodes.cluster.lease.Lease.is_valid", True)
        await mend()
        await asyncio.gather(waiting, return_exceptions=True)
        assert f"answered ReadPoint of {pair.point} with 200" in pair.acts

    play(tmp_path, body)


def test_after_a_short_freeze_the_same_process_goes_on(tmp_path: Path) -> None:
    async def body(pair: Pair) -> None:
        mend = pair.begin("freeze")
        await asyncio.sleep(8.5)
        await mend()
        await asyncio.sleep(15)
        assert ((await pair.reserve("ana")).status, pair.epoch) == (201, 1)

    play(tmp_path, body)


def test_nobody_takes_over_while_a_crash_keeps_the_node_down(tmp_path: Path) -> None:
    async def body(pair: Pair) -> None:
        wake = pair.begin("freeze")
        restart = pair.world.fault_injector.begin(pair.small.fault(Crash, kind="crash", node=NODE))
        await asyncio.sleep(15)
        await wake()
        assert pair.epoch is None
        await restart()
        assert pair.epoch == 2

    play(tmp_path, body)


def test_a_failover_replaces_the_processes_of_all_nodes(tmp_path: Path) -> None:
    async def body(pair: Pair) -> None:
        await pair.reserve("ana")
        await pair.world.fault_injector.begin(pair.small.fault(Failover, kind="failover"))()
        assert [host.node and host.node.actor.epoch for host in pair.world.hosts.values()] == [2, 2]
        assert (await pair.reserve("bia")).status == 409

    play(tmp_path, body)
