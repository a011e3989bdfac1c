"""Arrivals and departures in a file of sessions, with warnings about dates that are probably wrong."""

import re
from datetime import UTC, date, datetime, timedelta, timezone, tzinfo

from nodes.features.points_files.context import Notes
from nodes.util.documents.problems import found
from nodes.util.documents.tables import (
    DateOrder,
    DateOrderUnknownError,
    DecimalMark,
    Row,
    TimeZoneUnknownError,
    date_order,
    decimal_mark,
    moment,
    number,
    simplified,
    time_zone,
)
from sim.city.recordings.session_cells import Flaw, SessionCells
from sim.city.recordings.session_columns import TIME_OF_DAY, Meaning, SessionFormat
from sim.scenario.schema import Replay

_DAY = timedelta(days=1)
_STAY_MAX = timedelta(days=30)
"""The longest window that a point's terms allow."""
_STAY_OF_SWAPPED = timedelta(days=27)
"""Length from which a stay suggests swapped day and month: with the two swapped, the next day is in the next month."""
_FIRST_YEAR = 2008
"""First plausible year: there were hardly any charging stations before. Clocks that were never set say 1970 or 2000."""

_TWICE = "a local time that occurs twice, as summer time ends, is taken for the first; add its offset, such as +01:00"
_NEXT_DAY = "an end at an earlier time of day than the start is taken to be on the next day"
_BY_DURATION = "the end isn't after the start, so the duration is taken"
_YEAR = "an impossible year; check the station's clock, and the dates' format"
_MONTH_LONG = "stays of 27 to 30 days; mostly day and month are swapped in a part of the file"
_SCATTERED = "dates in otherwise empty months, which would fit the others with day and month swapped"
_BOTH_ORDERS = "some dates begin with the day, others with the month; write all as YYYY-MM-DD"
_USUAL_ORDER = (
    "no date shows whether the day or the month is first; they are read as {order}, as is usual in this format; "
    "set fleet.replay.date_order to dmy or mdy"
)

_MIDNIGHT = re.compile(r"[T ]0?0:00(:00(\.0+)?)?(Z|\+00:00)?$")
_TIME_AS_NUMBER = re.compile(r"\d{5}\.\d+|\d{10}|\d{13}")
"""A spreadsheet's date with the time of day, or seconds or milliseconds since 1970."""
_HOURS_MINUTES = re.compile(r"(?:(\d{1,9}) ?d(?:ays?)?,? )?(\d{1,9}):(\d{2})(?::(\d{2})(?:[.,]\d+)?)?")
_WITH_UNITS = re.compile(
    r"P?(?:(\d{1,9}) ?d(?:ays?)?)?[T, ]*"
    r"(?:(\d{1,9}(?:[.,]\d+)?) ?(?:h|hrs?|hours?|std\.?))?[, ]*"
    r"(?:(\d{1,9}(?:[.,]\d+)?) ?(?:m|mins?|minutes?)\.?)?[, ]*"
    r"(?:(\d{1,9}(?:[.,]\d+)?) ?(?:s|secs?|seconds?|sek\.?))?",
    re.IGNORECASE,
)
"""Pattern of a duration with units: ``1h30m0s``, ``1 h 30 min``, ``PT1H30M``."""
_SECONDS = (86_400, 3_600, 60, 1)
_UNITS_S = (
    ("days", 86_400),
    *((unit, 3_600) for unit in ("hours", "hour", "hrs", "hr", "stunden", "std", "horas", "hora", "heures")),
    *((unit, 60) for unit in ("minutes", "minute", "mins", "min", "minuten", "minutos")),
    *((unit, 1) for unit in ("seconds", "secs", "sec", "sekunden", "sek", "segundos")),
    ("h", 3_600),
    ("s", 1),
)
"""Unit suffixes in the names of duration columns, with the seconds per unit."""
_DURATIONS: tuple[Meaning, ...] = ("duration", "charging_duration")


