"""Partners with their contracts and bills, and the company's address and tax number."""

from typing import Any

from alembic.operations import Operations
from sqlalchemy import BigInteger, Boolean, Column, text

from nodes.store.migrations._types import JSON_TEXT, STRING

_TYPES: dict[str, Any] = {"text": STRING, "json": JSON_TEXT, "int": BigInteger, "bool": Boolean}
_TABLES = {
    "partner": """own:json? theirs:json? sent:int sent_key:text sent_month:text
        received:int received_key:text received_month:text""",
    "contract": "partner:text driver_id:text secret:text created_ms:int",
    "partner_authorization": "contract_id:text point_id:text? until_ms:int key:text?",
    "guest_card": "contract_id:text status:text vouched_ms:int",
    "partner_bill": """partner:text is_payable:bool sequence:int month:text bill_id:text contract_id:text point_id:text
        booking_id:text? credits:text? currency:text incl_minor:int document:json? tariff:json? spent:text?
        is_refused:bool dispute:text? is_told:bool""",
}
"""The columns of each table after ``id``, as ``name:type``. A ``?`` marks a nullable column."""


def upgrade(op: Operations) -> None:
    """Add the company's columns, which are null in existing rows, and empty tables."""
    op.add_column("company", Column("address", STRING))
    op.add_column("company", Column("tax_number", STRING))
    op.add_column("bill", Column("company_address", STRING))
    op.add_column("bill", Column("tax_number", STRING))
    for table, described in _TABLES.items():
        parts = (description.split(":") for description in described.split())
        columns = (Column(name, _TYPES[kind.rstrip("?")], nullable=kind.endswith("?")) for name, kind in parts)
        op.create_table(table, Column("id", STRING, primary_key=True), *columns)
    op.create_index("partner_authorization_contract", "partner_authorization", ["contract_id", "until_ms"])
    op.create_index("partner_bill_sequence", "partner_bill", ["partner", "is_payable", "sequence"])
    op.create_index("partner_bill_month", "partner_bill", ["partner", "is_payable", "month", "sequence"])
    op.create_index("partner_bill_contract", "partner_bill", ["contract_id", "point_id"])
    op.create_index("partner_bill_bill", "partner_bill", ["bill_id"])
    where = text("not is_told")
    op.create_index("partner_bill_untold", "partner_bill", ["partner"], sqlite_where=where, postgresql_where=where)
