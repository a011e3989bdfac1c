"""Files of energy prices: a table of ``time,price``, or the JSON of aWATTar or Nord Pool (docs/guides/choose_a_scheduler.md)."""

import json
import os
import re
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta, tzinfo
from itertools import pairwise
from math import inf, isfinite
from statistics import median
from typing import NamedTuple, get_args

from nodes.documents.columns import CURRENCY_SYMBOLS
from nodes.documents.problems import DocumentError, found
from nodes.documents.table_cells import DateOrder, date_order, is_total, number, time_zone, written_time
from nodes.documents.table_json import JsonTable, is_json, read_records
from nodes.documents.tables import DecimalMark, Row, Table, read_content, simplified

_START = re.compile(r"start|from|begin|time|date|datum|zeit|von|data|hora|inicio|mtu|period|hour")
_END = re.compile(r"(delivery|valid|datum|date|time)?(end|until|bis|ende|fim|to)(time|timestamp|date|utc)?$")
_PRICE = re.compile(r"price|preis|preco|prix|prijs|precio|pris|tarif|cost|rate|value|[km]wh")
_CENTS = re.compile(r"(?<![a-z])(ct|cts|c|cents?|centavos?|p|pence|[øö]re|rp)(?![a-z])|¢", re.IGNORECASE)
_CURRENCY = re.compile(r"(?<![A-Za-z])(EUR|USD|BRL|GBP|CHF|SEK|NOK|DKK|PLN|CZK|CAD|AUD)(?![A-Za-z])|R\$|€|£")
_CLOCK = re.compile(r"\d{1,2}:\d{2}(:\d{2})?( ?[AaPp][Mm])?")
_PER_KWH_MAX = 10.0
"""A typical price above this is probably per MWh or in cents, in most currencies."""


@dataclass(frozen=True, slots=True)
class Prices:
    """The prices of a file, without gaps. Times are seconds since 1970."""

    path: str
    steps: list[tuple[float, float]]
    """Pairs of a time and the price per kWh from then on."""
    until_s: float
    """The end of the last price; ``inf`` for a tariff that lists only its changes."""
    zone: tzinfo
    """The site's time zone, for messages."""
    notes: tuple[str, ...] = ()
    """Warnings for the user: what was assumed or converted."""
    currency: str | None = None
    """Its code, if the file names it."""

    def check_covers(self, from_s: float, until_s: float) -> None:
        """Raise ``DocumentError`` unless there is a price for all of this time."""
        first_s = self.steps[0][0]
        if first_s > from_s or self.until_s < until_s:
            has, needs = (_span(*span, self.zone) for span in ((first_s, self.until_s), (from_s, until_s)))
            hint = "; check the file's time zone" if max(first_s - from_s, until_s - self.until_s) <= 14 * 3600 else ""
            raise DocumentError.of(self.path, 1, 1, (), f"the file has prices {has}, but they are needed {needs}{hint}")


class _Columns(NamedTuple):
    start: list[int]
    """One column, or two with the date and the time of day."""
    end: int | None
    price: int


class _Entry(NamedTuple):
    from_s: float
    line: int
    until_s: float | None
    price: float


def read_prices(path: str | os.PathLike[str], zone: str | tzinfo) -> Prices:
    """Read a price file. ``zone`` is the site's, and that of times which name none. Raises ``DocumentError``."""
    zone = time_zone(zone) if isinstance(zone, str) else zone
    table = _nord_pool(os.fspath(path)) or read_records(os.fspath(path))
    columns = _columns(table)
    notes = list(table.warnings)
    entries = _entries(table, columns, zone, notes)
    until_s = _check_gaps(table, columns, entries, zone, notes)

    unit = _unit(table, columns.price)
    divisor = (1000 if "mwh" in unit.lower() else 1) * (100 if _CENTS.search(unit) else 1)
    if divisor != 1:
        notes.append(f"the prices are in {found(unit)}, and are divided by {divisor:,}")
    typical = median(abs(entry.price) for entry in entries)
    if divisor == 1 and typical > _PER_KWH_MAX and "kwh" not in unit.lower():
        message = f"a typical price is {typical:g}, which is much for a kWh; name the column with its unit: "
        raise table.error(table.header_line, columns.price, message + "price per kWh, price per MWh or ct/kWh")
    named = _CURRENCY.search(unit.upper())
    currency = CURRENCY_SYMBOLS.get(named[0], named[0]) if named else None
    steps = [(entry.from_s, round(entry.price / divisor, 12)) for entry in entries]
    return Prices(table.path, steps, until_s, zone, tuple(f"{table.path}: {note}" for note in notes), currency)


