"""Which columns of a file of charging sessions hold what, in the formats that operators and researchers publish."""

import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice
from typing import Literal, TypeAlias

from nodes.documents import DocumentError
from nodes.documents.problems import suggestion
from nodes.documents.table_json import JsonTable
from nodes.documents.tables import DateOrder, Table
from sim.scenario.schema import ReplayColumns

Meaning: TypeAlias = Literal[
    "arrival",
    "departure",
    "duration",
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
_GIVEN: tuple[Meaning, ...] = (
    "arrival",
    "departure",
    "duration",
    "energy_kwh",
    "energy_wh",
    "station",
    "connector",
    "site",
)
"""What ``fleet.replay.columns`` may name."""
_NECESSARY: tuple[tuple[Meaning, ...], ...] = (
    ("arrival",),
    ("departure", "duration"),
    ("energy_kwh", "energy_wh"),
    ("station",),
)
_Names: TypeAlias = str | tuple[str, str]
"""The name of a column, or of two: date and time of day, or a meter's readings at the start and at the end."""
TIME_OF_DAY = re.compile(
    r"\d{1,2}:\d{2}(:\d{2}([.,]\d+)?)?(\s?[AP]\.?M\.?)?( ?(Z|UTC|[-+]\d{2}(:?\d{2})?))?", re.IGNORECASE
)
"""A time without a date."""


@dataclass(frozen=True, slots=True)
class SessionFormat:
    """The columns of one format, each with the names that it has in different exports."""

    name: str
    columns: Mapping[Meaning, tuple[_Names, ...]]
    time_zone: str | None = None
    """The zone of its times, if they don't name one."""
    date_order: DateOrder | None = None
    """How it writes dates, if the column doesn't show it."""
    marks: tuple[str, ...] = ()
    """Columns of which a file has one at least, if the others have names that many formats use."""


ACN = SessionFormat(
    "ACN-Data",
    {
        "arrival": ("arrival", "connectionTime"),
        "departure": ("departure", "disconnectTime"),
        "energy_kwh": ("delivered_energy (kWh)", "delivered_energy", "kWhDelivered"),
        "station": ("station_id", "stationID"),
        "session": ("session_id", "sessionID"),
        "arrival_zone": ("timezone",),
        "departure_zone": ("timezone",),
    },
)
_DURATION_UNITS = (
    *("", "hh mm ss", "h", "hours", "hrs", "min", "mins", "minutes", "s", "sec", "seconds"),
    *("std", "stunden", "minuten", "horas", "minutos", "heures"),
)
_ARRIVAL = (
    *("Beginn", "Ladebeginn", "Startzeit", "Startzeitpunkt", "Ankunft", "Von"),
    *(
        "Início",
        "Início da recarga",
        "Início da sessão",
        "Data hora de início",
        "Data de início",
        "Hora de início",
        "Chegada",
    ),
    *("Début", "Date début", "Date de début", "Date démarrage", "Heure de début", "Arrivée"),
)
_DEPARTURE = (
    *("Ende", "Ladeende", "Endzeit", "Endzeitpunkt", "Abfahrt", "Bis"),
    *("Fim", "Fim da recarga", "Fim da sessão", "Data hora de fim", "Data de fim", "Hora de fim", "Término", "Saída"),
    *("Fin", "Date fin", "Date de fin", "Heure de fin", "Départ"),
)
_ENERGY = (
    *("Energie", "Ladeenergie", "Energiemenge", "Lademenge", "Geladene Energie", "Verbrauch"),
    *("Energia", "Energia entregue", "Energia consumida", "Energia fornecida", "Consumo"),
    *("Énergie consommée", "Énergie délivrée", "Consommation", "Consommation totale"),
)
_STATIONS = (
    *("Ladestation", "Ladesäule", "Ladepunkt", "Ladepunkt ID", "Wallbox"),
    *("Estação", "Estação de recarga", "Estação de carregamento", "Ponto de recarga", "Ponto de carregamento"),
    *("Carregador", "Eletroposto"),
    *("Borne", "ID borne", "Point de charge"),
)
"""Usual names in German, Portuguese and French."""
_SITES = (
    *("site", "site name", "site id", "location", "location name", "location id", "car park"),
    *("Standort", "Standortname", "Local", "Localização", "Lieu"),
)
_DATES = (
    *("start date", "arrival date", "date", "day", "session date", "charge date", "charging date"),
    *("Startdatum", "Datum", "Tag", "Data", "Dia", "Date de début", "Date début", "Jour"),
)
_END_DATES = ("end date", "stop date", "departure date", "Enddatum", "Data de fim", "Date de fin", "Date fin")
"""Columns with the date, beside one with the time of day."""
_READINGS_IN_WH = (("meter start", "meter stop"), ("start value", "stop value"))
"""As OCPP and SteVe call them; others need a unit in their names."""
_READINGS = (
    *_READINGS_IN_WH,
    *(("meter start", "meter end"), ("start meter", "stop meter"), ("start meter", "end meter")),
    *(("start reading", "end reading"), ("Leitura inicial", "Leitura final")),
    *(("Anfangszählerstand", "Endzählerstand"), ("Zählerstand Start", "Zählerstand Ende")),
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
"""Its export as CSV, and the JSON of its API."""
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
            "energy_kwh": ("TotalEnergy",),
            "station": ("ChargePoint",),
            "session": ("TransactionId",),
            "connector": ("Connector",),
        },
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
                ("start date", "start time"),
                *(
                    "arrival",
                    "arrival time",
                    "arrived at",
                    "start",
                    "start time",
                    "start date time",
                    "started at",
                    "start at",
                ),
                *(
                    "session start",
                    "start datetime",
                    "start timestamp",
                    "connection time",
                    "plug in time",
                    "plug in",
                    "begin",
                ),
                *("start date", "connected at"),
                *(("Startdatum", "Startzeit"), ("Data de início", "Hora de início")),
                *_ARRIVAL,
                *("start utc", "start time utc", "started", "from", "time in", "plugged in"),
            ),
            "departure": (
                ("end date", "end time"),
                *(
                    "departure",
                    "departure time",
                    "departed at",
                    "end",
                    "end time",
                    "end date time",
                    "ended at",
                    "end at",
                ),
                *(
                    "session end",
                    "end datetime",
                    "end timestamp",
                    "disconnect time",
                    "plug out time",
                    "plug out",
                    "stop",
                ),
                *("stop time", "end date", "disconnected at", "finish"),
                *(("Enddatum", "Endzeit"), ("Data de fim", "Hora de fim")),
                *_DEPARTURE,
                *("stop timestamp", "stop date time", "end utc", "end time utc", "stop time utc", "ended", "finished"),
                *("to", "until", "time out", "unplugged"),
            ),
            "duration": tuple(
                f"{name} {unit}"
                for name in (
                    *("duration", "total duration", "session duration", "connected time", "plugin duration"),
                    *("Dauer", "Ladedauer", "Standzeit", "Duração", "Durée", "Durée totale"),
                )
                for unit in _DURATION_UNITS
            ),
            "energy_kwh": (
                *(
                    "energy kwh",
                    "delivered energy kwh",
                    "energy delivered kwh",
                    "charged energy kwh",
                    "total energy kwh",
                ),
                *("consumption kwh", "energy consumed kwh", "total kwh", "kwh total", "kwh delivered", "kwh", "energy"),
                *("delivered energy", "total energy", "energy delivered", "consumption"),
                *(f"{name} kWh" for name in _ENERGY),
                *_ENERGY,
            ),
            "energy_wh": (
                *("energy wh", "delivered energy wh", "energy delivered wh", "charged energy wh", "total energy wh"),
                *("consumption wh", "energy consumed wh", "total wh", "wh"),
                *(f"{name} Wh" for name in _ENERGY),
            ),
            "station": (
                *(
                    "station",
                    "station id",
                    "station name",
                    "charging station",
                    "charging station id",
                    "charger",
                    "charger id",
                ),
                *(
                    "charger name",
                    "charge point",
                    "charge point id",
                    "charging point",
                    "charging point id",
                    "cp id",
                    "evse",
                ),
                *("evse id", "evse uid", "point", "point id"),
                *_STATIONS,
                *("charge box id", "charge box", "charger no", "charger number", "station no", "station number"),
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


def take_columns(table: Table, given: ReplayColumns, formats: tuple[SessionFormat, ...] = FORMATS) -> TakenColumns:
    """Recognise the columns of a table. Those that are ``given`` are taken as they are.

    Raises ``DocumentError`` if there is no column for something that is necessary, or none with a given name.
    """
    named: dict[Meaning, tuple[int, ...]] = {}
    for each in _GIVEN:
        if (names := getattr(given, each)) is not None:
            named[each] = _given(table, each, names)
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
        if "station" in named and indices.get("site") == named["station"]:
            del indices["site"]
        taken = TakenColumns(known, indices | named)
        if not _missing(taken.indices):
            return TakenColumns(known, _with_dates(table, indices | named))
        incomplete.append(taken)
    missing = min((_missing(taken.indices) for taken in reversed(incomplete)), key=len)  # of the likeliest format
    found = ", ".join(filter(None, table.header)) or "nothing"
    if formats == (ACN,):
        advice = f"ACN-Data calls it {ACN.columns[missing[0]][0]}"
    else:
        advice = f"say which it is with fleet.replay.columns.{missing[0]}"
    message = f"no column was recognised for {', '.join(missing)}; found {found}; {advice}"
    raise table.error(table.header_line, missing[0], message)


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
    """Return the site, and the meter's readings if the energy has no column of its own."""
    more: dict[Meaning, tuple[int, ...]] = {}
    with suppress(DocumentError):  # two columns with that name
        more["site"] = _find(table, _SITES)
    if "energy_kwh" not in indices and "energy_wh" not in indices:
        more["energy_kwh"] = _find(table, tuple((f"{start} kWh", f"{stop} kWh") for start, stop in _READINGS))
        in_wh = _find(table, tuple((f"{start} Wh", f"{stop} Wh") for start, stop in _READINGS))
        more["energy_wh"] = in_wh or _find(table, _READINGS_IN_WH)
    return {meaning: at for meaning, at in more.items() if at}


def _with_dates(table: Table, indices: dict[Meaning, tuple[int, ...]]) -> dict[Meaning, tuple[int, ...]]:
    """Return the indices with a column of dates before an arrival and a departure that are times of day, if there is one."""
    dates: dict[Meaning, tuple[str, ...]] = {"arrival": _DATES, "departure": _END_DATES}
    for meaning, names in dates.items():
        at = indices.get(meaning, ())
        if len(at) == 1 and any(map(TIME_OF_DAY.fullmatch, islice(table.column(at[0]), 10))):
            indices[meaning] = (*_find(table, names), *at)
    return indices


def _missing(indices: Mapping[Meaning, tuple[int, ...]]) -> list[Meaning]:
    """Return what is necessary, but held by no column."""
    return [either[0] for either in _NECESSARY if not any(meaning in indices for meaning in either)]


def _find(table: Table, alternatives: tuple[_Names, ...]) -> tuple[int, ...]:
    for names in alternatives:
        indices = [table.find(name) for name in ((names,) if isinstance(names, str) else names)]
        if None not in indices:
            return tuple(index for index in indices if index is not None)
    return ()


def _given(table: Table, meaning: str, names: str | list[str]) -> tuple[int, ...]:
    indices = []
    for name in [names] if isinstance(names, str) else names:
        index = table.find(name)
        if index is None:
            found = ", ".join(filter(None, table.header))
            message = f"fleet.replay.columns.{meaning}: there is no column {name!r}{suggestion(name, table.header)}"
            raise table.error(table.header_line, None, f"{message}; found {found}")
        indices.append(index)
    return tuple(indices)
