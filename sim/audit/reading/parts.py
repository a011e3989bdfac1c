"""Divides a run into parts, each with some of the points, so that the audit's memory follows the size of a part.

One pass sorts the requests and the rows of the large tables onto shelves, by point. Each part is then an ordinary
``AuditInput``, with all faults and with the outline of every node. A small run is one part, and so is a run in which something
ties points together.
"""

from collections import defaultdict
from collections.abc import Generator, Iterable
from contextlib import closing, suppress
from dataclasses import replace
from operator import itemgetter
from pathlib import Path
from typing import Any

from sim.audit.billing.bill_rows import BillRow
from sim.audit.downtimes import WholeHistory
from sim.audit.reading.audit_input import AuditInput, input_of, read_audit_input
from sim.audit.reading.databases import Database, read_databases
from sim.audit.reading.history import OnLine, Operation, history_of, read_operations
from sim.audit.reading.outline import Outline
from sim.audit.reading.rows import DRIVER_LIMITS, Event, PointRow, ReservationRow, ResponseRow, SessionRow
from sim.audit.reading.run_metadata import begin_of
from sim.audit.reading.shelves import Shelves
from sim.audit.site_power.sites import read_sites

_PART_BYTES = 4_000_000
"""Bytes of the history in one part: about 6,000 requests, which take 30 MB."""
_PARTS_MAX = 256
_TYING_FILES = ("stations.json", "companies.json", "parties.jsonl", "bills.jsonl")
_TYING_MEMBERS = frozenset({"site_id", "wait", "entry", "trip_id", "replaces", "to_point_id", "is_any_point"})
"""Members of requests and events that relate a point to other points."""


def count_parts(folder: Path) -> int:
    """Return the number of a run's parts. A run has recorded its ties at its beginning (``sim.scenario.ties``)."""
    history = folder / "history.jsonl"
    with suppress(OSError):  # the history's reader reports the error
        if not begin_of(history).get("ties"):
            return max(1, min(_PARTS_MAX, history.stat().st_size // _PART_BYTES))
    return 1


def read_parts(folder: Path, on_line: OnLine, parts: int) -> Generator[tuple[AuditInput, bool]]:
    """Yield each part of a run, and whether further parts follow. Raises ``AuditError``."""
    if parts == 1:
        yield read_audit_input(folder, on_line), False
        return
    with closing(Shelves(folder)) as shelves:
        run = _SortedRun(folder, on_line, parts, shelves)
        groups = [range(parts)] if run.is_tied else [range(part, part + 1) for part in range(parts)]
        for group in groups:
            yield run.part(group), group.stop < parts


class _SortedRun:
    """A run whose requests and rows are on shelves. Shelf ``n`` has the requests of part ``n``, and shelf ``~n`` its rows."""

    def __init__(self, folder: Path, on_line: OnLine, parts: int, shelves: Shelves) -> None:
        self.is_tied = any((folder / name).exists() for name in _TYING_FILES)
        """Whether the files show a tie that the run hasn't recorded, such as the trip of a deployed node's other client."""
        self._parts = parts
        self._shelves = shelves
        self._part_of_point: dict[str, int] = {}
        self._part_of_key: dict[str, int] = {}
        self._outlines: defaultdict[str, Outline] = defaultdict(Outline)
        self._history = read_operations(folder / "history.jsonl", on_line, self._put_operations)
        self._databases = read_databases(folder / "nodes", self._put_rows)
        self._part_of_key.clear()
        self.is_tied |= any(map(_has_tying_rows, self._databases.values()))
        metadata = self._history.metadata
        self._sites = read_sites(folder, metadata.civil_start_ms)
        self._whole_history = WholeHistory(metadata, lambda: shelves.records(range(parts)))

    def part(self, numbers: range) -> AuditInput:
        """Return some parts as one input."""
        history = history_of(self._history.path, list(self._shelves.records(numbers)), self._history.metadata)
        tables: defaultdict[tuple[str, type], list[Any]] = defaultdict(list)
        for node_id, row in self._shelves.records(~number for number in numbers):
            tables[node_id, type(row)].append(row)
        for rows in tables.values():
            rows.sort(key=itemgetter(0))
        databases = {
            node_id: replace(
                database,
                points={row.id: row for row in tables[node_id, PointRow]},
                reservations={row.id: row for row in tables[node_id, ReservationRow]},
                sessions={row.id: row for row in tables[node_id, SessionRow]},
                journal=tables[node_id, Event],
                responses=tables[node_id, ResponseRow],
                books=database.books._replace(bills=None if database.books.bills is None else tables[node_id, BillRow]),
                outline=self._outlines[node_id],
            )
            for node_id, database in self._databases.items()
        }
        audit_input = input_of(history, databases, self._sites)
        audit_input.whole_history = self._whole_history
        return audit_input

    def _part_of(self, point_id: str) -> int:
        """Return a point's part. Points are dealt out in turn, which keeps the parts alike in size."""
        return self._part_of_point.setdefault(point_id, len(self._part_of_point) % self._parts)

    def _put_operations(self, operations: list[Operation]) -> None:
        for operation in operations:
            part = operation.index % self._parts if operation.point is None else self._part_of(operation.point)
            is_key_elsewhere = operation.key is not None and self._part_of_key.setdefault(operation.key, part) != part
            self.is_tied |= is_key_elsewhere or _is_tying(operation)
            self._shelves.put(part, operation)

    def _put_rows(self, node_id: str, rows: Iterable[Any]) -> list[Any]:
        outline = self._outlines[node_id]
        for row in rows:
            outline.add(row)
            if isinstance(row, ResponseRow):
                part = self._part_of_request(row.key, default=row.created_ms % self._parts)
            else:
                part = self._part_of(row.id if isinstance(row, PointRow) else row.point_id)
            if isinstance(row, ReservationRow):
                self.is_tied |= self._part_of_request(row.idempotency_key or "", default=part) != part
            elif isinstance(row, Event):
                self.is_tied |= _is_tying_event(row)
            self._shelves.put(~part, (node_id, row))
        return []

    def _part_of_request(self, stored_key: str, default: int) -> int:
        """Return the part of the request with a stored key, to which a node with authentication adds the caller's name."""
        return self._part_of_key.get(stored_key.partition("\n")[0], default)


def _is_tying(operation: Operation) -> bool:
    """Whether a request concerns several points. A search does, but only checks of the whole run look at its result."""
    if operation.point is None:
        return operation.asked.get("what") != "points"
    return operation.f == "move" or not _TYING_MEMBERS.isdisjoint(operation.asked)


def _is_tying_event(event: Event) -> bool:
    terms = event.data.get("spec", {}).get("terms", {})
    return any(map(event.data.get, _TYING_MEMBERS)) or any(map(terms.get, DRIVER_LIMITS))


def _has_tying_rows(database: Database) -> bool:
    has_site_limits = any(site.max_parallel_reservations or site.max_days_per_week for site in database.sites)
    return bool(database.trips or database.entries or has_site_limits)
