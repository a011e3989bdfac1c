"""Allows one process per database, by an advisory lock on a file beside the database.

The kernel releases the lock when the process ends.
"""

import errno
import fcntl
import os
import time
from pathlib import Path

from nodes.errors import StoreFull, StoreHeld, StoreReadOnly

ENDING_S = 0.5
"""How long the writer process of a killed node may hold the lock; usually it takes some milliseconds."""
_PAUSE_S = 0.01


class ProcessLock:
    """Holds a lock on ``path`` from ``acquire`` to ``release``. The file's content names the process."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._file: int | None = None

    def acquire(self, holder: str, wait_s: float = 0.0) -> None:
        """Lock the file, waiting up to ``wait_s``.

        Raises ``StoreHeld`` with the present holder's description, ``StoreReadOnly`` or ``StoreFull``.
        """
        try:
            file = os.open(self._path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o644)
        except OSError as error:
            raise _unwritable(self._path, error) from error
        try:
            _lock(file, wait_s)
        except OSError as error:
            present = os.read(file, 500).decode(errors="replace").strip() or "unknown"
            os.close(file)
            if error.errno in (errno.EAGAIN, errno.EACCES):
                raise StoreHeld(str(self._path.with_suffix(".db")), present) from None
            raise _unwritable(self._path, error) from error
        self._file = file
        try:
            os.ftruncate(file, 0)
            os.pwrite(file, holder.encode(), 0)
        except OSError as error:
            self.release()
            raise _unwritable(self._path, error) from error

    def fileno(self) -> int:
        """Return the file descriptor, which holds the lock also in processes that inherit it."""
        assert self._file is not None
        return self._file

    def release(self) -> None:
        """Unlock. The file stays, because removing it would let two processes lock two files of that name."""
        if self._file is not None:
            os.close(self._file)
            self._file = None


def _lock(file: int, wait_s: float) -> None:
    while True:
        try:
            return fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            if wait_s <= 0:
                raise
            time.sleep(_PAUSE_S)
            wait_s -= _PAUSE_S


def _unwritable(path: Path, error: OSError) -> StoreFull | StoreReadOnly:
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        return StoreFull(str(path), "the disk is full")
    return StoreReadOnly(str(path), f"cannot be written: {error.strerror}")
