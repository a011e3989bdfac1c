"""Panes and status bar of the terminal application. The largest pane is in the module ``points_pane``."""

from rich.text import Text
from textual.app import ComposeResult
from textual.containers import Horizontal, VerticalScroll
from textual.widgets import Input

from nodes.clients.descriptions import (
    cost_so_far,
    outcome_text,
    point_sheet,
    price_of,
    session_status,
    shown_status,
    style_of,
    wanted_time,
)
from nodes.clients.errors import NotAllowed
from nodes.clients.objects import Entry, KnownNode, Point, Reservation, Session, is_unfinished, order_in_lists
from nodes.clients.output import Localizer, plain
from nodes.clients.terminal.keyed_table import Cells, KeyedTable
from nodes.clients.terminal.live import LiveUpdates
from nodes.clients.terminal.state import AppState, parse_filter
from nodes.clients.terminal.widgets import Pane, show_text, text_widget
from nodes.clients.times import now_ms, time_zone_name
from nodes.requests.actions import StopWish


class StatusBar(Horizontal):
    """The first line: the user's name, the state of the connection, and a clock."""

    def __init__(self, localizer: Localizer) -> None:
        super().__init__(id="bar")
        self._localizer = localizer

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield text_widget("who")
        yield text_widget("link")

    def show(self, live: LiveUpdates, state: AppState) -> None:
        """Show the present state; called every second for the clock."""
        localizer = self._localizer
        at_ms = now_ms()
        show_text(self, "who", Text.assemble((" Recarga ", "bold"), f" {plain(state.user)}"))
        if isinstance(live.error, NotAllowed):
            link = Text(localizer.explain(live.error, at_ms), "red")
        elif live.error is not None:
            link = Text(f"○ {localizer('away')}", "yellow")
        elif live.is_live:
            link = Text.assemble((f"● {localizer('live')} ", "green"), plain((live.url or "").partition("//")[2]))
        else:
            link = Text(f"○ {localizer('connecting')}", "yellow")
        clock = f"{localizer.clock(at_ms)} {time_zone_name(at_ms)}".rstrip()
        show_text(self, "link", link.append(f"  {clock} ", "default"))


