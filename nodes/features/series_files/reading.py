"""Reads a file into intervals with a value each, as a complete ``SeriesFile`` says."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, time, timedelta, tzinfo
from itertools import groupby, pairwise
from math import fsum, inf, isnan
from operator import attrgetter, itemgetter
from statistics import median_low
from typing import NamedTuple

from nodes.features.series_files.columns import Numbers, index_of, indices_of
from nodes.features.series_files.entries import (
    HOUR_S,
    SHORTEST_DAY_S,
    Entry,
    added,
    dark_times,
    held,
    hours_of,
    less,
    with_pauses,
)
from nodes.features.series_files.layouts import SOLAR
from nodes.features.series_files.recognition import Recognition
from nodes.features.series_files.registers import differences
from nodes.features.series_files.series_file import SeriesFile
from nodes.features.series_files.times import MONDAY, Times
from nodes.features.series_files.units import Unit, given_unit
from nodes.util.documents.problems import DocumentError, found
from nodes.util.documents.tables import Row, Table

_TOO_COARSE = (
    "expected the energy of each quarter of an hour, or values at least every hour. Longer intervals are too coarse, because "
    "they hide the peaks. If the file has such values, check unit, and set time_column to the columns of date and time of day"
)
_DAY_S = 24 * HOUR_S
_ROWS_ORDERED = 200
_STEADY_STEPS_MIN = 4
"""Number of equal steps in a row that show a meter's interval, and no missing rows."""
_PLAUSIBLE_PEAK_W = 10_000_000
"""Highest peak that causes no note.

Few sites consume or generate more, so a higher peak usually comes from a wrong unit.
"""


class ContradictionError(DocumentError):
    """Two rows have different values for the same time."""


class OverlapError(DocumentError):
    """An interval ends after the next interval has begun."""


class Columns(NamedTuple):
    """Indices of a table's columns."""

    time: list[int]
    end: int | None
    value: int


@dataclass(frozen=True, slots=True)
class Series:
    """The values of a file, as prices per kWh or as watts."""

    table: Table
    columns: Columns
    unit: Unit
    entries: list[Entry]
    """The values, sorted by time and without overlaps. There may be gaps."""
    zone: tzinfo
    """The site's time zone."""
    typical_days: int
    """Number of days of a typical day (1) or week (7) without dates, or 0 for a file with dates.

    The entries of a typical day or week cover the whole period.
    """
    notes: list[str]
    """Notes for the user about assumptions and conversions."""
    file: SeriesFile
    """The complete record by which the file was read."""
    local_zone: tzinfo | None
    """The zone in which the file's times were read, or None if the times have offsets."""
    peak_zone: tzinfo
    """The zone or offset in which the file writes the time of its highest value."""

    def gaps(self) -> Iterator[tuple[Entry, Entry]]:
        """Yield the entries before and after each gap.

        Some files end an interval a second early, which doesn't count as a gap.
        """
        return ((before, after) for before, after in pairwise(self.entries) if before.until_s < after.from_s - 1)

    def error(self, entry: Entry, message: str) -> DocumentError:
        """Return an error at the time of an entry."""
        return self.table.error(entry.line, self.columns.time[0], message)


_Stamped = Sequence[tuple[Row, datetime, float]]
"""Rows, each with its time as written and its value."""


def read_recognised(recognition: Recognition) -> Series:
    """Read a file whose keys are complete. Raises ``DocumentError``."""
    longest, *others = recognition.rows_of_labels()
    if not others:
        return _read_net(recognition, longest, None)
    if recognition.is_price:  # a missing price must never count as 0
        raise recognition.error("rows: expected one label for prices; only load and solar power are added")
    main = _read_net(recognition, longest, inf)
    step_s = median_low(entry.until_s - entry.from_s for entry in main.entries)
    parts = [main, *(_read_net(recognition, rows, step_s) for rows in others)]
    entries = added([part.entries for part in parts])
    notes = list(dict.fromkeys(note for part in parts for note in part.notes))
    notes.append(f"the rows of {len(parts)} labels are added")
    for part in parts:
        if (missing_hours := hours_of(entries) - hours_of(part.entries)) >= 1:
            place = part.table.place(part.entries[0].line)
            notes.append(f"the label in {place} has no value for {missing_hours:,.0f} h, and then counts as 0")
    return replace(main, entries=entries, notes=notes)


