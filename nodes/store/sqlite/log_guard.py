"""Checks that a write-ahead log belongs to the database beside it, before SQLite opens the two.

SQLite would apply a foreign log and so corrupt the file, and would delete a log whose file is missing
(https://www.sqlite.org/howtocorrupt.html). ``writer_program`` writes the stamps that are compared here.
"""

from pathlib import Path

from nodes.errors import StoreCorrupt, StoreFailed
from nodes.store.sqlite.writer_program import log_of, stamp_of_file, stamps_of_log

_LOOKS = 3
"""How often the files are compared. A running node may begin its log anew between the two reads of a comparison."""


def log_files(database: Path) -> tuple[Path, Path]:
    """Return the paths of a database's log and of the log's index."""
    log = log_of(str(database))
    return Path(log), Path(f"{log.removesuffix('-wal')}-shm")


def has_foreign_log(database: Path) -> bool:
    """Whether a log is there, although the database is missing or is not the file that the log continues."""
    return not any(_fits_its_log(database) for _ in range(_LOOKS))


def check_log(database: Path) -> None:
    """Raise ``StoreError`` with advice if opening the database would apply a foreign log, or forget a log."""
    log, index = log_files(database)
    if has_foreign_log(database):
        state = "damaged or was replaced, so that it doesn't fit" if database.exists() else "missing, but not"
        raise StoreCorrupt(
            str(database),
            f"the file is {state} its write-ahead log {log}, which holds the last changes. Put the original file back, "
            "or use 'recarga restore'. To go on without these changes, move the log out of the folder",
        )
    if index.exists() and not log.exists() and _stamp_of(database) is not None:
        raise StoreFailed(
            str(database),
            f"the file was not closed, and its write-ahead log {log} is missing, which may hold many changes. Put the log back. "
            f"To go on without these changes, delete {index}",
        )


def check_before_start(database: Path) -> None:
    """Do ``check_log`` for a node, which holds the database's lock."""
    if has_foreign_log(database):
        _, index = log_files(database)
        index.unlink(missing_ok=True)  # SQLite rebuilds it. Left behind, it would demand the foreign log.
    check_log(database)


def _fits_its_log(database: Path) -> bool:
    log, _ = log_files(database)
    if not log.exists() or not log.stat().st_size:
        return True
    stamp = _stamp_of(database)
    stamps = stamps_of_log(str(log))  # other programs, and versions before 0.11.0, may have written none
    return stamp is not None and (not stamps or stamp in stamps)


def _stamp_of(database: Path) -> int | None:
    if not database.is_file():
        return None
    with database.open("rb") as file:
        return stamp_of_file(file.fileno())
