"""Points use their node's time, and a reservation says whether that time has dated its window.

A running charge at a lagging point gets the node's times here. The node's next start records the other points' leaps.
"""

import json

from alembic.operations import Operations
from sqlalchemy import Boolean, Column, RowMapping, text

from nodes.store.migrations._types import JSON_TEXT

_LAGS = "select id, updated_ms, behind_ms from point_lag join charging_point using (id)"
_HOURLY_MARK = """
update clock_mark set at_ms = coalesce(
  (select max(updated_ms) from charging_point where updated_ms between at_ms and at_ms + 3600000), at_ms
) where ahead_ms is null
"""
"""Moves a mark that was stored only every hour to the last change, so that the upgrade isn't taken for a time off."""

_LAGGING_CHARGES = """
select session.id, point_id, started_ms, metered_ms, reserved_ms, curve, states, behind_ms, leapt_to_ms
from session join point_lag on point_lag.id = point_id where status = 'ACTIVE' and tariff_id is not null and behind_ms > 0
"""
_MOVE_CHARGE = """
update session set started_ms = :started_ms, metered_ms = :metered_ms, reserved_ms = :reserved_ms, curve = :curve,
  states = :states, idle_since_ms = null, idle_fee_from_ms = null where id = :id
"""
_MOVE_POINT = "update charging_point set updated_ms = updated_ms + :behind_ms where id = :point_id"


def upgrade(op: Operations) -> None:
    """Move the lags into the clock's mark, and drop their table."""
    op.add_column("reservation", Column("is_for_now", Boolean))
    op.add_column("clock_mark", Column("point_lags", JSON_TEXT))
    lags = json.dumps(list(map(list, op.get_bind().execute(text(_LAGS)))))
    op.execute(text("update clock_mark set point_lags = nullif(:lags, '[]')").bindparams(lags=lags))
    op.execute(_HOURLY_MARK)
    connection = op.get_bind()
    for charge in connection.execute(text(_LAGGING_CHARGES)).mappings().all():
        connection.execute(text(_MOVE_CHARGE), _in_node_time(charge))
        connection.execute(text(_MOVE_POINT), dict(charge))  # the start ignores the lag of a point that has changed
    op.drop_table("point_lag")


def _in_node_time(charge: RowMapping) -> dict[str, object]:
    """Return a charge's columns with the leap as skipped time, and with all later times moved by the leap."""
    leapt_from_ms = charge["leapt_to_ms"] - charge["behind_ms"]

    def moved(at_ms: int) -> int:
        return at_ms + (int(charge["behind_ms"]) if at_ms >= leapt_from_ms else 0)

    times = {name: charge[name] and moved(charge[name]) for name in ("started_ms", "metered_ms", "reserved_ms")}
    curve = [(moved(at_ms), energy_wh) for at_ms, energy_wh in json.loads(charge["curve"] or "[]")]
    states = [(moved(at_ms), state) for at_ms, state in json.loads(charge["states"] or "[]")]
    if charge["started_ms"] < leapt_from_ms:
        states += (leapt_from_ms, "skipped"), (charge["leapt_to_ms"], "timed")
    elif charge["reserved_ms"]:  # the time between the reservation's start and the charge doesn't grow
        times["reserved_ms"] = charge["reserved_ms"] + charge["behind_ms"]
    return {"id": charge["id"], "curve": json.dumps(curve), "states": json.dumps(states), **times}
