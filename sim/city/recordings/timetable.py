"""The timetable of a site's own vehicles: a row for each duty (docs/guides/charge_a_fleet_by_timetable.md)."""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import date, datetime, timedelta
from itertools import chain, pairwise
from typing import NamedTuple

from nodes.features.series_files.columns import index_of
from nodes.features.series_files.times import weekdays
from nodes.features.series_files.units import stated_unit, words_of
from nodes.util.documents.problems import found, suggestion
from nodes.util.documents.table_cells import DecimalMark, date_order, is_total, moment, number
from nodes.util.documents.table_json import read_records
from nodes.util.documents.tables import Row, Table
from sim.scenario.schema import Time
from sim.scenario.site_power.sites import TimetableFile
from sim.scenario.vehicle_class import VehicleClass
from sim.util.wording import numeral

_NAMES = {
    "vehicle": (
        "vehicle",
        "vehicle_id",
        "bus",
        "van",
        "truck",
        "car",
        "block",
        "fahrzeug",
        "wagen",
        "umlauf",
        "veiculo",
    ),
    "out": ("out", "departure", "leaves", "pull_out", "start", "ausfahrt", "abfahrt", "saida"),
    "back": ("back", "return", "returns", "arrival", "pull_in", "end", "einfahrt", "ankunft", "retorno"),
    "kwh": ("kwh", "energy_kwh", "energie_kwh", "energia_kwh", "verbrauch_kwh"),
    "km": ("km", "distance_km", "strecke_km", "distancia_km"),
    "days": ("days", "day", "weekdays", "tage", "dias"),
    "date": ("date", "service_date", "operating_day", "betriebstag", "datum", "data"),
    "class": ("class",),
}
_KEYS = {key: f"{key}_column" for key in _NAMES} | {"kwh": "energy_column", "km": "distance_column"}
"""The member of ``TimetableFile`` that names each column."""
_KM_PER_UNIT = {"m": 0.001, "km": 1.0, "mi": 1.609344}
_CLASS_NAMES = ("vehicle_type", "vehicle_class", "bus_type", "type", "model", "fahrzeugtyp", "typ", "tipo", "modelo")
"""Names of a column that has the vehicles' classes, if its cells name a class of the scenario."""
_DATE = re.compile(r"\d{4}([-/.])\d\d?\1\d\d?|\d\d?([-/.])\d\d?\2\d{2,4}|20\d\d[01]\d[0-3]\d")
_IDLE_S = 4 * 86_400
"""Time without any duty, at the start or the end of a run, that causes a warning. A weekend and a holiday are
shorter.
"""
_CLOCK = re.compile(r"([0-4]?\d):([0-5]\d)(?::[0-5]\d)?(?: ?([AP])M)?", re.IGNORECASE)
"""Pattern of a time of day. Timetables write 25:10 for ten past one on the next day."""
_DUTIES_MAX = 1_000_000
"""Maximum number of duties in a run: 1,000 vehicles with three duties a day for a year."""
_AMOUNT_MAX = 5_000
"""Maximum kWh or km of a duty."""
_MARGIN_DAYS = 8
"""Number of days after the run for which duties are generated, so that each stay has a next duty."""


def has_duties(table: Table) -> bool:
    """Whether a table has columns that are named like a timetable's."""
    return all(table.find(*_NAMES[key]) is not None for key in ("vehicle", "out", "back"))


class Duty(NamedTuple):
    """A time on the road, in seconds after the scenario's start."""

    out_s: float
    back_s: float
    line: int
    energy_wh: float
    km: float
    """Distance of a duty whose energy isn't given."""


def _are_weekdays(texts: Iterable[str]) -> bool:
    """Whether most of a column's cells name weekdays."""
    filled = list(filter(None, texts))
    named = 0
    for text in filled:
        with suppress(ValueError):
            named += bool(weekdays(text))
    return 2 * named > len(filled)


def _are_dates(texts: Iterable[str]) -> bool:
    """Whether all of a column's cells begin with a date, and not with one and the same."""
    filled = set(texts)
    return len(filled) > 1 and all(map(_DATE.match, filled))


