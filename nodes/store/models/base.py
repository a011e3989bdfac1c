"""The base class of all models, and the column types and table options that they share."""

from typing import Any, ClassVar

from sqlalchemy import BigInteger, Column, Integer, MetaData, String, Table, Text
from sqlmodel import AutoString, Field, SQLModel

from nodes.store.postgres.text import PlainText

_TYPES: dict[type, Any] = {AutoString: String().with_variant(PlainText(), "postgresql"), Integer: BigInteger()}
"""Replacements for SQLModel's column types of ``str`` and ``int``. A 32-bit field says ``INTEGER``."""
JSON_TEXT: Any = Text().with_variant(PlainText(), "postgresql")
"""Column type for JSON. It is text, which both databases return byte for byte."""
SERIAL: Any = BigInteger().with_variant(Integer, "sqlite")
"""Column type for ever-growing counters.

SQLite numbers rows by itself only if the type is named ``integer``, which in SQLite has 64 bits too.
"""
IN_ORDER_OF_IDS = {"sqlite_with_rowid": False}
"""Table option that stores rows in key order, meant for tables that hardly grow.

In a growing table, the new rows of different points would each change a different page.
"""


class Row(SQLModel):
    """The base of all models."""

    metadata: ClassVar[MetaData] = MetaData()  # not SQLModel's, in which a program may have a ``session`` of its own
    __table__: ClassVar[Table]
    record: ClassVar[type | None] = None
    """The class of the records stored in this table. The store writes a record whenever an event has changed it."""
    deletes_rows: ClassVar[bool] = False
    """Whether the store deletes the row of a record whose ``is_deleted`` is set."""

    @classmethod
    def __table_cls__(cls, name: str, metadata: MetaData, *parts: Any, **options: Any) -> Table:
        """SQLAlchemy calls this to make a model's table."""
        for part in parts:
            if isinstance(part, Column):
                part.type = _TYPES.get(type(part.type), part.type)
        return Table(name, metadata, *parts, **options)


def counter_key() -> Any:
    """Return a primary key that the node counts up."""
    return Field(sa_type=SERIAL, primary_key=True, sa_column_kwargs={"autoincrement": False})
