"""Forwarded requests in virtual time: deadline, refusals and circuit breaker."""

import asyncio
from pathlib import Path

import pytest

from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from nodes.responses.response import Response
from tests.sim.worlds.virtual.forwarding import reserve, two
from tests.sim.worlds.virtual.small_world import SmallWorld
from tests.support.waiting import until

ADAPTERS = [pytest.param((), id="direct"), pytest.param(("virtual.through_api=true",), id="through the API")]


@pytest.mark.parametrize("settings", ADAPTERS)
def test_the_owner_gets_the_remaining_time_of_the_caller(tmp_path: Path, settings: tuple[str, ...]) -> None:
    """Each hop keeps a tenth for the way back, as over HTTP."""

    async def body(small: SmallWorld) -> None:
        _, owner, _ = two(small)
        assert owner.node is not None
        handle = owner.node.actor.handle
        told = list[int | None]()

        async def noted(request: Request) -> Response:
            told.append(request.timeout_ms)
            return await handle(request)

        owner.node.actor.handle = noted  # type: ignore[method-assign]
        assert [(await reserve(small, n + 1, ms)).status for n, ms in enumerate((20_000, 1_200))] == [201, 201]
        assert told == [16_200, 972]

    SmallWorld(tmp_path, *settings).play(body)


@pytest.mark.parametrize("settings", ADAPTERS)
def test_an_owners_refusal_is_passed_on_unchanged(tmp_path: Path, settings: tuple[str, ...]) -> None:
    """With its ``Retry-After``. The circuit breaker stays closed, because the owner answers."""

    async def body(small: SmallWorld) -> None:
        _, owner, point_id = two(small)
        assert owner.node is not None
        owner.node.actor.draining = True
        for number in range(20):
            told = await reserve(small, number + 1)
            own = await small.world.target.ask(owner.id, Request(point_id, ReadPoint()), 5_000)
            assert (told.status, told.retry_after_s, told.body) == (503, 5, own.body)
        owner.node.actor.draining = False
        assert (await reserve(small, 1)).status == 201

    SmallWorld(tmp_path, *settings).play(body)


@pytest.mark.parametrize("settings", ADAPTERS)
def test_the_circuit_breaker_opens_for_an_unreachable_owner(tmp_path: Path, settings: tuple[str, ...]) -> None:
    """Callers then get a 503 at once. Soon after the owner is back it gets requests again."""

    async def body(small: SmallWorld) -> None:
        asked, owner, _ = two(small)
        assert asked.node is not None
        owner.is_kept_down = True
        owner.kill()
        limits = asked.node.config.limits
        unreachable = [await reserve(small, number + 1) for number in range(limits.breaker_failures + 1)]
        assert b"owner-unreachable" in unreachable[-1].body
        assert {response.status for response in unreachable[1:]} == {503}
        carried = small.world.network.messages
        refused = await reserve(small, 1)
        assert (refused.status, refused.retry_after_s) == (503, 1)
        assert small.world.network.messages - carried <= 4, "the caller's own: a connection, the question, the answer"
        owner.is_kept_down = False
        owner.start()
        await until(lambda: owner.is_listening)
        back_s = small.loop.time()
        loop = asyncio.get_running_loop()
        while (response := await reserve(small, 1)).status != 201:
            assert response.retry_after_s is not None
            await asyncio.sleep(response.retry_after_s)
        assert loop.time() - back_s <= 2 * limits.breaker_pause_ms_max / 1000

    SmallWorld(tmp_path, *settings).play(body)
