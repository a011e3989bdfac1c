"""Recognises the columns of a file of charging sessions, in the formats that operators and researchers publish."""

import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice
from typing import Literal, get_args

from nodes.util.documents import DocumentError
from nodes.util.documents.columns import ColumnRule, named_column
from nodes.util.documents.table_json import JsonTable
from nodes.util.documents.tables import DateOrder, Table
from sim.scenario.schema import ReplayColumns

Meaning = Literal[
    "arrival",
    "departure",
    "duration",
    "done_charging",
    "charging_duration",
    "energy_kwh",
    "energy_wh",
    "station",
    "connector",
    "site",
    "session",
    "credited",
    "arrival_zone",
    "departure_zone",
]
_NECESSARY: tuple[tuple[Meaning, ...], ...] = (
    ("arrival",),
    ("departure", "duration"),
    ("energy_kwh", "energy_wh"),
    ("station",),
)
_Names = str | ColumnRule | tuple[str, str]
"""The name of a column, a rule for it, or the names of two: date and time of day, or a meter's readings at the start and at the end."""
TIME_OF_DAY = re.compile(
    r"\d{1,2}:\d{2}(:\d{2}([.,]\d+)?)?(\s?[AP]\.?M\.?)?( ?(Z|UTC|[-+]\d{2}(:?\d{2})?))?", re.IGNORECASE
)
"""A time without a date."""


@dataclass(frozen=True, slots=True)
class SessionFormat:
    """A file format for sessions: the names that each column has in different exports."""

    name: str
    columns: Mapping[Meaning, tuple[_Names, ...]]
    time_zone: str | None = None
    """Time zone of the times that don't name a zone."""
    date_order: DateOrder | None = None
    """Order of day and month in the format's dates, used if the column doesn't show the order."""
    marks: tuple[str, ...] = ()
    """Columns that identify the format, for formats whose other column names are common. A file must have at
    least one.
    """
    unit_s: int | None = None
    """Seconds per unit of durations that are plain numbers, used if their column names no unit."""


ACN = SessionFormat(
    "ACN-Data",
    {
        "arrival": ("arrival", "connectionTime"),
        "departure": ("departure", "disconnectTime"),
        "done_charging": ("doneChargingTime",),
        "energy_kwh": ("delivered_energy (kWh)", "delivered_energy", "kWhDelivered"),
        "station": ("station_id", "stationID"),
        "session": ("session_id", "sessionID"),
        "arrival_zone": ("timezone",),
        "departure_zone": ("timezone",),
    },
)
_DURATION_UNITS = (
    *("", "hh mm ss", "days", "h", "hours", "hrs", "min", "mins", "minutes", "s", "sec", "seconds"),
    *("std", "stunden", "minuten", "horas", "minutos", "heures"),
)
_START = "start started begin beginn ladebeginn startzeit startzeitpunkt ankunft inicio chegada debut demarrage arrivee"
_END = "end ended stop finish finished ende ladeende endzeit endzeitpunkt abfahrt fim termino saida fin depart"
_TIME = "time timestamp hora heure"
_DATE = "date data"
_FILLERS = "session sessao recarga at de da"
_ENERGY = "energy consumption energie ladeenergie energiemenge lademenge verbrauch energia consumo consommation"
_DELIVERED = "delivered charged consumed geladene entregue consumida fornecida consommee delivree"
_TOTAL = f"{_DELIVERED} total totale"
_STATIONS = (
    *("Ladestation", "Ladesäule", "Ladepunkt", "Ladepunkt ID", "Wallbox"),
    *("Estação", "Estação de recarga", "Estação de carregamento", "Ponto de recarga", "Ponto de carregamento"),
    *("Carregador", "Eletroposto"),
    *("Borne", "ID borne", "Point de charge"),
)
"""Usual names of the station column in German, Portuguese and French."""
_SITES = (
    *("site", "site name", "site id", "location", "location name", "location id", "car park"),
    *("Standort", "Standortname", "Local", "Localização", "Lieu"),
)
_DATES = (
    ColumnRule(_DATE, _FILLERS, needs=f"arrival {_START}"),
    *(
        "date",
        "day",
        "session date",
        "charge date",
        "charging date",
        "Startdatum",
        "Datum",
        "Tag",
        "Data",
        "Dia",
        "Jour",
    ),
)
_END_DATES = (ColumnRule(_DATE, _FILLERS, needs=f"departure {_END}"), "Enddatum")
"""Columns with the date, beside one with the time of day."""
_READINGS_IN_WH = (("meter start", "meter stop"), ("start value", "stop value"))
"""Names of meter readings in Wh, as OCPP and SteVe call the columns. Other names must include a unit."""
_READINGS = (
    *_READINGS_IN_WH,
    *(("meter start", "meter end"), ("start meter", "stop meter"), ("start meter", "end meter")),
    *(("start reading", "end reading"), ("Leitura inicial", "Leitura final")),
    *(("Anfangszählerstand", "Endzählerstand"), ("Zählerstand Start", "Zählerstand Ende")),
)


