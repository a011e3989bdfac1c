"""Pane of the terminal application that lists charging stations, for operators."""

from rich.text import Text
from textual.app import ComposeResult
from textual.containers import VerticalScroll

from nodes.clients.descriptions import station_sheet, station_status
from nodes.clients.objects import Station
from nodes.clients.output import plain
from nodes.clients.terminal.keyed_table import Cells, KeyedTable
from nodes.clients.terminal.widgets import Pane, show_text, text_widget


class StationsPane(Pane):
    """Pane with the stations of all nodes and the selected station's details.

    Stations waiting to be accepted come first.
    """

    ID = "stations-pane"
    DEFAULT_CLASSES = "split"

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield KeyedTable("stations")
        yield VerticalScroll(text_widget("station-sheet"), classes="beside")

    @property
    def selected(self) -> Station | None:
        """The station under the cursor."""
        return self._state.stations.get(self.table.selected or "")

    def show(self, at_ms: int) -> None:
        """Show the present state."""
        headers = [*map(self._localizer, ("station", "status", "connectors", "node"))]
        rows = {key: self._row(station) for key, station in self._state.stations.items()}
        self.table.fill(headers, rows, needed=2)
        self.show_sheet(at_ms)

    def show_sheet(self, at_ms: int) -> None:
        """Show the selected station's details."""
        station = self.selected
        localizer = self._localizer
        sheet = localizer("no_stations") if station is None else station_sheet(station, localizer, at_ms)
        show_text(self, "station-sheet", sheet)

    def _row(self, station: Station) -> Cells:
        states = (self._localizer.named("connector", connector.status) for connector in station.connectors.values())
        return (
            Text(plain(station.id)),
            station_status(station, self._localizer),
            Text(", ".join(states)),
            Text(plain(station.node)),
        )
