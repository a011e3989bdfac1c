"""Connectors, powers and prices in texts that people wrote: ``CCS (Type 2); CHAdeMO``, ``2 x 22 kW``, ``0,39 €/kWh``."""

import re
import unicodedata
from decimal import Decimal
from functools import lru_cache
from typing import Literal, NamedTuple, TypeAlias

from nodes.documents import Plain
from nodes.documents.problems import found
from nodes.documents.tables import DecimalMark, Table, number
from nodes.domain.point import Connector
from nodes.points.draft import connector_from

Combo: TypeAlias = Literal[Connector.IEC_62196_T1_COMBO, Connector.IEC_62196_T2_COMBO]
"""The connectors that ``CCS`` alone can mean: CCS1 in North America, CCS2 in Europe."""

_SEPARATORS = re.compile(r"[;|/+&\n]|,| and | e | et | und | y ")
_PATTERNS = (
    (re.compile(r"(combo|ccs).*\b(type|typ|tipo)? ?1\b|j1772 ?combo|\bsae combo|\b(type|typ|tipo) ?1.*(combo|ccs)"), Connector.IEC_62196_T1_COMBO),
    (re.compile(r"(combo|ccs).*2\b|\b(type|typ|tipo) ?2.*(combo|ccs)"), Connector.IEC_62196_T2_COMBO),
    (re.compile(r"combo|ccs"), None),
    (re.compile(r"cha ?de ?mo"), Connector.CHADEMO),
    (re.compile(r"\b(type|typ|tipo|t) ?2\b|mennekes"), Connector.IEC_62196_T2),
    (re.compile(r"\b(type|typ|tipo|t) ?1\b|j ?-?1772"), Connector.IEC_62196_T1),
    (re.compile(r"nacs|j ?-?3400"), Connector.SAE_J3400),
    (re.compile(r"gb.?t.*\bdc\b"), Connector.GBT_DC),
    (re.compile(r"gb.?t.*\bac\b"), Connector.GBT_AC),
)  # fmt: skip
FASTEST_FIRST = (
    Connector.MCS,
    Connector.IEC_62196_T2_COMBO,
    Connector.IEC_62196_T1_COMBO,
    Connector.SAE_J3400,
    Connector.CHADEMO,
    Connector.GBT_DC,
    Connector.IEC_62196_T2,
    Connector.GBT_AC,
    Connector.IEC_62196_T1,
)


def combo_at(lat: float, lon: float) -> Combo:
    """Return what ``CCS`` means at a place: CCS1 in North America and Korea, else CCS2."""
    is_north_american = lat > 14 and -170 < lon < -50
    is_korean = 33 < lat < 39 and 124 < lon < 129.5
    return Connector.IEC_62196_T1_COMBO if is_north_american or is_korean else Connector.IEC_62196_T2_COMBO


@lru_cache(maxsize=1_000)
def connectors_in(text: str, combo: Combo | None = None) -> tuple[Connector, ...]:
    """Return the connectors that a text names, fastest first. ``combo`` is what ``CCS`` alone means, if known."""
    whole = connector_from(text)
    named = {whole} if whole is not None else {_connector(part, combo) for part in _SEPARATORS.split(text)}
    return tuple(sorted((connector for connector in named if connector is not None), key=FASTEST_FIRST.index))


def _connector(part: str, combo: Combo | None) -> Connector | None:
    if (known := connector_from(part)) is not None:
        return known
    text = part.lower().replace("-", " ").replace("_", " ")
    for pattern, connector in _PATTERNS:
        if pattern.search(text):
            return connector or combo
    return None


_TOO_MUCH = 1e12
"""Upper bound for amounts, larger than any valid amount in a points file."""


def amount_in(value: Plain, decimal: DecimalMark | None = None) -> float | None:
    """Return the number that a value is or holds as text; None for other texts.

    Texts may have the minus sign and digits of a text processor.
    """
    if isinstance(value, str):
        try:
            return read_amount(value, decimal)
        except ValueError:
            return None
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        return None
    return value if abs(value) < _TOO_MUCH else None


def read_amount(text: str, decimal: DecimalMark | None = None) -> float:
    """Return the number that a text holds. Raises ``ValueError`` for other texts."""
    plain = unicodedata.normalize("NFKC", text).replace("\u2212", "-").replace("\u2013", "-").strip(" °")
    amount = number(plain, decimal)
    if not abs(amount) < _TOO_MUCH:
        raise ValueError(f"expected a smaller number, found {found(text)}")
    return amount


