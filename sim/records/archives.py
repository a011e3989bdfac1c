"""Reads the archive of a node whose journal is trimmed, for the audit and the report alike.

The archive is in the folder ``archive`` beside the node's database.
"""

import gzip
import sqlite3
import zlib
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import orjson

FOLDER = "archive"
_COLUMNS = ("ver", "node", "epoch", "point_id", "point_seq", "type", "at_ms", "data")


@dataclass(slots=True)
class Archive:
    """The result of checking a node's archive against the node's database."""

    first_ver: int = 1
    """The first event that can be read: 1, unless the archive lacks removed events."""
    missing: list[str] = field(default_factory=list)
    """Descriptions of damaged files, and of data removed from the database but missing in the archive."""
    repeated: list[str] = field(default_factory=list)


def attach_archive(path: Path, connection: sqlite3.Connection) -> Archive:
    """Add the archived events to the table ``journal`` as seen by a connection.

    If the archive is incomplete, the table has only the events after the removed range. The files don't change. Raises
    ``sqlite3.Error`` and ``OSError``.
    """
    archive = Archive()
    has_table = connection.execute("SELECT 1 FROM sqlite_master WHERE name = 'retention'").fetchone()
    (removed_ver,) = connection.execute("SELECT max(removed_ver) FROM retention").fetchone() if has_table else (0,)
    if not removed_ver:
        return archive
    events, readings = _read_files(path.with_name(FOLDER), path.stem, archive)
    if lost := next((ver for ver in range(1, removed_ver + 1) if ver not in events), None):
        archive.first_ver = removed_ver + 1
        archive.missing.append(f"events up to ver {removed_ver} were removed, and the archive lacks ver {lost}")
    for session_id, file, count in connection.execute("SELECT id, file, count FROM archived_readings"):
        if (found := readings[file, session_id]) != count and not lost:
            archive.missing.append(f"{count} readings of {session_id} were removed, and {file} has {found}")
    connection.execute("CREATE TEMP TABLE journal AS SELECT * FROM main.journal WHERE ver > ?", (removed_ver,))
    earlier = (events[ver] for ver in range(archive.first_ver, removed_ver + 1))
    connection.executemany("INSERT INTO temp.journal VALUES (?, ?, ?, ?, ?, ?, ?, ?)", earlier)
    return archive


def _read_files(root: Path, node_id: str, archive: Archive) -> tuple[dict[int, list[Any]], Counter[tuple[str, str]]]:
    """Return the events by ``ver``, and the number of readings by file and session."""
    events: dict[int, list[Any]] = {}
    readings: Counter[tuple[str, str]] = Counter()
    for path in sorted((root / node_id).glob("*/*.jsonl.gz")):
        name = path.relative_to(root).as_posix()
        try:
            _, *lines, end = map(orjson.loads, gzip.decompress(path.read_bytes()).splitlines())
            if end["rows"] != len(lines):
                archive.missing.append(f"{name} has {len(lines)} rows, and its last line says {end['rows']}")
            own = [[line["row"][column] for column in _COLUMNS] for line in lines if line["table"] == "journal"]
            readings.update((name, line["row"]["session_id"]) for line in lines if line["table"] == "reading")
        except gzip.BadGzipFile, EOFError, zlib.error, ValueError, KeyError, TypeError:
            archive.missing.append(f"{name} is damaged")
            continue
        if twice := [event[0] for event in own if event[0] in events]:
            archive.repeated.append(f"ver {twice[0]} is in {name} and in an earlier file")
        events.update((event[0], event) for event in own)
    return events, readings
