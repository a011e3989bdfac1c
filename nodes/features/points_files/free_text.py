"""Connectors, powers and prices in texts that people wrote: ``CCS (Type 2); CHAdeMO``, ``2 x 22 kW``, ``0,39 €/kWh``."""

import re
import unicodedata
from decimal import Decimal
from functools import lru_cache
from typing import Literal, NamedTuple

from nodes.domain.point import Connector
from nodes.features.points_files.draft import connector_from, exact
from nodes.util.documents import Plain
from nodes.util.documents.problems import found
from nodes.util.documents.tables import DecimalMark, Table, number, simplified

Combo = Literal[Connector.IEC_62196_T1_COMBO, Connector.IEC_62196_T2_COMBO]
"""The connectors that ``CCS`` alone can mean: CCS1 in North America, CCS2 in Europe."""

_SEPARATORS = re.compile(r"[;|+&\n]|(?<![Gg][Bb])/|,| and | e | et | und | y ")  # GB/T is one name
_POWER_SEPARATORS = re.compile(_SEPARATORS.pattern.replace("|,|", r"|,(?!\d)|(?<!\d),|"))  # but not a decimal comma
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
OTHER_SOCKET = re.compile(
    r"schuko|schutzkontakt|haushalt|steckdose|household|domesti|tomada|wall (outlet|socket)|3.pin|nema|\bcee|60309|bs.?1363|typ[eo]? ?[e-gj-n]\b",
    re.IGNORECASE,
)
"""Matches household and industrial sockets, which points can't have."""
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


def power_text_of(connector: Connector | None, connectors: str, powers: str, combo: Combo | None) -> str:
    """Return a connector's part of a list of powers, if there is a list of as many connectors; else all of ``powers``."""
    parts = _SEPARATORS.split(connectors)
    amounts = _POWER_SEPARATORS.split(powers)
    if len(parts) != len(amounts):  # some parts are remarks, such as "with cable"
        parts = [part for part in parts if _connector(part, combo) or OTHER_SOCKET.search(part)]
    listed = [_connector(part, combo) for part in parts]
    if len(listed) != len(amounts) or connector not in listed:
        return powers
    return ";".join(amount.strip() for amount, other in zip(amounts, listed, strict=True) if other is connector)


def _connector(part: str, combo: Combo | None) -> Connector | None:
    # Tesla's plug differs by country, so any connector that is named beside it goes first.
    if (known := connector_from(part)) is not None and simplified(part) != "tesla":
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


_NO_VALUE = frozenset(
    [
        "unknown",
        "na",
        "nan",
        "none",
        "null",
        "nodata",
        "notavailable",
        "notspecified",
        "notprovided",
        "unspecified",
        "undefined",
        "tbd",
        "naoinformado",
        "naoinformada",
        "naodisponivel",
        "seminformacao",
        "desconhecido",
        "desconhecida",
        "nd",
        "unbekannt",
        "keineangabe",
        "ka",
        "inconnu",
        "inconnue",
        "nonrenseigne",
        "desconocido",
        "desconocida",
        "sindatos",
        "sconosciuto",
        "onbekend",
    ]
)
"""What registers write in place of a value, without case, accents, spaces and punctuation."""


def is_no_value(text: str) -> bool:
    """Whether a cell says that its value isn't known: ``unknown``, ``n/a``, ``Não informado``, ``-``."""
    return simplified(text) in _NO_VALUE or re.fullmatch(r"[-?\u2013\u2014]+", text) is not None


_NUMBER = r"(?<![\d.,'])(?:\d+(?:[.,']\d+|[ \u00a0\u202f]\d{3}(?!\d))*|(?<!\w)[.,]\d+)(?![.,']?\d)"
"""Pattern of a whole number in a text, with all its marks and groups of digits: ``.25``, ``7,400``, ``1 000``.

No match begins or ends within a number. ``Rs.15`` has none, because its dot may end an abbreviation or be a decimal point.
"""
_ABBREVIATION_DOT = re.compile(r"(?<=[^\W\d])\.(?=\d+[.,]\d)")
"""Matches the dot of ``kr.2,50``, which can't be the number's decimal mark."""
_MAY_HAVE_THOUSANDS = re.compile(r"[1-9]\d{0,2}[.,]\d{3}")


def _amount_of(digits: str, *, has_thousands: bool) -> Decimal | None:
    """Return the value of a match of ``_NUMBER``, or None.

    ``has_thousands`` says whether the unit makes thousands likely. Otherwise ``1,234`` has decimals, and ``50 150`` may be two
    numbers.
    """
    if re.search(r"\s", digits) and not has_thousands:
        return None
    if _MAY_HAVE_THOUSANDS.fullmatch(digits):
        digits = re.sub("[.,]", "" if has_thousands else ".", digits)
    amount = amount_in(digits)
    return None if amount is None else exact(amount)


