"""Parses numbers and times as written by people and spreadsheets in the cells of tables.

Some texts have two meanings: ``1,234`` and ``3/2/2026``. A whole column mostly has a cell that reveals the convention;
``decimal_mark`` and ``date_order`` look for such a cell.
"""

import re
import unicodedata
from collections.abc import Iterable
from contextlib import suppress
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from typing import Literal
from zoneinfo import ZoneInfo

from nodes.util.documents.problems import found
from nodes.util.iso_time import iso_time

DecimalMark = Literal[".", ","]
DateOrder = Literal["dmy", "mdy"]
"""The order of day and month in a date such as ``3/2/2026``."""

_NOT_SIGNS = re.compile("[^\u00a8-\u00be\u02da\u2026\u2033\u2070-\u218f]+")
_INVISIBLE = re.compile("[\u00ad\u200b\u2060\ufeff]")
_SPACES = re.compile(r"[ \t]+")
_NUMBER = re.compile(r"[-+]?(?=[.,]?\d)(\d*)([.,]?)(\d*)(?:[eE][-+]?\d+)?")
_GROUPED = re.compile(
    r"[-+]?\d{1,3}(?:(?P<mark>[.,' \u00a0\u2009\u2019\u202f])\d{3})(?:(?P=mark)\d{3})*(?:(?P<decimal>[.,])\d*)?"
)
_CLOCK = (
    r"(?:[T ,]+(?P<hour>\d{1,2})(?:[:.](?P<minute>\d{2})|(?= ?[AaPp]\.?[Mm]))(?:[:.](?P<second>\d{2})(?:[.,]\d+)?)?"
    r"(?: ?(?P<half>[AaPp])\.?[Mm]\.?)?(?: ?(?P<zone>(?:GMT|UTC)?[-+]\d{2}(?::?\d{2})?|[A-Za-z]{3,4}|Z)(?: \([^)]*\))?)?)?"
)
_DATE = re.compile(r"(\d{1,4})([-/.])(\d{1,2})\2(\d{4}|\d{1,2})" + _CLOCK)
_EPOCH = re.compile(r"(1\d{9})(\d{3})?(\.\d+)?")
"""Seconds or milliseconds since 1970, from 2001 to 2033."""
_SERIAL = re.compile(r"([345]\d{4})(\.\d+)?" + _CLOCK)
"""A spreadsheet's serial date, in days, from 1982 to 2064."""
_SERIAL_START = datetime(1899, 12, 30)  # noqa: DTZ001 (a spreadsheet's dates have no zone)
_WEEKDAY = r"(?:[^\W\d]{2,10}\.?,? )?"
_MONTH_NAME = r"([^\W\d]{3,9})\.?"
_DAY_MONTH_YEAR = re.compile(
    rf"{_WEEKDAY}(\d{{1,2}})\.?[-/ ](?:de )?{_MONTH_NAME}[-/ ](?:de )?(\d{{4}}|\d\d(?![\d:])){_CLOCK}"
)
_MONTH_DAY_YEAR = re.compile(rf"{_WEEKDAY}{_MONTH_NAME} (\d{{1,2}}),? (\d{{4}}){_CLOCK}")
_TOTAL = re.compile(
    r"\W*((grand |sub-?)?totals?|totais|(zwischen)?summen?|sum|(ins)?gesamt(summe|leistung)?|soma|suma|somme|somma"
    r"|average|mean|mittelwert|durchschnitt|m[eé]dia|moyenne)\b",
    re.IGNORECASE,
)
_VALUE = re.compile(r"[-+\d\s.,:;|/]*\d[-+\d\s.,:;|/]*")
_OFFSET = re.compile(r"(?:GMT|UTC)?([-+])(\d{2}):?(\d{2})?")
_MONTHS = (
    "january januar jänner januari janvier janeiro enero gennaio",
    "february februar februari février fevereiro febrero febbraio",
    "march märz mrz maart mrt mars março marzo",
    "april avril abril aprile",
    "may mai mei maio mayo maggio",
    "june juni juin junho junio giugno",
    "july juli juillet julho julio luglio",
    "august augustus août agosto",
    "september septembre setembro septiembre settembre",
    "october oktober octobre outubro octubre ottobre",
    "november novembre novembro noviembre",
    "december dezember décembre dezembro diciembre dicembre",
)
"""Each month's names in English, German, Dutch, French, Portuguese, Spanish and Italian."""
_ABBREVIATIONS = {
    "Z": 0, "UTC": 0, "UT": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3,
    "EST": -5, "EDT": -4, "CST": -6, "CDT": -5, "MST": -7, "MDT": -6, "PST": -8, "PDT": -7,
    "MEZ": 1, "MESZ": 2, "SAST": 2, "ICT": 7, "WIB": 7, "SGT": 8, "HKT": 8, "AWST": 8, "JST": 9, "KST": 9,
    "AEST": 10, "AEDT": 11, "NZST": 12, "NZDT": 13, "BRT": -3,
}  # fmt: skip
"""Offsets of time zone abbreviations in hours east of UTC: the zones of RFC 5322, and others with one meaning."""


