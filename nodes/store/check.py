"""The full check of a node's database: its pages, whether every row can be read, and the rules between rows.

The check only reads, in one transaction, so it may run beside the node. It also accepts older schemas, as in backups.
"""

# ruff: noqa: S608 - all names in statements are ours

import sqlite3
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path
from typing import Any

from sqlalchemy import URL, Connection, Engine, NullPool, create_engine, inspect, text

from nodes.domain.billing.bill import Bill
from nodes.errors import ConfigError, StoreCorrupt, StoreLogForeign
from nodes.store.medium import Medium
from nodes.store.models import HOLDS_WINDOW, JournalRow, Row
from nodes.store.queries import journal_event_from
from nodes.store.row_conversion import row_reader
from nodes.store.schema_version import SCHEMA_VERSION
from nodes.store.sqlite.file import SqliteFile
from nodes.store.sqlite.log_guard import check_log, has_foreign_log

_FINDINGS_MAX = 10
"""Maximum number of findings of each kind."""
_ROWS_AT_ONCE = 1_000


def _dangling(table: str, column: str, target: str) -> tuple[str, str, str]:
    missing = f"{column} is not null and not exists (select 1 from {target} t where t.id = r.{column})"
    return table, f"select id, {column} from {table} r where {missing}", f"{table} {{}} names a missing {target}, {{}}"


_RULES = (
    (
        "journal",
        "select head, ver from node, (select coalesce(max(ver), 0) as head from journal) j where head <> ver",
        "the journal ends at {}, the tables at {}",
    ),
    (
        "journal",
        """select prior + 1, ver - 1 from (select ver, coalesce(lag(ver) over (order by ver), :removed_ver) as prior
        from journal where ver > :removed_ver) j where ver > prior + 1""",
        "the journal lacks the events {} to {}",
    ),
    (
        "journal",
        """select id, seq, last from charging_point join
        (select point_id, max(point_seq) as last from journal group by point_id) j on point_id = id where last > seq""",
        "point {} is at its event {}, the journal at {}",
    ),
    (
        "bill",
        """select prior + 1, number - 1 from (select number, coalesce(lag(number) over (order by number), 0) as prior
        from bill) b where number > prior + 1
        and number - 1 not in (select last_issued_bill from restore where last_kept_bill <= prior)""",
        "the bills {} to {} are missing",
    ),
    (
        "reservation",
        f"""select id, next from (select id, end_ms, lead(id) over w as next, lead(start_ms) over w as next_ms
        from reservation where {HOLDS_WINDOW} window w as (partition by point_id order by start_ms)) r
        where next_ms < end_ms""",
        "the reservations {} and {} overlap",
    ),
    (
        "session",
        "select point_id, count(*) from session where status = 'ACTIVE' group by point_id having count(*) > 1",
        "point {} has {} active sessions",
    ),
    _dangling("reservation", "point_id", "charging_point"),
    _dangling("session", "reservation_id", "reservation"),
    _dangling("bill", "session_id", "session"),
    _dangling("bill_due", "id", "session"),
)
"""The consistency rules. Each has the table that it needs, a query for violations, and a message template."""


@dataclass(slots=True)
class Checked:
    """The result of a check. The database is sound if there are no ``findings``."""

    database: str
    node: str | None = None
    ver: int | None = None
    findings: list[str] = field(default_factory=list)
    left_out: list[str] = field(default_factory=list)
    has_foreign_log: bool = False


def check_database(place: Path | URL, node_id: str | None) -> Checked:
    """Check an SQLite file, or a node's schema in PostgreSQL. Raises ``ConfigError`` if that isn't possible."""
    medium, engine = _of_file(place) if isinstance(place, Path) else _of_schema(place, node_id or "")
    checked = Checked(medium.name)
    try:
        if isinstance(place, Path):
            check_log(place)
        with engine.connect() as connection:
            _check(connection, node_id, checked)
    except StoreCorrupt as foreign:
        checked.has_foreign_log = isinstance(foreign, StoreLogForeign)
        checked.findings.append(foreign.detail)
    except medium.errors as error:
        failure = medium.error(error)
        if not isinstance(failure, StoreCorrupt):
            raise ConfigError(f"cannot check {failure}") from error
        checked.findings.append(failure.detail)
    return checked


def _of_file(path: Path) -> tuple[Medium, Engine]:
    if path.is_dir():
        raise ConfigError(f"cannot check {path}: it is a folder; name a file in it, or give --data and --id")
    try:
        path.stat()
    except FileNotFoundError:
        if not has_foreign_log(path):
            raise ConfigError(f"cannot check {path}: there is no such file") from None
    except OSError as error:
        raise ConfigError(f"cannot check {path}: {error.strerror}") from None

    def connect() -> sqlite3.Connection:
        connection = sqlite3.connect(f"{path.resolve().as_uri()}?mode=ro", uri=True, isolation_level=None)
        connection.text_factory = lambda data: data.decode(errors="replace")  # damaged text fails only its own row
        return connection

    return SqliteFile(path), create_engine("sqlite://", creator=connect, poolclass=NullPool)


