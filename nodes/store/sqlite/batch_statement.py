"""A batch as one SQLite statement.

The driver releases the interpreter lock at every statement, and then waits until the busy event loop returns it;
with one statement per table, a batch of sixteen responses took so long that the loop ran out of work. So the rows
are passed as JSON to a view of this connection, whose trigger writes the tables: one statement, one transaction, one
fsync.

Rows with floating-point numbers (coordinates) are bound as parameters, so that every bit is preserved.
"""

import sqlite3
from collections.abc import Callable
from operator import itemgetter

import orjson

from nodes.store.batch_sql import CHANGED_COLUMNS, POINT_CHANGED, POINT_CREATED, Change, changes, quoted
from nodes.store.rows import Row
from nodes.store.sqlite.writer_process import WriterProcess
from nodes.store.tables import POINTS

_SETS_MAX = 64
"""Most sets of changes with a view of their own. Nodes have about twenty; a view takes 50 us to make."""


class BatchStatement:
    """Writes rows, each kind of change in the order of ``nodes.store.batch_sql``.

    An unused step of a trigger takes 3 us, and most batches have few kinds of change. So each set of kinds gets a view when it
    first occurs.
    """

    def __init__(self, connection: sqlite3.Connection | WriterProcess) -> None:
        """``connection`` is in autocommit mode. The views exist for it alone."""
        self._connection = connection
        self._steps = [_Step(change) for change in changes()]
        self._inserts: dict[tuple[str, ...], str] = {}
        """The statement for each set of kinds."""
        self._all = tuple(step.name for step in self._steps)
        self._inserts[self._all] = self._make_view(self._steps)

    def run(self, rows: dict[str, list[Row]]) -> None:
        """Execute a batch durably. Takes rows by kind of change; the key of an update is ``row_id``."""
        if not rows:
            return
        connection = self._connection
        steps = [step for step in self._steps if step.name in rows]
        names = tuple(step.name for step in steps)
        if names not in self._inserts:
            if len(self._inserts) < _SETS_MAX:
                self._inserts[names] = self._make_view(steps)
            else:
                steps, names = self._steps, self._all
        insert, parameters = self._inserts[names], [step.parameter(rows.get(step.name)) for step in steps]
        if POINT_CREATED in rows or POINT_CHANGED in rows:
            with connection:  # several executions, so the transaction is explicit
                connection.execute("begin immediate")
                connection.executemany(_CREATE_POINT, rows.get(POINT_CREATED, ()))
                connection.executemany(_CHANGE_POINT, rows.get(POINT_CHANGED, ()))
                connection.execute(insert, parameters)
        else:
            connection.execute(insert, parameters)

    def _make_view(self, steps: "list[_Step]") -> str:
        """Create a view whose trigger runs these steps, and return the insert that fires it."""
        view = f"batch_{len(self._inserts)}"
        names = ", ".join(f"null as {quoted(step.name)}" for step in steps)
        body = ";\n".join(step.sql for step in steps)
        self._connection.execute(f"create temp view {view} as select {names}")
        self._connection.execute(f"create temp trigger run_{view} instead of insert on {view} begin\n{body};\nend")
        return f"insert into {view} values ({', '.join('?' * len(steps))})"


class _Step:
    """One kind of change. It reads its rows from a column of the trigger's ``new``: a JSON array of arrays."""

    def __init__(self, change: Change) -> None:
        self.name = change.name
        members = ", ".join(f"{_member(place)} as {quoted(name)}" for place, name in enumerate(change.columns))
        given = f"(select {members} from json_each(new.{quoted(change.name)})) as given"
        self.sql = change.sql.format(given=given)
        self._is_update = change.key == "row_id"
        values = itemgetter(*change.columns)  # of one column, it returns no tuple
        self._in_order: Callable[[Row], object] = values if len(change.columns) > 1 else lambda row: (values(row),)

    def parameter(self, rows: list[Row] | None) -> str:
        """Return the rows as JSON. Of several changes of one row only the last is kept."""
        if rows is None:
            return "[]"
        if self._is_update:
            rows = list({row["row_id"]: row for row in rows}.values())
        return orjson.dumps([self._in_order(row) for row in rows]).decode()


def _member(place: int) -> str:
    return f"json_extract(value, '$[{place}]')"  # and not ->>, which SQLite has only since 3.38


_POINT_COLUMNS = [column.name for column in POINTS.c]
_CREATE_POINT = (
    f"insert into charging_point ({', '.join(map(quoted, _POINT_COLUMNS))}) "
    f"values ({', '.join(f':{name}' for name in _POINT_COLUMNS)})"
)
_CHANGE_POINT = (
    f"update charging_point set {', '.join(f'{name} = :{name}' for name in CHANGED_COLUMNS)} where id = :row_id"
)
