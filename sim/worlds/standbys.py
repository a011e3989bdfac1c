"""A local network in which each node is a pair of ``--standby`` processes behind HAProxy, on a replicated PostgreSQL."""

import asyncio
import shutil
import signal
import time
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import aiohttp
from sqlalchemy import create_engine, inspect

from nodes.store.models import Row
from nodes.store.sqlite.file import sqlite_url
from nodes.util.http_sessions import direct_session
from sim.scenario.faults import Crash, Failover, Fault, Pause, Takeover
from sim.worlds.local import LocalWorld
from sim.worlds.postgres import Replicated, Unavailable, find_postgres, replicated
from sim.worlds.process import Child, ChildError, ending_with_parent, find_server, free_port, wait_until_listening

_HOST = "127.0.0.1"
_POLL_S = 0.1
_PAIR_S = 90.0
"""Time limit until one process of a pair serves and the other waits; enough for a busy machine."""
_LOST_DATABASE = 1
"""The exit code after which a supervisor starts a node again."""
_SIGNALS = {"kill": signal.SIGKILL, "stop": signal.SIGTERM}
_ROWS_AT_ONCE = 1_000
_PROXY_DEFAULTS = """\
global
  nbthread 1
  tune.pool-low-fd-ratio 100
  tune.pool-high-fd-ratio 100
defaults
  mode http
  http-reuse always
  default-server pool-purge-delay 2s
  option httpchk GET /readyz
  option redispatch
  default-server check inter 200ms fall 2 rise 1 on-marked-down shutdown-sessions
  timeout check 2s
  timeout connect 2s
  timeout client 5m
  timeout server 5m
  timeout tunnel 1h
"""


class _Proxy(Child):
    """HAProxy, which forwards each node's port to the node's ready process."""

    def __init__(self, program: str, backends: Mapping[int, Sequence[_Supervised]], folder: Path) -> None:
        super().__init__("proxy", (), folder / "proxy.log")
        self._program = program
        self._port = max(backends)
        self._config = folder / "haproxy.cfg"
        lines = [_PROXY_DEFAULTS]
        for port, processes in backends.items():
            lines.append(f"listen port{port}\n  bind {_HOST}:{port}\n")
            lines += [f"  server {process.name} {_HOST}:{process.port}\n" for process in processes]
        self._config.write_text("".join(lines))

    def _command(self) -> list[str]:
        return [*ending_with_parent("TERM"), self._program, "-db", "-f", str(self._config)]

    async def _wait_until_ready(self, process: asyncio.subprocess.Process) -> bool:
        return await wait_until_listening(process, _HOST, self._port)


class _Supervised(Child):
    """A node process that is restarted after losing the lock or the database."""

    def __init__(self, name: str, arguments: Sequence[str], log: Path) -> None:
        self.port = free_port()
        # A frozen process would not notice that its parent has ended.
        super().__init__(name, [*arguments, "--port", str(self.port)], log, ending_with_parent("KILL"))
        self.may_run = asyncio.Event()
        self.may_run.set()

    async def ended(self) -> None:
        """Restart the process after a planned end or a lost database. Raises ``ChildError`` after any other end."""
        while True:
            assert self._process is not None
            code = await self._process.wait()
            if not self._is_stopping and code != _LOST_DATABASE:
                raise ChildError(f"{self.name} ended unexpectedly with exit code {code}; {self._log_tail()}")
            await self.may_run.wait()
            await self.start()

    def end(self, number: signal.Signals) -> None:
        """End the process with a signal, and prevent restarts until ``may_run`` is set."""
        self.may_run.clear()
        self._is_stopping = True
        self._send(number)

    async def status(self, session: aiohttp.ClientSession) -> int | None:
        """Return the HTTP status of ``/readyz``; None if the process doesn't answer."""
        with suppress(aiohttp.ClientError, TimeoutError):
            async with session.get(f"http://{_HOST}:{self.port}/readyz") as response:
                return response.status
        return None

    async def _wait_until_ready(self, process: asyncio.subprocess.Process) -> bool:
        del process
        return True


