"""Parsers for prices, power, coordinates and the stops of a trip."""

import pytest

from nodes.clients.errors import BadInput
from nodes.clients.input import (
    parse_currency,
    parse_degrees,
    parse_position,
    parse_power,
    parse_price,
    parse_stop,
    parse_stops,
    parse_thousandths,
    price_text,
)
from nodes.clients.output import Localizer
from tests.nodes.clients.times import NOON, ms


@pytest.mark.parametrize(
    ("text", "currency", "minor"),
    [("1.89", "BRL", 189), (" 1,89 ", "EUR", 189), ("0", "BRL", 0), ("150", "JPY", 150), ("0.089", "KWD", 89)],
)
def test_prices_have_the_decimals_of_their_currency(text: str, currency: str, minor: int) -> None:
    """The result is exact: 1.89 in floating point is less than 189 cents."""
    assert parse_price(text, currency) == minor
    assert parse_price(price_text(minor, currency, ","), currency) == minor


@pytest.mark.parametrize("text", ["", "1.895", "1.500", "1.890", "-1", "1e9", "1.234,5", "x", "٣", "9999999999"])
def test_invalid_prices_are_rejected_and_not_rounded(text: str) -> None:
    with pytest.raises(BadInput):
        parse_price(text, "BRL")


def test_power_has_at_most_two_decimals() -> None:
    """With three, 1.000 could mean 1000."""
    assert [parse_power(text) for text in ("22", "7.4", "7,4", "0.01")] == [22_000, 7_400, 7_400, 10]
    for text in ("0", "0.00", "1.000", "7.4005", "", "-3", "22 kW"):
        with pytest.raises(BadInput):
            parse_power(text)


def test_energy_is_read_with_a_comma_or_a_point() -> None:
    """Programs pass numbers, and watt-hours as thousandths."""
    assert [parse_thousandths(text) for text in ("0,05", "0.05", "7", "1,234", "1.234", ".5", "1e-3", 7.25)] == [
        50, 50, 7_000, 1_234, 1_234, 500, 1, 7_250
    ]  # fmt: skip
    for text in ("-1", "", "nan", "inf", "1.234,5", "7 kWh"):
        with pytest.raises(BadInput, match="without separators between thousands"):
            parse_thousandths(text)


def test_an_amount_that_may_have_thousands_is_explained() -> None:
    with pytest.raises(BadInput) as caught:
        parse_price("1.234", "BRL")
    assert Localizer("pt").explain(caught.value, NOON) == (
        "“1.234” tem casas decimais demais: no máximo 2. Não use separador de milhares"
    )
    with pytest.raises(BadInput) as caught:
        parse_price("R$ 2", "BRL")
    assert "como 1,89, sem separador" in Localizer("pt").explain(caught.value, NOON)


@pytest.mark.parametrize("text", ["-8.06,-34.87", "-8,06,-34,87", "-8,06; -34,87", "-8.06 -34.87"])
def test_positions_may_have_decimal_commas(text: str) -> None:
    assert parse_position(text) == (-8.06, -34.87)


@pytest.mark.parametrize("text", ["8,34,87", "8", "", "a,b", "91,0", "8.06,34.87,1"])
def test_unclear_positions_are_rejected(text: str) -> None:
    """8,34,87 may be 8.34 and 87, or 8 and 34.87."""
    with pytest.raises(BadInput):
        parse_position(text)


def test_degrees_and_currencies_are_checked() -> None:
    assert parse_degrees("-8.063", 90) == -8.063
    assert parse_currency(" brl ") == "BRL"
    for text in ("91", "-90.1", "north", "", "1e1"):
        with pytest.raises(BadInput):
            parse_degrees(text, 90)
    for text in ("R$", "REAL", ""):
        with pytest.raises(BadInput):
            parse_currency(text)


def test_a_stop_has_a_place_a_time_and_a_duration() -> None:
    """The place is a point, several points, or a position."""
    stop = parse_stop("server1.a@18:00/30m", NOON)
    assert (stop.start_ms, stop.end_ms, stop.points) == (
        ms("2026-11-26T18:00:00"),
        ms("2026-11-26T18:30:00"),
        ("server1.a",),
    )
    assert parse_stop("server1.a,server2.b@now/1h", NOON).body()["any_of"] == ["server1.a", "server2.b"]
    near = parse_stop("near:-8.06,-34.87:2.5km@+1h/1h", NOON).body()["near"]
    assert near == {"lat": -8.06, "lon": -34.87, "radius_m": 2500.0, "min_power_w": 1}


def test_times_of_later_stops_follow_the_previous_stop() -> None:
    """A trip may go past midnight."""
    stops = parse_stops(["server1.a@23:30/45m", "server1.b@01:00/30m"], NOON)
    assert stops[1].start_ms == ms("2026-11-27T01:00:00")
    assert parse_stops(["server1.a@13:00/1h", "server1.b@+1h/30m"], NOON)[1].start_ms == ms("2026-11-26T15:00:00")


def test_a_stop_does_not_overlap_one_that_ends_within_the_same_minute() -> None:
    """People see that end, 12:30:40, as 12:30."""
    first, second = parse_stops(["server1.a@now/30m", "server1.b@12:30/30m"], NOON + 40_000)
    assert second.start_ms == first.end_ms
    assert second.end_ms - second.start_ms == 1_800_000


@pytest.mark.parametrize(
    "text", ["", "server1.a", "server1.a@18:00", "a@18:00/30m", "server1.a,@18:00/30m", "near:1@18:00/30m", "@/"]
)
def test_invalid_stops_are_rejected(text: str) -> None:
    with pytest.raises(BadInput):
        parse_stop(text, NOON)
