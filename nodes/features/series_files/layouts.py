"""The words that name each quantity, and the layouts of known downloads.

Words are without case and accents. Patterns match a whole name, also without spaces and punctuation.
"""

from dataclasses import dataclass, field
from typing import Any


def word_set(text: str) -> frozenset[str]:
    """Return the set of words in a space-separated text."""
    return frozenset(text.split())


@dataclass(frozen=True, slots=True)
class Quantity:
    """The quantity that a series measures (price, load or solar power), with the words that identify its column."""

    key: str
    """The key of a site's definition that names the file for this quantity."""
    name: str
    own_column: str
    """Pattern of the column in Recarga's own format."""
    words: frozenset[str]
    """Words that name a column as this quantity."""
    general_words: frozenset[str]
    """Words that name a column which may be this quantity."""
    other_words: frozenset[str]
    """Words that name a column as another quantity."""


POWER_WORDS = word_set(
    "power leistung wirkleistung potencia puissance load last demand pac pwr potenza vermogen effekt teho"
)
_AMOUNT = POWER_WORDS | word_set(
    "energy energie energia energija energi wirkenergie energiemenge menge value wert messwert"
)
_TAKEN = word_set(
    "netzlast load last lastgang verbrauch stromverbrauch gesamtverbrauch consumption consumed consumo consommation verbruik usage "
    "forbrug forbruk forbrukning kulutus consumptie consommee tarbimine zuzycie spotreba"
)
_IMPORTED = word_set("bezug netzbezug restnetzbezug restverbrauch import imported afname levering offtake purchased")
_GENERATED = word_set(
    "photovoltaik photovoltaic photovoltaics "
    "solar pv erzeugung gesamterzeugung ertrag yield production produktion produced generation generated geracao "
    "pac produzione produccion producao productie opbrengst produksjon tuotanto generacion produite solarproduktion"
)
_EXPORTED = word_set(
    "einspeisung netzeinspeisung einspeiser export exported feed injectie injection teruglevering returned invoeding"
)
_RESIDUAL = word_set("residual residuallast")
_OWN_POWER = "powerk?w|k?w|watts"
PRICE = Quantity(
    "prices",
    "price",
    "price",
    word_set("price prices preis strompreis arbeitspreis preco prix prijs precio pris"),
    word_set("tarif tariff tarifa cost rate value spot spotprice spotpreis marketprice energyprice borsenpreis"),
    _EXPORTED | {"einspeiseentgelt", "einspeisevergutung"},
)
LOAD = Quantity("load", "load", _OWN_POWER, _TAKEN, _AMOUNT | _IMPORTED, _GENERATED | _EXPORTED | _RESIDUAL)
SOLAR = Quantity("solar", "solar power", _OWN_POWER, _GENERATED, _AMOUNT | _EXPORTED, _TAKEN | _IMPORTED | _RESIDUAL)

FILLERS = word_set("in per unit einheit measured gemessen gemessener gemessene active average avg mean electricity")
"""Words that change neither a column's meaning nor its unit."""
FEE_WORDS = word_set(
    "fee fees grid network charge charges tariff surcharge gridfee entgelt netzentgelt netzentgelte nettarif nettleie aufschlag"
)
"""The words that a fee's name consists of, apart from the unit."""
SUM_WORDS = word_set("total gesamt gesamtpreis incl inc inkl including with excl exc exkl excluding without ohne")
"""Words that mark a name as a price although the name mentions fees, as "incl." does in "price incl. fees"."""
OTHER_MEDIA = word_set("gas water wasser agua steam therms m3")
"""Words that name a column which is not about electricity."""
MONEY_WORDS = PRICE.words | word_set("cost costs kosten charges dollar")
"""Words that name a column which is neither power nor energy."""
PART_WORDS = word_set(
    "0 1 2 3 4 t1 t2 t3 t4 f1 f2 f3 l1 l2 l3 ac1 ac2 ac3 phase1 phase2 phase3 a b c ht nt high low normal hoog laag normaal dal piek peak off offpeak shoulder "
    "day night dag nacht tag ponta cheias vazio hp hc rate tariff tarif tarief phase fase phs total gesamt sum "
    "e1 e2 e3 e4 e5 e6 e7 e8 e9 b1 b2 b3 b4 b5 b6 b7 b8 b9"
)
"""Words that distinguish a meter's rates or phases, and the total of these parts."""
REGISTER_WORDS = word_set("zahlerstand zaehlerstand reading register counter cumulative cumulated kumuliert")