def _read_net(recognition: Recognition, rows: list[Row], step_s: float | None) -> Series:
    """Read the rows of one label, and subtract the columns in ``minus``.

    ``step_s`` is the interval of the label with the most rows: ``inf`` for that label itself, and None if no labels
    are added.
    """
    file = recognition.file
    series = _read(recognition, rows, file, step_s)
    if not file.minus:
        return series
    # The subtracted columns are a series of their own, because the difference of two registers doesn't only rise.
    first, *others = file.minus
    subtracted = _read(
        recognition, rows, file.model_copy(update={"column": first, "plus": others, "fees": None}), step_s
    )
    return replace(series, entries=less(series.entries, subtracted.entries))


def _read(recognition: Recognition, rows: list[Row], file: SeriesFile, step_s: float | None) -> Series:
    assert file.column is not None
    assert file.time_column is not None
    table = recognition.table
    zone = recognition.zone
    is_price = recognition.is_price
    notes = list(recognition.notes)
    end = index_of(table, file.end_column) if file.end_column else None
    columns = Columns(indices_of(table, file.time_column), end, index_of(table, file.column))
    unit = recognition.unit()
    if file.running_total and not unit.is_energy:
        raise table.error(table.header_line, columns.value, "running_total: expected a unit of energy, such as kWh")

    # A row with an empty cell keeps its place among the times, and becomes a gap at the end.
    times = Times(table, rows[0], columns.time, file, zone)
    values = _values(table, rows, file, unit, columns.value, notes)
    stamped = _in_order(rows, values, times)
    if not is_price:  # a price must be known for every hour, so a zone that doesn't fit is an error
        stamped = _without_skipped_hour(stamped, times, is_end=file.time_is == "end")
    if not stamped:
        raise times.error(f"its times don't exist in {times.zone}; check time_zone")
    if unit.is_energy and not file.running_total:
        stamped = _without_spacer_rows(stamped, notes)
    if file.duplicates is not None:
        stamped = _without_duplicates(stamped, times, notes, keeps_last=file.duplicates == "last")
    if file.time_is == "end":
        entries = _by_ends(times, columns, stamped)
    else:
        entries = _by_starts(times, columns, stamped, notes, is_energy=unit.is_energy, is_price=is_price)
    if file.running_total:
        entries = differences(entries, notes, is_at_end=file.time_is == "end" or end is not None)
    elif step_s is not None and end is None:
        entries = with_pauses(entries, step_s, is_at_end=file.time_is == "end")
    entries = _with_ends(times, entries, is_price=is_price)
    first_s = min((entry.from_s for entry in entries), default=0)
    last_s = max((entry.until_s for entry in entries), default=0)
    entries = [entry for entry in entries if not isnan(entry.value)]
    if not entries:
        raise times.error(_TOO_COARSE)
    if unit.is_energy:
        entries = _as_power(times, entries)
    if recognition.quantity is SOLAR and dark_times(entries, first_s, last_s):
        entries = _with_nights(entries, first_s, last_s, zone, notes)
    if not is_price and (peak_w := max(entry.value for entry in entries)) > _PLAUSIBLE_PEAK_W:
        notes.append(f"read as {unit.text}, its peak is {peak_w / 1000:,.0f} kW; check the unit")
    if times.typical_days:
        entries = _closed(times, entries)
    local_zone = times.zone if times.has_local else None
    peak_line = max(entries, key=attrgetter("value")).line
    written_zone = next((written.tzinfo for row, written, _ in stamped if row.line == peak_line), None)
    peak_zone = local_zone or written_zone or zone
    return Series(
        table, columns, unit, entries, zone, times.typical_days, [*notes, *times.notes], file, local_zone, peak_zone
    )


def _values(table: Table, rows: list[Row], file: SeriesFile, unit: Unit, column: int, notes: list[str]) -> list[float]:
    """Return the value of each row: in watts, watt-hours or per kWh, with fees, without VAT, and scaled."""
    columns = [column, *indices_of(table, file.plus or [])]
    if len(set(columns)) < len(columns):
        raise table.error(table.header_line, column, "plus: expected other columns than column, each once")
    parts = [Numbers(table, rows, at, is_watts=unit.text in ("W", "Wh")) for at in columns]
    notes += parts[0].notes
    values = [
        unit.factor * _sum([part.of(row) for part in parts], is_register=bool(file.running_total)) for row in rows
    ]
    for name, fee_unit in (file.fees or {}).items():
        fees = Numbers(table, rows, index_of(table, name))
        factor = given_unit(table, fee_unit, is_price=True).factor
        values = [value + factor * fees.of(row) for value, row in zip(values, rows, strict=True)]
        notes.append(f"{found(name)} is added to the price")
    if file.negative is not None:
        sign = -1 if file.negative == "generation" else 1
        values = [0.0 if sign * value <= 0 else sign * value for value in values]
    scale = file.scale / (1 + (file.vat or 0) / 100)
    if file.kwp is not None and file.file_kwp is not None:
        scale *= file.kwp / file.file_kwp
    return [round(scale * value, 12) for value in values]