class StandbyWorld(LocalWorld):
    """A local world in which each node is a pair of processes behind a proxy.

    ``urls`` are the proxy's addresses. At the end each node's tables are copied to ``<id>.db`` for the audit.
    """

    def __init__(self, *arguments: Any, **options: Any) -> None:
        """Take the arguments of ``LocalWorld``. Raises ``ChildError`` if PostgreSQL or HAProxy is missing."""
        super().__init__(*arguments, **options)
        postgres = find_postgres()
        proxy = find_server("haproxy")
        needs = "a local run with takeovers needs PostgreSQL and HAProxy (Debian: apt install postgresql haproxy)"
        if isinstance(postgres, Unavailable):
            raise ChildError(f"{needs}; {postgres.reason}")
        if proxy is None:
            raise ChildError(f"{needs}; haproxy is not installed")
        self._proxy_program = proxy
        self._proxy: _Proxy | None = None
        self._pairs: dict[str, list[_Supervised]] = {}
        self._turns: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
        """One lock per node, so that faults of the node's processes don't overlap."""
        self._thread = ThreadPoolExecutor(1, "postgres")
        """The thread that performs all operations on the database servers, in order.

        The servers end with this thread.
        """
        self._servers = ExitStack()
        self._database: Replicated | None = None
        self._database_url = ""

    async def inject(self, fault: Fault, hold: Callable[[], Awaitable[None]]) -> None:
        """Begin a fault, wait for ``hold``, and end the fault. A crash or pause affects both processes of the node."""
        if isinstance(fault, Failover):
            await self._fail_over(hold)
        elif isinstance(fault, Takeover | Crash | Pause):
            async with self._turns[fault.node]:
                await self._disturb(fault, hold)
        else:
            await super().inject(fault, hold)

    async def stop(self) -> dict[str, int]:
        """Stop the nodes, the broker and the proxy, copy the nodes' data, and remove the database servers."""
        try:
            codes = await super().stop()
            if self._proxy is not None:
                await self._proxy.stop()
        finally:
            await self._in_thread(self._remove_database)
        return codes

    async def _start_nodes(
        self, ports: dict[str, int], broker_urls: Sequence[str], on_started: Callable[[int], None] | None
    ) -> None:
        await self._in_thread(self._start_database)
        for node_id in ports:
            arguments = [*self._prepare_node(node_id, broker_urls), "--url", self.urls[node_id], "--standby"]
            arguments += ["--database-url", self._database_url]
            log = self._folder / f"{node_id}.log"
            self._pairs[node_id] = [_Supervised(f"{node_id}.{letter}", arguments, log) for letter in "ab"]
        # The proxy comes first: it takes a process for ready until its first check.
        backends = {port: self._pairs[node_id] for node_id, port in ports.items()}
        self._proxy = _Proxy(self._proxy_program, backends, self._folder)
        await self._proxy.start()
        self._nodes = {process.name: process for pair in self._pairs.values() for process in pair}
        for process in self._nodes.values():
            await process.start()
        for started, node_id in enumerate(ports, 1):
            await self._serving(node_id, is_supervised=False)
            if on_started is not None:
                on_started(started)

    def _children(self) -> list[Child]:
        return [*super()._children(), *([self._proxy] if self._proxy else [])]

    async def _disturb(self, fault: Takeover | Crash | Pause, hold: Callable[[], Awaitable[None]]) -> None:
        serving = await self._serving(fault.node)
        if isinstance(fault, Takeover):
            affected = [serving]
            ending = _SIGNALS.get(fault.after)
        else:
            affected = self._pairs[fault.node]
            ending = signal.SIGKILL if isinstance(fault, Crash) else None
        for process in affected:
            if ending is None:
                process.pause()
            else:
                process.end(ending)
        try:
            await hold()
        finally:
            for process in affected:
                process.resume()
                process.may_run.set()
        await self._serving(fault.node)

    async def _fail_over(self, hold: Callable[[], Awaitable[None]]) -> None:
        database = self._database
        assert database is not None
        try:
            await asyncio.gather(self._in_thread(database.primary.crash), hold())
        finally:
            promoted = self._thread.submit(database.promote)  # also after Ctrl-C, for the copy of the data
        await asyncio.shield(asyncio.wrap_future(promoted))
        for node_id in self._pairs:
            await self._serving(node_id)

    async def _serving(self, node_id: str, *, is_supervised: bool = True) -> _Supervised:
        """Wait until one process of a node serves and the other waits.

        Return the serving process. Raises ``ChildError``.
        """
        pair = self._pairs[node_id]
        deadline_s = time.monotonic() + _PAIR_S
        async with direct_session(timeout=aiohttp.ClientTimeout(total=1)) as session:
            while set(statuses := [await process.status(session) for process in pair]) != {200, 503}:
                has_ended = not is_supervised and any(process.pid is None for process in pair)
                if has_ended or time.monotonic() > deadline_s:
                    found = " and ".join(str(status or "nothing") for status in statuses)
                    log = self._folder / f"{node_id}.log"
                    raise ChildError(
                        f"{node_id}: expected 200 and 503 from its processes' /readyz, got {found}; see {log}"
                    )
                await asyncio.sleep(_POLL_S)
        return pair[statuses.index(200)]

    async def _in_thread(self, work: Callable[[], None]) -> None:
        await asyncio.get_running_loop().run_in_executor(self._thread, work)

    def _start_database(self) -> None:
        connections = str(50 + 20 * len(self.urls))
        database = self._servers.enter_context(replicated(shared_buffers="64MB", max_connections=connections))
        assert isinstance(database, Replicated)
        self._database = database
        self._database_url = database.new_database("recarga")

    def _remove_database(self) -> None:
        with self._servers:
            database = self._database
            self._database = None
            if database is not None:
                for number, server in enumerate(database.servers, 1):
                    shutil.copyfile(server.directory / "log", self._folder / f"postgres.{number}.log")
                for node_id in self._pairs:
                    _copy_tables(self._database_url, f"recarga_{node_id}", self._folder / f"{node_id}.db")


def _copy_tables(url: str, schema: str, path: Path) -> None:
    """Copy a node's tables, if there are any, into a new SQLite file."""
    source = create_engine(url, execution_options={"schema_translate_map": {None: schema}})
    target = create_engine(sqlite_url(path))
    try:
        if inspect(source).has_schema(schema):
            Row.metadata.create_all(target)
            with source.connect() as reading, target.begin() as writing:
                for table in Row.metadata.sorted_tables:
                    rows = reading.execute(table.select().execution_options(yield_per=_ROWS_AT_ONCE))
                    for some in rows.mappings().partitions():
                        writing.execute(table.insert(), [dict(row) for row in some])
    finally:
        source.dispose()
        target.dispose()
