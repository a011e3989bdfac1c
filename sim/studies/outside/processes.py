"""Starts and kills the servers for which a scenario has commands. No other process is ever signalled."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

import aiohttp

from sim.engine.processes.variables import ignored_variables
from sim.errors import TargetError
from sim.scenario.race import StartedServer
from sim.studies.outside.http import TCP, Http, NoDecision

START_S = 60.0
"""Time limit for a server to start answering."""
_PORT_BLOCKED_S = 130.0
"""Longest time for which closed connections keep a port from a server that doesn't set ``SO_REUSEADDR``."""
_PORT_RETRY_S = 2.0
_LOG_END_BYTES = 1_000
_END_S = 5.0
_POLL_S = 0.1


class Process:
    """A server started by a shell command, in a separate process group. The output is appended to a log."""

    def __init__(self, session: aiohttp.ClientSession, server: StartedServer, log: Path) -> None:
        self.url = server.url.rstrip("/")
        self._session = session
        self._server = server
        self._log = log
        self._shell: subprocess.Popen[bytes] | None = None

    async def start(self) -> None:
        """Start the server, and wait for the first response. Raises ``TargetError``."""
        if await self._answers():
            raise TargetError(f"race.servers: {self.url} answers already; stop that server, because the run starts it")
        self._log.parent.mkdir(parents=True, exist_ok=True)
        path = os.pathsep.join([os.environ.get("PATH", ""), str(Path(sys.executable).parent)])
        ignored = ignored_variables()  # only a node's settings: another server may have variables named RECARGA_…
        environment = {name: value for name, value in os.environ.items() if name not in ignored}
        try:
            with self._log.open("ab") as log:
                self._shell = subprocess.Popen(  # noqa: ASYNC220, S602 - the user's own command; it returns at once
                    self._server.start,
                    shell=True,
                    cwd=self._server.folder,
                    env=environment | {"PATH": path},
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    start_new_session=True,
                )
        except OSError as error:
            raise TargetError(f"race.servers: {self.url} can't be started: {error}") from None
        until_s = time.monotonic() + START_S
        while not await self._answers():
            code = self._shell.poll()
            if code is not None or time.monotonic() > until_s:
                silent = f"doesn't answer after {START_S:.0f} s (a server without HTTP needs {TCP} in its url)"
                what = silent if code is None else f"has ended with exit code {code}"
                raise TargetError(f"race.servers: the command of {self.url} {what}; its output is in {self._log}")
            await asyncio.sleep(_POLL_S)

    async def restart(self) -> None:
        """Start the server after a kill, waiting if old connections still block the port. Raises ``TargetError``."""
        until_s = time.monotonic() + _PORT_BLOCKED_S
        while True:
            logged_bytes = self._log.stat().st_size
            try:
                return await self.start()
            except TargetError:
                if b"already in use" not in self._log_end(logged_bytes) or time.monotonic() > until_s:
                    raise
            self.kill()
            await asyncio.sleep(_PORT_RETRY_S)

    def _log_end(self, from_byte: int) -> bytes:
        """Return the end of the server's log, starting no earlier than ``from_byte``."""
        with self._log.open("rb") as log:
            log.seek(max(from_byte, self._log.stat().st_size - _LOG_END_BYTES))
            return log.read()

    def kill(self) -> None:
        """End all of the server's processes at once, as ``kill -9`` does."""
        if self._shell is not None:
            self._signal(signal.SIGKILL)
            self._shell.wait()
            self._shell = None

    async def wait_until_gone(self) -> None:
        """Wait for the end of a killed server. Raises ``TargetError`` if the server has survived."""
        until_s = time.monotonic() + _END_S
        while await self._answers():
            if time.monotonic() > until_s:
                raise TargetError(
                    f"race.servers: {self.url} still answers after its command was killed, so stop it yourself; "
                    "the command must run the server itself, not in the background; for a container, use --compose FILE"
                )
            await asyncio.sleep(_POLL_S)

    def stop(self) -> None:
        """Ask the server to end, and kill any remaining processes after some seconds."""
        if self._shell is not None:
            self._signal(signal.SIGTERM)
            with suppress(subprocess.TimeoutExpired):
                self._shell.wait(_END_S)
            self.kill()
            self._wait_until_port_is_closed()

    def _wait_until_port_is_closed(self) -> None:
        """Wait some seconds at most for the server itself, which may end later than its shell on a busy machine."""
        http = Http(self._session, self.url, _END_S)
        until_s = time.monotonic() + _END_S
        with suppress(OSError):
            while time.monotonic() < until_s:
                socket.create_connection((http.host, http.port or 0), _END_S).close()
                time.sleep(_POLL_S)

    def _signal(self, number: int) -> None:
        assert self._shell is not None
        with suppress(ProcessLookupError, PermissionError):  # macOS raises the latter for a group that has ended
            os.killpg(self._shell.pid, number)

    async def _answers(self) -> bool:
        return await answers(self._session, self.url)


async def answers(session: aiohttp.ClientSession, url: str) -> bool:
    """Whether a server sends any HTTP response, or for ``tcp://`` accepts a connection."""
    http = Http(session, url, _END_S)
    if url.startswith(TCP):
        return await _accepts_connections(http.host, http.port)
    with suppress(NoDecision):
        await http.request("OPTIONS", "/")
    return http.exchanges[-1].status != 0


async def _accepts_connections(host: str | None, port: int | None) -> bool:
    try:
        async with asyncio.timeout(_END_S):
            _, writer = await asyncio.open_connection(host, port)
    except OSError:  # also TimeoutError
        return False
    writer.close()
    return True
