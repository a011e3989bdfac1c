"""What an operator's day needs: retired points and the company's name."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column, Integer

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 9 to 10."""
    _add_points(op)
    _add_station_history(op)


def _add_points(op: Operations) -> None:
    """No existing point is retired, and the company has no name yet."""
    op.add_column("charging_point", Column("retired_ms", BigInteger))
    op.add_column("charging_point", Column("company", STRING))
    op.create_table(
        "company", Column("id", STRING, primary_key=True), Column("name", STRING), Column("file_name", STRING)
    )


def _add_station_history(op: Operations) -> None:
    """Existing stations get no history: their uptime counts from now."""
    contents = {
        "station_event": [
            *(Column(name, STRING, nullable=False) for name in ("station_id", "kind", "code")),
            *(Column(name, BigInteger, nullable=False) for name in ("at_ms", "last_ms", "count")),
            Column("connector", Integer),
            Column("id_tag", STRING),
            Column("detail", STRING),
        ],
        "station_online": [
            Column("station_id", STRING, nullable=False),
            *(Column(name, BigInteger, nullable=False) for name in ("epoch", "from_ms", "resumed_ms", "gaps_ms")),
            Column("to_ms", BigInteger),
        ],
        "node_run": [Column(name, BigInteger, nullable=False) for name in ("started_ms", "alive_ms")],
    }
    for table, content in contents.items():
        key = Column("id", BigInteger().with_variant(Integer, "sqlite"), primary_key=True, autoincrement=False)
        op.create_table(table, key, *content)
    op.create_index("station_event_station", "station_event", ["station_id", "kind", "id"])
    op.create_index("station_event_kind", "station_event", ["kind", "id"])
    op.create_index("station_online_station", "station_online", ["station_id", "id"])