class DateOrderUnknownError(ValueError):
    """Raised for a date such as 3/2/2026, which may begin with the day or the month."""


class TimeZoneUnknownError(ValueError):
    """Raised for a time without a time zone if no default zone was given."""


def cell_text(text: str) -> str:
    """Return a cell's text in the one form in which names are compared: Unicode's NFKC, trimmed, with single spaces.

    Line breaks stay, because they separate the items of a list. So do the signs that NFKC would turn into letters or
    digits, as in ``Nº 1``, ``m²`` and ``12º30'``.
    """
    if not text.isascii():
        text = _NOT_SIGNS.sub(lambda part: unicodedata.normalize("NFKC", part[0]), _INVISIBLE.sub("", text))
    if "  " in text or "\t" in text:
        text = _SPACES.sub(" ", text)
    return text.strip()


def number(text: str, decimal: DecimalMark | None = None) -> float:
    """Return the number in a cell, written with a decimal point or comma and with or without thousands separators.

    ``decimal`` is the column's mark, from ``decimal_mark``. Without a mark, the point in ``1.234`` is a decimal point.
    Raises ``ValueError`` for other texts, and for ``1,234``, which has two meanings.
    """
    plain = _NUMBER.fullmatch(text)
    if plain is not None and (plain[2] in ("", decimal) or (decimal is None and not _is_ambiguous(text, ","))):
        return float(text.replace(",", "."))
    grouped = _GROUPED.fullmatch(text)
    if grouped is None:
        raise ValueError(f"expected a number{' with a decimal comma' if decimal == ',' else ''}, found {found(text)}")
    mark = grouped["mark"]
    fraction = grouped["decimal"]
    if decimal is None and mark == "," and fraction is None and text.count(",") == 1:
        raise ValueError(
            f"{found(text)} may be {text.replace(',', '')} or {text.replace(',', '.')}; write it without a comma"
        )
    if mark in (decimal, fraction) or (decimal is not None and fraction not in (None, decimal)):
        raise ValueError(f"expected a number with the decimal mark {found(decimal or '.')}, found {found(text)}")
    digits = text.replace(mark, "")
    return float(digits.replace(",", "."))


def decimal_mark(texts: Iterable[str]) -> DecimalMark | None:
    """Return the decimal mark used in these numbers; None if no number reveals the mark."""
    for text in texts:
        plain = _NUMBER.fullmatch(text)
        if plain is not None:
            if plain[2] and not _is_ambiguous(text, plain[2]):
                return "," if plain[2] == "," else "."
            continue
        grouped = _GROUPED.fullmatch(text)
        if grouped is not None and grouped["mark"] != grouped["decimal"]:
            if grouped["decimal"]:
                return "," if grouped["decimal"] == "," else "."
            if grouped["mark"] in ".,":  # 1.234.567
                return "." if grouped["mark"] == "," else ","
    return None


def _is_ambiguous(text: str, mark: str) -> bool:
    """Whether the only mark in this number may separate thousands as well as decimals: ``1,234``, not ``0,234``."""
    whole, _, fraction = text.lstrip("+-").partition(mark)
    return len(fraction) == 3 and fraction.isdigit() and 1 <= len(whole) <= 3 and not whole.startswith("0")


def is_value(text: str) -> bool:
    """Whether a cell holds a number, date or time; or several such values, if the row was split at the wrong
    separator.
    """
    return _VALUE.fullmatch(text) is not None


def is_total(text: str) -> bool:
    """Whether a cell labels a summary row: ``Total``, ``Summe:``, ``Average``."""
    return _TOTAL.match(text) is not None


def moment(text: str, zone: tzinfo | None = None, order: DateOrder | None = None) -> datetime:
    """Return the time in a cell.

    Accepts ISO 8601, RFC 1123, ``3/2/2026 8:00 PM``, ``2.3.2026 20:00``, ``2 Mar 2026 20:00``, a spreadsheet's number
    for a date, and seconds or milliseconds since 1970.

    ``zone`` applies to times without a zone; ``order`` is the column's, from ``date_order``. Raises ``ValueError`` for
    other texts, for times without any zone, and for dates with two meanings.
    """
    time = written_time(text, order)
    if time.tzinfo is not None:
        return time
    if zone is None:
        raise TimeZoneUnknownError(f"expected a time zone, found {found(text)}")
    return time.replace(tzinfo=zone)


