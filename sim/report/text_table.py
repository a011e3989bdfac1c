"""A table whose cells are formatted, for the page, the terminal and Markdown."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Table:
    """A table of text. The first ``words`` columns hold words, and the others hold numbers."""

    title: str
    columns: Sequence[str]
    rows: Sequence[Sequence[str]]
    words: int = 1
    headings: Mapping[int, str] = field(default_factory=dict)
    """Headings of groups of rows, by the index of each group's first row. Only the page shows them."""
    notes: Mapping[int, str] = field(default_factory=dict)
    """Lines below rows, by the row's index."""
