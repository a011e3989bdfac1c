"""Shrinks a failing sequence by deleting steps."""

from collections.abc import Awaitable, Callable


async def shrink[T](steps: list[T], still_fails: Callable[[list[T]], Awaitable[bool]]) -> list[T]:
    """Return a failing part of the steps. The last step shows the violation, and stays.

    Each replay costs a point, so long runs of steps are deleted first, and single steps last.
    """
    size = len(steps)
    while size > 1:
        size //= 2
        end = len(steps) - 1
        while end > 0:
            start = max(0, end - size)
            shorter = steps[:start] + steps[end:]
            if len(shorter) > 1 and await still_fails(shorter):
                steps = shorter
            end = start
    return steps