def _sum(numbers: list[float], *, is_register: bool) -> float:
    """Return the sum of a row's cells.

    Empty cells count as 0, because a rate that doesn't apply often has an empty cell. But a register is never 0, so an
    empty register makes the sum ``nan``.
    """
    filled = [number for number in numbers if not isnan(number)]
    return fsum(filled if filled and not is_register else numbers)


def _in_order(rows: list[Row], values: list[float], times: Times) -> _Stamped:
    """Return the rows with the times as written, the oldest first.

    An empty row in the hour skipped in spring is left out.
    """
    stamped = [
        (row, written, value)
        for row, value in zip(rows, values, strict=True)
        for written in times.written(row)
        if not (isnan(value) and times.is_skipped(written))
    ]
    if times.typical_days:
        stamped.sort(key=itemgetter(1))  # by time
    elif _is_newest_first(stamped, times):
        stamped.reverse()
    return _with_autumn_in_order(stamped, times)


def _is_newest_first(stamped: _Stamped, times: Times) -> bool:
    """Whether most of the first rows are later than the next row."""
    times_s = [times.end_s(written) for _, written, _ in stamped[:_ROWS_ORDERED]]
    return sum((before > after) - (before < after) for before, after in pairwise(times_s)) > 0


def _without_skipped_hour(stamped: _Stamped, times: Times, *, is_end: bool) -> _Stamped:
    """Leave out the rows in the hour that is skipped in spring, so that all other rows keep their time of day."""
    inside = timedelta(seconds=1 if is_end else 0)  # an interval may end as the skipped hour begins
    kept = []
    for row, written, value in stamped:
        if times.is_skipped(written) and times.is_skipped(written - inside):
            times.irregular_lines.append(row.line)
        else:
            kept.append((row, written, value))
    return kept


def _with_autumn_in_order(stamped: _Stamped, times: Times) -> _Stamped:
    """Restore the order of the rows in the hour that is repeated when summer time ends.

    A file sorted by clock time interleaves the two hours. The first row of each time is put before all second rows.
    """
    occurrences = Counter(written for _, written, _ in stamped)
    seen: Counter[datetime] = Counter()

    def is_repeated(stamp: tuple[Row, datetime, float]) -> bool:
        return occurrences[stamp[1]] == 2 and times.is_repeated(stamp[1])

    def occurrence(stamp: tuple[Row, datetime, float]) -> int:
        seen[stamp[1]] += 1
        return seen[stamp[1]]

    ordered: list[tuple[Row, datetime, float]] = []
    for is_in_that_hour, run in groupby(stamped, is_repeated):
        stamps = list(run)
        if is_in_that_hour:
            stamps.sort(key=occurrence)
        ordered += stamps
    return ordered


def _without_duplicates(stamped: _Stamped, times: Times, notes: list[str], *, keeps_last: bool) -> _Stamped:
    """Keep one row with a value for each time, except in the hour that is repeated when summer time ends."""
    lines: dict[datetime, list[int]] = defaultdict(list)
    for row, written, value in stamped:
        if not isnan(value) and not times.is_repeated(written):
            lines[written].append(row.line)
    choose = max if keeps_last else min
    kept_lines = {written: choose(rivals) for written, rivals in lines.items()}
    kept = [(row, written, value) for row, written, value in stamped if kept_lines.get(written, row.line) == row.line]
    notes.append(f"{len(stamped) - len(kept):,} of its {len(stamped):,} rows are left out as duplicates")
    return kept


def _without_spacer_rows(stamped: _Stamped, notes: list[str]) -> _Stamped:
    """Leave out the empty rows of a column with longer intervals than the table, such as hours beside quarters of
    an hour.
    """
    filled = [at for at, (_, _, value) in enumerate(stamped) if not isnan(value)]
    distances = Counter(
        stamped[after][1] - stamped[before][1] for before, after in pairwise(filled) if after > before + 1
    )
    if 2 * max(distances.values(), default=0) <= len(filled):
        return stamped
    notes.append("the column has values in only some rows, so each value is read as the energy until the next")
    return [stamped[at] for at in filled]


