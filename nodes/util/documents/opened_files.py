"""Opens users' files, and records which files a piece of work has read."""

from collections.abc import Generator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import BinaryIO

_records: ContextVar[tuple[list[str], ...]] = ContextVar("opened_files", default=())


def open_file(name: str) -> BinaryIO:
    """Open a user's file for reading. Every reader does so here, so that no cache overlooks a file."""
    for record in _records.get():
        if name not in record:
            record.append(name)
    return Path(name).open("rb")


@contextmanager
def recorded_files() -> Generator[list[str]]:
    """Provide a list that gets the name of each file that is opened, or found missing, within the context."""
    record: list[str] = []
    token = _records.set((*_records.get(), record))
    try:
        yield record
    finally:
        _records.reset(token)
