"""Recognises which columns and rows of a table hold the series."""

import re
from itertools import chain, takewhile

from nodes.features.series_files.columns import index_of, indices_of, narrowed
from nodes.features.series_files.labels import rival_tables, telling_labels, without_other_tables
from nodes.features.series_files.layouts import AREAS, OTHER_MEDIA
from nodes.features.series_files.recognition.draft import Draft
from nodes.features.series_files.recognition.parts import parts_with
from nodes.features.series_files.times import TIME, time_text
from nodes.util.documents.problems import DocumentError, found


def choose_value_column(draft: Draft, currency: str) -> int:
    """Return the column with the values."""
    table = draft.table
    candidates = draft.candidates
    if draft.given.column is not None:
        value = index_of(table, draft.given.column)
        if not candidates.cells[value]:
            raise draft.error("the column has no values", value)
        return value
    if draft.layout.refusal:
        raise draft.error(draft.layout.refusal)
    area_hint = AREAS.get(str(draft.zone), "")
    currency_hint = f".*{re.escape(currency.lower())}" if currency else ""
    hints = (area_hint, currency_hint)
    columns = candidates.values(draft.quantity, draft.layout, hints, has_unit=bool(draft.unit_columns))
    if not columns:
        raise _missing_columns(draft)
    value = columns[0]
    rivals = candidates.rivals(value, draft.quantity, draft.layout)
    doubt = ""
    if columns[1:] and candidates.words[value].isdisjoint(OTHER_MEDIA):
        doubt = f"several columns may be the {draft.quantity.name}: {', '.join(table.header[at] for at in columns[:4])}"
    elif candidates.words[value] & OTHER_MEDIA:
        raise draft.error("this column doesn't seem to be about electricity; if it is, name it in column", value)
    elif candidates.words[value] & draft.quantity.other_words:
        draft.notes.append(f"the column {found(table.header[value])} is read as the {draft.quantity.name}")
    elif rivals and not candidates.is_named(value, draft.quantity.own_column):
        draft.notes.append(f"the column {found(table.header[value])} is read, not {found(table.header[rivals[0]])}")
    draft.listed = list(dict.fromkeys(columns + rivals))
    draft.fill("column", draft.name(value), doubt, is_guess=_has_equal(draft, value, columns))
    return value


def _has_equal(draft: Draft, value: int, columns: list[int]) -> bool:
    """Whether another column with varying values, and not a further rate or phase, is named as fittingly as ``value``.

    A name with a unit fits at least as well as a name without a unit.
    """
    candidates = draft.candidates
    parts = parts_with(value, draft.table, columns)
    others = [at for at in columns if at not in parts and candidates.varies(at)]
    if not candidates.has_unit(value, draft.quantity) and any(candidates.has_unit(at, draft.quantity) for at in others):
        return True
    best = narrowed([value, *others], lambda at: candidates.words[at] & draft.quantity.words)
    return best != [value]


def choose_time_columns(draft: Draft, value: int) -> list[int]:
    """Return the columns with the time."""
    found_ways, end = draft.candidates.times(value)
    named = draft.settle("time_column", None)
    ways = [indices_of(draft.table, named)] if named else [_with_parts_of_time(draft, way) for way in found_ways]
    if not ways:
        raise _missing_columns(draft)
    names = [[draft.name(at) for at in way] if way[1:] else draft.name(way[0]) for way in ways]
    is_open = bool(ways[1:]) and not draft.layout.value
    draft.fill("time_column", names[0], "several columns may be the time" if is_open else "", names)
    is_found_start = ways[0] in found_ways and draft.given.time_is != "end"
    if end is not None and is_found_start:
        draft.fill("end_column", draft.name(end))
    return ways[0]


def _with_parts_of_time(draft: Draft, way: list[int]) -> list[int]:
    """Add the columns of year, month, day and minute to a time whose hour has a column of its own."""
    if not draft.candidates.counts_hours(way[-1]):
        return way

    def named(*patterns: str) -> list[int]:
        return [at for name in patterns for at in draft.candidates.numbers if draft.candidates.is_named(at, name)]

    minute = [at for at in named("minutes?") if draft.candidates.varies(at)][:1]
    if len(way) == 2:
        return [*way, *minute]
    date = named("year|jahr", "month|monat", "day|tag")
    return [*date, *way, *minute] if len(date) == 3 else way