def _nord_pool(path: str) -> Table | None:
    """Return Nord Pool's JSON as a table; ``None`` for other files."""
    content = read_content(path)
    if not is_json(content):
        return None
    try:
        data = json.loads(content)
        entries = data["multiAreaEntries"]
        areas = list(dict.fromkeys(area for entry in entries for area in entry["entryPerArea"]))
    except (ValueError, LookupError, TypeError, RecursionError):
        return None
    if len(areas) != 1:
        message = f"expected the prices of one delivery area, found {', '.join(map(str, areas)) or 'none'}"
        raise DocumentError.of(path, 1, 1, ("multiAreaEntries",), message + "; download them for the site's area alone")
    header = ["deliveryStart", "deliveryEnd", f"price in {data.get('currency', '')}/MWh"]
    nested = (("entryPerArea", areas[0]),)
    return JsonTable(path, header, 0, "", "utf-8", content, ("multiAreaEntries",), entries, False, nested)


def _columns(table: Table) -> _Columns:
    names = [simplified(name) for name in table.header]
    first = next(table.rows(), None)
    if first is None:
        raise table.error(table.header_line, None, "the file has no prices")
    ends = [index for index, name in enumerate(names) if _END.match(name)]
    prices = [index for index, name in enumerate(names) if _PRICE.search(name)]
    starts = [i for i, name in enumerate(names) if _START.search(name) and i not in ends and i not in prices]
    if len(names) == 2:  # such as a price that is named after its area
        starts = starts[:1] or [index for index in (0, 1) if index not in prices][:1]
        prices = [index for index in (1, 0) if index not in starts][:1]
    if "price" in names:
        prices = [names.index("price")]
    if not starts or len(prices) != 1:
        listed = ", ".join(filter(None, table.header))
        problem = "several columns may be the price" if starts and prices else "expected the columns time and price"
        raise table.error(table.header_line, None, f"{problem}; name them time and price (there are {listed})")
    clocks = [index for index in starts[1:] if _CLOCK.fullmatch(first.cells[index])]
    end = next((index for index in ends if not _CLOCK.fullmatch(first.cells[index])), None)
    return _Columns([starts[0], *clocks[:1]], end, prices[0])


def _unit(table: Table, price: int) -> str:
    """Return the text that names the prices' unit: the column ``unit``, as aWATTar has it, or else the prices' header."""
    column = table.find("unit", "einheit", "unidade")
    units = [] if column is None else list(dict.fromkeys(table.column(column)))
    if len(units) > 1:
        raise table.error(
            table.header_line, column, f"expected one unit, found {found(units[0])} and {found(units[1])}"
        )
    if units:
        return units[0]
    return "EUR/MWh" if table.header[price] == "marketprice" else table.header[price]


def _entries(table: Table, columns: _Columns, zone: tzinfo, notes: list[str]) -> list[_Entry]:
    """Return the rows by time, without repetitions."""
    rows = [row for row in table.rows() if not any(map(is_total, row.cells[:2]))]
    if not rows:
        raise table.error(table.header_line, None, "the file has no prices")
    order = _date_order(table, rows, columns.start[0])
    decimal = table.decimal_mark(columns.price)
    in_utc = any(re.search(r"(?<![a-z])(utc|gmt)(?![a-z+-])", table.header[i].lower()) for i in columns.start)
    local: Counter[datetime] = Counter()
    offsets: dict[str, int] = {}

    def time_s(row: Row, indices: list[int], after_s: float | None = None) -> float:
        text = " ".join(row.cells[index] for index in indices)
        try:
            time = written_time(text.partition(" - ")[0], order)  # ENTSO-E writes "start - end"
        except ValueError as error:
            raise table.error(row.line, indices[0], str(error)) from None
        if time.tzinfo is not None:
            if time.utcoffset() not in (time.astimezone(zone).utcoffset(), UTC.utcoffset(None)):
                offsets.setdefault(f"{time:%z}", row.line)
            return time.timestamp()
        if in_utc:
            return time.replace(tzinfo=UTC).timestamp()
        early_s, late_s = (time.replace(tzinfo=zone, fold=fold).timestamp() for fold in (0, 1))
        if after_s is not None:
            return early_s if early_s > after_s else late_s
        if late_s < early_s:
            message = (
                f"{found(text)} doesn't exist in {zone}, where summer time begins; if the file has another time zone"
            )
            raise table.error(
                row.line, indices[0], message + ", add the offset to its times, or name the column time_utc"
            )
        local[time] += 1
        return late_s if local[time] > 1 else early_s  # when summer time ends, an hour occurs twice

    if time_s(rows[0], columns.start) > time_s(rows[-1], columns.start):  # the newest first
        rows.reverse()
    local.clear()
    by_time: dict[float, _Entry] = {}
    for row in rows:
        from_s = time_s(row, columns.start)
        until_s = None if columns.end is None or not row.cells[columns.end] else time_s(row, [columns.end], from_s)
        entry = _Entry(from_s, row.line, until_s, _price(table, row, columns.price, decimal))
        if (other := by_time.setdefault(from_s, entry)).price != entry.price:
            message = f"{table.place(other.line)} has another price for {_time(from_s, zone)}; keep one of them"
            raise table.error(row.line, columns.price, message)
    if local:
        notes.append(f"its times name no time zone, and are read as {zone}; if they are UTC, name the column time_utc")
    if offsets:
        offset, line = next(iter(offsets.items()))
        notes.append(f"its times have the offset {offset} ({table.place(line)}), and are converted to {zone}")
    return sorted(by_time.values())


