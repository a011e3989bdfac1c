"""A worker process, and the channel on which the worker answers the parent's requests, one at a time.

The parent ends a worker by killing the process. A worker never sees Ctrl-C, so the parent can still collect the
results. If the parent ends first, for example by SIGTERM or SIGKILL, the channel closes and the worker exits on next
using the channel. With ``exit_with_parent`` the worker exits at once.

Each worker has a separate channel, which ends with the process. ``ProcessPoolExecutor`` shares a single pipe among all
processes: if a process is killed while writing a result, the executor waits forever for the rest. ``multiprocessing``'s
connections have no time limit within a message.
"""

import os
import pickle
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Sequence
from contextlib import suppress
from threading import Thread
from typing import IO, Any, NoReturn, Protocol

from sim.engine.processes.python import child_environment
from sim.errors import WorkerError
from sim.util.wording import numeral

_PROGRAM = "import sys; sys.path[:0] = sys.argv[2:]; from {} import run_worker; run_worker()"
"""Python code that starts a worker, for ``python -c``.

With ``-m`` the module's classes would be pickled as classes of ``__main__``.
"""
_LENGTH_BYTES = 8
_END_S = 10.0
"""Time allowed for a process to end after closing the channel."""
_OUTPUT_LINES = 12
"""Number of lines of a dead worker's output shown in the error."""


class Channel:
    """One end of a socket that carries length-prefixed pickled messages."""

    def __init__(self, end: socket.socket) -> None:
        self.socket = end
        self._file = end.makefile("rb")

    def send(self, message: object) -> None:
        """Send a message. Raises ``OSError``."""
        data = pickle.dumps(message)
        self.socket.sendall(len(data).to_bytes(_LENGTH_BYTES) + data)

    def receive(self) -> Any:
        """Wait for a message. Raises ``OSError``."""
        length = int.from_bytes(self._read(_LENGTH_BYTES))
        return pickle.loads(self._read(length))  # noqa: S301 - both ends are ours

    def close(self) -> None:
        """Close this end."""
        self._file.close()
        self.socket.close()

    def _read(self, size: int) -> bytes:
        with suppress(ValueError):  # another thread has closed this end
            if len(data := self._file.read(size)) == size:
                return data
        raise ConnectionError("the channel was closed")


# The parent's side


class Link(Protocol):
    """Interface to a worker on any machine."""

    where: str
    """The worker's process or machine, for messages."""

    def call(self, request: tuple[Any, ...], timeout_s: float) -> Any:
        """Send a request and return the result, or raise the worker's error. Raises ``WorkerError`` if there is neither."""

    def close(self) -> None:
        """End the worker's process. Thread-safe."""


class Child:
    """A worker on this machine, which runs the function ``run_worker`` of ``module``. This function must call
    ``serve``.

    ``path`` comes first in the worker's ``sys.path``. ``options`` are passed to ``Popen``. Raises ``OSError``.
    """

    def __init__(self, module: str, python: str = sys.executable, path: Sequence[str] = (), **options: Any) -> None:
        options.setdefault("env", child_environment(python))
        ours, theirs = socket.socketpair()
        self.channel = Channel(ours)
        command = [python, "-P", "-c", _PROGRAM.format(module), str(theirs.fileno()), *path]
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])  # inherited: it holds even during imports
        try:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=[theirs.fileno()], **options)  # noqa: S603 - ours
        except OSError:
            self.channel.close()
            raise
        finally:
            theirs.close()
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        self.where = f"process {self.process.pid}"

    def call(self, request: tuple[Any, ...], timeout_s: float | None = None) -> Any:
        """Send a request to the worker process, and return the result or raise the worker's error.

        Raises ``WorkerError`` if the process has ended, or doesn't answer within ``timeout_s``.
        """
        try:
            self.channel.socket.settimeout(timeout_s)
            self.channel.send(request)
        except OSError as error:
            raise self._failure(error) from None
        return self.result()

    def result(self) -> Any:
        """Wait for the result of a request that was sent on ``channel``. Raises as ``call`` does."""
        try:
            result = self.channel.receive()
        except OSError as error:
            raise self._failure(error) from None
        if isinstance(result, Exception):
            raise result
        return result

    def close(self) -> None:
        """Kill the process, wait for the exit, and close the pipes and the channel. Thread-safe."""
        with self.process:
            self.process.kill()
        self.channel.close()

    def _failure(self, error: OSError) -> WorkerError:
        if isinstance(error, TimeoutError):
            return WorkerError(f"it did not answer for {numeral(self.channel.socket.gettimeout() or 0)} s")
        return WorkerError(f"it {self.exit_reason()}")

    def exit_reason(self) -> str:
        """Wait for the end of a process that has closed the channel, and return a description of the exit."""
        with suppress(subprocess.TimeoutExpired):
            code = self.process.wait(_END_S)
            return f"was killed by signal {-code}" if code < 0 else f"ended with exit code {code}"
        return "closed its connection"


def last_output(file: IO[bytes]) -> str:
    """Return the last lines of a worker's output.

    For a stack dump by ``faulthandler``, return the first lines, which are the innermost calls.
    """
    file.seek(0)
    lines = file.read().decode(errors="replace").splitlines()
    stacks = [at for at, line in enumerate(lines) if line.endswith("(most recent call first):")]
    shown = lines[stacks[-1] :][:_OUTPUT_LINES] if stacks else lines[-_OUTPUT_LINES:]
    return "".join(f"\n  {line}" for line in shown)


# The worker's side


def serve(respond: Callable[..., object], patience_s: Callable[[], float | None] = lambda: None) -> NoReturn:
    """Call ``respond`` with the items of each request, and send back the result or the error.

    Exits when the parent has ended, or is silent for the time that ``patience_s`` returns.
    """
    channel = Channel(socket.socket(fileno=int(sys.argv[1])))
    with suppress(ConnectionError, TimeoutError):
        while True:
            channel.socket.settimeout(patience_s())
            request = channel.receive()
            try:
                result = respond(*request)
            except Exception as error:  # noqa: BLE001 - the parent raises it
                result = error
            channel.send(result)
    os._exit(0)


def exit_with_parent() -> None:
    """Make this worker exit as soon as the parent has ended, even within a request."""

    def watch() -> None:
        os.read(0, 1)  # the parent never writes to stdin
        os._exit(0)

    Thread(target=watch, daemon=True).start()
