"""A worker process on another machine, started by a Dask worker that relays the requests."""

import asyncio
import pickle
from collections.abc import Callable
from contextlib import suppress
from typing import Any
from uuid import uuid4

from nodes.util.version import VERSION
from sim.engine.processes.child import Child
from sim.errors import WorkerError

_RELAY_S = 5.0
"""Time that Dask gets for a call, besides the worker's."""


class DaskChild:
    """A ``Child`` of Dask's worker at ``address``, in a separate session. The first call starts the child.

    Calls are not submitted as Dask tasks: Dask would repeat a lost worker's tasks elsewhere, and queue tasks behind
    others.
    """

    def __init__(self, module: str, client: Any, address: str) -> None:
        self.where = f"at {address}"
        self._module_to_start: str | None = module
        self._client = client
        self._address = address
        self._id = uuid4().hex
        self._is_closed = False

    def call(self, request: tuple[Any, ...], timeout_s: float) -> Any:
        """Send a request to the child through Dask's worker, and return the result or raise the child's error.

        Raises ``WorkerError`` if the child or Dask's worker is gone, or doesn't answer in time.
        """
        module = self._module_to_start
        self._module_to_start = None
        message = pickle.dumps(request)  # Dask would search it for data that it encodes in its own ways
        result = pickle.loads(self._run(timeout_s, _relay, module, message, timeout_s))  # noqa: S301 - as all that Dask sends
        if isinstance(result, Exception):
            raise result
        return result

    def close(self) -> None:
        """Ask Dask's worker to kill the child. A child that can't be reached ends by itself."""
        if not self._is_closed:
            self._is_closed = True
            with suppress(WorkerError):
                self._run(0, _end)

    def _run(self, timeout_s: float, function: Callable[..., Any], *arguments: Any) -> Any:
        """Call a function in Dask's worker, with the child's id first."""

        async def run() -> Any:
            return await self._client.run(function, self._id, *arguments, workers=[self._address])

        try:
            return self._client.sync(run, callback_timeout=timeout_s + _RELAY_S)[self._address]
        except OSError as error:  # also a timeout
            raise WorkerError("Dask's worker is gone, or does not answer") from error
        except Exception as error:  # Dask raises whatever happened there, such as a missing module
            raise WorkerError(f"Dask's worker cannot run Recarga {VERSION}: {error!r:.200}") from error


# In Dask's worker

_children: dict[str, Child] = {}
"""The children of this Dask worker, by the id of the corresponding ``DaskChild``."""


async def _relay(child_id: str, module_to_start: str | None, message: bytes, timeout_s: float) -> bytes:
    if module_to_start is not None:
        _children[child_id] = Child(module_to_start, start_new_session=True)
    if child_id not in _children:
        return pickle.dumps(WorkerError("Dask's worker was restarted"))
    request = pickle.loads(message)  # noqa: S301 - as all that Dask sends
    try:
        return pickle.dumps(await asyncio.to_thread(_children[child_id].call, request, timeout_s))
    except WorkerError as error:
        return pickle.dumps(error)


def _end(child_id: str) -> None:
    if child := _children.pop(child_id, None):
        child.close()
