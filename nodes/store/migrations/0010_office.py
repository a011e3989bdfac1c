"""Retired points, invitations, alerts, stations' history and the search for charges."""

import unicodedata

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, Integer, text
from sqlalchemy.schema import SchemaItem

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Upgrade schema 9 to 10."""
    _add_points(op)
    _add_invitations(op)
    _add_alerts(op)
    _add_station_history(op)
    _add_charges(op)


def _add_points(op: Operations) -> None:
    """Add the retirement of points, and the company. No existing point is retired, and the company has no name yet."""
    op.add_column("charging_point", Column("retired_ms", BigInteger))
    op.add_column("charging_point", Column("company", STRING))
    op.create_table(
        "company", Column("id", STRING, primary_key=True), Column("name", STRING), Column("file_name", STRING)
    )


def _add_station_history(op: Operations) -> None:
    """Add the history of stations. Existing stations get no history: their uptime counts from now."""
    contents: dict[str, list[SchemaItem]] = {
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


def _add_charges(op: Operations) -> None:
    """Add the data for the list of charges: folded driver names, and the sessions that have no bill."""
    op.drop_index("bill_ended", "bill")
    op.add_column("bill", Column("folded_driver", STRING))
    op.create_table(
        "old_charge",
        Column("ended_ms", BigInteger, primary_key=True, autoincrement=False),
        Column("id", STRING, primary_key=True),
        Column("point_id", STRING, nullable=False),
        Column("driver_id", STRING, nullable=False),
        Column("folded_driver", STRING, nullable=False),
        Column("id_tag", STRING),
        Column("started_ms", BigInteger, nullable=False),
        Column("energy_wh", BigInteger, nullable=False),
        Column("cost_minor", BigInteger, nullable=False),
        Column("currency", STRING, nullable=False),
        sqlite_with_rowid=False,
    )
    names = op.create_table("folded_name", Column("id", STRING, primary_key=True), Column("folded", STRING))
    drivers = text("select driver_id from session union select driver_id from bill").columns(driver_id=STRING)
    op.bulk_insert(names, [{"id": name, "folded": _folded(name)} for name in op.get_bind().scalars(drivers).all()])
    op.execute("update bill set folded_driver = (select folded from folded_name where folded_name.id = driver_id)")
    op.execute(
        "insert into old_charge"
        " select ended_ms, session.id, point_id, driver_id, folded, id_tag, started_ms, energy_wh, cost_minor, currency"
        " from session join folded_name on folded_name.id = driver_id"
        " where status = 'COMPLETED' and not exists (select 1 from bill where session_id = session.id)"
        " and not exists (select 1 from bill_due where bill_due.id = session.id) order by ended_ms"
    )
    op.drop_table("folded_name")
    op.create_index("old_charge_id", "old_charge", ["id"], unique=True)
    summed = ["currency", "kind", "energy_wh", "excl_minor", "incl_minor"]
    op.create_index("bill_ended", "bill", ["ended_ms", "number", *summed, "site_id", "folded_driver", "started_ms"])
    where = text("status <> 'COMPLETED'")
    op.create_index("session_not_completed", "session", ["id"], sqlite_where=where, postgresql_where=where)


def _folded(name: str) -> str:
    """Fold a name. This is a frozen copy of ``nodes.util.names.folded`` as of this schema version."""
    marks = dict.fromkeys(range(0x300, 0x370)) | str.maketrans("øłđħ\N{LATIN SMALL LETTER DOTLESS I}", "oldhi")
    bare = unicodedata.normalize("NFKD", name).casefold().translate(marks)
    return " ".join(unicodedata.normalize("NFC", bare).lower().split())


def _add_alerts(op: Operations) -> None:
    """Add alerts, webhook messages and withdrawals. The node's start withdraws cards already blocked or deleted."""
    op.add_column("station", Column("withdrawal", BigInteger))
    op.create_table(
        "card_withdrawal", Column("id", STRING, primary_key=True), Column("number", BigInteger, nullable=False)
    )
    op.create_table(
        "alert",
        Column("id", STRING, primary_key=True),
        Column("kind", STRING, nullable=False),
        Column("subject", STRING, nullable=False),
        Column("since_ms", BigInteger, nullable=False),
        Column("details", JSON_TEXT, nullable=False),
        Column("told", JSON_TEXT, nullable=False),
        Column("closed_ms", BigInteger),
    )
    op.create_table(
        "webhook_message",
        Column("id", STRING, primary_key=True),
        Column("number", BigInteger, nullable=False),
        Column("receiver", STRING, nullable=False),
        Column("created_ms", BigInteger, nullable=False),
        Column("body", JSON_TEXT, nullable=False),
    )


def _add_invitations(op: Operations) -> None:
    """Add empty tables for invitations and notices."""
    op.create_table(
        "invitation",
        Column("id", STRING, primary_key=True),
        Column("role", STRING, nullable=False),
        Column("holder", STRING, nullable=False),
        Column("grants", STRING),
        Column("created_ms", BigInteger, nullable=False),
        Column("created_by", STRING),
        Column("use_by_ms", BigInteger, nullable=False),
        Column("expires_ms", BigInteger, nullable=False),
        Column("used_ms", BigInteger),
        Column("device", STRING),
        Column("attempt", STRING),
    )
    op.create_index("invitation_expires", "invitation", ["expires_ms"])
    op.create_table(
        "driver_notice",
        Column("id", STRING, primary_key=True),
        Column("subject", STRING, nullable=False),
        Column("is_blocked", Boolean, nullable=False),
        Column("at_ms", BigInteger, nullable=False),
        Column("nodes", JSON_TEXT, nullable=False),
        Column("text", STRING, nullable=False),
        Column("driver_id", STRING),
    )
