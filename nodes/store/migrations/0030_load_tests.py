"""The sign of a sample node, and the ids of the load tests that a node has had."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column

from nodes.store.migrations._types import STRING

_EARLIER_RUNS = """
    insert into load_test (id, registered_ms)
    select run_id, min(at_ms) from (
        select substr(idempotency_key, 1, 8) as run_id, driver_id, created_ms as at_ms from reservation
        union all
        select substr(station_id, 10, 8), driver_id, started_ms from session where substr(station_id, 1, 9) = 'loadtest-'
    ) candidates
    where length(run_id) = 8 and substr(driver_id, length(driver_id) - 8) = '-' || run_id
    group by run_id
"""
"""Finds the runs of earlier versions, which put their random id both into a driver's name and into a key or a station's id."""


def upgrade(op: Operations) -> None:
    """Add a column, and a table with the earlier runs."""
    op.add_column("node", Column("is_sample", Boolean))
    op.create_table(
        "load_test", Column("id", STRING, primary_key=True), Column("registered_ms", BigInteger, nullable=False)
    )
    op.execute(_EARLIER_RUNS)
