"""Text columns on PostgreSQL, which cannot hold NUL and sort by the database's locale.

Ids are compared byte by byte instead, as on SQLite and as paging needs it; a NUL is stored as two characters. The
API accepts no NUL, but the store returns whatever it was given.
"""

import re
from typing import Any

from sqlalchemy import TEXT, Dialect
from sqlalchemy.types import TypeDecorator

_ESCAPE = "\x1a"  # SUBSTITUTE, which stands for what cannot be shown
_TO_PLAIN = {_ESCAPE: f"{_ESCAPE}1", "\x00": f"{_ESCAPE}0"}
_FROM_PLAIN = {plain: text for text, plain in _TO_PLAIN.items()}
_UNPLAIN = re.compile(f"[{_ESCAPE}\x00]")
_PLAINED = re.compile(f"{_ESCAPE}[01]")
JSON_ESCAPES = ("\\u0000", "\\u001a")
"""JSON escapes of the replaced characters. Text without them needs no conversion."""


def to_plain(text: str) -> str:
    """Return the text with NUL replaced."""
    return _UNPLAIN.sub(lambda found: _TO_PLAIN[found[0]], text)


def from_plain(text: str) -> str:
    """Return the original of a text from ``to_plain``."""
    return _PLAINED.sub(lambda found: _FROM_PLAIN[found[0]], text) if _ESCAPE in text else text


class PlainText(TypeDecorator[str]):
    """The type of text columns on PostgreSQL."""

    impl = TEXT(collation="C")
    cache_ok = True

    def process_bind_param(self, value: str | None, dialect: Dialect) -> str | None:
        """Return a text as it is stored, with NUL escaped."""
        del dialect
        return None if value is None else to_plain(value)

    def process_result_value(self, value: Any, dialect: Dialect) -> str | None:
        """Return the original of a stored text, with NUL restored."""
        del dialect
        return None if value is None else from_plain(value)