_DEGREES = re.compile(r"(?<![\d.])(-?(?:\d*\.)?\d+(?:e-\d+)?)(?!\.?\d)°? ?([NSEW]\b)?")
_UNREAD_HEMISPHERE = re.compile(r"(?<![A-Za-z])[SWO](?![A-Za-z])")
"""Matches a letter that may change a number's sign. O is the west in Portuguese, and the east in German."""


def degrees_in(text: str) -> tuple[float, float] | None:
    """Return the two coordinates of ``48.137, 11.575`` or ``12.9 S 38.5 W``, in their order; None for other texts."""
    plain = text.replace("\u2212", "-").replace("\u2013", "-")
    rest = _DEGREES.sub(" ", plain)
    degrees = [-abs(float(digits)) if side in ("S", "W") else float(digits) for digits, side in _DEGREES.findall(plain)]
    if len(degrees) != 2 or re.search(r"\d", rest) or _UNREAD_HEMISPHERE.search(rest):
        return None
    return degrees[0], degrees[1]


_POWER = re.compile(rf"(?<![a-wyz])({_NUMBER})(\s?)([a-z]*)")
_EXPONENT = re.compile(r"\de[+-]?\d")
_WATTS_IN = {
    "w": 1,
    "watt": 1,
    "watts": 1,
    "kw": 1_000,
    "kva": 1_000,
    "kilowatt": 1_000,
    "kilowatts": 1_000,
    "mw": 10**6,
}
_OTHER_UNITS = ("v", "vac", "vdc", "volt", "volts", "a", "amp", "amps", "hz", "wh", "kwh", "x")
MOST_KW = 1_000
"""Largest number without a unit that is read as kilowatts. Larger numbers are watts.

The fastest chargers for cars have 400 kW, and chargers for lorries 1,000 kW.
"""


def power_in(text: str) -> int | None:
    """Return the highest power in W that a text names, such as ``22 kW`` or ``11;22``.

    Numbers without a unit are kilowatts up to 1,000, and watts above. Returns None if a number has two meanings, or
    an exponent.
    """
    if _EXPONENT.search(text.lower()):
        return None
    powers_w = []
    for digits, space, word in _POWER.findall(text.lower()):
        unit_w = _WATTS_IN.get(word)
        if unit_w is None and word and (not space or word in _OTHER_UNITS):
            continue
        amount = _amount_of(digits, has_thousands=unit_w == 1)
        may_be_megawatt = unit_w == _WATTS_IN["kw"] and re.fullmatch(r"1[.,]\d{3}", digits)
        if amount is None or may_be_megawatt:
            return None
        powers_w.append(round(amount * (unit_w or (1_000 if amount <= MOST_KW else 1))))
    return max(powers_w, default=0) or None


class Price(NamedTuple):
    """A price per kWh."""

    amount: Decimal
    currency: str | None
    """The currency, or None if the text names none."""


_SYMBOLS = {"€": "EUR", "R$": "BRL", "$": "USD", "£": "GBP", "KR": "SEK"}
_CURRENCY = r"(R\$|€|\$|£|(?<![A-Z])(?!PER|PAR|PRO|POR|FOR|THE|TTC|CTS|FEE)[A-Z]{3})"
_CENTS = r"(CT|CTS|CENTS?|C|P|¢)"
_PER_KWH = re.compile(
    rf"{_CURRENCY}? ?({_NUMBER}) ?(?:{_CURRENCY}|{_CENTS})? ?(?:TTC|HT)? ?(?:/|PER|PAR|PRO|POR|LE|JE|A|THE|O)? ?K ?WH\b"
)
_NEGATIVE = re.compile(r"(?<!\w)[-\u2212][.,]?\d")
_FREE = re.compile(
    r"(FREE|GRATUITE?|GR[AÁ]TIS|GRATUIT[AO]|KOSTENLOS|KOSTENFREI|NO$|NO (CHARGE|COST|FEE)S?|0([.,]0+)?)\b(?!.*[1-9])"
)
_PRICED_IN_THOUSANDS = ("ARS", "CLP", "COP", "IDR", "KRW", "PYG", "VND")
"""Currencies in which a kWh may cost ``1.200``."""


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
    upper = _ABBREVIATION_DOT.sub(" ", text.strip().upper())
    if _FREE.match(upper):
        return Price(Decimal(0), None)
    prices = list(_PER_KWH.finditer(upper))
    if len(prices) != 1 or re.search(r"\d", _PER_KWH.sub("", upper)) or _NEGATIVE.search(upper):
        return None
    before, digits, behind, cents = prices[0].groups()
    symbol = before or behind
    amount = _amount_of(digits, has_thousands=symbol in _PRICED_IN_THOUSANDS or behind in _PRICED_IN_THOUSANDS)
    if amount is None or (cents and 0 < amount < 1):  # who writes ".25 cents" mostly means 25
        return None
    return Price(amount / 100 if cents else amount, _SYMBOLS.get(symbol, symbol) if symbol else None)
