"""A journal whose old events are gone."""

from pathlib import Path

from nodes.store.models import RetentionRow
from tests.nodes.store.older_databases import connected


def trim(folder: Path, removed_ver: int) -> None:
    """Remove events as retention does."""
    with connected(folder) as connection:
        connection.exec_driver_sql(f"delete from journal where ver <= {removed_ver} and type <> 'point.created'")
        table = RetentionRow.__table__
        empty = {column.name: column.type.python_type() for column in table.c if not column.nullable}
        connection.execute(table.insert().values(empty | {"removed_ver": removed_ver, "archived_ver": removed_ver}))
