"""The restores that a database has gone through, and the measured error of a station's clock."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, inspect

from nodes.store.migrations._types import STRING


def upgrade(op: Operations) -> None:
    """Add a column, and an empty table, unless ``recarga restore`` has added the table to this older database."""
    op.add_column("station", Column("clock_shift_ms", BigInteger))
    if not inspect(op.get_bind()).has_table("restore"):
        op.create_table(
            "restore",
            Column("restored_ms", BigInteger, primary_key=True, autoincrement=False),
            Column("backup_ms", BigInteger, nullable=False),
            Column("last_kept_bill", BigInteger, nullable=False),
            Column("last_issued_bill", BigInteger, nullable=False),
            Column("digest", STRING, nullable=False),
            Column("discarded_digest", STRING),
            Column("is_announced", Boolean, nullable=False),
        )
