"""Calls between simulated hosts: what the caller learns, and how often the request is executed."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

import pytest

from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response
from sim.engine.errors import UnhandledError
from sim.worlds.virtual.connections import BrokenError, Connections, RefusedError
from tests.nodes.contracts.peer_worlds import VirtualOwner
from tests.sim.worlds.virtual.plain_network import fault, new_network, play

OK = Response(200, b"{}")
READ = Request("b.a", ReadPoint())


class Called:
    """Host ``a`` calls host ``b``."""

    def __init__(self, seed: int = 1) -> None:
        self.network = new_network(seed)
        self.connections = Connections(self.network)
        self.copied: list[str] = []
        self.connections.on_copy = self.copied.append
        self.owner = VirtualOwner("b", self.network, self.connections, OK)

    async def call(self, label: str = "x", timeout_s: float = 5.0) -> Response:
        return await self.connections.call("a", self.owner, label, self.serve, timeout_s)

    def serve(self) -> Coroutine[Any, Any, Response]:
        return self.owner.ask(READ, 1_000, None)

    async def fate(self, label: str, timeout_s: float = 5.0) -> str:
        try:
            return str((await self.call(label, timeout_s)).status)
        except RefusedError:
            return "refused"
        except BrokenError as error:
            return error.reason


def played(test: Callable[[Called], Coroutine[Any, Any, None]]) -> Callable[[], None]:
    """Play a test with two hosts of its own."""

    def run() -> None:
        called = Called()

        async def main() -> None:
            await test(called)
            called.owner.end()

        play(called.network, main)

    run.__doc__ = test.__doc__
    run.__name__ = test.__name__
    return run


@played
async def test_a_connection_is_reused_until_the_host_dies(called: Called) -> None:
    """The first call takes two round trips, later ones take one."""
    network = called.network
    await called.call()
    assert network.messages == 4
    await called.call("y")
    assert network.messages == 6
    called.connections.break_all("b")
    called.owner.starts += 1
    await asyncio.sleep(1)
    await called.call("z")
    assert network.messages == 11, "word of its death, and four for a new connection"
    assert called.owner.acted == 3


@played
async def test_a_caller_that_missed_the_death_of_a_process_is_disconnected(called: Called) -> None:
    """The new process doesn't serve requests on an old connection, but the caller can't know that."""
    await called.call()
    called.network.faults.append(fault("one_way", **{"from": ["b"], "to": ["a"]}))
    called.connections.break_all("b")
    called.owner.starts += 1
    called.network.faults.clear()
    assert await called.fate("y") == "disconnected"
    assert called.owner.acted == 1
    assert await called.fate("z") == "200", "and then it knows"


@played
async def test_a_request_on_its_way_does_not_reach_the_next_process(called: Called) -> None:
    await called.call()
    asking = asyncio.ensure_future(called.fate("y"))
    await asyncio.sleep(0)
    called.connections.break_all("b")
    called.owner.starts += 1
    assert await asking == "disconnected"
    assert called.owner.acted == 1


@played
async def test_a_host_that_does_not_listen_refuses_connections(called: Called) -> None:
    """At once, so the request has no effect."""
    called.owner.is_listening = False
    assert await called.fate("x") == "refused"
    assert called.network.loop.time() < 0.01
    called.owner.is_listening = True
    assert await called.fate("y") == "200"
    assert called.owner.acted == 1


@played
async def test_a_host_that_died_with_an_open_connection_resets_it(called: Called) -> None:
    """The caller can't know whether its request was executed."""
    await called.call()
    called.owner.is_listening = False
    assert await called.fate("y") == "disconnected"
    assert called.owner.acted == 1


@played
async def test_there_is_no_connection_across_a_partition(called: Called) -> None:
    """One direction is enough. The caller gives up after two seconds, and the request has no effect."""
    for cut in ({"from": ["a"], "to": ["b"]}, {"from": ["b"], "to": ["a"]}):
        called.network.faults[:] = [fault("one_way", **cut)]
        begun_s = called.network.loop.time()
        assert await called.fate(f"x {cut}") == "refused"
        assert called.network.loop.time() - begun_s == pytest.approx(2.0)
    called.network.faults.clear()
    await asyncio.sleep(60)
    assert called.owner.acted == 0


@played
async def test_a_lost_answer_leaves_the_outcome_unknown(called: Called) -> None:
    """Although the request was executed."""
    await called.call()
    called.network.faults.append(fault("one_way", **{"from": ["b"], "to": ["a"]}))
    assert await called.fate("y", 3.0) == "timeout"
    assert called.owner.acted == 2
    called.network.faults[:] = [fault("one_way", **{"from": ["a"], "to": ["b"]})]
    called.connections._open["a", "b"] = called.owner.starts
    assert await called.fate("z", 3.0) == "timeout"
    assert called.owner.acted == 2, "and this one never came"


@played
async def test_the_timeout_counts_from_the_call(called: Called) -> None:
    """A connection on which a call has timed out isn't used again."""
    called.owner.hang()
    assert await called.fate("x", 0.5) == "timeout"
    assert called.network.loop.time() == pytest.approx(0.5)
    called.owner.respond(OK)
    before = called.network.messages
    assert await called.fate("y") == "200"
    assert called.network.messages - before == 4


@played
async def test_duplicated_requests_are_executed_twice_and_reported(called: Called) -> None:
    """It is up to the node to give them a single effect."""
    called.network.faults.append(fault("duplicate", share=1.0))
    assert await called.fate("x") == "200"
    await asyncio.sleep(1)
    assert called.owner.acted == 2
    assert called.copied == ["x"]


@played
async def test_a_copy_is_executed_and_its_answer_discarded(called: Called) -> None:
    called.connections.send_copy("a", called.owner, "copy", called.serve)
    await asyncio.sleep(1)
    assert called.owner.acted == 1


def test_a_lossy_network_loses_requests_and_answers() -> None:
    """Connecting only takes longer."""
    called = Called()
    fates: list[tuple[str, int]] = []

    async def main() -> None:
        called.network.faults.append(fault("loss", share=0.3))
        for number in range(100):
            acted = called.owner.acted
            fate = await called.fate(f"call {number}")
            fates.append((fate, called.owner.acted - acted))

    play(called.network, main)
    assert set(fates) == {("200", 1), ("timeout", 0), ("timeout", 1), ("refused", 0)} or set(fates) == {
        ("200", 1),
        ("timeout", 0),
        ("timeout", 1),
    }
    assert 30 < sum(fate == "200" for fate, _ in fates) < 70


@played
async def test_a_cancelled_call_leaves_nothing_behind(called: Called) -> None:
    """The host still executes the request."""
    called.owner.hang()
    waiting = asyncio.ensure_future(called.call())
    await asyncio.sleep(0.1)
    waiting.cancel()
    await asyncio.wait([waiting])
    assert called.owner.acted == 1
    called.connections.break_all("b")
    await asyncio.sleep(1)
    called.owner.respond(OK)
    assert await called.fate("y") == "200"


def test_an_exception_of_the_host_ends_the_run() -> None:
    """Nodes return all expected errors as answers."""
    called = Called()

    async def fails() -> Response:
        raise ZeroDivisionError("ours")

    async def main() -> None:
        await called.connections.call("a", called.owner, "x", fails, 5.0)

    with pytest.raises(UnhandledError, match="b failed: ZeroDivisionError: ours"):
        play(called.network, main)
