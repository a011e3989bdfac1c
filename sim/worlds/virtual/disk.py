"""A node's simulated disk: synced writes are durable; after a crash, unsynced ones are lost, torn or complete.

A crash during a commit writes the batch with the production code into SQLite's write-ahead log, damages the log as a
power loss may, and lets the node open it again. So recovery is tested with SQLite itself, which reads the log up to
the first frame with a wrong checksum (https://www.sqlite.org/fileformat2.html, section 4).
"""

import asyncio
import shutil
import sqlite3
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from contextvars import Context
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Protocol

from nodes.domain.ids import ID_EPOCHS
from nodes.domain.timekeeping import ClockMark
from nodes.errors import StoreFull
from nodes.ports import Batch, Loader, Recovered
from nodes.store.batch import rows_of
from nodes.store.database import SqliteDatabase
from nodes.store.sqlite.batch_writer import SqliteBatchWriter
from nodes.store.sqlite.file import FLEETING
from nodes.store.witness import Witness
from sim.engine.loop import VirtualLoop
from sim.scenario.faults import LostPart
from sim.scenario.virtual import Virtual
from sim.worlds.virtual.cpu import Cpu, complete
from sim.worlds.virtual.disk_contents import DiskContents

_SECTOR = 512
"""Bytes that a disk writes atomically. The sectors of one write may reach the disk in any order."""
_LOG_HEAD = 32
_FRAME_HEAD = 24
"""Bytes in the headers of the log and of each frame."""
_NOTHING_SHARE = 0.2
_ALL_SHARE = 0.2
_CUT_SHARE = 0.3

_SOON_S = 10
"""A commit that is due to end within this time is not shortened when a slow disk recovers."""
_SLOW_READ_S_MAX = 20.0
"""Longest read on a slow disk. The factors of overlapping faults multiply, and a read must not outlast them by minutes."""


class WritableDatabase(Protocol):
    """A database into which a batch can be written."""

    path: Path

    def append(self, batch: Batch) -> object:
        """Write a batch."""

    def close(self) -> None:
        """Close the file."""


class ClosedDatabase:
    """A copy of a database, opened without starting a new epoch."""

    def __init__(self, path: Path, node_id: str, response_retention_ms: int) -> None:
        self.path = path
        self._connection = sqlite3.connect(path, isolation_level=None)
        for setting in FLEETING:
            self._connection.execute(setting)
        self._writer = SqliteBatchWriter(self._connection)
        self._node_id = node_id
        self._response_retention_ms = response_retention_ms

    def append(self, batch: Batch) -> None:
        """Write a batch's rows into the copy, with the production code's SQLite writer."""
        self._writer.write(rows_of(batch, self._node_id, response_retention_ms=self._response_retention_ms))

    def close(self) -> None:
        """Close the SQLite connection to the copy."""
        self._connection.close()


def tear(database: WritableDatabase, batch: Batch, rng: Random) -> str:
    """Write a batch with the damage of an interrupted commit, and close the database.

    Returns the fate of the unsynced part of the log: ``lost``, ``torn``, or ``unacknowledged`` (written completely).
    """
    path = database.path
    log = path.with_name(f"{path.name}-wal")
    kept = path.with_name(f"{path.name}-kept")
    # 1. Empty the log, so that it will hold nothing but this batch, and keep the database as it is before.
    with closing(sqlite3.connect(path)) as connection:
        busy, *_ = connection.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()
    assert not busy, f"{path} is in use"
    shutil.copyfile(path, kept)
    # 2. Let the production code write the batch. Closing would copy the log into the database, which is undone.
    database.append(batch)
    written = log.read_bytes()
    database.close()
    kept.replace(path)
    # 3. Leave a damaged log beside the old database, for SQLite to recover.
    result, survived = _surviving_log(written, rng)
    log.write_bytes(survived)
    return result


def _surviving_log(written: bytes, rng: Random) -> tuple[str, bytes]:
    """Return the result for ``tear``, and the surviving bytes of a log that holds one unsynced batch.

    The result depends on one random number only. The log's length differs between versions of SQLite, and must not
    change the run.
    """
    chance = rng.random()
    damage_rng = Random(rng.random())  # noqa: S311 - a simulation wants to repeat
    if chance < _NOTHING_SHARE:
        return "lost", b""
    if chance < _NOTHING_SHARE + _ALL_SHARE:
        return "unacknowledged", written
    if not written:  # SQLite doesn't write a row that stays the same
        return "torn", written
    if chance < _NOTHING_SHARE + _ALL_SHARE + _CUT_SHARE:
        return "torn", written[: damage_rng.randrange(len(written))]
    return "torn", _with_holes(written, damage_rng)


