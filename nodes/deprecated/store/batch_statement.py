"""A batch as one SQLite transaction, with one prepared statement per kind of change."""

import re
import sqlite3
from collections.abc import Callable, Iterable, Sequence
from operator import itemgetter

from nodes.deprecated.store.batch_sql import (
    CHANGED_COLUMNS,
    POINT_CHANGED,
    POINT_CREATED,
    changes,
    insert_of,
    update_of,
)
from nodes.deprecated.store.rows import Row
from nodes.deprecated.store.tables import POINTS
from nodes.store.sqlite.writer_process import WriterProcess

_PARAMETER = re.compile(r":(\w+)")


class BatchStatement:
    """Writes rows, each kind of change in the order of ``nodes.deprecated.store.batch_sql``."""

    def __init__(self, connection: sqlite3.Connection | WriterProcess) -> None:
        """``connection`` is in autocommit mode."""
        self._connection = connection
        of_points = insert_of(POINT_CREATED, POINTS), update_of(POINT_CHANGED, POINTS, *CHANGED_COLUMNS)
        self._changes = [(change, *_positional(change.row_sql)) for change in (*of_points, *changes())]

    def run(self, rows: dict[str, list[Row]]) -> None:
        """Execute a batch durably. Takes rows by kind of change; of several updates of one ``row_id`` the last counts."""
        if not rows:
            return
        connection = self._connection
        with connection:
            connection.execute("begin immediate")
            for change, statement, values_of in self._changes:
                if change.name in rows:
                    changed: Iterable[Row] = rows[change.name]
                    if change.key == "row_id":
                        changed = {row["row_id"]: row for row in changed}.values()
                    connection.executemany(statement, map(values_of, changed))


def _positional(sql: str) -> tuple[str, Callable[[Row], Sequence[object]]]:
    """Return the statement with ``?`` for each named parameter, and the function that puts a row's members in that order.

    Names would be sent to the writer process with every row, and early releases of Python 3.12 warn of numbers (``?1``).
    """
    names = _PARAMETER.findall(sql)
    return _PARAMETER.sub("?", sql), itemgetter(*names) if len(names) > 1 else lambda row: (row[names[0]],)
