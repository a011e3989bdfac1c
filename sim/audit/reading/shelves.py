"""A temporary file that sorts records onto numbered shelves, so that they needn't fit into memory together."""

import os
import pickle
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryFile
from typing import IO, Any

from sim.errors import AuditError

_BATCH = 50
"""Number of a shelf's records that are written together."""


class Shelves:
    """The shelves of one audit. The file has no name, so it vanishes however the process ends."""

    def __init__(self, folder: Path) -> None:
        self._file = _temporary_file(folder)
        self._waiting: defaultdict[int, list[Any]] = defaultdict(list)
        self._offsets: defaultdict[int, list[int]] = defaultdict(list)

    def put(self, shelf: int, record: Any) -> None:
        """Add a record to a shelf. Raises ``AuditError`` if the disk is full."""
        waiting = self._waiting[shelf]
        waiting.append(record)
        if len(waiting) < _BATCH:
            return
        try:
            self._offsets[shelf].append(self._file.seek(0, os.SEEK_END))
            pickle.dump(self._waiting.pop(shelf), self._file, pickle.HIGHEST_PROTOCOL)
            self._file.flush()
        except OSError as error:
            advice = "it needs about as much free space as the run's folder has"
            raise AuditError(f"the audit can't write its temporary file: {error.strerror}; {advice}") from error

    def records(self, shelves: Iterable[int]) -> Iterator[Any]:
        """Yield the records of some shelves."""
        for shelf in shelves:
            for offset in self._offsets[shelf]:
                self._file.seek(offset)
                yield from pickle.load(self._file)  # noqa: S301 - this process has written the file
            yield from self._waiting[shelf]

    def close(self) -> None:
        """Remove the file."""
        with suppress(OSError):  # the rest of a write that has failed
            self._file.close()


def _temporary_file(folder: Path) -> IO[bytes]:
    """Return a file on the folder's disk, because the system's temporary folder is often in memory."""
    with suppress(OSError):  # the folder is read-only
        return TemporaryFile(dir=folder)
    try:
        return TemporaryFile()
    except OSError as error:
        raise AuditError(
            f"the audit can't create a temporary file: {error}; set TMPDIR to a writable folder"
        ) from error
