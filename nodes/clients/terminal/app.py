"""The terminal application: the key bindings, and the workers that keep the panes up to date."""

import os
from functools import partial

from textual import events
from textual.timer import Timer
from textual.widgets import DataTable, Input, TabbedContent
from textual.worker import Worker

from nodes.clients.api import Network
from nodes.clients.errors import ClientError
from nodes.clients.objects import Reservation, Session
from nodes.clients.output import Localizer
from nodes.clients.terminal.base_app import TABS, BaseApp
from nodes.clients.terminal.driver_actions import DriverActions, resolve_user
from nodes.clients.terminal.keyed_table import KeyedTable
from nodes.clients.terminal.operator_actions import OperatorActions
from nodes.clients.terminal.panes import MinePane, NodesPane, OperatorPane, TripPane
from nodes.clients.terminal.points_pane import MEDIUM_COLUMNS, WIDE_COLUMNS, PointsPane
from nodes.clients.terminal.station_actions import StationActions
from nodes.clients.terminal.waiting_actions import WaitingActions
from nodes.clients.times import now_ms

_OF_OPERATORS = ("operator", "stations")
KEYS: tuple[tuple[str, str, str, tuple[str, ...]], ...] = (
    ("slash", "filter", "key.filter", ("points", "operator")),
    ("f", "free_only", "key.free", ("points",)),
    ("r", "reserve", "key.reserve", ("points",)),
    ("e", "repeat", "key.repeat", ("points",)),
    ("c", "charge", "key.charge", ("points", "mine")),
    ("t", "add_stop", "key.add", ("points",)),
    ("right_square_bracket", "day(1)", "key.day", ("points",)),
    ("left_square_bracket", "day(-1)", "", ("points",)),
    ("w", "watch", "key.watch", ("mine",)),
    ("x", "cancel", "key.cancel", ("mine",)),
    ("d", "cancel_days", "key.days", ("mine",)),
    ("o", "past", "key.over", ("mine",)),
    ("p", "plan", "key.plan", ("trip",)),
    ("a", "take", "key.take", ("trip",)),
    ("d", "remove", "key.remove", ("trip",)),
    ("z", "clear", "key.clear", ("trip",)),
    ("n", "new_point", "key.new", ("operator",)),
    ("e", "change", "key.change", ("operator",)),
    ("m", "service", "key.service", ("operator",)),
    ("k", "mended", "key.mended", ("operator",)),
    ("a", "accept", "key.accept", ("stations",)),
    ("r", "restart", "key.restart", ("stations",)),
    ("u", "unlock", "key.unlock", ("stations",)),
    ("x", "reject", "key.reject", ("stations",)),
    ("d", "delete", "key.delete", ("stations",)),
)
"""The key bindings.

Each has the key, the action, the key of the footer's text (empty to hide), and the panes concerned.
"""

_FILTERS = {"filter": "points", "operator-filter": "operator"}
"""The pane of each filter line, by the filter's id."""
_STATIONS_INTERVAL_S = 5.0
"""Interval at which the stations are polled while shown. Stations have no events."""
_UNSEEN_S = 10.0
"""Time after which an application that nobody sees stops asking the nodes."""


def _is_unseen() -> bool:
    """Whether the terminal has no size, as in a container to which nobody has attached."""
    return os.isatty(1) and not os.get_terminal_size(1).columns


