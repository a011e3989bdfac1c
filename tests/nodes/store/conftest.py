import asyncio

import pytest
from sqlalchemy import make_url

from nodes.config import Limits
from nodes.store.postgres.election import Election, LockSession


@pytest.fixture
async def compete():
    """Starts an election; its session is closed after the test."""
    tasks: list[asyncio.Task[LockSession]] = []

    def start(url: str, limits: Limits | None = None) -> asyncio.Task[LockSession]:
        election = Election(make_url(url), "server1", limits or Limits(), accepts_async_replica=True)
        tasks.append(asyncio.create_task(election.win()))
        return tasks[-1]

    yield start
    for task in tasks:
        task.cancel()
    for outcome in await asyncio.gather(*tasks, return_exceptions=True):
        if isinstance(outcome, LockSession):
            await outcome.release()
