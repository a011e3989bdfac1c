"""The strategies that the laboratory compares with the mailbox, written as a user writes a strategy.

Each decides on the row that it has read, and so books twice if its lock or its version check is removed. Real nodes have
their own versions in ``nodes.actors.strategies``, which decide in memory.
"""

from sim.own_code.attempt import Attempt


async def unlocked(attempt: Attempt) -> None:
    """Read, decide and write, regardless of concurrent writes. This is the strategy ``none``."""
    await attempt.commit(await attempt.read())


async def row_lock(attempt: Attempt) -> None:
    """Lock the row from the read until the commit is on disk, and refuse a request for a locked row (``SKIP LOCKED``)."""
    locked = attempt.shared.setdefault("locked", set())
    if attempt.point_id in locked:
        attempt.refuse()
        return
    locked.add(attempt.point_id)
    try:
        await attempt.commit(await attempt.read())
    finally:
        locked.remove(attempt.point_id)


async def optimistic(attempt: Attempt, tries: int) -> None:
    """Commit only if the row's version is still current, and refuse the request after ``tries`` reads."""
    for _ in range(tries):
        if await attempt.commit(await attempt.read(), if_unchanged=True):
            return
    attempt.refuse()
