"""Fills the members of a ``SeriesFile`` that the user has left out, where the file allows exactly one answer.

Otherwise ``reader`` refuses the file. All doubts are collected first, so that the user can settle all by pasting a single line.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, time, timedelta, tzinfo
from itertools import pairwise, takewhile
from math import isnan
from statistics import median
from typing import Any, NamedTuple

from nodes.documents.problems import DocumentError, found
from nodes.documents.table_cells import is_value
from nodes.documents.tables import Row, Table
from nodes.series.columns import MISSING, Candidates, Numbers, index_of, indices_of, layout_of
from nodes.series.labels import telling_labels
from nodes.series.layouts import (
    AREAS,
    LOAD,
    OTHER_MEDIA,
    POWER_WORDS,
    PRICE,
    PVWATTS,
    REGISTER_WORDS,
    SOLAR,
    SUM_WORDS,
    Quantity,
)
from nodes.series.registers import only_rises
from nodes.series.series_file import Column, SeriesFile
from nodes.series.sources import rows_of
from nodes.series.stacked import rival_tables
from nodes.series.sums import parts_with, without_double_counting
from nodes.series.times import TIME, Times, order_of_dates, time_text, zone_in
from nodes.series.units import Stated, given_unit, is_unit, stated_unit, words_of

_PER_KWH_MAX = 10.0
"""Highest typical price that a column just called ``price`` is taken to have per kWh, in a currency of low value.

Above this price, the user is asked for the unit.
"""
_USUAL_PER_KWH_MAX = 2.0
"""Typical price above which the user gets a note that the column is read as per kWh."""
_CENTS_PER_KWH_MIN = 3.0
"""Typical price above which the user is asked whether the prices are in cents. Not for ``_SMALL_CURRENCIES``."""
_SMALL_CURRENCIES = ("SEK", "NOK", "DKK", "CZK", "HUF", "JPY", "INR", "MXN", "ZAR")
_SHORTEST_DAY = timedelta(hours=23)
_ROWS_TIMED = 100
_UNSTATED_MAX = {"kW": 2_000, "kWh": 500}
"""Largest plausible number in each unit. Larger whole numbers without a unit are more likely in W or Wh."""
_PEAK_W_MIN = 1_000
"""Lowest plausible peak in a column ``power_w``.

