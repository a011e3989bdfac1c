"""Writes a batch with one call of a PostgreSQL function, and so in one round trip.

Rows are passed as JSON. The function first compares the epoch: if another process has opened the database since, the batch is
refused.
"""

from collections.abc import Callable, Sequence
from typing import Any

import orjson
import psycopg
from sqlalchemy.dialects import postgresql

from nodes.store.batch import STATEMENTS, Rows
from nodes.store.postgres.text import JSON_ESCAPES, to_plain
from nodes.store.prepared import Statement

SUPERSEDED = "RE001"
"""SQLSTATE of a batch from a superseded process."""
_CALL = "select write_batch(%b::text, %b::bigint, %b::text[])"
_SETTINGS = (
    "jit = off",
    "plan_cache_mode = force_generic_plan",
    # Plans are made once, while the tables are still empty: without these settings they would scan whole tables for ever.
    "enable_seqscan = off",
    "enable_hashjoin = off",
    "enable_mergejoin = off",
)


class PostgresBatchWriter:
    """A ``BatchWriter`` on a connection in autocommit mode."""

    def __init__(
        self, connection: psycopg.Connection[Any], node_id: str, epoch: int, check_commit: Callable[[], None]
    ) -> None:
        """Create this version's function in the node's schema.

        ``check_commit`` raises an error if a commit that succeeded isn't durable.
        """
        self._check_commit = check_commit
        self._node_id = node_id
        self._epoch = epoch
        connection.execute("; ".join(f"set {setting}" for setting in _SETTINGS))
        connection.execute(_function().encode())
        self._cursor = connection.cursor()

    def write(self, rows: Rows) -> None:
        """Send all rows to the server in one call, which is one transaction, and check the commit."""
        batch = [_json(statement, rows[statement]) if rows.get(statement) else None for statement in STATEMENTS]
        self._cursor.execute(_CALL, (self._node_id, self._epoch, batch), prepare=True)
        self._check_commit()

    def stop_waiting(self) -> None:
        """Let further commits return without waiting for the synchronous standby, which may be down."""
        self._cursor.execute("set synchronous_commit = local")


def _json(statement: Statement, rows: list[Sequence[Any]]) -> str:
    names = list(statement.parameters)
    text = orjson.dumps([dict(zip(names, row, strict=True)) for row in rows]).decode()
    if any(escape in text for escape in JSON_ESCAPES):
        text = orjson.dumps([dict(zip(names, map(_plain, row), strict=True)) for row in rows]).decode()
    return text


def _plain(value: Any) -> Any:
    return to_plain(value) if isinstance(value, str) else value


def _function() -> str:
    body = "\n".join(_step(statement, place) for place, statement in enumerate(STATEMENTS, 1))
    return f"""create or replace function write_batch(_node text, _epoch bigint, _batch text[]) returns void
language plpgsql as $batch$
begin
perform 1 from node where id = _node and epoch = _epoch for update;
if not found then
  raise exception 'this database was opened by another process since' using errcode = '{SUPERSEDED}';
end if;
{body}
end
$batch$"""


def _step(statement: Statement, place: int) -> str:
    dialect = postgresql.dialect()  # type: ignore[no-untyped-call] # SQLAlchemy's own
    columns = ", ".join(f'"{name}" {kind.compile(dialect=dialect)}' for name, kind in statement.parameters.items())
    given = f"select * from json_to_recordset(_batch[{place}]::json) as given({columns})"
    return f"if _batch[{place}] is not null then with given as ({given}) {statement.for_all}; end if;"
