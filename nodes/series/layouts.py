"""The words that name each quantity, and the layouts of known downloads.

Words are without case and accents. Patterns match a whole name, also without spaces and punctuation.
"""

from dataclasses import dataclass

from nodes.documents.table_cells import DateOrder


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

    A file has the format if its column names match both ``mark`` and ``value``.
    """

    mark: str = ""
    value: str = ""
    """Pattern of the column with the values. Empty: the column is found as in any file."""
    preferred: str = ""
    """Pattern that chooses among several columns that match ``value``."""
    unit: str = ""
    """Default unit, for a file that names no unit."""
    zone: str = ""
    """Default time zone, for times without a zone."""
    order: DateOrder | None = None
    is_stamped_at_end: bool = False
    has_footer: bool = False
    has_vat: bool = False
    quantity: Quantity = PRICE
    """The quantity in the column ``value``."""


_OF_SMARD = r".*mwh(original|berechnete|calculated).*"
ENTSO_E = Layout("mtu.*", "dayaheadprice.*", order="dmy")
PVWATTS = Layout("month", "acsystemoutputw", quantity=SOLAR)
LAYOUTS = {
    "ENTSO-E": ENTSO_E,
    "PVWatts": PVWATTS,
    "OMIE": Layout("omiestart", "precio.*"),
    "SMARD": Layout(_OF_SMARD, _OF_SMARD, zone="Europe/Berlin"),
    "Nord Pool": Layout("deliverystart.*", ".*price(eur|sek|nok|dkk|gbp|pln)|entryperarea.+", unit="/MWh"),
    "aWATTar": Layout("starttimestamp", "marketprice", unit="EUR/MWh"),
    "Energy-Charts": Layout("dat(e|um).*|unixseconds", "dayaheadau[ck]tion.*"),
    "Tibber": Layout("startsat", "total", unit="/kWh", has_vat=True),
    "Octopus": Layout("validfrom", "value(exc|inc)vat", "valueexcvat", "GBP p/kWh"),
    "Octopus consumption": Layout("intervalstart", "consumption", unit="kWh", quantity=LOAD),
    "Energinet": Layout("(hour|time)(utc|dk)", "(spot|dayahead)price(dkk|eur)", ".*dkk", "/MWh", "Europe/Copenhagen"),
    "PVGIS": Layout("hsun|gi", "p", unit="W", has_footer=True, quantity=SOLAR),
    "a meter's readings": Layout("(mess|ablese)zeitpunkt|dateetheuredereleve.*", is_stamped_at_end=True),
}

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
