"""Tasks that call a function in a worker process."""

import os
import signal
from collections.abc import Callable
from typing import Any

from sim.engine.processes.child import Channel
from sim.studies.experiments.replication import Task


class InWorker:
    """Calls a function in the worker that receives it."""

    def __init__(self, function: Callable[..., object], *arguments: object) -> None:
        self._call = (function, arguments)

    def __reduce__(self) -> tuple[Any, ...]:
        return self._call


def task_that_calls(function: Callable[..., object], *arguments: object) -> Task:
    """Return a task with an invalid scenario."""
    data: Any = {"name": InWorker(function, *arguments)}
    return Task("key", 0, 1, data, "none", "")


def stop_within_the_result(pid: int | None, number: int) -> None:
    """Make this worker write only the beginning of its result, and then send a signal; by default to itself."""

    def send(channel: Channel, _: object) -> None:
        channel.socket.sendall((100_000).to_bytes(8) + b"the beginning")
        os.kill(pid or os.getpid(), number)
        signal.pause()

    Channel.send = send  # type: ignore[assignment, method-assign]
