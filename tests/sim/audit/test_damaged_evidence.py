"""Fuzzing: whatever a history or a database contains, the audit returns a result or raises an ``AuditError``."""

from contextlib import suppress
from copy import deepcopy
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from sim.audit import AuditError
from tests.sim.audit.run_folder import JOURNAL, RESPONSE, Row
from tests.sim.audit.scripted_run import scripted_run

anything: st.SearchStrategy[Any] = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(-(2**62), 2**62),
    st.floats(allow_nan=False, allow_infinity=False),
    st.text(max_size=5),
    st.just([]),
    st.just({}),
    st.just([1, 2]),
    st.just("server9.x.r1-1"),
)

_KEYS = {"ver", "id", "key"}
"""Columns in which SQLite itself does not take everything."""


def places(value: Any) -> list[tuple[Any, Any]]:
    """Return every place inside a JSON value as container and key."""
    keys = value.keys() if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ()
    return [(value, key) for key in keys] + [each for key in keys for each in places(value[key])]


def replace_one(row: Row, value: Any, rng: Random) -> None:
    container, key = rng.choice(places(row))
    container[key] = deepcopy(value)  # a list put into itself is no JSON


@pytest.mark.slow
@settings(max_examples=50)
@given(value=anything, choice=st.integers(0, 2**32), count=st.integers(1, 3))
def test_any_value_in_the_history_is_survived(value: Any, choice: int, count: int):
    """No other exception may occur."""
    run = scripted_run().run.copy()
    rng = Random(choice)
    for _ in range(count):
        replace_one(rng.choice(run.lines), value, rng)
    with TemporaryDirectory() as folder, suppress(AuditError):
        run.audit_in(Path(folder)).to_json()


@pytest.mark.slow
@settings(max_examples=50)
@given(value=anything, choice=st.integers(0, 2**32))
@example(value=":", choice=55_000)  # text in ``implausible_wh``
def test_any_value_in_a_database_is_survived(value: Any, choice: int):
    """SQLite accepts any type in any column, and events are JSON."""
    run = scripted_run().run.copy()
    rng = Random(choice)
    tables = [rows for node in run.nodes.values() for rows in node.values() if rows]
    row = rng.choice(rng.choice(tables))
    places_in_json = [each for each in (row.get("data"), row.get("body")) if each]
    if places_in_json and rng.random() < 0.7:
        replace_one(places_in_json[0], value, rng)
    else:
        columns = [name for name in row if not isinstance(row[name], dict) and name not in _KEYS]
        row[rng.choice(columns)] = value if isinstance(value, int | float | str) else "bent"
    with TemporaryDirectory() as folder, suppress(AuditError):
        run.audit_in(Path(folder)).to_json()


def test_the_tables_have_rows_with_json():
    """Otherwise the test above would prove nothing."""
    assert scripted_run().run.rows(JOURNAL)
    assert scripted_run().run.rows(RESPONSE)
