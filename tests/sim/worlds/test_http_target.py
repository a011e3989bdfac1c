"""The fleet's HTTP client."""

import pytest

from nodes.domain.commands import Cancel
from nodes.requests.request import Request
from sim.fleet.client.target import NoResponseError
from sim.worlds.http_target import HttpTarget
from tests.nodes.cluster.peers.strange_owner import answers, drop, strange_owner


async def test_a_cancellation_whose_connection_broke_is_not_repeated_by_the_http_library() -> None:
    """Aiohttp repeats a DELETE by default. If the second one could not connect, the first would count as never sent."""
    cancel = Request("server1.a", Cancel("server1.a.r1-1", "ana"), key="k")
    async with strange_owner(answers("200 OK", b"{}")) as owner:
        target = HttpTarget({"server1": owner.url}, 8)
        try:
            await target.ask("server1", cancel, 5_000)
            owner.behave = drop
            with pytest.raises(NoResponseError):
                await target.ask("server1", cancel, 5_000)
        finally:
            await target.close()
        assert len(owner.seen) == 2