Below this peak, the user is asked whether the values are kilowatts.
"""
_ROWS_COMPARED = 3_000
_STANDBY_SHARE_MAX = 0.02
"""Share of a solar plant's peak up to which values below 0 are the inverter's own use without a question."""
_PLAIN_PRICE = "(energy)?price|preis|preco|prix|prijs|precio|pris"
_WITH_VAT = re.compile(
    r"\b(gross|brutto|bruttopreis|(inc|incl|inkl|including|with) (\d+ )?(vat|tax|taxes|mwst|ust|moms|btw|iva))\b"
)
_ERROR_CODE = re.compile(r"-(9{3,7}|1000000)(\.0{1,6})?")
_PLANT_SIZE = re.compile(r"(?:\(kWp\)|DC System Size \(kW\)):?\s+(\d+(?:\.\d+)?)")
_ONLY_OF = {"fees": PRICE, "vat": PRICE, "kwp": SOLAR, "file_kwp": SOLAR, "negative": SOLAR, "signed": LOAD}


class UncertainFileError(DocumentError):
    """A file can be read in several ways. The message ends with YAML that chooses the likeliest way."""


class Doubt(NamedTuple):
    """A key whose value the user has to confirm, the reason, and the column concerned."""

    key: str
    reason: str
    column: int | None


class Recognition:
    """Completes a ``SeriesFile`` for a table. Methods raise ``DocumentError``."""

    def __init__(self, table: Table, given: SeriesFile, quantity: Quantity, zone: tzinfo) -> None:
        self.table = table
        self._given = given
        self.file = given
        self._quantity = quantity
        self._zone = zone
        self._layout = layout_of(table, quantity)
        self._titles = [cell for cells in table.titles for cell in cells if cell]
        self.doubts: list[Doubt] = []
        self.alternatives: dict[str, list[object]] = {}
        """Other values that the filled keys may have."""
        self.notes = list(table.warnings)
        """Notes for the user about assumptions."""
        self.rows = rows_of(table, self._layout, given.footer_rows or 0)
        """The rows that are to be read."""
        self.row_count = len(self.rows)
        self._empty_cells(given.missing or [])
        self._unit_row = None
        while self.rows[1:] and _has_no_values(self.rows[0]):
            self._unit_row = self.rows.pop(0)
        self._listed: list[int] = []
        """The columns that may be meant."""
        self._currency = ""
        if not self.rows:
            raise self._error(f"the file has no {'prices' if quantity is PRICE else 'values'}")
        self._keep_rows(given.rows or {})
        self._candidates = Candidates(table, self.rows)
        self._unit_columns = [at for at in range(len(table.header)) if self._has_units(at)]

    def complete(self, currency: str, *, asks_for_sign: bool = True) -> None:
        """Complete ``file``, and collect ``doubts``. ``currency`` chooses the column if the file has prices in several currencies.

        Without ``asks_for_sign``, a load with values below 0 gets a note instead of a question.
        """
        self._currency = currency
        for key, quantity in _ONLY_OF.items():
            if getattr(self._given, key) is not None and quantity is not self._quantity:
                raise self._error(f"{key} is only for {quantity.key}, not for {self._quantity.key}")
        # The order matters: the rows depend on the columns, the unit on the rows, and the rest on the unit.
        value = self._value_column(currency)
        times = self._time_columns(value)
        self._drop_footer(times)
        self._choose_table(value, times)
        self._choose_rows(value, times)
        if self._quantity is not PRICE:
            value = self._parts(value)
        self.alternatives["column"] = [self._name(at) for at in self._listed if at != value]
        self.rows = [row for row in self.rows if _is_reading(row, value, times)]
        self._error_codes(value)
        self._zone_and_order(times)
        self._unit(value)
        assert self.file.unit is not None
        is_energy = given_unit(self.table, self.file.unit, is_price=self._quantity is PRICE).is_energy
        if is_energy:
            self._refuse_days(times)
        self._start_or_end(times, value, is_energy=is_energy)
        if is_energy:
            self._running_total(value)
        if self._quantity is PRICE:
            self._fees(value)
            self._vat(value)
        if self._quantity is SOLAR:
            self._plant_size()
            self._negative_solar(value)
        if self._quantity is LOAD:
            self._sign(value, asks=asks_for_sign)

    def answers(self) -> dict[str, Any]:
        """Return the given keys, the column and the unit, and the likeliest answer to each doubt."""
        keys = {"column", "unit", *self._given.model_fields_set, *(doubt.key for doubt in self.doubts)}
        return self.file.model_dump(include=keys, exclude_none=True)

    def _fill(
        self, key: str, best: object, doubt: str = "", alternatives: Sequence[object] = (), column: int | None = None
    ) -> None:
        """Set a member of the record, unless the user has set it.

        A ``doubt`` causes the file to be refused in the end.
        """
        if getattr(self._given, key) is None:
            self.file = self.file.model_copy(update={key: best})
            if doubt:
                self.doubts.append(Doubt(key, doubt, column))
                self.alternatives[key] = [other for other in alternatives if other != best]

    def _suggest(self, key: str, value: object, reason: str) -> None:
        """Note that a key may need another value. ``recarga show`` tries the value."""
        self.alternatives[key] = [value]
        self.notes.append(f"{reason}; recarga show prints what {key} would change")

    def _value_column(self, currency: str) -> int:
        table = self.table
        candidates = self._candidates
        if self._given.column is not None:
            value = index_of(table, self._given.column)
            if not candidates.cells[value]:
                raise self._error("the column has no values", value)
            return value
        if not self._layout.value and table.find("T2m") is not None and table.find("WS10m") is not None:
            raise self._error(
                "expected PVGIS's hourly data with PV power, found only the weather; download it with PV power"
            )
        area_hint = AREAS.get(str(self._zone), "")
        currency_hint = f".*{re.escape(currency.lower())}" if currency else ""
        hints = (area_hint, currency_hint)
        columns = candidates.values(self._quantity, self._layout, hints, has_unit=bool(self._unit_columns))
        if not columns:
            raise self._missing_columns()
        value = columns[0]
        rivals = candidates.rivals(value, self._quantity, self._layout)
        doubt = ""
        if columns[1:] and candidates.words[value].isdisjoint(OTHER_MEDIA):
            doubt = (
                f"several columns may be the {self._quantity.name}: {', '.join(table.header[at] for at in columns[:4])}"
            )
        elif candidates.words[value] & OTHER_MEDIA:
            raise self._error("this column doesn't seem to be about electricity; if it is, name it in column", value)
        elif candidates.words[value] & self._quantity.other_words:
            self.notes.append(f"the column {found(table.header[value])} is read as the {self._quantity.name}")
        elif rivals and not candidates.is_named(value, self._quantity.own_column):
            self.notes.append(f"the column {found(table.header[value])} is read, not {found(table.header[rivals[0]])}")
        self._listed = list(dict.fromkeys(columns + rivals))
        self._fill("column", self._name(value), doubt, [self._name(at) for at in self._listed])
        return value

    def _parts(self, value: int) -> int:
        """Propose adding the columns of further rates or phases.

        Returns the main column, to which the others are added.
        """
        given = self._given
        parts = parts_with(value, self.table, self._candidates.numbers)
        if given.plus is not None or self._layout.value or len(parts) == 1:
            return value
        first, *others = without_double_counting(parts, self._all_numbers)
        if given.column is not None:
            if others:
                names = [self._name(at) for at in parts if at != value]
                self._suggest("plus", names, "only one column is read, without the other rates or phases")
            return value
        self._listed = list(dict.fromkeys(parts + self._listed))
        self._fill("column", self._name(first))
        if others:
            doubt = "its columns seem to be rates or phases, which have to be added"
            self._fill("plus", [self._name(at) for at in others], doubt, [[]], first)
        return first

    def _drop_footer(self, times: list[int]) -> None:
        """Leave out the rows at the end that have a text in place of a time."""
        footer = list(takewhile(lambda row: not _may_be_time(time_text(row, times)), reversed(self.rows)))
        if footer and len(footer) < len(self.rows) and self._given.footer_rows is None:
            del self.rows[-len(footer) :]
            self.notes.append(f"its rows from {self.table.place(footer[-1].line)} on have no time, and are left out")

    def _refuse_days(self, times: list[int]) -> None:
        """Raise an error if the rows are days or months, before the user is asked anything else."""
        reader = Times(self.table, self.rows[0], times, self.file, self._zone)
        if reader.typical_days:
            return
        written: set[datetime] = set()
        for row in self.rows[:_ROWS_TIMED]:
            with suppress(DocumentError):  # how the times are meant isn't settled yet, so errors come later
                written.update(time.replace(tzinfo=None) for time in reader.written(row))
        steps = sorted(after - before for before, after in pairwise(sorted(written)))
        if steps[1:] and steps[len(steps) // 2] >= _SHORTEST_DAY:
            raise self._error(
                "its values are for days or longer, which is too coarse, because sums of days hide the peaks; export the "
                "energy of each quarter of an hour, or at least of each hour",
                times[0],
            )

    def _sign(self, value: int, *, asks: bool) -> None:
        """Ask whether a load's values below 0 are power fed into the grid.

        Some meters show purchased power as negative instead.
        """
        if self._given.signed is not None or not any(row.cells[value].startswith(("-", "\u2212")) for row in self.rows):
            return
        lowest = min(self._numbers(value, self.rows))
        reason = f"it has values down to {lowest:g}; with signed: true, these are what existing solar power feeds in"
        if lowest < 0 and asks:
            self._fill("signed", best=True, doubt=reason, column=value)
        elif lowest < 0:
            self.notes.append(reason)

    def _empty_cells(self, texts: list[str]) -> None:
        if texts:
            self.rows = [Row(line, ["" if cell in texts else cell for cell in cells]) for line, cells in self.rows]

    def _error_codes(self, value: int) -> None:
        """Ask whether a number such as -999999, far beyond all others, is a logger's code for a missing value."""
        codes = sorted({row.cells[value] for row in self.rows if _ERROR_CODE.fullmatch(row.cells[value])})
        if not codes or self._given.missing is not None:
            return
        others = self._numbers(value, [row for row in self.rows if row.cells[value] not in codes])
        if -float(codes[0]) > 10 * max(map(abs, others)):
            self._fill("missing", codes, f"{codes[0]} seems to stand for a missing value", column=value)
            self._empty_cells(codes)

    def _negative_solar(self, value: int) -> None:
        """Decide what solar power below 0 means. Small values are what an inverter draws at night."""
        numbers = self._numbers(value, self.rows)
        lowest = min(numbers)
        if lowest >= 0 or self._given.negative is not None:
            return
        if -lowest <= _STANDBY_SHARE_MAX * max(numbers):
            self._fill("negative", "standby")
            self.notes.append(f"its values below 0, down to {lowest:g}, are read as the inverter's standby, and as 0")
            return
        likeliest = "generation" if sum(numbers) < 0 else "standby"
        self._fill("negative", likeliest, f"it has values down to {lowest:g}", ["standby", "generation"], value)

    def _all_numbers(self, column: int) -> list[float]:
        """Return a column's numbers for a comparison, or ``[0]`` if a cell is not a number."""
        with suppress(DocumentError):
            return self._numbers(column, self.rows)
        return [0]

    def _time_columns(self, value: int) -> list[int]:
        ways, end = self._candidates.times(value)
        if self._given.time_column is not None:
            ways = [indices_of(self.table, self._given.time_column)]
        elif self._layout is PVWATTS:
            ways = [indices_of(self.table, ["Month", "Day", "Hour"])]
        if not ways:
            raise self._missing_columns()
        names = [[self._name(at) for at in way] if way[1:] else self._name(way[0]) for way in ways]
        is_open = bool(ways[1:]) and not self._layout.value
        self._fill("time_column", names[0], "several columns may be the time" if is_open else "", names)
        is_found_start = ways[0] in self._candidates.times(value)[0] and self._given.time_is != "end"
        if end is not None and is_found_start:
            self._fill("end_column", self._name(end))
        return ways[0]

    def _choose_table(self, value: int, times: list[int]) -> None:
        """Ask which table to read if several tables have values for the same times."""
        tables = rival_tables(self.table, self.rows, times, value)
        if not tables:
            return
        totals = {line: sum(self._numbers(value, rows)) for line, rows in tables.items()}
        chosen = max(totals, key=totals.__getitem__) if self._given.header_line is None else min(tables)
        listed = ", ".join(f"{total:,.1f} below {self.table.place(line)}" for line, total in totals.items())
        doubt = f"it has several tables for the same times, which add up to {listed}"
        self._fill("header_line", chosen, doubt, list(tables))
        self.rows = tables[chosen]
        self.notes.append(f"of its tables for the same times, the one below {self.table.place(chosen)} is read")

    def _choose_rows(self, value: int, times: list[int]) -> None:
        """Ask which rows to read if the times repeat, and another column distinguishes the rows."""
        chosen: dict[str, str] = {}
        while labels := telling_labels(self.rows, [time_text(row, times) for row in self.rows], value):
            name = self.table.header[labels.column]
            if (
                text := (self.file.rows or {}).get(name)
            ) is not None:  # it is the beginning of another label, as in "Hall East"
                self.rows = [row for row in self.rows if row.cells[labels.column] == text] or self.rows
                return
            if self._given.rows is not None:
                return
            alternatives = [chosen | {name: kind} for kind in labels.kinds]
            chosen = chosen | {name: labels.likeliest(self._quantity)}
            doubt = f"each time has several rows, which differ in {found(name)}"
            self._fill("rows", chosen, doubt, alternatives, labels.column)
            self._keep_rows({name: chosen[name]})

    def _keep_rows(self, texts: dict[str, str]) -> None:
        for name, text in texts.items():
            at = index_of(self.table, name)
            self.rows = [row for row in self.rows if f"{row.cells[at]} ".startswith(f"{text} ")]
            if not self.rows:
                raise self._error(f"rows: no row has {found(text)} in this column", at)

    def _zone_and_order(self, times: list[int]) -> None:
        zone = zone_in(" ".join(self.table.header[at] for at in times)) or self._layout.zone
        if len(times) == 3:  # a typical year has no summer time
            winter = datetime(2023, 1, 1, tzinfo=self._zone)
            standard = (winter.utcoffset() or timedelta()) - (winter.dst() or timedelta())
            zone = f"{'-' if standard < timedelta() else '+'}{datetime.min + abs(standard):%H:%M}"  # noqa: DTZ901 - a duration
        self._fill("time_zone", zone or None)

        texts = [time_text(row, times) for row in self.rows]
        order = self._given.date_order or self._layout.order or order_of_dates(texts)
        if order is None and not self._given.time_format and re.match(r"\d\d?([-/])\d\d?\1", texts[0]):
            likeliest = "mdy" if texts[0].upper().endswith("M") else "dmy"
            doubt = f"{found(texts[0])} may begin with the day or the month"
            self._fill("date_order", likeliest, doubt, ["dmy", "mdy"], times[0])
        else:
            self._fill("date_order", order)

    def _start_or_end(self, times: list[int], value: int, *, is_energy: bool) -> None:
        """Decide whether a row's time is the start or the end of its interval."""
        if self._given.time_is is not None:
            return
        if self._candidates.is_end(times[-1]):
            self._fill("time_is", "end")
            return
        if len(times) == 2 and self._candidates.counts_hours(times[1]):
            is_from_zero = any(int(cell) == 0 for cell in self._candidates.cells[times[1]])
            self._fill("time_is", "start" if is_from_zero else "end")
            return

        # No name tells it. But a meter's export of whole days that runs from 00:15 to 00:00 is stamped at the ends.
        rows = self.rows
        reader = Times(self.table, rows[0], times, self.file, self._zone)
        outer = sorted({stamp.replace(tzinfo=None) for row in rows[:2] + rows[-2:] for stamp in reader.written(row)})
        last = reader.written(rows[-1])[0].replace(tzinfo=None)
        is_rising = rows[2:] and reader.written(rows[0])[0].time() < reader.written(rows[1])[0].time()
        if is_rising and not reader.typical_days and last == datetime.combine(outer[-1], time()) < outer[-1]:
            # The last row has the midnight that ends its day, with the date of that day.
            outer.remove(last)
            outer.append(last + timedelta(days=1))
        first = outer[0]
        midnight = time()
        begins_after_a_step = False
        if outer[1:] and first.time() != midnight:
            step = outer[1] - first
            begins_after_a_step = (first - step).time() == midnight
        is_export = self._quantity is not PRICE and not self._candidates.is_named(value, self._quantity.own_column)
        has_end = self.file.end_column is not None
        ends_whole_days = is_export and not has_end and begins_after_a_step and outer[-1].time() == midnight
        is_end = self._layout.is_stamped_at_end or ends_whole_days
        self._fill("time_is", "end" if is_end else "start")
        if is_end:
            self.notes.append("each time is read as the end of its interval")
        elif is_energy and not has_end and first.time() != midnight:
            self._suggest("time_is", "end", "each time is read as the start of its interval")

    def _unit(self, value: int) -> None:
        is_price = self._quantity is PRICE
        unit, doubt = self._stated_unit(value)
        if self._given.unit is not None:
            given = given_unit(self.table, self._given.unit, is_price=is_price)
            if unit is not None and not doubt and (unit.factor, unit.is_energy) != (given.factor, given.is_energy):
                self.notes.append(f"the file says {unit.text}, and is read as {given.text}")
            return
        if is_price:
            self._price_unit(value, Stated(unit, doubt))
            return
        is_labelled_power = not {"ac_power", "power"}.isdisjoint(self.rows[0].cells)  # as in exports of databases
        best = "kW" if self._candidates.words[value] & POWER_WORDS or is_labelled_power else "kWh"
        is_own_watts = self._candidates.is_named(value, "powerw|w|watts")
        peak_w = max(self._numbers(value, self.rows)) if is_own_watts else 0
        if unit is None and not OTHER_MEDIA.isdisjoint(words_of(" ".join(self._unit_cells(value)))):
            raise self._error("its unit is one of gas or water; expected electrical power or energy", value)
        if unit is None:
            doubt = doubt or "is it power or energy? The column names no unit"
            mentioned = stated_unit([*self._titles, *self.rows[0].cells], is_price=False).unit
            best = self._by_size(best, value) if mentioned is None else mentioned.text
        elif not doubt and 0 < peak_w < _PEAK_W_MIN:
            doubt = f"the peak is {peak_w:g} W; are these kilowatts?"
            best = "kW"
        else:
            best = unit.text
        self._fill("unit", best, doubt, ["kWh", "kW", "Wh", "W"], value)

    def _by_size(self, unit: str, value: int) -> str:
        """Return a smaller unit in place of kW or kWh if the numbers would otherwise amount to megawatts."""
        numbers = self._numbers(value, self.rows[:_ROWS_COMPARED])
        is_register = only_rises(numbers)
        if is_register:
            numbers = [after - before for before, after in pairwise(numbers)]
        if max(numbers) <= _UNSTATED_MAX[unit]:
            return unit
        if all(number % 1 == 0 for number in numbers):
            return unit.removeprefix("k")
        # Meters count whole watt-hours, so large fractions are rather averages of watts.
        return "W" if not is_register and max(numbers) > _UNSTATED_MAX["kW"] else unit

    def _price_unit(self, value: int, stated: Stated) -> None:
        if stated.unit is not None and not stated.doubt:
            self._fill("unit", stated.unit.text)
            return
        typical = median(map(abs, self._numbers(value, self.rows)))
        cells = [self.table.header[value], *self._unit_cells(value)]
        per_kwh = stated_unit([*cells, "per kWh"], is_price=True).unit
        assert per_kwh is not None
        doubt = stated.doubt
        if not doubt and not self._candidates.is_named(value, _PLAIN_PRICE):
            doubt = "is it per kWh or per MWh? The file names no unit"
        elif not doubt and typical > (_PER_KWH_MAX if self._currency in _SMALL_CURRENCIES else _CENTS_PER_KWH_MIN):
            doubt = f"a typical price is {typical:g}, which is much for a kWh"
        elif not doubt and typical > _USUAL_PER_KWH_MAX:
            self._suggest(
                "unit", "ct/kWh", f"a typical price of {typical:g} is read as per kWh, and not taken for cents"
            )
        # The size of the numbers only orders what the user is offered.
        per_mwh = per_kwh.text.replace("kWh", "MWh")
        if stated.unit is not None and (stated.unit.factor < 1 or typical < 3):
            best = stated.unit.text
        elif not doubt or typical < 3:
            best = per_kwh.text
        elif typical > 45 and stated.unit is None:
            best = per_mwh
        else:
            best = "ct/kWh"
        self._fill("unit", best, doubt, [per_kwh.text, per_mwh, "ct/kWh"], value)

    def _stated_unit(self, column: int) -> Stated:
        """Return the unit stated in a column's name and unit cells.

        The fallback is the layout's unit, or a unit above the header.
        """
        is_price = self._quantity is PRICE
        names = [self.table.header[column], "" if self._unit_row is None else self._unit_row.cells[column]]
        cells = self._unit_cells(column)
        stated = stated_unit(names, cells, is_price=is_price)
        if stated.unit is not None or stated.doubt:
            return stated
        titles = [cell for cell in self._titles if is_unit(cell, is_price=is_price)]
        fallback = [self._layout.unit] if self._layout.unit else titles
        return stated_unit(names, [*cells, *fallback], is_price=is_price)

    def _has_units(self, at: int) -> bool:
        """Whether a column holds units, judging by the column's name or first cell."""
        first = "".join(self._candidates.cells[at][:1])
        if not first:
            return False
        if self._candidates.is_named(at, "units?|(mass)?einheit|unidade?|uom"):
            return True
        return len(first) > 1 and is_unit(first, is_price=self._quantity is PRICE)

    def _unit_cells(self, value: int) -> list[str]:
        """Return the texts of the column of units, and of a column ``currency``.

        Of several columns of units, the next after the value counts, or else the last.
        """
        columns = [at for at in self._unit_columns if at > value][:1] or self._unit_columns[-1:]
        if self._quantity is PRICE and (currency := self.table.find("currency")) is not None:
            columns.append(currency)
        cells: list[str] = []
        for at in columns:
            texts = list(dict.fromkeys(row.cells[at] for row in self.rows if row.cells[at] not in MISSING))
            if texts[1:]:
                raise self._error(
                    f"expected one unit, found {found(texts[0])} and {found(texts[1])}; choose one with rows", at
                )
            cells += texts
        return cells

    def _running_total(self, value: int) -> None:
        if self._given.running_total is not None:
            return
        numbers = self._numbers(value, [row for row in self.rows if row.cells[value] not in MISSING][:_ROWS_COMPARED])
        rises = only_rises(numbers) or only_rises(numbers[::-1])
        steps = {round(abs(after - before), 9) for before, after in pairwise(numbers)}
        is_ramp = len(steps) == 1 and min(numbers) < 100 * min(steps)  # as in invented files
        if self._candidates.words[value] & REGISTER_WORDS:
            is_sorted = numbers in (sorted(numbers), sorted(numbers, reverse=True))
            self._fill(
                "running_total", rises or is_sorted, "it is named as a meter's running total", [True, False], value
            )
        elif len(set(numbers)) == 1 and numbers[0] and any(map(self._is_rising, self._listed)):
            doubt = "its value stands still beside a column that only rises, like a meter's running total"
            self._fill("running_total", best=True, doubt=doubt, alternatives=[False], column=value)
        elif rises and is_ramp:
            self._suggest("running_total", rises, "its values only rise, and are not read as a running total")
        elif rises:
            self._fill("running_total", rises, "its values only rise, like a meter's running total", [False], value)

    def _is_rising(self, column: int) -> bool:
        numbers = self._all_numbers(column)
        return numbers == sorted(numbers) and numbers[0] < numbers[-1]

    def _fees(self, value: int) -> None:
        """Find the columns that are added to the price, and their units."""
        candidates = self._candidates
        is_plain = self._stated_unit(value).unit is None or bool(self._unit_columns)
        fees = {}
        doubt = ""
        doubtful = None
        for at in candidates.fees(value):
            name = self.table.header[at]
            unit, unit_doubt = stated_unit(
                [name, "" if self._unit_row is None else self._unit_row.cells[at]], is_price=True
            )
            fees[name] = self.file.unit if unit is None else unit.text
            if unit is None and not is_plain:
                unit_doubt = "is this fee per kWh or per MWh?"
            if unit_doubt or not candidates.is_fee(at):
                doubt = unit_doubt or "is this column added to the price?"
                doubtful = at
        including_words = SUM_WORDS - {"excl", "exc", "exkl", "excluding", "without", "ohne"}
        if fees and candidates.words[value] & including_words:
            self._fill("fees", {}, "does it include the fees beside it?", [fees], value)
        else:
            self._fill("fees", fees, doubt, [{}], doubtful)

    def _vat(self, value: int) -> None:
        has_vat = self._layout.has_vat and self._candidates.is_named(value, self._layout.value)
        is_named_gross = _WITH_VAT.search(" ".join(words_of(self.table.header[value])))
        if self._given.vat is None and (has_vat or is_named_gross):
            self.notes.append(
                "its prices include VAT, but costs and margins are without tax; set vat beside file, such as vat: 19"
            )

    def _plant_size(self) -> None:
        stated = _PLANT_SIZE.search(" ".join(self._titles))
        if stated is not None and float(stated[1]) > 0:
            self._fill("file_kwp", float(stated[1]))
            if self._given.kwp is None and self._given.scale == 1:
                self.notes.append(
                    f"it is for a plant of {float(stated[1]):g} kWp; for another size, set kwp beside file"
                )
        elif self._given.kwp is not None:
            self._fill(
                "file_kwp", 1, "kwp needs the size of the plant in the file, which doesn't state it; correct file_kwp"
            )

    def _numbers(self, column: int, rows: list[Row]) -> list[float]:
        numbers = Numbers(self.table, rows, column, is_watts=not self._candidates.words[column].isdisjoint({"w", "wh"}))
        return [number for number in map(numbers.of, rows) if not isnan(number)] or [0]

    def _name(self, at: int) -> Column:
        """Return a column as a ``SeriesFile`` names it: by name if the name is unique, otherwise by number."""
        name = self.table.header[at]
        return name if name and not name.isdecimal() and self.table.header.count(name) == 1 else at + 1

    def _error(self, message: str, column: int | None = None) -> DocumentError:
        return self.table.error(self.table.header_line, column, message)

    def _missing_columns(self) -> DocumentError:
        there = ", ".join(filter(None, self.table.header))
        return self._error(
            f"expected columns with the time and the {self._quantity.name}, with values in them; there are {there}. "
            "Set time_column and column beside file, or header_line if the names are in another line"
        )


def _has_no_values(row: Row) -> bool:
    return not any(is_value(cell) or TIME.match(cell) for cell in row.cells)


def _is_reading(row: Row, value: int, times: list[int]) -> bool:
    """Whether a row has a time or a value. The titles between the days of some exports have neither."""
    cell = row.cells[value]
    return TIME.match(time_text(row, times)) is not None or not (cell in MISSING or TIME.match(cell))


def _may_be_time(text: str) -> bool:
    return text[:1].isdigit() or TIME.match(text) is not None
