"""``python -m nodes.store.sqlite.schema``: prints the SQL that creates a node's tables.

The output is committed as ``schema.sql``. With that file, the laboratory writes databases that no node has opened,
without importing SQLAlchemy.
"""

import sys

from sqlalchemy.dialects import sqlite

from nodes.store.database import schema_statements


def schema_sql() -> str:
    """Return the statements, the same for every run of a version."""
    texts = schema_statements(sqlite.dialect())
    return (
        "".join(f"{text};\n\n" for text in texts)
        .replace("\t", "  ")
        .replace(" \n", "\n")
        .replace("\n WITHOUT", " WITHOUT")
        .rstrip("\n")
        + "\n"
    )


if __name__ == "__main__":
    sys.stdout.write(schema_sql())
