"""OCPI columns for late charges, hubs, CDRs that are set aside, and tariffs that are no longer used."""

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column

from nodes.store.migrations._types import JSON_TEXT, STRING


def upgrade(op: Operations) -> None:
    """Add columns that are null in existing rows. A hub that is connected already may go on bringing any provider."""
    op.add_column("ocpi_party", Column("hub_clients", JSON_TEXT))
    op.add_column("ocpi_party", Column("set_aside", JSON_TEXT))
    op.add_column("ocpi_party", Column("tariff_ids", JSON_TEXT))
    op.add_column("ocpi_party", Column("ended_ms", BigInteger))
    op.add_column("ocpi_party", Column("former_hub_clients", JSON_TEXT))
    op.add_column("ocpi_party", Column("hub_clients_ms", BigInteger))
    op.add_column("ocpi_token", Column("valid_from_ms", BigInteger))
    op.add_column("ocpi_token", Column("valid_until_ms", BigInteger))
    op.add_column("ocpi_pass", Column("group_id", STRING))
    op.add_column("ocpi_pass", Column("evse_uids", JSON_TEXT))
    op.add_column("ocpi_pass", Column("connector", JSON_TEXT))
    op.execute("""UPDATE ocpi_party SET hub_clients = '["*"]' WHERE roles LIKE '%"HUB"%'""")
