"""Overwrites the bytes of an SQLite file that hold no data, in small steps. Runs in the writer process.

``secure_delete`` isn't enough: a page that is split keeps copies of the rows that have left it, and older versions wrote
without that setting. ``VACUUM`` would stop all writes for minutes. The format: https://www.sqlite.org/fileformat2.html.
"""

import os
import sqlite3
from collections.abc import Iterator

_PAGES = 256
"""Of one step."""
_PAGES_MAX = 2**25
"""Up to here a page that begins with another page's number can't be taken for a b-tree page: 128 GiB."""
_HEADER_BYTES = {2: 12, 5: 12, 10: 8, 13: 8}
"""By the type of a b-tree page."""
_Span = tuple[int, int]
"""Offset and length in the file."""


def wipe(writer: sqlite3.Connection, copier: sqlite3.Connection, file: int, position: int) -> int | None:
    """Do one step, and return the next position: the same if a reader is in the way, None at the end.

    It begins with 0. Negative positions count the trunks of the list of free pages from its end, which stays while its
    head changes. Positive ones are pages. No checkpoint of this process may be running.
    """
    header = os.pread(file, 100, 0)
    size = _number(header, 16, 2) if header[16] else 65_536
    pages = os.fstat(file).st_size // size
    # Reserved bytes and auto-vacuum, which no node sets, change the format.
    if position > pages or (position and (pages >= _PAGES_MAX or header[20] or _number(header, 52, 4))):
        os.fsync(file)
        return None if _truncate_log(writer) else position
    if position > 0 and not any(_dirty_in_pages(file, size, position)):
        return position + _PAGES
    # With the write lock held and the whole log copied, the file is the present database, and no process can change it.
    writer.execute("BEGIN IMMEDIATE")
    try:
        is_busy, logged, copied = copier.execute("PRAGMA wal_checkpoint(PASSIVE)").fetchone()
        if is_busy or logged != copied:
            return position
        if position > 0:
            spans, following = list(_dirty_in_pages(file, size, position)), position + _PAGES
        elif -position <= len(trunks := _trunks(file, size, pages)):
            spans, following = list(_dirty_in_trunk(file, size, trunks[position])) if position else [], position - 1
        else:
            spans, following = [], 1
        for offset, length in spans:
            os.pwrite(file, bytes(length), offset)
        return following
    finally:
        writer.execute("ROLLBACK")
        writer.execute("PRAGMA shrink_memory")  # else it would write its cached copies of these pages again


def _truncate_log(writer: sqlite3.Connection) -> bool:
    (timeout_ms,) = writer.execute("PRAGMA busy_timeout").fetchone()
    writer.execute("PRAGMA busy_timeout = 0")  # commits would wait, too
    try:
        return not writer.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()[0]
    finally:
        writer.execute(f"PRAGMA busy_timeout = {timeout_ms}")


def _dirty_in_pages(file: int, size: int, first: int) -> Iterator[_Span]:
    """Yield what isn't zero of the unallocated regions and the freeblocks of b-tree pages."""
    start = (first - 1) * size
    data = os.pread(file, _PAGES * size, start)
    for page in range(0, len(data) - size + 1, size):
        head = page + (100 if start + page == 0 else 0)
        if data[head] not in _HEADER_BYTES:
            continue
        pointers_end = head - page + _HEADER_BYTES[data[head]] + 2 * _number(data, head + 3, 2)
        unused = [(pointers_end, _number(data, head + 5, 2) or 65_536)]
        block = _number(data, head + 1, 2)
        while unused[-1][1] <= block <= size - 4:
            unused.append((block + 4, block + max(4, _number(data, page + block + 2, 2))))
            block = _number(data, page + block, 2)
        for begin, end in unused:
            if begin < end <= size and data.count(0, page + begin, page + end) < end - begin:
                yield start + page + begin, end - begin


def _trunks(file: int, size: int, pages: int) -> list[int]:
    trunks: list[int] = []
    trunk = _number(os.pread(file, 4, 32), 0, 4)
    while trunk and len(trunks) < pages:
        trunks.append(trunk)
        trunk = _number(os.pread(file, 4, (trunk - 1) * size), 0, 4)
    return trunks


def _dirty_in_trunk(file: int, size: int, trunk: int) -> Iterator[_Span]:
    """Yield what isn't zero of the free pages that a trunk lists, and of its own rest."""
    data = os.pread(file, size, (trunk - 1) * size)
    used = 8 + 4 * _number(data, 4, 4)
    leaves = [((_number(data, at, 4) - 1) * size, size) for at in range(8, used, 4)]
    for offset, length in (((trunk - 1) * size + used, size - used), *leaves):
        if os.pread(file, length, offset).strip(b"\0"):
            yield offset, length


def _number(data: bytes, offset: int, length: int) -> int:
    return int.from_bytes(data[offset : offset + length], "big")
