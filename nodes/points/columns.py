"""Recognises the columns of an operator's own table of points by their usual names, with unit and currency."""

import re
from dataclasses import dataclass

from nodes.documents.columns import CURRENCY_SYMBOLS, ColumnRule, named_column
from nodes.documents.tables import Table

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


def columns_of(table: Table, given: dict[str, str]) -> dict[str, Column]:
    """Return the column of each field: the column that the user named, or else the first with a usual name.

    Raises ``DocumentError`` if a given column doesn't exist.
    """
    columns: dict[str, Column] = {}
    for option, name in given.items():
        index = named_column(table, name, f"columns.{option}")
        field = {"power_kw": "power", "power_w": "power", "price_per_kwh": "price", "price_per_kwh_minor": "price"}.get(
            option, option
        )
        unit_w = {"power_kw": 1000, "power_w": 1}.get(option)
        columns[field] = Column(index, unit_w, _currency(table.header[index]), option.endswith("_minor"))
    taken = {column.index for column in columns.values()}
    for field, rule in _RULES:
        free = [index for index in rule.fitting(table.header) if index not in taken]
        if free and field not in columns:
            columns[field] = _column(free[0], table.header[free[0]], rule)
            taken.add(free[0])
    return {field: columns[field] for field in sorted(columns, key=lambda field: columns[field].index)}


def fields_of(header: list[str]) -> set[str]:
    """Return the fields for which there is a column."""
    return {field for field, rule in _RULES if rule.fitting(header)}


def _column(index: int, header: str, rule: ColumnRule) -> Column:
    words = rule.words_of(header)
    units = [watts for name, watts in POWER_UNITS.items() if name in words]
    return Column(index, units[0] if units else None, _currency(header), not words.isdisjoint(_CENTS.split()))


def _currency(header: str) -> str | None:
    symbol = next((code for sign, code in SYMBOLS.items() if sign in header), None)
    return symbol or next((word for word in re.findall(r"[A-Z]{3}", header.upper()) if word in _CODES.split()), None)
