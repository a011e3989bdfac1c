"""Opens nodes' databases for reading, for the audit and the report alike."""

import shutil
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory


class DatabaseInUseError(Exception):
    """The database changed while being read. The text names the file and the remedy."""


@contextmanager
def open_read_only(path: Path) -> Iterator[sqlite3.Connection]:
    """Open a node's database without changing the files.

    If the node was killed or still runs, a write-ahead log holds the last commits. Database and log are then read from
    a copy, because SQLite would change the originals. Raises ``OSError`` and ``sqlite3.Error``. If a process has
    written to the files meanwhile, ``DatabaseInUseError`` is raised at the end, in place of any other error.
    """
    log = path.with_name(f"{path.name}-wal")
    before = _stamps(path, log)
    try:
        with path.open("rb"):  # its error says what is wrong; SQLite has one message for all causes
            pass
        if before[1][0] == 0:
            with closing(sqlite3.connect(f"{path.absolute().as_uri()}?mode=ro&immutable=1", uri=True)) as connection:
                yield connection
        else:
            with TemporaryDirectory(prefix="recarga-") as copies:
                copy = Path(copies) / path.name
                shutil.copyfile(path, copy)
                shutil.copyfile(log, copy.with_name(log.name))
                with closing(sqlite3.connect(copy)) as connection:
                    yield connection
    except Exception as error:
        if _stamps(path, log) != before:
            raise DatabaseInUseError(_IN_USE.format(path)) from error
        raise
    if _stamps(path, log) != before:
        raise DatabaseInUseError(_IN_USE.format(path))


_IN_USE = "{}: somebody writes to it; stop the node first"


def _stamps(*paths: Path) -> list[tuple[int, int]]:
    """Return size and modification time of each file; zeros for a missing file."""
    return [(path.stat().st_size, path.stat().st_mtime_ns) if path.exists() else (0, 0) for path in paths]
