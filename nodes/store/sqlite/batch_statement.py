"""A batch as one SQLite transaction, with one prepared statement per kind of change."""

import sqlite3
from collections.abc import Callable, Iterable, Sequence
from operator import itemgetter

from nodes.store.batch_sql import CHANGED_COLUMNS, POINT_CHANGED, POINT_CREATED, changes, insert_of, update_of
from nodes.store.rows import Row
from nodes.store.sqlite.writer_process import WriterProcess
from nodes.store.tables import POINTS


class BatchStatement:
    """Writes rows, each kind of change in the order of ``nodes.store.batch_sql``."""

    def __init__(self, connection: sqlite3.Connection | WriterProcess) -> None:
        """``connection`` is in autocommit mode."""
        self._connection = connection
        of_points = insert_of(POINT_CREATED, POINTS), update_of(POINT_CHANGED, POINTS, *CHANGED_COLUMNS)
        self._changes = [(change, _values_of(change.columns)) for change in (*of_points, *changes())]

    def run(self, rows: dict[str, list[Row]]) -> None:
        """Execute a batch durably. Takes rows by kind of change; of several updates of one ``row_id`` the last counts."""
        if not rows:
            return
        connection = self._connection
        with connection:
            connection.execute("begin immediate")
            for change, values_of in self._changes:
                if change.name in rows:
                    changed: Iterable[Row] = rows[change.name]
                    if change.key == "row_id":
                        changed = {row["row_id"]: row for row in changed}.values()
                    connection.executemany(change.row_sql, map(values_of, changed))


def _values_of(columns: list[str]) -> Callable[[Row], Sequence[object]]:
    """Return the function that puts a row's members in order. (``itemgetter`` returns a single one bare.)"""
    return itemgetter(*columns) if len(columns) > 1 else lambda row: (row[columns[0]],)