class ClientApp(BaseApp):
    """Textual application for drivers and operators. ``driver``: the value of ``--driver``."""

    CSS_PATH = "app.tcss"
    ENABLE_COMMAND_PALETTE = False
    HORIZONTAL_BREAKPOINTS = [(0, "-narrow"), (MEDIUM_COLUMNS, "-medium"), (WIDE_COLUMNS, "-wide")]
    TITLE = "Recarga"

    def __init__(self, network: Network, driver: str | None, localizer: Localizer) -> None:
        super().__init__(network, localizer)
        self.driver_actions = DriverActions(self)
        self.waiting_actions = WaitingActions(self)
        self.operator_actions = OperatorActions(self)
        self.station_actions = StationActions(self)
        self._driver_option = driver
        self._pollers: list[Timer] = []
        self._is_seen = False
        self._is_resting = False
        for key, action, text_key, _ in KEYS:
            shown = "[ ]" if action.startswith("day") else None
            description = localizer(text_key) if text_key else ""
            self.bind(key, action, description=description, show=bool(text_key), key_display=shown)
        for number, tab in enumerate(TABS, 1):
            self.bind(str(number), f"tab('{tab}')", show=False)
        self.bind("q", "quit", description=localizer("key.quit"))

    def on_mount(self) -> None:
        """Start the workers."""
        self.query_one("#points KeyedTable").focus()
        for tab in _OF_OPERATORS:
            self.query_one(TabbedContent).hide_tab(tab)
        self._pollers = [
            self.set_interval(1.0, self._tick),
            self.set_interval(_STATIONS_INTERVAL_S, self._read_stations),
        ]
        self.set_timer(_UNSEEN_S, self._rest_if_unseen)
        self._show_all()
        self.run_worker(self._read_identity(), group="identity")
        self.run_worker(self.live.run(), group="live")

    async def on_event(self, event: events.Event) -> None:
        """Resume the updates when somebody attaches a terminal or presses a key."""
        if isinstance(event, events.Key) or (isinstance(event, events.Resize) and not _is_unseen()):
            self._is_seen = True
            if self._is_resting:
                self._is_resting = False
                self.run_worker(self.live.run(), group="live")
                for timer in self._pollers:
                    timer.resume()
        await super().on_event(event)

    def _rest_if_unseen(self) -> None:
        if not self._is_seen and _is_unseen():
            self._is_resting = True
            self.workers.cancel_group(self, "live")
            for timer in self._pollers:
                timer.pause()

    # workers

    def _tick(self) -> None:
        self._show_status()
        if self.is_running and self.pane == "nodes":
            self.query_one(NodesPane).show_sheet(now_ms())

    async def _read_identity(self) -> None:
        try:
            await resolve_user(self._driver_option, self.network, self.state)
        except ClientError as error:
            self.show_error(error)
        if self.state.is_operator:
            for tab in _OF_OPERATORS:
                self.query_one(TabbedContent).show_tab(tab)
        self.live.refresh_soon()
        self._show_all()

    def _read_stations(self) -> None:
        if self.is_running and self.pane == "stations":
            # The function, not its coroutine: a worker that is cancelled before it starts would leave that unawaited.
            _: Worker[None] = self.run_worker(self.station_actions.read, group="stations", exclusive=True)

    # events of widgets

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Whether a key is active now; Textual hides the others from the footer."""
        if action == "take":
            return self.pane == "trip" and self.state.draft.offer is not None
        if action == "mended" and self.is_running:
            return self.pane == "operator" and self.query_one(OperatorPane).is_faulty
        if action == "tab":
            return parameters[0] not in _OF_OPERATORS or self.state.is_operator
        name = f"{action}({parameters[0]})" if action == "day" else action
        tabs = next((tabs for _, known, _, tabs in KEYS if known == name), None)
        return True if tabs is None or not self.is_running else self.pane in tabs

    def on_tabbed_content_tab_activated(self) -> None:
        """Redraw the pane that is now active, and its keys."""
        self.refresh_bindings()
        self.show(self.pane)
        self._read_stations()
        if not isinstance(self.focused, Input):
            self.screen.set_focus(self.query_one(f"#{self.pane} KeyedTable", KeyedTable))

    def on_resize(self) -> None:
        """Redraw all panes: columns depend on the width."""
        self.call_after_refresh(self._show_all)

    def on_input_changed(self, event: Input.Changed) -> None:
        """Apply a filter while the user types."""
        if event.input.id in _FILTERS:
            self.show(_FILTERS[event.input.id])

    def on_input_submitted(self, event: Input.Submitted) -> None:
        """Move the focus from a filter to its table."""
        if event.input.id in _FILTERS:
            self.query_one(f"#{_FILTERS[event.input.id]} KeyedTable").focus()

    def on_data_table_row_highlighted(self, event: DataTable.RowHighlighted) -> None:
        """Show the point that the cursor has moved to."""
        if event.data_table.id == "points-table":
            self.query_one(PointsPane).show_detail(now_ms())
            self._read_calendar()

    def on_data_table_row_selected(self, event: DataTable.RowSelected) -> None:
        """Open the row with Enter or a click."""
        if event.data_table.id == "mine-table":
            self.action_watch()
        elif event.data_table.id == "operator-table":
            self.action_change()
        elif event.data_table.id == "stations-table":
            self.action_accept()

    # actions of keys (KEYS)

    def action_tab(self, tab: str) -> None:
        """Activate a pane."""
        self.query_one(TabbedContent).active = tab

    def action_filter(self) -> None:
        """Focus the filter line."""
        # at once, not by ``focus``, which may come after the next keys: they would be commands
        self.screen.set_focus(self.query_one("#operator-filter" if self.pane == "operator" else "#filter"))

    def action_free_only(self) -> None:
        """Show only free points, or all again."""
        pane = self.query_one(PointsPane)
        pane.free_only = not pane.free_only
        self.show("points")

    def action_day(self, days: int) -> None:
        """Show the next or the previous day of the calendar."""
        pane = self.query_one(PointsPane)
        pane.day = max(0, min(90, pane.day + days))
        pane.show_detail(now_ms())
        self._read_calendar()

    def action_past(self) -> None:
        """Show or hide past reservations and sessions."""
        pane = self.query_one(MinePane)
        pane.past = not pane.past
        self.show("mine")

    def action_reserve(self) -> None:
        """Reserve the selected point."""
        if (point := self.query_one(PointsPane).selected) is not None:
            self.driver_actions.reserve(point)

    def action_repeat(self) -> None:
        """Reserve the selected point, or any of its site, every week."""
        if (point := self.query_one(PointsPane).selected) is not None:
            self.run_worker(self.waiting_actions.repeat(point), group="act")

    def action_cancel_days(self) -> None:
        """Cancel the reservations and entries of a range of days."""
        self.run_worker(self.waiting_actions.cancel_days(), group="act")

    def action_add_stop(self) -> None:
        """Add the selected point to the trip."""
        if (point := self.query_one(PointsPane).selected) is not None:
            self.driver_actions.add_stop(point)

    def action_charge(self) -> None:
        """Start charging at the selected point, or with the selected reservation."""
        pane = self.query_one(PointsPane) if self.pane == "points" else self.query_one(MinePane)
        selected = pane.selected
        if selected is not None and not isinstance(selected, Session):
            self.driver_actions.charge(selected)

    def action_watch(self) -> None:
        """Show the progress of the selected charging session."""
        selected = self.query_one(MinePane).selected
        session = self.state.session_of(selected.id) if isinstance(selected, Reservation) else selected
        if session is not None:
            self.driver_actions.watch(session)

    def action_cancel(self) -> None:
        """Cancel the selected reservation or entry.

        For a session, open the dialog in which the session can be ended.
        """
        pane = self.query_one(MinePane)
        selected = pane.selected
        if pane.selected_entry is not None:
            self.run_worker(self.waiting_actions.leave(pane.selected_entry), group="act")
        elif isinstance(selected, Session):
            self.driver_actions.watch(selected)
        elif selected is not None and selected.is_open:
            self.driver_actions.cancel(selected)

    def action_plan(self) -> None:
        """Reserve the trip."""
        if self.state.draft.stops:
            self.driver_actions.plan()

    def action_take(self) -> None:
        """Accept the next free window for the stop that failed."""
        self.driver_actions.accept_offer()

    def action_remove(self) -> None:
        """Remove the selected stop from the trip."""
        if (index := self.query_one(TripPane).selected) is not None:
            self.driver_actions.change_draft(partial(self.state.draft.remove, index))

    def action_clear(self) -> None:
        """Remove all stops from the trip."""
        self.driver_actions.change_draft(self.state.draft.clear)

    def action_new_point(self) -> None:
        """Create a point."""
        self.operator_actions.create()

    def action_change(self) -> None:
        """Change the selected point."""
        self.operator_actions.change()

    def action_service(self) -> None:
        """Take the selected point out of service, or put it back."""
        self.operator_actions.serve()

    def action_mended(self) -> None:
        """Report that the selected point's fault is fixed."""
        self.operator_actions.mend()

    def action_accept(self) -> None:
        """Accept the selected charging station, or change the points of its connectors."""
        self.station_actions.accept()

    def action_reject(self) -> None:
        """Reject the selected charging station."""
        self.station_actions.reject()

    def action_delete(self) -> None:
        """Delete the selected charging station."""
        self.station_actions.delete()

    def action_restart(self) -> None:
        """Restart the selected charging station."""
        self.station_actions.restart()

    def action_unlock(self) -> None:
        """Unlock a connector of the selected charging station."""
        self.station_actions.unlock()