def _by_starts(
    times: Times,
    columns: Columns,
    stamped: _Stamped,
    notes: list[str],
    *,
    is_energy: bool,
    is_price: bool,
) -> list[Entry]:
    """Return the entries by time, without repetitions, and without a meter's sums of whole days."""
    entries = []
    for row, written, value in stamped:
        from_s = times.start_s(row, written)
        until_s = inf
        # Where clocks change, ends are often wrong, even by a day. The next start says it.
        is_at_change = offset_at(from_s, times.zone) != offset_at(from_s + HOUR_S, times.zone)
        if columns.end is not None and row.cells[columns.end] and not is_at_change and not times.typical_days:
            written_end = times.written(row, [columns.end])[0]
            until_s = _exclusive_end_s(from_s, times.end_s(written_end, from_s))
        entries.append(Entry(from_s, row.line, inf if until_s == from_s else until_s, value))

    # Some meters add a row with each day's sum, which would overlap the day's other rows.
    within_days = [entry for entry in entries if not SHORTEST_DAY_S <= entry.until_s - entry.from_s < inf]
    if is_energy and len(entries) / 2 < len(within_days) < len(entries):
        notes.append(f"its sums of whole days are left out: {len(entries) - len(within_days):,} of its rows")
        entries = within_days

    # A logger that takes the power at any second may do so twice in one second; then its later value counts.
    are_snapshots = not is_energy and sum(entry.from_s % 60 > 0 for entry in entries) > len(entries) / 2
    in_order = _one_per_time(times, columns, entries, is_strict=is_price, keeps_last=are_snapshots)
    return held(in_order) if are_snapshots and columns.end is None and not is_price else in_order


def _one_per_time(
    times: Times, columns: Columns, entries: list[Entry], *, is_strict: bool, keeps_last: bool
) -> list[Entry]:
    """Return the entries by time. A time may be repeated, as in joined exports, if its values agree or one is empty.

    Unless ``is_strict``, the values may also differ near a change of the clocks.
    """
    by_time: dict[float, Entry] = {}
    for entry in entries:
        other = by_time.setdefault(entry.from_s, entry)
        if isnan(other.value) or (keeps_last and not isnan(entry.value)):
            by_time[entry.from_s] = entry
        elif other.value != entry.value and not isnan(entry.value):
            if is_strict or not times.is_near_change(entry.from_s):
                advice = "check rows, time_zone and time_column, or keep one of them with duplicates: first or last"
                if not times.typical_days and 2 * len({one.from_s for one in entries}) < len(entries):
                    advice = "most rows repeat a time, so name all of the time's columns in time_column, or choose rows"
                when = time_words(entry.from_s, times.zone)
                if times.typical_days:
                    when = "this time of day"
                    advice = f"if the rows are several days, add their dates; otherwise {advice}"
                message = f"{times.table.place(other.line)} has another value for {when}; {advice}"
                raise ContradictionError([times.table.problem(entry.line, columns.value, message)])
            times.irregular_lines.append(entry.line)
    return sorted(by_time.values())


def _exclusive_end_s(from_s: float, until_s: float) -> float:
    """Convert an inclusive end to an exclusive end: 00:14 and 00:14:59 become 00:15."""
    missing_s = (from_s - until_s) % 900
    return until_s + missing_s if missing_s in (1, 60) else until_s


def _by_ends(times: Times, columns: Columns, stamped: _Stamped) -> list[Entry]:
    """Return the entries of rows that are stamped with the end of the interval.

    No interval is longer than the median step, unless the meter keeps to a longer step of at most an hour.
    """
    ends = []
    until_s = -inf
    before = stamped[0][1]
    for row, written, value in stamped:
        # Some meters give the midnight that ends a day the date of that day.
        ends_its_day = written.time() == time() and written.date() == before.date() and before.hour == 23
        if not ends_its_day:  # the midnight may be repeated
            before = written
        until_s = times.end_s(written + timedelta(days=ends_its_day), until_s)
        ends.append(Entry(until_s, row.line, until_s, value))
    ends = _one_per_time(times, columns, ends, is_strict=False, keeps_last=False)
    lengths_s = [inf, *(after.until_s - before.until_s for before, after in pairwise(ends))]
    usual_s = median_low(lengths_s)
    if usual_s == inf:
        raise times.error("expected several rows, or a column with the start")
    covered_s: list[float] = []
    for length_s, run in groupby(lengths_s):
        steps = len(list(run))
        is_new_interval = steps >= _STEADY_STEPS_MIN and length_s <= HOUR_S
        interval_s = length_s if is_new_interval else min(length_s, usual_s)
        covered_s += [interval_s] * steps
    return [end._replace(from_s=end.until_s - length_s) for end, length_s in zip(ends, covered_s, strict=True)]


