"""Recognises the unit of a series, and of a price's fees."""

import re
from itertools import pairwise
from statistics import median

from nodes.features.series_files.columns import MISSING
from nodes.features.series_files.layouts import LOAD, OTHER_MEDIA, POWER_WORDS, PRICE, SOLAR, SUM_WORDS
from nodes.features.series_files.recognition.draft import Draft
from nodes.features.series_files.registers import only_rises
from nodes.features.series_files.units import Stated, Unit, is_unit, stated_unit, words_of
from nodes.util.documents.problems import found

_PER_KWH_MAX = 10.0
"""Highest typical price that a column just called ``price`` is taken to have per kWh, in a currency of low value.

Above this price, the user is asked for the unit.
"""
_USUAL_PER_KWH_MAX = 2.0
"""Typical price above which the user gets a note that the column is read as per kWh."""
_CENTS_PER_KWH_MIN = 3.0
"""Typical price above which the user is asked whether the prices are in cents. Not for ``_SMALL_CURRENCIES``."""
_SMALL_CURRENCIES = ("SEK", "NOK", "DKK", "CZK", "HUF", "JPY", "INR", "MXN", "ZAR")
_ENERGY_WORDS = frozenset({"energy", "energie", "energia"})
_METER_WORDS = LOAD.words | SOLAR.other_words
"""Words for what a building consumes or imports."""
_UNSTATED_MAX = {"kW": 2_000, "kWh": 500}
"""Largest plausible number in each unit. Larger whole numbers without a unit are more likely in W or Wh."""
_PEAK_W_MIN = 1_000
"""Lowest plausible peak in a column ``power_w``.

Below this peak, the user is asked whether the values are kilowatts.
"""
_SURELY_KILO_MAX = 250
"""Largest number without a unit that is advised as kW or kWh. Larger numbers may be the watts of a small site."""
_POWER_LABEL = re.compile(r"(\S+_)?power")
"""Matches the cell by which the export of a database says that a row has a power, such as ``sensor.roof_power``."""
_PLAIN_PRICE = "(energy)?price|preis|preco|prix|prijs|precio|pris"


def find_unit(draft: Draft, value: int) -> None:
    """Fill in the unit, with a doubt unless the file states the unit."""
    unit, doubt = _stated_unit(draft, value)
    if draft.given.unit is not None:
        given = draft.unit()
        if unit is not None and not doubt and (unit.factor, unit.is_energy) != (given.factor, given.is_energy):
            draft.notes.append(f"the file says {unit.text}, and is read as {given.text}")
        return
    if draft.is_price:
        _price_unit(draft, value, Stated(unit, doubt))
        return
    is_labelled_power = any(map(_POWER_LABEL.fullmatch, draft.rows[0].cells))
    is_named_power = draft.candidates.is_named(value, "p")
    is_power = is_labelled_power or is_named_power or not draft.candidates.words[value].isdisjoint(POWER_WORDS)
    best = "kW" if is_power else "kWh"
    is_guess = False
    is_own_watts = draft.candidates.is_named(value, "powerw|w|watts")
    peak_w = max(draft.numbers(value)) if is_own_watts else 0
    if unit is None and not OTHER_MEDIA.isdisjoint(words_of(" ".join(_unit_cells(draft, value)))):
        raise draft.error("its unit is one of gas or water; expected electrical power or energy", value)
    if unit is None and draft.candidates.has_unit(value, PRICE):
        raise draft.error("its unit is one of a price; put the file under prices, or name column and unit", value)
    if unit is None:
        doubt = doubt or "is it power or energy? The column names no unit"
        mentioned = _only_unit_in([*draft.titles, *draft.rows[0].cells])
        best = _by_size(best, draft.numbers(value)) if mentioned is None else mentioned.text
        is_guess = mentioned is None and _is_guess(draft, best, value, is_power=is_power)
    elif not doubt and 0 < peak_w < _PEAK_W_MIN:
        doubt = f"the peak is {peak_w:g} W; are these kilowatts?"
        best = "kW"
    else:
        best = unit.text
    is_register = bool(doubt) and not is_power and only_rises(draft.numbers(value))
    others = ["kWh", "Wh", "MWh"] if is_register else ["kWh", "kW", "Wh", "W", "MWh", "MW"]
    draft.fill("unit", best, doubt, others, value, is_guess=is_guess)


def _only_unit_in(texts: list[str]) -> Unit | None:
    """Return the unit that titles or cells mention, unless they mention several, as a legend does."""
    words = {word for text in texts for word in words_of(text) if is_unit(word, is_price=False)}
    return stated_unit(texts, is_price=False).unit if len(words) == 1 else None


def _is_guess(draft: Draft, unit: str, value: int, *, is_power: bool) -> bool:
    """Whether the likeliest reading of a column without a unit is no likelier than others.

    The small numbers of a column that is named as a meter's are nearly always kWh. But large numbers are watts as often as
    watt-hours, and other columns have power as often as energy. ``is_power`` says whether the file calls the values a power.
    """
    numbers = draft.numbers(value)
    if not is_power and only_rises(numbers):
        return False
    is_energy = unit.endswith("h") and not draft.candidates.words[value].isdisjoint(_ENERGY_WORDS)
    is_kind_named = is_power or is_energy
    if not unit.startswith("k"):
        return not is_kind_named
    is_of_meter = draft.quantity is LOAD and not draft.candidates.words[value].isdisjoint(_METER_WORDS)
    return max(numbers) > _SURELY_KILO_MAX or not (is_kind_named or is_of_meter)


