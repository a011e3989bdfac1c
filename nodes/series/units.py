"""The unit of a column, from what the file and its layout say. The size of the numbers never decides it."""

import re
from collections.abc import Sequence
from typing import NamedTuple

from nodes.documents.columns import CURRENCY_SYMBOLS
from nodes.documents.problems import found
from nodes.documents.tables import Row, Table, simplified
from nodes.series.layouts import Layout

_CENTS = re.compile(r"(?<![a-z])(ct|cts|c|cents?|centavos?|p|pence|[øö]re|rp)(?![a-z])|¢", re.IGNORECASE)
_CURRENCY = re.compile(r"(?<![A-Z])(EUR|USD|BRL|GBP|CHF|SEK|NOK|DKK|PLN|CZK|CAD|AUD)(?![A-Z])|R\$|€|£")
_PLAIN_PRICE = re.compile(r"(energy)?price|preis|preco|prix|prijs|precio|pris")
"""The column of Recarga's own format, which is per kWh."""
_WATTS = re.compile(r"(?:(?<![a-z])|(?<=power))([km]?)w(?:att)?s?(h?)(?![a-z])|(k)w(h?)$")
_REGISTER = re.compile(r"zahlerstand|reading|register|cumul")


class Unit(NamedTuple):
    """How a column's numbers become prices per kWh, or watts."""

    factor: float
    text: str = ""
    """All that names it; empty for a price of Recarga's own format."""
    currency: str | None = None
    is_energy: bool = False
    """Whether the product is watt-hours in an interval."""


def unit_text(table: Table, rows: Sequence[Row], column: int, below_header: Row | None) -> str:
    """Return a column's name, with what a row of units and the columns ``unit`` and ``currency`` say."""
    parts = [table.header[column], "" if below_header is None else below_header.cells[column]]
    for at in (table.find("unit", "einheit", "unidade"), table.find("currency")):
        texts = [] if at is None else list(dict.fromkeys(row.cells[at] for row in rows if row.cells[at]))
        if len(texts) > 1:
            raise table.error(
                table.header_line, at, f"expected one unit, found {found(texts[0])} and {found(texts[1])}"
            )
        parts += texts
    return " ".join(filter(None, parts))


def price_unit(table: Table, column: int, text: str, layout: Layout, *, is_plain: bool = False) -> Unit:
    """Return the unit of a price. ``is_plain``: without one it is per kWh, whatever its name. Raises ``DocumentError``."""
    if not re.search("[km]wh", text.lower()):
        text = f"{text} {layout.unit}".strip()
    named = _CURRENCY.search(re.sub(r"(?<=[a-z])(?=[A-Z]{3})", " ", text).upper())
    currency = CURRENCY_SYMBOLS.get(named[0], named[0]) if named else None
    if re.search("[km]wh", text.lower()) or _CENTS.search(text):
        return Unit(1 / (1000 if "mwh" in text.lower() else 1) / (100 if _CENTS.search(text) else 1), text, currency)
    if is_plain or _PLAIN_PRICE.fullmatch(simplified(table.header[column])):
        return Unit(1, "", currency)
    message = "is it per kWh or per MWh? Name the column with its unit, such as EUR/kWh, EUR/MWh or ct/kWh"
    raise table.error(table.header_line, column, message)


def power_unit(table: Table, column: int, text: str, layout: Layout) -> Unit:
    """Return the unit of a power, or of the energy in each interval. Raises ``DocumentError``."""
    if _REGISTER.search(simplified(table.header[column])):
        message = "expected the energy of each interval, found a meter's running total; export the consumption instead"
        raise table.error(table.header_line, column, message)
    named = _WATTS.search(text.lower()) or _WATTS.search(layout.unit.lower())
    if named is None:
        message = "is it power or energy? Name the column with its unit, such as power_kw, power_w or kWh"
        raise table.error(table.header_line, column, message)
    return Unit({"k": 1e3, "m": 1e6}.get(named[1] or named[3], 1), text, is_energy=bool(named[2] or named[4]))
