"""Files of recorded charging sessions: CSV, JSON or workbooks, in the formats of ``session_columns``."""

import re
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import partial

from nodes.features.points_files.context import Notes
from nodes.util.documents import Problem
from nodes.util.documents.problems import found
from nodes.util.documents.table_cells import is_total
from nodes.util.documents.table_json import read_records
from nodes.util.documents.tables import DecimalMark, Row, Table, decimal_mark, number, simplified
from nodes.util.names import named
from sim.city.recordings.session_cells import Flaw, SessionCells
from sim.city.recordings.session_columns import (
    ACN,
    FORMATS,
    STEVE,
    Meaning,
    TakenColumns,
    has_sessions,
    take_columns,
    with_nested,
)
from sim.city.recordings.session_times import SessionTimes
from sim.scenario.schema import Replay
from sim.util.wording import numeral

ENERGY_KWH_MAX = 1_000
"""Maximum energy of a session: more than the battery of any truck."""
POWER_KW_MAX = 1_000
"""Maximum mean power of a session; the fastest chargers for trucks give about as much."""
_POWER_KW_USUAL = 400
"""Highest power of chargers for cars."""
_TOO_STRONG = f"more than {_POWER_KW_USUAL} kW on average; check the units of energy and duration"
_ENERGY_WH_USUAL = 200
"""Plausibility threshold for a column of Wh: if no session of a file has more, the numbers are really kWh."""
_THOUSANDS = "numbers such as 8,500 or 8.500 in a column of Wh are taken for thousands"
_PROBLEMS_MAX = 1_000
_WITH_UNIT = re.compile(r"(.*?)\s*(k?Wh)", re.IGNORECASE)
_WITH_THREE_DIGITS = re.compile(r"[1-9]\d{0,2}[.,]\d{3}")

_REPEATED = "rows that repeat a session are left out"
_OTHERS = "rows with totals, or without a time and a station, are left out"
_LAST_PART = -1
"""The index of the time's column, where a date and a time stand in two columns."""
_CREDITED = "credit CDRs and those that they cancel are left out"
_NOT_CHARGED = "CDRs of reservations without a session are left out"


@dataclass(frozen=True, slots=True)
class RecordedSession:
    """One row of the file."""

    arrival: datetime
    departure: datetime
    energy_wh: float
    station: str
    connector: str = ""
    """Number of the station's connector, if the file has it."""
    charging_s: float | None = None
    """Time for which the vehicle took power, if the file has the value and the replay ``uses_done_charging``."""


@dataclass(slots=True)
class SessionFile:
    """The result of parsing a file of sessions: valid sessions, problems and counts of rows left out."""

    table: Table
    taken: TakenColumns
    sessions: list[RecordedSession] = field(default_factory=list)
    """The valid sessions, in the order of the file."""
    problems: list[Problem] = field(default_factory=list)
    """Problems of the first thousand rows that can't be replayed."""
    invalid: int = 0
    """Number of rows that can't be replayed."""
    repeated: int = 0
    """Rows that repeat a session, as in files made of overlapping exports."""
    others: int = 0
    """Rows without a time and a station, such as one with totals."""
    outside: int = 0
    """Rows that arrive before ``from`` or not before ``to``."""
    warnings: list[str] = field(default_factory=list)
    """Warnings about probable mistakes, assumptions made, and valid rows that are left out, with their lines."""


def read_session_file(replay: Replay) -> SessionFile:
    """Read the sessions that arrive in ``[from, to)``, and the problems of the invalid rows in the same period.

    Raises ``DocumentError`` if the file isn't a file of sessions.
    """
    table = read_records(replay.path, replay.sheet, partial(has_sessions, given=replay.columns), "fleet.replay.sheet")
    return parse_sessions(table, replay)


