"""Markdown from docstrings and help texts."""

import re
from collections.abc import Iterable

_CODE = re.compile(r"(`[^`]*`)")


def prose(text: str) -> str:
    """Return a text as one line of Markdown. Outside code, ``<`` is escaped, because it would begin a tag."""
    parts = _CODE.split(" ".join(text.replace("``", "`").split()))
    return "".join(part if part.startswith("`") else part.replace("<", "&lt;") for part in parts)


def table(columns: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    """Return a table."""
    names = list(columns)
    return "\n".join([_row(names), "|" + "---|" * len(names), *map(_row, rows)])


def _row(cells: Iterable[str]) -> str:
    return "| " + " | ".join(prose(cell).replace("|", "&#124;") for cell in cells) + " |"
