"""Recognises how the times of a series are meant."""

import re
from contextlib import suppress
from datetime import datetime, time, timedelta
from itertools import pairwise

from nodes.documents.problems import DocumentError, found
from nodes.documents.tables import DateOrder, Row, time_zone
from nodes.series.columns import MISSING
from nodes.series.layouts import PRICE
from nodes.series.recognition.draft import Draft
from nodes.series.time_formats import fitting_formats
from nodes.series.times import TIME, Times, order_of_dates, time_text, zone_in

_SHORTEST_DAY = timedelta(hours=23)
_ROWS_TIMED = 100
_SHORT_DATE = re.compile(r"\d\d([-/.])\d\d?\1\d\d?\b")


def find_zone_and_order(draft: Draft, times: list[int]) -> None:
    """Fill in the time zone, and the order of day and month."""
    _find_leading_year(draft, times)
    names = " ".join(draft.table.header[at] for at in times)
    words_of_format = re.sub("%.", " ", draft.file.time_format or "")
    zone = zone_in(f"{names} {words_of_format}") or _abbreviated_zone(words_of_format) or draft.layout.zone
    if any(title.endswith(f"Units: {draft.table.header[times[0]]} in UTC") for title in draft.titles):
        zone = "UTC"  # as Renewables.ninja states it
    has_date = draft.given.time_format or TIME.match(draft.rows[0].cells[times[0]])
    if len(times) == 3 and not has_date:  # a typical year has no summer time
        winter = datetime(2023, 1, 1, tzinfo=draft.zone)
        standard = (winter.utcoffset() or timedelta()) - (winter.dst() or timedelta())
        zone = f"{'-' if standard < timedelta() else '+'}{datetime.min + abs(standard):%H:%M}"  # noqa: DTZ901 - a duration
    draft.fill("time_zone", zone or None)

    texts = [time_text(row, times) for row in draft.rows]
    order = draft.given.date_order or draft.layout.order or order_of_dates(texts) or _stated_order(draft, times[0])
    if order is None and not draft.file.time_format and re.match(r"\d\d?([-/])\d\d?\1", texts[0]):
        likeliest = "mdy" if texts[0].upper().endswith("M") else "dmy"
        doubt = f"{found(texts[0])} may begin with the day or the month"
        draft.fill("date_order", likeliest, doubt, ["dmy", "mdy"], times[0])
    else:
        draft.fill("date_order", order)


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
    elif not draft.given.time_format and (year_first := [codes for codes in formats if codes.startswith("%y-")]):
        draft.suggest("time_format", year_first[0], "its dates are read with the year last")


def refuse_days(draft: Draft, times: list[int]) -> None:
    """Raise an error if the rows are days or months, before the user is asked anything else."""
    reader = Times(draft.table, draft.rows[0], times, draft.file, draft.zone)
    if reader.typical_days:
        return
    written: set[datetime] = set()
    for row in draft.rows[:_ROWS_TIMED]:
        with suppress(DocumentError):  # how the times are meant isn't settled yet, so errors come later
            written.update(time.replace(tzinfo=None) for time in reader.written(row))
    steps = sorted(after - before for before, after in pairwise(sorted(written)))
    if steps[1:] and steps[len(steps) // 2] >= _SHORTEST_DAY:
        raise draft.error(
            "its values are for days or longer, which is too coarse, because sums of days hide the peaks; export the "
            "energy of each quarter of an hour, or at least of each hour. If the file has such values, set time_column to the columns of "
            "date and time of day, and time_format if needed",
            times[0],
        )


def find_start_or_end(draft: Draft, times: list[int], value: int, *, is_energy: bool) -> None:
    """Decide whether a row's time is the start or the end of its interval."""
    if draft.given.time_is is not None:
        return
    if draft.candidates.is_end(times[-1]):
        draft.fill("time_is", "end")
        return
    if len(times) == 2 and draft.candidates.counts_hours(times[1]):
        is_from_zero = any(cell in ("0", "00") for cell in draft.candidates.cells[times[1]])
        draft.fill("time_is", "start" if is_from_zero else "end")
        return

    # No name tells it. But a meter's export that begins at 00:15 is stamped at the ends.
    rows = draft.rows_of_labels()[0]
    reader = Times(draft.table, rows[0], times, draft.file, draft.zone)
    outer = sorted({stamp.replace(tzinfo=None) for row in rows[:2] + rows[-2:] for stamp in reader.written(row)})
    last = reader.written(rows[-1])[0].replace(tzinfo=None)
    first = outer[0]
    midnight = time()
    begins_after_a_step = False
    if outer[1:] and first.time() != midnight:
        step = outer[1] - first
        begins_after_a_step = (first - step).time() == midnight
    is_export = draft.quantity is not PRICE and not draft.candidates.is_named(value, "powerk?w")
    has_end = draft.file.end_column is not None
    # Hours that begin at 01:00 may also be a day of another time zone.
    is_of_whole_days = begins_after_a_step and (first.hour == 0 or outer[-1].time() == midnight)
    # Differences of a register go from midnight to midnight, and the first row has no reading before it.
    lacks_first_value = rows[0].cells[value] in MISSING and all(row.cells[value] not in MISSING for row in rows[1:])
    is_of_whole_days |= lacks_first_value and first < last and first.time() == last.time() == midnight
    is_of_whole_days |= not reader.typical_days and _ends_day_at_own_midnight(reader, rows)
    is_of_sunny_explorer = any("|Tool SE|" in title for title in draft.titles)
    is_end = draft.layout.is_stamped_at_end or is_of_sunny_explorer or (is_export and not has_end and is_of_whole_days)
    draft.fill("time_is", "end" if is_end else "start")
    may_be_end = is_energy or (draft.quantity is not PRICE and begins_after_a_step)
    if is_end:
        draft.notes.append("each time is read as the end of its interval")
    elif may_be_end and not has_end and first.time() != midnight:
        draft.suggest("time_is", "end", "each time is read as the start of its interval")


def _ends_day_at_own_midnight(reader: Times, rows: list[Row]) -> bool:
    """Whether the row after a day's last hour has the time 00:00, and still the date of that day."""
    written = [reader.written(row)[0].replace(tzinfo=None) for row in rows[:_ROWS_TIMED]]
    for at, (before, after) in enumerate(pairwise(written), 1):
        if after <= before:
            return before.hour == 23 and after == datetime.combine(before, time()) and after not in written[:at]
    return False