def _with_ends(times: Times, entries: list[Entry], *, is_price: bool) -> list[Entry]:
    """Give each entry its end. Raises ``DocumentError`` at an overlap.

    In a series of equal steps of an hour or less, a longer step is a gap. In a list of changes, such as a tariff, each
    value lasts until the next, and the last has no end.
    """
    # Decide which of the two it is, by how regular the steps are.
    steps = [after.from_s - before.from_s for before, after in pairwise(entries)]
    repeated = sum(step == following and step <= HOUR_S for step, following in pairwise(steps))
    if times.typical_days:  # people write these by hand, with a row for each change
        is_series = repeated > 0 and len(set(steps)) == 1
    else:  # a missing price is an error, so even a short file is taken for a series if half of its steps are short
        is_mostly_short = is_price and 2 * sum(step <= HOUR_S for step in steps) >= len(steps)
        is_series = bool(steps) and (3 * repeated >= len(steps) or is_mostly_short)

    ended = []
    for at, entry in enumerate(entries):
        next_s = entries[at + 1].from_s if at < len(steps) else inf
        if next_s < entry.until_s < inf:
            message = f"{times.table.place(entry.line)} lasts until {time_words(entry.until_s, times.zone)}, after this begins; check end_column"
            raise OverlapError(times.error(message, entries[at + 1].line).problems)
        until_s = min(entry.until_s, next_s)
        if entry.until_s == inf and is_series:  # a market may change from hours to quarters within the file
            neighbours = steps[max(0, at - 1) : at] + steps[at + 1 : at + 2]
            length_s = min(HOUR_S, max(neighbours, default=HOUR_S))
            until_s = min(until_s, entry.from_s + length_s)
        ended.append(entry._replace(until_s=until_s))
    return ended


def _as_power(times: Times, entries: list[Entry]) -> list[Entry]:
    """Return the mean power of each interval's energy."""
    lengths_s = [entry.until_s - entry.from_s for entry in entries]
    if not 0 < min(lengths_s) <= max(lengths_s) <= HOUR_S:
        raise times.error(_TOO_COARSE)
    return [
        entry._replace(value=entry.value * HOUR_S / length_s)
        for entry, length_s in zip(entries, lengths_s, strict=True)
    ]


def _with_nights(entries: list[Entry], first_s: float, last_s: float, zone: tzinfo, notes: list[str]) -> list[Entry]:
    """Give solar power the value 0 at night. A file that leaves its nights out begins at dawn, and ends at dusk."""
    from_s = first_s - (first_s + offset_at(first_s, zone).total_seconds()) % _DAY_S
    until_s = last_s + -(last_s + offset_at(entries[-1].from_s, zone).total_seconds()) % _DAY_S
    nights = dark_times(entries, from_s, until_s)
    notes.append(f"it has no values for {hours_of(nights):,.0f} h in all, as at night, and then gives no power")
    return sorted(entries + nights)


def _closed(times: Times, entries: list[Entry]) -> list[Entry]:
    """Extend a typical day or week to cover the period from midnight to midnight.

    The last value holds until the first row.
    """
    begin_s = MONDAY.replace(tzinfo=times.zone).timestamp()
    end_s = (MONDAY + timedelta(times.typical_days)).replace(tzinfo=times.zone).timestamp()
    entries = [entry for entry in entries if entry.from_s < end_s] or [entries[0]._replace(from_s=begin_s)]
    first = entries[0]
    last = entries[-1]
    first_again_s = end_s + first.from_s - begin_s  # when the first row repeats
    if last.value and last.until_s < first_again_s:  # rows may be missing after a 0, as in the night of solar power
        message = f"expected rows for the whole {'day' if times.typical_days == 1 else 'week'}; add those that follow this one"
        raise times.error(message, last.line)
    before = [last._replace(from_s=begin_s, until_s=first.from_s)] if first.from_s > begin_s else []
    return [*before, *entries[:-1], last._replace(until_s=end_s)]


def offset_at(time_s: float, zone: tzinfo) -> timedelta:
    """Return a zone's offset from UTC at a time."""
    return datetime.fromtimestamp(time_s, zone).utcoffset() or timedelta()


def time_words(time_s: float, zone: tzinfo) -> str:
    """Format a time for messages, such as ``2026-03-02 08:00+01:00``."""
    return datetime.fromtimestamp(time_s, zone).isoformat(" ", "minutes")
