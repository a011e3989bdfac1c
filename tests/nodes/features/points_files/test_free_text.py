"""A number in a free text is read whole, or not at all."""

from decimal import Decimal
from random import Random

import pytest

from nodes.features.points_files.free_text import degrees_in, is_no_value, power_in, price_in


def spellings(amount: Decimal) -> list[str]:
    """Return an amount with a point and a comma, with and without its leading zero and groups of thousands."""
    plain = [f"{amount:f}", f"{amount:f}".removeprefix("0"), f"{amount:,f}"]
    return [*plain, *(text.translate(str.maketrans(".,", ",.")) for text in plain)]


def test_a_drawn_price_is_read_in_every_spelling():
    draw = Random(1)
    for _ in range(200):
        amount = Decimal(draw.randint(1, draw.choice((99, 999_999)))) / 100
        amount = amount.quantize(Decimal("0.01"))
        form = draw.choice(("${} per kWh", "£{}/kWh", "{} €/kWh", "R$ {} por kWh", "Charging costs {} EUR / kWh."))
        for text in spellings(amount):
            assert price_in(form.format(text)).amount == amount, form.format(text)


def test_a_drawn_power_is_read_in_every_spelling():
    draw = Random(1)
    for _ in range(200):
        power_w = 100 * draw.randint(5, 4_000)
        form = draw.choice(("{}", "2 x {}", "2x{}", "400 V, 32 A, {}", "CCS2 {}", "J1772: {}"))
        kilowatts = (f"{text} kW" for text in spellings(Decimal(power_w) / 1_000))
        for text in (*kilowatts, *(f"{text}W" for text in spellings(Decimal(power_w)))):
            assert power_in(form.format(text)) == power_w, form.format(text)


@pytest.mark.parametrize(
    ("text", "price"),
    [
        ("£.5/kWh", (Decimal("0.5"), "GBP")),
        ("kr.2,50/kWh", (Decimal("2.5"), None)),
        ("1.099 BRL/kWh", (Decimal("1.099"), "BRL")),
        ("1.200 COP/kWh", (1_200, "COP")),
        ("39 cts/kWh", (Decimal("0.39"), None)),
        ("25¢/kWh", (Decimal("0.25"), None)),
        ("Charging 0.39/kWh", (Decimal("0.39"), None)),
        ("No fee", (0, None)),
        *(
            (text, None)
            for text in (
                "Rs.15/kWh",
                "Type 2 250 HUF/kWh",
                "-0,05 €/kWh",
                ".25 cents per kWh",
                "1.2.3 €/kWh",
                "No information",
            )
        ),
    ],
)
def test_a_price_with_two_meanings_is_not_read(text, price):
    assert price_in(text) == price


@pytest.mark.parametrize(
    ("text", "power_w"),
    [
        ("1.5 MW", 1_500_000),
        ("7.4kVA", 7_400),
        ("3,680 kW", 3_680),
        ("7 400 W", 7_400),
        ("50 150 kW", None),
        ("1,200 kW", None),
        ("11,22,43", None),
        ("230 V", None),
    ],
)
def test_a_power_has_its_own_unit(text, power_w):
    assert power_in(text) == power_w


@pytest.mark.parametrize(
    ("text", "degrees"),
    [
        ("(48.137, .575)", (48.137, 0.575)),
        ("\u221212.9, \u221238.5", (-12.9, -38.5)),
        ("12.9° S, 38.5° W", (-12.9, -38.5)),
        ("[-1e-05, 51.5]", (-0.00001, 51.5)),
        *((text, None) for text in ("S 12.9 W 38.5", "12.9 S 38.5 O", "48,137; 11,575", "48.1.2, 11")),
    ],
)
def test_coordinates_keep_their_signs(text, degrees):
    assert degrees_in(text) == degrees


def test_a_currencys_sign_and_a_number_are_values():
    assert not any(map(is_no_value, ("€", "R$", "0", "-1", "")))
