"""Recognises a column's unit, from whole words in the column's name and in unit cells."""

import re
import unicodedata
from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from nodes.features.series_files.layouts import FEE_WORDS, FILLERS, LOAD, PRICE, SOLAR, SUM_WORDS, word_set
from nodes.util.documents.problems import found
from nodes.util.documents.tables import Table, simplified

_LETTER = r"[^\W\d_]"
_WATTS = re.compile(
    rf"(?:(?<!{_LETTER})|(?<=[a-z])(?=[A-Z]|kW)|(?<=[A-Z])(?=[kM]Wh)|(?<=power))"
    r"(?i:(?:(?P<prefix>k|m|kilo|mega)\s?)?w(?:atts?)?(?P<hours>[\s·*-]?(?:hs?|hours?|stunden?))?)"
    rf"(?:(?!{_LETTER})|(?<=[hH])(?=[A-Z]))"
)
"""Matches a unit of power or energy in any spelling, such as ``K Wh``, ``energyKWh`` and ``kilowatt-hours``."""
_BRACKETS = re.compile(r"[(\[]([^)\]]*)[)\]]")
_SIGNS = {
    "°C": "celsius",
    "c€": "eurocent",
    "R$": "brl",
    "US$": "usd",
    "$": "dollar",
    "€": "eur",
    "£": "gbp",
    "¢": "cent",
    "/": "per",
}
_DIRECTED = re.compile(r"\b[APRQ][-+](?![^\W_])")
"""Matches a meter's code for active or reactive energy or power, with its direction."""
_DIRECTIONS = {"A+": "import", "P+": "import", "A-": "export", "P-": "export"}
_SYNONYMS = {"euro": "eur", "euros": "eur", "pro": "per", "je": "per", "por": "per"}
_POWER_UNITS = {name.lower(): name for name in ("W", "kW", "MW", "Wh", "kWh", "MWh", "Ws")}
_CURRENCIES = word_set("eur usd brl gbp chf sek nok dkk pln czk cad aud nzd huf ron bgn jpy inr mxn zar")
_CENTS = word_set("ct cts cent cents eurocent eurocents eurct centavo centavos centimes pence øre ore rp rappen")
_MONEY = _CURRENCIES | _CENTS | word_set("dollar dollars kr")
UNIT_WORDS = _MONEY.union(_POWER_UNITS)
_KNOWN = UNIT_WORDS.union(
    FILLERS,
    FEE_WORDS,
    SUM_WORDS,
    word_set("net netto gross brutto vat tax mwst ust t co2 ac min 15min 30min hh interval"),
    *(quantity.words | quantity.general_words for quantity in (PRICE, LOAD, SOLAR)),
)
"""Words that may stand in a unit, or beside the unit within brackets."""
_MULTIPLIER = re.compile(r"x?10+|0+1|x|k|m|thousands?|tsd|mio|centi|milli|giga")
_INTERVALS = word_set("15 30 15min 30min hh interval")


class Unit(NamedTuple):
    """A unit, with the factor that converts a column's numbers to prices per kWh, watts or watt-hours."""

    factor: float
    text: str
    """The unit as written in ``SeriesFile.unit``."""
    currency: str | None = None
    is_energy: bool = False
    """Whether the converted numbers are watt-hours per interval."""


class Stated(NamedTuple):
    """The unit that a file states, if any, and any doubt about the unit."""

    unit: Unit | None
    doubt: str = ""
    """The reason why the unit is only the likeliest interpretation. Empty if the unit is certain."""


class _Part(NamedTuple):
    words: list[str]
    is_strict: bool
    """Whether the words stand in brackets or in a unit cell, so that every word has to be known."""


