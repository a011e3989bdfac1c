"""Atomic and durable writing of files."""

import errno
import os
import secrets
from collections.abc import Iterable
from pathlib import Path


def write_whole(path: Path, data: bytes, *, mode: int) -> None:
    """Write or replace a file atomically. Raises ``OSError``; then the old file is unchanged."""
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = durable_draft(path, data, mode=mode)
    try:
        draft.replace(path)
        sync_folder(path.parent)
    except OSError:
        draft.unlink(missing_ok=True)
        raise


def durable_draft(path: Path, data: bytes, *, mode: int) -> Path:
    """Return a new, synced file beside ``path`` with the data. Raises ``OSError``; then no file is left."""
    draft = path.with_name(f".{path.name}.{secrets.token_hex(4)}")
    descriptor = os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
    try:
        with os.fdopen(descriptor, "wb") as file:
            os.fchmod(descriptor, mode)  # whatever the umask is
            file.write(data)
            file.flush()
            os.fsync(descriptor)
    except OSError:
        draft.unlink(missing_ok=True)
        raise
    return draft


_NO_SYNC = (errno.EACCES, errno.EBADF, errno.EINVAL, errno.ENOTSUP)
"""Errors of folders that can't be synced, such as on some network file systems."""


def sync_folder(folder: Path) -> None:
    """Make new and renamed files of a folder survive a power failure, where the file system supports this.

    Raises ``OSError``.
    """
    try:
        descriptor = os.open(folder, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
    except OSError as error:
        if error.errno not in _NO_SYNC:
            raise


def versions_of(files: Iterable[str | os.PathLike[str]]) -> list[tuple[int, int, int] | None]:
    """Return a stamp for each file that differs after a change or replacement, also through a symbolic link."""

    def version(path: Path) -> tuple[int, int, int] | None:
        try:
            found = path.stat()
        except OSError:
            return None
        return found.st_ino, found.st_size, found.st_ctime_ns

    return [version(Path(file)) for file in files]
