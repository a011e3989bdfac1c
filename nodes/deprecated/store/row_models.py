"""The models by their released paths, which also made the tables known to ``SQLModel.metadata``."""

from sqlalchemy import Table
from sqlmodel import SQLModel

from nodes.store.models import AnswerRow, JournalRow, NodeRow, PointRow, ReservationRow, SessionRow, TripRow


def table(model: type[SQLModel]) -> Table:
    """Return the Core table of a model."""
    found: Table = model.__table__  # type: ignore[attr-defined] # of a model with ``table=True``
    return found


for _model in (NodeRow, PointRow, ReservationRow, SessionRow, TripRow, JournalRow, AnswerRow):
    table(_model).to_metadata(SQLModel.metadata)
