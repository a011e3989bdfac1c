"""Which of a node's processes serves: they compete for an advisory lock on the primary server.

The lock has a session of its own, beside the writing one, so that a long start or a long commit doesn't make its holder look
silent. The holder's other sessions are marked by a shared lock; its successor ends them. A process without ``--standby`` takes
neither lock, and nobody ends its sessions.
"""

import asyncio
import logging
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from math import inf
from time import monotonic
from typing import Any

import psycopg
from psycopg.conninfo import make_conninfo
from psycopg.errors import ConnectionTimeout, LockNotAvailable
from sqlalchemy import URL

from nodes.config import Limits
from nodes.errors import StoreFailed, StoreTooNew
from nodes.store.postgres.schema import _CLIENT, _SERVER, _STANDBY_WAIT, PostgresSchema, _holders, _lock_key
from nodes.store.postgres.url import _each_host, _parameters
from nodes.store.schema_version import SCHEMA_VERSION

_POLL_S = 0.05
"""Between two tries for the lock. A statement that waited for it would keep VACUUM from cleaning the whole database."""
_INSPECT_S = 0.5
"""Between two looks at a server and at the lock's holder, and between two tries to connect."""
_CONNECT_S = 3
"""How long a host that doesn't respond delays the first takeover."""
_TIMELINE = "select case when not pg_is_in_recovery() then left(pg_walfile_name(pg_current_wal_lsn()), 8) end"
"""Each promotion begins a higher timeline."""

_log = logging.getLogger(__name__)


class LockSession:
    """A session that waits for the lock, and then holds it: the ``Lock`` of a lease."""

    def __init__(self, url: URL, node_id: str, connection: "psycopg.AsyncConnection[Any]") -> None:
        self.url = url
        """With one host."""
        self.node_id = node_id
        self.key = _lock_key(node_id, " lease")
        self.has_standby = False
        self.is_serving: Callable[[], bool] = lambda: False
        """Whether the holder has passed rollback detection. It sets this, and its standbys see the result."""
        self.follows_serving = False
        """Whether the last holder had, and this session has watched the database since: then it is no outdated copy."""
        self.admission = ""
        """See ``PostgresSchema``."""
        self._schema = PostgresSchema(url, node_id)
        self.name = self._schema.name
        self._connection = connection
        self._is_unreplicated = False
        connection.add_notice_handler(self._on_notice)

    async def one(self, sql: str) -> tuple[Any, ...] | None:
        """Run a statement, and return its first row. Without parameters it is one packet, so a frozen client is ``idle``."""
        row: tuple[Any, ...] | None = await (await self._connection.execute(sql.encode())).fetchone()
        return row

    async def value(self, sql: str) -> Any:
        """Run a statement, and return its first value; None if it has no row."""
        return (await self.one(sql) or (None,))[0]

    def title(self, state: str) -> str:
        """Return the ``application_name`` of a session in that state."""
        return f"recarga {self.node_id} {state}"

    async def take_over(self) -> None:
        """With the lock, end the sessions of its last holder, and wait until the database can be opened."""
        marker, writing = _lock_key(self.node_id, " sessions"), _lock_key(self.node_id)
        pid = await self.value(f"select pg_backend_pid(), {self._named('starting')}")
        self.admission = f"select pg_advisory_lock_shared({marker}) {_holders(self.key)} and pid = {pid}"
        await self.one(f"select pg_terminate_backend(pid) {_holders(marker)}")
        is_free = f"select case when pg_try_advisory_lock({writing}) then pg_advisory_unlock({writing}) end"
        late_s = monotonic() + 2
        while not await self.value(is_free):
            if monotonic() > late_s:
                _log.warning("%s: waiting for a process that was started without --standby", self.name)
                self.follows_serving, late_s = False, inf
            await asyncio.sleep(_POLL_S)
        await self._commit()

    async def renew(self) -> None:
        """See ``Lock.renew``."""
        try:
            await self._commit()
        except psycopg.Error as error:
            raise self._schema.error(error) from error

    async def release(self) -> None:
        """See ``Lock.release``."""
        await self._connection.close()

    async def _commit(self) -> None:
        """Write to the log alone. A primary that has been replaced still answers, but no synchronous standby confirms it."""
        waiting = f"application_name = '{self.title('waiting')}' and datname = current_database()"
        self.has_standby = await self.value(
            f"select exists(select from pg_stat_activity where {waiting}), "  # noqa: S608 - node ids need no quoting
            f"pg_logical_emit_message(true, 'recarga', ''), {self._named('serving' if self.is_serving() else 'starting')}"
        )
        if self._is_unreplicated:
            raise psycopg.OperationalError("somebody cancelled a commit's wait for the synchronous standby")

    def _named(self, state: str) -> str:
        return f"set_config('application_name', '{self.title(state)}', false)"

    def _on_notice(self, notice: "psycopg.errors.Diagnostic") -> None:
        self._is_unreplicated |= notice.source_function == _STANDBY_WAIT


@dataclass(slots=True)
class _Host:
    url: URL
    timeline: int | None = None
    """0: it is no primary, or can't be reached. None: not known yet."""
    is_connected: bool = False
    refuses: bool = False
    """It runs, but refuses the login."""
    problem: str = ""
    """The last one in the log."""


