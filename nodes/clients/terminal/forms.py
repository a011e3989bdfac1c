"""Generic dialogs: a question with answers, and a form with fields."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

from rich.text import Text
from textual import work
from textual.app import ComposeResult
from textual.containers import Horizontal, Vertical, VerticalScroll
from textual.widget import Widget
from textual.widgets import Button, Input, Label, Select, Static

from nodes.clients.api import new_key
from nodes.clients.errors import OUTCOME_UNKNOWN, BadInput, ClientError
from nodes.clients.output import Localizer, plain
from nodes.clients.terminal.widgets import Dialog, text_widget
from nodes.clients.times import now_ms

Values = dict[str, str]
"""Text in each field of a form."""


class ConfirmScreen(Dialog[str]):
    """A question with a button for each answer. Returns the chosen answer's value, or None if the user leaves."""

    BINDINGS = [("escape", "leave", "")]
    AUTO_FOCUS = "Button"

    def __init__(self, question: str, answers: Sequence[tuple[str, str]]) -> None:
        """Create the dialog. ``answers`` has the value and the label of each button."""
        super().__init__()
        self._question = question
        self._answers = answers

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        with Vertical(classes="dialog"):
            yield VerticalScroll(Static(self._question, markup=False), classes="text")
            with Horizontal(classes="buttons"):
                for value, label in self._answers:
                    yield Button(label, id=f"answer-{value}", compact=True)

    def on_button_pressed(self, event: Button.Pressed) -> None:
        """Return the answer."""
        self.dismiss((event.button.id or "").removeprefix("answer-"))


@dataclass(frozen=True, slots=True)
class Field:
    """A field of a form. ``choices``: value and label of each option; empty for a text field."""

    name: str
    label: str
    choices: Sequence[tuple[str, str]] = ()


class InvalidField(BadInput):
    """The text in a field cannot be parsed."""

    def __init__(self, field: str, reason: BadInput | None = None) -> None:
        reason = reason or BadInput("bad.value")
        super().__init__(reason.text, **reason.values)
        self.field = field


class FormScreen[T](Dialog[T]):
    """A form that creates or changes an object, such as a point. Returns the result of ``send``, or None if the user leaves.

    ``values`` holds the initial texts and is updated as the user types, so that a caller can show the same input again.
    ``send`` gets an idempotency key and reads ``values``; it raises ``InvalidField`` for a text that it cannot parse.
    ``label`` is the submit button's.
    """

    BINDINGS = [("escape", "leave", ""), ("down", "app.focus_next", ""), ("up", "app.focus_previous", "")]

    def __init__(
        self,
        title: str,
        label: str,
        localizer: Localizer,
        fields: Sequence[Field],
        values: Values,
        send: Callable[[str], Awaitable[T]],
    ) -> None:
        super().__init__()
        self._heading = title
        self._label = label
        self._localizer = localizer
        self._fields = fields
        self._values = values
        self._send = send
        self._last: tuple[Values, str] | None = None
        """Input and key of an attempt whose outcome is unknown.

        Submitting the same input reuses the idempotency key.
        """

    def compose(self) -> ComposeResult:
        """Create the widgets."""
        with Vertical(classes="dialog form"):
            yield Static(self._heading, markup=False, classes="question")
            for field in self._fields:
                yield Horizontal(Label(field.label, markup=False), self._create_input(field), classes="line")
            yield text_widget("message")
            with Horizontal(classes="buttons"):
                yield Button(self._label, id="submit", compact=True, variant="primary")
                yield Button(self._localizer("key.back"), id="leave", compact=True)

    def _create_input(self, field: Field) -> Widget:
        name = f"field-{field.name}"
        value = self._values[field.name]
        if not field.choices:
            return Input(value, id=name, compact=True)
        options = [(Text(plain(label)), choice) for choice, label in field.choices]  # a str would be parsed as markup
        return Select(options, value=value, id=name, compact=True, allow_blank=False)

    def on_input_changed(self, event: Input.Changed) -> None:
        """Store the text."""
        self._values[_field_name(event.input)] = event.value

    def on_select_changed(self, event: Select.Changed) -> None:
        """Store the choice."""
        self._values[_field_name(event.select)] = str(event.value)

    def on_input_submitted(self) -> None:
        """Submit the form with Enter."""
        self._submit()

    def on_button_pressed(self, event: Button.Pressed) -> None:
        """Submit the form, or leave."""
        if event.button.id == "submit":
            self._submit()
        else:
            self.dismiss(None)

    @work(exclusive=True)
    async def _submit(self) -> None:
        values = dict(self._values)
        key = self._last[1] if self._last is not None and self._last[0] == values else new_key()
        self._show_message(self._localizer("asking"))
        try:
            self.dismiss(await self._send(key))
        except InvalidField as error:
            label = next(field.label for field in self._fields if field.name == error.field)
            self._show_message(f"{label}: {self._localizer.explain(error, now_ms())}", is_error=True)
            self.query_one(f"#field-{error.field}").focus()
        except ClientError as error:
            is_unknown = error.outcome == OUTCOME_UNKNOWN
            self._last = (values, key) if is_unknown else None
            self._show_message(self._localizer.explain(error, now_ms()), is_error=True)


def _field_name(widget: Widget) -> str:
    return (widget.id or "").removeprefix("field-")
