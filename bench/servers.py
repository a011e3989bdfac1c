"""Starts server processes, waits until their port accepts connections, measures their CPU time, and stops them."""

import contextlib
import os
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from bench.machine import peak_memory_mb
from sim.engine.processes.variables import harmless_environment

READY_S = 30.0  # importing FastAPI and SQLAlchemy takes two seconds on a busy core
STOP_S = 10.0  # after SIGTERM; then SIGKILL


class ServerError(Exception):
    """A server process ended before its port answered, or never answered. The text has the end of its log."""


@dataclass(frozen=True, slots=True)
class Server:
    """A running server process on this machine."""

    port: int
    process: subprocess.Popen[bytes]

    def cpu_s(self) -> float:
        """CPU seconds used so far, user and system, with those of its child processes."""
        return sum(map(process_cpu_s, self._pids()))

    def peak_memory_mb(self) -> float:
        """Sum of the peak memory of the server and of its child processes."""
        return sum(map(peak_memory_mb, self._pids()))

    def _pids(self) -> list[int]:
        pid = self.process.pid
        with contextlib.suppress(OSError):
            children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
            return [pid, *map(int, children)]
        return [pid]

    def loop_cpu_s(self) -> float:
        """CPU seconds of the main thread alone, which runs the event loop. Linux counts them in nanoseconds."""
        pid = self.process.pid
        return int(Path(f"/proc/{pid}/task/{pid}/schedstat").read_text().split()[0]) / 1e9


@contextlib.contextmanager
def running(
    argv: Sequence[str], port: int, env: Mapping[str, str] | None = None, ready_s: float = READY_S
) -> Iterator[Server]:
    """Run a server for the duration of the block, which begins when ``port`` accepts connections. ``env`` is added to the environment.

    At the end it gets SIGTERM, and SIGKILL after `STOP_S`. Raises `ServerError`.
    """
    with tempfile.TemporaryFile() as log:
        process = subprocess.Popen(argv, stdout=log, stderr=log, env={**harmless_environment(), **(env or {})})
        try:
            _wait_for_port(process, port, log, ready_s)
            yield Server(port, process)
        finally:
            stop(process)


def stop(process: subprocess.Popen[bytes]) -> None:
    """Stop a process and wait for its end."""
    process.terminate()
    try:
        process.wait(STOP_S)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


def process_cpu_s(pid: int) -> float:
    """CPU seconds a process has used, from /proc (Linux), in steps of 10 ms; 0.0 when it is gone."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return 0.0
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def _wait_for_port(process: subprocess.Popen[bytes], port: int, log: IO[bytes], ready_s: float) -> None:
    deadline = time.monotonic() + ready_s
    while time.monotonic() < deadline:
        if process.poll() is not None:
            raise ServerError(f"{process.args!r} ended with {process.returncode}:\n{_tail(log)}")
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=1):
            return
        time.sleep(0.02)
    raise ServerError(f"{process.args!r} did not answer on {port} within {ready_s:g} s:\n{_tail(log)}")


def _tail(log: IO[bytes]) -> str:
    log.seek(0)
    return log.read()[-4000:].decode(errors="replace")
