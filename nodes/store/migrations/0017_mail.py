"""Drivers' contacts, and the mails that they have been sent."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Add empty tables."""
    op.create_table(
        "contact",
        Column("id", STRING, primary_key=True),
        Column("email", STRING, nullable=False),
        Column("language", STRING, nullable=False),
        Column("muted", JSON_TEXT, nullable=False),
        Column("last_error", STRING),
        Column("created_ms", BigInteger, nullable=False),
    )
    op.create_table(
        "sent_mail",
        Column("id", STRING, primary_key=True),
        Column("driver_id", STRING, nullable=False),
        Column("booking_id", STRING, nullable=False),
        Column("sent_ms", BigInteger, nullable=False),
        Column("is_refused", Boolean, nullable=False),
    )