def _moment(words: str) -> tuple[_Names, ...]:
    """Return the rules for the name of a column with a time, or with date and time.

    A column named with only the word "date" may lack the time.
    """
    return ColumnRule(words, f"{_TIME} {_FILLERS}"), ColumnRule(words, f"{_DATE} {_FILLERS}", needs=_TIME)


def _energy(unit: str) -> tuple[_Names, ...]:
    """Return the names of a column with energy in that unit. A total may be the meter's, so it comes later."""
    return (
        ColumnRule(unit, _DELIVERED, needs="energy"),
        ColumnRule(unit, _TOTAL, needs=_ENERGY),
        ColumnRule(unit, _TOTAL),
    )


STEVE = SessionFormat(
    "SteVe",
    {
        "arrival": ("start_timestamp",),
        "departure": ("stop_timestamp",),
        "energy_wh": (("start_value", "stop_value"),),
        "station": ("charge_box_id",),
        "session": ("transaction_pk", "id"),
        "connector": ("connector_id", "evse_id"),
    },
    time_zone="UTC",
)
"""The format of SteVe's CSV export and of the JSON of SteVe's API."""
FORMATS = (
    ACN,
    STEVE,
    SessionFormat(
        "OCPI CDRs",  # the second names are those of 2.1.1; an EVSE charges at one of its connectors at a time
        {
            "arrival": ("start_date_time",),
            "departure": ("end_date_time", "stop_date_time"),
            "energy_kwh": ("total_energy",),
            "station": (
                "cdr_location.evse_uid",
                "location.evses.0.uid",
                "cdr_location.evse_id",
                "location.evses.0.evse_id",
            ),
            "site": ("cdr_location.id", "location.id"),
            "session": ("id",),
            "credited": ("credit_reference_id",),
        },
        time_zone="UTC",
    ),
    SessionFormat(
        "evcc",  # its duration is the time in which power flowed, not the stay
        {
            "arrival": ("Created", "Startzeit", "Hora de início", "Créé"),
            "departure": ("Finished", "Endzeit", "Hora final", "Terminé"),
            "energy_kwh": ("Energy (kWh)", "Charged Energy (kWh)", "chargedEnergy", "Energie (kWh)", "Energia (kWh)"),
            "station": ("Charging point", "Loadpoint", "Ladepunkt", "Posto de Carregamento", "Point de charge"),
        },
        marks=("Created", "Kilometerstand (km)", "Quilometragem (km)", "Créé"),
    ),
    SessionFormat(
        "ElaadNL",
        {
            "arrival": ("UTCTransactionStart",),
            "departure": ("UTCTransactionStop",),
            "charging_duration": ("ChargeTime",),
            "energy_kwh": ("TotalEnergy",),
            "station": ("ChargePoint",),
            "session": ("TransactionId",),
            "connector": ("Connector",),
        },
        unit_s=3_600,
        time_zone="UTC",
    ),
    SessionFormat(
        "UK Department for Transport, ChargePlace Scotland",
        {
            "arrival": (("StartDate", "StartTime"),),
            "departure": (("EndDate", "EndTime"),),
            "energy_kwh": ("Energy", "EnergySupplied", "Total kWh"),
            "station": ("CPID",),
            "session": ("ChargingEvent",),
            "connector": ("Connector",),
        },
        time_zone="Europe/London",
        date_order="dmy",
    ),
    SessionFormat(
        "ChargePoint",
        {
            "arrival": (
                ("Start Date", "Start Time"),
                "Start Date",
                "Start Date & Time",
                "Plug Connect Time",
                "Start Time",
            ),
            "departure": (("End Date", "End Time"), "End Date", "End Date & Time", "Plug Disconnect Time", "End Time"),
            "duration": ("Total Duration (hh:mm:ss)",),
            "charging_duration": ("Charging Time (hh:mm:ss)",),
            "energy_kwh": ("Energy (kWh)",),
            "station": ("Station Name",),
            "session": ("Plug In Event Id",),
            "connector": ("Port Number", "Port"),
            "arrival_zone": ("Start Time Zone",),
            "departure_zone": ("End Time Zone",),
        },
        date_order="mdy",
    ),
    SessionFormat(
        "columns with usual names",
        {
            "arrival": (
                *(("start date", "start time"), ("Startdatum", "Startzeit"), ("Data de início", "Hora de início")),
                *_moment("arrival arrived"),
                *_moment("start"),
                *("started at", "connection time", "plug in time", "plug in", "begin", "start date", "connected at"),
                *_moment(_START),
                ColumnRule(_START, f"{_TIME} {_FILLERS} utc"),
                *("Von", "from", "time in", "plugged in"),
                ColumnRule("inicio debut demarrage", f"{_DATE} {_FILLERS}"),
            ),
            "departure": (
                *(("end date", "end time"), ("Enddatum", "Endzeit"), ("Data de fim", "Hora de fim")),
                *_moment("departure departed"),
                *_moment("end"),
                *("ended at", "disconnect time", "plug out time", "plug out", "stop", "stop time", "end date"),
                "disconnected at",
                *_moment(_END),
                ColumnRule(_END, f"{_TIME} {_FILLERS} utc"),
                *("Bis", "to", "until", "time out", "unplugged"),
                ColumnRule("fim fin", f"{_DATE} {_FILLERS}"),
            ),
            "duration": tuple(
                f"{name} {unit}"
                for name in (
                    *("duration", "total duration", "session duration", "connected time", "plugin duration"),
                    *("Dauer", "Ladedauer", "Standzeit", "Duração", "Durée", "Durée totale"),
                )
                for unit in _DURATION_UNITS
            ),
            "done_charging": ("done charging", "done charging time"),
            "energy_kwh": (*_energy("kwh"), ColumnRule(_ENERGY, _DELIVERED), ColumnRule(_ENERGY, _TOTAL)),
            "energy_wh": _energy("wh"),
            "station": (
                *(ColumnRule("station", "id"), "station name", ColumnRule("station", "charging id")),
                *(ColumnRule("charger", "id"), "charger name", ColumnRule("point", "id", needs="charge charging")),
                *("cp id", ColumnRule("evse", "id uid"), ColumnRule("point", "id")),
                *_STATIONS,
                *("charge box id", "charge box", ColumnRule("charger station", needs="no number")),
            ),
            "session": ("session id", "session", "transaction id", "transaction", "id", "ID transaction"),
            "connector": (
                "connector",
                "connector id",
                "connector number",
                "port",
                "port number",
                "ID connecteur",
                "ID connecteur borne",
            ),
            "arrival_zone": ("time zone", "start time zone"),
            "departure_zone": ("time zone", "end time zone"),
        },
    ),
)