def degrees_mark(table: Table, index: int) -> DecimalMark:
    """Return the decimal mark of a column of degrees, where a comma can't separate thousands: ``48,137``."""
    return "," if any("," in cell for cell in table.column(index)) else "."


def without_fraction(text: str) -> str:
    """Return a whole number, such as an id or a postal code, without the ``.0`` that data frames add."""
    return text.removesuffix(".0") if text.removesuffix(".0").isdecimal() else text


_POWER = re.compile(r"(\d{1,9}(?:[.,]\d{1,9})?) ?(kw|w)?\b", re.IGNORECASE)
MOST_KW = 1_000
"""Largest number without a unit that is read as kilowatts. Larger numbers are watts.

The fastest chargers for cars have 400 kW, and chargers for lorries 1,000 kW.
"""


def power_in(text: str) -> int | None:
    """Return the highest power in W that a text names, such as ``22 kW`` or ``11;22``.

    Numbers without a unit are kilowatts up to 1,000, and watts above.
    """
    powers = []
    for amount, unit in _POWER.findall(text):
        power = Decimal(amount.replace(",", "."))
        is_kw = unit.lower() == "kw" or (not unit and power <= MOST_KW)
        powers.append(round(power * 1000) if is_kw else round(power))
    return max(powers, default=0) or None


class Price(NamedTuple):
    """A price per kWh."""

    amount: Decimal
    currency: str | None
    """The currency, or None if the text names none."""


_SYMBOLS = {"€": "EUR", "R$": "BRL", "$": "USD", "£": "GBP", "KR": "SEK"}
_CURRENCY = r"(R\$|€|\$|£|(?!PER|PAR|PRO|POR|FOR|THE|TTC)[A-Z]{3})"
_CENTS = r"(CT|CTS|CENTS?|C|P)"
_PER_KWH = re.compile(
    rf"{_CURRENCY}? ?(\d{{1,9}}(?:[.,]\d{{1,9}})?) ?(?:{_CURRENCY}|{_CENTS})? ?(?:TTC|HT)? ?(?:/|PER|PAR|PRO|POR|LE|JE|A|THE|O)? ?K ?WH\b"
)
_FREE = re.compile(r"(FREE|GRATUITE?|GR[AÁ]TIS|GRATUIT[AO]|KOSTENLOS|KOSTENFREI|NO|0([.,]0+)?)\b(?!.*[1-9])")


_DOLLARS = ("USD", "CAD", "AUD", "NZD", "SGD", "HKD", "TWD", "MXN", "ARS", "CLP", "COP", "UYU", "DOP", "BRL")
"""Currencies that are written with ``$``."""
_BEFORE_DOLLAR = {
    "US": "USD", "C": "CAD", "CA": "CAD", "CAN": "CAD", "A": "AUD", "AU": "AUD", "NZ": "NZD", "S": "SGD", "HK": "HKD",
    "NT": "TWD", "MX": "MXN", "MEX": "MXN",
}  # fmt: skip


def dollar_in(text: str) -> str | None:
    """Return the currency that ``$`` means in a text, by letters before it (``CA$``) or a code (``$0.39 CAD``); else None."""
    words = re.findall(r"([A-Z]+)(\$?)", text.upper())
    named = (_BEFORE_DOLLAR.get(word, word) if sign else word for word, sign in words)
    return next((code for code in named if code in _DOLLARS), None)


def price_in(text: str) -> Price | None:
    """Return the price per kWh that a text names: ``0,39 €/kWh``, ``$0.45 per kWh``, ``free``.

    Returns None if the text names no price per kWh, or also names other charges, because a partial price would mislead.
    """
    upper = text.strip().upper()
    if _FREE.match(upper):
        return Price(Decimal(0), None)
    prices = list(_PER_KWH.finditer(upper))
    if len(prices) != 1 or re.search(r"\d", upper[: prices[0].start()] + upper[prices[0].end() :]):
        return None
    before, digits, behind, cents = prices[0].groups()
    symbol = before or behind
    amount = Decimal(digits.replace(",", "."))
    return Price(amount / 100 if cents else amount, _SYMBOLS.get(symbol, symbol) if symbol else None)
