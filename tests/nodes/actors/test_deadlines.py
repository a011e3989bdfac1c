"""One timer for the deadlines of all requests."""

import asyncio
from random import Random

import pytest
from simpy import Environment

from nodes.actors.deadlines import Deadlines
from nodes.actors.envelopes import Envelope
from nodes.errors import DeadlineExceeded
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from sim.engine.loop import VirtualLoop
from sim.worlds.virtual.clock import VirtualClock


@pytest.mark.parametrize("seed", range(5))
def test_each_request_expires_at_its_own_deadline_unless_it_was_removed(seed: int) -> None:
    rng = Random(seed)
    loop = VirtualLoop(Environment())
    deadlines = Deadlines(VirtualClock(loop, 0, rng))

    async def request() -> None:
        await asyncio.sleep(rng.uniform(0, 100))
        wait_s = rng.choice((0.1, 1, 5, 30))
        envelope = Envelope(Request("server1.a", ReadPoint()), loop.create_future(), loop.time() + wait_s)
        deadlines.add(envelope)
        if rng.random() < 0.5:
            with pytest.raises(DeadlineExceeded):
                await envelope.reply
            assert loop.time() == pytest.approx(envelope.deadline_s)
            deadlines.remove(envelope)
        else:
            await asyncio.sleep(wait_s / 2)
            deadlines.remove(envelope)
            await asyncio.sleep(wait_s)
            assert not envelope.reply.done()

    async def all_requests() -> None:
        await asyncio.gather(*(request() for _ in range(100)))

    loop.run_until_complete(all_requests())