class MinePane(Pane):
    """Pane with the driver's charging sessions, reservations and waiting entries. ``past`` also shows past bookings."""

    ID = "mine-pane"
    past = False

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield text_widget("mine-head")
        yield KeyedTable("mine")
        yield text_widget("mine-sheet")

    @property
    def selected(self) -> Reservation | Session | None:
        """The reservation or session under the cursor."""
        key = self.table.selected or ""
        return self._state.sessions.get(key) or self._state.reservations.get(key)

    @property
    def selected_entry(self) -> Entry | None:
        """The waiting entry under the cursor."""
        return self._state.entries.get(self.table.selected or "")

    def show(self, now_ms: int) -> None:
        """Show the waiting entries, followed by the running, upcoming and past bookings."""
        localizer = self._localizer
        state = self._state
        headers = (
            localizer("point"),
            localizer("window"),
            localizer("status"),
            localizer("cost"),
            localizer("trip").lower(),
        )
        bookings: list[Session | Reservation] = [*state.sessions.values()]
        bookings += [
            reservation for reservation in state.reservations.values() if state.session_of(reservation.id) is None
        ]
        withdrawn = {  # their drivers may still count on them
            reservation.id
            for reservation in state.reservations.values()
            if reservation.shown_status == "POINT_RETIRED" and reservation.end_ms > now_ms
        }
        wanted = (booking for booking in bookings if is_unfinished(booking) or self.past or booking.id in withdrawn)
        shown = sorted(wanted, key=order_in_lists)
        rows = {entry.id: self._entry_row(entry, now_ms) for entry in state.entries.values()}
        rows |= {booking.id: self._row(booking, now_ms) for booking in shown}
        self.table.fill(headers, rows, needed=4)
        driver = localizer("driver") + ": " + plain(state.driver_id or "?")
        notes = self._missing_texts(state.nodes_without_bookings) or ([] if rows else [localizer("no_mine")])
        show_text(self, "mine-head", " · ".join([driver, *notes]))
        self.show_sheet(now_ms)

    def show_sheet(self, at_ms: int) -> None:
        """Show the selected row in full, because the columns may be too narrow."""
        selected = self.selected
        localizer = self._localizer
        lines = []
        if self.selected_entry is not None:
            lines.append(outcome_text(self.selected_entry, localizer, at_ms))
        if selected is not None:
            point = self._state.points.get(selected.point_id)
            if point is not None:
                lines = [plain(point.name)] + [plain(point.location.address)] * bool(point.location.address)
            if isinstance(selected, Session):
                reservation = self._state.reservations.get(selected.reservation_id)
                lines.append(f"{self._energy(selected)} · {price_of(selected, localizer)}")
            else:
                reservation = selected
                zone_name = None if point is None else point.local_zone
                window = localizer.window(selected.start_ms, selected.end_ms, at_ms, zone_name)
                lines.append(f"{window} · {price_of(selected, localizer)}")
                limits = (("cancel_until", selected.cancel_until_ms), ("no_show_at", selected.no_show_ms))
                shown = [localizer(key, when=localizer.moment(ms, at_ms)) for key, ms in limits if ms is not None]
                lines += ["; ".join(shown)] * bool(shown)
                if selected.entry_id is not None:
                    lines.append(localizer("waiting.booked"))
            trip = "" if reservation is None or reservation.trip_id is None else plain(reservation.trip_id)
            lines.append(plain(selected.id) + (f" · {localizer('trip').lower()} {trip}" if trip else ""))
        show_text(self, "mine-sheet", "\n".join(lines))

    def _row(self, booking: Reservation | Session, now_ms: int) -> Cells:
        if isinstance(booking, Session):
            return self._session_row(booking, now_ms)
        return self._reservation_row(booking, now_ms)

    def _session_row(self, session: Session, now_ms: int) -> Cells:
        localizer = self._localizer
        reservation = self._state.reservations.get(session.reservation_id)
        end_ms = session.ended_ms or (reservation.end_ms if reservation is not None else None)
        start_ms = session.started_ms
        window = localizer.moment(start_ms, now_ms) if end_ms is None else localizer.span(start_ms, end_ms, now_ms)
        return (
            self._point_cell(session.point_id),
            Text(window),
            session_status(session, localizer),
            Text(self._energy(session)),
            self._trip_cell(reservation),
        )

    def _reservation_row(self, reservation: Reservation, now_ms: int) -> Cells:
        status = reservation.shown_status
        return (
            self._point_cell(reservation.point_id),
            Text(self._localizer.span(reservation.start_ms, reservation.end_ms, now_ms)),
            Text(self._localizer.reservation_status(status), style_of(status)),
            Text(
                self._localizer(
                    "per_kwh", price=self._localizer.money(reservation.price_per_kwh_minor, reservation.currency)
                )
            ),
            self._trip_cell(reservation),
        )

    def _entry_row(self, entry: Entry, now_ms: int) -> Cells:
        return (
            self._point_cell(entry.point_id or entry.site_id or ""),
            Text(wanted_time(entry, self._localizer, now_ms)),
            Text(self._localizer("waiting.short", position=entry.position), "yellow"),
            Text(""),
            Text(""),
        )

    def _energy(self, session: Session) -> str:
        cost = self._localizer.money(cost_so_far(session), session.currency)
        return f"{self._localizer.energy(session.energy_wh)}, {cost}"

    def _point_cell(self, point_id: str) -> Text:
        point = self._state.points.get(point_id)
        return Text(plain(point_id if point is None else point.name))

    def _trip_cell(self, reservation: Reservation | None) -> Text:
        return Text("" if reservation is None or reservation.trip_id is None else plain(reservation.trip_id))


class TripPane(Pane):
    """Pane with the trip's draft, and a message about the last attempt to reserve the trip."""

    ID = "trip-pane"
    _message = Text("")

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield text_widget("trip-head")
        yield KeyedTable("stops")
        yield text_widget("trip-message")

    @property
    def selected(self) -> int | None:
        """The index of the stop under the cursor."""
        key = self.table.selected
        return None if key is None else int(key)

    def set_message(self, text: str, style: str = "") -> None:
        """Set the message that ``show`` draws below the stops."""
        self._message = Text(text, style)

    def show(self, now_ms: int) -> None:
        """Show the present draft and message."""
        localizer = self._localizer
        draft = self._state.draft
        show_text(self, "trip-head", localizer("draft" if draft.stops else "draft_empty"))
        headers = ("#", localizer("point"), localizer("window"), "")
        rows = {str(index): self._row(index, stop, now_ms) for index, stop in enumerate(draft.stops)}
        self.table.fill(headers, rows, flexible=1)
        show_text(self, "trip-message", self._message)

    def _row(self, index: int, stop: StopWish, now_ms: int) -> Cells:
        draft = self._state.draft
        localizer = self._localizer
        point_id = stop.points[0]
        point = self._state.points.get(point_id)
        note = Text("")
        if draft.failed == index:
            note = Text(localizer("taken_here"), "red")
            if draft.offer is not None:
                note.append(" · ").append(localizer.offer(draft.offer, now_ms), "green")
        name = plain(point_id if point is None else point.name)
        window = localizer.window(stop.start_ms, stop.end_ms, now_ms, None if point is None else point.local_zone)
        return Text(str(index + 1)), Text(name), Text(window), note