@dataclass(frozen=True, slots=True)
class TakenColumns:
    """The format of a file, and the indices of the columns for each meaning: two if date and time are apart."""

    format: SessionFormat
    indices: Mapping[Meaning, tuple[int, ...]]


def take_columns(
    table: Table, given: ReplayColumns, formats: tuple[SessionFormat, ...] = FORMATS, *, needs_station: bool = True
) -> TakenColumns:
    """Recognise the columns of a table. Columns named in ``given`` are taken as they are.

    Raises ``DocumentError`` if a necessary column is missing, or if no column has a given name.
    """
    named: dict[Meaning, tuple[int, ...]] = {}
    for any_meaning in get_args(Meaning):
        if (names := getattr(given, any_meaning, None)) is not None:
            listed = [names] if isinstance(names, str) else names
            named[any_meaning] = tuple(
                named_column(table, name, f"fleet.replay.columns.{any_meaning}") for name in listed
            )
    if not _missing(named):
        formats = formats[-1:]
    incomplete: list[TakenColumns] = []
    for known in formats:
        if known.marks and not _find(table, known.marks):
            continue
        indices = {meaning: at for meaning, names in known.columns.items() if (at := _find(table, names))}
        if known is not ACN:
            indices = _in_any_format(table, indices) | indices
        if "energy_wh" in named:
            indices.pop("energy_kwh", None)
        if "duration" in named and "departure" not in named:
            indices.pop("departure", None)
        if "charging_duration" in named:
            indices.pop("done_charging", None)
        if "station" in named and indices.get("site") == named["station"]:
            del indices["site"]
        taken = TakenColumns(known, indices | named)
        if not _missing(taken.indices):
            return TakenColumns(known, _with_dates(table, indices | named))
        incomplete.append(taken)
    likeliest = min(reversed(incomplete), key=lambda taken: len(_missing(taken.indices)))
    missing = [meaning for meaning in _missing(likeliest.indices) if needs_station or meaning != "station"]
    if not missing:
        return TakenColumns(likeliest.format, _with_dates(table, dict(likeliest.indices)))
    raise _missing_error(table, missing, is_acn=formats == (ACN,))