def _date_order(table: Table, rows: list[Row], column: int) -> DateOrder | None:
    """Return the order of day and month that a date shows, or else the only one in which the days are consecutive.

    The first days of consecutive months would look like that too, so it takes several rows a day.
    """
    texts = [row.cells[column] for row in rows]
    if all(map(_CLOCK.fullmatch, texts)):
        message = f"expected a time such as 2026-03-02 08:00, found {found(texts[0])}; a day's prices are not repeated"
        raise table.error(rows[0].line, column, message + ", so give each day its rows")
    if shown := date_order(texts):
        return shown
    fitting = []
    for order in get_args(DateOrder):
        with suppress(ValueError):
            days = {written_time(text.partition(" - ")[0], order).toordinal() for text in texts}
            if max(days) - min(days) + 1 == len(days) and 1 < len(days) <= len(texts) / 3:
                fitting.append(order)
    return fitting[0] if len(fitting) == 1 else None


def _price(table: Table, row: Row, column: int, decimal: DecimalMark | None) -> float:
    text = row.cells[column].replace("\u2212", "-")
    try:
        price = number(re.sub(r"R\$|US\$|[$€£]", "", text).strip(), decimal)
    except ValueError as error:
        raise table.error(row.line, column, str(error)) from None
    if not isfinite(price):
        raise table.error(row.line, column, f"expected a price, found {found(text)}")
    return price


def _check_gaps(table: Table, columns: _Columns, entries: list[_Entry], zone: tzinfo, notes: list[str]) -> float:
    """Return the end of the last price. Raises ``DocumentError`` at a gap or an overlap.

    Without ends, a gap is a longer step in a series of equal steps of an hour or less. A tariff that lists only its
    changes is no such series.
    """
    steps = [after.from_s - before.from_s for before, after in pairwise(entries)]
    repeated = sum(step == following <= 3600 for step, following in pairwise(steps))
    is_series = bool(steps) and (3 * repeated >= len(steps) or 2 * sum(step <= 3600 for step in steps) >= len(steps))
    for at, (before, after) in enumerate(pairwise(entries)):
        until_s = after.from_s if before.until_s is None else before.until_s
        if before.until_s is None and is_series:  # a market may change from hours to quarters within the file
            neighbours = steps[max(0, at - 1) : at] + steps[at + 1 : at + 2]
            until_s = min(until_s, before.from_s + min(3600, max(neighbours, default=3600)))
        if until_s < after.from_s - 1:  # some files end an hour at 59:59
            message = f"there is no price {_span(until_s, after.from_s, zone)}; add a row"
            if _offset(until_s - 1, zone) != _offset(after.from_s, zone):
                message += ". Summer time ends there: if the file has another time zone, add the offset to its times"
            raise table.error(after.line, columns.start[0], message + ", or give each row its end in a column until")
        if until_s > after.from_s:
            message = f"the price of {table.place(before.line)} lasts until {_time(until_s, zone)}, after this begins"
            raise table.error(after.line, columns.start[0], message)
    last = entries[-1]
    if last.until_s is not None:
        return last.until_s
    if is_series:
        return last.from_s + min(3600, steps[-1])
    if steps:
        notes.append(f"each price lasts until the next row, and the last one from {_time(last.from_s, zone)} on")
    return inf


def _offset(time_s: float, zone: tzinfo) -> timedelta | None:
    return datetime.fromtimestamp(time_s, zone).utcoffset()


def _time(time_s: float, zone: tzinfo) -> str:
    return datetime.fromtimestamp(time_s, zone).isoformat(" ", "minutes")


def _span(from_s: float, until_s: float, zone: tzinfo) -> str:
    return f"from {_time(from_s, zone)}" + (f" to {_time(until_s, zone)}" if isfinite(until_s) else "")
