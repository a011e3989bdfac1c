"""The pane for drivers: a list of points with a filter, and the selected point with a calendar of one day."""

from collections.abc import Sequence

from rich.text import Text
from textual.app import ComposeResult
from textual.containers import Horizontal, VerticalScroll
from textual.widgets import Input, Static

from nodes.clients.descriptions import point_notes, point_status, price_of
from nodes.clients.objects import Point
from nodes.clients.output import plain
from nodes.clients.terminal.keyed_table import KeyedTable
from nodes.clients.terminal.state import parse_filter
from nodes.clients.terminal.widgets import Pane, show_text, text_widget
from nodes.clients.times import local_time, midnight_ms

WIDE_COLUMNS = 136
"""Terminal width from which the details beside a list are wider."""
MEDIUM_COLUMNS = 76
"""Terminal width from which the details are shown beside a list, instead of below the list."""

CELL_MS = 600_000
"""Duration represented by a character of the calendar."""
_CELLS_AN_HOUR = 6
_HOUR_MS = _CELLS_AN_HOUR * CELL_MS
_FREE = ("·", "green")
_TAKEN = ("█", "red")
_YOURS = ("█", "cyan")
_PAST = ("·", "bright_black")
Windows = Sequence[tuple[int, int]]
"""Reserved windows, ``(start_ms, end_ms)`` each."""


def day_span(now_ms: int, days: int) -> tuple[int, int]:
    """Return the period of the calendar: the next 24 hours if ``days`` is 0, otherwise the local day ``days`` ahead."""
    if days == 0:
        start_ms = round(local_time(now_ms).replace(minute=0, second=0, microsecond=0).timestamp() * 1000)
        return start_ms, start_ms + 24 * _HOUR_MS
    return midnight_ms(now_ms, days), midnight_ms(now_ms, days + 1)


def day_strip(span: tuple[int, int], now_ms: int, busy: Windows, yours: Windows, width: int) -> Text:
    """Return the calendar as text, with as many hours in a row as fit into ``width`` characters."""
    hours = next((count for count in (12, 8, 6, 4, 3) if 3 + count * (_CELLS_AN_HOUR + 1) - 1 <= width), 2)
    text = Text(no_wrap=True)
    start_ms, end_ms = span
    while start_ms < end_ms:
        if start_ms > span[0]:
            text.append("\n")
        text.append(f"{local_time(start_ms):%H}", "bright_black")
        for _ in range(hours):
            text.append(" ")
            for _ in range(_CELLS_AN_HOUR):
                if start_ms < end_ms:
                    text.append(*_cell(start_ms, now_ms, busy, yours))
                start_ms += CELL_MS
    return text


def _cell(start_ms: int, now_ms: int, busy: Windows, yours: Windows) -> tuple[str, str]:
    if _overlaps(yours, start_ms):
        return _YOURS
    if _overlaps(busy, start_ms):
        return _TAKEN
    return _PAST if start_ms + CELL_MS <= now_ms else _FREE


def _overlaps(windows: Windows, start_ms: int) -> bool:
    return any(start < start_ms + CELL_MS and end > start_ms for start, end in windows)


class PointsPane(Pane):
    """Pane for drivers, with a list of points and the selected point's details and calendar.

    ``day`` is the calendar's day, counted from today. ``free_only`` is an additional filter, set by a key.
    """

    ID = "points-pane"
    day = 0
    free_only = False

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        yield Horizontal(
            Input(placeholder=self._localizer("filter"), compact=True, id="filter"),
            text_widget("count"),
            classes="filter-line",
        )
        yield Horizontal(
            KeyedTable("points"),
            VerticalScroll(
                text_widget("facts"),
                text_widget("day"),
                id="detail",
                classes="beside",
            ),
            classes="split",
        )

    @property
    def selected(self) -> Point | None:
        """The point under the cursor."""
        return self._state.points.get(self.table.selected or "")

    def show(self, now_ms: int) -> None:
        """Show the present state."""
        localizer = self._localizer
        wanted = parse_filter(self.query_one("#filter", Input).value, free_only=self.free_only)
        points = self._state.matching(wanted)
        headers = [*map(localizer, ("name", "status", "kwh_price", "power", "connector"))]
        self.table.fill(headers, {point.id: self._row(point, now_ms) for point in points}, needed=3)
        count = self._count_text(len(points))
        show_text(self, "count", f"{localizer('key.free')} · {count}" if self.free_only else count)
        self.show_detail(now_ms)

    def show_detail(self, now_ms: int) -> None:
        """Show the selected point."""
        point = self.selected
        facts = self.query_one("#facts", Static)
        day = self.query_one("#day", Static)
        if point is None:
            facts.update("")
            day.update(self._localizer("no_points") if self._state.points else "")
            return
        facts.update(self._facts(point, now_ms))
        width = self.query_one("#detail").scrollable_content_region.width or 28
        day.update(self._calendar(point, now_ms, width))

    def _row(self, point: Point, now_ms: int) -> list[Text]:
        localizer = self._localizer
        return [
            Text(plain(point.name)),
            point_status(point, localizer, now_ms, is_short=True),
            Text(localizer.money(point.price_per_kwh_minor, point.currency), justify="right"),
            Text(localizer.power(point.max_power_w), justify="right"),
            Text(localizer.connector(point.connector, point.connector_label)),
        ]

    def _facts(self, point: Point, now_ms: int) -> Text:
        localizer = self._localizer
        text = Text(plain(point.name), "bold")
        if point.company:
            text.append(f"\n{plain(point.company)}", "not bold")
        text.append(f"\n{plain(point.id)}", "bright_black")
        if point.location.address:
            text.append(f"\n{plain(point.location.address)}", "not bold")
        status = point_status(point, localizer, now_ms)
        plug = localizer.connector(point.connector, point.connector_label)
        offer = f"{localizer.power(point.max_power_w)} · {plug} · {price_of(point, localizer)}"
        return Text.assemble(text, "\n", status, f"\n{offer}", point_notes(point, localizer, now_ms))

    def _calendar(self, point: Point, now_ms: int, width: int) -> Text:
        localizer = self._localizer
        span = day_span(now_ms, self.day)
        calendar = self._state.calendar
        busy = calendar.busy if calendar is not None and calendar.point_id == point.id else []
        head = localizer("next_hours") if self.day == 0 else localizer.day(span[0], now_ms)
        strip = day_strip(span, now_ms, busy, self._state.my_windows(point.id), width)
        signs = ((_FREE, "free_here"), (_TAKEN, "taken_here"), (_YOURS, "yours_here"))
        legend = Text("   ").join(Text.assemble(sign, f" {localizer(key)}") for sign, key in signs)
        return Text.assemble((f"\n{head}\n", "bold"), strip, "\n\n", legend, (self._terms(point), "bright_black"))

    def _terms(self, point: Point) -> str:
        """Return the terms that concern drivers."""
        terms = point.terms
        localizer = self._localizer
        if not {"cancel_until_s", "early_start_s", "no_show_s"} <= terms.keys():
            return ""
        cancel_s = terms["cancel_until_s"]
        early_s = terms["early_start_s"]
        late_s = terms["no_show_s"]
        lines = (
            localizer("term.cancel" if cancel_s else "term.cancel_start", span=localizer.duration(1000 * cancel_s)),
            localizer("term.early" if early_s else "term.early_never", span=localizer.duration(1000 * early_s)),
            localizer("term.no_show" if late_s else "term.no_show_at_once", span=localizer.duration(1000 * late_s)),
        )
        return "\n\n" + "\n".join(lines)
