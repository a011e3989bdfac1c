"""Gives back what a run's drivers still hold on remote nodes, so that it blocks neither real drivers nor the next run."""

import asyncio
import time
from collections.abc import Iterator
from pathlib import Path

from nodes.domain.commands import Cancel, Stop
from nodes.domain.ids import owner_of
from nodes.requests.request import Request
from sim.databases import open_read_only
from sim.fleet.target import NoAnswerError, NotSentError
from sim.worlds.http_target import HttpTarget
from sim.worlds.remote import RemoteWorld

_AT_ONCE = 8
_TIMEOUT_MS = 5_000
_BUSY = (429, 503)
_RETRIES_S = 60.0
"""For how long requests that a busy node turns away are repeated."""


async def give_back(world: RemoteWorld, folder: Path, driver_suffix: str) -> int:
    """Stop the sessions and cancel the reservations that the exports in ``folder`` have for drivers with this suffix.

    Returns how many of them the nodes still hold, for example because their terms forbid a late cancellation.
    """
    target = HttpTarget(world.urls, _AT_ONCE, world.credentials)
    requests = list(_releases(folder, driver_suffix))
    held, deadline_s = len(requests), time.monotonic() + _RETRIES_S

    async def send() -> None:
        nonlocal held
        while requests:
            request = requests.pop()
            try:
                answer = await target.ask(owner_of(request.point_id), request, _TIMEOUT_MS)
            except (NotSentError, NoAnswerError):
                return  # each further request would take as long to fail
            if answer.status in _BUSY and time.monotonic() < deadline_s:  # the run may have used up a rate limit
                requests.append(request)
                await asyncio.sleep(answer.retry_after_s or 1)
            held -= answer.status < 300

    try:
        await asyncio.gather(*(send() for _ in range(_AT_ONCE)))
    finally:
        await target.close()
    return held


def _releases(folder: Path, driver_suffix: str) -> Iterator[Request]:
    """Yield a request for each session and reservation that is still in force."""
    query = "SELECT id, point_id, driver_id FROM {} WHERE status = ? AND driver_id LIKE '%' || ?"
    for path in folder.glob("*.db"):
        with open_read_only(path) as connection:
            for name, point, driver in connection.execute(query.format("session"), ("ACTIVE", driver_suffix)):
                yield Request(point, Stop(name, None, driver), f"leftover-{name}")
            for name, point, driver in connection.execute(query.format("reservation"), ("RESERVED", driver_suffix)):
                yield Request(point, Cancel(name, driver), f"leftover-{name}")
