"""Turns each start of a Recarga process into a fork of ``server``, which has imported everything already.

Tests and the product start processes as usual, with ``subprocess`` or asyncio. The caller becomes the parent of the fork,
so signals, exit codes and CPU times work as for any child. Only Linux allows that.

This module replaces private functions of Python and uvloop, so only ``pytest --fork`` imports it, in CI's slow stages.
"""

import asyncio
import ctypes
import os
import pickle
import re
import resource
import signal
import socket
import subprocess
import sys
import threading
from collections import namedtuple
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import uvloop

ROOT = Path(__file__).parents[2]

_FORKABLE = re.compile(r"(-P )?(-m (sim|nodes|uvicorn|tests\.nodes)\b|-c .* import run_worker;)")
_READ_AT_START = re.compile(r"PYTHON(?!PATH|UNBUFFERED)|SSL_|LD_|COVERAGE_")
"""The environment variables that take effect only while an interpreter starts or imports."""
_PR_SET_CHILD_SUBREAPER = 36

_fork_exec = subprocess._fork_exec
_Start = namedtuple(  # noqa: PYI024 - only the names matter
    "_Start",
    "words executables close_fds kept cwd environment stdin stdin_end stdout_end stdout stderr_end stderr "
    "error_end error restore_signals new_session group gid gids uid umask preexec",
)
"""The first arguments of CPython's ``fork_exec``, through which ``Popen`` starts a process."""


@dataclass
class Launch:
    """A command, and the state that its process inherits."""

    words: list[str]
    environment: dict[str, str]
    folder: Path
    descriptors: list[int]
    """The numbers that the sent file descriptors have in the new process."""
    ready: int
    """The descriptor that the process closes when it is set up. ``Popen`` waits for that."""
    new_session: bool
    blocked_signals: set[int]
    open_files: tuple[int, int]


class Forker:
    """The client of a fork server. ``connect`` returns the server's socket, and is called for the first fork."""

    def __init__(self, connect):
        self.is_enabled = True
        self._connect = connect
        self._start_variables = _start_variables(os.environ)
        self._lock = threading.Lock()

    def install(self):
        """Let all starts of processes pass through this client."""
        subprocess._USE_POSIX_SPAWN = False
        subprocess._fork_exec = self._start
        uvloop.Loop.subprocess_exec = _start_with_popen

    def _start(self, *arguments):
        start = _Start(*arguments[: len(_Start._fields)])
        launch = _launch_of(start)
        if self.is_enabled and self._can_fork(start, launch):
            streams = enumerate((start.stdin, start.stdout, start.stderr))
            return self._fork(launch, [*(own if given == -1 else given for own, given in streams), *start.kept])
        return _fork_exec(*arguments)

    def _can_fork(self, start, launch):
        if launch.words[0] != sys.executable or not _FORKABLE.match(" ".join(launch.words[1:])):
            return False
        path = [launch.folder, *launch.environment.get("PYTHONPATH", "").split(os.pathsep)]
        has_other_source = any(
            Path(folder).resolve() != ROOT and Path(folder, "nodes/runtime/cli.py").exists() for folder in path
        )
        is_plain = (start.preexec, start.uid, start.group, start.umask) == (None, None, -1, -1)
        return is_plain and not has_other_source and _start_variables(launch.environment) == self._start_variables

    def _fork(self, launch, descriptors):
        """Return the id of a new process. The server makes an orphan, which this process adopts as a subreaper."""
        prctl = ctypes.CDLL(None).prctl
        with self._lock:
            server = self._connect()
            prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
            try:
                socket.send_fds(server, [pickle.dumps(launch)], descriptors)
                pid = int(server.recv(32))
                assert server.recv(32) == b"ready"
                return pid
            finally:
                prctl(_PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)


def _launch_of(start):
    environment = dict(os.environ)
    if start.environment is not None:
        environment = dict(os.fsdecode(entry).split("=", 1) for entry in start.environment)
    return Launch(
        words=[os.fsdecode(word) for word in start.words],
        environment=environment,
        folder=Path(f"/proc/{os.getpid()}/cwd", start.cwd or ""),
        descriptors=[0, 1, 2, *start.kept],
        ready=start.error,
        new_session=start.new_session,
        blocked_signals=signal.pthread_sigmask(signal.SIG_BLOCK, []),
        open_files=resource.getrlimit(resource.RLIMIT_NOFILE),
    )


def _start_variables(environment):
    return {name: value for name, value in environment.items() if _READ_AT_START.match(name)}


async def _start_with_popen(loop, protocol_factory, *words, **options):
    """Start a process on uvloop as the standard loop does. uvloop itself would bypass ``Popen``."""
    protocol = protocol_factory()
    connected = loop.create_future()
    transport = asyncio.unix_events._UnixSubprocessTransport(
        loop, protocol, words, shell=False, bufsize=0, waiter=connected, **options
    )
    process = transport.get_extra_info("subprocess")

    def report_exit():
        with suppress(RuntimeError):  # the loop has ended first
            loop.call_soon_threadsafe(transport._process_exited, process.wait())

    threading.Thread(target=report_exit, daemon=True).start()
    try:
        await connected
    except asyncio.CancelledError:
        transport.close()
        raise
    return transport, protocol
