"""Recognises which columns and rows of a table hold the series."""

import re
from itertools import chain, takewhile

from nodes.documents.problems import DocumentError, found
from nodes.series.columns import index_of, indices_of, narrowed
from nodes.series.labels import telling_labels
from nodes.series.layouts import AREAS, OTHER_MEDIA, PRICE, PVWATTS, SOLAR
from nodes.series.recognition.draft import Draft
from nodes.series.stacked import rival_tables, without_other_tables
from nodes.series.sums import namesakes, parts_with, without_double_counting
from nodes.series.times import TIME, time_text


def choose_value_column(draft: Draft, currency: str) -> int:
    """Return the column with the values."""
    table = draft.table
    candidates = draft.candidates
    if draft.given.column is not None:
        value = index_of(table, draft.given.column)
        if not candidates.cells[value]:
            raise draft.error("the column has no values", value)
        return value
    if not draft.layout.value and table.find("T2m") is not None and table.find("WS10m") is not None:
        raise draft.error(
            "expected PVGIS's hourly data with PV power, found only the weather; download it with PV power"
        )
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
    draft.is_guess |= _has_equal(draft, value, columns)
    draft.fill("column", draft.name(value), doubt, [draft.name(at) for at in draft.listed])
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
    ways, end = draft.candidates.times(value)
    if draft.given.time_column is not None:
        ways = [indices_of(draft.table, draft.given.time_column)]
    elif draft.layout is PVWATTS:
        ways = [indices_of(draft.table, ["Month", "Day", "Hour"])]
    else:
        ways = [_with_parts_of_time(draft, way) for way in ways]
    if not ways:
        raise _missing_columns(draft)
    names = [[draft.name(at) for at in way] if way[1:] else draft.name(way[0]) for way in ways]
    is_open = bool(ways[1:]) and not draft.layout.value
    draft.fill("time_column", names[0], "several columns may be the time" if is_open else "", names)
    is_found_start = ways[0] in draft.candidates.times(value)[0] and draft.given.time_is != "end"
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
    draft.fill("header_line", chosen, doubt, list(tables))
    may_be_phases = len(set(totals.values())) > 2
    draft.is_guess |= may_be_phases and draft.given.header_line is None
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
        draft.is_guess |= bool(equals)
        parts = labels.addable(draft.quantity)
        if parts[1:] and draft.quantity is not PRICE:
            alternatives.insert(0, chosen | {name: parts})
        chosen = chosen | {name: likeliest}
        doubt = f"each time has several rows, which differ in {found(name)}"
        draft.fill("rows", chosen, doubt, alternatives, labels.column)
        draft.keep_rows({name: chosen[name]})


def add_parts(draft: Draft, value: int) -> int:
    """Propose adding the columns of further rates or phases.

    Returns the main column, to which the others are added.
    """
    given = draft.given
    parts = parts_with(value, draft.table, draft.candidates.numbers)
    if draft.quantity is SOLAR and len(parts) == 1:
        parts = _inverters_with(draft, value)
    if given.plus is not None or draft.layout.value or len(parts) == 1:
        return value
    # Inverter 1 may happen to give as much as inverters 2 and 3, but a total has no such number.
    are_numbered = len({re.sub(r"[1-9]\d*", "1", draft.table.header[at]) for at in parts}) == 1
    are_distinct = draft.table.header.count(draft.table.header[value]) == 1
    first, *others = parts if are_numbered and are_distinct else without_double_counting(parts, draft.all_numbers)
    if given.column is not None:
        if others:
            names = [draft.name(at) for at in parts if at != value]
            draft.suggest("plus", names, "only one column is read, without the other rates or phases")
        return value
    draft.listed = list(dict.fromkeys(parts + draft.listed))
    draft.fill("column", draft.name(first))
    if others:
        words = draft.candidates.words
        may_include_another = any(words[one] < words[other] for one in parts for other in parts)  # usage, peak usage
        draft.is_guess |= may_include_another and not are_numbered
        doubt = "its columns seem to be rates or phases, or inverters, which have to be added"
        draft.fill("plus", [draft.name(at) for at in others], doubt, [[]], first)
    return first


def _inverters_with(draft: Draft, value: int) -> list[int]:
    """Return the columns that have the name and the unit of ``value``, as SMA's and Solar-Log's inverters have."""
    units = draft.table.header if draft.unit_row is None else draft.unit_row.cells
    return [at for at in namesakes(value, draft.table) if units[at] == units[value]]


def _missing_columns(draft: Draft) -> DocumentError:
    there = ", ".join(filter(None, draft.table.header))
    return draft.error(
        f"expected columns with the time and the {draft.quantity.name}, with values in them; there are {there}. "
        "Set time_column and column beside file, or header_line if the names are in another line"
    )


def _may_be_time(text: str) -> bool:
    return text[:1].isdigit() or TIME.match(text) is not None
