"""Child processes of a run: nodes and brokers, with free ports, readiness, signals and resource usage."""

import asyncio
import os
import shutil
import signal
import socket
from collections.abc import Awaitable, Iterable, Mapping, Sequence
from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from random import SystemRandom
from typing import Any

import psutil

from sim.engine.processes.python import child_environment, module_command
from sim.errors import LaboratoryError

_PORT_MIN = 10_240
_PORT_MAX = 32_767
"""Highest port that is chosen.

The range lies below the kernel's ephemeral ports, so that no outgoing connection takes a killed node's port before the
node restarts.
"""
_TRIES = 1_000


def free_port() -> int:
    """Return an unused loopback port, reserved by ``reserve_port``. Raises ``OSError`` if none is found."""
    rng = SystemRandom()
    for _ in range(_TRIES):
        port = rng.randint(_PORT_MIN, _PORT_MAX)
        if reserve_port(port):
            return port
    raise OSError("no free port found")


def reserve_port(port: int) -> bool:
    """Reserve a loopback port for a server that starts later. Return False if the port is in use or reserved.

    A closed connection stays on the port in TIME_WAIT, for a minute on Linux. Servers bind with ``SO_REUSEADDR`` and
    can use the port; this function binds without the option, so no other call in any process gets the same port
    meanwhile.
    """
    with socket.socket() as listener:
        try:
            listener.bind(("127.0.0.1", port))
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.listen(1)
        except OSError:
            return False
        with socket.create_connection(("127.0.0.1", port)):
            listener.accept()[0].close()  # the side that closes first enters TIME_WAIT
    return True


def resource_usage(pid: int | None) -> dict[str, Any] | None:
    """Return ``cpu_s`` and ``rss_peak_bytes`` of a running process, or None if there is no such process.

    Only Linux records the peak of memory. Elsewhere ``rss_peak_bytes`` is 0.
    """
    if pid is None:
        return None
    try:
        times = psutil.Process(pid).cpu_times()
    except psutil.Error:
        return None
    peak_kb = 0
    with suppress(OSError, IndexError):
        peak_kb = int(Path(f"/proc/{pid}/status").read_bytes().partition(b"VmHWM:")[2].split()[0])
    return {"cpu_s": round(times.user + times.system, 2), "rss_peak_bytes": peak_kb * 1024}


def resident_bytes(pid: int) -> int | None:
    """Return the present resident memory of a running process, or None if there is no such process."""
    try:
        return int(psutil.Process(pid).memory_info().rss)
    except psutil.Error:
        return None


def ending_with_parent(signal_name: str) -> list[str]:
    """Return a command prefix that makes the kernel signal the process when its parent ends; empty without
    ``setpriv``.
    """
    setpriv = shutil.which("setpriv")
    return [] if setpriv is None else [setpriv, "--pdeathsig", signal_name]


_STOP_S = 30.0
_TAIL_CHARS = 2_000


class ChildError(LaboratoryError):
    """A child process did not start or ended unexpectedly. The text includes the end of its log."""