@dataclass(frozen=True, slots=True)
class Layout:
    """The format of a known source's downloads.

    A file has the format if its column names match both ``mark`` and ``value``, and a title matches ``title``.
    """

    mark: str = ""
    value: str = ""
    """Pattern of the column with the values. Empty: the column is found as in any file."""
    preferred: str = ""
    """Pattern that chooses among several columns that match ``value``."""
    title: str = ""
    """Pattern of a part of the rows above the header. Case and punctuation count."""
    keys: dict[str, Any] = field(default_factory=dict)
    """The members of ``SeriesFile`` that the source's files have, unless a file states something else."""
    has_footer: bool = False
    has_vat: bool = False
    auction_column: str = ""
    """Name of the column that numbers a day's auctions. The second auction is left out."""
    refusal: str = ""
    """The reason why the source's files are of no use, unless the user names a column."""
    quantity: Quantity = PRICE
    """The quantity in the column ``value``."""


_OF_SMARD = r".*mwh(original|berechnete|calculated).*"
_STAMPED_AT_END = {"time_is": "end"}
_ONLY_WEATHER = "expected PVGIS's hourly data with PV power, found only the weather; download it with PV power"
LAYOUTS = {
    "ENTSO-E": Layout("mtu.*", "dayaheadprice.*", keys={"date_order": "dmy"}, auction_column="sequence"),
    "PVWatts": Layout("month", "acsystemoutputw", keys={"time_column": ["Month", "Day", "Hour"]}, quantity=SOLAR),
    "OMIE": Layout("omiestart", "precio.*"),
    "SMARD": Layout(_OF_SMARD, _OF_SMARD, keys={"time_zone": "Europe/Berlin"}),
    "Nord Pool": Layout("deliverystart.*", ".*price(eur|sek|nok|dkk|gbp|pln)|entryperarea.+", keys={"unit": "/MWh"}),
    "aWATTar": Layout("starttimestamp", "marketprice", keys={"unit": "EUR/MWh"}),
    "Energy-Charts": Layout("dat(e|um).*|unixseconds", "dayaheadau[ck]tion.*"),
    "Tibber": Layout("startsat", "total", keys={"unit": "/kWh"}, has_vat=True),
    "Octopus": Layout("validfrom", "value(exc|inc)vat", "valueexcvat", keys={"unit": "GBP p/kWh"}),
    "Octopus consumption": Layout("intervalstart", "consumption", keys={"unit": "kWh"}, quantity=LOAD),
    "Energinet": Layout(
        "(hour|time)(utc|dk)",
        "(spot|dayahead)price(dkk|eur)",
        ".*dkk",
        keys={"unit": "/MWh", "time_zone": "Europe/Copenhagen"},
    ),
    "PVGIS": Layout("hsun|gi", "p", keys={"unit": "W"}, has_footer=True, quantity=SOLAR),
    "PVGIS's weather": Layout("t2m", "ws10m", refusal=_ONLY_WEATHER, quantity=SOLAR),
    "a meter's readings": Layout("(mess|ablese)zeitpunkt|dateetheuredereleve.*", keys=_STAMPED_AT_END),
    "SMA Sunny Explorer": Layout(title=r"\|Tool SE\|", keys=_STAMPED_AT_END),
    "Renewables.ninja": Layout(title=r"Units: time in UTC", keys={"time_zone": "UTC"}),
}

PLANT_SIZE = r"(?:\(kWp\)|DC System Size \(kW\)):?\s+(\d+(?:\.\d+)?)(?![.,]?\d)"
"""Pattern of the plant's size in the titles of PVGIS and PVWatts."""

AREAS = {
    "Europe/Berlin": "(deutschland|germany).*",
    "Europe/Vienna": "(osterreich|austria).*",
    "Europe/Zurich": "(schweiz|switzerland).*",
    "Europe/Madrid": ".*sistemaespanol.*",
    "Europe/Lisbon": ".*sistemaportugues.*",
}
"""Pattern of the price column for a site in each time zone, for downloads with the prices of several countries."""

ZONES = {"UTC|GMT": "UTC", "CES?T|MES?Z": "Europe/Brussels", "EES?T": "Europe/Helsinki", "WES?T": "Europe/Lisbon"}
"""Time zones, by the pattern of their abbreviations in headers.

Markets write CET even if the times follow summer time.
"""

LISTS = ("data", "results", "result", "items", "_items", "records", "multiAreaEntries", "multiIndexEntries", "today",
         "tomorrow", "nodes", "hourly")  # fmt: skip
"""Usual keys of the list of rows in a JSON document."""
