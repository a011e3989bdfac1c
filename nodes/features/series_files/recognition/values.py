"""Recognises what the numbers of a series mean: error codes, running totals, signs, VAT and the size of a plant."""

import re
from itertools import pairwise

from nodes.features.series_files.columns import MISSING
from nodes.features.series_files.layouts import PLANT_SIZE, REGISTER_WORDS
from nodes.features.series_files.recognition.draft import Draft, has_no_values
from nodes.features.series_files.registers import only_rises
from nodes.features.series_files.units import words_of
from nodes.util.documents.problems import found

_STANDBY_SHARE_MAX = 0.02
"""Share of a solar plant's peak up to which values below 0 are the inverter's own use without a question."""
_WITH_VAT = re.compile(
    r"\b(gross|brutto|bruttopreis|(inc|incl|inkl|including|with) (\d+ )?(vat|tax|taxes|mwst|ust|moms|btw|iva))\b"
)
_ERROR_CODE = re.compile(r"-(9{3,7}|1000000)(\.0{1,6})?")
_MISSING_WORDS_MAX = 3


def find_error_codes(draft: Draft, value: int) -> None:
    """Ask whether a word, or a number such as -999999 that is far beyond all others, stands for a missing value."""
    if draft.given.missing is not None:
        return
    cells = {row.cells[value] for row in draft.rows if not has_no_values(row)}.difference(MISSING)
    words = sorted(cell for cell in cells if not re.search(r"\d", cell))
    are_few_words = len(words) <= _MISSING_WORDS_MAX and len(words) < len(cells)
    missing = words if are_few_words and not draft.is_price else []
    if codes := sorted(filter(_ERROR_CODE.fullmatch, cells)):
        others = draft.numbers(value, [row for row in draft.rows if row.cells[value] not in codes + missing])
        if -float(codes[0]) > 10 * max(map(abs, others)):
            missing = codes + missing
    if missing:
        draft.fill("missing", missing, f"{found(missing[0])} seems to stand for a missing value", column=value)
        draft.empty_cells(missing)


def find_running_total(draft: Draft, value: int) -> None:
    """Ask whether the energy is a meter's running total, if the name or the numbers suggest that."""
    numbers = draft.numbers(value)
    rises = only_rises(numbers) or only_rises(numbers[::-1])
    steps = {round(abs(after - before), 9) for before, after in pairwise(numbers)}
    is_ramp = len(steps) == 1 and min(numbers) < 100 * min(steps)  # as in invented files
    if draft.candidates.words[value] & REGISTER_WORDS:
        is_sorted = numbers in (sorted(numbers), sorted(numbers, reverse=True))
        draft.fill("running_total", rises or is_sorted, "it is named as a meter's running total", [True, False], value)
    elif len(set(numbers)) == 1 and numbers[0] and any(_is_rising(draft, at) for at in draft.listed):
        doubt = "its value stands still beside a column that only rises, like a meter's running total"
        draft.fill("running_total", best=True, doubt=doubt, alternatives=[False], column=value)
    elif rises and is_ramp:
        draft.suggest("running_total", rises, "its values only rise, and are not read as a running total")
    elif rises:
        draft.fill("running_total", rises, "its values only rise, like a meter's running total", [False], value)


def _is_rising(draft: Draft, column: int) -> bool:
    numbers = draft.all_numbers(column)
    return numbers == sorted(numbers) and numbers[0] < numbers[-1]


def find_sign(draft: Draft, value: int, *, asks: bool) -> None:
    """Ask whether a load's values below 0 are power fed into the grid.

    Some meters show purchased power as negative instead.
    """
    if draft.given.signed is not None or not any(row.cells[value].startswith(("-", "\u2212")) for row in draft.rows):
        return
    lowest = min(draft.numbers(value))
    reason = f"it has values down to {lowest:g}; with signed: true, these are what existing solar power feeds in"
    if lowest < 0 and asks:
        draft.fill("signed", best=True, doubt=reason, column=value)
    elif lowest < 0:
        draft.notes.append(reason)


def find_negative_solar(draft: Draft, value: int) -> None:
    """Decide what solar power below 0 means. Small values are what an inverter draws at night."""
    numbers = draft.numbers(value)
    lowest = min(numbers)
    if lowest >= 0 or draft.given.negative is not None:
        return
    if -lowest <= _STANDBY_SHARE_MAX * max(numbers):
        draft.fill("negative", "standby")
        draft.notes.append(f"its values below 0, down to {lowest:g}, are read as the inverter's standby, and as 0")
        return
    likeliest = "generation" if sum(numbers) < 0 else "standby"
    draft.fill("negative", likeliest, f"it has values down to {lowest:g}", ["standby", "generation"], value)


def note_vat(draft: Draft, value: int) -> None:
    """Tell the user if the prices include VAT."""
    has_vat = draft.layout.has_vat and draft.candidates.is_named(value, draft.layout.value)
    is_named_gross = _WITH_VAT.search(" ".join(words_of(draft.table.header[value])))
    if draft.given.vat is None and (has_vat or is_named_gross):
        draft.notes.append(
            "its prices include VAT, but costs and margins are without tax; set vat beside file, such as vat: 19"
        )


def find_plant_size(draft: Draft) -> None:
    """Fill in the size of the solar plant that the file describes."""
    stated = re.search(PLANT_SIZE, " ".join(draft.titles))
    if stated is not None and float(stated[1]) > 0:
        draft.fill("file_kwp", float(stated[1]))
        if draft.given.kwp is None and draft.given.scale == 1:
            draft.notes.append(f"it is for a plant of {float(stated[1]):g} kWp; for another size, set kwp beside file")
    elif draft.given.kwp is not None:
        draft.fill(
            "file_kwp", 1, "kwp needs the size of the plant in the file, which doesn't state it; correct file_kwp"
        )
