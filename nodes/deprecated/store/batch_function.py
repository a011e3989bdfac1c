"""A batch as one call of a PostgreSQL function, and so one round trip.

Rows are passed as JSON. The function first compares the
epoch: if another process has opened the database since, the batch is refused.
"""

from collections.abc import Callable
from typing import Any

import orjson
import psycopg
from sqlalchemy.dialects import postgresql
from sqlalchemy.types import TypeEngine

from nodes.deprecated.store.batch_sql import (
    CHANGED_COLUMNS,
    POINT_CHANGED,
    POINT_CREATED,
    Change,
    changes,
    insert_of,
    quoted,
    update_of,
)
from nodes.deprecated.store.rows import Row
from nodes.deprecated.store.tables import POINTS
from nodes.store.postgres.text import JSON_ESCAPES, to_plain

SUPERSEDED = "RE001"
"""SQLSTATE of a batch from a superseded process."""
_RUN = "select run_batch(%b::text, %b::bigint, %b::text[])"
_SETTINGS = (
    "jit = off",
    "plan_cache_mode = force_generic_plan",
    # Plans are made once, while the tables are still empty: without these settings they would scan whole tables for ever.
    "enable_seqscan = off",
    "enable_hashjoin = off",
    "enable_mergejoin = off",
)


class BatchFunction:
    """Writes rows, each kind of change in the order of ``nodes.deprecated.store.batch_sql``."""

    def __init__(
        self,
        connection: "psycopg.Connection[Any]",
        node_id: str,
        epoch: int,
        check_commit: Callable[[], None] = lambda: None,
    ) -> None:
        """Create the function in the node's schema, on a connection in autocommit mode. Each version of the program
        has its own. ``check_commit`` raises an error if a commit that succeeded isn't durable.
        """
        self._check_commit = check_commit
        self._node_id = node_id
        self._epoch = epoch
        of_points = [insert_of(POINT_CREATED, POINTS), update_of(POINT_CHANGED, POINTS, *CHANGED_COLUMNS)]
        self._changes = [*of_points, *changes()]
        connection.execute("; ".join(f"set {setting}" for setting in _SETTINGS))
        connection.execute(_function(self._changes).encode())
        self._cursor = connection.cursor()

    def run(self, rows: dict[str, list[Row]]) -> None:
        """See ``BatchRunner.run``."""
        batch = [_parameter(change, rows.get(change.name)) for change in self._changes]
        self._cursor.execute(_RUN, (self._node_id, self._epoch, batch), prepare=True)
        self._check_commit()


def _parameter(change: Change, rows: list[Row] | None) -> str | None:
    if rows is None:
        return None
    if change.key is not None:
        rows = list({row[change.key]: row for row in rows}.values())
    text = orjson.dumps(rows).decode()
    if any(escape in text for escape in JSON_ESCAPES):
        text = orjson.dumps([{name: _plain(value) for name, value in row.items()} for row in rows]).decode()
    return text


def _plain(value: Any) -> Any:
    return to_plain(value) if isinstance(value, str) else value


def _function(steps: list[Change]) -> str:
    body = "\n".join(_step(change, place) for place, change in enumerate(steps, 1))
    return f"""create or replace function run_batch(_node text, _epoch bigint, _batch text[]) returns void
language plpgsql as $batch$
begin
perform 1 from node where id = _node and epoch = _epoch for update;
if not found then
  raise exception 'this database was opened by another process since' using errcode = '{SUPERSEDED}';
end if;
{body}
end
$batch$"""


def _step(change: Change, place: int) -> str:
    members = ", ".join(f"{quoted(name)} {_type_name(kind)}" for name, kind in change.types.items())
    given = f"json_to_recordset(_batch[{place}]::json) as given({members})"
    return f"if _batch[{place}] is not null then {change.sql.format(given=given)}; end if;"


def _type_name(kind: TypeEngine[Any]) -> str:
    return kind.compile(dialect=postgresql.dialect())  # type: ignore[no-untyped-call] # SQLAlchemy's own
