"""What billing reads at a node's start."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

from nodes.features.billing import queries
from nodes.store.database import SqliteDatabase
from nodes.store.losses import record_restore, restore_row
from nodes.store.sqlite.file import FLEETING


def test_every_restore_skips_the_numbers_that_lost_bills_may_have(tmp_path: Path) -> None:
    for last_number in (0, 10_000, 20_000):
        with closing(SqliteDatabase(tmp_path, "server1", answer_retention_s=60, settings=FLEETING)) as database:
            recovered = database.open(1_798_770_000_000, [queries.load])
        assert recovered.loaded[queries.load] == queries.Loaded(last_number, [], [])
        with closing(sqlite3.connect(database.path)) as connection, connection:
            record_restore(connection, datetime(2027, 1, 1, tzinfo=UTC))


def test_a_later_restore_of_the_same_backup_skips_the_bills_since_the_first_restore() -> None:
    first, second = (restore_row(lambda *_: 7, now_ms, 0)["last_issued_bill"] for now_ms in (60_000, 3_660_000))
    assert (first, second - first) == (10_067, 3_600)