def drop_footer(draft: Draft, times: list[int]) -> None:
    """Leave out the rows at the end that have a text in place of a time."""
    footer = list(takewhile(lambda row: not _may_be_time(time_text(row, times)), reversed(draft.rows)))
    if footer and len(footer) < len(draft.rows) and draft.given.footer_rows is None:
        del draft.rows[-len(footer) :]
        draft.notes.append(f"its rows from {draft.table.place(footer[-1].line)} on have no time, and are left out")


def drop_sums_of_days(draft: Draft, times: list[int]) -> None:
    """Leave out the rows that have a text in place of the hour's number, such as "Total" in any language."""
    hours = [row for row in draft.rows if row.cells[times[-1]].isdecimal()]
    if 0 < len(hours) < len(draft.rows) and draft.candidates.counts_hours(times[-1]):
        draft.notes.append(f"{len(draft.rows) - len(hours):,} rows have no number of an hour, and are left out")
        draft.rows = hours


def choose_table(draft: Draft, value: int, times: list[int]) -> None:
    """Ask which table to read if several tables have values for the same times."""
    own_rows = without_other_tables(draft.table, draft.rows, times, value)
    if left_out := len(draft.rows) - len(own_rows):
        draft.notes.append(f"{left_out:,} rows below other headers are left out; header_line chooses another header")
        draft.rows = own_rows
    tables = rival_tables(draft.table, draft.rows, times, value)
    if not tables:
        return
    totals = {line: sum(draft.numbers(value, rows)) for line, rows in tables.items()}
    chosen = max(totals, key=totals.__getitem__) if draft.given.header_line is None else min(tables)
    listed = ", ".join(f"{total:,.1f} below {draft.table.place(line)}" for line, total in totals.items())
    doubt = f"it has several tables for the same times, which add up to {listed}"
    may_be_phases = len(set(totals.values())) > 2
    draft.fill("header_line", chosen, doubt, list(tables), is_guess=may_be_phases)
    draft.rows = tables[chosen]
    draft.notes.append(f"of its tables for the same times, the one below {draft.table.place(chosen)} is read")


def choose_rows(draft: Draft, value: int, times: list[int]) -> None:
    """Ask which rows to read if the times repeat, and another column distinguishes the rows."""
    chosen: dict[str, str | list[str]] = {}
    while labels := telling_labels(draft.rows, [time_text(row, times) for row in draft.rows], value):
        name = draft.table.header[labels.column]
        text = (draft.file.rows or {}).get(name)
        if text is not None:  # the chosen label is the beginning of another, as in "Hall East"
            groups = draft.rows_by_label({name: text})
            whole = [text] if isinstance(text, str) else text
            exact = ([row for row in rows if row.cells[labels.column] in whole] or rows for rows in groups)
            draft.rows = list(chain.from_iterable(exact))
            return
        if draft.given.rows is not None:
            return
        alternatives = [chosen | {name: kind} for kind in labels.kinds]
        likeliest, *equals = labels.fitting(draft.quantity)
        parts = labels.addable(draft.quantity)
        if parts[1:] and not draft.is_price:
            alternatives.insert(0, chosen | {name: parts})
        chosen = chosen | {name: likeliest}
        doubt = f"each time has several rows, which differ in {found(name)}"
        draft.fill("rows", chosen, doubt, alternatives, labels.column, is_guess=bool(equals))
        draft.keep_rows({name: chosen[name]})


def _missing_columns(draft: Draft) -> DocumentError:
    there = ", ".join(filter(None, draft.table.header))
    if draft.is_price and draft.candidates.numbers:
        there += ". If these are no prices, put the file under load or solar"
    return draft.error(
        f"expected columns with the time and the {draft.quantity.name}, with values in them; there are {there}. "
        "Set time_column and column beside file, or header_line if the names are in another line"
    )


def _may_be_time(text: str) -> bool:
    return text[:1].isdigit() or TIME.match(text) is not None
