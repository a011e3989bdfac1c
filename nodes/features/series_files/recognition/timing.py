"""Recognises how the times of a series are meant.

A range, and a time beside a column of ends, are starts. Hours that are numbered from 1 are ends, and so are
"Messzeitpunkt" and SMA Sunny Explorer's times. Times are also ends in a meter's export of whole days, which begins a
step after midnight and ends at midnight, or goes from midnight to midnight with only the first value missing. A first
row at a time such as 00:15 marks the times as ends, unless the file has a column of power and a column ``time``.
"""

import re
from contextlib import suppress
from datetime import datetime, time, timedelta, timezone, tzinfo
from itertools import pairwise

from nodes.features.series_files.columns import MISSING
from nodes.features.series_files.recognition.draft import Draft
from nodes.features.series_files.time_formats import fitting_formats
from nodes.features.series_files.times import TIME, Times, consecutive_order, time_text, zone_in
from nodes.util.documents.problems import found
from nodes.util.documents.table_cells import date_order
from nodes.util.documents.tables import DateOrder, Row, time_zone

_HOUR = timedelta(hours=1)
_ROWS_TIMED = 100
_RANGE = re.compile(r"\d:\d\d.* (-|\u2013|to|bis) .*\d:\d\d|^\d\d?:\d\d ?[-\u2013] ?\d\d?:\d\d$")
"""Matches a cell with a start and an end."""
_SHORT_DATE = re.compile(r"\d\d([-/.])\d\d?\1\d\d?\b")


def find_zone_and_order(draft: Draft, times: list[int]) -> None:
    """Fill in the time zone, and the order of day and month."""
    _find_leading_year(draft, times)
    names = " ".join(draft.table.header[at] for at in times)
    words_of_format = re.sub("%.", " ", draft.file.time_format or "")
    has_date = draft.given.time_format or TIME.match(draft.rows[0].cells[times[0]])
    is_typical_year = len(times) == 3 and not has_date  # such a year has no summer time
    stated_zone = zone_in(f"{names} {words_of_format}") or _abbreviated_zone(words_of_format)
    draft.settle("time_zone", stated_zone, _standard_time(draft.zone) if is_typical_year else None)

    texts = [time_text(row, times) for row in draft.rows]
    order = draft.settle("date_order", date_order(texts) or _stated_order(draft, times[0]), consecutive_order(texts))
    if order is None and not draft.file.time_format and re.match(r"\d\d?([-/])\d\d?\1", texts[0]):
        likeliest = "mdy" if texts[0].upper().endswith("M") else "dmy"
        doubt = f"{found(texts[0])} may begin with the day or the month"
        draft.fill("date_order", likeliest, doubt, ["dmy", "mdy"], times[0])


def _standard_time(zone: tzinfo) -> str:
    """Return a zone's offset without summer time, such as ``+01:00``."""
    winter = datetime(2023, 1, 1, tzinfo=zone)
    standard = (winter.utcoffset() or timedelta()) - (winter.dst() or timedelta())
    return winter.replace(tzinfo=timezone(standard)).isoformat()[-6:]


def _abbreviated_zone(text: str) -> str | None:
    """Return the first abbreviation of a known time zone in a text, such as ``EST``."""
    for word in re.findall(r"\b[A-Z]{3,4}\b", text):
        with suppress(ValueError):
            time_zone(word)
            return str(word)
    return None


def _stated_order(draft: Draft, column: int) -> DateOrder | None:
    """Return the order of a format such as ``dd/MM/yyyy`` in a column's name or below the name."""
    below = "" if draft.unit_row is None else draft.unit_row.cells[column]
    stated = re.search(r"\b(dd|mm)\W(dd|mm)\Wyy", f"{draft.table.header[column]} {below}".lower())
    if stated is None:
        return None
    return "dmy" if stated[1] == "dd" else "mdy"


def _find_leading_year(draft: Draft, times: list[int]) -> None:
    """Ask about dates such as ``25-06-15``, if their days follow each other only when the year comes first."""
    if draft.given.date_order or not _SHORT_DATE.match(draft.rows[0].cells[times[0]]):
        return
    formats = fitting_formats([" ".join(row.cells[at] for at in times) for row in draft.rows])
    if len(formats) == 1 and formats[0].startswith("%y"):
        draft.fill("time_format", formats[0], "its dates seem to begin with the year", column=times[0])
    elif year_first := [codes for codes in formats if codes.startswith("%y-")]:
        draft.suggest("time_format", year_first[0], "its dates are read with the year last")


def find_start_or_end(draft: Draft, times: list[int], value: int, *, is_energy: bool) -> None:
    """Decide whether a row's time is the start or the end of its interval."""
    stated = _stated_side(draft, times)
    if draft.given.time_is or stated:
        draft.settle("time_is", stated)
        return

    # A meter's export of whole days that begins at 00:15 is stamped at the ends.
    rows = draft.rows_of_labels()[0]
    reader = Times(draft.table, rows[0], times, draft.file, draft.zone)
    outer = sorted({stamp.replace(tzinfo=None) for row in rows[:2] + rows[-2:] for stamp in reader.written(row)})
    first = outer[0]
    since_midnight = first - datetime.combine(first, time())
    begins_after_a_step = first + since_midnight in outer[1:2] and since_midnight <= _HOUR
    ends_at_midnight = outer[-1].time() == time()
    # Without that end, 01:00 may begin a day of another time zone, and a table of one's own may lack its first row.
    is_own_table = not is_energy and draft.candidates.is_named(times[0], "time(utc)?")
    is_of_whole_days = begins_after_a_step and (ends_at_midnight or (first.hour == 0 and not is_own_table))
    # Differences of a register go from midnight to midnight, and the first row has no reading before it.
    lacks_first_value = rows[0].cells[value] in MISSING and all(row.cells[value] not in MISSING for row in rows[1:])
    is_of_whole_days |= lacks_first_value and not since_midnight and ends_at_midnight and first < outer[-1]
    is_of_whole_days |= not reader.typical_days and _ends_day_at_own_midnight(reader, rows)
    if draft.settle("time_is", None, "end" if is_of_whole_days and not draft.is_price else "start") == "end":
        draft.notes.append("each time is read as the end of its interval")
    elif since_midnight and not draft.is_price and (is_energy or begins_after_a_step):
        draft.suggest("time_is", "end", "each time is read as the start of its interval")


def _stated_side(draft: Draft, times: list[int]) -> str | None:
    """Return ``start`` or ``end`` if the names of the columns, or the form of the times, say which a time is."""
    candidates = draft.candidates
    if candidates.is_end(times[-1]):
        return "end"
    if len(times) == 2 and candidates.counts_hours(times[1]):
        is_from_zero = any(cell in ("0", "00") for cell in candidates.cells[times[1]])
        return "start" if is_from_zero else "end"
    if len(times) == 4 and "24" in candidates.cells[times[3]]:  # year, month, day, and hours from 1
        return "end"
    has_end = draft.file.end_column or _RANGE.search(draft.rows[0].cells[times[-1]])
    return "start" if has_end or any(map(candidates.is_start, times)) else None


def _ends_day_at_own_midnight(reader: Times, rows: list[Row]) -> bool:
    """Whether the row after a day's last hour has the time 00:00, and still the date of that day."""
    written = [reader.written(row)[0].replace(tzinfo=None) for row in rows[:_ROWS_TIMED]]
    for at, (before, after) in enumerate(pairwise(written), 1):
        if after <= before:
            return before.hour == 23 and after == datetime.combine(before, time()) and after not in written[:at]
    return False
