"""Planted bugs in the strategies that the laboratory compares with the mailbox."""

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from sim.own_code.attempt import Attempt


@planted_bug(
    "sim.worlds.virtual.strategies.built_in:row_lock",
    "P1",
    budget_seeds=20,
    settings={"network": {"strategy": "row_lock"}},
)
async def lock_released_before_commit(original: Callable[..., Awaitable[None]], attempt: Attempt) -> None:
    """The strategy ``row_lock`` releases its lock after the read, so the next request reads the row before the commit is
    on disk. Reported as ``overlap-in-journal``.
    """
    locked = attempt.shared.setdefault("locked", set())
    if attempt.point_id in locked:
        attempt.refuse()
        return
    locked.add(attempt.point_id)
    try:
        row = await attempt.read()
    finally:
        locked.remove(attempt.point_id)
    await attempt.commit(row)


@planted_bug(
    "sim.worlds.virtual.strategies.built_in:optimistic",
    "P1",
    budget_seeds=20,
    settings={"network": {"strategy": "optimistic"}},
)
async def version_not_compared(original: Callable[..., Awaitable[None]], attempt: Attempt, tries: int) -> None:
    """The strategy ``optimistic`` commits without comparing the row's version. Reported as ``overlap-in-journal``."""
    await attempt.commit(await attempt.read())