class Election:
    """Watches all hosts of a URL, and competes for the lock on the primary with the highest timeline."""

    def __init__(self, url: URL, node_id: str, limits: Limits) -> None:
        self.has_waited = False
        """Whether another process was seen with the lock."""
        self._schema = PostgresSchema(url, node_id)
        self._hosts = [_Host(each) for each in _each_host(url)]
        self._node_id = node_id
        self._limits = limits
        self._witness: LockSession | None = None
        """The session that last saw a holder."""
        self._tasks: list[asyncio.Task[LockSession]] = []

    async def win(self) -> LockSession:
        """Wait until this process has the lock. Raises ``StoreError`` for what waiting doesn't cure."""
        self._tasks = [asyncio.create_task(self._watch(host)) for host in self._hosts]
        try:
            done, _ = await asyncio.wait(self._tasks, return_when=asyncio.FIRST_COMPLETED)
            return done.pop().result()
        except psycopg.Error as error:
            raise self._schema.error(error) from error
        finally:
            for task in self._tasks:
                task.cancel()  # not awaited: psycopg waits for a server that hangs

    async def _watch(self, host: _Host) -> LockSession:
        """Compete at one host, and connect again whenever that is needed."""
        while True:
            try:
                session = await self._connect(host)
                try:
                    await self._compete(host, session)
                except BaseException:
                    await session.release()
                    raise
            except psycopg.OperationalError as error:
                host.timeline, host.is_connected = 0, False
                if host.refuses and all(each.timeline is not None and not each.is_connected for each in self._hosts):
                    raise
                self._warn(host, str(PostgresSchema(host.url, self._node_id).error(error)))
            else:
                return session
            await asyncio.sleep(_INSPECT_S)

    async def _connect(self, host: _Host) -> LockSession:
        defaults: dict[str, Any] = _CLIENT | {"connect_timeout": _CONNECT_S}
        conninfo = make_conninfo(**defaults | _parameters(host.url) | {"target_session_attrs": "any"})
        host.refuses = False
        try:
            connection = await psycopg.AsyncConnection.connect(conninfo, autocommit=True, prepare_threshold=None)
        except psycopg.OperationalError as error:
            # libpq has no error codes for connecting. Its ping tells a server that refuses from one that is down or starts.
            if isinstance(error, ConnectionTimeout) or await asyncio.to_thread(_is_down, conninfo):
                raise
            try:  # it may have come up in between
                connection = await psycopg.AsyncConnection.connect(conninfo, autocommit=True, prepare_threshold=None)
            except psycopg.OperationalError:
                host.refuses = True
                raise
        return LockSession(host.url, self._node_id, connection)

    async def _compete(self, host: _Host, session: LockSession) -> None:
        """Return when the session has the lock."""
        settings = _SERVER | {"application_name": session.title("waiting"), "lock_timeout": "100"}
        values = ", ".join(f"('{name}', '{value}')" for name, value in settings.items())
        known = f"(values {values}) as wanted(name, value) join pg_settings using (name)"
        await session.one(f"select set_config(name, wanted.value, false) from {known}")  # noqa: S608 - constants
        host.is_connected = True
        if await session.value("show track_activities") == "off":
            raise StoreFailed(session.name, "track_activities is off, so a frozen process would never be replaced")
        sign, signed_s, primary_since_s = None, 0.0, inf
        while True:
            # 1. Is this the primary?
            host.timeline = int(await session.value(_TIMELINE) or "0", 16)
            if not self._is_primary(host):
                await asyncio.sleep(_POLL_S if any(each.timeline is None for each in self._hosts) else _INSPECT_S)
                continue
            host.problem, primary_since_s = "", min(primary_since_s, monotonic())
            await self._check_version(session)
            # 2. End the session of a holder that is silent. The time is measured here: the server's clock may jump.
            holder = await session.one(
                f"select pid, state, state_change::text, application_name {_holders(session.key)}"
            )
            if holder is not None:
                pid, state, changed, title = holder
                self.has_waited, self._witness = True, session
                session.follows_serving = title == session.title("serving")
                if holder != sign:
                    sign, signed_s = holder, monotonic()
                elif state == "idle" and monotonic() - signed_s >= self._limits.takeover_silence_s:
                    _log.warning(
                        "the serving process has been silent for %.0f s: it is replaced", monotonic() - signed_s
                    )
                    same = f"pid = {pid} and state_change = '{changed}'"
                    await session.one(f"select pg_terminate_backend(pid) {_holders(session.key)} and {same}")
            # 3. Try for the lock. After a restart or failover of the server, the last holder may still have its lease.
            may_try = self._witness in (None, session) or monotonic() - primary_since_s >= self._limits.lease_s
            until_s = monotonic() + _INSPECT_S
            while monotonic() < until_s:
                if may_try and await session.value(f"select pg_try_advisory_lock({session.key})"):
                    return await session.take_over()
                await asyncio.sleep(_POLL_S)

    def _is_primary(self, host: _Host) -> bool:
        if any(each.timeline is None for each in self._hosts):
            return False
        best = max(self._hosts, key=lambda each: each.timeline or 0)
        if not best.timeline:
            self._warn(host, f"{self._schema.name}: no server is a primary")
        return best is host and bool(host.timeline)

    async def _check_version(self, session: LockSession) -> None:
        table = f'"recarga_{self._node_id}".node'
        with suppress(LockNotAvailable):  # during a migration
            if await session.value(f"select to_regclass('{table}')::text") is not None:
                version = await session.value(f"select schema_version from {table}")  # noqa: S608 - node ids need no quoting
                if version is not None and version > SCHEMA_VERSION:
                    known = f"schema {version}; this one knows up to {SCHEMA_VERSION}"
                    detail = (
                        f"a newer Recarga has upgraded it ({known}), so this standby could not take over; upgrade it"
                    )
                    raise StoreTooNew(session.name, detail)

    def _warn(self, host: _Host, problem: str) -> None:
        if problem != host.problem:
            host.problem = problem
            _log.warning("%s; the standby keeps trying", problem)


def _is_down(conninfo: str) -> bool:
    return psycopg.pq.PGconn.ping(conninfo.encode()) != psycopg.pq.Ping.OK
