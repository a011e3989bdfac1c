"""Reads a file into intervals with a value each."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, time, timedelta, tzinfo
from itertools import pairwise
from math import inf, isfinite
from statistics import median_low
from typing import NamedTuple

from nodes.documents.problems import DocumentError, found
from nodes.documents.table_cells import DecimalMark, is_total, is_value, number
from nodes.documents.tables import Row, Table, simplified
from nodes.series.columns import Columns, columns_of, layout_of
from nodes.series.layouts import AREAS, OWN_POWER, PRICE, Layout, Quantity
from nodes.series.sources import table_of
from nodes.series.times import MONDAY, Times
from nodes.series.units import Unit, power_unit, price_unit, unit_text

_MISSING = ("", "-", "n/e", "N/A")
"""What downloads have in place of a value that isn't published yet."""
_HOUR_S = 3_600
_TWO_MEANINGS = re.compile(r"-?\d{1,3}[.,]\d{3}")


class Entry(NamedTuple):
    """A value from one time until another, in seconds since 1970."""

    from_s: float
    line: int
    until_s: float
    """``inf``: the file doesn't say."""
    value: float


@dataclass(frozen=True, slots=True)
class Series:
    """The values of a file, as prices per kWh or as watts."""

    table: Table
    columns: Columns
    unit: Unit
    entries: list[Entry]
    """By time, without overlaps. There may be gaps."""
    zone: tzinfo
    """The site's."""
    typical_days: int
    """1 or 7 for a typical day or week without dates, whose entries then cover it whole; else 0."""
    notes: list[str]
    """What was assumed or converted."""

    def gaps(self) -> Iterator[tuple[Entry, Entry]]:
        """Yield the entries before and after each gap. Some files end an hour at 59:59, which is none."""
        return ((before, after) for before, after in pairwise(self.entries) if before.until_s < after.from_s - 1)

    def error(self, entry: Entry, message: str) -> DocumentError:
        """Return an error at the time of an entry."""
        return self.table.error(entry.line, self.columns.time[0], message)


def read_series(path: str, zone: tzinfo, quantity: Quantity, currency: str = "") -> Series:
    """Read a file for a site in a time zone. ``currency`` chooses among prices in several. Raises ``DocumentError``."""
    table = table_of(path)
    known = layout_of(table)
    layout = known or Layout()
    rows = _rows_of(table, layout)
    if not rows:
        raise table.error(table.header_line, None, f"the file has no {'prices' if quantity is PRICE else 'values'}")
    below_header = (
        None if not rows[1:] or any(map(is_value, rows[0].cells)) or rows[0].cells[0][:1].isdigit() else rows.pop(0)
    )  # units
    columns = columns_of(table, rows, layout, quantity, (AREAS.get(str(zone), ""), currency.lower()))
    texts = {at: unit_text(table, rows, at, below_header) for at in (columns.value, *columns.fees)}
    unit = (price_unit if quantity is PRICE else power_unit)(table, columns.value, texts[columns.value], layout)
    factors = {columns.value: unit.factor} | {
        at: price_unit(table, at, texts[at], Layout(), is_plain=not unit.text).factor for at in columns.fees
    }
    notes = [*table.warnings, *(f"{found(table.header[at])} is added to the price" for at in columns.fees)]
    if columns.others and not re.match(f"price$|{OWN_POWER}", simplified(table.header[columns.value])):
        notes.append(
            f"the column {found(table.header[columns.value])} is read, not {found(table.header[columns.others[0]])}"
        )

    times = Times(table, rows, columns.time, layout, zone)
    stamped = [(row, written) for row in rows for written in times.written(row)]
    marks = {at: table.decimal_mark(at) for at in factors}
    is_watts = quantity is not PRICE and unit.factor == 1
    marks[columns.value] = marks[columns.value] or _likely_mark(table, columns.value, notes, is_watts=is_watts)

    def value(row: Row) -> float:
        total = 0.0
        for at, factor in factors.items():
            try:
                total += factor * number(
                    re.sub(r"R\$|US\$|[$€£]", "", row.cells[at].replace("\u2212", "-")).strip(), marks[at]
                )
            except ValueError as error:
                raise table.error(row.line, at, str(error)) from None
        if not isfinite(total):
            raise table.error(row.line, columns.value, f"expected a number, found {found(row.cells[columns.value])}")
        return round(total, 12)

    stamped = [
        (row, written)
        for row, written in stamped
        if row.cells[columns.value] not in _MISSING or not (known or times.is_skipped(written))
    ]
    if not stamped:
        raise table.error(table.header_line, columns.value, "the column has no values")
    if times.typical_days:
        stamped.sort(key=lambda each: each[1])
    elif times.end_s(stamped[0][1]) > times.end_s(stamped[-1][1]):  # the newest first
        stamped.reverse()
    is_own = quantity is PRICE or re.match(OWN_POWER, simplified(table.header[columns.value]))
    if columns.is_end or layout.is_stamped_at_end or (not is_own and columns.end is None and _are_ends(stamped)):
        notes += [] if columns.is_end else ["each time is read as the end of its interval"]
        entries = _by_ends(table, columns, times, [(row, written, value(row)) for row, written in stamped])
    else:
        entries = _by_starts(table, columns, times, [(row, written, value(row)) for row, written in stamped])
        if unit.is_energy and columns.end is None and stamped[0][1].time() != time():
            notes.append("each time is read as the start of its interval; if it is the end, name the column end")
    entries = _with_ends(table, columns, entries, zone, is_typical=bool(times.typical_days), is_price=quantity is PRICE)
    if unit.is_energy:
        entries = _as_power(table, columns, entries)
    if times.typical_days:
        entries = _closed(table, columns, entries, times)
    return Series(table, columns, unit, entries, zone, times.typical_days, [*notes, *times.notes])