def words_of(name: str) -> list[str]:
    """Return the words of a name, without case and accents. Signs become words: ``€/kWh`` is ``eur per kwh``."""

    def unit_word(watts: re.Match[str]) -> str:
        if watts[0].startswith("mW"):
            return " milli watt "
        return f" {(watts['prefix'] or '')[:1].lower()}w{'h' if watts['hours'] else ''} "

    text = _WATTS.sub(unit_word, unicodedata.normalize("NFC", name))
    text = _DIRECTED.sub(lambda code: f" {_DIRECTIONS.get(code[0], 'reactive')} ", text)
    for sign, word in _SIGNS.items():
        text = text.replace(sign, f" {word} ")
    spaced = re.sub(r"(?<=[a-z])(?=[A-Z])", " ", text)
    words = map(simplified, re.findall(r"[^\W_]+", spaced))
    return [_SYNONYMS.get(word, word) for word in words]


def stated_unit(names: Sequence[str], cells: Sequence[str] = (), *, is_price: bool) -> Stated:
    """Return the unit stated in a column's names and in unit cells.

    If the statements disagree, the last is likeliest.
    """
    parts = [_Part(words_of(_BRACKETS.sub(" ", name)), is_strict=False) for name in names]
    parts += [_Part(words_of(text), is_strict=True) for name in names for text in _BRACKETS.findall(name)]
    parts += [_Part(words_of(cell), is_strict=True) for cell in cells]
    stated = _price_unit(parts) if is_price else _power_unit(parts)
    unknown = [word for cell in cells for word in words_of(cell) if word not in _KNOWN and word not in ("c", "p")]
    return Stated(stated.unit, _doubt(unknown, []) or stated.doubt)


def is_unit(text: str, *, is_price: bool) -> bool:
    """Whether a text is a unit and nothing else."""
    unit, doubt = stated_unit([], [text], is_price=is_price)
    return unit is not None and not doubt


def given_unit(table: Table, text: str, *, is_price: bool) -> Unit:
    """Return the unit that a ``SeriesFile`` names. Raises ``DocumentError``."""
    unit, doubt = stated_unit([], [text], is_price=is_price)
    if unit is None or doubt:
        expected = "such as EUR/kWh, EUR/MWh or ct/kWh" if is_price else f"of {', '.join(_POWER_UNITS.values())}"
        raise table.error(table.header_line, None, f"unit: expected one {expected}, found {found(text)}")
    return unit


def _power_unit(parts: list[_Part]) -> Stated:
    """Return the last unit of power or energy in the parts, with a doubt if a nearby word may change the meaning."""
    names: list[str] = []
    unknown: list[str] = []
    has_brackets = any(part.is_strict and not _POWER_UNITS.keys().isdisjoint(part.words) for part in parts)
    every_word = {word for part in parts for word in part.words}
    names_price = bool(every_word & PRICE.words) and every_word.isdisjoint(LOAD.words | SOLAR.words)
    for words, is_strict in parts:
        for at, word in enumerate(words):
            is_letter = word == "w" and not is_strict and (has_brackets or at + 1 < len(words))  # as in "Hall W"
            is_wind_speed = word == "ws" and not is_strict
            follows_money = _ends_in_money(words[:at])
            is_priced = (names_price or follows_money) if word.endswith("wh") else (names_price and follows_money)
            is_of_price = is_priced or "per" in words[:at][-1:]
            if word not in _POWER_UNITS or is_letter or is_wind_speed or is_of_price:
                continue
            names.append(_POWER_UNITS[word])
            nearby = words if is_strict else words[max(0, at - 1) : at + 2]
            unknown += filter(_MULTIPLIER.fullmatch, nearby)
            if words[at + 1 : at + 2] == ["per"]:  # such as W/m² and kWh/kWp
                unknown += [divisor for divisor in words[at + 2 : at + 3] if divisor not in _INTERVALS]
            if is_strict:
                unknown += [other for other in words if other not in _KNOWN and not other.isdigit()]
    if not names:
        return Stated(None)
    if names[-1] == "Ws":
        return Stated(Unit(1 / 3_600, "Ws", is_energy=True), _doubt(unknown, names))
    factor = {"k": 1e3, "M": 1e6}.get(names[-1][0], 1)
    return Stated(Unit(factor, names[-1], is_energy=names[-1].endswith("h")), _doubt(unknown, names))


