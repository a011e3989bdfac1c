"""Base classes and helpers for the panes and dialogs of the terminal application."""

from typing import ClassVar

from rich.text import Text
from textual.containers import Vertical
from textual.screen import ModalScreen
from textual.widget import Widget
from textual.widgets import Static

from nodes.clients.output import Localizer, plain
from nodes.clients.terminal.keyed_table import KeyedTable
from nodes.clients.terminal.state import AppState
from nodes.clients.times import now_ms

_NAMED_NODES = 2


def text_widget(name: str) -> Static:
    """Return an empty widget for ``show_text``. Markup is not interpreted, because the widget may show users' texts."""
    return Static("", id=name, markup=False)


def show_text(parent: Widget, name: str, text: str | Text) -> Static:
    """Show a text in the widget with the id ``name``, and return the widget."""
    widget = parent.query_one(f"#{name}", Static)
    widget.update(text)
    return widget


class Pane(Vertical):
    """The content of a tab: a table, and details of the row under the cursor."""

    ID: ClassVar[str]

    def __init__(self, state: AppState, localizer: Localizer) -> None:
        super().__init__(id=self.ID)
        self._state = state
        self._localizer = localizer

    @property
    def table(self) -> KeyedTable:
        """The pane's table."""
        return self.query_one(KeyedTable)

    def on_data_table_row_highlighted(self) -> None:
        """Show the details of the row that the cursor has moved to."""
        self.show_sheet(now_ms())

    def show_sheet(self, at_ms: int) -> None:
        """Show the details of the selected row, if the pane has any."""

    def _count_text(self, shown: int) -> str:
        """Return a text with the number of points shown, and the nodes whose points could not be read."""
        state = self._state
        localizer = self._localizer
        parts = [
            localizer("count_first" if state.has_more_points else "count_points", shown=shown, all=len(state.points))
        ]
        return " · ".join([*parts, *self._missing_texts(state.missing_nodes)])

    def _missing_texts(self, node_ids: list[str]) -> list[str]:
        """Return a text that names the nodes whose data is missing, or no text if there are none."""
        more = ", …" if len(node_ids) > _NAMED_NODES else ""
        named = plain(", ".join(node_ids[:_NAMED_NODES])) + more
        return [self._localizer("count_missing", nodes=named)] if node_ids else []


class Dialog[T](ModalScreen[T | None]):
    """Base class of modal dialogs above the panes. A dialog returns None if the user leaves."""

    def action_leave(self) -> None:
        """Close the dialog."""
        self.dismiss(None)

    def _show_message(self, text: str, *, is_error: bool = False) -> None:
        message = show_text(self, "message", text)
        message.display = True
        message.set_class(is_error, "error")
