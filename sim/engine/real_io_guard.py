"""Guard against real I/O in virtual time: sockets, processes, threads and sleeps raise ``RealIOError``."""

import asyncio
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NoReturn, override

from sim.engine.errors import RealIOError

_FORBIDDEN_METHODS = [
    "add_reader",
    "remove_reader",
    "add_writer",
    "remove_writer",
    "add_signal_handler",
    "remove_signal_handler",
    "connect_accepted_socket",
    "connect_read_pipe",
    "connect_write_pipe",
    "create_connection",
    "create_datagram_endpoint",
    "create_server",
    "create_unix_connection",
    "create_unix_server",
    "getaddrinfo",
    "getnameinfo",
    "sendfile",
    "sock_accept",
    "sock_connect",
    "sock_recv",
    "sock_recv_into",
    "sock_recvfrom",
    "sock_recvfrom_into",
    "sock_sendall",
    "sock_sendfile",
    "sock_sendto",
    "start_tls",
    "subprocess_exec",
    "subprocess_shell",
    "run_forever",
]
"""Methods of ``asyncio.AbstractEventLoop`` that need the operating system or another thread."""

_FORBIDDEN_AUDIT_EVENTS = frozenset(
    {
        "os.fork",
        "os.posix_spawn",
        "os.system",
        "socket.__new__",
        "socket.connect",
        "socket.getaddrinfo",
        "subprocess.Popen",
        "time.sleep",
        "_thread.start_joinable_thread",
        "_thread.start_new_thread",
    }
)
"""CPython's audit events that are forbidden in virtual time (https://docs.python.org/3/library/audit_events.html)."""

_GUARDED_THREAD: int | None = None
"""Id of the thread that runs in virtual time. Other threads, such as a notebook's, are not guarded."""
_IS_INSTALLED = False


def _audit_hook(event: str, _: tuple[Any, ...]) -> None:
    if _GUARDED_THREAD is not None and event in _FORBIDDEN_AUDIT_EVENTS and threading.get_ident() == _GUARDED_THREAD:
        raise RealIOError(f"{event}: forbidden in virtual time")


def _forbidden_method(name: str) -> Callable[..., NoReturn]:
    def forbidden(_self: object, *_args: object, **_kwargs: object) -> NoReturn:
        raise RealIOError(f"loop.{name}: forbidden in virtual time")

    return forbidden


class RealIOGuard(asyncio.AbstractEventLoop):
    """Base class that implements the event loop methods which virtual time forbids.

    The methods raise ``RealIOError``, except that ``run_in_executor`` calls the function in the loop's own thread.
    """

    @contextmanager
    def guarded(self) -> Iterator[None]:
        """Context manager in which real sockets, processes, threads and sleeps raise ``RealIOError``, whatever code
        uses them in this thread.
        """
        global _GUARDED_THREAD, _IS_INSTALLED  # noqa: PLW0603 - audit hooks apply to the whole process and cannot be removed
        if not _IS_INSTALLED:
            sys.addaudithook(_audit_hook)
            _IS_INSTALLED = True
        before = _GUARDED_THREAD
        _GUARDED_THREAD = threading.get_ident()
        try:
            yield
        finally:
            _GUARDED_THREAD = before

    @override
    def run_in_executor(  # type: ignore[override]
        self, _executor: object, func: Callable[..., Any], *args: Any
    ) -> asyncio.Future[Any]:
        """Call the function in the loop's next turn."""
        future = self.create_future()

        def call() -> None:
            if future.cancelled():
                return
            try:
                result = func(*args)
            except Exception as error:  # noqa: BLE001 - the caller awaits it
                future.set_exception(error)
            else:
                future.set_result(result)

        self.call_soon(call)
        return future

    @override
    def call_soon_threadsafe(self, callback: Callable[..., object], *_args: Any, **_: Any) -> NoReturn:  # type: ignore[override]
        """Raise ``RealIOError``: virtual time has a single thread."""
        raise RealIOError(
            f"loop.call_soon_threadsafe({getattr(callback, '__qualname__', '?')}): there are no threads in virtual time"
        )

    @override
    async def shutdown_asyncgens(self) -> None:
        """Do nothing: the run closes its own generators."""

    @override
    async def shutdown_default_executor(self, timeout: float | None = None) -> None:
        """Do nothing: there is no executor."""


for _name in _FORBIDDEN_METHODS:
    setattr(RealIOGuard, _name, _forbidden_method(_name))