def _by_size(unit: str, numbers: list[float]) -> str:
    """Return a smaller unit in place of kW or kWh if the numbers would otherwise amount to megawatts."""
    is_register = only_rises(numbers)
    if is_register:
        numbers = [after - before for before, after in pairwise(numbers)]
    if max(numbers) <= _UNSTATED_MAX[unit]:
        return unit
    if all(number % 1 == 0 for number in numbers):
        return unit.removeprefix("k")
    # Meters count whole watt-hours, so large fractions are rather averages of watts.
    return "W" if not is_register and max(numbers) > _UNSTATED_MAX["kW"] else unit


def _price_unit(draft: Draft, value: int, stated: Stated) -> None:
    if stated.unit is not None and not stated.doubt:
        draft.fill("unit", stated.unit.text)
        return
    words = draft.candidates.words[value]
    if draft.candidates.has_unit(value, LOAD) and not words.isdisjoint(LOAD.words | SOLAR.words | POWER_WORDS):
        raise draft.error("its unit is one of power or energy; put the file under load or solar", value)
    typical = median(map(abs, draft.numbers(value)))
    cells = [draft.table.header[value], *_unit_cells(draft, value)]
    per_kwh = stated_unit([*cells, "per kWh"], is_price=True).unit
    assert per_kwh is not None
    doubt = stated.doubt
    if not doubt and not draft.candidates.is_named(value, _PLAIN_PRICE):
        doubt = "is it per kWh or per MWh? The file names no unit"
    elif not doubt and typical > (_PER_KWH_MAX if draft.currency in _SMALL_CURRENCIES else _CENTS_PER_KWH_MIN):
        doubt = f"a typical price is {typical:g}, which is much for a kWh"
    elif not doubt and typical > _USUAL_PER_KWH_MAX:
        draft.suggest("unit", "ct/kWh", f"a typical price of {typical:g} is read as per kWh, and not taken for cents")
    # The size of the numbers only orders what the user is offered.
    per_mwh = per_kwh.text.replace("kWh", "MWh")
    if stated.unit is not None and (stated.unit.factor < 1 or typical < 3):
        best = stated.unit.text
    elif not doubt or typical < 3:
        best = per_kwh.text
    elif stated.unit is None and (typical > 45 or per_kwh.currency):
        best = per_mwh
    else:
        best = "ct/kWh"
    draft.fill("unit", best, doubt, [per_kwh.text, per_mwh, "ct/kWh"], value)


def _stated_unit(draft: Draft, column: int) -> Stated:
    """Return the unit stated in a column's name and unit cells.

    The fallback is a unit above the header, or else the layout's unit.
    """
    is_price = draft.is_price
    names = [draft.table.header[column], "" if draft.unit_row is None else draft.unit_row.cells[column]]
    cells = _unit_cells(draft, column)
    stated = stated_unit(names, cells, is_price=is_price)
    if stated.unit is not None or stated.doubt:
        return stated
    titles = [cell for cell in draft.titles if is_unit(cell, is_price=is_price)]
    fallback = titles or [draft.layout.keys.get("unit") or ""]
    return stated_unit(names, [*cells, *fallback], is_price=is_price)


def _unit_cells(draft: Draft, value: int) -> list[str]:
    """Return the texts of the column of units, and of a column ``currency``.

    Of several columns of units, the next after the value counts, or else the last.
    """
    columns = [at for at in draft.unit_columns if at > value][:1] or draft.unit_columns[-1:]
    if draft.is_price and (currency := draft.table.find("currency")) is not None:
        columns.append(currency)
    cells: list[str] = []
    for at in columns:
        texts = list(dict.fromkeys(row.cells[at] for row in draft.rows if row.cells[at] not in MISSING))
        if texts[1:]:
            raise draft.error(
                f"expected one unit, found {found(texts[0])} and {found(texts[1])}; choose one with rows", at
            )
        cells += texts
    return cells


def find_fees(draft: Draft, value: int) -> None:
    """Find the columns that are added to the price, and their units."""
    candidates = draft.candidates
    is_plain = _stated_unit(draft, value).unit is None or bool(draft.unit_columns)
    fees = {}
    doubt = ""
    doubtful = None
    for at in candidates.fees(value):
        name = draft.table.header[at]
        unit, unit_doubt = stated_unit(
            [name, "" if draft.unit_row is None else draft.unit_row.cells[at]], is_price=True
        )
        fees[name] = draft.file.unit if unit is None else unit.text
        if unit is None and not is_plain:
            unit_doubt = "is this fee per kWh or per MWh?"
        if unit_doubt or not candidates.is_fee(at):
            doubt = unit_doubt or "is this column added to the price?"
            doubtful = at
    including_words = SUM_WORDS - {"excl", "exc", "exkl", "excluding", "without", "ohne"}
    if fees and candidates.words[value] & including_words:
        draft.fill("fees", {}, "does it include the fees beside it?", [fees], value)
    else:
        draft.fill("fees", fees, doubt, [{}], doubtful)
