"""Real I/O in virtual time raises ``RealIOError``, which names the call. Outside of a run it is allowed."""

import asyncio
import os
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from simpy import Environment

from sim.engine.errors import RealIOError
from sim.engine.loop import VirtualLoop
from sim.engine.real_io_guard import _FORBIDDEN_METHODS


def new_loop() -> VirtualLoop:
    return VirtualLoop(Environment())  # type: ignore[abstract]


async def _call(reach: Callable[[], Any]) -> None:
    found = reach()
    if asyncio.iscoroutine(found):
        await found


@pytest.mark.parametrize("name", [*_FORBIDDEN_METHODS, "call_soon_threadsafe"])
def test_a_loop_method_that_needs_real_io_raises_and_is_named(name: str) -> None:
    loop = new_loop()
    with pytest.raises(RealIOError, match=rf"loop\.{name}\b.*virtual time"):
        loop.run_until_complete(_call(lambda: getattr(loop, name)(print, print)))


def test_every_loop_method_is_implemented_or_forbidden() -> None:
    """The remaining ones raise ``NotImplementedError``. Nothing calls them in virtual time."""
    loop = new_loop()
    made = {name for name in dir(asyncio.AbstractEventLoop) if not name.startswith("_")}
    left = {name for name in made if getattr(type(loop), name) is getattr(asyncio.AbstractEventLoop, name)}
    assert left == {
        "set_debug",
        "set_exception_handler",
        "get_exception_handler",
        "set_task_factory",
        "get_task_factory",
        "stop",
        "set_default_executor",
    }


SERVER = ("127.0.0.1", 0)


@pytest.fixture(scope="module", autouse=True)
def _own_server() -> Iterator[None]:
    """Have a server for the calls below, in case the guard lets one through."""
    global SERVER  # noqa: PLW0603 - the parameters are made before any fixture
    with socket.create_server(("127.0.0.1", 0)) as server:
        SERVER = server.getsockname()
        yield


REAL: dict[str, tuple[Callable[[], Any], str]] = {
    "a socket": (socket.socket, r"socket\.__new__"),
    "a name lookup": (lambda: socket.getaddrinfo("localhost", 80), r"socket\.getaddrinfo"),
    "a connection": (lambda: socket.create_connection(SERVER), r"socket\."),
    "asyncio's connection": (lambda: asyncio.open_connection(*SERVER), r"loop\.create_connection"),
    "asyncio's server": (lambda: asyncio.start_server(print, "127.0.0.1"), r"loop\.create_server"),
    "a process": (lambda: subprocess.run([sys.executable, "-c", ""]), r"subprocess\.Popen"),
    "asyncio's process": (lambda: asyncio.create_subprocess_exec("true"), r"loop\.subprocess_exec"),
    "a shell": (lambda: os.system("true"), r"os\.system"),
    "a fork": (os.fork, r"os\.fork"),
    "a spawned process": (lambda: os.posix_spawn(sys.executable, ["python"], {}), r"os\.posix_spawn"),
    "a sleep": (lambda: time.sleep(0.001), r"time\.sleep"),
    "a thread": (lambda: threading.Thread(target=print).start(), r"_thread\.start_joinable_thread"),
    "a pool's thread": (lambda: ThreadPoolExecutor(1).submit(print), r"_thread\.start_joinable_thread"),
    "a call in a thread": (lambda: threading.Timer(0, print).start(), r"_thread\.start_joinable_thread"),
}


@pytest.mark.parametrize(("reach", "name"), REAL.values(), ids=REAL.keys())
def test_real_io_raises_through_whatever_library_it_is_used(reach: Callable[[], Any], name: str) -> None:
    """Otherwise a run would depend on more than its seed."""
    with pytest.raises(RealIOError, match=f"{name}.*virtual time"):
        new_loop().run_until_complete(_call(reach))


def test_real_io_is_allowed_before_and_after_a_run() -> None:
    """Also after a run that ended with an error."""
    with pytest.raises(ZeroDivisionError):
        new_loop().run_until_complete(_call(lambda: 1 // 0))
    socket.socket().close()
    time.sleep(0)
    done = threading.Event()
    thread = threading.Thread(target=done.set)
    thread.start()
    thread.join()
    assert done.is_set()


def test_the_end_of_a_nested_run_leaves_the_guard_active() -> None:
    with new_loop().guarded():
        with new_loop().guarded():
            pass
        with pytest.raises(RealIOError):
            socket.socket()
        with pytest.raises(RealIOError):
            time.sleep(0)
    socket.socket().close()


def test_an_executor_calls_in_the_next_turn_without_a_thread() -> None:
    """The code after the call runs first, as with a thread. A cancelled call is not made."""

    async def main() -> list[object]:
        loop = asyncio.get_running_loop()
        order = list[object]()
        called = loop.run_in_executor(None, lambda: order.append(threading.current_thread() is threading.main_thread()))
        dropped = loop.run_in_executor(None, order.append, "never")
        dropped.cancel()
        order.append("asked")
        await called
        assert await asyncio.to_thread(lambda: "to thread") == "to thread"
        with pytest.raises(ZeroDivisionError):
            await loop.run_in_executor(None, lambda: 1 // 0)
        return order

    assert new_loop().run_until_complete(main()) == ["asked", True]


def test_other_threads_go_on_as_usual() -> None:
    """A notebook has threads that sleep and start others while a cell runs."""
    begin = threading.Event()
    done = threading.Event()

    def live() -> None:
        begin.wait(10)
        time.sleep(0)
        threading.Thread(target=done.set).start()

    thread = threading.Thread(target=live)
    thread.start()

    def meet() -> bool:
        begin.set()
        return done.wait(10)

    try:
        new_loop().run_until_complete(_call(lambda: meet() or pytest.fail("the other thread was stopped")))
    finally:
        thread.join()
