"""Decides what a remote run's folder gets of a node's database, which may hold the data of real people.

Only the tables that the audit and the report read are copied. In these tables, each text becomes a pseudonym unless its
member is listed as impersonal, or the text has the run's id. Equal texts get equal pseudonyms at all nodes, so the audit
can still check the bookings and bills of others.
"""

import secrets
from hashlib import blake2s
from typing import Any

import orjson

from sim.records.history import Json

_IMPERSONAL_TABLES = frozenset({"node", "charging_point", "site", "retention", "archived_readings", "bill_due"})
_PERSONAL_TABLES = frozenset(
    {"reservation", "session", "trip", "waiting_entry", "journal", "bill", "tariff", "driver_group", "alert"}
)
_JSON_COLUMNS = frozenset({"data", "drivers", "corrections", "details", "told"})
"""Columns whose JSON is searched for personal texts."""
_IMPERSONAL_MEMBERS = frozenset(
    {
        *("id", "node", "point_id", "site_id", "reservation_id", "session_id", "trip_id", "entry_id", "tariff_id"),
        *("station_id", "transaction_id", "trip_points", "wanted", "stops", "outcomes", "credits", "replaces"),
        *("type", "kind", "cause", "status", "reservation_status", "state", "station_state", "reason", "stop_reason"),
        *("spec", "fault", "connector", "asked_connector", "currency", "time_zone", "curve", "states"),
        *("name", "definition", "groups", "short_form", "periods", "lines", "taxes", "place"),
    }
)
"""Columns and members of JSON that name no person, card or secret."""
_BILL_ALERTS = ("doubtful_bill", "bills_misdated")


class Pseudonyms:
    """The pseudonyms of one run. Their key is never stored, so that nobody can find a name or a card by trying."""

    def __init__(self, run_id: str) -> None:
        self._run_id = run_id
        self._key = secrets.token_bytes(32)

    def copy_of(self, table: str, row: Json) -> Json | None:
        """Return a row as the run's folder may hold it, or None if the row is left out."""
        if table in _IMPERSONAL_TABLES:
            return row
        if table == "idempotency_key":  # the responses to others may hold anything
            return row if self._is_own(row["key"]) else None
        if table not in _PERSONAL_TABLES or (table == "alert" and row["kind"] not in _BILL_ALERTS):
            return None
        copy = {column: self._column(column, value) for column, value in row.items()}
        if table == "alert":
            copy["subject"] = row["subject"]  # the id of a session or a bill
        if table == "bill":
            copy["reason"] = self._replaced(row["reason"])  # an operator's free text
        return copy

    def _column(self, name: str, value: Any) -> Any:
        if name in _JSON_COLUMNS and value is not None:
            return orjson.dumps(self._replaced(orjson.loads(value))).decode()
        return self._member(name, value)

    def _member(self, name: str, value: Any) -> Any:
        return value if name in _IMPERSONAL_MEMBERS else self._replaced(value)

    def _replaced(self, value: Any) -> Any:
        """Return JSON data with pseudonyms in place of the texts that may be personal."""
        if isinstance(value, dict):
            return {name: self._member(name, member) for name, member in value.items()}
        if isinstance(value, list):
            return [self._replaced(item) for item in value]
        if isinstance(value, str) and value and not self._is_own(value):
            return f"other-{blake2s(value.encode(), key=self._key, digest_size=8).hexdigest()}"
        return value

    def _is_own(self, text: str) -> bool:
        return self._run_id in text.lower()
