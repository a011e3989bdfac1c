"""Archives a node's old history and removes it from the database, one file after the other, in small steps.

A file has a day's events, the readings of the sessions that these events closed, and the stations' events up to then.
The file's content and name follow from the database alone, so every attempt makes the same file, in any process and on
any disk:

1. Write a hidden draft, and sync it.
2. Commit. A process that was replaced meanwhile, and may have missed rows, fails here.
3. Rename the draft, and sync its folder.
4. Commit that the file exists. After a kill before this, the next process begins again at 1.
5. Delete the file's rows from the database. Each step commits how far it got.
"""

import asyncio
import logging
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from nodes.config import NodeConfig
from nodes.domain.history.retention import Period, PeriodQuery, Piece, Removal, RetentionState, Rows, summary
from nodes.errors import ConfigError, StoreCorrupt, StoreUnreadable
from nodes.features.history import queries
from nodes.features.history.archive_folder import ArchiveFolder, Draft
from nodes.ports import Store
from nodes.store.journal import Journal
from nodes.store.schema_version import SCHEMA_VERSION
from nodes.util.backoff import backoff
from nodes.util.durations import SECONDS_IN, seconds_of
from nodes.util.trusted_clock import TrustedClock

_log = logging.getLogger(__name__)

_DAY_MS = 86_400_000


class Archiver:
    """Moves old history from the database to archive files. Idle without ``keep_history_s`` and ``archive``."""

    def __init__(self, config: NodeConfig, journal: Journal, store: Store, clock: TrustedClock) -> None:
        self._clock = clock
        self.folder = None if config.archive is None else ArchiveFolder(config.archive, config.node_id, journal.epoch)
        self.state = RetentionState(id=config.node_id, clock_ms=self._clock.counted_ms())
        """The progress of archiving. It is the stored state once the first round has begun."""
        self.failure: str | None = None
        """Why the archive can't be written."""
        self.removed: Counter[str] = Counter()
        """The number of rows that this process has removed, by table."""
        self.backlog_s = 0.0
        """How long the oldest period has been due for archiving."""
        self._limits = config.limits
        self._keep_ms = (config.keep_history_s or 0) * 1000
        self._period_ms = min(_DAY_MS, self._keep_ms)  # shorter only in the laboratory
        self._journal = journal
        self._store = store
        self._supervisor = journal.supervisor.child()
        self._is_started = self._is_loaded = False
        self._pauses = 0

    def start(self) -> None:
        """Begin to work in the background."""
        self._is_started = True
        self._resume()

    def halt(self) -> None:
        """Cancel the background task, so that nothing more is changed."""
        self._is_started = False
        self._supervisor.cancel("work")

    async def stop(self) -> None:
        """Halt, and wait for the task."""
        self.halt()
        await self._supervisor.stop()

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Pause archiving within the context, for code that changes old rows. An unfinished file is abandoned."""
        self._pauses += 1
        self._supervisor.cancel("work")
        try:
            yield
        finally:
            self._pauses -= 1
            self._resume()

    def _resume(self) -> None:
        if self._is_started and not self._pauses and self._keep_ms and self.folder is not None:
            self._supervisor.restarting("archive", partial(self._work, self.folder), key="work")

    async def _work(self, folder: ArchiveFolder) -> None:
        failed_reads = 0
        while True:
            try:
                await self._round(folder)
                self.failure = None
                failed_reads = 0
            except StoreUnreadable:
                await self._clock.sleep_s(backoff(*self._limits.read_retry_s, failed_reads))
                failed_reads += 1
                continue
            except OSError as error:
                failure = f"{folder.root}: {error.strerror or error}"
                if failure != self.failure:
                    _log.error("the archive cannot be written, so no history is removed: %s", failure)
                self.failure = failure
                with suppress(OSError):
                    await folder.run(folder.prepare)  # frees the draft's space
            except Exception as error:  # noqa: BLE001 - such as an unreadable row: the node serves on, with an alert
                self.failure = f"{type(error).__name__}, see the log"
                self._supervisor.report("archive", error)
            await self._wait()

    async def _round(self, folder: ArchiveFolder) -> None:
        """Archive and remove all that is due."""
        if not self._is_loaded:
            stored = await self._store.read(queries.find_retention)
            self._is_loaded = True
            await self._save(stored or self.state)
        while True:
            period = await self._due_period()
            await folder.run(folder.prepare)
            if self.state.removed_ver < self.state.archived_ver:
                await self._remove()
            elif period is not None:
                await self._archive(folder, period)
            else:
                return

    async def _due_period(self) -> Period | None:
        """Return the period to archive next. Returns None if none is due, or if the clock has jumped recently."""
        now_ms = self._clock.counted_ms()
        jump_ms = self._limits.clock_jump_s * 1000
        state = self.state.at(now_ms, jump_ms)
        if state != self.state:
            if state.jumped_ms is not None:
                times = _utc(state.clock_ms), _utc(now_ms), _utc(now_ms + jump_ms)
                _log.warning("the time has jumped from %s to %s: no history is archived before %s", *times)
            await self._save(state)
        if state.jumped_ms is not None:
            return None
        old_ms = now_ms - self._keep_ms
        query = PeriodQuery(state.archived_ver, self._period_ms, old_ms, now_ms + jump_ms, self._limits.archive_events)
        period = await self._store.read_long(queries.find_old_period, query)
        self.backlog_s = 0.0 if period is None else (old_ms - period.until_ms) / 1000
        return period

    async def _archive(self, folder: ArchiveFolder, period: Period) -> None:
        node_id = self.state.id
        start = _utc(period.from_ms)
        draft = folder.new_draft()
        vers = f"{period.first_ver:012}-{period.last_ver:012}"
        name = f"{node_id}/{start:%Y}/{node_id}-{start:%Y-%m-%d}-{vers}.jsonl.gz"
        await folder.run(draft.create)
        station_event_id = await self._write(folder, draft, period)
        await folder.run(draft.finish)
        await folder.run(folder.sync, draft)
        await self._save(self.state)
        await folder.run(folder.publish, draft, name)
        archived = replace(self.state, file=name, archived_ver=period.last_ver, until_ms=period.until_ms)
        await self._save(replace(archived, station_event_id=station_event_id))
        self.failure = None
        _log.info("archived history in %s", folder.root / name)

    async def _write(self, folder: ArchiveFolder, draft: Draft, period: Period) -> int:
        """Write all lines of a file. Returns the id of the file's last station event, or 0."""
        head = {"export": "archive", "schema_version": SCHEMA_VERSION, "node": self.state.id, **period._asdict()}
        await folder.run(draft.add, [head])
        ver = period.first_ver - 1
        station_event_id = 0
        count = 0
        while ver < period.last_ver:
            events, readings = await self._piece(ver, period.last_ver)
            lines = _lines("journal", events) + _lines("reading", [row for rows in readings.values() for row in rows])
            await folder.run(draft.add, lines)
            ver = events[-1]["ver"]
            count = count + len(lines)
        while rows := await self._station_events(station_event_id, period.until_ms):
            await folder.run(draft.add, _lines("station_event", rows))
            station_event_id = rows[-1]["id"]
            count = count + len(rows)
        await folder.run(draft.add, [{"end": "archive", "rows": count}])
        return station_event_id

    async def _remove(self) -> None:
        """Delete the rows of the last archive file from the database.

        The same queries find the same rows as when the file was written, because closed sessions get no more readings.
        """
        state = self.state
        after_id = 0
        while after_id < state.station_event_id and (rows := await self._station_events(after_id, state.until_ms)):
            archived = tuple((row["id"], row["last_ms"]) for row in rows if row["id"] <= state.station_event_id)
            after_id = rows[-1]["id"]
            await self._journal.flushed(self._journal.register(Removal(f"station {after_id}", station_events=archived)))
            self.removed["station_event"] += len(archived)
        while (ver := self.state.removed_ver) < state.archived_ver:
            events, readings = await self._piece(ver, state.archived_ver)
            last_ver = events[-1]["ver"]
            for session_id, rows in readings.items():
                self._journal.register(summary(session_id, rows, state.file))
            self._journal.register(Removal(f"journal {ver}", (ver + 1, last_ver), tuple(readings)))
            await self._save(replace(state, removed_ver=last_ver))
            self.removed.update(journal=len(events), reading=sum(map(len, readings.values())))

    async def _piece(self, after_ver: int, last_ver: int) -> Piece:
        await self._clock.sleep_s(self._limits.history_pause_ms / 1000)
        piece = await self._store.read_long(queries.read_piece, after_ver + 1, last_ver, self._limits.history_step_rows)
        if not piece.events:
            raise StoreCorrupt("journal", f"the events after ver {after_ver} are missing")
        return piece

    async def _station_events(self, after_id: int, until_ms: int) -> Rows:
        await self._clock.sleep_s(self._limits.history_pause_ms / 1000)
        return await self._store.read_long(
            queries.list_old_station_events, after_id, until_ms, self._limits.history_step_rows
        )

    async def _save(self, state: RetentionState) -> None:
        """Commit a state, together with what was registered since the last ``await``."""
        self.state = state
        await self._journal.flushed(self._journal.register(state))

    async def _wait(self) -> None:
        """Wait for the next round, by both the monotonic and the wall clock, which may run faster or be set back."""
        wait_ms = min(self._limits.archive_check_s * 1000, self._period_ms)
        is_due = asyncio.Event()
        timers = (
            self._clock.call_at_ms(self._clock.now_ms() + wait_ms, is_due.set),
            self._clock.call_later_s(wait_ms / 1000, is_due.set),
        )
        try:
            await is_due.wait()
        finally:
            for timer in timers:
                timer.cancel()


