"""Column types that differ between SQLite and PostgreSQL."""

from sqlalchemy import String, Text

from nodes.store.postgres.text import PlainText

STRING = String().with_variant(PlainText(), "postgresql")
"""Column type for a ``str`` or an enumeration."""
JSON_TEXT = Text().with_variant(PlainText(), "postgresql")
"""Column type for a tuple or a nested record."""
