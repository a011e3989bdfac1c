"""The steps of the node's clock, and the drivers' names that aren't normal."""

import unicodedata

from alembic.operations import Operations
from sqlalchemy import BigInteger, Column, Integer, text

_NAMES = """
    select driver_id from reservation union select driver_id from session union select driver_id from bill
    union select holder from invitation except select id from contact
"""
_EMPTY_CONTACT = """
    insert into contact (id, email, language, muted, created_ms, staff_number) select :name, '', 'en', '[]', started_ms, '' from node
"""


def upgrade(op: Operations) -> None:
    """Add an empty table, and an empty contact for each name that isn't normal.

    The contact makes such a name known without a search of the history.
    """
    connection = op.get_bind()
    for name in connection.scalars(text(_NAMES)).all():
        if name and name != unicodedata.normalize("NFC", name.strip()):
            connection.execute(text(_EMPTY_CONTACT), {"name": name})
    op.create_table(
        "clock_step",
        Column("id", BigInteger().with_variant(Integer, "sqlite"), primary_key=True, autoincrement=False),
        Column("by_ms", BigInteger, nullable=False),
        Column("first_ms", BigInteger, nullable=False),
        Column("last_ms", BigInteger, nullable=False),
        Column("bill_number", BigInteger, nullable=False),
        Column("wrong_since_ms", BigInteger),
    )
