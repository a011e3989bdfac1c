"""Which replies are refusals, and what a queue still has to send."""

import asyncio

import pytest

from nodes.features.ocpi.client import Reply
from nodes.features.ocpi.retry_queue import DONE, RetryQueue
from nodes.util.supervisor import Supervisor
from tests.nodes.manual_clock import ManualClock


@pytest.mark.parametrize(
    ("http_status", "status", "is_refusal"), [(200, 2001, True), (401, 2000, False), (200, 4002, True)]
)
def test_only_a_working_party_refuses(http_status, status, is_refusal):
    assert Reply("no", http_status, status).is_refusal is is_refusal


@pytest.mark.parametrize("is_fresh", [True, False])
async def test_a_queue_is_idle_once_its_object_has_been_sent(is_fresh):
    sent = asyncio.Event()

    async def send(_key):
        sent.set()
        return DONE

    queue = RetryQueue("locations", ManualClock(), send, Supervisor())
    if is_fresh:
        queue.add("quay")
    else:
        queue.catch_up(["quay"])
    assert not queue.is_idle
    running = asyncio.create_task(queue.run())
    async with asyncio.timeout(5):
        await sent.wait()
    running.cancel()
    assert queue.is_idle
    assert queue.failing == {}
