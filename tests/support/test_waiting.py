"""The helpers that wait. One that returned too early would let many tests pass without a check."""

import asyncio

import pytest

from tests.nodes.contracts.playing import InVirtualTime
from tests.support.waiting import VIRTUAL_PATIENCE_S, until, wait_until


async def test_a_coroutine_is_awaited_and_not_taken_as_true():
    responses = [False, False, True]

    async def respond():
        return responses.pop(0)

    await until(respond, every_s=0)
    assert not responses


def test_in_virtual_time_a_wait_has_a_limit_of_its_own():
    async def wait_in_vain():
        loop = asyncio.get_running_loop()
        began_s = loop.time()
        with pytest.raises(TimeoutError):
            await until(lambda: False)
        assert loop.time() - began_s == pytest.approx(VIRTUAL_PATIENCE_S)

    InVirtualTime().run(wait_in_vain())


def test_a_blocking_wait_returns_the_first_true_value_or_fails():
    assert wait_until(iter([None, "", "found"]).__next__, every_s=0) == "found"
    with pytest.raises(TimeoutError):
        wait_until(lambda: False, within_s=0)
