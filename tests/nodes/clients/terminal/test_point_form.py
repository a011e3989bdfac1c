"""Input of the forms for points."""

import pytest

from nodes.clients.operator_api import NewPoint, PointChange
from nodes.clients.output import Localizer
from nodes.clients.terminal.forms import InvalidField
from nodes.clients.terminal.point_form import (
    change_fields,
    change_from,
    empty_values,
    new_fields,
    new_point,
    slug_of,
    values_of,
)
from nodes.domain.point import TERMS_RANGES, Terms
from tests.nodes.clients.terminal.examples import point

PT = Localizer("pt")
NAMED = {"name": " Porto 1 ", "node": "server2", "id": "porto-1", "currency": "BRL"}
TERMS = {name: getattr(Terms(), name) for name in TERMS_RANGES}


def test_a_new_point_is_read_from_the_forms_texts() -> None:
    """The position may be left out. Numbers are written as in the user's language."""
    more = {"lat": "-8,06", "lon": "-34.87", "address": "Cais", "kw": "7,4", "price_per_kwh": "2,35"}
    more |= {"time_zone": "America/Recife"}
    assert new_point(empty_values(PT) | NAMED) == NewPoint(
        "server2.porto-1", "Porto 1", 22_000, 189, "BRL", "IEC_62196_T2"
    )
    assert new_point(empty_values(PT) | NAMED | more) == NewPoint(
        "server2.porto-1",
        "Porto 1",
        7_400,
        235,
        "BRL",
        "IEC_62196_T2",
        -8.06,
        -34.87,
        "Cais",
        time_zone="America/Recife",
    )


@pytest.mark.parametrize(
    ("field", "text"),
    [
        ("name", " "),
        ("id", "Porto 1"),
        ("lat", "91"),
        ("lon", "x"),
        ("kw", "0"),
        ("price_per_kwh", "1,895"),
        ("currency", "R$"),
    ],
)
def test_an_invalid_field_is_named(field: str, text: str) -> None:
    """The form moves the cursor there."""
    with pytest.raises(InvalidField) as raised:
        new_point(empty_values(PT) | NAMED | {field: text})
    assert raised.value.field == field


def test_each_field_has_an_initial_value() -> None:
    there = point(terms=TERMS)
    assert {field.name for field in new_fields(["server1"], PT)} == set(empty_values(PT))
    assert [field.name for field in change_fields(there, PT)] == list(values_of(there, PT))
    assert set(TERMS_RANGES) - set(values_of(there, PT)) == {"max_reservations"}, "the form has all durations"


def test_only_changed_values_are_sent() -> None:
    """Terms that this client does not know are left as they are."""
    there = point(terms=TERMS | {"patience_s": 7})
    values = values_of(there, PT)
    assert change_from(there, values).is_empty
    strange = point(terms=TERMS, name=" Cais\x1b ")
    assert change_from(strange, values_of(strange, PT)).is_empty
    typed = values | {"price_per_kwh": "2", "no_show_s": "600s", "cancel_until_s": "1h30m"}
    assert change_from(there, typed) == PointChange(
        price_per_kwh_minor=200, terms={"no_show_s": 600, "cancel_until_s": 5_400}
    )
    elsewhere = point(terms=TERMS, time_zone="America/Manaus")
    assert change_from(elsewhere, values_of(elsewhere, PT)).is_empty
    assert change_from(elsewhere, values | {"time_zone": "America/Bahia"}).body()["time_zone"] == "America/Bahia"
    body = change_from(there, values | {"name": "Cais"}).body()
    assert {name: value for name, value in body.items() if value is not None} == {"name": "Cais"}


def test_ids_are_derived_from_names() -> None:
    """By the same rules as in the web client."""
    assert slug_of("Praça da Sé 1") == "praca-da-se-1"
    assert slug_of("  ÁÉ -- ñ!") == "ae-n"
    assert slug_of("x" * 63 + " y") == "x" * 63