def written_time(text: str, order: DateOrder | None = None) -> datetime:
    """Parse a time like ``moment``, but return a naive time if the text has no zone."""
    if epoch := _EPOCH.fullmatch(text):
        return datetime.fromtimestamp(float(text) / (1000 if epoch[2] else 1), UTC)
    try:
        return iso_time(text)
    except ValueError:
        text = " ".join(text.split())  # macOS and browsers write a narrow no-break space before PM
    if parts := _SERIAL.fullmatch(text):
        day = _SERIAL_START + timedelta(days=int(parts[1]), seconds=round(float(parts[2] or 0) * 86_400))
        return day if parts["hour"] is None else _with_clock(text, parts, day.year, day.month, day.day)
    if parts := _DATE.fullmatch(text):
        return _with_clock(text, parts, *_year_month_day(text, parts, order))
    if parts := _DAY_MONTH_YEAR.fullmatch(text):
        year = int(parts[3]) + (2000 if len(parts[3]) == 2 else 0)
        return _with_clock(text, parts, year, _month(text, parts[2]), int(parts[1]))
    if parts := _MONTH_DAY_YEAR.fullmatch(text):
        return _with_clock(text, parts, int(parts[3]), _month(text, parts[1]), int(parts[2]))
    raise ValueError(f"expected a time such as 2026-03-02 08:00, found {found(text)}")


def formatted_time(text: str, time_format: str) -> datetime:
    """Parse a time by the codes of ``strftime``, with months' names in any known language. Raises ``ValueError``."""

    def as_number(word: re.Match[str]) -> str:
        with suppress(ValueError):
            return f"{_month(text, word[0]):02}"
        return word[0]

    by_numbers, names = re.subn("%[bB]", "%m", time_format)
    numbered = re.sub(r"[^\W\d_]{3,}", as_number, text) if names else text
    if not re.search("%[YyGcx]", time_format):  # Python deprecates parsing a day without a year
        by_numbers += "|%Y"
        numbered += "|1900"
    for codes, days in ((by_numbers, 0), (by_numbers.replace("%H", "24"), 1)):  # a meter's day may end at 24:00
        with suppress(ValueError, re.error):  # the second: a code that occurs twice
            return datetime.strptime(numbered, codes) + timedelta(days)  # noqa: DTZ007 - the caller knows the zone
    raise ValueError(f"expected a time in the format {found(time_format)}, found {found(text)}")


def _year_month_day(text: str, parts: re.Match[str], order: DateOrder | None) -> tuple[int, int, int]:
    first = int(parts[1])
    second = int(parts[3])
    third = int(parts[4])
    if len(parts[1]) == 4:
        return first, second, third
    order = order or date_order([text])
    if order is None:
        raise DateOrderUnknownError(f"{found(text)} may begin with the day or the month; write the date as YYYY-MM-DD")
    if len(parts[4]) < 4:
        if third < 10:  # 26/03/02 begins with the year
            raise ValueError(f"expected a year of four digits, found {found(text)}")
        third += 2000
    return (third, second, first) if order == "dmy" else (third, first, second)


def _month(text: str, name: str) -> int:
    fitting = [month for month, names in enumerate(_MONTHS, 1) if f" {name.lower()}" in f" {names}"]
    if len(fitting) != 1:
        raise ValueError(f"expected the name of a month, found {found(text)}")
    return fitting[0]


def _with_clock(text: str, parts: re.Match[str], year: int, month: int, day: int) -> datetime:
    hour = int(parts["hour"] or 0)
    if parts["half"]:
        if not 1 <= hour <= 12:
            raise ValueError(f"expected an hour from 1 to 12 before AM or PM, found {found(text)}")
        hour = hour % 12 + (12 if parts["half"] in "pP" else 0)
    zone = time_zone(parts["zone"]) if parts["zone"] else None
    minute = int(parts["minute"] or 0)
    second = int(parts["second"] or 0)
    try:
        if (hour, minute, second) == (24, 0, 0):
            return datetime(year, month, day, tzinfo=zone) + timedelta(days=1)
        return datetime(year, month, day, hour, minute, second, tzinfo=zone)
    except (ValueError, OverflowError) as error:
        raise ValueError(f"expected a time, found {found(text)}: {error}") from error


def date_order(texts: Iterable[str]) -> DateOrder | None:
    """Return whether these dates begin with the day or the month; None if no date reveals the order.

    Dates with dots begin with the day everywhere.
    """
    for text in texts:
        parts = _DATE.match(text)
        if parts is None or len(parts[1]) > 2:
            continue
        if parts[2] == "." or int(parts[1]) > 12:
            return "dmy"
        if int(parts[3]) > 12:
            return "mdy"
    return None


def time_zone(name: str) -> tzinfo:
    """Return the time zone with an IANA name, an abbreviation such as PDT, or an offset. Raises ``ValueError``."""
    hours = _ABBREVIATIONS.get(name.upper())
    if hours is not None:
        return timezone(timedelta(hours=hours), name.upper()) if hours else UTC
    if offset := _OFFSET.fullmatch(name):
        away = timedelta(hours=int(offset[2]), minutes=int(offset[3] or 0))
        if away < timedelta(hours=24):
            return timezone(-away if offset[1] == "-" else away)
    try:
        return ZoneInfo(name)
    except OSError, ValueError, KeyError:  # what ZoneInfo raises for folders, bad names and unknown names
        raise ValueError(f"expected a time zone such as Europe/Lisbon, found {found(name)}") from None
