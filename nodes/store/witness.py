"""The rule by which a start decides whether its database is the latest, and the witness that the rule relies on.

The kinds of restore can't be listed, but the kinds of ordinary start can. So a database needs one of three proofs:

1. *Closed*: its node has closed it, which no copy of a running node's database shows.
2. *Witnessed*: the witness has seen its last run. The witness is a small file in the node's folder, which the serving
   process writes after each commit, and a waiting standby after each look at the database.
3. *Uninterrupted*: its server has run without a restart since the node opened it (``Medium.place``).

With any proof, the database must neither be behind the witness, nor be another database. A witness records only what is
durable. So a witness that has missed the last commits, as after a loss of power, accuses no database.
"""

import logging
import os
import zlib
from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from nodes.util.files import PRIVATE, sync_folder

_log = logging.getLogger(__name__)


class Position(NamedTuple):
    """How far a database has come."""

    created_ms: int
    """The time of the first start, which tells the database from other databases."""
    restored_ms: int
    """The time of the last recorded restore, or 0. A database that has recorded its restore is ahead of what it lost."""
    epoch: int
    id_epoch: int
    """The number that the last start has drawn, which tells apart two runs with the same epoch."""
    commits: int
    """The number of batches since the last start."""
    last_bill: int
    """The highest number that a bill has, or that a restore has skipped."""

    @property
    def start(self) -> tuple[int, int]:
        """The last start's place in the database's history."""
        return self.restored_ms, self.epoch

    def is_before(self, other: Position) -> bool:
        """Whether this position is an earlier state of the database that ``other`` describes."""
        return self.created_ms == other.created_ms and (self.start, self.commits) < (other.start, other.commits)


class Doubt(StrEnum):
    """Why a database may lack acknowledged changes. The value continues a sentence about the database."""

    OTHER = "is not the database that this node has last run on"
    BEHIND = "lacks changes that this node has made"
    UNPROVEN = "was not closed, and no witness has seen its last run"
    DUMP = "was restored from a dump"


def find_doubt(found: Position, open_at: str | None, seen: Position | None, place: str) -> Doubt | None:
    """Return why a database may not be the latest, or None if it is proven to be.

    ``found`` and ``open_at`` (see ``NodeRow``) are what the database says, ``seen`` is what the witness says, and
    ``place`` is the medium's present place.
    """
    is_witnessed = False
    if seen is not None:
        if found.created_ms != seen.created_ms:
            return Doubt.OTHER
        if found.is_before(seen) or found.last_bill < seen.last_bill:
            return Doubt.BEHIND
        is_witnessed = found.start == seen.start
        if is_witnessed and found.id_epoch != seen.id_epoch:
            return Doubt.OTHER
    is_closed = open_at is None
    is_uninterrupted = bool(place) and open_at == place
    return None if is_closed or is_witnessed or is_uninterrupted else Doubt.UNPROVEN


class Witness:
    """Remembers a database's last durable position, in memory."""

    def __init__(self, position: Position | None = None) -> None:
        self.position = position

    def read(self) -> Position | None:
        """Return the last position that was noted, if any."""
        return self.position

    def note(self, position: Position) -> None:
        """Remember a position that is durable in the database."""
        self.position = position

    def watch(self, position: Position) -> None:
        """Note a position that another process has reached, unless the witness knows of a later position."""
        seen = self.read()
        if seen is None or (position != seen and not position.is_before(seen)):
            self.note(position)

    def close(self) -> None:
        """Release what the witness has opened."""


class WitnessFile(Witness):
    """A witness that outlasts its process: one line with a checksum, overwritten in place. Raises no ``OSError``.

    The processes of a node may share the file.
    """

    def __init__(self, path: Path) -> None:
        super().__init__()
        self._path = path
        self._file: int | None = None
        self._has_failed = False

    def read(self) -> Position | None:
        """Return the file's position. A file that is missing or damaged, or that this process can't write, has none."""
        with suppress(OSError, ValueError, TypeError):
            line = self._path.read_bytes()
            position = Position(*map(int, line.split()[:-1]))
            if line == _line_of(position) and not self._has_failed:
                return position
        return self.position

    def note(self, position: Position) -> None:
        """Write a position. Only the first position of a run is synced, so that the run stays proven without power."""
        is_new_run = self.position is None or self.position.id_epoch != position.id_epoch
        self.position = position
        try:
            if is_new_run:
                self._begin(_line_of(position))
            elif self._file is not None:
                os.pwrite(self._file, _line_of(position), 0)
        except OSError as error:
            if not self._has_failed:
                _log.warning(
                    "%s can't be written (%s). The node may therefore miss a restore, or take a failover for a restore; "
                    "give --data a lasting folder",
                    self._path,
                    error.strerror,
                )
            self._has_failed = True

    def close(self) -> None:
        """Close the file."""
        if self._file is not None:
            os.close(self._file)
            self._file = None

    def _begin(self, line: bytes) -> None:
        self.close()
        self._path.parent.mkdir(parents=True, exist_ok=True)
        self._file = os.open(self._path, os.O_WRONLY | os.O_CREAT, PRIVATE)
        os.pwrite(self._file, line, 0)
        os.ftruncate(self._file, len(line))
        os.fsync(self._file)
        sync_folder(self._path.parent)


def _line_of(position: Position) -> bytes:
    """Return a position as a line of constant length."""
    numbers = b"%20d" * len(position) % position
    return b"%s %08x\n" % (numbers, zlib.crc32(numbers))
