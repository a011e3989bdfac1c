"""The base class of the terminal application, which holds the state and shows the panes and messages."""

from textual import work
from textual.app import App, ComposeResult
from textual.widgets import Footer, TabbedContent, TabPane

from nodes.clients.api import Network
from nodes.clients.errors import ClientError
from nodes.clients.http_client import RetryPolicy
from nodes.clients.output import Localizer
from nodes.clients.terminal.live import LiveUpdates, StatePart
from nodes.clients.terminal.panes import MinePane, NodesPane, OperatorPane, StatusBar, TripPane
from nodes.clients.terminal.points_pane import PointsPane, day_span
from nodes.clients.terminal.state import AppState
from nodes.clients.terminal.stations_pane import StationsPane
from nodes.clients.times import now_ms

TABS = ("points", "mine", "trip", "nodes", "operator", "stations")
"""The ids of the panes, in the order of the number keys."""
_Pane = PointsPane | MinePane | TripPane | NodesPane | OperatorPane | StationsPane
_PANE_TYPES: tuple[type[_Pane], ...] = (PointsPane, MinePane, TripPane, NodesPane, OperatorPane, StationsPane)
_PANES = dict(zip(TABS, _PANE_TYPES, strict=True))
_BACKGROUND = RetryPolicy(deadline_s=4.0, attempt_s=4.0)
"""Retry policy of background reads, which give up early because they are repeated soon anyway."""


class BaseApp(App[None]):
    """The base class of ``ClientApp``, with the parts that the actions use.

    Workers write into ``state`` and then call ``show`` for the panes concerned. There are two API clients for the same
    nodes: ``network`` retries the user's requests until the normal deadline, ``quick`` gives up early.
    """

    def __init__(self, network: Network, localizer: Localizer) -> None:
        super().__init__()
        self.network = network
        self.quick = Network(network.client.with_retry_policy(_BACKGROUND))
        self.localizer = localizer
        network.client.on_unchecked = lambda: self.show_message(localizer("unchecked"))
        self.state = AppState()
        self.live = LiveUpdates(self.quick, self.state, self._state_changed)
        self.live.tariffs = localizer.tariffs

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield StatusBar(self.localizer)
        with TabbedContent(initial="points"):
            for number, (tab, pane) in enumerate(_PANES.items(), 1):
                yield TabPane(f"{number} {self.localizer(tab)}", pane(self.state, self.localizer), id=tab)
        yield Footer(compact=True)

    async def on_unmount(self) -> None:
        """Close the connections."""
        await self.network.client.close()
        await self.quick.client.close()

    @property
    def pane(self) -> str:
        """Id of the active pane."""
        return self.query_one(TabbedContent).active

    def show(self, *tabs: str) -> None:
        """Redraw the given panes.

        The operator's pane may have many rows, and is therefore redrawn only while active.
        """
        if not self.is_running:  # on exit, workers may still report changes while widgets are being removed
            return
        for tab in tabs:
            if tab != "operator" or self.pane == "operator":
                self.query_one(_PANES[tab]).show(now_ms())

    def show_message(self, text: str, *, is_error: bool = False) -> None:
        """Show a notification that disappears by itself."""
        self.notify(text, severity="error" if is_error else "information", markup=False)

    def show_error(self, error: ClientError) -> None:
        """Show an API error as a notification."""
        self.show_message(self.localizer.explain(error, now_ms()), is_error=True)

    def _state_changed(self, part: StatePart) -> None:
        if not self.is_running:
            return
        match part:
            case StatePart.POINTS:
                self.show("points", "mine", "operator")
                self._read_calendar()
            case StatePart.MINE:
                self.show("mine", "points")
            case StatePart.NODES:
                self.show("nodes")
            case StatePart.LINK:
                self._show_status()

    def _show_all(self) -> None:
        self.show(*TABS)
        self._show_status()

    def _show_status(self) -> None:
        if self.is_running:
            self.query_one(StatusBar).show(self.live, self.state)

    @work(exclusive=True, group="calendar")
    async def _read_calendar(self) -> None:
        if not self.is_running:
            return
        pane = self.query_one(PointsPane)
        point = pane.selected
        if point is None:
            return
        try:
            self.state.calendar = await self.quick.calendar(point.id, *day_span(now_ms(), pane.day), fresh=True)
        except ClientError:  # the status bar shows a lost connection; otherwise the point does not exist any more
            return
        if self.is_running:
            pane.show_detail(now_ms())
