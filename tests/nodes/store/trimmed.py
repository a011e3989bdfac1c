"""A journal whose old events are gone."""

from pathlib import Path

from tests.nodes.store.older_databases import connected


def trim(folder: Path, removed_ver: int) -> None:
    """Remove events as retention does."""
    with connected(folder) as connection:
        connection.exec_driver_sql(f"delete from journal where ver <= {removed_ver} and type <> 'point.created'")
        connection.exec_driver_sql(f"insert into retention values ('', {removed_ver}, {removed_ver}, '', 0, 0, 0)")
