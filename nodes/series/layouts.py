"""What is known of quantities and of the sources of downloads, as data for one reader.

Patterns match a column's name without case, accents, spaces and punctuation.
"""

from dataclasses import dataclass

from nodes.documents.table_cells import DateOrder


@dataclass(frozen=True, slots=True)
class Quantity:
    """What a series is about."""

    name: str
    """For messages, and the name of the column in a file of one's own."""
    words: str
    """Occurs in the name of a column that may hold it."""
    preferred: tuple[str, ...]
    """Of several such columns, each of these in turn keeps those in which it occurs, if there are any."""


_POWER = r"power|leistung|potencia|watt|load|last|verbrauch|consum|bezug|solar|pv|erzeug|produ|generat|wert|value|[km]wh|[km]?wh?$"
OWN_POWER = r"^(powerk?w|k?w|watts)$"
"""The columns of a curve in Recarga's own format."""
PRICE = Quantity(
    "price", r"price|preis|preco|prix|prijs|precio|pris|tarif|cost|rate|value|[km]wh", ("^price$", "^price")
)
LOAD = Quantity("power_kw", _POWER, (OWN_POWER, "wh?$|[km]wh", "verbrauch|consum|load|last", "bezug"))
SOLAR = Quantity("power_kw", _POWER, (OWN_POWER, "wh?$|[km]wh", "solar|pv|erzeug|produ|generat"))
FEE = r"fee(?!d)|(?<!einspeise)entgelt|nettarif|nettleie|networkcharge|gridtariff|surcharge|aufschlag"
"""A column that is added to the price. What is paid for feeding in is none."""


@dataclass(frozen=True, slots=True)
class Layout:
    """The downloads of one source. A file has it if one column is ``mark``, and one is ``value``."""

    mark: str = ""
    value: str = ""
    """Empty: the column is found as in any file."""
    preferred: str = ""
    """Chooses among several columns that are ``value``."""
    unit: str = ""
    """Applies if the file names none."""
    zone: str = ""
    """Of times that name none."""
    order: DateOrder | None = None
    is_stamped_at_end: bool = False
    has_footer: bool = False


_OF_SMARD = r".*mwh(original|berechnete|calculated).*"
LAYOUTS = {
    "ENTSO-E": Layout("mtu.*", "dayaheadprice.*", order="dmy"),
    "SMARD": Layout(_OF_SMARD, _OF_SMARD, zone="Europe/Berlin"),
    "Nord Pool": Layout("deliverystart.*", ".*price(eur|sek|nok|dkk|gbp|pln)|entryperarea.+", unit="/MWh"),
    "aWATTar": Layout("starttimestamp", "marketprice", unit="EUR/MWh"),
    "Energy-Charts": Layout("dat(e|um).*|unixseconds", "dayaheadau[ck]tion.*"),
    "Tibber": Layout("startsat", "total", unit="/kWh"),
    "Octopus": Layout("validfrom", "value(exc|inc)vat", "excvat", "p/kWh GBP"),
    "Octopus consumption": Layout("intervalstart", "consumption", unit="kWh"),
    "Energinet": Layout("(hour|time)(utc|dk)", "(spot|dayahead)price(dkk|eur)", "dkk", "/MWh", "Europe/Copenhagen"),
    "PVGIS": Layout("hsun|gi", "p", unit="W", has_footer=True),
    "Netz NÖ": Layout("messzeitpunkt", is_stamped_at_end=True),
}

AREAS = {
    "Europe/Berlin": "^(deutschland|germany)",
    "Europe/Vienna": "^(osterreich|austria)",
    "Europe/Zurich": "^(schweiz|switzerland)",
}
"""The column for a site in a time zone, where a download has the prices of several countries."""

ZONES = {"UTC|GMT": "UTC", "CES?T|MES?Z": "Europe/Brussels", "EES?T": "Europe/Helsinki", "WES?T": "Europe/Lisbon"}
"""Zones that a header names. Markets write CET for the time with summer time, too."""

LISTS = ("data", "results", "result", "items", "_items", "records", "multiAreaEntries", "multiIndexEntries", "today",
         "tomorrow", "nodes", "hourly")  # fmt: skip
"""Keys of a JSON document whose lists have the rows."""
