"""Forms of the operator's pane: the fields, and the conversion of the input to a new point or to changes."""

import re
import unicodedata
from collections.abc import Callable, Sequence

from textual.widgets import Input

from nodes.clients.errors import BadInput
from nodes.clients.input import parse_currency, parse_degrees, parse_power, parse_price, price_text
from nodes.clients.objects import Point
from nodes.clients.operator_api import NewPoint, PointChange
from nodes.clients.output import CONNECTORS, Localizer, plain
from nodes.clients.terminal.forms import Field, FormScreen, InvalidField, Values
from nodes.clients.texts import find_text
from nodes.clients.times import duration_text, parse_duration_s
from nodes.domain.amounts import NO_CURRENCY
from nodes.domain.ids import is_point_id

_SLUG_CHARS_MAX = 64
_NEW_POINT_FIELDS = (
    "name",
    "node",
    "id",
    "address",
    "lat",
    "lon",
    "time_zone",
    "kw",
    "connector",
    "price_per_kwh",
    "currency",
)


# A new point


class NewPointScreen(FormScreen[Point]):
    """The form for a new point. The id is derived from the name until the user types another id."""

    def on_input_changed(self, event: Input.Changed) -> None:
        """Store the text, and update the id if the id is still derived from the previous name."""
        identifier = self.query_one("#field-id", Input)
        is_derived = identifier.value == slug_of(self._values["name"])
        super().on_input_changed(event)
        if event.input.id == "field-name" and is_derived:
            identifier.value = slug_of(event.value)


def new_fields(nodes: Sequence[str], localizer: Localizer) -> list[Field]:
    """Return the fields for a new point on one of ``nodes``."""
    connectors = [(connector, localizer.connector(connector)) for connector in CONNECTORS]
    choices = {"node": [(node, node) for node in nodes], "connector": connectors}
    return [Field(name, localizer(name), choices.get(name, [])) for name in _NEW_POINT_FIELDS]


def empty_values(localizer: Localizer) -> Values:
    """Return the initial texts for a new point."""
    defaults = {"kw": "22", "connector": "IEC_62196_T2"}
    price = price_text(189, NO_CURRENCY, localizer.separator)
    return dict.fromkeys(_NEW_POINT_FIELDS, "") | defaults | {"price_per_kwh": price}


def new_point(values: Values) -> NewPoint:
    """Return the point that the texts describe. Raises ``InvalidField``."""
    currency = _parse(values, "currency", parse_currency)
    point_id = f"{values['node'].strip()}.{values['id'].strip()}"
    if not is_point_id(point_id):
        raise InvalidField("id")
    return NewPoint(
        point_id,
        _parse(values, "name", _parse_name),
        _parse(values, "kw", parse_power),
        _parse(values, "price_per_kwh", lambda text: parse_price(text, currency)),
        currency,
        values["connector"],
        _parse(values, "lat", lambda text: parse_degrees(text, 90)) if values["lat"].strip() else None,
        _parse(values, "lon", lambda text: parse_degrees(text, 180)) if values["lon"].strip() else None,
        values["address"].strip() or None,
        time_zone=values.get("time_zone", "").strip() or None,
    )


def slug_of(name: str) -> str:
    """Derive an id from a name, as the web client does: Praça da Sé 1 -> praca-da-se-1."""
    letters = "".join(char for char in unicodedata.normalize("NFD", name.lower()) if not unicodedata.combining(char))
    return re.sub(r"[^a-z0-9]+", "-", letters)[:_SLUG_CHARS_MAX].strip("-")


# Changes of a point


def change_fields(point: Point, localizer: Localizer) -> list[Field]:
    """Return the fields of a point that can be changed."""
    price = f"{localizer('price_per_kwh')}, {point.currency}"
    terms = [Field(term, localizer(f"length.{term}")) for term in point.terms if _has_label(term)]
    time_zone = Field("time_zone", localizer("time_zone"))
    return [Field("name", localizer("name")), Field("price_per_kwh", price), time_zone, *terms]


def values_of(point: Point, localizer: Localizer) -> Values:
    """Return a point's present values as texts."""
    price = price_text(point.price_per_kwh_minor, point.currency, localizer.separator)
    return {"name": _shown_name(point), "price_per_kwh": price, "time_zone": plain(point.time_zone or "")} | {
        term: duration_text(seconds) for term, seconds in point.terms.items() if _has_label(term)
    }


def change_from(point: Point, values: Values) -> PointChange:
    """Return the values that differ from the point's. Raises ``InvalidField``.

    Unchanged values are not sent, so that another operator's concurrent changes are kept.
    """
    name = _parse(values, "name", _parse_name)
    price = _parse(values, "price_per_kwh", lambda text: parse_price(text, point.currency))
    terms = {term: _parse(values, term, parse_duration_s) for term in point.terms if _has_label(term)}
    return PointChange(
        None if name == _shown_name(point) else name,
        None if price == point.price_per_kwh_minor else price,
        terms={term: seconds for term, seconds in terms.items() if seconds != point.terms[term]},
        time_zone=None if (zone := values.get("time_zone", "").strip()) in ("", point.time_zone) else zone,
    )


def _parse[T](values: Values, name: str, parse: Callable[[str], T]) -> T:
    try:
        return parse(values[name])
    except BadInput as error:
        raise InvalidField(name, error) from None


def _parse_name(text: str) -> str:
    if not text.strip():
        raise BadInput("bad.name")
    return text.strip()


def _shown_name(point: Point) -> str:
    """Return a point's name as shown in a text field, without unprintable characters."""
    return plain(point.name).strip()


def _has_label(term: str) -> bool:
    """Whether this client knows a term. Newer nodes may have other terms, which are left unchanged."""
    return find_text(f"length.{term}") is not None
