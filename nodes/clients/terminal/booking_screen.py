"""Dialog that asks for a window on a point and sends a request, until the request succeeds or the user leaves."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, replace

from rich.text import Text
from textual import work
from textual.app import ComposeResult
from textual.containers import Horizontal, Vertical
from textual.widgets import Button, Input, Label, Select, Static

from nodes.clients.api import new_key
from nodes.clients.errors import OUTCOME_UNKNOWN, BadInput, ClientError, Problem
from nodes.clients.output import Localizer, plain
from nodes.clients.terminal.widgets import Dialog, show_text, text_widget
from nodes.clients.times import local_time, now_ms, parse_duration_ms, parse_time_ms

_WAITABLE = frozenset({"site-full", "window-taken", "others-waiting"})
"""The refusals after which a driver can wait."""


@dataclass(frozen=True, slots=True)
class WindowRequest:
    """A requested window, with the request's idempotency key. ``start_ms`` is None for a window from now on."""

    start_ms: int | None
    length_ms: int
    key: str
    is_any: bool = False
    """Whether any point of the site will do."""
    wait: bool = False


class BookingScreen[T](Dialog[T]):
    """Dialog that asks for a window and passes the window to ``send``. Returns the result, or None if the user leaves.

    ``start`` and ``length`` are the initial texts of the fields, and ``label`` is the text of the submit button. If
    ``start`` is None, the window begins now and has no field for the start. ``zone_name`` is the point's time zone. If
    ``send`` raises a refusal with an alternative window, a button offers the alternative. With ``site_name``, the
    default choice is any point of the site. ``may_wait`` offers the waiting line after a refusal.
    """

    BINDINGS = [("escape", "leave", "")]
    AUTO_FOCUS = "Input"

    def __init__(
        self,
        title: str,
        label: str,
        localizer: Localizer,
        start: str | None,
        length: str,
        send: Callable[[WindowRequest], Awaitable[T]],
        zone_name: str | None = None,
        site_name: str | None = None,
        may_wait: bool = False,
    ) -> None:
        super().__init__()
        self._heading = title
        self._label = label
        self._localizer = localizer
        self._start = start
        self._length = length
        self._send = send
        self._zone_name = zone_name
        self._site_name = site_name
        self._may_wait = may_wait
        self._offer: tuple[int, int] | None = None
        self._last: tuple[tuple[str, str, bool, bool], WindowRequest] | None = None
        """Input and request of an attempt whose outcome is unknown.

        Submitting the same input reuses the idempotency key.
        """

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        localizer = self._localizer
        with Vertical(classes="dialog"):
            yield Static(self._heading, markup=False, classes="question")
            if self._start is not None:
                yield Label(localizer("ask.from"), markup=False)
                yield Input(self._start, id="from", compact=True)
            yield Label(localizer("ask.for" if self._start is not None else "ask.length"), markup=False)
            yield Input(self._length, id="for", compact=True)
            if self._site_name is not None:
                any_point = Text(localizer("place.any", site=plain(self._site_name)))  # a str would be parsed as markup
                yield Select([(any_point, True), (localizer("place.this"), False)], allow_blank=False, compact=True)
            yield text_widget("preview")
            yield text_widget("message")
            with Horizontal(classes="buttons"):
                yield Button(self._label, id="submit", compact=True, variant="primary")
                yield Button(localizer("key.take"), id="take", compact=True, variant="success")
                yield Button(localizer("key.wait"), id="wait", compact=True)
                yield Button(localizer("key.back"), id="leave", compact=True)

    def on_mount(self) -> None:
        """Hide the buttons that follow a refusal."""
        self.query_one("#wait").display = False
        self.query_one("#take").display = False

    def on_input_changed(self) -> None:
        """Show which time the typed texts stand for: 07:00 may be tomorrow's, and the point's clocks may differ."""
        preview = ""
        at_ms = now_ms()
        localizer = self._localizer
        with suppress(BadInput):  # it is shown when the form is submitted
            request = _parse_window(*self._typed)
            start_ms = at_ms if request.start_ms is None else request.start_ms
            preview = localizer.window(start_ms, start_ms + request.length_ms, at_ms, self._zone_name)
            if other := localizer.other_time(start_ms):
                preview += f"\n{other}"
        show_text(self, "preview", preview)

    def on_input_submitted(self) -> None:
        """Submit the form with Enter."""
        self._submit()

    def on_button_pressed(self, event: Button.Pressed) -> None:
        """Submit the form, accept the offered window, wait in line, or leave."""
        if event.button.id == "take" and self._offer is not None:
            start_ms, end_ms = self._offer
            self.query_one("#from", Input).value = f"{local_time(start_ms):%Y-%m-%dT%H:%M:%S.%f%z}"
            self._send_request(WindowRequest(start_ms, end_ms - start_ms, new_key(), self._is_any))
        elif event.button.id in ("submit", "wait"):
            self._submit(wait=event.button.id == "wait")
        else:
            self.dismiss(None)

    @property
    def _typed(self) -> tuple[str, str]:
        start = "" if self._start is None else self.query_one("#from", Input).value
        return start, self.query_one("#for", Input).value

    @property
    def _is_any(self) -> bool:
        return self._site_name is not None and self.query_one(Select).value is True

    def _submit(self, *, wait: bool = False) -> None:
        chosen = (*self._typed, self._is_any, wait)
        if self._last is None or self._last[0] != chosen:
            try:
                self._last = chosen, replace(_parse_window(*self._typed), is_any=self._is_any, wait=wait)
            except BadInput as error:
                self._show_message(self._localizer.explain(error, now_ms()), is_error=True)
                return
        self._send_request(self._last[1])

    @work(exclusive=True)
    async def _send_request(self, request: WindowRequest) -> None:
        self._show_message(self._localizer("asking"))
        try:
            self.dismiss(await self._send(request))
        except ClientError as error:
            is_unknown = error.outcome == OUTCOME_UNKNOWN
            self._last = self._last if is_unknown else None
            self._show_error(error)

    def _show_error(self, error: ClientError) -> None:
        now = now_ms()
        take = self.query_one("#take", Button)
        self._offer = error.alternative if isinstance(error, Problem) and self._start is not None else None
        text = self._localizer.explain(error, now)
        if self._offer is not None:
            text += "\n" + self._localizer.offer(self._offer, now, self._zone_name)
        self._show_message(text, is_error=True)
        take.display = self._offer is not None
        wait = self.query_one("#wait", Button)
        if error.outcome != OUTCOME_UNKNOWN:  # otherwise the same button must repeat the request
            wait.display = self._may_wait and isinstance(error, Problem) and error.kind in _WAITABLE
        if self._offer is not None:
            take.focus()
        elif wait.display:
            wait.focus()


def _parse_window(start: str, length: str) -> WindowRequest:
    at_ms = now_ms()
    start_ms = parse_time_ms(start or "now", at_ms)
    return WindowRequest(None if start_ms == at_ms else start_ms, parse_duration_ms(length), new_key())
