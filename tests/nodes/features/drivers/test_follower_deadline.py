"""The wait for the directory comes after a booking, and must still end before the booking's deadline."""

import asyncio

import pytest

from nodes.domain.commands import Reserve
from tests.nodes.running import running_node


@pytest.mark.slow
async def test_a_follower_gets_only_the_time_that_is_left(tmp_path):
    async with running_node(tmp_path) as client:
        await client.create()
        left_ms = []
        client.node.dispatcher.routes[Reserve].guards.append(lambda *_: asyncio.sleep(0.05))
        client.node.dispatcher.follow([Reserve], lambda _, time_ms: left_ms.append(time_ms))
        assert (await client.reserve()).status == 201
        assert 0 < left_ms[0] <= client.node.config.limits.request_timeout_ms - 45
