"""Points use their node's time. The node's next start records the leaps that points with a time of their own had left out."""

import json

from alembic.operations import Operations
from sqlalchemy import Column, text

from nodes.store.migrations._types import JSON_TEXT

_LAGS = "select id, updated_ms, behind_ms from point_lag join charging_point using (id)"
_HOURLY_MARK = """
update clock_mark set at_ms = coalesce(
  (select max(updated_ms) from charging_point where updated_ms between at_ms and at_ms + 3600000), at_ms
) where ahead_ms is null
"""
"""Moves a mark that was stored only every hour to the last change, so that the upgrade isn't taken for a time off."""


def upgrade(op: Operations) -> None:
    """Move the lags into the clock's mark, and drop their table."""
    op.add_column("clock_mark", Column("point_lags", JSON_TEXT))
    lags = json.dumps(list(map(list, op.get_bind().execute(text(_LAGS)))))
    op.execute(text("update clock_mark set point_lags = nullif(:lags, '[]')").bindparams(lags=lags))
    op.execute(_HOURLY_MARK)
    op.drop_table("point_lag")