def _of_schema(url: URL, node_id: str) -> tuple[Medium, Engine]:
    from nodes.store.postgres.schema import PostgresSchema  # its driver is an extra

    waiting = {} if "connect_timeout" in url.query else {"connect_timeout": 10}
    engine = create_engine(url, isolation_level="REPEATABLE READ", poolclass=NullPool, connect_args=waiting)
    return PostgresSchema(url, node_id), engine


def _check(connection: Connection, node_id: str | None, checked: Checked) -> None:
    if connection.dialect.name == "sqlite":
        connection.exec_driver_sql("begin")
        pages = connection.exec_driver_sql(f"pragma integrity_check({_FINDINGS_MAX})").scalars()
        checked.findings += (" ".join(page.split()) for page in pages if page != "ok")
        if checked.findings:
            return  # what is read from damaged pages proves nothing
    else:
        connection.exec_driver_sql(f'set local search_path = "recarga_{node_id}"; set local statement_timeout = 0')
        _check_postgres_pages(connection, checked)
    tables = set(inspect(connection).get_table_names())
    if "node" not in tables:
        raise ConfigError(f"cannot check {checked.database}: it holds no database of a node")
    nodes = connection.exec_driver_sql("select id, ver, schema_version from node").all()
    if len(nodes) != 1:
        checked.findings.append(f"the table node has {len(nodes)} rows")
        return
    checked.node, checked.ver, schema_version = nodes[0]
    if node_id not in (None, checked.node):
        raise ConfigError(f"cannot check {checked.database}: it belongs to node {checked.node}, not to {node_id}")
    if schema_version > SCHEMA_VERSION:
        raise ConfigError(f"cannot check {checked.database}: a newer Recarga wrote it (schema {schema_version})")
    if schema_version < SCHEMA_VERSION:
        checked.left_out.append(f"the content of rows, because the schema is an older one ({schema_version})")
    elif missing := sorted(Row.metadata.tables.keys() - tables):
        checked.findings += (f"the table {name} is missing" for name in missing)
        return
    else:
        for model in Row.__subclasses__():
            checked.findings += islice(_bad_rows(connection, model), _FINDINGS_MAX)
    removed_ver = connection.scalar(text("select max(removed_ver) from retention")) if "retention" in tables else 0
    no_restores = "" if "restore" in tables else "with restore (last_kept_bill, last_issued_bill) as (select 0, 0)"
    for table, violations, words in _RULES:
        if table in tables:
            query = text(f"{no_restores} {violations} limit {_FINDINGS_MAX}")
            found = connection.execute(query, {"removed_ver": removed_ver or 0})
            checked.findings += (words.format(*row) for row in found)


def _check_postgres_pages(connection: Connection, checked: Checked) -> None:
    """Compare each index with its table, using the extension amcheck. A difference raises an error."""
    permitted = (
        "select pronamespace::regnamespace::text from pg_proc"
        " where proname = 'bt_index_check' and pronargs = 2 and has_function_privilege(oid, 'execute')"
    )
    if (schema := connection.exec_driver_sql(permitted).scalar()) is None:
        checked.left_out.append(
            "the indexes, because that needs 'create extension amcheck' and the right to execute bt_index_check"
        )
        return
    indexes = "pg_class where relkind = 'i' and relnamespace = to_regnamespace(quote_ident(current_schema))"
    connection.execute(text(f"select {schema}.bt_index_check(oid, true) from {indexes}"))


def _bad_rows(connection: Connection, model: type[Row]) -> Iterator[str]:
    """Yield a finding for each unreadable row, and for each bill that doesn't add up.

    Reading the rows also makes PostgreSQL check their pages.
    """
    table = model.__table__
    read: Callable[[Any], object] = tuple
    if model is JournalRow:
        read = journal_event_from
    elif model.record is not None:
        read = row_reader(model.record)
    with connection.execute(table.select().execution_options(yield_per=_ROWS_AT_ONCE)) as rows:
        for row in rows:
            try:
                record = read(row)
                if isinstance(record, Bill) and not _adds_up(record):
                    yield f"the lines of bill {record.id} don't add up to its totals"
            except (ValueError, KeyError, TypeError, AttributeError) as error:
                key = " ".join(str(getattr(row, column.name)) for column in table.primary_key)
                yield f"{table.name} {key} cannot be read: {type(error).__name__}: {error}"


def _adds_up(bill: Bill) -> bool:
    """Whether a bill's lines add up to its totals. SQLite has no checksums, so only this reveals a changed amount."""
    sums = sum(line.excl_minor for line in bill.lines), sum(line.incl_minor for line in bill.lines)
    return sums == (bill.excl_minor, bill.incl_minor)
