"""A node's store without its writer process, for tests that are about other things than storage."""

from pathlib import Path

from nodes.store.database import SqliteDatabase
from nodes.store.sql_store import SqlStore
from nodes.store.sqlite.file import FLEETING


class ThreadedStore(SqlStore):
    """Writes a real SQLite file in a thread, as the store writes to PostgreSQL, and doesn't wait for the disk.

    Starting the writer process takes longer than all the rest of a node's start in a test. This store can't wipe erased rows
    from the file.
    """

    def __init__(self, place, node_id, *, answer_retention_s, holder="", is_sample=False, **options):
        super().__init__(
            place, node_id, answer_retention_s=answer_retention_s, holder=holder, is_sample=is_sample, **options
        )
        if isinstance(place, Path):
            self._process = None
            self._database = SqliteDatabase(
                place,
                node_id,
                answer_retention_s=answer_retention_s,
                holder=holder,
                settings=FLEETING,
                is_sample=is_sample,
            )
