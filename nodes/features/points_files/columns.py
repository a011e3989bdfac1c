"""Recognises the columns of an operator's own table of points by their usual names, with unit and currency."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from nodes.features.points_files.free_text import (
    OTHER_SOCKET,
    Price,
    amount_in,
    combo_at,
    connectors_in,
    is_no_value,
    power_in,
    price_in,
)
from nodes.util.documents.columns import CURRENCY_SYMBOLS, ColumnRule, named_column
from nodes.util.documents.problems import found
from nodes.util.documents.tables import Table, simplified
from nodes.util.names import folded
from nodes.util.time_zones import is_time_zone

POWER_UNITS = {"kw": 1000, "kilowatt": 1000, "kilowatts": 1000, "w": 1, "watt": 1, "watts": 1}
SYMBOLS = CURRENCY_SYMBOLS

_CODES = "AUD BRL CAD CHF CLP CNY COP CZK DKK EUR GBP HUF INR JPY MXN NOK NZD PLN RON SEK TRY USD ZAR"
_CENTS = "cent cents ct cts centavos minor pence"
_STATION = (
    "charger chargers charge point charging station evse site asset ocpp location ponto estacao instalacion "
    "ladepunkt ladestation ladesaule installation de da do du la le of der cp"
)
_STORE = "store shop loja filiale markt magasin tienda negozio branch"
_PLACE = "gps geo deg degree degrees wgs wgs84 84 decimal grad"
_PLUG = (
    "connector connectors plug plugs socket sockets stecker steckertyp steckertypen anschluss anschlusstyp conector "
    "conectores plugue tomada prise connecteur connettore"
)
_TYPE = "type types typ tipo standard de format s"
_POWER = "power leistung ladeleistung nennleistung potencia puissance potenza speed"
_STRENGTH = (
    "max maximum maxima maximale rated rating rate nominal nominale output charging charge charger capacity in em "
    "en per point connector"
)
_MONEY = (
    f"r incl inkl vat mwst ttc ht iva energy unit per por pro par je le do du in of strom {_CENTS} {_CODES.lower()}"
)
_PRICE = "price preis strompreis prix preco precio prezzo tariff tarif tarifa cost rate"
_THINGS = "chargers points ports plugs sockets connectors ladepunkte pontos charging"
_LON = "lon lng long longitude longitud longitudine langengrad laengengrad lange x"
_RULES = (
    ("latitude", ColumnRule("lat latitude latitud latitudine breitengrad breite y", _PLACE)),
    ("longitude", ColumnRule(_LON, _PLACE)),
    ("coordinates", ColumnRule("lat latitude latlon latlng latlong", f"{_PLACE} point 2d", needs=_LON)),
    ("coordinates", ColumnRule("coordinates coords coordenadas koordinaten coordonnees coordinate latlon latlng latlong geopoint gps", f"{_PLACE} point 2d lat lon")),
    ("power", ColumnRule(" ".join(POWER_UNITS), f"{_POWER} {_STRENGTH}")),
    ("power", ColumnRule(_POWER, _STRENGTH)),
    ("price", ColumnRule("kwh", _MONEY, needs=f"{_PRICE} {_CENTS} {_CODES.lower()}")),
    ("price", ColumnRule(_PRICE, _MONEY)),
    ("currency", ColumnRule("currency wahrung waehrung moeda devise monnaie moneda valuta")),
    ("time_zone", ColumnRule("timezone tz zeitzone")),
    ("time_zone", ColumnRule("zone horario", "time fuso")),
    ("quantity", ColumnRule("quantity qty count quantidade quantite cantidad anzahl ports ladepunkte", f"{_THINGS} number num no nr of de")),
    ("quantity", ColumnRule("number num no nr", "of", needs=_THINGS)),
    ("connector", ColumnRule(_PLUG, _TYPE)),
    ("connector", ColumnRule(_TYPE, "charger")),
    ("id", ColumnRule("id uid cpid identifier identifiant", _STATION)),
    ("id", ColumnRule("number no nr code codigo serial ref", _STATION)),
    ("name", ColumnRule("name nome nom nombre title bezeichnung standortname label", f"{_STATION} {_STORE}")),
    ("name", ColumnRule("station site location local standort charger ladestation ladepunkt description", _STATION)),
    ("name", ColumnRule(f"{_STORE} storename shopname filialname marktname", _STATION)),
    ("address", ColumnRule("address adresse anschrift endereco direccion indirizzo", f"{_STATION} {_STORE} full street completo")),
    ("address", ColumnRule("street strasse")),
)  # fmt: skip
"""Rules for matching column names to fields, in the order of trial. A column name with a unit is preferred."""
_FIELDS = {"power_kw": "power", "power_w": "power", "price_per_kwh": "price", "price_per_kwh_minor": "price"}
"""The field of each key of ``columns`` whose name includes a unit."""
_ALTERNATIVES = {
    "id": {"name"},
    "name": {"id"},
    "latitude": {"coordinates"},
    "longitude": {"coordinates"},
    "coordinates": {"latitude", "longitude"},
}
"""The fields that need a column, each with the fields that can replace it."""


@dataclass(frozen=True, slots=True)
class Column:
    """A column that a field is read from."""

    index: int
    unit_w: int | None = None
    """Watts per unit of a power column, if the column's name or the user gives the unit."""
    currency: str | None = None
    """The currency mentioned in a price column's name."""
    is_minor: bool = False
    """Whether a price column is in cents."""
    is_guessed: bool = False
    """Whether the column was recognised by its name, rather than named by the user."""


