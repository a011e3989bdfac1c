"""Indexes by driver, for the list of drivers and for a driver's export."""

from alembic.operations import Operations
from sqlalchemy import text

_IN_JSON = {
    "sqlite": (
        """substr(substr({0}, nullif(instr({0}, '"driver_id":"'), 0) + 13), 1, """
        """instr(substr({0}, nullif(instr({0}, '"driver_id":"'), 0) + 13), '"') - 1)"""
    ),
    "postgresql": """substring({0} from '"driver_id":"([^"]*)"')""",
}
_IN_KEY = {
    "sqlite": """substr("key", nullif(instr("key", char(10) || 'driver '), 0) + 8)""",
    "postgresql": r"substring(key from E'\\ndriver (.*)')",
}


def upgrade(op: Operations) -> None:
    """Add the indexes. The journal and the cached responses have the name inside a text."""
    for table in ("card", "contract", "driver_notice", "sent_mail"):
        op.create_index(f"{table}_driver", table, ["driver_id"])
    op.create_index("invitation_holder", "invitation", ["holder"])
    dialect = op.get_bind().dialect.name
    for name, table, driver in (
        ("journal_driver", "journal", _IN_JSON[dialect].format("data")),
        ("idempotency_key_driver", "idempotency_key", _IN_JSON[dialect].format("fingerprint")),
        ("idempotency_key_caller", "idempotency_key", _IN_KEY[dialect]),
    ):
        where = text(f"{driver} IS NOT NULL")
        op.create_index(name, table, [text(driver)], sqlite_where=where, postgresql_where=where)
