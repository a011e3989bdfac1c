"""The queries of each bill between partners read no rows of unrelated bills."""

import sqlite3
from contextlib import closing
from importlib.resources import files

import pytest
from sqlalchemy.dialects import sqlite

from nodes.features.partners import queries


@pytest.mark.parametrize(
    ("query", "search"),
    [
        (queries._AT_SAME_POINT, "(contract_id=? AND point_id=?)"),
        (queries._SENT_AT, "(id=?)"),
        (queries._SENT_AFTER, "(partner=? AND is_payable=? AND sequence>?)"),
        (queries._UNTOLD, "partner_bill_untold"),
    ],
)
def test_sqlite_takes_a_narrow_index(query, search):
    statement = str(query.compile(dialect=sqlite.dialect()))
    with closing(sqlite3.connect(":memory:")) as database:
        database.executescript((files("nodes.store.sqlite") / "schema.sql").read_text())
        first_step, *_ = database.execute(f"explain query plan {statement}", [1] * statement.count("?"))
    assert search in first_step[3]