class Timetable:
    """The duties of a file around a run, by vehicle and time. Raises ``DocumentError``."""

    def __init__(self, file: str | TimetableFile, time: Time, classes: Sequence[VehicleClass]) -> None:
        file = TimetableFile(file=file) if isinstance(file, str) else file
        self._table = table = read_records(file.file)
        self._time = time
        self._columns = {key: at for key, names in _NAMES.items() if (at := table.find(*names)) is not None}
        named = {key: index_of(table, column) for key, member in _KEYS.items() if (column := getattr(file, member))}
        self._columns = {key: at for key, at in self._columns.items() if at not in named.values()} | named
        needed = "vehicle", "out", "back", "kwh or km"
        if missing := [names for names in needed if self._columns.keys().isdisjoint(names.split(" or "))]:
            message = f"no column is named {'; '.join(missing)}. There are {', '.join(table.header)}"
            keys = ", ".join(" or ".join(_KEYS[key] for key in names.split(" or ")) for names in missing)
            raise table.error(
                table.header_line, None, f"{message}. Write duties: {{file: …}}, and set {keys} beside file"
            )
        self._factors = {"kwh": self._kwh_per_unit(file.energy_unit), "km": self._km_per_unit(file.distance_unit)}
        self._find_by_cells(classes)
        self._order = file.date_order or date_order(table.column(self._columns.get("date", self._columns["out"])))
        self._marks: dict[str, DecimalMark | None] = {
            key: table.decimal_mark(at) for key, at in self._columns.items() if key in ("kwh", "km")
        }
        first = time.start.astimezone(time.zone).date()
        self._days = [
            first + timedelta(days=later) for later in range(-2, int(time.duration_s // 86_400) + _MARGIN_DAYS + 1)
        ]
        self.duties: dict[str, list[Duty]] = {}
        self.classes: dict[str, VehicleClass] = {}
        """The class of each vehicle whose rows name a class."""
        self._at = "vehicle"
        """The column that was read last."""
        total = 0
        for row in (row for row in table.rows() if not is_total(row.cells[0])):
            try:
                total += self._add(row, classes)
            except (ValueError, OverflowError) as error:
                raise table.error(row.line, self._columns.get(self._at), str(error)) from None
            if total > _DUTIES_MAX:
                raise table.error(row.line, None, f"expected at most {_DUTIES_MAX:,} duties in a run")
        self._check()

    def _kwh_per_unit(self, given: str | None) -> float:
        """Return the factor of the column of energy, by the given unit or else by the column's name."""
        table = self._table
        if (at := self._columns.get("kwh")) is None:
            return 1
        unit, doubt = stated_unit([given or table.header[at]], is_price=False)
        if not given and at == table.find(*_NAMES["kwh"]):
            return 1
        if unit is None or doubt or not unit.is_energy:
            raise table.error(table.header_line, at, "its unit is unclear; set energy_unit beside file: Wh, kWh or MWh")
        return unit.factor / 1000

    def _km_per_unit(self, given: str | None) -> float:
        """Return the factor of the column of distances, by the given unit or else by the column's name."""
        table = self._table
        at = self._columns.get("km")
        if at is None or (not given and at == table.find(*_NAMES["km"])):
            return 1
        units = _KM_PER_UNIT.keys() & words_of(given or table.header[at])
        if len(units) != 1:
            raise table.error(table.header_line, at, "its unit is unclear; set distance_unit beside file: m, km or mi")
        return _KM_PER_UNIT[units.pop()]

    def _find_by_cells(self, classes: Sequence[VehicleClass]) -> None:
        """Find weekdays, dates and classes under other names. Without weekdays and dates, each duty would be daily."""
        table = self._table
        class_names = {vehicle_class.name.casefold() for vehicle_class in classes}
        for at in self._unused_columns():
            cells = list(table.column(at))
            if _are_weekdays(cells):
                self._columns.setdefault("days", at)
            elif at == table.find(*_CLASS_NAMES) and not class_names.isdisjoint(map(str.casefold, cells)):
                self._columns.setdefault("class", at)
        # Two columns of dates, or dates beside weekdays, rather say when the timetable is valid.
        dates = [at for at in self._unused_columns() if _are_dates(table.column(at))]
        has_days = "days" in self._columns or not _CLOCK.fullmatch(next(table.column(self._columns["out"]), ""))
        if len(dates) == 1 and not has_days:
            self._columns.setdefault("date", dates[0])

    def _unused_columns(self) -> list[int]:
        return [at for at in range(len(self._table.header)) if at not in self._columns.values()]

    def warnings(self) -> Iterator[str]:
        """Yield the columns that are not used, and a part of the run that the timetable doesn't cover."""
        table = self._table
        unused = [found(table.header[at]) for at in self._unused_columns() if any(table.column(at))]
        if unused:
            known = ", ".join(_NAMES)
            yield f"{table.path}: the timetable's columns {', '.join(unused)} are not used; Recarga reads {known}"
        for part, idle_s in self._idle_parts():
            yield (
                f"{table.path}: the timetable has no duties in the {part} {idle_s // 86_400:.0f} days of the run; fit "
                "time.start and time.duration_s to its dates, or give weekdays in a column days, which repeat"
            )

    def partial_span_s(self) -> tuple[float, float] | None:
        """Return the first departure and the last return, if the timetable's dates cover only a part of the run."""
        return self._span_s() if self._idle_parts() else None

    def first_week(self) -> list[tuple[float, ...]]:
        """Return the returns in the seven days from the start: the time, the duty's energy, and the length of the stay.

        The energy only compares days with each other, so a kilometre counts as a kilowatt-hour. The stay after a
        vehicle's last duty has no positive length.
        """
        return [
            (duty.back_s, duty.energy_wh + 1000 * duty.km, after.out_s - duty.back_s)
            for duties in self.duties.values()
            for duty, after in pairwise([*duties, *duties[-1:]])
            if 0 <= duty.back_s < 7 * 86_400
        ]

    def _span_s(self) -> tuple[float, float]:
        duties = list(chain(*self.duties.values()))
        return min(duty.out_s for duty in duties), max(duty.back_s for duty in duties)

    def _idle_parts(self) -> list[tuple[str, float]]:
        """Return the ends of the run, ``first`` or ``last``, that the timetable's dates leave empty, with their lengths."""
        first_s, last_s = self._span_s()
        is_dated = "date" in self._columns or not _CLOCK.fullmatch(next(self._table.column(self._columns["out"])))
        parts = (("first", first_s), ("last", self._time.duration_s - last_s))
        return [(part, idle_s) for part, idle_s in parts if is_dated and idle_s >= _IDLE_S]

    def _cell(self, row: Row, key: str) -> str:
        """Return a cell, and remember its column for an error."""
        if key not in self._columns:
            return ""
        self._at = key
        return row.cells[self._columns[key]]

    def _add(self, row: Row, classes: Sequence[VehicleClass]) -> int:
        """Add the duties of a row, and return their number. Raises ``ValueError``."""
        vehicle = " ".join(self._cell(row, "vehicle").split())  # with a no-break space it is the same vehicle
        if not vehicle:
            raise ValueError("expected the name or number of a vehicle")
        if name := self._cell(row, "class"):
            by_name = {vehicle_class.name.casefold(): vehicle_class for vehicle_class in classes}
            if name.casefold() not in by_name:
                raise ValueError(f"the site's vehicles have no class {found(name)}{suggestion(name, by_name)}")
            if self.classes.setdefault(vehicle, by_name[name.casefold()]) is not by_name[name.casefold()]:
                raise ValueError(f"{found(vehicle)} has another class in an earlier row")
        key = "kwh" if self._cell(row, "kwh") or "km" not in self._columns else "km"
        amount = self._factors[key] * number(self._cell(row, key), self._marks[key])
        if not 0 <= amount <= _AMOUNT_MAX:
            unit, unit_key = ("kWh", "energy_unit") if key == "kwh" else ("km", "distance_unit")
            raise ValueError(f"expected 0 to {_AMOUNT_MAX:,} {unit}, found {numeral(amount)}; check {unit_key}")
        possible = [self.classes[vehicle]] if vehicle in self.classes else classes
        if key == "km" and (
            without := next((vehicle_class for vehicle_class in possible if vehicle_class.wh_per_km is None), None)
        ):
            raise ValueError(f"kilometres need wh_per_km in the class {without.name} of fleet.classes")
        start_s = self._time.start.timestamp()
        amounts = (1000 * amount, 0.0) if key == "kwh" else (0.0, amount)
        duties = [
            Duty(out.timestamp() - start_s, back.timestamp() - start_s, row.line, *amounts)
            for out, back in self._times(row)
        ]
        self.duties.setdefault(vehicle, []).extend(duties)
        return len(duties)

    def _times(self, row: Row) -> Iterator[tuple[datetime, datetime]]:
        """Yield when the vehicle leaves and returns: once if the row has a date, else on each of its weekdays."""
        zone = self._time.zone
        days = self._days
        if day_text := self._cell(row, "date"):
            days = [moment(day_text, zone, self._order).date()]
        elif not _CLOCK.fullmatch(self._cell(row, "out")):
            days = [moment(self._cell(row, "out"), zone, self._order).date()]
        elif (day_text := self._cell(row, "days")).lower() not in ("", "daily"):
            numbers = weekdays(day_text)
            days = [day for day in days if day.weekday() in numbers]
        for day in days:
            out, back = (self._on(day, self._cell(row, key)) for key in ("out", "back"))
            has_date = not _CLOCK.fullmatch(self._cell(row, "back"))
            if back < out and not has_date:
                back += timedelta(days=1)
            # A trip across the yard may take under a minute. Without dates, equal times may also mean a whole day.
            if back < out or (back == out and not has_date):
                raise ValueError("expected a time after the vehicle has left")
            yield out, back

    def _on(self, day: date, text: str) -> datetime:
        if (clock := _CLOCK.fullmatch(text)) is None:
            return moment(text, self._time.zone, self._order)
        hours = int(clock[1]) if clock[3] is None else int(clock[1]) % 12 + 12 * (clock[3] in "Pp")
        return datetime.combine(day, datetime.min.time(), self._time.zone) + timedelta(
            hours=hours, minutes=int(clock[2])
        )

    def _check(self) -> None:
        table = self._table
        for vehicle, duties in self.duties.items():
            duties.sort()
            for before, after in pairwise(duties):
                if after.out_s < before.back_s:
                    message = f"{found(vehicle)} is still out on the duty of {table.place(before.line)}"
                    raise table.error(after.line, self._columns["out"], message)
        if not any(0 <= duty.back_s < self._time.duration_s for duties in self.duties.values() for duty in duties):
            message = "no vehicle comes back during the run; check time.start and time.duration_s"
            raise table.error(table.header_line, self._columns["back"], message)
