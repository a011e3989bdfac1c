"""A process of the simulation: the group of callbacks and tasks that can be paused or killed together."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from contextvars import Context, ContextVar, copy_context
from typing import Any

CURRENT_PROCESS: ContextVar[SimulatedProcess | None] = ContextVar("simulated_process", default=None)
"""The process whose code is running. Tasks, timers and callbacks inherit it through their context."""

_PRUNE_MIN = 64


class SimulatedProcess:
    """The tasks and callbacks of one simulated process, from its start until it is killed.

    Everything that is scheduled inside ``run`` belongs to the process, and so does everything that this code
    schedules.

    Killing works like SIGKILL: after ``die`` no callback of the process runs, and no cleanup code has an effect.
    Pausing works like SIGSTOP: callbacks that become ready are kept in ``deferred`` until the process continues.
    """

    def __init__(self, name: str) -> None:
        self.name = name
        self.is_dead = False
        self.is_paused = False
        self.deferred: list[asyncio.Handle] = []
        """Callbacks that became ready while the process was paused, in order."""
        self.tasks: list[asyncio.Task[Any]] = []
        self.context: Context = copy_context()
        self.context.run(CURRENT_PROCESS.set, self)
        self._prune_at = _PRUNE_MIN

    def run[T](self, function: Callable[..., T], *arguments: Any) -> T:
        """Call a function in the process's context."""
        return self.context.copy().run(function, *arguments)

    def add(self, task: asyncio.Task[Any]) -> None:
        """Register a task, so that ``die`` can close it."""
        self.tasks.append(task)
        if len(self.tasks) >= self._prune_at:
            self.tasks = [other for other in self.tasks if not other.done()]
            self._prune_at = max(_PRUNE_MIN, 2 * len(self.tasks))

    def die(self) -> None:
        """Kill the process, and close its coroutines.

        The coroutines are closed now, because the garbage collector would otherwise close them at a moment that differs
        between runs. Callbacks that the coroutines schedule while closing never run.
        """
        self.is_dead = True
        self.deferred.clear()
        tasks = self.tasks
        self.tasks = []
        for task in tasks:
            if not task.done():
                task._log_destroy_pending = False  # type: ignore[attr-defined]  # closed below, so never done
                self.context.copy().run(_close_coroutine, task)


def _close_coroutine(task: asyncio.Task[Any]) -> None:
    coroutine = task.get_coro()
    assert coroutine is not None, "only a task that has ended eagerly has no coroutine"
    with suppress(Exception):  # a coroutine may raise or even await while it is closed; the process is dead anyway
        coroutine.close()
