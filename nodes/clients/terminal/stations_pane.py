"""Pane of the terminal application that lists charging stations, for operators."""

from rich.text import Text
from textual.app import ComposeResult
from textual.containers import Horizontal, VerticalScroll
from textual.widgets import Static

from nodes.clients.descriptions import station_sheet, station_status
from nodes.clients.objects import Station
from nodes.clients.output import Localizer, plain
from nodes.clients.terminal.keyed_table import Cells, KeyedTable
from nodes.clients.terminal.state import AppState
from nodes.clients.times import now_ms


class StationsPane(Horizontal):
    """The stations of all nodes, those that wait to be accepted first, with the details of the selected one."""

    def __init__(self, state: AppState, localizer: Localizer) -> None:
        super().__init__(id="stations-pane", classes="split")
        self._state = state
        self._localizer = localizer

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield KeyedTable("stations")
        yield VerticalScroll(Static("", id="station-sheet", markup=False), classes="beside")

    @property
    def selected(self) -> Station | None:
        """The station under the cursor."""
        return self._state.stations.get(self.query_one(KeyedTable).selected or "")

    def show(self, at_ms: int) -> None:
        """Show the present state."""
        headers = [*map(self._localizer, ("station", "status", "connectors", "node"))]
        rows = {key: self._row(station) for key, station in self._state.stations.items()}
        self.query_one(KeyedTable).fill(headers, rows, needed=2)
        self.show_sheet(at_ms)

    def on_data_table_row_highlighted(self) -> None:
        """Show the details of the station that the cursor has moved to."""
        self.show_sheet(now_ms())

    def show_sheet(self, at_ms: int) -> None:
        """Show the selected station's details."""
        station, localizer = self.selected, self._localizer
        sheet = localizer("no_stations") if station is None else station_sheet(station, localizer, at_ms)
        self.query_one("#station-sheet", Static).update(sheet)

    def _row(self, station: Station) -> Cells:
        states = (self._localizer.named("connector", each.status) for each in station.connectors.values())
        return (
            Text(plain(station.id)),
            station_status(station, self._localizer),
            Text(", ".join(states)),
            Text(plain(station.node)),
        )