class Child:
    """A child process ``python -m nodes …`` with its output in a log file.

    The child ends when this process does, even after a crash. ``prefix`` is put before the command, to run the child in
    a network namespace under the same process id.
    """

    start_s = 60.0
    """Time for the process to become ready: enough for the largest node on a busy machine."""

    def __init__(self, name: str, arguments: Sequence[str], log: Path, prefix: Sequence[str] = ()) -> None:
        self.name = name
        self.starts = 0
        self.is_ready = False
        """Whether the latest process has finished its start."""
        self.variables: Mapping[str, str] = {}
        """Further environment variables of the process."""
        self._arguments = arguments
        self._prefix = prefix
        self._log = log
        self._process: asyncio.subprocess.Process | None = None
        self._is_stopping = False

    @property
    def pid(self) -> int | None:
        """The process id while the process runs, else None."""
        process = self._process
        return process.pid if process is not None and process.returncode is None else None

    async def start(self) -> None:
        """Start the process and wait until it is ready. Raises ``ChildError``."""
        self.starts += 1
        self.is_ready = False
        with self._log.open("ab") as log:
            self._process = process = await asyncio.create_subprocess_exec(
                *self._prefix,
                *self._command(),
                stdin=asyncio.subprocess.PIPE,
                stdout=asyncio.subprocess.PIPE,
                stderr=log,
                env={**child_environment(), **self.variables, "PYTHONUNBUFFERED": "1"},
                start_new_session=True,  # keeps Ctrl-C from the children, which this process stops in order
            )
        self._is_stopping = False
        try:
            async with asyncio.timeout(self.start_s):
                self.is_ready = await self._wait_until_ready(process)
        except TimeoutError:
            await self.kill()
            raise ChildError(f"{self.name} was not ready within {self.start_s:.0f} s; {self._log_tail()}") from None
        if not self.is_ready:
            code = await process.wait()
            raise ChildError(f"{self.name} ended with exit code {code} before it was ready; {self._log_tail()}")

    async def ended(self) -> None:
        """Wait until the process ends unexpectedly, and raise ``ChildError`` then."""
        while True:
            process = self._process
            assert process is not None
            code = await process.wait()
            if self._process is process and not self._is_stopping:
                raise ChildError(f"{self.name} ended unexpectedly with exit code {code}; {self._log_tail()}")
            await asyncio.sleep(0.05)

    async def kill(self) -> None:
        """Send SIGKILL and wait for the end."""
        await self._signal_and_wait(signal.SIGKILL)

    def pause(self) -> None:
        """Suspend the process (SIGSTOP)."""
        self._send(signal.SIGSTOP)

    def resume(self) -> None:
        """Continue the process (SIGCONT)."""
        self._send(signal.SIGCONT)

    async def stop(self) -> int:
        """Send SIGTERM, after 30 s SIGKILL. Returns the exit code."""
        self.resume()
        try:
            async with asyncio.timeout(_STOP_S):
                return await self._signal_and_wait(signal.SIGTERM)
        except TimeoutError:
            return await self._signal_and_wait(signal.SIGKILL)

    def _command(self) -> list[str]:
        """Return the command line."""
        return module_command("nodes", *self._arguments, "--stop-with-parent")

    async def _wait_until_ready(self, process: asyncio.subprocess.Process) -> bool:
        """Wait for the first line on standard output, which means ready. Return False if the process ends before."""
        assert process.stdout is not None
        return bool(await process.stdout.readline())

    def _send(self, number: signal.Signals) -> None:
        if self.pid is not None:
            with suppress(ProcessLookupError):
                os.kill(self.pid, number)

    async def _signal_and_wait(self, number: signal.Signals) -> int:
        self._is_stopping = True
        if self._process is None:
            return 0
        self._send(number)
        return await self._process.wait()

    def _log_tail(self) -> str:
        with suppress(OSError):
            end = self._log.read_text(errors="replace")[-_TAIL_CHARS:].strip()
            return f"{self._log} ends:\n{end}" if end else f"its log {self._log} is empty"
        return "it has no log"


class BrokerKind(StrEnum):
    """MQTT brokers that a local run can start."""

    EMBEDDED = "embedded"
    MOSQUITTO = "mosquitto"
    RABBITMQ = "rabbitmq"
    """A cluster of three members."""


_CONNECT_RETRY_S = 0.02
_DEBIAN_FOLDER = "/usr/sbin"
"""Debian installs servers here, which is not on every user's ``PATH``."""


def find_mosquitto() -> str | None:
    """Return the path of the Mosquitto program, or None if it is not installed."""
    return find_server("mosquitto")


def find_server(name: str) -> str | None:
    """Return the path of a server's program, or None if it is not installed."""
    return shutil.which(name, path=os.pathsep.join((os.environ.get("PATH", os.defpath), _DEBIAN_FOLDER)))


class Mosquitto(Child):
    """Mosquitto on one address, without persistence."""

    def __init__(self, program: str, host: str, port: int, folder: Path, prefix: Sequence[str] = ()) -> None:
        super().__init__("broker", (), folder / "broker.log", prefix)
        self._program = program
        self._host = host
        self._port = port
        self._config = folder / "mosquitto.conf"

    def _command(self) -> list[str]:
        lines = (f"listener {self._port} {self._host}", "allow_anonymous true", "set_tcp_nodelay true", "user root")
        self._config.write_text("".join(f"{line}\n" for line in lines))
        # Unlike nodes, Mosquitto does not notice when its parent ends, so the kernel sends it a signal then.
        return [*ending_with_parent("TERM"), self._program, "-c", str(self._config)]

    async def _wait_until_ready(self, process: asyncio.subprocess.Process) -> bool:
        return await wait_until_listening(process, self._host, self._port)


async def wait_until_listening(process: asyncio.subprocess.Process, host: str, port: int) -> bool:
    """Wait until a port takes connections. Return False if the process ends before."""
    while process.returncode is None:
        with suppress(OSError):
            _, writer = await asyncio.open_connection(host, port)
            writer.close()
            await writer.wait_closed()
            return True
        await asyncio.sleep(_CONNECT_RETRY_S)
    return False


async def gather_all[T](steps: Iterable[Awaitable[T]]) -> list[T]:
    """Await all concurrently, also if one fails; then raise the first exception."""
    results = await asyncio.gather(*steps, return_exceptions=True)
    for result in results:
        if isinstance(result, BaseException):
            raise result
    return [result for result in results if not isinstance(result, BaseException)]