def _rows_of(table: Table, layout: Layout) -> list[Row]:
    """Return the rows without totals, a footer, and ENTSO-E's second auction, which Germany and Austria have."""
    rows = (
        [row for row in table.without_broken_rows().rows() if row.cells[0][:1].isdigit()]
        if layout.has_footer
        else table.rows()
    )
    rows = [row for row in rows if not any(map(is_total, row.cells[:2]))]
    sequence = table.find("sequence")
    return [row for row in rows if sequence is None or not row.cells[sequence].endswith("2")] or rows


def _likely_mark(table: Table, column: int, notes: list[str], *, is_watts: bool) -> DecimalMark | None:
    """Return the decimal mark of ``1,883`` or ``1.883`` where no other number shows it, and add a note.

    No meter tells thousandths of a watt, and spreadsheets separate by semicolons where the comma is the decimal mark.
    """
    text = next(filter(_TWO_MEANINGS.fullmatch, table.column(column)), None)
    if text is None:
        return None
    mark: DecimalMark = "." if is_watts and "," in text else ","
    if mark == "," and not (table.separator == ";" and (is_watts or "," in text)):
        return None
    notes.append(f"{found(text)} is read as {number(text, mark):g}")
    return mark


def _are_ends(stamped: Sequence[tuple[Row, datetime]]) -> bool:
    """Whether an export of whole days begins one step after midnight, and ends at midnight."""
    first, second, last = (stamped[at][1].replace(tzinfo=None) for at in (0, min(1, len(stamped) - 1), -1))
    return first < second and (first - (second - first)).time() == last.time() == time() != first.time()


_Stamped = Sequence[tuple[Row, datetime, float]]


def _by_starts(table: Table, columns: Columns, times: Times, stamped: _Stamped) -> list[Entry]:
    """Return the entries by time, without repetitions."""
    by_time: dict[float, Entry] = {}
    for row, written, value in stamped:
        from_s, until_s = times.start_s(row, written), inf
        # Where clocks change, ends are often wrong: SMARD's is a day early. The next start says it.
        is_at_change = offset_at(from_s, times.zone) != offset_at(from_s + _HOUR_S, times.zone)
        if columns.end is not None and row.cells[columns.end] and not is_at_change and not times.typical_days:
            until_s = times.end_s(times.written(row, [columns.end])[0], from_s)
        if (other := by_time.setdefault(from_s, Entry(from_s, row.line, until_s, value))).value != value:
            message = (
                f"{table.place(other.line)} has another value for {time_words(from_s, times.zone)}; keep one of them, such "
                "as the rows of one area or one meter"
            )
            raise table.error(row.line, columns.value, message)
    return sorted(by_time.values())