class SessionTimes:
    """Reads the times of rows. Methods raise ``Flaw``, or ``DocumentError`` if the whole file lacks what is needed."""

    def __init__(self, cells: SessionCells, known: SessionFormat, replay: Replay, notes: Notes) -> None:
        self._cells = cells
        self._table = cells.table
        self._notes = notes
        self._is_strict = replay.format == "auto"
        zone = replay.time_zone or known.time_zone
        self._zone = None if zone is None else time_zone(zone)
        self._in_utc = {
            meaning
            for meaning, indices in cells.indices.items()
            if known.time_zone == "UTC"
            or re.search(r"(?<![a-z])utc(?![a-z+-])", cells.table.header[indices[-1]].lower())
        }
        """Times that are in UTC, whatever the place's zone is."""
        self._zones: dict[str, tzinfo] = {}
        self._date_order: DateOrder | None = replay.date_order
        self._usual_date_order = known.date_order
        self._first_with_order: dict[DateOrder | None, int] = {}
        self._first_on: dict[date, int] = {}
        """The line of the first arrival of each day."""
        self._last_year = datetime.now(UTC).year + 1
        self._units: dict[Meaning, tuple[int, DecimalMark | None]] = {}
        """Seconds in the unit, and the decimal mark, of columns with durations that have a unit."""
        for meaning in _DURATIONS:
            name = simplified(cells.name(meaning)) if meaning in cells.indices else ""
            if name and (unit_s := next((unit for ending, unit in _UNITS_S if name.endswith(ending)), known.unit_s)):
                mark = decimal_mark(cells.texts(meaning)) or decimal_mark(cells.texts("energy_kwh", "energy_wh"))
                self._units[meaning] = unit_s, mark

    def arrival(self, row: Row) -> datetime:
        """Return when the vehicle came, in the zone in which the row gives that."""
        arrival = self._time(row, "arrival", self._text(row, "arrival"))
        if not _FIRST_YEAR <= arrival.year <= self._last_year:
            self._notes.add(_YEAR, f"{arrival.year:04d} in {self._table.place(row.line)}")
        self._first_on.setdefault(arrival.date(), row.line)
        return arrival

    def stay(self, row: Row, arrival: datetime) -> tuple[datetime, datetime]:
        """Return arrival and departure in the place's zone, with fixed offsets."""
        start = self._placed(row, "arrival", arrival)
        is_ambiguous = _occurs_twice(arrival)
        cells = self._cells
        if "duration" in cells.indices and not (cells.text(row, "departure") and cells.text(row, "departure", -1)):
            end = self._after_duration(row, start)
        else:
            departure = self._departure(row, arrival)
            is_ambiguous |= _occurs_twice(departure)
            end = self._placed(row, "departure", departure)
            if end <= start:  # of the hour that clocks repeat in autumn, the second one may be meant
                end = self._placed(row, "departure", departure.replace(fold=1))
                is_ambiguous = False  # then the arrival is in the first one
            if end - start > _STAY_MAX and self._is_strict:
                message = f"expected at most {_STAY_MAX.days} days after the arrival, found {end}"
                raise Flaw("departure", message + _swap_hint(start, end))
            if end <= start:
                if "duration" not in cells.indices:
                    raise Flaw("departure", f"expected a time after the arrival, found {end}{_swap_hint(start, end)}")
                end = self._after_duration(row, start)
                self._note(_BY_DURATION, row)
        if is_ambiguous:
            self._note(_TWICE, row)
        if end - start >= _STAY_OF_SWAPPED:
            self._note(_MONTH_LONG, row)
        return start, end

    def charging_s(self, row: Row, start: datetime, end: datetime) -> float | None:
        """Return for how long the vehicle took power during its stay; None if the row doesn't say."""
        if self._cells.text(row, "done_charging"):
            done = self._later_time(row, "done_charging", start)
            charging = _with_offset(done if _with_offset(done) > start else done.replace(fold=1)) - start
        elif self._cells.text(row, "charging_duration"):
            charging = self._duration(row, "charging_duration")
        else:
            return None
        return min(charging, end - start).total_seconds() if charging > timedelta(0) else None

    def _later_time(self, row: Row, meaning: Meaning, start: datetime) -> datetime:
        """Return a time after the arrival. Without a date, it is the first such time."""
        text = self._text(row, meaning)
        if not TIME_OF_DAY.fullmatch(text):
            return self._time(row, meaning, text)
        time = self._time(row, meaning, f"{start.date()} {text}")
        return time if time >= start else time + _DAY

    def check_dates(self) -> None:
        """Add notes about suspicious dates that show only when all rows are compared."""
        if "dmy" in self._first_with_order and "mdy" in self._first_with_order:
            self._notes.add(_BOTH_ORDERS, f"day first in {self._table.place(self._first_with_order['dmy'])}")
            self._notes.add(_BOTH_ORDERS, f"month first in {self._table.place(self._first_with_order['mdy'])}")
        # A spreadsheet with the other date order swaps the days up to the 12th, and leaves the later ones.
        certain = {(day.year, day.month) for day in self._first_on if day.day > 12}
        others = [day for day in self._first_on if (day.year, day.month) not in certain]
        if len({day.month for day in others}) > 1 and all((day.year, day.day) in certain for day in others):
            for day in others:
                self._notes.add(_SCATTERED, self._table.place(self._first_on[day]))

    def _note(self, note: str, row: Row) -> None:
        self._notes.add(note, self._table.place(row.line))

    def _text(self, row: Row, meaning: Meaning) -> str:
        """Return the text of a time in the row. Date and time of day from two columns are joined by a space."""
        text = self._cells.text(row, meaning)
        if not text:
            raise Flaw(meaning, "expected a time, found nothing")
        if len(self._cells.indices[meaning]) == 1:
            return text
        time_of_day = self._cells.text(row, meaning, 1)
        if not time_of_day:
            raise Flaw(meaning, "expected a time, found nothing", 1)
        return f"{_MIDNIGHT.sub('', text)} {time_of_day}"

    def _departure(self, row: Row, arrival: datetime) -> datetime:
        """Return the departure. Without a date of its own, it is the first such time after the arrival and the duration."""
        cells = self._cells
        indices = cells.indices["departure"]
        time_of_day = cells.text(row, "departure", -1)
        has_own_date = len(indices) == 2 and indices[0] != cells.indices["arrival"][0]
        if has_own_date or not TIME_OF_DAY.fullmatch(time_of_day):
            return self._time(row, "departure", self._text(row, "departure"))
        departure = self._time(row, "departure", f"{arrival.date()} {time_of_day}", arrival.tzinfo)
        start = _with_offset(arrival)
        if _with_offset(departure.replace(fold=1)) < start:
            departure += _DAY
            self._note(_NEXT_DAY, row)
        if cells.text(row, "duration"):
            missing = start + self._duration(row) - _with_offset(departure)
            departure += _DAY * max(0, round(missing / _DAY))
        return departure

    def _time(self, row: Row, meaning: Meaning, text: str, usual_zone: tzinfo | None = None) -> datetime:
        if ":" not in text and not _TIME_AS_NUMBER.fullmatch(text):
            advice = f"; fleet.replay.columns.{meaning} names another column" if text.isdecimal() else ""
            raise Flaw(meaning, f"expected a date with the time of day, found {found(text)}{advice}")
        if text[4:5] != "-":
            if TIME_OF_DAY.fullmatch(text):
                advice = f"name its column too, with fleet.replay.columns.{meaning}: [DATE, TIME]"
                raise Flaw(meaning, f"expected a date before {found(text)}; {advice}")
            self._first_with_order.setdefault(date_order([text]), row.line)
        try:
            zone = UTC if meaning in self._in_utc else self._named_zone(row, meaning) or usual_zone or self._zone
            try:
                time = moment(text, zone, self._date_order)
            except DateOrderUnknownError as error:
                self._date_order = self._find_date_order(row, meaning, error)
                time = moment(text, zone, self._date_order)
        except TimeZoneUnknownError as error:
            message = f"{error}; set fleet.replay.time_zone, such as Europe/Lisbon"
            raise self._table.error(row.line, self._cells.column(meaning), message) from error
        except ValueError as error:
            raise Flaw(meaning, str(error)) from error
        if not date.min.year < time.year < date.max.year:  # programs write these for none; sums with them overflow
            raise Flaw(meaning, f"expected a time, found {found(text)}, which has an impossible year")
        return time

    def _find_date_order(self, row: Row, meaning: Meaning, error: DateOrderUnknownError) -> DateOrder:
        shown = date_order(self._cells.texts("arrival", "departure"))
        if shown is not None:
            return shown
        if self._usual_date_order is None:
            message = f"{error}, or set fleet.replay.date_order to dmy or mdy"
            raise self._table.error(row.line, self._cells.column(meaning), message) from error
        order = "day/month/year" if self._usual_date_order == "dmy" else "month/day/year"
        self._note(_USUAL_ORDER.format(order=order), row)
        return self._usual_date_order

    def _named_zone(self, row: Row, meaning: Meaning) -> tzinfo | None:
        """Return the time zone that the row names for a time, or None. Raises ``ValueError``."""
        name = self._cells.text(row, "arrival_zone" if meaning == "arrival" else "departure_zone")
        if name and name not in self._zones:
            self._zones[name] = time_zone(name)
        return self._zones.get(name)

    def _placed(self, row: Row, meaning: Meaning, time: datetime) -> datetime:
        """Return the same time in the place's zone: many exports are in UTC, and days should begin at midnight there."""
        try:
            zone = self._named_zone(row, meaning) or self._zone
        except ValueError as error:
            raise Flaw(meaning, str(error)) from error
        return _with_offset(time if zone is None or time.tzinfo is zone else time.astimezone(zone))

    def _after_duration(self, row: Row, start: datetime) -> datetime:
        duration = self._duration(row)
        if duration <= timedelta(0):
            raise Flaw("duration", f"expected more than nothing, found {found(self._cells.text(row, 'duration'))}")
        return start + duration

    def _duration(self, row: Row, meaning: Meaning = "duration") -> timedelta:
        text = self._cells.text(row, meaning)
        parts = _HOURS_MINUTES.fullmatch(text) or _WITH_UNITS.fullmatch(text)
        if parts is not None and any(parts.groups()):
            amounts = (float((part or "0").replace(",", ".")) for part in parts.groups())
            seconds = sum(amount * unit_s for amount, unit_s in zip(amounts, _SECONDS, strict=True))
        else:
            seconds = self._seconds(text, meaning)
        if abs(seconds) > _STAY_MAX.total_seconds():
            raise Flaw(meaning, f"expected at most {_STAY_MAX.days} days, found {found(text)}")
        return timedelta(seconds=seconds)

    def _seconds(self, text: str, meaning: Meaning) -> float:
        """Return a duration that is a number in the unit of its column."""
        unit_s, usual_mark = self._units.get(meaning, (None, None))
        decimal = decimal_mark([text]) or usual_mark
        if decimal is None and unit_s == 3_600 and "," in text:  # 2,735 as thousands is more than any stay
            decimal = ","
        try:
            value = number(text, decimal)
        except ValueError as error:
            raise Flaw(meaning, f"expected a duration such as 1:30:00: {error}") from error
        if unit_s is None:
            message = f"{found(text)} has no unit; name the column {meaning}_min, {meaning}_s or {meaning}_h"
            if value < 1:
                message += f"; a spreadsheet's durations need {meaning}_days"
            if meaning == "duration" and "departure" in self._cells.indices:  # the other rows do without the duration
                raise Flaw(meaning, message)
            raise self._table.error(self._table.header_line, self._cells.column(meaning), message)
        return value * unit_s


def _swap_hint(start: datetime, end: datetime) -> str:
    """Return a question for a message, if swapping day and month in one or both dates gives an ordinary stay."""
    starts, ends = (
        [time, *([time.replace(month=time.day, day=time.month)] if time.day <= 12 else [])] for time in (start, end)
    )
    is_ordinary = any(timedelta(0) < later - earlier < 7 * _DAY for earlier in starts for later in ends)
    return "; are day and month swapped?" if is_ordinary else ""


def _occurs_twice(time: datetime) -> bool:
    """Whether clocks show this local time twice, because they are set back."""
    if isinstance(time.tzinfo, timezone):
        return False
    first = time.replace(fold=0).utcoffset()
    second = time.replace(fold=1).utcoffset()
    return first is not None and second is not None and first > second


def _with_offset(time: datetime) -> datetime:
    """Return the time with its offset from UTC as its zone. Python ignores offsets between two times of the same zone."""
    offset = time.utcoffset()
    assert offset is not None
    return time if isinstance(time.tzinfo, timezone) else time.replace(tzinfo=timezone(offset), fold=0)
