"""The coroutine of a user's strategy and the tasks that it starts, which are guarded and blamed alike."""

import asyncio
from collections.abc import Callable, Coroutine, Generator
from types import coroutine
from typing import Any, NoReturn

from nodes.errors import StoreError
from sim.engine.loop import VirtualLoop
from sim.errors import OwnCodeError
from sim.own_code.mistakes import Forbidden, close_quietly, guarded, mistake

_STEPS_PER_INSTANT_MAX = 10_000
"""Number of waits that take no virtual time, from which a coroutine counts as spinning."""
_UNHANDLED_S_MAX = 5
"""Time within which the strategy must await a task that has failed."""

Running = Coroutine[Any, Any, Any]


class OwnTasks:
    """Runs the coroutines of the strategy at ``address``."""

    def __init__(self, address: str, loop: VirtualLoop) -> None:
        self._address = address
        self._loop = loop
        self._ended: dict[asyncio.Task[Any], None] = {}

    @coroutine
    def step_through(self, running: Running) -> Generator[Any, Any, Any]:
        """Await a coroutine, with a guard around each of its steps."""
        resume: Callable[[Any], Any] = running.send
        value: object = None
        steps = 0
        while True:
            self._loop.task_factory = self._create_task
            try:
                with guarded(running):
                    awaited = resume(value)
            except StopIteration as end:
                return end.value
            except SystemExit as error:  # asyncio would end the program
                raise Forbidden(repr(error)).with_traceback(error.__traceback__) from None
            finally:
                self._loop.task_factory = asyncio.Task
            before_s = self._loop.time()
            try:
                value = yield awaited
                resume = running.send
            except GeneratorExit:  # the node has crashed
                close_quietly(running)
                raise
            except BaseException as error:  # noqa: BLE001 - the coroutine gets it
                value = error
                resume = running.throw
            steps = steps + 1 if self._loop.time() == before_s else 0
            if steps > _STEPS_PER_INSTANT_MAX:
                running.throw(Forbidden("the strategy loops here without end, and lets no time pass"))

    def end_run(self, error: OwnCodeError) -> None:
        """End the run, outside the node's process. A task's unhandled error goes first, being the probable cause."""
        unhandled = filter(None, map(self._unhandled_error, self._ended))
        self._loop.schedule(0, _raise, next(unhandled, error))

    def _create_task(self, running: Any, **options: Any) -> asyncio.Task[Any]:
        async def run() -> Any:
            return await self.step_through(running)

        def on_end(task: asyncio.Task[Any]) -> None:
            running.close()  # a task may be cancelled before its first step
            self._ended[task] = None
            self._loop.call_later(_UNHANDLED_S_MAX, self._check_handled, task)

        frame = getattr(running, "cr_frame", None)
        if frame and frame.f_globals["__name__"].startswith(("nodes.", "sim.worlds.")):  # such as the journal's writer
            return asyncio.Task(running, **options)
        task = asyncio.Task(run(), **options)
        task.add_done_callback(on_end)
        return task

    def _check_handled(self, task: asyncio.Task[Any]) -> None:
        del self._ended[task]
        if error := self._unhandled_error(task):
            self.end_run(error)

    def _unhandled_error(self, task: asyncio.Task[Any]) -> OwnCodeError | None:
        error = task.exception() if task._log_traceback else None  # noqa: SLF001 - asyncio's mark of an unread error
        return None if error is None or isinstance(error, StoreError) else mistake(self._address, error)


def _raise(error: OwnCodeError) -> NoReturn:
    raise error