class NodesPane(Pane):
    """Pane with the nodes, as seen by the answering node, and the details of the selected node."""

    ID = "nodes-pane"
    DEFAULT_CLASSES = "split"

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield KeyedTable("nodes")
        yield VerticalScroll(text_widget("node-sheet"), classes="beside")

    def show(self, at_ms: int) -> None:
        """Show the present state."""
        headers = ("node", "state", "owned", "lag", "since", "reason")
        rows = {node.id: self._row(node, at_ms) for node in self._state.nodes}
        self.table.fill([*map(self._localizer, headers)], rows)
        self.show_sheet(at_ms)

    def show_sheet(self, at_ms: int) -> None:
        """Show the selected node's details. Called every second, to update the age of the last contact."""
        selected = self.table.selected
        node = next((node for node in self._state.nodes if node.id == selected), None)
        show_text(self, "node-sheet", "" if node is None else self._sheet(node, at_ms))

    def _row(self, node: KnownNode, at_ms: int) -> Cells:
        localizer = self._localizer
        return (
            Text(plain(node.id), "bold" if node.self else ""),
            Text(localizer.status(node.state), style_of(node.state)),
            Text(str(node.points), justify="right"),
            Text(str(node.lag.events), justify="right"),
            Text(self._since(node, at_ms)),
            Text(localizer.reason(node)),
        )

    def _sheet(self, node: KnownNode, at_ms: int) -> Text:
        localizer = self._localizer
        seen = localizer("points_seen", n=node.points, seen=node.points_seen)
        heard = "" if node.self else f"\n{localizer('heard', span=localizer.age(self._contact_age_ms(node, at_ms)))}"
        return Text.assemble(
            (plain(node.id), "bold"),
            f"\n{plain(node.url or '–')}\n",
            (localizer.status(node.state), style_of(node.state)),
            f", {localizer('since')} {self._since(node, at_ms)}\n{localizer.reason(node)}\n{heard}\n",
            f"{localizer('epoch', epoch=node.epoch)}\n{seen}\n{localizer('events_behind', n=node.lag.events)}",
        )

    def _since(self, node: KnownNode, at_ms: int) -> str:
        return self._localizer.moment(node.since_ms, at_ms) if node.since_ms else "–"

    def _contact_age_ms(self, node: KnownNode, at_ms: int) -> int:
        """Return the time since a node's last contact, without comparing two machines' clocks, which may differ.

        The age at the time of the list is measured by the answering node's clock, and the time since then by this
        machine's clock.
        """
        listed_ms = next(
            (known_node.heard_ms for known_node in self._state.nodes if known_node.self), self._state.nodes_ms
        )
        return listed_ms - node.heard_ms + at_ms - self._state.nodes_ms


class OperatorPane(Pane):
    """Pane for operators, with a list of points and the full description of the selected point."""

    ID = "operator-pane"
    is_faulty = False
    """Whether the selected point has a fault. The key that clears a fault is shown only then."""

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield Horizontal(
            Input(placeholder=self._localizer("filter"), compact=True, id="operator-filter"),
            text_widget("operator-count"),
            classes="filter-line",
        )
        yield Horizontal(
            KeyedTable("operator"),
            VerticalScroll(text_widget("sheet"), classes="beside"),
            classes="split",
        )

    @property
    def selected(self) -> Point | None:
        """The point under the cursor."""
        return self._state.points.get(self.table.selected or "")

    def show(self, at_ms: int) -> None:
        """Show the present state."""
        localizer = self._localizer
        points = self._state.matching(parse_filter(self.query_one("#operator-filter", Input).value))
        keys = ("name", "status", "kwh_price", "power", "id")
        rows = {point.id: self._row(point) for point in points}
        self.table.fill([*map(localizer, keys)], rows, needed=3)
        show_text(self, "operator-count", self._count_text(len(points)))
        self.show_sheet(at_ms)

    def show_sheet(self, at_ms: int) -> None:
        """Show the selected point's description, and update the keys in the footer."""
        point = self.selected
        is_faulty = point is not None and bool(point.fault)
        if is_faulty != self.is_faulty:
            self.is_faulty = is_faulty
            self.app.refresh_bindings()
        sheet = point_sheet(point, self._localizer, at_ms) if point is not None else self._localizer("no_points")
        show_text(self, "sheet", sheet)

    def _row(self, point: Point) -> Cells:
        localizer = self._localizer
        status = Text(localizer.status(shown_status(point)), style_of(point.status))
        if point.stale:
            status.append(" ?", "yellow")
        return (
            Text(plain(point.name)),
            status,
            Text(localizer.money(point.price_per_kwh_minor, point.currency), justify="right"),
            Text(localizer.power(point.max_power_w), justify="right"),
            Text(plain(point.id)),
        )
