"""The table widget of the terminal application, which fits the columns to the available width."""

from collections.abc import Mapping, Sequence

from rich.text import Text
from textual.coordinate import Coordinate
from textual.widgets import DataTable

Cells = Sequence[Text]

_NARROW = 24
_NARROWEST = 6
"""Minimum widths of the flexible column: ``_NARROW`` before optional columns are dropped, ``_NARROWEST`` before
needed columns are.
"""


def fit_columns(natural: Sequence[int], flexible: int, room: int, needed: int = 1) -> tuple[int, ...]:
    """Return the widths of the columns that fit into ``room``, from the left. ``natural`` has the widths of the
    contents.

    The flexible column is narrowed first, then columns are left out from the right. The first ``needed`` columns are
    left out only if hardly anything of the flexible column would remain. No other column is narrowed: 2.79 would become
    2.7.
    """
    widths = list(natural)
    while True:
        left = room - sum(widths) + natural[flexible]
        enough = min(natural[flexible], _NARROW if len(widths) > needed else _NARROWEST)
        if left >= enough or len(widths) == flexible + 1:
            widths[flexible] = max(1, min(left, natural[flexible]))
            return tuple(widths)
        widths.pop()


def shorten(text: Text, width: int) -> Text:
    """Return a text of at most ``width`` characters. The end stays: names often differ only there, as in *Centro 12*."""
    if text.cell_len <= width:
        return text
    end = text[-(width // 3) :] if width > 3 else Text()
    start = text.copy()
    start.truncate(width - 1 - end.cell_len)
    return start.append("…").append_text(end)


class KeyedTable(DataTable[Text]):
    """A table that is filled as a whole and updates only the changed cells, so that the cursor stays in place.

    Cells are ``Text``, because Textual would parse a ``str`` as markup. This class measures the column widths itself:
    Textual 8.2 measures only after drawing, and the first drawing stays on the screen.
    """

    def __init__(self, name: str) -> None:
        super().__init__(id=f"{name}-table", cursor_type="row")
        self._shown: dict[str, tuple[Text, ...]] = {}
        self._headers: tuple[str, ...] = ()
        self._natural: tuple[int, ...] = ()
        """Widths of the columns' contents."""
        self._widths: tuple[int, ...] = ()
        self._given: tuple[Sequence[str], Mapping[str, Cells], int, int] | None = None
        """Arguments of the last ``fill``."""

    @property
    def selected(self) -> str | None:
        """The key of the row under the cursor, or None in an empty table."""
        if not self._shown or not self.is_valid_row_index(self.cursor_row):
            return None
        return self.coordinate_to_cell_key(Coordinate(self.cursor_row, 0)).row_key.value

    def fill(self, headers: Sequence[str], rows: Mapping[str, Cells], flexible: int = 0, needed: int = 1) -> None:
        """Show these rows, by key and in this order.

        ``flexible``: index of the column that may be narrowed; ``needed``: as in ``fit_columns``.
        """
        self._given = headers, rows, flexible, needed
        columns = zip(*(map(Text, headers), *rows.values()) if rows else (map(Text, headers),), strict=True)
        natural = tuple(max(cell.cell_len for cell in column) for column in columns)
        if tuple(headers) == self._headers and list(rows) == list(self._shown):  # don't rearrange it for narrower texts
            natural = tuple(map(max, natural, self._natural, strict=False))
        room = self.scrollable_content_region.width or self.app.size.width
        widths = fit_columns([width + 2 * self.cell_padding for width in natural], flexible, room, needed)
        widths = tuple(width - 2 * self.cell_padding for width in widths)
        wanted = {
            key: tuple(
                shorten(cell, widths[flexible]) if column == flexible else cell
                for column, cell in enumerate(cells[: len(widths)])
            )
            for key, cells in rows.items()
        }
        if (tuple(headers), widths, list(wanted)) == (self._headers, self._widths, list(self._shown)):
            self._update_cells(wanted)
        else:
            self._rebuild(tuple(headers), widths, wanted)
        self._shown = wanted
        self._natural = natural

    def on_resize(self) -> None:
        """Arrange the columns for the new width."""
        if self._given is not None:
            self.fill(*self._given)

    def _update_cells(self, wanted: Mapping[str, tuple[Text, ...]]) -> None:
        for key, cells in wanted.items():
            for header, cell, before in zip(self._headers, cells, self._shown[key], strict=False):
                if cell != before:
                    self.update_cell(key, header, cell)

    def _rebuild(
        self, headers: tuple[str, ...], widths: tuple[int, ...], wanted: Mapping[str, tuple[Text, ...]]
    ) -> None:
        selected = self.selected
        row = self.cursor_row
        self.clear(columns=True)
        self._headers = headers
        self._widths = widths
        first_row = next(iter(wanted.values()), tuple(Text() for _ in widths))
        for header, width, cell in zip(headers, widths, first_row, strict=False):  # the last columns may be left out
            self.add_column(Text(header, justify=cell.justify), key=header, width=width)
        for key, cells in wanted.items():
            self.add_row(*cells, key=key)
        keys = list(wanted)
        if keys:
            new_row = keys.index(selected) if selected is not None and selected in wanted else min(row, len(keys) - 1)
            self.move_cursor(row=new_row)
