"""Calls to a worker process (``_worker``), on this machine or through one of Dask's workers."""

import asyncio
import pickle
import socket
import subprocess
import sys
from contextlib import suppress
from typing import Any, Protocol
from uuid import uuid4

from nodes.version import VERSION
from sim._wording import numeral
from sim.child_python import child_environment
from sim.errors import LaboratoryError

_PROGRAM = "from sim.runs._worker import main; main()"
"""With ``-m`` the module's classes would be pickled as those of ``__main__``."""
_END_S = 5.0
_RELAY_S = 5.0
"""Time that Dask gets for a call, besides the worker's."""


class WorkerError(LaboratoryError):
    """A worker of the load generator cannot be used."""


class Link(Protocol):
    """A worker, which takes one call at a time."""

    where: str
    """Its process or machine, for messages."""

    def call(self, name: str, arguments: tuple[Any, ...], timeout_s: float) -> Any:
        """Call a method of the worker and wait for its result. Raises ``WorkerError``; then ``close`` is all that is left."""

    def close(self) -> None:
        """End the worker's process. Thread-safe."""


class ProcessLink:
    """Starts a worker on this machine."""

    def __init__(self) -> None:
        self._socket, theirs = socket.socketpair()
        self._file = self._socket.makefile("rb")
        with theirs:  # in its own session it doesn't get Ctrl-C: the main process collects its history, then ends it
            self.process = subprocess.Popen(  # noqa: S603 - ours
                [sys.executable, "-P", "-c", _PROGRAM],
                stdin=theirs.fileno(),
                env=child_environment(),
                start_new_session=True,
            )
        self.where = f"process {self.process.pid}"

    def call(self, name: str, arguments: tuple[Any, ...], timeout_s: float) -> Any:
        """See ``Link.call``."""
        try:
            self._socket.settimeout(timeout_s)
            self._socket.sendall(pickle.dumps((name, arguments)))
            problem, result = pickle.load(self._file)  # noqa: S301 - from our own process
        except TimeoutError:
            raise WorkerError(f"it did not answer for {numeral(timeout_s)} s") from None
        except (EOFError, OSError, ValueError, pickle.UnpicklingError):
            raise WorkerError(self._exit_reason()) from None
        if problem is not None:
            raise WorkerError(problem)
        return result

    def close(self) -> None:
        """See ``Link.close``."""
        self.process.kill()
        self.process.wait()
        self._file.close()
        self._socket.close()

    def _exit_reason(self) -> str:
        with suppress(subprocess.TimeoutExpired):
            code = self.process.wait(_END_S)
            return f"it was killed by signal {-code}" if code < 0 else f"it ended with exit code {code}"
        return "it closed its connection"


class DaskLink:
    """Starts a worker beside Dask's worker at ``address``, which passes the calls on.

    They are no tasks: Dask would repeat those of a lost worker elsewhere, and queue them behind others.
    """

    def __init__(self, client: Any, address: str) -> None:
        self.where = f"at {address}"
        self._client = client
        self._address = address
        self._id = uuid4().hex
        self._is_closed = False

    def call(self, name: str, arguments: tuple[Any, ...], timeout_s: float) -> Any:
        """See ``Link.call``."""

        async def relayed() -> Any:
            message = pickle.dumps(arguments)  # Dask would search them for data that it encodes in its own ways
            return await self._client.run(_relay, self._id, name, message, timeout_s, workers=[self._address])

        try:
            answer = self._client.sync(relayed, callback_timeout=timeout_s + _RELAY_S)[self._address]
        except OSError as error:  # also a timeout
            raise WorkerError("Dask's worker is gone, or does not answer") from error
        except Exception as error:  # Dask raises whatever happened there, such as a missing module
            raise WorkerError(f"Dask's worker cannot run Recarga {VERSION}: {error!r:.200}") from error
        problem, result = pickle.loads(answer)  # noqa: S301 - as all that a Dask cluster sends
        if problem is not None:
            raise WorkerError(problem)
        return result

    def close(self) -> None:
        """See ``Link.close``. A worker that can't be reached ends by itself."""
        if not self._is_closed:
            self._is_closed = True
            with suppress(WorkerError):
                self.call("close", (), 0)


_relayed: dict[str, ProcessLink] = {}
"""In Dask's worker: the processes that it has started, by the id of their ``DaskLink``."""


async def _relay(link_id: str, name: str, message: bytes, timeout_s: float) -> bytes:
    """Pass a call on, in Dask's worker. ``hello`` starts the process, ``close`` ends it."""
    if name == "hello":
        _relayed[link_id] = ProcessLink()
    link = _relayed.pop(link_id, None) if name == "close" else _relayed.get(link_id)
    try:
        if link is None:
            raise WorkerError("Dask's worker was restarted")  # noqa: TRY301 - returned like the others
        if name == "close":
            link.close()
            return pickle.dumps((None, None))
        arguments = pickle.loads(message)  # noqa: S301 - as all that a Dask client sends
        return pickle.dumps((None, await asyncio.to_thread(link.call, name, arguments, timeout_s)))
    except WorkerError as error:
        return pickle.dumps((str(error), None))