def columns_of(table: Table, given: Mapping[str, str | None], notes: list[str] | None = None) -> dict[str, Column]:
    """Return the column of each field: the column that the user named, or else the first with a usual name.

    A field that is given as None gets no column. A guessed column of an optional field is ignored if it has values
    and none is usable; ``notes`` gets a note about each such column. Raises ``DocumentError`` if a given column
    doesn't exist.
    """
    columns: dict[str, Column] = {}
    for option, name in given.items():
        if name is not None:
            index = named_column(table, name, f"columns.{option}")
            unit_w = {"power_kw": 1000, "power_w": 1}.get(option)
            is_minor = option.endswith("_minor")
            columns[_FIELDS.get(option, option)] = Column(index, unit_w, _currency(table.header[index]), is_minor)
    given_fields = {_FIELDS.get(option, option) for option in given}
    available = (fields_of(table.header) - given_fields) | columns.keys()
    taken = {column.index for column in columns.values()}
    for field, rule in _RULES:
        for index in rule.fitting(table.header):
            if index in taken or field in columns or field in given_fields:
                continue
            taken.add(index)
            header = table.header[index]
            example = None if is_required(field, available) else _unusable_example(field, table.column(index))
            if example is None:
                columns[field] = _column(index, header, rule)
            elif notes is not None:
                notes.append(
                    f"the column {found(header)} is ignored, because none of its cells, such as {found(example)}, "
                    f"can be used for {option_of(field)}"
                )
    return {field: columns[field] for field in sorted(columns, key=lambda field: columns[field].index)}


def is_required(field: str, available: Iterable[str]) -> bool:
    """Whether a field needs a column, because neither a default nor the ``available`` fields can replace it."""
    return field in _ALTERNATIVES and not _ALTERNATIVES[field].issubset(available)


def option_of(field: str) -> str:
    """Return the key of ``columns`` that stands for a field."""
    return next((option for option in _FIELDS if _FIELDS[option] == field), field)


def _unusable_example(field: str, cells: Iterable[str]) -> str | None:
    """Return the first value of a column in which no value is usable for a field; None for other columns."""
    example = None
    for text in cells:
        if not is_no_value(text):
            if _is_usable(field, text):
                return None
            example = example or text
    return example


def _is_usable(field: str, text: str) -> bool:
    """Whether a cell holds a field's kind of value.

    A number with a doubtful unit or decimal mark counts as usable, so that the row's error says how to correct it.
    """
    digits = text.lower().removesuffix("kw") if field == "power" else text
    amounts = [amount for amount in (amount_in(digits, "."), amount_in(digits, ",")) if amount is not None]
    match field:
        case "id":
            return re.search("[a-z0-9]", folded(text)) is not None
        case "latitude" | "longitude":
            return any(abs(amount) <= 180 for amount in amounts)
        case "connector":
            # Any place will do to recognise a bare CCS. A household socket tells that the row is no charging point.
            return bool(connectors_in(text, combo_at(0, 0)) or OTHER_SOCKET.search(text)) or "tesla" in text.lower()
        case "power":
            has_unit = simplified(text).endswith(("w", "kva"))
            return any(amount > 0 for amount in amounts) or (has_unit and power_in(text) is not None)
        case "price":
            return any(amount >= 0 for amount in amounts) or written_price(text) is not None
        case "quantity":
            return any(amount >= 0 and amount % 1 == 0 for amount in amounts)
        case "currency":
            return re.fullmatch("[A-Z]{3}", currency_code(text)) is not None
        case "time_zone":
            return is_time_zone(text)
    return True


def fields_of(header: list[str]) -> set[str]:
    """Return the fields for which there is a column."""
    return {field for field, rule in _RULES if rule.fitting(header)}


def _column(index: int, header: str, rule: ColumnRule) -> Column:
    words = rule.words_of(header)
    units = [watts for name, watts in POWER_UNITS.items() if name in words]
    is_minor = not words.isdisjoint(_CENTS.split())
    return Column(index, units[0] if units else None, _currency(header), is_minor, is_guessed=True)


def _currency(header: str) -> str | None:
    symbol = next((code for sign, code in SYMBOLS.items() if sign in header), None)
    return symbol or next((word for word in re.findall(r"[A-Z]{3}", header.upper()) if word in _CODES.split()), None)


def currency_code(text: str) -> str:
    """Return the code of the currency in a cell, which may hold its sign."""
    return SYMBOLS.get(text.upper(), text.upper())


def written_price(text: str) -> Price | None:
    """Return the price in a cell with more than a number, such as ``0,39 €`` or ``free``."""
    return price_in(text) or price_in(f"{text}/kWh")