def _lines(table: str, rows: Rows) -> Rows:
    return [{"table": table, "row": row} for row in rows]


def _utc(at_ms: int) -> datetime:
    return datetime.fromtimestamp(at_ms // 1000, UTC)


_DAY_S = 86_400
_KEEP_S_MAX = 1_000 * SECONDS_IN["y"]


def parse_keep_history(text: str, *, may_be_short: bool = False) -> int:
    """Parse a duration such as ``400d`` to seconds. Raises ``ConfigError``.

    ``may_be_short`` allows less than a day, for the laboratory.
    """
    keep_s = seconds_of(text)
    if keep_s is None:
        raise ConfigError(f"--keep-history: expected a duration such as 400d, got {text[:100]!r}")
    if not (1 if may_be_short else _DAY_S) <= keep_s <= _KEEP_S_MAX:
        raise ConfigError(
            f"--keep-history: expected 1d to 1000y, got {text!r} (m means minutes). To keep everything, leave the option out"
        )
    return round(keep_s)


def archive_folder(archive: Path | None, data: Path | None) -> Path:
    """Return the archive's folder. ``data`` is SQLite's folder, or None with PostgreSQL. Raises ``ConfigError``."""
    if archive is not None:
        return archive.absolute()
    if data is None:
        raise ConfigError("--keep-history with --database-url needs --archive: a folder that outlasts this process")
    return data.absolute() / "archive"