def _missing_error(table: Table, missing: list[Meaning], *, is_acn: bool) -> DocumentError:
    found = ", ".join(filter(None, table.header)) or "nothing"
    if is_acn:
        advice = f"ACN-Data calls it {ACN.columns[missing[0]][0]}"
    else:
        advice = f"say which it is with fleet.replay.columns.{missing[0]}"
    if missing == ["station"]:
        advice += ", or replay all sessions at one site with fleet.replay.site"
    message = f"no column was recognised for {', '.join(missing)}; found {found}; {advice}"
    return table.error(table.header_line, missing[0], message)


def with_nested(table: Table, given: ReplayColumns) -> Table:
    """Return JSON objects with columns for the nested values that a format or the user names: ``cdr_location.evse_uid``."""
    if not isinstance(table, JsonTable):
        return table
    of_formats = (name for known in FORMATS for names in known.columns.values() for name in names)
    of_user = (name for _, names in given for name in (names if isinstance(names, list) else [names]))
    return table.with_nested(name for name in (*of_formats, *of_user) if isinstance(name, str))


def has_sessions(table: Table, given: ReplayColumns) -> bool:
    """Whether a table has all columns that sessions need."""
    try:
        take_columns(with_nested(table, given), given)
    except DocumentError:
        return False
    return True


def has_arrivals(table: Table) -> bool:
    """Whether a table has the arrivals of some format, even if other columns are missing."""
    return any(_find(table, known.columns["arrival"]) for known in FORMATS)


def _in_any_format(table: Table, indices: Mapping[Meaning, tuple[int, ...]]) -> dict[Meaning, tuple[int, ...]]:
    """Find the columns that any format may have: the site, and the meter's readings if the energy has no column."""
    more: dict[Meaning, tuple[int, ...]] = {}
    with suppress(DocumentError):  # two columns with that name
        more["site"] = _find(table, _SITES)
    if "energy_kwh" not in indices and "energy_wh" not in indices:
        more["energy_kwh"] = _find(table, tuple((f"{start} kWh", f"{stop} kWh") for start, stop in _READINGS))
        in_wh = _find(table, tuple((f"{start} Wh", f"{stop} Wh") for start, stop in _READINGS))
        more["energy_wh"] = in_wh or _find(table, _READINGS_IN_WH)
    return {meaning: at for meaning, at in more.items() if at}


def _with_dates(table: Table, indices: dict[Meaning, tuple[int, ...]]) -> dict[Meaning, tuple[int, ...]]:
    """Return the indices with a date column, if any, added before an arrival or departure that is only a time
    of day.
    """
    dates: dict[Meaning, tuple[_Names, ...]] = {"arrival": _DATES, "departure": _END_DATES}
    for meaning, names in dates.items():
        at = indices.get(meaning, ())
        if len(at) == 1 and any(map(TIME_OF_DAY.fullmatch, islice(table.column(at[0]), 10))):
            indices[meaning] = (*_find(table, names), *at)
    return indices


def _missing(indices: Mapping[Meaning, tuple[int, ...]]) -> list[Meaning]:
    """Return the necessary meanings that no column holds."""
    return [either[0] for either in _NECESSARY if not any(meaning in indices for meaning in either)]


def _find(table: Table, alternatives: tuple[_Names, ...]) -> tuple[int, ...]:
    """Return the columns of the first alternative that the table has; of several that fit a rule, the shortest name."""
    for names in alternatives:
        if isinstance(names, ColumnRule):
            fitting = sorted((table.header[index] for index in names.fitting(table.header)), key=len)
            indices = [table.find(*fitting)]
        else:
            indices = [table.find(name) for name in ((names,) if isinstance(names, str) else names)]
        if None not in indices:
            return tuple(index for index in indices if index is not None)
    return ()