def _ends_in_money(words: list[str]) -> bool:
    """Whether words end in a currency, cents or pence. After other words than a price's, CT is a current transformer."""
    *before, last = words or [""]
    is_small_coin = last in _CENTS or (last == "p" and bool(before))
    return last in _CURRENCIES or (is_small_coin and PRICE.general_words.issuperset(before[-1:]))


def _price_unit(parts: list[_Part]) -> Stated:
    """Return the unit of a price, whose money and energy may stand in different parts."""
    parts = [_Part(_with_cents(words, is_strict=is_strict), is_strict) for words, is_strict in parts]
    every_word = [word for part in parts for word in part.words]
    energies = [_POWER_UNITS[word] for word in every_word if word in ("kwh", "mwh")]
    currencies = [word.upper() for word in every_word if word in _CURRENCIES]
    has_cents = not _CENTS.isdisjoint(every_word)
    has_money = not _MONEY.isdisjoint(every_word)
    is_per_energy = has_money or "per" in every_word or not (PRICE.words | FEE_WORDS).isdisjoint(every_word)
    if not has_cents and not (energies and is_per_energy):
        return Stated(None)

    unknown: list[str] = []
    amounts = ["cents"] if has_cents else []  # the money that each part names, to notice "ct/kWh" beside "EUR/kWh"
    for words, is_strict in parts:
        named = [word for word in words if word != "per"]
        energy_at = next((at for at, word in enumerate(named) if word in ("kwh", "mwh")), None)
        if is_strict and (not has_money or not UNIT_WORDS.isdisjoint(words)):
            unknown += [word for word in words if word not in _KNOWN]
        elif energy_at and named[energy_at - 1] not in _KNOWN:  # it stands where the currency would
            unknown.append(named[energy_at - 1])
        unknown += [word for word, after in pairwise(words) if after in _MONEY and _MULTIPLIER.fullmatch(word)]
        if energy_at is not None and _CENTS.isdisjoint(words):
            amounts += [word.upper() for word in words if word in _MONEY][:1]
    doubt = _doubt(unknown, energies) or _doubt([], currencies) or _doubt([], amounts if has_cents else [])

    # Where the parts disagree, the last is the likeliest.
    energy = energies[-1] if energies else "kWh"
    money = " ".join(currencies[-1:] + ["ct"] * has_cents)
    factor = 1 / (1000 if energy == "MWh" else 1) / (100 if has_cents else 1)
    text = f"{money}/{energy}" if money else f"per {energy}"
    return Stated(Unit(factor, text, currencies[-1] if currencies else None), doubt)


def _with_cents(words: list[str], *, is_strict: bool) -> list[str]:
    """Replace ``c`` and ``p`` by ``cent`` where the letter means cents or pence: alone in brackets or in a unit cell, or as in
    ``price_c_per_kwh``, but not in ``Zone C``. A column that is just named ``P`` usually has power.
    """
    if is_strict and words in (["c"], ["p"]):
        return ["cent"]
    spelled = list(words)
    for at, word in enumerate(words):
        follows_price = at == 0 or words[at - 1] in PRICE.words | FILLERS | _CURRENCIES | {"rate", "cost", "fee"}
        is_per_kwh = words[at + 1 : at + 2] == ["kwh"] or words[at + 1 : at + 3] == ["per", "kwh"]
        if word in ("c", "p") and follows_price and is_per_kwh:
            spelled[at] = "cent"
    return spelled


def _doubt(unknown: list[str], units: list[str]) -> str:
    """Return why a unit is doubtful: a word is unknown, or the units differ.

    Returns an empty text if there is no doubt.
    """
    if unknown:
        return f"its unit has the unknown word {found(unknown[0])}"
    different = list(dict.fromkeys(units))
    return f"its units disagree: {' and '.join(different)}" if different[1:] else ""