def _with_holes(written: bytes, rng: Random) -> bytes:
    """Return the log with some sectors zeroed, including at least one sector with a frame's header."""
    page = int.from_bytes(written[8:12], "big")
    heads = range(_LOG_HEAD, len(written), _FRAME_HEAD + page)
    needed = rng.choice(heads) // _SECTOR
    missing = rng.choice((0.02, 0.5))
    sectors = [written[start : start + _SECTOR] for start in range(0, len(written), _SECTOR)]
    return b"".join(
        bytes(len(sector)) if number == needed or rng.random() < missing else sector
        for number, sector in enumerate(sectors)
    )


def id_epochs(rng: Random) -> Iterator[int]:
    """Yield the number in the ids of each of a node's starts. The very first start has short ids, such as ``r1-3``."""
    yield 1
    while True:
        yield rng.choice(ID_EPOCHS)


_FLUSH_RECORDS = 2_000
"""Number of durable records that are buffered in memory before being written to the database file.

The buffer only saves time.
"""


class VirtualDisk:
    """A node's simulated disk, which outlives the node's processes. The database file holds exactly the durable data.

    After a crash during a commit the file holds any part of the batch (``tear``). Recovery is left to the production
    code and SQLite.
    """

    def __init__(
        self,
        loop: VirtualLoop,
        context: Context,
        folder: Path,
        node_id: str,
        virtual: Virtual,
        rng: Random,
        *,
        answer_retention_s: int,
        cpu: Cpu | None = None,
        starts: Iterator[int] | None = None,
    ) -> None:
        """``starts`` are the ``id_epochs`` of the node, which all its machines share."""
        self.witness = Witness()
        self._witness_at_backup = Witness()
        self._current_witness = Witness()
        self._starts = starts or id_epochs(Random(node_id))  # noqa: S311 - a simulation
        self.cpu = cpu
        """The machine's CPU; None: computing takes no time."""
        self.counts: Counter[str] = Counter()
        self.is_full = False
        self.locks = 0
        """Number of other programs that hold or await the database's write lock."""
        self.slowness = 1.0
        self.on_commit: Callable[[float], None] = lambda _: None
        """Called at the beginning of a commit with its duration in seconds."""
        self.has_only_marked_time = False
        """Whether the latest commit has nothing but the node's time, which even an idle node stores every minute."""
        self.database = SqliteDatabase(folder, node_id, answer_retention_s=answer_retention_s, settings=FLEETING)
        self.contents = DiskContents(node_id)
        self._node_id = node_id
        self._retention_ms = answer_retention_s * 1000
        self._loop = loop
        self._context = context
        self._fsync_ms, self._read_ms = virtual.disk_ms()
        self._rng = rng
        self._writing: tuple[Batch, asyncio.TimerHandle] | None = None
        self._synced_s = 0.0
        self._durable = Batch()
        self._backup, self._current = (self.database.path.with_suffix(end) for end in (".backup", ".right"))

    def open(self, now_ms: int, loaders: Sequence[Loader]) -> Recovered:
        """Open the database for a new process, and return the recovered state."""
        recovered = self.database.open(now_ms, loaders, self.witness, next(self._starts))
        self.contents.load(self.database.path)
        return recovered

    async def finished(self) -> None:
        """Wait until the current commit is durable or has failed."""
        while self._writing is not None:  # noqa: ASYNC110 - waiting costs no time
            await asyncio.sleep(self._synced_s - self._loop.time())

    @property
    def is_writing(self) -> bool:
        """Whether a commit is in progress."""
        return self._writing is not None

    def write(self, batch: Batch) -> asyncio.Future[None]:
        """Begin a commit. The future completes when the batch is durable, or gets a ``StoreError``."""
        assert self._writing is None, "one commit at a time"
        done: asyncio.Future[None] = self._loop.create_future()
        takes_s = self._fsync_ms.draw(self._rng) * self.slowness / 1000
        if self.cpu is not None:
            takes_s += self.cpu.commit(len(batch))
        self._sync_after(takes_s, batch, done)
        self.has_only_marked_time = len(batch) == 1 and (ClockMark, self._node_id) in batch.registered
        self.on_commit(takes_s)
        return done

    def speed_up(self, factor: float) -> None:
        """End a slow phase. A long commit in progress is shortened too, or it might outlast the fault by minutes."""
        self.slowness /= factor
        if self._writing is not None and (left_s := self._synced_s - self._loop.time()) > _SOON_S:
            batch, timer = self._writing
            timer.cancel()
            self._sync_after(left_s / factor, batch, self._done)

    def _sync_after(self, takes_s: float, batch: Batch, done: asyncio.Future[None]) -> None:
        timer = self._loop.call_later(takes_s, self._synced, batch, done, context=self._context)
        self._writing = (batch, timer)
        self._synced_s = self._loop.time() + takes_s
        self._done = done

    def read_s(self) -> float:
        """Draw the duration of one read."""
        usual_s = self._read_ms.draw(self._rng) / 1000
        return min(usual_s * self.slowness, max(usual_s, _SLOW_READ_S_MAX))

    def flush(self) -> None:
        """Write the buffered durable records into the database file."""
        if len(self._durable):
            self.database.confirm(self._durable, self.database.append(self._durable))
            self._durable = Batch()

    def drop(self) -> None:
        """Cancel the current commit at the end of a run, without simulating a crash."""
        if self._writing is not None:
            _, timer = self._writing
            self._writing = None
            timer.cancel()

    def crash(self) -> None:
        """Simulate a power loss: the current commit may be lost, torn or complete."""
        if self._writing is None:
            self.close()
            return
        batch, timer = self._writing
        self._writing = None
        timer.cancel()
        self.flush()
        if self.is_full:
            self.counts["batch_lost"] += 1
            self.close()
        else:
            self.counts[f"batch_{tear(self.database, batch, self._rng)}"] += 1

    def back_up(self) -> None:
        """Save the database's current state as the backup."""
        self._copy(self._backup)
        self._witness_at_backup = Witness(self.witness.position)

    def copy_to(self, folder: Path, rng: Random) -> str | None:
        """Copy the database, as it is on disk now, into another folder.

        Returns the result of ``tear`` for the current commit; None if there is none.
        """
        path = folder / self.database.path.name
        self._copy(path)
        if self._writing is None or self.is_full:
            return None
        batch, _ = self._writing
        return tear(ClosedDatabase(path, self._node_id, self._retention_ms), batch, rng)

    def recover_copy(self, now_ms: int, loaders: Sequence[Loader] = ()) -> Recovered:
        """Return what a new process would recover from a copy of the database."""
        with TemporaryDirectory(dir=self.database.path.parent) as folder:
            retention_s = self._retention_ms // 1000
            copy = SqliteDatabase(Path(folder), self._node_id, answer_retention_s=retention_s, settings=FLEETING)
            self._copy(copy.path)
            with closing(copy):
                return copy.open(now_ms, loaders, Witness(self.witness.position))

    def lose(self, what: LostPart) -> bool:
        """Set the current database aside, and leave the backup or no database. No process may use it meanwhile.

        Returns whether events are lost. A backup that lacks no event comes with the witness of its time.
        """
        last_event = _last_event(self.database.path)  # also applies a torn log, which must not meet another file
        self.database.path.rename(self._current)
        self._current_witness = Witness(self.witness.position)
        if what == "folder":
            self.witness = Witness()
        if what != "changes":
            return True
        self._backup.rename(self.database.path)
        is_outdated = _last_event(self.database.path) != last_event
        if not is_outdated:
            self.witness = self._witness_at_backup
        return is_outdated

    def restore_current(self) -> None:
        """Undo ``lose``: put the original database and its witness back, and discard all changes since."""
        _last_event(self.database.path)  # as in ``lose``
        self._current.rename(self.database.path)
        self.witness = self._current_witness

    def _copy(self, path: Path) -> None:
        self.flush()
        with closing(sqlite3.connect(self.database.path)) as source, closing(sqlite3.connect(path)) as copy:
            source.backup(copy)

    def close(self) -> None:
        """Close the database file."""
        self.flush()
        self.database.close()

    def _synced(self, batch: Batch, done: asyncio.Future[None]) -> None:
        self._writing = None
        if self.is_full:
            if not done.done():
                done.set_exception(StoreFull(str(self.database.path), "the disk is full"))
                done.exception()
            return
        self.counts["commits"] += 1
        self._add_durable(batch)
        if self.cpu is None:
            complete(done)
        else:
            self.cpu.run(0.0, complete, done)

    def _add_durable(self, batch: Batch) -> None:
        self.contents.add(batch)
        self._durable.events += batch.events
        self._durable.responses += batch.responses
        self._durable.registered |= batch.registered
        self._durable.readings += batch.readings
        self._durable.signed_values += batch.signed_values
        if len(self._durable) >= _FLUSH_RECORDS:
            self.flush()


def _last_event(path: Path) -> int | None:
    """Return the position of the last event in a database's journal."""
    with closing(sqlite3.connect(path)) as connection:
        position: int | None = connection.execute("SELECT max(ver) FROM journal").fetchone()[0]
    return position
