"""Answers whose sender dies before or after it has sent them."""

import asyncio
from collections.abc import Coroutine
from typing import Any

import pytest
from simpy import Environment

from nodes.responses.response import Response
from sim.engine.loop import VirtualLoop
from sim.scenario.distribution import Distribution
from sim.scenario.virtual import Virtual
from sim.worlds.virtual.connections import BrokenError, Connections
from sim.worlds.virtual.network import Chance, Network

RESPONSE = Response(201, b"{}")


class Machine:
    """A host that answers after some time."""

    machine = "server1"
    is_listening = True
    starts = 1

    def __init__(self, takes_s: float) -> None:
        self._takes_s = takes_s

    async def serve(self) -> Response:
        await asyncio.sleep(self._takes_s)
        return RESPONSE

    def spawn(self, coroutine: Coroutine[Any, Any, Response]) -> asyncio.Task[Response]:
        return asyncio.get_running_loop().create_task(coroutine)


def call(takes_s: float, dies_after_s: float | None, seed: int = 1) -> Response:
    """Call a machine that dies that long after the call; None: right after it has sent its answer."""
    loop = VirtualLoop(Environment())  # type: ignore[abstract] # see ``RealIOGuard``
    virtual = Virtual(latency_ms=Distribution(uniform=(1, 1_000)))
    connections = Connections(Network(loop, virtual, Chance(seed, "network")))
    machine = Machine(takes_s)
    if dies_after_s is None:
        connections.on_response = connections.break_all
    else:
        loop.call_later(dies_after_s, connections.break_all, machine.machine)
    return loop.run_until_complete(connections.call("vehicles", machine, "k", machine.serve, 10.0))


def test_an_answer_arrives_although_its_sender_has_died() -> None:
    """The kernel sends what was written before it closes the connection."""
    assert [call(1.0, None, seed) for seed in range(20)] == [RESPONSE] * 20


def test_a_caller_is_disconnected_if_the_host_dies_before_it_answers() -> None:
    with pytest.raises(BrokenError) as broken:
        call(5.0, 2.0)
    assert broken.value.reason == "disconnected"
