"""A random change anywhere in a random correct run is found."""

from collections.abc import Callable
from functools import lru_cache
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.sim.audit.random_run import RandomRun
from tests.sim.audit.run_folder import JOURNAL, POINT, RESERVATION, SESSION, Row, RunFolder

NOT_IN_JOURNAL = {"trip_id", "idempotency_key"}


@lru_cache(maxsize=8)
def played(seed: int) -> RunFolder:
    return RandomRun(seed).play(800)


def broken(run: RunFolder) -> set[str]:
    with TemporaryDirectory() as folder:
        result = run.audit_in(Path(folder))
    return {name for name, promise in result.promises.items() if promise.violations}


def bend(value: object) -> object:
    """Return another value of the same type."""
    if isinstance(value, bool):
        return not value
    if isinstance(value, int | float):
        return value + 1
    return {"no_show_s": 1} if isinstance(value, dict) else "bent"


def any_column(run: RunFolder, rng: Random) -> None:
    """Change one column of one row."""
    row = rng.choice(run.rows(rng.choice((RESERVATION, SESSION, POINT))))
    column = rng.choice([name for name in row if name not in NOT_IN_JOURNAL])
    row[column] = bend(row[column]) if row[column] is not None else {"max_energy_wh": 1}.get(column, _other(column))


def _other(column: str) -> object:
    return 1 if column.endswith(("_ms", "_wh", "lat", "lon")) else "bent"


def any_row(run: RunFolder, rng: Random) -> None:
    """Remove one row of a table."""
    tables = [table for node in run.nodes.values() for name, table in node.items() if name in (RESERVATION, SESSION)]
    table = rng.choice([table for table in tables if table])
    table.remove(rng.choice(table))


def any_event(run: RunFolder, rng: Random) -> None:
    """Remove one event."""
    journal = run.nodes[rng.choice(list(run.nodes))][JOURNAL]
    journal.remove(rng.choice(journal))


def any_two_events(run: RunFolder, rng: Random) -> None:
    """Swap two events of one point."""
    by_point: dict[str, list[Row]] = {}
    for row in run.rows(JOURNAL):
        if not row["type"].startswith("point."):
            by_point.setdefault(row["point_id"], []).append(row)
    first, second = rng.sample(rng.choice([events for events in by_point.values() if len(events) > 1]), 2)
    first["type"], second["type"] = second["type"], first["type"]
    first["data"], second["data"] = second["data"], first["data"]


def any_acknowledged_change(run: RunFolder) -> list[Row]:
    changes = [*run.completions("reserve"), *run.completions("cancel"), *run.completions("stop")]
    return [*changes, *(line for line in run.completions("start") if line["status"] == 201)]


def any_witness(run: RunFolder, rng: Random) -> None:
    """Change the version in one acknowledgement to a neighbouring one."""
    line = rng.choice(run.completions("reserve"))
    line["witness"][1] += rng.choice((-1, 1))


def any_response(run: RunFolder, rng: Random) -> None:
    """Change one value in one acknowledgement."""
    line = rng.choice(any_acknowledged_change(run))
    members = [name for name, value in line["value"].items() if isinstance(value, int) and name != "released_ms"]
    name = rng.choice([*members, "id"])
    line["value"][name] = bend(line["value"][name])


@pytest.mark.long
@pytest.mark.parametrize(
    ("mutation", "promise"),
    [
        (any_column, "P2"),
        (any_row, "P2"),
        (any_event, "P2"),
        (any_two_events, ""),
        (any_witness, "P5"),
        (any_response, "P2"),
    ],
)
@settings(max_examples=10)
@given(seed=st.integers(0, 7), choice=st.integers(0, 2**32))
def test_one_random_change_is_found(
    mutation: Callable[[RunFolder, Random], None], promise: str, seed: int, choice: int
):
    """By the expected promise, or by any if that depends on the change."""
    run = played(seed).copy()
    mutation(run, Random(choice))
    failed = broken(run)
    assert promise in failed or (failed and not promise)
