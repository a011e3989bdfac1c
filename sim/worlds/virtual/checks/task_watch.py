"""Lets a simulated node's restarting tasks meet a failed read, and notices a task that then stays dead."""

import asyncio
from functools import partial
from typing import Any

from nodes.errors import StoreUnreadable
from nodes.ports import Buggify
from nodes.util.supervisor import Work


class TaskWatch:
    """The restarting tasks of one process."""

    def __init__(self, buggify: Buggify) -> None:
        self._buggify = buggify
        self._disturbed: set[str] = set()
        """The names of the tasks that have had their fault. Further faults would lengthen the pauses to 30 s."""
        self._unfinished: dict[asyncio.Task[Any], str] = {}
        """The names of the tasks whose work is running or has failed."""

    def around(self, name: str, work: Work) -> Work:
        """Return watched work, for ``around_restarting`` of ``Supervisor``."""
        return partial(self._attempt, name, work)

    def dead(self) -> list[str]:
        """Return the names of the tasks that have ended after a failure, although nobody has cancelled them."""
        return [name for task, name in self._unfinished.items() if task.done() and not task.cancelling()]

    async def _attempt(self, name: str, work: Work) -> None:
        task = asyncio.current_task()
        assert task is not None
        self._unfinished[task] = name
        if name not in self._disturbed and self._buggify("store.unreadable"):
            self._disturbed.add(name)
            raise StoreUnreadable(name, "injected: there is no free connection")
        await work()
        del self._unfinished[task]
