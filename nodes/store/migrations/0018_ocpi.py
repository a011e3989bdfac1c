"""Outside parties of OCPI with their tokens, passes and sessions, and published locations."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, text

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Add empty tables, and columns that are null in existing rows."""
    op.add_column("company", Column("party", STRING))
    op.add_column("partner", Column("is_outside", Boolean))
    op.add_column("partner_bill", Column("cdr_location", JSON_TEXT))
    op.add_column("partner_bill", Column("updated_ms", BigInteger))
    op.create_table(
        "ocpi_party",
        Column("id", STRING, primary_key=True),
        Column("state", STRING, nullable=False),
        Column("origins", JSON_TEXT, nullable=False),
        Column("digests", JSON_TEXT, nullable=False),
        Column("secret", STRING, nullable=False),
        Column("version", STRING, nullable=False),
        Column("endpoints", JSON_TEXT, nullable=False),
        Column("roles", JSON_TEXT, nullable=False),
        Column("registration", BigInteger, nullable=False),
        Column("tokens", BigInteger, nullable=False),
        Column("confirmed", BigInteger, nullable=False),
        Column("updated_ms", BigInteger, nullable=False),
    )
    op.create_table(
        "ocpi_token",
        Column("id", STRING, primary_key=True),
        Column("partner", STRING, nullable=False),
        Column("registration", BigInteger, nullable=False),
        Column("uid", STRING, nullable=False),
        Column("type", STRING, nullable=False),
        Column("document", JSON_TEXT, nullable=False),
    )
    op.create_index("ocpi_token_uid", "ocpi_token", ["uid"])
    op.create_index("ocpi_token_registration", "ocpi_token", ["partner", "registration"])
    op.create_table(
        "ocpi_pass",
        Column("id", STRING, primary_key=True),
        Column("partner", STRING, nullable=False),
        Column("owner", STRING, nullable=False),
        Column("uid", STRING, nullable=False),
        Column("token_type", STRING, nullable=False),
        Column("contract_id", STRING, nullable=False),
        Column("auth_method", STRING, nullable=False),
        Column("reference", STRING),
        Column("id_tag", STRING),
        Column("station_id", STRING),
        Column("is_open", Boolean, nullable=False),
        Column("created_ms", BigInteger, nullable=False),
    )
    op.create_index("ocpi_pass_card", "ocpi_pass", ["id_tag", "is_open"])
    op.create_table(
        "ocpi_session",
        Column("id", STRING, primary_key=True),
        Column("partner", STRING, nullable=False),
        Column("session_id", STRING, nullable=False),
        Column("pass_id", STRING, nullable=False),
        Column("updated_ms", BigInteger, nullable=False),
        Column("is_settled", Boolean, nullable=False),
    )
    op.create_index("ocpi_session_updated", "ocpi_session", ["partner", "updated_ms"])
    op.create_index("ocpi_session_pass", "ocpi_session", ["pass_id"])
    where = text("not is_settled")
    op.create_index("ocpi_session_unsettled", "ocpi_session", ["partner"], sqlite_where=where, postgresql_where=where)
    op.create_table(
        "ocpi_location",
        Column("id", STRING, primary_key=True),
        Column("number", BigInteger, nullable=False),
        Column("members", JSON_TEXT, nullable=False),
        Column("evses", JSON_TEXT, nullable=False),
    )