def parse_sessions(table: Table, replay: Replay) -> SessionFile:
    """Return the sessions of a table. Raises ``DocumentError`` if it has none."""
    if not table.header:
        raise table.error(table.header_line, None, "expected a list of sessions, found an empty one")
    table = with_nested(table.without_broken_rows(), replay.columns)
    formats = FORMATS if replay.format == "auto" else (ACN,)
    taken = take_columns(table, replay.columns, formats, needs_station=replay.site is None)
    file = SessionFile(table, taken)
    cells = SessionCells(table, taken)
    notes = Notes()
    reader = _RowReader(cells, taken, replay, notes)
    for row in table.rows():
        if why := reader.why_no_session(row):
            notes.add(why, table.place(row.line))
            continue
        try:
            session = reader.read(row)
        except Flaw as flaw:
            if flaw.meaning == "arrival" and not reader.looks_like_session(row):
                file.others += 1
                notes.add(_OTHERS, table.place(row.line))
                continue
            file.invalid += 1
            if len(file.problems) < _PROBLEMS_MAX:
                file.problems.append(table.problem(row.line, cells.column(flaw.meaning, flaw.part), str(flaw)))
            continue
        if session is None:
            file.outside += 1
        elif replay.format == "auto" and reader.is_repeated(session, row):
            file.repeated += 1
            notes.add(_REPEATED, table.place(row.line))
        else:
            file.sessions.append(session)
    reader.times.check_dates()
    broken = table.broken or {}
    file.invalid += len(broken)
    file.problems = sorted([*file.problems, *broken.values()], key=lambda problem: problem.line)[:_PROBLEMS_MAX]
    file.warnings = [*table.warnings, *notes.texts()]
    if "energy_wh" in taken.indices and "energy_kwh" not in taken.indices and taken.format is not STEVE:
        most = max((session.energy_wh for session in file.sessions), default=0)
        if 0 < most < _ENERGY_WH_USUAL:
            message = (
                f"expected Wh, found {numeral(most)} at most; if these are kWh, set fleet.replay.columns.energy_kwh"
            )
            raise table.error(table.header_line, cells.column("energy_wh"), message)
    return file


