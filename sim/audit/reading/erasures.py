"""Restores the names of erased drivers in a database, for the audit.

A pseudonym is replaced by the name that the run knows for one of the pseudonym's rows. One pseudonym stands for one
name, so a row that went to the wrong driver is still found.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from sim.audit.billing.bill_rows import FILE, read_operator_log
from sim.audit.reading.databases import Database
from sim.audit.reading.history import History
from sim.audit.stations.records import read_stations

ERASED = "erased"
"""Placeholder that nodes write in place of free text about an erased driver."""
_PSEUDONYM = re.compile(r"erased-[0-9a-f]{12}|card:ERASED-[0-9A-F]{12}")


def with_names(database: Database, history: History, folder: Path) -> Database:
    """Return the database with the original names in place of erased drivers' pseudonyms."""
    bills = database.books.bills
    rows: list[Any] = [
        *database.reservations.values(),
        *database.sessions.values(),
        *database.trips.values(),
        *database.entries,
        *(bills or ()),
    ]
    pseudonyms = {row.id: row.driver_id for row in rows if _PSEUDONYM.fullmatch(str(row.driver_id))}
    if not pseudonyms:
        return database
    names: dict[str, str] = {}
    for identifier, name in _seen_drivers(database, history, folder):
        if identifier in pseudonyms and not _PSEUDONYM.fullmatch(name):
            names.setdefault(pseudonyms[identifier], name)
    named: Database = substituted(replace(database, pseudonyms=pseudonyms), _PSEUDONYM, names)
    return named


def substituted(whole: Any, pattern: re.Pattern[str], originals: Mapping[str, str]) -> Any:
    """Return a database, rows or JSON data with each match of the pattern replaced by its entry in ``originals``, if
    any.
    """

    def named(value: Any) -> Any:
        if isinstance(value, str):
            return pattern.sub(lambda found: originals.get(found[0], found[0]), value)
        if isinstance(value, dict):
            return {key: named(member) for key, member in value.items()}
        if isinstance(value, list):
            return list(map(named, value))
        return type(value)(*map(named, value)) if hasattr(value, "_fields") else value

    if not isinstance(whole, Database):
        return named(whole)
    tables = ("reservations", "sessions", "trips", "entries", "journal", "responses", "books")
    return replace(whole, **{name: named(getattr(whole, name)) for name in tables})


def _seen_drivers(database: Database, history: History, folder: Path) -> Iterator[tuple[str | None, str]]:
    """Yield ids of bookings and bills, each with the driver that a vehicle, a station or the operator has seen."""
    for operation in history.operations:
        if operation.f in ("reserve", "start", "trip") and (name := operation.asked.get("driver_id")):
            yield operation.response.get("id") or operation.response.get("entry") or operation.trip, name
    for line in (read_operator_log(folder / FILE) or {"bill": []})["bill"]:
        yield line["bill"]["id"], line["bill"]["driver_id"]
    if (stations := read_stations(folder)) is not None:
        sessions = {(row.station_id, row.transaction_id): row.id for row in database.sessions.values()}
        for transaction in stations.transactions:
            if name := stations.driver_of(transaction):
                yield sessions.get((transaction.station, transaction.id)), name
