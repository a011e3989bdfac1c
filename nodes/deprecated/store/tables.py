"""The Core tables of the models, under the names that they had before SQLModel defined them."""

from typing import Any

from sqlalchemy import Column

from nodes.store import models

Columns = dict[str, Column[Any]]
METADATA = models.Row.metadata
NODE = models.NodeRow.__table__
POINTS = models.PointRow.__table__
RESERVATIONS = models.ReservationRow.__table__
SESSIONS = models.SessionRow.__table__
TRIPS = models.TripRow.__table__
STATIONS = models.StationRow.__table__
CARDS = models.CardRow.__table__
JOURNAL = models.JournalRow.__table__
ANSWERS = models.AnswerRow.__table__
OF_SETTINGS = models.OF_SETTINGS

SINCE = "since"
TABLES_SINCE = {"trip": 2, "station": 4, "card": 4}
INDEXES_SINCE = {"reservation_trip": 2, "session_transaction": 4, "session_open": 4, "journal_settings": 4}
_INDEXES = {str(index.name): index for table in METADATA.tables.values() for index in table.indexes}
PARTIAL = tuple(_INDEXES[name] for name in (*INDEXES_SINCE, "trip_under_way"))
OF_DRIVERS = tuple(_INDEXES[name] for name in ("reservation_driver", "session_driver", "trip_driver"))