class _RowReader:
    """Reads rows as sessions."""

    def __init__(self, cells: SessionCells, taken: TakenColumns, replay: Replay, notes: Notes) -> None:
        self._cells = cells
        self._replay = replay
        self._notes = notes
        self.times = SessionTimes(cells, taken.format, replay, notes)
        self._energy: Meaning = "energy_kwh" if "energy_kwh" in taken.indices else "energy_wh"
        self._are_readings = len(taken.indices[self._energy]) == 2
        without_units = (_without_unit(text)[0] for text in cells.texts(self._energy))
        self._decimal = decimal_mark(without_units) or cells.table.decimal_mark(taken.indices[self._energy][0])
        self._seen: set[int] = set()
        self._credited = set(cells.texts("credited")) if "credited" in taken.indices else set()
        self._sites = self._sites_of_shared_names()

    def read(self, row: Row) -> RecordedSession | None:
        """Return the row's session; None if it arrives outside of the wanted time. Raises ``Flaw``."""
        arrival = self.times.arrival(row)
        replay = self._replay
        if (replay.from_ is not None and arrival < replay.from_) or (replay.to is not None and arrival >= replay.to):
            return None
        arrival, departure = self.times.stay(row, arrival)
        hours = (departure - arrival) / timedelta(hours=1)
        energy_wh = self._energy_wh(row, hours)
        station = self._station(row)
        if energy_wh > 1000 * max(1, _POWER_KW_USUAL * hours):
            self._notes.add(_TOO_STRONG, self._cells.table.place(row.line))
        charging_s = self.times.charging_s(row, arrival, departure) if replay.uses_done_charging else None
        connector = self._cells.identifier(row, "connector")
        return RecordedSession(arrival, departure, energy_wh, station, connector, charging_s)

    def why_no_session(self, row: Row) -> str | None:
        """Return a note if the row is one of OCPI's records that stand for no charge."""
        cells = self._cells
        if self._credited and (cells.text(row, "credited") or cells.text(row, "session") in self._credited):
            return _CREDITED
        return _NOT_CHARGED if any(row.cells[at] == "#NA" for at in cells.indices.get("station", ())) else None

    def looks_like_session(self, row: Row) -> bool:
        """Whether a row without a valid arrival is a broken session, and not a row of totals or of units."""
        cells = self._cells
        arrival = cells.text(row, "arrival")
        if is_total(arrival) or (not arrival and any(map(is_total, row.cells))):
            # A station may be named "Total", but totals don't depart.
            return bool(cells.text(row, "departure", _LAST_PART))
        has_times = any(
            re.search(r"\d", cells.text(row, meaning, _LAST_PART)) for meaning in ("arrival", "departure", "duration")
        )
        return has_times or bool(simplified(cells.text(row, "station")))  # not a row with units

    def is_repeated(self, session: RecordedSession, row: Row) -> bool:
        """Whether an earlier row has the same session data, and no different session number."""
        if not session.energy_wh:  # several drivers may fail to charge at once
            return False
        if not session.station and not self._cells.text(row, "session"):  # equal rows may be of different stations
            return False
        times = (session.arrival.timestamp(), session.departure.timestamp())
        key = hash((*times, session.energy_wh, session.station, session.connector, self._cells.text(row, "session")))
        if key in self._seen:
            return True
        self._seen.add(key)
        return False

    def _sites_of_shared_names(self) -> dict[str, dict[str, str]]:
        """Return the station names that occur at several sites, each with its sites (simplified name to first
        spelling).
        """
        cells = self._cells
        if "site" not in cells.indices:
            return {}
        pairs = ((cells.identifier(row, "station"), cells.identifier(row, "site")) for row in cells.table.rows())
        sites: dict[str, dict[str, str]] = {}
        for station, site in dict.fromkeys(pairs):
            if station and site:
                sites.setdefault(station, {}).setdefault(simplified(site), site)
        shared = {station: station_sites for station, station_sites in sites.items() if len(station_sites) > 1}
        if shared:
            note = f"several sites have a station of the same name; these are kept apart by the column {cells.name('site')}"
            self._notes.add(note, named(map(found, shared)))
        return shared

    def _station(self, row: Row) -> str:
        station = self._cells.identifier(row, "station")
        if not station and "station" in self._cells.indices:
            raise Flaw("station", "expected a station, found nothing")
        if station not in self._sites:
            return station
        site = self._cells.identifier(row, "site")
        if not site:
            raise Flaw("site", f"expected a site, as several have a station {found(station)}, found nothing")
        return f"{self._sites[station][simplified(site)]} {station}"

    def _energy_wh(self, row: Row, hours: float) -> float:
        meaning = self._energy
        energy_wh, unit = self._amount_wh(row, 0)
        text = self._cells.text(row, meaning)
        if self._are_readings:
            stop = self._cells.text(row, meaning, 1)
            energy_wh = round(self._amount_wh(row, 1)[0] - energy_wh, 3)
            if energy_wh < 0:
                raise Flaw(meaning, f"expected a reading of at least {text}, as at the start, found {found(stop)}", 1)
            text = f"{stop} - {text}"
        if energy_wh > 1000 * min(ENERGY_KWH_MAX, max(1, POWER_KW_MAX * hours)):
            advice = "; if these are Wh, set fleet.replay.columns.energy_wh to this column" if unit == "kWh" else ""
            raise Flaw(meaning, f"expected {unit}, found {text}, which is too much for {hours:,.1f} h{advice}", -1)
        return energy_wh

    def _amount_wh(self, row: Row, part: int) -> tuple[float, str]:
        """Return an energy or a meter's reading in Wh, and the unit that it is written in."""
        meaning = self._energy
        text = self._cells.text(row, self._energy, part)
        digits, unit = _without_unit(text)
        unit = unit or ("kWh" if meaning == "energy_kwh" else "Wh")
        if not text:
            raise Flaw(meaning, f"expected {unit}, found nothing", part)
        try:
            value = number(digits, self._decimal or self._likely_mark(row, digits, unit))
        except ValueError as error:
            raise Flaw(meaning, f"expected {unit}: {error}", part) from error
        if value < 0:
            raise Flaw(meaning, f"expected {unit} from 0, found {found(text)}", part)
        return value * 1000 if unit == "kWh" else value, unit

    def _likely_mark(self, row: Row, digits: str, unit: str) -> DecimalMark | None:
        """Guess the decimal mark of an energy such as ``8,500`` when no other number shows the mark; None: no guess."""
        if not _WITH_THREE_DIGITS.fullmatch(digits):
            return None
        if unit == "kWh":  # no session has 8500 kWh, though a meter's reading may
            return "," if "," in digits and not self._are_readings else None
        # No meter tells thousandths of a Wh, so the sign separates thousands, and the other sign is the decimal mark.
        self._notes.add(_THOUSANDS, self._cells.table.place(row.line))
        return "." if "," in digits else ","


def _without_unit(text: str) -> tuple[str, str]:
    """Return the number of ``8.5 kWh``, and its unit or nothing."""
    parts = _WITH_UNIT.fullmatch(text)
    return (text, "") if parts is None else (parts[1], "kWh" if len(parts[2]) == 3 else "Wh")