def _by_ends(table: Table, columns: Columns, times: Times, stamped: _Stamped) -> list[Entry]:
    """Return the entries of rows that name the end of their interval, which is as long as most are."""
    ends_s = [-inf]
    for row, written, _ in stamped:
        ends_s.append(times.end_s(written, ends_s[-1]))
        if ends_s[-1] <= ends_s[-2]:
            raise table.error(row.line, columns.time[0], "expected a later time than in the row before")
    lengths_s = [after - before for before, after in pairwise(ends_s)]
    usual_s = median_low(lengths_s)
    if usual_s == inf:
        raise table.error(table.header_line, columns.time[0], "expected several rows, or a column with the start")
    return [
        Entry(until_s - min(length_s, usual_s), row.line, until_s, value)
        for (row, _, value), until_s, length_s in zip(stamped, ends_s[1:], lengths_s, strict=True)
    ]


def _with_ends(
    table: Table, columns: Columns, entries: list[Entry], zone: tzinfo, *, is_typical: bool, is_price: bool
) -> list[Entry]:
    """Give each entry its end. Raises ``DocumentError`` at an overlap.

    In a series of equal steps of an hour or less, a longer step is a gap. In a list of changes, such as a tariff, each
    value lasts until the next, and the last has no end.
    """
    steps = [after.from_s - before.from_s for before, after in pairwise(entries)]
    repeated = sum(step == following <= _HOUR_S for step, following in pairwise(steps))
    if is_typical:  # people write these by hand, with a row for each change
        is_series = repeated > 0 and len(set(steps)) == 1
    else:  # a missing price is an error, so even a short file is taken for a series if half of its steps are short
        is_mostly_short = is_price and 2 * sum(step <= _HOUR_S for step in steps) >= len(steps)
        is_series = bool(steps) and (3 * repeated >= len(steps) or is_mostly_short)
    ended = []
    for at, entry in enumerate(entries):
        next_s = entries[at + 1].from_s if at < len(steps) else inf
        if next_s < entry.until_s < inf:
            message = f"{table.place(entry.line)} lasts until {time_words(entry.until_s, zone)}, after this begins"
            raise table.error(entries[at + 1].line, columns.time[0], message)
        until_s = min(entry.until_s, next_s)
        if entry.until_s == inf and is_series:  # a market may change from hours to quarters within the file
            neighbours = steps[max(0, at - 1) : at] + steps[at + 1 : at + 2]
            until_s = min(until_s, entry.from_s + min(_HOUR_S, max(neighbours, default=_HOUR_S)))
        ended.append(entry._replace(until_s=until_s))
    return ended


def _as_power(table: Table, columns: Columns, entries: list[Entry]) -> list[Entry]:
    """Return the mean power of each interval's energy."""
    lengths_s = [entry.until_s - entry.from_s for entry in entries]
    if not 0 < min(lengths_s) <= max(lengths_s) <= _HOUR_S:
        message = (
            "expected the energy of each quarter of an hour, or at least of each hour; longer intervals hide the peaks"
        )
        raise table.error(table.header_line, columns.time[0], message)
    return [
        each._replace(value=each.value * _HOUR_S / length_s) for each, length_s in zip(entries, lengths_s, strict=True)
    ]


def _closed(table: Table, columns: Columns, entries: list[Entry], times: Times) -> list[Entry]:
    """Return a typical day or week from its first midnight to its last. The last value holds until the first row."""
    begin_s, end_s = (
        (MONDAY + timedelta(days)).replace(tzinfo=times.zone).timestamp() for days in (0, times.typical_days)
    )
    entries = [entry for entry in entries if entry.from_s < end_s] or [entries[0]._replace(from_s=begin_s)]
    first, last = entries[0], entries[-1]
    if last.value and last.until_s < end_s + first.from_s - begin_s:
        message = f"expected rows for the whole {'day' if times.typical_days == 1 else 'week'}; add those that follow this one"
        raise table.error(last.line, columns.time[0], message)
    before = [last._replace(from_s=begin_s, until_s=first.from_s)] if first.from_s > begin_s else []
    return [*before, *entries[:-1], last._replace(until_s=end_s)]


def offset_at(time_s: float, zone: tzinfo) -> timedelta:
    """Return the offset of a zone's clocks at a time."""
    return datetime.fromtimestamp(time_s, zone).utcoffset() or timedelta()


def time_words(time_s: float, zone: tzinfo) -> str:
    """Return ``2026-03-02 08:00+01:00``."""
    return datetime.fromtimestamp(time_s, zone).isoformat(" ", "minutes")
